/* Users' logs on a replica: when they are folded, and how they are read. */
#include "solo.h"

#include "node/core/replica/log/fold.h"
#include "node/core/replica/log/log_recovery.h"
#include "node/core/replica/log/log_rows.h"
#include "node/core/state.h"
#include "proto/happening.h"
#include "solo_hindrance.h"
#include "node/core/machine/partition.h"

#define ANN user_of("ann")
#define CLUB conversation_of("club")
#define LOG(...) log_of((struct message_log_read){__VA_ARGS__})

static const struct message_log *log_of(struct message_log_read read)
{
    read.incarnation = solo.config.log_incarnation;
    const struct message_log *log = &peer_asks(MESSAGE(LOG_READ, .log_read = read))->log;
    assert_int_equal(log->error, COLUMBA_OK);
    return log;
}

static unsigned events_in(const struct message_log *log)
{
    struct log_rows_reader reader;
    struct log_rows_event event;
    unsigned count = 0;
    for (log_rows_begin(&reader, log->packed); log_rows_next(&reader, &event);) {
        count++;
    }
    return count;
}

static struct id user_at(unsigned number)
{
    return id_of_name(ID_USER, u64_bytes(number));
}

static void event_comes(struct id user)
{
    assert_peer_asked(fanout_of(user, HAPPENED_MESSAGE, CLUB, id_at(solo.unix_ms, "ben")),
                      COLUMBA_OK);
}

/* Of one event each. */
static void rows_come(unsigned count)
{
    const struct id ann = ANN;
    for (unsigned i = 0; i < count; i++) {
        solo_post(PEER, fanout_of(ann, HAPPENED_ACT, CLUB, id_of_number(i)));
        assert_int_equal(fold_user(solo.core, &ann), FOLD_GATHERED);
        solo_play();
    }
}

/* ---- reading ---- */

static void a_long_log_is_read_page_by_page(void **state)
{
    (void)state;
    rows_come(300);
    const struct message_log *first = LOG(.user = ANN);
    const struct message_log *second = LOG(.user = ANN, .after = first->up_to);
    assert_true(first->more);
    assert_false(second->more);
    assert_int_equal(events_in(first) + events_in(second), 300);
    /* Who is ahead of the end stays there, unless the end is what it asks for. */
    const uint64_t end = second->up_to;
    assert_int_equal(LOG(.user = ANN, .after = end + 5)->up_to, end + 5);
    assert_int_equal(LOG(.user = ANN, .after = end + 5, .only_end = true)->up_to, end);
    assert_int_equal(LOG(.user = ANN, .only_end = true)->up_to, end);
}

static void what_came_since_a_time_is_found_by_halves(void **state)
{
    (void)state;
    rows_come(700);
    solo_wait(10 * SECOND_MS);
    const struct message *since =
        MESSAGE(LOG_READ, .log_read = {.user = ANN, .since_ms = solo.unix_ms - SECOND_MS});
    assert_int_equal(events_in(log_of(since->log_read)), 0);
    rows_come(30);
    solo.reads = solo.rows_read = 0;
    assert_int_equal(events_in(log_of(since->log_read)), 30);
    /* The first page, a row for each half, and what was looked for. */
    const unsigned reads = solo.reads;
    assert_in_range(solo.rows_read, 30, 256 + 12 + 30);

    for (unsigned at = 1; at <= reads; at++) {
        solo.failing_read = at;
        assert_peer_asked(since, ERR_IO);
    }
}

static void all_logs_of_a_range_are_read_page_by_page(void **state)
{
    (void)state;
    const struct id ann = ANN;
    const uint64_t token = token_of_partition(PARTITION_USER, &ann);
    struct message *read = MESSAGE(LOGS_READ, .logs_read = {.first = token, .last = token});
    assert_peer_asked(read, ERR_INVALID); /* who asks has to have lost something */
    read->logs_read.lost = 1;
    rows_come(1100);
    unsigned rows = 0;
    for (unsigned page = 0; page < 2; page++) {
        const struct message_logs *logs = &peer_asks(read)->logs;
        assert_int_equal(logs->error, COLUMBA_OK);
        assert_int_equal(logs->more, page == 0);
        for (struct reader reader = reader_of(logs->packed); reader_left(&reader) > 0; rows++) {
            read->logs_read.after = reader_sized(&reader);
            reader_sized(&reader);
        }
    }
    assert_int_equal(rows, 1100);
    read->logs_read.last--;
    assert_peer_asked(read, ERR_INVALID);
}

