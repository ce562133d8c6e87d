/*
 * Which nodes a replica of a channel's log tells of what is new in it: at first all, for it cannot
 * know who follows; later those that have read the log, as every node does again and again on which
 * somebody follows the channel.
 */
#include "tests/unit/support/rows.h"

#include "node/core/state.h"
#include "ring/token.h"
#include "tests/unit/support/ring_cluster.h"
#include "node/core/replica/session/interest.h"

#define SELF 0u
#define NODES 12u
#define FACTOR 3u
#define TOKENS 4u
#define UNIX_MS 1767225600000u

static struct topology *topology;
static struct core *core;
static struct id channel;
static uint64_t now_ms;
static uint64_t messages;

static void effects_skip(void)
{
    struct effect effect;
    while (core_effect_next(core, &effect)) {
    }
}

static void time_passes(uint64_t ms)
{
    now_ms += ms;
    core_now(core, now_ms, UNIX_MS + now_ms);
}

static bool is_replica(uint16_t node)
{
    const struct replica_set *replicas =
        placement_replicas(topology, token_of_partition(PARTITION_USER, &channel));
    for (unsigned i = 0; i < replicas->count; i++) {
        if (replicas->node[i] == node) {
            return true;
        }
    }
    return false;
}

static int begin(void **state)
{
    (void)state;
    static uint64_t tokens[NODES][TOKENS];
    struct random random = {5};
    struct ring_cluster *cluster = ring_cluster_create(NODES);
    for (unsigned i = 0; i < NODES; i++) {
        for (unsigned k = 0; k < TOKENS; k++) {
            tokens[i][k] = random_next(&random);
        }
        ring_cluster_tokens(cluster, i, tokens[i], TOKENS);
    }
    ring_cluster_factor(cluster, "dc1", FACTOR);
    topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    struct core_config config;
    core_config_defaults(&config);
    config.self = SELF;
    config.log_incarnation = 1;
    config.start_count = 1;
    core = core_create(memory_system(), &config, topology);
    assert_non_null(core);
    now_ms = 0;
    time_passes(1000);
    for (uint16_t node = 1; node < NODES; node++) {
        core_step(core, &(struct event){.type = EVENT_PEER,
                                        .peer = {.node = node, .alive = true, .connected = true}});
    }
    do {
        bytes_put_u64_be(channel.bytes, random_next(&random));
    } while (!is_replica(SELF));
    effects_skip();
    return 0;
}

static int end(void **state)
{
    (void)state;
    core_destroy(core);
    topology_destroy(topology);
    return 0;
}

static void peer_asks(uint16_t node, const struct message *message)
{
    core_step(core, &(struct event){
                        .type = EVENT_REQUEST,
                        .request = {.connection = 1 + node, .node = node, .message = message}});
}

static void node_reads_the_log(uint16_t node)
{
    const struct message read = {
        .type = MESSAGE_LOG_READ,
        .log_read = {.topology_version = topology->version, .user = channel, .session = 1}};
    peer_asks(node, &read);
    effects_skip();
}

/* A message comes into the log; a bit for each node that is told. */
static unsigned told_nodes(void)
{
    const struct message fanout = {.type = MESSAGE_FANOUT,
                                   .fanout = {.topology_version = topology->version,
                                              .conversation = channel,
                                              .message = id_of_number(++messages),
                                              .kind = HAPPENED_MESSAGE,
                                              .users = &channel,
                                              .user_count = 1,
                                              .is_channel = true}};
    struct effect effect;
    unsigned told = 0;
    peer_asks(1, &fanout);
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_SEND && effect.send.message->type == MESSAGE_NEWS) {
            assert_false(is_replica(effect.send.node));
            told |= 1u << effect.send.node;
        }
    }
    return told;
}

static void those_who_read_the_log_are_told_and_no_others(void **state)
{
    (void)state;
    unsigned all = told_nodes();
    assert_true(__builtin_popcount(all) >= 2); /* the other replicas tell the rest */
    time_passes(FOLLOW_READ_MS);
    assert_int_equal(told_nodes(), 0);
    uint16_t reader = (uint16_t)__builtin_ctz(all);
    node_reads_the_log(reader);
    assert_int_equal(told_nodes(), 1u << reader);
    time_passes(FOLLOW_READ_MS); /* by then it reads again, if anybody there still follows */
    assert_int_equal(told_nodes(), 1u << reader);
    time_passes(FOLLOW_READ_MS);
    assert_int_equal(told_nodes(), 0);
}

static void a_long_silence_forgets_all_of_it(void **state)
{
    (void)state;
    unsigned all = told_nodes();
    node_reads_the_log((uint16_t)__builtin_ctz(all));
    time_passes(100 * (uint64_t)FOLLOW_READ_MS);
    assert_int_equal(told_nodes(), 0);
}

static void each_channel_that_is_read_counts_also_after_a_long_silence(void **state)
{
    (void)state;
    struct interest interest;
    assert_int_equal(interest_init(&interest, memory_system(), 2, 100), 0);
    assert_true(interest_may_be(&interest, 1, &channel, 1));
    for (uint8_t i = 0; i < 32; i += 3) {
        interest_note(&interest, memory_system(), 1, &(struct id){{[3] = i}}, 5000);
    }
    for (uint8_t i = 0; i < 32; i++) {
        assert_int_equal(interest_may_be(&interest, 1, &(struct id){{[3] = i}}, 5100), i % 3 == 0);
    }
    interest_clear(&interest, memory_system());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(those_who_read_the_log_are_told_and_no_others, begin, end),
        cmocka_unit_test_setup_teardown(a_long_silence_forgets_all_of_it, begin, end),
        cmocka_unit_test(each_channel_that_is_read_counts_also_after_a_long_silence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
