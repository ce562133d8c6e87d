/* One node among others whose every word the test speaks: what it says, to whom, and when. */
#include "gossip/parts.h"
#include "gossip_talk.h"

/* ---- probes ---- */

static void who_is_silent_is_pinged_by_others_and_then_suspected(void **state)
{
    (void)state;
    for (size_t nacks = 1; nacks <= 2; nacks++) {
        restart();
        meet(4);
        tell(2, record_of(4, GOSSIP_DEAD));
        is_silent[1] = true;
        hint(1);
        hint(1);
        assert_int_equal(count(GOSSIP_PING, 1), 1);
        assert_int_equal(COUNTED(probes), 1);
        const uint32_t sequence = last(GOSSIP_PING, 1)->packet.sequence;

        run(INTERVAL_MS - 1);
        assert_int_equal(count(GOSSIP_PING_REQUEST, ANYBODY), 2);
        assert_int_equal(COUNTED(probes_indirect), 1);
        for (size_t relay = 2; relay <= 3; relay++) {
            const struct said *request = last(GOSSIP_PING_REQUEST, relay);
            assert_int_equal(request->at_ms, START_MS + TIMEOUT_MS);
            assert_int_equal(request->packet.records[0].host.bytes[0], 1);
            SAY(relay, GOSSIP_NACK,
                .sequence = relay - 1 <= nacks ? sequence : sequence ^ 1u << 31);
        }
        SAY(1, GOSSIP_ACK, .sequence = sequence ^ 1u << 31); /* of another ping */
        assert_int_equal(member(1).status, GOSSIP_ALIVE);
        run(1);
        assert_int_equal(member(1).status, GOSSIP_SUSPECT);
        assert_int_equal(COUNTED(suspicions_raised), 1);
        /* Where a helper is silent too, the fault may be its own. */
        assert_int_equal(gossip_health(gossip), nacks < 2);
        hint(2);
        assert_int_equal(gossip_health(gossip), 0);
    }
}

static void so_many_probes_are_open_and_no_more(void **state)
{
    (void)state;
    meet(20);
    memset(is_silent, true, sizeof is_silent);
    for (size_t node = 1; node <= 20; node++) {
        hint(node);
    }
    assert_int_equal(count(GOSSIP_PING, ANYBODY), 16);
}

static void asked_to_ping_another_it_says_once_that_it_waits_and_hands_on_a_late_answer(
    void **state)
{
    (void)state;
    meet(2);
    is_silent[2] = true;
    SAY(1, GOSSIP_PING_REQUEST, .sequence = 77, ONE(record_of(2, GOSSIP_ALIVE)));
    const uint32_t sequence = last(GOSSIP_PING, 2)->packet.sequence;
    run(INTERVAL_MS);
    assert_int_equal(count(GOSSIP_NACK, 1), 1);
    assert_int_equal(last(GOSSIP_NACK, 1)->at_ms, START_MS + TIMEOUT_MS * 4 / 5);
    SAY(2, GOSSIP_ACK, .sequence = sequence);
    assert_int_equal(last(GOSSIP_ACK, 1)->packet.sequence, 77);

    SAY(1, GOSSIP_PING_REQUEST, .sequence = 78, ONE(record_of(0, GOSSIP_ALIVE)));
    assert_int_equal(last(GOSSIP_ACK, 1)->packet.sequence, 78);
    SAY(1, GOSSIP_PING_REQUEST, .sequence = 79, ONE(record_of(9, GOSSIP_DEAD)));
    assert_int_equal(last(GOSSIP_NACK, 1)->packet.sequence, 79);
}

/* How long the first took to answer, and its distance then. */
static const struct way {
    uint64_t trips_ms[4], distance_ms;
} ways[] = {{{220}, 0},          {{TIMEOUT_MS / 2, TIMEOUT_MS / 2}, 0},
            {{201, 201}, 201},   {{300, 220}, 220},
            {{220, 300}, 220},   {{300, 300, 10}, 0},
            {{300, 10, 300}, 0}, {{4000, 4000}, 3 * INTERVAL_MS}};

/* Neither another's answer tells anything of it, nor one that the network repeats. */
static void way_learn(const struct way *way)
{
    restart();
    meet(2);
    is_silent[1] = true;
    for (const uint64_t *trip_ms = way->trips_ms; *trip_ms > 0; trip_ms++) {
        hint(1);
        const uint32_t sequence = last(GOSSIP_PING, 1)->packet.sequence;
        SAY(2, GOSSIP_ACK, .sequence = sequence);
        now_ms += *trip_ms;
        SAY(1, GOSSIP_ACK, .sequence = sequence);
        SAY(1, GOSSIP_ACK, .sequence = sequence);
    }
}

