#include "node/core/machine/write_ring.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

#define ROW_NAME "written"

_Static_assert(WRITE_RING_TOKENS <= TOKEN_SPANS_MAX / 2, "a full set of doubts covers far more");
_Static_assert(WRITE_RING_SLOTS <= UINT8_MAX + 1, "a slot is one byte of the key");

static struct key_bytes slot_key(uint8_t slot)
{
    struct key_bytes key = local_meta_key(ROW_NAME);
    key.bytes[key.size] = slot;
    key.size++;
    return key;
}

void write_ring_add(struct core *core, uint64_t token)
{
    if (!core->repair.uses_scrub || core->cluster.topology->node_count == 1) {
        return;
    }
    struct write_ring *ring = core->repair.write_ring;
    uint8_t *row = ring->rows[ring->count / WRITE_RING_ROW_TOKENS % WRITE_RING_SLOTS];
    bytes_put_u64_be(row + 1 + ring->count % WRITE_RING_ROW_TOKENS * sizeof(token), token);
    ring->count++;
}

void write_ring_batch_close(struct core *core)
{
    struct write_ring *ring = core->repair.write_ring;
    COLUMBA_ASSERT(ring->saved <= ring->count);
    /* A large batch has overwritten its own oldest tokens. */
    ring->saved = MAX(ring->saved, ring->count - MIN(ring->count, WRITE_RING_TOKENS));
    while (ring->saved < ring->count) {
        const uint64_t first = ring->saved - ring->saved % WRITE_RING_ROW_TOKENS;
        const uint64_t tokens = MIN(ring->count - first, WRITE_RING_ROW_TOKENS);
        const uint8_t slot = (uint8_t)(first / WRITE_RING_ROW_TOKENS % WRITE_RING_SLOTS);
        const struct key_bytes key = slot_key(slot);
        ring->rows[slot][0] = WRITE_RING_ROW_FORMAT;
        const struct slice row = slice_of(ring->rows[slot], 1 + tokens * sizeof(uint64_t));
        if (!batch_write(core, EFFECT_PUT, key_slice(&key), row)) {
            return; /* the next batch takes the rest */
        }
        ring->saved = first + tokens;
    }
}

struct load {
    struct core *core;
    bool is_corrupt;
};

static bool row_doubt(void *context, struct slice key, struct slice row)
{
    (void)key;
    struct load *load = context;
    struct reader reader = reader_of(row);
    const uint8_t format = reader_u8(&reader);
    if (format != WRITE_RING_ROW_FORMAT || reader_left(&reader) % sizeof(uint64_t) != 0) {
        load->is_corrupt = true;
        return false;
    }
    while (reader_left(&reader) > 0) {
        const uint64_t token = reader_u64(&reader);
        doubts_add(load->core, load->core->cluster.self, token, token);
    }
    return true;
}

enum columba_error write_ring_doubt(struct core *core, struct engine *engine)
{
    COLUMBA_ASSERT(core->repair.write_ring->count == 0);
    const struct key_bytes begin = slot_key(0);
    struct key_bytes end = slot_key(UINT8_MAX);
    end.bytes[end.size] = 0;
    end.size++;
    struct load load = {.core = core};
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = row_doubt,
                                     .context = &load};
    const enum columba_error error = engine->table->scan(engine, &scan);
    return load.is_corrupt ? ERR_CORRUPT : error;
}
