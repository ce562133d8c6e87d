/* In the device's file: what is known of users, and what the application has to be told. */
#ifndef COLUMBA_CLIENT_SECURE_KNOWN_H
#define COLUMBA_CLIENT_SECURE_KNOWN_H

#include "client/secure/device.h"

/* So long a roster is taken for what the nodes would show now. */
#define KNOWN_FRESH_S 60u
/* By how much a device's own clock may be wrong, as with a wrong time zone. */
#define KNOWN_CLOCK_ERROR_MS ((uint64_t)(UINT64_C(24) * 3600 * 1000))
/* Other users make any number of them, and a page has room for so many: the rest comes next. */
#define NOTICES_AT_ONCE_MAX 1024u

/* In the task's memory; a user who is not known has an empty roster. False: the task has failed. */
bool known_read(struct device *device, struct slice user, struct known *out);
/* Whether a member of a group is one of its user's devices, by name and key. */
bool known_has(struct device *device, const struct mls_credential_view *member);
/* … or was once. An unvouched key must have been listed when it wrote the task's text. Both are
 * false too where the task has failed. */
bool known_had(struct device *device, struct slice user, struct slice key);
/* The time up to which the key could act for the user: ROSTER_STILL_LISTED, or that of its removal.
 * 0: it never could, or the task has failed. */
uint64_t known_listed_until(struct device *device, struct slice user, struct slice key);
/* A list of the user's, current or replaced, that has or had the key. `out_list` stays as it is if
 * there is none. Needs no task. */
enum columba_error known_list_with(struct device *device, struct slice user, struct slice key,
                                   struct arena *arena, struct slice *out_list);
/* Whether the file has this device as one of its user's. False too if it fails. Needs no task. */
bool known_lists_us(struct device *device);
bool known_is_fresh(struct device *device, struct slice user);
/* Those of the users of whom a device is missing in device->group, or none is known. False: the
 * task has failed. */
bool known_lacking(struct device *device, const struct names *users, struct names *out);
/* Users in whose name device->group has a device that is not known as theirs. The same. */
bool known_doubtful(struct device *device, struct names *out);
/* What the nodes show is good; what it has more than before is told, unless this device did it or
 * its user has confirmed it. */
enum columba_error known_grow(struct device *device, struct slice user, const struct known *before,
                              struct slice roster, bool is_own_act);
/* It is not, and what was known holds: that is told once. */
enum columba_error known_doubt(struct device *device, struct slice user, const char *problem);
enum columba_error known_verify(struct device *device, struct slice user, bool is_verified);
/* Inside a transaction. */
void known_notice_add(struct device *device, struct slice user, const char *text, bool is_problem);
/* What the application has to be told; it comes again until it was taken. False: no memory. */
typedef bool (*notice_told)(void *context, struct slice user, struct slice text, bool is_problem);
enum columba_error known_notices(struct device *device, notice_told told, void *context);
/* The first of them alone. */
enum columba_error known_notice(struct device *device, notice_told told, void *context);
void known_notices_taken(struct device *device);

#endif
