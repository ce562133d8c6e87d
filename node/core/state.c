/* A core is made of its parts, and taken apart again. */
#include "node/core/state.h"

#include "base/assert.h"
#include "base/cluster_format.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/replica/page/inbox_index.h"

/* All are tried, so that all can be cleared. */
static bool core_parts_init(struct core *core, const struct topology *topology)
{
    struct memory *memory = core->memory;
    const struct core_config *config = &core->config;
    effects_init(&core->effects, memory);
    mail_init(&core->mail);
    latches_init(&core->latches);
    list_init(&core->speculation);
    shared_reads_init(&core->shared_reads);
    list_init(&core->admissions);
    registers_init(&core->registers);
    change_capture_init(&core->capture, config);
    sessions_init(&core->sessions, config->sessions_max);
    int failed = 0;
    failed |= cluster_view_init(&core->cluster, memory, topology, config->handles, config->self);
    core->cluster.has_let_go = !config->is_unsettled;
    failed |= interest_init(&core->interest, memory, core->cluster.peer_count, FOLLOW_READ_MS);
    failed |= op_table_init(&core->ops, memory, config);
    failed |= recent_init(&core->recent, memory, config->recent_messages, config->seed,
                          config->ids_bound_ms);
    failed |= batch_init(&core->batch, memory);
    failed |= last_writes_init(&core->last_writes, memory, config->versions_cached);
    failed |= row_watch_init(&core->row_watch, memory, config->ids_bound_ms);
    failed |= outbox_init(&core->outbox, memory, config->outbox_entries_max, config->start_count);
    failed |= user_log_init(&core->user_log, memory, config->start_count, config->log_events_max);
    failed |= members_cache_init(&core->members, memory, config->conversations_cached_max);
    failed |= version_cache_init(&core->versions, memory, config->versions_cached);
    failed |=
        history_cache_init(&core->history_cache, memory, config->history_cache_bytes, config->seed);
    core->inbox_indexes = inbox_indexes_create(memory, config->history_cache_bytes, config->seed);
    failed |= core->inbox_indexes == NULL;
    /* These look into the view of the cluster, and can be cleared as they are. */
    failed = failed != 0 ? failed
                         : hints_init(&core->hints, memory, &core->cluster, config->start_count);
    failed = failed != 0 ? failed : repair_init(core);
    tasks_init(&core->tasks, config->start_count);
    failed |= quota_init(&core->quota, memory, &config->quotas);
    return failed == 0;
}

struct core *core_create(struct memory *memory, const struct core_config *config,
                         const struct topology *topology)
{
    COLUMBA_ASSERT(config->self != NODE_NONE && config->log_incarnation != 0);
    COLUMBA_ASSERT(config->fanout_members_max <= FANOUT_GROUP_MAX);
    COLUMBA_ASSERT(config->followed_max <= FOLLOWED_MAX); /* channel_rows has room for them */
    COLUMBA_ASSERT(config->dead_run_min >= 2); /* a run is told by its first and last one */
    COLUMBA_ASSERT(config->compare_rows_max > 0);
    struct core *core = memory_allocate_zero(memory, sizeof(*core));
    if (core == NULL) {
        return NULL;
    }
    core->memory = memory;
    core->config = *config;
    core->format = CLUSTER_FORMAT_MAX;
    core->clock_is_unconfirmed = config->compares_clocks;
    core->clock_lacks_majority = config->compares_clocks;
    core->is_rebuilding = config->is_rebuilding;
    if (!core_parts_init(core, topology)) {
        core_destroy(core);
        return NULL;
    }
    core->config.handles = NULL; /* the caller's */
    return core;
}

void core_format_set(struct core *core, uint16_t format)
{
    COLUMBA_ASSERT(format >= CLUSTER_FORMAT_MIN && format <= CLUSTER_FORMAT_MAX);
    core->format = format;
}

void core_destroy(struct core *core)
{
    if (core == NULL) {
        return;
    }
    struct memory *memory = core->memory;
    erase_clear(core);
    logs_take_clear(core);
    ingest_clear(core);
    cluster_view_clear(&core->cluster);
    effects_clear(&core->effects);
    op_table_clear(&core->ops);
    batch_clear(&core->batch);
    last_writes_clear(&core->last_writes, memory);
    row_watch_clear(&core->row_watch, memory);
    recent_clear(&core->recent, memory);
    outbox_clear(&core->outbox, memory);
    user_log_clear(&core->user_log, memory);
    members_cache_clear(&core->members);
    version_cache_clear(&core->versions, memory);
    history_cache_clear(&core->history_cache);
    inbox_indexes_destroy(core->inbox_indexes);
    sessions_clear(&core->sessions, memory);
    activity_clear(&core->activity, memory);
    interest_clear(&core->interest, memory);
    hints_clear(&core->hints);
    repair_clear(&core->repair, memory);
    quota_clear(&core->quota, memory);
    memory_release(memory, core);
}
