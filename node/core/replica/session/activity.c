#include "node/core/replica/session/activity.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"

#define FEED_MIN_BYTES 256U
/* Of all feeds together, however many nodes poll. */
#define FEEDS_MAX_BYTES (16U * ACTIVITY_FEED_MAX_BYTES)
/* A feed that nobody polls for this long is dropped. */
#define FEED_IDLE_MS 15000U
/* A peer's last response is trusted for this long. */
#define FRESH_MS (UINT64_C(2) * ACTIVITY_POLL_MS)
/* Owners share slots, so on a full node one event in four causes a needless read. */
#define SLOTS_PER_SESSION 4U
/* After a tick that is later than this, the peers' frames may be waiting unread. */
#define TICK_LATE_MS 250U

_Static_assert(ACTIVITY_SILENCE_MS < ACTIVITY_POLL_MS, "polls and checks for silence alternate");

/* What this node keeps for a peer. */
struct feed {
    uint64_t cursor; /* 0: the peer does not poll */
    uint64_t polled_ms;
    uint8_t *hashes;
    uint32_t size;
    uint32_t capacity;
};

/* What this node knows of a peer's feed. */
struct subscription {
    bool is_wanted;
    bool is_awaited; /* nothing has come from it since the last poll was due */
    bool is_silent;
    op_ref poll;
    uint64_t cursor;
    uint64_t asked_ms;
    uint64_t fresh_until_ms;
    uint32_t broken_s;
};

struct activity_peer {
    struct feed feed;
    struct subscription subscription;
};

/* NULL: no memory. */
static struct activity_peer *peer_get(struct core *core, uint16_t node)
{
    struct activity *activity = &core->activity;
    if (activity->peers == NULL) {
        activity->peers =
            memory_allocate_zero(core->memory, core->cluster.peer_count * sizeof(*activity->peers));
        activity->peer_count = activity->peers == NULL ? 0 : core->cluster.peer_count;
    }
    return node < activity->peer_count ? &activity->peers[node] : NULL;
}

void activity_clear(struct activity *activity, struct memory *memory)
{
    for (uint16_t node = 0; node < activity->peer_count; node++) {
        memory_release(memory, activity->peers[node].feed.hashes);
    }
    memory_release(memory, activity->peers);
    memory_release(memory, activity->active_s);
    *activity = (struct activity){.peers = NULL};
}

/* ---- feeds ---- */

static void feed_drop(struct core *core, struct feed *feed)
{
    COLUMBA_ASSERT(core->activity.feeds_bytes >= feed->capacity);
    core->activity.feeds_bytes -= feed->capacity;
    core->activity.feed_count -= feed->cursor != 0 ? 1 : 0;
    memory_release(core->memory, feed->hashes);
    *feed = (struct feed){.cursor = 0};
}

static bool feed_reserve(struct core *core, struct feed *feed)
{
    if (feed->size < feed->capacity) {
        return true;
    }
    const uint32_t more = feed->capacity == 0 ? FEED_MIN_BYTES : feed->capacity;
    if (feed->capacity + more > ACTIVITY_FEED_MAX_BYTES ||
        core->activity.feeds_bytes + more > FEEDS_MAX_BYTES) {
        return false;
    }
    uint8_t *hashes = memory_allocate(core->memory, feed->capacity + more);
    if (hashes == NULL) {
        return false;
    }
    if (feed->size > 0) {
        memcpy(hashes, feed->hashes, feed->size);
    }
    memory_release(core->memory, feed->hashes);
    feed->hashes = hashes;
    feed->capacity += more;
    core->activity.feeds_bytes += more;
    return true;
}

static void feed_append(struct core *core, uint16_t node, const struct id *owner)
{
    COLUMBA_ASSERT(node < core->activity.peer_count);
    struct feed *feed = &core->activity.peers[node].feed;
    if (feed->cursor == 0) {
        return;
    }
    if (core->now_ms - feed->polled_ms > FEED_IDLE_MS || !feed_reserve(core, feed)) {
        feed_drop(core, feed);
        return;
    }
    memcpy(feed->hashes + feed->size, owner->bytes, ACTIVITY_HASH_BYTES); /* ids are hashes */
    feed->size += ACTIVITY_HASH_BYTES;
}

