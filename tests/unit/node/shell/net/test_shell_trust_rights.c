/* What those who were let in may ask, and what is written down of it. */
#include "node/core/coordinator/rows/wide_row.h"
#include "node/shell/backup/bar_ledger.h"
#include "node/store/row/row.h"
#include "proto/device_keys.h"
#include "proto/wide.h"
#include "node/shell/net/access.h"
#include "node/shell/os/tree.h"
#include "proto/act.h"
#include "proto/codec.h"
#include "proto/content.h"
#include "proto/request.h"
#include "proto/sharing.h"
#include "tests/unit/support/message_samples.h"
#include "tests/unit/node/shell/net/shell_trust.h"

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
    case MESSAGE_CONVERSATION_CLEAR:
        request.conversation_clear.user = alice;
        break;
    case MESSAGE_PROFILE_SET:
        request.profile_set.user = name;
        break;
    case MESSAGE_REPORT:
        request.report.reporter = name;
        break;
    case MESSAGE_BANS_READ:
        request.bans_read.reader = alice;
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
#define X(name, member, answer, may, whom, class, repeat) MESSAGE_##name,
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

/* Twice, because a check that has failed must not begin a lease. */
static void failed_check_rejects(const struct access_caller *caller, struct id pinned,
                                 const struct message *request, enum columba_error error)
{
    const struct message failure = {MESSAGE_STATUS, .status.error = error};
    struct access access = {.pinned = pinned};
    for (unsigned i = 0; i < 2; i++) {
        struct access_task task;
        assert_true(access_task_init(&access, caller, request, &task));
        task.level = CONSISTENCY_QUORUM;
        const struct message question = access_question(&task);
        assert_true(question.type == MESSAGE_DEVICES_READ ||
                    question.wide_read.consistency == CONSISTENCY_QUORUM);
        assert_int_equal(access_answered(&access, &task, &failure, caller->now_ms), error);
        access_task_clear(&task);
    }
    access_clear(&access);
}

static void no_request_of_a_user_passes_a_check_that_has_failed(void **state)
{
    (void)state;
    static const enum columba_error errors[] = {ERR_UNAVAILABLE, ERR_TIMEOUT, ERR_STARTING};
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    const struct id phone = id_of_name(ID_DEVICE, slice_of_text("phone"));
    const struct id none = {{0}};
    const struct certificate key = {.kind = CERTIFICATE_USER, .subject = alice};
    const struct delegation as[] = {{.user = none}, {.user = alice}, {alice, phone}};
    const struct access_caller own = {.certificate = &key, .delegation = &as[0]};
    const struct access_caller backend = {.delegation = &as[1]};
    const struct access_caller gateway = {.delegation = &as[2]};
    uint8_t buffer[512];
    for (unsigned i = 0; kinds_all(i) != NULL; i++) {
        const struct message request = request_of_alice(kinds_all(i)->type, buffer);
        for (size_t k = 0; k < sizeof errors / sizeof *errors && request_may(&request, &alice);
             k++) {
            failed_check_rejects(&own, none, &request, errors[k]);
            failed_check_rejects(&own, phone, &request, errors[k]); /* a gateway has certified it */
            failed_check_rejects(&backend, none, &request, errors[k]);
            failed_check_rejects(&gateway, none, &request, errors[k]);
        }
    }
}

