/* Which rows of users' logs go, and how a round goes on. */
#include "solo.h"

#include "node/core/state.h"
#include "proto/happening.h"
#include "solo_hindrance.h"

#define ROUND_MS (10u * SECOND_MS)
#define ANN user_of("ann")

static void trimming_start(void)
{
    solo.config.trim_first_ms = solo.config.trim_round_ms = ROUND_MS;
    solo_start();
    solo_wait(1);
}

/* Of one event, as an earlier start has left it. 0: it has no time. */
static void row_put(struct id owner, uint64_t sequence, uint64_t folded_ms, struct id conversation,
                    struct id message)
{
    struct writer row = writer_with(KIB);
    writer_u8(&row, USER_LOG_ROW_FORMAT);
    writer_u32(&row, (uint32_t)(folded_ms / 1000));
    writer_u8(&row, HAPPENED_MESSAGE);
    writer_u8(&row, 0);
    writer_id(&row, &conversation);
    writer_id(&row, &message);
    local_put(local_log_key(token_of_partition(PARTITION_USER, &owner), &owner, sequence),
              writer_done(&row));
}

static void user_row_put(struct id user, uint64_t sequence, uint64_t folded_ms)
{
    row_put(user, sequence, folded_ms, conversation_of("club"), id_at(solo.unix_ms, "ben"));
}

static uint64_t trimmed_in_a_round(void)
{
    const uint64_t before = solo_counters().log_rows_trimmed;
    solo_wait(ROUND_MS + ROUND_MS / 10);
    return solo_counters().log_rows_trimmed - before;
}

/* One that has confirmed nothing of this log. */
static void device_put(struct id user, uint8_t column, struct slice value)
{
    const struct cell cell = {.column = column, .value = value};
    assert_peer_asked(
        write_of(PARTITION_USER, user, packed_of(TABLE_POSITION, id_bytes(user), cell)),
        COLUMBA_OK);
}

static void device_link(struct id user)
{
    struct writer seen = writer_with(KIB);
    writer_u64(&seen, solo.unix_ms);
    writer_u64(&seen, 1);
    writer_u8(&seen, 1);
    device_put(user, COLUMN_POSITION_SEEN, writer_done(&seen));
    device_put(user, COLUMN_POSITION_CONFIRMED, TEXT("\1"));
}

static void each_round_goes_through_all_logs_however_long_they_are(void **state)
{
    (void)state;
    trimming_start();
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 1; i <= 600; i++) {
            user_row_put(ANN, i, solo.unix_ms);
        }
        user_row_put(user_of("ben"), 1, solo.unix_ms);
        assert_int_equal(trimmed_in_a_round(), 601);
    }
}

static void a_row_goes_once_though_the_disk_is_slower_than_the_steps(void **state)
{
    (void)state;
    trimming_start();
    for (unsigned i = 1; i <= 600; i++) {
        user_row_put(ANN, i, solo.unix_ms);
    }
    solo.holds_commits = true;
    assert_int_equal(trimmed_in_a_round(), 600);
}

static void rows_stay_while_a_linked_device_may_need_them(void **state)
{
    (void)state;
    trimming_start();
    user_row_put(ANN, 1, solo.unix_ms);
    device_link(ANN);
    assert_int_equal(trimmed_in_a_round(), 0);
    device_put(ANN, COLUMN_POSITION_UNLINKED, u64_bytes(solo.unix_ms));
    solo.failing_read = 2; /* that of the devices */
    assert_int_equal(trimmed_in_a_round(), 0);
    assert_int_equal(trimmed_in_a_round(), 1);
}

static void rows_stay_where_not_all_devices_can_be_read(void **state)
{
    (void)state;
    trimming_start();
    user_row_put(ANN, 1, solo.unix_ms);
    for (unsigned i = 0; i <= PAGE_MAX_ROWS; i++) {
        const struct cell name = {.column = COLUMN_POSITION_NAME, .timestamp = 1};
        solo_post(PEER, write_of(PARTITION_USER, ANN,
                                 packed_of(TABLE_POSITION, id_bytes(id_of_number(i)), name)));
    }
    assert_int_equal(trimmed_in_a_round(), 0);
}

