/*
 * What travels between programs, as plain C structs: the core and the client see these, the codec
 * (codec.h) turns them into protobuf and back. Slices and arrays are views: into the frame's bytes
 * and the decoding arena on the way in, into the sender's memory on the way out.
 *
 * Every frame also carries the sender's hybrid clock (frame.h), which the receiver follows.
 */
#ifndef COLUMBA_PROTO_MESSAGE_H
#define COLUMBA_PROTO_MESSAGE_H

#include <stdint.h>

#include "base/cluster_format.h"
#include "proto/message_admin.h"
#include "proto/message_client.h"
#include "proto/message_records.h"
#include "proto/message_replica.h"
#include "proto/message_session.h"
#include "proto/message_sync.h"
#include "proto/tables/message_tables.h"

#define PROTOCOL_VERSION_MIN PROTOCOL_OF_FORMAT(CLUSTER_FORMAT_MIN)
#define PROTOCOL_VERSION_MAX PROTOCOL_OF_FORMAT(CLUSTER_FORMAT_MAX)

/* X(NAME, number, member of the union, its name in the schema). Numbers are on the wire. Requests
 * below 64 come from clients, from 64 on from nodes. The answer to any request may be STATUS; a
 * STATUS with ERR_OK is the answer of requests that return nothing else. */
#define MESSAGE_TYPES(X)                                                                           \
    SESSION_MESSAGES(X)                                                                            \
    CLIENT_MESSAGES(X)                                                                             \
    ADMIN_MESSAGES(X) REPLICA_MESSAGES(X) SYNC_MESSAGES(X) RECORDS_MESSAGES(X) TABLES_MESSAGES(X)

enum message_type {
#define X(name, number, member, Type) MESSAGE_##name = (number),
    MESSAGE_TYPES(X)
#undef X
};

struct message {
    enum message_type type;
    union {
#define X(name, number, member, Type) struct message_##member member;
        MESSAGE_TYPES(X)
#undef X
    };
};

/* "SEND"; "UNKNOWN". */
const char *message_type_name(uint32_t type);
/* A node tells it another one, and waits for no answer. */
bool message_is_told(uint32_t type);

#endif
