#include "node/core/task/cleanup/index_sweep.h"

#include "node/core/state.h"
#include "node/store/scan/table_index.h"

bool index_sweep_request(struct core *core, struct op *op, const struct key_bytes *from)
{
    static const uint8_t bounds[] = {LOCAL_PARTITIONS, LOCAL_PARTITIONS + 1};
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin =
                                         from->size > 0 ? key_slice(from) : slice_of(bounds, 1),
                                     .end = slice_of(bounds + 1, 1),
                                     .is_background = true,
                                     .limit_rows = CLEAN_PAGE_ROWS,
                                     .limit_bytes = PAGE_MAX_BYTES};
    return effects_read(&core->effects, op_reference(op), &query);
}

static bool entry_is_stale(const struct cluster *cluster, struct slice entry)
{
    uint64_t token = 0;
    return !table_index_token(entry, &token) || !placement_is_used(cluster->topology, token) ||
           !cluster_replicates(cluster, placement_replicas(cluster->topology, token),
                               cluster->self);
}

bool index_sweep_take(struct core *core, const struct event *event, struct key_bytes *from)
{
    if (event->read_done.error != COLUMBA_OK || core->mode != NODE_SERVING ||
        !core_disk_allows(core, RESERVE_FOR_REMOVAL)) {
        return true;
    }
    for (struct reader reader = reader_of(event->read_done.packed); reader_left(&reader) > 0;) {
        const struct slice entry = reader_sized(&reader);
        (void)reader_sized(&reader);
        if (entry.size > sizeof(from->bytes) ||
            (entry_is_stale(&core->cluster, entry) &&
             !batch_write(core, EFFECT_REMOVE, entry, slice_of(nullptr, 0)))) {
            return true;
        }
        from->size = (uint8_t)entry.size;
        memcpy(from->bytes, entry.data, entry.size);
    }
    return !event->read_done.more;
}
