/*
 * Conversations whose queue waits for another user's device: for a recipient's first one, or for
 * one that lets this device into the group. That can take for ever, so the status counts them
 * apart.
 *
 * They are kept in memory, so each run of the program tries again before it calls them waiting.
 */
#ifndef COLUMBA_CLIENT_STORE_QUEUE_WAITING_H
#define COLUMBA_CLIENT_STORE_QUEUE_WAITING_H

#include "client/store/internal.h"

/* After each answer to the sender's message or change. */
void waiting_note(const struct sender *sender, enum columba_error_code code);
/* Inside a transaction: the queued messages and changes of those conversations. */
uint32_t waiting_count(struct columba_store *store);
void waiting_clear(struct columba_store *store);

#endif
