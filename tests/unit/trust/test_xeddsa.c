/* Signatures by keys that are made for shaking hands. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <sodium.h>

#include "trust/xeddsa.h"

static int setup(void **state)
{
    (void)state;
    return sodium_init() < 0 ? -1 : 0;
}

static void bytes_of(const char *digits, uint8_t *out, size_t size)
{
    size_t got = 0;
    assert_int_equal(sodium_hex2bin(out, size, digits, strlen(digits), NULL, &got, NULL), 0);
    assert_int_equal(got, size);
}

/* The vector of Signal's own tests (test_curve25519_signature). There the sign of the public key is
 * the signature's last bit, here it is in the key. */
static void a_published_signature_is_taken(void **state)
{
    (void)state;
    uint8_t secret[32], public[32], message[33], theirs[64], made[XEDDSA_BYTES];
    uint8_t random[XEDDSA_RANDOM_BYTES] = {0};
    bytes_of("c097248412e58bf05df487968205132794178e367637f5818f81e0e6ce73e865", secret, 32);
    bytes_of("ab7e717d4a163b7d9a1d8071dfe9dcf8cdcd1cea3339b6356be84d887e322c64", public, 32);
    bytes_of("05edce9d9c415ca78cb7252e72c2c4a554d3eb29485a0e1d503118d1a82d99fb4a", message, 33);
    bytes_of("5de88ca9a89b4a115da79109c67c9c7464a3e4180274f1cb8c63c2984e286dfb"
             "ede82deb9dcd9fae0bfbb821569b3d9001bd8130cd11d486cef047bd60b86e88",
             theirs, 64);
    xeddsa_sign(secret, slice_of(message, 33), random, made);
    assert_true(xeddsa_check(public, slice_of(message, 33), made));
    assert_int_equal(made[31] & 0x80, theirs[63] & 0x80);
    memcpy(made + 32, theirs, 64);
    made[95] &= 0x7f;
    assert_true(xeddsa_check(public, slice_of(message, 33), made));
}

static void no_bit_of_it_can_be_changed(void **state)
{
    (void)state;
    uint8_t secret[32], public[32], random[XEDDSA_RANDOM_BYTES], made[XEDDSA_BYTES];
    uint8_t message[] = "the phone is ada's";
    randombytes_buf(secret, sizeof secret);
    randombytes_buf(random, sizeof random);
    crypto_scalarmult_base(public, secret);
    xeddsa_sign(secret, slice_of(message, sizeof message), random, made);
    assert_true(xeddsa_check(public, slice_of(message, sizeof message), made));
    for (unsigned bit = 0; bit < 8 * sizeof made; bit++) {
        made[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_false(xeddsa_check(public, slice_of(message, sizeof message), made));
        made[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    message[0] ^= 1;
    assert_false(xeddsa_check(public, slice_of(message, sizeof message), made));
    message[0] ^= 1;
    for (unsigned i = 0; i < sizeof public; i++) {
        public[i] ^= 1;
        assert_false(xeddsa_check(public, slice_of(message, sizeof message), made));
        public[i] ^= 1;
    }
}

static void one_message_has_many_signatures(void **state)
{
    (void)state;
    uint8_t secret[32] = {7}, random[XEDDSA_RANDOM_BYTES] = {0};
    uint8_t one[XEDDSA_BYTES], other[XEDDSA_BYTES];
    xeddsa_sign(secret, slice_of_text("text"), random, one);
    random[0] = 1;
    xeddsa_sign(secret, slice_of_text("text"), random, other);
    assert_memory_equal(one, other, 32);
    assert_memory_not_equal(one + 32, other + 32, 64);
}

/* Section 3: r = hash1(a || M || Z), and R = rB. */
static void the_nonce_is_the_one_of_the_specification(void **state)
{
    (void)state;
    uint8_t secret[32], input[32 + 32 + 4 + XEDDSA_RANDOM_BYTES] = {0},
                                            random[XEDDSA_RANDOM_BYTES] = {0};
    uint8_t wide[64] = {0}, nonce[32], point[32], made[XEDDSA_BYTES];
    memset(secret, 0xff, sizeof secret);
    memset(wide, 0xff, 32);
    wide[0] = 0xf8; /* as X25519 clamps it */
    wide[31] = 0x7f;
    memset(input, 0xff, 32);
    input[0] = 0xfe;
    crypto_core_ed25519_scalar_reduce(input + 32, wide);
    memcpy(input + 64, "text", 4);
    crypto_hash_sha512(wide, input, sizeof input);
    crypto_core_ed25519_scalar_reduce(nonce, wide);
    assert_int_equal(crypto_scalarmult_ed25519_base_noclamp(point, nonce), 0);
    xeddsa_sign(secret, slice_of_text("text"), random, made);
    assert_memory_equal(made + 32, point, sizeof point);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_published_signature_is_taken),
        cmocka_unit_test(no_bit_of_it_can_be_changed),
        cmocka_unit_test(one_message_has_many_signatures),
        cmocka_unit_test(the_nonce_is_the_one_of_the_specification),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
