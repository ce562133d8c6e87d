/*
 * What holds for every call: it goes to the replicas of what it is about, and where memory runs out
 * it says so. And what takes a clock that the test moves.
 */
#include "base/hlc.h"
#include "client/calls/delivered.h"
#include "client/runtime/library.h"
#include "client/calls/seen.h"
#include "proto/wide.h"
#include "tests/unit/support/trust_cast.h"

#include "tests/unit/client/support/library_canned.h"

/* --- between the library's files -------------------------------------------------------------- */

void __real_client_submit(struct client *core, struct client_request *request);
void __wrap_client_submit(struct client *core, struct client_request *request);
void __real_client_received(struct client *core, uint32_t connection, uint64_t request_id,
                            uint64_t clock, const struct message *message);
void __wrap_client_received(struct client *core, uint32_t connection, uint64_t request_id,
                            uint64_t clock, const struct message *message);
uint64_t __real_library_monotonic_ms(void);
uint64_t __wrap_library_monotonic_ms(void);
void *__real_arena_allocate(struct arena *arena, size_t size);
void *__wrap_arena_allocate(struct arena *arena, size_t size);
void *__real_arena_allocate_zero(struct arena *arena, size_t size);
void *__wrap_arena_allocate_zero(struct arena *arena, size_t size);
void *__real_arena_allocate_array(struct arena *arena, size_t count, size_t size);
void *__wrap_arena_allocate_array(struct arena *arena, size_t count, size_t size);

void __wrap_seen_rest(struct seen *seen);

static unsigned rests;

void __wrap_seen_rest(struct seen *seen)
{
    (void)seen;
    rests++;
}

static struct client_request submitted; /* last */
static unsigned submitted_count;

static void goes_to(enum partition_kind kind, struct id partition)
{
    assert_true(submitted.has_partition && id_equal(&submitted.partition, &partition));
    assert_int_equal(submitted.partition_kind, kind);
}

/* All is about alice, and the garden. */
void __wrap_client_submit(struct client *core, struct client_request *request)
{
    const struct message *message = &request->message;
    submitted = *request;
    submitted_count++;
    assert_int_equal(request->not_idempotent, message->type == MESSAGE_ADMIN);
    assert_int_equal(request->no_attempt_timeout,
                     request->not_idempotent || message->type == MESSAGE_WIDE_CHANGE);
    assert_true(request->node == CLIENT_NODE_ANY || message->type == MESSAGE_ADMIN ||
                message->type == MESSAGE_PING);
    switch (request->wait_for_connection ? MESSAGE_PING : message->type) {
    case MESSAGE_PING:
    case MESSAGE_ADMIN:
        break;
    case MESSAGE_SEND:
        goes_to(PARTITION_CONVERSATION, message->send.conversation);
        break;
    case MESSAGE_CONVERSATION_CREATE:
        goes_to(PARTITION_CONVERSATION,
                id_of_name(ID_CONVERSATION, message->conversation_create.name));
        break;
    case MESSAGE_CHANGE:
    case MESSAGE_MEMBERS_CHANGE:
    case MESSAGE_CONVERSATION_SET:
    case MESSAGE_CONVERSATION_GET:
    case MESSAGE_MEMBERS_READ:
    case MESSAGE_HISTORY_READ:
    case MESSAGE_HISTORY_IMPORT:
    case MESSAGE_MARK_READ:
    case MESSAGE_TYPING:
        goes_to(PARTITION_CONVERSATION, id_from(columba_conversation_id("garden")));
        break;
    case MESSAGE_REGISTER_CHANGE:
        goes_to(PARTITION_REGISTER, message->register_change.id);
        break;
    case MESSAGE_WIDE_CHANGE:
        goes_to(PARTITION_WIDE, message->wide_change.partition);
        break;
    case MESSAGE_WIDE_CLEAR:
        goes_to(PARTITION_WIDE, message->wide_clear.partition);
        break;
    case MESSAGE_WIDE_READ:
        goes_to(PARTITION_WIDE, message->wide_read.partition);
        break;
    case MESSAGE_WIDE_WRITE:
        goes_to(PARTITION_WIDE, message->wide_write.partition);
        break;
    default:
        goes_to(PARTITION_USER, id_from(columba_user_id("alice")));
    }
    __real_client_submit(core, request);
}

/* The clock is so far ahead, and so much more with each answer. */
static uint64_t skipped_ms, answer_takes_ms;

uint64_t __wrap_library_monotonic_ms(void)
{
    return __real_library_monotonic_ms() + skipped_ms;
}

