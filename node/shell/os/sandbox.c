#include "node/shell/os/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/landlock.h>
#include <linux/sched.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/s3/role.h"
#include "base/s3_address.h"
#include "node/shell/os/path.h"

/* Sanitizers look into the process from outside, and write reports wherever they are told to. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED true
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer) ||                         \
    __has_feature(memory_sanitizer)
#define IS_SANITIZED true
#endif
#endif
#ifndef IS_SANITIZED
#define IS_SANITIZED false
#endif

/* ---- files ---- */

#ifndef LANDLOCK_ACCESS_FS_REFER
#define LANDLOCK_ACCESS_FS_REFER (1ULL << 13)
#endif
#ifndef LANDLOCK_ACCESS_FS_TRUNCATE
#define LANDLOCK_ACCESS_FS_TRUNCATE (1ULL << 14)
#endif
#ifndef LANDLOCK_SCOPE_SIGNAL
#define LANDLOCK_SCOPE_SIGNAL (1ULL << 1)
#endif
/* From these on a kernel can refuse them. */
#define LANDLOCK_VERSION_TRUNCATE 3
#define LANDLOCK_VERSION_SIGNAL 6
/* Before it, a link from one folder to another was refused whatever the rules: no snapshots. */
#define LANDLOCK_VERSION_MIN 2
#define ALL_RIGHTS ((LANDLOCK_ACCESS_FS_REFER << 1) - 1)
#define READS (LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_READ_DIR)
#define WRITES                                                                                     \
    (READS | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_REMOVE_DIR |                       \
     LANDLOCK_ACCESS_FS_REMOVE_FILE | LANDLOCK_ACCESS_FS_MAKE_DIR | LANDLOCK_ACCESS_FS_MAKE_REG |  \
     LANDLOCK_ACCESS_FS_REFER)

/* What libraries read later on: names, certificates, time zones, devices of disks. */
static const char *const system_folders[] = {
    "/usr", "/etc", "/lib", "/lib64", "/proc", "/sys", "/dev/urandom", "/run/systemd/resolve"};

