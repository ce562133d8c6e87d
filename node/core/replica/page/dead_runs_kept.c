#include "node/core/replica/page/dead_runs_kept.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

_Static_assert(DEAD_RUN_PLACES <= PAGE_MAX_ROWS, "one page holds them all");

#define RUNS_FORMAT 1u
#define RUN_BYTES (1u + 8u + 2u * ID_BYTES)
#define ROW_BYTES (1u + ID_BYTES + DEAD_RUN_WAYS * RUN_BYTES)

static struct slice place_encode(const struct dead_runs_place *place, uint8_t *buffer)
{
    struct writer writer = writer_of(buffer, ROW_BYTES);
    writer_u8(&writer, RUNS_FORMAT);
    writer_id(&writer, &place->conversation);
    for (unsigned i = 0; i < DEAD_RUN_WAYS; i++) {
        const struct dead_run *run = &place->runs[i];
        if (run->passes != PASSES_NOTHING && run->kind == RUN_OF_MESSAGES) {
            writer_u8(&writer, run->passes);
            writer_u64(&writer, run->unix_ms);
            writer_bytes(&writer, clustering_slice(&run->first));
            writer_bytes(&writer, clustering_slice(&run->last));
        }
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static bool place_write(struct core *core, struct dead_runs_place *place)
{
    uint64_t number = (uint64_t)(place - core->dead_runs.places);
    COLUMBA_ASSERT(number < DEAD_RUN_PLACES);
    struct key_bytes key = local_sequence_key(LOCAL_RUNS, number);
    uint8_t *buffer = effects_allocate(&core->effects, ROW_BYTES);
    if (buffer == NULL ||
        !batch_write(core, EFFECT_PUT, key_slice(&key), place_encode(place, buffer))) {
        return false;
    }
    place->is_changed = false;
    return true;
}

bool dead_runs_gather(struct core *core, const struct id *conversation)
{
    struct dead_runs_place *place = dead_runs_place(&core->dead_runs, conversation);
    COLUMBA_ASSERT(place->is_met); /* dead_runs_write */
    bool is_stored = core->dead_runs.is_read && !place->is_changed;
    return is_stored || place_write(core, place);
}

/* A run that cannot be is one of a row that cannot be read. */
static bool place_decode(struct slice row, struct dead_runs_place *out_place)
{
    struct reader reader = reader_of(row);
    struct dead_runs_place place = {0};
    bool is_valid = reader_u8(&reader) == RUNS_FORMAT;
    place.conversation = reader_id(&reader);
    for (unsigned i = 0; is_valid && reader_left(&reader) > 0 && i < DEAD_RUN_WAYS; i++) {
        struct dead_run *run = &place.runs[i];
        run->passes = reader_u8(&reader);
        run->unix_ms = reader_u64(&reader);
        const struct id first = reader_id(&reader);
        const struct id last = reader_id(&reader);
        run->first = clustering_from_id(first);
        run->last = clustering_from_id(last);
        is_valid = run->passes != PASSES_NOTHING && run->passes <= PASSES_DEAD &&
                   id_compare(&first, &last) <= 0;
    }
    *out_place = place;
    return is_valid && !reader.failed && reader_left(&reader) == 0;
}

static void rows_take(struct core *core, struct slice packed)
{
    struct reader reader = reader_of(packed);
    while (reader_left(&reader) > 0) {
        uint64_t number;
        struct dead_runs_place place;
        struct slice key = reader_sized(&reader);
        struct slice row = reader_sized(&reader);
        if (!reader.failed && local_sequence_key_decode(LOCAL_RUNS, key, &number) &&
            number < DEAD_RUN_PLACES && !core->dead_runs.places[number].is_met &&
            place_decode(row, &place)) {
            core->dead_runs.places[number] = place;
        }
    }
}

static void rows_read(struct core *core, struct op *op, const struct event *event)
{
    struct dead_runs *runs = &core->dead_runs;
    runs->is_reading = false;
    runs->is_read = event->read_done.error == COLUMBA_OK;
    if (runs->is_read) {
        rows_take(core, event->read_done.packed);
    }
    op_end(core, op);
}

void dead_runs_recover(struct core *core, struct op *op)
{
    struct key_bytes begin = local_sequence_key(LOCAL_RUNS, 0);
    struct key_bytes end = local_sequence_key(LOCAL_RUNS, DEAD_RUN_PLACES);
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .limit_rows = DEAD_RUN_PLACES,
                                     .limit_bytes = PAGE_MAX_BYTES};
    op->read_done = rows_read;
    core->dead_runs.is_reading = effects_read(&core->effects, op_reference(op), &query);
    if (!core->dead_runs.is_reading) {
        op_end(core, op);
    }
}

void dead_runs_tick(struct core *core)
{
    struct dead_runs *runs = &core->dead_runs;
    struct op *op = runs->is_read || runs->is_reading ? NULL : op_begin(core);
    if (op != NULL) {
        dead_runs_recover(core, op);
    }
    if (core->now_ms < runs->keep_at_ms || core->mode == NODE_FAILED || core->disk_is_full) {
        return;
    }
    runs->keep_at_ms = core->now_ms + DEAD_RUNS_KEEP_MS;
    bool has_room = true;
    for (unsigned i = 0; has_room && i < DEAD_RUN_PLACES; i++) {
        has_room = !runs->places[i].is_changed || place_write(core, &runs->places[i]);
    }
}
