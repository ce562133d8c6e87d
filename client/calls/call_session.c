#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "base/name.h"
#include "client/calls/delivered.h"
#include "client/runtime/library.h"
#include "client/runtime/session_catch_up.h"
#include "client/calls/lookups.h"
#include "client/calls/mail_signal.h"
#include "client/calls/places.h"
#include "client/calls/seen.h"
#include "client/calls/session_item.h"
#include "client/calls/watched.h"
#include "proto/act.h"
#include "proto/change.h"

_Static_assert(COLUMBA_FOLLOWED_MAX == FOLLOWED_MAX, "as documented");

/* A device's session: where it is, and what it was given lately. Each page is a question that the
 * node answers when there is something. */

/* A node answers within 15 s, even with nothing. */
#define ATTEMPT_TIMEOUT_MS 20000u
#define LONG_ATTEMPT_TIMEOUT_MS (SYNC_WAIT_MAX_MS + 5000u)
/* A page waits for ever; that is as long as a request can. */
#define WAIT_FOREVER_MS (30u * 24u * 3600u * 1000u)
/* A device's earlier session may have had its number from a clock that was so far ahead. */
#define RENEW_FOR_MS CLOCK_AHEAD_MAX_MS
#define RENEW_EACH_MS 250u

struct columba_session {
    struct columba_client *client;
    struct id user;
    struct id device;
    uint64_t number; /* 0: not before a node has told its time */
    struct places places;
    bool has_cursor;
    bool was_placed;               /* by the nodes: it was opened without a cursor */
    struct columba_future *asking; /* NULL: nothing is under way */
    struct alarm renewal;          /* session_renew */
    uint64_t asked_ms;             /* for its first page */
    bool was_answered;
    bool ignores_loads;
    bool hears_mail;
    bool is_idle; /* the last page was complete and empty */
    struct delivered delivered;
    char *device_name;
    bool has_told_gap;
    bool has_told_unfollowed;
    bool was_complete; /* once it is, another node's catching up is of no concern */
    struct watched watched;
    struct seen seen;
    struct session_opener *opener; /* NULL: pages are handed out as they come */
};

/* A page that is being put together. */
struct session_page {
    struct lookups lookups; /* first: they find themselves as the future's state */
    struct columba_session *session;
    bool is_last; /* the session ends */
    bool waits_forever;
    struct places places;
    struct id channel; /* whose log the events are of; zero: the user's own */
    bool is_complete;
    struct message_history_row *rows;
    struct session_item *items;
    uint32_t count;
    bool has_gap;
    uint64_t gap_since_ms;
    bool has_unfollowed;
};

static enum columba_session_event_type change_type(uint8_t kind)
{
    switch (kind) {
#define X(name, number, event)                                                                     \
    case number:                                                                                   \
        return COLUMBA_SESSION_##event;
        CHANGE_KINDS(X)
#undef X
    default:
        return COLUMBA_SESSION_OTHER;
    }
}

static enum columba_session_event_type event_type(const struct session_item *item)
{
    if (item->record.kind != 0 && happening_about(item->event.kind) == ABOUT_CHANGE) {
        return change_type(item->record.kind);
    }
    switch (item->event.kind) {
#define X(name, number, about, event)                                                              \
    case number:                                                                                   \
        return COLUMBA_SESSION_##event;
        HAPPENINGS(X)
#undef X
    default:
        return COLUMBA_SESSION_OTHER;
    }
}

/* A message that was asked for twice, by the node and from here, and nobody can say now what it
 * is, is undecided. */
static bool event_fill(struct columba_future *future, const struct session_item *item,
                       struct columba_session_event *out)
{
    const struct message_sync_event *event = &item->event;
    const char *name = name_cache_find(future->client, &event->conversation);
    const struct message_history_row undecided = {.message = item->subject, .is_undecided = true};
    *out =
        (struct columba_session_event){.type = event_type(item),
                                       .conversation = id_out(&event->conversation),
                                       .is_own = event->is_own,
                                       .membership = item->membership,
                                       .name = call_copy(future, slice_of_text(name ? name : "")),
                                       .by = call_copy(future, item->by)};
    if (out->name == NULL || out->by == NULL) {
        return false;
    }
    if (happening_about(event->kind) == ABOUT_CHANGE) {
        out->change = id_out(&event->message);
    }
    if (id_is_zero(&item->subject)) {
        /* Of an act: whom it concerns. */
        bool is_act = item->record.kind == ACT_CHANGE_KIND;
        out->message =
            (struct columba_message){.id = id_out(is_act ? &item->record.message : &event->message),
                                     .from = "",
                                     .body = "",
                                     .media_url = ""};
        if (!id_is_zero(&event->erased)) {
            out->message.id = id_out(&event->erased);
        }
        out->message.problem_text = "";
        out->message.envelope = &call_no_envelope;
        return true;
    }
    if (out->type == COLUMBA_SESSION_DELETED && item->row != NULL && item->row->is_moderated) {
        out->by = COLUMBA_MODERATOR;
    }
    return call_message_fill(future, &event->conversation, item->row ? item->row : &undecided,
                             &out->message);
}

