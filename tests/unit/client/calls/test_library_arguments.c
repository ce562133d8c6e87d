/* What programs get wrong is refused with a reason, and never a crash. */

#include <fcntl.h>

#include "tests/unit/client/support/library_canned.h"

#include "columba_files.h"
#include "columba_secure.h"
#include "columba_store.h"

/* --- arguments ------------------------------------------------------------------------------- */

static void arguments_out_of_their_limits_are_refused(void **state)
{
    (void)state;
    static char long_name[COLUMBA_NAME_MAX_BYTES + 2];
    static char body[COLUMBA_BODY_MAX_BYTES + 1];
    static struct columba_import_message messages[COLUMBA_IMPORT_MAX_ROWS + 1];
    memset(long_name, 'x', sizeof(long_name) - 1);
    begin(FAKE_WELL, key_one);
    struct columba_message_send send = {.from = "alice", .to = "garden", .body = body};
    send.body_bytes = COLUMBA_BODY_MAX_BYTES;
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_OK);
    send.body_bytes++;
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_TOO_LARGE);
    send = (struct columba_message_send){.from = long_name, .to = "garden"};
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_TOO_LARGE);
    send = (struct columba_message_send){.from = "alice", .to = NULL};
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_INVALID);
    send = (struct columba_message_send){.from = "al\xffice", .to = "garden"};
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_INVALID);
    struct columba_id no_uuid = {{1}};
    send = (struct columba_message_send){.from = "alice", .to = "garden", .message = &no_uuid};
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_INVALID);

    assert_int_equal(finish(columba_history_import(client, "garden", messages,
                                                   COLUMBA_IMPORT_MAX_ROWS + 1, NULL)),
                     COLUMBA_ERROR_TOO_LARGE);
    for (int i = 0; i < 20; i++) {
        messages[i] = (struct columba_import_message){.id = columba_message_id_make(5, 5, "alice"),
                                                      .from = "alice",
                                                      .body = body,
                                                      .body_bytes = COLUMBA_BODY_MAX_BYTES};
    }
    assert_int_equal(finish(columba_history_import(client, "garden", messages, 20, NULL)),
                     COLUMBA_ERROR_TOO_LARGE);
    assert_int_equal(finish(columba_history_import(client, "garden", messages, 11, NULL)),
                     COLUMBA_ERROR_OK);
    const struct columba_history_read read = {.conversation = "garden", .limit = 1001};
    assert_int_equal(finish(columba_history(client, &read, NULL)), COLUMBA_ERROR_TOO_LARGE);
    static char token[PUSH_TOKEN_MAX_BYTES + 2];
    memset(token, 'x', PUSH_TOKEN_MAX_BYTES);
    assert_int_equal(finish(columba_device_set_push(client, "alice", "phone", token, NULL)),
                     COLUMBA_ERROR_OK);
    token[PUSH_TOKEN_MAX_BYTES] = 'x';
    assert_int_equal(finish(columba_device_set_push(client, "alice", "phone", token, NULL)),
                     COLUMBA_ERROR_TOO_LARGE);
    end();
}

static void options_say_what_is_wrong(void **state)
{
    (void)state;
    struct columba_options *options = columba_options_create();
    const char *good[] = {"localhost", "127.0.0.1:1,127.0.0.2", "[::1]:7411, ::1,[fe80::1]",
                          "node-1.example.org:65535"};
    const char *bad[] = {"",     ",",      "a:",       ":7411", "a:0",  "a:65536", "a:x",
                         "[::1", "[::1]x", "[::1]x80", "a,,b",  "a:8/", "[]",      "[::1]:"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        assert_int_equal(columba_options_set_contacts(options, good[i]), COLUMBA_ERROR_OK);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(columba_options_set_contacts(options, bad[i]), COLUMBA_ERROR_INVALID);
        char quoted[32];
        snprintf(quoted, sizeof(quoted), "contacts \"%s\": ", bad[i]);
        assert_non_null(strstr(columba_options_error(options), quoted));
    }
    assert_int_equal(columba_options_set_timeout_ms(options, 0), COLUMBA_ERROR_INVALID);
    assert_string_equal(columba_options_error(options), "a timeout must be at least 1 ms");
    for (unsigned number = 0; number < 100; number++) {
        bool is_level =
            number <= COLUMBA_CONSISTENCY_EACH_QUORUM || number == COLUMBA_CONSISTENCY_LOCAL_ONE;
        assert_int_equal(columba_options_set_consistency(options, (enum columba_consistency)number),
                         is_level ? COLUMBA_ERROR_OK : COLUMBA_ERROR_INVALID);
    }
    assert_string_equal(columba_options_error(options), "there is no such consistency level");
    columba_options_destroy(options);

    enum columba_consistency level;
    assert_true(columba_consistency_from_name("local_quorum", &level));
    assert_int_equal(level, COLUMBA_CONSISTENCY_LOCAL_QUORUM);
    assert_string_equal(columba_consistency_name(level), "LOCAL_QUORUM");
    assert_false(columba_consistency_from_name("most", &level));
}

