#include "node/core/task/streaming/logs_take.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/task/streaming/stream_pace.h"
#include "node/core/replica/log/log_rows.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/core/task/repair/givers.h"

/* Before somebody who could not be asked, or refused, is tried again. */
#define PAUSE_LOGS_MS 250u
/* So full the table of what was seen still finds a place at once. */
#define SEEN_FULL (LOGS_SEEN_MAX / 4u * 3u)
_Static_assert((LOGS_SEEN_MAX & (LOGS_SEEN_MAX - 1)) == 0, "a mask finds the place");

void logs_take_clear(struct core *core)
{
    memory_release(core->memory, core->logs_take.seen);
    core->logs_take.seen = NULL;
    core->logs_take.seen_count = 0;
}

/* ---- what was seen ---- */

static void seen_forget(struct logs_take *take)
{
    COLUMBA_ASSERT(take->seen_count == 0 || take->seen != NULL);
    if (take->seen_count > 0) {
        memset(take->seen, 0, LOGS_SEEN_MAX * sizeof(*take->seen));
        take->seen_count = 0;
    }
}

/* Where it stands, or would stand. */
static uint64_t *seen_find(const struct core *core, const struct id *user, const uint8_t *event,
                           uint64_t *out_hash)
{
    const struct logs_take *take = &core->logs_take;
    COLUMBA_ASSERT(take->seen != NULL && take->seen_count <= SEEN_FULL); /* so the search ends */
    uint8_t bytes[ID_BYTES + LOG_EVENT_BYTES];
    memcpy(bytes, user->bytes, ID_BYTES);
    memcpy(bytes + ID_BYTES, event, LOG_EVENT_BYTES);
    uint64_t hash = XXH3_64bits_withSeed(bytes, sizeof(bytes), core->config.seed) | 1u;
    uint32_t at = (uint32_t)(hash >> 32) & (LOGS_SEEN_MAX - 1);
    while (take->seen[at] != 0 && take->seen[at] != hash) {
        at = (at + 1) & (LOGS_SEEN_MAX - 1);
    }
    *out_hash = hash;
    return &take->seen[at];
}

/* Notes it. False: it was there. */
static bool seen_add(struct core *core, const struct id *user, const uint8_t *event)
{
    struct logs_take *take = &core->logs_take;
    uint64_t hash;
    uint64_t *place = seen_find(core, user, event, &hash);
    if (*place == hash) {
        return false;
    }
    if (take->seen_count < SEEN_FULL) {
        *place = hash;
        take->seen_count++;
    }
    return true;
}

/* Whoever is read leaves half of what is free to those behind it: else the first one would fill the
 * table, and each event that only the next one has would end the part. */
static bool row_fits(const struct core *core, const struct id *user, struct slice events)
{
    const struct logs_take *take = &core->logs_take;
    COLUMBA_ASSERT(events.size % LOG_EVENT_BYTES == 0); /* log_row_events */
    unsigned readers = (unsigned)__builtin_popcount(take->given) + (take->has_own ? 1 : 0);
    uint32_t full = SEEN_FULL - (SEEN_FULL >> (readers + 1));
    uint32_t count = take->seen_count;
    for (size_t at = 0; at < events.size; at += LOG_EVENT_BYTES) {
        uint64_t hash;
        count += *seen_find(core, user, events.data + at, &hash) == hash ? 0 : 1;
    }
    return count <= full || count == take->seen_count;
}

/* ---- a part of the ring ---- */

static struct ring_range range_now(const struct core *core)
{
    const struct topology *topology = core->cluster.topology;
    return placement_range_at(topology, core->logs_take.token);
}

/* All of a range, until it turns out to be more than can be remembered. */
static void part_begin(struct core *core, uint64_t token)
{
    struct logs_take *take = &core->logs_take;
    take->token = token;
    struct ring_range range = range_now(core);
    take->last = range.up_to;
    COLUMBA_ASSERT(take->last >= token); /* a range does not wrap */
    take->given = take->failed = 0;
    take->has_own = false;
    take->after.size = 0;
    seen_forget(take);
}

static void part_pass(struct core *core)
{
    struct logs_take *take = &core->logs_take;
    COLUMBA_ASSERT(!take->is_running && take->token <= take->last);
    take->is_done = take->last == UINT64_MAX;
    if (!take->is_done) {
        part_begin(core, take->last + 1);
    }
}

