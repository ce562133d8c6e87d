#include "node/core/coordinator/members/invitation.h"

#include "base/assert.h"
#include "node/core/coordinator/members/act_rules.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/throttle.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/parts.h"
#include "node/core/state.h"
#include "proto/pair.h"

/* Users who are looked up side by side: at most so many, and such a part of all operations. */
#define AT_ONCE_MAX 32u
#define OPERATIONS_SHARE 16u
/* A row of one cell of one byte, with its key. */
#define MARK_BYTES 64u

struct invitations {
    struct parts parts;
    uint32_t next; /* of the subjects */
    const struct act_subject *blocker;
    struct message_status failure;
    op_next *done;
};

static bool is_invited(const struct act *act, const struct act_subject *subject)
{
    return !subject->is_willing && act_changes(act, subject) &&
           !id_equal(&subject->user, &act->actor);
}

/* ---- one user ---- */

static struct act_subject *subject_of(const struct op *op, const struct op *part)
{
    return &op->act->subjects[((const struct part *)part->request)->index];
}

/* Whatever became of the mark, nothing of the act is written: its outcome is known. */
static void invitation_end(struct core *core, struct op *part)
{
    const struct op *op = part_whole(core, part);
    const struct message_status *status = &part->status;
    if (op != NULL && status->error == COLUMBA_OK) {
        subject_of(op, part)->is_willing = true;
    } else if (op != NULL) {
        op->act->invitations->failure = (struct message_status){
            .error = status->error, .needed = status->needed, .received = status->received};
    }
    part_end(core, part);
}

/* Stamped by the members that it was judged on, not by the clock: a mark that comes late lies below
 * the user's acceptance, and one after the user has left lies above it. Who is allowed takes away
 * what a stranger's failed act has left. `writer` is `op` or one of its parts. */
static void mark_write(struct core *core, const struct op *op, struct op *writer,
                       const struct id *user, bool is_request, op_next *next)
{
    const uint8_t flag = is_request;
    uint8_t cells[MARK_BYTES];
    uint8_t *bytes = op_allocate(writer, MARK_BYTES);
    if (bytes == NULL) {
        writer->status.error = ERR_NO_MEMORY;
        next(core, writer);
        return;
    }
    struct row_writer row;
    row_writer_init(&row, cells, sizeof(cells));
    row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_REQUEST,
                                         .timestamp = op->load->version + (is_request ? 1 : 2),
                                         .value = slice_of(&flag, 1)});
    struct writer packed = writer_of(bytes, MARK_BYTES);
    packed_row_write(
        &packed, &(struct packed_row){.table = TABLE_INBOX,
                                      .clustering = slice_of(op->act->conversation.bytes, ID_BYTES),
                                      .row = row_writer_done(&row)});
    COLUMBA_ASSERT(!packed.failed);
    struct message_write write = {.packed = writer_done(&packed)};
    struct partition partition = partition_user(&core->cluster, user);
    write_start(core, writer, &partition, &write, level_writes(core, user), next);
}

static void contact_known(struct core *core, struct op *part)
{
    const struct op *op = part_whole(core, part);
    if (op == NULL || part->status.error != COLUMBA_OK) {
        invitation_end(core, part);
        return;
    }
    enum contact_rule rule = contact_found(part, &op->act->actor).rule;
    if (rule == CONTACT_UNSET) {
        invitation_end(core, part);
    } else if (rule == CONTACT_BLOCKED) {
        op->act->invitations->blocker = subject_of(op, part);
        part_end(core, part);
    } else {
        mark_write(core, op, part, &subject_of(op, part)->user, rule == CONTACT_ASKS,
                   invitation_end);
    }
}

/* False: no room among the operations. */
static bool invitation_begin(struct core *core, struct op *op, uint32_t index)
{
    const struct act *act = op->act;
    const struct id *user = &act->subjects[index].user;
    struct op *part = part_begin(core, op, &act->invitations->parts, index, sizeof(struct part));
    if (part != NULL) {
        contact_read(core, part, user, &act->actor, level_for_loading(core, op, user),
                     contact_known);
    }
    return part != NULL;
}

/* ---- the actor's own block ---- */

/* Whom the act makes the actor's partner in a named direct conversation; NULL: nobody. */
static struct act_subject *partner_of(const struct op *op)
{
    const struct act *act = op->act;
    const struct members_load *load = op->load;
    const bool is_direct =
        load->found ? load->kind == KIND_DIRECT : act->conversation_kind <= KIND_DIRECT;
    struct act_subject *partner = NULL;
    uint32_t count = load->count;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        struct act_subject *subject = &act->subjects[i];
        if (act_changes(act, subject)) {
            count++;
            partner = id_equal(&subject->user, &act->actor) ? partner : subject;
        }
    }
    return is_direct && count == 2 && !pair_is_named(act->name) ? partner : NULL;
}

/* The copy has the rule's timestamp, so that lifting the block wins over it. 0: no block. */
static uint64_t block_stamp(const struct op *op, const struct id *other)
{
    return contact_found_block(op, other) ? contact_found(op, other).stamp : 0;
}

static void own_rule_known(struct core *core, struct op *op)
{
    struct act_subject *partner = partner_of(op);
    COLUMBA_ASSERT(partner != NULL);
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    partner->blocked_stamp = block_stamp(op, &partner->user);
    op->act->invitations->done(core, op);
}

static void own_rule_ask(struct core *core, struct op *op)
{
    const struct act_subject *partner = partner_of(op);
    const struct id *actor = &op->act->actor;
    if (partner == NULL) {
        op->act->invitations->done(core, op);
    } else {
        contact_read(core, op, actor, &partner->user, level_for_loading(core, op, actor),
                     own_rule_known);
    }
}

