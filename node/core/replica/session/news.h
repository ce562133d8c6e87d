/*
 * Something new in a channel's log: nodes that hold none of its replicas, but sessions that may
 * follow it (interest.h), are told so, each by one of the replicas. What it is they read from that
 * one's log. A word that is lost costs time: logs are compared again and again
 * (coordinator/sync.h).
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_NEWS_H
#define COLUMBA_NODE_CORE_REPLICA_NEWS_H

#include "node/core/machine/op.h"

void news_tell(struct core *core, const struct id *channel);
/* A node has read this log. */
void news_reader_note(struct core *core, uint16_t node, const struct id *owner);
/* Those who follow it and wait are in sessions.signalled. */
void replica_news(struct core *core, const struct message_news *news);

#endif
