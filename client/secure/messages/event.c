#include "client/secure/messages/event.h"
#include "client/secure/refusal.h"

#include "proto/content.h"

/* Of a message that was not read the store keeps that it is there; of what was done to one nothing.
 */
static void event_refuse(struct columba_future *page, struct columba_session_event *event,
                         const char *why)
{
    if (event->type != COLUMBA_SESSION_MESSAGE) {
        session_row_set(page, event, ROW_REFUSED, NULL);
    }
    event->message.body = "";
    event->message.body_bytes = 0;
    event->message.reaction_count = 0;
    event->message.reaction_totals = NULL;
    event->message.problem = COLUMBA_ERROR_WRONG_KEY;
    event->message.problem_text = why;
}

/* Its text came with an event before. */
static void event_close(struct columba_session_event *event)
{
    event->message.body = "";
    event->message.body_bytes = 0;
    event->message.problem = COLUMBA_ERROR_WRONG_KEY;
    event->message.problem_text = "an encrypted text is delivered only once, with its message";
}

static bool is_sealed(struct slice bytes)
{
    struct content content;
    return content_decode(bytes, &content) == COLUMBA_OK && content.type == COLUMBA_TYPE_SECURE;
}

static bool is_plain(struct slice bytes)
{
    struct content content;
    return content_decode(bytes, &content) == COLUMBA_OK && content.type != COLUMBA_TYPE_SECURE;
}

/* Without what was done to it since: that comes with events of its own. */
static struct message_history_row as_sent(const struct message_history_row *row)
{
    struct message_history_row sent = *row;
    sent.edited = sent.marks = sent.totals = slice_of(NULL, 0);
    sent.edit_number = 0;
    sent.proof = sent.edit_proof = slice_of(NULL, 0);
    return sent;
}

/* What the row says of its own encryption does not count: only event_vouch does. */
static bool event_fill(struct columba_future *page, struct columba_session_event *event,
                       const struct message_history_row *row)
{
    struct id conversation = id_in(&event->conversation);
    if (!call_message_fill(page, &conversation, row, &event->message)) {
        return false;
    }
    call_message_vouch(&event->message, false);
    return true;
}

/* The text of a message, or of its edit, as `event` has it now. */
static bool text_sealed(const struct columba_session_event *event, uint8_t kind, struct sealed *out)
{
    const struct columba_message *message = &event->message;
    *out = (struct sealed){.read = message_read,
                           .kind = kind,
                           .from = message->from,
                           .body = slice_of(message->body, message->body_bytes)};
    return message->problem == COLUMBA_ERROR_OK && message->type == COLUMBA_TYPE_SECURE;
}

static bool reaction_sealed(const struct columba_session_event *event,
                            const struct message_history_row *row, struct sealed *out)
{
    struct id user = id_of_name(ID_USER, slice_of_text(event->by));
    struct mls_message_view view;
    struct mark_reader reader;
    struct mark mark;
    mark_reader_init(&reader, row->marks);
    while (mark_next(&reader, &mark)) {
        if (mark.kind == MARK_REACTION && slice_equal(mark.key, slice_of(user.bytes, ID_BYTES))) {
            *out = (struct sealed){
                .read = message_read, .kind = TEXT_REACTION, .from = event->by, .body = mark.value};
            return mark.is_sealed && mls_peek(mark.value, &view) == MLS_OK;
        }
    }
    return false;
}

/* Whether an edit or a reaction is to be opened. One that is not as its message is refused: beside
 * a true change the nodes could show a text of their own, and it would be kept as opened. */
static bool change_fits(struct columba_future *page, struct columba_session_event *event,
                        const struct message_history_row *row, bool is_encrypted)
{
    if (is_encrypted && is_plain(row->content)) {
        event_refuse(
            page, event,
            "this change is encrypted but its message is not, so the message is unauthenticated");
        return false;
    }
    if (!is_encrypted && is_sealed(row->content)) {
        event_refuse(
            page, event,
            "the message is encrypted but this change is not, so the change is unauthenticated");
    }
    return is_encrypted;
}

