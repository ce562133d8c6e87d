/*
 * Garbage: of a message whose time is over a few bytes are left, so that a copy that comes late is
 * over as it comes and no other body takes its id (node/store/row/message_end.h). They go for good
 * when every replica has had them: when the range is repaired through a later time (scrub_state.h).
 * So do the records of changes, when everybody was told of them long ago, and rows of an
 * application's that were removed or have expired as long ago. A row that lives on loses such
 * columns.
 *
 * Who keeps a hint need not be a replica, and then holds nothing up by being away. So all of these
 * stay for longer than a hint lives (hint_life_ms).
 *
 * The first replica of each range goes through its rows, once in garbage_round_ms, and tells all
 * replicas what to remove, if all can be reached. Where one did not do it, the next comparison
 * finds the row there, and it comes back to the others: it shows nobody anything, and the next
 * round takes it again. So nobody has to agree on what is garbage.
 *
 * A conversation's newest message stays: markers of what was read are held against it.
 *
 * A message's MARK and TALLY rows (crowd.h) go once a read at ALL finds that it has ended.
 *
 * Deleted messages keep their rows (docs/internals/design/messages.md).
 */
#ifndef COLUMBA_NODE_CORE_TASK_GARBAGE_H
#define COLUMBA_NODE_CORE_TASK_GARBAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "node/store/row/key.h"
#include "node/store/scan/scan.h"
#include "proto/message.h"

struct core;

struct garbage {
    struct key_bytes from; /* the next rows are looked at from here on */
    uint64_t due_ms;
    bool is_running;
    struct garbage_times times;
    /* Found, and to be removed: those of one conversation and table at a time. */
    struct key_bytes keys[SCAN_GARBAGE_MAX];
    uint32_t key_count;
    uint32_t key_next;
    uint16_t awaited;                    /* replicas, by position */
    uint8_t ids[COLLECT_MAX * ID_BYTES]; /* or keys */
};

void garbage_tick(struct core *core);
uint64_t garbage_next_due_ms(const struct core *core);
/* Records of changes that were made by then may be gone. */
uint64_t garbage_recorded_ms(const struct core *core);

#endif