static void who_has_lost_its_data_again_waits_for_another_fold(void **state)
{
    (void)state;
    struct message *read = MESSAGE(LOGS_READ, .logs_read = {.first = 1, .last = 2, .lost = 1});
    assert_peer_asked(read, COLUMBA_OK);
    event_comes(ANN);
    read->logs_read.lost = 2;
    solo.holds_commits = true;
    for (unsigned i = 0; i < 2; i++) {
        const uint64_t asked = solo_post(PEER, read);
        solo_play();
        assert_null(solo_answer(asked));
    }
}

static const struct message *loss(uint64_t lost)
{
    return message_kept(MESSAGE(LOGS_READ, .logs_read = {.first = 1, .last = 2, .lost = lost}));
}

static void it_is_lost_once_more(void)
{
    solo.holds_commits = true;
    solo_post(PEER, loss(3));
}

static void each_loss_has_a_fold_of_its_own_and_of_all_users(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 300; i++) {
        event_comes(user_at(i));
    }
    assert_peer_asked(loss(1), COLUMBA_OK);
    assert_int_equal(core_unfolded(solo.core), 0);
    solo.while_committing = it_is_lost_once_more;
    assert_peer_asked(loss(2), COLUMBA_OK);
    const uint64_t asked = solo_post(PEER, loss(3));
    solo_play();
    assert_null(solo_answer(asked));
}

static void events_of_another_replica_are_read_as_its_own(void **state)
{
    (void)state;
    const struct id ann = ANN;
    assert_true(user_log_take(solo.core, &ann, letters(2 * LOG_EVENT_BYTES)));
    assert_int_equal(events_in(LOG(.user = ann)), 2);
    /* No time passes over a row in which any event has none. */
    for (unsigned timeless = 0; timeless <= 2; timeless++) {
        const struct id user = user_at(timeless);
        uint8_t events[3][LOG_EVENT_BYTES] = {{0}};
        events[timeless][1] = EVENT_IS_TIMELESS;
        assert_true(user_log_take(solo.core, &user, slice_of(events, 2 * LOG_EVENT_BYTES)));
        assert_int_equal(events_in(LOG(.user = user, .since_ms = solo.unix_ms + DAY_MS)),
                         timeless < 2 ? 2 : 0);
    }
}

static void events_of_one_batch_with_one_id_are_each_their_own_after_a_start(void **state)
{
    (void)state;
    const struct id hello = id_at(solo.unix_ms, "ben"), other = conversation_of("other");
    for (unsigned i = 0; i < 3; i++) {
        struct message *fanout =
            fanout_of(user_at(i), HAPPENED_MESSAGE, i == 2 ? other : CLUB, hello);
        fanout->fanout.lifetime_s = i == 0;
        solo_post(PEER, fanout);
    }
    solo_wait(SECOND_MS);
    solo_start();
    for (unsigned i = 0; i < 3; i++) {
        const struct message_inbox_row *row =
            ask(MESSAGE(INBOX_READ, .inbox_read.user = user_at(i)))->inbox.rows;
        assert_int_equal(id_equal(&row->conversation, &other), i == 2);
        assert_int_equal(row->unread, i > 0);
    }
}

/* ---- rows as they travel ---- */

static struct slice row_of(uint8_t format, size_t event_bytes)
{
    struct writer row = writer_with(KIB);
    writer_u8(&row, format);
    writer_u32(&row, 1);
    writer_bytes(&row, letters(event_bytes));
    return writer_done(&row);
}

static bool are_valid(uint64_t first, uint64_t second, struct slice second_row)
{
    struct writer rows = writer_with(KIB);
    writer_u64(&rows, first);
    writer_sized(&rows, row_of(USER_LOG_ROW_FORMAT, 2 * LOG_EVENT_BYTES));
    writer_u64(&rows, second);
    writer_sized(&rows, second_row);
    return log_rows_are_valid(writer_done(&rows), 10, 20);
}