bool event_sealed(struct columba_future *page, struct columba_session_event *event,
                  struct sealed *out_sealed)
{
    struct message_history_row row;
    call_message_vouch(&event->message, false);
    if (event->type == COLUMBA_SESSION_HIDDEN) {
        *out_sealed = (struct sealed){.read = hiding_read, .from = ""};
        return true;
    }
    if (event->type == COLUMBA_SESSION_CLEARED) {
        *out_sealed = (struct sealed){.read = clearing_read, .from = ""};
        return true;
    }
    if (!session_row(page, event, &row) || row.is_undecided) {
        return false;
    }
    if (row.is_deleted) {
        *out_sealed = (struct sealed){.read = deletion_read, .from = event->message.from};
        return event->type == COLUMBA_SESSION_DELETED;
    }
    const bool has_sealed = is_sealed(row.content) || is_sealed(row.edited);
    switch (event->type) {
    case COLUMBA_SESSION_MESSAGE:
        row = as_sent(&row);
        return has_sealed && event_fill(page, event, &row) &&
               text_sealed(event, TEXT_MESSAGE, out_sealed);
    case COLUMBA_SESSION_EDITED:
        return change_fits(page, event, &row, text_sealed(event, TEXT_EDIT, out_sealed));
    case COLUMBA_SESSION_REACTION:
        return change_fits(page, event, &row, reaction_sealed(event, &row, out_sealed));
    default:
        if (has_sealed) {
            event_close(event);
        }
        return false;
    }
}

void event_count_refused(struct device *device, const struct columba_future *page,
                         const struct columba_session_event *event)
{
    if (!page->is_done && session_row_origin(page, event) == ROW_REFUSED) {
        refusal_count(device, REFUSED_FORGERY, slice_of(event->message.id.bytes, ID_BYTES),
                      slice_of(event->change.bytes, ID_BYTES));
    }
}

/* ---- opened ---- */

/* The row of a change that was opened. Its message was not, and the nodes can put around that what
 * they like: a reply, a medium, a time. False: no memory. */
static bool row_strip(struct columba_future *page, struct message_history_row *row)
{
    struct content told;
    if (content_decode(row->content, &told) != COLUMBA_OK) {
        return true; /* nothing of it is shown */
    }
    const struct content bare = {.type = COLUMBA_TYPE_SECURE,
                                 .created_at_ms = message_id_unix_ms(&row->message),
                                 .sender = told.sender,
                                 .lifetime_s = told.lifetime_s};
    return call_content_put(page, &bare, &row->content);
}

/* The nodes cannot reject an encrypted system message, so it is shown as its sender's text. False:
 * no memory. */
static bool system_type_drop(struct columba_future *page, struct slice *bytes)
{
    struct content content;
    if (content_decode(*bytes, &content) != COLUMBA_OK || content.type != CONTENT_TYPE_SYSTEM) {
        return true;
    }
    /* Encoding it again could change other bytes that its proof covers. */
    uint8_t *copy = call_copy(page, *bytes);
    if (copy != NULL) {
        copy[CONTENT_TYPE_AT] = CONTENT_TYPE_TEXT;
        bytes->data = copy;
    }
    return copy != NULL;
}

/* A moderator cannot remove what has expired on the nodes, so it must not outlive that here. */
static uint32_t lifetime_of(const struct device *device, const struct message_history_row *row,
                            const struct task *task)
{
    const bool is_shorter =
        row->lifetime_s > 0 && (task->retention_s == 0 || row->lifetime_s < task->retention_s);
    return device->allows_moderation && is_shorter ? row->lifetime_s : task->retention_s;
}

/* The event as if nodes had the text in the clear, and the row as it is to be kept. */
static bool text_open(const struct device *device, struct columba_future *page,
                      struct columba_session_event *event, const struct message_history_row *row,
                      struct slice content, const struct task *task)
{
    struct message_history_row kept = as_sent(row), shown = kept;
    if (!system_type_drop(page, &content)) {
        return false;
    }
    shown.content = content;
    if (task->kind == TEXT_EDIT) {
        shown.edited = kept.edited = content;
        shown.edit_number = kept.edit_number = row->edit_number;
        kept.edit_proof = task->proof;
    } else {
        kept.content = content;
        shown.lifetime_s = kept.lifetime_s = lifetime_of(device, row, task);
        kept.proof = task->proof;
    }
    if (!event_fill(page, event, &shown)) {
        return false;
    }
    event->message.created_at_ms = columba_message_id_unix_ms(&event->message.id);
    return session_row_set(page, event, ROW_OPENED, &kept);
}

static bool reaction_keep(struct columba_future *page, const struct columba_session_event *event,
                          const struct message_history_row *row, const struct id *user,
                          struct slice text)
{
    uint8_t room[MARK_HEAD_MAX_BYTES + ID_BYTES + COLUMBA_REACTION_MAX_BYTES];
    struct message_history_row kept = as_sent(row);
    const struct mark mark = {
        .kind = MARK_REACTION, .key = slice_of(user->bytes, ID_BYTES), .value = text};
    struct writer writer = writer_of(room, sizeof(room));
    mark_write(&mark, &writer);
    kept.marks = writer_done(&writer);
    return session_row_set(page, event, ROW_OPENED, &kept);
}

