/* What a node keeps of those who follow channels: their places there, and what their rows say. */
#include "tests/unit/support/rows.h"

#include "base/memory.h"
#include "node/core/coordinator/channel/followed.h"
#include "node/core/replica/session/follow.h"
#include "node/core/replica/session/session.h"

#define JOINED UINT64_C(77)

static struct follow *follows_of(struct follows *follows, struct list *session, uint64_t channel)
{
    static struct session whose;
    const struct id id = id_of_number(channel);
    return follow_create(follows, memory_system(), &whose, session, &id, 3);
}

static void there_are_so_many_places_and_no_more(void **state)
{
    (void)state;
    struct follows follows = {.max = 2};
    struct list phone, laptop;
    list_init(&phone);
    list_init(&laptop);
    struct follow *first = follows_of(&follows, &phone, 1);
    struct follow *second = follows_of(&follows, &laptop, 1);
    assert_non_null(first);
    assert_non_null(second);
    assert_null(follows_of(&follows, &phone, 2));
    /* An event of the channel is for both; one who has gone makes room. */
    const struct id channel = id_of_number(1), other = id_of_number(2);
    assert_ptr_equal(follow_of_channel(&follows, &channel, NULL), first);
    assert_ptr_equal(follow_of_channel(&follows, &channel, first), second);
    assert_null(follow_of_channel(&follows, &channel, second));
    follow_remove(&follows, memory_system(), first);
    assert_null(follow_find(&phone, &channel));
    struct follow *third = follows_of(&follows, &phone, 2);
    assert_ptr_equal(follow_find(&phone, &other), third);
    follow_remove(&follows, memory_system(), second);
    follow_remove(&follows, memory_system(), third);
    follows_clear(&follows, memory_system());
}

static struct followed_row shown(uint8_t membership)
{
    struct arena arena;
    struct followed_row row;
    const uint8_t clustering[2 * ID_BYTES] = {1};
    const struct cell cell = {.column = COLUMN_FOLLOWED_MEMBERSHIP,
                              .timestamp = JOINED,
                              .value = slice_of(&membership, 1)};
    arena_init(&arena, memory_system(), 64 * KIB);
    const struct packed_row packed = {.table = TABLE_FOLLOWED,
                                      .clustering = slice_of(clustering, sizeof clustering),
                                      .row = row_build(&arena, &cell, 1)};
    assert_true(followed_row_show(&packed, &row));
    arena_clear(&arena);
    return row;
}

static void who_was_there_before_the_channel_reads_all_of_its_log(void **state)
{
    (void)state;
    assert_true(shown(INBOX_IS_IN).is_in);
    assert_int_equal(shown(INBOX_IS_IN).reads_from, JOINED);
    assert_true(shown(INBOX_WAS_IN).is_in);
    assert_int_equal(shown(INBOX_WAS_IN).reads_from, 0);
    assert_int_equal(shown(INBOX_WAS_IN).version, JOINED);
    assert_false(shown(INBOX_HAS_LEFT).is_in);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(there_are_so_many_places_and_no_more),
        cmocka_unit_test(who_was_there_before_the_channel_reads_all_of_its_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
