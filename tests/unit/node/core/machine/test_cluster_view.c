/*
 * Nodes by handle. Here no node's handle is its position in the topology, so whoever takes the one
 * for the other asks the wrong node.
 */
#include "tests/unit/support/rows.h"

#include "base/limits.h"
#include "node/core/core.h"
#include "node/core/machine/partition.h"
#include "tests/unit/support/ring_cluster.h"

#define NODES 4u

/* By position. */
static const uint16_t handles[NODES] = {7, 0, 9, 2};

static struct topology *topology;
static struct cluster cluster;

static int make_cluster(void **state)
{
    (void)state;
    static const uint64_t tokens[NODES] = {UINT64_C(1) << 61, UINT64_C(1) << 62, UINT64_C(1) << 63,
                                           UINT64_C(3) << 62};
    struct ring_cluster *made = ring_cluster_create(NODES);
    for (unsigned i = 0; i < NODES; i++) {
        ring_cluster_tokens(made, i, &tokens[i], 1);
        ring_cluster_put(made, i, i == 2 ? "dc2" : "dc1", "r1");
    }
    ring_cluster_factor(made, "dc1", 2);
    ring_cluster_factor(made, "dc2", 1);
    topology = ring_cluster_topology(made);
    ring_cluster_destroy(made);
    assert_int_equal(cluster_view_init(&cluster, memory_system(), topology, handles, 9), 0);
    return 0;
}

static int clear_cluster(void **state)
{
    (void)state;
    cluster_view_clear(&cluster);
    topology_destroy(topology);
    return 0;
}

static void a_partitions_replicas_come_by_handle(void **state)
{
    (void)state;
    for (uint64_t number = 1; number < 100; number++) {
        struct id id = id_of_number(number * UINT64_C(0x9e3779b97f4a7c15));
        struct partition partition = partition_conversation(&cluster, &id);
        assert_int_equal(partition.replicas->count, 3);
        for (unsigned i = 0; i < partition.replicas->count; i++) {
            uint16_t node = partition_node(&cluster, &partition, i);
            assert_int_equal(node, handles[partition.replicas->node[i]]);
            assert_int_equal(partition_position(&cluster, &partition, node), i);
        }
        assert_true(partition_is_here(&cluster, &partition)); /* the only one of its data centre */
    }
}

static void who_is_no_replica_has_no_place(void **state)
{
    (void)state;
    struct id id = id_of_number(5);
    struct partition partition = partition_conversation(&cluster, &id);
    unsigned replicas = 0;
    for (uint16_t handle = 0; handle < NODES_MAX; handle++) {
        replicas += partition_position(&cluster, &partition, handle) >= 0;
    }
    assert_int_equal(replicas, 3);
}

static void a_former_replica_answers_older_versions_and_no_newer_one(void **state)
{
    (void)state;
    const struct id id = id_of_name(ID_USER, slice_of_text("alice"));
    const struct replica_set given_up = {.count = 2, .former = 1, .node = {0, 1, 2}};
    const struct replica_set kept = {.count = 2, .former = 1, .node = {0, 2, 1}};
    assert_true(partition_is_held(&cluster, &id, &given_up, topology->version - 1));
    assert_true(partition_is_held(&cluster, &id, &given_up, topology->version));
    assert_false(partition_is_held(&cluster, &id, &given_up, topology->version + 1));
    assert_true(partition_is_held(&cluster, &id, &kept, topology->version + 1));
}

/* Its tokens lie in no keyspace here, and what is found there is removed. */
static void nothing_is_taken_for_a_keyspace_that_a_newer_version_makes(void **state)
{
    (void)state;
    struct id id = id_of_name(ID_USER, slice_of_text("alice"));
    id_keyspace_set(&id, 1);
    const struct partition partition = partition_user(&cluster, &id);
    assert_true(partition_is_here(&cluster, &partition));
    assert_false(placement_is_used(topology, partition.token));
    assert_false(partition_is_held(&cluster, &id, partition.replicas, topology->version + 1));
}

/* Of gossip too. Only this node is alive before anything is heard. */
static void who_is_alive_is_told_by_handle(void **state)
{
    (void)state;
    struct id id = id_of_number(5);
    struct partition partition = partition_conversation(&cluster, &id);
    uint16_t self = (uint16_t)(1u << partition_position(&cluster, &partition, 9));
    assert_int_equal(partition_alive(&cluster, &partition), self);
    for (unsigned i = 0; i < partition.replicas->count; i++) {
        uint16_t node = partition_node(&cluster, &partition, i);
        cluster_peer_set(&cluster, node, true, false);
        assert_int_equal(partition_alive(&cluster, &partition), self | 1u << i);
        cluster_peer_set(&cluster, node, false, false);
    }
    for (unsigned i = 0; i < NODES; i++) {
        cluster_peer_set(&cluster, handles[i], true, true);
    }
    assert_int_equal(partition_alive(&cluster, &partition), partition_all(&partition));
}

