#include "node/shell/os/account.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Groups first: only root can change them. Commands that the node starts look for their files by
 * the environment. */
static bool account_take(const char *name, const struct passwd *account)
{
    const uid_t user = account->pw_uid;
    const gid_t group = account->pw_gid;
    return setenv("HOME", account->pw_dir, 1) == 0 && setenv("USER", name, 1) == 0 &&
           setenv("LOGNAME", name, 1) == 0 && initgroups(name, group) == 0 &&
           setresgid(group, group, group) == 0 && setresuid(user, user, user) == 0;
}

/* NULL, or why not. */
static const char *account_become(const char *name)
{
    const struct passwd *account = getpwnam(name);
    if (account == NULL) {
        return "this machine has no such user: create it (systemd-sysusers, useradd --system)";
    }
    if (getuid() == account->pw_uid && geteuid() == account->pw_uid) {
        return NULL;
    }
    if (geteuid() != 0) {
        return "only root can become another user: start the node as root, or as that user";
    }
    if (!account_take(name, account)) {
        return strerror(errno);
    }
    /* Whoever started it may have had the kernel keep root's capabilities across the change. */
    return geteuid() != 0 && setuid(0) == 0 ? "root privileges could not be dropped permanently"
                                            : NULL;
}

bool account_enter(const struct config *config, char *out_text)
{
    const char *problem = *config->user == '\0' ? NULL : account_become(config->user);
    if (problem != NULL) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "user %s: %s", config->user, problem);
    }
    return problem == NULL;
}

void account_warn(const struct config *config, struct log *log)
{
    if (geteuid() == 0 && *config->user == '\0') {
        log_warning(log, "root",
                    "the node runs as root, which it does not need: set `user` in its "
                    "configuration, or start it as another user");
    }
}
