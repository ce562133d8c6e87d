/*
 * From records to webhook events. The change stream returns a record's whole state, so this yields
 * every event that the state still shows, however old. An event's id depends only on the record.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_EVENTS_H
#define COLUMBA_GATEWAY_WEBHOOKS_EVENTS_H

#include <columba.h>

#include "base/id.h"

/* X(NAME, type, the record that shows it) */
#define WEBHOOK_TYPES(X)                                                                           \
    X(MESSAGE_CREATED, "message.created", MESSAGE)                                                 \
    X(MESSAGE_EDITED, "message.edited", MESSAGE)                                                   \
    X(MESSAGE_DELETED, "message.deleted", MESSAGE)                                                 \
    X(MEMBER_ADDED, "member.added", MEMBER)                                                        \
    X(MEMBER_ROLE_CHANGED, "member.role_changed", MEMBER)                                          \
    X(MEMBER_REMOVED, "member.removed", MEMBER)                                                    \
    X(MEMBER_BANNED, "member.banned", MEMBER)                                                      \
    X(MEMBER_UNBANNED, "member.unbanned", MEMBER)                                                  \
    X(REPORT_CREATED, "report.created", ROW)                                                       \
    X(MESSAGE_ERASED, "message.erased", MESSAGE)                                                   \
    X(MEMBER_ERASED, "member.erased", MEMBER)

struct webhook_event {
    struct id id;
    struct id conversation; /* zero: none */
    uint64_t stamp;         /* orders the events; of equal ones, the first to be added is first */
    char *body;             /* NULL: there was no memory */
};

struct event_sink {
    uint32_t types;       /* of events_named */
    uint64_t first_stamp; /* older writes are no events, unless they were just imported */
    uint64_t now_stamp;   /* for an erasure, which leaves no time in the record */
    bool (*wants)(struct event_sink *sink, const struct id *conversation);
    /* Takes over the body. */
    void (*add)(struct event_sink *sink, const struct webhook_event *event);
};

/* The set for a type, or for a group such as "message". 0: there is none of that name. */
uint32_t events_named(const char *name);
/* The `types` to request from the change stream. */
uint64_t events_record_types(uint32_t types);
void events_add_record(struct event_sink *sink, const struct columba_record *record);
/* `conversation` is zero unless only that one has lost events. */
void events_add_gap(struct event_sink *sink, const struct id *conversation, uint64_t from_ms,
                    uint64_t until_ms);

#endif
