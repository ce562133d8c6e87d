/*
 * USER_SUSPEND: a backend suspends a user, or lifts that.
 *
 * The flag is stored where nodes already look for unlinked devices, so checking it costs no further
 * read: among the user's devices (machine/suspension.h), for sessions and delegated requests, and
 * among the user's keys (proto/device_keys.h), for connections with an identity. Both copies have
 * one timestamp, so of two racing calls the same one wins in each.
 */
#include "base/assert.h"
#include "base/name.h"
#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/suspension.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/device_keys.h"

struct suspend {
    struct id user;
    uint8_t is_suspended;
    struct call_time call;
    uint64_t stamp;
};

static void devices_written(struct core *core, struct op *op)
{
    const struct suspend *suspend = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    COLUMBA_ASSERT(suspend->stamp != 0);
    const uint8_t mark = suspend->is_suspended ? WIDE_IS_SET : WIDE_IS_REMOVED;
    const struct cell cell = {.column = COLUMN_WIDE_LAST,
                              .subkey = slice_of_text("suspended"),
                              .timestamp = suspend->stamp,
                              .value = slice_of(&mark, 1)};
    const struct small_write write = {
        .table = TABLE_WIDE, .clustering = device_keys_suspension(), .cells = &cell, .count = 1};
    const struct id keys = device_keys_partition(&suspend->user);
    const struct partition partition = partition_of(&core->cluster, PARTITION_WIDE, &keys);
    op->may_be_applied = true;
    fragment_write(core, op, &partition, &write, op_finish);
}

static void stored_read(struct core *core, struct op *op)
{
    struct suspend *suspend = op->request;
    struct cell cell = {.column = COLUMN_POSITION_SUSPENDED,
                        .value = slice_of(&suspend->is_suspended, 1)};
    if (op->status.error != COLUMBA_OK ||
        !call_order_stamp_cells(core, op, &suspend->call, read_first_row(op), &cell, 1)) {
        op_finish(core, op);
        return;
    }
    /* A tie would be broken in opposite ways in the two tables. */
    cell.timestamp += (cell.timestamp & 1U) ^ suspend->is_suspended;
    suspend->stamp = cell.timestamp;
    const struct small_write write = {.table = TABLE_POSITION,
                                      .clustering = slice_of(suspension_device.bytes, ID_BYTES),
                                      .cells = &cell,
                                      .count = 1};
    const struct partition partition = partition_user(&core->cluster, &suspend->user);
    fragment_write(core, op, &partition, &write, devices_written);
}

void request_user_suspend(struct core *core, const struct event *event)
{
    const struct message_user_suspend *request = &event->request.message->user_suspend;
    if (name_problem(request->user) != NULL) {
        request_reject(core, event, ERR_INVALID, "the user's name " NAME_RULE);
        return;
    }
    struct id user = id_of_name(ID_USER, request->user);
    id_keyspace_set(&user, event->request.keyspace);
    const enum consistency level = cluster_device_level(&core->cluster, &user);
    struct op *op = request_begin(core, event, level, sizeof(struct suspend));
    if (op != NULL) {
        *(struct suspend *)op->request = (struct suspend){
            .user = user, .is_suspended = request->is_suspended, .call = call_time_of(core, event)};
        read_user_row(core, op, &user, TABLE_POSITION, &suspension_device, level, stored_read);
    }
}
