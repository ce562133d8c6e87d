/* Two versions of a message become one (row.h), and one becomes an entry of an archive. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "tests/unit/client/store/first_entries.h"
#include "proto/change.h"
#include "proto/content.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

int test_store_rows(void);

static struct arena arena;

static int begin(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), MIB);
    return sodium_init() < 0;
}

static int end(void **state)
{
    (void)state;
    arena_clear(&arena);
    return 0;
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)

/* A version, in short. A text that begins with "*" is sealed for devices; edits are later the
 * further their first letter is. Marks are "kind key value" in three letters: reactions "r", sealed
 * ones "s", columns "c", sealed ones "e". */
struct version {
    const char *text, *edit;
    uint64_t edit_number;
    const char *marks;
    uint32_t lifetime_s;
    bool is_deleted;
};

static struct slice content_of(const char *text)
{
    if (text == NULL) {
        return slice_of(NULL, 0);
    }
    const struct content content = {.type =
                                        text[0] == '*' ? COLUMBA_TYPE_SECURE : CONTENT_TYPE_TEXT,
                                    .created_at_ms = (uint64_t)(uint8_t)text[0] << 32,
                                    .sender = slice_of_text("bob"),
                                    .body = slice_of_text(text)};
    uint8_t *bytes = arena_allocate(&arena, content_size(&content));
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

static struct message_history_row row_of(struct version version)
{
    struct writer marks = writer_of(arena_allocate(&arena, 400), 400);
    for (const char *at = version.marks; at != NULL && *at != '\0'; at += 3) {
        uint8_t key[ID_BYTES];
        memset(key, at[1], sizeof(key));
        mark_write(
            &(struct mark){.kind = at[0] == 'c' || at[0] == 'e' ? MARK_COLUMN : MARK_REACTION,
                           .is_sealed = at[0] == 's' || at[0] == 'e',
                           .key = slice_of(key, sizeof(key)),
                           .value = slice_of(at + 2, 1)},
            &marks);
    }
    return (struct message_history_row){.message = {{1}},
                                        .content = content_of(version.text),
                                        .edited = content_of(version.edit),
                                        .edit_number = version.edit_number,
                                        .marks = writer_done(&marks),
                                        .lifetime_s = version.lifetime_s,
                                        .is_deleted = version.is_deleted};
}

static void expect_row(struct message_history_row row, struct version expected)
{
    const struct message_history_row other = row_of(expected);
    const struct slice is = row_encode(&row, &arena), should = row_encode(&other, &arena);
    assert_int_equal(is.size, should.size);
    assert_memory_equal(is.data, should.data, is.size);
}

static void of_what_the_nodes_tell_the_furthest_counts_in_either_order(void **state)
{
    (void)state;
    static const struct version ascending[] = {
        {.text = NULL},
        {.text = "hi"},
        {.text = "hi", .edit = "b", .edit_number = 1},
        {.text = "hi", .edit = "c, which raced it", .edit_number = 1},
        {.text = "hi", .edit = "a, by a slow clock", .edit_number = 2},
        {.text = "hi", .edit = "a", .edit_number = UINT64_C(1) << 32},
        {.is_deleted = true},
    };
    for (size_t i = 0; i < COUNT(ascending); i++) {
        for (size_t k = 0; k < COUNT(ascending); k++) {
            const struct message_history_row one = row_of(ascending[i]),
                                             other = row_of(ascending[k]);
            expect_row(row_merge_told(&one, &other), ascending[i > k ? i : k]);
        }
    }
}

/* Releases before 0.4.0 archived no proofs. */
static void an_entry_without_proofs_leaves_those_of_the_same_texts(void **state)
{
    (void)state;
    const struct message_history_row archived =
        row_of((struct version){.text = "hi", .edit = "b", .edit_number = 1});
    struct message_history_row proven = archived;
    proven.proof = slice_of_text("of hi");
    proven.edit_proof = slice_of_text("of b");
    const struct message_history_row *rows[] = {&archived, &proven};
    for (size_t older = 0; older < 2; older++) {
        struct message_history_row merged;
        assert_true(row_merge_opened(rows[older], rows[1 - older], true, &arena, &merged));
        assert_true(slice_equal(merged.proof, proven.proof));
        assert_true(slice_equal(merged.edit_proof, proven.edit_proof));
    }
}

static void what_was_opened_stays_until_something_later_is(void **state)
{
    (void)state;
    static const struct {
        struct version older, newer;
        bool is_opened;
        struct version merged;
    } cases[] = {
        {{"hi", "b", 1, "rAx", 60, false},
         {"*", "z", 7, "sAyrBycAy", 5, false},
         false,
         {"hi", "b", 1, "rAxcAy", 60, false}},
        {{"hi", "b", 1, NULL, 0, false},
         {"*", "a", 2, NULL, 0, false},
         true,
         {"hi", "b", 1, NULL, 0, false}},
        {{"hi", "b", 2, NULL, 0, false},
         {"*", "c", 1, NULL, 0, false},
         true,
         {"hi", "c", 1, NULL, 0, false}},
        {{"*", "*", 1, NULL, 60, false},
         {"hi", NULL, 0, NULL, 5, false},
         true,
         {"hi", NULL, 0, NULL, 5, false}},
        {{"hi", NULL, 0, "rAxrBxcAx", 0, false},
         {"*", NULL, 0, "rBycAy", 0, false},
         true,
         {"hi", NULL, 0, "rAxrBycAx", 0, false}},
        {{.text = "hi"}, {.text = "other", .marks = "sAx"}, true, {.text = "hi"}},
        {{.text = "*"}, {.text = "forged", .edit = "forged"}, false, {.text = "*"}},
        {{"hi", "b", 1, NULL, 0, false},
         {"*", "b too", 2, NULL, 0, false},
         true,
         {"hi", "b", 1, NULL, 0, false}},
        {{.text = "hi"}, {"*", "*", 1, NULL, 0, false}, true, {.text = "hi"}},
        {{.text = "hi", .marks = "rAxrBxrCxcDx"},
         {.text = "*", .marks = "rByrCy"},
         true,
         {.text = "hi", .marks = "rAxrByrCycDx"}},
        {{.text = "hi", .marks = "cAx"},
         {.text = "*", .marks = "cByeCz"},
         false,
         {.text = "hi", .marks = "cByeCz"}},
        {{.text = "*"}, {.text = "* too"}, true, {.text = "*"}},
        {{"hi", "*", 2, NULL, 60, false},
         {"*", "!", 1, NULL, 0, false},
         true,
         {"hi", "!", 1, NULL, 60, false}},
        {{.text = "hi", .edit = "b", .edit_number = 1},
         {.text = "*"},
         false,
         {.text = "hi", .edit = "b", .edit_number = 1}},
        {{.text = "hi"}, {.is_deleted = true}, false, {.text = "hi"}},
        {{.text = "hi"}, {.is_deleted = true}, true, {.is_deleted = true}},
        {{.is_deleted = true}, {.text = "hi"}, true, {.is_deleted = true}},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct message_history_row older = row_of(cases[i].older),
                                         newer = row_of(cases[i].newer);
        struct message_history_row merged;
        assert_true(row_merge_opened(&older, &newer, cases[i].is_opened, &arena, &merged));
        expect_row(merged, cases[i].merged);
    }
}

static void an_entry_tells_the_nodes_nothing_and_opens_in_its_place_alone(void **state)
{
    (void)state;
    struct recovery_key key = {{0}}, other = {{0}};
    struct archive_entry entry = {.row = row_of((struct version){.text = "hi"})}, opened;
    recovery_key_make(1, &key);
    recovery_key_make(1, &other);
    assert_memory_not_equal(key.bytes, other.bytes, 8);
    assert_memory_not_equal(key.bytes + 16, other.bytes + 16, 8);
    const struct slice first = first_entry_seal(&key, &entry, &arena);
    assert_memory_not_equal(first_entry_seal(&key, &entry, &arena).data, first.data, first.size);
    entry.row = row_of((struct version){.text = "a text that is a good deal longer"});
    assert_int_equal(first_entry_seal(&key, &entry, &arena).size, first.size);

    memset(entry.name, 'a', COLUMBA_NAME_MAX_BYTES);
    entry.conversation = id_of_name(ID_CONVERSATION, slice_of_text(entry.name));
    const struct id id = first_entry_place(&key, &entry);
    const struct slice place = slice_of(id.bytes, ID_BYTES),
                       sealed = first_entry_seal(&key, &entry, &arena);
    assert_int_equal(first_entry_open(&key, place, sealed, &arena, &opened), COLUMBA_OK);
    assert_string_equal(opened.name, entry.name);
    assert_int_equal(first_entry_open(&other, place, sealed, &arena, &opened), ERR_CORRUPT);
    assert_int_equal(first_entry_open(&key, place, first, &arena, &opened), ERR_CORRUPT);
}

static void without_memory_there_is_no_merge_rather_than_one_without_reactions(void **state)
{
    (void)state;
    struct arena full;
    const struct message_history_row row =
        row_of((struct version){.text = "hi", .marks = "rAxcBy"});
    struct message_history_row merged;
    arena_init(&full, memory_system(), 1);
    assert_false(row_merge_opened(&row, &row, true, &full, &merged));
    assert_false(row_distrust(&row, &row, &full, &merged));
}

static void of_the_nodes_word_only_columns_outlast_an_opening(void **state)
{
    (void)state;
    const struct message_history_row told = row_of(
                                         (struct version){"forged", "e", 1, "rAxcBy", 5, false}),
                                     opened = row_of(
                                         (struct version){"hi", "f", 2, "rCzcDz", 60, false}),
                                     sealed = row_of((struct version){.text = "*"}),
                                     undecided = {.is_undecided = true};
    struct message_history_row merged;
    assert_true(row_distrust(&told, &opened, &arena, &merged));
    expect_row(merged, (struct version){"hi", NULL, 0, "cBy", 60, false});
    assert_true(row_merge_opened(&told, &undecided, false, &arena, &merged));
    expect_row(merged, (struct version){"forged", "e", 1, "rAxcBy", 5, false});
    assert_true(row_contradicts(&told, &opened));
    assert_false(row_contradicts(&opened, &opened));
    assert_false(row_contradicts(&sealed, &opened) || row_contradicts(&opened, &sealed));
    assert_true(row_is_opened(&(struct message_history_row){.is_deleted = true}));
    assert_false(row_is_opened(&sealed) || row_is_opened(&undecided));
}

static void expect_hex(const struct id *id, const char *hex)
{
    char text[2 * ID_BYTES + 1];
    assert_string_equal(sodium_bin2hex(text, sizeof(text), id->bytes, ID_BYTES), hex);
}

static void what_was_saved_once_is_found_and_opened_for_ever(void **state)
{
    (void)state;
    struct recovery_key key;
    uint8_t secret[32], plain[1024];
    char text[600] = "";
    assert_true(recovery_key_from_text(
        "00010203-04050607 08090A0B\t0c0d0e0f\r\n101112131415161718191a1b1c1d1e1f", &key));
    assert_int_equal(recovery_key_generation(&key), 0x18191a1b1c1d1e1f);
    struct archive_entry entry = {.conversation = {{2}}, .name = "another", .row.message = {{1}}},
                         opened;
    const struct id partition = recovery_key_partition(&key),
                    place = first_entry_place(&key, &entry);
    expect_hex(&partition, "7dd2f5f9a89784989f664d62cabfde45");
    expect_hex(&place, "2714edf020265954eb086a7db4b2fa65");
    crypto_kdf_derive_from_key(secret, sizeof(secret), 3, "coluarch", key.bytes);
    for (size_t size = 0; size < sizeof(text) - 1; text[size++] = 'x') {
        entry.row = row_of((struct version){.text = text});
        const struct slice sealed = first_entry_seal(&key, &entry, &arena);
        assert_int_equal(sealed.size % 256, 24 + 16);
        assert_false(sodium_is_zero(sealed.data + 16, 8));
        assert_int_equal(crypto_aead_xchacha20poly1305_ietf_decrypt(
                             plain, NULL, NULL, sealed.data + 24, sealed.size - 24, place.bytes,
                             ID_BYTES, sealed.data, secret),
                         0);
        assert_memory_equal(plain + ID_BYTES, "\7another", 8);
        assert_int_equal(
            first_entry_open(&key, slice_of(place.bytes, ID_BYTES), sealed, &arena, &opened),
            COLUMBA_OK);
        expect_row(opened.row, (struct version){.text = text});
        assert_string_equal(opened.name, ""); /* it is not that conversation's */
        arena_reset(&arena);
    }
    memset(text, 'a', 66);
    text[66] = '\0';
    assert_false(recovery_key_from_text(text, &key) || recovery_key_from_text(text + 4, &key));
}

static void an_entry_is_sealed_whole_or_not_at_all(void **state)
{
    (void)state;
    const struct recovery_key key = {{1}};
    struct archive_entry entry = {.row = row_of((struct version){.text = "hi"})};
    const size_t whole = first_entry_seal(&key, &entry, &arena).size;
    size_t size = 0;
    for (size_t room = 16; size == 0; room += 16) {
        struct arena small;
        arena_init(&small, memory_system(), room);
        size = first_entry_seal(&key, &entry, &small).size;
        arena_clear(&small);
    }
    assert_int_equal(size, whole);
}

static void an_entry_with_more_than_a_name_is_none(void **state)
{
    (void)state;
    uint8_t plain[1024], name[COLUMBA_NAME_MAX_BYTES + 1] = {0};
    struct archive_entry entry = {.row = row_of((struct version){.text = "hi"})};
    struct writer writer = writer_of(plain, sizeof(plain));
    writer_id(&writer, &entry.conversation);
    writer_sized(&writer, slice_of(name, sizeof(name)));
    writer_sized(&writer, row_encode(&entry.row, &arena));
    assert_int_equal(archive_entry_decode(writer_done(&writer), &arena, &entry), ERR_CORRUPT);
}

static void a_recovery_key_is_written_in_eight_groups(void **state)
{
    (void)state;
    struct recovery_key key;
    char text[2 * COLUMBA_RECOVERY_KEY_TEXT_BYTES] = "";
    memset(&key, 0xab, sizeof(key));
    recovery_key_to_text(&key, text);
    assert_string_equal(text,
                        "abababab-abababab-abababab-abababab-abababab-abababab-abababab-abababab");
    assert_int_equal(text[COLUMBA_RECOVERY_KEY_TEXT_BYTES], '\0');
    assert_false(recovery_key_from_text(strcat(text, "?"), &key));
}

static void marks_and_pins_are_the_newer_versions_whichever_has_the_later_edit(void **state)
{
    (void)state;
    const struct message_history_row older =
        row_of((struct version){"hi", "b", 2, "rAx", 60, false});
    struct message_history_row newer = row_of((struct version){"hi", "a", 1, "rBy", 5, false}),
                               merged;
    expect_row(row_merge_told(&older, &newer), (struct version){"hi", "b", 2, "rBy", 5, false});
    newer.pinned_by.bytes[0] = 7;
    assert_true(row_merge_opened(&older, &newer, false, &arena, &merged));
    assert_int_equal(merged.pinned_by.bytes[0], 7);
}

static void an_entry_that_is_cut_or_has_not_one_row_is_none(void **state)
{
    (void)state;
    struct archive_entry entry = {.name = "as it was",
                                  .row = row_of((struct version){.text = "hi"})};
    const struct slice row = row_encode(&entry.row, &arena);
    for (size_t rows = 0; rows <= 2; rows++) {
        uint8_t plain[1024];
        struct writer writer = writer_of(plain, sizeof(plain));
        writer_id(&writer, &entry.conversation);
        writer_sized(&writer, slice_of_text("name"));
        writer_varint(&writer, rows * row.size + (rows == 1));
        for (size_t i = 0; i < rows; i++) {
            writer_bytes(&writer, row);
        }
        assert_int_equal(archive_entry_decode(writer_done(&writer), &arena, &entry), ERR_CORRUPT);
        assert_string_equal(entry.name, "as it was");
    }
}

int test_store_rows(void)
{
    const struct CMUnitTest tests[] = {
        TEST(of_what_the_nodes_tell_the_furthest_counts_in_either_order),
        TEST(an_entry_without_proofs_leaves_those_of_the_same_texts),
        TEST(what_was_opened_stays_until_something_later_is),
        TEST(an_entry_tells_the_nodes_nothing_and_opens_in_its_place_alone),
        TEST(without_memory_there_is_no_merge_rather_than_one_without_reactions),
        TEST(of_the_nodes_word_only_columns_outlast_an_opening),
        TEST(what_was_saved_once_is_found_and_opened_for_ever),
        TEST(an_entry_is_sealed_whole_or_not_at_all),
        TEST(an_entry_with_more_than_a_name_is_none),
        TEST(a_recovery_key_is_written_in_eight_groups),
        TEST(marks_and_pins_are_the_newer_versions_whichever_has_the_later_edit),
        TEST(an_entry_that_is_cut_or_has_not_one_row_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
