#include "node/shell/maintenance/copying.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"
#include "node/shell/backup/backup.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"
#include "node/shell/os/path.h"
#include "node/shell/report/report.h"
#include "node/shell/storage/node_file.h"

/* Of what is wrong with backups, so much is told. */
#define PROBLEMS_MAX 100u

/* ---- where backups may lie ---- */

static bool has_way_up(const char *path)
{
    size_t size = strlen(path);
    return strstr(path, "/../") != NULL || (size >= 3 && strcmp(path + size - 3, "/..") == 0);
}

static bool is_below(const char *path, const char *folder)
{
    size_t size = strlen(folder);
    while (size > 1 && folder[size - 1] == '/') {
        size--;
    }
    return strncmp(path, folder, size) == 0 &&
           (path[size] == '\0' || path[size] == '/' || (size == 1 && folder[0] == '/'));
}

bool copying_root(const struct config *config, struct slice asked, char out_root[PATH_MAX],
                  char *out_text)
{
    const char *folder = config->backup_directory;
    bool is_absolute = (asked.size > 0 && asked.data[0] == '/') ||
                       (asked.size >= strlen(S3_SCHEME) && path_is_s3((const char *)asked.data));
    if (*folder == '\0') {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "backups are disabled on this node: set backup_directory in its configuration");
        return false;
    }
    int size = is_absolute
                   ? snprintf(out_root, PATH_MAX, "%.*s", (int)asked.size, (const char *)asked.data)
                   : snprintf(out_root, PATH_MAX, "%s%s%.*s", folder, asked.size > 0 ? "/" : "",
                              (int)asked.size, (const char *)asked.data);
    /* Longer names follow. */
    if (size > PATH_MAX / 2 || memchr(asked.data, '\0', asked.size) != NULL ||
        has_way_up(out_root) || !is_below(out_root, folder)) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "this node keeps backups only under %.400s (backup_directory)", folder);
        return false;
    }
    return true;
}

/* ---- tasks ---- */

static void copying_done(struct job *job)
{
    free(job->context);
}

static const struct task *copying_start(struct node *node, const struct copying *copying,
                                        enum task_kind kind, job_work work,
                                        void (*done)(struct job *job))
{
    struct copying *kept = malloc(sizeof *kept);
    if (kept == NULL) {
        return NULL;
    }
    *kept = *copying;
    const struct job *job = job_start(node, kind, work, kept, NULL, done);
    if (job == NULL) {
        free(kept);
        return NULL;
    }
    return task_find(core_tasks(node->core), job->task);
}

static enum columba_error snapshot_work(struct job *job)
{
    char said[ENGINE_TEXT_MAX_BYTES] = "";
    const struct copying *copying = job->context;
    enum columba_error error =
        snapshot_make(job->node->engine, job->node->directory.path, copying->name, said);
    job_say(job, error == COLUMBA_OK ? copying->name : said);
    return error;
}

const struct task *copying_snapshot(struct node *node, const struct copying *copying)
{
    return copying_start(node, copying, TASK_SNAPSHOT, snapshot_work, copying_done);
}

static enum columba_error snapshot_delete_work(struct job *job)
{
    const struct copying *copying = job->context;
    enum columba_error error = snapshot_delete(job->node->directory.path, copying->name);
    if (error == ERR_NOT_FOUND) {
        job_say(job, "there is no snapshot of that name");
    }
    return error;
}

const struct task *copying_snapshot_delete(struct node *node, const struct copying *copying)
{
    return copying_start(node, copying, TASK_SNAPSHOT, snapshot_delete_work, copying_done);
}

/* ---- backups ---- */

struct paced {
    struct job *job;
    uint64_t bytes; /* that were read or written */
    json_t *problems;
    bool lacks_problems; /* for want of memory */
};

