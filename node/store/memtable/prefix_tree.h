/*
 * A B+ tree that finds the greatest prefix at or below a key. Nodes hold the first eight bytes of
 * each prefix, so a search among millions waits for memory about twice, however tokens are spread.
 *
 * One thread inserts while any number search, without locks. A node is unsorted and only grows; a
 * full one is replaced by two copies. A search finds everything inserted before it began.
 */
#ifndef COLUMBA_NODE_STORE_PREFIX_TREE_H
#define COLUMBA_NODE_STORE_PREFIX_TREE_H

#include "base/slice.h"

#define PREFIX_MAX_BYTES 25U
#define PREFETCH_RANKS_MAX 32U
/* A node is eight cache lines, which the processor fetches side by side. */
#define PREFIX_NODE_ENTRIES 30U

struct prefix_key {
    uint8_t size;
    uint8_t bytes[PREFIX_MAX_BYTES];
};

struct prefix_tree {
    /* Returns memory aligned for a pointer, which lives as long as the tree. Cannot fail. */
    void *(*allocate)(struct prefix_tree *tree, size_t size);
    _Atomic(struct prefix_node *) root;
    struct prefix_node *leaf;          /* of the key that was located last */
    struct prefix_shortcut *shortcuts; /* may be NULL */
};

enum prefix_bound { PREFIX_BELOW, PREFIX_AT_OR_BELOW };

static inline struct slice prefix_key_slice(const struct prefix_key *key)
{
    return slice_of(key->bytes, key->size);
}

/* The eight bytes from `offset` on, padded with zeros. A lower rank sorts first. */
uint64_t key_rank(struct slice key, size_t offset);

/* `allocate` must be set. `sentinel` is empty, and sorts before every key, even an empty one. */
void prefix_tree_init(struct prefix_tree *tree, struct prefix_key *sentinel);
/* For the inserting thread: returns the greatest prefix at or below the key, and makes room. */
struct prefix_key *prefix_tree_locate(struct prefix_tree *tree, struct slice key);
/* For the inserting thread: fetches the paths to the first PREFETCH_RANKS_MAX ranks level by level,
 * so that their cache misses overlap. */
void prefix_tree_prefetch(struct prefix_tree *tree, const uint64_t *ranks, size_t count);
/* The key was located last, and not found. It is not copied. */
void prefix_tree_insert(struct prefix_tree *tree, struct prefix_key *key);
struct prefix_key *prefix_tree_floor(const struct prefix_tree *tree, struct slice key,
                                     enum prefix_bound bound);
/* For prefetching: the keys of this key's leaf that have no lower rank, in any order. Returns their
 * count. */
size_t prefix_tree_following(const struct prefix_tree *tree, struct slice key,
                             const void *out_keys[PREFIX_NODE_ENTRIES]);

#endif
