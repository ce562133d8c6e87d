#include "node/core/task/cleanup/cover_sweep.h"

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/page/dead_rows.h"
#include "node/core/state.h"
#include "node/store/row/cover.h"

/* Most sweeps take one read, so many must be in flight to keep up with the deletions. */
constexpr uint32_t RUNNING_MAX = 32;
constexpr uint32_t RETRY_MS = 1000;

struct sweep {
    uint64_t sequence;
    uint64_t purged_ms;
    uint64_t durable; /* the newest durable batch when the current read began */
    uint64_t rested_ms;
    struct id partition;
    struct slice covers;
    struct clustering next; /* the rows before it are swept */
};

enum columba_error cover_sweep_row(struct core *core, struct slice covers, struct slice key,
                                   bool is_forced, struct slice *row)
{
    struct arena *arena = &core->effects.arena;
    struct packed_row stored = {.row = *row};
    const bool is_key = row_key_clustering(key, &stored.clustering);
    COLUMBA_ASSERT(is_key && row_key_table(key) == TABLE_WIDE);
    enum columba_error error = covers_apply(covers, stored.clustering, arena, row);
    if (error != COLUMBA_OK || slice_equal(*row, stored.row) ||
        !(is_forced || covers_have_changed(stored.row, *row))) {
        return error;
    }
    struct slice deletion;
    error = covers_deletion(covers, &stored, arena, &deletion);
    if (error != COLUMBA_OK) {
        return error;
    }
    const struct id partition = row_key_partition(key);
    collect_note(core, &partition, stored.clustering);
    return batch_write(core, EFFECT_MERGE, key, deletion) ? COLUMBA_OK : ERR_NO_MEMORY;
}

/* A stop that finds work in flight counts as a crash. */
static bool may_run(const struct core *core)
{
    return core->mode == NODE_SERVING && !core->is_rebuilding && !core->streaming.is_held &&
           core_disk_allows(core, RESERVE_FOR_REMOVAL);
}

/* ---- one sweep ---- */

static void sweep_end(struct core *core, struct op *op, bool is_done)
{
    struct cover_sweep *queue = &core->cover_sweep;
    const struct sweep *sweep = op->request;
    const struct key_bytes key = local_sequence_key(LOCAL_SWEEP, sweep->sequence);
    if (!is_done || !batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(nullptr, 0))) {
        queue->has_failed = true;
        queue->due_ms = core->now_ms + RETRY_MS;
    }
    COLUMBA_ASSERT(queue->running > 0);
    queue->running--;
    op_end(core, op);
}

/* False: the sweep has ended. A range that this node has given up must get no new rows. */
static bool sweep_resume(struct core *core, struct op *op, const struct event *event)
{
    const struct sweep *sweep = op->request;
    const struct partition partition =
        partition_of(&core->cluster, PARTITION_WIDE, &sweep->partition);
    const bool may_write =
        event->read_done.error == COLUMBA_OK && may_run(core) && batch_has_room(&core->batch);
    if (may_write && cluster_has_keyspace(&core->cluster, &sweep->partition) &&
        partition_is_here(&core->cluster, &partition)) {
        return true;
    }
    sweep_end(core, op, may_write);
    return false;
}

static struct row_key key_of(const struct sweep *sweep, uint8_t table, struct slice clustering)
{
    struct row_key key = {.token = token_of_partition(PARTITION_WIDE, &sweep->partition),
                          .partition = sweep->partition,
                          .table = table,
                          .clustering_size = (uint8_t)clustering.size};
    COLUMBA_ASSERT(clustering.size <= sizeof(key.clustering));
    if (clustering.size > 0) {
        memcpy(key.clustering, clustering.data, clustering.size);
    }
    return key;
}

static struct key_bytes key_bytes_of(const struct sweep *sweep, uint8_t table,
                                     struct slice clustering)
{
    const struct row_key key = key_of(sweep, table, clustering);
    return row_key_encode(&key);
}

