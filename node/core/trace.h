/* Where a client's request spent its time, for the slow-request log. */
#ifndef COLUMBA_NODE_CORE_TRACE_H
#define COLUMBA_NODE_CORE_TRACE_H

#include <stdint.h>

#include "base/id.h"

struct core;
struct op;

enum request_stage {
    STAGE_QUEUE,      /* waiting for another request, such as a read that it shares */
    STAGE_MEMBERSHIP, /* including the reads that the check needs */
    STAGE_READ,
    STAGE_WRITE,
    STAGE_CONSENSUS,
    REQUEST_STAGES
};

struct request_trace {
    uint32_t stage_ms[REQUEST_STAGES]; /* modulo 65 s; STAGE_QUEUE is the remainder */
    struct id conversation;            /* of its membership check; zero if it had none */
    struct id user;
};

void op_stage_enter(const struct core *core, struct op *op, enum request_stage stage);

/* For the shell, while it carries out the request's EFFECT_REPLY. This searches all operations, so
 * it is for rare use. */
struct request_trace core_request_trace(const struct core *core, uint64_t request_id,
                                        uint32_t total_ms);

#endif
