/* How many cores a node can use, for `io_threads: auto` and `columbactl init`. */
#ifndef COLUMBA_BASE_NODE_CORES_H
#define COLUMBA_BASE_NODE_CORES_H

#include <stdint.h>

/* The core's thread, and the threads that commit, read and compact, keep so many busy. */
#define NODE_CORES_WITHOUT_IO_THREADS 2U
/* Beyond this, the core's thread is the limit. */
#define NODE_CORES_MAX 4U

static inline uint64_t io_threads_for_cores(uint64_t cores)
{
    const uint64_t usable = cores < NODE_CORES_MAX ? cores : NODE_CORES_MAX;
    return usable > NODE_CORES_WITHOUT_IO_THREADS ? usable - NODE_CORES_WITHOUT_IO_THREADS : 0;
}

#endif
