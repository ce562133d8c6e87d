#include "base/limits.h"
#include "node/store/row/cell.h"
#include "node/store/row/key.h"
#include "tests/unit/support/rows.h"

#include "base/memory.h"

static struct arena arena;

static int arena_open(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 64 * MIB);
    return 0;
}

static int arena_close(void **state)
{
    (void)state;
    arena_clear(&arena);
    return 0;
}

static const uint8_t golden_row[] = {
    1,                                                                /* format */
    1, 0, 0, 0, 0x01, 0x92, 0, 0, 0, 7,   5, 'h', 'e', 'l', 'l', 'o', /* content */
    2, 2, 0, 0, 0,    0,    0, 0, 0, 9,                               /* edited, with an expiry */
    0, 0, 0, 0, 0,    0,    4, 0, 1, 'x',                             /* … */
    5, 1, 0, 0, 0,    0,    0, 0, 0, 3,   3, 'x', '.', 'a', 1,   'y'  /* an application's column */
};

static struct slice row_like_the_golden_one(void)
{
    const struct cell cells[] = {
        {.column = COLUMN_MESSAGE_CONTENT,
         .timestamp = 0x0000000192000000u << 8 | 7,
         .value = slice_of_text("hello")},
        {.column = COLUMN_MESSAGE_EDITED,
         .timestamp = 9,
         .expires_at_ms = 0x400,
         .value = slice_of_text("x")},
        {.column = COLUMN_MESSAGE_APPLICATION,
         .subkey = slice_of_text("x.a"),
         .timestamp = 3,
         .value = slice_of_text("y")},
    };
    return row_build(&arena, cells, COUNT_OF(cells));
}

static void rows_have_these_bytes(void **state)
{
    (void)state;
    assert_bytes_equal(row_like_the_golden_one(), slice_of(golden_row, sizeof(golden_row)));
    assert_int_equal(row_check(TABLE_MESSAGE, slice_of(golden_row, sizeof(golden_row))),
                     COLUMBA_OK);
}

#define INBOX_COLUMNS                                                                              \
    " 1M16-16 2M16-16 3M16-16 4S16-160000 5L1-1 6S16-160000 7L1-1 8L8-8 9L1-1 10L1-1 11L1-1"       \
    " 12S16-3200 13S16-160000 14L1-1 15M16-16 16L0-4161\n"

/* Table/bytes of clustering: number, rule, least and most bytes, and sub-key of each column. What
 * is stored, and what other releases send, relies on each. */
static void tables_have_these_columns(void **state)
{
    (void)state;
    static const char golden[] =
        "1/0: 1L1-1 2F0-512 3F8-8 4M8-8 5M8-8 6L4-4 7F8-8 8L0-512 9L1-1 10L1-1 11L1-1 12L0-2048 "
        "13L0-4128 14M1-1 15M8-8 16F24-24\n"
        "2/16: 1F0-512 2L1-1 3L8-8 4L8-8 5M16-16 6M16-16 7L16-256 8L1-1 9L0-512 10M16-16\n"
        "3/16: 1F1-69632 2L0-69632 3D1-512 4L0-385i 5L0-4161n 6M16-2491 7L0-0i 8L0-16 9M4-4b "
        "10L16-16b\n"
        "4/8: 1F0-69632\n"
        "5/16: 1F0-640 2F0-16528 3F16-1024\n"
        "6/16: 1L0-16\n"
        "7/32: 4L0-385 7L0-0\n"
        "8/17: 6M16-2491\n"
        "9/32: 1M8-8\n"
        "16/0: 1F0-512 2L0-16384 3L0-512 4L0-2048 5L1-1\n"
        "17/16: 1L0-16384 2L0-2064\n"
        "18/32: 1F0-16384\n"
        "19/16:" INBOX_COLUMNS "20/16: 1M1-4096 2M17-17 3F0-512 4M8-8 5M8-8 6L1-1\n"
        "24/0: 1H32-4096\n"
        "25/32: 1L1-1 2M1-1024\n"
        "26/0:" INBOX_COLUMNS "27/0: 1M8-8 2L1-395264\n"
        "28/200: 1L0-0 2D0-0 3L1-65537n 4F0-65536n 5M0-65536n 6L1-1e 7M8-8 8L0-0 9L0-0\n"
        "29/16: 1F0-512 2L1-1\n"
        "30/0: 1L3-4609 2F0-0 3L1-1\n"
        "31/0: 1L0-0r 2L0-0r\n";
    char text[2 * sizeof golden], *at = text;
    for (uint8_t table = 0; table < UINT8_MAX; table++) {
        const bool is_known = schema_table_is_known(table);
        at += is_known ? sprintf(at, "%u/%d:", table, table_clustering_bytes(table)) : 0;
        for (uint8_t column = 0; column < UINT8_MAX; column++) {
            const struct column_spec *spec = schema_column(table, column);
            assert_int_equal(schema_rule(table, column), spec == NULL ? RULE_NONE : spec->rule);
            if (spec != NULL) {
                at += sprintf(at, " %u%c%u-%u%.*s", column, " LFMSDH"[spec->rule],
                              spec -> value_min_bytes, spec -> value_max_bytes, spec -> subkey != 0,
                              &" inber"[spec->subkey]);
            }
        }
        at += is_known ? sprintf(at, "\n") : 0;
        assert_int_equal(row_check(table, slice_of(golden_row, 1)) == COLUMBA_OK, is_known);
    }
    assert_string_equal(text, golden);
    assert_true(table_clustering_fits(TABLE_WIDE, 1) && !table_clustering_fits(TABLE_WIDE, 0));
    assert_false(table_clustering_fits(TABLE_WIDE, WIDE_KEY_MAX_BYTES + 1));
}