/* Otherwise a restore to before the login would leave the key valid, and pinned to no device. */
static void an_unlink_brings_the_devices_pin_into_the_ledger(void **state)
{
    (void)state;
    const uint8_t key[DEVICE_KEYS_PIN_BYTES] = {1};
    uint8_t buffer[64];
    struct access access = {};
    struct access_task task = {.step = ACCESS_SCAN,
                               .user = id_of_name(ID_USER, slice_of_text("alice")),
                               .device = id_of_name(ID_DEVICE, slice_of_text("phone"))};
    struct writer columns = writer_of(buffer, sizeof buffer);
    wide_column_write(&columns,
                      &(struct wide_column){.kind = WIDE_LAST,
                                            .name = slice_of_text(DEVICE_KEYS_COLUMN),
                                            .value = slice_of(task.device.bytes, ID_BYTES)});
    struct message_wide_row pin = {.key = slice_of(key, sizeof key),
                                   .columns = writer_done(&columns)};
    const struct message page = {.type = MESSAGE_WIDE_PAGE,
                                 .wide_page = {.rows = &pin, .row_count = 1}};
    assert_int_equal(access_answered(&access, &task, &page, 0), COLUMBA_OK);
    assert_int_equal(task.step, ACCESS_REPIN);

    struct arena arena;
    struct bar bar;
    struct cell cell;
    arena_init(&arena, memory_system(), MIB);
    const struct message_wide_write write = access_question(&task).wide_write;
    struct row_key row = {
        .partition = write.partition, .table = TABLE_WIDE, .clustering_size = sizeof key};
    assert_true(slice_equal(write.key, pin.key));
    memcpy(row.clustering, key, sizeof key);
    const struct key_bytes stored = row_key_encode(&row);
    assert_true(
        bar_of_row(key_slice(&stored), wide_row_make(&write, 2, CLUSTER_FORMAT_MAX, &arena), &bar));
    assert_true(row_find(bar_row(&bar), COLUMN_WIDE_LAST, &cell));
    assert_int_equal(cell.expires_at_ms, DEVICE_KEYS_PIN_TTL_MS);
    arena_clear(&arena);

    const struct message written = {.type = MESSAGE_STATUS};
    assert_int_equal(access_answered(&access, &task, &written, 0), COLUMBA_OK);
    assert_int_equal(access_answered(&access, &task, &page, 0), COLUMBA_OK);
    assert_int_equal(task.step, ACCESS_DONE);
}

/* On a new connection. */
static enum columba_error error_for(const struct identity *identity, struct message request)
{
    struct shell_client client;
    assert_true(connect_as(&client, identity));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    const struct message answer = shell_client_ask(&client, &request);
    const enum columba_error error =
        answer.type == MESSAGE_STATUS ? answer.status.error : COLUMBA_OK;
    shell_client_close(&client);
    return error;
}

static struct message alices(enum message_type type, const char *device_name)
{
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    const struct id device = id_of_name(ID_DEVICE, slice_of_text(device_name));
    if (type == MESSAGE_SYNC) {
        return (struct message){type, .sync = {alice, device, .session = 1, .has_waited = true}};
    }
    return (struct message){type, .device_unlink = {alice, device}};
}

static void unlinking_a_device_without_a_known_key_bars_the_unbound_keys(void **state)
{
    (void)state;
    const struct message read = {MESSAGE_INBOX_READ,
                                 .inbox_read.user = id_of_name(ID_USER, slice_of_text("alice"))};
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    const struct identity laptop = trust_keyed(&signer, CERTIFICATE_USER, "alice", 0, 1);
    const struct identity tablet = trust_keyed(&signer, CERTIFICATE_USER, "alice", 0, 2);
    const struct identity phone = trust_keyed(&signer, CERTIFICATE_USER, "alice", 0, 3);
    const struct identity caller = trust_keyed(&signer, CERTIFICATE_USER, "alice", 0, 4);
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "");
    assert_int_equal(error_for(&laptop, alices(MESSAGE_SYNC, "laptop")), COLUMBA_OK);
    assert_int_equal(error_for(&tablet, alices(MESSAGE_SYNC, "tablet")), COLUMBA_OK);
    assert_int_equal(error_for(&app, alices(MESSAGE_SYNC, "phone")), COLUMBA_OK);

    assert_int_equal(error_for(&app, alices(MESSAGE_DEVICE_UNLINK, "typo")), ERR_NOT_FOUND);
    assert_int_equal(error_for(&app, alices(MESSAGE_DEVICE_UNLINK, "tablet")), COLUMBA_OK);
    assert_int_equal(error_for(&tablet, read), ERR_UNTRUSTED);
    assert_int_equal(error_for(&phone, read), COLUMBA_OK);

    assert_int_equal(error_for(&caller, alices(MESSAGE_DEVICE_UNLINK, "phone")), COLUMBA_OK);
    assert_int_equal(error_for(&phone, read), ERR_UNTRUSTED);
    assert_int_equal(error_for(&phone, alices(MESSAGE_SYNC, "disguise")), ERR_UNTRUSTED);
    assert_int_equal(error_for(&laptop, read), COLUMBA_OK);
    assert_int_equal(error_for(&caller, read), COLUMBA_OK);

    const uint8_t seed[CERTIFY_SEED_BYTES] = {5};
    const struct certify_wish wish = {
        .kind = CERTIFICATE_USER, .name = slice_of_text("alice"), .issued_ms = wall_clock_ms() + 1};
    struct identity later;
    assert_true(certify(&signer, &wish, seed, &later));
    assert_int_equal(error_for(&later, read), COLUMBA_OK);
}

