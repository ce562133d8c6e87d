/*
 * What leads from an old list to a new one: removals, then as few moves as there can be, insertions
 * and updates. Rows are known by their key, which stands at most once in a list.
 */
#ifndef COLUMBA_CLIENT_STORE_CHANGES_H
#define COLUMBA_CLIENT_STORE_CHANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/include/columba_store.h"

struct changes_row {
    uint64_t key;
    uint64_t look; /* another one: the row shows something else */
};

/* The changes, to be carried out one after the other, in memory that the caller frees. False: no
 * memory. */
bool changes_make(const struct changes_row *old, size_t old_count, const struct changes_row *now,
                  size_t now_count, struct columba_list_change **out_changes, size_t *out_count);

#endif
