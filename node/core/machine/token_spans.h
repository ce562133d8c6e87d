/*
 * A bounded set of token intervals for each node. A full set joins its closest neighbours, so it
 * may come to cover more tokens than were added, but never fewer.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_TOKEN_SPANS_H
#define COLUMBA_NODE_CORE_MACHINE_TOKEN_SPANS_H

#include <stdbool.h>
#include <stdint.h>

/* The set is saved as one row, and an insertion moves half of it. */
#define TOKEN_SPANS_MAX 16384U

struct token_span {
    uint64_t first;
    uint64_t last; /* inclusive */
    uint16_t node;
};

struct token_spans {
    uint32_t count;
    struct token_span all[TOKEN_SPANS_MAX]; /* by node, then by token; disjoint for each node */
};

/* False: the set covered it already. */
bool token_spans_add(struct token_spans *spans, struct token_span span);
/* The index of the node's first span that ends at or after the token, or where that would be. */
uint32_t token_spans_find(const struct token_spans *spans, uint16_t node, uint64_t token);
uint32_t token_spans_count(const struct token_spans *spans, uint16_t node);
void token_spans_remove(struct token_spans *spans, uint32_t index, uint32_t count);
/* Removes an interval that lies within one span. */
void token_spans_cut(struct token_spans *spans, struct token_span part);

#endif
