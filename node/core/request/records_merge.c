/*
 * RECORDS_MERGE: merges records into a keyspace with their own write timestamps, as a repair
 * would. So a later change wins, a deletion stays, and a repeat changes nothing.
 *
 *   all validated -> erasures looked up -> stored rows read and compared -> written, by partition
 */
#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/version_row.h"
#include "node/core/coordinator/records/record_row.h"
#include "node/core/coordinator/records/row_fetch.h"
#include "node/core/coordinator/rows/partition_naming.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/coordinator/records/user_bars.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erasure_mark.h"
#include "node/store/row/message_end.h"
#include "node/store/row/truncation.h"
#include "proto/change.h"
#include "node/store/row/purge.h"
#include "proto/encryption.h"
#include "proto/sharing.h"
#include "proto/tables/table_name.h"

/* In flight for one request. */
#define WRITES_MAX 64u
/* A text that raced a change of the encryption setting can be stamped so much later. */
#define RACE_MAX_MS 60000U

struct merge_item {
    struct slice row;        /* empty: nothing to write */
    uint64_t stored_version; /* of a conversation that exists */
    bool changes_members;
    uint8_t encryption;          /* of a conversation */
    uint64_t encryption_from_ms; /* texts before it may be of either kind */
};

struct records_merge {
    struct row_fetch fetch;
    struct merge_item *items; /* beside fetch.keys */
    struct erasure_lookup erasures;
    struct parts parts;
    uint32_t written;
    uint32_t differing;
    struct message_status failure;
};

static void write_done(struct core *core, struct op *part)
{
    struct op *op = part_whole(core, part);
    if (op != NULL) {
        op->may_be_applied |= part->status.error == COLUMBA_OK || part->status.outcome_unknown;
        if (part->status.error != COLUMBA_OK) {
            struct records_merge *merge = op->request;
            merge->failure = part->status;
            merge->failure.text = slice_of(NULL, 0);
        }
    }
    part_end(core, part);
}

static struct message_write mutation_make(struct core *core, const struct records_merge *merge,
                                          uint32_t first, struct writer packed)
{
    struct message_write write = {.is_repair = true, .is_import = true};
    for (uint32_t i = first; i < merge->written; i++) {
        const struct fetch_key *key = &merge->fetch.keys[i];
        struct packed_row row = {.table = row_key_table(key->key), .row = merge->items[i].row};
        if (row.row.size > 0 && row_key_clustering(key->key, &row.clustering)) {
            packed_row_write(&packed, &row);
        }
        if (merge->items[i].changes_members) {
            write.membership_version = merge->items[key->conversation].stored_version;
        }
    }
    if (write.membership_version != 0) {
        version_row_write(&packed, clock_stamp_above(core, write.membership_version));
    }
    COLUMBA_ASSERT(!packed.failed);
    write.packed = writer_done(&packed);
    return write;
}

/* Writes the next run of rows that share a partition. False: no capacity. */
static bool partition_write(struct core *core, struct op *op)
{
    struct records_merge *merge = op->request;
    const struct fetch_key *keys = merge->fetch.keys;
    const uint32_t first = merge->written;
    size_t size = VERSION_ROW_BYTES;
    for (; merge->written < merge->fetch.count &&
           memcmp(keys[merge->written].key.data, keys[first].key.data, KEY_PREFIX_BYTES - 1) == 0;
         merge->written++) {
        size += keys[merge->written].key.size + merge->items[merge->written].row.size;
    }
    struct row_key key;
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL || !row_key_decode(keys[first].key, &key)) {
        return false;
    }
    const struct message_write write = mutation_make(core, merge, first, writer_of(buffer, size));
    const struct partition partition =
        partition_of(&core->cluster, record_partition_kind(key.table), &key.partition);
    struct op *part = part_begin(core, op, &merge->parts, 0, sizeof(struct part));
    if (part != NULL) {
        write_start(core, part, &partition, &write, level_for_writing(core, op, &key.partition),
                    write_done);
    }
    return part != NULL;
}

