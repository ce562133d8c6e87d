/* Part of test_library_calls: what no answer shows: secrets that are wiped, the timer, and what the
 * library's other parts ask of a call. */
#include <sys/mman.h>
#include <sys/timerfd.h>

#include "client/runtime/library.h"
#include "client/calls/places.h"
#include "client/calls/seen.h"
#include "client/calls/watched.h"
#include "tests/unit/support/trust_cast.h"

#include "tests/unit/client/support/library_canned.h"

#define WRAP(type, name, parameters)                                                               \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters

/* What the test's thread has wiped while it looked, one behind the other. */
static _Thread_local bool is_looking;
static uint8_t wiped[256 * KIB];
static size_t wiped_bytes;

WRAP(void, sodium_memzero, (void *bytes, size_t size))
{
    if (is_looking && size > 0) {
        assert_true(size <= sizeof(wiped) - wiped_bytes);
        memcpy(wiped + wiped_bytes, bytes, size);
        wiped_bytes += size;
    }
    __real_sodium_memzero(bytes, size);
}

#define LOOKING(call) (wiped_bytes = 0, is_looking = true, (call), is_looking = false)

/* Who parses or makes an identity has a copy of its own. */
static size_t copies_wiped(const void *secret, size_t size)
{
    size_t count = 0;
    for (size_t at = 0; at + size <= wiped_bytes; at++) {
        count += memcmp(wiped + at, secret, size) == 0;
    }
    return count;
}

static void no_copy_of_a_key_stays_on_the_stack(void **state)
{
    (void)state;
    char secret[COLUMBA_IDENTITY_SECRET_BYTES], public[COLUMBA_IDENTITY_PUBLIC_BYTES], path[32];
    char issuer[IDENTITY_FILE_MAX_BYTES], text[IDENTITY_FILE_MAX_BYTES];
    const char *digits = secret + strlen("key ");
    const struct identity cluster = trust_cluster(1);
    uint8_t key[COLUMBA_KEY_BYTES];
    LOOKING(columba_identity_key(secret, public));
    assert_int_equal(sodium_hex2bin(key, sizeof(key), digits, 64, NULL, NULL, NULL), 0);
    assert_true(copies_wiped(digits, 64) >= 1 && copies_wiped(key, sizeof(key)) >= 2);
    identity_format(&cluster, "", issuer);
    LOOKING(columba_identity_certify(
        &OF(columba_identity_wish, .issuer = issuer, .user = "ada", .public_key = public), text));
    assert_true(copies_wiped(&cluster.signing, sizeof(cluster.signing)) >= 2);

    struct columba_options *options = columba_options_create();
    const int file = memfd_create("key", 0);
    dprintf(file, "%s", digits);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", file);
    LOOKING(columba_options_set_key_file(options, path));
    assert_true(copies_wiped(digits, 64) >= 1 && copies_wiped(key, sizeof(key)) >= 1);
    close(file);
    LOOKING(columba_options_set_identity(options, strcat(text, secret)));
    assert_true(copies_wiped(&options->identity->pair, sizeof(struct noise_pair)) >= 2);
    options->identity->has_key = false;
    LOOKING(client = columba_client_create(options, NULL));
    assert_true(copies_wiped(client->identity->pair.secret, NOISE_KEY_BYTES) >= 2);
    columba_client_destroy(client);
    columba_options_destroy(options);
}

