#include "tools/columbactl/columbactl_each.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/printable.h"
#include "tools/columbactl/backup_shares.h"
#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/columbactl_tasks.h"
#include "tools/columbactl/operations.h"

/* Beginning may take a while: what is in memory is written out first. */
#define BEGIN_TIMEOUT_MS 600000u
#define RELOAD_TIMEOUT_MS 10000u

/* What one node answers; NULL: said why it does not. */
static json_t *node_ask(struct tool *tool, const char *node, const char *command,
                        const char *const *arguments, size_t count)
{
    struct columba_future *asked =
        columba_admin(tool->client, node, command, count > 0 ? arguments : NULL, count, NULL);
    json_t *answer = NULL;
    if (tool_wait(tool, asked, "%s on %s", command, node ? node : "a node")) {
        answer = json_loads(columba_future_json(asked), 0, NULL);
    }
    columba_future_destroy(asked);
    return answer;
}

/* The names of the nodes that are up; the others are said. NULL: nobody could be asked. */
static json_t *nodes_up(struct tool *tool, bool *out_all)
{
    json_t *status = node_ask(tool, NULL, "status", NULL, 0);
    json_t *names = status ? json_array() : NULL;
    size_t i;
    json_t *node;
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        const char *name = show_text(node, "name");
        if (show_state(node)[0] == 'U') {
            json_array_append_new(names, json_string(name));
        } else {
            tool_say(tool, "%s is down and was skipped", name);
            *out_all = false;
        }
    }
    json_decref(status);
    return names;
}

/* Begins a task on a node. NULL: said. */
static char *task_begin(struct tool *tool, const char *node, const char *command,
                        const char *const *arguments, size_t count)
{
    json_t *answer = node_ask(tool, node, command, arguments, count);
    const char *id = json_string_value(json_object_get(answer, "task"));
    char *task = id ? strdup(id) : NULL;
    json_decref(answer);
    return task;
}

/* Until it is over. True: it went well. */
static bool task_finish(struct tool *tool, const char *node, const char *id)
{
    struct columba_future *ended = id ? task_follow(tool, node, id) : NULL;
    bool is_done = ended && task_is_done(tool, node, columba_future_json(ended));
    columba_future_destroy(ended);
    return is_done;
}

/* What the command answers to `what` when the task that it begins has ended well; NULL: said. */
static json_t *task_result(struct tool *tool, const char *node, const char *command,
                           const char *const *arguments, size_t count, const char *what)
{
    if (wait_has_expired(tool)) {
        tool_say(tool, "%s was skipped: --timeout has passed", node ? node : command);
        return NULL;
    }
    char *task = task_begin(tool, node, command, arguments, count);
    bool is_done = task_finish(tool, node, task);
    free(task);
    return is_done ? node_ask(tool, node, command, &what, 1) : NULL;
}

/* One node's result, which is given away. */
static void result_add(json_t *results, const char *node, json_t *result)
{
    json_object_set_new(result, "node", json_string(node));
    json_array_append_new(results, result);
}

/* The task's end, with its words printed or added to `results`. */
static bool task_show(struct tool *tool, const char *node, const char *id, json_t *results)
{
    struct columba_future *ended = id ? task_follow(tool, node, id) : NULL;
    json_t *task = ended ? json_loads(columba_future_json(ended), 0, NULL) : NULL;
    const char *text = json_string_value(json_object_get(task, "text"));
    bool is_done = ended && task_is_done(tool, node, columba_future_json(ended));
    if (is_done && !tool->is_json) {
        printable_put(stdout, node);
        fputs(": ", stdout);
        printable_put(stdout, text ? text : "done");
        putchar('\n');
    }
    if (task) {
        result_add(results, node, task);
    }
    columba_future_destroy(ended);
    return is_done;
}

/* The options they all have, the client, and which nodes are meant. NULL: *out_exit. */
static json_t *nodes_meant(struct tool *tool, const char *node, bool *out_all,
                           enum tool_exit *out_exit)
{
    tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : BEGIN_TIMEOUT_MS;
    if (!tool_connect(tool, out_exit)) {
        return NULL;
    }
    *out_exit = TOOL_FAILED;
    return node ? json_pack("[s]", node) : nodes_up(tool, out_all);
}