static void writes_continue(struct core *core, struct op *op)
{
    struct records_merge *merge = op->request;
    if (merge->failure.error != COLUMBA_OK) {
        op->status = merge->failure;
    }
    if (op->status.error != COLUMBA_OK || merge->written == merge->fetch.count) {
        op->status.differing = merge->differing;
        op_finish(core, op);
        return;
    }
    parts_begin(&merge->parts, writes_continue);
    while (merge->parts.left <= WRITES_MAX && merge->written < merge->fetch.count &&
           merge->failure.error == COLUMBA_OK) {
        if (merge->items[merge->written].row.size == 0) {
            merge->written++;
        } else if (!partition_write(core, op)) {
            merge->failure.error = ERR_OVERLOADED;
        }
    }
    parts_wait(core, op, &merge->parts);
}

/* A stored body is never replaced, and an expired one does not return to the disk. */
static bool message_stays(struct records_merge *merge, struct slice stored, struct slice row)
{
    struct cell ours;
    struct cell theirs;
    if (!row_find(row, COLUMN_MESSAGE_CONTENT, &theirs)) {
        return false;
    }
    if (!row_find(stored, COLUMN_MESSAGE_CONTENT, &ours)) {
        return message_is_left(stored) || row_find(stored, COLUMN_MESSAGE_DELETED, &ours);
    }
    const bool differs = !slice_equal(ours.value, theirs.value);
    merge->differing += differs;
    return differs;
}

/* An erased conversation has no kind if it never existed. */
static bool conversation_is_complete(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_CONVERSATION_NAME, &cell) &&
           (cell.value.size == 0 || row_find(row, COLUMN_CONVERSATION_KIND, &cell)) &&
           row_find(row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell) &&
           bytes_get_u64_be(cell.value.data) != 0;
}

static struct row_key key_decode(struct slice bytes)
{
    struct row_key key;
    const bool is_key = row_key_decode(bytes, &key);
    COLUMBA_ASSERT(is_key); /* record_to_row made it */
    return key;
}

/* Leaves of the item what the erasures would have left. A stored row that they would change is a
 * new holder's of the name, and an import must not erase that. */
static enum columba_error item_erase(const struct core *core, struct op *op,
                                     struct merge_item *item, struct slice stored)
{
    const struct records_merge *merge = op->request;
    const struct erasures *erasures = &merge->erasures.found;
    if (erasures->count == 0 || item->row.size == 0) {
        return COLUMBA_OK;
    }
    const struct row_key key = key_decode(merge->fetch.keys[merge->fetch.visited].key);
    if (core->format < LITERAL_NAMES_SINCE && erasure_only_renames(erasures, &key)) {
        return COLUMBA_OK;
    }
    uint8_t *buffer =
        op_allocate(op, erasure_mutation_bytes(stored.size > item->row.size ? stored : item->row));
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    if (stored.size > 0 && erasure_mutation(erasures, &key, stored, 0, buffer).size > 0) {
        item->row.size = 0;
        return COLUMBA_OK;
    }
    const struct slice versions[] = {item->row,
                                     erasure_mutation(erasures, &key, item->row, 0, buffer)};
    return versions[1].size == 0 ? COLUMBA_OK
                                 : row_merge(key.table, versions, 2, &op->arena, &item->row);
}

static void encryption_take(struct merge_item *conversation, struct slice row)
{
    struct cell cell;
    if (row_find(row, COLUMN_CONVERSATION_ENCRYPTION, &cell)) {
        conversation->encryption = cell.value.data[0];
    }
    if (row_find(row, COLUMN_CONVERSATION_ENCRYPTION_CHANGED, &cell)) {
        conversation->encryption_from_ms =
            hlc_unix_ms(bytes_get_u64_be(cell.value.data)) + RACE_MAX_MS;
    }
}

static enum encryption encryption_of_cell(const struct cell *cell)
{
    _Static_assert(COLUMN_MARK_REACTION == COLUMN_MESSAGE_REACTION, "one case serves both tables");
    struct edit edit;
    switch (cell->column) {
    case COLUMN_MESSAGE_CONTENT:
        return encryption_of_content(cell->value);
    case COLUMN_MESSAGE_EDITED:
        return edit_decode(cell->value, &edit) == COLUMBA_OK ? encryption_of_content(edit.content)
                                                             : ENCRYPTION_UNSET;
    case COLUMN_MESSAGE_REACTION:
        return encryption_of_mark(cell->value);
    default:
        return ENCRYPTION_UNSET;
    }
}