static bool reaction_open(struct columba_future *page, struct columba_session_event *event,
                          const struct message_history_row *row, struct slice text)
{
    struct id user = id_of_name(ID_USER, slice_of_text(event->by));
    struct columba_reaction *reaction = call_allocate(page, 1, sizeof(*reaction));
    struct columba_message *message = &event->message;
    const struct message_history_row sent = as_sent(row);
    if (reaction == NULL || !event_fill(page, event, &sent)) {
        return false;
    }
    if (text.size > COLUMBA_REACTION_MAX_BYTES) {
        text = slice_of("", 0); /* that is no reaction, whoever has sealed it */
    }
    *reaction = (struct columba_reaction){
        .user = id_out(&user), .text = (const char *)text.data, .is_encrypted = true};
    message->type = COLUMBA_TYPE_TEXT;
    message->body = "";
    message->body_bytes = 0;
    message->reactions = reaction;
    message->reaction_count = text.size > 0 ? 1 : 0;
    return reaction_keep(page, event, row, &user, text);
}

/* False: no memory. */
static bool event_fail(struct columba_future *page, struct columba_session_event *event,
                       const struct task *task)
{
    const char *why = call_copy(page, slice_of_text(task->problem_text));
    event_refuse(page, event, why);
    event->message.problem = (enum columba_error_code)task->problem;
    if (why == NULL || task->wrap.size == 0) {
        return why != NULL;
    }
    const struct message_history_row wrapped = {.message = id_in(&task->message),
                                                .edited = task->wrap,
                                                .edit_proof = task->proof,
                                                .edit_number = event->message.edit_number};
    return session_row_set(page, event, ROW_WRAPPED, &wrapped);
}

/* The device has checked one name; nothing else that the nodes say of who has done it counts. */
static void event_vouch(const struct device *device, struct columba_session_event *event)
{
    const char *who = event->type == COLUMBA_SESSION_REACTION ? event->by : event->message.from;
    event->by = event->by[0] != '\0' ? who : "";
    event->is_own = strcmp(who, device->user) == 0;
    event->message.is_encrypted = true;
}

/* Nothing but the id, though the nodes may tell it as a change, with a message of their own. */
static bool hiding_open(struct columba_future *page, struct columba_session_event *event,
                        const struct task *task)
{
    event->by = "";
    event->is_own = event->is_own || task->is_proven;
    event->message =
        (struct columba_message){.id = task->message,
                                 .from = "",
                                 .body = "",
                                 .media_url = "",
                                 .is_encrypted = task->is_proven,
                                 .problem = (enum columba_error_code)task->problem,
                                 .problem_text = call_copy(page, slice_of_text(task->problem_text)),
                                 .envelope = &call_no_envelope};
    return event->message.problem_text != NULL;
}

/* The signature is for who has deleted which message, and for nothing else in the nodes' row. */
static bool deletion_open(const struct device *device, struct columba_future *page,
                          struct columba_session_event *event, const char *signer)
{
    const struct message_history_row signed_for = {
        .message = id_in(&event->message.id),
        .is_deleted = true,
        .is_moderated = strcmp(signer, event->message.from) != 0,
        .deleted_sender = slice_of_text(event->message.from)};
    event_vouch(device, event);
    if (signed_for.is_moderated) {
        event->by = COLUMBA_MODERATOR;
    }
    return session_row_set(page, event, ROW_OPENED, &signed_for);
}

bool event_open(const struct device *device, struct columba_future *page,
                struct columba_session_event *event, const struct task *task)
{
    struct message_history_row row;
    if (event->type == COLUMBA_SESSION_HIDDEN || event->type == COLUMBA_SESSION_CLEARED) {
        return hiding_open(page, event, task);
    }
    if (task->problem != COLUMBA_OK) {
        return event_fail(page, event, task);
    }
    if (event->type == COLUMBA_SESSION_DELETED) {
        return !task->is_proven || deletion_open(device, page, event, task->from);
    }
    const struct slice text = slice_of(call_copy(page, task->body), task->body.size);
    if (text.data == NULL || !session_row(page, event, &row) ||
        (task->kind != TEXT_MESSAGE && !row_strip(page, &row))) {
        return false;
    }
    bool is_open = task->kind == TEXT_REACTION ? reaction_open(page, event, &row, text)
                                               : text_open(device, page, event, &row, text, task);
    if (is_open) {
        event_vouch(device, event);
    }
    return is_open;
}
