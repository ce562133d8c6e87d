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

/* Users who are looked up side by side: at most so many, and such a part of all operations. */
#define AT_ONCE_MAX 32u
#define OPERATIONS_SHARE 16u
/* A row of one cell of one byte, with its key. */
#define MARK_BYTES 64u

struct invitations {
    struct parts parts;
    uint32_t next; /* of the subjects */
    struct act_verdict refusal;
    struct message_status failure;
    op_next *done;
};

static bool is_unchecked(const struct act *act, const struct act_subject *subject)
{
    return !subject->is_willing && act_changes(act, subject);
}

static bool is_invited(const struct act *act, const struct act_subject *subject)
{
    return act->by.size > 0 && is_unchecked(act, subject) && !id_equal(&subject->user, &act->actor);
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
 * what a stranger's failed act has left. `writer` is one of the parts of `op`. */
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
    const struct act_subject *subject = subject_of(op, part);
    const bool is_erased = contact_found_erasure(part, &subject->user);
    const enum contact_rule rule =
        is_invited(op->act, subject) ? contact_found(part, &op->act->actor).rule : CONTACT_UNSET;
    if (is_erased || rule == CONTACT_BLOCKED) {
        op->act->invitations->refusal =
            (struct act_verdict){.error = ERR_NOT_ALLOWED,
                                 .text = is_erased ? "was erased, and the name cannot be used again"
                                                   : "does not accept conversations from this user",
                                 .about = subject};
        part_end(core, part);
    } else if (rule == CONTACT_UNSET) {
        invitation_end(core, part);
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
        contact_read(core, part, user, act->by.size > 0 ? &act->actor : user,
                     level_for_loading(core, op, user), contact_known);
    }
    return part != NULL;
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
        if (!is_unchecked(act, &act->subjects[all->next])) {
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
    if (all->refusal.error != COLUMBA_OK) {
        act_refuse(core, op, &all->refusal);
    } else if (all->failure.error != COLUMBA_OK) {
        op->status = all->failure;
        op_finish(core, op);
    } else if (all->next == op->act->subject_count) {
        all->done(core, op);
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
    /* An import has left erased users out. */
    if (act->kind != ACT_ADD || act_is_of_the_past(act) || core->config.ignores_contacts) {
        next(core, op);
        return;
    }
    if (act->by.size > 0 && !invitations_count(core, op)) {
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
