#include "node/core/coordinator/members/heir.h"

#include "base/assert.h"
#include "node/core/coordinator/members/act_rules.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_page.h"
#include "node/core/state.h"

bool heir_is_needed(const struct act *act)
{
    bool takes = act->kind == ACT_REMOVE || (act->kind == ACT_ROLE && act->role != MEMBER_OWNER);
    takes = takes && act->ban != BAN_LIFT;
    for (uint32_t i = 0; takes && i < act->subject_count; i++) {
        const struct member_row *was = &act->subjects[i].was;
        if (was->is_in && was->role == MEMBER_OWNER) {
            return true;
        }
    }
    return false;
}

bool heir_may_be_needed(const struct act_record *record)
{
    return record->kind == ACT_REMOVE ? record->role == MEMBER_OWNER
                                      : record->kind == ACT_ROLE && record->role != MEMBER_OWNER;
}

static bool comes_before(const struct act_subject *a, const struct act_subject *b)
{
    if (id_is_zero(&b->user) || a->was.role != b->was.role) {
        return id_is_zero(&b->user) || a->was.role > b->was.role;
    }
    return a->was.act != b->was.act ? a->was.act < b->was.act : id_compare(&a->user, &b->user) < 0;
}

static void member_weigh(struct act *act, const struct packed_row *row)
{
    struct act_subject member = {.was = member_row_read(row->row)};
    if (!id_from_slice(row->clustering, &member.user)) {
        return;
    }
    COLUMBA_ASSERT(id_compare(&act->rows_after, &member.user) < 0); /* each page gets further */
    act->rows_after = member.user;
    if (!member.was.is_in || act_subject_find(act, &member.user) != NULL) {
        return;
    }
    act->has_owner = act->has_owner || member.was.role == MEMBER_OWNER;
    if (comes_before(&member, &act->heir)) {
        member.was.name = member.was.reads = slice_of(NULL, 0); /* the page goes */
        act->heir = member;
    }
}

static void page_ask(struct core *core, struct op *op);

static void page_read(struct core *core, struct op *op)
{
    struct act *act = op->act;
    struct packed_reader reader;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        act->look_done(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        member_weigh(act, &row);
    }
    if (op->read->more && op->read->row_count > 0 && !act->has_owner) {
        page_ask(core, op);
    } else {
        act->look_done(core, op);
    }
}

static void page_ask(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    uint8_t begin[ID_BYTES + 1] = {0};
    memcpy(begin, act->rows_after.bytes, ID_BYTES);
    struct message_read query = {.table = TABLE_MEMBER,
                                 .begin = slice_of(begin, sizeof begin),
                                 .limit_rows = PAGE_MAX_ROWS,
                                 .limit_bytes = PAGE_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &act->conversation);
    read_page_start(core, op, &partition, &query, level_reads(core, &act->conversation), page_read);
}

void heir_look(struct core *core, struct op *op, op_next *next)
{
    struct act *act = op->act;
    COLUMBA_ASSERT(heir_is_needed(act) || act->takes_owner || act->kind == ACT_ADD);
    act->look_done = next;
    act->has_owner = false;
    act->heir = (struct act_subject){.name = {0}};
    act->rows_after = (struct id){{0}};
    page_ask(core, op);
}
