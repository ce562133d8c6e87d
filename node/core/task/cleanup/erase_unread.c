#include "node/core/task/cleanup/erase_unread.h"

#include "base/assert.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erasure.h"

/* Of a packed row, beside the row. */
constexpr size_t ENVELOPE_BYTES = 64;

struct unread_step {
    struct erase_unread *unread;
    struct erase_unread after; /* once the step has succeeded */
    struct id owner;           /* of the row: a member, or the channel */
    op_next *done;
    void *request;
};

static void step_end(struct core *core, struct op *op)
{
    const struct unread_step *step = op->request;
    if (op->status.error == COLUMBA_OK) {
        *step->unread = step->after;
    }
    op->request = step->request;
    step->done(core, op);
}

static void row_received(struct core *core, struct op *op)
{
    const struct unread_step *step = op->request;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader,
                       op->status.error == COLUMBA_OK ? op->read->packed : slice_of(nullptr, 0));
    if (!packed_reader_next(&reader, &row)) {
        step_end(core, op);
        return;
    }
    const size_t size = erasure_mutation_bytes(row.row);
    uint8_t *buffer = effects_allocate(&core->effects, (2 * size) + ENVELOPE_BYTES);
    if (buffer == nullptr) {
        op->status.error = ERR_NO_MEMORY;
        step_end(core, op);
        return;
    }
    row.row = erasure_unread_mutation(&step->after.sender, row.row, buffer);
    if (row.row.size == 0) {
        step_end(core, op);
        return;
    }
    struct writer packed = writer_of(buffer + size, size + ENVELOPE_BYTES);
    packed_row_write(&packed, &row);
    COLUMBA_ASSERT(!packed.failed);
    const struct message_write write = {.packed = writer_done(&packed), .is_repair = true};
    const struct partition owner = partition_user(&core->cluster, &step->owner);
    write_start(core, op, &owner, &write, CONSISTENCY_QUORUM, step_end);
}

static void row_request(struct core *core, struct op *op, enum table table)
{
    const struct unread_step *step = op->request;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, step->after.conversation.bytes, ID_BYTES);
    const struct message_read query = {.table = table,
                                       .keys =
                                           slice_of(key, table == TABLE_INBOX ? sizeof(key) : 0),
                                       .limit_rows = 1,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = READ_FOLD};
    const struct partition owner = partition_user(&core->cluster, &step->owner);
    read_start(core, op, &owner, &query, CONSISTENCY_QUORUM, row_received);
}

static void member_received(struct core *core, struct op *op)
{
    struct unread_step *step = op->request;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader,
                       op->status.error == COLUMBA_OK ? op->read->packed : slice_of(nullptr, 0));
    if (packed_reader_next(&reader, &row) && id_from_slice(row.clustering, &step->owner)) {
        step->after.member = step->owner;
        row_request(core, op, TABLE_INBOX);
    } else {
        step->after.state = UNREAD_DONE;
        step_end(core, op);
    }
}

static void member_request(struct core *core, struct op *op, const struct erase_unread *unread)
{
    uint8_t begin[ID_BYTES + 1] = {};
    memcpy(begin, unread->member.bytes, ID_BYTES);
    const struct message_read query = {.table = TABLE_MEMBER,
                                       .flags = READ_IGNORES_WATERMARKS,
                                       .begin = slice_of(begin, sizeof(begin)),
                                       .limit_rows = 1,
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition =
        partition_conversation(&core->cluster, &unread->conversation);
    read_start(core, op, &partition, &query, CONSISTENCY_QUORUM, member_received);
}

static void conversation_received(struct core *core, struct op *op)
{
    struct unread_step *step = op->request;
    if (op->status.error == COLUMBA_OK && op->load->is_channel) {
        step->after.state = UNREAD_DONE;
        step->owner = step->after.conversation;
        row_request(core, op, TABLE_RECENT);
    } else {
        step->after.state = UNREAD_MEMBERS;
        step_end(core, op);
    }
}

void erase_unread_step(struct core *core, struct op *op, struct erase_unread *unread, op_next *done)
{
    COLUMBA_ASSERT(unread->state != UNREAD_DONE);
    struct unread_step *step = op_allocate(op, sizeof(*step));
    if (step == nullptr) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    *step = (struct unread_step){
        .unread = unread, .after = *unread, .done = done, .request = op->request};
    op->request = step;
    if (unread->state == UNREAD_NEW) {
        members_load_none(core, op, &unread->conversation, CONSISTENCY_QUORUM,
                          conversation_received);
    } else {
        member_request(core, op, unread);
    }
}