static void who_answers_slowly_twice_is_far_and_waited_for_longer(void **state)
{
    (void)state;
    enum { AMONG_THREE_MS = 5000 };
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++) {
        const uint64_t distance_ms = ways[i].distance_ms;
        way_learn(&ways[i]);
        hint(1);
        const uint64_t asked_ms = now_ms;
        run(INTERVAL_MS + 2 * distance_ms);
        assert_int_equal(last(GOSSIP_PING_REQUEST, 2)->at_ms, asked_ms + TIMEOUT_MS + distance_ms);
        assert_true(member(1).status == GOSSIP_SUSPECT && member(1).since_ms == now_ms);
        run(AMONG_THREE_MS + 2 * distance_ms);
        assert_true(member(1).status == GOSSIP_DEAD && member(1).since_ms == now_ms);
    }
}

static void who_is_far_is_waited_for_longer_on_behalf_of_others_too(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * (sizeof ways / sizeof *ways); i++) {
        const bool is_in_time = i % 2 == 0;
        way_learn(&ways[i / 2]);
        SAY(2, GOSSIP_PING_REQUEST, ONE(record_of(1, GOSSIP_ALIVE)));
        const uint32_t sequence = last(GOSSIP_PING, 1)->packet.sequence;
        run(2 * INTERVAL_MS + ways[i / 2].distance_ms - is_in_time);
        SAY(1, GOSSIP_ACK, .sequence = sequence);
        assert_int_equal(count(GOSSIP_ACK, 2), is_in_time);
    }
}

static void called_late_it_gives_a_probe_more_time_once_and_a_suspect_twice(void **state)
{
    (void)state;
    meet(2);
    for (uint64_t life = 0; life < 2; life++) {
        struct gossip_record suspicion = record_of(2, GOSSIP_SUSPECT);
        suspicion.incarnation += life;
        tell(1, suspicion);
        is_silent[1] = true;
        hint(1);
        for (unsigned late = 1; late <= 3; late++) {
            gossip_tick(gossip, now_ms += 10 * INTERVAL_MS);
            assert_true(life > 0 || (COUNTED(probes_failed) > 0) == (late > 1));
            assert_int_equal(member(2).status, late <= 2 ? GOSSIP_SUSPECT : GOSSIP_DEAD);
        }
    }
}

/* ---- suspicions ---- */

/* Among four to seven who live. */
enum { SHORTEST_MS = 5500, LONGEST_MS = 6 * SHORTEST_MS };

static void a_suspicion_lasts_long_only_where_enough_others_could_confirm_it(void **state)
{
    (void)state;
    for (size_t others = 4; others <= 5; others++) {
        restart();
        meet(others + 1);
        run(123);
        tell(2, record_of(1, GOSSIP_SUSPECT));
        run(LONGEST_MS + INTERVAL_MS);
        assert_int_equal(member(1).status, GOSSIP_DEAD);
        assert_int_equal(member(1).since_ms,
                         START_MS + 123 + (others < 5 ? SHORTEST_MS : LONGEST_MS));
        assert_int_equal(COUNTED(deaths_declared), 1);
    }
}

static void each_suspicion_ends_at_its_own_time(void **state)
{
    (void)state;
    meet(4);
    tell(3, record_of(1, GOSSIP_SUSPECT));
    run(300);
    tell(3, record_of(2, GOSSIP_SUSPECT));
    run(SHORTEST_MS);
    assert_int_equal(member(1).since_ms, START_MS + SHORTEST_MS);
    assert_int_equal(member(2).since_ms, START_MS + SHORTEST_MS + 300);
}

static void who_confirms_a_suspicion_is_passed_on_and_the_third_ends_a_long_one_at_once(
    void **state)
{
    (void)state;
    struct gossip_record suspicion = record_of(2, GOSSIP_SUSPECT);
    meet(6);
    tell(1, suspicion);
    assert_int_equal(news_of(2)->suspecters[0], 7);
    run(SHORTEST_MS);
    assert_null(news_of(2));
    is_silent[2] = true;
    hint(2);
    run(INTERVAL_MS);
    const struct gossip_record *news = news_of(2);
    assert_true(news != NULL && news->suspecters_count == 2);
    assert_int_equal(news->suspecters[1], gossip_tag(&config.host));

    suspicion.suspecters[0] = 8;
    tell(1, suspicion);
    run(0);
    assert_int_equal(member(2).status, GOSSIP_DEAD);
    assert_int_equal(COUNTED(stalls), 0);
}

