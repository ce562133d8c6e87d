#include "node/shell/admin/admin_erase_queue.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/wall_clock.h"
#include "node/core/task/cleanup/erase.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"

/* One job at a time takes all that wait, so that a slow destination occupies only one thread. */
struct recording {
    struct erase_request *requests[ERASE_REQUESTS_MAX];
    struct erasure orders[ERASE_REQUESTS_MAX];
    size_t count;
};

static const char *state_name(const struct erase_request *request)
{
    const struct erase_head *head = &request->head;
    if (request->kind == ERASE_SUBMIT) {
        return "pending";
    }
    if (!head->has_receipt) {
        return "none";
    }
    return head->receipt_batch < head->stage.batch ? "complete" : "pending";
}

static json_t *result_report(const struct node *node, const struct erase_request *request)
{
    const struct erase_head *head = &request->head;
    if (request->kind == ERASE_SUBMIT || request->kind == ERASE_STATUS) {
        return json_pack("{s:s}", "state", state_name(request));
    }
    const json_int_t batches = (json_int_t)head->open.batch + (head->open.count > 0 ? 1 : 0);
    return json_pack("{s:I, s:I, s:s}", "batches", batches, "complete",
                     (json_int_t)head->stage.batch, "problem", node->erase.batch_problem);
}

static void respond(struct node *node, struct erase_request *request, enum columba_error error,
                    const char *text)
{
    struct request *asker = requests_find(&node->requests, request->asker);
    if (asker != NULL && error == COLUMBA_OK) {
        answer_json(node, asker, result_report(node, request));
    } else if (asker != NULL) {
        request_refuse(node, asker, error, text);
    }
    erase_request_release(request);
}

static const char *failure_text(const struct erase_request *request)
{
    if (request->kind != ERASE_SUBMIT) {
        return "cannot reach the erasure queue; see `columbactl status`";
    }
    if (request->error == ERR_NOT_FOUND) {
        return "found no data under this name: check the name and the keyspace. It counts as "
               "erased all the same, and the next sweep erases whatever it has";
    }
    return request->error == ERR_TOO_LARGE
               ? "too many erasures are queued: repeat it after `columbactl erase sweep`"
               : "the data may be only partly hidden: repeat the erasure";
}

static enum columba_error recording_run(struct job *job)
{
    const struct recording *recording = job->context;
    const struct ledger_entry entry = {
        LEDGER_SUBMITTED, {recording->orders, recording->count}, wall_clock_ms()};
    return erasure_ledger_record(job->node->config, &job->node->erase.recording_check, &entry,
                                 job->text);
}

static void recording_done(struct job *job)
{
    struct recording *recording = job->context;
    COLUMBA_ASSERT(job->node->erase.is_recording);
    for (size_t i = 0; i < recording->count; i++) {
        respond(job->node, recording->requests[i], job->error, job->text);
    }
    job->node->erase.is_recording = false;
    free(recording);
}

/* Without memory, a later tick tries again. */
static void recording_start(struct node *node, const struct recording *waiting)
{
    if (node->erase.is_recording || node->mode == NODE_STOPPING) {
        return;
    }
    struct recording *recording = malloc(sizeof(*recording));
    if (recording == NULL) {
        return;
    }
    *recording = *waiting;
    if (job_start(node, TASK_NONE, recording_run, recording, NULL, recording_done) == NULL) {
        free(recording);
    } else {
        node->erase.is_recording = true;
    }
}

static void requests_poll(struct node *node)
{
    const struct erase *erase = erase_of(node->core);
    struct recording waiting;
    waiting.count = 0;
    for (uint32_t i = 0; i < erase->request_count; i++) {
        struct erase_request *request = erase->requests[i];
        if (request->step != ERASE_ANSWERED) {
            continue;
        }
        if (request->kind == ERASE_SUBMIT && request->error == COLUMBA_OK) {
            waiting.requests[waiting.count] = request;
            waiting.orders[waiting.count] = request->order;
            waiting.count++;
        } else {
            respond(node, request, request->error, failure_text(request));
        }
    }
    if (waiting.count > 0) {
        recording_start(node, &waiting);
    }
}

struct erase_batch *erase_queue_join(struct node *node)
{
    return erase_batch_configure(node->core, node->config->erasure_delay_ms,
                                 node->config->background_bytes_per_s);
}

struct erase_request *erase_queue_request(const struct call *call, enum erase_request_kind kind,
                                          const struct erasure *order)
{
    struct node *node = call->node;
    if (node->mode != NODE_NORMAL) {
        request_refuse(node, call->request, ERR_SHUTTING_DOWN, "");
        return NULL;
    }
    (void)erase_queue_join(node);
    struct erase_request *request = erase_request_start(node->core, kind, order);
    if (request == NULL) {
        request_refuse(node, call->request, ERR_OVERLOADED,
                       "too many erasure requests are in flight on this node: repeat it later");
        return NULL;
    }
    request->asker = requests_id(&node->requests, call->request);
    node->ticked = requests_poll;
    return request;
}
