/* A coordinated read (read.h) of a range of an application's rows, which may be dead. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_READ_ROWS_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_READ_ROWS_H

#include "node/core/coordinator/read/read.h"

/* As read_start, for a range of WIDE rows whose result the calls below take. */
void read_rows_start(struct core *core, struct op *op, const struct partition *partition,
                     struct message_read query, enum consistency level, op_next *done);
/* Tells the replicas of the dead rows with which the page begins, if it has at least `least`. */
void read_rows_tell_dead(struct core *core, const struct coordinated_read *read, uint32_t least);
/* The key after which the next page begins, if there are more: the page's last one, or the end of
 * the dead rows that follow it (replica/page/dead_rows.h). It lives as long as the result. */
struct slice read_rows_next(const struct coordinated_read *read);
/* Whether no replica that has answered has a row in the partition that is later than `stamp`. */
bool read_rows_are_earlier(const struct coordinated_read *read, uint64_t stamp);

#endif
