/*
 * One host at a time runs for 100 ms of every 400, so that clients hedge. Clients soon avoid such a
 * host, so the stutter moves on to another.
 *
 * The model knows only of one attempt at a hedged send. Its checks of history, unread counts,
 * events and pushes therefore hold that send to the rules of any other. This part adds the
 * backend's check: actors send as users, and the backend rejects some ids, whichever coordinator
 * asks.
 */
#ifndef COLUMBA_SIM_STUTTER_H
#define COLUMBA_SIM_STUTTER_H

#include "tests/sim/model/model.h"
#include "tests/sim/world.h"

/* Until the world is calm. */
void stutter_start(struct world *world);
/* The user for whom a request speaks; zero: none. */
struct id stutter_identity(const struct world *world, uint32_t endpoint,
                           const struct message *request);
/* A host calls the backend. */
void stutter_backend_call(struct host *host, const struct check_subject *subject);
/* An actor's library has finished a send. */
void stutter_send_ended(struct world *world, const struct message_send *send, bool was_hedged,
                        enum columba_error error);
/* At the end. */
void stutter_check(struct world *world);

#endif
