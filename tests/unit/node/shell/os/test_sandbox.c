/* The sandbox: what a node needs goes on, and what an attacker would want is refused. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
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

#include "node/shell/os/sandbox.h"
#include "node/shell/os/tree.h"

static char folder[] = "/tmp/columba-sandbox-XXXXXX";
static struct config config;
static bool has_files, has_calls; /* as the log says */

static char said[LOG_LINE_MAX_BYTES];

/* Sanitizers need what a sandbox refuses, and go without. */
extern void __sanitizer_set_report_path(const char *path) __attribute__((weak));
#define IS_SANITIZED (__sanitizer_set_report_path != NULL)

/* What the kernel is said to have, if not 0: an older Landlock, or none (below 0). */
static long told_version;

/* A kernel that only notes what it is told, with any Landlock, and may refuse one call. */
static struct {
    bool is_pretended;
    long refuses;
    bool knows_no_flags;
    long flags;          /* of the filter */
    uint64_t handled[3]; /* files, network, scopes */
    struct {
        struct stat file;
        uint64_t rights;
    } rules[32];
    size_t rule_count;
    struct sock_filter steps[256];
} kernel;

static long pretend(long number, const long with[4])
{
    if (number == kernel.refuses || (number == SYS_seccomp && kernel.knows_no_flags && with[1])) {
        errno = EINVAL;
        return -1;
    }
    if (number == SYS_landlock_create_ruleset) {
        memcpy(kernel.handled, (const void *)with[0], (size_t)with[1]);
        return open("/dev/null", O_RDONLY);
    }
    if (number == SYS_landlock_add_rule) {
        const struct landlock_path_beneath_attr *rule = (const void *)with[2];
        assert_int_equal(fstat(rule->parent_fd, &kernel.rules[kernel.rule_count].file), 0);
        kernel.rules[kernel.rule_count++].rights = rule->allowed_access;
    } else if (number == SYS_seccomp) {
        const struct sock_fprog *program = (const void *)with[2];
        memcpy(kernel.steps, program->filter, program->len * sizeof *program->filter);
        kernel.flags = with[1];
    }
    return 0;
}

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
    return kernel.is_pretended ? pretend(number, with)
                               : __real_syscall(number, with[0], with[1], with[2], with[3]);
}

