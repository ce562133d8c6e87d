/* Runs of messages that are deleted: how they are known, kept, cut, and jumped over. */
#include "solo.h"

#include "node/core/replica/page/dead_runs_kept.h"
#include "node/core/replica/page/living_page.h"
#include "node/core/state.h"
#include "node/store/row/message_end.h"
#include "tests/sim/model/found.h"
#include "solo_hindrance.h"

#define CLUB conversation_of("club")
#define PLACES 14u /* no more runs fit between so many than are kept */

/* They lie around a carry through all bytes. */
static struct id place(unsigned number)
{
    struct id id = id_of_number((uint64_t)number - 6);
    bytes_put_u64_be(id.bytes, (UINT64_C(1) << 56) - (number < 6));
    return id;
}

static void run_put(unsigned first, unsigned last, uint64_t unix_ms)
{
    const struct id club = CLUB;
    dead_runs_put(&solo.core->dead_runs, &club,
                  &(struct dead_run){clustering_from_id(place(first)),
                                     clustering_from_id(place(last)), unix_ms, PASSES_DEAD,
                                     RUN_OF_MESSAGES});
}

/* The one that has this place; NULL: none. */
static const struct dead_run *run_at(unsigned number, uint64_t unix_ms)
{
    const struct id club = CLUB, begin = place(number), end = place(number + 1);
    return dead_runs_ahead(&solo.core->dead_runs, &club,
                           &(struct dead_runs_view){.passes = PASSES_DEAD, .unix_ms = unix_ms},
                           slice_of(begin.bytes, ID_BYTES), slice_of(end.bytes, ID_BYTES));
}

static void runs_are_joined_where_they_meet_and_cut_where_a_message_comes(void **state)
{
    (void)state;
    const struct id club = CLUB;
    struct id other = club;
    other.bytes[ID_BYTES - 1]++;
    struct random random = {1};
    bool is_dead[PLACES + 2] = {false}; /* from 1 */
    for (unsigned step = 0; step < 1000; step++) {
        const unsigned first = 1 + random_below(&random, PLACES);
        if (step % 3 == 0) {
            const unsigned last = first + random_below(&random, PLACES + 1 - first) % 5;
            run_put(first, last, 1);
            memset(is_dead + first, true, last + 1 - first);
        } else {
            const struct id written = place(first);
            dead_runs_write(&solo.core->dead_runs, &club, &written);
            dead_runs_write(&solo.core->dead_runs, &other, (struct id[]){place(1 + step % PLACES)});
            is_dead[first] = false;
        }
        const struct dead_run *ends[2] = {NULL, NULL};
        for (unsigned at = 1; at <= PLACES; at++) {
            const struct dead_run *run = run_at(at, 1);
            ends[0] = ends[0] == NULL ? run : ends[0];
            ends[1] = run == NULL ? ends[1] : run;
            assert_int_equal(run != NULL, is_dead[at]);
            if (is_dead[at] && is_dead[at + 1]) {
                assert_ptr_equal(run, run_at(at + 1, 1));
            }
        }
        for (unsigned backwards = 0; backwards <= 1; backwards++) {
            struct dead_runs_view view = {PASSES_DEAD, 1, backwards, RUN_OF_MESSAGES};
            assert_ptr_equal(dead_runs_ahead(&solo.core->dead_runs, &club, &view, NOTHING, NOTHING),
                             ends[backwards]);
            /* Not for who wants deleted messages, nor for another conversation in its place. */
            assert_null(dead_runs_ahead(&solo.core->dead_runs, &other, &view, NOTHING, NOTHING));
            view.passes = PASSES_OVER;
            assert_null(dead_runs_ahead(&solo.core->dead_runs, &club, &view, NOTHING, NOTHING));
        }
    }
}

static void joined_runs_are_as_old_as_the_later_one(void **state)
{
    (void)state;
    const uint64_t earlier_ms = solo.unix_ms - CLOCK_WRONG_MS;
    run_put(1, 2, solo.unix_ms);
    run_put(3, 4, earlier_ms);
    run_put(6, 7, 1);
    run_put(8, 9, solo.unix_ms);
    assert_null(run_at(6, earlier_ms - 1));
    assert_non_null(run_at(1, earlier_ms));
    assert_null(run_at(1, earlier_ms - 1));
}

