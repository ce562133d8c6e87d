#include "client/bridge/pushed.h"

#include "client/calls/encrypted_titles.h"
enum { PART_MESSAGE, PART_CONVERSATION, PART_COUNT };

static void part_submit(struct columba_future *future, struct part *part)
{
    const struct pushed *pushed = future->state;
    part->index = (uint32_t)(part - future->more);
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    if (part->index == PART_MESSAGE) {
        part->request.message =
            (struct message){.type = MESSAGE_HISTORY_READ,
                             .history_read = {.conversation = pushed->conversation,
                                              .after = call_id_beside(pushed->message, -1),
                                              .before = call_id_beside(pushed->message, 1),
                                              .limit = 1,
                                              .reader = pushed->reader,
                                              .consistency = future->consistency}};
    } else {
        part->request.message =
            (struct message){.type = MESSAGE_CONVERSATION_GET,
                             .conversation_get = {.conversation = pushed->conversation,
                                                  .only_row = true,
                                                  .consistency = future->consistency}};
    }
    call_route(part, PARTITION_CONVERSATION, &pushed->conversation);
    call_submit(future, part);
}

static void message_take(struct columba_future *future, const struct message_history *page)
{
    struct pushed *pushed = future->state;
    if (page->row_count == 0 || page->rows[0].is_deleted ||
        !id_equal(&page->rows[0].message, &pushed->message)) {
        future_refuse(future, ERR_NOT_FOUND, "the message was deleted, or has expired");
        return;
    }
    struct columba_message *found = call_allocate(future, 1, sizeof(*found));
    if (found != NULL && call_message_fill(future, &pushed->conversation, page->rows, found)) {
        pushed->found = found;
    }
}

/* An application replies to the name, so a node must not get to choose another one. */
static void conversation_take(struct columba_future *future,
                              const struct message_conversation *found)
{
    struct pushed *pushed = future->state;
    const struct id named = id_of_name(ID_CONVERSATION, found->name);
    if (!id_equal(&named, &pushed->conversation)) {
        future_refuse(future, ERR_MALFORMED, "the nodes gave another conversation's name");
        return;
    }
    pushed->digests = call_title_digests(found);
    pushed->digests.of[TITLE_AVATAR][0] = '\0';
    pushed->title = call_copy(future, found->title);
    if (pushed->title != NULL) {
        pushed->name = call_copy(future, found->name);
    }
}

static void part_answered(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    const struct pushed *pushed = future->state;
    const enum columba_error error = part->request.error.code;
    if (error == ERR_NOT_A_MEMBER || error == ERR_UNKNOWN_CONVERSATION) {
        future_refuse(future, ERR_NOT_FOUND, "the user is not a member of such a conversation");
        return;
    }
    if (!call_part_ok(part)) {
        return;
    }
    if (part->index == PART_MESSAGE) {
        message_take(future, &answer->history);
    } else {
        conversation_take(future, &answer->conversation);
    }
    if (!future->is_done && pushed->found != NULL && pushed->name != NULL) {
        future_done(future);
    }
}

struct columba_future *pushed_fetch(struct columba_client *client, struct pushed *pushed,
                                    const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, part_answered);
    if (!call_is_begun(future)) {
        return future;
    }
    pushed->name = NULL;
    pushed->found = NULL;
    future->state = pushed;
    call_parts_begin(future, PART_COUNT, part_answered, part_submit);
    return call_end(future);
}
