/*
 * A write to replicas in two data centres: it crosses to the other one once, where nobody waits for
 * that one, and is handed on there; and what they say comes back. And whom else a coordinator asks
 * first, or waits for: by data centre, and where a range moves.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/sync/position.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "tests/unit/support/ring_cluster.h"
#include "node/core/replica/relay.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/tail.h"

/* The first three in one data centre, the others in another. */
#define NODES 6u
#define ASKED 77u

static struct topology *topology;
static struct core *core;
static struct id host_ids[NODES];
static uint32_t first_factor = 3;

static void make_with(uint16_t self, bool is_unsettled)
{
    struct ring_cluster *cluster = ring_cluster_create(NODES);
    uint64_t tokens[NODES];
    for (unsigned i = 0; i < NODES; i++) {
        tokens[i] = (i + 1) * (UINT64_MAX / (NODES + 1));
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
        ring_cluster_put(cluster, i, i < 3 ? "dc1" : "dc2", "r1");
    }
    ring_cluster_factor(cluster, "dc1", first_factor);
    ring_cluster_factor(cluster, "dc2", 3);
    cluster->spec.keyspace.read_consistency = CONSISTENCY_LOCAL_QUORUM;
    topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    struct core_config config;
    core_config_defaults(&config);
    config.self = self;
    config.is_unsettled = is_unsettled;
    config.log_incarnation = 1;
    core = core_create(memory_system(), &config, topology);
    assert_non_null(core);
    core_now(core, 1000, 1000);
    for (uint16_t i = 0; i < NODES; i++) {
        host_ids[i] = topology->nodes[i].host_id;
        if (i != self) {
            core_step(core, &(struct event){.type = EVENT_PEER,
                                            .peer = {.node = i, .alive = true, .connected = true}});
        }
    }
}

static void make(uint16_t self)
{
    make_with(self, false);
}

static void end(void)
{
    core_destroy(core);
    topology_destroy(topology);
}

static void passed_over(struct core *its, struct op *op)
{
    (void)its;
    (void)op;
}

/* How many replicas the write is sent to, in the other data centre; how many it names to the last.
 */
static unsigned sent_there(enum consistency level, uint32_t *out_relayed)
{
    const struct id conversation = {{1}};
    const struct message_write write = {.packed = slice_of_text("a row")};
    struct partition partition = partition_conversation(&core->cluster, &conversation);
    struct effect effect;
    unsigned count = 0;
    struct op *op = op_begin(core);
    assert_non_null(op);
    write_start(core, op, &partition, &write, level, passed_over);
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_SEND && effect.send.message->type == MESSAGE_WRITE &&
            effect.send.node >= 3) {
            const struct message_write *sent = &effect.send.message->write;
            assert_true(slice_equal(sent->packed, write.packed));
            for (uint32_t i = 0; i < sent->relay_count; i++) {
                const uint16_t other = topology_node_by_host(topology, &sent->relay[i]);
                assert_true(other >= 3 && other < NODES && other != effect.send.node);
            }
            *out_relayed = sent->relay_count;
            count++;
        }
    }
    return count;
}

static void it_crosses_once_where_nobody_waits_for_the_others(void **state)
{
    (void)state;
    uint32_t relayed = 0;
    make(0);
    for (unsigned turn = 0; turn < 3; turn++) {
        assert_int_equal(sent_there(CONSISTENCY_LOCAL_QUORUM, &relayed), 1);
        assert_int_equal(relayed, 2);
    }
    assert_int_equal(sent_there(CONSISTENCY_EACH_QUORUM, &relayed), 3);
    assert_int_equal(relayed, 0);
    end();
}

