/*
 *   key, padded to 16 bytes            value of DEVICE.PROFILE, with timestamp 0
 *   [1]                                stage [unix ms u64]
 *   [2]                                [batch u32][is urgent u8][count u32][unix ms u64]
 *   [3][hash of host id]               stage [has found u8][host id 16]
 *   [4][batch u32][hash of erasure]    [subject 16][scope u8]
 *   [5][hash of erasure]               [batch u32][unix ms u64]
 *
 *   stage   [batch u32][is compacting u8][round u32][ring u64][dirty count u8][phase u8]
 */
#include "node/core/task/cleanup/erasure_queue.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"

#define VALUE_MAX_BYTES (ERASE_STAGE_BYTES + 1U + ID_BYTES)
#define QUEUE_ROW_MAX_BYTES (VALUE_MAX_BYTES + 16U)
#define WRITTEN_ROWS_MAX 2U

enum row_kind { KIND_STAGE = 1, KIND_BACKLOG, KIND_REPORT, KIND_ENTRY, KIND_RECEIPT };

struct queue_row {
    struct id key;
    struct writer value;
    uint8_t bytes[VALUE_MAX_BYTES];
};

/* Compaction ranks above every round, because a ring change no longer matters by then. */
void erase_stage_encode(struct writer *writer, const struct erase_stage *stage)
{
    writer_u32(writer, stage->batch);
    writer_u8(writer, stage->phase == PHASE_COMPACT);
    writer_u32(writer, stage->round);
    writer_u64(writer, stage->ring);
    writer_u8(writer, stage->dirty_count);
    writer_u8(writer, stage->phase);
}

struct erase_stage erase_stage_decode(struct reader *reader)
{
    struct erase_stage stage = {.batch = reader_u32(reader)};
    (void)reader_u8(reader);
    stage.round = reader_u32(reader);
    stage.ring = reader_u64(reader);
    stage.dirty_count = reader_u8(reader);
    stage.phase = reader_u8(reader);
    return stage;
}

bool erase_stage_equal(const struct erase_stage *a, const struct erase_stage *b)
{
    if (a->batch != b->batch || a->round != b->round || a->ring != b->ring) {
        return false;
    }
    return a->dirty_count == b->dirty_count && a->phase == b->phase;
}

static struct partition queue_partition(const struct core *core)
{
    const struct id id = id_of_name(ID_USER, slice_of_text("\nerasure queue"));
    return partition_user(&core->cluster, &id);
}

bool erasure_queue_has_quorum(const struct core *core)
{
    const struct partition partition = queue_partition(core);
    const int alive = __builtin_popcount(partition_alive(&core->cluster, &partition));
    return 2 * alive > core->cluster.topology->factor_total;
}

static struct id key_of(enum row_kind kind, struct id rest)
{
    rest.bytes[0] = (uint8_t)kind;
    return rest;
}

static struct id entry_key(uint32_t batch, struct id rest)
{
    bytes_put_u32_be(rest.bytes + 1, batch);
    return key_of(KIND_ENTRY, rest);
}

static struct id hash_of(const struct id *subject, uint8_t scope)
{
    uint8_t bytes[ID_BYTES + 1] = {scope};
    memcpy(bytes + 1, subject->bytes, ID_BYTES);
    return id_of_bytes(slice_of(bytes, sizeof(bytes)));
}

static struct writer *row_begin(struct queue_row *row, struct id key)
{
    row->key = key;
    row->value = writer_of(row->bytes, sizeof(row->bytes));
    return &row->value;
}