static void rows_ascend_within_what_was_asked_for_and_are_whole(void **state)
{
    (void)state;
    const struct slice whole = row_of(USER_LOG_ROW_FORMAT, LOG_EVENT_BYTES);
    assert_true(are_valid(11, 20, whole));
    assert_false(are_valid(10, 20, whole));
    assert_false(are_valid(11, 21, whole));
    assert_false(are_valid(15, 15, whole));
    assert_false(are_valid(15, 14, whole));
    const struct slice none[] = {row_of(USER_LOG_ROW_FORMAT, LOG_EVENT_BYTES - 1),
                                 row_of(USER_LOG_ROW_FORMAT + 1, LOG_EVENT_BYTES - 4), NOTHING};
    struct slice events;
    assert_true(log_row_events(whole, &events));
    for (size_t i = 0; i < COUNT_OF(none); i++) {
        assert_false(are_valid(11, 20, none[i]));
        assert_false(log_row_events(none[i], &events));
    }
}

/* ---- folding ---- */

static void a_tail_is_folded_when_it_is_as_long_as_it_may_be(void **state)
{
    (void)state;
    const struct id latest = id_of_number(1); /* whose turn comes last */
    const struct id hello = id_at(solo.unix_ms, "ben");
    const struct cell marker = {.column = COLUMN_INBOX_MARKER, .value = id_bytes(hello)};
    struct message *read =
        write_of(PARTITION_USER, latest, packed_of(TABLE_INBOX, id_bytes(CLUB), marker));
    read->write.outbox_kind = HAPPENED_MARKER;
    const struct message *const events[] = {fanout_of(latest, HAPPENED_MESSAGE, CLUB, hello), read};
    for (size_t kind = 0; kind < COUNT_OF(events); kind++) {
        for (unsigned i = 0; i < USER_LOG_TAIL_MAX; i++) {
            assert_int_equal(core_unfolded(solo.core), i);
            assert_peer_asked(events[kind], COLUMBA_OK);
        }
        assert_int_equal(core_unfolded(solo.core), 0);
    }
}

static void row_is_done(void *context, uint64_t sequence)
{
    (void)context;
    (void)sequence;
}

static struct log_user *row_append(struct log_tail *tail, unsigned user, unsigned events)
{
    const struct id id = user_at(user);
    struct log_user *appended = NULL;
    log_tail_row_open(tail, tail->rows_end);
    for (unsigned i = 0; i < events; i++) {
        appended = log_tail_append(tail, &id, &(struct log_event){.is_folded = true});
    }
    log_tail_row_close(tail);
    return appended;
}

static void a_tail_has_room_for_so_many_rows_and_events_and_knows_its_oldest(void **state)
{
    (void)state;
    const unsigned events_max = 64, rows_max = events_max / LOG_TAIL_EVENTS_PER_ROW;
    struct log_tail tail;
    assert_int_equal(log_tail_init(&tail, memory_system(), events_max), 0);
    tail.events_begin = tail.events_end = tail.oldest = UINT32_MAX - 10; /* positions wrap */
    log_tail_fold(&tail, row_append(&tail, 100, events_max - 2), row_is_done, NULL);
    for (unsigned rows = 0; rows < rows_max; rows++) {
        assert_true(log_tail_has_room(&tail, events_max - rows));
        assert_false(log_tail_has_room(&tail, events_max - rows + 1));
        assert_int_equal(log_tail_is_crowded(&tail, 0),
                         rows >= rows_max / 4 * LOG_TAIL_CROWDED_QUARTERS);
        row_append(&tail, rows, 1);
    }
    assert_false(log_tail_has_room(&tail, 0));
    const struct id first = user_at(0);
    assert_ptr_equal(log_tail_oldest(&tail), log_tail_find(&tail, &first));
    log_tail_clear(&tail, memory_system());
}

