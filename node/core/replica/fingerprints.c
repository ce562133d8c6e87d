#include "node/core/replica/fingerprints.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/state.h"
#include "node/store/scan/fingerprint_scan.h"

#define SWEEP_STEP_BYTES (1u * MIB)
/* A seek in every table costs about as much as scanning this much. */
#define SEEK_BYTES (UINT64_C(32) * KIB)
/* Single scans never end while the conversations outnumber the cache, so they get less. */
#define SINGLE_RATE_DIVISOR 32u
#define RETRY_MS 1000u

struct pending_scan {
    struct id key;
    uint64_t durable;
    uint64_t begun_ms;
    uint64_t bytes_per_s;
};

static bool is_in_use(const struct core *core)
{
    return core->fingerprints.has_key && core->config.fingerprint_bytes_per_s > 0;
}

static uint64_t last_write(const struct core *core, const struct id *conversation)
{
    const uint64_t noted = last_writes_get(&core->last_writes, conversation,
                                           LAST_WRITES_FINGERPRINT, LAST_WRITES_FINGERPRINT);
    return MAX(noted, core->fingerprints.keyed_batch);
}

static void forget_written_from(struct core *core, uint64_t batch)
{
    const struct version_cache *cache = &core->versions;
    for (uint32_t i = 0; i < cache->sets * VERSION_CACHE_WAYS; i++) {
        if (last_write(core, &cache->slots[i].conversation) >= batch) {
            cache->slots[i].fingerprint = FINGERPRINT_UNKNOWN;
        }
    }
}

void fingerprints_restart(struct core *core)
{
    struct fingerprints *state = &core->fingerprints;
    if (state->changed_batch > core->batch.durable) {
        forget_written_from(core, core->batch.durable + 1);
    }
    state->keyed_batch = 0;
    state->changed_batch = 0;
    state->is_scanning = false;
}

static void key_adopt(struct core *core, const struct id *key)
{
    struct fingerprints *state = &core->fingerprints;
    COLUMBA_ASSERT(!id_is_zero(key));
    if (state->has_key) {
        forget_written_from(core, 0);
    }
    /* Writes without a key were not noted, so any conversation may be in the last batch. */
    state->keyed_batch = core->batch.open - (core->batch.has_writes ? 0 : 1);
    state->key = *key;
    state->has_key = true;
    state->sweep = tokens_begin_key(0);
    state->swept = 0;
    state->swept_bytes = 0;
}

struct id fingerprints_key_obtain(struct core *core)
{
    struct id key = {{0}};
    if (core->config.fingerprint_bytes_per_s == 0) {
        return key;
    }
    if (!is_in_use(core) &&
        core->counters.history_cache_misses >= core->config.fingerprint_after_misses) {
        bytes_put_u64_be(key.bytes, core->unix_ms);
        bytes_put_u64_be(key.bytes + sizeof(uint64_t), core->config.fingerprint_secret);
        key_adopt(core, &key);
    }
    return core->fingerprints.key;
}

uint64_t fingerprints_get(struct core *core, const struct id *conversation, uint64_t durable)
{
    if (!is_in_use(core) || last_write(core, conversation) > durable) {
        return FINGERPRINT_UNKNOWN;
    }
    const struct version_slot *slot = version_cache_find(&core->versions, conversation);
    return slot == NULL ? FINGERPRINT_UNKNOWN : slot->fingerprint;
}

void fingerprints_write(struct core *core, struct slice key, struct slice row)
{
    const uint8_t table = row_key_table(key);
    if (!fingerprint_covers_table(table) || (row.size > 0 && !fingerprint_covers_row(table, row))) {
        return;
    }
    const struct id conversation = row_key_partition(key);
    struct version_slot *slot = version_cache_find(&core->versions, &conversation);
    last_writes_note_table(&core->last_writes, conversation.bytes, LAST_WRITES_FINGERPRINT,
                           core->batch.open);
    core->fingerprints.changed_batch = core->batch.open;
    if (slot != NULL && row.size == 0) {
        slot->fingerprint = FINGERPRINT_UNKNOWN;
    } else if (slot != NULL && fingerprint_is_sum(slot->fingerprint)) {
        slot->fingerprint =
            fingerprint_add_row(slot->fingerprint, &core->fingerprints.key, key, row);
    }
}

static void conversation_take(struct core *core, const struct scanned_conversation *scanned,
                              uint64_t durable)
{
    version_cache_put(&core->versions, &core->last_writes, &scanned->id,
                      scanned->membership_version, durable);
    struct version_slot *slot = version_cache_find(&core->versions, &scanned->id);
    const bool is_current = last_write(core, &scanned->id) <= durable;
    if (slot != NULL && (is_current || scanned->fingerprint == FINGERPRINT_TOO_LONG)) {
        slot->fingerprint = scanned->fingerprint;
    }
}

