#include "node/shell/drain.h"

#include "base/assert.h"
#include "node/core/task/repair/scrub.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"

static void poll_fired(uv_timer_t *timer);

void drain_init(struct node *node, const struct drain_table *table)
{
    node->drain.table = table;
    uv_timer_init(&node->loop, &node->drain.poll);
    node->drain.poll.data = node;
}

void drain_close(struct node *node)
{
    uv_close((uv_handle_t *)&node->drain.poll, NULL);
}

static void drain_begin(struct node *node)
{
    if (node->mode != NODE_NORMAL) {
        return;
    }
    sm_move(&node->mode, node_mode_moves, NODE_DRAINING);
    node->drain.begun_ms = node_now_ms(node);
    log_info(node->log, "draining", "rejecting new requests; %llu are in flight",
             (unsigned long long)core_in_flight(node->core));
    gossiper_leave(node);
    connections_release_polls(node);
    hints_command(node, true, false); /* they are on the disk, for the next process */
    core_streaming_hold(node->core);
    uv_timer_start(&node->drain.poll, poll_fired, 0, DRAIN_POLL_MS);
}

void drain_stop(struct node *node)
{
    if (node->mode == NODE_STOPPING) {
        return;
    }
    if (node->drain.is_stop) {
        log_warning(node->log, "stopping",
                    "second stop request: not waiting for requests in flight");
        node->drain.table->end(node);
        return;
    }
    node->drain.is_stop = true;
    listener_close(node);
    drain_begin(node);
    if (!uv_is_active((uv_handle_t *)&node->drain.poll)) {
        uv_timer_start(&node->drain.poll, poll_fired, 0, DRAIN_POLL_MS);
    }
}

void drain_request(struct node *node, struct request *request)
{
    if (node->drain.requester != NULL || node->drain.is_stop) {
        request_refuse(node, request, ERR_INVALID, "the node is already draining");
        return;
    }
    if (node->mode == NODE_DRAINED) {
        node->drain.table->answer(node, request);
        return;
    }
    node->drain.requester = request;
    drain_begin(node);
}

static void drain_done(struct node *node)
{
    struct request *requester = node->drain.requester;
    if (node->mode == NODE_STOPPING) {
        return; /* the last fold has failed */
    }
    sm_move(&node->mode, node_mode_moves, NODE_DRAINED);
    log_info(node->log, "drained", "drained in %llu ms, %llu requests were unfinished",
             (unsigned long long)(node_now_ms(node) - node->drain.begun_ms),
             (unsigned long long)node->drain.requests_left);
    if (requester != NULL) {
        node->drain.requester = NULL;
        node->drain.table->answer(node, requester);
    }
}

static void flush_done(struct job *job)
{
    struct node *node = job->node;
    node->drain.is_flushing = false;
    if (node->mode == NODE_STOPPING) {
        return;
    }
    if (job->error != COLUMBA_OK) {
        log_warning(node->log, "flush_failed",
                    "flushing failed (%s); nothing is lost: the write-ahead log is replayed at the "
                    "next start",
                    error_text(job->error));
    }
    drain_done(node);
}

static void flush_begin(struct node *node)
{
    node->drain.requests_left = core_in_flight(node->core);
    if (node->ring.is_due && !node->is_stopped) {
        drain_done(node); /* its store stays open */
        return;
    }
    node->drain.is_flushing = true;
    if (job_start(node, TASK_NONE, job_flush, NULL, NULL, flush_done) == NULL) {
        node->drain.is_flushing = false;
        drain_done(node);
    }
}

/* What came for users goes from memory into their logs, a part in each turn. */
static void events_fold(struct node *node, unsigned steps)
{
    for (unsigned i = 0; i < steps && core_unfolded(node->core) > 0; i++) {
        turn_event(node, &(struct event){.type = EVENT_FOLD});
    }
}

static void prepare_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    COLUMBA_ASSERT(node->mode == NODE_NORMAL);
    turn_begin(node);
    if (node_now_ms(node) >= node->drain.prepared_by_ms) {
        uv_timer_stop(timer);
    }
    events_fold(node, DRAIN_PREPARE_FOLDS);
}

bool drain_prepare(struct node *node)
{
    struct drain *drain = &node->drain;
    COLUMBA_ASSERT(node->mode == NODE_NORMAL);
    if (core_unfolded(node->core) <= DRAIN_PREPARED_EVENTS) {
        return true;
    }
    if (drain->prepared_by_ms == 0) {
        drain->prepared_by_ms = node_now_ms(node) + DRAIN_PREPARE_MS;
        uv_timer_start(&drain->poll, prepare_fired, 0, DRAIN_POLL_MS);
    }
    return node_now_ms(node) >= drain->prepared_by_ms;
}

/* Requests first, then users' logs, then the flush, then (if the node is to end) the last answers.
 */
static void poll_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    turn_begin(node);
    uint64_t now_ms = node_now_ms(node);
    if (node->drain.is_flushing) {
        return;
    }
    if (node->mode == NODE_DRAINING) {
        bool is_quiet = core_in_flight(node->core) == 0 && !node->committer.is_busy &&
                        !core_has_writes(node->core);
        if (is_quiet && core_unfolded(node->core) > 0) {
            events_fold(node, DRAIN_FOLDS);
            is_quiet = false;
        }
        if (is_quiet && scrub_close(node->core)) {
            turn_event(node, &(struct event){.type = EVENT_TICK});
            is_quiet = false;
        }
        /* A node that only loads a new ring goes on with its queue. */
        is_quiet =
            is_quiet && ((node->ring.is_due && !node->is_stopped) || bar_recorder_finish(node));
        if (is_quiet || now_ms - node->drain.begun_ms >= node->config->drain_timeout_ms) {
            flush_begin(node);
        }
    } else if (!node->drain.is_stop) {
        uv_timer_stop(timer);
    } else if (!node->drain.is_finishing) {
        node->drain.is_finishing = true;
        node->drain.output_until_ms =
            now_ms + (node->ring.is_due ? DRAIN_OUTPUT_SHORT_MS : DRAIN_OUTPUT_MS);
        node->drain.table->detach(node);
        connections_finish(node);
    } else if (list_is_empty(&node->connections.all) || now_ms >= node->drain.output_until_ms) {
        node->drain.table->end(node);
    }
}
