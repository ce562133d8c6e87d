#include "node/core/coordinator/rows/file_check.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "proto/file_rows.h"
#include "proto/sharing.h"
#include "proto/wide.h"

/* Empty: no memory. */
static struct slice check_pack(struct core *core, struct op *op, const struct file_row *place,
                               uint64_t due_ms)
{
    COLUMBA_ASSERT(due_ms >= core->unix_ms);
    const struct wide_column column = {.kind = WIDE_LAST,
                                       .expires_ms =
                                           due_ms - core->unix_ms + FILE_ROW_TTL_S * UINT64_C(1000),
                                       .name = slice_of_text("deletes"),
                                       .value = slice_of("", 1)};
    const uint64_t stamp = hlc_next(&core->hlc, core->unix_ms);
    const struct slice row = wide_row_of_column(&column, stamp, &op->arena);
    const struct slice key = slice_of(place->key, place->key_bytes);
    return row.size == 0 ? row : wide_row_pack(key, row, &op->arena);
}

/* `expires_ms` 0: the caller's write drops the reference itself. */
static void check_write(struct core *core, const struct id *partition, struct slice url,
                        uint64_t expires_ms)
{
    struct file_address file;
    if (!file_address_read(url, &file)) {
        return;
    }
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    /* By then the caller's write is over, and a read before it as well. */
    const uint64_t written_ms = core->unix_ms + 2 * (uint64_t)core->config.write_timeout_ms;
    const uint64_t due_ms = expires_ms > written_ms ? expires_ms : written_ms;
    const struct file_row place = file_check_row(&file.key, due_ms, &(struct id){{0}});
    const struct message_write write = {.packed = check_pack(core, op, &place, due_ms)};
    if (write.packed.size == 0) {
        op_end(core, op);
        return;
    }
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    struct id id = sharing_id(ID_WIDE, file_partition_name(&place, name));
    id_keyspace_set(&id, id_keyspace(partition));
    const struct partition checks = partition_of(&core->cluster, PARTITION_WIDE, &id);
    /* A full disk rejects a send, which must not use up the reserve with its check either. */
    if (expires_ms == 0) {
        op->reserve = RESERVE_FOR_REMOVAL;
    }
    write_start(core, op, &checks, &write, level_writes(core, &id), op_end);
}

void file_check_schedule(struct core *core, const struct id *partition, struct slice old_url,
                         struct slice new_url)
{
    if (!slice_equal(old_url, new_url)) {
        check_write(core, partition, old_url, 0);
    }
}

void file_check_at_expiry(struct core *core, const struct id *conversation,
                          const struct id *message, uint32_t lifetime_s, struct slice content)
{
    if (lifetime_s > 0) {
        check_write(core, conversation, file_url_of_content(content),
                    message_id_unix_ms(message) + lifetime_s * UINT64_C(1000));
    }
}
