/* Those who come back to a node, and those who play them back. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "proto/codec.h"
#include "tests/unit/support/shell_cluster.h"
#include "tests/unit/support/shell_sealed.h"
#include "tests/unit/support/trust_cast.h"

static const struct message ping = {.type = MESSAGE_PING, .ping = {.token = 1}};
static struct shell_cluster cluster;
static struct identity signer;
static struct memo_row rows[MEMO_WAYS];
static struct memo met = {.rows = rows, .count = MEMO_WAYS};
static char revoked[32], audit[32];

/* Of two nodes the first one runs. */
static int start(void **state)
{
    (void)state;
    static const char lines[] = "service gone 1001\nnode node7 1001\n";
    char options[128];
    int file = mkstemp(strcpy(revoked, "/tmp/columba-revoked-XXXXXX"));
    assert_int_equal(write(file, lines, strlen(lines)), strlen(lines));
    close(file);
    close(mkstemp(strcpy(audit, "/tmp/columba-audit-XXXXXX")));
    snprintf(options, sizeof options, "revoked: %s\naudit_log: %s\nlimits: {connections_max: 8}\n",
             revoked, audit);
    signer = trust_cluster(1);
    memo_wipe(&met);
    shell_cluster_start_first(&cluster, 2, 1, options);
    return 0;
}

static int stop(void **state)
{
    (void)state;
    shell_cluster_stop(&cluster);
    unlink(revoked);
    unlink(audit);
    return 0;
}

static uint64_t counter(const char *name)
{
    return shell_counter(cluster.nodes[0].port, name);
}

/* `early` may be NULL. */
static void come(struct shell_client *client, const struct identity *identity,
                 const struct message *early, enum noise_pattern expected)
{
    uint8_t frame[CHANNEL_EARLY_MAX_BYTES];
    struct codec_encoding encoding;
    struct channel_setup setup = {
        .identity = identity, .met = &met, .whom = id_of_name(ID_HOST, slice_of_text("node0"))};
    if (early != NULL) {
        assert_int_equal(codec_prepare(early, &encoding), COLUMBA_OK);
        codec_encode(&encoding, 1, 0, frame);
        setup.early = slice_of(frame, FRAME_HEADER_BYTES + encoding.payload_bytes);
    }
    shell_client_open_plainly(client, cluster.nodes[0].port);
    client->sealed = sealed_begin_with(client->socket, setup);
    assert_non_null(client->sealed);
    assert_int_equal(sealed_pattern(client->sealed), expected);
}

/* Until the node has answered, and so has taken the whole handshake. */
static void meet(const struct identity *identity, enum noise_pattern expected)
{
    struct shell_client client;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    come(&client, identity, NULL, expected);
    shell_client_ask(&client, &hello);
    shell_client_close(&client);
}

/* Returns when the node has done all that it does about it. */
static void play_back(struct slice recording)
{
    struct shell_client player;
    uint8_t answer[4096];
    shell_client_open_plainly(&player, cluster.nodes[0].port);
    shell_client_write(&player, recording.data, recording.size);
    /* A connection that ends while it waits for its turn is closed unread. */
    while (recv(player.socket, answer, sizeof answer, 0) < 0 && errno == EINTR) {
    }
    shutdown(player.socket, SHUT_WR);
    while (recv(player.socket, answer, sizeof answer, 0) > 0) {
    }
    shell_client_close(&player);
}

static void who_comes_back_is_welcomed_in_one_round_trip_and_once(void **state)
{
    (void)state;
    struct shell_client client;
    struct message answer;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    meet(&app, NOISE_XX);
    come(&client, &app, &hello, NOISE_IK);
    assert_true(shell_client_receive(&client, &answer, NULL));
    assert_int_equal(answer.type, MESSAGE_WELCOME);
    assert_int_equal(counter("welcomes_early"), 1);
    shell_client_send(&client, &hello, 1);
    assert_int_equal(shell_client_ask(&client, &ping).type, MESSAGE_PING);
    shell_client_close(&client);
}

static void first_answer_is(struct shell_client *client, const struct message *said,
                            enum columba_error error)
{
    struct message answer = shell_client_ask(client, said);
    assert_int_equal(answer.type, MESSAGE_STATUS);
    assert_int_equal(answer.status.error, error);
    shell_client_close(client);
}

static void what_is_said_early_lets_nobody_in(void **state)
{
    (void)state;
    struct shell_client client;
    struct message answer;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    const struct message as_operator = shell_hello(ROLE_ADMINISTRATOR, 0);
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    meet(&app, NOISE_XX);
    come(&client, &app, &ping, NOISE_IK);
    first_answer_is(&client, &ping, ERR_INVALID);
    come(&client, &app, &as_operator, NOISE_IK);
    first_answer_is(&client, &as_operator, ERR_UNTRUSTED);
    come(&client, &app, &hello, NOISE_IK);
    assert_true(shell_client_receive(&client, &answer, NULL));
    first_answer_is(&client, &ping, ERR_INVALID);
}

