#include "node/core/task/streaming/transfer.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/peer_status.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/core/task/streaming/dispute.h"
#include "node/store/row/row.h"
#include "node/store/scan/summary.h"

_Static_assert(CHUNK_ROWS_MAX <= WRITE_MAX_ROWS && CHUNK_BYTES_MAX <= WRITE_MAX_BYTES,
               "a partition's rows of a chunk are one fragment");

/* Of a chunk's parts. With more, one of the givers has missed much: that is for comparisons. */
#define DISPUTES_MAX 64u
#define WRITING_MAX STREAM_WINDOW_MIN

struct transfer {
    struct list link; /* transfers.vouched */
    struct op *op;
    uint64_t phase_ms; /* when it began to wait for responses, or for its rows to be written */
    uint32_t dispute_count;
    struct transfer_order order;
    struct message_compare question;
    struct chunk chunk;
    struct summary_maker parts; /* of the chunk */
    bool is_disputed[SUMMARY_PARTS_MAX];
    bool is_here[SUMMARY_PARTS_MAX];
    uint16_t awaited;   /* bitmap over the replicas' positions */
    uint32_t fragments; /* not answered yet */
    struct disputes disputes;
    struct transferred result;
};

static void transfer_end(struct core *core, struct op *op)
{
    const struct transfer *transfer = op->request;
    struct transferred result = transfer->result;
    result.is_whole &= !result.has_failed && !transfer->disputes.is_open;
    core->streaming.transfers.disputes -= transfer->dispute_count;
    void (*over)(struct core *, const struct transferred *) = transfer->order.over;
    COLUMBA_ASSERT(core->repair.mending > 0);
    core->repair.mending--;
    op_end(core, op);
    over(core, &result);
}

static void transfer_fail(struct core *core, struct op *op)
{
    struct transfer *transfer = op->request;
    transfer->result.has_failed = true;
    transfer_end(core, op);
}

static void delay_note(struct core *core, struct transfer *transfer, uint16_t node)
{
    const uint32_t delay_ms =
        queueing_delay_ms(&core->streaming.pace.bases[node], core->now_ms,
                          (uint32_t)MIN(core->now_ms - transfer->phase_ms, UINT32_MAX));
    transfer->result.delay_ms = MAX(transfer->result.delay_ms, delay_ms);
}

/* ---- what the givers differ in ---- */

/* The first part begins with the chunk's range, and the last one ends with it. */
static struct message_compare part_question(const struct transfer *transfer, uint32_t part)
{
    const struct summary *parts = &transfer->parts.summary;
    struct message_compare question = transfer->question;
    question.is_bounded = false;
    question.bounds = slice_of(NULL, 0);
    question.begin = part == 0 ? question.begin : key_slice(&parts->parts[part].first);
    question.end =
        part + 1 == parts->count ? question.end : key_slice(&parts->parts[part + 1].first);
    return question;
}

static void disputes_settle(struct core *core, struct op *op)
{
    struct transfer *transfer = op->request;
    struct disputes *disputes = &transfer->disputes;
    const uint32_t parts = transfer->parts.summary.count;
    uint32_t count = 0;
    for (uint32_t i = 0; i < parts; i++) {
        count += transfer->is_disputed[i] ? 1 : 0;
    }
    transfer->dispute_count = count;
    core->streaming.transfers.disputes += count;
    op_deadline_clear(op);
    op_phase_next(op);
    *disputes = (struct disputes){.replicas = transfer->order.replicas,
                                  .givers = transfer->result.givers,
                                  .is_open = count > DISPUTES_MAX};
    parts_begin(&disputes->parts, transfer_end);
    for (uint32_t i = 0; i < parts && !disputes->is_open; i++) {
        if (transfer->is_disputed[i]) {
            const struct message_compare question = part_question(transfer, i);
            dispute_begin(core, op, disputes, &question);
        }
    }
    parts_wait(core, op, &disputes->parts);
}

/* ---- written here ---- */

