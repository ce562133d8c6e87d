/* Part of test_store_timed: the client alone, where each allocation, descriptor and moment is the
 * test's. */
#include "store_timed_world.h"

#include <ares.h>

#include "base/hlc.h"
#include "client/calls/delivered.h"
#include "client/calls/seen.h"
#include "client/runtime/socket.h"
#include "proto/act.h"
#include "tests/unit/support/trust_cast.h"

static const struct columba_call patient = {.timeout_ms = MINUTE};

static struct columba_future *waited(struct columba_future *future)
{
    const uint64_t end_ms = ground.now_ms + MINUTE;
    for (settle(); !columba_future_is_done(future); pass(next_due_ms() - ground.now_ms)) {
        assert_true(ground.now_ms < end_ms);
    }
    return future;
}

#define ENDS(future, code) assert_int_equal(finish(waited(future)), COLUMBA_ERROR_##code)

/* ---- connections ---- */

static void client_reaches_its_node(unsigned *left, enum columba_error_code code)
{
    struct columba_options *options = columba_options_create();
    OK(columba_options_set_key(options, key_two) | columba_options_set_key(options, key_one));
    assert_int_equal(columba_options_set_contacts(options, ","), COLUMBA_ERROR_INVALID);
    struct columba_client *kept = client;
    WITH_EACH_FAILING(*left)
    {
        struct columba_error_info error;
        client = columba_client_create(options, &error);
        assert_int_equal(error.code, client != NULL ? COLUMBA_ERROR_OK : code);
        if (client != NULL) {
            const uint64_t began_ms = ground.now_ms;
            struct columba_future *ping = waited(columba_ping(client, NULL, &patient));
            const bool is_refused = ping == NULL || ping->error.code == code ||
                                    ping->error.code == COLUMBA_ERROR_OVERLOADED;
            assert_true(finish(ping) == COLUMBA_ERROR_OK ||
                        (is_refused && ground.now_ms == began_ms));
            /* Only a frame that found no room is waited for. */
            assert_true(ground.now_ms < began_ms + SECOND || client->connections_made == 2);
        }
        columba_client_destroy(client);
    }
    client = kept;
    columba_options_destroy(options);
}

static void a_node_is_reached_whichever_allocation_or_descriptor_fails_on_the_way(void **state)
{
    (void)state;
    client_reaches_its_node(&ground.allocations_left, COLUMBA_ERROR_NO_MEMORY);
    client_reaches_its_node(&ground.descriptors_left, COLUMBA_ERROR_IO);
}

static unsigned logged[2]; /* that it is connected; warnings */

static void log_count(enum columba_log_level level, const char *text, void *user)
{
    (void)user;
    const bool is_up = strcmp(text, "127.0.0.1:1: connected") == 0;
    assert_int_equal(level, is_up ? COLUMBA_LOG_INFO : COLUMBA_LOG_WARNING);
    logged[!is_up]++;
}

static void of_news_of_nodes_that_nobody_takes_the_latest_are_kept(void **state)
{
    (void)state;
    struct columba_event event;
    unsigned count = 0;
    client->log = log_count;
    memset(logged, 0, sizeof(logged));
    ENDS(columba_connect(client, NULL), OK);
    for (unsigned i = 0; i < NODE_EVENTS_MAX; i++) {
        link_close(0);
        pass(100);
    }
    for (; columba_event_next(client, &event); count++) {
        assert_int_equal(event.type, count % 2 ? COLUMBA_EVENT_NODE_UP : COLUMBA_EVENT_NODE_DOWN);
    }
    assert_int_equal(count, NODE_EVENTS_MAX);
    assert_true(logged[0] == count + 1 && logged[1] == count &&
                client->connections_made == count + 1);
}

static void a_socket_that_cannot_be_made_or_watched_is_told_with_the_reason(void **state)
{
    (void)state;
    for (unsigned nth = 1; nth <= 2; nth++) {
        ground.descriptors_left = nth;
        struct columba_future *future = waited(columba_connect(client, NULL));
        assert_non_null(strstr(future->error.text, strerror(EMFILE)));
        columba_future_destroy(future);
        columba_client_destroy(client);
        client = hasty_client(NULL);
    }
}

