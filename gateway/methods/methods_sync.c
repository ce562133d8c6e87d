/*
 * Sync: one page of a library session per call.
 *
 * Asking a session for its next page confirms the previous one. So a session continues only if the
 * request's cursor carries the random tag of the page that the session gave out last. Any other
 * cursor (a lost response, another gateway's page, a restart) opens a new session at that cursor.
 *
 * A call without a cursor is a new client of the device, or a late copy of an old client's first
 * call. Its page starts the next generation. Only a client that returns with that page's cursor has
 * proved that it is alive, and ends the older generation's call with a permanent error.
 *
 *   cursor = version (1 byte), generation (7 bits), flags (1 bit), page tag (8 bytes),
 *            the library's cursor
 */
#include "gateway/methods/methods.h"

#define CURSOR_VERSION 1u
#define CURSOR_HEADER_BYTES 10u
/* The page was the first of its session, and had caught up. Such a page comes at once, so a device
 * that reaches another gateway with every call would spin unless the next one is skipped. */
#define CURSOR_REOPENED 1u
#define GENERATION_MASK 0x7fu
/* A node answers within 15 s, even without events. */
#define SYNC_TIMEOUT_MS 25000u

struct sync_cursor {
    uint8_t flags;
    uint8_t generation;
    uint64_t page_tag;
    struct slice position;
};

static struct sync_cursor cursor_read(struct call *call, ProtobufCBinaryData bytes)
{
    if (bytes.len <= CURSOR_HEADER_BYTES || bytes.data[0] != CURSOR_VERSION) {
        input_require(call, bytes.len == 0, "cursor: expected the cursor of a Sync response");
        return (struct sync_cursor){0};
    }
    return (struct sync_cursor){
        .flags = bytes.data[1] & CURSOR_REOPENED,
        .generation = bytes.data[1] >> 1,
        .page_tag = bytes_get_u64_be(bytes.data + 2),
        .position = slice_of(bytes.data + CURSOR_HEADER_BYTES, bytes.len - CURSOR_HEADER_BYTES),
    };
}

static ProtobufCBinaryData cursor_write(struct call *call, struct sync_cursor cursor)
{
    const size_t size = CURSOR_HEADER_BYTES + cursor.position.size;
    uint8_t *bytes = output_allocate(call, size);
    if (bytes == NULL) {
        return (ProtobufCBinaryData){0};
    }
    bytes[0] = CURSOR_VERSION;
    bytes[1] = (uint8_t)(cursor.generation << 1) | cursor.flags;
    bytes_put_u64_be(bytes + 2, cursor.page_tag);
    memcpy(bytes + CURSOR_HEADER_BYTES, cursor.position.data, cursor.position.size);
    return (ProtobufCBinaryData){size, bytes};
}

static void session_end(struct gateway *gateway, struct session *session,
                        const struct columba_error_info *reason)
{
    if (session->waiting != NULL) {
        status_from_library(&session->waiting->status, reason);
        call_finish(session->waiting);
    }
    sessions_drop(&gateway->sessions, session);
}

static struct session *session_at(struct call *call, struct sync_cursor cursor)
{
    static const struct columba_error_info displaced = {
        .code = COLUMBA_ERROR_DISPLACED,
        .text =
            "a newer Sync of this device has replaced this one; give each client its own device",
    };
    /* The call may be a late copy, so the client that still waits must try again. */
    static const struct columba_error_info interrupted = {
        .code = COLUMBA_ERROR_UNAVAILABLE,
        .retryable = true,
        .text = "another Sync of this device has interrupted this one; try again",
    };
    const bool has_cursor = cursor.position.size > 0;
    struct sessions *sessions = &call->gateway->sessions;
    struct session *session = sessions_find(sessions, &call->claims);
    if (session != NULL && session->waiting == NULL && session->page_tag == cursor.page_tag) {
        return session;
    }
    if (session != NULL) {
        const uint8_t next = (session->generation + 1) & GENERATION_MASK;
        const uint8_t lead = (cursor.generation - session->generation) & GENERATION_MASK;
        const bool displaces = has_cursor && lead > 0 && lead <= GENERATION_MASK / 2;
        cursor.generation = has_cursor ? cursor.generation : next;
        session_end(call->gateway, session, displaces ? &displaced : &interrupted);
    }
    session = sessions_open(sessions, &call->claims, cursor.position, &call->status);
    if (session != NULL) {
        session->skips_empty_pages = cursor.flags & CURSOR_REOPENED;
        session->generation = cursor.generation;
    }
    return session;
}

static struct columba_future *page_request(struct call *call, uint32_t timeout_ms)
{
    /* Events are always one user's, also with an administrator's token. */
    struct columba_call_as options = COLUMBA_CALL_AS(call->claims.user, call->claims.device);
    options.call.timeout_ms = timeout_ms;
    call->session->waiting = call;
    struct columba_future *future = columba_session_next(call->session->handle, &options.call);
    if (future == NULL) {
        sessions_drop(&call->gateway->sessions, call->session);
    }
    return future;
}

static struct columba_future *sync_start(struct call *call, const void *input)
{
    const Columba__V1__SyncRequest *request = input;
    const struct sync_cursor cursor = cursor_read(call, request->cursor);
    call->session = input_is_valid(call) ? session_at(call, cursor) : NULL;
    return call->session == NULL ? NULL : page_request(call, call->options.call.timeout_ms);
}