void activity_record(struct core *core, const struct id *owner, bool may_be_channel)
{
    if (core->activity.feed_count == 0) {
        return;
    }
    if (may_be_channel) {
        for (uint16_t node = 0; node < core->activity.peer_count; node++) {
            feed_append(core, node, owner);
        }
        return;
    }
    const struct replica_set *replicas = partition_user_replicas(&core->cluster, owner);
    for (unsigned i = 0; i < replicas->count; i++) {
        feed_append(core, core->cluster.handles[replicas->node[i]], owner);
    }
}

/* Differs from the cursors of earlier starts and of other data directories. */
static uint64_t cursor_next(struct core *core)
{
    core->activity.polls_served++;
    const uint64_t cursor = core->config.log_incarnation +
                            (core->config.start_count << SEQUENCE_COUNT_BITS) +
                            core->activity.polls_served;
    return cursor == 0 ? 1 : cursor;
}

static struct message_activity feed_take(struct core *core, struct feed *feed, uint64_t cursor)
{
    struct message_activity response = {.cursor = cursor_next(core)};
    const bool matches = cursor != 0 && cursor == feed->cursor;
    uint8_t *hashes = matches ? effects_allocate(&core->effects, feed->size + 1) : NULL;
    response.is_continuous = hashes != NULL;
    if (hashes != NULL && feed->size > 0) {
        memcpy(hashes, feed->hashes, feed->size);
        response.owners = slice_of(hashes, feed->size);
    }
    feed_drop(core, feed);
    *feed = (struct feed){.cursor = response.cursor, .polled_ms = core->now_ms};
    core->activity.feed_count++;
    return response;
}

void replica_activity(struct core *core, const struct message_activity *request, uint16_t node,
                      const struct answer_to *to)
{
    struct message *message = effects_message(&core->effects, MESSAGE_ACTIVITY);
    struct activity_peer *peer = peer_get(core, node);
    /* Under another ring the peer replicates other users than its feed names. */
    if (message != NULL && peer != NULL &&
        request->topology_version == core->cluster.topology->version) {
        message->activity = feed_take(core, &peer->feed, request->cursor);
    }
    mail_answer(core, to, message);
}

/* ---- subscriptions ---- */

uint32_t activity_now_s(const struct core *core)
{
    return (uint32_t)(core->now_ms / 1000U) + 1U;
}

static uint32_t *slot_of(const struct activity *activity, const uint8_t *hash)
{
    COLUMBA_ASSERT(activity->active_s != NULL && activity->slot_count > 0);
    return &activity->active_s[bytes_get_u32_be(hash) % activity->slot_count];
}

void activity_subscribe(struct core *core, uint16_t node)
{
    struct activity *activity = &core->activity;
    COLUMBA_ASSERT(node != core->config.self);
    if (activity->active_s == NULL) {
        activity->due_ms = core->now_ms;
        activity->slot_count = core->config.sessions_max * SLOTS_PER_SESSION;
        activity->active_s =
            memory_allocate_zero(core->memory, activity->slot_count * sizeof(*activity->active_s));
    }
    struct activity_peer *peer = peer_get(core, node);
    if (peer != NULL && activity->active_s != NULL) {
        peer->subscription.is_wanted = true;
    }
}

bool activity_is_quiet(const struct core *core, uint16_t node, const struct id *owner,
                       uint32_t since_s)
{
    const struct activity *activity = &core->activity;
    if (node >= activity->peer_count) {
        return false;
    }
    const struct subscription *subscription = &activity->peers[node].subscription;
    return core->now_ms < subscription->fresh_until_ms && subscription->broken_s < since_s &&
           *slot_of(activity, owner->bytes) < since_s;
}

