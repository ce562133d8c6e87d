#include "gateway/codec/empty_fields.h"

#include "base/assert.h"
#include "columba/v1/chat.pb-c.h"
#include "gateway/codec/codec.h"

/* The fields, of any message, for which empty is a value of its own. */
static const char *const may_be_empty[] = {
    /* Content */
    "text", "data", "value", "reason", "mentions",
    /* Empty removes the setting. */
    "reaction", "draft", "title", "display_name", "avatar", "push_token",
    /* Empty is the first page. */
    "cursor", "after", "before"};

static const void *member_of(const ProtobufCMessage *message, unsigned offset)
{
    return (const char *)message + offset;
}

static bool empty_is_meant(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    for (size_t i = 0; i < sizeof(may_be_empty) / sizeof(may_be_empty[0]); i++) {
        if (strcmp(field->name, may_be_empty[i]) == 0) {
            return true;
        }
    }
    if (message->descriptor == &columba__v1__create_conversation_request__descriptor) {
        return strcmp(field->name, "members") == 0 || strcmp(field->name, "fields") == 0;
    }
    const ProtobufCFieldDescriptor *clears =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, "clear_fields");
    return clears != nullptr && strcmp(field->name, "fields") == 0 &&
           *(const protobuf_c_boolean *)member_of(message, clears->offset) != 0;
}

/* A decoder leaves the default pointer in a field that the body does not have. */
static bool is_given(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    const void *value = member_of(message, field->offset);
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        return *(const uint32_t *)member_of(message, field->quantifier_offset) == field->id;
    }
    if (field->label == PROTOBUF_C_LABEL_REPEATED || field->type == PROTOBUF_C_TYPE_MESSAGE) {
        return *(const void *const *)value != nullptr;
    }
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        return ((const ProtobufCBinaryData *)value)->data != nullptr;
    }
    return field->type == PROTOBUF_C_TYPE_STRING &&
           *(const void *const *)value != field->default_value;
}

static bool is_empty(const ProtobufCFieldDescriptor *field, const void *value)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return **(const char *const *)value == '\0';
    case PROTOBUF_C_TYPE_BYTES:
        return ((const ProtobufCBinaryData *)value)->len == 0;
    case PROTOBUF_C_TYPE_MESSAGE:
        return protobuf_c_message_get_packed_size(*(const ProtobufCMessage *const *)value) == 0;
    default:
        return false;
    }
}

static bool reject(const ProtobufCFieldDescriptor *field, const char *problem,
                   struct status *status)
{
    char name[CODEC_NAME_BYTES];
    codec_json_name(field, name);
    return status_fail(status, STATUS_INVALID_ARGUMENT, "%s: %s", name, problem);
}

/* No type contains itself, which bounds the recursion. */
/* NOLINTBEGIN(misc-no-recursion) */
static bool field_check(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                        struct status *status)
{
    COLUMBA_ASSERT(is_given(message, field));
    const bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
    const void *member = member_of(message, field->offset);
    const char *values = is_list ? *(const char *const *)member : member;
    const size_t count =
        is_list ? *(const size_t *)member_of(message, field->quantifier_offset) : 1;
    if (is_list ? count == 0 : is_empty(field, values)) {
        return empty_is_meant(message, field) ||
               reject(field, "is empty; give it a value, or omit it", status);
    }
    for (size_t i = 0; i < count; i++) {
        const void *value = values + i * codec_value_bytes(field);
        if (is_list && is_empty(field, value)) {
            return reject(field, "has an empty element", status);
        }
        if (field->type == PROTOBUF_C_TYPE_MESSAGE &&
            !empty_fields_check(*(const ProtobufCMessage *const *)value, status)) {
            return false;
        }
    }
    return true;
}

bool empty_fields_check(const ProtobufCMessage *message, struct status *status)
{
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (is_given(message, field) && !field_check(message, field, status)) {
            return false;
        }
    }
    return true;
}
/* NOLINTEND(misc-no-recursion) */
