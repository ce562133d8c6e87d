/* What holds in the first place of a table holds in every other, and with other parameters. */
#include "gossip/parts.h"

#include "gossip_talk.h"

static void each_of_the_most_probes_is_the_only_one_of_its_member_and_has_its_own_times(
    void **state)
{
    (void)state;
    for (unsigned before = 0; before < GOSSIP_PROBES_MAX; before++) {
        restart();
        meet(2);
        for (unsigned i = 0; i < before; i++) {
            hint(2);
        }
        is_silent[1] = true;
        hint(1);
        hint(1);
        assert_int_equal(count(GOSSIP_PING, 1), 1);
        run(INTERVAL_MS);
        assert_int_equal(last(GOSSIP_PING_REQUEST, 2)->at_ms, START_MS + TIMEOUT_MS);
        assert_int_equal(member(1).status, GOSSIP_SUSPECT);
    }
}

static void called_late_it_gives_all_probes_more_time(void **state)
{
    (void)state;
    meet(GOSSIP_PROBES_MAX);
    memset(is_silent, true, sizeof is_silent);
    for (size_t node = 1; node <= GOSSIP_PROBES_MAX; node++) {
        hint(node);
    }
    gossip_tick(gossip, now_ms += 2 * INTERVAL_MS);
    assert_int_equal(COUNTED(probes_failed), 0);
}

static void called_just_an_interval_late_it_probes_once(void **state)
{
    (void)state;
    meet(2);
    run(INTERVAL_MS);
    gossip_tick(gossip, now_ms = last(GOSSIP_PING, ANYBODY)->at_ms + 2 * INTERVAL_MS);
    assert_true(gossip_next_deadline(gossip) > now_ms);
}

static void each_of_the_most_who_ask_for_a_ping_hears_in_time_that_it_waits_and_then_the_answer(
    void **state)
{
    (void)state;
    const size_t target = GOSSIP_RELAYS_MAX + 1;
    uint32_t sequences[GOSSIP_RELAYS_MAX];
    is_silent[target] = true;
    for (size_t i = 0; i < GOSSIP_RELAYS_MAX; i++) {
        SAY(1 + i, GOSSIP_PING_REQUEST, ONE(record_of(target, GOSSIP_ALIVE)));
        sequences[i] = last(GOSSIP_PING, target)->packet.sequence;
        run(1);
    }
    run(TIMEOUT_MS);
    for (size_t i = 0; i < GOSSIP_RELAYS_MAX; i++) {
        assert_int_equal(last(GOSSIP_NACK, 1 + i)->at_ms, START_MS + i + TIMEOUT_MS * 4 / 5);
        SAY(target, GOSSIP_ACK, .sequence = sequences[i]);
        assert_int_equal(count(GOSSIP_ACK, 1 + i), 1);
    }
}

static void the_answer_to_every_sync_tells_a_clock(void **state)
{
    (void)state;
    meet(1);
    for (unsigned i = 1; i <= 2 * GOSSIP_SYNCS_MAX; i++) {
        run(INTERVAL_MS);
        SAY(1, GOSSIP_EXCHANGE, .sequence = last(GOSSIP_SYNC, 1)->packet.sequence,
            .unix_ms = NETWORK_UNIX_MS);
        assert_int_equal(COUNTED(clocks_heard), i);
    }
}

static void a_suspicion_lasts_by_its_parameters_and_is_passed_on_with_all_who_have_it(void **state)
{
    (void)state;
    struct gossip_record confirmed = record_of(3, GOSSIP_SUSPECT);
    confirmed.suspecters_count = GOSSIP_SUSPECTERS_MAX;
    confirmed.suspecters[1] = 0x81828384;
    confirmed.suspecters[2] = 0x91929394;
    config.suspicion_periods = 5;
    config.suspicion_stretch = 2;
    restart();
    meet(8);
    tell(1, record_of(2, GOSSIP_SUSPECT));
    tell(1, confirmed);
    assert_memory_equal(news_of(3)->suspecters, confirmed.suspecters, sizeof confirmed.suspecters);
    run(15 * INTERVAL_MS);
    assert_int_equal(member(3).since_ms, START_MS + 7 * INTERVAL_MS);
    assert_int_equal(member(2).since_ms, START_MS + 14 * INTERVAL_MS);
}

static void who_went_first_is_forgotten_first_by_time_and_for_room(void **state)
{
    (void)state;
    enum gossip_status status;
    config.forget_ms = 2 * INTERVAL_MS;
    restart();
    meet(4);
    for (size_t node = 2; node <= 4; node++) {
        tell(1, record_of(node, GOSSIP_LEFT));
        run(INTERVAL_MS);
    }
    assert_int_equal(gossip_member_count(gossip), 4);
    for (size_t i = 4; i <= NODES_MAX; i++) {
        struct gossip_record other = record_of(9, GOSSIP_ALIVE);
        bytes_put_u16_be(other.host.bytes + 1, (uint16_t)i);
        tell(1, other);
    }
    for (size_t node = 2; node <= 4; node++) {
        const struct id host = host_of(node);
        assert_int_equal(gossip_status_of(gossip, &host, &status), node == 4);
    }
}

