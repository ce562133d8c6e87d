/*
 * Storage keys: one typed struct, one encode/decode pair for each of the two spaces.
 *
 *   rows   [token 8 B, big-endian][partition 16 B][table 1 B][clustering]
 *   local  [local table 1 B][clustering …]
 *
 * The token comes first, so a token range is one contiguous key range. Message clustering is the
 * bitwise complement of the message id, so that a forward scan meets the newest first.
 */
#ifndef COLUMBA_NODE_STORE_KEY_H
#define COLUMBA_NODE_STORE_KEY_H

#include <stdbool.h>

#include "base/id.h"
#include "base/slice.h"
#include "node/store/row/schema.h"

/* The longest of a table, and a byte behind it: what follows a key begins there. */
#define KEY_CLUSTERING_MAX_BYTES (WIDE_KEY_MAX_BYTES + 1u)
#define KEY_PREFIX_BYTES (8u + ID_BYTES + 1u)
#define KEY_MAX_BYTES (KEY_PREFIX_BYTES + KEY_CLUSTERING_MAX_BYTES)

struct row_key {
    uint64_t token;
    struct id partition;
    uint8_t table; /* enum table; a number that is not in the schema does not decode */
    uint8_t clustering_size;
    uint8_t clustering[KEY_CLUSTERING_MAX_BYTES];
};

/* Encoded key bytes, by value. */
struct key_bytes {
    uint8_t size;
    uint8_t bytes[KEY_MAX_BYTES];
};
_Static_assert(KEY_MAX_BYTES <= UINT8_MAX, "a key's size is a byte");

static inline struct slice key_slice(const struct key_bytes *key)
{
    return slice_of(key->bytes, key->size);
}

struct key_bytes row_key_encode(const struct row_key *key);
/* False: not a key of the rows space (table unknown, or a clustering of another size). */
bool row_key_decode(struct slice bytes, struct row_key *out_key);
/* Only a view of the clustering; false where it would not decode. */
bool row_key_clustering(struct slice bytes, struct slice *out_clustering);
/* Only the table, without decoding the rest; 0 if too short. */
uint8_t row_key_table(struct slice bytes);

/* The key must have a whole prefix. */
static inline struct id row_key_partition(struct slice bytes)
{
    struct id partition;
    memcpy(partition.bytes, bytes.data + sizeof(uint64_t), ID_BYTES);
    return partition;
}

/* A table in a set of them; 0 for a number that none can have. */
static inline uint64_t table_bit(uint8_t table)
{
    return table < 64 ? UINT64_C(1) << table : 0;
}
/* As in the schema, in small letters or capitals; 0: there is none. */
uint8_t table_named(struct slice name);

/* The rows of partitions whose tokens lie between two: from this key on … */
struct key_bytes tokens_begin_key(uint64_t first);
/* … and in front of this one. */
struct key_bytes tokens_end_key(uint64_t last);
/* The last token of which a key may lie in front of this one, which has a token at least. */
uint64_t token_before_key(struct slice end);

/* How many bytes of clustering the table's keys have, each (those of WIDE at most); -1 for a table
 * that is not known. */
int table_clustering_bytes(uint8_t table);
/* Can a key of the table have so many? */
bool table_clustering_fits(uint8_t table, size_t bytes);
/* How many clusterings there are, each behind its size; 0: one of them is none of this table. */
uint32_t clusterings_count(uint8_t table, struct slice sized);

/* A clustering of one id, as is or inverted (TABLE_MESSAGE). */
void clustering_of_id(enum table table, const struct id *id, uint8_t out_clustering[ID_BYTES]);
struct id clustering_to_id(enum table table, const uint8_t clustering[ID_BYTES]);

/* The start counter is in a sequence's high bits, a count in this many low ones. */
#define SEQUENCE_COUNT_BITS 40

/* LOCAL_OUTBOX, LOCAL_ARRIVAL, LOCAL_RUNS, LOCAL_TASK, LOCAL_CHANGES and LOCAL_SWEEP. */
struct key_bytes local_sequence_key(enum local_table table, uint64_t sequence);
/* False: not a key of the table. */
bool local_sequence_key_decode(enum local_table table, struct slice bytes, uint64_t *out_sequence);
struct key_bytes local_log_key(uint64_t token, const struct id *user, uint64_t sequence);
bool local_log_key_decode(struct slice bytes, struct id *out_user, uint64_t *out_sequence);
/* A hint's row, and what is known of all hints for the host. */
struct key_bytes local_hint_key(const struct id *host, uint64_t sequence);
bool local_hint_key_decode(struct slice bytes, uint64_t *out_sequence);
struct key_bytes local_hinted_key(const struct id *host);
bool local_hinted_key_decode(struct slice bytes, struct id *out_host);
/* name: at most 32 bytes. */
struct key_bytes local_meta_key(const char *name);

#endif
