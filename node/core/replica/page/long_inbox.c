#include "node/core/replica/page/long_inbox.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/replica/page/cached_read.h"
#include "node/core/state.h"

static void read_end(struct core *core, struct op *op, enum columba_error error)
{
    struct long_inbox *read = op->request;
    if (read->index != NULL) {
        inbox_index_close(read->index);
    }
    op->request = read->request;
    op->status = (struct message_status){.error = error};
    latch_release(core, &read->claim);
    read->done(core, op);
}

/* Adds what was read to the page. False: the read has ended with an error. */
static bool rows_add(struct core *core, struct op *op, const struct event *event)
{
    const struct long_inbox *read = op->request;
    enum columba_error error = event->read_done.error;
    if (error == COLUMBA_OK) {
        error = activity_page_add(read->page, event->read_done.packed);
    }
    if (error != COLUMBA_OK) {
        read_end(core, op, error);
    }
    return error == COLUMBA_OK;
}

/* ---- all rows ---- */

static void scan_next(struct core *core, struct op *op);

/* Returns the clustering of the last row. */
static struct slice scan_index(const struct long_inbox *read, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    struct slice last = {0};
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        last = row.clustering;
        if (read->index != NULL) {
            inbox_index_put(read->index, &row, read->durable);
        }
    }
    return last;
}

static void scan_done(struct core *core, struct op *op, const struct event *event)
{
    struct long_inbox *read = op->request;
    if (!rows_add(core, op, event)) {
        return;
    }
    const bool is_whole = read->scan_from.clustering_size == 0 && !event->read_done.more;
    if (is_whole && event->read_done.row_count < core->inbox_indexes->min_rows) {
        read_end(core, op, COLUMBA_OK);
        return;
    }
    const struct slice last = scan_index(read, event->read_done.packed);
    if (!event->read_done.more) {
        if (read->index != NULL) {
            inbox_index_scanned(read->index, read->durable);
        }
        read_end(core, op, COLUMBA_OK);
    } else if (last.size == ID_BYTES) {
        memcpy(read->scan_from.clustering, last.data, ID_BYTES);
        read->scan_from.clustering[ID_BYTES] = 0;
        read->scan_from.clustering_size = ID_BYTES + 1;
        scan_next(core, op);
    } else {
        read_end(core, op, ERR_CORRUPT);
    }
}

static void scan_next(struct core *core, struct op *op)
{
    const struct long_inbox *read = op->request;
    struct row_key behind = read->inbox;
    behind.table++;
    const struct key_bytes begin = row_key_encode(&read->scan_from);
    const struct key_bytes end = row_key_encode(&behind);
    const struct read_query scan = {.space = SPACE_ROWS,
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .is_bulk = read->scan_from.clustering_size > 0,
                                    .limit_rows = PAGE_MAX_ROWS,
                                    .limit_bytes = PAGE_MAX_BYTES};
    op->read_done = scan_done;
    if (!cached_read(core, op, &scan)) {
        read_end(core, op, ERR_NO_MEMORY);
    }
}

static void scan_begin(struct core *core, struct op *op)
{
    struct long_inbox *read = op->request;
    COLUMBA_ASSERT(read->page->row_count == 0);
    read->page->more = false;
    read->scan_from = read->inbox;
    read->durable = core->batch.durable;
    scan_next(core, op);
}

/* ---- the candidates ---- */

static void candidates_next(struct core *core, struct op *op);

static uint32_t candidates_step_end(const struct long_inbox *read)
{
    return MIN(read->candidates.count, read->next + PAGE_MAX_ROWS);
}

/* Rows come in the order of their keys in the query, without those that the store lacks. */
static void candidates_index(struct long_inbox *read, struct slice packed, bool is_cut)
{
    const uint32_t end = candidates_step_end(read);
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    bool has_row = packed_reader_next(&reader, &row);
    for (; read->next < end && (has_row || !is_cut); read->next++) {
        const struct packed_row missing = {
            .table = TABLE_INBOX,
            .clustering = slice_of(read->candidates.conversations[read->next].bytes, ID_BYTES)};
        if (has_row && slice_equal(row.clustering, missing.clustering)) {
            inbox_index_put(read->index, &row, read->durable);
            has_row = packed_reader_next(&reader, &row);
        } else {
            inbox_index_put(read->index, &missing, read->durable);
        }
    }
    COLUMBA_ASSERT(!has_row);
}

static void candidates_done(struct core *core, struct op *op, const struct event *event)
{
    struct long_inbox *read = op->request;
    if (!rows_add(core, op, event)) {
        return;
    }
    const uint32_t first = read->next;
    candidates_index(read, event->read_done.packed, event->read_done.more);
    COLUMBA_ASSERT(read->next > first);
    candidates_next(core, op);
}

static void candidates_end(struct core *core, struct op *op)
{
    const struct long_inbox *read = op->request;
    if (read->candidates.has_horizon) {
        activity_page_cut(read->page, &read->candidates.horizon);
    }
    /* An empty page has to be the last one. */
    if (read->page->row_count == 0 && read->page->more) {
        scan_begin(core, op);
    } else {
        read_end(core, op, COLUMBA_OK);
    }
}

static void candidates_next(struct core *core, struct op *op)
{
    struct long_inbox *read = op->request;
    const uint32_t count = candidates_step_end(read) - read->next;
    if (count == 0) {
        candidates_end(core, op);
        return;
    }
    const size_t room = count * (size_t)(1 + KEY_PREFIX_BYTES + ID_BYTES);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (buffer == NULL) {
        read_end(core, op, ERR_NO_MEMORY);
        return;
    }
    struct writer keys = writer_of(buffer, room);
    struct row_key key = read->inbox;
    key.clustering_size = ID_BYTES;
    for (uint32_t i = 0; i < count; i++) {
        memcpy(key.clustering, read->candidates.conversations[read->next + i].bytes, ID_BYTES);
        const struct key_bytes bytes = row_key_encode(&key);
        writer_sized(&keys, key_slice(&bytes));
    }
    COLUMBA_ASSERT(!keys.failed);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .keys = writer_done(&keys),
                                     .limit_rows = count,
                                     .limit_bytes = PAGE_MAX_BYTES};
    read->durable = core->batch.durable;
    op->read_done = candidates_done;
    if (!effects_read(&core->effects, op_reference(op), &query)) {
        read_end(core, op, ERR_NO_MEMORY);
    }
}

static void latch_taken(struct core *core, struct op *op)
{
    struct long_inbox *read = op->request;
    const struct id *user = &read->inbox.partition;
    const uint64_t written = last_writes_get(&core->last_writes, user, TABLE_INBOX, TABLE_INBOX);
    read->index = inbox_index_open(core->inbox_indexes, user, written);
    if (read->index != NULL && inbox_index_select(read->index, read->page, &read->candidates)) {
        candidates_next(core, op);
    } else {
        scan_begin(core, op);
    }
}

void long_inbox_read(struct core *core, struct op *op, struct long_inbox *read)
{
    COLUMBA_ASSERT(read->inbox.table == TABLE_INBOX && read->inbox.clustering_size == 0);
    /* Not the partition's own latch, because writes must not wait for a scan. */
    struct id latch = read->inbox.partition;
    latch.bytes[ID_BYTES - 1] ^= UINT8_MAX;
    read->request = op->request;
    op->request = read;
    if (!latch_take(core, &read->claim, op, &latch, latch_taken)) {
        op->request = read->request;
        op->status = (struct message_status){.error = ERR_OVERLOADED};
        read->done(core, op);
    }
}
