/* A device's push token. request_device_set, which registers it, is declared in table.h. */
#ifndef COLUMBA_NODE_CORE_REQUEST_DEVICE_SET_H
#define COLUMBA_NODE_CORE_REQUEST_DEVICE_SET_H

#include "node/core/core.h"

/* EVENT_UNREGISTERED: clears that registration of the token, and spares every later one. A failure
 * is not retried, because the push service reports the token again at its next notification. */
void device_token_clear(struct core *core, const struct event *event);

#endif
