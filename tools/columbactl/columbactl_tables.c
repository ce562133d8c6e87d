#include "tools/columbactl/columbactl_tables.h"

#include <inttypes.h>
#include <libsmartcols/libsmartcols.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/printable.h"

/* Texts and keys of an answer as a terminal may have them; no deeper than any answer is. False:
 * no memory. */
#define ANSWER_DEPTH_MAX 16u
static bool make_printable(json_t *value, unsigned depth);

static bool make_object_printable(json_t *object, unsigned depth)
{
    const char *key;
    void *next;
    json_t *value;
    bool is_good = true;
    json_object_foreach_safe(object, next, key, value)
    {
        char *shown = printable_copy(key);
        is_good = is_good && shown && make_printable(value, depth + 1);
        if (shown && strcmp(shown, key) != 0) {
            json_object_set(object, shown, value);
            json_object_del(object, key);
        }
        free(shown);
    }
    return is_good;
}

static bool make_printable(json_t *value, unsigned depth)
{
    if (depth > ANSWER_DEPTH_MAX) {
        return false;
    }
    if (json_is_object(value)) {
        return make_object_printable(value, depth);
    }
    bool is_good = true;
    if (json_is_array(value)) {
        size_t i;
        json_t *item;
        json_array_foreach(value, i, item)
        {
            is_good = is_good && make_printable(item, depth + 1);
        }
    } else if (json_is_string(value)) {
        char *shown = printable_copy(json_string_value(value));
        is_good = shown && json_string_set(value, shown) == 0;
        free(shown);
    }
    return is_good;
}

bool show_answer(struct tool *tool, void (*show)(const json_t *answer), json_t *answer)
{
    if (!make_printable(answer, 0)) {
        tool_say(tool, "cannot display the node's reply: --format json prints it unchanged");
        return false;
    }
    show(answer);
    return true;
}

bool show_result(struct tool *tool, void (*show)(const json_t *answer), json_t *result)
{
    bool is_shown = json_is_object(result);
    if (!is_shown) {
        tool_say(tool, "the node's response cannot be read");
    } else if (tool->is_json) {
        tool_print_json(tool, json_incref(result));
    } else {
        is_shown = show_answer(tool, show, result);
    }
    json_decref(result);
    return is_shown;
}

const char *show_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "?";
}

void show_bytes(const json_t *value, char *out_text)
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB", "TiB", "PiB"};
    size_t unit = 0;
    if (!json_is_number(value)) {
        snprintf(out_text, SHOW_BYTES, "?");
        return;
    }
    double size = json_number_value(value);
    while (size >= 1024 && unit + 1 < sizeof(units) / sizeof(units[0])) {
        size /= 1024;
        unit++;
    }
    snprintf(out_text, SHOW_BYTES, unit ? "%.1f %s" : "%.0f %s", size, units[unit]);
}

/* What is wrong before what is under way. */
const char *show_state(const json_t *node)
{
    static const struct {
        const char *key;
        const char *up;
        const char *down; /* NULL: nobody hears it then */
    } states[] = {{"clock_wrong", "UA", NULL},
                  {"disk_full", "UF", NULL},
                  {"joining", "UJ", "DJ"},
                  {"leaving", "UL", "DL"},
                  {"rebuilding", "UR", NULL}};
    const char *state = show_text(node, "state");
    bool is_up = strcmp(state, "up") == 0 || strcmp(state, "suspect") == 0;
    for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
        const char *shown = is_up ? states[i].up : states[i].down;
        if (shown != NULL && json_is_true(json_object_get(node, states[i].key))) {
            return shown;
        }
    }
    return is_up ? "UN" : "DN";
}

