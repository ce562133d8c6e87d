/* Part of test_scan: what peers and damaged stores give, and what is done without memory. */
#include "tests/unit/support/rows.h"
#include "tests/unit/support/scarce_memory.h"

#include "node/store/scan/chunk.h"
#include "node/store/files/data_identity.h"
#include "node/store/row/message_end.h"
#include "node/store/row/newest.h"
#include "node/store/scan/salvage.h"
#include "node/store/scan/scan.h"
#include "node/store/scan/summary.h"
#include "node/store/scan/check.h"

static struct arena arena;
static struct scarce_memory scarce;
static struct engine *engine;

static struct slice key_of(uint64_t token)
{
    struct key_bytes *key = arena_allocate(&arena, sizeof *key);
    *key = row_key_encode(
        &(struct row_key){.token = token, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
    return key_slice(key);
}

/* Messages of the tokens 1 to 4, which are kept for 4 to 1 seconds. */
static int make(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 256 * MIB);
    scarce = scarce_memory(1000);
    engine = engine_locked_open(engine_memory_open(&scarce.memory));
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t token = 1; token <= 4; token++) {
        struct kept room;
        const struct slice text = slice_of_text("text");
        const struct cell cells[] = {{COLUMN_MESSAGE_CONTENT, .value = text},
                                     kept_cell(text, 5 - token, &room)};
        engine->table->batch_merge(batch, key_of(token), row_build(&arena, cells, 2));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    engine->table->close(engine);
    arena_clear(&arena);
    return (int)scarce.out;
}

/* From the token 2 on, with bytes of its own. */
static struct scan_result run(struct read_query query)
{
    query.begin = key_of(2);
    query.end = key_of(9);
    query.limit_bytes = MIB;
    const size_t size = query.begin.size + query.end.size + query.keys.size;
    uint8_t *place = arena_allocate(&arena, size);
    assert_int_equal(read_query_bytes(&query), size);
    read_query_move(&query, place);
    assert_true(query.begin.data == place && query.end.data == place + query.begin.size);
    assert_true(query.keys.size == 0 || query.keys.data + query.keys.size == place + size);
    return scan_run(engine, &query, TIER_ALL, arena_allocate(&arena, scan_buffer_bytes(&query)));
}

static void a_scan_of_any_kind_begins_where_it_is_asked_to_and_ends_with_its_rows(void **state)
{
    (void)state;
    static struct summary summary;
    struct chunk chunk;
    struct scan_result result = run((struct read_query){.is_chunk = true, .limit_rows = 1});
    assert_true(chunk_read(result.packed, key_of(2), key_of(9), &chunk));
    assert_true(result.looked == 1 && chunk.count == 1);
    assert_bytes_equal(chunk.stop, key_of(3));
    result = run((struct read_query){.finds_garbage = true, .finds_all = true, .limit_rows = 9});
    assert_int_equal(result.row_count, 3);

    struct writer bounds = writer_of(arena_allocate(&arena, KIB), KIB);
    writer_sized(&bounds, key_of(3));
    writer_sized(&bounds, key_of(7));
    for (uint32_t limit = 1; limit <= 3; limit++) {
        struct summary_question question = {key_of(2), key_of(9), true, 2, false};
        result = run((struct read_query){.summary_key = 7,
                                         .has_bounds = true,
                                         .keys = writer_done(&bounds),
                                         .limit_rows = limit});
        assert_true(summary_read(result.packed, &question, &summary));
        assert_true(summary.count == (limit < 3 ? 1 : 3) && summary.parts[0].rows == 1);
        assert_true(limit == 3 || slice_equal(key_slice(&summary.stop), key_of(2 + limit)));
        question.bounds = 0; /* it has more parts than were asked for */
        assert_false(summary_read(result.packed, &question, &summary));
    }
    result = run((struct read_query){.summary_key = 7, .limit_rows = 9});
    for (unsigned i = 0; i < 3; i++) { /* its range; one that begins later; one that ends sooner */
        const struct summary_question question = {.begin = key_of(2 + (i == 1)),
                                                  .end = key_of(5 - (i == 2))};
        assert_int_equal(summary_read(result.packed, &question, &summary), i == 0);
    }
    assert_true(scan_buffer_bytes(&(struct read_query){.limit_bytes = 1}) >
                ROW_MAX_BYTES + KEY_MAX_BYTES);
    assert_true(scan_buffer_bytes(&(struct read_query){.limit_bytes = 2 * ROW_MAX_BYTES}) >
                2 * ROW_MAX_BYTES);
}

static void a_summary_that_a_limit_has_ended_has_got_somewhere(void **state)
{
    (void)state;
    static struct summary summary;
    uint8_t bytes[6 + 2 * 22] = {[4] = 1, 'd', 1, 'b', [11] = 1, [28] = 1, 'c', [33] = 1};
    struct summary_question question = {.begin = slice_of_text("a"), .end = slice_of_text("z")};
    for (; bytes[5] >= 'c'; bytes[5]--) {
        assert_int_equal(summary_read(slice_of(bytes, sizeof bytes), &question, &summary),
                         bytes[5] == 'd');
        assert_int_equal(summary_read(slice_of(bytes, 6), &question, &summary),
                         question.is_of_some_tables);
        question.is_of_some_tables = true;
    }
}

/* Digits are the tokens of rows; behind one, "." takes its row away and "-" a byte of its key. */
static void a_chunk_has_whole_rows_of_its_range_in_their_order(void **state)
{
    (void)state;
    static const char *const chunks[] = {"",   "24",  "23.", "1",    "25",
                                         "22", "243", "2.",  "23.4", "3-"};
    for (size_t i = 0; i < COUNT_OF(chunks); i++) {
        struct writer writer = writer_of(arena_allocate(&arena, KIB), KIB);
        struct chunk chunk;
        for (const char *at = chunks[i]; *at != '\0'; at += 1 + strspn(at + 1, ".-")) {
            const struct slice key = key_of((uint64_t)(*at - '0'));
            writer_sized(&writer, slice_of(key.data, key.size - (at[1] == '-')));
            writer_sized(&writer, slice_of("\1", at[1] != '.'));
        }
        assert_int_equal(chunk_read(writer_done(&writer), key_of(2), key_of(5), &chunk), i < 3);
        assert_true(i >= 3 || chunk.rows.size == chunk.count * (key_of(0).size + 3));
    }
}

static void a_compaction_forgets_all_that_is_over_or_says_that_it_could_not(void **state)
{
    (void)state;
    const struct id id = clustering_to_id(TABLE_MESSAGE, key_of(1).data + KEY_PREFIX_BYTES);
    engine->table->forget(engine, message_id_unix_ms(&id) + 2000);
    for (unsigned has_memory = 0; has_memory < 2; has_memory++) {
        scarce.left = 9 * has_memory;
        assert_int_equal(engine->table->compact(engine, NULL),
                         has_memory ? COLUMBA_OK : ERR_NO_MEMORY);
        for (uint64_t token = 1; token <= 4; token++) {
            struct slice row;
            assert_int_equal(
                engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_of(token), &arena, &row),
                COLUMBA_OK);
            assert_int_equal(message_is_left(row), has_memory && token >= 3);
        }
    }
}