static enum columba_error error_on_behalf(const struct delegation *as, struct message request)
{
    struct shell_client client;
    struct codec_encoding encoding;
    struct message answer;
    uint64_t id;
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    assert_true(connect_as(&client, &app));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    assert_int_equal(codec_prepare(&request, &encoding), COLUMBA_OK);
    codec_encode(&encoding, 1, 0, client.bytes);
    delegation_wrap(client.bytes, as);
    shell_client_write(&client, client.bytes,
                       FRAME_HEADER_BYTES + encoding.payload_bytes + DELEGATION_BYTES);
    assert_true(shell_client_receive(&client, &answer, &id));
    const enum columba_error error =
        answer.type == MESSAGE_STATUS ? answer.status.error : COLUMBA_OK;
    shell_client_close(&client);
    return error;
}

static void an_erased_user_can_make_no_request(void **state)
{
    (void)state;
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    const struct identity own = trust_somebody(&signer, CERTIFICATE_USER, "alice", 0);
    const struct identity app = trust_somebody(&signer, CERTIFICATE_SERVICE, "app", 0);
    const struct delegation backend = {.user = alice};
    const struct delegation gateway = {alice, id_of_name(ID_DEVICE, slice_of_text("new"))};
    struct shell_client client;
    char command[32 + ID_TEXT_BYTES] = "erase submit user ";
    uint8_t buffer[512];
    shell_cluster_stop(&cluster);
    shell_cluster_start(&cluster, 1, "");
    id_to_text(&alice, command + strlen(command));
    shell_client_connect(&client, cluster.nodes[0].port);
    shell_conversation_create(&client, "room", "alice", "carol");
    shell_client_close(&client);
    const struct identity ops = trust_somebody(&signer, CERTIFICATE_OPERATOR, "ops", 0);
    assert_true(connect_as(&client, &ops));
    assert_int_equal(greet(&client, ROLE_CLIENT, 0).type, MESSAGE_WELCOME);
    json_decref(shell_client_admin(&client, command));
    shell_client_close(&client);
    for (unsigned i = 0; kinds_all(i) != NULL; i++) {
        const struct message request = request_of_alice(kinds_all(i)->type, buffer);
        const enum columba_error expected = !request_may(&request, &alice) ? ERR_FORBIDDEN
                                            : request.type == MESSAGE_SYNC ? ERR_UNLINKED
                                                                           : ERR_NOT_ALLOWED;
        assert_int_equal(error_for(&own, request), expected);
        assert_int_equal(error_on_behalf(&backend, request), expected);
        assert_int_equal(error_on_behalf(&gateway, request), expected);
    }
    assert_int_equal(error_for(&app, alices(MESSAGE_SYNC, "new")), ERR_UNLINKED);
    const struct message lift = {MESSAGE_USER_SUSPEND, .user_suspend.user = slice_of_text("alice")};
    assert_int_equal(error_for(&app, lift), COLUMBA_OK);
    assert_int_equal(error_for(&own, request_of_alice(MESSAGE_DEVICE_SET, buffer)),
                     ERR_NOT_ALLOWED);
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
        answer_is(&answer, ERR_FORBIDDEN, "a token can only be exchanged for an identity");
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
    answer_is(&answer, ERR_FORBIDDEN, "a token can only be exchanged for an identity");
    shell_client_close(&client);
}