static void one_run_too_many_takes_the_place_of_the_first(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= DEAD_RUN_WAYS; i++) {
        run_put(2 * i, 2 * i, 1);
    }
    for (unsigned i = 0; i <= DEAD_RUN_WAYS; i++) {
        assert_int_equal(run_at(2 * i, 1) != NULL, i > 0);
    }
}

static void runs_are_stored_now_and_then_and_read_back_when_the_disk_works(void **state)
{
    (void)state;
    solo_wait(SECOND_MS);
    for (unsigned i = 0; i < DEAD_RUN_WAYS; i++) {
        run_put(2 * i, 2 * i, solo.unix_ms);
    }
    solo.puts = 0;
    solo_wait(DEAD_RUNS_KEEP_MS / 2);
    assert_int_equal(solo.puts, 0);
    solo_wait(3 * DEAD_RUNS_KEEP_MS);
    assert_int_equal(solo.puts, 1);
    for (unsigned failing = 1; failing <= 5; failing++) {
        solo.failing_read = failing;
        solo_start();
        solo_wait(2 * SECOND_MS);
        for (unsigned i = 0; i < 2 * DEAD_RUN_WAYS; i++) {
            assert_int_equal(run_at(i, solo.unix_ms) != NULL, i % 2 == 0);
            assert_null(run_at(i, solo.unix_ms - DAY_MS));
        }
    }
}

/* ---- pages ---- */

#define BEGIN_MS (UINT64_C(1767225600000) - DAY_MS)

static struct id message_at(unsigned number)
{
    const struct id ann = user_of("ann");
    return message_id_make(BEGIN_MS + number, 1, &ann);
}

static void deleted_put(unsigned first, unsigned end)
{
    const struct cell deleted = {.column = COLUMN_MESSAGE_DELETED, .value = TEXT("ann")};
    while (first < end) {
        struct writer rows = writer_with(64 * KIB);
        for (unsigned i = 0; i < WRITE_MAX_ROWS && first < end; i++) {
            writer_bytes(&rows,
                         packed_of(TABLE_MESSAGE, message_key(message_at(first++)), deleted));
        }
        assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, writer_done(&rows)), COLUMBA_OK);
    }
}

static void living_put(unsigned number)
{
    assert_peer_asked(message_write_of(CLUB, message_at(number), "hello"), COLUMBA_OK);
}

static unsigned rows_in_the_way;

static void scan_measure(const struct read_query *query)
{
    struct read_query all = *query;
    all.passes = PASSES_NOTHING;
    rows_in_the_way += found_view(solo.engine, &all).row_count;
}

static const struct message_rows *page_at(uint64_t unix_ms, uint32_t flags, struct slice begin)
{
    rows_in_the_way = 0;
    solo.before_read = scan_measure;
    const struct message *answer =
        peer_asks(MESSAGE(READ, .read = {.partition_kind = PARTITION_CONVERSATION,
                                         .partition = CLUB,
                                         .table = TABLE_MESSAGE,
                                         .begin = begin,
                                         .limit_rows = PAGE_MAX_ROWS,
                                         .limit_bytes = PAGE_MAX_BYTES,
                                         .flags = flags,
                                         .passes = PASSES_DEAD,
                                         .unix_ms = unix_ms}));
    solo.before_read = NULL;
    assert_int_equal(error_of(answer), COLUMBA_OK);
    return &answer->rows;
}

static const struct message_rows *page_of(uint32_t flags, struct slice begin)
{
    return page_at(solo.unix_ms, flags, begin);
}

/* Deleted ones from 1 to 199, but for the place 100; two that live around them. */
static void gap_make(void)
{
    living_put(0);
    deleted_put(1, 100);
    deleted_put(101, 200);
    living_put(200);
}

static void a_run_that_was_found_is_jumped_over_either_way_until_a_message_comes_into_it(
    void **state)
{
    (void)state;
    gap_make();
    assert_int_equal(page_of(0, NOTHING)->row_count, 2);
    assert_int_equal(rows_in_the_way, 200);
    /* What is left of one that is over is nothing to be read either. */
    struct kept room;
    const struct cell left = kept_cell(text_of("ann", "over"), 1, &room);
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB,
                               packed_of(TABLE_MESSAGE, message_key(message_at(50)), left)),
                      COLUMBA_OK);
    for (uint32_t flags = 0; flags <= READ_BACKWARDS; flags += READ_BACKWARDS) {
        assert_int_equal(page_of(flags, NOTHING)->row_count, 2);
        assert_int_equal(rows_in_the_way, 2);
    }
    solo_wait(2 * DEAD_RUNS_KEEP_MS);
    struct writer both = writer_with(KIB); /* a message, and a row that is none */
    writer_bytes(&both, message_write_of(CLUB, message_at(100), "hello")->write.packed);
    writer_bytes(&both, packed_of(TABLE_MESSAGE, message_key(message_at(50)), left));
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, writer_done(&both)), COLUMBA_OK);
    assert_int_equal(page_of(0, NOTHING)->row_count, 3);
    solo_start();
    assert_int_equal(page_of(0, NOTHING)->row_count, 3);
    assert_int_equal(rows_in_the_way, 3);
}

