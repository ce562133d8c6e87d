/* JSON to a request. Unknown fields are errors, so that a misspelt one is not silently dropped. */
#include <jansson.h>
#include <sodium.h>

#include "base/assert.h"
#include "base/utf8.h"
#include "gateway/codec/codec.h"

/* A request is one object with a few arrays. Each costs jansson a hundred times its text. */
#define CONTAINERS_MAX 16u
/* For requests with lists of objects, which only backends make. A row holds fewer columns. */
#define NESTED_CONTAINERS_MAX 8192U
/* Up to here a double holds every integer. */
#define EXACT_DOUBLE_MAX 9007199254740992.0
#define BASE64_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

struct decoder {
    struct arena *arena;
    struct status *status;
    const char *key;
    uint64_t seen; /* one bit per field */
};

static bool expected(struct decoder *decoder, const char *what)
{
    return status_fail(decoder->status, STATUS_INVALID_ARGUMENT, "%s: expected %s", decoder->key,
                       what);
}

static bool number_read(const json_t *json, int64_t *out_number)
{
    if (json_is_integer(json)) {
        *out_number = json_integer_value(json);
        return true;
    }
    const double real = json_real_value(json);
    if (!json_is_real(json) || real < -EXACT_DOUBLE_MAX || real > EXACT_DOUBLE_MAX ||
        real != (double)(int64_t)real) {
        return false;
    }
    *out_number = (int64_t)real;
    return true;
}

/* Any integer may be quoted, and may have an exponent. */
static bool integer_read(const json_t *json, int64_t *out_number)
{
    const char *text = json_string_value(json);
    if (text == NULL || strspn(text, "0123456789+-.eE") != json_string_length(json)) {
        return number_read(json, out_number);
    }
    json_t *unquoted = json_loads(text, JSON_DECODE_ANY, NULL);
    const bool is_valid = number_read(unquoted, out_number);
    json_decref(unquoted);
    return is_valid;
}

static bool is_text(const json_t *json)
{
    return json_is_string(json) && strlen(json_string_value(json)) == json_string_length(json);
}

static bool string_decode(struct decoder *decoder, const json_t *json, char **out_text)
{
    if (!is_text(json)) {
        return expected(decoder, "a string without NUL characters");
    }
    const size_t size = json_string_length(json) + 1;
    char *text = arena_allocate(decoder->arena, size);
    if (text == NULL) {
        return status_no_memory(decoder->status);
    }
    *out_text = memcpy(text, json_string_value(json), size);
    return true;
}

static bool bytes_decode(struct decoder *decoder, const json_t *json,
                         ProtobufCBinaryData *out_bytes)
{
    static const int variants[] = {
        sodium_base64_VARIANT_ORIGINAL, sodium_base64_VARIANT_ORIGINAL_NO_PADDING,
        sodium_base64_VARIANT_URLSAFE, sodium_base64_VARIANT_URLSAFE_NO_PADDING};
    const size_t size = json_string_length(json);
    ProtobufCBinaryData bytes = {.data = arena_allocate(decoder->arena, size + 1)};
    if (bytes.data == NULL) {
        return status_no_memory(decoder->status);
    }
    /* libsodium 1.0.18 takes bytes above 127 for digits. */
    const char *text = json_string_value(json);
    const bool is_ascii = text != NULL && strspn(text, BASE64_DIGITS "+/-_=") == size;
    for (size_t i = 0; is_ascii && i < sizeof(variants) / sizeof(variants[0]); i++) {
        if (sodium_base642bin(bytes.data, size, text, size, NULL, &bytes.len, NULL, variants[i]) ==
            0) {
            *out_bytes = bytes;
            return true;
        }
    }
    return expected(decoder, "a string in base64");
}

