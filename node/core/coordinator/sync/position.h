/*
 * How far a device has got in the logs of some hosts: as it says with a question, and as its row
 * has it.
 *
 *   confirmed  [stamp u64]([host 16][incarnation u64][sequence u64][skip u32])*, and of a channel
 *              that it is not done with [follow.from u64]
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_POSITION_H
#define COLUMBA_NODE_CORE_COORDINATOR_POSITION_H

#include "base/slice.h"
#include "node/core/machine/cluster.h"
#include "node/core/replica/session/follow.h"
#include "proto/message.h"

#define POSITION_BYTES (ID_BYTES + 8u + 8u + 4u)

bool position_is(const struct session_position *a, const struct session_position *b);
/* Has who is at `a` got more of the same log than who is at `b`? Incarnations have no order. */
bool position_is_beyond(const struct session_position *a, const struct session_position *b);
/* The log's i-th replica. */
const struct id *position_host(const struct cluster *cluster, const struct session_log *log,
                               unsigned i);
/* Of how many of them whatever was acknowledged is on one … */
unsigned position_quorum(const struct cluster *cluster, const struct session_log *log);
/* … and are these as many? A bitmap. */
bool position_are_quorum(const struct cluster *cluster, const struct session_log *log,
                         uint16_t positions);
/* What the device says of this host's log; zero: nothing. The channel is zero for the user's. */
struct session_position position_told(const struct message_sync *request, const struct id *channel,
                                      const struct id *host);
/* Moves a channel's positions to where the device says that it is, if that is further. True: one
 * has moved. */
bool position_advance(const struct cluster *cluster, struct session_log *channel,
                      const struct message_sync *request);
/* How far a row says that its device has got in this host's log. Untouched: not a word of it. */
void position_confirmed(struct slice confirmed, const struct id *host,
                        struct session_position *out_position);
/* From which act on a row says that its device is to be told; UINT64_MAX: it does not. */
uint64_t position_from(struct slice confirmed);

#endif
