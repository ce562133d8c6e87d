#include "tests/sim/world.h"

#include <stdlib.h>

#include "base/assert.h"
#include "tests/sim/faults/outcast.h"
#include "tests/sim/faults/stutter.h"
#include "tests/sim/faults/idle.h"
#include "tests/sim/faults/community.h"
#include "tests/sim/faults/copies.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/audit.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/circle.h"
#include "tests/sim/workload/club.h"
#include "tests/sim/workload/eraser.h"
#include "tests/sim/faults/founders.h"
#include "tests/sim/faults/late.h"
#include "tests/sim/faults/reactions.h"
#include "tests/sim/workload/follower.h"
#include "tests/sim/workload/importer.h"
#include "tests/sim/workload/listener.h"
#include "tests/sim/model/model.h"
#include "tests/sim/faults/nemesis.h"
#include "tests/sim/faults/orders.h"
#include "tests/sim/faults/outages.h"
#include "tests/sim/faults/isolation.h"
#include "tests/sim/faults/scrubs.h"
#include "tests/sim/workload/pests.h"
#include "tests/sim/workload/pushes.h"
#include "tests/sim/workload/receipts.h"
#include "tests/sim/workload/registers.h"
#include "tests/sim/replicas.h"
#include "tests/sim/rest.h"
#include "tests/sim/faults/rings.h"
#include "tests/sim/faults/uploaders.h"
#include "tests/sim/faults/turncoat.h"
#include "tests/sim/faults/sets.h"
#include "tests/sim/faults/tables.h"
#include "tests/sim/workload/wide.h"

#define SETTLE_STEP_US 200000u
/* A core looks after what it has not in memory once a second: nothing may come up for longer. */
#define SETTLE_QUIET_US (3u * (uint64_t)MICROSECONDS_PER_SECOND)
/* Connections that broke in silence are noticed by then. */
#define SETTLE_MIN_US (8u * (uint64_t)MICROSECONDS_PER_SECOND)
/* SETTLE_MAX_US covers the turns of so many hosts. Each further one gets 2 s for each of the three
 * versions of a departure. */
#define SETTLE_HOSTS 16u
#define TURNS_US (6u * (uint64_t)MICROSECONDS_PER_SECOND)
/* From telling replicas to remove something to their commits, when all is calm. */
#define COLLECTION_US 50000u
/* How long a host is away while all else is well. */
#define ABSENCE_US (10u * (uint64_t)MICROSECONDS_PER_SECOND)
/* Until a host writes its damaged store anew. */
/* By then an acknowledgement has arrived, if it ever does. */
#define ACKNOWLEDGED_US (5u * (uint64_t)MICROSECONDS_PER_SECOND)
#define ROTTEN_US (10u * (uint64_t)MICROSECONDS_PER_SECOND)
#define TOKENS_PER_NODE 8u
/* To another data centre. */
#define FAR_MIN_US 1000u
#define FAR_MAX_US 50000u

/* The cluster. */

struct spec_text {
    char name[HOSTS_MAX][16];
    char address[HOSTS_MAX][24];
    char rack[HOSTS_MAX][16];
    uint64_t tokens[HOSTS_MAX][TOKENS_PER_NODE];
};

static void spec_node(struct world *world, struct spec_text *text, uint32_t index,
                      struct topology_node_spec *out_node)
{
    snprintf(text->name[index], sizeof text->name[index], "n%u", index + 1);
    snprintf(text->address[index], sizeof text->address[index], "10.0.0.%u", index + 1);
    snprintf(text->rack[index], sizeof text->rack[index], "r%u",
             index % world->plan.rack_count + 1);
    for (uint32_t i = 0; i < TOKENS_PER_NODE; i++) {
        text->tokens[index][i] = random_next(&world->random);
    }
    const bool is_sparse = world->plan.has_outages && world->plan.node_count <= OUTAGES_SMALL_RING;
    *out_node = (struct topology_node_spec){
        .host_id = id_of_name(ID_HOST, slice_of_text(text->name[index])),
        .name = slice_of_text(text->name[index]),
        .address = slice_of_text(text->address[index]),
        .port = 9040,
        .datacenter = slice_of_text(world->plan.has_centres && index % 2 == 1 ? "dc2" : "dc1"),
        .rack = slice_of_text(text->rack[index]),
        .tokens = text->tokens[index],
        .token_count = is_sparse ? 1 : TOKENS_PER_NODE,
    };
}

