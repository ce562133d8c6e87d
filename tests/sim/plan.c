/* What a seed decides once for the whole run. */
#include "tests/sim/world.h"

#include "node/core/replica/version_cache.h"
#include "tests/sim/workload/pests.h"

/* With five replicas, a change affects ten. */
#define CHANGES_PERMILLE 200u
/* Between two of them a world comes to rest. */
#define TRIM_ROUND_MS 8000u
#define DEFAULT_FAULTS_US (60u * (uint64_t)MICROSECONDS_PER_SECOND)
/* With the actors' users, always more than this. */
#define CROWD_MIN 10u
#define CROWD_MAX 40u
#define FAIR_PERMILLE 40u
#define ONE_SLOW_PERMILLE 60u
#define LOSS_PERMILLE 60u
#define SLOW_COMMIT_MEAN_US 10000u
#define REPAIR_PAUSE_MS 2000u
#define SCRUB_INTERVAL_MS 10000u
/* Lower seeds are named by tests and known bugs, and must stay the runs that they are. */
#define INGEST_FIRST_SEED 100000000u
#define DOUBLES_MAX_PERMILLE 30u
#define READS_FAIL_MAX_PERMILLE 60u
#define GARBAGE_ROUND_MS 10000u
#define RECORDS_KEPT_MS 40000u
#define HINT_WINDOW_MS 5000u
/* A quarter of it is more than healthy clocks differ, and than a message is under way. */
#define SHORT_LOGS_MS 80000u

/* What a shell refuses: hardly anything in most seeds, much in some. */
static void plan_intake(struct world *world)
{
    bool is_tight = random_chance(&world->random, 200) && world->plan.climate == CLIMATE_FOUL &&
                    !world->plan.has_lone_logs;
    struct intake_limits *limits = &world->plan.intake;
    *limits = (struct intake_limits){
        .batch_bytes = is_tight ? 32u * KIB : 64u * MIB,
        .reads = is_tight ? 64 : 4096,
        .fair = {.allowance_bytes = is_tight ? 256 : FAIR_ALLOWANCE_BYTES,
                 .window_min_bytes = is_tight ? 1 : FAIR_WINDOW_MIN_BYTES,
                 .delegated_requests = UINT32_MAX,
                 .waiting_bytes = is_tight ? 16u * KIB : 128u * MIB},
    };
    for (unsigned side = 0; side < INTAKE_SIDES; side++) {
        limits->sides[side] = (struct intake_side_limits){
            .connections = UINT32_MAX,
            .asker_requests = UINT32_MAX,
            .requests = is_tight ? 24 : 65536,
            .request_bytes = is_tight ? 2u * MIB : 128u * MIB,
            .asker_unsent_bytes = UINT64_MAX,
            .asker_unsent_max_bytes = UINT64_MAX,
            .unsent_bytes = UINT64_MAX,
        };
    }
}

