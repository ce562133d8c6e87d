/* Lives and incarnations that are not the first, and what a node does in its turn. */
#include "gossip/parts.h"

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

static void a_death_that_was_accepted_by_a_clock_far_ahead_yields_to_a_present_life(void **state)
{
    (void)state;
    tell(1, life_of(2, GOSSIP_ALIVE, 2 * NETWORK_UNIX_MS, 0, 0));
    tell(1, life_of(2, GOSSIP_DEAD, 2 * NETWORK_UNIX_MS, 0, 0));
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    tell(1, life_of(2, GOSSIP_ALIVE, NETWORK_UNIX_MS, 0, 0));
    assert_true(member(2).status == GOSSIP_ALIVE && member(2).incarnation == NETWORK_UNIX_MS);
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

/* ---- where room ends ---- */

/* A state of so many bytes, under a key that is not known here. */
static void large_state_tell(size_t node, uint8_t version, size_t bytes)
{
    uint8_t packed[GOSSIP_STATE_MAX_BYTES + 1] = {200, version};
    struct writer size = writer_of(packed + 2, 2);
    writer_varint(&size, bytes - 4);
    SAY(1, GOSSIP_EXCHANGE, .deltas = {{host_of(node), BORN, 0, version, slice_of(packed, bytes)}},
        .deltas_count = 1);
}

static void states_are_given_as_far_as_they_fit_and_records_leave_room_for_one(void **state)
{
    (void)state;
    struct gossip_packet sync = {GOSSIP_SYNC, .begin = host_of(2), .end = host_of(6),
                                 .records_count = 4};
    struct gossip_packet requests = {GOSSIP_EXCHANGE, .requests = {{host_of(99), BORN, 0}},
                                     .requests_count = 5};
    meet(90);
    for (size_t node = 2; node <= 5; node++) {
        large_state_tell(node, 1, GOSSIP_STATE_MAX_BYTES + (node == 5));
        sync.records[node - 2] = record_of(node, GOSSIP_ALIVE);
        requests.requests[node - 1] = (struct gossip_request){host_of(node), BORN, 0};
    }
    assert_true(COUNTED(packets_malformed) == 1 && member(5).state_version == 0);
    for (unsigned i = 0; i < 3; i++) {
        sync.end = host_of(i == 2 ? 2 : 6); /* all the circle, of which it lacks most */
        deliver(1, i == 0 ? &requests : &sync);
        drain();
        const struct gossip_packet *answer = &last(GOSSIP_EXCHANGE, 1)->packet;
        assert_int_equal(answer->deltas_count, i == 2 ? 1 : 2);
        assert_int_equal(answer->more, i > 0);
    }
}

static void so_many_states_are_asked_for_at_once_the_senders_first(void **state)
{
    (void)state;
    struct gossip_packet news = {GOSSIP_NACK, .sender = life_of(1, GOSSIP_ALIVE, BORN, 0, 1),
                                 .records_count = 50};
    for (size_t i = 0; i < news.records_count; i++) {
        news.records[i] = life_of(2 + i, GOSSIP_ALIVE, BORN, 0, 1);
    }
    deliver(1, &news);
    drain();
    const struct gossip_packet *asked = &last(GOSSIP_EXCHANGE, 1)->packet;
    assert_int_equal(asked->requests_count, GOSSIP_PACKET_REQUESTS_MAX);
    for (size_t i = 0; i < asked->requests_count; i++) {
        assert_int_equal(asked->requests[i].host.bytes[0], 1 + i);
    }
}

static void queue_fill(void)
{
    for (uint32_t i = 0; i < GOSSIP_PACKETS_MAX; i++) {
        deliver(1, &(struct gossip_packet){GOSSIP_PING, .sequence = i});
    }
}

static void whatever_finds_the_queue_full_is_counted_and_harms_nothing_in_it(void **state)
{
    (void)state;
    const struct gossip_packet packets[] = {
        {.kind = GOSSIP_SYNC},
        {GOSSIP_EXCHANGE, .requests_count = 1},
        {GOSSIP_PING_REQUEST, ONE(record_of(2, GOSSIP_ALIVE))},
        {GOSSIP_NACK, ONE(life_of(2, GOSSIP_ALIVE, BORN, 0, 1))}};
    meet(2);
    queue_fill();
    for (size_t i = 0; i < sizeof packets / sizeof packets[0]; i++) {
        deliver(1, &packets[i]);
        assert_int_equal(COUNTED(packets_dropped), i + 1);
    }
    drain();
    tell(1, packets[3].records[0]); /* what was not asked for is at the next occasion */
    assert_int_equal(count(GOSSIP_EXCHANGE, 1), 1);

    said_count = 0;
    queue_fill();
    for (unsigned i = 0; i < 4; i++) {
        gossip_tick(gossip, now_ms += TIMEOUT_MS);
    }
    gossip_leave(gossip, now_ms);
    drain();
    assert_true(COUNTED(probes_indirect) > 0 && said_count == GOSSIP_PACKETS_MAX);
    for (size_t i = 0; i < said_count; i++) {
        assert_true(said[i].packet.kind == GOSSIP_ACK && said[i].packet.sequence == i);
    }
}

static void a_packet_or_an_incarnation_that_is_one_too_large_is_malformed(void **state)
{
    (void)state;
    static const uint8_t bytes[GOSSIP_PACKET_MAX_BYTES + 1] = {GOSSIP_FORMAT_VERSION};
    gossip_receive(gossip, now_ms, &config.address, slice_of(bytes, sizeof bytes));
    for (uint64_t raised = 1; raised <= 2; raised++) {
        tell(1, life_of(2, GOSSIP_ALIVE, GOSSIP_INCARNATION_MAX - 1, raised, 0));
        assert_int_equal(COUNTED(packets_malformed), raised);
    }
}

static void there_are_so_many_seeds_and_hosts_and_each_is_one(void **state)
{
    (void)state;
    static struct gossip_address seeds[GOSSIP_SEEDS_MAX + 1];
    static struct id hosts[NODES_MAX + 1];
    for (size_t i = 0; i <= NODES_MAX; i++) {
        seeds[i % (GOSSIP_SEEDS_MAX + 1)] = network_address(1);
        hosts[i] = (struct id){{(uint8_t)(i >> 8), (uint8_t)i, 1}};
    }
    config.seeds = seeds;
    config.seeds_count = GOSSIP_SEEDS_MAX;
    config.hosts = hosts;
    restart();
    for (unsigned i = 0; i < 4; i++) {
        config.seeds_count = GOSSIP_SEEDS_MAX + (i == 0);
        config.hosts_count = NODES_MAX + (i == 1);
        seeds[GOSSIP_SEEDS_MAX - 1].port = i != 2;
        hosts[NODES_MAX - 1].bytes[1] = i == 3 ? 0 : 0xff;
        assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), ERR_INVALID);
    }
}

