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
 *
 * Plain writes of rows that `may_restamp` share a lane for each partition. One waits only for the
 * earlier ones whose keys overlap its own. So when a write is stamped again, no later write to its
 * rows has left yet, and these can be stamped again too.
 */
#include "base/assert.h"
#include "client/core/internal.h"
#include "proto/request.h"
#include "proto/tables/wide_batch.h"

/* Half of the age from which nodes move a message, whose clocks may differ. */
#define SEND_IS_LATE_MS 1000U
/* More than a person writes in an outage. A program that sends faster than one message for each
 * round trip would never catch up. */
#define SENDS_HELD_MAX 100U
/* Clients that lose to the same timestamp should not all choose the same next one. */
#define RESTAMP_SPREAD 256U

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
        if (other->lane == request->lane && is_send(other) == is_send(request) &&
            other->may_restamp == request->may_restamp) {
            return other;
        }
    }
}

/* ---- plain writes of rows ---- */

static void rows_bound(struct client_request *request)
{
    const struct message *message = &request->message;
    if (message->type == MESSAGE_WIDE_CLEAR) {
        request->first_row = message->wide_clear.from;
        request->last_row = message->wide_clear.to;
        return;
    }
    COLUMBA_ASSERT(message->type == MESSAGE_WIDE_WRITE);
    request->first_row = request->last_row = message->wide_write.key;
    struct reader reader = reader_of(message->wide_write.rows);
    struct wide_batch_row row;
    while (wide_batch_next(&reader, &row)) {
        request->first_row = request->first_row.size > 0 ? request->first_row : row.key;
        request->last_row = row.key;
    }
}

static bool ends_before(const struct client_request *one, const struct client_request *other)
{
    return one->last_row.size > 0 && slice_compare(one->last_row, other->first_row) < 0;
}

/* The nearest write from `at` on that may share a row with the request. NULL: there is none. */
static struct client_request *overlapping(const struct client *client,
                                          const struct client_request *request,
                                          const struct client_request *at, enum direction direction)
{
    struct client_request *other = neighbour(client, at, direction);
    while (other != NULL && (ends_before(other, request) || ends_before(request, other))) {
        other = neighbour(client, other, direction);
    }
    return other;
}

static uint64_t *row_stamp_of(struct client_request *request)
{
    struct message *message = &request->message;
    return message->type == MESSAGE_WIDE_CLEAR ? &message->wide_clear.stamp
                                               : &message->wide_write.stamp;
}

static void loss_report_end(struct client_request *request)
{
    struct message *message = &request->message;
    *(message->type == MESSAGE_WIDE_CLEAR ? &message->wide_clear.reports_loss
                                          : &message->wide_write.reports_loss) = false;
}

/* Whether the clocks are far enough apart for a write from before the call to have that stamp. */
static bool may_be_older(const struct client *client, struct client_request *request)
{
    const uint64_t now_ms = nodes_clock_unix_ms(&client->clock, client->now_ms);
    const uint64_t newer_ms = hlc_unix_ms(request->error.newer_stamp);
    const uint64_t fastest_ms = request->error.moved_to_ms;
    const uint64_t lead_ms = fastest_ms > now_ms ? fastest_ms - now_ms : 0;
    return newer_ms > now_ms || newer_ms <= hlc_unix_ms(*row_stamp_of(request)) + lead_ms;
}

static void rows_stamp_above(struct client *client, struct client_request *request, uint64_t least)
{
    struct hlc *writes = &client->clock.writes;
    const uint64_t next = nodes_clock_write_stamp(&client->clock, client->now_ms);
    writes->last = next > least ? next : least;
    *row_stamp_of(request) = writes->last;
    for (struct client_request *later = neighbour(client, request, LATER); later != NULL;
         later = neighbour(client, later, LATER)) {
        if (later->held_place > 0) {
            *row_stamp_of(later) = ++writes->last;
        }
    }
}

/* An attempt that others may have read is not applied again above what they wrote in response. */
static bool row_restamp(struct client *client, struct client_request *request)
{
    const uint64_t newer = request->error.newer_stamp;
    const uint64_t latest_ms = nodes_clock_unix_ms(&client->clock, client->now_ms) + LEAD_MAX_MS;
    if (newer == 0) { /* it is behind a purge's fence, and was not stored */
        if (request->may_be_applied || request->error.moved_to_ms > latest_ms) {
            return false;
        }
        rows_stamp_above(client, request, hlc_of_unix_ms(request->error.moved_to_ms));
        return true;
    }
    const bool was_sent_before = request->may_be_applied || request->was_hedged;
    request->may_be_applied = true;
    if (hlc_unix_ms(newer) > latest_ms) {
        return false;
    }
    if (!was_sent_before || may_be_older(client, request)) {
        rows_stamp_above(client, request, newer + 1 + client_random(client) % RESTAMP_SPREAD);
    }
    /* A quorum has answered since the call began, so whatever else it loses to is concurrent. */
    loss_report_end(request);
    return true;
}

/* Behind a write to just the same rows, all others wait for that one too. */
static void rows_release(struct client *client, const struct client_request *request)
{
    for (struct client_request *later = overlapping(client, request, request, LATER); later != NULL;
         later = overlapping(client, request, later, LATER)) {
        if (later->held_place > 0) {
            COLUMBA_ASSERT(later->state == REQUEST_BACKOFF);
            heap_insert(&client->due, &later->due, client->now_ms);
        }
        if (slice_equal(later->first_row, request->first_row) &&
            slice_equal(later->last_row, request->last_row)) {
            return;
        }
    }
}

/* ---- all lanes ---- */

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
    if (request->may_restamp) {
        rows_bound(request);
    } else if (!has_lane) {
        return;
    }
    const uint64_t target = request->may_restamp ? 0 : request_target(&request->message);
    const uint64_t lane = leads_key(&request->partition) ^ target;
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
    if (request->may_restamp) {
        request->held_place = overlapping(client, request, request, EARLIER) != NULL;
        return request->held_place > 0;
    }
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
    if (request->lane != 0 && is_ordered(request) && request_called(&request->message) == 0) {
        stamp_set(client, request, 0);
    }
}

bool lane_restamp(struct client *client, struct client_request *request)
{
    COLUMBA_ASSERT(request->error.code == ERR_TOO_LATE);
    if (request->lane == 0 || is_send(request)) {
        return false;
    }
    if (request->may_restamp) {
        return row_restamp(client, request);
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
    if (request->may_restamp) {
        rows_release(client, request);
    }
    struct client_request *later = request->may_restamp ? NULL : neighbour(client, request, LATER);
    list_remove(&request->lane_link);
    request->lane = 0;
    if (later != NULL && later->held_place > 0) {
        COLUMBA_ASSERT(later->state == REQUEST_BACKOFF);
        heap_insert(&client->due, &later->due, client->now_ms);
    }
}
