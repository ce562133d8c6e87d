/* What a search finds, through the real index. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "client/store/lists/search_index.h"
#include "client/store/lists/words.h"
#include "client/store/schema.h"

static struct database file;

static void numbers_find(struct slice query, sqlite3_str *numbers)
{
    char *words = words_query(query);
    sqlite3_str_appendall(numbers, ",");
    search_index_find(&file, words, numbers);
    assert_string_equal(file.text, "");
    free(words);
}

/* With the terms of its part, and without. */
static bool finds(struct slice query, struct slice text)
{
    sqlite3_str *numbers = sqlite3_str_new(NULL);
    search_index_put(&file, 1, text);
    numbers_find(query, numbers);
    database_do_once(&file, "REPLACE INTO search_part VALUES (1, 0)");
    search_index_rebuild(&file);
    numbers_find(query, numbers);
    search_index_put(&file, 1, slice_of_text(""));
    const bool is_found = strcmp(sqlite3_str_value(numbers), ",1,,1,") == 0;
    assert_true(is_found || strcmp(sqlite3_str_value(numbers), ",,") == 0);
    sqlite3_free(sqlite3_str_finish(numbers));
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

#define MODEL_TEXTS 400U
#define MODEL_WORDS 600U

static void query_check(char *const *texts, unsigned word)
{
    char query[16];
    char spaced[16];
    sqlite3_str *numbers = sqlite3_str_new(NULL);
    snprintf(query, sizeof(query), "w%u ", word);
    snprintf(spaced, sizeof(spaced), " w%u ", word);
    numbers_find(slice_of_text(query), numbers);
    for (unsigned number = 1; number < MODEL_TEXTS; number++) {
        char listed[16];
        snprintf(listed, sizeof(listed), ",%u,", number);
        const char *first = strstr(sqlite3_str_value(numbers), listed);
        assert_int_equal(first != NULL,
                         texts[number] != NULL && strstr(texts[number], spaced) != NULL);
        assert_true(first == NULL || strstr(first + 1, listed) == NULL);
    }
    sqlite3_free(sqlite3_str_finish(numbers));
}

/* Long texts make many parts, which edits then split, and the removal of runs empties. */
static void searches_are_right_whenever_parts_are_built(void **state)
{
    (void)state;
    char *texts[MODEL_TEXTS] = {NULL};
    struct random random;
    random_init(&random, 1);
    for (unsigned step = 0; step < 1500; step++) {
        const unsigned first = 1 + (unsigned)(random_next(&random) % (MODEL_TEXTS - 1));
        const bool removes = step % 50 == 49;
        for (unsigned number = first; number < MODEL_TEXTS && number < first + (removes ? 60 : 1);
             number++) {
            sqlite3_str *text = sqlite3_str_new(NULL);
            for (uint64_t left = removes ? 0 : random_next(&random) % MODEL_WORDS; left > 0;
                 left--) {
                sqlite3_str_appendf(text, " w%u ",
                                    (unsigned)(random_next(&random) % (4 * MODEL_WORDS)));
            }
            sqlite3_free(texts[number]);
            texts[number] = sqlite3_str_finish(text);
            search_index_put(&file, number,
                             slice_of_text(texts[number] != NULL ? texts[number] : ""));
        }
        while (step % 25 == 0 && !search_index_extend(&file) && search_index_has_gap(&file)) {
            search_index_rebuild(&file);
        }
        query_check(texts, (unsigned)(random_next(&random) % (4 * MODEL_WORDS)));
    }
    for (unsigned number = 1; number < MODEL_TEXTS; number++) {
        search_index_put(&file, number, slice_of_text(""));
        sqlite3_free(texts[number]);
    }
    assert_int_equal(database_number(&file, "SELECT count(*) FROM search_term"), 0);
    while (search_index_has_gap(&file)) {
        search_index_rebuild(&file);
    }
    assert_int_equal(database_number(&file, "SELECT count(*) FROM search_part"), 1);
    assert_string_equal(file.text, "");
}

static int file_open(void **state)
{
    (void)state;
    struct schema_owner owner = {.user = "alice", .device = "phone"};
    return !database_open(&file, ":memory:", false, NULL) || !schema_open(&file, false, &owner);
}

static int file_close(void **state)
{
    (void)state;
    database_close(&file);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(words_are_found_in_every_script),
        cmocka_unit_test(other_words_are_not_found),
        cmocka_unit_test(ascii_is_folded_like_any_other_text),
        cmocka_unit_test(any_bytes_are_a_query),
        cmocka_unit_test(searches_are_right_whenever_parts_are_built),
    };
    return cmocka_run_group_tests(tests, file_open, file_close);
}
