#include "node/shell/report/task_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/shell/report/report.h"
#include "node/store/row/key.h"

#define NUMBER_MASK ((UINT64_C(1) << SEQUENCE_COUNT_BITS) - 1)

static const char *state_name(const struct task *task)
{
    switch ((enum task_state)task->state) {
    case TASK_RUNNING:
        return task->is_aborted ? "aborting" : "running";
    case TASK_DONE:
        return "done";
    case TASK_FAILED:
        return "failed";
    case TASK_ABORTED:
        return "aborted";
    }
    return "unknown";
}

json_t *task_id_report(const struct task *task)
{
    char text[48];
    if (task == NULL) {
        return json_null();
    }
    snprintf(text, sizeof text, "%" PRIu64 ".%" PRIu64, task->id >> SEQUENCE_COUNT_BITS,
             task->id & NUMBER_MASK);
    return json_string(text);
}

uint64_t task_id_read(struct slice text)
{
    char copy[48];
    uint64_t start;
    uint64_t number;
    char rest;
    snprintf(copy, sizeof copy, "%.*s", (int)text.size, (const char *)text.data);
    if (sscanf(copy, "%" SCNu64 ".%" SCNu64 "%c", &start, &number, &rest) != 2 ||
        start > UINT64_MAX >> SEQUENCE_COUNT_BITS || number > NUMBER_MASK) {
        return 0;
    }
    return start << SEQUENCE_COUNT_BITS | number;
}

static double per_second(const struct task *task, uint64_t unix_ms)
{
    uint64_t end_ms = task->state == TASK_RUNNING ? unix_ms : task->ended_ms;
    return end_ms <= task->resumed_ms
               ? 0
               : (double)(task->done - task->passed) * 1000 / (double)(end_ms - task->resumed_ms);
}

static json_t *seconds_left(const struct task *task, double pace)
{
    bool is_known =
        task->state == TASK_RUNNING && task->total > 0 && pace > 0 && task->awaited.size == 0;
    return is_known ? json_integer((json_int_t)((double)(task->total - task->done) / pace))
                    : json_null();
}

static json_t *awaited_report(const struct task *task)
{
    const struct slice name = task->awaited;
    return name.size == 0 ? json_null() : json_stringn_nocheck((const char *)name.data, name.size);
}

/* It may name a file in any bytes, and be cut within a character. */
static json_t *text_report(const struct task *task)
{
    return *task->text == '\0' ? json_null() : report_text(slice_of_text(task->text));
}

json_t *task_report(const struct task *task, uint64_t unix_ms)
{
    double pace = per_second(task, unix_ms);
    return json_pack(
        "{s:o, s:s, s:s, s:I, s:o, s:s, s:f, s:o, s:I, s:o, s:I, s:I, s:o, s:o, s:o}", "id",
        task_id_report(task), "kind", task_kind_name(task), "state", state_name(task), "done",
        (json_int_t)task->done, "total",
        task->total == 0 ? json_null() : json_integer((json_int_t)task->total), "unit",
        task_kind_unit(task), "per_s", pace, "left_s", seconds_left(task, pace), "begun_ms",
        (json_int_t)task->begun_ms, "ended_ms",
        task->state == TASK_RUNNING ? json_null() : json_integer((json_int_t)task->ended_ms),
        "found", (json_int_t)task->found, "mended", (json_int_t)task->mended, "error",
        task->error == 0 ? json_null() : json_string(error_name(error_from_number(task->error))),
        "text", text_report(task), "waits_for", awaited_report(task));
}

static int newest_first(const void *a, const void *b)
{
    uint64_t first = (*(const struct task *const *)a)->id;
    uint64_t second = (*(const struct task *const *)b)->id;
    return first < second ? 1 : first > second ? -1 : 0;
}

json_t *tasks_report(const struct tasks *tasks, uint64_t unix_ms)
{
    const struct task *order[TASKS_MAX];
    size_t count = 0;
    json_t *list = json_array();
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        if (tasks->tasks[i].id != 0) {
            order[count++] = &tasks->tasks[i];
        }
    }
    qsort(order, count, sizeof *order, newest_first);
    for (size_t i = 0; i < count; i++) {
        json_array_append_new(list, task_report(order[i], unix_ms));
    }
    return json_pack("{s:o}", "tasks", list);
}