static void fragment_answered(struct core *core, struct op *op, uint16_t node,
                              const struct message *message)
{
    struct transfer *transfer = op->request;
    (void)node;
    COLUMBA_ASSERT(transfer->fragments > 0);
    const enum columba_error error = peer_written(message).error;
    transfer->result.is_whole &= error == COLUMBA_OK;
    transfer->result.has_failed |= error == ERR_DISK_FULL || error == ERR_OVERLOADED;
    if (--transfer->fragments == 0) {
        core->streaming.transfers.writing--;
        delay_note(core, transfer, core->config.self);
        disputes_settle(core, op);
    }
}

static void write_timed_out(struct core *core, struct op *op)
{
    core->streaming.transfers.writing--;
    transfer_fail(core, op);
}

/* Rows of one partition, in a buffer that has room for all of the chunk. */
struct fragment {
    struct row_key first;
    uint32_t rows;
    struct writer packed;
};

static void fragment_send(struct core *core, struct op *op, struct fragment *fragment)
{
    struct transfer *transfer = op->request;
    const struct message_write write = {
        .packed = writer_done(&fragment->packed), .is_repair = true, .is_hint = true};
    struct partition partition;
    COLUMBA_ASSERT(!fragment->packed.failed);
    COLUMBA_ASSERT(fragment->rows > 0);
    if (!partition_of_key(&core->cluster, &fragment->first, &partition)) {
        transfer->result.is_whole = false;
    } else if (cluster_has_keyspace(&core->cluster, &partition.id)) {
        mail_ask(core, core->config.self, op_reference(op),
                 write_message(core, &partition, &write));
        transfer->fragments++;
        core->counters.rows_streamed += fragment->rows;
    }
    fragment->rows = 0;
    fragment->packed =
        writer_of(fragment->packed.at, (size_t)(fragment->packed.end - fragment->packed.at));
}

static void row_take(struct core *core, struct op *op, struct fragment *fragment, struct slice key,
                     struct slice row)
{
    struct row_key decoded;
    bool is_key = row_key_decode(key, &decoded);
    COLUMBA_ASSERT(is_key); /* chunk_read */
    if (fragment->rows > 0 && (decoded.token != fragment->first.token ||
                               !id_equal(&decoded.partition, &fragment->first.partition))) {
        fragment_send(core, op, fragment);
    }
    if (fragment->rows++ == 0) {
        fragment->first = decoded;
    }
    packed_row_write(
        &fragment->packed,
        &(struct packed_row){.table = decoded.table,
                             .clustering = slice_of(decoded.clustering, decoded.clustering_size),
                             .row = row});
}

static void rows_write(struct core *core, struct op *op)
{
    struct transfer *transfer = op->request;
    const struct summary *parts = &transfer->parts.summary;
    /* A packed row is smaller than the row with its key. */
    uint8_t *buffer = arena_allocate(&op->arena, transfer->chunk.rows.size + 1);
    if (buffer == NULL) {
        transfer_fail(core, op);
        return;
    }
    op_phase_next(op);
    op->answered = fragment_answered;
    struct fragment fragment = {.packed = writer_of(buffer, transfer->chunk.rows.size)};
    struct reader reader = reader_of(transfer->chunk.rows);
    for (uint32_t part = 0; part < parts->count; part++) {
        transfer->result.had += transfer->is_here[part] ? parts->parts[part].rows : 0;
        for (uint32_t i = 0; i < parts->parts[part].rows; i++) {
            struct slice key = reader_sized(&reader);
            struct slice row = reader_sized(&reader);
            if (!transfer->is_here[part] && !transfer->is_disputed[part]) {
                row_take(core, op, &fragment, key, row);
            }
        }
    }
    COLUMBA_ASSERT(reader_is_done(&reader));
    if (fragment.rows > 0) {
        fragment_send(core, op, &fragment);
    }
    if (transfer->fragments == 0) {
        disputes_settle(core, op);
    } else {
        core->streaming.transfers.writing++;
        op_deadline_set(core, op, DEADLINE_READ, write_timed_out);
    }
}