static void no_more_users_are_folded_than_were_asked_for(void **state)
{
    (void)state;
    uint32_t behind[6];
    bool is_all;
    struct log_tail *tail = &solo.core->user_log.tail;
    tail->events_begin = tail->events_end = tail->oldest = UINT32_MAX - 2; /* positions wrap */
    for (unsigned i = 0; i < COUNT_OF(behind); i++) {
        event_comes(user_at(i));
        behind[i] = tail->events_end;
    }
    fold_oldest(solo.core, 2);
    assert_int_equal(core_unfolded(solo.core), 4);
    assert_true(fold_before(solo.core, behind[3], 100, &is_all));
    assert_true(is_all);
    assert_int_equal(core_unfolded(solo.core), 2);
}

static void users_are_told(unsigned first, unsigned count)
{
    struct id users[LOG_EVENTS_MIN];
    for (unsigned i = 0; i < count; i++) {
        users[i] = user_at(first + i);
    }
    struct message *fanout = fanout_of(ANN, HAPPENED_ACT, CLUB, CLUB);
    fanout->fanout.users = users;
    fanout->fanout.user_count = count;
    assert_peer_asked(fanout, COLUMBA_OK);
}

static void rows_are_an_eighth_of_the_tail_and_room_is_made_little_by_little(void **state)
{
    (void)state;
    solo.config.log_events_max = LOG_EVENTS_MIN;
    solo_start();
    solo.puts = 0;
    users_are_told(0, 8);
    assert_int_equal(solo.puts, 1);
    users_are_told(8, 9);
    assert_int_equal(solo.puts, 3);
    users_are_told(17, LOG_EVENTS_MIN / 4 * LOG_TAIL_CROWDED_QUARTERS - 17);
    assert_int_equal(solo_counters().folds, 0);
    event_comes(ANN);
    assert_int_equal(solo_counters().folds, 2);
}

static void more_events_than_a_fragment_holds_are_all_folded(void **state)
{
    (void)state;
    const struct id ann = ANN, club = CLUB;
    for (unsigned count = FOLD_EVENTS_MAX; count <= FOLD_EVENTS_MAX + 1; count++) {
        solo_reopen(0, 1);
        struct writer row = writer_with(64 * KIB);
        struct id message;
        writer_u8(&row, USER_LOG_FORMAT);
        for (unsigned i = 0; i < count; i++) {
            message = id_at(solo.unix_ms - count + i, "ben");
            writer_u8(&row, HAPPENED_MESSAGE);
            writer_id(&row, &club);
            writer_id(&row, &message);
            writer_u16(&row, 1);
            writer_u8(&row, EVENT_MENTIONS);
            writer_id(&row, &ann);
        }
        local_put(local_sequence_key(LOCAL_ARRIVAL, 1), writer_done(&row));
        solo_start();
        assert_int_equal(
            ask(MESSAGE(INBOX_READ, .inbox_read = {.user = ann}))->inbox.rows[0].unread, count);
        /* Of more mentions than are kept, the newest. */
        const struct slice kept =
            stored_cell(PARTITION_USER, ann, TABLE_INBOX, id_bytes(club), COLUMN_INBOX_MENTIONED)
                .value;
        assert_memory_equal(kept.data + kept.size - ID_BYTES, message.bytes, ID_BYTES);
    }
}

static void what_a_start_has_found_is_folded_at_a_pace_until_it_is_all(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 300; i++) {
        event_comes(user_at(i));
    }
    solo_start();
    solo_step(&(struct event){.type = EVENT_TICK});
    const uint32_t left = core_unfolded(solo.core);
    assert_in_range(left, 1, 299);
    solo_step(&(struct event){.type = EVENT_TICK});
    assert_int_equal(core_unfolded(solo.core), left);
    solo_wait(100);
    assert_int_equal(core_unfolded(solo.core), 0);
    assert_int_equal(log_recovered_due_ms(solo.core), UINT64_MAX);
}

/* ---- news of channels ---- */

static void without_memory_for_who_reads_what_everybody_is_told(void **state)
{
    (void)state;
    struct interest *interest = &solo.core->interest;
    const struct id club = CLUB;
    const uint64_t later_ms = solo.now_ms + interest->turn_ms;
    assert_true(interest_may_be(interest, PEER, &club, solo.now_ms));
    assert_false(interest_may_be(interest, PEER, &club, later_ms));
    solo.failing_allocation = 1;
    interest_note(interest, solo.core->memory, PEER, &club, later_ms);
    assert_true(interest_may_be(interest, PEER, &club, later_ms));
}

