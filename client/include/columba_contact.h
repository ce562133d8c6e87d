/*
 * libcolumba_contact: whom a user has blocked, and whose conversations are message requests.
 *
 * columba.h brings this part of it along.
 */
#ifndef COLUMBA_H
#include "columba.h" /* and, at its end, this one */
#elif !defined(COLUMBA_CONTACT_H)
#define COLUMBA_CONTACT_H

#ifdef __cplusplus
extern "C" {
#endif

/* --- contact: block list and message requests ------------------------------------------------- */

/* What a user takes from another one. Strangers are all for whom nothing is set; they are allowed
 * until the user says otherwise:
 *
 *     columba_contact_set(client, "ann", "eve", COLUMBA_CONTACT_BLOCKED, NULL);
 *     columba_strangers_set(client, "ann", COLUMBA_CONTACT_ASKS, NULL);
 *     columba_contact_set(client, "ann", "ben", COLUMBA_CONTACT_ALLOWED, NULL);
 */
enum columba_contact_rule {
    COLUMBA_CONTACT_UNSET = 0,
    COLUMBA_CONTACT_ALLOWED = 1,
    /* A conversation into which they bring the user is a message request: it wakes no device and
     * stands in COLUMBA_INBOX_REQUESTS, until COLUMBA_INBOX_SET_ACCEPTED. */
    COLUMBA_CONTACT_ASKS = 2,
    /* They bring the user into no conversation. Who is blocked by name also writes nothing in
     * their direct one (NOT_ALLOWED), and wakes none of the user's devices from a group. */
    COLUMBA_CONTACT_BLOCKED = 3,
};

/* Holds, through every node, for what is begun after it was acknowledged. Where the outcome is
 * unknown it may hold in part: repeat it. The names are copied. INVALID: no name, the user
 * themselves, no such rule. UNAVAILABLE, TIMEOUT, RATE_LIMITED. */
COLUMBA_API struct columba_future *columba_contact_set(struct columba_client *client,
                                                       const char *user, const char *other,
                                                       enum columba_contact_rule rule,
                                                       const struct columba_call *call);
/* The same for strangers. Conversations that the user is in stay as they are. */
COLUMBA_API struct columba_future *columba_strangers_set(struct columba_client *client,
                                                         const char *user,
                                                         enum columba_contact_rule rule,
                                                         const struct columba_call *call);

struct columba_contacts_read {
    size_t size; /* 0, or sizeof */
    const char *user;
    struct columba_id after; /* a page's `next`; zero: the first */
    uint32_t limit;          /* 0: 1,000, which is the most */
};

struct columba_contact {
    const char *name; /* "": strangers */
    enum columba_contact_rule rule;
};

struct columba_contact_page {
    const struct columba_contact *contacts; /* in no useful order */
    size_t count;                           /* may be 0 where others follow */
    bool more;                              /* go on with `next` */
    struct columba_id next;
};

/* Those for whom the user has set something. UNAVAILABLE, TIMEOUT, INVALID. */
COLUMBA_API struct columba_future *columba_contacts(struct columba_client *client,
                                                    const struct columba_contacts_read *read,
                                                    const struct columba_call *call);
/* Of a columba_contacts that is done, and as long as the future lives; NULL otherwise. */
COLUMBA_API const struct columba_contact_page *columba_future_contacts(
    const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#endif
