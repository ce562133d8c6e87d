/*
 * libcolumba_moderation: bans from a conversation, and suspension from a keyspace.
 *
 * Include this header in addition to columba.h.
 */
#ifndef COLUMBA_MODERATION_H
#define COLUMBA_MODERATION_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- moderation: bans and suspension ---------------------------------------------------------- */

/* Removes the users, who need not be members. Until they are unbanned, adding them fails with
 * NOT_ALLOWED, for backends too. For admins, owners and backends. `role` is ignored. Errors: as
 * columba_members_remove's; INVALID also if `by` is among them. */
COLUMBA_API struct columba_future *columba_members_ban(struct columba_client *client,
                                                       const struct columba_members_change *change,
                                                       const struct columba_call *call);
/* Lifts bans. It adds nobody back. */
COLUMBA_API struct columba_future *columba_members_unban(
    struct columba_client *client, const struct columba_members_change *change,
    const struct columba_call *call);

struct columba_ban_page {
    const char *const *users;
    size_t count; /* may be 0 although more follow */
    bool more;    /* go on with `after` set to `next` */
    struct columba_id next;
};

/* For admins, owners and backends. UNKNOWN_CONVERSATION, NOT_A_MEMBER, NOT_ALLOWED. */
COLUMBA_API struct columba_future *columba_bans(struct columba_client *client,
                                                const struct columba_members_read *read,
                                                const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_ban_page *columba_future_bans(const struct columba_future *future);

/* For backends (FORBIDDEN). The user's sessions and logins fail with SUSPENDED at once, and within
 * 5 s so does every call by or as that user. Nothing is deleted. Repeat a call that failed. */
COLUMBA_API struct columba_future *columba_user_suspend(struct columba_client *client,
                                                        const char *user, bool is_suspended,
                                                        const struct columba_call *call);

#ifdef __cplusplus
}
#endif

#endif
