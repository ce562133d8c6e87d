#include "node/core/coordinator/crowd/join.h"

#include "base/assert.h"
#include "base/sort.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "proto/tally.h"

/* Crowded messages on one page. More than about 20 fill it anyway. */
#define MESSAGES_MAX 32u
#define KEYS_MAX (MESSAGES_MAX + SYNC_EVENTS_MAX)
#define KEYS_BYTES (KEYS_MAX * (1u + sizeof(struct crowd_key)))
_Static_assert(KEYS_BYTES <= READ_KEYS_MAX_BYTES, "one read names all keys");
/* Of MARK rows, for a former member. Reactions beyond them are not counted. */
#define SCAN_PAGES_MAX 100U

/* The reactions to one message from before its reader left. */
struct past_count {
    struct id message;
    struct row_reader inline_cells;
    struct tally tally;
    uint32_t pages;
};

struct joining {
    struct id conversation;
    enum consistency level;
    struct slice keys;
    uint64_t until;          /* reactions before this timestamp count */
    struct past_count *past; /* NULL: the stored totals are current */
    op_next *next;
    struct slice packed;
    uint32_t row_count; /* of `packed` whose keys were asked for */
    uint32_t repaired_rows;
    bool more;
};

bool crowd_join_is_needed(const struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        return false;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        if (crowd_owns(row.table, row.row)) {
            return true;
        }
    }
    return false;
}

/* The TOTALS cell, with the row's own reactions added and a version that wins the merge. */
static void totals_write(const struct joining *join, struct row_writer *added, struct slice row)
{
    struct tally tally = join->past != NULL ? join->past->tally : (struct tally){.entry_count = 0};
    struct row_reader reader;
    struct cell cell;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_MESSAGE_REACTION && cell.timestamp < join->until) {
            tally_add_mark(&tally, cell.value);
        } else if (cell.column == COLUMN_MESSAGE_TOTALS && join->past == NULL) {
            tally_add_encoded(&tally, crowd_tally_of(&cell));
        }
    }
    uint8_t bytes[TOTALS_MAX_BYTES];
    struct writer value = writer_of(bytes, sizeof(bytes));
    writer_u64(&value, UINT64_MAX);
    writer_u64(&value, join->until);
    tally_encode(&tally, &value);
    COLUMBA_ASSERT(!value.failed);
    row_writer_cell(added,
                    &(struct cell){.column = COLUMN_MESSAGE_TOTALS, .value = writer_done(&value)});
}

/* One column of the message's MARK rows, under their users' ids in that keyspace. */
static void marks_write(struct row_writer *added, struct slice marks, const struct id *message,
                        uint8_t column, uint16_t keyspace)
{
    struct packed_reader reader;
    struct packed_row mark;
    struct cell cell;
    packed_reader_init(&reader, marks);
    while (packed_reader_next(&reader, &mark)) {
        struct crowd_key key;
        COLUMBA_ASSERT(mark.clustering.size == sizeof(key));
        memcpy(&key, mark.clustering.data, sizeof(key));
        if (id_equal(&key.message, message) && row_find(mark.row, column, &cell)) {
            id_keyspace_set(&key.user, keyspace);
            cell.subkey = slice_of(key.user.bytes, ID_BYTES);
            row_writer_cell(added, &cell);
        }
    }
}

static enum columba_error row_join(struct op *op, struct slice marks, struct packed_row *row)
{
    const struct joining *join = op->joining;
    const struct id message = clustering_to_id(TABLE_MESSAGE, row->clustering.data);
    const size_t size = marks.size + CROWD_ROW_BYTES; /* a clustering makes up for two sub-keys */
    uint8_t *bytes = op_allocate(op, size);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    struct row_writer added;
    row_writer_init(&added, bytes, size);
    marks_write(&added, marks, &message, COLUMN_MARK_REACTION, 0);
    totals_write(join, &added, row->row);
    marks_write(&added, marks, &message, COLUMN_MARK_HIDDEN, id_keyspace(&join->conversation));
    COLUMBA_ASSERT(!added.writer.failed);
    const struct slice versions[] = {row->row, row_writer_done(&added)};
    return row_merge(TABLE_MESSAGE, versions, 2, &op->arena, &row->row);
}

/* An undecided message's row is not one that can be merged, and shows no reactions. */
static bool is_joined(const struct packed_row *row)
{
    struct cell content;
    return crowd_owns(row->table, row->row) &&
           row_find(row->row, COLUMN_MESSAGE_CONTENT, &content) && content.value.size > 0;
}

static enum columba_error page_join(struct op *op, struct slice marks)
{
    const struct joining *join = op->joining;
    const size_t crowded_most = join->row_count < MESSAGES_MAX ? join->row_count : MESSAGES_MAX;
    const size_t size = join->packed.size + marks.size + crowded_most * CROWD_ROW_BYTES;
    uint8_t *bytes = op_allocate(op, size);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    struct writer page = writer_of(bytes, size);
    struct packed_reader reader;
    struct packed_row row;
    uint32_t count = 0;
    packed_reader_init(&reader, join->packed);
    for (; count < join->row_count && packed_reader_next(&reader, &row); count++) {
        const enum columba_error error = is_joined(&row) ? row_join(op, marks, &row) : COLUMBA_OK;
        if (error != COLUMBA_OK) {
            return error;
        }
        if (count > 0 && writer_done(&page).size + packed_row_size(&row) > PAGE_MAX_BYTES) {
            break;
        }
        packed_row_write(&page, &row);
    }
    COLUMBA_ASSERT(!page.failed && count > 0);
    op->read->packed = writer_done(&page);
    op->read->row_count = count;
    op->read->repaired_rows = join->repaired_rows;
    op->read->more = join->more || count < join->row_count;
    return COLUMBA_OK;
}

