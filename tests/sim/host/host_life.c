/* The host's life: starts, crashes, pauses. */
#include "node/core/state.h"
#include "node/core/warm_state.h"
#include "tests/sim/host/host.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/limits.h"
#include "node/core/machine/tasks.h"
#include "node/core/replica/page/inbox_index.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/store/engine/id_bound.h"
#include "tests/sim/faults/scrubs.h"

#define BOOT_OFFSET_MAX_MS 1000000u

struct host *host_create(struct world *world, uint16_t index)
{
    struct host *host = calloc(1, sizeof *host);
    COLUMBA_ASSERT(host != NULL);
    host->world = world;
    host->index = index;
    random_stream(&host->random, world->options.seed, STREAM_HOST + index);
    random_stream(&host->tears, world->options.seed, STREAM_TEARS + index);
    random_stream(&host->impostor.random, world->options.seed, STREAM_IMPOSTOR + index);
    counted_memory_init(&host->core_memory);
    counted_memory_init(&host->gossip_memory);
    host_disk_create(host);
    arena_init(&host->decoding, memory_system(), DECODE_ARENA_MAX_BYTES);
    arena_init(&host->lying, memory_system(), 4u * DECODE_ARENA_MAX_BYTES);
    list_init(&host->inputs);
    list_init(&host->taken);
    uint64_t skew_max = world->plan.skew_max_ms;
    host->skew_ms = (int64_t)random_under(&host->random, 2 * skew_max + 1) - (int64_t)skew_max;
    host_links_attach(host);
    return host;
}

void host_destroy(struct host *host)
{
    if (host == NULL) {
        return;
    }
    if (host->state != HOST_DOWN) {
        host_crash(host, false);
    }
    host_warm_state_drop(host);
    host_disk_destroy(host);
    arena_clear(&host->decoding);
    arena_clear(&host->lying);
    free(host);
}

uint64_t host_monotonic_ms(const struct host *host)
{
    return world_now_us(host->world) / MICROSECONDS_PER_MS + host->monotonic_offset_ms;
}

uint64_t host_awake_us(const struct host *host)
{
    uint64_t now_us = host->state == HOST_PAUSED ? host->paused_at_us : world_now_us(host->world);
    return now_us - host->paused_us;
}

void host_start(struct host *host)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN);
    if (host->disk->is_blank && !host_bootstrap(host)) {
        return;
    }
    if (host->disk->is_damaged) {
        host_disk_salvage(host);
    }
    host->life++;
    host->disk->start_count++;
    host->monotonic_offset_ms = 1 + random_under(&host->random, BOOT_OFFSET_MAX_MS);
    host->core_memory.fail_permille = 0;
    struct core_config config = host->world->plan.core;
    config.self = host->index;
    config.is_rebuilding = host->disk->is_rebuilding;
    config.start_count = host->disk->start_count;
    enum columba_error error = id_bound_get(host->engine, memory_system(), &config.ids_bound_ms);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    if (config.change_retention_ms != 0) {
        error = change_log_open(host->engine, true, config.start_count, &config.change_log);
        COLUMBA_ASSERT(error == COLUMBA_OK);
    }
    config.log_incarnation = log_incarnation_of(&host->disk->identity);
    config.seed = random_next(&host->random);
    const struct topology *topology = rings_begin(host, &config);
    config.compares_clocks = topology->node_count > 1;
    config.is_unsettled = host->disk->settled < topology->version;
    host->core = core_create(&host->core_memory.memory, &config, topology);
    COLUMBA_ASSERT(host->core != NULL);
    cover_sweep_start(host->core);
    if (host->world->options.seed % 2 == 0) {
        host->core->inbox_indexes->min_rows = 2; /* simulated inboxes are short */
    }
    warm_state_give(host->warm, host->core);
    host_warm_state_drop(host);
    error = tasks_load(core_tasks(host->core), host->engine, 0);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    error = erase_batch_load(host->core, host->engine);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    scrubs_host_load(host);
    host_intake_start(host);
    host->state = HOST_UP;
    host->clock_agrees = host->is_clock_wrong = false;
    host->is_clock_confirmed = host->knows_time = !config.compares_clocks;
    host->timer_at_us = UINT64_MAX;
    network_up(host->world->network, host->index);
    trace_note(&host->world->trace, "host %u starts, life %llu", host->index,
               (unsigned long long)host->disk->start_count);
    host_directory_start(host);
    rings_started(host);
    core_now(host->core, host_monotonic_ms(host), host_unix_ms(host));
    core_step(host->core, &(struct event){.type = EVENT_STARTED});
    host_effects_drain(host);
    host_disk_look(host);
    host_gossip_start(host);
    host_links_start(host);
    host_turn_soon(host);
}

