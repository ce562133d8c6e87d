/*
 * In the device's file: devices in the task's group that no member is known to have checked.
 *
 * Anybody can make an external commit, with any name and key, also with the stolen key of a device
 * that was unlinked. A cached device list may still have that key, and readers accept texts from
 * keys that a list once had. An unvouched key therefore counts only if its user's list was read
 * after the key entered, and had it when the text was written (known.c). The mark goes when this
 * device has compared the group with the lists, and found the key in order.
 *
 * False: the task has failed.
 */
#ifndef COLUMBA_CLIENT_SECURE_UNVOUCHED_H
#define COLUMBA_CLIENT_SECURE_UNVOUCHED_H

#include "client/secure/device.h"

/* Inside a transaction. Marks the keys that the staged commit of another device brings, if that
 * comes from outside or is unvouched itself, and reports new users in a notice. True: there were
 * some. */
bool unvouched_mark_staged(struct device *device);
/* Before this device takes `group` for its own: marks all others in it. After a welcome, only if
 * the conversation has marks, as an unvouched device may have written it. */
bool unvouched_mark_all(struct device *device, const struct mls_group *group, bool is_welcomed);
/* The group has just been compared with its users' device lists. */
bool unvouched_clear(struct device *device);
/* Inside a transaction. */
bool unvouched_has(struct device *device, struct slice key);
/* Inside a transaction. Whether the task's text, by such a key, is dated before that time, and
 * nothing that this device has seen of the group contradicts the date. */
bool unvouched_wrote_before(struct device *device, struct slice key, uint64_t unix_ms);

#endif
