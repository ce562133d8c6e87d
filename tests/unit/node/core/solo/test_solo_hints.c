/* What a node that has missed something is sent, and what stays when that goes wrong. */
#include "solo.h"

#include "node/core/state.h"
#include "node/core/task/repair/hint_replay.h"
#include "proto/happening.h"
#include "solo_hindrance.h"
#include "proto/codec.h"
#include "tests/unit/node/core/support/congestion.h"

#define MISSED_MAX 8u

/* By the message's number. */
static struct {
    enum columba_error refusal[MISSED_MAX]; /* the first time */
    unsigned given[MISSED_MAX];
    unsigned count;
} missed;

static const struct message *peer_takes(const struct said *asked)
{
    static struct message answer = {.type = MESSAGE_WRITTEN};
    const struct message *message = &asked->message;
    const bool is_write = message->type == MESSAGE_WRITE;
    const uint8_t number = (is_write ? message->write.partition : message->fanout.message).bytes[0];
    assert_int_equal(is_write ? message->write.topology_version : message->fanout.topology_version,
                     solo.topology->version);
    answer.written.error = missed.given[number]++ == 0 ? missed.refusal[number] : COLUMBA_OK;
    return &answer;
}

static void away_start(unsigned nodes, unsigned factor)
{
    solo_reopen(nodes, factor);
    memset(&missed, 0, sizeof missed);
    solo.peers = peer_takes;
    solo_start();
    solo_peer_is(PEER, false);
}

static struct message *next_write(void)
{
    const struct id numbered = {{(uint8_t)missed.count++}};
    return message_write_of(numbered, id_at(solo.unix_ms, "ann"), "hello");
}

/* A second apart: a write and a fan-out each. */
static void rows_miss(unsigned rows)
{
    while (rows-- > 0) {
        hints_keep(solo.core, PEER, next_write());
        const struct id numbered = {{(uint8_t)missed.count++}};
        hints_keep(solo.core, PEER,
                   fanout_of(user_of("ann"), HAPPENED_MESSAGE, conversation_of("club"), numbered));
        solo_wait(SECOND_MS);
    }
}

/* A digit for each message. */
static void assert_given(const char *times)
{
    char given[MISSED_MAX + 1] = "";
    for (unsigned i = 0; i < missed.count; i++) {
        given[i] = (char)('0' + missed.given[i]);
    }
    assert_string_equal(given, times);
}

static void what_will_never_be_taken_goes_and_all_else_is_sent_again(void **state)
{
    (void)state;
    static const enum columba_error errors[] = {
        ERR_ID_CONFLICT,   ERR_MALFORMED,     ERR_INVALID,
        ERR_TOO_LARGE,     ERR_NOT_SUPPORTED, ERR_NOT_A_REPLICA, /* from here on: not now */
        ERR_OVERLOADED,    ERR_UNAVAILABLE,   ERR_STALE_TOPOLOGY,
        ERR_SHUTTING_DOWN, ERR_DISK_FULL,     ERR_IO,
        ERR_NO_MEMORY,     ERR_STARTING};
    away_start(2, 2);
    for (size_t i = 0; i < COUNT_OF(errors); i++) {
        const bool is_for_good = i < 6;
        const struct core_counters before = solo_counters();
        memset(&missed, 0, sizeof missed);
        missed.refusal[0] = errors[i];
        hints_keep(solo.core, PEER, next_write());
        solo_peer_is(PEER, true);
        solo_wait(4 * HINT_PAUSE_MS);
        assert_given(is_for_good ? "1" : "2");
        assert_int_equal(solo_counters().hints_refused - before.hints_refused, is_for_good);
        assert_int_equal(solo_counters().hints_delivered - before.hints_delivered, !is_for_good);
        assert_int_equal(solo_counters().hint_bytes, 0);
    }
}

