/*
 * What a device has not got yet: from the session's queue what came a moment ago, else from the
 * logs of its user's replicas, one after the other, each from where the device got to. The logs of
 * the channels that the user follows are read in the same way, and one answer is of one log.
 *
 *   positions known --a log is unread--> READING --nothing new--> (the next one)
 *         |                                |--events--> their bodies are read --> answered
 *         |--events in the queue------------------------------^
 *         |--a quorum is covered for the first time--> answered: complete
 *         |--nothing--> parked, until something comes or its time is over
 *
 * The session is known here before any log is read, so what comes meanwhile is in its queue:
 * nothing falls between the two. Other replicas are read again every SESSION_WAIT_MS, unless their
 * logs are quiet (replica/session/activity.h): an event that
 * did not reach this one is found there. One that is silent is passed over, and waited for only
 * where no quorum was covered without it. A node that is cut off answers no poll (cut_off.h).
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_SYNC_H
#define COLUMBA_NODE_CORE_COORDINATOR_SYNC_H

#include "node/core/coordinator/sync/position.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/machine/op.h"
#include "node/core/replica/session/session.h"

struct sync_item {
    struct session_event event;
    bool is_hidden;      /* not told */
    uint8_t awaits;      /* enum table: which row is read for it next; 0: it has what it needs */
    struct id subject;   /* that row's id */
    uint32_t row;        /* a place in sync.rows, from 1; 0: there is none */
    size_t row_bytes;    /* of that row, for the first that needs it */
    struct slice record; /* of a change: proto/change.h */
    const struct id *erased; /* the user whose messages the act erases, or NULL */
    struct act_record act;   /* of a membership change; kind 0: none */
    struct slice names;      /* of its first users: [sized]* */
    /* Where the device is once it has all before this one: of a log. */
    struct session_position before;
};

struct sync {
    struct id user;
    struct id device;
    uint64_t number;
    struct slice name;  /* the device's */
    bool has_cursor;    /* the device said where it is … */
    bool was_placed;    /* … and had it from the nodes, in this session */
    bool is_last;       /* the session ends */
    bool must_answer;   /* its time is over */
    bool follows_loads; /* first_load.h */
    uint64_t loaded_ms; /* 0: there was no load */
    /* Which log is being read, or was; it is there as long as sync_session finds the session. */
    struct session_log *log;
    bool is_channel; /* of a channel is told what happened … */
    uint64_t from;   /* … from this act on, by which the user came */
    uint64_t until;  /* … and before this one, by which it left */
    uint64_t came;   /* the last time; before that the user may have been out */
    uint64_t members_version;
    uint8_t reading;      /* … and that of which replica: a position */
    struct slice brought; /* the positions that the device came with, while its row is read */
    struct message_log_read query;
    struct sync_item *items;
    uint32_t item_count;
    uint32_t wanted;                  /* items [0, wanted) have what they need */
    uint32_t reach;                   /* for those from here on nothing is read any more */
    struct message_history_row *rows; /* the messages that they are about */
    uint32_t row_count;
    size_t content_bytes; /* of the wanted ones */
    size_t read_bytes;    /* of all messages that were read */
    bool with_messages;
    struct reader_times times; /* of the conversation whose changed messages were read last */
    struct slice packed;       /* those messages, while the times are looked up */
    bool packed_more;
    struct session_position after; /* where the device is when it has all items */
    op_next *content_done;
    op_next *stored;
};

/* op->request is a struct sync, and the session is there. `clock`: on the request's frame. */
void sync_begin(struct core *core, struct op *op, const struct message_sync *request,
                uint64_t clock);
/* A batch is durable, or the turn ends in which events came that can be told (sessions.has_news):
 * those who wait for them are answered. */
void sync_go_on(struct core *core);
/* Signals have come: those who wait are told. */
void sync_signals_go_on(struct core *core);
void sync_tick(struct core *core);
/* When a parked session's time is over; UINT64_MAX: none is. */
uint64_t sync_next_due_ms(const struct core *core);

/* For the next page of the log that is being read. */
struct message_log_read sync_log_query(const struct core *core, const struct sync *sync,
                                       const struct session *session);
/* The most items that the page makes. */
uint32_t sync_log_count(const struct message_log *log);
/* The page's events that the device has not got; sync->after is where it is when it has them. */
void sync_log_take(struct core *core, struct sync *sync, struct session *session,
                   const struct message_log *log);
/* What the items are about, as many as an answer takes; then content_done with op->status. The
 * device may have the messages, or ask for them: then only changes are looked up. */
void sync_content_load(struct core *core, struct op *op, bool with_messages, op_next *done);
/* The first `count` items as they travel, with room for some events behind them, and the rows they
 * need. NULL: no memory. */
struct message_sync_event *sync_content_show(struct core *core, const struct sync *sync,
                                             uint32_t count, uint32_t room,
                                             struct message_sync_events *out_events);
/* The session that the operation works for. NULL: it has ended, or another question of the same
 * device has taken its place. */
struct session *sync_session(struct core *core, const struct op *op);
/* What the device's row knows, into the session; done with op->status, which may be UNLINKED. */
void sync_device_load(struct core *core, struct op *op, op_next *done);
/* Reads a new device's row again, for sync->loaded_ms; done with op->status. */
void sync_first_load_find(struct core *core, struct op *op, op_next *done);
/* With each question: has the device had everything within the time for which events are kept? One
 * that listens may lag for longer, too. */
void sync_gap_find(const struct core *core, struct session *session);
/* Then which channels the session follows, and where the device is there; done with op->status. */
void sync_channels_load(struct core *core, struct op *op, op_next *done);
/* Where the device is, into its row, and that it was heard; done with op->status. */
void sync_device_store(struct core *core, struct op *op, struct session *session, bool is_there,
                       op_next *done);
/* The device has stopped polling: its row gets the time of its last request. Nobody waits. */
void sync_lapse_store(struct core *core, struct session *session, enum device_presence presence);
/* An operation that works for the session finds it gone. What it has taken is read again. */
void sync_abandon(struct session *session);
#endif
