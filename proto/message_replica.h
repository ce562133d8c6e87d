/*
 * What nodes ask of each other: the fragments of a partition, and the events of its users.
 * message.h says how to read the table, fields.h how to read the fields.
 */
#ifndef COLUMBA_PROTO_MESSAGE_REPLICA_H
#define COLUMBA_PROTO_MESSAGE_REPLICA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cluster_format.h"
#include "base/error.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/slice.h"
#include "proto/happening.h"

/* 32 bytes each: a quarter of a frame, more than a node has under way by default. */
#define OUTBOX_DONE_ENTRIES_MAX 8192u

#define REPLICA_MESSAGES(X)                                                                        \
    X(WRITE, 64, write, Write) /* -> WRITTEN */                                                    \
    X(WRITTEN, 65, written, Written)                                                               \
    X(READ, 66, read, Read) /* -> ROWS */                                                          \
    X(ROWS, 67, rows, Rows)                                                                        \
    X(READ_BATCH, 110, read_batch, ReadBatch) /* -> ROWS_BATCH */                                  \
    X(ROWS_BATCH, 111, rows_batch, RowsBatch)                                                      \
    X(FANOUT, 68, fanout, Fanout)               /* -> WRITTEN */                                   \
    X(OUTBOX_DONE, 69, outbox_done, OutboxDone) /* no answer */                                    \
    X(LISTENING, 78, listening, Listening)      /* -> LISTENING */                                 \
    X(COMPARE, 80, compare, Compare)            /* -> COMPARED */                                  \
    X(COMPARED, 81, compared, Compared)                                                            \
    X(BALLOT, 82, ballot, Ballot) /* -> VOTE */                                                    \
    X(VOTE, 83, vote, Vote)                                                                        \
    X(COLLECT, 84, collect, Collect)      /* -> WRITTEN */                                         \
    X(LOGS_READ, 85, logs_read, LogsRead) /* -> LOGS */                                            \
    X(LOGS, 86, logs, Logs)                                                                        \
    X(RELAYED, 87, relayed, Relayed)            /* no answer */                                    \
    X(DEAD_RUN, 112, dead_run, DeadRun)         /* no answer */                                    \
    X(REPAIR_NOTE, 95, repair_note, RepairNote) /* -> REPAIR_NOTE */

/* What an event is to its user: on disk. */
enum event_flag {
    EVENT_IS_OWN = 1,     /* of a message that the user sent */
    EVENT_MENTIONS = 2,   /* of a message that mentions the user, by name or with everybody */
    EVENT_OF_CHANNEL = 4, /* the conversation is a channel */
    /* … whose members have a version from a clock that was ahead: when this came is not held
     * against when somebody came. */
    EVENT_IS_TIMELESS = 8,
};

/* Does the user follow the conversation's log from this event on? */
static inline bool event_begins_following(uint32_t kind, uint32_t flags)
{
    return kind == HAPPENED_CHANNEL || (kind == HAPPENED_JOINED && (flags & EVENT_OF_CHANNEL) != 0);
}

