/* Whom a node with an identity lets in, and for how long. --update: writes the permissions table of
 * docs/reference/security.md. */
#include <arpa/inet.h>
#include <sys/socket.h>

#include "node/shell/topology/ring_join.h"
#include "tests/unit/node/shell/net/shell_trust.h"

static void who_speaks_plainly_is_told_so(void **state)
{
    (void)state;
    struct shell_client client;
    shell_client_open_plainly(&client, cluster.nodes[0].port);
    struct message answer = greet(&client, ROLE_CLIENT, 0);
    answer_is(&answer, ERR_UNTRUSTED, "COLUMBA_IDENTITY");
    shell_client_close(&client);
}

static void who_speaks_in_the_middle_of_the_handshake_is_refused_and_counted(void **state)
{
    (void)state;
    struct shell_client client;
    struct channel channel;
    const struct identity tester = sealed_tester();
    uint8_t fresh[NOISE_KEY_BYTES] = {1, 2}, record[CHANNEL_GREETING_MAX_BYTES];
    const struct channel_setup setup = {
        .identity = &tester, .is_initiator = true, .fresh_secret = fresh};
    uint64_t before = shell_counter(cluster.nodes[0].port, "channels_refused");
    shell_client_open_plainly(&client, cluster.nodes[0].port);
    shell_client_write(&client, record, channel_begin(&channel, &setup, record));
    assert_int_equal(recv(client.socket, record, CHANNEL_HEADER_BYTES, MSG_WAITALL | MSG_PEEK),
                     CHANNEL_HEADER_BYTES);
    size_t size = channel_record_bytes(slice_of(record, CHANNEL_HEADER_BYTES));
    assert_int_equal(recv(client.socket, record, size, MSG_WAITALL), size);
    struct message answer = greet(&client, ROLE_CLIENT, 0);
    answer_is(&answer, ERR_UNTRUSTED, "encrypted connections only");
    assert_false(shell_client_receive(&client, &answer, NULL));
    shell_client_close(&client);
    assert_int_equal(shell_counter(cluster.nodes[0].port, "channels_refused"), before + 1);
}

static void only_operators_administer(void **state)
{
    (void)state;
    struct shell_client client;
    struct identity service = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    struct message admin = {.type = MESSAGE_ADMIN, .admin = {.command = slice_of_text("status")}};
    assert_true(connect_as(&client, &service));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    struct message answer = shell_client_ask(&client, &admin);
    answer_is(&answer, ERR_NOT_SUPPORTED, "");
    shell_client_close(&client);
    assert_true(connect_as(&client, &service));
    answer = greet(&client, ROLE_ADMINISTRATOR, 0);
    answer_is(&answer, ERR_UNTRUSTED, "only operators");
    shell_client_close(&client);
}

/* Whether it is let in, as node 1 where the role asks for a node. Who is not hears nothing of the
 * cluster. */
static bool is_let_in(const struct identity *identity, uint32_t role)
{
    struct shell_client client;
    struct message hello = shell_hello(ROLE_NODE, 1);
    hello.hello.role = role;
    assert_true(connect_as(&client, identity));
    struct message answer = shell_client_ask(&client, &hello);
    bool is_welcome = answer.type == MESSAGE_WELCOME;
    shell_client_close(&client);
    if (!is_welcome) {
        hello.hello.cluster_name = slice_of_text("a guess");
        assert_true(connect_as(&client, identity));
        answer = shell_client_ask(&client, &hello);
        answer_is(&answer, ERR_UNTRUSTED, "columbactl keys");
        shell_client_close(&client);
    }
    return is_welcome;
}

