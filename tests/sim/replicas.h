/*
 * What the hosts have stored, compared with each other: the replicas of a row hold the same bytes,
 * and nobody else holds any.
 */
#ifndef COLUMBA_SIM_REPLICAS_H
#define COLUMBA_SIM_REPLICAS_H

#include "tests/sim/world.h"

/* Once everything was read at ALL. What belongs to a conversation that is not known to exist was
 * not read, and is left out. */
void replicas_compare(struct world *world);
/* The same before anybody has read: of conversations alone, since what came for a user is in the
 * inbox only when somebody asks for it. */
void replicas_compare_unread(struct world *world);
/* Once no doubt is left: the rows of messages. */
void replicas_compare_messages(struct world *world);
/* Once they have compared themselves: all rows, whoever read them. */
void replicas_compare_all(struct world *world);

/* Has each replica of the conversation heard of the same setting of its retention? One that has
 * missed any may take a message by an older one, also where it has the same time from before. */
bool replicas_agree_on_retention(const struct world *world, const struct id *conversation);
/* Does a replica keep the message for so short that it is over by then? */
bool replicas_have_it_over(const struct world *world, const struct id *conversation,
                           const struct id *message, uint64_t unix_ms);
/* Has a replica settled its body, and with that forgotten its stamp? */
bool replicas_have_it_settled(const struct world *world, const struct id *conversation,
                              const struct id *message);
/* The Unix time in the highest stamp that a replica has for the message; 0: none has one. */
uint64_t replicas_stamp_ms(const struct world *world, const struct id *conversation,
                           const struct id *message);
/* The earliest time from which on a replica lets the member read. */
uint64_t replicas_reading_ms(const struct world *world, const struct id *conversation,
                             const struct id *user);

#endif
