#include "node/core/task/streaming/streaming.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/state.h"
#include "node/core/task/streaming/givers.h"
#include "node/core/task/streaming/transfer.h"

/* A chunk waits for two answers and a commit: so many keep a core busy meanwhile. */
#define CHUNKS_MAX 6u
/* After a failure; and so many in a row are time enough for a node that starts to be heard. */
#define PAUSE_FAILED_MS 250u
#define FAILURES_MAX 16u
/* What is leapt over wrongly is left to comparisons: a sixty-fourth of the ring at most. */
#define LEAP_PIECES_MAX 64u
#define LEAP_LACKING_ONE_IN 32u

static uint64_t next_token(const struct streaming *streaming)
{
    return bytes_get_u64_be(streaming->next.bytes);
}

void streaming_begin(struct core *core)
{
    if (!core->streaming.is_under_way) {
        core->streaming =
            (struct streaming){.is_under_way = repair_rate(core, false) > 0, /* else nothing is */
                               .next = tokens_begin_key(0)};
    }
}

void core_streaming_hold(struct core *core)
{
    core->streaming.is_held = true;
}

bool streaming_has_passed(const struct streaming *streaming, uint32_t piece)
{
    return !streaming->is_under_way || streaming->is_through ||
           piece < piece_of(next_token(streaming));
}

/* What lies between these tokens is left to the comparisons. */
static void tokens_leave(struct streaming *streaming, uint64_t first, uint64_t last)
{
    for (uint32_t piece = piece_of(first); piece <= piece_of(last); piece++) {
        changes_set(&streaming->left, piece);
    }
}

void streaming_doubt(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    if (streaming->is_under_way) {
        /* A source that was asked may have looked already, as far as the range's end. */
        uint64_t next = next_token(streaming);
        tokens_leave(streaming, 0,
                     streaming->is_asking ? placement_range_at(core->cluster.topology, next).up_to
                                          : next);
    }
}

/* Goes on behind this token. */
static void token_pass(struct streaming *streaming, uint64_t last)
{
    COLUMBA_ASSERT(last >= next_token(streaming));
    streaming->is_through |= last == UINT64_MAX;
    streaming->next = tokens_begin_key(last == UINT64_MAX ? last : last + 1);
}

static void rest(struct core *core, uint64_t us)
{
    struct streaming *streaming = &core->streaming;
    /* Ticks come by the millisecond: what is left of one is not lost. */
    uint64_t least_us = core->now_ms == 0 ? 0 : (core->now_ms - 1) * 1000;
    streaming->due_us = (streaming->due_us > least_us ? streaming->due_us : least_us) + us;
}

static void failure_note(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    if (++streaming->failures == FAILURES_MAX && !streaming->is_through) {
        tokens_leave(streaming, next_token(streaming), UINT64_MAX);
        streaming->is_through = true;
    }
    streaming->turn++;
    rest(core, PAUSE_FAILED_MS * 1000);
}

/* ---- what becomes of a chunk ---- */

static void chunk_came(struct core *core, const struct chunk *chunk)
{
    struct streaming *streaming = &core->streaming;
    COLUMBA_ASSERT(streaming->is_asking);
    streaming->is_asking = false;
    if (chunk == NULL) {
        return;
    }
    core->counters.bytes_streamed += chunk->rows.size;
    uint64_t rate = repair_rate(core, streaming->is_busy);
    rest(core, rate == 0 ? 0 : chunk->rows.size * 1000000 / rate);
    streaming->turn++; /* one alone could make rows up for ever; all read these keys anyway */
    if (chunk->stop.size == 0) {
        token_pass(streaming,
                   placement_range_at(core->cluster.topology, next_token(streaming)).up_to);
    } else {
        streaming->next.size = (uint8_t)chunk->stop.size;
        memcpy(streaming->next.bytes, chunk->stop.data, chunk->stop.size);
    }
}

/* Where nearly all rows are here, comparing is the cheaper way. Half of them are no sign of that:
 * clients' writes arrive meanwhile. Each time in a row it leaps twice as far. */
static void leap_judge(struct streaming *streaming, const struct transferred *transferred)
{
    if (transferred->rows - transferred->had > transferred->rows / LEAP_LACKING_ONE_IN) {
        streaming->leap = 0;
        return;
    }
    streaming->leap = streaming->leap == 0 ? 1 : 2 * streaming->leap;
    streaming->leap = streaming->leap < LEAP_PIECES_MAX ? streaming->leap : LEAP_PIECES_MAX;
    if (!streaming->is_asking &&
        !streaming->is_through) { /* else that answer says where to go on */
        uint64_t piece = piece_of(next_token(streaming)) + streaming->leap;
        uint64_t last = piece >= CHANGES_PIECES ? UINT64_MAX : (piece << CHANGES_SHIFT) - 1;
        tokens_leave(streaming, next_token(streaming), last);
        token_pass(streaming, last);
    }
}

/* Whoever has not vouched for every chunk of its ranges is compared with in all of them. */
static void absent_note(struct core *core, const struct transferred *transferred)
{
    const struct replica_set *replicas = transferred->replicas;
    for (unsigned i = 0; i < replicas->count; i++) {
        uint16_t node = core->cluster.handles[replicas->node[i]];
        if (i < replicas->settled && (transferred->givers >> i & 1u) == 0) {
            core->streaming.absent[node / 8] |= (uint8_t)(1u << node % 8);
        }
    }
}

