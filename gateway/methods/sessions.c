#include "gateway/methods/sessions.h"

#include <columba_identity.h>
#include <stdlib.h>

#include "base/id_buckets.h"

/* Half the default of limits.connection_requests: sessions also look up names and send receipts. */
#define SESSIONS_PER_CLIENT 256u
/* Time for a device to process a page and call again. */
#define IDLE_MAX_MS 30000u

struct session_client {
    struct columba_uv adapter;
    struct list link;
    unsigned session_count;
};

static struct session_client *client_with_capacity(struct sessions *sessions)
{
    list_for_each(link, &sessions->clients)
    {
        struct session_client *client = container_of(link, struct session_client, link);
        if (client->session_count < SESSIONS_PER_CLIENT) {
            return client;
        }
    }
    struct session_client *client = calloc(1, sizeof(*client));
    struct columba_client *handle = columba_client_create(sessions->options, NULL);
    if (client == NULL || handle == NULL ||
        columba_uv_start(&client->adapter, sessions->loop, handle) != 0) {
        columba_client_destroy(handle);
        free(client);
        return NULL;
    }
    list_append(&sessions->clients, &client->link);
    return client;
}

static void on_client_closed(struct columba_uv *adapter)
{
    columba_client_destroy(adapter->client);
    free(container_of(adapter, struct session_client, adapter));
}

static struct id key_of(const struct claims *claims)
{
    const struct id pair[] = {id_of_name(ID_USER, slice_of_text(claims->user)),
                              id_of_name(ID_DEVICE, slice_of_text(claims->device))};
    return id_of_bytes(slice_of(pair, sizeof(pair)));
}

void sessions_init(struct sessions *sessions, uv_loop_t *loop,
                   const struct columba_options *options, size_t count_max)
{
    *sessions = (struct sessions){.loop = loop, .options = options, .count_max = count_max};
    id_buckets_init(sessions->buckets, SESSION_BUCKETS);
    list_init(&sessions->all);
    list_init(&sessions->clients);
}

struct session *sessions_find(struct sessions *sessions, const struct claims *claims)
{
    const struct id key = key_of(claims);
    struct list *bucket = id_bucket(sessions->buckets, SESSION_BUCKETS, &key);
    list_for_each(link, bucket)
    {
        struct session *session = container_of(link, struct session, bucket_link);
        if (id_equal(&session->key, &key)) {
            return session;
        }
    }
    return NULL;
}

struct session *sessions_open(struct sessions *sessions, const struct claims *claims,
                              struct slice cursor, struct status *status)
{
    struct session_client *client =
        sessions->count < sessions->count_max ? client_with_capacity(sessions) : NULL;
    struct session *session = client == NULL ? NULL : malloc(sizeof(*session));
    if (session == NULL) {
        status_fail(status, STATUS_UNAVAILABLE,
                    "the gateway has no capacity for another device; try again");
        return NULL;
    }
    const struct columba_session_new open = {.user = claims->user,
                                             .device = claims->device,
                                             .cursor = cursor.data,
                                             .cursor_bytes = cursor.size};
    struct columba_error_info error;
    *session =
        (struct session){.key = key_of(claims),
                         .client = client,
                         .handle = columba_session_open(client->adapter.client, &open, &error)};
    if (session->handle == NULL) {
        status_from_library(status, &error);
        free(session);
        return NULL;
    }
    list_append(id_bucket(sessions->buckets, SESSION_BUCKETS, &session->key),
                &session->bucket_link);
    list_append(&sessions->all, &session->link);
    client->session_count++;
    sessions->count++;
    sessions->opened++;
    return session;
}

void sessions_drop(struct sessions *sessions, struct session *session)
{
    columba_session_destroy(session->handle);
    list_remove(&session->bucket_link);
    list_remove(&session->link);
    session->client->session_count--;
    sessions->count--;
    free(session);
}

void sessions_tick(struct sessions *sessions)
{
    list_for_each_safe(link, &sessions->all)
    {
        struct session *session = container_of(link, struct session, link);
        if (session->waiting == NULL &&
            uv_now(sessions->loop) > session->idle_since_ms + IDLE_MAX_MS) {
            sessions_drop(sessions, session);
        }
    }
}

void sessions_set_identity(struct sessions *sessions, const char *identity)
{
    list_for_each(link, &sessions->clients)
    {
        const struct session_client *client = container_of(link, struct session_client, link);
        columba_client_set_identity(client->adapter.client, identity, NULL);
    }
}

void sessions_clear(struct sessions *sessions)
{
    list_for_each_safe(link, &sessions->all)
    {
        sessions_drop(sessions, container_of(link, struct session, link));
    }
    list_for_each(link, &sessions->clients)
    {
        columba_uv_stop(&container_of(link, struct session_client, link)->adapter,
                        on_client_closed);
    }
}
