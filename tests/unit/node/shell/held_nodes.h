/*
 * Nodes whose loops run on the test's own thread, by clocks that the test moves: a minute takes no
 * time, a deadline can be met to the millisecond, and a loaded machine changes nothing. Between two
 * turns the test may call whatever belongs to the core thread. The blocking client of
 * shell_cluster.h works as ever: while it waits, the nodes run.
 *
 * Commits, reads and jobs are on their real threads. While nothing else happens the clocks go on,
 * never faster than real ones.
 */
#ifndef COLUMBA_TESTS_UNIT_HELD_NODES_H
#define COLUMBA_TESTS_UNIT_HELD_NODES_H

#include "tests/unit/support/shell_cluster.h"

#define HELD_NODES_MAX 2u
/* For a test's effects: a core gives out no ids from here on. */
#define OWN_ID (UINT64_C(1) << 60)

extern struct held {
    struct node *nodes[HELD_NODES_MAX]; /* NULL: it does not run */
    bool is_still;                      /* time does not pass by waiting */
    unsigned cpu_permille;              /* that the core thread is told to have used */
    uint64_t rested_ns;                 /* by the core thread, which does not really */
    _Atomic int threads;                /* that were made and not joined yet */
    void (*slept)(void);                /* in place of sleep() */
    void (*stepped)(const struct event *event);
    const struct effect *effects; /* a core asks for these next, before its own */
    unsigned effect_count;
    /* A job that keeps to its pace does not wait, or else until this is false again. */
    _Atomic bool stops_jobs;
    _Atomic unsigned jobs_stopped;
    _Atomic uint64_t job_pause_ms; /* the last one that was asked for */
    /* What every store that is opened does and says from now on. */
    _Atomic bool stops_commits;
    _Atomic uint32_t write_pressure; /* 0: the true one */
    _Atomic enum columba_error commit_error;
    _Atomic enum columba_error sync_error;
    _Atomic enum columba_error scan_error;
    _Atomic bool is_on_disk; /* nothing is in memory */
    _Atomic bool was_synced; /* the last commit */

    _Atomic uint64_t rows; /* of all commits */
    bool is_full;
    bool fills_up;         /* once, and then the disk has nothing free */
    uint64_t forget_ms;    /* as it was told last */
    uint64_t coming_bytes; /* when that was asked last */
    unsigned room_looks;
    struct engine_damage damage; /* beside the true one */
} held;

void held_begin(void);
/* The clocks are the system's again. */
void held_end(void);
/* Each loop runs once. */
void held_turn(void);
/* Turns, after the time has passed at once. */
void held_leap(uint64_t ms);
/* … and in small steps, so that nodes hear of each other meanwhile. */
void held_pass(uint64_t ms);
/* Turns when there is something to do, a millisecond later at most. Fails after 20 real seconds
 * since `*since`, which begins as 0. */
void held_wait(uint64_t *since);

#define UNTIL(condition)                                                                           \
    for (uint64_t since_ = 0; held_turn(), !(condition);) {                                        \
        held_wait(&since_);                                                                        \
    }

#endif
