/* What a device keeps of where it is: its cursor, which callers store and give back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "client/calls/places.h"

/* Of a host's log: the user's, or with a number that of a channel. */
static struct message_position position(uint8_t host, uint8_t channel, uint64_t sequence)
{
    return (struct message_position){.host = {{host}},
                                     .incarnation = 5,
                                     .sequence = sequence,
                                     .skip = channel * 0x10001u,
                                     .channel = {{channel}}};
}

static void expect(const struct places *places, const struct message_position *positions,
                   uint32_t count)
{
    assert_int_equal(places->count, count);
    for (uint32_t i = 0; i < count; i++) {
        assert_true(id_equal(&places->positions[i].host, &positions[i].host));
        assert_true(id_equal(&places->positions[i].channel, &positions[i].channel));
        assert_int_equal(places->positions[i].sequence, positions[i].sequence);
        assert_int_equal(places->positions[i].incarnation, positions[i].incarnation);
        assert_int_equal(places->positions[i].skip, positions[i].skip);
    }
}

static void an_answer_moves_what_it_tells_of_and_leaves_the_other_channels(void **state)
{
    (void)state;
    const struct message_position first[] = {position(1, 0, 10), position(2, 0, 10),
                                             position(1, 7, 20), position(1, 8, 30)};
    const struct message_position second[] = {position(1, 0, 11), position(2, 0, 12),
                                              position(1, 8, 31)};
    const struct message_position both[] = {position(1, 0, 11), position(2, 0, 12),
                                            position(1, 8, 31), position(1, 7, 20)};
    struct places places = {.count = 0};
    places_move(&places, &(struct message_sync_events){.positions = first, .position_count = 4});
    expect(&places, first, 4);
    places_move(&places, &(struct message_sync_events){.positions = second, .position_count = 3});
    expect(&places, both, 4);
}

static void the_channels_that_were_not_told_of_for_longest_are_left_out(void **state)
{
    (void)state;
    struct places places = {.count = 0};
    for (unsigned i = 1; i < 2 * POSITIONS_MAX; i++) {
        const struct message_position told[] = {position(1, 0, i), position(1, (uint8_t)i, i)};
        places_move(&places, &(struct message_sync_events){.positions = told, .position_count = 2});
        assert_int_equal(places.count, i + 1 < POSITIONS_MAX ? i + 1 : POSITIONS_MAX);
    }
    for (uint32_t i = 1; i < places.count; i++) {
        assert_int_equal(places.positions[i].sequence, 2 * POSITIONS_MAX - i);
    }
}

static void a_cursor_is_read_back_and_a_part_of_one_is_none(void **state)
{
    (void)state;
    const struct id owner = {{7}};
    uint8_t cursor[64 + POSITIONS_MAX * 64];
    struct places places = {.count = POSITIONS_MAX}, back = {.count = 0};
    for (uint32_t i = 0; i < places.count; i++) {
        places.positions[i] = position((uint8_t)i, 3, i);
    }
    size_t size = places_size(&places);
    assert_true(size < sizeof cursor);
    places_encode(&places, owner, cursor);
    assert_true(places_decode(slice_of(cursor, size), owner, &back));
    expect(&back, places.positions, POSITIONS_MAX);
    assert_false(places_decode(slice_of(cursor, size - 1), owner, &back));
    assert_false(places_decode(slice_of(cursor, size + 1), owner, &back));
    assert_false(places_decode(slice_of(cursor, size), (struct id){{8}}, &back));
    cursor[0] = 9;
    assert_false(places_decode(slice_of(cursor, size), owner, &back));
    assert_int_equal(back.count, POSITIONS_MAX); /* untouched */
}

static void the_users_own_places_are_those_of_the_last_answer_alone(void **state)
{
    (void)state;
    const struct message_position channel = position(1, 7, 20);
    struct places places = {.count = 1, .positions = {position(1, 0, 10)}};
    places_move(&places, &(struct message_sync_events){.positions = &channel, .position_count = 1});
    expect(&places, &channel, 1);
}

static void a_cursor_of_no_known_format_is_none_however_short(void **state)
{
    (void)state;
    struct places places;
    for (uint8_t format = 0; format < 5; format++) {
        assert_false(places_decode(slice_of(&format, 1), (struct id){{7}}, &places));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_moves_what_it_tells_of_and_leaves_the_other_channels),
        cmocka_unit_test(the_channels_that_were_not_told_of_for_longest_are_left_out),
        cmocka_unit_test(a_cursor_is_read_back_and_a_part_of_one_is_none),
        cmocka_unit_test(the_users_own_places_are_those_of_the_last_answer_alone),
        cmocka_unit_test(a_cursor_of_no_known_format_is_none_however_short),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
