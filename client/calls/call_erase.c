/*
 * An erasure across the cluster, with its progress in the caller's cursor.
 *
 * With n nodes it has 2n steps. The first n wait until a node has no hints, which could bring text
 * to a node that was already swept. The others run the erase task on a node, so that only one
 * compacts at a time. A cursor is bound to the order and the nodes: if either differs, the erasure
 * starts over, so it is never reported as done with a node left out.
 *
 * A background erasure is one request to any node.
 *
 * Programs use the first name of a direct conversation for its successors too (proto/pair.h). A
 * late or repeated erasure must not hit those, so the call fails at its end if there is one.
 */
#include <sodium.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/include/columba_erase.h"
#include "client/runtime/library.h"
#include "proto/pair.h"

#define TASK_ID_BYTES 44U
/* A short outage's hints are delivered by then. */
#define HINTS_WAIT_MS 30000U

static const char submit[] = "submit";
static const char submit_known[] = "submit-known";

/* Selects from the response to "status". */
#define NODES " FROM json_each(?1, '$.nodes') "
#define IS_UP " value->>'state' IN ('up', 'suspect') "

/* It has only bytes, so every client reads it alike. */
struct erase_cursor {
    uint8_t binding[crypto_generichash_BYTES_MIN];
    uint8_t step[sizeof(uint32_t)];
    uint8_t step_since_ms[sizeof(uint64_t)];
    char task[TASK_ID_BYTES]; /* "": this step has not started one */
};

struct erase_call;
typedef void (*erase_handler)(struct erase_call *erase, const char *response);

struct erase_call {
    struct columba_future *future;
    struct columba_future *request;
    erase_handler handle;
    sqlite3 *parser;
    const char *verb; /* of a background erasure; otherwise NULL */
    enum columba_erase_state state;
    const char *scope;
    char subject[COLUMBA_ID_TEXT_BYTES];
    char keyspace[COLUMBA_KEYSPACE_MAX_BYTES + 1];
    bool is_partial;
    struct slice pair[2]; /* the users of a direct conversation; empty: its name does not tell */
    uint32_t generation;  /* of the successor that is being looked for; 0: none yet */
    char successor[COLUMBA_NAME_MAX_BYTES + 1];
    bool has_reader;   /* of the request for it */
    const char *nodes; /* a JSON array of names, in the topology's order */
    uint32_t node_count;
    struct erase_cursor cursor;
    struct columba_erase_progress progress;
};

