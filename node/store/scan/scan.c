#include "node/store/scan/scan.h"

#include <string.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "base/limits.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"
#include "node/store/scan/fingerprint_scan.h"
#include "node/store/scan/key_scan.h"
#include "node/store/scan/summary.h"

/* A row's envelope in the result: table, lengths, clustering or key. */
#define ROW_ENVELOPE_BYTES (KEY_MAX_BYTES + 16u)
/* Of the last row, and both ends of a run in front of and behind it. */
#define ROOM_BYTES (5u * (ROW_ENVELOPE_BYTES + 16u))

/* Messages in a row that are passed over. */
struct run {
    struct key_bytes first;
    struct key_bytes last;
    uint32_t count;
};

struct scan_state {
    const struct read_query *query;
    struct writer out;
    uint32_t row_count;
    uint32_t looked;
    uint32_t shown; /* with `passes` */
    struct run run;
    uint8_t table[KEY_PREFIX_BYTES]; /* with `finds_garbage`: of the row before */
    bool more;
    bool damaged;
};

size_t read_query_bytes(const struct read_query *query)
{
    return query->begin.size + query->end.size + query->keys.size;
}

static void slice_move(struct slice *slice, uint8_t **place)
{
    if (slice->size > 0) {
        memcpy(*place, slice->data, slice->size);
        slice->data = *place;
        *place += slice->size;
    }
}

void read_query_move(struct read_query *query, uint8_t *place)
{
    slice_move(&query->begin, &place);
    slice_move(&query->end, &place);
    slice_move(&query->keys, &place);
}

static size_t garbage_keys_max(const struct read_query *query)
{
    COLUMBA_ASSERT(query->finds_garbage);
    return query->finds_all ? query->limit_rows : SCAN_GARBAGE_MAX;
}

/* The limit is passed by the first row only, so that any row can be read. */
size_t scan_buffer_bytes(const struct read_query *query)
{
    if (query->summary_key != 0) {
        return SUMMARY_MAX_BYTES;
    }
    if (query->finds_garbage) {
        return (garbage_keys_max(query) + 1u) * (1u + KEY_MAX_BYTES);
    }
    if (query->lists_keys) {
        return key_scan_bytes(query);
    }
    _Static_assert(sizeof(struct fingerprint_chunk) <= ROW_MAX_BYTES, "it fits any buffer");
    size_t most = query->limit_bytes > ROW_MAX_BYTES ? query->limit_bytes : ROW_MAX_BYTES;
    return most + ROOM_BYTES;
}

static void row_append(struct scan_state *state, struct slice key, struct slice value)
{
    if (state->query->space == SPACE_LOCAL || state->query->is_chunk) {
        writer_sized(&state->out, key);
        writer_sized(&state->out, value);
        return;
    }
    struct packed_row row = {.table = row_key_table(key), .row = value};
    if (!row_key_clustering(key, &row.clustering)) {
        state->damaged = true;
        return;
    }
    packed_row_write(&state->out, &row);
}

static bool scan_visit(void *context, struct slice key, struct slice value)
{
    struct scan_state *state = context;
    uint64_t unix_ms = state->query->unix_ms;
    uint8_t left[LEFT_BYTES];
    if (unix_ms != 0 && stored_row_is_over(key, value, unix_ms)) {
        value = message_left(value, left);
    }
    size_t used = (size_t)(state->out.at - state->out.begin);
    if (!read_query_has_room(state->query, state->row_count, used + key.size + value.size)) {
        if (state->query->is_chunk) {
            row_append(state, key, slice_of(NULL, 0));
        }
        state->more = true;
        return false;
    }
    row_append(state, key, value);
    state->row_count++;
    state->looked++;
    return !state->damaged && !state->out.failed;
}

static void run_extend(struct run *run, struct slice key)
{
    COLUMBA_ASSERT(key.size <= KEY_MAX_BYTES);
    struct key_bytes *place = run->count++ == 0 ? &run->first : &run->last;
    place->size = (uint8_t)key.size;
    memcpy(place->bytes, key.data, key.size);
}

static void passed_append(struct scan_state *state, const struct key_bytes *key)
{
    row_append(state, key_slice(key), message_row_passed());
    state->row_count++;
}

/* A short one is not worth a word, unless the next scan has to begin behind it. */
static void run_end(struct scan_state *state, bool is_place)
{
    const struct run *run = &state->run;
    if (run->count == 0) {
        return;
    }
    if (run->count >= state->query->run_min) {
        passed_append(state, &run->first);
        passed_append(state, &run->last);
    } else if (is_place) {
        passed_append(state, run->count == 1 ? &run->first : &run->last);
    }
    state->run.count = 0;
}

static bool is_passed(struct scan_state *state, struct slice key, struct slice value)
{
    struct row_key decoded;
    if (!row_key_decode(key, &decoded) || decoded.table != TABLE_MESSAGE) {
        state->damaged = true;
        return false;
    }
    struct id message = clustering_to_id(TABLE_MESSAGE, decoded.clustering);
    enum message_end end = message_end_of(&message, value, state->query->unix_ms);
    return end == MESSAGE_IS_OVER ||
           (end == MESSAGE_IS_DELETED && state->query->passes == PASSES_DEAD);
}