static void what_is_over_is_so_by_the_time_of_who_asks_though_a_run_is_known(void **state)
{
    (void)state;
    struct kept room;
    const struct cell fleeting = kept_cell(text_of("ann", "hello"), 60, &room);
    gap_make();
    living_put(100);
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB,
                               packed_of(TABLE_MESSAGE, message_key(message_at(100)), fleeting)),
                      COLUMBA_OK);
    assert_int_equal(page_of(0, NOTHING)->row_count, 2);
    assert_int_equal(page_at(BEGIN_MS + SECOND_MS, 0, NOTHING)->row_count, 3);
}

static void a_run_is_not_believed_while_a_message_is_on_its_way_to_the_disk(void **state)
{
    (void)state;
    gap_make();
    solo.holds_commits = true;
    solo_post(PEER, message_write_of(CLUB, message_at(100), "hello"));
    solo_play();
    assert_int_equal(page_of(0, NOTHING)->row_count, 2);
    solo.holds_commits = false;
    solo_play();
    assert_int_equal(page_of(0, NOTHING)->row_count, 3);
}

static void nothing_lies_behind_the_last_key(void **state)
{
    (void)state;
    uint8_t behind[ID_BYTES + 1] = {0};
    memset(behind, 0xff, ID_BYTES);
    living_put(0);
    assert_int_equal(page_of(0, slice_of(behind, sizeof behind))->row_count, 0);
}

static void a_page_passes_over_so_many_rows_and_the_next_goes_on_from_there(void **state)
{
    (void)state;
    solo.config.dead_run_min = UINT32_MAX; /* none is remembered */
    solo_start();
    living_put(0);
    deleted_put(1, LIVING_LOOKS_MAX + 100);
    const struct message_rows *rows = page_of(0, NOTHING);
    assert_true(rows->more);
    assert_int_equal(rows->row_count, 1); /* that says where it has got to */
    const struct message *living =
        ask(MESSAGE(HISTORY_READ, .history_read = {.conversation = CLUB, .without_deleted = true}));
    assert_int_equal(living->history.row_count, 1);
}

static void any_page_has_the_living_of_its_range_and_finds_the_dead_once(void **state)
{
    (void)state;
    enum { COUNT = 40 };
    static const char lives[COUNT + 1] = "....x.....xx......x.x........x....xx....";
    struct random random = {1};
    solo.config.dead_run_min = 2;
    solo_start();
    for (unsigned i = 0; i < COUNT; i++) {
        lives[i] == 'x' ? living_put(i) : deleted_put(i, i + 1);
    }
    for (unsigned round = 0; round < 200; round++) {
        if (round % 3 == 0) {
            memset(solo.core->dead_runs.places, 0, sizeof solo.core->dead_runs.places);
        }
        const unsigned oldest = random_below(&random, COUNT),
                       newest = oldest + random_below(&random, COUNT - oldest);
        const bool is_up = random_below(&random, 2) == 1;
        const struct message *read =
            MESSAGE(READ, .read = {.partition_kind = PARTITION_CONVERSATION,
                                   .partition = CLUB,
                                   .table = TABLE_MESSAGE,
                                   .begin = message_key(message_at(newest)),
                                   .end = message_key(message_at(oldest)),
                                   .limit_rows = 1 + random_below(&random, 4),
                                   .limit_bytes = KIB,
                                   .flags = is_up ? READ_BACKWARDS : 0,
                                   .passes = PASSES_DEAD,
                                   .unix_ms = solo.unix_ms});
        const struct message_rows *rows = &peer_asks(read)->rows;
        struct packed_reader reader;
        struct packed_row row;
        unsigned living = 0;
        packed_reader_init(&reader, rows->packed);
        for (unsigned i = 0; i < newest - oldest; i++) {
            const unsigned at = is_up ? oldest + 1 + i : newest - i;
            if (lives[at] == 'x' && living++ < read->read.limit_rows) {
                assert_true(packed_reader_next(&reader, &row));
                assert_bytes_equal(row.clustering, message_key(message_at(at)));
            }
        }
        assert_false(packed_reader_next(&reader, &row));
        assert_true(living == read->read.limit_rows ||
                    rows->more == (living > read->read.limit_rows));
        if (round % 3 == 0 && !rows->more) {
            rows_in_the_way = 0;
            solo.before_read = scan_measure;
            assert_bytes_equal(peer_asks(read)->rows.packed, rows->packed);
            solo.before_read = NULL;
            assert_in_range(rows_in_the_way, living, 2 * living + 1); /* but for single ones */
        }
    }
}