static void a_call_takes_its_own_time_or_the_clients_and_then_holds_no_room(void **state)
{
    (void)state;
    ENDS(columba_connect(client, NULL), OK);
    world.held_type = MESSAGE_TYPING;
    for (uint32_t own_ms = 0; own_ms <= 70; own_ms += 70) {
        const uint64_t began_ms = ground.now_ms;
        ENDS(
            columba_typing(client, "alice", "garden", &(struct columba_call){.timeout_ms = own_ms}),
            TIMEOUT);
        assert_int_equal(ground.now_ms - began_ms, own_ms > 0 ? own_ms : 10);
    }
    /* Its second step has what the first has left. */
    world.held_type = MESSAGE_HISTORY_READ;
    struct columba_future *future = columba_mark_read(client, "alice", "garden", NULL, NULL);
    pass(7);
    arrive();
    assert_int_equal(future->first.request.timeout_ms, 3);
    assert_true(client->call_bytes == 0 && finish(future) == COLUMBA_ERROR_OK &&
                client->call_bytes == 0);
}

static struct alarm alarms[4];
static unsigned rung;

static void alarm_note(struct alarm *alarm)
{
    rung = 10 * rung + (unsigned)(alarm - alarms) + 1;
}

static void a_descriptor_hastens_the_alarms_that_watch_and_no_others(void **state)
{
    (void)state;
    memset(alarms, 1, sizeof(alarms));
    for (unsigned i = 0; i < COUNT(alarms); i++) {
        alarm_init(&alarms[i], alarm_note);
        alarm_set(client, &alarms[i], 40 - 10 * i);
    }
    assert_true(alarm_watch(client, &alarms[0], &(struct poller){.fd = world.held[0]}) &&
                alarm_watch(client, &alarms[2], &(struct poller){.fd = world.held[1]}));
    ground.descriptors_left = 1;
    assert_false(alarm_watch(client, &alarms[0], &(struct poller){.fd = world.held[0]}));
    assert_int_equal(write(world.held[0], "x", 1), 1);
    columba_dispatch(client, 0);
    assert_int_equal(rung, 13);
    assert_int_equal(read(world.held[1], (char[1]){0}, 1), 1);
    pass(29);
    assert_int_equal(rung, 134);
    pass(1);
    assert_int_equal(rung, 1342);
}

static void names_that_fall_on_one_place_take_turns_and_none_is_kept_without_memory(void **state)
{
    (void)state;
    const struct id ids[] = {{{[15] = 1}}, {{[15] = 2}}, {{[6] = 0xff, 0xff}}};
    for (size_t i = 0; i < COUNT(ids); i++) {
        name_cache_put(client, &ids[i], slice_of_text(""));
        WITH_EACH_FAILING(ground.allocations_left)
        {
            assert_null(name_cache_find(client, &ids[i]));
            name_cache_put(client, &ids[i], slice_of("name of", 4));
        }
        assert_string_equal(name_cache_find(client, &ids[i]), "name");
    }
    assert_null(name_cache_find(client, &ids[0]));
}

/* ---- sessions ---- */

static struct columba_session *session_opens(void)
{
    return columba_session_open(
        client, &(struct columba_session_new){.user = "alice", .device = "phone"}, NULL);
}

static size_t events_in_next(struct columba_session *session)
{
    struct columba_future *future = waited(columba_session_next(session, NULL));
    const size_t count = columba_future_session(future)->count;
    columba_future_destroy(future);
    return count;
}

static void a_session_that_stays_displaced_is_told_so_once_clocks_cannot_be_the_reason(void **state)
{
    (void)state;
    struct columba_session *session = session_opens();
    const uint64_t began_ms = ground.now_ms;
    world.refusals[MESSAGE_SYNC].error = ERR_DISPLACED;
    ENDS(columba_session_next(session, NULL), DISPLACED);
    assert_in_range(ground.now_ms - began_ms, CLOCK_AHEAD_MAX_MS, CLOCK_AHEAD_MAX_MS + 250);
    assert_in_range(asked(MESSAGE_SYNC), 41, 42);

    /* One that was answered before is told at once, and so is its farewell. */
    world.refusals[MESSAGE_SYNC].error = COLUMBA_OK;
    columba_session_destroy(session);
    events_in_next(session = session_opens());
    world.refusals[MESSAGE_SYNC].error = ERR_DISPLACED;
    ENDS(columba_session_next(session, NULL), DISPLACED);
    ENDS(columba_session_close(session, NULL), DISPLACED);
    assert_int_equal(asked(MESSAGE_SYNC), 3);
    columba_session_destroy(session);
}

