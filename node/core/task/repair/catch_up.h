/*
 * The scrub's last pass of a rebuild or a gain (streaming/rebuild.h). It fetches what streaming has
 * not verified, from enough replicas to overlap every earlier quorum (givers.h).
 *
 * A replica has *given* a token once this node durably has all that it had there, pending user
 * events included. Either it vouched for the token's stream, or a pass compared the token with it.
 * Progress is kept for each replica, so a pass needs no particular one and survives the loss of
 * any. It does not show that the others have what this node has, so it advances no
 * repaired-through time. It is not saved: a restart keeps only streaming's checkpoint.
 */
#ifndef COLUMBA_NODE_CORE_TASK_CATCH_UP_H
#define COLUMBA_NODE_CORE_TASK_CATCH_UP_H

#include "node/core/task/repair/givers.h"
#include "node/core/task/repair/scrub_state.h"

/* Nothing that was given so far counts, nor will the passes that are running. */
void catch_up_restart(struct core *core);
/* Streaming has ended: what it has verified counts as given. */
void catch_up_take_stream(struct core *core);

/* The replicas, by position, that have given the range's part of the segment. */
uint16_t catch_up_given(const struct core *core, const struct scrub_range *range, uint32_t segment);

/* Sets up the range's next pass, and returns the other replicas that take part. 0: there is none
 * for now. */
uint16_t catch_up_plan(struct core *core, struct scrub_range *range);
/* The range's pass has ended: at its last token, or else at its cursor. */
void catch_up_advance(struct scrub_range *range, uint16_t others, bool is_complete);

#endif
