/* The immutable part of a message has one form, and only good ones are taken. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/limits.h"
#include "proto/content.h"

static struct content sample(void)
{
    return (struct content){.is_encrypted = true,
                            .type = CONTENT_TYPE_TEXT,
                            .created_at_ms = 0x0102030405060708,
                            .epoch = 300,
                            .sender = slice_of_text("alice"),
                            .body = slice_of_text("hello"),
                            .media_url = slice_of_text("u")};
}

static void bytes_do_not_change(void **state)
{
    (void)state;
    struct content content = sample();
    uint8_t bytes[64];
    const uint8_t expected[] = {1,   1,   1,   1,   2,   3, 4,   5,   6,   7,   8,   0xac, 0x02, 5,
                                'a', 'l', 'i', 'c', 'e', 5, 'h', 'e', 'l', 'l', 'o', 1,    'u'};
    assert_int_equal(content_size(&content), sizeof(expected));
    content_encode(&content, bytes);
    assert_memory_equal(bytes, expected, sizeof(expected));
}

static void what_is_encoded_is_decoded(void **state)
{
    (void)state;
    struct content content = sample(), decoded;
    uint8_t bytes[64];
    content_encode(&content, bytes);
    struct slice encoded = slice_of(bytes, content_size(&content));
    assert_int_equal(content_decode(encoded, &decoded), COLUMBA_OK);
    assert_true(decoded.is_encrypted);
    assert_int_equal(decoded.type, CONTENT_TYPE_TEXT);
    assert_true(decoded.created_at_ms == content.created_at_ms);
    assert_int_equal(decoded.epoch, 300);
    assert_true(slice_equal(decoded.sender, content.sender));
    assert_true(slice_equal(decoded.body, content.body));
    assert_true(slice_equal(decoded.media_url, content.media_url));
    content.epoch = content.media_bytes = UINT64_MAX;
    content_encode(&content, bytes);
    assert_int_equal(content_decode(slice_of(bytes, content_size(&content)), &decoded), COLUMBA_OK);
    assert_true(decoded.epoch == UINT64_MAX && decoded.media_bytes == UINT64_MAX);
}

static void every_truncation_is_refused(void **state)
{
    (void)state;
    struct content content = sample(), decoded;
    uint8_t bytes[64];
    content_encode(&content, bytes);
    for (size_t size = 0; size < content_size(&content); size++) {
        uint8_t *cut = malloc(size + 1);
        assert_non_null(cut);
        memcpy(cut, bytes, size);
        assert_int_equal(content_decode(slice_of(cut, size), &decoded), ERR_MALFORMED);
        free(cut);
    }
    bytes[content_size(&content)] = 0;
    assert_int_equal(content_decode(slice_of(bytes, content_size(&content) + 1), &decoded),
                     ERR_MALFORMED);
}

static const uint8_t hash[CONTENT_MEDIA_HASH_BYTES] = {7};

/* All that a message can say beside its text. */
static struct content full_sample(void)
{
    static const struct id mentions[] = {{{1}}, {{2}}};
    struct content content = sample();
    content.reply_to = (struct id){{9, 8, 7}};
    content.mentions = slice_of(mentions, sizeof(mentions));
    content.mentions_everybody = true;
    content.media_bytes = 300;
    content.media_hash = slice_of(hash, sizeof(hash));
    content.lifetime_s = 3600;
    return content;
}

static void what_a_message_says_beside_its_text_is_kept(void **state)
{
    (void)state;
    struct content content = full_sample(), decoded;
    uint8_t bytes[256], extras[CONTENT_EXTRAS_MAX_BYTES];
    content_encode(&content, bytes);
    size_t size = content_size(&content);
    assert_int_equal(bytes[1], 63);
    assert_int_equal(content_decode(slice_of(bytes, size), &decoded), COLUMBA_OK);
    assert_true(id_equal(&decoded.reply_to, &content.reply_to));
    assert_true(slice_equal(decoded.mentions, content.mentions));
    assert_true(decoded.mentions_everybody);
    assert_int_equal(decoded.media_bytes, 300);
    assert_true(slice_equal(decoded.media_hash, content.media_hash));
    assert_int_equal(decoded.lifetime_s, 3600);
    for (size_t cut = 0; cut < size; cut++) {
        assert_int_equal(content_decode(slice_of(bytes, cut), &decoded), ERR_MALFORMED);
    }
    struct writer writer = writer_of(extras, sizeof(extras));
    content_extras_write(&content, &writer);
    /* Flags without that of sealing, then the last parts of the content. */
    struct slice written = writer_done(&writer);
    assert_int_equal(written.data[0], 62);
    assert_memory_equal(written.data + 1, bytes + size - (written.size - 1), written.size - 1);
}

