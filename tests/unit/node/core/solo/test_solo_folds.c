/*
 * What a fold makes of events, and logs that are large or are written to while they are read.
 */
#include "solo.h"

#include "node/core/state.h"
#include "node/core/replica/log/fold.h"
#include "node/core/replica/log/log_recovery.h"
#include "node/core/replica/log/log_rows.h"
#include "node/store/row/activity.h"
#include "proto/act.h"
#include "proto/happening.h"
#include "solo_hindrance.h"

#define ANN user_of("ann")
#define CLUB conversation_of("club")

static struct id user_at(unsigned number)
{
    return id_of_name(ID_USER, u64_bytes(number));
}

static void cell_write(struct id user, const struct log_event *event, uint8_t column,
                       uint64_t stamp, struct slice value)
{
    const struct cell cell = {.column = column, .timestamp = stamp, .value = value};
    solo_post(PEER, write_of(PARTITION_USER, user,
                             packed_of(TABLE_INBOX, id_bytes(event->conversation), cell)));
}

static void act_write(struct id user, const struct log_event *event, uint8_t membership)
{
    const uint64_t version = act_version_of_id(&event->message);
    const struct id key[2] = {event->conversation};
    const struct cell followed = {.column = COLUMN_FOLLOWED_MEMBERSHIP,
                                  .timestamp = version,
                                  .value = slice_of(&membership, 1)};
    cell_write(user, event, COLUMN_INBOX_MEMBERSHIP, version, followed.value);
    if ((event->flags & EVENT_OF_CHANNEL) == 0) {
        return;
    }
    solo_post(PEER, write_of(PARTITION_USER, user,
                             packed_of(TABLE_FOLLOWED, slice_of(key, sizeof key), followed)));
    if (membership != INBOX_HAS_LEFT) {
        cell_write(user, event, COLUMN_INBOX_FLAGS, version,
                   slice_of(&(uint8_t){INBOX_FLAG_CHANNEL}, 1));
    }
}

/* What the event means, said cell by cell. */
static void meaning_write(struct id user, const struct log_event *event)
{
    const struct slice id = id_bytes(event->message);
    const bool is_unread = event->kind == HAPPENED_MESSAGE && (event->flags & EVENT_IS_OWN) == 0;
    if (event->kind == HAPPENED_MESSAGE) {
        cell_write(user, event, COLUMN_INBOX_LAST, 0, id);
    } else if (event->kind == HAPPENED_DELETION || event->kind == HAPPENED_HIDING) {
        cell_write(user, event, COLUMN_INBOX_DELETED, 0, id);
    } else if (event->kind != HAPPENED_CHANGE) {
        act_write(user, event,
                  event->kind == HAPPENED_LEFT     ? INBOX_HAS_LEFT
                  : event->kind == HAPPENED_JOINED ? INBOX_IS_IN
                                                   : INBOX_WAS_IN);
    }
    if (is_unread) {
        cell_write(user, event, COLUMN_INBOX_UNREAD, 0, id);
    }
    if (is_unread && (event->flags & EVENT_MENTIONS) != 0) {
        cell_write(user, event, COLUMN_INBOX_MENTIONED, 0, id);
    }
    if (is_unread && event->lifetime_s > 0) {
        cell_write(user, event, COLUMN_INBOX_LIVES, 0,
                   id_bytes(inbox_life_of(&event->message, event->lifetime_s)));
    }
}

static struct slice rows_of(struct id user)
{
    return peer_asks(MESSAGE(READ, .read = {0, PARTITION_USER, user, TABLE_INBOX, TABLE_RECENT,
                                            .limit_rows = PAGE_MAX_ROWS,
                                            .limit_bytes = PAGE_MAX_BYTES, .flags = READ_FOLD}))
        ->rows.packed;
}

struct story {
    unsigned events, conversations, first_kind, kinds;
};

/* One user gets the events, and the next one their meanings. Every other conversation is a channel.
 */
