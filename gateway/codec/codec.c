/* The binary encoding, and what the two directions of the JSON mapping share. */
#include "gateway/codec/codec.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/utf8.h"

bool codec_is_text(struct slice bytes)
{
    return bytes.size == 0 || (memchr(bytes.data, 0, bytes.size) == NULL && utf8_is_valid(bytes));
}

void codec_json_name(const ProtobufCFieldDescriptor *field, char out_name[CODEC_NAME_BYTES])
{
    COLUMBA_ASSERT(strlen(field->name) < CODEC_NAME_BYTES);
    for (const char *at = field->name; *at != '\0'; at++) {
        *out_name++ = (char)(*at == '_' ? *++at - 'a' + 'A' : *at);
    }
    *out_name = '\0';
}

size_t codec_value_bytes(const ProtobufCFieldDescriptor *field)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_INT64:
        return sizeof(int64_t);
    default:
        return sizeof(uint32_t);
    }
}

ProtobufCMessage *codec_message_create(const ProtobufCMessageDescriptor *type, struct arena *arena)
{
    ProtobufCMessage *message = arena_allocate(arena, type->sizeof_message);
    if (message != NULL) {
        protobuf_c_message_init(type, message);
    }
    return message;
}

static bool varint_read(struct slice *rest, uint64_t *out_value)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && rest->size > 0; shift += 7) {
        const uint8_t byte = *rest->data++;
        rest->size--;
        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            *out_value = value;
            return true;
        }
    }
    return false;
}

/* Steps over one field. The payload of a varint is empty. */
static bool field_read(struct slice *rest, unsigned *out_number, struct slice *out_payload)
{
    uint64_t tag = 0;
    uint64_t size = 0;
    if (!varint_read(rest, &tag) || tag > UINT32_MAX) {
        return false;
    }
    const uint64_t wire_type = tag & 7;
    if (wire_type == PROTOBUF_C_WIRE_TYPE_64BIT || wire_type == PROTOBUF_C_WIRE_TYPE_32BIT) {
        size = wire_type == PROTOBUF_C_WIRE_TYPE_64BIT ? 8 : 4;
    } else if (!varint_read(rest, &size)) {
        return false;
    } else if (wire_type == PROTOBUF_C_WIRE_TYPE_VARINT) {
        size = 0;
    }
    if (size > rest->size) {
        return false;
    }
    *out_number = (unsigned)(tag >> 3);
    *out_payload = slice_of(rest->data, size);
    *rest = slice_of(rest->data + size, rest->size - size);
    return true;
}

static bool reject_malformed(const ProtobufCMessageDescriptor *type, struct status *status)
{
    return status_fail(status, STATUS_INVALID_ARGUMENT, "the body is not a binary %s", type->name);
}

/* protobuf-c does not validate strings, and would silently cut one at a NUL. */
static bool strings_check(const ProtobufCMessageDescriptor *type, struct slice rest,
                          struct status *status)
{
    while (rest.size > 0) {
        unsigned number;
        struct slice payload;
        if (!field_read(&rest, &number, &payload)) {
            return reject_malformed(type, status);
        }
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(type, number);
        if (field != NULL && field->type == PROTOBUF_C_TYPE_STRING && !codec_is_text(payload)) {
            return status_fail(status, STATUS_INVALID_ARGUMENT,
                               "%s: expected UTF-8 without NUL characters", field->name);
        }
        if (field != NULL && field->type == PROTOBUF_C_TYPE_MESSAGE &&
            !strings_check(field->descriptor, payload, status)) {
            return false;
        }
    }
    return true;
}

static void *block_allocate(void *arena, size_t size)
{
    return arena_allocate(arena, size);
}

static void block_release(void *arena, void *block)
{
    (void)arena;
    (void)block;
}

ProtobufCMessage *codec_decode_binary(const ProtobufCMessageDescriptor *type, struct slice bytes,
                                      struct arena *arena, struct status *status)
{
    if (!strings_check(type, bytes, status)) {
        return NULL;
    }
    ProtobufCAllocator allocator = {block_allocate, block_release, arena};
    ProtobufCMessage *message = protobuf_c_message_unpack(type, &allocator, bytes.size, bytes.data);
    if (message == NULL) {
        reject_malformed(type, status);
    }
    return message;
}

char *codec_encode_binary(const ProtobufCMessage *message, size_t *out_bytes)
{
    char *bytes = malloc(protobuf_c_message_get_packed_size(message) + 1);
    if (bytes != NULL) {
        *out_bytes = protobuf_c_message_pack(message, (uint8_t *)bytes);
    }
    return bytes;
}
