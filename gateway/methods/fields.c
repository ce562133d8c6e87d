#include "gateway/methods/fields.h"

#include "base/utf8.h"
#include "gateway/codec/codec.h"
#include "gateway/files/message_file.h"

bool input_is_valid(const struct call *call)
{
    return call->status.code == STATUS_OK;
}

void input_require(struct call *call, bool condition, const char *problem)
{
    if (!condition && input_is_valid(call)) {
        status_fail(&call->status, STATUS_INVALID_ARGUMENT, "%s", problem);
    }
}

const char *const *input_names(char *const *names, size_t count)
{
    return count > 0 ? (const char *const *)names : NULL;
}

const char *input_optional(const char *text)
{
    return *text == '\0' ? NULL : text;
}

struct columba_id input_id(struct call *call, const char *field, const char *text)
{
    struct columba_id id = {{0}};
    if (!columba_id_from_text(text, &id)) {
        status_fail(&call->status, STATUS_INVALID_ARGUMENT, "%s: expected a UUID, not \"%.64s\"",
                    field, text);
    }
    return id;
}

static const struct columba_id *id_keep(struct call *call, struct columba_id id)
{
    struct columba_id *kept = arena_allocate(&call->gateway->request_arena, sizeof(*kept));
    if (kept == NULL) {
        status_no_memory(&call->status);
        return NULL;
    }
    *kept = id;
    return kept;
}

const struct columba_id *input_optional_id(struct call *call, const char *field, const char *text)
{
    return *text == '\0' ? NULL : id_keep(call, input_id(call, field, text));
}

/* A message id has 42 free bits and a UUIDv7 has 74. The key's first 12 are kept, because
 * generators order ids within a millisecond by them, and a hash of the key gives the rest. Retries
 * across an upgrade rely on this mapping, so it must not change. */
const struct columba_id *input_idempotency_key(struct call *call, const char *text)
{
    struct id key;
    if (!id_from_text(text, &key) || !message_id_is_valid(&key)) {
        input_require(call, *text == '\0', "idempotency_key: expected a UUID of version 7");
        return NULL;
    }
    const struct id hash = id_of_bytes(slice_of(key.bytes, ID_BYTES));
    const uint64_t bits =
        (bytes_get_u64_be(key.bytes) & 0xfff) << 30 | bytes_get_u32_be(hash.bytes) >> 2;
    return id_keep(call,
                   columba_message_id_make(message_id_unix_ms(&key), bits, call->claims.user));
}

const struct columba_attribute *input_attributes(struct call *call,
                                                 Columba__V1__Attribute *const *fields,
                                                 size_t count, bool is_cleared)
{
    if (count == 0 && !is_cleared) {
        return NULL;
    }
    struct columba_attribute *list =
        arena_allocate_zero(&call->gateway->request_arena, (count + 1) * sizeof(*list));
    if (list == NULL) {
        status_no_memory(&call->status);
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        list[i] = (struct columba_attribute){fields[i]->name, fields[i]->value};
    }
    return list;
}

void *output_allocate(struct call *call, size_t size)
{
    void *block = size == 0 ? NULL : arena_allocate(&call->gateway->response_arena, size);
    if (block == NULL && size > 0) {
        status_no_memory(&call->status);
    }
    return block;
}

char *output_id(struct call *call, struct columba_id id)
{
    char *text = columba_id_is_zero(&id) ? NULL : output_allocate(call, COLUMBA_ID_TEXT_BYTES);
    if (text == NULL) {
        return "";
    }
    columba_id_to_text(&id, text);
    return text;
}

char *output_copy(struct call *call, struct slice bytes)
{
    char *copy = bytes.size == 0 ? NULL : output_allocate(call, bytes.size + 1);
    if (copy == NULL) {
        return "";
    }
    memcpy(copy, bytes.data, bytes.size);
    copy[bytes.size] = '\0';
    return copy;
}

char *output_text(struct call *call, const char *text)
{
    const size_t size = strlen(text);
    if (utf8_is_valid(slice_of(text, size))) {
        return (char *)text;
    }
    char *copy = output_allocate(call, size + 1);
    if (copy == NULL) {
        return "";
    }
    utf8_hide(memcpy(copy, text, size + 1));
    return copy;
}

void *output_list(struct call *call, const ProtobufCMessageDescriptor *type, size_t count,
                  size_t *out_count)
{
    void **list = output_allocate(call, count * sizeof(void *));
    char *messages = output_allocate(call, count * type->sizeof_message);
    if (list == NULL || messages == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        list[i] = messages + i * type->sizeof_message;
        protobuf_c_message_init(type, list[i]);
    }
    *out_count = count;
    return list;
}

