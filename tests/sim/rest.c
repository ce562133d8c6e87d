#include "tests/sim/rest.h"

#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/circle.h"
#include "tests/sim/workload/club.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/importer.h"
#include "tests/sim/workload/pests.h"
#include "tests/sim/workload/pushes.h"
#include "tests/sim/workload/registers.h"
#include "tests/sim/faults/rings.h"
#include "tests/sim/faults/sets.h"
#include "tests/sim/faults/tables.h"
#include "tests/sim/workload/wide.h"

static bool host_is_settled(const struct host *host, enum rest rest)
{
    if (host->state != HOST_UP) {
        return false;
    }
    struct core_counters counters;
    core_counters_get(host->core, &counters);
    /* Who is lost for now cannot be given what it misses. */
    bool has_hints = counters.hints > 0 && host->world->lost_host == NODE_NONE &&
                     host->world->out_hosts.count == 0;
    bool is_idle = counters.operations == 0 && core_in_flight(host->core) == 0;
    return !core_is_rebuilding(host->core) && counters.outbox_entries == 0 && !has_hints &&
           (is_idle || rest == REST_BUSY) && host_sees_all(host);
}

static bool players_are_done(const struct world *world)
{
    bool are_done = pests_are_done(world->pests) && circle_is_done(world->circle) &&
                    sets_are_done(world->sets) && tables_are_done(world->tables);
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        are_done =
            are_done && registers_are_done(world->registers[i]) && wide_is_done(world->wide[i]);
    }
    return are_done;
}

bool rest_is_reached(const struct world *world, enum rest rest)
{
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        if (!world_is_lost(world, i) && !host_is_settled(world->hosts[i], rest)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        if (world->actors[i]->is_busy) {
            return false;
        }
    }
    return rings_are_at_rest(world) && importer_is_done(world->importer) &&
           pushes_is_done(world->pushes) && club_is_quiet(world->club) && players_are_done(world);
}

static void report_host(struct world *world, const struct host *host)
{
    if (host->state != HOST_UP) {
        findings_add(&world->findings, "host %u is not up", host->index);
        return;
    }
    struct core_counters counters;
    core_counters_get(host->core, &counters);
    findings_add(&world->findings,
                 "host %u does not come to rest: %llu outbox entries, %llu operations, "
                 "%llu hints, %llu in flight, sees %s%s",
                 host->index, (unsigned long long)counters.outbox_entries,
                 (unsigned long long)counters.operations, (unsigned long long)counters.hints,
                 (unsigned long long)core_in_flight(host->core),
                 host_sees_all(host) ? "all" : "not all alive",
                 core_is_rebuilding(host->core) ? ", is being rebuilt" : "");
}

void rest_report(struct world *world)
{
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        if (!world_is_lost(world, i) && !host_is_settled(world->hosts[i], REST_IDLE)) {
            report_host(world, world->hosts[i]);
        }
    }
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        if (world->actors[i]->is_busy) {
            findings_add(&world->findings, "actor %u still waits", i);
        }
    }
    if (!rings_are_at_rest(world)) {
        rings_report(world);
    }
    if (!importer_is_done(world->importer)) {
        findings_add(&world->findings, "the import does not end");
    }
}
