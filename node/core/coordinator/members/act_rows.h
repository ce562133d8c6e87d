/*
 * What an act writes: the conversation's row, those of its members, and the act's own.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ACT_ROWS_H
#define COLUMBA_NODE_CORE_COORDINATOR_ACT_ROWS_H

#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/members.h"

/* What an act makes of the conversation. */
struct act_outcome {
    uint8_t kind; /* 0: it keeps the one it has */
    bool is_new;
    bool becomes_channel;
    bool is_channel; /* afterwards */
};

/* The act's own record, in the operation's arena. False: no memory. */
bool act_record_make(struct op *op, const struct act *act, struct act_record *out_record);
/* For call_order.h: the newest timestamp of what op->act would change. */
uint64_t act_replaced(const struct op *op);
/* All rows as one fragment, stamped with op->act's version. Empty: no memory. */
struct slice act_pack(struct core *core, struct op *op, const struct act_outcome *outcome);
/* The blocks that came while the act was written (direct_blocks.h), in the arena of `holder`.
 * Empty: no memory. */
struct slice act_blocks_pack(const struct act *act, struct op *holder);
/* For the audit log, where there is one and the act changes members: as it is written, or as it has
 * failed by `status`. False: no memory. */
bool act_note(struct core *core, struct op *op, struct message_status status);

#endif