/* The first value that the query selects from the JSON, or "". It may fail the call. */
static const char *json_select(struct erase_call *erase, const char *sql, const char *json)
{
    sqlite3_stmt *query = NULL;
    const char *copy = NULL;
    if (erase->future->is_done) {
        return "";
    }
    int code = sqlite3_prepare_v2(erase->parser, sql, -1, &query, NULL);
    if (code == SQLITE_OK) {
        sqlite3_bind_text(query, 1, json, -1, SQLITE_STATIC);
        code = sqlite3_step(query);
    }
    const char *text = code == SQLITE_ROW ? (const char *)sqlite3_column_text(query, 0) : NULL;
    if (code == SQLITE_NOMEM || sqlite3_errcode(erase->parser) == SQLITE_NOMEM) {
        future_refuse(erase->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else if (code != SQLITE_ROW && code != SQLITE_DONE) {
        future_refuse(erase->future, ERR_MALFORMED, "a node's response is not valid JSON");
    } else if (text != NULL) {
        copy = call_copy(erase->future, slice_of_text(text));
    }
    sqlite3_finalize(query);
    return copy != NULL ? copy : "";
}

static void erase_left(struct columba_future *future)
{
    struct erase_call *erase = future->state;
    /* Not destroyed here: the client may be ending its futures one after the other. */
    if (erase->request != NULL) {
        erase->request->user = NULL;
    }
    sqlite3_close_v2(erase->parser);
    future->left = NULL;
}

static void progress_report(struct erase_call *erase)
{
    if (!erase->future->is_done) {
        erase->future->result_kind = RESULT_ERASE;
        future_done(erase->future);
    }
}

static void successor_found(struct columba_future *request, void *user);

/* To a reader an erased conversation looks empty, unlike one that never existed. */
static void successor_request(struct erase_call *erase, bool with_reader)
{
    struct columba_future *future = erase->future;
    const uint64_t now_ms = library_now(future->client);
    const struct columba_call call = {
        .timeout_ms = future->deadline_ms > now_ms ? (uint32_t)(future->deadline_ms - now_ms) : 1};
    const struct columba_history_read read = {
        .conversation = erase->successor, .reader = (const char *)erase->pair[0].data, .limit = 1};
    erase->has_reader = with_reader;
    erase->request = with_reader
                         ? columba_history(future->client, &read, &call)
                         : columba_conversation_get(future->client, erase->successor, &call);
    if (erase->request == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else {
        columba_future_set_callback(erase->request, successor_found, erase);
    }
}

/* Ends a call whose erasure is done, or submitted. */
static void successor_next(struct erase_call *erase)
{
    if (erase->future->is_done || erase->pair[0].size == 0 ||
        erase->generation + 1 == PAIR_GENERATIONS_MAX) {
        progress_report(erase);
        return;
    }
    erase->generation++;
    const size_t size = pair_generation_name(erase->pair[0], erase->pair[1], erase->generation,
                                             (uint8_t *)erase->successor);
    erase->successor[size] = '\0';
    successor_request(erase, false);
}

static void successor_judge(struct erase_call *erase, const struct columba_error_info *error)
{
    if (error->code == COLUMBA_ERROR_OK && !erase->has_reader) {
        future_refuse(erase->future, ERR_ALREADY_EXISTS,
                      "this conversation is erased, but its two users have since begun %s: "
                      "erase that name if you mean their later messages too",
                      erase->successor);
    } else if (error->code == COLUMBA_ERROR_OK) {
        successor_next(erase);
    } else if (error->code != COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        erase->future->error = *error;
        future_done(erase->future);
    } else if (erase->has_reader) {
        progress_report(erase);
    } else {
        successor_request(erase, true);
    }
}

static void successor_found(struct columba_future *request, void *user)
{
    struct erase_call *erase = user;
    if (erase != NULL) {
        COLUMBA_ASSERT(erase->request == request);
        erase->request = NULL;
        successor_judge(erase, &request->error);
    }
    columba_future_destroy(request);
}

static void state_handle(struct erase_call *erase, const char *response)
{
    const char *state = json_select(erase, "SELECT ?1->>'state'", response);
    if (strcmp(state, "complete") == 0) {
        erase->state = COLUMBA_ERASE_COMPLETE;
    } else if (strcmp(state, "none") != 0) {
        erase->state = COLUMBA_ERASE_PENDING;
    }
    (erase->verb == submit || erase->verb == submit_known ? successor_next
                                                          : progress_report)(erase);
}

static void version_handle(struct erase_call *erase, const char *response);

static void failure_handle(struct erase_call *erase, const struct columba_error_info *error)
{
    const bool is_queue_request = erase->handle == state_handle;
    const bool is_first = erase->nodes == NULL && !is_queue_request;
    if (error->code == COLUMBA_ERROR_NOT_SUPPORTED && is_first) {
        future_refuse(erase->future, ERR_FORBIDDEN, "erasing needs an operator identity");
    } else if (error->code == COLUMBA_ERROR_INVALID && erase->verb == submit_known) {
        erase->verb = submit; /* a node of format 23 cannot check the name */
        version_handle(erase, "");
    } else if (error->code == COLUMBA_ERROR_NOT_FOUND && erase->cursor.task[0] != '\0') {
        /* A node forgets old tasks. The next call starts it again. */
        memset(erase->cursor.task, 0, TASK_ID_BYTES);
        progress_report(erase);
    } else {
        erase->future->error = *error;
        future_done(erase->future);
    }
}

static void request_ended(struct columba_future *request, void *user)
{
    struct erase_call *erase = user;
    if (erase != NULL) {
        COLUMBA_ASSERT(erase->request == request);
        erase->request = NULL;
        if (request->error.code == COLUMBA_ERROR_OK) {
            erase->handle(erase, columba_future_json(request));
        } else {
            failure_handle(erase, &request->error);
        }
    }
    columba_future_destroy(request);
}

/* `words` is the command and its arguments, up to an empty one. */
static void node_request(struct erase_call *erase, const char *const *words, erase_handler handle)
{
    struct columba_future *future = erase->future;
    if (future->is_done) {
        return;
    }
    const uint64_t now_ms = library_now(future->client);
    const struct columba_call call = {
        .timeout_ms = future->deadline_ms > now_ms ? (uint32_t)(future->deadline_ms - now_ms) : 1};
    const char *node = erase->nodes != NULL ? erase->progress.node : NULL;
    size_t count = 0;
    while (words[count + 1][0] != '\0') {
        count++;
    }
    erase->handle = handle;
    erase->request =
        columba_admin(future->client, node, words[0], count > 0 ? words + 1 : NULL, count, &call);
    if (erase->request == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else {
        columba_future_set_callback(erase->request, request_ended, erase);
    }
}

static uint32_t step_of(const struct erase_call *erase)
{
    return bytes_get_u32_be(erase->cursor.step);
}

static void step_set(struct erase_call *erase, uint32_t step)
{
    bytes_put_u32_be(erase->cursor.step, step);
    bytes_put_u64_be(erase->cursor.step_since_ms, client_unix_ms(erase->future->client->core));
    memset(erase->cursor.task, 0, TASK_ID_BYTES);
}

static void counts_handle(struct erase_call *erase, const char *response)
{
    erase->progress.counts = call_copy(erase->future, slice_of_text(response));
    step_set(erase, step_of(erase) + 1);
    progress_report(erase);
}

static void task_handle(struct erase_call *erase, const char *response)
{
    const char *state = json_select(erase, "SELECT ?1->>'state'", response);
    const char *text = json_select(erase, "SELECT ?1->>'text'", response);
    if (strcmp(state, "done") == 0) {
        node_request(erase, (const char *[]){"erase", "result", ""}, counts_handle);
    } else if (strcmp(state, "running") == 0) {
        progress_report(erase);
    } else if (!erase->future->is_done) {
        future_refuse(erase->future, ERR_CANCELLED,
                      "the erasure on %s has the state %s (%s); start it again",
                      erase->progress.node, state, text);
    }
}

static void start_handle(struct erase_call *erase, const char *response)
{
    snprintf(erase->cursor.task, TASK_ID_BYTES, "%s",
             json_select(erase, "SELECT ?1->>'task'", response));
    progress_report(erase);
}

static void step_run(struct erase_call *erase);

static void hints_handle(struct erase_call *erase, const char *response)
{
    const char *node = erase->progress.node;
    const char *target = json_select(erase, "SELECT value" NODES, response);
    const char *full_disks = json_select(erase, "SELECT ?1->>'full_disks'", response);
    const uint64_t until_ms = bytes_get_u64_be(erase->cursor.step_since_ms) + HINTS_WAIT_MS;
    if (erase->future->is_done) {
        return;
    }
    if (target[0] == '\0') {
        step_set(erase, step_of(erase) + 1);
        step_run(erase);
    } else if (full_disks[0] != '\0') {
        future_refuse(erase->future, ERR_UNAVAILABLE,
                      "%s has hints to deliver, but the data disk is full on %s: repeat the "
                      "erasure when there is space, or after 'columbactl hints truncate --node %s'",
                      node, full_disks, node);
    } else if (client_unix_ms(erase->future->client->core) > until_ms) {
        future_refuse(erase->future, ERR_UNAVAILABLE,
                      "%s still has hints to deliver; see 'columbactl hints list'", node);
    } else {
        progress_report(erase);
    }
}

static void step_run(struct erase_call *erase)
{
    const uint32_t step = step_of(erase);
    char sql[32];
    COLUMBA_ASSERT(erase->node_count > 0 && step <= 2 * erase->node_count);
    if (step == 2 * erase->node_count) {
        erase->progress.is_done = true;
        successor_next(erase);
        return;
    }
    snprintf(sql, sizeof(sql), "SELECT ?1->>%u", step % erase->node_count);
    erase->progress.node = json_select(erase, sql, erase->nodes);
    if (step < erase->node_count) {
        node_request(erase, (const char *[]){"hints", "list", ""}, hints_handle);
    } else if (erase->cursor.task[0] != '\0') {
        node_request(erase, (const char *[]){"tasks", "show", erase->cursor.task, ""}, task_handle);
    } else {
        const char *order[] = {"erase", erase->scope, erase->subject, erase->keyspace, ""};
        node_request(erase, order, start_handle);
    }
}

static void cursor_bind(struct erase_call *erase, const char *hosts)
{
    const char *const parts[] = {erase->scope, erase->subject, erase->keyspace, hosts,
                                 erase->is_partial ? "partial" : ""};
    uint8_t binding[sizeof(erase->cursor.binding)];
    crypto_generichash_state hash;
    crypto_generichash_init(&hash, NULL, 0, sizeof(binding));
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        crypto_generichash_update(&hash, (const uint8_t *)parts[i], strlen(parts[i]) + 1);
    }
    crypto_generichash_final(&hash, binding, sizeof(binding));
    if (memcmp(binding, erase->cursor.binding, sizeof(binding)) != 0 ||
        step_of(erase) > 2 * erase->node_count) {
        memcpy(erase->cursor.binding, binding, sizeof(binding));
        step_set(erase, erase->is_partial ? erase->node_count : 0);
    }
}

static void keyspace_note(struct erase_call *erase)
{
    const struct slice keyspace = client_keyspace_asked(erase->future->client->core);
    if (keyspace.size > 0) {
        snprintf(erase->keyspace, sizeof(erase->keyspace), "%.*s", (int)keyspace.size,
                 (const char *)keyspace.data);
    }
}

/* The client is now connected, and known to be an administrator. */
static void version_handle(struct erase_call *erase, const char *response)
{
    (void)response;
    keyspace_note(erase);
    const char *words[] = {"erase", erase->verb, erase->scope, erase->subject, erase->keyspace, ""};
    node_request(erase, words, state_handle);
}

static void status_handle(struct erase_call *erase, const char *status)
{
    const char *down = json_select(erase, "SELECT value->>'name'" NODES "WHERE NOT" IS_UP, status);
    const char *count = json_select(erase, "SELECT count(*)" NODES "WHERE" IS_UP, status);
    const char *hosts =
        json_select(erase, "SELECT group_concat(value->>'host_id')" NODES "WHERE" IS_UP, status);
    erase->nodes =
        json_select(erase, "SELECT json_group_array(value->>'name')" NODES "WHERE" IS_UP, status);
    erase->node_count = (uint32_t)strtoul(count, NULL, 10);
    if (erase->future->is_done) {
        return;
    }
    keyspace_note(erase);
    if (down[0] != '\0' && !erase->is_partial) {
        future_refuse(erase->future, ERR_UNAVAILABLE, "%s is down; an erasure needs every node",
                      down);
    } else if (erase->node_count == 0) {
        future_refuse(erase->future, ERR_MALFORMED, "the cluster's status lists no running node");
    } else {
        cursor_bind(erase, hosts);
        step_run(erase);
    }
}

static const char *order_problem(const struct columba_erase_order *order)
{
    if ((order->user == NULL) == (order->conversation == NULL)) {
        return "set either user or conversation";
    }
    if (order->with_messages && order->user == NULL) {
        return "with_messages: only for a user";
    }
    const bool is_cursor = order->cursor_bytes == sizeof(struct erase_cursor);
    return is_cursor || order->cursor_bytes == 0 ? NULL
                                                 : "cursor: expected that of an earlier erase call";
}

/* Nodes get only the name's hash, so they would report success for one that cannot exist. */
static bool order_read(struct erase_call *erase, const struct columba_erase_order *order)
{
    const bool is_user = order->user != NULL;
    struct slice name;
    erase->scope = is_user ? "user" : "conversation";
    if (!call_name(erase->future, erase->scope, is_user ? order->user : order->conversation,
                   &name)) {
        return false;
    }
    const struct id subject = id_of_name(is_user ? ID_USER : ID_CONVERSATION, name);
    id_to_text(&subject, erase->subject);
    struct slice pair[2];
    if (!is_user && pair_users(name, &pair[0], &pair[1]) && !slice_equal(pair[0], pair[1]) &&
        pair_generation_of(pair[0], pair[1], name) == 0) {
        erase->pair[0] = slice_of(call_copy(erase->future, pair[0]), pair[0].size);
        erase->pair[1] = slice_of(call_copy(erase->future, pair[1]), pair[1].size);
    }
    if (order->with_messages) {
        erase->scope = "user-and-messages";
    }
    erase->is_partial = order->is_partial;
    if (order->cursor_bytes > 0) {
        memcpy(&erase->cursor, order->cursor, sizeof(erase->cursor));
        erase->cursor.task[TASK_ID_BYTES - 1] = '\0';
    }
    return true;
}

static void erase_begin(struct columba_future *future, const struct columba_erase_order *order,
                        const char *verb)
{
    struct erase_call *erase = call_allocate(future, 1, sizeof(*erase));
    if (erase == NULL) {
        return;
    }
    *erase = (struct erase_call){.future = future,
                                 .verb = verb,
                                 .progress = {.cursor = &erase->cursor,
                                              .cursor_bytes = sizeof(erase->cursor),
                                              .node = "",
                                              .task = erase->cursor.task,
                                              .counts = "{}"}};
    future->state = erase;
    future->left = erase_left;
    if (sqlite3_open(":memory:", &erase->parser) != SQLITE_OK) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else if (order_read(erase, order)) {
        node_request(erase, (const char *[]){verb != NULL ? "version" : "status", ""},
                     verb != NULL ? version_handle : status_handle);
    }
}

static struct columba_future *erase_call(struct columba_client *client, const char *verb,
                                         const struct columba_erase_order *order,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_erase_order own;
    if (!call_is_begun(future) || !call_arguments(future, order, &own, sizeof(own))) {
        return call_end(future);
    }
    const char *problem = order_problem(&own);
    if (!id_is_zero(&future->delegation.user)) {
        future_refuse(future, ERR_FORBIDDEN, "erasing needs an operator identity, and no as_user");
    } else if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
    } else if (verb != NULL && (own.cursor_bytes > 0 || own.is_partial)) {
        future_refuse(future, ERR_INVALID, "cursor, is_partial: only for columba_erase");
    } else if (verb == NULL && own.requires_data) {
        future_refuse(future, ERR_INVALID, "requires_data: only for columba_erase_submit");
    } else {
        erase_begin(future, &own, verb == submit && own.requires_data ? submit_known : verb);
    }
    return call_end(future);
}

struct columba_future *columba_erase(struct columba_client *client,
                                     const struct columba_erase_order *order,
                                     const struct columba_call *call)
{
    return erase_call(client, NULL, order, call);
}

struct columba_future *columba_erase_submit(struct columba_client *client,
                                            const struct columba_erase_order *order,
                                            const struct columba_call *call)
{
    return erase_call(client, submit, order, call);
}

struct columba_future *columba_erase_status(struct columba_client *client,
                                            const struct columba_erase_order *order,
                                            const struct columba_call *call)
{
    return erase_call(client, "status", order, call);
}

enum columba_erase_state columba_future_erase_state(const struct columba_future *future)
{
    if (future == NULL || future->result_kind != RESULT_ERASE) {
        return COLUMBA_ERASE_NONE;
    }
    const struct erase_call *erase = future->state;
    return erase->state;
}

const struct columba_erase_progress *columba_future_erase(const struct columba_future *future)
{
    if (future == NULL || future->result_kind != RESULT_ERASE) {
        return NULL;
    }
    const struct erase_call *erase = future->state;
    return erase->verb == NULL ? &erase->progress : NULL;
}
