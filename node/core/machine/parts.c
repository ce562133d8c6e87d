#include "node/core/machine/parts.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

/* One more than there are, so that none of them ends it before all have begun. */
void parts_begin(struct parts *parts, op_next *done)
{
    COLUMBA_ASSERT(done != NULL);
    *parts = (struct parts){.left = 1, .done = done};
}

struct op *part_begin(struct core *core, struct op *whole, struct parts *parts, uint32_t index,
                      size_t size)
{
    struct op *op = op_begin_coordinated(core);
    struct part *part = op == NULL ? NULL : op_allocate(op, size);
    COLUMBA_ASSERT(size >= sizeof(*part) && parts->left > 0);
    if (part == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return NULL;
    }
    *part = (struct part){.whole = op_reference(whole), .parts = parts, .index = index};
    op->request = part;
    op->reserve = whole->reserve;
    op_trace_inherit(op, whole);
    parts->left++;
    return op;
}

struct op *part_whole(struct core *core, const struct op *part)
{
    return op_find(core, ((const struct part *)part->request)->whole);
}

void part_end(struct core *core, struct op *part)
{
    struct op *whole = part_whole(core, part);
    struct parts *parts = ((const struct part *)part->request)->parts;
    op_end(core, part);
    if (whole != NULL) {
        parts_wait(core, whole, parts);
    }
}

void parts_wait(struct core *core, struct op *whole, struct parts *parts)
{
    COLUMBA_ASSERT(parts->left > 0);
    if (--parts->left == 0) {
        whole->status = (struct message_status){.error = COLUMBA_OK};
        parts->done(core, whole);
    }
}
