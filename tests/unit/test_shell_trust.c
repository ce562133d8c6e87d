/* What a node with an identity lets others do, and be. --update: writes SECURITY.md's table. */
#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/wall_clock.h"
#include "node/shell/ring_join.h"
#include "node/shell/tree.h"
#include "proto/act.h"
#include "proto/content.h"
#include "proto/request.h"
#include "proto/sharing.h"
#include "tests/unit/message_samples.h"
#include "tests/unit/shell_cluster.h"
#include "tests/unit/shell_sealed.h"
#include "tests/unit/trust_cast.h"

static struct shell_cluster cluster;
static struct identity signer;

static int start(void **state)
{
    (void)state;
    signer = trust_cluster(1);
    shell_cluster_start_first(&cluster, 2, 1, "handshake_timeout: 300ms\n");
    return 0;
}

static int stop(void **state)
{
    (void)state;
    shell_cluster_stop(&cluster);
    return 0;
}

/* False: there is no channel between them. */
static bool connect_as(struct shell_client *client, const struct identity *identity)
{
    shell_client_open_plainly(client, cluster.nodes[0].port);
    client->sealed = sealed_begin(client->socket, identity);
    return client->sealed != NULL;
}

static void answer_is(const struct message *answer, enum columba_error error, const char *text)
{
    char said[1024];
    assert_int_equal(answer->type, MESSAGE_STATUS);
    assert_int_equal(answer->status.error, error);
    snprintf(said, sizeof said, "%.*s", (int)answer->status.text.size,
             (const char *)answer->status.text.data);
    if (strstr(said, text) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", text, said);
    }
}

static struct message greet(struct shell_client *client, enum peer_role role, unsigned index)
{
    struct message hello = shell_hello(role, index);
    return shell_client_ask(client, &hello);
}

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

/* ---- who may ask what ---- */

/* A request of that type which alice makes, and nobody else. */
static struct message request_of_alice(enum message_type type, uint8_t *buffer)
{
    const struct slice name = slice_of_text("alice");
    const struct id alice = id_of_name(ID_USER, name);
    struct message request = {.type = type};
    for (unsigned i = 0; i < SAMPLE_COUNT; i++) {
        request = sample_messages[i].type == type ? sample_messages[i] : request;
    }
    switch (type) {
    case MESSAGE_SEND:
        return shell_send_make("room", "alice", "hello", buffer);
    case MESSAGE_CHANGE:
        request.change.actor = name;
        break;
    case MESSAGE_CONVERSATION_CREATE:
        request.conversation_create.by = name;
        break;
    case MESSAGE_MEMBERS_CHANGE:
        request.members_change.by = name;
        break;
    case MESSAGE_CONVERSATION_SET:
        request.conversation_set.by = name;
        break;
    case MESSAGE_MEMBERS_READ:
        request.members_read.reader = alice;
        break;
    case MESSAGE_HISTORY_READ:
        request.history_read.reader = alice;
        break;
    case MESSAGE_INBOX_READ:
        request.inbox_read.user = alice;
        break;
    case MESSAGE_MARK_READ:
        request.mark_read.user = alice;
        break;
    case MESSAGE_INBOX_SET:
        request.inbox_set.user = alice;
        break;
    case MESSAGE_MARK_DELIVERED:
        request.mark_delivered.user = alice;
        break;
    case MESSAGE_SYNC:
        request.sync.user = alice;
        request.sync.has_waited = true;
        break;
    case MESSAGE_TYPING:
        request.typing.from = name;
        break;
    case MESSAGE_DEVICES_READ:
        request.devices_read.user = alice;
        break;
    case MESSAGE_DEVICE_UNLINK:
        request.device_unlink.user = alice;
        break;
    case MESSAGE_DEVICE_SET:
        request.device_set.user = name;
        break;
    case MESSAGE_CONTACT_SET:
        request.contact_set.user = name;
        break;
    case MESSAGE_CONTACTS_READ:
        request.contacts_read.user = alice;
        break;
    case MESSAGE_REGISTER_READ:
        request.register_read.id = sharing_id(ID_REGISTER, slice_of_text("leader"));
        break;
    case MESSAGE_REGISTER_CHANGE:
        request.register_change.id = sharing_id(ID_REGISTER, slice_of_text("leader"));
        break;
    case MESSAGE_WIDE_READ:
        request.wide_read.partition = sharing_id(ID_WIDE, slice_of_text("scores"));
        break;
    case MESSAGE_WIDE_WRITE:
        request.wide_write.partition = sharing_id(ID_WIDE, slice_of_text("scores"));
        break;
    default:
        break; /* names nobody */
    }
    return request;
}

