#include "gateway/methods/sessions.h"

#include <columba_identity.h>
#include <stdlib.h>

#include "base/id_buckets.h"

/* The library's maximum. --max-connections is what limits the sessions. */
#define REQUESTS_MAX (1U << 20)
/* Time for a device to process a page and call again. */
#define IDLE_MAX_MS 30000u

/* NULL: it cannot be created. */
static struct columba_client *client_get(struct sessions *sessions)
{
    if (sessions->client != NULL) {
        return sessions->client;
    }
    columba_options_set_requests_max(sessions->options, REQUESTS_MAX);
    struct columba_client *client = columba_client_create(sessions->options, NULL);
    if (client == NULL || columba_uv_start(&sessions->adapter, sessions->loop, client) != 0) {
        columba_client_destroy(client);
        return NULL;
    }
    sessions->client = client;
    return client;
}

static void on_client_closed(struct columba_uv *adapter)
{
    columba_client_destroy(adapter->client);
}

static struct id key_of(const struct claims *claims)
{
    const struct id pair[] = {id_of_name(ID_USER, slice_of_text(claims->user)),
                              id_of_name(ID_DEVICE, slice_of_text(claims->device))};
    return id_of_bytes(slice_of(pair, sizeof(pair)));
}

void sessions_init(struct sessions *sessions, uv_loop_t *loop, struct columba_options *options,
                   size_t count_max)
{
    *sessions = (struct sessions){.loop = loop, .options = options, .count_max = count_max};
    id_buckets_init(sessions->buckets, SESSION_BUCKETS);
    list_init(&sessions->all);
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
    struct columba_client *client =
        sessions->count < sessions->count_max ? client_get(sessions) : NULL;
    struct session *session = client == NULL ? NULL : malloc(sizeof(*session));
    if (session == NULL) {
        status_fail(status, STATUS_UNAVAILABLE,
                    "the gateway has no capacity for another device; try again");
        return NULL;
    }
    const struct columba_session_new open = {.user = claims->user,
                                             .device = claims->device,
                                             .cursor = cursor.size > 0 ? cursor.data : NULL,
                                             .cursor_bytes = cursor.size};
    struct columba_error_info error;
    *session = (struct session){.key = key_of(claims),
                                .handle = columba_session_open(client, &open, &error)};
    if (session->handle == NULL) {
        status_from_library(status, &error);
        free(session);
        return NULL;
    }
    list_append(id_bucket(sessions->buckets, SESSION_BUCKETS, &session->key),
                &session->bucket_link);
    list_append(&sessions->all, &session->link);
    sessions->count++;
    sessions->opened++;
    return session;
}

void sessions_drop(struct sessions *sessions, struct session *session)
{
    columba_session_destroy(session->handle);
    list_remove(&session->bucket_link);
    list_remove(&session->link);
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
    if (sessions->client != NULL) {
        columba_client_set_identity(sessions->client, identity, NULL);
    }
}

void sessions_clear(struct sessions *sessions)
{
    list_for_each_safe(link, &sessions->all)
    {
        sessions_drop(sessions, container_of(link, struct session, link));
    }
    if (sessions->client != NULL) {
        columba_uv_stop(&sessions->adapter, on_client_closed);
    }
}
