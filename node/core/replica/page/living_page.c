#include "node/core/replica/page/living_page.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/page/cached_read.h"
#include "node/core/replica/page/dead_runs.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

/* A row that stands for what was passed over, packed. */
#define PASSED_BYTES 64u

/* Of a range: its first clustering, or the first one behind it. */
struct bound {
    struct id at;
    bool is_end; /* of the table: behind all */
};

struct living_page {
    struct message_read query;
    uint64_t token;
    op_next *done;
    struct writer out; /* grows */
    uint32_t row_count;
    bool more;
    /* What is left to be looked at. */
    struct bound begin;
    struct bound end;
    uint32_t scans;
    /* The row before that was passed over, and nothing behind it was shown. */
    struct id passed;
    bool has_passed;
    bool is_next; /* to that row lies the scan under way: no earlier one has seen what is between */
    /* Of the scan under way. */
    struct bound stop; /* where it ends … */
    bool ends_at_run;  /* … and not the page */
    uint64_t durable;  /* the newest durable batch when the scan began */
};

static struct slice bound_slice(const struct bound *bound)
{
    return slice_of(bound->at.bytes, bound->is_end ? 0 : ID_BYTES);
}

static struct bound bound_at(const struct id *clustering)
{
    return (struct bound){.at = *clustering};
}

static struct bound bound_behind(const struct id *clustering)
{
    struct bound bound = {.at = clustering_step(*clustering, true)};
    bound.is_end = id_is_zero(&bound.at);
    return bound;
}

/* Of a query: a clustering, one with a zero byte for what lies behind it, or nothing. */
static struct bound bound_of(struct slice asked, bool is_begin)
{
    COLUMBA_ASSERT(asked.size == 0 || asked.size >= ID_BYTES); /* bound_is_askable */
    struct id clustering = {{0}};
    if (asked.size < ID_BYTES) {
        return (struct bound){.is_end = !is_begin};
    }
    memcpy(clustering.bytes, asked.data, ID_BYTES);
    return asked.size == ID_BYTES ? bound_at(&clustering) : bound_behind(&clustering);
}

static bool range_is_empty(const struct bound *begin, const struct bound *end)
{
    return begin->is_end || (!end->is_end && id_compare(&begin->at, &end->at) >= 0);
}

static bool is_backwards(const struct living_page *page)
{
    return (page->query.flags & READ_BACKWARDS) != 0;
}

static bool bound_is_askable(struct slice asked)
{
    return asked.size == 0 || asked.size == ID_BYTES || asked.size == ID_BYTES + 1;
}

bool living_page_is_askable(const struct message_read *query)
{
    return query->partition_kind == PARTITION_CONVERSATION && query->table == TABLE_MESSAGE &&
           query->table_last == 0 && query->keys.size == 0 && query->passes <= PASSES_DEAD &&
           bound_is_askable(query->begin) && bound_is_askable(query->end);
}

struct message_rows living_page_rows(const struct op *op)
{
    const struct living_page *page = op->living_page;
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK && !page->out.failed);
    return (struct message_rows){
        .packed = writer_done(&page->out), .row_count = page->row_count, .more = page->more};
}

static void page_done(struct core *core, struct op *op, enum columba_error error)
{
    op->status = (struct message_status){.error = error};
    op->living_page->done(core, op);
}

static void row_add(struct living_page *page, const struct packed_row *row)
{
    COLUMBA_ASSERT(page->row_count < page->query.limit_rows);
    packed_row_write(&page->out, row);
    page->row_count++;
}

/* Nothing is left of the range up to this row. */
static void page_pass(struct living_page *page, const struct id *clustering)
{
    if (is_backwards(page)) {
        page->end = bound_at(clustering);
    } else {
        page->begin = bound_behind(clustering);
    }
}

static void run_note(struct core *core, const struct living_page *page, const struct id *from,
                     const struct id *to)
{
    const struct id *conversation = &page->query.partition;
    bool is_ascending = id_compare(from, to) <= 0;
    const struct dead_run run = {.first = clustering_from_id(is_ascending ? *from : *to),
                                 .last = clustering_from_id(is_ascending ? *to : *from),
                                 .unix_ms = page->query.unix_ms,
                                 .passes = (uint8_t)page->query.passes};
    if (last_writes_get(&core->last_writes, conversation, TABLE_MESSAGE, TABLE_MESSAGE) <=
        page->durable) {
        dead_runs_put(&core->dead_runs, conversation, &run);
    }
}

/* For these rows, and one more that was passed over. False: no memory. */
static bool page_make_room(struct op *op, size_t bytes)
{
    struct writer *out = &op->living_page->out;
    size_t used = (size_t)(out->at - out->begin);
    size_t room = used + bytes + PASSED_BYTES;
    if ((size_t)(out->end - out->begin) >= room) {
        return true;
    }
    uint8_t *buffer = arena_allocate(&op->arena, room);
    if (buffer == NULL) {
        return false;
    }
    struct writer grown = writer_of(buffer, room);
    writer_bytes(&grown, slice_of(out->begin, used));
    *out = grown;
    return true;
}

/* Rows that were passed over are the ends of runs, or the last one that was looked at. */
static void rows_take(struct core *core, struct living_page *page, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    struct id clustering;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        if (!id_from_slice(row.clustering, &clustering)) {
            continue;
        }
        page_pass(page, &clustering);
        if (!message_row_is_passed(row.row)) {
            row_add(page, &row);
            page->has_passed = false;
            continue;
        }
        if (page->has_passed && page->is_next) {
            run_note(core, page, &page->passed, &clustering);
        }
        page->passed = clustering;
        page->has_passed = page->is_next = true;
    }
}

