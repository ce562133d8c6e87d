#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "client/secure/device.h"

/* ---- memory of tasks: it holds texts and stored keys, and is wiped ---- */

struct wiped_block {
    size_t size;
    _Alignas(max_align_t) uint8_t bytes[];
};

static void *wiped_allocate(struct memory *memory, size_t size)
{
    (void)memory;
    struct wiped_block *block = malloc(sizeof(*block) + size);
    if (block == NULL) {
        return NULL;
    }
    block->size = size;
    return block->bytes;
}

static void wiped_release(struct memory *memory, void *bytes)
{
    (void)memory;
    struct wiped_block *block = container_of(bytes, struct wiped_block, bytes);
    sodium_memzero(block->bytes, block->size);
    free(block);
}

struct memory *memory_wiped(void)
{
    static struct memory wiped = {wiped_allocate, wiped_release};
    return &wiped;
}

/* ---- tasks ---- */

struct task *device_task(struct device *device)
{
    COLUMBA_ASSERT(!list_is_empty(&device->tasks));
    return container_of(device->tasks.next, struct task, link);
}

/* A task may end without a question, and its `done` may bring the next one: a loop, not a
 * recursion. Its memory goes here, when all who have worked for it have returned. */
static void tasks_begin(struct device *device)
{
    if (device->is_stepping) {
        return;
    }
    device->is_stepping = true;
    while (device->ask.type == ASK_NOTHING) {
        arena_clear(&device->arena);
        if (list_is_empty(&device->tasks)) {
            break;
        }
        struct task *task = device_task(device);
        device->conversation = task->conversation_id;
        device->group = NULL;
        device->races = 0;
        device->newcomer_count = 0;
        device->absent = NULL;
        device->has_bad_packages = false;
        device->has_barred = false;
        device->tries_moderators = false;
        device->setback.is_astray = false;
        device->leavers.count = 0;
        device->is_alerted = false;
        device->has_turn = false;
        device->waits = 0;
        device->widen = NULL;
        device->is_over = false;
        device->is_lost = false;
        device->may_be_invited = false;
        device->lacks_package = false;
        device->is_for_reading = false;
        task->begin(device);
    }
    device->is_stepping = false;
}

void device_do(struct device *device, struct task *task)
{
    task->problem = COLUMBA_OK;
    task->problem_text = "";
    task->was_taken = false;
    task->is_copy = false;
    task->is_proven = false;
    list_append(&device->tasks, &task->link);
    tasks_begin(device);
}

void member_group_close(struct member_group *group)
{
    list_remove(&group->link);
    mls_group_destroy(group->mls);
    free(group);
}

void draft_drop(struct device *device)
{
    if (device->draft != NULL) {
        member_group_close(device->draft);
        device->draft = NULL;
    }
}

void task_release(struct device *device)
{
    draft_drop(device);
    mls_identity_destroy(device->reader);
    device->reader = NULL;
    mls_commit_bundle_clear(&device->bundle);
    device->step = (struct trail_step){.key = {0}};
    free(device->gathered);
    device->gathered = NULL;
}

void task_over(struct device *device, const struct columba_error_info *error)
{
    struct task *task = device_task(device);
    list_remove(&task->link);
    device->ask.type = ASK_NOTHING;
    device->is_over = true;
    device->series = (struct series){.count = 0};
    task_release(device);
    task->done(task, error);
}

void task_finish(struct device *device)
{
    struct columba_error_info error;
    error_fill(&error, COLUMBA_OK, "%s", "");
    task_over(device, &error);
}

void task_fail(struct device *device, enum columba_error code, const char *format, ...)
{
    char text[COLUMBA_ERROR_TEXT_BYTES];
    struct columba_error_info error;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    error_fill(&error, code, "%s", text);
    task_over(device, &error);
}

bool task_is_well(struct device *device, enum mls_error error, const char *doing)
{
    if (error == MLS_OK) {
        return true;
    }
    if (error == MLS_ERR_STORAGE && device->database.error != COLUMBA_OK) {
        task_fail(device, device->database.error, "%s", device->database.text);
    } else {
        enum columba_error code = error == MLS_ERR_NO_MEMORY ? ERR_NO_MEMORY : ERR_INVALID;
        task_fail(device, code, "%s: %s", doing, mls_error_text(error));
    }
    return false;
}

