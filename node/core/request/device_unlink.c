/*
 * DEVICE_UNLINK: the device's session ends, on every replica that hears of it, and each later one
 * is refused; users' logs keep nothing for it, nor is it woken. That is for good: nothing tells a
 * device that was away meanwhile from a new one under its name.
 */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

/* Its sessions end, and it is woken no more: no token that it sets later is stamped higher. Empty:
 * no memory. */
static struct slice unlink_pack(struct core *core, const struct id *device)
{
    uint8_t now[8];
    bytes_put_u64_be(now, core->unix_ms);
    const struct cell unlinked = {.column = COLUMN_POSITION_UNLINKED,
                                  .value = slice_of(now, sizeof(now))};
    const struct cell no_token = {.column = COLUMN_DEVICE_PUSH, .timestamp = UINT64_MAX};
    struct slice position = fragment_small(core, TABLE_POSITION, device, &unlinked, 1);
    struct slice push = fragment_small(core, TABLE_DEVICE, device, &no_token, 1);
    size_t size = position.size + push.size;
    uint8_t *bytes = effects_allocate(&core->effects, size);
    if (position.size == 0 || push.size == 0 || bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(bytes, size);
    writer_bytes(&packed, position);
    writer_bytes(&packed, push);
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}

static void unlink_write(struct core *core, struct op *op)
{
    const struct message_device_unlink *request = op->request;
    struct message_write write = {.packed = unlink_pack(core, &request->device)};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition user = partition_user(&core->cluster, &request->user);
    write_start(core, op, &user, &write, cluster_device_level(&core->cluster, &request->user),
                op_finish);
}

/* A device that has never opened a session may still get notifications. */
static void token_read(struct core *core, struct op *op)
{
    struct device_token token;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (device_token_find(read_first_row(op), &token)) {
        unlink_write(core, op);
    } else {
        op_refuse(core, op, ERR_NOT_FOUND, "the user has no such device");
    }
}

static void device_read(struct core *core, struct op *op)
{
    const struct message_device_unlink *request = op->request;
    struct packed_reader reader;
    struct packed_row packed;
    struct device_row row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    if (packed_reader_next(&reader, &packed) && device_row_show(&packed, &row) &&
        device_is_linked(&row)) {
        unlink_write(core, op);
    } else {
        read_user_row(core, op, &request->user, TABLE_DEVICE, &request->device,
                      cluster_device_level(&core->cluster, &request->user), token_read);
    }
}

void request_device_unlink(struct core *core, const struct event *event)
{
    struct op *op = request_begin(core, event, 0, sizeof(struct message_device_unlink));
    if (op == NULL) {
        return;
    }
    struct message_device_unlink *request = op->request;
    *request = event->request.message->device_unlink;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, request->device.bytes, ID_BYTES);
    struct message_read query = {.table = TABLE_POSITION,
                                 .keys = slice_of(key, sizeof(key)),
                                 .limit_rows = 1,
                                 .limit_bytes = PAGE_MAX_BYTES};
    struct partition user = partition_user(&core->cluster, &request->user);
    read_start(core, op, &user, &query, cluster_device_level(&core->cluster, &request->user),
               device_read);
}
