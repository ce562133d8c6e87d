/*
 * libcolumba_profile: what an application displays for users and conversations.
 *
 * Include this header in addition to columba.h.
 */
#ifndef COLUMBA_PROFILE_H
#define COLUMBA_PROFILE_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- profile: names, avatars and application fields ------------------------------------------- */

/* Users or conversations in one read. */
#define COLUMBA_BATCH_MAX 100

/* What is NULL or 0 stays as it is. Nodes can read all of it, whatever key is set. */
struct columba_profile_change {
    size_t size; /* 0, or sizeof */
    const char *user;
    const char *display_name;               /* one line of COLUMBA_NAME_MAX_BYTES; "": none */
    const char *avatar;                     /* one line of COLUMBA_AVATAR_MAX_BYTES; "": none */
    const struct columba_attribute *fields; /* replaces all fields */
    bool sets_presence;
    bool hides_presence; /* with sets_presence: to other users, this one was never seen */
};

/* For that user or a backend (FORBIDDEN). INVALID, TOO_LARGE, RATE_LIMITED; NOT_ALLOWED: the
 * profile was erased. */
COLUMBA_API struct columba_future *columba_profile_set(struct columba_client *client,
                                                       const struct columba_profile_change *change,
                                                       const struct columba_call *call);

/* No pointer is NULL. A user who has set nothing, or has blocked the reader, has an empty one. */
struct columba_profile {
    const char *user;
    const char *display_name;
    const char *avatar;
    const struct columba_attribute *fields;
    bool hides_presence; /* reported only to that user and to backends */
    bool is_suspended;   /* reported only to backends */
};

struct columba_profile_list {
    const struct columba_profile *profiles; /* one for each name, in the order given */
    size_t count;
};

/* Every user of the keyspace may ask. INVALID, TOO_LARGE. */
COLUMBA_API struct columba_future *columba_profiles(struct columba_client *client,
                                                    const char *const *users, size_t count,
                                                    const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_profile_list *columba_future_profiles(
    const struct columba_future *future);

struct columba_conversation_list {
    const struct columba_conversation *conversations; /* in the order given */
    size_t count;
};

/* columba_conversation_get for many. It omits conversations that do not exist, and those that a
 * calling user was never in. INVALID, TOO_LARGE. */
COLUMBA_API struct columba_future *columba_conversations(struct columba_client *client,
                                                         const char *const *names, size_t count,
                                                         const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_conversation_list *columba_future_conversations(
    const struct columba_future *future);

/* Permanently hides the messages up to `up_to` (NULL: the newest) from this user alone, and moves
 * the user's read marker there without a receipt. Errors: as columba_mark_read's; NOT_ALLOWED:
 * the messages are end-to-end encrypted, and the user has devices whose keys are not open on this
 * client; use columba_secure_clear on one of them. */
COLUMBA_API struct columba_future *columba_conversation_clear(struct columba_client *client,
                                                              const char *user,
                                                              const char *conversation,
                                                              const struct columba_id *up_to,
                                                              const struct columba_call *call);

#ifdef __cplusplus
}
#endif

#endif
