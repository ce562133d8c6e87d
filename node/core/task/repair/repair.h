/*
 * The state of anti-entropy, and what its two engines share. The scrub (scrub.h) does the routine
 * work. Rebuilds, gained ranges and formats before 22 compare pair by pair (streaming/pairwise.h).
 */
#ifndef COLUMBA_NODE_CORE_TASK_REPAIR_H
#define COLUMBA_NODE_CORE_TASK_REPAIR_H

#include <stdbool.h>
#include <stdint.h>

#include "base/pacer.h"
#include "node/core/task/repair/repair_map.h"
#include "node/core/task/repair/repair_order.h"

/* Older work yields less to clients, or a healthy node would be reported a day behind. */
#define REPAIR_YIELD_MAX_S (UINT64_C(6) * 3600)

struct core;
struct doubts;
struct reconcile;
struct scrub;

enum comparison_state {
    COMPARISON_NONE,
    COMPARISON_HELD_UP, /* none, because all that is due is with nodes that are down */
    COMPARISON_READY,
    COMPARISON_ASKING,
    COMPARISON_FOUND,     /* rows differ, and their repair has not begun */
    COMPARISON_FINISHING, /* no question is left, but rows are still being repaired */
};

enum comparison_outcome {
    OUTCOME_ALIKE,
    OUTCOME_LEFT_BEHIND, /* rows were repaired here, but not on a replica whose disk is full */
    OUTCOME_BROKEN,      /* some rows could not be repaired */
};

struct repair {
    bool uses_scrub;
    struct scrub *scrub;
    struct doubts *doubts;
    uint64_t ring_saved; /* so many tokens of the write ring are in a batch */
    struct repair_map map;
    struct repair_order order;
    uint8_t state;               /* enum comparison_state */
    uint8_t outcome;             /* enum comparison_outcome, so far */
    struct reconcile *reconcile; /* the range that is being compared */
    bool is_in_doubt;            /* the clock was wrong when it was looked at last */
    uint32_t mends;              /* how many answers' rows are being mended, … */
    uint32_t mending;            /* … and by how many operations, those of streaming among them */
    uint32_t in_vain;            /* reads in a row that found no difference */
    uint16_t node;               /* with which one */
    bool wraps;                  /* the pass with it began within the ring */
    struct repair_stretch stretch;
    uint64_t hash_key;
    uint64_t unix_ms;
    uint64_t keys; /* made so far */
    uint64_t due_ms;
    uint64_t from_ms; /* nothing is compared before */
    struct pacer pacer;
    uint64_t take_ms;     /* when changes are taken next */
    uint64_t taken_batch; /* those that were taken last are in this one, or before */
    uint64_t scrub_ms;    /* when the next piece is compared for its age */
    uint32_t scrubbed;
};

static inline bool repair_is_comparing(const struct repair *repair)
{
    return repair->state != COMPARISON_NONE && repair->state != COMPARISON_HELD_UP;
}

int repair_init(struct repair *repair, struct memory *memory, const struct cluster *cluster);
void repair_clear(struct repair *repair, struct memory *memory);
/* 0: nothing is missing here. Tells this start with this directory from all others, and what it
 * gains from what it had lost: whom others have to fold their logs for (replica/fold_for.h). */
uint64_t repair_lost_name(const struct core *core);
/* Whether rows may be compared and mended now; and how many bytes a second at most. */
bool repair_is_allowed(const struct core *core);
uint64_t repair_rate(const struct core *core);
/* A rebuild or a change of the ring waits for this node's comparisons. */
bool repair_is_awaited(const struct core *core);
/* Another one each time, not 0, and not to be guessed. */
uint64_t repair_hash_key(struct core *core);
/* All replicas have what any of them had by then, between these tokens. Unix time; 0: not known. */
uint64_t repair_through_ms(const struct core *core, uint64_t first, uint64_t last);

#endif
