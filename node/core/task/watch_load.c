#include "node/core/task/watch_load.h"

#include "base/assert.h"
#include "base/cluster_format.h"
#include "node/core/replica/partition_notes.h"
#include "node/core/state.h"
#include "node/store/scan/chunk.h"

constexpr uint32_t STEP_PAUSE_MS = 2;
constexpr uint32_t RETRY_MS = 1000;
/* Of one read: about 64 KiB. */
constexpr uint32_t BITS_PER_READ = 4096;

static void step_end(struct core *core, struct op *op, uint32_t pause_ms)
{
    COLUMBA_ASSERT(core->watch_load.is_running);
    core->watch_load.is_running = false;
    core->watch_load.due_ms = core->now_ms + pause_ms;
    op_end(core, op);
}

static void step_done(struct core *core, struct op *op)
{
    step_end(core, op, STEP_PAUSE_MS * background_slowdown(core, BACKGROUND_BACKFILL));
}

static void bits_received(struct core *core, struct op *op, const struct event *event)
{
    struct watch_load *load = &core->watch_load;
    bool is_sound = event->read_done.error == COLUMBA_OK;
    struct reader reader = reader_of(event->read_done.packed);
    while (is_sound && reader_left(&reader) > 0) {
        const uint32_t bit = row_watch_restore(&core->row_watch, reader_sized(&reader));
        (void)reader_sized(&reader);
        is_sound = bit < WATCH_BITS;
        load->next_bit = is_sound ? bit + 1 : load->next_bit;
    }
    if (!is_sound) {
        step_end(core, op, RETRY_MS);
        return;
    }
    if (!event->read_done.more || load->next_bit == WATCH_BITS) {
        load->state = WATCH_LOAD_POSITION;
    }
    step_done(core, op);
}

/* The last position is the end of all keys. */
static void position_set(struct core *core, struct slice next)
{
    struct watch_load *load = &core->watch_load;
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    COLUMBA_ASSERT(next.size > 0 && next.size <= KEY_MAX_BYTES);
    load->next_key.size = (uint8_t)next.size;
    memcpy(load->next_key.bytes, next.data, next.size);
    load->state = WATCH_LOAD_SCAN;
    core->row_watch.is_complete = slice_compare(next, key_slice(&end)) >= 0;
}

static void position_received(struct core *core, struct op *op, const struct event *event)
{
    if (event->read_done.error != COLUMBA_OK) {
        step_end(core, op, RETRY_MS);
        return;
    }
    const struct key_bytes first = tokens_begin_key(0);
    struct reader reader = reader_of(event->read_done.packed);
    (void)reader_sized(&reader);
    const struct slice stored = reader_sized(&reader);
    const bool is_key = stored.size > 0 && stored.size <= KEY_MAX_BYTES;
    position_set(core, is_key ? stored : key_slice(&first));
    step_done(core, op);
}

/* False: no memory. */
static bool rows_note(struct core *core, struct slice rows)
{
    for (struct reader reader = reader_of(rows); reader_left(&reader) > 0;) {
        const struct slice key = reader_sized(&reader);
        const struct slice row = reader_sized(&reader);
        if (!row_watch_note(core, key, row) || !partition_notes_add(core, key, row)) {
            return false;
        }
    }
    return true;
}

static void chunk_received(struct core *core, struct op *op, const struct event *event)
{
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct key_bytes name = local_meta_key(WATCH_SCAN_NAME);
    struct chunk chunk;
    if (event->read_done.error != COLUMBA_OK || core->mode != NODE_SERVING ||
        !batch_has_room(&core->batch) ||
        !chunk_read(event->read_done.packed, key_slice(&core->watch_load.next_key), key_slice(&end),
                    &chunk)) {
        step_end(core, op, RETRY_MS);
        return;
    }
    struct slice next;
    if (!op_keep(op, chunk.stop.size > 0 ? chunk.stop : key_slice(&end), &next) ||
        !rows_note(core, chunk.rows) || !batch_write(core, EFFECT_PUT, key_slice(&name), next)) {
        step_end(core, op, RETRY_MS);
        return;
    }
    position_set(core, next);
    batch_wait_op(&core->batch, op, step_done);
}

static bool bits_request(struct core *core, struct op *op)
{
    const struct key_bytes begin = row_watch_key(core->watch_load.next_bit);
    const struct key_bytes end = row_watch_key(WATCH_BITS);
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .is_background = true,
                                     .limit_rows = BITS_PER_READ,
                                     .limit_bytes = CHUNK_BYTES_MAX};
    op->read_done = bits_received;
    return effects_read(&core->effects, op_reference(op), &query);
}

static bool chunk_request(struct core *core, struct op *op)
{
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&core->watch_load.next_key),
                                     .end = key_slice(&end),
                                     .is_chunk = true,
                                     .limit_rows = CHUNK_ROWS_MAX,
                                     .limit_bytes = CHUNK_BYTES_MAX};
    op->read_done = chunk_received;
    return effects_read(&core->effects, op_reference(op), &query);
}

/* False: no memory. */
static bool step_begin(struct core *core, struct op *op)
{
    switch (core->watch_load.state) {
    case WATCH_LOAD_BITS:
        return bits_request(core, op);
    case WATCH_LOAD_POSITION:
        op->read_done = position_received;
        return effects_read_meta(&core->effects, op_reference(op), WATCH_SCAN_NAME);
    case WATCH_LOAD_SCAN:
        break;
    }
    return chunk_request(core, op);
}

uint64_t watch_load_due_ms(const struct core *core)
{
    const bool is_wanted = !core->row_watch.is_complete && core->format >= ROW_WATCH_SINCE &&
                           core->row_watch.misses >= WATCH_LOAD_AFTER_MISSES;
    const bool may_run = core->mode == NODE_SERVING && !core->disk_is_full && !core->is_rebuilding;
    return is_wanted && may_run && !core->watch_load.is_running ? core->watch_load.due_ms
                                                                : UINT64_MAX;
}

void watch_load_tick(struct core *core)
{
    struct watch_load *load = &core->watch_load;
    if (core->now_ms < watch_load_due_ms(core)) {
        return;
    }
    struct op *op = op_begin_coordinated(core);
    load->due_ms = core->now_ms + RETRY_MS;
    load->is_running = op != nullptr;
    if (op != nullptr && !step_begin(core, op)) {
        step_end(core, op, RETRY_MS);
    }
}
