/*
 * How fast a node streams. Nothing else in streaming.h decides that.
 *
 * The rate is the share of `stream_rate` that clients leave (machine/background.h). It has a floor
 * at which all data arrives in about a day. No source tells how much that is, so the node projects
 * it from the bytes that have arrived, and from the share of the ring that they span.
 *
 * The window is the number of chunks in flight. It hides the round trip to distant sources, and
 * keeps chunks from piling up in front of a narrow link or a slow disk. It grows after a calm
 * round, which is one window of chunks, and shrinks as soon as more than a quarter of a round has
 * met a queue. A chunk's queueing delay is a response time minus the shortest that the same node
 * has needed. Distance alone therefore slows nothing.
 */
#ifndef COLUMBA_NODE_CORE_TASK_STREAM_PACE_H
#define COLUMBA_NODE_CORE_TASK_STREAM_PACE_H

#include "base/limits.h"
#include "base/pacer.h"
#include "node/core/core.h"
#include "node/core/machine/background.h"

/* A chunk waits for two responses and a commit: so many keep a core busy meanwhile. */
#define STREAM_WINDOW_MIN 6U
/* Enough for 150 MiB/s of large rows over a round trip of 100 ms. */
#define STREAM_WINDOW_MAX 128U

struct stream_pace {
    uint32_t window;
    uint32_t round_chunks;
    uint32_t round_queued;
    uint32_t chunk_bytes; /* of the last chunk: the estimate for the next */
    uint64_t received_bytes;
    uint32_t first_segment; /* the lowest and the highest in which a chunk has ended */
    uint32_t last_segment;
    struct pacer pacer;
    uint64_t calm_ms;                   /* when the last calm round ended */
    struct base_delay bases[NODES_MAX]; /* by handle */
};

void stream_pace_init(struct stream_pace *pace, uint64_t now_ms);
/* How many chunks of the window may wait for their source. */
uint32_t stream_pace_requests_max(const struct stream_pace *pace);
uint64_t stream_pace_bytes_per_s(const struct core *core);

/* Charges an estimate, so that a window's requests do not leave in one burst. Returns its bytes. */
uint32_t stream_pace_request(struct stream_pace *pace, const struct core *core);
/* Replaces that estimate with the chunk's size. */
void stream_pace_receive(struct stream_pace *pace, const struct core *core, uint32_t estimate_bytes,
                         uint32_t bytes);
/* Counts a chunk that ends at this token towards the floor. */
void stream_pace_advance(struct stream_pace *pace, uint64_t token, uint64_t bytes);
void stream_pace_finish(struct stream_pace *pace, const struct core_config *config, uint64_t now_ms,
                        uint32_t delay_ms);
void stream_pace_fail(struct stream_pace *pace);

#endif