static void whoever_gets_it_hands_it_on_and_tells_what_came_of_it(void **state)
{
    (void)state;
    struct effect effect;
    uint64_t asked = 0;
    unsigned handed_on = 0, told = 0;
    make(3);
    const struct id relay[] = {host_ids[4], host_ids[5]};
    struct message message = {.type = MESSAGE_WRITE,
                              .write = {.topology_version = topology->version,
                                        .partition_kind = PARTITION_CONVERSATION,
                                        .partition = {{1}},
                                        .packed = slice_of_text("a row"),
                                        .relay = relay,
                                        .relay_count = 2}};
    core_step(core, &(struct event){
                        .type = EVENT_REQUEST,
                        .request = {
                            .connection = 1, .request_id = ASKED, .node = 0, .message = &message}});
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_SEND && effect.send.message->type == MESSAGE_WRITE) {
            assert_true(effect.send.node == 4 || effect.send.node == 5);
            assert_int_equal(effect.send.message->write.relay_count, 0);
            asked = effect.send.request_id;
            handed_on++;
        }
    }
    assert_int_equal(handed_on, 2);
    const struct message written = {.type = MESSAGE_WRITTEN, .written = {.membership_version = 9}};
    core_step(core,
              &(struct event){.type = EVENT_ANSWER,
                              .answer = {.node = 4, .request_id = asked, .message = &written}});
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_SEND && effect.send.message->type == MESSAGE_RELAYED) {
            const struct message_relayed *relayed = &effect.send.message->relayed;
            assert_int_equal(effect.send.node, 0);
            assert_int_equal(relayed->operation, ASKED);
            assert_true(id_equal(&relayed->host, &host_ids[4]));
            assert_int_equal(relayed->membership_version, 9);
            told++;
        }
    }
    assert_int_equal(told, 1);
    end();
}

/* The operation that a write has made, which this node was to hand on to two others. */
static uint64_t handing_on(void)
{
    struct effect effect;
    uint64_t asked = 0;
    const struct id relay[] = {host_ids[4], host_ids[5]};
    const struct message_write write = {
        .packed = slice_of_text("a row"), .relay = relay, .relay_count = 2};
    replica_relay(core, &write, 0, &(struct answer_to){.request_id = ASKED});
    while (core_effect_next(core, &effect)) {
        asked = effect.send.request_id;
    }
    assert_int_equal(core_in_flight(core), 1);
    return asked;
}

static void handing_on_ends_with_the_last_answer(void **state)
{
    (void)state;
    const struct message written = {.type = MESSAGE_WRITTEN};
    make(3);
    const uint64_t asked = handing_on();
    for (uint16_t node = 4; node <= 5; node++) {
        assert_int_equal(core_in_flight(core), 1);
        core_step(core, &(struct event){
                            .type = EVENT_ANSWER,
                            .answer = {.node = node, .request_id = asked, .message = &written}});
    }
    assert_int_equal(core_in_flight(core), 0);
    end();
}

static void who_answers_twice_or_unasked_does_not_end_it(void **state)
{
    (void)state;
    const struct message written = {.type = MESSAGE_WRITTEN};
    const uint16_t nodes[] = {4, 4, 1};
    struct effect effect;
    unsigned told = 0;
    make(3);
    const uint64_t asked = handing_on();
    for (size_t i = 0; i < sizeof nodes / sizeof nodes[0]; i++) {
        core_step(core,
                  &(struct event){
                      .type = EVENT_ANSWER,
                      .answer = {.node = nodes[i], .request_id = asked, .message = &written}});
    }
    while (core_effect_next(core, &effect)) {
        told++;
    }
    assert_int_equal(told, 1);
    assert_int_equal(core_in_flight(core), 1);
    end();
}

static unsigned heard_of;

static void hear(struct core *its, struct op *op, uint16_t node, const struct message *answer)
{
    (void)its;
    (void)op;
    assert_int_equal(answer->written.error, ERR_DISK_FULL);
    assert_int_equal(answer->written.membership_version, 9);
    assert_int_equal(heard_of >> node & 1u, 0);
    heard_of |= 1u << node;
}

/* Of whom the operation hears when `node` speaks for all others, and for a host that is none. */
static unsigned heard_by(uint16_t node, op_ref operation)
{
    struct message_relayed relayed = {
        .operation = operation, .error = ERR_DISK_FULL, .membership_version = 9};
    heard_of = 0;
    memset(&relayed.host, 0xee, sizeof relayed.host);
    replica_relayed(core, &relayed, node);
    for (uint16_t other = 0; other < NODES; other++) {
        relayed.host = host_ids[other];
        const struct message told = {.type = MESSAGE_RELAYED, .relayed = relayed};
        if (other != node) {
            core_step(core, &(struct event){
                                .type = EVENT_REQUEST,
                                .request = {.connection = 1, .node = node, .message = &told}});
        }
    }
    return heard_of;
}

