#include "node/core/task/cleanup/clean.h"

#include "base/assert.h"
#include "base/cluster_format.h"
#include "node/core/replica/log/fold.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/cache_sweep.h"
#include "node/core/task/cleanup/index_sweep.h"
#include "node/core/task/repair/hint_replay.h"

#define FOLD_USERS 256u
/* An entry of the outbox may wait for a node that is gone, and so for the next change. */
#define OUTBOX_PATIENCE_MS 30000u
#define OUTBOX_LOOK_MS 100u

void clean_begin(struct core *core)
{
    core->clean =
        (struct clean){.is_begun = true, .patient_until_ms = core->now_ms + OUTBOX_PATIENCE_MS};
}

static void clean_end(struct core *core)
{
    struct clean *clean = &core->clean;
    COLUMBA_ASSERT(!clean->is_running);
    struct task *task = task_running(&core->tasks, TASK_CLEAN);
    clean->is_done = true;
    if (task != NULL) {
        task_end(&core->tasks, task, core->unix_ms, COLUMBA_OK, NULL);
    }
}

/* Only where there is something to remove: mostly there is nothing. */
static void removed_tell(struct core *core, uint64_t rows)
{
    struct clean *clean = &core->clean;
    struct task *task = task_running(&core->tasks, TASK_CLEAN);
    clean->removed += rows;
    core->counters.rows_cleaned += rows;
    if (task == NULL && rows > 0) {
        task = task_begin(&core->tasks, TASK_CLEAN, core->unix_ms);
    }
    if (task != NULL) {
        task->is_aborted = false; /* the next change waits for it */
        task_advance(task, clean->removed, 0);
    }
}

static void step_over(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(core->clean.is_running);
    core->clean.is_running = false;
    op_end(core, op);
    clean_tick(core);
}

static void step_over_later(struct core *core, struct op *op)
{
    op_deadline_set(core, op, DEADLINE_PAUSE, step_over);
}

static void page_removed(struct core *core, struct op *op)
{
    core->clean.rest_until_ms =
        core->now_ms + background_rest_ms(core, BACKGROUND_CLEANUP, PAUSE_MS);
    step_over(core, op);
}

/* The first token behind the range. */
static void range_pass(struct core *core, uint64_t last)
{
    COLUMBA_ASSERT(core->clean.are_folded); /* logs are folded before any row goes */
    core->clean.token = last + 1;
    core->clean.from.size = 0;
    core->clean.are_tables_dropped = false;
    core->clean.are_rows_gone = last == UINT64_MAX;
    if (core->clean.are_rows_gone && !core->clean.are_caches_stale && !core->clean.is_index_stale) {
        clean_end(core);
    }
}

static bool is_at_hints(const struct core *core)
{
    return core->clean.left < core->cluster.topology->left_count;
}

/* Nothing is left of what was looked at. */
static void part_pass(struct core *core, uint64_t last)
{
    if (is_at_hints(core)) {
        const struct id *host = &core->cluster.topology->left[core->clean.left].host_id;
        const struct key_bytes counted = local_hinted_key(host);
        batch_write(core, EFFECT_REMOVE, key_slice(&counted), slice_of(NULL, 0));
        core->clean.left++;
        core->clean.from.size = 0;
    } else {
        range_pass(core, last);
    }
}

/* If it has failed, all rows get tombstones. */
static void tables_dropped(struct core *core, struct op *op, const struct event *event)
{
    core->clean.are_tables_dropped = event->read_done.error != ERR_OVERLOADED;
    core->clean.from.size = 0;
    removed_tell(core, event->read_done.row_count);
    step_over_later(core, op);
}

static void tables_drop(struct core *core, struct op *op, uint64_t last)
{
    const struct key_bytes begin = tokens_begin_key(core->clean.token);
    const struct key_bytes end = tokens_end_key(last);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .drops_tables = true,
                                     .is_background = true,
                                     .limit_rows = 1,
                                     .limit_bytes = 1};
    core->clean.last = last;
    core->clean.are_caches_stale = true;
    core->clean.is_index_stale = true;
    op->read_done = tables_dropped;
    if (!effects_read(&core->effects, op_reference(op), &query)) {
        step_over_later(core, op);
    }
}

