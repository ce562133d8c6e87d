/*
 * What all requests about rows of an application's have in common.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_WIDE_H
#define COLUMBA_NODE_CORE_REQUEST_WIDE_H

#include "node/core/core.h"

/* True: the request was refused, for its stamp lies in the future, or so far back that what was
 * removed since may be forgotten. */
bool wide_stamp_refuse(struct core *core, const struct event *event, uint64_t stamp);
/* What a deletion may use of a full disk. A user must not exhaust what an operator needs. */
static inline enum disk_reserve wide_removal_reserve(const struct event *event)
{
    return id_is_zero(&event->request.user) ? RESERVE_FOR_REMOVAL : RESERVE_FOR_READS;
}

/* A WIDE_READ at SERIAL whose range and names are valid (wide_change.c). */
void wide_read_serial(struct core *core, const struct event *event);

#endif