static void rows_read_as_they_were_written(void **state)
{
    (void)state;
    struct row_reader reader;
    struct cell cell;
    assert_true(row_reader_init(&reader, slice_of(golden_row, sizeof(golden_row))));
    assert_true(row_reader_next(&reader, &cell));
    assert_int_equal(cell.column, COLUMN_MESSAGE_CONTENT);
    assert_bytes_equal(cell.value, slice_of_text("hello"));
    assert_true(row_reader_next(&reader, &cell));
    assert_int_equal(cell.expires_at_ms, 0x400);
    assert_true(row_reader_next(&reader, &cell));
    assert_bytes_equal(cell.subkey, slice_of_text("x.a"));
    assert_false(row_reader_next(&reader, &cell));
    assert_false(row_reader_failed(&reader));
}

static void a_column_is_found_or_not(void **state)
{
    (void)state;
    struct slice row = slice_of(golden_row, sizeof(golden_row));
    struct cell cell = {.column = 77};
    assert_false(row_find(row, COLUMN_MESSAGE_DELETED, &cell));
    assert_int_equal(cell.column, 77);
    assert_true(row_find(row, COLUMN_MESSAGE_EDITED, &cell));
    assert_int_equal(cell.timestamp, 9);
}

static void a_row_cut_short_or_lengthened_is_corrupt(void **state)
{
    (void)state;
    /* Cut between cells it is a row again. */
    const size_t whole_cells[] = {1, 17, 37};
    size_t next_whole = 0;
    for (size_t size = 0; size < sizeof(golden_row); size++) {
        bool is_whole = next_whole < COUNT_OF(whole_cells) && size == whole_cells[next_whole];
        next_whole += is_whole;
        assert_int_equal(row_check(TABLE_MESSAGE, slice_of(golden_row, size)),
                         is_whole ? COLUMBA_OK : ERR_CORRUPT);
    }
    uint8_t longer[sizeof(golden_row) + 1] = {0};
    memcpy(longer, golden_row, sizeof(golden_row));
    assert_int_equal(row_check(TABLE_MESSAGE, slice_of(longer, sizeof(longer))), ERR_CORRUPT);
}

static struct slice row_written_anew(struct slice row)
{
    struct row_reader reader;
    struct cell cells[8];
    size_t count = 0;
    assert_true(row_reader_init(&reader, row));
    while (count < COUNT_OF(cells) && row_reader_next(&reader, &cells[count])) {
        count++;
    }
    return row_build(&arena, cells, count);
}

static void every_changed_byte_is_handled(void **state)
{
    (void)state;
    uint8_t changed[sizeof(golden_row)];
    for (size_t i = 0; i < sizeof(golden_row); i++) {
        for (unsigned value = 0; value < 256; value++) {
            memcpy(changed, golden_row, sizeof(golden_row));
            changed[i] = (uint8_t)value;
            struct slice row = slice_of(changed, sizeof(changed));
            struct slice merged;
            assert_int_equal(row_check(TABLE_MESSAGE, row),
                             row_merge(TABLE_MESSAGE, &row, 1, &arena, &merged));
            const struct slice two[] = {slice_of(golden_row, sizeof(golden_row)), row};
            assert_int_equal(row_check(TABLE_MESSAGE, row),
                             row_merge(TABLE_MESSAGE, two, 2, &arena, &merged));
            /* Replicas compare bytes: the same cells have one form. */
            if (row_check(TABLE_MESSAGE, row) == COLUMBA_OK) {
                assert_bytes_equal(row_written_anew(row), row);
            }
            arena_reset(&arena);
        }
    }
}