static void number_text(const json_t *value, char *out_text)
{
    if (json_is_integer(value)) {
        snprintf(out_text, SHOW_BYTES, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    } else {
        snprintf(out_text, SHOW_BYTES, "?");
    }
}

static void share_text(const json_t *value, char *out_text)
{
    if (json_is_number(value)) {
        snprintf(out_text, SHOW_BYTES, "%.1f%%", 100 * json_number_value(value));
    } else {
        snprintf(out_text, SHOW_BYTES, "?");
    }
}

static void print_underlined(const char *label, const char *name)
{
    int width = printf("%s%s", label, name);
    putchar('\n');
    for (int i = 0; i < width; i++) {
        putchar('=');
    }
    putchar('\n');
}

static void print_and_free(struct libscols_table *table)
{
    scols_print_table(table);
    scols_unref_table(table);
}

/* --- status ------------------------------------------------------------------------------------
 */

static void status_row(struct libscols_table *table, const json_t *node)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);
    char load[SHOW_BYTES];
    char tokens[SHOW_BYTES];
    char owns[SHOW_BYTES];
    show_bytes(json_object_get(node, "load_bytes"), load);
    number_text(json_object_get(node, "tokens"), tokens);
    share_text(json_object_get(node, "owns"), owns);
    scols_line_set_data(line, 0, show_state(node));
    scols_line_set_data(line, 1, show_text(node, "address"));
    scols_line_set_data(line, 2, load);
    scols_line_set_data(line, 3, tokens);
    scols_line_set_data(line, 4, owns);
    scols_line_set_data(line, 5, show_text(node, "host_id"));
    scols_line_set_data(line, 6, show_text(node, "rack"));
    scols_line_set_data(line, 7, show_text(node, "name"));
}

static void status_of_datacenter(const json_t *nodes, const char *datacenter)
{
    struct libscols_table *table = scols_new_table();
    size_t i;
    const json_t *node;
    print_underlined("Datacenter: ", datacenter);
    puts("Status=Up/Down\n|/ State=Normal/Leaving/Joining/A=clock skew/Full (disk)/Rebuilding");
    scols_table_new_column(table, "--", 0, 0);
    scols_table_new_column(table, "Address", 0, 0);
    scols_table_new_column(table, "Load", 0, 0);
    scols_table_new_column(table, "Tokens", 0, 0);
    scols_table_new_column(table, "Owns (effective)", 0, 0);
    scols_table_new_column(table, "Host ID", 0, 0);
    scols_table_new_column(table, "Rack", 0, 0);
    scols_table_new_column(table, "Name", 0, 0); /* last: scripts count the columns */
    json_array_foreach(nodes, i, node)
    {
        if (strcmp(show_text(node, "datacenter"), datacenter) == 0) {
            status_row(table, node);
        }
    }
    print_and_free(table);
}

/* Calls `print` once for each data centre; nodes come sorted by it. */
static void each_datacenter(const json_t *answer,
                            void (*print)(const json_t *answer, const char *datacenter))
{
    const char *last = NULL;
    size_t i;
    const json_t *node;
    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        const char *datacenter = show_text(node, "datacenter");
        if (!last || strcmp(last, datacenter) != 0) {
            if (last) {
                putchar('\n');
            }
            print(answer, datacenter);
        }
        last = datacenter;
    }
}

static void clock_print(const json_t *node)
{
    json_int_t offset_ms = json_integer_value(json_object_get(node, "clock_offset_ms"));
    if (offset_ms == 0) {
        return;
    }
    json_int_t away_ms = offset_ms < 0 ? -offset_ms : offset_ms;
    printf("\n%s: its clock is %" JSON_INTEGER_FORMAT ".%d s %s the other nodes'%s\n",
           show_text(node, "name"), away_ms / 1000, (int)(away_ms % 1000 / 100),
           offset_ms < 0 ? "behind" : "ahead of",
           json_is_true(json_object_get(node, "clock_wrong"))
               ? ": it rejects client requests until its clock is corrected"
               : "");
}

static void hints_print(const json_t *node)
{
    json_int_t hints = json_integer_value(json_object_get(node, "hints"));
    if (hints > 0) {
        printf("\n%s: this node holds %" JSON_INTEGER_FORMAT " hints for it\n",
               show_text(node, "name"), hints);
    }
}

static void status_print(const json_t *answer, const char *datacenter)
{
    status_of_datacenter(json_object_get(answer, "nodes"), datacenter);
}

void show_status(const json_t *answer)
{
    size_t i;
    const json_t *node;
    each_datacenter(answer, status_print);
    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        clock_print(node);
        hints_print(node);
    }
}

/* --- ring --------------------------------------------------------------------------------------
 */

static const json_t *find_node(const json_t *nodes, const char *name)
{
    size_t i;
    const json_t *node;
    json_array_foreach(nodes, i, node)
    {
        if (strcmp(show_text(node, "name"), name) == 0) {
            return node;
        }
    }
    return NULL;
}

