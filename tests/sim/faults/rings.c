#include "tests/sim/faults/rings.h"

#include <stdlib.h>

#include "base/assert.h"
#include "ring/document.h"
#include "ring/predecessor.h"
#include "tests/sim/host/host.h"
#include "tests/sim/model/model.h"
#include "tests/sim/faults/ring_wishes.h"

#define VERSIONS_MAX 48u
#define ARENA_BYTES (4u * MIB)
#define LOOK_US (KEEPER_LOOK_MS * MICROSECONDS_PER_MS)
#define OPERATOR_US 500000u
#define BACK_MIN_US 50000u
#define BACK_MAX_US 1000000u
#define FACTOR_MAX 5u
/* Of changes in which several take part: so many are taken back, and in so many all those fall at
 * once; within this time, in which ranges mostly still move. */
#define REGRET_PERMILLE 500u
#define FALL_PERMILLE 400u
#define UNDER_WAY_US 12000000u
/* In some for so long that ranges move on without one that leaves. */
#define FALLEN_MAX_US (2u * KEEPER_GONE_MS * (uint64_t)MICROSECONDS_PER_MS)
/* Shorter than the wait for admission, so that no client reaches the predecessor. */
#define PREDECESSOR_US 2500000u
/* Then nobody answers any more. */
#define ASKED_MAX_US (10u * (uint64_t)MICROSECONDS_PER_SECOND)

struct version {
    struct topology *topology;
    uint16_t handles[HOSTS_MAX]; /* hosts by position */
};

struct rings {
    struct version versions[VERSIONS_MAX]; /* from 1 on */
    uint64_t newest;
    struct random random;
    struct keeper_absences absences[HOSTS_MAX]; /* while a host takes a version up */
    enum {
        GOAL_NONE,
        GOAL_JOIN,
        GOAL_LEAVE,
        GOAL_REPLACE,
        GOAL_MOVE,
        GOAL_ALTER,
        GOAL_SEVERAL,
        GOAL_REGRET
    } goal;
    uint16_t host;                      /* whose it is */
    uint16_t gone;                      /* REPLACE: whose place it takes */
    uint32_t token_count;               /* MOVE: wanted */
    struct topology_factor_spec factor; /* ALTER: wanted */
    struct ring_wishes wishes;          /* SEVERAL: wanted … */
    uint64_t from;                      /* … of this version; REGRET: the one to be taken back */
    struct ring_change regret;
};

/* ---- versions ---- */

static uint16_t index_of(const struct world *world, const struct id *host)
{
    uint16_t index = topology_node_by_host(world->topology, host);
    COLUMBA_ASSERT(index != TOPOLOGY_NODE_NONE);
    return index;
}

static uint64_t version_add(struct world *world, const struct topology_spec *spec)
{
    struct rings *rings = world->rings;
    struct topology_problem problem;
    COLUMBA_ASSERT(spec->version > 0 && spec->version < VERSIONS_MAX);
    struct version *version = &rings->versions[spec->version];
    if (version->topology == NULL) {
        enum columba_error error =
            topology_create(memory_system(), spec, &version->topology, &problem);
        COLUMBA_ASSERT(error == COLUMBA_OK);
        for (uint16_t i = 0; i < version->topology->node_count; i++) {
            version->handles[i] = index_of(world, &version->topology->nodes[i].host_id);
        }
        trace_note(&world->trace, "the ring has version %llu", (unsigned long long)spec->version);
    }
    rings->newest = spec->version > rings->newest ? spec->version : rings->newest;
    return spec->version;
}

static uint64_t version_read(struct world *world, struct slice document)
{
    struct arena arena;
    struct topology_spec spec;
    if (document.size == 0) {
        return 1;
    }
    arena_init(&arena, memory_system(), ARENA_BYTES);
    enum columba_error error = document_decode(document, &arena, &spec);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    uint64_t version = version_add(world, &spec);
    arena_clear(&arena);
    return version;
}