static const struct columba_message no_message = {
    .from = "", .body = "", .media_url = "", .problem_text = "", .envelope = &call_no_envelope};

/* A gap comes before everything that lies behind it, and is told once. */
static uint32_t gap_fill(const struct columba_session *session, const struct session_page *page,
                         struct columba_session_event *out)
{
    if (!page->has_gap || session->has_told_gap) {
        return 0;
    }
    *out = (struct columba_session_event){.type = COLUMBA_SESSION_GAP,
                                          .name = "",
                                          .by = "",
                                          .message = no_message,
                                          .at_ms = page->gap_since_ms};
    return 1;
}

/* As it is found out, and not again. */
static uint32_t unfollowed_fill(const struct columba_session *session,
                                const struct session_page *page, struct columba_session_event *out)
{
    if (!page->has_unfollowed || session->has_told_unfollowed) {
        return 0;
    }
    *out = (struct columba_session_event){
        .type = COLUMBA_SESSION_UNFOLLOWED, .name = "", .by = "", .message = no_message};
    return 1;
}

static bool presence_fill(struct columba_future *future, const struct watched_user *user,
                          struct columba_session_event *out)
{
    *out = (struct columba_session_event){.type = user->is_online ? COLUMBA_SESSION_ONLINE
                                                                  : COLUMBA_SESSION_OFFLINE,
                                          .name = "",
                                          .message = no_message,
                                          .by = call_copy(future, slice_of_text(user->name)),
                                          .at_ms = user->seen_ms};
    return out->by != NULL;
}

/* NULL: no memory, and the future has failed. */
static struct columba_session_event *events_fill(struct columba_future *future, size_t *out_count)
{
    struct session_page *page = future->state;
    const struct watched *watched = &page->session->watched;
    struct columba_session_event *events =
        call_allocate(future, 2 + page->count + watched->count, sizeof(events[0]));
    if (events == NULL) {
        return NULL;
    }
    size_t count = gap_fill(page->session, page, events);
    count += unfollowed_fill(page->session, page, &events[count]);
    for (uint32_t i = 0; i < page->count; i++) {
        page->items[i].place = count;
        if (!page->items[i].is_gone && !event_fill(future, &page->items[i], &events[count++])) {
            return NULL;
        }
    }
    for (uint32_t i = 0; i < watched->count; i++) {
        const struct watched_user *user = &watched->users[i];
        if (watched_user_is_news(user) && !presence_fill(future, user, &events[count++])) {
            return NULL;
        }
    }
    *out_count = count;
    return events;
}

/* NULL: the event is not from the log. By its place: nodes can make two events look alike, and what
 * was opened of one must not vouch for the other. */
static struct session_item *item_find(const struct columba_future *future,
                                      const struct columba_session_event *event)
{
    const struct session_page *page = future->state;
    const size_t place = (size_t)(event - future->result.session.events);
    COLUMBA_ASSERT(place < future->result.session.count);
    for (uint32_t i = 0; i < page->count; i++) {
        struct session_item *item = &page->items[i];
        if (!item->is_gone && item->place == place) {
            return item;
        }
    }
    return NULL;
}

/* NULL: the event is about no message. */
static struct session_item *item_of(const struct columba_future *future,
                                    const struct columba_session_event *event)
{
    struct session_item *item = item_find(future, event);
    return item == NULL || id_is_zero(&item->subject) ? NULL : item;
}