static void ring_row(struct libscols_table *table, const json_t *node, const char *token)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);
    char load[SHOW_BYTES];
    char owns[SHOW_BYTES];
    char state = show_state(node)[1];
    show_bytes(json_object_get(node, "load_bytes"), load);
    share_text(json_object_get(node, "owns"), owns);
    scols_line_set_data(line, 0, show_text(node, "address"));
    scols_line_set_data(line, 1, show_text(node, "rack"));
    scols_line_set_data(line, 2, show_state(node)[0] == 'U' ? "Up" : "Down");
    scols_line_set_data(line, 3, state == 'L' ? "Leaving" : state == 'J' ? "Joining" : "Normal");
    scols_line_set_data(line, 4, load);
    scols_line_set_data(line, 5, owns);
    scols_line_set_data(line, 6, token);
}

static void ring_print(const json_t *answer, const char *datacenter)
{
    const json_t *nodes = json_object_get(answer, "nodes");
    struct libscols_table *table = scols_new_table();
    size_t i;
    const json_t *range;
    print_underlined("Datacenter: ", datacenter);
    scols_table_new_column(table, "Address", 0, 0);
    scols_table_new_column(table, "Rack", 0, 0);
    scols_table_new_column(table, "Status", 0, 0);
    scols_table_new_column(table, "State", 0, 0);
    scols_table_new_column(table, "Load", 0, 0);
    scols_table_new_column(table, "Owns", 0, 0);
    scols_table_new_column(table, "Token", 0, SCOLS_FL_RIGHT);
    json_array_foreach(json_object_get(answer, "ranges"), i, range)
    {
        const json_t *node = find_node(nodes, show_text(range, "node"));
        if (node && strcmp(show_text(node, "datacenter"), datacenter) == 0) {
            ring_row(table, node, show_text(range, "token"));
        }
    }
    print_and_free(table);
}

void show_ring(const json_t *answer)
{
    each_datacenter(answer, ring_print);
}

static void replicas_print(const json_t *nodes, const json_t *range)
{
    size_t i;
    const json_t *name;
    json_array_foreach(json_object_get(range, "replicas"), i, name)
    {
        const json_t *node =
            json_is_string(name) ? find_node(nodes, json_string_value(name)) : NULL;
        printf("%s%s (%s/%s)", i > 0 ? ", " : "", show_text(node, "address"),
               show_text(node, "datacenter"), show_text(node, "rack"));
    }
}

/* A range begins behind the token before its own; the first one behind the last. */
void show_ring_ranges(const json_t *answer)
{
    const json_t *ranges = json_object_get(answer, "ranges");
    const size_t count = json_array_size(ranges);
    print_underlined("Keyspace: ", show_text(answer, "keyspace"));
    printf("%20s %20s %s\n", "Start", "End", "Replicas");
    for (size_t i = 0; i < count; i++) {
        const json_t *range = json_array_get(ranges, i);
        const json_t *before = json_array_get(ranges, (i + count - 1) % count);
        printf("%20s %20s ", show_text(before, "token"), show_text(range, "token"));
        replicas_print(json_object_get(answer, "nodes"), range);
        putchar('\n');
    }
}

/* --- the small ones ----------------------------------------------------------------------------
 */

void show_endpoints(const json_t *answer)
{
    size_t i;
    const json_t *node;
    json_array_foreach(json_object_get(answer, "replicas"), i, node)
    {
        puts(show_text(node, "address"));
    }
}

void show_time(json_int_t unix_ms, char *out_text)
{
    struct tm utc;
    time_t seconds = (time_t)(unix_ms / 1000);
    if (gmtime_r(&seconds, &utc) == NULL ||
        strftime(out_text, SHOW_TIME_BYTES, "%Y-%m-%d %H:%M:%SZ", &utc) == 0) {
        snprintf(out_text, SHOW_TIME_BYTES, "?");
    }
}

void show_names(const char *before, const json_t *names)
{
    size_t i;
    const json_t *name;
    json_array_foreach(names, i, name)
    {
        fputs(i == 0 ? before : ", ", stdout);
        printable_put(stdout, json_string_value(name));
    }
}

void show_directories(const json_t *answer)
{
    size_t i;
    const json_t *directory;
    struct libscols_table *table = scols_new_table();
    scols_table_new_column(table, "Node", 0, 0);
    scols_table_new_column(table, "Directory", 0, 0);
    scols_table_new_column(table, "Created", 0, 0);
    json_array_foreach(json_object_get(answer, "directories"), i, directory)
    {
        char made[SHOW_TIME_BYTES];
        struct libscols_line *line = scols_table_new_line(table, NULL);
        show_time(json_integer_value(json_object_get(directory, "made_ms")), made);
        scols_line_set_data(line, 0, show_text(directory, "name"));
        scols_line_set_data(line, 1, show_text(directory, "directory_id"));
        scols_line_set_data(line, 2, made);
    }
    print_and_free(table);
}