static void each_node_is_told_of_a_channel_by_one_of_its_replicas(void **state)
{
    (void)state;
    solo_reopen(6, 2);
    solo_start();
    unsigned positions = 0;
    for (unsigned nth = 0; nth < 8; nth++) {
        const struct id channel = id_placed(PARTITION_USER, true, nth);
        const unsigned before = solo_sent_count(MESSAGE_NEWS);
        /* What is in a user's log is no news of a channel's. */
        struct message *fanout = fanout_of(channel, HAPPENED_MESSAGE, channel, CLUB);
        assert_peer_asked(fanout, COLUMBA_OK);
        fanout->fanout.is_channel = true;
        fanout->fanout.conversation = CLUB;
        assert_peer_asked(fanout, COLUMBA_OK);
        assert_int_equal(solo_sent_count(MESSAGE_NEWS), before);
        fanout->fanout.conversation = channel;
        assert_peer_asked(fanout, COLUMBA_OK);
        assert_int_equal(solo_sent_count(MESSAGE_NEWS), before + 2); /* of four, with one other */
        positions |= 1u << solo_sent(MESSAGE_NEWS)->message.news.position;
    }
    assert_int_equal(positions, 3);
}

static void a_node_is_told_of_a_channel_while_it_reads_it_and_by_whoever_is_left(void **state)
{
    (void)state;
    solo_reopen(6, 2);
    solo_start();
    const struct id channel = id_placed(PARTITION_USER, true, 0);
    const struct partition log = partition_user(&solo.core->cluster, &channel);
    struct message *fanout = fanout_of(channel, HAPPENED_MESSAGE, channel, CLUB);
    fanout->fanout.is_channel = true;
    solo_peer_is(partition_node(&solo.core->cluster, &log,
                                partition_node(&solo.core->cluster, &log, 0) == SELF),
                 false);
    solo_peer_is(3, false);
    const unsigned told[] = {3, 1, 0};
    for (size_t turn = 0; turn < COUNT_OF(told); turn++) {
        const unsigned before = solo_sent_count(MESSAGE_NEWS);
        solo_post(4, MESSAGE(LOG_READ, .log_read.user = turn == 0 ? channel : ANN));
        assert_peer_asked(fanout, COLUMBA_OK);
        assert_int_equal(solo_sent_count(MESSAGE_NEWS) - before, told[turn]);
        solo.now_ms += solo.core->interest.turn_ms;
    }
    assert_int_equal(solo_sent(MESSAGE_NEWS)->to, 4);
}

/* ---- in trouble ---- */

static void what_is_acknowledged_is_in_the_log_after_a_start_whatever_allocation_fails(void **state)
{
    (void)state;
    const struct id users[] = {ANN, user_at(1)};
    for (unsigned is_mark = 0; is_mark <= 1; is_mark++) {
        for (unsigned at = 1, left = 0; left == 0; at++) {
            solo_reopen(0, 1);
            solo.config.log_events_max = LOG_EVENTS_MIN;
            solo_start();
            users_are_told(10, 40);
            for (unsigned i = 0; i < 8; i++) { /* the open row is full, and the tail crowded */
                solo_post(PEER, fanout_of(users[1], HAPPENED_ACT, CLUB, id_of_number(i)));
            }
            const struct cell marker = {.column = COLUMN_INBOX_MARKER,
                                        .value = id_bytes(id_of_number(1))};
            struct message *mark =
                write_of(PARTITION_USER, ANN, packed_of(TABLE_INBOX, id_bytes(CLUB), marker));
            mark->write.outbox_kind = HAPPENED_MARKER;
            solo.failing_allocation = at;
            const uint64_t asked =
                solo_post(PEER, is_mark ? mark : fanout_of(ANN, HAPPENED_ACT, CLUB, CLUB));
            left = solo.failing_allocation;
            solo.failing_allocation = 0;
            assert_peer_asked(fanout_of(users[1], HAPPENED_ACT, CLUB, CLUB), COLUMBA_OK);
            const enum columba_error error = error_of(solo_answer(asked));
            solo_start();
            assert_int_equal(events_in(LOG(.user = users[0])), error == COLUMBA_OK);
            assert_int_equal(events_in(LOG(.user = users[1])), 9);
            assert_int_equal(
                stored_cell(PARTITION_USER, ANN, TABLE_INBOX, id_bytes(CLUB), marker.column)
                        .column != 0,
                is_mark && (error == COLUMBA_OK || error == ERR_OUTCOME_UNKNOWN));
        }
    }
}