static void marks_read(struct core *core, struct op *op)
{
    const struct joining *join = op->joining;
    if (op->status.error == COLUMBA_OK) {
        /* All of them fit a page, so no sound replica has more. */
        op->status.error = op->read->more ? ERR_UNAVAILABLE : page_join(op, op->read->packed);
    }
    join->next(core, op);
}

static void marks_ask(struct core *core, struct op *op)
{
    const struct joining *join = op->joining;
    const struct message_read query = {.table = TABLE_MARK,
                                       .keys = join->keys,
                                       .limit_rows = PAGE_MAX_ROWS,
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition = partition_conversation(&core->cluster, &join->conversation);
    COLUMBA_ASSERT(query.keys.size > 0);
    read_start(core, op, &partition, &query, join->level, marks_read);
}

static void past_add(struct past_count *past, const struct packed_row *row, uint64_t until)
{
    const struct slice user = slice_of(row->clustering.data + ID_BYTES, ID_BYTES);
    struct cell mark;
    struct cell cell;
    if (!row_find(row->row, COLUMN_MARK_REACTION, &mark) || mark.timestamp >= until) {
        return;
    }
    if (!crowd_inline_find(&past->inline_cells, user, &cell) || !crowd_inline_wins(&cell, &mark)) {
        tally_add_mark(&past->tally, mark.value);
    }
}

static void past_ask(struct core *core, struct op *op, struct slice after);

static void past_read(struct core *core, struct op *op)
{
    const struct joining *join = op->joining;
    struct packed_reader reader;
    struct packed_row row;
    struct slice last = slice_of(NULL, 0);
    if (op->status.error != COLUMBA_OK) {
        join->next(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        past_add(join->past, &row, join->until);
        last = row.clustering;
    }
    join->past->pages++;
    if (op->read->more && join->past->pages < SCAN_PAGES_MAX) {
        past_ask(core, op, last);
    } else {
        marks_ask(core, op);
    }
}

static void past_ask(struct core *core, struct op *op, struct slice after)
{
    const struct joining *join = op->joining;
    uint8_t begin[sizeof(struct crowd_key) + 1] = {0};
    uint8_t end[sizeof(begin)];
    COLUMBA_ASSERT(after.size > 0 && after.size < sizeof(begin));
    memcpy(begin, after.data, after.size);
    memset(end, UINT8_MAX, sizeof(end));
    memcpy(end, join->past->message.bytes, ID_BYTES);
    const struct message_read query = {.table = TABLE_MARK,
                                       .begin = slice_of(begin, after.size + 1),
                                       .end = slice_of(end, sizeof(end)),
                                       .limit_rows = PAGE_MAX_ROWS,
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition = partition_conversation(&core->cluster, &join->conversation);
    read_start(core, op, &partition, &query, join->level, past_read);
}

static int key_compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct crowd_key));
}

/* Ascending, each once. Ends the page where it has too many crowded messages. */
static void keys_write(struct writer *writer, struct joining *join, const struct crowd_join *asked)
{
    struct crowd_key keys[KEYS_MAX];
    uint32_t count = 0;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, join->packed);
    for (; packed_reader_next(&reader, &row); join->row_count++) {
        if (!crowd_owns(row.table, row.row)) {
            continue;
        }
        if (count == (join->past != NULL ? 1 : MESSAGES_MAX)) {
            join->more = true;
            break;
        }
        const struct id message = clustering_to_id(TABLE_MESSAGE, row.clustering.data);
        keys[count] = crowd_key_of(&message, &asked->reader);
        count++;
        if (join->past != NULL) {
            join->past->message = message;
            (void)row_reader_init(&join->past->inline_cells, row.row);
        }
    }
    for (uint32_t i = 0; i < asked->other_count; i++) {
        keys[count + i] = asked->others[i];
    }
    count += asked->other_count;
    sort_heap(keys, count, sizeof(keys[0]), key_compare);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || key_compare(&keys[i - 1], &keys[i]) != 0) {
            writer_sized(writer, slice_of(&keys[i], sizeof(keys[i])));
        }
    }
}

/* NULL: no memory. */
static struct joining *joining_create(struct op *op, const struct crowd_join *asked)
{
    const bool has_left = asked->left_stamp != 0;
    struct joining *join = op_allocate(op, sizeof(*join));
    struct past_count *past = has_left ? op_allocate(op, sizeof(*past)) : NULL;
    if (join == NULL || (has_left && past == NULL)) {
        return NULL;
    }
    *join = (struct joining){.conversation = asked->conversation,
                             .level = asked->level,
                             .until = has_left ? asked->left_stamp : UINT64_MAX,
                             .past = past,
                             .repaired_rows = op->read->repaired_rows,
                             .more = op->read->more};
    if (!op_keep(op, op->read->packed, &join->packed)) {
        return NULL;
    }
    uint8_t bytes[KEYS_BYTES];
    struct writer keys = writer_of(bytes, sizeof(bytes));
    keys_write(&keys, join, asked);
    return op_keep(op, writer_done(&keys), &join->keys) ? join : NULL;
}

void crowd_join(struct core *core, struct op *op, const struct crowd_join *asked, op_next *next)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK && asked->other_count <= SYNC_EVENTS_MAX);
    struct joining *join = joining_create(op, asked);
    if (join == NULL) {
        op->status.error = ERR_NO_MEMORY;
        next(core, op);
        return;
    }
    join->next = next;
    op->joining = join;
    if (join->past != NULL) {
        past_ask(core, op, slice_of(join->past->message.bytes, ID_BYTES));
    } else {
        marks_ask(core, op);
    }
}
