/* A device's session in the library: what a node tells it, often and in any shape, comes out once
 * and whole. */
#include "tests/unit/client/support/library_canned.h"

#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"

#define POSITION(number)                                                                           \
    .positions = (const struct message_position[]){{.incarnation = 1, .sequence = (number)}},      \
    .position_count = 1

static struct id garden;
static struct id messages[4];
static uint8_t contents[4][128];
static struct message_history_row rows[4];
static uint8_t record[128];
static struct columba_session *session;

static void messages_make(void)
{
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    garden = id_of_name(ID_CONVERSATION, slice_of_text("a garden"));
    for (uint32_t i = 0; i < 4; i++) {
        char text[16];
        snprintf(text, sizeof text, "text %u", i);
        const struct content content = {.type = CONTENT_TYPE_TEXT,
                                        .created_at_ms = 1700000000000u + i,
                                        .sender = slice_of_text("alice"),
                                        .body = slice_of_text(text)};
        messages[i] = message_id_make(1700000000000u + i, i, &alice);
        content_encode(&content, contents[i]);
        rows[i] = (struct message_history_row){
            .message = messages[i], .content = slice_of(contents[i], content_size(&content))};
    }
}

static struct message_sync_event told(uint32_t kind, uint32_t message, uint32_t row)
{
    return (struct message_sync_event){
        .kind = kind, .conversation = garden, .message = messages[message], .row = row};
}

/* What the device is told, an answer after the other; then nothing comes. */
static const struct message_sync_events *answers_left;
static uint32_t answers_count;
static _Atomic uint64_t confirmed;      /* the position that the last question sent */
static _Atomic uint32_t marks;          /* of delivered messages, that were told */
static _Atomic uint64_t session_number; /* of the session that asked last */
static _Atomic bool was_placed;         /* it says so */
static _Atomic uint64_t refused_up_to;  /* sessions with such numbers */
static _Atomic int refused_as;
static _Atomic bool waits_long;
static _Atomic uint32_t failing_reads; /* of messages */
static _Atomic uint32_t strangers;     /* questions of another user or device than bob's phone */

static bool sync_script(struct fake_node *its, const struct message *request,
                        struct message *answer)
{
    static const struct message_position position = {.incarnation = 1, .sequence = 99};
    (void)its;
    if (request->type == MESSAGE_PRESENCE_READ) {
        const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
        *answer = (struct message){
            .type = MESSAGE_PRESENCE,
            .presence = {.seen_ms = LARGE(77),
                         .is_online = id_equal(&request->presence_read.user, &bob)}};
        return true;
    }
    if (request->type == MESSAGE_HISTORY_READ && failing_reads > 0) {
        /* The first failure is one after which it is asked again. */
        *answer = (struct message){.type = MESSAGE_STATUS,
                                   .status.error = --failing_reads > 0 ? ERR_STARTING : ERR_IO};
        return true;
    }
    marks += request->type == MESSAGE_MARK_DELIVERED ? request->mark_delivered.mark_count : 0;
    if (request->type != MESSAGE_SYNC) {
        return false;
    }
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    const struct id phone = id_of_name(ID_DEVICE, slice_of_text("phone"));
    strangers += id_equal(&request->sync.user, &bob) && id_equal(&request->sync.device, &phone) &&
                         slice_equal(request->sync.name, slice_of_text("phone"))
                     ? 0
                     : 1;
    session_number = request->sync.session;
    waits_long = request->sync.waits_long;
    was_placed = request->sync.was_placed;
    if (session_number <= refused_up_to) {
        *answer =
            (struct message){.type = MESSAGE_STATUS, .status = {.error = (uint32_t)refused_as}};
        return true;
    }
    confirmed = request->sync.position_count > 0 ? request->sync.positions[0].sequence : 0;
    *answer = (struct message){.type = MESSAGE_SYNC_EVENTS};
    answer->sync_events.positions = &position;
    answer->sync_events.position_count = 1;
    if (answers_count > 0 && !request->sync.is_last) {
        answer->sync_events = *answers_left++;
        answers_count--;
    }
    return true;
}

static void open_with(const struct message_sync_events *answers, uint32_t count)
{
    node = fake_prepare(FAKE_WELL);
    node->script = sync_script;
    answers_left = answers;
    answers_count = count;
    fake_begin(node);
    client = client_to(node->port, NULL);
    session = columba_session_open(
        client, &(struct columba_session_new){.user = "bob", .device = "phone"}, NULL);
    assert_non_null(session);
}

