/*
 * From records to webhook events. The change stream returns a record's whole state, so this yields
 * every event that the state still shows, however old. An event's id depends only on the record.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_EVENTS_H
#define COLUMBA_GATEWAY_WEBHOOKS_EVENTS_H

#include <columba.h>

#include "gateway/webhooks/batch.h"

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
    X(REPORT_CREATED, "report.created", ROW)

struct event_filter {
    uint32_t types;       /* of events_named */
    uint64_t first_stamp; /* write timestamps, inclusive */
    uint64_t last_stamp;
};

/* The set for a type, or for a group such as "message". 0: there is none of that name. */
uint32_t events_named(const char *name);
/* The `types` to request from the change stream. */
uint64_t events_record_types(uint32_t types);
void events_add_record(struct batch *batch, const struct event_filter *filter,
                       const struct columba_record *record);
void events_add_gap(struct batch *batch, uint64_t from_ms, uint64_t until_ms);

#endif