static void a_suspect_is_pinged_in_its_turn_and_no_longer_once_it_is_dead(void **state)
{
    (void)state;
    meet(1);
    tell(1, record_of(1, GOSSIP_SUSPECT));
    run(3 * INTERVAL_MS);
    assert_int_equal(count(GOSSIP_PING, 1), 3);
    run(3 * INTERVAL_MS);
    said_count = 0;
    run(5 * INTERVAL_MS);
    assert_int_equal(count(GOSSIP_PING, 1), 0);
    assert_int_equal(count(GOSSIP_SYNC, 1), 1); /* it may only be cut off */
}

static void a_death_told_by_one_who_was_cut_off_is_a_suspicion_for_a_while(void **state)
{
    (void)state;
    const struct id teller = host_of(1);
    struct gossip_record back = record_of(1, GOSSIP_ALIVE);
    meet(4);
    tell(2, record_of(1, GOSSIP_DEAD));
    assert_int_equal(COUNTED(deaths_heard), 1);
    tell(1, record_of(2, GOSSIP_DEAD));
    assert_int_equal(member(2).status, GOSSIP_SUSPECT);
    assert_int_equal(news_of(2)->suspecters_count, 1);
    assert_int_equal(news_of(2)->suspecters[0], gossip_tag(&teller));

    back.incarnation++;
    tell(1, back);
    assert_int_equal(COUNTED(deaths_revoked), 1);
    now_ms += 2 * config.reconnect_interval_ms - 1;
    tell(1, record_of(3, GOSSIP_DEAD));
    assert_int_equal(member(3).status, GOSSIP_SUSPECT);
    now_ms++;
    tell(1, record_of(4, GOSSIP_DEAD));
    assert_int_equal(member(4).status, GOSSIP_DEAD);
}

static void what_is_said_against_it_is_refuted_and_silence_makes_it_doubt_itself(void **state)
{
    (void)state;
    for (enum gossip_status status = GOSSIP_SUSPECT; status <= GOSSIP_LEFT; status++) {
        restart();
        tell(1, record_of(0, status));
        assert_int_equal(member(0).incarnation, BORN + 1);
        assert_int_equal(gossip_health(gossip), status != GOSSIP_LEFT);
    }
    struct gossip_record twin = record_of(0, GOSSIP_ALIVE);
    twin.address.port++;
    tell(1, twin); /* where it was before */
    assert_int_equal(COUNTED(host_conflicts), 0);
    twin.incarnation++;
    tell(1, twin);
    assert_int_equal(COUNTED(host_conflicts), 1);
    SAY(0, GOSSIP_PING);
    assert_int_equal(COUNTED(packets_misdirected), 1);
    assert_int_equal(COUNTED(packets_received), 4);
}

/* ---- news and changes ---- */

static void news_are_told_so_often_and_a_change_of_state_half_as_often(void **state)
{
    (void)state;
    config.retransmit_factor = 1;
    restart();
    meet(3);
    tell(1, record_of(2, GOSSIP_SUSPECT));
    assert_int_equal(times_told(2), 3); /* the bits of four members */
    state_tell(2, 1);
    assert_int_equal(times_told(2), 2);
    state_tell(2, 1);
    assert_int_equal(times_told(2), 0);
    assert_int_equal(COUNTED(packets_sent), said_count);

    tell(1, record_of(4, GOSSIP_SUSPECT)); /* of whom it had not heard */
    tell(1, record_of(4, GOSSIP_DEAD));
    assert_int_equal(times_told(4), 3);
    tell(1, (struct gossip_record){
                host_of(4), BORN, BORN, 0, network_address(4), GOSSIP_SUSPECT, 1, {8}});
    assert_int_equal(times_told(4), 0);

    memory.left = 0;
    state_tell(3, 1);
    assert_int_equal(COUNTED(memory_refused), 1);
}

static void what_does_not_fit_a_packet_stays_news_and_what_does_not_fit_the_queue_is_lost(
    void **state)
{
    (void)state;
    config.retransmit_factor = 1;
    restart();
    meet(100);
    size_t told = 0;
    for (unsigned i = 0; i < 20; i++) {
        SAY(1, GOSSIP_PING);
        told += last(GOSSIP_ACK, 1)->packet.news_count;
    }
    assert_int_equal(told, 99 * 7); /* the bits of 101 members */
    for (unsigned i = 0; i <= GOSSIP_PACKETS_MAX; i++) {
        deliver(1, &(struct gossip_packet){.kind = GOSSIP_PING});
    }
    assert_int_equal(COUNTED(packets_dropped), 1);
}