static uint32_t least(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static void make_topology(struct world *world)
{
    struct spec_text text;
    struct topology_node_spec nodes[HOSTS_MAX];
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        spec_node(world, &text, i, &nodes[i]);
    }
    const uint32_t factor = world->plan.replication_factor;
    const uint32_t spare = world->plan.has_centres && world->plan.has_ring ? 1 : 0;
    const uint32_t there = world->plan.has_centres ? world->plan.node_count / 2 : 0;
    const uint32_t here = world->plan.node_count - there;
    const struct topology_factor_spec factors[] = {
        {.datacenter = slice_of_text("dc1"), .factor = least(factor, here - spare)},
        {.datacenter = slice_of_text("dc2"), .factor = least(factor, there - spare)},
    };
    /* Where the people's keyspace has those as its own, the cluster has as many as it can. */
    const bool has_own = world_has(world, EXTRA_OWN_REPLICAS);
    const uint32_t away = world->plan.has_several && there == 0 && here > 2 ? 2
                          : world->plan.has_ring                            ? 1
                                                                            : 0;
    const struct topology_factor_spec most[] = {
        {.datacenter = slice_of_text("dc1"), .factor = least(5, here - away)},
        {.datacenter = slice_of_text("dc2"), .factor = least(5, there - away)},
    };
    const uint32_t factor_count = there > 0 ? 2 : 1;
    const struct topology_keyspace other = {.name = slice_of_text("other"),
                                            .factors = factors,
                                            .factor_count = has_own ? factor_count : 0,
                                            .number = 1,
                                            .read_consistency = CONSISTENCY_QUORUM,
                                            .write_consistency = CONSISTENCY_QUORUM};
    struct topology_spec spec = {
        .cluster_name = slice_of_text("sim"),
        .version = 1,
        .nodes = nodes,
        .node_count = world->plan.node_count,
        .keyspace = {.name = slice_of_text("chat"),
                     .factors = has_own ? most : factors,
                     .factor_count = factor_count,
                     .read_consistency = CONSISTENCY_QUORUM,
                     .write_consistency = CONSISTENCY_QUORUM},
        .others = &other,
        .other_count = 1,
        .keyspace_last = 1,
    };
    struct topology_problem problem;
    enum columba_error error = topology_create(memory_system(), &spec, &world->topology, &problem);
    COLUMBA_ASSERT(error == COLUMBA_OK);
}

static void make_seal_key(struct world *world)
{
    uint8_t key[SEAL_APPLICATION_KEY_BYTES];
    random_bytes(&world->random, key, sizeof key);
    seal_key_init(&world->seal_key, key);
}

/* The people: the first conversation is the crowd's, the others have two to eight members. */
static void make_conversations(struct world *world)
{
    struct world_plan *plan = &world->plan;
    for (uint32_t i = 0; i < plan->user_count + plan->crowd_count; i++) {
        model_member_add(world->model, 0, i, true);
    }
    for (uint32_t i = 1; i < plan->conversation_count; i++) {
        uint32_t most = plan->user_count < 10 ? plan->user_count : 10;
        uint32_t count = (uint32_t)random_between(&world->random, 2, most);
        uint32_t first = (uint32_t)random_under(&world->random, plan->user_count);
        for (uint32_t k = 0; k < count; k++) {
            bool is_first = k < 2 || !random_chance(&world->random, 500);
            model_member_add(world->model, i, (first + k) % plan->user_count, is_first);
        }
    }
}

static uint32_t listener_count(const struct world *world)
{
    return world->plan.listeners + world->plan.guest_listeners;
}

