/*
 * Rejects a field that is given but empty. Such a value usually comes from an unset variable, and
 * leaving the field out often means more: every row, the newest message, no condition.
 *
 * The check sees what the body holds. Generated clients omit an empty list, and an empty string
 * outside a oneof, so a method must never take the absence of those for "delete all rows".
 */
#ifndef COLUMBA_GATEWAY_EMPTY_FIELDS_H
#define COLUMBA_GATEWAY_EMPTY_FIELDS_H

#include <protobuf-c/protobuf-c.h>

#include "gateway/codec/status.h"

/* Checks a request as a codec_decode function has returned it. False: see `status`. */
[[nodiscard]] bool empty_fields_check(const ProtobufCMessage *message, struct status *status);

#endif