static void line_keep(struct log *log, const char *line, size_t size)
{
    (void)log;
    snprintf(said, sizeof said, "%.*s", (int)size, line);
    has_files = strstr(line, "only its own and system files") != NULL ||
                strstr(line, "(Landlock): closed") != NULL;
    has_calls =
        strstr(line, "cannot start programs") != NULL || strstr(line, "(seccomp): closed") != NULL;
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
    *said = '\0';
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

/* ---- what the kernel is told ---- */

static void pretended_enter(const struct config *own, long version, long refuses, bool is_old)
{
    struct log log = {.level = LOG_DEBUG, .write = line_keep, .now_unix_ms = now};
    if (IS_SANITIZED) {
        skip();
    }
    memset(&kernel, 0, sizeof kernel);
    kernel.is_pretended = true;
    kernel.refuses = refuses;
    kernel.knows_no_flags = is_old;
    told_version = version;
    sandbox_enter(own, "/columbad.yaml", &log);
    kernel.is_pretended = false;
    told_version = 0;
}

/* They are taken off the list. */
static void assert_rights(const char *path, uint64_t expected)
{
    struct stat file;
    char whole[512];
    uint64_t rights = 0;
    snprintf(whole, sizeof whole, "%s/%s", *path == '/' ? "" : folder, path);
    if (stat(whole, &file) != 0) {
        return; /* not every system has it */
    }
    for (size_t i = 0; i < kernel.rule_count; i++) {
        if (kernel.rules[i].file.st_ino == file.st_ino &&
            kernel.rules[i].file.st_dev == file.st_dev) {
            rights |= kernel.rules[i].rights;
            kernel.rules[i--] = kernel.rules[--kernel.rule_count];
        }
    }
    assert_int_equal(rights, expected);
}

/* On some systems the file is a link, and its target's folder may be read. */
static void link_rule_drop(const char *path)
{
    char *target = realpath(path, NULL);
    struct stat above;
    if (target != NULL && stat(dirname(target), &above) == 0) {
        for (size_t i = 0; i < kernel.rule_count; i++) {
            if (kernel.rules[i].file.st_ino == above.st_ino &&
                kernel.rules[i].file.st_dev == above.st_dev) {
                assert_int_equal(kernel.rules[i].rights, 0xc);
                kernel.rules[i--] = kernel.rules[--kernel.rule_count];
            }
        }
    }
    free(target);
}

static void the_target_of_a_linked_file_can_be_read(void **state)
{
    (void)state;
    char target[512], linked[512];
    struct config own = config;
    snprintf(target, sizeof target, "%s/run", folder);
    assert_int_equal(mkdir(target, 0700), 0);
    assert_true(can_write("run/list"));
    snprintf(linked, sizeof linked, "%s/link", folder);
    assert_int_equal(symlink("run/list", linked), 0);
    own.revoked_path = linked;
    pretended_enter(&own, 2, 0, false);
    assert_rights("run", LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR);
}

static void each_folder_gets_the_rights_that_it_needs_and_no_other_gets_any(void **state)
{
    (void)state;
    /* Landlock's bits; the 15th is for cutting files. */
    enum { WRITE = 0x2, READ = 0x4, LIST = 0x8, MAKE = 0x100, OWN = 0x21be, CUT = 0x4000 };
    static const char *const systems[] = {
        "/usr", "/etc", "/lib", "/lib64", "/proc", "/sys", "/run/systemd/resolve"};
    char command[512];
    snprintf(command, sizeof command, "cd %s && mkdir -p keys lists log", folder);
    assert_int_equal(system(command), 0);
    char authorities[512];
    snprintf(authorities, sizeof authorities, "%s/authorities.pem", folder);
    assert_true(can_write("authorities.pem"));
    assert_int_equal(setenv("SSL_CERT_FILE", authorities, 1), 0);
    for (long version = 2; version <= 6; version++) {
        const uint64_t cut = version >= 3 ? CUT : 0;
        struct config own = config;
        own.backup_directory = version < 6 ? config.backup_directory : "";
        own.revoked_path = version < 6 ? config.revoked_path : "";
        pretended_enter(&own, version, 0, false);
        assert_int_equal(kernel.handled[0], 0x3fff | cut);
        assert_int_equal(kernel.handled[1], 0);
        assert_int_equal(kernel.handled[2], version >= 6 ? 2 : 0);
        assert_rights("data", OWN | cut);
        assert_rights("disk", version < 6 ? OWN | cut : 0);
        assert_rights("disk/backups", version < 6 ? OWN | cut : 0);
        assert_rights("lists", version < 6 ? READ | LIST : 0);
        assert_rights("keys", READ | LIST);
        assert_rights("log", READ | LIST | WRITE | MAKE);
        assert_rights("authorities.pem", READ);
        assert_rights("/dev/null", READ | WRITE);
        assert_rights("/dev/urandom", READ);
        for (size_t i = 0; i < sizeof systems / sizeof *systems; i++) {
            assert_rights(systems[i], READ | LIST);
        }
        link_rule_drop("/etc/resolv.conf");
        link_rule_drop("/etc/hosts");
        assert_int_equal(kernel.rule_count, 0);
    }
}

/* The errno that the filter gives; 0: the call is made. */
static uint32_t verdict(uint32_t architecture, int number, uint64_t first)
{
    const struct seccomp_data call = {.nr = number, .arch = architecture, .args = {first}};
    uint32_t held = 0;
    for (const struct sock_filter *step = kernel.steps;; step++) {
        if (step->code == (BPF_RET | BPF_K)) {
            assert_true(step->k == SECCOMP_RET_ALLOW || step->k >> 16 == SECCOMP_RET_ERRNO >> 16);
            return step->k & SECCOMP_RET_DATA;
        }
        if (step->code == (BPF_LD | BPF_W | BPF_ABS)) {
            memcpy(&held, (const char *)&call + step->k, sizeof held);
            continue;
        }
        assert_int_equal(BPF_CLASS(step->code), BPF_JMP);
        const bool is_so = BPF_OP(step->code) == BPF_JEQ   ? held == step->k
                           : BPF_OP(step->code) == BPF_JGE ? held >= step->k
                           : BPF_OP(step->code) == BPF_JGT ? held > step->k
                                                           : (held & step->k) != 0;
        step += is_so ? step->jt : step->jf;
    }
}

static void the_calls_that_an_attacker_wants_are_refused_and_no_others(void **state)
{
    (void)state;
    /* clang-format off */
    static const int refused[] = {
        SYS_execve, SYS_execveat, SYS_ptrace, SYS_process_vm_readv, SYS_process_vm_writev, SYS_kcmp,
        SYS_perf_event_open, SYS_pidfd_getfd, SYS_add_key, SYS_keyctl, SYS_request_key, SYS_bpf,
        SYS_userfaultfd, SYS_io_uring_setup, SYS_io_uring_enter, SYS_io_uring_register, SYS_unshare,
        SYS_setns, SYS_chroot, SYS_pivot_root, SYS_mount, SYS_umount2, SYS_open_tree, SYS_fsopen,
        SYS_move_mount, SYS_fsconfig, SYS_fsmount, SYS_fspick, SYS_mount_setattr, SYS_personality,
        SYS_name_to_handle_at, SYS_open_by_handle_at, SYS_init_module, SYS_finit_module, SYS_acct,
        SYS_delete_module, SYS_kexec_load, SYS_kexec_file_load, SYS_reboot, SYS_swapon, SYS_swapoff,
        SYS_quotactl, SYS_settimeofday, SYS_clock_settime, SYS_adjtimex, SYS_clock_adjtime,
        SYS_syslog, SYS_vhangup, SYS_sethostname, SYS_setdomainname,
#ifdef SYS_iopl
        SYS_iopl, SYS_ioperm,
#endif
    };
    /* clang-format on */
    const uint32_t namespaces = CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC |
                                CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET;
    pretended_enter(&config, 6, 0, false);
    assert_int_equal((uint32_t)kernel.flags, SECCOMP_FILTER_FLAG_SPEC_ALLOW); /* not slowed down */
    const uint32_t own = kernel.steps[1].k; /* the real kernel has agreed, in the first test */
    for (int number = 0; number < 1024; number++) {
        uint32_t expected = number == SYS_clone3 ? ENOSYS : 0;
        for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
            expected = number == refused[i] ? EPERM : expected;
        }
        assert_int_equal(verdict(own, number, AF_INET), expected);
        assert_int_equal(verdict(own, number | 0x40000000, AF_INET), EPERM); /* x32 */
        assert_int_equal(verdict(own ^ 1, number, AF_INET), EPERM);
    }
    for (uint32_t i = 0; i < 64; i++) {
        const bool is_needed = i == AF_UNIX || i == AF_INET || i == AF_INET6 || i == AF_NETLINK;
        const uint64_t flag = UINT64_C(1) << i;
        assert_int_equal(verdict(own, SYS_socket, i), is_needed ? 0 : EAFNOSUPPORT);
        assert_int_equal(verdict(own, SYS_clone, flag | SIGCHLD), flag & namespaces ? EPERM : 0);
    }
}

