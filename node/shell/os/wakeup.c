#include "node/shell/os/wakeup.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"

bool wakeup_open(struct wakeup *wakeup)
{
    wakeup->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    wakeup->is_open = wakeup->fd >= 0;
    atomic_store(&wakeup->is_pending, false);
    return wakeup->is_open;
}

static void readable(uv_poll_t *poll, int status, int events)
{
    struct wakeup *wakeup = poll->data;
    eventfd_t count = 0;
    (void)events;
    COLUMBA_ASSERT(status == 0);
    (void)eventfd_read(wakeup->fd, &count);
    /* Before the callback, so that a send during it wakes the loop again. */
    (void)atomic_exchange(&wakeup->is_pending, false);
    wakeup->woken(wakeup->context);
}

void wakeup_start(struct wakeup *wakeup, uv_loop_t *loop, void (*woken)(void *context),
                  void *context)
{
    COLUMBA_ASSERT(wakeup->is_open);
    wakeup->woken = woken;
    wakeup->context = context;
    int failed = uv_poll_init(loop, &wakeup->poll, wakeup->fd);
    COLUMBA_ASSERT(failed == 0);
    wakeup->poll.data = wakeup;
    failed = uv_poll_start(&wakeup->poll, UV_READABLE, readable);
    COLUMBA_ASSERT(failed == 0);
}

void wakeup_send(struct wakeup *wakeup)
{
    COLUMBA_ASSERT(wakeup->is_open);
    if (!atomic_exchange(&wakeup->is_pending, true)) {
        const int failed = eventfd_write(wakeup->fd, 1);
        COLUMBA_ASSERT(failed == 0);
    }
}

void wakeup_close(struct wakeup *wakeup)
{
    if (wakeup->is_open) {
        close(wakeup->fd);
        wakeup->is_open = false;
    }
}
