#include "node/shell/audit/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/name.h"
#include "base/utf8.h"
#include "base/wall_clock.h"
#include "node/shell/node.h"

/* A longer argument is cut. */
#define ARGUMENT_BYTES 256u

/* ---- the file ---- */

static int file_open(const struct node *node)
{
    return open(node->config->audit_log, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
}

/* What is there of a line that was cut off stays, as a line of its own. */
static void end_find(struct node *node)
{
    struct audit *audit = &node->audit;
    if (!audit->knows_end) {
        bool is_torn = audit_chain_resume(&audit->chain, node->config->audit_log);
        audit->knows_end = !is_torn || write(audit->file, "\n", 1) == 1;
    }
}

enum columba_error audit_open(struct node *node, char *out_text)
{
    if (*node->config->audit_log == '\0') {
        return COLUMBA_OK;
    }
    node->audit.file = file_open(node);
    if (node->audit.file < 0) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "audit_log %s: %s", node->config->audit_log,
                 strerror(errno));
        return ERR_CONFIGURATION;
    }
    end_find(node); /* now: it may be rotated before the first line */
    return COLUMBA_OK;
}

void audit_close(struct node *node)
{
    if (node->audit.file >= 0) {
        close(node->audit.file);
        node->audit.file = -1;
    }
}

static void failure_tell(struct node *node)
{
    uint64_t left_out;
    int failed = errno;
    if (log_limit_allows(&node->audit.failures, node_now_ms(node), &left_out)) {
        log_error(node->log, "audit", "%s cannot be written: %s; audit records are being lost",
                  node->config->audit_log, strerror(failed));
    }
}

/* ---- lines ---- */

static json_t *text_json(struct slice text)
{
    char shown[ARGUMENT_BYTES];
    snprintf(shown, sizeof shown, "%.*s", (int)text.size, (const char *)text.data);
    utf8_hide(shown);
    return json_string(shown);
}

static json_t *line_new(const struct node *node)
{
    char time[LOG_TIME_BYTES];
    log_time(wall_clock_ms(), time);
    return json_pack("{s:s, s:s}", "time", time, "node", node->config->node_name);
}

static json_t *id_json(const struct id *id)
{
    char text[ID_TEXT_BYTES];
    id_to_text(id, text);
    return json_string(text);
}

static void asker_add(json_t *line, enum certificate_kind kind, const struct id *id)
{
    bool is_known = kind != CERTIFICATE_NONE;
    json_object_set_new(line, "who",
                        is_known ? json_string(certificate_kind_name(kind)) : json_null());
    if (is_known) {
        json_object_set_new(line, "id", id_json(id));
    }
}

static json_t *line_begin(const struct node *node, const struct stream *stream, const char *act)
{
    static const struct certificate none = {.kind = CERTIFICATE_NONE};
    const struct channel *channel = stream->channel;
    const struct certificate *asker =
        channel != NULL && channel->is_proven ? &channel->other : &none;
    char from[ADDRESS_TEXT_BYTES] = "?", key[2 * sizeof asker->key + 1];
    struct address address;
    if (stream_address(stream, &address)) {
        address_format(&address, from);
    }
    json_t *line = line_new(node);
    json_object_set_new(line, "from", json_string(from));
    asker_add(line, asker->kind, &asker->subject);
    if (asker->kind == CERTIFICATE_USER) {
        sodium_bin2hex(key, sizeof key, asker->key, sizeof asker->key);
        json_object_set_new(line, "key", json_string(key));
    }
    json_object_set_new(line, "act", json_string(act));
    return line;
}

static void line_end(struct node *node, json_t *line)
{
    struct audit *audit = &node->audit;
    end_find(node);
    json_object_set_new(line, "previous",
                        *audit->chain.last != '\0' ? json_string(audit->chain.last) : json_null());
    char *text = json_dumps(line, JSON_COMPACT);
    json_decref(line);
    size_t size = text == NULL ? 0 : strlen(text);
    errno = text == NULL ? ENOMEM : ENOSPC; /* a short write sets none */
    if (text != NULL) {
        text[size] = '\n'; /* in the place of the end */
    }
    audit->knows_end =
        audit->knows_end && text != NULL && write(audit->file, text, size + 1) == (ssize_t)size + 1;
    if (audit->knows_end) {
        audit_chain_add(&audit->chain, slice_of(text, size));
    } else {
        failure_tell(node);
    }
    free(text);
}