static bool passing_visit(void *context, struct slice key, struct slice value)
{
    struct scan_state *state = context;
    if (state->shown == state->query->limit_rows || state->looked == SCAN_LOOKS_MAX) {
        state->more = true;
        return false;
    }
    state->looked++;
    if (is_passed(state, key, value)) {
        run_extend(&state->run, key);
        return true;
    }
    run_end(state, false);
    size_t used = (size_t)(state->out.at - state->out.begin);
    if (!read_query_has_room(state->query, state->shown, used + key.size + value.size)) {
        state->more = true;
        return false;
    }
    state->shown++;
    state->row_count++;
    row_append(state, key, value);
    return !state->damaged && !state->out.failed;
}

static enum columba_error range_run(struct engine *engine, struct scan_state *state,
                                    enum engine_tier tier, struct slice begin, struct slice end)
{
    struct engine_scan scan = {
        .space = state->query->space,
        .tier = tier,
        .backwards = state->query->backwards,
        .begin = begin,
        .end = end,
        .visit = state->query->passes == PASSES_NOTHING ? scan_visit : passing_visit,
        .context = state,
        .is_read_once = state->query->is_cached_by_caller || read_query_is_long(state->query)};
    enum columba_error error = engine->table->scan(engine, &scan);
    run_end(state, state->more);
    return error;
}

/* One row each: the range from a key to the first one behind it. */
static enum columba_error keys_run(struct engine *engine, struct scan_state *state,
                                   enum engine_tier tier)
{
    enum columba_error error = COLUMBA_OK;
    bool has_missed = false;
    struct reader reader = reader_of(state->query->keys);
    while (error == COLUMBA_OK && !state->more && reader_left(&reader) > 0) {
        uint8_t end[KEY_MAX_BYTES + 1] = {0};
        struct slice key = reader_sized(&reader);
        if (reader.failed || key.size > KEY_MAX_BYTES) {
            return ERR_INVALID;
        }
        memcpy(end, key.data, key.size);
        error = range_run(engine, state, tier, key, slice_of(end, key.size + 1));
        if (error == ERR_OVERLOADED) { /* go on, so that the engine prefetches all of them */
            has_missed = true;
            error = COLUMBA_OK;
        }
    }
    return has_missed ? ERR_OVERLOADED : error;
}

/* ---- garbage ---- */

/* A conversation's newest message is the first of its table. Others are held against it. */
static bool is_newest(struct scan_state *state, struct slice key)
{
    bool is_first =
        key.size < KEY_PREFIX_BYTES || memcmp(state->table, key.data, KEY_PREFIX_BYTES) != 0;
    if (key.size >= KEY_PREFIX_BYTES) {
        memcpy(state->table, key.data, KEY_PREFIX_BYTES);
    }
    return is_first && row_key_table(key) == TABLE_MESSAGE;
}

/* A partition keeps its name while a row precedes it, or may do so before the scan's start. */
static bool is_name_of_rows(const struct scan_state *state, struct slice key)
{
    const size_t partition_bytes = KEY_PREFIX_BYTES - 1;
    const struct slice begin = state->query->begin;
    return row_key_table(key) == TABLE_PARTITION &&
           (memcmp(state->table, key.data, partition_bytes) == 0 ||
            (begin.size >= partition_bytes && memcmp(begin.data, key.data, partition_bytes) == 0));
}

static bool garbage_visit(void *context, struct slice key, struct slice value)
{
    struct scan_state *state = context;
    const bool is_needed = is_name_of_rows(state, key);
    const struct garbage_times *times = &state->query->garbage;
    bool may_go = state->query->finds_all ||
                  (!is_newest(state, key) && !is_needed && row_is_garbage(key, value, times)) ||
                  row_has_garbage(key, value, times);
    if (state->looked == state->query->limit_rows ||
        (may_go && state->row_count == garbage_keys_max(state->query))) {
        writer_sized(&state->out, key);
        state->more = true;
        return false;
    }
    state->looked++;
    if (may_go) {
        writer_sized(&state->out, key);
        state->row_count++;
    }
    return true;
}

static struct scan_result garbage_run(struct engine *engine, const struct read_query *query,
                                      enum engine_tier tier, uint8_t *buffer)
{
    struct scan_state state = {.query = query, .out = writer_of(buffer, scan_buffer_bytes(query))};
    struct engine_scan scan = {.space = query->space,
                               .tier = tier,
                               .begin = query->begin,
                               .end = query->end,
                               .visit = garbage_visit,
                               .context = &state,
                               .is_read_once = true};
    COLUMBA_ASSERT(query->limit_rows > 0);
    enum columba_error error = engine->table->scan(engine, &scan);
    COLUMBA_ASSERT(!state.out.failed);
    return (struct scan_result){.error = error,
                                .packed = error == COLUMBA_OK ? writer_done(&state.out)
                                                              : slice_of(NULL, 0),
                                .row_count = state.row_count,
                                .looked = state.looked,
                                .more = state.more};
}

/* ---- summaries ---- */