static void a_salvage_without_memory_says_so(void **state)
{
    (void)state;
    enum columba_error error = ERR_NO_MEMORY;
    for (unsigned blocks = 1; error == ERR_NO_MEMORY; blocks++) {
        struct scarce_memory little = scarce_memory(blocks);
        struct engine *fresh = engine_memory_open(&little.memory);
        struct engine_stats stats;
        error = salvage_run(&(struct salvage){.damaged = engine, .fresh = fresh},
                            &(struct salvaged){0});
        fresh->table->stats(fresh, &stats);
        assert_int_equal(stats.keys_estimate, error == COLUMBA_OK ? 4 : 0);
        fresh->table->close(fresh);
        assert_int_equal(little.out, 0);
    }
    assert_int_equal(error, COLUMBA_OK);
}

static void what_is_no_row_of_an_inbox_has_no_place_in_it(void **state)
{
    (void)state;
    const struct slice id = slice_of_text("sixteen letters."), cut = slice_of(id.data, 15);
    const struct slice row = row_build(&arena, &(struct cell){COLUMN_INBOX_LAST, .value = id}, 1);
    const struct packed_row rows[] = {
        {.table = TABLE_INBOX, .clustering = id, .row = row},
        {.table = TABLE_MEMBER, .clustering = id, .row = row},
        {.table = TABLE_INBOX, .clustering = cut, .row = row},
        {.table = TABLE_INBOX, .clustering = id, .row = id},
        {.table = TABLE_INBOX,
         .clustering = id,
         .row = row_build(&arena, &(struct cell){COLUMN_INBOX_LAST, .value = cut}, 1)}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct newest newest = {0};
        newest_note(&newest, &rows[i]);
        assert_int_equal(newest.count, i == 0);
        assert_int_equal(activity_place_of_row(&rows[i], ACTIVITY_ALL, newest.places), i == 0);
    }
    assert_int_equal(newest_places(id).size + row_growth_bytes(id), 0);
    const struct key_bytes wide =
        row_key_encode(&(struct row_key){.table = TABLE_WIDE, .clustering_size = 1});
    assert_false(row_is_garbage(key_slice(&wide), id, &(struct garbage_times){5, 5}));

    struct writer packed = writer_of(arena_allocate(&arena, KIB), KIB);
    packed_row_write(&packed, &rows[0]);
    enum columba_error error = ERR_NO_MEMORY;
    for (size_t cap = 0; error == ERR_NO_MEMORY; cap += 8) {
        struct activity_page page;
        struct arena small;
        arena_init(&small, memory_system(), cap);
        activity_page_init(&page, &small, ACTIVITY_ALL, NULL, 9, KIB);
        error = activity_page_add(&page, writer_done(&packed));
        assert_int_equal(page.row_count, error != ERR_NO_MEMORY);
        arena_clear(&small);
    }
}

