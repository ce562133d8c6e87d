/* What a search finds, through the real index. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "client/store/internal.h"
#include "client/store/lists/words.h"

static bool finds(struct slice query, struct slice text)
{
    struct database index;
    assert_true(database_open(&index, ":memory:", false, NULL));
    database_do_once(&index, WORDS_TABLE);
    post_words_put(&index, 1, text);
    char *words = words_query(query);
    const bool is_found =
        words[0] != '\0' &&
        database_row(&index, database_ask(&index, "SELECT 1 FROM word WHERE word MATCH ?1",
                                          VALUES(of_text(words))));
    assert_string_equal(index.text, "");
    database_close(&index);
    free(words);
    return is_found;
}

static void pairs_check(const char *const (*pairs)[2], size_t count, bool is_found)
{
    for (size_t i = 0; i < count; i++) {
        if (finds(slice_of_text(pairs[i][0]), slice_of_text(pairs[i][1])) != is_found) {
            fail_msg("'%s' in '%s'", pairs[i][0], pairs[i][1]);
        }
    }
}

static void words_are_found_in_every_script(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {
        {"北京", "明天我们在北京见面"},
        {"京", "明天我们在北京见面"},
        {"见面　明天", "明天我们在北京见面"},
        {"iphone ", "新しいiPhoneを買った"},
        {"カメラ", "このｶﾒﾗは"},
        {"서울 회의", "서울에서 회의가 있다"},
        {"กรุงเทพ", "พรุ่งนี้ไปกรุงเทพ"},
        {"ភ្នំពេញ", "ទៅភ្នំពេញថ្ងៃស្អែក"},
        {"दिन ", "आज दिन अच्छा है"},
        {"தமிழ்", "நான் தமிழ் பேசுவேன்"},
        {"ελλαδα", "στην ΕΛΛΆΔΑ"},
        {"οδος ", "ΟΔΌΣ"},
        {"елка", "Ёлка"},
        {"שלום", "שָׁלוֹם"},
        {"احمد ", "أَحْمــد"},
        {"میخواهم", "می\u200cخواهم"},
        {"strasse", "Straße"},
        {"lodz istanbul viet", "Łódź, İSTANBUL, Việt"},
        {"café ", "cafe\u0301"},
        {"abc1", "ＡＢＣ１"},
        {"job ", "good job🥳"},
        {"funny", "🤣funny"},
        {"brand ", "Brand™"},
        {"🎉", "done🎉🎉"},
        {"👍", "👍🏽"},
        {"❤", "I ❤️ it"},
        {"👩", "👨‍👩‍👧"},
        {"new \U0001faff", "new\U0001faff"},
        {"it's NOT \"a\" OR (b", "b or a: not, it’s"},
        {"after", "before\xff\xc3"
                  "after"},
    };
    pairs_check(pairs, sizeof(pairs) / sizeof(pairs[0]), true);
}

static void other_words_are_not_found(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {
        {"京北", "明天我们在北京见面"},
        {"北海", "北京和上海"},
        {"दिन", "दान करो"},
        {"はは", "はば"},
        {"가", "간다"},
        {"🎉", "🥳"},
        {"job ", "jobs"},
        {"ob", "job"},
        {"good bad", "good job"},
        {"?!", "what?!"},
    };
    pairs_check(pairs, sizeof(pairs) / sizeof(pairs[0]), false);
}

static void ascii_is_folded_like_any_other_text(void **state)
{
    (void)state;
    for (uint8_t character = 0; character < 0x80; character++) {
        const uint8_t text[] = {character, 'A', character, 'b', character, 0xc2, 0xa0};
        char *quick = words_of_text(slice_of(text, sizeof(text) - 2));
        char *general = words_of_text(slice_of(text, sizeof(text)));
        assert_string_equal(quick, general);
        free(quick);
        free(general);
    }
}

/* No query is a syntax error, and a text is found by itself unless it has no token. */
static void any_bytes_are_a_query(void **state)
{
    (void)state;
    static const char *const pieces[] = {"\"",     "*",    " ",      "a",   "(", "^",
                                         ":",      "\xe2", "\u0301", "北",  "ﷺ", "🥳",
                                         "\u200d", "ุ",     "NEAR",   "\x80"};
    for (unsigned n = 0; n < 16 * 16 * 16; n += 7) {
        char text[64];
        snprintf(text, sizeof(text), "%s%s%s", pieces[n % 16], pieces[n / 16 % 16],
                 pieces[n / 256]);
        char *words = words_of_text(slice_of_text(text));
        if (finds(slice_of_text(text), slice_of_text(text)) != (words[0] != '\0')) {
            fail_msg("'%s'", text);
        }
        free(words);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(words_are_found_in_every_script),
        cmocka_unit_test(other_words_are_not_found),
        cmocka_unit_test(ascii_is_folded_like_any_other_text),
        cmocka_unit_test(any_bytes_are_a_query),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
