/* columba_edit, _delete, _react, _set_column: changes of messages that were sent. */
#include <string.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "proto/change.h"

/* What both have in common. */
struct change_call {
    enum change_kind kind;
    const char *from;
    const char *conversation;
    struct columba_id message;
    const struct columba_id *change;
    struct call_content content; /* of an edit */
    const char *name;            /* of a column */
    struct slice value;          /* of a reaction or a column */
    bool is_sealed;              /* for devices alone: columba_secure.h */
    uint32_t flags;              /* enum change_flag */
};

/* A request that waits for its id, or for the message that it edits. */
struct change_state {
    struct message_change request;
    /* What an edit does not give stays as the message has it. */
    bool keeps_type;
    bool keeps_medium;
    bool keeps_mentions;
};

static struct change_state state_of(const struct change_call *change)
{
    const struct call_content *given = &change->content;
    if (change->kind != CHANGE_EDIT || given->type == COLUMBA_TYPE_SECURE) {
        return (struct change_state){.keeps_type = false};
    }
    bool drops_medium = given->media_url != NULL && given->media_url[0] == '\0';
    return (struct change_state){.keeps_type = given->type == 0 && !drops_medium,
                                 .keeps_medium = given->media_url == NULL,
                                 .keeps_mentions = given->envelope == NULL};
}

static bool keeps_any(struct change_state state)
{
    return state.keeps_type || state.keeps_medium || state.keeps_mentions;
}

/* The change's id stays zero where the library has to make it, and no node has told the time. */
static bool change_ids(struct columba_future *future, const struct change_call *change,
                       struct slice from, struct message_change *out_request)
{
    out_request->message = id_in(&change->message);
    if (!message_id_is_valid(&out_request->message)) {
        future_refuse(future, ERR_INVALID, "the message id is not a version 7 UUID");
        return false;
    }
    struct id actor = id_of_name(ID_USER, from);
    if (change->change != NULL) {
        out_request->change = id_in(change->change);
    } else if (client_time_is_known(future->client->core)) {
        out_request->change = client_message_id(future->client->core, &actor);
    } else {
        return true;
    }
    if (!message_id_is_valid(&out_request->change)) {
        future_refuse(future, ERR_INVALID, "the change id is not a version 7 UUID");
        return false;
    }
    future->message = id_out(&out_request->change);
    return true;
}

static bool edit_content(struct columba_future *future, const struct change_call *change,
                         struct message_change *request)
{
    struct call_content content = change->content;
    content.from = change->from;
    content.conversation_id = request->conversation;
    content.use = SEAL_USE_EDIT;
    content.is_plain = id_is_zero(&request->change) || keeps_any(state_of(change));
    if (!content.is_plain) {
        content.message = request->message;
    }
    if (content.created_at_ms == 0) {
        content.created_at_ms = message_id_unix_ms(&request->change);
    }
    return call_content_encode(future, &content, &request->content);
}

/* What a reaction or a column is bound to, when it is sealed. */
static struct content mark_place(const struct change_call *change, const struct id *user)
{
    struct content place = {.type = 0};
    if (change->kind == CHANGE_REACTION) {
        place.sender = slice_of(user->bytes, sizeof(user->bytes));
    } else {
        place.media_url = slice_of_text(change->name);
    }
    return place;
}

static bool mark_check(struct columba_future *future, const struct change_call *change)
{
    bool is_column = change->kind == CHANGE_COLUMN;
    size_t most = is_column           ? COLUMBA_COLUMN_MAX_BYTES
                  : change->is_sealed ? REACTION_MARK_MAX_BYTES - 1
                                      : COLUMBA_REACTION_MAX_BYTES;
    if (change->value.size > most) {
        future_refuse(future, ERR_TOO_LARGE, "%s has %zu bytes, and the limit is %zu",
                      is_column ? "the column's value" : "the reaction", change->value.size, most);
        return false;
    }
    struct slice name;
    if (is_column && !call_name(future, "column", change->name, &name)) {
        return false;
    }
    if (is_column && name.size > COLUMBA_COLUMN_NAME_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "a column's name has at most %u bytes",
                      COLUMBA_COLUMN_NAME_MAX_BYTES);
        return false;
    }
    return true;
}