/* Where a cover may have come since the read, the next round of garbage purges them. */
static void covers_received(struct core *core, struct op *op, const struct event *event)
{
    const struct sweep *sweep = op->request;
    if (!sweep_resume(core, op, event)) {
        return;
    }
    const struct garbage_times times = {.recorded_ms = sweep->purged_ms};
    const struct key_bytes key = key_bytes_of(sweep, TABLE_COVER, slice_of(nullptr, 0));
    const struct slice row = packed_first_row(event->read_done.packed);
    const bool purges = row_has_garbage(key_slice(&key), row, &times) &&
                        last_writes_get(&core->last_writes, &sweep->partition, TABLE_COVER,
                                        TABLE_COVER) <= sweep->durable;
    sweep_end(core, op, !purges || collect_row(core, key_slice(&key), row, &times));
}

static void rows_swept(struct core *core, struct op *op)
{
    struct sweep *sweep = op->request;
    const struct row_key key = key_of(sweep, TABLE_COVER, slice_of(nullptr, 0));
    sweep->durable = core->batch.durable;
    op->read_done = covers_received;
    if (sweep->purged_ms == 0 || !effects_read_row(&core->effects, op_reference(op), &key)) {
        sweep_end(core, op, sweep->purged_ms == 0);
    }
}

/* Returns the last of the leading rows that now have no column. Empty: the first one has. */
static struct slice rows_delete(struct core *core, struct op *op, struct slice packed)
{
    struct sweep *sweep = op->request;
    struct slice bare = {};
    bool are_bare = true;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (op->status.error == COLUMBA_OK && packed_reader_next(&reader, &row)) {
        struct slice covered = row.row;
        const struct key_bytes key = key_bytes_of(sweep, TABLE_WIDE, row.clustering);
        op->status.error = cover_sweep_row(core, sweep->covers, key_slice(&key), false, &covered);
        are_bare = are_bare && row_growth_bytes(covered) == 0;
        bare = are_bare ? row.clustering : bare;
        sweep->next = clustering_next(RUN_OF_SWEPT_ROWS, clustering_copy(row.clustering), true);
    }
    return bare;
}

static void page_request(struct core *core, struct op *op);

static void sweep_rest(struct core *core, struct op *op)
{
    const struct sweep *sweep = op->request;
    if (op->status.error != COLUMBA_OK || !may_run(core)) {
        sweep_end(core, op, false);
    } else if (core->now_ms < sweep->rested_ms) {
        op_deadline_set(core, op, DEADLINE_PAUSE, sweep_rest);
    } else {
        page_request(core, op);
    }
}

static void page_received(struct core *core, struct op *op, const struct event *event)
{
    struct sweep *sweep = op->request;
    if (!sweep_resume(core, op, event)) {
        return;
    }
    struct dead_run run = {.first = sweep->next, .passes = PASSES_DEAD, .kind = RUN_OF_SWEPT_ROWS};
    const struct slice bare = rows_delete(core, op, event->read_done.packed);
    if (op->status.error != COLUMBA_OK) {
        sweep_end(core, op, false);
        return;
    }
    /* A queue that is trimmed from its start would have all its tombstones read each time. */
    if (bare.size > 0 && event->read_done.row_count >= core->config.dead_run_min) {
        run.last = clustering_copy(bare);
        dead_rows_put(core, &sweep->partition, &run, sweep->durable);
    }
    if (event->read_done.more) {
        sweep->rested_ms = core->now_ms + background_rest_ms(core, BACKGROUND_CLEANUP, PAUSE_MS);
        batch_wait_op(&core->batch, op, sweep_rest);
    } else {
        rows_swept(core, op);
    }
}

static void page_request(struct core *core, struct op *op)
{
    struct sweep *sweep = op->request;
    const struct dead_runs_view view = {.passes = PASSES_DEAD, .kind = RUN_OF_SWEPT_ROWS};
    const struct slice to = covers_span(sweep->covers).to;
    const struct slice skipped =
        dead_rows_end(core, &sweep->partition, &view, clustering_slice(&sweep->next));
    if (skipped.size > 0) {
        sweep->next =
            clustering_copy(skipped); /* inclusive, because the last key has no successor */
    }
    if (to.size > 0 && slice_compare(clustering_slice(&sweep->next), to) >= 0) {
        rows_swept(core, op);
        return;
    }
    const struct key_bytes begin = key_bytes_of(sweep, TABLE_WIDE, clustering_slice(&sweep->next));
    const struct key_bytes end = key_bytes_of(sweep, TABLE_WIDE + (to.size == 0), to);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .is_background = true,
                                     .limit_rows = PAGE_MAX_ROWS,
                                     .limit_bytes = WIDE_PAGE_MAX_BYTES};
    sweep->durable = core->batch.durable;
    op->read_done = page_received;
    if (!effects_read(&core->effects, op_reference(op), &query)) {
        sweep_end(core, op, false);
    }
}

