/* The poller as a kqueue, with a timer filter and a user filter in it. */
#include <stdlib.h>
#include <sys/event.h>
#include <time.h>
#include <unistd.h>

#include "client/runtime/host.h"

struct poller_state {
    pid_t owner; /* a child does not inherit a kqueue, and may reuse its number */
};

static bool submit(const struct poller *poller, struct kevent change)
{
    return kevent(poller->fd, &change, 1, NULL, 0, NULL) == 0;
}

static bool filter_set(const struct poller *poller, int fd, int16_t filter, bool is_wanted,
                       void *mark)
{
    const struct kevent change = {.ident = (uintptr_t)fd,
                                  .filter = filter,
                                  .flags = is_wanted ? EV_ADD : EV_DELETE,
                                  .udata = mark};
    return submit(poller, change) || !is_wanted;
}

bool poller_open_inner(struct poller *poller)
{
    poller->state = malloc(sizeof(*poller->state));
    if (poller->state == NULL) {
        return false;
    }
    poller->state->owner = getpid();
    poller->fd = kqueue();
    return poller->fd >= 0;
}

bool poller_open(struct poller *poller)
{
    return poller_open_inner(poller) &&
           submit(poller, (struct kevent){.filter = EVFILT_USER, .flags = EV_ADD | EV_CLEAR});
}

bool poller_nest(struct poller *outer, const struct poller *inner, void *mark)
{
    return filter_set(outer, inner->fd, EVFILT_READ, true, mark);
}

void poller_close(struct poller *poller)
{
    if (poller->fd >= 0 && poller->state->owner == getpid()) {
        close(poller->fd);
    }
    free(poller->state);
}

bool poller_add(struct poller *poller, int fd, uint32_t events, void *mark)
{
    return filter_set(poller, fd, EVFILT_READ, (events & POLLER_READ) != 0, mark) &&
           filter_set(poller, fd, EVFILT_WRITE, (events & POLLER_WRITE) != 0, mark);
}

void poller_change(struct poller *poller, int fd, uint32_t events, void *mark)
{
    (void)poller_add(poller, fd, events, mark);
}

void poller_remove(struct poller *poller, int fd)
{
    poller_change(poller, fd, 0, NULL);
}

void poller_set_timer(struct poller *poller, uint64_t due_ms)
{
    const uint64_t now_ms = library_monotonic_ms();
    (void)submit(poller, (struct kevent){.filter = EVFILT_TIMER,
                                         .flags = EV_ADD | EV_ONESHOT,
                                         .fflags = NOTE_MACH_CONTINUOUS_TIME,
                                         .data = due_ms > now_ms ? (intptr_t)(due_ms - now_ms) : 0,
                                         .udata = poller});
}

void poller_wake(struct poller *poller)
{
    (void)submit(poller, (struct kevent){.filter = EVFILT_USER, .fflags = NOTE_TRIGGER});
}

/* kqueue reports reading and writing apart. Handling the first may replace the descriptor, so the
 * caller must get them as one. Returns the new count. */
static int event_merge(struct poller_event *events, int count, const struct kevent *ready)
{
    const uint32_t kind = ready->filter == EVFILT_WRITE ? POLLER_WRITE : POLLER_READ;
    for (int i = 0; i < count; i++) {
        if (events[i].mark == ready->udata) {
            events[i].events |= kind;
            return count;
        }
    }
    events[count] = (struct poller_event){.mark = ready->udata, .events = kind};
    return count + 1;
}

int poller_wait(struct poller *poller, struct poller_event out_events[POLLER_EVENTS_MAX],
                int timeout_ms)
{
    struct kevent ready[POLLER_EVENTS_MAX];
    const struct timespec timeout = {timeout_ms / 1000, timeout_ms % 1000 * 1000000L};
    const int ready_count =
        kevent(poller->fd, NULL, 0, ready, POLLER_EVENTS_MAX, timeout_ms < 0 ? NULL : &timeout);
    int count = 0;
    for (int i = 0; i < ready_count; i++) {
        if (ready[i].filter != EVFILT_USER) {
            count = event_merge(out_events, count, &ready[i]);
        }
    }
    return count;
}
