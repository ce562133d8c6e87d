/*
 * Erases a set of subjects from a range of keys. Each step reads one chunk, and writes the
 * mutations (erasure.h) of the first affected partition to its replicas. A user is first removed
 * from each conversation in the ordinary way, which notifies the members and appoints a new owner.
 * A batch keeps the rest of a chunk for its next step, so that findings cause no further reads.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_SWEEP_H
#define COLUMBA_NODE_CORE_TASK_ERASE_SWEEP_H

#include "base/pacer.h"
#include "node/core/machine/op.h"
#include "node/core/task/cleanup/erase_unread.h"
#include "node/core/task/cleanup/erasure.h"
#include "node/core/task/cleanup/token_ranges.h"

/* After a failure, and between passes, so that this replica has the last mutation. */
#define ERASE_PAUSE_MS 250u

/* X(NAME, name in reports). Their order is on disk. */
#define ERASE_COUNTS(X)                                                                            \
    X(CONVERSATIONS, "conversations")                                                              \
    X(MEMBERSHIPS, "memberships")                                                                  \
    X(MESSAGES, "messages")                                                                        \
    X(REACTIONS, "reactions")                                                                      \
    X(INBOX_ENTRIES, "inbox_entries") X(DEVICES, "devices") X(OTHER, "other_rows")

enum erase_count {
#define X(name, text) ERASED_##name,
    ERASE_COUNTS(X)
#undef X
        ERASE_COUNT_KINDS
};

enum sweep_mode {
    SWEEP_DIRECT, /* reads local rows, and writes at QUORUM */
    /* Reads local rows, and writes at ALL. The step that sets has_found writes nothing, so that the
     * owner can save the flag while a repetition would still find the row. */
    SWEEP_BATCH,
    SWEEP_HIDING, /* reads one table of one partition, and writes, at QUORUM */
};

struct erase_sweep {
    enum sweep_mode mode;
    struct erasures set;
    struct key_bytes next;
    struct key_bytes end;
    uint64_t bytes_per_s;      /* 0: not paced */
    struct token_ranges *held; /* collects where the subjects' data is or was; may be NULL */

    uint64_t due_ms;
    uint64_t unpaced_bytes;
    struct pacer pacer;
    enum columba_error error; /* of the last step */

    uint8_t *chunk; /* SWEEP_BATCH: a copy of the last one, or NULL */
    uint32_t chunk_rows;
    struct slice unswept; /* its rows from `next` on; empty: the next step reads */

    bool is_busy; /* a step, or another operation of the owner, is in flight */
    bool has_found;
    bool has_traces;   /* of a subject, other than the mark that this erasure has written */
    bool has_messages; /* of a subject, whether or not they were erased before */
    uint64_t rows;     /* that were passed */
    uint64_t counts[ERASE_COUNT_KINDS];
    uint64_t version; /* of the conversation row that was passed last */
    struct id left;   /* the conversation from which a user was removed last */
    struct id leaver;
    struct erase_unread unread; /* SWEEP_BATCH: of the last membership of a subject */
};

static inline bool erase_sweep_is_done(const struct erase_sweep *sweep)
{
    return slice_compare(key_slice(&sweep->next), key_slice(&sweep->end)) >= 0;
}

static inline uint64_t erase_sweep_due_ms(const struct erase_sweep *sweep)
{
    return sweep->is_busy ? UINT64_MAX : sweep->due_ms;
}

/* Both keys are of SPACE_ROWS, and `end` is exclusive. */
void erase_sweep_seek(struct erase_sweep *sweep, struct key_bytes begin, struct key_bytes end);
/* Releases the chunk of a SWEEP_BATCH. */
void erase_sweep_clear(struct core *core, struct erase_sweep *sweep);

/* Makes the sweep busy. NULL: no operation is free, and it is due again after a pause. */
struct op *erase_op_begin(struct core *core, struct erase_sweep *sweep);
/* Ends the operation. The sweep is then due at once, or after a pause if there is an error. */
void erase_op_end(struct core *core, struct op *op, struct erase_sweep *sweep,
                  enum columba_error error);
/* Ends the operation in the same way. */
void erase_sweep_step(struct core *core, struct op *op, struct erase_sweep *sweep);

#endif