static enum columba_error decode_altered(void (*alter)(struct content *content))
{
    uint8_t bytes[2048];
    struct content content = full_sample(), decoded;
    alter(&content);
    content_encode(&content, bytes);
    return content_decode(slice_of(bytes, content_size(&content)), &decoded);
}

static void with_unordered_mentions(struct content *content)
{
    static const struct id mentions[] = {{{2}}, {{1}}};
    content->mentions = slice_of(mentions, sizeof(mentions));
}

static void with_a_mention_twice(struct content *content)
{
    static const struct id mentions[] = {{{2}}, {{2}}};
    content->mentions = slice_of(mentions, sizeof(mentions));
}

static void with_mentions(struct content *content, uint8_t count)
{
    static struct id mentions[CONTENT_MENTIONS_MAX + 1];
    for (uint8_t i = 0; i < count; i++) {
        mentions[i].bytes[0] = i;
    }
    content->mentions = slice_of(mentions, count * ID_BYTES);
}

static void with_all_mentions(struct content *content)
{
    with_mentions(content, CONTENT_MENTIONS_MAX);
}

static void with_too_many_mentions(struct content *content)
{
    with_mentions(content, CONTENT_MENTIONS_MAX + 1);
}

static void with_a_short_hash(struct content *content)
{
    content->media_hash.size--;
}

static void with_the_longest_lifetime(struct content *content)
{
    content->lifetime_s = CONTENT_LIFETIME_MAX_S;
}

static void with_a_longer_lifetime(struct content *content)
{
    content->lifetime_s = CONTENT_LIFETIME_MAX_S + 1;
}

static void it_has_one_form_and_limits(void **state)
{
    (void)state;
    assert_int_equal(decode_altered(with_all_mentions), COLUMBA_OK);
    assert_int_equal(decode_altered(with_the_longest_lifetime), COLUMBA_OK);
    assert_int_equal(decode_altered(with_unordered_mentions), ERR_MALFORMED);
    assert_int_equal(decode_altered(with_a_mention_twice), ERR_MALFORMED);
    assert_int_equal(decode_altered(with_too_many_mentions), ERR_MALFORMED);
    assert_int_equal(decode_altered(with_a_short_hash), ERR_MALFORMED);
    assert_int_equal(decode_altered(with_a_longer_lifetime), ERR_MALFORMED);
    /* A part that is announced and says nothing. */
    uint8_t bytes[64];
    struct content content = sample(), decoded;
    content_encode(&content, bytes);
    bytes[1] |= 32;
    bytes[content_size(&content)] = 0;
    assert_int_equal(content_decode(slice_of(bytes, content_size(&content) + 1), &decoded),
                     ERR_MALFORMED);
    /* A second, and one more than 32 bits hold. */
    bytes[content_size(&content)] = 1;
    assert_int_equal(content_decode(slice_of(bytes, content_size(&content) + 1), &decoded),
                     COLUMBA_OK);
    memcpy(bytes + content_size(&content), "\x81\x80\x80\x80\x10", 5);
    assert_int_equal(content_decode(slice_of(bytes, content_size(&content) + 5), &decoded),
                     ERR_MALFORMED);
}

static void who_is_mentioned(void **state)
{
    (void)state;
    struct content content = full_sample();
    const struct id first = {{1}}, other = {{3}};
    assert_true(content_mentions(&content, &other));
    content.mentions_everybody = false;
    assert_true(content_mentions(&content, &first));
    assert_false(content_mentions(&content, &other));
}

static void unknown_forms_and_flags_are_refused(void **state)
{
    (void)state;
    struct content content = sample(), decoded;
    uint8_t bytes[64];
    content_encode(&content, bytes);
    struct slice encoded = slice_of(bytes, content_size(&content));
    bytes[0] = 2;
    assert_int_equal(content_decode(encoded, &decoded), ERR_MALFORMED);
    bytes[0] = 1;
    bytes[1] = 64;
    assert_int_equal(content_decode(encoded, &decoded), ERR_MALFORMED);
    /* Types are the applications': any passes. */
    bytes[1] = 0;
    bytes[2] = 200;
    assert_int_equal(content_decode(encoded, &decoded), COLUMBA_OK);
    assert_int_equal(decoded.type, 200);
}

