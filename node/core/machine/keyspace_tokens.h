/* A keyspace is one range of tokens (ring/token.h). Both ends are inclusive. */
#ifndef COLUMBA_NODE_CORE_MACHINE_KEYSPACE_TOKENS_H
#define COLUMBA_NODE_CORE_MACHINE_KEYSPACE_TOKENS_H

#include "ring/token.h"

static inline uint64_t token_keyspace_first(uint16_t keyspace)
{
    return keyspace == 0 ? 0 : token_stretch_first(token_stretch(keyspace));
}

static inline uint64_t token_keyspace_last(uint16_t keyspace)
{
    return token_stretch_first(keyspace == 0 ? 0 : token_stretch(keyspace) + 1) - 1;
}

#endif