static void a_change_says_what_has_changed_since_the_last_and_none_is_of_the_forgotten(void **state)
{
    (void)state;
    struct gossip_change change;
    config.forget_ms = INTERVAL_MS;
    restart();
    meet(1);
    state_tell(1, 1);
    assert_true(gossip_change_next(gossip, &change) && change.status_changed &&
                change.state_changed);
    tell(1, record_of(1, GOSSIP_SUSPECT));
    assert_true(gossip_change_next(gossip, &change) && change.status_changed &&
                !change.state_changed);
    tell(1, record_of(1, GOSSIP_LEFT));
    run(3 * INTERVAL_MS);
    assert_int_equal(gossip_member_count(gossip), 1);
    assert_int_equal(gossip_alive_count(gossip), 1);
    assert_false(gossip_change_next(gossip, &change));
    meet(1);
    assert_int_equal(member(1).status, GOSSIP_ALIVE);
}

/* ---- the exchange ---- */

static struct gossip_record record_with(size_t node, uint64_t version)
{
    struct gossip_record record = record_of(node, GOSSIP_ALIVE);
    record.version = version;
    return record;
}

static void a_sync_is_answered_with_what_the_asker_lacks_of_its_part_of_the_circle(void **state)
{
    (void)state;
    meet(8);
    tell(1, record_of(7, GOSSIP_SUSPECT));
    tell(1, record_of(8, GOSSIP_DEAD));
    state_tell(6, 3);
    SAY(1, GOSSIP_SYNC, .begin = host_of(6), .end = host_of(3), .records_count = 3,
        .records = {record_with(6, 2), record_with(1, 5), record_with(2, 0)});
    assert_int_equal(count(GOSSIP_EXCHANGE, 1), 1);
    const struct gossip_packet *answer = &last(GOSSIP_EXCHANGE, 1)->packet;
    assert_true(answer->records_count == 1 && answer->records[0].host.bytes[0] == 7);
    assert_true(answer->deltas_count == 1 && answer->deltas[0].host.bytes[0] == 6);
    assert_true(answer->requests_count == 1 && answer->requests[0].host.bytes[0] == 1);

    SAY(1, GOSSIP_SYNC, .begin = host_of(2), .end = host_of(5));
    assert_int_equal(last(GOSSIP_EXCHANGE, 1)->packet.records_count, 3);
}

static void a_state_is_given_to_who_has_an_older_one_of_the_same_life(void **state)
{
    (void)state;
    meet(2);
    state_tell(2, 3);
    const struct id host = host_of(2);
    SAY(1, GOSSIP_EXCHANGE, .requests_count = 3,
        .requests = {{host, BORN, 3}, {host, BORN - 1, 1}, {host, BORN, 2}});
    const struct gossip_packet *answer = &last(GOSSIP_EXCHANGE, 1)->packet;
    assert_true(answer->deltas_count == 1 && answer->deltas[0].base == 2);
}

static void a_state_that_is_heard_of_is_asked_for_but_not_all_the_time(void **state)
{
    (void)state;
    meet(2);
    assert_int_equal(said_count, 0);
    tell(1, record_with(2, 1));
    assert_int_equal(last(GOSSIP_EXCHANGE, 1)->packet.requests_count, 1);
    now_ms += config.sync_interval_ms / 4 - 1;
    tell(1, record_with(2, 1));
    assert_int_equal(said_count, 1);
    now_ms++;
    tell(1, record_with(2, 1));
    assert_int_equal(said_count, 2);
}

static void more_requests_than_a_packet_has_room_for_wait_for_the_next(void **state)
{
    (void)state;
    struct gossip_packet sync = {.kind = GOSSIP_SYNC,
                                 .records_count = GOSSIP_PACKET_REQUESTS_MAX + 1};
    for (size_t i = 0; i < sync.records_count; i++) {
        sync.records[i] = record_with(1 + i, 1);
    }
    deliver(1, &sync);
    drain();
    const struct gossip_packet *answer = &last(GOSSIP_EXCHANGE, 1)->packet;
    assert_true(answer->more);
    assert_int_equal(answer->requests_count, GOSSIP_PACKET_REQUESTS_MAX);
}

/* The SYNC with which it goes on at once after such an answer; NULL: it does not. */
static const struct gossip_packet *sync_after(bool more, uint64_t living)
{
    said_count = 0;
    SAY(1, GOSSIP_EXCHANGE, .more = more, .living = living);
    return said_count == 0 ? NULL : &last(GOSSIP_SYNC, 1)->packet;
}

