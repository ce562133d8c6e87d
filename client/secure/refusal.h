/* In the device's file: how much was refused of nodes and members. */
#ifndef COLUMBA_CLIENT_SECURE_REFUSAL_H
#define COLUMBA_CLIENT_SECURE_REFUSAL_H

#include "client/secure/device.h"

/* As struct columba_secure_refusals describes them. The file has these numbers. */
enum refusal {
    REFUSED_ROSTER = 0,
    REFUSED_PACKAGE = 1,
    REFUSED_COMMIT = 2,
    REFUSED_REPLAY = 3,
    REFUSED_SPLIT = 4,
    REFUSED_FORGERY = 5,
    REFUSED_WELCOME = 6,
    REFUSED_WITHHELD = 7,
    REFUSAL_KINDS
};

struct refusals {
    uint64_t counts[REFUSAL_KINDS];
    uint64_t last_s; /* 0: never */
};

/* The same `what` of the same user, device or conversation counts once. Between transactions. What
 * cannot be written is not counted, and fails nothing: it is refused all the same. */
void refusal_count(struct device *device, enum refusal kind, struct slice of, struct slice what);
/* A message of this user's; the first time the application is told, too. Needs no task. */
void refusal_tell(struct device *device, enum refusal kind, const struct id *conversation,
                  const struct id *message, struct slice user, const char *text);
/* The task's message. */
void refusal_count_message(struct device *device, enum refusal kind);
/* Or a group info, of the task's conversation. */
void refusal_count_welcome(struct device *device, struct slice bytes);
enum columba_error refusals_read(struct device *device, struct refusals *out);

#endif
