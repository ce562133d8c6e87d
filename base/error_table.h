/*
 * Every error of Columba, once: X(NAME, number, retryable, text).
 *
 * The numbers travel on the wire and never change meaning. `retryable` says that the same call may
 * succeed later without any change by the caller; a call whose outcome is unknown may only be
 * repeated because it is idempotent. From this table follow the internal enum (base/error.h), the
 * public one (columba.h), names and texts.
 */
#ifndef COLUMBA_ERROR_TABLE_H
#define COLUMBA_ERROR_TABLE_H

/* clang-format off */
#define COLUMBA_ERROR_TABLE(X)                                                                        \
    X(OK,                    0, 0, "done")                                                            \
    /* The cluster could not do it now. */                                                            \
    X(UNAVAILABLE,           1, 1, "not enough replicas are alive for this consistency level")        \
    X(TIMEOUT,               2, 1, "the replicas did not answer in time")                             \
    X(OVERLOADED,            3, 1, "the node or client is overloaded; slow down and try again")     \
    X(OUTCOME_UNKNOWN,       4, 1, "some replicas may have applied the write; the same call may be repeated") \
    X(SHUTTING_DOWN,         5, 1, "the node is draining; use another node")                          \
    X(NO_NODE,               6, 1, "none of the contact nodes could be reached")                      \
    X(DISCONNECTED,          7, 1, "the connection was lost before the response")                   \
    X(STALE_TOPOLOGY,        8, 1, "the sender's topology is older than the replica's")               \
    X(DISK_FULL,             9, 1, "the disk is full: the node rejects writes until space is freed") \
    X(CLOCK_WRONG,          10, 1, "the node's clock is wrong; use another node")                     \
    X(BAD_ANSWER,           11, 1, "a replica's response does not match the request; use another node") \
    X(UNDECIDED,            12, 1, "two bodies were sent under this message id and the conflict is not resolved yet; read it later") \
    X(RATE_LIMITED,         13, 1, "rate limit exceeded; wait and try again")                       \
    X(STARTING,             14, 1, "a node that is needed has just stopped or started; try again in a moment") \
    /* The request cannot be done as it is. */                                                        \
    X(INVALID,              20, 0, "the request is not valid")                                        \
    X(TOO_LARGE,            21, 0, "a size limit was exceeded")                                     \
    X(UNKNOWN_CONVERSATION, 22, 0, "there is no such conversation")                                   \
    X(NOT_A_MEMBER,         23, 0, "the user is not a member of the conversation")                    \
    X(CLOCK_AHEAD,          24, 0, "the id or timestamp is too far ahead of the node's clock")      \
    X(ID_CONFLICT,          25, 0, "this message id is already used for a different body")          \
    X(WRONG_SENDER,         26, 0, "this message id was generated for another sender")              \
    X(NOT_A_REPLICA,        27, 0, "the node does not own this partition")                            \
    X(NOT_FOUND,            28, 0, "not found")                                                     \
    X(CANCELLED,            29, 0, "cancelled by the caller")                                         \
    X(UNKNOWN_MESSAGE,      30, 0, "the conversation has no such message")                            \
    X(NOT_THE_SENDER,       31, 0, "only the sender of the message may do this")                    \
    X(MESSAGE_DELETED,      32, 0, "the message was deleted")                                         \
    X(DISPLACED,            33, 0, "a newer session of the same device has replaced this one")      \
    X(NOT_ALLOWED,          34, 0, "the user's role in the conversation does not allow this")         \
    X(STALE_MEMBERS,        35, 1, "the conversation's members have changed; try again")            \
    X(UNLINKED,             36, 0, "the device was permanently unlinked; link it again under another name") \
    X(MESSAGE_EXPIRED,      37, 0, "the message has expired")                                       \
    X(TOO_MANY_PINS,        38, 0, "too many pinned messages; unpin one first")                     \
    X(FORBIDDEN,            39, 0, "permission denied for this identity")                           \
    /* The other side does not speak as we do. */                                                     \
    X(MALFORMED,            40, 0, "malformed message")                                             \
    X(PROTOCOL_VERSION,     41, 0, "no common protocol version")                                      \
    X(WRONG_CLUSTER,        42, 0, "the node belongs to another cluster")                             \
    X(NOT_SUPPORTED,        43, 0, "this node does not support the request")                        \
    X(WIPED,                44, 0, "the node's data directory is not the one the cluster knows it by") \
    X(UNTRUSTED,            45, 0, "could not authenticate the peer")                               \
    X(UNKNOWN_KEYSPACE,     46, 0, "the cluster has no such keyspace")                                \
    X(OLDER_COPY,           47, 0, "the node's data directory is an older copy of the one it had")     \
    /* The library and its caller. */                                                                 \
    X(POSITION_EXPIRED,     48, 0, "the change stream no longer reaches back to this position")        \
    X(TOO_LATE,             49, 0, "a newer message or call came first, so this one was not stored")  \
    X(SUSPENDED,            50, 0, "the user is suspended; a backend can lift the suspension")     \
    X(REJECTED,             51, 0, "the application's backend rejected the message")               \
    X(ALREADY_EXISTS,       55, 0, "a conversation with this name already exists")                  \
    X(NO_MEMORY,            60, 1, "out of memory")                                                   \
    X(WRONG_KEY,            61, 0, "the key does not decrypt this message, or the message was altered") \
    X(IO,                   62, 0, "an input or output operation failed")                             \
    X(CONFIGURATION,        63, 0, "the configuration is not valid")                                  \
    X(CORRUPT,              64, 0, "stored data is corrupt")                                        \
    X(IN_USE,               65, 0, "in use by another process")                                       \
    X(NEWER_FORMAT,         66, 0, "written by a newer version")                                      \
    X(INTERNAL,             67, 0, "a bug in Columba")                                                \
    X(OLDER_FORMAT,         68, 0, "written by an older version, in a format no longer read")         \
    X(WRONG_STORE,          69, 0, "the file is not a store, or belongs to another user, device or cluster") \
    X(NOT_QUEUED,           70, 0, "no such message is queued; it may already have been sent")
/* clang-format on */

#endif
