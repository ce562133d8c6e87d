#include "node/shell/push/relay_link.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/push/line.h"
#include "node/shell/push/recheck.h"
#include "outbound/poster.h"

/* After a failed request. */
#define RETRY_MS 1000U
/* After an empty response, or a failed recheck: other nodes may do better meanwhile. */
#define IDLE_MS 250U
#define WARNING_PAUSE_MS 60000U

_Static_assert(RELAY_LINK_RECHECKS_MAX <= 64, "`awaited` has a bit for each");

static void poll_start(uv_timer_t *timer);

/* False: the node polls push_url, because the relay has offered that. */
static bool is_configured(const struct node *node)
{
    return *node->config->push_recheck_url != '\0';
}

static void poll_fail(struct node *node, const char *problem)
{
    struct relay_link *link = &node->pusher.relay_link;
    if (is_configured(node) && uv_now(&node->loop) >= link->warn_after_ms) {
        link->warn_after_ms = uv_now(&node->loop) + WARNING_PAUSE_MS;
        log_warning(node->log, "push",
                    "push_recheck_url failed: %s. The relay keeps delayed notifications until a "
                    "node reaches its /recheck",
                    problem);
    }
    uv_timer_start(&link->timer, poll_start, RETRY_MS, 0);
}

/* A proxy answers with 502 to 504 while the relay is down. */
static bool is_refusal(struct poster_outcome outcome)
{
    return outcome.is_complete && (outcome.status < 502 || outcome.status > 504);
}

/* An older relay or another service has taken the address, and must not be polled. */
static void polls_stop(struct node *node, const char *problem)
{
    struct relay_link *link = &node->pusher.relay_link;
    log_warning(node->log, "push",
                "push_url no longer takes polls: %s. Notifications that wait there are not "
                "rechecked",
                problem);
    link->warn_after_ms = uv_now(&node->loop) + WARNING_PAUSE_MS;
    poster_destroy(link->poster);
    link->poster = NULL;
}

static void poll_schedule(struct relay_link *link)
{
    const size_t count = json_array_size(link->results);
    bool is_useful = count > 0;
    for (size_t i = 0; is_useful && i < count; i++) {
        is_useful = json_object_get(json_array_get(link->results, i), "notification") != NULL;
    }
    const uint64_t wait_ms = is_useful ? RECHECK_PAUSE_MS : IDLE_MS;
    uv_timer_start(&link->timer, poll_start, link->awaited != 0 ? RECHECK_TIMEOUT_MS : wait_ms, 0);
}

void relay_link_rechecked(struct node *node, const struct push_target *answer)
{
    struct relay_link *link = &node->pusher.relay_link;
    const uint64_t index = answer->recheck_id - link->first_id;
    if (index >= RELAY_LINK_RECHECKS_MAX || (link->awaited >> index & 1U) == 0) {
        return;
    }
    link->awaited &= ~(UINT64_C(1) << index);
    if (!answer->is_unknown) {
        json_t *line = answer->token.size == 0 ? json_null() : line_json(node, answer);
        (void)json_object_set_new(json_array_get(link->results, index), "notification", line);
    }
    if (link->awaited == 0) {
        poll_schedule(link);
    }
}

/* False: it is malformed, or its keyspace does not exist. */
static bool recheck_parse(const struct node *node, json_t *item, struct push_recheck *out_recheck)
{
    const char *name = NULL;
    const char *user = NULL;
    const char *device = NULL;
    const char *conversation = NULL;
    const char *message = NULL;
    if (json_unpack(item, "{s:s, s:s, s:s, s:s, s:s}", "keyspace", &name, "user", &user, "device",
                    &device, "conversation", &conversation, "message", &message) != 0) {
        return false;
    }
    struct push_recheck recheck = {.device = id_of_name(ID_DEVICE, slice_of_text(device))};
    const struct topology_keyspace *keyspace =
        topology_keyspace_by_name(node->topology, slice_of_text(name));
    if (keyspace == NULL || !id_from_text(conversation, &recheck.conversation) ||
        !id_from_text(message, &recheck.message)) {
        return false;
    }
    id_keyspace_set(&recheck.conversation, keyspace->number);
    recheck.user = id_of_name_beside(&recheck.conversation, ID_USER, slice_of_text(user));
    *out_recheck = recheck;
    return true;
}