void __wrap_client_received(struct client *core, uint32_t connection, uint64_t request_id,
                            uint64_t clock, const struct message *message)
{
    skipped_ms += answer_takes_ms;
    __real_client_received(core, connection, request_id, clock, message);
}

/* Of the allocations for calls, counted from 1, these fail. */
static unsigned allocations, first_failing, last_failing;

static bool fails(const struct arena *arena)
{
    return arena->cap_bytes == FUTURE_ARENA_MAX_BYTES && ++allocations >= first_failing &&
           allocations <= last_failing;
}

void *__wrap_arena_allocate(struct arena *arena, size_t size)
{
    return fails(arena) ? NULL : __real_arena_allocate(arena, size);
}

void *__wrap_arena_allocate_zero(struct arena *arena, size_t size)
{
    return fails(arena) ? NULL : __real_arena_allocate_zero(arena, size);
}

/* What nobody has written is not zero by luck. */
void *__wrap_arena_allocate_array(struct arena *arena, size_t count, size_t size)
{
    void *block = fails(arena) ? NULL : __real_arena_allocate_array(arena, count, size);
    return block == NULL ? NULL : memset(block, 1, count * size);
}

/* --- a garden with something of everything ---------------------------------------------------- */

static struct columba_id message;
static struct columba_session *session;
static char issuer[IDENTITY_FILE_MAX_BYTES];

static void session_anew(void)
{
    columba_session_destroy(session);
    session = columba_session_open(
        client, &(struct columba_session_new){.user = "alice", .device = "phone"}, NULL);
}

static void garden_end(void)
{
    columba_session_destroy(session);
    session = NULL;
    end();
    skipped_ms = answer_takes_ms = 0;
}

static void garden_begin(const uint8_t *key)
{
    static uint8_t content[64], marks[64], columns[32];
    static struct message_history_row row;
    static struct message_inbox_row entry;
    static struct message_wide_row wide;
    static struct message_device device;
    static struct message_sync_event event;
    static const struct message_position position = {.incarnation = 1};
    const struct slice name = slice_of_text("alice");
    const struct id garden = id_from(columba_conversation_id("garden"));
    const struct content said = {
        .type = COLUMBA_TYPE_TEXT, .sender = name, .mentions_everybody = true};
    const struct identity cluster = trust_cluster(1);
    struct writer writer = writer_of(marks, sizeof(marks));
    begin(FAKE_WELL, key);
    identity_format(&cluster, "", issuer);
    message = columba_message_id_make(5000, 0, "alice");
    content_encode(&said, content);
    mark_write(&(struct mark){MARK_REACTION, false, slice_of(garden.bytes, ID_BYTES), name},
               &writer);
    mark_write(&(struct mark){MARK_COLUMN, key != NULL, name, name}, &writer);
    row = (struct message_history_row){.message = id_from(message),
                                       .content = slice_of(content, content_size(&said)),
                                       .marks = writer_done(&writer)};
    fake_tell(node, &garden, &row.message, row.content);
    writer = writer_of(columns, sizeof(columns));
    wide_column_write(&writer, &(struct wide_column){.kind = WIDE_LAST, .name = name});
    wide = (struct message_wide_row){name, writer_done(&writer)};
    entry = (struct message_inbox_row){.conversation = garden,
                                       .last = row.message,
                                       .draft = slice_of(key != NULL ? "\1x" : "\0x", 2)};
    device.name = name;
    event = (struct message_sync_event){
        .kind = HAPPENED_MESSAGE, .conversation = garden, .message = row.message};
    answer_with(MESSAGE_MARK_READ, (struct message){.type = MESSAGE_STATUS, .status.text = name});
    answer_with(MESSAGE_CHANGE, (struct message){.type = MESSAGE_STATUS});
    answer_with(MESSAGE_CONVERSATION_GET,
                (struct message){
                    .type = MESSAGE_CONVERSATION,
                    .conversation = {.conversation = garden, .name = slice_of_text("garden")}});
    answer_with(
        MESSAGE_INBOX_READ,
        (struct message){
            .type = MESSAGE_INBOX,
            .inbox = {.rows = &entry, .row_count = 1, .previews = &row, .preview_count = 1}});
    answer_with(
        MESSAGE_WIDE_READ,
        (struct message){.type = MESSAGE_WIDE_PAGE,
                         .wide_page = {.rows = &wide, .row_count = 1, .more = true, .next = name}});
    answer_with(
        MESSAGE_DEVICES_READ,
        (struct message){.type = MESSAGE_DEVICES, .devices = {.rows = &device, .row_count = 1}});
    answer_with(MESSAGE_WIDE_CHANGE, (struct message){.type = MESSAGE_WIDE_PAGE});
    answer_with(MESSAGE_WIDE_CLEAR, (struct message){.type = MESSAGE_WIDE_PAGE});
    answer_with(MESSAGE_PRESENCE_READ, (struct message){.type = MESSAGE_PRESENCE});
    answer_with(
        MESSAGE_REGISTER_CHANGE,
        (struct message){.type = MESSAGE_REGISTER_STATE,
                         .register_state = {.revision = 1, .is_set = true, .was_changed = true}});
    answer_with(MESSAGE_SYNC, (struct message){.type = MESSAGE_SYNC_EVENTS,
                                               .sync_events = {.positions = &position,
                                                               .position_count = 1,
                                                               .events = &event,
                                                               .event_count = 1}});
}