void logs_take_begin(struct core *core)
{
    struct logs_take *take = &core->logs_take;
    *take = (struct logs_take){.is_begun = true,
                               .is_running = take->is_running, /* its answer is dropped */
                               .round = take->round + 1,
                               .seen = take->seen,
                               .seen_count = take->seen_count};
    part_begin(core, 0);
}

/* ---- a page ---- */

/* Those of the row that are new here go into this node's log. False: no memory. */
static bool row_take(struct core *core, const struct id *user, struct slice events, bool is_own)
{
    struct logs_take *take = &core->logs_take;
    COLUMBA_ASSERT(events.size % LOG_EVENT_BYTES == 0); /* log_row_events */
    uint8_t *fresh = effects_allocate(&core->effects, events.size + 1);
    size_t size = 0;
    if (fresh == NULL) {
        return false;
    }
    for (size_t at = 0; at < events.size; at += LOG_EVENT_BYTES) {
        if (seen_add(core, user, events.data + at) && !is_own) {
            memcpy(fresh + size, events.data + at, LOG_EVENT_BYTES);
            size += LOG_EVENT_BYTES;
        }
    }
    take->events += size / LOG_EVENT_BYTES;
    return size == 0 || user_log_take(core, user, slice_of(fresh, size));
}

/* Where a user does not fit any more the part ends, in front of it. */
static enum columba_error page_take(struct core *core, const struct message_logs *logs, bool is_own)
{
    struct logs_take *take = &core->logs_take;
    struct reader reader = reader_of(logs->packed);
    while (reader_left(&reader) > 0) {
        struct id user;
        uint64_t sequence;
        struct slice events;
        struct slice key = reader_sized(&reader);
        struct slice value = reader_sized(&reader);
        if (reader.failed || !local_log_key_decode(key, &user, &sequence) ||
            !log_row_events(value, &events) || slice_compare(key, key_slice(&take->after)) <= 0) {
            return ERR_BAD_ANSWER;
        }
        uint64_t token = token_of_partition(PARTITION_USER, &user);
        const struct key_bytes its_key = local_log_key(token, &user, sequence);
        if (token < take->token || token > take->last || !slice_equal(key, key_slice(&its_key))) {
            return ERR_BAD_ANSWER;
        }
        if (token > take->token && !row_fits(core, &user, events)) {
            take->last = token - 1;
            return COLUMBA_OK;
        }
        if (cluster_has_keyspace(&core->cluster, &user) && !row_take(core, &user, events, is_own)) {
            return ERR_NO_MEMORY;
        }
        take->after = its_key;
    }
    return logs->more && logs->packed.size == 0 ? ERR_BAD_ANSWER : COLUMBA_OK;
}

/* ---- one replica after the other ---- */

static void page_over(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(core->logs_take.is_running);
    core->logs_take.is_running = false;
    op_end(core, op);
}

/* What was taken is to be durable before more is. */
static void page_durable(struct core *core, struct op *op)
{
    page_over(core, op);
    logs_take_tick(core);
}

static void giver_fail(struct core *core, struct op *op)
{
    struct logs_take *take = &core->logs_take;
    COLUMBA_ASSERT(take->position < REPLICAS_MAX);
    take->failed |= (uint16_t)(1u << take->position);
    take->after.size = 0; /* what it gave is known when it comes again */
    take->pacer = pacer_at(core->now_ms + PAUSE_LOGS_MS);
    page_over(core, op);
}

static void giver_pass(struct core *core, bool is_own)
{
    struct logs_take *take = &core->logs_take;
    take->has_own = take->has_own || is_own;
    take->given |= (uint16_t)(is_own ? 0u : 1u << take->position);
    take->after.size = 0;
}

