/* The outbox of one node: its room, when its entries are due, and what is read back into it. */
#include "solo.h"

#include "node/core/replica/outbox.h"
#include "node/core/state.h"
#include "node/core/task/delivery/takeover.h"
#include "proto/happening.h"
#include "solo_hindrance.h"

#define CAPACITY 16u
#define DELAY_MS 100u

static void small_start(void)
{
    solo.config.outbox_entries_max = CAPACITY;
    solo.config.takeover_delay_ms = DELAY_MS;
    solo_start();
}

static unsigned entries(void)
{
    return (unsigned)solo_counters().outbox_entries;
}

static struct message *write_with_entry(const char *conversation, unsigned number)
{
    struct message *write =
        message_write_of(conversation_of(conversation), id_at(solo.unix_ms, "ann"), "hello");
    write->write.has_outbox = true;
    write->write.outbox_kind = HAPPENED_MESSAGE;
    write->write.outbox_message = id_of_number(number);
    return write;
}

static bool push_add(unsigned number)
{
    const struct id id = id_of_number(number);
    return outbox_push_add(solo.core, &id, &id, &id);
}

/* Without a tick: nothing is taken over. */
static void time_is(uint64_t now_ms)
{
    solo.now_ms = now_ms;
    core_now(solo.core, solo.now_ms, solo.unix_ms);
}

static uint32_t rows_stored(void)
{
    return local_rows(local_sequence_key(LOCAL_OUTBOX, 0),
                      local_sequence_key(LOCAL_OUTBOX, UINT64_MAX));
}

static void a_row_holds_half_of_the_entries_at_most_and_a_batch_all(void **state)
{
    (void)state;
    small_start();
    for (unsigned half = 1; half <= 2; half++) {
        for (unsigned i = 0; i < CAPACITY / 2; i++) {
            /* An id is another message in another conversation. */
            assert_null(solo_answer(solo_post(PEER, write_with_entry(half == 1 ? "a" : "b", i))));
        }
        assert_int_equal(entries(), half * CAPACITY / 2);
    }
    assert_peer_asked(write_with_entry("c", 0), ERR_OVERLOADED);
    assert_int_equal(rows_stored(), 2);
    assert_false(push_add(0));
    assert_peer_asked(message_write_of(user_of("c"), id_at(1, "ann"), "no entry"), COLUMBA_OK);
}

static void a_hint_leaves_half_of_the_room_to_clients(void **state)
{
    (void)state;
    small_start();
    for (unsigned i = 1; i <= CAPACITY; i++) {
        struct message *hint = write_with_entry("club", i);
        hint->write.is_repair = true;
        assert_peer_asked(hint, COLUMBA_OK);
        assert_int_equal(entries(), i < CAPACITY / 2 ? i : CAPACITY / 2);
    }
    assert_int_equal(solo_counters().replica_writes, CAPACITY);
}

static void an_entry_of_a_range_that_has_not_moved_holds_up_no_cleaning(void **state)
{
    (void)state;
    assert_peer_asked(write_with_entry("club", 1), COLUMBA_OK);
    assert_false(outbox_has_former(solo.core));
}

static void pushes_have_their_part_of_the_room(void **state)
{
    (void)state;
    small_start();
    for (unsigned i = 0; i < CAPACITY / OUTBOX_PUSHES_PART; i++) {
        assert_true(push_add(i));
    }
    assert_false(push_add(CAPACITY));
}

static void a_takeover_waits_for_a_confirmed_clock(void **state)
{
    (void)state;
    small_start();
    assert_peer_asked(write_with_entry("club", 1), COLUMBA_OK);
    struct event judged = {.type = EVENT_CLOCK,
                           .clock_judged = {.is_trusted = true, .lacks_majority = true}};
    solo_step(&judged);
    time_is(solo.now_ms + DELAY_MS);
    solo_step(&(struct event){.type = EVENT_TICK});
    assert_int_equal(solo_counters().takeovers, 0);
    assert_true(takeover_next_due_ms(solo.core) == UINT64_MAX);

    judged.clock_judged.lacks_majority = false;
    solo_step(&judged);
    solo_step(&(struct event){.type = EVENT_TICK});
    assert_int_equal(solo_counters().takeovers, 1);
}