/* Of a MESSAGE or MARK row. */
static void encryption_check(struct op *op, const struct merge_item *conversation, struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    if (conversation->encryption == ENCRYPTION_UNSET || !row_reader_init(&reader, row)) {
        return;
    }
    while (row_reader_next(&reader, &cell)) {
        if (hlc_unix_ms(cell.timestamp) >= conversation->encryption_from_ms &&
            encryption_problem(conversation->encryption, encryption_of_cell(&cell)) != NULL) {
            op->status = (struct message_status){
                .error = ERR_NOT_ALLOWED,
                .text = slice_of_text("a record's text does not fit its conversation's encryption "
                                      "setting: leave it out, or import into another keyspace")};
        }
    }
}

static bool stored_compare(struct core *core, struct op *op, struct slice stored)
{
    struct records_merge *merge = op->request;
    struct merge_item *item = &merge->items[merge->fetch.visited];
    const uint8_t table = row_key_table(merge->fetch.keys[merge->fetch.visited].key);
    struct cell cell;
    if (table == TABLE_CONVERSATION &&
        row_find(stored, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell)) {
        item->stored_version = bytes_get_u64_be(cell.value.data);
    }
    if (table == TABLE_CONVERSATION) {
        encryption_take(item, stored);
    }
    op->status.error = item_erase(core, op, item, stored);
    if (op->status.error == COLUMBA_OK && table == TABLE_WIDE) {
        op->status.error = purge_import(stored, &item->row, &op->arena);
    }
    if (op->status.error != COLUMBA_OK) {
        return false;
    }
    if (item->row.size == 0 ||
        (table == TABLE_MESSAGE && message_stays(merge, stored, item->row))) {
        item->row.size = 0;
        return true;
    }
    const struct slice versions[] = {item->row, stored};
    struct slice merged = item->row;
    op->status.error = row_merge(table, versions, stored.size > 0 ? 2 : 1, &op->arena, &merged);
    if (merged.size > ROW_MAX_BYTES) {
        op->status.error = ERR_TOO_LARGE;
    }
    if (table == TABLE_CONVERSATION && !conversation_is_complete(merged)) {
        op->status = (struct message_status){
            .error = ERR_INVALID,
            .text =
                slice_of_text("a new conversation needs its name, kind and membership_version")};
    }
    if (table == TABLE_CONVERSATION) {
        encryption_take(item, merged);
    } else if (table == TABLE_MESSAGE || table == TABLE_MARK) {
        encryption_check(op, &merge->items[merge->fetch.keys[merge->fetch.visited].conversation],
                         item->row);
    }
    item->changes_members = table <= TABLE_MEMBER && !slice_equal(merged, stored);
    return op->status.error == COLUMBA_OK;
}

static void erasures_find(struct core *core, struct op *op)
{
    struct records_merge *merge = op->request;
    if (erasure_lookup_run(core, op, &merge->erasures, erasures_find)) {
        row_fetch_run(core, op);
    }
}

static void candidate_add(void *lookup, struct id subject, enum erasure_scope scope)
{
    erasure_lookup_add(lookup, subject, scope);
}

static enum columba_error record_add(struct core *core, struct op *op, const struct record *record,
                                     uint16_t keyspace, const char **problem)
{
    struct records_merge *merge = op->request;
    struct key_bytes key;
    struct slice row;
    uint8_t *buffer = op_allocate(op, record_row_bytes(record));
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    *problem = record_to_row(record, keyspace, core->unix_ms, buffer, &key, &row);
    if (*problem != NULL) {
        return ERR_INVALID;
    }
    struct small_row moved;
    if (key_row_move(key_slice(&key), row, &moved)) {
        key = moved.key;
        if (!op_keep(op, small_row_slice(&moved), &row)) {
            return ERR_NO_MEMORY;
        }
    }
    const struct fetch_key *added = row_fetch_add(op, key_slice(&key));
    if (added == NULL) {
        return ERR_NO_MEMORY;
    }
    struct merge_item *item = &merge->items[added - merge->fetch.keys];
    if (item->row.size > 0) {
        *problem = "two records have the same key";
        return ERR_INVALID;
    }
    item->row = row;
    const struct row_key decoded = key_decode(key_slice(&key));
    erasure_candidates(&decoded, row, candidate_add, &merge->erasures);
    return COLUMBA_OK;
}

