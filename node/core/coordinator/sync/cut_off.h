/*
 * A node is cut off for a user when the replicas that it cannot hear are a quorum by themselves.
 * They can then accept messages that this node never sees. It rejects the user's polls with
 * UNAVAILABLE, after which every library asks another node.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CUT_OFF_H
#define COLUMBA_NODE_CORE_COORDINATOR_CUT_OFF_H

#include "node/core/replica/session/session.h"

/* True: `out_status` is the rejection. */
bool cut_off_check(const struct core *core, const struct session *session,
                   struct message_status *out_status);
/* A poll begins to wait: the silence of its user's other replicas must be noticed. */
void cut_off_watch(struct core *core, const struct session *session);
/* After a peer has fallen silent or gone down, rejects the waiting polls that are cut off. */
void cut_off_tick(struct core *core);

#endif
