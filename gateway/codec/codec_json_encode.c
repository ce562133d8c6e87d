/* A message to canonical JSON. The schema has no recursive types, which bounds the recursion. */
#include <inttypes.h>
#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "gateway/codec/codec.h"

static json_t *message_encode(const ProtobufCMessage *message);

static json_t *bytes_encode(const ProtobufCBinaryData *bytes)
{
    if (bytes->len == 0) {
        return json_string("");
    }
    const size_t size = sodium_base64_encoded_len(bytes->len, sodium_base64_VARIANT_ORIGINAL);
    char *text = malloc(size);
    if (text == NULL) {
        return NULL;
    }
    sodium_bin2base64(text, size, bytes->data, bytes->len, sodium_base64_VARIANT_ORIGINAL);
    json_t *json = json_string_nocheck(text);
    free(text);
    return json;
}

static json_t *enum_encode(const ProtobufCEnumDescriptor *type, int number)
{
    const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(type, number);
    return value != NULL ? json_string(value->name) : json_integer(number);
}

static json_t *value_encode(const ProtobufCFieldDescriptor *field, const void *value)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return json_string(*(char *const *)value);
    case PROTOBUF_C_TYPE_BYTES:
        return bytes_encode(value);
    case PROTOBUF_C_TYPE_MESSAGE:
        return message_encode(*(ProtobufCMessage *const *)value);
    case PROTOBUF_C_TYPE_ENUM:
        return enum_encode(field->descriptor, *(const int *)value);
    case PROTOBUF_C_TYPE_BOOL:
        return json_boolean(*(const protobuf_c_boolean *)value);
    case PROTOBUF_C_TYPE_INT64:
        return json_sprintf("%" PRId64, *(const int64_t *)value);
    default:
        COLUMBA_ASSERT(field->type == PROTOBUF_C_TYPE_UINT32);
        return json_integer(*(const uint32_t *)value);
    }
}

static bool is_present(const ProtobufCFieldDescriptor *field, const char *message)
{
    const void *value = message + field->offset;
    const void *quantifier = message + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return *(const size_t *)quantifier > 0;
    }
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
        return *(const uint32_t *)quantifier == field->id;
    }
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        return **(char *const *)value != '\0';
    }
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        return ((const ProtobufCBinaryData *)value)->len > 0;
    }
    return !sodium_is_zero(value, codec_value_bytes(field));
}

static json_t *field_encode(const ProtobufCFieldDescriptor *field, const char *message)
{
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        return value_encode(field, message + field->offset);
    }
    const char *values = *(char *const *)(message + field->offset);
    json_t *array = json_array();
    for (size_t i = 0; i < *(const size_t *)(message + field->quantifier_offset); i++) {
        if (json_array_append_new(
                array, value_encode(field, values + i * codec_value_bytes(field))) != 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

static json_t *message_encode(const ProtobufCMessage *message)
{
    json_t *object = json_object();
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (!is_present(field, (const char *)message)) {
            continue;
        }
        char name[CODEC_NAME_BYTES];
        codec_json_name(field, name);
        if (json_object_set_new_nocheck(object, name, field_encode(field, (const char *)message)) !=
            0) {
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

char *codec_encode_json(const ProtobufCMessage *message, size_t *out_bytes)
{
    json_t *json = message_encode(message);
    char *text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    if (text != NULL) {
        /* A line break in the NUL's place keeps the output of curl apart from the prompt. */
        *out_bytes = strlen(text) + 1;
        text[*out_bytes - 1] = '\n';
    }
    return text;
}
