#include "tests/sim/faults/outages.h"

#include "base/assert.h"
#include "tests/sim/faults/nemesis.h"
#include "tests/sim/faults/rings.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/eraser.h"

#define SECOND_US ((uint64_t)MICROSECONDS_PER_SECOND)
/* Longer than a change waits for a host to come back, and shorter than it bears failing writes. */
#define DOWN_MIN_US (UINT64_C(1500) * KEEPER_GONE_MS)
#define DOWN_MAX_US (UINT64_C(750) * KEEPER_HELD_UP_MS)
#define START_US (3 * SECOND_US)
#define FINISH_MAX_US (1800 * SECOND_US)

struct outages {
    struct world *world;
    void (*run_until)(struct world *world, uint64_t until_us);
    struct random random;
    struct host *down; /* NULL: none yet */
    bool is_over;
};

/* Events outlive the call. */
static struct outages outages;

static void host_return(void)
{
    struct host *host = outages.down;
    if (host != NULL && host->state == HOST_DOWN && !world_is_lost(outages.world, host->index)) {
        host_start(host);
    }
}

static bool may_fall(const struct host *host)
{
    return host != outages.down && host->state == HOST_UP && !host->is_dying &&
           !world_is_lost(outages.world, host->index);
}

static void next_fall(void *context, uint64_t argument)
{
    struct world *world = context;
    if (outages.is_over) {
        return;
    }
    struct host *host = world->hosts[random_under(&outages.random, world->plan.node_count)];
    if (!may_fall(host)) {
        schedule_after(&world->schedule, SECOND_US / 10, next_fall, world, argument);
        return;
    }
    host_return();
    outages.down = host;
    host_crash(host, random_chance(&outages.random, 500));
    schedule_after(&world->schedule, random_between(&outages.random, DOWN_MIN_US, DOWN_MAX_US),
                   next_fall, world, argument);
}

static void await(bool (*is_done)(const struct world *world), const char *what)
{
    struct world *world = outages.world;
    const uint64_t end_us = world_now_us(world) + FINISH_MAX_US;
    while (!is_done(world) && world_now_us(world) < end_us) {
        outages.run_until(world, world_now_us(world) + SECOND_US);
    }
    if (is_done(world)) {
        trace_note(&world->trace, "%s has finished during outages", what);
    } else {
        findings_add(&world->findings, "%s does not finish while some host is always down", what);
    }
}

static bool are_erasures_done(const struct world *world)
{
    return eraser_finish_batches(world->eraser);
}

void outages_run(struct world *world, void (*run_until)(struct world *world, uint64_t until_us),
                 void (*act)(struct world *world, uint64_t time_us))
{
    COLUMBA_ASSERT(world->rings != NULL);
    outages = (struct outages){.world = world, .run_until = run_until};
    random_stream(&outages.random, world->options.seed, STREAM_OUTAGES);
    nemesis_stop(world->nemesis); /* a host may have started with a wrong clock */
    run_until(world, world_now_us(world) + START_US);
    next_fall(world, 0);
    rings_join(world);
    act(world, world->plan.faults_us);
    await(rings_have_changed, "the join");
    if (world->plan.node_count <= OUTAGES_SMALL_RING) {
        rings_leave(world);
        act(world, world->plan.faults_us);
        await(rings_have_changed, "the departure");
    }
    await(are_erasures_done, "a batch of erasures");
    if (rings_count(world).taken_back > 0) {
        findings_add(&world->findings, "a change was aborted because of a short outage");
    }
    outages.is_over = true;
    host_return();
}
