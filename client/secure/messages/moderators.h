/*
 * Who may sign the deletion of another user's message: an admin or owner with a device in the
 * group. Roles are only the nodes' word. The group is not, so the nodes cannot use an outsider's
 * signature to make devices forget messages.
 */
#ifndef COLUMBA_CLIENT_SECURE_MODERATORS_H
#define COLUMBA_CLIENT_SECURE_MODERATORS_H

#include "client/secure/device.h"

/* Fills device->moderators for the task's `told_name`. It is empty without a group, and if this
 * user may no longer read the members. */
void moderators_list(struct device *device, task_step listed);

#endif
