/*
 * The gateway's request bodies. The first byte chooses service and method, and its top bit binary
 * over JSON. An accepted request must survive a round trip through both encodings.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "columba/v1/backend.pb-c.h"
#include "gateway/codec/codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void shape_check(const ProtobufCMessageDescriptor *type, unsigned levels_left)
{
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCType kind = type->fields[i].type;
        if (kind == PROTOBUF_C_TYPE_MESSAGE) {
            COLUMBA_ASSERT(levels_left > 0);
            shape_check(type->fields[i].descriptor, levels_left - 1);
            continue;
        }
        COLUMBA_ASSERT(kind == PROTOBUF_C_TYPE_STRING || kind == PROTOBUF_C_TYPE_BYTES ||
                       kind == PROTOBUF_C_TYPE_BOOL || kind == PROTOBUF_C_TYPE_ENUM ||
                       kind == PROTOBUF_C_TYPE_UINT32 || kind == PROTOBUF_C_TYPE_INT64);
    }
}

/* JSON has no place for them. */
static void unknown_fields_drop(ProtobufCMessage *message)
{
    message->n_unknown_fields = 0;
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
            continue;
        }
        void **nested = (void *)((char *)message + field->offset);
        size_t count = *nested != NULL;
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            count = *(size_t *)((char *)message + field->quantifier_offset);
            nested = *nested;
        }
        for (size_t k = 0; nested != NULL && k < count; k++) {
            unknown_fields_drop(nested[k]);
        }
    }
}

static void round_trip(ProtobufCMessage *message, struct arena *arena)
{
    struct status status;
    size_t sizes[3] = {0};
    unknown_fields_drop(message);
    char *before = codec_encode_binary(message, &sizes[0]);
    message = codec_decode_binary(message->descriptor, slice_of(before, sizes[0]), arena, &status);
    COLUMBA_ASSERT(message != NULL);
    char *json = codec_encode_json(message, &sizes[1]);
    COLUMBA_ASSERT(json != NULL);
    message = codec_decode_json(message->descriptor, slice_of(json, sizes[1]), arena, &status);
    COLUMBA_ASSERT(message != NULL);
    char *after = codec_encode_binary(message, &sizes[2]);
    COLUMBA_ASSERT(slice_equal(slice_of(before, sizes[0]), slice_of(after, sizes[2])));
    free(before);
    free(json);
    free(after);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    const bool is_backend = data[0] & 0x40;
    const ProtobufCServiceDescriptor *service = is_backend
                                                    ? &columba__v1__backend_service__descriptor
                                                    : &columba__v1__chat_service__descriptor;
    const ProtobufCMessageDescriptor *type =
        service->methods[(data[0] & 0x3fu) % service->n_methods].input;
    shape_check(type, is_backend ? 2 : 1);
    struct arena arena;
    struct status status = {0};
    arena_init(&arena, memory_system(), 1u << 28);
    ProtobufCMessage *message = (data[0] & 0x80 ? codec_decode_binary : codec_decode_json)(
        type, slice_of(data + 1, size - 1), &arena, &status);
    if (message != NULL) {
        round_trip(message, &arena);
    } else {
        COLUMBA_ASSERT(status.code == STATUS_INVALID_ARGUMENT &&
                       codec_is_text(slice_of_text(status.text)));
    }
    arena_clear(&arena);
    return 0;
}
