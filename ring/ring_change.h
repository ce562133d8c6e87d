/*
 * Changes of a ring that is in use. Pure: from the topology in force to the next one, or a sentence
 * that says why not.
 *
 *              JOIN                    FINISH
 *   stable ───────────▶ changing ─────────────────▶ stable
 *              LEAVE        │          ABORT   ▲
 *              MOVE         └──────────────────┘
 *              ALTER
 *
 * Whoever leaves, or does not join after all, stays for one version more, without a range, and ends
 * what it had begun.
 *
 * REPLACE is one version: who is gone for good has left, and a new one has its tokens. No range has
 * a replica more for it, so as many answer as did before; the new one lacks everything, and counts
 * when it has been rebuilt (node/core/task/streaming/rebuild.h).
 *
 * While it changes, ranges that move have their replicas from before and from afterwards
 * (moving.h). Of three versions in a row the first and the last may have no replicas in common, so
 * nobody may still use the first when the last begins: steps_next says when that is so.
 *
 * One change at a time in the whole cluster; but in one change several nodes may join, leave and
 * move, whichever ranges they share (ring_change_gather). Nothing is added to a change that has
 * begun, nor taken from it: an ABORT that names some takes back all of it, and the FINISH after
 * that begins it again for the others.
 *
 * A keyspace comes, changes and goes in one version, in which no range moves; but to give it other
 * factors is an ALTER, as for the cluster, whose factors are the default keyspace's.
 */
#ifndef COLUMBA_RING_RING_CHANGE_H
#define COLUMBA_RING_RING_CHANGE_H

#include "base/arena.h"
#include "ring/node_set.h"
#include "ring/topology.h"

#define RING_DOWN_ADVICE                                                                           \
    "start it again. If it is permanently lost, replace it with a new node, or remove all lost "   \
    "nodes (`removenode`)"

enum ring_change_kind {
    RING_JOIN,
    RING_LEAVE,
    RING_REPLACE,
    RING_MOVE,
    RING_ALTER,
    RING_FINISH,
    RING_ABORT,
    RING_KEYSPACE_CREATE, /* keyspaces.h */
    RING_KEYSPACE_ALTER,
    RING_KEYSPACE_DROP,
};

struct ring_change {
    enum ring_change_kind kind;
    /* MOVE: who; LEAVE, REPLACE: who leaves; ABORT: whose part, empty: all; KEYSPACE_…: which */
    struct slice name;
    const struct slice *others; /* LEAVE, ABORT: … and who else, at once */
    uint32_t other_count;
    bool are_gone;     /* LEAVE: for good, so that nobody gets from them what only they had … */
    bool accepts_loss; /* … which is known; of a REPLACE too */
    /* REPLACE, by position: others that have lost their data, and are not whole again. */
    uint8_t lacking[NODES_MAX / 8];
    struct node_set down; /* by position: the change is UNAVAILABLE if it affects one of them */
    const struct topology_node_spec *node; /* JOIN, REPLACE: who comes; only how many tokens */
    uint32_t token_count; /* MOVE: so many, and of all data a share that goes by them */
    uint64_t seed;        /* JOIN, MOVE: of the choice of its tokens */
    const struct topology_factor_spec
        *factors; /* ALTER, KEYSPACE_…: where none is named it stays, or is 0 in a new one */
    uint32_t factor_count;
    enum consistency read; /* ALTER, KEYSPACE_…: its defaults; 0: as it was */
    enum consistency write;
    bool sets_retention; /* KEYSPACE_…: of what is sent there … */
    uint32_t retention_s;
    bool is_restored;    /* KEYSPACE_CREATE: so the ring may have forgotten a drop */
    uint64_t created_ms; /* KEYSPACE_CREATE: the Unix time now; 0: it cannot be stored yet */
    uint64_t
        reclaimed_ms; /* KEYSPACE_ALTER: the Unix time now, if its name's reuse has no end yet */
};

/* The next version. What it consists of lies in the arena and in `now`. ERR_INVALID, or
 * ERR_UNAVAILABLE while another change is under way: out_problem says why not. */
enum columba_error ring_change_make(const struct topology *now, const struct ring_change *change,
                                    struct memory *memory, struct arena *arena,
                                    struct topology_spec *out_spec,
                                    struct topology_problem *out_problem);

/* So many are gathered: the tokens of each are chosen beside those of all before it, in one go. */
#define RING_WISHES_MAX 16u

/* A change that somebody wants, and what came of it, as from ring_change_make. */
struct ring_wish {
    struct ring_change change;
    enum columba_error error;
    struct topology_problem problem;
};

/* Whether it can begin with others in one version. Those that are gone for good are taken out by
 * themselves: what is lost with them is judged of a ring at rest. */
bool ring_change_goes_along(const struct ring_change *change);
/* The next version, in which as many of them begin as can, the earlier ones first. One that cannot
 * go along with those has ERR_UNAVAILABLE, and a sentence that names one. Where there are several,
 * all are of those that go along. False: none begins. */
bool ring_change_gather(const struct topology *now, struct ring_wish *wishes, uint32_t count,
                        struct memory *memory, struct arena *arena, struct topology_spec *out_spec);

/* What a node says of itself, and whether it can be reached. */
struct member_view {
    bool is_there;
    uint64_t version; /* of the topology that it works by */
    uint64_t refuses; /* it takes nothing from whoever knows only versions below this one */
    uint64_t settled; /* with this version it has done its part: steps_next */
};

enum member_step {
    STEP_NONE,   /* others have to do something first */
    STEP_REFUSE, /* everybody has this version: from now on older ones are refused */
    STEP_SETTLE, /* everybody does. Changing: fetch what is gained, hand over what others miss;
                    else: drop what was lost; whoever parts: have every message told */
    STEP_FINISH, /* everybody has: the next version may begin, and this node is to propose it */
};

/* What the node has to do now. `views` by the topology's index. Who is not there is waited for
 * if the change affects it (node_set.h), but for one that leaves, if it is the only one, and those
 * that are gone for good. */
enum member_step steps_next(const struct topology *topology, uint16_t self,
                            const struct member_view *views);
/* The first node that has to do something, or to be there, before another one may join, and what;
 * TOPOLOGY_NODE_NONE: none has. */
uint16_t steps_awaited(const struct topology *topology, const struct member_view *views,
                       enum member_step *out_step);
/* The first one that stays and is there proposes: two would only be in each other's way. */
bool steps_is_driver(const struct topology *topology, uint16_t self,
                     const struct member_view *views);
/* One after the other begins to work by a newer version, so that the rest is there. */
bool steps_is_turn(const struct topology *topology, uint16_t self, const struct member_view *views,
                   uint64_t version);

#endif
