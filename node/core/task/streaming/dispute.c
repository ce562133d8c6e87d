#include "node/core/task/streaming/dispute.h"

#include "base/assert.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/core/task/repair/mend.h"
#include "node/store/scan/summary.h"

/* Where they have more than this the range is no small one, and is left to the comparisons. */
#define DISPUTE_KEYS_MAX 32u

struct dispute {
    struct part part;
    struct summary_question question;
    uint16_t awaited; /* bitmap over the replicas' positions */
    uint32_t count;
    struct key_bytes keys[DISPUTE_KEYS_MAX]; /* ascending */
};

static struct disputes *disputes_of(const struct op *op)
{
    const struct dispute *dispute = op->request;
    return container_of(dispute->part.parts, struct disputes, parts);
}

static void dispute_end(struct core *core, struct op *op, bool is_settled)
{
    COLUMBA_ASSERT(part_whole(core, op) != NULL); /* it waits without a deadline */
    disputes_of(op)->is_open |= !is_settled;
    core->repair.mending--;
    part_end(core, op);
}

static void dispute_timed_out(struct core *core, struct op *op)
{
    dispute_end(core, op, false);
}

static void rows_mended(struct core *core, const struct mended *mended)
{
    struct op *op = op_find(core, mended->asker);
    COLUMBA_ASSERT(op != NULL); /* nor has it one now */
    core->counters.comparison_repairs += mended->repaired;
    dispute_end(core, op, mended->failed + mended->refused == 0);
}

/* They are read from those that are alive: without one of the givers it would settle nothing. */
static void rows_mend(struct core *core, struct op *op)
{
    const struct dispute *dispute = op->request;
    const struct disputes *disputes = disputes_of(op);
    uint16_t alive = replicas_alive(&core->cluster, disputes->replicas);
    op_deadline_clear(op);
    op_phase_next(op);
    core->counters.comparison_differences += dispute->count;
    if (dispute->count == 0) {
        dispute_end(core, op, true);
    } else if ((disputes->givers & ~alive) != 0 ||
               !mend_begin(core, dispute->keys, dispute->count, op_reference(op), rows_mended)) {
        dispute_end(core, op, false);
    }
}

/* False: no room. */
static bool key_add(struct dispute *dispute, const struct key_bytes *key)
{
    uint32_t at = 0;
    int order = 1;
    while (at < dispute->count &&
           (order = slice_compare(key_slice(key), key_slice(&dispute->keys[at]))) > 0) {
        at++;
    }
    if (order == 0 || dispute->count == DISPUTE_KEYS_MAX) {
        return order == 0;
    }
    memmove(&dispute->keys[at + 1], &dispute->keys[at], (dispute->count - at) * sizeof(*key));
    dispute->keys[at] = *key;
    dispute->count++;
    return true;
}

/* False: it is no list of all its keys there. */
static bool list_take(struct dispute *dispute, const struct message *message)
{
    struct summary list;
    if (message->type != MESSAGE_COMPARED || message->compared.error != COLUMBA_OK ||
        !summary_read(message->compared.summary, &dispute->question, &list) || list.stop.size > 0) {
        return false;
    }
    for (uint32_t i = 0; i < list.count; i++) {
        if (list.parts[i].rows != 1 || !key_add(dispute, &list.parts[i].first)) {
            return false;
        }
    }
    return true;
}

static void list_answered(struct core *core, struct op *op, uint16_t node,
                          const struct message *message)
{
    struct dispute *dispute = op->request;
    const uint16_t bit = replicas_bit(&core->cluster, disputes_of(op)->replicas, node);
    if ((dispute->awaited & bit) == 0) {
        return;
    }
    dispute->awaited &= (uint16_t)~bit;
    if (!list_take(dispute, message)) {
        dispute_end(core, op, false);
    } else if (dispute->awaited == 0) {
        rows_mend(core, op);
    }
}

void dispute_begin(struct core *core, struct op *whole, struct disputes *disputes,
                   const struct message_compare *question)
{
    COLUMBA_ASSERT(!question->is_bounded && !question->wants_rows && disputes->givers != 0);
    struct message *message = effects_message(&core->effects, MESSAGE_COMPARE);
    struct op *op = message == NULL
                        ? NULL
                        : part_begin(core, whole, &disputes->parts, 0, sizeof(struct dispute));
    if (op == NULL) {
        disputes->is_open = true;
        return;
    }
    struct dispute *dispute = op->request;
    dispute->question = (struct summary_question){.begin = question->begin, .end = question->end};
    dispute->awaited = disputes->givers;
    core->repair.mending++;
    message->compare = *question;
    op->answered = list_answered;
    op_deadline_set(core, op, DEADLINE_READ, dispute_timed_out);
    mail_ask_all(core, disputes->replicas, disputes->givers, op_reference(op), message);
}
