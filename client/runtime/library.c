#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "client/runtime/http.h"
#include "client/runtime/library.h"
#include "client/runtime/login.h"
#include "client/runtime/resolver.h"
#include "client/runtime/revocations.h"
#include "client/runtime/tracing.h"

/* --- create and destroy ---------------------------------------------------------------------- */

static struct client_contact first_contact(const struct columba_options *options)
{
    const struct login_options *login = options->login;
    return login == NULL ? options->contacts[0]
                         : (struct client_contact){slice_of_text(login->host), login->port};
}

static bool core_make(struct columba_client *client, const struct columba_options *options)
{
    struct client_config config;
    client_config_defaults(&config);
    config.contacts = options->contacts;
    config.contact_count = options->contact_count;
    config.cluster_name = slice_of_text(options->cluster_name);
    config.keyspace = slice_of_text(options->keyspace);
    config.timeout_ms = options->timeout_ms;
    config.connections_per_node = options->connections_per_node;
    config.heartbeat_ms = options->heartbeat_ms;
    config.requests_max = options->requests_max;
    client->name_count = options->requests_max / REQUESTS_PER_CACHED_NAME;
    config.is_administrator = options->is_administrator;
    config.is_single_address = client->is_single_address;
    const struct client_contact gateway = first_contact(options);
    if (options->login != NULL) {
        config.contacts = &gateway;
        config.contact_count = 1;
        config.connections_per_node = 1;
    }
    randombytes_buf(&config.seed, sizeof(config.seed));
    client->core = client_create(memory_system(), &config);
    return client->core != NULL;
}

static bool key_copy(struct columba_client *client, const struct columba_options *options)
{
    if (options->key == NULL) {
        return true;
    }
    client->key = sodium_malloc(sizeof(*client->key));
    if (client->key == NULL) {
        return false;
    }
    memcpy(client->key, options->key, sizeof(*client->key));
    sodium_mprotect_readonly(client->key);
    return true;
}

/* Programs that set none, examples and scripts among them, have the one of their surroundings. */
static enum columba_error identity_take(struct columba_client *client,
                                        const struct columba_options *options, char *out_problem)
{
    if (options->login != NULL) {
        return login_create(client, options, out_problem);
    }
    struct identity found;
    const char *path = process_variable("COLUMBA_IDENTITY");
    enum columba_error error = COLUMBA_OK;
    if (options->revoked != NULL &&
        !revocations_add(&client->revoked, revoked_nodes_bytes(options->revoked))) {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%s", error_text(ERR_NO_MEMORY));
        return ERR_NO_MEMORY;
    }
    if (options->identity != NULL) {
        found = *options->identity;
    } else if (path == NULL || *path == '\0') {
        return COLUMBA_OK;
    } else {
        char said[IDENTITY_PROBLEM_BYTES] = "";
        error = identity_load(path, &found, said);
        error = error != COLUMBA_OK ? error : revocations_load(&client->revoked, path, said);
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "COLUMBA_IDENTITY: %.480s", said);
    }
    if (error != COLUMBA_OK) {
        identity_wipe(&found);
        return error;
    }
    if (!found.has_key) { /* nobody in particular has a key, too */
        uint8_t secret[NOISE_KEY_BYTES];
        randombytes_buf(secret, sizeof(secret));
        noise_pair_init(&found.pair, secret);
        sodium_memzero(secret, sizeof(secret));
    }
    client->identity = identity_copy(&found);
    identity_wipe(&found);
    snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%s", error_text(ERR_NO_MEMORY));
    return client->identity == NULL ? ERR_NO_MEMORY : COLUMBA_OK;
}

bool library_is_own(const struct columba_client *client)
{
    return client != NULL && *client->owner != 0;
}

const char *library_refusal(const struct columba_client *client)
{
    return client == NULL
               ? "the client is NULL: columba_client_create reports why in its second argument"
           : library_is_own(client) ? NULL
                                    : FORKED_TEXT;
}

static bool owner_make(struct columba_client *client)
{
    client->owner = process_mark_create();
    return client->owner != NULL;
}

void library_log(const struct columba_client *client, enum columba_log_level level,
                 const char *text)
{
    if (client->log != NULL) {
        client->log(level, text, client->log_user);
    }
}

static void contact_name(struct columba_client *client, const struct client_contact *contact)
{
    bool brackets = memchr(contact->host.data, ':', contact->host.size) != NULL;
    snprintf(client->first_contact, sizeof(client->first_contact),
             brackets ? "[%.*s]:%u" : "%.*s:%u", (int)contact->host.size,
             (const char *)contact->host.data, contact->port);
}