static void the_data_centre_is_this_nodes_own(void **state)
{
    (void)state;
    assert_int_equal(cluster_datacenter(&cluster), topology->nodes[2].datacenter);
    assert_int_not_equal(cluster_datacenter(&cluster), topology->nodes[0].datacenter);
}

/* A whole core, of the node with handle 9. */
static struct core *core_made(void)
{
    struct core_config config;
    core_config_defaults(&config);
    config.self = 9;
    config.log_incarnation = 1;
    config.handles = handles;
    config.start_count = 1;
    return core_create(memory_system(), &config, topology);
}

/* By the time that it tells the store forgets messages for good. */
static void a_time_is_proved_when_it_stood_for_an_hour(void **state)
{
    (void)state;
    const uint64_t unix_ms = 1767225600000u;
    const uint64_t year_ms = UINT64_C(366) * 24 * 3600 * 1000;
    struct core_config defaults;
    core_config_defaults(&defaults);
    const uint64_t hour_ms = defaults.forget_after_ms;
    struct core *core = core_made();
    core_now(core, 1, unix_ms);
    core_now(core, hour_ms, unix_ms + hour_ms - 1);
    assert_int_equal(core_forget_ms(core), 0);
    core_now(core, hour_ms + 1, unix_ms + hour_ms);
    assert_int_equal(core_forget_ms(core), unix_ms);
    /* A year ahead for less than an hour. */
    core_now(core, hour_ms + 2, unix_ms + hour_ms + year_ms);
    core_now(core, 2 * hour_ms, unix_ms + 2 * hour_ms + year_ms);
    core_now(core, 2 * hour_ms + 2, unix_ms + 2 * hour_ms + 1);
    assert_int_equal(core_forget_ms(core), unix_ms);
    /* The others say that it is wrong. */
    struct event judged = {.type = EVENT_CLOCK};
    core_step(core, &judged);
    core_now(core, 4 * hour_ms, unix_ms + 4 * hour_ms);
    assert_int_equal(core_forget_ms(core), unix_ms);
    judged.clock_judged.is_trusted = true;
    core_step(core, &judged);
    core_now(core, 5 * hour_ms, unix_ms + 5 * hour_ms);
    core_now(core, 6 * hour_ms, unix_ms + 6 * hour_ms);
    assert_int_equal(core_forget_ms(core), unix_ms + 5 * hour_ms);
    core_destroy(core);
}

/* A whole core: what it sends goes to the replicas, under their handles. */
static void a_core_asks_nodes_by_handle(void **state)
{
    (void)state;
    struct effect effect;
    unsigned asked = 0;
    struct id id = id_of_number(5);
    struct partition partition = partition_conversation(&cluster, &id);
    struct core *core = core_made();
    core_now(core, 1, 1767225600000u);
    core_step(core, &(struct event){.type = EVENT_STARTED});
    for (unsigned i = 0; i < NODES; i++) {
        struct event event = {.type = EVENT_PEER};
        event.peer.node = handles[i];
        event.peer.alive = event.peer.connected = true;
        core_step(core, &event);
    }
    struct message message = {.type = MESSAGE_CONVERSATION_GET};
    message.conversation_get.conversation = id;
    message.conversation_get.consistency = CONSISTENCY_ALL;
    struct event request = {.type = EVENT_REQUEST};
    request.request.connection = request.request.request_id = 1;
    request.request.node = NODE_NONE;
    request.request.message = &message;
    core_step(core, &request);
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_SEND) {
            assert_true(partition_position(&cluster, &partition, effect.send.node) >= 0);
            assert_int_not_equal(effect.send.node, 9);
            asked |= 1u << partition_position(&cluster, &partition, effect.send.node);
        }
    }
    asked |= 1u << partition_position(&cluster, &partition, 9);
    assert_int_equal(asked, partition_all(&partition));
    core_destroy(core);
}

static enum columba_error error_of(struct core *core, const struct event *request)
{
    struct effect effect;
    enum columba_error error = COLUMBA_OK;
    core_step(core, request);
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_REPLY && effect.reply.message->type == MESSAGE_STATUS) {
            error = effect.reply.message->status.error;
        }
    }
    return error;
}

/* Whoever asks a node in the moment after its start is sent to another one, not told that the
 * replicas are down. */
