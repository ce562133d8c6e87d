/* TCP connections over BSD sockets. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "client/platform/native/sockets.h"
#include "client/runtime/socket.h"

static const int on = 1;

static int descriptor_create(int family)
{
#ifdef __APPLE__
    const int fd = socket(family, SOCK_STREAM, 0);
    if (fd >= 0) {
        fcntl(fd, F_SETFD, FD_CLOEXEC);
        fcntl(fd, F_SETFL, O_NONBLOCK);
        setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof(on));
    }
    return fd;
#else
    return socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
#endif
}

int tcp_open(const struct address *address)
{
    const struct sockaddr *peer = (const struct sockaddr *)address->bytes;
    const int fd = descriptor_create(peer->sa_family);
    if (fd < 0) {
        return -1;
    }
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    if (connect(fd, peer, (socklen_t)address->size) != 0 && errno != EINPROGRESS) {
        const int failed = errno;
        close(fd);
        errno = failed;
        return -1;
    }
    return fd;
}

int tcp_connect_error(int fd)
{
    int failed = 0;
    socklen_t size = sizeof(failed);
    getsockopt(fd, SOL_SOCKET, SO_ERROR, &failed, &size);
    return failed;
}

ssize_t tcp_send(int fd, const void *bytes, size_t size)
{
    return send(fd, bytes, size, MSG_NOSIGNAL);
}

ssize_t tcp_receive(int fd, void *out_bytes, size_t size)
{
    return recv(fd, out_bytes, size, 0);
}

void tcp_close(struct poller *poller, int fd)
{
    (void)poller; /* the kernel takes it out */
    close(fd);
}
