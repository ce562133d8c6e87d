#include <string.h>

#include "client/runtime/library.h"
#include "proto/pair.h"

/* Only channels have more members. */
#define RECIPIENTS_MAX FANOUT_MEMBERS_MAX
#define CHANNEL_TEXT "a large conversation (channel) has no receipts"

/* --- delivered ------------------------------------------------------------------------------- */

struct columba_future *columba_mark_delivered(struct columba_client *client, const char *user,
                                              const char *conversation,
                                              const struct columba_id *up_to,
                                              const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct slice user_name;
    struct id id;
    if (!call_is_begun(future)) {
        return future;
    }
    if (!call_name(future, "user", user, &user_name) ||
        !call_conversation(future, conversation, &id)) {
        return call_end(future);
    }
    if (up_to == NULL) {
        future_refuse(future, ERR_INVALID, "the id of the last delivered message is missing");
        return call_end(future);
    }
    const struct message_delivered_mark mark = {.conversation = id, .up_to = id_in(up_to)};
    call_mark_delivered(future, user_name, &mark, 1);
    return call_end(future);
}

void call_mark_delivered(struct columba_future *future, struct slice user,
                         const struct message_delivered_mark *marks, uint32_t count)
{
    struct part *part = &future->first;
    const struct id id = id_of_name(ID_USER, user);
    const void *name = call_copy(future, user);
    const void *own =
        name == NULL
            ? NULL
            : call_copy(future, slice_of((const uint8_t *)marks, count * sizeof(marks[0])));
    if (own == NULL) {
        return;
    }
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_MARK_DELIVERED,
                                             .mark_delivered = {.user = id,
                                                                .marks = own,
                                                                .mark_count = count,
                                                                .consistency = future->consistency,
                                                                .name = slice_of(name, user.size)}};
    /* Where the user's session is: it goes before whatever is asked next there. */
    call_route(part, PARTITION_USER, &id);
    call_submit(future, part);
}

/* --- receipts: the members' watermarks, held against one message --------------------------------
 */

struct receipts_state {
    struct id conversation;
    struct id message;
    struct columba_receipt *receipts;
    uint32_t count;
    bool is_direct; /* its first message has an id from before the two users joined */
};

static void members_ask(struct columba_future *future, const struct id *after);

/* Who came later than the message does not count, unless it was delivered to them all the same: the
 * clocks of nodes and senders are not quite one. */
static bool is_recipient(const struct receipts_state *state, const struct message_member_row *row)
{
    const struct id *message = &state->message;
    return !message_id_is_of_sender(message, &row->user) &&
           (state->is_direct || row->joined_at_ms <= message_id_unix_ms(message) ||
            id_compare(&row->delivered_up_to, message) >= 0);
}

static void receipts_finish(struct columba_future *future)
{
    const struct receipts_state *state = future->state;
    struct columba_receipt_list *receipts = &future->result.receipts;
    future->result_kind = RESULT_RECEIPTS;
    *receipts = (struct columba_receipt_list){.message = id_out(&state->message),
                                              .receipts = state->receipts,
                                              .count = state->count,
                                              .status = COLUMBA_RECEIPT_SENT};
    for (uint32_t i = 0; i < state->count; i++) {
        receipts->delivered += state->receipts[i].status >= COLUMBA_RECEIPT_DELIVERED ? 1 : 0;
        receipts->read += state->receipts[i].status >= COLUMBA_RECEIPT_READ ? 1 : 0;
    }
    if (state->count > 0 && receipts->read == state->count) {
        receipts->status = COLUMBA_RECEIPT_READ;
    } else if (state->count > 0 && receipts->delivered == state->count) {
        receipts->status = COLUMBA_RECEIPT_DELIVERED;
    }
    future_done(future);
}