static void nor_does_one_of_a_token_or_of_what_lies_ready_for_it(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    char issuer[IDENTITY_FILE_MAX_BYTES], laid[sizeof(issuer)] = "",
                                          problem[IDENTITY_PROBLEM_BYTES];
    struct identity token, ada;
    struct columba_future *future;
    identity_format(&cluster, "", issuer);
    client = client_to(1, NULL);
    LOOKING(future = columba_token(client, &OF(columba_token_wish, .issuer = issuer, .user = "ada"),
                                   NULL));
    assert_int_equal(enrolment_parse(slice_of_text(future->secret), &token, problem), COLUMBA_OK);
    assert_true(enrolment_open(&token, future->first.request.message.register_change.value,
                               (uint8_t *)laid));
    assert_int_equal(identity_parse(slice_of_text(laid), &ada, problem), COLUMBA_OK);
    assert_true(copies_wiped(future->secret, strlen(future->secret)) >= 1 &&
                copies_wiped(laid, strlen(laid)) >= 1);
    assert_true(copies_wiped(&token.pair, sizeof(token.pair)) >= 1 &&
                copies_wiped(ada.pair.secret, NOISE_KEY_BYTES) >= 3);
    assert_true(copies_wiped(&cluster.signing, sizeof(cluster.signing)) >= 2);
    columba_future_destroy(future);
    columba_client_destroy(client);
}

static _Thread_local enum { ALL_WELL, NO_PAGE, NO_ADVICE } kernel;

WRAP(void *, mmap, (void *at, size_t size, int access, int flags, int file, off_t offset))
{
    return kernel == NO_PAGE ? MAP_FAILED : __real_mmap(at, size, access, flags, file, offset);
}

WRAP(int, madvise, (void *at, size_t size, int advice))
{
    return kernel == NO_ADVICE ? -1 : __real_madvise(at, size, advice);
}

static void no_client_is_made_that_could_not_tell_a_child_from_its_parent(void **state)
{
    (void)state;
    struct columba_options *options = columba_options_create();
    struct columba_error_info error;
    for (kernel = NO_ADVICE; kernel != ALL_WELL; kernel--) {
        assert_true(columba_client_create(options, &error) == NULL &&
                    error.code == COLUMBA_ERROR_NO_MEMORY);
    }
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    *client->owner = 0; /* as in a child */
    ends(columba_connect(client, NULL), COLUMBA_ERROR_INVALID, "create a new client after fork");
    columba_client_destroy(client);
}

static unsigned rings;

static void ring_count(struct alarm *alarm)
{
    (void)alarm;
    rings++;
}

static void timer_is_due_at(uint64_t due_ms)
{
    struct itimerspec left;
    const uint64_t before_ms = library_monotonic_ms();
    assert_int_equal(timerfd_gettime(client->poller.timer_fd, &left), 0);
    assert_in_range(due_ms -
                        (uint64_t)(left.it_value.tv_sec * 1000 + left.it_value.tv_nsec / 1000000),
                    before_ms, library_monotonic_ms() + 1);
}

static void the_timer_is_set_to_the_millisecond_of_what_is_next_and_rests_after_the_last(
    void **state)
{
    (void)state;
    struct alarm alarms[3];
    client = client_to(1, NULL);
    for (unsigned i = 0; i < 3; i++) {
        alarm_init(&alarms[i], ring_count);
        alarm_set(client, &alarms[i], i == 1 ? 600000 : 900500);
        timer_is_due_at(alarms[i > 0].due_ms);
    }
    for (unsigned i = 0; i < 3; i++) {
        alarm_set(client, &alarms[i], 0);
        assert_int_equal(
            poll(&(struct pollfd){.fd = client->poller.timer_fd, .events = POLLIN}, 1, 60000), 1);
        columba_dispatch(client, 0);
        assert_true(rings == i + 1 &&
                    poll(&(struct pollfd){.fd = columba_fd(client), .events = POLLIN}, 1, 0) == 0);
        if (i < 2) {
            timer_is_due_at(alarms[i + 1].due_ms);
        }
    }
    columba_client_destroy(client);
}

