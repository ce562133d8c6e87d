/*
 * Range-based set reconciliation: how two replicas find the rows in which they differ, with few
 * questions (A. Meyer, "Range-Based Set Reconciliation", 2022). Pure: who uses it carries out the
 * questions and brings the answers, summaries of ranges (node/store/scan/summary.h).
 *
 *     reconcile_begin(range)
 *     while (reconcile_next(&question)):  ask ourselves or the other replica
 *         reconcile_answer(bytes)         COLUMBA_OK, or ERR_BAD_ANSWER: the comparison is over
 *         the keys in `found` differ: mend them
 *
 * A range is split by one side into parts of equally many rows, and summed up by the other between
 * the same bounds. Equal parts are done. Where both have few rows, both list them. Else the side
 * with more rows splits the part again. So it takes as many rounds as the logarithm of the number
 * of rows, and only hashes of few rows travel beside those that differ. What a limit left out of an
 * answer is a range of its own. Where the range before it was alike it is first asked for as a
 * whole, for that is a fortieth of what all bounds and their sums take.
 *
 * Bounds: an answer has to be in order and in the range that was asked for, each split goes one
 * level deeper, and there is an end to levels, to ranges, and to questions in a row that find
 * nothing. So a replica that says anything can keep it busy for a while and no more, unless it
 * names rows that differ; and those can be checked.
 */
#ifndef COLUMBA_NODE_CORE_TASK_RECONCILE_H
#define COLUMBA_NODE_CORE_TASK_RECONCILE_H

#include "base/error.h"
#include "node/store/scan/summary.h"

/* 17 parts a level: more rows than there are keys. */
#define RECONCILE_LEVELS_MAX 16u
#define RECONCILE_RANGES_MAX 1024u
/* Between two rows that differ there are some levels up and down. */
#define RECONCILE_FRUITLESS_MAX 256u
#define RECONCILE_FOUND_MAX (2u * SUMMARY_PARTS_MAX)

enum reconcile_splitter { SPLIT_BY_US, SPLIT_BY_THEM, SPLIT_TO_ROWS /* both list theirs */ };

struct reconcile_range {
    struct key_bytes begin;
    struct key_bytes end;
    uint8_t splitter; /* enum reconcile_splitter */
    uint8_t level;
    bool is_ours_empty; /* it was when they were counted: only they have to list theirs */
};

struct reconcile_question {
    bool is_for_them;
    bool has_bounds;
    struct slice begin;
    struct slice end;
    struct slice bounds; /* [key sized]* */
};

struct reconcile {
    struct reconcile_range now; /* is being compared */
    bool is_of_some_tables;     /* who asks so sets it after reconcile_begin */
    bool is_asked;
    bool has_first;
    bool expects_difference; /* the range before had one */
    struct summary first;    /* by who splits */
    struct summary second;
    uint32_t bounds_size;
    uint8_t bounds[SUMMARY_BOUNDS_MAX_BYTES];
    uint32_t fruitless;   /* questions since a row was found, or a range that we made was begun */
    uint32_t range_count; /* still to be compared, the lowest last */
    struct reconcile_range ranges[RECONCILE_RANGES_MAX];
    uint32_t found_count; /* by the newest answer, ascending */
    struct key_bytes found[RECONCILE_FOUND_MAX];
};

/* One that is over. Its arrays, half a megabyte, are not touched before they are needed. */
void reconcile_init(struct reconcile *reconcile);
void reconcile_begin(struct reconcile *reconcile, struct slice begin, struct slice end);
/* The question is valid until its answer. False: all is compared. */
bool reconcile_next(struct reconcile *reconcile, struct reconcile_question *out_question);
/* All is compared; there is no next question. */
static inline bool reconcile_is_over(const struct reconcile *reconcile)
{
    return !reconcile->is_asked && !reconcile->has_first && reconcile->range_count == 0;
}
enum columba_error reconcile_answer(struct reconcile *reconcile, struct slice summary);

#endif
