/*
 * The ring's keeper: what a shell does about a ring that changes while its core runs. Pure, so that
 * the daemon and the simulator do the same.
 *
 * A core works by one version of the topology for all its life. When the nodes have agreed on a
 * newer one, each ends its core, in turn with those it shares ranges with, and makes another with
 * that, out of what is on the disk, as after a crash. Then it does its part in it
 * (ring/ring_change.h).
 *
 *     keeper_learn     a newer version is known
 *     keeper_look      now and then: what is to be done
 *         KEEPER_REST      nothing, or others have to do something first
 *         KEEPER_KEEP      `refuses` and `settled` are to be made durable; then others may be told
 *         KEEPER_TAKE_UP   it is this node's turn: the newer version is to be made durable, and the
 *                          core to be ended and made anew with it
 *         KEEPER_PROPOSE   all have done their part: the end of the change is to be proposed
 *         KEEPER_TAKE_BACK who was to join does not come back, or writes fail because of somebody
 *                          who is away, and would not if nothing changed: that the change is taken
 *                          back is to be proposed, for `given_up` or for all
 */
#ifndef COLUMBA_NODE_CORE_KEEPER_H
#define COLUMBA_NODE_CORE_KEEPER_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/core.h"
#include "ring/node_set.h"
#include "ring/ring_change.h"

/* A node that is there, but does not take its turn, holds up the next one no longer than this. */
#define KEEPER_TURN_MS 30000u
/* Who could not read what the nodes have agreed on tries again within this time, by chance: between
 * far data centres readers that go on and on make each other fail for ever. */
#define KEEPER_READ_AGAIN_MS 8000u
/* While it is not quiet it looks so often, and asks gossip for news. */
#define KEEPER_LOOK_MS 100u
/* Whom this node sees, others may see a little later: so long it has been its turn before it takes
 * it. */
#define KEEPER_QUIET_MS (3u * KEEPER_LOOK_MS)
/* A busy node delays its turn by up to this long, so that the backlog of the last one drains. */
#define KEEPER_BUSY_MS 3000u
/* One that cannot be reached for so long is not just starting again: its turn is the next one's,
 * and ranges move on without one that leaves. */
#define KEEPER_GONE_MS 10000u
/* As long as a node that joins is away no other one may fail: it is given the time that a machine
 * needs to start again, and no more. */
#define KEEPER_JOINER_MS 600000u
/* Writes may fail for as long as a node needs to start again after a crash; then the change ends.
 */
#define KEEPER_HELD_UP_MS 60000u
/* One that parts may be alone in knowing that a message is to be told, or devices to be woken: it
 * is given as long. */
#define KEEPER_PARTING_MS KEEPER_HELD_UP_MS

enum keeper_act { KEEPER_REST, KEEPER_KEEP, KEEPER_TAKE_UP, KEEPER_PROPOSE, KEEPER_TAKE_BACK };

struct keeper {
    struct core *core;
    const struct topology *topology; /* the core's */
    uint16_t self;                   /* position in it */
    /* Durable, and as others are told (struct member_view). */
    uint64_t refuses;
    uint64_t settled;
    uint64_t newest; /* version that somebody works by */
    uint64_t newer;  /* that this node knows beyond its own; 0: none */
    uint64_t learned_ms;
    /* One look says little: every commit empties the queue, however large the backlog is. */
    uint64_t busy_until_ms;
    uint64_t turn_ms; /* it is this node's turn since then; 0: it is not */
    bool is_first;    /* the others hear of it from this node */
    bool is_out;      /* this node is not part of it: it stays until nobody needs it any more */
    bool is_refusing; /* older versions; what came of them lies in `batch` or before */
    bool is_settling;
    uint64_t batch;
    uint16_t given_up; /* KEEPER_TAKE_BACK: position; TOPOLOGY_NODE_NONE: the whole change is */
    struct node_set has_no_turn; /* by position: with `newer` */
    struct node_set are_out;     /* … and those that are not part of it */
    uint64_t away_ms[NODES_MAX]; /* by position: cannot be reached since then; 0: it can */
};

/* `refuses`, `settled`: as they were made durable. */
void keeper_init(struct keeper *keeper, struct core *core, const struct topology *topology,
                 uint16_t self, uint64_t refuses, uint64_t settled);
/* Who has been away for how long goes from the keeper of one version to that of the next. Else each
 * version would wait anew for a node that has long been gone. */
struct keeper_absences {
    uint16_t count;
    struct id hosts[NODES_MAX];
    uint64_t for_ms[NODES_MAX];
};
void keeper_absences_get(const struct keeper *keeper, uint64_t now_ms,
                         struct keeper_absences *out_absences);
void keeper_absences_set(struct keeper *keeper, const struct keeper_absences *absences,
                         uint64_t now_ms);
/* Somebody works by this version. */
void keeper_heard(struct keeper *keeper, uint64_t version);
/* A version that the nodes have agreed on. */
struct keeper_news {
    const struct topology *topology; /* not kept */
    bool is_first;                   /* it was proposed here */
};
/* `views` by position, this node's own among them. */
void keeper_learn(struct keeper *keeper, const struct keeper_news *news,
                  const struct member_view *views, uint64_t now_ms);
/* Nothing is to be done: it is enough to look once a second, to note who is away. */
bool keeper_is_quiet(const struct keeper *keeper);
/* `views` are changed. */
enum keeper_act keeper_look(struct keeper *keeper, struct member_view *views, uint64_t now_ms);
/* What is to be proposed for KEEPER_PROPOSE or KEEPER_TAKE_BACK. It points into the topology. */
struct ring_change keeper_change(const struct keeper *keeper, enum keeper_act act);
/* What others see of this node. */
struct member_view keeper_view(const struct keeper *keeper);

#endif
