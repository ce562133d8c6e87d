/*
 * Several clients that one loop serves. A connection takes no more than some hundred requests at
 * once, and a device that listens always has one under way: thousands of them need clients of
 * their own.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CLIENTS_H
#define COLUMBA_CLIENT_TOOLS_CLIENTS_H

#include <stdbool.h>
#include <stddef.h>

#include "cli/tool.h"

/* Devices that listen on one client, however few nodes they are on. */
#define CLIENTS_DEVICES_EACH 250u

struct clients {
    struct columba_client **each;
    size_t count;
    int fd; /* readable when one of them has something to do */
};

/* False: said. Either way clients_close. */
bool clients_open(struct clients *clients, struct tool *tool, size_t count);
/* The client of the device of this number. */
struct columba_client *clients_of_device(const struct clients *clients, size_t device);
/* Waits until one of them has something to do, and lets all do what they have. */
void clients_dispatch(struct clients *clients, int timeout_ms);
void clients_close(struct clients *clients);

#endif
