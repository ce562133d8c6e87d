/*
 * batch TABLE PARTITION CHANGE [and CHANGE]…: several rows of one partition, atomically.
 *
 *   {"table", "partition", "rows": count, "done": "batch"}
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/columba/columba_commands.h"
#include "tools/columba/data/row_key.h"
#include "tools/columba/data/row_output.h"
#include "tools/columba/data/row_removal.h"

#define SEPARATOR "and"
#define FIRST_CHANGE 2U

struct batch_change {
    struct row_bytes row;
    struct row_columns columns;
};

struct batch {
    struct row_given given;
    struct row_bytes partition;
    size_t count;
    struct batch_change owned[COLUMBA_ROW_BATCH_MAX_ROWS];
    struct columba_row_change changes[COLUMBA_ROW_BATCH_MAX_ROWS];
};

static const struct batch_verb {
    const char *name;
    enum columba_row_action action;
    bool has_columns;
} verbs[] = {
    {"put", COLUMBA_ROW_ACTION_PUT, true},
    {"replace", COLUMBA_ROW_ACTION_REPLACE, true},
    {"unset", COLUMBA_ROW_ACTION_DELETE_COLUMNS, true},
    {"delete", COLUMBA_ROW_ACTION_DELETE, false},
};

static const struct batch_verb *verb_find(const char *word)
{
    for (size_t i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++) {
        if (strcmp(word, verbs[i].name) == 0) {
            return &verbs[i];
        }
    }
    return NULL;
}

/* A verb with a word after it is more likely a forgotten separator than a column. False: reported.
 */
static bool names_check(const struct batch *batch, size_t first, size_t end)
{
    struct tool *tool = batch->given.tool;
    for (size_t i = first; i + 1 < end; i++) {
        const char *word = tool->arguments[i];
        if (verb_find(word) != NULL) {
            tool_wrong(tool,
                       "change %zu: '%s' begins a change: put 'and' before it; to unset a column "
                       "named %s, name it last, or use 'columba row delete'",
                       batch->count + 1, word, word);
            return false;
        }
    }
    return true;
}

/* Reads the tool's arguments from `first` to before `end`. False: reported. */
static bool change_take(struct batch *batch, size_t first, size_t end)
{
    struct tool *tool = batch->given.tool;
    const struct batch_verb *verb = first + 1 < end ? verb_find(tool->arguments[first]) : NULL;
    if (verb == NULL || verb->has_columns != (end > first + 2)) {
        tool_wrong(tool,
                   "change %zu: expected put ROW NAME=VALUE..., replace ROW NAME=VALUE..., unset "
                   "ROW NAME... or delete ROW",
                   batch->count + 1);
        return false;
    }
    if (!names_check(batch, first + 2, end)) {
        return false;
    }
    if (batch->count == COLUMBA_ROW_BATCH_MAX_ROWS) {
        tool_wrong(tool, "a batch has at most %d rows", COLUMBA_ROW_BATCH_MAX_ROWS);
        return false;
    }
    struct batch_change *owned = &batch->owned[batch->count];
    struct columba_row_change *change = &batch->changes[batch->count];
    const struct columba_row_range partition = {.table = tool->arguments[0],
                                                .partition = batch->partition.data,
                                                .partition_bytes = batch->partition.size};
    const size_t argument_count = tool->argument_count;
    batch->count++;
    tool->argument_count = end; /* where row_columns_take stops */
    const bool is_taken =
        row_columns_take(&batch->given, first + 2,
                         verb->action != COLUMBA_ROW_ACTION_DELETE_COLUMNS, &owned->columns);
    tool->argument_count = argument_count;
    if (!is_taken || !row_key_take(&batch->given, &partition, tool->arguments[first + 1],
                                   ROW_KEY_ROW, &owned->row)) {
        return false;
    }
    *change = (struct columba_row_change){
        .action = verb->action,
        .row = owned->row.data,
        .row_bytes = owned->row.size,
        .columns = owned->columns.count > 0 ? owned->columns.columns : NULL,
        .column_count = owned->columns.count};
    const struct columba_row_write removal = {.table = partition.table,
                                              .partition = partition.partition,
                                              .partition_bytes = partition.partition_bytes,
                                              .row = change->row,
                                              .row_bytes = change->row_bytes,
                                              .columns = change->columns,
                                              .column_count = change->column_count};
    return verb->action != COLUMBA_ROW_ACTION_DELETE_COLUMNS ||
           row_removal_check(tool, &removal, false);
}