static void another_directory_is_taken_if_it_is_meant_newer_and_the_old_one_gone(void **state)
{
    (void)state;
    static const struct {
        uint64_t made_ms;
        bool accepts_loss, is_connected;
        enum identity_verdict verdict;
    } cases[] = {{5, false, true, IDENTITY_KNOWN},
                 {6, false, false, IDENTITY_WIPED},
                 {4, true, false, IDENTITY_WIPED},
                 {6, true, true, IDENTITY_TAKEN},
                 {9 + CLOCK_AHEAD_MAX_MS, true, false, IDENTITY_REPLACED},
                 {10 + CLOCK_AHEAD_MAX_MS, true, false, IDENTITY_AHEAD}};
    const struct id none = {{0}}, known = message_id_make(5, 0, &none);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct data_identity told = {message_id_make(cases[i].made_ms, 0, &none),
                                           cases[i].accepts_loss};
        const struct identity_witness witness = {9, cases[i].is_connected};
        assert_int_equal(data_identity_judge(&known, &told, &witness), cases[i].verdict);
        assert_int_equal(data_identity_judge(NULL, &told, &witness),
                         cases[i].verdict == IDENTITY_AHEAD ? IDENTITY_AHEAD : IDENTITY_FIRST);
        assert_int_equal(data_identity_judge(NULL, &(struct data_identity){none, true}, &witness),
                         IDENTITY_WIPED);
    }
    const struct data_identity ahead = {message_id_make(2 * CLOCK_AHEAD_MAX_MS, 0, &none), false};
    assert_int_equal(data_identity_judge(&ahead.id, &ahead, &(struct identity_witness){0}),
                     IDENTITY_KNOWN);
    assert_int_equal(log_incarnation_of(&(struct data_identity){id_of_number(6), false}), 7);
}

static void a_scan_shows_and_sums_up_what_lasts_at_its_time_from_either_end(void **state)
{
    (void)state;
    const struct id id = clustering_to_id(TABLE_MESSAGE, key_of(1).data + KEY_PREFIX_BYTES);
    const uint64_t sent_ms = message_id_unix_ms(&id);
    assert_bytes_equal(
        run((struct read_query){.summary_key = 7, .limit_rows = 9, .unix_ms = sent_ms}).packed,
        run((struct read_query){.summary_key = 7, .limit_rows = 9}).packed);
    const struct scan_result result = run((struct read_query){.passes = PASSES_OVER,
                                                              .run_min = 9,
                                                              .backwards = true,
                                                              .limit_rows = 1,
                                                              .unix_ms = sent_ms + 1000});
    assert_true(result.row_count == 1 && result.looked == 2 && result.more);
}

