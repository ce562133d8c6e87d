#include "node/shell/push/check_request.h"

#include "base/assert.h"
#include "base/details.h"
#include "proto/change.h"
#include "proto/webhook/payload.h"

static const char *const types[] = {
    [CHECK_SEND] = "check.send",
    [CHECK_EDIT] = "check.edit",
    [CHECK_REACTION] = "check.reaction",
    [CHECK_COLUMN] = "check.column",
    [CHECK_CONVERSATION] = "check.conversation",
    [CHECK_PROFILE] = "check.profile",
};

static json_t *message_data(const struct check_subject *subject)
{
    struct content content;
    const enum columba_error error = content_decode(subject->content, &content);
    COLUMBA_ASSERT(error == COLUMBA_OK); /* the core has validated it */
    return payload_message(subject->conversation_name, &subject->message, &content);
}

static json_t *mark_data(const struct check_subject *subject)
{
    const struct slice mark = subject->content;
    COLUMBA_ASSERT(mark.size > 1); /* a removal is not checked */
    const bool is_encrypted = (mark.data[0] & MARK_SEALED) != 0;
    json_t *data = json_object();
    data = payload_set(data, "conversation", payload_text(subject->conversation_name));
    data = payload_set(data, "message_id", payload_id(&subject->message));
    data = payload_set(data, "user", payload_text(subject->user));
    data = payload_set(data, "is_encrypted", json_boolean(is_encrypted));
    if (subject->kind == CHECK_COLUMN) {
        data = payload_set(data, "name", payload_text(subject->column));
    }
    if (!is_encrypted) {
        data = payload_set(data, "text", payload_text(slice_of(mark.data + 1, mark.size - 1)));
    }
    return data;
}

static json_t *fields_data(struct slice fields)
{
    json_t *data = json_object();
    struct slice name;
    struct slice value;
    while (fields_next(&fields, &name, &value)) {
        data = payload_set(data, (const char *)name.data, payload_text(value));
    }
    return data;
}

/* An encrypted title or avatar is shown as empty, or as the declaration of its file. */
static json_t *detail_data(struct slice value, bool is_profile)
{
    if (!is_profile) {
        (void)title_digest_take(&value);
    }
    return payload_text(value);
}

static json_t *details_data(const struct check_subject *subject)
{
    const bool is_profile = subject->kind == CHECK_PROFILE;
    json_t *data = payload_set(json_object(), "user", payload_text(subject->user));
    if (!is_profile) {
        data = payload_set(data, "conversation", payload_text(subject->conversation_name));
        data = payload_set(data, "is_new", json_boolean(subject->is_new));
    }
    if (subject->title.is_set) {
        data = payload_set(data, is_profile ? "display_name" : "title",
                           detail_data(subject->title.value, is_profile));
    }
    if (subject->avatar.is_set) {
        data = payload_set(data, "avatar", detail_data(subject->avatar.value, is_profile));
    }
    if (subject->fields.is_set) {
        data = payload_set(data, "fields", fields_data(subject->fields.value));
    }
    return data;
}

char *check_request_encode(const struct check_subject *subject, struct slice keyspace,
                           uint64_t unix_ms)
{
    json_t *data = NULL;
    switch (subject->kind) {
    case CHECK_SEND:
    case CHECK_EDIT:
        data = message_data(subject);
        break;
    case CHECK_REACTION:
    case CHECK_COLUMN:
        data = mark_data(subject);
        break;
    case CHECK_CONVERSATION:
    case CHECK_PROFILE:
        data = details_data(subject);
        break;
    }
    data = payload_set(data, "keyspace", payload_text(keyspace));
    return payload_encode(types[subject->kind], unix_ms, data);
}
