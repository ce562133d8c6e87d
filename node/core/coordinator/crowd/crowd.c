#include "node/core/coordinator/crowd/crowd.h"

#include "base/assert.h"
#include "node/store/row/key.h"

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
    return table == TABLE_MARK || table == TABLE_TALLY;
}

bool crowd_takes(struct slice message_row, const struct cell *cell)
{
    COLUMBA_ASSERT(cell->subkey.size == ID_BYTES);
    return crowd_owns(TABLE_MESSAGE, message_row) ||
           row_growth_bytes(message_row) + cell_size(cell) > INLINE_MAX_BYTES;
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
                     bool replaces)
{
    static const uint8_t nothing_counted[TOTALS_VERSION_BYTES];
    const struct cell of_message[] = {
        {.column = cell->column, .subkey = cell->subkey, .timestamp = cell->timestamp},
        {.column = COLUMN_MESSAGE_TOTALS,
         .value = slice_of(nothing_counted, sizeof(nothing_counted))},
    };
    const struct cell mark = {
        .column = cell->column, .timestamp = cell->timestamp, .value = cell->value};
    const size_t first = replaces ? 0 : 1;
    uint8_t clustering[ID_BYTES];
    clustering_of_id(TABLE_MESSAGE, &key->message, clustering);
    crowd_row_pack(packed, TABLE_MESSAGE, slice_of(clustering, ID_BYTES), of_message + first,
                   2 - first);
    crowd_row_pack(packed, TABLE_MARK, slice_of(key, sizeof(*key)), &mark, 1);
}
