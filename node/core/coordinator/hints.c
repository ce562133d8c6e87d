#include "node/core/coordinator/hints.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "node/core/machine/doubts.h"
#include "node/core/machine/recovery.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "proto/codec.h"

#define ROW_FIRST_CAPACITY (4u * KIB)

int hints_init(struct hints *hints, struct memory *memory, const struct cluster *cluster,
               uint64_t start_count)
{
    const uint16_t nodes = cluster->peer_count;
    COLUMBA_ASSERT(nodes > 0 && nodes <= NODES_MAX);
    *hints = (struct hints){.memory = memory,
                            .target_count = nodes,
                            .pending = cluster->topology->node_count,
                            .sequence = start_count << SEQUENCE_COUNT_BITS};
    list_init(&hints->changed);
    hints->targets = memory_allocate_zero(memory, nodes * sizeof(*hints->targets));
    if (hints->targets == NULL) {
        return -1;
    }
    for (uint16_t i = 0; i < nodes; i++) {
        list_init(&hints->targets[i].in_batch);
        /* Earlier starts may have left some, whatever the row says that counts them. */
        hints->targets[i].is_pending = cluster->peers[i].position != POSITION_NONE;
        hints->targets[i].from = 1;
    }
    return 0;
}

void hints_clear(struct hints *hints)
{
    for (uint16_t i = 0; hints->targets != NULL && i < hints->target_count; i++) {
        memory_release(hints->memory, hints->targets[i].row);
    }
    if (hints->memory != NULL) {
        memory_release(hints->memory, hints->targets);
    }
    hints->targets = NULL;
}

/* Its rows are put when the batch is closed. */
static void target_touch(struct core *core, struct hint_target *target)
{
    if (list_is_empty(&target->in_batch)) {
        list_append(&core->hints.changed, &target->in_batch);
    }
    core->batch.has_writes = true;
}

static void target_count(struct core *core, struct hint_target *target, uint64_t messages,
                         uint64_t bytes)
{
    target->kept.messages += messages;
    target->kept.bytes += bytes;
    core->hints.messages += messages;
    core->hints.bytes += bytes;
}

/* ---- what is kept ---- */

static bool is_allowed(const struct core *core, const struct hint_target *target, size_t bytes)
{
    const struct core_config *config = &core->config;
    const struct hinted *kept = &target->kept;
    bool is_late = kept->since_ms != 0 && core->unix_ms > kept->since_ms + config->hint_window_ms;
    return !is_late && kept->bytes + bytes <= config->hint_bytes_max &&
           core->hints.bytes + bytes <= config->hints_bytes_max &&
           core->hints.batch_bytes + bytes <= HINTS_BATCH_MAX_BYTES && !core->disk_is_full &&
           core->mode == NODE_SERVING;
}

static bool row_reserve(struct hints *hints, struct hint_target *target, size_t size)
{
    COLUMBA_ASSERT(size <= HINT_ROW_MAX_BYTES); /* a row that is full was closed */
    uint32_t capacity = target->row_capacity == 0 ? ROW_FIRST_CAPACITY : target->row_capacity;
    while (capacity < size) {
        capacity *= 2;
    }
    if (capacity == target->row_capacity) {
        return true;
    }
    uint8_t *row = memory_allocate(hints->memory, capacity);
    if (row == NULL) {
        return false;
    }
    if (target->row_bytes > 0) {
        memcpy(row, target->row, target->row_bytes);
    }
    memory_release(hints->memory, target->row);
    target->row = row;
    target->row_capacity = capacity;
    return true;
}

static void row_begin(const struct core *core, struct hint_target *target)
{
    COLUMBA_ASSERT(target->row_bytes == 0 && target->row_capacity >= HINT_ROW_HEADER_BYTES);
    struct writer writer = writer_of(target->row, HINT_ROW_HEADER_BYTES);
    writer_u8(&writer, HINT_ROW_FORMAT);
    writer_u64(&writer, core->unix_ms);
    COLUMBA_ASSERT(!writer.failed);
    target->row_bytes = HINT_ROW_HEADER_BYTES;
    target->row_messages = 0;
}

