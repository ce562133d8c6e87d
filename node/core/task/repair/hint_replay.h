/*
 * The replay of hints: what a node has missed is sent to it once it can be reached, the oldest
 * first.
 *
 *   pending --can be reached--> page read -> its messages sent, a window of them -> all durable
 * there ^                                        |--refused, silent--> later again     |
 *      |---------------------------- rows removed <-----------------------------------|
 *
 * A row is removed when the node has said of all of its messages that they are durable, or that it
 * will never take them. One that cannot be read, or is older than hint_life_ms by a clock that has
 * settled, is passed over and counted. What a node is sent is hint_bytes_per_s at most, for it has
 * to catch up with what comes meanwhile, too; after a failure less is under way at once.
 */
#ifndef COLUMBA_NODE_CORE_TASK_HINT_REPLAY_H
#define COLUMBA_NODE_CORE_TASK_HINT_REPLAY_H

#include <stdint.h>

/* Messages under way to one node: what it takes while the first of them waits for its commit. */
#define HINT_WINDOW 256u
/* Nodes that are sent theirs at the same time: each takes a page of memory. */
#define HINT_REPLAYS_MAX 4u
#define HINT_PAGE_ROWS 64u
/* Between two tries, at most. */
#define HINT_PAUSE_MAX_MS 60000u
/* What may be sent at once before its time: a timer is no more precise. */
#define HINT_BURST_MS 20u

struct core;

/* The node can be reached again. */
void hint_replay_reached(struct core *core, uint16_t node);
void hint_replay_tick(struct core *core);
uint64_t hint_replay_next_due_ms(const struct core *core);
/* Before the core's first step: as `hints pause`. */
void hint_replay_pause(struct core *core);

#endif
