/*
 * Is a history of one value linearizable: can each step be given an instant between its begin and
 * its end, so that each finds what it says it found? It is searched for as Wing and Gong do
 * ("Testing and verifying concurrent objects", 1993), with Lowe's memory of where one has been
 * ("Testing for linearizability", 2017). It relies on nothing of how values are kept, so it can be
 * held against the histories that come with Knossos (tests/unit/harness/test_linearity.c).
 */
#ifndef COLUMBA_SIM_LINEARITY_H
#define COLUMBA_SIM_LINEARITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The end of a step whose outcome is not known: it may happen at any later time, or never. */
#define LINEARITY_NEVER UINT64_MAX

/* A read, a write or both at once. What had no effect and saw nothing is no step. */
struct linearity_step {
    uint64_t begin;
    uint64_t end;   /* it comes before those that begin later than this */
    uint64_t mask;  /* these bits of the value … */
    uint64_t found; /* … were so */
    bool writes;
    uint64_t written;
    uint64_t kept; /* these bits stay as they are; `written` has none of them */
};

/* Zeroed it is empty. The value is 0 at first. */
struct linearity {
    struct linearity_step *steps;
    size_t count;
    size_t capacity;
};

void linearity_add(struct linearity *history, struct linearity_step step);
/* Steps of a register, which has a revision beside its value: it was seen so, */
void linearity_add_seen(struct linearity *history, uint64_t begin, uint64_t end, uint64_t revision,
                        uint32_t value);
/* or it had that revision, and was given the next one and this value. */
void linearity_add_change(struct linearity *history, uint64_t begin, uint64_t end,
                          uint64_t revision, uint32_t value);
/* NULL: it is linearizable. Else the latest step that any order got to, and not past. */
const struct linearity_step *linearity_find_break(struct linearity *history);
void linearity_clear(struct linearity *history);

#endif
