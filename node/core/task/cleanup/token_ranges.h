/* A set of tokens in bounded memory. When it is full, it grows over its smallest gap. */
#ifndef COLUMBA_NODE_CORE_TASK_TOKEN_RANGES_H
#define COLUMBA_NODE_CORE_TASK_TOKEN_RANGES_H

#include <stdint.h>

/* Small enough to be saved often. */
#define TOKEN_RANGES_MAX 256U

struct token_ranges {
    uint32_t count;
    struct token_interval {
        uint64_t first;
        uint64_t last;
    } all[TOKEN_RANGES_MAX + 1]; /* ascending and disjoint; the last is scratch space */
};

void token_ranges_add(struct token_ranges *ranges, uint64_t token);

#endif
