#include "node/core/coordinator/read/read_living.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/sort.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

struct living_read {
    struct partition partition;
    enum consistency level;
    uint32_t flags; /* of the query */
    struct id *next;
    op_next *done;
    /* Of pages that differ: clusterings in the order of the page, each once. */
    struct id *named;
    uint32_t named_count;
    struct id horizon; /* nothing is known of what lies behind it */
    bool has_horizon;
};

static bool is_backwards(const struct living_read *living)
{
    return (living->flags & READ_BACKWARDS) != 0;
}

static bool is_behind(const struct living_read *living, const struct id *a, const struct id *b)
{
    int order = id_compare(a, b);
    return is_backwards(living) ? order < 0 : order > 0;
}

/* The last row of the page; false: it has none. */
static bool page_last(struct slice packed, struct id *out_clustering)
{
    struct packed_reader reader;
    struct packed_row row;
    bool any = false;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        any = id_from_slice(row.clustering, out_clustering);
    }
    return any;
}

static void living_finish(struct core *core, struct op *op)
{
    struct living_read *living = op->living;
    struct id last;
    if (op->status.error == COLUMBA_OK && op->read->more) {
        if (!page_last(op->read->packed, &last)) {
            op->status.error = ERR_BAD_ANSWER;
        } else {
            *living->next = clustering_to_id(TABLE_MESSAGE, last.bytes);
        }
    }
    living->done(core, op);
}

static void rows_read(struct core *core, struct op *op)
{
    struct living_read *living = op->living;
    struct coordinated_read *read = op->read;
    if (op->status.error == COLUMBA_OK && !read->more && living->has_horizon) {
        *living->next = clustering_to_id(TABLE_MESSAGE, living->horizon.bytes);
        read->more = true;
        living->done(core, op);
        return;
    }
    living_finish(core, op);
}

/* ---- pages that differ ---- */

static void page_note(struct living_read *living, const struct read_answer *answer)
{
    struct packed_reader reader;
    struct packed_row row;
    struct id last;
    uint32_t before = living->named_count;
    packed_reader_init(&reader, answer->packed);
    while (packed_reader_next(&reader, &row)) {
        COLUMBA_ASSERT(living->named_count - before < answer->row_count); /* the room */
        bool is_named = id_from_slice(row.clustering, &living->named[living->named_count]);
        living->named_count += is_named ? 1 : 0;
    }
    if (answer->more && page_last(answer->packed, &last) &&
        (!living->has_horizon || is_behind(living, &living->horizon, &last))) {
        living->horizon = last;
        living->has_horizon = true;
    }
}

static const struct read_answer *page_of(const struct coordinated_read *read, unsigned position)
{
    const struct read_answer *answer = &read->answers[position];
    return answer->present && !answer->is_digest ? answer : NULL;
}

static int ascending(const void *a, const void *b)
{
    return id_compare(a, b);
}

static int descending(const void *a, const void *b)
{
    return id_compare(b, a);
}

/* In order, each once, up to the horizon, and no more than one read may name. */
static void named_unite(struct living_read *living)
{
    uint32_t kept = 0;
    sort_heap(living->named, living->named_count, sizeof(*living->named),
              is_backwards(living) ? descending : ascending);
    for (uint32_t i = 0; i < living->named_count; i++) {
        const struct id *id = &living->named[i];
        if (living->has_horizon && is_behind(living, id, &living->horizon)) {
            break;
        }
        if (kept == 0 || !id_equal(id, &living->named[kept - 1])) {
            if (kept == WRITE_MAX_ROWS) {
                living->horizon = living->named[kept - 1];
                living->has_horizon = true;
                break;
            }
            living->named[kept++] = *id;
        }
    }
    living->named_count = kept;
    COLUMBA_ASSERT(kept <= WRITE_MAX_ROWS); /* as many as one read may name */
}

/* False: no memory. */
static bool pages_note(struct op *op)
{
    struct living_read *living = op->living;
    const struct coordinated_read *read = op->read;
    uint32_t rows = 0;
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        rows += page_of(read, i) == NULL ? 0 : page_of(read, i)->row_count;
    }
    living->named = op_allocate(op, (rows + 1) * sizeof(*living->named));
    if (living->named == NULL) {
        return false;
    }
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        if (page_of(read, i) != NULL) {
            page_note(living, page_of(read, i));
        }
    }
    COLUMBA_ASSERT(living->named_count <= rows);
    named_unite(living);
    return true;
}

static void pages_read(struct core *core, struct op *op)
{
    struct living_read *living = op->living;
    if (op->status.error != COLUMBA_OK || !op->read->differs) {
        living_finish(core, op);
        return;
    }
    uint8_t *buffer = effects_allocate(&core->effects, READ_KEYS_MAX_BYTES);
    if (buffer == NULL || !pages_note(op)) {
        op->status.error = ERR_NO_MEMORY;
        living->done(core, op);
        return;
    }
    struct writer keys = writer_of(buffer, READ_KEYS_MAX_BYTES);
    for (uint32_t i = 0; i < living->named_count; i++) {
        writer_sized(&keys, slice_of(living->named[i].bytes, ID_BYTES));
    }
    COLUMBA_ASSERT(living->named_count > 0 && !keys.failed);
    struct message_read query = {.table = TABLE_MESSAGE,
                                 .keys = writer_done(&keys),
                                 .limit_rows = PAGE_MAX_ROWS,
                                 .limit_bytes = PAGE_MAX_BYTES,
                                 .flags = living->flags};
    read_start(core, op, &living->partition, &query, living->level, rows_read);
}

void living_read_start(struct core *core, struct op *op, const struct partition *partition,
                       const struct message_read *query, enum consistency level,
                       struct id *out_next, op_next *done)
{
    struct living_read *living = op_allocate(op, sizeof(*living));
    COLUMBA_ASSERT(query->passes != PASSES_NOTHING);
    op->living = living;
    if (living == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    *living = (struct living_read){.partition = *partition,
                                   .level = level,
                                   .flags = query->flags,
                                   .next = out_next,
                                   .done = done};
    read_start(core, op, partition, query, level, pages_read);
}
