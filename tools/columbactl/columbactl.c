/*
 * columbactl: administration of a cluster. Every command is one question to one node, whose answer
 * is a JSON object; --format json prints it as it is.
 */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/printable.h"
#include "cli/tool.h"
#include "tools/columbactl/columbactl_commands.h"
#include "tools/columbactl/columbactl_data_keys.h"
#include "tools/columbactl/columbactl_each.h"
#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/columbactl_tasks.h"
#include "tools/columbactl/columbactl_topology.h"
#include "tools/columbactl/nodetool.h"
#include "tools/common/printed_key.h"

/* Flushing and draining take their time. */
#define TIMEOUT_LONG_MS 3600000
#define WATCH_INTERVAL_S 2

enum ctl_flag {
    CTL_READS = 0,
    CTL_ONE_NODE = 1, /* must be told which node is meant */
    CTL_MAY_LACK = 2, /* the last argument */
    CTL_PLANS = 4,    /* --dry-run */
    CTL_WATCHES = 8,  /* --watch */
    CTL_REPEATS = 16, /* the last argument, up to ARGUMENTS_MAX of them */
    CTL_LOSES = 32,   /* --accept-data-loss */
    CTL_TASK = 64,    /* the node begins a task: what is shown is how that has ended */
};

struct ctl_command {
    const char *name;
    size_t argument_count;
    unsigned flags;
    void (*show)(const json_t *answer);
};

static const struct ctl_command ctl_commands[] = {
    {"status", 0, CTL_WATCHES, show_status},
    {"ring", 0, CTL_WATCHES, show_ring},
    {"info", 0, CTL_READS, show_info},
    {"metrics", 0, CTL_READS, show_metrics},
    {"top", 0, CTL_WATCHES, show_top},
    {"console", 0, CTL_READS, show_console},
    {"netstats", 0, CTL_WATCHES, show_netstats},
    {"describecluster", 0, CTL_READS, show_cluster},
    {"describering", 0, CTL_READS, show_ring_ranges},
    {"getendpoints", 2, CTL_READS, show_endpoints},
    {"gossipinfo", 0, CTL_READS, show_gossip},
    {"directories", 0, CTL_READS, show_directories},
    {"forgetdirectory", 1, CTL_ONE_NODE, NULL},
    {"hints", 1, CTL_ONE_NODE, show_hints},
    {"repair", 1, CTL_ONE_NODE | CTL_MAY_LACK, show_repair},
    {"tasks", 2, CTL_ONE_NODE | CTL_MAY_LACK, show_tasks},
    {"topology", 1, CTL_MAY_LACK | CTL_WATCHES | CTL_REPEATS, show_topology},
    {"decommission", 0, CTL_ONE_NODE | CTL_PLANS | CTL_REPEATS, show_topology},
    {"removenode", 1, CTL_PLANS | CTL_REPEATS | CTL_LOSES, show_topology},
    {"move", 2, CTL_PLANS, show_topology},
    {"alter", 2, CTL_PLANS, show_topology},
    {"datakeys", 0, CTL_ONE_NODE, show_data_keys},
    {"flush", 0, CTL_ONE_NODE, NULL},
    {"compact", 0, CTL_ONE_NODE | CTL_TASK, NULL},
    {"drain", 0, CTL_ONE_NODE, NULL},
    {"version", 0, CTL_READS, show_version},
};

/* What the node is asked: it does not know how its answer is shown. */
static const char *question_of(const struct ctl_command *command)
{
    if (command->show == show_ring_ranges) {
        return "ring";
    }
    return command->show == show_metrics ? "info" : command->name;
}

static const struct ctl_command *command_named(const char *name)
{
    size_t i = 0;
    while (strcmp(ctl_commands[i].name, name) != 0) {
        i++;
    }
    return &ctl_commands[i];
}

