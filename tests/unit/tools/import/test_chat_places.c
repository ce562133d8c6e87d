/* Files that overlap within one stamp, imported one after the other. A letter is a line. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "tools/import/alignment/chat_places.h"

#define LINES_MAX 1024u

static struct chat_message store[LINES_MAX];
static size_t stored_count;
/* How the next file is, and what is known of the stored messages beside id and text. */
static bool ends_file;
static struct chat_message line_kind;
static struct columba_message stored_kind;
static const char letters[] = "abcdefghijklmnopqrstuvwxyz";

/* Returns how many were displaced. Every two letters have one hash. */
static size_t import(const char *file)
{
    static struct chat_message lines[LINES_MAX];
    static struct chat_stored stored[LINES_MAX];
    const struct chat_stamp stamp = {lines,     strlen(file), stored, stored_count,
                                     ends_file, false,        false};
    size_t displaced = 0;
    for (uint32_t i = 0; i < stamp.count; i++) {
        lines[i] =
            (struct chat_message){.sender = "ann",
                                  .text = &letters[file[i] - 'a'],
                                  .text_bytes = 2,
                                  .ts_ms = UINT64_C(1714521600000),
                                  .hash = (uint32_t)(file[i] - 'a') % 13 * 0x55555,
                                  .place = CHAT_PLACE_FIRST + i * chat_place_step(stamp.count)};
        chat_message_make_id(&lines[i]);
        lines[i].has_own_id = line_kind.has_own_id;
        lines[i].has_foreign_id = line_kind.has_foreign_id;
    }
    for (size_t i = 0; i < stored_count; i++) {
        stored_kind.id = store[i].id;
        stored_kind.body = store[i].text;
        stored_kind.body_bytes = 2;
        stored[i] = chat_stored_of(&stored_kind);
    }
    assert_true(stamp.count == 0 || stored_count == 0 || chat_places_find(&stamp, &displaced));
    for (size_t i = 0; i < stamp.count; i++) {
        size_t at = 0;
        assert_true(lines[i].has_own_id ||
                    lines[i].place == chat_id_bits(&lines[i].id) >> CHAT_HASH_BITS);
        while (at < stored_count && memcmp(&store[at].id, &lines[i].id, sizeof(lines[i].id)) != 0) {
            at++;
        }
        if (at == stored_count) {
            store[stored_count++] = lines[i];
        }
    }
    chat_conversation_order(
        &(struct chat_conversation){.messages = store, .message_count = stored_count});
    return displaced;
}

static const char *history(void)
{
    static char text[LINES_MAX + 1];
    for (size_t i = 0; i < stored_count; i++) {
        text[i] = *store[i].text;
    }
    text[stored_count] = '\0';
    return text;
}

static const char *after(const char *first, const char *second)
{
    stored_count = 0;
    assert_int_equal(import(first) + import(second), 0);
    return history();
}

static void lines_meet_and_new_ones_find_their_places(void **state)
{
    (void)state;
    assert_string_equal(after("abcde", "abde"), "abcde");
    assert_string_equal(after("bd", "abcde"), "abcde");
    assert_string_equal(after("abc", "de"), "abcde");
    assert_string_equal(after("abc", "cba"), "abc");
    assert_string_equal(after("aba", "bac"), "abac");
    assert_string_equal(after("ab", "bn"), "abn"); /* of a's hash, with another text */
    assert_string_equal(after("aba", "cbdae"), "acbdae");
    assert_string_equal(after("ab", "cbdae"), "dacbe");
    assert_string_equal(after("aaa", "bcdaeaf"), "bcdaeaaf");
    assert_string_equal(after("ab", "cdbefag"), "efacdbg");
    assert_string_equal(after("ab", "cba"), "acb");
    assert_string_equal(after("aba", "bacad"), "cabad");
}

static void without_room_the_order_gives_way_and_it_is_said(void **state)
{
    char file[303] = {0};
    (void)state;
    after("a", "ac");
    memset(file, 'b', 302);
    file[0] = 'a';
    file[301] = 'c';
    assert_int_equal(import(file), 300);
    assert_int_equal(stored_count, 302);
    assert_memory_equal(history(), "acbb", 4);
    assert_int_equal(import(file), 0);
    assert_int_equal(stored_count, 302);
}

static void a_file_that_ends_in_a_stamp_has_its_first_lines(void **state)
{
    (void)state;
    ends_file = true;
    assert_string_equal(after("de", "abc"), "abcde");
    assert_string_equal(after("de", "ef"), "def");
    ends_file = false;
}

static void a_hash_is_enough_where_texts_cannot_be_compared(void **state)
{
    (void)state;
    static const struct columba_message kinds[] = {{.edit_number = 1},
                                                   {.is_deleted = true},
                                                   {.problem = COLUMBA_ERROR_WRONG_KEY},
                                                   {.is_encrypted = true}};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        stored_kind = kinds[i];
        assert_string_equal(after("ab", "bnc"), kinds[i].is_encrypted ? "abnc" : "abc");
    }
    line_kind = (struct chat_message){.has_foreign_id = true};
    assert_string_equal(after("ab", "bnc"), "abc");
    line_kind = (struct chat_message){.has_own_id = true}; /* which alone tells it */
    assert_int_equal(strlen(after("ab", "ba")), 4);
    line_kind = (struct chat_message){0};
    after("a", "");
    store[0].sender = "bob";
    chat_message_make_id(&store[0]);
    import("a");
    assert_int_equal(stored_count, 2);
}

