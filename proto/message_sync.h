/*
 * Devices that are told what comes for their users, and the logs that it is read from.
 * message.h says how to read the table, fields.h how to read the fields.
 */
#ifndef COLUMBA_PROTO_MESSAGE_SYNC_H
#define COLUMBA_PROTO_MESSAGE_SYNC_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cluster_format.h"
#include "base/error.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/slice.h"
#include "proto/message_client.h"

/* A cursor names the user's replicas, and some that were. */
#define POSITIONS_MAX 64u
#define SYNC_EVENTS_MAX 256u
/* Every member's devices are sent them, so not all of a thousand. */
#define SYNC_NAMES_MAX 100u
/* The longest poll. Presence is accurate to a minute, so a device must be heard that often. */
#define SYNC_WAIT_MAX_MS 60000u
/* A gap is reported to begin this much earlier than the device was last complete. A message can
 * reach the user's log long after it was stored, when an outage holds up its fan-out. */
#define SYNC_GAP_MARGIN_MS (24U * 3600000U)

#define SYNC_MESSAGES(X)                                                                           \
    X(SYNC, 48, sync, Sync) /* -> SYNC_EVENTS */                                                   \
    X(SYNC_EVENTS, 49, sync_events, SyncEvents)                                                    \
    X(TYPING, 50, typing, Typing)                     /* -> STATUS */                              \
    X(PRESENCE_READ, 51, presence_read, PresenceRead) /* -> PRESENCE */                            \
    X(PRESENCE, 52, presence, Presence)                                                            \
    X(DEVICES_READ, 53, devices_read, DevicesRead) /* -> DEVICES */                                \
    X(DEVICES, 54, devices, Devices)                                                               \
    X(DEVICE_UNLINK, 55, device_unlink, DeviceUnlink) /* -> STATUS */                              \
    X(LOG_READ, 70, log_read, LogRead)                /* -> LOG */                                 \
    X(LOG, 71, log, Log)                                                                           \
    X(TELL, 72, tell, Tell)               /* no answer */                                          \
    X(ACTIVITY, 73, activity, Activity)   /* -> ACTIVITY */                                        \
    X(LAST_SEEN, 74, last_seen, LastSeen) /* -> LAST_SEEN */                                       \
    X(NEWS, 76, news, News)               /* no answer */

/*
 * How far a device has got in one replica's log of its user: everything up to `sequence`, and of
 * the log's next row so many events. The incarnation names the log for ever. With 0 nothing is
 * known of it but the Unix time, in place of the sequence, from which on the device is to have it;
 * the highest: from its end, when it is first met.
 */
struct message_position {
    struct id host;
    uint64_t incarnation;
    uint64_t sequence;
    uint32_t skip;
    struct id channel; /* whose log it is, of those that the user follows; zero: the user's own */
};
#define POSITION_FIELDS(F)                                                                         \
    F(ID, host) F(U64, incarnation) F(U64, sequence) F(U32, skip) F(NAMED, channel)

/*
 * A device asks for what comes next; answered when there is something, or after a while with
 * nothing. The positions it sends are what it has stored: they confirm, and what follows them is
 * asked for. A later session of the same device takes the place of an earlier one.
 */
struct message_sync {
    struct id user;
    struct id device;
    uint64_t session; /* the later one is the greater one */
    bool has_cursor;  /* false: go on where the nodes know the device to be, or at the end */
    const struct message_position *positions;
    uint32_t position_count;
    uint32_t limit;    /* events; 0: SYNC_EVENTS_MAX */
    bool is_last;      /* the positions are stored, and the session ends */
    bool has_waited;   /* answer at once, even with nothing */
    struct slice name; /* the device's */
    bool was_placed;   /* the session began without a cursor: the nodes said where */
    bool waits_long;   /* an empty response may take SYNC_WAIT_MAX_MS instead of 15 s */
    /* A new device begins at its first load of the inbox or a history, not at the end of the logs
     * (node/core/coordinator/sync/first_load.h). */
    bool follows_loads;
    uint64_t loaded_ms; /* the Unix time of a load that named no device; 0: there was none */
};
#define SYNC_FIELDS(F)                                                                             \
    F(NAMED, user)                                                                                 \
    F(ID, device)                                                                                  \
    F(U64, session)                                                                                \
    F(BOOL, has_cursor)                                                                            \
    F(ROWS, positions, position_count, POSITIONS_MAX, position, Position)                          \
    F(U32, limit)                                                                                  \
    F(BOOL, is_last)                                                                               \
    F(BOOL, has_waited)                                                                            \
    F(BYTES, name) F(BOOL, was_placed) F(BOOL, waits_long) F(BOOL, follows_loads) F(U64, loaded_ms)

