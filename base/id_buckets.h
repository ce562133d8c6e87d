/*
 * A hash table of lists, for things that are found by the id of a name. Such ids are hashes
 * already. The buckets are their owner's, a power of two of them, and so is what stands in them.
 */
#ifndef COLUMBA_BASE_ID_BUCKETS_H
#define COLUMBA_BASE_ID_BUCKETS_H

#include "base/assert.h"
#include "base/bytes.h"
#include "base/id.h"
#include "base/list.h"

static inline void id_buckets_init(struct list *buckets, uint32_t count)
{
    COLUMBA_ASSERT(count > 0 && (count & (count - 1)) == 0); /* a mask finds the bucket */
    for (uint32_t i = 0; i < count; i++) {
        list_init(&buckets[i]);
    }
}

/* For who chains what stands in a bucket by less than a list's two pointers. */
static inline uint32_t id_bucket_number(uint32_t count, const struct id *id)
{
    return bytes_get_u32_be(id->bytes) & (count - 1);
}

static inline struct list *id_bucket(struct list *buckets, uint32_t count, const struct id *id)
{
    return &buckets[id_bucket_number(count, id)];
}

#endif