uint64_t session_membership_version(const struct columba_future *future,
                                    const struct columba_session_event *event)
{
    COLUMBA_ASSERT(event->type == COLUMBA_SESSION_JOINED || event->type == COLUMBA_SESSION_LEFT);
    const struct session_item *item = item_find(future, event);
    COLUMBA_ASSERT(item != NULL);
    return act_version_of_id(&item->event.message);
}

bool session_row(const struct columba_future *future, const struct columba_session_event *event,
                 struct message_history_row *out_row)
{
    const struct session_item *item = item_of(future, event);
    if (item == NULL || item->origin == ROW_REFUSED) {
        return false;
    }
    *out_row = item->row != NULL
                   ? *item->row
                   : (struct message_history_row){.message = item->subject, .is_undecided = true};
    return true;
}

enum row_origin session_row_origin(const struct columba_future *future,
                                   const struct columba_session_event *event)
{
    const struct session_item *item = item_of(future, event);
    return item == NULL ? ROW_OF_NODES : item->origin;
}

bool session_row_set(struct columba_future *future, const struct columba_session_event *event,
                     enum row_origin origin, const struct message_history_row *row)
{
    struct session_item *item = item_of(future, event);
    COLUMBA_ASSERT(item != NULL);
    item->origin = origin;
    return row == NULL || session_item_row_set(future, item, row);
}

static bool is_undecrypted(const struct columba_future *future, const struct session_item *item)
{
    const struct session_page *page = future->state;
    const struct columba_session_page *given = &future->result.session;
    return page->session->opener != NULL && !item->is_gone && item->place < given->count &&
           given->events[item->place].message.problem == COLUMBA_ERROR_WRONG_KEY;
}

/* The device has the page. Only now is anything taken as told: until here it may fail, or go. */
static void page_hand_out(struct columba_future *future)
{
    const struct session_page *page = future->state;
    struct columba_session *session = page->session;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct message_sync_event *event = &page->items[i].event;
        if (happening_about(event->kind) != ABOUT_SIGNAL) {
            seen_add(&session->seen, event);
        }
        /* Nobody asks which of a channel's followers have got a message. */
        bool is_of_channel = id_equal(&event->conversation, &page->channel);
        if (event->kind == HAPPENED_MESSAGE && !event->is_own && !is_of_channel &&
            !is_undecrypted(future, &page->items[i])) {
            delivered_give(&session->delivered, &event->conversation, &event->message);
        }
    }
    watched_told(&session->watched);
    session->has_told_gap = page->has_gap;
    session->has_told_unfollowed = session->has_told_unfollowed || page->has_unfollowed;
    session->places = page->places;
    if (!session->has_cursor) {
        loads_poll_end(&session->client->loads, &session->user, &session->device);
    }
    session->has_cursor = true;
    session->was_answered = true;
    session->is_idle = session->was_complete && page->count == 0;
    session->was_complete = page->is_complete;
    future_done(future);
}

static void page_finish(struct columba_future *future)
{
    struct session_page *page = future->state;
    struct session_opener *opener = page->session->opener;
    size_t count = 0;
    size_t cursor_bytes = places_size(&page->places);
    struct columba_session_event *events = events_fill(future, &count);
    uint8_t *cursor = events == NULL ? NULL : call_allocate(future, cursor_bytes, 1);
    if (cursor == NULL) {
        return;
    }
    places_encode(&page->places, places_owner(&page->session->user, &page->session->device),
                  cursor);
    future->result_kind = RESULT_SESSION;
    future->result.session = (struct columba_session_page){.events = events,
                                                           .count = count,
                                                           .is_complete = page->is_complete,
                                                           .cursor = cursor,
                                                           .cursor_bytes = cursor_bytes};
    if (opener == NULL) {
        page_hand_out(future);
    } else {
        opener->page = future;
        opener->event_room = count;
        opener->open(opener);
    }
}

void session_open_by(struct columba_session *session, struct session_opener *opener)
{
    session->opener = opener;
    session_ignore_loads(session); /* a new device cannot decrypt earlier messages */
}

void session_ignore_loads(struct columba_session *session)
{
    session->ignores_loads = true;
}

void session_hear_mail(struct columba_session *session)
{
    session->hears_mail = true;
}

struct columba_session_event *session_events(struct session_opener *opener, size_t *out_count)
{
    const struct columba_session_page *page = &opener->page->result.session;
    *out_count = page->count;
    return (struct columba_session_event *)page->events; /* they are ours: events_fill */
}

