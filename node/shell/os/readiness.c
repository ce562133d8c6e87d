#include "node/shell/os/readiness.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* A leading @ names a socket in the abstract namespace. -1: errno. */
static int manager_connect(const char *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const size_t size = strlen(name);
    if ((name[0] != '/' && name[0] != '@') || size >= sizeof address.sun_path) {
        errno = EAFNOSUPPORT;
        return -1;
    }
    memcpy(address.sun_path, name, size + 1);
    if (name[0] == '@') {
        address.sun_path[0] = '\0';
    }
    const int manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const socklen_t length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size);
    if (manager >= 0 && connect(manager, (const struct sockaddr *)&address, length) != 0) {
        const int why = errno;
        close(manager);
        errno = why;
        return -1;
    }
    return manager;
}

int readiness_open(struct log *log)
{
    const char *name = getenv("NOTIFY_SOCKET");
    if (name == NULL) {
        return -1;
    }
    const int manager = manager_connect(name);
    if (manager < 0) {
        log_warning(
            log, "readiness",
            "cannot connect to NOTIFY_SOCKET %.120s: %s; the service manager will not learn "
            "that the node is ready",
            name, strerror(errno));
    }
    unsetenv("NOTIFY_SOCKET");
    return manager;
}

void readiness_report(int *socket)
{
    static const char ready[] = "READY=1";
    if (*socket >= 0) {
        (void)send(*socket, ready, sizeof ready - 1, MSG_NOSIGNAL);
        close(*socket);
        *socket = -1;
    }
}
