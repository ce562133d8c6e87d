/*
 * Sessions: the devices that listen on this node for what comes for their user. A session is where
 * a device was when it was answered last, and the few events that have come since; what it sends
 * with its next question says how far it really got. A device that is slow, or gone, costs this
 * much and no more: what finds no place in the queue is read from the log.
 *
 *   absent --a question--> asking --answered--> idle --a question--> asking
 *                            |--nothing there--> parked --an event, or time--> asking
 *   idle for a while, or without its connection for a moment: lapsed
 *   idle for too long, or ended by its device: absent
 *
 * One session a device: a later one takes the place of an earlier one, here and (as its reads of
 * the log come by) on the user's other replicas.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_SESSION_H
#define COLUMBA_NODE_CORE_REPLICA_SESSION_H

#include "base/list.h"
#include "node/core/machine/op.h"
#include "node/core/replica/session/follow.h"
#include "node/store/row/row.h"

/* Events that wait in memory for a device that is between two questions. */
#define SESSION_QUEUE_MAX 6u
/* Handed out lately: another replica has them as well. */
#define SESSION_RECENT_MAX 16u
/* A question without an answer is answered with nothing after this; and as often what other
 * replicas have is compared. */
#define SESSION_WAIT_MS 15000u
/* One that asks nothing for this long is forgotten; its device comes with its own positions. */
#define SESSION_IDLE_MS 60000u
/* After this long its row gets the time of its last request. The session outlasts that write, so
 * presence always finds one of the two. */
#define SESSION_LAPSE_MS 30000u
/* One that has an answer asks again at once; after this long it does not listen any more. */
#define SESSION_SILENT_MS 5000u
/* When a session was opened, in Unix ms, is in its number's high bits
 * (client/calls/call_session.c). */
#define SESSION_MS_SHIFT 16
/* How often a device's row is written, at most, and at least half as often, while it gets events.
 */
#define SESSION_STORE_MS 10000u
/* Its places in channels so often, while it works through a backlog. */
#define SESSION_BACKLOG_STORE_MS 1000u
/* How soon any other change of the row is written. */
#define SESSION_SEEN_MS 60000u
/* How often an unchanged row is written. A crash loses this much of "last seen". */
#define SESSION_REFRESH_MS 3600000u
/* A write may lose against one from a faster clock, but the next one, a minute later, wins. */
#define SESSION_STORES_TO_WIN 2u
/* Channels whose logs one session compares then. So each is read in this time; as many questions
 * again may come in between. */
#define FOLLOWS_COMPARED 4u
#define FOLLOW_READ_MS (2u * (FOLLOWED_MAX / FOLLOWS_COMPARED) * SESSION_WAIT_MS)
/* At least; a node that allows more sessions has a bucket for every two. */
#define SESSION_BUCKETS 4096u
_Static_assert((SESSION_BUCKETS & (SESSION_BUCKETS - 1)) == 0, "a mask finds the bucket");
/* Of one user, on a node: each of the user's events is put before all of them. */
#define SESSIONS_OF_USER_MAX 128u

/* The cell "seen" of a device's row (coordinator/sync/device_row.h). */
#define DEVICE_SEEN_BYTES 17u

/* The greater cell stays: a session that began and ended in one millisecond has ended. */
enum device_presence { DEVICE_IS_THERE = 1, DEVICE_HAS_GONE = 2, DEVICE_HAS_LAPSED = 3 };

struct session_event {
    struct id conversation;
    struct id message;
    uint64_t batch; /* brings it to the disk */
    uint8_t kind;   /* enum happening */
    bool is_own;
    bool is_on_quorum;     /* what it tells of is: so it is told before this batch is durable */
    bool begins_following; /* the conversation, which is a channel */
    bool is_of_channel;    /* from the conversation's log, not from the user's */
};

/* A signal that waits (signal.h). */
struct signal {
    struct list link;
    uint64_t at_ms;
    struct id conversation;
    struct id message;
    uint8_t kind; /* enum happening */
    uint16_t from_size;
    uint8_t from[];
};

struct session_signals {
    struct list all;   /* those that wait, oldest first */
    struct list link;  /* in sessions.signalled or sessions.quiet */
    uint64_t quiet_ms; /* in sessions.quiet since */
    uint64_t told_ms;  /* when the device was told of some last */
    uint32_t count;
};

struct session {
    struct id user;
    struct id device;
    uint64_t number; /* the device's; the later one is the greater one */
    struct session *next;
    struct list in_order; /* sessions.parked, .idle, .disconnected or .lapsed, by time; or none */
    struct list waiting;  /* sessions.waiting: events have come that are not durable yet */
    uint64_t at_ms;       /* parked or idle since */
    uint64_t connection;  /* parked: whom to answer; 0: not parked */
    uint64_t request_id;
    bool is_traced;    /* that request */
    uint64_t asked_on; /* the connection of the last request; 0: it has closed */
    uint64_t asked_at; /* the client's clock on that request; 0: it had none */
    uint64_t compared_ms;
    uint64_t stored_ms;
    uint64_t stored_unix_ms;
    uint64_t heard_unix_ms; /* of the last request */
    op_ref asking;          /* the operation that works for it; 0: none */
    uint16_t limit;
    uint8_t stores_due; /* writes until the row is up to date, apart from its times */
    uint8_t waits_left; /* further periods of SESSION_WAIT_MS that the request may wait */
    uint8_t queue_count;
    uint8_t recent_next;
    uint8_t unconfirmed; /* so many of the newest in `recent` may not have reached the device */
    bool is_complete;    /* a quorum was covered, and the device was told */
    bool is_known;       /* the device's row was read */
    bool must_store;     /* a device that was not known */
    bool had_cursor;     /* when its row was read */
    bool has_moved;      /* events of the user's log were handed out since its row was written */
    bool has_gap;        /* message_sync_events … */
    bool has_unfollowed;
    bool is_abandoned; /* another node has heard from the device since its last request here */
    bool is_behind;    /* a log had more than an answer took, and not all have been read since */
    uint64_t gap_since_ms;
    uint64_t caught_up_ms; /* when the device had everything last, or was told of a gap */
    struct session_event queue[SESSION_QUEUE_MAX];
    uint64_t recent[SESSION_RECENT_MAX]; /* hashes */
    struct session_signals signals;
    struct session_log log; /* the user's */
    struct list follows;
    uint32_t follow_count;
    struct follow *told; /* the last answer was of this channel; NULL: of none */
    struct session_position positions[];
};