void show_hints(const json_t *answer)
{
    size_t i;
    const json_t *node;
    struct libscols_table *table = scols_new_table();
    scols_table_new_column(table, "Node", 0, 0);
    scols_table_new_column(table, "Messages", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "Size", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "Since", 0, 0);
    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        char messages[SHOW_BYTES];
        char size[SHOW_BYTES];
        char since[SHOW_TIME_BYTES];
        struct libscols_line *line = scols_table_new_line(table, NULL);
        number_text(json_object_get(node, "messages"), messages);
        show_bytes(json_object_get(node, "bytes"), size);
        show_time(json_integer_value(json_object_get(node, "since_ms")), since);
        scols_line_set_data(line, 0, show_text(node, "name"));
        scols_line_set_data(line, 1, messages);
        scols_line_set_data(line, 2, size);
        scols_line_set_data(line, 3, since);
    }
    print_and_free(table);
    if (json_array_size(json_object_get(answer, "nodes")) == 0) {
        puts("This node holds no hints.");
    }
    if (json_is_true(json_object_get(answer, "paused"))) {
        puts("Hint delivery is paused.");
    }
}

static json_int_t number_of(const json_t *answer, const char *key)
{
    return json_integer_value(json_object_get(answer, key));
}

static void show_ranges(const json_t *ranges)
{
    size_t i;
    const json_t *range;
    struct libscols_table *table = scols_new_table();
    scols_table_new_column(table, "Repaired through", 0, 0);
    scols_table_new_column(table, "Replicas", 0, 0);
    scols_table_new_column(table, "Keyspace", 0, 0);
    scols_table_new_column(table, "Range up to", 0, SCOLS_FL_RIGHT);
    json_array_foreach(ranges, i, range)
    {
        char through[SHOW_TIME_BYTES] = "not known yet";
        char names[256] = "";
        size_t k;
        const json_t *name;
        struct libscols_line *line = scols_table_new_line(table, NULL);
        const json_t *through_ms = json_object_get(range, "through_ms");
        if (json_is_integer(through_ms)) {
            show_time(json_integer_value(through_ms), through);
        }
        json_array_foreach(json_object_get(range, "replicas"), k, name)
        {
            size_t used = strlen(names);
            snprintf(names + used, sizeof names - used, "%s%s", k ? " " : "",
                     json_string_value(name));
        }
        scols_line_set_data(line, 0, through);
        scols_line_set_data(line, 1, names);
        scols_line_set_data(line, 2, show_text(range, "keyspace"));
        scols_line_set_data(line, 3, show_text(range, "token"));
    }
    print_and_free(table);
}

void show_repair(const json_t *answer)
{
    const json_t *ranges = json_object_get(answer, "ranges");
    if (ranges != NULL) {
        show_ranges(ranges);
        return;
    }
    json_int_t held_up = number_of(answer, "held_up");
    json_int_t left = number_of(answer, "left") - held_up;
    printf("%" JSON_INTEGER_FORMAT " rows differed since the node started, %" JSON_INTEGER_FORMAT
           " were written to stale replicas\n",
           number_of(answer, "differences"), number_of(answer, "repairs"));
    if (left > 0) {
        printf("%" JSON_INTEGER_FORMAT " repair segments are pending\n", left);
    }
    if (held_up > 0) {
        printf("%" JSON_INTEGER_FORMAT " are waiting for unreachable nodes\n", held_up);
    }
}

void show_version(const json_t *answer)
{
    printf("ReleaseVersion: %s\n", show_text(answer, "version"));
    printf("Protocol: %" JSON_INTEGER_FORMAT " to %" JSON_INTEGER_FORMAT "\n",
           number_of(answer, "protocol_min"), number_of(answer, "protocol_max"));
}

void show_gossip(const json_t *answer)
{
    size_t i;
    const json_t *node;
    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        const char *key;
        json_t *value;
        printf("%s/%s\n", show_text(node, "name"), show_text(node, "address"));
        printf("  STATUS:%s\n", show_text(node, "state"));
        printf("  INCARNATION:%" JSON_INTEGER_FORMAT "\n",
               json_integer_value(json_object_get(node, "incarnation")));
        json_object_foreach(json_object_get(node, "values"), key, value)
        {
            printf("  %s:%s\n", key, json_string_value(value));
        }
    }
}
