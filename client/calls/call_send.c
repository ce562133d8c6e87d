#include <sodium.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "proto/content.h"
#include "proto/pair.h"

_Static_assert(COLUMBA_TYPE_SECURE == CONTENT_TYPE_END_TO_END, "nodes recognise this type");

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
                               const struct columba_message_send *send, struct slice from,
                               const struct id *conversation)
{
    if (send->message != NULL) {
        return id_in(send->message);
    }
    struct id sender = id_of_name(ID_USER, from);
    struct id reply_to = {{0}};
    if (send->envelope != NULL) {
        reply_to = id_in(&send->envelope->reply_to);
    }
    return client_message_id_in(future->client->core, &sender, conversation, &reply_to);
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

/* ---- a send in several steps ---- */

/* To a user: the direct conversation is made when the first message finds none. */
struct direct_state {
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    struct slice from;
    struct message_member other;
    uint32_t generation; /* of the name (proto/pair.h) */
    bool is_made;        /* it was asked to be */
};

struct sending {
    struct direct_state *direct; /* NULL: to a conversation */
    struct message_send send;
    struct slice plain; /* its content, if it waits for its id or may get another one */
    uint32_t move_after_ms;
    uint32_t moves;
};

uint32_t send_move_after_ms_of(const struct columba_message_send *send)
{
    if (send->move_after_ms == COLUMBA_MOVE_NEVER) {
        return 0;
    }
    return send->move_after_ms != 0 ? send->move_after_ms : COLUMBA_MOVE_AFTER_MS;
}

uint32_t send_move_after_ms(uint32_t first_ms, uint32_t moves)
{
    return moves >= SEND_MOVES_MAX || first_ms > UINT32_MAX >> moves ? SEND_FOLLOWS_MOVES
                                                                     : first_ms << moves;
}

static void conversation_ask(struct columba_future *future, const struct id *conversation,
                             const struct message *message)
{
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY,
                                            .message = *message,
                                            .was_moved = part->request.error.code == ERR_TOO_LATE &&
                                                         message->type == MESSAGE_SEND};
    call_route(part, PARTITION_CONVERSATION, conversation);
    call_submit(future, part);
}

static void content_submit(struct columba_future *future, const struct message_send *send)
{
    struct message message = {.type = MESSAGE_SEND, .send = *send};
    message.send.consistency = future->consistency;
    conversation_ask(future, &send->conversation, &message);
}

/* Seals the content for its id, which is made if there is none, and moved unless moved_to_ms is 0.
 */
static void plain_submit(struct columba_future *future, uint64_t moved_to_ms)
{
    struct sending *sending = future->state;
    struct message_send *send = &sending->send;
    struct content content;
    enum columba_error error = content_decode(sending->plain, &content);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    struct id sender = id_of_name(ID_USER, content.sender);
    if (id_is_zero(&send->message)) {
        send->message = client_message_id_in(future->client->core, &sender, &send->conversation,
                                             &content.reply_to);
    } else if (moved_to_ms != 0) {
        send->message = message_id_at(&send->message, moved_to_ms, &sender);
    }
    future->message = id_out(&send->message);
    if (content.created_at_ms == 0) {
        content.created_at_ms = message_id_unix_ms(&send->message);
    }
    if (call_content_seal(future, &send->conversation, &send->message, SEAL_USE_BODY, &content,
                          &send->content)) {
        content_submit(future, send);
    }
}

static void unsent_submit(struct columba_future *future)
{
    plain_submit(future, 0);
}

/* The direct conversation was erased, so the message goes to its successor. */
static void direct_advance(struct columba_future *future)
{
    struct sending *sending = future->state;
    struct direct_state *direct = sending->direct;
    direct->generation++;
    direct->is_made = false;
    const size_t size = pair_generation_name(direct->from, direct->other.name, direct->generation,
                                             (uint8_t *)direct->name);
    direct->name[size] = '\0';
    sending->send.conversation = id_of_name(ID_CONVERSATION, slice_of(direct->name, size));
    if (call_may_be_plain(future, direct->from, &sending->send.conversation)) {
        plain_submit(future, 0);
    }
}

