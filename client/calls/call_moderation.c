/* columba_bans and columba_user_suspend. Banning is a membership change: call_members.c. */
#include "client/calls/details.h"

static void bans_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    struct columba_ban_page page = {.more = answer->bans.more, .next = id_out(&answer->bans.next)};
    page.users = call_names_get(future, answer->bans.names, &page.count);
    if (page.users != NULL) {
        future->result_kind = RESULT_BANS;
        future->result.bans = page;
        future_done(future);
    }
}

static void bans_submit(struct columba_future *future, const struct columba_members_read *read)
{
    struct message_bans_read request = {.limit = read->limit, .consistency = future->consistency};
    if (!call_conversation(future, read->conversation, &request.conversation) ||
        !call_reader(future, read->reader, &request.reader)) {
        return;
    }
    if (read->limit > PAGE_MAX_ROWS) {
        future_refuse(future, ERR_TOO_LARGE, "a page has at most %u bans", PAGE_MAX_ROWS);
        return;
    }
    if (read->after != NULL) {
        request.after = id_in(read->after);
    }
    future->first.request = (struct client_request){
        .node = CLIENT_NODE_ANY, .message = {.type = MESSAGE_BANS_READ, .bans_read = request}};
    call_route(&future->first, PARTITION_CONVERSATION, &request.conversation);
    call_submit(future, &future->first);
}

struct columba_future *columba_bans(struct columba_client *client,
                                    const struct columba_members_read *read,
                                    const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, bans_done);
    struct columba_members_read own;
    if (call_is_begun(future) && call_arguments(future, read, &own, sizeof(own))) {
        bans_submit(future, &own);
    }
    return call_end(future);
}

struct columba_future *columba_user_suspend(struct columba_client *client, const char *user,
                                            bool is_suspended, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct message_user_suspend request = {.is_suspended = is_suspended};
    if (call_is_begun(future) &&
        call_user(future, "user", user != NULL ? user : "", &request.user)) {
        const struct id id = id_of_name(ID_USER, request.user);
        future->first.request = (struct client_request){
            .node = CLIENT_NODE_ANY,
            .message = {.type = MESSAGE_USER_SUSPEND, .user_suspend = request}};
        call_route(&future->first, PARTITION_USER, &id);
        call_submit(future, &future->first);
    }
    return call_end(future);
}
