/*
 * The tokens of the latest writes, in bounded memory. A write is *settled* once every replica has
 * it or its coordinator has stored the hints. Until then, a crash can leave the replicas uneven
 * without anybody knowing.
 *
 * The tokens fill two halves in turn. While the other half is unsettled, the current one takes no
 * token twice. If a half must still be reused before its writes are settled, the set has
 * *overflowed*: it then stands for every token.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_RECENT_TOKENS_H
#define COLUMBA_NODE_CORE_MACHINE_RECENT_TOKENS_H

#include <stdint.h>

#include "base/memory.h"

struct recent_tokens {
    uint32_t half;    /* tokens in each, a power of two */
    uint64_t count;   /* added so far */
    uint64_t *tokens; /* number n is at n % (2 * half) */
    uint16_t *index;  /* hash table of the current half: positions from 1 on */
    /* Monotonic times, before which the writes arrived. */
    uint64_t used_ms[2];
    uint64_t displaced_ms;
    uint64_t settled_ms;
};

/* False: no memory. The set can be cleared either way. */
[[nodiscard]] bool recent_tokens_init(struct recent_tokens *recent, struct memory *memory,
                                      uint32_t half);
void recent_tokens_clear(struct recent_tokens *recent, struct memory *memory);

void recent_tokens_add(struct recent_tokens *recent, uint64_t token, uint64_t now_ms);
uint64_t recent_tokens_get(const struct recent_tokens *recent, uint64_t number);
/* The writes that arrived before this time are settled. */
void recent_tokens_settle(struct recent_tokens *recent, uint64_t before_ms);
/* Empties the set, once its tokens are in other hands. */
void recent_tokens_reset(struct recent_tokens *recent);

/* The time before which every write arrived. */
uint64_t recent_tokens_used_ms(const struct recent_tokens *recent);
/* The number of the oldest token that may be unsettled; `count`: there is none. */
uint64_t recent_tokens_first(const struct recent_tokens *recent);
bool recent_tokens_have_overflowed(const struct recent_tokens *recent);

#endif