/* All hosts but those that are to join. */
static void first_make(struct world *world)
{
    struct arena arena;
    struct topology_spec spec;
    struct topology_node_spec nodes[HOSTS_MAX];
    uint32_t count = 0;
    arena_init(&arena, memory_system(), ARENA_BYTES);
    enum columba_error error = document_of(world->topology, &arena, &spec);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    for (uint32_t i = 0; i < spec.node_count; i++) {
        if (!host_set_has(&world->out_hosts, (uint16_t)i)) {
            nodes[count++] = spec.nodes[i];
        }
    }
    spec.nodes = nodes;
    spec.node_count = count;
    version_add(world, &spec);
    arena_clear(&arena);
}

struct rings *rings_create(struct world *world)
{
    if (!world->plan.has_ring) {
        return NULL;
    }
    struct rings *rings = calloc(1, sizeof *rings);
    COLUMBA_ASSERT(rings != NULL);
    world->rings = rings;
    random_stream(&rings->random, world->options.seed, STREAM_RINGS);
    rings->host = (uint16_t)random_under(&rings->random, world->plan.node_count);
    rings->gone = NODE_NONE;
    if (world->plan.has_several) {
        world->out_hosts = ring_wishes_newcomers(world, &rings->random);
    } else {
        host_set_add(&world->out_hosts, rings->host);
    }
    first_make(world);
    return rings;
}

void rings_destroy(struct rings *rings)
{
    for (unsigned i = 0; rings != NULL && i < VERSIONS_MAX; i++) {
        topology_destroy(rings->versions[i].topology);
    }
    free(rings);
}

struct replica_set rings_replicas_by(const struct world *world, uint64_t number, uint64_t token)
{
    const struct version *version = &world->rings->versions[number];
    struct replica_set set = *placement_replicas(version->topology, token);
    for (unsigned i = 0; i < set.count; i++) {
        set.node[i] = version->handles[set.node[i]];
    }
    return set;
}

struct replica_set rings_replicas(const struct world *world, uint64_t token)
{
    return world->rings == NULL ? *placement_replicas(world->topology, token)
                                : rings_replicas_by(world, world->rings->newest, token);
}

/* ---- a host's process ---- */

const struct topology *rings_of(const struct host *host)
{
    return host->world->rings == NULL ? NULL : host->ring.topology;
}

const struct topology *rings_begin(struct host *host, struct core_config *config)
{
    if (host->world->rings == NULL) {
        return host->world->topology;
    }
    const struct version *version = &host->world->rings->versions[host->disk->ring];
    COLUMBA_ASSERT(version->topology != NULL);
    for (uint16_t i = 0; i < host->world->plan.node_count; i++) {
        if (topology_has_left(version->topology, &host->world->topology->nodes[i].host_id)) {
            host->disk->known[i] = (struct id){{0}};
        }
    }
    config->handles = version->handles;
    host->ring = (struct host_ring){.topology = version->topology, .must_read = true};
    return version->topology;
}

bool rings_knows(const struct host *host, uint16_t node)
{
    const struct id *id = &host->world->topology->nodes[node].host_id;
    return host->world->rings == NULL ||
           topology_node_by_host(host->ring.topology, id) != TOPOLOGY_NODE_NONE;
}

static void views_make(struct host *host, struct member_view *out_views)
{
    const struct topology *topology = host->ring.topology;
    for (uint16_t i = 0; i < topology->node_count; i++) {
        uint16_t node = index_of(host->world, &topology->nodes[i].host_id);
        const struct host *other = host->world->hosts[node];
        out_views[i] = (struct member_view){
            .is_there = host->is_peer_alive[node] && host_link_to_peer(host, node) != NULL,
            .version = other->state == HOST_DOWN ? 0 : other->ring.topology->version,
            .refuses = other->disk->refuses,
            .settled = other->disk->settled};
    }
    out_views[host->ring.keeper.self] = keeper_view(&host->ring.keeper);
}

static bool is_predecessor(const struct topology *topology, const struct host *host,
                           uint64_t version)
{
    return predecessor_matches(topology, &host->world->topology->nodes[host->index].host_id,
                               version);
}

static bool is_counted(const struct host *host, uint16_t node, uint64_t version)
{
    return rings_knows(host, node) &&
           !is_predecessor(host->ring.topology, host->world->hosts[node], version);
}

