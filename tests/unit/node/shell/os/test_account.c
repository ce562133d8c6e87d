/* Whose the node's process becomes. The system is made up, so that no test needs to be root. */
#include <errno.h>
#include <pwd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/shell/os/account.h"

#define DOVE 77u

static struct process {
    uid_t real, effective;
    gid_t group;
    bool has_groups;
    bool keeps_capabilities;
    bool refuses_groups, refuses_group, refuses_user;
} process;
static unsigned warnings;

#define WRAPPED(type, name, ...)                                                                   \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

WRAPPED(struct passwd *, getpwnam, const char *name)
{
    static char home[] = "/dovecote";
    static struct passwd dove = {.pw_uid = DOVE, .pw_gid = DOVE + 1, .pw_dir = home};
    static struct passwd root = {.pw_gid = DOVE + 1, .pw_dir = home};
    return strcmp(name, "dove") == 0 ? &dove : strcmp(name, "root") == 0 ? &root : NULL;
}

WRAPPED(uid_t, getuid, void)
{
    return process.real;
}

WRAPPED(uid_t, geteuid, void)
{
    return process.effective;
}

WRAPPED(int, initgroups, const char *name, gid_t group)
{
    process.has_groups = process.effective == 0 && !process.refuses_groups &&
                         __wrap_getpwnam(name) != NULL && group == DOVE + 1;
    errno = EPERM;
    return process.has_groups ? 0 : -1;
}

WRAPPED(int, setresgid, gid_t real, gid_t effective, gid_t saved)
{
    assert_true(process.effective == 0 && real == effective && real == saved);
    process.group = real;
    return process.refuses_group ? -1 : 0;
}

WRAPPED(int, setresuid, uid_t real, uid_t effective, uid_t saved)
{
    assert_true(process.effective == 0 && real == effective && real == saved);
    process.real = process.effective = process.refuses_user ? 0 : real;
    return process.refuses_user ? -1 : 0;
}

WRAPPED(int, setuid, uid_t user)
{
    return process.effective == 0 || process.real == user || process.keeps_capabilities ? 0 : -1;
}

static void root_becomes_the_user_altogether(void **state)
{
    (void)state;
    char text[CONFIG_PROBLEM_BYTES];
    for (uid_t real = 0; real <= DOVE; real += DOVE) { /* also where it is root by a file's mode */
        process = (struct process){.real = real};
        assert_true(account_enter(&(struct config){.user = "dove"}, text));
        assert_true(process.real == DOVE && process.effective == DOVE);
        assert_true(process.group == DOVE + 1 && process.has_groups);
    }
    assert_string_equal(getenv("HOME"), "/dovecote");
    assert_string_equal(getenv("USER"), "dove");
    assert_string_equal(getenv("LOGNAME"), "dove");
}

static void who_cannot_become_the_user_for_good_is_told_why(void **state)
{
    (void)state;
    static const struct {
        const char *user;
        struct process process;
        const char *said; /* empty: it goes on */
    } cases[] = {
        {"", {.real = 5, .effective = 5}, ""},
        {"dove", {.real = DOVE, .effective = DOVE}, ""},
        {"root", {.real = 5}, ""},
        {"crow", {.real = 0}, "user crow: this machine has no such user"},
        {"dove", {.real = 5, .effective = 5}, "user dove: only root can become another user"},
        {"dove", {.refuses_groups = true}, "user dove: Operation not permitted"},
        {"dove", {.refuses_group = true}, "user dove: Operation not permitted"},
        {"dove", {.refuses_user = true}, "user dove: Operation not permitted"},
        {"dove", {.real = 0, .effective = DOVE}, "user dove: only root can become another user"},
        {"dove",
         {.keeps_capabilities = true},
         "user dove: root privileges could not be dropped permanently"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[CONFIG_PROBLEM_BYTES] = "";
        process = cases[i].process;
        assert_int_equal(account_enter(&(struct config){.user = cases[i].user}, text),
                         *cases[i].said == '\0');
        assert_memory_equal(text, cases[i].said, strlen(cases[i].said));
    }
}

static void line_count(struct log *log, const char *line, size_t size)
{
    (void)log;
    warnings += size > 0 && strstr(line, "the node runs as root") != NULL;
}

static uint64_t no_time(struct log *log)
{
    (void)log;
    return 0;
}

static void only_root_that_was_not_asked_for_is_warned_of(void **state)
{
    (void)state;
    struct log log = {.write = line_count, .now_unix_ms = no_time};
    process = (struct process){.effective = DOVE};
    account_warn(&(struct config){.user = ""}, &log);
    process.effective = 0;
    account_warn(&(struct config){.user = "root"}, &log);
    assert_int_equal(warnings, 0);
    account_warn(&(struct config){.user = ""}, &log);
    assert_int_equal(warnings, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(root_becomes_the_user_altogether),
        cmocka_unit_test(who_cannot_become_the_user_for_good_is_told_why),
        cmocka_unit_test(only_root_that_was_not_asked_for_is_warned_of),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