/* The core may answer before this returns. */
static void recheck_start(struct node *node, json_t *item)
{
    struct relay_link *link = &node->pusher.relay_link;
    const size_t index = json_array_size(link->results);
    COLUMBA_ASSERT(index < RELAY_LINK_RECHECKS_MAX);
    json_t *result = json_pack("{s:O}", "id", json_object_get(item, "id"));
    if (json_array_append_new(link->results, result) != 0) {
        return;
    }
    struct event event = {.type = EVENT_PUSH_RECHECK};
    if (!recheck_parse(node, item, &event.recheck)) {
        (void)json_object_set_new(result, "notification", json_null());
        return;
    }
    event.recheck.id = link->first_id + index;
    link->awaited |= UINT64_C(1) << index;
    turn_event(node, &event);
}

static void on_response(void *context, uint64_t tag, const char *problem, struct slice body)
{
    struct node *node = context;
    struct relay_link *link = &node->pusher.relay_link;
    (void)tag;
    COLUMBA_ASSERT(link->results == NULL && link->awaited == 0);
    json_t *response = json_loadb((const char *)body.data, body.size, 0, NULL);
    const json_t *items = json_object_get(response, "rechecks");
    if (problem != NULL || !json_is_array(items)) {
        problem = problem != NULL ? problem : "its response lacks the array \"rechecks\"";
        if (!is_configured(node) && is_refusal(poster_outcome(link->poster))) {
            polls_stop(node, problem);
        } else {
            poll_fail(node, problem);
        }
        json_decref(response);
        return;
    }
    link->results = json_array();
    link->first_id = recheck_ids_take(node, RELAY_LINK_RECHECKS_MAX);
    turn_begin(node);
    for (size_t i = 0; i < json_array_size(items) && i < rechecks_at_once(node); i++) {
        recheck_start(node, json_array_get(items, i));
    }
    poll_schedule(link);
    json_decref(response);
}

/* Takes the results. NULL: no memory. */
static char *body_make(struct node *node)
{
    struct relay_link *link = &node->pusher.relay_link;
    json_t *results = link->results != NULL ? link->results : json_array();
    json_t *json = json_pack("{s:I, s:o, s:o*}", "limit", (json_int_t)rechecks_at_once(node),
                             "results", results, "cluster", line_cluster_json(node));
    link->results = NULL;
    link->awaited = 0;
    char *body = json == NULL ? NULL : json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return body;
}

static void poll_start(uv_timer_t *timer)
{
    struct node *node = timer->data;
    struct relay_link *link = &node->pusher.relay_link;
    if (link->poster == NULL) {
        const char *url =
            is_configured(node) ? node->config->push_recheck_url : node->config->push_url;
        const struct poster_config config = {.url = url,
                                             .secret = node->config->push_secret,
                                             .timeout_ms = PUSHER_TIMEOUT_MS,
                                             .calls_max = 1,
                                             .done = on_response,
                                             .context = node};
        link->poster = poster_create(&node->loop, &config);
    }
    char *body = body_make(node);
    if (link->poster == NULL || body == NULL) {
        poll_fail(node, "out of memory");
    } else {
        const struct id id = id_of_bytes(slice_of_text(body));
        if (!poster_post(link->poster, &id, body, 0)) {
            poll_fail(node, "out of memory");
        }
    }
    free(body);
}

void relay_link_open(struct node *node)
{
    struct relay_link *link = &node->pusher.relay_link;
    uv_timer_init(&node->loop, &link->timer);
    link->timer.data = node;
    if (is_configured(node)) {
        uv_timer_start(&link->timer, poll_start, IDLE_MS, 0);
    }
}

void relay_link_offered(struct node *node)
{
    struct relay_link *link = &node->pusher.relay_link;
    const bool is_polling = link->poster != NULL || uv_is_active((uv_handle_t *)&link->timer);
    if (!is_polling && !node->pusher.is_closing && uv_now(&node->loop) >= link->warn_after_ms) {
        uv_timer_start(&link->timer, poll_start, RECHECK_PAUSE_MS, 0);
    }
}

void relay_link_close(struct node *node)
{
    struct relay_link *link = &node->pusher.relay_link;
    poster_destroy(link->poster);
    json_decref(link->results);
    link->poster = NULL;
    link->results = NULL;
    link->awaited = 0; /* answers may still come */
    uv_close((uv_handle_t *)&link->timer, NULL);
}
