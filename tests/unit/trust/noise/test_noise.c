/* Noise handshakes: byte for byte those of other implementations, and nobody else's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <jansson.h>
#include <sodium.h>

#include "trust/noise/handshake.h"

static int setup(void **state)
{
    (void)state;
    return sodium_init() < 0 ? -1 : 0;
}

/* ---- vectors ---- */

static struct slice bytes_of(const json_t *vector, const char *key, uint8_t *buffer, size_t size)
{
    const char *hex = json_string_value(json_object_get(vector, key));
    size_t got = 0;
    if (hex == NULL) {
        return slice_of(NULL, 0);
    }
    assert_int_equal(sodium_hex2bin(buffer, size, hex, strlen(hex), NULL, &got, NULL), 0);
    return slice_of(buffer, got);
}

static const char *const names[NOISE_PATTERNS] = {
    [NOISE_XX] = "Noise_XX_25519_ChaChaPoly_BLAKE2b",
    [NOISE_IK] = "Noise_IK_25519_ChaChaPoly_BLAKE2b",
    [NOISE_KK] = "Noise_KK_25519_ChaChaPoly_BLAKE2b",
    [NOISE_XX_FALLBACK] = "Noise_XXfallback_25519_ChaChaPoly_BLAKE2b",
};

/* NOISE_PATTERNS: one that is not made here. */
static enum noise_pattern pattern_of(const json_t *vector)
{
    const char *name = json_string_value(json_object_get(vector, "protocol_name"));
    enum noise_pattern pattern = 0;
    while (pattern < NOISE_PATTERNS && strcmp(names[pattern], name) != 0) {
        pattern++;
    }
    return pattern;
}

static void pair_of(const json_t *vector, const char *key, struct noise_pair *out_pair)
{
    uint8_t secret[NOISE_KEY_BYTES];
    struct slice bytes = bytes_of(vector, key, secret, sizeof secret);
    *out_pair = (struct noise_pair){0}; /* where this side has none */
    if (bytes.size > 0) {
        noise_pair_init(out_pair, secret);
    }
}

/* A side begins as the vector has it. */
static void side_begin(const json_t *vector, const char *prefix, const struct noise_pair *other,
                       struct noise_handshake *out_side)
{
    char key[32];
    uint8_t prologue[128], remote[NOISE_KEY_BYTES];
    struct noise_pair own, fresh;
    struct noise_setup setup_of_it = {.pattern = pattern_of(vector),
                                      .is_initiator = prefix[0] == 'i',
                                      .own = &own,
                                      .fresh = &fresh};
    snprintf(key, sizeof key, "%s_prologue", prefix);
    setup_of_it.prologue = bytes_of(vector, key, prologue, sizeof prologue);
    snprintf(key, sizeof key, "%s_static", prefix);
    pair_of(vector, key, &own);
    snprintf(key, sizeof key, "%s_ephemeral", prefix);
    pair_of(vector, key, &fresh);
    snprintf(key, sizeof key, "%s_remote_static", prefix);
    setup_of_it.remote = bytes_of(vector, key, remote, sizeof remote).data;
    if (setup_of_it.pattern == NOISE_XX_FALLBACK && !setup_of_it.is_initiator) {
        setup_of_it.remote = other->public;
    }
    noise_begin(out_side, &setup_of_it);
}

struct side {
    struct noise_handshake handshake;
    struct noise_cipher sending, receiving;
    bool is_done;
};

/* One message from one side to the other, as the vector has it. */
static void message_pass(const json_t *message, struct side *from, struct side *to)
{
    uint8_t payload[256], expected[512], made[512], read[512];
    struct slice plain = bytes_of(message, "payload", payload, sizeof payload);
    struct slice sealed = bytes_of(message, "ciphertext", expected, sizeof expected);
    size_t size = 0;
    if (from->is_done) {
        noise_seal(&from->sending, slice_of(NULL, 0), plain, made);
        assert_memory_equal(made, sealed.data, sealed.size);
        assert_true(noise_open(&to->receiving, slice_of(NULL, 0), sealed, read));
        size = sealed.size - NOISE_TAG_BYTES;
    } else {
        assert_int_equal(noise_write_size(&from->handshake, plain.size), sealed.size);
        assert_true(noise_write(&from->handshake, plain, made));
        assert_memory_equal(made, sealed.data, sealed.size);
        assert_true(noise_read(&to->handshake, sealed, read, &size));
    }
    assert_true(slice_equal(slice_of(read, size), plain));
}

