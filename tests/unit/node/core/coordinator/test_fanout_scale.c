/*
 * One message for 1,000 members in a cluster of 1,000 nodes: one request at most for each node that
 * holds replicas of some of them, each replica of each member named once. It takes 340 us of a
 * quiet core, and is meant to stay below 500; what a test can hold on any machine is how it grows.
 */
#include "tests/unit/support/rows.h"

#include <stdlib.h>
#include <time.h>

#include "base/limits.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/state.h"
#include "ring/token.h"
#include "tests/unit/support/ring_cluster.h"

#define SELF 0u
#define NODES 1000u
#define MEMBERS 1000u
#define FACTOR 3u
#define TOKENS 16u
#define ROUNDS 101u
#define FEW_MEMBERS (MEMBERS / 8)
/* Eight times the members take some six times as long; if it grew with their square, it were 64. */
#define GROWTH_MAX 16.0

static struct topology *topology;
static struct core *core;
static struct id conversation;
static struct id small_conversation;

static struct topology *topology_make(void)
{
    struct ring_cluster *cluster = ring_cluster_create(NODES);
    static uint64_t tokens[NODES][TOKENS];
    uint64_t token = 1;
    for (unsigned i = 0; i < NODES; i++) {
        uint64_t *own = tokens[i];
        for (unsigned k = 0; k < TOKENS; k++) {
            token = token * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
            own[k] = token;
        }
        ring_cluster_tokens(cluster, i, own, TOKENS);
    }
    ring_cluster_factor(cluster, "dc1", FACTOR);
    struct topology *made = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return made;
}

static int by_id(const void *a, const void *b)
{
    return id_compare(a, b);
}

static bool is_elsewhere(const struct id *user)
{
    const struct replica_set *replicas =
        placement_replicas(topology, token_of_partition(PARTITION_USER, user));
    bool is_here = false;
    for (unsigned i = 0; i < replicas->count; i++) {
        is_here = is_here || replicas->node[i] == SELF;
    }
    return !is_here;
}

/* None of them on the coordinator itself: its own part is no request. */
static void members_make(void)
{
    static struct id users[MEMBERS];
    uint64_t number = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        do {
            users[i] = id_of_number(++number * UINT64_C(0x4189374bc6a7ef));
        } while (!is_elsewhere(&users[i]));
    }
    qsort(users, FEW_MEMBERS, sizeof users[0], by_id);
    assert_non_null(
        members_cache_put(&core->members, &small_conversation, 1, false, users, FEW_MEMBERS));
    qsort(users, MEMBERS, sizeof users[0], by_id);
    assert_non_null(members_cache_put(&core->members, &conversation, 1, false, users, MEMBERS));
}

static void effects_skip(void)
{
    struct effect effect;
    while (core_effect_next(core, &effect)) {
    }
}

static void others_are_there(void)
{
    for (uint16_t node = 1; node < NODES; node++) {
        core_step(core, &(struct event){.type = EVENT_PEER,
                                        .peer = {.node = node, .alive = true, .connected = true}});
        effects_skip();
    }
}

static int make_core(void **state)
{
    (void)state;
    struct core_config config;
    core_config_defaults(&config);
    config.self = SELF;
    config.log_incarnation = 1;
    config.start_count = 1;
    topology = topology_make();
    core = core_create(memory_system(), &config, topology);
    if (core == NULL) {
        return -1;
    }
    core_now(core, 1000, 1767225600000u);
    core_step(core, &(struct event){.type = EVENT_STARTED});
    effects_skip();
    others_are_there();
    conversation = id_of_number(77);
    small_conversation = id_of_number(78);
    members_make();
    return 0;
}

static int destroy_core(void **state)
{
    (void)state;
    core_destroy(core);
    topology_destroy(topology);
    return 0;
}

static void fanout_once(const struct id *to, uint64_t number)
{
    struct op *op = op_begin(core);
    assert_non_null(op);
    struct fanout_order order = {.kind = HAPPENED_MESSAGE,
                                 .conversation = *to,
                                 .message = id_of_number(number),
                                 .sender = id_of_number(5),
                                 .membership_version = 1};
    fanout_begin(core, op, &order, NULL);
    core_turn_end(core);
}

/* Which node is asked, and for how many members: each node once. */
static unsigned asked(bool *seen, uint32_t *members)
{
    unsigned requests = 0;
    struct effect effect;
    while (core_effect_next(core, &effect)) {
        if (effect.type != EFFECT_SEND || effect.send.message->type != MESSAGE_FANOUT) {
            continue;
        }
        assert_false(seen[effect.send.node]);
        seen[effect.send.node] = true;
        *members += effect.send.message->fanout.user_count;
        requests++;
    }
    return requests;
}

static void each_node_is_asked_once_for_all_of_its_members(void **state)
{
    (void)state;
    bool seen[NODES] = {false};
    uint32_t members = 0;
    fanout_once(&conversation, 1);
    unsigned requests = asked(seen, &members);
    assert_in_range(requests, NODES / 2, NODES - 1);
    assert_int_equal(members, FACTOR * MEMBERS);
    /* Room for every member on every node would be 16 MB. */
    assert_in_range(core->ops.arenas.held_bytes + core->effects.arena.used_bytes, 1, 1 * MIB);
}

static double cpu_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static int by_value(const void *a, const void *b)
{
    double left = *(const double *)a;
    double right = *(const double *)b;
    return left < right ? -1 : left > right;
}

/* Until the last node has answered. */
static double fanout_us(const struct id *to, uint64_t number)
{
    static const struct message written = {.type = MESSAGE_WRITTEN};
    struct event event = {.type = EVENT_ANSWER, .answer.message = &written};
    struct effect effect;
    uint16_t nodes[NODES];
    unsigned count = 0;
    const uint64_t done = core->counters.fanouts;
    double before_us = cpu_us();
    fanout_once(to, number);
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_SEND && effect.send.message->type == MESSAGE_FANOUT) {
            nodes[count++] = effect.send.node;
            event.answer.request_id = effect.send.request_id;
        }
    }
    for (unsigned i = 0; i < count; i++) {
        event.answer.node = nodes[i * 7919 % count]; /* a prime: each once, in no order */
        core_step(core, &event);
        effects_skip();
    }
    assert_int_equal(core->counters.fanouts, done + 1);
    return cpu_us() - before_us;
}

static double median(double *values, size_t count)
{
    qsort(values, count, sizeof *values, by_value);
    return values[count / 2];
}

static void its_time_grows_with_the_members_and_not_faster(void **state)
{
    (void)state;
    double many_us[ROUNDS];
    double few_us[ROUNDS];
    for (unsigned i = 0; i < ROUNDS; i++) {
        many_us[i] = fanout_us(&conversation, 100 + 2 * i);
        few_us[i] = fanout_us(&small_conversation, 101 + 2 * i);
    }
    double many = median(many_us, ROUNDS);
    double few = median(few_us, ROUNDS);
    printf(
        "a fan-out on %u nodes: %.0f us of one core for %u members, %.0f for %u (medians of %u)\n",
        NODES, many, MEMBERS, few, FEW_MEMBERS, ROUNDS);
    assert_true(many < GROWTH_MAX * few);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_node_is_asked_once_for_all_of_its_members),
        cmocka_unit_test(its_time_grows_with_the_members_and_not_faster),
    };
    return cmocka_run_group_tests(tests, make_core, destroy_core);
}
