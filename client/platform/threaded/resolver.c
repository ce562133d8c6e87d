/*
 * Names by the system's own resolver, which alone knows a phone's or a laptop's networks and VPNs.
 * getaddrinfo blocks and cannot be cancelled, so each lookup has a thread that nobody waits for.
 */
#include "client/runtime/resolver.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/platform/native/sockets.h"
#include "client/runtime/socket.h"

/* In the whole process. Retries must not pile up threads behind a name server that is down. */
#define THREADS_MAX 64u

struct lookup {
    struct list link; /* in resolver->lookups */
    uint32_t number;
    char host[CLIENT_HOST_MAX_BYTES + 1];
    char service[8];
    struct addresses addresses; /* the thread's, until it is done */
    struct poller *poller;      /* NULL: it was abandoned, and the thread frees it */
    bool is_done;
};

/* For thread_count, and for each lookup's `poller` and `is_done`. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned thread_count;

static void addresses_find(struct lookup *lookup)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addresses *addresses = &lookup->addresses;
    struct addrinfo *found = NULL;
    if (getaddrinfo(lookup->host, lookup->service, &hints, &found) != 0) {
        return;
    }
    for (const struct addrinfo *one = found; one != NULL && addresses->count < ADDRESSES_MAX;
         one = one->ai_next) {
        struct address *address = &addresses->at[addresses->count];
        address->size = (uint32_t)one->ai_addrlen;
        COLUMBA_ASSERT(address->size <= sizeof(address->bytes));
        memcpy(address->bytes, one->ai_addr, address->size);
        addresses->count++;
    }
    freeaddrinfo(found);
}

static void *lookup_run(void *argument)
{
    struct lookup *lookup = argument;
    addresses_find(lookup);
    pthread_mutex_lock(&lock);
    thread_count--;
    lookup->is_done = true;
    if (lookup->poller == NULL) {
        free(lookup);
    } else {
        poller_wake(lookup->poller);
    }
    pthread_mutex_unlock(&lock);
    return NULL;
}

static bool lookup_start(struct lookup *lookup)
{
    pthread_t thread;
    pthread_mutex_lock(&lock);
    const bool is_started =
        thread_count < THREADS_MAX && pthread_create(&thread, NULL, lookup_run, lookup) == 0;
    if (is_started) {
        thread_count++;
        pthread_detach(thread);
    }
    pthread_mutex_unlock(&lock);
    return is_started;
}

static void lookup_abandon(const struct columba_client *client, struct lookup *lookup)
{
    bool has_no_thread = true; /* as in a child of fork, where the lock may be held for ever */
    list_remove(&lookup->link);
    if (library_is_own(client)) {
        pthread_mutex_lock(&lock);
        lookup->poller = NULL;
        has_no_thread = lookup->is_done;
        pthread_mutex_unlock(&lock);
    }
    if (has_no_thread) {
        free(lookup);
    }
}

void resolver_init(struct resolver *resolver)
{
    list_init(&resolver->lookups);
}

void resolver_clear(struct resolver *resolver)
{
    list_for_each_safe(link, &resolver->lookups)
    {
        lookup_abandon(container_of(resolver, struct columba_client, resolver),
                       container_of(link, struct lookup, link));
    }
}

void resolver_ask(struct columba_client *client, uint32_t number, const char *host, uint16_t port)
{
    struct lookup *lookup = malloc(sizeof(*lookup));
    if (lookup == NULL) {
        socket_not_found(client, number, error_text(ERR_NO_MEMORY));
        return;
    }
    *lookup = (struct lookup){.number = number, .poller = &client->poller};
    snprintf(lookup->host, sizeof(lookup->host), "%s", host);
    snprintf(lookup->service, sizeof(lookup->service), "%u", port);
    if (!lookup_start(lookup)) {
        free(lookup);
        socket_not_found(client, number, "its name cannot be resolved: too many lookups at once");
        return;
    }
    list_append(&client->resolver.lookups, &lookup->link);
}

void resolver_forget(struct columba_client *client, uint32_t number)
{
    list_for_each_safe(link, &client->resolver.lookups)
    {
        struct lookup *lookup = container_of(link, struct lookup, link);
        if (lookup->number == number) {
            lookup_abandon(client, lookup);
        }
    }
}

static struct lookup *lookup_find_done(struct resolver *resolver)
{
    struct lookup *done = NULL;
    pthread_mutex_lock(&lock);
    list_for_each(link, &resolver->lookups)
    {
        struct lookup *lookup = container_of(link, struct lookup, link);
        done = lookup->is_done ? lookup : done;
    }
    pthread_mutex_unlock(&lock);
    return done;
}

/* One in each dispatch, because reporting it may start and abandon others. */
void resolver_turn(struct columba_client *client)
{
    struct lookup *lookup =
        list_is_empty(&client->resolver.lookups) ? NULL : lookup_find_done(&client->resolver);
    if (lookup == NULL) {
        return;
    }
    list_remove(&lookup->link);
    if (lookup->addresses.count > 0) {
        socket_found(client, lookup->number, &lookup->addresses);
    } else {
        socket_not_found(client, lookup->number, "its name cannot be resolved");
    }
    free(lookup);
    poller_wake(&client->poller);
}

uint64_t resolver_due_ms(const struct columba_client *client, uint64_t now_ms)
{
    (void)client;
    (void)now_ms;
    return UINT64_MAX;
}
