#include "tools/columba/import_export/import_rows.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/name.h"
#include "cli/progress.h"
#include "tools/common/flight.h"
#include "tools/import/table/row_file.h"

/* A call has one row, so it takes many calls to fill the nodes' commit batches. */
#define CALLS_MAX 256U
#define BYTES_MAX (8U << 20)

struct transfer {
    struct tool *tool;
    const char *table;
    enum import_rows_mode mode;
    struct flight flight;
    uint64_t rows;
    uint64_t checked;
    uint64_t missing;
    uint64_t different;
    uint64_t written;
    bool has_failed;
};

struct job {
    struct transfer *transfer;
    bool was_missing;
    bool is_read_from_all;
    size_t record_bytes;
    uint8_t record[];
};

static void job_submit(struct job *job, struct columba_future *future, flight_landed landed)
{
    struct transfer *transfer = job->transfer;
    if (!flight_submit(&transfer->flight, future, job->record_bytes, landed, job)) {
        tool_say(transfer->tool, "out of memory");
        transfer->has_failed = true;
        free(job);
    }
}

static void job_decode(const struct job *job, struct file_row *out_row)
{
    row_file_decode(slice_of(job->record, job->record_bytes), out_row);
}

static void job_fail(const struct job *job, const struct columba_future *future)
{
    struct transfer *transfer = job->transfer;
    struct file_row row;
    char doing[sizeof("the row in line 18446744073709551615")];
    job_decode(job, &row);
    snprintf(doing, sizeof(doing), "the row in line %" PRIu64, row.line);
    if (!transfer->has_failed) {
        tool_say_error(transfer->tool, doing, columba_future_error(future));
    }
    transfer->has_failed = true;
}

static void point_out(struct transfer *transfer, const struct file_row *row, bool is_missing,
                      const char *problem)
{
    if (transfer->missing + transfer->different < CHAT_PROBLEMS_SHOWN) {
        tool_say(transfer->tool, "line %" PRIu64 ": partition '%.*s', row '%.*s': %s", row->line,
                 (int)row->partition.size, (const char *)row->partition.data, (int)row->row.size,
                 (const char *)row->row.data, problem);
    }
    transfer->missing += is_missing;
    transfer->different += !is_missing;
}

static void job_read(struct job *job, flight_landed landed)
{
    struct file_row row;
    job_decode(job, &row);
    const struct columba_row_read read = {.table = job->transfer->table,
                                          .partition = row.partition.data,
                                          .partition_bytes = row.partition.size,
                                          .row = row.row.data,
                                          .row_bytes = row.row.size};
    const struct columba_call from_all = {.consistency = COLUMBA_CONSISTENCY_ALL};
    job_submit(job,
               columba_row_get(job->transfer->flight.client, &read,
                               job->is_read_from_all ? &from_all : NULL),
               landed);
}

static void check_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    const struct columba_row_page *page = columba_future_rows(future);
    (void)flight;
    if (page == NULL) {
        job_fail(job, future);
    } else if (page->row_count > 0) {
        job->transfer->written++;
    } else if (!job->is_read_from_all) {
        /* At a weak consistency level, a read can miss the write before it. */
        job->is_read_from_all = true;
        job_read(job, check_landed);
        return;
    } else {
        struct file_row row;
        job_decode(job, &row);
        point_out(job->transfer, &row, true,
                  "missing after the write; a row that was deleted with --for-good cannot be "
                  "written again");
    }
    free(job);
}

static void put_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    (void)flight;
    const bool is_rejected = columba_future_code(future) == COLUMBA_ERROR_NOT_FOUND;
    if (columba_future_code(future) != COLUMBA_ERROR_OK && !is_rejected) {
        job_fail(job, future);
    } else if (job->was_missing || is_rejected) {
        /* A node of 0.6.0 acknowledges a put to a permanently deleted row. A read shows that. */
        job_read(job, check_landed);
        return;
    } else {
        job->transfer->written++;
    }
    free(job);
}