void audit_look(struct node *node)
{
    struct stat own, there;
    if (node->audit.file < 0 || fstat(node->audit.file, &own) != 0 ||
        (stat(node->config->audit_log, &there) == 0 && there.st_ino == own.st_ino &&
         there.st_dev == own.st_dev)) {
        return;
    }
    int next = file_open(node);
    if (next < 0) {
        failure_tell(node); /* the old one is still there for it */
        return;
    }
    close(node->audit.file);
    node->audit.file = next;
    node->audit.knows_end = false;
    /* Where a node that starts before the next line finds the chain. */
    json_t *line = line_new(node);
    json_object_set_new(line, "act", json_string("rotated"));
    line_end(node, line);
}

void audit_command(struct node *node, const struct stream *stream,
                   const struct message_admin *command)
{
    char act[ARGUMENT_BYTES];
    if (node->audit.file < 0) {
        return;
    }
    snprintf(act, sizeof act, "%.*s", (int)command->command.size,
             (const char *)command->command.data);
    json_t *line = line_begin(node, stream, act);
    json_t *arguments = json_array();
    for (uint32_t i = 0; i < command->argument_count; i++) {
        json_array_append_new(arguments, text_json(command->arguments[i]));
    }
    json_object_set_new(line, "arguments", arguments);
    line_end(node, line);
}

void audit_local(struct node *node, const char *act, const char *argument)
{
    if (node->audit.file >= 0) {
        json_t *line = line_new(node);
        json_object_update_new(line, json_pack("{s:s, s:[s]}", "act", act, "arguments", argument));
        line_end(node, line);
    }
}

void audit_bulk(struct connection *connection, const struct message *request)
{
    enum { IMPORT, EXPORT, CHANGES } kind = IMPORT;
    static const char *const acts[] = {"import", "export", "changes"};
    if (request->type == MESSAGE_USER_SUSPEND && name_problem(request->user_suspend.user) == NULL) {
        const struct message_admin suspend = {
            .command = slice_of_text(request->user_suspend.is_suspended ? "suspend" : "unsuspend"),
            .arguments = &request->user_suspend.user,
            .argument_count = 1};
        audit_command(connection->node, &connection->stream, &suspend);
    }
    if (request->type == MESSAGE_TABLE_CLEAR && request->table_clear.position.size == 0 &&
        name_problem(request->table_clear.table) == NULL) {
        const struct message_admin clear = {
            .command = slice_of_text(request->table_clear.drops ? "drop-table" : "truncate-table"),
            .arguments = &request->table_clear.table,
            .argument_count = 1};
        audit_command(connection->node, &connection->stream, &clear);
    }
    if (request->type == MESSAGE_RECORDS_READ) {
        kind = request->records_read.is_stream ? CHANGES : EXPORT;
    } else if (request->type != MESSAGE_RECORDS_MERGE && request->type != MESSAGE_HISTORY_IMPORT) {
        return;
    }
    const bool begins_scan = kind == EXPORT && request->records_read.position.size == 0;
    if (!begins_scan && (connection->audited & 1u << kind) != 0) {
        return;
    }
    connection->audited |= (uint8_t)(1u << kind);
    const struct topology_keyspace *keyspace =
        topology_keyspace_by_number(connection->node->topology, connection->keyspace);
    COLUMBA_ASSERT(keyspace != NULL); /* connections end with the topology that admitted them */
    struct slice name = keyspace->name;
    audit_command(connection->node, &connection->stream,
                  &(struct message_admin){.command = slice_of_text(acts[kind]),
                                          .arguments = &name,
                                          .argument_count = 1});
}

