#include "tests/unit/support/rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/memory.h"
#include "node/store/row/newest.h"

#define ROWS_MAX 500u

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

/* --- inboxes --------------------------------------------------------------------------------- */

struct listed {
    uint64_t conversation;
    uint64_t last; /* 0: none */
    bool is_channel;
    size_t unread;      /* ids, to make a row long */
    uint8_t membership; /* enum inbox_membership; 0: nothing says so */
};

static struct slice id_bytes(uint64_t number)
{
    struct slice kept;
    struct id id = id_of_number(number);
    assert_int_equal(arena_copy(&arena, slice_of(id.bytes, ID_BYTES), &kept), 0);
    return kept;
}

static void inbox_row_write(struct writer *writer, const struct listed *listed)
{
    static const uint8_t flag = INBOX_FLAG_CHANNEL;
    struct cell cells[4];
    size_t count = 0;
    if (listed->last != 0) {
        cells[count++] =
            (struct cell){.column = COLUMN_INBOX_LAST, .value = id_bytes(listed->last)};
    }
    if (listed->unread > 0) {
        uint8_t *ids = arena_allocate_zero(&arena, listed->unread * ID_BYTES);
        cells[count++] = (struct cell){.column = COLUMN_INBOX_UNREAD,
                                       .value = slice_of(ids, listed->unread * ID_BYTES)};
    }
    if (listed->is_channel) {
        cells[count++] = (struct cell){
            .column = COLUMN_INBOX_FLAGS, .timestamp = 1, .value = slice_of(&flag, 1)};
    }
    if (listed->membership != 0) {
        cells[count++] = (struct cell){.column = COLUMN_INBOX_MEMBERSHIP,
                                       .timestamp = 1,
                                       .value = slice_of(&listed->membership, 1)};
    }
    packed_row_write(writer, &(struct packed_row){.table = TABLE_INBOX,
                                                  .clustering = id_bytes(listed->conversation),
                                                  .row = row_build(&arena, cells, count)});
}

static struct slice packed_of(const struct listed *rows, uint32_t count)
{
    size_t room = 1;
    for (uint32_t i = 0; i < count; i++) {
        room += 128 + rows[i].unread * ID_BYTES;
    }
    struct writer writer = writer_of(arena_allocate(&arena, room), room);
    for (uint32_t i = 0; i < count; i++) {
        inbox_row_write(&writer, &rows[i]);
    }
    return writer_done(&writer);
}

static bool is_listed(const struct listed *row)
{
    return row->last != 0 || row->is_channel || row->membership == INBOX_IS_IN ||
           row->membership == INBOX_WAS_IN;
}

static int by_activity(const void *a, const void *b)
{
    const struct listed *left = a, *right = b;
    if (left->last != right->last) {
        return left->last > right->last ? -1 : 1;
    }
    return left->conversation > right->conversation ? -1 : 1;
}

/* Random rows; returns how many of them are listed. */
static uint32_t inbox_make(struct random *random, struct listed *rows, uint32_t count)
{
    uint32_t listed = 0;
    for (uint32_t i = 0; i < count; i++) {
        rows[i] = (struct listed){.conversation = i + 1,
                                  .last = random_below(random, 40),
                                  .is_channel = random_below(random, 10) == 0,
                                  .unread = random_below(random, 8),
                                  .membership = (uint8_t)random_below(random, 4)};
        listed += is_listed(&rows[i]);
    }
    return listed;
}

/* The page's rows must be these, in this order. */
static void assert_rows(const struct activity_page *page, const struct listed *rows)
{
    struct packed_reader reader;
    struct packed_row row;
    struct activity_place place;
    uint32_t count = 0;
    packed_reader_init(&reader, page->packed);
    while (packed_reader_next(&reader, &row)) {
        struct id last = id_of_number(rows[count].last);
        struct id conversation = id_of_number(rows[count].conversation);
        struct activity_place expected = activity_place_of(&last, &conversation);
        assert_true(activity_place_of_row(&row, page->list, &place));
        assert_memory_equal(&place, &expected, sizeof(place));
        count++;
    }
    assert_false(packed_reader_failed(&reader));
    assert_int_equal(count, page->row_count);
}