/* Else any node could acknowledge a write in the name of all. */
static void a_node_speaks_once_for_those_it_was_to_hand_it_to(void **state)
{
    (void)state;
    const struct id conversation = {{1}};
    const struct message_write write = {.packed = slice_of_text("a row")};
    struct effect effect;
    uint16_t relay = 0;
    make(0);
    const struct partition partition = partition_conversation(&core->cluster, &conversation);
    struct op *op = op_begin(core);
    write_start(core, op, &partition, &write, CONSISTENCY_LOCAL_QUORUM, passed_over);
    while (core_effect_next(core, &effect)) {
        relay = effect.send.message->write.relay_count > 0 ? effect.send.node : relay;
    }
    assert_true(mail_take(&core->mail, &(struct letter){.op = 0})); /* its own stays silent */
    op->answered = hear;
    for (uint16_t node = 1; node < NODES; node++) {
        assert_true(node == relay || heard_by(node, op_reference(op)) == 0);
    }
    assert_int_equal(heard_by(relay, op_reference(op)),
                     (1u << 3 | 1u << 4 | 1u << 5) ^ 1u << relay);
    assert_int_equal(heard_by(relay, op_reference(op)), 0);
    end();
}

static void a_read_asks_those_of_its_own_data_centre_first(void **state)
{
    (void)state;
    const struct message_read query = {.table = TABLE_MEMBER, .limit_rows = 1, .limit_bytes = 1};
    struct effect effect;
    make(0);
    for (uint8_t number = 1; number < 10; number++) {
        const struct partition partition =
            partition_conversation(&core->cluster, &(struct id){{number}});
        unsigned here = 0, there = 0;
        read_start(core, op_begin(core), &partition, &query, CONSISTENCY_QUORUM, passed_over);
        while (core_effect_next(core, &effect)) {
            here += effect.send.node < 3;
            there += effect.send.node >= 3;
        }
        assert_int_equal(here, 2);
        assert_int_equal(there, 1);
    }
    end();
}

static void acknowledges(op_ref op, uint16_t node)
{
    static const struct message written = {.type = MESSAGE_WRITTEN};
    answer_deliver(core, node, op, &written);
}

/* Its devices are served there. */
static void a_user_is_reached_when_a_quorum_of_the_own_data_centre_has_the_event(void **state)
{
    (void)state;
    const struct id user = {{1}};
    const struct fanout_order order = {
        .kind = HAPPENED_MESSAGE, .conversation = {{2}}, .users = &user, .user_count = 1};
    make(0);
    struct op *op = op_begin(core);
    const op_ref fanout = op_reference(op);
    fanout_begin(core, op, &order, NULL);
    for (uint16_t node = NODES - 1; node >= 2; node--) {
        acknowledges(fanout, node);
        acknowledges(fanout, node); /* each counts once */
    }
    assert_int_equal(core->counters.fanouts, 0);
    acknowledges(fanout, 1);
    assert_int_equal(core->counters.fanouts, 1);
    acknowledges(fanout, 1);
    assert_int_equal(core_in_flight(core), 1); /* its own replica is still awaited */
    end();
}

static void so_is_one_by_a_node_of_the_second_data_centre_with_a_factor_of_its_own(void **state)
{
    (void)state;
    const struct id user = {{1}};
    const struct fanout_order order = {
        .kind = HAPPENED_MESSAGE, .conversation = {{2}}, .users = &user, .user_count = 1};
    first_factor = 1;
    make(NODES - 1);
    first_factor = 3;
    struct op *op = op_begin(core);
    const op_ref fanout = op_reference(op);
    fanout_begin(core, op, &order, NULL);
    for (uint16_t node = 0; node < NODES - 1; node++) {
        assert_int_equal(core->counters.fanouts, 0);
        acknowledges(fanout, node);
    }
    assert_int_equal(core->counters.fanouts, 1);
    end();
}

