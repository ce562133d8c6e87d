/* BANS_READ: the banned users among one page of a conversation's member rows. */
#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/read/read_page.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/page.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

static void rows_read(struct core *core, struct op *op)
{
    const struct message_bans_read *asked = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    struct message *message = effects_message(&core->effects, MESSAGE_BANS);
    uint8_t *buffer = effects_allocate(&core->effects, op->read->packed.size + 1);
    if (message == NULL || buffer == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct writer names = writer_of(buffer, op->read->packed.size + 1);
    struct packed_reader reader;
    struct packed_row row;
    uint32_t left = page_limit(asked->limit, PAGE_MAX_ROWS);
    message->bans.more = op->read->more;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        const struct slice name = member_row_read(row.row).banned_name;
        if (name.size > 0 && left == 0) {
            message->bans.more = true;
            break;
        }
        if (name.size > 0) {
            writer_sized(&names, name);
            left--;
        }
        (void)id_from_slice(row.clustering, &message->bans.next);
    }
    COLUMBA_ASSERT(!names.failed);
    message->bans.names = writer_done(&names);
    op_reply(core, op, message);
    op_end(core, op);
}

static void reader_admitted(struct core *core, struct op *op)
{
    const struct message_bans_read *asked = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (!id_is_zero(&asked->reader) && op->admission->role <= MEMBER_PLAIN) {
        op_refuse(core, op, ERR_NOT_ALLOWED, "only admins and owners may list bans");
        return;
    }
    uint8_t begin[ID_BYTES + 1];
    struct message_read query = {
        .table = TABLE_MEMBER, .limit_rows = PAGE_MAX_ROWS, .limit_bytes = PAGE_MAX_BYTES};
    page_begin_after(&query, &asked->after, begin);
    const struct partition partition = partition_conversation(&core->cluster, &asked->conversation);
    read_page_start(core, op, &partition, &query, level_for_reading(core, op, &partition.id),
                    rows_read);
}

void request_bans_read(struct core *core, const struct event *event)
{
    const struct message_bans_read *request = &event->request.message->bans_read;
    struct op *op = request_begin(core, event, request->consistency, sizeof(*request));
    if (op == NULL) {
        return;
    }
    struct message_bans_read *asked = op->request;
    *asked = *request;
    asked->reader = request_reader(event, &request->reader);
    admission_begin(core, op, &asked->conversation, &asked->reader,
                    id_is_zero(&asked->reader) ? ADMIT_MEMBER : ADMIT_PRESENT, reader_admitted);
}
