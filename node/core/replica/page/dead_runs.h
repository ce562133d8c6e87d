/*
 * Where in a conversation nothing is to be read: runs of messages that are deleted or over, so that
 * a page jumps over a million of them as over one. This replica's own memory of pages it has looked
 * for; nothing rests on it, and what it has forgotten is found again by the next page. It outlives
 * the process (dead_runs_kept.h).
 *
 * Runs of an application's rows are kept here too, but only in memory (dead_rows.h).
 *
 * A run is true as long as no message is written into it, so a write cuts the runs that it meets. A
 * scan may have missed a write that was under way: a run that it found is only taken if nothing was
 * written to the conversation (machine/last_writes.h) since the last commit before
 * the scan.
 *
 * What is over is so by a coordinator's clock. A run is of no use to whoever's clock is further
 * behind that one than those of healthy nodes are: else one that was wrong would hide messages.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_DEAD_RUNS_H
#define COLUMBA_NODE_CORE_REPLICA_DEAD_RUNS_H

#include <stdbool.h>

#include "base/id.h"
#include "base/limits.h"
#include "node/store/scan/scan.h"

/* Conversations with such runs in which pages are read now. 840 KiB. */
#define DEAD_RUN_PLACES 256u
#define DEAD_RUN_WAYS 8u
/* Shorter ones are passed over row by row. */
#define DEAD_RUN_MIN 64u

/* The next clustering, or the one before. */
struct id clustering_step(struct id clustering, bool is_up);

/* Runs of different kinds say nothing about each other. */
enum run_kind : uint8_t {
    RUN_OF_MESSAGES,
    RUN_OF_ROWS,        /* that are dead on a quorum */
    RUN_OF_ROWS_AT_ONE, /* that are dead here */
    RUN_OF_SWEPT_ROWS,  /* that have no column left here, even without the covers */
};

/* Of a message or of an application's row. */
struct clustering {
    uint8_t size;
    uint8_t bytes[WIDE_KEY_MAX_BYTES];
};

struct clustering clustering_copy(struct slice bytes);
/* As clustering_step, for the keys of that kind. For rows, the empty key lies between the highest
 * and the lowest one. */
struct clustering clustering_next(enum run_kind kind, struct clustering clustering, bool is_up);

static inline struct slice clustering_slice(const struct clustering *clustering)
{
    return slice_of(clustering->bytes, clustering->size);
}

static inline struct clustering clustering_from_id(struct id id)
{
    return clustering_copy(slice_of(id.bytes, ID_BYTES));
}

static inline struct id clustering_id(const struct clustering *clustering)
{
    struct id id;
    memcpy(id.bytes, clustering->bytes, ID_BYTES);
    return id;
}

/* From one clustering to another, both among them; no message need be there. */
struct dead_run {
    struct clustering first;
    struct clustering last;
    uint64_t unix_ms; /* they were over by then */
    uint8_t passes;   /* enum scan_passes; 0: free */
    enum run_kind kind;
};

struct dead_runs_place {
    struct id conversation;
    bool is_met;     /* since the start: what was stored before it counts no more */
    bool is_changed; /* since it was stored */
    uint8_t next;    /* to be pushed out */
    struct dead_run runs[DEAD_RUN_WAYS]; /* last: every message meets what stands above */
};

struct dead_runs {
    struct dead_runs_place places[DEAD_RUN_PLACES];
    uint64_t keep_at_ms; /* what has changed is stored then */
    bool is_read;        /* what was stored before the start */
    bool is_reading;
};

struct dead_runs_place *dead_runs_place(struct dead_runs *runs, const struct id *conversation);

/* False: it has none. */
static inline bool dead_runs_are_of(struct dead_runs *runs, const struct id *conversation)
{
    return id_equal(&dead_runs_place(runs, conversation)->conversation, conversation);
}

/* A message, or a change that is no deletion, goes into the open batch. */
void dead_runs_write(struct dead_runs *runs, const struct id *conversation,
                     const struct id *clustering);
/* … or a deletion, which only those pages show that want deleted messages. */
void dead_runs_delete(struct dead_runs *runs, const struct id *conversation,
                      const struct id *clustering);
/* A put into an application's row goes into the open batch. */
void dead_runs_put_row(struct dead_runs *runs, const struct id *partition, struct slice key);
/* Joined with those that it meets or follows. */
void dead_runs_put(struct dead_runs *runs, const struct id *conversation,
                   const struct dead_run *run);
/* Whom a page is for: what it passes over, and by which time. */
struct dead_runs_view {
    enum scan_passes passes;
    uint64_t unix_ms;
    bool backwards;
    enum run_kind kind;
};
/* The first run with nothing to be read for such a page, of those that begin before `end` and end
 * behind `begin` (clusterings; `end` may be empty). NULL: none is known. */
const struct dead_run *dead_runs_ahead(const struct dead_runs *runs, const struct id *conversation,
                                       const struct dead_runs_view *view, struct slice begin,
                                       struct slice end);

#endif
