/* Acts as they are stored, and the names of direct conversations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/limits.h"
#include "base/name.h"
#include "proto/act.h"
#include "proto/pair.h"

static void an_act_comes_back_as_it_was(void **state)
{
    (void)state;
    const uint8_t users[32] = {1, [16] = 2};
    const struct act_record act = {.kind = ACT_REMOVE,
                                   .role = MEMBER_ADMIN,
                                   .by = slice_of_text("ann"),
                                   .users = users,
                                   .user_count = 2};
    uint8_t bytes[128];
    struct act_record read;
    size_t size = act_record_size(&act);
    act_record_encode(&act, bytes);
    assert_int_equal(act_record_decode(slice_of(bytes, size), &read), COLUMBA_OK);
    assert_int_equal(read.kind, ACT_REMOVE);
    assert_int_equal(read.role, MEMBER_ADMIN);
    assert_true(slice_equal(read.by, act.by));
    assert_int_equal(read.user_count, 2);
    assert_memory_equal(read.users, users, sizeof users);
    for (size_t cut = 0; cut < size; cut++) {
        assert_int_equal(act_record_decode(slice_of(bytes, cut), &read), ERR_MALFORMED);
    }
    static const size_t zeroed[] = {0, 1, 4}; /* the format, the kind, a letter of who did it */
    for (size_t i = 0; i < sizeof zeroed / sizeof zeroed[0]; i++) {
        act_record_encode(&act, bytes);
        bytes[zeroed[i]] = 0;
        assert_int_equal(act_record_decode(slice_of(bytes, size), &read), ERR_MALFORMED);
    }
    act_record_encode(&act, bytes);
    bytes[size] = 0;
    assert_int_equal(act_record_decode(slice_of(bytes, size + 1), &read), ERR_MALFORMED);
    memcpy(bytes + size - sizeof users - 1, "\x80\x80\x80\x80\x10", 5); /* 2^32 users */
    assert_int_equal(act_record_decode(slice_of(bytes, size - sizeof users + 4), &read),
                     ERR_MALFORMED);
}

static struct slice named(const char *a, const char *b, uint8_t *buffer)
{
    return slice_of(buffer, pair_name(slice_of_text(a), slice_of_text(b), buffer));
}

static void assert_same(const char *a, const char *b, const char *c, const char *d, bool is_same)
{
    uint8_t first[NAME_MAX_BYTES], second[NAME_MAX_BYTES];
    struct slice one = named(a, b, first);
    assert_null(name_problem(one));
    assert_true(pair_is_named(one));
    assert_int_equal(slice_equal(one, named(c, d, second)), is_same);
}

static void two_users_have_one_name_whoever_asks(void **state)
{
    (void)state;
    uint8_t buffer[NAME_MAX_BYTES];
    assert_true(slice_equal(named("ben", "ann", buffer), slice_of_text("direct:ann,ben")));
    assert_same("ann", "ben", "ben", "ann", true);
    assert_same("a,b", "c", "c", "a,b", true);
}

static const char *other_in(const char *conversation, const char *user)
{
    static char text[NAME_MAX_BYTES + 1];
    struct slice other = pair_other(slice_of_text(conversation), slice_of_text(user));
    snprintf(text, sizeof text, "%.*s", (int)other.size, (const char *)other.data);
    return text;
}

static void most_names_tell_who_the_other_one_is(void **state)
{
    (void)state;
    assert_string_equal(other_in("direct:ann,ben", "ann"), "ben");
    assert_string_equal(other_in("direct:ann,ben", "ben"), "ann");
    static const char *const silent[] = {
        "direct:ann,bob", "direct:#61cfaa71f61eccc88dbef5724fdc8f88",
        "direct:",        "ann,ben",
        "direct:ben",     ""};
    for (unsigned i = 0; i < sizeof silent / sizeof silent[0]; i++) {
        assert_string_equal(other_in(silent[i], "ben"), "");
    }
}

