/*
 * Who may sign the deletion of another user's message. Roles are only the nodes' word, and the
 * nodes check the role when they accept the deletion. Devices check that the signer is no outsider,
 * whose signature the nodes could use to make them forget messages.
 *
 * The signer is in the group, or has added a *tag* to the signature: a MAC of its key under the
 * message's secret (wrap.h). Only a reader of the message can make that, and anybody who has the
 * message can check it, however the group has changed since.
 *
 * A tombstone does not name the signer. So once the nodes have accepted the deletion, the signer
 * adds a row to the table "mls moderators", partition CONVERSATION: [message 16][user 16], with the
 * column "by". Readers also try today's admins, because the row may be late, any member can change
 * it, and libraries before 0.7 write none.
 */
#ifndef COLUMBA_CLIENT_SECURE_MODERATORS_H
#define COLUMBA_CLIENT_SECURE_MODERATORS_H

#include "client/secure/device.h"

#define MODERATOR_TAG_BYTES ((size_t)32)

/* All are about the task's message. False: the device lacks its secret, or the task has failed. */
bool moderator_tag_make(struct device *device, struct slice key, uint8_t *out_tag);
/* After one of the last two. False too if the task has failed. */
bool moderator_is_insider(struct device *device, const char *user, struct slice key,
                          struct slice tag);
/* Names this device's user as a signer. */
void moderator_announce(struct device *device, answer_step announced);
/* Fills device->moderators with those who are named so. It is empty unless the task's `told_name`
 * is a group's. */
void moderators_find(struct device *device, task_step listed);
/* The same with today's admins who have a device in the group. It is empty without a group, and if
 * this user may no longer read the members. */
void moderators_list(struct device *device, task_step listed);

#endif
