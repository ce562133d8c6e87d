/*
 * The order of what RocksDB has not yet written into a table: a tree of prefixes,
 * each with a skip list (Pugh 1990) of its records. A conversation's newest message is the first of
 * its prefix, so it is inserted and found without a search of that list
 * (docs/internals/design/storage.md).
 *
 * A record is RocksDB's: [size of the next two, varint][key][version, u64 little-endian][the rest].
 * Records are in the order of their keys' bytes, those of one key the highest version first.
 *
 * One thread inserts while any number read, without locks: a cursor meets all that was inserted
 * before it was set, and maybe more. Nothing is removed or moved, and nothing is released here.
 */
#ifndef COLUMBA_NODE_STORE_MEMTABLE_H
#define COLUMBA_NODE_STORE_MEMTABLE_H

#include "base/slice.h"

/* A shorter key is its own prefix. */
#define MEMTABLE_PREFIX_BYTES 25u

struct memtable;

/* The ranks (prefix_tree.h) of the keys that come next. It only steers prefetching: a wrong one
 * costs time and changes no result. Each insert uses one up. */
struct memtable_lookahead {
    const uint64_t *ranks;
    size_t count;
    size_t next;
};

struct memtable_options {
    /* Of any alignment. It does not fail, and what it gives lives as long as the table. */
    void *(*allocate)(void *context, size_t size);
    void *context;
    uint64_t seed;                        /* who knows it can choose keys that make searches long */
    struct memtable_lookahead *lookahead; /* may be NULL */
    /* Zeroed words of 32 bits for a Bloom filter, one for about four prefixes. There may be none.
     */
    void *filter;
    size_t filter_words;
};

struct memtable_key {
    struct slice bytes;
    uint64_t version;
};

struct memtable_cursor {
    const uint8_t *record;       /* NULL: there is none */
    const struct prefix *prefix; /* for the table */
};

/* All of it is in memory from `allocate`. */
struct memtable *memtable_create(const struct memtable_options *options);

/* Room for a record, which is written before it is inserted. */
uint8_t *memtable_reserve(struct memtable *table, size_t size);
/* False: its key is there with this version, and stays. */
bool memtable_insert(struct memtable *table, const uint8_t *reserved);

/* Of a key with its version behind it, as in a record. */
struct memtable_key memtable_key_parse(struct slice versioned);
struct memtable_key memtable_key_of(const uint8_t *record);
int memtable_key_compare(struct memtable_key a, struct memtable_key b);

/* False: no record has the key's prefix. It waits for memory once, and a search five times. */
bool memtable_may_have_prefix(const struct memtable *table, struct memtable_key key);
struct memtable_cursor memtable_first(const struct memtable *table);
struct memtable_cursor memtable_last(const struct memtable *table);
struct memtable_cursor memtable_at_or_after(const struct memtable *table, struct memtable_key key);
struct memtable_cursor memtable_last_before(const struct memtable *table, struct memtable_key key);
/* The cursor is at a record. */
struct memtable_cursor memtable_next(struct memtable_cursor cursor);
/* The same, but it ends with the prefix, and so does not wait for the next one's memory. */
struct memtable_cursor memtable_next_in_prefix(struct memtable_cursor cursor);
/* For a long scan: prefetches some prefixes from the cursor's on, and returns about how many. */
size_t memtable_read_ahead(const struct memtable *table, struct memtable_cursor cursor);

#endif
