/* In the device's file: the last commits of the task's conversation, and whom commits have removed.
 * False also, or only, where the task has failed. */
#ifndef COLUMBA_CLIENT_SECURE_TRAIL_H
#define COLUMBA_CLIENT_SECURE_TRAIL_H

#include "client/secure/device.h"

/* Keeps device->step, inside the transaction by which the group enters an epoch. */
void trail_keep(struct member_group *group);
/* Enters the staged epoch by device->step, and notes whom that removes, and that it adds. */
bool trail_merge(struct device *device, enum mls_staged_kind kind);
/* The key of the newest commit that has ended an epoch up to this one. False: none is kept. */
bool trail_key(struct device *device, uint64_t epoch, uint8_t *out_key);
/* The caller clears `out`. False: it is not kept. */
bool trail_commit(struct device *device, uint64_t epoch, struct mls_buffer *out);
/* Whether we have told the others that the nodes lack the newest one. */
bool trail_is_missed(struct device *device);
bool trail_missed_set(struct device *device, bool is_missed);
/* Whether no welcome has led to this group's epoch before. Sets device->joined_at. */
bool trail_is_new(struct device *device, const struct mls_group *joined);
/* If this mark of a setback is news, the user is told, and the devices that we saw removed are
 * barred: we let none in, and send nothing while one is in. */
bool trail_bar(struct device *device, struct slice mark);
bool trail_is_barred(struct device *device, struct slice key);
/* Fails the task if one that is barred is in the group. */
bool trail_guard(struct device *device);
/* The nodes ask for none of them any more. */
bool trail_unbar(struct device *device);
/* Before the next text the group is compared with its members. */
bool trail_outdate(struct device *device);
/* Our user wants this one in. */
bool trail_forgive(struct device *device, const char *user);

#endif