/* So many rows of a table that is not asked for cost what it does to begin anew behind them. */
#define PASSED_BEFORE_JUMP 16u

struct summing {
    const struct read_query *query;
    struct summary_maker maker;
    uint32_t looked;
    uint32_t passed;       /* in a row, … */
    struct key_bytes jump; /* … of one partition's table: the first key behind that */
};

/* False: the rest of them is jumped over. */
static bool summing_pass(struct summing *summing, struct slice key, struct slice value)
{
    struct key_bytes behind = {.size = KEY_PREFIX_BYTES};
    summing->maker.summary.bytes += (uint32_t)(key.size + value.size);
    if (key.size < KEY_PREFIX_BYTES || row_key_table(key) == UINT8_MAX) {
        return true;
    }
    memcpy(behind.bytes, key.data, KEY_PREFIX_BYTES);
    behind.bytes[KEY_PREFIX_BYTES - 1]++;
    bool is_same = slice_equal(key_slice(&behind), key_slice(&summing->jump));
    summing->passed = is_same ? summing->passed + 1 : 1;
    summing->jump = behind;
    return summing->passed < PASSED_BEFORE_JUMP;
}

static bool summing_visit(void *context, struct slice key, struct slice value)
{
    struct summing *summing = context;
    const struct read_query *query = summing->query;
    struct summary_maker *maker = &summing->maker;
    uint8_t left[LEFT_BYTES];
    if (query->unix_ms != 0 && stored_row_is_over(key, value, query->unix_ms)) {
        value = message_left(value, left);
    }
    if (summing->looked == query->limit_rows ||
        (summing->looked > 0 &&
         maker->summary.bytes + key.size + value.size > query->limit_bytes)) {
        summary_stop(maker, key);
        return false;
    }
    summing->looked++;
    if (query->tables != 0 && (query->tables & table_bit(row_key_table(key))) == 0) {
        return summing_pass(summing, key, value);
    }
    summary_add(maker, key, value);
    return true;
}

static struct scan_result summary_run(struct engine *engine, const struct read_query *query,
                                      enum engine_tier tier, uint8_t *buffer)
{
    struct summing summing = {.query = query};
    struct writer out = writer_of(buffer, scan_buffer_bytes(query));
    struct engine_scan scan = {.space = query->space,
                               .tier = tier,
                               .begin = query->begin,
                               .end = query->end,
                               .visit = summing_visit,
                               .context = &summing,
                               .is_read_once = true};
    summary_begin(&summing.maker, query->summary_key, query->has_bounds ? &query->keys : NULL);
    enum columba_error error = engine->table->scan(engine, &scan);
    while (error == COLUMBA_OK && summing.passed == PASSED_BEFORE_JUMP &&
           slice_compare(key_slice(&summing.jump), query->end) < 0) {
        const struct key_bytes begin = summing.jump;
        summing.passed = 0;
        scan.begin = key_slice(&begin);
        error = engine->table->scan(engine, &scan);
    }
    if (error != COLUMBA_OK) {
        return (struct scan_result){.error = error};
    }
    summary_write(&summing.maker, &out);
    COLUMBA_ASSERT(!out.failed);
    return (struct scan_result){.packed = writer_done(&out),
                                .row_count = summing.maker.rows,
                                .looked = summing.looked,
                                .more = summing.maker.summary.stop.size > 0};
}

static struct scan_result drop_run(struct engine *engine, const struct read_query *query)
{
    COLUMBA_ASSERT(query->space == SPACE_ROWS && query->is_background);
    uint64_t rows = 0;
    enum columba_error error = COLUMBA_OK;
    if (engine->table->tables_drop != NULL) {
        error = engine->table->tables_drop(engine, query->begin, query->end, &rows);
    }
    return (struct scan_result){.error = error,
                                .row_count = rows < UINT32_MAX ? (uint32_t)rows : UINT32_MAX};
}

struct scan_result scan_run(struct engine *engine, const struct read_query *query,
                            enum engine_tier tier, uint8_t *buffer)
{
    if (query->summary_key != 0) {
        return summary_run(engine, query, tier, buffer);
    }
    if (query->finds_garbage) {
        return garbage_run(engine, query, tier, buffer);
    }
    if (query->drops_tables) {
        return drop_run(engine, query);
    }
    if (query->lists_keys) {
        return key_scan_run(engine, query, tier, buffer);
    }
    if (!id_is_zero(&query->fingerprint_key)) {
        return fingerprint_scan_run(engine, query, tier, buffer);
    }
    struct scan_state state = {.query = query, .out = writer_of(buffer, scan_buffer_bytes(query))};
    enum columba_error error = query->keys.size > 0
                                   ? keys_run(engine, &state, tier)
                                   : range_run(engine, &state, tier, query->begin, query->end);
    if (error == COLUMBA_OK && (state.damaged || state.out.failed)) {
        error = ERR_CORRUPT;
    }
    if (error != COLUMBA_OK) {
        return (struct scan_result){.error = error};
    }
    return (struct scan_result){.packed = writer_done(&state.out),
                                .row_count = state.row_count,
                                .looked = state.looked,
                                .more = state.more};
}