static void chunk_take(struct core *core, const struct pending_scan *scan, struct slice result)
{
    struct fingerprints *state = &core->fingerprints;
    struct fingerprint_chunk chunk;
    COLUMBA_ASSERT(result.size > 0 && result.size <= sizeof chunk);
    memcpy(&chunk, result.data, result.size);
    for (uint32_t i = 0; i < chunk.count; i++) {
        version_cache_expect(&core->versions, &chunk.conversations[i].id);
    }
    for (uint32_t i = 0; i < chunk.count; i++) {
        conversation_take(core, &chunk.conversations[i], scan->durable);
    }
    core->counters.fingerprint_scans += chunk.count;
    uint64_t cost = chunk.bytes_read + SEEK_BYTES;
    if (state->sweep.size == 0) {
        cost *= SINGLE_RATE_DIVISOR;
    } else {
        state->swept += chunk.count;
        state->swept_bytes += cost;
        const bool is_over = state->swept >= core->config.versions_cached ||
                             state->swept_bytes >= FINGERPRINT_SWEEP_MAX_BYTES;
        state->sweep = is_over ? (struct key_bytes){0} : chunk.next;
    }
    cost *= background_slowdown(core, BACKGROUND_FINGERPRINTS);
    state->pacer = pacer_at(scan->begun_ms);
    pacer_charge(&state->pacer, scan->begun_ms, cost, scan->bytes_per_s);
}

static void scan_done(struct core *core, struct op *op, const struct event *event)
{
    const struct pending_scan *scan = op->request;
    struct fingerprints *state = &core->fingerprints;
    COLUMBA_ASSERT(state->is_scanning);
    state->is_scanning = false;
    if (event->read_done.error == ERR_CORRUPT) {
        state->sweep.size = 0; /* it cannot get past; single scans reach the rest */
    } else if (event->read_done.error == COLUMBA_OK && id_equal(&scan->key, &state->key)) {
        chunk_take(core, scan, event->read_done.packed);
    }
    op_end(core, op);
}

static uint64_t scan_due_ms(const struct core *core)
{
    const struct fingerprints *state = &core->fingerprints;
    const bool may_scan = is_in_use(core) && !state->is_scanning && core->mode == NODE_SERVING &&
                          core->batch.durable >= state->keyed_batch;
    return may_scan ? pacer_due_ms(&state->pacer) : UINT64_MAX;
}

static void scan_start(struct core *core, struct key_bytes begin, struct key_bytes end)
{
    struct fingerprints *state = &core->fingerprints;
    COLUMBA_ASSERT(scan_due_ms(core) <= core->now_ms);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .is_background = true,
                                     .fingerprint_key = state->key,
                                     .limit_rows = FINGERPRINT_SCAN_CONVERSATIONS,
                                     .limit_bytes = SWEEP_STEP_BYTES};
    state->pacer = pacer_at(core->now_ms + RETRY_MS);
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    struct pending_scan *scan = op_allocate(op, sizeof *scan);
    if (scan == NULL || !effects_read(&core->effects, op_reference(op), &query)) {
        op_end(core, op);
        return;
    }
    *scan = (struct pending_scan){.key = state->key,
                                  .durable = core->batch.durable,
                                  .begun_ms = core->now_ms,
                                  .bytes_per_s = core->config.fingerprint_bytes_per_s};
    op->request = scan;
    op->read_done = scan_done;
    state->is_scanning = true;
}

void fingerprints_asked(struct core *core, const struct message_read *query, uint64_t token)
{
    const struct fingerprints *state = &core->fingerprints;
    if (core->config.fingerprint_bytes_per_s == 0) {
        return;
    }
    if (!is_in_use(core) || id_compare(&query->fingerprint_key, &state->key) < 0) {
        key_adopt(core, &query->fingerprint_key);
    }
    struct version_slot *slot = version_cache_find(&core->versions, &query->partition);
    if (slot != NULL && slot->fingerprint != FINGERPRINT_UNKNOWN) {
        if ((query->flags & READ_FINGERPRINTS_DIFFERED) != 0) {
            slot->fingerprint = FINGERPRINT_UNKNOWN;
        }
    } else if (state->sweep.size == 0 && scan_due_ms(core) <= core->now_ms) {
        struct row_key key = {
            .token = token, .partition = query->partition, .table = TABLE_CONVERSATION};
        const struct key_bytes begin = row_key_encode(&key);
        key.table = TABLE_MESSAGE + 1;
        scan_start(core, begin, row_key_encode(&key));
    }
}

uint64_t fingerprints_due_ms(const struct core *core)
{
    return core->fingerprints.sweep.size == 0 ? UINT64_MAX : scan_due_ms(core);
}

void fingerprints_tick(struct core *core)
{
    if (fingerprints_due_ms(core) <= core->now_ms) {
        scan_start(core, core->fingerprints.sweep, tokens_end_key(UINT64_MAX));
    }
}
