/*
 * Runs of dead WIDE rows (dead_runs.h), which let a scan jump over deleted and expired rows.
 *
 * Unlike a run of messages, one of rows is found by a coordinator, in a page that it has merged,
 * repaired and covered. It tells the replicas that answered. A later scan jumps only as far as all
 * replicas that it reads know of. So it misses no acknowledged put, and never takes a row for
 * deleted whose tombstone is on a minority.
 *
 * Only a put can bring a row back, so only a put cuts a run. The latest ones are remembered, to cut
 * a run that was found while they were on their way.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_PAGE_DEAD_ROWS_H
#define COLUMBA_NODE_CORE_REPLICA_PAGE_DEAD_ROWS_H

#include "node/core/replica/page/dead_runs.h"
#include "proto/message.h"

struct core;
struct packed_row;

/* Ten milliseconds of a busy node. A run that comes later is found again by the next scan. */
constexpr uint32_t ROW_PUTS_MAX = 1024;

struct row_put {
    uint64_t batch;
    struct id partition;
    struct clustering key;
};

struct row_puts {
    uint64_t count; /* since the start */
    struct row_put ring[ROW_PUTS_MAX];
};

/* The lowest key that is not below this bound of a range, which may be empty or too long a key. */
struct clustering dead_rows_first(struct slice from);

/* A mutation of a WIDE row goes into the open batch. */
void dead_rows_note(struct core *core, const struct id *partition, const struct packed_row *row);
/* The run was found by a read that began when the batch `durable` was the newest one. */
void dead_rows_put(struct core *core, const struct id *partition, const struct dead_run *run,
                   uint64_t durable);
/* The far end of the run that has this key, valid until the runs change. Empty: none has. */
struct slice dead_rows_end(const struct core *core, const struct id *partition,
                           const struct dead_runs_view *view, struct slice key);

/* What a DEAD_RUN must name if it is of a read that began then. */
uint64_t dead_rows_mark(const struct core *core, uint64_t durable);
void replica_dead_run(struct core *core, const struct message_dead_run *told);

#endif