static void what_devices_have_sealed_leaves_as_it_is_under_the_id_that_was_given(void **state)
{
    (void)state;
    const struct columba_id change = columba_message_id_make(6000, 0, "alice");
    const struct columba_message_react react = {.from = "alice",
                                                .conversation = "garden",
                                                .message = columba_message_id_make(5000, 0, "bob"),
                                                .change = &change};
    const struct slice sealed = slice_of_text(letters(REACTION_MARK_MAX_BYTES));
    const struct slice fitting = slice_of(sealed.data, sealed.size - 1);
    begin(FAKE_WELL, key_one);
    answer_with(MESSAGE_CHANGE, (struct message){.type = MESSAGE_STATUS});
    ends(react_sealed(NULL, &react, fitting, NULL), COLUMBA_ERROR_INVALID, "client is NULL");
    ends(react_sealed(client, &react, sealed, NULL), COLUMBA_ERROR_TOO_LARGE, "the reaction has");
    ends(react_sealed(client, &react, fitting,
                      &OF(columba_call, .consistency = COLUMBA_CONSISTENCY_ALL)),
         COLUMBA_ERROR_OK, "");
    const struct message_change asked = last_asked(MESSAGE_CHANGE).change;
    assert_true(asked.consistency == COLUMBA_CONSISTENCY_ALL &&
                asked.content.data[0] == MARK_SEALED &&
                slice_equal(slice_of(asked.content.data + 1, asked.content.size - 1), fitting));
    assert_memory_equal(&asked.change, &change, ID_BYTES);
    struct columba_future *future = call_begin(client, NULL, call_done_plain);
    assert_false(send_seal(future, &asked.conversation, &asked.message, slice_of_text("?"),
                           &(struct slice){0}));
    ends(future, COLUMBA_ERROR_CORRUPT, "the saved message is malformed");
    future = call_begin(client, NULL, call_done_plain);
    assert_false(
        send_plain(future, &OF(columba_message_send, .from = "alice"), &(struct slice){0}));
    ends(future, COLUMBA_ERROR_INVALID, "the name of the conversation");
    end();
}

static unsigned heard;

static void left_count(struct columba_future *future)
{
    heard += !future->is_done;
}

static void who_minds_a_call_hears_once_that_it_is_over_and_nothing_of_the_next(void **state)
{
    (void)state;
    client = client_to(1, NULL);
    heard = 0;
    for (unsigned i = 0; i < 3; i++) {
        struct columba_future *future = call_begin(client, NULL, call_done_plain);
        assert_true(future->left == NULL && future->state == NULL && future->retention_s == 0 &&
                    future->first.index == 0);
        future->left = left_count;
        future->state = &heard;
        future->retention_s = future->first.index = 1;
        future->result_kind = RESULT_ROWS;
        assert_null(columba_future_rows(future));
        if (i == 1) {
            future_refuse(future, ERR_IO, "%s", letters(COLUMBA_ERROR_TEXT_BYTES));
            assert_true(strlen(future->error.text) == COLUMBA_ERROR_TEXT_BYTES - 1 &&
                        !columba_future_rows(future));
            future->first.request =
                (struct client_request){.node = CLIENT_NODE_ANY, .wait_for_connection = true};
            call_submit(future, &future->first);
            assert_true(client_in_flight(client->core) == 0 && client->call_bytes == 0);
        }
        columba_future_destroy(future);
        assert_int_equal(heard, i + 1);
    }
    columba_client_destroy(client);
}

static void a_call_that_has_its_room_keeps_it_for_its_later_steps(void **state)
{
    (void)state;
    begin_unconnected(FAKE_WELL, NULL);
    struct columba_future *future = send_text("hello");
    const size_t bytes = client->call_bytes;
    assert_true(bytes > future->arena.used_bytes);
    client->call_bytes = CALL_BYTES_MAX - bytes;
    struct columba_future *last = send_text("hello");
    ends(columba_connect(client, NULL), COLUMBA_ERROR_OVERLOADED, "64 MiB of calls");
    ends(future, COLUMBA_ERROR_OK, "");
    ends(last, COLUMBA_ERROR_OK, "");
    assert_int_equal(client->call_bytes, CALL_BYTES_MAX - 2 * bytes);
    end();
}

