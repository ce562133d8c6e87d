/*
 * erase user|conversation NAME: {"erased": {"messages": n, …}, "complete": bool}
 *   with --background, and erase status|sweep: {"state": "none"|"pending"|"complete"}
 *
 * Each node erases its rows on all replicas, so the nodes' counts add up. If the cluster is not
 * ready, the command still erases what it can, and fails.
 */
#include <string.h>
#include <time.h>

#include <columba_erase.h>
#include <columba_files.h>

#include "proto/pair.h"
#include "tools/columbactl/columbactl_tasks.h"
#include "tools/columbactl/erase_sweep.h"
#include "tools/columbactl/operations.h"

#define HINT_POLL_MS 200

struct outcome {
    json_t *sums;
    bool has_traces; /* some node had data of the subject, or tombstones of an earlier erasure */
};

static void counts_add(struct outcome *outcome, json_t *counts)
{
    json_t *sums = outcome->sums;
    const char *name;
    json_t *count;
    outcome->has_traces |= json_object_del(counts, "no_trace") != 0 && json_object_size(counts) > 0;
    json_object_foreach(counts, name, count)
    {
        const json_int_t sum = json_integer_value(json_object_get(sums, name));
        json_object_set_new(sums, name, json_integer(sum + json_integer_value(count)));
    }
}

/* Waits until the next step is due. A failure has been reported. */
static enum columba_error_code step_await(struct tool *tool, struct outcome *outcome,
                                          const struct columba_erase_progress *progress)
{
    json_t *counts = json_loads(progress->counts, 0, NULL);
    const bool has_finished = progress->is_done || json_object_size(counts) > 0;
    counts_add(outcome, counts);
    json_decref(counts);
    if (has_finished) {
        return COLUMBA_ERROR_OK;
    }
    if (progress->task[0] != '\0') {
        struct columba_future *ended = task_follow(tool, progress->node, progress->task);
        const enum columba_error_code code = columba_future_code(ended);
        columba_future_destroy(ended);
        return code;
    }
    if (wait_has_expired(tool)) {
        tool_say(tool, "%s still has hints to deliver; see 'columbactl hints list'",
                 progress->node);
        return COLUMBA_ERROR_UNAVAILABLE;
    }
    nanosleep(&(struct timespec){.tv_nsec = HINT_POLL_MS * 1000000L}, NULL);
    return COLUMBA_ERROR_OK;
}

static enum columba_error_code order_run(struct tool *tool, struct columba_erase_order order,
                                         struct outcome *outcome)
{
    struct columba_future *step = NULL;
    enum columba_error_code code = COLUMBA_ERROR_OK;
    bool is_done = false;
    while (code == COLUMBA_ERROR_OK && !is_done) {
        struct columba_future *next = columba_erase(tool->client, &order, NULL);
        columba_future_destroy(step);
        step = next;
        if (!tool_wait(tool, step, "erasing")) {
            code = columba_future_code(step);
            break;
        }
        const struct columba_erase_progress *progress = columba_future_erase(step);
        order.cursor = progress->cursor;
        order.cursor_bytes = progress->cursor_bytes;
        is_done = progress->is_done;
        code = step_await(tool, outcome, progress);
    }
    columba_future_destroy(step);
    return code;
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

/* The nodes have released the files, so any later full sweep makes up for a failure. */
static void files_sweep(struct tool *tool, const char *user)
{
    enum tool_exit ignored;
    columba_client_destroy(tool->client);
    tool->client = NULL;
    tool->is_administrator = false;
    if (!tool_connect(tool, &ignored)) {
        return;
    }
    struct columba_future *sweep =
        columba_files_sweep(tool->client, &(struct columba_sweep){.user = user}, NULL);
    if (columba_future_wait(sweep) != COLUMBA_ERROR_OK) {
        tool_warn(tool,
                  "the erased files stay until 'columba files sweep' or a gateway's full sweep: %s",
                  columba_future_error(sweep)->text);
    }
    columba_future_destroy(sweep);
}

/* No erasure reaches the disk of a node that has left the ring. */
static void departed_warn(struct tool *tool)
{
    struct columba_future *future =
        columba_admin(tool->client, NULL, "topology", (const char *[]){"show"}, 1, NULL);
    const bool is_read = columba_future_wait(future) == COLUMBA_ERROR_OK;
    json_t *topology = is_read ? json_loads(columba_future_json(future), 0, NULL) : NULL;
    const json_t *left = json_object_get(topology, "left");
    const char *name = json_string_value(json_array_get(left, json_array_size(left) - 1));
    if (name != NULL) {
        tool_warn(tool,
                  "nodes have left the ring, such as %s. Those that were down keep their copies: "
                  "delete their data directories if they still exist",
                  name);
    }
    json_decref(topology);
    columba_future_destroy(future);
}

static enum tool_exit erase_everywhere(struct tool *tool, struct columba_erase_order order,
                                       bool allows_unknown)
{
    enum tool_exit result;
    (void)wait_has_expired(tool);
    if (!tool_connect(tool, &result)) {
        return result;
    }
    json_t *counts = json_object();
    struct outcome outcome = {.sums = counts};
    const enum columba_error_code code = order_run(tool, order, &outcome);
    if (code == COLUMBA_ERROR_OK && !outcome.has_traces && !allows_unknown) {
        tool_say(tool,
                 "no node has or had data of this %s: check the name and --keyspace, or "
                 "pass --allow-unknown. The name counts as erased all the same",
                 order.user != NULL ? "user" : "conversation");
        json_decref(counts);
        return TOOL_FAILED;
    }
    if (code == COLUMBA_ERROR_UNAVAILABLE && json_object_size(counts) == 0) {
        order.is_partial = true;
        (void)order_run(tool, order, &outcome);
    }
    const bool is_complete = code == COLUMBA_ERROR_OK || code == COLUMBA_ERROR_ALREADY_EXISTS;
    if (is_complete) {
        departed_warn(tool);
        files_sweep(tool, order.user);
    }
    if (json_object_size(counts) > 0) {
        counts_print(tool, counts, is_complete);
    }
    json_decref(counts);
    return code == COLUMBA_ERROR_OK ? TOOL_DONE : TOOL_FAILED;
}

static void state_print(struct tool *tool, enum columba_erase_state state)
{
    static const char *const names[] = {"none", "pending", "complete"};
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s}", "state", names[state]));
    } else {
        puts(names[state]);
    }
}

