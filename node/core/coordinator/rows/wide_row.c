#include "node/core/coordinator/rows/wide_row.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "base/name.h"
#include "node/store/row/row.h"
#include "node/store/row/truncation.h"
#include "proto/wide.h"

/* Beside a column's own bytes: those of its cell, and of what the row begins with. */
#define CELL_ENVELOPE_BYTES 8u
#define ROW_BEGIN_BYTES 32u
static_assert(ROW_BEGIN_BYTES >= TRUNCATION_ROW_BYTES);
/* A hundred years and more. */
#define LIFETIME_MAX_MS (UINT32_MAX * UINT64_C(1000))

static const uint8_t is_set[] = {WIDE_IS_SET};
static const uint8_t is_removed[] = {WIDE_IS_REMOVED};

/* Of a column's kind, and back. */
static uint8_t column_of_kind(uint8_t kind)
{
    static const uint8_t columns[] = {[WIDE_LAST] = COLUMN_WIDE_LAST,
                                      [WIDE_FIRST] = COLUMN_WIDE_FIRST,
                                      [WIDE_GREATEST] = COLUMN_WIDE_GREATEST,
                                      [WIDE_ELEMENT] = COLUMN_WIDE_ELEMENT};
    COLUMBA_ASSERT(kind >= WIDE_LAST && kind <= WIDE_ELEMENT);
    return columns[kind];
}

/* ---- writing ---- */

static const char *columns_problem(struct slice columns)
{
    struct reader reader = reader_of(columns);
    struct wide_column column, before;
    for (bool is_first = true; wide_column_next(&reader, &column); is_first = false) {
        if (name_problem(column.name) != NULL) {
            return "a column name must be text without control characters";
        }
        if (column.expires_ms > LIFETIME_MAX_MS) {
            return "a column must expire within 136 years, or never";
        }
        if (column.stamp != 0) {
            return "a written column must not carry its own timestamp";
        }
        if (!is_first && wide_column_compare(&before, &column) >= 0) {
            return "columns must be sorted and unique";
        }
        before = column;
    }
    return reader.failed ? "the list of columns is malformed" : NULL;
}

const char *wide_write_problem(const struct message_wide_write *write)
{
    if (write->key.size == 0 || write->key.size > WIDE_KEY_MAX_BYTES) {
        return "a row key must have 1 to 200 bytes";
    }
    if (write->removal > WIDE_REMOVES_FOR_GOOD) {
        return "a row removal must be either ordinary or permanent";
    }
    bool needs_columns = write->removal == WIDE_REMOVES_NOTHING;
    if (write->columns.size == 0 && needs_columns) {
        return "nothing to write: a row needs at least one column";
    }
    if (write->columns.size > 0 && write->removal == WIDE_REMOVES_FOR_GOOD) {
        return "a permanently removed row cannot have columns";
    }
    return columns_problem(write->columns);
}

/* A value behind its mark; empty: no memory. */
static struct slice marked_value(struct slice value, struct arena *arena)
{
    uint8_t *bytes = arena_allocate(arena, value.size + 1);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    bytes[0] = WIDE_IS_SET;
    if (value.size > 0) {
        memcpy(bytes + 1, value.data, value.size);
    }
    return slice_of(bytes, value.size + 1);
}

static struct slice element_subkey(const struct wide_column *column,
                                   uint8_t buffer[SUBKEY_ELEMENT_MAX_BYTES])
{
    struct writer writer = writer_of(buffer, SUBKEY_ELEMENT_MAX_BYTES);
    writer_u8(&writer, (uint8_t)column->name.size);
    writer_bytes(&writer, column->name);
    writer_bytes(&writer, column->value);
    COLUMBA_ASSERT(!writer.failed); /* wide_column_next */
    return writer_done(&writer);
}

/* False: no memory. */
static bool column_add(struct row_writer *row, const struct wide_column *column, uint64_t stamp,
                       uint32_t format, struct arena *arena)
{
    uint8_t subkey[SUBKEY_ELEMENT_MAX_BYTES];
    struct cell cell = {.column = column_of_kind(column->kind),
                        .subkey = column->name,
                        .timestamp =
                            column->kind == WIDE_GREATEST && format < COVERS_SINCE ? 0 : stamp,
                        .expires_at_ms = column->expires_ms,
                        .value = column->value};
    if (column->expires_ms != 0) {
        cell.expires_at_ms = hlc_unix_ms(stamp) + column->expires_ms;
    }
    if (column->kind == WIDE_ELEMENT) {
        cell.subkey = element_subkey(column, subkey);
        cell.value = slice_of(column->is_removed ? is_removed : is_set, 1);
    } else if (column->kind == WIDE_LAST) {
        cell.value =
            column->is_removed ? slice_of(is_removed, 1) : marked_value(column->value, arena);
        if (cell.value.size == 0) {
            return false;
        }
    }
    row_writer_cell(row, &cell);
    return true;
}