static void a_tail_that_is_full_and_cannot_be_folded_takes_nothing(void **state)
{
    (void)state;
    const struct cell marker = {.column = COLUMN_INBOX_MARKER, .value = id_bytes(id_of_number(1))};
    struct message *const events[] = {
        write_of(PARTITION_USER, ANN, packed_of(TABLE_INBOX, id_bytes(CLUB), marker)),
        fanout_of(ANN, HAPPENED_ACT, CLUB, CLUB)};
    events[0]->write.outbox_kind = HAPPENED_MARKER;
    solo.config.log_events_max = LOG_EVENTS_MIN;
    solo_start();
    users_are_told(0, LOG_EVENTS_MIN);
    for (size_t i = 0; i < COUNT_OF(events); i++) {
        solo.failing_allocation = 1;
        assert_peer_asked(events[i], ERR_OVERLOADED);
        assert_int_equal(solo_counters().overloaded, i + 1);
    }
    assert_true(core_unfolded(solo.core) == LOG_EVENTS_MIN && solo_counters().replica_writes == 0);
}

static void whatever_is_in_the_way_all_that_a_start_finds_is_folded_and_what_came_meanwhile_kept(
    void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = AN_ALLOCATION}; hindrance_next(&it);) {
        solo_reopen(0, 1);
        solo_start();
        event_comes(ANN);
        event_comes(ANN);
        solo.holds_reads = true;
        solo_start();
        solo_post(PEER, fanout_of(user_at(1), HAPPENED_ACT, CLUB, CLUB));
        solo.holds_reads = false;
        hindrance_lasts(&it, 100);
        solo_wait(2 * SECOND_MS);
        assert_int_equal(core_unfolded(solo.core), 0);
        assert_int_equal(events_in(LOG(.user = ANN)), 2);
        assert_int_equal(events_in(LOG(.user = user_at(1))), 1);
    }
}

static void nothing_is_folded_unasked_for_a_disk_that_is_full_behind_or_broken(void **state)
{
    (void)state;
    event_comes(ANN);
    for (unsigned trouble = 0; trouble < 3; trouble++) {
        solo.holds_commits = false;
        solo_start();
        solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = trouble == 0});
        if (trouble > 0) {
            trouble == 1 ? solo_batch_fill() : solo_disk_breaks();
            solo_step(&(struct event){.type = EVENT_FOLD});
        }
        solo_wait(100);
        assert_int_equal(core_unfolded(solo.core), 1);
    }
}

static void a_search_by_time_without_memory_is_refused_and_another_directorys_place_is_none(
    void **state)
{
    (void)state;
    rows_come(260);
    solo_wait(10 * SECOND_MS);
    rows_come(2);
    for (unsigned at = 1; solo.failing_allocation == 0; at++) {
        solo.failing_allocation = at;
        const uint64_t asked =
            solo_post(PEER, MESSAGE(LOG_READ, .log_read = {.user = ANN,
                                                           .incarnation = 7,
                                                           .after = UINT64_MAX,
                                                           .since_ms = solo.unix_ms}));
        solo_play();
        const struct message *answer = solo_answer(asked);
        assert_true(answer == NULL
                        ? solo_counters().effects_dropped > 0
                        : events_in(&answer->log) == (answer->log.error == COLUMBA_OK ? 2 : 0));
    }
}

