#include "node/core/coordinator/members/backend_check.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"

struct backend_check {
    struct check_subject subject;
    void *request; /* the operation's own */
    op_next *allowed;
    op_next *not_allowed;
};

bool backend_check_applies(const struct core *core, const struct event *request,
                           enum check_kind kind)
{
    return (core->config.checks & (1U << kind)) != 0 && !id_is_zero(&request->request.user);
}

bool backend_check_is_new(const struct check_detail *detail, struct slice stored)
{
    return detail->is_set && detail->value.size > 0 && !slice_equal(detail->value, stored);
}

static void name_read(struct core *core, struct op *op, enum consistency level, op_next *done)
{
    const struct backend_check *check = op->request;
    const struct message_read query = {
        .table = TABLE_CONVERSATION, .limit_rows = 1, .limit_bytes = ROW_MAX_BYTES};
    const struct partition partition =
        partition_conversation(&core->cluster, &check->subject.partition);
    read_start(core, op, &partition, &query, level, done);
}

static struct slice name_found(const struct op *op)
{
    struct cell cell;
    const bool is_found = op->status.error == COLUMBA_OK &&
                          row_find(read_first_row(op), COLUMN_CONVERSATION_NAME, &cell);
    return is_found ? cell.value : slice_of(NULL, 0);
}

static void backend_call(struct core *core, struct op *op)
{
    struct backend_check *check = op->request;
    op_deadline_clear(op);
    op_phase_next(op);
    op_stage_enter(core, op, STAGE_QUEUE);
    check->subject.check_id = op_reference(op);
    if (!effects_check(&core->effects, &check->subject)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}

static void name_was_read(struct core *core, struct op *op)
{
    struct backend_check *check = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (op_keep(op, name_found(op), &check->subject.conversation_name)) {
        backend_call(core, op);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}

/* A name never changes, so any replica that has it will do. */
static void nearest_was_read(struct core *core, struct op *op)
{
    const struct backend_check *check = op->request;
    if (name_found(op).size > 0) {
        name_was_read(core, op);
    } else {
        name_read(core, op, level_reads(core, &check->subject.partition), name_was_read);
    }
}

static void check_begin(struct core *core, struct op *op, const struct check_subject *subject,
                        op_next *allowed, op_next *not_allowed)
{
    COLUMBA_ASSERT((core->config.checks & (1U << subject->kind)) != 0);
    struct backend_check *check = op_allocate(op, sizeof(*check));
    if (check == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    *check = (struct backend_check){.subject = *subject,
                                    .request = op->request,
                                    .allowed = allowed,
                                    .not_allowed = not_allowed};
    op->request = check;
    if (id_is_zero(&subject->message)) {
        backend_call(core, op);
    } else {
        COLUMBA_ASSERT(op->admission != NULL);
        name_read(core, op, CONSISTENCY_ONE, nearest_was_read);
    }
}

void backend_check_begin(struct core *core, struct op *op, const struct check_subject *subject,
                         op_next *next)
{
    check_begin(core, op, subject, next, next);
}

void backend_check_require(struct core *core, struct op *op, const struct check_subject *subject,
                           op_next *next)
{
    check_begin(core, op, subject, next, op_finish);
}

void backend_check_finish(struct core *core, const struct event *event)
{
    struct op *op = op_find(core, event->checked.check_id);
    if (op == NULL) {
        core->counters.late_answers++;
        return;
    }
    const struct backend_check *check = op->request;
    COLUMBA_ASSERT(check->subject.check_id == event->checked.check_id);
    op->request = check->request;
    op->status = (struct message_status){.error = event->checked.error};
    if (op_keep(op, event->checked.text, &op->status.text)) {
        (op->status.error == COLUMBA_OK ? check->allowed : check->not_allowed)(core, op);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}