static bool print_answer(struct tool *tool, const struct ctl_command *command, const char *text)
{
    json_error_t error;
    json_t *answer = json_loads(text, 0, &error);
    if (!json_is_object(answer)) {
        tool_say(tool, "the node's answer is not a JSON object: %s", error.text);
        json_decref(answer);
        return false;
    }
    bool is_shown = true;
    const json_t *ended_ms = json_object_get(answer, "ended_ms");
    if (tool->is_json && strcmp(command->name, "compact") == 0 && json_is_integer(ended_ms)) {
        /* Scripts for b20b72c7 read this field, which a task does not have. */
        json_int_t begun_ms = json_integer_value(json_object_get(answer, "begun_ms"));
        json_object_set_new(answer, "elapsed_ms",
                            json_integer(json_integer_value(ended_ms) - begun_ms));
        tool_print_json(tool, json_incref(answer));
    } else if (tool->is_csv) {
        tool_print_json(tool, json_incref(answer));
    } else if (tool->is_json) {
        printable_json(stdout, text);
        putchar('\n');
        tool->has_printed = true;
    } else if (command->show) {
        is_shown = show_answer(tool, command->show, answer);
    }
    json_decref(answer);
    return is_shown;
}

/* What changes a node asks for one node only, so that a list of contacts does not decide which. */
static bool is_node_clear(const struct tool *tool, const char *node)
{
    const char *contact = tool->contact ? tool->contact : getenv("COLUMBA_CONTACT");
    return node || !contact || !strchr(contact, ',');
}

/* Its arguments say which are meant. */
static bool are_nodes_named(const struct tool *tool, const struct ctl_command *command)
{
    return (command->flags & CTL_REPEATS) != 0 && tool->argument_count > 0 &&
           strcmp(tool->arguments[0], "--dry-run") != 0;
}

/* The task that the answer names has ended well, and `asked` is how; true if it names none. */
static bool answer_follow(struct tool *tool, const char *node, struct columba_future **asked)
{
    json_t *object = json_loads(columba_future_json(*asked), 0, NULL);
    const char *id = json_string_value(json_object_get(object, "task"));
    struct columba_future *ended = id == NULL ? NULL : task_follow(tool, node, id);
    bool is_done =
        id == NULL || (ended != NULL && task_is_done(tool, node, columba_future_json(ended)));
    if (ended != NULL) {
        columba_future_destroy(*asked);
        *asked = ended;
    }
    json_decref(object);
    return is_done;
}

static bool is_asked(const struct tool *tool, const char *command, const char *word)
{
    return strcmp(tool->command, command) == 0 && tool->argument_count > 0 &&
           strcmp(tool->arguments[0], word) == 0;
}

/* The node takes a binary partition key as bare digits, after partition-hex. An administrative
 * connection cannot read rows, so it cannot look up whether a printed key is text. */
static void partition_take(struct tool *tool, const char **arguments)
{
    uint8_t key[COLUMBA_ROW_PARTITION_MAX_BYTES];
    memcpy(arguments, tool->arguments, tool->argument_count * sizeof(*arguments));
    if (strcmp(arguments[0], "partition") == 0 &&
        printed_key_decode(arguments[2], key, sizeof(key)) > 0) {
        tool_warn(tool, "reading the key as bytes; if it is text that begins with 0x, pass that "
                        "text in hexadecimal to partition-hex");
        arguments[0] = "partition-hex";
    }
    if (strcmp(arguments[0], "partition-hex") == 0 && strncmp(arguments[2], "0x", 2) == 0) {
        arguments[2] += 2;
    }
}