static void opener_hear(struct session_opener *opener)
{
    (void)opener;
    heard++;
}

static void events_that_are_dropped_or_added_leave_the_others_their_rows(void **state)
{
    (void)state;
    static const struct message_position position = {.incarnation = 1};
    struct message_sync_event events[6];
    struct message_history_row rows[6], row;
    struct session_opener opener = {
        .open = opener_hear, .taken = opener_hear, .closed = opener_hear};
    for (uint32_t i = 0; i < 6; i++) { /* the first is gone */
        rows[i] = (struct message_history_row){
            .message = id_from(columba_message_id_make(i, 0, "bob")), .lifetime_s = i};
        events[i] = OF(message_sync_event, HAPPENED_MESSAGE, true,
                       id_from(columba_conversation_id("garden")), rows[i].message,
                       .row = i > 0 ? i + 1 : 0);
    }
    begin(FAKE_WELL, NULL);
    name_cache_put(client, &events->conversation, slice_of_text("garden"));
    answer_with(MESSAGE_SYNC, (struct message){.type = MESSAGE_SYNC_EVENTS,
                                               .sync_events = {&position, 1, events, 6,
                                                               .rows = rows, .row_count = 6}});
    struct columba_session *session = columba_session_open(
        client, &OF(columba_session_new, .user = "alice", .device = "phone"), NULL);
    session_open_by(session, &opener);
    for (unsigned round = 0; round < 3; round++) {
        struct columba_future *future = columba_session_next(session, NULL);
        while (opener.page == NULL && !columba_future_is_done(future)) {
            columba_dispatch(client, -1);
        }
        assert_null(columba_future_session(future));
        session_event_drop(&opener, 3);
        session_event_drop(&opener, 1);
        for (uint64_t i = 3; i < 47; i++) {
            assert_true(
                session_event_add(&opener, &OF(columba_session_event, .at_ms = i,
                                               .by = call_copy(future, slice_of_text("eve")))));
        }
        size_t count;
        const struct columba_session_event *shown = session_events(&opener, &count);
        for (size_t i = 0; i < 47; i++) {
            assert_true(count == 47 && session_row(future, &shown[i], &row) == (i < 3) &&
                        session_row_origin(future, &shown[i]) == ROW_OF_NODES);
            assert_true(i < 3 ? row.lifetime_s == 1 + 2 * i &&
                                    memcmp(&row.message, &shown[i].message.id, ID_BYTES) == 0
                              : shown[i].at_ms == i && strcmp(shown[i].by, "eve") == 0);
        }
        future->arena.cap_bytes = future->arena.used_bytes;
        if (round == 2) {
            session_opened(&opener);
        } else {
            assert_false(round == 0 ? session_event_add(&opener, shown)
                                    : session_row_set(future, shown, ROW_OPENED, &row));
        }
        future->arena.cap_bytes = FUTURE_ARENA_MAX_BYTES;
        ends(future, round == 2 ? COLUMBA_ERROR_OK : COLUMBA_ERROR_NO_MEMORY, "");
    }
    /* It hears that the page was taken, and that the session is closed only if it is. */
    for (unsigned is_closed = 0; is_closed < 2; is_closed++) {
        fake_refuse(node, (struct message_status){.error = ERR_IO});
        node->fault = is_closed ? FAKE_WELL : FAKE_REFUSES;
        heard = 0;
        ends(columba_session_close(session, NULL), is_closed ? COLUMBA_ERROR_OK : COLUMBA_ERROR_IO,
             "");
        assert_int_equal(heard, 1 + is_closed);
    }
    columba_session_destroy(session);
    end();
}

static void of_two_clients_sessions_in_one_millisecond_chance_makes_one_the_later(void **state)
{
    (void)state;
    uint64_t bits = 0;
    begin(FAKE_WELL, NULL);
    for (unsigned i = 0; i < 64; i++) {
        client->last_session = 0;
        columba_session_destroy(columba_session_open(
            client, &OF(columba_session_new, .user = "alice", .device = "phone"), NULL));
        bits |= client->last_session;
    }
    assert_int_equal(bits & UINT16_MAX, UINT16_MAX);
    end();
}