/*
 * The same task on all nodes at the same moment; then each is waited for. What came of each is
 * printed, or added to `results`. True: all went well.
 */
static bool tasks_run(struct tool *tool, const json_t *nodes, const char *command,
                      const char *const *arguments, size_t count, json_t *results)
{
    size_t nodes_count = json_array_size(nodes);
    char **tasks = calloc(nodes_count + 1, sizeof(*tasks));
    bool is_good = tasks != NULL;
    for (size_t i = 0; tasks && i < nodes_count; i++) {
        tasks[i] = task_begin(tool, json_string_value(json_array_get(nodes, i)), command, arguments,
                              count);
    }
    for (size_t i = 0; tasks && i < nodes_count; i++) {
        is_good = task_show(tool, json_string_value(json_array_get(nodes, i)), tasks[i], results) &&
                  is_good;
        free(tasks[i]);
    }
    free(tasks);
    return is_good;
}

/* ---- verify ---- */

static void verified_show(const char *node, const json_t *result)
{
    char bytes[SHOW_BYTES];
    size_t i;
    const json_t *place;
    show_bytes(json_object_get(result, "bytes"), bytes);
    json_int_t damaged = json_integer_value(json_object_get(result, "damaged"));
    printable_put(stdout, node);
    printf(": %" JSON_INTEGER_FORMAT " rows, %s read, ",
           json_integer_value(json_object_get(result, "rows")), bytes);
    if (damaged == 0) {
        puts("no corruption found");
        return;
    }
    printf("%" JSON_INTEGER_FORMAT " corrupt ranges\n", damaged);
    json_array_foreach(json_object_get(result, "places"), i, place)
    {
        fputs("  ", stdout);
        printable_put(stdout, json_string_value(place));
        putchar('\n');
    }
}

/* The node's store is whole. */
static bool node_verify(struct tool *tool, const char *node, json_t *results)
{
    json_t *result = task_result(tool, node, "verify", NULL, 0, "result");
    if (!result) {
        return false;
    }
    bool is_whole = json_integer_value(json_object_get(result, "damaged")) == 0;
    if (!tool->is_json) {
        verified_show(node, result);
    }
    result_add(results, node, result);
    return is_whole;
}

/* What a command does with the nodes that are meant. True: all went well. */
typedef bool (*each_work)(struct tool *tool, const void *options, const json_t *nodes,
                          json_t *results);

/* With one object for all nodes: {"nodes": [result, …]}. */
static enum tool_exit each_run(struct tool *tool, const char *node, each_work work,
                               const void *options)
{
    enum tool_exit result;
    bool is_good = true;
    json_t *nodes = nodes_meant(tool, node, &is_good, &result);
    if (!nodes) {
        return result;
    }
    json_t *results = json_array();
    is_good = work(tool, options, nodes, results) && is_good;
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:O}", "nodes", results));
    }
    json_decref(results);
    json_decref(nodes);
    return is_good ? TOOL_DONE : TOOL_FAILED;
}

static bool nodes_ask(struct tool *tool, const void *options, const json_t *nodes, json_t *results)
{
    const struct each_question *question = options;
    bool is_good = true;
    size_t i;
    const json_t *name;
    json_array_foreach(nodes, i, name)
    {
        const char *node = json_string_value(name);
        json_t *answer =
            question->waits
                ? task_result(tool, node, question->command, tool->arguments, tool->argument_count,
                              "progress")
                : node_ask(tool, node, question->command, tool->arguments, tool->argument_count);
        is_good = answer && is_good;
        if (answer && !tool->is_json) {
            printable_put(stdout, node);
            puts(":");
            is_good = show_answer(tool, question->show, answer) && is_good;
        }
        if (answer) {
            result_add(results, node, answer);
        }
    }
    return is_good;
}

enum tool_exit each_ask(struct tool *tool, const struct each_question *question)
{
    return each_run(tool, NULL, nodes_ask, question);
}

