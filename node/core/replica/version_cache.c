#include "node/core/replica/version_cache.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/prefetch.h"
#include "node/core/machine/linear_hash.h"

#define SET_BYTES (VERSION_CACHE_WAYS * sizeof(struct version_slot))
/* At first, this fraction of the sets is in use. */
#define FIRST_SETS_DIVISOR 32u
#define FIRST_SETS_MAX 4096u

int version_cache_init(struct version_cache *cache, struct memory *memory, uint32_t slots)
{
    COLUMBA_ASSERT(slots >= VERSION_CACHE_WAYS);
    *cache = (struct version_cache){.sets_max = slots / VERSION_CACHE_WAYS};
    cache->sets = MIN(1 + cache->sets_max / FIRST_SETS_DIVISOR, FIRST_SETS_MAX);
    cache->slots = memory_allocate(memory, cache->sets_max * SET_BYTES);
    if (cache->slots == NULL) {
        return -1;
    }
    memset(cache->slots, 0, cache->sets * SET_BYTES);
    return 0;
}

void version_cache_clear(struct version_cache *cache, struct memory *memory)
{
    memory_release(memory, cache->slots);
    cache->slots = NULL;
}

void version_cache_restart(struct version_cache *cache, uint64_t durable)
{
    if (cache->raised_batch > durable) {
        memset(cache->slots, 0, cache->sets * VERSION_CACHE_WAYS * sizeof(*cache->slots));
    }
    cache->raised_batch = 0;
}

static struct version_slot *set_of(const struct version_cache *cache, const struct id *id)
{
    return &cache->slots[linear_hash_bucket(id, cache->sets) * VERSION_CACHE_WAYS];
}

static void set_add(struct version_cache *cache)
{
    COLUMBA_ASSERT(cache->sets < cache->sets_max);
    struct version_slot *parent =
        &cache->slots[linear_hash_parent(cache->sets) * VERSION_CACHE_WAYS];
    struct version_slot before[VERSION_CACHE_WAYS];
    memcpy(before, parent, SET_BYTES);
    memset(parent, 0, SET_BYTES);
    memset(&cache->slots[cache->sets * VERSION_CACHE_WAYS], 0, SET_BYTES);
    cache->sets++;
    for (unsigned i = 0; i < VERSION_CACHE_WAYS && before[i].version != 0; i++) {
        struct version_slot *slot = set_of(cache, &before[i].conversation);
        while (slot->version != 0) {
            slot++;
        }
        *slot = before[i];
    }
}

void version_cache_expect(const struct version_cache *cache, const struct id *conversation)
{
    prefetch(set_of(cache, conversation));
}

struct version_slot *version_cache_find(struct version_cache *cache, const struct id *id)
{
    struct version_slot *set = set_of(cache, id);
    for (unsigned i = 0; i < VERSION_CACHE_WAYS && set[i].version != 0; i++) {
        if (id_equal(&set[i].conversation, id)) {
            struct version_slot found = set[i];
            memmove(set + 1, set, i * sizeof(*set));
            set[0] = found;
            return set;
        }
    }
    return NULL;
}

uint64_t version_cache_get(struct version_cache *cache, const struct id *conversation)
{
    const struct version_slot *slot = version_cache_find(cache, conversation);
    return slot == NULL ? 0 : slot->version;
}

void version_cache_put(struct version_cache *cache, const struct last_writes *writes,
                       const struct id *conversation, uint64_t version, uint64_t durable)
{
    if (last_writes_get(writes, conversation, TABLE_CONVERSATION, TABLE_CONVERSATION) > durable) {
        return;
    }
    struct version_slot *slot = version_cache_find(cache, conversation);
    if (version == 0) {
        return; /* a replica without the conversation's row knows nothing to remember */
    }
    if (slot == NULL) {
        if (cache->sets < cache->sets_max) {
            set_add(cache);
        }
        slot = set_of(cache, conversation);
        memmove(slot + 1, slot, (VERSION_CACHE_WAYS - 1) * sizeof(*slot));
        *slot = (struct version_slot){.conversation = *conversation};
    }
    slot->version = slot->version > version ? slot->version : version;
}

void version_cache_raise(struct version_cache *cache, const struct id *conversation,
                         uint64_t version, uint64_t batch)
{
    cache->raised_batch = batch;
    struct version_slot *slot = version_cache_find(cache, conversation);
    if (slot != NULL && slot->version < version) {
        slot->version = version;
    }
}