/* ---- who is gone ---- */

static void who_is_forgotten_during_its_probe_is_neither_asked_for_nor_suspected_nor_told_of(
    void **state)
{
    (void)state;
    struct gossip_change change;
    config.forget_ms = INTERVAL_MS;
    config.probe_timeout_ms = INTERVAL_MS - 1;
    restart();
    meet(2);
    tell(1, record_of(0, GOSSIP_SUSPECT)); /* so that it is patient */
    is_silent[2] = true;
    hint(2);
    const uint32_t sequence = last(GOSSIP_PING, 2)->packet.sequence;
    tell(1, record_of(2, GOSSIP_LEFT));
    while (gossip_change_next(gossip, &change)) {
    }
    state_tell(2, 1);
    run(INTERVAL_MS);
    assert_int_equal(gossip_member_count(gossip), 3);
    gossip_tick(gossip, ++now_ms);
    run(2 * INTERVAL_MS);
    SAY(2, GOSSIP_ACK, .sender = record_of(2, GOSSIP_LEFT), .sequence = sequence);
    assert_true(COUNTED(probes_failed) == 1 && gossip_member_count(gossip) == 2);
    assert_true(count(GOSSIP_PING_REQUEST, ANYBODY) == 0 && count(GOSSIP_PING, 2) == 1);
    assert_false(gossip_change_next(gossip, &change));

    SAY(2, GOSSIP_NACK, .sender = record_of(2, GOSSIP_LEFT), ONE(record_of(1, GOSSIP_DEAD)));
    assert_int_equal(member(1).status, GOSSIP_DEAD);
}

