#include "node/core/retune.h"
#include "tests/sim/faults/scrubs.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub.h"
#include "node/core/task/repair/scrub_row.h"
#include "node/core/task/repair/scrub_state.h"
#include "ring/token.h"
#include "tests/sim/host/host.h"

#define POLL_US 500000U
#define CANARIES_MAX 256U
#define STREAM_SCRUBS 70U
/* A pass then takes seconds, so that faults find it unfinished. */
#define SLOW_BYTES_PER_S (UINT64_C(4) * KIB)
#define ORDER_PERMILLE 30U

struct canary {
    struct key_bytes key;
    uint64_t token;
    uint16_t host;
    uint64_t durable_ms; /* no clock had shown a later time when it was durable; 0: not yet */
};

struct scrubs {
    struct random random;
    struct canary canaries[CANARIES_MAX];
    uint32_t count;
    uint64_t hurried_ms;
    uint64_t latest_ms; /* that any host's clock has shown */
};

static uint64_t true_unix_ms(const struct world *world)
{
    return UNIX_EPOCH_MS + world_now_us(world) / MICROSECONDS_PER_MS;
}

static enum columba_error canary_get(const struct host *host, const struct canary *canary)
{
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), ARENA_CHUNK_BYTES);
    const enum columba_error error = host->engine->table->get(
        host->engine, SPACE_ROWS, TIER_ALL, key_slice(&canary->key), &arena, &row);
    arena_clear(&arena);
    return error;
}

static void canary_plant(struct scrubs *scrubs, struct host *host)
{
    char name[32];
    (void)snprintf(name, sizeof name, "canary-%u", (unsigned)random_next(&scrubs->random));
    struct row_key key = {.table = TABLE_USER,
                          .partition = id_of_name(ID_USER, slice_of_text(name))};
    key.token = token_of_partition(PARTITION_USER, &key.partition);
    const struct scrub_range *range = scrub_range_from(host->core->repair.scrub, key.token);
    if (range == NULL || range->first > key.token || host->is_disk_full) {
        return;
    }
    uint8_t buffer[64];
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_USER_NAME, .value = slice_of_text(name)});
    struct canary *canary = &scrubs->canaries[scrubs->count];
    scrubs->count++;
    *canary = (struct canary){.key = row_key_encode(&key), .token = key.token, .host = host->index};
    (void)batch_write(host->core, EFFECT_MERGE, key_slice(&canary->key), row_writer_done(&row));
    host_effects_drain(host);
    host_turn_soon(host);
}

/* A claim is about replicas in the epochs and the ring that the claiming host knows. */
static bool is_as_known(const struct host *host, const struct host *replica)
{
    if (replica->core == NULL) {
        return false;
    }
    const struct core *ours = host->core;
    const struct core *theirs = replica->core;
    return ours->cluster.topology->version == theirs->cluster.topology->version &&
           ours->repair.scrub->peers[replica->index].epoch ==
               theirs->repair.scrub->peers[replica->index].epoch;
}

static void claim_check(const struct host *host, const struct canary *canary)
{
    const uint64_t through_ms = core_repaired_through_ms(host->core, canary->token, canary->token);
    if (through_ms <= canary->durable_ms + CLOCK_WRONG_MS) {
        return;
    }
    const struct cluster *cluster = &host->core->cluster;
    const struct replica_set *replicas = placement_replicas(cluster->topology, canary->token);
    const struct host *lacking = NULL;
    bool exists = false;
    for (unsigned i = 0; i < replicas->count; i++) {
        const struct host *replica = host->world->hosts[cluster->handles[replicas->node[i]]];
        if (!is_as_known(host, replica)) {
            return;
        }
        const enum columba_error error = canary_get(replica, canary);
        exists |= error == COLUMBA_OK;
        lacking = error == ERR_NOT_FOUND ? replica : lacking;
    }
    if (exists && lacking != NULL) {
        findings_add(
            &host->world->findings,
            "host %u: a range counts as repaired, but host %u lacks a row from %llu ms earlier",
            host->index, lacking->index, (unsigned long long)(through_ms - canary->durable_ms));
    }
}

static void canary_check(const struct world *world, struct canary *canary)
{
    if (canary->durable_ms == 0) {
        if (canary_get(world->hosts[canary->host], canary) == COLUMBA_OK) {
            canary->durable_ms = world->scrubs->latest_ms;
        }
        return;
    }
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        if (world->hosts[i]->core != NULL) {
            claim_check(world->hosts[i], canary);
        }
    }
}