static void damage_is_told_with_the_beginnings_of_both_keys_however_much_was_said(void **state)
{
    (void)state;
    char text[DAMAGE_TEXT_MAX_BYTES], said[600] = "";
    damage_say("rot", slice_of_text("\x01\x23\x45\x67\x89\xab\xcd\xef"), slice_of(NULL, 0), false,
               text);
    assert_string_equal(text, "rot (keys 0123456789abcdef to )");
    memset(said, '3', sizeof said - 1);
    damage_say(said, slice_of(said, 33), slice_of(said, 31), false, text);
    assert_true(strchr(text, '(') == text + 301 && strstr(text, " to ") == text + 307 + 64);
    assert_string_equal(text + 307 + 64 + 4 + 62, ")");
    damage_say(said, slice_of(said, 1), slice_of(said, 1), true, text);
    assert_int_equal(strlen(text), 300);
}

static void a_chunk_has_so_many_rows_and_the_place_where_it_stops(void **state)
{
    (void)state;
    for (uint32_t count = CHUNK_ROWS_MAX; count <= CHUNK_ROWS_MAX + 1; count++) {
        struct writer writer = writer_of(arena_allocate(&arena, 32 * KIB), 32 * KIB);
        struct chunk chunk = {.count = 7};
        for (uint32_t i = 0; i <= count; i++) {
            writer_sized(&writer, key_of(i));
            writer_sized(&writer, slice_of("\1", i < count));
        }
        const struct slice whole = writer_done(&writer);
        assert_false(
            chunk_read(slice_of(whole.data, whole.size - 1), key_of(0), key_of(999), &chunk));
        assert_false(chunk_read(whole, key_of(0), key_of(count), &chunk));
        assert_int_equal(chunk_read(whole, key_of(0), key_of(999), &chunk),
                         count == CHUNK_ROWS_MAX);
        assert_int_equal(chunk.count, count == CHUNK_ROWS_MAX ? count : 7);
    }
}

static void rows_add(uint64_t token, uint8_t table, uint8_t count)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint8_t i = 0; i < count; i++) {
        struct row_key key = {
            .token = token, .table = table, .clustering_size = ID_BYTES, .clustering = {i}};
        memset(&key.partition, (uint8_t)(token >> 56), ID_BYTES);
        const struct key_bytes bytes = row_key_encode(&key);
        engine->table->batch_merge(batch, key_slice(&bytes), message_row_passed());
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void a_summary_jumps_over_long_tables_that_it_is_not_asked_for_and_over_no_other(
    void **state)
{
    (void)state;
    static struct summary summary;
    static const uint8_t counts[] = {10, 15, 40, 16, 17};
    for (uint64_t token = 4; token <= 8; token++) {
        rows_add(token, TABLE_MESSAGE, counts[token - 4]);
    }
    rows_add(6, TABLE_MEMBER, 2);
    rows_add(6, TABLE_INBOX, 20);
    rows_add(7, TABLE_INBOX, 3);
    const struct scan_result result =
        run((struct read_query){.summary_key = 7,
                                .limit_rows = 999,
                                .tables = table_bit(TABLE_INBOX) | table_bit(TABLE_MEMBER)});
    assert_true(result.row_count == 25 && !result.more);
    assert_int_equal(result.looked, 25 + 2 + 10 + 15 + 3 * 16);
    assert_true(summary_read(
        result.packed, &(struct summary_question){.begin = key_of(2), .end = key_of(9)}, &summary));
    struct slice text; /* three have one; what is passed over was read all the same */
    assert_int_equal(engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_of(2), &arena, &text),
                     COLUMBA_OK);
    assert_int_equal(summary.bytes, result.looked * (key_of(0).size + 1) + 3 * (text.size - 1));
}

static void place_note(void *context, const struct check_place *place)
{
    char *text = context;
    sprintf(text + strlen(text), "%u:%u ", place->permille, (unsigned)place->result.rows);
}

static void a_check_and_a_salvage_reach_the_least_token_and_the_greatest(void **state)
{
    (void)state;
    char places[100] = "";
    struct check_result result;
    struct salvaged salvaged;
    struct engine *fresh = engine_memory_open(memory_system());
    rows_add(0, TABLE_MEMBER, 1);
    rows_add(UINT64_MAX / 500 + 1, TABLE_MEMBER, 2);
    rows_add(UINT64_MAX, TABLE_MEMBER, 3);
    assert_int_equal(salvage_run(&(struct salvage){.damaged = engine, .fresh = fresh}, &salvaged),
                     COLUMBA_OK);
    struct check_watch watch = {.context = places, .reached = place_note};
    for (; watch.from.permille <= 1;
         watch.from = (struct check_place){watch.from.permille + 1, {.rows = 5}}) {
        assert_int_equal(check_store(fresh, &watch, &result), COLUMBA_OK);
        assert_true(result.rows == 10 && salvaged.rows == 10);
    }
    assert_string_equal(places, "1:5 499:7 500:10 499:7 500:10 ");
    fresh->table->close(fresh);
}

