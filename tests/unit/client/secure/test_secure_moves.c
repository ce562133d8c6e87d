/* A message that was encrypted under several ids is read once. Part of test_secure. */
#include "secure_trio.h"

#include "client/mls/group/group.h"

#define DUPLICATE "[it repeats a message that this device received under another id]"
#define DAY_MS (UINT64_C(24) * 3600 * 1000)

static uint64_t days_ago_ms(unsigned days)
{
    return (uint64_t)time(NULL) * 1000 - days * DAY_MS;
}

/* Every id here has the same free bits. */
static struct doing copy_send(uint64_t first_ms, uint64_t id_ms, bool is_queued)
{
    static uint8_t bytes[64];
    const struct content content = {.type = COLUMBA_TYPE_TEXT,
                                    .created_at_ms = first_ms,
                                    .sender = slice_of_text("ann"),
                                    .body = slice_of_text("pay")};
    content_encode(&content, bytes);
    struct doing doing = {.task = {.message = columba_message_id_make(id_ms, 7, "ann"),
                                   .body = slice_of(bytes, content_size(&content)),
                                   .move_after_ms = COLUMBA_MOVE_AFTER_MS,
                                   .is_queued = is_queued}};
    ann->unix_ms = days_ago_ms(0);
    all_read(ann);
    doing_begin(ann, &doing, message_send);
    doing_end(ann, &doing);
    return doing;
}

static size_t copy_at(uint64_t first_ms, uint64_t id_ms)
{
    assert_int_equal(copy_send(first_ms, id_ms, false).code, COLUMBA_ERROR_OK);
    return sent_count - 1;
}

static void only_the_first_copy_is_read_in_any_order_and_after_any_time(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        const uint64_t first_ms = days_ago_ms(i < 3 ? 50 - i : 10 - i);
        const size_t copies[] = {copy_at(first_ms, first_ms), copy_at(first_ms, first_ms + 1),
                                 copy_at(first_ms, first_ms + 2)};
        assert_string_equal(hear(bob, copies[i % 3]), "pay");
        assert_string_equal(hear(ann, copies[i % 3]), "pay");
        assert_string_equal(hear(bob, copies[(i + 1) % 3]), DUPLICATE);
        assert_string_equal(hear(ann, copies[(i + 1) % 3]), DUPLICATE);
        assert_string_equal(hear(bob, copies[i % 3]), "pay"); /* it was not confirmed */
        assert_int_equal(file_texts_given(bob), COLUMBA_OK);
        restart(&bob, "bob");
        assert_string_equal(hear(bob, copies[(i + 2) % 3]), DUPLICATE);
    }
    struct refusals refusals;
    assert_int_equal(refusals_read(bob, &refusals), COLUMBA_OK);
    assert_int_equal(refusals.counts[REFUSED_REPLAY], 12);
}

static bool may_move(uint64_t id_ms, bool is_queued)
{
    const struct doing doing = copy_send(id_ms, id_ms, is_queued);
    assert_int_equal(doing.code, COLUMBA_ERROR_OK);
    return task_may_move(&doing.task);
}

static void an_older_reader_is_never_offered_two_copies_until_it_upgrades(void **state)
{
    (void)state;
    struct device *dan = device_of("dan", "phone");
    dan->identity->supported_count = 0;
    publish(dan);
    assert_true(may_move(days_ago_ms(3), true));
    member_set("dan", true);
    const uint64_t late_ms = days_ago_ms(1);
    const size_t sent_before = sent_count;
    const struct doing unsent = copy_send(late_ms, late_ms, true);
    assert_int_equal(unsent.code, COLUMBA_ERROR_TOO_LATE);
    assert_true(task_may_move(&unsent.task) && sent_count == sent_before);
    assert_false(may_move(late_ms, false));
    assert_false(may_move(late_ms, true));
    assert_string_equal(hear(dan, sent_count - 1), "pay");

    restart(&dan, "dan");
    say(dan, "upgraded");
    const uint64_t epoch = mls_group_epoch(dan->group->mls);
    say(dan, "again");
    assert_int_equal(mls_group_epoch(dan->group->mls), epoch);
    assert_true(may_move(late_ms, true));
    device_close(dan);
}

static void a_message_stays_if_readers_may_have_forgotten_a_later_one(void **state)
{
    (void)state;
    assert_true(may_move(days_ago_ms(40), true));
    assert_false(may_move(days_ago_ms(41), true));
    restart(&ann, "ann");
    assert_false(may_move(days_ago_ms(42), true));
    assert_true(may_move(days_ago_ms(1), true));
    assert_true(may_move(days_ago_ms(2), true));
}

int test_secure_moves(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_the_first_copy_is_read_in_any_order_and_after_any_time),
        TEST(an_older_reader_is_never_offered_two_copies_until_it_upgrades),
        TEST(a_message_stays_if_readers_may_have_forgotten_a_later_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
