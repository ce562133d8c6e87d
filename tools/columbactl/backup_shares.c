#include "tools/columbactl/backup_shares.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/columbactl_tasks.h"

/* Long enough for a host to reboot. */
#define RETURN_MAX_S 600
/* A node gives its task up after as many crashes. */
#define RETURNS_MAX 5U

/* NULL: no response, or an error. */
static json_t *quiet_request(struct tool *tool, const char *node, const char *command,
                             const char *const *arguments, size_t count)
{
    struct columba_future *future =
        columba_admin(tool->client, node, command, count > 0 ? arguments : NULL, count, NULL);
    json_t *response = NULL;
    if (future != NULL && columba_future_wait(future) == COLUMBA_ERROR_OK) {
        response = json_loads(columba_future_json(future), 0, NULL);
    }
    columba_future_destroy(future);
    return response;
}

/* {node: {"task": id}} */
static json_t *shares_start(struct tool *tool, const json_t *nodes, const char *directory,
                            const char *run)
{
    const char *const arguments[] = {"share", directory, run};
    json_t *shares = json_object();
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const char *name = show_text(node, "name");
        if (show_state(node)[0] == 'U') {
            json_object_set_new(shares, name, quiet_request(tool, name, "backup", arguments, 3));
        }
    }
    return shares;
}

/* A node that restarts resumes its share. That saves at most the time spent so far. */
static bool node_returns(struct tool *tool, const char *node, const char *task, time_t started)
{
    const char *const arguments[] = {"show", task};
    const time_t now = time(NULL);
    const time_t until = now + MIN(now - started, RETURN_MAX_S);
    while (time(NULL) < until && !wait_has_expired(tool)) {
        sleep(1);
        json_t *response = quiet_request(tool, node, "tasks", arguments, 2);
        if (response != NULL) {
            json_decref(response);
            return true;
        }
    }
    return false;
}

enum share_end { SHARE_DONE, SHARE_LEFT, SHARE_STOPPED };

static enum share_end share_wait(struct tool *tool, const char *node, const char *task,
                                 time_t started)
{
    struct columba_future *ended = task_follow(tool, node, task);
    for (unsigned i = 0; ended == NULL; i++) {
        if (i == RETURNS_MAX || !node_returns(tool, node, task, started)) {
            return wait_has_expired(tool) ? SHARE_STOPPED : SHARE_LEFT;
        }
        ended = task_follow(tool, node, task);
    }
    json_t *response = json_loads(columba_future_json(ended), 0, NULL);
    enum share_end end = SHARE_LEFT;
    if (strcmp(show_text(response, "state"), "failed") != 0) {
        end = task_is_done(tool, node, columba_future_json(ended)) ? SHARE_DONE : SHARE_STOPPED;
    }
    json_decref(response);
    columba_future_destroy(ended);
    return end;
}

bool backup_shares_verify(struct tool *tool, const char *directory, const char *run,
                          char **out_collector)
{
    struct columba_future *future = columba_admin(tool->client, NULL, "status", NULL, 0, NULL);
    if (!tool_wait(tool, future, "backup on a node")) {
        columba_future_destroy(future);
        return false;
    }
    json_t *status = json_loads(columba_future_json(future), 0, NULL);
    columba_future_destroy(future);
    json_t *shares = shares_start(tool, json_object_get(status, "nodes"), directory, run);
    json_decref(status);
    const time_t started = time(NULL);
    const char *collector = NULL;
    const char *node;
    json_t *share;
    json_object_foreach(shares, node, share)
    {
        const enum share_end end = share_wait(tool, node, show_text(share, "task"), started);
        if (end == SHARE_STOPPED) {
            json_decref(shares);
            return false;
        }
        collector = end == SHARE_DONE ? node : collector;
    }
    *out_collector = collector == NULL ? NULL : strdup(collector);
    json_decref(shares);
    return true;
}
