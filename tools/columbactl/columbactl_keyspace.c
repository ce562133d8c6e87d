#include "tools/columbactl/columbactl_keyspace.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <libsmartcols/libsmartcols.h>

#include "cli/printable.h"
#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/columbactl_topology.h"

/* Each node takes a change up in turn, in a second or two. */
#define CHANGE_TIMEOUT_MS 120000u
/* A word, a name, three settings of two words, and --dry-run. */
#define WORDS_MAX 9u
#define TEXT_BYTES 128u

struct keyspace {
    char *replication;
    char *retention;
    char *typed; /* the name, once more */
    int is_dry;
};

/* ---- as people see them ---- */

static void replication_text(const json_t *factors, char out_text[TEXT_BYTES])
{
    const char *datacenter;
    const json_t *factor;
    size_t used = 0;
    out_text[0] = '\0';
    json_object_foreach((json_t *)(uintptr_t)factors, datacenter, factor)
    {
        int wrote = snprintf(out_text + used, TEXT_BYTES - used, "%s%s=%" JSON_INTEGER_FORMAT,
                             used > 0 ? "," : "", datacenter, json_integer_value(factor));
        used += wrote > 0 && used + (size_t)wrote < TEXT_BYTES ? (size_t)wrote : 0;
    }
}

static void retention_text(const json_t *retention, char out_text[TEXT_BYTES])
{
    static const struct {
        json_int_t seconds;
        char unit;
    } units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
    const json_int_t seconds = json_integer_value(retention);
    size_t i = 0;
    while (i < 3 && seconds % units[i].seconds != 0) {
        i++;
    }
    if (seconds == 0) {
        snprintf(out_text, TEXT_BYTES, "no expiry");
    } else {
        snprintf(out_text, TEXT_BYTES, "%" JSON_INTEGER_FORMAT "%c", seconds / units[i].seconds,
                 units[i].unit);
    }
}

void show_keyspaces(const json_t *keyspaces)
{
    static const char *const columns[] = {"Keyspace", "Replicas", "Read", "Write", "Retention", ""};
    struct libscols_table *table = scols_new_table();
    const json_t *keyspace;
    size_t i;
    for (i = 0; i < sizeof columns / sizeof *columns; i++) {
        scols_table_new_column(table, columns[i], 0, 0);
    }
    json_array_foreach(keyspaces, i, keyspace)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);
        char text[TEXT_BYTES];
        char *name = printable_copy(show_text(keyspace, "name"));
        scols_line_set_data(line, 0, name ? name : "?");
        free(name);
        replication_text(json_object_get(keyspace, "replication"), text);
        scols_line_set_data(line, 1, text);
        scols_line_set_data(line, 2, show_text(keyspace, "read_consistency"));
        scols_line_set_data(line, 3, show_text(keyspace, "write_consistency"));
        retention_text(json_object_get(keyspace, "retention_s"), text);
        scols_line_set_data(line, 4, text);
        scols_line_set_data(line, 5,
                            json_is_true(json_object_get(keyspace, "default")) ? "default"
                            : json_is_true(json_object_get(keyspace, "own_replication"))
                                ? "own replicas"
                                : "");
    }
    scols_print_table(table);
    scols_unref_table(table);
}

/* One, or all of a list. */
static void answer_show(const json_t *answer)
{
    json_t *keyspaces = json_object_get(answer, "keyspaces");
    if (json_object_get(answer, "moves") != NULL) {
        show_topology(answer);
    } else if (keyspaces != NULL) {
        show_keyspaces(keyspaces);
    } else {
        json_t *one = json_pack("[O]", answer);
        show_keyspaces(one);
        json_decref(one);
    }
}

/* ---- asking ---- */