static void story_tell(const struct story *story, unsigned number)
{
    const uint8_t kinds[] = {HAPPENED_MESSAGE, HAPPENED_DELETION, HAPPENED_HIDING, HAPPENED_CHANGE,
                             HAPPENED_JOINED,  HAPPENED_LEFT,     HAPPENED_CHANNEL};
    const struct id user = user_at(number);
    struct random random = {story->events};
    for (unsigned i = 0; i < story->events; i++) {
        const unsigned conversation = random_below(&random, story->conversations);
        const bool is_plain = story->kinds > 1 && i % 3 == 0;
        const struct log_event event = {
            .conversation = id_of_number(1 + conversation),
            .message = message_id_make(solo.unix_ms - (story->kinds == 1 ? i / 2 : i) * 37 % 1009,
                                       1, &(struct id){{(uint8_t)i}}),
            .lifetime_s = is_plain ? 0 : 100000 + i,
            .kind =
                kinds[story->first_kind + random_below(&random, story->kinds - conversation % 2)],
            .flags = (uint8_t)((conversation % 2 == 0 ? EVENT_OF_CHANNEL : 0) |
                               (story->kinds > 1 ? random_below(&random, 3) : EVENT_MENTIONS))};
        assert_non_null(user_log_append(solo.core, &user, &event, false));
        meaning_write(user_at(number + 1), &event);
    }
    solo_play();
}

static void an_inbox_has_what_each_event_means_however_many_are_folded_at_once(void **state)
{
    (void)state;
    const struct story stories[] = {{90, 4, 0, 7},
                                    {FOLD_EVENTS_MAX + 90, 1, 0, 7},
                                    {MENTION_IDS_MAX + 1, 1, 0, 1},
                                    {MENTION_IDS_MAX + 1, 1, 1, 2},
                                    {600, 300, 0, 2}};
    for (unsigned i = 0; i < COUNT_OF(stories); i++) {
        story_tell(&stories[i], 2 * i);
        solo_start();
        assert_true(rows_of(user_at(2 * i)).size > 0);
        assert_bytes_equal(rows_of(user_at(2 * i)), rows_of(user_at(2 * i + 1)));
    }
}

static void whatever_allocation_fails_in_a_fold_the_next_one_makes_up_for_it(void **state)
{
    (void)state;
    for (unsigned at = 1, left = 0; left == 0; at++) {
        story_tell(&(struct story){30, 2, 0, 7}, 2 * at);
        solo.failing_allocation = at;
        solo_step(&(struct event){.type = EVENT_FOLD});
        left = solo.failing_allocation;
        solo.failing_allocation = 0;
        assert_bytes_equal(rows_of(user_at(2 * at)), rows_of(user_at(2 * at + 1)));
    }
}

static void whatever_allocation_fails_an_inbox_row_comes_with_its_place_or_not_at_all(void **state)
{
    (void)state;
    const struct log_event event = {.conversation = CLUB};
    cell_write(ANN, &event, COLUMN_INBOX_LAST, 0, id_bytes(id_of_number(1)));
    for (unsigned at = 1, left = 0; left == 0; at++) {
        solo.failing_allocation = at;
        cell_write(user_at(at), &event, COLUMN_INBOX_LAST, 0, id_bytes(id_of_number(1)));
        left = solo.failing_allocation;
        solo.failing_allocation = 0;
        solo_play();
        assert_bytes_equal(rows_of(user_at(at)), left > 0 ? rows_of(ANN) : NOTHING);
    }
}

static void users_are_told(unsigned first, unsigned count)
{
    struct writer users = writer_with(count * ID_BYTES);
    for (unsigned i = 0; i < count; i++) {
        writer_bytes(&users, id_bytes(user_at(first + i)));
    }
    struct message *fanout = fanout_of(ANN, HAPPENED_ACT, CLUB, CLUB);
    fanout->fanout.users = (const void *)users.begin;
    fanout->fanout.user_count = count;
    solo_post(PEER, fanout);
}

static void a_message_to_more_users_than_a_row_holds_is_in_each_log_after_a_start_with_less_room(
    void **state)
{
    (void)state;
    const unsigned count = 2 * ARRIVAL_ROW_EVENTS_MAX + 500;
    solo.config.log_events_max = 32 * ARRIVAL_ROW_EVENTS_MAX;
    solo_start();
    users_are_told(0, 300);
    solo_play();
    solo.puts = 0;
    users_are_told(300, count - 300);
    solo_play();
    assert_int_equal(solo.puts, 3);
    solo.config.log_events_max = 2 * ARRIVAL_ROW_EVENTS_MAX;
    solo_start();
    users_are_told(count, 1);
    solo_wait(SECOND_MS);
    assert_int_equal(solo_counters().folds, count);
    assert_int_equal(core_unfolded(solo.core), 1); /* what came since has time */
    assert_int_equal(local_rows(local_sequence_key(LOCAL_ARRIVAL, 0),
                                local_sequence_key(LOCAL_ARRIVAL, UINT64_MAX)),
                     1);
}