static void a_session_follows_the_one_before_unless_a_wrong_clock_has_numbered_that(void **state)
{
    (void)state;
    for (uint64_t over = 0; over < 2; over++) {
        const uint64_t before = client->last_session =
            hlc_of_unix_ms(ground.now_ms + CLOCK_AHEAD_MAX_MS + over);
        struct columba_session *session = session_opens();
        events_in_next(session);
        assert_true(over ? hlc_unix_ms(world.session) == ground.now_ms
                         : world.session == before + 1);
        columba_session_destroy(session);
    }
}

static void each_gap_is_told_but_too_many_channels_only_once(void **state)
{
    (void)state;
    struct columba_session *session = session_opens();
    for (unsigned i = 0; i < 3; i++) {
        node->has_unfollowed = node->has_gap = i != 1;
        assert_int_equal(events_in_next(session), i == 0 ? 2 : i - 1);
    }
    /* Neither two things about one message nor two equal signals are a repetition. */
    const struct id said = says("bob", "one");
    happens(HAPPENED_MARKER, "alice", &said);
    happens(HAPPENED_MARKER, "alice", &said);
    assert_int_equal(events_in_next(session), 2);
    happens(HAPPENED_READ, "bob", &said);
    happens(HAPPENED_READ, "bob", &said);
    assert_int_equal(events_in_next(session), 2);
    columba_session_destroy(session);
}

static bool nobody_is_online(struct fake_node *whose, const struct message *request,
                             struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_PRESENCE};
    return request->type == MESSAGE_PRESENCE_READ;
}

static void nothing_is_told_of_who_is_watched_until_a_node_has_said_it(void **state)
{
    (void)state;
    struct columba_session *session = session_opens();
    OK(columba_session_watch(session, "bob"));
    OK(columba_session_watch(session, "carol"));
    OK(columba_session_watch(session, "dan"));
    OK(columba_session_unwatch(session, "bob"));
    world.script = nobody_is_online;
    world.refusals[MESSAGE_PRESENCE_READ].error = ERR_NOT_ALLOWED;
    assert_int_equal(events_in_next(session), 0);
    world.refusals[MESSAGE_PRESENCE_READ].error = COLUMBA_OK;
    pass(15 * SECOND - 2);
    says("bob", "too soon");
    assert_int_equal(events_in_next(session), 1);
    says("bob", "now");
    assert_int_equal(events_in_next(session), 3);
    columba_session_destroy(session);
}

static void a_page_is_whole_after_the_answers_that_it_has_waited_for(void **state)
{
    (void)state;
    struct columba_session *session = session_opens();
    const struct id gone = written("garden", text_by("bob", "gone"));
    written("garden", text_by("bob", "edited"));
    bob_changes(&node->rows[0].message, CHANGE_EDIT,
                slice_of(node->rows[2].content, node->rows[2].size));
    bob_changes(&node->rows[0].message, CHANGE_REACTION, slice_of("\0x", 2));
    bob_changes(&gone, CHANGE_DELETION, slice_of(NULL, 0));
    struct columba_future *future = waited(columba_session_next(session, NULL));
    columba_session_destroy(session);
    columba_client_destroy(client);
    client = hasty_client(NULL);
    const struct columba_session_event *events = columba_future_session(future)->events;
    assert_string_equal(events[0].message.body, "edited");
    assert_string_equal(events[0].name, "garden");
    assert_string_equal(events[1].message.reactions->text, "x");
    assert_string_equal(events[1].by, "bob");
    assert_string_equal(events[2].message.from, "bob");
    assert_true(world.last[MESSAGE_CONVERSATION_GET].conversation_get.only_row);
    columba_future_destroy(future);
}

