/*
 * Before cluster format 22, rounds say how far replicas are known to be alike. The scrub does
 * since.
 *
 * A *round* of a piece begins when it is to be compared with all of them, and ends when that was
 * done with each. What was on any replica when it began is then on this one; and on all, if nothing
 * came to this one since: else with the next round that begins after the end of this one, for what
 * came late may have been found on one replica after another one was compared. So the piece is
 * *repaired through* the begin of a round, which is what deletions wait for (task/garbage.h).
 */
#ifndef COLUMBA_NODE_CORE_TASK_ROUNDS_H
#define COLUMBA_NODE_CORE_TASK_ROUNDS_H

#include "node/core/task/repair/repair_map.h"

struct core;

/* NULL: of all pieces. */
void rounds_begin(struct repair_map *map, const struct changes *pieces, uint64_t unix_ms);
/* The piece was compared with one more node, which may end its round. */
void round_advance(struct repair_map *map, uint32_t piece, const struct repair_news *news);
/* Of the stretch that is being compared. */
bool round_is_older(const struct core *core, uint64_t age_s);
uint64_t rounds_through_ms(const struct core *core, uint64_t first, uint64_t last);
/* A clock was wrong that said when rounds began. */
void repair_map_doubt(struct repair_map *map);
/* All replicas of the piece have what any of them had by then. Where there is no other replica:
 * always. Unix time; 0: not known. */
uint64_t repair_map_through_ms(const struct repair_map *map, uint32_t piece, uint64_t unix_ms);

#endif
