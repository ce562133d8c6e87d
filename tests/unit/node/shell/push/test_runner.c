/* The runner: programs get their input and are told of when they end, whatever became of them. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/shell/push/runner.h"

/* The status of a program that reads `input`. */
static int status_after(struct runner *runner, const char *input)
{
    int ends[2], status = -1;
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    assert_true(runner_begin(runner, ends[0]));
    close(ends[0]);
    assert_int_equal(write(ends[1], input, strlen(input)), strlen(input));
    close(ends[1]);
    struct pollfd spoken = {.fd = runner->socket, .events = POLLIN};
    while (runner_look(runner, &status) == RUNNER_BUSY) {
        assert_true(poll(&spoken, 1, 60000) > 0);
    }
    return status;
}

static void each_program_has_its_input_and_its_end(void **state)
{
    (void)state;
    struct runner runner;
    assert_true(runner_start(&runner, "read code && exit $code"));
    assert_int_equal(WEXITSTATUS(status_after(&runner, "0\n")), 0);
    assert_int_equal(WEXITSTATUS(status_after(&runner, "7\n")), 7);
    assert_int_equal(WEXITSTATUS(status_after(&runner, "0\n")), 0);
    runner_stop(&runner);
}

static void one_that_takes_too_long_is_ended(void **state)
{
    (void)state;
    struct runner runner;
    int ends[2], status;
    assert_true(runner_start(&runner, "read line; [ \"$line\" = quick ] || sleep 600"));
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    assert_true(runner_begin(&runner, ends[0]));
    assert_int_equal(runner_look(&runner, &status), RUNNER_BUSY);
    runner_end(&runner);
    struct pollfd spoken = {.fd = runner.socket, .events = POLLIN};
    assert_true(poll(&spoken, 1, 60000) > 0);
    assert_int_equal(runner_look(&runner, &status), RUNNER_ENDED);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(status_after(&runner, "quick\n"), 0);
    close(ends[0]);
    close(ends[1]);
    runner_stop(&runner);
}

/* A program that tells its runner's process id through a pipe, which both keep open. */
struct watched {
    struct runner runner;
    int input;
    int output; /* ends when the program has */
    pid_t runner_pid;
};

static struct watched watched_begin(const char *then)
{
    struct watched made;
    int in[2], out[2];
    char command[256], line[32] = "";
    assert_true(pipe2(out, O_CLOEXEC) == 0 && dup2(out[1], 9) == 9);
    close(out[1]);
    snprintf(command, sizeof command, "echo $PPID >&9; %s", then);
    assert_true(runner_start(&made.runner, command));
    close(9);
    assert_int_equal(pipe2(in, O_CLOEXEC), 0);
    assert_true(runner_begin(&made.runner, in[0]));
    close(in[0]);
    assert_true(read(out[0], line, sizeof line - 1) > 0);
    made.input = in[1];
    made.output = out[0];
    made.runner_pid = atoi(line);
    return made;
}

static enum runner_state state_at_last(struct runner *runner, int *out_status)
{
    enum runner_state state;
    while ((state = runner_look(runner, out_status)) == RUNNER_BUSY) {
        assert_true(poll(&(struct pollfd){runner->socket, POLLIN, 0}, 1, 60000) > 0);
    }
    return state;
}

/* Nothing is left of the runner or its program. Returns how the runner ended. */
static int watched_end(struct watched *watched)
{
    int status;
    char byte;
    runner_stop(&watched->runner);
    assert_int_equal(waitpid(watched->runner_pid, &status, 0), watched->runner_pid);
    assert_int_equal(read(watched->output, &byte, 1), 0);
    close(watched->output);
    close(watched->input);
    return status;
}

static void the_runner_ends_with_the_node_and_not_by_its_signals(void **state)
{
    (void)state;
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP};
    char path[32], name[32] = "";
    struct watched watched = watched_begin("read line");
    snprintf(path, sizeof path, "/proc/%d/comm", watched.runner_pid);
    FILE *file = fopen(path, "r");
    assert_true(file != NULL && fgets(name, sizeof name, file) != NULL && fclose(file) == 0);
    assert_string_equal(name, "columbad-runner\n");
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(kill(watched.runner_pid, signals[i]), 0);
    }
    assert_int_equal(watched_end(&watched), 0);
}

