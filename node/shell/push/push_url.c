/* push_url: one POST for each batch of lines. */
#include <jansson.h>

#include "base/assert.h"
#include "node/shell/node.h"
#include "node/shell/push/recheck.h"
#include "outbound/poster.h"

_Static_assert(POSTER_RESPONSE_MAX_BYTES >= 16 * PUSHER_BATCH_LINES,
               "every position of a batch fits, each on an indented line of its own");

/* A service may serve one connection at a time. The other nodes then wait for this one's, so it
 * must end long before their requests time out. */
#define CONNECTION_KEPT_MS 2000u

/* A service may respond with anything, so whatever has another shape is ignored. */
static void response_read(struct push_call *call, struct slice response)
{
    COLUMBA_ASSERT(call->line_count <= PUSHER_BATCH_LINES);
    json_t *json = json_loadb((const char *)response.data, response.size, 0, NULL);
    const json_t *positions = json_object_get(json, "unregistered");
    for (size_t i = 0; i < json_array_size(positions); i++) {
        const json_t *item = json_array_get(positions, i);
        const json_int_t position = json_is_integer(item) ? json_integer_value(item) : -1;
        if (position >= 0 && position < call->line_count) {
            call->is_unregistered[position] = true;
        }
    }
    if (json_is_true(json_object_get(json, "takes_polls"))) {
        relay_link_offered(call->node);
    }
    json_decref(json);
}

/* The Standard Webhooks libraries parse a verified body as one JSON value, and their caller takes
 * the failure for a bad signature. One line alone passes, and is never dropped for this status. */
static bool may_pass_alone(const struct push_call *call, long status)
{
    const bool is_signed = *call->node->config->push_secret != '\0';
    return (status == 401 || status == 403) && is_signed && !call->is_json && call->line_count > 1;
}

/* Other statuses, such as 404, say nothing about the lines. */
static enum push_blame blame_of(const struct push_call *call, long status)
{
    if (status == 400 || status == 410 || status == 413 || status == 422 ||
        may_pass_alone(call, status)) {
        return PUSH_BLAME_LINE;
    }
    return status == 500 ? PUSH_BLAME_UNKNOWN : PUSH_BLAME_SERVICE;
}

static void status_read(struct push_call *call, const struct poster_outcome *outcome)
{
    snprintf(call->problem, sizeof call->problem, "it answered with HTTP status %ld",
             outcome->status);
    const uint64_t after_s = outcome->retry_after_s < PUSHER_RETRY_AFTER_MAX_S
                                 ? outcome->retry_after_s
                                 : PUSHER_RETRY_AFTER_MAX_S;
    call->retry_after_ms = 1000 * after_s;
    call->blame = after_s > 0 ? PUSH_BLAME_SERVICE : blame_of(call, outcome->status);
}

static void connection_expire(uv_timer_t *timer)
{
    struct pusher *pusher = container_of(timer, struct pusher, connection_timer);
    poster_destroy(pusher->poster);
    pusher->poster = NULL;
}

static void call_end(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    uv_timer_t *timer = &pusher->connection_timer;
    const uint64_t now_ms = uv_now(&node->loop);
    COLUMBA_ASSERT(!uv_is_active((uv_handle_t *)timer));
    if (pusher->is_closing || now_ms >= pusher->connection_expires_ms) {
        connection_expire(timer);
    } else {
        uv_timer_start(timer, connection_expire, pusher->connection_expires_ms - now_ms, 0);
    }
    pusher->call.done(node, pusher->call.problem[0] == '\0' ? NULL : pusher->call.problem);
}

static void on_response(void *context, uint64_t tag, const char *problem, struct slice response)
{
    struct node *node = context;
    struct push_call *call = &node->pusher.call;
    const struct poster_outcome outcome = poster_outcome(node->pusher.poster);
    (void)tag;
    if (problem == NULL) {
        response_read(call, response);
    } else if (outcome.is_complete) {
        status_read(call, &outcome);
    } else {
        snprintf(call->problem, sizeof call->problem, "%s", problem);
    }
    call_end(node);
}

void push_url_post(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    struct push_call *call = &pusher->call;
    uv_timer_stop(&pusher->connection_timer);
    if (pusher->poster == NULL) {
        const struct poster_config config = {.url = node->config->push_url,
                                             .secret = node->config->push_secret,
                                             .timeout_ms = PUSHER_TIMEOUT_MS,
                                             .calls_max = 1,
                                             .is_lines = !call->is_json,
                                             .done = on_response,
                                             .context = node};
        pusher->poster = poster_create(&node->loop, &config);
        pusher->connection_expires_ms = uv_now(&node->loop) + CONNECTION_KEPT_MS;
    }
    /* A hash of the body, so a repeated request keeps its id. */
    const struct id id = id_of_bytes(slice_of(call->body, call->body_bytes));
    if (pusher->poster == NULL || !poster_post(pusher->poster, &id, call->body, 0)) {
        snprintf(call->problem, sizeof call->problem, "out of memory");
        call_end(node);
    }
}

void push_url_stop(struct node *node)
{
    uv_timer_t *timer = &node->pusher.connection_timer;
    if (uv_is_active((uv_handle_t *)timer)) {
        connection_expire(timer);
    }
    uv_close((uv_handle_t *)timer, NULL);
}