static void close_all(void)
{
    assert_int_equal(strangers, 0);
    columba_session_destroy(session);
    end();
}

static const struct columba_session_page *page_next(struct columba_future **out_future)
{
    *out_future = done(columba_session_next(session, NULL));
    const struct columba_session_page *page = columba_future_session(*out_future);
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *it = &page->events[i].message;
        assert_true(it->from && it->body && it->media_url && it->problem_text && it->envelope &&
                    page->events[i].name && page->events[i].by);
    }
    return page;
}

static void what_comes_twice_comes_out_once(void **state)
{
    (void)state;
    messages_make();
    const struct message_sync_event first[] = {
        told(HAPPENED_MESSAGE, 0, 1), told(HAPPENED_MESSAGE, 1, 2), told(HAPPENED_MESSAGE, 0, 1)};
    const struct message_sync_event second[] = {told(HAPPENED_MESSAGE, 1, 1),
                                                told(HAPPENED_MESSAGE, 2, 2)};
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = first, .event_count = 3, .rows = rows, .row_count = 2},
        {POSITION(9), .events = second, .event_count = 2, .rows = rows + 1, .row_count = 2}};
    struct columba_future *future;
    open_with(answers, 2);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(page->count, 2);
    assert_string_equal(page->events[0].message.body, "text 0");
    assert_string_equal(page->events[1].message.body, "text 1");
    assert_string_equal(page->events[1].name, "a garden");
    assert_int_equal(confirmed, 0); /* nothing, before the next page is asked for */
    columba_future_destroy(future);
    page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_string_equal(page->events[0].message.body, "text 2");
    assert_int_equal(confirmed, 5);
    columba_future_destroy(future);
    assert_int_equal(finish(columba_session_close(session, NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(confirmed, 9);
    close_all();
}

static void a_message_that_did_not_come_along_is_asked_for(void **state)
{
    (void)state;
    messages_make();
    const struct message_sync_event events[] = {
        told(HAPPENED_MESSAGE, 3, 1)}; /* that row is another's */
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = events, .event_count = 1, .rows = rows, .row_count = 1}};
    struct columba_future *future;
    open_with(answers, 1);
    fake_store(node, &garden, &messages[3], rows[3].content);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_string_equal(page->events[0].message.body, "text 3");
    const struct message_history_read read = last_asked(MESSAGE_HISTORY_READ).history_read;
    const struct id bob = id_from(columba_user_id("bob"));
    assert_true(id_equal(&read.reader, &bob) && id_compare(&read.after, &messages[2]) > 0);
    assert_true(read.limit == 1 && read.consistency == COLUMBA_CONSISTENCY_QUORUM);
    columba_future_destroy(future);
    close_all();
}

static void each_kind_is_told_with_who_did_it(void **state)
{
    (void)state;
    messages_make();
    const struct change_record edit = {
        .kind = CHANGE_EDIT, .message = messages[0], .actor = slice_of_text("alice")};
    change_record_encode(&edit, record);
    struct message_sync_event events[] = {told(HAPPENED_CHANGE, 1, 1), told(HAPPENED_MARKER, 2, 0),
                                          told(HAPPENED_TYPING, 3, 0), told(250, 3, 0)};
    events[0].record = slice_of(record, change_record_size(&edit));
    events[2].record = slice_of_text("carol");
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = events, .event_count = 4, .rows = rows, .row_count = 1},
        {POSITION(5), .events = events + 2, .event_count = 1}};
    struct columba_future *future;
    open_with(answers, 2);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(page->count, 4);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_EDITED);
    assert_string_equal(page->events[0].by, "alice");
    assert_string_equal(page->events[0].message.body, "text 0");
    assert_memory_equal(&page->events[0].change, &messages[1], ID_BYTES);
    assert_int_equal(page->events[1].type, COLUMBA_SESSION_MARKER);
    assert_memory_equal(&page->events[1].message.id, &messages[2], ID_BYTES);
    assert_int_equal(page->events[2].type, COLUMBA_SESSION_TYPING);
    assert_string_equal(page->events[2].by, "carol");
    assert_int_equal(page->events[3].type, COLUMBA_SESSION_OTHER);
    columba_future_destroy(future);
    page = page_next(&future); /* a signal is new each time */
    assert_int_equal(page->count, 1);
    columba_future_destroy(future);
    close_all();
}