bool session_event_add(struct session_opener *opener, const struct columba_session_event *event)
{
    struct columba_session_page *page = &opener->page->result.session;
    size_t count;
    struct columba_session_event *events = session_events(opener, &count);
    if (count == opener->event_room) {
        opener->event_room = 2 * count + 1; /* the page's arena keeps all arrays before */
        events = call_allocate(opener->page, opener->event_room, sizeof(events[0]));
        if (events == NULL) {
            return false;
        }
        memcpy(events, page->events, count * sizeof(events[0]));
    }
    events[page->count++] = *event;
    page->events = events;
    return true;
}

void session_event_drop(struct session_opener *opener, size_t event)
{
    struct columba_session_page *page = &opener->page->result.session;
    size_t count;
    struct columba_session_event *events = session_events(opener, &count);
    const struct session_page *state = opener->page->state;
    COLUMBA_ASSERT(event < count);
    for (uint32_t i = 0; i < state->count; i++) {
        struct session_item *item = &state->items[i];
        if (item->place == event) {
            item->place = SIZE_MAX;
        } else if (item->place > event && item->place != SIZE_MAX) {
            item->place--;
        }
    }
    memmove(&events[event], &events[event + 1], (count - event - 1) * sizeof(events[0]));
    page->count--;
}

void session_opened(struct session_opener *opener)
{
    page_hand_out(opener->page);
}

void session_unopened(struct session_opener *opener, const struct columba_error_info *error)
{
    struct columba_future *future = opener->page;
    future->error = *error;
    future_done(future);
}

/* ---- questions ---- */

/* In an earlier page; or twice in this one: a node that started anew may have an event in two rows
 * of its log. Signals are new each time. */
static bool is_repeated(const struct session_page *page, const struct message_sync_event *event)
{
    if (happening_about(event->kind) == ABOUT_SIGNAL) {
        return false;
    }
    if (seen_has(&page->session->seen, event)) {
        return true;
    }
    for (uint32_t i = 0; i < page->count; i++) {
        const struct message_sync_event *kept = &page->items[i].event;
        if (id_equal(&kept->message, &event->message) && kept->kind == event->kind &&
            id_equal(&kept->conversation, &event->conversation)) {
            return true;
        }
    }
    return false;
}

static bool rows_keep(struct columba_future *future, const struct message_sync_events *answer)
{
    struct session_page *page = future->state;
    page->rows = call_allocate(future, answer->row_count + 1, sizeof(page->rows[0]));
    for (uint32_t i = 0; page->rows != NULL && i < answer->row_count; i++) {
        if (!session_row_keep(future, &answer->rows[i], &page->rows[i])) {
            return false;
        }
    }
    return page->rows != NULL;
}

static void item_make(struct columba_future *future, const struct message_sync_event *event,
                      struct session_item *out)
{
    const struct session_page *page = future->state;
    enum happening_about about = happening_about(event->kind);
    *out = (struct session_item){.event = *event};
    out->event.record = slice_of(call_copy(future, event->record), event->record.size);
    out->membership = session_membership_make(future, event);
    if (future->is_done) {
        return;
    }
    if (about == ABOUT_MESSAGE) {
        out->subject = event->message;
    } else if (about == ABOUT_SIGNAL) {
        out->by = out->event.record;
    } else if (change_record_decode(out->event.record, &out->record) == COLUMBA_OK) {
        out->by = out->record.actor;
        out->subject = about == ABOUT_CHANGE ? out->record.message : out->subject;
    }
    /* A row that is of another message is none. */
    const struct message_history_row *row = event->row == 0 ? NULL : &page->rows[event->row - 1];
    out->row = row != NULL && id_equal(&row->message, &out->subject) ? row : NULL;
}

/* What is to be shown of an answer: events that did not come before. */
static bool events_keep(struct columba_future *future, const struct message_sync_events *answer)
{
    struct session_page *page = future->state;
    page->items = call_allocate(future, answer->event_count + 1, sizeof(page->items[0]));
    if (page->items == NULL || !rows_keep(future, answer)) {
        return false;
    }
    for (uint32_t i = 0; i < answer->event_count; i++) {
        const struct message_sync_event *event = &answer->events[i];
        const bool is_mail =
            event->kind == HAPPENED_TYPING && id_equal(&event->message, &page->session->user);
        if (!is_repeated(page, event) && (!is_mail || page->session->hears_mail)) {
            item_make(future, event, &page->items[page->count++]);
        }
    }
    return !future->is_done;
}