static void rows_write(struct core *core, struct op *op, const struct queue_row *rows, size_t count,
                       op_next *next)
{
    uint8_t buffer[WRITTEN_ROWS_MAX * (QUEUE_ROW_MAX_BYTES + 2 * ID_BYTES)];
    struct writer packed = writer_of(buffer, sizeof(buffer));
    for (size_t i = 0; i < count; i++) {
        uint8_t bytes[QUEUE_ROW_MAX_BYTES];
        struct row_writer row;
        row_writer_init(&row, bytes, sizeof(bytes));
        row_writer_cell(&row, &(struct cell){.column = COLUMN_DEVICE_PROFILE,
                                             .value = writer_done(&rows[i].value)});
        COLUMBA_ASSERT(!rows[i].value.failed && !row.writer.failed);
        packed_row_write(&packed,
                         &(struct packed_row){TABLE_DEVICE, slice_of(rows[i].key.bytes, ID_BYTES),
                                              row_writer_done(&row)});
    }
    COLUMBA_ASSERT(!packed.failed);
    const struct message_write write = {.packed = writer_done(&packed), .is_repair = true};
    const struct partition partition = queue_partition(core);
    write_start(core, op, &partition, &write, CONSISTENCY_QUORUM, next);
}

void erasure_stage_write(struct core *core, struct op *op, const struct erase_stage *stage,
                         op_next *next)
{
    struct queue_row row;
    struct writer *value = row_begin(&row, (struct id){{KIND_STAGE}});
    erase_stage_encode(value, stage);
    writer_u64(value, core->unix_ms);
    rows_write(core, op, &row, 1, next);
}

void erasure_report_write(struct core *core, struct op *op, const struct erase_report *report,
                          op_next *next)
{
    struct queue_row row;
    struct writer *value = row_begin(&row, key_of(KIND_REPORT, hash_of(&report->host, 0)));
    erase_stage_encode(value, &report->stage);
    writer_u8(value, report->has_found);
    writer_id(value, &report->host);
    rows_write(core, op, &row, 1, next);
}

void erasure_backlog_write(struct core *core, struct op *op, const struct erase_backlog *backlog,
                           const struct erasure *added, op_next *next)
{
    struct queue_row rows[WRITTEN_ROWS_MAX];
    struct writer *value = row_begin(&rows[0], (struct id){{KIND_BACKLOG}});
    writer_u32(value, backlog->batch);
    writer_u8(value, backlog->is_urgent);
    writer_u32(value, backlog->count);
    writer_u64(value, backlog->since_ms);
    if (added != NULL) {
        const struct id hash = hash_of(&added->subject, added->scope);
        value = row_begin(&rows[1], entry_key(backlog->batch, hash));
        writer_id(value, &added->subject);
        writer_u8(value, added->scope);
    }
    rows_write(core, op, rows, added != NULL ? 2 : 1, next);
}

/* Erasing a user with their messages also completes erasing the user alone. */
void erasure_receipt_write(struct core *core, struct op *op, const struct erasure *erasure,
                           uint32_t batch, op_next *next)
{
    struct queue_row rows[WRITTEN_ROWS_MAX];
    const uint8_t scopes[WRITTEN_ROWS_MAX] = {erasure->scope, ERASE_USER};
    const size_t count = erasure->scope == ERASE_USER_AND_MESSAGES ? 2 : 1;
    for (size_t i = 0; i < count; i++) {
        struct writer *value =
            row_begin(&rows[i], key_of(KIND_RECEIPT, hash_of(&erasure->subject, scopes[i])));
        writer_u32(value, batch);
        writer_u64(value, core->unix_ms);
    }
    rows_write(core, op, rows, count, next);
}

static void rows_read(struct core *core, struct op *op, struct message_read query,
                      enum consistency level, op_next *next)
{
    const struct partition partition = queue_partition(core);
    query.table = TABLE_DEVICE;
    query.limit_rows = PAGE_MAX_ROWS;
    query.limit_bytes = PAGE_MAX_BYTES;
    read_start(core, op, &partition, &query, level, next);
}

