/*
 * A coordinator's memory of who is in a conversation. An entry may be stale: every write's answers
 * carry the membership version the replicas know, and a coordinator whose entry is older reads the
 * members again before it fans out. So the cache only saves reads; nothing rests on its freshness.
 *
 * Bounded by entries and, through the fan-out limit, by members of each; the least recently used
 * go first.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_MEMBERS_CACHE_H
#define COLUMBA_NODE_CORE_COORDINATOR_MEMBERS_CACHE_H

#include <stdbool.h>

#include "base/id.h"
#include "base/list.h"
#include "base/memory.h"

/* Those who sent to a channel last, and may. */
#define SENDERS_SEEN_MAX 16u

struct members {
    struct id id;
    uint64_t version;
    struct id cleared; /* members.h */
    bool is_channel;   /* more members than are fanned out to; `users` is then empty */
    bool only_admins_send : 1;
    bool has_blocked : 1;
    uint8_t encryption;     /* proto/encryption.h */
    bool is_pair;           /* proto/pair.h */
    uint32_t retention_s;   /* the conversation's own, without its keyspace's; 0: for ever */
    uint64_t channel_since; /* … by this act, so that they follow it; 0: by their number alone */
    uint32_t count;
    uint32_t senders_seen; /* of a channel, ever; the latest stand in `users` */
    struct list by_use;
    struct list in_bucket;
    struct id users[]; /* ascending */
};

_Static_assert(sizeof(struct members) + 2 * sizeof(struct id) <= 128,
               "most conversations have two members, and the allocator's next size is 160 bytes");

struct members_cache {
    struct memory *memory;
    struct list *buckets;
    uint32_t bucket_count; /* in use */
    uint32_t capacity;
    uint32_t count;
    uint64_t members_held; /* over all entries */
    struct list by_use;    /* most recent first */
};

int members_cache_init(struct members_cache *cache, struct memory *memory, uint32_t capacity);
void members_cache_clear(struct members_cache *cache);
/* It is about to be asked for: its place is fetched meanwhile. */
void members_cache_expect(const struct members_cache *cache, const struct id *id);
/* NULL: not there. Valid until the next put or drop. */
struct members *members_cache_get(struct members_cache *cache, const struct id *id);
/* Replaces what is there. Members must be ascending. NULL: no memory (nothing is cached). */
struct members *members_cache_put(struct members_cache *cache, const struct id *id,
                                  uint64_t version, bool is_channel, const struct id *users,
                                  uint32_t count);
void members_cache_drop(struct members_cache *cache, const struct id *id);
bool members_include(const struct members *members, const struct id *user);
/* Has the user been admitted as a sender, by these members of a channel? */
bool members_saw_sender(const struct members *members, const struct id *user);
void members_see_sender(struct members *members, const struct id *user);

#endif