static void tries_come_ever_later_up_to_a_point_and_hold_up_no_push(void **state)
{
    (void)state;
    small_start();
    assert_peer_asked(write_with_entry("club", 1), COLUMBA_OK);
    uint64_t delay_ms = DELAY_MS;
    for (unsigned tries = 1; tries <= OUTBOX_QUEUES + 2; tries++) {
        assert_int_equal(outbox_next_due_ms(&solo.core->outbox), solo.now_ms + delay_ms);
        time_is(solo.now_ms + delay_ms);
        assert_non_null(outbox_try_next(solo.core));
        delay_ms *= tries < OUTBOX_QUEUES ? 2 : 1;
    }
    assert_true(push_add(2));
    assert_int_equal(outbox_next_due_ms(&solo.core->outbox), solo.now_ms);
    solo.config.takeover_delay_ms = OUTBOX_BACKOFF_MAX_MS + 1;
    solo_start();
    assert_int_equal(outbox_next_due_ms(&solo.core->outbox), solo.now_ms + OUTBOX_BACKOFF_MAX_MS);
}

static void a_try_that_found_no_room_is_none_and_all_rest_for_a_moment(void **state)
{
    (void)state;
    small_start();
    assert_peer_asked(write_with_entry("club", 1), COLUMBA_OK);
    assert_peer_asked(write_with_entry("club", 2), COLUMBA_OK);
    time_is(solo.now_ms + DELAY_MS);
    struct outbox_entry *entry = outbox_try_next(solo.core);
    outbox_pause(solo.core, entry);
    assert_int_equal(entry->tries, 0);
    time_is(solo.now_ms + OUTBOX_PAUSE_MS - 1);
    assert_int_equal(outbox_next_due_ms(&solo.core->outbox), solo.now_ms + 1);
    assert_false(outbox_rest(solo.core));
    assert_null(outbox_try_next(solo.core));
    time_is(solo.now_ms + 1);
    assert_non_null(outbox_try_next(solo.core));
}

static void row_put(uint8_t format, unsigned first, unsigned count, size_t more_bytes)
{
    struct id club = conversation_of("club");
    id_keyspace_set(&club, solo.keyspace);
    uint8_t bytes[KIB];
    struct writer row = writer_of(bytes, sizeof bytes);
    writer_u8(&row, format);
    for (unsigned i = 0; i < count; i++) {
        const struct id message = id_of_number(first + i);
        writer_u8(&row, HAPPENED_MESSAGE);
        writer_id(&row, &club);
        writer_id(&row, &message);
        writer_id(&row, &club);
    }
    writer_bytes(&row, letters(more_bytes));
    local_put(local_sequence_key(LOCAL_OUTBOX, first), writer_done(&row));
}

static void what_is_no_row_of_an_outbox_is_passed_over(void **state)
{
    (void)state;
    row_put(OUTBOX_ROW_FORMAT + 1, 1, 1, 0);
    row_put(OUTBOX_ROW_FORMAT, 2, 1, 1);
    row_put(OUTBOX_ROW_FORMAT, 3, 1, 0);
    solo.keyspace = 2; /* which is not there any more */
    row_put(OUTBOX_ROW_FORMAT, 4, 1, 0);
    small_start();
    assert_int_equal(entries(), 1);
}

static void rows_are_read_back_whenever_half_of_the_room_is_free(void **state)
{
    (void)state;
    const struct id club = conversation_of("club");
    for (unsigned row = 0; row < 3; row++) {
        row_put(OUTBOX_ROW_FORMAT, 1 + row * CAPACITY / 2, CAPACITY / 2, 0);
    }
    solo.config.outbox_entries_max = CAPACITY;
    solo_start();
    for (unsigned done = 1; done <= CAPACITY / 2; done++) {
        assert_int_equal(entries(), CAPACITY + 1 - done);
        const struct id message = id_of_number(done);
        outbox_done(solo.core, &club, &message);
        solo_wait(SECOND_MS / 4);
    }
    solo_wait(SECOND_MS);
    assert_int_equal(entries(), CAPACITY);
}