#define GIVEN(type, ...)                                                                           \
    &(struct columba_##type)                                                                       \
    {                                                                                              \
        __VA_ARGS__                                                                                \
    }
#define ALICE_THERE .from = "alice", .conversation = "garden", .message = message
#define PARTITION .table = "t", .partition = "p", .partition_bytes = 1

/* NULL: there are no more. */
static struct columba_future *call(unsigned number)
{
    const struct columba_id garden = columba_conversation_id("garden");
    const char *const bob[] = {"bob"};
    unsigned at = 0;
#define CALL(name, ...)                                                                            \
    if (at++ == number) {                                                                          \
        return columba_##name(client, __VA_ARGS__, NULL);                                          \
    }
    CALL(ping, "node1");
    CALL(admin, NULL, "info", bob, 1);
    CALL(send, GIVEN(message_send, .from = "alice", .to = "shed"));
    CALL(send, GIVEN(message_send, .from = "alice", .to_user = "bob"));
    CALL(edit, GIVEN(message_edit, ALICE_THERE, .envelope = GIVEN(envelope, .mentions = NULL)));
    CALL(set_column,
         GIVEN(message_column, ALICE_THERE, .name = "n", .value = "v", .value_bytes = 1));
    CALL(send, GIVEN(message_send, .from = "alice", .to = "shed",
                     .envelope = GIVEN(envelope, .mentions = &garden, .mention_count = 1)));
    CALL(conversation_create,
         GIVEN(conversation_new, .name = "garden", .members = bob, .member_count = 1));
    CALL(conversation_get, "garden");
    CALL(conversation_set, GIVEN(conversation_change, .conversation = "garden", .title = "g"));
    CALL(members, GIVEN(members_read, .conversation = "garden"));
    CALL(members_add,
         GIVEN(members_change, .conversation = "garden", .members = bob, .member_count = 1));
    CALL(history, GIVEN(history_read, .conversation = "garden"));
    CALL(history, GIVEN(history_read, .conversation = "garden", .around = &message));
    CALL(fetch_one, &garden, &message);
    CALL(inbox, GIVEN(inbox_read, .user = "alice", .with_previews = true, .with_titles = true));
    CALL(inbox_set, GIVEN(inbox_choice, .user = "alice", .conversation = "garden",
                          .set = COLUMBA_INBOX_SET_DRAFT, .draft = "d"));
    CALL(mark_read, "alice", "garden", NULL);
    CALL(mark_delivered, "alice", "garden", &message);
    CALL(receipts, "garden", NULL);
    CALL(typing, "alice", "garden");
    CALL(devices, "alice");
    CALL(device_set_push, "alice", "phone", "token");
    CALL(contact_set, "alice", "eve", COLUMBA_CONTACT_BLOCKED);
    CALL(cas, GIVEN(cas_change, .name = "leader"));
    CALL(token, GIVEN(token_wish, .issuer = issuer, .user = "ada"));
    CALL(row_put, GIVEN(row_write, PARTITION, .row = "r", .row_bytes = 1,
                        .columns = GIVEN(row_column, .name = "n"), .column_count = 1));
    CALL(row_scan, GIVEN(row_range, PARTITION, .columns = bob, .column_count = 1));
    CALL(row_get, GIVEN(row_read, PARTITION, .row = "alice", .row_bytes = 5));
    CALL(row_delete_if, GIVEN(row_write, PARTITION, .row = "r", .row_bytes = 1),
         GIVEN(row_condition, .presence = COLUMBA_ROW_ABSENT));
    CALL(row_delete_range,
         GIVEN(row_range, .table = "mls t", .partition = "p", .partition_bytes = 1));
    CALL(cas, GIVEN(cas_change, .name = "mls leader"));
    CALL(contacts, GIVEN(contacts_read, .user = "alice"));
    CALL(inbox, GIVEN(inbox_read, .user = "alice", .with_previews = true));
    CALL(presence_get, "alice");
    CALL(device_unlink, "alice", "phone");
    CALL(inbox_import, GIVEN(import_inbox, .user = "alice", .conversation = "garden"), 1);
    if (at++ == number) {
        session_anew();
        columba_session_watch(session, "alice");
        return columba_session_next(session, NULL);
    }
    CALL(history_import, "garden", GIVEN(import_message, .id = message, .from = "alice"), 1);
    return NULL;
}

/* Whether one allocation fails or all from then on; at last before a node was reached. */
static void without_memory_every_call_says_so(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 5; round++) {
        garden_begin(round < 2 ? NULL : key_one);
        struct columba_future *future;
        first_failing = 1;
        for (unsigned number = 0;;) {
            if (round == 4) {
                columba_session_destroy(session);
                session = NULL;
                columba_client_destroy(client);
                client = client_to(node->port, key_one);
            }
            allocations = 0;
            last_failing = round % 2 == 0 ? first_failing : UINT_MAX;
            if ((future = call(number)) == NULL) {
                break;
            }
            columba_future_wait(future);
            const bool has_failed = allocations >= first_failing;
            ends(future, has_failed ? COLUMBA_ERROR_NO_MEMORY : COLUMBA_ERROR_OK,
                 has_failed ? error_text(ERR_NO_MEMORY) : "");
            assert_int_equal(client_in_flight(client->core), 0);
            first_failing = has_failed ? first_failing + 1 : 1;
            number += !has_failed;
        }
        last_failing = 0;
        garden_end();
    }
}