struct principal {
    enum certificate_kind kind;
    const char *name;
    bool may[REQUEST_MAY_SERVICE + 1]; /* make what is alice's, by whose right it is */
};

static const struct principal principals[] = {
    {CERTIFICATE_USER,
     "alice",
     {[REQUEST_MAY_ANYBODY] = true,
      [REQUEST_MAY_SENDER] = true,
      [REQUEST_MAY_USER] = true,
      [REQUEST_MAY_MEMBER] = true}},
    {CERTIFICATE_USER, "bob", {[REQUEST_MAY_ANYBODY] = true}},
    {CERTIFICATE_SERVICE, "app", {false, true, true, true, true, true, true}},
    {CERTIFICATE_OPERATOR, "ops", {false, true, true, true, true, true, true}},
};

/* True: it was refused. */
static bool right_check(const struct principal *principal, const struct request_kind *kind)
{
    struct shell_client client;
    struct identity identity = trust_somebody(&signer, principal->kind, principal->name, 0);
    uint8_t buffer[512];
    struct message request = request_of_alice(kind->type, buffer);
    assert_true(connect_as(&client, &identity));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    struct message answer = shell_client_ask(&client, &request);
    bool is_refused = answer.type == MESSAGE_STATUS && answer.status.error == ERR_FORBIDDEN;
    /* It names nobody: the conversation's members decide. */
    bool may = kind->type == MESSAGE_CONVERSATION_GET || principal->may[kind->may];
    if (is_refused == may) {
        fail_msg("%s as %s: %s", message_type_name(kind->type), principal->name,
                 is_refused ? "refused" : "taken");
    }
    shell_client_close(&client);
    return is_refused;
}

static const struct request_kind *kinds_all(unsigned i)
{
    static const enum message_type types[] = {
#define X(name, member, answer, may, whom, class) MESSAGE_##name,
        CLIENT_REQUESTS(X)
#undef X
    };
    return i < sizeof types / sizeof *types ? request_kind_of(types[i]) : NULL;
}

static void every_request_as_everybody(void **state)
{
    (void)state;
    uint64_t refused = shell_counter(cluster.nodes[0].port, "requests_forbidden");
    for (unsigned i = 0; kinds_all(i) != NULL; i++) {
        for (unsigned k = 0; k < sizeof principals / sizeof *principals; k++) {
            refused += right_check(&principals[k], kinds_all(i)) ? 1 : 0;
        }
    }
    assert_int_equal(shell_counter(cluster.nodes[0].port, "requests_forbidden"), refused);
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
        answer_is(&answer, ERR_WRONG_CLUSTER, "without that node's certificate");
        shell_client_close(&client);
    }
    struct message joining = shell_hello(ROLE_NODE, 1);
    joining.hello.role = ROLE_NEWCOMER;
    assert_true(connect_as(&client, &node7));
    struct message refusal = shell_client_ask(&client, &joining);
    answer_is(&refusal, ERR_UNTRUSTED, "an identity of its name");
    shell_client_close(&client);
    assert_true(connect_as(&client, &node1));
    assert_int_equal(greet(&client, ROLE_NODE, 1).type, MESSAGE_WELCOME);
    shell_client_close(&client);
}