static void plan_core(struct world *world)
{
    struct core_config *config = &world->plan.core;
    core_config_defaults(config);
    config->write_timeout_ms = (uint32_t)random_between(&world->random, 500, 2000);
    config->read_timeout_ms = (uint32_t)random_between(&world->random, 500, 3000);
    config->speculative_read_ms = (uint32_t)random_between(&world->random, 5, 200);
    config->takeover_delay_ms = (uint32_t)random_between(&world->random, 300, 3000);
    /* Tight tables in some seeds: what does not fit is refused, and nothing is lost. */
    config->operations_max = random_chance(&world->random, 300) ? 48 : 2048;
    config->operations_bytes_max = random_chance(&world->random, 100) ? 32u * MIB : 512u * MIB;
    config->outbox_entries_max = random_chance(&world->random, 200) ? 40 : 8192;
    /* So small that the oldest events are always folded to make room. */
    config->log_events_max = random_chance(&world->random, 400) ? 256 : 1u << 14;
    config->log_events_grown_max = world->options.seed % 2 == 0 ? 1024 : 0;
    /* The crowd's conversation is a channel in some. */
    config->fanout_members_max =
        random_chance(&world->random, 150) ? CROWD_MIN : FANOUT_MEMBERS_DEFAULT;
    if (world_has(world, EXTRA_CROSSING) && random_chance(&world->random, 400)) {
        config->fanout_members_max = (uint32_t)random_between(&world->random, 2, 7);
    }
    config->dead_run_min = 2;
    static const uint32_t history_cache_bytes[] = {MIB, MIB, MIB, 4u * KIB, 0};
    config->history_cache_bytes = history_cache_bytes[world->options.seed % 5];
    config->rounds_first_token = world->options.seed * UINT64_C(0x9e3779b97f4a7c15);
    config->fingerprint_after_misses =
        world->options.seed % 3 == 0 ? UINT32_MAX : world->options.seed % 4;
    config->forget_after_ms = 4 * CLOCK_WRONG_MS;
    config->conversations_cached_max = random_chance(&world->random, 300) ? 2 : 1024;
    /* Hosts start often, and each time all of it is cleared. */
    config->versions_cached = 1024;
    /* So few that some are forgotten all the time, but as many as a fragment may have. */
    config->recent_messages = random_chance(&world->random, 300) ? 1024 : 1u << 14;
    /* Not drawn, as the next ones. */
    if (world->options.seed % 7 == 0) {
        config->hint_bytes_max = 16u * KIB;
        config->hints_bytes_max = 24u * KIB;
    }
    /* No promise rests on hints, and they would hide one that does. */
    if (world->options.seed % 7 == 3) {
        config->hint_window_ms = 0;
    }
    /* Users who are refused now and then, because they send too much, and devices that are woken:
     * not drawn, so that what other seeds are stays as it is. */
    if (world->options.seed % 11 == 0) {
        config->wakes_devices = true;
        config->outbox_entries_max = 8192;
    }
    if (world->options.seed % 13 == 0) {
        config->quotas.rate[QUOTA_USER][QUOTA_REQUESTS] = 1;
        config->quotas.rate[QUOTA_CONNECTION][QUOTA_REQUESTS] = 20;
    }
}

/* Where tables are so small that writes are refused, replicas differ until somebody reads. */
static bool plan_has_absence(const struct world *world)
{
    const struct world_plan *plan = &world->plan;
    bool has_room = plan->core.operations_max >= 2048 && plan->core.outbox_entries_max >= 8192 &&
                    plan->core.operations_bytes_max >= 512u * MIB &&
                    plan->core.hints_bytes_max >= 1u * MIB && plan->core.hint_window_ms > 0 &&
                    plan->intake.batch_bytes >= 64u * MIB;
    return world_has(world, EXTRA_ABSENCE) && plan->replication_factor >= 3 && has_room &&
           world->options.seed % 4 == 2;
}

/* A seed has one of three things, by its remainder, unless it is to have them together. */
static bool plan_has_third(const struct world *world, enum world_extra extra, uint64_t remainder)
{
    return world_has(world, extra) &&
           (world->options.seed % 3 == remainder || world_has(world, EXTRA_TOGETHER));
}

static bool plan_has_listeners(const struct world *world)
{
    return plan_has_third(world, EXTRA_LISTENERS, 1) || world_has(world, EXTRA_SHORT_LOGS) ||
           world_has(world, EXTRA_UNLINKING) || world_has(world, EXTRA_IDLE);
}

/* Mostly three to six nodes and three replicas; clusters of one or two and other factors too. */
static void plan_cluster(struct world *world)
{
    static const uint32_t factors[] = {1, 2, 3, 3, 3, 3, 3, 3, 5, 5};
    struct world_plan *plan = &world->plan;
    struct random *random = &world->random;
    uint32_t drawn = (uint32_t)random_between(random, 3, 6);
    drawn = random_chance(random, 120) ? (uint32_t)random_between(random, 1, 2) : drawn;
    uint32_t factor = factors[random_under(random, sizeof factors / sizeof factors[0])];
    plan->node_count = world->options.nodes != 0 ? world->options.nodes : drawn;
    plan->replication_factor = factor < plan->node_count ? factor : plan->node_count;
    plan->rack_count = (uint32_t)random_between(random, 1, 3);
}