/* False: no capacity. An entry that cannot be read is dropped, as the purge sweeps again. */
static bool sweep_begin(struct core *core, uint64_t sequence, struct slice entry)
{
    struct op *op = op_begin_coordinated(core);
    struct sweep *sweep = op == nullptr ? nullptr : op_allocate(op, sizeof(*sweep));
    if (sweep == nullptr || !op_keep(op, entry, &entry)) {
        if (op != nullptr) {
            op_end(core, op);
        }
        return false;
    }
    struct reader reader = reader_of(entry);
    const uint8_t format = reader_u8(&reader);
    sweep->sequence = sequence;
    sweep->partition = reader_id(&reader);
    sweep->purged_ms = reader_u64(&reader);
    sweep->covers = slice_of(reader.at, reader_left(&reader));
    op->request = sweep;
    core->cover_sweep.running++;
    if (format != COVER_SWEEP_FORMAT || reader.failed || row_growth_bytes(sweep->covers) == 0 ||
        row_check(TABLE_COVER, sweep->covers) != COLUMBA_OK) {
        sweep_end(core, op, true);
        return true;
    }
    sweep->next = dead_rows_first(covers_span(sweep->covers).from);
    page_request(core, op);
    return true;
}

/* ---- the queue ---- */

static void entries_received(struct core *core, struct op *op, const struct event *event)
{
    struct cover_sweep *queue = &core->cover_sweep;
    const uint64_t *durable = op->request;
    bool are_begun = event->read_done.error == COLUMBA_OK && may_run(core);
    struct reader reader = reader_of(event->read_done.packed);
    while (are_begun && reader_left(&reader) > 0) {
        uint64_t sequence = 0;
        const bool is_key =
            local_sequence_key_decode(LOCAL_SWEEP, reader_sized(&reader), &sequence);
        const struct slice entry = reader_sized(&reader);
        are_begun = !is_key || sweep_begin(core, sequence, entry);
        queue->next = is_key && are_begun ? sequence + 1 : queue->next;
    }
    queue->is_reading = false;
    queue->has_entries = !are_begun || event->read_done.more || queue->batch > *durable;
    queue->due_ms = are_begun ? queue->due_ms : core->now_ms + RETRY_MS;
    op_end(core, op);
}

static bool entries_request(struct core *core, struct op *op)
{
    const struct cover_sweep *queue = &core->cover_sweep;
    const struct key_bytes begin = local_sequence_key(LOCAL_SWEEP, queue->next);
    const struct key_bytes end = local_sequence_key(LOCAL_SWEEP, UINT64_MAX);
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .limit_rows = RUNNING_MAX - queue->running,
                                     .limit_bytes = WIDE_PAGE_MAX_BYTES};
    uint64_t *durable = op_allocate(op, sizeof(*durable));
    if (durable == nullptr) {
        return false;
    }
    *durable = core->batch.durable;
    op->request = durable;
    op->read_done = entries_received;
    return effects_read(&core->effects, op_reference(op), &query);
}

uint64_t cover_sweep_due_ms(const struct core *core)
{
    const struct cover_sweep *queue = &core->cover_sweep;
    const bool is_wanted = queue->has_failed ? queue->running == 0
                                             : queue->has_entries && queue->running < RUNNING_MAX;
    return is_wanted && !queue->is_reading && may_run(core) ? queue->due_ms : UINT64_MAX;
}

void cover_sweep_tick(struct core *core)
{
    struct cover_sweep *queue = &core->cover_sweep;
    if (core->now_ms < cover_sweep_due_ms(core)) {
        return;
    }
    if (queue->has_failed) {
        queue->has_failed = false;
        queue->has_entries = true;
        queue->next = 0;
    }
    struct op *op = op_begin_coordinated(core);
    queue->is_reading = op != nullptr && entries_request(core, op);
    queue->due_ms = core->now_ms + (queue->is_reading ? PAUSE_MS : RETRY_MS);
    if (op != nullptr && !queue->is_reading) {
        op_end(core, op);
    }
}
