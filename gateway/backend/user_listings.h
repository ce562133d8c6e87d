/*
 * The users that each running ListUsers has returned. Nodes store a user's name only with each
 * membership, so a scan meets it once for every conversation.
 *
 * Forgetting is safe: a listing that this gateway does not know, or has no memory for, repeats
 * users but omits none. A user is remembered with the page that first had it, so a page that is
 * requested again has its users again.
 */
#ifndef COLUMBA_GATEWAY_BACKEND_USER_LISTINGS_H
#define COLUMBA_GATEWAY_BACKEND_USER_LISTINGS_H

#include "base/id.h"
#include "base/slots.h"

/* A further one displaces the least recently used. */
#define USER_LISTINGS_MAX 4U

/* What a cursor has beside the scan's position. */
struct listing_page {
    uint64_t listing; /* random */
    uint32_t number;
};

struct user_listing {
    uint64_t id;
    uint64_t used_ms;
    struct listed_user *users;
    uint32_t count;
    uint32_t page; /* the current one */
    struct slots slots;
};

struct user_listings {
    struct user_listing all[USER_LISTINGS_MAX];
};

/* Forgets what this page and later ones had, in case their responses were lost. */
struct user_listing *user_listings_begin_page(struct user_listings *listings,
                                              struct listing_page page, uint64_t now_ms);
/* False: an earlier page of the listing had this user. */
bool user_listing_admit(struct user_listing *listing, const char *user);
/* Frees the listings that nobody has continued for a while. */
void user_listings_tick(struct user_listings *listings, uint64_t now_ms);
void user_listings_clear(struct user_listings *listings);

#endif
