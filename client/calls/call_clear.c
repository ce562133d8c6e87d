/*
 * columba_conversation_clear. The library finds the newest message, so a retry clears no more.
 *
 * Devices keep what they have decrypted unless the clearing is signed. Where the newest
 * messages are end-to-end encrypted, the user's keys therefore sign it if they are open on this
 * client. Otherwise it is rejected, unless the user has never had a device that decrypts.
 */
#include "client/calls/call_clear.h"

#include <stdio.h>

#include "base/assert.h"
#include "proto/content.h"
#include "proto/sharing.h"

/* Messages that are looked at: deleted ones and a backend's notices do not show the encryption. */
#define CHECKED_ROWS 50U
#define DEVICE_LIST_PREFIX "mls roster "

struct clearing {
    struct message request;
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    struct columba_future *signing;
};

static void request_submit(struct columba_future *future, const struct message *request)
{
    const struct clearing *clearing = future->state;
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY, .message = *request};
    call_route(&future->first, PARTITION_CONVERSATION,
               &clearing->request.conversation_clear.conversation);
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

static void unsigned_submit(struct columba_future *future)
{
    const struct clearing *clearing = future->state;
    future->step = call_done_plain;
    request_submit(future, &clearing->request);
}

static void on_device_list(struct part *part, const struct message *answer)
{
    if (!call_part_ok(part)) {
        return;
    }
    if (answer->register_state.is_set) {
        future_refuse(part->future, ERR_NOT_ALLOWED,
                      "the conversation is end-to-end encrypted, and devices keep its messages "
                      "unless the clearing is signed: clear it on a device, with columba secure "
                      "clear or columba_secure_clear");
    } else {
        unsigned_submit(part->future);
    }
}

static void device_list_read(struct columba_future *future)
{
    const struct clearing *clearing = future->state;
    char name[sizeof(DEVICE_LIST_PREFIX) + ID_TEXT_BYTES] = DEVICE_LIST_PREFIX;
    id_to_text(&clearing->request.conversation_clear.user, name + strlen(name));
    const struct id list = sharing_id(ID_REGISTER, slice_of_text(name));
    future->step = on_device_list;
    future->first.request = (struct client_request){
        .node = CLIENT_NODE_ANY,
        .message = {.type = MESSAGE_REGISTER_READ, .register_read.id = list}};
    call_route(&future->first, PARTITION_REGISTER, &list);
    call_submit(future, &future->first);
}

static void signing_cancel(struct columba_future *future)
{
    const struct clearing *clearing = future->state;
    future->left = NULL;
    columba_future_destroy(clearing->signing);
}

static void on_signed(struct columba_future *signing, void *user)
{
    struct columba_future *future = user;
    if (signing->client != NULL) {
        future->left = NULL;
        future->error = signing->error;
        future_done(future);
    }
    columba_future_destroy(signing);
}

static void signed_submit(struct columba_future *future, struct text_guard *keys)
{
    struct clearing *clearing = future->state;
    const struct columba_id up_to = id_out(&clearing->request.conversation_clear.up_to);
    const uint64_t now_ms = library_now(future->client);
    const struct columba_call call = {
        .consistency = (enum columba_consistency)future->consistency,
        .timeout_ms = future->deadline_ms > now_ms ? (uint32_t)(future->deadline_ms - now_ms) : 1};
    COLUMBA_ASSERT(future->left == NULL);
    clearing->signing = keys->clear(keys, clearing->conversation, &up_to, &call);
    if (clearing->signing == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    future->left = signing_cancel;
    columba_future_set_callback(clearing->signing, on_signed, future);
}

/* NULL: none. A device's own calls cannot be made on a user's behalf. */
static struct text_guard *keys_find(const struct columba_future *future)
{
    const struct clearing *clearing = future->state;
    if (!id_is_zero(&future->delegation.user)) {
        return NULL;
    }
    list_for_each(link, &future->client->guards)
    {
        struct text_guard *guard = container_of(link, struct text_guard, link);
        if (guard->encrypts(guard, slice_of_text(clearing->user),
                            &clearing->request.conversation_clear.conversation)) {
            return guard;
        }
    }
    return NULL;
}

static void newest_done(struct part *part, const struct message *answer)
{
    struct clearing *clearing = part->future->state;
    struct id *up_to = &clearing->request.conversation_clear.up_to;
    if (!call_part_ok(part) || call_history_goes_on(part, &answer->history)) {
        return;
    }
    if (answer->history.row_count > 0 && id_is_zero(up_to)) {
        *up_to = answer->history.rows[0].message;
    }
    if (!has_encrypted(&answer->history)) {
        unsigned_submit(part->future);
        return;
    }
    struct text_guard *keys = keys_find(part->future);
    if (keys != NULL) {
        signed_submit(part->future, keys);
    } else {
        device_list_read(part->future);
    }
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
    struct clearing *clearing = call_allocate(future, 1, sizeof(*clearing));
    if (clearing == NULL) {
        return NULL;
    }
    *clearing = (struct clearing){0};
    snprintf(clearing->user, sizeof(clearing->user), "%s", user);
    snprintf(clearing->conversation, sizeof(clearing->conversation), "%s", conversation);
    struct message *clear = &clearing->request;
    *clear = (struct message){.type = MESSAGE_CONVERSATION_CLEAR,
                              .conversation_clear = {.user = id_of_name(ID_USER, name),
                                                     .conversation = id,
                                                     .consistency = future->consistency}};
    if (up_to != NULL) {
        clear->conversation_clear.up_to = id_in(up_to);
    }
    future->state = clearing;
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
    newest.history_read.before =
        up_to != NULL ? call_id_beside(clear->up_to, 1) : call_id_bound(future);
    request_submit(future, &newest);
    return call_end(future);
}
