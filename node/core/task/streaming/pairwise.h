/*
 * Anti-entropy, pair by pair: this replica's rows are compared with those of each other replica.
 * From cluster format 22 on, this runs only while the node rebuilds or gains ranges, and scrub.h
 * does the rest. In earlier formats it runs all day long.
 *
 *   changes --every pause--> due, for each other node --a stretch at a time--> compared
 *                             ^                                                  |  alike: done
 *                             |------- to be compared again -------- mended <----|  rows differ
 *
 * The ring has 4,096 pieces (machine/changes.h). One that was written to is compared soon with each
 * node that holds some of it, and is done with when they were found alike by a comparison that
 * began after the last write's commit; either side's bit is enough (task/repair_map.h). After a
 * start nothing is known, so all of them are compared; and each is once a week, whatever happened.
 * While nothing changes nothing is asked.
 *
 * Who differs is found by reconcile.h. The rows themselves are mended by a read of those rows from
 * all replicas that are alive (task/mend.h), with everything that has to be seen to when two bodies
 * stand under one id. There is one way in which replicas are made alike, and this only finds out
 * where.
 *
 * What is compared: all rows that merge, as they are kept; messages that are over as gone, for each
 * replica forgets those at its own time. Users' logs are a replica's own and are left out.
 *
 * One question at a time, while the rows that earlier ones found are mended; and a pause by the
 * bytes that were looked at: so many a second, and a small part of it while clients are delayed
 * on either side (machine/background.h), unless the round is a week old.
 */
#ifndef COLUMBA_NODE_CORE_TASK_PAIRWISE_H
#define COLUMBA_NODE_CORE_TASK_PAIRWISE_H

#include "node/core/task/repair/repair.h"

void repair_tick(struct core *core);
uint64_t repair_next_due_ms(const struct core *core);
/* What lies behind one token, up to the other one, is to be compared now (alike: everything); a
 * task says how far that is. Of these tables (table_bit); 0: of all. */
void repair_order(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables);
/* Whatever was compared until now does not count any more: it is compared again, at once. */
void repair_anew(struct core *core);
/* In these pieces this node has been given all that the other one had of what it lacked. */
void repair_given(struct core *core, uint16_t node, const struct changes *pieces);
/* The node can be reached again: what it is to be compared in is seen to now. */
void repair_reached(struct core *core, uint16_t node);
/* How many pieces are still to be compared, over all nodes; and with those that cannot be reached.
 */
uint32_t repair_left(const struct core *core);
uint32_t repair_held_up(const struct core *core);

#endif
