/* What is sealed here opens elsewhere: test vector A.2.1 of RFC 9180, which others keep to as well.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "client/mls/crypto/hpke.h"

#define X25519_SHA256_CHACHA 3
#define TEXT "Beauty is truth, truth beauty"
#define SEALED_BYTES (sizeof TEXT - 1 + 16)

static void assert_bytes(const uint8_t *bytes, size_t size, const char *hex)
{
    char text[256];
    assert_string_equal(sodium_bin2hex(text, sizeof text, bytes, size), hex);
}

static void key_read(const char *hex, uint8_t out_key[32])
{
    assert_int_equal(sodium_hex2bin(out_key, 32, hex, 64, NULL, NULL, NULL), 0);
}

static void assert_exports(const struct mls_hpke *hpke)
{
    uint8_t exported[32];
    mls_hpke_export(hpke, slice_of(NULL, 0), exported, sizeof exported);
    assert_bytes(exported, sizeof exported,
                 "4bbd6243b8bb54cec311fac9df81841b6fd61f56538a775e7c80a9f40160606e");
}

static void the_published_vector_is_met(void **state)
{
    (void)state;
    static const char *const sealed[] = {"1c5250d8034ec2b784ba2cfd69dbdb8af406cfe3ff938e131f0def8c8"
                                         "b60b4db21993c62ce81883d2dd1b51a28",
                                         "6b53c051e4199c518de79594e1c4ab18b96f081549d45ce015be00209"
                                         "0bb119e85285337cc95ba5f59992dc98c"};
    static const char *const counts[] = {"Count-0", "Count-1"};
    const struct mls_suite *suite = mls_suite_find(X25519_SHA256_CHACHA);
    const struct slice info = slice_of_text("Ode on a Grecian Urn");
    uint8_t info_hash[MLS_HASH_MAX_BYTES], ephemeral[32], private_key[32], public_key[32], kem[32];
    struct mls_hpke sender, receiver;
    key_read("f4ec9b33b792c372c1d2c2063507b684ef925b8c75a42dbcbf57d63ccd381600", ephemeral);
    key_read("8057991eef8f1f1af18f4a9491d16a1ce333f695d4db8e38da75975c4478e0fb", private_key);
    key_read("4310ee97d88cc1f088a5576c77ab0cf5c3ac797f3d95139c6c84b5429c59662a", public_key);
    mls_hpke_info_hash(suite, &info, 1, info_hash);
    assert_true(mls_hpke_send(&sender, suite, slice_of(public_key, 32), info_hash, ephemeral, kem));
    assert_bytes(kem, 32, "1afa08d3dec047a643885163f1180476fa7ddb54c6a8029ea33f95796bf2ac4a");
    assert_true(mls_hpke_receive(&receiver, suite, slice_of(kem, 32), private_key, info_hash));
    for (unsigned i = 0; i < 2; i++) {
        uint8_t out[SEALED_BYTES], opened[sizeof TEXT - 1];
        mls_hpke_seal(&sender, slice_of_text(counts[i]), slice_of_text(TEXT), out);
        assert_bytes(out, sizeof out, sealed[i]);
        assert_true(
            mls_hpke_open(&receiver, slice_of_text(counts[i]), slice_of(out, sizeof out), opened));
        assert_memory_equal(opened, TEXT, sizeof opened);
    }
    assert_exports(&sender);
    assert_exports(&receiver);
    mls_hpke_clear(&sender);
    mls_hpke_clear(&receiver);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_published_vector_is_met),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
