/*
 * What makes gossip quick and slow to accuse, part by part. A whole cluster comes to the right end
 * without any one of them, only later or with more false alarms.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gossip/parts.h"
#include "gossip_network.h"

#define NODES 8u
#define INTERVAL_MS 200u

static struct network network;
static struct gossip *gossip; /* of the first node */

static void cluster_of(size_t nodes)
{
    network_init(&network, &(struct network_options){.nodes = nodes,
                                                     .seed = 1,
                                                     .probe_interval_ms = INTERVAL_MS,
                                                     .delay_max_ms = 1,
                                                     .seeds = 1});
    network_run(&network, 100 * INTERVAL_MS);
    assert_true(network_is_at_peace(&network, 0));
    gossip = network.nodes[0].gossip;
}

static int make(void **state)
{
    (void)state;
    cluster_of(NODES);
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    network_clear(&network);
    return 0;
}

static uint16_t slot_of(size_t node)
{
    const struct id host = network_host(node);
    return gossip_members_find(&gossip->members, &host);
}

static unsigned health_after(int step, unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        gossip_health_move(gossip, step);
    }
    return gossip_health(gossip);
}

static void doubt_of_oneself_comes_and_goes_within_bounds(void **state)
{
    assert_int_equal(health_after(1, 3), 3);
    assert_int_equal(health_after(0, 1), 3);
    assert_int_equal(health_after(-1, 1), 2);
    assert_int_equal(health_after(1, 20), 8);
    assert_int_equal(health_after(-1, 20), 0);
    destroy(state);
    cluster_of(5); /* so few that a death has to be found soon all the same */
    assert_int_equal(health_after(1, 20), 2);
}

static void who_is_called_late_doubts_itself(void **state)
{
    (void)state;
    gossip_tick(gossip, gossip_next_deadline(gossip) + INTERVAL_MS / 2);
    assert_int_equal(gossip_health(gossip), 0);
    gossip_tick(gossip, gossip_next_deadline(gossip) + INTERVAL_MS / 2 + 1);
    assert_int_equal(gossip_health(gossip), 1);
}

static void a_round_has_everybody_once_and_anybody_last(void **state)
{
    (void)state;
    bool was_last[NODES_MAX] = {false};
    for (unsigned round = 0; round < 100; round++) {
        unsigned times[NODES_MAX] = {0};
        uint16_t last = GOSSIP_NONE;
        gossip_round_begin(gossip);
        for (uint16_t slot; (slot = gossip_round_next(gossip)) != GOSSIP_NONE; last = slot) {
            times[slot]++;
        }
        was_last[last] = true;
        for (size_t node = 0; node < NODES; node++) {
            assert_int_equal(times[slot_of(node)], node != 0);
        }
    }
    for (size_t node = 1; node < NODES; node++) {
        assert_true(was_last[slot_of(node)]);
    }
    /* What lies behind a shorter round is of the one before. */
    gossip->probe_place = 0;
    gossip->probe_count = 1;
    assert_int_not_equal(gossip_round_next(gossip), GOSSIP_NONE);
    assert_int_equal(gossip_round_next(gossip), GOSSIP_NONE);
}

/* How long it takes from now on. */
static uint64_t suspected_for_ms(uint16_t slot)
{
    const uint64_t now_ms = gossip->now_ms;
    while (!gossip_suspect_is_over(gossip, slot)) {
        gossip->now_ms++;
    }
    const uint64_t ms = gossip->now_ms - now_ms;
    gossip->now_ms = now_ms;
    return ms;
}

static void a_suspicion_is_shortened_by_each_other_one_who_has_it(void **state)
{
    (void)state;
    const uint16_t slot = slot_of(1);
    gossip_judge_silent(gossip, slot);
    uint64_t before_ms = suspected_for_ms(slot);
    gossip_judge_silent(gossip, slot);
    assert_int_equal(suspected_for_ms(slot), before_ms);
    for (uint32_t other = 1; other <= 2; other++) {
        assert_true(gossip_suspect_confirm(gossip, slot, (const uint32_t[]){other, other}, 2));
        assert_int_equal(gossip_row(gossip, slot)->suspecters_count, 1 + other);
        assert_false(gossip_suspect_confirm(gossip, slot, &other, 1));
        assert_false(
            gossip_suspect_confirm(gossip, slot, gossip_row(gossip, slot)->suspecters, 1 + other));
        assert_true(suspected_for_ms(slot) < before_ms);
        before_ms = suspected_for_ms(slot);
        assert_true(gossip->suspects_at_ms <= gossip->now_ms + before_ms);
    }
}

/* A node that is always late still declares deaths. */
static void who_was_late_gives_a_suspect_more_time_twice(void **state)
{
    (void)state;
    const uint16_t slot = slot_of(1);
    gossip_judge_silent(gossip, slot);
    const uint64_t ms = suspected_for_ms(slot);
    gossip_suspect_reprieve(gossip, gossip->now_ms + ms); /* none that it needs */
    for (uint64_t more = 1; more <= 3; more++) {
        gossip_suspect_reprieve(gossip, gossip->now_ms + ms + more);
        assert_int_equal(suspected_for_ms(slot), ms + (more < 2 ? more : 2));
    }
}

/* The next packet, which is for this node. */
static struct gossip_outgoing *ping_for(size_t node)
{
    struct gossip_outgoing *packet =
        &gossip->outgoing[(gossip->outgoing_first + gossip->outgoing_count) % GOSSIP_PACKETS_MAX];
    memset(gossip->probes, 0, sizeof gossip->probes); /* none of it is open */
    gossip_probe_now(gossip, slot_of(node));
    return packet;
}

