/*
 * HISTORY_IMPORT: messages of the past into a conversation that exists, without a fan-out. What is
 * stored stays: messages that are there are compared, and those that differ are counted in the
 * answer. A message whose sender was erased with their messages is stored as erased.
 *
 *   checked -> conversation exists -> stored ones read and compared -> the others written
 *                      ^--------------- | what is set for the conversation has changed since
 */
#include "base/assert.h"
#include "base/sort.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/attempts.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erasure_mark.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"
#include "proto/change.h"
#include "proto/content.h"

/* A message of the import, in the order of the store. */
struct item {
    struct id message;
    struct id sender;
    struct slice content;
    uint8_t clustering[ID_BYTES];
    uint32_t retention_s; /* that it had where it was exported; 0: none */
    uint64_t stamp;       /* 0: none yet */
    bool is_stored;       /* or named twice */
};

struct import {
    struct id conversation;
    struct item *items;
    uint32_t count;
    uint32_t next; /* from here on they are not compared yet */
    uint32_t differing;
    struct attempts attempts;
    struct erasure_lookup erasures;
};

static enum columba_error import_row_check(const struct core *core,
                                           const struct message_history_row *row)
{
    struct content content;
    enum columba_error error = content_decode_new(row->content, &content);
    if (error != COLUMBA_OK) {
        return error;
    }
    if (row->lifetime_s > CONTENT_LIFETIME_MAX_S) {
        return ERR_INVALID;
    }
    struct id sender = id_of_name(ID_USER, content.sender);
    if (!message_id_is_of_sender(&row->message, &sender)) {
        return ERR_WRONG_SENDER;
    }
    return request_id_is_ahead(core, &row->message) ? ERR_CLOCK_AHEAD : COLUMBA_OK;
}

static enum columba_error import_check(const struct core *core,
                                       const struct message_history_import *request)
{
    size_t size = 0;
    if (request->row_count == 0 || request->row_count > WRITE_MAX_ROWS) {
        return ERR_INVALID;
    }
    for (uint32_t i = 0; i < request->row_count; i++) {
        enum columba_error error = import_row_check(core, &request->rows[i]);
        if (error != COLUMBA_OK) {
            return error;
        }
        size += request->rows[i].content.size;
    }
    return size > WRITE_MAX_BYTES ? ERR_TOO_LARGE : COLUMBA_OK;
}

static void import_answer(struct core *core, struct op *op)
{
    const struct import *import = op->request;
    COLUMBA_ASSERT(import->next <= import->count);
    op->status.differing = op->status.error == COLUMBA_OK ? import->differing : 0;
    op_finish(core, op);
}

static struct slice fragment_erased(struct core *core, const struct item *item)
{
    const struct cell cell = {.column = COLUMN_MESSAGE_DELETED,
                              .value = slice_of_text(ERASED_SENDER)};
    struct id clustering;
    memcpy(clustering.bytes, item->clustering, ID_BYTES);
    return fragment_small(core, TABLE_MESSAGE, &clustering, &cell, 1);
}

/* Webhooks follow the write timestamps, and the items are newest first. */
static void items_stamp(struct core *core, struct import *import, uint64_t membership_version)
{
    for (uint32_t i = import->count; i > 0; i--) {
        struct item *item = &import->items[i - 1];
        if (!item->is_stored && item->stamp == 0) {
            item->stamp = clock_stamp_above(core, membership_version);
        }
    }
}

/* What is not stored yet, as one fragment; empty: no memory. */
static struct slice import_pack(struct core *core, struct import *import,
                                const struct admission *admission)
{
    COLUMBA_ASSERT(admission != NULL && import->count > 0);
    size_t size = 0;
    for (uint32_t i = 0; i < import->count; i++) {
        size += import->items[i].content.size + 128;
    }
    uint8_t *buffer = effects_allocate(&core->effects, size);
    struct writer writer = writer_of(buffer, buffer == NULL ? 0 : size);
    for (uint32_t i = 0; i < import->count; i++) {
        struct item *item = &import->items[i];
        if (!item->is_stored) {
            struct admission own = *admission;
            own.retention_s = lifetime_shorter(admission->retention_s, item->retention_s);
            struct slice packed =
                erasure_lookup_has(&import->erasures, item->sender)
                    ? fragment_erased(core, item)
                    : fragment_message(core, &item->message, item->content, &own, &item->stamp);
            writer.failed = writer.failed || packed.size == 0;
            writer_bytes(&writer, packed);
        }
    }
    return writer_done(&writer);
}

static bool import_is_stored(const struct import *import)
{
    for (uint32_t i = 0; i < import->count; i++) {
        if (!import->items[i].is_stored) {
            return false;
        }
    }
    return true;
}

static void import_admitted(struct core *core, struct op *op);

/* The retention may be another one: it is all written once more, with the stamps that it has where
 * it was taken. */
static void import_written(struct core *core, struct op *op)
{
    struct import *import = op->request;
    if (!attempts_go_on(core, op, &import->attempts)) {
        import_answer(core, op);
        return;
    }
    for (uint32_t i = 0; !import->attempts.keeps_stamp && i < import->count; i++) {
        import->items[i].stamp = 0;
    }
    admission_begin(core, op, &import->conversation, NULL, ADMIT_MEMBER, import_admitted);
}

static void import_write(struct core *core, struct op *op)
{
    struct import *import = op->request;
    if (import_is_stored(import)) {
        import_answer(core, op);
        return;
    }
    items_stamp(core, import, op->admission->membership_version);
    struct message_write write = {.packed = import_pack(core, import, op->admission),
                                  .is_import = true,
                                  .membership_version = op->admission->membership_version};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &import->conversation);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &import->conversation),
                import_written);
}

