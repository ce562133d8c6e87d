/*
 * Rows that nobody needs any more go for good, where another replica has found that all have them
 * (task/garbage.h): they are removed here, in one batch. A row that was needed at the time that was
 * said stays.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_COLLECT_H
#define COLUMBA_NODE_CORE_REPLICA_COLLECT_H

#include "node/core/machine/op.h"
#include "node/store/row/garbage_row.h"
#include "node/store/row/schema.h"
#include "ring/token.h"

static inline bool collect_is_of_application(uint32_t table)
{
    return table == TABLE_WIDE || table == TABLE_PARTITION || table == TABLE_COVER;
}
/* Are its rows named by sized keys, rather than by ids? */
static inline bool collect_names_keys(uint32_t table)
{
    return collect_is_of_application(table) || table == TABLE_THREAD ||
           table_follows_message(table);
}
/* Are there rows in this table that may go? */
static inline bool collect_takes(uint32_t table)
{
    return table == TABLE_MESSAGE || table == TABLE_CHANGE || collect_names_keys(table);
}
static inline uint32_t collect_partition_kind(uint32_t table)
{
    return collect_is_of_application(table) ? PARTITION_WIDE : PARTITION_CONVERSATION;
}

/*
 * An application may put something into a row that went long ago while it is being removed. So it
 * is remembered into which batch the rows were written last, those of a bucket together: a row goes
 * only if nothing was on its way into it when it was read, and nothing came since.
 */
#define WRITTEN_BUCKETS 1024u
struct written_rows {
    uint64_t batches[WRITTEN_BUCKETS];
};
/* A wide row is gathered into the open batch. */
void collect_note(struct core *core, const struct id *partition, struct slice clustering);

/* Drops or trims a stored row that is or has garbage, in the open batch. False: no memory. */
bool collect_row(struct core *core, struct slice key, struct slice row,
                 const struct garbage_times *times);

void replica_collect(struct core *core, const struct message_collect *collect,
                     const struct answer_to *to);

#endif