static void rows_in_front_of_the_first_that_fails_go_and_the_rest_comes_after_a_pause(void **state)
{
    (void)state;
    struct hinted kept;
    away_start(2, 2);
    const uint64_t first_ms = solo.unix_ms;
    rows_miss(4);
    missed.refusal[5] = missed.refusal[7] = ERR_OVERLOADED;
    solo_peer_is(PEER, true);
    solo_wait(HINT_PAUSE_MS - 1);
    assert_given("11111111");
    core_hinted_get(solo.core, PEER, &kept);
    assert_int_equal(kept.messages, 4);
    assert_in_range(kept.since_ms - first_ms, SECOND_MS, 2 * SECOND_MS);
    solo_wait(10);
    assert_given("11112222");
    solo_start();
    solo_wait(SECOND_MS);
    assert_given("11112222");
}

static void hints_pause(bool are_paused, bool gives_up)
{
    solo_step(&(struct event){.type = EVENT_HINTS, .hints = {are_paused, gives_up}});
}

static void a_row_that_a_pause_interrupts_stays_whole_and_may_be_given_up_meanwhile(void **state)
{
    (void)state;
    for (unsigned gives_up = 0; gives_up <= 1; gives_up++) {
        away_start(2, 2);
        solo.config.hint_bytes_per_s = 100; /* about a message a second */
        solo_start();
        solo_peer_is(PEER, false);
        rows_miss(2);
        solo_peer_is(PEER, true);
        solo_wait(500);
        hints_pause(true, false);
        solo_wait(10 * SECOND_MS);
        assert_given("1000");
        assert_int_equal(solo_counters().hints, 4);
        hints_pause(gives_up, gives_up);
        solo_wait(10 * SECOND_MS);
        solo_start();
        solo_wait(10 * SECOND_MS);
        assert_given(gives_up ? "1000" : "2111");
    }
}

static void a_large_hint_takes_its_time_too(void **state)
{
    (void)state;
    away_start(2, 2);
    solo.config.hint_bytes_per_s = 20000;
    solo_start();
    hints_keep(
        solo.core, PEER,
        message_write_of(id_of_number(0), id_at(1, "ann"), (const char *)letters(20000).data));
    missed.count++;
    hints_keep(solo.core, PEER, next_write());
    solo_wait(HINT_PAUSE_MS + 900);
    assert_given("10");
    solo_wait(200);
    assert_given("11");
}

static void replay_slows_down_while_clients_are_delayed(void **state)
{
    (void)state;
    away_start(2, 2);
    solo.config.hint_bytes_per_s = 20000;
    solo_start();
    hints_keep(
        solo.core, PEER,
        message_write_of(id_of_number(0), id_at(1, "ann"), (const char *)letters(20000).data));
    missed.count++;
    hints_keep(solo.core, PEER, next_write());
    solo_play();
    congestion_set(solo.core, 2);
    solo_wait(HINT_PAUSE_MS + 3900);
    assert_given("10");
    solo_wait(300);
    assert_given("11");
}

static void whatever_allocation_or_read_fails_all_is_given_in_the_end(void **state)
{
    (void)state;
    unsigned *const failing[] = {&solo.failing_allocation, &solo.failing_read};
    for (size_t i = 0; i < COUNT_OF(failing); i++) {
        for (unsigned at = 1; *failing[i] == 0; at++) {
            away_start(2, 2);
            rows_miss(2);
            solo_peer_is(PEER, true);
            *failing[i] = at;
            solo_wait(3 * SECOND_MS);
            for (unsigned number = 0; number < missed.count; number++) {
                assert_in_range(missed.given[number], 1, 2);
            }
            assert_int_equal(solo_counters().hints + solo_counters().hints_unreadable, 0);
            assert_int_equal(hint_replay_next_due_ms(solo.core), UINT64_MAX);
        }
    }
}

static void of_a_fan_out_those_users_are_left_that_are_the_nodes_own(void **state)
{
    (void)state;
    away_start(2, 1);
    struct id users[7];
    for (unsigned i = 0; i < COUNT_OF(users); i++) {
        users[i] = id_placed(PARTITION_USER, i % 2 == 1, i);
    }
    id_keyspace_set(&users[6], 1 + TOKEN_STRETCHES); /* which is not there any more */
    struct message *fanout = fanout_of(users[1], HAPPENED_MESSAGE, users[0], id_of_number(1));
    hints_keep(solo.core, PEER, fanout);
    fanout->fanout.users = users;
    fanout->fanout.user_count = COUNT_OF(users);
    fanout->fanout.mentioned_count = 4;
    hints_keep(solo.core, PEER, fanout);
    solo_peer_is(PEER, true);
    solo_wait(SECOND_MS);
    assert_int_equal(solo_sent_count(MESSAGE_FANOUT), 1);
    const struct message_fanout *sent = &solo_sent(MESSAGE_FANOUT)->message.fanout;
    assert_int_equal(sent->user_count, 3);
    assert_int_equal(sent->mentioned_count, 2);
    for (unsigned i = 0; i < 3; i++) {
        assert_id_equal(sent->users[i], users[2 * i]);
    }
}