static void a_log_with_a_key_that_is_none_is_not_shown_as_if_it_were_whole(void **state)
{
    (void)state;
    const struct id ann = ANN;
    struct key_bytes key = local_log_key(token_of_partition(PARTITION_USER, &ann), &ann, 5);
    key.bytes[key.size++] = 0;
    local_put(key, row_of(USER_LOG_ROW_FORMAT, LOG_EVENT_BYTES));
    assert_peer_asked(MESSAGE(LOG_READ, .log_read.user = ann), ERR_CORRUPT);
}

static void a_row_of_another_format_has_no_events_and_no_time(void **state)
{
    (void)state;
    const struct slice unknown = row_of(USER_LOG_ROW_FORMAT - 1, LOG_EVENT_BYTES);
    struct slice events;
    assert_false(log_row_events(unknown, &events));
    assert_int_equal(log_row_unix_ms(unknown), 0);
    assert_false(log_row_is_of_channel(row_of(USER_LOG_ROW_FORMAT, 1), &(struct id){{0}}));
}

static void logs_are_given_of_just_the_tokens_that_are_asked_for(void **state)
{
    (void)state;
    const uint64_t tokens[] = {4, 5, 6, 7, UINT64_MAX};
    const struct id ann = ANN;
    for (size_t i = 0; i < COUNT_OF(tokens); i++) {
        local_put(local_log_key(tokens[i], &ann, 1), TEXT("row"));
    }
    local_put(local_sequence_key(LOCAL_ARRIVAL, 1), TEXT("no log's"));
    const size_t one =
        peer_asks(MESSAGE(LOGS_READ, .logs_read = {0, UINT64_MAX, UINT64_MAX, .lost = 1}))
            ->logs.packed.size;
    assert_true(one > 0);
    assert_int_equal(
        peer_asks(MESSAGE(LOGS_READ, .logs_read = {0, 5, 6, .lost = 1}))->logs.packed.size,
        2 * one);
}

static void an_inbox_is_the_same_in_whichever_order_and_folds_its_events_come(void **state)
{
    (void)state;
    const uint32_t kinds[] = {HAPPENED_JOINED,  HAPPENED_MESSAGE, HAPPENED_CHANNEL,
                              HAPPENED_MESSAGE, HAPPENED_HIDING,  HAPPENED_LEFT,
                              HAPPENED_MESSAGE, HAPPENED_JOINED,  HAPPENED_DELETION,
                              HAPPENED_MARKER,  HAPPENED_LEFT};
    const unsigned count = COUNT_OF(kinds); /* a prime */
    struct slice first = NOTHING;
    for (unsigned stride = 1; stride < count; stride++) {
        const struct id user = user_at(stride), ann = ANN;
        for (unsigned i = 0; i < 4 * count; i++) { /* each twice, in two conversations */
            const unsigned at = i * stride % count;
            struct message *event = fanout_of(user, kinds[at], id_of_number(1 + i % 2),
                                              message_id_make(1000 + at, 1, &ann));
            event->fanout.is_channel = kinds[at] != HAPPENED_CHANNEL && at > 2 && at != 9;
            event->fanout.mentioned_count = at % 2;
            event->fanout.lifetime_s = at == 3 ? 0 : 60;
            event->fanout.sender = at == 6 ? user : ann;
            assert_peer_asked(event, COLUMBA_OK);
            if (i % (stride * stride) == 0) {
                solo_step(&(struct event){.type = EVENT_FOLD});
            }
        }
        const struct message_rows *rows =
            &peer_asks(MESSAGE(READ, .read = {0, PARTITION_USER, user, TABLE_INBOX, TABLE_RECENT,
                                              .limit_rows = 9, .limit_bytes = 64 * KIB,
                                              .flags = READ_FOLD}))
                 ->rows;
        first = stride == 1 ? rows->packed : first;
        assert_int_equal(rows->row_count, 2 + 1 + 2);
        assert_bytes_equal(rows->packed, first);
        assert_int_equal(stored_cell(PARTITION_USER, user, TABLE_INBOX, id_bytes(id_of_number(2)),
                                     COLUMN_INBOX_LIVES)
                             .value.size,
                         ID_BYTES);
    }
}