/* It speaks for nobody, and takes what lies ready for it, which nobody else gets. */
static void a_token_is_good_for_one_thing(void **state)
{
    (void)state;
    struct shell_client client;
    struct message answer;
    struct identity token = trust_somebody(&signer, CERTIFICATE_TOKEN, "alice", 0);
    struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    const struct id ready = sharing_token_id(token.pair.public);
    const struct message lay = {
        .type = MESSAGE_REGISTER_CHANGE,
        .register_change = {.id = ready, .operation = {{1}}, .value = slice_of_text("sealed")}};
    struct message take = {
        .type = MESSAGE_REGISTER_CHANGE,
        .register_change = {.id = ready, .operation = {{2}}, .revision = 1, .takes = true}};
    struct message read = {.type = MESSAGE_REGISTER_READ, .register_read = {.id = ready}};
    uint8_t buffer[512];
    const struct message others[] = {shell_send_make("room", "alice", "hello", buffer),
                                     read,
                                     {.type = MESSAGE_REGISTER_CHANGE,
                                      .register_change = {.id = sharing_token_id(app.pair.public),
                                                          .operation = {{3}},
                                                          .takes = true}}};
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "");
    assert_true(connect_as(&client, &app));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    assert_true(shell_client_ask(&client, &lay).register_state.was_changed);
    shell_client_close(&client);
    assert_true(connect_as(&client, &token));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    for (unsigned i = 0; i < sizeof others / sizeof *others; i++) {
        answer = shell_client_ask(&client, &others[i]);
        answer_is(&answer, ERR_FORBIDDEN, "a token gives an identity");
    }
    for (uint8_t i = 0; i < 3; i++) {
        take.register_change.operation.bytes[1] = i / 2; /* the first asks twice */
        answer = shell_client_ask(&client, &take);
        assert_int_equal(answer.type, MESSAGE_REGISTER_STATE);
        assert_true(answer.register_state.was_changed == (i < 2));
        assert_int_equal(answer.register_state.value.size, i < 2 ? strlen("sealed") : 0);
    }
    take.register_change.revision = 2; /* as it is now that it was taken */
    answer = shell_client_ask(&client, &take);
    answer_is(&answer, ERR_FORBIDDEN, "a token gives an identity");
    shell_client_close(&client);
}

#define TABLE_HEAD "| whose right | requests |\n|---|---|\n"

static void table_print(FILE *out)
{
    static const struct {
        unsigned may;
        const char *whose;
    } rows[] = {
        {REQUEST_MAY_SENDER, "the user who does it"},
        {REQUEST_MAY_USER, "the user whose it is"},
        {REQUEST_MAY_MEMBER, "the conversation's members"},
        {REQUEST_MAY_ANYBODY, "every user"},
        {REQUEST_MAY_SHARED, "with whom they are shared"},
        {REQUEST_MAY_SERVICE, "no user"},
    };
    _Static_assert(sizeof rows / sizeof *rows == REQUEST_MAY_SERVICE - REQUEST_MAY_ANYBODY + 1,
                   "a row for each right");
    fputs(TABLE_HEAD, out);
    for (size_t row = 0; row < sizeof rows / sizeof *rows; row++) {
        fprintf(out, "| %s |", rows[row].whose);
        for (unsigned i = 0; kinds_all(i) != NULL; i++) {
            if (kinds_all(i)->may == rows[row].may) {
                fprintf(out, " %s", message_type_name(kinds_all(i)->type));
            }
        }
        fputs(" |\n", out);
    }
}

static const char *page_read(void)
{
    static char page[65536];
    FILE *file = fopen(SECURITY_PAGE, "r");
    assert_non_null(file);
    page[fread(page, 1, sizeof page - 1, file)] = '\0';
    assert_true(feof(file));
    fclose(file);
    return page;
}

/* The page with the table that follows from that of requests. The caller's. */
static char *page_renewed(const char *page)
{
    char *text = NULL;
    size_t size = 0;
    const char *table = strstr(page, TABLE_HEAD);
    assert_non_null(table);
    const char *end = strstr(table, "\n\n");
    assert_non_null(end);
    FILE *out = open_memstream(&text, &size);
    assert_non_null(out);
    fwrite(page, 1, (size_t)(table - page), out);
    table_print(out);
    fputs(end + 1, out);
    assert_int_equal(fclose(out), 0);
    return text;
}

static void the_page_says_who_may_ask_what(void **state)
{
    (void)state;
    const char *page = page_read();
    char *renewed = page_renewed(page);
    const bool is_same = strcmp(page, renewed) == 0;
    free(renewed);
    if (!is_same) {
        fail_msg("the table in docs/SECURITY.md is not the code's: test_shell_trust --update");
    }
}