/* Without faults, and with tables and timeouts that nothing should meet. */
static void plan_climate(struct world *world)
{
    struct world_plan *plan = &world->plan;
    uint64_t drawn = random_under(&world->random, 1000);
    bool may_be_slow = plan->replication_factor >= 3;
    plan->slow_host = (uint16_t)random_under(&world->random, plan->node_count);
    if (drawn < FAIR_PERMILLE) {
        plan->climate = CLIMATE_FAIR;
    } else if (drawn < FAIR_PERMILLE + ONE_SLOW_PERMILLE && may_be_slow) {
        plan->climate = CLIMATE_ONE_SLOW;
    }
    if (plan->climate == CLIMATE_FOUL) {
        return;
    }
    core_config_defaults(&plan->core);
    plan->core.speculative_read_ms = 50;
    plan->buggify = 0;
    plan->reads_fail = 0;
    plan->lies = 0;
    plan->skew_max_ms = 100;
}

/* A hole in one log is seldom one in all of a quorum's. So in some seeds there is but one log, and
 * it takes long to become durable, while much comes for those who listen. Not drawn, so that what
 * the other seeds draw stays as it is. */
static void plan_lone_logs(struct world *world)
{
    world->plan.has_lone_logs = plan_has_listeners(world) && world->options.seed % 4 == 3;
    if (world->plan.has_lone_logs) {
        world->plan.replication_factor = 1;
        world->plan.commit_mean_us = SLOW_COMMIT_MEAN_US;
    }
}

/* A single node forgets what it has judged a write by before that is on the disk, and may not be
 * able to read it again. Not drawn, so that what the other seeds draw stays as it is. */
static void plan_short_memory(struct world *world)
{
    if (world->plan.node_count == 1 && world->plan.climate == CLIMATE_FOUL) {
        world->plan.core.versions_cached = VERSION_CACHE_WAYS;
        world->plan.reads_fail =
            world->options.seed % 2 == 0 ? READS_FAIL_MAX_PERMILLE : world->plan.reads_fail;
        world->plan.commit_mean_us = SLOW_COMMIT_MEAN_US;
    }
}

/* Not drawn, so that what the other seeds draw stays as it is. In these others only reads make
 * replicas alike, and have to do it. */
static void plan_repair(struct world *world)
{
    struct core_config *config = &world->plan.core;
    bool heals = world_has(world, EXTRA_HEALING) && world->plan.climate == CLIMATE_FOUL;
    bool is_due = heals ? world->options.seed % 2 == 0 : world->options.seed % 8 == 2;
    world->plan.has_rebuild = world_has(world, EXTRA_REBUILD) && is_due &&
                              world->plan.replication_factor >= 3 &&
                              world->plan.climate == CLIMATE_FOUL;
    world->plan.has_repair = (world_has(world, EXTRA_REPAIR) && world->options.seed % 4 == 0) ||
                             world->plan.has_rebuild || heals || world_has(world, EXTRA_SCRUB);
    if (world->options.seed % 3 != 0) { /* in the others, doubts get no help from a second scrub */
        config->scrub_interval_ms = SCRUB_INTERVAL_MS;
    }
    config->repair_bytes_per_s = world->plan.has_repair ? 64u * MIB : 0;
    config->repair_pause_ms = REPAIR_PAUSE_MS;
    config->garbage_round_ms = GARBAGE_ROUND_MS;
    config->records_kept_ms = RECORDS_KEPT_MS;
    config->compare_rows_max = 5 + (uint32_t)(world->options.seed % 60);
    if (heals) {
        world->plan.rebuild_kind = (enum rebuild_kind)random_under(&world->random, REBUILD_KINDS);
        world->plan.doubles = (uint32_t)random_under(&world->random, DOUBLES_MAX_PERMILLE);
    }
    /* A backup from before what may have been collected is refused (restore_choice.c). */
    if (world->plan.has_rebuild && world->plan.rebuild_kind == REBUILD_RESTORED) {
        config->records_kept_ms +=
            2 * (2 * world->plan.faults_us + SETTLE_MAX_US) / MICROSECONDS_PER_MS;
    }
}

/* Hints end as they do after hours and weeks, and what is left of messages goes no sooner: but not
 * where hints alone have to do. */
static void plan_short_hints(struct world *world)
{
    struct core_config *config = &world->plan.core;
    if (!world->plan.has_repair || world->plan.climate != CLIMATE_FOUL || world->plan.has_absence) {
        return;
    }
    config->hint_life_ms = config->remains_kept_ms = RECORDS_KEPT_MS / 2;
    if (world_has(world, EXTRA_HEALING) && world->options.seed % 4 < 2 &&
        config->hint_window_ms > 0) {
        config->hint_window_ms = HINT_WINDOW_MS;
    }
}

