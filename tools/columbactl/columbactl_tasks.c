#include "tools/columbactl/columbactl_tasks.h"

#include <libsmartcols/libsmartcols.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/progress.h"
#include "tools/columbactl/columbactl_tables.h"

/* Soon at first: many tasks are over in a moment. */
#define ASK_FIRST_NS 15625000
#define ASK_INTERVAL_NS 500000000
/* A wait names its task after this time, and again at this interval. */
#define REPORT_FIRST_S 5
#define REPORT_INTERVAL_S 60

static json_int_t number_of(const json_t *task, const char *key)
{
    return json_integer_value(json_object_get(task, key));
}

/* "6.3 MiB", "85.1%", "812": the unit that people read. */
static void amount_text(const char *unit, const json_t *amount, char out_text[SHOW_BYTES])
{
    if (strcmp(unit, "bytes") == 0) {
        show_bytes(amount, out_text);
    } else if (strcmp(unit, "thousandths") == 0) {
        snprintf(out_text, SHOW_BYTES, "%.1f%%", json_number_value(amount) / 10);
    } else {
        snprintf(out_text, SHOW_BYTES, "%.0f", json_number_value(amount));
    }
}

/* How fast, and how long still, only where it goes on. */
void show_progress(const json_t *task, char out_text[TASK_PROGRESS_BYTES])
{
    const char *unit = show_text(task, "unit");
    const json_t *total = json_object_get(task, "total");
    const json_t *left = json_object_get(task, "left_s");
    const char *awaited = json_string_value(json_object_get(task, "waits_for"));
    bool is_counted = strcmp(unit, "bytes") != 0 && strcmp(unit, "thousandths") != 0;
    char done[SHOW_BYTES];
    char all[SHOW_BYTES];
    char pace[SHOW_BYTES];
    amount_text(unit, json_object_get(task, "done"), done);
    amount_text(unit, total, all);
    amount_text(unit, json_object_get(task, "per_s"), pace);
    bool has_total = json_is_integer(total) && strcmp(unit, "thousandths") != 0;
    size_t used =
        (size_t)snprintf(out_text, TASK_PROGRESS_BYTES, "%s%s%s%s%s", done, has_total ? " of " : "",
                         has_total ? all : "", is_counted ? " " : "", is_counted ? unit : "");
    if (awaited != NULL && used < TASK_PROGRESS_BYTES) {
        used += (size_t)snprintf(out_text + used, TASK_PROGRESS_BYTES - used, ", waiting for %s",
                                 awaited);
    } else if (strcmp(show_text(task, "state"), "running") == 0 && used < TASK_PROGRESS_BYTES) {
        used += (size_t)snprintf(out_text + used, TASK_PROGRESS_BYTES - used, ", %s/s", pace);
    }
    if (json_object_get(task, "full_disks") != NULL && used < TASK_PROGRESS_BYTES) {
        used += (size_t)snprintf(out_text + used, TASK_PROGRESS_BYTES - used,
                                 ", data disk full on %s", show_text(task, "full_disks"));
    }
    if (json_is_integer(left) && used < TASK_PROGRESS_BYTES) {
        snprintf(out_text + used, TASK_PROGRESS_BYTES - used, ", %" JSON_INTEGER_FORMAT " s left",
                 json_integer_value(left));
    }
}

/* "14 wrong, 14 mended. Some nodes cannot be reached" */
static void result_text(const json_t *task, char *out_text, size_t size)
{
    const char *text = json_string_value(json_object_get(task, "text"));
    json_int_t found = number_of(task, "found");
    char counts[64] = "";
    /* A backup counts its warning, and repairs nothing. */
    if (found > 0 && strcmp(show_text(task, "kind"), "backup") != 0) {
        snprintf(counts, sizeof counts,
                 "%" JSON_INTEGER_FORMAT " differed, %" JSON_INTEGER_FORMAT " repaired", found,
                 number_of(task, "mended"));
    }
    snprintf(out_text, size, "%s%s%s", counts, *counts && text ? "; " : "", text ? text : "");
}

static void task_row(struct libscols_table *table, const json_t *task)
{
    char progress[TASK_PROGRESS_BYTES];
    char result[256];
    struct libscols_line *line = scols_table_new_line(table, NULL);
    show_progress(task, progress);
    result_text(task, result, sizeof result);
    scols_line_set_data(line, 0, show_text(task, "id"));
    scols_line_set_data(line, 1, show_text(task, "kind"));
    scols_line_set_data(line, 2, show_text(task, "state"));
    scols_line_set_data(line, 3, progress);
    scols_line_set_data(line, 4, result);
}

