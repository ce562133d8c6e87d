/*
 * DEVICE_SET: how a device of a user is woken. Names and token are one cell of the device's row;
 * the names come back with a push, so that whoever carries it out need not know ids.
 *
 *   [user's name sized][device's name sized][token sized]
 *
 * A token belongs to the device that registered it last, so that a phone which changes hands stops
 * showing its former user's notifications. A register, named by the token's hash, holds the claim:
 *
 *   [user 16][device 16][timestamp of its cell u64]
 *
 * The former cell is cleared before the claim is replaced, so a failed request leaves no cell
 * without a claim. It is cleared just above its own timestamp: that beats a write which is still in
 * flight, and spares a token that the device has registered since.
 *
 * Both the device's row and the claim can overtake the call (call_order.h).
 */
#include "node/core/request/device_set.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/name.h"
#include "base/utf8.h"
#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

#define VALUE_MAX_BYTES (2u * NAME_MAX_BYTES + PUSH_TOKEN_MAX_BYTES + 16u)
/* The second one succeeds, unless others claim the token at the same moment. */
#define CLAIMS_MAX 4u

struct device_set {
    struct register_wish wish; /* first, for register_ask */
    struct id user;
    struct id device;
    struct cell cell;
    struct call_time call;
    uint32_t claims;
    uint8_t claim[2 * ID_BYTES + sizeof(uint64_t)];
    uint8_t value[VALUE_MAX_BYTES];
};

static struct slice value_make(const struct message_device_set *request, uint8_t *buffer)
{
    struct writer writer = writer_of(buffer, VALUE_MAX_BYTES);
    writer_sized(&writer, request->user);
    writer_sized(&writer, request->device);
    writer_sized(&writer, request->push_token);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static void cell_write(struct core *core, struct op *op, const struct id *user_id,
                       const struct id *device, const struct cell *cell, op_next *done)
{
    struct message_write write = {.packed = fragment_small(core, TABLE_DEVICE, device, cell, 1)};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition user = partition_user(&core->cluster, user_id);
    write_start(core, op, &user, &write, level_for_writing(core, op, user_id), done);
}

static void claim_propose(struct core *core, struct op *op)
{
    struct device_set *set = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    struct writer claim = writer_of(set->claim, sizeof(set->claim));
    writer_id(&claim, &set->user);
    writer_id(&claim, &set->device);
    writer_u64(&claim, set->cell.timestamp);
    COLUMBA_ASSERT(!claim.failed && set->claims < CLAIMS_MAX);
    set->claims++;
    set->wish.change.value = writer_done(&claim);
    set->wish.change.operation = id_of_bytes(set->wish.change.value);
    register_ask(core, op, &set->wish.change.id);
}

static void former_revoke(struct core *core, struct op *op)
{
    struct device_set *set = op->request;
    struct reader claim = reader_of(set->wish.told.value);
    struct id user = reader_id(&claim);
    const struct id device = reader_id(&claim);
    const uint64_t claimed = reader_u64(&claim);
    const struct cell cleared = {.column = COLUMN_DEVICE_PUSH, .timestamp = claimed + 1};
    id_keyspace_set(&user, id_keyspace(&set->user));
    const bool is_own =
        claim.failed || (id_equal(&user, &set->user) && id_equal(&device, &set->device));
    if (!is_own && !call_order_check(core, op, &set->call, claimed)) {
        op_finish(core, op);
        return;
    }
    set->wish.change.revision = set->wish.told.revision;
    const uint64_t least = is_own ? claimed : cleared.timestamp;
    set->cell.timestamp = least > set->cell.timestamp ? least : set->cell.timestamp;
    if (is_own) {
        claim_propose(core, op);
    } else {
        cell_write(core, op, &user, &device, &cleared, claim_propose);
    }
}

static void claim_answered(struct core *core, struct op *op)
{
    const struct device_set *set = op->request;
    const enum columba_error error = op->status.error;
    /* A level below QUORUM promises to work without the quorum that a register needs. */
    const bool goes_without =
        error == ERR_UNAVAILABLE && level_is_weak(level_for_writing(core, op, &set->user));
    if (goes_without || (error == COLUMBA_OK && set->wish.told.was_changed)) {
        cell_write(core, op, &set->user, &set->device, &set->cell, op_finish);
    } else if (error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (set->claims == CLAIMS_MAX) {
        op_refuse(core, op, ERR_OVERLOADED,
                  "other devices are registering this push token; try again");
    } else {
        former_revoke(core, op);
    }
}

static void stored_read(struct core *core, struct op *op)
{
    struct device_set *set = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    /* The token of an unlinked device must lose the merge. */
    struct slice row = read_first_row(op);
    struct cell stored;
    if (row_find(row, COLUMN_DEVICE_PUSH, &stored) && stored.timestamp == UINT64_MAX) {
        row = slice_of(NULL, 0);
    }
    if (!call_order_stamp_cells(core, op, &set->call, row, &set->cell, 1)) {
        op_finish(core, op);
    } else if (set->wish.done == NULL) {
        cell_write(core, op, &set->user, &set->device, &set->cell, op_finish);
    } else {
        claim_propose(core, op);
    }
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
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct device_set));
    if (op == NULL) {
        return;
    }
    struct device_set *set = op->request;
    set->user = id_of_name(ID_USER, request->user);
    set->device = id_of_name(ID_DEVICE, request->device);
    id_keyspace_set(&set->user, event->request.keyspace);
    set->cell =
        (struct cell){.column = COLUMN_DEVICE_PUSH, .value = value_make(request, set->value)};
    set->call = call_time_of(core, event);
    if (request->push_token.size > 0) {
        set->wish.change.id = id_of_name_beside(&set->user, ID_PUSH_TOKEN, request->push_token);
        set->wish.done = claim_answered;
    }
    read_user_row(core, op, &set->user, TABLE_DEVICE, &set->device,
                  level_for_loading(core, op, &set->user), stored_read);
}

void device_token_clear(struct core *core, const struct event *event)
{
    COLUMBA_ASSERT(event->type == EVENT_UNREGISTERED);
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    /* A token that was registered at this very timestamp wins the tie against the empty value. */
    const struct cell cleared = {.column = COLUMN_DEVICE_PUSH,
                                 .timestamp = event->unregistered.registered + 1};
    cell_write(core, op, &event->unregistered.user, &event->unregistered.device, &cleared, op_end);
}
