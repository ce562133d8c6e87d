/* Methods that write to the device store, which passes the change on when it can. */
#include "client/bridge/internal.h"
#include "client/store/names.h"

static uint8_t type_of(const char *media_url)
{
    static const struct {
        const char *prefix;
        uint8_t type;
    } types[] = {{"image/", COLUMBA_TYPE_IMAGE},
                 {"audio/", COLUMBA_TYPE_AUDIO},
                 {"video/", COLUMBA_TYPE_VIDEO}};
    struct columba_attachment attachment;
    if (media_url == NULL || columba_attachment_of(media_url, &attachment) != COLUMBA_ERROR_OK) {
        return COLUMBA_TYPE_TEXT;
    }
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (strncmp(attachment.type, types[i].prefix, strlen(types[i].prefix)) == 0) {
            return types[i].type;
        }
    }
    return COLUMBA_TYPE_FILE;
}

static void direct_name_render(struct bridge_call *call, const char *other)
{
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    if (columba_direct_name(call->bridge->user, other, name)) {
        if (call->bridge->store != NULL) {
            store_direct_name(call->bridge->store, other, name);
        }
        output_text(&call->result, "conversation", name);
    } else {
        bridge_fail(call, ERR_INVALID, "a direct conversation needs the name of another user");
    }
}

static void direct_name(struct bridge_call *call, const struct input *input)
{
    direct_name_render(call, input->user.text);
}

static void message_send(struct bridge_call *call, const struct input *input)
{
    struct columba_id mentions[COLUMBA_MENTIONS_MAX];
    const uint32_t type =
        input->message_type.is_set ? input->message_type.u32 : type_of(input->media_url.text);
    if (type == 0 || type == COLUMBA_TYPE_SYSTEM || type == COLUMBA_TYPE_SECURE ||
        type > UINT8_MAX) {
        bridge_fail(call, ERR_INVALID,
                    "a message's type must be 1 to 5, or one of the application's from 8 to 255");
        return;
    }
    if (input->mentions.count > COLUMBA_MENTIONS_MAX) {
        error_fill(&call->error, ERR_TOO_LARGE, "a message can mention at most %d users",
                   COLUMBA_MENTIONS_MAX);
        return;
    }
    for (size_t i = 0; i < input->mentions.count; i++) {
        mentions[i] = columba_user_id(input->mentions.names[i]);
    }
    const struct columba_envelope envelope = {.mentions =
                                                  input->mentions.count > 0 ? mentions : NULL,
                                              .mention_count = input->mentions.count,
                                              .mentions_everybody = input->mentions_everyone.flag,
                                              .lifetime_s = input->ttl_seconds.u32};
    const char *text = input->text.is_set ? input->text.text : "";
    const struct columba_message_send message = {.to = input->to.text,
                                                 .to_user = input->to_user.text,
                                                 .body = text,
                                                 .body_bytes = strlen(text),
                                                 .type = (uint8_t)type,
                                                 .media_url = input->media_url.text,
                                                 .envelope = &envelope};
    struct columba_store *store = call->bridge->store;
    uint64_t number = 0;
    const enum columba_error_code code =
        input->reply_to.is_set ? columba_store_reply(store, input->reply_to.u64, &message, &number)
                               : columba_store_send(store, &message, &number);
    if (!bridge_check(call, code)) {
        return;
    }
    output_number(&call->result, "number", number);
    if (message.to_user != NULL) {
        direct_name_render(call, message.to_user);
    } else {
        output_text(&call->result, "conversation", message.to);
    }
}

static void message_edit(struct bridge_call *call, const struct input *input)
{
    const char *text = input->text.text;
    bridge_check(call,
                 columba_store_edit(call->bridge->store, input->number.u64, text, strlen(text)));
}

static void message_delete(struct bridge_call *call, const struct input *input)
{
    bridge_check(call,
                 columba_store_delete(call->bridge->store, input->number.u64, input->for_me.flag));
}

static void message_react(struct bridge_call *call, const struct input *input)
{
    bridge_check(call,
                 columba_store_react(call->bridge->store, input->number.u64, input->reaction.text));
}

