/* The library and a real node that has an identity: whom each believes, and tokens. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>
#include <columba.h>

#include "tests/unit/support/shell_cluster.h"
#include "tests/unit/support/trust_cast.h"
#include "trust/enrolment.h"

#define MINUTE_MS UINT64_C(60000)

static struct shell_cluster cluster;
static struct columba_client *service;
static char issuer[IDENTITY_FILE_MAX_BYTES];

static struct columba_client *client_with(const char *identity)
{
    char contact[32];
    struct columba_options *options = columba_options_create();
    snprintf(contact, sizeof contact, "127.0.0.1:%u", cluster.nodes[0].port);
    assert_int_equal(columba_options_set_contacts(options, contact), COLUMBA_ERROR_OK);
    assert_int_equal(columba_options_set_identity(options, identity), COLUMBA_ERROR_OK);
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    assert_non_null(client);
    return client;
}

static void identity_write(uint8_t of_cluster, enum certificate_kind kind, char *out_text)
{
    const struct identity signer = trust_cluster(of_cluster);
    const struct identity made = trust_somebody(&signer, kind, "backend", 0);
    identity_format(&made, "", out_text);
}

static int make(void **state)
{
    (void)state;
    char text[IDENTITY_FILE_MAX_BYTES];
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    assert_true(sodium_init() >= 0);
    shell_cluster_start(&cluster, 1, "");
    identity_write(1, CERTIFICATE_ISSUER, issuer);
    identity_write(1, CERTIFICATE_SERVICE, text);
    service = client_with(text);
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    columba_client_destroy(service);
    shell_cluster_stop(&cluster);
    return 0;
}

/* For a machine that is busy. */
static const struct columba_call patient = {.timeout_ms = 60000};

static void ends(struct columba_future *future, enum columba_error_code code, const char *words)
{
    columba_future_wait(future);
    const struct columba_error_info *error = columba_future_error(future);
    if (error->code != code || strstr(error->text, words) == NULL) {
        fail_msg("%s: %s", columba_error_text(error->code), error->text);
    }
    columba_future_destroy(future);
}

static void identity_take(struct columba_future *future, char *out_text)
{
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_OK);
    snprintf(out_text, IDENTITY_FILE_MAX_BYTES, "%s", columba_future_identity(future));
    columba_future_destroy(future);
}

static void what_takes_several_records_comes_back_whole(void **state)
{
    (void)state;
    static uint8_t body[60000];
    randombytes_buf_deterministic(body, sizeof body, (const uint8_t[randombytes_SEEDBYTES]){0});
    const struct columba_message_send send = {
        .from = "ada", .to_user = "bob", .body = body, .body_bytes = sizeof body};
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    ends(columba_send(service, &send, &patient), COLUMBA_ERROR_OK, "");
    assert_true(columba_direct_name("bob", "ada", name));
    struct columba_future *read =
        columba_history(service, &(struct columba_history_read){.conversation = name}, &patient);
    assert_int_equal(columba_future_wait(read), COLUMBA_ERROR_OK);
    const struct columba_message *message = columba_future_history(read)->messages;
    assert_int_equal(message->body_bytes, sizeof body);
    assert_memory_equal(message->body, body, sizeof body);
    columba_future_destroy(read);
}

static void a_node_of_another_cluster_is_told_nothing(void **state)
{
    (void)state;
    char text[IDENTITY_FILE_MAX_BYTES];
    identity_write(2, CERTIFICATE_SERVICE, text);
    struct columba_client *stranger = client_with(text);
    ends(columba_connect(stranger, &patient), COLUMBA_ERROR_NO_NODE, "another key");
    columba_client_destroy(stranger);
}

static void an_expired_identity_is_untrusted_until_the_client_gets_a_new_one(void **state)
{
    (void)state;
    char text[IDENTITY_FILE_MAX_BYTES];
    const struct identity signer = trust_cluster(1);
    const struct identity old = trust_keyed(&signer, CERTIFICATE_USER, "ada", 1, 1);
    const struct columba_message_send send = {
        .from = "ada", .to_user = "bob", .body = "x", .body_bytes = 1};
    identity_format(&old, "", text);
    struct columba_client *client = client_with(text);
    ends(columba_send(client, &send, &patient), COLUMBA_ERROR_UNTRUSTED, "expired");
    for (uint8_t key = 2; key < 4; key++) { /* the second time it is connected */
        const struct identity renewed = trust_keyed(&signer, CERTIFICATE_USER, "ada", 0, key);
        identity_format(&renewed, "", text);
        struct columba_future *waiting = columba_send(client, &send, &patient);
        assert_int_equal(columba_client_set_identity(client, text, NULL), COLUMBA_ERROR_OK);
        ends(waiting, COLUMBA_ERROR_OK, "");
    }
    columba_client_destroy(client);
}

