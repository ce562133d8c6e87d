#include "node/core/task/repair/scrub_row.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/core/task/repair/write_ring.h"

#define ROW_NAME "repair"
#define HEAD_BYTES ((size_t)40)
#define NODE_BYTES ((size_t)ID_BYTES + 21)
#define DOUBT_BYTES ((size_t)16)
#define RANGE_BYTES ((size_t)64)
#define PASS_BYTES ((size_t)34) /* without its cursor */

enum {
    ROW_IS_CLEAN = 1,
    ROW_SYNCS_PERIODICALLY = 2,
    ROW_ORDER_HAS_DOUBTS = 4,
    ROW_HAS_WRITE_RING = 8
};
enum { NODE_HOLDS_HINTS = 1, NODE_WAS_UP = 2, NODE_IS_FULL = 4 };

/* ---- saving ---- */

static size_t row_bytes_max(const struct core *core)
{
    const struct scrub *scrub = core->repair.scrub;
    size_t size = HEAD_BYTES + core->cluster.topology->node_count * NODE_BYTES +
                  (core->repair.doubts->spans.count + SCRUB_WORKERS) * DOUBT_BYTES;
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        size += scrub->peers[node].sent_doubts.size;
    }
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        const struct scrub_range *range = &scrub->ranges[i];
        size +=
            RANGE_BYTES + 2 * PASS_BYTES + range->routine.cursor.size + range->order.cursor.size;
    }
    return size;
}

static void doubts_write(const struct core *core, uint16_t node, struct writer *writer)
{
    const struct token_spans *spans = &core->repair.doubts->spans;
    const struct scrub_pass *running[SCRUB_WORKERS];
    uint32_t running_count = 0;
    for (unsigned i = 0; node == core->cluster.self && i < SCRUB_WORKERS; i++) {
        const struct scrub_worker *worker = core->repair.scrub->lanes[LANE_DOUBT].workers[i];
        if (worker != NULL && !worker->is_finished) {
            running[running_count] = worker->pass;
            running_count++;
        }
    }
    const uint32_t begin = token_spans_find(spans, node, 0);
    const uint32_t count = token_spans_count(spans, node);
    const struct slice sent = core->repair.scrub->peers[node].sent_doubts;
    COLUMBA_ASSERT(sent.size % DOUBT_BYTES == 0);
    writer_u32(writer, count + running_count + (uint32_t)(sent.size / DOUBT_BYTES));
    writer_bytes(writer, sent);
    for (uint32_t i = begin; i < begin + count; i++) {
        writer_u64(writer, spans->all[i].first);
        writer_u64(writer, spans->all[i].last);
    }
    for (uint32_t i = 0; i < running_count; i++) {
        writer_u64(writer, scrub_pass_token(running[i]));
        writer_u64(writer, running[i]->last);
    }
}

static void node_write(const struct core *core, uint16_t node, struct writer *writer)
{
    const struct scrub_peer *peer = &core->repair.scrub->peers[node];
    const bool is_up = core->cluster.peers[node].state == PEER_UP;
    writer_id(writer, cluster_host_id(&core->cluster, node));
    writer_u64(writer, peer->epoch);
    writer_u64(writer, peer->crashed_start);
    writer_u8(writer, (uint8_t)((peer->holds_hints ? NODE_HOLDS_HINTS : 0) |
                                (is_up ? NODE_WAS_UP : 0) | (peer->is_full ? NODE_IS_FULL : 0)));
    doubts_write(core, node, writer);
}

static void pass_write(const struct scrub_pass *pass, struct writer *writer)
{
    writer_sized(writer, key_slice(&pass->cursor));
    if (pass->cursor.size > 0) {
        writer_u64(writer, pass->first);
        writer_u64(writer, pass->last);
        writer_u64(writer, pass->tables);
        writer_u64(writer, pass->begun_ms);
    }
}

static void range_write(const struct core *core, const struct scrub_range *range,
                        struct writer *writer)
{
    writer_u64(writer, range->first);
    writer_u64(writer, range->last);
    writer_u64(writer, scrub_range_binding(core, range));
    writer_u64(writer, range->through_ms);
    writer_u64(writer, range->unknown_since_ms);
    writer_u64(writer, range->partial_ms);
    writer_u64(writer, range->bytes);
    writer_u64(writer, range->pass_bytes);
    pass_write(&range->routine, writer);
    pass_write(&range->order, writer);
}

