/* The keys and the store of `columba chat`, for the commands that work on them. */
#ifndef COLUMBA_TOOLS_COLUMBA_ENCRYPTION_CHAT_DEVICE_H
#define COLUMBA_TOOLS_COLUMBA_ENCRYPTION_CHAT_DEVICE_H

#include "tools/columba/encryption/secure_device.h"

struct chat_device {
    char *name; /* these two are options */
    char *path;
    struct columba_secure *secure;
    struct columba_store *store;
};

#define CHAT_DEVICE_OPTIONS(device)                                                                \
    {"device",        'd', POPT_ARG_STRING,                                                        \
     &(device)->name, 0,   "device name (default: the one that chat uses)",                        \
     "DEVICE"},                                                                                    \
    {                                                                                              \
        "store", 0, POPT_ARG_STRING, &(device)->path, 0,                                           \
            "device store (default: in your data folder)", "FILE"                                  \
    }

/* False, in both: said. */
bool chat_device_open(struct tool *tool, struct chat_device *device, const char *user);
bool chat_device_catch_up(struct tool *tool, const struct chat_device *device);
void chat_device_close(struct chat_device *device);

#endif
