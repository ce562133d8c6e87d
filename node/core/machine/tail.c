#include "node/core/machine/tail.h"

#include <string.h>

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

static bool is_awaiting(const struct op *op)
{
    for (const struct tail *tail = op->tails; tail != NULL; tail = tail->next) {
        if (tail->awaited > 0) {
            return true;
        }
    }
    return false;
}

static void tails_end(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->parting == NULL); /* it ends for good */
    for (struct tail *tail = op->tails; tail != NULL; tail = tail->next) {
        tail->over(core, op, tail);
    }
    op->tails = NULL;
    op_end(core, op);
}

static void parted(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(core->ops.parting > 0);
    COLUMBA_ASSERT(core->ops.parting_bytes >= op->arena.used_bytes);
    core->ops.parting--;
    core->ops.parting_bytes -= op->arena.used_bytes;
    op_deadline_clear(op);
    tails_end(core, op);
}

static void part(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->tails != NULL); /* tail_add set it as what the operation ends with */
    struct op_table *table = &core->ops;
    bool has_room = table->parting < table->capacity / TAILS_PART &&
                    table->parting_bytes < table->arenas.max_bytes / TAILS_PART;
    if (!has_room || !is_awaiting(op)) {
        tails_end(core, op);
        return;
    }
    op_phase_next(op);
    table->parting++;
    table->parting_bytes += op->arena.used_bytes;
    op_deadline_set(core, op, DEADLINE_WRITE, parted);
}

void tail_add(struct op *op, struct tail *tail)
{
    COLUMBA_ASSERT(op->parting == NULL || op->parting == part);
    COLUMBA_ASSERT(tail->heard != NULL && tail->over != NULL);
    tail->phase = op->phase;
    struct tail **last = &op->tails;
    while (*last != NULL) {
        last = &(*last)->next;
    }
    tail->next = NULL;
    *last = tail;
    op->parting = part;
}

static struct tail *tail_of(const struct op *op, uint16_t phase)
{
    struct tail *tail = op->tails;
    while (tail != NULL && tail->phase != phase) {
        tail = tail->next;
    }
    return tail;
}

/* ---- who was asked ---- */

static struct op_question *questions_open(struct op_questions *questions)
{
    return questions->capacity == 0 ? questions->few : questions->many;
}

static bool questions_are_full(const struct op_questions *questions)
{
    return questions->count == (questions->capacity == 0 ? OP_QUESTIONS_FEW : questions->capacity);
}

/* Those of earlier phases that nobody listens for: else silent nodes would pile them up. */
static void questions_forget(struct op *op)
{
    struct op_question *open = questions_open(&op->questions);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < op->questions.count; i++) {
        if (open[i].phase == op->phase || tail_of(op, open[i].phase) != NULL) {
            open[kept++] = open[i];
        }
    }
    op->questions.count = kept;
}

static bool questions_grow(struct op *op)
{
    struct op_questions *questions = &op->questions;
    struct op_question *more =
        arena_allocate_array(&op->arena, questions->count, 2 * sizeof(*more));
    if (more == NULL) {
        return false;
    }
    questions->many = memcpy(more, questions_open(questions), questions->count * sizeof(*more));
    questions->capacity = 2 * questions->count;
    return true;
}

bool answer_expect(struct op *op, uint16_t node, uint16_t by)
{
    struct op_questions *questions = &op->questions;
    COLUMBA_ASSERT(op->state == OP_RUNNING);
    if (questions_are_full(questions)) {
        questions_forget(op);
    }
    if (questions_are_full(questions) && !questions_grow(op)) {
        return false;
    }
    struct op_question *open = questions_open(questions);
    uint32_t at = questions->count++;
    for (; at > 0 && open[at - 1].node > node; at--) {
        open[at] = open[at - 1];
    }
    open[at] = (struct op_question){.node = node, .by = by, .phase = op->phase};
    return true;
}

/* Where those to this node begin, or would. */
static uint32_t questions_find(const struct op_question *all, uint32_t count, uint16_t node)
{
    uint32_t low = 0;
    for (uint32_t left = count; left > 0; left /= 2) {
        low += (all[low + left / 2].node < node) * (left - left / 2);
    }
    return low;
}

/* False: it was not asked, or has been answered. */
static bool question_close(struct op_questions *questions, const struct op_question *question)
{
    struct op_question *all = questions_open(questions);
    for (uint32_t i = questions_find(all, questions->count, question->node);
         i < questions->count && all[i].node == question->node; i++) {
        struct op_question *open = &all[i];
        if (open->by == question->by && open->phase == question->phase) {
            memmove(open, open + 1, (--questions->count - i) * sizeof(*open));
            return true;
        }
    }
    return false;
}

/* ---- answers ---- */

static bool stage_listens(const struct op *op, uint16_t phase)
{
    return op->phase == phase && op->answered != NULL;
}

/* NULL: the answer is late. */
static struct op *listener_find(struct core *core, op_ref reference)
{
    struct op *op = op_find_running(core, reference);
    const uint16_t phase = op_phase_of(reference);
    if (op == NULL || (!stage_listens(op, phase) && tail_of(op, phase) == NULL)) {
        core->counters.late_answers++;
        return NULL;
    }
    return op;
}

static void delay_sample(struct core *core, const struct op *op, uint16_t node,
                         const struct message *message)
{
    struct peer *peer = &core->cluster.peers[node];
    const uint16_t response_ms = (uint16_t)(core->now_ms - op->asked_ms);
    if (message->type == MESSAGE_COMPARED && message->compared.is_busy) {
        background_slow_down(core);
    }
    if (op->connection == 0 || op->connection == CONNECTION_OWN) {
        return;
    }
    /* A rejection is quicker than any work, and would spoil the base delay. */
    if (message->type == MESSAGE_WRITTEN && message->written.error == COLUMBA_OK) {
        background_sample(core, &peer->write_base, response_ms);
    } else if (message->type == MESSAGE_ROWS && message->rows.error == COLUMBA_OK) {
        background_sample(core, &peer->read_base, response_ms);
    }
}

static void listener_tell(struct core *core, struct op *op, uint16_t phase, uint16_t node,
                          const struct message *message)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count && message != NULL);
    if (op_is_traced(op)) {
        trace_response(core, op, node, message);
    }
    if (stage_listens(op, phase)) {
        delay_sample(core, op, node, message);
        op->answered(core, op, node, message);
        return;
    }
    struct tail *tail = tail_of(op, phase);
    tail->heard(core, tail, node, message);
    if (op->parting == NULL && !is_awaiting(op)) {
        parted(core, op);
    }
}

void answer_deliver_by(struct core *core, uint16_t node, uint16_t by, op_ref reference,
                       const struct message *message)
{
    const struct op_question question = {.node = node, .by = by, .phase = op_phase_of(reference)};
    struct op *op = listener_find(core, reference);
    if (op != NULL && question_close(&op->questions, &question)) {
        listener_tell(core, op, question.phase, node, message);
    }
}

void answer_deliver(struct core *core, uint16_t node, op_ref reference,
                    const struct message *message)
{
    if (node < core->cluster.peer_count) {
        core->cluster.peers[node].late_reads = 0;
    }
    answer_deliver_by(core, node, node, reference, message);
}

void answer_deliver_own(struct core *core, op_ref reference, const struct message *message)
{
    struct op *op = listener_find(core, reference);
    if (op != NULL) {
        listener_tell(core, op, op_phase_of(reference), core->config.self, message);
    }
}
