/* What holds back an overloaded node, other than its disk: compaction or the core thread. Both are
 * averaged over about a quarter of a minute, so that a burst is no finding. A write stop shows at
 * once. */
#ifndef COLUMBA_NODE_SHELL_STRAIN_H
#define COLUMBA_NODE_SHELL_STRAIN_H

#include <stdint.h>

struct node;

struct strain {
    double write_pressure; /* 0 to 1 (node/store/engine/write_pressure.h) */
    double core_load;      /* the share of one CPU that the core thread uses */
    double core_wait;      /* the share of its time in which it waits for a CPU */
    uint64_t sampled_ns;
    uint64_t cpu_ns;
    uint64_t wait_ns;
};

/* Once a second, on the core thread. */
void strain_tick(struct strain *strain, const struct node *node);

#endif