static void a_change_that_only_newer_nodes_know_is_told_as_other(void **state)
{
    (void)state;
    messages_make();
    const struct change_record change = {
        .kind = 250, .message = messages[0], .actor = slice_of_text("alice")};
    change_record_encode(&change, record);
    struct message_sync_event event = told(HAPPENED_CHANGE, 1, 1);
    event.record = slice_of(record, change_record_size(&change));
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = &event, .event_count = 1, .rows = rows, .row_count = 1}};
    struct columba_future *future;
    open_with(answers, 1);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_OTHER);
    columba_future_destroy(future);
    close_all();
}

static void a_gap_comes_first_and_once(void **state)
{
    (void)state;
    messages_make();
    const struct message_sync_event events[] = {told(HAPPENED_MESSAGE, 0, 1),
                                                told(HAPPENED_MESSAGE, 1, 2)};
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = events, .event_count = 1, .rows = rows, .row_count = 1,
         .has_gap = true, .gap_since_ms = LARGE(1234)},
        {POSITION(6), .events = events + 1, .event_count = 1, .rows = rows, .row_count = 2,
         .has_gap = true, .gap_since_ms = LARGE(1234), .is_complete = true}};
    struct columba_future *future;
    open_with(answers, 2);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(page->count, 2);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_GAP);
    assert_int_equal(page->events[0].at_ms, LARGE(1234));
    assert_int_equal(page->events[1].type, COLUMBA_SESSION_MESSAGE);
    assert_false(page->is_complete);
    columba_future_destroy(future);
    page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_true(page->is_complete);
    columba_future_destroy(future);
    page = page_next(&future); /* another node says again that it catches up */
    assert_true(page->is_complete);
    columba_future_destroy(future);
    close_all();
}

/* Only such a cursor can be older than what the device had confirmed. */
static void where_a_session_began_is_said_with_each_question(void **state)
{
    (void)state;
    const struct message_sync_events answers[] = {{POSITION(5)}, {POSITION(6)}, {POSITION(7)}};
    struct columba_future *future;
    open_with(answers, 3);
    for (unsigned i = 0; i < 2; i++) {
        (void)page_next(&future);
        assert_true(was_placed);
        columba_future_destroy(future);
    }
    const struct columba_session_page *page = page_next(&future);
    columba_session_destroy(session);
    session =
        columba_session_open(client,
                             &(struct columba_session_new){.user = "bob",
                                                           .device = "phone",
                                                           .cursor = page->cursor,
                                                           .cursor_bytes = page->cursor_bytes},
                             NULL);
    columba_future_destroy(future);
    (void)page_next(&future);
    assert_false(was_placed);
    columba_future_destroy(future);
    close_all();
}

static void more_channels_than_are_followed_are_told_once(void **state)
{
    (void)state;
    messages_make();
    const struct message_sync_event event = told(HAPPENED_MESSAGE, 0, 1);
    const struct message_sync_events answers[] = {{POSITION(5), .has_unfollowed = true},
                                                  {POSITION(6), .events = &event, .event_count = 1,
                                                   .rows = rows, .row_count = 1,
                                                   .has_unfollowed = true}};
    struct columba_future *future;
    open_with(answers, 2);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_UNFOLLOWED);
    columba_future_destroy(future);
    page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_MESSAGE);
    columba_future_destroy(future);
    close_all();
}

