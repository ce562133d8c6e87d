#include "node/shell/maintenance/bar_recorder.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/recovery.h"
#include "node/shell/backup/bar_ledger.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"
#include "trust/certificate.h"

/* In one file of the ledger, which a restore reads whole. */
constexpr size_t BARS_MAX = 1024;
/* A restore makes a request for each file. After a burst, a node writes one in each interval. */
constexpr uint64_t FILE_INTERVAL_MS = 5000;
constexpr uint64_t FILES_BURST = 64;
/* An attempt may list every backup. */
constexpr uint64_t RETRY_MS = 60000;

struct recording {
    uint64_t from;
    bool checks_claim;
    struct id directory;
    size_t keyspace_count;
    struct dated_keyspace keyspaces[KEYSPACES_MAX];
    size_t count;
    uint64_t sequences[BARS_MAX];
    struct bar bars[BARS_MAX];
};

static struct key_bytes queue_key(uint64_t sequence)
{
    struct key_bytes key = local_meta_key("bar ");
    bytes_put_u64_be(key.bytes + key.size, sequence);
    key.size += sizeof sequence;
    return key;
}

static uint64_t first_sequence(const struct node *node)
{
    return node->directory.start_count << SEQUENCE_COUNT_BITS;
}

static bool has_ledger(const struct node *node)
{
    return *node->config->backup_directory != '\0' && !node->directory.is_volatile;
}

void bar_recorder_note(struct node *node, struct engine_batch *batch, struct slice key,
                       struct slice row)
{
    struct bar bar;
    uint8_t buffer[2 + KEY_MAX_BYTES + BAR_ROW_MAX_BYTES];
    if (!bar_of_row(key, row, &bar) || !has_ledger(node)) {
        return;
    }
    struct writer entry = writer_of(buffer, sizeof buffer);
    writer_sized(&entry, key);
    writer_bytes(&entry, bar_row(&bar));
    COLUMBA_ASSERT(!entry.failed);
    const struct key_bytes place = queue_key(first_sequence(node) + node->bars.queued);
    node->engine->table->batch_put(batch, key_slice(&place), writer_done(&entry));
    node->bars.queued++;
}

/* ---- on the job's thread ---- */

static bool entry_take(void *context, struct slice key, struct slice value)
{
    struct recording *recording = context;
    struct reader entry = reader_of(value);
    const struct slice row_key = reader_sized(&entry);
    const struct slice row = slice_of(entry.at, reader_left(&entry));
    if (!entry.failed && bar_of_row(row_key, row, &recording->bars[recording->count])) {
        recording->sequences[recording->count] =
            bytes_get_u64_be(key.data + key.size - sizeof(uint64_t));
        recording->count++;
    }
    return recording->count < BARS_MAX;
}

static bool job_goes_on(void *job, uint64_t bytes)
{
    (void)bytes;
    return job_advance(job, 0, 0);
}

static enum columba_error recording_run(struct job *job)
{
    struct recording *recording = job->context;
    struct node *node = job->node;
    const struct key_bytes begin = queue_key(recording->from);
    const struct key_bytes end = queue_key(UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = entry_take,
                                     .context = recording};
    enum columba_error error = node->engine->table->scan(node->engine, &scan);
    if (error != COLUMBA_OK) {
        job_say(job, error_text(error));
        return error;
    }
    struct s3 s3 = {.config = node->config, .pace = job_goes_on, .context = job};
    const size_t known =
        bar_ledger_keyspaces_known(&s3, recording->keyspaces, recording->keyspace_count);
    const struct bar_entry entry = {.directory = recording->directory,
                                    .bars = recording->bars,
                                    .count = recording->count,
                                    .keyspaces = recording->keyspaces + known,
                                    .keyspace_count = recording->keyspace_count - known};
    if (entry.count + entry.keyspace_count > 0 || recording->checks_claim) {
        error = bar_ledger_record(&s3, &node->bars.check, &entry, job->text);
    }
    s3_clear(&s3);
    return s3.is_cancelled ? ERR_CANCELLED : error;
}

/* ---- on the core's thread ---- */

/* The removals wait for the node's next commit. */
static void entries_remove(struct node *node, const struct recording *recording)
{
    struct bar_recorder *recorder = &node->bars;
    for (size_t i = 0; i < recording->count; i++) {
        const struct key_bytes key = queue_key(recording->sequences[i]);
        node->engine->table->batch_remove(committer_filling(&node->committer), key_slice(&key));
        recorder->from = recording->sequences[i] + 1;
    }
    if (recorder->from > first_sequence(node)) {
        recorder->recorded = recorder->from - first_sequence(node);
    }
    recorder->has_begun |= recording->count < BARS_MAX;
    if (recording->count > 0 && recording->count < BARS_MAX) {
        const uint64_t now_ms = node_now_ms(node);
        const uint64_t earliest_ms = now_ms - MIN(now_ms, FILES_BURST * FILE_INTERVAL_MS);
        recorder->due_ms = MAX(recorder->due_ms, earliest_ms) + FILE_INTERVAL_MS;
    }
}

