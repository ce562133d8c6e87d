#include "client/platform/native/curl.h"

#include <string.h>

#ifndef __APPLE__

bool curl_load(struct curl *curl)
{
#define X(name) curl->name = curl_##name;
    CURL_FUNCTIONS(X)
#undef X
    return true;
}

#else

#include <dlfcn.h>

static bool function_find(void *library, const char *name, void *out_function)
{
    void *found = dlsym(library, name);
    memcpy(out_function, &found, sizeof(found));
    return found != NULL;
}

/* It stays loaded: a thread of its resolver may outlive the request. */
bool curl_load(struct curl *curl)
{
    void *library = dlopen(CURL_FILE, RTLD_NOW);
    bool is_loaded = library != NULL;
#define X(name) is_loaded = is_loaded && function_find(library, "curl_" #name, &curl->name);
    CURL_FUNCTIONS(X)
#undef X
    return is_loaded;
}

#endif

void curl_socket_watch(struct poller *sockets, curl_socket_t fd, int what)
{
    const uint32_t events =
        (what & CURL_POLL_IN ? POLLER_READ : 0u) | (what & CURL_POLL_OUT ? POLLER_WRITE : 0u);
    poller_remove(sockets, (int)fd);
    if (what != CURL_POLL_REMOVE) {
        /* If this fails, the request stalls and times out. */
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the mark is the descriptor */
        (void)poller_add(sockets, (int)fd, events, (void *)(intptr_t)fd);
    }
}

void curl_sockets_serve(const struct curl *curl, CURLM *multi, struct poller *sockets)
{
    struct poller_event ready[POLLER_EVENTS_MAX];
    int running;
    const int count = poller_wait(sockets, ready, 0);
    for (int i = 0; i < count; i++) {
        curl->multi_socket_action(multi, (curl_socket_t)(intptr_t)ready[i].mark, 0, &running);
    }
    curl->multi_socket_action(multi, CURL_SOCKET_TIMEOUT, 0, &running);
}