struct message_sync_event {
    uint32_t kind; /* enum happening */
    bool is_own;   /* done by the user */
    struct id conversation;
    struct id message;   /* or what the kind has in its place (proto/happening.h) */
    uint32_t row;        /* the message it is about: a place in `rows`, from 1; 0: not here */
    struct slice record; /* of a change: proto/change.h; of a signal: who gave it, by name */
    uint32_t act_kind;   /* of a membership change: enum act_kind; 0: not known */
    uint32_t user_total;
    struct slice user_names; /* [sized]*, of at most SYNC_NAMES_MAX of them */
    uint32_t act_flags;      /* enum act_flag */
    struct id erased;        /* the user of ACT_ERASES */
};
#define SYNC_EVENT_FIELDS(F)                                                                       \
    F(U32, kind)                                                                                   \
    F(BOOL, is_own)                                                                                \
    F(NAMED, conversation)                                                                         \
    F(ID, message)                                                                                 \
    F(U32, row)                                                                                    \
    F(BYTES, record)                                                                               \
    F(U32, act_kind) F(U32, user_total) F(BYTES, user_names) F(U32, act_flags) F(NAMED, erased)

struct message_sync_events {
    /* With these events: in the user's log, and in that of the channel that they are from. */
    const struct message_position *positions;
    uint32_t position_count;
    const struct message_sync_event *events;
    uint32_t event_count;
    bool is_complete; /* everything that a quorum had when the session began was handed out */
    const struct message_history_row *rows; /* as in HISTORY, each once */
    uint32_t row_count;
    /* Some of what came since then may have gone before the device was given it; 0: not known since
     * when. Said until the device is complete. */
    bool has_gap;
    uint64_t gap_since_ms;
    bool has_unfollowed; /* the user is in more channels than a session follows */
};
#define SYNC_EVENTS_FIELDS(F)                                                                      \
    F(ROWS, positions, position_count, POSITIONS_MAX, position, Position)                          \
    F(ROWS, events, event_count, SYNC_EVENTS_MAX, sync_event, SyncEvent)                           \
    F(BOOL, is_complete)                                                                           \
    F(ROWS, rows, row_count, SYNC_EVENTS_MAX, history_row, HistoryRow)                             \
    F(BOOL, has_gap) F(U64, gap_since_ms) F(BOOL, has_unfollowed)

/* A member is writing: a signal to the others. */
struct message_typing {
    struct id conversation;
    struct slice from; /* name */
    /* A member's name: the signal says instead that this user has mail (SHARING_RESENDS). It goes
     * to that user alone, with the user's id in place of a message's. */
    struct slice to;
};
#define TYPING_FIELDS(F) F(NAMED, conversation) F(BYTES, from) F(BYTES, to)

/* Is a user there: does a device of theirs listen? */
struct message_presence_read {
    struct id user;
};
#define PRESENCE_READ_FIELDS(F) F(NAMED, user)

struct message_presence {
    bool is_online;
    uint64_t seen_ms; /* Unix time; 0: never */
};
#define PRESENCE_FIELDS(F) F(BOOL, is_online) F(U64, seen_ms)

struct message_devices_read {
    struct id user;
    struct id caller; /* a device: the request may then fail with UNLINKED or SUSPENDED */
};
#define DEVICES_READ_FIELDS(F) F(NAMED, user) F(ID, caller)

struct message_device {
    struct id device;
    struct slice name;
    uint64_t seen_ms;
    bool is_online;
};
#define DEVICE_FIELDS(F) F(ID, device) F(BYTES, name) F(U64, seen_ms) F(BOOL, is_online)

