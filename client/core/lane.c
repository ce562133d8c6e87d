/*
 * A lane is a client's unfinished calls to one target, in the order in which they were made.
 *
 * ORDERED requests (proto/request.h) are sent one at a time, with rising `called`. So when a node
 * answers TOO_LATE, what overtook the call is never a later call of this client, and the call is
 * made again above it. An attempt that was given up has nobody to do that, and changes nothing.
 *
 * Sends sort by id, so they are pipelined. Only a send that the nodes may move can overtake
 * another. Therefore:
 *
 *   - it waits for an earlier one that is old enough to be moved, and is then moved behind it;
 *   - it is not moved once a later one has been acknowledged, or if too many wait.
 */
#include "base/assert.h"
#include "client/core/internal.h"
#include "proto/request.h"

/* Half of the age from which nodes move a message, whose clocks may differ. */
#define SEND_IS_LATE_MS 1000U
/* More than a person writes in an outage. A program that sends faster than one message for each
 * round trip would never catch up. */
#define SENDS_HELD_MAX 100U

static bool is_send(const struct client_request *request)
{
    return request->message.type == MESSAGE_SEND;
}

static bool is_ordered(const struct client_request *request)
{
    const struct request_kind *kind = request_kind_of(request->message.type);
    return kind != NULL && kind->repeat == REQUEST_REPEAT_ORDERED;
}

enum direction { EARLIER, LATER };

/* NULL: there is none. */
static struct client_request *neighbour(const struct client *client,
                                        const struct client_request *request,
                                        enum direction direction)
{
    COLUMBA_ASSERT(request->lane != 0);
    const struct list *bucket = &client->lanes[request->lane % LANE_BUCKETS];
    const struct list *at = &request->lane_link;
    for (;;) {
        at = direction == EARLIER ? at->previous : at->next;
        if (at == bucket) {
            return NULL;
        }
        struct client_request *other = container_of(at, struct client_request, lane_link);
        if (other->lane == request->lane && is_send(other) == is_send(request)) {
            return other;
        }
    }
}

void lane_enter(struct client *client, struct client_request *request)
{
    COLUMBA_ASSERT(request->lane == 0);
    request->held_place = 0;
    request->submitted_ms = client->now_ms;
    if (is_ordered(request)) {
        request_called_set(&request->message, hlc_of_unix_ms(request->made_at_ms));
    }
    const bool has_lane = is_send(request) ? request->message.send.move_after_ms != 0
                                           : is_ordered(request) && request->made_at_ms == 0;
    if (!has_lane) {
        return;
    }
    const uint64_t lane = leads_key(&request->partition) ^ request_target(&request->message);
    request->lane = lane != 0 ? lane : 1;
    struct list *bucket = &client->lanes[request->lane % LANE_BUCKETS];
    list_insert_after(request->was_moved ? bucket : bucket->previous, &request->lane_link);
}

static bool keeps_id(const struct client_request *send)
{
    return send->message.send.move_after_ms == SEND_FOLLOWS_MOVES && !send->was_moved;
}

bool lane_hold(const struct client *client, struct client_request *request)
{
    const struct client_request *earlier =
        request->lane != 0 ? neighbour(client, request, EARLIER) : NULL;
    request->held_place = 0;
    if (earlier == NULL) {
        return false;
    }
    if (is_send(request)) {
        const bool is_old = client->now_ms - earlier->submitted_ms >= SEND_IS_LATE_MS;
        if (!is_old && earlier->held_place == 0 && !earlier->was_moved) {
            return false;
        }
        if (keeps_id(earlier) || earlier->held_place >= SENDS_HELD_MAX) {
            request->message.send.move_after_ms = SEND_FOLLOWS_MOVES;
            return false;
        }
    }
    request->held_place = earlier->held_place + 1;
    return true;
}

/* The lane's next call is above this one, even if the clock has not got there. */
static void stamp_set(struct client *client, struct client_request *request, uint64_t least)
{
    const uint64_t now_ms = nodes_clock_unix_ms(&client->clock, client->now_ms);
    const uint64_t tick = nodes_clock_stamp(&client->clock, client->now_ms);
    struct id lead = leads_find(&client->leads, request->lane);
    const uint64_t before = bytes_get_u64_be(lead.bytes);
    if (before >= least && hlc_unix_ms(before) <= now_ms + LEAD_MAX_MS) {
        least = before + 1;
    }
    const uint64_t called = tick > least ? tick : least;
    bytes_put_u64_be(lead.bytes, called);
    leads_note(&client->leads, request->lane, &lead, now_ms, now_ms + LEAD_MAX_MS);
    request_called_set(&request->message, called);
}

void lane_stamp(struct client *client, struct client_request *request)
{
    if (request->lane != 0 && !is_send(request) && request_called(&request->message) == 0) {
        stamp_set(client, request, 0);
    }
}

bool lane_restamp(struct client *client, struct client_request *request)
{
    COLUMBA_ASSERT(request->error.code == ERR_TOO_LATE);
    if (request->lane == 0 || is_send(request)) {
        return false;
    }
    stamp_set(client, request, hlc_of_unix_ms(request->error.moved_to_ms));
    return true;
}

void lane_succeed(struct client *client, struct client_request *request)
{
    if (request->lane == 0 || !is_send(request)) {
        return;
    }
    const struct id *stored = &request->message.send.message;
    struct client_request *other = neighbour(client, request, LATER);
    if (other != NULL && request->was_moved) {
        other->message.send.after = *stored;
    }
    /* Whatever precedes one that stays was made to stay with it. */
    for (other = neighbour(client, request, EARLIER); other != NULL && !keeps_id(other);
         other = neighbour(client, other, EARLIER)) {
        if (id_compare(&other->message.send.message, stored) < 0) {
            other->message.send.move_after_ms = SEND_FOLLOWS_MOVES;
        }
    }
}

/* The next one waits for a tick, so that a send which comes back with a new id is still first. */
void lane_leave(struct client *client, struct client_request *request)
{
    if (request->lane == 0) {
        return;
    }
    struct client_request *later = neighbour(client, request, LATER);
    list_remove(&request->lane_link);
    request->lane = 0;
    if (later != NULL && later->held_place > 0) {
        COLUMBA_ASSERT(later->state == REQUEST_BACKOFF);
        heap_insert(&client->due, &later->due, client->now_ms);
    }
}
