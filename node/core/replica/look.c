#include "node/core/replica/look.h"

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

/* From so many messages on, one seek costs less than a look-up of each. */
#define PROBE_MESSAGES_MIN 4u

/* The messages of a fragment, one by one. */
struct message_reader {
    struct packed_reader reader;
    struct id id;
    struct cell content;
    struct slice clustering;
};

static void message_reader_init(struct message_reader *messages, const struct message_write *write)
{
    packed_reader_init(&messages->reader, write->packed);
}

/* What is left of a message that is over counts as one that was settled, without a body. */
static bool has_content(struct slice row, struct cell *out_content)
{
    if (message_is_left(row)) {
        *out_content = (struct cell){.timestamp = CONTENT_SETTLED};
        return true;
    }
    return row_find(row, COLUMN_MESSAGE_CONTENT, out_content);
}

static bool message_next(struct message_reader *messages)
{
    struct packed_row row;
    while (packed_reader_next(&messages->reader, &row)) {
        if (row.table == TABLE_MESSAGE && row.clustering.size == ID_BYTES &&
            has_content(row.row, &messages->content)) {
            messages->id = clustering_to_id(TABLE_MESSAGE, row.clustering.data);
            messages->clustering = row.clustering;
            return true;
        }
    }
    return false;
}

static bool is_settled(const struct message_reader *messages)
{
    return messages->content.timestamp == CONTENT_SETTLED;
}

static struct recent_message recent_of(const struct core *core, const struct message_write *write,
                                       const struct message_reader *messages)
{
    struct slice body = messages->content.value;
    struct recent_message message =
        recent_message_of(&core->recent, &write->partition, &messages->id, body);
    message.body = body.size == 0 ? RECENT_BODY_GONE : message.body;
    return message;
}

enum look_verdict look_judge(const struct core *core, const struct message_write *write,
                             struct look_messages *out_messages)
{
    COLUMBA_ASSERT(write->partition_kind == PARTITION_CONVERSATION);
    out_messages->count = 0;
    enum look_verdict verdict = LOOK_TAKE;
    struct message_reader messages;
    message_reader_init(&messages, write);
    while (message_next(&messages)) {
        out_messages->last = recent_of(core, write, &messages);
        out_messages->count++;
        if (is_settled(&messages)) {
            continue;
        }
        switch (recent_judge(&core->recent, &out_messages->last)) {
        case RECENT_OTHER:
            return LOOK_CONFLICT;
        case RECENT_UNKNOWN:
            verdict = LOOK_NEEDED;
            break;
        case RECENT_SAME:
            out_messages->was_stored = true;
            break;
        case RECENT_NEW:
            break;
        }
    }
    return verdict;
}

void look_took(struct core *core, const struct message_write *write,
               const struct look_messages *known)
{
    if (known->count <= 1) {
        if (known->count == 1) {
            recent_put(&core->recent, &known->last);
        }
        return;
    }
    struct message_reader messages;
    message_reader_init(&messages, write);
    while (message_next(&messages)) {
        struct recent_message message = recent_of(core, write, &messages);
        recent_put(&core->recent, &message);
    }
}

/* ---- the look ---- */

static void look_finish(struct core *core, struct op *op, enum columba_error error)
{
    const struct look *look = op->request;
    op->status = (struct message_status){.error = error};
    look->next(core, op);
}

/* The fragment's messages behind those that are compared already. */
static struct message_reader messages_left(const struct look *look)
{
    struct message_reader messages;
    message_reader_init(&messages, &look->write);
    for (uint32_t i = 0; i < look->compared && message_next(&messages); i++) {
    }
    return messages;
}

