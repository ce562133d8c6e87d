/* Sending, changing and reading messages. */
#include <columba_report.h>

#include "gateway/files/message_file.h"
#include "gateway/methods/methods.h"

static struct slice send_body(struct call *call, const Columba__V1__SendRequest *request)
{
    switch (request->content_case) {
    case COLUMBA__V1__SEND_REQUEST__CONTENT_TEXT:
        return slice_of_text(request->text);
    case COLUMBA__V1__SEND_REQUEST__CONTENT_DATA:
        return slice_of(request->data.data, request->data.len);
    default:
        input_require(call, *request->media_url != '\0', "set text, data or media_url");
        return slice_of_text("");
    }
}

/* The library rejects a bad name, so then the copy for the response is never used. */
static void recipient_read(struct call *call, const Columba__V1__SendRequest *request,
                           struct columba_message_send *send)
{
    if (request->recipient_case == COLUMBA__V1__SEND_REQUEST__RECIPIENT_CONVERSATION) {
        send->to = request->conversation;
        snprintf(call->conversation, sizeof(call->conversation), "%s", send->to);
    } else if (request->recipient_case == COLUMBA__V1__SEND_REQUEST__RECIPIENT_TO_USER) {
        send->to_user = request->to_user;
    } else {
        input_require(call, false, "set conversation or to_user");
    }
}

static struct columba_envelope envelope_read(struct call *call,
                                             const Columba__V1__SendRequest *request,
                                             struct columba_id mentions[COLUMBA_MENTIONS_MAX])
{
    struct columba_envelope envelope = {.mentions = request->n_mentions > 0 ? mentions : NULL,
                                        .mentions_everybody = request->mentions_everybody,
                                        .lifetime_s = request->ttl_seconds};
    input_require(call, request->n_mentions <= COLUMBA_MENTIONS_MAX, "mentions: at most 64 users");
    for (size_t i = 0; input_is_valid(call) && i < request->n_mentions; i++) {
        mentions[envelope.mention_count++] = columba_user_id(request->mentions[i]);
    }
    if (*request->reply_to != '\0') {
        envelope.reply_to = input_id(call, "reply_to", request->reply_to);
    }
    return envelope;
}

static struct columba_future *send_start(struct call *call, const void *input)
{
    const Columba__V1__SendRequest *request = input;
    struct columba_id mentions[COLUMBA_MENTIONS_MAX];
    const struct columba_envelope envelope = envelope_read(call, request, mentions);
    const struct slice body = send_body(call, request);
    struct columba_message_send send = {
        .from = call->claims.user,
        .body = body.size > 0 ? body.data : NULL,
        .body_bytes = body.size,
        .type = (uint8_t)request->type,
        .media_url = input_optional(request->media_url),
        .message = input_idempotency_key(call, request->idempotency_key),
        .envelope = &envelope,
    };
    recipient_read(call, request, &send);
    input_require(call, request->type <= UINT8_MAX, "type: at most 255");
    /* Only a device can delete a message of this type, so plain text must not pass for one. */
    input_require(call, request->type != COLUMBA_TYPE_SECURE,
                  "type: 7 is reserved for the library's end-to-end encryption");
    return input_is_valid(call) ? columba_send(call->client, &send, &call->options.call) : NULL;
}

static void send_fill(struct call *call, void *output)
{
    Columba__V1__SendResponse *response = output;
    response->message_id = output_id(call, columba_future_message(call->future));
    const char *direct = columba_future_conversation_name(call->future);
    response->conversation = direct != NULL ? output_text(call, direct) : call->conversation;
}

static struct columba_future *edit_start(struct call *call, const void *input)
{
    const Columba__V1__EditRequest *request = input;
    if (request->content_case == COLUMBA__V1__EDIT_REQUEST__CONTENT__NOT_SET) {
        input_require(call, false, "set text or data");
        return NULL;
    }
    const struct slice body = request->content_case == COLUMBA__V1__EDIT_REQUEST__CONTENT_TEXT
                                  ? slice_of_text(request->text)
                                  : slice_of(request->data.data, request->data.len);
    const struct columba_message_edit edit = {
        .from = call->claims.user,
        .conversation = request->conversation,
        .message = input_id(call, "message_id", request->message_id),
        .body = body.size > 0 ? body.data : NULL,
        .body_bytes = body.size,
        .change = input_idempotency_key(call, request->idempotency_key),
    };
    return input_is_valid(call) ? columba_edit(call->client, &edit, &call->options.call) : NULL;
}

static struct columba_future *deletion_request(struct call *call, const char *conversation,
                                               struct columba_id message, bool only_for_me)
{
    const struct columba_message_delete deletion = {
        .from = call->claims.user,
        .conversation = conversation,
        .message = message,
        .only_for_me = only_for_me,
        .flags = call->claims.is_admin && !only_for_me ? COLUMBA_DELETE_AS_MODERATOR : 0,
    };
    return columba_delete(call->client, &deletion, &call->options.call);
}

struct deletion {
    struct file_holder holder;
    char sender[COLUMBA_NAME_MAX_BYTES + 1];
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1]; /* "": the message has no file */
};

/* A deleted message no longer names its file, so it is read first. */
static struct columba_future *delete_start(struct call *call, const void *input)
{
    const Columba__V1__DeleteRequest *request = input;
    struct deletion deletion = {.holder.message =
                                    input_id(call, "message_id", request->message_id)};
    if (!input_is_valid(call)) {
        return NULL;
    }
    if (request->only_for_me || strlen(request->conversation) > COLUMBA_NAME_MAX_BYTES ||
        columba_id_is_zero(&deletion.holder.message)) {
        return deletion_request(call, request->conversation, deletion.holder.message,
                                request->only_for_me);
    }
    snprintf(deletion.holder.name, sizeof(deletion.holder.name), "%s", request->conversation);
    return call_keep(call, &deletion, sizeof(deletion)) == NULL
               ? NULL
               : message_file_read(call->client, &deletion.holder, &call->options);
}