static void an_entry_is_there_once_however_often_it_came_and_after_any_start(void **state)
{
    (void)state;
    const struct id club = conversation_of("club");
    for (unsigned start = 1; start <= 2; start++) {
        for (unsigned i = 0; i < 6; i++) {
            solo_post(PEER, write_with_entry("club", 10 * start + i % 3));
        }
        solo_play();
        assert_int_equal(entries(), 3 * start);
        row_put(OUTBOX_ROW_FORMAT, 10 * start, 1, 0);
        solo_start();
        assert_int_equal(entries(), 3 * start);
    }
    for (unsigned i = 10; i < 23; i++) {
        const struct message_outbox_entry done = {club, id_of_number(i)};
        assert_int_equal(outbox_may_have(&solo.core->outbox, &club, &done.message), i % 10 < 3);
        solo_post(PEER, MESSAGE(OUTBOX_DONE, .outbox_done = {&done, 1}));
    }
    solo_play();
    solo.holds_reads = true;
    solo_start();
    assert_true(outbox_may_have(&solo.core->outbox, &club, &club)); /* until it is read back */
    solo.holds_reads = false;
    solo_play();
    assert_int_equal(entries(), 0);
}

static void whatever_allocation_fails_more_rows_than_a_page_has_are_read_back(void **state)
{
    (void)state;
    const struct id club = conversation_of("club");
    for (unsigned row = 1; row <= PAGE_MAX_ROWS + 1; row++) {
        row_put(OUTBOX_ROW_FORMAT, row, row > 1, 0);
    }
    solo.config.outbox_entries_max = 4 * PAGE_MAX_ROWS;
    for (unsigned at = 1; at <= 5; at++) {
        solo.holds_reads = true;
        solo_start();
        solo.holds_reads = false;
        solo.failing_allocation = at;
        solo_wait(2 * SECOND_MS);
        assert_int_equal(entries(), PAGE_MAX_ROWS);
        assert_false(outbox_may_have(&solo.core->outbox, &club, &club));
    }
}

static void a_row_that_has_nothing_to_tell_is_not_written_or_goes_and_its_place_is_used_again(
    void **state)
{
    (void)state;
    const struct id club = conversation_of("club");
    solo.keyspace = 2; /* which is not there any more */
    row_put(OUTBOX_ROW_FORMAT, 1, 2, 0);
    small_start();
    for (unsigned i = 0; i <= 2 * OUTBOX_CHUNK_ENTRIES + 1; i++) {
        assert_true(outbox_push_add(solo.core, &club, &club, &club));
        solo.core->batch.has_writes = true;
        if (i % 2 == 0) {
            solo_play();
        }
        outbox_done(solo.core, &club, &club); /* that is of the message */
        assert_int_equal(entries(), 1);
        outbox_push_done(solo.core, &club, &club, true);
        solo_play();
    }
    assert_int_equal(rows_stored(), 0);
}

static void a_message_and_its_push_come_back_as_they_were_and_a_loss_delays_none(void **state)
{
    (void)state;
    struct message *write = write_with_entry("club", 1);
    const struct message_write *its = &write->write;
    write->write.outbox_sender = user_of("ann");
    assert_true(
        outbox_push_add(solo.core, &its->partition, &its->outbox_message, &its->outbox_sender));
    assert_peer_asked(write, COLUMBA_OK);
    small_start();
    outbox_hurry(solo.core);
    for (unsigned i = 0; i < 2; i++) {
        const struct outbox_entry *entry = outbox_try_next(solo.core);
        assert_non_null(entry);
        assert_int_equal(entry->kind, i == 0 ? HAPPENED_PUSH : HAPPENED_MESSAGE);
        assert_id_equal(entry->sender, its->outbox_sender);
        time_is(solo.now_ms + DELAY_MS);
    }
    /* What it holds goes with the node. */
    assert_true(outbox_push_leave(solo.core, &its->partition, &its->outbox_message,
                                  &its->outbox_sender, 1));
}

static void the_longest_row_is_written_and_read_back_whole(void **state)
{
    (void)state;
    solo.config.outbox_entries_max = 4 * OUTBOX_ROW_ENTRIES_MAX;
    solo_start();
    for (unsigned i = 0; i < OUTBOX_ROW_ENTRIES_MAX; i++) {
        solo_post(PEER, write_with_entry("club", i));
    }
    assert_peer_asked(write_with_entry("other", 0), COLUMBA_OK); /* in the same batch */
    solo.holds_reads = true;
    solo_start();
    assert_true(outbox_has_former(solo.core)); /* for all it knows */
    solo.holds_reads = false;
    solo_play();
    assert_true(entries() == OUTBOX_ROW_ENTRIES_MAX + 1 && rows_stored() == 2);
}