static void a_runner_that_was_killed_is_gone(void **state)
{
    (void)state;
    int status;
    struct watched watched = watched_begin("exit 0");
    assert_int_equal(state_at_last(&watched.runner, &status), RUNNER_ENDED);
    assert_int_equal(kill(watched.runner_pid, SIGKILL), 0);
    assert_true(poll(&(struct pollfd){watched.runner.socket, POLLIN, 0}, 1, 60000) > 0);
    errno = EAGAIN; /* of something else */
    assert_int_equal(runner_look(&watched.runner, &status), RUNNER_GONE);
    assert_false(runner_begin(&watched.runner, watched.output));
    (void)watched_end(&watched);
}

static void a_program_has_the_signals_that_programs_usually_have(void **state)
{
    (void)state;
    struct runner runner;
    sigset_t blocked, before;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR1);
    sigprocmask(SIG_BLOCK, &blocked, &before);
    signal(SIGPIPE, SIG_IGN); /* as in a node */
    assert_true(runner_start(&runner, "read name; kill -$name $$"));
    sigprocmask(SIG_SETMASK, &before, NULL);
    assert_int_equal(WTERMSIG(status_after(&runner, "TERM\n")), SIGTERM);
    assert_int_equal(WTERMSIG(status_after(&runner, "INT\n")), SIGINT);
    assert_int_equal(WTERMSIG(status_after(&runner, "PIPE\n")), SIGPIPE);
    assert_int_equal(WTERMSIG(status_after(&runner, "HUP\n")), SIGHUP);
    assert_int_equal(WTERMSIG(status_after(&runner, "USR1\n")), SIGUSR1);
    runner_stop(&runner);
}

static void the_end_of_an_earlier_program_is_not_taken_for_this_ones(void **state)
{
    (void)state;
    struct runner runner;
    assert_true(runner_start(&runner, "read code; exit ${code:-1}"));
    const int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    assert_true(runner_begin(&runner, nothing));
    close(nothing);
    assert_true(poll(&(struct pollfd){runner.socket, POLLIN, 0}, 1, 60000) > 0);
    assert_int_equal(WEXITSTATUS(status_after(&runner, "7\n")), 7);
    runner_stop(&runner);
}

static void an_earlier_program_goes_when_the_next_begins(void **state)
{
    (void)state;
    int status;
    char line[32];
    struct watched watched = watched_begin("exec sleep 600");
    assert_true(runner_begin(&watched.runner, watched.output));
    assert_true(read(watched.output, line, sizeof line) > 0);
    runner_end(&watched.runner);
    assert_int_equal(state_at_last(&watched.runner, &status), RUNNER_ENDED);
    assert_int_equal(watched_end(&watched), 0);
}

static void what_a_program_has_begun_is_ended_with_it(void **state)
{
    (void)state;
    int status;
    char line[32];
    struct watched watched = watched_begin("read line; sleep 600 & echo begun >&9; wait");
    assert_int_equal(write(watched.input, "\n", 1), 1);
    assert_true(read(watched.output, line, sizeof line) > 0);
    runner_end(&watched.runner);
    assert_int_equal(state_at_last(&watched.runner, &status), RUNNER_ENDED);
    assert_int_equal(WTERMSIG(status), SIGKILL);
    assert_int_equal(watched_end(&watched), 0);
}

static void a_program_has_no_descriptor_of_the_runners_and_that_keeps_none_of_its(void **state)
{
    (void)state;
    static const char count[] = "set -- /proc/$$/fd/*; exit $#";
    struct runner runner;
    int ends[2], status;
    const int usual = system(count);
    assert_true(runner_start(&runner, count));
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    assert_true(runner_begin(&runner, ends[0]));
    close(ends[0]);
    assert_int_equal(state_at_last(&runner, &status), RUNNER_ENDED);
    assert_int_equal(status, usual);
    assert_int_equal(poll(&(struct pollfd){.fd = ends[1]}, 1, 5000), 1); /* nobody will read */
    close(ends[1]);
    runner_stop(&runner);
}