/* Age counts once the clock has been steady for a while. */
static uint64_t settled_start(void)
{
    trimming_start();
    while (!clock_has_settled(solo.core)) {
        solo_wait(ROUND_MS);
    }
    return solo.unix_ms - 2 * solo.config.log_retention_ms;
}

static void a_row_without_a_time_is_as_old_as_the_one_behind_it(void **state)
{
    (void)state;
    const uint64_t long_ago_ms = settled_start();
    const uint64_t times[] = {0, 0, long_ago_ms, 0, solo.unix_ms, long_ago_ms};
    device_link(ANN);
    for (unsigned i = 0; i < COUNT_OF(times); i++) {
        user_row_put(ANN, 1 + i, times[i]);
    }
    assert_int_equal(trimmed_in_a_round(), 3);
}

static void no_row_goes_for_its_age_before_the_clock_has_settled(void **state)
{
    (void)state;
    trimming_start();
    device_link(ANN);
    user_row_put(ANN, 1, solo.unix_ms - 2 * solo.config.log_retention_ms);
    assert_int_equal(trimmed_in_a_round(), 0);
    settled_start();
    trimmed_in_a_round();
    assert_int_equal(solo_counters().log_rows_trimmed, 1);
}

static void a_channels_page_without_a_time_is_as_old_as_its_newest_id(void **state)
{
    (void)state;
    const uint64_t long_ago_ms = settled_start();
    const unsigned page = 256;
    const struct id channel = conversation_of("channel");
    for (unsigned i = 1; i <= 2 * page + 1; i++) {
        row_put(channel, i, 0, channel, id_at(i == page + 5 ? solo.unix_ms : long_ago_ms, "ben"));
    }
    assert_int_equal(trimmed_in_a_round(), page);
}

static void a_step_that_waits_or_finds_no_room_leaves_the_node_its_rest(void **state)
{
    (void)state;
    trimming_start();
    solo.holds_reads = true;
    solo_wait(ROUND_MS + SECOND_MS);
    assert_int_equal(trim_next_due_ms(solo.core), UINT64_MAX);
    solo.holds_reads = false;
    solo_play();

    solo_operations_fill();
    solo_wait(ROUND_MS + SECOND_MS);
    assert_true(trim_next_due_ms(solo.core) > solo.now_ms + SECOND_MS);
    solo_operations_free();
}

/* It was heard then, and has got so far in this host's log of this incarnation. */
static void device_confirms(unsigned device, uint64_t seen_ms, uint16_t host, uint64_t incarnation,
                            uint64_t sequence)
{
    struct writer seen = writer_with(KIB), confirmed = writer_with(KIB);
    writer_u64(&seen, seen_ms);
    writer_u64(&seen, 1);
    writer_u8(&seen, 1);
    writer_u64(&confirmed, 1);
    writer_bytes(&confirmed, id_bytes(solo_host(host)));
    writer_u64(&confirmed, incarnation);
    writer_u64(&confirmed, sequence);
    writer_u32(&confirmed, 0);
    const struct cell cells[] = {
        {.column = COLUMN_POSITION_SEEN, .value = writer_done(&seen)},
        {.column = COLUMN_POSITION_CONFIRMED, .value = writer_done(&confirmed)}};
    for (size_t i = 0; i < COUNT_OF(cells); i++) {
        const struct slice row =
            packed_of(TABLE_POSITION, id_bytes(id_of_number(device)), cells[i]);
        assert_peer_asked(write_of(PARTITION_USER, ANN, row), COLUMBA_OK);
    }
}

static void rows_go_as_far_as_the_slowest_device_has_confirmed_this_very_log(void **state)
{
    (void)state;
    static const struct {
        uint16_t host;
        uint64_t incarnation, sequence;
        unsigned away_percent; /* of the retention */
        unsigned gone;
    } cases[] = {{SELF, 1, 2, 0, 2}, {SELF, 1, 5, 0, 4},   {SELF, 2, 2, 0, 0},
                 {PEER, 1, 2, 0, 0}, {SELF, 1, 2, 124, 2}, {SELF, 1, 2, 126, 4}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        solo_reopen(0, 1);
        settled_start();
        device_confirms(1,
                        solo.unix_ms - solo.config.log_retention_ms / 100 * cases[i].away_percent,
                        cases[i].host, cases[i].incarnation, cases[i].sequence);
        device_confirms(2, solo.unix_ms, SELF, 1, 4);
        for (unsigned sequence = 1; sequence <= 6; sequence++) {
            user_row_put(ANN, sequence, solo.unix_ms);
        }
        assert_int_equal(trimmed_in_a_round(), cases[i].gone);
    }
}