/* An empty value stays empty: it takes back what there was. */
static bool mark_make(struct columba_future *future, const struct change_call *change,
                      const struct id *user, struct message_change *request)
{
    if (!mark_check(future, change)) {
        return false;
    }
    bool is_column = change->kind == CHANGE_COLUMN;
    if (is_column) {
        request->key.data = call_copy(future, slice_of_text(change->name));
        request->key.size = strlen(change->name);
    }
    uint8_t *bytes = call_allocate(future, 1 + change->value.size + SEAL_OVERHEAD_BYTES, 1);
    if (bytes == NULL || (is_column && request->key.data == NULL)) {
        return false;
    }
    if (change->value.size == 0) {
        return true;
    }
    struct content place = mark_place(change, user);
    size_t size = 1 + change->value.size;
    if (future->client->key == NULL || change->is_sealed) {
        bytes[0] = change->is_sealed ? MARK_SEALED : 0;
        memcpy(bytes + 1, change->value.data, change->value.size);
    } else {
        bytes[0] = MARK_SEALED;
        seal_body(future->client->key,
                  &(struct seal_place){&request->conversation, &request->message, &place,
                                       is_column ? SEAL_USE_COLUMN : SEAL_USE_REACTION},
                  change->value, bytes + 1);
        size += SEAL_OVERHEAD_BYTES;
    }
    request->content = slice_of(bytes, size);
    return true;
}

static bool change_content(struct columba_future *future, const struct change_call *change,
                           struct slice from, struct message_change *request)
{
    struct id user = id_of_name(ID_USER, from);
    switch (change->kind) {
    case CHANGE_EDIT:
        return edit_content(future, change, request);
    case CHANGE_REACTION:
    case CHANGE_COLUMN:
        return mark_make(future, change, &user, request);
    case CHANGE_DELETION:
    case CHANGE_HIDING:
    case CHANGE_PIN:
    case CHANGE_UNPIN:
        break;
    }
    return true;
}

static void request_submit(struct columba_future *future, const struct message_change *request)
{
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_CHANGE, .change = *request};
    call_route(part, PARTITION_CONVERSATION, &request->conversation);
    call_submit(future, part);
}

static void content_keep(const struct change_state *state, const struct columba_message *old,
                         struct content *content)
{
    const struct columba_envelope *envelope = old->envelope;
    if (state->keeps_type) {
        content->type = old->type;
    }
    if (state->keeps_medium) {
        content->media_url = slice_of_text(old->media_url);
        content->media_bytes = envelope->media_bytes;
        content->media_hash = slice_of(envelope->media_hash,
                                       envelope->media_hash != NULL ? COLUMBA_MEDIA_HASH_BYTES : 0);
    }
    if (state->keeps_mentions) {
        content->mentions = slice_of(envelope->mentions, envelope->mention_count * ID_BYTES);
        content->mentions_everybody = envelope->mentions_everybody;
    }
}

/* An edit that had to wait was not sealed before. `old`: what it edits; NULL: nothing is kept. */
static bool edit_seal(struct columba_future *future, struct message_change *request,
                      const struct columba_message *old)
{
    struct content content;
    enum columba_error error = content_decode(request->content, &content);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    if (content.created_at_ms == 0) {
        content.created_at_ms = message_id_unix_ms(&request->change);
    }
    if (old != NULL) {
        content_keep(future->state, old, &content);
    }
    return call_content_seal(future, &request->conversation, &request->message, SEAL_USE_EDIT,
                             &content, &request->content);
}

static bool keeps_something(const struct change_state *state, const struct columba_message *old)
{
    return (state->keeps_type && old->type != COLUMBA_TYPE_TEXT) ||
           (state->keeps_medium && old->media_url[0] != '\0') ||
           (state->keeps_mentions &&
            (old->envelope->mention_count > 0 || old->envelope->mentions_everybody));
}

/* Why the edit cannot keep what it does not give, or OK. With a key, it keeps only what the key
 * authenticates: the edit would vouch for whatever a node made up. */
static enum columba_error keeping_problem(const struct columba_future *future,
                                          const struct message_history_row *row,
                                          const struct columba_message *old)
{
    const bool is_authentic =
        old->problem == COLUMBA_ERROR_OK && (future->client->key == NULL || old->is_encrypted);
    if (is_authentic) {
        return COLUMBA_OK;
    }
    if (old->problem != COLUMBA_ERROR_OK && old->problem != COLUMBA_ERROR_WRONG_KEY) {
        return (enum columba_error)old->problem;
    }
    const bool lacks_edit = row->edited.size > 0 && old->edit_number == 0;
    return lacks_edit || keeps_something(future->state, old) ? ERR_WRONG_KEY : COLUMBA_OK;
}

