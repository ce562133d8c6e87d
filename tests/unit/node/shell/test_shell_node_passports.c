/* A held node with an identity: what others are to it by their certificates, and what follows when
 * its files change. */
#include <fcntl.h>

#include "base/id_buckets.h"
#include "proto/codec.h"
#include "proto/sharing.h"
#include "tests/unit/support/leftovers.h"
#include "tests/unit/support/trust_cast.h"
#include "trust/enrolment.h"

#include "tests/unit/node/shell/held_world.h"
#include "tests/unit/support/shell_sealed.h"

static struct node *node;
static struct identity signer;

static void identity_put(const struct identity *identity)
{
    char lines[IDENTITY_FILE_MAX_BYTES];
    identity_format(identity, "", lines);
    file_put("next", lines);
    assert_int_equal(rename(at("next"), at("identity")), 0);
}

static void node_configure(const char *options)
{
    signer = trust_cluster(1);
    configure(2, ENGINE_MEMORY,
              printed("identity: %s\nrevoked: %s\n%s", at("identity"), at("revoked"), options));
    sealed_node_make("node0", at("identity"));
    file_put("revoked", "");
}

static void node_begin(const char *options)
{
    node_configure(options);
    node = start(0);
    held.is_still = true;
}

/* ---- its own ---- */

static void a_node_needs_every_part_of_a_nodes_identity(void **state)
{
    (void)state;
    static const char *const problems[] = {"not a node identity: *", "not a node identity: *",
                                           "issued for a name other than this node's *"};
    node_configure("");
    struct identity flawed[] = {sealed_node("node0"), sealed_node("node0"), sealed_node("node0")};
    struct certificate certificate;
    flawed[0].has_gossip = false;
    flawed[1] = trust_anybody(&signer);
    flawed[1].has_gossip = true;
    assert_true(certificate_view(flawed[2].credentials, &certificate));
    certificate.kind = CERTIFICATE_OPERATOR; /* with the node's id */
    certificate_sign(&certificate, signer.cluster.key, signer.signing, flawed[2].credentials);
    for (size_t i = 0; i < LENGTH_OF(flawed); i++) {
        identity_put(&flawed[i]);
        assert_int_equal(created(0, (struct node_options){0}), ERR_CONFIGURATION);
        assert_like(text, printed("identity %s: %s", at("identity"), problems[i]));
    }
}

/* Writes the list over itself, or in its place, with that time. Returns whether it is read. */
static bool list_is_read(const char *name, const char *lines, time_t seconds, long nanoseconds)
{
    const struct timespec times[] = {{seconds, nanoseconds}, {seconds, nanoseconds}};
    FILE *file = fopen(at(name), "w");
    assert_true(file != NULL && fputs(lines, file) >= 0 && fclose(file) == 0);
    assert_int_equal(utimensat(AT_FDCWD, at(name), times, 0), 0);
    assert_int_equal(rename(at(name), at("revoked")), 0);
    const bool is_read = passport_look(node);
    assert_false(passport_look(node));
    return is_read;
}

static void a_file_is_read_once_after_each_kind_of_change(void **state)
{
    (void)state;
    node_begin("");
    assert_false(passport_look(node));
    assert_true(list_is_read("revoked", "user ada 1001\n", 1, 0));
    assert_false(list_is_read("revoked", "user ada 1001\n", 1, 0));
    assert_true(list_is_read("revoked", "user bob 1001\n", 2, 0));
    assert_true(list_is_read("revoked", "user cid 1001\n", 2, 500000000));
    assert_true(list_is_read("another", "user dan 1001\n", 2, 500000000));
    assert_true(list_is_read("revoked", "user dan 1001\nuser eve 1001\n", 2, 500000000));
    assert_int_equal(logged(printed("INFO  revoked: %s: reloaded, 2 lines", at("revoked"))), 1);
    assert_true(list_is_read("revoked", "user dan 1001\n", 2, 500000000));
    assert_false(list_is_read("revoked", "nonsense\n", 3, 0));
    assert_int_equal(
        logged("ERROR revoked: */revoked: ?*; identities revoked earlier stay revoked"), 1);
    file_put("revoked", "");
    fault_set("fopen", 1, EMFILE);
    assert_false(passport_look(node));
    assert_true(passport_look(node));
    assert_int_equal(logged("identity: *"), 0);
}