static void events_differ_by_any_byte_and_one_that_is_known_takes_no_more_room(void **state)
{
    (void)state;
    struct seen seen;
    assert_true(sodium_init() >= 0 && seen_init(&seen));
    for (uint32_t i = 0; i < 2 * ID_BYTES + 2; i++) {
        struct message_sync_event event = {.kind = i == 2 * ID_BYTES};
        (i < ID_BYTES ? &event.conversation : &event.message)->bytes[i % ID_BYTES] =
            i < 2 * ID_BYTES;
        assert_false(seen_has(&seen, &event));
        seen_add(&seen, &event);
        seen_add(&seen, &event);
        assert_int_equal(seen.sets[0].count, i + 1);
    }
    seen_clear(&seen);
    const struct id last = call_id_beside((struct id){{1}}, -1), again = call_id_beside(last, 1);
    assert_true(last.bytes[0] == 0 && last.bytes[1] == 0xff && id_equal(&again, &(struct id){{1}}));
}

static void a_page_larger_than_all_reads_of_one_turn_comes_whole(void **state)
{
    (void)state;
    const struct columba_message_send send = {
        .from = "alice", .to = "garden", .body = letters(65000), .body_bytes = 65000};
    begin(FAKE_WELL, NULL);
    for (unsigned i = 0; i < 12; i++) {
        columba_future_destroy(done(columba_send(client, &send, NULL)));
    }
    struct columba_future *future = done(read_garden());
    assert_string_equal(columba_future_history(future)->messages[11].body, send.body);
    assert_int_equal(client->connections_made, 1);
    columba_future_destroy(future);
    end();
}

/* From now on the call gets so many bytes more. True: they were enough. */
static bool ends_with_room(struct columba_future *future, size_t bytes)
{
    future->arena.cap_bytes = future->arena.used_bytes + bytes;
    const bool is_done = columba_future_wait(future) == COLUMBA_ERROR_OK;
    const struct columba_inbox_page *page = columba_future_inbox(future);
    for (size_t i = 0; page != NULL && i < page->count; i++) {
        assert_string_equal(page->entries[i].title, "garden");
    }
    future->arena.cap_bytes = FUTURE_ARENA_MAX_BYTES;
    ends(future, is_done ? COLUMBA_ERROR_OK : COLUMBA_ERROR_NO_MEMORY, "");
    assert_int_equal(client_in_flight(client->core), 0);
    return is_done;
}

static void a_call_that_runs_out_of_memory_between_two_requests_asks_no_more(void **state)
{
    (void)state;
    const struct id garden = id_from(columba_conversation_id("garden"));
    const struct message_inbox_row rows[] = {{garden, .last = {{2}}}, {garden, .last = {{1}}}};
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_WIDE_CLEAR,
                (struct message){.type = MESSAGE_WIDE_PAGE,
                                 .wide_page = {.more = true, .next = slice_of_text("a")}});
    assert_false(ends_with_room(
        columba_row_delete_range(client, &OF(columba_row_range, .table = "t", "p", 1), NULL), 0));
    assert_int_equal(node->asked[MESSAGE_WIDE_CLEAR], 1);
    name_cache_put(client, &garden, slice_of_text("garden"));
    answer_with(MESSAGE_INBOX_READ,
                (struct message){.type = MESSAGE_INBOX, .inbox = {rows, .row_count = 2}});
    size_t bytes = 2 * (sizeof(struct part) + sizeof(struct columba_inbox_entry));
    while (!ends_with_room(columba_inbox(client, &OF(columba_inbox_read, .user = "alice"), NULL),
                           bytes)) {
        bytes += 8;
    }
    end();
}