static void who_will_be_refused_is_not_welcomed_ahead(void **state)
{
    (void)state;
    struct shell_client client, others[8];
    static const enum columba_error errors[] = {ERR_PROTOCOL_VERSION, ERR_WRONG_CLUSTER,
                                                ERR_UNTRUSTED, ERR_OVERLOADED};
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    struct message hellos[] = {hello, hello, hello, hello};
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    hellos[0].hello.protocol_max = PROTOCOL_VERSION_MIN - 1;
    hellos[1].hello.cluster_name = hellos[2].hello.keyspace = slice_of_text("other");
    for (unsigned i = 0; i < 4; i++) {
        for (unsigned k = 0; i == 3 && k < 8; k++) {
            shell_client_connect(&others[k], cluster.nodes[0].port);
        }
        come(&client, &app, &hellos[i], i == 0 ? NOISE_XX : NOISE_IK);
        first_answer_is(&client, &hellos[i], errors[i]);
        come(&client, &app, &hellos[i], NOISE_IK);
        first_answer_is(&client, &hellos[i], errors[i]);
    }
    assert_int_equal(counter("welcomes_early"), 0);
    for (unsigned k = 0; k < 8; k++) {
        shell_client_close(&others[k]);
    }
}

static void who_is_revoked_or_too_late_is_refused_in_every_pattern(void **state)
{
    (void)state;
    struct shell_client client;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    const struct identity clients[] = {
        trust_somebody(&signer, CERTIFICATE_SERVICE, "gone", 0),
        trust_somebody(&signer, CERTIFICATE_SERVICE, "late", TRUST_ISSUED_MS + 1)};
    for (unsigned i = 0; i < 3; i++) {
        come(&client, &clients[i % 2], &hello, i == 0 ? NOISE_XX : NOISE_IK);
        first_answer_is(&client, &hello, ERR_UNTRUSTED);
    }
    const struct message as_node = shell_hello(ROLE_NODE, 7);
    const struct identity node = trust_somebody(&signer, CERTIFICATE_NODE, "node7", 0);
    for (unsigned i = 0; i < 2; i++) {
        come(&client, &node, NULL, i == 0 ? NOISE_XX_FALLBACK : NOISE_KK);
        first_answer_is(&client, &as_node, ERR_UNTRUSTED);
    }
}

/* The record of who did what says that somebody was refused, and not that it was the one who was
 * recorded. */
static void a_client_that_is_played_back_does_nothing(void **state)
{
    (void)state;
    struct shell_client client;
    struct message answer;
    char lines[4096] = "";
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    meet(&app, NOISE_XX);
    come(&client, &app, &hello, NOISE_IK);
    shell_client_send(&client, &hello, 1);
    assert_true(shell_client_receive(&client, &answer, NULL));
    assert_int_equal(shell_client_ask(&client, &ping).type, MESSAGE_PING);
    uint64_t refused = counter("channels_refused");
    play_back(sealed_recording(client.sealed));
    assert_int_equal(counter("channels_refused"), refused + 1);
    assert_int_equal(shell_client_ask(&client, &ping).type, MESSAGE_PING);
    shell_client_close(&client);
    shell_node_stop(&cluster.nodes[0]);
    FILE *file = fopen(audit, "r");
    assert_true(file != NULL && fread(lines, 1, sizeof lines - 1, file) > 0 && fclose(file) == 0);
    assert_non_null(strstr(lines, "\"who\":null"));
    assert_null(strstr(lines, "\"who\":\"service\""));
}

/* As many true connections would take its place. */
static void a_node_that_is_played_back_keeps_its_link(void **state)
{
    (void)state;
    struct shell_client link;
    const struct message hello = shell_hello(ROLE_NODE, 1);
    const struct identity node = trust_somebody(&signer, CERTIFICATE_NODE, "node1", 0);
    meet(&node, NOISE_XX);
    come(&link, &node, NULL, NOISE_KK);
    assert_int_equal(shell_client_ask(&link, &hello).type, MESSAGE_WELCOME);
    const struct slice all = sealed_recording(link.sealed);
    for (unsigned i = 0; i < INTAKE_CONNECTIONS_OF_NODE; i++) {
        play_back(slice_of(all.data, channel_record_bytes(all)));
        play_back(all);
    }
    assert_int_equal(counter("channels_by_known_keys"), 1 + 2 * INTAKE_CONNECTIONS_OF_NODE);
    assert_int_equal(shell_client_ask(&link, &ping).type, MESSAGE_PING);
    shell_client_close(&link);
}

static void both_see_each_other(void)
{
    for (unsigned i = 0; !shell_node_sees_all(&cluster, 0) || !shell_node_sees_all(&cluster, 1);
         i++) {
        assert_true(i < 6000);
        usleep(10000);
    }
}

/* Whether the other one knows ours again by then depends on who calls first. */
static void a_node_calls_another_by_the_key_that_it_had(void **state)
{
    (void)state;
    shell_node_start(&cluster.nodes[1]);
    both_see_each_other();
    shell_node_stop(&cluster.nodes[1]);
    uint64_t before = counter("channels_by_known_keys") + counter("channels_fallen_back");
    shell_node_start(&cluster.nodes[1]);
    both_see_each_other();
    assert_true(counter("channels_by_known_keys") + counter("channels_fallen_back") > before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(who_comes_back_is_welcomed_in_one_round_trip_and_once,
                                        start, stop),
        cmocka_unit_test_setup_teardown(what_is_said_early_lets_nobody_in, start, stop),
        cmocka_unit_test_setup_teardown(who_will_be_refused_is_not_welcomed_ahead, start, stop),
        cmocka_unit_test_setup_teardown(who_is_revoked_or_too_late_is_refused_in_every_pattern,
                                        start, stop),
        cmocka_unit_test_setup_teardown(a_client_that_is_played_back_does_nothing, start, stop),
        cmocka_unit_test_setup_teardown(a_node_that_is_played_back_keeps_its_link, start, stop),
        cmocka_unit_test_setup_teardown(a_node_calls_another_by_the_key_that_it_had, start, stop),
    };
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
