/*
 * Hints: what a replica has missed of what was acknowledged (it was down, silent, or it refused).
 * The coordinator keeps the message that the replica was to get, as it was, and gives it to the
 * replica when that can be reached again (task/hint_replay.h). Every row merges, so that is the
 * same act as the write was.
 *
 *   write, fan-out --missed--> kept --replayed, durable there--> gone
 *                      |--> dropped: too old, too much, no room
 *
 * A hint is not an acknowledgement: no level counts it, and what did not reach a quorum is seen to
 * by the outbox. Hints only make the rest equal sooner; what is dropped is left to reads and
 * repair.
 *
 * On disk there is one row for each commit batch and host, and one that says how much there is:
 *
 *   LOCAL_HINT    host, sequence   [format u8 = 1][unix ms u64] frame*     (proto/frame.h)
 *   LOCAL_HINTED  host             [format u8 = 1][since unix ms u64][messages u64][bytes u64]
 *
 * A host gets none any more when the oldest that it has not got is hint_window_ms old: it will have
 * to be repaired as a whole. Nor beyond hint_bytes_max for it, and hints_bytes_max for all.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_HINTS_H
#define COLUMBA_NODE_CORE_COORDINATOR_HINTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/pacer.h"
#include "base/slice.h"
#include "node/core/machine/op.h"
#include "proto/frame.h"

#define HINT_ROW_FORMAT 1u
#define HINT_ROW_HEADER_BYTES 9u
#define HINTED_ROW_FORMAT 1u
#define HINTED_ROW_BYTES 25u
/* A row that has grown so long is closed, and another begun. */
#define HINT_ROW_BYTES (64u * KIB)
/* The longest: one message more. */
#define HINT_ROW_MAX_BYTES                                                                         \
    (HINT_ROW_HEADER_BYTES + HINT_ROW_BYTES + FRAME_HEADER_BYTES + FRAME_PAYLOAD_MAX_BYTES)
/* In one commit batch: beyond it hints are given up, before writes have to be. */
#define HINTS_BATCH_MAX_BYTES (8u * MIB)
/* Before a node that has just missed something is tried again; doubled after each failure. */
#define HINT_PAUSE_MS 500u

/* A host that may miss something; by handle. */
struct hint_target {
    struct list in_batch; /* hints.changed */
    struct hinted kept;   /* as its LOCAL_HINTED row says */
    uint8_t *row;         /* the open one; the memory stays for the next */
    uint32_t row_bytes;
    uint32_t row_capacity;
    uint32_t row_messages;
    uint64_t last;       /* sequence of the newest row … */
    uint64_t last_batch; /* … and the batch that brings it */
    bool is_pending;     /* there may be rows */
    /* The replay's (task/hint_replay.h). */
    op_ref replay;      /* a page is under way; 0: none */
    uint8_t failures;   /* in a row */
    bool is_full;       /* its disk, by its last answer */
    uint64_t from;      /* rows before this one are gone */
    uint64_t given_up;  /* and those up to this one are to go */
    struct pacer pacer; /* the next message, or page */
};

struct hints {
    struct memory *memory;
    struct hint_target *targets;
    uint16_t target_count;
    uint16_t pending;    /* targets that are */
    uint16_t replays;    /* pages under way … */
    uint32_t sent;       /* … and their messages */
    struct list changed; /* targets whose rows the open batch changes */
    uint32_t batch_bytes;
    uint64_t sequence;
    uint64_t bytes; /* of all */
    uint64_t messages;
    uint64_t due_ms; /* when the replay has to look again */
    bool are_known;  /* what earlier starts left was read back … */
    bool is_reading; /* … or is being read */
    bool are_paused;
};

struct cluster;
int hints_init(struct hints *hints, struct memory *memory, const struct cluster *cluster,
               uint64_t start_count);
void hints_clear(struct hints *hints);

/* The node has missed the message. One that could not be made for want of memory (NULL) is dropped,
 * too. */
void hints_keep(struct core *core, uint16_t node, const struct message *message);
/* Puts the open rows into the batch that is about to be closed. */
void hints_batch_close(struct core *core);
/* Reads back how much earlier starts left; as often as it takes. */
void hints_recover(struct core *core);

/* When the replay has to look after the node again. */
void hints_due_set(struct core *core, uint16_t node, struct pacer due);
/* So much of what the node missed needs not be kept any more: it has it, or it was given up. */
void hints_settle(struct core *core, uint16_t node, uint64_t messages, uint64_t bytes);
/* There is nothing left for the node up to its row `last`. */
void hints_emptied(struct core *core, uint16_t node, uint64_t last);
/* All there is for the node is dropped, as an administrator wishes. Its rows go page by page; what
 * a restart finds of them is sent after all. */
void hints_give_up(struct core *core, uint16_t node);
/* EVENT_HINTS: what an administrator wishes. */
void hints_order(struct core *core, const struct event *event);
/* Whether a read sees all rows of the node that have been closed. */
bool hints_are_durable(const struct core *core, uint16_t node);

#endif
