/*
 * Who talks where: the same users and conversations in every run. Each user has two devices.
 */
#ifndef COLUMBA_CHAOS_CROWD_H
#define COLUMBA_CHAOS_CROWD_H

#include <stdbool.h>
#include <stddef.h>

#define CROWD_USERS 6u
#define CROWD_DEVICES 2u /* of each user */
#define CROWD_APPS (CROWD_USERS * CROWD_DEVICES)
#define CROWD_CONVERSATIONS 8u
#define CROWD_VALUES 4u /* that all change by compare-and-set */

struct crowd_conversation {
    const char *name;
    const char *members[CROWD_USERS]; /* NULL behind the last one */
};

extern const char *const crowd_users[CROWD_USERS];
extern const char *const crowd_devices[CROWD_DEVICES];
extern const struct crowd_conversation crowd_conversations[CROWD_CONVERSATIONS];

size_t crowd_member_count(const struct crowd_conversation *conversation);
bool crowd_is_member(const struct crowd_conversation *conversation, const char *user);
/* CROWD_CONVERSATIONS: there is none of that name. */
size_t crowd_find_conversation(const char *name);
/* The place of a user's device among all; CROWD_APPS: there is none. */
size_t crowd_find_app(const char *user, const char *device);

#endif
