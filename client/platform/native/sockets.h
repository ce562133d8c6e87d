/* The system's declarations of sockets and of getaddrinfo. */
#ifndef COLUMBA_CLIENT_PLATFORM_NATIVE_SOCKETS_H
#define COLUMBA_CLIENT_PLATFORM_NATIVE_SOCKETS_H

#ifdef _WIN32
#include <winsock2.h>
#include <ws2tcpip.h>
#else
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#endif

#endif
