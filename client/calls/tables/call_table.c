/* columba_table.h: each call takes one step of a walk, whose state is a table_cursor. */
#include <inttypes.h>

#include "base/assert.h"
#include "client/calls/call_row.h"
#include "client/calls/tables/table_cursor.h"
#include "proto/tables/table_name.h"

_Static_assert(COLUMBA_PARTITIONS_MAX == PARTITIONS_MAX, "as documented");

/* Partitions come in the order of a hash, so this many give their number to about 2 %. */
#define SAMPLE_PARTITIONS 2000U
#define WHOLE_KEYSPACE 0x1p32
/* Few, so that the nodes can soon leave out the other partitions of the same tables. */
#define TABLES_STEP_PARTITIONS 16U

/* ---- results ---- */

/* False: the future has failed. */
static bool next_fill(struct columba_future *future, const struct message_partitions *response,
                      const char **out_next)
{
    struct table_cursor *cursor = future->state;
    cursor->position = response->position;
    cursor->after = response->after;
    *out_next = response->more ? table_cursor_encode(future, cursor) : NULL;
    return !future->is_done;
}

static bool page_has_table(const struct columba_table_page *page, struct slice table)
{
    for (size_t i = 0; i < page->count; i++) {
        if (slice_equal(slice_of_text(page->tables[i]), table)) {
            return true;
        }
    }
    return false;
}

static void tables_fill(struct columba_future *future, const struct message_partitions *response)
{
    struct table_cursor *cursor = future->state;
    const size_t size = cursor->listed.size + response->packed.size + 1;
    const char **tables = call_allocate(future, TABLES_STEP_PARTITIONS, sizeof(*tables));
    uint8_t *buffer = tables == NULL ? NULL : call_allocate(future, size, 1);
    if (buffer == NULL) {
        return;
    }
    struct columba_table_page page = {.tables = tables};
    struct writer listed = writer_of(buffer, size);
    struct reader reader = reader_of(response->packed);
    struct partition_entry entry;
    struct partition_name name;
    writer_bytes(&listed, cursor->listed);
    while (partition_entry_next(&reader, &entry) && partition_name_split(entry.name, &name)) {
        if (page_has_table(&page, name.table)) {
            continue;
        }
        COLUMBA_ASSERT(page.count < TABLES_STEP_PARTITIONS); /* client/core/answer.c */
        tables[page.count] = call_copy(future, name.table);
        if (tables[page.count] == NULL) {
            return;
        }
        page.count++;
        writer_sized(&listed, name.table);
        if (writer_done(&listed).size <= TABLE_NAMES_MAX_BYTES) {
            cursor->listed = writer_done(&listed);
        }
    }
    if (next_fill(future, response, &page.next)) {
        future->result_kind = RESULT_TABLES;
        future->result.tables = page;
        future_done(future);
    }
}

static void partitions_fill(struct columba_future *future,
                            const struct message_partitions *response)
{
    struct columba_partition *partitions =
        call_allocate(future, PARTITIONS_MAX, sizeof(*partitions));
    struct columba_partition_page page = {.partitions = partitions};
    struct reader reader = reader_of(response->packed);
    struct partition_entry entry;
    while (!future->is_done && partition_entry_next(&reader, &entry)) {
        COLUMBA_ASSERT(page.count < PARTITIONS_MAX); /* client/core/answer.c */
        if (entry.rows > 0 &&
            row_partition_fill(future, &entry.id, entry.name, &partitions[page.count])) {
            page.count++;
        }
    }
    if (!future->is_done && next_fill(future, response, &page.next)) {
        future->result_kind = RESULT_PARTITIONS;
        future->result.partitions = page;
        future_done(future);
    }
}

/* A truncation may leave several partitions unfinished, so it counts one when it finishes it. */
static void totals_add(struct table_cursor *cursor, const struct partition_entry *entry)
{
    const bool is_new = entry->rows > 0 && !id_equal(&entry->id, &cursor->counted);
    const bool is_finished = entry->rows > 0 && entry->is_complete;
    cursor->totals.exists = true;
    cursor->has_later_rows = cursor->has_later_rows || entry->has_later_rows;
    cursor->totals.partitions += cursor->call == TABLE_CALL_STATS ? is_new : is_finished;
    cursor->totals.rows += entry->rows;
    cursor->totals.bytes += entry->bytes;
    if (is_new) {
        cursor->counted = entry->id;
    }
}