/* `value`: the open row, or a copy that lives longer. Without memory it is lost. */
static void row_put(struct core *core, uint16_t node, struct slice value)
{
    struct hint_target *target = &core->hints.targets[node];
    COLUMBA_ASSERT(value.size == 0 || value.size == target->row_bytes);
    struct key_bytes key =
        local_hint_key(cluster_host_id(&core->cluster, node), ++core->hints.sequence);
    if (value.size == 0 || !batch_write(core, EFFECT_PUT, key_slice(&key), value)) {
        core->counters.hints_dropped += target->row_messages;
        doubts_add_missed(core, node, NULL);
        hints_settle(core, node, target->row_messages, target->row_bytes);
    } else {
        target->last = core->hints.sequence;
        target->last_batch = core->batch.open;
    }
    target->row_bytes = 0;
}

/* In the middle of a batch: the next row needs the place. */
static void row_close(struct core *core, uint16_t node)
{
    const struct hint_target *target = &core->hints.targets[node];
    COLUMBA_ASSERT(target->row_bytes > 0);
    uint8_t *copy = effects_allocate(&core->effects, target->row_bytes);
    if (copy != NULL) {
        memcpy(copy, target->row, target->row_bytes);
    }
    row_put(core, node, slice_of(copy, copy == NULL ? 0 : target->row_bytes));
}

static bool row_append(struct core *core, uint16_t node, const struct codec_encoding *encoding,
                       uint32_t bytes)
{
    struct hints *hints = &core->hints;
    struct hint_target *target = &hints->targets[node];
    if (!row_reserve(hints, target, HINT_ROW_HEADER_BYTES + target->row_bytes + bytes)) {
        return false;
    }
    if (target->row_bytes == 0) {
        row_begin(core, target);
        target_count(core, target, 0, HINT_ROW_HEADER_BYTES);
    }
    codec_encode(encoding, 0, 0, target->row + target->row_bytes);
    target->row_bytes += bytes;
    COLUMBA_ASSERT(target->row_bytes <= target->row_capacity);
    target->row_messages++;
    target_count(core, target, 1, bytes);
    hints->batch_bytes += bytes;
    return true;
}

void hints_keep(struct core *core, uint16_t node, const struct message *message)
{
    struct hint_target *target = &core->hints.targets[node];
    struct codec_encoding encoding;
    COLUMBA_ASSERT(node < core->hints.target_count);
    if (core->config.hint_window_ms == 0) {
        doubts_add_missed(core, node, message);
        return;
    }
    if (message == NULL || codec_prepare(message, &encoding) != COLUMBA_OK) {
        doubts_add_missed(core, node, message);
        core->counters.hints_dropped++;
        return;
    }
    uint32_t bytes = (uint32_t)(FRAME_HEADER_BYTES + encoding.payload_bytes);
    if (!is_allowed(core, target, HINT_ROW_HEADER_BYTES + bytes) ||
        !row_append(core, node, &encoding, bytes)) {
        doubts_add_missed(core, node, message);
        core->counters.hints_dropped++;
        return;
    }
    core->counters.hints_kept++;
    if (target->kept.since_ms == 0) {
        target->kept.since_ms = core->unix_ms;
    }
    if (!target->is_pending) {
        COLUMBA_ASSERT(core->hints.pending < core->hints.target_count);
        target->is_pending = true;
        core->hints.pending++;
        hints_due_set(core, node, pacer_at(core->now_ms + HINT_PAUSE_MS));
    }
    target_touch(core, target);
    if (target->row_bytes >= HINT_ROW_BYTES) {
        row_close(core, node);
    }
}

