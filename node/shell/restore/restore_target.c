#include "node/shell/restore/restore_target.h"

#include <inttypes.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/log.h"
#include "node/core/coordinator/records/user_bars.h"
#include "node/core/task/cleanup/erasure_mark.h"
#include "node/shell/restore/restore_bars.h"
#include "node/store/row/erased.h"
#include "node/store/scan/union.h"
#include "ring/document.h"
#include "ring/placement.h"

#define BATCH_BYTES (4u * MIB)
/* How far it is, is told so often. */
#define TOLD_BYTES (UINT64_C(1) << 30)

static void batch_write(struct restore_target *target, bool is_last)
{
    struct engine *engine = target->engine;
    size_t bytes = engine->table->batch_bytes(target->batch);
    if (target->error != COLUMBA_OK || (bytes < BATCH_BYTES && !is_last)) {
        return;
    }
    if (is_last || target->table_bytes >= INGEST_TABLE_MAX_BYTES) {
        engine->table->batch_ingest_end(target->batch);
        target->table_bytes = 0;
    }
    uint64_t told = target->bytes / TOLD_BYTES;
    target->bytes += bytes;
    target->error = engine->table->is_full(engine, bytes)
                        ? ERR_DISK_FULL
                        : engine->table->commit(engine, target->batch, is_last);
    engine->table->batch_clear(target->batch);
    if (target->bytes / TOLD_BYTES > told) {
        log_info(target->options->log, "restoring", "%" PRIu64 " rows, %" PRIu64 " GiB",
                 target->rows, target->bytes / TOLD_BYTES);
    }
}

/* Who was in the old cluster's ring: a new one begins with its configuration, and its nodes would
 * find that they have left. One node of a cluster that goes on is told by the others anyway. */
static bool is_old_ring(const struct restore_target *target, struct slice key)
{
    static const struct id ring = DOCUMENT_REGISTER;
    struct row_key row;
    return !target->options->rebuilds && row_key_decode(key, &row) &&
           id_equal(&row.partition, &ring);
}

void restore_target_write(struct restore_target *target, struct slice key, struct slice row)
{
    const struct topology *topology = restore_ring_topology(target->ring);
    const uint64_t token = bytes_get_u64_be(key.data);
    if (placement_is_used(topology, token) &&
        replica_set_position(placement_range_at(topology, token).replicas, target->self) >= 0) {
        target->engine->table->batch_merge(target->batch, key, row);
        batch_write(target, false);
    }
}

static bool row_restore(void *context, struct slice key, struct slice row)
{
    struct restore_target *target = context;
    arena_reset(&target->changed_row);
    target->error = restore_bars_apply(target->bars, key, &row, &target->changed_row);
    if (target->error == COLUMBA_OK) {
        target->error = erasure_ledger_apply(target->erasures, key, &row, &target->changed_row);
    }
    if (!is_old_ring(target, key)) {
        target->engine->table->batch_ingest(target->batch, key, row);
        target->rows++;
        target->table_bytes += key.size + row.size;
        batch_write(target, false);
    }
    return target->error == COLUMBA_OK;
}

void restore_target_mark_erasures(struct restore_target *target)
{
    const struct topology *topology = restore_ring_topology(target->ring);
    size_t unmarked = 0;
    /* Tombstones in its range would keep the last table out of the last level. */
    target->engine->table->batch_ingest_end(target->batch);
    for (size_t i = 0; i < target->erasures->count; i++) {
        struct small_row marks[ERASURE_MARKS_MAX];
        const size_t count = erasure_marks(&target->erasures->all[i], marks);
        unmarked += !placement_is_used(topology, bytes_get_u64_be(marks[0].key.bytes));
        for (size_t k = 0; k < count; k++) {
            restore_target_write(target, key_slice(&marks[k].key), small_row_slice(&marks[k]));
        }
    }
    if (unmarked > 0) {
        log_warning(target->options->log, "restoring",
                    "%zu erasures belong to keyspaces that this backup lacks: if you create those "
                    "again, repeat the erasures before you import into them",
                    unmarked);
    }
}

static void bar_write(struct restore_target *target, struct slice key, struct slice row)
{
    arena_reset(&target->changed_row);
    if (target->error == COLUMBA_OK) {
        target->error = erasure_ledger_apply(target->erasures, key, &row, &target->changed_row);
    }
    restore_target_write(target, key, row);
}

void restore_target_repeat_bars(struct restore_target *target)
{
    arena_init(&target->changed_row, memory_system(), BATCH_BYTES);
    for (size_t i = 0; i < target->bars->count && target->error == COLUMBA_OK; i++) {
        const struct bar *bar = &target->bars->all[i];
        struct small_row companion;
        bar_write(target, key_slice(&bar->key), bar_row(bar));
        if (bar_companion_make(key_slice(&bar->key), bar_row(bar), &companion)) {
            bar_write(target, key_slice(&companion.key), small_row_slice(&companion));
        }
    }
    arena_clear(&target->changed_row);
}

enum columba_error restore_target_merge(struct restore_target *target,
                                        const struct restore_range *range,
                                        struct engine *const *engines, size_t count)
{
    const struct key_bytes begin = tokens_begin_key(range->first);
    const struct key_bytes end = tokens_end_key(range->last);
    const struct union_scan scan = {.engines = engines,
                                    .count = count,
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .visit = row_restore,
                                    .context = target};
    arena_init(&target->changed_row, memory_system(), BATCH_BYTES);
    enum columba_error error = union_run(memory_system(), &scan);
    arena_clear(&target->changed_row);
    return error == COLUMBA_OK ? target->error : error;
}

void restore_target_put(struct restore_target *target, struct slice key, struct slice value)
{
    target->engine->table->batch_put(target->batch, key, value);
    batch_write(target, false);
}

enum columba_error restore_target_begin(struct restore_target *target)
{
    COLUMBA_ASSERT(target->batch == NULL);
    target->batch = target->engine->table->batch_create(target->engine);
    return target->batch == NULL ? ERR_NO_MEMORY : COLUMBA_OK;
}

enum columba_error restore_target_end(struct restore_target *target, enum columba_error error)
{
    struct engine *engine = target->engine;
    COLUMBA_ASSERT(target->batch != NULL);
    if (error == COLUMBA_OK) {
        batch_write(target, true);
        error = target->error;
    }
    engine->table->batch_destroy(target->batch);
    target->batch = NULL;
    return error == COLUMBA_OK ? engine->table->flush(engine) : error;
}