static void hundredth_comes(const struct read_query *query)
{
    (void)query;
    solo.before_read = NULL;
    solo.holds_commits = true;
    solo_post(PEER, message_write_of(CLUB, message_at(100), "hello"));
}

static void a_message_that_comes_during_a_scan_or_before_the_runs_are_read_back_is_not_hidden(
    void **state)
{
    (void)state;
    gap_make();
    solo.before_read = hundredth_comes;
    assert_int_equal(ask(MESSAGE(HISTORY_READ, .history_read = {CLUB, .without_deleted = true}))
                         ->history.row_count,
                     2);
    solo.holds_commits = false;
    solo_play();
    assert_int_equal(page_of(0, NOTHING)->row_count, 3);
    for (unsigned stays = 0; stays <= 1; stays++) {
        living_put(300 + 200 * stays);
        deleted_put(301 + 200 * stays, 400 + 200 * stays);
        deleted_put(450 + 200 * stays, 451 + 200 * stays);
        const uint32_t count = page_of(0, NOTHING)->row_count;
        solo_wait(2 * DEAD_RUNS_KEEP_MS);
        solo.reads_fail = true;
        solo_start();
        struct message *write = message_write_of(CLUB, message_at(420 + 200 * stays), "hello");
        solo.reads_fail = false;
        assert_peer_asked(write, COLUMBA_OK);
        stays ? solo_wait(2 * SECOND_MS) : solo_start();
        assert_int_equal(page_of(0, NOTHING)->row_count, count + 1);
    }
}

static void a_stored_row_with_a_run_that_cannot_be_hides_nothing(void **state)
{
    (void)state;
    const struct id club = CLUB, first = place(1);
    const uint64_t number =
        (uint64_t)(dead_runs_place(&solo.core->dead_runs, &club) - solo.core->dead_runs.places);
    const struct {
        uint8_t format, passes; /* of the second run, as is its end */
        unsigned last, runs, bytes_cut;
    } cases[] = {{1, PASSES_OVER, 1, DEAD_RUN_WAYS, 0},
                 {2, PASSES_DEAD, 1, 3, 0},
                 {1, PASSES_NOTHING, 1, 3, 0},
                 {1, PASSES_DEAD + 1, 1, 3, 0},
                 {1, PASSES_DEAD, 0, 3, 0},
                 {1, PASSES_DEAD, 1, 3, 2 * ID_BYTES},
                 {1, PASSES_DEAD, 1, DEAD_RUN_WAYS + 1, 0}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct writer row = writer_with(KIB);
        writer_u8(&row, cases[i].format);
        writer_id(&row, &club);
        for (unsigned run = 0; run < cases[i].runs; run++) {
            writer_u8(&row, run == 1 ? cases[i].passes : PASSES_DEAD);
            writer_u64(&row, 1);
            writer_id(&row, &first);
            writer_bytes(&row, id_bytes(place(run == 1 ? cases[i].last : 1)));
        }
        row.at -= cases[i].bytes_cut;
        local_put(local_sequence_key(LOCAL_RUNS, number), writer_done(&row));
        solo_start();
        assert_int_equal(run_at(1, 1) != NULL, i == 0);
    }
}