static void world_create(struct world *world, const struct world_options *options)
{
    *world = (struct world){.options = *options};
    schedule_init(&world->schedule);
    trace_init(&world->trace, &world->schedule, options->lines);
    findings_init(&world->findings, &world->schedule);
    random_stream(&world->random, options->seed, STREAM_WORLD);
    random_stream(&world->orders, options->seed, STREAM_ORDERS);
    world_plan_draw(world);
    world->lost_host = world->dead_host = NODE_NONE;
    uint32_t endpoints = world->plan.node_count + 2 * world->plan.actor_count + 4;
    uint32_t others = listener_count(world) + (world->plan.has_club ? CLUB_CALLERS : 0);
    uint32_t all = endpoints + others + 2 + 2 * WORLD_KEYSPACES + world_has(world, EXTRA_STREAM) +
                   world_has(world, EXTRA_ERASE) + world_has(world, EXTRA_LATE) +
                   world_has(world, EXTRA_REACTIONS);
    const uint32_t community = all + (world->plan.has_circle ? CIRCLE_DEVICES : 0);
    const uint32_t uploaders = community + COMMUNITY_CALLERS * world_has(world, EXTRA_COMMUNITY);
    const uint32_t copies = uploaders + UPLOADERS * world_has(world, EXTRA_FILES);
    const uint32_t turncoat = copies + WORLD_KEYSPACES;
    const uint32_t outcast = turncoat + TURNCOAT_ENDPOINTS;
    const uint32_t sets = outcast + OUTCAST_CALLERS * world_has(world, EXTRA_OUTCAST);
    const uint32_t founders = sets + world_has(world, EXTRA_SETS);
    const uint32_t tables = founders + world_has(world, EXTRA_FOUNDERS);
    world->network = network_create(&world->schedule, &world->trace, options->seed,
                                    tables + world_has(world, EXTRA_TABLES));
    network_canary(world->network, slice_of_text(WORLD_CANARY));
    if (world->plan.has_centres) {
        network_distance(world->network, random_between(&world->random, FAR_MIN_US, FAR_MAX_US));
    }
    make_seal_key(world);
    make_topology(world);
    world->rings = rings_create(world);
    world->model = model_create(&world->findings, world->plan.user_count + world->plan.crowd_count,
                                world->plan.conversation_count);
    world->model->group_max = world->plan.core.fanout_members_max;
    world->model->has_centres = world->plan.has_centres;
    make_conversations(world);
    world->nemesis = nemesis_create(world);
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        world->hosts[i] = host_create(world, i);
    }
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        world->actors[i] = actor_create(world, i, i % world->plan.user_count);
    }
    world->importer = importer_create(world, endpoints - 4, world->plan.conversation_count - 1);
    for (uint32_t i = 0; i < world->plan.listeners; i++) {
        /* Two of them are one user's. */
        world->listeners[i] = listener_create(world, endpoints + i, i, i / 2);
    }
    world->pushes = pushes_create(world, endpoints - 1);
    world->club =
        world->plan.has_club ? club_create(world, endpoints + listener_count(world)) : NULL;
    for (uint32_t i = world->plan.listeners; i < listener_count(world); i++) {
        world->listeners[i] = listener_create(world, endpoints + i, i, i - world->plan.listeners);
        world->listeners[i]->is_guest = true;
    }
    world->pests = pests_create(world, endpoints + others + 1 + 2 * WORLD_KEYSPACES);
    world->eraser = eraser_create(world, endpoints + others + 2 + 2 * WORLD_KEYSPACES);
    world->late = late_sender_create(world, all - 1 - world_has(world, EXTRA_STREAM));
    world->reactions = reactions_create(world, all - 1 - world_has(world, EXTRA_STREAM) -
                                                   world_has(world, EXTRA_LATE));
    world->community = community_create(world, community);
    world->uploaders = uploaders_create(world, uploaders);
    world->copies = copies_create(world, copies);
    world->turncoat = turncoat_create(world, turncoat);
    world->outcast = outcast_create(world, outcast);
    world->sets = sets_create(world, sets);
    world->founders = founders_create(world, founders);
    world->tables = tables_create(world, tables);
    world->follower = follower_create(world, all - 1);
    world->scrubs = scrubs_create(world);
    world->circle = circle_create(world, all);
    world->receipts = receipts_create(world, endpoints + others);
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        world->registers[i] = registers_create(world, endpoints + others + 1 + 2 * i, i);
        world->wide[i] = wide_create(world, endpoints + others + 2 + 2 * i, i);
    }
}