/* A session that has just been opened is the later one: that it is called an earlier one is the
 * fault of clocks that differ. It is opened anew until time has made up for that. */
static bool session_renew(struct columba_session *session, enum columba_error error)
{
    uint64_t now_ms = library_now(session->client);
    if (error != ERR_DISPLACED || session->was_answered ||
        now_ms - session->asked_ms > RENEW_FOR_MS) {
        return false;
    }
    alarm_set(session->client, &session->renewal, RENEW_EACH_MS);
    return true;
}

static void page_answered(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct session_page *page = future->state;
    if (session_renew(page->session, part->request.error.code) || !call_part_ok(part)) {
        return;
    }
    const struct message_sync_events *events = &answer->sync_events;
    page->is_complete = events->is_complete || page->session->was_complete;
    page->has_gap = events->has_gap;
    page->gap_since_ms = events->gap_since_ms;
    page->has_unfollowed = events->has_unfollowed;
    page->places = page->session->places;
    places_move(&page->places, events);
    for (uint32_t i = 0; i < events->position_count; i++) {
        if (!id_is_zero(&events->positions[i].channel)) {
            page->channel = events->positions[i].channel;
        }
    }
    if (events->event_count == 0 && events->is_complete) {
        seen_rest(&page->session->seen);
    }
    if (!events_keep(future, events)) {
        return;
    }
    page->lookups = (struct lookups){.reader = page->session->user,
                                     .items = page->items,
                                     .item_count = page->count,
                                     .watched = &page->session->watched,
                                     .done = page_finish};
    lookups_begin(future);
}

static void last_answered(struct part *part, const struct message *answer)
{
    const struct session_page *page = part->future->state;
    struct session_opener *opener = page->session->opener;
    (void)answer;
    if (call_part_ok(part)) {
        if (opener != NULL) {
            opener->closed(opener);
        }
        future_done(part->future);
    }
}

/* The later one of a device's sessions has the greater number: by the nodes' time, and above all
 * that this client opened before. Of two clients in one millisecond chance decides. */
static void number_make(struct columba_session *session)
{
    struct columba_client *client = session->client;
    uint64_t unix_ms = hlc_unix_ms(client_clock(client->core));
    uint64_t last = client->last_session;
    /* Far ahead: made while the clock was wrong, and of no use. Within what nodes' clocks may
     * differ by it was made by another node's, and that node still knows it. */
    if (unix_ms > hlc_unix_ms(last) || hlc_unix_ms(last) > unix_ms + CLOCK_AHEAD_MAX_MS) {
        session->number = hlc_of_unix_ms(unix_ms) | randombytes_uniform(1u << 16);
    } else {
        session->number = last + 1;
    }
    client->last_session = session->number;
}

/* Empty pages also drive watched users, an encrypted device's notices, and the checks of channels
 * that are not followed. */
static bool may_wait_long(const struct session_page *page)
{
    const struct columba_session *session = page->session;
    return page->waits_forever && session->is_idle && session->watched.count == 0 &&
           session->opener == NULL && !session->has_told_unfollowed;
}

/* By the nodes' time; 0: the client has loaded nothing for the user. */
static uint64_t first_load_unix_ms(struct columba_session *session)
{
    struct columba_client *client = session->client;
    const uint64_t first_ms = loads_poll_begin(&client->loads, &session->user, &session->device);
    if (first_ms == 0) {
        return 0;
    }
    const uint64_t now_ms = library_now(client);
    const uint64_t age_ms = now_ms > first_ms ? now_ms - first_ms : 0;
    const uint64_t unix_ms = client_unix_ms(client->core);
    return unix_ms > age_ms ? unix_ms - age_ms : 1;
}

