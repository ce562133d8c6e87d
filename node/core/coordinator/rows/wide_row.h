/*
 * An application's row, between how it is asked for (proto/wide.h) and how it is stored
 * (TABLE_WIDE in node/store/row/schema.h): a cell for each column and each element of a set.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_WIDE_ROW_H
#define COLUMBA_NODE_CORE_COORDINATOR_WIDE_ROW_H

#include "base/arena.h"
#include "base/cursor.h"
#include "base/error.h"
#include "proto/message.h"
#include "proto/wide.h"

/* Names that may be asked for at once: each column of a page is held against them. */
#define WIDE_NAMES_MAX 64u

#define WIDE_ROW_IS_FULL "the row is full: its columns may total at most 128 KiB"
#define WIDE_ROW_IS_GONE "the row was permanently removed"

/* NULL: it can be stored. Else what is wrong with it. */
const char *wide_write_problem(const struct message_wide_write *write);
/* The row to be merged, of a write that has no problem; its cells carry the stamp, as far as
 * the cluster format allows. Empty: no memory. */
struct slice wide_row_make(const struct message_wide_write *write, uint64_t stamp, uint32_t format,
                           struct arena *arena);

/* The same for one column. */
struct slice wide_row_of_column(const struct wide_column *column, uint64_t stamp,
                                struct arena *arena);

/* As a write carries it. Empty: no memory. */
struct slice wide_row_pack(struct slice key, struct slice row, struct arena *arena);

/* What is written if the condition is met. */
struct message_wide_write wide_change_write(const struct message_wide_change *change);
/* NULL: it can be judged and stored. */
const char *wide_change_problem(const struct message_wide_change *change);
/* What is to be seen of the stored row (empty: there is none) at that time meets the condition. */
bool wide_row_meets(struct slice row, uint64_t unix_ms, const struct message_wide_change *change);
/* The highest stamp in it, of what is removed too. */
uint64_t wide_row_newest(struct slice row);

/* NULL: rows lie between these keys. */
const char *wide_range_problem(struct slice from, struct slice to);
/* [sized]*, at most WIDE_NAMES_MAX. */
bool wide_names_are_valid(struct slice names);
/* What is to be seen of a stored row at that time, of these names (empty: of all): columns. Nothing
 * is written where there is none, and never more than the row has bytes. */
void wide_row_show(struct slice row, uint64_t unix_ms, struct slice names, struct writer *columns);
/* The same for the columns that a change without a problem names, in its write or its condition. */
void wide_row_show_named(struct slice row, uint64_t unix_ms,
                         const struct message_wide_change *change, struct writer *columns);

#endif
