/*
 * What the scrub (scrub.h) knows of this node's ranges and peers.
 *
 * Invariants:
 *   1. Every replica of a range has all that any of them had at the range's `through_ms`.
 *   2. Before a pass's cursor, the same holds for the pass's `begun_ms`.
 *   3. Both hold only while each replica is in the *epoch* that is recorded here. A node takes a
 *      new epoch whenever it may have lost committed rows, and its peers then forget the ranges
 *      that they share with it.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_STATE_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_STATE_H

#include "base/pacer.h"
#include "node/core/machine/cluster.h"
#include "node/core/replica/log/fold_for.h"
#include "node/core/task/repair/survey.h"

/* In each lane: as many as a node has threads for background reads. */
#define SCRUB_WORKERS 4U

struct core;
struct scrub_worker;

/* Why rows are compared. Each lane has its own workers and rate, so that none starves another. */
enum scrub_lane_kind { LANE_CATCH_UP, LANE_ORDER, LANE_DOUBT, LANE_ROUTINE, SCRUB_LANES };

/* One comparison of some tokens within a range. */
struct scrub_pass {
    uint64_t first;
    uint64_t last;
    uint64_t tables;         /* 0: all */
    uint64_t begun_ms;       /* Unix time; 0: not begun */
    struct key_bytes cursor; /* empty: there is no pass */
    bool needs_all;          /* the replicas that are up have been compared */
    uint64_t retry_ms;
    struct scrub_worker *worker; /* a worker that is not named here any more ends */
};

/* What the replicas of a range have given to this node, which lacks it (catch_up.h). */
struct catch_up {
    struct scrub_pass pass;
    /* By position. */
    uint64_t next[REPLICAS_MAX]; /* it has given the range's tokens before this one */
    uint16_t finished;           /* it has given all */
    uint16_t vouched;            /* it has given all but the segments that streaming has left */
    uint32_t failures;
};

struct scrub_range {
    uint64_t first;
    uint64_t last;
    const struct replica_set *replicas;
    /* Unix times; 0: none. */
    uint64_t through_ms;
    uint64_t unknown_since_ms; /* `through_ms` has been 0 since then */
    uint64_t partial_ms;       /* when it was last compared without a replica that was down */
    struct scrub_pass routine;
    struct scrub_pass order;
    struct catch_up catch_up;
    uint64_t bytes;      /* that the last routine pass read, on all replicas */
    uint64_t pass_bytes; /* that the current one has read */
};

struct scrub_peer {
    uint64_t epoch;         /* 0: unknown */
    uint64_t crashed_start; /* the count of its last start that followed a crash */
    bool is_confirmed;      /* it has reported its epoch since it was last unreachable */
    bool is_rebuilding;
    bool was_rebuilding; /* when this node asked it for data, so it lacks some too */
    bool is_disabled;    /* its repair_rate is 0 */
    bool holds_hints;    /* for this node, or it may */
    bool is_full;        /* its disk, so it cannot save its doubts */
    bool has_stopped;    /* gracefully */
    uint64_t seen_ms;    /* when it last became unreachable; 0: not since this start */
    /* When this node last noticed that it may have missed the peer's writes and notes. 0: the peer
     * has reported on its hints since, or they have been given up. */
    uint64_t isolated_ms;
    /* This node's notes to it. */
    bool is_note_due;
    bool is_note_in_flight;
    bool told_hints;
    bool told_full;
    struct slice sent_doubts; /* of the note in flight, as it and the saved row encode them */
    uint64_t doubts_due_ms;
};

struct scrub_worker {
    struct fold_for fold; /* of this node's own pending events */
    enum scrub_lane_kind lane;
    struct scrub_range *range;
    struct scrub_pass *pass;
    struct scrub_pass doubt; /* the pass, in LANE_DOUBT */
    uint16_t present;        /* the replicas that take part, by position */
    uint16_t awaited;
    bool is_running;  /* a request or a repair is in flight */
    bool has_failed;  /* that one has */
    bool has_skipped; /* rows that could not be repaired */
    bool is_finished;
    uint32_t failures; /* since the checkpoint */
    uint32_t in_vain;  /* repairs in this chunk that found no difference */
    uint64_t due_ms;
    uint64_t unsaved_bytes; /* read since the pass's cursor last moved: a retry repeats them */
    uint64_t hash_key;
    uint64_t unix_ms;
    struct key_bytes checkpoint; /* where it resumes after a failure */
    struct survey survey;
};

struct scrub_lane {
    struct scrub_worker *workers[SCRUB_WORKERS];
    bool may_have_work;
    struct pacer pacer;
    uint64_t idle_ms; /* when it last had no worker */
};

struct scrub {
    struct scrub_range *ranges; /* that this node replicates, ascending */
    uint32_t range_count;
    uint32_t newest_range;    /* the one that was finished last */
    uint32_t catch_up_range;  /* the next one to be looked at */
    struct scrub_peer *peers; /* by handle; this node too */
    struct scrub_lane lanes[SCRUB_LANES];
    uint64_t doubt_token;   /* the sweep through this node's doubts continues here */
    uint64_t doubts_due_ms; /* 0: there are none */
    bool has_doubt_failed;  /* since the last sweep began */
    /* Replicas materialise their pending user events once for each name (fold_for.h). 0: the next
     * request takes a new name. */
    uint64_t fold_name;
    uint64_t fold_named_ms;
    uint64_t disk_bytes;
    uint64_t scrubbed_bytes; /* the sum of the ranges' `bytes` */
    uint64_t poll_ms;
    uint64_t saved_ms;
    bool has_unsaved;
    bool must_save;        /* at the next tick */
    bool trusts_ring;      /* the saved row says that the write ring is complete */
    bool order_has_doubts; /* an operator's repair has taken the place of this node's doubts */
    bool clock_was_wrong;
    bool syncs_periodically;
    bool is_closed; /* the node stops gracefully */
};

/* NULL: no memory. */
struct scrub *scrub_create(struct memory *memory, const struct cluster *cluster);
void scrub_destroy(struct scrub *scrub, struct memory *memory);

/* This node may have lost committed rows. */
void scrub_epoch_renew(struct core *core);

/* The first range that ends at or after the token; NULL: none. */
struct scrub_range *scrub_range_from(const struct scrub *scrub, uint64_t token);
/* Sets of a range's replicas, by position. */
uint16_t scrub_range_all(const struct scrub_range *range);
uint16_t scrub_range_up(const struct core *core, const struct scrub_range *range);
uint16_t scrub_range_confirmed(const struct core *core, const struct scrub_range *range);
/* Those that are up, and neither rebuilding nor still gaining the range. */
uint16_t scrub_range_intact(const struct core *core, const struct scrub_range *range);
/* Whether this node is the first of these replicas that has repair enabled. */
bool scrub_range_is_led(const struct core *core, const struct scrub_range *range, uint16_t among);
/* Identifies the replicas and their epochs. */
uint64_t scrub_range_binding(const struct core *core, const struct scrub_range *range);
/* Whether this node is to scrub it now, or as soon as all replicas are there. */
bool scrub_range_is_due(const struct core *core, const struct scrub_range *range);
void scrub_range_advance(struct scrub *scrub, struct scrub_range *range, uint64_t through_ms);
void scrub_range_forget(struct core *core, struct scrub_range *range);
/* Makes a note to each other replica due. */
void scrub_range_announce(struct core *core, const struct scrub_range *range);

struct scrub_pass scrub_pass_of(uint64_t first, uint64_t last, uint64_t tables);
/* The first token that is not completely compared. */
uint64_t scrub_pass_token(const struct scrub_pass *pass);

#endif
