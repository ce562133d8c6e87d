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
#include <sys/prctl.h>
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

static char said[LOG_LINE_MAX_BYTES];

/* Sanitizers need what a sandbox refuses, and go without. */
extern void __sanitizer_set_report_path(const char *path) __attribute__((weak));
#define IS_SANITIZED (__sanitizer_set_report_path != NULL)

/* What the kernel is said to have, if not 0: an older Landlock, or none (below 0). */
static long told_version;

long __real_syscall(long number, ...);
long __wrap_syscall(long number, ...);
long __wrap_syscall(long number, ...)
{
    long with[4] = {0};
    va_list arguments;
    va_start(arguments, number);
    for (size_t i = 0; i < 4; i++) {
        with[i] = va_arg(arguments, long);
    }
    va_end(arguments);
    if (number == SYS_landlock_create_ruleset && with[0] == 0 && told_version != 0) {
        errno = ENOSYS;
        return told_version;
    }
    return __real_syscall(number, with[0], with[1], with[2], with[3]);
}

static void line_keep(struct log *log, const char *line, size_t size)
{
    (void)log;
    snprintf(said, sizeof said, "%.*s", (int)size, line);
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
    char yaml[1024];
    static struct config_problem problem;
    assert_non_null(mkdtemp(folder));
    snprintf(
        yaml, sizeof yaml,
        "node_name: node1\ndata_directory: %s/data\naudit_log: %s/log/audit\n"
        "backup_directory: %s/disk/backups\nidentity: %s/keys/own\nrevoked: %s/lists/revoked\n",
        folder, folder, folder, folder, folder);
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

static bool can_read(const char *path)
{
    int file = open(path, O_RDONLY | O_CLOEXEC);
    return file >= 0 && close(file) == 0;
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
    if (chdir(folder) != 0 ||
        system("mkdir -p etc keys lists log disk far && ln -sfn ../far disk/backups") != 0 ||
        chdir("etc") != 0) {
        return "there are no folders";
    }
    sandbox_enter(&config, "columbad.yaml", &log);
    if (has_files != (!IS_SANITIZED && landlock_version() >= 2) ||
        has_calls != (!IS_SANITIZED && prctl(PR_GET_SECCOMP) >= 0)) {
        return "not all is used that the kernel has";
    }
    if (has_files && has_calls ? strstr(said, "INFO") == NULL
                               : !IS_SANITIZED && strstr(said, "WARN") == NULL) {
        return "the log does not say how much there is";
    }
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
    if (!can_read(".") || !can_read("../keys") || !can_read("../lists") ||
        !can_read("/etc/passwd") || !can_read("/dev/urandom") || open("/dev/null", O_WRONLY) < 0) {
        return "what it was configured with cannot be read";
    }
    if (!can_write("log/audit") ||
        (has_files && (!can_write("disk/backups/file") || !can_write("disk/beside")))) {
        return "its audit log, or its backups, are closed";
    }
    /* What nobody should. */
    if (has_files && (can_write("keys/own") || can_write("etc/columbad.yaml") || can_read("/"))) {
        return "it can change what it was configured with, or read everything";
    }
    if (has_calls && (socket(AF_KEY, SOCK_RAW, 2) >= 0 || errno != EAFNOSUPPORT)) {
        return "a socket of another family was not refused";
    }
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

static const char *problem_without(void)
{
    struct log log = {.level = LOG_DEBUG, .write = line_keep, .now_unix_ms = now};
    config.sandbox = SANDBOX_OFF;
    sandbox_enter(&config, "columbad.yaml", &log);
    return *said == '\0' && can_write("elsewhere") ? NULL : "there is a sandbox";
}

static void assert_child_finds_nothing(const char *(*look)(void))
{
    int status;
    char data[512];
    snprintf(data, sizeof data, "%s/data", folder);
    assert_true(tree_remove(data));
    pid_t child = fork();
    if (child == 0) {
        const char *problem = look();
        if (problem != NULL) {
            fprintf(stderr, "%s: %s\n", problem, strerror(errno));
        }
        _exit(problem == NULL ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void a_node_does_its_work_and_nothing_else(void **state)
{
    (void)state;
    assert_child_finds_nothing(problem_inside);
}

static void of_an_older_kernel_all_is_used_that_it_has(void **state)
{
    (void)state;
    static const long versions[] = {-1, 1, 2, 3, 6};
    const long own = landlock_version();
    for (size_t i = 0; i < sizeof versions / sizeof *versions && versions[i] <= own; i++) {
        told_version = versions[i];
        assert_child_finds_nothing(problem_inside);
    }
    told_version = 0;
}

static void it_can_be_switched_off(void **state)
{
    (void)state;
    assert_child_finds_nothing(problem_without);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_does_its_work_and_nothing_else),
        cmocka_unit_test(of_an_older_kernel_all_is_used_that_it_has),
        cmocka_unit_test(it_can_be_switched_off),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