/* A row's key may itself be the separator. */
static bool changes_take(struct batch *batch)
{
    const struct tool *tool = batch->given.tool;
    for (size_t first = FIRST_CHANGE; first <= tool->argument_count;) {
        size_t end = first + 2 < tool->argument_count ? first + 2 : tool->argument_count;
        while (end < tool->argument_count && strcmp(tool->arguments[end], SEPARATOR) != 0) {
            end++;
        }
        if (!change_take(batch, first, end)) {
            return false;
        }
        first = end + 1;
    }
    return true;
}

static enum tool_exit batch_write(const struct batch *batch, uint64_t stamp)
{
    struct tool *tool = batch->given.tool;
    const struct columba_row_changes changes = {.table = tool->arguments[0],
                                                .partition = batch->partition.data,
                                                .partition_bytes = batch->partition.size,
                                                .changes = batch->count > 0 ? batch->changes : NULL,
                                                .change_count = batch->count,
                                                .stamp = stamp};
    struct columba_future *future = columba_row_batch(tool->client, &changes, NULL);
    const bool is_done =
        tool_wait(tool, future, "batch in %s %s", tool->arguments[0], tool->arguments[1]);
    if (is_done && tool->is_json) {
        json_t *object = json_pack("{s:s}", "table", changes.table);
        row_key_add(object, "partition", changes.partition, changes.partition_bytes);
        json_object_set_new(object, "rows", json_integer((json_int_t)batch->count));
        json_object_set_new(object, "done", json_string("batch"));
        tool_print_json(tool, object);
    }
    const struct columba_error_info *error = is_done ? NULL : columba_future_error(future);
    if (error != NULL && error->outcome_unknown && error->code != COLUMBA_ERROR_TOO_LATE) {
        tool_say(tool,
                 "the batch may have been applied; repeat the command with --stamp %" PRIu64
                 " to make sure without overwriting later writes",
                 columba_future_stamp(future));
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit run(struct batch *batch, const char *stamp_text)
{
    struct tool *tool = batch->given.tool;
    uint64_t stamp = 0;
    enum tool_exit result;
    if (stamp_text != NULL && !tool_number(tool, "--stamp", stamp_text, 1, UINT64_MAX, &stamp)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    if (!row_partition_take(&batch->given, tool->arguments[0], tool->arguments[1],
                            &batch->partition) ||
        !changes_take(batch)) {
        return tool->was_misused ? TOOL_USAGE : TOOL_FAILED;
    }
    return batch_write(batch, stamp);
}

enum tool_exit batch_command(struct tool *tool, int argc, const char **argv)
{
    struct batch batch = {.given = {.tool = tool}};
    char *stamp = NULL;
    const struct poptOption table[] = {
        {"stamp", 0, POPT_ARG_STRING, (void *)&stamp, 0,
         "retry an earlier attempt with its write timestamp", "N"},
        {"hex", 0, POPT_ARG_NONE, &batch.given.is_hex, 0,
         "partition, rows and values are hexadecimal", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, FIRST_CHANGE + 2, (size_t)argc, &result)) {
        result = run(&batch, stamp);
    }
    for (size_t i = 0; i < batch.count; i++) {
        free(batch.owned[i].row.data);
        row_columns_clear(&batch.owned[i].columns);
    }
    free(batch.partition.data);
    free(stamp);
    return result;
}
