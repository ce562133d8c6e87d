#include "node/core/coordinator/members/direct_blocks.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/act_rows.h"
#include "node/core/coordinator/members/act_rules.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"
#include "proto/pair.h"

/* A row of one cell of one byte, with its key. */
constexpr size_t MARK_BYTES = 64;

/* Every block is copied into a pair's first conversation, whether that exists or not. */
static bool is_named_direct(const struct core *core, const struct op *op)
{
    const struct act *act = op->act;
    const struct members_load *load = op->load;
    const uint32_t kind = load->found ? load->kind : act->conversation_kind;
    const bool may_be_direct =
        kind == KIND_DIRECT || (!load->found && kind == 0 && core->config.fanout_members_max >= 2);
    return act->kind == ACT_ADD && may_be_direct &&
           (!pair_is_named(load->found ? load->name : act->name) ||
            !id_is_zero(&act->creation.predecessor));
}

/* False: the conversation does not have exactly two members after the act. */
static bool users_find(const struct op *op, struct direct_user out_users[2])
{
    const struct act *act = op->act;
    uint32_t count = op->load->count;
    for (uint32_t i = 0; i < count && i < 2; i++) {
        out_users[i].id = op->load->users[i];
    }
    for (uint32_t i = 0; i < act->subject_count && count <= 2; i++) {
        if (act_changes(act, &act->subjects[i])) {
            out_users[count % 2].id = act->subjects[i].user;
            count++;
        }
    }
    return count == 2;
}

/* Leaves op->act->direct NULL if there is nothing to do, or no memory. */
static void blocks_create(const struct core *core, struct op *op)
{
    struct direct_blocks blocks = {};
    op->act->direct = nullptr;
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    if (core->config.ignores_contacts || !is_named_direct(core, op) ||
        !users_find(op, blocks.users)) {
        return;
    }
    op->act->direct = op_allocate(op, sizeof(blocks));
    if (op->act->direct == nullptr) {
        op->status.error = ERR_NO_MEMORY;
    } else {
        *op->act->direct = blocks;
    }
}

static void rule_take(struct op *op, struct direct_user *user)
{
    struct act *act = op->act;
    const bool is_blocked = contact_found_block(op, &user->id);
    const uint64_t stamp = contact_found(op, &user->id).stamp;
    user->needs_copy = act->direct->is_recheck && stamp != user->stamp && stamp != 0 &&
                       (is_blocked || user->is_blocked || op->load->has_blocked);
    user->is_blocked = is_blocked;
    user->stamp = stamp;
    if (act->direct->is_recheck) {
        return;
    }
    struct act_subject *subject = act_subject_find(act, &user->id);
    if (subject != nullptr && act_changes(act, subject)) {
        subject->blocked_stamp = is_blocked ? stamp : 0;
    } else {
        act->blocked_member = user->id;
        act->blocked_member_stamp = is_blocked ? stamp : 0;
    }
}

static void rule_ask(struct core *core, struct op *op);

static void rule_read(struct core *core, struct op *op)
{
    struct direct_blocks *blocks = op->act->direct;
    if (op->status.error == COLUMBA_OK) {
        rule_take(op, &blocks->users[blocks->done]);
        blocks->done++;
        op->status = blocks->status;
    }
    (op->status.error == COLUMBA_OK && blocks->done < 2 ? rule_ask : blocks->next)(core, op);
}

static void rule_ask(struct core *core, struct op *op)
{
    const struct direct_blocks *blocks = op->act->direct;
    COLUMBA_ASSERT(blocks->done < 2);
    const struct id *other = &blocks->users[1 - blocks->done].id;
    contact_read(core, op, other, &blocks->users[blocks->done].id,
                 level_for_loading(core, op, other), rule_read);
}

static void mark_write(struct core *core, struct op *op);

static void mark_written(struct core *core, struct op *op)
{
    struct direct_blocks *blocks = op->act->direct;
    if (op->status.error != COLUMBA_OK) {
        op->status.outcome_unknown = false; /* nothing of the act is written */
        blocks->next(core, op);
        return;
    }
    blocks->done = (blocks->done + 1) % 2;
    (blocks->done == 0 ? rule_ask : mark_write)(core, op);
}

