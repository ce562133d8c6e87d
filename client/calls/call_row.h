/* What the calls about rows, batches and tables share. False: the future has failed. */
#ifndef COLUMBA_CLIENT_CALLS_CALL_ROW_H
#define COLUMBA_CLIENT_CALLS_CALL_ROW_H

#include "client/runtime/library.h"

/* Makes future->state a WIDE_WRITE to the partition, without a row. NULL: the future has failed. */
struct message_wide_write *row_write_begin(struct columba_future *future, const char *table,
                                           struct slice partition);
/* Gives that write a timestamp unless it has one, and submits it. For call_when_timed. */
void row_write_timed(struct columba_future *future);
/* The step that takes its response. */
void row_write_done(struct part *part, const struct message *answer);
/* The timestamp of a write that begins now. The client knows the nodes' time. */
uint64_t row_stamp_make(const struct columba_future *future);

bool row_key_check(struct columba_future *future, struct slice key);
bool row_columns_encode(struct columba_future *future, const struct columba_row_column *columns,
                        size_t count, bool are_removed, struct slice *out_bytes);

/* From a name that is empty or valid (proto/tables/table_name.h), with copies in the future's
 * arena. */
bool row_partition_fill(struct columba_future *future, const struct id *id, struct slice name,
                        struct columba_partition *out_partition);

#endif