static void frame_add(struct writer *row, const struct message *message)
{
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(message, &encoding), COLUMBA_OK);
    codec_encode(&encoding, 0, 0, row->at);
    row->at += FRAME_HEADER_BYTES + encoding.payload_bytes;
}

static void what_is_no_message_costs_the_rest_of_its_row_and_is_counted_once(void **state)
{
    (void)state;
    enum { EMPTY, HEADER_CUT, PAYLOAD_CUT, NO_HEADER, NO_WRITE, DAMAGES };
    for (unsigned damage = 0; damage < DAMAGES; damage++) {
        away_start(2, 2);
        const struct id host = solo_host(PEER);
        struct writer row = writer_with(KIB);
        writer_u8(&row, HINT_ROW_FORMAT);
        writer_u64(&row, solo.unix_ms);
        frame_add(&row, next_write());
        uint8_t *second = row.at;
        frame_add(&row, MESSAGE(LISTENING, .listening.user = host));
        frame_add(&row, next_write());
        memset(second, 0xff, damage == NO_HEADER ? FRAME_HEADER_BYTES : 0);
        uint8_t *const ends[DAMAGES] = {row.begin + HINT_ROW_HEADER_BYTES, second + 1,
                                        second + FRAME_HEADER_BYTES + 1, row.at, row.at};
        row.at = ends[damage];
        local_put(local_hint_key(&host, 1), writer_done(&row));
        rows_miss(1);
        solo_start();
        solo_wait(100);
        assert_given(damage == EMPTY ? "0011" : "1011");
        assert_int_equal(solo_counters().hints_unreadable, damage != EMPTY);
        assert_int_equal(local_rows(local_hint_key(&host, 0), local_hint_key(&host, UINT64_MAX)),
                         0);
    }
}

static void whatever_is_in_the_way_what_is_given_up_goes_and_what_came_since_is_given(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = A_READ, .at_max = 3}; hindrance_next(&it);) {
        away_start(2, 2);
        const struct id host = solo_host(PEER);
        rows_miss(2);
        hints_pause(false, true);
        hints_keep(solo.core, PEER, next_write());
        solo_peer_is(PEER, true);
        hindrance_lasts(&it, SECOND_MS);
        solo_wait(5 * SECOND_MS);
        assert_given("00001");
        assert_int_equal(local_rows(local_hint_key(&host, 0), local_hint_key(&host, UINT64_MAX)),
                         0);
    }
}

static void so_many_nodes_are_given_theirs_at_once_and_the_next_when_one_is_through(void **state)
{
    (void)state;
    const uint16_t nodes = HINT_REPLAYS_MAX + 3;
    away_start(nodes, nodes);
    solo.peers = NULL;
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .alive = true}});
    for (uint16_t node = PEER; node < nodes; node++) {
        hints_keep(solo.core, node, next_write());
    }
    solo_wait(HINT_PAUSE_MS + solo.config.write_timeout_ms - 10);
    assert_int_equal(solo_sent_count(MESSAGE_WRITE), HINT_REPLAYS_MAX);
    solo_wait(20);
    assert_int_equal(solo_sent_count(MESSAGE_WRITE), HINT_REPLAYS_MAX + 1);
    assert_int_equal(solo_sent(MESSAGE_WRITE)->to, nodes - 1);
}