static size_t row_room(struct slice columns)
{
    struct reader reader = reader_of(columns);
    struct wide_column column;
    size_t room = ROW_BEGIN_BYTES;
    while (wide_column_next(&reader, &column)) {
        room += wide_column_size(&column) + CELL_ENVELOPE_BYTES;
    }
    return room;
}

struct slice wide_row_make(const struct message_wide_write *write, uint64_t stamp, uint32_t format,
                           struct arena *arena)
{
    COLUMBA_ASSERT(stamp > 1 && wide_write_problem(write) == NULL);
    size_t room = row_room(write->columns);
    uint8_t *bytes = arena_allocate(arena, room);
    struct row_writer row;
    struct reader reader = reader_of(write->columns);
    struct wide_column column;
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    if (write->removal == WIDE_REMOVES_ROW && write->columns.size == 0) {
        return truncation_mutation(stamp, true, bytes);
    }
    row_writer_init(&row, bytes, room);
    if (write->removal == WIDE_REMOVES_FOR_GOOD) {
        row_writer_cell(&row, &(struct cell){.column = COLUMN_WIDE_GONE, .timestamp = stamp});
    } else if (write->removal == WIDE_REMOVES_ROW) {
        /* What takes the row's place is not removed with it. */
        const uint64_t until = stamp - 1;
        row_writer_cell(&row, &(struct cell){.column = COLUMN_WIDE_DELETED, .timestamp = until});
    }
    while (wide_column_next(&reader, &column)) {
        if (!column_add(&row, &column, stamp, format, arena)) {
            return slice_of(NULL, 0);
        }
    }
    COLUMBA_ASSERT(!row.writer.failed);
    return row_writer_done(&row);
}

struct slice wide_row_of_column(const struct wide_column *column, uint64_t stamp,
                                struct arena *arena)
{
    uint8_t *bytes = arena_allocate(arena, wide_column_size(column));
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer columns = writer_of(bytes, wide_column_size(column));
    wide_column_write(&columns, column);
    const struct message_wide_write write = {.key = slice_of_text("any"),
                                             .columns = writer_done(&columns)};
    return wide_row_make(&write, stamp, CLUSTER_FORMAT_MIN, arena);
}

