/* The inbox, read markers, receipts and typing. */
#include <columba_profile.h>

#include "gateway/methods/methods.h"

static struct columba_future *inbox_start(struct call *call, const void *input)
{
    const Columba__V1__GetInboxRequest *request = input;
    const bool has_cursor = request->cursor.len == sizeof(struct columba_inbox_cursor);
    input_require(call, has_cursor || request->cursor.len == 0,
                  "cursor: expected the `next` of a GetInbox response");
    const struct columba_inbox_read read = {
        .user = call->claims.user,
        .cursor = has_cursor ? (const struct columba_inbox_cursor *)request->cursor.data : NULL,
        .limit = request->limit,
        .list = (enum columba_inbox_list)request->filter,
        .with_previews = request->with_previews,
        .with_titles = true,
        .conversation = input_optional(request->conversation),
    };
    /* Also with an administrator's token, the device's events must begin at this call. */
    call->options.call.as_user = call->claims.user;
    call->options.call.as_device = call->claims.device;
    return input_is_valid(call) ? columba_inbox(call->client, &read, &call->options.call) : NULL;
}

static void entry_fill(struct call *call, const struct columba_inbox_entry *entry,
                       Columba__V1__InboxEntry *out)
{
    out->conversation = output_text(call, entry->name);
    out->title = output_text(call, entry->title);
    out->unread = entry->unread;
    out->unread_is_at_least = entry->unread_is_at_least || !entry->has_unread;
    out->mentions = entry->mentions;
    out->last_message_id = output_id(call, entry->last);
    out->read_up_to = output_id(call, entry->marker);
    out->preview = output_message(call, entry->preview);
    out->left = entry->has_left;
    out->archived = entry->is_archived;
    out->pinned = entry->is_pinned;
    out->marked_unread = entry->is_marked_unread;
    out->muted_until_ms = (int64_t)entry->muted_until_ms;
    out->draft = output_text(call, entry->draft);
    out->request = entry->is_request;
    out->added_by = output_text(call, entry->added_by);
    if (entry->cleared_up_to != NULL) {
        out->cleared_up_to = output_id(call, *entry->cleared_up_to);
    }
}

static void inbox_fill(struct call *call, void *output)
{
    Columba__V1__GetInboxResponse *response = output;
    const struct columba_inbox_page *page = columba_future_inbox(call->future);
    response->entries =
        output_list(call, &columba__v1__inbox_entry__descriptor, page->count, &response->n_entries);
    for (size_t i = 0; i < response->n_entries; i++) {
        entry_fill(call, &page->entries[i], response->entries[i]);
    }
    if (page->more) {
        response->next = (ProtobufCBinaryData){sizeof(page->next), (uint8_t *)page->next.bytes};
    }
}

/* Returns the COLUMBA_INBOX_SET_ flag of the value that it has set, or 0. */
static uint32_t setting_read(const Columba__V1__UpdateInboxRequest *request,
                             struct columba_inbox_choice *choice)
{
    switch (request->setting_case) {
    case COLUMBA__V1__UPDATE_INBOX_REQUEST__SETTING_ARCHIVED:
        choice->is_archived = request->archived;
        return COLUMBA_INBOX_SET_ARCHIVED;
    case COLUMBA__V1__UPDATE_INBOX_REQUEST__SETTING_PINNED:
        choice->is_pinned = request->pinned;
        return COLUMBA_INBOX_SET_PINNED;
    case COLUMBA__V1__UPDATE_INBOX_REQUEST__SETTING_MARKED_UNREAD:
        choice->is_marked_unread = request->marked_unread;
        return COLUMBA_INBOX_SET_MARKED_UNREAD;
    case COLUMBA__V1__UPDATE_INBOX_REQUEST__SETTING_MUTED_UNTIL_MS:
        choice->muted_until_ms = (uint64_t)request->muted_until_ms;
        return COLUMBA_INBOX_SET_MUTED;
    case COLUMBA__V1__UPDATE_INBOX_REQUEST__SETTING_DRAFT:
        choice->draft = request->draft;
        return COLUMBA_INBOX_SET_DRAFT;
    case COLUMBA__V1__UPDATE_INBOX_REQUEST__SETTING_ACCEPTED:
        return request->accepted ? COLUMBA_INBOX_SET_ACCEPTED : 0;
    default:
        return 0;
    }
}

static struct columba_future *update_start(struct call *call, const void *input)
{
    const Columba__V1__UpdateInboxRequest *request = input;
    struct columba_inbox_choice choice = {.user = call->claims.user,
                                          .conversation = request->conversation};
    choice.set = setting_read(request, &choice);
    input_require(call, choice.set != 0,
                  "set one of archived, pinned, marked_unread, muted_until_ms, draft and accepted");
    return input_is_valid(call) ? columba_inbox_set(call->client, &choice, &call->options.call)
                                : NULL;
}

static struct columba_future *mark_read_start(struct call *call, const void *input)
{
    const Columba__V1__MarkReadRequest *request = input;
    const struct columba_id *up_to = input_optional_id(call, "message_id", request->message_id);
    return input_is_valid(call)
               ? columba_mark_read(call->client, call->claims.user, request->conversation, up_to,
                                   &call->options.call)
               : NULL;
}

static struct columba_future *clear_start(struct call *call, const void *input)
{
    const Columba__V1__ClearConversationRequest *request = input;
    const struct columba_id *up_to = input_optional_id(call, "message_id", request->message_id);
    return input_is_valid(call)
               ? columba_conversation_clear(call->client, call->claims.user, request->conversation,
                                            up_to, &call->options.call)
               : NULL;
}

static struct columba_future *receipts_start(struct call *call, const void *input)
{
    const Columba__V1__GetReceiptsRequest *request = input;
    const struct columba_id *message = input_optional_id(call, "message_id", request->message_id);
    return input_is_valid(call)
               ? columba_receipts(call->client, request->conversation, message, &call->options.call)
               : NULL;
}

static void receipts_fill(struct call *call, void *output)
{
    Columba__V1__GetReceiptsResponse *response = output;
    const struct columba_receipt_list *list = columba_future_receipts(call->future);
    response->message_id = output_id(call, list->message);
    response->status = (Columba__V1__ReceiptStatus)list->status;
    response->receipts =
        output_list(call, &columba__v1__receipt__descriptor, list->count, &response->n_receipts);
    for (size_t i = 0; i < response->n_receipts; i++) {
        response->receipts[i]->user = output_text(call, list->receipts[i].name);
        response->receipts[i]->status = (Columba__V1__ReceiptStatus)list->receipts[i].status;
    }
}

static struct columba_future *typing_start(struct call *call, const void *input)
{
    const Columba__V1__SendTypingRequest *request = input;
    return columba_typing(call->client, call->claims.user, request->conversation,
                          &call->options.call);
}

const struct method inbox_methods[] = {
    {.name = "GetInbox", .repeat = REPEAT_READ, .start = inbox_start, .fill = inbox_fill},
    {.name = "UpdateInbox", .repeat = REPEAT_CALL_TIME, .start = update_start},
    {.name = "MarkRead", .repeat = REPEAT_STAMP, .start = mark_read_start},
    {.name = "ClearConversation", .repeat = REPEAT_STAMP, .start = clear_start},
    {.name = "GetReceipts", .repeat = REPEAT_READ, .start = receipts_start, .fill = receipts_fill},
    {.name = "SendTyping", .repeat = REPEAT_EPHEMERAL, .start = typing_start},
    {.name = NULL},
};