static void world_destroy(struct world *world)
{
    free(world->scrubs);
    free(world->turncoat);
    copies_destroy(world->copies);
    uploaders_destroy(world->uploaders);
    outcast_destroy(world->outcast);
    community_destroy(world->community);
    founders_destroy(world->founders);
    late_sender_destroy(world->late);
    reactions_destroy(world->reactions);
    sets_destroy(world->sets);
    eraser_destroy(world->eraser);
    tables_destroy(world->tables);
    follower_destroy(world->follower);
    importer_destroy(world->importer);
    for (uint32_t i = 0; i < listener_count(world); i++) {
        listener_destroy(world->listeners[i]);
    }
    pushes_destroy(world->pushes);
    pests_destroy(world->pests);
    circle_destroy(world->circle);
    club_destroy(world->club);
    receipts_destroy(world->receipts);
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        registers_destroy(world->registers[i]);
        wide_destroy(world->wide[i]);
    }
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        actor_destroy(world->actors[i]);
    }
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        host_destroy(world->hosts[i]);
    }
    nemesis_destroy(world->nemesis);
    model_destroy(world->model);
    rings_destroy(world->rings);
    topology_destroy(world->topology);
    seal_key_clear(&world->seal_key);
    network_destroy(world->network);
    schedule_clear(&world->schedule);
}

/* The run. */

static void run_until(struct world *world, uint64_t until_us)
{
    while (schedule_run_next(&world->schedule, until_us)) {
    }
}

/* Hosts apply each version of the ring one after the other. */
static uint64_t turns_us(const struct world *world)
{
    const uint32_t count = world->plan.node_count;
    return world->plan.has_ring && count > SETTLE_HOSTS ? (count - SETTLE_HOSTS) * TURNS_US : 0;
}

static void settle(struct world *world)
{
    uint64_t end_us = world_now_us(world) + SETTLE_MAX_US + world->plan.faults_us + turns_us(world);
    uint64_t settled_since_us = world_now_us(world);
    while (world_now_us(world) - settled_since_us < SETTLE_QUIET_US &&
           world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
        settled_since_us =
            rest_is_reached(world, REST_IDLE) ? settled_since_us : world_now_us(world);
    }
    /* After each start all is compared, one question at a time: between far data centres that takes
     * minutes, and one is nearly always under way. */
    end_us += rest_is_reached(world, REST_BUSY) ? AUDIT_MAX_US : 0;
    while (!rest_is_reached(world, REST_IDLE) && world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
    }
    if (!rest_is_reached(world, REST_IDLE)) {
        rest_report(world);
    }
}

/* In fair climate, where no host ever starts anew. */
static uint64_t timeouts_of(const struct world *world)
{
    uint64_t timeouts = 0;
    for (uint16_t i = 0; i < world->plan.node_count && world->plan.climate == CLIMATE_FAIR; i++) {
        struct core_counters counters;
        core_counters_get(world->hosts[i]->core, &counters);
        timeouts += counters.timeouts;
    }
    return timeouts;
}

/* Where no answer is ever lost, what the nodes counted is what the actors saw. */
static void check_counters(struct world *world)
{
    uint64_t counted = 0;
    uint64_t seen = 0;
    if (world->plan.climate != CLIMATE_FAIR) {
        return;
    }
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        struct core_counters counters;
        core_counters_get(world->hosts[i]->core, &counters);
        counted += counters.sends_acknowledged;
        if (counters.effects_dropped > 0 || counters.overloaded > 0) {
            findings_add(&world->findings, "host %u counts %llu dropped, %llu overloaded", i,
                         (unsigned long long)counters.effects_dropped,
                         (unsigned long long)counters.overloaded);
        }
    }
    if (timeouts_of(world) > world->timeouts_excused) {
        findings_add(&world->findings, "nodes count %llu timeouts while all were there",
                     (unsigned long long)(timeouts_of(world) - world->timeouts_excused));
    }
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        seen += world->actors[i]->sends_acknowledged;
    }
    if (counted != seen && !world_has(world, EXTRA_TWO_BODIES)) {
        findings_add(&world->findings, "nodes count %llu acknowledged sends, actors %llu",
                     (unsigned long long)counted, (unsigned long long)seen);
    }
}

static uint32_t audit_endpoint(const struct world *world)
{
    return world->plan.node_count + 2 * world->plan.actor_count + 1;
}