/* Or two users who have talked would begin anew. */
static void a_pair_keeps_its_name_for_ever(void **state)
{
    (void)state;
    uint8_t buffer[NAME_MAX_BYTES];
    char half[NAME_MAX_BYTES];
    memset(half, 'x', sizeof half);
    size_t room = NAME_MAX_BYTES - strlen("direct:a,");
    half[room] = '\0';
    assert_int_equal(named("a", half, buffer).size, NAME_MAX_BYTES); /* as it is, if it fits */
    half[room] = 'x';
    half[room + 1] = '\0';
    assert_int_equal(named("a", half, buffer).data[strlen("direct:")], '#');
    assert_int_equal(named("a", "b,c", buffer).data[strlen("direct:")], '#');
    assert_true(slice_equal(named("#a", "b", buffer),
                            slice_of_text("direct:#cef66f1b0000842fe98da23aeec6fd3b")));
    assert_true(slice_equal(named("a,b", "c", buffer),
                            slice_of_text("direct:#a300bfba0000ecd7071f60bb89005698")));
}

static void no_two_pairs_have_one_name(void **state)
{
    (void)state;
    assert_same("a,b", "c", "a", "b,c", false);
    assert_same("#a", "b", "#a,b", "c", false);
    char longest[NAME_MAX_BYTES + 1], other[NAME_MAX_BYTES + 1];
    memset(longest, 'x', NAME_MAX_BYTES);
    memset(other, 'y', NAME_MAX_BYTES);
    longest[NAME_MAX_BYTES] = other[NAME_MAX_BYTES] = '\0';
    assert_same(longest, other, other, longest, true);
    assert_same(longest, other, longest, "y", false);
    assert_false(pair_is_named(slice_of_text("picnic")));
}

static void an_act_names_no_more_users_than_a_write_has_rows(void **state)
{
    (void)state;
    static uint8_t users[(WRITE_MAX_ROWS + 1) * ID_BYTES], bytes[sizeof users + 16];
    for (uint32_t count = WRITE_MAX_ROWS; count <= WRITE_MAX_ROWS + 1; count++) {
        struct act_record act = {.kind = ACT_REMOVE, .users = users, .user_count = count};
        act_record_encode(&act, bytes);
        assert_int_equal(act_record_decode(slice_of(bytes, act_record_size(&act)), &act),
                         count == WRITE_MAX_ROWS ? COLUMBA_OK : ERR_MALFORMED);
    }
}

static void what_begins_like_a_pairs_name_is_one(void **state)
{
    (void)state;
    uint8_t buffer[NAME_MAX_BYTES];
    assert_true(pair_is_named(slice_of_text("direct:")));
    assert_false(pair_is_named(slice_of_text("direct")));
    assert_false(pair_is_named(slice_of_text("directors")));
    assert_int_equal(named("", "bob", buffer).data[strlen("direct:")], '#');
}

static void the_longest_name_comes_back(void **state)
{
    (void)state;
    uint8_t name[NAME_MAX_BYTES], bytes[2 * NAME_MAX_BYTES];
    const struct act_record record = {.kind = ACT_ADD,
                                      .by = slice_of(memset(name, 'a', sizeof name), sizeof name),
                                      .users = name,
                                      .user_count = 1};
    struct act_record back;
    act_record_encode(&record, bytes);
    assert_int_equal(act_record_decode(slice_of(bytes, act_record_size(&record)), &back),
                     COLUMBA_OK);
    assert_true(slice_equal(back.by, record.by));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_act_comes_back_as_it_was),
        cmocka_unit_test(two_users_have_one_name_whoever_asks),
        cmocka_unit_test(most_names_tell_who_the_other_one_is),
        cmocka_unit_test(a_pair_keeps_its_name_for_ever),
        cmocka_unit_test(no_two_pairs_have_one_name),
        cmocka_unit_test(an_act_names_no_more_users_than_a_write_has_rows),
        cmocka_unit_test(what_begins_like_a_pairs_name_is_one),
        cmocka_unit_test(the_longest_name_comes_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