static void what_a_program_prints_is_not_the_nodes_output(void **state)
{
    (void)state;
    struct runner runner;
    const pid_t node = getpid();
    const int output = dup(STDOUT_FILENO), other = open("/dev/zero", O_WRONLY | O_CLOEXEC);
    fflush(stdout);
    dup2(other, STDOUT_FILENO);
    const int errors = dup(STDERR_FILENO); /* those are in the node's log */
    dup2(other, STDERR_FILENO);
    const bool is_started = runner_start(
        &runner, "echo said && [ /dev/stdout -ef /dev/null ] && [ /dev/stderr -ef /dev/zero ]");
    if (getpid() != node) { /* a failure here would not be seen by whoever waits for the test */
        kill(node, SIGKILL);
    }
    dup2(output, STDOUT_FILENO);
    dup2(errors, STDERR_FILENO);
    close(errors);
    close(output);
    close(other);
    assert_true(is_started);
    assert_int_equal(status_after(&runner, ""), 0);
    runner_stop(&runner);
}

/* No single argument may be so long. */
static void a_program_that_cannot_be_started_ends_as_in_a_shell(void **state)
{
    (void)state;
    static char command[4 << 20];
    struct runner runner;
    memset(command, ' ', sizeof command - 1);
    assert_true(runner_start(&runner, command));
    assert_int_equal(WEXITSTATUS(status_after(&runner, "")), 127);
    runner_stop(&runner);
}

static void without_descriptors_there_is_no_runner(void **state)
{
    (void)state;
    struct runner runner;
    struct rlimit usual;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &usual), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, usual.rlim_max}), 0);
    const bool is_started = runner_start(&runner, "true");
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &usual), 0);
    assert_true(!is_started && errno == EMFILE);
}

static void what_a_program_that_has_ended_left_running_is_not_ended(void **state)
{
    (void)state;
    int status;
    char line[32];
    struct watched watched = watched_begin("exec 8<&0; (read line <&8; echo still >&9) &");
    assert_int_equal(state_at_last(&watched.runner, &status), RUNNER_ENDED);
    runner_stop(&watched.runner);
    assert_int_equal(waitpid(watched.runner_pid, &status, 0), watched.runner_pid);
    close(watched.input);
    assert_int_equal(read(watched.output, line, sizeof line), strlen("still\n"));
    close(watched.output);
}

static void the_end_of_a_program_that_had_to_give_way_is_not_the_next_ones(void **state)
{
    (void)state;
    struct watched watched = watched_begin("read code; exit $code");
    assert_int_equal(status_after(&watched.runner, "7\n"), 7 << 8);
    assert_true(read(watched.output, (char[32]){0}, 32) > 0);
    assert_int_equal(watched_end(&watched), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_program_has_its_input_and_its_end),
        cmocka_unit_test(one_that_takes_too_long_is_ended),
        cmocka_unit_test(the_runner_ends_with_the_node_and_not_by_its_signals),
        cmocka_unit_test(a_runner_that_was_killed_is_gone),
        cmocka_unit_test(an_earlier_program_goes_when_the_next_begins),
        cmocka_unit_test(what_a_program_has_begun_is_ended_with_it),
        cmocka_unit_test(a_program_has_no_descriptor_of_the_runners_and_that_keeps_none_of_its),
        cmocka_unit_test(what_a_program_prints_is_not_the_nodes_output),
        cmocka_unit_test(a_program_has_the_signals_that_programs_usually_have),
        cmocka_unit_test(the_end_of_an_earlier_program_is_not_taken_for_this_ones),
        cmocka_unit_test(a_program_that_cannot_be_started_ends_as_in_a_shell),
        cmocka_unit_test(without_descriptors_there_is_no_runner),
        cmocka_unit_test(what_a_program_that_has_ended_left_running_is_not_ended),
        cmocka_unit_test(the_end_of_a_program_that_had_to_give_way_is_not_the_next_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