static void the_page_is_written_anew(void **state)
{
    (void)state;
    char *renewed = page_renewed(page_read());
    FILE *file = fopen(SECURITY_PAGE, "w");
    assert_non_null(file);
    assert_true(fputs(renewed, file) >= 0);
    assert_int_equal(fclose(file), 0);
    free(renewed);
}

static struct message ask_as(enum certificate_kind kind, const char *name,
                             const struct message *request, struct shell_client *client)
{
    struct identity identity = trust_somebody(&signer, kind, name, 0);
    assert_true(connect_as(client, &identity));
    assert_int_equal(greet(client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    return shell_client_ask(client, request);
}

static void a_user_reads_only_where_it_is_a_member(void **state)
{
    (void)state;
    struct shell_client client;
    struct id room = id_of_name(ID_CONVERSATION, slice_of_text("room"));
    const struct message reads[] = {
        {.type = MESSAGE_CONVERSATION_GET, .conversation_get = {.conversation = room}},
        {.type = MESSAGE_MEMBERS_READ, .members_read = {.conversation = room}},
        {.type = MESSAGE_HISTORY_READ, .history_read = {.conversation = room}},
    };
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "");
    shell_client_connect(&client, cluster.nodes[0].port);
    shell_conversation_create(&client, "room", "alice", "carol");
    shell_client_close(&client);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_not_equal(ask_as(CERTIFICATE_USER, "alice", &reads[i], &client).type,
                             MESSAGE_STATUS);
        shell_client_close(&client);
        assert_int_not_equal(ask_as(CERTIFICATE_SERVICE, "app", &reads[i], &client).type,
                             MESSAGE_STATUS);
        shell_client_close(&client);
        struct message answer = ask_as(CERTIFICATE_USER, "bob", &reads[i], &client);
        answer_is(&answer, ERR_NOT_A_MEMBER, "");
        shell_client_close(&client);
    }
}

static void file_write(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_true(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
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
    close(mkstemp(path));
    snprintf(option, sizeof option, "revoked: %s\nhandshake_timeout: 500ms\n", path);
    shell_cluster_stop(&cluster);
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
    file_write(path, "service app 1000\nno line\n"); /* the old list stays */
    usleep(200000);
    assert_true(connect_as(&client, &app));
    answer = greet(&client, ROLE_CLIENT, 0);
    answer_is(&answer, ERR_UNTRUSTED, "was revoked");
    shell_client_close(&client);
    file_write(path, "# nobody\n");
    usleep(200000);
    assert_int_equal(ask_as(CERTIFICATE_SERVICE, "app", &ping, &client).type, MESSAGE_PING);
    shell_client_close(&client);
    unlink(path);
}

/* The next line that is written to the file has all of these. */
static void line_has(FILE *file, const char *const *expected)
{
    char line[2048] = "";
    for (unsigned i = 0; i < 500 && fgets(line, sizeof line, file) == NULL; i++) {
        clearerr(file);
        usleep(10000);
    }
    for (; *expected != NULL; expected++) {
        if (strstr(line, *expected) == NULL) {
            fail_msg("'%s' is not in %s", *expected, line);
        }
    }
}

static void who_did_what_is_written_down(void **state)
{
    (void)state;
    struct shell_client client;
    char folder[] = "/tmp/columba-audit-XXXXXX", path[64], moved[80], option[128];
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/audit", folder);
    snprintf(moved, sizeof moved, "%s.1", path);
    snprintf(option, sizeof option, "audit_log: %s\nhandshake_timeout: 500ms\n", path);
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, option);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    struct slice arguments[] = {slice_of_text("truncate")};
    struct message admin = {.type = MESSAGE_ADMIN, .admin = {.command = slice_of_text("status")}};
    ask_as(CERTIFICATE_OPERATOR, "ops", &admin, &client); /* only asks */
    admin.admin = (struct message_admin){
        .command = slice_of_text("hints"), .arguments = arguments, .argument_count = 1};
    assert_int_equal(shell_client_ask(&client, &admin).type, MESSAGE_ADMIN_REPLY);
    shell_client_close(&client);
    line_has(file, (const char *const[]){"\"from\":\"127.0.0.1:", "\"who\":\"operator\"",
                                         "\"act\":\"hints\",\"arguments\":[\"truncate\"]", NULL});
    ask_as(CERTIFICATE_SERVICE, "app", &admin, &client);
    shell_client_close(&client);
    line_has(file, (const char *const[]){"\"who\":\"service\"", "\"act\":\"ADMIN\"",
                                         "\"error\":\"NOT_SUPPORTED\"", NULL});
    uint8_t buffer[512];
    struct message send = shell_send_make("room", "alice", "of nobody's concern", buffer);
    ask_as(CERTIFICATE_USER, "bob", &send, &client);
    shell_client_close(&client);
    line_has(file, (const char *const[]){"\"who\":\"user\"", "\"act\":\"SEND\"",
                                         "\"error\":\"FORBIDDEN\"", NULL});
    const struct identity expired =
        trust_somebody(&signer, CERTIFICATE_USER, "eve", TRUST_ISSUED_MS + 1);
    for (unsigned i = 0; i < LOG_LIMIT_LINES; i++) { /* strangers use up their own lines only */
        assert_true(connect_as(&client, &expired));
        assert_int_equal(greet(&client, ROLE_CLIENT, 0).status.error, ERR_UNTRUSTED);
        shell_client_close(&client);
    }
    assert_int_equal(fseek(file, 0, SEEK_END), 0);
    ask_as(CERTIFICATE_USER, "bob", &send, &client);
    shell_client_close(&client);
    line_has(file, (const char *const[]){"\"act\":\"SEND\"", NULL});
    fclose(file);
    assert_int_equal(rename(path, moved), 0);
    for (unsigned i = 0; i < 500 && access(path, F_OK) != 0; i++) {
        usleep(10000);
    }
    assert_int_equal(access(path, F_OK), 0);
    assert_true(tree_remove(folder)); /* the node goes on without */
}

