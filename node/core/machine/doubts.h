/*
 * A *doubt* names tokens whose replicas may differ although no hint will bring them together, and
 * the replica that is to compare them (task/repair/scrub.h).
 *
 * A coordinator raises one when it cannot store a hint. If the coordinator itself is lost, its
 * replicas doubt the last partitions that it wrote. Doubts only hasten convergence: the scrub finds
 * what a lost doubt would have, and purging relies on the scrub alone.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_DOUBTS_H
#define COLUMBA_NODE_CORE_MACHINE_DOUBTS_H

#include "base/memory.h"
#include "node/core/machine/token_spans.h"

/* A coordinator sends a write to all replicas at once, so only its last ones can be uneven. This
 * also bounds what its crash costs each peer. */
#define DOUBTS_RECENT_WRITES 1024U

struct core;
struct message;
struct partition;

struct recent_writes {
    uint64_t count;
    uint64_t last_ms;
    uint64_t tokens[DOUBTS_RECENT_WRITES]; /* a ring */
};

struct doubts {
    bool has_unsaved;
    bool has_new; /* for this node, since the replicas last materialised their user events */
    struct token_spans spans;
    struct recent_writes recent[]; /* by the coordinator's handle */
};

/* One block, for memory_release. NULL: no memory. */
struct doubts *doubts_create(struct memory *memory, uint16_t nodes);

void doubts_add(struct core *core, uint16_t node, uint64_t first, uint64_t last);
/* The node will not get this WRITE, FANOUT or BALLOT. NULL: it is unknown what the node misses. */
void doubts_add_missed(struct core *core, uint16_t node, const struct message *message);
/* It is unknown which replicas have a write. */
void doubts_add_partition(struct core *core, const struct partition *partition);

/* With each request from another node. */
void doubts_record_request(struct core *core, uint16_t node, const struct message *message);
/* The node may have died before it stored the hints for its last writes. */
void doubts_add_recent(struct core *core, uint16_t node);

#endif