struct refused {
    const char *what;
    uint8_t table;
    struct cell cells[2];
    size_t count;
};

static void what_breaks_a_tables_rules_is_corrupt(void **state)
{
    (void)state;
    struct id one = id_of_number(1);
    struct slice id = slice_of(one.bytes, ID_BYTES);
    uint8_t descending[2 * ID_BYTES] = {0};
    descending[0] = 1;
    const struct refused refused[] = {
        {"a table that does not exist", 9, {{.column = 1}}, 1},
        {"a column that does not exist", TABLE_MESSAGE, {{.column = 6}}, 1},
        {"column 0", TABLE_MESSAGE, {{.column = 0}}, 1},
        {"a value too short", TABLE_CONVERSATION, {{.column = COLUMN_CONVERSATION_EPOCH}}, 1},
        {"a value too long",
         TABLE_CONVERSATION,
         {{.column = COLUMN_CONVERSATION_KIND, .value = slice_of_text("12")}},
         1},
        {"a sub-key where none belongs",
         TABLE_MESSAGE,
         {{.column = COLUMN_MESSAGE_CONTENT, .subkey = slice_of_text("a")}},
         1},
        {"no sub-key where one belongs", TABLE_MESSAGE, {{.column = COLUMN_MESSAGE_REACTION}}, 1},
        {"a watermark with a stamp",
         TABLE_INBOX,
         {{.column = COLUMN_INBOX_LAST, .timestamp = 1, .value = id}},
         1},
        {"a deletion that expires",
         TABLE_MESSAGE,
         {{.column = COLUMN_MESSAGE_DELETED, .expires_at_ms = 5}},
         1},
        {"ids that descend",
         TABLE_INBOX,
         {{.column = COLUMN_INBOX_UNREAD, .value = slice_of(descending, sizeof(descending))}},
         1},
        {"an unread id at the marker",
         TABLE_INBOX,
         {{.column = COLUMN_INBOX_MARKER, .value = id},
          {.column = COLUMN_INBOX_UNREAD, .value = id}},
         2},
        {"a floor at the marker",
         TABLE_INBOX,
         {{.column = COLUMN_INBOX_MARKER, .value = id},
          {.column = COLUMN_INBOX_FLOOR, .value = id}},
         2},
    };
    for (size_t i = 0; i < COUNT_OF(refused); i++) {
        struct slice row = row_build(&arena, refused[i].cells, refused[i].count);
        if (row_check(refused[i].table, row) != ERR_CORRUPT) {
            fail_msg("%s is accepted", refused[i].what);
        }
    }
}

static void cells_out_of_order_or_twice_are_corrupt(void **state)
{
    (void)state;
    const uint8_t twice[] = {1, 3, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1,  'a',
                             3, 0, 0, 0, 0, 0, 0, 0, 0, 2, 1, 'a'};
    const uint8_t back[] = {1, 3, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1,  'a',
                            1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 1, 'a'};
    assert_int_equal(row_check(TABLE_MESSAGE, slice_of(twice, sizeof(twice))), ERR_CORRUPT);
    assert_int_equal(row_check(TABLE_MESSAGE, slice_of(back, sizeof(back))), ERR_CORRUPT);
    assert_int_equal(row_check(TABLE_MESSAGE, slice_of(twice, 13)), COLUMBA_OK);
}

static void a_row_that_does_not_fit_its_buffer_is_empty(void **state)
{
    (void)state;
    uint8_t buffer[16];
    struct cell cell = {.column = COLUMN_MESSAGE_CONTENT, .value = slice_of_text("hello")};
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof(buffer));
    row_writer_cell(&row, &cell);
    assert_int_equal(row_writer_done(&row).size, 0);
}

static void the_largest_message_is_a_row_and_a_larger_one_is_not(void **state)
{
    (void)state;
    uint8_t *body = arena_allocate_zero(&arena, ROW_CONTENT_MAX_BYTES + 1);
    struct slice row = message_row(&arena, 1, slice_of(body, ROW_CONTENT_MAX_BYTES));
    assert_int_equal(row_check(TABLE_MESSAGE, row), COLUMBA_OK);
    row = message_row(&arena, 1, slice_of(body, ROW_CONTENT_MAX_BYTES + 1));
    assert_int_equal(row_check(TABLE_MESSAGE, row), ERR_CORRUPT);
}

