/*
 * What happens to a user: in outboxes, in users' logs, and in what devices are told. From this
 * table follow whether it is stored, what a node reads before it tells a device
 * (node/core/coordinator/sync/sync_content.c) and what the library calls it
 * (client/calls/call_session.c): a new kind is a line here, and a line for its event in the public
 * header.
 *
 * X(NAME, number, ABOUT, EVENT)
 *   number  on the wire and on disk; a kind that is not known is carried along, shown in no inbox,
 *           and told to devices as something that they do not know
 *   ABOUT   what stands in the place of a message's id (enum happening_about)
 *   EVENT   COLUMBA_SESSION_<EVENT>; for CHANGE the change's kind says it (proto/change.h)
 */
#ifndef COLUMBA_PROTO_HAPPENING_H
#define COLUMBA_PROTO_HAPPENING_H

#include <stdint.h>

/*
 * MESSAGE    a message was sent
 * CHANNEL    the conversation, in which the user is, has become a channel: its messages come
 *            without an event. In place of the id stands the membership version of the act, twice
 * CHANGE     a message was changed. In outboxes of every change, in users' logs of all but
 *            deletions
 * DELETION   this message was deleted for everyone
 * HIDING     the user has deleted this message for themselves; told to that user alone
 * ACT        who is in the conversation has changed, or what is set there: in place of the id
 *            stands that of the act (proto/act.h). In outboxes, and in logs of members whom it does
 *            not concern
 * JOINED     the user is in the conversation since this act
 * LEFT       the user is no member any more, since this act
 * MARKER     the user has read up to this message, on one of the devices; told to that user alone
 * CHOICE     the user has chosen something for the conversation in the inbox (INBOX_SET); in place
 * of the id stands one of the choice; told to that user alone TYPING     a member is writing
 * DELIVERED  a member's devices have got the messages up to this one
 * READ       a member has read up to this message
 * CLEARING   the user has cleared the conversation up to this message; told to that user alone
 * PUSH       devices are to be woken for this message; in outboxes only
 */
#define HAPPENINGS(X)                                                                              \
    X(MESSAGE, 1, MESSAGE, MESSAGE)                                                                \
    X(CHANNEL, 2, NOTHING, CHANNEL)                                                                \
    X(CHANGE, 3, CHANGE, OTHER)                                                                    \
    X(DELETION, 4, MESSAGE, DELETED)                                                               \
    X(HIDING, 5, NOTHING, HIDDEN)                                                                  \
    X(ACT, 7, RECORD, MEMBERS)                                                                     \
    X(JOINED, 8, RECORD, JOINED)                                                                   \
    X(LEFT, 9, RECORD, LEFT)                                                                       \
    X(MARKER, 13, NOTHING, MARKER)                                                                 \
    X(CHOICE, 15, NOTHING, CHOSEN)                                                                 \
    X(CLEARING, 19, NOTHING, CLEARED)                                                              \
    X(TYPING, 14, SIGNAL, TYPING)                                                                  \
    X(DELIVERED, 10, SIGNAL, DELIVERED)                                                            \
    X(READ, 11, SIGNAL, READ)                                                                      \
    X(PUSH, 18, NOTHING, OTHER)

enum happening {
#define X(name, number, about, event) HAPPENED_##name = (number),
    HAPPENINGS(X)
#undef X
};

enum happening_about {
    ABOUT_NOTHING = 0, /* whatever the kind says: nothing is read for it */
    ABOUT_MESSAGE,     /* a message, which is told with it */
    ABOUT_CHANGE,      /* a change: its record, and the message that the record names, are told */
    ABOUT_RECORD,      /* a change whose record names no message, and is told alone */
    /* A message or nothing, of which just the id is told. It is no event but a signal: handed to
     * the devices that listen now, and never stored (node/core/replica/session/signal.h). */
    ABOUT_SIGNAL,
};

/* ABOUT_NOTHING for what is not known. */
enum happening_about happening_about(uint32_t kind);

#endif