/* A fragment of one partition, for one replica. */
struct message_write {
    uint64_t topology_version;
    uint32_t partition_kind; /* ring/token.h */
    struct id partition;
    struct slice packed; /* node/store/row/row.h */
    /* A message that has to be fanned out: the replica notes it in its outbox. */
    bool has_outbox;
    /* enum happening. Without an outbox, in a user's partition: the user's devices are told, of the
     * conversation whose row it is. */
    uint32_t outbox_kind;
    struct id outbox_message;
    struct id outbox_sender;
    /* What other replicas hold already: read repair, hints. It is not judged by its time. */
    bool is_repair;
    bool is_import; /* the change log marks its rows */
    bool is_hint;   /* or the replica's own repair: no consistency level counts it */
    /* Who coordinated it, and the place in that coordinator's log: stored by nobody yet. */
    struct id origin_host;
    uint64_t origin_incarnation;
    uint64_t origin_shard;
    uint64_t origin_offset;
    /* By whose members the sender was admitted: a replica that knows of a newer version takes
     * nothing (STALE_MEMBERS). 0: it does not matter. */
    uint64_t membership_version;
    /* Hosts to which it is handed on (core/replica/relay.h). */
    const struct id *relay;
    uint32_t relay_count;
    uint32_t reserve;  /* enum disk_reserve; RESERVE_NONE: every full disk rejects it */
    bool reports_loss; /* of WIDE rows: WRITTEN is to have `newer_stamp` */
};
#define WRITE_FIELDS(F)                                                                            \
    F(U64, topology_version)                                                                       \
    F(U32, partition_kind)                                                                         \
    F(ID, partition)                                                                               \
    F(BYTES, packed)                                                                               \
    F(BOOL, has_outbox)                                                                            \
    F(ID, outbox_message)                                                                          \
    F(ID, outbox_sender)                                                                           \
    F(BOOL, is_repair)                                                                             \
    F(ID, origin_host)                                                                             \
    F(U64, origin_incarnation)                                                                     \
    F(U64, origin_shard)                                                                           \
    F(U64, origin_offset)                                                                          \
    F(U32, outbox_kind)                                                                            \
    F(U64, membership_version)                                                                     \
    F(IDS, relay, relay_count, REPLICAS_MAX, struct id)                                            \
    F(U32, reserve)                                                                                \
    F(BOOL, is_import)                                                                             \
    F(BOOL, is_hint) F(BOOL, reports_loss)

/* Greater than every version: who needs to know loads the members anew. */
#define MEMBERSHIP_VERSION_UNREAD UINT64_MAX

struct message_written {
    enum columba_error error;
    struct slice text;
    /* Of a conversation, as this replica knows it; 0: it has none; MEMBERSHIP_VERSION_UNREAD: it
     * could not look. */
    uint64_t membership_version;
    bool was_stored;      /* it had the message already, perhaps with an earlier timestamp */
    uint64_t newer_stamp; /* the highest stored timestamp that the write lost to; 0: none */
};
#define WRITTEN_FIELDS(F)                                                                          \
    F(ERROR, error)                                                                                \
    F(BYTES, text) F(U64, membership_version) F(BOOL, was_stored) F(U64, newer_stamp)

/* One to whom a write was handed on has answered. */
struct message_relayed {
    uint64_t operation; /* of whoever coordinates it */
    struct id host;
    enum columba_error error;
    uint64_t membership_version;
    uint64_t newer_stamp;
};
#define RELAYED_FIELDS(F)                                                                          \
    F(U64, operation) F(ID, host) F(ERROR, error) F(U64, membership_version) F(U64, newer_stamp)

/* Flags of a replica read. */
enum {
    READ_DIGEST = 1,    /* answer with the digest instead of the rows */
    READ_BACKWARDS = 2, /* from the end of the range down */
    READ_FOLD = 4,      /* fold the user's log into the inbox first */
    /* Of TABLE_INBOX: not a range, but the rows that come first in order of activity
     * (node/store/row/activity.h); `begin` is empty or the place behind which they begin. */
    READ_BY_ACTIVITY = 8,
    /* To make all replicas that are alive alike: one that is being rebuilt answers, too. */
    READ_FROM_ALL = 16,
    READ_FINGERPRINT_SUFFICES = 32,  /* with DIGEST: a replica that has one reads nothing */
    READ_FINGERPRINTS_DIFFERED = 64, /* the replica forgets its own */
    /* The coordinator keeps the result, so a replica need not load it into its own cache. */
    READ_CACHED_BY_COORDINATOR = 128,
    /* With FOLD: a replica that is still reloading its pending events responds STARTING. */
    READ_NO_WAIT = 256,
    /* Of a range of TABLE_WIDE: the answer has `dead_until`, `mark` and `latest`. */
    READ_SCANS_ROWS = 512,
    READ_AT_ONE = 1024, /* with SCANS_ROWS: no other replica is read */
};