static void of_a_link_it_is_the_file_behind_it_that_changes(void **state)
{
    (void)state;
    node_configure("");
    assert_true(rename(at("identity"), at("own")) == 0 && symlink("own", at("identity")) == 0);
    assert_true(rename(at("revoked"), at("list")) == 0 && symlink("list", at("revoked")) == 0);
    node = start(0);
    assert_false(passport_look(node));
    file_put("list", "user ada 1001\n");
    assert_true(passport_look(node));
    assert_false(passport_look(node));
}

static void a_file_that_could_not_be_read_is_tried_again_though_it_has_not_changed(void **state)
{
    (void)state;
    node_begin("");
    file_put("revoked", "user ada 1001\n");
    fault_set("malloc", 1, ENOMEM);
    assert_false(passport_look(node));
    assert_true(passport_look(node));
    const struct identity renewed = trust_keyed(&signer, CERTIFICATE_NODE, "node0", 0, 1);
    identity_put(&renewed);
    fault_set("open", 1, EMFILE);
    assert_false(passport_look(node));
    assert_true(passport_look(node));
    assert_false(passport_look(node));
}

static void assert_gossip_keys(const uint8_t *sealing, const uint8_t *also_taken)
{
    const uint8_t *key, *other;
    passport_gossip_keys(node, &key, &other);
    assert_memory_equal(key, sealing, NOISE_KEY_BYTES);
    assert_memory_equal(other, also_taken, NOISE_KEY_BYTES);
}

static const struct stream *stream_of(const struct identity *identity)
{
    static struct channel channel;
    static struct stream stream = {.channel = &channel};
    const struct credentials_judge judge = {.cluster = &passport_of(node)->cluster};
    channel.flaw = credentials_check(identity_credentials(identity), &judge, &channel.other);
    return &stream;
}

static void the_key_from_before_counts_to_the_millisecond_and_for_packets_longer(void **state)
{
    (void)state;
    node_begin("");
    const struct identity next = trust_next(&signer, wall_clock_ms() + 100);
    const struct identity own = trust_somebody(&next, CERTIFICATE_NODE, "node0", 0);
    const struct identity other = sealed_node("node1");
    const struct stream *stream = stream_of(&other);
    const struct id *host = &stream->channel->other.subject;
    assert_gossip_keys(other.gossip, other.gossip);
    identity_put(&own);
    assert_true(passport_look(node));
    held_leap(99);
    assert_false(passport_look(node));
    assert_true(passport_shows(node, stream, host));
    assert_null(passport_flaw(node, stream, ROLE_NODE));
    assert_gossip_keys(other.gossip, own.gossip);
    held_leap(1);
    assert_true(passport_look(node));
    assert_false(passport_look(node));
    assert_false(passport_shows(node, stream, host));
    assert_like(passport_flaw(node, stream, ROLE_NODE), "* a retired cluster key: *");
    assert_gossip_keys(own.gossip, other.gossip);
    held_leap(PASSPORT_GOSSIPED_MS - 1);
    assert_gossip_keys(own.gossip, other.gossip);
    held_leap(1);
    assert_gossip_keys(own.gossip, own.gossip);
}

/* ---- others ---- */