static void a_write_is_handed_on_to_a_replica_that_is_being_given_the_range_too(void **state)
{
    (void)state;
    const struct replica_set moving = {
        .count = 6, .settled = 5, .after = 0x3f, .node = {0, 1, 2, 3, 4, 5}};
    const struct partition partition = {.kind = PARTITION_CONVERSATION, .replicas = &moving};
    const struct message_write write = {.packed = slice_of_text("a row")};
    unsigned crossed = 0;
    make(0);
    write_start(core, op_begin(core), &partition, &write, CONSISTENCY_LOCAL_QUORUM, passed_over);
    for (struct effect effect; core_effect_next(core, &effect); crossed += effect.send.node >= 3) {
        assert_int_equal(effect.send.message->write.relay_count, effect.send.node >= 3 ? 2 : 0);
    }
    assert_int_equal(crossed, 1);
    end();
}

/* Who is asked in the first round, by handle; this node too. */
static unsigned asked_for_rows(struct op *op, const struct replica_set *replicas,
                               enum consistency level)
{
    const struct partition partition = {.kind = PARTITION_CONVERSATION, .replicas = replicas};
    const struct message_read query = {.table = TABLE_MEMBER, .limit_rows = 1, .limit_bytes = 1};
    struct effect effect;
    struct letter letter;
    read_start(core, op, &partition, &query, level, passed_over);
    unsigned asked = mail_take(&core->mail, &letter) ? 1u << core->config.self : 0;
    while (core_effect_next(core, &effect)) {
        asked |= 1u << effect.send.node;
    }
    return asked;
}

static void who_is_being_given_a_range_reads_it_from_the_others(void **state)
{
    (void)state;
    const struct replica_set moving = {.count = 3, .settled = 2, .after = 6, .node = {1, 2, 0}};
    make(0);
    assert_int_equal(asked_for_rows(op_begin(core), &moving, CONSISTENCY_ONE), 1u << 1);
    end();
}

static void who_hands_on_a_range_reads_its_own_rows_too_until_it_has_let_go(void **state)
{
    (void)state;
    const struct replica_set moved = {.count = 2, .settled = 2, .former = 2, .node = {1, 2, 3, 0}};
    for (unsigned is_unsettled = 0; is_unsettled < 2; is_unsettled++) {
        make_with(0, is_unsettled);
        struct op *op = op_begin(core);
        op->hands_on = true;
        assert_int_equal(asked_for_rows(op, &moved, CONSISTENCY_ONE), 2 | is_unsettled);
        assert_int_equal(op->status.needed, 1 + is_unsettled);
        end();
    }
}

static void a_write_at_one_is_not_left_to_the_replica_that_gives_the_range_up(void **state)
{
    (void)state;
    const struct replica_set moving = {.count = 3, .settled = 2, .after = 6, .node = {1, 2, 3}};
    const struct partition partition = {.kind = PARTITION_CONVERSATION, .replicas = &moving};
    const struct message_write write = {.packed = slice_of_text("a row")};
    make(0);
    struct op *op = op_begin(core);
    write_start(core, op, &partition, &write, CONSISTENCY_ONE, passed_over);
    const op_ref writing = op_reference(op);
    acknowledges(writing, 1);
    assert_non_null(op_find(core, writing));
    acknowledges(writing, 2);
    assert_null(op_find(core, writing));
    end();
}

static void connection_lose(uint16_t node)
{
    core_step(core, &(struct event){.type = EVENT_PEER, .peer = {.node = node, .alive = true}});
}

/* Who is to hand it on, and how many others are sent it. */
static unsigned relays_of_a_write(unsigned *out_others)
{
    const struct partition partition = partition_conversation(&core->cluster, &(struct id){{1}});
    const struct message_write write = {.packed = slice_of_text("a row")};
    struct effect effect;
    struct letter letter;
    unsigned relays = 0;
    write_start(core, op_begin(core), &partition, &write, CONSISTENCY_LOCAL_QUORUM, passed_over);
    assert_true(mail_take(&core->mail, &letter));
    for (*out_others = 0; core_effect_next(core, &effect);) {
        const bool hands_on = effect.send.message->write.relay_count > 0;
        relays |= hands_on ? 1u << effect.send.node : 0;
        *out_others += !hands_on;
    }
    return relays;
}

static void those_of_the_other_data_centre_take_turns_in_handing_on_while_they_can_be_reached(
    void **state)
{
    (void)state;
    static const unsigned in_turn[] = {07, 06, 0}, besides[] = {2, 3, 5};
    make(4);
    for (uint16_t lost = 0; lost < 3; lost++) {
        unsigned relays = 0, others;
        for (unsigned turn = 0; turn < 3; turn++) {
            relays |= relays_of_a_write(&others);
            assert_int_equal(others, besides[lost]);
        }
        assert_int_equal(relays, in_turn[lost]);
        connection_lose(lost);
    }
    end();
}