static void a_suspect_hears_of_it_from_whoever_speaks_to_it_first(void **state)
{
    (void)state;
    struct gossip *suspect = network.nodes[1].gossip;
    const struct gossip_address from = network_address(0);
    const uint64_t incarnation = gossip_row(suspect, suspect->self)->incarnation;
    gossip_judge_silent(gossip, slot_of(1));
    const struct gossip_outgoing *packet = ping_for(1);
    gossip_receive(suspect, network.now_ms, &from, slice_of(packet->bytes, packet->size));
    assert_true(gossip_row(suspect, suspect->self)->incarnation > incarnation);
}

static void a_change_of_state_makes_urgent_news_no_less_urgent(void **state)
{
    (void)state;
    const struct gossip_row *row = gossip_row(gossip, slot_of(1));
    gossip_news_add(gossip, slot_of(1), true);
    assert_true(row->is_state_news);
    gossip_news_add(gossip, slot_of(1), false);
    assert_false(row->is_state_news);
    gossip_news_add(gossip, slot_of(1), true);
    assert_false(row->is_state_news);
}

static void who_is_forgotten_is_news_no_more(void **state)
{
    (void)state;
    assert_int_equal(gossip->news_filled, 0);
    gossip_judge_status(gossip, slot_of(1), GOSSIP_DEAD);
    assert_int_not_equal(gossip->news_filled, 0);
    gossip_judge_forget(gossip, slot_of(1));
    assert_int_equal(gossip->news_filled, 0);
}

static struct gossip_member member_of(size_t node)
{
    const struct id host = network_host(node);
    struct gossip_member member;
    assert_true(gossip_member_find(gossip, &host, &member));
    return member;
}

static void who_begins_anew_elsewhere_is_found_there(void **state)
{
    (void)state;
    const struct gossip_member before = member_of(1);
    const struct gossip_record moved = {.host = before.host,
                                        .generation = before.incarnation + 1,
                                        .incarnation = before.incarnation + 1,
                                        .address = network_address(NODES),
                                        .status = GOSSIP_ALIVE};
    gossip_judge(gossip, &moved);
    const struct gossip_member after = member_of(1);
    assert_int_equal(after.generation, moved.generation);
    assert_memory_equal(after.address.bytes, moved.address.bytes, sizeof moved.address.bytes);
}

static void a_delta_is_taken_if_it_is_newer_of_this_life_and_leaves_no_gap(void **state)
{
    (void)state;
    const struct {
        uint8_t lives_later, base, version, then_known;
    } steps[] = {{0, 0, 3, 3}, {0, 4, 5, 3}, {0, 0, 2, 3}, {1, 3, 5, 3}, {0, 3, 5, 5}};
    const struct gossip_member member = member_of(1);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        const uint8_t packed[] = {GOSSIP_STATUS, steps[i].version, 1, steps[i].version};
        gossip_judge_delta(gossip, &(struct gossip_delta){member.host,
                                                          member.generation + steps[i].lives_later,
                                                          steps[i].base, steps[i].version,
                                                          slice_of(packed, sizeof packed)});
        assert_int_equal(member_of(1).state_version, steps[i].then_known);
        assert_int_equal(member_of(1).state[GOSSIP_STATUS].data[0], steps[i].then_known);
    }
}

/* News are told a few times only: what a node has missed it gets in this way alone. */
static void tables_are_exchanged_when_all_is_quiet(void **state)
{
    (void)state;
    const unsigned before = gossip->sync_asked_next;
    gossip->sync_at_ms = gossip->now_ms;
    gossip_sync_tick(gossip);
    assert_int_not_equal(gossip->sync_asked_next, before);
}

static void the_answer_to_every_ping_for_another_one_is_handed_on(void **state)
{
    (void)state;
    const struct gossip_address from = network_address(1);
    for (uint32_t at = 0; at < GOSSIP_RELAYS_MAX; at++) {
        const struct gossip_packet ack = {.kind = GOSSIP_ACK, .sequence = GOSSIP_PROBES_MAX + at};
        const unsigned before = gossip->outgoing_count;
        gossip->relays[at] = (struct gossip_relay){.is_open = true,
                                                   .sequence = ack.sequence,
                                                   .asker = network_host(2),
                                                   .asker_address = network_address(2)};
        gossip_probe_receive(gossip, slot_of(1), &from, &ack);
        gossip_probe_receive(gossip, slot_of(1), &from, &ack);
        assert_int_equal(gossip->outgoing_count, before + 1);
        gossip->outgoing_count = before;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(doubt_of_oneself_comes_and_goes_within_bounds, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(who_is_called_late_doubts_itself, make, destroy),
        cmocka_unit_test_setup_teardown(a_round_has_everybody_once_and_anybody_last, make, destroy),
        cmocka_unit_test_setup_teardown(a_suspicion_is_shortened_by_each_other_one_who_has_it, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(who_was_late_gives_a_suspect_more_time_twice, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(a_suspect_hears_of_it_from_whoever_speaks_to_it_first, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(a_change_of_state_makes_urgent_news_no_less_urgent, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(who_is_forgotten_is_news_no_more, make, destroy),
        cmocka_unit_test_setup_teardown(who_begins_anew_elsewhere_is_found_there, make, destroy),
        cmocka_unit_test_setup_teardown(
            a_delta_is_taken_if_it_is_newer_of_this_life_and_leaves_no_gap, make, destroy),
        cmocka_unit_test_setup_teardown(tables_are_exchanged_when_all_is_quiet, make, destroy),
        cmocka_unit_test_setup_teardown(the_answer_to_every_ping_for_another_one_is_handed_on, make,
                                        destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
