#include "node/shell/maintenance/reclaim.h"

#include "base/assert.h"
#include "node/shell/backup/snapshots.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"
#include "proto/health.h"

static bool disk_is_low(const struct node *node)
{
    const struct disk_usage disk = disk_usage_of(node);
    return (double)disk.writable_bytes < HEALTH_DISK_LOW_SHARE * (double)disk.total_bytes;
}

static bool has_snapshots(const struct node *node)
{
    json_t *snapshots = snapshots_report(node->directory.path);
    const size_t count = json_array_size(snapshots);
    json_decref(snapshots);
    return count > 0;
}

static void compaction_start(struct node *node)
{
    if (has_snapshots(node)) {
        log_warning(node->log, "reclaim",
                    "snapshots in %s hold the space of removed rows: delete them, then run "
                    "`columbactl compact`",
                    node->directory.path);
    } else if (job_start(node, TASK_COMPACT, job_compact, NULL, NULL, NULL) != NULL) {
        log_info(node->log, "reclaim", "compacting to free space in %s", node->directory.path);
    }
}

void reclaim_poll(struct node *node)
{
    struct disk *disk = &node->disk;
    struct core_counters counters;
    if (node->mode != NODE_NORMAL || !list_is_empty(&node->jobs)) {
        return;
    }
    core_counters_get(node->core, &counters);
    COLUMBA_ASSERT(counters.rows_cleaned >= disk->reclaimed_rows);
    const bool has_cleaned = counters.rows_cleaned > disk->reclaimed_rows;
    const bool is_blocked = disk->is_full && disk->reserve < RESERVE_FOR_READS;
    const bool is_due =
        is_blocked ? has_cleaned || counters.reserve_writes > disk->reclaimed_writes
                   : has_cleaned && task_running(core_tasks(node->core), TASK_CLEAN) == NULL;
    if (!is_due) {
        return;
    }
    disk->reclaimed_rows = counters.rows_cleaned;
    disk->reclaimed_writes = counters.reserve_writes;
    if (disk_is_low(node)) {
        compaction_start(node);
    }
}
