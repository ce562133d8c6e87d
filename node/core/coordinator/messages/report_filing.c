#include "node/core/coordinator/messages/report_filing.h"

#include <xxhash.h>

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/throttle.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"

/* What a packed row has beside its chunk. */
#define ROW_ENVELOPE_BYTES 256U

/* Of an id's 42 free bits. The stamp's counter precedes them, so that a node's reports of one
 * millisecond keep their order. */
#define ID_RANDOM_BITS 26U

/* An entry this young without a report is of an attempt whose write may yet arrive. */
#define ATTEMPT_MAX_MS 60000U

static void index_read(struct core *core, struct op *op);

/* ---- rows ---- */

static struct report_key key_of(const struct report_filing *filing,
                                const struct report_filed *filed)
{
    struct report_key key = filing->index_key;
    key.report = filed->report;
    key.chunk_count = filed->chunk_count;
    return key;
}

/* Empty: no memory. */
static struct slice report_bytes(const struct stored_report *report, struct arena *arena)
{
    uint8_t *bytes = arena_allocate(arena, report_size(report));
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(bytes, report_size(report));
    report_encode(report, &writer);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

/* Sets the entry's chunk_count. Empty: no memory. */
static struct slice chunks_pack(struct core *core, struct op *op, uint64_t stamp)
{
    struct report_filing *filing = op->request;
    struct reader rest = reader_of(report_bytes(&filing->report, &core->effects.arena));
    const size_t size = reader_left(&rest) + (size_t)REPORT_CHUNKS_MAX * ROW_ENVELOPE_BYTES;
    uint8_t *bytes = op_allocate(op, size);
    if (bytes == NULL || reader_left(&rest) == 0) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(bytes, size);
    filing->own.chunk_count = (uint8_t)((reader_left(&rest) - 1) / REPORT_CHUNK_BYTES + 1);
    COLUMBA_ASSERT(filing->own.chunk_count <= REPORT_CHUNKS_MAX);
    for (struct report_key key = key_of(filing, &filing->own); key.chunk < key.chunk_count;
         key.chunk++) {
        const size_t left = reader_left(&rest);
        const struct wide_column column = {
            .kind = WIDE_LAST,
            .expires_ms = REPORT_TTL_MS,
            .name = slice_of_text(REPORT_COLUMN),
            .value = reader_bytes(&rest, left < REPORT_CHUNK_BYTES ? left : REPORT_CHUNK_BYTES)};
        const struct slice row = wide_row_of_column(&column, stamp, &core->effects.arena);
        if (row.size == 0) {
            return row;
        }
        packed_row_write(&packed,
                         &(struct packed_row){TABLE_WIDE, slice_of(&key, sizeof(key)), row});
    }
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}

/* Empty: no memory. */
static struct slice entry_pack(struct op *op, uint64_t stamp)
{
    const struct report_filing *filing = op->request;
    const struct wide_column column = {.kind = WIDE_ELEMENT,
                                       .expires_ms = REPORT_TTL_MS,
                                       .name = slice_of_text(REPORT_INDEX_COLUMN),
                                       .value = slice_of(&filing->own, sizeof(filing->own))};
    const struct slice row = wide_row_of_column(&column, stamp, &op->arena);
    const struct slice key = slice_of(&filing->index_key, sizeof(filing->index_key));
    return row.size == 0 ? row : wide_row_pack(key, row, &op->arena);
}

/* Of the entries after the first. Empty: no memory. */
static struct slice removals_pack(struct core *core, struct op *op)
{
    const struct report_filing *filing = op->request;
    const struct message_wide_write removal = {.key = slice_of_text("any"),
                                               .removal = WIDE_REMOVES_FOR_GOOD};
    const uint64_t stamp = hlc_next(&core->hlc, core->unix_ms);
    const struct slice row = wide_row_make(&removal, stamp, CLUSTER_FORMAT_MIN, &op->arena);
    const size_t size = (size_t)filing->entry_count * REPORT_CHUNKS_MAX * ROW_ENVELOPE_BYTES;
    uint8_t *bytes = op_allocate(op, size);
    if (bytes == NULL || row.size == 0) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(bytes, size);
    for (uint32_t i = 1; i < filing->entry_count; i++) {
        struct report_key key = key_of(filing, &filing->entries[i]);
        for (; key.chunk < key.chunk_count; key.chunk++) {
            packed_row_write(&packed,
                             &(struct packed_row){TABLE_WIDE, slice_of(&key, sizeof(key)), row});
        }
    }
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}

static void rows_write(struct core *core, struct op *op, struct id id, struct slice packed,
                       op_next *next)
{
    if (packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    const struct partition partition = partition_of(&core->cluster, PARTITION_WIDE, &id);
    write_start(core, op, &partition, &(struct message_write){.packed = packed},
                level_for_writing(core, op, &id), next);
}

static void row_read(struct core *core, struct op *op, struct id id, struct report_key key,
                     op_next *next)
{
    uint8_t end[sizeof(key) + 1] = {0};
    memcpy(end, &key, sizeof(key));
    const struct partition partition = partition_of(&core->cluster, PARTITION_WIDE, &id);
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = slice_of(end, sizeof(key)),
                                       .end = slice_of(end, sizeof(end)),
                                       .limit_rows = 1,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    read_start(core, op, &partition, &query, level_reads(core, &id), next);
}

static uint16_t keyspace_of(const struct op *op)
{
    return id_keyspace(&((const struct report_filing *)op->request)->conversation);
}

/* ---- the report exists ---- */

/* After the report, so that a sweep can ignore a hold whose report it does not find. Before the
 * duplicates go, because their holds may be the only ones. */
static void files_hold(struct core *core, struct op *op)
{
    struct report_filing *filing = op->request;
    if (op->status.error != COLUMBA_OK || (filing->file_count == 0 && filing->entry_count <= 1)) {
        op_finish(core, op);
    } else if (filing->file_count > 0) {
        filing->file_count--;
        filing->keeping = (struct file_keeping){.file = &filing->files[filing->file_count],
                                                .report = filing->own.report,
                                                .keyspace = keyspace_of(op),
                                                .done = files_hold};
        file_keeping_begin(core, op);
    } else {
        rows_write(core, op, report_partition(keyspace_of(op)), removals_pack(core, op), op_finish);
    }
}

/* The entries are the open reports. Only those with this request's copy are its duplicates. */
static void oldest_keep(struct core *core, struct op *op)
{
    struct report_filing *filing = op->request;
    uint32_t count = 0;
    for (uint32_t i = 0; i < filing->entry_count; i++) {
        if (id_equal(&filing->entries[i].copy, &filing->own.copy)) {
            filing->entries[count] = filing->entries[i];
            count++;
        }
    }
    filing->entry_count = count;
    filing->own = filing->entries[0];
    files_hold(core, op);
}

/* ---- it does not ---- */

static void on_report_written(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    op->may_be_applied = true;
    index_read(core, op);
}

static void on_entry_written(struct core *core, struct op *op)
{
    const struct report_filing *filing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    rows_write(core, op, report_partition(keyspace_of(op)), filing->packed, on_report_written);
}

static void report_write(struct core *core, struct op *op)
{
    struct report_filing *filing = op->request;
    if (filing->packed.size > 0) {
        files_hold(core, op); /* it was written, and is resolved already or not readable yet */
        return;
    }
    if (id_is_zero(&filing->own.report) &&
        !call_order_check(core, op, &filing->call, filing->filed)) {
        op_finish(core, op);
        return;
    }
    if (!throttle_lets_report(core, op, &filing->reporter)) {
        return;
    }
    const uint64_t stamp = hlc_next(&core->hlc, core->unix_ms);
    if (id_is_zero(&filing->own.report)) {
        const uint64_t random = XXH3_64bits_withSeed(&stamp, sizeof(stamp), core->config.seed);
        const uint64_t free_bits = stamp << ID_RANDOM_BITS | random >> (64 - ID_RANDOM_BITS);
        filing->own.report =
            message_id_make(hlc_unix_ms(stamp), free_bits, &filing->index_key.reporter);
    }
    filing->packed = chunks_pack(core, op, stamp);
    const uint64_t filed = filing->call.stamp > stamp ? filing->call.stamp : stamp;
    const struct slice entry = filing->packed.size > 0 ? entry_pack(op, filed) : filing->packed;
    rows_write(core, op, report_index_partition(keyspace_of(op)), entry, on_entry_written);
}

/* ---- looking for it ---- */

static void entries_check(struct core *core, struct op *op);

static void on_report_read(struct core *core, struct op *op)
{
    struct report_filing *filing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    struct report_filed *entry = &filing->entries[filing->open_count];
    const struct slice row = read_first_row(op);
    if (row_has_live_column(row, clock_message_ms(core))) {
        filing->open_count++;
        entries_check(core, op);
        return;
    }
    const bool is_recent = message_id_unix_ms(&entry->report) + ATTEMPT_MAX_MS > core->unix_ms;
    if (row.size == 0 && is_recent && id_equal(&entry->copy, &filing->own.copy) &&
        id_is_zero(&filing->own.report)) {
        filing->own.report = entry->report; /* both attempts then write the same rows */
    }
    filing->entry_count--;
    memmove(entry, entry + 1, (filing->entry_count - filing->open_count) * sizeof(*entry));
    entries_check(core, op);
}

/* Drops the entries whose report is not open. */
static void entries_check(struct core *core, struct op *op)
{
    const struct report_filing *filing = op->request;
    COLUMBA_ASSERT(filing->open_count <= filing->entry_count);
    if (filing->open_count < filing->entry_count) {
        row_read(core, op, report_partition(keyspace_of(op)),
                 key_of(filing, &filing->entries[filing->open_count]), on_report_read);
    } else {
        (filing->entry_count > 0 ? oldest_keep : report_write)(core, op);
    }
}

/* Once the message is gone, any copy of it will do. */
static void entry_add(struct report_filing *filing, struct slice value)
{
    struct report_filed entry;
    if (value.size != sizeof(entry)) {
        return;
    }
    memcpy(&entry, value.data, sizeof(entry));
    const bool is_alike = id_is_zero(&filing->own.copy) || id_equal(&entry.copy, &filing->own.copy);
    if (!is_alike || entry.chunk_count > REPORT_CHUNKS_MAX) {
        return;
    }
    if (filing->entry_count == FILING_ENTRIES_MAX) {
        filing->entry_count--;
        memmove(filing->entries, filing->entries + 1, filing->entry_count * sizeof(entry));
    }
    filing->entries[filing->entry_count] = entry;
    filing->entry_count++;
}

static void on_index_read(struct core *core, struct op *op)
{
    struct report_filing *filing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const struct slice row = read_first_row(op);
    uint8_t *bytes = effects_allocate(&core->effects, row.size + 1);
    if (bytes == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct writer shown = writer_of(bytes, row.size + 1);
    wide_row_show(row, clock_message_ms(core), slice_of(NULL, 0), &shown);
    struct reader columns = reader_of(writer_done(&shown));
    struct wide_column column;
    filing->entry_count = 0;
    filing->open_count = 0;
    filing->filed = wide_row_newest(row);
    while (wide_column_next(&columns, &column)) {
        entry_add(filing, column.value);
    }
    entries_check(core, op);
}

static void index_read(struct core *core, struct op *op)
{
    const struct report_filing *filing = op->request;
    row_read(core, op, report_index_partition(keyspace_of(op)), filing->index_key, on_index_read);
}

void report_filing_begin(struct core *core, struct op *op)
{
    struct report_filing *filing = op->request;
    COLUMBA_ASSERT(filing->file_count <= FILING_FILES_MAX && filing->packed.size == 0);
    struct stored_report request = filing->report;
    const struct stored_report copy = {.content = request.content, .edited = request.edited};
    request.content = slice_of(NULL, 0);
    request.edited = slice_of(NULL, 0);
    const struct slice request_bytes = report_bytes(&request, &core->effects.arena);
    const struct slice copy_bytes = report_bytes(&copy, &core->effects.arena);
    if (request_bytes.size == 0 || copy_bytes.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    filing->index_key =
        (struct report_key){.report = id_of_bytes(request_bytes),
                            .reporter = id_of_name(ID_USER, request.reporter),
                            .user = id_of_name(ID_USER, request.user),
                            .conversation = id_of_name(ID_CONVERSATION, request.conversation)};
    if (copy.content.size + copy.edited.size > 0) {
        filing->own.copy = id_of_bytes(copy_bytes);
    }
    index_read(core, op);
}