static unsigned marks_heard[DELIVERED_MARKS_MAX + 2];

static bool counts_marks(struct fake_node *whose, const struct message *request,
                         struct message *answer)
{
    (void)whose;
    (void)answer;
    for (uint32_t i = 0;
         request->type == MESSAGE_MARK_DELIVERED && i < request->mark_delivered.mark_count; i++) {
        marks_heard[bytes_get_u32_be(request->mark_delivered.marks[i].conversation.bytes)]++;
    }
    return false;
}

static void each_mark_is_heard_once_after_a_refusal_and_after_want_of_memory(void **state)
{
    (void)state;
    struct delivered delivered = {.client = client, .user = strdup("alice")};
    world.script = counts_marks;
    for (uint32_t i = 0; i < COUNT(marks_heard); i++) {
        struct id conversation = {{[15] = 1}};
        bytes_put_u32_be(conversation.bytes, i);
        delivered_give(&delivered, &conversation, &node->rows[0].message);
    }
    world.refusals[MESSAGE_MARK_DELIVERED].error = ERR_NOT_ALLOWED;
    delivered_confirm(&delivered);
    settle();
    world.refusals[MESSAGE_MARK_DELIVERED].error = COLUMBA_OK;
    WITH_EACH_FAILING(ground.allocations_left)
    {
        delivered_confirm(&delivered);
        settle();
    }
    for (size_t i = 0; i < COUNT(marks_heard); i++) {
        assert_int_equal(marks_heard[i], 1);
    }
    delivered_clear(&delivered);
}

static void without_memory_the_latest_events_are_still_known(void **state)
{
    (void)state;
    struct seen seen;
    struct message_sync_event event = {.kind = HAPPENED_MESSAGE}, before = event;
    assert_true(seen_init(&seen));
    for (uint32_t i = 0; i < SEEN_MIN + 100; i++, before = event) {
        bytes_put_u32_be(event.message.bytes, i);
        ground.allocations_left = i < 100;
        seen_add(&seen, &event);
        assert_true(seen_has(&seen, &event) && seen_has(&seen, &before));
    }
    WITH_EACH_FAILING(ground.allocations_left)
    {
        seen_rest(&seen);
        assert_true(seen_has(&seen, &event));
    }
    seen_clear(&seen);
}

/* ---- calls ---- */

static void a_page_of_sealed_edited_and_deleted_messages_is_whole_or_says_no_memory(void **state)
{
    (void)state;
    const struct columba_envelope all = {.mentions_everybody = true};
    columba_client_destroy(client);
    client = hasty_client(key_one);
    ENDS(send_text("old"), OK);
    const size_t own = memmem(node->rows[1].content, node->rows[1].size, "alice", 5) != NULL;
    const struct columba_message_edit edit = {.from = "alice",
                                              .conversation = "garden",
                                              .message = id_out(&node->rows[own].message),
                                              .body = "new",
                                              .body_bytes = 3,
                                              .envelope = &all};
    ENDS(columba_edit(client, &edit, NULL), OK);
    strcpy(node->rows[!own].deleted_sender, "eve"); /* it was bob's */
    WITH_EACH_FAILING(ground.allocations_left)
    {
        struct columba_future *future = waited(columba_history(
            client, &(struct columba_history_read){.conversation = "garden", .oldest_first = true},
            &patient));
        const struct columba_history_page *page = columba_future_history(future);
        if (page != NULL) {
            assert_string_equal(page->messages[own].body, "new");
            assert_int_equal(page->messages[!own].problem, COLUMBA_ERROR_MALFORMED);
        }
        assert_true(page != NULL || future == NULL ||
                    future->error.code == COLUMBA_ERROR_NO_MEMORY);
        columba_future_destroy(future);
    }
}

