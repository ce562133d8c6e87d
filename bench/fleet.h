/*
 * Devices with encrypted conversations for a benchmark, each with a file of its own, all on this
 * thread. The first failure is said, and from then on nothing is waited for.
 */
#ifndef COLUMBA_BENCH_FLEET_H
#define COLUMBA_BENCH_FLEET_H

#include <columba_secure.h>

#include "tools/common/clients.h"

#define FLEET_NAME_BYTES 48u

/* Each has a client of its own, so that its CPU time can be told. */
enum fleet_side { FLEET_SENDERS, FLEET_READERS, FLEET_SIDES };

struct fleet {
    struct tool *tool;
    struct clients clients;
    char *folder; /* its random end is in all names: devices of an earlier run are lost */
    uint64_t cpu_ns[FLEET_SIDES]; /* in sends and dispatches */
    bool has_failed;
};

struct fleet_name {
    char text[FLEET_NAME_BYTES];
};

struct fleet_device {
    struct fleet *fleet;
    enum fleet_side side;
    struct columba_secure *secure;
    struct columba_future *next; /* of its session */
    uint64_t texts;              /* that it has read */
    uint64_t read_us;            /* when the last of them */
};

/* Either way fleet_clear, which removes the devices' files. */
bool fleet_init(struct fleet *fleet, struct tool *tool, const char *directory);
void fleet_clear(struct fleet *fleet);
struct fleet_name fleet_name(const struct fleet *fleet, const char *kind, size_t number);
/* Lets all devices do what they have to. */
void fleet_turn(struct fleet *fleet, int timeout_ms);
/* True: it is done, well or not. */
bool fleet_settle(struct fleet *fleet, struct columba_future *future);
/* True: it is done, and all is well. */
bool fleet_wait(struct fleet *fleet, struct columba_future *future, const char *doing);
/* The same, and it is destroyed. */
void fleet_finish(struct fleet *fleet, struct columba_future *future, const char *doing);
/* Of the users of this kind with the numbers below `count`; the first one makes it. */
void fleet_conversation(struct fleet *fleet, const char *name, const char *kind, size_t count);

/* Others can add it afterwards. */
void fleet_open(struct fleet *fleet, struct fleet_device *device, enum fleet_side side,
                const char *user, const char *name);
void fleet_close(struct fleet_device *device);
/* It reads all that has come so far. Not one that listens. */
void fleet_catch_up(struct fleet_device *device);
/* It reads all that comes from now on. */
void fleet_listen(struct fleet_device *device);
/* Until it has read so many in all. */
void fleet_await(struct fleet_device *device, uint64_t texts);
/* 256 bytes, until the nodes have them. */
void fleet_send(struct fleet_device *device, const char *conversation);
/* The same, and the caller waits. */
struct columba_future *fleet_send_begin(struct fleet_device *device, const char *conversation);

#endif