static void each_kind_of_certificate_is_what_it_is_and_no_more(void **state)
{
    (void)state;
    static const struct {
        enum certificate_kind kind;
        const char *is;
    } kinds[] = {{CERTIFICATE_NODE, "host "},         {CERTIFICATE_OPERATOR, "asks ends "},
                 {CERTIFICATE_SERVICE, "asks ends "}, {CERTIFICATE_USER, "asks speaks holds ends "},
                 {CERTIFICATE_TOKEN, "holds ends "},  {CERTIFICATE_ISSUER, ""}};
    const struct message read = {.type = MESSAGE_HISTORY_READ};
    node_begin("");
    for (size_t i = 0; i < LENGTH_OF(kinds); i++) {
        turn_begin(node);
        const struct identity identity =
            trust_somebody(&signer, kinds[i].kind, "ada", node->turn.unix_ms + 2);
        const struct stream *stream = stream_of(&identity);
        const struct id *subject = &stream->channel->other.subject;
        const struct id user = passport_user(stream), *holder = passport_holder(stream);
        assert_false(passport_has_ended(node, stream));
        held_leap(3);
        turn_begin(node);
        assert_string_equal(
            printed("%s%s%s%s%s", passport_shows(node, stream, subject) ? "host " : "",
                    passport_may(stream, &read) ? "asks " : "", id_is_zero(&user) ? "" : "speaks ",
                    holder == NULL ? "" : "holds ",
                    passport_has_ended(node, stream) ? "ends " : ""),
            kinds[i].is);
        assert_true(id_is_zero(&user) || id_equal(&user, subject));
        assert_true(holder == NULL || id_equal(holder, subject));
    }
}

static void a_token_takes_what_lies_ready_for_it_as_it_was_laid_and_changes_nothing(void **state)
{
    (void)state;
    node_begin("");
    const struct identity token = trust_somebody(&signer, CERTIFICATE_TOKEN, "ada", 0);
    const struct message take = {.type = MESSAGE_REGISTER_CHANGE,
                                 .register_change = {.id = sharing_token_id(token.pair.public),
                                                     .revision = ENROLMENT_REVISION,
                                                     .takes = true}};
    struct message asked[] = {take, take, take, take, take, take, take};
    asked[1].type = MESSAGE_REGISTER_READ;
    asked[2].register_change.takes = false;
    asked[3].register_change.revision--;
    asked[4].register_change.revision += UINT64_C(1) << 32;
    asked[5].register_change.id.bytes[0] ^= 1;
    asked[6].register_change.id.bytes[ID_BYTES - 1] ^= 1;
    for (size_t i = 0; i < LENGTH_OF(asked); i++) {
        assert_int_equal(passport_may(stream_of(&token), &asked[i]), i == 0);
    }
}

/* Role 0: it does not greet. */
static void come_as(struct shell_client *caller, const struct identity *identity,
                    enum peer_role role)
{
    const struct message hello = shell_hello(role, 1);
    shell_client_open_plainly(caller, cluster.nodes[0].port);
    caller->sealed = sealed_begin(caller->socket, identity);
    assert_true(role == 0 || shell_client_ask(caller, &hello).type == MESSAGE_WELCOME);
}

static void come(struct shell_client *caller, enum certificate_kind kind, const char *name,
                 enum peer_role role)
{
    const struct identity identity = trust_somebody(&signer, kind, name, 0);
    come_as(caller, &identity, role);
}

/* What it is told first, after a ping. */
static enum columba_error ping_error(struct shell_client *caller)
{
    struct message answer;
    uint64_t id;
    shell_client_send(caller, &(struct message){.type = MESSAGE_PING}, 7);
    assert_true(shell_client_receive(caller, &answer, &id));
    assert_int_equal(id, answer.type == MESSAGE_PING ? 7 : 0);
    return answer.type == MESSAGE_PING ? COLUMBA_OK : answer.status.error;
}