static void page_ask(struct columba_future *future)
{
    const struct session_page *page = future->state;
    struct columba_session *session = page->session;
    bool is_last = page->is_last;
    if (session->number == 0) {
        number_make(session);
    }
    if (session->asked_ms == 0) {
        session->asked_ms = library_now(session->client);
    }
    struct part *part = &future->first;
    const struct places *kept =
        call_copy(future, slice_of(&session->places, sizeof(session->places)));
    if (kept == NULL) {
        return;
    }
    part->request = (struct client_request){.node = CLIENT_NODE_ANY,
                                            .waits = true,
                                            .attempt_timeout_ms = is_last ? 0 : ATTEMPT_TIMEOUT_MS};
    part->request.message = (struct message){.type = MESSAGE_SYNC,
                                             .sync = {.user = session->user,
                                                      .device = session->device,
                                                      .session = session->number,
                                                      .has_cursor = session->has_cursor,
                                                      .positions = kept->positions,
                                                      .position_count = kept->count,
                                                      .is_last = is_last,
                                                      .name = slice_of_text(session->device_name),
                                                      .was_placed = session->was_placed}};
    if (!session->has_cursor && !session->ignores_loads) {
        part->request.message.sync.follows_loads = true;
        part->request.message.sync.loaded_ms = first_load_unix_ms(session);
    }
    if (may_wait_long(page)) {
        part->request.message.sync.waits_long = true;
        part->request.attempt_timeout_ms = LONG_ATTEMPT_TIMEOUT_MS;
    }
    call_route(part, PARTITION_USER, &session->user);
    call_submit(future, part);
}

static void renewal_is_due(struct alarm *alarm)
{
    struct columba_session *session = container_of(alarm, struct columba_session, renewal);
    struct columba_future *future = session->asking;
    number_make(session);
    page_ask(future);
    call_end(future);
}

static void page_admit(struct columba_future *future)
{
    const struct session_page *page = future->state;
    struct session_opener *opener = page->session->opener;
    if (opener != NULL && opener->admits != NULL && !page->is_last) {
        opener->held = future;
        if (!opener->admits(opener)) {
            return;
        }
        opener->held = NULL;
    }
    page_ask(future);
}

void session_admitted(struct session_opener *opener)
{
    struct columba_future *future = opener->held;
    if (future != NULL) {
        opener->held = NULL;
        page_ask(future);
        call_end(future);
    }
}

void session_unadmitted(struct session_opener *opener, const struct columba_error_info *error)
{
    struct columba_future *future = opener->held;
    if (future != NULL) {
        future->error = *error;
        future_done(future);
    }
}

static struct columba_future *session_ask(struct columba_session *session,
                                          const struct columba_call *call, bool is_last)
{
    struct columba_future *future = call_begin(session == NULL ? NULL : session->client, call,
                                               is_last ? last_answered : page_answered);
    if (!call_is_begun(future)) {
        return future;
    }
    if (session->asking != NULL) {
        future_refuse(future, ERR_INVALID, "the session already has a request in flight");
        return call_end(future);
    }
    if (is_last && !session->has_cursor) {
        future_done(future); /* nothing was given out */
        return call_end(future);
    }
    const bool waits_forever = !is_last && (call == NULL || call->timeout_ms == 0);
    if (waits_forever) {
        future->deadline_ms = library_now(session->client) + WAIT_FOREVER_MS;
    }
    /* The page before is confirmed with this question. */
    delivered_confirm(&session->delivered);
    if (session->opener != NULL) {
        session->opener->taken(session->opener);
    }
    struct session_page *page = call_allocate(future, 1, sizeof(*page));
    if (page != NULL) {
        *page = (struct session_page){
            .session = session, .is_last = is_last, .waits_forever = waits_forever};
        future->state = page;
        future->session = session;
        session->asking = future;
        call_when_timed(future, page_admit);
    }
    return call_end(future);
}

void session_forget(struct columba_session *session)
{
    if (!session->has_cursor) {
        loads_poll_end(&session->client->loads, &session->user, &session->device);
    }
    alarm_clear(&session->renewal);
    session->asking = NULL;
    if (session->opener != NULL) {
        session->opener->page = NULL;
        session->opener->held = NULL;
    }
}

void session_restart(struct columba_session *session)
{
    if (session->asking != NULL) {
        future_refuse(session->asking, ERR_CANCELLED, "the client was suspended");
    }
    session->delivered.given.count = 0;
    seen_forget(&session->seen);
    *session = (struct columba_session){.client = session->client,
                                        .user = session->user,
                                        .device = session->device,
                                        .was_placed = true,
                                        .ignores_loads = session->ignores_loads,
                                        .hears_mail = session->hears_mail,
                                        .delivered = session->delivered,
                                        .device_name = session->device_name,
                                        .watched = session->watched,
                                        .seen = session->seen,
                                        .opener = session->opener};
    alarm_init(&session->renewal, renewal_is_due);
}