void erasure_head_read(struct core *core, struct op *op, const struct erasure *erasure,
                       op_next *next)
{
    uint8_t buffer[3 * (1 + ID_BYTES)];
    struct writer keys = writer_of(buffer, sizeof(buffer));
    writer_sized(&keys, slice_of((uint8_t[ID_BYTES]){KIND_STAGE}, ID_BYTES));
    writer_sized(&keys, slice_of((uint8_t[ID_BYTES]){KIND_BACKLOG}, ID_BYTES));
    if (erasure != NULL) {
        const struct id key = key_of(KIND_RECEIPT, hash_of(&erasure->subject, erasure->scope));
        writer_sized(&keys, slice_of(key.bytes, ID_BYTES));
    }
    COLUMBA_ASSERT(!keys.failed);
    rows_read(core, op, (struct message_read){.keys = writer_done(&keys)}, CONSISTENCY_QUORUM,
              next);
}

static void page_read(struct core *core, struct op *op, struct id after, struct id end,
                      enum consistency level, op_next *next)
{
    uint8_t begin[ID_BYTES + 1] = {0};
    memcpy(begin, after.bytes, ID_BYTES);
    const struct message_read query = {.begin = slice_of(begin, sizeof(begin)),
                                       .end = slice_of(end.bytes, ID_BYTES)};
    rows_read(core, op, query, level, next);
}

void erasure_reports_read(struct core *core, struct op *op, const struct id *after, op_next *next)
{
    page_read(core, op, key_of(KIND_REPORT, *after), (struct id){{KIND_REPORT + 1}},
              CONSISTENCY_QUORUM, next);
}

/* After --accept-data-loss a quorum can miss an entry, whose receipt would still say "complete". */
void erasure_entries_read(struct core *core, struct op *op, uint32_t batch, const struct id *after,
                          op_next *next)
{
    const struct partition partition = queue_partition(core);
    const bool are_all_up =
        partition_alive(&core->cluster, &partition) == partition_all(&partition);
    page_read(core, op, entry_key(batch, *after), entry_key(batch + 1, (struct id){{0}}),
              are_all_up ? CONSISTENCY_ALL : CONSISTENCY_QUORUM, next);
}

static struct reader value_of(struct slice row)
{
    struct cell cell;
    return reader_of(row_find(row, COLUMN_DEVICE_PROFILE, &cell) ? cell.value : slice_of(NULL, 0));
}

static bool head_row_decode(const struct packed_row *row, struct erase_head *head)
{
    struct reader value = value_of(row->row);
    if (row->clustering.data[0] == KIND_STAGE) {
        head->stage = erase_stage_decode(&value);
        head->stage_since_ms = reader_u64(&value);
    } else if (row->clustering.data[0] == KIND_BACKLOG) {
        head->open.batch = reader_u32(&value);
        head->open.is_urgent = reader_u8(&value) != 0;
        head->open.count = reader_u32(&value);
        head->open.since_ms = reader_u64(&value);
    } else {
        head->has_receipt = true;
        head->receipt_batch = reader_u32(&value);
        head->receipt_ms = reader_u64(&value);
    }
    return !value.failed && head->stage.phase <= PHASE_COMPACT;
}

enum columba_error erasure_head_decode(const struct op *op, struct erase_head *out_head)
{
    struct erase_head head = {0};
    struct packed_reader reader;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        return op->status.error;
    }
    if (op->read->more) {
        return ERR_BAD_ANSWER;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        if (!head_row_decode(&row, &head)) {
            return ERR_CORRUPT;
        }
    }
    const uint32_t open = head.stage.batch + (head.stage.phase == PHASE_IDLE ? 0 : 1);
    if (head.open.batch != open) {
        head.open = (struct erase_backlog){.batch = open};
    }
    *out_head = head;
    return COLUMBA_OK;
}

struct erase_report erasure_report_decode(struct slice row)
{
    struct reader value = value_of(row);
    struct erase_report report = {.stage = erase_stage_decode(&value)};
    report.has_found = reader_u8(&value) != 0;
    report.host = reader_id(&value);
    return report;
}

struct erasure erasure_entry_decode(struct slice row)
{
    struct reader value = value_of(row);
    struct erasure erasure = {.subject = reader_id(&value)};
    erasure.scope = reader_u8(&value);
    return erasure;
}