/* What is not there is not allowed either. */
static void path_allow(int rules, const char *path, uint64_t rights)
{
    struct stat found;
    int file = *path == '\0' ? -1 : open(path, O_PATH | O_CLOEXEC);
    if (file < 0) {
        return;
    }
    if (fstat(file, &found) == 0 && !S_ISDIR(found.st_mode)) {
        rights &= LANDLOCK_ACCESS_FS_READ_FILE | LANDLOCK_ACCESS_FS_WRITE_FILE;
    }
    const struct landlock_path_beneath_attr rule = {.allowed_access = rights, .parent_fd = file};
    (void)syscall(SYS_landlock_add_rule, rules, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
    close(file);
}

/* What may be replaced by another one is known by the folder that it lies in. Not if that is all
 * there is. */
static void folder_allow(int rules, const char *path, uint64_t rights)
{
    char folder[PATH_MAX];
    if (*path == '\0') {
        return;
    }
    path_print(folder, "%s%s", strchr(path, '/') == NULL ? "./" : "", path);
    char *end = strrchr(folder, '/');
    if (end != NULL && end != folder) {
        *end = '\0';
        path_allow(rules, folder, rights);
    }
}

/* Landlock judges a link by its target, which may lie outside the link's folder. */
static void target_allow(int rules, const char *path)
{
    char target[PATH_MAX];
    struct stat found;
    if (lstat(path, &found) == 0 && S_ISLNK(found.st_mode) && realpath(path, target) != NULL) {
        folder_allow(rules, target, READS);
    }
}

/* `writes`: what the node may do with its own files. */
static void files_allow(int rules, const struct config *config, const char *config_path,
                        uint64_t writes)
{
    char failed[PATH_MAX];
    for (size_t i = 0; i < sizeof system_folders / sizeof *system_folders; i++) {
        path_allow(rules, system_folders[i], READS);
    }
    path_allow(rules, "/dev/null", READS | LANDLOCK_ACCESS_FS_WRITE_FILE);
    folder_allow(rules, config_path, READS);
    folder_allow(rules, config->identity, READS);
    folder_allow(rules, config->revoked_path, READS);
    target_allow(rules, config_path);
    target_allow(rules, config->identity);
    target_allow(rules, config->revoked_path);
    if (path_is_s3(config->backup_directory)) {
        const char *keys = *config->backup_s3_credentials != '\0'
                               ? config->backup_s3_credentials
                               : s3_role_token_path(s3_environment);
        folder_allow(rules, keys, READS);
        target_allow(rules, keys);
    }
    const char *authorities = getenv("SSL_CERT_FILE");
    path_allow(rules, authorities == NULL ? "" : authorities, LANDLOCK_ACCESS_FS_READ_FILE);
    target_allow(rules, "/etc/resolv.conf");
    target_allow(rules, "/etc/hosts");
    folder_allow(rules, config->audit_log,
                 READS | LANDLOCK_ACCESS_FS_WRITE_FILE | LANDLOCK_ACCESS_FS_MAKE_REG);
    /* Those that cannot be made are told of by whoever needs them. */
    if (path_make(config->data_directory, failed)) {
        path_allow(rules, config->data_directory, writes);
    }
    if (*config->backup_directory != '\0' && !path_is_s3(config->backup_directory) &&
        access(config->backup_directory, F_OK) == 0) {
        path_allow(rules, config->backup_directory, writes);
        folder_allow(rules, config->backup_directory, writes); /* its disk may be mounted later */
    }
}

/* As newer headers have it; an older kernel takes it where what it does not know is zero. */
struct ruleset {
    uint64_t files;
    uint64_t network;
    uint64_t scopes;
};

/* NULL, or why not. */
static const char *files_close(const struct config *config, const char *config_path)
{
    long version = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
    if (version < 0) {
        return strerror(errno);
    }
    if (version < LANDLOCK_VERSION_MIN) {
        return "the kernel's Landlock is too old (Linux 5.19 or later is needed)";
    }
    const uint64_t cuts = version >= LANDLOCK_VERSION_TRUNCATE ? LANDLOCK_ACCESS_FS_TRUNCATE : 0;
    const struct ruleset handled = {
        .files = ALL_RIGHTS | cuts,
        .scopes = version >= LANDLOCK_VERSION_SIGNAL ? LANDLOCK_SCOPE_SIGNAL : 0};
    int rules = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (rules < 0) {
        return strerror(errno);
    }
    files_allow(rules, config, config_path, WRITES | cuts);
    bool is_closed = syscall(SYS_landlock_restrict_self, rules, 0) == 0;
    int failed = errno;
    close(rules);
    return is_closed ? NULL : strerror(failed);
}

/* ---- system calls ---- */

#if defined(__x86_64__)
#define NATIVE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define NATIVE AUDIT_ARCH_AARCH64
#elif defined(__riscv) && __riscv_xlen == 64
#define NATIVE AUDIT_ARCH_RISCV64
#else
#define NATIVE 0 /* the numbers are the same, but nobody has tried it */
#endif
/* Of x86-64: the other numbers for the same calls begin here. */
#define NUMBERS_END 0x40000000u

static const int refused[] = {
    /* Programs. */
    SYS_execve,
    SYS_execveat,
    /* Other processes, and what they know. */
    SYS_ptrace,
    SYS_process_vm_readv,
    SYS_process_vm_writev,
    SYS_kcmp,
    SYS_perf_event_open,
#ifdef SYS_pidfd_getfd
    SYS_pidfd_getfd,
#endif
    /* The kernel's keys. */
    SYS_add_key,
    SYS_keyctl,
    SYS_request_key,
    /* What holes in the kernel are mostly reached by. */
    SYS_bpf,
    SYS_userfaultfd,
#ifdef SYS_io_uring_setup
    SYS_io_uring_setup,
    SYS_io_uring_enter,
    SYS_io_uring_register,
#endif
    /* Another view of the system. */
    SYS_unshare,
    SYS_setns,
    SYS_chroot,
    SYS_pivot_root,
    SYS_mount,
    SYS_umount2,
#ifdef SYS_move_mount
    SYS_open_tree,
    SYS_move_mount,
    SYS_fsopen,
    SYS_fsconfig,
    SYS_fsmount,
    SYS_fspick,
#endif
#ifdef SYS_mount_setattr
    SYS_mount_setattr,
#endif
    SYS_name_to_handle_at,
    SYS_open_by_handle_at,
    SYS_personality,
    /* The system itself. */
    SYS_init_module,
    SYS_finit_module,
    SYS_delete_module,
    SYS_kexec_load,
#ifdef SYS_kexec_file_load
    SYS_kexec_file_load,
#endif
    SYS_reboot,
    SYS_swapon,
    SYS_swapoff,
    SYS_acct,
    SYS_quotactl,
    SYS_settimeofday,
    SYS_clock_settime,
    SYS_adjtimex,
    SYS_clock_adjtime,
    SYS_syslog,
    SYS_vhangup,
    SYS_sethostname,
    SYS_setdomainname,
#ifdef SYS_iopl
    SYS_iopl,
    SYS_ioperm,
#endif
};

static const int families[] = {AF_UNIX, AF_INET, AF_INET6, AF_NETLINK};

#define REFUSED_COUNT (sizeof refused / sizeof *refused)
#define FAMILY_COUNT (sizeof families / sizeof *families)
#define NAMESPACES                                                                                 \
    (CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER | CLONE_NEWPID |  \
     CLONE_NEWNET)
#define FILTER_MAX (2u * REFUSED_COUNT + FAMILY_COUNT + 24u)

struct filter {
    struct sock_filter steps[FILTER_MAX];
    unsigned short count;
};

static void step(struct filter *filter, uint16_t code, uint32_t value, uint8_t if_true,
                 uint8_t if_false)
{
    COLUMBA_ASSERT(filter->count < FILTER_MAX);
    filter->steps[filter->count++] =
        (struct sock_filter){.code = code, .jt = if_true, .jf = if_false, .k = value};
}

static void load(struct filter *filter, size_t offset)
{
    step(filter, BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset, 0, 0);
}

static void end(struct filter *filter, int error)
{
    step(filter, BPF_RET | BPF_K,
         error == 0 ? SECCOMP_RET_ALLOW : SECCOMP_RET_ERRNO | (uint32_t)error, 0, 0);
}

/* The next `steps` are for this call only. */
static void call_is(struct filter *filter, int number, uint8_t steps)
{
    step(filter, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)number, 0, steps);
}

