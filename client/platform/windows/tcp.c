/* TCP connections over Winsock. A SOCKET is a handle, of which only 32 bits are significant. */
#include "client/platform/native/sockets.h"
#include "client/platform/windows/posix.h"
#include "client/runtime/socket.h"

int tcp_open(const struct address *address)
{
    const struct sockaddr *peer = (const struct sockaddr *)address->bytes;
    const SOCKET fd = WSASocketW(peer->sa_family, SOCK_STREAM, 0, NULL, 0,
                                 WSA_FLAG_OVERLAPPED | WSA_FLAG_NO_HANDLE_INHERIT);
    if (fd == INVALID_SOCKET) {
        return windows_fail();
    }
    u_long on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, (const char *)&on, sizeof(on));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, (const char *)&on, sizeof(on));
    if (ioctlsocket(fd, (long)FIONBIO, &on) != 0 ||
        (connect(fd, peer, (int)address->size) != 0 && WSAGetLastError() != WSAEWOULDBLOCK)) {
        windows_fail();
        closesocket(fd);
        return -1;
    }
    return (int)fd;
}

int tcp_connect_error(int fd)
{
    DWORD code = 0;
    int size = sizeof(code);
    getsockopt((SOCKET)fd, SOL_SOCKET, SO_ERROR, (char *)&code, &size);
    return windows_errno(code);
}

ssize_t tcp_send(int fd, const void *bytes, size_t size)
{
    const int sent = send((SOCKET)fd, bytes, size < INT_MAX ? (int)size : INT_MAX, 0);
    return sent < 0 ? windows_fail() : sent;
}

ssize_t tcp_receive(int fd, void *out_bytes, size_t size)
{
    const int got = recv((SOCKET)fd, out_bytes, size < INT_MAX ? (int)size : INT_MAX, 0);
    return got < 0 ? windows_fail() : got;
}

void tcp_close(struct poller *poller, int fd)
{
    poller_remove(poller, fd);
    closesocket((SOCKET)fd);
}
