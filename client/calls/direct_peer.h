/* Finds the other user of a direct conversation whose name does not tell (proto/pair.h). */
#ifndef COLUMBA_CLIENT_CALLS_DIRECT_PEER_H
#define COLUMBA_CLIENT_CALLS_DIRECT_PEER_H

#include "client/runtime/library.h"
#include "proto/change.h"

static inline void direct_peer_request(struct columba_future *future, struct part *part,
                                       struct id conversation, struct id user)
{
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_MEMBERS_READ,
                                             .members_read = {.conversation = conversation,
                                                              .consistency = future->consistency,
                                                              .reader = user,
                                                              .without_receipts = true}};
    call_route(part, PARTITION_CONVERSATION, &conversation);
    call_submit(future, part);
}

/* Only an erasure takes a user out of a direct conversation. */
static inline struct slice direct_peer_of(const struct message_members *members, struct slice user)
{
    for (uint32_t i = 0; i < members->row_count; i++) {
        if (!slice_equal(members->rows[i].name, user)) {
            return members->rows[i].name;
        }
    }
    return slice_of_text(ERASED_SENDER);
}

#endif