static void what_nobody_confirms_stays_a_quarter_longer_than_the_retention(void **state)
{
    (void)state;
    settled_start();
    device_link(ANN);
    const uint64_t limit_ms = solo.unix_ms - solo.config.log_retention_ms / 4 * 5;
    user_row_put(ANN, 1, limit_ms - SECOND_MS);
    user_row_put(ANN, 2, limit_ms + 2 * ROUND_MS);
    assert_int_equal(trimmed_in_a_round(), 1);
    user_row_put(ANN, 2, 0); /* nor does a last row go whose time is not known */
    assert_int_equal(trimmed_in_a_round(), 0);
}

static void whatever_is_in_the_way_each_row_goes_and_is_counted_once(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = AN_ALLOCATION}; hindrance_next(&it);) {
        solo_reopen(0, 1);
        trimming_start();
        user_row_put(ANN, 1, solo.unix_ms);
        user_row_put(ANN, 2, solo.unix_ms);
        hindrance_lasts(&it, ROUND_MS + 10);
        assert_true(it.kind != BATCH_FULL || !it.has_struck ||
                    solo_counters().log_rows_trimmed == 0);
        solo_wait(2 * ROUND_MS);
        assert_int_equal(solo_counters().log_rows_trimmed, 2);
    }
    user_row_put(ANN, 3, solo.unix_ms);
    solo_disk_breaks();
    solo.reads = 0;
    solo.now_ms += ROUND_MS;
    solo_wait(10);
    assert_int_equal(solo.reads, 0);
    assert_true(core_next_deadline_ms(solo.core) > solo.now_ms); /* or it would spin */
}

static void the_first_round_begins_soon_and_has_a_pause_between_two_users(void **state)
{
    (void)state;
    for (unsigned is_first_sooner = 0; is_first_sooner <= 1; is_first_sooner++) {
        solo.config.trim_first_ms = is_first_sooner ? ROUND_MS : 3 * ROUND_MS;
        solo.config.trim_round_ms = is_first_sooner ? 3 * ROUND_MS : ROUND_MS;
        user_row_put(ANN, 1, solo.unix_ms);
        user_row_put(user_of("ben"), 1, solo.unix_ms);
        solo_start();
        solo_wait(1);
        solo_wait(ROUND_MS + 50);
        assert_int_equal(solo_counters().log_rows_trimmed, 1);
        solo_wait(SECOND_MS);
        assert_in_range(trim_next_due_ms(solo.core) - solo.now_ms,
                        solo.config.trim_round_ms - SECOND_MS, solo.config.trim_round_ms);
    }
}

static void only_a_channels_whole_page_is_as_old_as_its_ids(void **state)
{
    (void)state;
    const uint64_t long_ago_ms = settled_start();
    const struct id old = id_at(long_ago_ms, "ben");
    device_link(ANN);
    for (unsigned i = 1; i <= 300; i++) {
        const struct id channel = id_of_name(ID_CONVERSATION, u64_bytes(i % 8));
        row_put(channel, i, 0, channel, old);
        row_put(ANN, i, 0, channel, old);
        row_put(user_of("news"), i, solo.unix_ms, user_of("news"), old);
    }
    assert_int_equal(trimmed_in_a_round() + trimmed_in_a_round(), 0);
}

static void a_device_that_does_not_count_hides_none_behind_it_and_a_quorum_says_which_there_are(
    void **state)
{
    (void)state;
    solo_reopen(3, 3);
    device_confirms(1, settled_start(), SELF, 1, 1);
    device_confirms(2, solo.unix_ms, SELF, 1, 2);
    levels_set(0, CONSISTENCY_ONE, CONSISTENCY_ONE);
    for (unsigned sequence = 1; sequence <= 3; sequence++) {
        user_row_put(ANN, sequence, solo.unix_ms);
    }
    assert_int_equal(trimmed_in_a_round(), 0);
    solo.peers = peers_alike;
    solo_peer_is(PEER, false);
    assert_int_equal(trimmed_in_a_round() + trimmed_in_a_round(), 2);
}