static void edit_submit(struct columba_future *future, const struct columba_message *old)
{
    struct message_change *request = &((struct change_state *)future->state)->request;
    if (edit_seal(future, request, old)) {
        future->step = call_done_plain;
        request_submit(future, request);
    }
}

static void original_read(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct message_change *request = &((struct change_state *)future->state)->request;
    struct columba_message old;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_history *page = &answer->history;
    if (page->row_count == 0 || !id_equal(&page->rows[0].message, &request->message) ||
        page->rows[0].is_deleted) {
        request->flags |= CHANGE_INCOMPLETE; /* the node says why the message is not there */
        edit_submit(future, NULL);
        return;
    }
    if (!call_message_fill(future, &request->conversation, &page->rows[0], &old)) {
        return;
    }
    const enum columba_error problem = keeping_problem(future, &page->rows[0], &old);
    if (old.type == COLUMBA_TYPE_SECURE) {
        future_refuse(future, ERR_NOT_ALLOWED,
                      "the message is end-to-end encrypted and this edit is not: use columba "
                      "secure edit, or columba_secure_edit");
    } else if (problem != COLUMBA_OK) {
        future_refuse(future, problem,
                      "the edit cannot keep the message's type, media and mentions, so give all "
                      "three: %s",
                      old.problem != COLUMBA_ERROR_OK
                          ? old.problem_text
                          : "the message is not encrypted with the key");
    } else {
        edit_submit(future, &old);
    }
}

/* A node cannot merge the two: an application key binds the text to the type and the medium. The
 * read is at the keyspace's level, like the node's own read of the message. */
static void original_ask(struct columba_future *future, const struct message_change *request)
{
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_HISTORY_READ,
                         .history_read = {.conversation = request->conversation,
                                          .after = call_id_beside(request->message, -1),
                                          .before = call_id_beside(request->message, 1),
                                          .limit = 1}};
    future->step = original_read;
    call_route(part, PARTITION_CONVERSATION, &request->conversation);
    call_submit(future, part);
}

static void change_timed(struct columba_future *future)
{
    struct change_state *state = future->state;
    struct message_change *request = &state->request;
    struct id actor = id_of_name(ID_USER, request->actor);
    request->change = client_message_id(future->client->core, &actor);
    future->message = id_out(&request->change);
    if (keeps_any(*state)) {
        original_ask(future, request);
    } else if (request->kind != CHANGE_EDIT || edit_seal(future, request, NULL)) {
        request_submit(future, request);
    }
}

/* Columns have no other way, and are said to be the nodes' to read. */
static bool has_plain_text(const struct change_call *change)
{
    return change->kind == CHANGE_EDIT
               ? change->content.type != COLUMBA_TYPE_SECURE
               : change->kind == CHANGE_REACTION && change->value.size > 0 && !change->is_sealed;
}

static void change_submit(struct columba_future *future, const struct change_call *change)
{
    struct slice from;
    struct id conversation;
    if (!call_conversation(future, change->conversation, &conversation) ||
        !call_name(future, "sender", change->from, &from) ||
        (has_plain_text(change) && !call_may_be_plain(future, from, &conversation))) {
        return;
    }
    struct message_change request = {.conversation = conversation,
                                     .kind = (uint32_t)change->kind,
                                     .flags = change->flags,
                                     .consistency = future->consistency};
    request.actor.data = call_copy(future, from);
    request.actor.size = from.size;
    if (request.actor.data == NULL || !change_ids(future, change, from, &request) ||
        !change_content(future, change, from, &request)) {
        return;
    }
    struct change_state state = state_of(change);
    if (!id_is_zero(&request.change) && !keeps_any(state)) {
        request_submit(future, &request);
        return;
    }
    state.request = request;
    future->state = call_copy(future, slice_of(&state, sizeof(state)));
    if (future->state == NULL) {
        return;
    }
    if (id_is_zero(&request.change)) {
        call_when_timed(future, change_timed);
    } else {
        original_ask(future, &request);
    }
}

