/*
 * The requests of clients, a line each. From this table follow the core's dispatch, what a client
 * accepts as an answer, whose right is asked for, by which limit a request is counted, and what
 * makes a late or repeated copy of it harmless.
 *
 * X(NAME, member, ANSWER, MAY, WHOM, CLASS, REPEAT)
 *   NAME, member   as in MESSAGE_TYPES; the core's handler is request_<member>
 *   ANSWER         the type that answers it; STATUS may always come instead, as a refusal
 *   MAY            whose right it is: SENDER (the user who does it), USER (whose inbox it is),
 *                  MEMBER (who is in the conversation), ANYBODY (every user), SHARED (with
 *                  whom its id says: sharing.h), SERVICE (no user)
 *   WHOM           the field that MAY is about: an ID(field), a user's NAME(field), the sender
 *                  in a CONTENT(field), or NOBODY
 *   CLASS          READ, WRITE, BULK
 *   REPEAT         why a late copy undoes nothing and covers nothing new:
 *                  READS     it stores nothing
 *                  ID        the client names what it adds, and the first copy under that id stays
 *                  RISES     it names a position or a state that never goes back
 *                  STAMPED   it carries the write timestamps by which it merges
 *                  REVISION  it applies only to the revision that it names
 *                  ORDERED(field)  it overwrites, so its `called` has the hybrid time of the call,
 *                            and it is rejected if what it would replace is not older
 *                            (node/core/coordinator/call_order.h). The partition, WHOM and the
 *                            field name its target, and a client makes its calls to one target
 *                            one at a time (client/core/lane.c).
 */
#ifndef COLUMBA_PROTO_REQUEST_H
#define COLUMBA_PROTO_REQUEST_H

#include "base/cluster_format.h"
#include "proto/message.h"

