/* What a load of an inbox or a history tells the nodes about its device (runtime/loads.h). */
#ifndef COLUMBA_CLIENT_CALLS_FIRST_LOAD_H
#define COLUMBA_CLIENT_CALLS_FIRST_LOAD_H

#include "base/id.h"

struct columba_future;

/* Notes the load, and returns the device that its request names; zero: none. A zero `user` stands
 * for the one that the call or the client's identity speaks for, if any. */
struct id call_load_device(struct columba_future *future, struct id user);

#endif
