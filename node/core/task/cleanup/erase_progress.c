/*
 * LOCAL_META "erase batch"     [format u8][incarnation u64] stage [flags u8][token u64]
 *                              [compacted count u32] taken ([first u64][last u64])*
 * LOCAL_META "erase subjects"  ([subject 16][scope u8])*, ascending
 *
 * Only format 2 has `taken`, a note's 25 bytes, and the row of subjects.
 */
#include "node/core/task/cleanup/erase_progress.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase_batch.h"

#define ROW_NAME "erase batch"
#define SUBJECTS_NAME "erase subjects"
#define SAVED_MAX_BYTES (22U + ERASE_STAGE_BYTES + KEY_PREFIX_BYTES + 16U * TOKEN_RANGES_MAX)
/* Several full batches, because concurrent submissions may count as one. */
#define LOADED_MAX_BYTES ((size_t)64 << 20)

_Static_assert(sizeof(struct erasure) == ID_BYTES + 1, "the subjects are saved as they are");

enum { HAS_FOUND = 1, IS_SWEPT = 2, IS_COMPACTED = 4 };

static bool progress_decode(const struct core *core, struct erase_batch *batch, struct reader *row)
{
    struct token_ranges *held = &batch->pass.held;
    const uint8_t format = reader_u8(row);
    if (format < ERASE_BATCH_FORMAT_WITHOUT_NOTES || format > ERASE_BATCH_FORMAT ||
        reader_u64(row) != core->config.log_incarnation) {
        return false;
    }
    batch->notes.is_on = format == ERASE_BATCH_FORMAT;
    batch->round = erase_stage_decode(row);
    const uint8_t flags = reader_u8(row);
    batch->pass.sweep.has_found = (flags & HAS_FOUND) != 0;
    batch->pass.is_scanned = (flags & IS_SWEPT) != 0;
    batch->pass.state = batch->pass.is_scanned ? PASS_DONE : PASS_NEW;
    batch->is_compacted = (flags & IS_COMPACTED) != 0;
    batch->pass.token = reader_u64(row);
    batch->compacted_count = reader_u32(row);
    for (unsigned i = 0; batch->notes.is_on && i < KEY_PREFIX_BYTES; i++) {
        batch->notes.taken.prefix[i] = reader_u8(row);
    }
    for (held->count = 0; held->count < TOKEN_RANGES_MAX && reader_left(row) > 0; held->count++) {
        held->all[held->count].first = reader_u64(row);
        held->all[held->count].last = reader_u64(row);
    }
    return reader_is_done(row);
}

static enum columba_error subjects_decode(struct core *core, struct erase_batch *batch,
                                          struct slice row)
{
    if (row.size == 0 || row.size % sizeof(struct erasure) != 0) {
        return ERR_CORRUPT;
    }
    batch->subjects = memory_allocate(core->memory, row.size);
    if (batch->subjects == NULL) {
        return ERR_NO_MEMORY;
    }
    memcpy(batch->subjects, row.data, row.size);
    batch->capacity = row.size / sizeof(struct erasure);
    batch->pass.sweep.set = (struct erasures){batch->subjects, batch->capacity};
    batch->has_subjects = true;
    return COLUMBA_OK;
}

static enum columba_error row_get(struct engine *engine, const char *name, struct arena *arena,
                                  struct slice *out_row)
{
    const struct key_bytes key = local_meta_key(name);
    return engine->table->get(engine, SPACE_LOCAL, TIER_ALL, key_slice(&key), arena, out_row);
}

/* ERR_NOT_FOUND: nothing is saved. Any other error: what is saved cannot be used. */
static enum columba_error rows_load(struct core *core, struct engine *engine, struct arena *arena)
{
    struct erase_batch *batch = core->erase.batch;
    struct slice row;
    const enum columba_error error = row_get(engine, ROW_NAME, arena, &row);
    if (error != COLUMBA_OK) {
        return error;
    }
    struct reader reader = reader_of(row);
    if (core->is_rebuilding || !progress_decode(core, batch, &reader)) {
        return ERR_INVALID;
    }
    if (!batch->notes.is_on) {
        return COLUMBA_OK;
    }
    const enum columba_error subjects_error = row_get(engine, SUBJECTS_NAME, arena, &row);
    if (subjects_error != COLUMBA_OK) {
        return subjects_error == ERR_NOT_FOUND ? ERR_CORRUPT : subjects_error;
    }
    return subjects_decode(core, batch, row);
}

