#include "node/core/task/streaming/streaming.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/state.h"
#include "node/core/task/repair/catch_up.h"
#include "node/core/task/repair/givers.h"
#include "node/core/task/streaming/transfer.h"

/* After a failure; and so many in a row are time enough for a node that starts to be heard. */
#define PAUSE_FAILED_MS 250u
#define FAILURES_MAX 16u
/* A large store waits longer, up to the ten minutes in which a source's machine restarts. That is
 * less time than repair would need for as many rows as have come. */
#define PATIENCE_ROWS_PER_FAILURE 16384u
#define PATIENCE_FAILURES_MAX 2400u
#define CHECKPOINT_MS 100u
/* What is leapt over wrongly is left to comparisons: a sixty-fourth of the ring at most. */
#define LEAP_PIECES_MAX 64u
#define LEAP_LACKING_ONE_IN 32u

static uint64_t front_token(const struct streaming *streaming)
{
    return bytes_get_u64_be(streaming->spans.front.bytes);
}

/* A fan-out that this node has accepted until now must have reached the sources before they
 * materialise their events, so the first request waits for that. */
static void ingestion_look(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    if (!core->is_rebuilding || core->config.ingest_table_bytes == 0) {
        return;
    }
    if (core->ingest.state != INGEST_UNUSED || core->ingest.has_requested) {
        return;
    }
    if (streaming->is_under_way && streaming->checkpoint.state == CHECKPOINT_READY) {
        ingest_open(core, &streaming->spans.front);
        streaming->retry_ms = core->now_ms + core->config.write_timeout_ms;
    }
}

static void progress_save(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    const bool is_due = ingest_is_open(&core->ingest)
                            ? ingest_advance(core, &streaming->spans.front, streaming->is_held)
                            : core->now_ms >= streaming->checkpoint.saved_ms + CHECKPOINT_MS;
    if (is_due) {
        checkpoint_save(core);
    }
}

void streaming_begin(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    if (streaming->is_under_way) {
        return;
    }
    const struct key_bytes first = tokens_begin_key(0);
    memset(streaming, 0, sizeof *streaming);
    streaming->is_under_way = repair_rate(core) > 0; /* else nothing is */
    list_init(&streaming->transfers.vouched);
    stream_pace_init(&streaming->pace, core->now_ms);
    spans_init(&streaming->spans, &first);
    checkpoint_init(core);
    ingestion_look(core);
}

void core_streaming_hold(struct core *core)
{
    core->streaming.is_held = true;
}

bool streaming_has_passed(const struct streaming *streaming, uint32_t piece)
{
    return !streaming->is_under_way || streaming->is_through ||
           piece < segment_of(front_token(streaming));
}

/* What lies between these tokens is left to the comparisons. */
static void tokens_leave(struct streaming *streaming, uint64_t first, uint64_t last)
{
    for (uint32_t piece = segment_of(first); piece <= segment_of(last); piece++) {
        segments_add(&streaming->left, piece);
    }
}

void streaming_doubt(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    /* A checkpoint shows that this version had settled before the restart. */
    if (!streaming->is_under_way || streaming->checkpoint.has_resumed) {
        return;
    }
    uint64_t last = MAX(front_token(streaming), streaming->received_token);
    for (unsigned i = 0; i < SPANS_MAX; i++) {
        const struct span *span = &streaming->spans.all[i];
        /* A source that was asked may have looked already, as far as the span's or range's end. */
        if (span->state == SPAN_REQUESTED) {
            const uint64_t up_to =
                placement_range_at(core->cluster.topology, span_first(span)).up_to;
            last = MAX(last, MIN(up_to, span_last(span)));
        }
    }
    tokens_leave(streaming, 0, last);
}

/* All that is pending up to this token is left to the comparisons. */
static void pending_leave(struct streaming *streaming, uint64_t last)
{
    struct span *span = spans_next(&streaming->spans);
    while (span != NULL && span_first(span) <= last) {
        tokens_leave(streaming, span_first(span), MIN(span_last(span), last));
        span_skip(&streaming->spans, span, last);
        span = spans_next(&streaming->spans);
    }
}

static uint64_t patience_failures(const struct streaming *streaming)
{
    return MIN(streaming->credit_rows / PATIENCE_ROWS_PER_FAILURE, PATIENCE_FAILURES_MAX);
}

static void failure_note(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    streaming->incidents++;
    streaming->failures++;
    streaming->retry_ms = core->now_ms + PAUSE_FAILED_MS;
    stream_pace_fail(&streaming->pace);
    if (streaming->failures >= FAILURES_MAX + patience_failures(streaming)) {
        streaming->is_through = true;
        streaming->checkpoint.is_frozen = true;
    }
}

/* ---- what becomes of a chunk ---- */