static void failure_note(struct node *node, const char *text)
{
    struct bar_recorder *recorder = &node->bars;
    if (*recorder->problem == '\0') {
        log_error(node->log, "backup_failed", "cannot record bans, suspensions and unlinks: %s",
                  text);
    }
    (void)snprintf(recorder->problem, sizeof recorder->problem, "%s", text);
    recorder->due_ms = node_now_ms(node) + RETRY_MS;
}

/* Another node may be the one that takes the destination over. */
static void claim_note(struct node *node)
{
    struct bar_recorder *recorder = &node->bars;
    const char *refusal = recorder->check.successor_refusal;
    if (refusal != nullptr && recorder->refusal == nullptr) {
        log_error(node->log, "backup_failed", "cannot back up or erase: %s", refusal);
    }
    recorder->refusal = refusal;
    recorder->recheck_ms = refusal == nullptr ? 0 : node_now_ms(node) + RETRY_MS;
}

static void recording_done(struct job *job)
{
    struct node *node = job->node;
    struct recording *recording = job->context;
    const bool has_progress = recording->count > 0;
    COLUMBA_ASSERT(node->bars.is_running);
    node->bars.is_running = false;
    if (node->mode == NODE_STOPPING) {
        free(recording); /* the next start goes on with the queue */
        return;
    }
    if (job->error != COLUMBA_OK) {
        failure_note(node, job->text);
    } else {
        *node->bars.problem = '\0';
        entries_remove(node, recording);
        claim_note(node);
    }
    free(recording);
    if (has_progress) {
        bar_recorder_poll(node);
    }
}

static bool is_behind(const struct node *node)
{
    const struct bar_recorder *recorder = &node->bars;
    return has_ledger(node) && (!recorder->has_begun || recorder->recorded < recorder->queued);
}

/* Each new ring begins a new start. Keyspaces that a restore has brought are not news. */
static void keyspaces_collect(const struct node *node, struct recording *recording)
{
    const uint64_t restored_ms =
        manifest_number(json_object_get(node->directory.record, "restored"), "at_ms");
    COLUMBA_ASSERT(node->topology->keyspace_count <= KEYSPACES_MAX);
    recording->keyspace_count = 0;
    for (uint16_t i = 0; !node->bars.has_begun && i < node->topology->keyspace_count; i++) {
        const struct topology_keyspace *keyspace = &node->topology->keyspaces[i];
        if (keyspace->created_ms > restored_ms) {
            recording->keyspaces[recording->keyspace_count] = (struct dated_keyspace){
                .scope = certificate_scope(keyspace->name), .created_ms = keyspace->created_ms};
            recording->keyspace_count++;
        }
    }
}

/* Without memory, a later poll tries again. */
static void recording_start(struct node *node)
{
    struct recording *recording = malloc(sizeof(*recording));
    if (recording == nullptr) {
        return;
    }
    recording->from = node->bars.from;
    recording->count = 0;
    /* So that a restored cluster says at once that it cannot back up yet. */
    const bool is_restored = json_object_get(node->directory.record, "restored") != nullptr;
    recording->checks_claim = (!node->bars.has_begun && is_restored) || node->bars.recheck_ms != 0;
    recording->directory = node->directory.identity.id;
    keyspaces_collect(node, recording);
    node->bars.is_running =
        job_start(node, TASK_NONE, recording_run, recording, nullptr, recording_done) != nullptr;
    if (!node->bars.is_running) {
        free(recording);
    }
}

void bar_recorder_poll(struct node *node)
{
    const uint64_t recheck_ms = node->bars.recheck_ms;
    const bool is_wanted = is_behind(node) || (recheck_ms != 0 && recheck_ms <= node_now_ms(node));
    if (is_wanted && !node->bars.is_running && node->mode != NODE_STOPPING &&
        node->bars.due_ms <= node_now_ms(node)) {
        recording_start(node);
    }
}

void bar_recorder_retry(struct node *node)
{
    if (*node->bars.problem != '\0' || node->bars.refusal != nullptr) {
        *node->bars.problem = '\0';
        node->bars.refusal = nullptr;
        node->bars.recheck_ms = node_now_ms(node);
        node->bars.due_ms = 0;
        bar_recorder_poll(node);
    }
}

const char *bar_recorder_problem(const struct node *node)
{
    const struct bar_recorder *recorder = &node->bars;
    return *recorder->problem == '\0' && recorder->refusal != nullptr ? recorder->refusal
                                                                      : recorder->problem;
}

bool bar_recorder_finish(struct node *node)
{
    if (!is_behind(node) || *node->bars.problem != '\0') {
        return true;
    }
    node->bars.due_ms = 0;
    bar_recorder_poll(node);
    return false;
}