/* A role is a number that the caller chooses: one that means nothing is a client's. */
static void every_role_needs_its_certificate(void **state)
{
    (void)state;
    static const uint32_t roles[] = {ROLE_CLIENT, ROLE_NODE, ROLE_ADMINISTRATOR, ROLE_NEWCOMER,
                                     0,           5,         UINT32_MAX};
    static const struct {
        enum certificate_kind kind;
        const char *is_let_in; /* in each of the roles */
    } callers[] = {
        {CERTIFICATE_NONE, "-------"},    {CERTIFICATE_NODE, "-+-+---"},
        {CERTIFICATE_USER, "+---+++"},    {CERTIFICATE_TOKEN, "+---+++"},
        {CERTIFICATE_SERVICE, "+---+++"}, {CERTIFICATE_OPERATOR, "+-+-+++"},
    };
    for (unsigned i = 0; i < sizeof callers / sizeof *callers; i++) {
        enum certificate_kind kind = callers[i].kind;
        struct identity identity = kind == CERTIFICATE_NONE
                                       ? trust_anybody(&signer)
                                       : trust_somebody(&signer, kind, "node1", 0);
        char found[sizeof roles / sizeof *roles + 1] = "";
        for (unsigned k = 0; k < sizeof roles / sizeof *roles; k++) {
            found[k] = is_let_in(&identity, roles[k]) ? '+' : '-';
        }
        assert_string_equal(found, callers[i].is_let_in);
    }
}

/* The cluster's public key is all it takes to shake hands at a node's address. A node that believed
 * this answer would stop. */
static void who_answers_for_a_node_without_its_certificate_is_not_believed(void **state)
{
    (void)state;
    const struct identity impostors[] = {trust_anybody(&signer),
                                         trust_somebody(&signer, CERTIFICATE_USER, "node1", 0),
                                         trust_somebody(&signer, CERTIFICATE_NODE, "node7", 0)};
    const struct message wiped = {.type = MESSAGE_STATUS, .status = {.error = ERR_WIPED}};
    shell_cluster_stop(&cluster);
    shell_cluster_start_first(&cluster, 2, 1, "");
    int listening = shell_socket_bound(INADDR_LOOPBACK, cluster.nodes[1].port);
    assert_int_equal(listen(listening, 8), 0);
    for (unsigned i = 0; i < sizeof impostors / sizeof *impostors; i++) {
        struct shell_client client;
        struct message said;
        shell_client_adopt(&client, accept(listening, NULL, NULL));
        client.sealed = sealed_answer(client.socket, &impostors[i]);
        assert_true(shell_client_receive(&client, &said, NULL));
        shell_client_send(&client, &wiped, 0);
        assert_false(shell_client_receive(&client, &said, NULL));
        shell_client_close(&client);
        assert_int_equal(shell_counter(cluster.nodes[0].port, "peer_connects"), 0);
    }
    close(listening);
}

static void a_node_has_to_show_its_own_certificate(void **state)
{
    (void)state;
    struct shell_client client;
    struct identity node1 = trust_somebody(&signer, CERTIFICATE_NODE, "node1", 0);
    struct identity node7 = trust_somebody(&signer, CERTIFICATE_NODE, "node7", 0);
    /* Before it hears whether that is this node, another one, none, or one that has left. */
    for (unsigned index = 0; index < 3; index++) {
        assert_true(connect_as(&client, &node7));
        struct message answer = greet(&client, ROLE_NODE, index);
        answer_is(&answer, ERR_WRONG_CLUSTER, "did not present its own certificate");
        shell_client_close(&client);
    }
    struct message joining = shell_hello(ROLE_NODE, 1);
    joining.hello.role = ROLE_NEWCOMER;
    assert_true(connect_as(&client, &node7));
    struct message refusal = shell_client_ask(&client, &joining);
    answer_is(&refusal, ERR_UNTRUSTED, "an identity in its own name");
    shell_client_close(&client);
    assert_true(connect_as(&client, &node1));
    assert_int_equal(greet(&client, ROLE_NODE, 1).type, MESSAGE_WELCOME);
    shell_client_close(&client);
}