static void a_call_of_several_requests_ends_with_the_first_that_fails(void **state)
{
    (void)state;
    static const char *names[2 * ACT_SUBJECTS_MAX];
    const struct columba_id hello = id_out(&node->rows[0].message);
    const struct columba_conversation_new create = {
        .name = "yard", .members = names, .member_count = COUNT(names)};
    for (size_t i = 0; i < COUNT(names); i++) {
        names[i] = "bob";
    }
    ground.is_offline = true;
    ENDS(columba_conversation_create(client, &create, NULL), NO_NODE);
    ENDS(columba_admin(client, "node1", "info", NULL, 0, NULL), NO_NODE);
    ENDS(send_text("hello"), NO_NODE);
    ground.is_offline = false;
    world.refusals[MESSAGE_CONVERSATION_CREATE].error = ERR_NOT_ALLOWED;
    ENDS(columba_conversation_create(client, &create, &patient), NOT_ALLOWED);
    assert_int_equal(asked(MESSAGE_CONVERSATION_CREATE), 1);
    for (unsigned behind = 4; behind <= 5; behind++) { /* the last name, and to count them */
        ground.allocations_left = behind + COUNT(names);
        ENDS(columba_conversation_create(client, &create, NULL), NO_MEMORY);
    }
    world.refusals[MESSAGE_SEND].error = ERR_FORBIDDEN;
    ENDS(columba_send(client, &(struct columba_message_send){.from = "alice", .to_user = "bob"},
                      NULL),
         FORBIDDEN);
    assert_int_equal(asked(MESSAGE_CONVERSATION_CREATE), 0);

    const struct columba_history_read around = {
        .conversation = "garden", .around = &hello, .reader = "bob", .type = 3};
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_NOT_ALLOWED;
    ENDS(columba_history(client, &around, NULL), NOT_ALLOWED);
    const struct message_history_read *side = &world.last[MESSAGE_HISTORY_READ].history_read;
    assert_true(side->limit == 25 && side->type == 3 && !id_is_zero(&side->reader));
    columba_future_destroy(columba_history(client, &around, NULL));
    assert_true(client_in_flight(client->core) == 0 && client->call_bytes == 0);
}

static void an_import_tells_how_many_differ_and_an_inbox_asks_for_some_names_at_a_time(void **state)
{
    (void)state;
    const struct columba_import_message one = {.id = columba_message_id_make(5, 5, "bob"),
                                               .from = "bob"};
    node->differing = 1;
    struct columba_future *future = waited(columba_history_import(client, "garden", &one, 1, NULL));
    assert_int_equal(columba_future_differing(future), 1);
    columba_future_destroy(future);
    for (unsigned i = 0; i < NAME_LOOKUPS_MAX; i++) {
        listed((const char[]){(char)('0' + i), '\0'}, node->rows[0].message, 0);
    }
    world.held_type = MESSAGE_CONVERSATION_GET;
    future = columba_inbox(client, &(struct columba_inbox_read){.user = "alice"}, NULL);
    settle();
    assert_int_equal(asked(MESSAGE_CONVERSATION_GET), NAME_LOOKUPS_MAX);
    arrive();
    ENDS(future, OK);
}

/* Its answer is handed to the call: this node speaks to no client with an identity. */
static void what_lay_ready_for_a_token_is_taken_only_as_it_was_sealed(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1),
                          token = trust_somebody(&cluster, CERTIFICATE_TOKEN, "ada", 0);
    uint8_t sealed[3 + ENROLMENT_SEAL_BYTES];
    char text[ENROLMENT_TEXT_BYTES];
    struct columba_options *options = columba_options_create();
    enrolment_format(&token, text);
    enrolment_seal(&token, slice_of_text("ada"), sealed);
    OK(columba_options_set_identity(options, text) | columba_options_set_identity(options, text));
    columba_client_destroy(client);
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    const struct message answer = {
        .register_state = {.was_changed = true, .value = {sealed, sizeof(sealed)}}};
    static const enum columba_error_code codes[] = {COLUMBA_ERROR_OK, COLUMBA_ERROR_NO_MEMORY,
                                                    COLUMBA_ERROR_WRONG_KEY};
    for (size_t i = 0; i < COUNT(codes); i++) {
        struct columba_future *future = columba_token_use(client, NULL, NULL);
        columba_dispatch(client, 0);
        ground.allocations_left = i == 1;
        sealed[0] ^= i == 2;
        future->step(&future->first, &answer);
        const char *identity = columba_future_identity(future);
        assert_true(i == 0 ? strcmp(identity, "ada") == 0 : identity == NULL);
        assert_int_equal(finish(future), codes[i]);
    }
}