#define CLIENT_REQUESTS(X)                                                                         \
    X(SEND, send, STATUS, SENDER, CONTENT(content), WRITE, ID)                                     \
    X(CHANGE, change, STATUS, SENDER, NAME(actor), WRITE, ORDERED(message))                        \
    X(CONVERSATION_CREATE, conversation_create, STATUS, SENDER, NAME(by), WRITE, ORDERED(by))      \
    X(MEMBERS_CHANGE, members_change, STATUS, SENDER, NAME(by), WRITE, ORDERED(by))                \
    X(CONVERSATION_SET, conversation_set, STATUS, SENDER, NAME(by), WRITE, ORDERED(by))            \
    X(CONVERSATION_GET, conversation_get, CONVERSATION, MEMBER, NOBODY, READ, READS)               \
    X(MEMBERS_READ, members_read, MEMBERS, MEMBER, ID(reader), READ, READS)                        \
    X(HISTORY_READ, history_read, HISTORY, MEMBER, ID(reader), READ, READS)                        \
    X(INBOX_READ, inbox_read, INBOX, USER, ID(user), READ, READS)                                  \
    X(MARK_READ, mark_read, STATUS, USER, ID(user), WRITE, RISES)                                  \
    X(INBOX_SET, inbox_set, STATUS, USER, ID(user), WRITE, ORDERED(conversation))                  \
    X(MARK_DELIVERED, mark_delivered, STATUS, USER, ID(user), WRITE, RISES)                        \
    X(HISTORY_IMPORT, history_import, STATUS, SERVICE, NOBODY, BULK, ID)                           \
    X(INBOX_IMPORT, inbox_import, STATUS, SERVICE, NOBODY, BULK, RISES)                            \
    X(RECORDS_READ, records_read, RECORDS, SERVICE, NOBODY, READ, READS)                           \
    X(RECORDS_MERGE, records_merge, STATUS, SERVICE, NOBODY, BULK, STAMPED)                        \
    X(SYNC, sync, SYNC_EVENTS, USER, ID(user), READ, RISES)                                        \
    X(TYPING, typing, STATUS, SENDER, NAME(from), READ, READS)                                     \
    X(PRESENCE_READ, presence_read, PRESENCE, ANYBODY, NOBODY, READ, READS)                        \
    X(DEVICES_READ, devices_read, DEVICES, USER, ID(user), READ, READS)                            \
    X(DEVICE_UNLINK, device_unlink, STATUS, USER, ID(user), WRITE, RISES)                          \
    X(DEVICE_SET, device_set, STATUS, USER, NAME(user), WRITE, ORDERED(device))                    \
    X(CONTACT_SET, contact_set, STATUS, USER, NAME(user), WRITE, ORDERED(other))                   \
    X(CONTACTS_READ, contacts_read, CONTACTS, USER, ID(user), READ, READS)                         \
    X(CONVERSATION_CLEAR, conversation_clear, STATUS, USER, ID(user), WRITE, RISES)                \
    X(PROFILE_SET, profile_set, STATUS, USER, NAME(user), WRITE, ORDERED(user))                    \
    X(PROFILE_READ, profile_read, PROFILE, ANYBODY, NOBODY, READ, READS)                           \
    X(USER_SUSPEND, user_suspend, STATUS, SERVICE, NOBODY, WRITE, ORDERED(user))                   \
    X(BANS_READ, bans_read, BANS, MEMBER, ID(reader), READ, READS)                                 \
    X(REPORT, report, STATUS, SENDER, NAME(reporter), WRITE, ORDERED(message))                     \
    X(REGISTER_READ, register_read, REGISTER_STATE, SHARED, ID(id), READ, READS)                   \
    X(REGISTER_CHANGE, register_change, REGISTER_STATE, SHARED, ID(id), WRITE, REVISION)           \
    X(WIDE_WRITE, wide_write, STATUS, SHARED, ID(partition), WRITE, STAMPED)                       \
    X(WIDE_READ, wide_read, WIDE_PAGE, SHARED, ID(partition), READ, READS)                         \
    X(WIDE_CLEAR, wide_clear, WIDE_PAGE, SHARED, ID(partition), WRITE, STAMPED)                    \
    X(PARTITIONS_READ, partitions_read, PARTITIONS, SERVICE, NOBODY, READ, READS)                  \
    X(TABLE_CLEAR, table_clear, PARTITIONS, SERVICE, NOBODY, BULK, STAMPED)                        \
    X(WIDE_CHANGE, wide_change, WIDE_PAGE, SERVICE, NOBODY, WRITE, ORDERED(key))

enum request_may {
    REQUEST_MAY_ANYBODY = 1,
    REQUEST_MAY_SENDER,
    REQUEST_MAY_USER,
    REQUEST_MAY_MEMBER,
    REQUEST_MAY_SHARED,
    REQUEST_MAY_SERVICE,
};
enum request_class { REQUEST_CLASS_READ = 1, REQUEST_CLASS_WRITE, REQUEST_CLASS_BULK };
enum request_repeat {
    REQUEST_REPEAT_READS = 1,
    REQUEST_REPEAT_ID,
    REQUEST_REPEAT_RISES,
    REQUEST_REPEAT_STAMPED,
    REQUEST_REPEAT_REVISION,
    REQUEST_REPEAT_ORDERED,
};

struct request_kind {
    enum message_type type;
    enum message_type answer;
    enum request_may may;
    enum request_class class;
    enum request_repeat repeat;
};

/* NULL: not a client's request. */
const struct request_kind *request_kind_of(uint32_t type);

/* Whether one who speaks for this user alone may make it: in it nobody else does anything, reads or
 * is written for. Where it may name a reader and does not, that is the user. */
bool request_may(const struct message *message, const struct id *user);

/* The `called` of an ORDERED request. 0: it is none. */
uint64_t request_called(const struct message *message);
/* Only for an ORDERED request. */
void request_called_set(struct message *message, uint64_t called);
/* A hash of the request's target within its partition. */
uint64_t request_target(const struct message *message);

#endif
