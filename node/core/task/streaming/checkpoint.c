#include "node/core/task/streaming/checkpoint.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/state.h"
#include "node/store/scan/chunk.h"

#define HEADER_BYTES 25U
#define CHECKPOINT_MAX_BYTES (HEADER_BYTES + 10U + KEY_MAX_BYTES + SEGMENTS / 8 + 2 * NODES_MAX)

static const struct task *task_of(struct core *core)
{
    return task_running(&core->tasks, core->is_rebuilding ? TASK_REBUILD : TASK_GAIN);
}

/* A new task begins after its streaming, so one that is running already was interrupted. */
void checkpoint_init(struct core *core)
{
    core->streaming.checkpoint =
        (struct checkpoint){.state = task_of(core) == NULL ? CHECKPOINT_READY : CHECKPOINT_UNREAD};
}

static void header_write(struct core *core, struct writer *writer)
{
    const struct task *task = task_of(core);
    writer_u8(writer, CHECKPOINT_FORMAT);
    writer_u64(writer, core->config.log_incarnation);
    writer_u64(writer, core->cluster.topology->version);
    writer_u64(writer, task == NULL ? 0 : task->id);
}

static bool may_save(struct core *core)
{
    if (core->mode != NODE_SERVING || core->disk_is_full) {
        return false;
    }
    if (core->streaming.checkpoint.is_frozen || others_may_be_late(core)) {
        return false;
    }
    return task_of(core) != NULL;
}

void checkpoint_save(struct core *core)
{
    struct streaming *streaming = &core->streaming;
    COLUMBA_ASSERT(streaming->checkpoint.state == CHECKPOINT_READY);
    uint8_t *buffer =
        may_save(core) ? effects_allocate(&core->effects, CHECKPOINT_MAX_BYTES) : NULL;
    if (buffer == NULL) {
        return;
    }
    struct writer writer = writer_of(buffer, CHECKPOINT_MAX_BYTES);
    header_write(core, &writer);
    writer_u64(&writer, streaming->credit_rows);
    writer_sized(&writer, key_slice(&streaming->spans.front));
    for (unsigned i = 0; i < SEGMENTS / 64; i++) {
        writer_u64(&writer, streaming->left.bits[i]);
    }
    for (uint16_t position = 0; position < core->cluster.topology->node_count; position++) {
        if (streaming->is_absent[position]) {
            writer_u16(&writer, position);
        }
    }
    COLUMBA_ASSERT(!writer.failed);
    const struct key_bytes key = local_meta_key(STREAMING_CHECKPOINT_NAME);
    if (batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&writer))) {
        streaming->checkpoint.saved_ms = core->now_ms;
    }
}

static bool header_matches(struct core *core, struct slice header)
{
    uint8_t expected[HEADER_BYTES];
    struct writer writer = writer_of(expected, sizeof expected);
    header_write(core, &writer);
    return slice_equal(header, writer_done(&writer));
}

static void row_apply(struct core *core, struct slice row)
{
    struct streaming *streaming = &core->streaming;
    struct reader reader = reader_of(row);
    struct segments left;
    bool is_absent[NODES_MAX] = {false};
    if (!header_matches(core, reader_bytes(&reader, HEADER_BYTES))) {
        return;
    }
    const uint64_t credit_rows = reader_u64(&reader);
    const struct slice front = reader_sized(&reader);
    for (unsigned i = 0; i < SEGMENTS / 64; i++) {
        left.bits[i] = reader_u64(&reader);
    }
    while (!reader.failed && reader_left(&reader) > 0) {
        const uint16_t position = reader_u16(&reader);
        if (position >= core->cluster.topology->node_count) {
            return;
        }
        is_absent[position] = true;
    }
    if (reader.failed || front.size < sizeof(uint64_t) || front.size > KEY_MAX_BYTES) {
        return;
    }
    struct key_bytes key = {.size = (uint8_t)front.size};
    memcpy(key.bytes, front.data, front.size);
    spans_init(&streaming->spans, &key);
    streaming->credit_rows = credit_rows;
    streaming->left = left;
    memcpy(streaming->is_absent, is_absent, sizeof is_absent);
    streaming->checkpoint.has_resumed = true;
}

/* Without a readable row, streaming starts from the first key. */
static void row_read(struct core *core, struct op *op, const struct event *event)
{
    COLUMBA_ASSERT(core->streaming.checkpoint.state == CHECKPOINT_READING);
    if (event->read_done.error == COLUMBA_OK && event->read_done.row_count > 0) {
        struct reader reader = reader_of(event->read_done.packed);
        (void)reader_sized(&reader);
        row_apply(core, reader_sized(&reader));
    }
    core->streaming.checkpoint.state =
        event->read_done.error == ERR_OVERLOADED ? CHECKPOINT_UNREAD : CHECKPOINT_READY;
    op_end(core, op);
}

void checkpoint_load(struct core *core)
{
    COLUMBA_ASSERT(core->streaming.checkpoint.state == CHECKPOINT_UNREAD);
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    op->read_done = row_read;
    if (effects_read_meta(&core->effects, op_reference(op), STREAMING_CHECKPOINT_NAME)) {
        core->streaming.checkpoint.state = CHECKPOINT_READING;
    } else {
        op_end(core, op);
    }
}
