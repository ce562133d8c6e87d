#include "node/core/machine/op.h"

#include "base/assert.h"
#include "base/sm.h"
#include "node/core/state.h"

#define INDEX_BITS 24
#define GENERATION_BITS 24
#define PHASE_BITS 16

static const uint16_t moves[] = {
    [OP_FREE] = SM_TO(OP_RUNNING), [OP_RUNNING] = SM_TO(OP_ENDED), [OP_ENDED] = SM_TO(OP_FREE)};

int op_table_init(struct op_table *table, struct memory *memory, const struct core_config *config)
{
    COLUMBA_ASSERT(config->operations_max > 0 && config->operations_max < 1u << INDEX_BITS);
    *table = (struct op_table){.capacity = config->operations_max, .memory = memory};
    memory_budget_init(&table->arenas, memory, config->operations_bytes_max);
    table->durations_ms[DEADLINE_WRITE] = config->write_timeout_ms;
    table->durations_ms[DEADLINE_READ] = config->read_timeout_ms;
    table->durations_ms[DEADLINE_SILENCE] = SILENCE_FACTOR * config->speculative_read_ms;
    table->durations_ms[DEADLINE_PAUSE] = PAUSE_MS;
    table->ops = memory_allocate(memory, table->capacity * sizeof(struct op));
    list_init(&table->free);
    list_init(&table->emptied);
    list_init(&table->ended);
    for (int class = 0; class < DEADLINE_CLASSES; class ++) {
        list_init(&table->deadlines[class]);
    }
    return table->ops == NULL ? -1 : 0;
}

void op_table_clear(struct op_table *table)
{
    for (uint32_t i = 0; i < table->never_used; i++) {
        arena_clear(&table->ops[i].arena);
    }
    if (table->memory != NULL) {
        memory_release(table->memory, table->ops);
    }
    table->ops = NULL;
}

void op_table_recycle(struct op_table *table)
{
    while (!list_is_empty(&table->ended)) {
        struct op *op = container_of(table->ended.next, struct op, link);
        sm_move(&op->state, moves, OP_FREE);
        list_remove(&op->link);
        arena_reset(&op->arena);
        list_prepend(&table->free, &op->link);
    }
}

uint64_t op_table_next_due_ms(const struct op_table *table)
{
    uint64_t due_ms = UINT64_MAX;
    for (int class = 0; class < DEADLINE_CLASSES; class ++) {
        const struct list *head = &table->deadlines[class];
        if (!list_is_empty(head)) {
            uint64_t first_ms = container_of(head->next, struct op, link)->deadline_ms;
            due_ms = first_ms < due_ms ? first_ms : due_ms;
        }
    }
    return due_ms;
}

static struct op *op_take(struct op_table *table)
{
    struct list *idle = list_is_empty(&table->free) ? &table->emptied : &table->free;
    if (!list_is_empty(idle)) {
        struct op *op = container_of(idle->next, struct op, link);
        list_remove(&op->link);
        return op;
    }
    COLUMBA_ASSERT(table->never_used <= table->capacity);
    if (table->never_used == table->capacity) {
        return NULL;
    }
    struct op *op = &table->ops[table->never_used];
    *op = (struct op){.index = table->never_used++};
    arena_init(&op->arena, &table->arenas.memory, OP_ARENA_MAX_BYTES);
    return op;
}

/* What idle operations have kept must not keep out the next. True: no more quarters of the memory
 * are taken. */
static bool memory_make(struct op_table *table, unsigned quarters)
{
    while (memory_budget_is_over(&table->arenas, quarters) && !list_is_empty(&table->free)) {
        struct op *op = container_of(table->free.previous, struct op, link);
        arena_clear(&op->arena);
        list_remove(&op->link);
        list_prepend(&table->emptied, &op->link);
    }
    return !memory_budget_is_over(&table->arenas, quarters);
}

/* What is begun may still be ended with the last quarter. */
struct op *op_begin(struct core *core)
{
    struct op *op = memory_make(&core->ops, 3) ? op_take(&core->ops) : NULL;
    if (op == NULL) {
        return NULL;
    }
    COLUMBA_ASSERT(op->state == OP_FREE);
    uint32_t generation = (op->generation + 1) & ((1u << GENERATION_BITS) - 1);
    *op = (struct op){
        .index = op->index, .generation = generation == 0 ? 1 : generation, .arena = op->arena};
    sm_move(&op->state, moves, OP_RUNNING);
    list_init(&op->link);
    core->ops.running++;
    COLUMBA_ASSERT(core->ops.running <= core->ops.capacity);
    return op;
}

