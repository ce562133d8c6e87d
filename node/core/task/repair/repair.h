/*
 * The state of anti-entropy repair (scrub.h), and what it shares with streaming.
 */
#ifndef COLUMBA_NODE_CORE_TASK_REPAIR_H
#define COLUMBA_NODE_CORE_TASK_REPAIR_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/machine/cluster.h"
#include "node/core/task/repair/repair_order.h"

/* Older work yields less to clients, or a healthy node would be reported a day behind. */
#define REPAIR_YIELD_MAX_S (UINT64_C(6) * 3600)

struct core;
struct doubts;
struct scrub;

struct repair {
    struct scrub *scrub;
    struct doubts *doubts;
    uint64_t ring_saved; /* so many tokens of the write ring are in a batch */
    struct repair_order order;
    uint32_t mending; /* operations of repair and streaming, for which no drain waits */
    uint64_t keys;    /* made so far */
    uint64_t from_ms; /* nothing is streamed or caught up before */
};

/* After the core has its configuration and its view of the cluster. */
int repair_init(struct core *core);
void repair_clear(struct repair *repair, struct memory *memory);
/* 0: nothing is missing here. Tells this start with this directory from all others, and what it
 * gains from what it had lost: whom others have to fold their logs for (replica/fold_for.h). */
uint64_t repair_lost_name(const struct core *core);
/* Whether rows may be compared and mended now; and how many bytes a second at most. */
bool repair_is_allowed(const struct core *core);
uint64_t repair_rate(const struct core *core);
/* A rebuild or a change of the ring waits for this node's comparisons. */
bool repair_is_awaited(const struct core *core);
/* Another one each time, not 0, and not to be guessed. */
uint64_t repair_hash_key(struct core *core);
/* All replicas have what any of them had by then, between these tokens. Unix time; 0: not known. */
uint64_t repair_through_ms(const struct core *core, uint64_t first, uint64_t last);

#endif