static enum tool_exit queue_call(struct tool *tool, const struct columba_erase_order *order,
                                 bool is_status)
{
    enum tool_exit result;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *future = is_status ? columba_erase_status(tool->client, order, NULL)
                                              : columba_erase_submit(tool->client, order, NULL);
    const bool is_done = tool_wait(tool, future, is_status ? "reading the state" : "erasing");
    if (columba_future_code(future) == COLUMBA_ERROR_NOT_FOUND && order->requires_data) {
        tool_say(tool, "pass --allow-unknown if you expect such names");
    }
    if (is_done) {
        state_print(tool, columba_future_erase_state(future));
    }
    if (is_done && columba_future_erase_state(future) == COLUMBA_ERASE_COMPLETE) {
        departed_warn(tool);
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit queue_sweep(struct tool *tool)
{
    enum tool_exit result;
    (void)wait_has_expired(tool);
    if (!tool_connect(tool, &result)) {
        return result;
    }
    if (!erase_sweep_await(tool)) {
        return TOOL_FAILED;
    }
    departed_warn(tool);
    files_sweep(tool, NULL);
    state_print(tool, COLUMBA_ERASE_COMPLETE);
    return TOOL_DONE;
}

/* From the argument `first` on. False: they are not a subject. */
static bool subject_parse(const struct tool *tool, int first, struct columba_erase_order *order)
{
    if ((int)tool->argument_count != first + 2) {
        return false;
    }
    if (strcmp(tool->arguments[first], "user") == 0) {
        order->user = tool->arguments[first + 1];
        return true;
    }
    order->conversation = tool->arguments[first + 1];
    return strcmp(tool->arguments[first], "conversation") == 0 && !order->with_messages;
}

enum tool_exit erase_command(struct tool *tool, int argc, const char **argv)
{
    int with_messages = 0;
    int is_confirmed = 0;
    int is_background = 0;
    int allows_unknown = 0;
    const struct poptOption table[] = {
        {"messages", 0, POPT_ARG_NONE, &with_messages, 0,
         "also erase the messages that the user sent", NULL},
        {"background", 0, POPT_ARG_NONE, &is_background, 0,
         "hide the data and return; a later sweep completes it", NULL},
        {"allow-unknown", 0, POPT_ARG_NONE, &allows_unknown, 0,
         "succeed even if no node ever had data of that name", NULL},
        {"yes", 0, POPT_ARG_NONE, &is_confirmed, 0, "confirm; an erasure cannot be undone", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    tool->is_about_keyspace = true;
    if (!tool_parse(tool, argc, argv, table, 1, 3, &result)) {
        return result;
    }
    if (strcmp(tool->arguments[0], "sweep") == 0) {
        const bool has_more = tool->argument_count > 1 || with_messages || is_background;
        return has_more ? tool_wrong(tool, "sweep takes no name, --messages or --background")
                        : queue_sweep(tool);
    }
    const bool is_status = strcmp(tool->arguments[0], "status") == 0;
    struct columba_erase_order order = {.with_messages = with_messages != 0};
    if (!subject_parse(tool, is_status ? 1 : 0, &order)) {
        return tool_wrong(tool, "expected user NAME [--messages], or conversation NAME");
    }
    if (!is_confirmed && !is_status) {
        return tool_wrong(tool,
                          "an erasure cannot be undone, not even by a restore: confirm with --yes");
    }
    /* Only a client's connection can look for the successor of a direct conversation. */
    tool->is_administrator =
        order.conversation == NULL || !pair_is_named(slice_of_text(order.conversation));
    order.requires_data = is_background && !is_status && !allows_unknown;
    return is_status || is_background ? queue_call(tool, &order, is_status)
                                      : erase_everywhere(tool, order, allows_unknown != 0);
}
