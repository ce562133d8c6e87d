/*
 * A frozen node closes nothing, so a connection with a long poll is pinged when it is quiet.
 *
 * A client that is in use, or serves several devices, pings after half an attempt and waits as
 * long: a frozen node then costs a long poll what it costs any other request. A single idle device
 * doubles the interval with each PING, because there may be millions of them.
 */
#include "client/core/internal.h"

static uint32_t active_interval_ms(const struct client_config *config)
{
    if (config->heartbeat_ms != 0) {
        return config->heartbeat_ms;
    }
    return config->is_single_address ? IDLE_HEARTBEAT_MS : config->attempt_timeout_ms / 2 + 1;
}

static bool is_idle(const struct client *client)
{
    if (client->config.heartbeat_ms != 0 || client->config.is_single_address) {
        return false;
    }
    return client->polls <= 1 && client->now_ms >= client->active_ms + ACTIVE_FOR_MS;
}

uint32_t heartbeat_quiet_ms(const struct client *client, const struct connection *connection)
{
    if (!is_idle(client) || connection->is_stalled ||
        connection->heard_ms < client->active_ms + ACTIVE_FOR_MS) {
        return active_interval_ms(&client->config);
    }
    const uint64_t idle_ms = connection->heard_ms - client->active_ms;
    return idle_ms < IDLE_HEARTBEAT_MS ? (uint32_t)idle_ms : IDLE_HEARTBEAT_MS;
}

uint32_t heartbeat_timeout_ms(const struct client *client)
{
    return active_interval_ms(&client->config);
}