/* One after the other: a read finds a replica whose disk is not busy. */
static bool nodes_verify(struct tool *tool, const void *options, const json_t *nodes,
                         json_t *results)
{
    (void)options;
    bool is_good = true;
    size_t i;
    const json_t *name;
    json_array_foreach(nodes, i, name)
    {
        is_good = node_verify(tool, json_string_value(name), results) && is_good;
    }
    return is_good;
}

#define NODE_OPTION(node)                                                                          \
    {                                                                                              \
        "node", 'n', POPT_ARG_STRING, &(node), 0, "only this node, by address or name", "NODE"     \
    }

enum tool_exit each_verify(struct tool *tool, int argc, const char **argv)
{
    char *node = NULL;
    enum tool_exit result;
    const struct poptOption options[] = {NODE_OPTION(node), POPT_TABLEEND};
    if (tool_parse(tool, argc, argv, options, 0, 0, &result)) {
        result = each_run(tool, node, nodes_verify, NULL);
    }
    free(node);
    return result;
}

/* ---- reload ---- */

static void reloaded_show(const json_t *answer)
{
    const json_t *applied = json_object_get(answer, "applied");
    const json_t *restart = json_object_get(answer, "needs_restart");
    for (size_t i = 0; i < json_array_size(applied); i++) {
        const json_t *change = json_array_get(applied, i);
        printf("  %s: %s -> %s\n", show_text(change, "key"), show_text(change, "from"),
               show_text(change, "to"));
    }
    if (json_array_size(restart) > 0) {
        show_names("  needs a restart: ", restart);
        putchar('\n');
    } else if (json_array_size(applied) == 0) {
        puts("  no changes");
    }
}

enum tool_exit each_reload(struct tool *tool, int argc, const char **argv)
{
    static const struct each_question question = {"reload", false, reloaded_show};
    char *node = NULL;
    enum tool_exit result;
    const struct poptOption options[] = {NODE_OPTION(node), POPT_TABLEEND};
    if (tool_parse(tool, argc, argv, options, 0, 0, &result)) {
        tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : RELOAD_TIMEOUT_MS;
        result = each_run(tool, node, nodes_ask, &question);
    }
    free(node);
    return result;
}

/* ---- snapshots ---- */

/* "2026-12-22T23-17-20Z": sorts by time, and is a file's name everywhere. */
static void name_of_now(char *out_name, size_t size)
{
    time_t now = time(NULL);
    struct tm utc;
    strftime(out_name, size, "%Y-%m-%dT%H-%M-%SZ", gmtime_r(&now, &utc));
}

static bool nodes_snapshot(struct tool *tool, const void *options, const json_t *nodes,
                           json_t *results)
{
    (void)options;
    char name[32];
    const char *const arguments[] = {tool->arguments[0],
                                     tool->argument_count > 1 ? tool->arguments[1] : name};
    name_of_now(name, sizeof(name));
    return tasks_run(tool, nodes, "snapshot", arguments, 2, results);
}

static void snapshots_show(const char *node, const json_t *answer)
{
    size_t i;
    const json_t *snapshot;
    json_array_foreach(json_object_get(answer, "snapshots"), i, snapshot)
    {
        char bytes[SHOW_BYTES];
        show_bytes(json_object_get(snapshot, "bytes"), bytes);
        printable_put(stdout, node);
        fputs(": ", stdout);
        printable_put(stdout, show_text(snapshot, "name"));
        printf("  %s\n", bytes);
    }
}

static bool nodes_snapshots_list(struct tool *tool, const void *options, const json_t *nodes,
                                 json_t *results)
{
    (void)options;
    static const char *const list[] = {"list"};
    bool is_good = true;
    size_t i;
    const json_t *name;
    json_array_foreach(nodes, i, name)
    {
        const char *node = json_string_value(name);
        json_t *answer = node_ask(tool, node, "snapshot", list, 1);
        is_good = answer && is_good;
        if (answer && !tool->is_json) {
            snapshots_show(node, answer);
        }
        if (answer) {
            result_add(results, node, answer);
        }
    }
    return is_good;
}