static void packed_rows_travel_unchanged(void **state)
{
    (void)state;
    struct id id = id_of_number(1);
    const struct packed_row rows[] = {
        {TABLE_MESSAGE, slice_of(id.bytes, ID_BYTES), slice_of(golden_row, sizeof(golden_row))},
        {TABLE_CONVERSATION, slice_of(NULL, 0), slice_of(golden_row, 1)},
    };
    uint8_t buffer[256];
    struct writer writer = writer_of(buffer, sizeof(buffer));
    size_t size = 0;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        packed_row_write(&writer, &rows[i]);
        size += packed_row_size(&rows[i]);
    }
    struct slice packed = writer_done(&writer);
    assert_int_equal(packed.size, size);
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_true(packed_reader_next(&reader, &row));
        assert_int_equal(row.table, rows[i].table);
        assert_true(slice_equal(row.clustering, rows[i].clustering));
        assert_bytes_equal(row.row, rows[i].row);
    }
    assert_false(packed_reader_next(&reader, &row));
    assert_false(packed_reader_failed(&reader));

    for (size_t cut = 1; cut < packed.size; cut++) {
        packed_reader_init(&reader, slice_of(packed.data, cut));
        while (packed_reader_next(&reader, &row)) {
        }
        assert_true(packed_reader_failed(&reader) == (cut != packed_row_size(&rows[0])));
    }
}

static void a_cell_is_taken_at_each_limit_of_its_column_and_not_beyond(void **state)
{
    (void)state;
    static const uint8_t name[SUBKEY_ELEMENT_MAX_BYTES + 1] = {1}, twice[2 * ID_BYTES];
    static const uint8_t set_64[66] = {64}, set_65[66] = {65}, odd[32] = {[16] = 1};
    static const uint8_t rising[96] = {[31] = 1, [63] = 3, [95] = 2}; /* of one newest message */
    const struct slice one = slice_of(name, 1), id = slice_of(name, ID_BYTES);
    const struct {
        uint8_t table;
        struct cell cell;
        bool is_valid;
    } cases[] = {
        {TABLE_WIDE, {COLUMN_WIDE_FIRST, .subkey = {name, SUBKEY_NAME_MAX_BYTES}}, true},
        {TABLE_WIDE, {COLUMN_WIDE_FIRST, .subkey = {name, SUBKEY_NAME_MAX_BYTES + 1}}, false},
        {TABLE_WIDE, {.column = COLUMN_WIDE_FIRST}, false},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, {name, sizeof name - 1}, .value = one}, true},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, {name, sizeof name}, .value = one}, false},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, {name, 2}, .value = one}, true},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, {twice, 2}, .value = one}, false},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, .value = one}, false},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, {set_64, 65}, .value = one}, true},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, {set_64, 64}, .value = one}, false},
        {TABLE_WIDE, {COLUMN_WIDE_ELEMENT, {set_65, 66}, .value = one}, false},
        {TABLE_WIDE, {COLUMN_WIDE_GONE, .expires_at_ms = 1}, false},
        {TABLE_MESSAGE, {COLUMN_MESSAGE_HIDDEN, .subkey = {name, ID_BYTES - 1}}, false},
        {TABLE_MESSAGE, {COLUMN_MESSAGE_HIDDEN, .subkey = {name, ID_BYTES + 1}}, false},
        {TABLE_MESSAGE, {COLUMN_MESSAGE_KEPT, {name, 7}, .value = {name, 4}}, false},
        {TABLE_MESSAGE, {COLUMN_MESSAGE_KEPT, {name, 9}, .value = {name, 4}}, false},
        {TABLE_INBOX, {COLUMN_INBOX_LAST, .expires_at_ms = 1, .value = id}, false},
        {TABLE_INBOX, {COLUMN_INBOX_UNREAD, .expires_at_ms = 1, .value = id}, false},
        {TABLE_INBOX, {COLUMN_INBOX_UNREAD, .timestamp = 1, .value = id}, false},
        {TABLE_INBOX, {COLUMN_INBOX_UNREAD, .value = {odd, ID_BYTES + 1}}, false},
        {TABLE_NEWEST, {COLUMN_NEWEST_PLACES, .value = {name, 2 * ID_BYTES}}, true},
        {TABLE_NEWEST, {COLUMN_NEWEST_PLACES, .value = {name, 3 * ID_BYTES}}, false},
        {TABLE_NEWEST, {COLUMN_NEWEST_PLACES, .timestamp = 1, .value = {name, 32}}, false},
        {TABLE_NEWEST, {COLUMN_NEWEST_PLACES, .value = {rising, 4 * ID_BYTES}}, false},
        {TABLE_NEWEST, {COLUMN_NEWEST_PLACES, .value = {rising + 32, 4 * ID_BYTES}}, true},
        {TABLE_WIDE, {COLUMN_WIDE_DELETED, .timestamp = 1}, true},
        {TABLE_WIDE, {COLUMN_WIDE_DELETED, .timestamp = 0}, false},
        {TABLE_WIDE, {COLUMN_WIDE_DELETED, .timestamp = 1, .expires_at_ms = 1}, false},
        {TABLE_INBOX, {COLUMN_INBOX_UNREAD, .value = {twice, sizeof twice}}, false},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_int_equal(row_check(cases[i].table, row_build(&arena, &cases[i].cell, 1)),
                         cases[i].is_valid ? COLUMBA_OK : ERR_CORRUPT);
    }
    for (unsigned column = COLUMN_INBOX_DRAFT + 1; column <= UINT8_MAX; column++) {
        assert_null(schema_column(TABLE_CONVERSATION, (uint8_t)column));
    }
}