/* By a rename: a running node that found the file empty would forget whom it has revoked. */
static void file_write(const char *path, const char *text)
{
    char draft[4096 + 8];
    snprintf(draft, sizeof draft, "%s.new", path);
    FILE *file = fopen(draft, "wx"); /* TSan does not see mkstemp reuse a socket's descriptor */
    assert_true(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    assert_int_equal(rename(draft, path), 0);
}

static atomic_bool list_was_rejected;
static atomic_bool list_was_emptied;

static void list_reload_note(struct log *log, const char *line, size_t size)
{
    (void)log;
    (void)size;
    if (strstr(line, "identities revoked earlier stay revoked") != NULL) {
        list_was_rejected = true;
    } else if (strstr(line, "reloaded, 0 lines") != NULL) {
        list_was_emptied = true;
    }
}

/* The connection that is there ends, and there is no other, until the list says otherwise. */
static void who_is_revoked_goes_at_once(void **state)
{
    (void)state;
    struct shell_client client, joining;
    struct message answer;
    char path[] = "/tmp/columba-revoked-XXXXXX", option[128];
    const struct message ping = {.type = MESSAGE_PING, .ping = {.token = 1}};
    struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    shell_cluster_stop(&cluster); /* first: TSan does not see mkstemp reuse a descriptor */
    close(mkstemp(path));
    snprintf(option, sizeof option, "revoked: %s\n" SHELL_OFTEN_SWEPT, path);
    shell_cluster_start(&cluster, 1, option);
    assert_int_equal(ask_as(CERTIFICATE_SERVICE, "app", &ping, &client).type, MESSAGE_PING);
    struct identity newcomer = trust_somebody(&signer, CERTIFICATE_NODE, "node1", 0);
    struct message hello = shell_hello(ROLE_NODE, 1);
    hello.hello.role = ROLE_NEWCOMER;
    assert_true(connect_as(&joining, &newcomer));
    assert_int_equal(shell_client_ask(&joining, &hello).type, MESSAGE_WELCOME);
    file_write(path, "service app 1001\n");
    assert_true(shell_client_receive(&client, &answer, NULL));
    answer_is(&answer, ERR_UNTRUSTED, "was revoked");
    assert_false(shell_client_receive(&client, &answer, NULL));
    shell_client_close(&client);
    assert_int_equal(shell_client_ask(&joining, &ping).type, MESSAGE_PING); /* others stay */
    shell_client_close(&joining);
    cluster.nodes[0].line_reader = list_reload_note;
    file_write(path, "service app 1000\nno line\n"); /* the old list stays */
    SHELL_UNTIL(list_was_rejected);
    assert_true(connect_as(&client, &app));
    answer = greet(&client, ROLE_CLIENT, 0);
    answer_is(&answer, ERR_UNTRUSTED, "was revoked");
    shell_client_close(&client);
    file_write(path, "# nobody\n");
    SHELL_UNTIL(list_was_emptied);
    assert_int_equal(ask_as(CERTIFICATE_SERVICE, "app", &ping, &client).type, MESSAGE_PING);
    shell_client_close(&client);
    unlink(path);
}

/* Nobody starts the node: who is in by the old key goes, and who has a certificate by the new one
 * comes. */
static void key_change(uint64_t overlap_ms)
{
    struct shell_client client;
    struct message answer;
    char path[4096], text[IDENTITY_FILE_MAX_BYTES];
    const struct message ping = {.type = MESSAGE_PING, .ping = {.token = 1}};
    struct identity old = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, SHELL_OFTEN_SWEPT);
    assert_int_equal(ask_as(CERTIFICATE_SERVICE, "app", &ping, &client).type, MESSAGE_PING);
    const uint64_t until_ms = overlap_ms > 0 ? wall_clock_ms() + overlap_ms : 0;
    struct identity next = trust_next(&signer, until_ms);
    struct identity node = trust_somebody(&next, CERTIFICATE_NODE, "node0", 0);
    snprintf(path, sizeof path, "%s/node0.identity", cluster.directory);
    identity_format(&node, "the next", text);
    file_write(path, text);
    assert_true(shell_client_receive(&client, &answer, NULL));
    answer_is(&answer, ERR_UNTRUSTED, "retired cluster key");
    assert_true(wall_clock_ms() >= until_ms);
    assert_false(shell_client_receive(&client, &answer, NULL));
    shell_client_close(&client);
    assert_true(connect_as(&client, &old));
    answer = greet(&client, ROLE_CLIENT, 0);
    answer_is(&answer, ERR_UNTRUSTED,
              overlap_ms > 0 ? "retired cluster key" : "not signed for this cluster");
    shell_client_close(&client);
    struct identity new = trust_somebody(&next, CERTIFICATE_SERVICE, "app", 0);
    assert_true(connect_as(&client, &new));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    shell_client_close(&client);
}

