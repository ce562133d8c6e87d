/*
 * Turns a push into what its notification shows. It runs on a reader: a bridge that opens no
 * session, writes nothing, and holds no file between calls.
 *
 *   1. The store may have the message. The nodes are then only asked whether it is still there.
 *   2. Otherwise the nodes give the message and its conversation.
 *   3. The keys are copied (secure/copy.h), and then the store is read again.
 *   4. The copy decrypts the title, if that is new to it, and the message.
 *
 * A device forgets a message's key and text only after its store has the text. So with step 3 in
 * this order, one of the two has what is needed, whatever the device does meanwhile.
 */
#include <stdlib.h>

#include "client/bridge/internal.h"
#include "client/bridge/pushed.h"
#include "client/secure/copy.h"
#include "client/store/peek.h"
#include "proto/pair.h"

/* Android gives a push about ten seconds, and iOS thirty. */
#define TIMEOUT_DEFAULT_MS 10000U
/* A stored message is shown unless the nodes deny it within this time. A title gets as long. */
#define CONFIRM_MAX_MS 2000U

struct notification {
    struct bridge_call *call;
    struct pushed pushed;
    uint64_t deadline_ms;
    struct alarm timeout;           /* of decrypting, which may take several requests */
    struct columba_future *memory;  /* of `peek` */
    struct columba_future *fetched; /* the memory of `pushed` */
    struct peek peek;
    struct columba_secure *copy;
};

void bridge_notification_destroy(struct notification *notification)
{
    if (notification == NULL) {
        return;
    }
    alarm_clear(&notification->timeout);
    secure_copy_close(notification->copy);
    columba_future_destroy(notification->fetched);
    columba_future_destroy(notification->memory);
    free(notification);
}

/* ---- the result ---- */

/* NULL: it is encrypted, and not known yet. */
static const char *title_find(struct notification *notification)
{
    const struct pushed *pushed = &notification->pushed;
    if (title_digests_are_empty(&pushed->digests)) {
        return pushed->title;
    }
    if (notification->copy == NULL) {
        return notification->peek.title;
    }
    struct text_guard *keys = secure_offer_titles(notification->copy);
    return keys->title_find(keys, &pushed->conversation, &pushed->digests, TITLE_TEXT,
                            &notification->memory->arena);
}

/* As Conversation.title. With a direct conversation's title, the other user could pose as anybody.
 */
static void conversation_render(struct bridge_call *call, const struct columba_message *message)
{
    const struct pushed *pushed = &call->notification->pushed;
    const struct columba_id id = id_out(&pushed->conversation);
    const struct slice name = slice_of_text(pushed->name);
    const bool is_direct = pair_is_named(name);
    const char *text = title_find(call->notification);
    struct slice title = text != NULL && text[0] != '\0' ? slice_of_text(text) : name;
    if (is_direct) {
        const struct slice other = pair_other(name, slice_of_text(call->bridge->user));
        title = other.size > 0 ? other : slice_of_text(message->from);
    }
    output_open(&call->result, "conversation", '{');
    render_id(&call->result, "id", &id);
    output_slice(&call->result, "name", name);
    output_slice(&call->result, "title", title);
    output_bool(&call->result, "direct", is_direct);
    output_close(&call->result, '}');
}

static void notification_render(struct bridge_call *call,
                                const struct columba_stored_message *stored)
{
    const struct notification *notification = call->notification;
    const struct columba_message *message = &stored->message;
    const struct input_push *push = call->input.push.push;
    if (message->problem != COLUMBA_ERROR_OK) {
        bridge_fail(call, (enum columba_error)message->problem, message->problem_text);
        return;
    }
    if (notification->peek.is_encrypted && !message->is_encrypted) {
        bridge_fail(call, ERR_WRONG_KEY,
                    "the conversation is encrypted but this message is not, so a node could have "
                    "forged it");
        return;
    }
    output_text(&call->result, "sender", message->from);
    output_slice(&call->result, "text", slice_of(message->body, message->body_bytes));
    if (push->badge.is_set) {
        output_number(&call->result, "badge", push->badge.u64);
    }
    if (push->badge_ms.is_set) {
        output_number(&call->result, "badgeMs", push->badge_ms.u64);
    }
    conversation_render(call, message);
    const struct columba_id conversation = id_out(&notification->pushed.conversation);
    output_open(&call->result, "message", '{');
    render_message(&call->result, call->bridge, stored, notification->pushed.name, &conversation);
    output_close(&call->result, '}');
}

/* ---- the steps, last first ---- */

static void text_decrypted(struct bridge_call *call, const struct input *input)
{
    const struct pushed *pushed = &call->notification->pushed;
    (void)input;
    bridge_decrypted_show(call, &pushed->conversation, pushed->found, notification_render);
}

static void timeout_ring(struct alarm *alarm)
{
    struct bridge_call *call = container_of(alarm, struct notification, timeout)->call;
    bridge_fail(call, ERR_TIMEOUT, "the nodes did not give the message's keys in time");
    bridge_call_run(call, NULL);
}

static void text_decrypt(struct bridge_call *call)
{
    struct notification *notification = call->notification;
    const struct pushed *pushed = &notification->pushed;
    const uint64_t now_ms = library_now(call->bridge->client);
    const uint64_t deadline_ms = notification->deadline_ms;
    alarm_set(call->bridge->client, &notification->timeout,
              deadline_ms > now_ms ? deadline_ms - now_ms : 1);
    bridge_await(call,
                 secure_open_text(notification->copy, &pushed->conversation, pushed->found,
                                  &call->decrypted),
                 text_decrypted);
}

