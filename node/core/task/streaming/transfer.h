/*
 * One chunk of rows (node/store/scan/chunk.h) on its way to this node, which lacks it
 * (streaming.h).
 *
 *   asked of the source --> vouched for by the other givers --> written here
 *                                                              --> disputes settled --> over
 *
 * Only the source sends rows. Every other giver that can be reached sums the same keys up, in parts
 * of a few rows, and a part is taken if all of them have just that. So it is what a read of all
 * replicas would have written here: of two bodies under one id this node takes no side that those
 * who can be asked do not all take. What is taken is written as a read's repairs are, a fragment
 * for each partition, but for parts that are here already. Parts in which the givers differ are
 * read from all (dispute.h).
 */
#ifndef COLUMBA_NODE_CORE_TASK_TRANSFER_H
#define COLUMBA_NODE_CORE_TASK_TRANSFER_H

#include "node/core/machine/op.h"
#include "node/core/task/streaming/spans.h"
#include "node/store/scan/chunk.h"

/* Many chunks may be on the network, but only a few are written at once: each takes the core's
 * time, and may take an operation for each of its partitions. */
struct transfers {
    struct list vouched; /* they wait to be written */
    uint32_t writing;
    uint32_t disputes;
};

struct transferred {
    struct span *span;
    bool is_whole; /* this node has durably all that the givers had there when they were asked */
    const struct replica_set *replicas;
    uint16_t givers;   /* bitmap over their positions */
    bool has_failed;   /* somebody refused, was silent, or said what cannot be */
    uint32_t delay_ms; /* the longest of its responses, from queueing_delay_ms */
    uint32_t rows;     /* of the chunk … */
    uint32_t had;      /* … of them, those that were here already */
};

struct transfer_order {
    struct span *span;  /* only handed back */
    struct slice begin; /* keys of one range; copied */
    struct slice end;
    const struct replica_set *replicas;
    uint16_t givers; /* bitmap over their positions: who can be asked … */
    uint8_t source;  /* … and the one of them who sends the rows */
    uint64_t hash_key;
    uint64_t lost; /* as in a comparison */
    /* The source has sent the keys before `end`. At most once, before `over`. */
    void (*came)(struct core *core, struct span *span, const struct chunk *chunk, struct slice end);
    void (*over)(struct core *core, const struct transferred *transferred);
};

/* False: no room now, and neither is called. */
bool transfer_begin(struct core *core, const struct transfer_order *order);
bool transfers_can_write(const struct transfers *transfers);
/* Writes the chunks whose turn has come. */
void transfers_write(struct core *core);

#endif
