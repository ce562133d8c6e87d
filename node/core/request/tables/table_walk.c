/*
 * PARTITIONS_READ and TABLE_CLEAR: one step of a walk over a keyspace's partitions of rows.
 *
 *   replicas list the partitions' keys (records/keyspace_scan.h) -> waves of visits -> response
 *
 * The step ends with the first partition that a visit leaves unfinished. Waves double in size, so
 * the visits that must be repeated for that reason never outnumber those that count.
 *
 * A walk is background work (machine/background.h). While clients are delayed its waves and steps
 * shrink, and it rests before each response.
 *
 * TABLE_CLEAR runs at ALL. It thereby finds rows of any consistency level, and leaves no replica
 * that would acknowledge a write in an old generation (node/store/row/truncation.h).
 */
#include <sys/param.h>

#include "base/assert.h"
#include "base/name.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/records/keyspace_scan.h"
#include "node/core/coordinator/rows/partition_visit.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/keyspace_tokens.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/request/wide.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

/* Each visit holds pages of rows, and takes an operation from the clients'. */
#define WAVE_MAX 16U
/* A step rests no longer than this after it began, so its client does not ask another node. */
#define REST_MAX_MS 800U

struct walk {
    struct record_page page; /* first, for the scan; its `visited` counts finished partitions */
    struct visit_order order;
    struct slice position;
    struct slice after;
    struct parts parts;
    struct visit_result *results; /* beside the keys */
    uint32_t begun;
    uint64_t began_ms;
    uint64_t rested_ms; /* when the response is due */
};

static uint32_t covered_share(uint16_t keyspace, struct slice position)
{
    const uint64_t first = token_keyspace_first(keyspace);
    const uint64_t unit = ((token_keyspace_last(keyspace) - first) >> 32) + 1;
    const uint64_t share = (bytes_get_u64_be(position.data) - first) / unit;
    return share < UINT32_MAX ? (uint32_t)share : UINT32_MAX;
}

/* A later step repeats the visits after an unfinished one, but finds deleted rows no more. */
static bool entries_pack(struct op *op, struct slice *out_packed)
{
    const struct walk *walk = op->request;
    const uint32_t unrepeated = walk->page.fetch.visited + 1;
    const uint32_t count =
        walk->order.stamp != 0 || walk->begun < unrepeated ? walk->begun : unrepeated;
    size_t size = 1;
    for (uint32_t i = 0; i < count; i++) {
        size += PARTITION_ENTRY_HEAD_BYTES + walk->results[i].entry.name.size;
    }
    uint8_t *buffer = op_allocate(op, size);
    if (buffer == NULL) {
        return false;
    }
    struct writer writer = writer_of(buffer, size);
    for (uint32_t i = 0; i < count; i++) {
        struct partition_entry entry = walk->results[i].entry;
        id_keyspace_set(&entry.id, 0);
        if (walk->results[i].is_shown) {
            partition_entry_write(&writer, &entry);
        }
    }
    COLUMBA_ASSERT(!writer.failed);
    *out_packed = writer_done(&writer);
    return true;
}

/* A scan for unnamed partitions must see their rows again, so it resumes before those. */
static bool position_fill(struct core *core, struct op *op, struct message_partitions *response)
{
    const struct walk *walk = op->request;
    const struct row_fetch *fetch = &walk->page.fetch;
    struct message_records scanned = {.more = false};
    if (!walk->page.position_write(core, op, &scanned)) {
        return false;
    }
    response->position = scanned.position;
    response->more = scanned.more;
    response->covered = covered_share(walk->page.keyspace, scanned.position);
    if (row_key_table(scanned.position) == TABLE_PARTITION) {
        response->position.size = KEY_PREFIX_BYTES - 1;
    }
    if (fetch->visited < fetch->count) {
        response->after = walk->results[fetch->visited].after;
    }
    return true;
}

