/* Lives and incarnations that are not the first, and what a node does in its turn. */
#include "gossip_talk.h"

/* `raised`: its incarnation less the one that its life began with. */
static struct gossip_record life_of(size_t node, enum gossip_status status, uint64_t generation,
                                    uint64_t raised, uint64_t version)
{
    struct gossip_record record = record_of(node, status);
    record.generation = generation;
    record.incarnation = generation + raised;
    record.version = version;
    return record;
}

static void it_goes_above_whatever_of_itself_would_win_and_stays_else(void **state)
{
    (void)state;
    /* It has refuted once, and is at BORN + 1. All numbers less BORN. */
    static const struct {
        enum gossip_status status;
        int generation, incarnation;
        uint64_t version;
        int generation_then, incarnation_then;
    } cases[] = {
        {GOSSIP_ALIVE, 0, 1, 0, 0, 1},   {GOSSIP_DEAD, 0, 0, 0, 0, 1},
        {GOSSIP_SUSPECT, 0, 1, 0, 0, 2}, {GOSSIP_DEAD, -9, 0, 5, 0, 1},
        {GOSSIP_DEAD, -9, 7, 0, 0, 8},   {GOSSIP_ALIVE, 0, 0, 1, 1, 1},
        {GOSSIP_ALIVE, 0, 5, 0, 1, 6},   {GOSSIP_ALIVE, 1, 1, 0, 2, 2},
        {GOSSIP_LEFT, 4, 7, 0, 5, 8},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        restart();
        tell(1, record_of(0, GOSSIP_LEFT));
        tell(1, life_of(0, cases[i].status, (uint64_t)(BORN + cases[i].generation),
                        (uint64_t)(cases[i].incarnation - cases[i].generation), cases[i].version));
        assert_int_equal(member(0).generation, BORN + cases[i].generation_then);
        assert_int_equal(member(0).incarnation, BORN + cases[i].incarnation_then);
        assert_int_equal(member(0).status, GOSSIP_ALIVE);
        assert_int_equal(COUNTED(refutations),
                         1 + (cases[i].generation_then + cases[i].incarnation_then > 1));
    }
}

static void of_another_the_higher_record_wins_and_each_turn_is_told_and_counted(void **state)
{
    (void)state;
    static const struct {
        enum gossip_status status;
        uint64_t generation, raised;
        bool wins;
        uint64_t refuted, heard, revoked;
    } turns[] = {
        {GOSSIP_ALIVE, BORN, 1, true, 0, 0, 0},    {GOSSIP_DEAD, BORN, 0, false, 0, 0, 0},
        {GOSSIP_SUSPECT, BORN, 1, true, 0, 0, 0},  {GOSSIP_ALIVE, BORN, 1, false, 0, 0, 0},
        {GOSSIP_ALIVE, BORN, 2, true, 1, 0, 0},    {GOSSIP_SUSPECT, BORN, 2, true, 1, 0, 0},
        {GOSSIP_DEAD, BORN, 2, true, 1, 1, 0},     {GOSSIP_SUSPECT, BORN, 3, true, 1, 1, 0},
        {GOSSIP_DEAD, BORN, 3, true, 1, 2, 0},     {GOSSIP_ALIVE, BORN, 4, true, 1, 2, 1},
        {GOSSIP_DEAD, BORN, 4, true, 1, 3, 1},     {GOSSIP_ALIVE, BORN + 9, 1, true, 1, 3, 1},
        {GOSSIP_LEFT, BORN + 9, 1, true, 1, 3, 1}, {GOSSIP_DEAD, BORN + 9, 1, false, 1, 3, 1},
    };
    struct gossip_change change;
    meet(2);
    while (gossip_change_next(gossip, &change)) {
    }
    for (size_t i = 0; i < sizeof turns / sizeof turns[0]; i++) {
        struct gossip_record record =
            life_of(2, turns[i].status, turns[i].generation, turns[i].raised, 0);
        record.address.port = (uint16_t)(1 + i);
        tell(1, record);
        assert_int_equal(gossip_change_next(gossip, &change), turns[i].wins);
        if (turns[i].wins) {
            assert_true(change.status == turns[i].status &&
                        change.incarnation == record.incarnation);
            assert_int_equal(change.address.port, record.address.port);
            assert_int_equal(member(2).generation, turns[i].generation);
        }
        assert_int_equal(COUNTED(suspicions_refuted), turns[i].refuted);
        assert_int_equal(COUNTED(deaths_heard), turns[i].heard);
        assert_int_equal(COUNTED(deaths_revoked), turns[i].revoked);
    }
}