struct columba_future *columba_edit(struct columba_client *client,
                                    const struct columba_message_edit *edit,
                                    const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_message_edit own;
    if (call_arguments(future, edit, &own, sizeof(own))) {
        change_submit(future, &(struct change_call){.kind = CHANGE_EDIT,
                                                    .from = own.from,
                                                    .conversation = own.conversation,
                                                    .message = own.message,
                                                    .change = own.change,
                                                    .content = {.body = own.body,
                                                                .body_bytes = own.body_bytes,
                                                                .media_url = own.media_url,
                                                                .created_at_ms = own.edited_at_ms,
                                                                .envelope = own.envelope,
                                                                .type = own.type}});
    }
    return call_end(future);
}

static bool deletion_flags(struct columba_future *future,
                           const struct columba_message_delete *deletion, uint32_t *out_flags)
{
    const uint64_t known =
        COLUMBA_DELETE_UNSIGNED | (deletion->only_for_me ? 0 : COLUMBA_DELETE_AS_MODERATOR);
    if ((deletion->flags & ~known) != 0) {
        future_refuse(
            future, ERR_INVALID,
            "a deletion has unknown flags, or is both a moderator's and only for one user");
        return false;
    }
    *out_flags =
        (deletion->flags & COLUMBA_DELETE_UNSIGNED) != 0 ? CHANGE_ENCRYPTED_TOO : CHANGE_ONLY_PLAIN;
    *out_flags |= (deletion->flags & COLUMBA_DELETE_AS_MODERATOR) != 0 ? CHANGE_AS_MODERATOR : 0;
    return true;
}

struct columba_future *columba_delete(struct columba_client *client,
                                      const struct columba_message_delete *delete_,
                                      const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_message_delete own;
    uint32_t flags;
    if (call_arguments(future, delete_, &own, sizeof(own)) &&
        deletion_flags(future, &own, &flags)) {
        change_submit(
            future, &(struct change_call){.kind = own.only_for_me ? CHANGE_HIDING : CHANGE_DELETION,
                                          .flags = flags,
                                          .from = own.from,
                                          .conversation = own.conversation,
                                          .message = own.message,
                                          .change = own.change});
    }
    return call_end(future);
}

struct columba_future *columba_react(struct columba_client *client,
                                     const struct columba_message_react *react,
                                     const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_message_react own;
    if (call_arguments(future, react, &own, sizeof(own))) {
        change_submit(future, &(struct change_call){.kind = CHANGE_REACTION,
                                                    .from = own.from,
                                                    .conversation = own.conversation,
                                                    .message = own.message,
                                                    .change = own.change,
                                                    .value = slice_of_text(
                                                        own.reaction != NULL ? own.reaction : "")});
    }
    return call_end(future);
}

struct columba_future *react_sealed(struct columba_client *client,
                                    const struct columba_message_react *react, struct slice sealed,
                                    const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (call_is_begun(future)) {
        change_submit(future, &(struct change_call){.kind = CHANGE_REACTION,
                                                    .from = react->from,
                                                    .conversation = react->conversation,
                                                    .message = react->message,
                                                    .change = react->change,
                                                    .value = sealed,
                                                    .is_sealed = true});
    }
    return call_end(future);
}

struct columba_future *columba_set_column(struct columba_client *client,
                                          const struct columba_message_column *column,
                                          const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_message_column own;
    if (call_arguments(future, column, &own, sizeof(own))) {
        change_submit(future, &(struct change_call){.kind = CHANGE_COLUMN,
                                                    .from = own.from,
                                                    .conversation = own.conversation,
                                                    .message = own.message,
                                                    .change = own.change,
                                                    .name = own.name,
                                                    .value = slice_of(own.value, own.value_bytes)});
    }
    return call_end(future);
}

struct columba_future *columba_pin(struct columba_client *client,
                                   const struct columba_message_pin *pin,
                                   const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_message_pin own;
    if (call_arguments(future, pin, &own, sizeof(own))) {
        change_submit(future,
                      &(struct change_call){.kind = own.is_taken_down ? CHANGE_UNPIN : CHANGE_PIN,
                                            .from = own.from,
                                            .conversation = own.conversation,
                                            .message = own.message,
                                            .change = own.change});
    }
    return call_end(future);
}

struct columba_id columba_future_change(const struct columba_future *future)
{
    return columba_future_message(future);
}
