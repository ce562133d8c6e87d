/*
 * What a session's event brings sealed for this device, and the event as the application is told of
 * it: as of a plain conversation, but that each text comes once, with its own event.
 */
#ifndef COLUMBA_CLIENT_SECURE_EVENT_H
#define COLUMBA_CLIENT_SECURE_EVENT_H

#include "client/runtime/library.h"
#include "client/secure/device.h"

struct sealed {
    task_step read;   /* message_read, deletion_read, hiding_read */
    uint8_t kind;     /* TEXT_MESSAGE … */
    const char *from; /* as the nodes say */
    struct slice body;
};

/* True: it has something to be opened. Else the event is as it can be told, without what came with
 * an event before, or what should be sealed and is not. Out of memory, the page has failed. */
bool event_sealed(struct columba_future *page, struct columba_session_event *event,
                  struct sealed *out_sealed);
/* Of one that has nothing to be opened: counts it, if it should have had. */
void event_count_refused(struct device *device, const struct columba_future *page,
                         const struct columba_session_event *event);
/* With what the task has read. False: no memory, and the page has failed. */
bool event_open(const struct device *device, struct columba_future *page,
                struct columba_session_event *event, const struct task *task);

#endif
