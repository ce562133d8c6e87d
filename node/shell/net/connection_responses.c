/* What leaves on a connection: responses and refusals, and what each gives back to the intake. */
#include "base/assert.h"
#include "node/shell/net/connection_parts.h"
#include "node/shell/net/traced.h"
#include "node/shell/node.h"
#include "node/shell/report/full_disks.h"
#include "proto/device_keys.h"

/* The last words on a connection. */
void connection_refuse(struct connection *connection, uint64_t asked_id, enum columba_error error,
                       const char *text)
{
    COLUMBA_ASSERT(error != ERR_UNAVAILABLE); /* reserved for an empty node (topology/vacancy.h) */
    if (error == ERR_UNTRUSTED || error == ERR_WRONG_CLUSTER) {
        audit_refusal(connection->node, &connection->stream, "connect", error, text);
    }
    struct message status = status_of(error, text);
    if (stream_send(&connection->stream, &status, asked_id) != COLUMBA_OK) {
        stream_close(&connection->stream);
        return;
    }
    stream_finish(&connection->stream);
}

/* An answer that cannot be sent becomes one that says so. */
static enum columba_error answer_replace(struct connection *connection, uint64_t asked_id,
                                         enum columba_error error)
{
    const char *text = "the response could not be sent; request less data";
    if (error == ERR_OVERLOADED) {
        connection->node->counters.answers_refused++;
        text = "unsent responses use too much memory on this node (limits.output_max)";
    }
    struct message status = status_of(error, text);
    return stream_send(&connection->stream, &status, asked_id);
}

void connection_answer(struct connection *connection, uint64_t asked_id,
                       const struct message *message)
{
    struct stream *stream = &connection->stream;
    const struct intake *intake = &connection->node->intake;
    enum columba_error error = stream_send(stream, message, asked_id);
    if (error != COLUMBA_OK) {
        error = answer_replace(connection, asked_id, error);
    }
    if (error == COLUMBA_OK && intake_is_half_full(intake, stream->side)) {
        stream_flush(stream); /* what the system takes need not be kept until the turn ends */
    }
    bool is_overrun = intake_is_overrun(intake, stream->side, stream_unsent_bytes(stream));
    connection->node->counters.output_overruns += is_overrun;
    if (error != COLUMBA_OK || is_overrun) {
        stream_close(stream);
    }
}

void connection_resume_consider(struct connection *connection)
{
    const struct stream *stream = &connection->stream;
    if (stream->is_paused && connection->blocking == NULL &&
        list_is_empty(&connection->resumable) && !waitlist_is_full(connection) &&
        intake_has_room(&connection->node->intake, &connection->asker, stream_unsent_bytes(stream),
                        stream->is_writing)) {
        list_append(&connection->node->connections.resumable, &connection->resumable);
    }
}

static void resume_soon(struct connection *connection)
{
    list_remove(&connection->resumable);
    list_append(&connection->node->connections.resumable, &connection->resumable);
}

/* `answer` is the core's, in which access_answered has found `error`. */
static struct message check_failure(enum columba_error error, const struct message *answer)
{
    if (error == ERR_UNTRUSTED) {
        return status_of(error, "this device was unlinked: log in as a new device");
    }
    if (answer->type == MESSAGE_STATUS && answer->status.error == error) {
        return *answer;
    }
    const bool is_erased = error == ERR_NOT_ALLOWED || error == ERR_UNLINKED;
    return status_of(error, is_erased ? USER_ERASED_TEXT : "");
}

/* The core is in the middle of a step, so the next question waits for the end of the turn. */
static void held_answered(struct connection *connection, struct held *held,
                          const struct message *answer)
{
    struct node *node = connection->node;
    const enum columba_error error =
        access_answered(&connection->access, &held->task, answer, node_now_ms(node));
    if (error != COLUMBA_OK) {
        const struct message status = check_failure(error, answer);
        if (audit_is_denial(status.status.error)) {
            audit_refusal(node, &connection->stream,
                          message_type_name((enum message_type)held->frame.type),
                          status.status.error, error_text(status.status.error));
        }
        held->has_failed = true;
        connection_answer(connection, held->frame.request_id, &status);
    }
    list_remove(&held->link);
    list_append(&connection->answered, &held->link);
    resume_soon(connection);
}

void request_answer(struct node *node, struct request *request, const struct message *message)
{
    struct connection *connection = request->connection;
    uint64_t asked_id = request->asked_id;
    struct held *held = request->held;
    if (request->is_traced) {
        traced_end_send(request);
    }
    intake_give_back(&node->intake, connection == NULL ? NULL : &connection->asker,
                     &request->ticket);
    fair_queue_finish(&node->intake.fair, &request->share, message, node_now_ms(node));
    if (node->intake.fair.waiting_bytes > 0) {
        node->turn.has_work = true; /* a turn that is already ending must still start the next */
    }
    requests_release(&node->requests, request);
    if (connection == NULL) {
        node->counters.replies_dropped++;
        return;
    }
    if (held != NULL) {
        held_answered(connection, held, message);
        return;
    }
    struct explained_status explained;
    connection_answer(connection, asked_id, full_disks_explain(node, message, &explained));
    connection_resume_consider(connection);
}

void request_refuse(struct node *node, struct request *request, enum columba_error error,
                    const char *text)
{
    if (request->act != NULL && request->connection != NULL) {
        audit_refusal(node, &request->connection->stream, request->act, error, text);
    }
    struct message status = status_of(error, text);
    request_answer(node, request, &status);
}

void connection_reply(struct node *node, uint64_t request_id, const struct message *message)
{
    struct request *request = requests_find(&node->requests, request_id);
    if (request == NULL) {
        node->counters.replies_dropped++;
        return;
    }
    if (message->type == MESSAGE_TRACE) {
        traced_step_send(request, &message->trace);
        return;
    }
    if (message->type == MESSAGE_STATUS && audit_is_denial(message->status.error) &&
        request->held == NULL && request->connection != NULL) {
        audit_refusal(node, &request->connection->stream,
                      message_type_name((enum message_type)request->type), message->status.error,
                      error_text(message->status.error));
    }
    if (request->held == NULL) {
        latencies_add_request(&node->latencies, (enum message_type)request->type,
                              node->turn.now_ns - request->started_ns);
        if (node->observer != NULL) {
            node->observer->response(node, request, message);
        }
    }
    request_answer(node, request, message);
}