static void a_state_belongs_to_a_life_however_often_that_has_refuted(void **state)
{
    (void)state;
    /* It holds the second at BORN + 2, suspected, with version 3. */
    static const struct {
        enum gossip_status status;
        uint64_t generation, raised, version;
        size_t records, deltas, requests;
    } cases[] = {
        {GOSSIP_SUSPECT, BORN, 2, 3, 0, 0, 0},   {GOSSIP_ALIVE, BORN, 2, 3, 1, 0, 0},
        {GOSSIP_DEAD, BORN, 1, 2, 1, 1, 0},      {GOSSIP_SUSPECT, BORN, 2, 4, 0, 0, 1},
        {GOSSIP_ALIVE, BORN - 1, 1, 1, 1, 0, 0}, {GOSSIP_ALIVE, BORN - 1, 1, 9, 1, 0, 0},
        {GOSSIP_ALIVE, BORN + 5, 1, 1, 0, 0, 1},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        restart();
        meet(2);
        tell(1, life_of(2, GOSSIP_SUSPECT, BORN, 2, 0));
        state_tell(2, 3);
        SAY(1, GOSSIP_SYNC, .begin = host_of(2), .end = host_of(3), .records_count = 2,
            .records = {record_of(9, GOSSIP_DEAD), /* of whom it knows nothing */
                        life_of(2, cases[i].status, cases[i].generation, cases[i].raised,
                                cases[i].version)});
        const struct gossip_packet *answer = &last(GOSSIP_EXCHANGE, 1)->packet;
        assert_int_equal(answer->records_count, cases[i].records);
        assert_int_equal(answer->deltas_count, cases[i].deltas);
        assert_int_equal(answer->requests_count, cases[i].requests);
        if (cases[i].requests > 0) {
            assert_int_equal(answer->requests[0].generation, cases[i].generation);
            assert_int_equal(answer->requests[0].version, cases[i].generation == BORN ? 3 : 0);
            assert_int_equal(news_of(2)->generation, cases[i].generation);
        }
    }
}

static void who_began_by_a_clock_far_ahead_comes_back_to_the_time_with_its_state(void **state)
{
    (void)state;
    config.incarnation = 2 * NETWORK_UNIX_MS;
    restart();
    assert_int_equal(gossip_state_set(gossip, GOSSIP_STATUS, slice_of_text("x")), COLUMBA_OK);
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    run(0);
    assert_true(member(0).generation == NETWORK_UNIX_MS &&
                member(0).incarnation == NETWORK_UNIX_MS);
    assert_int_equal(member(0).state_version, 1);
}

static void it_probes_and_exchanges_once_an_interval_and_catches_nothing_up(void **state)
{
    (void)state;
    meet(3);
    run(10 * INTERVAL_MS - 1);
    assert_int_equal(count(GOSSIP_PING, ANYBODY), 10);
    assert_int_equal(count(GOSSIP_SYNC, ANYBODY), 10);
    for (uint64_t late_ms = 300; late_ms <= 5300; late_ms += 5000) {
        const uint64_t due_ms = last(GOSSIP_PING, ANYBODY)->at_ms + INTERVAL_MS;
        said_count = 0;
        gossip_tick(gossip, now_ms = due_ms + late_ms);
        drain();
        run(INTERVAL_MS);
        assert_int_equal(count(GOSSIP_PING, ANYBODY), 2);
        assert_int_equal(last(GOSSIP_PING, ANYBODY)->at_ms,
                         late_ms < INTERVAL_MS ? due_ms + INTERVAL_MS : now_ms);
    }
    said_count = 0;
    gossip_hurry(gossip, now_ms);
    run(0);
    assert_int_equal(count(GOSSIP_SYNC, ANYBODY), 1);
}

static void a_broken_connection_has_only_the_living_probed_and_only_by_who_stays(void **state)
{
    (void)state;
    meet(3);
    tell(1, record_of(2, GOSSIP_DEAD));
    hint(0);
    hint(2);
    hint(9);
    gossip_leave(gossip, now_ms);
    hint(3);
    assert_int_equal(COUNTED(probes), 0);
}

static void only_a_few_help_and_only_then_anothers_answer_counts(void **state)
{
    (void)state;
    for (uint64_t after_ms = TIMEOUT_MS - 1; after_ms <= TIMEOUT_MS; after_ms++) {
        restart();
        meet(8);
        is_silent[1] = true;
        hint(1);
        const uint32_t sequence = last(GOSSIP_PING, 1)->packet.sequence;
        run(after_ms);
        SAY(2, GOSSIP_ACK, .sequence = sequence, .unix_ms = NETWORK_UNIX_MS);
        assert_int_equal(gossip_clock(gossip).compared, 0); /* that is the helper's clock */
        run(INTERVAL_MS - after_ms);
        assert_int_equal(count(GOSSIP_PING_REQUEST, ANYBODY), config.indirect_probes);
        assert_int_equal(member(1).status, after_ms < TIMEOUT_MS ? GOSSIP_SUSPECT : GOSSIP_ALIVE);
    }
}

