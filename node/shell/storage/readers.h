/*
 * The reader pool: threads for reads that have to wait for the disk. How many may wait is the
 * intake's to say (intake.h); what they have read and nobody has taken yet is bounded here: beyond
 * READERS_FINISHED_BYTES the threads wait.
 *
 * A node has two pools. Repair, streaming and cleanup read in the background one, whose threads
 * yield the CPU to clients as compaction does.
 *
 * Threads: submitting, waking and taking belong to the core thread; `done` wakes it.
 */
#ifndef COLUMBA_NODE_SHELL_READERS_H
#define COLUMBA_NODE_SHELL_READERS_H

#include <pthread.h>
#include <stdbool.h>
#include <uv.h>

#include "base/list.h"
#include "node/core/core.h"
#include "node/shell/os/wakeup.h"

#define READER_THREADS_MAX 64u
/* Streaming has the most reads in flight, and more threads would only take a larger CPU share. */
#define BACKGROUND_READER_THREADS_MAX 4u
/* Some dozen full pages: more than one turn takes in its time. */
#define READERS_FINISHED_BYTES (32u * MIB)

struct read_job {
    struct list link;
    uint64_t read_id;
    struct read_query query; /* its slices point into this allocation */
    enum engine_tier tier;
    struct scan_result result;
    uint8_t *buffer; /* malloc; made by the thread that reads */
    uint8_t keys[];
};

struct readers {
    struct engine *engine;
    struct wakeup *done;
    unsigned thread_count;
    unsigned unannounced; /* work since readers_wake, in short reads */
    bool is_started;
    bool is_background;
    pthread_t threads[READER_THREADS_MAX];

    pthread_mutex_t mutex; /* guards what follows */
    pthread_cond_t changed;
    struct list waiting;
    struct list finished;
    size_t finished_bytes;
    bool is_stopping;
};

struct readers_options {
    struct engine *engine;
    unsigned threads;
    struct wakeup *done;
    bool is_background;
};

enum columba_error readers_start(struct readers *readers, const struct readers_options *options);
/* Ends the threads after the reads at hand; drops what waits. */
void readers_stop(struct readers *readers);

/* Copies the query. With TIER_MEMORY, a read that misses queues again for the disk, so that the
 * engine fetches the blocks of many reads at once. ERR_NO_MEMORY. */
enum columba_error readers_submit(struct readers *readers, uint64_t read_id,
                                  const struct read_query *query, enum engine_tier tier);
/* At the end of a turn. Until then, a submitted read may wait. */
void readers_wake(struct readers *readers);
/* The next finished job, to be freed with read_job_free; NULL: none. */
struct read_job *readers_take_done(struct readers *readers);
void read_job_free(struct read_job *job);

#endif
