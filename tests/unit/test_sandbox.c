/* The sandbox: what a node needs goes on, and what an attacker would want is refused. */
#include <errno.h>
#include <fcntl.h>
#include <linux/landlock.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/shell/sandbox.h"
#include "node/shell/tree.h"

static char folder[] = "/tmp/columba-sandbox-XXXXXX";
static struct config config;
static bool has_files, has_calls; /* as the log says */

static void line_keep(struct log *log, const char *line, size_t size)
{
    (void)log;
    (void)size;
    has_files = strstr(line, "no files") != NULL || strstr(line, "(Landlock): closed") != NULL;
    has_calls = strstr(line, "no programs") != NULL || strstr(line, "(seccomp): closed") != NULL;
}

static uint64_t now(struct log *log)
{
    (void)log;
    return 0;
}

static int setup(void **state)
{
    (void)state;
    char yaml[512];
    static struct config_problem problem;
    assert_non_null(mkdtemp(folder));
    snprintf(yaml, sizeof yaml,
             "node_name: node1\ndata_directory: %s/data\naudit_log: %s/log/audit\n", folder,
             folder);
    return config_parse(&config, "test", slice_of_text(yaml), &problem) == COLUMBA_OK ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    config_clear(&config);
    return tree_remove(folder) ? 0 : -1;
}

static void *nothing(void *context)
{
    return context;
}

static bool can_write(const char *name)
{
    char path[512];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return file >= 0 && write(file, "x", 1) == 1 && close(file) == 0;
}

static long landlock_version(void)
{
    return syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
}

/* What was said before the first that is not as it has to be. */
static const char *problem_inside(void)
{
    char from[512], to[512], others[512], *const none[] = {NULL};
    pthread_t thread;
    struct log log = {.level = LOG_DEBUG, .write = line_keep, .now_unix_ms = now};
    snprintf(others, sizeof others, "%s/others", folder);
    if (!can_write("others")) {
        return "nothing can be written";
    }
    sandbox_enter(&config, "columbad.yaml", &log);
    /* What a node does. */
    snprintf(from, sizeof from, "%s/data", folder);
    mkdir(from, 0700); /* where the kernel has no Landlock, nobody has made it yet */
    snprintf(from, sizeof from, "%s/data/store", folder);
    snprintf(to, sizeof to, "%s/data/snapshot", folder);
    if (mkdir(from, 0700) != 0 || mkdir(to, 0700) != 0 || !can_write("data/store/file")) {
        return "its own data are closed";
    }
    strcat(from, "/file");
    strcat(to, "/file");
    if (link(from, to) != 0 || rename(to, from) != 0) {
        return "files cannot be linked from one of its folders to another";
    }
    if (truncate(from, 0) != 0) {
        return "its own files cannot be cut";
    }
    if (pthread_create(&thread, NULL, nothing, NULL) != 0 || pthread_join(thread, NULL) != 0) {
        return "there are no threads";
    }
    if (socket(AF_INET, SOCK_STREAM, 0) < 0 || access("/etc/passwd", R_OK) != 0) {
        return "the network, or the system's files, are closed";
    }
    /* What nobody should. */
    if (has_files && (can_write("elsewhere") || errno != EACCES)) {
        return "files of others can be written";
    }
    if (has_files && (open(folder, O_RDONLY | O_DIRECTORY) >= 0 || errno != EACCES)) {
        return "folders of others can be read";
    }
    if (has_files && landlock_version() >= 3 && (truncate(others, 0) == 0 || errno != EACCES)) {
        return "files of others can be emptied";
    }
    if (has_files && landlock_version() >= 6 && (kill(getppid(), 0) == 0 || errno != EPERM)) {
        return "other processes can be ended";
    }
    if (has_calls && (execve("/bin/true", none, none) == 0 || errno != EPERM)) {
        return "a program was started";
    }
    if (has_calls && (ptrace(PTRACE_TRACEME, 0, NULL, NULL) == 0 ||
                      mount("none", folder, "tmpfs", 0, NULL) == 0 ||
                      syscall(SYS_unshare, 0) == 0 || socket(AF_PACKET, SOCK_RAW, 0) >= 0)) {
        return "a call was not refused";
    }
    return NULL;
}

static void a_node_does_its_work_and_nothing_else(void **state)
{
    (void)state;
    int status;
    pid_t child = fork();
    if (child == 0) {
        const char *problem = problem_inside();
        if (problem != NULL) {
            fprintf(stderr, "%s: %s\n", problem, strerror(errno));
        }
        _exit(problem == NULL ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_node_does_its_work_and_nothing_else)};
    return cmocka_run_group_tests(tests, setup, teardown);
}
