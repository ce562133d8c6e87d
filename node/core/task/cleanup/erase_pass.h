/* One sweep (erase_sweep.h) of all of this node's rows in the subjects' keyspaces. */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_PASS_H
#define COLUMBA_NODE_CORE_TASK_ERASE_PASS_H

#include "node/core/task/cleanup/erase_sweep.h"

#define ERASE_PROGRESS_TOTAL 1000u

enum pass_state { PASS_NEW, PASS_MATERIALISING, PASS_SWEEPING, PASS_DONE };

struct erase_pass {
    struct erase_sweep sweep;
    struct token_ranges held;
    uint8_t state;   /* enum pass_state */
    uint64_t token;  /* a PASS_NEW begins here; afterwards, all before it is swept */
    bool is_scanned; /* it has been PASS_DONE since erase_pass_restart */
    uint32_t events_end;
};

bool erase_pass_may_run(const struct core *core);
/* Makes it a PASS_NEW that begins at the token. */
void erase_pass_restart(struct erase_pass *pass, uint64_t token);
/* Makes it a PASS_NEW that materialises the pending events again, but repeats none of its scan. */
void erase_pass_resume(struct erase_pass *pass);
/* Ends the operation, which is from erase_op_begin. */
void erase_pass_step(struct core *core, struct op *op, struct erase_pass *pass);
/* Within the current keyspace, up to ERASE_PROGRESS_TOTAL. */
uint64_t erase_pass_progress(const struct erase_pass *pass);
/* The value of a row that effects_read_meta has read. */
struct reader erase_saved_reader(const struct event *event);

#endif