static void vector_check(const json_t *vector)
{
    struct side initiator = {0}, responder = {0};
    struct noise_pair fresh;
    uint8_t hash[NOISE_HASH_BYTES];
    struct slice expected = bytes_of(vector, "handshake_hash", hash, sizeof hash);
    const json_t *message;
    size_t i;
    pair_of(vector, "init_ephemeral", &fresh);
    side_begin(vector, "init", NULL, &initiator.handshake);
    side_begin(vector, "resp", &fresh, &responder.handshake);
    bool is_initiators = pattern_of(vector) != NOISE_XX_FALLBACK;
    json_array_foreach(json_object_get(vector, "messages"), i, message)
    {
        message_pass(message, is_initiators ? &initiator : &responder,
                     is_initiators ? &responder : &initiator);
        is_initiators = !is_initiators;
        if (!initiator.is_done && noise_is_done(&initiator.handshake)) {
            if (expected.size > 0) {
                assert_memory_equal(initiator.handshake.symmetric.hash, hash, sizeof hash);
            }
            noise_finish(&initiator.handshake, &initiator.sending, &initiator.receiving);
            noise_finish(&responder.handshake, &responder.sending, &responder.receiving);
            initiator.is_done = responder.is_done = true;
        }
    }
    assert_true(initiator.is_done);
}

/* Returns how many of them are of a pattern that is made here. */
static unsigned vectors_check(const char *path)
{
    json_t *document = json_load_file(path, 0, NULL);
    const json_t *vector;
    unsigned checked = 0;
    size_t i;
    json_array_foreach(json_object_get(document, "vectors"), i, vector)
    {
        if (pattern_of(vector) != NOISE_PATTERNS) {
            vector_check(vector);
            checked++;
        }
    }
    json_decref(document);
    return checked;
}

static void handshakes_are_those_of_another_implementation(void **state)
{
    (void)state;
    assert_int_equal(vectors_check(NOISE_VECTORS), NOISE_PATTERNS);
}

static void handshakes_are_those_published(void **state)
{
    (void)state;
    const char *chosen = getenv("COLUMBA_VECTORS");
    static const char *const files[] = {"cacophony", "snow"};
    for (unsigned i = 0; i < 2; i++) {
        char path[4096];
        snprintf(path, sizeof path, "%s/noise/noise-%s-25519-chachapoly.json",
                 chosen != NULL ? chosen : NOISE_PUBLISHED, files[i]);
        FILE *file = fopen(path, "r");
        if (file == NULL) {
            skip();
        }
        fclose(file);
        assert_int_equal(vectors_check(path), 3); /* XX, IK and KK */
    }
}

/* ---- who is not the one meant ---- */

struct cast {
    struct noise_pair own, fresh;
};

static void cast_init(struct cast *cast, uint8_t number)
{
    uint8_t secret[NOISE_KEY_BYTES] = {0, number, 1};
    noise_pair_init(&cast->own, secret);
    secret[2] = 2;
    noise_pair_init(&cast->fresh, secret);
}

static void begin(struct noise_handshake *side, enum noise_pattern pattern, bool is_initiator,
                  const struct cast *cast, const char *prologue, const uint8_t *remote)
{
    struct noise_setup setup_of_it = {.pattern = pattern,
                                      .is_initiator = is_initiator,
                                      .prologue = slice_of_text(prologue),
                                      .own = &cast->own,
                                      .fresh = &cast->fresh,
                                      .remote = remote};
    noise_begin(side, &setup_of_it);
}

/* What each writes, the other reads, until one cannot. */
static bool shake_hands(struct noise_handshake *one, struct noise_handshake *other)
{
    while (!noise_is_done(one)) {
        struct noise_handshake *from = one->is_writing ? one : other;
        struct noise_handshake *to = one->is_writing ? other : one;
        uint8_t message[512], payload[512];
        size_t size = noise_write_size(from, 5), got;
        if (!noise_write(from, slice_of_text("hello"), message) ||
            !noise_read(to, slice_of(message, size), payload, &got)) {
            return false;
        }
        assert_true(slice_equal(slice_of(payload, got), slice_of_text("hello")));
    }
    return true;
}