enum tool_exit each_snapshot(struct tool *tool, int argc, const char **argv)
{
    char *node = NULL;
    enum tool_exit result;
    const struct poptOption options[] = {NODE_OPTION(node), POPT_TABLEEND};
    if (tool_parse(tool, argc, argv, options, 1, 2, &result)) {
        const char *order = tool->arguments[0];
        bool creates = strcmp(order, "create") == 0;
        bool deletes = strcmp(order, "delete") == 0 && tool->argument_count == 2;
        bool lists = strcmp(order, "list") == 0 && tool->argument_count == 1;
        result = creates || deletes ? each_run(tool, node, nodes_snapshot, NULL)
                 : lists            ? each_run(tool, node, nodes_snapshots_list, NULL)
                         : tool_wrong(tool, "expected create [NAME], list, or delete NAME");
    }
    free(node);
    return result;
}

/* ---- backups ---- */

struct backup_options {
    char *node;
    char *to;
    char *label;
    char *keep;
    char *keep_days;
    char *snapshot;
    int takes_over;
};

static bool nodes_backup(struct tool *tool, const void *context, const json_t *nodes,
                         json_t *results)
{
    const struct backup_options *options = context;
    char now[32];
    name_of_now(now, sizeof(now));
    const char *const arguments[] = {options->takes_over ? "take-over" : "make",
                                     options->to ? options->to : "",
                                     options->label ? options->label : now,
                                     options->keep ? options->keep : "0", options->keep_days};
    return tasks_run(tool, nodes, "backup", arguments, options->keep_days ? 5 : 4, results);
}

/* In a folder of its own, where no --keep removes it. */
static bool nodes_snapshot_backup(struct tool *tool, const void *context, const json_t *nodes,
                                  json_t *results)
{
    const struct backup_options *options = context;
    char folder[128];
    snprintf(folder, sizeof folder, "snapshot-%s", options->snapshot);
    const char *const arguments[] = {"snapshot", folder, options->snapshot};
    return tasks_run(tool, nodes, "backup", arguments, 3, results);
}

/* Whole: every node of the ring has it, and no file of it is damaged. */
static bool backup_is_whole(const json_t *backup)
{
    return json_array_size(json_object_get(backup, "lacks")) == 0 &&
           json_integer_value(json_object_get(backup, "damaged")) == 0;
}

static const char *backup_verdict(const json_t *backup)
{
    if (backup_is_whole(backup)) {
        return "complete";
    }
    return json_is_true(json_object_get(backup, "restorable")) ? "restorable" : "INCOMPLETE";
}

static void backups_show(const json_t *answer)
{
    size_t i;
    const json_t *item;
    json_array_foreach(json_object_get(answer, "backups"), i, item)
    {
        json_int_t damaged = json_integer_value(json_object_get(item, "damaged"));
        printable_put(stdout, show_text(item, "label"));
        show_names(" of ", json_object_get(item, "nodes"));
        printf(": %s", backup_verdict(item));
        show_names("; missing ", json_object_get(item, "lacks"));
        show_names("; no longer in the ring (see backup list): ",
                   json_object_get(item, "departed"));
        if (damaged > 0) {
            printf("; %" JSON_INTEGER_FORMAT " corrupt files", damaged);
        }
        putchar('\n');
    }
    json_array_foreach(json_object_get(answer, "problems"), i, item)
    {
        fputs("  ", stdout);
        printable_put(stdout, json_string_value(item));
        putchar('\n');
    }
}

/* Any node that sees the folder can read all of it, and one that is named does. NULL: said. */
static json_t *verification_run(struct tool *tool, const char *node)
{
    uint8_t random[16];
    char run[2 * sizeof random + 1];
    char *collector = NULL;
    const char *directory = tool->argument_count > 1 ? tool->arguments[1] : "";
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(run, sizeof run, random, sizeof random);
    if (!node && !backup_shares_verify(tool, directory, run, &collector)) {
        return NULL;
    }
    const char *const arguments[] = {collector ? "collect" : "verify", directory, run};
    json_t *answer = task_result(tool, collector ? collector : node, "backup", arguments,
                                 collector ? 3 : 2, "result");
    free(collector);
    return answer;
}

