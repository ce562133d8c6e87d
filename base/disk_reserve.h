/*
 * What the reserve of a full disk may still be used for. Each level includes those before it. The
 * level falls as the reserve shrinks, so reads cannot take the space that the remedies need.
 *
 * The numbers are on the wire, where a write names the level that it needs.
 */
#ifndef COLUMBA_BASE_DISK_RESERVE_H
#define COLUMBA_BASE_DISK_RESERVE_H

#include "base/cluster_format.h"

enum disk_reserve {
    RESERVE_NONE = 0,
    RESERVE_FOR_RING = 1,    /* agreeing on a topology: adding a node, dropping a keyspace */
    RESERVE_FOR_REMOVAL = 2, /* tombstones of erasure, cleanup and services; compaction follows */
    RESERVE_FOR_READS = 3,   /* read repair that a read needs; device positions; users' deletions */
};

#endif