static void another_prologue_ends_the_handshake(void **state)
{
    (void)state;
    struct cast alice, bob;
    struct noise_handshake one, other;
    cast_init(&alice, 1);
    cast_init(&bob, 2);
    begin(&one, NOISE_XX, true, &alice, "version 2", NULL);
    begin(&other, NOISE_XX, false, &bob, "version 1", NULL);
    assert_false(shake_hands(&one, &other));
}

static void only_who_is_known_can_answer(void **state)
{
    (void)state;
    struct cast alice, bob, mallory;
    struct noise_handshake one, other;
    cast_init(&alice, 1);
    cast_init(&bob, 2);
    cast_init(&mallory, 3);
    begin(&one, NOISE_IK, true, &alice, "", bob.own.public);
    begin(&other, NOISE_IK, false, &mallory, "", NULL);
    assert_false(shake_hands(&one, &other));
    begin(&one, NOISE_KK, true, &mallory, "", bob.own.public);
    begin(&other, NOISE_KK, false, &bob, "", alice.own.public);
    assert_false(shake_hands(&one, &other));
}

static void an_altered_message_ends_the_handshake(void **state)
{
    (void)state;
    struct cast alice, bob;
    cast_init(&alice, 1);
    cast_init(&bob, 2);
    for (size_t at = 0;; at++) {
        struct noise_handshake one, other;
        uint8_t message[512], payload[512];
        size_t got;
        begin(&one, NOISE_XX, true, &alice, "", NULL);
        begin(&other, NOISE_XX, false, &bob, "", NULL);
        assert_true(noise_write(&one, slice_of(NULL, 0), message));
        assert_true(noise_read(&other, slice_of(message, NOISE_KEY_BYTES), payload, &got));
        size_t size = noise_write_size(&other, 3);
        assert_true(noise_write(&other, slice_of_text("abc"), message));
        if (at == size) {
            assert_true(noise_read(&one, slice_of(message, size), payload, &got));
            return;
        }
        message[at] ^= 1;
        assert_false(noise_read(&one, slice_of(message, size), payload, &got));
    }
}

/* A point of small order agrees on the same secret with every key. */
static void a_key_that_is_none_is_refused(void **state)
{
    (void)state;
    struct cast bob;
    struct noise_handshake other;
    uint8_t message[512] = {0}, payload[512];
    size_t got;
    cast_init(&bob, 2);
    begin(&other, NOISE_XX, false, &bob, "", NULL);
    assert_true(noise_read(&other, slice_of(message, NOISE_KEY_BYTES), payload, &got));
    assert_false(noise_write(&other, slice_of(NULL, 0), message));
}

/* ---- sessions ---- */

static void session_begin(struct noise_cipher *sending, struct noise_cipher *receiving)
{
    struct cast alice, bob;
    struct noise_handshake one, other;
    struct noise_cipher unused;
    cast_init(&alice, 1);
    cast_init(&bob, 2);
    begin(&one, NOISE_XX, true, &alice, "", NULL);
    begin(&other, NOISE_XX, false, &bob, "", NULL);
    assert_true(shake_hands(&one, &other));
    noise_finish(&one, sending, &unused);
    noise_finish(&other, &unused, receiving);
    static const struct noise_handshake nothing;
    assert_memory_equal(&one, &nothing, sizeof one); /* no secret is left */
}

static void what_is_left_out_doubled_or_altered_is_noticed(void **state)
{
    (void)state;
    struct noise_cipher sending, receiving;
    uint8_t first[20], second[20], opened[20];
    struct slice none = slice_of(NULL, 0);
    session_begin(&sending, &receiving);
    noise_seal(&sending, none, slice_of_text("1234"), first);
    noise_seal(&sending, none, slice_of_text("5678"), second);
    assert_false(noise_open(&receiving, none, slice_of(second, 20), opened));
    assert_false(noise_open(&receiving, none, slice_of(first, 15), opened));
    assert_true(noise_open(&receiving, none, slice_of(first, 20), opened));
    assert_false(noise_open(&receiving, none, slice_of(first, 20), opened));
    second[3] ^= 1;
    assert_false(noise_open(&receiving, none, slice_of(second, 20), opened));
}

