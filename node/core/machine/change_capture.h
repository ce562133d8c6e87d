/*
 * Appends to the change log (node/store/engine/change_log.h). Every row is merged through
 * batch_write, whether it comes from a client, a hint, a repair or streaming, so its entry is
 * durable in the same commit.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_CHANGE_CAPTURE_H
#define COLUMBA_NODE_CORE_MACHINE_CHANGE_CAPTURE_H

#include "node/core/core.h"

struct change_capture {
    uint64_t next;    /* sequence */
    uint64_t floor;   /* positions below it have expired */
    uint64_t trimmed; /* no entry is left below it */
    uint64_t trim_due_ms;
    bool is_trimming;
};

void change_capture_init(struct change_capture *capture, const struct core_config *config);
/* False: no memory, and the row must not be written. */
bool change_capture_add(struct core *core, struct slice row_key, struct slice row, bool is_import);

#endif
