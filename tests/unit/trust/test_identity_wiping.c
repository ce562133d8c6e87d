/* Part of test_identity: the copies of secrets that are made on the way are wiped, whole. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdio.h>

#include "tests/unit/support/channel_line.h"
#include "tests/unit/support/wrap.h"

#include "trust/enrolment.h"
#include "trust/xeddsa.h"

static uint8_t wiped[64 * 1024]; /* what stood there, as far as it fits */
static size_t wiped_bytes;

WRAP(void, sodium_memzero, (void *bytes, size_t size))
{
    if (size <= sizeof wiped - wiped_bytes) {
        memcpy(wiped + wiped_bytes, bytes, size);
        wiped_bytes += size;
    }
    __real_sodium_memzero(bytes, size);
}

#define WATCHED(call) (wiped_bytes = 0, call)

static unsigned times_wiped(const void *secret, size_t size)
{
    unsigned count = 0;
    for (size_t at = 0; at + size <= wiped_bytes; at++) {
        count += memcmp(wiped + at, secret, size) == 0;
    }
    return count;
}

static void those_of_identities_and_tokens_are(void **state)
{
    (void)state;
    char text[IDENTITY_FILE_MAX_BYTES], problem[IDENTITY_PROBLEM_BYTES], path[32];
    uint8_t key[NOISE_KEY_BYTES], sealed[ENROLMENT_SEAL_BYTES];
    const struct identity cluster = trust_cluster(1), next = WATCHED(trust_next(&cluster, 9));
    struct identity read;
    assert_true(times_wiped(next.signing, sizeof next.signing));
    WATCHED(identity_format(&next, "", text));
    assert_true(times_wiped(next.signing, sizeof next.signing));
    FILE *file = tmpfile();
    snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
    for (unsigned is_twice = 0; is_twice < 2; is_twice++) {
        assert_true(fputs(text, file) >= 0 && fflush(file) == 0);
        assert_int_equal(WATCHED(identity_load(path, &read, problem)),
                         is_twice ? ERR_INVALID : COLUMBA_OK);
        assert_true(times_wiped(next.signing, sizeof next.signing) &&
                    times_wiped(text, strlen(text)));
    }
    fclose(file);
    const struct identity token = trust_somebody(&cluster, CERTIFICATE_TOKEN, "ada", 0);
    WATCHED(enrolment_format(&token, text));
    assert_true(times_wiped(token.pair.secret, NOISE_KEY_BYTES));
    WATCHED(enrolment_parse(slice_of_text(text), &read, problem));
    assert_true(times_wiped(token.pair.secret, NOISE_KEY_BYTES) >=
                2); /* its bytes, and as it was read */
    crypto_generichash(key, sizeof key, (const uint8_t *)"columba token 1", 15, token.pair.secret,
                       sizeof key);
    WATCHED(enrolment_seal(&token, slice_of_text(""), sealed));
    assert_true(enrolment_open(&token, slice_of(sealed, sizeof sealed), (uint8_t *)text));
    assert_true(times_wiped(key, sizeof key) >= 2);
}

static void so_are_the_key_and_the_nonce_of_a_signature(void **state)
{
    (void)state;
    uint8_t wide[64] = {8, 1, 2, [31] = 64}, input[64 + XEDDSA_RANDOM_BYTES], hash[64], nonce[32],
            made[XEDDSA_BYTES];
    memset(input, 0xff, sizeof input);
    input[0] = 0xfe;
    crypto_core_ed25519_scalar_reduce(input + 32, wide);
    crypto_hash_sha512(hash, input, sizeof input);
    crypto_core_ed25519_scalar_reduce(nonce, hash);
    WATCHED(xeddsa_sign(wide, slice_of_text(""), input + 64, made));
    assert_true(times_wiped(wide, 32) && times_wiped(input + 32, 32));
    assert_true(times_wiped(hash, sizeof hash) && times_wiped(nonce, sizeof nonce));
}

static void so_is_all_that_the_keys_of_a_channel_come_from(void **state)
{
    (void)state;
    struct noise_symmetric symmetric = {0};
    struct noise_pair fresh;
    struct line line;
    uint8_t shared[NOISE_KEY_BYTES], block[128 + 64], inner[64], extracted[64];
    line_prepare(&line, LINE_XX);
    noise_pair_init(&fresh, line.server.fresh);
    assert_int_equal(crypto_scalarmult(shared, line.client.fresh, fresh.public), 0);
    assert_int_equal(WATCHED(line_shake(&line)), CHANNEL_FINE);
    assert_true(times_wiped(shared, sizeof shared) >= 2);
    /* At both ends: as it is derived, and as it is handed over. */
    assert_true(times_wiped(line.client.channel.sending.key, NOISE_KEY_BYTES) >= 4);
    assert_true(times_wiped(line.client.channel.receiving.key, NOISE_KEY_BYTES) >= 4);
    WATCHED(noise_rekey(&line.client.channel.sending));
    assert_true(times_wiped(line.client.channel.sending.key, NOISE_KEY_BYTES));

    /* HMAC of nothing, under a chain of zeros. */
    crypto_generichash(inner, 64, memset(block, 0x36, 128), 128, NULL, 0);
    memcpy(block + 128, inner, 64);
    crypto_generichash(extracted, 64, memset(block, 0x5c, 128), sizeof block, NULL, 0);
    WATCHED(noise_mix_key(&symmetric, slice_of_text("")));
    assert_true(times_wiped(block, 128) && times_wiped(inner, 64));
    assert_true(times_wiped(extracted, 64) && times_wiped(symmetric.chain, 64) &&
                times_wiped(symmetric.cipher.key, NOISE_KEY_BYTES));
}

int test_identity_wiping(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(those_of_identities_and_tokens_are),
        cmocka_unit_test(so_are_the_key_and_the_nonce_of_a_signature),
        cmocka_unit_test(so_is_all_that_the_keys_of_a_channel_come_from),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
