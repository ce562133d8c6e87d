/* In the device's file: messages that were sent, and have not come. */
#ifndef COLUMBA_CLIENT_SECURE_WITHHELD_H
#define COLUMBA_CLIENT_SECURE_WITHHELD_H

#include "client/secure/device.h"

/* The message that the task's text names, in device->group; zero: none. */
struct id withheld_previous(struct device *device);
/* The nodes have acknowledged the task's text. */
void withheld_note_sent(struct device *device);
/* A text that fits its task, inside the transaction that opens it. */
void withheld_note_read(struct member_group *group, const struct task *task,
                        const struct mls_event *event);
/* The message need not come. */
enum columba_error withheld_settle(struct device *device, const struct id *conversation,
                                   const struct id *message);
/* When the nodes say that all has come: counts and tells what is overdue. Needs no task. */
void withheld_judge(struct device *device);

#endif
