#include "node/core/coordinator/rows/file_hold.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/wide_store.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"
#include "proto/sharing.h"

struct partition file_row_partition(const struct core *core, uint16_t keyspace,
                                    const struct file_row *row)
{
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    struct id id = sharing_id(ID_WIDE, file_partition_name(row, name));
    id_keyspace_set(&id, keyspace);
    return partition_of(&core->cluster, PARTITION_WIDE, &id);
}

/* Whether the row may be a chunk or the ledger entry of one of the user's files. A partition's id
 * does not name its table, so a row of another one may cost a read too. */
static bool file_find(const struct guarded_write *write, struct slice key, struct file_id *out_file)
{
    const bool is_entry = sharing_needs_name(&write->partition);
    const size_t key_bytes = is_entry ? sizeof(struct file_id) + 1 : ID_BYTES + sizeof(uint32_t);
    if (key.size != key_bytes) {
        return false;
    }
    out_file->owner = write->user;
    id_keyspace_set(&out_file->owner, 0);
    memcpy(out_file->file.bytes, key.data + (is_entry ? ID_BYTES : 0), ID_BYTES);
    return true;
}

/* The newest hold expires last. */
static void newest_hold_read(struct core *core, struct op *op, uint16_t keyspace,
                             const struct file_id *file, op_next *next)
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
    const struct partition partition = file_row_partition(core, keyspace, &first);
    read_start(core, op, &partition, &query, level_for_loading(core, op, &partition.id), next);
}

static void rows_check(struct core *core, struct op *op);

/* The hold's report may have been resolved since. */
static void on_hold_read(struct core *core, struct op *op)
{
    const struct guarded_write *write = op->request;
    if (op->status.error != COLUMBA_OK) {
        write->done(core, op);
    } else if (row_has_live_column(read_first_row(op), clock_message_ms(core))) {
        op->status = (struct message_status){
            .error = ERR_FORBIDDEN,
            .text = slice_of_text("this file cannot be changed, and only a sweep can remove it")};
        write->done(core, op);
    } else {
        rows_check(core, op);
    }
}

static void rows_check(struct core *core, struct op *op)
{
    struct guarded_write *write = op->request;
    struct packed_row row;
    struct file_id file;
    while (!id_is_zero(&write->user) && packed_reader_next(&write->unchecked, &row)) {
        if (file_find(write, row.clustering, &file) &&
            memcmp(&file, &write->checked, sizeof(file)) != 0) {
            write->checked = file;
            newest_hold_read(core, op, id_keyspace(&write->partition), &file, on_hold_read);
            return;
        }
    }
    wide_store(core, op, &write->partition, write->packed, write->reports_loss, write->done);
}

void guarded_write_start(struct core *core, struct op *op)
{
    struct guarded_write *write = op->request;
    COLUMBA_ASSERT(write->packed.size > 0 && write->done != NULL);
    packed_reader_init(&write->unchecked, write->packed);
    rows_check(core, op);
}