static void audit_run(struct world *world, struct audit *audit)
{
    uint64_t end_us = world_now_us(world) + AUDIT_MAX_US + world->plan.faults_us;
    audit_start(audit);
    while (!audit_is_done(audit) && world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
    }
    if (!audit_is_done(audit)) {
        findings_add(&world->findings, "the audit does not end");
    }
    settle(world);
}

static void run_faults(struct world *world, uint64_t faults_us)
{
    world->is_calm = false;
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        actor_start(world->actors[i]);
    }
    for (uint32_t i = 0; i < listener_count(world); i++) {
        listener_start(world->listeners[i]);
    }
    club_start(world->club);
    nemesis_start(world->nemesis);
    stutter_start(world);
    orders_start(world, faults_us);
    run_until(world, world_now_us(world) + faults_us);
    world->is_calm = true;
    nemesis_stop(world->nemesis);
    run_until(world, world_now_us(world) + SETTLE_MIN_US);
}

static void run_weather(struct world *world, uint64_t faults_us)
{
    run_faults(world, faults_us);
    settle(world);
}

/* A host loses its disk for good. While it is away, everything is read at QUORUM, which the others
 * have to give among them; only then it is taken back, with an empty disk and on purpose. From then
 * on a quorum that counts it has to be as good as any. */
static void run_loss(struct world *world)
{
    struct host *host = world->hosts[world->plan.lost_host];
    trace_note(&world->trace, "host %u is lost", host->index);
    world->lost_host = host->index;
    if (host->state != HOST_DOWN) {
        host_crash(host, true);
    }
    run_until(world, world_now_us(world) + SETTLE_MIN_US);
    settle(world);
    if (!world_has(world, EXTRA_HASTE)) {
        world->sweep = audit_create(world, audit_endpoint(world) + 1, AUDIT_SWEEP);
        audit_run(world, world->sweep);
    }
    model_weak_forget(world->model);
    host_pushes_lose(host);
    host_disk_replace(host, false);
    world->lost_host = NODE_NONE;
    host_start(host);
    settle(world);
    run_weather(world, world->plan.faults_us / 2);
}

static void backup_due(void *context, uint64_t argument)
{
    (void)argument;
    host_disk_back_up(context);
}

/* In the middle of the weather, with messages on their way. */
static void backup_plan(struct world *world)
{
    if (world->plan.has_rebuild && world->plan.rebuild_kind == REBUILD_RESTORED) {
        schedule_after(&world->schedule, random_under(&world->random, world->plan.faults_us),
                       backup_due, world->hosts[world->plan.lost_host], 0);
    }
}

/* A host serves for a while from a disk that has rotted. */
static void run_rot(struct world *world, struct host *host)
{
    host_disk_rot(host, SPACE_ROWS);
    host_disk_rot(host, SPACE_LOCAL);
    model_weak_forget(world->model);
    run_faults(world, ROTTEN_US);
}

static void weak_forget_due(void *context, uint64_t argument)
{
    (void)argument;
    model_weak_forget(context);
}

/* As soon as there is something to lose. */
static void log_loss_due(void *context, uint64_t argument)
{
    struct host *host = context;
    struct world *world = host->world;
    if (world->is_calm) {
        host->is_log_doomed = false;
    } else if (host->state == HOST_DOWN || host->lost_disk != NULL ||
               engine_memory_unsynced(host->engine) == 0) {
        schedule_after(&world->schedule, SETTLE_STEP_US, log_loss_due, host, argument);
    } else {
        world->log_lost_us = world_now_us(world);
        host_log_lose(host);
        host_pushes_lose(host);
        nemesis_host_fell(world->nemesis, host->index);
        model_weak_forget(world->model);
        schedule_after(&world->schedule, ACKNOWLEDGED_US, weak_forget_due, world->model, 0);
    }
}

/* A host loses some of what it has acknowledged in the last seconds, while others may lack it. */
static void run_log_loss(struct world *world, struct host *host)
{
    host->is_log_doomed = true;
    schedule_after(&world->schedule, random_under(&host->tears, world->plan.faults_us / 3),
                   log_loss_due, host, 0);
    run_weather(world, world->plan.faults_us / 2);
}