/* A million devices would say so of each message, and nobody could ask for it. */
static void what_a_channel_brings_is_not_marked_as_delivered(void **state)
{
    (void)state;
    messages_make();
    const struct message_position positions[] = {
        {.incarnation = 1, .sequence = 5}, {.incarnation = 1, .sequence = 5, .channel = garden}};
    const struct message_sync_event events[] = {told(HAPPENED_MESSAGE, 0, 1),
                                                told(HAPPENED_MESSAGE, 1, 2)};
    const struct message_sync_events answers[] = {
        {.positions = positions,
         .position_count = 2,
         .events = events,
         .event_count = 1,
         .rows = rows,
         .row_count = 1},
        {POSITION(6), .events = events + 1, .event_count = 1, .rows = rows, .row_count = 2}};
    struct columba_future *future;
    marks = 0;
    open_with(answers, 2);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(page_next(&future)->count, i < 2 ? 1 : 0);
        columba_future_destroy(future);
    }
    assert_int_equal(finish(columba_session_close(session, NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(marks, 1); /* of the other one, which came as a group's */
    close_all();
}

static void who_is_watched_comes_and_goes(void **state)
{
    (void)state;
    const struct message_sync_events answers[] = {{POSITION(1)}};
    struct columba_future *future;
    open_with(answers, 1);
    assert_int_equal(columba_session_watch(session, "alice"), COLUMBA_ERROR_OK);
    assert_int_equal(columba_session_watch(session, "alice"), COLUMBA_ERROR_OK); /* still once */
    assert_int_equal(columba_session_watch(session, ""), COLUMBA_ERROR_INVALID);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_OFFLINE);
    assert_string_equal(page->events[0].by, "alice");
    assert_int_equal(page->events[0].at_ms, LARGE(77));
    columba_future_destroy(future);
    assert_int_equal(columba_session_watch(session, "bob"), COLUMBA_ERROR_OK);
    page = page_next(&future);
    assert_int_equal(page->count, 1);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_ONLINE);
    assert_string_equal(page->events[0].by, "bob");
    columba_future_destroy(future);
    page = page_next(&future); /* not asked again so soon */
    assert_int_equal(page->count, 0);
    columba_future_destroy(future);
    assert_int_equal(columba_session_unwatch(session, "alic"), COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(columba_session_unwatch(session, "alice2"), COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(columba_session_unwatch(session, "alice"), COLUMBA_ERROR_OK);
    assert_int_equal(columba_session_unwatch(session, "alice"), COLUMBA_ERROR_NOT_FOUND);
    close_all();
}

static void device_open_anew(void)
{
    struct columba_future *future;
    columba_session_destroy(session);
    session = columba_session_open(
        client, &(struct columba_session_new){.user = "bob", .device = "phone"}, NULL);
    assert_non_null(session);
    page_next(&future);
    columba_future_destroy(future);
}

static void a_device_that_is_unlinked_is_told_so_and_not_asked_for_again(void **state)
{
    (void)state;
    open_with(NULL, 0);
    refused_as = COLUMBA_ERROR_UNLINKED;
    refused_up_to = UINT64_MAX;
    struct columba_future *future = columba_session_next(session, NULL);
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_UNLINKED);
    assert_false(columba_future_error(future)->retryable);
    assert_int_equal(node->asked[MESSAGE_SYNC], 1);
    columba_future_destroy(future);
    refused_up_to = 0;
    close_all();
}

/* Else nodes take the one that has just been opened for the one that has gone, and tell it
 * nothing. */
static void a_later_session_of_a_device_counts_as_later(void **state)
{
    (void)state;
    open_with(NULL, 0);
    device_open_anew();
    for (unsigned i = 0; i < 20; i++) {
        uint64_t before = session_number;
        device_open_anew();
        assert_true(session_number > before);
    }
    close_all();
}

/* Its earlier session had its number from a node whose clock is ahead. */
static void a_device_that_is_back_is_not_taken_for_its_past(void **state)
{
    (void)state;
    struct columba_future *future;
    open_with(NULL, 0);
    refused_as = COLUMBA_ERROR_DISPLACED;
    refused_up_to = (fake_unix_ms() + 600) << 16;
    page_next(&future);
    columba_future_destroy(future);
    refused_up_to = UINT64_MAX; /* by one that was opened later */
    assert_int_equal(finish(columba_session_next(session, NULL)), COLUMBA_ERROR_DISPLACED);
    refused_up_to = 0;
    close_all();
}

static void who_waits_to_be_taken_for_the_later_one_may_go(void **state)
{
    (void)state;
    open_with(NULL, 0);
    refused_as = COLUMBA_ERROR_DISPLACED;
    refused_up_to = UINT64_MAX;
    struct columba_future *future = columba_session_next(session, NULL);
    for (unsigned i = 0; i < 20; i++) {
        columba_dispatch(client, 20);
    }
    assert_false(columba_future_is_done(future));
    columba_session_destroy(session);
    session = NULL;
    assert_int_equal(finish(future), COLUMBA_ERROR_CANCELLED);
    refused_up_to = 0;
    close_all();
}

static void what_is_no_cursor_is_refused(void **state)
{
    (void)state;
    struct columba_error_info error;
    begin(FAKE_WELL, NULL);
    const struct columba_session_new open = {
        .user = "bob", .device = "phone", .cursor = "made up", .cursor_bytes = 7};
    assert_null(columba_session_open(client, &open, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    end();
}

/* It would confirm, for good, what only the other one was given. */
static void the_cursor_of_another_device_is_refused(void **state)
{
    (void)state;
    const struct message_sync_events answers[] = {{POSITION(5)}};
    const char *const others[][2] = {{"bob", "laptop"}, {"alice", "phone"}, {"phone", "bob"}};
    struct columba_future *future;
    open_with(answers, 1);
    const struct columba_session_page *page = page_next(&future);
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        struct columba_error_info error;
        const struct columba_session_new open = {.user = others[i][0],
                                                 .device = others[i][1],
                                                 .cursor = page->cursor,
                                                 .cursor_bytes = page->cursor_bytes};
        assert_null(columba_session_open(client, &open, &error));
        assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    }
    columba_future_destroy(future);
    close_all();
}

static void who_has_come_is_told_although_the_page_that_heard_of_it_has_failed(void **state)
{
    (void)state;
    messages_make();
    const struct message_sync_event event = told(HAPPENED_MESSAGE, 3, 0);
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = &event, .event_count = 1}};
    struct columba_future *future;
    open_with(answers, 1);
    failing_reads = 2;
    assert_int_equal(columba_session_watch(session, "bob"), COLUMBA_ERROR_OK);
    assert_int_equal(finish(columba_session_next(session, NULL)), COLUMBA_ERROR_IO);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(confirmed, 0);
    assert_int_equal(page->count, 1);
    assert_int_equal(page->events[0].type, COLUMBA_SESSION_ONLINE);
    columba_future_destroy(future);
    close_all();
}