static void in_every_role_who_is_revoked_goes_and_the_others_stay(void **state)
{
    (void)state;
    static const struct {
        enum certificate_kind kind;
        const char *name;
        enum peer_role role;
    } callers[] = {{CERTIFICATE_OPERATOR, "ops", ROLE_ADMINISTRATOR},
                   {CERTIFICATE_NODE, "node1", ROLE_NODE},
                   {CERTIFICATE_NODE, "node1", ROLE_NEWCOMER},
                   {CERTIFICATE_USER, "ada", ROLE_CLIENT}};
    struct shell_client connections[LENGTH_OF(callers)];
    const struct message hello = shell_hello(ROLE_NODE, 1);
    node_begin("");
    come(&client, CERTIFICATE_NODE, "node1", 0);
    for (size_t i = 0; i < LENGTH_OF(callers); i++) {
        come(&connections[i], callers[i].kind, callers[i].name, callers[i].role);
    }
    file_put("revoked", "service app 1001\n");
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    for (size_t i = 0; i < LENGTH_OF(callers); i++) {
        assert_int_equal(ping_error(&connections[i]), COLUMBA_OK);
    }
    file_put("revoked", "operator ops 1001\nnode node1 1001\nuser ada 1001\n");
    held_leap(NODE_SWEEP_MAX_MS);
    for (size_t i = 0; i < LENGTH_OF(callers); i++) {
        assert_int_equal(ping_error(&connections[i]), ERR_UNTRUSTED);
        shell_client_close(&connections[i]);
    }
    assert_int_equal(node->counters.channels_refused, LENGTH_OF(callers) + 1);
    assert_int_equal(connections_of_node(node, !node->self), 0);
}

static void a_user_whose_certificate_ends_is_sent_off_and_counted_once(void **state)
{
    (void)state;
    node_begin("");
    held_turn();
    const uint64_t lasts_ms = 10 * NODE_SWEEP_MAX_MS;
    const struct identity ada =
        trust_somebody(&signer, CERTIFICATE_USER, "ada", node->turn.unix_ms + lasts_ms);
    come_as(&client, &ada, ROLE_CLIENT);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(ping_error(&client), COLUMBA_OK);
    held_leap(lasts_ms);
    assert_int_equal(ping_error(&client), ERR_UNTRUSTED);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(node->counters.channels_refused, 1);
}

static uint32_t bucket_of(const char *name)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(name));
    return id_bucket_number(CONNECTION_USER_BUCKETS, &user);
}

static void only_a_users_own_connections_and_tokens_make_its_oldest_give_way(void **state)
{
    (void)state;
    struct shell_client adas[4];
    char neighbour[16] = "u";
    for (unsigned i = 0; bucket_of(neighbour) != bucket_of("ada"); i++) {
        snprintf(neighbour, sizeof neighbour, "u%u", i);
    }
    node_begin("limits: {user_connections: 2}");
    come(&client, CERTIFICATE_USER, neighbour, ROLE_CLIENT);
    come(&adas[0], CERTIFICATE_USER, "ada", ROLE_CLIENT);
    come(&adas[1], CERTIFICATE_TOKEN, "ada", ROLE_CLIENT);
    assert_int_equal(node->counters.connections_refused, 0);
    for (unsigned i = 2; i < 4; i++) {
        come(&adas[i], CERTIFICATE_USER, "ada", ROLE_CLIENT);
        assert_int_equal(node->counters.connections_refused, i - 1);
        assert_int_equal(ping_error(&adas[i - 2]), ERR_OVERLOADED);
        assert_int_equal(ping_error(&adas[i - 1]), COLUMBA_OK);
        /* One lingers for its last words; the one before has gone, though it did not close. */
        assert_int_equal(node->intake.sides[INTAKE_CLIENTS].connections, 4);
    }
    assert_int_equal(ping_error(&client), COLUMBA_OK);
    for (unsigned i = 0; i < 4; i++) {
        shell_client_close(&adas[i]);
    }
}

static void what_was_remembered_under_an_identity_goes_with_it(void **state)
{
    (void)state;
    node_begin("");
    const struct memo *memo = &node->streams.memo;
    const struct identity renewed = trust_keyed(&signer, CERTIFICATE_NODE, "node0", 0, 1);
    come(&client, CERTIFICATE_USER, "ada", ROLE_CLIENT);
    assert_false(sodium_is_zero((const uint8_t *)memo->rows, memo->count * sizeof *memo->rows));
    identity_put(&renewed);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_true(sodium_is_zero((const uint8_t *)memo->rows, memo->count * sizeof *memo->rows));
    assert_memory_equal(node->streams.options.identity->pair.public, renewed.pair.public,
                        NOISE_KEY_BYTES);
    assert_int_equal(ping_error(&client), COLUMBA_OK);
}

