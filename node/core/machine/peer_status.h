/*
 * Whether a peer has done what it was asked for. A refusal must not pass for success, nor what does
 * not answer the question for a refusal. Answers with rows: coordinator/peer_answer.h.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_PEER_STATUS_H
#define COLUMBA_NODE_CORE_MACHINE_PEER_STATUS_H

#include "proto/message.h"

/* Of an answer that is not of the kind that was asked for: why it refuses, or `otherwise`. */
enum columba_error peer_refusal(const struct message *message, enum columba_error otherwise);
/* An answer to a write: `error` says how it went. */
struct message_written peer_written(const struct message *message);
/* For UNAVAILABLE from replicas that are up: says so, and counts the `usable` ones, a bitmap. */
void status_explain_excluded(struct message_status *status, uint16_t usable);

#endif
