#include "tools/columbactl/erase_sweep.h"

#include <time.h>

#include "tools/columbactl/columbactl_tasks.h"

#define POLL_NS 200000000L

/* NULL: the failure has been reported. */
static json_t *node_ask(struct tool *tool, const char *node, const char *const *words, size_t count)
{
    struct columba_future *future =
        columba_admin(tool->client, node, words[0], count > 1 ? words + 1 : NULL, count - 1, NULL);
    const bool is_done = tool_wait(tool, future, "%s", node != NULL ? node : "sweeping");
    json_t *response = is_done ? json_loads(columba_future_json(future), 0, NULL) : NULL;
    if (is_done && response == NULL) {
        tool_say(tool, "a node's response is not valid JSON");
    }
    columba_future_destroy(future);
    return response;
}

/* The number of batches under `key`. Negative: the failure has been reported. */
static json_int_t progress_ask(struct tool *tool, const char *node, const char *hurried,
                               const char *key)
{
    const char *const words[] = {"erase", hurried != NULL ? "sweep" : "progress", hurried};
    json_t *progress = node_ask(tool, node, words, hurried != NULL ? 3 : 2);
    const json_t *problem = json_object_get(progress, "problem");
    json_int_t count = progress != NULL ? json_integer_value(json_object_get(progress, key)) : -1;
    if (node != NULL && json_string_length(problem) > 0) {
        tool_say(tool, "%s: %s", node, json_string_value(problem));
        count = -1;
    }
    json_decref(progress);
    return count;
}

/* Wakes every node, and then asks them in turn, because each knows only its own failure. */
static bool batches_await(struct tool *tool, const json_t *nodes, json_int_t batches)
{
    const size_t count = json_array_size(nodes);
    char hurried[24];
    snprintf(hurried, sizeof(hurried), "%" JSON_INTEGER_FORMAT, batches);
    for (size_t turn = 0; count > 0 && !wait_has_expired(tool); turn++) {
        const json_t *name = json_object_get(json_array_get(nodes, turn % count), "name");
        const json_int_t complete =
            progress_ask(tool, json_string_value(name), turn < count ? hurried : NULL, "complete");
        if (complete < 0 || complete >= batches) {
            return complete >= 0;
        }
        if (turn >= count) {
            nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
        }
    }
    return false;
}

bool erase_sweep_await(struct tool *tool)
{
    const json_int_t batches = progress_ask(tool, NULL, NULL, "batches");
    json_t *status = batches < 0 ? NULL : node_ask(tool, NULL, (const char *[]){"status"}, 1);
    if (status == NULL) {
        return false;
    }
    const bool is_done = batches_await(tool, json_object_get(status, "nodes"), batches);
    if (!is_done) {
        tool_say(tool, "the erasures are still pending, and the nodes continue by themselves; see "
                       "'columbactl tasks list' and 'columbactl hints list'");
    }
    json_decref(status);
    return is_done;
}