/* Durably, before this core writes a row without a note. */
static enum columba_error rows_discard(struct engine *engine)
{
    const struct key_bytes progress = local_meta_key(ROW_NAME);
    const struct key_bytes subjects = local_meta_key(SUBJECTS_NAME);
    struct engine_batch *removal = engine->table->batch_create(engine);
    if (removal == NULL) {
        return ERR_NO_MEMORY;
    }
    engine->table->batch_remove(removal, key_slice(&progress));
    engine->table->batch_remove(removal, key_slice(&subjects));
    const enum columba_error error = engine->table->commit(engine, removal, true);
    engine->table->batch_destroy(removal);
    return error;
}

enum columba_error erase_progress_load(struct core *core, struct engine *engine)
{
    struct arena arena;
    arena_init(&arena, core->memory, LOADED_MAX_BYTES);
    const enum columba_error error = rows_load(core, engine, &arena);
    arena_clear(&arena);
    if (error == COLUMBA_OK || error == ERR_NOT_FOUND) {
        return COLUMBA_OK;
    }
    COLUMBA_ASSERT(core->erase.batch->subjects == NULL);
    memset(core->erase.batch, 0, sizeof(*core->erase.batch));
    return error == ERR_IO ? error : rows_discard(engine);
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
    writer_u8(&row, batch->notes.is_on ? ERASE_BATCH_FORMAT : ERASE_BATCH_FORMAT_WITHOUT_NOTES);
    writer_u64(&row, core->config.log_incarnation);
    erase_stage_encode(&row, &batch->round);
    writer_u8(&row, (uint8_t)((pass->sweep.has_found ? HAS_FOUND : 0) |
                              (pass->is_scanned ? IS_SWEPT : 0) |
                              (batch->is_compacted ? IS_COMPACTED : 0)));
    writer_u64(&row, pass->token);
    writer_u32(&row, batch->compacted_count);
    if (batch->notes.is_on) {
        writer_bytes(&row, slice_of(batch->notes.taken.prefix, KEY_PREFIX_BYTES));
    }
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

bool erase_progress_save(struct core *core, struct op *op)
{
    struct erase_batch *batch = core->erase.batch;
    if (core->mode != NODE_SERVING || !batch_has_room(&core->batch) || !progress_put(core, batch)) {
        erase_op_end(core, op, &batch->pass.sweep, ERR_OVERLOADED);
        return false;
    }
    batch->is_finding_saved = batch->pass.sweep.has_found;
    batch->save_due_ms = UINT64_MAX;
    batch_wait_op(&core->batch, op, saved);
    return true;
}

bool erase_progress_save_subjects(struct core *core)
{
    const struct erasures *set = &core->erase.batch->pass.sweep.set;
    const struct key_bytes key = local_meta_key(SUBJECTS_NAME);
    COLUMBA_ASSERT(core->erase.batch->has_subjects && set->count > 0);
    return batch_write(core, EFFECT_PUT, key_slice(&key),
                       slice_of(set->all, set->count * sizeof(*set->all)));
}

bool erase_progress_remove(struct core *core)
{
    const struct key_bytes progress = local_meta_key(ROW_NAME);
    const struct key_bytes subjects = local_meta_key(SUBJECTS_NAME);
    if (core->mode != NODE_SERVING) {
        return false;
    }
    if (!batch_write(core, EFFECT_REMOVE, key_slice(&progress), slice_of(NULL, 0))) {
        return false;
    }
    return batch_write(core, EFFECT_REMOVE, key_slice(&subjects), slice_of(NULL, 0));
}