static void learn(struct host *host, uint64_t version, bool is_first)
{
    struct member_view views[HOSTS_MAX];
    const struct rings *rings = host->world->rings;
    struct host_ring *ring = &host->ring;
    if (version <= ring->topology->version || version <= ring->keeper.newer ||
        is_predecessor(rings->versions[version].topology, host, ring->topology->version)) {
        return;
    }
    const struct keeper_news news = {.topology = rings->versions[version].topology,
                                     .is_first = is_first};
    views_make(host, views);
    keeper_learn(&ring->keeper, &news, views, host_monotonic_ms(host));
}

bool rings_greeted(struct host *host, uint16_t node, uint64_t version)
{
    if (host->world->rings == NULL) {
        return true;
    }
    if (is_counted(host, node, version)) {
        keeper_heard(&host->ring.keeper, version);
        return true;
    }
    return false;
}

bool rings_welcomed(struct host *host, uint16_t node, uint64_t version)
{
    if (host->world->rings == NULL) {
        return true;
    }
    learn(host, version, false);
    const struct keeper *keeper = &host->ring.keeper;
    return is_counted(host, node, version) && (!keeper->is_out || version < keeper->newer);
}

/* ---- the register ---- */

static void ask(struct host *host, const struct message *message)
{
    struct event event = {.type = EVENT_REQUEST};
    event.request.connection = CONNECTION_OWN;
    event.request.request_id = 1;
    event.request.node = NODE_NONE;
    event.request.message = message;
    host->ring.asked_us = world_now_us(host->world);
    core_step(host->core, &event);
    host_effects_drain(host);
}

void rings_answered(struct host *host, const struct message *message)
{
    struct host_ring *ring = &host->ring;
    bool is_state = message->type == MESSAGE_REGISTER_STATE;
    if (ring->asking != RING_READING && ring->asking != RING_CHANGING) {
        return;
    }
    ring->is_refused = !is_state;
    if (message->type == MESSAGE_STATUS && message->status.error != ERR_UNAVAILABLE) {
        ring->again_us = world_now_us(host->world) +
                         random_under(&host->random, KEEPER_READ_AGAIN_MS) * MICROSECONDS_PER_MS;
    }
    if (is_state) {
        ring->revision = message->register_state.revision;
        ring->found = version_read(host->world, message->register_state.value);
    }
    ring->asking = ring->asking == RING_READING ? RING_READ : RING_CHANGED;
}

/* None: it is only read. */
static void wishes_propose(struct host *host, const struct ring_wish *wishes, uint32_t count)
{
    const struct message message = {.type = MESSAGE_REGISTER_READ,
                                    .register_read = {.id = DOCUMENT_REGISTER}};
    if (host->ring.asking == RING_IDLE && (count == 0 || !host->ring.must_read)) {
        for (uint32_t i = 0; i < count; i++) {
            host->ring.wishes[i] = wishes[i];
        }
        host->ring.wish_count = count;
        host->ring.asking = RING_READING;
        ask(host, &message);
    }
}

static void propose(struct host *host, struct ring_change change)
{
    wishes_propose(host, &(struct ring_wish){.change = change}, 1);
}

static void change_ask(struct host *host)
{
    struct arena arena;
    struct topology_spec spec;
    struct message message = {.type = MESSAGE_REGISTER_CHANGE};
    arena_init(&arena, memory_system(), ARENA_BYTES);
    host->ring.asking = RING_IDLE; /* somebody has done it, maybe */
    if (ring_change_gather(host->ring.topology, host->ring.wishes, host->ring.wish_count,
                           memory_system(), &arena, &spec)) {
        uint8_t *bytes = arena_allocate(&arena, DOCUMENT_MAX_BYTES);
        struct writer writer = writer_of(bytes, DOCUMENT_MAX_BYTES);
        COLUMBA_ASSERT(document_encode(&spec, &writer));
        message.register_change = (struct message_register_change){.id = DOCUMENT_REGISTER,
                                                                   .revision = host->ring.revision,
                                                                   .value = writer_done(&writer)};
        random_bytes(&host->random, message.register_change.operation.bytes, ID_BYTES);
        host->ring.asking = RING_CHANGING;
        ask(host, &message);
    }
    arena_clear(&arena);
}