static void who_has_heard_of_nobody_calls_nobody_dead(void **state)
{
    (void)state;
    struct core *core = core_made();
    struct message message = {.type = MESSAGE_CONVERSATION_GET};
    message.conversation_get.conversation = id_of_number(5);
    message.conversation_get.consistency = CONSISTENCY_ALL;
    struct event request = {.type = EVENT_REQUEST};
    request.request.connection = request.request.request_id = 1;
    request.request.node = NODE_NONE;
    request.request.message = &message;
    core_now(core, 1000, 1767225600000u);
    core_step(core, &(struct event){.type = EVENT_STARTED});
    assert_int_equal(error_of(core, &request), ERR_STARTING);
    message.conversation_get.consistency = UINT8_MAX;
    assert_int_equal(error_of(core, &request), ERR_INVALID); /* whoever is there */
    message.conversation_get.consistency = CONSISTENCY_ALL;
    /* It has had time to hear of them … */
    core_now(core, 3000, 1767225602000u);
    assert_int_equal(error_of(core, &request), ERR_UNAVAILABLE);
    core_step(core, &(struct event){.type = EVENT_STARTED});
    assert_int_equal(error_of(core, &request), ERR_STARTING);
    /* … or has heard that they are. */
    for (unsigned i = 0; i < NODES; i++) {
        core_step(core, &(struct event){.type = EVENT_PEER, .peer = {.node = handles[i]}});
    }
    assert_int_equal(error_of(core, &request), ERR_UNAVAILABLE);
    /* One that stops in order has five seconds to come back, however often that is told. */
    uint16_t other = handles[handles[0] == core_config_of(core)->self ? 1 : 0];
    const struct event stopped = {.type = EVENT_PEER, .peer = {.node = other, .has_stopped = true}};
    core_step(core, &(struct event){.type = EVENT_PEER, .peer = {.node = other, .alive = true}});
    core_step(core, &stopped);
    core_now(core, 7999, 1767225606999u);
    core_step(core, &stopped);
    assert_int_equal(error_of(core, &request), ERR_STARTING);
    core_now(core, 8000, 1767225607000u);
    assert_int_equal(error_of(core, &request), ERR_UNAVAILABLE);
    core_destroy(core);
}

static void without_handles_a_position_is_one(void **state)
{
    (void)state;
    struct cluster plain;
    assert_int_equal(cluster_view_init(&plain, memory_system(), topology, NULL, 1), 0);
    assert_int_equal(plain.peer_count, NODES);
    for (uint16_t i = 0; i < NODES; i++) {
        assert_int_equal(plain.handles[i], i);
        assert_int_equal(plain.peers[i].position, i);
    }
    cluster_view_clear(&plain);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_cluster, clear_cluster)

/* What came there alone would be nowhere afterwards, and who has nothing serves nobody. */
static void devices_are_not_served_alone_where_nothing_stays(void **state)
{
    (void)state;
    const struct topology_factor_spec none = {.datacenter = slice_of_text("dc2")};
    const struct ring_change changes[] = {
        {.kind = RING_ALTER, .read = CONSISTENCY_LOCAL_QUORUM},
        {.kind = RING_ALTER, .factors = &none, .factor_count = 1},
        {.kind = RING_FINISH},
    };
    static const enum consistency levels[] = {CONSISTENCY_LOCAL_QUORUM, CONSISTENCY_QUORUM,
                                              CONSISTENCY_QUORUM};
    const struct id user = {{0}};
    struct arena arena;
    struct topology *now[4] = {topology};
    arena_init(&arena, memory_system(), 16u << 20);
    for (unsigned i = 0; i < 3; i++) {
        struct cluster view;
        now[i + 1] = ring_cluster_next(now[i], &changes[i], &arena);
        assert_int_equal(cluster_view_init(&view, memory_system(), now[i + 1], handles, 9), 0);
        assert_int_equal(cluster_device_level(&view, &user), levels[i]);
        cluster_view_clear(&view);
    }
    for (unsigned i = 1; i <= 3; i++) {
        topology_destroy(now[i]);
    }
    arena_clear(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_partitions_replicas_come_by_handle),
        TEST(who_is_no_replica_has_no_place),
        TEST(a_former_replica_answers_older_versions_and_no_newer_one),
        TEST(nothing_is_taken_for_a_keyspace_that_a_newer_version_makes),
        TEST(who_is_alive_is_told_by_handle),
        TEST(the_data_centre_is_this_nodes_own),
        TEST(a_time_is_proved_when_it_stood_for_an_hour),
        TEST(a_core_asks_nodes_by_handle),
        TEST(who_has_heard_of_nobody_calls_nobody_dead),
        TEST(without_handles_a_position_is_one),
        TEST(devices_are_not_served_alone_where_nothing_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
