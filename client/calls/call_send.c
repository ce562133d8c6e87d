#include <sodium.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "proto/content.h"

#undef columba_send /* columba_compat.h */

static struct call_content send_content(const struct columba_message_send *send)
{
    return (struct call_content){.from = send->from,
                                 .body = send->body,
                                 .body_bytes = send->body_bytes,
                                 .media_url = send->media_url,
                                 .created_at_ms = send->created_at_ms,
                                 .envelope = send->envelope,
                                 .type = send->type};
}

static struct id message_id_of(struct columba_future *future,
                               const struct columba_message_send *send, struct slice from)
{
    if (send->message != NULL) {
        return id_in(send->message);
    }
    struct id sender = id_of_name(ID_USER, from);
    return client_message_id(future->client->core, &sender);
}

struct columba_id columba_message_id_next(struct columba_client *client, const char *sender)
{
    if (client == NULL || sender == NULL) {
        return (struct columba_id){{0}};
    }
    struct id user = id_of_name(ID_USER, slice_of_text(sender));
    uint64_t now_ms = library_wall_ms();
    uint64_t bits;
    randombytes_buf(&bits, sizeof(bits));
    client->last_own_id = now_ms > message_id_unix_ms(&client->last_own_id)
                              ? message_id_make(now_ms, bits, &user)
                              : message_id_next(&client->last_own_id, &user);
    return id_out(&client->last_own_id);
}

/* ---- to a user: the direct conversation is made when the first message finds none ---- */

struct direct_state {
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    struct message send;
    struct slice from;
    struct message_member other;
    bool is_made; /* it was asked to be */
};

static void direct_done(struct part *part, const struct message *answer);

static void direct_ask(struct columba_future *future, const struct message *message)
{
    struct part *part = &future->first;
    const struct id conversation = ((struct direct_state *)future->state)->send.send.conversation;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY, .message = *message};
    call_route(part, PARTITION_CONVERSATION, &conversation);
    future->step = direct_done;
    call_submit(future, part);
}

static void direct_done(struct part *part, const struct message *answer)
{
    (void)answer;
    struct columba_future *future = part->future;
    struct direct_state *state = future->state;
    if (part->request.message.type == MESSAGE_CONVERSATION_CREATE) {
        if (call_part_ok(part)) {
            direct_ask(future, &state->send);
        }
        return;
    }
    if (part->request.error.code != ERR_UNKNOWN_CONVERSATION || state->is_made) {
        call_done_plain(part, answer);
        return;
    }
    state->is_made = true;
    direct_ask(future,
               &(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                                 .conversation_create = {.name = slice_of_text(state->name),
                                                         .by = state->from,
                                                         .members = &state->other,
                                                         .member_count = 1,
                                                         .consistency = future->consistency}});
}

bool send_direct_name(struct columba_future *future, const struct columba_message_send *send,
                      char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    struct slice from, to;
    if (send->to != NULL) {
        future_refuse(future, ERR_INVALID, "send to a conversation or to a user, not both");
        return false;
    }
    if (!call_name(future, "sender", send->from, &from) ||
        !call_name(future, "user", send->to_user, &to)) {
        return false;
    }
    if (!columba_direct_name(send->from, send->to_user, out_name)) {
        future_refuse(future, ERR_INVALID,
                      "a direct conversation needs another user; for notes to self, create a "
                      "conversation with one member");
        return false;
    }
    return true;
}

/* False, and the future is refused. */
static bool direct_begin(struct columba_future *future, const struct columba_message_send *send)
{
    struct direct_state *state = call_allocate(future, 1, sizeof(*state));
    if (state == NULL) {
        return false;
    }
    state->is_made = false;
    if (!send_direct_name(future, send, state->name) ||
        !call_user(future, "sender", send->from, &state->from) ||
        !call_user(future, "user", send->to_user, &state->other.name)) {
        return false;
    }
    future->state = state;
    return true;
}

static void content_submit(struct columba_future *future, struct direct_state *direct,
                           const struct id *conversation, const struct id *message,
                           struct slice bytes)
{
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_SEND,
                                             .send = {.conversation = *conversation,
                                                      .message = *message,
                                                      .content = bytes,
                                                      .consistency = future->consistency}};
    if (direct != NULL) {
        future->state = direct;
        direct->send = part->request.message;
        direct_ask(future, &direct->send);
        return;
    }
    call_route(part, PARTITION_CONVERSATION, conversation);
    call_submit(future, part);
}