static void the_clusters_key_is_changed_while_nodes_run(void **state)
{
    (void)state;
    key_change(0);
}

static void who_is_in_by_the_old_key_goes_when_its_time_is_over(void **state)
{
    (void)state;
    key_change(1000);
}

static void an_expired_certificate_is_refused(void **state)
{
    (void)state;
    struct shell_client client;
    static const enum certificate_kind kinds[] = {CERTIFICATE_OPERATOR, CERTIFICATE_TOKEN};
    for (unsigned i = 0; i < 2; i++) {
        struct identity late = trust_somebody(&signer, kinds[i], "late", wall_clock_ms() - 60000);
        assert_true(connect_as(&client, &late));
        struct message answer = greet(&client, ROLE_CLIENT, 0);
        answer_is(&answer, ERR_UNTRUSTED, "expired");
        shell_client_close(&client);
    }
}

static void client_enter(struct shell_client *client, const struct identity *identity)
{
    assert_true(connect_as(client, identity));
    assert_int_equal(greet(client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
}

static void client_is_sent_off(struct shell_client *client, enum columba_error error,
                               const char *text)
{
    struct message answer;
    assert_true(shell_client_receive(client, &answer, NULL));
    answer_is(&answer, error, text);
    assert_false(shell_client_receive(client, &answer, NULL));
    shell_client_close(client);
}

static void client_is_served(struct shell_client *client)
{
    const struct message ping = {.type = MESSAGE_PING, .ping = {.token = 1}};
    assert_int_equal(shell_client_ask(client, &ping).type, MESSAGE_PING);
    shell_client_close(client);
}

/* Else a thief keeps a short one for as long as he keeps the connection. */
static void a_connection_ends_with_its_certificate_or_its_issuers(void **state)
{
    (void)state;
    struct shell_client clients[3];
    const uint64_t soon_ms = wall_clock_ms() + 1500, late_ms = soon_ms + 600000;
    const struct identity issuer = trust_somebody(&signer, CERTIFICATE_ISSUER, "app", soon_ms);
    const struct identity users[] = {trust_somebody(&signer, CERTIFICATE_USER, "ada", soon_ms),
                                     trust_somebody(&issuer, CERTIFICATE_USER, "bob", late_ms),
                                     trust_somebody(&signer, CERTIFICATE_USER, "cid", late_ms)};
    for (unsigned i = 0; i < 3; i++) {
        client_enter(&clients[i], &users[i]);
    }
    client_is_sent_off(&clients[0], ERR_UNTRUSTED, "expired");
    client_is_sent_off(&clients[1], ERR_UNTRUSTED, "expired");
    client_is_served(&clients[2]);
}

static void another_cluster_is_not_understood(void **state)
{
    (void)state;
    struct shell_client client;
    struct identity other = trust_cluster(2);
    struct identity stranger = trust_somebody(&other, CERTIFICATE_OPERATOR, "tester", 0);
    assert_false(connect_as(&client, &stranger));
    shell_client_close(&client);
}

static void one_device_is_revoked_and_the_users_others_stay(void **state)
{
    (void)state;
    struct shell_client clients[2];
    char path[] = "/tmp/columba-revoked-XXXXXX", text[160], key[2 * NOISE_KEY_BYTES + 1];
    const struct identity phone = trust_keyed(&signer, CERTIFICATE_USER, "ada", 0, 1);
    const struct identity laptop = trust_keyed(&signer, CERTIFICATE_USER, "ada", 0, 2);
    shell_cluster_stop(&cluster); /* first: TSan does not see mkstemp reuse a descriptor */
    close(mkstemp(path));
    snprintf(text, sizeof text, "revoked: %s\n" SHELL_OFTEN_SWEPT, path);
    shell_cluster_start(&cluster, 1, text);
    client_enter(&clients[0], &phone);
    client_enter(&clients[1], &laptop);
    sodium_bin2hex(key, sizeof key, phone.pair.public, NOISE_KEY_BYTES);
    snprintf(text, sizeof text, "user ada 1001:%s\n", key);
    file_write(path, text);
    client_is_sent_off(&clients[0], ERR_UNTRUSTED, "was revoked");
    client_is_served(&clients[1]);
    unlink(path);
}

static void one_user_does_not_take_all_places(void **state)
{
    (void)state;
    struct shell_client eves[8], other;
    const struct identity eve = trust_somebody(&signer, CERTIFICATE_USER, "eve", 0);
    const struct identity ada = trust_somebody(&signer, CERTIFICATE_USER, "ada", 0);
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "eve", 0);
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "limits: {connections_max: 8, user_connections: 2}\n");
    for (unsigned i = 0; i < 8; i++) { /* she closes none */
        client_enter(&eves[i], &eve);
    }
    client_enter(&other, &ada);
    client_is_served(&other);
    client_is_sent_off(&eves[5], ERR_OVERLOADED, "limits.user_connections");
    for (unsigned i = 0; i < 3; i++) {
        shell_client_close(&eves[i]);
        client_enter(&eves[i], &app); /* a service has as many as it likes */
    }
    for (unsigned i = 0; i < 3; i++) {
        client_is_served(&eves[i]);
    }
    shell_client_close(&eves[3]);
    shell_client_close(&eves[4]);
    client_is_served(&eves[6]);
    client_is_served(&eves[7]);
}

