/*
 * The steps of a traced request (proto/frame.h). Each leaves as an EFFECT_REPLY with a TRACE, which
 * does not end the request.
 *
 * Steps are noted where all requests pass: at the start of a read, a write or a round of consensus,
 * and where a replica is asked or responds. An operation that works for another one inherits its
 * trace. Once the client has its response, nothing more is noted.
 */
#ifndef COLUMBA_NODE_CORE_TRACE_STEPS_H
#define COLUMBA_NODE_CORE_TRACE_STEPS_H

#include "node/core/machine/op.h"

static inline void op_trace_begin(struct op *op)
{
    op->tracer = op->index + 1;
    op->tracer_generation = (uint16_t)op->generation;
}

static inline void op_trace_inherit(struct op *part, const struct op *whole)
{
    part->tracer = whole->tracer;
    part->tracer_generation = whole->tracer_generation;
}

/* Callers of the functions below check this first, so an untraced request pays one comparison. */
static inline bool op_is_traced(const struct op *op)
{
    return __builtin_expect(op->tracer != 0, 0) != 0;
}

__attribute__((cold)) void trace_plan(struct core *core, const struct op *op,
                                      enum trace_event event, const struct replica_set *replicas,
                                      enum consistency level, unsigned needed);
__attribute__((cold)) void trace_request(struct core *core, const struct op *op, uint16_t node,
                                         const struct message *request);
__attribute__((cold)) void trace_response(struct core *core, const struct op *op, uint16_t node,
                                          const struct message *response);
__attribute__((cold)) void trace_speculation(struct core *core, const struct op *op);
/* The operation waits for the read or the round of another one. */
__attribute__((cold)) void trace_shared(struct core *core, const struct op *op,
                                        enum consistency level);

#endif
