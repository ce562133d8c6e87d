/*
 * What a restore and an import must know of the rows that keep a user out, besides the MEMBER and
 * POSITION rows themselves. The rows among a user's keys (proto/device_keys.h) are in a partition
 * whose id depends on the keyspace, and does not tell whose it is.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_USER_BARS_H
#define COLUMBA_NODE_CORE_COORDINATOR_USER_BARS_H

#include "node/store/row/key.h"

/* In place of the name in a ban that a restore has repeated, if the backup lacks that name. */
#define BAN_UNNAMED "(unknown)"

static inline bool ban_is_unnamed(struct slice name)
{
    return slice_equal(name, slice_of_text(BAN_UNNAMED));
}

struct small_row {
    struct key_bytes key;
    uint8_t size;
    uint8_t bytes[128];
};

static inline struct slice small_row_slice(const struct small_row *row)
{
    return slice_of(row->bytes, row->size);
}

/* The second row that goes with a POSITION row: the copy of a suspension or an erasure among the
 * user's keys, or the removal of an unlinked device's push token. False: there is none. */
bool bar_companion_make(struct slice key, struct slice row, struct small_row *out_companion);

/* Whether an unlink has written this row among a user's keys. */
bool key_row_is_of_unlink(struct slice key, struct slice row);
/* Moves an imported bar or binding of a key into the partition that its user has in the keyspace of
 * `key`. False: the row is neither. */
bool key_row_move(struct slice key, struct slice row, struct small_row *out_moved);

#endif
