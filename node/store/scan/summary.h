/*
 * The summary of a range of keys: what replicas tell each other to find out where they differ
 * (range-based set reconciliation, A. Meyer 2022).
 *
 *   summary   [bytes looked at u32][stop: key sized] part*
 *   part      [first key sized][rows u32][fingerprint 16 bytes]
 *
 * The parts follow each other without a gap, from the range's begin to its end, or to `stop`, the
 * first key that was not looked at, where a limit ended it. Whoever splits the range chooses them:
 * up to SUMMARY_PARTS_MAX rows are a part each, which makes the summary a list of all keys and
 * their hashes; of more rows the parts have equally many, so a million messages of one conversation
 * are split like a million conversations. Whoever is given the bounds of another's parts sums up
 * between them, names no keys, and leaves out what a limit did not let it finish.
 *
 * A fingerprint is the sum modulo 2^128 of a keyed hash of each row with its key. It does not
 * depend on the order, and costs one pass. The hash is SipHash-2-4 with 128 bits: members choose
 * what rows are made of, and no seed of a faster hash promises anything against who chooses. The
 * key is another one for each comparison, so that nobody can aim at a sum and no accident lasts.
 */
#ifndef COLUMBA_NODE_STORE_SUMMARY_H
#define COLUMBA_NODE_STORE_SUMMARY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cursor.h"
#include "node/store/row/key.h"

#define SUMMARY_PARTS_MAX 128u
#define SUMMARY_PART_MAX_BYTES (1u + KEY_MAX_BYTES + 4u + 16u)
#define SUMMARY_MAX_BYTES (4u + 1u + KEY_MAX_BYTES + SUMMARY_PARTS_MAX * SUMMARY_PART_MAX_BYTES)
/* All bounds between the parts: [key sized]*, ascending. */
#define SUMMARY_BOUNDS_MAX_BYTES ((SUMMARY_PARTS_MAX - 1) * (1u + KEY_MAX_BYTES))

struct fingerprint {
    uint64_t high;
    uint64_t low;
};

struct summary_part {
    struct key_bytes first; /* size 0: the bounds were given */
    uint32_t rows;
    struct fingerprint sum;
};

struct summary {
    uint32_t bytes;
    struct key_bytes stop; /* size 0: to the range's end */
    uint32_t count;
    struct summary_part parts[SUMMARY_PARTS_MAX];
};

/* Makes one, row by row in the order of their keys. */
struct summary_maker {
    struct summary summary;
    uint8_t hash_key[16];
    uint32_t rows;
    uint32_t part_rows; /* of each part, but the last */
    bool has_bounds;
    struct reader bounds;
    struct slice bound; /* the next one; empty: none is left */
};

/* `bounds` NULL: it splits the range itself. */
void summary_begin(struct summary_maker *maker, uint64_t hash_key, const struct slice *bounds);
void summary_add(struct summary_maker *maker, struct slice key, struct slice row);
/* A limit ends it before this key. */
void summary_stop(struct summary_maker *maker, struct slice key);
void summary_write(struct summary_maker *maker, struct writer *writer);

/* What was asked for. */
struct summary_question {
    struct slice begin;
    struct slice end;
    bool has_bounds;
    uint32_t bounds;        /* so many */
    bool is_of_some_tables; /* a limit may be reached by the rows of others alone */
};
/* False: no answer to it, out of order or out of the range. */
bool summary_read(struct slice bytes, const struct summary_question *question,
                  struct summary *out_summary);

/* Where its parts begin, as another's question; the first one begins with the range, whatever its
 * first key is. */
struct slice summary_bounds(const struct summary *summary,
                            uint8_t buffer[SUMMARY_BOUNDS_MAX_BYTES]);

/* All of its parts as one. */
struct summary_part summary_whole(const struct summary *summary);

static inline bool summary_parts_equal(const struct summary_part *a, const struct summary_part *b)
{
    return a->rows == b->rows && a->sum.high == b->sum.high && a->sum.low == b->sum.low;
}

#endif