static void any_event_of_a_row_may_have_the_newest_id_of_a_channels_page(void **state)
{
    (void)state;
    const struct id old = id_at(settled_start(), "ben"), channel = conversation_of("channel");
    struct writer row = writer_with(KIB);
    writer_u8(&row, USER_LOG_ROW_FORMAT);
    writer_u32(&row, 0);
    for (unsigned i = 0; i < 3; i++) {
        writer_u16(&row, HAPPENED_MESSAGE << 8);
        writer_id(&row, &channel);
        writer_bytes(&row, id_bytes(i == 1 ? id_at(solo.unix_ms, "ben") : old));
    }
    for (unsigned i = 1; i <= 300; i++) {
        local_put(local_log_key(token_of_partition(PARTITION_USER, &channel), &channel, i),
                  writer_done(&row));
    }
    assert_int_equal(trimmed_in_a_round(), 0);
}

static void long_rows_go_a_few_a_step_and_all_in_one_round_until_the_disk_breaks(void **state)
{
    (void)state;
    const struct id ann = ANN;
    trimming_start();
    for (unsigned i = 0; i < 10; i++) {
        assert_true(user_log_take(solo.core, &ann, letters(500 * LOG_EVENT_BYTES)));
    }
    solo_wait(ROUND_MS + 10);
    assert_int_equal(solo_counters().log_rows_trimmed, 3);
    solo_wait(SECOND_MS);
    assert_int_equal(solo_counters().log_rows_trimmed, 10);
    user_row_put(ANN, 1, solo.unix_ms);
    solo.holds_reads = true;
    solo_wait(ROUND_MS + SECOND_MS);
    solo_disk_breaks();
    solo.holds_reads = false;
    assert_int_equal(trimmed_in_a_round(), 0);
}

static void behind_a_row_that_stays_comes_the_next_user_however_long_the_devices_rows_are(
    void **state)
{
    (void)state;
    const struct cell name = {
        .column = COLUMN_POSITION_NAME, .timestamp = 1, .value = letters(NAME_MAX_BYTES)};
    trimming_start();
    device_confirms(1, solo.unix_ms, SELF, 1, 2);
    for (unsigned i = 1; i <= 300; i++) {
        user_row_put(ANN, i, solo.unix_ms);
        solo_post(PEER, write_of(PARTITION_USER, ANN,
                                 packed_of(TABLE_POSITION, id_bytes(id_of_number(i)), name)));
    }
    solo.reads = 0;
    assert_int_equal(trimmed_in_a_round(), 2);
    assert_int_equal(solo.reads, 3); /* the rows, the devices, and that nobody follows */
}

static void a_channels_page_is_as_young_as_its_last_row_however_old_the_ids_in_front(void **state)
{
    (void)state;
    const struct id old = id_at(settled_start(), "ben"), channel = conversation_of("channel");
    for (unsigned i = 1; i <= 300; i++) {
        row_put(channel, i, i == 1 ? 0 : solo.unix_ms, channel, old);
    }
    assert_int_equal(trimmed_in_a_round(), 0);
}

/* ---- many users ---- */

static void a_long_round_speeds_up_and_the_next_one_starts_slowly(void **state)
{
    (void)state;
    const unsigned users = 3000;
    solo.config.log_retention_ms = 32 * ROUND_MS;
    trimming_start();
    for (unsigned i = 0; i < users; i++) {
        user_row_put(id_of_name(ID_USER, u64_bytes(i)), 1, solo.unix_ms);
    }
    solo_wait(2 * ROUND_MS);
    assert_in_range(solo_counters().log_rows_trimmed, 100, 120);
    solo_wait(4 * ROUND_MS);
    assert_int_equal(solo_counters().log_rows_trimmed, users);
    for (unsigned i = 0; i < users; i++) {
        user_row_put(id_of_name(ID_USER, u64_bytes(i)), 2, solo.unix_ms);
    }
    assert_in_range(trimmed_in_a_round(), 1, 120);
}

