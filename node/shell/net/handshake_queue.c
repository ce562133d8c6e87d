#include "node/shell/net/handshake_queue.h"

#include <poll.h>
#include <string.h>
#include <sys/param.h>
#include <xxhash.h>

#include "base/assert.h"
#include "node/shell/node.h"

/* Handshakes get a third of the event loop. */
#define PAUSE_FACTOR 2U
/* A longer time was spent off the CPU, and not on a round of handshakes. */
#define PAUSE_MAX_MS 50U
#define NS_PER_MS 1000000U

static bool is_preferred(const struct node *node, const char *host)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (strcmp(host, node->addresses.entries[i].ip.host) == 0) {
            return true;
        }
    }
    return strcmp(host, "127.0.0.1") == 0 || strcmp(host, "::1") == 0;
}

static struct list *list_of(struct node *node, const struct address *from)
{
    static const char mapped[] = "::ffff:"; /* IPv4 on an IPv6 socket */
    const char *host = from->host;
    if (strncmp(host, mapped, sizeof mapped - 1) == 0) {
        host += sizeof mapped - 1;
    }
    if (is_preferred(node, host)) {
        return &node->handshakes.preferred;
    }
    return &node->handshakes.buckets[XXH3_64bits(host, strlen(host)) % HANDSHAKE_BUCKETS];
}

/* NULL: nobody waits. */
static struct list *list_in_turn(struct handshake_queue *queue)
{
    struct list *preferred = list_is_empty(&queue->preferred) ? NULL : &queue->preferred;
    if (preferred != NULL && queue->started % 2 == 0) {
        return preferred;
    }
    for (uint32_t i = 0; i < HANDSHAKE_BUCKETS; i++) {
        struct list *bucket = &queue->buckets[queue->next_bucket++ % HANDSHAKE_BUCKETS];
        if (!list_is_empty(bucket)) {
            return bucket;
        }
    }
    return preferred;
}

static bool has_given_up(const struct connection *connection)
{
    struct pollfd socket = {.events = POLLRDHUP};
    if (connection->stream.state != STREAM_OPEN ||
        uv_fileno((const uv_handle_t *)&connection->stream.tcp, &socket.fd) != 0) {
        return true;
    }
    return poll(&socket, 1, 0) > 0;
}

static void handshake_start(struct connection *connection)
{
    struct node *node = connection->node;
    COLUMBA_ASSERT(connection->state == CONNECTION_HANDSHAKE);
    if (connection->stream.is_paused) {
        stream_resume(&connection->stream);
        return;
    }
    const uint64_t begun_ns = uv_hrtime();
    if (!stream_start(&connection->stream, NULL)) {
        stream_close(&connection->stream);
        return;
    }
    node->streams.handshakes_ns += uv_hrtime() - begun_ns;
    node->counters.connections_accepted++;
    stream_handshake_deadline(&connection->stream,
                              node_now_ms(node) + node->config->handshake_timeout_ms);
}

static void expired_close(struct node *node, struct list *list)
{
    list_for_each_safe(at, list)
    {
        struct connection *connection = container_of(at, struct connection, paced);
        if (node_now_ms(node) < connection->queued_ms + node->config->handshake_timeout_ms) {
            return;
        }
        node->counters.handshakes_timed_out++;
        list_remove(at);
        stream_close(&connection->stream);
    }
}

static void round_run(struct node *node)
{
    struct handshake_queue *queue = &node->handshakes;
    queue->started = 0;
    while (queue->started < HANDSHAKES_PER_ROUND) {
        struct list *list = list_in_turn(queue);
        if (list == NULL) {
            return;
        }
        struct connection *newest = container_of(list->previous, struct connection, paced);
        list_remove(&newest->paced);
        expired_close(node, list);
        if (has_given_up(newest)) {
            stream_close(&newest->stream);
        } else {
            queue->started++;
            handshake_start(newest);
        }
    }
}

static void timer_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    struct handshake_queue *queue = &node->handshakes;
    const uint64_t pause_ms = PAUSE_FACTOR * node->streams.handshakes_ns / NS_PER_MS;
    /* What happens during a pause is paid for by the next one. */
    queue->is_pausing = !queue->is_pausing && pause_ms > 0;
    if (queue->is_pausing) {
        node->streams.handshakes_ns = 0;
        uv_timer_start(timer, timer_fired, MIN(pause_ms, PAUSE_MAX_MS), 0);
        return;
    }
    turn_begin(node);
    if (node->streams.handshakes_ns >= STREAM_HANDSHAKES_MAX_NS) { /* a round would be postponed */
        uv_timer_start(timer, timer_fired, 1, 0);
        return;
    }
    round_run(node);
    if (queue->started > 0) {
        uv_timer_start(timer, timer_fired, 1, 0);
    }
}

static void timer_ensure(struct handshake_queue *queue)
{
    if (!uv_is_active((uv_handle_t *)&queue->timer)) {
        uv_timer_start(&queue->timer, timer_fired, 1, 0);
    }
}

void handshake_queue_postpone(struct stream *stream)
{
    struct connection *connection = container_of(stream, struct connection, stream);
    struct node *node = connection->node;
    struct address from;
    COLUMBA_ASSERT(list_is_empty(&connection->paced));
    if (!stream_address(stream, &from)) {
        stream_close(stream);
        return;
    }
    node->counters.handshakes_delayed++;
    connection->queued_ms = node_now_ms(node);
    list_append(list_of(node, &from), &connection->paced);
    timer_ensure(&node->handshakes);
}

void handshake_queue_add(struct connection *connection)
{
    struct node *node = connection->node;
    struct handshake_queue *queue = &node->handshakes;
    if (node->streams.options.identity == NULL) {
        handshake_start(connection);
    } else if (queue->started < HANDSHAKES_PER_ROUND) {
        queue->started++;
        handshake_start(connection);
        timer_ensure(queue);
    } else {
        handshake_queue_postpone(&connection->stream);
    }
}

void handshake_queue_open(struct node *node)
{
    struct handshake_queue *queue = &node->handshakes;
    uv_timer_init(&node->loop, &queue->timer);
    queue->timer.data = node;
    list_init(&queue->preferred);
    for (uint32_t i = 0; i < HANDSHAKE_BUCKETS; i++) {
        list_init(&queue->buckets[i]);
    }
}

void handshake_queue_close(struct node *node)
{
    uv_close((uv_handle_t *)&node->handshakes.timer, NULL);
}
