#include "node/shell/maintenance/verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "node/shell/storage/corruption.h"
#include "node/shell/storage/storage.h"
#include "node/shell/backup/snapshots.h"

/* In the data directory, while it is read. Longer than "store". */
#define SNAPSHOT DIRECTORY_VERIFIED

struct verifying {
    struct job *job;
    struct verified *verified;
    uint64_t bytes_before; /* that earlier starts have read */
};

/* The snapshot's tables are the store's, under the same names. */
static void path_correct(char text[DAMAGE_TEXT_MAX_BYTES])
{
    char *at = strstr(text, "/" SNAPSHOT "/");
    if (at != NULL) {
        char *rest = at + sizeof SNAPSHOT;
        memmove(at + sizeof "/store" - 1, rest, strlen(rest) + 1);
        memcpy(at, "/store", sizeof "/store" - 1);
    }
}

static void damage_take(void *context, const char *said)
{
    char text[DAMAGE_TEXT_MAX_BYTES];
    const struct verifying *verifying = context;
    snprintf(text, sizeof text, "%s", said);
    path_correct(text);
    struct verified *verified = verifying->verified;
    atomic_fetch_add(&verifying->job->found, 1);
    if (verified->place_count < VERIFY_PLACES_MAX) {
        snprintf(verified->places[verified->place_count++], DAMAGE_TEXT_MAX_BYTES, "%s", text);
        log_error(verifying->job->node->log, "damaged_data", "found by verify: %s", text);
    }
}

static bool progress_take(void *context, uint32_t permille, const struct check_result *so_far)
{
    const struct verifying *verifying = context;
    job_pace(verifying->job, so_far->bytes + so_far->file_bytes - verifying->bytes_before);
    return job_advance(verifying->job, permille, 1000);
}

/* What was damaged is written anew before the node goes on, so a check goes on from before it. */
static void place_take(void *context, const struct check_place *place)
{
    const struct verifying *verifying = context;
    if (atomic_load(&verifying->job->found) == 0) {
        job_remember(verifying->job, json_pack("{s:i, s:I, s:I}", "permille", (int)place->permille,
                                               "rows", (json_int_t)place->result.rows, "bytes",
                                               (json_int_t)place->result.bytes));
    }
}

/* The beginning, where nothing was noted. */
static struct check_place place_noted(json_t *state)
{
    json_int_t permille, rows, bytes;
    bool is_read = json_unpack(state, "{s:I, s:I, s:I}", "permille", &permille, "rows", &rows,
                               "bytes", &bytes) == 0 &&
                   permille >= 0 && permille < 1000;
    return !is_read
               ? (struct check_place){0}
               : (struct check_place){.permille = (uint32_t)permille,
                                      .result = {.rows = (uint64_t)rows, .bytes = (uint64_t)bytes}};
}

static enum columba_error snapshot_check(struct job *job, const char *path, char *out_text)
{
    struct engine *live = job->node->engine;
    const struct check_place from = place_noted(job->note.state);
    struct verifying verifying = {
        .job = job, .verified = job->context, .bytes_before = from.result.bytes};
    const struct check_watch watch = {.context = &verifying,
                                      .from = from,
                                      .damaged = damage_take,
                                      .progress = progress_take,
                                      .reached = place_take};
    place_take(&verifying, &from);
    atomic_store(&job->passed, from.permille);
    (void)job_advance(job, from.permille, 1000);
    enum columba_error error = live->table->snapshot(live, path, out_text);
    return error == COLUMBA_OK ? storage_check(path, job->node->config->data_keys, &watch,
                                               &verifying.verified->result, out_text)
                               : error;
}

static enum columba_error verify_work(struct job *job)
{
    char path[DIRECTORY_PATH_BYTES + 16];
    char said[ENGINE_TEXT_MAX_BYTES] = "";
    const struct verified *verified = job->context;
    snprintf(path, sizeof path, "%s/" SNAPSHOT, job->node->directory.path);
    bool is_clear = snapshot_of_task_remove(job->node->directory.path, SNAPSHOT);
    enum columba_error error = is_clear ? snapshot_check(job, path, said) : ERR_IO;
    (void)snapshot_of_task_remove(job->node->directory.path, SNAPSHOT);
    if (error == COLUMBA_OK) {
        snprintf(said, sizeof said, "%" PRIu64 " rows, %" PRIu64 " corrupt ranges",
                 verified->result.rows, verified->result.damaged);
    }
    job_say(job, *said != '\0' ? said : error_text(error));
    return error;
}

static void verify_done(struct job *job)
{
    struct node *node = job->node;
    struct verified *verified = job->context;
    if (atomic_load(&job->found) > 0) {
        corruption_note(node, atomic_load(&job->found));
    }
    if (job->error != COLUMBA_OK) {
        free(verified);
        return;
    }
    verified->unix_ms = node->turn.unix_ms;
    free(node->verified);
    node->verified = verified;
}

static bool job_begin(struct node *node)
{
    struct verified *verified = calloc(1, sizeof *verified);
    if (verified == NULL ||
        job_start(node, TASK_VERIFY, verify_work, verified, NULL, verify_done) == NULL) {
        free(verified);
        return false;
    }
    return true;
}

const struct task *verify_start(struct node *node)
{
    struct tasks *tasks = core_tasks(node->core);
    if (task_running(tasks, TASK_VERIFY) == NULL) {
        (void)job_begin(node);
    }
    return task_running(tasks, TASK_VERIFY);
}

bool verify_resume(struct node *node, json_t *state)
{
    (void)state; /* its thread reads it */
    return job_begin(node);
}

json_t *verify_report(const struct node *node)
{
    const struct verified *verified = node->verified;
    if (verified == NULL) {
        return NULL;
    }
    json_t *places = json_array();
    for (unsigned i = 0; i < verified->place_count; i++) {
        json_array_append_new(places, report_text(slice_of_text(verified->places[i])));
    }
    return json_pack("{s:I, s:I, s:I, s:I, s:o}", "ended_ms", (json_int_t)verified->unix_ms, "rows",
                     (json_int_t)verified->result.rows, "bytes", (json_int_t)verified->result.bytes,
                     "damaged", (json_int_t)verified->result.damaged, "places", places);
}
