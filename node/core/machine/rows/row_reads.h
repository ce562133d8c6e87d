/* What a coordinator and a replica must agree on when they read WIDE rows. */
#ifndef COLUMBA_NODE_CORE_MACHINE_ROWS_ROW_READS_H
#define COLUMBA_NODE_CORE_MACHINE_ROWS_ROW_READS_H

#include "base/hash.h"
#include "node/store/row/schema.h"
#include "proto/message.h"

/* Whether the answer has the partition's covers. A repair moves them as any other row. */
static inline bool read_has_covers(const struct message_read *query)
{
    return query->table == TABLE_WIDE && query->table_last == 0 &&
           (query->flags & READ_FROM_ALL) == 0;
}

static inline XXH128_canonical_t read_digest(struct slice packed, struct slice covers, uint64_t key)
{
    XXH128_canonical_t digest;
    const uint64_t seed =
        covers.size > 0 ? XXH3_64bits_withSeed(covers.data, covers.size, key) : key;
    XXH128_canonicalFromHash(&digest, XXH3_128bits_withSeed(packed.data, packed.size, seed));
    return digest;
}

#endif
