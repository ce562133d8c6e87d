/*
 * Whether this device is one of its user's, and what follows from that.
 *
 * The nodes keep one session and one set of key packages for each device name. A name belongs to
 * the key that the user's device list has for it. So an installation uses neither before it has
 * seen that list, nor while the list gives its name to another key.
 *
 * Nothing tells a device that it has been linked, so one that is not polls the list.
 */
#ifndef COLUMBA_CLIENT_SECURE_STANDING_H
#define COLUMBA_CLIENT_SECURE_STANDING_H

#include "client/runtime/library.h"

enum standing {
    STANDING_UNKNOWN, /* not linked in its file, and the nodes have not been asked */
    STANDING_FIRST,   /* the user has no list yet, and this device begins one */
    STANDING_LINKED,
    STANDING_UNLINKED,   /* the list lacks its name */
    STANDING_NAME_TAKEN, /* the list has its name with another key */
};

#define NOT_LISTED_TEXT                                                                            \
    "this device is not linked to its user, or was unlinked: link it from a linked device by "     \
    "comparing digits, or reset the user's devices if all others are lost"
#define NAME_TAKEN_TEXT                                                                            \
    "this device is not linked to its user, and another installation has its name: link it from "  \
    "a linked device by comparing digits, or reset the user's devices if all others are lost"

/* STANDING_UNKNOWN for NULL. NAME_TAKEN is reported only once the device can be linked. */
enum standing secure_standing(const struct columba_secure *secure);
/* `bell` is set whenever that changes; NULL: none. Accepts a NULL `secure`. */
void secure_watch_standing(struct columba_secure *secure, struct alarm *bell);

/* For secure.c and question.c. From when the key file is open until it is released: */
void standing_begin(struct columba_secure *secure);
void standing_end(struct columba_secure *secure);
/* Acts on what the device's tasks have found out since the last call. */
void standing_review(struct columba_secure *secure);
/* The session's `admits`. */
bool standing_admits(struct session_opener *opener);
/* Publishing has ended, perhaps with an error. A session request may be waiting for that. */
void standing_published(struct columba_secure *secure, const struct columba_error_info *error);
/* The user is probably linking the device now, so it polls at the shortest interval again. */
void standing_hasten(struct columba_secure *secure);

#endif
