#include "client/runtime/device_name.h"

#include <sodium.h>
#include <string.h>

#include "client/include/columba_gateway.h"

#define PREFIX "device-"
#define RANDOM_BYTES 6U

const char *device_name_of(const struct columba_client *client, const char *given)
{
    const char *claimed = columba_client_device(client);
    return given != NULL || claimed[0] == '\0' ? given : claimed;
}

char *device_name_create(void)
{
    uint8_t random[RANDOM_BYTES];
    char name[sizeof(PREFIX) + 2 * sizeof(random)] = PREFIX;
    randombytes_buf(random, sizeof(random));
    sodium_bin2hex(name + strlen(PREFIX), 2 * sizeof(random) + 1, random, sizeof(random));
    return strdup(name);
}