struct message_read {
    uint64_t topology_version;
    uint32_t partition_kind;
    struct id partition;
    uint32_t table;      /* from this table … */
    uint32_t table_last; /* … to this one, read as one range; 0: only `table` */
    struct slice begin;  /* clustering, inclusive; empty: from the start of `table` */
    struct slice end;    /* clustering in the last table, exclusive; empty: to its end */
    /* Of `table`, just the rows with these clusterings: [clustering sized]*, in the order in
     * which they are read; then no bounds. Empty: the range. */
    struct slice keys;
    uint32_t limit_rows;
    uint32_t limit_bytes;
    uint32_t flags;
    uint64_t digest_key; /* the coordinator's choice: nobody can make rows of one digest ahead */
    uint32_t list;       /* BY_ACTIVITY: which rows (enum activity_list) */
    uint32_t passes;     /* of messages: what is passed over (enum scan_passes) … */
    uint64_t unix_ms; /* … and by when they are over; those that are not passed over are gone */
    struct id fingerprint_key; /* not zero: asks for the conversation's fingerprint too */
};
#define READ_FIELDS(F)                                                                             \
    F(U64, topology_version)                                                                       \
    F(U32, partition_kind)                                                                         \
    F(ID, partition)                                                                               \
    F(U32, table)                                                                                  \
    F(U32, table_last)                                                                             \
    F(BYTES, begin)                                                                                \
    F(BYTES, end)                                                                                  \
    F(U32, limit_rows)                                                                             \
    F(U32, limit_bytes)                                                                            \
    F(U32, flags)                                                                                  \
    F(BYTES, keys)                                                                                 \
    F(U64, digest_key) F(U32, list) F(U32, passes) F(U64, unix_ms) F(ID, fingerprint_key)

struct message_rows {
    enum columba_error error;
    struct slice text;
    struct slice packed; /* node/store/row/row.h; empty for a digest */
    struct slice digest; /* 16 bytes, for a digest */
    uint32_t row_count;
    bool more;
    bool has_channels;    /* BY_ACTIVITY: the user follows some, or did */
    uint64_t fingerprint; /* node/core/replica/fingerprints.h; 0: none */
    struct slice covers;  /* with WIDE rows: the partition's COVER row. A digest includes it. */
    /* READ_SCANS_ROWS: */
    struct slice dead_until; /* the page's last row is dead, and so are all up to this key */
    uint64_t mark;           /* for a DEAD_RUN */
    uint64_t latest;         /* no row of the partition has a later timestamp; 0: unknown */
};
#define ROWS_FIELDS(F)                                                                             \
    F(ERROR, error)                                                                                \
    F(BYTES, text)                                                                                 \
    F(BYTES, packed)                                                                               \
    F(BYTES, digest)                                                                               \
    F(U32, row_count)                                                                              \
    F(BOOL, more)                                                                                  \
    F(BOOL, has_channels)                                                                          \
    F(U64, fingerprint) F(BYTES, covers) F(BYTES, dead_until) F(U64, mark) F(U64, latest)

/* A read has found no live WIDE row between these keys (node/core/replica/page/dead_rows.h). */
struct message_dead_run {
    struct id partition;
    struct slice first;
    struct slice last;
    uint64_t unix_ms; /* by which columns had expired */
    uint64_t mark;    /* from the replica's answer */
    bool is_at_one;
};
#define DEAD_RUN_FIELDS(F)                                                                         \
    F(ID, partition) F(BYTES, first) F(BYTES, last) F(U64, unix_ms) F(U64, mark) F(BOOL, is_at_one)

#define READ_BATCH_MAX PREVIEWS_MAX
#define READ_BATCH_FLAGS (READ_DIGEST | READ_FINGERPRINT_SUFFICES)

struct message_batch_key {
    struct id conversation;
    struct id clustering; /* of TABLE_MESSAGE */
};

/* Reads one message from each of several conversations. The other fields are those of READ. */
struct message_read_batch {
    uint64_t topology_version;
    const struct message_batch_key *keys;
    uint32_t key_count;
    struct slice flags; /* a byte of READ_BATCH_FLAGS for each key */
    uint64_t digest_key;
    uint64_t unix_ms;
    struct id fingerprint_key;
};
#define READ_BATCH_FIELDS(F)                                                                       \
    F(U64, topology_version)                                                                       \
    F(IDS, keys, key_count, READ_BATCH_MAX, struct message_batch_key)                              \
    F(BYTES, flags) F(U64, digest_key) F(U64, unix_ms) F(ID, fingerprint_key)