static void who_is_being_sent_off_is_not_refused_again_when_the_list_changes_again(void **state)
{
    (void)state;
    node_begin("");
    come(&client, CERTIFICATE_USER, "ada", ROLE_CLIENT);
    for (unsigned i = 0; i < 2; i++) {
        file_put("revoked", i == 0 ? "user ada 1001\n" : "user ada 1001\nuser bob 1001\n");
        held_leap(NODE_SWEEP_MAX_MS);
        assert_int_equal(node->counters.channels_refused, 1);
    }
}

static void only_one_whole_greeting_that_is_said_early_is_welcomed_early(void **state)
{
    (void)state;
    struct memo_row rows[MEMO_WAYS] = {0};
    struct memo met = {.rows = rows, .count = MEMO_WAYS};
    const struct identity tester = sealed_tester();
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    uint8_t frames[3][CHANNEL_EARLY_MAX_BYTES] = {{0}};
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(&hello, &encoding), COLUMBA_OK);
    const size_t size = FRAME_HEADER_BYTES + encoding.payload_bytes;
    codec_encode(&encoding, 7, 0, frames[0]);
    codec_encode(&encoding, 7, 0, frames[1]);
    frames[1][4] ^= 2; /* its format */
    frames[0][size] = 0xff;
    shell_frame_header(frames[2], MESSAGE_HELLO,
                       slice_of(frames[0] + FRAME_HEADER_BYTES, encoding.payload_bytes + 1));
    const struct slice said[] = {{frames[0], size} /* not yet: they have not met */,
                                 {frames[0], size - 1},
                                 {frames[0], size + 1},
                                 {frames[1], size},
                                 {frames[2], size + 1},
                                 {frames[0], size}};
    node_begin("");
    for (size_t i = 0; i < LENGTH_OF(said); i++) {
        struct message answer;
        uint64_t id;
        shell_client_open_plainly(&client, cluster.nodes[0].port);
        client.sealed = sealed_begin_with(
            client.socket, (struct channel_setup){
                               .identity = &tester, .met = &met, .whom = {{1}}, .early = said[i]});
        shell_client_send(&client, &hello, 7);
        assert_true(shell_client_receive(&client, &answer, &id));
        assert_true(answer.type == MESSAGE_WELCOME && id == 7);
        assert_int_equal(node->counters.welcomes_early, i + 1 == LENGTH_OF(said));
        assert_int_equal(node->counters.channels_by_known_keys, i);
        client_leave();
    }
}

static void an_early_welcome_is_into_the_keyspace_that_was_asked_for_and_without_the_ring(
    void **state)
{
    (void)state;
    struct message hello = shell_hello(ROLE_CLIENT, 0), answer;
    hello.hello.keyspace = slice_of_text("other");
    node_configure("");
    start(0);
    node = keyspace_add();
    come(&client, CERTIFICATE_OPERATOR, "ada", 0);
    struct connection *connection =
        container_of(node->connections.all.next, struct connection, link);
    UNTIL(connection->stream.channel->is_open);
    turn_begin(node);
    node->connections.foretold(connection, 1, &hello.hello);
    assert_true(shell_client_receive(&client, &answer, NULL));
    assert_true(answer.welcome.keyspace_number == 1 && answer.welcome.document.size == 0);
}

