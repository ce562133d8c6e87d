/*
 * Finds runs of tombstones while they are written, so that no reader has to (dead_runs.h).
 *
 * At most once in an interval, a probe starts at the latest deletion and scans both ways up to a
 * live message, jumping over known runs. A lone deletion costs two short reads, and a mass deletion
 * reads each tombstone once. A probe that fails is forgotten: a later one or a reader finds the
 * run.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_TOMBSTONE_PROBE_H
#define COLUMBA_NODE_CORE_REPLICA_TOMBSTONE_PROBE_H

#include "node/core/replica/page/dead_runs.h"

struct core;

struct probe_origin {
    struct id conversation;
    struct id clustering;
};

/* As a dead_run. */
struct probed_run {
    struct id first;
    struct id last;
    uint64_t unix_ms;
    uint8_t passes;
};

struct tombstone_probe {
    struct probe_origin next;
    uint32_t deletions; /* since the last probe began */
    uint64_t due_ms;
    bool is_running;
    bool has_found; /* the last probe found a run, so deletions are probably going on */
    /* Of the running probe. */
    struct probe_origin origin;
    bool backwards;
    struct probed_run run;
    struct probed_run unwritten; /* around the origin; scans may have missed writes outside it */
};

/* A row of a message has entered the open batch. */
void tombstone_probe_note(struct tombstone_probe *probe, const struct probe_origin *message,
                          bool is_deletion);
void tombstone_probe_tick(struct core *core);
/* UINT64_MAX: nothing waits. */
uint64_t tombstone_probe_due_ms(const struct core *core);

#endif