static void it_goes_on_around_the_circle_while_the_other_has_more_but_not_for_ever(void **state)
{
    (void)state;
    meet(99);
    run(0);
    const struct gossip_packet first = last(GOSSIP_SYNC, ANYBODY)->packet;
    assert_int_equal(first.end.bytes[0],
                     (first.records[first.records_count - 1].host.bytes[0] + 1) % 100);
    assert_null(sync_after(false, 100));
    assert_memory_equal(&sync_after(false, 101)->begin, &first.end, ID_BYTES);
    for (unsigned i = 1; i < 8; i++) {
        assert_memory_equal(&sync_after(true, 100)->begin, &first.end, ID_BYTES);
    }
    assert_null(sync_after(true, 100));

    /* Later a small difference is left to the news. */
    run(60 * INTERVAL_MS);
    assert_null(sync_after(false, 104));
    assert_non_null(sync_after(false, 105));
}

static void the_answer_to_a_sync_tells_the_others_clock_once(void **state)
{
    (void)state;
    const struct id host = host_of(1);
    int64_t offset_ms;
    meet(1);
    run(0);
    const struct gossip_packet *sync = &last(GOSSIP_SYNC, 1)->packet;
    SAY(1, GOSSIP_PING);
    assert_int_equal(last(GOSSIP_ACK, 1)->packet.unix_ms, 0); /* it knows no wall clock yet */
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    assert_false(gossip_clock(gossip).agrees);
    for (unsigned i = 1; i <= 2; i++) {
        SAY(1, GOSSIP_EXCHANGE, .sequence = sync->sequence, .unix_ms = NETWORK_UNIX_MS - i * 20);
        assert_true(gossip_clock_of(gossip, &host, &offset_ms) && offset_ms == 20);
    }
}

static void a_clock_was_read_half_way_through_the_trip_and_is_judged_at_once(void **state)
{
    (void)state;
    enum { TRIP_MS = 300, BEHIND_MS = CLOCK_WRONG_MS + 1 };
    const uint64_t read_ms = NETWORK_UNIX_MS + TRIP_MS / 2 - BEHIND_MS;
    meet(2);
    memset(is_silent, true, sizeof is_silent);
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    run(0);
    const struct said *sync = last(GOSSIP_SYNC, ANYBODY);
    const size_t pinged = 3 - sync->to;
    hint(pinged);
    now_ms += TRIP_MS;
    SAY(pinged, GOSSIP_ACK, .sequence = last(GOSSIP_PING, pinged)->packet.sequence,
        .unix_ms = read_ms);
    assert_false(gossip_clock(gossip).is_wrong || gossip_clock(gossip).agrees);
    SAY(sync->to, GOSSIP_EXCHANGE, .sequence = sync->packet.sequence, .unix_ms = read_ms);
    assert_true(gossip_clock(gossip).is_wrong);
    SAY(sync->to, GOSSIP_EXCHANGE, .unix_ms = NETWORK_UNIX_MS); /* which answers nothing */
    for (size_t node = 1; node <= 2; node++) {
        const struct id host = host_of(node);
        int64_t offset_ms;
        assert_true(gossip_clock_of(gossip, &host, &offset_ms));
        assert_int_equal(offset_ms, BEHIND_MS);
    }
    gossip_wall(gossip, now_ms - 1, NETWORK_UNIX_MS); /* time that runs backwards stands still */
    SAY(1, GOSSIP_PING);
    assert_int_equal(last(GOSSIP_ACK, 1)->packet.unix_ms, NETWORK_UNIX_MS);
}

static void nodes_of_other_seeds_begin_elsewhere_and_ask_by_other_sequences(void **state)
{
    (void)state;
    static struct gossip_packet syncs[2];
    for (unsigned i = 0; i < 2; i++) {
        config.random_seed = i;
        restart();
        meet(1);
        run(0);
        syncs[i] = last(GOSSIP_SYNC, 1)->packet;
    }
    assert_int_not_equal(syncs[0].sequence, syncs[1].sequence);
    assert_memory_not_equal(&syncs[0].begin, &syncs[1].begin, ID_BYTES);
}