static void strangers_do_not_crowd_the_refusals_of_users_out_of_the_audit_log(void **state)
{
    (void)state;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    const struct message read = {MESSAGE_INBOX_READ, .inbox_read.user = {{1}}};
    node_begin(printed("audit_log: %s", at("audit")));
    come(&client, CERTIFICATE_NODE, "node1", 0);
    assert_int_equal(shell_client_ask(&client, &hello).status.error, ERR_UNTRUSTED);
    assert_int_equal(node->counters.channels_refused, 1);
    assert_like(file_text("audit"),
                "*\"who\":\"node\",*\"act\":\"connect\",\"error\":\"UNTRUSTED\"*");
    client_leave();
    const struct identity nobody = trust_anybody(&signer);
    for (unsigned i = 0; i < LOG_LIMIT_LINES; i++) {
        audit_refusal(node, stream_of(&nobody), "connect", ERR_UNTRUSTED, "");
    }
    for (unsigned is_token = 0; is_token < 2; is_token++) {
        come(&client, is_token ? CERTIFICATE_TOKEN : CERTIFICATE_USER, "ada", ROLE_CLIENT);
        assert_int_equal(shell_client_ask(&client, &read).status.error, ERR_FORBIDDEN);
        assert_like(file_text("audit"),
                    printed("*\"who\":\"%s\",*\"act\":\"INBOX_READ\",\"error\":\"FORBIDDEN\"*",
                            is_token ? "token" : "user"));
        assert_int_equal(node->counters.requests_forbidden, is_token + 1);
        assert_non_null(strstr(file_text("audit"), is_token ? "a token can only be exchanged"
                                                            : error_text(ERR_FORBIDDEN)));
        assert_int_equal(ping_error(&client), COLUMBA_OK);
        assert_int_equal(node->requests.count + node->latencies.of[LATENCY_READ].count,
                         1); /* the user's */
        client_leave();
    }
}

static void who_hangs_up_before_a_change_of_members_has_failed_is_named_all_the_same(void **state)
{
    (void)state;
    char id[ID_TEXT_BYTES];
    const struct message_member members[] = {{slice_of_text("ada")}, {slice_of_text("bob")}};
    const struct message create = {
        MESSAGE_CONVERSATION_CREATE,
        .conversation_create = {.name = slice_of_text("chat"),
                                .kind = 2, /* a group */
                                .consistency =
                                    CONSISTENCY_ONE, /* so its first commit is the act's */
                                .members = members,
                                .member_count = 2}};
    const struct identity tester = sealed_tester();
    configure(
        1, ENGINE_MEMORY,
        printed("identity: %s\naudit_log: %s\naudit_members: true", at("identity"), at("audit")));
    sealed_node_make("node0", at("identity"));
    node = start(0);
    come_as(&client, &tester, ROLE_CLIENT);
    held.stops_commits = held.is_still = true;
    shell_client_send(&client, &create, 1);
    client_leave();
    UNTIL(list_is_empty(&node->connections.all));
    UNTIL((held_leap(config_of(0)->write_timeout_ms), node->requests.count == 0));
    id_to_text(&stream_of(&tester)->channel->other.subject, id);
    assert_like(file_text("audit"),
                printed("*\"node0\",\"who\":\"operator\",\"id\":\"%s\",\"act\":\"create\"*", id));
}

static void all_whose_certificates_have_ended_go_at_one_look(void **state)
{
    (void)state;
    struct shell_client users[2];
    node_begin("");
    const struct identity ada =
        trust_somebody(&signer, CERTIFICATE_USER, "ada", wall_clock_ms() + 1);
    for (unsigned i = 0; i < 2; i++) {
        come_as(&users[i], &ada, ROLE_CLIENT);
    }
    held_leap(NODE_SWEEP_MAX_MS);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(ping_error(&users[i]), ERR_UNTRUSTED);
        shell_client_close(&users[i]);
    }
}

static void a_node_that_joins_has_to_show_the_certificate_of_its_own_name(void **state)
{
    (void)state;
    const struct message hello = shell_hello(ROLE_NEWCOMER, 5);
    node_begin("");
    come(&client, CERTIFICATE_NODE, "node6", 0);
    assert_int_equal(shell_client_ask(&client, &hello).status.error, ERR_UNTRUSTED);
    assert_int_equal(node->intake.sides[INTAKE_ADMINISTRATION].connections, 0);
}

