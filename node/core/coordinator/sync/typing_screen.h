/*
 * Keeps a user's typing from those who have blocked that user. A session is on a replica of its
 * user, so one local read covers all listeners. The rows that it returns do not say whose they are:
 * where one is a block, each half of the listeners is read again.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_TYPING_SCREEN_H
#define COLUMBA_NODE_CORE_COORDINATOR_TYPING_SCREEN_H

#include "node/core/machine/op.h"

/* Passes the signal to replica_tell. Typing that cannot be checked is dropped. */
void typing_screen(struct core *core, const struct message_tell *tell);

#endif
