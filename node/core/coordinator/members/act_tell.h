/*
 * Telling an act, after it was written or when it is taken over: to the members, and to those who
 * are none any more because of it. In a channel to those alone whom it concerns, and what concerns
 * nobody in particular to the channel's log.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ACT_TELL_H
#define COLUMBA_NODE_CORE_COORDINATOR_ACT_TELL_H

#include "node/core/coordinator/members/fanout.h"
#include "proto/act.h"

/* The record's slices are kept. Then `done` is told to the conversation's replicas; ends the
 * operation. `at_end` as in fanout_begin. */
void act_tell(struct core *core, struct op *op, const struct id *conversation, uint64_t version,
              const struct act_record *record, fanout_done *at_end);

#endif
