#include "node/core/coordinator/read/read_page.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

/* In the arena of the operation that waits. */
struct page_wait {
    struct op *op;
    op_next *done;
};

static void page_read(struct core *core, struct op *reader)
{
    const struct page_wait *wait = reader->request;
    struct op *op = wait->op;
    op->status = reader->status;
    if (op->status.error == COLUMBA_OK) {
        const struct coordinated_read *read = reader->read;
        size_t size = sizeof(*read) + read->partition.replicas->count * sizeof(read->answers[0]);
        op->read = op_allocate(op, size);
        if (op->read == NULL) {
            op->status.error = ERR_NO_MEMORY;
        } else {
            memcpy(op->read, read, size);
        }
    }
    op_end(core, reader);
    wait->done(core, op);
}

void read_page_start(struct core *core, struct op *op, const struct partition *partition,
                     const struct message_read *query, enum consistency level, op_next *done)
{
    if (op->arena.used_bytes < PAGE_MAX_BYTES) {
        read_start(core, op, partition, query, level, done);
        return;
    }
    COLUMBA_ASSERT(op->read == NULL || op->read->state == READ_DONE);
    /* Nothing but the reader's end moves it on. */
    op_deadline_clear(op);
    op_phase_next(op);
    struct page_wait *wait = op_allocate(op, sizeof(*wait));
    struct op *reader = wait == NULL ? NULL : op_begin_coordinated(core);
    if (reader == NULL) {
        op->status = (struct message_status){.error = ERR_OVERLOADED};
        done(core, op);
        return;
    }
    *wait = (struct page_wait){.op = op, .done = done};
    reader->request = wait;
    reader->hands_on = op->hands_on;
    op_trace_inherit(reader, op);
    read_start(core, reader, partition, query, level, page_read);
}