static bool progress_take(void *context, uint64_t done, uint64_t total, uint64_t bytes)
{
    struct paced *paced = context;
    paced->bytes += bytes;
    job_pace(paced->job, paced->bytes);
    atomic_store(&paced->job->passed, done > paced->bytes ? done - paced->bytes : 0);
    return job_advance(paced->job, done, total);
}

static bool upload_pace(void *context, uint64_t bytes)
{
    struct paced *paced = context;
    paced->bytes += bytes;
    job_pace(paced->job, paced->bytes);
    return !atomic_load(&paced->job->is_aborted);
}

/* A cancelled request looks like any failed one to the code in between. */
static enum columba_error session_end(struct s3 *s3, enum columba_error error, char *text)
{
    s3_clear(s3);
    if (error == COLUMBA_OK || !s3->is_cancelled) {
        return error;
    }
    *text = '\0';
    return ERR_CANCELLED;
}

/* The order, for a later start; `draft` may be NULL. */
static void order_remember(struct job *job, json_t *draft)
{
    const struct copying *copying = job->context;
    job_remember(job, json_pack("{s:s, s:s, s:I, s:I, s:b, s:b, s:b, s:O*}", "root", copying->root,
                                "name", copying->name, "keep", (json_int_t)copying->keep,
                                "keep_days", (json_int_t)copying->keep_days, "of_snapshot",
                                copying->is_of_snapshot, "share", copying->is_share, "take_over",
                                copying->takes_over, "draft", draft));
}

/* False also where the configuration allows its root no more. */
static bool order_recall(const struct node *node, json_t *state, struct copying *out_copying)
{
    char why[CONFIG_PROBLEM_BYTES];
    const char *root, *name;
    json_int_t keep;
    int is_of_snapshot;
    if (json_unpack(state, "{s:s, s:s, s:I, s:b}", "root", &root, "name", &name, "keep", &keep,
                    "of_snapshot", &is_of_snapshot) != 0 ||
        (*name != '\0' && !snapshot_name_is_valid(slice_of_text(name)))) {
        return false;
    }
    *out_copying = (struct copying){.keep = (uint32_t)keep, .is_of_snapshot = is_of_snapshot};
    out_copying->keep_days = (uint32_t)json_integer_value(json_object_get(state, "keep_days"));
    out_copying->is_share = json_is_true(json_object_get(state, "share"));
    out_copying->takes_over = json_is_true(json_object_get(state, "take_over"));
    snprintf(out_copying->name, sizeof out_copying->name, "%s", name);
    return copying_root(node->config, slice_of_text(root), out_copying->root, why);
}

static void draft_take(void *context, json_t *draft)
{
    const struct paced *paced = context;
    order_remember(paced->job, draft);
}

/* NULL: the root is backup_directory itself, or JSON cannot hold its name. */
static const char *subfolder_of(const struct config *config, const char *root,
                                char buffer[PATH_MAX])
{
    path_normalize(config->backup_directory, buffer);
    const size_t size = strlen(buffer);
    path_normalize(root, buffer);
    return buffer[size] == '/' && utf8_is_valid(slice_of_text(buffer)) ? buffer + size + 1 : NULL;
}

/* The backup is complete, but needs its operator. The warning takes the place of the task's text,
 * where monitor/risk.c finds it, also after a restart. */
static void retention_report(struct job *job, const struct s3 *s3,
                             const struct backup_result *result, char said[ENGINE_TEXT_MAX_BYTES])
{
    const char *label = ((const struct copying *)job->context)->name;
    if (s3->has_versions) {
        log_warning(job->node->log, "backup_versions", S3_VERSIONS_WARNING);
    }
    if (s3->has_archived || s3->has_expiring) {
        snprintf(said, ENGINE_TEXT_MAX_BYTES,
                 "%s is complete, but a lifecycle rule of the bucket %s backups: remove the rule",
                 label, s3->has_archived ? "archives" : "deletes");
    } else if (*result->retention_problem != '\0' && !s3->is_cancelled) {
        snprintf(said, ENGINE_TEXT_MAX_BYTES, "%s is complete, but cannot remove old backups: %s",
                 label, result->retention_problem);
    } else {
        return;
    }
    atomic_store(&job->found, 1);
    log_warning(job->node->log, "backup_retention", "backup %s", said);
}

