#include "node/core/coordinator/read/shared_read.h"

#include "base/assert.h"
#include "base/id_buckets.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

/* Reads that are looked at before another one begins: many of one partition at once differ, or are
 * few. */
#define LOOKED_AT_MAX 8u

struct shared_read {
    struct list link;    /* in its bucket, until it is done */
    struct list waiting; /* operations that it serves as well … */
    struct list later;   /* … and those that came when it had begun */
    uint64_t step;       /* in which it was asked for: it begins when that is over */
    struct partition partition;
    struct message_read query;
    enum consistency level;
    op_next *next;
};

void shared_reads_init(struct shared_reads *reads)
{
    id_buckets_init(reads->buckets, SHARED_READ_BUCKETS);
}

static struct list *bucket_of(struct core *core, const struct partition *partition)
{
    return id_bucket(core->shared_reads.buckets, SHARED_READ_BUCKETS, &partition->id);
}

static bool is_alike(const struct message_read *a, const struct message_read *b)
{
    return a->table == b->table && a->table_last == b->table_last &&
           a->limit_rows == b->limit_rows && a->limit_bytes == b->limit_bytes &&
           a->flags == b->flags && a->list == b->list && a->passes == b->passes &&
           a->unix_ms == b->unix_ms && slice_equal(a->begin, b->begin) &&
           slice_equal(a->end, b->end) && slice_equal(a->keys, b->keys);
}

static struct shared_read *shared_find(struct core *core, const struct partition *partition,
                                       const struct message_read *query, enum consistency level)
{
    const struct list *bucket = bucket_of(core, partition);
    const struct list *at = bucket->previous;
    for (unsigned i = 0; i < LOOKED_AT_MAX && at != bucket; i++, at = at->previous) {
        struct shared_read *shared = container_of(at, struct shared_read, link);
        if (id_equal(&shared->partition.id, &partition->id) && shared->level == level &&
            is_alike(&shared->query, query)) {
            return shared;
        }
    }
    return NULL;
}

/* Without memory for it the operation fails as its own read would have. */
static void result_give(struct op *to, const struct op *from)
{
    to->status = from->status;
    if (from->status.error != COLUMBA_OK) {
        return;
    }
    to->read = op_allocate(to, sizeof(*to->read));
    if (to->read == NULL) {
        to->status.error = ERR_NO_MEMORY;
        return;
    }
    to->read->state = READ_DONE;
    to->read->packed = from->read->packed;
    to->read->row_count = from->read->row_count;
    to->read->more = from->read->more;
}

static struct op *first_take(struct list *waiting)
{
    struct op *op = container_of(waiting->next, struct op, link);
    COLUMBA_ASSERT(!list_is_empty(waiting) && op->state == OP_RUNNING);
    list_remove(&op->link);
    return op;
}

static void shared_begin(struct core *core, struct op *op, const struct partition *partition,
                         const struct message_read *query, enum consistency level,
                         struct list *others, op_next *next);

static void shared_done(struct core *core, struct op *op)
{
    struct shared_read *shared = op->shared_read;
    COLUMBA_ASSERT(shared != NULL && !list_is_empty(&shared->link));
    op->shared_read = NULL;
    list_remove(&shared->link);
    while (!list_is_empty(&shared->waiting)) {
        struct op *other = first_take(&shared->waiting);
        result_give(other, op);
        other->committed(core, other);
    }
    if (!list_is_empty(&shared->later)) {
        struct op *other = first_take(&shared->later);
        shared_begin(core, other, &shared->partition, &shared->query, shared->level, &shared->later,
                     other->committed);
    }
    shared->next(core, op);
}

static bool shared_make(struct op *op, const struct message_read *query)
{
    COLUMBA_ASSERT(op->shared_read == NULL);
    struct shared_read *shared = op->shared_read = op_allocate(op, sizeof(*shared));
    if (shared == NULL) {
        return false;
    }
    shared->query = *query;
    return op_keep_bounds(op, &shared->query);
}

/* The operation reads for itself and for `others`. */
static void shared_begin(struct core *core, struct op *op, const struct partition *partition,
                         const struct message_read *query, enum consistency level,
                         struct list *others, op_next *next)
{
    if (!shared_make(op, query)) {
        op->shared_read = NULL;
        while (others != NULL && !list_is_empty(others)) {
            struct op *other = first_take(others);
            other->status = (struct message_status){.error = ERR_NO_MEMORY};
            other->committed(core, other);
        }
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    struct shared_read *shared = op->shared_read;
    shared->step = core->steps;
    shared->partition = *partition;
    shared->level = level;
    shared->next = next;
    list_init(&shared->waiting);
    list_init(&shared->later);
    if (others != NULL) {
        list_move_all(&shared->waiting, others);
    }
    list_append(bucket_of(core, partition), &shared->link);
    read_start(core, op, partition, query, level, shared_done);
}

void shared_read_start(struct core *core, struct op *op, const struct partition *partition,
                       const struct message_read *query, enum consistency level, op_next *next)
{
    struct shared_read *shared = shared_find(core, partition, query, level);
    if (shared == NULL) {
        shared_begin(core, op, partition, query, level, NULL, next);
        return;
    }
    COLUMBA_ASSERT(list_is_empty(&op->link)); /* it has no deadline */
    COLUMBA_ASSERT(op->shared_read == NULL);  /* else others would wait for who waits */
    bool has_begun = shared->step != core->steps;
    op->committed = next;
    core->counters.reads_shared++;
    if (op_is_traced(op)) {
        trace_shared(core, op, level);
    }
    list_append(has_begun ? &shared->later : &shared->waiting, &op->link);
}