static uint64_t total_extrapolate(uint64_t sampled, uint32_t covered)
{
    COLUMBA_ASSERT(covered > 0);
    const double total = (double)sampled * (WHOLE_KEYSPACE / covered);
    return total < (double)INT64_MAX ? (uint64_t)total : INT64_MAX;
}

static void summary_fill(struct columba_future *future, const struct message_partitions *response)
{
    struct table_cursor *cursor = future->state;
    struct reader reader = reader_of(response->packed);
    struct partition_entry entry;
    while (partition_entry_next(&reader, &entry)) {
        totals_add(cursor, &entry);
    }
    if (cursor->has_later_rows && !response->more) {
        future_refuse(future, ERR_TOO_LATE,
                      "rows with later timestamps remain, and the other %" PRIu64 " are deleted: "
                      "stop the table's writers, wait 10 seconds and start again",
                      cursor->totals.rows);
        return;
    }
    struct columba_table_summary summary = cursor->totals;
    summary.is_estimate = cursor->call == TABLE_CALL_STATS && response->more &&
                          response->after.size == 0 && response->covered > 0 &&
                          summary.partitions >= SAMPLE_PARTITIONS;
    if (summary.is_estimate) {
        summary.partitions = total_extrapolate(summary.partitions, response->covered);
        summary.rows = total_extrapolate(summary.rows, response->covered);
        summary.bytes = total_extrapolate(summary.bytes, response->covered);
    } else if (!next_fill(future, response, &summary.next)) {
        return;
    }
    future->result_kind = RESULT_TABLE_SUMMARY;
    future->result.table_summary = summary;
    future_done(future);
}

static void step_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    const struct table_cursor *cursor = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    if (cursor->call == TABLE_CALL_TABLES) {
        tables_fill(future, &answer->partitions);
    } else if (cursor->call == TABLE_CALL_PARTITIONS) {
        partitions_fill(future, &answer->partitions);
    } else {
        summary_fill(future, &answer->partitions);
    }
}

/* ---- requests ---- */

/* False: the future has failed. */
static bool table_check(struct columba_future *future, const char *table, struct slice *out_table)
{
    if (!call_name(future, "table", table, out_table)) {
        return false;
    }
    if (table_is_reserved(*out_table)) {
        future_refuse(future, ERR_INVALID, TABLE_IS_RESERVED);
        return false;
    }
    return true;
}

/* Sets future->state. False: the future has failed. */
static bool step_begin(struct columba_future *future, enum table_call call, const char *table,
                       const char *text)
{
    struct table_cursor *cursor = call_allocate(future, 1, sizeof(*cursor));
    if (cursor == NULL) {
        return false;
    }
    *cursor = (struct table_cursor){.call = call};
    future->state = cursor;
    if (table != NULL || call == TABLE_CALL_TRUNCATE || call == TABLE_CALL_DROP) {
        if (!table_check(future, table, &cursor->table)) {
            return false;
        }
        cursor->table.data = call_copy(future, cursor->table);
    }
    return !future->is_done && table_cursor_decode(future, text, cursor);
}

static void step_submit(struct columba_future *future, const struct message *message)
{
    future->first.request = (struct client_request){.message = *message, .node = CLIENT_NODE_ANY};
    call_submit(future, &future->first);
}

static void read_submit(struct columba_future *future, uint32_t limit)
{
    const struct table_cursor *cursor = future->state;
    struct message_partitions_read read = {.selection = cursor->call == TABLE_CALL_TABLES
                                                            ? PARTITIONS_OF_OTHER_TABLES
                                                            : PARTITIONS_UNNAMED,
                                           .tables = cursor->listed,
                                           .position = cursor->position,
                                           .after = cursor->after,
                                           .limit = limit,
                                           .counts = cursor->call == TABLE_CALL_STATS,
                                           .consistency = future->consistency};
    if (cursor->table.size > 0) {
        const size_t size = varint_size(cursor->table.size) + cursor->table.size;
        uint8_t *buffer = call_allocate(future, size, 1);
        if (buffer == NULL) {
            return;
        }
        struct writer tables = writer_of(buffer, size);
        writer_sized(&tables, cursor->table);
        read.selection = PARTITIONS_OF_TABLE;
        read.tables = writer_done(&tables);
    }
    step_submit(future,
                &(struct message){.type = MESSAGE_PARTITIONS_READ, .partitions_read = read});
}

