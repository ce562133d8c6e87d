/*
 * The one controller that puts clients before background work.
 *
 * It samples each replica response that a client is waiting for. A sample's queueing delay is its
 * response time minus the shortest that the same replica has needed. It covers the event loops,
 * the link and the replica's disk, but neither distance nor the time of an application's backend.
 *
 * A window with too many delayed samples halves the rate of all background work, and each calm
 * second doubles it again. A task's configured rate is its ceiling. Its greatest slowdown is its
 * floor, so every task finishes on a node that is always overloaded.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_BACKGROUND_H
#define COLUMBA_NODE_CORE_MACHINE_BACKGROUND_H

#include <stdbool.h>
#include <stdint.h>

/* A request has up to four round trips in its 100 ms. Batching alone can add 10 ms to one. */
#define BACKGROUND_TARGET_MS 15U
/* Long enough for a lower rate to show in the samples. */
#define BACKGROUND_WINDOW_MS 50U
/* A window has at least this many samples, and one in this many may be delayed. */
#define BACKGROUND_SAMPLES 8U
#define BACKGROUND_RECOVERY_MS 1000U
#define BACKGROUND_HALVINGS_MAX 6U

enum background_task {
    BACKGROUND_HINTS,
    BACKGROUND_REPAIR,
    BACKGROUND_LATE_REPAIR,
    BACKGROUND_AWAITED_REPAIR, /* by a rebuild or a ring change */
    BACKGROUND_STREAMING,
    BACKGROUND_CLEANUP,
    BACKGROUND_BACKUP, /* and verification */
    BACKGROUND_ERASURE,
    BACKGROUND_FINGERPRINTS,
    BACKGROUND_BACKFILL, /* of inboxes after a start, the thread index and the row watch */
    BACKGROUND_TABLE_WALK,
    BACKGROUND_TASKS
};

struct core;

/* A replica's response time without queues. All zeros: none was measured. */
struct base_delay {
    uint64_t measured_ms;
    uint32_t response_ms;
};

/* All zeros: nothing is slowed. */
struct background {
    uint64_t window_ms; /* when the window began */
    uint32_t samples;
    uint32_t delayed;
    uint64_t congested_until_ms;
    uint64_t halved_ms;
    uint32_t halvings; /* as of `halved_ms` */
};

/* Records a response time, and returns how much of it was spent in queues. */
uint32_t queueing_delay_ms(struct base_delay *base, uint64_t now_ms, uint32_t response_ms);
void background_sample(struct core *core, struct base_delay *base, uint32_t response_ms);
/* Clients are delayed, here or on a peer that does a part of this node's background work. */
void background_slow_down(struct core *core);
/* Of this node's own clients only, so that two peers cannot keep each other slow. */
bool background_is_congested(const struct core *core);

/* By what the task divides its rate now: at least 1. */
uint32_t background_slowdown(const struct core *core, enum background_task task);
/* It is 0 only if the ceiling is. */
uint64_t background_rate(const struct core *core, enum background_task task, uint64_t ceiling);
/* For a task without a ceiling: how long it rests after a step that takes about `step_ms`. */
uint64_t background_rest_ms(const struct core *core, enum background_task task, uint32_t step_ms);

#endif