static void a_user_gets_no_more_requests_by_connecting_again(void **state)
{
    (void)state;
    struct shell_client client;
    const struct message ask = {.type = MESSAGE_PRESENCE_READ, .presence_read = {.user = {{1}}}};
    unsigned answered = 0;
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "limits: {connection_requests_per_s: 1}\n");
    for (unsigned i = 0; i < 30; i++) {
        answered += ask_as(CERTIFICATE_USER, "eve", &ask, &client).type == MESSAGE_PRESENCE;
        shell_client_close(&client);
    }
    assert_in_range(answered, 10, 25); /* ten seconds' worth, and what the test has taken */
    assert_int_equal(ask_as(CERTIFICATE_USER, "ada", &ask, &client).type, MESSAGE_PRESENCE);
    shell_client_close(&client);
}

static const struct message presence = {.type = MESSAGE_PRESENCE_READ,
                                        .presence_read = {.user = {{1}}}};

static struct message session_of_eve(const char *device)
{
    static uint64_t sessions;
    return (struct message){.type = MESSAGE_SYNC,
                            .sync = {.user = id_of_name(ID_USER, slice_of_text("eve")),
                                     .device = id_of_name(ID_DEVICE, slice_of_text(device)),
                                     .name = slice_of_text(device),
                                     .session = ++sessions,
                                     .has_waited = true}};
}

