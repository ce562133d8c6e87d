/*
 * How deleting a row or truncating its table removes its FIRST and GREATEST cells, which no
 * timestamp can (docs/internals/design/storage.md).
 *
 * A version of a WIDE row has a generation: the value of its TRUNCATED cell, or 0. A merge keeps
 * these cells only from the versions of the highest generation. That is a join, because it orders
 * versions by generation first. A write that is meant to outlast a deletion must therefore carry
 * the row's generation.
 */
#ifndef COLUMBA_NODE_STORE_TRUNCATION_H
#define COLUMBA_NODE_STORE_TRUNCATION_H

#include "node/store/row/row.h"

/* Of a row with a deletion and a generation. */
#define TRUNCATION_ROW_BYTES 32U

/* Whether it is a FIRST or GREATEST cell of a WIDE row. */
bool cell_needs_generation(const struct cell *cell);
uint64_t truncation_generation(struct slice row);
/* Whether the row has a FIRST or GREATEST cell. */
bool truncation_needs_generation(struct slice row);
/* Whether a merge with the stored row would drop cells of the mutation for their generation. */
bool truncation_outdates(struct slice stored, struct slice mutation);
/* The highest of the row's timestamps and its generation. 0: it has neither. */
uint64_t truncation_latest(struct slice row);
/* If the mutation is a deletion whose generation may drop cells that were put after it: the stored
 * row's latest timestamp. Otherwise 0. */
uint64_t truncation_overreach(struct slice stored, struct slice mutation);

/* After the cells of a row's columns. */
void truncation_generation_write(struct row_writer *row, uint64_t generation);
/* The mutation that deletes a row at `stamp`, and may begin the generation `stamp`. */
struct slice truncation_mutation(uint64_t stamp, bool begins_generation,
                                 uint8_t buffer[TRUNCATION_ROW_BYTES]);
/* The mutation that begins the generation `stamp` in an empty row. It keeps the tombstone's time,
 * so repeated truncations do not keep the row from being purged. */
struct slice truncation_renewal(struct slice stored, uint64_t stamp,
                                uint8_t buffer[TRUNCATION_ROW_BYTES]);
/* What to write in place of a client's mutation with this timestamp. A put from before the row's
 * generation has no effect. Empty: no memory. */
struct slice truncation_rebase(struct slice stored, struct slice mutation, uint64_t stamp,
                               struct arena *arena);

/* Before a merge: replaces the versions by those without outdated cells, if there are any. */
enum columba_error truncation_align(const struct slice **versions, size_t *count,
                                    struct arena *arena);

#endif
