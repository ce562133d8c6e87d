/*
 * CONTACTS_READ: a page of those for whom a user has set something (coordinator/contact.h).
 */
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/request/begin.h"
#include "node/core/request/page.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

static bool contact_row(const struct packed_row *packed, void *out_row)
{
    struct cell name;
    enum contact_rule rule = contact_of_row(packed->row).rule;
    if (rule == CONTACT_UNSET || !row_find(packed->row, COLUMN_CONTACT_NAME, &name)) {
        return false;
    }
    *(struct message_contact_row *)out_row =
        (struct message_contact_row){.name = name.value, .rule = rule};
    return true;
}

static struct id last_of(struct slice packed)
{
    struct id last = {{0}};
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        id_from_slice(row.clustering, &last);
    }
    return last;
}

static void contacts_read(struct core *core, struct op *op)
{
    struct page page;
    if (page_make(core, op, MESSAGE_CONTACTS, sizeof(struct message_contact_row), contact_row,
                  &page)) {
        page.message->contacts = (struct message_contacts){.rows = page.rows,
                                                           .row_count = page.row_count,
                                                           .more = page.more,
                                                           .next = last_of(op->read->packed)};
        page_reply(core, op, &page);
    }
}

void request_contacts_read(struct core *core, const struct event *event)
{
    const struct message_contacts_read *request = &event->request.message->contacts_read;
    struct op *op = request_begin(core, event, request->consistency, 0);
    if (op == NULL) {
        return;
    }
    uint8_t begin[ID_BYTES + 1];
    struct message_read query = {.table = TABLE_CONTACT,
                                 .limit_rows = page_limit(request->limit, PAGE_MAX_ROWS),
                                 .limit_bytes = PAGE_MAX_BYTES};
    page_begin_after(&query, &request->after, begin);
    struct partition partition = partition_user(&core->cluster, &request->user);
    read_start(core, op, &partition, &query, level_for_reading(core, op, &request->user),
               contacts_read);
}