struct columba_future *columba_tables(struct columba_client *client, const char *cursor,
                                      const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, step_done);
    if (call_is_begun(future) && step_begin(future, TABLE_CALL_TABLES, NULL, cursor)) {
        read_submit(future, TABLES_STEP_PARTITIONS);
    }
    return call_end(future);
}

struct columba_future *columba_partitions(struct columba_client *client, const char *table,
                                          const char *cursor, uint32_t limit,
                                          const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, step_done);
    if (call_is_begun(future) && limit > PARTITIONS_MAX) {
        future_refuse(future, ERR_TOO_LARGE, "a page has at most %u partitions", PARTITIONS_MAX);
    }
    if (call_is_begun(future) && step_begin(future, TABLE_CALL_PARTITIONS, table, cursor)) {
        read_submit(future, limit);
    }
    return call_end(future);
}

struct columba_future *columba_table_stats(struct columba_client *client, const char *table,
                                           const char *cursor, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, step_done);
    if (call_is_begun(future) && step_begin(future, TABLE_CALL_STATS, table, cursor)) {
        read_submit(future, PARTITIONS_MAX);
    }
    return call_end(future);
}

static void clear_timed(struct columba_future *future)
{
    struct table_cursor *cursor = future->state;
    if (cursor->stamp == 0) {
        cursor->stamp = row_stamp_make(future);
    }
    future->stamp = cursor->stamp;
    step_submit(future,
                &(struct message){.type = MESSAGE_TABLE_CLEAR,
                                  .table_clear = {.table = cursor->table,
                                                  .position = cursor->position,
                                                  .after = cursor->after,
                                                  .stamp = cursor->stamp,
                                                  .drops = cursor->call == TABLE_CALL_DROP}});
}

struct columba_future *columba_table_truncate(struct columba_client *client, const char *table,
                                              const char *cursor, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, step_done);
    if (call_is_begun(future) && step_begin(future, TABLE_CALL_TRUNCATE, table, cursor)) {
        call_when_timed(future, clear_timed);
    }
    return call_end(future);
}

struct columba_future *columba_table_drop(struct columba_client *client, const char *table,
                                          const char *cursor, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, step_done);
    if (call_is_begun(future) && step_begin(future, TABLE_CALL_DROP, table, cursor)) {
        call_when_timed(future, clear_timed);
    }
    return call_end(future);
}

/* ---- naming ---- */

/* A partition that begins with more deleted rows than a read passes over may have rows too. */
static void rows_probed(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    if (answer->wide_page.row_count == 0 && !answer->wide_page.more) {
        future_refuse(future, ERR_NOT_FOUND, "this table has no partition with this key");
        return;
    }
    future->step = call_done_plain;
    row_write_timed(future);
}

static void rows_probe(struct columba_future *future)
{
    const struct message_wide_write *write = &((const struct message *)future->state)->wide_write;
    step_submit(future, &(struct message){.type = MESSAGE_WIDE_READ,
                                          .wide_read = {.partition = write->partition,
                                                        .limit = 1,
                                                        .consistency = write->consistency}});
}

struct columba_future *columba_partition_name(struct columba_client *client, const char *table,
                                              const void *key, size_t key_bytes,
                                              const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, rows_probed);
    struct slice checked;
    struct message_wide_write *write =
        call_is_begun(future) && call_accept(future, value_problem(key, key_bytes)) &&
                table_check(future, table, &checked)
            ? row_write_begin(future, table, slice_of(key, key_bytes))
            : NULL;
    if (write != NULL) {
        write->only_names = true;
        call_when_timed(future, rows_probe);
    }
    return call_end(future);
}