static void alone_it_asks_a_few_seeds_and_later_only_one_that_it_does_not_hear_of(void **state)
{
    (void)state;
    struct gossip_address seeds[6];
    for (size_t i = 0; i < 6; i++) {
        seeds[i] = network_address(2 + i);
    }
    config.seeds = seeds;
    for (config.seeds_count = 6; config.seeds_count > 0; config.seeds_count /= 3) {
        restart();
        run(0);
        assert_int_equal(count(GOSSIP_SYNC, ANYBODY), config.seeds_count == 6 ? 4 : 2);
    }
    config.seeds_count = 1;
    for (size_t known = 1; known <= 2; known++) {
        restart();
        meet(known);
        run(config.reconnect_interval_ms - 1);
        tell(1, record_of(2, known == 2 ? GOSSIP_SUSPECT : GOSSIP_DEAD));
        said_count = 0;
        run(1);
        assert_int_equal(count(GOSSIP_SYNC, 2), known == 2 ? 0 : 1);
    }
}

static void who_leaves_tells_some_of_the_living_once_and_asks_nothing_more(void **state)
{
    (void)state;
    meet(3);
    tell(1, record_of(2, GOSSIP_SUSPECT));
    tell(1, record_of(3, GOSSIP_DEAD));
    gossip_leave(gossip, now_ms);
    gossip_leave(gossip, now_ms);
    gossip_tick(gossip, now_ms += INTERVAL_MS);
    drain();
    assert_int_equal(said_count, 2);
    assert_int_equal(last(GOSSIP_EXCHANGE, 2)->packet.sender.status, GOSSIP_LEFT);
    restart();
    meet(20);
    gossip_leave(gossip, now_ms);
    drain();
    assert_int_equal(said_count, 16);
    assert_int_equal(gossip_others_alive(gossip), 20);
}

/* ---- limits ---- */

static void the_hosts_of_a_cluster_are_each_named_once_and_may_be_as_many_as_nodes(void **state)
{
    (void)state;
    static struct id hosts[NODES_MAX];
    for (size_t i = 0; i < NODES_MAX; i++) {
        hosts[i] = (struct id){{(uint8_t)(i >> 8), (uint8_t)i, 1}};
    }
    config.hosts = hosts;
    config.hosts_count = NODES_MAX;
    restart();
    hosts[1] = hosts[0];
    assert_int_equal(gossip_create(&memory.memory, &config, now_ms, &gossip), ERR_INVALID);
    assert_string_equal(gossip_status_text(GOSSIP_LEFT + 1), "unknown");
}

static void a_packet_is_taken_at_each_limit_and_not_beyond(void **state)
{
    (void)state;
    struct gossip_packet packet = {.kind = GOSSIP_EXCHANGE,
                                   .deltas_count = GOSSIP_PACKET_DELTAS_MAX};
    for (size_t i = 0; i < packet.deltas_count; i++) {
        packet.deltas[i] = (struct gossip_delta){.version = 1};
    }
    packet.deltas[0].generation = GOSSIP_INCARNATION_MAX;
    packet.sender = record_of(1, GOSSIP_SUSPECT);
    packet.sender.address.family = 6;
    packet.sender.suspecters_count = GOSSIP_SUSPECTERS_MAX;
    deliver(1, &packet);
    assert_int_equal(COUNTED(packets_malformed), 0);
    packet.deltas[1].base = 1;
    deliver(1, &packet);
    packet.deltas[1] =
        (struct gossip_delta){.generation = GOSSIP_INCARNATION_MAX + 1, .version = 1};
    deliver(1, &packet);
    packet.deltas[1] = (struct gossip_delta){.version = 1, .packed = delta_of(2, 2).packed};
    deliver(1, &packet);
    gossip_receive(gossip, now_ms, &config.address, slice_of("\2\1\0\0\0\0", 6));
    assert_int_equal(COUNTED(packets_malformed), 4);

    /* To the last byte: a head of 45, records of 26, and three numbers of a byte more. */
    packet = (struct gossip_packet){.kind = GOSSIP_NACK, .records_count = 52};
    for (size_t i = 0; i < packet.records_count; i++) {
        packet.records[i] = record_with(2 + i, i < 3 ? 128 : 0);
    }
    deliver(1, &packet);
    assert_int_equal(gossip_member_count(gossip), 2 + 52);
}

static void each_call_goes_by_the_time_that_it_is_given(void **state)
{
    (void)state;
    meet(2);
    run(0);
    is_silent[1] = true;
    now_ms += 10;
    hint(1);
    run(TIMEOUT_MS);
    assert_int_equal(last(GOSSIP_PING_REQUEST, 2)->at_ms, now_ms);
    gossip_hurry(gossip, ++now_ms);
    assert_int_equal(gossip_next_deadline(gossip), now_ms);
    struct gossip_change change;
    gossip_leave(gossip, ++now_ms);
    assert_int_equal(member(0).since_ms, now_ms);
    while (gossip_change_next(gossip, &change)) {
        assert_false(id_equal(&change.host, &config.host));
    }
}

