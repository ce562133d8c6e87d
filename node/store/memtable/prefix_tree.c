#include "node/store/memtable/prefix_tree.h"

#include <stdatomic.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/prefetch.h"

/* A key of the same rank was usually allocated just after it. */
#define KEY_PREFETCH_BYTES 320U

/* Entry 0 is the lowest, and within the bound of every search that reaches the node. */
struct prefix_node {
    atomic_uint count;
    bool is_leaf;
    struct prefix_key *lowest;
    uint64_t ranks[PREFIX_NODE_ENTRIES];
    _Atomic(void *) items[PREFIX_NODE_ENTRIES]; /* keys in a leaf, otherwise nodes */
};

#define SHORTCUT_BITS 8U

/* From prefetching. A leaf holds all keys of the rank until it is split, and then it is full. */
struct prefix_shortcut {
    uint64_t rank;
    struct prefix_node *leaf; /* NULL: none */
};

struct search {
    struct slice key;
    uint64_t rank;
    enum prefix_bound bound;
};

uint64_t key_rank(struct slice key, size_t offset)
{
    uint8_t padded[sizeof(uint64_t)] = {0};
    if (key.size >= offset + sizeof padded) {
        return bytes_get_u64_be(key.data + offset);
    }
    if (key.size > offset) {
        memcpy(padded, key.data + offset, key.size - offset);
    }
    return bytes_get_u64_be(padded);
}

static struct prefix_key *entry_key(const struct prefix_node *node, unsigned entry)
{
    void *item = node->items[entry];
    return node->is_leaf ? item : ((struct prefix_node *)item)->lowest;
}

static bool entry_is_before(const struct prefix_node *node, unsigned a, unsigned b)
{
    if (node->ranks[a] != node->ranks[b]) {
        return node->ranks[a] < node->ranks[b];
    }
    return a == 0 || slice_compare(prefix_key_slice(entry_key(node, a)),
                                   prefix_key_slice(entry_key(node, b))) < 0;
}

static bool entry_is_within(const struct prefix_node *node, unsigned entry,
                            const struct search *search)
{
    const int order = slice_compare(prefix_key_slice(entry_key(node, entry)), search->key);
    return order < 0 || (order == 0 && search->bound == PREFIX_AT_OR_BELOW);
}

/* The greatest entry within the bound. Keys are in no CPU cache, so they only break ties. */
static unsigned entry_find(const struct prefix_node *node, unsigned count,
                           const struct search *search)
{
    unsigned best = 0;
    uint64_t gap = UINT64_MAX; /* to the next lower rank; that of a higher one wraps around */
    for (unsigned i = 0; i < count; i++) {
        const uint64_t its = search->rank - 1 - node->ranks[i];
        gap = its < gap ? its : gap;
        if (its == UINT64_MAX && entry_is_within(node, i, search) &&
            entry_is_before(node, best, i)) {
            best = i;
        }
    }
    if (node->ranks[best] == search->rank) {
        return best;
    }
    const uint64_t lower = search->rank - 1 - gap;
    COLUMBA_ASSERT(lower < search->rank);
    for (unsigned i = 1; i < count; i++) {
        if (node->ranks[i] == lower && entry_is_before(node, best, i)) {
            best = i;
        }
    }
    return best;
}

static void node_prefetch(const struct prefix_node *node)
{
    prefetch_bytes(node, sizeof *node);
}

static void *item_find(const struct prefix_node *node, const struct search *search)
{
    /* If a child was split meanwhile, the item may be only its lower half. This repeats at most
     * PREFIX_NODE_ENTRIES times. */
    for (;;) {
        const unsigned count = node->count;
        void *item = node->items[entry_find(node, count, search)];
        if (node->count == count) {
            return item;
        }
    }
}

static struct prefix_node *node_create(struct prefix_tree *tree, bool is_leaf,
                                       struct prefix_key *lowest)
{
    struct prefix_node *node = tree->allocate(tree, sizeof *node);
    atomic_init(&node->count, 0);
    node->is_leaf = is_leaf;
    node->lowest = lowest;
    return node;
}