static void an_import_that_broke_off_goes_on_with_the_ids_it_would_have_given(void **state)
{
    (void)state;
    char file[301] = {0};
    memset(file, 'a', 300);
    after(file, "");
    const struct columba_id last = store[299].id;
    stored_count = 7;
    assert_int_equal(import(file), 0);
    assert_memory_equal(&store[299].id, &last, sizeof(last));
}

static void there_is_room_for_255_lines_between_two(void **state)
{
    (void)state;
    for (size_t count = 255; count <= 256; count++) {
        char file[300] = "a";
        after("ac", "");
        memset(file + 1, 'b', count);
        strcat(file, "cd");
        assert_int_equal(import(file), count == 255 ? 0 : 256);
        assert_string_equal(history() + count, count == 255 ? "bcd" : "bbd");
    }
}

/* Messages that were sent, not imported, have any place. */
static void without_room_behind_the_last_lines_stand_before_the_first(void **state)
{
    (void)state;
    after("ab", "");
    store[1].place = CHAT_PLACES_MAX - 2;
    chat_message_make_id(&store[1]);
    assert_int_equal(import("cd"), 2);
    assert_string_equal(history(), "cdab");
    assert_int_equal(import("e"), 0);
    assert_string_equal(history(), "cdabe");
    store[0].place = 1;
    chat_message_make_id(&store[0]);
    assert_int_equal(import("fc"), 0);
    assert_string_equal(history(), "fcdabe");
    line_kind.has_own_id = true; /* which is where it belongs */
    assert_int_equal(import("g"), 0);
    line_kind.has_own_id = false;
}

static size_t count_of(const char *text, char letter)
{
    size_t count = 0;
    for (; *text; text++) {
        count += *text == letter;
    }
    return count;
}

static void each_line_is_there_as_often_as_in_the_file_that_has_it_most(void **state)
{
    struct random random;
    (void)state;
    random_init(&random, 1);
    for (unsigned round = 0; round < 2000; round++) {
        size_t most[4] = {0};
        stored_count = 0;
        for (unsigned files = 0; files < 5; files++) {
            char file[10] = {0};
            for (uint32_t i = random_below(&random, 10); i-- > 0;) {
                file[i] = letters[random_below(&random, 4)];
            }
            import(file);
            for (size_t i = 0; i < 4; i++) {
                size_t count = count_of(file, letters[i]);
                most[i] = count > most[i] ? count : most[i];
                assert_int_equal(count_of(history(), letters[i]), most[i]);
            }
        }
    }
}

static void runs_that_go_to_the_same_end_stay_together(void **state)
{
    (void)state;
    static const char *const rows[][3] = {{"cdaefb", "efcdab", "2"}, {"cdbefagh", "ghefcdab", "4"}};
    for (size_t i = 0; i < 2; i++) {
        after("ab", "");
        for (uint32_t k = 0; k < 2; k++) {
            store[k].place = CHAT_PLACES_MAX - 2 + k;
            chat_message_make_id(&store[k]);
        }
        assert_int_equal(import(rows[i][0]), rows[i][2][0] - '0');
        assert_string_equal(history(), rows[i][1]);
    }
    after("ab", "");
    store[0].place = 0;
    store[1].place = 1;
    chat_message_make_id(&store[0]);
    chat_message_make_id(&store[1]);
    assert_int_equal(import("hgafebdc"), 4);
    assert_string_equal(history(), "abhgfedc");
    assert_string_equal(after("ab", "hgbfea"), "feahgb");
}

static void whatever_part_of_a_file_came_first_the_whole_has_its_order(void **state)
{
    (void)state;
    static const char whole[] = "hbakmced";
    for (unsigned bits = 0; bits < 2 * 256; bits++) {
        char part[sizeof(whole)] = "";
        for (size_t i = 0; i < 8; i++) {
            strncat(part, whole + i, bits >> i & 1);
        }
        ends_file = bits >> 8;
        assert_string_equal(after(part, whole), whole);
        assert_string_equal(after(whole, part), whole);
    }
    ends_file = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_meet_and_new_ones_find_their_places),
        cmocka_unit_test(without_room_the_order_gives_way_and_it_is_said),
        cmocka_unit_test(each_line_is_there_as_often_as_in_the_file_that_has_it_most),
        cmocka_unit_test(a_file_that_ends_in_a_stamp_has_its_first_lines),
        cmocka_unit_test(a_hash_is_enough_where_texts_cannot_be_compared),
        cmocka_unit_test(an_import_that_broke_off_goes_on_with_the_ids_it_would_have_given),
        cmocka_unit_test(there_is_room_for_255_lines_between_two),
        cmocka_unit_test(without_room_behind_the_last_lines_stand_before_the_first),
        cmocka_unit_test(runs_that_go_to_the_same_end_stay_together),
        cmocka_unit_test(whatever_part_of_a_file_came_first_the_whole_has_its_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