/* The node's side of a sealed connection: a handshake, then a frame that is none. True: the client
 * has read that. */
static bool sealed_talk_is_whole(const struct identity *its)
{
    static uint8_t in[CHANNEL_GREETING_MAX_BYTES], out[sizeof(in)];
    struct channel other;
    struct columba_event event;
    size_t size;
    channel_begin(&other, &(struct channel_setup){.identity = its, .fresh_secret = key_one}, NULL);
    for (unsigned turn = 0; turn < 4; turn++) {
        columba_dispatch(client, 0);
        const ssize_t got = recv(ground.links[0], in, sizeof(in), 0);
        if (got > 0 && !other.is_open) {
            assert_int_equal(
                channel_greet(&other, slice_of(in, channel_record_bytes(slice_of(in, (size_t)got))),
                              out, &size, NULL),
                CHANNEL_FINE);
            if (other.is_open) {
                size = channel_sealed_bytes(FRAME_HEADER_BYTES);
                channel_seal(&other,
                             slice_of(memset(in, 0, FRAME_HEADER_BYTES), FRAME_HEADER_BYTES), out);
            }
            fake_write(ground.links[0], out, size);
        }
    }
    const bool is_told = columba_event_next(client, &event);
    assert_true(is_told || ground.allocations_left == 0);
    return !is_told || strstr(event.text, error_text(ERR_NO_MEMORY)) == NULL;
}

static void a_sealed_connection_without_memory_ends_with_that_reason(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1),
                          its = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0),
                          ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    unsigned broken = 0;
    for (unsigned nth = 1; ground.allocations_left == 0; nth++) {
        columba_client_destroy(client);
        client = hasty_client(NULL);
        client->identity = identity_copy(&ada);
        columba_future_destroy(columba_connect(client, NULL));
        ground.allocations_left = nth;
        const bool is_whole = sealed_talk_is_whole(&its);
        assert_true(client->sockets[0] == NULL && (!is_whole || client->connections_made == 1));
        broken += !is_whole;
        link_close(0);
    }
    assert_true(broken >= 5); /* the memo, the channel, and three buffers */
}

static void of_look_ups_that_fail_only_those_are_told_whose_sockets_still_wait(void **state)
{
    (void)state;
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int mute = socket(AF_INET, SOCK_DGRAM, 0);
    char server[32];
    OK(bind(mute, (struct sockaddr *)&at, sizeof(at)) ||
       getsockname(mute, (struct sockaddr *)&at, &(socklen_t){sizeof(at)}));
    snprintf(server, sizeof(server), "127.0.0.1:%u", ntohs(at.sin_port));
    struct columba_options *options = columba_options_create();
    OK(columba_options_set_connections_per_node(options, 4) |
       columba_options_set_log(options, log_count, NULL));
    columba_client_destroy(client);
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    OK(ares_init_options(&client->resolver.channel,
                         &(struct ares_options){.lookups = (char[]){"b"}}, ARES_OPT_LOOKUPS) ||
       ares_set_servers_ports_csv(client->resolver.channel, server));
    logged[1] = 0;
    for (uint32_t number = 0; number < 4; number++) {
        ground.allocations_left = number == 3 ? 2 : 0; /* behind its socket */
        socket_open(client, number, slice_of_text("nodes.example.org."), 1);
        client->resolver.is_stale = true; /* which breaks off none that is under way */
    }
    assert_true(client->sockets[3] == NULL && logged[1] == 1);
    socket_close(client, 1);
    socket_close(client, 2);
    ares_destroy(client->resolver.channel);
    client->resolver.channel = NULL;
    assert_true(client->sockets[0] == NULL && logged[1] == 2);
    close(mute);
}

/* ---- more than one of each ---- */

static unsigned members_heard;

static bool hears_members_in_order(struct fake_node *whose, const struct message *request,
                                   struct message *answer)
{
    const struct message_conversation_create *create = &request->conversation_create;
    (void)whose;
    (void)answer;
    for (uint32_t i = 0; request->type == MESSAGE_CONVERSATION_CREATE && i < create->member_count;
         i++) {
        assert_int_equal(create->members[i].name.size, 1 + members_heard++ % 7);
    }
    return false;
}