static void eve_connects(struct shell_client *client, uint8_t key, unsigned node)
{
    const struct identity eve = trust_keyed(&signer, CERTIFICATE_USER, "eve", 0, key);
    shell_client_open_plainly(client, cluster.nodes[node].port);
    client->sealed = sealed_begin(client->socket, &eve);
    assert_int_equal(greet(client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
}

static enum columba_error error_of(struct shell_client *client, struct message request)
{
    const struct message answer = shell_client_ask(client, &request);
    return answer.type == MESSAGE_STATUS ? answer.status.error : COLUMBA_OK;
}

static enum columba_error eve_asks(uint8_t key, unsigned node, struct message request)
{
    struct shell_client client;
    eve_connects(&client, key, node);
    const enum columba_error error = error_of(&client, request);
    shell_client_close(&client);
    return error;
}

static void one_user_does_not_take_all_request_slots(void **state)
{
    (void)state;
    struct shell_client listener, client;
    struct message listen = session_of_eve("phone");
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "limits: {requests: 8, connection_requests: 1}\n");
    eve_connects(&listener, 1, 0);
    const struct message opened = shell_client_ask(&listener, &listen);
    assert_int_equal(opened.type, MESSAGE_SYNC_EVENTS);
    listen.sync.has_waited = false;
    listen.sync.has_cursor = true;
    assert_int_equal(opened.sync_events.position_count, 1);
    /* A copy: sending frees the last answer. */
    const struct message_position position = opened.sync_events.positions[0];
    listen.sync.positions = &position;
    listen.sync.position_count = 1;
    shell_client_send(&listener, &listen, 7);
    /* The question for the counter is one. */
    SHELL_UNTIL(shell_counter(cluster.nodes[0].port, "requests") >= 2);
    assert_int_equal(eve_asks(2, 0, presence), ERR_OVERLOADED);
    assert_int_equal(ask_as(CERTIFICATE_USER, "ada", &presence, &client).type, MESSAGE_PRESENCE);
    shell_client_close(&client);
    /* A poll ends with its connection, so it leaves nothing behind that could pile up. */
    shell_client_close(&listener);
    SHELL_UNTIL(shell_counter(cluster.nodes[0].port, "requests") == 1);
    assert_int_equal(eve_asks(2, 0, presence), COLUMBA_OK);
}

static struct message unlinking(const char *device)
{
    const struct message_sync of = session_of_eve(device).sync;
    return (struct message){.type = MESSAGE_DEVICE_UNLINK,
                            .device_unlink = {.user = of.user, .device = of.device}};
}

static void an_unlinked_device_is_shut_out_on_every_node(void **state)
{
    (void)state;
    enum { PHONE = 1, LAPTOP, NEW };
    struct shell_client idle, busy;
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 3, "");
    assert_int_equal(eve_asks(PHONE, 0, session_of_eve("phone")), COLUMBA_OK);
    assert_int_equal(eve_asks(LAPTOP, 1, session_of_eve("laptop")), COLUMBA_OK);
    assert_int_equal(eve_asks(LAPTOP, 1, session_of_eve("phone")), COLUMBA_OK); /* no disguise */
    eve_connects(&idle, LAPTOP, 1);
    eve_connects(&busy, LAPTOP, 2);
    assert_int_equal(error_of(&idle, presence), COLUMBA_OK);
    assert_int_equal(error_of(&busy, presence), COLUMBA_OK);

    assert_int_equal(eve_asks(PHONE, 0, unlinking("laptop")), COLUMBA_OK);
    assert_int_equal(error_of(&idle, unlinking("phone")), ERR_UNTRUSTED);
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(eve_asks(LAPTOP, node, presence), ERR_UNTRUSTED);
        assert_int_equal(eve_asks(LAPTOP, node, session_of_eve("laptop")), ERR_UNLINKED);
        assert_int_equal(eve_asks(LAPTOP, node, session_of_eve("other")), ERR_UNTRUSTED);
        assert_int_equal(eve_asks(PHONE, node, session_of_eve("phone")), COLUMBA_OK);
    }
    for (unsigned i = 0; i < 300 && error_of(&busy, presence) == COLUMBA_OK; i++) {
        usleep(100000);
    }
    assert_int_equal(error_of(&busy, presence), ERR_UNTRUSTED);
    shell_client_close(&idle);
    shell_client_close(&busy);
    assert_int_equal(eve_asks(NEW, 0, session_of_eve("new laptop")), COLUMBA_OK);

    shell_node_stop(&cluster.nodes[1]);
    shell_node_stop(&cluster.nodes[2]);
    for (unsigned key = PHONE; key <= LAPTOP; key++) {
        const enum columba_error error = eve_asks((uint8_t)key, 0, presence);
        assert_true(error == ERR_STARTING || error == ERR_UNAVAILABLE); /* they may be restarting */
    }
}

static void a_shared_key_lasts_until_another_unlinks_its_last_device(void **state)
{
    (void)state;
    struct shell_client backend, stranger;
    const struct message of_phone = unlinking("phone");
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "");
    shell_client_connect(&backend, cluster.nodes[0].port);
    assert_int_equal(eve_asks(1, 0, session_of_eve("phone")), COLUMBA_OK);
    assert_int_equal(eve_asks(1, 0, session_of_eve("laptop")), COLUMBA_OK);
    assert_int_equal(error_of(&backend, unlinking("laptop")), COLUMBA_OK);
    assert_int_equal(ask_as(CERTIFICATE_USER, "bob", &of_phone, &stranger).status.error,
                     ERR_FORBIDDEN);
    assert_int_equal(eve_asks(1, 0, of_phone), COLUMBA_OK);
    assert_int_equal(eve_asks(1, 0, presence), COLUMBA_OK);
    assert_int_equal(error_of(&backend, of_phone), ERR_NOT_FOUND);
    assert_int_equal(eve_asks(1, 0, presence), ERR_UNTRUSTED);
    shell_client_close(&backend);
    shell_client_close(&stranger);
}

