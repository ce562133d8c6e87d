/*
 * The devices of a live replay (live_import.h): one for each user of a chat log, who listens as an
 * application would, some of them not all the time, and keeps what it was told.
 *
 * Every tenth goes away in the middle and comes back: with a word to the nodes or without one, with
 * the cursor of its last page or with none.
 */
#ifndef COLUMBA_CLIENT_TOOLS_LIVE_DEVICES_H
#define COLUMBA_CLIENT_TOOLS_LIVE_DEVICES_H

#include <stdint.h>

#include "tools/common/clients.h"

/* A message that came. */
struct live_told {
    struct columba_id message;
    uint32_t session; /* in which of the device's sessions, counted */
};

struct live_device {
    struct live_devices *devices;
    const char *user;
    struct columba_session *session; /* NULL: it is away */
    struct columba_future *asking;   /* NULL: nothing */
    uint32_t session_count;
    bool is_complete;
    bool is_lost; /* its session was ended by the nodes, or there was no memory */
    void *cursor;
    size_t cursor_bytes;
    struct live_told *told;
    size_t told_count;
    size_t told_capacity;
    size_t expected;
};

/* The device was told of a message: what the user does then. */
typedef void (*live_told_of)(void *context, struct live_device *device,
                             const struct columba_session_event *event);

struct live_devices {
    struct tool *tool;
    struct clients clients;
    char name[24]; /* of each user's device; another one in each replay, which unlinks it */
    struct live_device *all;
    size_t count;
    size_t users_each; /* one of so many has a device, from the first on */
    uint64_t events;
    uint64_t departures;
    live_told_of told_of;
    void *context;
};

/* A device for each user, or for `devices_max` of them unless that is 0, none of which listens yet.
 * False: said. Either way live_devices_close. */
bool live_devices_open(struct live_devices *devices, struct tool *tool, const char *const *users,
                       size_t user_count, size_t devices_max);
/* All listen, and are complete. False: said. */
bool live_devices_begin(struct live_devices *devices);
/* `done` of `total` messages were sent: who goes now, and who is back. */
void live_devices_come_and_go(struct live_devices *devices, uint64_t done, uint64_t total);
/* Waits for something, and lets everybody do what there is; asks again where a page failed. */
void live_devices_turn(struct live_devices *devices, int timeout_ms);
/* Sorts what each was told, by message. */
void live_devices_sort(struct live_devices *devices);
/* Nobody listens any more. */
void live_devices_leave(struct live_devices *devices);
void live_devices_close(struct live_devices *devices);

#endif