static void marks_that_no_client_could_have_made_are_not_opened(void **state)
{
    (void)state;
    static uint8_t marks[16 * KIB], content[64];
    const struct content said = {.type = COLUMBA_TYPE_TEXT, .sender = slice_of_text("alice")};
    const struct slice key = slice_of_text(letters(5000));
    struct writer writer = writer_of(marks, sizeof(marks));
    struct columba_message shown;
    mark_write(
        &(struct mark){MARK_REACTION, true, slice_of(key.data, ID_BYTES), slice_of(key.data, 99)},
        &writer);
    mark_write(&(struct mark){MARK_COLUMN, true, key, slice_of(key.data, 99)}, &writer);
    content_encode(&said, content);
    const struct message_history_row row = {id_from(columba_message_id_make(1, 0, "alice")),
                                            slice_of(content, content_size(&said)),
                                            .marks = writer_done(&writer)};
    client = client_to(1, key_one);
    struct columba_future *future = call_begin(client, NULL, call_done_plain);
    assert_true(call_message_fill(future, &row.message, &row, &shown) && shown.reaction_count == 1);
    assert_true(shown.reactions->problem == COLUMBA_ERROR_WRONG_KEY &&
                (shown.column_count == 1 && shown.columns->problem == COLUMBA_ERROR_WRONG_KEY));
    call_message_vouch(&shown, false);
    assert_false(shown.reactions->is_encrypted || shown.is_encrypted);
    columba_future_destroy(future);
    columba_client_destroy(client);
}

static void who_is_watched_is_news_on_coming_and_on_going_each_by_themselves(void **state)
{
    (void)state;
    static struct watched watched;
    assert_int_equal(watched_add(&watched, "ann") | watched_add(&watched, "bob"), COLUMBA_ERROR_OK);
    assert_true(watched_user_is_due(&watched.users[0], 1)); /* on a machine that has just started */
    for (unsigned turn = 0; turn < 6; turn++) {
        for (unsigned i = 0; i < 2; i++) {
            watched_user_hear(&watched.users[i],
                              &(struct message_presence){(turn >> i) % 2, 9 - turn});
            assert_true(watched_user_is_news(&watched.users[i]) == (i == 0 || turn % 2 == 0) &&
                        watched.users[i].seen_ms == 9 - turn);
        }
        watched_told(&watched);
    }
    assert_int_equal(watched_remove(&watched, "bob"), COLUMBA_ERROR_OK);
    assert_int_equal(watched_add(&watched, "cid"), COLUMBA_ERROR_OK);
    assert_false(watched.users[1].is_known || watched.users[1].is_told);
    watched_clear(&watched);
}

static void the_fullest_cursor_is_read_back_by_its_owner_and_a_longer_one_is_none(void **state)
{
    (void)state;
    static struct places places = {.count = POSITIONS_MAX}, read;
    const size_t size = places_size(&places),
                 one = size - places_size(&(struct places){.count = POSITIONS_MAX - 1});
    const struct id user = {{1, [15] = 3}},
                    owner = places_owner(&user, &(struct id){{2, [15] = 1}});
    uint8_t *bytes = calloc(1, size + one);
    places.positions[POSITIONS_MAX - 1].sequence = 7;
    places_encode(&places, owner, bytes);
    assert_true(id_equal(&owner, &(struct id){{3, [15] = 2}})); /* cursors outlast versions */
    assert_true(!places_decode(slice_of(bytes, size + one), owner, &read) && read.count == 0);
    assert_true(places_decode(slice_of(bytes, size), owner, &read) &&
                read.positions[POSITIONS_MAX - 1].sequence == 7);
    free(bytes);
}

