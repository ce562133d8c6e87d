#include "node/core/coordinator/messages/thread_read.h"

#include "base/assert.h"
#include "base/sort.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/clock.h"
#include "node/core/replica/thread_index.h"
#include "node/core/state.h"

#define SIZED_ID_BYTES ((size_t)ID_BYTES + 1)

static void memory_fail(struct core *core, struct op *op)
{
    op->status = (struct message_status){.error = ERR_NO_MEMORY};
    op->thread_read->done(core, op);
}

static void result_give(struct core *core, struct op *op, struct slice packed)
{
    const struct thread_read *read = op->thread_read;
    op->read->packed = packed;
    op->read->row_count = read->count;
    op->read->more = read->more;
    read->done(core, op);
}

static const struct packed_row *row_search(const struct packed_row *rows, uint32_t count,
                                           const struct id *reply)
{
    uint8_t clustering[ID_BYTES];
    clustering_of_id(TABLE_MESSAGE, reply, clustering);
    for (uint32_t low = 0, high = count; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        const int order = memcmp(rows[middle].clustering.data, clustering, ID_BYTES);
        if (order == 0) {
            return &rows[middle];
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

/* An undecided message may be an acknowledged reply, so it keeps its place. */
static bool is_reply_to(struct slice row, const struct id *parent)
{
    const struct id actual = thread_parent_of(row);
    struct cell content;
    return id_equal(&actual, parent) ||
           (row_find(row, COLUMN_MESSAGE_CONTENT, &content) && content.value.size == 0);
}

static void replies_order(struct core *core, struct op *op)
{
    struct thread_read *read = op->thread_read;
    struct packed_row *rows =
        effects_allocate(&core->effects, (op->read->row_count + 1) * sizeof(*rows));
    uint8_t *buffer = effects_allocate(&core->effects, op->read->packed.size + 1);
    if (rows == NULL || buffer == NULL) {
        memory_fail(core, op);
        return;
    }
    struct packed_reader reader;
    uint32_t row_count = 0;
    packed_reader_init(&reader, op->read->packed);
    while (row_count < op->read->row_count && packed_reader_next(&reader, &rows[row_count])) {
        row_count++;
    }
    struct writer packed = writer_of(buffer, op->read->packed.size + 1);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < read->count; i++) {
        const struct packed_row *row = row_search(rows, row_count, &read->entries[i].reply);
        if (row != NULL && is_reply_to(row->row, &read->entries[i].parent)) {
            packed_row_write(&packed, row);
            rows[row - rows].row.size = 0; /* an undecided one may have two entries */
            read->entries[kept] = read->entries[i];
            kept++;
        }
    }
    COLUMBA_ASSERT(!packed.failed);
    read->count = kept;
    result_give(core, op, writer_done(&packed));
}

static void replies_ask(struct core *core, struct op *op);

/* Keys are read in the store's order, so a full page may lack the first entries: ask for fewer. */
static void replies_read(struct core *core, struct op *op)
{
    struct thread_read *read = op->thread_read;
    if (op->status.error != COLUMBA_OK) {
        read->done(core, op);
    } else if (op->read->more && op->read->row_count < read->count && read->count > 1) {
        const uint32_t fitted = op->read->row_count;
        read->count = fitted > 0 && fitted < read->count / 2 ? fitted : read->count / 2;
        read->limit = read->count;
        read->last = read->entries[read->count - 1];
        read->more = true;
        replies_ask(core, op);
    } else {
        replies_order(core, op);
    }
}

static int key_compare(const void *a, const void *b)
{
    return memcmp(a, b, SIZED_ID_BYTES);
}

static void replies_ask(struct core *core, struct op *op)
{
    const struct thread_read *read = op->thread_read;
    uint8_t keys[PAGE_MAX_ROWS][SIZED_ID_BYTES];
    COLUMBA_ASSERT(read->count > 0 && read->count <= PAGE_MAX_ROWS);
    for (uint32_t i = 0; i < read->count; i++) {
        keys[i][0] = ID_BYTES;
        clustering_of_id(TABLE_MESSAGE, &read->entries[i].reply, &keys[i][1]);
    }
    sort_heap(keys, read->count, SIZED_ID_BYTES, key_compare);
    uint32_t unique = 1;
    for (uint32_t i = 1; i < read->count; i++) {
        if (key_compare(keys[i], keys[unique - 1]) != 0) {
            memmove(keys[unique], keys[i], SIZED_ID_BYTES);
            unique++;
        }
    }
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .keys = slice_of(keys, unique * SIZED_ID_BYTES),
                                       .limit_rows = unique,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = READ_SHOWS_UNDECIDED};
    const struct partition partition = partition_conversation(&core->cluster, &read->conversation);
    read_start(core, op, &partition, &query, read->level, replies_read);
}

static void index_read(struct core *core, struct op *op)
{
    struct thread_read *read = op->thread_read;
    struct packed_reader reader;
    struct packed_row row;
    struct cell expires;
    if (op->status.error != COLUMBA_OK) {
        read->done(core, op);
        return;
    }
    read->entries = op_allocate(op, (op->read->row_count + 1) * sizeof(*read->entries));
    if (read->entries == NULL) {
        memory_fail(core, op);
        return;
    }
    read->count = 0;
    read->more = op->read->more;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        COLUMBA_ASSERT(row.clustering.size == sizeof(struct thread_key));
        read->last.parent = clustering_to_id(TABLE_MESSAGE, row.clustering.data);
        read->last.reply = clustering_to_id(TABLE_MESSAGE, row.clustering.data + ID_BYTES);
        if (row_find(row.row, COLUMN_THREAD_EXPIRES, &expires) &&
            bytes_get_u64_be(expires.value.data) > clock_message_ms(core)) {
            read->entries[read->count] = read->last;
            read->count++;
        }
    }
    if (read->count == 0) {
        result_give(core, op, slice_of(NULL, 0));
    } else {
        replies_ask(core, op);
    }
}

void thread_read_start(struct core *core, struct op *op, struct thread_read *read)
{
    COLUMBA_ASSERT(read->limit > 0 && read->limit <= PAGE_MAX_ROWS);
    uint8_t begin[sizeof(struct thread_key) + 1] = {0}; /* the zero makes it exclusive */
    uint8_t end[sizeof(struct thread_key)];
    clustering_of_id(TABLE_MESSAGE, &read->before.parent, begin);
    if (!id_is_zero(&read->before.reply)) {
        clustering_of_id(TABLE_MESSAGE, &read->before.reply, begin + ID_BYTES);
    }
    clustering_of_id(TABLE_MESSAGE, &read->after.parent, end);
    clustering_of_id(TABLE_MESSAGE, &read->after.reply, end + ID_BYTES);
    const struct message_read query = {.table = TABLE_THREAD,
                                       .begin = slice_of(begin, sizeof(begin)),
                                       .end = slice_of(end, sizeof(end)),
                                       .limit_rows = read->limit,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = read->oldest_first ? READ_BACKWARDS : 0};
    const struct partition partition = partition_conversation(&core->cluster, &read->conversation);
    op->thread_read = read;
    read_start(core, op, &partition, &query, read->level, index_read);
}