static void walk_respond(struct core *core, struct op *op)
{
    struct message *response = effects_message(&core->effects, MESSAGE_PARTITIONS);
    if (response == NULL || !entries_pack(op, &response->partitions.packed) ||
        !position_fill(core, op, &response->partitions)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    op_reply(core, op, response);
    op_end(core, op);
}

static void walk_rest(struct core *core, struct op *op)
{
    const struct walk *walk = op->request;
    if (core->now_ms < walk->rested_ms) {
        op_deadline_set(core, op, DEADLINE_PAUSE, walk_rest);
    } else {
        walk_respond(core, op);
    }
}

static void step_finish(struct core *core, struct op *op)
{
    struct walk *walk = op->request;
    COLUMBA_ASSERT(core->now_ms >= walk->began_ms);
    const uint32_t step_ms = (uint32_t)MIN(core->now_ms - walk->began_ms + 1, REST_MAX_MS);
    const uint64_t rest_ms = background_rest_ms(core, BACKGROUND_TABLE_WALK, step_ms);
    walk->rested_ms = MIN(core->now_ms + rest_ms, walk->began_ms + REST_MAX_MS);
    walk_rest(core, op);
}

static void wave_done(struct core *core, struct op *op);

static void wave_begin(struct core *core, struct op *op)
{
    struct walk *walk = op->request;
    const uint64_t size =
        MIN(walk->begun + 1, background_rate(core, BACKGROUND_TABLE_WALK, WAVE_MAX));
    parts_begin(&walk->parts, wave_done);
    for (uint32_t i = 0; i < size && walk->begun < walk->page.fetch.count; i++) {
        partition_visit_begin(core, op, &walk->parts, &walk->order, &walk->results[walk->begun]);
        walk->begun++;
    }
    parts_wait(core, op, &walk->parts);
}

/* A failure is reported once it stops all progress. */
static void wave_done(struct core *core, struct op *op)
{
    struct walk *walk = op->request;
    struct row_fetch *fetch = &walk->page.fetch;
    while (fetch->visited < walk->begun && walk->results[fetch->visited].entry.is_complete) {
        fetch->visited++;
    }
    if (fetch->visited == 0 && walk->begun > 0 && walk->results[0].status.error != COLUMBA_OK) {
        op->status = walk->results[0].status;
        op_finish(core, op);
    } else if (fetch->visited < walk->begun || walk->begun == fetch->count ||
               core->now_ms > walk->order.due_ms) {
        step_finish(core, op);
    } else {
        wave_begin(core, op);
    }
}

static void partitions_listed(struct core *core, struct op *op)
{
    struct walk *walk = op->request;
    const struct row_fetch *fetch = &walk->page.fetch;
    op_deadline_clear(op);
    op_phase_next(op);
    walk->results = op_allocate(op, (fetch->count + 1) * sizeof(*walk->results));
    if (walk->results == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    for (uint32_t i = 0; i < fetch->count; i++) {
        walk->results[i].entry.id = row_key_partition(fetch->keys[i].key);
    }
    if (fetch->count > 0 &&
        slice_equal(walk->position, slice_of(fetch->keys[0].key.data, KEY_PREFIX_BYTES - 1))) {
        walk->results[0].after = walk->after;
    }
    walk->order.due_ms =
        core->now_ms + background_rate(core, BACKGROUND_TABLE_WALK, RECORD_PAGE_PHASE_MS);
    op->may_be_applied = walk->order.stamp != 0 && fetch->count > 0;
    wave_begin(core, op);
}

/* The order's purpose, level and stamp are set. */
static void walk_begin(struct core *core, struct op *op, uint16_t keyspace,
                       const struct message_partitions_read *request)
{
    struct walk *walk = op->request;
    const uint32_t limit = request->limit == 0 ? PARTITIONS_MAX : request->limit;
    if (request->after.size > WIDE_KEY_MAX_BYTES) {
        op_refuse(core, op, ERR_INVALID, "the position is not from a walk over tables");
        return;
    }
    /* A partition that has outlasted one step will probably take the next one too. */
    if (!row_fetch_init(op, request->after.size > 0 ? 1 : limit) ||
        !op_keep(op, request->tables, &walk->order.tables) ||
        !op_keep(op, request->position, &walk->position) ||
        !op_keep(op, request->after, &walk->after)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    walk->began_ms = core->now_ms;
    walk->order.selection = (enum partition_selection)request->selection;
    walk->page.keyspace = keyspace;
    walk->page.types = table_bit(TABLE_PARTITION);
    walk->page.selection = request->selection;
    walk->page.table_names = walk->order.tables;
    walk->page.fetch.level = walk->order.level;
    walk->page.listed = partitions_listed;
    keyspace_scan_begin(core, op, walk->position);
}

static const char *table_problem(struct slice table)
{
    if (name_problem(table) != NULL) {
        return "a table's name must be text without control characters";
    }
    return table_is_reserved(table) ? TABLE_IS_RESERVED : NULL;
}

static const char *read_problem(const struct message_partitions_read *request)
{
    if (request->selection < PARTITIONS_OF_TABLE || request->selection > PARTITIONS_UNNAMED ||
        request->limit > PARTITIONS_MAX || request->tables.size > TABLE_NAMES_MAX_BYTES) {
        return "the selection of partitions is unknown, or a limit is exceeded";
    }
    for (struct reader reader = reader_of(request->tables); reader_left(&reader) > 0;) {
        const char *problem = table_problem(reader_sized(&reader));
        if (problem != NULL) {
            return problem;
        }
    }
    return NULL;
}

void request_partitions_read(struct core *core, const struct event *event)
{
    const struct message_partitions_read *request = &event->request.message->partitions_read;
    const char *problem = read_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct walk));
    if (op == NULL) {
        return;
    }
    struct walk *walk = op->request;
    struct id in_keyspace = {{0}};
    id_keyspace_set(&in_keyspace, event->request.keyspace);
    walk->order.purpose = request->counts ? VISIT_COUNTS : VISIT_FINDS;
    walk->order.level = level_for_reading(core, op, &in_keyspace);
    walk_begin(core, op, event->request.keyspace, request);
}

void request_table_clear(struct core *core, const struct event *event)
{
    const struct message_table_clear *request = &event->request.message->table_clear;
    const char *problem =
        request->stamp < 2 ? "a removal needs a timestamp" : table_problem(request->table);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    if (wide_stamp_refuse(core, event, request->stamp)) {
        return;
    }
    struct op *op = request_begin(core, event, CONSISTENCY_ALL, sizeof(struct walk));
    if (op == NULL) {
        return;
    }
    struct walk *walk = op->request;
    uint8_t buffer[NAME_MAX_BYTES + 2];
    struct writer tables = writer_of(buffer, sizeof(buffer));
    writer_sized(&tables, request->table);
    COLUMBA_ASSERT(!tables.failed);
    walk->order.purpose = request->drops ? VISIT_DROPS : VISIT_TRUNCATES;
    walk->order.level = CONSISTENCY_ALL;
    walk->order.stamp = request->stamp;
    op->reserve = RESERVE_FOR_REMOVAL;
    walk_begin(core, op, event->request.keyspace,
               &(struct message_partitions_read){.selection = PARTITIONS_OF_TABLE,
                                                 .tables = writer_done(&tables),
                                                 .position = request->position,
                                                 .after = request->after});
}
