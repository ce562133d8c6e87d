/*
 * What makes a conversation a channel, for the audit: the model says when it may have become one,
 * the replicas whether it is written down.
 */
#ifndef COLUMBA_SIM_CHANNELS_H
#define COLUMBA_SIM_CHANNELS_H

#include <stdbool.h>

#include "tests/sim/model/model.h"
#include "tests/sim/world.h"

/* When a creation first asked for more members than are fanned out to; NEVER: none did. What was
 * known before was sent to a group. */
uint64_t channel_asked_at_us(const struct world *world, const struct model_conversation *channel);
/* So many are known to be members that it is one for sure. */
bool channel_is_known(const struct world *world, const struct model_conversation *channel);
/* Was the message there before somebody was to come into what was a channel by then? It is nothing
 * new to them, to the message: stamps tell which came first, as long as clocks are no worse than
 * nodes put up with. */
bool channel_message_is_of_before(const struct world *world,
                                  const struct model_conversation *channel,
                                  const struct model_member *member,
                                  const struct model_message *message);
/* Before each attempt to send the message: how much its replicas know of the members by then. */
void channel_note_attempt(const struct world *world, const struct model_conversation *conversation,
                          struct model_message *message);
/* Is it a message to what may be a channel by now, that somebody's inbox may not count though it
 * was sent after they came? Either its id is from so long before that
 * (docs/internals/design/conversations.md: what is not promised), or a replica that had missed
 * their coming took it, and stamped it by a clock that was behind the act's
 * (docs/internals/design/conversations.md, the same). */
bool channel_may_pass_over(const struct world *world, const struct model_conversation *channel,
                           const struct model_member *member, const struct model_message *message);
/* A replica has written down that it became one: whoever belongs to it was told, or will be. */
bool channel_is_written(const struct world *world, const struct id *conversation);

#endif