/* An inbox row that is on no list. Its timestamp loses to a message request (invitation.h). */
static void mark_write(struct core *core, struct op *op)
{
    static const uint8_t is_request = 0;
    const struct direct_blocks *blocks = op->act->direct;
    uint8_t cells[MARK_BYTES];
    uint8_t *bytes = op_allocate(op, MARK_BYTES);
    if (bytes == nullptr) {
        op->status.error = ERR_NO_MEMORY;
        blocks->next(core, op);
        return;
    }
    /* A backend asks nobody, so it takes away the request that a stranger's failed act has left. */
    const uint64_t stamp = op->act->by.size == 0 && !op->load->found ? 2 : 1;
    struct row_writer row;
    row_writer_init(&row, cells, sizeof(cells));
    row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_REQUEST,
                                         .timestamp = stamp,
                                         .value = slice_of(&is_request, 1)});
    struct writer packed = writer_of(bytes, MARK_BYTES);
    packed_row_write(
        &packed, &(struct packed_row){.table = TABLE_INBOX,
                                      .clustering = slice_of(op->act->conversation.bytes, ID_BYTES),
                                      .row = row_writer_done(&row)});
    COLUMBA_ASSERT(!packed.failed);
    const struct id *user = &blocks->users[blocks->done].id;
    const struct partition partition = partition_user(&core->cluster, user);
    struct message_write write = {.packed = writer_done(&packed)};
    write_start(core, op, &partition, &write, level_for_writing(core, op, user), mark_written);
}

void direct_blocks_read(struct core *core, struct op *op, op_next *next)
{
    blocks_create(core, op);
    if (op->act->direct == nullptr) {
        next(core, op);
        return;
    }
    op->act->direct->next = next;
    mark_write(core, op);
}

static void copy_ended(struct core *core, struct op *copy)
{
    struct op *op = copy->request;
    COLUMBA_ASSERT(op->state == OP_RUNNING); /* it has no deadline meanwhile */
    if (copy->status.error != COLUMBA_OK) {
        op->status = copy->status;
        op->status.outcome_unknown = true;
    }
    op->act->written(core, op);
}

static void copy_written(struct core *core, struct op *copy)
{
    const struct op *op = copy->request;
    (copy->status.error == COLUMBA_OK ? op->act->direct->confirm : op_end)(core, copy);
}

/* An operation of its own writes the rows, and then a version, so that no cache keeps the old ones.
 */
static void copy_begin(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    if (op->status.error != COLUMBA_OK || act->direct == nullptr ||
        !(act->direct->users[0].needs_copy || act->direct->users[1].needs_copy)) {
        op->status.outcome_unknown = op->status.error != COLUMBA_OK;
        act->written(core, op);
        return;
    }
    struct op *copy = op_begin_coordinated(core);
    if (copy == nullptr) {
        op->status = (struct message_status){.error = ERR_OVERLOADED, .outcome_unknown = true};
        act->written(core, op);
        return;
    }
    copy->request = op;
    copy->ending = copy_ended;
    copy->consistency = op->consistency;
    op_trace_inherit(copy, op);
    copy->act = op_allocate(copy, sizeof(*copy->act));
    struct message_write write = {.packed = act_blocks_pack(act, copy)};
    if (copy->act == nullptr || write.packed.size == 0) {
        copy->status.error = ERR_NO_MEMORY;
        op_end(core, copy);
        return;
    }
    *copy->act =
        (struct act){.conversation = act->conversation, .kind = ACT_SET, .only_confirms = true};
    const struct partition partition = partition_conversation(&core->cluster, &act->conversation);
    write_start(core, copy, &partition, &write, level_for_writing(core, op, &act->conversation),
                copy_written);
}

void direct_blocks_update(struct core *core, struct op *op, op_next *confirm)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    if (op->act->direct == nullptr) {
        blocks_create(core, op);
    }
    struct direct_blocks *blocks = op->act->direct;
    if (blocks == nullptr) {
        copy_begin(core, op);
        return;
    }
    blocks->next = copy_begin;
    blocks->confirm = confirm;
    blocks->done = 0;
    blocks->is_recheck = true;
    blocks->status = op->status;
    rule_ask(core, op);
}