static void what_a_wide_rows_deletion_covers_does_not_stand_beside_it(void **state)
{
    (void)state;
    const struct slice name = slice_of_text("n");
    for (uint64_t stamp = 5; stamp <= 6; stamp++) {
        const struct cell cells[] = {{COLUMN_WIDE_DELETED, .timestamp = 5},
                                     {COLUMN_WIDE_LAST, name, stamp, .value = name}};
        const struct slice apart[] = {row_build(&arena, cells, 1), row_build(&arena, cells + 1, 1)};
        const struct slice both = row_build(&arena, cells, 2);
        struct slice merged;
        assert_int_equal(row_check(TABLE_WIDE, both), stamp > 5 ? COLUMBA_OK : ERR_CORRUPT);
        assert_int_equal(row_merge(TABLE_WIDE, apart, 2, &arena, &merged), COLUMBA_OK);
        assert_bytes_equal(merged, stamp > 5 ? both : apart[0]);
    }
}

static void without_a_deletion_a_wide_row_keeps_cells_of_the_lowest_stamp(void **state)
{
    (void)state;
    const struct slice a = slice_of_text("a"), b = slice_of_text("b");
    const struct cell cells[] = {{COLUMN_WIDE_LAST, a, .value = a},
                                 {COLUMN_WIDE_LAST, b, .value = b}};
    const struct slice apart[] = {row_build(&arena, cells, 1), row_build(&arena, cells + 1, 1)};
    struct slice merged;
    assert_int_equal(row_merge(TABLE_WIDE, apart, 2, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, row_build(&arena, cells, 2));
}

static void a_reader_fails_on_what_no_writer_writes(void **state)
{
    (void)state;
    static const struct {
        uint8_t bytes[13];
        size_t size;
    } rows[] = {
        {{ROW_FORMAT + 1, 1}, 12},
        {{ROW_FORMAT, 1}, 11},           /* a head alone */
        {{ROW_FORMAT, 1, 1}, 13},        /* an empty sub-key */
        {{ROW_FORMAT, 1, [11] = 1}, 12}, /* a value that lacks its last byte */
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct row_reader reader;
        struct cell cell;
        row_reader_init(&reader, slice_of(rows[i].bytes, rows[i].size));
        assert_false(row_reader_next(&reader, &cell));
        assert_true(row_reader_failed(&reader));
        assert_false(row_find(slice_of(rows[i].bytes, rows[i].size), 1, &cell));
    }
    static const uint8_t without_clustering[] = {TABLE_MESSAGE, 0, 1, ROW_FORMAT,
                                                 TABLE_USER,    0, 1, ROW_FORMAT};
    struct packed_reader packed;
    struct packed_row row;
    packed_reader_init(&packed, slice_of(without_clustering, sizeof without_clustering));
    assert_false(packed_reader_next(&packed, &row));
    assert_false(packed_reader_next(&packed, &row)); /* nor the good one behind it */
    assert_true(packed_reader_failed(&packed));
}

/* Of so many bytes, in columns that an application has named. */
static struct slice wide_row_of(size_t size)
{
    static const uint8_t value[60000];
    static const char names[] = "abcdefghijklmnopqrstuvwxyz";
    struct cell cells[sizeof names];
    size_t count = 0;
    for (size_t left = size - 1; left > 0; left -= cell_size(&cells[count++])) {
        cells[count] = (struct cell){COLUMN_WIDE_FIRST, slice_of(names + count, 1),
                                     .value = slice_of(value, sizeof value)};
        while (cell_size(&cells[count]) > left) {
            cells[count].value.size--;
        }
    }
    return row_build(&arena, cells, count);
}

static void a_row_may_be_and_grow_as_large_as_its_limit_and_no_larger(void **state)
{
    (void)state;
    const struct slice none = {0}, small = wide_row_of(101);
    assert_int_equal(row_check(TABLE_WIDE, wide_row_of(ROW_MAX_BYTES)), COLUMBA_OK);
    assert_int_equal(row_check(TABLE_WIDE, wide_row_of(ROW_MAX_BYTES + 1)), ERR_CORRUPT);
    assert_int_equal(row_growth_judge(TABLE_WIDE, none, small, 100, &arena), COLUMBA_OK);
    assert_int_equal(row_growth_judge(TABLE_WIDE, none, small, 99, &arena), ERR_TOO_LARGE);
    assert_int_equal(row_growth_judge(TABLE_WIDE, slice_of_text("no row"), small, 100, &arena),
                     ERR_CORRUPT);
    const struct cell deletion = {COLUMN_WIDE_DELETED, .timestamp = 1}; /* it takes no room */
    assert_int_equal(
        row_growth_judge(TABLE_WIDE, small, row_build(&arena, &deletion, 1), 99, &arena),
        COLUMBA_OK);
}

static void what_all_replicas_and_a_coordinator_may_add_to_a_wide_row_fits_it(void **state)
{
    (void)state;
    for (unsigned replicas = 1; replicas <= REPLICAS_MAX; replicas++) {
        const size_t most = row_growth_max(TABLE_WIDE, replicas);
        assert_true((replicas + 1) * most + KIB <= ROW_MAX_BYTES && most <= WIDE_ROW_MAX_BYTES);
        assert_true((replicas + 1) * (most + 1) + KIB > ROW_MAX_BYTES ||
                    most == WIDE_ROW_MAX_BYTES);
        assert_int_equal(row_growth_max(TABLE_MESSAGE, replicas), ROW_GROWTH_MAX_BYTES);
    }
}

static void a_channel_keeps_fewer_ids_in_each_set_than_an_inbox(void **state)
{
    (void)state;
    static const uint8_t sets[] = {COLUMN_INBOX_UNREAD, COLUMN_INBOX_DELETED, COLUMN_INBOX_LIVES};
    static struct id ids[RECENT_IDS_MAX + 1];
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        ids[i] = id_of_number(1 + i);
    }
    for (size_t i = 0; i < COUNT_OF(sets); i++) {
        const struct cell all = {sets[i], .value = slice_of(ids, sizeof ids)};
        const struct cell lowest = {sets[i], .value = slice_of(ids, ID_BYTES)};
        const struct cell kept[] = {{COLUMN_INBOX_FLOOR, .value = lowest.value},
                                    {sets[i], .value = slice_of(ids + 1, sizeof ids - ID_BYTES)}};
        const struct slice apart[] = {row_build(&arena, &lowest, 1),
                                      row_build(&arena, kept + 1, 1)};
        struct slice merged;
        assert_int_equal(row_check(TABLE_RECENT, row_build(&arena, &all, 1)), ERR_CORRUPT);
        assert_int_equal(row_merge(TABLE_RECENT, apart, 2, &arena, &merged), COLUMBA_OK);
        assert_bytes_equal(merged, row_build(&arena, kept, 2));
        assert_int_equal(row_merge(TABLE_INBOX, apart, 2, &arena, &merged), COLUMBA_OK);
        assert_bytes_equal(merged, row_build(&arena, &all, 1));
    }
}

