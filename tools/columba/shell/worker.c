#include "tools/columba/shell/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio_ext.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "tools/columba/shell/words.h"

/* Commands and ncurses install handlers for these. */
static const int handled[] = {SIGHUP, SIGINT, SIGTERM, SIGTSTP, SIGWINCH};
#define HANDLED_COUNT (sizeof handled / sizeof handled[0])

/* What a command may change in its process. */
struct process_state {
    struct sigaction actions[HANDLED_COUNT];
    char *zone; /* NULL: TZ is not set */
};

static void process_state_save(struct process_state *out_state)
{
    const char *zone = getenv("TZ");
    out_state->zone = zone != NULL ? strdup(zone) : NULL;
    for (size_t i = 0; i < HANDLED_COUNT; i++) {
        sigaction(handled[i], NULL, &out_state->actions[i]);
    }
}

static void process_state_restore(const struct process_state *state)
{
    for (size_t i = 0; i < HANDLED_COUNT; i++) {
        sigaction(handled[i], &state->actions[i], NULL);
    }
    if (state->zone != NULL) {
        setenv("TZ", state->zone, 1);
    } else {
        unsetenv("TZ");
    }
    tzset();
    __fpurge(stdin);
    clearerr(stdin);
}

/* A command would otherwise swallow the rest of the script. Reading fails instead of finding
 * nothing, so that `send -` sends no empty message. */
static bool input_close(void)
{
    const int unreadable = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (unreadable < 0) {
        return false;
    }
    const bool is_replaced = dup2(unreadable, STDIN_FILENO) >= 0;
    close(unreadable);
    __fpurge(stdin);
    return is_replaced;
}

static void lines_serve(struct tool *shell, int socket)
{
    static char line[SHELL_LINE_MAX_BYTES];
    static struct words words;
    struct process_state state;
    process_state_save(&state);
    for (ssize_t size = recv(socket, line, sizeof line, 0); size > 0;
         size = recv(socket, line, sizeof line, 0)) {
        const char *problem = words_split(&words, line, (size_t)size);
        COLUMBA_ASSERT(problem == NULL && words.count > 1);
        const uint8_t result = (uint8_t)tool_run_within(shell, words.count, words.at);
        process_state_restore(&state);
        send(socket, &result, sizeof result, MSG_NOSIGNAL);
    }
    free(state.zone);
}

static _Noreturn void worker_main(const struct worker *worker, int socket)
{
    struct tool *shell = worker->shell;
    struct columba_error_info error;
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (worker->has_input) {
        signal(SIGINT, SIG_DFL);
    } else if (!input_close()) {
        tool_say(shell, "cannot open /dev/null: %s", strerror(errno));
        _exit(TOOL_FAILED);
    }
    shell->client = columba_client_create(worker->options, &error);
    if (shell->client == NULL) {
        tool_say_error(shell, "starting", &error);
        _exit(TOOL_FAILED);
    }
    lines_serve(shell, socket);
    columba_client_destroy(shell->client);
    exit(TOOL_DONE);
}

/* False: errno. */
static bool worker_start(struct worker *worker)
{
    COLUMBA_ASSERT(worker->process == 0);
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    fflush(stdout);
    const pid_t process = fork();
    if (process == 0) {
        close(ends[0]);
        worker_main(worker, ends[1]);
    }
    close(ends[1]);
    if (process < 0) {
        close(ends[0]);
        return false;
    }
    worker->process = process;
    worker->socket = ends[0];
    return true;
}

void worker_stop(struct worker *worker)
{
    int status = 0;
    if (worker->process == 0) {
        return;
    }
    close(worker->socket);
    TEMP_FAILURE_RETRY(waitpid(worker->process, &status, 0));
    worker->process = 0;
    worker->signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

static bool line_send(const struct worker *worker, const char *line, size_t size)
{
    return worker->process != 0 && send(worker->socket, line, size, MSG_NOSIGNAL) >= 0;
}

enum tool_exit worker_run(struct worker *worker, const char *line, size_t size)
{
    COLUMBA_ASSERT(size > 0 && size <= SHELL_LINE_MAX_BYTES);
    bool is_sent = line_send(worker, line, size);
    if (!is_sent) {
        worker_stop(worker);
        is_sent = worker_start(worker) && line_send(worker, line, size);
    }
    worker->signal = 0;
    if (!is_sent) {
        tool_say(worker->shell, "cannot start the command: %s", strerror(errno));
        return TOOL_FAILED;
    }
    uint8_t result = TOOL_FAILED;
    if (TEMP_FAILURE_RETRY(recv(worker->socket, &result, sizeof result, 0)) <= 0) {
        worker_stop(worker);
    }
    return (enum tool_exit)result;
}