/* In scans of some rows each, as a replica sees them. */
static struct activity_page page_of(const struct listed *rows, uint32_t count, uint32_t scan_rows,
                                    const struct activity_place *after, uint32_t limit_rows)
{
    struct activity_page page;
    activity_page_init(&page, &arena, ACTIVITY_ALL, after, limit_rows, PAGE_MAX_BYTES);
    for (uint32_t i = 0; i < count; i += scan_rows) {
        uint32_t size = count - i < scan_rows ? count - i : scan_rows;
        assert_int_equal(activity_page_add(&page, packed_of(&rows[i], size)), COLUMBA_OK);
    }
    return page;
}

/* --- tests ----------------------------------------------------------------------------------- */

/* However it is scanned, and whatever the pages' size: all of it, newest first, each row once. */
static void pages_follow_each_other_newest_first(void **state)
{
    (void)state;
    struct random random = {.state = 7};
    static struct listed rows[ROWS_MAX], sorted[ROWS_MAX];
    for (int round = 0; round < 60; round++) {
        uint32_t count = 1 + random_below(&random, round == 0 ? ROWS_MAX : 60), kept = 0;
        uint32_t listed = inbox_make(&random, rows, count);
        for (uint32_t i = 0; i < count; i++) {
            sorted[kept] = rows[i];
            kept += is_listed(&rows[i]);
        }
        qsort(sorted, listed, sizeof(sorted[0]), by_activity);
        struct activity_place after;
        uint32_t limit = 1 + random_below(&random, 20);
        uint32_t scan = 1 + random_below(&random, 50);
        for (uint32_t at = 0; at < listed; at += limit) {
            struct activity_page page = page_of(rows, count, scan, at == 0 ? NULL : &after, limit);
            assert_rows(&page, &sorted[at]);
            assert_int_equal(page.row_count, listed - at < limit ? listed - at : limit);
            assert_int_equal(page.more, listed - at > limit);
            after = page.last;
            arena_clear(&arena);
        }
    }
}

static void rows_without_a_message_are_listed_if_the_user_is_in(void **state)
{
    (void)state;
    const struct listed rows[] = {{1, 0, false, 0, 0}, {2, 0, false, 0, INBOX_IS_IN},
                                  {3, 5, false, 0, 0}, {4, 0, true, 0, 0},
                                  {5, 5, true, 0, 0},  {6, 0, false, 0, INBOX_HAS_LEFT}};
    const struct listed expected[] = {
        {5, 5, true, 0, 0}, {3, 5, false, 0, 0}, {4, 0, true, 0, 0}, {2, 0, false, 0, 0}};
    struct activity_page page = page_of(rows, 6, 6, NULL, 10);
    assert_int_equal(page.row_count, 4);
    assert_rows(&page, expected);
    assert_false(page.more);
    /* Behind a channel that has no message. */
    struct id none = id_of_number(0), four = id_of_number(4);
    struct activity_place after = activity_place_of(&none, &four);
    page = page_of(rows, 6, 2, &after, 10);
    assert_int_equal(page.row_count, 1);
    assert_rows(&page, &expected[3]);
}

