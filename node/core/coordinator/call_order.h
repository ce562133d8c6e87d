/*
 * The order of calls that overwrite: the ORDERED requests of proto/request.h.
 *
 * A copy of a call may arrive at any time, also after the client has repeated it elsewhere and has
 * then asked for the opposite. So a request carries the hybrid time of its call, and:
 *
 *   1. It is rejected if it would change something that was written at or after that time.
 *   2. What it writes is stamped no lower than that time.
 *
 * The rejection names a time that will do. If the client still waits, then what overtook the call
 * was not its own later call, but another client's or one from a faster clock, and it asks again.
 * So an acknowledged call wins over all that was acknowledged before, whatever the clocks say. A
 * copy has nobody who waits for it.
 *
 * A coordinator can also stall between its read and its write. Cells therefore get the call's own
 * time where they can, and lose the merge. Acts and conditional writes are judged again anyway.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CALL_ORDER_H
#define COLUMBA_NODE_CORE_COORDINATOR_CALL_ORDER_H

#include "node/core/machine/op.h"
#include "node/store/row/row.h"

#define CALL_OVERTAKEN_TEXT                                                                        \
    "what this call would change was changed after the call was made, so nothing was written: "    \
    "make a new call"

struct call_time {
    uint64_t stamp; /* 0: unknown or implausible, so nothing overtakes the call */
};

struct call_time call_time_of(const struct core *core, const struct event *event);
/* The client has probably asked another node by now. */
bool call_is_held_up(const struct core *core, const struct call_time *call);

/* `replaced`: the newest timestamp of what the call would change. False: the call is overtaken, and
 * op->status says so. */
bool call_order_check(struct core *core, struct op *op, const struct call_time *call,
                      uint64_t replaced);
/* That timestamp, for the last-write-wins cells of `written` in `stored`. */
uint64_t call_order_replaced(enum table table, struct slice stored, struct slice written);

/* Checks the call against the row that was read, and gives the cells their timestamps. */
bool call_order_stamp_cells(struct core *core, struct op *op, const struct call_time *call,
                            struct slice stored, struct cell *cells, unsigned count);
/* A timestamp above `floor`, which keeps the order of calls that are all below it. */
uint64_t call_order_stamp_above(struct core *core, const struct call_time *call, uint64_t floor);

#endif