static enum tool_exit ask(struct tool *tool, const struct ctl_command *command, const char *node,
                          bool waits)
{
    enum tool_exit result;
    if (command->flags & CTL_ONE_NODE) {
        if (!is_node_clear(tool, node) && !are_nodes_named(tool, command)) {
            return tool_wrong(tool,
                              "this command acts on one node: pass --node, or a single --contact");
        }
        tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : TIMEOUT_LONG_MS;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *asked;
    if (command->flags & CTL_PLANS) {
        tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : TIMEOUT_LONG_MS;
        asked = topology_change(tool, node);
    } else if (is_asked(tool, "topology", "abort")) {
        asked = topology_abort(tool, node);
    } else if (command->show == show_topology &&
               (tool->argument_count == 0 || is_asked(tool, "topology", "show"))) {
        asked = topology_show(tool, node);
    } else if (command->show == show_endpoints) {
        const char *arguments[ARGUMENTS_MAX];
        partition_take(tool, arguments);
        asked =
            columba_admin(tool->client, node, command->name,
                          tool->argument_count > 0 ? arguments : NULL, tool->argument_count, NULL);
    } else {
        asked = columba_admin(tool->client, node, question_of(command),
                              tool->argument_count > 0 ? tool->arguments : NULL,
                              tool->argument_count, NULL);
    }
    bool is_done = tool_wait(tool, asked, "%s", command->name);
    result = TOOL_FAILED;
    if (is_done && (waits || (command->flags & CTL_TASK))) {
        is_done = answer_follow(tool, node, &asked);
    }
    if (is_done && waits) {
        columba_future_destroy(asked);
        const char *arguments[] = {"progress"};
        asked = columba_admin(tool->client, node, command->name, arguments, 1, NULL);
        is_done = tool_wait(tool, asked, "%s", command->name);
    }
    if (is_done && print_answer(tool, command, columba_future_json(asked))) {
        result = TOOL_DONE;
    } else if (asked && columba_future_code(asked) == COLUMBA_ERROR_INVALID) {
        tool_suggest_subcommand(tool);
        result = TOOL_USAGE;
    }
    columba_future_destroy(asked);
    return result;
}

/* `tasks wait ID`: asks again and again. */
static enum tool_exit task_wait(struct tool *tool, const struct ctl_command *command,
                                const char *node)
{
    enum tool_exit result;
    tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : TIMEOUT_LONG_MS;
    if (!is_node_clear(tool, node)) {
        return tool_wrong(tool,
                          "this command acts on one node: pass --node, or a single --contact");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *ended = task_follow(tool, node, tool->arguments[1]);
    bool is_done = ended != NULL && print_answer(tool, command, columba_future_json(ended)) &&
                   task_is_done(tool, node, columba_future_json(ended));
    columba_future_destroy(ended);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

/* `topology wait` */
static enum tool_exit topology_wait(struct tool *tool, const struct ctl_command *command,
                                    const char *node)
{
    enum tool_exit result;
    tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : TIMEOUT_LONG_MS;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *rest = topology_await_health(tool, node);
    bool is_done = rest != NULL && print_answer(tool, command, columba_future_json(rest));
    columba_future_destroy(rest);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

/* The same again and again, until it is interrupted. */
static enum tool_exit watch(struct tool *tool, const struct ctl_command *command, const char *node)
{
    const struct timespec pause = {.tv_sec = WATCH_INTERVAL_S};
    enum tool_exit result = TOOL_DONE;
    while (result == TOOL_DONE) {
        if (!tool->is_json && isatty(STDOUT_FILENO)) {
            fputs("\033[H\033[2J", stdout);
        }
        result = ask(tool, command, node, false);
        fflush(stdout);
        columba_client_destroy(tool->client);
        tool->client = NULL;
        if (result == TOOL_DONE) {
            nanosleep(&pause, NULL);
        }
    }
    return result;
}

/* The nodes are told options as further arguments: room for ARGUMENTS_MAX and these. */
static void option_tell(struct tool *tool, const char **arguments, const char *option)
{
    size_t count = tool->argument_count;
    memmove(arguments, tool->arguments, count * sizeof(*arguments));
    arguments[count] = option;
    tool->arguments = arguments;
    tool->argument_count = count + 1;
}

/* What a node tells of itself, or repairs, is asked of all where none is named. */
static bool is_for_all(const struct tool *tool, const struct ctl_command *command, const char *node)
{
    bool is_list = (command->show == show_tasks || command->show == show_hints) &&
                   strcmp(tool->arguments[0], "list") == 0;
    return !is_node_clear(tool, node) &&
           (is_list || command->show == show_repair || command->show == show_data_keys);
}

/* The node is told a range as the command's only argument. False: there is another one. */
static bool range_take(struct tool *tool, const char **range)
{
    if (*range == NULL) {
        return true;
    }
    bool is_alone = tool->argument_count == 0;
    tool->arguments = range;
    tool->argument_count = 1;
    return is_alone;
}

/* Whose replicas are asked for is in a keyspace. */
static void endpoints_take(struct tool *tool, const char **arguments)
{
    const char *keyspace = tool_keyspace(tool);
    tool->is_about_keyspace = true;
    if (keyspace) {
        memcpy(arguments, tool->arguments, tool->argument_count * sizeof(*arguments));
        arguments[tool->argument_count++] = keyspace;
        tool->arguments = arguments;
    }
}

static void repair_take(struct tool *tool, const char **arguments)
{
    const char *keyspace = tool->keyspace ? tool->keyspace : tool_keyspace(tool);
    if (keyspace == NULL || tool->argument_count > 0) {
        return;
    }
    if (tool->keyspace == NULL) {
        tool_warn(tool, "repairing only keyspace %s, which COLUMBA_KEYSPACE names", keyspace);
    }
    tool->is_about_keyspace = true;
    arguments[0] = "keyspace";
    arguments[1] = keyspace;
    tool->arguments = arguments;
    tool->argument_count = 2;
}

/* Other commands for the whole cluster ignore the variable, so that it can stay exported. These
 * would take copies or guarantees from keyspaces that it does not name. False: said. */
static bool keyspace_variable_check(struct tool *tool)
{
    const char *keyspace = tool->keyspace ? NULL : tool_keyspace(tool);
    if (keyspace != NULL && strcmp(tool->command, "alter") == 0) {
        tool_wrong(tool,
                   "COLUMBA_KEYSPACE does not apply: this command is about the whole cluster; "
                   "unset the variable, or use 'columbactl keyspace alter %s'",
                   keyspace);
        return false;
    }
    if (keyspace != NULL && is_asked(tool, "hints", "truncate")) {
        tool_wrong(tool, "COLUMBA_KEYSPACE does not apply: this command drops the hints of all "
                         "keyspaces; unset the variable");
        return false;
    }
    return true;
}

struct given {
    char *node;
    char *range;
    char *tables;
    int detaches;
    int is_dry;
    int accepts_loss;
    int watches;
};

/* What the nodes know, and `wait`, which they do not. */
static bool is_word_of_topology(const struct tool *tool)
{
    return strcmp(tool->command, "topology") != 0 || tool->argument_count == 0 ||
           is_asked(tool, "topology", "abort") ||
           (tool->argument_count == 1 &&
            (is_asked(tool, "topology", "show") || is_asked(tool, "topology", "history") ||
             is_asked(tool, "topology", "wait")));
}

static enum tool_exit run_parsed(struct tool *tool, const struct ctl_command *command,
                                 const struct given *given)
{
    const char *arguments[ARGUMENTS_MAX + 2]; /* and --accept-data-loss, and --dry-run */
    const char *range = given->range;
    const bool is_order = command->show == show_repair && tool->argument_count == 0;
    const bool waits = is_order && !given->detaches;
    const struct each_question question = {command->name, waits, command->show};
    if (command->show == show_endpoints &&
        (strncmp(tool->arguments[0], "partition", strlen("partition")) == 0) !=
            (tool->argument_count == 3)) {
        return tool_wrong(tool, "expected conversation NAME, user NAME, partition TABLE KEY or "
                                "partition-hex TABLE HEX");
    }
    if (command->show == show_endpoints || command->show == show_ring ||
        command->show == show_ring_ranges) {
        endpoints_take(tool, arguments);
    }
    if (!keyspace_variable_check(tool)) {
        return TOOL_USAGE;
    }
    if (!is_word_of_topology(tool)) {
        return tool_wrong(tool, "unexpected '%s': use show, history, wait or abort",
                          tool->arguments[tool->argument_count - 1]);
    }
    if (given->is_dry && (command->flags & CTL_PLANS) == 0 &&
        !is_asked(tool, "topology", "abort")) {
        return tool_wrong(tool, "--dry-run applies only to abort");
    }
    if (given->watches && is_asked(tool, "topology", "abort")) {
        return tool_wrong(tool,
                          "--watch cannot be used with abort: it would abort every new change");
    }
    if (!range_take(tool, &range) || (given->tables && !is_order)) {
        return tool_wrong(tool, "--range and --table do not apply to repair status");
    }
    if (command->show == show_repair) {
        repair_take(tool, arguments);
    }
    if (given->tables) {
        option_tell(tool, arguments, "--table");
        option_tell(tool, arguments, given->tables);
    }
    if (is_for_all(tool, command, given->node)) {
        return each_ask(tool, &question);
    }
    if (is_asked(tool, "tasks", "wait") && tool->argument_count == 2) {
        return task_wait(tool, command, given->node);
    }
    if (is_asked(tool, "topology", "wait")) {
        return topology_wait(tool, command, given->node);
    }
    if (given->accepts_loss) {
        option_tell(tool, arguments, "--accept-data-loss");
    }
    if (given->is_dry) {
        option_tell(tool, arguments, "--dry-run");
    }
    return given->watches ? watch(tool, command, given->node)
                          : ask(tool, command, given->node, waits);
}

enum tool_exit ctl_run(struct tool *tool, int argc, const char **argv)
{
    const struct ctl_command *command = command_named(tool->command);
    struct given given = {0};
    const struct poptOption end = POPT_TABLEEND;
    const struct poptOption dry = {
        "dry-run",     0, POPT_ARG_NONE,
        &given.is_dry, 0, "show what would move without changing anything",
        NULL};
    const struct poptOption loses = {"accept-data-loss",
                                     0,
                                     POPT_ARG_NONE,
                                     &given.accepts_loss,
                                     0,
                                     "proceed even if some data has no other replica",
                                     NULL};
    const struct poptOption again = {
        "watch", 'w', POPT_ARG_NONE, &given.watches, 0, "refresh every 2 s until interrupted",
        NULL};
    const struct poptOption node = {"node",      'n', POPT_ARG_STRING,
                                    &given.node, 0,   "the node to contact, by address or name",
                                    "NODE"};
    const struct poptOption of_repair[] = {
        node,
        {"range", 0, POPT_ARG_STRING, &given.range, 0,
         "only this token range (start exclusive, end inclusive)", "AFTER:UP_TO"},
        {"table", 0, POPT_ARG_STRING, &given.tables, 0,
         "only these tables, comma-separated: message, member, inbox, ...; wide means all "
         "application tables",
         "NAMES"},
        {"detach", 'd', POPT_ARG_VAL, &given.detaches, 1,
         "start the repair and return; 'columbactl tasks' shows its progress", NULL},
        {"wait", 'w', POPT_ARG_VAL, &given.detaches, 0,
         "wait until the repair is finished (the default)", NULL},
        POPT_TABLEEND,
    };
    const struct poptOption of_others[] = {
        node,
        (command->flags & CTL_PLANS) != 0     ? dry
        : (command->flags & CTL_WATCHES) != 0 ? again
                                              : end,
        (command->flags & CTL_LOSES) != 0        ? loses
        : strcmp(command->name, "topology") == 0 ? dry
                                                 : end,
        POPT_TABLEEND,
    };
    const struct poptOption *table = command->show == show_repair ? of_repair : of_others;
    enum tool_exit result;
    size_t least = command->argument_count - (command->flags & CTL_MAY_LACK ? 1 : 0);
    size_t most = command->flags & CTL_REPEATS ? ARGUMENTS_MAX : command->argument_count;
    most += command->show == show_endpoints; /* a partition has a table and a key */
    if (tool_parse(tool, argc, argv, table, least, most, &result)) {
        result = run_parsed(tool, command, &given);
    }
    free(given.tables);
    free(given.range);
    free(given.node);
    return result;
}

static const struct tool_listing listings[] = {
    {"keys", "list", "identities"},
    {"keyspace", "list", "keyspaces"},
    {"status", NULL, "nodes"},
    {.command = NULL},
};

int main(int argc, char **argv)
{
    static const struct tool_manual manual = {
        .section = "8",
        .purpose = "administer a Columba cluster",
        .description = "Inspects and administers a cluster through one of its nodes. \\-\\-format "
                       "json prints the node\\(aqs reply unchanged.",
    };
    struct tool tool = {.program = "columbactl",
                        .manual = &manual,
                        .listings = listings,
                        .advise = nodetool_advice,
                        .is_administrator = true};
    return (int)tool_run(&tool, argc, (const char **)(void *)argv, ctl_command_table);
}