/* The limit in bytes ends a page early, but never before its first row. */
static void long_rows_make_short_pages(void **state)
{
    (void)state;
    const struct listed rows[] = {{1, 9, false, 1, 0}, {2, 8, false, 5000, 0}, {3, 7, false, 1, 0}};
    for (uint32_t scan = 1; scan <= 3; scan++) {
        struct activity_page page;
        activity_page_init(&page, &arena, ACTIVITY_ALL, NULL, 10, 1000);
        for (uint32_t i = 0; i < 3; i += scan) {
            uint32_t size = 3 - i < scan ? 3 - i : scan;
            assert_int_equal(activity_page_add(&page, packed_of(&rows[i], size)), COLUMBA_OK);
        }
        assert_int_equal(page.row_count, 1);
        assert_true(page.more);
        struct activity_place after = page.last;
        activity_page_init(&page, &arena, ACTIVITY_ALL, &after, 10, 1000);
        assert_int_equal(activity_page_add(&page, packed_of(rows, 3)), COLUMBA_OK);
        assert_int_equal(page.row_count, 1);
        assert_rows(&page, &rows[1]);
        assert_true(page.more);
    }
    const struct slice all = packed_of(rows, 3);
    for (uint32_t lacking = 0; lacking <= 1; lacking++) {
        struct activity_page page;
        activity_page_init(&page, &arena, ACTIVITY_ALL, NULL, 10, (uint32_t)all.size - lacking);
        assert_int_equal(activity_page_add(&page, all), COLUMBA_OK);
        assert_int_equal(page.row_count, 3 - lacking);
    }
}

static void what_is_behind_the_horizon_is_left_out(void **state)
{
    (void)state;
    const struct listed rows[] = {{1, 9, false, 1, 0}, {2, 8, false, 1, 0}, {3, 7, false, 1, 0}};
    for (uint64_t last = 6; last <= 10; last++) {
        struct id message = id_of_number(last), conversation = id_of_number(9);
        struct activity_place horizon = activity_place_of(&message, &conversation);
        struct activity_page page = page_of(rows, 3, 3, NULL, 10);
        activity_page_cut(&page, &horizon);
        /* Conversation 9 comes before the others of one newest message. */
        assert_int_equal(page.row_count, last >= 9 ? 0 : 9 - last);
        assert_rows(&page, rows);
        assert_true(page.more);
    }
    struct id message = id_of_number(8), conversation = id_of_number(2);
    struct activity_place second = activity_place_of(&message, &conversation);
    struct activity_page page = page_of(rows, 3, 3, NULL, 10);
    activity_page_cut(&page, &second);
    assert_int_equal(page.row_count, 2); /* what is at the horizon itself is known */
}

static void damage_and_want_of_memory_are_told(void **state)
{
    (void)state;
    const struct listed rows[] = {{1, 9, false, 1, 0}};
    struct slice packed = packed_of(rows, 1);
    struct activity_page page;
    struct arena small;
    activity_page_init(&page, &arena, ACTIVITY_ALL, NULL, 10, 1000);
    assert_int_equal(activity_page_add(&page, slice_of(packed.data, packed.size - 1)), ERR_CORRUPT);
    arena_init(&small, memory_system(), 64);
    activity_page_init(&page, &small, ACTIVITY_ALL, NULL, 10, 1000);
    assert_int_equal(activity_page_add(&page, packed), ERR_NO_MEMORY);
    arena_clear(&small);
}

/* --- the newest conversations, without the others ----------------------------------------------
 */

static int place_order(const void *a, const void *b)
{
    return activity_is_behind(a, b) ? 1 : activity_is_behind(b, a) ? -1 : 0;
}

/* Of each conversation the highest place ever noted, and of these the highest. */
static void the_newest_are_those_that_come_first(void **state)
{
    (void)state;
    const uint32_t conversations = 10;
    const uint32_t max = 4;
    struct random random = {.state = 11};
    for (unsigned round = 0; round < 300; round++) {
        struct newest newest = {.count = 0};
        struct activity_place all[10];
        uint64_t last[10] = {0};
        uint32_t count = 0;
        for (unsigned i = 0; i < 20; i++) {
            uint32_t conversation = random_below(&random, conversations);
            uint64_t message = 1 + random_below(&random, 30);
            struct id ids[2] = {id_of_number(message), id_of_number(conversation)};
            struct activity_place place = activity_place_of(&ids[0], &ids[1]);
            newest_add_limited(&newest, &place, max);
            last[conversation] = message > last[conversation] ? message : last[conversation];
        }
        for (uint32_t i = 0; i < conversations; i++) {
            struct id ids[2] = {id_of_number(last[i]), id_of_number(i)};
            all[count] = activity_place_of(&ids[0], &ids[1]);
            count += last[i] > 0 ? 1 : 0;
        }
        qsort(all, count, sizeof(all[0]), place_order);
        assert_int_equal(newest.count, count < max ? count : max);
        assert_memory_equal(newest.places, all, newest.count * sizeof(all[0]));
    }
}

