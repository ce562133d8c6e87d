#include "node/shell/maintenance/kept_logs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/node.h"

static bool awaits_backup(const struct node *node)
{
    return node->config->is_auto[CONFIG_backup_journal_ms] && node->config->backup_journal_ms > 0 &&
           !node->directory.is_volatile;
}

bool kept_logs_begin(const struct node *node)
{
    const int folder = open(node->directory.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) {
        return false;
    }
    const int mark = openat(folder, KEPT_LOGS_MARK_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    const bool is_durable = mark >= 0 && close(mark) == 0 && fsync(folder) == 0;
    const int failure = errno;
    (void)close(folder);
    errno = failure;
    return is_durable;
}

static bool mark_is_absent(const struct node *node)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" KEPT_LOGS_MARK_FILE, node->directory.path);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

static int is_log(const struct dirent *file)
{
    return fnmatch("*.log", file->d_name, 0) == 0;
}

void kept_logs_trim(const struct node *node)
{
    char path[PATH_MAX];
    struct dirent **logs = nullptr;
    if (!awaits_backup(node) || !mark_is_absent(node)) {
        return;
    }
    (void)snprintf(path, sizeof path, "%s/archive", node->directory.store_path);
    const int count = scandir(path, &logs, is_log, nullptr);
    /* In this order: what was listed before the mark existed is older than the first backup. */
    const bool are_useless = count > 0 && mark_is_absent(node);
    for (int i = 0; i < count; i++) {
        if (are_useless) {
            (void)snprintf(path, sizeof path, "%s/archive/%s", node->directory.store_path,
                           logs[i]->d_name);
            (void)unlink(path); /* the next call tries again */
        }
        free(logs[i]);
    }
    free((void *)logs);
}

static void trim_run(uv_work_t *work)
{
    kept_logs_trim(container_of(work, struct node, kept_logs.work));
}

static void trim_done(uv_work_t *work, [[maybe_unused]] int status)
{
    container_of(work, struct kept_logs, work)->is_trimming = false;
}

void kept_logs_poll(struct node *node)
{
    if (node->kept_logs.is_trimming || !awaits_backup(node)) {
        return;
    }
    node->kept_logs.is_trimming = true;
    const int failed = uv_queue_work(&node->loop, &node->kept_logs.work, trim_run, trim_done);
    COLUMBA_ASSERT(failed == 0);
}