/* ---- a named direct conversation that a backend creates ---- */

static void pair_rows_read(struct core *core, struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    struct cell flag;
    struct id blocked;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row) && id_from_slice(row.clustering, &blocked)) {
        struct act_subject *subject = act_subject_find(op->act, &blocked);
        if (subject != NULL && row_find(row.row, COLUMN_MEMBER_BLOCKED, &flag)) {
            subject->blocked_stamp = flag.value.data[0] != 0 ? flag.timestamp : 0;
        }
    }
    op->act->look_done(core, op);
}

/* Their `direct:` conversation has the blocks of both users, even if it does not exist. */
static void pair_rows_ask(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    uint8_t name[NAME_MAX_BYTES];
    const size_t size = pair_name(act->subjects[0].name, act->subjects[1].name, name);
    const struct id pair =
        id_of_name_beside(&act->conversation, ID_CONVERSATION, slice_of(name, size));
    const struct partition place = partition_conversation(&core->cluster, &pair);
    const struct message_read query = {
        .table = TABLE_MEMBER, .limit_rows = 2, .limit_bytes = PAGE_MAX_BYTES};
    read_start(core, op, &place, &query, level_for_loading(core, op, &pair), pair_rows_read);
}

static void second_inbox_marked(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        pair_rows_ask(core, op);
    }
}

static void first_inbox_marked(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        mark_write(core, op, op, &op->act->subjects[1].user, false, second_inbox_marked);
    }
}

/* A later block finds the conversation through both inboxes (named_direct.h), which would otherwise
 * have no row for it before the first message. An import writes the inboxes itself. */
static void pair_begin(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(act->subject_count == 2);
    if (!op->load->found && act->conversation_kind == KIND_DIRECT && act->created_at_ms == 0) {
        mark_write(core, op, op, &act->subjects[0].user, false, first_inbox_marked);
    } else {
        pair_rows_ask(core, op);
    }
}

/* ---- a named direct conversation to which a backend adds the second user ---- */

static void newcomers_rule_known(struct core *core, struct op *op)
{
    struct act *act = op->act;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    act->blocked_member = op->load->users[0];
    act->blocked_member_stamp = block_stamp(op, &act->blocked_member);
    act->look_done(core, op);
}

static void members_rule_known(struct core *core, struct op *op)
{
    struct act_subject *newcomer = partner_of(op);
    COLUMBA_ASSERT(newcomer != NULL && op->load->count == 1);
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    newcomer->blocked_stamp = block_stamp(op, &newcomer->user);
    contact_read(core, op, &newcomer->user, &op->load->users[0],
                 level_for_loading(core, op, &newcomer->user), newcomers_rule_known);
}

/* Nobody is asked when a backend adds users, but a direct conversation copies their blocks. */
static void backend_check(struct core *core, struct op *op, op_next *next)
{
    const struct act_subject *partner = partner_of(op);
    op->act->look_done = next;
    if (partner != NULL && op->load->count == 1) {
        const struct id *member = &op->load->users[0];
        contact_read(core, op, member, &partner->user, level_for_loading(core, op, member),
                     members_rule_known);
    } else if (partner != NULL && op->act->subject_count == 2) {
        pair_begin(core, op);
    } else {
        next(core, op);
    }
}

/* ---- all of them ---- */

static void invitations_next(struct core *core, struct op *op);

static void some_begin(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    struct invitations *all = act->invitations;
    uint32_t share = 1 + core->ops.capacity / OPERATIONS_SHARE;
    uint32_t room = share < AT_ONCE_MAX ? share : AT_ONCE_MAX;
    parts_begin(&all->parts, invitations_next);
    for (; room > 0 && all->next < act->subject_count; all->next++) {
        if (!is_invited(act, &act->subjects[all->next])) {
            continue;
        }
        if (!invitation_begin(core, op, all->next)) {
            core->counters.overloaded++;
            all->failure = (struct message_status){.error = ERR_OVERLOADED};
            break;
        }
        room--;
    }
    parts_wait(core, op, &all->parts);
}

static void invitations_next(struct core *core, struct op *op)
{
    struct invitations *all = op->act->invitations;
    if (all->blocker != NULL) {
        const struct act_verdict blocked = {.error = ERR_NOT_ALLOWED,
                                            .text = "does not accept conversations from this user",
                                            .about = all->blocker};
        act_refuse(core, op, &blocked);
    } else if (all->failure.error != COLUMBA_OK) {
        op->status = all->failure;
        op_finish(core, op);
    } else if (all->next == op->act->subject_count) {
        own_rule_ask(core, op);
    } else {
        some_begin(core, op);
    }
}

/* An act that is judged anew pays for nobody twice. False: refused. */
static bool invitations_count(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    uint32_t invited = 0;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        invited += is_invited(act, &act->subjects[i]) ? 1 : 0;
    }
    return throttle_lets_invite(core, op, &act->actor, op->load->found ? 0 : 1, invited);
}

void invitations_check(struct core *core, struct op *op, op_next *next)
{
    struct act *act = op->act;
    if (act->kind != ACT_ADD || core->config.ignores_contacts) {
        next(core, op);
        return;
    }
    if (act->by.size == 0) {
        backend_check(core, op, next);
        return;
    }
    if (!invitations_count(core, op)) {
        return;
    }
    act->invitations = op_allocate(op, sizeof(*act->invitations));
    if (act->invitations == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    act->invitations->done = next;
    invitations_next(core, op);
}