/* The lifetime of its certificate. */
static uint64_t valid_minutes(const char *text)
{
    char problem[IDENTITY_PROBLEM_BYTES];
    struct identity identity;
    struct certificate shown;
    const struct slice given = slice_of_text(text);
    assert_int_equal(enrolment_is_meant(given) ? enrolment_parse(given, &identity, problem)
                                               : identity_parse(given, &identity, problem),
                     COLUMBA_OK);
    assert_true(certificate_view(identity.credentials, &shown));
    return shown.expires_ms == 0 ? 0 : (shown.expires_ms - shown.issued_ms) / MINUTE_MS;
}

static void a_token_gives_its_users_identity_once(void **state)
{
    (void)state;
    char token[IDENTITY_FILE_MAX_BYTES], identity[IDENTITY_FILE_MAX_BYTES];
    struct columba_token_wish wish = {.issuer = issuer, .user = "ada", .days = 400};
    identity_take(columba_token(service, &wish, &patient), token);
    assert_int_equal(valid_minutes(token), 15);
    ends(columba_token_use(service, NULL, &patient), COLUMBA_ERROR_INVALID, "has no token");
    struct columba_client *device = client_with(token);
    ends(columba_token_use(device, "eve", &patient), COLUMBA_ERROR_INVALID, "another user");
    /* It has the future of a call that has made a key. */
    ends(columba_token(device, &wish, &patient), COLUMBA_ERROR_FORBIDDEN, "");
    struct columba_future *used = columba_token_use(device, "ada", &patient);
    columba_future_wait(used);
    assert_null(columba_future_public_key(used));
    identity_take(used, identity);
    assert_int_equal(valid_minutes(identity), 400 * 24 * 60);
    ends(columba_token_use(device, NULL, &patient), COLUMBA_ERROR_NOT_FOUND, "already used");
    columba_client_destroy(device);
    device = client_with(identity);
    ends(columba_inbox(device, &(struct columba_inbox_read){.user = "ada"}, &patient),
         COLUMBA_ERROR_OK, "");
    ends(columba_inbox(device, &(struct columba_inbox_read){.user = "bob"}, &patient),
         COLUMBA_ERROR_FORBIDDEN, "");
    columba_client_destroy(device);
    const struct identity signer = trust_cluster(1),
                          bare = trust_somebody(&signer, CERTIFICATE_TOKEN, "ada", 0);
    enrolment_format(&bare, token);
    device = client_with(token);
    ends(columba_token_use(device, "ada", &patient), COLUMBA_ERROR_NOT_FOUND,
         "no enrolment for this token");
    columba_client_destroy(device);
    wish.minutes = 100000;
    identity_take(columba_token(service, &wish, &patient), token);
    assert_int_equal(valid_minutes(token), 100000);

    wish.issuer = identity;
    ends(columba_token(service, &wish, &patient), COLUMBA_ERROR_INVALID, "not an issuer identity");
    wish.issuer = NULL;
    ends(columba_token(service, &wish, &patient), COLUMBA_ERROR_INVALID, "none was given");
}

/* The node starts anew with the key of this number, and has answered the service. */
static void node_return(uint8_t key)
{
    char text[IDENTITY_FILE_MAX_BYTES];
    const struct identity signer = trust_cluster(1);
    const struct identity node = trust_keyed(&signer, CERTIFICATE_NODE, "node0", 0, key);
    shell_node_stop(&cluster.nodes[0]);
    FILE *file = fopen(cluster.nodes[0].config.identity, "w");
    identity_format(&node, "", text);
    assert_true(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    shell_node_start(&cluster.nodes[0]);
    for (unsigned i = 0;; i++) {
        struct columba_future *read = columba_cas_read(service, "any", &patient);
        bool is_answered = columba_future_wait(read) == COLUMBA_ERROR_OK;
        columba_future_destroy(read);
        if (is_answered) {
            return;
        }
        assert_true(i < 6000);
        usleep(10000);
    }
}

static void a_node_that_was_met_answers_sooner_and_may_change_its_key(void **state)
{
    (void)state;
    const uint16_t port = cluster.nodes[0].port;
    ends(columba_connect(service, &patient), COLUMBA_ERROR_OK, "");
    node_return(1);
    assert_true(shell_counter(port, "channels_fallen_back") > 0);
    node_return(1);
    assert_int_equal(shell_counter(port, "channels_fallen_back"), 0);
    assert_true(shell_counter(port, "welcomes_early") > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_takes_several_records_comes_back_whole, make, destroy),
        cmocka_unit_test_setup_teardown(a_node_of_another_cluster_is_told_nothing, make, destroy),
        cmocka_unit_test_setup_teardown(
            an_expired_identity_is_untrusted_until_the_client_gets_a_new_one, make, destroy),
        cmocka_unit_test_setup_teardown(a_token_gives_its_users_identity_once, make, destroy),
        cmocka_unit_test_setup_teardown(a_node_that_was_met_answers_sooner_and_may_change_its_key,
                                        make, destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