static void chunk_came(struct core *core, struct span *span, const struct chunk *chunk,
                       struct slice end)
{
    struct streaming *streaming = &core->streaming;
    core->counters.bytes_streamed += chunk->rows.size;
    stream_pace_receive(&streaming->pace, core, span->estimate_bytes, (uint32_t)chunk->rows.size);
    span_receive(&streaming->spans, span, end, chunk->stop.size > 0);
    stream_pace_advance(&streaming->pace, span_last(span), chunk->rows.size);
    streaming->received_token = MAX(streaming->received_token, span_last(span));
}

/* Where nearly all rows are here, comparing is the cheaper way. Half of them are no sign of that:
 * clients' writes arrive meanwhile. Each time in a row it leaps twice as far. */
static void leap_judge(struct streaming *streaming, const struct transferred *transferred)
{
    const uint32_t lacking = transferred->rows - transferred->had;
    if (lacking > transferred->rows / LEAP_LACKING_ONE_IN) {
        streaming->credit_rows += lacking;
        streaming->leap = 0;
        return;
    }
    streaming->credit_rows -= MIN(streaming->credit_rows, transferred->had);
    if (streaming->credit_rows > 0) {
        return;
    }
    streaming->leap = streaming->leap == 0 ? 1 : 2 * streaming->leap;
    streaming->leap = streaming->leap < LEAP_PIECES_MAX ? streaming->leap : LEAP_PIECES_MAX;
    const struct span *next = spans_next(&streaming->spans);
    /* Else an answer says where to go on. */
    if (next != NULL && streaming->spans.counts[SPAN_REQUESTED] == 0) {
        uint64_t piece = segment_of(span_first(next)) + streaming->leap;
        uint64_t last = piece >= SEGMENTS ? UINT64_MAX : (piece << SEGMENT_SHIFT) - 1;
        pending_leave(streaming, last);
    }
}

/* Whoever has not vouched for every chunk of its ranges is compared with in all of them. */
static void absent_note(struct core *core, const struct transferred *transferred)
{
    const struct replica_set *replicas = transferred->replicas;
    for (unsigned i = 0; i < replicas->settled; i++) {
        if ((transferred->givers >> i & 1u) == 0) {
            core->streaming.is_absent[replicas->node[i]] = true;
        }
    }
}

/* Comparisons would read its whole piece, so a chunk that has come gets a second try. */
static void chunk_failed(struct core *core, struct span *span)
{
    struct streaming *streaming = &core->streaming;
    if (span->incident == streaming->incidents) {
        failure_note(core);
    }
    span->turn++;
    if (span->state == SPAN_REQUESTED) {
        span_move(&streaming->spans, span, SPAN_PENDING);
    } else if (!span->is_retry && spans_have_room(&streaming->spans)) {
        span->is_retry = true;
        span_move(&streaming->spans, span, SPAN_PENDING);
    } else {
        tokens_leave(streaming, span_first(span), span_last(span));
        span_move(&streaming->spans, span, SPAN_FREE);
    }
}