bool transfers_can_write(const struct transfers *transfers)
{
    COLUMBA_ASSERT(transfers->writing <= WRITING_MAX);
    if (transfers->writing == WRITING_MAX || transfers->disputes >= WRITING_MAX * DISPUTES_MAX) {
        return false;
    }
    return !list_is_empty(&transfers->vouched);
}

void transfers_write(struct core *core)
{
    struct transfers *transfers = &core->streaming.transfers;
    while (!core->streaming.is_held && transfers_can_write(transfers)) {
        struct transfer *transfer = container_of(transfers->vouched.next, struct transfer, link);
        list_remove(&transfer->link);
        rows_write(core, transfer->op);
    }
}

/* It needs no deadline, because those that it waits for have one. */
static void write_queue(struct core *core, struct op *op)
{
    struct transfer *transfer = op->request;
    op_deadline_clear(op);
    op_phase_next(op);
    transfer->phase_ms = core->now_ms;
    list_append(&core->streaming.transfers.vouched, &transfer->link);
    transfers_write(core);
}

/* ---- vouched for ---- */

/* The answer's bytes; false: it is a refusal, or no answer to a comparison. */
static bool answer_take(struct core *core, struct transfer *transfer, uint16_t node,
                        const struct message *message, struct slice *out_bytes)
{
    if (message->type != MESSAGE_COMPARED || message->compared.error != COLUMBA_OK) {
        return false;
    }
    if (node != core->config.self) {
        core->repair.scrub->peers[node].was_rebuilding |= message->compared.is_rebuilding;
        delay_note(core, transfer, node);
    }
    *out_bytes = message->compared.summary;
    return true;
}

/* Parts that a limit did not let the other one finish count as different. */
static void parts_judge(struct transfer *transfer, const struct summary *theirs, bool is_own)
{
    const struct summary *parts = &transfer->parts.summary;
    for (uint32_t i = 0; i < parts->count; i++) {
        bool is_alike =
            i < theirs->count && summary_parts_equal(&parts->parts[i], &theirs->parts[i]);
        if (is_own) {
            transfer->is_here[i] = is_alike;
        } else {
            transfer->is_disputed[i] |= !is_alike;
        }
    }
}

static void sums_answered(struct core *core, struct op *op, uint16_t node,
                          const struct message *message)
{
    struct transfer *transfer = op->request;
    const struct summary_question question = {.begin = transfer->question.begin,
                                              .end = transfer->question.end,
                                              .has_bounds = true,
                                              .bounds = transfer->parts.summary.count - 1};
    const uint16_t bit = replicas_bit(&core->cluster, transfer->order.replicas, node);
    const bool is_own = node == core->config.self;
    struct summary theirs;
    struct slice bytes;
    if ((transfer->awaited & bit) == 0) {
        return;
    }
    transfer->awaited &= (uint16_t)~bit;
    if (!answer_take(core, transfer, node, message, &bytes) ||
        !summary_read(bytes, &question, &theirs)) {
        transfer_fail(core, op);
        return;
    }
    /* One that has lost its data as well has nothing to vouch for. */
    if (is_own || !message->compared.is_rebuilding) {
        parts_judge(transfer, &theirs, is_own);
    } else {
        transfer->result.givers &= (uint16_t)~bit;
    }
    if (transfer->awaited == 0) {
        write_queue(core, op);
    }
}

/* Only others have to fold their logs for this node. */
static void replicas_ask(struct core *core, struct op *op, uint16_t which, bool is_own)
{
    const struct transfer *transfer = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_COMPARE);
    if (message != NULL) {
        message->compare = transfer->question;
        message->compare.lost = is_own ? 0 : transfer->question.lost;
    }
    mail_ask_all(core, transfer->order.replicas, which, op_reference(op), message);
}

