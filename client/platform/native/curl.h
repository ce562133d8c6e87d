/*
 * libcurl on the client's poller. It is linked, except on macOS: the cross build has no SDK to link
 * with, so the system's copy is loaded when it is first needed.
 */
#ifndef COLUMBA_CLIENT_PLATFORM_NATIVE_CURL_H
#define COLUMBA_CLIENT_PLATFORM_NATIVE_CURL_H

#define CURL_DISABLE_TYPECHECK /* its macros stand in the way of pointers to its functions */
#include <curl/curl.h>

#include "client/runtime/host.h"

#ifdef __APPLE__
#define CURL_FILE "/usr/lib/libcurl.4.dylib"
#else
#define CURL_FILE "libcurl.so.4"
#endif

#define CURL_FUNCTIONS(X)                                                                          \
    X(easy_init)                                                                                   \
    X(easy_cleanup)                                                                                \
    X(easy_setopt)                                                                                 \
    X(easy_getinfo)                                                                                \
    X(easy_send)                                                                                   \
    X(easy_recv)                                                                                   \
    X(easy_strerror)                                                                               \
    X(multi_init)                                                                                  \
    X(multi_cleanup)                                                                               \
    X(multi_setopt)                                                                                \
    X(multi_add_handle)                                                                            \
    X(multi_remove_handle)                                                                         \
    X(multi_socket_action)                                                                         \
    X(multi_timeout)                                                                               \
    X(multi_info_read)

struct curl {
#define X(name) __typeof__(curl_##name) *(name);
    CURL_FUNCTIONS(X)
#undef X
};

/* False: the system has no libcurl, or one that lacks a function. */
bool curl_load(struct curl *curl);
/* Does for an inner poller what CURLMOPT_SOCKETFUNCTION asks for. */
void curl_socket_watch(struct poller *sockets, curl_socket_t fd, int what);
/* Lets libcurl handle those sockets that are ready, and its timeouts. */
void curl_sockets_serve(const struct curl *curl, CURLM *multi, struct poller *sockets);

#endif
