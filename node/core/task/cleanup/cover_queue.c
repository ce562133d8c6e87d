/* The calls of cover_sweep.h that queue sweeps. */
#include "node/core/state.h"
#include "node/core/task/cleanup/cover_sweep.h"

constexpr size_t ENTRY_HEAD_BYTES = 1 + ID_BYTES + sizeof(uint64_t);

void cover_sweep_start(struct core *core)
{
    core->cover_sweep.has_entries = true;
}

bool cover_sweep_add(struct core *core, const struct id *partition, struct slice covers,
                     uint64_t purged_ms)
{
    struct cover_sweep *queue = &core->cover_sweep;
    const size_t size = ENTRY_HEAD_BYTES + covers.size;
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == nullptr) {
        return false;
    }
    struct writer entry = writer_of(buffer, size);
    writer_u8(&entry, COVER_SWEEP_FORMAT);
    writer_id(&entry, partition);
    writer_u64(&entry, purged_ms);
    writer_bytes(&entry, covers);
    const struct key_bytes key = local_sequence_key(
        LOCAL_SWEEP, (core->config.start_count << SEQUENCE_COUNT_BITS) + queue->added++);
    queue->has_entries = true;
    queue->batch = core->batch.open;
    return batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&entry));
}