static void without_memory_for_a_channel_no_connection_is_plain_instead(void **state)
{
    (void)state;
    node_begin("");
    struct peer *peer = &node->peers[!node->self];
    UNTIL(peer->state == PEER_WAITING);
    threads_wait();
    shell_client_open_plainly(&client, cluster.nodes[0].port);
    fault_set("malloc", 2, ENOMEM); /* behind the connection itself */
    assert_false(shell_client_receive(&client, &(struct message){0}, NULL));
    assert_int_equal(node->counters.connections_accepted, 0);
    client_leave();
    const int listening = shell_socket_bound(INADDR_LOOPBACK, cluster.nodes[1].port);
    assert_int_equal(listen(listening, 1), 0);
    peer_greeted(node, peer->index);
    shell_client_adopt(&client, accept(listening, NULL, NULL));
    close(listening);
    fault_set("malloc", 1, ENOMEM);
    assert_false(shell_client_receive(&client, &(struct message){0}, NULL));
    UNTIL(peer->state == PEER_WAITING);
}

static void no_key_of_a_node_stays_in_memory_that_is_freed(void **state)
{
    (void)state;
    node_configure("");
    node = start(0);
    leftovers_secret_add(passport_of(node)->gossip);
    leftovers_secret_add(passport_of(node)->pair.secret);
    stop(0);
    assert_int_equal(leftovers_secrets_found(), 0);
}

static void a_call_that_is_answered_with_another_nodes_certificate_ends_at_once(void **state)
{
    (void)state;
    const struct identity other = sealed_node("node2");
    node_begin("");
    struct peer *peer = &node->peers[!node->self];
    UNTIL(peer->state == PEER_WAITING);
    const int listening = shell_socket_bound(INADDR_LOOPBACK, cluster.nodes[1].port);
    assert_int_equal(listen(listening, 1), 0);
    peer_greeted(node, peer->index);
    shell_client_adopt(&client, accept(listening, NULL, NULL));
    close(listening);
    UNTIL(peer->state == PEER_GREETING);
    peers_review(node); /* it has shown none yet */
    client.sealed = sealed_answer(client.socket, &other);
    shell_client_send(&client, &(struct message){MESSAGE_STATUS, .status.error = ERR_WIPED}, 0);
    UNTIL(peer->state == PEER_WAITING);
    assert_false(node->is_wiped);
}

static void a_call_for_whose_half_record_there_is_no_room_ends_and_is_made_again(void **state)
{
    (void)state;
    node_begin("");
    struct peer *peer = &node->peers[!node->self];
    UNTIL(peer->state == PEER_WAITING);
    const int listening = shell_socket_bound(INADDR_LOOPBACK, cluster.nodes[1].port);
    assert_int_equal(listen(listening, 1), 0);
    peer_greeted(node, peer->index);
    shell_client_adopt(&client, accept(listening, NULL, NULL));
    close(listening);
    UNTIL(peer->state == PEER_GREETING);
    node->streams.options.input_max_bytes = 0; /* as when others have taken it all */
    shell_client_write(&client, "", 1);
    UNTIL(peer->state == PEER_WAITING);
    assert_int_equal(node->counters.input_refused, 1);
}

static void assert_is_told(struct message answer, const char *why)
{
    assert_int_equal(answer.status.error, ERR_UNTRUSTED);
    assert_string_equal(printed("%.*s", (int)answer.status.text.size, answer.status.text.data),
                        why);
}