char **output_texts(struct call *call, const char *const *texts, size_t count, size_t *out_count)
{
    char **list = output_allocate(call, count * sizeof(char *));
    if (list == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        list[i] = output_text(call, texts[i]);
    }
    *out_count = count;
    return list;
}

Columba__V1__Attribute **output_attributes(struct call *call,
                                           const struct columba_attribute *fields,
                                           size_t *out_count)
{
    size_t count = 0;
    while (fields[count].name != NULL) {
        count++;
    }
    Columba__V1__Attribute **list =
        output_list(call, &columba__v1__attribute__descriptor, count, out_count);
    for (size_t i = 0; list != NULL && i < count; i++) {
        list[i]->name = output_text(call, fields[i].name);
        list[i]->value = output_text(call, fields[i].value);
    }
    return list;
}

static Columba__V1__FileInfo *file_output(struct call *call, const struct columba_message *message)
{
    struct columba_attachment about;
    Columba__V1__FileInfo *out =
        columba_attachment_of(message->media_url, &about) == COLUMBA_ERROR_OK
            ? output_allocate(call, sizeof(*out))
            : NULL;
    if (out != NULL) {
        columba__v1__file_info__init(out);
        out->name = output_text(call, output_copy(call, slice_of_text(about.name)));
        out->type = output_text(call, output_copy(call, slice_of_text(about.type)));
        out->bytes = (int64_t)about.bytes;
    }
    return out;
}

static void content_fill(const struct columba_message *message, Columba__V1__Message *out)
{
    if (message->problem != COLUMBA_ERROR_OK) {
        out->problem = (char *)columba_error_name(message->problem);
    } else if (message->is_deleted) {
        out->deleted = true;
    } else if (codec_is_text(slice_of(message->body, message->body_bytes))) {
        out->content_case = COLUMBA__V1__MESSAGE__CONTENT_TEXT;
        out->text = (char *)message->body;
    } else {
        out->content_case = COLUMBA__V1__MESSAGE__CONTENT_DATA;
        out->data = (ProtobufCBinaryData){message->body_bytes, (uint8_t *)message->body};
    }
}

static void envelope_fill(struct call *call, const struct columba_envelope *envelope,
                          Columba__V1__Message *out)
{
    out->reply_to = output_id(call, envelope->reply_to);
    out->mentions_everybody = envelope->mentions_everybody;
    out->mentioned_user_ids = output_allocate(call, envelope->mention_count * sizeof(char *));
    for (size_t i = 0; out->mentioned_user_ids != NULL && i < envelope->mention_count; i++) {
        out->mentioned_user_ids[out->n_mentioned_user_ids++] =
            output_id(call, envelope->mentions[i]);
    }
}

static void totals_fill(struct call *call, const struct columba_reaction_total *totals,
                        Columba__V1__Message *out)
{
    size_t count = 0;
    while (totals[count].count > 0) {
        count++;
    }
    out->reaction_totals =
        output_list(call, &columba__v1__reaction_total__descriptor, count, &out->n_reaction_totals);
    for (size_t i = 0; out->reaction_totals != NULL && i < count; i++) {
        out->reaction_totals[i]->text = output_text(call, totals[i].text);
        out->reaction_totals[i]->count = (uint32_t)totals[i].count;
    }
}

void output_message_fill(struct call *call, const struct columba_message *message,
                         Columba__V1__Message *out)
{
    out->id = output_id(call, message->id);
    out->sender = output_text(call, message->from);
    out->type = message->type;
    out->media_url = output_text(call, message->media_url);
    out->created_at_ms = (int64_t)message->created_at_ms;
    out->edit_number = message->edit_number;
    out->edited_at_ms = (int64_t)message->edited_at_ms;
    out->expires_at_ms = (int64_t)message->expires_at_ms;
    out->pinned = !columba_id_is_zero(&message->pinned_by);
    out->file = file_output(call, message);
    out->reply_count = message->reply_count;
    out->reply_count_is_at_least = message->reply_count_is_at_least;
    content_fill(message, out);
    envelope_fill(call, message->envelope, out);
    if (message->reaction_totals != NULL) {
        totals_fill(call, message->reaction_totals, out);
    }
    out->reactions = output_list(call, &columba__v1__reaction__descriptor, message->reaction_count,
                                 &out->n_reactions);
    for (size_t i = 0; out->reactions != NULL && i < message->reaction_count; i++) {
        out->reactions[i]->user_id = output_id(call, message->reactions[i].user);
        out->reactions[i]->text = output_text(call, message->reactions[i].text);
    }
}

Columba__V1__Message *output_message(struct call *call, const struct columba_message *message)
{
    Columba__V1__Message *out = message == NULL ? NULL : output_allocate(call, sizeof(*out));
    if (out != NULL) {
        columba__v1__message__init(out);
        output_message_fill(call, message, out);
    }
    return out;
}