static void key_file_with(const char *bytes, size_t size, enum columba_error_code expected)
{
    char path[] = "/tmp/columba-key-XXXXXX";
    int fd = mkstemp(path);
    struct columba_options *options = columba_options_create();
    assert_true(fd >= 0);
    assert_int_equal(write(fd, bytes, size), (ssize_t)size);
    close(fd);
    assert_int_equal(columba_options_set_key_file(options, path), expected);
    if (expected != COLUMBA_ERROR_OK) {
        assert_non_null(strstr(columba_options_error(options), path));
    }
    unlink(path);
    columba_options_destroy(options);
}

static void a_key_file_holds_digits_or_bytes(void **state)
{
    (void)state;
    const char *digits = "000102030405060708090a0b0c0d0e0f101112131415161718191A1B1C1D1E1F\r\n";
    key_file_with(digits, 66, COLUMBA_ERROR_OK);
    key_file_with(digits, 64, COLUMBA_ERROR_OK);
    key_file_with(digits, 63, COLUMBA_ERROR_INVALID);
    key_file_with(digits, 62, COLUMBA_ERROR_INVALID);
    key_file_with(digits, 2, COLUMBA_ERROR_INVALID);
    key_file_with(letters(65), 65, COLUMBA_ERROR_INVALID);
    key_file_with(letters(66), 66, COLUMBA_ERROR_INVALID);
    key_file_with("0123456789abcdef\xff\0\n3456789abcdef", 32, COLUMBA_ERROR_OK);
    key_file_with("", 0, COLUMBA_ERROR_INVALID);
    key_file_with("0123456789abcdef0123456789abcde", 31, COLUMBA_ERROR_INVALID);
    struct columba_options *options = columba_options_create();
    assert_int_equal(columba_options_set_key_file(options, "/no/such/file"), COLUMBA_ERROR_IO);
    assert_non_null(strstr(columba_options_error(options), strerror(ENOENT)));
    assert_int_equal(columba_options_set_identity_file(options, "/no/such/file"), COLUMBA_ERROR_IO);
    columba_options_destroy(options);
}

/* Reads what another client has sealed. */
static void assert_reads_with_key_file(const void *bytes, size_t size)
{
    char path[] = "/tmp/columba-key-XXXXXX", contact[32];
    int fd = mkstemp(path);
    struct columba_options *options = columba_options_create();
    char link[32]; /* as secrets are handed to containers */
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    assert_int_equal(write(fd, bytes, size), (ssize_t)size);
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", node->port);
    assert_int_equal(columba_options_set_contacts(options, contact), COLUMBA_ERROR_OK);
    assert_int_equal(columba_options_set_key_file(options, link), COLUMBA_ERROR_OK);
    close(fd);
    columba_client_destroy(client);
    client = columba_client_create(options, NULL);
    struct columba_future *read = read_garden();
    assert_int_equal(columba_future_wait(read), COLUMBA_ERROR_OK);
    assert_string_equal(columba_future_history(read)->messages[0].body, "sealed");
    columba_future_destroy(read);
    columba_options_destroy(options);
    unlink(path);
}

static void a_key_from_a_file_is_the_same_key(void **state)
{
    (void)state;
    begin(FAKE_WELL, key_one);
    assert_int_equal(finish(send_text("sealed")), COLUMBA_ERROR_OK);
    assert_reads_with_key_file(key_one, sizeof(key_one));
    assert_reads_with_key_file("0100000000000000000000000000000000000000000000000000000000000000",
                               64);
    end();
}

/* --- what newcomers pass, and what programs do to their processes --------------------------- */