static void a_certificate_that_has_ended_is_said_to_have_whoever_shows_it_and_when(void **state)
{
    (void)state;
    const char *why = certificate_flaw_text(CERTIFICATE_EXPIRED);
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    node_begin("");
    const struct identity ada =
        trust_somebody(&signer, CERTIFICATE_USER, "ada", wall_clock_ms() + 1);
    const struct identity own =
        trust_somebody(&signer, CERTIFICATE_NODE, "node0", wall_clock_ms() + 1);
    come_as(&client, &ada, ROLE_CLIENT);
    identity_put(&own);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(logged(printed("/identity: %s; the node keeps its current identity", why)), 1);
    assert_is_told(shell_client_ask(&client, &hello), why);
    client_leave();
    UNTIL(list_is_empty(&node->connections.all));
    come_as(&client, &ada, 0);
    assert_is_told(shell_client_ask(&client, &hello), why);
    assert_int_equal(node->intake.sides[INTAKE_CLIENTS].connections, 0);
}

static void a_list_that_is_too_long_is_told_once_and_one_that_cannot_be_read_each_time(void **state)
{
    (void)state;
    node_begin("");
    assert_int_equal(truncate(at("revoked"), PASSPORT_REVOKED_BYTES + 1), 0);
    assert_false(passport_look(node) || passport_look(node));
    assert_int_equal(logged("ERROR revoked: *"), 1);
    assert_true(unlink(at("revoked")) == 0 && mkdir(at("revoked"), 0700) == 0);
    assert_false(passport_look(node) || passport_look(node));
    assert_int_equal(logged("ERROR revoked: *"), 3);
}

static void clients_are_welcomed_early_while_there_is_a_place_for_them(void **state)
{
    (void)state;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    node_begin("");
    come(&client, CERTIFICATE_USER, "ada", 0);
    struct connection *connection =
        container_of(node->connections.all.next, struct connection, link);
    UNTIL(connection->stream.channel->is_open);
    for (uint32_t places = 0; places < 3; places++) {
        node->intake.limits.sides[INTAKE_CLIENTS].connections = places;
        node->connections.foretold(connection, 1, &hello.hello);
        assert_int_equal(node->counters.welcomes_early, places);
    }
}

int test_shell_node_passports(void);
int test_shell_node_passports(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_needs_every_part_of_a_nodes_identity),
        TEST(a_file_is_read_once_after_each_kind_of_change),
        TEST(of_a_link_it_is_the_file_behind_it_that_changes),
        TEST(a_file_that_could_not_be_read_is_tried_again_though_it_has_not_changed),
        TEST(the_key_from_before_counts_to_the_millisecond_and_for_packets_longer),
        TEST(each_kind_of_certificate_is_what_it_is_and_no_more),
        TEST(a_token_takes_what_lies_ready_for_it_as_it_was_laid_and_changes_nothing),
        TEST(in_every_role_who_is_revoked_goes_and_the_others_stay),
        TEST(a_user_whose_certificate_ends_is_sent_off_and_counted_once),
        TEST(only_a_users_own_connections_and_tokens_make_its_oldest_give_way),
        TEST(what_was_remembered_under_an_identity_goes_with_it),
        TEST(who_is_being_sent_off_is_not_refused_again_when_the_list_changes_again),
        TEST(only_one_whole_greeting_that_is_said_early_is_welcomed_early),
        TEST(an_early_welcome_is_into_the_keyspace_that_was_asked_for_and_without_the_ring),
        TEST(strangers_do_not_crowd_the_refusals_of_users_out_of_the_audit_log),
        TEST(who_hangs_up_before_a_change_of_members_has_failed_is_named_all_the_same),
        TEST(all_whose_certificates_have_ended_go_at_one_look),
        TEST(a_node_that_joins_has_to_show_the_certificate_of_its_own_name),
        TEST(without_memory_for_a_channel_no_connection_is_plain_instead),
        TEST(no_key_of_a_node_stays_in_memory_that_is_freed),
        TEST(a_call_that_is_answered_with_another_nodes_certificate_ends_at_once),
        TEST(a_call_for_whose_half_record_there_is_no_room_ends_and_is_made_again),
        TEST(a_certificate_that_has_ended_is_said_to_have_whoever_shows_it_and_when),
        TEST(a_list_that_is_too_long_is_told_once_and_one_that_cannot_be_read_each_time),
        TEST(clients_are_welcomed_early_while_there_is_a_place_for_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
