/*
 * A replica's memory of the membership versions of the conversations it stores, so that it can
 * tell a coordinator with every write, without a read. In small sets, where the newest pushes out
 * the one that was not asked for the longest; the next write of a forgotten conversation reads its
 * row again. A version only grows.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_VERSION_CACHE_H
#define COLUMBA_NODE_CORE_REPLICA_VERSION_CACHE_H

#include "base/id.h"
#include "base/memory.h"
#include "node/core/machine/last_writes.h"

#define VERSION_CACHE_WAYS 4u

struct version_slot {
    struct id conversation;
    uint64_t version;     /* 0: free */
    uint64_t fingerprint; /* fingerprints.h */
};

struct version_cache {
    struct version_slot *slots; /* each set: the one that was asked for last comes first */
    uint32_t sets;              /* in use; one more for each new entry */
    uint32_t sets_max;
    uint64_t raised_batch; /* the last one with a version */
};

/* `slots`: at least VERSION_CACHE_WAYS. */
int version_cache_init(struct version_cache *cache, struct memory *memory, uint32_t slots);
void version_cache_clear(struct version_cache *cache, struct memory *memory);
/* Batch numbers start again, and those after `durable` may never be committed. */
void version_cache_restart(struct version_cache *cache, uint64_t durable);
/* It is about to be asked for: its place is fetched meanwhile. */
void version_cache_expect(const struct version_cache *cache, const struct id *conversation);
/* NULL: not there. What is found moves to the front, so it is valid until the next call. */
struct version_slot *version_cache_find(struct version_cache *cache, const struct id *id);
/* 0: not known. */
uint64_t version_cache_get(struct version_cache *cache, const struct id *conversation);
/* Remembers a version that was read from the store, which had the batches up to `durable` when it
 * was asked; but not if a later one may bring a newer version. */
void version_cache_put(struct version_cache *cache, const struct last_writes *writes,
                       const struct id *conversation, uint64_t version, uint64_t durable);
/* A version is written with `batch`: raises what is known, but does not claim to know what is
 * stored. */
void version_cache_raise(struct version_cache *cache, const struct id *conversation,
                         uint64_t version, uint64_t batch);

#endif
