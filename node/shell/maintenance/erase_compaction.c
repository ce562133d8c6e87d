#include "node/shell/maintenance/erase_compaction.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "node/core/machine/keyspace_tokens.h"
#include "node/shell/node.h"
#include "ring/placement.h"

/* Each compaction also rewrites neighbouring tables on every level, so it is cheaper to include a
 * gap of this many memtables than to begin another one. */
#define GAP_MEMTABLES_MAX 4U
/* Ranges are joined up to this size, because a restart repeats the compaction that it interrupts.
 */
#define JOINED_MAX_BYTES (UINT64_C(64) << 30)

static bool compaction_continues(void *context, uint64_t bytes, uint64_t all_bytes)
{
    struct job *job = context;
    (void)all_bytes;
    atomic_store(&job->written_bytes, bytes);
    return job_advance(job, ERASE_PROGRESS_TOTAL - 1, ERASE_PROGRESS_TOTAL);
}

static enum columba_error range_compact(struct job *job, const struct engine_range *range)
{
    struct engine *engine = job->node->engine;
    const struct engine_compact_watch watch = {job, compaction_continues};
    return engine->table->compact_range(engine, range, &watch);
}

static uint64_t span_bytes(struct engine *engine, uint64_t first, uint64_t last)
{
    const struct key_bytes begin = tokens_begin_key(first);
    const struct key_bytes end = tokens_end_key(last);
    COLUMBA_ASSERT(first <= last);
    return engine->table->range_bytes(engine, key_slice(&begin), key_slice(&end));
}

static enum columba_error span_compact(struct job *job, struct token_interval span, bool is_dropped)
{
    const struct key_bytes begin = tokens_begin_key(span.first);
    const struct key_bytes end = tokens_end_key(span.last);
    const bool is_empty = is_dropped && span_bytes(job->node->engine, span.first, span.last) == 0;
    return range_compact(
        job, &(struct engine_range){SPACE_ROWS, key_slice(&begin), key_slice(&end), is_empty});
}

static bool should_join(const struct node *node, struct token_interval span,
                        struct token_interval next)
{
    const uint64_t gap_bytes = span_bytes(node->engine, span.last, next.first);
    return gap_bytes <= GAP_MEMTABLES_MAX * node->config->memtable_bytes &&
           span_bytes(node->engine, span.first, next.last) <= JOINED_MAX_BYTES;
}

static enum columba_error held_compact(struct job *job, const struct token_ranges *held,
                                       _Atomic uint32_t *done_count)
{
    for (uint32_t next = atomic_load(done_count); next < held->count;) {
        struct token_interval span = held->all[next];
        for (next++; next < held->count && should_join(job->node, span, held->all[next]); next++) {
            span.last = held->all[next].last;
        }
        const enum columba_error error = span_compact(job, span, false);
        if (error != COLUMBA_OK) {
            return error;
        }
        atomic_store(done_count, next);
    }
    return COLUMBA_OK;
}

static enum columba_error unowned_compact(struct job *job, uint16_t keyspace)
{
    const uint64_t last = token_keyspace_last(keyspace);
    uint64_t unowned_from = token_keyspace_first(keyspace);
    enum columba_error error = COLUMBA_OK;
    for (uint64_t token = unowned_from; error == COLUMBA_OK;) {
        const struct ring_range range = placement_range_at(job->node->topology, token);
        const bool is_owned = placement_is_used(job->node->topology, token) &&
                              replica_set_position(range.replicas, job->node->self) >= 0;
        if (is_owned && unowned_from < token) {
            error = span_compact(job, (struct token_interval){unowned_from, token - 1}, true);
        }
        if (range.up_to >= last) {
            return is_owned ? error
                            : span_compact(job, (struct token_interval){unowned_from, last}, true);
        }
        token = range.up_to + 1;
        unowned_from = is_owned ? token : unowned_from;
    }
    return error;
}

static bool is_first_of_keyspace(const struct erasures *set, size_t index)
{
    for (size_t i = index; i > 0; i--) {
        if (id_keyspace(&set->all[i - 1].subject) == id_keyspace(&set->all[index].subject)) {
            return false;
        }
    }
    return true;
}

/* Also of a keyspace that has been dropped since, and so is owned by nobody. */
static enum columba_error removed_compact(struct job *job, const struct erasures *set)
{
    static const uint8_t hints[] = {LOCAL_HINT, LOCAL_HINT + 1};
    enum columba_error error =
        range_compact(job, &(struct engine_range){SPACE_LOCAL, slice_of(hints, 1),
                                                  slice_of(hints + 1, 1), false});
    for (size_t i = 0; error == COLUMBA_OK && i < set->count; i++) {
        if (is_first_of_keyspace(set, i)) {
            error = unowned_compact(job, id_keyspace(&set->all[i].subject));
        }
    }
    return error;
}

/* In a batch, a row is erased on all replicas by the submission or by whichever node finds it
 * first, so one node's count of rows says nothing. */
static void outcome_say(struct job *job, const struct erase_sweep *sweep, enum columba_error error)
{
    if (sweep->mode == SWEEP_BATCH) {
        snprintf(job->text, sizeof(job->text), "erasures swept: %zu; compaction: %.100s",
                 sweep->set.count, error_text(error));
        return;
    }
    uint64_t rows = 0;
    for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
        rows += sweep->counts[i];
    }
    snprintf(job->text, sizeof(job->text), "%" PRIu64 " rows erased; compaction: %.100s", rows,
             error_text(error));
}

enum columba_error erase_compact(struct job *job, const struct erase_pass *pass,
                                 _Atomic uint32_t *done_count)
{
    const bool has_files = job->node->engine->table->compact_range != NULL;
    enum columba_error error = job_flush(job);
    if (error == COLUMBA_OK && has_files) {
        error = held_compact(job, &pass->held, done_count);
    }
    if (error == COLUMBA_OK && has_files) {
        error = removed_compact(job, &pass->sweep.set);
    }
    kept_logs_trim(job->node);
    (void)job_advance(job, error == COLUMBA_OK ? ERASE_PROGRESS_TOTAL : 0, ERASE_PROGRESS_TOTAL);
    outcome_say(job, &pass->sweep, error);
    if (error == ERR_DISK_FULL) {
        job_say_disk_full(job);
    }
    return error;
}