void hints_due_set(struct core *core, uint16_t node, struct pacer due)
{
    COLUMBA_ASSERT(node < core->hints.target_count);
    const uint64_t due_ms = pacer_paid_ms(&due);
    core->hints.targets[node].pacer = due;
    core->hints.due_ms = due_ms < core->hints.due_ms ? due_ms : core->hints.due_ms;
}

void hints_settle(struct core *core, uint16_t node, uint64_t messages, uint64_t bytes)
{
    COLUMBA_ASSERT(node < core->hints.target_count);
    struct hint_target *target = &core->hints.targets[node];
    struct hinted *kept = &target->kept;
    /* The row that counts them may have been lost: then there is less than is taken away. */
    messages = messages < kept->messages ? messages : kept->messages;
    bytes = bytes < kept->bytes ? bytes : kept->bytes;
    kept->messages -= messages;
    kept->bytes -= bytes;
    core->hints.messages -= messages;
    core->hints.bytes -= bytes;
    target_touch(core, target);
}

void hints_give_up(struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->hints.target_count);
    struct hint_target *target = &core->hints.targets[node];
    if (!target->is_pending) {
        return;
    }
    if (target->kept.messages > 0 || !core->hints.are_known) {
        doubts_add_missed(core, node, NULL);
    }
    core->counters.hints_dropped += target->kept.messages;
    target->row_bytes = 0;
    target->given_up = core->hints.sequence;
    hints_settle(core, node, target->kept.messages, target->kept.bytes);
    target->kept.since_ms = 0;
}

bool hints_are_durable(const struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->hints.target_count);
    return core->hints.targets[node].last_batch <= core->batch.durable;
}

static void target_rest(struct hints *hints, struct hint_target *target)
{
    COLUMBA_ASSERT(target->is_pending && hints->pending > 0);
    target->is_pending = false;
    hints->pending--;
}

void hints_emptied(struct core *core, uint16_t node, uint64_t last)
{
    struct hint_target *target = &core->hints.targets[node];
    COLUMBA_ASSERT(target->replay == 0); /* a page would go on with what is gone */
    if (target->row_bytes > 0 || target->last > last) {
        return;
    }
    target_rest(&core->hints, target);
    if (target->kept.since_ms != 0) {
        hints_settle(core, node, target->kept.messages, target->kept.bytes);
        target->kept.since_ms = 0;
    }
}

/* ---- the row that counts them ---- */

static void hinted_put(struct core *core, uint16_t node)
{
    const struct hinted *kept = &core->hints.targets[node].kept;
    struct key_bytes key = local_hinted_key(cluster_host_id(&core->cluster, node));
    if (kept->since_ms == 0) {
        batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(NULL, 0));
        return;
    }
    uint8_t *value = effects_allocate(&core->effects, HINTED_ROW_BYTES);
    if (value == NULL) {
        return; /* the next change puts it */
    }
    struct writer writer = writer_of(value, HINTED_ROW_BYTES);
    writer_u8(&writer, HINTED_ROW_FORMAT);
    writer_u64(&writer, kept->since_ms);
    writer_u64(&writer, kept->messages);
    writer_u64(&writer, kept->bytes);
    COLUMBA_ASSERT(!writer.failed);
    batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&writer));
}

void hints_batch_close(struct core *core)
{
    struct hints *hints = &core->hints;
    hints->batch_bytes = 0;
    list_for_each_safe(link, &hints->changed)
    {
        struct hint_target *target = container_of(link, struct hint_target, in_batch);
        uint16_t node = (uint16_t)(target - hints->targets);
        if (target->row_bytes > 0) {
            row_put(core, node, slice_of(target->row, target->row_bytes));
        }
        /* Until they are known, it would forget those of earlier starts. */
        if (hints->are_known) {
            hinted_put(core, node);
            list_remove(link);
        }
    }
    COLUMBA_ASSERT(!hints->are_known || list_is_empty(&hints->changed));
}