static void each_member_of_a_large_conversation_is_named_once(void **state)
{
    (void)state;
    static const char *names[2 * ACT_SUBJECTS_MAX];
    for (size_t i = 0; i < COUNT(names); i++) {
        names[i] = &"abcdefg"[6 - i % 7];
    }
    world.script = hears_members_in_order;
    ENDS(columba_conversation_create(
             client,
             &(struct columba_conversation_new){
                 .name = "yard", .members = names, .member_count = COUNT(names)},
             NULL),
         OK);
    assert_int_equal(members_heard, COUNT(names));
}

static bool has_an_entry_for_each_message(struct fake_node *whose, const struct message *request,
                                          struct message *answer)
{
    static struct message_inbox_row rows[3];
    static struct message_history_row previews[COUNT(rows)];
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct fake_row *row = &whose->rows[COUNT(rows) - 1 - i];
        previews[i] = fake_history_row(row);
        rows[i] = (struct message_inbox_row){row->conversation, row->message,
                                             .draft = slice_of("\0abc", 2 + i)};
    }
    *answer = (struct message){.type = MESSAGE_INBOX,
                               .inbox = {rows, COUNT(rows), false, previews, COUNT(rows)}};
    return request->type == MESSAGE_INBOX_READ;
}

static void each_entry_has_its_own_draft_and_preview_and_that_all_its_marks(void **state)
{
    (void)state;
    static const char *const texts[] = {"hello", "two", "one", "more"};
    const struct columba_import_message old[] = {
        {.id = columba_message_id_make(1, 0, "bob"), .from = "bob", .body = "one", .body_bytes = 3},
        {.id = columba_message_id_make(2, 0, "eve"),
         .from = "eve",
         .body = "two",
         .body_bytes = 3}};
    columba_client_destroy(client);
    client = hasty_client(key_one);
    ENDS(columba_history_import(client, "yard", old, 2, NULL), OK);
    for (size_t i = 0; i < 2 + COUNT(texts); i++) {
        const struct slice name = slice_of_text(texts[i < 2 ? i : i - 2]);
        fake_mark(node->rows,
                  &(struct message_change){.kind = i < 2 ? CHANGE_REACTION : CHANGE_COLUMN,
                                           .actor = name,
                                           .key = name,
                                           .content = slice_of("\0abcdef", 2 + i)});
    }
    name_keep(slice_of_text("yard"));
    world.script = has_an_entry_for_each_message;
    struct columba_future *future = waited(columba_inbox(
        client, &(struct columba_inbox_read){.user = "alice", .with_previews = true}, NULL));
    const struct columba_inbox_entry *entries = columba_future_inbox(future)->entries;
    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(entries[i].preview->body, texts[i]);
        assert_int_equal(strlen(entries[i].draft), 1 + i);
    }
    struct columba_message marked = *entries[2].preview;
    assert_int_equal(marked.column_count, COUNT(texts));
    for (size_t i = 0; i < COUNT(texts); i++) {
        assert_string_equal(marked.columns[i].name, texts[i]);
        assert_true(marked.columns[i].value_bytes == 3 + i && !marked.columns[i].is_encrypted);
    }
    assert_false(marked.reactions[1].is_encrypted);
    call_message_vouch(&marked, true);
    assert_true(marked.reactions[0].is_encrypted && marked.reactions[1].is_encrypted);
    columba_future_destroy(future);
}

static void a_mistake_is_found_at_the_end_of_what_is_given(void **state)
{
    (void)state;
    const struct columba_row_column columns[] = {{.name = "b"}, {.name = "a"}, {.name = "b"}};
    ENDS(columba_row_put(client,
                         &(struct columba_row_write){0, "t", "p", 1, "r", 1, .columns = columns,
                                                     .column_count = 3},
                         NULL),
         INVALID);
    const struct {
        struct columba_call call;
        uint8_t more[8];
    } later = {{.size = sizeof(later)}, {[7] = 1}};
    ENDS(columba_connect(client, &later.call), INVALID);
}