static void a_first_message_to_a_user_is_the_same_one_when_its_conversation_is_there(void **state)
{
    (void)state;
    const struct columba_message_send send = {
        .from = "alice", .to_user = "bob", .body = "hi", .body_bytes = 2};
    struct content content;
    begin_unconnected(FAKE_WELL, NULL);
    node->script = for_alice_alone;
    const uint64_t began_ms = fake_unix_ms(), wall_ms = library_wall_ms();
    assert_in_range(wall_ms, began_ms, fake_unix_ms());
    struct columba_future *future = done(
        columba_send(client, &send, &OF(columba_call, .consistency = COLUMBA_CONSISTENCY_ALL)));
    const struct message_send again = last_asked(MESSAGE_SEND).send;
    assert_true(node->asked[MESSAGE_SEND] == 2 && again.consistency == COLUMBA_CONSISTENCY_ALL);
    assert_true(content_decode(again.content, &content) == COLUMBA_OK &&
                slice_equal(content.body, slice_of_text("hi")));
    assert_memory_equal(&again.message, &future->message, ID_BYTES);
    columba_future_destroy(future);
    end();
}

/* Else each would be greeted with the key of the other. */
static void nodes_are_remembered_by_host_and_port_and_a_fresh_key_is_wiped(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1),
                          ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    static const char *const hosts[] = {"127.0.0.1", "127.0.0.1", "127.0.0.2", "127.0.0.1"};
    client = client_to(1, NULL);
    client->identity = identity_copy(&ada);
    for (uint32_t i = 0; i < 4; i++) {
        socket_open(client, 20 * i, slice_of_text(hosts[i]), i == 3 ? 2 : 1);
        assert_int_equal(id_equal(&client->sockets[20 * i]->called, &client->sockets[0]->called),
                         i < 2);
    }
    struct socket *socket = client->sockets[0];
    struct noise_pair fresh;
    assert_true(socket_channel_make(client, socket));
    LOOKING(socket_channel_begin(client, socket));
    assert_true(wiped_bytes >= NOISE_KEY_BYTES);
    noise_pair_init(&fresh, wiped + wiped_bytes - NOISE_KEY_BYTES);
    assert_non_null(
        memmem(socket->sealed_out.data, socket->sealed_out.end, fresh.public, NOISE_KEY_BYTES));
    columba_client_destroy(client);
}

int test_library_inside(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_copy_of_a_key_stays_on_the_stack),
        cmocka_unit_test(nor_does_one_of_a_token_or_of_what_lies_ready_for_it),
        cmocka_unit_test(no_client_is_made_that_could_not_tell_a_child_from_its_parent),
        cmocka_unit_test(
            the_timer_is_set_to_the_millisecond_of_what_is_next_and_rests_after_the_last),
        cmocka_unit_test(what_devices_have_sealed_leaves_as_it_is_under_the_id_that_was_given),
        cmocka_unit_test(who_minds_a_call_hears_once_that_it_is_over_and_nothing_of_the_next),
        cmocka_unit_test(a_call_that_has_its_room_keeps_it_for_its_later_steps),
        cmocka_unit_test(events_that_are_dropped_or_added_leave_the_others_their_rows),
        cmocka_unit_test(of_two_clients_sessions_in_one_millisecond_chance_makes_one_the_later),
        cmocka_unit_test(events_differ_by_any_byte_and_one_that_is_known_takes_no_more_room),
        cmocka_unit_test(a_page_larger_than_all_reads_of_one_turn_comes_whole),
        cmocka_unit_test(a_call_that_runs_out_of_memory_between_two_requests_asks_no_more),
        cmocka_unit_test(marks_that_no_client_could_have_made_are_not_opened),
        cmocka_unit_test(who_is_watched_is_news_on_coming_and_on_going_each_by_themselves),
        cmocka_unit_test(the_fullest_cursor_is_read_back_by_its_owner_and_a_longer_one_is_none),
        cmocka_unit_test(a_first_message_to_a_user_is_the_same_one_when_its_conversation_is_there),
        cmocka_unit_test(nodes_are_remembered_by_host_and_port_and_a_fresh_key_is_wiped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