/* The keys of the messages that are left, in the fragment's order; empty: no memory. */
static struct slice keys_make(struct core *core, const struct look *look, uint32_t *out_count)
{
    struct partition partition = partition_conversation(&core->cluster, &look->write.partition);
    struct row_key key = {.token = partition.token,
                          .partition = look->write.partition,
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    size_t room = 0;
    for (struct message_reader left = messages_left(look); message_next(&left);) {
        room += 1u + KEY_PREFIX_BYTES + ID_BYTES;
    }
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(buffer, room);
    struct message_reader messages = messages_left(look);
    *out_count = 0;
    while (message_next(&messages)) {
        memcpy(key.clustering, messages.clustering.data, ID_BYTES);
        struct key_bytes bytes = row_key_encode(&key);
        writer_sized(&writer, key_slice(&bytes));
        ++*out_count;
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static bool content_differs(const struct message_reader *messages, struct slice stored)
{
    struct cell cell;
    if (is_settled(messages)) {
        return false;
    }
    if (message_is_left(stored)) {
        return !message_left_had(stored, messages->content.value);
    }
    return row_find(stored, COLUMN_MESSAGE_CONTENT, &cell) &&
           !slice_equal(cell.value, messages->content.value);
}

/* What is stored, in the fragment's order, against the fragment's. */
static bool stored_differs(struct look *look, struct slice packed)
{
    struct packed_reader stored;
    struct packed_row row;
    struct message_reader messages = messages_left(look);
    packed_reader_init(&stored, packed);
    while (packed_reader_next(&stored, &row)) {
        do {
            if (!message_next(&messages)) {
                return false;
            }
            look->compared++;
        } while (!slice_equal(messages.clustering, row.clustering));
        if (content_differs(&messages, row.row)) {
            return true;
        }
    }
    return false;
}

static void rows_ask(struct core *core, struct op *op);

static void rows_read(struct core *core, struct op *op, const struct event *event)
{
    struct look *look = op->request;
    if (event->read_done.error != COLUMBA_OK) {
        look_finish(core, op, event->read_done.error);
        return;
    }
    look->messages.was_stored = look->messages.was_stored || event->read_done.row_count > 0;
    bool differs = stored_differs(look, event->read_done.packed) ||
                   look_judge(core, &look->write, &look->messages) == LOOK_CONFLICT;
    if (!differs && event->read_done.more) {
        COLUMBA_ASSERT(event->read_done.row_count > 0); /* each page gets further */
        rows_ask(core, op);
        return;
    }
    look_finish(core, op, differs ? ERR_ID_CONFLICT : COLUMBA_OK);
}

static void rows_ask(struct core *core, struct op *op)
{
    const struct look *look = op->request;
    uint32_t count = 0;
    struct read_query query = {.space = SPACE_ROWS,
                               .keys = keys_make(core, look, &count),
                               .limit_rows = WRITE_MAX_ROWS,
                               .limit_bytes = PAGE_MAX_BYTES};
    core->counters.looks += look->compared == 0 ? count : 0;
    op->read_done = rows_read;
    if (query.keys.size == 0 || !effects_read(&core->effects, op_reference(op), &query)) {
        look_finish(core, op, ERR_NO_MEMORY);
    }
}

static void range_probed(struct core *core, struct op *op, const struct event *event)
{
    const struct look *look = op->request;
    if (event->read_done.error == COLUMBA_OK && event->read_done.row_count == 0) {
        core->counters.looks += look->messages.count;
        rows_read(core, op, event);
    } else {
        rows_ask(core, op);
    }
}

/* Streamed messages mostly come where the store has none at all. */
static void range_probe(struct core *core, struct op *op)
{
    struct look *look = op->request;
    struct reader keys = reader_of(keys_make(core, look, &look->messages.count));
    if (look->messages.count < PROBE_MESSAGES_MIN) {
        rows_ask(core, op);
        return;
    }
    struct slice lowest = reader_sized(&keys);
    struct slice highest = lowest;
    while (reader_left(&keys) > 0) {
        const struct slice key = reader_sized(&keys);
        lowest = slice_compare(key, lowest) < 0 ? key : lowest;
        highest = slice_compare(key, highest) > 0 ? key : highest;
    }
    struct key_bytes behind = {.size = (uint8_t)(highest.size + 1)};
    memcpy(behind.bytes, highest.data, highest.size);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = lowest,
                                     .end = key_slice(&behind),
                                     .limit_rows = 1,
                                     .limit_bytes = 1};
    op->read_done = range_probed;
    if (!effects_read(&core->effects, op_reference(op), &query)) {
        look_finish(core, op, ERR_NO_MEMORY);
    }
}

bool look_begin(struct core *core, const struct message_write *write, const struct answer_to *to,
                op_next *next)
{
    COLUMBA_ASSERT(write->partition_kind == PARTITION_CONVERSATION); /* only there are messages */
    COLUMBA_ASSERT(next != NULL);
    struct op *op = op_begin(core);
    struct look *look = op == NULL ? NULL : op_allocate(op, sizeof(*look));
    if (look == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    op->request = look;
    look->write = *write;
    look->to = *to;
    look->next = next;
    if (!op_keep(op, write->packed, &look->write.packed)) {
        op_end(core, op);
        return false;
    }
    if (!latch_take(core, &look->claim, op, &look->write.partition,
                    write->is_repair ? range_probe : rows_ask)) {
        op_end(core, op);
        return false;
    }
    return true;
}

void look_end(struct core *core, struct op *op)
{
    struct look *look = op->request;
    latch_release(core, &look->claim);
    op_end(core, op);
}