static void a_future_has_nothing_of_the_call_before(void **state)
{
    (void)state;
    garden_begin(NULL);
    for (unsigned number = 0; number < 31; number++) {
        struct columba_future *before = done(call(number));
        columba_future_set_user(before, &number);
        columba_future_destroy(before);
        struct columba_future *future = done(columba_connect(client, NULL));
        assert_true(columba_future_stamp(future) == 0 && columba_future_history(future) == NULL);
        assert_true(columba_future_user(future) == NULL && columba_id_is_zero(&future->message) &&
                    future->secret == NULL && future->more_count == 0);
        columba_future_destroy(future);
    }
    fake_refuse(node, (struct message_status){.error = ERR_UNAVAILABLE,
                                              .needed = 2,
                                              .received = 1,
                                              .outcome_unknown = true,
                                              .retry_after_ms = 5});
    assert_int_equal(finish(send_text("hello")), COLUMBA_ERROR_UNAVAILABLE);
    struct columba_future *future = done(columba_connect(client, NULL));
    const struct columba_error_info *error = columba_future_error(future);
    assert_int_equal(error->needed + error->received + error->retry_after_ms, 0);
    assert_false(error->retryable || error->outcome_unknown);
    columba_future_destroy(future);
    garden_end();
}

static void calls_under_way_hold_so_much_memory_and_no_more(void **state)
{
    (void)state;
    enum { BODY_BYTES = 60000, MOST = CALL_BYTES_MAX / BODY_BYTES };
    static struct columba_future *futures[MOST + 1];
    const struct columba_message_send send = {
        .from = "alice", .to = "garden", .body = letters(BODY_BYTES), .body_bytes = BODY_BYTES};
    unsigned count = 0;
    begin_unconnected(FAKE_WELL, NULL);
    do {
        futures[count] = columba_send(client, &send, NULL);
    } while (!columba_future_is_done(futures[count++]) && count <= MOST);
    assert_in_range(count, MOST - MOST / 50, MOST);
    ends(futures[--count], COLUMBA_ERROR_OVERLOADED, "MiB of calls are in flight");
    columba_future_destroy(futures[0]);
    futures[0] = columba_send(client, &send, NULL);
    assert_false(columba_future_is_done(futures[0]));
    while (count > 0) {
        columba_future_destroy(futures[--count]);
    }
    /* Futures are kept for the next calls, but not all. */
    assert_int_equal(client->kept_count, FUTURES_KEPT_MAX);
    futures[0] = columba_connect(client, NULL);
    assert_int_equal(client->kept_count, FUTURES_KEPT_MAX - 1);
    assert_int_equal(futures[0]->arena.used_bytes, 0);
    columba_future_destroy(futures[0]);
    end();
}

