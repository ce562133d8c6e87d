/*
 * WIDE_READ: rows of an application's partition, in the order of their keys or backwards.
 *
 * A row of which nothing is to be seen (it was removed, its time is over, it has none of the
 * columns that are wanted) is read and left out. Where that leaves nothing, the next rows are
 * looked at, more of them each time, and behind a run of dead rows if the replicas know one. After
 * LOOKS_MAX the page is answered empty, with the place to go on from.
 *
 * In another user's partition, a user sees only the rows that sharing_row_is_public allows.
 */
#include <sys/param.h>

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/messages/epoch_screen.h"
#include "node/core/coordinator/read/read_rows.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/page.h"
#include "node/core/request/shared.h"
#include "node/core/request/table.h"
#include "node/core/request/wide.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

/* Reads of one request. */
#define LOOKS_MAX 8u
constexpr uint32_t LOOK_GROWTH = 16;

struct wide_reading {
    struct message_wide_read asked;          /* its slices lie in the operation's arena … */
    uint8_t place[KEY_CLUSTERING_MAX_BYTES]; /* … or here: where the next look begins or ends */
    uint32_t limit;
    uint32_t look_rows; /* of the next look */
    uint32_t looks;
    bool extends_run; /* the next look begins where a run of dead rows ends */
    bool has_epoch;   /* sharing_epoch_of */
    uint64_t epoch;
    bool is_foreign; /* the partition is another user's */
    bool has_prefix; /* all keys of the range begin with the same id */
};

static void wide_look(struct core *core, struct op *op);

/* Behind the last row that was looked at. */
static void reading_go_on(struct wide_reading *reading, struct slice last)
{
    COLUMBA_ASSERT(last.size > 0 && last.size < sizeof(reading->place));
    memcpy(reading->place, last.data, last.size);
    reading->place[last.size] = 0;
    if (reading->asked.backwards) {
        reading->asked.to = slice_of(reading->place, last.size);
    } else {
        reading->asked.from = slice_of(reading->place, last.size + 1);
    }
}

static bool row_is_shown(const struct wide_reading *reading, struct slice key, struct slice columns)
{
    struct reader reader = reader_of(columns);
    struct wide_column first;
    if (!reading->is_foreign) {
        return columns.size > 0;
    }
    return wide_column_next(&reader, &first) &&
           sharing_row_is_public(key, first.name, reading->has_prefix);
}

/* False: no memory. */
static bool page_fill(struct core *core, const struct op *op, struct message_wide_page *out_page)
{
    const struct wide_reading *reading = op->request;
    const struct coordinated_read *read = op->read;
    struct message_wide_row *rows =
        effects_allocate(&core->effects, (read->row_count + 1) * sizeof(rows[0]));
    uint8_t *buffer = effects_allocate(&core->effects, read->packed.size + 1);
    struct packed_reader reader;
    struct packed_row packed;
    *out_page = (struct message_wide_page){.rows = rows, .more = read->more};
    if (rows == NULL || buffer == NULL) {
        return false;
    }
    struct writer columns = writer_of(buffer, read->packed.size + 1);
    packed_reader_init(&reader, read->packed);
    while (packed_reader_next(&reader, &packed)) {
        COLUMBA_ASSERT(out_page->row_count < read->row_count);
        if (out_page->row_count == reading->limit) {
            out_page->more = true;
            break;
        }
        uint8_t *begin = columns.at;
        wide_row_show(packed.row, clock_message_ms(core), reading->asked.names, &columns);
        const struct slice shown = slice_of(begin, (size_t)(columns.at - begin));
        if (row_is_shown(reading, packed.clustering, shown)) {
            rows[out_page->row_count++] =
                (struct message_wide_row){.key = packed.clustering, .columns = shown};
        }
        out_page->next = packed.clustering;
    }
    COLUMBA_ASSERT(!columns.failed);
    if (!out_page->more) {
        out_page->next = slice_of(NULL, 0);
    }
    return true;
}

static bool range_ends_by(const struct message_wide_read *range, struct slice key)
{
    if (range->backwards) {
        return slice_compare(key, range->from) <= 0;
    }
    uint8_t behind[KEY_CLUSTERING_MAX_BYTES] = {0};
    memcpy(behind, key.data, key.size);
    return range->to.size > 0 && slice_compare(slice_of(behind, key.size + 1), range->to) >= 0;
}

/* False: the page is the answer. A first look that is too short to be a run is repeated with more
 * rows, so that the run begins where the next such request does. */