static void answer_take(struct host *host)
{
    struct host_ring *ring = &host->ring;
    bool was_read = ring->asking == RING_READ;
    if (ring->asking == RING_READING || ring->asking == RING_CHANGING) {
        bool is_over = world_now_us(host->world) - ring->asked_us > ASKED_MAX_US;
        ring->asking = is_over ? RING_IDLE : ring->asking;
        return;
    }
    if (ring->asking == RING_IDLE) {
        return;
    }
    ring->asking = RING_IDLE;
    if (ring->is_refused) {
        return;
    }
    ring->must_read = false;
    if (ring->found > ring->topology->version) {
        learn(host, ring->found, true);
    } else if (was_read && ring->wish_count > 0) {
        change_ask(host);
    }
}

/* ---- looking after it ---- */

static void host_back(void *context, uint64_t life)
{
    struct host *host = context;
    if (host->state == HOST_DOWN && host->life == life && !host->world->is_over &&
        !world_is_lost(host->world, host->index)) {
        host_start(host);
    }
}

static void take_up(struct host *host)
{
    struct world *world = host->world;
    host->disk->ring = host->ring.keeper.newer;
    bool is_out = host->ring.keeper.is_out;
    keeper_absences_get(&host->ring.keeper, host_monotonic_ms(host),
                        &world->rings->absences[host->index]);
    host_reload(host);
    if (is_out) {
        trace_note(&world->trace, "host %u has left the ring", host->index);
        host_set_add(&world->out_hosts, host->index);
        return;
    }
    schedule_after(&world->schedule, random_between(&host->random, BACK_MIN_US, BACK_MAX_US),
                   host_back, host, host->life);
}

static void look(struct host *host)
{
    struct member_view views[HOSTS_MAX];
    struct host_ring *ring = &host->ring;
    core_now(host->core, host_monotonic_ms(host), host_unix_ms(host));
    answer_take(host);
    if (ring->must_read && world_now_us(host->world) >= ring->again_us) {
        wishes_propose(host, NULL, 0);
    }
    const bool is_quiet = keeper_is_quiet(&ring->keeper);
    views_make(host, views);
    const enum keeper_act act = keeper_look(&ring->keeper, views, host_monotonic_ms(host));
    switch (act) {
    case KEEPER_REST:
        break;
    case KEEPER_KEEP:
        host->disk->refuses = ring->keeper.refuses;
        host->disk->settled = ring->keeper.settled;
        break;
    case KEEPER_TAKE_UP:
        take_up(host);
        return;
    case KEEPER_PROPOSE:
    case KEEPER_TAKE_BACK:
        propose(host, keeper_change(&ring->keeper, act));
        break;
    }
    if (!is_quiet) {
        host_turn_soon(host);
    }
}

static void look_due(void *context, uint64_t life)
{
    struct host *host = context;
    if (host->life != life || host->state == HOST_DOWN || host->world->is_over) {
        return;
    }
    schedule_after(&host->world->schedule, LOOK_US, look_due, host, life);
    if (host->state == HOST_UP && !host->is_dying && !host->is_stopping) {
        look(host);
    }
}

void rings_started(struct host *host)
{
    if (host->world->rings == NULL) {
        return;
    }
    const struct id *id = &host->world->topology->nodes[host->index].host_id;
    keeper_init(&host->ring.keeper, host->core, host->ring.topology,
                topology_node_by_host(host->ring.topology, id), host->disk->refuses,
                host->disk->settled);
    keeper_absences_set(&host->ring.keeper, &host->world->rings->absences[host->index],
                        host_monotonic_ms(host));
    host->world->rings->absences[host->index].count = 0; /* a kill leaves none */
    schedule_after(&host->world->schedule, LOOK_US, look_due, host, host->life);
}

/* ---- who wants the ring to change ---- */

/* What is wanted is that one more is there. */
static bool brings_one(const struct rings *rings)
{
    return rings->goal == GOAL_JOIN || rings->goal == GOAL_REPLACE;
}

