#include "tools/common/clients.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Served in one turn. */
#define READY_MAX 64

static bool client_open(struct clients *clients, struct tool *tool,
                        const struct columba_options *options)
{
    struct columba_error_info error;
    struct columba_client *client = columba_client_create(options, &error);
    if (!client) {
        tool_say_error(tool, "starting", &error);
        return false;
    }
    tool_trace_attach(tool, client);
    clients->each[clients->count++] = client;
    struct epoll_event ready = {.events = EPOLLIN, .data.ptr = client};
    return epoll_ctl(clients->fd, EPOLL_CTL_ADD, columba_fd(client), &ready) == 0;
}

bool clients_open(struct clients *clients, struct tool *tool, size_t count)
{
    enum tool_exit ignored;
    struct columba_options *options = tool_options(tool, &ignored);
    *clients = (struct clients){.each = calloc(count, sizeof(struct columba_client *))};
    clients->fd = clients->each ? epoll_create1(EPOLL_CLOEXEC) : -1;
    bool is_good = options && clients->each && clients->fd >= 0;
    if (options && !is_good) {
        tool_say(tool, "starting: %s", clients->each ? strerror(errno) : "out of memory");
    }
    while (is_good && clients->count < count) {
        is_good = client_open(clients, tool, options);
    }
    columba_options_destroy(options);
    return is_good;
}

struct columba_client *clients_of_device(const struct clients *clients, size_t device)
{
    return clients->each[device / CLIENTS_DEVICES_EACH % clients->count];
}

void clients_dispatch(struct clients *clients, int timeout_ms)
{
    struct epoll_event ready[READY_MAX];
    int count = epoll_wait(clients->fd, ready, READY_MAX, timeout_ms);
    for (int i = 0; i < count; i++) {
        columba_dispatch(ready[i].data.ptr, 0);
    }
}

void clients_close(struct clients *clients)
{
    for (size_t i = 0; i < clients->count; i++) {
        columba_client_destroy(clients->each[i]);
    }
    if (clients->each) {
        close(clients->fd);
    }
    free(clients->each);
    *clients = (struct clients){0};
}
