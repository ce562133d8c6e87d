/* Tokens: what is written is read again, and what is sealed for one nobody else opens. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/unit/support/trust_cast.h"
#include "trust/enrolment.h"

static struct identity cluster, issuer, token;

static int setup(void **state)
{
    (void)state;
    cluster = trust_cluster(1);
    issuer = trust_somebody(&cluster, CERTIFICATE_ISSUER, "backend", 0);
    token = trust_somebody(&issuer, CERTIFICATE_TOKEN, "ada", 9000);
    return sodium_init() < 0 ? -1 : 0;
}

static void problem_is(const char *text, const char *expected)
{
    char problem[IDENTITY_PROBLEM_BYTES] = "";
    struct identity read = {.credentials_bytes = 7};
    assert_int_equal(enrolment_parse(slice_of_text(text), &read, problem), ERR_INVALID);
    assert_int_equal(read.credentials_bytes, 7); /* who reads it anew keeps what he had */
    if (strstr(problem, expected) == NULL) {
        fail_msg("'%s' is not in '%s'", expected, problem);
    }
}

static void what_is_written_is_read(void **state)
{
    (void)state;
    struct identity next = trust_next(&cluster, 0);
    struct identity next_issuer = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    const struct identity all[] = {token, trust_somebody(&next_issuer, CERTIFICATE_TOKEN, "ada", 0),
                                   trust_somebody(&cluster, CERTIFICATE_TOKEN, "ada", 0)};
    for (unsigned i = 0; i < 3; i++) {
        char text[ENROLMENT_TEXT_BYTES + 8] = " \n", problem[IDENTITY_PROBLEM_BYTES];
        struct identity read;
        enrolment_format(&all[i], text + 2);
        strcat(text, "\n");
        memmove(text + 44, text + 40, strlen(text + 40) + 1); /* as a mail breaks it */
        memcpy(text + 40, "\r\n\t ", 4);
        assert_true(enrolment_is_meant(slice_of_text(text)));
        assert_int_equal(enrolment_parse(slice_of_text(text), &read, problem), COLUMBA_OK);
        assert_memory_equal(&read, &all[i], sizeof read);
    }
}

static void a_damaged_one_is_none(void **state)
{
    (void)state;
    char text[ENROLMENT_TEXT_BYTES];
    enrolment_format(&token, text);
    for (size_t size = strlen(ENROLMENT_BEGIN); size < strlen(text); size++) {
        char cut[ENROLMENT_TEXT_BYTES];
        snprintf(cut, sizeof cut, "%.*s", (int)size, text);
        problem_is(cut, "the token cannot be read");
    }
    problem_is("", "begins with");
    problem_is("columba-token-AwE", "newer version");
    text[strlen(ENROLMENT_BEGIN) + 50]++; /* the secret key */
    problem_is(text, "do not match");
    enrolment_format(&token, text);
    text[strlen(ENROLMENT_BEGIN) + 2] -= 'I' - 'E'; /* of its two certificates it says one */
    problem_is(text, "it is incomplete");
    struct identity alike = token;
    alike.credentials[CERTIFICATE_KEY_AT + NOISE_KEY_BYTES - 1] ^= 1;
    enrolment_format(&alike, text);
    problem_is(text, "do not match");
}

/* An identity that lasts is no token, though it has the same parts. */
static void nobody_else_is_one(void **state)
{
    (void)state;
    struct identity ada = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0);
    assert_true(identity_is_token(&token));
    assert_false(identity_is_token(&ada));
    assert_false(identity_is_token(&cluster));
    char text[ENROLMENT_TEXT_BYTES];
    enrolment_format(&token, text);
    text[strlen(text) - 1] = '!';
    problem_is(text, "it is incomplete");
}

static void what_lies_ready_is_for_one(void **state)
{
    (void)state;
    uint8_t sealed[5 + ENROLMENT_SEAL_BYTES], opened[5];
    struct identity other = trust_somebody(&issuer, CERTIFICATE_TOKEN, "bob", 9000);
    enrolment_seal(&token, slice_of_text("hello"), sealed);
    assert_true(enrolment_open(&token, slice_of(sealed, sizeof sealed), opened));
    assert_memory_equal(opened, "hello", 5);
    assert_false(enrolment_open(&other, slice_of(sealed, sizeof sealed), opened));
    assert_false(enrolment_open(&token, slice_of(sealed, ENROLMENT_SEAL_BYTES - 1), opened));
    sealed[3] ^= 1;
    assert_false(enrolment_open(&token, slice_of(sealed, sizeof sealed), opened));
    /* The nodes know all of a token but its secret; and later versions have to open it. */
    uint8_t key[NOISE_KEY_BYTES];
    crypto_generichash(key, sizeof key, (const uint8_t *)"columba token 1", 15, token.pair.secret,
                       sizeof key);
    crypto_aead_xchacha20poly1305_ietf_encrypt(sealed, NULL, (const uint8_t *)"hello", 5, NULL, 0,
                                               NULL, (const uint8_t[24]){0}, key);
    assert_true(enrolment_open(&token, slice_of(sealed, sizeof sealed), opened));
}

static void what_begins_like_a_token_is_meant_as_one(void **state)
{
    (void)state;
    assert_true(enrolment_is_meant(slice_of_text(ENROLMENT_BEGIN)));
    assert_false(enrolment_is_meant(slice_of("\0" ENROLMENT_BEGIN, sizeof ENROLMENT_BEGIN)));
    assert_false(enrolment_is_meant(slice_of("  " ENROLMENT_BEGIN, 1)));
    assert_false(enrolment_is_meant(slice_of(ENROLMENT_BEGIN, strlen(ENROLMENT_BEGIN) - 1)));
    assert_false(enrolment_is_meant(slice_of_text("columba-token+")));
    struct identity emptied = token;
    emptied.credentials_bytes = 0;
    assert_false(identity_is_token(&emptied));
}

static void one_has_one_to_three_certificates_of_which_the_first_is_a_tokens(void **state)
{
    (void)state;
    const struct identity ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    for (uint8_t count = 0; count <= 4; count++) {
        uint8_t bytes[66 + 4 * CERTIFICATE_BYTES] = {1, count};
        char text[2 * sizeof bytes] = ENROLMENT_BEGIN;
        memcpy(bytes + 34, ada.pair.secret, NOISE_KEY_BYTES);
        memcpy(bytes + 66, ada.credentials, CERTIFICATE_BYTES);
        sodium_bin2base64(text + strlen(text), sizeof text - strlen(text), bytes,
                          66u + count * CERTIFICATE_BYTES,
                          sodium_base64_VARIANT_URLSAFE_NO_PADDING);
        problem_is(text, count % 4 == 0 ? "it is incomplete" : "do not match");
    }
    problem_is(ENROLMENT_BEGIN, "it is incomplete");
    assert_false(enrolment_is_meant(slice_of(" " ENROLMENT_BEGIN, strlen(ENROLMENT_BEGIN))));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_written_is_read),
        cmocka_unit_test(a_damaged_one_is_none),
        cmocka_unit_test(nobody_else_is_one),
        cmocka_unit_test(what_lies_ready_is_for_one),
        cmocka_unit_test(what_begins_like_a_token_is_meant_as_one),
        cmocka_unit_test(one_has_one_to_three_certificates_of_which_the_first_is_a_tokens),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
