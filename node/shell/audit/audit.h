/*
 * The audit log: who gave this node which command, and who was refused; when, and from where. One
 * object a line, appended to the file that the configuration names (audit_log):
 *
 *   {"time": "2026-01-31T12:59:00.123Z", "node": "node1",
 *    "from": "192.0.2.7:50412", "who": "operator",    whose certificate it showed; null: none
 *    "id": "8-4-4-4-12 hex",                          and the name in it: `columbactl keys list`
 *    "key": "64 hex",                                 of a user: which device's
 *    "act": "removenode", "arguments": ["node3"]}     an administrator's command, as it begins
 *   { …, "act": "SEND", "error": "FORBIDDEN", "text": "…"}   a refused request, command, connection
 *   { …, "act": "create" | "add" | "remove" | "role",  with audit_members, as it is written:
 *    "conversation": id, "version": "16 hex",
 *    "by": id, "members": [id, …],                    by null: an administrator, or this node
 *    "role": "member" | "admin" | "owner",            that they are given
 *    "owner": id}                                     who is one now, as maker or heir
 *   { …, "error": "TIMEOUT", "may_be_applied": true}  the same again, if it has failed
 *   { …, "act": "export" | "changes" | "import", "arguments": [keyspace]}   of a whole keyspace
 *   {"time": …, "node": …, "act": "reload", "arguments": ["SIGHUP"]}   done on the machine itself
 *   { …, "left_out": 17}                              so many refused ones before it
 *   {"time": …, "node": …, "act": "rotated"}          the first line of a file that was begun anew
 *   { …, "previous": "64 hex"}                        in each: audit_chain.h
 *
 * Neither what people write nor keys are in it, and no command that only asks, unless it is
 * refused. Whoever can reach the port can be refused as often as he likes: of that the log takes as
 * much as log_limit.h says, and as much again of those who are let in, so that no stranger hides
 * what they try. The file is begun anew when it was renamed or removed, as logrotate does it.
 *
 * Belongs to the core thread: a line is one write, without a sync.
 */
#ifndef COLUMBA_NODE_SHELL_AUDIT_H
#define COLUMBA_NODE_SHELL_AUDIT_H

#include "base/error.h"
#include "node/shell/audit/audit_chain.h"
#include "node/shell/os/log_limit.h"
#include "node/shell/net/stream.h"

struct act_note;
struct connection;
struct node;

struct audit {
    int file; /* -1: none */
    struct audit_chain chain;
    bool knows_end; /* of the file: not at the start, nor behind a write that has failed */
    struct log_limit refusals;  /* of clients whose certificate is good */
    struct log_limit strangers; /* of all others */
    struct log_limit failures;
};

/* ERR_CONFIGURATION: the file cannot be written; out_text (CONFIG_PROBLEM_BYTES) says why. */
enum columba_error audit_open(struct node *node, char *out_text);
void audit_close(struct node *node);
/* Begins the file anew if it was taken away. */
void audit_look(struct node *node);

void audit_command(struct node *node, const struct stream *stream,
                   const struct message_admin *command);
/* A change that came by a signal, a file or a flag, so nobody is known to have made it. */
void audit_local(struct node *node, const char *act, const char *argument);
/* Records a request that reads or writes a whole keyspace: the start of each scan, and the first
 * of its kind on a connection, since one can be continued on any node. Ignores other requests. */
void audit_bulk(struct connection *connection, const struct message *request);
/* Whether an error of the core denies access, as opposed to reporting a mistake or a failure. */
bool audit_is_denial(enum columba_error error);
void audit_act(struct node *node, const struct act_note *note);
/* `act`: what was wanted. */
void audit_refusal(struct node *node, const struct stream *stream, const char *act,
                   enum columba_error error, const char *text);

#endif
