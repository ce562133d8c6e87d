/* Whether a mutation of a WIDE row would lose, wholly or in part, to what is stored. */
#ifndef COLUMBA_NODE_STORE_ROW_LOSS_H
#define COLUMBA_NODE_STORE_ROW_LOSS_H

#include "node/store/row/row.h"

/* The highest timestamp in `stored` that keeps the row from showing what the mutation asks for, at
 * the time `unix_ms`. 0: there is none, as for a retry. FIRST and GREATEST cells do not merge
 * by the later timestamp, so they count only where they outlive a deletion, and then with their
 * generation. `stored` may be empty. */
uint64_t row_loss_stamp(struct slice stored, struct slice mutation, uint64_t unix_ms);
/* Whether the mutation puts a column into a row that was deleted permanently. */
bool row_loss_is_permanent(struct slice stored, struct slice mutation);

#endif
