/*
 * Crowded messages: those whose row has no space for another user's reaction or hiding. They need
 * cluster format 21.
 *
 *   MARK     message, user           that user's reaction and hiding
 *   TALLY    message, byte           the totals of the MARK rows whose user ids begin with the byte
 *   MESSAGE  column TOTALS           the totals of the TALLY rows; it marks the message as crowded
 *
 * A reader gets the message's row, joined with the MARK rows that concern it (join.h). A reaction
 * is followed by a recount of its TALLY row and of the message's totals (recount.h). With 100,000
 * reactions that reads about 650 small rows.
 *
 * Totals are [version 16][tally, proto/tally.h], and the greater value wins. The version is the sum
 * of the timestamps counted, so it grows with every change, whatever the clocks say. Nothing is
 * incremented, so no retry counts twice. Each level is written before it is read: of concurrent
 * reactions, the last to write sees all the others, and its version is the greatest. That holds
 * within one quorum, so a reaction that arrives from outside it is counted again
 * (task/recounts.h).
 *
 * MARK and TALLY rows end with their message: records omit them at once, and the next round of
 * task/cleanup/garbage.h removes them.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CROWD_H
#define COLUMBA_NODE_CORE_COORDINATOR_CROWD_H

#include "node/core/machine/op.h"
#include "node/store/row/row.h"

struct crowd_key {
    struct id message;
    struct id user; /* without its keyspace, so that an export fits any other */
};

struct crowd_key crowd_key_of(const struct id *message, const struct id *user);
/* Is it a crowded message's row, or one of its MARK and TALLY rows? */
bool crowd_owns(uint8_t table, struct slice row);
/* Does this reaction or hiding go into a MARK row, rather than into the message's? */
bool crowd_takes(struct slice message_row, const struct cell *cell);
/* Reads the row of the message; `next` is called with op->status. */
void crowd_message_read(struct core *core, struct op *op, const struct id *conversation,
                        const struct id *message, enum consistency level, op_next *next);
/* Is the message deleted, purged, or expired by that time? */
bool crowd_has_ended(const struct id *message, struct slice row, uint64_t unix_ms);
/* Advances through a message's row to the user's reaction. Users come in ascending order. */
bool crowd_inline_find(struct row_reader *cells, struct slice user, struct cell *out_cell);
/* A user may have a reaction in both rows, if one coordinator did not know that the message is
 * crowded. An equal timestamp with no value is the removal that came with the MARK row. */
bool crowd_inline_wins(const struct cell *inline_cell, const struct cell *mark);
/* A joined row's TOTALS count the reactions before this timestamp. UINT64_MAX: all. */
uint64_t crowd_totals_until(const struct cell *totals);
/* The tally of a TOTALS cell. */
struct slice crowd_tally_of(const struct cell *totals);

/* What one packed row of these needs, with at most one reaction or one tally. */
#define CROWD_ROW_BYTES (TOTALS_MAX_BYTES + 128u)
/* The MARK row for a cell of the message's row, and the message's flag. If the message's row has a
 * reaction of the user's, it is removed, and `replaced_stamp` is that of the user's newest in
 * either row; else 0. Two rows. */
void crowd_mark_pack(struct writer *packed, const struct crowd_key *key, const struct cell *cell,
                     uint64_t replaced_stamp);
void crowd_row_pack(struct writer *packed, enum table table, struct slice clustering,
                    const struct cell *cells, size_t count);

#endif