static void message_retry(struct bridge_call *call, const struct input *input)
{
    bridge_check(call, columba_store_retry(call->bridge->store, input->number.u64));
}

static void message_cancel(struct bridge_call *call, const struct input *input)
{
    bridge_check(call, columba_store_cancel(call->bridge->store, input->number.u64));
}

static void message_acknowledge(struct bridge_call *call, const struct input *input)
{
    /* A loop over incoming messages must outlast a suspension in the middle of its body. */
    if (call->bridge->is_suspended) {
        bridge_wait(call, message_acknowledge);
        return;
    }
    bridge_check(call, columba_store_acknowledge(call->bridge->store, input->number.u64));
}

static void marker_move(struct bridge_call *call, const struct input *input)
{
    const struct columba_id *up_to = input->up_to.is_set ? &input->up_to.id : NULL;
    bridge_check(call,
                 columba_store_mark_read(call->bridge->store, input->conversation.text, up_to));
}

static void inbox_update(struct bridge_call *call, const struct input *input)
{
    const struct columba_inbox_choice choice = {
        .conversation = input->conversation.text,
        .set = (input->muted_until_ms.is_set ? COLUMBA_INBOX_SET_MUTED : 0u) |
               (input->archived.is_set ? COLUMBA_INBOX_SET_ARCHIVED : 0u) |
               (input->pinned.is_set ? COLUMBA_INBOX_SET_PINNED : 0u) |
               (input->marked_unread.is_set ? COLUMBA_INBOX_SET_MARKED_UNREAD : 0u) |
               (input->draft.is_set ? COLUMBA_INBOX_SET_DRAFT : 0u) |
               (input->accepted.flag ? COLUMBA_INBOX_SET_ACCEPTED : 0u),
        .muted_until_ms = input->muted_until_ms.u64,
        .is_archived = input->archived.flag,
        .is_pinned = input->pinned.flag,
        .is_marked_unread = input->marked_unread.flag,
        .draft = input->draft.text};
    bridge_check(call, columba_store_choose(call->bridge->store, &choice));
}

static void conversation_clear(struct bridge_call *call, const struct input *input)
{
    bridge_check(call, columba_store_clear(call->bridge->store, input->conversation.text));
}

static void plain_allow(struct bridge_call *call, const struct input *input)
{
    bridge_check(call, columba_store_allow_plain(call->bridge->store, input->conversation.text,
                                                 input->allowed.flag));
}

static void resend_approve(struct bridge_call *call, const struct input *input)
{
    bridge_check(call, columba_store_resend(call->bridge->store, input->user.text));
}

static void sharing_allow(struct bridge_call *call, const struct input *input)
{
    bridge_check(call, columba_store_allow_sharing(call->bridge->store, input->conversation.text,
                                                   input->allowed.flag, input->text.text));
}

static void shared_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    output_number(&call->result, "count", columba_future_shared(call->future));
}

static void history_share(struct bridge_call *call, const struct input *input)
{
    const struct columba_history_share share = {.conversation = input->conversation.text,
                                                .user = input->user.text,
                                                .limit = input->limit.u32,
                                                .text = input->text.text};
    bridge_await(call, columba_store_share_history(call->bridge->store, &share), shared_render);
}

static void user_block(struct bridge_call *call, const struct input *input)
{
    bridge_check(call,
                 columba_store_block(call->bridge->store, input->user.text, input->blocked.flag));
}

const struct bridge_method bridge_messages[] = {
    {"send", "", message_send},
    {"edit", "number text", message_edit},
    {"delete", "number", message_delete},
    {"react", "number", message_react},
    {"retry", "number", message_retry},
    {"cancel", "number", message_cancel},
    {"acknowledge", "number", message_acknowledge},
    {"markRead", "conversation", marker_move},
    {"updateInbox", "conversation", inbox_update},
    {"clear", "conversation", conversation_clear},
    {"allowPlain", "conversation allowed", plain_allow},
    {"resend", "user", resend_approve},
    {"allowSharing", "conversation allowed", sharing_allow},
    {"shareHistory", "conversation user limit", history_share},
    {"block", "user blocked", user_block},
    {"directName", "user", direct_name},
    {.name = NULL},
};
