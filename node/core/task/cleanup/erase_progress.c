/*
 * LOCAL_META "erase batch"  [format u8][incarnation u64] stage [flags u8][token u64]
 *                           [compacted count u32] ([first u64][last u64])*
 */
#include "node/core/task/cleanup/erase_progress.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase_batch.h"

#define ROW_NAME "erase batch"
#define SAVED_MAX_BYTES (22U + ERASE_STAGE_BYTES + 16U * TOKEN_RANGES_MAX)

enum { HAS_FOUND = 1, IS_SWEPT = 2, IS_COMPACTED = 4 };

static void progress_decode(struct erase_batch *batch, struct reader *row)
{
    struct token_ranges *held = &batch->pass.held;
    const struct erase_stage round = erase_stage_decode(row);
    const uint8_t flags = reader_u8(row);
    batch->pass.sweep.has_found = (flags & HAS_FOUND) != 0;
    batch->pass.state = (flags & IS_SWEPT) != 0 ? PASS_DONE : PASS_NEW;
    batch->is_compacted = (flags & IS_COMPACTED) != 0;
    batch->pass.token = reader_u64(row);
    batch->compacted_count = reader_u32(row);
    for (held->count = 0; held->count < TOKEN_RANGES_MAX && reader_left(row) > 0; held->count++) {
        held->all[held->count].first = reader_u64(row);
        held->all[held->count].last = reader_u64(row);
    }
    if (reader_is_done(row)) {
        batch->round = round;
    } else {
        held->count = 0;
    }
}

static void loaded(struct core *core, struct op *op, const struct event *event)
{
    struct erase_batch *batch = core->erase.batch;
    batch->is_loaded = event->read_done.error == COLUMBA_OK;
    if (batch->is_loaded) {
        struct reader row = erase_saved_reader(event);
        const uint8_t format = reader_u8(&row);
        const uint64_t incarnation = reader_u64(&row);
        if (format == ERASE_BATCH_FORMAT && incarnation == core->config.log_incarnation) {
            progress_decode(batch, &row);
        }
    }
    erase_op_end(core, op, &batch->pass.sweep, event->read_done.error);
}

void erase_progress_load(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(!core->erase.batch->is_loaded);
    op->read_done = loaded;
    if (!erase_saved_request(core, op, ROW_NAME)) {
        erase_op_end(core, op, &core->erase.batch->pass.sweep, ERR_NO_MEMORY);
    }
}

static bool progress_put(struct core *core, const struct erase_batch *batch)
{
    const struct erase_pass *pass = &batch->pass;
    const struct key_bytes key = local_meta_key(ROW_NAME);
    uint8_t *buffer = effects_allocate(&core->effects, SAVED_MAX_BYTES);
    if (buffer == NULL) {
        return false;
    }
    struct writer row = writer_of(buffer, SAVED_MAX_BYTES);
    writer_u8(&row, ERASE_BATCH_FORMAT);
    writer_u64(&row, core->config.log_incarnation);
    erase_stage_encode(&row, &batch->round);
    writer_u8(&row, (uint8_t)((pass->sweep.has_found ? HAS_FOUND : 0) |
                              (pass->state == PASS_DONE ? IS_SWEPT : 0) |
                              (batch->is_compacted ? IS_COMPACTED : 0)));
    writer_u64(&row, pass->token);
    writer_u32(&row, batch->compacted_count);
    for (uint32_t i = 0; i < pass->held.count; i++) {
        writer_u64(&row, pass->held.all[i].first);
        writer_u64(&row, pass->held.all[i].last);
    }
    COLUMBA_ASSERT(!row.failed);
    return batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&row));
}

/* A node whose commit has failed takes no further step. */
static void saved(struct core *core, struct op *op)
{
    erase_op_end(core, op, &core->erase.batch->pass.sweep, op->status.error);
}

void erase_progress_save(struct core *core, struct op *op)
{
    struct erase_batch *batch = core->erase.batch;
    COLUMBA_ASSERT(batch->is_loaded);
    if (!batch_has_room(&core->batch) || !progress_put(core, batch)) {
        erase_op_end(core, op, &batch->pass.sweep, ERR_OVERLOADED);
        return;
    }
    batch->is_finding_saved = batch->pass.sweep.has_found;
    batch->save_due_ms = UINT64_MAX;
    batch_wait_op(&core->batch, op, saved);
}

void erase_progress_discard(struct core *core)
{
    const struct key_bytes key = local_meta_key(ROW_NAME);
    if (!core->erase.batch->is_loaded && core->mode == NODE_SERVING) {
        core->erase.batch->is_loaded =
            batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(NULL, 0));
    }
}