static void called_late_it_waits_half_an_interval_and_then_ends_all_that_is_over(void **state)
{
    (void)state;
    meet(4);
    tell(1, record_of(2, GOSSIP_SUSPECT));
    tell(1, record_of(3, GOSSIP_SUSPECT));
    is_silent[4] = true;
    hint(4);
    gossip_tick(gossip, now_ms += 10 * INTERVAL_MS);
    drain();
    run(INTERVAL_MS / 2);
    for (size_t node = 2; node <= 4; node++) {
        assert_int_equal(member(node).since_ms, now_ms);
    }
}

static void it_pings_for_several_at_once_and_each_gets_its_own_answer(void **state)
{
    (void)state;
    meet(8);
    memset(is_silent, true, sizeof is_silent);
    for (uint32_t node = 1; node <= 4; node++) {
        SAY(node, GOSSIP_PING_REQUEST, .sequence = 70 + node,
            ONE(record_of(4 + node, GOSSIP_ALIVE)));
    }
    for (uint32_t sequence = 0; sequence < 256; sequence++) {
        SAY(5, GOSSIP_ACK, .sequence = sequence); /* of no ping */
    }
    for (size_t node = 1; node <= 4; node++) {
        SAY(4 + node, GOSSIP_ACK, .sequence = last(GOSSIP_PING, 4 + node)->packet.sequence);
        assert_true(last(GOSSIP_ACK, node)->packet.sequence == 70 + node &&
                    count(GOSSIP_ACK, ANYBODY) == node);
    }
}

static void a_first_confirmation_is_news_like_the_suspicion_and_takes_most_of_its_stretch(
    void **state)
{
    (void)state;
    struct gossip_record suspicion = record_of(2, GOSSIP_SUSPECT);
    meet(6);
    tell(1, suspicion);
    const unsigned times = times_told(2);
    suspicion.suspecters[0]++;
    tell(1, suspicion);
    assert_int_equal(times_told(2), times);
    state_tell(2, 1);
    state_tell(2, 2);
    assert_int_equal(times_told(2), times / 2);
    run(LONGEST_MS);
    assert_int_equal(member(2).since_ms,
                     START_MS + SHORTEST_MS + (LONGEST_MS - SHORTEST_MS) * 369 / 1000);
}

static void an_answer_is_a_packet_at_whichever_byte_its_states_end(void **state)
{
    (void)state;
    uint8_t packed[GOSSIP_STATE_MAX_BYTES] = {200, 1};
    for (size_t bytes = 3 * 400; bytes < 3 * 450; bytes++) {
        restart();
        meet(4);
        for (size_t node = 2; node <= 4; node++) {
            struct writer size = writer_of(packed + 2, 2);
            writer_varint(&size, (bytes + node) / 3 - 4);
            SAY(1, GOSSIP_EXCHANGE,
                .deltas = {{host_of(node), BORN, 0, 1, slice_of(packed, (bytes + node) / 3)}},
                .deltas_count = 1);
        }
        SAY(1, GOSSIP_EXCHANGE, .requests_count = 3,
            .requests = {{host_of(2), BORN, 0}, {host_of(3), BORN, 0}, {host_of(4), BORN, 0}});
        SAY(1, GOSSIP_SYNC, .begin = host_of(2), .end = host_of(5), .records_count = 3,
            .records = {record_with(2, 0), record_with(3, 0), record_with(4, 0)});
        assert_int_equal(said[1].packet.deltas_count + said[1].packet.more, 3);
    }
}

static void an_answer_is_a_packet_at_whichever_byte_its_records_end_and_has_none_that_was_told(
    void **state)
{
    (void)state;
    meet(99);
    for (size_t node = 2; node < 54; node++) {
        struct gossip_record longer = record_of(node, GOSSIP_ALIVE);
        longer.incarnation += 128;
        tell(1, longer);
        for (unsigned i = 0; i < 8; i++) {
            SAY(1, GOSSIP_SYNC);
            assert_true(last(GOSSIP_EXCHANGE, 1)->packet.more);
        }
    }
    SAY(1, GOSSIP_SYNC, .begin = host_of(70), .end = host_of(72), ONE(record_with(70, 0)));
    assert_int_equal(last(GOSSIP_EXCHANGE, 1)->packet.records_count, 1);
    SAY(1, GOSSIP_PING_REQUEST, ONE(record_with(70, 1)));
    assert_int_equal(last(GOSSIP_EXCHANGE, 1)->packet.requests_count, 1);
}

