/*
 * The pace of a busy node: how far apart its turns and its commits begin.
 *
 * A turn costs system calls for every connection it hears or answers, and a commit costs a sync,
 * however little they carry. A node that begins each as soon as it can spends at half of what it
 * can do nearly all of its CPU, and has none to spare when a memtable is flushed: then every
 * message waits for the flush. So with growing load turns and commits begin further apart, up to a
 * limit, and each carries more. A node with little to do answers as fast as it can.
 *
 * A node that reads much from its disk spaces them further, whatever its own CPU: its reads then go
 * to the disk in larger batches, and queue behind fewer syncs.
 *
 * Pure: time and CPU come in as arguments.
 */
#ifndef COLUMBA_NODE_SHELL_PACE_H
#define COLUMBA_NODE_SHELL_PACE_H

#include <stdbool.h>
#include <stdint.h>

/* The load is measured over windows of this length, and follows a change within a few. */
#define PACE_WINDOW_NS 20000000u
/* Thousandths of one CPU, core and commit thread together: up to the first nothing waits, from the
 * second on turns and commits are as far apart as they get. */
#define PACE_FREE_PERMILLE 200u
#define PACE_FULL_PERMILLE 350u
#define PACE_TURN_MAX_NS 1000000u
#define PACE_COMMIT_MAX_NS 4000000u
/* The same two bounds for reads from the disk, which allow a multiple of those limits. */
#define PACE_FREE_READS_PER_S 1000u
#define PACE_FULL_READS_PER_S 2000u
#define PACE_READS_FACTOR 2u
/* Writes that no request waits for ride with the next commit, if it comes this soon. */
#define PACE_UNAWAITED_NS 20000000u
/* A batch this large does not wait: it carries enough. */
#define PACE_BATCH_BYTES (256u * 1024u)

struct pace {
    uint64_t window_began_ns;
    uint64_t window_cpu_ns;
    uint32_t load_permille;
    uint32_t window_reads; /* the caller counts those that a client waits for */
    uint32_t reads_per_s;
};

/* Whether a window is over: then the CPU time is worth asking for. */
bool pace_is_due(const struct pace *pace, uint64_t now_ns);
/* `cpu_ns`: what both threads have used since they began. */
void pace_measure(struct pace *pace, uint64_t now_ns, uint64_t cpu_ns);
/* How long to wait until what last began at `began_ns` may begin again. `max_ns` is the spacing at
 * full CPU load.
 */
uint64_t pace_wait_ns(const struct pace *pace, uint64_t began_ns, uint64_t now_ns, uint64_t max_ns);

#endif