static void failures_are_forgotten_with_a_success_and_a_node_whose_disk_broke_gives_nothing(
    void **state)
{
    (void)state;
    away_start(2, 2);
    solo_peer_is(PEER, true);
    for (unsigned i = 0; i < 3; i++) {
        missed.refusal[i] = ERR_OVERLOADED;
        hints_keep(solo.core, PEER, next_write());
        solo_wait(2 * HINT_PAUSE_MS + 10);
        assert_int_equal(missed.given[i], 2);
        solo_wait(2 * HINT_PAUSE_MS);
    }
    hints_keep(solo.core, PEER, next_write());
    solo_play();
    solo_disk_breaks();
    solo_wait(HINT_PAUSE_MS + 10);
    assert_given("2220");
    assert_true(core_next_deadline_ms(solo.core) > solo.now_ms); /* or it would spin */
}

static void hints_are_outlived_row_by_row_and_only_by_a_clock_that_has_settled(void **state)
{
    (void)state;
    away_start(2, 2);
    solo.config.hint_life_ms = 10 * CLOCK_SETTLES_MS;
    solo_start();
    solo_peer_is(PEER, false);
    rows_miss(2);
    solo.unix_ms += solo.config.hint_life_ms;
    solo_wait(1);
    rows_miss(1);
    solo_peer_is(PEER, true);
    solo_wait(CLOCK_SETTLES_MS / 2);
    assert_true(solo_counters().hints == 6 && solo_counters().hints_dropped == 0);
    solo_wait(CLOCK_SETTLES_MS);
    assert_given("000011");
    assert_true(solo_counters().hints == 0 && solo_counters().hints_dropped == 4);
}

static void what_is_kept_stays_counted_while_older_ones_are_given_up_or_the_disk_is_slow(
    void **state)
{
    (void)state;
    away_start(2, 2);
    rows_miss(2);
    hints_pause(false, true);
    hints_keep(solo.core, PEER, next_write());
    solo_play();
    const uint64_t bytes = solo_counters().hint_bytes;
    solo_wait(2 * SECOND_MS);
    assert_true(bytes > 0 && solo_counters().hint_bytes == bytes);

    away_start(2, 2);
    solo_peer_is(PEER, true);
    hints_keep(solo.core, PEER, next_write());
    solo.holds_commits = true;
    hints_batch_close(solo.core);
    solo_wait(2 * SECOND_MS);
    solo.holds_commits = false;
    assert_int_equal(solo_counters().hints, 1);
    solo_wait(2 * SECOND_MS);
    assert_given("1");
}

static void hints_go_when_a_node_that_lives_is_connected_again(void **state)
{
    (void)state;
    away_start(2, 2);
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .alive = true}});
    rows_miss(1);
    solo_peer_is(PEER, true);
    solo_wait(1);
    assert_given("11");
}

static void a_write_is_given_if_its_partition_of_its_own_kind_is_the_nodes(void **state)
{
    (void)state;
    away_start(2, 1);
    solo.peers = NULL;
    for (unsigned i = 0; i < 20; i++) {
        hints_keep(solo.core, PEER,
                   write_of(PARTITION_USER, id_placed(PARTITION_USER, i >= 15, i), TEXT("rows")));
    }
    solo_peer_is(PEER, true);
    solo_wait(SECOND_MS);
    assert_int_equal(solo_sent_count(MESSAGE_WRITE), 15);
    solo_peer_is(PEER, false);
}

static void each_byte_of_a_frame_takes_its_time_whatever_is_heard_of_the_node_meanwhile(
    void **state)
{
    (void)state;
    away_start(2, 2);
    solo.core->config.hint_bytes_per_s = 1000;
    rows_miss(1);
    solo_peer_is(PEER, true);
    solo_wait(1);
    solo_peer_is(PEER, false);
    solo_peer_is(PEER, true);
    solo_wait(FRAME_HEADER_BYTES + solo_sent(MESSAGE_WRITE)->bytes.size - HINT_BURST_MS - 1);
    assert_given("10");
    solo_wait(HINT_BURST_MS + 1);
    assert_given("11");
}

static void a_pause_after_a_refusal_is_not_cut_short_by_the_word_that_the_node_is_still_there(
    void **state)
{
    (void)state;
    away_start(2, 2);
    rows_miss(1);
    missed.refusal[0] = ERR_OVERLOADED;
    for (unsigned i = 0; i < 2; i++) {
        solo_peer_is(PEER, true);
        solo_wait(10);
        assert_given("11");
    }
}