static void only_an_idle_session_without_timeout_or_watched_users_polls_long(void **state)
{
    (void)state;
    const struct message_sync_events complete = {POSITION(1), .is_complete = true};
    open_with(&complete, 1);
    for (unsigned i = 0; i < 4; i++) {
        columba_future_destroy(done(columba_session_next(session, NULL)));
        assert_int_equal(waits_long, i >= 2);
    }
    columba_future_destroy(
        done(columba_session_next(session, &(struct columba_call){.timeout_ms = 25000})));
    assert_false(waits_long);
    struct columba_future *future = columba_session_next(session, NULL);
    assert_int_equal(columba_session_watch(session, "bob"), COLUMBA_ERROR_OK);
    assert_int_equal(columba_future_session(done(future))->count, 1);
    assert_false(waits_long);
    columba_future_destroy(future);
    close_all();
}

static void so_many_are_watched_and_none_is_dropped_while_a_page_is_under_way(void **state)
{
    (void)state;
    open_with(NULL, 0);
    assert_int_equal(columba_session_watch(session, letters(513)), COLUMBA_ERROR_INVALID);
    for (size_t i = 1; i <= COLUMBA_WATCHED_MAX; i++) {
        assert_int_equal(columba_session_watch(session, letters(i)), COLUMBA_ERROR_OK);
    }
    assert_int_equal(columba_session_watch(session, "bob"), COLUMBA_ERROR_TOO_LARGE);
    assert_int_equal(columba_session_watch(session, letters(1)), COLUMBA_ERROR_OK);
    struct columba_future *future = columba_session_next(session, NULL);
    assert_int_equal(columba_session_unwatch(session, "a"), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_future_session(done(future))->count, COLUMBA_WATCHED_MAX);
    columba_future_destroy(future);
    close_all();
}

/* The nodes' response does not matter. */
static void inbox_load(const char *user)
{
    (void)finish(columba_inbox(client, &(struct columba_inbox_read){.user = user}, NULL));
}

static void the_first_poll_says_when_its_user_was_first_loaded(void **state)
{
    (void)state;
    const char *const users[] = {"bob", "alice"};
    for (unsigned i = 0; i < 2; i++) {
        open_with(NULL, 0);
        inbox_load(users[i]);
        for (unsigned poll = 0; poll < 2; poll++) {
            columba_future_destroy(done(columba_session_next(session, NULL)));
            const struct message_sync sync = last_asked(MESSAGE_SYNC).sync;
            assert_int_equal(sync.follows_loads, poll == 0);
            assert_int_equal(sync.loaded_ms != 0, poll == 0 && i == 0);
        }
        close_all();
    }
}

static void a_load_names_the_device_only_while_its_first_poll_is_in_flight(void **state)
{
    (void)state;
    const struct id phone = id_of_name(ID_DEVICE, slice_of_text("phone"));
    open_with(NULL, 0);
    inbox_load("alice"); /* now the client knows the time, and a poll leaves at once */
    struct columba_future *poll = columba_session_next(session, NULL);
    for (unsigned i = 0; i < 2; i++) {
        inbox_load("bob");
        const struct id named = last_asked(MESSAGE_INBOX_READ).inbox_read.device;
        assert_true(i == 0 ? id_equal(&named, &phone) : id_is_zero(&named));
        (void)done(poll);
    }
    columba_future_destroy(poll);
    close_all();
}