static void sending_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct sending *sending = future->state;
    struct direct_state *direct = sending->direct;
    const enum columba_error error = part->request.error.code;
    if (part->request.message.type == MESSAGE_CONVERSATION_CREATE) {
        if (call_part_ok(part)) {
            content_submit(future, &sending->send);
        }
    } else if (error == ERR_TOO_LATE && sending->move_after_ms != 0 &&
               sending->moves < SEND_MOVES_MAX) {
        sending->moves++;
        sending->send.move_after_ms = send_move_after_ms(sending->move_after_ms, sending->moves);
        plain_submit(future, part->request.error.moved_to_ms);
    } else if (error == ERR_NOT_A_MEMBER && direct != NULL && sending->plain.size > 0 &&
               direct->generation + 1 < PAIR_GENERATIONS_MAX) {
        direct_advance(future);
    } else if (error == ERR_UNKNOWN_CONVERSATION && direct != NULL && !direct->is_made) {
        direct->is_made = true;
        conversation_ask(
            future, &sending->send.conversation,
            &(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                              .conversation_create = {.name = slice_of_text(direct->name),
                                                      .by = direct->from,
                                                      .members = &direct->other,
                                                      .member_count = 1,
                                                      .consistency = future->consistency}});
    } else {
        call_done_plain(part, answer);
    }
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
    state->generation = 0;
    future->conversation_name = state->name;
    if (!send_direct_name(future, send, state->name) ||
        !call_user(future, "sender", send->from, &state->from) ||
        !call_user(future, "user", send->to_user, &state->other.name)) {
        return false;
    }
    future->state = state;
    return true;
}

/* Keeps what later steps need. NULL, and the future is refused. */
static struct sending *sending_begin(struct columba_future *future, const struct sending *values)
{
    struct sending *sending = call_allocate(future, 1, sizeof(*sending));
    if (sending != NULL) {
        *sending = *values;
        future->state = sending;
        future->step = sending_done;
    }
    return sending;
}

static void send_submit(struct columba_future *future, const struct columba_message_send *send,
                        uint32_t move_after_ms)
{
    struct call_content content = send_content(send);
    struct slice from;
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
    /* Only its device can encrypt an end-to-end message for another id. */
    struct sending sending = {
        .direct = direct,
        .send = {.conversation = content.conversation_id, .move_after_ms = move_after_ms},
        .move_after_ms = send->type == COLUMBA_TYPE_SECURE ? 0 : move_after_ms};
    const bool has_id = send->message != NULL || client_time_is_known(future->client->core);
    if (has_id) {
        sending.send.message = message_id_of(future, send, from, &content.conversation_id);
        if (!message_id_is_valid(&sending.send.message)) {
            future_refuse(future, ERR_INVALID, "the message id is not a version 7 UUID");
            return;
        }
        future->message = id_out(&sending.send.message);
    }
    const bool may_advance = direct != NULL && send->type != COLUMBA_TYPE_SECURE;
    if (has_id && sending.move_after_ms == 0 && !may_advance) {
        content.message = sending.send.message;
        if (call_content_encode(future, &content, &sending.send.content) &&
            (direct == NULL || sending_begin(future, &sending) != NULL)) {
            content_submit(future, &sending.send);
        }
        return;
    }
    content.is_plain = true;
    if (call_content_encode(future, &content, &sending.plain) &&
        sending_begin(future, &sending) != NULL) {
        call_when_timed(future, unsent_submit);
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
        send_submit(future, &own, send_move_after_ms_of(&own));
    }
    return call_end(future);
}

struct columba_future *send_encrypted(struct columba_client *client,
                                      const struct columba_message_send *send,
                                      const struct columba_call *call)
{
    COLUMBA_ASSERT(send->type == COLUMBA_TYPE_SECURE);
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (call_is_begun(future)) {
        send_submit(future, send, send->move_after_ms);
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
                                   const struct id *message, struct slice content,
                                   uint32_t move_after_ms)
{
    struct columba_future *future = call_begin(client, NULL, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    const void *copy = call_copy(future, content);
    if (copy != NULL) {
        content_submit(future, &(struct message_send){.conversation = *conversation,
                                                      .message = *message,
                                                      .content = slice_of(copy, content.size),
                                                      .move_after_ms = move_after_ms});
    }
    return call_end(future);
}
