/*
 * Presence from sessions. The row of an idle device is up to an hour old, so the user's replicas
 * are asked when their sessions last heard from the device.
 *
 * A replica that is silent, or has just failed or started, may have had the session. The device
 * then counts as online for DEVICE_AWAY_MS, in which it can open a session elsewhere.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_PRESENCE_H
#define COLUMBA_NODE_CORE_COORDINATOR_PRESENCE_H

#include "node/core/coordinator/sync/device_row.h"
#include "node/core/machine/op.h"

struct presence {
    struct message_device *devices;
    uint32_t count;
    bool is_stale[PAGE_MAX_ROWS]; /* by device: a session may know more than its row */
    uint32_t stale_count;
    uint32_t awaited;
    bool is_uncertain; /* a session may be lost or out of reach */
    op_next *done;
};

/* Appends a device as its row shows it, without its name. `devices` must have room. */
struct message_device *presence_add(const struct core *core, struct presence *presence,
                                    const struct device_row *row);
/* Updates the stale devices, and cannot fail. op->request begins with a struct presence. */
void presence_refresh(struct core *core, struct op *op, const struct id *user, op_next *done);

#endif
