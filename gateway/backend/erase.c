/*
 * Erase: the procedure of `columbactl erase`, with its progress in the caller's cursor.
 *
 * With n nodes it has 2n steps. The first n wait until a node has no hints, which could bring text
 * to a node that was already swept. The others run the erase task on a node. A call takes steps
 * until one has to wait. A cursor is bound to the order and the nodes: if either differs, the
 * erasure starts over, so it is never reported as done with a node left out.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/name.h"
#include "gateway/backend/methods.h"

#define TASK_ID_BYTES 44U

/* The cursor. It has only bytes, so every gateway reads it alike. */
struct progress {
    uint8_t binding[crypto_generichash_BYTES_MIN];
    uint8_t step[sizeof(uint32_t)];
    char task[TASK_ID_BYTES]; /* "": this step has not started one */
};

struct erasure {
    const char *scope;
    char subject[COLUMBA_ID_TEXT_BYTES];
    struct progress progress;
    json_t *nodes; /* in the topology's order; NULL until they are read */
};

static uint32_t step_of(const struct erasure *erasure)
{
    return bytes_get_u32_be(erasure->progress.step);
}

static bool is_done(const struct erasure *erasure)
{
    return step_of(erasure) == 2 * json_array_size(erasure->nodes);
}

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static const char *node_of(const struct erasure *erasure)
{
    const size_t count = json_array_size(erasure->nodes);
    COLUMBA_ASSERT(count > 0 && step_of(erasure) < 2 * count);
    return text_of(json_array_get(erasure->nodes, step_of(erasure) % count), "name");
}

static void step_advance(struct erasure *erasure)
{
    bytes_put_u32_be(erasure->progress.step, step_of(erasure) + 1);
    memset(erasure->progress.task, 0, TASK_ID_BYTES);
}

static struct columba_future *step_request(struct call *call)
{
    const struct erasure *erasure = call->erasure;
    const struct columba_call *options = &call->options.call;
    const char *node = node_of(erasure);
    if (step_of(erasure) < json_array_size(erasure->nodes)) {
        return columba_admin(call->client, node, "hints", (const char *[]){"list"}, 1, options);
    }
    if (erasure->progress.task[0] != '\0') {
        const char *show[] = {"show", erasure->progress.task};
        return columba_admin(call->client, node, "tasks", show, 2, options);
    }
    const char *order[] = {erasure->scope, erasure->subject, call->gateway->config->keyspace};
    return columba_admin(call->client, node, "erase", order, order[2] == NULL ? 2 : 3, options);
}

static void hash_add(crypto_generichash_state *hash, const char *text)
{
    crypto_generichash_update(hash, (const uint8_t *)text, strlen(text) + 1);
}

static void progress_bind(struct erasure *erasure, const char *keyspace)
{
    struct progress start = {0};
    crypto_generichash_state hash;
    crypto_generichash_init(&hash, NULL, 0, sizeof(start.binding));
    hash_add(&hash, erasure->scope);
    hash_add(&hash, erasure->subject);
    hash_add(&hash, keyspace != NULL ? keyspace : "");
    for (size_t i = 0; i < json_array_size(erasure->nodes); i++) {
        hash_add(&hash, text_of(json_array_get(erasure->nodes, i), "host_id"));
    }
    crypto_generichash_final(&hash, start.binding, sizeof(start.binding));
    if (memcmp(start.binding, erasure->progress.binding, sizeof(start.binding)) != 0 ||
        step_of(erasure) > 2 * json_array_size(erasure->nodes)) {
        erasure->progress = start;
    }
}

/* This and the functions below return whether the call can continue at once. */
static bool nodes_accept(struct call *call, json_t *nodes)
{
    if (json_array_size(nodes) == 0) {
        return status_fail(&call->status, STATUS_INTERNAL, "the cluster's status lists no nodes");
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const char *state = text_of(json_array_get(nodes, i), "state");
        if (strcmp(state, "up") != 0 && strcmp(state, "suspect") != 0) {
            return status_fail(&call->status, STATUS_UNAVAILABLE,
                               "%s is down; an erasure needs every node",
                               text_of(json_array_get(nodes, i), "name"));
        }
    }
    call->erasure->nodes = json_incref(nodes);
    progress_bind(call->erasure, call->gateway->config->keyspace);
    return true;
}

static bool hints_accept(struct call *call, const json_t *hints)
{
    if (json_array_size(json_object_get(hints, "nodes")) > 0) {
        return status_fail(&call->status, STATUS_UNAVAILABLE,
                           "%s still has hints to deliver; try again", node_of(call->erasure));
    }
    step_advance(call->erasure);
    return true;
}

