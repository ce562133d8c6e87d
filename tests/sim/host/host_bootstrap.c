/*
 * `bootstrap: auto`: a host with a blank disk asks the others, and decides as the daemon does
 * (node/shell/topology/discovery.h). Many answers are lost, and a host that is down gives none.
 */
#include "tests/sim/host/host.h"

#include "base/assert.h"
#include "ring/bootstrap.h"

#define ROUND_US 500000u
#define PARTITIONED_PERMILLE 700u

static void answer_note(const struct host *host, const struct host *other,
                        struct bootstrap_survey *survey)
{
    const struct host_disk *disk = other->disk;
    const struct bootstrap_witness witness = {.version = disk->ring,
                                              .has_met = !id_is_zero(&disk->known[host->index]),
                                              .is_original = !disk->identity.accepts_loss};
    enum bootstrap_standing standing = STANDING_MEMBER;
    if (disk->is_blank) {
        standing = STANDING_EMPTY;
    } else if (other->state != HOST_UP || !other->is_listening) {
        standing = STANDING_SILENT;
    } else if (!rings_knows(other, host->index)) {
        standing = STANDING_OUTSIDER;
    } else if (bootstrap_is_awaited(&witness)) {
        standing = STANDING_AWAITED;
    }
    bootstrap_note(survey, standing, disk->ring);
}

static enum bootstrap_action round_run(struct host *host)
{
    const struct world *world = host->world;
    struct bootstrap_survey survey = {0};
    const bool is_partitioned =
        world->plan.climate == CLIMATE_FOUL && random_chance(&host->random, PARTITIONED_PERMILLE);
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        if (i == host->index || world_is_lost(world, i)) {
            continue;
        }
        if (is_partitioned && random_chance(&host->random, 950)) {
            bootstrap_note(&survey, STANDING_SILENT, 0);
        } else {
            answer_note(host, world->hosts[i], &survey);
        }
    }
    return bootstrap_decide(&survey, true);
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
