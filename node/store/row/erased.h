/*
 * The tombstone of an erased row. It wins every merge and is purged only from the thread index,
 * whose keys say what answered what. Its only cell has a column that no table uses, so readers see
 * a row in which nothing is set.
 *
 * Messages have their own tombstone. A conversation's row must keep its membership version, so it
 * is erased by an empty name with timestamp 0.
 */
#ifndef COLUMBA_NODE_STORE_ERASED_H
#define COLUMBA_NODE_STORE_ERASED_H

#include "node/store/row/row.h"

#define COLUMN_ERASED 255u

static inline struct slice row_erased(void)
{
    /* No flags, timestamp 0, and the value 1. */
    static const uint8_t row[] = {ROW_FORMAT, COLUMN_ERASED, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1};
    return slice_of(row, sizeof(row));
}

static inline bool row_is_erased(struct slice row)
{
    return row.size == row_erased().size && slice_equal(row, row_erased());
}

static inline bool table_is_erasable(uint8_t table)
{
    switch (table) {
    case TABLE_MEMBER:
    case TABLE_CHANGE:
    case TABLE_PIN:
    case TABLE_MARK:
    case TABLE_TALLY:
    case TABLE_THREAD:
    case TABLE_USER:
    case TABLE_DEVICE:
    case TABLE_INBOX:
    case TABLE_POSITION:
    case TABLE_FOLLOWED:
    case TABLE_RECENT:
    case TABLE_CONTACT:
        return true;
    default:
        return false;
    }
}

#endif
