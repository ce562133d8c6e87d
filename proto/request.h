/*
 * The requests of clients, a line each. From this table follow the core's dispatch, what a client
 * accepts as an answer, whose right is asked for, and by which limit a request is counted.
 *
 * X(NAME, member, ANSWER, MAY, WHOM, CLASS)
 *   NAME, member   as in MESSAGE_TYPES; the core's handler is request_<member>
 *   ANSWER         the type that answers it; STATUS may always come instead, as a refusal
 *   MAY            whose right it is: SENDER (the user who does it), USER (whose inbox it is),
 *                  MEMBER (who is in the conversation), ANYBODY (every user), SHARED (with
 *                  whom its id says: sharing.h), SERVICE (no user)
 *   WHOM           the field that MAY is about: an ID(field), a user's NAME(field), the sender
 *                  in a CONTENT(field), or NOBODY
 *   CLASS          READ, WRITE, BULK
 */
#ifndef COLUMBA_PROTO_REQUEST_H
#define COLUMBA_PROTO_REQUEST_H

#include "proto/message.h"

#define CLIENT_REQUESTS(X)                                                                         \
    X(SEND, send, STATUS, SENDER, CONTENT(content), WRITE)                                         \
    X(CHANGE, change, STATUS, SENDER, NAME(actor), WRITE)                                          \
    X(CONVERSATION_CREATE, conversation_create, STATUS, SENDER, NAME(by), WRITE)                   \
    X(MEMBERS_CHANGE, members_change, STATUS, SENDER, NAME(by), WRITE)                             \
    X(CONVERSATION_SET, conversation_set, STATUS, SENDER, NAME(by), WRITE)                         \
    X(CONVERSATION_GET, conversation_get, CONVERSATION, MEMBER, NOBODY, READ)                      \
    X(MEMBERS_READ, members_read, MEMBERS, MEMBER, ID(reader), READ)                               \
    X(HISTORY_READ, history_read, HISTORY, MEMBER, ID(reader), READ)                               \
    X(INBOX_READ, inbox_read, INBOX, USER, ID(user), READ)                                         \
    X(MARK_READ, mark_read, STATUS, USER, ID(user), WRITE)                                         \
    X(INBOX_SET, inbox_set, STATUS, USER, ID(user), WRITE)                                         \
    X(MARK_DELIVERED, mark_delivered, STATUS, USER, ID(user), WRITE)                               \
    X(HISTORY_IMPORT, history_import, STATUS, SERVICE, NOBODY, BULK)                               \
    X(INBOX_IMPORT, inbox_import, STATUS, SERVICE, NOBODY, BULK)                                   \
    X(RECORDS_READ, records_read, RECORDS, SERVICE, NOBODY, READ)                                  \
    X(RECORDS_MERGE, records_merge, STATUS, SERVICE, NOBODY, BULK)                                 \
    X(SYNC, sync, SYNC_EVENTS, USER, ID(user), READ)                                               \
    X(TYPING, typing, STATUS, SENDER, NAME(from), READ)                                            \
    X(PRESENCE_READ, presence_read, PRESENCE, ANYBODY, NOBODY, READ)                               \
    X(DEVICES_READ, devices_read, DEVICES, USER, ID(user), READ)                                   \
    X(DEVICE_UNLINK, device_unlink, STATUS, USER, ID(user), WRITE)                                 \
    X(DEVICE_SET, device_set, STATUS, USER, NAME(user), WRITE)                                     \
    X(CONTACT_SET, contact_set, STATUS, USER, NAME(user), WRITE)                                   \
    X(CONTACTS_READ, contacts_read, CONTACTS, USER, ID(user), READ)                                \
    X(CONVERSATION_CLEAR, conversation_clear, STATUS, USER, ID(user), WRITE)                       \
    X(PROFILE_SET, profile_set, STATUS, USER, NAME(user), WRITE)                                   \
    X(PROFILE_READ, profile_read, PROFILE, ANYBODY, NOBODY, READ)                                  \
    X(USER_SUSPEND, user_suspend, STATUS, SERVICE, NOBODY, WRITE)                                  \
    X(BANS_READ, bans_read, BANS, MEMBER, ID(reader), READ)                                        \
    X(REPORT, report, STATUS, SENDER, NAME(reporter), WRITE)                                       \
    X(REGISTER_READ, register_read, REGISTER_STATE, SHARED, ID(id), READ)                          \
    X(REGISTER_CHANGE, register_change, REGISTER_STATE, SHARED, ID(id), WRITE)                     \
    X(WIDE_WRITE, wide_write, STATUS, SHARED, ID(partition), WRITE)                                \
    X(WIDE_READ, wide_read, WIDE_PAGE, SHARED, ID(partition), READ)                                \
    X(WIDE_CLEAR, wide_clear, WIDE_PAGE, SHARED, ID(partition), WRITE)                             \
    X(WIDE_CHANGE, wide_change, WIDE_PAGE, SERVICE, NOBODY, WRITE)

enum request_may {
    REQUEST_MAY_ANYBODY = 1,
    REQUEST_MAY_SENDER,
    REQUEST_MAY_USER,
    REQUEST_MAY_MEMBER,
    REQUEST_MAY_SHARED,
    REQUEST_MAY_SERVICE,
};
enum request_class { REQUEST_CLASS_READ = 1, REQUEST_CLASS_WRITE, REQUEST_CLASS_BULK };

struct request_kind {
    enum message_type type;
    enum message_type answer;
    enum request_may may;
    enum request_class class;
};

/* NULL: not a client's request. */
const struct request_kind *request_kind_of(uint32_t type);

/* Whether one who speaks for this user alone may make it: in it nobody else does anything, reads or
 * is written for. Where it may name a reader and does not, that is the user. */
bool request_may(const struct message *message, const struct id *user);

/* The cluster format that has profiles, conversation details, threads, bans and suspension. */
#define PROFILES_SINCE 21u
/* The format that the request needs, or 0. An older node would silently ignore its new fields. */
uint16_t request_format(const struct message *message);

#endif