static void keys_found(struct core *core, struct op *op, const struct event *event)
{
    struct reader reader = reader_of(event->read_done.packed);
    const enum effect_type removal = is_at_hints(core) ? EFFECT_REMOVE : EFFECT_DROP;
    const uint64_t *last = op->request;
    uint64_t rows = 0;
    bool is_done = event->read_done.error == COLUMBA_OK && core->mode == NODE_SERVING &&
                   batch_has_room(&core->batch);
    const bool may_drop_tables = !is_at_hints(core) && !core->clean.are_tables_dropped;
    if (is_done && event->read_done.more && may_drop_tables) {
        tables_drop(core, op, *last);
        return;
    }
    if (event->read_done.row_count > 0 && !core_disk_allows(core, RESERVE_FOR_REMOVAL)) {
        is_done = false; /* tombstones take space until they are compacted */
    }
    while (is_done && rows < event->read_done.row_count) {
        struct slice key = reader_sized(&reader);
        COLUMBA_ASSERT(!reader.failed);
        COLUMBA_ASSERT(key.size <= KEY_MAX_BYTES); /* of our own store */
        is_done = batch_write(core, removal, key, slice_of(NULL, 0));
        core->clean.is_index_stale |=
            removal == EFFECT_DROP && row_key_table(key) == TABLE_PARTITION;
        if (is_done) {
            rows++;
            core->clean.from.size = (uint8_t)key.size;
            memcpy(core->clean.from.bytes, key.data, key.size);
        }
    }
    removed_tell(core, rows);
    if (rows > 0) {
        batch_wait_op(&core->batch, op, page_removed);
        return;
    }
    bool is_empty = is_done && !event->read_done.more;
    core->clean.is_running = false;
    if (is_empty) {
        part_pass(core, *last);
    }
    op_end(core, op);
    if (is_empty) {
        clean_tick(core); /* else later: something is short */
    }
}

static bool hints_ask(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(is_at_hints(core));
    const struct id *host = &core->cluster.topology->left[core->clean.left].host_id;
    const struct key_bytes begin = local_hint_key(host, 0);
    const struct key_bytes end = local_hint_key(host, UINT64_MAX);
    return effects_read(
        &core->effects, op_reference(op),
        &(struct read_query){.space = SPACE_LOCAL,
                             .begin =
                                 key_slice(core->clean.from.size > 0 ? &core->clean.from : &begin),
                             .end = key_slice(&end),
                             .finds_garbage = true,
                             .finds_all = true,
                             .limit_rows = HINT_PAGE_ROWS, /* they are large */
                             .limit_bytes = PAGE_MAX_BYTES});
}

static bool rows_ask(struct core *core, struct op *op, uint64_t first, uint64_t last)
{
    COLUMBA_ASSERT(first <= last);
    const struct key_bytes begin = tokens_begin_key(first);
    const struct key_bytes end = tokens_end_key(last);
    return effects_read(
        &core->effects, op_reference(op),
        &(struct read_query){.space = SPACE_ROWS,
                             .begin =
                                 key_slice(core->clean.from.size > 0 ? &core->clean.from : &begin),
                             .end = key_slice(&end),
                             .finds_garbage = true,
                             .finds_all = true,
                             .limit_rows = CLEAN_PAGE_ROWS,
                             .limit_bytes = PAGE_MAX_BYTES});
}

/* A node owns little of a large ring, and a table may span several of the ranges between. */
static uint64_t unowned_last(const struct cluster *cluster, uint64_t last)
{
    while (last != UINT64_MAX) {
        const struct ring_range next = placement_range_at(cluster->topology, last + 1);
        if (placement_is_used(cluster->topology, last + 1) &&
            cluster_replicates(cluster, next.replicas, cluster->self)) {
            break;
        }
        last = next.up_to;
    }
    return last;
}

static bool keys_ask(struct core *core, struct op *op, uint64_t last)
{
    COLUMBA_ASSERT(core->clean.are_folded); /* logs are folded before any row goes */
    uint64_t *kept = op_allocate(op, sizeof(*kept));
    if (kept == NULL) {
        return false;
    }
    *kept = core->clean.are_tables_dropped ? core->clean.last : unowned_last(&core->cluster, last);
    op->request = kept;
    op->read_done = keys_found;
    return is_at_hints(core) ? hints_ask(core, op) : rows_ask(core, op, core->clean.token, *kept);
}

