#include "proto/delegation.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "proto/request.h"

#define X(name, number, member, Type) _Static_assert((number) != FRAME_DELEGATED, "reserved");
MESSAGE_TYPES(X)
#undef X

void delegation_wrap(uint8_t *frame_bytes, const struct delegation *delegation)
{
    struct frame frame;
    const enum columba_error error = frame_header_decode(frame_bytes, &frame);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    struct writer trailer =
        writer_of(frame_bytes + FRAME_HEADER_BYTES + frame.payload_bytes, DELEGATION_BYTES);
    writer_u8(&trailer, frame.type);
    writer_id(&trailer, &delegation->user);
    writer_id(&trailer, &delegation->device);
    frame.type = FRAME_DELEGATED;
    frame.payload_bytes += DELEGATION_BYTES;
    frame_header_encode(frame_bytes, &frame);
}

bool delegation_unwrap(struct frame *frame, struct slice *payload, uint16_t keyspace,
                       struct delegation *out_delegation)
{
    if (payload->size < DELEGATION_BYTES) {
        return false;
    }
    const size_t inner_bytes = payload->size - DELEGATION_BYTES;
    struct reader trailer = reader_of(slice_of(payload->data + inner_bytes, DELEGATION_BYTES));
    const uint8_t type = reader_u8(&trailer);
    struct id user = reader_id(&trailer);
    id_keyspace_set(&user, 0);
    if (id_is_zero(&user) || request_kind_of(type) == NULL) {
        return false;
    }
    id_keyspace_set(&user, keyspace);
    *out_delegation = (struct delegation){.user = user, .device = reader_id(&trailer)};
    frame->type = type;
    frame->payload_bytes = (uint32_t)inner_bytes;
    payload->size = inner_bytes;
    return true;
}
