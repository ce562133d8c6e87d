/*
 * columba_conversation_clear. The library finds the newest message, so a retry clears no more.
 *
 * Devices keep what they have decrypted unless the clearing is signed, so an unsigned one is
 * rejected where the newest messages are end-to-end encrypted.
 */
#include "client/calls/call_clear.h"

#include "proto/content.h"

/* Messages that are looked at: deleted ones and a backend's notices do not show the encryption. */
#define CHECKED_ROWS 50U

static void request_submit(struct columba_future *future, const struct message *request)
{
    const struct message *clear = future->state;
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY, .message = *request};
    call_route(&future->first, PARTITION_CONVERSATION, &clear->conversation_clear.conversation);
    call_submit(future, &future->first);
}

static bool has_encrypted(const struct message_history *page)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        struct content content;
        if (content_decode(page->rows[i].content, &content) == COLUMBA_OK &&
            content.type == COLUMBA_TYPE_SECURE) {
            return true;
        }
    }
    return false;
}

static void newest_done(struct part *part, const struct message *answer)
{
    struct message *clear = part->future->state;
    if (!call_part_ok(part) || call_history_goes_on(part, &answer->history)) {
        return;
    }
    if (has_encrypted(&answer->history)) {
        future_refuse(part->future, ERR_NOT_ALLOWED,
                      "the conversation is end-to-end encrypted, and devices keep its messages "
                      "unless the clearing is signed: clear it on a device, with columba secure "
                      "clear or columba_secure_clear");
        return;
    }
    if (answer->history.row_count > 0 && id_is_zero(&clear->conversation_clear.up_to)) {
        clear->conversation_clear.up_to = answer->history.rows[0].message;
    }
    part->future->step = call_done_plain;
    request_submit(part->future, clear);
}

/* NULL: the call has failed. */
static struct message *request_make(struct columba_future *future, const char *user,
                                    const char *conversation, const struct columba_id *up_to)
{
    struct slice name;
    struct id id;
    if (!call_is_begun(future) || !call_name(future, "user", user, &name) ||
        !call_conversation(future, conversation, &id)) {
        return NULL;
    }
    struct message *clear = call_allocate(future, 1, sizeof(*clear));
    if (clear == NULL) {
        return NULL;
    }
    *clear = (struct message){.type = MESSAGE_CONVERSATION_CLEAR,
                              .conversation_clear = {.user = id_of_name(ID_USER, name),
                                                     .conversation = id,
                                                     .consistency = future->consistency}};
    if (up_to != NULL) {
        clear->conversation_clear.up_to = id_in(up_to);
    }
    future->state = clear;
    return clear;
}

struct columba_future *call_clear_signed(struct columba_client *client, const char *user,
                                         const char *conversation, const struct columba_id *up_to,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    const struct message *clear = request_make(future, user, conversation, up_to);
    if (clear != NULL) {
        request_submit(future, clear);
    }
    return call_end(future);
}

struct columba_future *columba_conversation_clear(struct columba_client *client, const char *user,
                                                  const char *conversation,
                                                  const struct columba_id *up_to,
                                                  const struct columba_call *call)
{
    if (up_to != NULL && columba_id_is_zero(up_to)) {
        return call_clear_signed(client, user, conversation, up_to, call); /* it clears nothing */
    }
    struct columba_future *future = call_begin(client, call, newest_done);
    const struct message *request = request_make(future, user, conversation, up_to);
    if (request == NULL) {
        return call_end(future);
    }
    const struct message_conversation_clear *clear = &request->conversation_clear;
    struct message newest = {.type = MESSAGE_HISTORY_READ,
                             .history_read = {.conversation = clear->conversation,
                                              .reader = clear->user,
                                              .limit = CHECKED_ROWS,
                                              .consistency = future->consistency}};
    if (up_to != NULL) {
        newest.history_read.before = call_id_beside(clear->up_to, 1);
    }
    request_submit(future, &newest);
    return call_end(future);
}
