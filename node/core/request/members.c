/*
 * MEMBERS_READ: a page of a conversation's members, with what they have read. Where a user reads,
 * it has to be one of them.
 */
#include "base/assert.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/read/read_page.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/page.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

static bool member_row(const struct packed_row *packed, void *out_row)
{
    struct row_reader reader;
    struct cell cell;
    struct member_row member = member_row_read(packed->row);
    struct message_member_row row = {
        .name = member.name, .role = member.role, .joined_at_ms = member.joined_at_ms};
    if (packed->clustering.size != ID_BYTES || !member.is_in ||
        !row_reader_init(&reader, packed->row)) {
        return false;
    }
    id_from_slice(packed->clustering, &row.user);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_MEMBER_DELIVERED_UP_TO) {
            id_from_slice(cell.value, &row.delivered_up_to);
        } else if (cell.column == COLUMN_MEMBER_READ_UP_TO) {
            id_from_slice(cell.value, &row.read_up_to);
        }
    }
    /* What was read was delivered. */
    if (id_compare(&row.delivered_up_to, &row.read_up_to) < 0) {
        row.delivered_up_to = row.read_up_to;
    }
    *(struct message_member_row *)out_row = row;
    return true;
}

static void rows_ask(struct core *core, struct op *op, uint32_t limit_rows);

/* Those who have left keep their rows, and a client goes on behind the last member that it was
 * shown: so a page that is not the last one has one. */
static void rows_pass(struct core *core, struct op *op)
{
    struct message_members_read *asked = op->request;
    struct packed_reader reader;
    struct packed_row row;
    COLUMBA_ASSERT(op->read->row_count > 0); /* peer_rows_check: each page gets further */
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        id_from_slice(row.clustering, &asked->after);
    }
    rows_ask(core, op, PAGE_MAX_ROWS);
}

static void others_receipts_hide(const struct page *page, const struct id *reader)
{
    struct message_member_row *rows = page->rows;
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (!id_equal(&rows[i].user, reader)) {
            rows[i].delivered_up_to = (struct id){{0}};
            rows[i].read_up_to = (struct id){{0}};
        }
    }
}

static void members_read(struct core *core, struct op *op)
{
    const struct message_members_read *asked = op->request;
    struct page page;
    if (!page_make(core, op, MESSAGE_MEMBERS, sizeof(struct message_member_row), member_row,
                   &page)) {
        return;
    }
    if (page.row_count == 0 && page.more) {
        rows_pass(core, op);
        return;
    }
    if (!id_is_zero(&asked->reader) && op->admission->is_blocked) {
        others_receipts_hide(&page, &asked->reader);
    }
    const bool is_cut = page.row_count > asked->limit;
    page.message->members =
        (struct message_members){.rows = page.rows,
                                 .row_count = is_cut ? asked->limit : page.row_count,
                                 .more = page.more || is_cut};
    page_reply(core, op, &page);
}

static void rows_ask(struct core *core, struct op *op, uint32_t limit_rows)
{
    const struct message_members_read *asked = op->request;
    uint8_t begin[ID_BYTES + 1];
    struct message_read query = {
        .table = TABLE_MEMBER, .limit_rows = limit_rows, .limit_bytes = PAGE_MAX_BYTES};
    page_begin_after(&query, &asked->after, begin);
    struct partition partition = partition_conversation(&core->cluster, &asked->conversation);
    read_page_start(core, op, &partition, &query, level_for_reading(core, op, &asked->conversation),
                    members_read);
}

static void page_start(struct core *core, struct op *op)
{
    struct message_members_read *asked = op->request;
    asked->limit = page_limit(asked->limit, PAGE_MAX_ROWS);
    rows_ask(core, op, asked->limit);
}

static void reader_admitted(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        page_start(core, op);
    }
}

void request_members_read(struct core *core, const struct event *event)
{
    const struct message_members_read *request = &event->request.message->members_read;
    struct op *op = request_begin(core, event, request->consistency, sizeof(*request));
    if (op == NULL) {
        return;
    }
    struct message_members_read *asked = op->request;
    *asked = *request;
    asked->reader = request_reader(event, &request->reader);
    if (id_is_zero(&asked->reader)) {
        page_start(core, op);
    } else {
        admission_begin(core, op, &request->conversation, &asked->reader, ADMIT_PRESENT,
                        reader_admitted);
    }
}