static void a_round_passes_over_who_is_forgotten_and_has_room_however_often_one_comes_back(
    void **state)
{
    (void)state;
    config.forget_ms = INTERVAL_MS;
    restart();
    meet(20);
    for (uint64_t raised = 0; raised <= 2 * NODES_MAX; raised++) {
        tell(1, life_of(2, raised % 2 == 0 ? GOSSIP_LEFT : GOSSIP_ALIVE, BORN, raised, 0));
    }
    run(19 * INTERVAL_MS - 1);
    for (size_t node = 1; node <= 20; node++) {
        assert_int_equal(count(GOSSIP_PING, node), node != 2);
    }
}

static void who_has_left_keeps_its_own_row_and_is_never_late(void **state)
{
    (void)state;
    gossip_leave(gossip, now_ms);
    assert_int_equal(gossip_next_deadline(gossip), UINT64_MAX);
    gossip_tick(gossip, now_ms += 2 * config.forget_ms);
    for (size_t i = 0; i < NODES_MAX - 1; i++) {
        struct gossip_record other = record_of(2, GOSSIP_ALIVE);
        bytes_put_u16_be(other.host.bytes + 1, (uint16_t)i);
        tell(1, other);
    }
    assert_true(member(0).status == GOSSIP_LEFT && COUNTED(members_refused) == 1);
    assert_int_equal(COUNTED(stalls), 0);
}

static void of_one_who_was_cut_off_a_farewell_is_believed_and_a_death_brings_nobody_back(
    void **state)
{
    (void)state;
    meet(4);
    tell(2, record_of(1, GOSSIP_DEAD));
    tell(2, record_of(3, GOSSIP_DEAD));
    tell(2, record_of(2, GOSSIP_SUSPECT));
    SAY(1, GOSSIP_NACK, .records_count = 4,
        .records = {record_of(2, GOSSIP_DEAD), life_of(3, GOSSIP_DEAD, BORN, 1, 0),
                    record_of(4, GOSSIP_LEFT), record_of(9, GOSSIP_DEAD)});
    assert_true(member(2).status == GOSSIP_SUSPECT && member(3).status == GOSSIP_DEAD &&
                member(4).status == GOSSIP_LEFT);
    assert_int_equal(gossip_member_count(gossip), 5);
}

/* ---- what goes with a packet ---- */

static void a_new_life_says_its_state_anew_also_one_that_is_empty_or_found_no_memory(void **state)
{
    (void)state;
    meet(2);
    SAY(1, GOSSIP_EXCHANGE, .deltas_count = 3,
        .deltas = {delta_of(9, 3), delta_of(1, 3), delta_of(2, 3)});
    assert_true(member(1).state_version == 3 && member(2).state_version == 3);
    tell(1, life_of(2, GOSSIP_ALIVE, BORN + 1, 0, 0));
    const uint8_t packed[40] = {GOSSIP_NAME, 1, sizeof packed - 3};
    memory.left = 0;
    SAY(1, GOSSIP_EXCHANGE, .deltas_count = 1,
        .deltas = {{host_of(2), BORN + 1, 0, 1, slice_of(packed, sizeof packed)}});
    assert_int_equal(member(2).state_version, 0);
    SAY(1, GOSSIP_EXCHANGE, .deltas_count = 1, .deltas = {{host_of(2), BORN + 1, .version = 1}});
    assert_true(member(2).state_version == 1 && member(2).state[GOSSIP_STATUS].data == NULL);
}

static void answers_go_to_where_the_question_came_from_and_tell_a_suspect_that_it_is_one(
    void **state)
{
    (void)state;
    const struct gossip_packet questions[] = {
        {.kind = GOSSIP_PING},
        {.kind = GOSSIP_SYNC},
        {GOSSIP_EXCHANGE, .requests_count = 1},
        {GOSSIP_PING_REQUEST, ONE(record_of(2, GOSSIP_ALIVE))},
        {GOSSIP_PING_REQUEST, ONE(record_of(3, GOSSIP_ALIVE))},
        {GOSSIP_PING_REQUEST, ONE(record_of(0, GOSSIP_ALIVE))},
        {GOSSIP_NACK, ONE(life_of(2, GOSSIP_ALIVE, BORN, 0, 1))}};
    for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
        struct gossip_packet question = questions[i];
        size_t answers = 0;
        restart();
        tell(2, record_of(1, GOSSIP_SUSPECT));
        is_silent[3] = true;
        question.sender = record_of(1, GOSSIP_ALIVE);
        deliver(77, &question);
        drain();
        run(TIMEOUT_MS);
        for (size_t k = 0; k < said_count; k++) {
            answers += said[k].to == 77 && said[k].packet.has_receiver;
        }
        assert_int_equal(answers, 1);
    }
}