static bool task_accept(struct call *call, const json_t *task)
{
    const char *state = text_of(task, "state");
    if (strcmp(state, "done") == 0) {
        step_advance(call->erasure);
        return true;
    }
    if (strcmp(state, "running") != 0) {
        status_fail(&call->status, STATUS_ABORTED,
                    "the erasure on %s has the state %s (%s); repeat it without the cursor",
                    node_of(call->erasure), state, text_of(task, "text"));
    }
    return false;
}

static bool response_accept(struct call *call, const json_t *response)
{
    struct erasure *erasure = call->erasure;
    if (response == NULL) {
        return status_no_memory(&call->status);
    }
    if (erasure->nodes == NULL) {
        return nodes_accept(call, json_object_get(response, "nodes"));
    }
    if (step_of(erasure) < json_array_size(erasure->nodes)) {
        return hints_accept(call, response);
    }
    if (erasure->progress.task[0] != '\0') {
        return task_accept(call, response);
    }
    snprintf(erasure->progress.task, TASK_ID_BYTES, "%s", text_of(response, "task"));
    return false;
}

/* A node runs one erasure at a time, and forgets old tasks. The next call starts the task. */
static void failure_accept(struct call *call)
{
    char *task = call->erasure->progress.task;
    const enum columba_error_code cause = call->status.cause;
    if (call->erasure->nodes != NULL &&
        cause == (task[0] == '\0' ? COLUMBA_ERROR_IN_USE : COLUMBA_ERROR_NOT_FOUND)) {
        memset(task, 0, TASK_ID_BYTES);
        call->status = (struct status){0};
    } else if (cause == COLUMBA_ERROR_NOT_SUPPORTED && call->erasure->nodes == NULL) {
        status_fail(&call->status, STATUS_PERMISSION_DENIED,
                    "erasing needs a gateway whose --identity is an operator's");
        call->status.cause = COLUMBA_ERROR_FORBIDDEN;
    }
}

static void erase_done(struct call *call)
{
    struct erasure *erasure = call->erasure;
    bool continues = false;
    if (call->status.code == STATUS_OK) {
        json_t *response = json_loads(columba_future_json(call->future), 0, NULL);
        continues = response_accept(call, response) && !is_done(erasure);
        json_decref(response);
    } else {
        failure_accept(call);
    }
    struct columba_future *next = continues ? step_request(call) : NULL;
    if (next != NULL) {
        call_await(call, next);
        return;
    }
    call_finish(call);
    json_decref(erasure->nodes);
    free(erasure);
}

static bool order_read(struct call *call, const Columba__V1__EraseRequest *request,
                       struct erasure *erasure)
{
    const bool is_user = request->subject_case == COLUMBA__V1__ERASE_REQUEST__SUBJECT_USER;
    input_require(call, request->subject_case != 0, "set user or conversation");
    input_require(call, is_user || !request->with_messages, "with_messages: only for a user");
    input_require(call, request->cursor.len == 0 || request->cursor.len == sizeof(struct progress),
                  "cursor: expected that of an earlier Erase");
    if (!input_is_valid(call)) {
        return false;
    }
    const char *name = is_user ? request->user : request->conversation;
    const char *problem = name_problem(slice_of_text(name));
    if (problem != NULL) {
        return status_fail(&call->status, STATUS_INVALID_ARGUMENT, "the name %s", problem);
    }
    const struct columba_id id = is_user ? columba_user_id(name) : columba_conversation_id(name);
    columba_id_to_text(&id, erasure->subject);
    erasure->scope = request->with_messages ? "user-and-messages"
                     : is_user              ? "user"
                                            : "conversation";
    if (request->cursor.len > 0) {
        memcpy(&erasure->progress, request->cursor.data, sizeof(erasure->progress));
        erasure->progress.task[TASK_ID_BYTES - 1] = '\0';
    }
    return true;
}

static struct columba_future *erase_start(struct call *call, const void *input)
{
    struct columba_future *future = NULL;
    call->erasure = calloc(1, sizeof(*call->erasure));
    if (call->erasure != NULL && order_read(call, input, call->erasure)) {
        future = columba_admin(call->client, NULL, "status", NULL, 0, &call->options.call);
    }
    if (future == NULL) {
        free(call->erasure);
    }
    return future;
}

static void erase_fill(struct call *call, void *output)
{
    Columba__V1__EraseResponse *response = output;
    COLUMBA_ASSERT(call->erasure->nodes != NULL);
    response->done = is_done(call->erasure);
    response->cursor =
        (ProtobufCBinaryData){sizeof(struct progress), (uint8_t *)&call->erasure->progress};
}

const struct method erase_methods[] = {
    {.name = "Erase", .start = erase_start, .fill = erase_fill, .done = erase_done},
    {.name = NULL},
};
