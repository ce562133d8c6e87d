/*
 * Linear hashing (Litwin 1980): a table grows by one bucket at a time. A cache for millions of
 * entries thus never stops to rehash, and touches no more memory than its entries need.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_LINEAR_HASH_H
#define COLUMBA_NODE_CORE_MACHINE_LINEAR_HASH_H

#include "base/assert.h"
#include "base/bytes.h"
#include "base/id.h"

/* The bucket that shares its entries with this one when it is added. */
static inline uint32_t linear_hash_parent(uint32_t bucket)
{
    COLUMBA_ASSERT(bucket > 0);
    return bucket & (uint32_t)INT32_MAX >> __builtin_clz(bucket);
}

static inline uint32_t linear_hash_reduce(uint32_t hash, uint32_t bucket_count)
{
    COLUMBA_ASSERT(bucket_count > 0);
    const uint32_t bucket = hash & UINT32_MAX >> __builtin_clz(bucket_count);
    return bucket < bucket_count ? bucket : linear_hash_parent(bucket);
}

/* Ids are hashes already. */
static inline uint32_t linear_hash_bucket(const struct id *id, uint32_t bucket_count)
{
    return linear_hash_reduce(bytes_get_u32_be(id->bytes), bucket_count);
}

#endif