void session_catch_up(struct columba_session *session)
{
    COLUMBA_ASSERT(session->asking == NULL);
    session->number = 0;
    session->asked_ms = 0;
    session->was_answered = false;
    session->was_complete = false;
    session->is_idle = false;
}

/* ---- the interface ---- */

static bool session_fill(struct columba_session *session, const struct columba_session_new *open,
                         struct columba_error_info *out_error)
{
    const char *const names[] = {open->user, open->device};
    for (unsigned i = 0; i < 2; i++) {
        size_t size = names[i] == NULL ? 0 : strnlen(names[i], COLUMBA_NAME_MAX_BYTES + 1);
        const char *problem =
            size > COLUMBA_NAME_MAX_BYTES ? "is too long" : name_problem(slice_of(names[i], size));
        if (problem != NULL) {
            error_fill(out_error, ERR_INVALID, "the name of the %s %s", i == 0 ? "user" : "device",
                       problem);
            return false;
        }
    }
    session->user = id_of_name(ID_USER, slice_of_text(open->user));
    session->device = id_of_name(ID_DEVICE, slice_of_text(open->device));
    session->device_name = strdup(open->device);
    session->delivered = (struct delivered){.client = session->client, .user = strdup(open->user)};
    if (session->device_name == NULL || session->delivered.user == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return false;
    }
    session->has_cursor = open->cursor_bytes > 0;
    session->was_placed = !session->has_cursor;
    if (session->has_cursor &&
        !places_decode(slice_of(open->cursor, open->cursor_bytes),
                       places_owner(&session->user, &session->device), &session->places)) {
        error_fill(out_error, ERR_INVALID, "the cursor is not from a session of this device");
        return false;
    }
    return true;
}

struct columba_session *columba_session_open(struct columba_client *client,
                                             const struct columba_session_new *given,
                                             struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    struct columba_session_new open;
    const char *refusal = library_refusal(client);
    refusal = refusal != NULL ? refusal : arguments_take(given, &open, sizeof(open));
    if (refusal != NULL) {
        error_fill(error, ERR_INVALID, "%s", refusal);
        return NULL;
    }
    struct columba_session *session = calloc(1, sizeof(*session));
    if (session == NULL || !seen_init(&session->seen)) {
        error_fill(error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        columba_session_destroy(session);
        return NULL;
    }
    session->client = client;
    alarm_init(&session->renewal, renewal_is_due);
    library_now(client);
    if (client_time_is_known(client->core)) {
        number_make(session);
    }
    if (!session_fill(session, &open, error)) {
        columba_session_destroy(session);
        return NULL;
    }
    error_fill(error, COLUMBA_OK, "%s", "");
    return session;
}

struct columba_future *columba_session_next(struct columba_session *session,
                                            const struct columba_call *call)
{
    return session_ask(session, call, false);
}

struct columba_future *columba_session_close(struct columba_session *session,
                                             const struct columba_call *call)
{
    return session_ask(session, call, true);
}

void columba_session_destroy(struct columba_session *session)
{
    if (session == NULL) {
        return;
    }
    if (session->asking != NULL) {
        future_refuse(session->asking, ERR_CANCELLED, "the session was destroyed");
    }
    watched_clear(&session->watched);
    delivered_clear(&session->delivered);
    free(session->device_name);
    seen_clear(&session->seen);
    free(session);
}

/* Replaces a long poll that may no longer be one. */
static void poll_shorten(struct columba_future *future)
{
    const struct message *request = &future->first.request.message;
    if (future->first.is_under_way && request->type == MESSAGE_SYNC && request->sync.waits_long) {
        future_cancel_parts(future);
        page_ask(future);
        call_end(future);
    }
}

enum columba_error_code columba_session_watch(struct columba_session *session, const char *user)
{
    if (session == NULL || user == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    const enum columba_error_code code = watched_add(&session->watched, user);
    if (code == COLUMBA_ERROR_OK && session->asking != NULL) {
        poll_shorten(session->asking);
    }
    return code;
}

enum columba_error_code columba_session_unwatch(struct columba_session *session, const char *user)
{
    if (session == NULL || user == NULL || session->asking != NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    return watched_remove(&session->watched, user);
}
