#include "node/core/coordinator/sync/receipt_screen.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/replica/session/signal.h"
#include "node/core/state.h"

struct pending_receipt {
    struct message_tell tell;
    struct id recipient;
    uint8_t from[];
};

static void rule_read(struct core *core, struct op *op)
{
    const struct pending_receipt *receipt = op->request;
    if (op->status.error == COLUMBA_OK &&
        contact_of_row(read_first_row(op)).rule != CONTACT_BLOCKED) {
        replica_tell(core, &receipt->tell);
        sync_signals_go_on(core);
    }
    op_end(core, op);
}

void receipt_screen(struct core *core, const struct message_tell *tell)
{
    COLUMBA_ASSERT(tell->needs_block_check);
    if (tell->user_count != 1 || tell->from.size == 0 || tell->from.size > NAME_MAX_BYTES) {
        return;
    }
    if (core->sessions.count == 0 || session_of_user(&core->sessions, tell->users, NULL) == NULL) {
        return;
    }
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    struct pending_receipt *receipt = op_allocate(op, sizeof *receipt + tell->from.size);
    if (receipt == NULL) {
        op_end(core, op);
        return;
    }
    *receipt = (struct pending_receipt){.tell = *tell, .recipient = tell->users[0]};
    memcpy(receipt->from, tell->from.data, tell->from.size);
    receipt->tell.from.data = receipt->from;
    receipt->tell.users = &receipt->recipient;
    op->request = receipt;
    const struct id sender = id_of_name_beside(&tell->conversation, ID_USER, tell->from);
    read_user_row(core, op, &sender, TABLE_CONTACT, &receipt->recipient, level_reads(core, &sender),
                  rule_read);
}
