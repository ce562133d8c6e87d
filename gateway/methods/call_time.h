/*
 * Keeps a late copy of a write from undoing a later call.
 *
 * A client gives every attempt of a call the same time, in a header. The nodes reject a write that
 * would undo something newer, and the error names the time to use. A client that still waits
 * repeats the call with that time. Nobody waits for a late copy, so it has no effect.
 *
 * A call without the header has the time at which it reached this host, however long the gateway or
 * its way to the nodes is stalled. That time is too coarse to order calls in quick succession, and
 * no client gives up within a second. So if a call starts promptly, the library may choose and
 * raise its time during that second:
 *
 * - REPEAT_CALL_TIME starts with the fixed time, and again without it after an early TOO_LATE.
 * - REPEAT_STAMP starts without it, and again with it if a second does not suffice.
 */
#ifndef COLUMBA_GATEWAY_CALL_TIME_H
#define COLUMBA_GATEWAY_CALL_TIME_H

#include "gateway/methods/call.h"

#define CALL_TIME_HEADER "Columba-Call-Time"
#define CALL_TIME_NEXT_HEADER "Columba-Next-Call-Time"

/* Puts the header's time into the call's options, if its method uses one. False: see the status. */
bool call_time_read(struct call *call);
/* Gives a write without the header its time. False: it must not start; see the status. */
bool call_time_start(struct call *call, const ProtobufCMessage *input);
/* For a write whose time would tell a retry from a new call, which only the header's can. */
void call_time_forget_arrival(struct call *call);
/* For a write that must not run twice. Call it before you pass the options to the library. */
void call_time_forbid_restart(struct call *call);
/* True: the call must start again from `restart.input`, with the options that this has set. */
bool call_time_restarts(struct call *call, const struct columba_error_info *error);
/* After TOO_LATE, makes the status name the time to use. */
void call_time_explain(struct call *call, const struct columba_error_info *error);

#endif