static void a_step_that_comes_too_late_is_not_asked_for(void **state)
{
    (void)state;
    garden_begin(NULL);
    answer_takes_ms = 60000;
    ends(columba_mark_read(client, "alice", "garden", NULL, NULL), COLUMBA_ERROR_TIMEOUT,
         "before its last step");
    garden_end();
}

static void a_command_is_given_once_and_to_the_first_contact(void **state)
{
    (void)state;
    const char *const arguments[] = {"one", "two"};
    garden_begin(NULL);
    assert_int_equal(finish(columba_admin(client, NULL, "info", arguments, 2, NULL)),
                     COLUMBA_ERROR_OK);
    assert_true(submitted.not_idempotent && submitted.no_attempt_timeout && submitted.node == 0);
    assert_true(slice_equal(last_asked(MESSAGE_ADMIN).admin.arguments[1], slice_of_text("two")));
    /* A contact is asked without first asking anybody for the cluster. */
    char contact[32];
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", node->port);
    columba_client_destroy(client);
    client = client_to(node->port, NULL);
    submitted_count = 0;
    assert_int_equal(finish(columba_ping(client, contact, NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(submitted_count, 1);
    garden_end();
}

static void a_name_that_was_read_is_not_asked_for_again(void **state)
{
    (void)state;
    garden_begin(NULL);
    assert_int_equal(finish(columba_conversation_get(client, "garden", NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(finish(columba_inbox(
                         client, GIVEN(inbox_read, .user = "alice", .with_previews = true), NULL)),
                     COLUMBA_ERROR_OK);
    assert_int_equal(node->asked[MESSAGE_CONVERSATION_GET], 1);
    garden_end();
}

static void each_token_is_new_and_opens_what_lies_ready_for_it(void **state)
{
    (void)state;
    struct id operations[2], places[2];
    garden_begin(NULL);
    for (unsigned i = 0; i < 2; i++) {
        char problem[IDENTITY_PROBLEM_BYTES], text[IDENTITY_FILE_MAX_BYTES] = "";
        struct identity token;
        struct columba_future *future =
            done(columba_token(client, GIVEN(token_wish, .issuer = issuer, .user = "ada"), NULL));
        const struct message_register_change laid =
            last_asked(MESSAGE_REGISTER_CHANGE).register_change;
        assert_int_equal(
            enrolment_parse(slice_of_text(columba_future_identity(future)), &token, problem),
            COLUMBA_OK);
        assert_true(enrolment_open(&token, laid.value, (uint8_t *)text));
        assert_ptr_equal(strstr(text, "# Identity of user ada."), text);
        assert_non_null(strstr(text, columba_future_public_key(future)));
        operations[i] = laid.operation;
        places[i] = laid.id;
        columba_future_destroy(future);
    }
    assert_false(id_equal(&operations[0], &operations[1]) || id_equal(&places[0], &places[1]));
    answer_with(MESSAGE_REGISTER_CHANGE, (struct message){.type = MESSAGE_REGISTER_STATE});
    ends(columba_token(client, GIVEN(token_wish, .issuer = issuer, .user = "ada"), NULL),
         COLUMBA_ERROR_INTERNAL, "in use");
    garden_end();
}

static void neighbouring_ids_carry_over(void **state)
{
    (void)state;
    const struct id ids[] = {
        {{1, [15] = 0xfe}}, {{1, [15] = 0xff}}, {{1, [14] = 1}}, {{1, [14] = 1, 1}}};
    for (unsigned i = 0; i < 3; i++) {
        const struct id behind = call_id_beside(ids[i], 1), before = call_id_beside(ids[i + 1], -1);
        assert_true(id_equal(&behind, &ids[i + 1]) && id_equal(&before, &ids[i]));
    }
}

static void what_was_kept_of_a_message_is_plain_and_gets_the_time_of_its_id(void **state)
{
    (void)state;
    struct slice plain, timed = {0};
    struct content content;
    garden_begin(key_one);
    const struct id id = id_from(message);
    struct columba_future *future = call_begin(client, NULL, call_done_plain);
    assert_true(send_plain(future, GIVEN(message_send, .from = "alice", .to = "garden"), &plain) &&
                send_time(future, &id, plain, &timed));
    assert_int_equal(content_decode(timed, &content), COLUMBA_OK);
    assert_true(!content.is_encrypted && content.created_at_ms == 5000);
    assert_false(send_time(future, &id, slice_of_text("?"), &timed));
    assert_int_equal(columba_future_code(future), COLUMBA_ERROR_CORRUPT);
    columba_future_destroy(future);
    garden_end();
}

/* Without a connection nothing leaves before the call has returned. */
static void what_was_kept_of_a_message_is_the_callers_again_at_once(void **state)
{
    (void)state;
    char kept[] = "as it was kept";
    const struct id garden = id_from(columba_conversation_id("garden"));
    const struct id id = id_from(columba_message_id_make(5000, 0, "alice"));
    begin_unconnected(FAKE_WELL, NULL);
    struct columba_future *sent = send_sealed(client, &garden, &id, slice_of_text(kept), 0);
    memset(kept, '?', sizeof(kept));
    ends(sent, COLUMBA_ERROR_OK, "");
    assert_true(was_heard("as it was kept"));
    end();
}

/* --- sessions --------------------------------------------------------------------------------- */

static size_t next_count(void)
{
    struct columba_future *future = done(columba_session_next(session, NULL));
    const size_t count = columba_future_session(future)->count;
    columba_future_destroy(future);
    return count;
}

static void a_page_waits_for_ever_unless_its_call_says_otherwise(void **state)
{
    (void)state;
    garden_begin(NULL);
    session_anew();
    struct columba_future *future = columba_session_next(session, GIVEN(call, .timeout_ms = 50000));
    assert_in_range(submitted.timeout_ms, 1, 50000);
    ends(columba_session_next(session, NULL), COLUMBA_ERROR_INVALID,
         "already has a request in flight");
    columba_future_destroy(done(future));
    future = columba_session_next(session, GIVEN(call, .timeout_ms = 0));
    assert_true(submitted.attempt_timeout_ms > 15000 && submitted.waits);
    assert_true(submitted.timeout_ms > 24 * 3600 * 1000);
    columba_future_destroy(future);
    future = columba_session_close(session, NULL);
    assert_in_range(submitted.timeout_ms, 1, 10000);
    assert_int_equal(submitted.attempt_timeout_ms, 0);
    columba_future_destroy(future);
    garden_end();
}

static void who_is_watched_is_asked_for_now_and_then_and_told_when_it_changes(void **state)
{
    (void)state;
    garden_begin(NULL);
    session_anew();
    assert_int_equal(columba_session_watch(session, letters(COLUMBA_NAME_MAX_BYTES)),
                     COLUMBA_ERROR_OK);
    assert_int_equal(columba_session_watch(session, "alice"), COLUMBA_ERROR_OK);
    assert_int_equal(columba_session_unwatch(session, letters(COLUMBA_NAME_MAX_BYTES)),
                     COLUMBA_ERROR_OK);
    assert_int_equal(columba_session_unwatch(session, "bob"), COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(next_count(), 2);
    assert_int_equal(next_count(), 0);
    assert_int_equal(node->asked[MESSAGE_PRESENCE_READ], 1);
    assert_int_equal(finish(columba_ping(client, NULL, NULL)),
                     COLUMBA_ERROR_OK); /* nothing is under way */
    skipped_ms = 30000;
    assert_int_equal(next_count(), 0);
    assert_int_equal(node->asked[MESSAGE_PRESENCE_READ], 2);
    answer_with(MESSAGE_PRESENCE_READ,
                (struct message){.type = MESSAGE_PRESENCE, .presence.is_online = true});
    skipped_ms += 15000;
    assert_int_equal(next_count(), 1);
    assert_int_equal(next_count(), 0);
    garden_end();
}

/* Messages with these numbers, from 1; 0: somebody is typing. */
static void events_come(const uint8_t *numbers, uint32_t count)
{
    static struct message_sync_event events[100];
    static struct message_history_row rows[100];
    static const struct message_position position = {.incarnation = 1};
    pthread_mutex_lock(&node->lock);
    for (uint32_t i = 0; i < count; i++) {
        rows[i] = (struct message_history_row){
            .message = id_from(columba_message_id_make(numbers[i], 0, "bob"))};
        events[i] =
            (struct message_sync_event){.kind = numbers[i] > 0 ? HAPPENED_MESSAGE : HAPPENED_TYPING,
                                        .conversation = id_from(columba_conversation_id("garden")),
                                        .message = rows[i].message,
                                        .row = i + 1};
    }
    pthread_mutex_unlock(&node->lock);
    answer_with(MESSAGE_SYNC, (struct message){.type = MESSAGE_SYNC_EVENTS,
                                               .sync_events = {.positions = &position,
                                                               .position_count = 1,
                                                               .events = events,
                                                               .event_count = count,
                                                               .rows = rows,
                                                               .row_count = count,
                                                               .has_gap = true,
                                                               .has_unfollowed = true}});
}

static void the_newest_that_was_delivered_is_told_until_a_node_has_heard_it(void **state)
{
    (void)state;
    garden_begin(NULL);
    session_anew();
    events_come((const uint8_t[]){2, 3, 1}, 3);
    answer_with(MESSAGE_MARK_DELIVERED,
                (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN}});
    for (unsigned told = 0; told < 3; told++) {
        next_count();
        assert_int_equal(node->asked[MESSAGE_MARK_DELIVERED], told);
    }
    const struct message_mark_delivered asked = last_asked(MESSAGE_MARK_DELIVERED).mark_delivered;
    assert_int_equal(asked.mark_count, 1);
    assert_int_equal(message_id_unix_ms(&asked.marks[0].up_to), 3);
    garden_end();
}

static void nothing(struct session_opener *opener)
{
    (void)opener;
}

static struct columba_future *page_to_open(struct session_opener *opener)
{
    struct columba_future *future = columba_session_next(session, NULL);
    while (opener->page == NULL && !columba_future_is_done(future)) {
        columba_dispatch(client, -1);
    }
    return future;
}

static void a_page_that_is_not_opened_comes_again_and_its_events_may_be_changed(void **state)
{
    (void)state;
    struct session_opener opener = {.open = nothing, .taken = nothing};
    struct message_history_row row;
    size_t count;
    garden_begin(NULL);
    session_anew();
    session_open_by(session, &opener);
    events_come((const uint8_t[]){1, 2, 3, 0}, 4);
    columba_future_destroy(page_to_open(&opener));
    struct columba_future *future = page_to_open(&opener);
    session_unopened(&opener, GIVEN(error_info, .code = COLUMBA_ERROR_IO));
    assert_int_equal(finish(future), COLUMBA_ERROR_IO);

    future = page_to_open(&opener);
    session_event_drop(&opener, 3);
    assert_true(session_event_add(&opener, GIVEN(session_event, .type = COLUMBA_SESSION_DEVICES)));
    const struct columba_session_event *events = session_events(&opener, &count);
    assert_int_equal(count, 6);
    assert_true(events[0].type == COLUMBA_SESSION_GAP &&
                events[1].type == COLUMBA_SESSION_UNFOLLOWED);
    for (unsigned i = 2; i < 4; i++) {
        assert_true(session_row(future, &events[i], &row));
        assert_int_equal(message_id_unix_ms(&row.message), i == 2 ? 1 : 3);
        assert_memory_equal(&events[i].message.id, &row.message, ID_BYTES);
        assert_int_equal(session_row_origin(future, &events[i]), ROW_OF_NODES);
        assert_true(session_row_set(future, &events[i], ROW_REFUSED, NULL));
        assert_int_equal(session_row_origin(future, &events[i]), ROW_REFUSED);
        assert_false(session_row(future, &events[i], &row));
    }
    assert_true(events[4].type == COLUMBA_SESSION_TYPING && events[4].message.envelope != NULL);
    assert_string_equal(events[4].message.problem_text, "");
    assert_false(session_row(future, &events[4], &row) || session_row(future, &events[5], &row));
    session_opened(&opener);
    assert_int_equal(finish(future), COLUMBA_ERROR_OK);

    /* What was handed out is not told again, whatever becomes of a later page. */
    events_come(NULL, 0);
    for (unsigned i = 0; i < 2; i++) {
        future = page_to_open(&opener);
        session_events(&opener, &count);
        assert_int_equal(count, 0);
        session_unopened(&opener, GIVEN(error_info, .code = COLUMBA_ERROR_IO));
        columba_future_destroy(future);
    }
    garden_end();
}

static void a_direct_conversation_is_made_whatever_was_in_memory(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    node->script = for_alice_alone;
    assert_int_equal(
        finish(columba_send(client, GIVEN(message_send, .from = "alice", .to_user = "bob"), NULL)),
        COLUMBA_ERROR_OK);
    end();
}

static void marks_of_many_conversations_leave_in_one_request_at_a_time(void **state)
{
    (void)state;
    garden_begin(NULL);
    struct delivered delivered = {.client = client, .user = strdup("alice")};
    const struct id up_to = id_from(message);
    submitted_count = 0;
    for (uint8_t i = 0; i < 200; i++) {
        delivered_give(&delivered, &(struct id){{1, i}}, &up_to);
        if (i == 99 || i == 199) {
            delivered_confirm(&delivered);
        }
    }
    assert_true(submitted_count == 1 && submitted.message.mark_delivered.mark_count == 100);
    while (submitted_count < 2) {
        assert_int_equal(
            poll(&(struct pollfd){.fd = columba_fd(client), .events = POLLIN}, 1, 2000), 1);
        columba_dispatch(client, 0);
    }
    delivered_clear(&delivered);
    garden_end();
}

static void all_messages_that_did_not_come_along_are_asked_for(void **state)
{
    (void)state;
    struct message_sync_event events[100];
    static const struct message_position position = {.incarnation = 1};
    garden_begin(NULL);
    session_anew();
    for (uint8_t i = 0; i < 100; i++) {
        events[i] = (struct message_sync_event){
            .kind = HAPPENED_MESSAGE,
            .conversation = id_from(columba_conversation_id("garden")),
            .message = id_from(columba_message_id_make(1u + i, 0, "bob"))};
    }
    answer_with(MESSAGE_SYNC, (struct message){.type = MESSAGE_SYNC_EVENTS,
                                               .sync_events = {.positions = &position,
                                                               .position_count = 1,
                                                               .events = events,
                                                               .event_count = 100}});
    assert_int_equal(next_count(), 0); /* they are gone */
    assert_int_equal(node->asked[MESSAGE_HISTORY_READ], 100);
    garden_end();
}

static void a_session_keeps_its_place_in_a_channel_and_rests_when_all_is_told(void **state)
{
    (void)state;
    static const struct message_position positions[] = {{.incarnation = 1},
                                                        {.incarnation = 1, .channel = {{7}}}};
    const struct message_sync_event event = {
        .kind = HAPPENED_TYPING, .conversation = id_from(columba_conversation_id("garden"))};
    garden_begin(NULL);
    session_anew();
    rests = 0;
    for (uint32_t i = 0; i < 3; i++) {
        answer_with(MESSAGE_SYNC, (struct message){.type = MESSAGE_SYNC_EVENTS,
                                                   .sync_events = {.positions = positions,
                                                                   .position_count = i == 0 ? 2 : 1,
                                                                   .events = &event,
                                                                   .event_count = i == 1,
                                                                   .is_complete = i > 0}});
        next_count();
        assert_int_equal(rests, i == 2);
    }
    assert_int_equal(last_asked(MESSAGE_SYNC).sync.position_count, 2);
    garden_end();
}

static void a_session_has_the_time_at_which_it_was_opened(void **state)
{
    (void)state;
    garden_begin(NULL);
    const uint64_t before_ms = client_unix_ms(client->core);
    skipped_ms = 5000;
    session_anew();
    columba_future_destroy(columba_session_next(session, NULL));
    assert_true(hlc_unix_ms(submitted.message.sync.session) >= before_ms + 5000);
    garden_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_memory_every_call_says_so),
        cmocka_unit_test(a_future_has_nothing_of_the_call_before),
        cmocka_unit_test(calls_under_way_hold_so_much_memory_and_no_more),
        cmocka_unit_test(a_step_that_comes_too_late_is_not_asked_for),
        cmocka_unit_test(a_command_is_given_once_and_to_the_first_contact),
        cmocka_unit_test(a_name_that_was_read_is_not_asked_for_again),
        cmocka_unit_test(each_token_is_new_and_opens_what_lies_ready_for_it),
        cmocka_unit_test(neighbouring_ids_carry_over),
        cmocka_unit_test(what_was_kept_of_a_message_is_plain_and_gets_the_time_of_its_id),
        cmocka_unit_test(what_was_kept_of_a_message_is_the_callers_again_at_once),
        cmocka_unit_test(a_page_waits_for_ever_unless_its_call_says_otherwise),
        cmocka_unit_test(who_is_watched_is_asked_for_now_and_then_and_told_when_it_changes),
        cmocka_unit_test(the_newest_that_was_delivered_is_told_until_a_node_has_heard_it),
        cmocka_unit_test(a_page_that_is_not_opened_comes_again_and_its_events_may_be_changed),
        cmocka_unit_test(a_direct_conversation_is_made_whatever_was_in_memory),
        cmocka_unit_test(marks_of_many_conversations_leave_in_one_request_at_a_time),
        cmocka_unit_test(all_messages_that_did_not_come_along_are_asked_for),
        cmocka_unit_test(a_session_keeps_its_place_in_a_channel_and_rests_when_all_is_told),
        cmocka_unit_test(a_session_has_the_time_at_which_it_was_opened),

    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_library_guard() + test_library_inside();
}
