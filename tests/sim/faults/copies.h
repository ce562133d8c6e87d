/*
 * Late copies of clients' requests. A copy is the frame of a call that has ended, with its clock.
 * It reaches any host up to a minute later, and nobody waits for its response. It stands for an
 * attempt that lay in a frozen node's socket while the client repeated the call elsewhere.
 *
 * A call that has definitely failed has no copy, because no attempt of it can be left.
 */
#ifndef COLUMBA_SIM_COPIES_H
#define COLUMBA_SIM_COPIES_H

#include "tests/sim/world.h"

#define COPIES_PERMILLE 30U

/* Takes an endpoint for each keyspace. NULL: without the extra, or in a climate without faults. */
struct copies *copies_create(struct world *world, uint32_t first_endpoint);
void copies_destroy(struct copies *copies);

struct ended_call {
    uint32_t endpoint;
    uint16_t keyspace;
    struct slice frame;
    const struct message *answer; /* NULL: none came */
};
/* Copies the call with this chance. */
void copies_offer(struct copies *copies, const struct ended_call *call, uint32_t permille);

#endif