static bool is_reached(const struct world *world)
{
    const struct rings *rings = world->rings;
    const struct topology *topology = rings->versions[rings->newest].topology;
    uint16_t at = topology_node_by_host(topology, &world->topology->nodes[rings->host].host_id);
    if (rings->goal == GOAL_SEVERAL || rings->goal == GOAL_REGRET) {
        return rings->newest > rings->from;
    }
    if (rings->goal == GOAL_ALTER) {
        uint8_t index = topology_datacenter_by_name(topology, rings->factor.datacenter);
        return topology_of_keyspace(topology, world->plan.keyspace)->datacenters[index].factor ==
               rings->factor.factor;
    }
    if (rings->goal == GOAL_MOVE) {
        return topology->nodes[at].token_count == rings->token_count;
    }
    return rings->goal != GOAL_LEAVE
               ? at != TOPOLOGY_NODE_NONE
               : at == TOPOLOGY_NODE_NONE || topology->nodes[at].state != MEMBER_NORMAL;
}

static void newcomer_start(struct world *world, uint16_t index)
{
    struct rings *rings = world->rings;
    struct host *host = world->hosts[index];
    host->disk->ring = host->disk->refuses = rings->newest;
    host->disk->settled = 0;
    host->disk->is_rebuilding = rings->gone != NODE_NONE;
    host_set_remove(&world->out_hosts, index);
    host_start(host);
}

static void successor_start(void *context, uint64_t argument)
{
    struct host *host = context;
    struct world *world = host->world;
    (void)argument;
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        if (!world_is_lost(world, i) &&
            id_equal(&world->hosts[i]->disk->known[host->index], &host->disk->identity.id)) {
            findings_add(&world->findings, "host %u counts the disk that host %u left with", i,
                         host->index);
        }
    }
    if (host->state != HOST_DOWN) {
        host_crash(host, true);
    }
    host_disk_replace(host, false);
    host->disk->identity.accepts_loss = false;
    newcomer_start(world, host->index);
}

/* It has the ring from before it left, as a node has that was removed while it was down. */
static void predecessor_start(struct host *host)
{
    const struct rings *rings = host->world->rings;
    const struct id *id = &host->world->topology->nodes[host->index].host_id;
    struct host_disk *disk = host->disk;
    while (topology_has_left(rings->versions[disk->ring].topology, id)) {
        disk->ring--;
    }
    disk->refuses = disk->settled = disk->ring;
    disk->is_admitted = false;
    host_start(host);
    schedule_after(&host->world->schedule, PREDECESSOR_US, successor_start, host, 0);
}

/* As the daemon's `down_excuse`. Other runs wait for them, so that their seeds stay what they are.
 */
static struct node_set down_hosts(const struct host *host)
{
    struct node_set down = {{0}};
    const uint64_t *away_ms = host->ring.keeper.away_ms;
    for (uint16_t i = 0; host->world->plan.has_outages && i < host->ring.topology->node_count;
         i++) {
        if (away_ms[i] != 0 && host_monotonic_ms(host) >= away_ms[i] + KEEPER_GONE_MS) {
            node_set_add(&down, i);
        }
    }
    return down;
}

/* Whoever is there knows the newest version, and refuses older ones; but for a replacement all have
 * to have done the rest, too. */
static bool may_change(struct host *host)
{
    struct member_view views[HOSTS_MAX];
    const struct rings *rings = host->world->rings;
    const struct topology *topology = host->ring.topology;
    enum member_step step;
    views_make(host, views);
    for (uint16_t i = 0; i < topology->node_count && rings->goal == GOAL_REPLACE; i++) {
        views[i].settled = topology->version;
        if (!views[i].is_there) {
            views[i].is_there = true;
            views[i].version = views[i].refuses = topology->version;
        }
    }
    const struct node_set down = down_hosts(host);
    for (uint16_t i = 0; i < topology->node_count; i++) {
        if (node_set_has(&down, i)) {
            views[i].is_there = true;
            views[i].version = views[i].refuses = views[i].settled = topology->version;
        }
    }
    return host->ring.keeper.newer == 0 &&
           steps_awaited(topology, views, &step) == TOPOLOGY_NODE_NONE;
}

