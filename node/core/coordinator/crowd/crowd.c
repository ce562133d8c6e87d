#include "node/core/coordinator/crowd/crowd.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"

/* An emoji from each member of a full group. The rest of the row's space is left for columns. */
#define INLINE_MAX_BYTES (33u * KIB)

_Static_assert(INLINE_MAX_BYTES < ROW_GROWTH_MAX_BYTES, "replicas accept what stays inline");
_Static_assert(sizeof(struct crowd_key) == 2 * (size_t)ID_BYTES, "it is a MARK row's clustering");
_Static_assert(COLUMN_MARK_REACTION == COLUMN_MESSAGE_REACTION &&
                   COLUMN_MARK_HIDDEN == COLUMN_MESSAGE_HIDDEN &&
                   COLUMN_TALLY_TOTALS == COLUMN_MESSAGE_TOTALS,
               "cells move between the tables");

struct crowd_key crowd_key_of(const struct id *message, const struct id *user)
{
    struct crowd_key key = {.message = *message, .user = *user};
    id_keyspace_set(&key.user, 0);
    return key;
}

bool crowd_owns(uint8_t table, struct slice row)
{
    struct cell cell;
    if (table == TABLE_MESSAGE) {
        return row_find(row, COLUMN_MESSAGE_TOTALS, &cell);
    }
    return table_follows_message(table);
}

bool crowd_takes(struct slice message_row, const struct cell *cell)
{
    COLUMBA_ASSERT(cell->subkey.size == ID_BYTES);
    return crowd_owns(TABLE_MESSAGE, message_row) ||
           row_growth_bytes(message_row) + cell_size(cell) > INLINE_MAX_BYTES;
}

void crowd_message_read(struct core *core, struct op *op, const struct id *conversation,
                        const struct id *message, enum consistency level, op_next *next)
{
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, message, key + 1);
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES};
    const struct partition partition = partition_conversation(&core->cluster, conversation);
    read_start(core, op, &partition, &query, level, next);
}

bool crowd_has_ended(const struct id *message, struct slice row, uint64_t unix_ms)
{
    struct row_reader reader;
    struct cell cell;
    if (row_find(row, COLUMN_MESSAGE_CONTENT, &cell)) {
        return message_end_of(message, row, unix_ms) != MESSAGE_LASTS;
    }
    /* A read omits the body by the coordinator's clock, which may be ahead of `unix_ms`. */
    const bool exists = row_reader_init(&reader, row);
    while (exists && row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_MESSAGE_KEPT &&
            message_id_unix_ms(message) + ~bytes_get_u32_be(cell.value.data) * UINT64_C(1000) >
                unix_ms) {
            return false;
        }
    }
    return true;
}

bool crowd_inline_find(struct row_reader *cells, struct slice user, struct cell *out_cell)
{
    struct row_reader ahead = *cells;
    struct cell cell;
    while (row_reader_next(&ahead, &cell) && cell.column <= COLUMN_MESSAGE_REACTION) {
        const int order =
            cell.column == COLUMN_MESSAGE_REACTION ? slice_compare(cell.subkey, user) : -1;
        if (order == 0) {
            *out_cell = cell;
        }
        if (order >= 0) {
            return order == 0;
        }
        *cells = ahead;
    }
    return false;
}

bool crowd_inline_wins(const struct cell *inline_cell, const struct cell *mark)
{
    return inline_cell->timestamp > mark->timestamp ||
           (inline_cell->timestamp == mark->timestamp && inline_cell->value.size > 0);
}

uint64_t crowd_totals_until(const struct cell *totals)
{
    COLUMBA_ASSERT(totals->value.size >= TOTALS_VERSION_BYTES); /* row_check */
    const bool is_joined = bytes_get_u64_be(totals->value.data) == UINT64_MAX;
    return is_joined ? bytes_get_u64_be(totals->value.data + sizeof(uint64_t)) : UINT64_MAX;
}

struct slice crowd_tally_of(const struct cell *totals)
{
    COLUMBA_ASSERT(totals->value.size >= TOTALS_VERSION_BYTES); /* row_check */
    return slice_of(totals->value.data + TOTALS_VERSION_BYTES,
                    totals->value.size - TOTALS_VERSION_BYTES);
}

void crowd_row_pack(struct writer *packed, enum table table, struct slice clustering,
                    const struct cell *cells, size_t count)
{
    uint8_t bytes[CROWD_ROW_BYTES];
    struct row_writer row;
    row_writer_init(&row, bytes, sizeof(bytes));
    for (size_t i = 0; i < count; i++) {
        row_writer_cell(&row, &cells[i]);
    }
    packed_row_write(packed,
                     &(struct packed_row){(uint8_t)table, clustering, row_writer_done(&row)});
    COLUMBA_ASSERT(!row.writer.failed && !packed->failed);
}

void crowd_mark_pack(struct writer *packed, const struct crowd_key *key, const struct cell *cell,
                     uint64_t replaced_stamp)
{
    const bool replaces = replaced_stamp != 0;
    /* A retry has the timestamp of its first attempt, and a later attempt may be in the MARK row.
     */
    const uint64_t removal_stamp =
        cell->timestamp > replaced_stamp ? cell->timestamp : replaced_stamp;
    static const uint8_t nothing_counted[TOTALS_VERSION_BYTES];
    const struct cell of_message[] = {
        {.column = cell->column, .subkey = cell->subkey, .timestamp = removal_stamp},
        {.column = COLUMN_MESSAGE_TOTALS,
         .value = slice_of(nothing_counted, sizeof(nothing_counted))},
    };
    const struct cell mark = {
        .column = cell->column, .timestamp = cell->timestamp, .value = cell->value};
    const size_t first = replaces ? 0 : 1;
    COLUMBA_ASSERT(!replaces || cell->column == COLUMN_MESSAGE_REACTION);
    uint8_t clustering[ID_BYTES];
    clustering_of_id(TABLE_MESSAGE, &key->message, clustering);
    crowd_row_pack(packed, TABLE_MESSAGE, slice_of(clustering, ID_BYTES), of_message + first,
                   2 - first);
    crowd_row_pack(packed, TABLE_MARK, slice_of(key, sizeof(*key)), &mark, 1);
}
