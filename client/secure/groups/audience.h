/*
 * A message's audience is the users who were in its group when it was encrypted. Every device in
 * the group can decrypt a change, so a change is wrapped (messages/wrap.h) unless all users in the
 * group belong to the audience. Devices before 0.6 read only changes that are not wrapped.
 *
 * The key file has the epoch of each message that this device has sent or decrypted, and the epoch
 * in which each user arrived. It lacks the first for a message that came from the archive, was read
 * before a rejoin or by an older library, or is TEXTS_KEPT_S old. The message's time is then
 * compared with the arrivals that this device saw, and with the join times that the nodes report.
 */
#ifndef COLUMBA_CLIENT_SECURE_AUDIENCE_H
#define COLUMBA_CLIENT_SECURE_AUDIENCE_H

#include "client/secure/device.h"

/* Before the task's change is encrypted, in a group that has been compared with the members. */
void audience_check(struct device *device, audience_step known);

#endif