/* The request may have that row too, as a record of its own. */
static enum columba_error companion_add(struct op *op, const struct small_row *companion)
{
    struct records_merge *merge = op->request;
    struct slice versions[2];
    const struct fetch_key *added = row_fetch_add(op, key_slice(&companion->key));
    if (added == NULL || !op_keep(op, small_row_slice(companion), &versions[0])) {
        return ERR_NO_MEMORY;
    }
    struct merge_item *item = &merge->items[added - merge->fetch.keys];
    versions[1] = item->row;
    return row_merge(row_key_table(added->key), versions, item->row.size > 0 ? 2 : 1, &op->arena,
                     &item->row);
}

/* A suspension and an unlink each write a second row, which no record carries into another
 * keyspace. */
static enum columba_error companions_add(struct op *op)
{
    const struct records_merge *merge = op->request;
    enum columba_error error = COLUMBA_OK;
    for (uint32_t i = 0, count = merge->fetch.count; i < count && error == COLUMBA_OK; i++) {
        struct small_row companion;
        if (bar_companion_make(merge->fetch.keys[i].key, merge->items[i].row, &companion)) {
            error = companion_add(op, &companion);
        }
    }
    return error;
}

static enum columba_error name_add(struct core *core, struct op *op, struct slice name,
                                   uint16_t keyspace, const char **problem)
{
    struct records_merge *merge = op->request;
    struct partition_name split;
    if (!partition_name_split(name, &split) || merge->fetch.wanted == merge->fetch.limit) {
        *problem = "a partition's name is invalid, or there are more names than records";
        return ERR_INVALID;
    }
    struct row_key key = {.partition = sharing_id(ID_WIDE, name), .table = TABLE_PARTITION};
    id_keyspace_set(&key.partition, keyspace);
    key.token = token_of_partition(PARTITION_WIDE, &key.partition);
    const struct key_bytes bytes = row_key_encode(&key);
    const struct slice row =
        partition_naming_row(core, name, hlc_next(&core->hlc, core->unix_ms), &op->arena);
    const struct fetch_key *added = row.size == 0 ? NULL : row_fetch_add(op, key_slice(&bytes));
    if (added == NULL) {
        return ERR_NO_MEMORY;
    }
    merge->items[added - merge->fetch.keys].row = row;
    return COLUMBA_OK;
}

/* 0: malformed. */
static uint32_t records_count(struct slice packed)
{
    struct reader reader = reader_of(packed);
    struct record record;
    uint32_t count = 0;
    while (record_next(&reader, &record)) {
        count++;
    }
    return reader.failed ? 0 : count;
}

void request_records_merge(struct core *core, const struct event *event)
{
    const struct message_records_merge *request = &event->request.message->records_merge;
    const uint32_t count = records_count(request->packed);
    if (count == 0 || count > RECORDS_MAX || request->packed.size > WRITE_MAX_BYTES) {
        request_reject(core, event, ERR_INVALID,
                       "a merge takes 1 to 500 records of at most 768 KiB together");
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct records_merge));
    if (op == NULL) {
        return;
    }
    struct records_merge *merge = op->request;
    struct reader names = reader_of(request->names);
    const uint32_t limit = 2 * count; /* a record has a name or a companion, at most */
    merge->items = op_allocate(op, 2 * (size_t)limit * sizeof(*merge->items));
    const bool has_memory =
        merge->items != NULL && row_fetch_init(op, limit) &&
        erasure_lookup_init(op, &merge->erasures, event->request.keyspace,
                            ERASURE_CANDIDATES_MAX(count, request->packed.size));
    enum columba_error error = has_memory ? COLUMBA_OK : ERR_NO_MEMORY;
    const char *problem = NULL;
    struct reader reader = reader_of(request->packed);
    struct record record;
    while (error == COLUMBA_OK && record_next(&reader, &record)) {
        error = record_add(core, op, &record, event->request.keyspace, &problem);
    }
    error = error == COLUMBA_OK ? companions_add(op) : error;
    while (error == COLUMBA_OK && reader_left(&names) > 0) {
        error = name_add(core, op, reader_sized(&names), event->request.keyspace, &problem);
    }
    if (error != COLUMBA_OK) {
        op_refuse(core, op, error, problem);
        return;
    }
    struct id in_keyspace = {{0}};
    id_keyspace_set(&in_keyspace, event->request.keyspace);
    merge->fetch.level = level_for_loading(core, op, &in_keyspace);
    merge->fetch.visit = stored_compare;
    merge->fetch.done = writes_continue;
    erasures_find(core, op);
}