/* The stored row's message, among those that are still to be compared. */
static struct item *item_at(struct import *import, struct slice clustering)
{
    COLUMBA_ASSERT(import->next <= import->count);
    for (uint32_t i = import->next; i < import->count; i++) {
        if (slice_equal(slice_of(import->items[i].clustering, ID_BYTES), clustering)) {
            import->next = i + 1;
            return &import->items[i];
        }
    }
    return NULL;
}

static void stored_compare(struct import *import, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        struct item *item = item_at(import, row.clustering);
        struct cell cell;
        if (item != NULL && row_find(row.row, COLUMN_MESSAGE_CONTENT, &cell)) {
            item->is_stored = true;
            import->differing += slice_equal(cell.value, item->content) ? 0 : 1;
        } else if (item != NULL &&
                   (row_find(row.row, COLUMN_MESSAGE_DELETED, &cell) || message_is_left(row.row))) {
            item->is_stored = true; /* deleted, or over: it stays so */
        }
    }
}

static void import_compare(struct core *core, struct op *op);

static void import_stored_read(struct core *core, struct op *op)
{
    struct import *import = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    uint32_t before = import->next;
    stored_compare(import, op->read->packed);
    if (op->read->more && import->next > before) {
        import_compare(core, op);
        return;
    }
    import_write(core, op);
}

/* One read for the batch: what is there stays. */
static void import_compare(struct core *core, struct op *op)
{
    const struct import *import = op->request;
    size_t room = (import->count - import->next) * (1 + (size_t)ID_BYTES);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (buffer == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct writer keys = writer_of(buffer, room);
    for (uint32_t i = import->next; i < import->count; i++) {
        writer_sized(&keys, slice_of(import->items[i].clustering, ID_BYTES));
    }
    COLUMBA_ASSERT(!keys.failed);
    struct message_read query = {.table = TABLE_MESSAGE,
                                 .keys = writer_done(&keys),
                                 .limit_rows = PAGE_MAX_ROWS,
                                 .limit_bytes = PAGE_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &import->conversation);
    read_start(core, op, &partition, &query, level_for_loading(core, op, &import->conversation),
               import_stored_read);
}

static void import_admitted(struct core *core, struct op *op)
{
    const struct import *import = op->request;
    const bool has_setting =
        op->status.error == COLUMBA_OK && op->admission->encryption != ENCRYPTION_UNSET;
    for (uint32_t i = 0; has_setting && i < import->count && op->status.error == COLUMBA_OK; i++) {
        if (!admission_check_encryption(core, op,
                                        encryption_of_content(import->items[i].content))) {
            return;
        }
    }
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (import->attempts.again > 0) {
        import_write(core, op);
    } else {
        import_compare(core, op);
    }
}

static void erasures_find(struct core *core, struct op *op)
{
    struct import *import = op->request;
    if (erasure_lookup_run(core, op, &import->erasures, erasures_find)) {
        admission_begin(core, op, &import->conversation, NULL, ADMIT_MEMBER, import_admitted);
    }
}

static struct id sender_of(struct slice bytes)
{
    struct content content;
    const enum columba_error error = content_decode(bytes, &content);
    COLUMBA_ASSERT(error == COLUMBA_OK); /* import_check */
    return id_of_name(ID_USER, content.sender);
}

static int item_compare(const void *a, const void *b)
{
    const struct item *left = a;
    const struct item *right = b;
    int order = memcmp(left->clustering, right->clustering, ID_BYTES);
    return order != 0 ? order : slice_compare(left->content, right->content);
}

/* An id that is named twice is one message; with two bodies the first of them by bytes. */
static void items_sort(struct import *import)
{
    COLUMBA_ASSERT(import->next == 0 && import->differing == 0);
    sort_heap(import->items, import->count, sizeof(*import->items), item_compare);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < import->count; i++) {
        const struct item *item = &import->items[i];
        if (kept > 0 && id_equal(&import->items[kept - 1].message, &item->message)) {
            import->differing +=
                slice_equal(import->items[kept - 1].content, item->content) ? 0 : 1;
            continue;
        }
        import->items[kept++] = *item;
    }
    import->count = kept;
}

/* They wait for reads, so the contents move into the operation's arena. */
static bool items_keep(struct op *op, const struct message_history_import *request)
{
    struct import *import = op->request;
    COLUMBA_ASSERT(request->row_count > 0 &&
                   request->row_count <= WRITE_MAX_ROWS); /* import_check */
    import->items = arena_allocate_array(&op->arena, request->row_count, sizeof(*import->items));
    if (import->items == NULL ||
        !erasure_lookup_init(op, &import->erasures, id_keyspace(&import->conversation),
                             request->row_count)) {
        return false;
    }
    import->count = request->row_count;
    for (uint32_t i = 0; i < request->row_count; i++) {
        struct item *item = &import->items[i];
        *item = (struct item){.message = request->rows[i].message,
                              .sender = sender_of(request->rows[i].content),
                              .retention_s = request->rows[i].lifetime_s};
        erasure_lookup_add(&import->erasures, item->sender, ERASE_USER_AND_MESSAGES);
        clustering_of_id(TABLE_MESSAGE, &item->message, item->clustering);
        if (!op_keep(op, request->rows[i].content, &item->content)) {
            return false;
        }
    }
    items_sort(import);
    return true;
}

void request_history_import(struct core *core, const struct event *event)
{
    const struct message_history_import *request = &event->request.message->history_import;
    enum columba_error error = import_check(core, request);
    if (error != COLUMBA_OK) {
        request_reject(core, event, error, NULL);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct import));
    if (op == NULL) {
        return;
    }
    struct import *import = op->request;
    import->conversation = request->conversation;
    if (!items_keep(op, request)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    erasures_find(core, op);
}