static void who_is_held_dead_or_suspected_hears_so_with_a_sync_and_a_farewell(void **state)
{
    (void)state;
    meet(3);
    tell(1, record_of(2, GOSSIP_DEAD));
    run(config.reconnect_interval_ms);
    tell(1, record_of(3, GOSSIP_SUSPECT));
    SAY(3, GOSSIP_EXCHANGE, .more = true);
    gossip_leave(gossip, now_ms);
    drain();
    assert_true(last(GOSSIP_SYNC, 2)->packet.has_receiver &&
                last(GOSSIP_SYNC, 3)->packet.has_receiver &&
                last(GOSSIP_EXCHANGE, 3)->packet.has_receiver);
}

static void who_is_back_as_a_suspect_may_have_been_cut_off_too(void **state)
{
    (void)state;
    struct gossip_record back = record_of(2, GOSSIP_SUSPECT);
    back.incarnation++;
    meet(3);
    tell(1, record_of(2, GOSSIP_DEAD));
    tell(1, back);
    tell(2, record_of(3, GOSSIP_DEAD));
    assert_int_equal(member(3).status, GOSSIP_SUSPECT);
}

static void a_seed_is_an_address_and_is_not_asked_while_it_lives_though_its_host_comes_first(
    void **state)
{
    (void)state;
    struct gossip_address seed = network_address(1);
    config.host = host_of(9);
    config.seeds = &seed;
    config.seeds_count = 1;
    restart();
    meet(1);
    run(config.reconnect_interval_ms);
    assert_int_equal(count(GOSSIP_SYNC, 1),
                     1 + config.reconnect_interval_ms / config.sync_interval_ms);
    seed.port = 0;
    assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), ERR_INVALID);
}

static void every_key_has_the_value_that_was_set_last_however_many_there_were(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 300; i++) {
        const uint8_t value = (uint8_t)(i / GOSSIP_KEY_COUNT);
        const enum gossip_key key = (enum gossip_key)(i % GOSSIP_KEY_COUNT);
        if (gossip_key_text(key) != NULL) {
            assert_int_equal(gossip_state_set(gossip, key, slice_of(&value, 1)), COLUMBA_OK);
            assert_true(slice_equal(member(0).state[key], slice_of(&value, 1)));
        }
    }
    assert_true(member(0).state_version > 256);
}

static void refutations_are_believed_on_top_of_each_other_and_of_a_clock_that_was_ahead(
    void **state)
{
    (void)state;
    struct gossip_record record = record_of(2, GOSSIP_ALIVE);
    config.incarnation = NETWORK_UNIX_MS + GOSSIP_INCARNATION_AHEAD_MS + GOSSIP_INCARNATION_RAISES;
    restart();
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    run(0);
    assert_int_equal(member(0).incarnation, config.incarnation);
    for (uint64_t i = 0; i < 3; i++) {
        record.incarnation =
            NETWORK_UNIX_MS + GOSSIP_INCARNATION_AHEAD_MS + i * GOSSIP_INCARNATION_RAISES;
        tell(1, record);
        assert_int_equal(member(2).incarnation, record.incarnation);
    }
}

static void a_sync_of_a_small_cluster_has_everybody_and_each_record_of_one_is_answered(void **state)
{
    (void)state;
    meet(3);
    run(0);
    struct gossip_packet sync = last(GOSSIP_SYNC, ANYBODY)->packet;
    assert_int_equal(sync.records_count, 4);
    for (size_t node = 0; node <= 3; node++) {
        tell(1, record_of(node, GOSSIP_SUSPECT));
    }
    sync.sender = record_of(1, GOSSIP_ALIVE);
    deliver(1, &sync);
    drain();
    assert_int_equal(last(GOSSIP_EXCHANGE, 1)->packet.records_count, 4);
}

int test_gossip_talk_places(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_of_the_most_probes_is_the_only_one_of_its_member_and_has_its_own_times),
        TEST(called_late_it_gives_all_probes_more_time),
        TEST(called_just_an_interval_late_it_probes_once),
        TEST(each_of_the_most_who_ask_for_a_ping_hears_in_time_that_it_waits_and_then_the_answer),
        TEST(the_answer_to_every_sync_tells_a_clock),
        TEST(a_suspicion_lasts_by_its_parameters_and_is_passed_on_with_all_who_have_it),
        TEST(who_went_first_is_forgotten_first_by_time_and_for_room),
        TEST(who_is_held_dead_or_suspected_hears_so_with_a_sync_and_a_farewell),
        TEST(who_is_back_as_a_suspect_may_have_been_cut_off_too),
        TEST(a_seed_is_an_address_and_is_not_asked_while_it_lives_though_its_host_comes_first),
        TEST(every_key_has_the_value_that_was_set_last_however_many_there_were),
        TEST(refutations_are_believed_on_top_of_each_other_and_of_a_clock_that_was_ahead),
        TEST(a_sync_of_a_small_cluster_has_everybody_and_each_record_of_one_is_answered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
