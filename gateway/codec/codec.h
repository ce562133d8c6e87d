/*
 * Messages of the API to and from bytes, driven by protobuf-c's descriptors. JSON follows
 * https://protobuf.dev/programming-guides/json/.
 *
 * Only what the schemas use is implemented: bool, uint32, int64, enum, string, bytes and messages,
 * singular, repeated or in a oneof. No type contains itself, which bounds the recursion. The fuzz
 * target holds every request type to this.
 */
#ifndef COLUMBA_GATEWAY_CODEC_H
#define COLUMBA_GATEWAY_CODEC_H

#include <protobuf-c/protobuf-c.h>

#include "base/arena.h"
#include "gateway/codec/status.h"

/* The message lives in the arena, and its strings are UTF-8 without NUL. NULL: see `status`. */
ProtobufCMessage *codec_decode_binary(const ProtobufCMessageDescriptor *type, struct slice bytes,
                                      struct arena *arena, struct status *status);
ProtobufCMessage *codec_decode_json(const ProtobufCMessageDescriptor *type, struct slice bytes,
                                    struct arena *arena, struct status *status);

/* The caller frees the result. NULL: out of memory. */
char *codec_encode_binary(const ProtobufCMessage *message, size_t *out_bytes);
char *codec_encode_json(const ProtobufCMessage *message, size_t *out_bytes);

/* A message with default values. NULL: out of memory. */
ProtobufCMessage *codec_message_create(const ProtobufCMessageDescriptor *type, struct arena *arena);
/* Whether a protobuf-c string, which ends at the first NUL, can hold these bytes. */
bool codec_is_text(struct slice bytes);

#define CODEC_NAME_BYTES 64u
/* The field's name in lowerCamelCase. */
void codec_json_name(const ProtobufCFieldDescriptor *field, char out_name[CODEC_NAME_BYTES]);
/* The size in memory of one value of the field. */
size_t codec_value_bytes(const ProtobufCFieldDescriptor *field);

#endif
