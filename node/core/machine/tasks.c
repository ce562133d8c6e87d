#include "node/core/machine/tasks.h"

#include <string.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/batch.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

static const struct task_spec {
    uint8_t kind;
    bool resumes;
    const char *name;
    const char *unit;
} specs[] = {
#define X(NAME, number, name, unit, resumes) {(number), (resumes), (name), (unit)},
    TASK_KINDS(X)
#undef X
};

/* NULL: a newer version's. */
static const struct task_spec *spec_of(uint8_t kind)
{
    for (unsigned i = 0; i < sizeof specs / sizeof *specs; i++) {
        if (specs[i].kind == kind) {
            return &specs[i];
        }
    }
    return NULL;
}

bool task_kind_resumes(enum task_kind kind)
{
    const struct task_spec *spec = spec_of((uint8_t)kind);
    return spec != NULL && spec->resumes;
}

const char *task_kind_name(const struct task *task)
{
    COLUMBA_ASSERT(spec_of(task->kind) != NULL); /* task_begin and row_decode take no other */
    return spec_of(task->kind)->name;
}

const char *task_kind_unit(const struct task *task)
{
    COLUMBA_ASSERT(spec_of(task->kind) != NULL);
    return spec_of(task->kind)->unit;
}

void tasks_init(struct tasks *tasks, uint64_t start_count)
{
    *tasks = (struct tasks){.sequence = start_count << SEQUENCE_COUNT_BITS};
}

/* ---- the life of a task ---- */

static void text_set(struct task *task, struct slice text)
{
    size_t size = text.size < sizeof task->text ? text.size : sizeof task->text - 1;
    memset(task->text, 0, sizeof task->text);
    memcpy(task->text, text.data, size);
}

/* A free place, or that of the task that is over and is the oldest. NULL: all are under way. */
static struct task *place_take(struct tasks *tasks)
{
    struct task *oldest = NULL;
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        struct task *task = &tasks->tasks[i];
        bool is_free = task->id == 0 || task->state != TASK_RUNNING;
        if (is_free && (oldest == NULL || task->id < oldest->id)) {
            oldest = task;
        }
    }
    return oldest;
}

static void task_place(struct tasks *tasks, struct task *place, const struct task *task)
{
    uint64_t stored = task->stored == 0 ? place->stored : task->stored;
    COLUMBA_ASSERT(task->id != 0 && place->state != TASK_RUNNING);
    COLUMBA_ASSERT(tasks->running < TASKS_MAX);
    *place = *task;
    place->stored = stored;
    tasks->running += task->state == TASK_RUNNING ? 1 : 0;
    tasks->is_changed |= task->is_changed;
}

struct task *task_begin(struct tasks *tasks, enum task_kind kind, uint64_t unix_ms)
{
    COLUMBA_ASSERT(spec_of((uint8_t)kind) != NULL);
    struct task *place = place_take(tasks);
    if (place != NULL) {
        task_place(tasks, place,
                   &(struct task){.id = ++tasks->sequence,
                                  .is_changed = true,
                                  .kind = (uint8_t)kind,
                                  .state = TASK_RUNNING,
                                  .begun_ms = unix_ms,
                                  .resumed_ms = unix_ms});
    }
    return place;
}

void task_advance(struct task *task, uint64_t done, uint64_t total)
{
    COLUMBA_ASSERT(task->state == TASK_RUNNING && (total == 0 || done <= total));
    uint64_t left = total - done;
    task->done = done > task->done ? done : task->done;
    task->total = total == 0 ? 0 : task->done + left;
}

void task_end(struct tasks *tasks, struct task *task, uint64_t unix_ms, enum columba_error error,
              const char *text)
{
    COLUMBA_ASSERT(task->state == TASK_RUNNING && tasks->running > 0);
    task->state = error == COLUMBA_OK ? TASK_DONE : task->is_aborted ? TASK_ABORTED : TASK_FAILED;
    task->error = (uint32_t)error;
    task->ended_ms = unix_ms;
    task->awaited = slice_of(NULL, 0);
    text_set(task, slice_of_text(text == NULL ? "" : text));
    tasks->running--;
    task->is_changed = tasks->is_changed = true;
}

struct task *task_find(struct tasks *tasks, uint64_t id)
{
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        if (tasks->tasks[i].id == id && id != 0) {
            return &tasks->tasks[i];
        }
    }
    return NULL;
}

struct task *task_running(struct tasks *tasks, enum task_kind kind)
{
    for (unsigned i = 0; i < TASKS_MAX && tasks->running > 0; i++) {
        struct task *task = &tasks->tasks[i];
        if (task->kind == kind && task->state == TASK_RUNNING) {
            return task;
        }
    }
    return NULL;
}

