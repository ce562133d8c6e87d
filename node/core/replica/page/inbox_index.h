/*
 * The order of long inboxes, in memory: for each list (node/store/row/activity.h), the places of
 * its conversations. An index only chooses the keys of a page, whose rows come from the store. It
 * is local to the replica, and a scan of the inbox rebuilds it after a start or an eviction.
 *
 * In a complete index, each row of the inbox is either stale or indexed as the store has it:
 *   1. Every write that the core emits makes its row stale.
 *   2. A row that was read is indexed only if its last write was committed before the read began.
 *   3. A scan completes an index only if the writes from before the index were committed by then.
 *
 * An index that finds no memory is discarded. The least recently opened one is evicted first.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_INBOX_INDEX_H
#define COLUMBA_NODE_CORE_REPLICA_INBOX_INDEX_H

#include "base/list.h"
#include "base/memory.h"
#include "node/store/row/activity.h"

/* Chains stay short: the smallest budget holds about a thousand indexes. */
#define INBOX_INDEX_BUCKETS 1024U

struct inbox_index;

struct inbox_indexes {
    struct memory *memory;
    uint64_t seed;
    uint64_t bytes;
    uint64_t max_bytes; /* one index may have half of it */
    uint32_t min_rows;  /* a shorter inbox is scanned each time */
    struct list by_use;
    struct inbox_index *buckets[INBOX_INDEX_BUCKETS];
};

/* The rows that a page has to read. */
struct inbox_candidates {
    struct id *conversations;
    uint32_t count;
    bool has_horizon; /* the list may have other rows, but only behind this place */
    struct activity_place horizon;
};

/* The budget follows the size of the history cache. NULL: no memory. */
struct inbox_indexes *inbox_indexes_create(struct memory *memory, uint64_t history_cache_bytes,
                                           uint64_t seed);
void inbox_indexes_destroy(struct inbox_indexes *indexes);
/* An inbox row is merged or dropped in this batch. */
void inbox_indexes_write(struct inbox_indexes *indexes, struct slice key, uint64_t batch);
bool inbox_indexes_include(struct inbox_indexes *indexes, const struct id *user);

/* The user's index or a new one, for one reader at a time. It is not evicted until it is closed.
 * No write to the inbox is in a batch after `written`. NULL: no memory. */
struct inbox_index *inbox_index_open(struct inbox_indexes *indexes, const struct id *user,
                                     uint64_t written);
void inbox_index_close(struct inbox_index *index);

/* A row from a read that began after the batch `durable`. An empty one is not in the store. */
void inbox_index_put(struct inbox_index *index, const struct packed_row *row, uint64_t durable);
/* All rows were put, by a scan that began after the batch `durable`. */
void inbox_index_scanned(struct inbox_index *index, uint64_t durable);
/* For an empty page, in its arena. False: the index is incomplete, or there is no memory. */
bool inbox_index_select(const struct inbox_index *index, const struct activity_page *page,
                        struct inbox_candidates *out_candidates);

#endif