static void nodes_hear_whether_a_device_has_a_cursor_and_when_it_goes(void **state)
{
    (void)state;
    open_with(NULL, 0);
    assert_int_equal(finish(columba_session_close(session, NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(node->asked[MESSAGE_SYNC], 0); /* there is nothing to confirm */
    for (unsigned i = 0; i < 3; i++) {
        struct columba_future *future =
            done((i < 2 ? columba_session_next : columba_session_close)(session, NULL));
        const struct message_sync sync = last_asked(MESSAGE_SYNC).sync;
        assert_true(sync.has_cursor == (i > 0) && sync.is_last == (i == 2));
        assert_int_equal(columba_future_session(future) == NULL, i == 2);
        columba_future_destroy(future);
    }
    close_all();
}

static void only_a_message_of_somebody_else_is_marked_as_delivered(void **state)
{
    (void)state;
    messages_make();
    const struct change_record act = {ACT_CHANGE_KIND, {{7}}, slice_of_text("ann")};
    change_record_encode(&act, record);
    struct message_sync_event events[] = {
        told(HAPPENED_MESSAGE, 0, 1), told(HAPPENED_MESSAGE, 1, 2), told(HAPPENED_DELETION, 2, 3),
        told(HAPPENED_ACT, 3, 0), told(HAPPENED_ACT, 3, 0)};
    events[1].is_own = true;
    events[3].record = slice_of(record, change_record_size(&act));
    events[4].conversation.bytes[15]++; /* so it is another event */
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = events, .event_count = 5, .rows = rows, .row_count = 3}};
    struct columba_future *future;
    open_with(answers, 1);
    node->refused_type = MESSAGE_CONVERSATION_GET;
    fake_refuse(node, (struct message_status){.error = ERR_UNKNOWN_MESSAGE});
    const struct columba_session_page *page = page_next(&future);
    assert_true(page->count == 5 && page->events[1].is_own && !page->events[0].is_own);
    assert_true(page->events[3].type == COLUMBA_SESSION_MEMBERS &&
                page->events[3].message.id.bytes[0] == 7 && !strcmp(page->events[3].by, "ann"));
    assert_true(columba_id_is_zero(&page->events[3].change));
    assert_string_equal(page->events[4].name, "");
    columba_future_destroy(future);
    /* A mark whose message is gone is not told again. */
    node->refused_type = MESSAGE_MARK_DELIVERED;
    for (unsigned i = 0; i < 3; i++) {
        page_next(&future);
        columba_future_destroy(future);
    }
    assert_int_equal(node->asked[MESSAGE_MARK_DELIVERED], 1);
    assert_memory_equal(&last_asked(MESSAGE_MARK_DELIVERED).mark_delivered.marks->up_to,
                        &messages[0], ID_BYTES);
    close_all();
}

static void a_cursor_has_all_places_of_its_page_for_the_next_session(void **state)
{
    (void)state;
    static const struct message_position positions[] = {
        {.host = {{1}}, .incarnation = LARGE(2), .sequence = LARGE(3), .skip = 70000},
        {.host = {{4}}, .incarnation = 5, .sequence = 6, .channel = {{7}}}};
    const struct message_sync_events answers[] = {{POSITION(5)},
                                                  {.positions = positions, .position_count = 2}};
    char user[] = "bob", device[] = "phone";
    struct columba_future *future;
    open_with(answers, 2);
    page_next(&future);
    const uint64_t number = session_number;
    columba_future_destroy(future);
    const struct columba_session_page *page = page_next(&future);
    assert_int_equal(session_number, number);
    columba_session_destroy(session);
    session = columba_session_open(client,
                                   &OF(columba_session_new, .user = user, .device = device,
                                       .cursor = page->cursor, .cursor_bytes = page->cursor_bytes),
                                   NULL);
    user[0] = device[0] = '#';
    columba_future_destroy(future);
    ends(columba_session_close(session, NULL), COLUMBA_ERROR_OK, "");
    const struct message_sync sync = last_asked(MESSAGE_SYNC).sync;
    assert_true(sync.is_last && sync.has_cursor && sync.position_count == 2);
    for (size_t i = 0; i < 2; i++) {
        const struct message_position *it = &sync.positions[i], *its = &positions[i];
        assert_true(id_equal(&it->host, &its->host) && it->incarnation == its->incarnation &&
                    it->sequence == its->sequence && it->skip == its->skip &&
                    id_equal(&it->channel, &its->channel));
    }
    close_all();
}

static void why_a_session_is_not_opened_or_has_ended_is_said(void **state)
{
    (void)state;
    const struct {
        struct columba_session_new open;
        const char *text;
    } cases[] = {{{.device = "phone"}, "the name of the user is missing"},
                 {{.user = letters(513), .device = "phone"}, "the name of the user is too long"},
                 {{.user = "bob", .device = ""}, "the name of the device is missing"},
                 {{.user = "bob", .device = "phone", .cursor = "?", .cursor_bytes = 1},
                  "the cursor is not from a session of this device"}};
    struct columba_error_info error;
    open_with(NULL, 0);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_true(!columba_session_open(client, &cases[i].open, &error) &&
                    error.code == COLUMBA_ERROR_INVALID);
        assert_string_equal(error.text, cases[i].text);
    }
    assert_int_equal(columba_session_watch(session, "a\n"), COLUMBA_ERROR_INVALID);
    refused_as = COLUMBA_ERROR_DISPLACED;
    refused_up_to = UINT64_MAX;
    struct columba_future *future = columba_session_next(session, NULL);
    while (list_is_empty(&client->alarms) && !columba_future_is_done(future)) {
        columba_dispatch(client, -1);
    }
    ends(columba_session_close(session, NULL), COLUMBA_ERROR_INVALID,
         "already has a request in flight");
    columba_session_destroy(session);
    session = NULL;
    refused_up_to = 0;
    assert_true(list_is_empty(&client->alarms));
    ends(future, COLUMBA_ERROR_CANCELLED, "the session was destroyed");
    close_all();
}