static void what_the_kernel_refuses_is_told_and_the_rest_is_closed(void **state)
{
    (void)state;
    char unknown[128];
    snprintf(unknown, sizeof unknown, "(Landlock): %s. System calls (seccomp): closed",
             strerror(ENOSYS));
    const struct {
        long version, refuses;
        const char *said;
    } cases[] = {
        {6, 0, "sandbox: enabled: the node cannot start programs, and can open only"},
        {-1, 0, unknown},
        {1, 0, "is too old (Linux 5.19 or later is needed). System calls (seccomp): closed"},
        {6, SYS_landlock_create_ruleset,
         "(Landlock): Invalid argument. System calls (seccomp): closed"},
        {6, SYS_landlock_restrict_self,
         "(Landlock): Invalid argument. System calls (seccomp): closed"},
        {6, SYS_seccomp, "(Landlock): closed. System calls (seccomp): Invalid argument"}};
    for (size_t i = 0; i < 2 * sizeof cases / sizeof *cases; i++) {
        pretended_enter(&config, cases[i / 2].version, cases[i / 2].refuses, i % 2 == 1);
        assert_non_null(strstr(said, cases[i / 2].said));
        assert_int_equal(prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0), 1);
    }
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
        cmocka_unit_test(the_target_of_a_linked_file_can_be_read),
        cmocka_unit_test(each_folder_gets_the_rights_that_it_needs_and_no_other_gets_any),
        cmocka_unit_test(the_calls_that_an_attacker_wants_are_refused_and_no_others),
        cmocka_unit_test(what_the_kernel_refuses_is_told_and_the_rest_is_closed),
        cmocka_unit_test(it_can_be_switched_off),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
