/*
 * Wakes the event loop from another thread, as uv_async_t does. Before libuv 1.45, the loop spins
 * until the thread that woke it has run again. On a busy machine the loop has just preempted that
 * thread, so it then waits for the scheduler.
 */
#ifndef COLUMBA_NODE_SHELL_WAKEUP_H
#define COLUMBA_NODE_SHELL_WAKEUP_H

#include <stdatomic.h>
#include <stdbool.h>
#include <uv.h>

struct wakeup {
    uv_poll_t poll;
    void (*woken)(void *context);
    void *context;
    int fd;
    bool is_open;
    atomic_bool is_pending;
};

/* False: there is no file descriptor for it. */
bool wakeup_open(struct wakeup *wakeup);
/* `woken` runs on the loop's thread, at least once after each wakeup_send. uv_close(poll) ends it.
 */
void wakeup_start(struct wakeup *wakeup, uv_loop_t *loop, void (*woken)(void *context),
                  void *context);
/* On any thread. */
void wakeup_send(struct wakeup *wakeup);
/* Once `poll` is closed and nobody sends. Does nothing to a zeroed one. */
void wakeup_close(struct wakeup *wakeup);

#endif