static void runs_of_all_conversations_are_stored_as_they_are_when_there_is_memory_and_a_disk(
    void **state)
{
    (void)state;
    const struct dead_run run = {clustering_from_id(place(1)), clustering_from_id(place(3)), 7,
                                 PASSES_OVER, RUN_OF_MESSAGES};
    const struct id conversations[] = {{{1, 0, 0, 0}}, {{1, 0, 0, DEAD_RUN_PLACES - 1}}};
    for (unsigned at = 0; at <= 6; at++) {
        solo_reopen(0, 1);
        solo_start();
        dead_runs_put(&solo.core->dead_runs, &conversations[0], &run);
        dead_runs_put(&solo.core->dead_runs, &conversations[1], &run);
        solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = at == 0});
        solo.failing_allocation = at;
        solo_wait(SECOND_MS);
        assert_int_equal(solo.puts, at > 3);
        solo_step(&(struct event){.type = EVENT_DISK});
        solo_wait(DEAD_RUNS_KEEP_MS);
        solo_start();
        for (size_t i = 0; i < COUNT_OF(conversations); i++) {
            const struct dead_run *kept = dead_runs_ahead(
                &solo.core->dead_runs, &conversations[i],
                &(struct dead_runs_view){PASSES_OVER, 7, false, RUN_OF_MESSAGES}, NOTHING, NOTHING);
            assert_non_null(kept);
            assert_memory_equal(kept, &run, offsetof(struct dead_run, last) + sizeof run.last);
        }
    }
    solo_disk_breaks();
    run_put(1, 1, 1);
    solo.puts = 0;
    solo_wait(2 * DEAD_RUNS_KEEP_MS);
    assert_int_equal(solo.puts, 0);
}

static void a_message_is_not_taken_without_the_cut_that_it_makes_in_a_stored_run(void **state)
{
    (void)state;
    for (unsigned at = 1, left = 0; left == 0; at++) {
        solo_reopen(0, 1);
        solo.config.dead_run_min = 2;
        solo_start();
        deleted_put(1, 3);
        deleted_put(4, 6);
        page_of(0, NOTHING);
        solo_wait(SECOND_MS);
        solo.failing_allocation = at;
        const uint64_t asked = solo_post(PEER, message_write_of(CLUB, message_at(3), "hello"));
        left = solo.failing_allocation;
        solo.failing_allocation = 0;
        deleted_put(1, 2);
        solo_start();
        const bool is_taken = error_of(solo_answer(asked)) == COLUMBA_OK;
        assert_int_equal(page_of(0, NOTHING)->row_count, is_taken);
        assert_int_equal(stored_cell(PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE,
                                     message_key(message_at(3)), COLUMN_MESSAGE_CONTENT)
                                 .column != 0,
                         is_taken);
    }
}

static void runs_of_another_kind_clock_or_conversation_are_not_joined_and_a_message_cuts_all(
    void **state)
{
    (void)state;
    struct dead_runs *runs = &solo.core->dead_runs;
    struct id club = CLUB, other = CLUB;
    const struct id third = place(3);
    other.bytes[ID_BYTES - 1]++;
    dead_runs_put(runs, &other,
                  &(struct dead_run){clustering_from_id(place(8)), clustering_from_id(place(9)), 1,
                                     PASSES_DEAD, RUN_OF_MESSAGES});
    dead_runs_write(runs, &club, &third);
    run_put(4, 6, DAY_MS);
    run_put(1, 4, 1);
    dead_runs_put(runs, &club,
                  &(struct dead_run){clustering_from_id(place(2)), clustering_from_id(place(4)), 1,
                                     PASSES_OVER, RUN_OF_MESSAGES});
    dead_runs_write(runs, &club, &third);
    for (unsigned at = 1; at <= 9; at++) {
        assert_int_equal(run_at(at, 1) != NULL, at <= 4 && at != 3);
    }
    assert_int_equal(run_at(1, 1)->passes, PASSES_DEAD);
}

static void a_page_has_so_many_bytes_however_many_runs_lie_in_it(void **state)
{
    (void)state;
    solo.config.dead_run_min = 2;
    solo_start();
    for (unsigned i = 0; i < 18; i++) {
        i % 6 < 3 ? living_put(i) : deleted_put(i, i + 1);
    }
    const uint32_t row_bytes = (uint32_t)page_of(0, NOTHING)->packed.size / 9;
    for (uint32_t count = 1; count < 9; count++) {
        const struct message_rows *rows =
            &peer_asks(MESSAGE(READ, .read = {0, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE,
                                              .limit_rows = 9, .limit_bytes = count * row_bytes,
                                              .passes = PASSES_DEAD, .unix_ms = solo.unix_ms}))
                 ->rows;
        assert_true(rows->more);
        assert_int_equal(rows->row_count, count);
    }
}

