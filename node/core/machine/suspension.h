/*
 * A suspension is the POSITION row of device zero, which sorts first (request/suspend.c). An erased
 * user has a tombstone in the row that sorts second (task/cleanup/erasure_mark.h).
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_SUSPENSION_H
#define COLUMBA_NODE_CORE_MACHINE_SUSPENSION_H

#include "node/store/row/erased.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

static const struct id suspension_device;
static const struct id erased_user_device = {.bytes[ID_BYTES - 1] = 1};

/* Of a POSITION row. */
static inline bool row_marks_erased_user(const uint8_t clustering[ID_BYTES], struct slice row)
{
    return row_is_erased(row) && memcmp(clustering, erased_user_device.bytes, ID_BYTES) == 0;
}

static inline bool suspension_has_clustering(const uint8_t clustering[ID_BYTES])
{
    return memcmp(clustering, suspension_device.bytes, ID_BYTES) == 0;
}

/* Is it the storage key of any other POSITION row? */
static inline bool key_is_of_device(struct slice key)
{
    return row_key_table(key) == TABLE_POSITION &&
           !suspension_has_clustering(key.data + KEY_PREFIX_BYTES);
}

static inline bool suspension_is_set(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_POSITION_SUSPENDED, &cell) && cell.value.data[0] != 0;
}

#endif
