#include "node/core/task/name_survey.h"

#include "base/assert.h"
#include "node/core/coordinator/rows/partition_visit.h"
#include "node/core/state.h"
#include "node/store/row/partition_row.h"
#include "node/store/scan/chunk.h"
#include "proto/device_keys.h"

#define VERDICT_NAME "names"
constexpr size_t VERDICT_BYTES = sizeof(uint64_t) + 1;
constexpr uint32_t STEP_PAUSE_MS = 2;
constexpr uint32_t RETRY_MS = 1000;

static bool verdict_store(struct core *core)
{
    const struct key_bytes key = local_meta_key(VERDICT_NAME);
    uint8_t *buffer = effects_allocate(&core->effects, VERDICT_BYTES);
    if (buffer == nullptr) {
        return false;
    }
    struct writer verdict = writer_of(buffer, VERDICT_BYTES);
    writer_u64(&verdict, core->name_survey.version);
    writer_u8(&verdict, core->name_survey.has_unnamed);
    return batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&verdict));
}

bool name_survey_finds_none(struct core *core)
{
    struct name_survey *survey = &core->name_survey;
    const bool is_current = survey->version == core->cluster.topology->version;
    survey->is_wanted = !is_current;
    return row_watch_consult(core) && is_current && survey->next.size == 0 && !survey->has_unnamed;
}

bool name_survey_void(struct core *core)
{
    struct name_survey *survey = &core->name_survey;
    survey->version = 0;
    survey->import_batch = core->batch.open;
    survey->is_loaded = true;
    return verdict_store(core);
}

static void step_end(struct core *core, struct op *op, bool is_done)
{
    COLUMBA_ASSERT(core->name_survey.is_running);
    const uint32_t pause_ms = STEP_PAUSE_MS * background_slowdown(core, BACKGROUND_BACKFILL);
    core->name_survey.is_running = false;
    core->name_survey.due_ms = core->now_ms + (is_done ? pause_ms : RETRY_MS);
    op_end(core, op);
}

/* A store without a verdict is scanned before anybody asks, because a new one is quickly done. */
static void verdict_received(struct core *core, struct op *op, const struct event *event)
{
    struct name_survey *survey = &core->name_survey;
    if (event->read_done.error == COLUMBA_OK && !survey->is_loaded) {
        struct reader row = reader_of(event->read_done.packed);
        (void)reader_sized(&row);
        struct reader verdict = reader_of(reader_sized(&row));
        const uint64_t version = reader_u64(&verdict);
        survey->has_unnamed = reader_u8(&verdict) != 0;
        survey->version = verdict.failed ? 0 : version;
        survey->is_wanted = survey->is_wanted || verdict.failed;
        survey->is_loaded = true;
    }
    step_end(core, op, survey->is_loaded);
}

/* It judges by a partition's first column, as a visit does. */
static void row_note(struct name_survey *survey, struct slice key, struct slice row)
{
    struct slice clustering;
    if (!row_key_clustering(key, &clustering)) {
        return;
    }
    const struct id partition = row_key_partition(key);
    if (id_equal(&partition, &survey->partition)) {
        const bool is_name =
            row_key_table(key) == TABLE_PARTITION && partition_row_decode(row).name.size > 0;
        survey->awaits_name = survey->awaits_name && !is_name;
        return;
    }
    const struct slice column =
        row_key_table(key) == TABLE_WIDE ? partition_first_column(row) : slice_of(nullptr, 0);
    if (column.size > 0) {
        survey->has_unnamed = survey->has_unnamed || survey->awaits_name;
        survey->partition = partition;
        survey->awaits_name =
            !partition_is_reserved(&partition) && !device_keys_resembles(clustering, column);
    }
}

static void chunk_received(struct core *core, struct op *op, const struct event *event)
{
    struct name_survey *survey = &core->name_survey;
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    struct chunk chunk;
    if (event->read_done.error != COLUMBA_OK || core->mode != NODE_SERVING ||
        !chunk_read(event->read_done.packed, key_slice(&survey->next), key_slice(&end), &chunk)) {
        step_end(core, op, false);
        return;
    }
    for (struct reader reader = reader_of(chunk.rows); reader_left(&reader) > 0;) {
        const struct slice key = reader_sized(&reader);
        row_note(survey, key, reader_sized(&reader));
    }
    const bool is_void = survey->version != core->cluster.topology->version;
    survey->next.size = is_void || survey->has_unnamed ? 0 : (uint8_t)chunk.stop.size;
    if (survey->next.size > 0) {
        memcpy(survey->next.bytes, chunk.stop.data, chunk.stop.size);
    } else if (!is_void) {
        survey->has_unnamed = survey->has_unnamed || survey->awaits_name;
        (void)verdict_store(core); /* without it, the next start only scans again */
    }
    step_end(core, op, true);
}

static bool chunk_request(struct core *core, struct op *op)
{
    struct name_survey *survey = &core->name_survey;
    if (survey->next.size == 0) {
        *survey = (struct name_survey){.version = core->cluster.topology->version,
                                       .next = tokens_begin_key(0),
                                       .is_loaded = true,
                                       .is_running = true};
    }
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&survey->next),
                                     .end = key_slice(&end),
                                     .is_chunk = true,
                                     .limit_rows = CHUNK_ROWS_MAX,
                                     .limit_bytes = CHUNK_BYTES_MAX};
    op->read_done = chunk_received;
    return effects_read(&core->effects, op_reference(op), &query);
}

uint64_t name_survey_due_ms(const struct core *core)
{
    const struct name_survey *survey = &core->name_survey;
    const bool begins = survey->is_wanted && survey->version != core->cluster.topology->version &&
                        survey->import_batch <= core->batch.durable;
    const bool has_work = !survey->is_loaded || survey->next.size > 0 || begins;
    const bool may_run = core->row_watch.is_complete && core->mode == NODE_SERVING &&
                         !core->disk_is_full && !core->is_rebuilding && !core->streaming.is_held;
    return has_work && may_run && !survey->is_running ? survey->due_ms : UINT64_MAX;
}

void name_survey_tick(struct core *core)
{
    struct name_survey *survey = &core->name_survey;
    if (core->now_ms < name_survey_due_ms(core)) {
        return;
    }
    struct op *op = op_begin_coordinated(core);
    survey->due_ms = core->now_ms + RETRY_MS;
    survey->is_running = op != nullptr;
    if (op == nullptr) {
        return;
    }
    op->read_done = verdict_received;
    if (survey->is_loaded ? !chunk_request(core, op)
                          : !effects_read_meta(&core->effects, op_reference(op), VERDICT_NAME)) {
        step_end(core, op, false);
    }
}
