/*
 * The ring of a run in which nodes join and leave: every host works by a version of its own, kept
 * on its disk, and does what the daemon does, by the same keeper (node/core/keeper.h). One host is
 * not there at first, joins in bad weather, and another one leaves in the next; in between there
 * are other replication factors in some runs. Whoever takes a version up falls for that, as by a
 * kill. In other seeds the newcomer takes the place of one that dies for good. In yet
 * others several join at once, and several leave (ring_wishes.h); those fall all at the same time,
 * and changes are taken back, as a whole or in part.
 *
 * In all other runs there are no rings, and every host works by the world's topology, which is also
 * who they all are here: a host's index is its place there.
 */
#ifndef COLUMBA_SIM_RINGS_H
#define COLUMBA_SIM_RINGS_H

#include "node/core/keeper.h"
#include "proto/message.h"
#include "ring/placement.h"
#include "tests/sim/world.h"

struct rings;

/* Of a host's process. */
struct host_ring {
    const struct topology *topology;
    struct keeper keeper;
    /* What it asks of the register that says who is in the ring. */
    enum { RING_IDLE, RING_READING, RING_READ, RING_CHANGING, RING_CHANGED } asking;
    uint64_t asked_us;
    uint64_t again_us; /* it is not read unasked before this */
    struct ring_wish wishes[RING_WISHES_MAX];
    uint32_t wish_count; /* 0: it only reads */
    bool must_read;      /* whoever proposed something may have fallen before anybody heard of it */
    bool is_refused;     /* the register was not to be had, or somebody came first */
    uint64_t revision;
    uint64_t found; /* version */
};

struct rings *rings_create(struct world *world);
void rings_destroy(struct rings *rings);
/* Whoever is not there joins; … one leaves, or several. It is over when they are at rest. */
void rings_join(struct world *world);
void rings_leave(struct world *world);
/* A new node joins under the name of one that has left, whose disk turns up first. False: none has
 * left. */
bool rings_rejoin(struct world *world);
/* One dies for good, and the host that is not there takes its place. */
void rings_replace(struct world *world);
/* In some runs there are to be more replicas, or fewer, or one host is to have more, or less. */
bool rings_alter(struct world *world);
/* The hosts have agreed on the end of what was wanted. Some may not have applied it yet. */
bool rings_have_changed(const struct world *world);
bool rings_are_at_rest(const struct world *world);
struct ring_counts rings_count(const struct world *world);
/* Who waits for whom. */
void rings_report(struct world *world);

/* What the host's next process works by. */
const struct topology *rings_begin(struct host *host, struct core_config *config);
void rings_started(struct host *host);
/* NULL where there are no rings. */
const struct topology *rings_of(const struct host *host);
/* Whether the node is part of what the host works by. */
bool rings_knows(const struct host *host, uint16_t node);
/* Another host has greeted. False: it is not one that this one counts. */
bool rings_greeted(struct host *host, uint16_t node, uint64_t version);
/* … and back. */
bool rings_welcomed(struct host *host, uint16_t node, uint64_t version);
/* The core's answer to a question of the host itself. */
void rings_answered(struct host *host, const struct message *message);

/* Who holds the token by the newest version: hosts by index. */
struct replica_set rings_replicas(const struct world *world, uint64_t token);
/* … and by this one, where there are rings. */
struct replica_set rings_replicas_by(const struct world *world, uint64_t number, uint64_t token);

#endif