static void a_floor_that_one_set_of_an_inbox_raises_holds_for_the_others(void **state)
{
    (void)state;
    const struct id ids[] = {id_of_number(1), id_of_number(5), id_of_number(6), id_of_number(7)};
    const struct cell cells[] = {{COLUMN_INBOX_UNREAD, .value = slice_of(ids, ID_BYTES)},
                                 {COLUMN_INBOX_DELETED, .value = slice_of(ids + 1, 2 * ID_BYTES)},
                                 {COLUMN_INBOX_DELETED, .value = slice_of(ids + 3, ID_BYTES)}};
    const struct cell expected[] = {
        {COLUMN_INBOX_FLOOR, .value = slice_of(ids + 1, ID_BYTES)},
        {COLUMN_INBOX_DELETED, .value = slice_of(ids + 2, 2 * ID_BYTES)}};
    const struct slice versions[] = {row_build(&arena, cells, 2), row_build(&arena, cells + 2, 1)};
    struct row_limits limits = row_limits_of(TABLE_INBOX);
    struct slice merged;
    limits.unread_max = 2;
    assert_int_equal(row_merge_limited(TABLE_INBOX, versions, 2, &limits, &arena, &merged),
                     COLUMBA_OK);
    assert_bytes_equal(merged, row_build(&arena, expected, 2));
}