/* The message is deleted either way, and the next sweep makes up for a failure. */
static void on_swept(struct call *call)
{
    call->status = (struct status){0};
    call_finish(call);
}

static void on_deleted(struct call *call)
{
    const struct deletion *deletion = call->state;
    if (call->status.code != STATUS_OK || deletion->url[0] == '\0') {
        call_finish(call);
        return;
    }
    const struct columba_sweep sweep = {.bucket = files_bucket(&call->gateway->config->storage),
                                        .user = deletion->sender,
                                        .url = deletion->url,
                                        .conversation = deletion->holder.name,
                                        .message = deletion->holder.message};
    const struct columba_call service = {.timeout_ms = call->options.call.timeout_ms};
    call_then(call, columba_files_sweep(call->client, &sweep, &service), on_swept);
}

static void delete_done(struct call *call)
{
    struct deletion *deletion = call->state;
    if (deletion == NULL ||
        (call->status.code != STATUS_OK && columba_future_error(call->future)->retryable)) {
        call_finish(call);
        return;
    }
    struct columba_attachment about;
    if (call->status.code == STATUS_OK &&
        message_file_find(call->future, &about, &call->status) != NULL) {
        const struct columba_message *message = columba_future_history(call->future)->messages;
        snprintf(deletion->sender, sizeof(deletion->sender), "%s", message->from);
        snprintf(deletion->url, sizeof(deletion->url), "%s", message->media_url);
    }
    call->status = (struct status){0}; /* the deletion gives its own reasons */
    call_then(call, deletion_request(call, deletion->holder.name, deletion->holder.message, false),
              on_deleted);
}

static struct columba_future *react_start(struct call *call, const void *input)
{
    const Columba__V1__ReactRequest *request = input;
    const struct columba_message_react react = {
        .from = call->claims.user,
        .conversation = request->conversation,
        .message = input_id(call, "message_id", request->message_id),
        .reaction = request->reaction,
        .change = input_idempotency_key(call, request->idempotency_key),
    };
    return input_is_valid(call) ? columba_react(call->client, &react, &call->options.call) : NULL;
}

static struct columba_future *pin_start(struct call *call, const void *input)
{
    const Columba__V1__PinRequest *request = input;
    const struct columba_message_pin pin = {
        .from = call->claims.user,
        .conversation = request->conversation,
        .message = input_id(call, "message_id", request->message_id),
        .is_taken_down = request->unpin,
        .change = input_idempotency_key(call, request->idempotency_key),
    };
    return input_is_valid(call) ? columba_pin(call->client, &pin, &call->options.call) : NULL;
}

static struct columba_future *report_start(struct call *call, const void *input)
{
    const Columba__V1__ReportRequest *request = input;
    struct columba_report_new report = {
        .from = call->claims.user,
        .conversation = request->conversation,
        .user = input_optional(request->user),
        .reason = request->reason,
        .evidence = request->evidence,
        .text = request->text,
    };
    if (*request->message_id != '\0') {
        report.message = input_id(call, "message_id", request->message_id);
    }
    return input_is_valid(call) ? columba_report(call->client, &report, &call->options.call) : NULL;
}

static struct columba_future *history_start(struct call *call, const void *input)
{
    const Columba__V1__GetHistoryRequest *request = input;
    const struct columba_history_read read = {
        .conversation = request->conversation,
        .reader = call->options.call.as_user,
        .before = input_optional_id(call, "before", request->before),
        .after = input_optional_id(call, "after", request->after),
        .around = input_optional_id(call, "around", request->around),
        .limit = request->limit,
        .oldest_first = request->oldest_first,
        .without_deleted = request->without_deleted,
        .only_pinned = request->only_pinned,
        .replies_to = input_optional_id(call, "replies_to", request->replies_to),
        .with_reply_counts = request->with_reply_counts,
    };
    return input_is_valid(call) ? columba_history(call->client, &read, &call->options.call) : NULL;
}

static void history_fill(struct call *call, void *output)
{
    Columba__V1__GetHistoryResponse *response = output;
    const struct columba_history_page *page = columba_future_history(call->future);
    response->messages =
        output_list(call, &columba__v1__message__descriptor, page->count, &response->n_messages);
    for (size_t i = 0; i < response->n_messages; i++) {
        output_message_fill(call, &page->messages[i], response->messages[i]);
    }
    if (page->more) {
        response->next = output_id(call, page->next);
    }
}

const struct method message_methods[] = {
    {.name = "Send", .repeat = REPEAT_KEY, .start = send_start, .fill = send_fill},
    {.name = "Edit", .repeat = REPEAT_CALL_TIME, .start = edit_start},
    {.name = "Delete", .repeat = REPEAT_PERMANENT, .start = delete_start, .done = delete_done},
    {.name = "React", .repeat = REPEAT_CALL_TIME, .start = react_start},
    {.name = "Pin", .repeat = REPEAT_CALL_TIME, .start = pin_start},
    {.name = "Report", .repeat = REPEAT_CALL_TIME, .start = report_start},
    {.name = "GetHistory", .repeat = REPEAT_READ, .start = history_start, .fill = history_fill},
    {.name = NULL},
};
