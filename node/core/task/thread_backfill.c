#include "node/core/task/thread_backfill.h"

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/thread_index.h"
#include "node/core/state.h"
#include "node/store/scan/chunk.h"

/* Holds the next key to scan; the end of all keys once the scan is complete. */
#define POSITION_NAME "thread index"
#define CHUNK_PAUSE_MS 2U
#define RETRY_MS 1000U

void thread_backfill_start(struct core *core)
{
    COLUMBA_ASSERT(core->thread_backfill.state == BACKFILL_UNWANTED);
    core->thread_backfill.state = BACKFILL_LOADING;
}

static void step_end(struct core *core, struct op *op, uint32_t pause_ms)
{
    COLUMBA_ASSERT(core->thread_backfill.is_running);
    core->thread_backfill.is_running = false;
    core->thread_backfill.due_ms = core->now_ms + pause_ms;
    op_end(core, op);
}

static void step_done(struct core *core, struct op *op)
{
    step_end(core, op, CHUNK_PAUSE_MS * background_slowdown(core, BACKGROUND_BACKFILL));
}

static void position_set(struct thread_backfill *backfill, struct slice next)
{
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    COLUMBA_ASSERT(next.size > 0 && next.size <= KEY_MAX_BYTES);
    backfill->next.size = (uint8_t)next.size;
    memcpy(backfill->next.bytes, next.data, next.size);
    backfill->state = slice_compare(next, key_slice(&end)) < 0 ? BACKFILL_SCANNING : BACKFILL_DONE;
}

static void position_read(struct core *core, struct op *op, const struct event *event)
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
    position_set(&core->thread_backfill, is_key ? stored : key_slice(&first));
    step_done(core, op);
}

/* A row that only awaits cleanup gets no entry, which might outlive it. False: no memory. */
static bool rows_index(struct core *core, struct slice rows)
{
    for (struct reader reader = reader_of(rows); reader_left(&reader) > 0;) {
        const struct slice key = reader_sized(&reader);
        const struct slice row = reader_sized(&reader);
        struct row_key decoded;
        struct partition partition;
        if (row_key_decode(key, &decoded) &&
            partition_of_key(&core->cluster, &decoded, &partition) &&
            partition_is_here(&core->cluster, &partition) && !thread_index_add(core, key, row)) {
            return false;
        }
    }
    return true;
}

static void chunk_found(struct core *core, struct op *op, const struct event *event)
{
    struct thread_backfill *backfill = &core->thread_backfill;
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct key_bytes name = local_meta_key(POSITION_NAME);
    struct chunk chunk;
    struct slice next;
    if (event->read_done.error != COLUMBA_OK || core->mode != NODE_SERVING ||
        !batch_has_room(&core->batch) ||
        !chunk_read(event->read_done.packed, key_slice(&backfill->next), key_slice(&end), &chunk) ||
        !rows_index(core, chunk.rows) ||
        !op_keep(op, chunk.stop.size > 0 ? chunk.stop : key_slice(&end), &next) ||
        !batch_write(core, EFFECT_PUT, key_slice(&name), next)) {
        step_end(core, op, RETRY_MS);
        return;
    }
    position_set(backfill, next);
    batch_wait_op(&core->batch, op, step_done);
}

static bool position_ask(struct core *core, struct op *op)
{
    op->read_done = position_read;
    return effects_read_meta(&core->effects, op_reference(op), POSITION_NAME);
}

static bool chunk_ask(struct core *core, struct op *op)
{
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&core->thread_backfill.next),
                                     .end = key_slice(&end),
                                     .is_chunk = true,
                                     .limit_rows = CHUNK_ROWS_MAX,
                                     .limit_bytes = CHUNK_BYTES_MAX};
    op->read_done = chunk_found;
    return effects_read(&core->effects, op_reference(op), &query);
}

uint64_t thread_backfill_due_ms(const struct core *core)
{
    const struct thread_backfill *backfill = &core->thread_backfill;
    const bool is_wanted =
        backfill->state == BACKFILL_LOADING || backfill->state == BACKFILL_SCANNING;
    const bool may_run = core->mode == NODE_SERVING && !core->disk_is_full;
    return is_wanted && may_run && !backfill->is_running ? backfill->due_ms : UINT64_MAX;
}

void thread_backfill_tick(struct core *core)
{
    struct thread_backfill *backfill = &core->thread_backfill;
    if (core->now_ms < thread_backfill_due_ms(core)) {
        return;
    }
    struct op *op = op_begin_coordinated(core);
    backfill->due_ms = core->now_ms + RETRY_MS;
    backfill->is_running = op != NULL;
    if (op != NULL && !(backfill->state == BACKFILL_LOADING ? position_ask : chunk_ask)(core, op)) {
        step_end(core, op, RETRY_MS);
    }
}
