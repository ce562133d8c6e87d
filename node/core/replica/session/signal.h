/*
 * Signals: what is told to the devices that listen now, and never stored: somebody is writing, has
 * received, has read. A signal waits with the session for the device's next question, or answers
 * the one that is parked. A newer one takes the place of one that says the same of the same user
 * in the same conversation; what is older than SIGNAL_MAX_AGE_MS, or finds no room, is dropped.
 *
 * They are never in the way of messages: an answer has events first, and a device that was told of
 * signals is left alone with them for SIGNAL_PAUSE_MS.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_SIGNAL_H
#define COLUMBA_NODE_CORE_REPLICA_SIGNAL_H

#include "node/core/replica/session/session.h"

#define SIGNAL_MAX_AGE_MS 10000u
#define SIGNAL_PAUSE_MS 250u
/* Of one session: a group where everybody is writing. */
#define SESSION_SIGNALS_MAX 16u
/* Of all sessions of a node; 12 MB where names are short. */
#define SIGNALS_MAX (1u << 16)

/* Into the sessions of its users that are here; those that are to be answered are in
 * sessions.signalled then. */
void replica_tell(struct core *core, const struct message_tell *tell);

/* Is there something to tell now? What is too old goes. */
bool signals_are_due(struct core *core, struct session *session);
/* They will be due: the session is found in sessions.signalled then. */
void signals_wait(struct core *core, struct session *session);
/* Moves up to `room` of them into an answer; how many. What they point to lives as long as the
 * step's effects. */
uint32_t signals_take(struct core *core, struct session *session, uint32_t room,
                      struct message_sync_event *out_events);
/* Sessions whose pause is over go to sessions.signalled. */
void signals_tick(struct core *core);
/* When the first pause is over; UINT64_MAX: there is none. */
uint64_t signals_next_due_ms(const struct core *core);

#endif