/* False: the call has failed. */
static bool store_read(struct bridge_call *call, const struct columba_message *message)
{
    struct notification *notification = call->notification;
    if (!store_peek(call->bridge->reader.store, notification->memory,
                    &notification->pushed.conversation, message, &notification->peek,
                    &call->error)) {
        return false;
    }
    if (notification->peek.is_unwanted) {
        bridge_fail(call, ERR_NOT_FOUND,
                    "the message was deleted or has expired, or its sender is blocked");
    }
    return !notification->peek.is_unwanted;
}

static void title_known(struct bridge_call *call, const struct input *input)
{
    const struct notification *notification = call->notification;
    const struct columba_message *found = notification->pushed.found;
    (void)input;
    if (notification->peek.stored != NULL) {
        notification_render(call, notification->peek.stored);
    } else if (notification->copy != NULL) {
        text_decrypt(call);
    } else {
        notification_render(
            call, &(struct columba_stored_message){.message = *found, .failure_text = ""});
    }
}

static void message_fetched(struct bridge_call *call, const struct input *input)
{
    struct notification *notification = call->notification;
    const struct pushed *pushed = &notification->pushed;
    notification->fetched = call->future;
    call->future = NULL;
    const struct columba_message *found = pushed->found;
    if (found->problem == COLUMBA_ERROR_OK && found->type == COLUMBA_TYPE_SECURE) {
        notification->copy =
            secure_copy_open(call->bridge->reader.keys, &pushed->conversation, found, &call->error);
    }
    if (call->error.code != COLUMBA_ERROR_OK || !store_read(call, found)) {
        return;
    }
    if (notification->copy == NULL || title_find(notification) != NULL) {
        title_known(call, input);
        return;
    }
    struct text_guard *keys = secure_offer_titles(notification->copy);
    const uint64_t now_ms = library_now(call->bridge->client);
    const uint64_t half_ms =
        notification->deadline_ms > now_ms ? (notification->deadline_ms - now_ms) / 2 : 0;
    const struct columba_call options = {
        .timeout_ms = half_ms < CONFIRM_MAX_MS ? (uint32_t)half_ms + 1 : CONFIRM_MAX_MS};
    call->handles_failure = true; /* the notification then has the conversation's name */
    bridge_await(call,
                 keys->titles_sync(keys, pushed->name, &pushed->digests, TITLE_SYNC_READ, &options),
                 title_known);
}

static void stored_confirmed(struct bridge_call *call, const struct input *input)
{
    struct notification *notification = call->notification;
    const struct columba_error_info *error = columba_future_error(call->future);
    if (error->code == COLUMBA_ERROR_NOT_FOUND) {
        call->error = *error;
        return;
    }
    /* The store can have a message before it has decrypted the title. */
    if (error->code == COLUMBA_ERROR_OK && notification->peek.title[0] == '\0' &&
        !title_digests_are_empty(&notification->pushed.digests)) {
        message_fetched(call, input);
        return;
    }
    notification->pushed.name = notification->peek.name;
    notification->pushed.title = notification->peek.title;
    notification_render(call, notification->peek.stored);
}

/* False: the call has failed. */
static bool notification_create(struct bridge_call *call, uint32_t timeout_ms)
{
    const struct input_push *push = call->input.push.push;
    struct notification *notification = calloc(1, sizeof(*notification));
    if (notification == NULL) {
        bridge_fail(call, ERR_NO_MEMORY, NULL);
        return false;
    }
    call->notification = notification;
    notification->call = call;
    notification->pushed = (struct pushed){.conversation = id_in(&push->conversation.id),
                                           .message = id_in(&push->message.id),
                                           .reader = id_in(&call->bridge->user_id)};
    notification->deadline_ms = library_now(call->bridge->client) + timeout_ms;
    alarm_init(&notification->timeout, timeout_ring);
    notification->memory = future_create(call->bridge->client);
    if (notification->memory == NULL) {
        bridge_fail(call, ERR_NO_MEMORY, NULL);
    }
    return notification->memory != NULL;
}

static void notification_begin(struct bridge_call *call, const struct input *input)
{
    if (call->bridge->reader.store == NULL) {
        bridge_fail(call, ERR_INVALID, "open a second bridge with \"readOnly\" for notifications");
        return;
    }
    const struct columba_message named = {.id = input->push.push->message.id, .from = ""};
    struct columba_call options = {.timeout_ms = input->timeout_ms.u32 > 0 ? input->timeout_ms.u32
                                                                           : TIMEOUT_DEFAULT_MS};
    if (!notification_create(call, options.timeout_ms) || !store_read(call, &named)) {
        return;
    }
    struct notification *notification = call->notification;
    const bool is_stored = notification->peek.stored != NULL && notification->peek.name != NULL;
    if (is_stored && options.timeout_ms > CONFIRM_MAX_MS) {
        options.timeout_ms = CONFIRM_MAX_MS;
    }
    call->handles_failure = is_stored;
    bridge_await(call, pushed_fetch(call->bridge->client, &notification->pushed, &options),
                 is_stored ? stored_confirmed : message_fetched);
}

const struct bridge_method bridge_notification[] = {
    {"notification", "push", notification_begin},
    {.name = NULL},
};