static void goal_propose(struct host *host)
{
    const struct world *world = host->world;
    const struct rings *rings = world->rings;
    const struct topology_node *node = &world->topology->nodes[rings->host];
    /* Who takes a place stands there. */
    const struct topology_node *place =
        rings->goal == GOAL_REPLACE ? &world->topology->nodes[rings->gone] : node;
    static const enum ring_change_kind kinds[] = {[GOAL_JOIN] = RING_JOIN,
                                                  [GOAL_LEAVE] = RING_LEAVE,
                                                  [GOAL_REPLACE] = RING_REPLACE,
                                                  [GOAL_MOVE] = RING_MOVE,
                                                  [GOAL_ALTER] = RING_ALTER};
    static struct topology_node_spec coming;
    coming = (struct topology_node_spec){.host_id = node->host_id,
                                         .name = node->name,
                                         .address = node->address,
                                         .port = node->port,
                                         .datacenter =
                                             world->topology->datacenters[place->datacenter].name,
                                         .rack = world->topology->racks[place->rack].name,
                                         .token_count = node->token_count};
    const bool is_of_keyspace = rings->goal == GOAL_ALTER && world_has(world, EXTRA_OWN_REPLICAS);
    const struct ring_change change = {
        .kind = is_of_keyspace ? RING_KEYSPACE_ALTER : kinds[rings->goal],
        .name = is_of_keyspace ? world->topology->keyspaces[1].name : place->name,
        .node = brings_one(rings) ? &coming : NULL,
        .down = down_hosts(host),
        .token_count = rings->token_count,
        .factors = &rings->factor,
        .factor_count = 1,
        .seed = rings->newest};
    propose(host, change);
}

/* As in the daemon, a change is taken back however far the others are. */
static void host_ask(struct host *host)
{
    const struct rings *rings = host->world->rings;
    const struct topology *topology = host->ring.topology;
    if (rings->goal == GOAL_REGRET) {
        if (topology->version == rings->from &&
            topology->nodes[host->ring.keeper.self].state != MEMBER_JOINING) {
            propose(host, rings->regret);
        }
    } else if (rings->goal == GOAL_SEVERAL) {
        if (topology->version == rings->from && may_change(host)) {
            wishes_propose(host, rings->wishes.of, rings->wishes.count);
        }
    } else if (may_change(host)) {
        goal_propose(host);
    }
}

/* All who join or leave, at once: where they share a range they may be a quorum of it. */
static void fall_due(void *context, uint64_t argument)
{
    struct world *world = context;
    struct rings *rings = world->rings;
    const struct version *newest = &rings->versions[rings->newest];
    const uint64_t down_us = random_between(&rings->random, BACK_MIN_US, FALLEN_MAX_US);
    (void)argument;
    for (uint16_t i = 0; i < newest->topology->node_count && !world->is_calm; i++) {
        struct host *host = world->hosts[newest->handles[i]];
        if (newest->topology->nodes[i].state != MEMBER_NORMAL && host->state == HOST_UP &&
            !host->is_disk_full) {
            host_crash(host, true);
            schedule_after(&world->schedule, down_us, host_back, host, host->life);
        }
    }
}

/* When the operator looks again. */
static uint64_t several_begun(struct world *world)
{
    struct rings *rings = world->rings;
    const struct version *newest = &rings->versions[rings->newest];
    for (uint16_t i = 0; i < newest->topology->node_count; i++) {
        if (host_set_has(&world->out_hosts, newest->handles[i])) {
            newcomer_start(world, newest->handles[i]);
        }
    }
    if (random_chance(&rings->random, FALL_PERMILLE)) {
        schedule_after(&world->schedule, random_under(&rings->random, UNDER_WAY_US), fall_due,
                       world, 0);
    }
    if (newest->topology->is_changing && random_chance(&rings->random, REGRET_PERMILLE)) {
        rings->goal = GOAL_REGRET;
        rings->from = rings->newest;
        rings->regret = ring_wishes_regret(newest->topology, &rings->random);
    }
    return random_under(&rings->random, UNDER_WAY_US);
}

