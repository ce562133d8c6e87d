/*
 * DEVICE_SET: how a device of a user is woken. Names and token are one cell of the device's row;
 * the names come back with a push, so that whoever carries it out need not know ids.
 *
 *   [user's name sized][device's name sized][token sized]
 */
#include "base/assert.h"
#include "base/cursor.h"
#include "base/name.h"
#include "base/utf8.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

#define VALUE_MAX_BYTES (2u * NAME_MAX_BYTES + PUSH_TOKEN_MAX_BYTES + 16u)

static struct slice value_make(const struct message_device_set *request, uint8_t *buffer)
{
    struct writer writer = writer_of(buffer, VALUE_MAX_BYTES);
    writer_sized(&writer, request->user);
    writer_sized(&writer, request->device);
    writer_sized(&writer, request->push_token);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

void request_device_set(struct core *core, const struct event *event)
{
    const struct message_device_set *request = &event->request.message->device_set;
    if (name_problem(request->user) != NULL || name_problem(request->device) != NULL) {
        request_reject(core, event, ERR_INVALID, "a user and a device need names");
        return;
    }
    if (request->push_token.size > PUSH_TOKEN_MAX_BYTES) {
        request_reject(core, event, ERR_TOO_LARGE, "a push token has at most 1,024 bytes");
        return;
    }
    if (!utf8_is_valid(request->push_token)) {
        request_reject(core, event, ERR_INVALID,
                       "a push token must be text: encode bytes in hexadecimal or base64");
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, 0);
    if (op == NULL) {
        return;
    }
    uint8_t value[VALUE_MAX_BYTES];
    struct id user_id = id_of_name(ID_USER, request->user);
    struct id device = id_of_name(ID_DEVICE, request->device);
    id_keyspace_set(&user_id, event->request.keyspace);
    struct cell cell = {.column = COLUMN_DEVICE_PUSH,
                        .timestamp = hlc_next(&core->hlc, core->unix_ms),
                        .value = value_make(request, value)};
    struct message_write write = {.packed = fragment_small(core, TABLE_DEVICE, &device, &cell, 1)};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition user = partition_user(&core->cluster, &user_id);
    write_start(core, op, &user, &write, level_for_writing(core, op, &user_id), op_finish);
}
