/* A keyspace is one range of tokens (ring/token.h). Both ends are inclusive. */
#ifndef COLUMBA_NODE_CORE_MACHINE_KEYSPACE_TOKENS_H
#define COLUMBA_NODE_CORE_MACHINE_KEYSPACE_TOKENS_H

#include "ring/token.h"
#include "ring/topology.h"

static inline uint64_t token_keyspace_first(uint16_t keyspace)
{
    return keyspace == 0 ? 0 : token_stretch_first(token_stretch(keyspace));
}

static inline uint64_t token_keyspace_last(uint16_t keyspace)
{
    return token_stretch_first(keyspace == 0 ? 0 : token_stretch(keyspace) + 1) - 1;
}

/* Each keyspace is equally likely, because one with a thousandth of the tokens may have all rows.
 */
static inline uint64_t token_draw(const struct topology *topology, uint64_t random)
{
    const uint16_t keyspace = topology->keyspaces[random % topology->keyspace_count].number;
    const uint64_t first = token_keyspace_first(keyspace);
    return first + random % (token_keyspace_last(keyspace) - first + 1);
}

#endif
