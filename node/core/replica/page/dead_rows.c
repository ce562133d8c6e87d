#include "node/core/replica/page/dead_rows.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"

struct clustering dead_rows_first(struct slice from)
{
    if (from.size > WIDE_KEY_MAX_BYTES) {
        const struct clustering before = clustering_copy(slice_of(from.data, WIDE_KEY_MAX_BYTES));
        return clustering_next(RUN_OF_ROWS, before, true);
    }
    return from.size == 0 ? (struct clustering){.size = 1} : clustering_copy(from);
}

void dead_rows_note(struct core *core, const struct id *partition, const struct packed_row *row)
{
    COLUMBA_ASSERT(row->table == TABLE_WIDE && row->clustering.size <= WIDE_KEY_MAX_BYTES);
    if (!row_has_live_column(row->row, 0)) {
        return;
    }
    struct row_put *put = &core->row_puts.ring[core->row_puts.count++ % ROW_PUTS_MAX];
    put->batch = core->batch.open;
    put->partition = *partition;
    put->key.size = (uint8_t)row->clustering.size;
    memcpy(put->key.bytes, row->clustering.data, row->clustering.size);
    dead_runs_put_row(&core->dead_runs, partition, row->clustering);
}

void dead_rows_put(struct core *core, const struct id *partition, const struct dead_run *run,
                   uint64_t durable)
{
    COLUMBA_ASSERT(run->kind != RUN_OF_MESSAGES);
    const struct row_puts *puts = &core->row_puts;
    const bool is_unwritten =
        last_writes_get(&core->last_writes, partition, TABLE_WIDE, TABLE_WIDE) <= durable;
    const bool has_forgotten =
        puts->count > ROW_PUTS_MAX && puts->ring[puts->count % ROW_PUTS_MAX].batch > durable;
    if (!is_unwritten && has_forgotten) {
        return;
    }
    dead_runs_put(&core->dead_runs, partition, run);
    for (uint32_t i = 0; !is_unwritten && i < ROW_PUTS_MAX; i++) {
        const struct row_put *put = &puts->ring[i];
        if (put->batch > durable && id_equal(&put->partition, partition)) {
            dead_runs_put_row(&core->dead_runs, partition, clustering_slice(&put->key));
        }
    }
}

struct slice dead_rows_end(const struct core *core, const struct id *partition,
                           const struct dead_runs_view *view, struct slice key)
{
    uint8_t behind[KEY_CLUSTERING_MAX_BYTES] = {};
    COLUMBA_ASSERT(key.size < sizeof(behind));
    memcpy(behind, key.data, key.size);
    const struct dead_run *run =
        dead_runs_ahead(&core->dead_runs, partition, view, key, slice_of(behind, key.size + 1));
    return run == nullptr ? slice_of(nullptr, 0)
                          : clustering_slice(view->backwards ? &run->first : &run->last);
}

/* Batches are numbered anew after each start. */
uint64_t dead_rows_mark(const struct core *core, uint64_t durable)
{
    return (core->config.start_count << SEQUENCE_COUNT_BITS) + durable;
}

void replica_dead_run(struct core *core, const struct message_dead_run *told)
{
    const uint64_t durable = told->mark - dead_rows_mark(core, 0);
    if (durable > core->batch.durable || !table_clustering_fits(TABLE_WIDE, told->first.size) ||
        !table_clustering_fits(TABLE_WIDE, told->last.size) ||
        slice_compare(told->first, told->last) > 0) {
        return;
    }
    const struct dead_run run = {.first = clustering_copy(told->first),
                                 .last = clustering_copy(told->last),
                                 .unix_ms = told->unix_ms,
                                 .passes = PASSES_DEAD,
                                 .kind = told->is_at_one ? RUN_OF_ROWS_AT_ONE : RUN_OF_ROWS};
    dead_rows_put(core, &told->partition, &run, durable);
}