/* Without them no contacts are read, so that what happens in a seed stays as it is. */
static void plan_pests(struct world *world)
{
    struct world_plan *plan = &world->plan;
    plan->has_pests = world_has(world, EXTRA_PESTS) && plan->climate == CLIMATE_FOUL;
    plan->core.ignores_contacts =
        !world_has(world, EXTRA_PESTS) && !world_has(world, EXTRA_COMMUNITY);
    if (plan->has_pests) {
        plan->core.wakes_devices = true;
        plan->core.outbox_entries_max = 8192;
        plan->core.quotas.rate[QUOTA_MEMBER][QUOTA_REQUESTS] = PESTS_SENDS_PER_MIN;
    }
}

/* Their rows are not read back, so those of other applications could not be told from them. A
 * user's one request a second would not let a group be made. */
static void plan_circle(struct world *world)
{
    struct world_plan *plan = &world->plan;
    plan->has_circle = world_has(world, EXTRA_SECURE) && plan->climate == CLIMATE_FOUL;
    if (plan->has_circle) {
        plan->has_wide = false;
        plan->core.quotas.rate[QUOTA_USER][QUOTA_REQUESTS] = 0;
    }
}

static void plan_stutter(struct world *world)
{
    struct world_plan *plan = &world->plan;
    plan->has_stutter = world_has(world, EXTRA_STUTTER) && plan->climate != CLIMATE_FAIR;
    if (plan->has_stutter) {
        plan->core.checks = 1U << CHECK_SEND;
        plan->core.wakes_devices = true;
        plan->core.outbox_entries_max = 8192;
    }
}

/* In four seeds of eleven, which has nothing in common with the other parts that seeds go by. They
 * have two hosts more, so that there are some to come and go. */
static void plan_several(struct world *world)
{
    static const bool by_seed[11] = {[1] = true, [6] = true, [7] = true, [9] = true};
    struct world_plan *plan = &world->plan;
    plan->has_several = world_has(world, EXTRA_RING) && plan->climate == CLIMATE_FOUL &&
                        !plan->has_outages &&
                        (by_seed[world->options.seed % 11] || world_has(world, EXTRA_SEVERAL));
    if (plan->has_several && world->options.nodes == 0) {
        plan->node_count += 2;
    }
}

static void plan_outages(struct world *world)
{
    struct world_plan *plan = &world->plan;
    plan->has_outages = world_has(world, EXTRA_OUTAGES) && world_has(world, EXTRA_RING) &&
                        plan->climate == CLIMATE_FOUL && !plan->has_lone_logs;
    /* With fewer replicas, some member of a crowd would always lack a quorum. */
    if (plan->has_outages && plan->replication_factor < 3) {
        plan->replication_factor = 3;
    }
    if (plan->has_outages && world->options.nodes == 0) {
        plan->node_count += OUTAGES_MORE_HOSTS;
    }
}

/* From a table for each chunk to one for everything. */
static void plan_ingest(struct world *world)
{
    const uint64_t seed = world->options.seed;
    if (world_has(world, EXTRA_INGEST) || (seed >= INGEST_FIRST_SEED && seed % 7 != 0)) {
        world->plan.core.ingest_table_bytes = UINT64_C(1) << (4 * (seed / 2 % 6));
    }
}