bool scrub_save(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    const bool trusts_ring = write_ring_is_complete(core);
    const size_t size = row_bytes_max(core);
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL) {
        return false;
    }
    struct writer writer = writer_of(buffer, size);
    writer_u8(&writer, SCRUB_ROW_FORMAT);
    writer_u64(&writer, core->config.log_incarnation);
    writer_u64(&writer, core->config.start_count);
    writer_u8(&writer, (uint8_t)((scrub->is_closed ? ROW_IS_CLEAN : 0) |
                                 (trusts_ring ? ROW_HAS_WRITE_RING : 0) |
                                 (scrub->order_has_doubts ? ROW_ORDER_HAS_DOUBTS : 0) |
                                 (scrub->syncs_periodically ? ROW_SYNCS_PERIODICALLY : 0)));
    writer_u64(&writer, core->repair.order.task);
    writer_u64(&writer, scrub->doubt_token);
    writer_u16(&writer, core->cluster.topology->node_count);
    for (uint16_t i = 0; i < core->cluster.topology->node_count; i++) {
        node_write(core, core->cluster.handles[i], &writer);
    }
    writer_u32(&writer, scrub->range_count);
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        range_write(core, &scrub->ranges[i], &writer);
    }
    COLUMBA_ASSERT(!writer.failed);
    const struct key_bytes key = local_meta_key(ROW_NAME);
    if (!batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&writer))) {
        return false;
    }
    scrub->saved_ms = core->now_ms;
    scrub->trusts_ring = trusts_ring;
    scrub->must_save = false;
    scrub->has_unsaved = false;
    core->repair.doubts->has_unsaved = false;
    return true;
}

void scrub_batch_close(struct core *core)
{
    if (core->repair.scrub->trusts_ring && write_ring_displaces(core) &&
        !write_ring_is_complete(core)) {
        (void)scrub_save(core); /* without memory, the next poll does it */
    }
    write_ring_batch_close(core);
}

/* ---- loading ---- */

static void node_read(struct core *core, struct reader *reader)
{
    const struct id host = reader_id(reader);
    const uint64_t epoch = reader_u64(reader);
    const uint64_t crashed_start = reader_u64(reader);
    const uint8_t all_flags = reader_u8(reader);
    const uint8_t flags = all_flags & (NODE_HOLDS_HINTS | NODE_WAS_UP);
    const uint32_t count = reader_u32(reader);
    struct reader doubts = reader_of(reader_bytes(reader, count * DOUBT_BYTES));
    const uint16_t position = topology_node_by_host(core->cluster.topology, &host);
    if (position == TOPOLOGY_NODE_NONE) {
        if (flags == NODE_HOLDS_HINTS) { /* a node that leaves while it is up delivers them */
            doubts_add(core, core->cluster.self, 0, UINT64_MAX);
        }
        return;
    }
    const uint16_t node = core->cluster.handles[position];
    struct scrub_peer *peer = &core->repair.scrub->peers[node];
    peer->epoch = epoch;
    peer->crashed_start = crashed_start;
    peer->is_full = (all_flags & NODE_IS_FULL) != 0;
    peer->holds_hints = flags != 0; /* it may have coordinated writes while this node was down */
    while (reader_left(&doubts) > 0) {
        const uint64_t first = reader_u64(&doubts);
        const uint64_t last = reader_u64(&doubts);
        reader->failed |= first > last;
        doubts_add(core, node, MIN(first, last), last);
    }
}

static struct scrub_pass pass_read(struct reader *reader, const struct scrub_range *range)
{
    struct scrub_pass pass = {0};
    const struct slice cursor = reader_sized(reader);
    if (cursor.size == 0) {
        return pass;
    }
    pass.first = reader_u64(reader);
    pass.last = reader_u64(reader);
    pass.tables = reader_u64(reader);
    pass.begun_ms = reader_u64(reader);
    const struct key_bytes begin = tokens_begin_key(pass.first);
    const struct key_bytes end = tokens_end_key(pass.last);
    reader->failed |= cursor.size < begin.size || cursor.size > KEY_MAX_BYTES;
    reader->failed |= pass.first < range->first || pass.last > range->last;
    reader->failed |= slice_compare(cursor, key_slice(&begin)) < 0;
    reader->failed |= slice_compare(cursor, key_slice(&end)) >= 0;
    if (!reader->failed) {
        pass.cursor.size = (uint8_t)cursor.size;
        memcpy(pass.cursor.bytes, cursor.data, cursor.size);
    }
    return pass;
}

/* True: the ring still has this range, with the same replicas. If a new token has only split it,
 * the parts keep its time. */
static bool range_restore(struct core *core, struct scrub_range *saved, uint64_t binding)
{
    const struct scrub *scrub = core->repair.scrub;
    const struct scrub_range *end = scrub->ranges + scrub->range_count;
    struct scrub_range *range = scrub_range_from(scrub, saved->first);
    if (range == NULL) {
        return false;
    }
    for (; range < end && range->last <= saved->last; range++) {
        if (range->first < saved->first || scrub_range_binding(core, range) != binding) {
            continue;
        }
        if (range->first == saved->first && range->last == saved->last) {
            saved->replicas = range->replicas;
            *range = *saved;
            return true;
        }
        range->through_ms = saved->through_ms;
    }
    return false;
}

