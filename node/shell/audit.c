#include "node/shell/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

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
        log_error(node->log, "audit", "%s cannot be written: %s; what should stand in it is lost",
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

static json_t *line_begin(const struct node *node, const struct stream *stream, const char *act)
{
    const struct channel *channel = stream->channel;
    bool is_known =
        channel != NULL && channel->is_proven && channel->other.kind != CERTIFICATE_NONE;
    char from[ADDRESS_TEXT_BYTES] = "?", id[ID_TEXT_BYTES];
    struct address address;
    if (stream_address(stream, &address)) {
        address_format(&address, from);
    }
    json_t *line = line_new(node);
    json_object_set_new(line, "from", json_string(from));
    json_object_set_new(line, "who",
                        is_known ? json_string(certificate_kind_name(channel->other.kind))
                                 : json_null());
    if (is_known) {
        id_to_text(&channel->other.subject, id);
        json_object_set_new(line, "id", json_string(id));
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

void audit_refusal(struct node *node, const struct stream *stream, const char *act,
                   enum columba_error error, const char *text)
{
    uint64_t left_out;
    const bool is_stranger = passport_flaw(node, stream, ROLE_CLIENT) != NULL;
    struct log_limit *limit = is_stranger ? &node->audit.strangers : &node->audit.refusals;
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