/* Splits the chunk into parts, whose bounds are the next question. False: no memory. */
static bool parts_make(struct op *op)
{
    struct transfer *transfer = op->request;
    uint8_t *bounds = arena_allocate(&op->arena, SUMMARY_BOUNDS_MAX_BYTES);
    if (bounds == NULL) {
        return false;
    }
    struct reader reader = reader_of(transfer->chunk.rows);
    summary_begin(&transfer->parts, transfer->question.hash_key, NULL);
    while (reader_left(&reader) > 0) {
        struct slice key = reader_sized(&reader);
        summary_add(&transfer->parts, key, reader_sized(&reader));
    }
    if (transfer->chunk.count == 0) { /* that there is nothing has to be vouched for as well */
        transfer->parts.summary.parts[0] = (struct summary_part){.rows = 0};
        transfer->parts.summary.count = 1;
    }
    transfer->question.wants_rows = false;
    transfer->question.is_bounded = true;
    transfer->question.bounds = summary_bounds(&transfer->parts.summary, bounds);
    return true;
}

static void sums_ask(struct core *core, struct op *op)
{
    struct transfer *transfer = op->request;
    const struct transfer_order *order = &transfer->order;
    const uint16_t self = replicas_bit(&core->cluster, order->replicas, core->config.self);
    const uint16_t others = (uint16_t)(order->givers & ~(1u << order->source));
    COLUMBA_ASSERT(self != 0 && (order->givers & self) == 0);
    op_phase_next(op);
    op->answered = sums_answered;
    op_deadline_set(core, op, DEADLINE_READ, transfer_fail);
    transfer->phase_ms = core->now_ms;
    transfer->awaited = others | self;
    replicas_ask(core, op, others, false);
    replicas_ask(core, op, self, true);
}

/* ---- asked of the source ---- */

static void source_answered(struct core *core, struct op *op, uint16_t node,
                            const struct message *message)
{
    struct transfer *transfer = op->request;
    struct slice bytes;
    if (!answer_take(core, transfer, node, message, &bytes) || message->compared.is_rebuilding ||
        !op_keep(op, bytes, &bytes)) {
        transfer_fail(core, op);
        return;
    }
    if (!chunk_read(bytes, transfer->question.begin, transfer->question.end, &transfer->chunk)) {
        core->counters.comparisons_refused++;
        transfer_fail(core, op);
        return;
    }
    if (transfer->chunk.stop.size > 0) {
        transfer->question.end = transfer->chunk.stop;
    }
    transfer->result.rows = transfer->chunk.count;
    transfer->order.came(core, transfer->order.span, &transfer->chunk, transfer->question.end);
    transfer->result.is_whole = true;
    if (parts_make(op)) {
        sums_ask(core, op);
    } else {
        transfer_fail(core, op);
    }
}

bool transfer_begin(struct core *core, const struct transfer_order *order)
{
    COLUMBA_ASSERT((order->givers >> order->source & 1u) != 0);
    COLUMBA_ASSERT(slice_compare(order->begin, order->end) < 0);
    struct op *op = op_begin_coordinated(core);
    struct transfer *transfer = op == NULL ? NULL : op_allocate(op, sizeof(*transfer));
    struct message_compare question = {.topology_version = core->cluster.topology->version,
                                       .hash_key = order->hash_key,
                                       .unix_ms = clock_over_for_all_ms(core),
                                       .lost = order->lost,
                                       .wants_rows = true};
    if (transfer == NULL || !op_keep(op, order->begin, &question.begin) ||
        !op_keep(op, order->end, &question.end)) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    transfer->op = op;
    transfer->phase_ms = core->now_ms;
    transfer->order = *order;
    transfer->question = question;
    transfer->result = (struct transferred){
        .span = order->span, .replicas = order->replicas, .givers = order->givers};
    core->repair.mending++;
    op->request = transfer;
    op->answered = source_answered;
    op_deadline_set(core, op, DEADLINE_READ, transfer_fail);
    replicas_ask(core, op, (uint16_t)(1u << order->source), false);
    return true;
}