/* False: the ring has changed under an ordered pass. */
static bool range_read(struct core *core, struct reader *reader)
{
    struct scrub_range saved = {.first = reader_u64(reader)};
    saved.last = reader_u64(reader);
    const uint64_t binding = reader_u64(reader);
    saved.through_ms = reader_u64(reader);
    saved.unknown_since_ms = reader_u64(reader);
    saved.partial_ms = reader_u64(reader);
    saved.bytes = reader_u64(reader);
    saved.pass_bytes = reader_u64(reader);
    saved.routine = pass_read(reader, &saved);
    saved.order = pass_read(reader, &saved);
    if (reader->failed) {
        return false;
    }
    const bool is_restored = range_restore(core, &saved, binding);
    return is_restored || saved.order.cursor.size == 0;
}

/* A running task that is not resumed begins again with everything (repair_order.h). */
static void order_resume(struct core *core, uint64_t saved_task)
{
    struct scrub *scrub = core->repair.scrub;
    const struct task *task = task_running(&core->tasks, TASK_REPAIR);
    if (task != NULL && task->id == saved_task) {
        core->repair.order.task = saved_task;
        return;
    }
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        scrub->ranges[i].order = (struct scrub_pass){0};
    }
}

struct load {
    struct core *core;
    bool has_row;
    bool is_valid; /* readable, and this directory's */
    bool is_clean;
    bool has_write_ring; /* a complete one, of the last start */
    bool synced_periodically;
};

static bool row_read(void *context, struct slice key, struct slice row)
{
    (void)key;
    struct load *load = context;
    struct core *core = load->core;
    struct reader reader = reader_of(row);
    load->has_row = true;
    if (reader_u8(&reader) != SCRUB_ROW_FORMAT) {
        return false;
    }
    const uint64_t incarnation = reader_u64(&reader);
    const uint64_t start_count = reader_u64(&reader);
    const uint8_t flags = reader_u8(&reader);
    uint64_t task = reader_u64(&reader);
    core->repair.scrub->doubt_token = reader_u64(&reader);
    for (uint16_t left = reader_u16(&reader); left > 0 && !reader.failed; left--) {
        node_read(core, &reader);
    }
    for (uint32_t left = reader_u32(&reader); left > 0 && !reader.failed; left--) {
        task = range_read(core, &reader) ? task : 0;
    }
    load->is_valid = reader_is_done(&reader) && incarnation == core->config.log_incarnation;
    const bool is_of_last_start = start_count + 1 == core->config.start_count;
    load->is_clean = (flags & ROW_IS_CLEAN) != 0 && is_of_last_start;
    load->has_write_ring = (flags & ROW_HAS_WRITE_RING) != 0 && is_of_last_start;
    load->synced_periodically = (flags & ROW_SYNCS_PERIODICALLY) != 0;
    core->repair.scrub->order_has_doubts = (flags & ROW_ORDER_HAS_DOUBTS) != 0;
    order_resume(core, load->is_valid ? task : 0);
    return false;
}

static bool may_have_lost_rows(const struct load *load, struct scrub_start start)
{
    if (!load->is_valid || load->core->is_rebuilding || start.may_be_old_copy) {
        return true;
    }
    return !load->is_clean && (load->synced_periodically || start.syncs_periodically);
}

static void epoch_renew(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    scrub_epoch_renew(core);
    order_resume(core, 0);
    core->repair.order.task = 0;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        scrub_range_forget(core, &scrub->ranges[i]);
    }
}

/* The next start may no longer know why the row was void. */
static enum columba_error row_remove(struct engine *engine, struct slice key)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    if (batch == NULL) {
        return ERR_NO_MEMORY;
    }
    engine->table->batch_remove(batch, key);
    const enum columba_error error = engine->table->commit(engine, batch, true);
    engine->table->batch_destroy(batch);
    return error;
}

enum columba_error scrub_load(struct core *core, struct engine *engine, struct scrub_start start)
{
    COLUMBA_ASSERT(core->repair.scrub->poll_ms == 0);
    struct scrub *scrub = core->repair.scrub;
    const struct key_bytes key = local_meta_key(ROW_NAME);
    struct key_bytes behind = key;
    behind.bytes[behind.size] = 0;
    behind.size++;
    struct load load = {.core = core};
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&key),
                                     .end = key_slice(&behind),
                                     .visit = row_read,
                                     .context = &load};
    const enum columba_error error = engine->table->scan(engine, &scan);
    if (error != COLUMBA_OK && error != ERR_CORRUPT) {
        return error;
    }
    scrub->syncs_periodically = start.syncs_periodically;
    scrub->must_save = load.is_valid && start.syncs_periodically != load.synced_periodically;
    if (load.has_row && !load.is_clean) {
        scrub->peers[core->cluster.self].crashed_start = core->config.start_count;
    }
    if (may_have_lost_rows(&load, start)) {
        epoch_renew(core);
        return load.has_row ? row_remove(engine, key_slice(&key)) : COLUMBA_OK;
    }
    if (!load.is_clean && (!load.has_write_ring || write_ring_doubt(core, engine) != COLUMBA_OK)) {
        doubts_add(core, core->cluster.self, 0, UINT64_MAX);
    }
    /* The row of this start vouches for its ring, and takes over the doubts of the last one. */
    scrub->must_save = true;
    return COLUMBA_OK;
}