static void operator_acts(void *context, uint64_t argument)
{
    struct world *world = context;
    struct rings *rings = world->rings;
    (void)argument;
    if (world->is_over || rings->goal == GOAL_NONE) {
        return;
    }
    if (is_reached(world)) {
        const bool is_new = brings_one(rings), are_several = rings->goal == GOAL_SEVERAL;
        rings->goal = GOAL_NONE;
        if (is_new && world->hosts[rings->host]->life > 0) {
            predecessor_start(world->hosts[rings->host]);
        } else if (is_new) {
            newcomer_start(world, rings->host);
        } else if (are_several) {
            schedule_after(&world->schedule, several_begun(world), operator_acts, world, 0);
        }
        return;
    }
    struct host *host = world->hosts[random_under(&rings->random, world->plan.node_count)];
    if (host->state == HOST_UP && !host->is_dying && !host->is_stopping) {
        core_now(host->core, host_monotonic_ms(host), host_unix_ms(host));
        host_ask(host);
        host_turn_soon(host);
    }
    schedule_after(&world->schedule, OPERATOR_US, operator_acts, world, 0);
}

/* The ring is at rest. */
static void several_want(struct world *world, struct host_set joining, uint32_t leaving)
{
    struct rings *rings = world->rings;
    const struct topology *now = rings->versions[rings->newest].topology;
    if (ring_wishes_draw(world, now, joining, leaving, &rings->random, &rings->wishes)) {
        rings->goal = GOAL_SEVERAL;
        rings->from = rings->newest;
        schedule_after(&world->schedule, random_under(&rings->random, 30000000u), operator_acts,
                       world, 0);
    }
}

void rings_join(struct world *world)
{
    if (world->plan.has_several) {
        several_want(world, world->out_hosts, (uint32_t)random_under(&world->rings->random, 2));
        return;
    }
    world->rings->goal = GOAL_JOIN;
    schedule_after(&world->schedule, random_under(&world->rings->random, 30000000u), operator_acts,
                   world, 0);
}

void rings_leave(struct world *world)
{
    struct rings *rings = world->rings;
    if (world->plan.has_several) {
        several_want(world, (struct host_set){0}, (uint32_t)random_between(&rings->random, 2, 3));
        return;
    }
    rings->goal = GOAL_LEAVE;
    rings->host = (uint16_t)random_under(&rings->random, world->plan.node_count);
    schedule_after(&world->schedule, random_under(&rings->random, 30000000u), operator_acts, world,
                   0);
}

bool rings_rejoin(struct world *world)
{
    struct rings *rings = world->rings;
    const struct topology *topology = rings->versions[rings->newest].topology;
    if (topology->left_count == 0 || !rings_are_at_rest(world)) {
        return false;
    }
    rings->goal = GOAL_JOIN;
    rings->host = index_of(world, &topology->left[0].host_id);
    schedule_after(&world->schedule, random_under(&rings->random, 30000000u), operator_acts, world,
                   0);
    return true;
}

/* What only it knew is gone with it: of a message that was never acknowledged, that it is to be
 * told. So it dies when everybody is at rest; what comes then is all weather. */
void rings_replace(struct world *world)
{
    struct rings *rings = world->rings;
    do {
        rings->gone = (uint16_t)random_under(&rings->random, world->plan.node_count);
    } while (rings->gone == rings->host);
    trace_note(&world->trace, "host %u dies for good", rings->gone);
    world->dead_host = rings->gone;
    host_crash(world->hosts[rings->gone], true);
    model_weak_forget(world->model);
    host_pushes_lose(world->hosts[rings->gone]);
    rings->goal = GOAL_REPLACE;
    schedule_after(&world->schedule, random_under(&rings->random, 30000000u), operator_acts, world,
                   0);
}

/* Some node gets twice as many tokens, or half of them. */
static void one_moves(struct world *world)
{
    struct rings *rings = world->rings;
    const struct topology *topology = rings->versions[rings->newest].topology;
    const struct topology_node *node =
        &topology->nodes[random_under(&rings->random, topology->node_count)];
    bool grows = node->token_count == 1 || random_under(&rings->random, 2) == 0;
    rings->goal = GOAL_MOVE;
    rings->host = index_of(world, &node->host_id);
    rings->token_count = grows ? 2 * node->token_count : node->token_count / 2;
    schedule_after(&world->schedule, random_under(&rings->random, 30000000u), operator_acts, world,
                   0);
}

