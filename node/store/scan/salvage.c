#include "node/store/scan/salvage.h"

#include "base/limits.h"
#include "node/store/row/key.h"
#include "node/store/scan/chunk.h"

#define BATCH_BYTES (4u * MIB)

struct salvaging {
    const struct salvage *salvage;
    struct engine_batch *batch;
    enum engine_space space;
    struct salvaged salvaged;
    enum columba_error error;
};

static void loss_take(void *context, const char *text)
{
    struct salvaging *salvaging = context;
    salvaging->salvaged.places++;
    salvaging->salvage->lost(salvaging->salvage->context, text);
}

static void batch_write(struct salvaging *salvaging, bool is_last)
{
    struct engine *fresh = salvaging->salvage->fresh;
    size_t bytes = fresh->table->batch_bytes(salvaging->batch);
    if (salvaging->error != COLUMBA_OK || (bytes < BATCH_BYTES && !is_last)) {
        return;
    }
    salvaging->error = fresh->table->is_full(fresh, bytes)
                           ? ERR_DISK_FULL
                           : fresh->table->commit(fresh, salvaging->batch, is_last);
    fresh->table->batch_clear(salvaging->batch);
}

/* They would claim that lost rows need not be streamed again, and that no watch was lost. */
static bool is_checkpoint(struct slice key)
{
    const struct key_bytes streaming = local_meta_key(STREAMING_CHECKPOINT_NAME);
    const struct key_bytes watch = local_meta_key(WATCH_SCAN_NAME);
    return slice_equal(key, key_slice(&streaming)) || slice_equal(key, key_slice(&watch));
}

static bool row_take(void *context, struct slice key, struct slice value)
{
    struct salvaging *salvaging = context;
    struct engine *fresh = salvaging->salvage->fresh;
    if (salvaging->space == SPACE_ROWS) {
        fresh->table->batch_merge(salvaging->batch, key, value);
    } else if (!is_checkpoint(key)) {
        fresh->table->batch_put(salvaging->batch, key, value);
    }
    salvaging->salvaged.rows++;
    batch_write(salvaging, false);
    return salvaging->error == COLUMBA_OK;
}

static void space_copy(struct salvaging *salvaging, enum engine_space space)
{
    static const uint8_t begin[1] = {0};
    uint8_t end[KEY_MAX_BYTES];
    struct engine *damaged = salvaging->salvage->damaged;
    memset(end, 0xff, sizeof end);
    salvaging->space = space;
    const struct engine_scan scan = {.space = space,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(begin, sizeof begin),
                                     .end = slice_of(end, sizeof end),
                                     .visit = row_take,
                                     .context = salvaging,
                                     .damaged = loss_take};
    enum columba_error error = damaged->table->scan(damaged, &scan);
    salvaging->error = salvaging->error == COLUMBA_OK ? error : salvaging->error;
}

enum columba_error salvage_run(const struct salvage *salvage, struct salvaged *out_salvaged)
{
    struct engine *fresh = salvage->fresh;
    struct salvaging salvaging = {.salvage = salvage, .batch = fresh->table->batch_create(fresh)};
    if (salvaging.batch == NULL) {
        return ERR_NO_MEMORY;
    }
    space_copy(&salvaging, SPACE_ROWS);
    space_copy(&salvaging, SPACE_LOCAL);
    batch_write(&salvaging, true);
    fresh->table->batch_destroy(salvaging.batch);
    *out_salvaged = salvaging.salvaged;
    return salvaging.error == COLUMBA_OK ? fresh->table->flush(fresh) : salvaging.error;
}