static void poll_answered(struct core *core, struct op *op, uint16_t node,
                          const struct message *message)
{
    COLUMBA_ASSERT(node < core->activity.peer_count);
    struct subscription *subscription = &core->activity.peers[node].subscription;
    const struct message_activity *response = &message->activity;
    const uint32_t now_s = activity_now_s(core);
    op_end(core, op);
    if (message->type != MESSAGE_ACTIVITY || response->cursor == 0 ||
        response->owners.size % ACTIVITY_HASH_BYTES != 0) {
        return;
    }
    if (!response->is_continuous) {
        subscription->broken_s = now_s;
    }
    for (size_t at = 0; at < response->owners.size; at += ACTIVITY_HASH_BYTES) {
        *slot_of(&core->activity, response->owners.data + at) = now_s;
    }
    subscription->cursor = response->cursor;
    subscription->fresh_until_ms = subscription->asked_ms + FRESH_MS;
}

static void poll_send(struct core *core, uint16_t node, struct subscription *subscription)
{
    struct message *message = effects_message(&core->effects, MESSAGE_ACTIVITY);
    struct op *op = message == NULL ? NULL : op_begin(core);
    if (op == NULL) {
        return;
    }
    message->activity = (struct message_activity){
        .topology_version = core->cluster.topology->version, .cursor = subscription->cursor};
    subscription->poll = op_reference(op);
    subscription->asked_ms = core->now_ms;
    op->answered = poll_answered;
    op_deadline_set(core, op, DEADLINE_READ, op_end);
    mail_ask(core, node, subscription->poll, message);
}

void activity_hear(struct core *core, uint16_t node)
{
    if (node < core->activity.peer_count) {
        core->activity.peers[node].subscription.is_awaited = false;
        core->activity.peers[node].subscription.is_silent = false;
    }
}

/* Without sessions there are no polls, and an old verdict would never be corrected. */
bool activity_is_silent(const struct core *core, uint16_t node)
{
    const struct activity *activity = &core->activity;
    return node < activity->peer_count && activity->peers[node].subscription.is_silent &&
           core->now_ms < activity->due_ms + ACTIVITY_POLL_MS;
}

uint64_t activity_next_due_ms(const struct core *core)
{
    const bool polls = core->sessions.count > 0 && core->activity.active_s != NULL;
    return polls ? core->activity.due_ms : UINT64_MAX;
}

static void peer_poll(struct core *core, uint16_t node)
{
    struct subscription *subscription = &core->activity.peers[node].subscription;
    const bool is_up = core->cluster.peers[node].state == PEER_UP;
    struct op *open = op_find_running(core, subscription->poll);
    if (open != NULL && subscription->is_silent) {
        op_end(core, open); /* if it was lost, only another one can end the silence */
        open = NULL;
    }
    if (is_up && open == NULL) {
        poll_send(core, node, subscription);
    }
    subscription->is_awaited = !is_up || op_find_running(core, subscription->poll) != NULL;
}

static void peer_check(struct core *core, uint16_t node)
{
    struct subscription *subscription = &core->activity.peers[node].subscription;
    if (subscription->is_awaited && !subscription->is_silent) {
        subscription->is_silent = true;
        core->activity.has_lost_peer = true;
    }
}

void activity_tick(struct core *core)
{
    struct activity *activity = &core->activity;
    if (core->now_ms < activity_next_due_ms(core)) {
        return;
    }
    const bool is_late = core->now_ms - activity->due_ms > TICK_LATE_MS;
    const bool polls = is_late || !activity->has_polled;
    for (uint16_t node = 0; node < activity->peer_count; node++) {
        struct subscription *subscription = &activity->peers[node].subscription;
        subscription->is_silent = subscription->is_silent && !is_late;
        if (subscription->is_wanted) {
            (polls ? peer_poll : peer_check)(core, node);
        }
    }
    activity->has_polled = polls;
    activity->due_ms =
        core->now_ms + (polls ? ACTIVITY_SILENCE_MS : ACTIVITY_POLL_MS - ACTIVITY_SILENCE_MS);
}