struct op *op_begin_coordinated(struct core *core)
{
    struct op_table *table = &core->ops;
    COLUMBA_ASSERT(table->running <= table->capacity);
    bool has_room = table->running < table->capacity - table->capacity / 4 && memory_make(table, 2);
    return has_room ? op_begin(core) : NULL;
}

void op_end(struct core *core, struct op *op)
{
    if (op->ending != NULL) {
        op_next *ending = op->ending;
        op->ending = NULL;
        ending(core, op);
    }
    if (op->parting != NULL) {
        op_next *parting = op->parting;
        op->parting = NULL;
        parting(core, op);
        return;
    }
    sm_move(&op->state, moves, OP_ENDED);
    COLUMBA_ASSERT(op->connection == 0); /* whoever asked has been answered */
    COLUMBA_ASSERT(core->ops.running > 0);
    COLUMBA_ASSERT(op->shared_read == NULL); /* others wait for it */
    COLUMBA_ASSERT(op->tails == NULL);       /* each was heard, or told that it is over */
    core->ops.running--;
    list_remove(&op->link);
    /* Effects of this step may still point into the arena: it is emptied before its next use. */
    list_append(&core->ops.ended, &op->link);
}

op_ref op_reference(const struct op *op)
{
    COLUMBA_ASSERT(op->state == OP_RUNNING);
    return (op_ref)op->index << (GENERATION_BITS + PHASE_BITS) |
           (op_ref)op->generation << PHASE_BITS | op->phase;
}

void op_phase_next(struct op *op)
{
    COLUMBA_ASSERT(op->state == OP_RUNNING);
    op->phase++;
    op->answered = NULL; /* whoever guesses the new phase's number was not asked */
}

struct op *op_find_running(struct core *core, op_ref reference)
{
    uint64_t index = reference >> (GENERATION_BITS + PHASE_BITS);
    if (index >= core->ops.never_used) {
        return NULL;
    }
    struct op *op = &core->ops.ops[index];
    COLUMBA_ASSERT(op->index == index);
    uint32_t generation = (uint32_t)(reference >> PHASE_BITS) & ((1u << GENERATION_BITS) - 1);
    return op->state == OP_RUNNING && op->generation == generation ? op : NULL;
}

struct op *op_find(struct core *core, op_ref reference)
{
    struct op *op = op_find_running(core, reference);
    return op != NULL && op->phase == op_phase_of(reference) ? op : NULL;
}

void op_deadline_set(struct core *core, struct op *op, enum deadline_class class,
                     op_next *timed_out)
{
    COLUMBA_ASSERT(class < DEADLINE_CLASSES && timed_out != NULL);
    COLUMBA_ASSERT(op->state == OP_RUNNING);
    list_remove(&op->link);
    op->deadline_ms = core->now_ms + core->ops.durations_ms[class];
    op->timed_out = timed_out;
    struct list *head = &core->ops.deadlines[class];
    COLUMBA_ASSERT(list_is_empty(head) ||
                   container_of(head->previous, struct op, link)->deadline_ms <= op->deadline_ms);
    list_append(head, &op->link);
}

void op_deadline_clear(struct op *op)
{
    COLUMBA_ASSERT(op->state == OP_RUNNING);
    list_remove(&op->link);
}

static void deadline_class_run(struct core *core, enum deadline_class class)
{
    struct list *head = &core->ops.deadlines[class];
    while (!list_is_empty(head)) {
        struct op *op = container_of(head->next, struct op, link);
        if (op->deadline_ms > core->now_ms) {
            return;
        }
        COLUMBA_ASSERT(op->state == OP_RUNNING && op->timed_out != NULL);
        list_remove(&op->link);
        op->timed_out(core, op);
    }
}

void op_deadlines_run(struct core *core)
{
    for (int class = 0; class < DEADLINE_CLASSES; class ++) {
        deadline_class_run(core, (enum deadline_class) class);
    }
}

void *op_allocate(struct op *op, size_t size)
{
    COLUMBA_ASSERT(op->state == OP_RUNNING);
    return arena_allocate_zero(&op->arena, size);
}

bool op_keep(struct op *op, struct slice bytes, struct slice *out_kept)
{
    COLUMBA_ASSERT(op->state == OP_RUNNING);
    return arena_copy(&op->arena, bytes, out_kept) == 0;
}

bool op_keep_bounds(struct op *op, struct message_read *query)
{
    struct slice *const bounds[] = {&query->begin, &query->end, &query->keys};
    for (size_t i = 0; i < sizeof bounds / sizeof bounds[0]; i++) {
        if (bounds[i]->size > 0 && !op_keep(op, *bounds[i], bounds[i])) {
            return false;
        }
    }
    return true;
}
