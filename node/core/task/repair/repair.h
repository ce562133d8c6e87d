/*
 * Anti-entropy, pair by pair: this replica's rows are compared with those of each other replica.
 * From cluster format 22 on, this runs only while the node rebuilds or gains ranges, and scrub.h
 * does the rest. In earlier formats it runs all day long.
 *
 *   changes --every pause--> due, for each other node --a stretch at a time--> compared
 *                             ^                                                  |  alike: done
 *                             |------- to be compared again -------- mended <----|  rows differ
 *
 * The ring has 4,096 pieces (machine/changes.h). One that was written to is compared soon with each
 * node that holds some of it, and is done with when they were found alike by a comparison that
 * began after the last write's commit; either side's bit is enough (task/repair_map.h). After a
 * start nothing is known, so all of them are compared; and each is once a week, whatever happened.
 * While nothing changes nothing is asked.
 *
 * Who differs is found by reconcile.h. The rows themselves are mended by a read of those rows from
 * all replicas that are alive (task/mend.h), with everything that has to be seen to when two bodies
 * stand under one id. There is one way in which replicas are made alike, and this only finds out
 * where.
 *
 * What is compared: all rows that merge, as they are kept; messages that are over as gone, for each
 * replica forgets those at its own time. Users' logs are a replica's own and are left out.
 *
 * One question at a time, while the rows that earlier ones found are mended; and a pause by the
 * bytes that were looked at: so many a second, and a small part of it while clients are delayed
 * on either side (machine/background.h), unless the round is a week old.
 */
#ifndef COLUMBA_NODE_CORE_TASK_REPAIR_H
#define COLUMBA_NODE_CORE_TASK_REPAIR_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/task/repair/repair_map.h"
#include "node/core/task/repair/repair_order.h"

/* Older work yields less to clients, or a healthy node would be reported a day behind. */
#define REPAIR_YIELD_MAX_S (UINT64_C(6) * 3600)

struct core;
struct doubts;
struct reconcile;
struct scrub;
struct write_ring;

struct repair {
    bool uses_scrub;
    struct scrub *scrub;
    struct doubts *doubts;
    struct write_ring *write_ring;
    struct repair_map map;
    struct repair_order order;
    struct reconcile *reconcile; /* the range that is being compared, if `is_comparing` */
    bool is_comparing;
    bool is_in_doubt;   /* the clock was wrong when it was looked at last */
    bool is_running;    /* a question is under way */
    bool has_found;     /* rows that differ, and nobody mends yet */
    bool is_waiting;    /* until some that are being mended are */
    bool is_broken;     /* some could not be */
    bool leaves_behind; /* some could be here, but not on a replica whose disk is full */
    uint32_t mends;     /* how many answers' rows are being mended, … */
    uint32_t mending;   /* … and by how many operations, those of streaming among them */
    uint32_t in_vain;   /* reads in a row that found no difference */
    uint16_t node;      /* with which one */
    bool wraps;         /* the pass with it began within the ring */
    struct repair_stretch stretch;
    uint64_t hash_key;
    uint64_t unix_ms;
    uint64_t keys; /* made so far */
    uint64_t due_ms;
    uint64_t from_ms;     /* nothing is compared before */
    uint64_t looked;      /* bytes for which there was no pause yet */
    bool is_held_up;      /* what is due is so with nodes that are away */
    uint64_t take_ms;     /* when changes are taken next */
    uint64_t taken_batch; /* those that were taken last are in this one, or before */
    uint64_t scrub_ms;    /* when the next piece is compared for its age */
    uint32_t scrubbed;
};

int repair_init(struct repair *repair, struct memory *memory, const struct cluster *cluster);
void repair_clear(struct repair *repair, struct memory *memory);
void repair_tick(struct core *core);
uint64_t repair_next_due_ms(const struct core *core);
/* What lies behind one token, up to the other one, is to be compared now (alike: everything); a
 * task says how far that is. Of these tables (table_bit); 0: of all. */
void repair_order(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables);
/* Whatever was compared until now does not count any more: it is compared again, at once. */
void repair_anew(struct core *core);
/* 0: nothing is missing here. Tells this start with this directory from all others, and what it
 * gains from what it had lost: whom others have to fold their logs for (replica/fold_for.h). */
uint64_t repair_lost_name(const struct core *core);
/* In these pieces this node has been given all that the other one had of what it lacked. */
void repair_given(struct core *core, uint16_t node, const struct changes *pieces);
/* Whether rows may be compared and mended now; and how many bytes a second at most. */
bool repair_is_allowed(const struct core *core);
uint64_t repair_rate(const struct core *core);
/* A rebuild or a change of the ring waits for this node's comparisons. */
bool repair_is_awaited(const struct core *core);
/* Another one each time, not 0, and not to be guessed. */
uint64_t repair_hash_key(struct core *core);
/* The node can be reached again: what it is to be compared in is seen to now. */
void repair_reached(struct core *core, uint16_t node);
/* All replicas have what any of them had by then, between these tokens. Unix time; 0: not known. */
uint64_t repair_through_ms(const struct core *core, uint64_t first, uint64_t last);
/* How many pieces are still to be compared, over all nodes; and with those that cannot be reached.
 */
uint32_t repair_left(const struct core *core);
uint32_t repair_held_up(const struct core *core);

#endif