static enum columba_error backup_work(struct job *job)
{
    char said[ENGINE_TEXT_MAX_BYTES] = "";
    const struct copying *copying = job->context;
    struct node *node = job->node;
    struct paced paced = {.job = job};
    struct s3 s3 = {.config = job->node->config, .pace = upload_pace, .context = &paced};
    struct backup_result result;
    const struct backup_watch watch = {
        .context = &paced, .progress = progress_take, .drafted = draft_take};
    char subfolder[PATH_MAX];
    if (node->config->backup_journal_ms > 0 && !kept_logs_begin(node)) {
        log_warning(node->log, "backup_gap",
                    "cannot create %s/" KEPT_LOGS_MARK_FILE
                    ": %s. The next backup may lack a journal",
                    node->directory.path, strerror(errno));
    }
    const struct backup_order order = {
        .engine = node->engine,
        .keys = node->config->data_keys,
        .directory = node->directory.path,
        .store = node->directory.store_path,
        .node = (const char *)node->topology->nodes[node->self].name.data,
        .root = copying->root,
        .label = copying->name,
        .keep = copying->keep,
        .keep_ms = copying->keep_days * CONFIG_DAY_MS,
        .subfolder = subfolder_of(node->config, copying->root, subfolder),
        .backups = node->config->backup_directory,
        .takes_over = copying->takes_over,
        .s3 = &s3,
        .cluster_key = *copying->cluster_key != '\0' ? copying->cluster_key : NULL,
        .is_of_snapshot = copying->is_of_snapshot,
        .has_journal = node->config->backup_journal_ms > 0,
        .draft = json_incref(json_object_get(job->note.state, "draft"))};
    enum columba_error error = backup_make(&order, &watch, &result, said);
    error = session_end(&s3, error, said);
    json_decref(order.draft);
    if (error == ERR_CANCELLED && atomic_load(&job->is_put_off)) {
        return error;
    }
    (void)snapshot_of_task_remove(node->directory.path, DIRECTORY_BACKUP);
    if (error == COLUMBA_OK) {
        snprintf(said, sizeof said,
                 "%s: %" PRIu64 " files, %" PRIu64 " bytes; %" PRIu64 " of them, %" PRIu64
                 " bytes, were new%s",
                 copying->name, result.files, result.bytes, result.copied_files,
                 result.copied_bytes, result.has_gap ? "; no journal" : "");
        retention_report(job, &s3, &result, said);
    } else {
        log_error(node->log, "backup_failed", "backup %s failed: %s", copying->name,
                  *said != '\0' ? said : error_text(error));
    }
    if (error == COLUMBA_OK && result.has_gap) {
        log_warning(
            node->log, "backup_gap",
            "point-in-time restore is not possible between backup %s and the previous one: commit "
            "logs have expired or are corrupt. Back up more often, or raise backup_journal. The "
            "first "
            "backup after a restore or a rebuild always has this gap",
            copying->name);
    }
    job_say(job, *said != '\0' ? said : error_text(error));
    return error;
}

static void backup_done(struct job *job)
{
    if (job->error == COLUMBA_OK) {
        bar_recorder_retry(job->node);
    }
    copying_done(job);
}

const struct task *copying_backup(struct node *node, const struct copying *copying)
{
    struct copying keyed = *copying;
    const struct authority *cluster = &node->passport.identities[node->passport.current].cluster;
    if (*node->config->identity != '\0') {
        sodium_bin2hex(keyed.cluster_key, sizeof keyed.cluster_key, cluster->name,
                       sizeof cluster->name);
    }
    return copying_start(node, &keyed, TASK_BACKUP, backup_work, backup_done);
}

