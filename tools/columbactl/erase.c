/*
 * erase user|conversation NAME: {"erased": {"messages": n, …}, "complete": bool}
 *
 * Runs the erase task on one node after the other. Each node erases its rows on all replicas, so
 * the counts add up, and only one node compacts at a time.
 */
#include <string.h>
#include <time.h>

#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/columbactl_tasks.h"
#include "tools/columbactl/operations.h"

#define HINT_POLL_MS 200
/* A short outage's hints are delivered by then. */
#define HINT_POLLS_MAX 150u

struct erase_order {
    struct tool *tool;
    const char *arguments[3];
    size_t argument_count;
    json_t *counts;
};

/* NULL: reported. */
static json_t *node_request(struct tool *tool, const char *node, const char *command,
                            const char *const *arguments, size_t count)
{
    struct columba_future *future =
        columba_admin(tool->client, node, command, arguments, count, NULL);
    json_t *response = tool_wait(tool, future, "%s on %s", command, node != NULL ? node : "a node")
                           ? json_loads(columba_future_json(future), 0, NULL)
                           : NULL;
    columba_future_destroy(future);
    return response;
}

/* Whether each node is up, by name. NULL: reported. */
static json_t *nodes_read(struct tool *tool)
{
    json_t *status = node_request(tool, NULL, "status", NULL, 0);
    json_t *nodes = status == NULL ? NULL : json_object();
    size_t i;
    json_t *node;
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        json_object_set_new(nodes, show_text(node, "name"),
                            json_boolean(show_state(node)[0] == 'U'));
    }
    json_decref(status);
    return nodes;
}

/* A hint holds text, and could deliver it to a node that has already been swept. */
static bool hints_wait(struct tool *tool, const char *node)
{
    for (unsigned poll = 0; poll < HINT_POLLS_MAX && !wait_has_expired(tool); poll++) {
        json_t *hints = node_request(tool, node, "hints", (const char *[]){"list"}, 1);
        if (hints == NULL) {
            return false;
        }
        const size_t targets = json_array_size(json_object_get(hints, "nodes"));
        const bool are_stuck = targets > 0 && json_object_get(hints, "full_disks") != NULL;
        if (are_stuck) {
            tool_say(tool,
                     "%s has hints to deliver, but the data disk is full on %s: repeat the erasure "
                     "when there is space, or after 'columbactl hints truncate --node %s'",
                     node, show_text(hints, "full_disks"), node);
        }
        json_decref(hints);
        if (targets == 0 || are_stuck) {
            return !are_stuck;
        }
        nanosleep(&(struct timespec){.tv_nsec = HINT_POLL_MS * 1000000L}, NULL);
    }
    tool_say(tool, "%s still has hints to deliver; see 'columbactl hints list'", node);
    return false;
}

static bool cluster_is_ready(struct tool *tool, json_t *nodes)
{
    const char *name;
    json_t *is_up;
    bool is_ready = true;
    json_object_foreach(nodes, name, is_up)
    {
        if (!json_is_true(is_up)) {
            tool_say(tool, "%s is down and was skipped", name);
            is_ready = false;
        }
    }
    json_object_foreach(nodes, name, is_up)
    {
        is_ready = is_ready && hints_wait(tool, name);
    }
    return is_ready;
}

static bool node_erase(const struct erase_order *order, const char *node)
{
    struct tool *tool = order->tool;
    json_t *started = node_request(tool, node, "erase", order->arguments, order->argument_count);
    struct columba_future *ended =
        started == NULL ? NULL : task_follow(tool, node, show_text(started, "task"));
    json_t *counts = ended != NULL && task_is_done(tool, node, columba_future_json(ended))
                         ? node_request(tool, node, "erase", (const char *[]){"result"}, 1)
                         : NULL;
    const bool is_done = counts != NULL;
    const char *name;
    json_t *count;
    json_object_foreach(counts, name, count)
    {
        const json_int_t sum = json_integer_value(json_object_get(order->counts, name));
        json_object_set_new(order->counts, name, json_integer(sum + json_integer_value(count)));
    }
    json_decref(counts);
    json_decref(started);
    columba_future_destroy(ended);
    return is_done;
}

/* True: every node of the cluster has finished. */
static bool nodes_erase(const struct erase_order *order, json_t *nodes)
{
    const bool is_ready = cluster_is_ready(order->tool, nodes);
    const char *name;
    json_t *is_up;
    json_object_foreach(nodes, name, is_up)
    {
        if (json_is_true(is_up) && !node_erase(order, name)) {
            return false;
        }
    }
    json_t *now = nodes_read(order->tool);
    const bool is_unchanged = json_equal(now, nodes);
    json_decref(now);
    return is_ready && is_unchanged;
}

static void counts_print(struct tool *tool, json_t *counts, bool is_complete)
{
    const char *name;
    json_t *count;
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:O, s:b}", "erased", counts, "complete", is_complete));
    } else {
        json_object_foreach(counts, name, count)
        {
            printf("%-14s %" JSON_INTEGER_FORMAT "\n", name, json_integer_value(count));
        }
    }
    if (!is_complete) {
        tool_say(tool, "the erasure is incomplete: repeat the command when all nodes are up");
    }
}

static enum tool_exit erase_everywhere(struct tool *tool, const char *scope,
                                       struct columba_id subject)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    enum tool_exit result;
    (void)wait_has_expired(tool);
    if (!tool_connect(tool, &result)) {
        return result;
    }
    columba_id_to_text(&subject, id);
    const char *keyspace = tool_keyspace(tool);
    const struct erase_order order = {
        tool, {scope, id, keyspace}, keyspace == NULL ? 2 : 3, json_object()};
    json_t *nodes = nodes_read(tool);
    const bool is_complete = nodes != NULL && nodes_erase(&order, nodes);
    if (json_object_size(order.counts) > 0) {
        counts_print(tool, order.counts, is_complete);
    }
    json_decref(nodes);
    json_decref(order.counts);
    return is_complete ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit erase_command(struct tool *tool, int argc, const char **argv)
{
    int with_messages = 0;
    int is_confirmed = 0;
    const struct poptOption table[] = {
        {"messages", 0, POPT_ARG_NONE, &with_messages, 0,
         "also erase the messages that the user sent", NULL},
        {"yes", 0, POPT_ARG_NONE, &is_confirmed, 0, "confirm; an erasure cannot be undone", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    tool->is_about_keyspace = true;
    if (!tool_parse(tool, argc, argv, table, 2, 2, &result)) {
        return result;
    }
    const bool is_user = strcmp(tool->arguments[0], "user") == 0;
    if (!is_user && (strcmp(tool->arguments[0], "conversation") != 0 || with_messages)) {
        return tool_wrong(tool, "expected user NAME [--messages], or conversation NAME");
    }
    if (!is_confirmed) {
        return tool_wrong(tool,
                          "an erasure cannot be undone, not even by a restore: confirm with --yes");
    }
    return erase_everywhere(
        tool, with_messages ? "user-and-messages" : tool->arguments[0],
        (is_user ? columba_user_id : columba_conversation_id)(tool->arguments[1]));
}