static void nothing_is_folded_unasked_before_all_is_read_back_and_then_all_who_wait_are_served(
    void **state)
{
    (void)state;
    uint64_t asked[3];
    solo.config.log_events_max *= 4;
    solo_start();
    for (unsigned i = 0; i <= PAGE_MAX_ROWS; i++) {
        users_are_told(i, 1);
        solo_play();
    }
    solo.failing_read = 4; /* the second page */
    solo_start();
    solo_step(&(struct event){.type = EVENT_FOLD});
    solo_step(&(struct event){.type = EVENT_TICK});
    assert_int_equal(core_unfolded(solo.core), PAGE_MAX_ROWS);
    assert_int_equal(log_recovered_due_ms(solo.core), UINT64_MAX);
    for (unsigned i = 0; i < COUNT_OF(asked); i++) {
        asked[i] = solo_post(PEER, MESSAGE(LOG_READ, .log_read.user = user_at(PAGE_MAX_ROWS - i)));
    }
    solo_play();
    for (unsigned i = 0; i < COUNT_OF(asked); i++) {
        assert_true(error_of(solo_answer(asked[i])) == COLUMBA_OK &&
                    solo_answer(asked[i])->log.packed.size > 0);
    }
}

static void equally_busy_users_are_not_all_folded_at_once(void **state)
{
    (void)state;
    enum { USERS = 1000, GROUP = 100, ROUNDS = 150 };
    solo.config.log_events_max = 1U << 16;
    solo_start();
    for (unsigned round = 0; round < ROUNDS; round++) {
        const uint64_t before = solo_counters().folds;
        for (unsigned first = 0; first < USERS; first += GROUP) {
            users_are_told(first, GROUP);
            solo_play();
        }
        assert_in_range(solo_counters().folds - before, 0, USERS / 4);
    }
    assert_int_equal(solo_counters().log_events, USERS * ROUNDS);
    assert_in_range(solo_counters().folds, 2 * USERS, 3 * USERS);
}

/* ---- for one that has lost its data ---- */

static struct message *loss_of(bool is_comparison)
{
    return message_kept(is_comparison ? MESSAGE(COMPARE, .compare = {0, u64_bytes(1), u64_bytes(2),
                                                                     .hash_key = 1, .lost = 7})
                                      : MESSAGE(LOGS_READ, .logs_read = {0, 1, 2, .lost = 7}));
}

static void another_is_told(void)
{
    users_are_told(1000, 1);
}

static void each_that_has_lost_its_data_has_folded_what_came_before_it_asked_and_no_more(
    void **state)
{
    (void)state;
    for (unsigned is_comparison = 0; is_comparison <= 1; is_comparison++) {
        solo_reopen(3, 3);
        solo_start();
        users_are_told(0, 300);
        solo.while_committing = another_is_told;
        for (uint16_t node = PEER; node < 3; node++) {
            const uint64_t asked = solo_post(node, loss_of(is_comparison));
            solo_play();
            assert_int_equal(error_of(solo_answer(asked)), COLUMBA_OK);
            assert_int_equal(core_unfolded(solo.core), node == PEER);
        }
    }
}

static void a_fold_whose_last_commit_fails_counts_for_nobody(void **state)
{
    (void)state;
    users_are_told(0, 1);
    solo.commits_fail = true;
    const uint64_t asked = solo_post(PEER, MESSAGE(LOG_READ, .log_read.user = user_at(0)));
    assert_peer_asked(loss_of(true), ERR_IO);
    assert_int_equal(error_of(solo_answer(asked)), ERR_SHUTTING_DOWN);
    solo.commits_fail = false;
    assert_peer_asked(loss_of(true), ERR_OVERLOADED);
}

/* ---- pages ---- */

static void row_comes(unsigned events)
{
    const struct id ann = ANN;
    assert_true(user_log_take(
        solo.core, &ann,
        slice_of(writer_with(events * LOG_EVENT_BYTES).begin, events * LOG_EVENT_BYTES)));
}

static unsigned rows_in(const struct message *answer)
{
    unsigned count = 0;
    assert_true(log_rows_are_valid(answer->log.packed, 0, answer->log.up_to));
    for (struct reader rows = reader_of(answer->log.packed); reader_left(&rows) > 0; count++) {
        reader_u64(&rows);
        reader_sized(&rows);
    }
    return count;
}