/* ---- users' logs ---- */

static void logs_folded(struct core *core, struct op *op)
{
    core->clean.are_folded = true;
    step_over(core, op);
}

static void logs_fold(struct core *core, struct op *op)
{
    struct clean *clean = &core->clean;
    bool is_all;
    if (op->status.error == COLUMBA_OK && !user_log_is_whole(&core->user_log)) {
        user_log_wait(&core->user_log, op, logs_fold);
        return;
    }
    if (op->status.error == COLUMBA_OK && !clean->are_folding) {
        clean->are_folding = true;
        clean->log_end = core->user_log.tail.events_end;
    }
    if (op->status.error == COLUMBA_OK && core->mode == NODE_SERVING &&
        batch_has_room(&core->batch) && fold_before(core, clean->log_end, FOLD_USERS, &is_all)) {
        batch_wait_op(&core->batch, op, is_all ? logs_folded : logs_fold);
        return;
    }
    clean->is_running = false; /* something is short: later */
    op_end(core, op);
}

/* ---- one step after the other ---- */

/* False: there is no room for it now. */
static bool step_begin(struct core *core, uint64_t last)
{
    COLUMBA_ASSERT(!core->clean.is_running && !core->clean.is_done);
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return false;
    }
    core->clean.is_running = true;
    if (!core->clean.are_folded) {
        logs_fold(core, op);
    } else if (!keys_ask(core, op, last)) {
        core->clean.is_running = false;
        op_end(core, op);
    }
    return core->clean.is_running;
}

static void caches_sweep(struct core *core)
{
    struct clean *clean = &core->clean;
    if (!clean->are_caches_stale || cache_sweep_step(core, &clean->cache_bucket)) {
        clean->are_caches_stale = false;
        clean_end(core);
        return;
    }
    struct op *op = op_begin_coordinated(core);
    if (op != NULL) {
        clean->is_running = true;
        step_over_later(core, op);
    }
}

static void entries_found(struct core *core, struct op *op, const struct event *event)
{
    core->clean.is_index_stale = !index_sweep_take(core, event, &core->clean.from);
    step_over_later(core, op);
}

static void index_sweep(struct core *core)
{
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    core->clean.is_running = true;
    op->read_done = entries_found;
    if (!index_sweep_request(core, op, &core->clean.from)) {
        step_over_later(core, op);
    }
}

static bool waits_for_outbox(struct core *core)
{
    struct clean *clean = &core->clean;
    if (core->now_ms < clean->patient_until_ms && core->now_ms >= clean->look_ms) {
        clean->look_ms = core->now_ms + OUTBOX_LOOK_MS;
        clean->patient_until_ms = outbox_has_former(core) ? clean->patient_until_ms : 0;
    }
    return core->now_ms < clean->patient_until_ms;
}

uint64_t clean_next_due_ms(const struct core *core)
{
    return core->clean.rest_until_ms == 0 ? UINT64_MAX : core->clean.rest_until_ms;
}

void clean_tick(struct core *core)
{
    struct clean *clean = &core->clean;
    const struct cluster *cluster = &core->cluster;
    if (core->now_ms < clean->rest_until_ms) {
        return;
    }
    clean->rest_until_ms = 0;
    /* A stop that finds work in flight counts as a crash. */
    if (!clean->is_begun || core->streaming.is_held || waits_for_outbox(core)) {
        return;
    }
    core->cluster.has_let_go = true;
    while (!clean->is_done && !clean->is_running) {
        if (clean->are_rows_gone) {
            (clean->is_index_stale ? index_sweep : caches_sweep)(core);
            return;
        }
        const struct ring_range range = placement_range_at(cluster->topology, clean->token);
        bool is_at_rows = clean->are_folded && !is_at_hints(core);
        if (is_at_rows && placement_is_used(cluster->topology, clean->token) &&
            cluster_replicates(cluster, range.replicas, cluster->self)) {
            range_pass(core, range.up_to);
        } else if (!step_begin(core, range.up_to)) {
            return;
        }
    }
}
