#include "node/core/machine/answer.h"

#include "base/assert.h"
#include "node/core/machine/mail.h"
#include "node/core/state.h"

/* Within this time after its start a node hears of all others that are alive. */
#define START_MS 2000u
/* Within this time one that has stopped in order to start again is back. */
#define RESTART_MS 5000u

/* Replicas of which this node has not heard yet are not replicas that are down. */
static bool may_be_ignorance(const struct core *core, const struct message_status *status)
{
    return status->error == ERR_UNAVAILABLE && core->now_ms - core->started_ms < START_MS &&
           !cluster_is_heard(&core->cluster);
}

/* Each node starts again to take up a version of the ring (keeper.h). If another one is down
 * meanwhile a quorum is missing for that moment, which clients had better wait out. */
static bool may_be_restart(const struct core *core, const struct message_status *status)
{
    return status->error == ERR_UNAVAILABLE && core->peer_stopped_ms != 0 &&
           core->now_ms - core->peer_stopped_ms < RESTART_MS;
}

void core_reply_status(struct core *core, uint64_t connection, uint64_t request_id,
                       const struct message_status *status)
{
    if (connection == 0) {
        return;
    }
    struct message *message = effects_message(&core->effects, MESSAGE_STATUS);
    if (message != NULL) {
        message->status = *status;
        if (may_be_ignorance(core, status) ||
            (connection != CONNECTION_OWN && may_be_restart(core, status))) {
            message->status.error = ERR_STARTING;
        }
    }
    effects_reply(&core->effects, connection, request_id, message);
}

void core_refuse(struct core *core, uint64_t connection, uint64_t request_id,
                 enum columba_error error, const char *text)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    core->counters.refused++;
    struct message_status status = {.error = error};
    if (text != NULL) {
        status.text = slice_of_text(text);
    }
    core_reply_status(core, connection, request_id, &status);
}

void core_refuse_for(struct core *core, uint64_t connection, uint64_t request_id, uint32_t wait_ms,
                     const char *text)
{
    COLUMBA_ASSERT(wait_ms > 0);
    core->counters.rate_limited++;
    core_reply_status(core, connection, request_id,
                      &(struct message_status){.error = ERR_RATE_LIMITED,
                                               .text = slice_of_text(text),
                                               .retry_after_ms = wait_ms});
}

void op_reply(struct core *core, struct op *op, const struct message *message)
{
    COLUMBA_ASSERT(op->state == OP_RUNNING && op->connection != 0); /* once */
    effects_reply(&core->effects, op->connection, op->request_id, message);
    op->connection = 0;
}

void op_reply_status(struct core *core, struct op *op)
{
    op->status.outcome_unknown =
        op->status.outcome_unknown || (op->status.error != COLUMBA_OK && op->may_be_applied);
    core_reply_status(core, op->connection, op->request_id, &op->status);
    COLUMBA_ASSERT(op->state == OP_RUNNING); /* whoever it answered may have ended it */
    op->connection = 0;
}

void op_finish(struct core *core, struct op *op)
{
    op_reply_status(core, op);
    op_end(core, op);
}

void op_refuse(struct core *core, struct op *op, enum columba_error error, const char *text)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    core->counters.refused++;
    op->status =
        (struct message_status){.error = error, .text = slice_of_text(text == NULL ? "" : text)};
    op_finish(core, op);
}

void answer_written(struct core *core, const struct answer_to *to,
                    const struct message_written *written)
{
    struct message *message = effects_message(&core->effects, MESSAGE_WRITTEN);
    if (message != NULL) {
        message->written = *written;
    }
    if (written->error == ERR_OVERLOADED) {
        core->counters.overloaded++;
    }
    mail_answer(core, to, message);
}

void answer_rows(struct core *core, const struct answer_to *to, const struct message_rows *rows)
{
    if (to->op == 0 && to->connection == 0) {
        return; /* a fold that nobody asked for */
    }
    COLUMBA_ASSERT(rows->error == COLUMBA_OK || rows->packed.size == 0);
    struct message *message = effects_message(&core->effects, MESSAGE_ROWS);
    if (message != NULL) {
        message->rows = *rows;
    }
    mail_answer(core, to, message);
}
