/* The text that gives a node the keys of its files. */
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/data_keys.h"

#define ONE "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define OTHER "FFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFF"

static struct data_keys keys;
static char problem[DATA_KEYS_PROBLEM_BYTES];

static bool parses(const char *text)
{
    return data_keys_parse(&keys, slice_of_text(text), problem);
}

/* As Python's hashlib.blake2b has them. Were they to change, no file could be read any more. */
static void id_and_secret_follow_from_a_key_for_ever(void **state)
{
    (void)state;
    char text[2 * DATA_KEY_BYTES + 1];
    assert_true(parses(ONE));
    data_key_id_text(keys.of[0].id, text);
    assert_string_equal(text, "cb24b80e8744c47d");
    sodium_bin2hex(text, sizeof text, keys.of[0].secret, DATA_KEY_BYTES);
    assert_string_equal(text, "3c6425ddf02206fddc7e8c99c4cfa1c82a3fee78b0108cc459dc8a166e9daa87");
}

static void the_last_key_writes_and_all_are_found(void **state)
{
    (void)state;
    assert_true(parses("# old\n" ONE "\r\n\n  " OTHER " \n# nothing more"));
    assert_int_equal(keys.count, 2);
    assert_ptr_equal(data_keys_newest(&keys), &keys.of[1]);
    assert_ptr_equal(data_keys_find(&keys, keys.of[0].id), &keys.of[0]);
    assert_null(data_keys_find(&keys, (const uint8_t[DATA_KEY_ID_BYTES]){0}));
    assert_null(data_keys_find(NULL, keys.of[0].id));
    struct data_key alike = keys.of[0];
    alike.id[DATA_KEY_ID_BYTES - 1] ^= 1;
    assert_null(data_keys_find(&keys, alike.id));
}

static void what_is_no_list_of_keys_is_refused_by_its_line(void **state)
{
    (void)state;
    const char *wrong[] = {ONE "\n" ONE "00", ONE "\n" ONE "0", ONE "\n0001", "\nsesame"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_false(parses(wrong[i]));
        assert_string_equal(problem, "line 2 is not a key: expected 64 hexadecimal digits");
    }
    assert_false(parses(""));
    assert_false(parses("# " ONE "\n"));
    assert_non_null(strstr(problem, "contains no key"));
}

static void keys_are_bounded(void **state)
{
    (void)state;
    static char text[DATA_KEYS_TEXT_MAX_BYTES + 2];
    for (unsigned i = 0; i < DATA_KEYS_MAX; i++) {
        strcat(text, ONE "\n");
    }
    assert_true(parses(text));
    assert_false(parses(strcat(text, OTHER)));
    assert_non_null(strstr(problem, "exceeds the number of keys"));
    memset(text + sizeof ONE, '#', sizeof text - sizeof ONE - 1);
    assert_false(parses(text));
    assert_non_null(strstr(problem, "too long"));
}

static void the_text_is_bounded(void **state)
{
    (void)state;
    static char text[DATA_KEYS_TEXT_MAX_BYTES + 2] = ONE "\n";
    memset(text + strlen(text), '#', DATA_KEYS_TEXT_MAX_BYTES - strlen(text));
    assert_true(parses(text));
    strcat(text, "#");
    assert_false(parses(text));
    assert_string_equal(problem, "it is too long for a list of keys");
}

static void the_last_of_several_lines_needs_no_end(void **state)
{
    (void)state;
    static struct data_keys read;
    char given[80], why[DATA_KEYS_PROBLEM_BYTES];
    snprintf(given, sizeof given, "# one\n%064dx\n", 1);
    assert_true(data_keys_parse(&read, slice_of(given, 6 + 64), why));
}

static void spaces_and_tabs_may_stand_around_a_key(void **state)
{
    (void)state;
    struct data_keys parsed;
    char said[DATA_KEYS_PROBLEM_BYTES], line[2 + 64 + 3] = "\t ";
    memcpy((char *)memset(line + 2, 'a', 64) + 64, " \t\r", 3);
    assert_true(data_keys_parse(&parsed, slice_of(line, sizeof line), said) && parsed.count == 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(id_and_secret_follow_from_a_key_for_ever),
        cmocka_unit_test(the_last_key_writes_and_all_are_found),
        cmocka_unit_test(what_is_no_list_of_keys_is_refused_by_its_line),
        cmocka_unit_test(keys_are_bounded),
        cmocka_unit_test(the_text_is_bounded),
        cmocka_unit_test(the_last_of_several_lines_needs_no_end),
        cmocka_unit_test(spaces_and_tabs_may_stand_around_a_key),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
