/* The name of a device that the application has not named. */
#ifndef COLUMBA_CLIENT_RUNTIME_DEVICE_NAME_H
#define COLUMBA_CLIENT_RUNTIME_DEVICE_NAME_H

#include "client/include/columba.h"

/* `given` if it is not NULL, or else the name in the client's login. NULL: neither names one. */
const char *device_name_of(const struct columba_client *client, const char *given);
/* A name that no other installation has. The caller frees it; NULL: no memory. */
char *device_name_create(void);

#endif
