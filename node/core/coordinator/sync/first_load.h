/*
 * A device may load its inbox or a history before its first poll. Its events must then begin at
 * that load, or a message that arrives in between would be in neither.
 *
 * A load that names its device stores its time in the device's row, as the timestamp of an empty
 * name. The lowest timestamp wins, so the write needs no read: the first load stays, and the name
 * that a session writes replaces it. A client that could not name the device yet sends the time
 * with the first poll instead.
 *
 * The first session looks for the time after it has found the ends of the logs. A load that it
 * does not find therefore reads after those ends. Logs keep every row for log_kept_min_ms. If the
 * load is too old for that, the session begins at the ends and reports a gap.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_SYNC_FIRST_LOAD_H
#define COLUMBA_NODE_CORE_COORDINATOR_SYNC_FIRST_LOAD_H

#include "node/core/machine/op.h"

struct load_note {
    struct id user;
    struct id device;
    op_next *next;
};

/* Calls `next` once the time is durable, or at once if there is no user or device. If the write
 * fails, so does the request. */
void first_load_note(struct core *core, struct op *op, struct load_note note);
/* Whether the logs still have every event since this Unix time. */
bool first_load_is_covered(const struct core *core, uint64_t loaded_ms);

#endif
