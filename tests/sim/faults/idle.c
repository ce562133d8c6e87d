#include "tests/sim/faults/idle.h"

#include "node/core/coordinator/sync/device_row.h"
#include "node/core/replica/session/activity.h"
#include "node/core/replica/session/session.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/listener.h"

#define ROUNDS 2U
/* The last write of the row, and then long enough for the row alone to mean offline. */
#define QUIET_MS (2U * SESSION_SEEN_MS + DEVICE_AWAY_MS)
#define STEP_MS 100U
/* For fan-out failover, and for hosts to start and reconnect. */
#define RECOVERY_MS 10000U

static uint64_t after_ms(const struct world *world, uint64_t ms)
{
    return world_now_us(world) + ms * MICROSECONDS_PER_MS;
}

static void presence_answered(void *context, const struct message *answer)
{
    const struct listener *listener = context;
    if (answer != NULL && answer->type == MESSAGE_PRESENCE && !answer->presence.is_online) {
        findings_add(&listener->world->findings, "user %u has an idle device, and is offline",
                     listener->user);
    }
}

static void presence_check(struct world *world)
{
    for (uint32_t i = 0; i < world->plan.listeners; i++) {
        struct listener *listener = world->listeners[i];
        const struct message request = {.type = MESSAGE_PRESENCE_READ,
                                        .presence_read.user =
                                            world->model->users[listener->user].id};
        const uint16_t host = (uint16_t)random_under(&world->random, world->plan.node_count);
        caller_call(&listener->caller, host, &request, CALL_TIMEOUT_US, presence_answered,
                    listener);
    }
}

static void actors_send(struct world *world, void (*run)(struct world *, uint64_t until_us))
{
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        struct actor *actor = world->actors[i];
        const uint32_t conversation = actor_conversation(actor);
        if (!actor->is_busy && conversation != UINT32_MAX) {
            actor->is_busy = true;
            actor_send(actor, conversation);
        }
    }
    const uint64_t end_us = after_ms(world, QUIET_MS);
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        while (world->actors[i]->is_busy && world_now_us(world) < end_us) {
            run(world, after_ms(world, STEP_MS));
        }
    }
}

static void others_crash(struct world *world, const struct host *spared)
{
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        struct host *host = world->hosts[i];
        if (host != spared && host->state != HOST_DOWN && !world_is_lost(world, host->index)) {
            host_crash(host, false);
            host_start(host);
        }
    }
}

static void listeners_stay(struct world *world, bool stays)
{
    for (uint32_t i = 0; i < world->plan.listeners; i++) {
        world->listeners[i]->waits_long = stays && i % 2 == 0;
        listener_stay(world->listeners[i], stays);
    }
}

void idle_run(struct world *world, void (*run)(struct world *, uint64_t until_us))
{
    world->plan.climate = CLIMATE_FOUL; /* calls may fail */
    listeners_stay(world, true);
    for (uint32_t round = 0; round < ROUNDS; round++) {
        run(world, after_ms(world, QUIET_MS + random_under(&world->random, SESSION_WAIT_MS)));
        presence_check(world);
        const struct listener *chosen =
            world->listeners[random_under(&world->random, world->plan.listeners)];
        struct host *host = world->hosts[chosen->host];
        host->misses_fanouts = world->plan.replication_factor >= 3;
        actors_send(world, run);
        if (round % 2 == 1) {
            others_crash(world, host);
        }
        run(world, after_ms(world, RECOVERY_MS + SESSION_WAIT_MS + ACTIVITY_POLL_MS));
        for (uint32_t i = 0; i < world->plan.listeners; i++) {
            listener_check(world->listeners[i]);
        }
        host->misses_fanouts = false;
    }
    listeners_stay(world, false);
    run(world, after_ms(world, SYNC_WAIT_MAX_MS + SESSION_IDLE_MS));
}