/* A host loses its disk, or some of it, and is made anew while the weather goes on. */
static void run_rebuild(struct world *world)
{
    struct host *host = world->hosts[world->plan.lost_host];
    if (world->plan.rebuild_kind == REBUILD_TORN) {
        run_log_loss(world, host);
        return;
    }
    if (world->plan.rebuild_kind == REBUILD_ROTTED) {
        run_rot(world, host);
    }
    if (host->state != HOST_DOWN) {
        host_crash(host, true);
    }
    model_weak_forget(world->model);
    host_pushes_lose(host);
    if (world->plan.rebuild_kind == REBUILD_ROTTED) {
        host_disk_salvage(host);
    } else if (world->plan.rebuild_kind == REBUILD_RESTORED) {
        host_disk_restore(host);
    } else {
        host_disk_replace(host, true);
        host->disk->is_blank = world_has(world, EXTRA_BOOTSTRAP);
    }
    host_start(host);
    run_weather(world, world->plan.faults_us / 2);
}

static bool listeners_are_done(const struct world *world)
{
    for (uint32_t i = 0; i < listener_count(world); i++) {
        if (!listener_is_done(world->listeners[i])) {
            return false;
        }
    }
    return true;
}

/* Every event has reached its quorum: whoever is complete now was told of all. With one host away
 * the others must do: what a quorum has is on one of them. */
static void run_listeners(struct world *world)
{
    const uint64_t token =
        world->plan.keyspace == 0 ? 0 : token_stretch_first(token_stretch(world->plan.keyspace));
    bool can_spare_one =
        world->plan.replication_factor >= 3 && rings_replicas(world, token).count >= 3;
    struct host *away = world->plan.listeners > 0 && can_spare_one
                            ? world->hosts[random_under(&world->random, world->plan.node_count)]
                            : NULL;
    away = away != NULL && world_is_lost(world, away->index) ? NULL : away;
    if (world_has(world, EXTRA_SHORT_LOGS)) {
        uint64_t kept_us = world->plan.core.log_retention_ms * MICROSECONDS_PER_MS;
        run_until(world, world_now_us(world) + random_under(&world->random, 2 * kept_us));
    }
    const uint64_t timeouts_before = timeouts_of(world);
    if (away != NULL) {
        host_pause(away);
        run_until(world, world_now_us(world) + SETTLE_MIN_US);
    }
    uint64_t end_us = world_now_us(world) + AUDIT_MAX_US;
    for (uint32_t i = 0; i < listener_count(world); i++) {
        listener_catch_up(world->listeners[i]);
    }
    while (!listeners_are_done(world) && world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
    }
    for (uint32_t i = 0; i < listener_count(world); i++) {
        listener_check(world->listeners[i]);
    }
    if (away != NULL) {
        host_resume(away);
        run_until(world, world_now_us(world) + SETTLE_MIN_US);
        world->timeouts_excused += timeouts_of(world) - timeouts_before;
    }
    settle(world);
}

/* With all hosts there, and nothing else to tell. */
static void run_receipts(struct world *world)
{
    uint64_t end_us = world_now_us(world) + AUDIT_MAX_US;
    if (world->plan.listeners == 0) {
        return;
    }
    receipts_start(world->receipts);
    while (!(receipts_are_done(world->receipts) && listeners_are_done(world)) &&
           world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
    }
    if (!receipts_are_done(world->receipts)) {
        findings_add(&world->findings, "receipts do not come to an end");
    }
    settle(world);
}

static void actors_act(struct world *world, uint64_t time_us)
{
    world->is_calm = false;
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        actor_start(world->actors[i]);
    }
    run_until(world, world_now_us(world) + time_us);
    world->is_calm = true;
}

/* Replicas are equal. One goes, and comes back to what the others have written: it is given what it
 * missed, even if a coordinator was started anew meanwhile, or it falls again while it is given. */
static void run_absence(struct world *world)
{
    struct random *random = &world->random;
    struct host *away = world->hosts[random_under(random, world->plan.node_count)];
    world->plan.climate = CLIMATE_FOUL; /* calls may fail */
    world->plan.buggify = world->plan.lies = world->plan.reads_fail = 0;
    world->options.extras &= ~(UINT64_C(1) << EXTRA_TWO_BODIES);
    world->lost_host = away->index;
    host_crash(away, true);
    actors_act(world, ABSENCE_US);
    settle(world);
    struct host *other = world->hosts[random_under(random, world->plan.node_count)];
    if (other != away) {
        host_crash(other, false);
        host_start(other);
        settle(world);
    }
    host_start(away);
    run_until(world, world_now_us(world) + random_under(random, SETTLE_MIN_US));
    host_crash(away, false);
    host_start(away);
    world->lost_host = NODE_NONE;
    run_until(world, world_now_us(world) + SETTLE_MIN_US);
    settle(world);
    replicas_compare_unread(world);
}