/* --- lists -------------------------------------------------------------------------------------
 */

static bool belongs_to(enum activity_list list, const struct cell *cells, size_t count)
{
    struct activity_place place;
    struct packed_row row = {
        .table = TABLE_INBOX, .clustering = id_bytes(7), .row = row_build(&arena, cells, count)};
    return activity_place_of_row(&row, list, &place);
}

static void a_list_has_what_belongs_to_it(void **state)
{
    (void)state;
    const struct slice yes = slice_of((const uint8_t *)"\1", 1);
    struct cell cells[] = {{.column = COLUMN_INBOX_LAST, .value = id_bytes(9)},
                           {.column = COLUMN_INBOX_MARKER, .value = id_bytes(8)},
                           {.column = COLUMN_INBOX_PINNED, .value = yes}};
    assert_true(belongs_to(ACTIVITY_UNREAD, cells, 2));
    assert_true(belongs_to(ACTIVITY_MAIN, cells, 2));
    assert_false(belongs_to(ACTIVITY_PINNED, cells, 2));
    assert_false(belongs_to(ACTIVITY_MAIN, cells, 3));
    assert_true(belongs_to(ACTIVITY_PINNED, cells, 3));
    cells[1].value = id_bytes(9);
    assert_false(belongs_to(ACTIVITY_UNREAD, cells, 2));
    cells[2].column = COLUMN_INBOX_MARKED_UNREAD;
    assert_true(belongs_to(ACTIVITY_UNREAD, cells, 3));
    cells[2].column = COLUMN_INBOX_ARCHIVED;
    assert_true(belongs_to(ACTIVITY_ARCHIVED, cells, 3));
    assert_false(belongs_to(ACTIVITY_PINNED, cells, 3));
}

static void what_is_archived_is_in_no_list_that_it_was_taken_from(void **state)
{
    (void)state;
    static const uint8_t choices[] = {COLUMN_INBOX_FLAGS, COLUMN_INBOX_PINNED,
                                      COLUMN_INBOX_REQUEST};
    for (size_t i = 0; i < COUNT_OF(choices); i++) {
        const struct cell archived = {COLUMN_INBOX_ARCHIVED, .value = slice_of("\1", 1)};
        const struct cell choice = {choices[i], .value = archived.value};
        const struct cell cells[] = {{COLUMN_INBOX_LAST, .value = id_bytes(9)},
                                     i == 0 ? choice : archived,
                                     i == 0 ? archived : choice};
        for (enum activity_list list = ACTIVITY_ALL; list < ACTIVITY_LISTS; list++) {
            assert_int_equal(belongs_to(list, cells, 3),
                             list == ACTIVITY_ALL || list == ACTIVITY_ARCHIVED ||
                                 (list == ACTIVITY_UNREAD && choices[i] != COLUMN_INBOX_REQUEST));
        }
    }
}