/* One result for each key. TOO_LARGE: the row did not fit the frame, and needs its own READ. */
struct message_rows_batch {
    const struct message_rows *results;
    uint32_t result_count;
};
#define ROWS_BATCH_FIELDS(F) F(ROWS, results, result_count, READ_BATCH_MAX, rows, Rows)

struct message_fanout {
    uint64_t topology_version;
    struct id conversation;
    struct id message;
    struct id sender;
    uint32_t kind;          /* enum happening */
    const struct id *users; /* those of whom the receiver is a replica */
    uint32_t user_count;
    uint32_t mentioned_count; /* the first ones of `users`: the message mentions them */
    uint32_t lifetime_s;      /* of the message, from the time in its id; 0: for ever */
    /* Of an act: whom it concerns. What happened to them is another kind. */
    const struct id *subjects;
    uint32_t subject_count;
    uint32_t subject_kind;
    bool is_channel;          /* the conversation is one … */
    uint64_t members_version; /* … and nobody has come into it by a later version than this */
    bool is_hint;
};
#define FANOUT_FIELDS(F)                                                                           \
    F(U64, topology_version)                                                                       \
    F(ID, conversation)                                                                            \
    F(ID, message)                                                                                 \
    F(ID, sender)                                                                                  \
    F(IDS, users, user_count, FANOUT_MEMBERS_MAX, struct id)                                       \
    F(U32, kind)                                                                                   \
    F(U32, mentioned_count)                                                                        \
    F(U32, lifetime_s)                                                                             \
    F(IDS, subjects, subject_count, WRITE_MAX_ROWS, struct id)                                     \
    F(U32, subject_kind)                                                                           \
    F(BOOL, is_channel) F(U64, members_version) F(BOOL, is_hint)

/* Does a device of the user listen on this node, and which ones have confirmed the message? Nodes
 * before 0.3.0 answer only the first question. */
struct message_listening {
    struct id user;
    bool listens; /* in the answer: one that has not confirmed it does */
    struct id conversation;
    struct id message;
    struct slice confirmed; /* in the answer: ids of devices, 16 bytes each */
};
#define LISTENING_FIELDS(F)                                                                        \
    F(ID, user) F(BOOL, listens) F(ID, conversation) F(ID, message) F(BYTES, confirmed)

/* As many rows as one COLLECT names. */
#define COLLECT_MAX 256u

/* These rows go for good, if nobody needed them any more by then (node/store/row/garbage_row.h). */
struct message_collect {
    uint64_t topology_version;
    struct id conversation;
    struct slice ids; /* of messages or changes, 16 bytes each; of wide rows [key sized]* */
    uint64_t unix_ms;
    uint32_t table; /* node/store/row/schema.h */
};
#define COLLECT_FIELDS(F)                                                                          \
    F(U64, topology_version)                                                                       \
    F(ID, conversation) F(BYTES, ids) F(U64, unix_ms) F(U32, table)

/* Which rows does a replica have in a range of keys? Both must be replicas of all of it. */
struct message_compare {
    uint64_t topology_version;
    struct slice begin; /* keys: node/store/row/key.h */
    struct slice end;
    bool is_bounded;
    struct slice
        bounds;        /* of the parts to sum up, [key sized]*; without them it splits the range */
    uint64_t hash_key; /* not 0 */
    uint64_t unix_ms;  /* messages that were over by then are gone */
    /* The asker has lost its data, and names its start by this: what users' logs held here goes
     * into rows first. 0: it has not. */
    uint64_t lost;
    bool wants_rows;     /* themselves, as a chunk, in place of their summary; not with bounds */
    uint64_t tables;     /* only their rows: a bit for each, by its number; 0: all */
    uint32_t limit_rows; /* of a summary; 0: as many as the replica allows */
};
#define COMPARE_FIELDS(F)                                                                          \
    F(U64, topology_version)                                                                       \
    F(BYTES, begin)                                                                                \
    F(BYTES, end)                                                                                  \
    F(BOOL, is_bounded)                                                                            \
    F(BYTES, bounds)                                                                               \
    F(U64, hash_key)                                                                               \
    F(U64, unix_ms)                                                                                \
    F(U64, lost)                                                                                   \
    F(BOOL, wants_rows) F(U64, tables) F(U32, limit_rows)