static void a_message_of_a_year_ends_in_the_same_millisecond_in_its_row_and_in_an_inbox(
    void **state)
{
    (void)state;
    const uint32_t year_s = 365 * 86400;
    const uint64_t sent_ms = UINT64_C(1) << 41, end_ms = sent_ms + UINT64_C(1000) * year_s;
    const struct slice text = slice_of_text("text");
    struct kept room;
    const struct cell cells[] = {{COLUMN_MESSAGE_CONTENT, .value = text},
                                 kept_cell(text, year_s, &room)};
    struct id
        ids[4]; /* they differ as late as they can: the third has no end, the fourth is deleted */
    for (uint8_t i = 0; i < 4; i++) {
        ids[i] = message_id_make(sent_ms, 0, &(struct id){{0}});
        ids[i].bytes[11] = i < 3 ? i : 2;
        ids[i].bytes[15] = i;
    }
    const struct id lives[] = {inbox_life_of(&ids[0], year_s + 1), inbox_life_of(&ids[1], year_s)};
    assert_true(kept_decode(text, &cells[1]) == year_s &&
                kept_decode(slice_of_text("texu"), &cells[1]) == 0);
    for (uint64_t now_ms = end_ms - 1; now_ms <= end_ms; now_ms++) {
        struct inbox_sets sets = {.unread = slice_of(ids, sizeof ids),
                                  .deleted = slice_of(&ids[3], ID_BYTES),
                                  .lives = slice_of(lives, sizeof lives),
                                  .now_ms = now_ms};
        assert_int_equal(message_end_of(ids, row_build(&arena, cells, 2), now_ms),
                         now_ms < end_ms ? MESSAGE_LASTS : MESSAGE_IS_OVER);
        assert_int_equal(inbox_unread_count(slice_of(ids, sizeof ids), &sets),
                         now_ms < end_ms ? 3 : 2);
        sets.deleted = slice_of(ids, 2 * ID_BYTES); /* and what is both is left out once */
        assert_int_equal(inbox_unread_count(slice_of(ids + 1, 3 * ID_BYTES), &sets), 2);
    }
}

static struct slice strange_key, strange_row;

/* A store that has one row 20 times, whatever is asked. */
static enum columba_error strange_scan(struct engine *of, const struct engine_scan *scan)
{
    (void)of;
    assert_true(slice_compare(scan->begin, scan->end) < 0);
    for (unsigned i = 0; i < 20 && scan->visit(scan->context, strange_key, strange_row); i++) {
    }
    return COLUMBA_OK;
}

static void what_no_node_has_written_is_damage_to_a_read_and_passed_by_upkeep(void **state)
{
    (void)state;
    static uint8_t huge[ROW_MAX_BYTES + 2 * MIB], last_table[KEY_PREFIX_BYTES] = {[24] = 255};
    const struct slice keys[] = {slice_of("k", 1), slice_of(last_table, sizeof last_table),
                                 key_of(9)};
    const struct engine_table *own = engine->table, strange = {.scan = strange_scan};
    engine->table = &strange;
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        strange_key = keys[i];
        strange_row = slice_of(huge, i < 2 ? 1 : sizeof huge);
        assert_int_equal(run((struct read_query){.limit_rows = 99}).error, ERR_CORRUPT);
        assert_int_equal(run((struct read_query){.limit_rows = 99, .passes = PASSES_DEAD}).error,
                         ERR_CORRUPT);
        strange_row.size = 1;
        struct scan_result result =
            run((struct read_query){.limit_rows = 99, .finds_garbage = true, .garbage = {9, 9}});
        assert_true(result.error == COLUMBA_OK && result.looked == 20 && result.row_count == 0);
        result = run((struct read_query){
            .limit_rows = 99, .summary_key = 7, .tables = table_bit(TABLE_INBOX)});
        assert_true(result.looked == (i < 2 ? 20 : 16) && result.row_count == 0 && !result.more);
    }
    engine->table = own;
}

