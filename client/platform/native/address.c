/* Numeric addresses, which need no resolver. */
#include <stdio.h>
#include <string.h>

#include "client/platform/native/sockets.h"
#include "client/runtime/socket.h"

bool tcp_address_parse(const char *host, uint16_t port, struct address *out_address)
{
    _Static_assert(sizeof(out_address->bytes) >= sizeof(struct sockaddr_storage), "any one fits");
    char service[8];
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *found = NULL;
    (void)snprintf(service, sizeof(service), "%u", port);
    if (getaddrinfo(host, service, &hints, &found) != 0) {
        return false;
    }
    out_address->size = (uint32_t)found->ai_addrlen;
    memcpy(out_address->bytes, found->ai_addr, out_address->size);
    freeaddrinfo(found);
    return true;
}