static void client_init(struct columba_client *client, const struct columba_options *options)
{
    *client = (struct columba_client){.consistency = options->consistency,
                                      .timeout_ms = options->timeout_ms,
                                      .log = options->log,
                                      .log_user = options->log_user,
                                      .poller = POLLER_CLOSED,
                                      .armed_ms = UINT64_MAX};
    list_init(&client->dirty);
    list_init(&client->dead);
    list_init(&client->connecting);
    list_init(&client->held_files);
    list_init(&client->guards);
    list_init(&client->traces);
    list_init(&client->alarms);
    resolver_init(&client->resolver);
    list_init(&client->futures);
    list_init(&client->kept);
    list_init(&client->callbacks);
    list_init(&client->events);
    arena_init(&client->decoding, memory_system(), DECODE_ARENA_MAX_BYTES);
    client->is_single_address = options->is_single_address || options->login != NULL;
    const struct client_contact first = first_contact(options);
    contact_name(client, &first);
}

static struct columba_client *client_make(const struct columba_options *options,
                                          struct columba_error_info *error)
{
    struct columba_client *client = malloc(sizeof(*client));
    if (client == NULL) {
        error_fill(error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    client_init(client, options);
    char problem[IDENTITY_PROBLEM_BYTES];
    enum columba_error wrong;
    bool made = false;
    if (sodium_init() < 0) {
        error_fill(error, ERR_INTERNAL, "cannot initialise libsodium");
    } else if ((wrong = identity_take(client, options, problem)) != COLUMBA_OK) {
        error_fill(error, wrong, "%s", problem);
    } else if (!poller_open(&client->poller)) {
        error_fill(error, ERR_IO, "cannot create file descriptors: %s", strerror(errno));
    } else if (!owner_make(client) || !key_copy(client, options) || !core_make(client, options)) {
        error_fill(error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else {
        made = true;
        library_now(client);
        error_fill(error, COLUMBA_OK, "%s", "");
    }
    if (!made) {
        columba_client_destroy(client);
        return NULL;
    }
    return client;
}

struct columba_client *columba_client_create(const struct columba_options *options,
                                             struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    if (options == NULL) {
        error_fill(error, ERR_INVALID, "the options are NULL");
        return NULL;
    }
    if (options->has_own_contacts || options->login != NULL) {
        return client_make(options, error);
    }
    struct columba_options located = *options;
    located.contact_text = NULL; /* the one thing that the copy may come to own */
    struct columba_client *client = NULL;
    const enum columba_error_code code = options_locate(&located);
    if (code == COLUMBA_ERROR_OK) {
        client = client_make(&located, error);
    } else {
        error_fill(error, (enum columba_error)code, "%s", located.error);
    }
    free(located.contact_text);
    return client;
}

/* A call with several steps holds requests and connections, which need the client to end. */
static void futures_leave(struct columba_client *client)
{
    list_for_each(link, &client->futures)
    {
        struct columba_future *future = container_of(link, struct columba_future, link);
        if (!future->is_done && future->left != NULL) {
            future->left(future);
        }
    }
}

/* The futures whose callback has not run come into `due`. */
static void futures_release(struct columba_client *client, struct list *due)
{
    list_init(due);
    list_for_each_safe(link, &client->futures)
    {
        struct columba_future *future = container_of(link, struct columba_future, link);
        if (!future->is_done) {
            future->is_done = true;
            if (future->session != NULL) {
                session_forget(future->session);
            }
            future->session = NULL;
            error_fill(&future->error, ERR_CANCELLED, "the client was destroyed");
        }
        list_remove(&future->link);
        list_remove(&future->done_link);
        future->client = NULL;
        if (future->callback != NULL) {
            list_append(due, &future->done_link);
        }
    }
    list_for_each_safe(kept, &client->kept)
    {
        future_free(container_of(kept, struct columba_future, link));
    }
}

static void callbacks_run_all(struct list *due);

void columba_client_drop_callbacks(struct columba_client *client)
{
    if (!library_is_own(client)) {
        return;
    }
    list_for_each(link, &client->futures)
    {
        struct columba_future *future = container_of(link, struct columba_future, link);
        if (future->callback == NULL) {
            continue; /* its event, if it has one, keeps its place */
        }
        columba_future_set_callback(future, NULL, future->user);
    }
}

void columba_client_destroy(struct columba_client *client)
{
    if (client != NULL) {
        client->log = NULL; /* the caller may free what it logs to */
        client->trace = NULL;
        tracing_forget(client, NULL);
        if (client->login != NULL) {
            client->login->callback = NULL;
        }
        library_release(client);
    }
}

void library_release(struct columba_client *client)
{
    if (client->dependents > 0) {
        client->dependents--;
        return;
    }
    struct list due;
    bool is_own = client->owner == NULL || library_is_own(client);
    if (is_own) {
        futures_leave(client);
    }
    list_for_each_safe(alarm, &client->alarms)
    {
        list_remove(alarm);
    }
    futures_release(client, &due);
    http_pool_close(client);
    client_destroy(client->core);
    sockets_destroy(client);
    login_destroy(client->login);
    resolver_clear(&client->resolver);
    sodium_free(client->key);
    sodium_free(client->identity);
    free(client->revoked);
    arena_clear(&client->decoding);
    name_cache_destroy(client);
    free(client->node_events);
    poller_close(&client->poller);
    process_mark_destroy(client->owner);
    free(client);
    if (is_own) {
        callbacks_run_all(&due);
    }
}

/* --- time ------------------------------------------------------------------------------------ */

uint64_t library_now(struct columba_client *client)
{
    uint64_t monotonic_ms = library_monotonic_ms();
    client_now(client->core, monotonic_ms, library_wall_ms());
    return monotonic_ms;
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* The timer is only ever set earlier: firing too early costs one turn, and the usual case, a
 * deadline far away that moves all the time, costs nothing. */
static void timer_arm(struct columba_client *client)
{
    uint64_t due_ms = client_next_deadline_ms(client->core);
    due_ms = earlier(due_ms, sockets_due_ms(client));
    due_ms = earlier(due_ms, alarms_due_ms(client));
    due_ms = earlier(due_ms, resolver_due_ms(client, library_monotonic_ms()));
    if (due_ms >= client->armed_ms) {
        return;
    }
    poller_set_timer(&client->poller, due_ms);
    client->armed_ms = due_ms;
}

void library_wake(struct columba_client *client)
{
    if (client->is_dispatching || !library_is_own(client)) {
        return;
    }
    timer_arm(client);
    if (!client->is_woken) {
        poller_wake(&client->poller);
        client->is_woken = true;
    }
}

/* --- effects --------------------------------------------------------------------------------- */

static void node_up_log(const struct columba_client *client, const char *node)
{
    char line[COLUMBA_NAME_MAX_BYTES + 32];
    snprintf(line, sizeof(line), "%s: connected", node);
    library_log(client, COLUMBA_LOG_INFO, line);
}

static void node_event_add(struct columba_client *client, enum columba_event_type type,
                           const char *text)
{
    if (client->node_events == NULL) {
        client->node_events = calloc(NODE_EVENTS_MAX, sizeof(client->node_events[0]));
    }
    if (client->node_events == NULL) {
        return;
    }
    if (client->node_event_count == NODE_EVENTS_MAX) {
        client->node_event_first = (client->node_event_first + 1) % NODE_EVENTS_MAX;
        client->node_event_count--;
    }
    uint32_t at = (client->node_event_first + client->node_event_count++) % NODE_EVENTS_MAX;
    client->node_events[at].type = type;
    snprintf(client->node_events[at].text, sizeof(client->node_events[at].text), "%s", text);
}

static void part_complete(struct columba_client *client, struct client_request *request,
                          const struct message *answer)
{
    struct part *part = container_of(request, struct part, request);
    if (tracing_is_on(client)) {
        tracing_report(client, part);
    }
    part->is_under_way = false;
    part->future->step(part, answer);
}

static void effect_send(struct columba_client *client, const struct client_effect *effect)
{
    struct client_request *request = effect->send.request;
    struct columba_future *future =
        request == NULL ? NULL : container_of(request, struct part, request)->future;
    if (future == NULL || call_may_go_on(future)) {
        const bool is_delegated = future != NULL && !id_is_zero(&future->delegation.user) &&
                                  effect->send.message->type != MESSAGE_PING;
        if (future != NULL && tracing_is_on(client)) {
            tracing_sent(client, effect);
        }
        socket_send(client, effect->connection, effect->send.request_id, effect->send.message,
                    is_delegated ? &future->delegation : NULL);
    }
}

void library_effects(struct columba_client *client)
{
    struct client_effect effect;
    if (!library_is_own(client)) {
        return; /* what it would do is the parent's */
    }
    while (client_effect_next(client->core, &effect)) {
        switch (effect.type) {
        case CLIENT_EFFECT_CONNECT:
            socket_open(client, effect.connection, effect.connect.host, effect.connect.port);
            break;
        case CLIENT_EFFECT_SEND:
            effect_send(client, &effect);
            break;
        case CLIENT_EFFECT_CLOSE:
            socket_close(client, effect.connection);
            break;
        case CLIENT_EFFECT_COMPLETE:
            part_complete(client, effect.complete.request, effect.complete.answer);
            break;
        case CLIENT_EFFECT_NODE_UP:
            node_up_log(client, effect.node.text);
            node_event_add(client, COLUMBA_EVENT_NODE_UP, effect.node.text);
            break;
        case CLIENT_EFFECT_NODE_DOWN:
            library_log(client, COLUMBA_LOG_WARNING, effect.node.text);
            node_event_add(client, COLUMBA_EVENT_NODE_DOWN, effect.node.text);
            break;
        }
    }
}

/* --- dispatch -------------------------------------------------------------------------------- */

int columba_fd(const struct columba_client *client)
{
    return client != NULL ? client->poller.fd : -1;
}

void columba_wake(struct columba_client *client)
{
    if (library_is_own(client)) {
        poller_wake(&client->poller);
    }
}

static void events_handle(struct columba_client *client, const struct poller_event *events,
                          int count)
{
    for (int i = 0; i < count; i++) {
        void *mark = events[i].mark;
        if (mark == &client->poller) {
            client->armed_ms = UINT64_MAX;
        } else if (mark == &client->alarms) {
            alarms_hasten(client);
        } else if (mark != &client->resolver) {
            socket_ready(client, mark, events[i].events);
        }
    }
}

static void callbacks_run_all(struct list *due)
{
    while (!list_is_empty(due)) {
        struct list *link = due->next;
        struct columba_future *future = container_of(link, struct columba_future, done_link);
        columba_callback callback = future->callback;
        list_remove(link);
        future->callback = NULL;
        callback(future, future->user);
    }
}

/* Only those that are due now: a callback that asks for what is refused at once would otherwise
 * keep the dispatch from ever ending. */
static void callbacks_run(struct columba_client *client)
{
    struct list due;
    list_init(&due);
    while (!list_is_empty(&client->callbacks)) {
        struct list *link = client->callbacks.next;
        list_remove(link);
        list_append(&due, link);
    }
    callbacks_run_all(&due);
}

static void turn_end(struct columba_client *client)
{
    sockets_flush(client);
    sockets_bury(client);
    timer_arm(client);
    client->is_dispatching = false;
    if (!list_is_empty(&client->callbacks)) {
        library_wake(client);
    }
}

int columba_dispatch(struct columba_client *client, int timeout_ms)
{
    struct poller_event events[POLLER_EVENTS_MAX];
    if (!library_is_own(client)) {
        return -1;
    }
    if (client->is_dispatching) {
        return 0;
    }
    client->is_dispatching = true;
    client->done_count = 0;
    library_now(client);
    sockets_flush(client);
    timer_arm(client);
    int count = poller_wait(&client->poller, events, timeout_ms);
    client->is_woken = false;
    uint64_t now_ms = library_now(client);
    events_handle(client, events, count);
    resolver_turn(client);
    sockets_tick(client, now_ms);
    if (now_ms >= client_next_deadline_ms(client->core)) {
        client_tick(client->core);
        library_effects(client);
    }
    alarms_ring(client, now_ms);
    callbacks_run(client);
    turn_end(client);
    return (int)client->done_count;
}

bool columba_event_next(struct columba_client *client, struct columba_event *out_event)
{
    if (client == NULL || out_event == NULL) {
        return false;
    }
    if (client->node_event_count > 0) {
        client->taken_event = client->node_events[client->node_event_first];
        client->node_event_first = (client->node_event_first + 1) % NODE_EVENTS_MAX;
        client->node_event_count--;
        *out_event = (struct columba_event){.type = client->taken_event.type,
                                            .text = client->taken_event.text};
        return true;
    }
    if (list_is_empty(&client->events)) {
        return false;
    }
    struct list *link = client->events.next;
    list_remove(link);
    *out_event =
        (struct columba_event){.type = COLUMBA_EVENT_DONE,
                               .future = container_of(link, struct columba_future, done_link),
                               .text = ""};
    return true;
}
