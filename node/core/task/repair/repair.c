#include "node/core/task/repair/repair.h"

#include <xxhash.h>

#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_report.h"
#include "node/core/task/repair/scrub_state.h"

/* As long as a replica counts for nothing, another one that fails is one too many. */
#define REBUILD_FACTOR 4u
/* Of a node that is else not to compare anything. */
#define GAIN_BYTES_PER_S (16u * MIB)

int repair_init(struct core *core)
{
    const struct cluster *cluster = &core->cluster;
    struct repair *repair = &core->repair;
    *repair =
        (struct repair){.from_ms = core->is_rebuilding ? UINT64_MAX : 0, /* until rebuild_look */
                        .scrub = scrub_create(core->memory, cluster),
                        .doubts = doubts_create(core->memory, cluster->peer_count, cluster->self)};
    if (repair->scrub == NULL || repair->doubts == NULL) {
        return -1;
    }
    scrub_epoch_renew(core); /* until scrub_load finds that the last one still holds */
    return 0;
}

void repair_clear(struct repair *repair, struct memory *memory)
{
    scrub_destroy(repair->scrub, memory);
    doubts_destroy(repair->doubts, memory);
    repair->scrub = NULL;
    repair->doubts = NULL;
}

uint64_t repair_through_ms(const struct core *core, uint64_t first, uint64_t last)
{
    return scrub_is_confirmed(core, first, last) ? scrub_through_ms(core, first, last) : 0;
}

/* A change of the ring waits for this node's comparisons, or it counts for nothing until then. */
bool repair_is_awaited(const struct core *core)
{
    return core->gain.state == GAIN_UNDER_WAY || core->is_rebuilding;
}

uint64_t repair_hash_key(struct core *core)
{
    const uint64_t parts[2] = {++core->repair.keys, core->now_ms};
    uint64_t key = XXH3_64bits_withSeed(parts, sizeof(parts), core->config.seed);
    return key == 0 ? 1 : key;
}

/* What a node is to hold it has to get, though replicas are else made alike by reads only. */
uint64_t repair_rate(const struct core *core)
{
    uint64_t rate = core->config.repair_bytes_per_s;
    rate = rate == 0 && core->gain.state == GAIN_UNDER_WAY ? GAIN_BYTES_PER_S : rate;
    return repair_is_awaited(core) ? rate * REBUILD_FACTOR : rate;
}

uint64_t repair_lost_name(const struct core *core)
{
    uint64_t name = (core->config.log_incarnation ^ core->config.start_count << 1) | 1u;
    if (core->settle_ms != 0) { /* what came until then they have to fold as well */
        name ^= UINT64_C(1) << 62;
    }
    if (core->gain.state == GAIN_UNDER_WAY) {
        return name ^ UINT64_C(1) << 63;
    }
    return core->is_rebuilding ? name : 0;
}

/* Whoever does not know the time does not know which messages are over. */
bool repair_is_allowed(const struct core *core)
{
    return repair_rate(core) > 0 && core->mode == NODE_SERVING && clock_may_stamp(core);
}