static void a_read_goes_to_another_data_centre_rather_than_wait_for_a_connection(void **state)
{
    (void)state;
    const struct replica_set all = {.count = 6, .settled = 6, .node = {0, 1, 2, 3, 4, 5}};
    make(4);
    assert_int_equal(asked_for_rows(op_begin(core), &all, CONSISTENCY_LOCAL_QUORUM) & 027, 020);
    connection_lose(0);
    connection_lose(1);
    connection_lose(3);
    static const enum consistency levels[] = {CONSISTENCY_TWO, CONSISTENCY_THREE,
                                              CONSISTENCY_QUORUM};
    static const unsigned asked[] = {060, 064, 074};
    for (unsigned turn = 0; turn < 3 * NODES; turn++) {
        assert_int_equal(asked_for_rows(op_begin(core), &all, levels[turn / NODES]),
                         asked[turn / NODES]);
    }
    end();
}

static void a_device_has_everything_with_the_logs_of_a_quorum_of_its_nodes_data_centre(void **state)
{
    (void)state;
    const struct session_log log = {.owner = {{1}}, .position_count = NODES};
    make(4);
    const struct partition owner = partition_user(&core->cluster, &log.owner);
    assert_int_equal(position_quorum(&core->cluster, &log), 2);
    for (uint16_t positions = 0; positions < 1u << NODES; positions++) {
        unsigned here = 0;
        for (unsigned i = 0; i < NODES; i++) {
            here += (positions >> i & 1) != 0 && partition_node(&core->cluster, &owner, i) >= 3;
        }
        assert_int_equal(position_are_quorum(&core->cluster, &log, positions), here >= 2);
    }
    end();
}

static void a_write_is_handed_on_to_a_single_other_one_too(void **state)
{
    (void)state;
    unsigned handed_on = 0;
    make(3);
    const struct message message = {.type = MESSAGE_WRITE,
                                    .write = {topology->version,
                                              PARTITION_CONVERSATION,
                                              {{1}},
                                              slice_of_text("a row"),
                                              .relay = &host_ids[5],
                                              .relay_count = 1}};
    core_step(core, &(struct event){
                        .type = EVENT_REQUEST,
                        .request = {.connection = 1, .request_id = ASKED, .message = &message}});
    for (struct effect effect; core_effect_next(core, &effect);) {
        handed_on += effect.type == EFFECT_SEND && effect.send.node == 5;
    }
    assert_int_equal(handed_on, 1);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_crosses_once_where_nobody_waits_for_the_others),
        cmocka_unit_test(whoever_gets_it_hands_it_on_and_tells_what_came_of_it),
        cmocka_unit_test(handing_on_ends_with_the_last_answer),
        cmocka_unit_test(who_answers_twice_or_unasked_does_not_end_it),
        cmocka_unit_test(a_node_speaks_once_for_those_it_was_to_hand_it_to),
        cmocka_unit_test(a_read_asks_those_of_its_own_data_centre_first),
        cmocka_unit_test(a_user_is_reached_when_a_quorum_of_the_own_data_centre_has_the_event),
        cmocka_unit_test(so_is_one_by_a_node_of_the_second_data_centre_with_a_factor_of_its_own),
        cmocka_unit_test(a_write_is_handed_on_to_a_replica_that_is_being_given_the_range_too),
        cmocka_unit_test(who_is_being_given_a_range_reads_it_from_the_others),
        cmocka_unit_test(who_hands_on_a_range_reads_its_own_rows_too_until_it_has_let_go),
        cmocka_unit_test(a_write_at_one_is_not_left_to_the_replica_that_gives_the_range_up),
        cmocka_unit_test(
            those_of_the_other_data_centre_take_turns_in_handing_on_while_they_can_be_reached),
        cmocka_unit_test(a_read_goes_to_another_data_centre_rather_than_wait_for_a_connection),
        cmocka_unit_test(
            a_device_has_everything_with_the_logs_of_a_quorum_of_its_nodes_data_centre),
        cmocka_unit_test(a_write_is_handed_on_to_a_single_other_one_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