bool audit_is_denial(enum columba_error error)
{
    return error == ERR_FORBIDDEN || error == ERR_NOT_A_MEMBER || error == ERR_NOT_ALLOWED ||
           error == ERR_NOT_THE_SENDER || error == ERR_WRONG_SENDER || error == ERR_UNLINKED ||
           error == ERR_UNTRUSTED || error == ERR_SUSPENDED;
}

void audit_refusal(struct node *node, const struct stream *stream, const char *act,
                   enum columba_error error, const char *text)
{
    uint64_t left_out;
    const bool is_stranger = passport_flaw(node, stream, ROLE_CLIENT) != NULL;
    struct log_limit *limit = is_stranger ? &node->audit.strangers : &node->audit.refusals;
    /* All of them, where the log has some or none. */
    node->counters.requests_forbidden += error == ERR_FORBIDDEN ? 1 : 0;
    if (node->audit.file < 0 || !log_limit_allows(limit, node_now_ms(node), &left_out)) {
        return;
    }
    json_t *line = line_begin(node, stream, act);
    json_object_set_new(line, "error", json_string(error_name(error)));
    json_object_set_new(line, "text", text_json(slice_of_text(text)));
    if (left_out > 0) {
        json_object_set_new(line, "left_out", json_integer((json_int_t)left_out));
    }
    line_end(node, line);
}

/* ---- changes of members ---- */

/* As in certificates: in no keyspace. */
static json_t *user_json(const uint8_t *bytes)
{
    struct id user;
    memcpy(user.bytes, bytes, ID_BYTES);
    id_keyspace_set(&user, 0);
    return id_is_zero(&user) ? json_null() : id_json(&user);
}

/* To hang up before it is written hides the address only. */
static json_t *act_line_begin(struct node *node, const struct act_note *note)
{
    static const char *const acts[] = {
        [ACT_ADD] = "add", [ACT_REMOVE] = "remove", [ACT_ROLE] = "role"};
    COLUMBA_ASSERT(note->record.kind >= ACT_ADD && note->record.kind <= ACT_ROLE);
    const char *act = note->is_new ? "create" : acts[note->record.kind];
    if (note->ban != BAN_UNCHANGED) {
        act = note->ban == BAN_SET ? "ban" : "unban";
    }
    const struct request *request = requests_find(&node->requests, note->request_id);
    if (request != NULL && request->connection != NULL) {
        return line_begin(node, &request->connection->stream, act);
    }
    json_t *line = line_new(node);
    if (request != NULL) {
        asker_add(line, (enum certificate_kind)request->asker_kind, &request->asker);
    }
    json_object_set_new(line, "act", json_string(act));
    return line;
}

void audit_act(struct node *node, const struct act_note *note)
{
    static const char *const roles[] = {
        [MEMBER_PLAIN] = "member", [MEMBER_ADMIN] = "admin", [MEMBER_OWNER] = "owner"};
    const struct act_record *record = &note->record;
    if (node->audit.file < 0) {
        return;
    }
    json_t *line = act_line_begin(node, note);
    json_t *members = json_array();
    for (uint32_t i = 0; i < record->user_count; i++) {
        json_array_append_new(members, user_json(record->users + (size_t)i * ID_BYTES));
    }
    json_object_set_new(line, "conversation", id_json(&note->conversation));
    json_object_set_new(line, "version", json_sprintf("%016" PRIx64, note->version));
    json_object_set_new(line, "by", user_json(note->actor.bytes));
    json_object_set_new(line, "members", members);
    if (record->kind != ACT_REMOVE) {
        json_object_set_new(line, "role", json_string(roles[record->role]));
    }
    if (!id_is_zero(&note->owner)) {
        json_object_set_new(line, "owner", user_json(note->owner.bytes));
    }
    if (note->status.error != COLUMBA_OK) {
        json_object_set_new(line, "error", json_string(error_name(note->status.error)));
        json_object_set_new(line, "may_be_applied", json_boolean(note->status.outcome_unknown));
    }
    line_end(node, line);
}