static void an_inbox_keeps_the_highest_mentions(void **state)
{
    (void)state;
    struct id ids[MENTION_IDS_MAX + 1];
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        ids[i] = id_of_number(1 + i);
    }
    const struct cell lowest = {COLUMN_INBOX_MENTIONED, .value = slice_of(ids, ID_BYTES)};
    const struct cell others = {COLUMN_INBOX_MENTIONED,
                                .value = slice_of(ids + 1, MENTION_IDS_MAX * ID_BYTES)};
    const struct slice versions[] = {row_build(&arena, &lowest, 1), row_build(&arena, &others, 1)};
    struct slice merged;
    assert_int_equal(row_merge(TABLE_INBOX, versions, 2, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, versions[1]);
}

static void cells_and_packed_rows_take_what_is_said_around_each_step_of_a_length(void **state)
{
    (void)state;
    static const size_t sizes[] = {0, 1, 127, 128, 200, 16383, 16384};
    static uint8_t filler[16384], buffer[17000];
    for (size_t i = 0; i < 2 * 5 * COUNT_OF(sizes); i++) {
        const struct cell cell = {200, slice_of(filler, sizes[i / 2 % 5]), UINT64_MAX,
                                  (uint64_t)(i % 2) << 40, slice_of(filler, sizes[i / 10])};
        const struct packed_row packed = {TABLE_WIDE, cell.subkey, cell.value};
        const size_t rooms[] = {12, cell_size(&cell), cell_size(&cell) + 1};
        struct row_writer row;
        struct cell read;
        for (size_t at = 0; at < COUNT_OF(rooms); at++) {
            row_writer_init(&row, buffer, rooms[at]);
            row_writer_cell(&row, &cell);
            assert_int_equal(row_writer_done(&row).size, rooms[at] == rooms[2] ? rooms[2] : 0);
        }
        assert_true(row.cells == 1 && row.last_column == 200 &&
                    slice_equal(row.last_subkey, cell.subkey));
        assert_true(row_find(row_writer_done(&row), 200, &read));
        assert_true(read.timestamp == cell.timestamp && read.expires_at_ms == cell.expires_at_ms);
        assert_true(slice_equal(read.subkey, cell.subkey) && slice_equal(read.value, cell.value));
        struct writer writer = writer_of(buffer, sizeof buffer);
        packed_row_write(&writer, &packed);
        assert_int_equal(writer_done(&writer).size, packed_row_size(&packed));
    }
}

static void every_two_neighbours_in_a_row_or_a_set_are_in_order(void **state)
{
    (void)state;
    for (uint8_t at = 0; at < 4; at++) { /* it is like the one before */
        uint8_t row[1 + 4 * 13] = {ROW_FORMAT};
        struct id ids[4];
        for (uint8_t i = 0; i < 4; i++) {
            const uint8_t number = (uint8_t)(2 + i - (i == at));
            ids[i] = id_of_number(number);
            memcpy(row + 1 + 13 * i, (uint8_t[13]){COLUMN_WIDE_FIRST, 1, [10] = 1, number}, 13);
        }
        const struct cell set = {COLUMN_INBOX_LIVES, .value = slice_of(ids, sizeof ids)};
        assert_int_equal(row_check(TABLE_WIDE, slice_of(row, sizeof row)) == COLUMBA_OK, at == 0);
        assert_int_equal(row_check(TABLE_INBOX, row_build(&arena, &set, 1)) == COLUMBA_OK, at == 0);
    }
}