struct message_devices {
    const struct message_device *rows; /* by id */
    uint32_t row_count;
    bool more;            /* than fit a page; there is no next one */
    uint64_t unlinked_ms; /* Unix time of the user's latest unlink; 0: none */
};
#define DEVICES_FIELDS(F)                                                                          \
    F(ROWS, rows, row_count, PAGE_MAX_ROWS, device, Device) F(BOOL, more) F(U64, unlinked_ms)

/* Its sessions end, and nothing is kept for it any more. */
struct message_device_unlink {
    struct id user;
    struct id device;
};
#define DEVICE_UNLINK_FIELDS(F) F(NAMED, user) F(ID, device)

/* A signal (proto/happening.h) to those devices of the users that listen at the receiver now. */
struct message_tell {
    uint64_t topology_version;
    uint32_t kind; /* enum happening */
    struct id conversation;
    struct id message;      /* or zero */
    struct slice from;      /* name */
    const struct id *users; /* those of whom the receiver is a replica */
    uint32_t user_count;
    bool needs_block_check; /* a receipt for one user, whom `from` may have blocked */
};
#define TELL_FIELDS(F)                                                                             \
    F(U64, topology_version)                                                                       \
    F(U32, kind)                                                                                   \
    F(ID, conversation)                                                                            \
    F(ID, message)                                                                                 \
    F(BYTES, from)                                                                                 \
    F(IDS, users, user_count, FANOUT_MEMBERS_MAX, struct id) F(BOOL, needs_block_check)

/* A channel's log has something new, on its replica at this position. */
struct message_news {
    uint64_t topology_version;
    struct id channel;
    uint32_t position;
};
#define NEWS_FIELDS(F) F(U64, topology_version) F(ID, channel) F(U32, position)

/* Which logs have grown since the last poll (node/core/replica/session/activity.h)? */
struct message_activity {
    uint64_t topology_version;
    uint64_t cursor;    /* a request repeats that of the last response; 0 in a response: rejected */
    bool is_continuous; /* `owners` names every log that has grown since the request's cursor */
    struct slice owners; /* the first four bytes of each id */
};
#define ACTIVITY_FIELDS(F)                                                                         \
    F(U64, topology_version) F(U64, cursor) F(BOOL, is_continuous) F(BYTES, owners)

/* When did a replica's sessions last hear from the user's devices? */
struct message_last_seen {
    struct id user;
    const struct message_device *rows; /* only `device` and `seen_ms` */
    uint32_t row_count;
    uint64_t uptime_ms; /* the replica has lost any older sessions */
};
#define LAST_SEEN_FIELDS(F)                                                                        \
    F(ID, user) F(ROWS, rows, row_count, PAGE_MAX_ROWS, device, Device) F(U64, uptime_ms)

/* A replica's log of a user, behind a sequence: what was not folded yet is folded first. */
struct message_log_read {
    uint64_t topology_version;
    struct id user;
    struct id device; /* who reads: a later session of the device refuses an earlier one */
    uint64_t session;
    uint64_t incarnation; /* of `after`; if it is another log now, it is read from its start */
    uint64_t after;
    bool only_end;     /* no rows */
    uint64_t since_ms; /* nor such as were folded before */
};
#define LOG_READ_FIELDS(F)                                                                         \
    F(U64, topology_version)                                                                       \
    F(ID, user)                                                                                    \
    F(ID, device)                                                                                  \
    F(U64, session) F(U64, incarnation) F(U64, after) F(BOOL, only_end) F(U64, since_ms)

struct message_log {
    enum columba_error error;
    struct slice text;
    uint64_t incarnation;
    uint64_t up_to; /* nothing is missing up to this sequence */
    bool more;
    struct slice packed; /* node/core/replica/log/log_rows.h */
};
#define LOG_FIELDS(F)                                                                              \
    F(ERROR, error) F(BYTES, text) F(U64, incarnation) F(U64, up_to) F(BOOL, more) F(BYTES, packed)

/* What stands inside messages. */
#define SYNC_ROWS(X)                                                                               \
    X(Position, POSITION, position)                                                                \
    X(SyncEvent, SYNC_EVENT, sync_event)                                                           \
    X(Device, DEVICE, device)

#endif