static void sync_fail(struct call *call)
{
    /* The session may have been displaced by this very client's attempt on another gateway.
     * Only the client knows whether it still wants the session, and a retry says so. */
    if (call->status.cause == COLUMBA_ERROR_DISPLACED) {
        status_fail(&call->status, STATUS_UNAVAILABLE,
                    "the device's session has moved to another gateway; try again");
    }
    sessions_drop(&call->gateway->sessions, call->session);
    call_finish(call);
}

static void sync_done(struct call *call)
{
    if (call->status.code != STATUS_OK) {
        sync_fail(call);
        return;
    }
    struct session *session = call->session;
    const struct columba_session_page *page = columba_future_session(call->future);
    const uint64_t elapsed_ms = (uv_hrtime() - call->started_ns) / 1000000;
    if (session->skips_empty_pages && page->count == 0 &&
        elapsed_ms < call->options.call.timeout_ms) {
        session->skips_empty_pages = !page->is_complete;
        call_await(call, page_request(call, call->options.call.timeout_ms - (uint32_t)elapsed_ms));
        return;
    }
    /* The old tag is void from here on, even if the response cannot be built. */
    session->is_first_page = session->page_tag == 0;
    randombytes_buf(&session->page_tag, sizeof(session->page_tag));
    session->page_tag |= 1;
    session->skips_empty_pages = false;
    session->waiting = NULL;
    session->idle_since_ms = uv_now(&call->gateway->loop);
    call_finish(call);
}

static Columba__V1__Membership *membership_output(struct call *call,
                                                  const struct columba_membership *membership)
{
    Columba__V1__Membership *out = membership == NULL ? NULL : output_allocate(call, sizeof(*out));
    if (out != NULL) {
        columba__v1__membership__init(out);
        out->kind = (Columba__V1__MembershipKind)membership->kind;
        out->users = output_texts(call, membership->users, membership->user_count, &out->n_users);
        out->total = (uint32_t)membership->total;
    }
    return out;
}

static void event_fill(struct call *call, const struct columba_session_event *event,
                       Columba__V1__Event *out)
{
    if (protobuf_c_enum_descriptor_get_value(&columba__v1__event_type__descriptor,
                                             (int)event->type) != NULL) {
        out->type = (Columba__V1__EventType)event->type;
    }
    out->conversation = output_text(call, event->name);
    out->actor =
        output_text(call, event->type == COLUMBA_SESSION_MESSAGE ? event->message.from : event->by);
    out->own = event->is_own;
    out->change_id = output_id(call, event->change);
    out->at_ms = (int64_t)event->at_ms;
    out->membership = membership_output(call, event->membership);
    switch (event->type) {
    case COLUMBA_SESSION_MESSAGE:
    case COLUMBA_SESSION_DELETED:
    case COLUMBA_SESSION_EDITED:
    case COLUMBA_SESSION_REACTION:
    case COLUMBA_SESSION_PINNED:
    case COLUMBA_SESSION_UNPINNED:
        out->message = output_message(call, &event->message);
        __attribute__((fallthrough));
    case COLUMBA_SESSION_MARKER:
    case COLUMBA_SESSION_CLEARED:
    case COLUMBA_SESSION_HIDDEN:
    case COLUMBA_SESSION_DELIVERED:
    case COLUMBA_SESSION_READ:
        out->message_id = output_id(call, event->message.id);
        break;
    default:
        break;
    }
}

static void sync_fill(struct call *call, void *output)
{
    Columba__V1__SyncResponse *response = output;
    const struct columba_session_page *page = columba_future_session(call->future);
    const struct sync_cursor cursor = {
        .flags = call->session->is_first_page && page->is_complete ? CURSOR_REOPENED : 0,
        .generation = call->session->generation,
        .page_tag = call->session->page_tag,
        .position = slice_of(page->cursor, page->cursor_bytes),
    };
    response->cursor = cursor_write(call, cursor);
    response->caught_up = page->is_complete;
    response->events =
        output_list(call, &columba__v1__event__descriptor, page->count, &response->n_events);
    for (size_t i = 0; i < response->n_events; i++) {
        const struct columba_session_event *event = &page->events[i];
        if (*event->name == '\0' && !columba_id_is_zero(&event->conversation)) {
            /* The name could not be looked up, and without it the device would lose the event. */
            response->events[i]->type = COLUMBA__V1__EVENT_TYPE__EVENT_TYPE_GAP;
        } else {
            event_fill(call, event, response->events[i]);
        }
    }
}

void sync_drain(struct gateway *gateway)
{
    static const struct columba_error_info reason = {
        .code = COLUMBA_ERROR_SHUTTING_DOWN,
        .retryable = true,
        .text = "the gateway is shutting down; try again",
    };
    list_for_each_safe(link, &gateway->sessions.all)
    {
        session_end(gateway, container_of(link, struct session, link), &reason);
    }
}

const struct method sync_methods[] = {
    {.name = "Sync",
     .repeat = REPEAT_CURSOR,
     .is_long_poll = true,
     .start = sync_start,
     .fill = sync_fill,
     .done = sync_done,
     .timeout_ms = SYNC_TIMEOUT_MS},
    {.name = NULL},
};
