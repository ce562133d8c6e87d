/*
 * Rows that a read had to merge out of many versions.
 *
 * Every write of a row is one more version in the memtable, and every read merges them all: a row
 * that is written and read all the time, a counter say, would cost more with each write until the
 * next flush. So readers note such rows here, and the thread that commits writes each of them anew
 * as the one value that it is. Reads stop at that.
 *
 * (RocksDB's own remedy, max_successive_merges, searches the memtable for every write of every
 * row.)
 *
 * Any thread.
 */
#ifndef COLUMBA_NODE_STORE_DEEP_ROWS_H
#define COLUMBA_NODE_STORE_DEEP_ROWS_H

#include <pthread.h>

#include "node/store/row/key.h"

/* Versions from which on a row is deep. */
#define DEEP_VERSIONS 16u
/* What one commit is held up for at most. One that finds no room is noted by a later read. */
#define DEEP_ROWS_MAX 64u

struct deep_rows {
    pthread_mutex_t mutex;
    uint32_t count;
    struct key_bytes keys[DEEP_ROWS_MAX];
};

/* A row as a read has merged it. */
struct merged_row {
    struct slice key;
    size_t bytes;
    size_t versions;       /* that lie over its last whole value */
    size_t versions_bytes; /* of those */
};

void deep_rows_init(struct deep_rows *rows);
void deep_rows_clear(struct deep_rows *rows);
/* Noted, if it is deep. */
void deep_rows_tell(struct deep_rows *rows, const struct merged_row *row);
bool deep_rows_has_any(struct deep_rows *rows);
/* False: none is noted. */
bool deep_rows_take(struct deep_rows *rows, struct key_bytes *out_key);

#endif