static void the_longest_message_passes_in_place(void **state)
{
    (void)state;
    struct noise_cipher sending, receiving;
    static uint8_t bytes[NOISE_MESSAGE_MAX_BYTES];
    size_t size = sizeof bytes - NOISE_TAG_BYTES;
    session_begin(&sending, &receiving);
    memset(bytes, 7, size);
    noise_seal(&sending, slice_of(NULL, 0), slice_of(bytes, size), bytes);
    assert_true(noise_open(&receiving, slice_of(NULL, 0), slice_of(bytes, sizeof bytes), bytes));
    assert_int_equal(bytes[0], 7);
    assert_int_equal(bytes[size - 1], 7);
}

static void both_sides_change_the_key_together(void **state)
{
    (void)state;
    struct noise_cipher sending, receiving;
    uint8_t sealed[20], opened[20];
    session_begin(&sending, &receiving);
    noise_rekey(&sending);
    noise_seal(&sending, slice_of(NULL, 0), slice_of_text("1234"), sealed);
    assert_false(noise_open(&receiving, slice_of(NULL, 0), slice_of(sealed, 20), opened));
    noise_rekey(&receiving);
    assert_true(noise_open(&receiving, slice_of(NULL, 0), slice_of(sealed, 20), opened));
}

static void a_memo_forgets_one_for_each_that_has_no_room(void **state)
{
    (void)state;
    struct memo_row rows[MEMO_WAYS] = {0};
    struct memo memo = {.rows = rows, .count = MEMO_WAYS};
    struct memo_name kept[MEMO_WAYS + 3];
    unsigned found = 0;
    for (uint8_t i = 0; i < MEMO_WAYS + 3; i++) {
        const struct slice part = slice_of(&i, 1);
        kept[i] = memo_name_of(MEMO_KEY, &part, 1);
        memo_keep(&memo, &kept[i], (const uint8_t[MEMO_VALUE_BYTES]){0});
        memo_keep(&memo, &kept[i], (const uint8_t[MEMO_VALUE_BYTES]){i});
        assert_non_null(memo_find(&memo, &kept[i]));
        const struct memo_name for_else = memo_name_of(MEMO_SECRET, &part, 1);
        assert_null(memo_find(&memo, &for_else));
        struct memo_name alike = kept[i];
        alike.bytes[sizeof alike.bytes - 1] ^= 1;
        assert_null(memo_find(&memo, &alike));
    }
    for (uint8_t i = 0; i < MEMO_WAYS + 3; i++) {
        const uint8_t *value = memo_find(&memo, &kept[i]);
        assert_true(value == NULL || value[0] == i);
        found += value != NULL;
    }
    assert_int_equal(found, MEMO_WAYS);
    memo_wipe(&memo);
    assert_true(sodium_is_zero((const uint8_t *)rows, sizeof rows));
}

static void the_secret_of_two_static_keys_is_agreed_on_once(void **state)
{
    (void)state;
    struct memo_row rows[MEMO_WAYS] = {0};
    struct memo memo = {.rows = rows, .count = MEMO_WAYS};
    struct cast alice, bob;
    cast_init(&alice, 1);
    cast_init(&bob, 2);
    const struct noise_setup known = {.pattern = NOISE_IK,
                                      .is_initiator = true,
                                      .own = &alice.own,
                                      .fresh = &alice.fresh,
                                      .remote = bob.own.public,
                                      .memo = &memo};
    for (unsigned i = 0; i < 2; i++) {
        struct noise_handshake one, other;
        noise_begin(&one, &known);
        begin(&other, NOISE_IK, false, &bob, "", NULL);
        /* The second time it is the memo's, which is spoilt here. */
        assert_int_equal(shake_hands(&one, &other), i == 0);
        rows[0].value[0] ^= 1;
    }
    for (unsigned i = 0; i < 2; i++) { /* it is not that of other keys, on either side */
        struct noise_handshake one, other;
        cast_init(&alice, i == 0 ? 3 : 1);
        cast_init(&bob, i == 0 ? 2 : 3);
        noise_begin(&one, &known);
        begin(&other, NOISE_IK, false, &bob, "", NULL);
        assert_true(shake_hands(&one, &other));
    }
}

static void a_message_of_the_handshake_is_bounded(void **state)
{
    (void)state;
    static uint8_t message[NOISE_MESSAGE_MAX_BYTES + 1], payload[sizeof message];
    struct cast bob;
    cast_init(&bob, 2);
    for (size_t size = NOISE_MESSAGE_MAX_BYTES; size <= sizeof message; size++) {
        struct noise_handshake side;
        size_t got;
        begin(&side, NOISE_XX, false, &bob, "", NULL);
        assert_int_equal(noise_read(&side, slice_of(message, size), payload, &got),
                         size < sizeof message);
    }
}