static bool empty_page_follow(const struct core *core, struct op *op,
                              struct message_wide_page *page)
{
    struct wide_reading *reading = op->request;
    const uint32_t run_min = MIN(core->config.dead_run_min, PAGE_MAX_ROWS);
    const struct slice next = read_rows_next(op->read);
    const bool jumps = !slice_equal(next, page->next);
    const bool repeats = !jumps && reading->looks == 1 && reading->look_rows < run_min;
    page->more = !range_ends_by(&reading->asked, next);
    page->next = page->more ? next : slice_of(NULL, 0);
    if (!page->more || reading->looks == LOOKS_MAX) {
        return false;
    }
    if (!repeats) {
        reading_go_on(reading, next);
    }
    const uint32_t grown = MIN(MAX(LOOK_GROWTH * reading->look_rows, run_min), PAGE_MAX_ROWS);
    reading->look_rows = jumps ? MAX(reading->limit, run_min) : grown;
    reading->extends_run = reading->extends_run || jumps || op->read->row_count >= run_min;
    return true;
}

static void wide_read_done(struct core *core, struct op *op)
{
    struct wide_reading *reading = op->request;
    struct message_wide_page page;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (!page_fill(core, op, &page)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    COLUMBA_ASSERT(!page.more || page.next.size > 0); /* a page ends behind a row */
    read_rows_tell_dead(core, op->read, reading->extends_run ? 1 : core->config.dead_run_min);
    if (page.row_count == 0 && page.more && empty_page_follow(core, op, &page)) {
        wide_look(core, op);
        return;
    }
    if (reading->is_foreign && page.more) { /* `next` must not be the key of a hidden row */
        page.more = page.row_count > 0;
        page.next = page.more ? page.rows[page.row_count - 1].key : slice_of(NULL, 0);
    }
    struct message *message = effects_message(&core->effects, MESSAGE_WIDE_PAGE);
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    message->wide_page = page;
    op_reply(core, op, message);
    op_end(core, op);
}

static void wide_look(struct core *core, struct op *op)
{
    struct wide_reading *reading = op->request;
    const struct message_wide_read *asked = &reading->asked;
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = asked->from,
                                       .end = asked->to,
                                       .keys = asked->keys,
                                       .limit_rows = reading->look_rows,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES,
                                       .flags = asked->backwards ? READ_BACKWARDS : 0};
    struct partition partition = partition_of(&core->cluster, PARTITION_WIDE, &asked->partition);
    reading->looks++;
    read_rows_start(core, op, &partition, query, level_for_reading(core, op, &asked->partition),
                    wide_read_done);
}

static void nothing_reply(struct core *core, struct op *op)
{
    struct message *message = effects_message(&core->effects, MESSAGE_WIDE_PAGE);
    if (message != NULL) {
        message->wide_page = (struct message_wide_page){.row_count = 0};
    }
    op_reply(core, op, message);
    op_end(core, op);
}

static void reader_admitted(struct core *core, struct op *op)
{
    const struct wide_reading *reading = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (reading->has_epoch) {
        epoch_screen_begin(core, op, reading->epoch, wide_look, nothing_reply);
    } else {
        wide_look(core, op);
    }
}

static const char *reading_problem(const struct message_wide_read *request)
{
    const char *problem = wide_range_problem(request->from, request->to);
    return problem != NULL || wide_names_are_valid(request->names)
               ? problem
               : "a read may select at most 64 column names of 1 to 64 bytes";
}

void request_wide_read(struct core *core, const struct event *event)
{
    const struct message_wide_read *request = &event->request.message->wide_read;
    const char *problem = reading_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    if (request->consistency == CONSISTENCY_SERIAL) {
        wide_read_serial(core, event);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct wide_reading));
    if (op == NULL) {
        return;
    }
    struct wide_reading *reading = op->request;
    reading->asked = *request;
    reading->asked.name = slice_of(NULL, 0); /* it goes with this step */
    reading->limit = reading->look_rows = page_limit(request->limit, PAGE_MAX_ROWS);
    if (!op_keep(op, request->from, &reading->asked.from) ||
        !op_keep(op, request->to, &reading->asked.to) ||
        !op_keep(op, request->keys, &reading->asked.keys) ||
        !op_keep(op, request->names, &reading->asked.names)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    const struct id *user = &event->request.user;
    reading->is_foreign = !id_is_zero(user) && !sharing_may_write(&request->partition, user);
    reading->has_prefix = request->from.size >= ID_BYTES && request->to.size >= ID_BYTES &&
                          memcmp(request->from.data, request->to.data, ID_BYTES) == 0;
    const struct sharing_place place = {
        .kind = ID_WIDE,
        .id = request->partition,
        .name = request->name,
        .row = slice_of(request->from.data, reading->has_prefix ? ID_BYTES : 0)};
    reading->has_epoch = !id_is_zero(user) && sharing_epoch_of(&place, &reading->epoch);
    shared_read_admit(core, op, event, &place, reader_admitted);
}