static void a_page_has_everything_at_once_each_with_what_was_looked_up_for_it(void **state)
{
    (void)state;
    messages_make();
    const struct id yard = id_from(columba_conversation_id("yard"));
    const struct change_record pin = {CHANGE_PIN, messages[0], slice_of_text("ann")};
    change_record_encode(&pin, record);
    struct message_sync_event events[] = {
        told(HAPPENED_MESSAGE, 1, 0), told(HAPPENED_CHANGE, 3, 0),  told(HAPPENED_MESSAGE, 2, 0),
        told(HAPPENED_MESSAGE, 3, 4), told(HAPPENED_MESSAGE, 3, 4), told(HAPPENED_CHANGE, 2, 0)};
    events[1].record = slice_of(record, change_record_size(&pin));
    events[2].conversation = yard;
    events[5].record = slice_of_text("?");
    const struct message_sync_events answers[] = {{POSITION(5), .events = events, .event_count = 6,
                                                   .rows = rows, .row_count = 4, .has_gap = true,
                                                   .has_unfollowed = true}};
    static const struct {
        enum columba_session_event_type type;
        const char *name, *by, *body;
    } expected[] = {{COLUMBA_SESSION_GAP, "", "", ""},
                    {COLUMBA_SESSION_UNFOLLOWED, "", "", ""},
                    {COLUMBA_SESSION_PINNED, "a garden", "ann", "text 0"},
                    {COLUMBA_SESSION_MESSAGE, "yard", "", "text 2"},
                    {COLUMBA_SESSION_MESSAGE, "a garden", "", "text 3"},
                    {COLUMBA_SESSION_OTHER, "a garden", "", ""},
                    {COLUMBA_SESSION_OFFLINE, "", "eve", ""},
                    {COLUMBA_SESSION_ONLINE, "", "bob", ""}};
    struct columba_future *future;
    open_with(answers, 1);
    strcpy(node->inbox_names[node->inbox_count++], "yard");
    fake_tell(node, &garden, &messages[0], rows[0].content); /* the one behind it is gone */
    fake_tell(node, &yard, &messages[2], rows[2].content);
    columba_session_watch(session, "eve");
    columba_session_watch(session, "bob");
    const struct columba_session_page *page = page_next(&future);
    assert_true(page->count == 8 && node->asked[MESSAGE_HISTORY_READ] == 3);
    assert_int_equal(columba_session_unwatch(session, "eve"), COLUMBA_ERROR_OK);
    for (size_t i = 0; i < 8; i++) {
        assert_int_equal(page->events[i].type, expected[i].type);
        assert_string_equal(page->events[i].name, expected[i].name);
        assert_string_equal(page->events[i].by, expected[i].by);
        assert_string_equal(page->events[i].message.body, expected[i].body);
        assert_int_equal(columba_id_is_zero(&page->events[i].change), i != 2 && i != 5);
    }
    assert_memory_equal(&page->events[3].conversation, &yard, ID_BYTES);
    columba_future_destroy(future);
    /* What was handed out is delivered when the session ends. */
    assert_int_equal(node->asked[MESSAGE_MARK_DELIVERED], 0);
    ends(columba_session_close(session, NULL), COLUMBA_ERROR_OK, "");
    const struct message_mark_delivered it = last_asked(MESSAGE_MARK_DELIVERED).mark_delivered;
    assert_true(it.mark_count == 2 && slice_equal(it.name, slice_of_text("bob")) &&
                id_equal(&it.marks[0].up_to, &messages[3]) &&
                id_equal(&it.marks[1].up_to, &messages[2]) &&
                id_equal(&it.marks[1].conversation, &yard));
    close_all();
}