/* Nobody reads, and the replicas become alike all the same; then they have nothing left to do. */
static bool is_repaired(const struct world *world)
{
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        if (world_is_lost(world, i)) {
            continue;
        }
        struct core_counters counters;
        core_counters_get(world->hosts[i]->core, &counters);
        if (counters.comparisons_left > 0) {
            return false;
        }
    }
    return true;
}

static const char *reactions_await(struct world *world)
{
    const uint64_t end_us = world_now_us(world) + AUDIT_MAX_US;
    while (reactions_rows_problem(world->reactions) != NULL && world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_QUIET_US);
    }
    return reactions_rows_problem(world->reactions);
}

/* Purging waits for a scrub. */
static void run_reactions(struct world *world)
{
    const char *problem = world->reactions != NULL ? reactions_await(world) : NULL;
    if (problem != NULL) {
        findings_add(&world->findings, "%s", problem);
    }
}

/* A scrub that races with purging can copy a row back to some replicas, until the next round. */
static void run_scrub(struct world *world)
{
    const uint64_t end_us = world_now_us(world) + AUDIT_MAX_US;
    scrubs_purging_set(world, false);
    scrubs_hurry(world);
    while (!scrubs_are_finished(world)) {
        if (world_now_us(world) >= end_us) {
            findings_add(&world->findings, "the scrub does not finish");
            return;
        }
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
    }
}

static void run_repair(struct world *world)
{
    uint64_t end_us = world_now_us(world) + AUDIT_MAX_US + world->plan.faults_us;
    uint64_t repaired_since_us = world_now_us(world);
    if (!world->plan.has_repair) {
        return;
    }
    while (world_now_us(world) - repaired_since_us < SETTLE_QUIET_US &&
           world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
        repaired_since_us = is_repaired(world) ? repaired_since_us : world_now_us(world);
    }
    if (!is_repaired(world)) {
        findings_add(&world->findings, "the replicas go on comparing");
    }
    /* Hints and doubts alone must have spread the messages. The scrub must then do the rest. */
    replicas_compare_messages(world);
    isolation_run(world, run_until);
    settle(world);
    scrubs_hurry(world);
    run_reactions(world);
    run_scrub(world);
    /* Garbage does not leave all replicas in the same instant. */
    while (world_now_us(world) - world->collected_us < COLLECTION_US &&
           world_now_us(world) < end_us) {
        run_until(world, world->collected_us + COLLECTION_US);
    }
    replicas_compare_all(world);
    scrubs_purging_set(world, true);
}

static uint64_t pushes_dropped(const struct world *world)
{
    uint64_t dropped = 0;
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        struct core_counters counters = {0};
        if (world->hosts[i]->core != NULL) {
            core_counters_get(world->hosts[i]->core, &counters);
        }
        dropped += world->hosts[i]->pushes_dropped + counters.pushes_dropped;
    }
    return dropped;
}

static void run_eraser(struct world *world, bool (*stage)(struct eraser *eraser))
{
    uint64_t end_us = world_now_us(world) + AUDIT_MAX_US;
    while (!stage(world->eraser)) {
        if (world_now_us(world) >= end_us) {
            findings_add(&world->findings, "an erasure does not finish");
            return;
        }
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
    }
    eraser_check(world->eraser);
}

static void run_follower(struct world *world)
{
    uint64_t end_us = world_now_us(world) + AUDIT_MAX_US;
    if (world->follower == NULL) {
        return;
    }
    follower_finish(world->follower);
    while (!follower_is_done(world->follower) && world_now_us(world) < end_us) {
        run_until(world, world_now_us(world) + SETTLE_STEP_US);
    }
    if (!follower_is_done(world->follower)) {
        findings_add(&world->findings, "the change stream's consumer does not catch up");
    }
}

