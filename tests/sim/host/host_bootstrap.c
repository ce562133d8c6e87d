/*
 * `bootstrap: auto`: a host with a blank disk asks the others, and decides as the daemon does
 * (node/shell/topology/discovery.h). Many answers are lost, and a host that is down gives none.
 */
#include "tests/sim/host/host.h"

#include "base/assert.h"
#include "ring/bootstrap.h"

#define ROUND_US 500000u
#define PARTITIONED_PERMILLE 700u

static enum bootstrap_standing standing_of(const struct host *host, const struct host *other)
{
    const struct world *world = host->world;
    const struct host_disk *disk = other->disk;
    if (disk->is_blank) {
        return STANDING_EMPTY;
    }
    if (other->state != HOST_UP || !other->is_listening) {
        return STANDING_SILENT;
    }
    const struct topology *topology = world->rings == NULL ? world->topology : rings_of(other);
    struct bootstrap_witness witness = {
        .topology = topology,
        .member = topology_node_by_host(topology, &world->topology->nodes[host->index].host_id),
        .has_met = !id_is_zero(&disk->known[host->index]),
        .is_original = !disk->identity.accepts_loss};
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const uint16_t node = topology_node_by_host(world->topology, &topology->nodes[i].host_id);
        const bool is_up = node == other->index || other->is_peer_alive[node];
        if (!is_up || world->hosts[node]->disk->is_rebuilding) {
            witness.lacking[i / 8] |= (uint8_t)(1u << i % 8);
        }
    }
    return witness.member == TOPOLOGY_NODE_NONE ? STANDING_OUTSIDER
                                                : bootstrap_standing_of(&witness);
}

static enum bootstrap_action round_run(struct host *host)
{
    const struct world *world = host->world;
    struct bootstrap_survey survey = {0};
    const bool is_partitioned = random_chance(&host->random, PARTITIONED_PERMILLE);
    for (uint16_t i = 0; i < (uint16_t)world->plan.node_count; i++) {
        if (i == host->index || world_is_lost(world, i)) {
            continue;
        }
        if (is_partitioned && random_chance(&host->random, 950)) {
            bootstrap_note(&survey, STANDING_SILENT, 0);
        } else {
            bootstrap_note(&survey, standing_of(host, world->hosts[i]),
                           world->hosts[i]->disk->ring);
        }
    }
    return bootstrap_decide(&survey, true, false);
}

static void round_due(void *context, uint64_t argument)
{
    struct host *host = context;
    (void)argument;
    if (host->disk->is_blank && !host->world->is_over) {
        host_start(host);
    }
}

bool host_bootstrap(struct host *host)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN && host->disk->is_blank);
    const enum bootstrap_action action = round_run(host);
    if (action == BOOTSTRAP_WAIT) {
        schedule_after(&host->world->schedule, ROUND_US, round_due, host, 0);
        return false;
    }
    const bool had_data = host->life > 0;
    if (action != (had_data ? BOOTSTRAP_REBUILD : BOOTSTRAP_FOUND)) {
        findings_add(&host->world->findings, "host %u %s, and chose the bootstrap action %d",
                     host->index, had_data ? "lost its disk" : "is a new founder", (int)action);
    }
    host->disk->is_blank = false;
    host->disk->is_admitted = false;
    host->disk->is_rebuilding = action == BOOTSTRAP_REBUILD;
    host->disk->identity.accepts_loss = action == BOOTSTRAP_REBUILD;
    return true;
}