/* Of some data centre, and never none at all. One of its nodes is to leave afterwards. */
bool rings_alter(struct world *world)
{
    struct rings *rings = world->rings;
    const struct topology *topology =
        topology_of_keyspace(rings->versions[rings->newest].topology, world->plan.keyspace);
    uint8_t index = (uint8_t)random_under(&rings->random, topology->datacenter_count);
    const struct topology_datacenter *datacenter = &topology->datacenters[index];
    uint32_t least = topology->factor_total > datacenter->factor ? 0 : 1;
    uint32_t most = datacenter->node_count - 1u;
    most = most < FACTOR_MAX ? most : FACTOR_MAX;
    if (world->plan.has_several) {
        return false;
    }
    if (world->options.seed % 8 == 4) {
        one_moves(world);
        return true;
    }
    if (world->options.seed % 4 == 0 || most <= least) {
        return false;
    }
    uint32_t wanted = datacenter->factor;
    while (wanted == datacenter->factor) {
        wanted = (uint32_t)random_between(&rings->random, least, most);
    }
    rings->goal = GOAL_ALTER;
    rings->factor = (struct topology_factor_spec){
        .datacenter = world->topology->datacenters[index].name, .factor = wanted};
    schedule_after(&world->schedule, random_under(&rings->random, 30000000u), operator_acts, world,
                   0);
    return true;
}

bool rings_have_changed(const struct world *world)
{
    const struct rings *rings = world->rings;
    const struct topology *newest = rings->versions[rings->newest].topology;
    return rings->goal == GOAL_NONE && !newest->is_changing && !newest->is_parting;
}

bool rings_are_at_rest(const struct world *world)
{
    const struct rings *rings = world->rings;
    if (rings == NULL) {
        return true;
    }
    bool is = rings_have_changed(world);
    for (uint16_t i = 0; i < world->plan.node_count && is; i++) {
        const struct host *host = world->hosts[i];
        is = world_is_lost(world, i) ||
             (host->state == HOST_UP && host->ring.topology->version == rings->newest &&
              host->disk->settled == rings->newest);
    }
    return is;
}

/* The version ends a change, and some node is as it was before that. */
static bool takes_back(const struct topology *before, const struct topology *after)
{
    bool does = false;
    for (uint16_t i = 0; i < before->node_count && !does; i++) {
        const struct topology_node *was = &before->nodes[i];
        const uint16_t at = topology_node_by_host(after, &was->host_id);
        const bool stays = at != TOPOLOGY_NODE_NONE && after->nodes[at].state == MEMBER_NORMAL;
        does = was->is_moving ? stays && after->nodes[at].token_count == was->token_count
                              : was->state == (stays ? MEMBER_LEAVING : MEMBER_JOINING);
    }
    return does;
}

struct ring_counts rings_count(const struct world *world)
{
    struct ring_counts counts = {0};
    for (uint64_t i = 2; world->rings != NULL && i <= world->rings->newest; i++) {
        const struct topology *before = world->rings->versions[i - 1].topology;
        const struct topology *after = world->rings->versions[i].topology;
        counts.together += ring_wishes_under_way(after) > 1 ? 1 : 0;
        counts.taken_back += takes_back(before, after) ? 1 : 0;
        counts.gone_on += before->is_parting && after->is_changing ? 1 : 0;
    }
    return counts;
}

void rings_report(struct world *world)
{
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        struct host *host = world->hosts[i];
        struct member_view views[HOSTS_MAX];
        enum member_step step;
        if (host->state != HOST_UP) {
            continue;
        }
        views_make(host, views);
        uint16_t at = steps_awaited(host->ring.topology, views, &step);
        const struct topology_node *awaited =
            at == TOPOLOGY_NODE_NONE ? NULL : &host->ring.topology->nodes[at];
        findings_add(&world->findings,
                     "the ring goes on changing: host %u has version %llu, knows %llu, and waits "
                     "for host %d (step %d, %s)",
                     i, (unsigned long long)host->ring.topology->version,
                     (unsigned long long)host->ring.keeper.newer,
                     awaited == NULL ? -1 : index_of(world, &awaited->host_id), (int)step,
                     awaited == NULL      ? ""
                     : views[at].is_there ? "there"
                                          : "not there");
    }
}