static bool page_is_full(const struct living_page *page)
{
    size_t used = (size_t)(page->out.at - page->out.begin);
    return page->row_count >= page->query.limit_rows || used >= page->query.limit_bytes;
}

static void page_end(struct core *core, struct op *op)
{
    struct living_page *page = op->living_page;
    page->more = true;
    if (!page_is_full(page) && page->has_passed) {
        row_add(page, &(struct packed_row){.table = TABLE_MESSAGE,
                                           .clustering = slice_of(page->passed.bytes, ID_BYTES),
                                           .row = message_row_passed()});
    }
    page_done(core, op, page->out.failed ? ERR_CORRUPT : COLUMBA_OK);
}

static void page_go_on(struct core *core, struct op *op);

static void page_scanned(struct core *core, struct op *op, const struct event *event)
{
    struct living_page *page = op->living_page;
    if (event->read_done.error != COLUMBA_OK) {
        page_done(core, op, event->read_done.error);
        return;
    }
    if (!page_make_room(op, event->read_done.packed.size)) {
        page_done(core, op, ERR_NO_MEMORY);
        return;
    }
    rows_take(core, page, event->read_done.packed);
    if (!event->read_done.more) {
        *(is_backwards(page) ? &page->end : &page->begin) = page->stop;
        page->is_next = false;
    }
    if (!event->read_done.more && !page->ends_at_run) {
        page_done(core, op, page->out.failed ? ERR_CORRUPT : COLUMBA_OK);
    } else if (page_is_full(page) || page->scans == LIVING_LOOKS_MAX / SCAN_LOOKS_MAX) {
        page_end(core, op);
    } else {
        page_go_on(core, op);
    }
}

static struct key_bytes bound_key(const struct living_page *page, const struct bound *bound)
{
    struct row_key key = {.token = page->token,
                          .partition = page->query.partition,
                          .table = bound->is_end ? TABLE_MESSAGE + 1 : TABLE_MESSAGE,
                          .clustering_size = bound->is_end ? 0 : ID_BYTES};
    memcpy(key.clustering, bound->at.bytes, key.clustering_size);
    return row_key_encode(&key);
}

static bool page_scan(struct core *core, struct op *op, const struct bound *begin,
                      const struct bound *end)
{
    struct living_page *page = op->living_page;
    const struct message_read *query = &page->query;
    struct key_bytes first = bound_key(page, begin);
    struct key_bytes last = bound_key(page, end);
    size_t used = (size_t)(page->out.at - page->out.begin);
    COLUMBA_ASSERT(page->row_count < query->limit_rows && used < query->limit_bytes);
    struct read_query scan = {.space = SPACE_ROWS,
                              .begin = key_slice(&first),
                              .end = key_slice(&last),
                              .backwards = is_backwards(page),
                              .limit_rows = query->limit_rows - page->row_count,
                              .limit_bytes = query->limit_bytes - (uint32_t)used,
                              .passes = (uint8_t)query->passes,
                              .run_min = core->config.dead_run_min,
                              .unix_ms = query->unix_ms};
    page->durable = core->batch.durable;
    page->scans++;
    COLUMBA_ASSERT(page->scans <= LIVING_LOOKS_MAX / SCAN_LOOKS_MAX);
    op->read_done = page_scanned;
    return cached_read(core, op, &scan);
}

/* Jumps over the run that the page has come to, and scans up to the next one. */
static void page_go_on(struct core *core, struct op *op)
{
    struct living_page *page = op->living_page;
    const struct dead_run *run;
    const struct dead_runs_view view = {.passes = (enum scan_passes)page->query.passes,
                                        .unix_ms = page->query.unix_ms,
                                        .backwards = is_backwards(page)};
    struct bound begin, end;
    bool is_there;
    do {
        begin = page->begin;
        end = page->end;
        run = range_is_empty(&begin, &end)
                  ? NULL
                  : dead_runs_ahead(&core->dead_runs, &page->query.partition, &view,
                                    bound_slice(&begin), bound_slice(&end));
        if (run != NULL) {
            const struct id near = clustering_id(is_backwards(page) ? &run->last : &run->first);
            begin = is_backwards(page) ? bound_behind(&near) : begin;
            end = is_backwards(page) ? end : bound_at(&near);
        }
        is_there = run != NULL && range_is_empty(&begin, &end);
        if (is_there) {
            page->passed = clustering_id(is_backwards(page) ? &run->first : &run->last);
            page->has_passed = page->is_next = true;
            page_pass(page, &page->passed);
        }
    } while (is_there);
    page->ends_at_run = run != NULL;
    page->stop = is_backwards(page) ? begin : end;
    if (!page_scan(core, op, &begin, &end)) {
        page_done(core, op, ERR_NO_MEMORY);
    }
}

/* Nothing was passed over yet where the page begins, so a run that begins there goes on with one
 * that ended there. At the end of the table others will write. */
static void page_start(struct living_page *page)
{
    bool goes_on = is_backwards(page) ? page->query.end.size > 0 : page->query.begin.size > 0;
    page->has_passed = page->is_next = goes_on;
    page->passed = is_backwards(page) ? clustering_step(page->end.at, false) : page->begin.at;
}

void living_page_begin(struct core *core, struct op *op, uint64_t token,
                       const struct message_read *query, op_next *done)
{
    COLUMBA_ASSERT(query->passes != PASSES_NOTHING && done != NULL);
    COLUMBA_ASSERT(living_page_is_askable(query));
    struct living_page *page = op_allocate(op, sizeof(*page));
    op->living_page = page;
    if (page == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    *page = (struct living_page){.query = *query,
                                 .token = token,
                                 .done = done,
                                 .begin = bound_of(query->begin, true),
                                 .end = bound_of(query->end, false)};
    page_start(page);
    page_go_on(core, op);
}
