/* What a core goes by unless it is told otherwise (struct core_config in core.h). */
#include "node/core/coordinator/members/fanout.h"
#include "node/core/core.h"
#include "node/core/replica/compare.h"
#include "node/core/state.h"

/* How late a copy of a row may come: as a hint, by its stamp, or out of a backup. */
#define LATE_MAX_MS (UINT64_C(30) * 24 * 3600 * 1000)

void core_config_defaults(struct core_config *out_config)
{
    *out_config = (struct core_config){
        .self = NODE_NONE,
        .write_timeout_ms = 2000,
        .read_timeout_ms = 5000,
        .speculative_read_ms = 50,
        .fanout_members_max = FANOUT_MEMBERS_DEFAULT,
        .followed_max = FOLLOWED_MAX,
        .dead_run_min = DEAD_RUN_MIN,
        .forget_after_ms = FORGET_AFTER_MS,
        .repair_bytes_per_s = 16u * MIB,
        .repair_pause_ms = 60000,
        .scrub_interval_ms = UINT64_C(7) * 24 * 3600 * 1000,
        .garbage_round_ms = UINT64_C(7) * 24 * 3600 * 1000,
        .records_kept_ms = 2 * LATE_MAX_MS,
        .remains_kept_ms = LATE_MAX_MS,
        .compare_rows_max = COMPARE_ROWS_MAX,
        .operations_max = 32768,
        .operations_bytes_max = 512u * MIB,
        .outbox_entries_max = 1u << 18,
        .log_events_max = 1u << 19,
        .conversations_cached_max = 1u << 16,
        .versions_cached = 1u << 17,
        .fingerprint_bytes_per_s = 32u * MIB,
        .fingerprint_after_misses = 1024,
        .sessions_max = 1u << 16,
        .log_retention_ms = UINT64_C(30) * 24 * 3600 * 1000,
        .trim_round_ms = 60000,
        .log_kept_min_ms = 20 * 60000,
        .trim_first_ms = 10000,
        .takeover_delay_ms = 5000,
        .takeover_lost_ms = 200,
        .recent_messages = RECENT_MESSAGES,
        .hint_window_ms = UINT64_C(3) * 3600 * 1000,
        .hint_bytes_max = 1024u * MIB,
        .hints_bytes_max = UINT64_C(4096) * MIB,
        .hint_bytes_per_s = 4u * MIB,
        .hint_life_ms = LATE_MAX_MS,
    };
}

const struct core_config *core_config_of(const struct core *core)
{
    return &core->config;
}
