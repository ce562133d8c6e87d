/*
 * The word to a conversation's replicas that something is fanned out, so that they take it out of
 * their outboxes (replica/outbox.h): gathered for each peer, and sent at the end of the turn. One
 * that is lost costs a take-over, which is idempotent; so it needs no answer.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_DONE_H
#define COLUMBA_NODE_CORE_COORDINATOR_DONE_H

struct core;
struct message_outbox_entry;

void done_tell(struct core *core, const struct message_outbox_entry *entry);
void done_flush(struct core *core);

#endif
