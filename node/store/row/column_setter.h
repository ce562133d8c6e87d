/*
 * Who set an application column of a message, so that erasing that user removes its value. The cell
 * is written with the column and has its timestamp; one with another timestamp is outdated. Its
 * sub-key is a hash of the column's name, because message_end.c needs cells of one size.
 */
#ifndef COLUMBA_NODE_STORE_ROW_COLUMN_SETTER_H
#define COLUMBA_NODE_STORE_ROW_COLUMN_SETTER_H

#include "base/assert.h"
#include "base/id.h"
#include "node/store/row/row.h"

struct column_setter {
    struct id name_hash;
    struct id user; /* without a keyspace */
};

/* The cell points into `setter`. */
static inline struct cell column_setter_cell(const struct cell *column,
                                             struct column_setter *setter)
{
    COLUMBA_ASSERT(column->column == COLUMN_MESSAGE_APPLICATION);
    setter->name_hash = id_of_bytes(column->subkey);
    return (struct cell){.column = COLUMN_MESSAGE_SETTER,
                         .subkey = slice_of(setter->name_hash.bytes, SUBKEY_BODY_BYTES),
                         .timestamp = column->timestamp,
                         .value = slice_of(setter->user.bytes, ID_BYTES)};
}

/* Who set this column of the row; NULL: the row does not say. */
static inline const uint8_t *column_setter_find(struct slice row, const struct cell *column)
{
    struct column_setter setter = {};
    const struct cell wanted = column_setter_cell(column, &setter);
    struct row_reader reader;
    struct cell cell;
    const bool is_row = row_reader_init(&reader, row);
    while (is_row && row_reader_next(&reader, &cell)) {
        if (cell.column == wanted.column && slice_equal(cell.subkey, wanted.subkey)) {
            return cell.timestamp == wanted.timestamp ? cell.value.data : nullptr;
        }
    }
    return nullptr;
}

#endif
