/*
 * The poller over WSAPoll. The timer shortens the wait, and the wake-up is a datagram that a socket
 * sends to itself. An inner poller enters its sockets into the outer one as well.
 */
#include "base/assert.h"
#include "client/platform/native/sockets.h"
#include "client/platform/windows/posix.h"
#include "client/runtime/host.h"

struct poller_state {
    WSAPOLLFD *sockets;
    void **marks;
    ULONG count;
    ULONG waits;     /* each starts at another socket, so that none starves */
    uint64_t due_ms; /* UINT64_MAX: the timer is not set */
    struct poller *outer;
    void *outer_mark;
};

/* WSACleanup is never called: a resolver's thread may outlive its client. */
bool poller_open_inner(struct poller *poller)
{
    WSADATA about;
    const int failed = WSAStartup(MAKEWORD(2, 2), &about);
    if (failed != 0) {
        errno = windows_errno((DWORD)failed);
        return false;
    }
    poller->state = malloc(sizeof(*poller->state));
    if (poller->state == NULL) {
        return false;
    }
    *poller->state = (struct poller_state){.due_ms = UINT64_MAX};
    return true;
}

static bool wake_open(struct poller *poller)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr *own = (struct sockaddr *)&address;
    int size = sizeof(address);
    u_long on = 1;
    const SOCKET fd = WSASocketW(AF_INET, SOCK_DGRAM, 0, NULL, 0,
                                 WSA_FLAG_OVERLAPPED | WSA_FLAG_NO_HANDLE_INHERIT);
    poller->wake_fd = (int)fd;
    if (fd == INVALID_SOCKET || bind(fd, own, size) != 0 || getsockname(fd, own, &size) != 0 ||
        connect(fd, own, size) != 0 || ioctlsocket(fd, (long)FIONBIO, &on) != 0) {
        windows_fail();
        return false;
    }
    return poller_add(poller, poller->wake_fd, POLLER_READ, &poller->wake_fd);
}

bool poller_open(struct poller *poller)
{
    return poller_open_inner(poller) && wake_open(poller);
}

bool poller_nest(struct poller *outer, const struct poller *inner, void *mark)
{
    COLUMBA_ASSERT(inner->state->count == 0);
    inner->state->outer = outer;
    inner->state->outer_mark = mark;
    return true;
}

void poller_close(struct poller *poller)
{
    struct poller_state *state = poller->state;
    if (state == NULL) {
        return;
    }
    while (state->count > 0) {
        poller_remove(poller, (int)state->sockets[0].fd);
    }
    if (poller->wake_fd >= 0) {
        closesocket((SOCKET)poller->wake_fd);
    }
    free(state->sockets);
    free(state->marks);
    free(state);
}

/* The count if it is not there. */
static ULONG index_of(const struct poller_state *state, int fd)
{
    ULONG at = 0;
    while (at < state->count && state->sockets[at].fd != (SOCKET)fd) {
        at++;
    }
    return at;
}

static bool space_reserve(struct poller_state *state)
{
    WSAPOLLFD *sockets = realloc(state->sockets, (state->count + 1) * sizeof(*sockets));
    if (sockets == NULL) {
        return false;
    }
    state->sockets = sockets;
    void **marks = realloc(state->marks, (state->count + 1) * sizeof(*marks));
    if (marks == NULL) {
        return false;
    }
    state->marks = marks;
    return true;
}

bool poller_add(struct poller *poller, int fd, uint32_t events, void *mark)
{
    struct poller_state *state = poller->state;
    const ULONG at = index_of(state, fd);
    const bool is_new = at == state->count;
    if ((is_new && !space_reserve(state)) ||
        (state->outer != NULL && !poller_add(state->outer, fd, events, state->outer_mark))) {
        return false;
    }
    const int wanted =
        (events & POLLER_READ ? POLLRDNORM : 0) | (events & POLLER_WRITE ? POLLWRNORM : 0);
    state->sockets[at] = (WSAPOLLFD){.fd = (SOCKET)fd, .events = (short)wanted};
    state->marks[at] = mark;
    state->count += is_new;
    return true;
}

void poller_change(struct poller *poller, int fd, uint32_t events, void *mark)
{
    (void)poller_add(poller, fd, events, mark);
}

void poller_remove(struct poller *poller, int fd)
{
    struct poller_state *state = poller->state;
    const ULONG at = index_of(state, fd);
    if (at == state->count) {
        return;
    }
    state->count--;
    state->sockets[at] = state->sockets[state->count];
    state->marks[at] = state->marks[state->count];
    if (state->outer != NULL) {
        poller_remove(state->outer, fd);
    }
}

void poller_set_timer(struct poller *poller, uint64_t due_ms)
{
    poller->state->due_ms = due_ms;
}

void poller_wake(struct poller *poller)
{
    send((SOCKET)poller->wake_fd, "", 1, 0);
}

static void wake_drain(const struct poller *poller)
{
    char byte;
    while (recv((SOCKET)poller->wake_fd, &byte, 1, 0) > 0) {
    }
}

static int wait_ms(const struct poller_state *state, int timeout_ms)
{
    const uint64_t now_ms = library_monotonic_ms();
    const uint64_t left_ms = state->due_ms > now_ms ? state->due_ms - now_ms : 0;
    const int limit_ms = timeout_ms < 0 ? INT_MAX : timeout_ms;
    return left_ms < (uint64_t)limit_ms ? (int)left_ms : limit_ms;
}

int poller_wait(struct poller *poller, struct poller_event out_events[POLLER_EVENTS_MAX],
                int timeout_ms)
{
    struct poller_state *state = poller->state;
    const bool has_ready =
        state->count > 0 && WSAPoll(state->sockets, state->count, wait_ms(state, timeout_ms)) > 0;
    int count = 0;
    if (state->due_ms <= library_monotonic_ms()) {
        state->due_ms = UINT64_MAX;
        out_events[0] = (struct poller_event){.mark = poller};
        count = 1;
    }
    state->waits++;
    for (uint64_t i = 0; has_ready && i < state->count && count < POLLER_EVENTS_MAX; i++) {
        const uint64_t at = (state->waits + i) % state->count;
        const int ready = state->sockets[at].revents;
        if (ready != 0 && state->marks[at] == &poller->wake_fd) {
            wake_drain(poller);
        } else if (ready != 0) {
            const uint32_t events =
                (ready & POLLWRNORM ? POLLER_WRITE : 0) | (ready & ~POLLWRNORM ? POLLER_READ : 0);
            out_events[count] = (struct poller_event){.mark = state->marks[at], .events = events};
            count++;
        }
    }
    return count;
}
