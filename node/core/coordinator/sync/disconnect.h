/*
 * A device whose connection closes has gone, unless it polls again within
 * DISCONNECT_GRACE_MS. Its row then says so, as if it had closed its session, but without the
 * positions, which it has not confirmed.
 *
 * The device may have moved to another node instead. The write therefore bears the time of the last
 * poll here, and loses against that node's. If it wins all the same, that node sees it pass and
 * writes again (sessions_meet_row).
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_DISCONNECT_H
#define COLUMBA_NODE_CORE_COORDINATOR_DISCONNECT_H

#include "node/core/replica/session/session.h"

/* Long enough for a phone to replace its connection, which must cost no write. */
#define DISCONNECT_GRACE_MS 2000U

/* A connection on which this user has polled has closed. */
void disconnect_note(struct core *core, uint64_t connection, const struct id *user);
void disconnect_tick(struct core *core);
uint64_t disconnect_next_due_ms(const struct core *core);

#endif