static void run_audit(struct world *world)
{
    struct audit *audit = audit_create(world, audit_endpoint(world), AUDIT_END);
    audit_run(world, audit);
    run_eraser(world, eraser_audit);
    club_audit(world->club);
    community_audit(world->community);
    sets_audit(world->sets);
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        registers_audit(world->registers[i]);
        wide_audit(world->wide[i]);
    }
    tables_audit(world->tables);
    settle(world);
    run_until(world, world_now_us(world) + SETTLE_STEP_US);
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        registers_check(world->registers[i]);
    }
    replicas_compare(world);
    check_counters(world);
    stutter_check(world);
    pushes_check(world->pushes, pushes_dropped(world));
    if (network_canaries_seen(world->network) > 0) {
        findings_add(&world->findings, "%llu frames carry the text of a sealed body",
                     (unsigned long long)network_canaries_seen(world->network));
    }
    if (world->plan.has_absence) {
        run_absence(world);
    }
    run_follower(world);
    eraser_check(world->eraser);
    world->is_over = true;
    world->ended_us = world_now_us(world);
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        if (world->hosts[i]->state != HOST_DOWN) {
            host_crash(world->hosts[i], false);
        }
    }
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        agent_clear(&world->actors[i]->agent);
    }
    turncoat_stop(world->turncoat);
    run_until(world, UINT64_MAX - 1);
    audit_destroy(audit);
    audit_destroy(world->sweep);
}

static void fill_result(const struct world *world, struct world_result *out_result)
{
    *out_result = (struct world_result){
        .trace_hash = world->trace.hash,
        .trace_events = world->trace.events,
        .virtual_us = world->ended_us,
        .ring = rings_count(world),
        .hedges = world->hedges,
        .request_types = world->request_types,
    };
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        out_result->crashes += world->hosts[i]->crashes - 1;
        out_result->orphaned += world->hosts[i]->orphaned;
        out_result->takeovers += host_takeovers(world->hosts[i]);
    }
    for (uint32_t i = 0; i < world->plan.actor_count; i++) {
        out_result->sends_acknowledged += world->actors[i]->sends_acknowledged;
        out_result->reads += world->actors[i]->reads;
    }
}

void world_run(const struct world_options *options, struct world_result *out_result)
{
    struct world *world = malloc(sizeof *world);
    COLUMBA_ASSERT(world != NULL);
    world_create(world, options);
    /* Other climates promise that every host is up from the first moment. */
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        world->hosts[i]->disk->is_blank = world_has(world, EXTRA_BOOTSTRAP) &&
                                          world->plan.climate == CLIMATE_FOUL &&
                                          !world_is_lost(world, i);
    }
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        if (!world_is_lost(world, i)) {
            host_start(world->hosts[i]);
        }
    }
    if (world->rings != NULL && !world->plan.has_successor && !world->plan.has_outages) {
        rings_join(world);
    }
    backup_plan(world);
    importer_start(world->importer);
    pests_start(world->pests);
    circle_start(world->circle);
    pushes_start(world->pushes);
    sets_start(world->sets);
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        registers_start(world->registers[i]);
        wide_start(world->wide[i]);
    }
    tables_start(world->tables);
    if (world->plan.has_outages) {
        outages_run(world, run_until, actors_act);
    }
    run_weather(world, world->plan.faults_us);
    if (world->plan.has_successor) {
        rings_replace(world);
        run_weather(world, world->plan.faults_us);
    } else if (world->rings != NULL && !world->plan.has_outages) {
        if (rings_alter(world)) {
            run_weather(world, world->plan.faults_us / 2);
        }
        rings_leave(world);
        run_weather(world, world->plan.faults_us);
        if (world_has(world, EXTRA_BOOTSTRAP) && rings_rejoin(world)) {
            run_weather(world, world->plan.faults_us);
        }
    } else if (world->plan.has_rebuild) {
        run_rebuild(world);
    } else if (world->plan.loses_host) {
        run_loss(world);
    }
    run_listeners(world);
    run_receipts(world);
    if (world_has(world, EXTRA_IDLE) && world->plan.listeners > 0) {
        idle_run(world, run_until);
        settle(world);
    }
    run_eraser(world, eraser_finish);
    uploaders_audit(world->uploaders, run_until);
    run_repair(world);
    run_audit(world);
    fill_result(world, out_result);
    world_destroy(world);
    out_result->findings = world->findings;
    free(world);
}