/* Arguments are 64 bits; their lower half is what counts here. */
static size_t argument(unsigned place)
{
    size_t at = offsetof(struct seccomp_data, args) + place * sizeof(uint64_t);
    return __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? at + 4 : at;
}

static void filter_make(struct filter *filter)
{
    filter->count = 0;
    load(filter, offsetof(struct seccomp_data, arch));
    step(filter, BPF_JMP | BPF_JEQ | BPF_K, NATIVE, 1, 0);
    end(filter, EPERM);
    load(filter, offsetof(struct seccomp_data, nr));
    step(filter, BPF_JMP | BPF_JGE | BPF_K, NUMBERS_END, 0, 1);
    end(filter, EPERM);
    for (size_t i = 0; i < REFUSED_COUNT; i++) {
        call_is(filter, refused[i], 1);
        end(filter, EPERM);
    }
#ifdef SYS_clone3
    /* Its arguments cannot be looked at. Libraries take the older one then. */
    call_is(filter, SYS_clone3, 1);
    end(filter, ENOSYS);
#endif
    call_is(filter, SYS_clone, 4);
    load(filter, argument(0));
    step(filter, BPF_JMP | BPF_JSET | BPF_K, NAMESPACES, 0, 1);
    end(filter, EPERM);
    end(filter, 0);
    call_is(filter, SYS_socket, FAMILY_COUNT + 3);
    load(filter, argument(0));
    for (size_t i = 0; i < FAMILY_COUNT; i++) {
        step(filter, BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)families[i], (uint8_t)(FAMILY_COUNT - i),
             0);
    }
    end(filter, EAFNOSUPPORT);
    end(filter, 0);
    end(filter, 0);
}

/* NULL, or why not. */
static const char *calls_close(void)
{
    struct filter filter;
    if (NATIVE == 0) {
        return "not supported on this architecture";
    }
    filter_make(&filter);
    const struct sock_fprog program = {.len = filter.count, .filter = filter.steps};
    /* Else older kernels slow down all that the process computes. */
    bool is_closed = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
                             &program) == 0 ||
                     syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &program) == 0;
    return is_closed ? NULL : strerror(errno);
}

/* ---- both ---- */

void sandbox_enter(const struct config *config, const char *config_path, struct log *log)
{
    /* A backup must not depend on whether the sandbox was there to create its folder. */
    if (*config->backup_directory != '\0' && !path_is_s3(config->backup_directory)) {
        char failed[PATH_MAX];
        (void)path_make(config->backup_directory, failed);
    }
    if (config->sandbox == SANDBOX_OFF || IS_SANITIZED) {
        return;
    }
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
        log_warning(log, "sandbox", "running without a sandbox: %s", strerror(errno));
        return;
    }
    const char *files = files_close(config, config_path);
    const char *calls = calls_close();
    if (files == NULL && calls == NULL) {
        log_info(
            log, "sandbox",
            "enabled: the node cannot start programs, and can open only its own and system files");
        return;
    }
    log_warning(
        log, "sandbox",
        "only partly available on this system. Files (Landlock): %s. System calls (seccomp): %s",
        files == NULL ? "closed" : files, calls == NULL ? "closed" : calls);
}