/* What a call is made of is missing, whole or in part. */
static void null_is_invalid_and_never_a_crash(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    every_call_refused_for(NULL);
    refused_as_invalid(columba_send(client, NULL, NULL));
    refused_as_invalid(columba_edit(client, NULL, NULL));
    refused_as_invalid(columba_delete(client, NULL, NULL));
    refused_as_invalid(columba_react(client, NULL, NULL));
    refused_as_invalid(columba_set_column(client, NULL, NULL));
    refused_as_invalid(columba_pin(client, NULL, NULL));
    refused_as_invalid(columba_conversation_create(client, NULL, NULL));
    refused_as_invalid(columba_conversation_set(client, NULL, NULL));
    refused_as_invalid(columba_conversation_get(client, NULL, NULL));
    refused_as_invalid(columba_members(client, NULL, NULL));
    refused_as_invalid(columba_members_add(client, NULL, NULL));
    refused_as_invalid(columba_members_remove(client, NULL, NULL));
    refused_as_invalid(columba_members_set_role(client, NULL, NULL));
    refused_as_invalid(columba_history(client, NULL, NULL));
    refused_as_invalid(columba_inbox(client, NULL, NULL));
    refused_as_invalid(columba_inbox_set(client, NULL, NULL));
    refused_as_invalid(columba_mark_read(client, NULL, NULL, NULL, NULL));
    refused_as_invalid(columba_receipts(client, NULL, NULL, NULL));
    refused_as_invalid(columba_mark_delivered(client, NULL, NULL, NULL, NULL));
    refused_as_invalid(columba_mark_delivered(client, "alice", "garden", NULL, NULL));
    refused_as_invalid(columba_row_put(client, NULL, NULL));
    refused_as_invalid(columba_row_delete(client, NULL, NULL));
    refused_as_invalid(columba_row_delete_range(client, NULL, NULL));
    refused_as_invalid(columba_row_get(client, NULL, NULL));
    refused_as_invalid(columba_row_scan(client, NULL, NULL));
    refused_as_invalid(columba_row_put_if(client, NULL, NULL, NULL));
    refused_as_invalid(columba_row_delete_if(client, &(struct columba_row_write){0}, NULL, NULL));
    refused_as_invalid(columba_cas(client, NULL, NULL));
    refused_as_invalid(columba_contacts(client, NULL, NULL));
    refused_as_invalid(columba_token(client, NULL, NULL));
    refused_as_invalid(columba_presence_get(client, NULL, NULL));
    refused_as_invalid(columba_devices(client, NULL, NULL));
    refused_as_invalid(columba_device_unlink(client, "alice", NULL, NULL));
    refused_as_invalid(columba_device_set_push(client, NULL, "phone", NULL, NULL));
    refused_as_invalid(columba_typing(client, NULL, NULL, NULL));
    refused_as_invalid(columba_fetch_one(client, NULL, NULL, NULL));
    refused_as_invalid(columba_history_import(client, "garden", NULL, 1, NULL));
    refused_as_invalid(columba_inbox_import(client, NULL, 1, NULL));
    refused_as_invalid(columba_admin(client, NULL, NULL, NULL, 0, NULL));
    refused_as_invalid(columba_admin(client, NULL, "info", NULL, 1, NULL));
    const char *const none[] = {NULL};
    refused_as_invalid(columba_admin(client, NULL, "info", none, 1, NULL));
    end();
}