_Static_assert(sizeof(struct session) + 5 * sizeof(struct session_position) < 1024,
               "an idle session costs less than 1 KiB");

struct sessions {
    struct session **buckets; /* by the user; NULL: nobody ever listened */
    uint32_t bucket_count;
    uint32_t count;
    /* Hashes of devices whose first load is stored, two for each bucket; NULL: none yet. */
    uint64_t *loaded;
    struct list parked;
    struct list idle;
    struct list disconnected;
    uint64_t next_round_ms; /* of writes for the disconnected */
    struct list lapsed;
    struct list waiting;
    struct list signalled; /* they have signals, to be told at the end of the step … */
    struct list quiet;     /* … or a little later */
    uint32_t signal_count; /* of all sessions */
    struct follows follows;
    uint64_t closed_sequence;  /* of users' logs, as the newest batch was closed … */
    uint64_t closed_batch;     /* … that one */
    uint64_t durable_sequence; /* of the newest batch that is durable */
    uint64_t unlink_batch;     /* the last one that unlinks a device */
    bool has_news;             /* events came in this turn that can be told at its end */
};

void sessions_init(struct sessions *sessions, uint32_t sessions_max);
void sessions_clear(struct sessions *sessions, struct memory *memory);

struct session *session_find(const struct sessions *sessions, const struct id *user,
                             const struct id *device);
/* The user's sessions here, one after the other: the one behind `after`, or the first; NULL: the
 * end. */
struct session *session_of_user(const struct sessions *sessions, const struct id *user,
                                const struct session *after);
/* NULL: too many, of all or of the user, or no memory. It asks nothing yet. */
struct session *session_create(struct core *core, const struct id *user, const struct id *device,
                               uint8_t position_count);
void session_remove(struct core *core, struct session *session, enum columba_error error);
/* A device's row passes by: if it was unlinked, its session ends. */
void sessions_meet_row(struct core *core, const struct id *user, const struct packed_row *row);
/* A device's session has come by: an earlier one that is here ends. False: a later one is here. */
bool session_meets(struct core *core, const struct id *user, const struct id *device,
                   uint64_t number);
/* The device's row is to be written within SESSION_SEEN_MS. */
void session_store_soon(struct session *session);
/* One that waits is told or dropped. */
void signal_end(struct core *core, struct session *session, struct signal *signal);
/* From now on it is in this one of the lists that are ordered by time. */
void session_rest(struct core *core, struct session *session, struct list *order);
/* Answers the poll that waits or runs, if there is one, with an error that clients retry. */
void session_interrupt(struct core *core, struct session *session);
/* Whoever is parked is answered with this. */
void session_unpark(struct core *core, struct session *session, enum columba_error error);

/* Tells whether a device of the user listens here, and which have confirmed the message. */
void replica_listening(struct core *core, const struct message_listening *question,
                       const struct answer_to *to);
void replica_last_seen(struct core *core, const struct message_last_seen *request,
                       const struct answer_to *to);

/* An event was put into the log of a user or a channel, and there are sessions. */
void sessions_note_event(struct core *core, const struct id *owner,
                         const struct session_event *event);
/* Events came into the log of a user or a channel that nobody was told of (task/logs_take.h):
 * whoever listens here reads it again. */
void sessions_reread(struct core *core, const struct id *owner);
/* The log that an event in the queue came from; NULL: its channel is not followed any more. */
struct session_log *session_log_of(struct session *session, const struct session_event *event);
void session_follows_forget(struct core *core, struct session *session);
/* The user has come into a channel, or has left it, by this act. One that is too many of the user's
 * is not followed, and the session says that there are such. False: no room to follow it. `from` is
 * the version, or 0 if the user was there when it became a channel: then all of the log is for it.
 */
bool session_follow(struct core *core, struct session *session, const struct id *channel,
                    uint64_t version, uint64_t from, bool is_in);
void session_unfollow(struct core *core, struct session *session, struct follow *follow);
/* The batch is closed; and it is durable. */
void sessions_batch_closed(struct core *core);
void sessions_batch_durable(struct core *core, uint64_t batch);
/*
 * Events at the front of the queue that can be told now: those that are durable here; or all of
 * them, where what the others tell of is durable on a quorum. Then this replica has it, too, if
 * whatever came before the event's batch is durable: it is read from here.
 */
uint8_t session_ready_events(const struct core *core, const struct session *session);

/* The last few that were handed out are known again, when another replica's log brings them. */
void session_tells(const struct core *core, struct session *session,
                   const struct session_event *event);
bool session_has_told(const struct core *core, const struct session *session,
                      const struct session_event *event);

#endif
