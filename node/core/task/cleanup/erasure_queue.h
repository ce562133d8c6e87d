/*
 * The cluster's queue of background erasures. It has numbered batches, of which one is open.
 *
 *   stage     what all nodes are to do now
 *   backlog   how full and how old the open batch is
 *   report    for each node, the last stage that it has finished
 *   entry     for each batch, its erasures
 *   receipt   for each erasure, the batch that completes it
 *
 * Of two values of a row the greater wins, so any node may advance the stage without a leader or
 * consensus. All access is at QUORUM, which never reads an older value than an earlier read did.
 *
 * Like marks (erasure_mark.h), the rows are devices of a user that no valid name denotes. They are
 * in one partition of the default keyspace, so that a replica's backup has them as of one moment.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASURE_QUEUE_H
#define COLUMBA_NODE_CORE_TASK_ERASURE_QUEUE_H

#include "base/cluster_format.h"
#include "base/cursor.h"
#include "node/core/machine/op.h"
#include "node/core/task/cleanup/erasure.h"

#define ERASE_STAGE_BYTES 19U

/* On disk. */
enum erase_phase { PHASE_IDLE, PHASE_DRAIN, PHASE_SWEEP, PHASE_COMPACT };

struct erase_stage {
    uint32_t batch; /* all before it are complete */
    uint32_t round;
    uint64_t ring;       /* a hash of the ring in which this round counts */
    uint8_t dirty_count; /* earlier rounds that found something */
    uint8_t phase;       /* enum erase_phase */
};

struct erase_backlog {
    uint32_t batch;
    bool is_urgent;
    uint32_t count; /* concurrent erasures may count as one */
    uint64_t since_ms;
};

struct erase_head {
    struct erase_stage stage;
    uint64_t stage_since_ms;
    struct erase_backlog open;
    bool has_receipt; /* of the erasure that the read named */
    uint32_t receipt_batch;
    uint64_t receipt_ms;
};

struct erase_report {
    struct erase_stage stage;
    bool has_found;
    struct id host;
};

void erase_stage_encode(struct writer *writer, const struct erase_stage *stage);
struct erase_stage erase_stage_decode(struct reader *reader);
bool erase_stage_equal(const struct erase_stage *a, const struct erase_stage *b);

bool erasure_queue_has_quorum(const struct core *core);

/* Each of these calls `next` with op->status. */
void erasure_stage_write(struct core *core, struct op *op, const struct erase_stage *stage,
                         op_next *next);
void erasure_report_write(struct core *core, struct op *op, const struct erase_report *report,
                          op_next *next);
/* With an entry for `added`, unless that is NULL. */
void erasure_backlog_write(struct core *core, struct op *op, const struct erase_backlog *backlog,
                           const struct erasure *added, op_next *next);
void erasure_receipt_write(struct core *core, struct op *op, const struct erasure *erasure,
                           uint32_t batch, op_next *next);
/* `erasure` may be NULL. */
void erasure_head_read(struct core *core, struct op *op, const struct erasure *erasure,
                       op_next *next);
/* One page behind the key `after`, which is zero at first. */
void erasure_reports_read(struct core *core, struct op *op, const struct id *after, op_next *next);
void erasure_entries_read(struct core *core, struct op *op, uint32_t batch, const struct id *after,
                          op_next *next);

/* The results of the reads. */
enum columba_error erasure_head_decode(const struct op *op, struct erase_head *out_head);
struct erase_report erasure_report_decode(struct slice row);
struct erasure erasure_entry_decode(struct slice row);

#endif