static void chunk_over(struct core *core, const struct transferred *transferred)
{
    struct streaming *streaming = &core->streaming;
    COLUMBA_ASSERT(streaming->chunks > 0);
    streaming->chunks--;
    if (transferred->is_whole) {
        absent_note(core, transferred);
    } else if (transferred->has_come) {
        tokens_leave(streaming, transferred->first, transferred->last);
    }
    if (transferred->has_failed) {
        failure_note(core);
        return;
    }
    streaming->failures = 0;
    streaming->is_busy = transferred->is_busy;
    if (transferred->rows > 0) {
        leap_judge(streaming, transferred);
    }
}

/* ---- the next one ---- */

/* Of the givers those that can be reached; `is_near`: and stand in this data centre. */
static uint16_t givers_up(const struct core *core, const struct replica_set *replicas, bool is_near)
{
    const struct cluster *cluster = &core->cluster;
    unsigned up = 0;
    for (unsigned i = 0; i < replicas->settled; i++) {
        uint16_t node = cluster->handles[replicas->node[i]];
        bool is_far = cluster_datacenter_of(cluster, node) != cluster_datacenter(cluster);
        up |= cluster->peers[node].state == PEER_UP && !(is_near && is_far) ? 1u << i : 0u;
    }
    return (uint16_t)(up & givers_of(core, replicas).whole);
}

/* In turn, so that no single one has to give everything; rows cross to another data centre only
 * where they must. */
static uint8_t source_choose(const struct core *core, const struct transfer_order *order)
{
    uint16_t near = givers_up(core, order->replicas, true);
    unsigned candidates = near != 0 ? near : order->givers;
    COLUMBA_ASSERT(candidates != 0);
    for (uint32_t i = core->streaming.turn % (unsigned)__builtin_popcount(candidates); i > 0; i--) {
        candidates &= candidates - 1;
    }
    return (uint8_t)__builtin_ctz(candidates);
}

/* Whoever is alive has its say, as in a read: it may only not be connected yet. */
static bool are_all_there(const struct core *core, const struct transfer_order *order)
{
    unsigned alive =
        replicas_alive(&core->cluster, order->replicas) & givers_of(core, order->replicas).whole;
    return order->givers != 0 && order->givers == alive;
}

/* There is no other replica, or all are known to be dead: asking again would not help. */
static bool is_nobody_there(const struct core *core, const struct replica_set *replicas)
{
    const unsigned whole = givers_of(core, replicas).whole;
    for (unsigned i = 0; i < replicas->settled; i++) {
        const struct peer *peer = &core->cluster.peers[core->cluster.handles[replicas->node[i]]];
        if ((whole >> i & 1u) != 0 && (peer->state != PEER_DOWN || !peer->is_heard)) {
            return false;
        }
    }
    return true;
}

static void chunk_ask(struct core *core, const struct ring_range *range)
{
    struct streaming *streaming = &core->streaming;
    const struct key_bytes end = tokens_end_key(range->up_to);
    struct transfer_order order = {.begin = key_slice(&streaming->next),
                                   .end = key_slice(&end),
                                   .replicas = range->replicas,
                                   .givers = givers_up(core, range->replicas, false),
                                   .hash_key = repair_hash_key(core),
                                   .lost = repair_lost_name(core),
                                   .came = chunk_came,
                                   .over = chunk_over};
    if (are_all_there(core, &order)) {
        order.source = source_choose(core, &order);
        streaming->is_asking = transfer_begin(core, &order);
    }
    if (streaming->is_asking) {
        streaming->chunks++;
    } else {
        failure_note(core);
    }
}

static bool may_ask(const struct core *core)
{
    const struct streaming *streaming = &core->streaming;
    uint32_t chunks_max = streaming->leap > 0 ? 1 : CHUNKS_MAX;
    return streaming->is_under_way && !streaming->is_held && !streaming->is_through &&
           !streaming->is_asking && streaming->chunks < chunks_max && repair_is_allowed(core);
}

/* Not before comparisons may begin: by then the others have been heard. */
static uint64_t ask_due_ms(const struct core *core)
{
    uint64_t due_ms = (core->streaming.due_us + 999) / 1000;
    return due_ms > core->repair.from_ms ? due_ms : core->repair.from_ms;
}

static bool is_at_end(const struct streaming *streaming)
{
    return streaming->is_under_way && streaming->is_through && streaming->chunks == 0;
}

static void streaming_end(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    struct changes given;
    for (unsigned i = 0; i < CHANGES_PIECES / 64; i++) {
        given.bits[i] = ~streaming->left.bits[i];
    }
    streaming->is_under_way = false;
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        if ((streaming->absent[node / 8] >> node % 8 & 1u) == 0) {
            repair_given(core, node, &given);
        }
    }
}

void streaming_tick(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    while (may_ask(core) && core->now_ms >= ask_due_ms(core)) {
        const struct ring_range range =
            placement_range_at(core->cluster.topology, next_token(streaming));
        if (!givers_lacks(core, range.replicas)) {
            token_pass(streaming, range.up_to);
        } else if (is_nobody_there(core, range.replicas)) {
            tokens_leave(streaming, next_token(streaming), range.up_to);
            token_pass(streaming, range.up_to);
        } else {
            chunk_ask(core, &range);
        }
    }
    if (is_at_end(streaming)) {
        streaming_end(core);
    }
}

uint64_t streaming_next_due_ms(const struct core *core)
{
    if (is_at_end(&core->streaming)) {
        return core->now_ms;
    }
    return may_ask(core) ? ask_due_ms(core) : UINT64_MAX;
}