static void another_is_missed(const struct read_query *query)
{
    (void)query;
    solo.before_read = NULL;
    hints_keep(solo.core, PEER, next_write());
    hints_batch_close(solo.core);
}

static void a_hint_that_comes_while_the_last_page_is_found_empty_is_given_too(void **state)
{
    (void)state;
    away_start(2, 2);
    rows_miss(1);
    solo_peer_is(PEER, true);
    solo_wait(1);
    solo.before_read = another_is_missed;
    solo_wait(3 * SECOND_MS);
    assert_given("111");
}

static void a_hint_is_given_to_the_last_moment_of_its_life(void **state)
{
    (void)state;
    for (unsigned over = 0; over <= 1; over++) {
        away_start(2, 2);
        solo.core->config.hint_life_ms = SECOND_MS + 1 - over;
        rows_miss(1);
        solo_peer_is(PEER, true);
        solo_wait(1);
        assert_given(over ? "00" : "11");
    }
}

static void nothing_is_given_of_a_keyspace_that_was_dropped(void **state)
{
    (void)state;
    away_start(2, 2);
    struct message *write = next_write();
    id_keyspace_set(&write->write.partition, 1 + TOKEN_STRETCHES);
    hints_keep(solo.core, PEER, write);
    rows_miss(1);
    solo_peer_is(PEER, true);
    solo_wait(SECOND_MS);
    assert_given("011");
}

static void what_is_given_up_goes_a_page_at_a_time(void **state)
{
    (void)state;
    away_start(2, 2);
    rows_miss(4);
    solo.rows_read = 0;
    hints_pause(false, true);
    solo_wait(2 * SECOND_MS);
    assert_int_equal(solo.rows_read, 4);
}

static void operations_run_out(const struct read_query *query)
{
    solo_operations_fill();
    assert_true(query->limit_bytes < 2 * HINT_ROW_MAX_BYTES); /* the page is held in memory */
}

static void hints_leave_the_last_operations_to_replicas(void **state)
{
    (void)state;
    away_start(2, 2);
    rows_miss(1);
    solo.before_read = operations_run_out;
    solo_peer_is(PEER, true);
    solo_wait(10);
    assert_given("00");
    solo_operations_free();
}

int test_solo_hints(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_will_never_be_taken_goes_and_all_else_is_sent_again),
        TEST(rows_in_front_of_the_first_that_fails_go_and_the_rest_comes_after_a_pause),
        TEST(a_row_that_a_pause_interrupts_stays_whole_and_may_be_given_up_meanwhile),
        TEST(a_large_hint_takes_its_time_too),
        TEST(replay_slows_down_while_clients_are_delayed),
        TEST(whatever_allocation_or_read_fails_all_is_given_in_the_end),
        TEST(of_a_fan_out_those_users_are_left_that_are_the_nodes_own),
        TEST(what_is_no_message_costs_the_rest_of_its_row_and_is_counted_once),
        TEST(whatever_is_in_the_way_what_is_given_up_goes_and_what_came_since_is_given),
        TEST(so_many_nodes_are_given_theirs_at_once_and_the_next_when_one_is_through),
        TEST(failures_are_forgotten_with_a_success_and_a_node_whose_disk_broke_gives_nothing),
        TEST(hints_are_outlived_row_by_row_and_only_by_a_clock_that_has_settled),
        TEST(what_is_kept_stays_counted_while_older_ones_are_given_up_or_the_disk_is_slow),
        TEST(hints_go_when_a_node_that_lives_is_connected_again),
        TEST(a_write_is_given_if_its_partition_of_its_own_kind_is_the_nodes),
        TEST(each_byte_of_a_frame_takes_its_time_whatever_is_heard_of_the_node_meanwhile),
        TEST(a_pause_after_a_refusal_is_not_cut_short_by_the_word_that_the_node_is_still_there),
        TEST(a_hint_that_comes_while_the_last_page_is_found_empty_is_given_too),
        TEST(a_hint_is_given_to_the_last_moment_of_its_life),
        TEST(nothing_is_given_of_a_keyspace_that_was_dropped),
        TEST(what_is_given_up_goes_a_page_at_a_time),
        TEST(hints_leave_the_last_operations_to_replicas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