/* ---- its row ---- */

static struct slice row_encode(const struct task *task, uint8_t *buffer)
{
    COLUMBA_ASSERT(task->state >= TASK_RUNNING &&
                   task->state <= TASK_ABORTED); /* row_decode takes no other */
    struct writer writer = writer_of(buffer, TASK_ROW_MAX_BYTES);
    writer_u8(&writer, TASK_ROW_FORMAT);
    writer_u8(&writer, task->kind);
    writer_u8(&writer, task->state);
    writer_u64(&writer, task->begun_ms);
    writer_u64(&writer, task->ended_ms);
    writer_u64(&writer, task->done);
    writer_u64(&writer, task->total);
    writer_u64(&writer, task->found);
    writer_u64(&writer, task->mended);
    writer_u32(&writer, task->error);
    writer_bytes(&writer, slice_of_text(task->text));
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static bool row_decode(struct slice row, struct task *out_task)
{
    struct reader reader = reader_of(row);
    bool is_known = reader_u8(&reader) == TASK_ROW_FORMAT;
    struct task task = {.kind = reader_u8(&reader)};
    task.state = reader_u8(&reader);
    task.begun_ms = reader_u64(&reader);
    task.ended_ms = reader_u64(&reader);
    task.done = reader_u64(&reader);
    task.total = reader_u64(&reader);
    task.found = reader_u64(&reader);
    task.mended = reader_u64(&reader);
    task.error = reader_u32(&reader);
    struct slice text = reader_bytes(&reader, reader_left(&reader));
    if (reader.failed || !is_known || spec_of(task.kind) == NULL || text.size >= TASK_TEXT_BYTES ||
        task.state < TASK_RUNNING || task.state > TASK_ABORTED) {
        return false;
    }
    text_set(&task, text);
    *out_task = task;
    return true;
}

struct load {
    struct tasks *tasks;
    uint64_t unix_ms;
};

static bool row_load(void *context, struct slice key, struct slice row)
{
    const struct load *load = context;
    struct task task;
    uint64_t id;
    struct task *place = place_take(load->tasks);
    if (place == NULL || !row_decode(row, &task) ||
        !local_sequence_key_decode(LOCAL_TASK, key, &id)) {
        return true;
    }
    task.id = task.stored = id;
    task.resumed_ms = load->unix_ms;
    if (task.state == TASK_RUNNING) {
        task.done = task.total = 0; /* it is seen anew what is left */
    }
    task_place(load->tasks, place, &task);
    if (task.state == TASK_RUNNING && !spec_of(task.kind)->resumes) {
        task_end(load->tasks, place, load->unix_ms, ERR_CANCELLED,
                 "the node stopped before the task finished");
    }
    return true;
}

enum columba_error tasks_load(struct tasks *tasks, struct engine *engine, uint64_t unix_ms)
{
    COLUMBA_ASSERT(tasks->running == 0); /* the core has not begun any */
    const uint8_t begin = LOCAL_TASK;
    const uint8_t end = LOCAL_TASK + 1;
    struct load load = {.tasks = tasks, .unix_ms = unix_ms};
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(&begin, 1),
                                     .end = slice_of(&end, 1),
                                     .visit = row_load,
                                     .context = &load};
    return engine->table->scan(engine, &scan);
}

static bool row_write(struct core *core, struct task *task)
{
    COLUMBA_ASSERT(task->id != 0); /* a free place has no row */
    uint8_t *buffer = effects_allocate(&core->effects, TASK_ROW_MAX_BYTES);
    struct key_bytes before = local_sequence_key(LOCAL_TASK, task->stored);
    struct key_bytes key = local_sequence_key(LOCAL_TASK, task->id);
    if (buffer == NULL ||
        (task->stored != 0 && task->stored != task->id &&
         !batch_write(core, EFFECT_REMOVE, key_slice(&before), slice_of(NULL, 0))) ||
        !batch_write(core, EFFECT_PUT, key_slice(&key), row_encode(task, buffer))) {
        return false;
    }
    task->stored = task->id;
    task->is_changed = false;
    return true;
}

void tasks_batch_close(struct core *core)
{
    struct tasks *tasks = &core->tasks;
    bool is_left = false;
    for (unsigned i = 0; i < TASKS_MAX && tasks->is_changed; i++) {
        struct task *task = &tasks->tasks[i];
        is_left |= task->is_changed && !row_write(core, task);
    }
    tasks->is_changed = is_left;
}