static void a_stored_run_does_not_come_back_over_a_message_that_is_on_its_way_to_the_disk(
    void **state)
{
    (void)state;
    const struct id club = CLUB, second = place(2);
    run_put(1, 3, 1);
    solo_wait(SECOND_MS);
    solo.holds_reads = true;
    solo_start();
    dead_runs_write(&solo.core->dead_runs, &club, &second);
    solo.holds_reads = false;
    solo_play();
    assert_null(run_at(2, 1));
}

static void runs_that_are_too_many_take_the_places_in_turn(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * DEAD_RUN_WAYS + 3; i++) {
        run_put(2 * i, 2 * i, 1);
    }
    for (unsigned i = 0; i < 2 * DEAD_RUN_WAYS + 3; i++) {
        assert_int_equal(run_at(2 * i, 1) != NULL, i >= DEAD_RUN_WAYS + 3);
    }
}

static void the_runs_of_every_place_are_read_back_but_not_over_those_that_were_found_since(
    void **state)
{
    (void)state;
    const struct dead_runs_view view = {PASSES_DEAD, 1, false, RUN_OF_MESSAGES};
    for (unsigned i = 0; i < DEAD_RUN_PLACES; i++) {
        dead_runs_put(&solo.core->dead_runs, &(struct id){{1, 0, 0, (uint8_t)i}},
                      &(struct dead_run){clustering_from_id(place(i)), clustering_from_id(place(i)),
                                         1, PASSES_OVER, RUN_OF_MESSAGES});
    }
    solo_wait(SECOND_MS);
    solo.holds_reads = true;
    solo_start();
    run_put(1, 2, 1);
    solo.holds_reads = false;
    solo_play();
    for (unsigned i = 0; i < DEAD_RUN_PLACES; i++) {
        assert_int_equal(dead_runs_ahead(&solo.core->dead_runs, &(struct id){{1, 0, 0, (uint8_t)i}},
                                         &view, NOTHING, NOTHING) == NULL,
                         i == CLUB.bytes[3]);
    }
    assert_non_null(run_at(1, 1));
}

/* With those that are deleted. */
static uint32_t lasting_count(void)
{
    rows_in_the_way = 0;
    solo.before_read = scan_measure;
    return peer_asks(
               MESSAGE(READ, .read = {0, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE,
                                      .limit_rows = PAGE_MAX_ROWS, .limit_bytes = PAGE_MAX_BYTES,
                                      .passes = PASSES_OVER, .unix_ms = solo.unix_ms}))
        ->rows.row_count;
}

static void who_wants_deleted_messages_jumps_over_those_that_are_over_alone(void **state)
{
    (void)state;
    struct kept room;
    const struct cell left = kept_cell(text_of("ann", "over"), 1, &room);
    gap_make();
    for (unsigned i = 201; i < 300; i++) {
        solo_post(PEER, write_of(PARTITION_CONVERSATION, CLUB,
                                 packed_of(TABLE_MESSAGE, message_key(message_at(i)), left)));
    }
    living_put(300);
    assert_true(lasting_count() == 201 && rows_in_the_way == 300);
    assert_true(page_of(0, NOTHING)->row_count == 3 && rows_in_the_way == 201);
    assert_true(lasting_count() == 201 && rows_in_the_way == 201);
}

/* Pages show that it was deleted, whether the replica knew of the run or not. */
static void a_deletion_cuts_a_run_of_what_is_over(void **state)
{
    (void)state;
    const struct id club = CLUB;
    const struct dead_run run = {.first = clustering_copy(message_key(message_at(100))),
                                 .last = clustering_copy(message_key(message_at(1))),
                                 .unix_ms = 1,
                                 .passes = PASSES_OVER};
    dead_runs_put(&solo.core->dead_runs, &club, &run);
    deleted_put(50, 51);
    assert_int_equal(lasting_count(), 1);
}

static void neither_a_deletion_in_a_run_nor_a_message_in_front_of_it_changes_it(void **state)
{
    (void)state;
    deleted_put(1, 100);
    page_of(0, NOTHING);
    solo_wait(SECOND_MS);
    deleted_put(50, 51);
    solo.puts = 0;
    living_put(200);
    assert_int_equal(solo.puts, 1); /* the bound of ids */
    assert_true(page_of(0, NOTHING)->row_count == 1 && rows_in_the_way == 1);
}