static void row_put(struct job *job, const struct file_row *row, bool replaces)
{
    const struct columba_row_write write = {.table = job->transfer->table,
                                            .partition = row->partition.data,
                                            .partition_bytes = row->partition.size,
                                            .row = row->row.data,
                                            .row_bytes = row->row.size,
                                            .columns = row->columns,
                                            .column_count = row->column_count,
                                            .replaces = replaces};
    job_submit(job, columba_row_put(job->transfer->flight.client, &write, NULL), put_landed);
}

static bool row_has(const struct file_row *row, const struct columba_row_column *stored)
{
    for (size_t i = 0; i < row->column_count; i++) {
        const struct columba_row_column *column = &row->columns[i];
        if (strcmp(column->name, stored->name) == 0) {
            return slice_equal(slice_of(column->value, column->value_bytes),
                               slice_of(stored->value, stored->value_bytes));
        }
    }
    return false;
}

/* Columns with other rules are the application's, because an import writes none. */
static bool row_equals(const struct file_row *row, const struct columba_row *stored)
{
    size_t count = 0;
    for (size_t i = 0; i < stored->column_count; i++) {
        if (stored->columns[i].rule != COLUMBA_RULE_LAST) {
            continue;
        }
        if (!row_has(row, &stored->columns[i])) {
            return false;
        }
        count++;
    }
    return count == row->column_count;
}

static void get_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    struct transfer *transfer = job->transfer;
    const struct columba_row_page *page = columba_future_rows(future);
    struct file_row row;
    (void)flight;
    if (page == NULL) {
        job_fail(job, future);
        free(job);
        return;
    }
    job_decode(job, &row);
    transfer->checked++;
    progress_set(transfer->checked);
    const bool is_missing = page->row_count == 0;
    if (!is_missing && row_equals(&row, &page->rows[0])) {
        free(job);
    } else if (transfer->mode == IMPORT_ROWS_REPLACE ||
               (transfer->mode == IMPORT_ROWS_ADD && is_missing)) {
        job->was_missing = is_missing;
        row_put(job, &row, !is_missing);
    } else {
        point_out(transfer, &row, is_missing, is_missing ? "missing" : "stored with other values");
        free(job);
    }
}

static void row_get(struct transfer *transfer, struct slice record)
{
    struct job *job = malloc(sizeof(*job) + record.size);
    if (job == NULL) {
        tool_say(transfer->tool, "out of memory");
        transfer->has_failed = true;
        return;
    }
    *job = (struct job){.transfer = transfer, .record_bytes = record.size};
    memcpy(job->record, record.data, record.size);
    job_read(job, get_landed);
}

static void rows_transfer(struct transfer *transfer, struct disk_table *rows)
{
    progress_begin("rows", transfer->rows);
    for (bool has_row = rows->has_row; has_row && !transfer->has_failed;
         has_row = row_file_next(rows)) {
        row_get(transfer, rows->value);
        flight_wait_for_room(&transfer->flight);
    }
    flight_wait_for_all(&transfer->flight);
    progress_end();
    if (rows->problem != NULL) {
        tool_say(transfer->tool, "cannot read the sorted rows: %s; check TMPDIR", rows->problem);
        transfer->has_failed = true;
    }
    COLUMBA_ASSERT(transfer->has_failed || transfer->checked == transfer->rows);
}

static void verification_print(const struct transfer *transfer, uint64_t bad_lines)
{
    if (transfer->tool->is_json) {
        tool_print_json(transfer->tool,
                        json_pack("{s:I, s:I, s:I, s:I}", "rows", (json_int_t)transfer->rows,
                                  "missing", (json_int_t)transfer->missing, "different",
                                  (json_int_t)transfer->different, "bad_lines",
                                  (json_int_t)bad_lines));
    } else {
        printf("%" PRIu64 " rows, %" PRIu64 " missing, %" PRIu64 " different\n", transfer->rows,
               transfer->missing, transfer->different);
    }
}