bool copying_backup_resume(struct node *node, json_t *state)
{
    struct copying copying;
    return order_recall(node, state, &copying) && *copying.name != '\0' &&
           json_is_object(json_object_get(state, "draft")) &&
           copying_backup(node, &copying) != NULL;
}

static void problem_take(void *context, const char *text)
{
    struct paced *paced = context;
    atomic_fetch_add(&paced->job->found, 1);
    if (json_array_size(paced->problems) < PROBLEMS_MAX) {
        paced->lacks_problems |=
            json_array_append_new(paced->problems, report_text(slice_of_text(text))) != 0;
    }
}

static enum columba_error check_run(struct paced *paced, const json_t *record,
                                    struct backup_result *out_result, json_t **out_backups,
                                    char *out_text)
{
    struct job *job = paced->job;
    const struct copying *copying = job->context;
    struct s3 s3 = {.config = job->node->config, .pace = upload_pace, .context = paced};
    const struct backup_watch watch = {
        .context = paced, .progress = progress_take, .drafted = draft_take, .wrong = problem_take};
    const struct check_order order = {.s3 = &s3,
                                      .root = copying->root,
                                      .run = *copying->name != '\0' ? copying->name : NULL,
                                      .share_of = record,
                                      .draft = json_object_get(job->note.state, "draft")};
    order_remember(job, order.draft);
    const enum columba_error error =
        backup_check(&order, &watch, out_result, out_backups, out_text);
    return session_end(&s3, error, out_text);
}

static enum columba_error share_work(struct job *job)
{
    char said[ENGINE_TEXT_MAX_BYTES] = "";
    json_t *record = NULL;
    json_t *backups = NULL;
    struct paced paced = {.job = job};
    struct backup_result result;
    enum columba_error error = node_file_read(job->node->directory.path, &record, said);
    if (error == COLUMBA_OK) {
        error = record == NULL ? ERR_NOT_FOUND : check_run(&paced, record, &result, &backups, said);
    }
    json_decref(backups);
    json_decref(record);
    const char *failure = *said != '\0' ? said : error_text(error);
    job_say(job, error == COLUMBA_OK ? COPYING_SHARE_TEXT : failure);
    return error;
}

/* The report takes the place of the order. */
static enum columba_error check_work(struct job *job)
{
    char said[ENGINE_TEXT_MAX_BYTES] = "";
    struct copying *copying = job->context;
    json_t *backups = NULL;
    struct paced paced = {.job = job, .problems = json_array()};
    struct backup_result result;
    enum columba_error error = check_run(&paced, NULL, &result, &backups, said);
    /* What it has not come to, or could not keep, would pass for whole. */
    job->context = error != COLUMBA_OK || paced.lacks_problems
                       ? NULL
                       : json_pack("{s:s, s:I, s:I, s:O, s:O}", "directory", copying->root, "files",
                                   (json_int_t)result.files, "bytes", (json_int_t)result.bytes,
                                   "backups", backups, "problems", paced.problems);
    error = error == COLUMBA_OK && job->context == NULL ? ERR_NO_MEMORY : error;
    json_decref(backups);
    json_decref(paced.problems);
    free(copying);
    job_say(job, *said != '\0' ? said : error_text(error));
    return error;
}

static void check_done(struct job *job)
{
    json_decref(job->node->backups_checked);
    job->node->backups_checked = job->context;
}

const struct task *copying_backup_check(struct node *node, const struct copying *copying)
{
    if (copying->is_share) {
        return copying_start(node, copying, TASK_BACKUP_CHECK, share_work, copying_done);
    }
    return copying_start(node, copying, TASK_BACKUP_CHECK, check_work, check_done);
}

bool copying_backup_check_resume(struct node *node, json_t *state)
{
    struct copying copying;
    return order_recall(node, state, &copying) && copying_backup_check(node, &copying) != NULL;
}