/* Sections 5.1 and 5.2 of the framework. */
static void the_last_nonce_is_no_messages(void **state)
{
    (void)state;
    const uint8_t key[NOISE_KEY_BYTES] = {1};
    uint8_t nonce[12] = {0}, sealed[1 + NOISE_TAG_BYTES], opened[1];
    struct noise_cipher cipher;
    memset(nonce + 4, 0xff, 8);
    crypto_aead_chacha20poly1305_ietf_encrypt(sealed, NULL, key, 1, NULL, 0, NULL, nonce, key);
    noise_cipher_init(&cipher, key);
    cipher.counter = UINT64_MAX;
    assert_false(noise_open(&cipher, slice_of(NULL, 0), slice_of(sealed, sizeof sealed), opened));
}

/* Section 12.3. With less of the counter a long session would use a nonce twice. */
static void the_nonce_has_every_bit_of_the_counter(void **state)
{
    (void)state;
    const uint8_t key[NOISE_KEY_BYTES] = {1};
    for (unsigned bit = 0; bit < 64; bit++) {
        uint8_t nonce[12] = {0}, expected[1 + NOISE_TAG_BYTES], sealed[sizeof expected];
        struct noise_cipher cipher;
        nonce[4 + bit / 8] = (uint8_t)(1u << bit % 8);
        crypto_aead_chacha20poly1305_ietf_encrypt(expected, NULL, key, 1, NULL, 0, NULL, nonce,
                                                  key);
        noise_cipher_init(&cipher, key);
        cipher.counter = UINT64_C(1) << bit;
        noise_seal(&cipher, slice_of(NULL, 0), slice_of(key, 1), sealed);
        assert_memory_equal(sealed, expected, sizeof expected);
    }
}

static void a_protocols_name_that_fits_is_not_hashed(void **state)
{
    (void)state;
    uint8_t name[NOISE_HASH_BYTES];
    struct noise_symmetric symmetric;
    memset(name, 'n', sizeof name);
    noise_symmetric_init(&symmetric, slice_of(name, sizeof name));
    assert_memory_equal(symmetric.hash, name, sizeof name);
}

/* Its secret with any key is known to everybody. */
static void a_static_key_that_is_none_is_refused_and_not_remembered(void **state)
{
    (void)state;
    static const uint8_t none[NOISE_KEY_BYTES];
    struct memo liars = {.rows = (struct memo_row[MEMO_WAYS]){{.value = {0}}}, .count = MEMO_WAYS};
    struct memo kept = {.rows = (struct memo_row[MEMO_WAYS]){{.value = {0}}}, .count = MEMO_WAYS};
    struct noise_pair node, liar = {0};
    struct noise_handshake handshake;
    uint8_t message[96], payload[96];
    noise_pair_init(&node, (const uint8_t[NOISE_KEY_BYTES]){8, 1});
    const struct slice both[] = {slice_of(none, sizeof none), slice_of(node.public, sizeof none)};
    const struct memo_name name = memo_name_of(MEMO_SECRET, both, 2);
    memo_keep(&liars, &name, none);
    noise_begin(&handshake,
                &(struct noise_setup){NOISE_IK, true, both[0], &liar, &node, node.public, &liars});
    assert_true(noise_write(&handshake, slice_of(none, 0), message));
    noise_begin(&handshake,
                &(struct noise_setup){NOISE_IK, false, both[0], &node, &node, NULL, &kept});
    assert_false(noise_read(&handshake, slice_of(message, sizeof message), payload, &(size_t){0}));
    assert_memory_equal(&kept.rows[0].name, none, sizeof none);
}

static void a_longer_name_of_a_protocol_is_hashed(void **state)
{
    (void)state;
    uint8_t name[NOISE_HASH_BYTES + 1] = {1}, hash[NOISE_HASH_BYTES];
    struct noise_symmetric symmetric;
    noise_symmetric_init(&symmetric, slice_of(name, sizeof name));
    crypto_generichash(hash, sizeof hash, name, sizeof name, NULL, 0);
    assert_memory_equal(symmetric.chain, hash, sizeof hash);
}

