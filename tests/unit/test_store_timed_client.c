/* Part of test_store_timed: the client alone, where each allocation, descriptor and moment is the
 * test's. */
#include "store_timed_world.h"

#include "base/hlc.h"
#include "client/delivered.h"
#include "client/seen.h"
#include "client/socket.h"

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
    assert_true(alarm_watch(client, &alarms[0], world.held[0]) &&
                alarm_watch(client, &alarms[2], world.held[1]));
    ground.descriptors_left = 1;
    assert_false(alarm_watch(client, &alarms[0], world.held[0]));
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
        node->has_gap = node->has_unfollowed = i != 1;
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
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
