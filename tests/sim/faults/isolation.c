#include "tests/sim/faults/isolation.h"

#include "base/assert.h"
#include "node/core/replica/log/fanout.h"
#include "node/core/state.h"
#include "node/core/write_observers.h"
#include "ring/token.h"
#include "tests/sim/faults/rings.h"
#include "tests/sim/host/host.h"

#define STEP_US UINT64_C(1000000)
/* Long enough for gossip to declare the replica down, and too short for hints to be given up. */
#define ISOLATION_US (15 * STEP_US)
#define REPAIR_MAX_US (600 * STEP_US)
#define NO_SCRUB_INTERVAL_MS (UINT64_C(7) * 24 * 3600 * 1000)

struct scene {
    struct world *world;
    void (*run_until)(struct world *world, uint64_t until_us);
    struct row_key inbox;
    struct host *victim;
    struct host *coordinator;
    struct host *witness;
};

static void time_pass(const struct scene *scene, uint64_t time_us)
{
    scene->run_until(scene->world, world_now_us(scene->world) + time_us);
}

static void scrub_interval_set(const struct world *world, uint64_t interval_ms)
{
    for (uint16_t i = 0; i < (uint16_t)world->plan.node_count; i++) {
        if (world->hosts[i]->core != NULL) {
            world->hosts[i]->core->config.scrub_interval_ms = interval_ms;
        }
    }
}

static bool log_has_room(const struct core *core)
{
    return user_log_is_whole(&core->user_log) && log_tail_has_room(&core->user_log.tail, 1);
}

/* The event stays pending, because nobody reads this user's inbox. False: there is no room. */
static bool event_plant(struct scene *scene)
{
    struct core *core = scene->witness->core;
    if (!log_has_room(core)) {
        return false;
    }
    scene->inbox.clustering[0]++;
    struct log_event event = {.message = {{1}}, .kind = HAPPENED_MESSAGE};
    memcpy(event.conversation.bytes, scene->inbox.clustering, ID_BYTES);
    const bool is_planted = user_log_append(core, &scene->inbox.partition, &event, true) != NULL;
    host_effects_drain(scene->witness);
    host_turn_soon(scene->witness);
    return is_planted;
}

static bool victim_has_row(const struct scene *scene)
{
    struct engine *engine = scene->victim->engine;
    const struct key_bytes key = row_key_encode(&scene->inbox);
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), ARENA_CHUNK_BYTES);
    const enum columba_error error =
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row);
    arena_clear(&arena);
    return error == COLUMBA_OK;
}

static void row_await(const struct scene *scene, const char *when)
{
    for (uint64_t waited_us = 0; !victim_has_row(scene); waited_us += STEP_US) {
        if (waited_us >= REPAIR_MAX_US) {
            findings_add(&scene->world->findings, "host %u lacks an inbox row %s",
                         scene->victim->index, when);
            return;
        }
        time_pass(scene, STEP_US);
    }
}

static void victim_cut_off(const struct scene *scene)
{
    for (uint32_t i = 0; i < scene->world->plan.node_count; i++) {
        if (i != scene->victim->index) {
            network_block(scene->world->network, i, scene->victim->index, true);
            network_block(scene->world->network, scene->victim->index, i, true);
        }
    }
}

static void absence_run(struct scene *scene, bool is_frozen)
{
    trace_note(&scene->world->trace, "host %u is isolated", scene->victim->index);
    if (is_frozen) {
        host_pause(scene->victim);
    } else {
        victim_cut_off(scene);
    }
    time_pass(scene, ISOLATION_US);
    const bool is_planted = event_plant(scene);
    host_pause(scene->coordinator);
    if (is_frozen) {
        host_resume(scene->victim);
    } else {
        network_heal(scene->world->network);
    }
    if (is_planted) {
        row_await(scene, is_frozen ? "after a freeze" : "after a partition");
    }
    host_resume(scene->coordinator);
}

static void order_run(struct scene *scene)
{
    if (event_plant(scene)) {
        repair_order(scene->victim->core, 0, 0, 0);
        host_turn_soon(scene->victim);
        row_await(scene, "after an operator's repair");
    }
}

/* The coordinator commits its own copy of a fan-out, and the other copies are still in its socket
 * buffers when all replicas crash. */
static void crash_run(struct scene *scene)
{
    struct core *core = scene->coordinator->core;
    /* The fan-out's operation awaits the other replicas until the crash. */
    if (!log_has_room(core) || op_begin(core) == nullptr) {
        return;
    }
    scene->inbox.clustering[0]++;
    struct message_fanout fanout = {.topology_version = core->cluster.topology->version,
                                    .message = {{1}},
                                    .kind = HAPPENED_MESSAGE,
                                    .users = &scene->inbox.partition,
                                    .user_count = 1};
    memcpy(fanout.conversation.bytes, scene->inbox.clustering, ID_BYTES);
    const uint64_t batch = core->batch.open;
    const struct answer_to nobody = {.op = UINT64_MAX};
    write_observe_request(core, core->cluster.self,
                          &(struct message){.type = MESSAGE_FANOUT, .fanout = fanout});
    replica_fanout(core, &fanout, &nobody);
    host_effects_drain(scene->coordinator);
    host_turn_soon(scene->coordinator);
    while (core->batch.durable < batch) {
        time_pass(scene, STEP_US);
    }
    enum { REPLICAS = 3 };
    struct host *const replicas[REPLICAS] = {scene->coordinator, scene->victim, scene->witness};
    for (size_t i = 0; i < REPLICAS; i++) {
        host_crash(replicas[i], false);
    }
    for (size_t i = 0; i < REPLICAS; i++) {
        host_start(replicas[i]);
    }
    scrub_interval_set(scene->world, NO_SCRUB_INTERVAL_MS);
    row_await(scene, "after a crash of all replicas");
}

static bool is_ready(const struct world *world)
{
    for (uint16_t i = 0; i < (uint16_t)world->plan.node_count; i++) {
        const struct host *host = world->hosts[i];
        if (!world_is_lost(world, i) && host->state != HOST_UP) {
            return false;
        }
    }
    return world->plan.climate == CLIMATE_FOUL && world->lost_host == NODE_NONE;
}

void isolation_run(struct world *world, void (*run_until)(struct world *world, uint64_t until_us))
{
    COLUMBA_ASSERT(world->is_calm);
    struct scene scene = {.world = world,
                          .run_until = run_until,
                          .inbox = {.partition = id_of_name(ID_USER, slice_of_text("isolated")),
                                    .table = TABLE_INBOX,
                                    .clustering_size = ID_BYTES}};
    scene.inbox.token = token_of_partition(PARTITION_USER, &scene.inbox.partition);
    const struct replica_set replicas = rings_replicas(world, scene.inbox.token);
    if (replicas.count < 3 || !is_ready(world)) {
        return;
    }
    scene.victim = world->hosts[replicas.node[0]];
    scene.coordinator = world->hosts[replicas.node[1]];
    scene.witness = world->hosts[replicas.node[2]];
    scrub_interval_set(world, NO_SCRUB_INTERVAL_MS);
    order_run(&scene);
    time_pass(&scene, ISOLATION_US);
    if (world->options.seed % 3 == 0) {
        crash_run(&scene);
        time_pass(&scene, ISOLATION_US);
    }
    absence_run(&scene, world->options.seed % 2 == 0);
    scrub_interval_set(world, world->plan.core.scrub_interval_ms);
}