struct slice wide_row_pack(struct slice key, struct slice row, struct arena *arena)
{
    const struct packed_row packed = {.table = TABLE_WIDE, .clustering = key, .row = row};
    const size_t size = packed_row_size(&packed);
    uint8_t *bytes = arena_allocate(arena, size);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(bytes, size);
    packed_row_write(&writer, &packed);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

/* ---- reading ---- */

const char *wide_range_problem(struct slice from, struct slice to)
{
    if (from.size > WIDE_KEY_MAX_BYTES + 1 || to.size > WIDE_KEY_MAX_BYTES + 1) {
        return "a row key must have 1 to 200 bytes"; /* and what is behind it one more */
    }
    return to.size > 0 && slice_compare(from, to) > 0 ? "the range of rows ends before it begins"
                                                      : NULL;
}

bool wide_names_are_valid(struct slice names)
{
    struct reader reader = reader_of(names);
    unsigned count = 0;
    while (reader_left(&reader) > 0 && count <= WIDE_NAMES_MAX) {
        struct slice name = reader_sized(&reader);
        reader.failed = reader.failed || name.size == 0 || name.size > WIDE_NAME_MAX_BYTES;
        count++;
    }
    return !reader.failed && count <= WIDE_NAMES_MAX;
}

static bool name_is_wanted(struct slice names, struct slice name)
{
    struct reader reader = reader_of(names);
    while (reader_left(&reader) > 0) {
        if (slice_equal(reader_sized(&reader), name)) {
            return true;
        }
    }
    return names.size == 0;
}

/* False: nobody is to see the cell. */
static bool cell_show(const struct cell *cell, uint64_t unix_ms, struct wide_column *out_column)
{
    bool has_mark = cell->column == COLUMN_WIDE_LAST || cell->column == COLUMN_WIDE_ELEMENT;
    bool is_over = cell->expires_at_ms != 0 && cell->expires_at_ms <= unix_ms;
    if (cell->subkey.size == 0 || is_over || (has_mark && cell->value.data[0] != WIDE_IS_SET)) {
        return false;
    }
    struct wide_column column = {.stamp =
                                     cell->column == COLUMN_WIDE_GREATEST ? 0 : cell->timestamp,
                                 .expires_ms = cell->expires_at_ms,
                                 .name = cell->subkey,
                                 .value = cell->value};
    for (column.kind = WIDE_LAST; column_of_kind(column.kind) != cell->column; column.kind++) {
    }
    if (column.kind == WIDE_LAST) {
        column.value = slice_of(cell->value.data + 1, cell->value.size - 1);
    } else if (column.kind == WIDE_ELEMENT) {
        size_t size = cell->subkey.data[0];
        column.name = slice_of(cell->subkey.data + 1, size);
        column.value = slice_of(cell->subkey.data + 1 + size, cell->subkey.size - 1 - size);
    }
    *out_column = column;
    return true;
}

/* The columns of a stored row that are to be seen, one after the other. */
struct shown {
    struct row_reader reader;
    uint64_t unix_ms;
    bool has_column;
    struct wide_column column;
};

static void shown_next(struct shown *shown)
{
    struct cell cell;
    shown->has_column = false;
    while (!shown->has_column && row_reader_next(&shown->reader, &cell)) {
        shown->has_column = cell_show(&cell, shown->unix_ms, &shown->column);
    }
}

static struct shown shown_first(struct slice row, uint64_t unix_ms)
{
    struct shown shown = {.unix_ms = unix_ms};
    if (row_reader_init(&shown.reader, row)) {
        shown_next(&shown);
    }
    return shown;
}

void wide_row_show(struct slice row, uint64_t unix_ms, struct slice names, struct writer *columns)
{
    for (struct shown shown = shown_first(row, unix_ms); shown.has_column; shown_next(&shown)) {
        if (name_is_wanted(names, shown.column.name)) {
            wide_column_write(columns, &shown.column);
        }
    }
}

/* ---- conditions ---- */

struct message_wide_write wide_change_write(const struct message_wide_change *change)
{
    return (struct message_wide_write){
        .key = change->key, .columns = change->columns, .removal = change->removal};
}

static const char *conditions_problem(struct slice columns)
{
    struct reader reader = reader_of(columns);
    struct wide_column column;
    while (wide_column_next(&reader, &column)) {
        if (column.is_removed || column.expires_ms != 0) {
            return "a condition may contain only a column's rule, name and value";
        }
    }
    return columns_problem(columns);
}

const char *wide_change_problem(const struct message_wide_change *change)
{
    const struct message_wide_write write = wide_change_write(change);
    if (change->presence > WIDE_IS_ABSENT) {
        return "a condition must require the row to be either present or absent";
    }
    const char *problem = wide_write_problem(&write);
    problem = problem != NULL ? problem : conditions_problem(change->has);
    return problem != NULL ? problem : conditions_problem(change->lacks);
}

/* Each of the conditions is there with its value, or none of them is there. Both are in order. */
static bool conditions_hold(struct shown shown, struct slice conditions, bool are_there)
{
    struct reader reader = reader_of(conditions);
    struct wide_column wanted;
    while (wide_column_next(&reader, &wanted)) {
        while (shown.has_column && wide_column_compare(&shown.column, &wanted) < 0) {
            shown_next(&shown);
        }
        const bool is_there = shown.has_column && wide_column_compare(&shown.column, &wanted) == 0;
        if (is_there != are_there || (is_there && !slice_equal(shown.column.value, wanted.value))) {
            return false;
        }
    }
    return true;
}

bool wide_row_meets(struct slice row, uint64_t unix_ms, const struct message_wide_change *change)
{
    const struct shown first = shown_first(row, unix_ms);
    return change->presence != (first.has_column ? WIDE_IS_ABSENT : WIDE_IS_PRESENT) &&
           conditions_hold(first, change->has, true) &&
           conditions_hold(first, change->lacks, false);
}

/* The columns are in order, and must be asked for in order. */
static bool columns_name(struct reader *columns, struct wide_column wanted)
{
    struct reader ahead = *columns;
    struct wide_column column;
    while (wide_column_next(&ahead, &column)) {
        column.value = wanted.value; /* an element names its whole set */
        const int order = wide_column_compare(&column, &wanted);
        if (order >= 0) {
            return order == 0;
        }
        *columns = ahead;
    }
    return false;
}

void wide_row_show_named(struct slice row, uint64_t unix_ms,
                         const struct message_wide_change *change, struct writer *columns)
{
    struct reader written = reader_of(change->columns);
    struct reader had = reader_of(change->has);
    struct reader lacked = reader_of(change->lacks);
    for (struct shown shown = shown_first(row, unix_ms); shown.has_column; shown_next(&shown)) {
        if (columns_name(&written, shown.column) || columns_name(&had, shown.column) ||
            columns_name(&lacked, shown.column)) {
            wide_column_write(columns, &shown.column);
        }
    }
}

uint64_t wide_row_newest(struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    uint64_t newest = 0;
    bool is_read = row_reader_init(&reader, row);
    while (is_read && row_reader_next(&reader, &cell)) {
        newest = cell.timestamp > newest ? cell.timestamp : newest;
    }
    return newest;
}
