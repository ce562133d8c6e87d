#include "node/core/coordinator/records/record_page.h"

#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/coordinator/records/record_row.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "node/store/row/partition_row.h"
#include "proto/report.h"

/* The library unpacks a page to several times its size. A single record may be larger. */
#define RECORD_PAGE_BYTES ((size_t)256 * KIB)
#define IMPORT_TIME_MAX_BYTES 10U /* a varint */

/* A report is about a conversation that its key does not name, so every part has it. */
static bool key_is_in_part(const struct record_page *page, struct slice bytes)
{
    struct slice clustering;
    struct report_key report;
    if (!row_key_clustering(bytes, &clustering)) {
        return false;
    }
    const struct id partition = row_key_partition(bytes);
    if (record_part_of(&partition, page->parts) == page->part) {
        return true;
    }
    return row_key_table(bytes) == TABLE_WIDE && report_key_decode(&partition, clustering, &report);
}

/* The part comes first, because it rejects most keys without decoding them. */
bool record_page_wants(const struct record_page *page, struct slice key)
{
    return (page->parts == 0 || key_is_in_part(page, key)) &&
           record_key_is_wanted(key, page->keyspace, page->types);
}

bool record_page_offer(struct op *op, struct slice key)
{
    return !record_page_wants(op->request, key) || row_fetch_add(op, key) != NULL;
}

/* Reactions in rows of their own are left out once their message has ended. */
static bool row_screen(const struct core *core, struct row_fetch *fetch, struct slice row)
{
    struct fetch_key *key = &fetch->keys[fetch->visited];
    const uint8_t table = row_key_table(key->key);
    if (table == TABLE_MESSAGE) {
        const struct id message = clustering_to_id(TABLE_MESSAGE, key->key.data + KEY_PREFIX_BYTES);
        key->has_ended = crowd_has_ended(&message, row, clock_message_ms(core));
        return !key->is_context;
    }
    return !table_follows_message(table) || !fetch->keys[key->message].has_ended;
}

static bool name_append(struct op *op, struct slice key, struct slice row)
{
    struct record_page *page = op->request;
    struct record *name = &page->names[page->name_count];
    if (!op_keep(op, partition_row_decode(row).name, &name->key)) {
        op->status.error = ERR_NO_MEMORY;
        return false;
    }
    name->owner = row_key_partition(key);
    id_keyspace_set(&name->owner, 0);
    page->bytes += RECORD_HEAD_BYTES + name->key.size;
    page->name_count += name->key.size > 0;
    return true;
}

static bool row_append(struct core *core, struct op *op, struct slice row)
{
    struct record_page *page = op->request;
    const struct fetch_key *key = &page->fetch.keys[page->fetch.visited];
    if (!row_screen(core, &page->fetch, row)) {
        return true;
    }
    if (row_fetch_has_progress(&page->fetch) && page->bytes + row.size > RECORD_PAGE_BYTES) {
        return false;
    }
    if (row.size > 0 && row_key_table(key->key) == TABLE_PARTITION) {
        return name_append(op, key->key, row);
    }
    if (row.size > 0) {
        struct record *record = &page->records[page->count];
        if (!record_from_row(key->key, row, clock_message_ms(core), &op->arena, record)) {
            op->status.error = ERR_NO_MEMORY;
            return false;
        }
        if (record->fields.size == 0) {
            return true;
        }
        record->is_context = key->is_context;
        page->bytes += RECORD_HEAD_BYTES + record->key.size + record->fields.size;
        page->count++;
        if (page->has_imports) {
            writer_varint(&page->imports, key->imported_at_ms);
        }
    }
    return true;
}

static void page_respond(struct core *core, struct op *op)
{
    const struct record_page *page = op->request;
    if (op->status.error != COLUMBA_OK && !row_fetch_has_progress(&page->fetch)) {
        op_finish(core, op);
        return;
    }
    struct message *response = effects_message(&core->effects, MESSAGE_RECORDS);
    uint8_t *buffer = op_allocate(op, page->bytes + 1);
    if (response == NULL || buffer == NULL || !page->position_write(core, op, &response->records)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct writer packed = writer_of(buffer, page->bytes);
    for (uint32_t i = 0; i < page->count; i++) {
        record_encode(&packed, &page->records[i]);
    }
    response->records.packed = writer_done(&packed);
    struct writer names = writer_of(packed.at, (size_t)(packed.end - packed.at));
    for (uint32_t i = 0; i < page->name_count; i++) {
        writer_id(&names, &page->names[i].owner);
        writer_sized(&names, page->names[i].key);
    }
    COLUMBA_ASSERT(!packed.failed && !names.failed);
    response->records.names = writer_done(&names);
    if (page->has_imports) {
        COLUMBA_ASSERT(!page->imports.failed);
        response->records.imports = writer_done(&page->imports);
    }
    op_reply(core, op, response);
    op_end(core, op);
}

static bool imports_allocate(struct op *op)
{
    struct record_page *page = op->request;
    const size_t size = (size_t)page->fetch.count * IMPORT_TIME_MAX_BYTES;
    uint8_t *buffer = op_allocate(op, size);
    if (buffer != NULL) {
        page->imports = writer_of(buffer, size);
    }
    return buffer != NULL;
}

void record_page_send(struct core *core, struct op *op)
{
    struct record_page *page = op->request;
    op_deadline_clear(op);
    op_phase_next(op);
    const size_t name_room = page->fetch.with_names ? page->fetch.count - page->fetch.wanted : 0;
    page->records = op_allocate(op, (page->fetch.count + 1 + name_room) * sizeof(*page->records));
    if (page->records == NULL || (page->has_imports && !imports_allocate(op))) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    page->names = page->records + page->fetch.count + 1;
    page->fetch.due_ms = core->now_ms + RECORD_PAGE_PHASE_MS;
    page->fetch.is_of_records = true;
    page->fetch.visit = row_append;
    page->fetch.done = page_respond;
    row_fetch_run(core, op);
}
