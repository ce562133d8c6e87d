/*
 * A hedged request has two attempts in flight: the newer one, and its rival. The first success ends
 * it. An error ends only that attempt, so the caller sees the error of the last one.
 */
#include "base/assert.h"
#include "client/core/answer.h"
#include "client/core/internal.h"
#include "proto/request.h"

/* A late request is reconsidered at growing intervals, up to this one. */
#define HEDGE_LOOK_MAX_MS 100U

/* Requests with a time of their own, such as polls and imports, say nothing about a node. */
static bool is_timed(const struct client *client, const struct client_request *request)
{
    const struct request_kind *kind = request_kind_of(request->message.type);
    if (!client->config.hedges || client->config.is_single_address || kind == NULL) {
        return false;
    }
    if (request->waits || request->no_attempt_timeout || request->attempt_timeout_ms > 0) {
        return false;
    }
    if (kind->class == REQUEST_CLASS_BULK || kind->type == MESSAGE_RECORDS_READ) {
        return false;
    }
    return request->has_partition && request->node == CLIENT_NODE_ANY;
}

/* A write costs every replica a commit, and may call the backend, so it is repeated only if its
 * node has stopped. Other writes are too rare to be worth it. */
static bool is_worth_hedging(const struct client *client, const struct client_request *request,
                             const struct connection *connection)
{
    const uint64_t stalled_ms = client->now_ms - connection->stalled_since_ms;
    switch (request->message.type) {
    case MESSAGE_SEND:
    case MESSAGE_MARK_READ:
    case MESSAGE_MARK_DELIVERED:
        return connection->is_stalled && stalled_ms >= latency_stuck_ms(&client->latency);
    case MESSAGE_SYNC:
    case MESSAGE_TYPING:
    case MESSAGE_REGISTER_READ: /* two rounds would contend with each other */
        return false;
    default:
        return request_kind_of(request->message.type)->class == REQUEST_CLASS_READ;
    }
}

uint64_t hedge_due_ms(const struct client *client, const struct client_request *request)
{
    const uint32_t late_ms = latency_late_ms(&client->latency);
    if (late_ms == 0 || !is_timed(client, request)) {
        return UINT64_MAX;
    }
    const uint64_t waited_ms = client->now_ms - request->asked_ms;
    if (waited_ms < late_ms) {
        return request->asked_ms + late_ms;
    }
    const uint64_t step_ms = waited_ms / 2 > LATE_MIN_MS ? waited_ms / 2 : LATE_MIN_MS;
    return client->now_ms + (step_ms < HEDGE_LOOK_MAX_MS ? step_ms : HEDGE_LOOK_MAX_MS);
}

struct connection *hedge_begin(struct client *client, struct client_request *request)
{
    COLUMBA_ASSERT(is_timed(client, request));
    struct connection *connection = connection_of(client, request->connection);
    if (request->state != REQUEST_SENT) {
        return NULL;
    }
    if (client->now_ms - connection->heard_ms >= latency_late_ms(&client->latency)) {
        connection_mark_stalled(client, connection);
    }
    if (request->was_hedged || request->not_idempotent ||
        !is_worth_hedging(client, request, connection)) {
        return NULL;
    }
    struct connection *other = routing_pick_other(client, request, connection->node);
    if (other == NULL || !latency_spend_hedge(&client->latency)) {
        return NULL;
    }
    request->was_hedged = true;
    request->rival = (struct client_rival){.is_open = true,
                                           .connection = request->connection,
                                           .generation = connection->generation,
                                           .attempt = request->attempt,
                                           .asked_ms = request->asked_ms};
    return other;
}

struct connection *hedge_fall_back(const struct client *client, struct client_request *request)
{
    if (!request->rival.is_open) {
        return NULL;
    }
    request->rival.is_open = false;
    struct connection *connection = connection_of(client, request->rival.connection);
    if (connection->generation != request->rival.generation) {
        request->may_be_applied = request->may_be_applied || request_is_write(request);
        return NULL;
    }
    COLUMBA_ASSERT(connection->state == CONNECTION_READY);
    request->connection = connection->number;
    request->attempt = request->rival.attempt;
    request->asked_ms = request->rival.asked_ms;
    return connection;
}

struct client_request *hedge_find(const struct client *client, uint64_t request_id,
                                  const struct connection *connection)
{
    const uint32_t index = (uint32_t)request_id;
    struct client_request *request =
        index < client->slot_count ? client->slots[index].request : NULL;
    if (request == NULL || !request->rival.is_open) {
        return NULL;
    }
    const bool is_rival = request->rival.attempt == (uint32_t)(request_id >> 32) &&
                          request->rival.connection == connection->number;
    return is_rival ? request : NULL;
}

/* An invalid response counts like an error, since the other attempt can still bring a good one. */
bool hedge_answered(struct client *client, const struct connection *connection,
                    struct client_request *request, const struct message *message)
{
    COLUMBA_ASSERT(request->state == REQUEST_SENT || request->state == REQUEST_QUEUED);
    request->rival.is_open = false;
    if (message->type == MESSAGE_STATUS && message->status.error != COLUMBA_OK) {
        request->may_be_applied = request->may_be_applied || message->status.outcome_unknown ||
                                  message->status.error == ERR_OUTCOME_UNKNOWN;
        return false;
    }
    if (answer_problem(&request->message, message) != NULL) {
        request->may_be_applied = request->may_be_applied || request_is_write(request);
        return false;
    }
    hedge_record(client, request, connection->node, request->rival.asked_ms);
    request->connection = connection->number;
    return true;
}

void hedge_record(struct client *client, const struct client_request *request,
                  struct client_node *node, uint64_t asked_ms)
{
    COLUMBA_ASSERT(asked_ms <= client->now_ms);
    if (!is_timed(client, request)) {
        return;
    }
    const uint64_t response_ms = client->now_ms - asked_ms;
    latency_record(&client->latency, &node->latency, client->now_ms, response_ms);
    if (response_ms >= latency_stuck_ms(&client->latency) &&
        latency_is_slow(&client->latency, &node->latency, client->now_ms)) {
        node_repel_polls(client, node);
    }
}