static void a_push_that_is_done_leaves_room_and_memory_for_just_one_more(void **state)
{
    (void)state;
    const unsigned most = CAPACITY / OUTBOX_PUSHES_PART;
    small_start();
    for (unsigned i = 0; i < 2 * OUTBOX_CHUNK_ENTRIES; i++) {
        const struct id oldest = id_of_number(i - most);
        outbox_push_done(solo.core, &oldest, &oldest, true);
        solo.failing_allocation = i > 0;
        assert_true(push_add(i) && (i + 1 < most || !push_add(i + 1)));
        solo.failing_allocation = 0;
        solo.core->batch.has_writes = true;
        solo_play();
    }
}

static void a_push_is_read_back_behind_its_message_too(void **state)
{
    (void)state;
    const struct message *write = write_with_entry("club", 1);
    solo_post(PEER, write);
    assert_true(outbox_push_add(solo.core, &write->write.partition, &write->write.outbox_message,
                                &write->write.outbox_sender));
    solo_play();
    solo_start();
    assert_int_equal(entries(), 2);
}

static void rows_are_not_read_while_there_is_no_room_for_them(void **state)
{
    (void)state;
    row_put(OUTBOX_ROW_FORMAT, 1, CAPACITY / 2 + 1, 0);
    row_put(OUTBOX_ROW_FORMAT, 100, 1, 0);
    solo.config.outbox_entries_max = CAPACITY;
    solo_start();
    solo.reads = 0;
    solo_wait(2 * SECOND_MS);
    assert_int_equal(solo.reads, 0);
}

static void a_message_is_refused_without_memory_for_its_entry(void **state)
{
    (void)state;
    solo.failing_allocation = 1;
    assert_peer_asked(write_with_entry("club", 1), ERR_OVERLOADED);
    assert_int_equal(entries() + solo_counters().replica_writes, 0);
}

static void each_entry_of_a_chunk_is_its_own_and_what_it_holds_goes_with_the_node(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * OUTBOX_CHUNK_ENTRIES; i++) {
        const struct id id = id_of_number(i % OUTBOX_CHUNK_ENTRIES);
        assert_true(i >= OUTBOX_CHUNK_ENTRIES ? outbox_push_leave(solo.core, &id, &id, &id, 1)
                                              : push_add(i));
    }
    for (unsigned i = 0; i < OUTBOX_CHUNK_ENTRIES; i++) {
        assert_id_equal(outbox_try_next(solo.core)->left->ids[0], id_of_number(i));
    }
}

int test_solo_outbox(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_row_holds_half_of_the_entries_at_most_and_a_batch_all),
        TEST(a_hint_leaves_half_of_the_room_to_clients),
        TEST(an_entry_of_a_range_that_has_not_moved_holds_up_no_cleaning),
        TEST(pushes_have_their_part_of_the_room),
        TEST(a_takeover_waits_for_a_confirmed_clock),
        TEST(tries_come_ever_later_up_to_a_point_and_hold_up_no_push),
        TEST(a_try_that_found_no_room_is_none_and_all_rest_for_a_moment),
        TEST(what_is_no_row_of_an_outbox_is_passed_over),
        TEST(rows_are_read_back_whenever_half_of_the_room_is_free),
        TEST(an_entry_is_there_once_however_often_it_came_and_after_any_start),
        TEST(whatever_allocation_fails_more_rows_than_a_page_has_are_read_back),
        TEST(a_row_that_has_nothing_to_tell_is_not_written_or_goes_and_its_place_is_used_again),
        TEST(a_message_and_its_push_come_back_as_they_were_and_a_loss_delays_none),
        TEST(the_longest_row_is_written_and_read_back_whole),
        TEST(a_push_that_is_done_leaves_room_and_memory_for_just_one_more),
        TEST(a_push_is_read_back_behind_its_message_too),
        TEST(rows_are_not_read_while_there_is_no_room_for_them),
        TEST(a_message_is_refused_without_memory_for_its_entry),
        TEST(each_entry_of_a_chunk_is_its_own_and_what_it_holds_goes_with_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