static enum columba_error decode_with(size_t sender, size_t body, size_t media_url)
{
    static uint8_t text[BODY_MAX_BYTES + 1], bytes[2 * BODY_MAX_BYTES];
    memset(text, 'x', sizeof(text));
    struct content content = {.type = 1,
                              .sender = slice_of(text, sender),
                              .body = slice_of(text, body),
                              .media_url = slice_of(text, media_url)};
    struct content decoded;
    content_encode(&content, bytes);
    return content_decode(slice_of(bytes, content_size(&content)), &decoded);
}

static void texts_have_limits(void **state)
{
    (void)state;
    assert_int_equal(decode_with(1, 0, 0), COLUMBA_OK);
    assert_int_equal(decode_with(0, 0, 0), ERR_MALFORMED); /* everything has a sender */
    assert_int_equal(decode_with(NAME_MAX_BYTES, BODY_MAX_BYTES, CONTENT_MEDIA_URL_MAX_BYTES),
                     COLUMBA_OK);
    assert_int_equal(decode_with(NAME_MAX_BYTES + 1, 0, 0), ERR_TOO_LARGE);
    assert_int_equal(decode_with(1, BODY_MAX_BYTES + 1, 0), ERR_TOO_LARGE);
    assert_int_equal(decode_with(1, 0, CONTENT_MEDIA_URL_MAX_BYTES + 1), ERR_TOO_LARGE);
}

static void a_sender_has_a_name(void **state)
{
    (void)state;
    struct content content = sample(), decoded;
    uint8_t bytes[64];
    content.sender = slice_of("al\nce", 5);
    content_encode(&content, bytes);
    assert_int_equal(content_decode(slice_of(bytes, content_size(&content)), &decoded),
                     ERR_INVALID);
}

static void each_part_stands_alone_and_a_mention_is_of_a_whole_id(void **state)
{
    (void)state;
    static const struct id alike[] = {{{1, [15] = 1}}, {{1, [15] = 2}}, {{1, [15] = 3}}};
    struct content parts[] = {sample(), sample(), sample()}, decoded;
    uint8_t bytes[256];
    parts[0].reply_to = alike[0];
    parts[1].media_bytes = 300;
    parts[2].mentions = slice_of(alike, 2 * ID_BYTES);
    for (unsigned i = 0; i < 3; i++) {
        content_encode(&parts[i], bytes);
        assert_int_equal(content_decode(slice_of(bytes, content_size(&parts[i])), &decoded),
                         COLUMBA_OK);
        assert_true(id_equal(&decoded.reply_to, &parts[i].reply_to));
        assert_int_equal(decoded.media_bytes, parts[i].media_bytes);
        assert_int_equal(content_mentions(&decoded, &alike[1]), i == 2);
        assert_false(content_mentions(&decoded, &alike[2]));
    }
}

static void a_new_one_is_whole_and_of_a_time_that_ids_can_have(void **state)
{
    (void)state;
    struct content content = {.sender = slice_of_text("alice"),
                              .lifetime_s = 9,
                              .media_hash = slice_of((uint8_t[32]){1}, 32)};
    for (unsigned i = 0; i < 3; i++) { /* the latest; later; cut */
        struct content decoded = {0};
        uint8_t bytes[128];
        content.created_at_ms = TIME_MAX_MS + (i == 1);
        content_encode(&content, bytes);
        const struct slice encoded = slice_of(bytes, content_size(&content) - (i == 2));
        assert_int_equal(content_decode_new(encoded, &decoded),
                         i == 0 ? COLUMBA_OK : ERR_MALFORMED);
        assert_int_equal(decoded.media_hash.size, i == 0 ? 32 : 0); /* though no size is said */
        assert_int_equal(content_lifetime(encoded), i == 2 ? 0 : 9);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_do_not_change),
        cmocka_unit_test(what_is_encoded_is_decoded),
        cmocka_unit_test(every_truncation_is_refused),
        cmocka_unit_test(what_a_message_says_beside_its_text_is_kept),
        cmocka_unit_test(it_has_one_form_and_limits),
        cmocka_unit_test(who_is_mentioned),
        cmocka_unit_test(unknown_forms_and_flags_are_refused),
        cmocka_unit_test(texts_have_limits),
        cmocka_unit_test(a_sender_has_a_name),
        cmocka_unit_test(each_part_stands_alone_and_a_mention_is_of_a_whole_id),
        cmocka_unit_test(a_new_one_is_whole_and_of_a_time_that_ids_can_have),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