static void logs_answered(struct core *core, struct op *op, uint16_t node,
                          const struct message *message)
{
    struct logs_take *take = &core->logs_take;
    const uint32_t *round = op->request;
    const uint64_t last = take->last;
    op_deadline_clear(op);
    op_phase_next(op);
    if (*round != take->round) { /* it was begun anew */
        page_over(core, op);
        return;
    }
    bool is_own = node == core->config.self;
    /* One that is older has none to give in this way. */
    bool is_unable = message->type == MESSAGE_STATUS && message->status.error == ERR_NOT_SUPPORTED;
    bool is_answer = message->type == MESSAGE_LOGS && message->logs.error == COLUMBA_OK;
    enum columba_error error = is_unable ? COLUMBA_OK : ERR_BAD_ANSWER;
    if (is_answer && core->mode == NODE_SERVING && batch_has_room(&core->batch)) {
        core->repair.scrub->peers[node].was_rebuilding |= message->logs.is_rebuilding && !is_own;
        error = page_take(core, &message->logs, is_own);
    }
    if (error == ERR_NO_MEMORY) {
        part_begin(core, take->token); /* what was seen may not have been taken */
    }
    if (error != COLUMBA_OK || !batch_has_room(&core->batch)) {
        giver_fail(core, op);
        return;
    }
    if (!is_answer || !message->logs.more || take->last != last) {
        giver_pass(core, is_own);
    }
    if (is_answer) {
        pacer_charge(&take->pacer, core->now_ms, message->logs.packed.size,
                     stream_pace_bytes_per_s(core));
    }
    batch_wait_op(&core->batch, op, page_durable);
}

static void logs_timed_out(struct core *core, struct op *op)
{
    op_phase_next(op);
    giver_fail(core, op);
}

static bool page_ask(struct core *core, const struct replica_set *replicas)
{
    struct logs_take *take = &core->logs_take;
    COLUMBA_ASSERT(take->position < replicas->count);
    COLUMBA_ASSERT(!take->is_running); /* one page at a time */
    struct op *op = op_begin_coordinated(core);
    struct message *message =
        op == NULL ? NULL : effects_message(&core->effects, MESSAGE_LOGS_READ);
    uint32_t *round = message == NULL ? NULL : op_allocate(op, sizeof(*round));
    if (round == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    *round = take->round;
    message->logs_read =
        (struct message_logs_read){.topology_version = core->cluster.topology->version,
                                   .first = take->token,
                                   .last = take->last,
                                   .after = key_slice(&take->after),
                                   .lost = repair_lost_name(core)};
    take->is_running = true;
    op->request = round;
    op->answered = logs_answered;
    op_deadline_set(core, op, DEADLINE_READ, logs_timed_out);
    mail_ask(core, core->cluster.handles[replicas->node[take->position]], op_reference(op),
             message);
    return true;
}

/* Whose is read next: this node's own, then those that can be reached. -1: nobody's now. */
static int giver_choose(const struct core *core, const struct replica_set *replicas)
{
    const struct logs_take *take = &core->logs_take;
    if (take->after.size > 0) {
        return take->position;
    }
    for (unsigned i = 0; i < replicas->count; i++) {
        uint16_t node = core->cluster.handles[replicas->node[i]];
        bool is_own = node == core->config.self;
        bool may_give = i < replicas->settled && !is_own &&
                        core->cluster.peers[node].state == PEER_UP &&
                        ((take->given | take->failed) >> i & 1u) == 0;
        if (take->has_own ? may_give : is_own) {
            return (int)i;
        }
    }
    return -1;
}

static bool seen_allocate(struct core *core)
{
    struct logs_take *take = &core->logs_take;
    if (take->seen == NULL) {
        take->seen = memory_allocate_zero(core->memory, LOGS_SEEN_MAX * sizeof(*take->seen));
    }
    return take->seen != NULL;
}

void logs_take_tick(struct core *core)
{
    struct logs_take *take = &core->logs_take;
    while (take->is_begun && !take->is_done && !take->is_running &&
           core->now_ms >= pacer_due_ms(&take->pacer)) {
        struct ring_range range = range_now(core);
        const struct givers givers = givers_of(core, range.replicas);
        if (!givers_lacks(core, range.replicas) ||
            (take->has_own && givers_cover(&givers, take->given))) {
            part_pass(core);
            continue;
        }
        int giver = giver_choose(core, range.replicas);
        take->position = (uint8_t)(giver < 0 ? 0 : giver);
        take->failed = giver < 0 ? 0 : take->failed;
        if (giver < 0 || !seen_allocate(core) || !page_ask(core, range.replicas)) {
            take->pacer = pacer_at(core->now_ms + PAUSE_LOGS_MS);
        }
    }
    if (take->is_done) {
        logs_take_clear(core);
    }
}

uint64_t logs_take_next_due_ms(const struct core *core)
{
    const struct logs_take *take = &core->logs_take;
    return take->is_begun && !take->is_done && !take->is_running ? pacer_due_ms(&take->pacer)
                                                                 : UINT64_MAX;
}
