/*
 * A coordinated read: whole rows from one replica, digests from the others the level needs. Where
 * they differ, whole rows from all of them are merged, and those that were behind are written
 * back to before `done`, so that no later read at the level can go behind this one.
 *
 *   ASKING --all alike--> DONE
 *      |---they differ--> ASKING_IN_FULL --merged--> REPAIRING --enough have it--> DONE
 *                              ^----------------------- | a replica is slow or refuses, or bodies
 *                                                         of one id differ (settle.h)
 *
 * In every state a replica that is silent for speculative_read_ms is raced by another one, which
 * sends whole rows (a little later, where that one has been as slow of late); one that refuses is
 * replaced at once. One that alone could decide between two bodies is waited for a little longer,
 * then taken as down. `done` is called once with op->status; on OK the result is in op->read:
 * packed, row_count and more (the page may be shorter than the limit with `more` set: a replica's
 * own page ended there). The result's bytes live until the step's effects are taken.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_H

#include "node/core/coordinator/read/read_batch.h"
#include "node/core/machine/op.h"
#include "node/core/machine/partition.h"

/* Bodies under one id that differ are settled in a round or two; more are somebody who goes on. */
#define READ_ROUNDS_MAX 4u
/* A flag of a query, not sent to replicas: a message of which it cannot be known now which body
 * stays is a row with an empty content (no stored row has one). Without it such a read is
 * UNAVAILABLE. */
#define READ_SHOWS_UNDECIDED (UINT32_C(1) << 31)
/* Not sent either: the members' watermarks may be those of one replica alone. */
#define READ_IGNORES_WATERMARKS (UINT32_C(1) << 30)
/* Nor this: a cover shows only in the rows whose columns it changes. A sweep writes just those, so
 * a row's record changes only with an entry in the change stream. */
#define READ_AS_SWEPT (UINT32_C(1) << 29)

enum read_state { READ_ASKING, READ_ASKING_IN_FULL, READ_REPAIRING, READ_DONE };

struct read_answer {
    bool present;
    bool is_digest;
    bool skipped_read; /* in place of the digest it has only a fingerprint */
    bool more;
    uint32_t row_count;
    struct slice packed;
    uint8_t digest[16];
    uint64_t fingerprint;
    struct slice covers; /* these four: as in ROWS */
    struct slice dead_until;
    uint64_t mark;
    uint64_t latest;
};

/* Bit i of a bitmap stands for the partition's i-th replica. */
struct coordinated_read {
    struct op *op;
    struct read_batch *batch; /* while the first requests are made; else NULL */
    struct partition partition;
    struct consistency_plan plan;
    struct message_read query;
    uint8_t state;   /* enum read_state */
    uint16_t chosen; /* asked at begun_ms, and timed by this read */
    uint16_t asked;
    uint16_t awaited;  /* of them, not answered yet */
    uint16_t digests;  /* asked for a digest */
    uint16_t repaired; /* asked to take what they lack */
    uint16_t answered;
    uint16_t failed;
    uint16_t may_decline; /* asked with READ_NO_WAIT */
    bool ballots;         /* what was sent to be repaired are votes: then all are read again */
    uint8_t rounds;       /* how often all were read again */
    bool waits_to_decide; /* a level has answered, but not whoever knows which body stays */
    uint8_t stalls;       /* how often a silent one was waited for then */
    bool is_last_round;   /* what cannot be decided now is shown as undecided */
    uint16_t current;     /* after the merge: those that have all of it, or have voted */
    struct list awaiting; /* in core.speculation, until one more replica was asked */
    uint64_t begun_ms;
    uint64_t speculate_at_ms;
    op_next *done;
    bool shows_undecided;
    bool is_as_swept;
    bool was_merged;
    bool differs; /* BY_ACTIVITY, `passes`: the pages are not alike; there is no result but these */
    /* The result. */
    struct slice packed;
    struct slice covers; /* of WIDE rows, which have them applied (read_covers.h) */
    uint32_t row_count;
    uint32_t repaired_rows; /* written to replicas that were behind */
    bool more;
    uint8_t reserve;    /* enum disk_reserve, of its repairs */
    bool leaves_behind; /* FROM_ALL: another replica had no room for what it lacks */
    bool has_channels;  /* BY_ACTIVITY: a replica says that the user follows some, or did */
    struct read_answer answers[]; /* one for each replica */
};

/* The query says which rows of the partition; its slices are copied. Of the flags, BACKWARDS,
 * FOLD and SHOWS_UNDECIDED, FROM_ALL (whatever the level says), and BY_ACTIVITY, whose pages are
 * not merged: a row that one of them lacks may have a place outside of it
 * (coordinator/read_activity.h). */
void read_start(struct core *core, struct op *op, const struct partition *partition,
                const struct message_read *query, enum consistency level, op_next *done);
/* The same, but the first requests to peers wait for read_batch_send. */
void read_start_batched(struct core *core, struct op *op, const struct partition *partition,
                        const struct message_read *query, enum consistency level,
                        struct read_batch *batch, op_next *done);
/* Asks one more replica where one was silent too long. */
void read_speculate(struct core *core);
/* When the next one is; UINT64_MAX: never. */
uint64_t read_next_due_ms(const struct core *core);

#endif