static void a_request_is_among_the_requests_alone_until_it_is_accepted_or_left(void **state)
{
    (void)state;
    static const uint8_t no = 0, yes = 1, is_in = INBOX_IS_IN, has_left = INBOX_HAS_LEFT;
    static const struct {
        const uint8_t *membership, *request;
        bool in_requests, in_main;
    } cases[] = {
        {&is_in, &yes, true, false}, {&is_in, &no, false, true}, {&has_left, &yes, false, false}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct cell cells[] = {{COLUMN_INBOX_LAST, .value = id_bytes(9)},
                                     {COLUMN_INBOX_MEMBERSHIP, .value = {cases[i].membership, 1}},
                                     {COLUMN_INBOX_REQUEST, .value = {cases[i].request, 1}}};
        const struct packed_row row = {TABLE_INBOX, id_bytes(1), row_build(&arena, cells, 3)};
        struct activity_place place;
        assert_int_equal(activity_place_of_row(&row, ACTIVITY_REQUESTS, &place),
                         cases[i].in_requests);
        assert_int_equal(activity_place_of_row(&row, ACTIVITY_MAIN, &place), cases[i].in_main);
    }
    const struct cell pinned[] = {{COLUMN_INBOX_LAST, .value = id_bytes(9)},
                                  {COLUMN_INBOX_PINNED, .value = {&yes, 1}},
                                  {COLUMN_INBOX_REQUEST, .value = {&yes, 1}}};
    for (enum activity_list list = ACTIVITY_ALL; list < ACTIVITY_LISTS; list++) {
        assert_int_equal(belongs_to(list, pinned, 3),
                         list == ACTIVITY_ALL || list == ACTIVITY_REQUESTS);
    }
}

static void a_page_that_was_cut_ends_with_the_last_row_that_it_kept(void **state)
{
    (void)state;
    const struct listed rows[] = {{1, 9, false, 1, 0}, {2, 8, false, 1, 0}};
    const struct activity_place first = page_of(rows, 1, 1, NULL, 10).last;
    struct activity_page page = page_of(rows, 2, 2, NULL, 10);
    activity_page_cut(&page, &first);
    assert_memory_equal(&page.last, &first, sizeof first);
}

static void a_short_inbox_takes_little_memory_and_a_long_one_no_more_with_each_scan(void **state)
{
    (void)state;
    struct arena own;
    struct activity_page page;
    size_t after_three_bytes = 0;
    arena_init(&own, memory_system(), 64 * MIB);
    activity_page_init(&page, &own, ACTIVITY_ALL, NULL, 100, 64 * KIB);
    for (uint64_t i = 1; i <= 20; i++) {
        const struct listed row = {i, i, false, 1, 0};
        assert_int_equal(activity_page_add(&page, packed_of(&row, 1)), COLUMBA_OK);
        after_three_bytes = i == 3 ? own.used_bytes : after_three_bytes;
        assert_true(i > 1 || own.used_bytes < KIB);
    }
    assert_int_equal(own.used_bytes, after_three_bytes);
    arena_clear(&own);
}

/* Pairs of a message and a conversation, as they are given. */
static struct slice newest_row_of(const uint64_t (*pairs)[2], uint32_t count)
{
    struct activity_place places[NEWEST_PLACES_MAX];
    for (uint32_t i = 0; i < count; i++) {
        const struct id last = id_of_number(pairs[i][0]), conversation = id_of_number(pairs[i][1]);
        places[i] = activity_place_of(&last, &conversation);
    }
    const struct cell cell = {COLUMN_NEWEST_PLACES,
                              .value = slice_of(places, count * sizeof places[0])};
    return row_build(&arena, &cell, 1);
}

