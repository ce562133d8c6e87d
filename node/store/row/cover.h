/*
 * The COVER row, which follows the WIDE rows of a partition and holds its range deletions
 * (docs/internals/design/storage.md). A cover counts as a deletion of every row in its range,
 * whether that row is stored or not. Whoever judges a row first merges that deletion into it.
 *
 * Each cover is a cell with the deletion's timestamp, whose sub-key is the range:
 *
 *   ALL      the deletion begins a generation (truncation.h)
 *   STAMPED  it does not, and so leaves FIRST and GREATEST cells
 *
 * A put that has not heard of a cover lacks its generation, and the range is too wide to lose all
 * such puts. So the deletion carries the row's FIRST and GREATEST cells with later timestamps over
 * into its generation.
 *
 * A merge drops each cover that another one includes. A queue that is trimmed from its start
 * therefore keeps a single one.
 */
#ifndef COLUMBA_NODE_STORE_ROW_COVER_H
#define COLUMBA_NODE_STORE_ROW_COVER_H

#include "node/store/row/truncation.h"

/* What a replica accepts, because every read of the partition carries the row. */
constexpr size_t COVERS_MAX_BYTES = 4 * KIB;
/* Of a row with one cover. */
constexpr size_t COVER_ROW_BYTES = SUBKEY_RANGE_MAX_BYTES + 16;

struct cover {
    struct slice from;
    struct slice to; /* exclusive; empty: the partition's end */
    uint64_t stamp;
    bool begins_generation;
};

struct slice cover_encode(const struct cover *cover, uint8_t buffer[COVER_ROW_BYTES]);

/* In the calls below, `covers` is a COVER row, or empty. */

/* The smallest range that includes them all. There must be one. */
struct cover covers_span(struct slice covers);
/* Whether one of them deletes all that this one does. */
bool covers_include(struct slice covers, const struct cover *cover);
/* The mutation that they stand for in this row, in the arena. Empty: none covers its key. */
[[nodiscard]] enum columba_error covers_deletion(struct slice covers, const struct packed_row *row,
                                                 struct arena *arena, struct slice *out_deletion);
/* Merges that deletion into the row, which is empty if it is not stored. The result lies in the
 * arena, or is the row itself. Errors are those of row_merge. */
[[nodiscard]] enum columba_error covers_apply(struct slice covers, struct slice key,
                                              struct arena *arena, struct slice *row);
/* Whether covers_apply has removed a column of the stored row, or changed one's generation. */
bool covers_have_changed(struct slice stored, struct slice covered);
/* After a merge: drops the covers that another one includes. */
[[nodiscard]] enum columba_error covers_reduce(struct arena *arena, struct slice *covers);

#endif