static void a_run_is_as_late_as_the_clock_of_who_asked(void **state)
{
    (void)state;
    struct kept room;
    const struct cell fleeting = kept_cell(text_of("ann", "hello"), 2 * DAY_MS / 1000, &room);
    gap_make();
    living_put(100);
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB,
                               packed_of(TABLE_MESSAGE, message_key(message_at(100)), fleeting)),
                      COLUMBA_OK);
    assert_int_equal(page_at(solo.unix_ms + 2 * DAY_MS, 0, NOTHING)->row_count, 2);
    assert_int_equal(page_of(0, NOTHING)->row_count, 3);
}

static void of_a_run_within_another_the_outer_one_is_met_first_either_way(void **state)
{
    (void)state;
    const struct id club = CLUB;
    dead_runs_put(&solo.core->dead_runs, &club,
                  &(struct dead_run){clustering_from_id(place(3)), clustering_from_id(place(4)), 1,
                                     PASSES_OVER, RUN_OF_MESSAGES});
    run_put(1, 8, 1);
    for (unsigned backwards = 0; backwards <= 1; backwards++) {
        assert_ptr_equal(
            dead_runs_ahead(&solo.core->dead_runs, &club,
                            &(struct dead_runs_view){PASSES_DEAD, 1, backwards, RUN_OF_MESSAGES},
                            NOTHING, NOTHING),
            run_at(1, 1));
    }
}

static void a_run_over_all_that_are_known_leaves_their_places_to_others(void **state)
{
    (void)state;
    for (unsigned i = 0; i < DEAD_RUN_WAYS; i++) {
        run_put(2 * i, 2 * i, 1);
    }
    run_put(0, 2 * DEAD_RUN_WAYS, 1);
    for (unsigned i = 1; i < DEAD_RUN_WAYS; i++) {
        run_put(50 + 2 * i, 50 + 2 * i, 1);
    }
    for (unsigned i = 1; i < DEAD_RUN_WAYS; i++) {
        assert_true(run_at(1, 1) != NULL && run_at(50 + 2 * i, 1) != NULL);
    }
}

int test_solo_runs(void)
{
    const struct CMUnitTest tests[] = {
        TEST(runs_are_joined_where_they_meet_and_cut_where_a_message_comes),
        TEST(joined_runs_are_as_old_as_the_later_one),
        TEST(one_run_too_many_takes_the_place_of_the_first),
        TEST(runs_are_stored_now_and_then_and_read_back_when_the_disk_works),
        TEST(a_run_that_was_found_is_jumped_over_either_way_until_a_message_comes_into_it),
        TEST(what_is_over_is_so_by_the_time_of_who_asks_though_a_run_is_known),
        TEST(a_run_is_not_believed_while_a_message_is_on_its_way_to_the_disk),
        TEST(nothing_lies_behind_the_last_key),
        TEST(a_page_passes_over_so_many_rows_and_the_next_goes_on_from_there),
        TEST(any_page_has_the_living_of_its_range_and_finds_the_dead_once),
        TEST(a_message_that_comes_during_a_scan_or_before_the_runs_are_read_back_is_not_hidden),
        TEST(a_stored_row_with_a_run_that_cannot_be_hides_nothing),
        TEST(runs_of_all_conversations_are_stored_as_they_are_when_there_is_memory_and_a_disk),
        TEST(a_message_is_not_taken_without_the_cut_that_it_makes_in_a_stored_run),
        TEST(runs_of_another_kind_clock_or_conversation_are_not_joined_and_a_message_cuts_all),
        TEST(a_page_has_so_many_bytes_however_many_runs_lie_in_it),
        TEST(a_stored_run_does_not_come_back_over_a_message_that_is_on_its_way_to_the_disk),
        TEST(runs_that_are_too_many_take_the_places_in_turn),
        TEST(the_runs_of_every_place_are_read_back_but_not_over_those_that_were_found_since),
        TEST(who_wants_deleted_messages_jumps_over_those_that_are_over_alone),
        TEST(neither_a_deletion_in_a_run_nor_a_message_in_front_of_it_changes_it),
        TEST(a_run_is_as_late_as_the_clock_of_who_asked),
        TEST(a_deletion_cuts_a_run_of_what_is_over),
        TEST(of_a_run_within_another_the_outer_one_is_met_first_either_way),
        TEST(a_run_over_all_that_are_known_leaves_their_places_to_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