static void there_is_room_for_others_however_many_were_forgotten(void **state)
{
    (void)state;
    config.forget_ms = INTERVAL_MS;
    restart();
    for (unsigned round = 0; round < 2 * NODES_MAX / 50; round++) {
        meet(50);
        for (size_t node = 50; node > 0; node--) {
            tell(1, record_of(node, GOSSIP_LEFT));
        }
        run(60 * INTERVAL_MS);
        assert_int_equal(gossip_member_count(gossip), 1);
    }
}

static void a_wall_clock_that_leaps_is_wrong_at_once(void **state)
{
    (void)state;
    meet(2);
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS);
    for (size_t node = 1; node <= 2; node++) {
        is_silent[node] = true;
        hint(node);
        SAY(node, GOSSIP_ACK, .sequence = last(GOSSIP_PING, node)->packet.sequence,
            .unix_ms = NETWORK_UNIX_MS);
    }
    gossip_wall(gossip, now_ms, NETWORK_UNIX_MS + CLOCK_WRONG_MS + 1);
    assert_true(gossip_clock(gossip).is_wrong);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(who_is_silent_is_pinged_by_others_and_then_suspected),
        TEST(so_many_probes_are_open_and_no_more),
        TEST(asked_to_ping_another_it_says_once_that_it_waits_and_hands_on_a_late_answer),
        TEST(who_answers_slowly_twice_is_far_and_waited_for_longer),
        TEST(who_is_far_is_waited_for_longer_on_behalf_of_others_too),
        TEST(called_late_it_gives_a_probe_more_time_once_and_a_suspect_twice),
        TEST(a_suspicion_lasts_long_only_where_enough_others_could_confirm_it),
        TEST(each_suspicion_ends_at_its_own_time),
        TEST(who_confirms_a_suspicion_is_passed_on_and_the_third_ends_a_long_one_at_once),
        TEST(a_suspect_is_pinged_in_its_turn_and_no_longer_once_it_is_dead),
        TEST(a_death_told_by_one_who_was_cut_off_is_a_suspicion_for_a_while),
        TEST(what_is_said_against_it_is_refuted_and_silence_makes_it_doubt_itself),
        TEST(news_are_told_so_often_and_a_change_of_state_half_as_often),
        TEST(what_does_not_fit_a_packet_stays_news_and_what_does_not_fit_the_queue_is_lost),
        TEST(a_change_says_what_has_changed_since_the_last_and_none_is_of_the_forgotten),
        TEST(a_sync_is_answered_with_what_the_asker_lacks_of_its_part_of_the_circle),
        TEST(a_state_is_given_to_who_has_an_older_one_of_the_same_life),
        TEST(a_state_that_is_heard_of_is_asked_for_but_not_all_the_time),
        TEST(more_requests_than_a_packet_has_room_for_wait_for_the_next),
        TEST(it_goes_on_around_the_circle_while_the_other_has_more_but_not_for_ever),
        TEST(the_answer_to_a_sync_tells_the_others_clock_once),
        TEST(a_clock_was_read_half_way_through_the_trip_and_is_judged_at_once),
        TEST(nodes_of_other_seeds_begin_elsewhere_and_ask_by_other_sequences),
        TEST(alone_it_asks_a_few_seeds_and_later_only_one_that_it_does_not_hear_of),
        TEST(who_leaves_tells_some_of_the_living_once_and_asks_nothing_more),
        TEST(the_hosts_of_a_cluster_are_each_named_once_and_may_be_as_many_as_nodes),
        TEST(a_packet_is_taken_at_each_limit_and_not_beyond),
        TEST(each_call_goes_by_the_time_that_it_is_given),
        TEST(called_late_it_waits_half_an_interval_and_then_ends_all_that_is_over),
        TEST(it_pings_for_several_at_once_and_each_gets_its_own_answer),
        TEST(a_first_confirmation_is_news_like_the_suspicion_and_takes_most_of_its_stretch),
        TEST(an_answer_is_a_packet_at_whichever_byte_its_states_end),
        TEST(an_answer_is_a_packet_at_whichever_byte_its_records_end_and_has_none_that_was_told),
        TEST(there_is_room_for_others_however_many_were_forgotten),
        TEST(a_wall_clock_that_leaps_is_wrong_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_gossip_talk_lives() +
           test_gossip_talk_places();
}
