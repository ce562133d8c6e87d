#include "node/core/coordinator/rows/file_hold.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "proto/report.h"
#include "proto/sharing.h"

static struct partition partition_of_row(const struct core *core, uint16_t keyspace,
                                         const struct file_row *row)
{
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    struct id id = sharing_id(ID_WIDE, file_partition_name(row, name));
    id_keyspace_set(&id, keyspace);
    return partition_of(&core->cluster, PARTITION_WIDE, &id);
}

void file_hold_write(struct core *core, struct op *op, uint16_t keyspace,
                     const struct file_id *file, const struct id *report, op_next *next)
{
    COLUMBA_ASSERT(!id_is_zero(report));
    const struct file_row place = file_hold_row(file, report);
    const struct wide_column column = {
        .kind = WIDE_LAST, .expires_ms = REPORT_TTL_MS, .name = slice_of_text("stored")};
    const uint64_t stamp = hlc_next(&core->hlc, core->unix_ms);
    const struct slice row = wide_row_of_column(&column, stamp, &op->arena);
    const struct slice key = slice_of(place.key, place.key_bytes);
    const struct message_write write = {
        .packed = row.size == 0 ? row : wide_row_pack(key, row, &op->arena)};
    if (write.packed.size == 0) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    const struct partition partition = partition_of_row(core, keyspace, &place);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &partition.id), next);
}

/* A partition's id does not name its table, so a row of another one may cost a read too. */
bool file_hold_concerns(const struct message_wide_write *request, const struct id *user,
                        struct file_id *out_file)
{
    const bool is_chunk = request->key.size == ID_BYTES + sizeof(uint32_t);
    const bool is_entry = request->key.size == sizeof(struct file_id) + 1;
    if (id_is_zero(user) || request->removal == WIDE_REMOVES_NOTHING || !(is_chunk || is_entry)) {
        return false;
    }
    out_file->owner = *user;
    id_keyspace_set(&out_file->owner, 0);
    memcpy(out_file->file.bytes, request->key.data + (is_entry ? ID_BYTES : 0), ID_BYTES);
    return true;
}

/* The newest hold expires last. */
void file_hold_read(struct core *core, struct op *op, uint16_t keyspace, const struct file_id *file,
                    op_next *next)
{
    const struct file_row first = file_hold_row(file, &(struct id){{0}});
    uint8_t end[FILE_HOLD_PREFIX_BYTES + 1];
    memcpy(end, first.key, FILE_HOLD_PREFIX_BYTES);
    end[FILE_HOLD_PREFIX_BYTES] = UINT8_MAX;
    const struct message_read query = {.table = TABLE_WIDE,
                                       .flags = READ_BACKWARDS,
                                       .begin = slice_of(first.key, FILE_HOLD_PREFIX_BYTES),
                                       .end = slice_of(end, sizeof(end)),
                                       .limit_rows = 1,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    const struct partition partition = partition_of_row(core, keyspace, &first);
    read_start(core, op, &partition, &query, level_for_loading(core, op, &partition.id), next);
}

bool file_hold_is_found(struct core *core, const struct op *op)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    return packed_reader_next(&reader, &row) &&
           wide_row_is_present(row.row, clock_message_ms(core));
}
