/*
 * Sends the steps of a traced request to its client (proto/frame.h), each with its time.
 *
 * A user's identity gets only the last step. The others would show what the node looks up about
 * other users, such as whether one of them has blocked the sender.
 */
#ifndef COLUMBA_NODE_SHELL_NET_TRACED_H
#define COLUMBA_NODE_SHELL_NET_TRACED_H

#include "node/shell/net/requests.h"

/* Whether the core is to note the request's steps. */
bool traced_shows_steps(const struct request *request);
void traced_step_send(struct request *request, const struct message_trace *step);
/* Just before the response. */
void traced_end_send(struct request *request);

#endif