static void node_append(struct prefix_node *node, uint64_t rank, void *item)
{
    const unsigned count = node->count;
    COLUMBA_ASSERT(count < PREFIX_NODE_ENTRIES);
    COLUMBA_ASSERT(count == 0 || rank >= node->ranks[0]);
    node->ranks[count] = rank;
    atomic_store_explicit(&node->items[count], item, memory_order_relaxed);
    atomic_store_explicit(&node->count, count + 1, memory_order_release);
}

static struct prefix_node *half_copy(struct prefix_tree *tree, const struct prefix_node *full,
                                     const uint8_t entries[PREFIX_NODE_ENTRIES / 2])
{
    struct prefix_node *half = node_create(tree, full->is_leaf, entry_key(full, entries[0]));
    for (unsigned i = 0; i < PREFIX_NODE_ENTRIES / 2; i++) {
        node_append(half, full->ranks[entries[i]], full->items[entries[i]]);
    }
    return half;
}

static void child_split(struct prefix_tree *tree, struct prefix_node *parent, unsigned entry)
{
    const struct prefix_node *full = parent->items[entry];
    COLUMBA_ASSERT(!parent->is_leaf);
    COLUMBA_ASSERT(full->count == PREFIX_NODE_ENTRIES);
    uint8_t sorted[PREFIX_NODE_ENTRIES] = {0};
    for (uint8_t i = 1; i < PREFIX_NODE_ENTRIES; i++) {
        unsigned at = i;
        for (; at > 1 && entry_is_before(full, i, sorted[at - 1]); at--) {
            sorted[at] = sorted[at - 1];
        }
        sorted[at] = i;
    }
    /* The upper half first, so that its keys can be reached at all times. */
    struct prefix_node *upper = half_copy(tree, full, sorted + PREFIX_NODE_ENTRIES / 2);
    node_append(parent, upper->ranks[0], upper);
    parent->items[entry] = half_copy(tree, full, sorted);
}

void prefix_tree_init(struct prefix_tree *tree, struct prefix_key *sentinel)
{
    COLUMBA_ASSERT(sentinel->size == 0);
    struct prefix_node *root = node_create(tree, true, sentinel);
    node_append(root, 0, sentinel);
    atomic_init(&tree->root, root);
    tree->shortcuts = NULL;
}

static struct prefix_shortcut *shortcut_of(struct prefix_tree *tree, uint64_t rank)
{
    const uint64_t golden_ratio = UINT64_C(0x9e3779b97f4a7c15);
    return &tree->shortcuts[rank * golden_ratio >> (64 - SHORTCUT_BITS)];
}

static struct prefix_node *search_start(struct prefix_tree *tree, uint64_t rank)
{
    if (tree->shortcuts == NULL) {
        return tree->root;
    }
    const struct prefix_shortcut *shortcut = shortcut_of(tree, rank);
    if (shortcut->leaf == NULL || shortcut->rank != rank ||
        shortcut->leaf->count == PREFIX_NODE_ENTRIES) {
        return tree->root;
    }
    return shortcut->leaf;
}

/* Full nodes are split on the way down, so a parent always has room. */
struct prefix_key *prefix_tree_locate(struct prefix_tree *tree, struct slice key)
{
    const struct search search = {key, key_rank(key, 0), PREFIX_AT_OR_BELOW};
    struct prefix_node *node = search_start(tree, search.rank);
    if (node->count == PREFIX_NODE_ENTRIES) {
        node = node_create(tree, false, node->lowest);
        node_append(node, 0, tree->root);
        tree->root = node;
    }
    while (!node->is_leaf) {
        const unsigned entry = entry_find(node, node->count, &search);
        struct prefix_node *child = node->items[entry];
        node_prefetch(child);
        if (child->count == PREFIX_NODE_ENTRIES) {
            child_split(tree, node, entry);
        } else {
            node = child;
        }
    }
    tree->leaf = node;
    return node->items[entry_find(node, node->count, &search)];
}

/* An entry with the greatest rank at or below this one. Where that rank is shared, with the key or
 * with another entry, only whole keys could decide. */
