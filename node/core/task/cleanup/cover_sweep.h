/*
 * Each replica turns the covers that it stores (node/store/row/cover.h) into deletions of its own
 * rows. No read depends on that. It takes the values off the disk, gives the change stream its
 * events, and must happen once more before a cover is purged.
 *
 * A sweep is queued in the commit of its cover, and repeated from its start after a restart:
 *
 *   LOCAL_SWEEP sequence -> [format u8 = 1][partition 16][purged_ms u64][COVER row]
 */
#ifndef COLUMBA_NODE_CORE_TASK_CLEANUP_COVER_SWEEP_H
#define COLUMBA_NODE_CORE_TASK_CLEANUP_COVER_SWEEP_H

#include "base/error.h"
#include "base/id.h"
#include "base/slice.h"

struct core;

constexpr uint8_t COVER_SWEEP_FORMAT = 1;

struct cover_sweep {
    uint64_t added; /* since the start */
    uint64_t next;  /* the lowest sequence that was not begun */
    uint64_t batch; /* of the newest entry */
    uint64_t due_ms;
    uint32_t running;
    bool has_entries;
    bool is_reading;
    bool has_failed; /* an entry before `next` is still queued */
};

/* For a core whose store may have queued sweeps. */
void cover_sweep_start(struct core *core);
/* Queues one in the open batch. Afterwards it purges the partition's covers up to `purged_ms`,
 * unless that is 0. False: no memory. */
[[nodiscard]] bool cover_sweep_add(struct core *core, const struct id *partition,
                                   struct slice covers, uint64_t purged_ms);
/* Sweeps one stored WIDE row in the open batch, if that changes its columns or their generation, or
 * if `is_forced`. `row` is empty if it is not stored, and becomes what the covers leave of it. */
[[nodiscard]] enum columba_error cover_sweep_row(struct core *core, struct slice covers,
                                                 struct slice key, bool is_forced,
                                                 struct slice *row);

void cover_sweep_tick(struct core *core);
uint64_t cover_sweep_due_ms(const struct core *core);

#endif