static enum tool_exit ask(struct tool *tool, const char *const *words, size_t count)
{
    struct columba_future *asked =
        columba_admin(tool->client, NULL, "keyspace", words, count, NULL);
    bool is_done = tool_wait(tool, asked, "keyspace %s", words[0]);
    if (is_done) {
        json_t *answer = json_loads(columba_future_json(asked), 0, NULL);
        if (tool->is_json) {
            tool_print_json(tool, json_incref(answer));
        } else {
            is_done = show_answer(tool, answer_show, answer);
        }
        json_decref(answer);
    }
    columba_future_destroy(asked);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

/* The version of the ring in which it is so; 0: refused, and said why. */
static json_int_t change_ask(struct tool *tool, const char **words, size_t count)
{
    tool->arguments = words;
    tool->argument_count = count;
    struct columba_future *asked = topology_change(tool, NULL);
    json_int_t version = 0;
    if (tool_wait(tool, asked, "keyspace %s", words[0])) {
        json_t *answer = json_loads(columba_future_json(asked), 0, NULL);
        version = json_integer_value(json_object_get(answer, "version"));
        json_decref(answer);
    }
    columba_future_destroy(asked);
    return version;
}

/* It is so when every node says it; where ranges move, when that is over. */
static enum tool_exit change(struct tool *tool, const char **words, size_t count, bool moves)
{
    json_int_t version = change_ask(tool, words, count);
    struct columba_future *reached = version > 0 ? topology_reach(tool, version) : NULL;
    if (reached != NULL && moves) {
        columba_future_destroy(reached);
        reached = topology_follow(tool, NULL);
    }
    if (reached == NULL) {
        return TOOL_FAILED;
    }
    columba_future_destroy(reached);
    if (strcmp(words[0], "drop") == 0) {
        if (tool->is_json) {
            tool_print_json(tool, json_pack("{s:s, s:I}", "dropped", words[1], "version", version));
        } else {
            printf("dropped %s; the nodes are deleting its data\n", words[1]);
        }
        return TOOL_DONE;
    }
    const char *const described[] = {"describe", words[1]};
    return ask(tool, described, 2);
}

/* ---- what was typed ---- */

/* One level for both, or as it stands. */
static void consistency_text(const char *given, char out_text[TEXT_BYTES])
{
    if (strchr(given, '=')) {
        snprintf(out_text, TEXT_BYTES, "%s", given);
    } else {
        snprintf(out_text, TEXT_BYTES, "read=%s,write=%s", given, given);
    }
}

static enum tool_exit changed(struct tool *tool, const struct keyspace *keyspace,
                              const char *consistency)
{
    const char *words[WORDS_MAX] = {tool->arguments[0], tool->arguments[1]};
    const struct {
        const char *name;
        const char *value;
    } settings[] = {{"consistency", consistency},
                    {"retention", keyspace->retention},
                    {"replication", keyspace->replication}};
    size_t count = 2;
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        if (settings[i].value) {
            words[count++] = settings[i].name;
            words[count++] = settings[i].value;
        }
    }
    if (strcmp(words[0], "alter") == 0 && count == 2) {
        return tool_wrong(tool,
                          "nothing to change: pass --consistency, --retention or --replication");
    }
    if (keyspace->is_dry) {
        words[count++] = "--dry-run";
        return ask(tool, words, count);
    }
    return change(tool, words, count, keyspace->replication && strcmp(words[0], "alter") == 0);
}

/* What is meant, as far as it can be said without a node. TOOL_DONE: it is clear. */
static enum tool_exit check(struct tool *tool, const struct keyspace *keyspace, bool changes,
                            bool drops)
{
    const char *word = tool->arguments[0];
    const bool lists = strcmp(word, "list") == 0;
    if (!lists && !changes && !drops && strcmp(word, "describe") != 0) {
        return tool_wrong(
            tool, "unknown sub-command '%s': use list, create, alter, describe or drop", word);
    }
    if (lists != (tool->argument_count == 1)) {
        return tool_wrong(tool, lists ? "list takes no name" : "the keyspace name is missing");
    }
    if (!changes && (keyspace->replication || keyspace->retention)) {
        return tool_wrong(tool, "--replication and --retention apply only to create and alter");
    }
    if (!changes && !drops && keyspace->is_dry) {
        return tool_wrong(tool, "--dry-run applies only to create, alter and drop");
    }
    const char *name = tool->arguments[1];
    if (drops && !keyspace->is_dry && (!keyspace->typed || strcmp(keyspace->typed, name) != 0)) {
        return tool_wrong(tool,
                          "this permanently deletes all users, conversations and rows of %s: "
                          "confirm with --yes-drop %s",
                          name, name);
    }
    return TOOL_DONE;
}

static enum tool_exit parsed(struct tool *tool, const struct keyspace *keyspace)
{
    char consistency[TEXT_BYTES] = "";
    const char *word = tool->arguments[0];
    const bool changes = strcmp(word, "create") == 0 || strcmp(word, "alter") == 0;
    const bool drops = strcmp(word, "drop") == 0;
    enum tool_exit result = check(tool, keyspace, changes, drops);
    if (result != TOOL_DONE) {
        return result;
    }
    if (tool->consistency) { /* the keyspace's, not that of the call */
        consistency_text(tool->consistency, consistency);
        free(tool->consistency);
        tool->consistency = NULL;
    }
    if (changes || drops) {
        tool->timeout_ms = tool->timeout_ms ? tool->timeout_ms : CHANGE_TIMEOUT_MS;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    return changes || drops ? changed(tool, keyspace, changes && *consistency ? consistency : NULL)
                            : ask(tool, tool->arguments, tool->argument_count);
}

enum tool_exit keyspace_run(struct tool *tool, int argc, const char **argv)
{
    struct keyspace keyspace = {0};
    const struct poptOption table[] = {
        {"retention", 0, POPT_ARG_STRING, &keyspace.retention, 0,
         "how long messages are kept: 30d, 12h; 0 means forever", "TIME"},
        {"replication", 0, POPT_ARG_STRING, &keyspace.replication, 0,
         "replicas per data centre (default: the cluster's)", "DC=N[,...]"},
        {"yes-drop", 0, POPT_ARG_STRING, &keyspace.typed, 0,
         "confirm a drop by repeating the keyspace name", "NAME"},
        {"dry-run", 0, POPT_ARG_NONE, &keyspace.is_dry, 0,
         "show what would move without changing anything", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 2, &result)) {
        result = parsed(tool, &keyspace);
    }
    free(keyspace.replication);
    free(keyspace.retention);
    free(keyspace.typed);
    return result;
}