static bool enum_decode(struct decoder *decoder, const ProtobufCEnumDescriptor *type,
                        const json_t *json, int *out_value)
{
    const ProtobufCEnumValue *named =
        is_text(json) ? protobuf_c_enum_descriptor_get_value_by_name(type, json_string_value(json))
                      : NULL;
    int64_t number = 0;
    if (named == NULL &&
        (!number_read(json, &number) || number < INT32_MIN || number > INT32_MAX)) {
        return status_fail(decoder->status, STATUS_INVALID_ARGUMENT,
                           "%s: expected a value of %s, such as \"%s\"", decoder->key,
                           type->short_name, type->values[type->n_values - 1].name);
    }
    *out_value = named != NULL ? named->value : (int)number;
    return true;
}

static bool object_decode(struct decoder *decoder, json_t *object, ProtobufCMessage *message);

static bool message_decode(const struct decoder *outer, const ProtobufCMessageDescriptor *type,
                           const json_t *json, ProtobufCMessage **out_message)
{
    struct decoder decoder = {.arena = outer->arena, .status = outer->status, .key = outer->key};
    ProtobufCMessage *message = codec_message_create(type, decoder.arena);
    if (message == NULL) {
        return status_no_memory(decoder.status);
    }
    if (!object_decode(&decoder, (json_t *)json, message)) {
        return false;
    }
    *out_message = message;
    return true;
}

static bool value_decode(struct decoder *decoder, const ProtobufCFieldDescriptor *field,
                         const json_t *json, void *value)
{
    int64_t number = 0;
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return string_decode(decoder, json, value);
    case PROTOBUF_C_TYPE_BYTES:
        return bytes_decode(decoder, json, value);
    case PROTOBUF_C_TYPE_MESSAGE:
        return message_decode(decoder, field->descriptor, json, value);
    case PROTOBUF_C_TYPE_ENUM:
        return enum_decode(decoder, field->descriptor, json, value);
    case PROTOBUF_C_TYPE_BOOL:
        *(protobuf_c_boolean *)value = json_is_true(json);
        return json_is_boolean(json) || expected(decoder, "true or false");
    case PROTOBUF_C_TYPE_INT64:
        return integer_read(json, value) || expected(decoder, "a 64-bit integer");
    default:
        COLUMBA_ASSERT(field->type == PROTOBUF_C_TYPE_UINT32);
        if (!integer_read(json, &number) || number < 0 || number > UINT32_MAX) {
            return expected(decoder, "an integer from 0 to 4294967295");
        }
        *(uint32_t *)value = (uint32_t)number;
        return true;
    }
}

static bool list_decode(struct decoder *decoder, const ProtobufCFieldDescriptor *field,
                        const json_t *json, char *message)
{
    if (!json_is_array(json)) {
        return expected(decoder, "an array");
    }
    const size_t count = json_array_size(json);
    const size_t stride = codec_value_bytes(field);
    char *values = arena_allocate_array(decoder->arena, count + 1, stride);
    if (values == NULL) {
        return status_no_memory(decoder->status);
    }
    for (size_t i = 0; i < count; i++) {
        if (!value_decode(decoder, field, json_array_get(json, i), values + i * stride)) {
            return false;
        }
    }
    *(void **)(message + field->offset) = values;
    *(size_t *)(message + field->quantifier_offset) = count;
    return true;
}

static const ProtobufCFieldDescriptor *field_find(const ProtobufCMessageDescriptor *type,
                                                  const char *key)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(type, key);
    for (unsigned i = 0; field == NULL && i < type->n_fields; i++) {
        char name[CODEC_NAME_BYTES];
        codec_json_name(&type->fields[i], name);
        field = strcmp(name, key) == 0 ? &type->fields[i] : NULL;
    }
    return field;
}

