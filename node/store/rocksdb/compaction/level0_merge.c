#include "node/store/rocksdb/compaction/level0_merge.h"

#include <sys/param.h>
#include <sys/resource.h>

#include "base/assert.h"
#include "node/store/engine/engine.h"

#define RUN_TABLES_MIN 3u
#define RUN_TABLES_MAX 16u
/* No other compaction starts during a merge, and a table's index must fit a shard of the cache. */
#define RUN_MEMTABLES_MAX 4u
/* Flushes differ in size, so a table may be this much larger than all newer ones together. */
#define SLACK_PERCENT 150u

struct level0_run level0_run_pick(const struct upkeep_table *tables, size_t count,
                                  uint64_t bytes_max)
{
    struct level0_run run = {0};
    while (run.count < count) {
        const uint64_t bytes = tables[run.count].bytes;
        const bool is_larger_tier = run.count > 1 && 100 * bytes > SLACK_PERCENT * run.bytes;
        if (is_larger_tier || run.bytes + bytes > bytes_max) {
            break;
        }
        run.bytes += bytes;
        run.count++;
    }
    COLUMBA_ASSERT(run.bytes <= bytes_max);
    return run.count >= RUN_TABLES_MIN ? run : (struct level0_run){0};
}

static uint64_t run_bytes_max(const struct level0_merge *merge)
{
    return RUN_MEMTABLES_MAX * rocksdb_options_get_write_buffer_size(merge->options);
}

static void *merge_run(void *context)
{
    struct level0_merge *merge = context;
    struct upkeep_table tables[RUN_TABLES_MAX];
    COLUMBA_ASSERT(atomic_load(&merge->is_running));
    (void)setpriority(PRIO_PROCESS, 0, BACKGROUND_NICENESS);
    const size_t count = rocksdb_upkeep_level0(merge->upkeep, tables, RUN_TABLES_MAX);
    const struct level0_run run = level0_run_pick(tables, count, run_bytes_max(merge));
    merge->needed_bytes = run.count > 0 ? run.bytes : UINT64_MAX;
    if (merge->needed_bytes <= MIN(merge->credit_bytes, merge->room_bytes)) {
        merge->credit_bytes -= run.bytes;
        rocksdb_upkeep_merge(merge->upkeep, tables, run.count);
    }
    atomic_store(&merge->is_running, false);
    return NULL;
}

void level0_merge_tick(struct level0_merge *merge, uint64_t seeks, uint64_t room_bytes)
{
    COLUMBA_ASSERT(seeks >= merge->seeks);
    if (atomic_load(&merge->is_running)) {
        return;
    }
    level0_merge_join(merge);
    const uint64_t earned_bytes = (seeks - merge->seeks) * LEVEL0_BYTES_PER_SEEK;
    merge->seeks = seeks;
    merge->credit_bytes = MIN(merge->credit_bytes + earned_bytes, run_bytes_max(merge));
    merge->room_bytes = room_bytes;
    const uint64_t changes = rocksdb_upkeep_changes(merge->upkeep);
    if (changes != merge->changes) {
        merge->changes = changes;
        merge->needed_bytes = 1; /* only the thread can tell */
    }
    if (changes == 0 || merge->needed_bytes > MIN(merge->credit_bytes, room_bytes)) {
        return;
    }
    atomic_store(&merge->is_running, true);
    merge->has_thread = pthread_create(&merge->thread, NULL, merge_run, merge) == 0;
    if (!merge->has_thread) {
        atomic_store(&merge->is_running, false); /* the next tick tries again */
    }
}

void level0_merge_join(struct level0_merge *merge)
{
    if (merge->has_thread) {
        pthread_join(merge->thread, NULL);
        merge->has_thread = false;
    }
    COLUMBA_ASSERT(!atomic_load(&merge->is_running));
}
