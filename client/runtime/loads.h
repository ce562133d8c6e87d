/*
 * When this client first loaded each user's inbox or histories. A new device's events begin no
 * later than that (node/core/coordinator/sync/first_load.h). A load does not say for which device
 * it is, unless the call names one, so it counts for all of the user's sessions in this client.
 *
 * Times are those of library_now, because a client may not know the nodes' time yet.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_LOADS_H
#define COLUMBA_CLIENT_RUNTIME_LOADS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/id.h"

/* The loads of further users count for every user who is not among these. */
#define LOADS_USERS_MAX 256U

struct user_loads {
    struct id user;
    struct id opening; /* the device whose first poll is in flight; zero: none */
    uint64_t first_ms; /* 0: nothing was loaded */
};

struct loads {
    struct user_loads users[LOADS_USERS_MAX];
    uint32_t count;
    uint64_t others_first_ms;
};

struct columba_future;

/* Notes a load, and returns the device that its request names; zero: none. That is the call's
 * device, or one whose first poll has left without this load's time. A zero `user` stands for the
 * one that the call or the client's identity speaks for, if any. */
struct id call_load_device(struct columba_future *future, struct id user);
/* A device's first poll leaves. Returns the time of the user's first load; 0: there was none. */
uint64_t loads_poll_begin(struct loads *loads, const struct id *user, const struct id *device);
/* The nodes know the device now. */
void loads_poll_end(struct loads *loads, const struct id *user, const struct id *device);

#endif
