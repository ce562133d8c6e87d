/* An application's server certifies whose a device is; the secret stays on the device. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>
#include <time.h>
#include <columba.h>

#include "client/runtime/library.h"
#include "tests/unit/support/trust_cast.h"

static char issuer[IDENTITY_FILE_MAX_BYTES];
static struct identity cluster;

static int setup(void **state)
{
    (void)state;
    cluster = trust_cluster(1);
    struct identity backend = trust_somebody(&cluster, CERTIFICATE_ISSUER, "backend", 0);
    identity_format(&backend, "the application's server", issuer);
    return sodium_init() < 0 ? -1 : 0;
}

static void a_device_and_its_server_make_an_identity(void **state)
{
    (void)state;
    char secret[COLUMBA_IDENTITY_SECRET_BYTES], public[COLUMBA_IDENTITY_PUBLIC_BYTES];
    char certified[COLUMBA_IDENTITY_TEXT_BYTES], text[2 * COLUMBA_IDENTITY_TEXT_BYTES];
    char problem[IDENTITY_PROBLEM_BYTES];
    struct identity ada;
    struct certificate shown;
    struct id user = id_of_name(ID_USER, slice_of_text("ada"));
    assert_int_equal(columba_identity_key(secret, public), COLUMBA_ERROR_OK);
    assert_int_equal(columba_identity_certify(
                         &(struct columba_identity_wish){
                             .issuer = issuer, .user = "ada", .public_key = public, .days = 30},
                         certified),
                     COLUMBA_ERROR_OK);
    snprintf(text, sizeof text, "%s%s", certified, secret);
    struct columba_options *options = columba_options_create();
    assert_int_equal(columba_options_set_identity(options, text), COLUMBA_ERROR_OK);
    assert_int_equal(columba_options_set_identity(options, certified), COLUMBA_ERROR_INVALID);
    assert_non_null(strstr(columba_options_error(options), "no private key"));
    columba_options_destroy(options);
    assert_int_equal(identity_parse(slice_of_text(text), &ada, problem), COLUMBA_OK);
    assert_int_equal(credentials_check(identity_credentials(&ada),
                                       &(struct credentials_judge){.cluster = &cluster.cluster},
                                       &shown),
                     CERTIFICATE_FLAWLESS);
    assert_int_equal(shown.kind, CERTIFICATE_USER);
    assert_in_range(shown.issued_ms / 1000, (uint64_t)time(NULL) - 600, (uint64_t)time(NULL) + 1);
    assert_ptr_equal(strstr(certified, "# Identity of user ada. Add the device's `key` line"),
                     certified);
    assert_int_equal(secret[strlen(secret) - 1], '\n');
    assert_true(id_equal(&shown.subject, &user));
}

static void refused(const struct columba_identity_wish *wish, const char *expected)
{
    char text[COLUMBA_IDENTITY_TEXT_BYTES];
    assert_int_equal(columba_identity_certify(wish, text), COLUMBA_ERROR_INVALID);
    if (strstr(text, expected) == NULL) {
        fail_msg("'%s' is not in '%s'", expected, text);
    }
}

static void what_cannot_be_certified_is_said(void **state)
{
    (void)state;
    char secret[COLUMBA_IDENTITY_SECRET_BYTES], public[COLUMBA_IDENTITY_PUBLIC_BYTES];
    char nobody[IDENTITY_FILE_MAX_BYTES];
    struct identity anybody;
    certify_public(&cluster, &anybody);
    identity_format(&anybody, "", nobody);
    assert_int_equal(columba_identity_key(secret, public), COLUMBA_ERROR_OK);
    assert_int_equal(columba_identity_key(NULL, public), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_identity_key(secret, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_identity_certify(NULL, NULL), COLUMBA_ERROR_INVALID);
    refused(NULL, "missing");
    refused(&(struct columba_identity_wish){0, issuer, "a\nb", public, 0}, "the user's name");
    refused(&(struct columba_identity_wish){.user = "ada"}, "are needed");
    refused(&(struct columba_identity_wish){.issuer = issuer}, "are needed");
    char longer[COLUMBA_IDENTITY_PUBLIC_BYTES + 1];
    snprintf(longer, sizeof(longer), "%s0", public);
    refused(&(struct columba_identity_wish){0, issuer, "ada", longer, 0}, "public key");
    refused(&(struct columba_identity_wish){0, issuer, "ada", public + 2, 0}, "public key");
    refused(&(struct columba_identity_wish){.issuer = issuer, .user = "ada"}, "public key");
    refused(&(struct columba_identity_wish){.issuer = issuer, .user = "", .public_key = public},
            "the user's name");
    refused(&(struct columba_identity_wish){.issuer = "x", .user = "ada", .public_key = public},
            "line 1");
    refused(&(struct columba_identity_wish){.issuer = nobody, .user = "ada", .public_key = public},
            "not an issuer identity");
}

static void each_key_is_new_and_is_certified_for_its_days(void **state)
{
    (void)state;
    char secret[COLUMBA_IDENTITY_SECRET_BYTES], public[2][COLUMBA_IDENTITY_PUBLIC_BYTES];
    char text[2 * COLUMBA_IDENTITY_TEXT_BYTES], problem[IDENTITY_PROBLEM_BYTES];
    for (uint32_t days = 0; days < 2; days++) {
        struct identity ada;
        struct certificate shown;
        assert_int_equal(columba_identity_key(secret, public[days]), COLUMBA_ERROR_OK);
        const struct columba_identity_wish wish = {
            .issuer = issuer, .user = "ada", .public_key = public[days], .days = 400 * days};
        assert_int_equal(columba_identity_certify(&wish, text), COLUMBA_ERROR_OK);
        assert_int_equal(identity_parse(slice_of_text(strcat(text, secret)), &ada, problem),
                         COLUMBA_OK);
        assert_true(certificate_view(ada.credentials, &shown));
        assert_int_equal(shown.expires_ms == 0, days == 0);
        assert_int_equal(shown.expires_ms == 0 ? 0 : (shown.expires_ms - shown.issued_ms) / 3600000,
                         24 * wish.days);
    }
    assert_string_not_equal(public[0], public[1]);
}

static const char *text_of(const struct identity *signer, const char *user, uint64_t expires_ms)
{
    static char text[IDENTITY_FILE_MAX_BYTES];
    const struct identity identity = trust_somebody(signer, CERTIFICATE_USER, user, expires_ms);
    identity_format(&identity, "", text);
    return text;
}

static void renewal_is_refused(struct columba_client *client, const char *text, const char *why)
{
    struct columba_error_info error;
    assert_int_equal(columba_client_set_identity(client, text, &error), COLUMBA_ERROR_INVALID);
    assert_non_null(strstr(error.text, why));
}

static void a_client_takes_a_renewed_identity_and_no_other(void **state)
{
    (void)state;
    const struct identity other = trust_cluster(2);
    struct certificate shown;
    struct columba_options *options = columba_options_create();
    assert_int_equal(columba_options_set_identity(options, text_of(&cluster, "ada", 5)), 0);
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    renewal_is_refused(NULL, "", "the client is NULL");
    renewal_is_refused(client, NULL, "NULL");
    renewal_is_refused(client, "x", "line 1");
    renewal_is_refused(client, text_of(&cluster, "bob", 0), "another name");
    renewal_is_refused(client, text_of(&other, "ada", 0), "another cluster");
    assert_true(certificate_view(client->identity->credentials, &shown));
    assert_int_equal(shown.expires_ms, 5);
    assert_int_equal(columba_client_set_identity(client, text_of(&cluster, "ada", 9), NULL), 0);
    assert_true(certificate_view(client->identity->credentials, &shown));
    assert_int_equal(shown.expires_ms, 9);
    columba_client_destroy(client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_device_and_its_server_make_an_identity),
        cmocka_unit_test(what_cannot_be_certified_is_said),
        cmocka_unit_test(a_client_takes_a_renewed_identity_and_no_other),
        cmocka_unit_test(each_key_is_new_and_is_certified_for_its_days),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
