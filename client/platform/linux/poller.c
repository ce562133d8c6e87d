/* The poller as an epoll, with a timerfd and an eventfd in it. */
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "client/runtime/host.h"

_Static_assert(POLLER_READ == EPOLLIN && POLLER_WRITE == EPOLLOUT, "events are passed as they are");

bool poller_open_inner(struct poller *poller)
{
    poller->fd = epoll_create1(EPOLL_CLOEXEC);
    return poller->fd >= 0;
}

bool poller_open(struct poller *poller)
{
    if (!poller_open_inner(poller)) {
        return false;
    }
    poller->timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    poller->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    /* The wake-up is edge-triggered: it never has to be read. */
    return poller_add(poller, poller->timer_fd, EPOLLIN, poller) &&
           poller_add(poller, poller->wake_fd, EPOLLIN | EPOLLET, &poller->wake_fd);
}

bool poller_nest(struct poller *outer, const struct poller *inner, void *mark)
{
    return poller_add(outer, inner->fd, POLLER_READ, mark);
}

static void descriptor_close(int fd)
{
    if (fd >= 0) {
        close(fd);
    }
}

void poller_close(struct poller *poller)
{
    descriptor_close(poller->fd);
    descriptor_close(poller->timer_fd);
    descriptor_close(poller->wake_fd);
}

bool poller_add(struct poller *poller, int fd, uint32_t events, void *mark)
{
    struct epoll_event event = {.events = events, .data.ptr = mark};
    return fd >= 0 && epoll_ctl(poller->fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

void poller_change(struct poller *poller, int fd, uint32_t events, void *mark)
{
    struct epoll_event event = {.events = events, .data.ptr = mark};
    epoll_ctl(poller->fd, EPOLL_CTL_MOD, fd, &event);
}

void poller_remove(struct poller *poller, int fd)
{
    epoll_ctl(poller->fd, EPOLL_CTL_DEL, fd, NULL);
}

void poller_set_timer(struct poller *poller, uint64_t due_ms)
{
    /* A time of zero would switch the timer off. */
    struct itimerspec when = {.it_value = {.tv_sec = (time_t)(due_ms / 1000),
                                           .tv_nsec = (long)(due_ms % 1000) * 1000000 + 1}};
    timerfd_settime(poller->timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

void poller_wake(struct poller *poller)
{
    uint64_t one = 1;
    ssize_t written = write(poller->wake_fd, &one, sizeof(one));
    (void)written; /* it only fails where it would be readable anyway */
}

static void timer_drain(const struct poller *poller)
{
    uint64_t times;
    ssize_t got = read(poller->timer_fd, &times, sizeof(times));
    (void)got; /* nothing to read is as good */
}

int poller_wait(struct poller *poller, struct poller_event out_events[POLLER_EVENTS_MAX],
                int timeout_ms)
{
    struct epoll_event ready[POLLER_EVENTS_MAX];
    const int ready_count = epoll_wait(poller->fd, ready, POLLER_EVENTS_MAX, timeout_ms);
    int count = 0;
    for (int i = 0; i < ready_count; i++) {
        void *mark = ready[i].data.ptr;
        if (mark == &poller->wake_fd) {
            continue;
        }
        if (mark == poller) {
            timer_drain(poller);
        }
        const bool reads = (ready[i].events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0;
        out_events[count] = (struct poller_event){
            .mark = mark, .events = (ready[i].events & POLLER_WRITE) | (reads ? POLLER_READ : 0u)};
        count++;
    }
    return count;
}