struct message_compared {
    enum columba_error error;
    struct slice text;
    struct slice summary; /* node/store/scan/summary.h, or chunk.h */
    bool is_rebuilding;   /* who answers has lost its data, and not all is back yet */
    bool is_busy;         /* … has many writes waiting: it is to be asked less often */
};
#define COMPARED_FIELDS(F)                                                                         \
    F(ERROR, error) F(BYTES, text) F(BYTES, summary) F(BOOL, is_rebuilding) F(BOOL, is_busy)

/* node/core/task/repair/scrub_notes.h */
struct message_repair_note {
    uint64_t epoch; /* not 0 */
    uint64_t crashed_start;
    bool is_rebuilding;
    bool is_disabled;
    bool holds_hints;    /* for the receiver */
    struct slice doubts; /* ([first token u64][last token u64])* */
    struct slice
        times;       /* ([first token u64][last token u64][binding u64][through, Unix ms u64])* */
    bool is_full;    /* the sender's disk */
    bool is_settled; /* in a response: so is every write that the sender has coordinated */
};
#define REPAIR_NOTE_FIELDS(F)                                                                      \
    F(U64, epoch)                                                                                  \
    F(U64, crashed_start)                                                                          \
    F(BOOL, is_rebuilding)                                                                         \
    F(BOOL, is_disabled)                                                                           \
    F(BOOL, holds_hints) F(BYTES, doubts) F(BYTES, times) F(BOOL, is_full) F(BOOL, is_settled)

/* What do the logs of all users of a range of tokens hold? Both must be replicas of all of it. */
struct message_logs_read {
    uint64_t topology_version;
    uint64_t first;     /* tokens */
    uint64_t last;      /* inclusive */
    struct slice after; /* the key of the last row that was read; empty: from the first on */
    uint64_t lost;      /* as in COMPARE; not 0 */
};
#define LOGS_READ_FIELDS(F)                                                                        \
    F(U64, topology_version) F(U64, first) F(U64, last) F(BYTES, after) F(U64, lost)

struct message_logs {
    enum columba_error error;
    struct slice text;
    struct slice
        packed; /* [key sized][value sized]*: node/store/row/key.h, core/replica/user_log.h */
    bool more;
    bool is_rebuilding; /* as in COMPARED */
};
#define LOGS_FIELDS(F)                                                                             \
    F(ERROR, error) F(BYTES, text) F(BYTES, packed) F(BOOL, more) F(BOOL, is_rebuilding)

/* A register's replica is asked (core/replica/acceptor.h). On the wire. */
enum ballot_step { BALLOT_READ = 1, BALLOT_PREPARE = 2, BALLOT_ACCEPT = 3 };
/* Numbers are hybrid times where they can be, and each is above the one before: a clock that was
 * years ahead costs nothing, and there are always more. */
#define BALLOT_END (UINT64_C(1) << 63)

struct message_ballot {
    uint64_t topology_version;
    uint32_t partition_kind;
    struct id partition;
    uint32_t step;      /* enum ballot_step */
    uint64_t number;    /* 0 to read */
    struct slice state; /* to accept */
};
#define BALLOT_FIELDS(F)                                                                           \
    F(U64, topology_version)                                                                       \
    F(U32, partition_kind) F(ID, partition) F(U32, step) F(U64, number) F(BYTES, state)

struct message_vote {
    enum columba_error error;
    struct slice text;
    bool is_granted;
    uint64_t promised;  /* the highest ballot it has promised itself to */
    uint64_t accepted;  /* the ballot of the state; 0: it has none */
    struct slice state; /* not to accept: core/coordinator/register_state.h */
};
#define VOTE_FIELDS(F)                                                                             \
    F(ERROR, error)                                                                                \
    F(BYTES, text) F(BOOL, is_granted) F(U64, promised) F(U64, accepted) F(BYTES, state)

struct message_outbox_entry {
    struct id conversation;
    struct id message;
};

struct message_outbox_done {
    const struct message_outbox_entry *entries;
    uint32_t entry_count;
};
#define OUTBOX_DONE_FIELDS(F)                                                                      \
    F(IDS, entries, entry_count, OUTBOX_DONE_ENTRIES_MAX, struct message_outbox_entry)

#endif