/* Sections 4.2 and 11.3: both ends may be of different versions. */
static void the_next_key_is_the_one_of_the_framework_and_the_counter_goes_on(void **state)
{
    (void)state;
    const uint8_t zeros[NOISE_KEY_BYTES] = {0};
    uint8_t nonce[12] = {0}, next[NOISE_KEY_BYTES + NOISE_TAG_BYTES];
    struct noise_cipher cipher = {.key = {1, [31] = 2}, .counter = 7};
    memset(nonce + 4, 0xff, 8);
    crypto_aead_chacha20poly1305_ietf_encrypt(next, NULL, zeros, sizeof zeros, NULL, 0, NULL, nonce,
                                              cipher.key);
    noise_rekey(&cipher);
    assert_memory_equal(cipher.key, next, sizeof cipher.key);
    assert_int_equal(cipher.counter, 7);
}

static void a_large_memo_uses_all_its_rows_and_replaces_them_in_turn(void **state)
{
    (void)state;
    enum { SETS = 300, ROWS = SETS * MEMO_WAYS };
    static struct memo_row rows[ROWS];
    struct memo memo = {.rows = rows, .count = ROWS};
    for (unsigned step = 0; step < 4; step++) { /* kept, found; others kept, found */
        for (unsigned i = 0; i < ROWS; i++) {
            const unsigned set = i / MEMO_WAYS;
            const struct memo_name name = {{[6] = (uint8_t)(set >> 8),
                                            (uint8_t)set,
                                            (uint8_t)i,
                                            [31] = (uint8_t)(1 + step / 2)}};
            if (step % 2 == 0) {
                memo_keep(&memo, &name, name.bytes);
            }
            assert_non_null(memo_find(&memo, &name));
            assert_memory_equal(memo_find(&memo, &name), name.bytes, MEMO_VALUE_BYTES);
        }
    }
    memo_wipe(&memo);
    assert_true(sodium_is_zero((const uint8_t *)rows, sizeof rows));
    memo_wipe(&(struct memo){.count = ROWS});
}

static void a_payload_of_one_byte_passes_before_there_is_a_key_but_no_cut_key(void **state)
{
    (void)state;
    uint8_t message[NOISE_KEY_BYTES + 1] = {0}, payload[sizeof message] = {0};
    struct noise_handshake side;
    struct cast bob;
    size_t got;
    cast_init(&bob, 2);
    begin(&side, NOISE_XX, true, &bob, "", NULL);
    assert_true(noise_write(&side, slice_of_text("x"), message));
    for (size_t size = 0; size <= sizeof message; size++) {
        begin(&side, NOISE_XX, false, &bob, "", NULL);
        assert_int_equal(noise_read(&side, slice_of(message, size), payload, &got),
                         size >= NOISE_KEY_BYTES);
    }
    assert_true(got == 1 && payload[0] == 'x');
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(handshakes_are_those_of_another_implementation),
        cmocka_unit_test(handshakes_are_those_published),
        cmocka_unit_test(another_prologue_ends_the_handshake),
        cmocka_unit_test(only_who_is_known_can_answer),
        cmocka_unit_test(an_altered_message_ends_the_handshake),
        cmocka_unit_test(a_key_that_is_none_is_refused),
        cmocka_unit_test(what_is_left_out_doubled_or_altered_is_noticed),
        cmocka_unit_test(the_longest_message_passes_in_place),
        cmocka_unit_test(both_sides_change_the_key_together),
        cmocka_unit_test(a_memo_forgets_one_for_each_that_has_no_room),
        cmocka_unit_test(the_secret_of_two_static_keys_is_agreed_on_once),
        cmocka_unit_test(a_message_of_the_handshake_is_bounded),
        cmocka_unit_test(the_last_nonce_is_no_messages),
        cmocka_unit_test(the_nonce_has_every_bit_of_the_counter),
        cmocka_unit_test(a_protocols_name_that_fits_is_not_hashed),
        cmocka_unit_test(a_static_key_that_is_none_is_refused_and_not_remembered),
        cmocka_unit_test(a_longer_name_of_a_protocol_is_hashed),
        cmocka_unit_test(the_next_key_is_the_one_of_the_framework_and_the_counter_goes_on),
        cmocka_unit_test(a_large_memo_uses_all_its_rows_and_replaces_them_in_turn),
        cmocka_unit_test(a_payload_of_one_byte_passes_before_there_is_a_key_but_no_cut_key),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
