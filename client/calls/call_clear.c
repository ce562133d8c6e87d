/* columba_conversation_clear. The library finds the newest message, so a retry clears no more. */
#include "client/runtime/library.h"

static void request_submit(struct columba_future *future, const struct message *request)
{
    const struct message *clear = future->state;
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY, .message = *request};
    call_route(&future->first, PARTITION_CONVERSATION, &clear->conversation_clear.conversation);
    call_submit(future, &future->first);
}

static void newest_done(struct part *part, const struct message *answer)
{
    struct message *clear = part->future->state;
    if (!call_part_ok(part) || call_history_goes_on(part, &answer->history)) {
        return;
    }
    if (answer->history.row_count > 0) {
        clear->conversation_clear.up_to = answer->history.rows[0].message;
    }
    part->future->step = call_done_plain;
    request_submit(part->future, clear);
}

struct columba_future *columba_conversation_clear(struct columba_client *client, const char *user,
                                                  const char *conversation,
                                                  const struct columba_id *up_to,
                                                  const struct columba_call *call)
{
    struct columba_future *future =
        call_begin(client, call, up_to == NULL ? newest_done : call_done_plain);
    struct slice name;
    struct id id;
    if (!call_is_begun(future) || !call_name(future, "user", user, &name) ||
        !call_conversation(future, conversation, &id)) {
        return call_end(future);
    }
    struct message *clear = call_allocate(future, 1, sizeof(*clear));
    if (clear == NULL) {
        return call_end(future);
    }
    const struct id reader = id_of_name(ID_USER, name);
    *clear = (struct message){.type = MESSAGE_CONVERSATION_CLEAR,
                              .conversation_clear = {.user = reader,
                                                     .conversation = id,
                                                     .consistency = future->consistency}};
    future->state = clear;
    if (up_to != NULL) {
        clear->conversation_clear.up_to = id_in(up_to);
        request_submit(future, clear);
    } else {
        const struct message newest = {.type = MESSAGE_HISTORY_READ,
                                       .history_read = {.conversation = id,
                                                        .reader = reader,
                                                        .limit = 1,
                                                        .consistency = future->consistency}};
        request_submit(future, &newest);
    }
    return call_end(future);
}