static void each_interval_is_its_own_parameter(void **state)
{
    (void)state;
    config.sync_interval_ms = 300;
    config.reconnect_interval_ms = 700;
    config.indirect_probes = 1;
    restart();
    meet(5);
    tell(1, record_of(4, GOSSIP_DEAD));
    tell(1, record_of(5, GOSSIP_LEFT));
    run(3 * INTERVAL_MS - 1);
    assert_true(count(GOSSIP_SYNC, 4) == 4 && last(GOSSIP_SYNC, 4)->at_ms == START_MS + 2800);
    assert_true(count(GOSSIP_SYNC, ANYBODY) == 10 + 4 && count(GOSSIP_PING, ANYBODY) == 3);
    for (unsigned i = 0; i < 2; i++) {
        tell(1, life_of(2, GOSSIP_ALIVE, BORN, 0, 1));
        run(config.sync_interval_ms / 4);
    }
    assert_int_equal(count(GOSSIP_EXCHANGE, 1), 2);
    assert_int_equal(last(GOSSIP_EXCHANGE, 1)->packet.living, 4);

    tell(1, record_of(0, GOSSIP_SUSPECT)); /* who doubts itself waits twice as long */
    is_silent[1] = true;
    hint(1);
    run(2 * TIMEOUT_MS);
    assert_true(count(GOSSIP_PING_REQUEST, ANYBODY) == 1 &&
                last(GOSSIP_PING_REQUEST, ANYBODY)->at_ms == now_ms);
    run(2 * (INTERVAL_MS - TIMEOUT_MS));
    assert_true(member(1).status == GOSSIP_SUSPECT && member(1).since_ms == now_ms);
}

static void each_of_the_first_syncs_tells_a_clock_and_its_own_is_told_as_it_is(void **state)
{
    (void)state;
    const struct gossip_address seeds[] = {network_address(0), network_address(1),
                                           network_address(2), network_address(3)};
    config.seeds = seeds;
    config.seeds_count = 4;
    restart();
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    run(0);
    assert_int_equal(said_count, 3);
    for (size_t node = 1; node <= 3; node++) {
        SAY(node, GOSSIP_EXCHANGE, .sequence = last(GOSSIP_SYNC, node)->packet.sequence,
            .unix_ms = 2 * NETWORK_UNIX_MS);
    }
    hint(1); /* whose answer has no time */
    assert_true(COUNTED(clocks_heard) == 3 && gossip_clock(gossip).compared == 3);
    SAY(1, GOSSIP_SYNC);
    assert_int_equal(last(GOSSIP_EXCHANGE, 1)->packet.unix_ms, NETWORK_UNIX_MS);
}

static void a_delta_has_just_what_was_set_since_and_an_empty_value_is_set_too(void **state)
{
    (void)state;
    const enum gossip_key keys[] = {GOSSIP_RACK, GOSSIP_NAME, GOSSIP_STATUS};
    const uint8_t since[] = {GOSSIP_STATUS, 3, 0, GOSSIP_NAME, 2, 0};
    for (size_t i = 0; i < 6; i++) {
        assert_int_equal(gossip_state_set(gossip, keys[i % 3], slice_of_text("")), COLUMBA_OK);
    }
    SAY(1, GOSSIP_EXCHANGE, .requests = {{host_of(0), BORN, 1}}, .requests_count = 1);
    SAY(2, GOSSIP_SYNC, ONE(life_of(0, GOSSIP_ALIVE, BORN, 0, 1)));
    for (size_t node = 1; node <= 2; node++) {
        const struct gossip_delta *delta = last(GOSSIP_EXCHANGE, node)->packet.deltas;
        assert_true(delta->version == 3 &&
                    slice_equal(delta->packed, slice_of(since, sizeof since)));
    }
    SAY(0, GOSSIP_PING); /* its own packet is nobody's claim */
    assert_int_equal(COUNTED(host_conflicts), 0);
}

static void a_full_sync_has_news_too_and_none_is_told_for_ever(void **state)
{
    (void)state;
    config.retransmit_factor = 64;
    restart();
    meet(2);
    assert_int_equal(times_told(2), 64);
    meet(99);
    run(0);
    assert_true(last(GOSSIP_SYNC, ANYBODY)->packet.news_count >= 5);

    struct gossip_record suspicion = record_of(2, GOSSIP_SUSPECT);
    tell(1, suspicion);
    suspicion.suspecters_count = 3;
    suspicion.suspecters[2] = 9;
    tell(1, suspicion);
    assert_int_equal(news_of(2)->suspecters_count, 3);
}

