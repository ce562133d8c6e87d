/*
 * A handset: all of libcolumba, with its futures, sessions, keys and store, on the virtual network.
 * This file is linked in the place of the library's sockets and clocks, and gives libsodium the
 * seed's chance, so the library runs as it is and one seed is one run.
 */
#ifndef COLUMBA_SIM_HANDSET_H
#define COLUMBA_SIM_HANDSET_H

#include "client/runtime/library.h"
#include "tests/sim/world.h"

#define HANDSET_CONNECTIONS_MAX 64u

struct handset {
    struct world *world;
    uint32_t endpoint;
    struct columba_client *client; /* NULL: no program runs */
    /* What is about to leave. False: it does not. */
    bool (*leaves)(struct handset *handset, uint64_t request_id, const struct message *request);
    /* What has come, to be altered; what it then points to is in `arena`. */
    void (*comes)(struct handset *handset, uint64_t request_id, struct message *answer);
    void (*logs)(struct handset *handset, const char *text);
    struct arena arena;
    uint64_t turn_at_us;
    uint64_t connections[HANDSET_CONNECTIONS_MAX]; /* the network's names; 0: none */
};

/* Once in a run, before any handset. */
void handsets_begin(struct world *world);
void handset_init(struct handset *handset, struct world *world, uint32_t endpoint);
void handset_start(struct handset *handset);
/* What is under way is never answered. */
void handset_stop(struct handset *handset);
/* To be called when the library was: what that has begun goes on. */
void handset_wake(struct handset *handset);

#endif