static void keys_that_are_asked_for_bring_no_longer_ones_and_end_with_the_limit(void **state)
{
    (void)state;
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (size_t size = 1; size <= 3; size++) {
        engine->table->batch_put(
            batch, slice_of("a\0b", size),
            slice_of("0123456789012345678901234567890123456789", size == 3 ? 40 : 1));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    struct read_query query = {.space = SPACE_LOCAL,
                               .keys = slice_of("\3zzz\1a\3a\0b\2a\0", 13),
                               .limit_rows = 9,
                               .limit_bytes = 40};
    const struct scan_result result =
        scan_run(engine, &query, TIER_ALL, arena_allocate(&arena, scan_buffer_bytes(&query)));
    assert_bytes_equal(result.packed, slice_of_text("\1a\0010"));
    assert_true(result.more && result.looked == 1);
    assert_int_equal(run(query).row_count, 3);
}

static void the_most_garbage_and_parts_fit_their_buffers_with_the_longest_keys(void **state)
{
    (void)state;
    static struct summary summary;
    static uint8_t bounds[SUMMARY_BOUNDS_MAX_BYTES];
    struct row_key key = {
        .token = 2, .partition = {{1}}, .table = TABLE_WIDE, .clustering_size = WIDE_KEY_MAX_BYTES};
    struct engine_batch *batch = engine->table->batch_create(engine);
    scarce.left = UINT16_MAX;
    engine->table->batch_drop(batch, key_of(2));
    for (uint32_t i = 0; i <= SCAN_GARBAGE_MAX + SUMMARY_PARTS_MAX; i++) {
        bytes_put_u32_be(key.clustering + WIDE_KEY_MAX_BYTES - 4, i);
        const struct key_bytes bytes = row_key_encode(&key);
        engine->table->batch_merge(batch, key_slice(&bytes), message_row_passed());
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    const uint32_t page_rows = SCAN_GARBAGE_MAX + SUMMARY_PARTS_MAX;
    struct scan_result result =
        run((struct read_query){.finds_garbage = true, .finds_all = true, .limit_rows = page_rows});
    assert_true(result.more && result.row_count == page_rows);
    result = run((struct read_query){.summary_key = 7, .limit_rows = SUMMARY_PARTS_MAX});
    assert_true(summary_read(
        result.packed, &(struct summary_question){.begin = key_of(2), .end = key_of(9)}, &summary));
    assert_int_equal(summary_bounds(&summary, bounds).size,
                     (SUMMARY_PARTS_MAX - 1) * (2 + KEY_PREFIX_BYTES + WIDE_KEY_MAX_BYTES));
    const struct summary_part part = {.rows = 0},
                              others[] = {{.rows = 256}, {.sum.high = 1}, {.sum.low = 1}};
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        assert_false(summary_parts_equal(&part, &others[i]));
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make, destroy)

int test_scan_edges(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_scan_of_any_kind_begins_where_it_is_asked_to_and_ends_with_its_rows),
        TEST(a_summary_that_a_limit_has_ended_has_got_somewhere),
        TEST(a_chunk_has_whole_rows_of_its_range_in_their_order),
        TEST(a_compaction_forgets_all_that_is_over_or_says_that_it_could_not),
        TEST(a_salvage_without_memory_says_so),
        TEST(what_is_no_row_of_an_inbox_has_no_place_in_it),
        TEST(another_directory_is_taken_if_it_is_meant_newer_and_the_old_one_gone),
        TEST(a_scan_shows_and_sums_up_what_lasts_at_its_time_from_either_end),
        TEST(damage_is_told_with_the_beginnings_of_both_keys_however_much_was_said),
        TEST(a_chunk_has_so_many_rows_and_the_place_where_it_stops),
        TEST(a_summary_jumps_over_long_tables_that_it_is_not_asked_for_and_over_no_other),
        TEST(a_check_and_a_salvage_reach_the_least_token_and_the_greatest),
        TEST(a_message_of_a_year_ends_in_the_same_millisecond_in_its_row_and_in_an_inbox),
        TEST(what_no_node_has_written_is_damage_to_a_read_and_passed_by_upkeep),
        TEST(keys_that_are_asked_for_bring_no_longer_ones_and_end_with_the_limit),
        TEST(the_most_garbage_and_parts_fit_their_buffers_with_the_longest_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
