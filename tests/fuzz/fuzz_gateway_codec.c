/*
 * The gateway's request bodies. The first byte chooses the method, and its top bit binary over
 * JSON. An accepted request must survive a round trip through both encodings.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "columba/v1/chat.pb-c.h"
#include "gateway/codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void flatness_check(const ProtobufCMessageDescriptor *type)
{
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCType kind = type->fields[i].type;
        COLUMBA_ASSERT(kind == PROTOBUF_C_TYPE_STRING || kind == PROTOBUF_C_TYPE_BYTES ||
                       kind == PROTOBUF_C_TYPE_BOOL || kind == PROTOBUF_C_TYPE_ENUM ||
                       kind == PROTOBUF_C_TYPE_UINT32 || kind == PROTOBUF_C_TYPE_INT64);
    }
}

static void round_trip(ProtobufCMessage *message, struct arena *arena)
{
    struct status status;
    size_t sizes[3] = {0};
    message->n_unknown_fields = 0; /* JSON has no place for them */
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
    const ProtobufCServiceDescriptor *service = &columba__v1__chat_service__descriptor;
    if (size == 0) {
        return 0;
    }
    const ProtobufCMessageDescriptor *type =
        service->methods[(data[0] & 0x7fu) % service->n_methods].input;
    flatness_check(type);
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