static void a_change_that_comes_again_is_told_once_and_its_conversation_is_known_by_then(
    void **state)
{
    (void)state;
    messages_make();
    const struct message_sync_event events[] = {
        told(HAPPENED_DELETION, 0, 1), told(HAPPENED_CHANGE, 1, 0), told(HAPPENED_ACT, 2, 0),
        told(HAPPENED_MESSAGE, 0, 1)};
    const struct message_sync_events answers[] = {
        {POSITION(5), .events = events, .event_count = 3, .rows = rows, .row_count = 1},
        {POSITION(6), .events = events, .event_count = 4, .rows = rows, .row_count = 1}};
    struct columba_future *future;
    open_with(answers, 2);
    assert_int_equal(page_next(&future)->count, 3);
    columba_future_destroy(future);
    node->asked[MESSAGE_CONVERSATION_GET] = 0;
    assert_int_equal(page_next(&future)->count, 1);
    assert_int_equal(node->asked[MESSAGE_CONVERSATION_GET], 0);
    columba_future_destroy(future);
    close_all();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_comes_twice_comes_out_once),
        cmocka_unit_test(a_message_that_did_not_come_along_is_asked_for),
        cmocka_unit_test(each_kind_is_told_with_who_did_it),
        cmocka_unit_test(a_change_that_only_newer_nodes_know_is_told_as_other),
        cmocka_unit_test(a_gap_comes_first_and_once),
        cmocka_unit_test(where_a_session_began_is_said_with_each_question),
        cmocka_unit_test(more_channels_than_are_followed_are_told_once),
        cmocka_unit_test(what_a_channel_brings_is_not_marked_as_delivered),
        cmocka_unit_test(who_is_watched_comes_and_goes),
        cmocka_unit_test(a_device_that_is_unlinked_is_told_so_and_not_asked_for_again),
        cmocka_unit_test(a_later_session_of_a_device_counts_as_later),
        cmocka_unit_test(a_device_that_is_back_is_not_taken_for_its_past),
        cmocka_unit_test(who_waits_to_be_taken_for_the_later_one_may_go),
        cmocka_unit_test(what_is_no_cursor_is_refused),
        cmocka_unit_test(the_cursor_of_another_device_is_refused),
        cmocka_unit_test(who_has_come_is_told_although_the_page_that_heard_of_it_has_failed),
        cmocka_unit_test(only_an_idle_session_without_timeout_or_watched_users_polls_long),
        cmocka_unit_test(so_many_are_watched_and_none_is_dropped_while_a_page_is_under_way),
        cmocka_unit_test(the_first_poll_says_when_its_user_was_first_loaded),
        cmocka_unit_test(a_load_names_the_device_only_while_its_first_poll_is_in_flight),
        cmocka_unit_test(nodes_hear_whether_a_device_has_a_cursor_and_when_it_goes),
        cmocka_unit_test(only_a_message_of_somebody_else_is_marked_as_delivered),
        cmocka_unit_test(a_cursor_has_all_places_of_its_page_for_the_next_session),
        cmocka_unit_test(why_a_session_is_not_opened_or_has_ended_is_said),
        cmocka_unit_test(a_page_has_everything_at_once_each_with_what_was_looked_up_for_it),
        cmocka_unit_test(
            a_change_that_comes_again_is_told_once_and_its_conversation_is_known_by_then),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
