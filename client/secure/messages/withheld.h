/* In the device's file: messages that were sent, and have not come. */
#ifndef COLUMBA_CLIENT_SECURE_WITHHELD_H
#define COLUMBA_CLIENT_SECURE_WITHHELD_H

#include "client/secure/device.h"

/* Fills in the message that the task's text names, in device->group. */
void withheld_name_previous(struct device *device, struct label *label);
/* The nodes have acknowledged the task's text: by their answer, or by an echo, which is its coming
 * back with the session, and may be late. */
void withheld_note_sent(struct device *device, bool is_echo);
/* A text that fits its task, by its device's key, inside the transaction that opens it. */
void withheld_note_read(struct member_group *group, const struct task *task, struct slice sender,
                        const struct label *label);
/* Inside a transaction: the application gets its text. */
void withheld_note_given(struct device *device, const struct id *conversation,
                         const struct id *message);
/* The message need not come. */
enum columba_error withheld_settle(struct device *device, const struct id *conversation,
                                   const struct id *message);
/* When the nodes say that all has come: counts and tells what is overdue. Needs no task. */
void withheld_judge(struct device *device);

#endif
