/* PROFILE_READ: one user's profile. To a blocked user it looks like one that was never set. */
#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/suspension.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

struct profile_read {
    struct id user;
    struct id reader; /* zero: a backend */
    bool is_suspended;
};

static struct slice value_of(struct slice row, uint8_t column)
{
    struct cell cell;
    return row_find(row, column, &cell) ? cell.value : slice_of(NULL, 0);
}

static void profile_reply(struct core *core, struct op *op, struct slice row)
{
    const struct profile_read *read = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_PROFILE);
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    const struct slice hides = value_of(row, COLUMN_USER_HIDES_PRESENCE);
    const bool sees_settings = id_is_zero(&read->reader) || id_equal(&read->reader, &read->user);
    COLUMBA_ASSERT(sees_settings || !read->is_suspended);
    message->profile = (struct message_profile){
        .display_name = value_of(row, COLUMN_USER_DISPLAY_NAME),
        .avatar = value_of(row, COLUMN_USER_AVATAR),
        .fields = value_of(row, COLUMN_USER_PROFILE),
        .hides_presence = sees_settings && hides.size > 0 && hides.data[0] != 0,
        .is_suspended = read->is_suspended};
    op_reply(core, op, message);
    op_end(core, op);
}

static void row_read(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        profile_reply(core, op, read_first_row(op));
    }
}

static void row_ask(struct core *core, struct op *op)
{
    const struct profile_read *read = op->request;
    read_user_row(core, op, &read->user, TABLE_USER, NULL, level_for_reading(core, op, &read->user),
                  row_read);
}

static void suspension_read(struct core *core, struct op *op)
{
    struct profile_read *read = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    read->is_suspended = suspension_is_set(read_first_row(op));
    row_ask(core, op);
}

static void contact_known(struct core *core, struct op *op)
{
    const struct profile_read *read = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (contact_found_block(op, &read->reader)) {
        profile_reply(core, op, slice_of(NULL, 0));
    } else {
        row_ask(core, op);
    }
}

void request_profile_read(struct core *core, const struct event *event)
{
    const struct message_profile_read *request = &event->request.message->profile_read;
    const struct id *user = &request->user;
    const struct id *reader = &event->request.user;
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct profile_read));
    if (op == NULL) {
        return;
    }
    *(struct profile_read *)op->request = (struct profile_read){.user = *user, .reader = *reader};
    if (id_is_zero(reader)) {
        read_user_row(core, op, user, TABLE_POSITION, &suspension_device,
                      level_for_reading(core, op, user), suspension_read);
    } else if (id_equal(reader, user)) {
        row_ask(core, op);
    } else {
        /* Not at the reader's level, which could find a replica that missed the block. */
        contact_read(core, op, user, reader, cluster_device_level(&core->cluster, user),
                     contact_known);
    }
}