static void only_a_command_keeps_to_the_first_contact_and_only_while_that_is_connected(void **state)
{
    (void)state;
    ENDS(columba_connect(client, NULL), OK);
    for (unsigned is_command = 0; is_command < 2; is_command++) {
        struct columba_future *future = is_command
                                            ? columba_admin(client, NULL, "info", NULL, 0, NULL)
                                            : columba_ping(client, NULL, NULL);
        assert_int_equal(future->first.request.node, CLIENT_NODE_ANY);
        columba_future_destroy(future);
        goes_offline();
    }
}

static void an_identity_that_lies_ready_has_no_end_unless_it_was_given_one(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    char issuer[IDENTITY_FILE_MAX_BYTES], laid[sizeof(issuer)] = "",
                                          problem[IDENTITY_PROBLEM_BYTES];
    struct identity token, ada;
    struct certificate shown;
    identity_format(&cluster, "", issuer);
    struct columba_future *future =
        columba_token(client, &(struct columba_token_wish){.issuer = issuer, .user = "ada"}, NULL);
    assert_true(columba_future_identity(future) == NULL &&
                columba_future_public_key(future) == NULL);
    OK(enrolment_parse(slice_of_text(columba_future_identity(waited(future))), &token, problem));
    columba_future_destroy(future);
    assert_true(
        enrolment_open(&token, slice_of(group_values->bytes, group_values->size), (uint8_t *)laid));
    OK(identity_parse(slice_of_text(laid), &ada, problem));
    assert_true(certificate_view(ada.credentials, &shown));
    assert_true(shown.expires_ms == 0 && shown.issued_ms == ground.now_ms);
}

int test_store_timed_client(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(a_node_is_reached_whichever_allocation_or_descriptor_fails_on_the_way),
        TIMED_TEST(of_news_of_nodes_that_nobody_takes_the_latest_are_kept),
        TIMED_TEST(a_socket_that_cannot_be_made_or_watched_is_told_with_the_reason),
        TIMED_TEST(a_call_takes_its_own_time_or_the_clients_and_then_holds_no_room),
        TIMED_TEST(a_descriptor_hastens_the_alarms_that_watch_and_no_others),
        TIMED_TEST(names_that_fall_on_one_place_take_turns_and_none_is_kept_without_memory),
        TIMED_TEST(a_session_that_stays_displaced_is_told_so_once_clocks_cannot_be_the_reason),
        TIMED_TEST(a_session_follows_the_one_before_unless_a_wrong_clock_has_numbered_that),
        TIMED_TEST(each_gap_is_told_but_too_many_channels_only_once),
        TIMED_TEST(nothing_is_told_of_who_is_watched_until_a_node_has_said_it),
        TIMED_TEST(a_page_is_whole_after_the_answers_that_it_has_waited_for),
        TIMED_TEST(each_mark_is_heard_once_after_a_refusal_and_after_want_of_memory),
        TIMED_TEST(without_memory_the_latest_events_are_still_known),
        TIMED_TEST(a_page_of_sealed_edited_and_deleted_messages_is_whole_or_says_no_memory),
        TIMED_TEST(a_call_of_several_requests_ends_with_the_first_that_fails),
        TIMED_TEST(an_import_tells_how_many_differ_and_an_inbox_asks_for_some_names_at_a_time),
        TIMED_TEST(what_lay_ready_for_a_token_is_taken_only_as_it_was_sealed),
        TIMED_TEST(a_sealed_connection_without_memory_ends_with_that_reason),
        TIMED_TEST(of_look_ups_that_fail_only_those_are_told_whose_sockets_still_wait),
        TIMED_TEST(each_member_of_a_large_conversation_is_named_once),
        TIMED_TEST(each_entry_has_its_own_draft_and_preview_and_that_all_its_marks),
        TIMED_TEST(a_mistake_is_found_at_the_end_of_what_is_given),
        TIMED_TEST(only_a_command_keeps_to_the_first_contact_and_only_while_that_is_connected),
        TIMED_TEST(an_identity_that_lies_ready_has_no_end_unless_it_was_given_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
