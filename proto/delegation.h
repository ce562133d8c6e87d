/*
 * Delegated requests: a service asks the node to treat one request as a user's own.
 *
 * The frame has the type FRAME_DELEGATED, and its payload is the request's followed by
 *
 *   u8   the request's message type
 *   16   the user's id
 *   16   the id of the user's device, or zeros
 *
 * A protobuf field would not do: a node that does not know it would ignore it and grant the
 * service's permissions. An unknown frame type fails with NOT_SUPPORTED.
 */
#ifndef COLUMBA_PROTO_DELEGATION_H
#define COLUMBA_PROTO_DELEGATION_H

#include "base/id.h"
#include "proto/frame.h"

#define FRAME_DELEGATED 15u /* reserved among the message types */
#define DELEGATION_BYTES (1u + 2u * ID_BYTES)

struct delegation {
    struct id user; /* zero: the request is the connection's own */
    struct id device;
};

/* Converts an encoded frame, which must have DELEGATION_BYTES of space behind it. */
void delegation_wrap(uint8_t *frame_bytes, const struct delegation *delegation);
/* Converts a FRAME_DELEGATED into the request inside it, with the user in `keyspace`.
 * False, and nothing is changed: it is too short, names no user, or is no client request. */
bool delegation_unwrap(struct frame *frame, struct slice *payload, uint16_t keyspace,
                       struct delegation *out_delegation);

#endif