static bool oneof_select(struct decoder *decoder, const ProtobufCFieldDescriptor *field,
                         ProtobufCMessage *message)
{
    uint32_t *selected = (uint32_t *)((char *)message + field->quantifier_offset);
    if (*selected != 0) {
        char other[CODEC_NAME_BYTES];
        codec_json_name(protobuf_c_message_descriptor_get_field(message->descriptor, *selected),
                        other);
        return status_fail(decoder->status, STATUS_INVALID_ARGUMENT, "set only one of %s and %s",
                           other, decoder->key);
    }
    *selected = field->id;
    return true;
}

static bool field_decode(struct decoder *decoder, const json_t *json, ProtobufCMessage *message)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;
    const ProtobufCFieldDescriptor *field = field_find(type, decoder->key);
    if (field == NULL) {
        return status_fail(decoder->status, STATUS_INVALID_ARGUMENT, "%s has no field \"%.64s\"",
                           type->short_name, decoder->key);
    }
    COLUMBA_ASSERT(type->n_fields <= 64);
    const uint64_t bit = UINT64_C(1) << (field - type->fields);
    if (decoder->seen & bit) {
        return expected(decoder, "only one spelling of this field");
    }
    decoder->seen |= bit;
    if (json_is_null(json)) {
        return true;
    }
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return list_decode(decoder, field, json, (char *)message);
    }
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && !oneof_select(decoder, field, message)) {
        return false;
    }
    return value_decode(decoder, field, json, (char *)message + field->offset);
}

static bool object_decode(struct decoder *decoder, json_t *object, ProtobufCMessage *message)
{
    if (!json_is_object(object)) {
        return expected(decoder, "a JSON object");
    }
    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        decoder->key = json_object_iter_key(at);
        if (!field_decode(decoder, json_object_iter_value(at), message)) {
            return false;
        }
    }
    return true;
}

static unsigned containers_allowed(const ProtobufCMessageDescriptor *type)
{
    for (unsigned i = 0; i < type->n_fields; i++) {
        if (type->fields[i].type == PROTOBUF_C_TYPE_MESSAGE) {
            return NESTED_CONTAINERS_MAX;
        }
    }
    return CONTAINERS_MAX;
}

static bool is_shallow(struct slice text, unsigned containers_max)
{
    unsigned containers = 0;
    bool is_in_string = false;
    for (size_t i = 0; i < text.size && containers <= containers_max; i++) {
        const uint8_t byte = text.data[i];
        is_in_string ^= byte == '"';
        containers += !is_in_string && (byte == '{' || byte == '[');
        i += byte == '\\';
    }
    return containers <= containers_max;
}

static json_t *text_parse(struct slice text, unsigned containers_max, struct status *status)
{
    /* RFC 8259, section 8.1, allows ignoring the byte order mark that Windows tools write. */
    const size_t mark_size = utf8_byte_order_mark_size(text.data, text.size);
    if (mark_size > 0) {
        text = slice_of(text.data + mark_size, text.size - mark_size);
    }
    if (!is_shallow(text, containers_max)) {
        status_fail(status, STATUS_INVALID_ARGUMENT,
                    "the body has more than %u nested objects and arrays", containers_max);
        return NULL;
    }
    text = text.size == 0 ? slice_of_text("{}") : text;
    json_error_t error;
    json_t *json = json_loadb((const char *)text.data, text.size,
                              JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    if (json == NULL) {
        status_fail(status, STATUS_INVALID_ARGUMENT, "invalid JSON at line %d, column %d: %s",
                    error.line, error.column, error.text);
    }
    return json;
}

ProtobufCMessage *codec_decode_json(const ProtobufCMessageDescriptor *type, struct slice bytes,
                                    struct arena *arena, struct status *status)
{
    ProtobufCMessage *message = codec_message_create(type, arena);
    if (message == NULL) {
        status_no_memory(status);
        return NULL;
    }
    struct decoder decoder = {.arena = arena, .status = status, .key = "the body"};
    json_t *json = text_parse(bytes, containers_allowed(type), status);
    const bool is_valid = json != NULL && object_decode(&decoder, json, message);
    json_decref(json);
    return is_valid ? message : NULL;
}
