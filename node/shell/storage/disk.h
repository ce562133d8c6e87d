/*
 * The disk, looked at a few times a second, and whenever much was written. Room: told to the core,
 * the others (gossip) and the log when it changes; a node that starts on a full disk starts in that
 * state. Damage: what the engine could not read is counted, and told in one line with file and
 * range, not more often than once in DISK_DAMAGE_TOLD_MS.
 */
#ifndef COLUMBA_NODE_SHELL_DISK_H
#define COLUMBA_NODE_SHELL_DISK_H

#include <stdbool.h>
#include <uv.h>

#include "base/disk_reserve.h"
#include "base/limits.h"

#define DISK_LOOK_MS 200u
/* The next look is due when so much was taken for the store since the last one: a node that is
 * flooded writes far more in DISK_LOOK_MS than a small reserve holds. */
#define DISK_LOOK_BYTES (1u * MIB)
/* Every byte is written twice before the first copy goes: to the log, and to a table. */
#define DISK_COPIES 2u

#define DISK_DAMAGE_TOLD_MS 60000u

struct node;

struct disk {
    uv_timer_t timer;
    bool is_open;
    bool is_full;
    enum disk_reserve reserve; /* RESERVE_NONE unless it is full */
    uint64_t reclaimed_rows;   /* rows_cleaned when reclaim_poll last acted */
    uint64_t reclaimed_writes; /* reserve_writes, likewise */
    uint64_t taken_bytes;      /* for the store, since the last look */
    uint64_t damage_told;      /* how often there was damage, when it was told last … */
    uint64_t damage_due_ms;    /* … and when it may be told again */
    uint64_t kept_logs_lost;   /* as it was told */
};

struct disk_usage {
    uint64_t total_bytes; /* 0: unknown */
    uint64_t free_bytes;
    uint64_t writable_bytes; /* before writes are rejected */
};

struct disk_usage disk_usage_of(const struct node *node);
/* Looks once, then again and again. */
void disk_watch(struct node *node);
void disk_close(struct node *node);
/* So many bytes more were taken for the store: looks, if it is due. */
void disk_written(struct node *node, size_t bytes);

#endif