static void the_deletion_of_a_wide_row_covers_values_and_elements_alone(void **state)
{
    (void)state;
    const struct slice name = slice_of_text("\1n"), one = slice_of_text("1");
    const struct cell cells[] = {{COLUMN_WIDE_LAST, name, 4, .value = one},
                                 {COLUMN_WIDE_FIRST, name, .timestamp = 4},
                                 {COLUMN_WIDE_GREATEST, .subkey = name},
                                 {COLUMN_WIDE_ELEMENT, name, 4, .value = one}};
    const struct cell left[] = {
        {COLUMN_WIDE_DELETED, .timestamp = UINT64_C(1) << 40}, cells[1], cells[2], cells[3]};
    const struct slice apart[] = {row_build(&arena, cells, 4), row_build(&arena, left, 1)};
    struct slice merged;
    assert_int_equal(row_merge(TABLE_WIDE, apart, 2, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, row_build(&arena, left, 3));
    assert_int_equal(row_check(TABLE_WIDE, row_build(&arena, left, 4)), ERR_CORRUPT);
    assert_false(cell_is_deleted(TABLE_USER, &(struct cell){.column = COLUMN_USER_PROFILE}, 5));
}

static void the_fullest_inbox_is_a_row_and_merges(void **state)
{
    (void)state;
    static struct id ids[UNREAD_IDS_MAX];
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        ids[i] = id_of_number(1 + i);
    }
    const struct slice all = slice_of(ids, sizeof ids);
    const struct cell cells[] = {
        {COLUMN_INBOX_UNREAD, .value = all},
        {COLUMN_INBOX_DELETED, .value = all},
        {COLUMN_INBOX_MENTIONED, .value = slice_of(ids, MENTION_IDS_MAX * ID_BYTES)},
        {COLUMN_INBOX_LIVES, .value = all},
        {COLUMN_INBOX_DRAFT, .value = slice_of(ids, 4161)}};
    const struct slice versions[] = {row_build(&arena, cells, 4), row_build(&arena, cells, 5),
                                     row_build(&arena, cells + 1, 3)};
    struct slice merged;
    assert_int_equal(row_check(TABLE_INBOX, versions[1]), COLUMBA_OK);
    assert_int_equal(row_merge(TABLE_INBOX, versions, 3, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, versions[1]);
}

static void no_version_is_lost_or_unchecked_in_groups_of_groups(void **state)
{
    (void)state;
    enum { COUNT = MERGE_FAN_IN * MERGE_FAN_IN + 1 };
    static struct id ids[COUNT];
    static struct cell cells[COUNT];
    struct slice versions[COUNT], merged;
    for (size_t i = 0; i < COUNT; i++) {
        ids[i] = id_of_number(i);
        cells[i] = (struct cell){COLUMN_WIDE_FIRST, .subkey = slice_of(&ids[i], ID_BYTES)};
        versions[i] = row_build(&arena, &cells[i], 1);
    }
    assert_int_equal(row_merge(TABLE_WIDE, versions, COUNT, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, row_build(&arena, cells, COUNT));
    versions[1] = row_build(&arena, &(struct cell){.column = COLUMN_WIDE_GONE}, 1);
    for (size_t at = 0; at <= 2; at += 2) { /* not even beside a deletion */
        versions[at].size--;
        assert_int_equal(row_merge(TABLE_WIDE, versions, 3, &arena, &merged), ERR_CORRUPT);
        assert_int_equal(row_merge(TABLE_WIDE, versions + at, 1, &arena, &merged), ERR_CORRUPT);
        assert_true(merged.size > COUNT);
        versions[at].size++;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_have_these_bytes),
        cmocka_unit_test(tables_have_these_columns),
        cmocka_unit_test(rows_read_as_they_were_written),
        cmocka_unit_test(a_column_is_found_or_not),
        cmocka_unit_test(a_row_cut_short_or_lengthened_is_corrupt),
        cmocka_unit_test(every_changed_byte_is_handled),
        cmocka_unit_test(what_breaks_a_tables_rules_is_corrupt),
        cmocka_unit_test(cells_out_of_order_or_twice_are_corrupt),
        cmocka_unit_test(a_row_that_does_not_fit_its_buffer_is_empty),
        cmocka_unit_test(the_largest_message_is_a_row_and_a_larger_one_is_not),
        cmocka_unit_test(packed_rows_travel_unchanged),
        cmocka_unit_test(a_cell_is_taken_at_each_limit_of_its_column_and_not_beyond),
        cmocka_unit_test(what_a_wide_rows_deletion_covers_does_not_stand_beside_it),
        cmocka_unit_test(without_a_deletion_a_wide_row_keeps_cells_of_the_lowest_stamp),
        cmocka_unit_test(a_reader_fails_on_what_no_writer_writes),
        cmocka_unit_test(a_row_may_be_and_grow_as_large_as_its_limit_and_no_larger),
        cmocka_unit_test(what_all_replicas_and_a_coordinator_may_add_to_a_wide_row_fits_it),
        cmocka_unit_test(a_channel_keeps_fewer_ids_in_each_set_than_an_inbox),
        cmocka_unit_test(a_floor_that_one_set_of_an_inbox_raises_holds_for_the_others),
        cmocka_unit_test(an_inbox_keeps_the_highest_mentions),
        cmocka_unit_test(cells_and_packed_rows_take_what_is_said_around_each_step_of_a_length),
        cmocka_unit_test(every_two_neighbours_in_a_row_or_a_set_are_in_order),
        cmocka_unit_test(the_deletion_of_a_wide_row_covers_values_and_elements_alone),
        cmocka_unit_test(the_fullest_inbox_is_a_row_and_merges),
        cmocka_unit_test(no_version_is_lost_or_unchecked_in_groups_of_groups),
    };
    return cmocka_run_group_tests(tests, arena_open, arena_close);
}
