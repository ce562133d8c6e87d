#include "node/core/coordinator/messages/pins.h"

#include "base/assert.h"
#include "base/limits.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

#define KEY_BYTES (1u + ID_BYTES)

static void pins_end(struct core *core, struct op *op, enum columba_error error)
{
    if (error != COLUMBA_OK) {
        op->status = (struct message_status){.error = error};
    }
    op->pins->done(core, op);
}

static bool is_pinned(const struct packed_row *pin)
{
    struct cell cell;
    return row_find(pin->row, COLUMN_PIN_PINNED, &cell) && cell.value.size > 0;
}

/* The keys of the messages that are pinned; their rows have the same ones. */
static struct slice keys_make(struct core *core, struct op *op)
{
    uint8_t *keys = effects_allocate(&core->effects, (op->read->row_count + 1) * KEY_BYTES);
    struct writer writer = writer_of(keys, keys == NULL ? 0 : op->read->row_count * KEY_BYTES);
    struct packed_reader reader;
    struct packed_row pin;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &pin)) {
        op->pins->next = clustering_to_id(TABLE_PIN, pin.clustering.data);
        if (is_pinned(&pin)) {
            writer_sized(&writer, pin.clustering);
            op->pins->count++;
        }
    }
    COLUMBA_ASSERT(keys == NULL || !writer.failed);
    return writer_done(&writer);
}

static void pins_read(struct core *core, struct op *op)
{
    struct pins *pins = op->pins;
    if (op->status.error != COLUMBA_OK) {
        pins->done(core, op); /* the read has said how many replicas it needed */
        return;
    }
    pins->more = op->read->more;
    struct message_read query = {.table = TABLE_MESSAGE,
                                 .keys = keys_make(core, op),
                                 .limit_rows = pins->count,
                                 .limit_bytes = PAGE_MAX_BYTES,
                                 .flags = READ_SHOWS_UNDECIDED};
    COLUMBA_ASSERT(pins->count <= op->read->row_count);
    if (pins->count == 0) {
        op->read->packed = slice_of(NULL, 0);
        op->read->row_count = 0;
        op->read->more = false; /* of messages; of pins: pins->more */
        pins_end(core, op, COLUMBA_OK);
        return;
    }
    if (query.keys.size == 0) {
        pins_end(core, op, ERR_NO_MEMORY);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &pins->conversation);
    read_start(core, op, &partition, &query, pins->level, pins->done);
}

void pins_load(struct core *core, struct op *op, const struct id *conversation,
               const struct message_read *query, enum consistency level, op_next *done)
{
    COLUMBA_ASSERT(query->keys.size == 0 && query->passes == 0);
    struct pins *pins = op_allocate(op, sizeof(*pins));
    if (pins == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    *pins = (struct pins){.conversation = *conversation, .level = level, .done = done};
    op->pins = pins;
    struct message_read range = *query;
    range.table = TABLE_PIN;
    range.limit_rows = PAGE_MAX_ROWS;
    range.limit_bytes = PAGE_MAX_BYTES;
    range.flags = 0;
    struct partition partition = partition_conversation(&core->cluster, conversation);
    read_start(core, op, &partition, &range, level, pins_read);
}