static void hinted_take(struct core *core, struct slice key, struct slice value)
{
    struct id host;
    struct reader reader = reader_of(value);
    bool is_known = reader_u8(&reader) == HINTED_ROW_FORMAT;
    uint64_t since_ms = reader_u64(&reader);
    uint64_t messages = reader_u64(&reader);
    uint64_t bytes = reader_u64(&reader);
    if (!is_known || !reader_is_done(&reader) || !local_hinted_key_decode(key, &host)) {
        return;
    }
    for (uint16_t node = 0; node < core->hints.target_count; node++) {
        bool is_there = core->cluster.peers[node].position != POSITION_NONE;
        if (is_there && id_equal(cluster_host_id(&core->cluster, node), &host)) {
            struct hint_target *target = &core->hints.targets[node];
            target_count(core, target, messages, bytes);
            target->kept.since_ms = since_ms;
        }
    }
}

static void hinted_read(struct core *core, struct op *op, const struct event *event)
{
    struct hints *hints = &core->hints;
    COLUMBA_ASSERT(hints->is_reading);
    struct reader reader = reader_of(event->read_done.packed);
    hints->is_reading = false;
    hints->are_known = event->read_done.error == COLUMBA_OK;
    hints->due_ms = hints->are_known ? core->now_ms : hints->due_ms;
    while (hints->are_known && reader_left(&reader) > 0) {
        struct slice key = reader_sized(&reader);
        struct slice value = reader_sized(&reader);
        hinted_take(core, key, value);
    }
    op_end(core, op);
}

static bool local_query(struct core *core, struct op *op, uint8_t table, uint32_t limit_rows)
{
    uint8_t end = LOCAL_HINTED + 1;
    return effects_read(&core->effects, op_reference(op),
                        &(struct read_query){.space = SPACE_LOCAL,
                                             .begin = slice_of(&table, 1),
                                             .end = slice_of(&end, 1),
                                             .limit_rows = limit_rows,
                                             .limit_bytes = PAGE_MAX_BYTES});
}

/* Nearly always there is none. Else every node's are looked for, whatever the rows say that count
 * them: those may have been lost. */
static void first_read(struct core *core, struct op *op, const struct event *event)
{
    struct hints *hints = &core->hints;
    COLUMBA_ASSERT(hints->is_reading && !hints->are_known);
    bool is_empty = event->read_done.error == COLUMBA_OK && event->read_done.row_count == 0;
    if (event->read_done.error == COLUMBA_OK && !is_empty) {
        op->read_done = hinted_read;
        if (local_query(core, op, LOCAL_HINTED, NODES_MAX)) {
            return;
        }
    }
    for (uint16_t i = 0; is_empty && i < hints->target_count; i++) {
        if (hints->targets[i].is_pending) {
            hints_emptied(core, i, 0);
        }
    }
    hints->is_reading = false;
    hints->are_known = is_empty;
    op_end(core, op);
}

void hints_recover(struct core *core)
{
    struct hints *hints = &core->hints;
    hints->due_ms = core->now_ms + HINT_PAUSE_MS; /* should this come to nothing */
    struct op *op = hints->are_known || hints->is_reading ? NULL : op_begin(core);
    if (op == NULL) {
        return;
    }
    op->read_done = first_read;
    hints->is_reading = local_query(core, op, LOCAL_HINT, 1);
    if (!hints->is_reading) {
        op_end(core, op);
    }
}

void hints_order(struct core *core, const struct event *event)
{
    COLUMBA_ASSERT(event->type == EVENT_HINTS); /* whose member of the union is read */
    for (uint16_t node = 0; event->hints.gives_up && node < core->hints.target_count; node++) {
        hints_give_up(core, node);
    }
    core->hints.are_paused = event->hints.are_paused;
    core->hints.due_ms = core->now_ms;
}

void core_hinted_get(const struct core *core, uint16_t node, struct hinted *out_hinted)
{
    COLUMBA_ASSERT(node < core->hints.target_count);
    *out_hinted = core->hints.targets[node].kept;
}

bool core_hints_are_paused(const struct core *core)
{
    return core->hints.are_paused;
}
