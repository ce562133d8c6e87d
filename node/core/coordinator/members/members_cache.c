#include "node/core/coordinator/members/members_cache.h"

#include "base/assert.h"
#include "base/prefetch.h"
#include "node/core/machine/linear_hash.h"

/* Even a small cache holds 16 MiB of member ids: a million members of warm groups. */
#define MEMBERS_HELD_MIN (1u << 20)
#define MEMBERS_PER_ENTRY UINT64_C(3)

static struct list *bucket_of(const struct members_cache *cache, const struct id *id)
{
    return &cache->buckets[linear_hash_bucket(id, cache->bucket_count)];
}

static void bucket_add(struct members_cache *cache)
{
    COLUMBA_ASSERT(cache->bucket_count < cache->capacity);
    struct list moving;
    list_init(&moving);
    list_move_all(&moving, &cache->buckets[linear_hash_parent(cache->bucket_count)]);
    list_init(&cache->buckets[cache->bucket_count]);
    cache->bucket_count++;
    while (!list_is_empty(&moving)) {
        struct members *entry = container_of(moving.next, struct members, in_bucket);
        list_remove(&entry->in_bucket);
        list_append(bucket_of(cache, &entry->id), &entry->in_bucket);
    }
}

int members_cache_init(struct members_cache *cache, struct memory *memory, uint32_t capacity)
{
    COLUMBA_ASSERT(capacity > 0 && capacity <= 1u << 30);
    *cache = (struct members_cache){.memory = memory, .capacity = capacity, .bucket_count = 1};
    list_init(&cache->by_use);
    cache->buckets = memory_allocate(memory, capacity * sizeof(struct list));
    if (cache->buckets == NULL) {
        return -1;
    }
    list_init(&cache->buckets[0]);
    return 0;
}

static void entry_drop(struct members_cache *cache, struct members *entry)
{
    list_remove(&entry->by_use);
    list_remove(&entry->in_bucket);
    COLUMBA_ASSERT(cache->count > 0 && cache->members_held >= entry->count);
    cache->count--;
    cache->members_held -= entry->count;
    memory_release(cache->memory, entry);
}

void members_cache_clear(struct members_cache *cache)
{
    if (cache->buckets == NULL) {
        return;
    }
    while (!list_is_empty(&cache->by_use)) {
        entry_drop(cache, container_of(cache->by_use.next, struct members, by_use));
    }
    memory_release(cache->memory, cache->buckets);
    cache->buckets = NULL;
}

static struct members *entry_find(const struct members_cache *cache, const struct id *id)
{
    struct list *bucket = bucket_of(cache, id);
    list_for_each(node, bucket)
    {
        struct members *entry = container_of(node, struct members, in_bucket);
        if (id_equal(&entry->id, id)) {
            return entry;
        }
    }
    return NULL;
}

void members_cache_expect(const struct members_cache *cache, const struct id *id)
{
    prefetch(bucket_of(cache, id));
}

struct members *members_cache_get(struct members_cache *cache, const struct id *id)
{
    struct members *entry = entry_find(cache, id);
    if (entry != NULL) {
        list_remove(&entry->by_use);
        list_prepend(&cache->by_use, &entry->by_use);
    }
    return entry;
}

static void make_room(struct members_cache *cache, uint32_t count)
{
    const uint64_t share = cache->capacity * MEMBERS_PER_ENTRY;
    const uint64_t held_max = share > MEMBERS_HELD_MIN ? share : MEMBERS_HELD_MIN;
    COLUMBA_ASSERT(count <= held_max); /* else all the others would go for nothing */
    while (!list_is_empty(&cache->by_use) &&
           (cache->count >= cache->capacity || cache->members_held + count > held_max)) {
        entry_drop(cache, container_of(cache->by_use.previous, struct members, by_use));
    }
}

struct members *members_cache_put(struct members_cache *cache, const struct id *id,
                                  uint64_t version, bool is_channel, const struct id *users,
                                  uint32_t count)
{
    members_cache_drop(cache, id);
    make_room(cache, count);
    size_t members_bytes = count * sizeof(struct id);
    size_t senders_bytes = is_channel ? SENDERS_SEEN_MAX * sizeof(struct id) : 0;
    COLUMBA_ASSERT(!is_channel || count == 0);
    COLUMBA_ASSERT(count < 2 || id_compare(&users[0], &users[count - 1]) < 0);
    struct members *entry =
        memory_allocate(cache->memory, sizeof(*entry) + members_bytes + senders_bytes);
    if (entry == NULL) {
        return NULL;
    }
    entry->id = *id;
    entry->version = version;
    entry->is_channel = is_channel;
    entry->only_admins_send = false;
    entry->has_blocked = false;
    entry->is_pair = false;
    entry->cleared = (struct id){{0}};
    entry->retention_s = 0;
    entry->channel_since = 0;
    entry->count = count;
    entry->senders_seen = 0;
    if (count > 0) {
        memcpy(entry->users, users, members_bytes);
    }
    list_prepend(&cache->by_use, &entry->by_use);
    list_append(bucket_of(cache, id), &entry->in_bucket);
    cache->count++;
    COLUMBA_ASSERT(cache->count <= cache->capacity);
    cache->members_held += count;
    /* Each entry in the way of a search is a cache miss, so most buckets stay empty. */
    while (cache->bucket_count < cache->capacity && cache->bucket_count / 4 < cache->count) {
        bucket_add(cache);
    }
    return entry;
}

void members_cache_drop(struct members_cache *cache, const struct id *id)
{
    struct members *entry = entry_find(cache, id);
    if (entry != NULL) {
        entry_drop(cache, entry);
    }
}

bool members_include(const struct members *members, const struct id *user)
{
    COLUMBA_ASSERT(!members->is_channel || members->count == 0); /* its users are who sent */
    uint32_t low = 0;
    uint32_t high = members->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = id_compare(&members->users[middle], user);
        if (order == 0) {
            return true;
        }
        if (order < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return false;
}

bool members_saw_sender(const struct members *members, const struct id *user)
{
    COLUMBA_ASSERT(members->is_channel); /* the others' users are members */
    uint32_t count =
        members->senders_seen < SENDERS_SEEN_MAX ? members->senders_seen : SENDERS_SEEN_MAX;
    bool saw = false;
    for (uint32_t i = 0; i < count && !saw; i++) {
        saw = id_equal(&members->users[i], user);
    }
    return saw;
}

void members_see_sender(struct members *members, const struct id *user)
{
    COLUMBA_ASSERT(members->is_channel);
    members->users[members->senders_seen++ % SENDERS_SEEN_MAX] = *user;
}
