/*
 * A frozen node closes nothing, so a connection with a long poll is pinged when it is quiet.
 *
 * A client that is in use, or serves several devices, pings after half an attempt and waits as
 * long: a frozen node then costs a long poll what it costs any other request. A single idle device
 * doubles the interval with each PING, because there may be millions of them.
 *
 * Where many polls bring a steady flow of pages, the next page is expected like a response.
 */
#include "base/assert.h"
#include "client/core/internal.h"

/* One random gap in twenty is longer than so many mean ones, and then costs a PING. */
#define OVERDUE_GAPS 3U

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

void heartbeat_note_page(const struct client *client, struct connection *connection)
{
    COLUMBA_ASSERT(connection->paged_ms <= client->now_ms);
    const uint32_t interval_ms = active_interval_ms(&client->config);
    const uint64_t passed_ms = client->now_ms - connection->paged_ms;
    const uint64_t gap_ms = passed_ms < interval_ms ? passed_ms : interval_ms;
    const uint64_t mean_ms = connection->page_gap_ms != 0 ? connection->page_gap_ms : gap_ms;
    /* One more, so that it is known from now on. */
    connection->page_gap_ms = (uint32_t)((3 * mean_ms + gap_ms) / 4 + 1);
    connection->paged_ms = client->now_ms;
}

uint64_t heartbeat_overdue_ms(const struct client *client, const struct connection *connection)
{
    /* Without a response time, a distant node would pass for a stuck one. */
    const uint32_t late_ms = latency_late_ms(&client->latency);
    if (late_ms == 0 || connection->page_gap_ms == 0 || connection->polls < 2) {
        return UINT64_MAX;
    }
    COLUMBA_ASSERT(connection->paged_ms <= connection->heard_ms);
    uint64_t quiet_ms = (uint64_t)OVERDUE_GAPS * connection->page_gap_ms;
    quiet_ms = quiet_ms > late_ms ? quiet_ms : late_ms;
    /* When the pages end, each PING doubles the time until the next. */
    const uint64_t pageless_ms = connection->heard_ms - connection->paged_ms;
    quiet_ms = quiet_ms > pageless_ms ? quiet_ms : pageless_ms;
    if (quiet_ms >= active_interval_ms(&client->config)) {
        return UINT64_MAX;
    }
    return connection->heard_ms + quiet_ms;
}
