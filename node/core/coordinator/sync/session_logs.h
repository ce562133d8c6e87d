/*
 * The logs that a session reads, its user's and those of the channels that the user follows: which
 * replica's is read next, whether a quorum has been, and what the device says that it has of them.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_SESSION_LOGS_H
#define COLUMBA_NODE_CORE_COORDINATOR_SESSION_LOGS_H

#include "node/core/replica/session/session.h"
#include "proto/message.h"

/* This node's among the log's replicas. Sessions are on replicas of their user, but perhaps not of
 * the channels that they follow: 0, nobody's. */
uint16_t session_log_own_bit(const struct core *core, const struct session_log *log);
/* Not the user's own? */
bool session_log_is_channels(const struct session *session, const struct session_log *log);
/* The replicas whose logs are to be read now. What has come since the end of one was found waits
 * until the device has its row: with the events it would get positions, by which no other node
 * knows it. */
uint16_t session_log_due(const struct session *session, const struct session_log *log);
/* By a quorum of its replicas, since the session began. */
bool session_log_is_covered(const struct core *core, const struct session_log *log);
bool session_channels_are_covered(const struct core *core, const struct session *session);
/* In one of them, since that was written down. */
bool session_channels_have_moved(const struct session *session);

/* All of them are to be read again, from where the device is. */
void session_logs_restart(struct session *session);
/* A question begins: who could not be read may be there again. */
void session_logs_ask_all(struct session *session);
/* The user's first, then the channels'. NULL: none is to be read, or none can be. */
struct session_log *session_logs_choose(const struct core *core, struct session *session,
                                        int *out_position);
/* A replica's was read to its end. */
void session_log_read_to_end(const struct core *core, const struct session *session,
                             struct session_log *log);
/* Its positions move past events without a response. Only what has moved is written down. */
void session_log_moved(struct session *session, struct session_log *log);
/* From time to time what other replicas have is compared, and the position in this node's log goes
 * behind what was handed out; of many channels some in turn. The device must have confirmed all
 * that it was told, or the logs must have been restarted. */
void session_logs_compare(struct core *core, struct session *session);

/* Where the device is with the answer that is given now: in the user's log, and in that of the
 * channel that the answer is of. NULL: no memory. */
const struct message_position *session_logs_show(struct core *core, const struct session *session,
                                                 uint32_t *out_count);
/* The device has got further in one of its user's logs than this session has read. */
bool session_logs_are_passed(const struct core *core, const struct session *session,
                             const struct message_sync *request);
/* Takes over what the device says that it has. True: that is where it was thought to be. */
bool session_logs_confirm(struct core *core, struct session *session,
                          const struct message_sync *request);
/* A new device is known from here on. Where a replica's log ended now, nobody will know later: the
 * end that is found then may lie behind events that the device has not got. So that log is read
 * from this time on, and the device may be told of something a little older once. */
void session_logs_settle(const struct core *core, struct session *session);
/* A new device begins at this Unix time in all of its logs. */
void session_logs_rewind(struct session *session, uint64_t since_ms);
/* Of a channel that the user has left all may have been read, but not all is told. */
void session_follow_reopen(struct follow *follow);
/* The log's events leave the queue: it is being read, and has them. */
void session_queue_forget(struct session *session, const struct session_log *log);

#endif
