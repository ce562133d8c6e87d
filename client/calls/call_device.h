#ifndef COLUMBA_CLIENT_CALLS_CALL_DEVICE_H
#define COLUMBA_CLIENT_CALLS_CALL_DEVICE_H

#include "client/include/columba.h"

/* Fails with UNLINKED if the nodes bar this device's name. It opens no session. */
struct columba_future *call_device_check(struct columba_client *client, const char *user,
                                         const char *device);

#endif
