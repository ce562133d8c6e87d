#include "node/core/replica/partition_notes.h"

#include "base/cluster_format.h"
#include "node/core/state.h"
#include "node/store/scan/table_index.h"

bool partition_notes_add(struct core *core, struct slice key, struct slice row)
{
    static const uint8_t value = 1;
    struct key_bytes entry;
    if (row_key_table(key) == TABLE_COVER) {
        const struct id partition = row_key_partition(key);
        return cover_sweep_add(core, &partition, row, 0);
    }
    /* Until then the watch is incomplete, and its scan is still to come. */
    return core->format < ROW_WATCH_SINCE || !table_index_key(key, row, &entry) ||
           batch_write(core, EFFECT_PUT, key_slice(&entry), slice_of(&value, 1));
}

bool partition_notes_remove(struct core *core, struct slice key, struct slice row)
{
    struct key_bytes entry;
    return !table_index_key(key, row, &entry) ||
           batch_write(core, EFFECT_REMOVE, key_slice(&entry), slice_of(nullptr, 0));
}
