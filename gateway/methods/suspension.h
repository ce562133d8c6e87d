/*
 * The nodes reject what is done on a suspended user's behalf. An administrator's calls are on
 * nobody's behalf, and GetIdentity reaches no node, so for these the gateway asks first.
 */
#ifndef COLUMBA_GATEWAY_SUSPENSION_H
#define COLUMBA_GATEWAY_SUSPENSION_H

#include "gateway/methods/call.h"

bool suspension_must_be_read(const struct call *call);
struct columba_future *suspension_read(const struct call *call);
/* When that read is done. False: see the call's status. */
bool suspension_check(struct call *call);

#endif