/* A message that waits for its id, and with it for its seal. */
struct unsent {
    struct direct_state *direct; /* NULL: to a conversation */
    struct id conversation;
    struct slice plain; /* its content */
};

static void unsent_submit(struct columba_future *future)
{
    const struct unsent *unsent = future->state;
    struct content content;
    struct slice bytes;
    enum columba_error error = content_decode(unsent->plain, &content);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    struct id sender = id_of_name(ID_USER, content.sender);
    struct id message = client_message_id(future->client->core, &sender);
    future->message = id_out(&message);
    if (content.created_at_ms == 0) {
        content.created_at_ms = message_id_unix_ms(&message);
    }
    if (call_content_seal(future, &unsent->conversation, &message, SEAL_USE_BODY, &content,
                          &bytes)) {
        content_submit(future, unsent->direct, &unsent->conversation, &message, bytes);
    }
}

static void send_when_timed(struct columba_future *future, struct direct_state *direct,
                            struct call_content *content)
{
    struct unsent *unsent = call_allocate(future, 1, sizeof(*unsent));
    if (unsent == NULL) {
        return;
    }
    content->is_plain = true;
    unsent->direct = direct;
    unsent->conversation = content->conversation_id;
    future->state = unsent;
    if (call_content_encode(future, content, &unsent->plain)) {
        call_when_timed(future, unsent_submit);
    }
}

static void send_submit(struct columba_future *future, const struct columba_message_send *send)
{
    struct call_content content = send_content(send);
    struct slice from, bytes;
    if (send->to_user != NULL && !direct_begin(future, send)) {
        return;
    }
    struct direct_state *direct = send->to_user == NULL ? NULL : future->state;
    if (!call_name(future, "conversation", direct == NULL ? send->to : direct->name,
                   &content.conversation) ||
        !call_content_check(future, &content, &from)) {
        return;
    }
    content.conversation_id = id_of_name(ID_CONVERSATION, content.conversation);
    if (send->type != COLUMBA_TYPE_SECURE &&
        !call_may_be_plain(future, from, &content.conversation_id)) {
        return;
    }
    if (send->message == NULL && !client_time_is_known(future->client->core)) {
        send_when_timed(future, direct, &content);
        return;
    }
    content.message = message_id_of(future, send, from);
    if (!message_id_is_valid(&content.message)) {
        future_refuse(future, ERR_INVALID, "the message id is not a version 7 UUID");
        return;
    }
    future->message = id_out(&content.message);
    if (call_content_encode(future, &content, &bytes)) {
        content_submit(future, direct, &content.conversation_id, &content.message, bytes);
    }
}

struct columba_future *columba_send(struct columba_client *client,
                                    const struct columba_message_send *send,
                                    const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_message_send own;
    if (call_arguments(future, send, &own, sizeof(own))) {
        send_submit(future, &own);
    }
    return call_end(future);
}

/* --- in steps, for a queue that outlives the process ------------------------------------------ */

bool send_plain(struct columba_future *future, const struct columba_message_send *send,
                struct slice *out_content)
{
    struct call_content content = send_content(send);
    content.is_plain = true;
    return call_name(future, "conversation", send->to, &content.conversation) &&
           call_content_encode(future, &content, out_content);
}

/* False, and the future is refused. */
static bool timed_content(struct columba_future *future, const struct id *message,
                          struct slice plain, struct content *out)
{
    if (content_decode(plain, out) != COLUMBA_OK) {
        future_refuse(future, ERR_CORRUPT, "the saved message is malformed");
        return false;
    }
    out->created_at_ms = message_id_unix_ms(message);
    return true;
}

bool send_time(struct columba_future *future, const struct id *message, struct slice plain,
               struct slice *out_content)
{
    struct content content;
    return timed_content(future, message, plain, &content) &&
           call_content_put(future, &content, out_content);
}

bool send_seal(struct columba_future *future, const struct id *conversation,
               const struct id *message, struct slice plain, struct slice *out_content)
{
    struct content content;
    return timed_content(future, message, plain, &content) &&
           call_content_seal(future, conversation, message, SEAL_USE_BODY, &content, out_content);
}

struct columba_future *send_sealed(struct columba_client *client, const struct id *conversation,
                                   const struct id *message, struct slice content)
{
    struct columba_future *future = call_begin(client, NULL, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    const void *copy = call_copy(future, content);
    if (copy != NULL) {
        content_submit(future, NULL, conversation, message, slice_of(copy, content.size));
    }
    return call_end(future);
}