bool task_file_end(struct device *device)
{
    if (database_end(&device->database) != COLUMBA_OK) {
        task_fail(device, device->database.error, "%s", device->database.text);
        return false;
    }
    return true;
}

void *task_allocate(struct device *device, size_t size)
{
    void *bytes = arena_allocate_zero(&device->arena, size);
    if (bytes == NULL && !device->is_over) {
        task_fail(device, ERR_TOO_LARGE, "the conversation has too many devices for one step");
    }
    return bytes;
}

struct slice task_copy(struct device *device, struct slice bytes)
{
    uint8_t *copy = task_allocate(device, bytes.size + 1);
    if (copy != NULL && bytes.size > 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    return slice_of(copy, copy != NULL ? bytes.size : 0);
}

bool names_begin(struct device *device, size_t room, struct names *out)
{
    out->names = task_allocate(device, (room + 1) * sizeof(out->names[0]));
    out->count = 0;
    return out->names != NULL;
}

/* Where it is, or would be. */
static size_t names_place(const struct names *names, struct slice name)
{
    size_t low = 0, high = names->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(slice_of_text(names->names[middle]), name) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool names_have(const struct names *names, struct slice name)
{
    size_t at = names_place(names, name);
    return at < names->count && slice_equal(slice_of_text(names->names[at]), name);
}

void names_add(struct device *device, struct names *names, struct slice name)
{
    const char *copy = names_have(names, name) ? NULL : (const char *)task_copy(device, name).data;
    if (copy != NULL) {
        size_t at = names_place(names, name);
        memmove(&names->names[at + 1], &names->names[at], (names->count++ - at) * sizeof(copy));
        names->names[at] = copy;
    }
}

/* ---- questions ---- */

void device_ask(struct device *device, const struct ask *ask, answer_step heard)
{
    COLUMBA_ASSERT(device->ask.type == ASK_NOTHING && ask->type != ASK_NOTHING);
    device->ask = *ask;
    device->heard = heard;
}

static void series_told(struct device *device, const struct answer *answer)
{
    struct series *series = &device->series;
    if (series->heard != NULL) {
        series->heard(device, series->at, answer);
    }
    if (device->is_over) {
        return;
    }
    if (++series->at < series->count) {
        device_ask(device, &series->asks[series->at], series_told);
        return;
    }
    task_step done = series->done;
    *series = (struct series){.count = 0};
    done(device);
}

void device_ask_each(struct device *device, size_t count, series_question question,
                     series_step heard, task_step done)
{
    if (count == 0) {
        done(device);
        return;
    }
    struct ask *asks = task_allocate(device, count * sizeof(asks[0]));
    for (size_t i = 0; i < count && !device->is_over; i++) {
        const struct ask ask = question(device, i);
        if (!device->is_over) {
            asks[i] = ask;
        }
    }
    if (!device->is_over) {
        device->series =
            (struct series){.asks = asks, .count = count, .heard = heard, .done = done};
        device_ask(device, &asks[0], series_told);
    }
}

void device_ask_no_more(struct device *device)
{
    device->series.count = device->series.at + 1;
}

/* A conversation that a restore has lost must not end a task that goes through many. */
void task_rejected(struct device *device, const struct columba_error_info *error)
{
    const bool is_shut_out = error->code == COLUMBA_ERROR_NOT_A_MEMBER ||
                             error->code == COLUMBA_ERROR_UNKNOWN_CONVERSATION;
    if (is_shut_out && device_task(device)->shut_out != NULL) {
        device_task(device)->shut_out(device);
    } else {
        task_over(device, error);
    }
}

void device_answer(struct device *device, const struct answer *answer)
{
    COLUMBA_ASSERT(device->ask.type != ASK_NOTHING);
    enum ask_type type = device->ask.type;
    bool may_fail = device->ask.may_fail;
    device->ask.type = ASK_NOTHING;
    device->is_stepping = true;
    /* The body of a message that is there already, under an id that only we make: an attempt of
     * before, which was sealed under an earlier key. */
    bool is_sent_before = type == ASK_SEND && answer->error->code == COLUMBA_ERROR_ID_CONFLICT;
    if (answer->error->code == COLUMBA_ERROR_OK || is_sent_before || may_fail) {
        device->heard(device, answer);
    } else {
        task_rejected(device, answer->error);
    }
    device->is_stepping = false;
    tasks_begin(device);
}
