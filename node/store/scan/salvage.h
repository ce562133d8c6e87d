/*
 * Writes a store anew from what can be read of a damaged one. What cannot is passed over and told;
 * other replicas have it, and until it is back this one counts for nothing (core/task/rebuild.h).
 */
#ifndef COLUMBA_NODE_STORE_SALVAGE_H
#define COLUMBA_NODE_STORE_SALVAGE_H

#include "node/store/engine/engine.h"

struct salvage {
    struct engine *damaged;
    struct engine *fresh; /* empty */
    void *context;
    void (*lost)(void *context, const char *text); /* a place, with file and range */
};

struct salvaged {
    uint64_t rows;
    uint64_t places; /* that were lost */
};

/* All is durable then. ERR_DISK_FULL, ERR_IO, …: `fresh` is to be thrown away. */
enum columba_error salvage_run(const struct salvage *salvage, struct salvaged *out_salvaged);

#endif
