/*
 * Runs libcurl transfers concurrently on a thread of their own, and reports them on the owner's
 * libuv loop. A TLS handshake takes milliseconds of CPU, and loading the authorities a hundred, so
 * a burst of new connections would stall that loop.
 *
 * From transfer_thread_start until `done`, the easy handle and whatever its callbacks touch belong
 * to the thread.
 */
#ifndef COLUMBA_OUTBOUND_TRANSFER_THREAD_H
#define COLUMBA_OUTBOUND_TRANSFER_THREAD_H

#include <curl/curl.h>
#include <uv.h>

#include "base/list.h"

struct transfer_thread;

struct transfer {
    CURL *curl; /* its CURLOPT_PRIVATE is the thread's */
    CURLcode result;
    struct list link;
};

/* It may start transfers, or destroy the thread. */
typedef void transfer_done(void *context, struct transfer *transfer);

/* Keeps up to `connections_max` idle connections. NULL: no memory, descriptors or threads. */
struct transfer_thread *transfer_thread_create(uv_loop_t *loop, uint64_t connections_max,
                                               transfer_done *done, void *context);
/* Cancels all transfers without `done`, and returns them to the owner. The loop frees the rest. */
void transfer_thread_destroy(struct transfer_thread *thread);
void transfer_thread_start(struct transfer_thread *thread, struct transfer *transfer);

#endif