void show_tasks(const json_t *answer)
{
    const json_t *tasks = json_object_get(answer, "tasks");
    struct libscols_table *table = scols_new_table();
    size_t i;
    const json_t *task;
    scols_table_new_column(table, "Task", 0, 0);
    scols_table_new_column(table, "Kind", 0, 0);
    scols_table_new_column(table, "State", 0, 0);
    scols_table_new_column(table, "Progress", 0, 0);
    scols_table_new_column(table, "Result", 0, 0);
    if (tasks == NULL) {
        task_row(table, answer);
    }
    json_array_foreach(tasks, i, task)
    {
        task_row(table, task);
    }
    scols_print_table(table);
    scols_unref_table(table);
}

/* False: the task is over, or the answer is none. */
static bool progress_show(const char *answer, bool is_first)
{
    static char label[32];
    json_t *task = json_loads(answer, 0, NULL);
    const char *state = show_text(task, "state");
    bool is_running = strcmp(state, "running") == 0 || strcmp(state, "aborting") == 0;
    if (is_first) {
        snprintf(label, sizeof label, "%s", show_text(task, "kind"));
        progress_begin(label, 0);
    }
    progress_total((uint64_t)number_of(task, "total"));
    progress_set((uint64_t)number_of(task, "done"));
    json_decref(task);
    return is_running;
}

bool wait_has_expired(struct tool *tool)
{
    if (tool->wait_until_s == 0) {
        tool->wait_until_s = time(NULL) + (tool->timeout_ms + 999) / 1000;
    }
    return tool->timeout != NULL && time(NULL) > tool->wait_until_s;
}

/* Says what is waited for when that is due. False: the wait has expired. */
static bool wait_goes_on(struct tool *tool, const char *node, const char *answer, time_t *report_at)
{
    const bool has_expired = wait_has_expired(tool);
    if (has_expired || time(NULL) >= *report_at) {
        char progress[TASK_PROGRESS_BYTES];
        json_t *task = json_loads(answer, 0, NULL);
        show_progress(task, progress);
        tool_say(tool, "%s: %s task %s%s%s: %s%s", has_expired ? "timed out" : "waiting",
                 show_text(task, "kind"), show_text(task, "id"), node ? " on " : "",
                 node ? node : "", progress,
                 has_expired ? ". It continues: see 'columbactl tasks'" : "");
        json_decref(task);
        *report_at = time(NULL) + REPORT_INTERVAL_S;
    }
    return !has_expired;
}

struct columba_future *task_follow(struct tool *tool, const char *node, const char *id)
{
    struct timespec pause = {.tv_nsec = ASK_FIRST_NS};
    time_t report_at = time(NULL) + REPORT_FIRST_S;
    const char *arguments[] = {"show", id};
    struct columba_future *asked = columba_admin(tool->client, node, "tasks", arguments, 2, NULL);
    bool is_told = tool_wait(tool, asked, "tasks");
    for (bool is_first = true; is_told && progress_show(columba_future_json(asked), is_first);
         is_first = false) {
        if (!wait_goes_on(tool, node, columba_future_json(asked), &report_at)) {
            is_told = false;
            break;
        }
        nanosleep(&pause, NULL);
        pause.tv_nsec = pause.tv_nsec < ASK_INTERVAL_NS / 2 ? 2 * pause.tv_nsec : ASK_INTERVAL_NS;
        columba_future_destroy(asked);
        asked = columba_admin(tool->client, node, "tasks", arguments, 2, NULL);
        is_told = tool_wait(tool, asked, "tasks");
    }
    progress_end();
    if (!is_told) {
        columba_future_destroy(asked);
        return NULL;
    }
    return asked;
}

bool task_is_done(struct tool *tool, const char *node, const char *answer)
{
    json_t *task = json_loads(answer, 0, NULL);
    const char *state = show_text(task, "state");
    bool is_done = strcmp(state, "done") == 0;
    if (!is_done) {
        const char *text = json_string_value(json_object_get(task, "text"));
        tool_say(tool, "%s%stask %s %s%s%s", node ? node : "", node ? ": " : "",
                 show_text(task, "id"), state, text ? ": " : "", text ? text : "");
    }
    json_decref(task);
    return is_done;
}
