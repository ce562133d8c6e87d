#include "node/core/machine/batch.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

#define WAITERS_FIRST_CAPACITY 1024u
_Static_assert((WAITERS_FIRST_CAPACITY & (WAITERS_FIRST_CAPACITY - 1)) == 0 &&
                   WAITERS_MAX % WAITERS_FIRST_CAPACITY == 0,
               "it doubles, and a mask finds the place");

int batch_init(struct batch *batch, struct memory *memory)
{
    *batch = (struct batch){.memory = memory, .open = 1};
    batch->waiters.capacity = WAITERS_FIRST_CAPACITY;
    batch->waiters.ring = memory_allocate(memory, WAITERS_FIRST_CAPACITY * sizeof(struct waiter));
    return batch->waiters.ring == NULL ? -1 : 0;
}

void batch_clear(struct batch *batch)
{
    if (batch->memory != NULL) {
        memory_release(batch->memory, batch->waiters.ring);
    }
    batch->waiters.ring = NULL;
}

static bool batch_add(struct core *core, enum effect_type type, struct slice key,
                      struct slice value, bool is_import)
{
    COLUMBA_ASSERT(key.size > 0);
    COLUMBA_ASSERT((value.size == 0) == (type == EFFECT_REMOVE || type == EFFECT_DROP));
    COLUMBA_ASSERT((type != EFFECT_MERGE && type != EFFECT_DROP) ||
                   key.size >= KEY_PREFIX_BYTES); /* a row's */
    if (core->config.change_retention_ms != 0 && type == EFFECT_MERGE &&
        !change_capture_add(core, key, value, is_import)) {
        return false;
    }
    if (type == EFFECT_MERGE && !row_watch_note(core, key, value)) {
        return false;
    }
    bool written = effects_write(&core->effects, type, key, value);
    core->batch.has_writes = core->batch.has_writes || written;
    if (written && (type == EFFECT_MERGE || type == EFFECT_DROP)) {
        last_writes_note(&core->last_writes, key.data, core->batch.open);
    }
    return written;
}

bool batch_write(struct core *core, enum effect_type type, struct slice key, struct slice value)
{
    return batch_add(core, type, key, value, false);
}

bool batch_merge(struct core *core, struct slice key, struct slice row, bool is_import)
{
    return batch_add(core, EFFECT_MERGE, key, row, is_import);
}

static bool waiters_grow(struct waiters *waiters, struct memory *memory)
{
    COLUMBA_ASSERT(waiters->count == waiters->capacity && waiters->capacity < WAITERS_MAX);
    uint32_t capacity = waiters->capacity * 2;
    struct waiter *ring = memory_allocate(memory, capacity * sizeof(struct waiter));
    if (ring == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < waiters->count; i++) {
        ring[i] = waiters->ring[(waiters->head + i) & (waiters->capacity - 1)];
    }
    memory_release(memory, waiters->ring);
    waiters->ring = ring;
    waiters->capacity = capacity;
    waiters->head = 0;
    return true;
}

bool batch_has_room(struct batch *batch)
{
    struct waiters *waiters = &batch->waiters;
    COLUMBA_ASSERT(waiters->count <= waiters->capacity);
    if (waiters->count < waiters->capacity) {
        return true;
    }
    return waiters->capacity < WAITERS_MAX && waiters_grow(waiters, batch->memory);
}

void batch_wait(struct batch *batch, const struct waiter *waiter)
{
    struct waiters *waiters = &batch->waiters;
    COLUMBA_ASSERT(waiters->count < waiters->capacity);
    COLUMBA_ASSERT(waiter->kind == WAITER_WRITE || waiter->to.op != 0);
    COLUMBA_ASSERT(batch->open > batch->durable);
    struct waiter *place =
        &waiters->ring[(waiters->head + waiters->count) & (waiters->capacity - 1)];
    *place = *waiter;
    place->batch = batch->open;
    waiters->count++;
    batch->has_writes = true; /* even if it has none: it ends the wait */
}

void batch_wait_op(struct batch *batch, struct op *op, op_next *committed)
{
    COLUMBA_ASSERT(committed != NULL); /* replica_committed calls it */
    op->committed = committed;
    batch_wait(batch, &(struct waiter){.kind = WAITER_OP, .to = {.op = op_reference(op)}});
}

bool batch_waiter_take(struct batch *batch, uint64_t number, struct waiter *out_waiter)
{
    struct waiters *waiters = &batch->waiters;
    if (waiters->count == 0 || waiters->ring[waiters->head].batch > number) {
        return false;
    }
    *out_waiter = waiters->ring[waiters->head];
    waiters->head = (waiters->head + 1) & (waiters->capacity - 1);
    waiters->count--;
    return true;
}

bool core_has_writes(const struct core *core)
{
    return core->batch.has_writes || core->tasks.is_changed;
}

bool core_awaits_commit(const struct core *core)
{
    return core->batch.waiters.count > 0 || core->tasks.is_changed;
}

bool core_is_durable(const struct core *core, uint64_t batch)
{
    bool is_empty = core->batch.open == batch && !core->batch.has_writes;
    return core->batch.durable >= batch || (is_empty && core->batch.durable + 1 == batch);
}