static void passes_prolong(struct scrubs *scrubs, struct host *host)
{
    struct core *core = host->core;
    const bool is_slow = !host->world->is_calm && !repair_is_awaited(core);
    struct core_config config = core->config;
    config.repair_bytes_per_s =
        is_slow ? SLOW_BYTES_PER_S : host->world->plan.core.repair_bytes_per_s;
    if (config.repair_bytes_per_s != core->config.repair_bytes_per_s) {
        const bool is_retuned = core_retune(core, &config);
        COLUMBA_ASSERT(is_retuned);
    }
    if (is_slow && host->state == HOST_UP && random_chance(&scrubs->random, ORDER_PERMILLE) &&
        task_running(&core->tasks, TASK_REPAIR) == NULL) {
        trace_note(&host->world->trace, "host %u: an operator begins a repair", host->index);
        repair_order(core, 0, 0, 0);
        host_turn_soon(host);
    }
}

static void poll_due(void *context, uint64_t unused)
{
    struct world *world = context;
    struct scrubs *scrubs = world->scrubs;
    if (world->is_over) {
        return;
    }
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        scrubs->latest_ms = MAX(scrubs->latest_ms, host_unix_ms(world->hosts[i]));
        if (world->hosts[i]->core == NULL) {
            continue;
        }
        if (world->options.seed / 2 % 2 == 1) {
            passes_prolong(scrubs, world->hosts[i]);
        }
    }
    struct host *host = world->hosts[random_under(&scrubs->random, world->plan.node_count)];
    const bool plants = !world->is_calm && scrubs->count < CANARIES_MAX;
    if (plants && host->state == HOST_UP) {
        canary_plant(scrubs, host);
    }
    for (uint32_t i = 0; i < scrubs->count; i++) {
        canary_check(world, &scrubs->canaries[i]);
    }
    schedule_after(&world->schedule, POLL_US, poll_due, world, unused);
}

struct scrubs *scrubs_create(struct world *world)
{
    if (!world->plan.has_repair) {
        return NULL;
    }
    struct scrubs *scrubs = calloc(1, sizeof *scrubs);
    COLUMBA_ASSERT(scrubs != NULL);
    random_stream(&scrubs->random, world->options.seed, STREAM_SCRUBS);
    schedule_after(&world->schedule, POLL_US, poll_due, world, 0);
    return scrubs;
}

static void progress_trace(const struct host *host)
{
    const struct scrub *scrub = host->core->repair.scrub;
    uint32_t times = 0;
    uint32_t passes = 0;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        times += scrub->ranges[i].through_ms != 0;
        passes += scrub->ranges[i].routine.begun_ms != 0 || scrub->ranges[i].order.begun_ms != 0;
    }
    trace_note(&host->world->trace, "host %u keeps the times of %u ranges, and resumes %u passes",
               host->index, times, passes);
}

void scrubs_host_load(struct host *host)
{
    if (host->world->plan.has_repair) {
        const enum columba_error error =
            scrub_load(host->core, host->engine, (struct scrub_start){0});
        COLUMBA_ASSERT(error == COLUMBA_OK);
        progress_trace(host);
    }
}

void scrubs_host_close(struct host *host)
{
    if (core_in_flight(host->core) > 0 || host->committing_batch != 0 || host->is_disk_full) {
        return;
    }
    if (scrub_close(host->core)) {
        trace_note(&host->world->trace, "host %u stops gracefully", host->index);
        scrub_tick(host->core);
        host_effects_drain(host);
        (void)host->engine->table->commit(host->engine, host->gathering, true);
    }
}

void scrubs_hurry(struct world *world)
{
    world->scrubs->hurried_ms = true_unix_ms(world);
    world->plan.core.scrub_interval_ms = world->plan.core.repair_pause_ms;
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        if (world->hosts[i]->core != NULL) {
            world->hosts[i]->core->config.scrub_interval_ms = world->plan.core.scrub_interval_ms;
        }
    }
}

void scrubs_purging_set(struct world *world, bool is_enabled)
{
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        if (world->hosts[i]->core != NULL) {
            world->hosts[i]->core->config.garbage_round_ms =
                is_enabled ? world->plan.core.garbage_round_ms : 0;
        }
    }
}

bool scrubs_are_finished(const struct world *world)
{
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        const struct core *core = world->hosts[i]->core;
        if (world_is_lost(world, (uint16_t)i) || core->repair.scrub->range_count == 0) {
            continue;
        }
        if (core_repaired_through_ms(core, 0, UINT64_MAX) <
            world->scrubs->hurried_ms + CLOCK_WRONG_MS) {
            return false;
        }
    }
    return true;
}