static void it_hands_on_the_answer_that_it_waits_for_once_and_for_two_intervals(void **state)
{
    (void)state;
    for (uint64_t after_ms = 2 * INTERVAL_MS - 1; after_ms <= 2 * INTERVAL_MS; after_ms++) {
        restart();
        meet(2);
        is_silent[2] = true;
        SAY(1, GOSSIP_PING_REQUEST, .sequence = 77, ONE(record_of(2, GOSSIP_ALIVE)));
        const uint32_t sequence = last(GOSSIP_PING, 2)->packet.sequence;
        SAY(2, GOSSIP_ACK, .sequence = sequence ^ 1u << 31);
        assert_int_equal(count(GOSSIP_ACK, 1), 0);
        run(after_ms);
        assert_int_equal(last(GOSSIP_NACK, 1)->packet.sequence, 77);
        SAY(2, GOSSIP_ACK, .sequence = sequence);
        SAY(2, GOSSIP_ACK, .sequence = sequence);
        assert_int_equal(count(GOSSIP_ACK, 1), after_ms < 2 * INTERVAL_MS);
    }
}

static void a_suspicion_gets_short_when_those_die_who_could_confirm_it(void **state)
{
    (void)state;
    meet(6);
    tell(1, record_of(2, GOSSIP_SUSPECT));
    run(10 * INTERVAL_MS);
    assert_int_equal(member(2).status, GOSSIP_SUSPECT);
    tell(1, record_of(3, GOSSIP_DEAD));
    run(INTERVAL_MS);
    assert_int_equal(member(2).status, GOSSIP_DEAD);
}

static void each_parameter_may_reach_its_limits_and_pass_none(void **state)
{
    (void)state;
    const struct {
        uint32_t *value;
        uint32_t least, most;
    } limits[] = {{&config.probe_timeout_ms, 1, INTERVAL_MS - 1},
                  {&config.indirect_probes, 0, 8},
                  {&config.suspicion_periods, 1, 64},
                  {&config.suspicion_stretch, 1, 64},
                  {&config.retransmit_factor, 1, 64},
                  {&config.sync_interval_ms, 1, 600000},
                  {&config.reconnect_interval_ms, 1, 36000000}};
    for (size_t i = 0; i < 2 * sizeof limits / sizeof limits[0]; i++) {
        uint32_t *value = limits[i / 2].value;
        const uint32_t usual = *value;
        *value = i % 2 == 0 ? limits[i / 2].least : limits[i / 2].most;
        restart();
        *value = i % 2 == 0 ? *value - 1 : *value + 1;
        assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), ERR_INVALID);
        *value = usual;
    }
    config.forget_ms = INTERVAL_MS - 1;
    assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), ERR_INVALID);
    gossip_config_defaults(&config, 600000);
    assert_int_equal(config.forget_ms, UINT64_C(600000) * 86400);
}

static void addresses_differ_in_family_port_or_any_byte(void **state)
{
    (void)state;
    const struct gossip_address one = {6, {1}, 7000};
    const struct gossip_address others[] = {
        {4, {1}, 7000}, {6, {1}, 7001}, {6, {1, [15] = 1}, 7000}};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(gossip_address_equal(&one, &others[i]));
    }
    config.address.family = 5;
    assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), ERR_INVALID);
}

int test_gossip_talk_lives(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_goes_above_whatever_of_itself_would_win_and_stays_else),
        TEST(of_another_the_higher_record_wins_and_each_turn_is_told_and_counted),
        TEST(a_state_belongs_to_a_life_however_often_that_has_refuted),
        TEST(who_began_by_a_clock_far_ahead_comes_back_to_the_time_with_its_state),
        TEST(it_probes_and_exchanges_once_an_interval_and_catches_nothing_up),
        TEST(a_broken_connection_has_only_the_living_probed_and_only_by_who_stays),
        TEST(only_a_few_help_and_only_then_anothers_answer_counts),
        TEST(it_hands_on_the_answer_that_it_waits_for_once_and_for_two_intervals),
        TEST(a_suspicion_gets_short_when_those_die_who_could_confirm_it),
        TEST(each_parameter_may_reach_its_limits_and_pass_none),
        TEST(addresses_differ_in_family_port_or_any_byte),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