static void import_print(const struct transfer *transfer, uint64_t bad_lines)
{
    const bool is_dry = transfer->mode == IMPORT_ROWS_DRY_RUN;
    if (transfer->different > 0) {
        tool_say(transfer->tool,
                 "%" PRIu64 " stored rows differ from the file's and were kept; --replace "
                 "overwrites them",
                 transfer->different);
    }
    if (transfer->tool->is_json) {
        tool_print_json(transfer->tool,
                        json_pack("{s:I, s:I, s:I, s:I, s:o*}", "rows", (json_int_t)transfer->rows,
                                  "written", (json_int_t)transfer->written, "differing",
                                  (json_int_t)transfer->different, "bad_lines",
                                  (json_int_t)bad_lines, "dry_run", is_dry ? json_true() : NULL));
    } else {
        printf("%" PRIu64 " rows, %" PRIu64 " written; %" PRIu64 " bad lines%s\n", transfer->rows,
               transfer->written, bad_lines, is_dry ? "; nothing was written (--dry-run)" : "");
    }
}

static enum tool_exit finish(const struct transfer *transfer, uint64_t bad_lines)
{
    if (transfer->has_failed) {
        tool_say(transfer->tool,
                 "stopped after %" PRIu64 " of %" PRIu64 " rows; it is safe to run again",
                 transfer->checked, transfer->rows);
        return TOOL_FAILED;
    }
    if (transfer->mode == IMPORT_ROWS_VERIFY) {
        verification_print(transfer, bad_lines);
    } else {
        import_print(transfer, bad_lines);
    }
    return transfer->missing + transfer->different + bad_lines == 0 ? TOOL_DONE : TOOL_FAILED;
}

/* NULL: there is none. */
static const char *options_problem(const struct tool *tool, const struct chat_options *options,
                                   const struct chat_log_options *how)
{
    const struct csv_options *csv = &options->csv;
    if (options->table == NULL || options->partition_key == NULL) {
        return "rows need both --table and --partition-key";
    }
    if (name_problem(slice_of_text(options->table)) != NULL) {
        return "--table " NAME_RULE;
    }
    if (options->partition_key[0] == '\0' ||
        (options->row_key != NULL && options->row_key[0] == '\0')) {
        return "--partition-key and --row-key must name columns";
    }
    if (how->format != NULL && strcmp(how->format, "csv") != 0) {
        return "--table reads only CSV";
    }
    if (tool->key_file != NULL) {
        return "--key-file does not encrypt rows: omit it to store them in plaintext";
    }
    if (options->conversation != NULL || options->content_encoding != NULL ||
        csv->columns != NULL || csv->inbox != NULL || csv->statuses != NULL || csv->is_all_read) {
        return "--conversation, --column, --content-encoding, --inbox, --status and --all-read do "
               "not apply with --table";
    }
    return NULL;
}

bool import_rows_applies(const struct chat_options *options)
{
    return options->table != NULL || options->partition_key != NULL || options->row_key != NULL;
}

enum tool_exit import_rows(struct tool *tool, struct chat_options *options,
                           enum import_rows_mode mode)
{
    struct chat_log log = {.unit = "line"};
    struct chat_log_options how;
    if (!chat_options_check(options, tool, tool->arguments[0], &log, &how)) {
        return TOOL_USAGE;
    }
    const char *problem = options_problem(tool, options, &how);
    if (problem != NULL) {
        return tool_wrong(tool, "%s", problem);
    }
    struct transfer transfer = {.tool = tool, .table = options->table, .mode = mode};
    struct disk_table rows = {0};
    enum tool_exit result = TOOL_FAILED;
    const struct row_keys keys = {.partition = options->partition_key, .row = options->row_key};
    bool is_ready = row_file_read(&rows, &log, &how, keys, &transfer.rows);
    if (is_ready && mode != IMPORT_ROWS_DRY_RUN) {
        is_ready = tool_connect(tool, &result);
    }
    if (is_ready && mode != IMPORT_ROWS_DRY_RUN) {
        transfer.flight =
            (struct flight){.client = tool->client, .calls_max = CALLS_MAX, .bytes_max = BYTES_MAX};
        rows_transfer(&transfer, &rows);
    }
    if (is_ready) {
        result = finish(&transfer, log.bad_lines);
    }
    disk_table_clear(&rows);
    options->log = NULL;
    return result;
}
