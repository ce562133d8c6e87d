/*
 * Where this replica is still to be compared with the others. The ring has 4,096 pieces
 * (machine/changes.h), and each other node a bit for every piece of which both hold some:
 *
 *   changed   somebody has written there, or nothing is known of it
 *   ordered   an administrator wants it
 *   partly    … for some tables only: that is no part of a round, and nothing is known by it
 *   compared  it was, wholly, since this replica began to be rebuilt (task/rebuild.h)
 *
 * What is taken to be compared is cleared before that begins, so a write meanwhile counts anew. A
 * piece that could not be compared, or in which a row could not be mended, is put back, and is
 * `broken` until it is taken from its begin again: a range may end in the middle of it. If it was
 * ordered it is so again, with all its tables.
 */
#ifndef COLUMBA_NODE_CORE_TASK_REPAIR_MAP_H
#define COLUMBA_NODE_CORE_TASK_REPAIR_MAP_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/machine/changes.h"
#include "node/core/machine/cluster.h"

struct repair_peer {
    struct changes shared; /* those of which both hold some */
    struct changes changed;
    struct changes ordered;
    struct changes partly;
    struct changes compared;
    struct changes broken;
    uint64_t tables;     /* for which the piece was taken that was taken last; 0: all */
    bool was_ordered;    /* … and why */
    bool was_visited;    /* since this process began */
    bool was_rebuilding; /* since this process began: it had lost its data, too */
};

/* Unix time in seconds; 0: never. */
struct repair_round {
    uint32_t begun_s;    /* of the one under way, or the last one */
    uint32_t had_s;      /* this replica has all that was anywhere by then … */
    uint32_t had_from_s; /* … since then */
    uint32_t through_s;
};

struct repair_map {
    struct repair_peer *peers;   /* by the node's handle */
    struct repair_round *rounds; /* by piece */
    uint64_t tables;             /* of all that is ordered partly (table_bit) */
    uint16_t peer_count;
};

/* Of the ring, within one range of it. */
struct repair_stretch {
    uint64_t first; /* tokens */
    uint64_t last;
    uint64_t tables; /* 0: all */
    bool is_ordered;
};

int repair_map_init(struct repair_map *map, struct memory *memory, const struct cluster *cluster);
void repair_map_clear(struct repair_map *map, struct memory *memory);

static inline uint32_t piece_of(uint64_t token)
{
    return (uint32_t)(token >> CHANGES_SHIFT);
}

/* Pieces that are ordered in any way, or among the others. */
uint32_t repair_peer_count(const struct repair_peer *peer, const struct changes *others);
/* Adds those of the pieces that both nodes hold. NULL: all pieces. */
void repair_peer_add(const struct repair_peer *peer, const struct changes *pieces,
                     struct changes *added);

static inline bool repair_peer_is_due(const struct repair_peer *peer, uint32_t piece)
{
    return changes_has(&peer->changed, piece) || changes_has(&peer->ordered, piece);
}

/* For every node that holds some of them. NULL: all pieces. */
void repair_map_change(struct repair_map *map, const struct changes *pieces, uint64_t unix_ms);
/* This node has what the other one had in these pieces: they count as compared, and are not due
 * now. That the two are alike is not known; for that they are added to `later`. */
void repair_map_given(struct repair_map *map, uint16_t node, const struct changes *pieces,
                      struct changes *later);
/* All that was compared, or is being compared, does not count. */
void repair_map_restart(struct repair_map *map, uint64_t unix_ms);
/* Those whose round goes on with nodes that can be reached. */
void repair_map_under_way(const struct repair_map *map, const struct cluster *cluster,
                          struct changes *out_pieces);

/* How many are to be compared with the node. */
uint32_t repair_map_due(const struct repair_map *map, uint16_t node);

/* The next stretch that is to be compared with the node, from the token on. False: there is none up
 * to the ring's end. */
bool repair_map_take(struct repair_map *map, const struct cluster *cluster, uint16_t node,
                     uint64_t token, struct repair_stretch *out_stretch);
/* What came of it. */
struct repair_news {
    const struct changes *written; /* since the rounds began */
    uint64_t unix_ms;
};
void repair_map_alike(struct repair_map *map, const struct cluster *cluster, uint16_t node,
                      const struct repair_stretch *stretch, const struct repair_news *news);
void repair_map_return(struct repair_map *map, uint16_t node, const struct repair_stretch *stretch);
/* Before repair_map_alike, where only this replica has all: it stays due, so that no round ends. */
void repair_map_again(struct repair_map *map, uint16_t node, const struct repair_stretch *stretch);

#endif