static void id_is_in(char *out_text, const char *before, enum id_kind kind, const char *name)
{
    const struct id id = id_of_name(kind, slice_of_text(name));
    strcpy(out_text, before);
    id_to_text(&id, out_text + strlen(before));
}

static void act_as(const char *by, enum act_kind kind, const char *whom, enum columba_error error)
{
    struct shell_client client;
    const struct message_member member = {.name = slice_of_text(whom)};
    const struct message act = {
        .type = MESSAGE_MEMBERS_CHANGE,
        .members_change = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("room")),
                           .by = slice_of_text(by),
                           .kind = kind,
                           .role = kind == ACT_ROLE ? MEMBER_ADMIN : 0,
                           .members = &member,
                           .member_count = 1}};
    assert_int_equal(ask_as(CERTIFICATE_USER, by, &act, &client).status.error, error);
    shell_client_close(&client);
}

static void changes_of_members_are_written_down(void **state)
{
    (void)state;
    struct shell_client client;
    char path[] = "/tmp/columba-audit-XXXXXX", option[128];
    char room[64], owner[64], by[64], bob[64], heir[64];
    id_is_in(room, "\"conversation\":\"", ID_CONVERSATION, "room");
    id_is_in(owner, "\"owner\":\"", ID_USER, "alice");
    id_is_in(by, "\"by\":\"", ID_USER, "alice");
    id_is_in(bob, "\"members\":[\"", ID_USER, "bob");
    id_is_in(heir, "\"owner\":\"", ID_USER, "bob");
    FILE *file = fdopen(mkstemp(path), "r");
    snprintf(option, sizeof option, "audit_log: %s\naudit_members: true\n", path);
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, option);
    shell_client_connect(&client, cluster.nodes[0].port);
    shell_conversation_create(&client, "room", "alice", "carol");
    shell_client_close(&client);
    line_has(file, (const char *const[]){"\"who\":\"operator\"", "\"act\":\"create\"", room, owner,
                                         "\"by\":null", NULL});
    act_as("alice", ACT_ADD, "carol", COLUMBA_OK); /* so it is already */
    act_as("carol", ACT_REMOVE, "alice", ERR_NOT_ALLOWED);
    act_as("alice", ACT_ADD, "bob", COLUMBA_OK);
    line_has(file, (const char *const[]){"\"who\":\"user\"", "\"key\":\"", "\"act\":\"add\"", room,
                                         by, bob, "\"role\":\"member\"", NULL});
    act_as("alice", ACT_ROLE, "bob", COLUMBA_OK);
    line_has(file, (const char *const[]){"\"act\":\"role\"", bob, "\"role\":\"admin\"", NULL});
    act_as("alice", ACT_REMOVE, "alice", COLUMBA_OK);
    line_has(file, (const char *const[]){"\"act\":\"remove\"", by, heir, NULL});
    fclose(file);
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
    shell_cluster_start(&cluster, 1, "handshake_timeout: 500ms\n");
    assert_int_equal(ask_as(CERTIFICATE_SERVICE, "app", &ping, &client).type, MESSAGE_PING);
    const uint64_t until_ms = overlap_ms > 0 ? wall_clock_ms() + overlap_ms : 0;
    struct identity next = trust_next(&signer, until_ms);
    struct identity node = trust_somebody(&next, CERTIFICATE_NODE, "node0", 0);
    snprintf(path, sizeof path, "%s/node0.identity", cluster.directory);
    identity_format(&node, "the next", text);
    file_write(path, text);
    assert_true(shell_client_receive(&client, &answer, NULL));
    answer_is(&answer, ERR_UNTRUSTED, "has given up");
    assert_true(wall_clock_ms() >= until_ms);
    assert_false(shell_client_receive(&client, &answer, NULL));
    shell_client_close(&client);
    assert_true(connect_as(&client, &old));
    answer = greet(&client, ROLE_CLIENT, 0);
    answer_is(&answer, ERR_UNTRUSTED,
              overlap_ms > 0 ? "has given up" : "not signed for this cluster");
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
        struct identity late = trust_somebody(&signer, kinds[i], "late", TRUST_ISSUED_MS + 1);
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
    close(mkstemp(path));
    snprintf(text, sizeof text, "revoked: %s\nhandshake_timeout: 500ms\n", path);
    shell_cluster_stop(&cluster);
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
    answer_is(&answer, ERR_UNTRUSTED, "not genuine");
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
    struct identity late = trust_somebody(&signer, CERTIFICATE_NODE, "node1", TRUST_ISSUED_MS + 1);
    struct identity tester = sealed_tester();
    identity_refused(&other, "made for another name");
    identity_refused(&late, "has expired");
    identity_refused(&tester, "it is not a node's");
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

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "--update") == 0) {
        const struct CMUnitTest update[] = {cmocka_unit_test(the_page_is_written_anew)};
        return cmocka_run_group_tests(update, NULL, NULL);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_speaks_plainly_is_told_so),
        cmocka_unit_test(who_speaks_in_the_middle_of_the_handshake_is_refused_and_counted),
        cmocka_unit_test(only_operators_administer),
        cmocka_unit_test(every_role_needs_its_certificate),
        cmocka_unit_test(every_request_as_everybody),
        cmocka_unit_test(the_page_says_who_may_ask_what),
        cmocka_unit_test(a_node_has_to_show_its_own_certificate),
        cmocka_unit_test(an_expired_certificate_is_refused),
        cmocka_unit_test(a_connection_ends_with_its_certificate_or_its_issuers),
        cmocka_unit_test(another_cluster_is_not_understood),
        cmocka_unit_test(what_is_altered_ends_the_connection),
        cmocka_unit_test(silence_behind_the_handshake_ends_in_time),
        cmocka_unit_test(a_node_does_not_start_as_another),
        cmocka_unit_test(a_contact_that_dies_does_not_end_a_join),
        /* Other clusters from here on. */
        cmocka_unit_test(who_answers_for_a_node_without_its_certificate_is_not_believed),
        cmocka_unit_test(a_user_reads_only_where_it_is_a_member),
        cmocka_unit_test(a_token_is_good_for_one_thing),
        cmocka_unit_test(who_did_what_is_written_down),
        cmocka_unit_test(changes_of_members_are_written_down),
        cmocka_unit_test(who_is_revoked_goes_at_once),
        cmocka_unit_test(one_device_is_revoked_and_the_users_others_stay),
        cmocka_unit_test(one_user_does_not_take_all_places),
        cmocka_unit_test(a_user_gets_no_more_requests_by_connecting_again),
        cmocka_unit_test(the_clusters_key_is_changed_while_nodes_run),
        cmocka_unit_test(who_is_in_by_the_old_key_goes_when_its_time_is_over),
    };
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, start, stop);
}
