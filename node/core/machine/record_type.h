/* Which record (proto/record.h) a stored row is. */
#ifndef COLUMBA_NODE_CORE_MACHINE_RECORD_TYPE_H
#define COLUMBA_NODE_CORE_MACHINE_RECORD_TYPE_H

#include "node/core/machine/suspension.h"
#include "node/store/row/erased.h"
#include "proto/record.h"

static_assert((int)RECORD_UNLINK == TABLE_DEVICE, "the number of a table without a type");

/* Where a keyspace's erasures are listed (task/cleanup/erasure_mark.h). On disk. Names cannot
 * contain control characters. */
static inline struct id erasure_marks_partition(uint16_t keyspace)
{
    struct id id = id_of_name(ID_USER, slice_of_text("\nerasures"));
    id_keyspace_set(&id, keyspace);
    return id;
}

static inline bool partition_has_erasure_marks(struct id partition)
{
    const struct id marks = erasure_marks_partition(id_keyspace(&partition));
    return id_equal(&marks, &partition);
}

/* 0: none. */
static inline uint8_t record_type_of_key(struct slice key)
{
    const uint8_t table = row_key_table(key);
    if (key_is_of_device(key) ||
        (table == TABLE_DEVICE && partition_has_erasure_marks(row_key_partition(key)))) {
        return RECORD_UNLINK;
    }
    return table == TABLE_DEVICE || record_type_find(table) == nullptr ? 0 : table;
}

/* Likewise, for the row or a mutation of it. A device that is linked has no record. */
static inline uint8_t record_type_of_row(struct slice key, struct slice row)
{
    struct cell cell;
    const uint8_t type = record_type_of_key(key);
    const bool is_linked = type == RECORD_UNLINK && !row_is_erased(row) &&
                           !row_find(row, COLUMN_POSITION_UNLINKED, &cell);
    return is_linked ? 0 : type;
}

#endif
