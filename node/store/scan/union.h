/*
 * Several stores read as one: every row that one of them holds, in the order of keys, merged of
 * what all of them hold. That is how replicas' backups become the data of a cluster of any size.
 */
#ifndef COLUMBA_NODE_STORE_UNION_H
#define COLUMBA_NODE_STORE_UNION_H

#include "base/memory.h"
#include "node/store/engine/engine.h"

struct union_scan {
    struct engine *const *engines;
    size_t count;
    struct slice begin; /* of the rows space, as a scan's */
    struct slice end;
    engine_visit visit; /* the views are valid until it returns */
    void *context;
};

/* ERR_CORRUPT: a row cannot be read, or is none; ERR_NO_MEMORY, … */
enum columba_error union_run(struct memory *memory, const struct union_scan *scan);

#endif