/* ---- whose turn it is ---- */

static void in_time_every_seed_is_asked_and_everybody_who_is_dead(void **state)
{
    (void)state;
    enum { ALONE, SEEDS_LEFT, DEAD };
    struct gossip_address seeds[6];
    for (unsigned how = ALONE; how <= DEAD; how++) {
        for (size_t i = 0; i < 6; i++) {
            seeds[i] = network_address(2 + i);
        }
        config.seeds = seeds;
        config.seeds_count = how == DEAD ? 0 : 6;
        config.reconnect_interval_ms = how == ALONE ? 100 * INTERVAL_MS : INTERVAL_MS / 10;
        restart();
        meet(how == ALONE ? 0 : 7);
        for (size_t node = 2; how != ALONE && node <= 7; node++) {
            tell(1, record_of(node, how == DEAD ? GOSSIP_DEAD : GOSSIP_LEFT));
        }
        run(20 * INTERVAL_MS);
        for (size_t node = 2; node <= 7; node++) {
            assert_true(count(GOSSIP_SYNC, node) > 0);
        }
    }
}

static void anybody_may_be_the_first_to_be_told_of_or_bid_farewell_and_anybody_but_a_suspect_helps(
    void **state)
{
    (void)state;
    unsigned helpers = 0, told = 0, bidden = 0;
    for (config.random_seed = 0; config.random_seed < 64; config.random_seed++) {
        restart();
        meet(7);
        tell(1, record_of(2, GOSSIP_SUSPECT));
        is_silent[1] = true;
        hint(1);
        run(TIMEOUT_MS);
        helpers |= 1u << last(GOSSIP_PING_REQUEST, ANYBODY)->to;
        SAY(1, GOSSIP_SYNC);
        told |= 1u << last(GOSSIP_EXCHANGE, 1)->packet.records[0].host.bytes[0];
        gossip_leave(gossip, now_ms);
        drain();
        bidden |= 1u << last(GOSSIP_EXCHANGE, ANYBODY)->to;
    }
    assert_true(helpers == 0xf8 && told == 0xfe && bidden == 0xfe);
}

static void a_probe_that_is_open_takes_neither_the_place_nor_the_turn_of_another(void **state)
{
    (void)state;
    meet(16);
    memset(is_silent, true, 16);
    for (size_t i = 1; i <= 20; i++) {
        hint(i < 16 ? i : 16);
    }
    assert_int_equal(count(GOSSIP_PING, 16), 5);
    run(INTERVAL_MS - 1);
    assert_int_equal(count(GOSSIP_PING, 16), 6);
}

static void an_answer_tells_the_distance_though_others_were_probed_since(void **state)
{
    (void)state;
    meet(2);
    is_silent[1] = true;
    for (unsigned i = 0; i < 3; i++) {
        hint(1);
        const uint32_t sequence = last(GOSSIP_PING, 1)->packet.sequence;
        run(TIMEOUT_MS);
        assert_int_equal(count(GOSSIP_PING_REQUEST, 2) > 0, i < 2);
        SAY(2, GOSSIP_ACK, .sequence = sequence);
        hint(2);
        SAY(1, GOSSIP_ACK, .sequence = sequence);
        said_count = 0;
    }
}

static void who_is_back_is_probed_in_the_round_that_is_under_way(void **state)
{
    (void)state;
    meet(9);
    tell(1, record_of(2, GOSSIP_DEAD));
    run(9 * INTERVAL_MS - 1);
    tell(1, life_of(2, GOSSIP_ALIVE, BORN, 1, 0));
    run(8 * INTERVAL_MS);
    assert_int_equal(count(GOSSIP_PING, 2), 1);
}

static void a_value_without_a_version_is_none_and_one_without_memory_is_still_lacking(void **state)
{
    (void)state;
    meet(2);
    assert_false(gossip_state_is_valid(delta_of(2, 0).packed, 1));
    memory.left = 0;
    assert_int_equal(gossip_state_set(gossip, GOSSIP_NAME, slice_of_text("x")), ERR_NO_MEMORY);
    assert_int_equal(member(0).state_version, 0);
}