static void what_is_altered_ends_the_connection(void **state)
{
    (void)state;
    struct shell_client client;
    struct identity tester = sealed_tester();
    struct message answer;
    uint8_t record[40] = {0, 38, 1, 2, 3};
    assert_true(connect_as(&client, &tester));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    assert_int_equal(send(client.socket, record, sizeof record, MSG_NOSIGNAL), sizeof record);
    assert_true(shell_client_receive(&client, &answer, NULL));
    answer_is(&answer, ERR_UNTRUSTED, "authentication failed");
    assert_false(shell_client_receive(&client, &answer, NULL));
    shell_client_close(&client);
}

/* Whoever has shown who it is holds a place, and has to say what it wants. */
static void silence_behind_the_handshake_ends_in_time(void **state)
{
    (void)state;
    struct shell_client client;
    struct identity tester = sealed_tester();
    struct message answer;
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "handshake_timeout: 300ms\n");
    assert_true(connect_as(&client, &tester));
    assert_true(shell_client_receive(&client, &answer, NULL));
    answer_is(&answer, ERR_TIMEOUT, "no HELLO in time");
    assert_false(shell_client_receive(&client, &answer, NULL));
    shell_client_close(&client);
}

static void identity_refused(const struct identity *identity, const char *expected)
{
    char text[IDENTITY_FILE_MAX_BYTES], path[4096], problem[CONFIG_PROBLEM_BYTES];
    struct log log = shell_log();
    struct node *node;
    struct node_options options = {.config = &cluster.nodes[1].config, .log = &log};
    snprintf(path, sizeof path, "%s/node1.identity", cluster.directory);
    FILE *file = fopen(path, "w");
    identity_format(identity, "", text);
    assert_true(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    assert_int_equal(node_create(&options, &node, problem), ERR_CONFIGURATION);
    if (strstr(problem, expected) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", expected, problem);
    }
}

static void a_node_does_not_start_as_another(void **state)
{
    (void)state;
    struct identity other = trust_somebody(&signer, CERTIFICATE_NODE, "node7", 0);
    struct identity late =
        trust_somebody(&signer, CERTIFICATE_NODE, "node1", wall_clock_ms() - 60000);
    struct identity tester = sealed_tester();
    identity_refused(&other, "issued for a name other");
    identity_refused(&late, "has expired");
    identity_refused(&tester, "not a node identity");
}

static void *one_is_hung_up_on(void *listening)
{
    int connected = accept(*(int *)listening, NULL, NULL);
    close(connected);
    return NULL;
}

/* Whoever dies just then says nothing of whether it could be trusted: another one is asked, and it
 * again. */
static void a_contact_that_dies_does_not_end_a_join(void **state)
{
    (void)state;
    char said[CONFIG_PROBLEM_BYTES], contact[32];
    struct config config = cluster.nodes[1].config;
    struct sockaddr_in address;
    socklen_t size = sizeof address;
    pthread_t thread;
    int listening = shell_socket_bound(INADDR_LOOPBACK, 0);
    assert_int_equal(listen(listening, 1), 0);
    assert_int_equal(getsockname(listening, (struct sockaddr *)&address, &size), 0);
    snprintf(contact, sizeof contact, "127.0.0.1:%u", ntohs(address.sin_port));
    sealed_node_make(config.node_name, config.identity);
    config.join = contact;
    assert_int_equal(pthread_create(&thread, NULL, one_is_hung_up_on, &listening), 0);
    enum columba_error error = ring_join_plan(&config, false, said);
    pthread_join(thread, NULL);
    close(listening);
    if (!error_is_retryable(error)) {
        fail_msg("it would end: %s", said);
    }
}

/* Whether node 0 refuses a packet in node 1's name under this key. */
static bool gossip_is_refused(const uint8_t *key)
{
    static struct datagrams forger;
    const uint8_t random[DATAGRAM_RANDOM_BYTES] = {0};
    const struct id host = id_of_name(ID_HOST, slice_of_text("node1"));
    const uint16_t port = cluster.nodes[0].port;
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    uint8_t sealed[1 + DATAGRAM_OVERHEAD_BYTES];
    datagrams_init(&forger, key, &host, wall_clock_ms(), random);
    datagram_seal(&forger, slice_of_text("x"), sealed);
    const uint64_t received = shell_counter(port, "gossip_received");
    const uint64_t refused = shell_counter(port, "gossip_refused");
    const int udp = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(sendto(udp, sealed, sizeof sealed, 0, (const struct sockaddr *)&to, sizeof to),
                     sizeof sealed);
    close(udp);
    SHELL_UNTIL(shell_counter(port, "gossip_received") > received);
    return shell_counter(port, "gossip_refused") > refused;
}

static bool format_is_current(void)
{
    struct shell_client client;
    shell_client_open(&client, cluster.nodes[0].port);
    const uint32_t protocol = greet(&client, ROLE_CLIENT, 0).welcome.protocol;
    shell_client_close(&client);
    return FORMAT_OF_PROTOCOL(protocol) >= GOSSIP_KEYS_SINCE;
}

/* The key in a node's identity is all that a removed node keeps. */
static void the_shared_gossip_key_ends_when_all_nodes_have_met(void **state)
{
    (void)state;
    const struct identity removed = sealed_node("node7");
    shell_cluster_stop(&cluster);
    shell_cluster_start_first(&cluster, 2, 1, "");
    assert_false(gossip_is_refused(removed.gossip));
    shell_node_start(&cluster.nodes[1]);
    SHELL_UNTIL(format_is_current());
    shell_node_stop(&cluster.nodes[1]);
    SHELL_UNTIL(gossip_is_refused(removed.gossip));
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "--update") == 0) {
        return security_page_update();
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_speaks_plainly_is_told_so),
        cmocka_unit_test(who_speaks_in_the_middle_of_the_handshake_is_refused_and_counted),
        cmocka_unit_test(only_operators_administer),
        cmocka_unit_test(every_role_needs_its_certificate),
        cmocka_unit_test(a_node_has_to_show_its_own_certificate),
        cmocka_unit_test(an_expired_certificate_is_refused),
        cmocka_unit_test(a_connection_ends_with_its_certificate_or_its_issuers),
        cmocka_unit_test(another_cluster_is_not_understood),
        cmocka_unit_test(what_is_altered_ends_the_connection),
        cmocka_unit_test(a_node_does_not_start_as_another),
        cmocka_unit_test(a_contact_that_dies_does_not_end_a_join),
        /* Other clusters from here on. */
        cmocka_unit_test(who_answers_for_a_node_without_its_certificate_is_not_believed),
        cmocka_unit_test(silence_behind_the_handshake_ends_in_time),
        cmocka_unit_test(who_is_revoked_goes_at_once),
        cmocka_unit_test(one_device_is_revoked_and_the_users_others_stay),
        cmocka_unit_test(one_user_does_not_take_all_places),
        cmocka_unit_test(a_user_gets_no_more_requests_by_connecting_again),
        cmocka_unit_test(one_user_does_not_take_all_request_slots),
        cmocka_unit_test(an_unlinked_device_is_shut_out_on_every_node),
        cmocka_unit_test(a_shared_key_lasts_until_another_unlinks_its_last_device),
        cmocka_unit_test(the_clusters_key_is_changed_while_nodes_run),
        cmocka_unit_test(who_is_in_by_the_old_key_goes_when_its_time_is_over),
        cmocka_unit_test(the_shared_gossip_key_ends_when_all_nodes_have_met),
    };
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    if (sodium_init() < 0) {
        return 1;
    }
    const int failed = cmocka_run_group_tests(tests, start, stop);
    return failed + test_shell_trust_rights();
}
