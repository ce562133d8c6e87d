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
#include "node/core/machine/recent_tokens.h"
#include "node/core/machine/token_spans.h"

/* Tokens of the last writes: of all coordinators together, and at most of each. */
constexpr uint32_t DOUBTS_RECENT_MAX = 8192;

struct core;
struct message;
struct partition;

struct doubts {
    bool has_unsaved;
    bool has_new; /* for this node, since the replicas last materialised their user events */
    struct token_spans spans;
    uint16_t nodes;
    /* By the coordinator's handle. This node's own entry has the writes of all coordinators, and is
     * saved (task/repair/write_ring.h). */
    struct recent_tokens recent[];
};

/* NULL: no memory. */
struct doubts *doubts_create(struct memory *memory, uint16_t nodes, uint16_t self);
void doubts_destroy(struct doubts *doubts, struct memory *memory);

void doubts_add(struct core *core, uint16_t node, uint64_t first, uint64_t last);
/* The node will not get this WRITE, FANOUT or BALLOT. NULL: it is unknown what the node misses. */
void doubts_add_missed(struct core *core, uint16_t node, const struct message *message);
/* It is unknown which replicas have a write. */
void doubts_add_partition(struct core *core, const struct partition *partition);

/* A coordinator that still runs this long after a write has settled it (recent_tokens.h). */
uint64_t doubts_settling_ms(const struct core *core);
/* The node's process is known to have run until this time. */
void doubts_settle(struct core *core, uint16_t node, uint64_t alive_ms);
/* With each request from a node, this one included. */
void doubts_record_request(struct core *core, uint16_t node, const struct message *message);
/* The node may have died before it stored the hints for its last writes. */
void doubts_add_recent(struct core *core, uint16_t node);

#endif