static void an_incarnation_far_ahead_is_believed_as_far_as_refutations_raise_one(void **state)
{
    (void)state;
    tell(1, life_of(2, GOSSIP_ALIVE, 2 * NETWORK_UNIX_MS, 0, 0));
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    tell(1, life_of(2, GOSSIP_DEAD, 2 * NETWORK_UNIX_MS, GOSSIP_INCARNATION_RAISES + 1, 0));
    tell(1, life_of(2, GOSSIP_SUSPECT, 2 * NETWORK_UNIX_MS, GOSSIP_INCARNATION_RAISES, 0));
    assert_true(member(2).status == GOSSIP_SUSPECT && COUNTED(incarnations_refused) == 1);
    config.incarnation = GOSSIP_INCARNATION_MAX; /* it could refute nothing */
    assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), ERR_INVALID);
}

static void it_is_young_for_so_many_exchanges_however_quick_they_are(void **state)
{
    (void)state;
    config.sync_interval_ms = INTERVAL_MS / 10;
    restart();
    meet(1);
    for (unsigned is_old = 0; is_old <= 1; is_old++) {
        run(is_old ? 1 : GOSSIP_YOUNG_SYNCS * config.sync_interval_ms - 1);
        said_count = 0;
        SAY(1, GOSSIP_EXCHANGE, .living = 3);
        assert_int_equal(said_count, !is_old);
    }
}

int test_gossip_talk_lives(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_goes_above_whatever_of_itself_would_win_and_stays_else),
        TEST(of_another_the_higher_record_wins_and_each_turn_is_told_and_counted),
        TEST(a_state_belongs_to_a_life_however_often_that_has_refuted),
        TEST(a_death_that_was_accepted_by_a_clock_far_ahead_yields_to_a_present_life),
        TEST(who_began_by_a_clock_far_ahead_comes_back_to_the_time_with_its_state),
        TEST(it_probes_and_exchanges_once_an_interval_and_catches_nothing_up),
        TEST(a_broken_connection_has_only_the_living_probed_and_only_by_who_stays),
        TEST(only_a_few_help_and_only_then_anothers_answer_counts),
        TEST(it_hands_on_the_answer_that_it_waits_for_once_and_for_two_intervals),
        TEST(a_suspicion_gets_short_when_those_die_who_could_confirm_it),
        TEST(each_parameter_may_reach_its_limits_and_pass_none),
        TEST(addresses_differ_in_family_port_or_any_byte),
        TEST(states_are_given_as_far_as_they_fit_and_records_leave_room_for_one),
        TEST(so_many_states_are_asked_for_at_once_the_senders_first),
        TEST(whatever_finds_the_queue_full_is_counted_and_harms_nothing_in_it),
        TEST(a_packet_or_an_incarnation_that_is_one_too_large_is_malformed),
        TEST(there_are_so_many_seeds_and_hosts_and_each_is_one),
        TEST(who_is_forgotten_during_its_probe_is_neither_asked_for_nor_suspected_nor_told_of),
        TEST(a_round_passes_over_who_is_forgotten_and_has_room_however_often_one_comes_back),
        TEST(who_has_left_keeps_its_own_row_and_is_never_late),
        TEST(of_one_who_was_cut_off_a_farewell_is_believed_and_a_death_brings_nobody_back),
        TEST(a_new_life_says_its_state_anew_also_one_that_is_empty_or_found_no_memory),
        TEST(answers_go_to_where_the_question_came_from_and_tell_a_suspect_that_it_is_one),
        TEST(each_interval_is_its_own_parameter),
        TEST(each_of_the_first_syncs_tells_a_clock_and_its_own_is_told_as_it_is),
        TEST(a_delta_has_just_what_was_set_since_and_an_empty_value_is_set_too),
        TEST(a_full_sync_has_news_too_and_none_is_told_for_ever),
        TEST(in_time_every_seed_is_asked_and_everybody_who_is_dead),
        TEST(
            anybody_may_be_the_first_to_be_told_of_or_bid_farewell_and_anybody_but_a_suspect_helps),
        TEST(a_probe_that_is_open_takes_neither_the_place_nor_the_turn_of_another),
        TEST(an_answer_tells_the_distance_though_others_were_probed_since),
        TEST(who_is_back_is_probed_in_the_round_that_is_under_way),
        TEST(a_value_without_a_version_is_none_and_one_without_memory_is_still_lacking),
        TEST(an_incarnation_far_ahead_is_believed_as_far_as_refutations_raise_one),
        TEST(it_is_young_for_so_many_exchanges_however_quick_they_are),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