/* False: no memory; the future has failed. */
static bool receipts_add(struct columba_future *future, const struct message_members *page)
{
    struct receipts_state *state = future->state;
    struct columba_receipt *grown =
        call_allocate(future, state->count + page->row_count + 1, sizeof(grown[0]));
    if (grown == NULL) {
        return false;
    }
    if (state->count > 0) {
        memcpy(grown, state->receipts, state->count * sizeof(grown[0]));
    }
    state->receipts = grown;
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_member_row *row = &page->rows[i];
        if (!is_recipient(state, row)) {
            continue;
        }
        const char *name = call_copy(future, row->name);
        if (name == NULL) {
            return false;
        }
        grown[state->count++] = (struct columba_receipt){
            .user = id_out(&row->user),
            .name = name,
            .status = id_compare(&row->read_up_to, &state->message) >= 0 ? COLUMBA_RECEIPT_READ
                      : id_compare(&row->delivered_up_to, &state->message) >= 0
                          ? COLUMBA_RECEIPT_DELIVERED
                          : COLUMBA_RECEIPT_SENT};
    }
    return true;
}

static void members_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part) || !receipts_add(future, &answer->members)) {
        return;
    }
    const struct message_members *page = &answer->members;
    if (!page->more) {
        receipts_finish(future);
    } else if (((struct receipts_state *)future->state)->count > RECIPIENTS_MAX) {
        future_refuse(future, ERR_TOO_LARGE, CHANNEL_TEXT);
    } else {
        struct id last = page->rows[page->row_count - 1].user;
        members_ask(future, &last);
    }
}

static void members_ask(struct columba_future *future, const struct id *after)
{
    const struct receipts_state *state = future->state;
    struct part *part = &future->first;
    future->step = members_done;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_MEMBERS_READ,
                                             .members_read = {.conversation = state->conversation,
                                                              .after = *after,
                                                              .consistency = future->consistency}};
    call_route(part, PARTITION_CONVERSATION, &state->conversation);
    call_submit(future, part);
}

/* The message that is asked for, or the newest one. */
static void message_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct receipts_state *state = future->state;
    const struct id nobody = {{0}};
    if (!call_part_ok(part) ||
        (id_is_zero(&state->message) && call_history_goes_on(part, &answer->history))) {
        return;
    }
    bool is_there = answer->history.row_count > 0 &&
                    (id_is_zero(&state->message) ||
                     id_equal(&answer->history.rows[0].message, &state->message));
    if (!is_there) {
        future_refuse(future, ERR_UNKNOWN_MESSAGE, "%s", error_text(ERR_UNKNOWN_MESSAGE));
        return;
    }
    state->message = answer->history.rows[0].message;
    members_ask(future, &nobody);
}

static void message_ask(struct columba_future *future)
{
    const struct receipts_state *state = future->state;
    struct part *part = &future->first;
    future->step = message_done;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_HISTORY_READ,
                                             .history_read = {.conversation = state->conversation,
                                                              .limit = 1,
                                                              .consistency = future->consistency}};
    if (!id_is_zero(&state->message)) {
        part->request.message.history_read.before = call_id_beside(state->message, 1);
    }
    call_route(part, PARTITION_CONVERSATION, &state->conversation);
    call_submit(future, part);
}

static void conversation_done(struct part *part, const struct message *answer)
{
    if (!call_part_ok(part)) {
        return;
    }
    if (answer->conversation.is_channel) {
        future_refuse(part->future, ERR_TOO_LARGE, CHANNEL_TEXT);
        return;
    }
    message_ask(part->future);
}

static void conversation_ask(struct columba_future *future, const struct id *conversation)
{
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){
        .type = MESSAGE_CONVERSATION_GET,
        .conversation_get = {.conversation = *conversation, .consistency = future->consistency}};
    call_route(part, PARTITION_CONVERSATION, conversation);
    call_submit(future, part);
}

struct columba_future *columba_receipts(struct columba_client *client, const char *conversation,
                                        const struct columba_id *message,
                                        const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, conversation_done);
    struct id id;
    if (!call_is_begun(future)) {
        return future;
    }
    struct receipts_state *state = NULL;
    if (call_conversation(future, conversation, &id)) {
        state = call_allocate(future, 1, sizeof(*state));
    }
    if (state != NULL) {
        *state = (struct receipts_state){.conversation = id,
                                         .is_direct = pair_is_named(slice_of_text(conversation))};
        if (message != NULL) {
            state->message = id_in(message);
        }
        future->state = state;
        conversation_ask(future, &id);
    }
    return call_end(future);
}