static void chunk_over(struct core *core, const struct transferred *transferred)
{
    struct streaming *streaming = &core->streaming;
    struct span *span = transferred->span;
    if (transferred->has_failed) {
        chunk_failed(core, span);
        return;
    }
    COLUMBA_ASSERT(span->state == SPAN_RECEIVED);
    if (transferred->is_whole) {
        absent_note(core, transferred);
    } else {
        tokens_leave(streaming, span_first(span), span_last(span));
    }
    streaming->failures = 0;
    if (transferred->rows > 0 && !span->is_retry) {
        stream_pace_finish(&streaming->pace, &core->config, core->now_ms, transferred->delay_ms);
        leap_judge(streaming, transferred);
    }
    span_move(&streaming->spans, span, SPAN_FREE);
    progress_save(core);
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
    for (uint32_t i = order->span->turn % (unsigned)__builtin_popcount(candidates); i > 0; i--) {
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

/* Going on without a giver that has vouched so far would mean comparing everything with it. */
static bool waits_for_giver(const struct core *core, const struct replica_set *replicas)
{
    const struct streaming *streaming = &core->streaming;
    const unsigned down =
        givers_of(core, replicas).whole & ~(unsigned)givers_up(core, replicas, false);
    for (unsigned i = 0; i < replicas->settled; i++) {
        if ((down >> i & 1u) != 0 && !streaming->is_absent[replicas->node[i]]) {
            return streaming->failures < patience_failures(streaming);
        }
    }
    return false;
}

static void chunk_ask(struct core *core, struct span *span, const struct ring_range *range)
{
    struct streaming *streaming = &core->streaming;
    if (streaming->leap == 0 && stream_pace_requests_max(&streaming->pace) > 1) {
        span_shorten(&streaming->spans, span, range->up_to);
    }
    const struct key_bytes end =
        span_last(span) > range->up_to ? tokens_end_key(range->up_to) : span->end;
    struct transfer_order order = {.span = span,
                                   .begin = key_slice(&span->begin),
                                   .end = key_slice(&end),
                                   .replicas = range->replicas,
                                   .givers = givers_up(core, range->replicas, false),
                                   .hash_key = repair_hash_key(core),
                                   .lost = repair_lost_name(core),
                                   .came = chunk_came,
                                   .over = chunk_over};
    if (!are_all_there(core, &order)) {
        failure_note(core);
        return;
    }
    order.source = source_choose(core, &order);
    if (!transfer_begin(core, &order)) {
        failure_note(core);
        return;
    }
    ingest_request(&core->ingest, token_before_key(order.end));
    span->incident = streaming->incidents;
    span->estimate_bytes = stream_pace_request(&streaming->pace, core);
    span_move(&streaming->spans, span, SPAN_REQUESTED);
}

/* Most ranges of a large ring are other nodes'. */
static uint64_t unneeded_last(const struct core *core, uint64_t last)
{
    while (last != UINT64_MAX) {
        const struct ring_range next = placement_range_at(core->cluster.topology, last + 1);
        if (givers_lacks(core, next.replicas)) {
            break;
        }
        last = next.up_to;
    }
    return last;
}

static void span_begin(struct core *core, struct span *span)
{
    struct streaming *streaming = &core->streaming;
    const struct ring_range range = placement_range_at(core->cluster.topology, span_first(span));
    if (!givers_lacks(core, range.replicas)) {
        span_skip(&streaming->spans, span, unneeded_last(core, range.up_to));
    } else if (waits_for_giver(core, range.replicas)) {
        failure_note(core);
    } else if (is_nobody_there(core, range.replicas)) {
        streaming->checkpoint.is_frozen |= givers_of(core, range.replicas).whole != 0;
        pending_leave(streaming, range.up_to);
    } else {
        chunk_ask(core, span, &range);
    }
}

static uint32_t chunks_in_flight(const struct streaming *streaming)
{
    return streaming->spans.counts[SPAN_REQUESTED] + streaming->spans.counts[SPAN_RECEIVED];
}

static bool may_ask(const struct core *core)
{
    const struct streaming *streaming = &core->streaming;
    const uint32_t *counts = streaming->spans.counts;
    if (streaming->is_held || streaming->is_through || counts[SPAN_PENDING] == 0) {
        return false;
    }
    if (streaming->checkpoint.state != CHECKPOINT_READY || !repair_is_allowed(core)) {
        return false;
    }
    return chunks_in_flight(streaming) < (streaming->leap > 0 ? 1 : streaming->pace.window) &&
           counts[SPAN_REQUESTED] < stream_pace_requests_max(&streaming->pace);
}

/* Not before comparisons may begin: by then the others have been heard. */
static uint64_t ask_due_ms(const struct core *core)
{
    const uint64_t paced_ms = pacer_paid_ms(&core->streaming.pace.pacer);
    return MAX(paced_ms, MAX(core->streaming.retry_ms, core->repair.from_ms));
}

static bool has_all_come(const struct streaming *streaming)
{
    return chunks_in_flight(streaming) == 0 &&
           (streaming->is_through || streaming->spans.counts[SPAN_PENDING] == 0);
}

static bool is_at_end(const struct core *core)
{
    const struct streaming *streaming = &core->streaming;
    if (streaming->checkpoint.has_resumed && others_may_be_late(core)) {
        return false; /* core_settle would make repair forget what was given */
    }
    return has_all_come(streaming) && ingest_is_durable(core);
}

/* A node that is about to end saves its open table, or the next start would stream that again. */
static bool table_is_due(const struct core *core)
{
    const struct streaming *streaming = &core->streaming;
    if (core->ingest.state != INGEST_OPEN) {
        return false;
    }
    return has_all_come(streaming) || (streaming->is_held && core->ingest.table_bytes > 0);
}

static void streaming_end(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    pending_leave(streaming, UINT64_MAX);
    checkpoint_save(core);
    streaming->is_under_way = false;
    catch_up_take_stream(core);
}

void streaming_tick(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    if (!streaming->is_under_way) {
        return;
    }
    if (streaming->checkpoint.state == CHECKPOINT_UNREAD) {
        checkpoint_load(core);
    }
    ingestion_look(core);
    transfers_write(core);
    while (may_ask(core) && core->now_ms >= ask_due_ms(core)) {
        span_begin(core, spans_next(&streaming->spans));
    }
    if (table_is_due(core) && has_all_come(streaming)) {
        ingest_close(core);
    } else if (table_is_due(core)) {
        progress_save(core);
    }
    if (is_at_end(core)) {
        streaming_end(core);
    }
}

uint64_t streaming_next_due_ms(const struct core *core)
{
    const struct streaming *streaming = &core->streaming;
    if (!streaming->is_under_way) {
        return UINT64_MAX;
    }
    if (is_at_end(core) || table_is_due(core) ||
        (!streaming->is_held && transfers_can_write(&streaming->transfers))) {
        return core->now_ms;
    }
    return may_ask(core) ? ask_due_ms(core) : UINT64_MAX;
}
