#include "node/core/task/repair/write_ring.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/store/row/key.h"

#define ROW_NAME "written"

_Static_assert(WRITE_RING_TOKENS <= TOKEN_SPANS_MAX / 2, "a full set of doubts covers far more");
_Static_assert(WRITE_RING_TOKENS == DOUBTS_RECENT_MAX, "the rows mirror the tokens in memory");
_Static_assert(WRITE_RING_SLOTS <= UINT8_MAX + 1, "a slot is one byte of the key");

static struct key_bytes slot_key(uint8_t slot)
{
    struct key_bytes key = local_meta_key(ROW_NAME);
    key.bytes[key.size] = slot;
    key.size++;
    return key;
}

static const struct recent_tokens *recent_of(const struct core *core)
{
    return &core->repair.doubts->recent[core->cluster.self];
}

/* A lost coordinator settles nothing, and this node doubts its writes only after a pause. */
static bool has_displaced_writes_of(const struct core *core, uint16_t node)
{
    const struct scrub_peer *peer = &core->repair.scrub->peers[node];
    const struct recent_tokens *its = &core->repair.doubts->recent[node];
    const bool is_lost = peer->seen_ms != 0 && !peer->is_confirmed && !peer->has_stopped;
    return is_lost && recent_tokens_used_ms(its) > its->settled_ms &&
           recent_of(core)->displaced_ms > its->settled_ms;
}

bool write_ring_is_complete(const struct core *core)
{
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        if (has_displaced_writes_of(core, node)) {
            return false;
        }
    }
    return !recent_tokens_have_overflowed(recent_of(core));
}

bool write_ring_displaces(const struct core *core)
{
    return recent_of(core)->count > roundup(core->repair.ring_saved, WRITE_RING_TOKENS / 2);
}

/* The tokens from `first` to before `end`. False: no memory. */
static bool row_put(struct core *core, uint64_t first, uint64_t end)
{
    const size_t size = 1 + (end - first) * sizeof(uint64_t);
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL) {
        return false;
    }
    struct writer row = writer_of(buffer, size);
    writer_u8(&row, WRITE_RING_ROW_FORMAT);
    for (uint64_t number = first; number < end; number++) {
        writer_u64(&row, recent_tokens_get(recent_of(core), number));
    }
    const struct key_bytes key =
        slot_key((uint8_t)(first / WRITE_RING_ROW_TOKENS % WRITE_RING_SLOTS));
    return batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&row));
}

void write_ring_batch_close(struct core *core)
{
    struct repair *repair = &core->repair;
    const uint64_t count = recent_of(core)->count;
    COLUMBA_ASSERT(repair->ring_saved <= count);
    /* A large batch has overwritten its own oldest rows, which is an overflow. */
    const uint64_t rows_end = roundup(count, WRITE_RING_ROW_TOKENS);
    repair->ring_saved = MAX(repair->ring_saved, rows_end - MIN(rows_end, WRITE_RING_TOKENS));
    while (repair->ring_saved < count) {
        const uint64_t first = repair->ring_saved - repair->ring_saved % WRITE_RING_ROW_TOKENS;
        const uint64_t end = MIN(count, first + WRITE_RING_ROW_TOKENS);
        if (!row_put(core, first, end)) {
            return; /* the next batch takes the rest */
        }
        repair->ring_saved = end;
    }
}

void write_ring_empty(struct core *core)
{
    COLUMBA_ASSERT(!core->repair.doubts->has_unsaved);
    for (unsigned slot = 0; slot < WRITE_RING_SLOTS; slot++) {
        const struct key_bytes key = slot_key((uint8_t)slot);
        if (!batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(nullptr, 0))) {
            return; /* what is left only adds needless doubts */
        }
    }
    core->repair.ring_saved = 0;
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        struct recent_tokens *recent = &core->repair.doubts->recent[node];
        recent_tokens_reset(recent);
        recent_tokens_settle(recent, core->now_ms);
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
    COLUMBA_ASSERT(recent_of(core)->count == 0);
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
