/*
 * MEMBERS_READ: a page of a conversation's members, with what they have read. Where a user reads,
 * it has to be one of them.
 */
#include "base/assert.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/blocks.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/coordinator/read/read_page.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/page.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

struct listing {
    struct message_members_read asked; /* first: op->request is also read as this */
    struct message_member_row *rows;
    uint32_t count;
    bool more;
    struct blocks blocks; /* of the members who have receipts, against the reader */
};

static bool member_row(const struct packed_row *packed, void *out_row)
{
    struct row_reader reader;
    struct cell cell;
    struct member_row member = member_row_read(packed->row);
    struct message_member_row row = {.name = member.name,
                                     .role = member.role,
                                     .joined_at_ms = member.joined_at_ms,
                                     .lacks_history = !reading_is_whole(member.reads)};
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

static bool has_others_receipts(const struct message_member_row *row, const struct id *reader)
{
    return !id_is_zero(&row->delivered_up_to) && !id_equal(&row->user, reader);
}

static void receipts_hide(struct message_member_row *row)
{
    row->delivered_up_to = (struct id){{0}};
    row->read_up_to = (struct id){{0}};
}

static void listing_screen(struct core *core, struct op *op)
{
    struct listing *listing = op->request;
    if (!blocks_find(core, op, &listing->blocks, listing_screen)) {
        return;
    }
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const bool *is_blocker = listing->blocks.found;
    for (uint32_t i = 0; i < listing->count; i++) {
        if (has_others_receipts(&listing->rows[i], &listing->asked.reader)) {
            if (*is_blocker) {
                receipts_hide(&listing->rows[i]);
            }
            is_blocker++;
        }
    }
    COLUMBA_ASSERT(is_blocker == listing->blocks.found + listing->blocks.count);
    struct message *message = effects_message(&core->effects, MESSAGE_MEMBERS);
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    message->members = (struct message_members){
        .rows = listing->rows, .row_count = listing->count, .more = listing->more};
    op_reply(core, op, message);
    op_end(core, op);
}

/* The page has to outlive this step. False: no memory. */
static bool listing_keep(struct op *op, const struct message_members *page)
{
    struct listing *listing = op->request;
    struct id *others = op_allocate(op, (page->row_count + 1) * sizeof(*others));
    listing->rows = op_allocate(op, (page->row_count + 1) * sizeof(*listing->rows));
    listing->count = page->row_count;
    listing->more = page->more;
    listing->blocks = (struct blocks){
        .direction = BLOCKS_BY_OTHERS, .user = listing->asked.reader, .others = others};
    bool is_kept = others != NULL && listing->rows != NULL;
    for (uint32_t i = 0; is_kept && i < page->row_count; i++) {
        listing->rows[i] = page->rows[i];
        is_kept = op_keep(op, page->rows[i].name, &listing->rows[i].name);
        if (has_others_receipts(&page->rows[i], &listing->asked.reader)) {
            others[listing->blocks.count] = page->rows[i].user;
            listing->blocks.count++;
        }
    }
    return is_kept;
}

static void others_receipts_hide(const struct page *page, const struct id *reader)
{
    struct message_member_row *rows = page->rows;
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (!id_equal(&rows[i].user, reader)) {
            receipts_hide(&rows[i]);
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
    if (asked->without_receipts || (!id_is_zero(&asked->reader) && op->admission->is_blocked)) {
        others_receipts_hide(&page, &asked->reader);
    }
    const bool is_cut = page.row_count > asked->limit;
    page.message->members =
        (struct message_members){.rows = page.rows,
                                 .row_count = is_cut ? asked->limit : page.row_count,
                                 .more = page.more || is_cut};
    if (id_is_zero(&asked->reader) || op->admission->is_pair) {
        page_reply(core, op, &page);
    } else if (listing_keep(op, &page.message->members)) {
        listing_screen(core, op);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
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
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct listing));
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