/* Each has two overdue rows, of which one has no time, and a row that a device needs. */
static void overdue_logs_put(unsigned users)
{
    const uint64_t long_ago_ms = settled_start();
    for (unsigned i = 0; i < users; i++) {
        const struct id user = id_of_name(ID_USER, u64_bytes(i));
        device_link(user);
        user_row_put(user, 1, 0);
        user_row_put(user, 2, long_ago_ms);
        user_row_put(user, 3, solo.unix_ms);
    }
}

static void a_late_round_trims_pages_of_users_by_age_and_waits_for_the_disk(void **state)
{
    (void)state;
    const unsigned users = 2000;
    overdue_logs_put(users);
    solo.reads = 0;
    solo.holds_commits = true;
    assert_int_equal(trimmed_in_a_round(), 2);
    solo.holds_commits = false;
    solo_wait(SECOND_MS);
    assert_int_equal(solo_counters().log_rows_trimmed, 2 * users);
    assert_in_range(solo.reads, 1, users / 100);
    assert_false(solo.core->trim.is_late);
}

static void a_late_round_trims_nothing_without_a_quorum(void **state)
{
    (void)state;
    solo_reopen(3, 3);
    overdue_logs_put(10);
    solo.core->trim.is_late = true;
    assert_int_equal(trimmed_in_a_round() + trimmed_in_a_round(), 0);
    solo.peers = peers_alike;
    solo_wait(3 * ROUND_MS);
    assert_int_equal(solo_counters().log_rows_trimmed, 20);
}

static void the_first_round_begins_within_the_ring_and_still_reaches_everybody(void **state)
{
    (void)state;
    const struct id users[] = {ANN, user_of("ben")};
    const uint64_t tokens[] = {token_of_partition(PARTITION_USER, &users[0]),
                               token_of_partition(PARTITION_USER, &users[1])};
    const unsigned later = tokens[1] > tokens[0];
    solo.config.rounds_first_token = tokens[later];
    trimming_start();
    user_row_put(users[1 - later], 1, solo.unix_ms);
    user_row_put(users[later], 1, solo.unix_ms);
    user_row_put(users[later], 2, solo.unix_ms);
    solo_wait(ROUND_MS + 10);
    assert_int_equal(solo_counters().log_rows_trimmed, 2);
    solo_wait(SECOND_MS);
    assert_int_equal(solo_counters().log_rows_trimmed, 3);
}

int test_solo_trim(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_first_round_begins_within_the_ring_and_still_reaches_everybody),
        TEST(each_round_goes_through_all_logs_however_long_they_are),
        TEST(a_row_goes_once_though_the_disk_is_slower_than_the_steps),
        TEST(rows_stay_while_a_linked_device_may_need_them),
        TEST(rows_stay_where_not_all_devices_can_be_read),
        TEST(a_row_without_a_time_is_as_old_as_the_one_behind_it),
        TEST(no_row_goes_for_its_age_before_the_clock_has_settled),
        TEST(a_channels_page_without_a_time_is_as_old_as_its_newest_id),
        TEST(a_step_that_waits_or_finds_no_room_leaves_the_node_its_rest),
        TEST(rows_go_as_far_as_the_slowest_device_has_confirmed_this_very_log),
        TEST(what_nobody_confirms_stays_a_quarter_longer_than_the_retention),
        TEST(whatever_is_in_the_way_each_row_goes_and_is_counted_once),
        TEST(the_first_round_begins_soon_and_has_a_pause_between_two_users),
        TEST(only_a_channels_whole_page_is_as_old_as_its_ids),
        TEST(a_device_that_does_not_count_hides_none_behind_it_and_a_quorum_says_which_there_are),
        TEST(any_event_of_a_row_may_have_the_newest_id_of_a_channels_page),
        TEST(long_rows_go_a_few_a_step_and_all_in_one_round_until_the_disk_breaks),
        TEST(behind_a_row_that_stays_comes_the_next_user_however_long_the_devices_rows_are),
        TEST(a_channels_page_is_as_young_as_its_last_row_however_old_the_ids_in_front),
        TEST(a_long_round_speeds_up_and_the_next_one_starts_slowly),
        TEST(a_late_round_trims_pages_of_users_by_age_and_waits_for_the_disk),
        TEST(a_late_round_trims_nothing_without_a_quorum),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