static void a_session_takes_no_null(void **state)
{
    (void)state;
    struct columba_error_info error;
    begin(FAKE_WELL, NULL);
    assert_null(columba_session_open(client, NULL, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    const struct columba_session_new nameless = {.user = "alice"};
    assert_null(columba_session_open(client, &nameless, NULL));
    const struct columba_session_new hollow = {
        .user = "alice", .device = "phone", .cursor_bytes = 100};
    assert_null(columba_session_open(client, &hollow, NULL));
    const struct columba_session_new open = {.user = "alice", .device = "phone"};
    struct columba_session *session = columba_session_open(client, &open, NULL);
    assert_non_null(session);
    assert_int_equal(columba_session_watch(session, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_session_unwatch(session, NULL), COLUMBA_ERROR_INVALID);
    columba_session_destroy(session);
    end();
    refused_as_invalid(columba_session_next(NULL, NULL));
    refused_as_invalid(columba_session_close(NULL, NULL));
    assert_int_equal(columba_session_watch(NULL, "bob"), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_session_unwatch(NULL, "bob"), COLUMBA_ERROR_INVALID);
    columba_session_destroy(NULL);
}

static void what_is_asked_of_nothing_is_nothing(void **state)
{
    (void)state;
    assert_int_equal(columba_future_wait(NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_future_code(NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_future_error(NULL)->code, COLUMBA_ERROR_INVALID);
    assert_true(columba_future_is_done(NULL));
    assert_null(columba_future_user(NULL));
    assert_null(columba_future_history(NULL));
    assert_null(columba_future_rows(NULL));
    assert_int_equal(columba_future_stamp(NULL), 0);
    assert_null(columba_future_json(NULL));
    assert_null(columba_future_conversation(NULL));
    assert_null(columba_future_members(NULL));
    assert_null(columba_future_inbox(NULL));
    assert_null(columba_future_receipts(NULL));
    assert_null(columba_future_session(NULL));
    assert_null(columba_future_presence(NULL));
    assert_null(columba_future_devices(NULL));
    assert_int_equal(columba_future_differing(NULL), 0);
    const struct columba_id message = columba_future_message(NULL);
    const struct columba_id change = columba_future_change(NULL);
    assert_true(columba_id_is_zero(&message) && columba_id_is_zero(&change));
    columba_future_set_callback(NULL, NULL, NULL);
    columba_future_set_user(NULL, NULL);
    columba_future_destroy(NULL);
    columba_client_destroy(NULL);
    columba_wake(NULL);
    assert_int_equal(columba_fd(NULL), -1);
    assert_int_equal(columba_dispatch(NULL, 0), -1);
    assert_false(columba_event_next(NULL, NULL));
    assert_false(columba_id_from_text(NULL, NULL));
    assert_true(columba_id_is_zero(NULL));
    assert_int_equal(columba_message_id_unix_ms(NULL), 0);
    columba_user_id(NULL);
    columba_conversation_id(NULL);
    columba_message_id_make(1, 1, NULL);
    columba_id_to_text(NULL, NULL);
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    enum columba_consistency level;
    assert_false(columba_direct_name(NULL, "bob", name));
    assert_false(columba_direct_name("bob", NULL, name) || columba_direct_name("a", "b", NULL));
    assert_false(columba_consistency_from_name(NULL, &level));
    assert_false(columba_consistency_from_name("one", NULL));
    assert_false(columba_consistency_from_name("serial", &level));
    assert_string_equal(columba_consistency_name(COLUMBA_CONSISTENCY_DEFAULT), "DEFAULT");
    struct columba_id id = columba_user_id("bob");
    columba_id_to_text(&id, name);
    columba_id_to_text(NULL, name);
    assert_false(columba_id_from_text(NULL, &id) || columba_id_from_text(name, NULL));
    assert_null(columba_future_identity(NULL));
    assert_null(columba_future_public_key(NULL));
    assert_null(columba_future_cas(NULL));
    assert_null(columba_future_secure_person(NULL));
    assert_null(columba_future_secure_group(NULL));
    assert_null(columba_future_secure_file(NULL));
    assert_false(columba_event_next(NULL, &(struct columba_event){0}));
    columba_options_destroy(NULL);
}

static void options_take_no_null(void **state)
{
    (void)state;
    struct columba_error_info error;
    struct columba_options *options = columba_options_create();
    assert_int_equal(columba_options_set_contacts(options, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_options_set_key(options, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_options_set_key_file(options, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_options_set_cluster_name(options, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_options_set_contacts(NULL, "a"), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_options_set_timeout_ms(NULL, 1), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_options_set_administrator(NULL), COLUMBA_ERROR_INVALID);
    const enum columba_error_code codes[] = {
        columba_options_set_consistency(NULL, COLUMBA_CONSISTENCY_ONE),
        columba_options_set_cluster_name(NULL, "a"),
        columba_options_set_keyspace(NULL, "a"),
        columba_options_set_keyspace(options, NULL),
        columba_options_set_connections_per_node(NULL, 1),
        columba_options_set_connections_per_node(options, 0),
        columba_options_set_requests_max(NULL, 1),
        columba_options_set_requests_max(options, 0),
        columba_options_set_key(NULL, key_one),
        columba_options_set_key_file(NULL, "/"),
        columba_options_set_identity(NULL, "a"),
        columba_options_set_identity_file(NULL, "/no/such/file"),
        columba_options_set_identity_file(options, NULL),
        columba_options_set_log(NULL, NULL, NULL)};
    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        assert_int_equal(codes[i], COLUMBA_ERROR_INVALID);
    }
    assert_int_equal(columba_options_set_log(options, NULL, NULL), COLUMBA_ERROR_OK);
    assert_null(columba_client_create(NULL, NULL));
    assert_non_null(columba_options_error(NULL));
    columba_options_destroy(options);
    assert_null(columba_client_create(NULL, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
}

static void times_and_limits_are_checked(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    struct columba_message_send send = {
        .from = "alice", .to = "garden", .created_at_ms = UINT64_MAX};
    refused_as_invalid(columba_send(client, &send, NULL));
    send.created_at_ms = (uint64_t)COLUMBA_TIME_MAX_MS + 1;
    refused_as_invalid(columba_send(client, &send, NULL));
    send.created_at_ms = (uint64_t)COLUMBA_TIME_MAX_MS;
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_OK);
    struct columba_import_message import = {
        .id = columba_message_id_make(5, 5, "alice"), .from = "alice", .created_at_ms = UINT64_MAX};
    refused_as_invalid(columba_history_import(client, "garden", &import, 1, NULL));
    const struct columba_conversation_new create = {.name = "garden", .created_at_ms = UINT64_MAX};
    refused_as_invalid(columba_conversation_create(client, &create, NULL));
    const struct columba_call level = {.consistency = (enum columba_consistency)99};
    refused_as_invalid(columba_connect(client, &level));
    const struct columba_inbox_read inbox = {.user = "alice", .limit = COLUMBA_INBOX_MAX_ROWS + 1};
    assert_int_equal(finish(columba_inbox(client, &inbox, NULL)), COLUMBA_ERROR_TOO_LARGE);
    const struct columba_members_read members = {.conversation = "garden", .limit = 1001};
    assert_int_equal(finish(columba_members(client, &members, NULL)), COLUMBA_ERROR_TOO_LARGE);
    end();
}

static void the_size_of_arguments_is_zero_or_their_own(void **state)
{
    (void)state;
    struct columba_message_send send = {.from = "alice", .to = "garden"};
    const size_t wrong[] = {1, offsetof(struct columba_message_send, move_after_ms),
                            sizeof(send) + sizeof(uint64_t), SIZE_MAX};
    begin(FAKE_WELL, NULL);
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_OK);
    send.size = sizeof(send);
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_OK);
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        send.size = wrong[i];
        refused_as_invalid(columba_send(client, &send, NULL));
        refused_as_invalid(columba_connect(client, &(struct columba_call){.size = wrong[i]}));
    }
    end();
}

static void the_version_is_a_number_too(void **state)
{
    (void)state;
    char text[32];
    uint32_t number = columba_version_number();
    snprintf(text, sizeof(text), "%u.%u.%u", number / 1000000, number / 1000 % 1000, number % 1000);
    assert_string_equal(text, columba_version());
    assert_int_equal(number, COLUMBA_VERSION_NUMBER);
}

static void is_the_limit(size_t over, struct columba_future *future, enum columba_error_code code)
{
    ends(future, over > 0 ? code : COLUMBA_ERROR_OK, "");
}

static void what_is_at_its_limit_is_taken_and_one_more_is_not(void **state)
{
    (void)state;
    static struct columba_id users[COLUMBA_MENTIONS_MAX + 1];
    const struct columba_id id = columba_message_id_make(5, 5, "alice");
    const enum columba_error_code large = COLUMBA_ERROR_TOO_LARGE, invalid = COLUMBA_ERROR_INVALID;
    const char *arguments[17];
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_CHANGE, (struct message){.type = MESSAGE_STATUS});
    answer_with(MESSAGE_REGISTER_CHANGE, (struct message){.type = MESSAGE_REGISTER_STATE});
    for (uint8_t i = 0; i <= COLUMBA_MENTIONS_MAX; i++) {
        users[i].bytes[0] = (uint8_t)(i + 1);
        arguments[i % 17] = "x";
    }
    for (uint32_t over = 0; over < 2; over++) {
        struct columba_message_send send = {.from = "alice",
                                            .to = "garden",
                                            .media_url =
                                                letters(COLUMBA_MEDIA_URL_MAX_BYTES + over)};
        is_the_limit(over, columba_send(client, &send, NULL), large);
        send.media_url = NULL;
        send.envelope = &(struct columba_envelope){.mentions = users,
                                                   .mention_count = COLUMBA_MENTIONS_MAX + over};
        is_the_limit(over, columba_send(client, &send, NULL), large);
        send.envelope = &(struct columba_envelope){.lifetime_s = COLUMBA_LIFETIME_MAX_S + over};
        is_the_limit(over, columba_send(client, &send, NULL), invalid);

        struct columba_message_column column = {.from = "alice",
                                                .conversation = "garden",
                                                .message = id,
                                                .name =
                                                    letters(COLUMBA_COLUMN_NAME_MAX_BYTES + over)};
        is_the_limit(over, columba_set_column(client, &column, NULL), large);
        column.name = "seen";
        column.value = letters(column.value_bytes = COLUMBA_COLUMN_MAX_BYTES + over);
        is_the_limit(over, columba_set_column(client, &column, NULL), large);

        struct columba_cas_change change = {.name = "leader"};
        change.value = letters(change.value_bytes = COLUMBA_CAS_VALUE_MAX_BYTES + over);
        is_the_limit(over, columba_cas(client, &change, NULL), large);

        struct columba_inbox_choice choice = {.user = "alice",
                                              .conversation = "garden",
                                              .set = 2 * COLUMBA_INBOX_SET_ACCEPTED - 1,
                                              .draft = letters(COLUMBA_DRAFT_MAX_BYTES + over)};
        is_the_limit(over, columba_inbox_set(client, &choice, NULL), large);
        choice.set += over;
        choice.draft = NULL;
        is_the_limit(over, columba_inbox_set(client, &choice, NULL), invalid);
        const struct columba_inbox_read inbox = {.user = "alice",
                                                 .list = COLUMBA_INBOX_REQUESTS + over};
        is_the_limit(over, columba_inbox(client, &inbox, NULL), invalid);

        const struct columba_conversation_new create = {.name = "garden",
                                                        .kind = COLUMBA_KIND_BROADCAST + over};
        is_the_limit(over, columba_conversation_create(client, &create, NULL), invalid);
        const struct columba_members_read members = {.conversation = "garden",
                                                     .limit = COLUMBA_PAGE_MAX_ROWS + over};
        is_the_limit(over, columba_members(client, &members, NULL), large);

        is_the_limit(over, columba_admin(client, NULL, "info", arguments, 16 + over, NULL),
                     invalid);
        const char *longest = letters(4096 - strlen("info") + over);
        is_the_limit(over, columba_admin(client, NULL, "info", &longest, 1, NULL), large);

        struct columba_error_info error;
        struct columba_session *session = columba_session_open(
            client,
            &(struct columba_session_new){.user = "alice",
                                          .device = letters(COLUMBA_NAME_MAX_BYTES + over)},
            &error);
        assert_string_equal(error.text, over > 0 ? "the name of the device is too long" : "");
        columba_session_destroy(session);
    }
    end();
}

static void what_is_missing_is_refused_unless_there_is_none_of_it(void **state)
{
    (void)state;
    const struct columba_id id = columba_message_id_make(5, 5, "alice");
    const enum columba_error_code invalid = COLUMBA_ERROR_INVALID;
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_CHANGE, (struct message){.type = MESSAGE_STATUS});
    answer_with(MESSAGE_REGISTER_CHANGE, (struct message){.type = MESSAGE_REGISTER_STATE});
    for (size_t count = 0; count < 2; count++) {
        const struct columba_message_column column = {.from = "alice",
                                                      .conversation = "garden",
                                                      .message = id,
                                                      .name = "seen",
                                                      .value_bytes = count};
        is_the_limit(count, columba_set_column(client, &column, NULL), invalid);
        is_the_limit(
            count,
            columba_cas(client,
                        &(struct columba_cas_change){.name = "leader", .value_bytes = count}, NULL),
            invalid);
        is_the_limit(count, columba_admin(client, NULL, "info", NULL, count, NULL), invalid);
    }
    assert_false(columba_event_next(client, NULL));
    columba_id_to_text(&id, NULL);
    end();
}

static void options_have_their_limits(void **state)
{
    (void)state;
    char contacts[300];
    struct columba_options *options = columba_options_create();
    for (uint32_t over = 0; over < 2; over++) {
        const enum columba_error_code code = over > 0 ? COLUMBA_ERROR_INVALID : COLUMBA_ERROR_OK;
        assert_int_equal(
            columba_options_set_cluster_name(options, letters(COLUMBA_NAME_MAX_BYTES + over)),
            code);
        assert_int_equal(
            columba_options_set_keyspace(options, letters(COLUMBA_KEYSPACE_MAX_BYTES + over)),
            code);
        assert_int_equal(columba_options_set_connections_per_node(options, 8 + over), code);
        assert_int_equal(columba_options_set_requests_max(options, (1u << 20) + over), code);
        assert_int_equal(columba_options_set_heartbeat_ms(options, 600000 + over), code);
        assert_int_equal(columba_options_set_heartbeat_ms(options, 250 - over), code);
        snprintf(contacts, sizeof(contacts), " %s:1  , b", letters(255 + over));
        assert_int_equal(columba_options_set_contacts(options, contacts), code);
        strcpy(contacts, "a");
        for (unsigned i = 1; i < 64 + over; i++) {
            strcat(contacts, ",a");
        }
        assert_int_equal(columba_options_set_contacts(options, contacts), code);
    }
    assert_int_equal(columba_options_set_identity(options, NULL), COLUMBA_ERROR_INVALID);
    columba_options_destroy(options);
}

static void a_key_file_that_cannot_be_read_is_named_with_the_reason(void **state)
{
    (void)state;
    struct columba_options *options = columba_options_create();
    const int input = dup(STDIN_FILENO);
    close(STDIN_FILENO); /* as in a daemon: the file's descriptor is 0 */
    assert_int_equal(columba_options_set_key_file(options, "/"), COLUMBA_ERROR_IO);
    assert_string_equal(columba_options_error(options), "key file /: Is a directory");
    dup2(input, STDIN_FILENO);
    close(input);
    columba_options_destroy(options);
}

static void a_key_file_is_closed_again_and_is_no_key_with_more_behind_it(void **state)
{
    (void)state;
    char text[300];
    const int next = dup(STDERR_FILENO);
    close(next);
    snprintf(text, sizeof(text), " \t%-250s", letters(64));
    key_file_with(text, strlen(text), COLUMBA_ERROR_OK);
    key_file_with(strcat(text, "a"), 253, COLUMBA_ERROR_INVALID);
    key_file_with(letters(300), 300, COLUMBA_ERROR_INVALID);
    assert_int_equal(close(next), -1);
}

static void an_option_that_is_refused_says_why_and_leaves_what_was_set(void **state)
{
    (void)state;
    struct columba_options *options = columba_options_create();
    assert_string_equal(columba_options_error(options), "");
#define SETS(name, value)                                                                          \
    assert_int_equal(columba_options_set_##name(options, value), COLUMBA_ERROR_OK)
    SETS(contacts, "  first:1099  ,b");
    SETS(timeout_ms, 1);
    SETS(timeout_ms, UINT32_MAX);
    SETS(connections_per_node, 1);
    SETS(requests_max, 1);
    SETS(requests_max, 70000);
    SETS(cluster_name, letters(COLUMBA_NAME_MAX_BYTES));
    SETS(keyspace, letters(COLUMBA_KEYSPACE_MAX_BYTES));
    assert_true(options->contact_count == 2 && options->contacts[0].port == 1099 &&
                options->timeout_ms == UINT32_MAX && options->requests_max == 70000);
    assert_true(strlen(options->cluster_name) == COLUMBA_NAME_MAX_BYTES &&
                strlen(options->keyspace) == COLUMBA_KEYSPACE_MAX_BYTES);
    struct columba_options before;
    memcpy(&before, options, sizeof(before));
#define REFUSES(name, value, words)                                                                \
    assert_true(columba_options_set_##name(options, value) == COLUMBA_ERROR_INVALID &&             \
                strstr(columba_options_error(options), words) != NULL)
    REFUSES(contacts,
            "c,[::1]:1:", "contacts \"c,[::1]:1:\": each contact must be HOST or HOST:PORT");
    REFUSES(contacts, "c:65537", "each contact must be");
    REFUSES(contacts, "c:4294967297", "each contact must be");
    REFUSES(contacts, "c, ", "each contact must be");
    REFUSES(contacts, NULL, "no contacts were given");
    REFUSES(cluster_name, letters(513), "a cluster's name has at most 512 bytes");
    REFUSES(keyspace, letters(65), "a keyspace's name has at most 64 bytes");
    REFUSES(connections_per_node, 257, "connections per node must be 1 to 8");
    REFUSES(requests_max, 0, "calls in flight must be 1 to 1,048,576");
    REFUSES(timeout_ms, 0, "at least 1 ms");
    REFUSES(consistency, 257, "no such consistency level");
    REFUSES(key, NULL, "no key was given");
    REFUSES(key_file, NULL, "no key file was given");
    REFUSES(key_file, "/dev/null",
            "key file /dev/null: neither 64 hexadecimal digits nor 32 raw bytes");
    REFUSES(identity, NULL, "no identity was given");
    REFUSES(identity_file, "/dev/null", "/dev/null");
    REFUSES(identity_file, NULL, "no identity was given");
    assert_memory_equal(options, &before, offsetof(struct columba_options, error));
    assert_true(slice_equal(options->contacts[0].host, slice_of_text("first")));
    columba_options_destroy(options);
}

static void a_key_may_come_through_a_pipe_in_pieces_and_takes_the_place_of_the_one_before(
    void **state)
{
    (void)state;
    static const char key[] = "all thirty-two bytes of it count";
    struct columba_options *piped = columba_options_create(), *given = columba_options_create();
    char path[32];
    int both[2];
    assert_int_equal(pipe2(both, O_DIRECT), 0); /* a read has one write */
    assert_true(write(both[1], key, 1) == 1 && write(both[1], key + 1, 20) == 20 &&
                write(both[1], key + 21, 11) == 11);
    close(both[1]);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", both[0]);
    assert_int_equal(columba_options_set_key(piped, key_one), COLUMBA_ERROR_OK);
    assert_int_equal(columba_options_set_key_file(piped, path) |
                         columba_options_set_key(given, (const uint8_t *)key),
                     COLUMBA_ERROR_OK);
    assert_memory_equal(piped->key, given->key, sizeof(*given->key));
    close(both[0]);
    columba_options_destroy(piped);
    columba_options_destroy(given);
}

static void ids_and_errors_are_those_of_the_nodes(void **state)
{
    (void)state;
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob")),
                    made = message_id_make(LARGE(1), 0x123456789abcdef, &bob);
    struct columba_id id = columba_message_id_make(LARGE(1), 0x123456789abcdef, "bob");
    assert_false(columba_id_from_text("12345678-no id", &id));
    assert_memory_equal(&id, &made, ID_BYTES);
    assert_false(columba_id_is_zero(&(struct columba_id){{[15] = 1}}));
    assert_string_equal(columba_error_text(COLUMBA_ERROR_IO), error_text(ERR_IO));
    assert_non_null(strstr(columba_future_error(NULL)->text, "the future is NULL"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arguments_out_of_their_limits_are_refused),
        cmocka_unit_test(options_say_what_is_wrong),
        cmocka_unit_test(a_key_file_holds_digits_or_bytes),
        cmocka_unit_test(a_key_from_a_file_is_the_same_key),
        cmocka_unit_test(null_is_invalid_and_never_a_crash),
        cmocka_unit_test(a_session_takes_no_null),
        cmocka_unit_test(what_is_asked_of_nothing_is_nothing),
        cmocka_unit_test(options_take_no_null),
        cmocka_unit_test(times_and_limits_are_checked),
        cmocka_unit_test(the_size_of_arguments_is_zero_or_their_own),
        cmocka_unit_test(the_version_is_a_number_too),
        cmocka_unit_test(what_is_at_its_limit_is_taken_and_one_more_is_not),
        cmocka_unit_test(what_is_missing_is_refused_unless_there_is_none_of_it),
        cmocka_unit_test(options_have_their_limits),
        cmocka_unit_test(a_key_file_that_cannot_be_read_is_named_with_the_reason),
        cmocka_unit_test(a_key_file_is_closed_again_and_is_no_key_with_more_behind_it),
        cmocka_unit_test(an_option_that_is_refused_says_why_and_leaves_what_was_set),
        cmocka_unit_test(
            a_key_may_come_through_a_pipe_in_pieces_and_takes_the_place_of_the_one_before),
        cmocka_unit_test(ids_and_errors_are_those_of_the_nodes),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_library_requests();
}