static void a_start_takes_what_is_whole_of_its_rows_and_more_than_the_tail_holds(void **state)
{
    (void)state;
    const struct id ann = ANN;
    for (unsigned i = 1; i <= 2 * LOG_EVENTS_MIN; i++) {
        struct writer row = writer_with(KIB);
        writer_u8(&row, i == 1 ? USER_LOG_FORMAT + 1 : USER_LOG_FORMAT);
        writer_u8(&row, HAPPENED_ACT);
        writer_bytes(&row, letters(2 * ID_BYTES));
        writer_u16(&row, i == 2 ? 2 : 1);
        writer_u8(&row, 0);
        writer_id(&row, &ann);
        local_put(local_sequence_key(LOCAL_ARRIVAL, i), writer_done(&row));
    }
    solo.config.log_events_max = LOG_EVENTS_MIN;
    solo_start();
    assert_int_equal(events_in(LOG(.user = ann)), 2 * LOG_EVENTS_MIN - 1);
    assert_int_equal(events_in(LOG(.user = {{0}})), 0);
}

static void long_tails_are_folded_at_different_lengths_and_a_channels_into_one_row(void **state)
{
    (void)state;
    const struct id channel = {{5}};
    for (unsigned i = 0; i < USER_LOG_TAIL_MAX; i++) {
        solo_post(PEER, fanout_of(channel, HAPPENED_MESSAGE, channel, id_at(solo.unix_ms, "ben")));
    }
    solo_play();
    assert_in_range(core_unfolded(solo.core), 1, USER_LOG_TAIL_MAX / 2);
    assert_int_not_equal(
        stored_cell(PARTITION_USER, channel, TABLE_RECENT, NOTHING, COLUMN_INBOX_LAST).column, 0);
    assert_int_equal(
        stored_cell(PARTITION_USER, channel, TABLE_NEWEST, NOTHING, COLUMN_NEWEST_PLACES).column,
        0);
}

int test_solo_logs(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_long_log_is_read_page_by_page),
        TEST(what_came_since_a_time_is_found_by_halves),
        TEST(all_logs_of_a_range_are_read_page_by_page),
        TEST(who_has_lost_its_data_again_waits_for_another_fold),
        TEST(each_loss_has_a_fold_of_its_own_and_of_all_users),
        TEST(events_of_another_replica_are_read_as_its_own),
        TEST(events_of_one_batch_with_one_id_are_each_their_own_after_a_start),
        TEST(rows_ascend_within_what_was_asked_for_and_are_whole),
        TEST(a_tail_is_folded_when_it_is_as_long_as_it_may_be),
        TEST(a_tail_has_room_for_so_many_rows_and_events_and_knows_its_oldest),
        TEST(no_more_users_are_folded_than_were_asked_for),
        TEST(rows_are_an_eighth_of_the_tail_and_room_is_made_little_by_little),
        TEST(more_events_than_a_fragment_holds_are_all_folded),
        TEST(what_a_start_has_found_is_folded_at_a_pace_until_it_is_all),
        TEST(without_memory_for_who_reads_what_everybody_is_told),
        TEST(each_node_is_told_of_a_channel_by_one_of_its_replicas),
        TEST(a_node_is_told_of_a_channel_while_it_reads_it_and_by_whoever_is_left),
        TEST(what_is_acknowledged_is_in_the_log_after_a_start_whatever_allocation_fails),
        TEST(a_tail_that_is_full_and_cannot_be_folded_takes_nothing),
        TEST(whatever_is_in_the_way_all_that_a_start_finds_is_folded_and_what_came_meanwhile_kept),
        TEST(nothing_is_folded_unasked_for_a_disk_that_is_full_behind_or_broken),
        TEST(a_search_by_time_without_memory_is_refused_and_another_directorys_place_is_none),
        TEST(a_log_with_a_key_that_is_none_is_not_shown_as_if_it_were_whole),
        TEST(a_row_of_another_format_has_no_events_and_no_time),
        TEST(logs_are_given_of_just_the_tokens_that_are_asked_for),
        TEST(an_inbox_is_the_same_in_whichever_order_and_folds_its_events_come),
        TEST(a_start_takes_what_is_whole_of_its_rows_and_more_than_the_tail_holds),
        TEST(long_tails_are_folded_at_different_lengths_and_a_channels_into_one_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