void world_plan_draw(struct world *world)
{
    struct world_plan *plan = &world->plan;
    struct random *random = &world->random;
    plan_cluster(world);
    plan->keyspace = world->options.seed % 3 == 1 || world_has(world, EXTRA_OWN_REPLICAS) ? 1 : 0;
    plan->user_count = (uint32_t)random_between(random, 5, 14);
    plan->actor_count = plan->user_count + (uint32_t)random_under(random, plan->user_count);
    plan->conversation_count = (uint32_t)random_between(random, 4, 8);
    plan->crowd_count = (uint32_t)random_between(random, CROWD_MIN, CROWD_MAX);
    plan->faults_us = DEFAULT_FAULTS_US;
    if (world->options.minutes > 0) {
        plan->faults_us = (uint64_t)(world->options.minutes * 60.0 * MICROSECONDS_PER_SECOND);
    }
    plan->think_mean_us = random_between(random, 20000, 300000);
    plan->commit_mean_us = random_between(random, 100, 4000);
    plan_lone_logs(world);
    plan->inline_reads = (uint32_t)random_between(random, 300, 1000);
    plan->skew_max_ms = random_under(random, 4) == 0 ? 5000 : random_under(random, 300);
    plan->buggify = (uint32_t)random_under(random, 8);
    plan->reads_fail =
        random_chance(random, 400) ? (uint32_t)random_under(random, READS_FAIL_MAX_PERMILLE) : 0;
    plan->weak_calls = random_chance(random, 250) ? 500 : 150;
    uint32_t lies = (uint32_t)random_under(random, 30);
    plan->lies = world_has(world, EXTRA_LIES) && random_chance(random, 700) ? lies : 0;
    plan_core(world);
    plan_climate(world);
    plan_intake(world);
    plan_repair(world);
    plan_short_memory(world);
    /* Not drawn, so that what the other seeds draw stays as it is. */
    bool has_changes = plan_has_third(world, EXTRA_CHANGES, 0) && plan->climate == CLIMATE_FOUL;
    plan->changes = has_changes ? CHANGES_PERMILLE : 0;
    plan->has_club = plan_has_third(world, EXTRA_CLUB, 2) && plan->climate == CLIMATE_FOUL;
    plan->has_mentions = world_has(world, EXTRA_MENTIONS) && world->options.seed % 6 == 4;
    bool has_others = plan->replication_factor >= 3 && plan->climate == CLIMATE_FOUL;
    plan->loses_host =
        (random_chance(random, LOSS_PERMILLE) && has_others && world_has(world, EXTRA_LOSS)) ||
        plan->has_rebuild;
    plan->lost_host = (uint16_t)random_under(random, plan->node_count);
    /* Nor this. With a host's disk goes what only its logs held of a quorum. */
    bool has_listeners = plan_has_listeners(world);
    plan->listeners = has_listeners && !plan->loses_host ? LISTENERS : 0;
    plan->guest_listeners = plan->listeners > 0 && plan->has_club ? GUEST_LISTENERS : 0;
    plan->has_absence = plan_has_absence(world);
    /* Who is counted with an empty disk has forgotten what it promised. */
    plan->has_registers = world_has(world, EXTRA_REGISTERS) && world->options.seed % 5 == 1 &&
                          (!plan->loses_host || plan->has_rebuild);
    /* What was not read while its disk was away is on fewer than a quorum. */
    plan->has_wide = world_has(world, EXTRA_WIDE) && world->options.seed % 5 == 3 &&
                     (!plan->loses_host || plan->has_rebuild);
    plan_outages(world);
    plan_several(world);
    plan->has_ring = world_has(world, EXTRA_RING) && plan->climate == CLIMATE_FOUL &&
                     plan->node_count > plan->replication_factor;
    plan->has_centres =
        world_has(world, EXTRA_CENTRES) && plan->climate == CLIMATE_FOUL && plan->node_count > 1;
    plan->has_ring = plan->has_ring && (!plan->has_centres || plan->node_count >= 4);
    plan->has_several = plan->has_several && plan->has_ring;
    plan->has_outages = plan->has_outages && plan->has_ring;
    plan->has_successor = plan->has_ring && !plan->has_several && !plan->has_outages &&
                          plan->replication_factor >= 3 && world->options.seed % 2 == 1;
    if (plan->has_ring) {
        plan->loses_host = plan->has_rebuild = plan->has_absence = false;
    }
    if (plan->has_successor) {
        plan->has_repair = true;
        plan->core.repair_bytes_per_s = 64u * MIB;
    }
    if (world_has(world, EXTRA_SHORT_LOGS)) {
        plan->core.log_retention_ms = SHORT_LOGS_MS;
    }
    plan->core.change_retention_ms = world_has(world, EXTRA_STREAM) ? UINT32_MAX : 0;
    plan_ingest(world);
    plan_short_hints(world);
    plan_pests(world);
    plan_circle(world);
    plan_stutter(world);
    plan->core.trim_round_ms = has_listeners ? TRIM_ROUND_MS : plan->core.trim_round_ms;
    plan->core.log_kept_min_ms = 0; /* it would outlast the run, and hide what trimming does */
}