static void check_memory(const struct host *host)
{
    /* With a warm state, a leak shows when that is dropped or when the next core ends. */
    if (host->warm == NULL && host->core_memory.blocks != 0) {
        findings_add(&host->world->findings, "host %u: the core leaks %llu blocks, %llu B",
                     host->index, (unsigned long long)host->core_memory.blocks,
                     (unsigned long long)host->core_memory.bytes);
    }
}

void host_warm_state_drop(struct host *host)
{
    const bool is_unused = host->warm != NULL && host->core == NULL;
    warm_state_destroy(host->warm, &host->core_memory.memory);
    host->warm = NULL;
    if (is_unused) {
        check_memory(host);
    }
}

void host_reload(struct host *host)
{
    host->keeps_confirmed_clock = host->is_clock_confirmed;
    host->confirmed_off_ms = host_clock_off_ms(host);
    scrubs_host_close(host);
    host->warm =
        (host->index + host->disk->start_count) % 4 == 0 ? NULL : warm_state_take(host->core);
    host_crash(host, false);
}

void host_pushes_lose(struct host *host)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN);
    host->pushes_dropped += host->pushes_noted;
    host->pushes_noted = 0;
}

void host_crash(struct host *host, bool silent)
{
    COLUMBA_ASSERT(host->state != HOST_DOWN);
    trace_note(&host->world->trace, "host %u crashes%s", host->index, silent ? " silently" : "");
    network_down(host->world->network, host->index, silent);
    host_commit_interrupt(host, silent);
    struct core_counters counters;
    core_counters_get(host->core, &counters);
    host->takeovers += counters.takeovers;
    host->pushes_dropped += counters.pushes_dropped;
    host->pushes_noted = host->core->outbox.pushes;
    core_destroy(host->core);
    host->core = NULL;
    check_memory(host);
    host_gossip_stop(host);
    host_inputs_clear(host);
    host_intake_stop(host);
    host->state = HOST_DOWN;
    host->life++;
    host->crashes++;
    host->link_count = 0;
    host->is_dying = false;
    host->is_stopping = false;
    host->is_disk_full = false;
    host->disk_looked_us = 0;
    host->fail_commit_in = 0;
    host->has_turn = false;
    host->request_count = 0;
}

void host_pause(struct host *host)
{
    if (host->state == HOST_UP) {
        trace_note(&host->world->trace, "host %u pauses", host->index);
        host->state = HOST_PAUSED;
        host->paused_at_us = world_now_us(host->world);
    }
}

void host_resume(struct host *host)
{
    if (host->state == HOST_PAUSED) {
        trace_note(&host->world->trace, "host %u goes on", host->index);
        host->state = HOST_UP;
        host->paused_us += world_now_us(host->world) - host->paused_at_us;
        host_turn_soon(host);
    }
}

uint64_t host_takeovers(const struct host *host)
{
    struct core_counters counters = {0};
    if (host->core != NULL) {
        core_counters_get(host->core, &counters);
    }
    return host->takeovers + counters.takeovers;
}
