/*
 * MARK_DELIVERED: a device has got its user's messages up to these, each in another conversation.
 * One small write for each, an operation of its own on behalf of the request's, a few at a time:
 * one request is not to take the operations of all others. Only the member's watermark moves, and
 * only forward, up to the newest message at most; what was delivered is not read.
 */
#include "base/assert.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/messages/receipt.h"
#include "node/core/coordinator/messages/watermark.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

/* Of one request, at once. */
#define PARTS_MAX 8u

struct delivery {
    struct id user;
    struct slice name; /* the user's */
    uint32_t parts;    /* under way */
    bool is_beginning; /* a part: should it end at once, its beginner goes on */
    uint32_t begun;
    uint32_t mark_count;
    struct message_delivered_mark marks[];
};

struct delivery_part {
    op_ref delivery;
    struct id user;
    struct slice name; /* the user's */
    struct message_delivered_mark mark;
};

static void parts_begin(struct core *core, struct op *op);

/* A transient failure takes precedence over a rejected mark, so that the client retries.
 * NOT_A_MEMBER is returned only for a single mark: the sessions of released clients would retry a
 * whole batch forever. */
static void part_ends(struct core *core, struct op *op, const struct message_status *status)
{
    struct delivery *delivery = op->request;
    COLUMBA_ASSERT(delivery->parts > 0);
    delivery->parts--;
    bool gives_way = status->error == ERR_UNKNOWN_MESSAGE && op->status.error != COLUMBA_OK;
    if (status->error != COLUMBA_OK && status->error != ERR_NOT_A_MEMBER && !gives_way) {
        op->status = *status;
    }
    if (status->error == ERR_NOT_A_MEMBER && delivery->mark_count == 1) {
        op->status = *status;
    }
    op->may_be_applied =
        op->may_be_applied || status->error == COLUMBA_OK || status->outcome_unknown;
    if (!delivery->is_beginning) {
        parts_begin(core, op);
    }
}

/* The request is answered first, if this was its last part; then the others are told. */
static void part_done(struct core *core, struct op *part)
{
    const struct delivery_part *state = part->request;
    struct op *op = op_find(core, state->delivery);
    if (op != NULL) {
        part_ends(core, op, &part->status);
    }
    if (part->status.error != COLUMBA_OK) {
        op_end(core, part);
        return;
    }
    receipt_tell(core, part,
                 &(struct receipt){.kind = HAPPENED_DELIVERED,
                                   .conversation = state->mark.conversation,
                                   .up_to = state->mark.up_to,
                                   .user = state->user,
                                   .name = state->name});
}

static void part_checked(struct core *core, struct op *part)
{
    const struct delivery_part *state = part->request;
    const struct cell cell = {.column = COLUMN_MEMBER_DELIVERED_UP_TO,
                              .value = slice_of(state->mark.up_to.bytes, ID_BYTES)};
    struct message_write write = {.packed = slice_of(NULL, 0)};
    if (part->status.error == COLUMBA_OK) {
        write.packed = fragment_small(core, TABLE_MEMBER, &state->user, &cell, 1);
        part->status.error = write.packed.size == 0 ? ERR_NO_MEMORY : COLUMBA_OK;
    }
    if (part->status.error != COLUMBA_OK) {
        part_done(core, part);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &state->mark.conversation);
    write_start(core, part, &partition, &write,
                level_for_writing(core, part, &state->mark.conversation), part_done);
}

/* Mostly it is of a message that came a moment ago, which its replicas remember. */
static void part_admitted(struct core *core, struct op *part)
{
    const struct delivery_part *state = part->request;
    const struct message_delivered_mark *mark = &state->mark;
    if (part->status.error != COLUMBA_OK ||
        recent_includes(&core->recent, &mark->conversation, &mark->up_to)) {
        part_checked(core, part);
    } else {
        watermark_check(core, part, &mark->conversation, &mark->up_to, part_checked);
    }
}

static void part_begin(struct core *core, struct op *op, const struct message_delivered_mark *mark)
{
    const struct delivery *delivery = op->request;
    COLUMBA_ASSERT(delivery->parts > 0); /* its own is counted already */
    struct op *part = op_begin_coordinated(core);
    struct delivery_part *state = part == NULL ? NULL : op_allocate(part, sizeof(*state));
    if (state == NULL) {
        if (part != NULL) {
            op_end(core, part);
        }
        core->counters.overloaded += op->status.error != ERR_OVERLOADED; /* once for a request */
        part_ends(core, op, &(struct message_status){.error = ERR_OVERLOADED});
        return;
    }
    *state =
        (struct delivery_part){.delivery = op_reference(op), .user = delivery->user, .mark = *mark};
    op_trace_inherit(part, op);
    /* Without memory, here or for the request's, nobody is told; the mark is set all the same. */
    (void)op_keep(part, delivery->name, &state->name);
    part->request = state;
    part->consistency = op->consistency;
    admission_begin(core, part, &state->mark.conversation, &state->user, ADMIT_MARKING,
                    part_admitted);
}

/* The next ones; after the last the request is answered. */
static void parts_begin(struct core *core, struct op *op)
{
    struct delivery *delivery = op->request;
    COLUMBA_ASSERT(!delivery->is_beginning);
    COLUMBA_ASSERT(delivery->begun <= delivery->mark_count);
    delivery->is_beginning = true;
    while (delivery->parts < PARTS_MAX && delivery->begun < delivery->mark_count) {
        delivery->parts++;
        part_begin(core, op, &delivery->marks[delivery->begun++]);
    }
    delivery->is_beginning = false;
    if (delivery->parts == 0) {
        op_finish(core, op);
    }
}

void request_mark_delivered(struct core *core, const struct event *event)
{
    const struct message_mark_delivered *request = &event->request.message->mark_delivered;
    if (request->mark_count == 0) {
        request_reject(core, event, ERR_INVALID, "no delivered message was given");
        return;
    }
    for (uint32_t i = 0; i < request->mark_count; i++) {
        if (!message_id_is_valid(&request->marks[i].up_to)) {
            request_reject(core, event, ERR_INVALID, "the position is not a message id");
            return;
        }
        if (request_id_is_ahead(core, &request->marks[i].up_to)) {
            request_reject(core, event, ERR_CLOCK_AHEAD, NULL);
            return;
        }
    }
    if (!request_is_named(ID_USER, &request->user, request->name)) {
        request_reject(core, event, ERR_INVALID, "the user's name does not match the id");
        return;
    }
    size_t marks_bytes = request->mark_count * sizeof(request->marks[0]);
    struct op *op =
        request_begin(core, event, request->consistency, sizeof(struct delivery) + marks_bytes);
    if (op == NULL) {
        return;
    }
    struct delivery *delivery = op->request;
    delivery->user = request->user;
    delivery->mark_count = request->mark_count;
    memcpy(delivery->marks, request->marks, marks_bytes);
    (void)op_keep(op, request->name, &delivery->name);
    parts_begin(core, op);
}