static enum tool_exit backups_verify(struct tool *tool, const char *node)
{
    enum tool_exit result;
    tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : BEGIN_TIMEOUT_MS;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    json_t *answer = verification_run(tool, node);
    if (!answer) {
        return TOOL_FAILED;
    }
    /* An older one may lack a node that was down; the newest is what counts. */
    const json_t *backups = json_object_get(answer, "backups");
    bool is_good = json_array_size(json_object_get(answer, "problems")) == 0 &&
                   backup_is_whole(json_array_get(backups, json_array_size(backups) - 1)) &&
                   json_array_size(backups) > 0;
    if (json_array_size(backups) == 0) {
        tool_say(tool, "there are no backups in %s", show_text(answer, "directory"));
    }
    if (tool->is_json) {
        tool_print_json(tool, answer);
    } else {
        backups_show(answer);
        json_decref(answer);
    }
    return is_good ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit each_backup(struct tool *tool, int argc, const char **argv)
{
    struct backup_options given = {0};
    uint64_t keep;
    enum tool_exit result;
    const struct poptOption options[] = {
        NODE_OPTION(given.node),
        {"to", 't', POPT_ARG_STRING, &given.to, 0,
         "destination folder on each node (default: its backup_directory)", "DIR"},
        {"label", 'l', POPT_ARG_STRING, &given.label, 0,
         "name of the backup (default: the current time)", "LABEL"},
        {"keep", 'k', POPT_ARG_STRING, &given.keep, 0,
         "keep only the newest N unlabelled backups (default: all)", "N"},
        {"keep-days", '\0', POPT_ARG_STRING, &given.keep_days, 0,
         "keep only those of the last N days, besides those of --keep", "N"},
        {"snapshot", '\0', POPT_ARG_STRING, &given.snapshot, 0,
         "back up this snapshot, to snapshot-NAME in backup_directory", "NAME"},
        {"take-over", '\0', POPT_ARG_NONE, &given.takes_over, 0,
         "after a restore: continue the old cluster's backups in its destination", NULL},
        POPT_TABLEEND,
    };
    if (tool_parse(tool, argc, argv, options, 0, 2, &result)) {
        const bool prunes = given.keep || given.keep_days;
        bool verifies = tool->argument_count > 0 && strcmp(tool->arguments[0], "verify") == 0;
        if (given.takes_over && (tool->argument_count > 0 || given.snapshot)) {
            result = tool_wrong(tool, "--take-over takes a new backup: it cannot be combined with "
                                      "list, verify or --snapshot");
        } else if (tool->argument_count > 0 && strcmp(tool->arguments[0], "list") == 0) {
            result = given.to || given.label || prunes || given.snapshot
                         ? tool_wrong(tool, "backup list takes only a directory and --node")
                         : backup_list_command(tool, given.node);
        } else if (tool->argument_count > 0 && !verifies) {
            result =
                tool_wrong(tool, "unexpected argument: use backup --to DIR, or backup verify DIR");
        } else if (verifies && (given.to || given.label || prunes || given.snapshot)) {
            result = tool_wrong(tool, "backup verify checks all backups: --to, --label, --keep and "
                                      "--snapshot do not apply");
        } else if (verifies) {
            result = backups_verify(tool, given.node);
        } else if (given.snapshot) {
            result =
                given.to || given.label || prunes
                    ? tool_wrong(tool, "--snapshot cannot be combined with --to, --label or --keep")
                    : each_run(tool, given.node, nodes_snapshot_backup, &given);
        } else if ((given.keep && !tool_number(tool, "--keep", given.keep, 1, 1000000, &keep)) ||
                   (given.keep_days &&
                    !tool_number(tool, "--keep-days", given.keep_days, 1, 36500, &keep))) {
            result = TOOL_USAGE;
        } else {
            result = each_run(tool, given.node, nodes_backup, &given);
        }
    }
    free(given.node);
    free(given.to);
    free(given.label);
    free(given.keep);
    free(given.keep_days);
    free(given.snapshot);
    return result;
}