static void a_page_of_a_log_has_so_many_bytes_and_nothing_that_came_after_the_question(void **state)
{
    (void)state;
    const struct message *read = MESSAGE(LOG_READ, .log_read.user = ANN);
    row_comes(200);
    const uint64_t asked = solo_post(PEER, read);
    for (unsigned i = 0; i < 9; i++) {
        row_comes(200);
    }
    solo_play();
    assert_int_equal(rows_in(solo_answer(asked)), 1);
    assert_true(rows_in(peer_asks(read)) == 4 && peer_asks(read)->log.more);
}

static void since_any_second_a_log_has_just_the_rows_that_came_since(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 290; i++) {
        row_comes(1);
        solo_wait(SECOND_MS);
    }
    for (unsigned seconds = 0; seconds < 30; seconds++) {
        assert_int_equal(
            rows_in(peer_asks(
                MESSAGE(LOG_READ, .log_read = {.user = ANN,
                                               .since_ms = solo.unix_ms - seconds * SECOND_MS}))),
            seconds);
    }
}

static void each_user_of_a_large_fan_out_has_its_event_once_though_some_were_folded_early(
    void **state)
{
    (void)state;
    struct id users[300];
    for (unsigned i = 0; i < COUNT_OF(users); i++) {
        users[i] = user_at(i);
    }
    solo_post(PEER,
              MESSAGE(FANOUT, .fanout = {0, CLUB, ANN, ANN, HAPPENED_ACT, users, COUNT_OF(users),
                                         .mentioned_count = 280, .subjects = users + 10,
                                         .subject_count = 290, .subject_kind = HAPPENED_LEFT}));
    for (unsigned i = 256; i < COUNT_OF(users); i += 1 + i % 3) {
        assert_int_equal(fold_user(solo.core, &users[i]), FOLD_GATHERED);
    }
    solo_play();
    solo_start();
    for (unsigned i = 0; i < COUNT_OF(users); i++) {
        struct log_rows_reader reader;
        struct log_rows_event event;
        log_rows_begin(&reader,
                       peer_asks(MESSAGE(LOG_READ, .log_read.user = users[i]))->log.packed);
        assert_true(log_rows_next(&reader, &event));
        assert_int_equal(event.kind, i < 10 ? HAPPENED_ACT : HAPPENED_LEFT);
        assert_int_equal(event.flags, i < 280 ? EVENT_MENTIONS : 0);
        assert_false(log_rows_next(&reader, &event));
    }
}

static void a_node_whose_disk_broke_reads_nothing_back(void **state)
{
    (void)state;
    users_are_told(0, 1);
    solo_play();
    solo.holds_reads = true;
    solo_start();
    solo_disk_breaks();
    solo.holds_reads = false;
    solo_play();
    assert_int_equal(core_unfolded(solo.core), 0);
}

static void a_clearing_waits_for_logs_that_cannot_be_read_back(void **state)
{
    (void)state;
    users_are_told(0, 1);
    solo_play();
    solo.reads_fail = true;
    solo_start();
    core_settle(solo.core);
    solo_wait(40 * SECOND_MS);
    assert_true(!core_has_settled(solo.core) && core_in_flight(solo.core) == 0);
    solo.reads_fail = false;
    solo_wait(2 * SECOND_MS);
    assert_true(core_has_settled(solo.core) && solo_counters().folds == 1);
}

static void a_fan_out_of_two_rows_is_acknowledged_only_if_there_was_memory_for_the_first(
    void **state)
{
    (void)state;
    for (unsigned at = 1, left = 0; left == 0; at++) {
        solo_reopen(0, 1);
        solo.config.log_events_max = LOG_EVENTS_MIN;
        solo_start();
        solo.failing_allocation = at;
        users_are_told(0, LOG_EVENTS_MIN / 8 + 1);
        left = solo.failing_allocation;
        solo.failing_allocation = 0;
        solo_play();
        assert_int_equal(error_of(&solo.said[0]->message), left > 0 ? COLUMBA_OK : ERR_NO_MEMORY);
        solo_start();
        assert_int_equal(core_unfolded(solo.core), LOG_EVENTS_MIN / 8 + (left > 0));
    }
}