static void *item_guess(const struct prefix_node *node, uint64_t rank, bool *out_is_certain)
{
    const unsigned count = node->count;
    COLUMBA_ASSERT(node->ranks[0] <= rank);
    unsigned best = 0;
    unsigned sharers = 0;
    uint64_t gap = rank - node->ranks[0];
    for (unsigned i = 1; i < count; i++) {
        const uint64_t its = rank - node->ranks[i];
        gap = its < gap ? its : gap;
    }
    for (unsigned i = 0; i < count; i++) {
        const unsigned matches = node->ranks[i] == rank - gap;
        best += matches * i; /* a branch would be mispredicted */
        sharers += matches;
    }
    *out_is_certain = sharers == 1 && gap > 0;
    if (sharers > 1) {
        for (best = 0; node->ranks[best] != rank - gap; best++) {
        }
    }
    return node->items[best];
}

void prefix_tree_prefetch(struct prefix_tree *tree, const uint64_t *ranks, size_t count)
{
    COLUMBA_ASSERT(count > 0);
    if (atomic_load(&tree->root)->is_leaf) {
        return;
    }
    if (tree->shortcuts == NULL) {
        const size_t bytes = sizeof *tree->shortcuts << SHORTCUT_BITS;
        tree->shortcuts = memset(tree->allocate(tree, bytes), 0, bytes);
    }
    struct path {
        uint64_t rank;
        struct prefix_node *node;
        bool is_certain;
    } paths[PREFETCH_RANKS_MAX];
    const void *items[PREFETCH_RANKS_MAX];
    struct path *end = paths;
    bool is_certain;
    for (size_t i = 0; i < count && i < PREFETCH_RANKS_MAX; i++) {
        if (i == 0 || ranks[i] != ranks[i - 1]) {
            *end = (struct path){ranks[i], tree->root, true};
            end++;
        }
    }
    while (!paths[0].node->is_leaf) { /* all leaves are equally deep */
        for (struct path *path = paths; path < end; path++) {
            path->node = item_guess(path->node, path->rank, &is_certain);
            path->is_certain &= is_certain;
            items[path - paths] = path->node;
        }
        prefetch_each(items, (size_t)(end - paths), sizeof(struct prefix_node));
    }
    for (const struct path *path = paths; path < end; path++) {
        items[path - paths] = item_guess(path->node, path->rank, &is_certain);
        if (path->is_certain) {
            *shortcut_of(tree, path->rank) = (struct prefix_shortcut){path->rank, path->node};
        }
    }
    prefetch_each(items, (size_t)(end - paths), KEY_PREFETCH_BYTES);
}

void prefix_tree_insert(struct prefix_tree *tree, struct prefix_key *key)
{
    COLUMBA_ASSERT(tree->leaf != NULL);
    node_append(tree->leaf, key_rank(prefix_key_slice(key), 0), key);
    tree->leaf = NULL;
}

static const struct prefix_node *leaf_find(const struct prefix_tree *tree,
                                           const struct search *search)
{
    const struct prefix_node *node = tree->root;
    while (!node->is_leaf) {
        node = item_find(node, search);
        node_prefetch(node);
    }
    return node;
}

struct prefix_key *prefix_tree_floor(const struct prefix_tree *tree, struct slice key,
                                     enum prefix_bound bound)
{
    const struct search search = {key, key_rank(key, 0), bound};
    return item_find(leaf_find(tree, &search), &search);
}

size_t prefix_tree_following(const struct prefix_tree *tree, struct slice key,
                             const void *out_keys[PREFIX_NODE_ENTRIES])
{
    const struct search search = {key, key_rank(key, 0), PREFIX_AT_OR_BELOW};
    const struct prefix_node *leaf = leaf_find(tree, &search);
    const unsigned entries = leaf->count;
    size_t count = 0;
    COLUMBA_ASSERT(entries <= PREFIX_NODE_ENTRIES);
    for (unsigned i = 0; i < entries; i++) {
        if (leaf->ranks[i] >= search.rank) {
            out_keys[count] = leaf->items[i];
            count++;
        }
    }
    return count;
}