#define TABLE_HEAD "| Allowed for | Requests |\n|---|---|\n"

static void table_print(FILE *out)
{
    static const struct {
        unsigned may;
        const char *whose;
    } rows[] = {
        {REQUEST_MAY_SENDER, "the user named as the sender or actor"},
        {REQUEST_MAY_USER, "the user who owns the data"},
        {REQUEST_MAY_MEMBER, "members of the conversation"},
        {REQUEST_MAY_ANYBODY, "any user"},
        {REQUEST_MAY_SHARED, "users with whom the row or value is shared"},
        {REQUEST_MAY_SERVICE, "services and operators only"},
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
        fail_msg("docs/reference/security.md is out of date: run test_shell_trust --update");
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

/* ---- who did what ---- */

/* The next line that is written to the file has all of these. */
static void line_has(FILE *file, const char *const *expected)
{
    char line[2048] = "";
    for (const uint64_t begun_ns = uv_hrtime(); fgets(line, sizeof line, file) == NULL;) {
        clearerr(file);
        assert_true(shell_poll_pause(begun_ns));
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
    snprintf(option, sizeof option, "audit_log: %s\n" SHELL_OFTEN_SWEPT, path);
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
    SHELL_UNTIL(access(path, F_OK) == 0);
    /* The node re-creates a missing file, so the folder is first moved out of its reach. */
    snprintf(moved, sizeof moved, "%s.gone", folder);
    assert_int_equal(rename(folder, moved), 0);
    assert_true(tree_remove(moved)); /* the node goes on without */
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
    shell_cluster_stop(&cluster); /* first: TSan does not see mkstemp reuse a descriptor */
    FILE *file = fdopen(mkstemp(path), "r");
    snprintf(option, sizeof option, "audit_log: %s\naudit_members: true\n", path);
    shell_cluster_start(&cluster, 1, option);
    shell_client_connect(&client, cluster.nodes[0].port);
    shell_conversation_create(&client, "room", "alice", "carol");
    shell_client_close(&client);
    line_has(file, (const char *const[]){"\"who\":\"operator\"", "\"act\":\"create\"", room, owner,
                                         "\"by\":null", NULL});
    act_as("alice", ACT_ADD, "carol", COLUMBA_OK); /* so it is already */
    act_as("carol", ACT_REMOVE, "alice", ERR_NOT_ALLOWED);
    line_has(file, (const char *const[]){"\"act\":\"MEMBERS_CHANGE\"", "NOT_ALLOWED", NULL});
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

int security_page_update(void)
{
    const struct CMUnitTest update[] = {cmocka_unit_test(the_page_is_written_anew)};
    return cmocka_run_group_tests(update, NULL, NULL);
}

int test_shell_trust_rights(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_as_everybody),
        cmocka_unit_test(the_page_says_who_may_ask_what),
        cmocka_unit_test(an_unlink_brings_the_devices_pin_into_the_ledger),
        cmocka_unit_test(no_request_of_a_user_passes_a_check_that_has_failed),
        /* Other clusters from here on. */
        cmocka_unit_test(unlinking_a_device_without_a_known_key_bars_the_unbound_keys),
        cmocka_unit_test(an_erased_user_can_make_no_request),
        cmocka_unit_test(a_user_reads_only_where_it_is_a_member),
        cmocka_unit_test(a_token_is_good_for_one_thing),
        cmocka_unit_test(who_did_what_is_written_down),
        cmocka_unit_test(changes_of_members_are_written_down),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