static void rows_of_the_newest_merge_to_the_highest_place_of_each_conversation(void **state)
{
    (void)state;
    static const uint64_t one[][2] = {{9, 1}, {5, 2}}, other[][2] = {{7, 2}, {6, 3}, {4, 1}},
                          both[][2] = {{9, 1}, {7, 2}, {6, 3}}, twice[][2] = {{9, 1}, {5, 1}};
    struct slice versions[] = {newest_row_of(one, 2), newest_row_of(other, 3)}, merged;
    assert_int_equal(row_merge(TABLE_NEWEST, versions, 2, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, newest_row_of(both, 3));
    assert_int_equal(row_check(TABLE_NEWEST, newest_row_of(twice, 2)), ERR_CORRUPT);
    static const uint64_t tied[][2] = {{9, 2}, {9, 1}};
    for (size_t first = 0; first < 2; first++) {
        const struct slice apart[] = {newest_row_of(tied + first, 1),
                                      newest_row_of(tied + 1 - first, 1)};
        assert_int_equal(row_merge(TABLE_NEWEST, apart, 2, &arena, &merged), COLUMBA_OK);
        assert_bytes_equal(merged, newest_row_of(tied, 2));
    }
    assert_int_equal(row_check(TABLE_NEWEST, slice_of(merged.data, merged.size - 1)), ERR_CORRUPT);

    uint64_t many[NEWEST_PLACES_MAX + 1][2];
    for (uint32_t i = 0; i <= NEWEST_PLACES_MAX; i++) {
        many[i][0] = many[i][1] = 1000 - i;
    }
    const uint64_t(*pairs)[2] = (const uint64_t(*)[2])many;
    versions[0] = newest_row_of(pairs + 1, NEWEST_PLACES_MAX);
    versions[1] = newest_row_of(pairs, 1);
    assert_int_equal(row_merge(TABLE_NEWEST, versions, 2, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, newest_row_of(pairs, NEWEST_PLACES_MAX));
}

static void the_newest_take_note_of_inbox_rows_alone(void **state)
{
    (void)state;
    const struct cell last = {COLUMN_INBOX_LAST, .value = id_bytes(9)};
    struct packed_row row = {TABLE_PIN, id_bytes(1), row_build(&arena, &last, 1)};
    struct newest newest = {.count = 0};
    newest_note(&newest, &row);
    assert_int_equal(newest.count, 0);
    row.table = TABLE_INBOX;
    newest_note(&newest, &row);
    assert_int_equal(newest.count, 1);
}

static void a_choice_that_is_taken_back_or_of_no_size_is_none(void **state)
{
    (void)state;
    static const uint8_t choices[] = {COLUMN_INBOX_FLAGS, COLUMN_INBOX_ARCHIVED,
                                      COLUMN_INBOX_PINNED, COLUMN_INBOX_MARKED_UNREAD,
                                      COLUMN_INBOX_REQUEST};
    const struct slice values[] = {slice_of("\0", 1), slice_of("\x80", 1), slice_of("\1\1", 2)};
    for (size_t i = 0; i < 3 * COUNT_OF(choices); i++) {
        const struct cell cells[] = {{COLUMN_INBOX_LAST, .value = id_bytes(9)},
                                     {COLUMN_INBOX_MARKER, .value = id_bytes(10)},
                                     {choices[i / 3], .value = values[i % 3]}};
        for (enum activity_list list = ACTIVITY_ALL; list < ACTIVITY_LISTS; list++) {
            assert_int_equal(belongs_to(list, cells, 3),
                             list == ACTIVITY_ALL || list == ACTIVITY_MAIN);
            assert_false(belongs_to(list, cells + 1, 2));
        }
    }
    assert_false(
        belongs_to(ACTIVITY_ALL, &(struct cell){COLUMN_INBOX_MEMBERSHIP, .value = values[2]}, 1));
}

static void scans_may_be_larger_than_any_page_in_rows_and_in_bytes(void **state)
{
    (void)state;
    static struct listed rows[PAGE_MAX_ROWS + 400];
    struct activity_page page;
    for (uint32_t i = 0; i < COUNT_OF(rows); i++) {
        rows[i] = (struct listed){.conversation = i, .last = COUNT_OF(rows) - i};
    }
    activity_page_init(&page, &arena, ACTIVITY_MAIN, NULL, 300, PAGE_MAX_BYTES);
    assert_int_equal(activity_page_add(&page, packed_of(rows, 1)), COLUMBA_OK);
    assert_int_equal(activity_page_add(&page, packed_of(rows + 1, COUNT_OF(rows) - 1)), COLUMBA_OK);
    assert_true(page.row_count == 300 && page.more);
    assert_rows(&page, rows);
    rows[0].unread = rows[1].unread = rows[2].unread = INBOX_ROW_MAX_BYTES / ID_BYTES - 4;
    activity_page_init(&page, &arena, ACTIVITY_MAIN, NULL, 300, 1);
    assert_int_equal(activity_page_add(&page, packed_of(rows + 1, 2)), COLUMBA_OK);
    assert_true(page.in_use.size < INBOX_ROW_MAX_BYTES + KIB);
    assert_int_equal(activity_page_add(&page, packed_of(rows, 1)), COLUMBA_OK);
    assert_int_equal(page.row_count, 1);
    assert_rows(&page, rows);
    activity_page_init(&page, &arena, ACTIVITY_PINNED, NULL, 300, KIB);
    assert_int_equal(activity_page_add(&page, packed_of(rows + 3, 2)), COLUMBA_OK);
    assert_true(page.row_count == 0 && !page.more);
}

/* They are looked up by their first bytes. */
static void conversations_are_told_apart_whatever_their_ids_and_their_messages_begin_with(
    void **state)
{
    (void)state;
    struct newest apart[3] = {{0}}, all = {0};
    struct random random = {.state = 5};
    struct slice versions[3], merged;
    for (uint32_t i = 0; i < 600; i++) {
        const uint8_t number = (uint8_t)random_below(&random, 200);
        const struct id last = {{[2] = (uint8_t)(i >> 8), (uint8_t)i}},
                        conversation = {{[2] = 0xff, (uint8_t)(0xff - number % 3), [15] = number}};
        const struct activity_place place = activity_place_of(&last, &conversation);
        newest_add(&apart[i % 3], &place);
        newest_add(&all, &place);
    }
    for (size_t i = 0; i < 3; i++) {
        versions[i] =
            newest_write(&apart[i], arena_allocate(&arena, newest_row_bytes(apart[i].count)));
    }
    assert_int_equal(row_merge(TABLE_NEWEST, versions, 3, &arena, &merged), COLUMBA_OK);
    assert_bytes_equal(newest_places(merged), slice_of(all.places, sizeof all.places));
    assert_int_equal(row_check(TABLE_NEWEST, merged), COLUMBA_OK);
    static const uint64_t rising[][2] = {{9, 1}, {7, 2}, {8, 3}};
    assert_int_equal(row_check(TABLE_NEWEST, newest_row_of(rising, 3)), ERR_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_follow_each_other_newest_first),
        cmocka_unit_test(rows_without_a_message_are_listed_if_the_user_is_in),
        cmocka_unit_test(long_rows_make_short_pages),
        cmocka_unit_test(what_is_behind_the_horizon_is_left_out),
        cmocka_unit_test(damage_and_want_of_memory_are_told),
        cmocka_unit_test(the_newest_are_those_that_come_first),
        cmocka_unit_test(a_list_has_what_belongs_to_it),
        cmocka_unit_test(what_is_archived_is_in_no_list_that_it_was_taken_from),
        cmocka_unit_test(a_request_is_among_the_requests_alone_until_it_is_accepted_or_left),
        cmocka_unit_test(a_page_that_was_cut_ends_with_the_last_row_that_it_kept),
        cmocka_unit_test(a_short_inbox_takes_little_memory_and_a_long_one_no_more_with_each_scan),
        cmocka_unit_test(rows_of_the_newest_merge_to_the_highest_place_of_each_conversation),
        cmocka_unit_test(the_newest_take_note_of_inbox_rows_alone),
        cmocka_unit_test(a_choice_that_is_taken_back_or_of_no_size_is_none),
        cmocka_unit_test(scans_may_be_larger_than_any_page_in_rows_and_in_bytes),
        cmocka_unit_test(
            conversations_are_told_apart_whatever_their_ids_and_their_messages_begin_with),
    };
    return cmocka_run_group_tests(tests, arena_open, arena_close);
}
