/*
 * Keeps a late copy of a write from undoing a later call.
 *
 * A client gives every attempt of a call the same time, in a header. The nodes reject a write that
 * would undo something newer, and the error names the time to use. A client that still waits
 * repeats the call with that time. Nobody waits for a late copy, so it has no effect.
 *
 * A call without the header takes its time when it starts, so it must start while its client waits.
 */
#ifndef COLUMBA_GATEWAY_CALL_TIME_H
#define COLUMBA_GATEWAY_CALL_TIME_H

#include "gateway/methods/call.h"

#define CALL_TIME_HEADER "Columba-Call-Time"
#define CALL_TIME_NEXT_HEADER "Columba-Next-Call-Time"

/* Puts the header's time into the call's options, if its method uses one. False: see the status. */
bool call_time_read(struct call *call);
/* False: the call could be a late copy, and must not start. See the status. */
bool call_time_may_start(struct call *call);
/* After TOO_LATE, makes the status name the time to use. */
void call_time_explain(struct call *call, const struct columba_error_info *error);

#endif