static void rows_of_a_log_that_are_cut_anywhere_are_none(void **state)
{
    (void)state;
    row_comes(1);
    row_comes(1);
    const struct slice rows = peer_asks(MESSAGE(LOG_READ, .log_read.user = ANN))->log.packed;
    for (size_t size = 0; size <= rows.size; size++) {
        assert_int_equal(log_rows_are_valid(slice_of(rows.data, size), 0, UINT64_MAX),
                         size % (rows.size / 2) == 0);
    }
}

static void messages_whose_ids_differ_only_by_their_senders_are_unread_whichever_lives_longer(
    void **state)
{
    (void)state;
    const char *const senders[] = {"ben", "cy", "dan"};
    const struct id club = conversation_make("club", "ann", "ben", "cy", "dan", NULL);
    for (unsigned round = 0; round < COUNT_OF(senders); round++) {
        solo_wait(1);
        for (unsigned i = 0; i < COUNT_OF(senders); i++) {
            const struct id sender = user_of(senders[i]);
            const struct content content = {.sender = TEXT(senders[i]),
                                            .lifetime_s = i == round ? 100 : 200};
            assert_asked(
                MESSAGE(SEND, .send = {.conversation = club,
                                       .message = message_id_make(solo.unix_ms, 1, &sender),
                                       .content = content_of(content)}),
                COLUMBA_OK);
        }
    }
    const struct message *answer = ask(MESSAGE(INBOX_READ, .inbox_read.user = ANN));
    assert_int_equal(error_of(answer), COLUMBA_OK);
    assert_int_equal(answer->inbox.rows[0].unread, 9);
}

static void a_page_of_an_inbox_lacks_no_row_where_those_of_its_places_are_too_long_for_one_read(
    void **state)
{
    (void)state;
    struct writer ids = writer_with(UNREAD_IDS_MAX * ID_BYTES);
    for (unsigned i = 1; i <= UNREAD_IDS_MAX; i++) {
        writer_u64(&ids, 0);
        writer_u64(&ids, i);
    }
    for (unsigned i = 1; i <= 8; i++) {
        const struct log_event event = {.conversation = id_of_number(i)};
        cell_write(ANN, &event, COLUMN_INBOX_LAST, 0, id_bytes(id_of_number(UNREAD_IDS_MAX + i)));
        cell_write(ANN, &event, i <= 2 ? COLUMN_INBOX_PINNED : COLUMN_INBOX_UNREAD, i <= 2,
                   i <= 2 ? TEXT("\1") : writer_done(&ids));
    }
    solo_play();
    const struct message_inbox *page =
        &ask(MESSAGE(INBOX_READ, .inbox_read = {ANN, .limit = 1, .list = ACTIVITY_PINNED}))->inbox;
    assert_true(page->row_count == 1 && page->more);
    assert_id_equal(page->rows[0].conversation, id_of_number(2));
}

int test_solo_folds(void)
{
    const struct CMUnitTest tests[] = {
        TEST(equally_busy_users_are_not_all_folded_at_once),
        TEST(an_inbox_has_what_each_event_means_however_many_are_folded_at_once),
        TEST(whatever_allocation_fails_in_a_fold_the_next_one_makes_up_for_it),
        TEST(whatever_allocation_fails_an_inbox_row_comes_with_its_place_or_not_at_all),
        TEST(a_message_to_more_users_than_a_row_holds_is_in_each_log_after_a_start_with_less_room),
        TEST(nothing_is_folded_unasked_before_all_is_read_back_and_then_all_who_wait_are_served),
        TEST(each_that_has_lost_its_data_has_folded_what_came_before_it_asked_and_no_more),
        TEST(a_fold_whose_last_commit_fails_counts_for_nobody),
        TEST(a_page_of_a_log_has_so_many_bytes_and_nothing_that_came_after_the_question),
        TEST(since_any_second_a_log_has_just_the_rows_that_came_since),
        TEST(each_user_of_a_large_fan_out_has_its_event_once_though_some_were_folded_early),
        TEST(a_node_whose_disk_broke_reads_nothing_back),
        TEST(a_clearing_waits_for_logs_that_cannot_be_read_back),
        TEST(a_fan_out_of_two_rows_is_acknowledged_only_if_there_was_memory_for_the_first),
        TEST(rows_of_a_log_that_are_cut_anywhere_are_none),
        TEST(messages_whose_ids_differ_only_by_their_senders_are_unread_whichever_lives_longer),
        TEST(a_page_of_an_inbox_lacks_no_row_where_those_of_its_places_are_too_long_for_one_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
