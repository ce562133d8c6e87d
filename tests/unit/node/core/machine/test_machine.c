/* What all of a core stands on: operations by reference, reading back after a start, its clock,
 * and who is a member. */
#include "tests/unit/support/rows.h"

#include "node/core/coordinator/members/members.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/recovery.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "tests/unit/support/ring_cluster.h"
#include "tests/unit/support/scarce_memory.h"
#include "node/core/replica/session/session.h"

static struct topology *topology;
static struct core *core;

static int make(void **state)
{
    (void)state;
    const uint64_t token = 1;
    struct core_config config;
    struct ring_cluster *cluster = ring_cluster_create(1);
    ring_cluster_tokens(cluster, 0, &token, 1);
    ring_cluster_factor(cluster, "dc1", 1);
    topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    core_config_defaults(&config);
    config.self = 0;
    config.log_incarnation = 1;
    config.start_count = 2;
    core = core_create(memory_system(), &config, topology);
    core_now(core, 1000, 1000);
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    core_destroy(core);
    topology_destroy(topology);
    return 0;
}

static void a_late_answer_finds_no_operation_that_has_its_place_now(void **state)
{
    (void)state;
    struct op *first = op_begin(core);
    const op_ref before = op_reference(first);
    assert_ptr_equal(op_find(core, before), first);
    op_phase_next(first);
    assert_null(op_find(core, before));
    assert_ptr_equal(op_find_running(core, before), first);
    op_end(core, first);
    assert_null(op_find_running(core, before));
    op_table_recycle(&core->ops);
    struct op *second = op_begin(core);
    assert_ptr_equal(second, first);
    assert_null(op_find_running(core, before));
    op_end(core, second);
}

static struct recovery recovery;
static uint64_t room_up_to; /* the last row that finds room */
static uint64_t taken;      /* the last that has */

static bool row_take(struct core *its, uint64_t sequence, struct slice value)
{
    (void)its;
    (void)value;
    assert_int_equal(sequence, taken + 1);
    taken += sequence <= room_up_to;
    return sequence <= room_up_to;
}

static const struct recovery_kind kind = {.table = LOCAL_OUTBOX, .row = row_take};

/* The read that is asked for begins at `first`; it gets two rows. */
static void page_comes(uint64_t first, bool more, enum columba_error error)
{
    uint8_t packed[128];
    struct writer writer = writer_of(packed, sizeof packed);
    struct effect effect, other;
    uint64_t from;
    assert_true(core_effect_next(core, &effect));
    assert_true(local_sequence_key_decode(LOCAL_OUTBOX, effect.read.query.begin, &from));
    assert_int_equal(from, first == 1 ? 0 : first);
    assert_int_equal(read_query_is_long(&effect.read.query), first > 1);
    assert_false(effect.read.query.is_background);
    assert_false(core_effect_next(core, &other));
    for (uint64_t sequence = first; sequence < first + 2; sequence++) {
        const struct key_bytes key = local_sequence_key(LOCAL_OUTBOX, sequence);
        writer_sized(&writer, key_slice(&key));
        writer_sized(&writer, slice_of_text("a row"));
    }
    struct event done = {.type = EVENT_READ_DONE};
    done.read_done.read_id = effect.read.read_id;
    done.read_done.error = error;
    done.read_done.packed = writer_done(&writer);
    done.read_done.row_count = 2;
    done.read_done.more = more;
    core_step(core, &done);
}

static void what_finds_no_room_or_cannot_be_read_is_left_for_the_next_try(void **state)
{
    (void)state;
    room_up_to = 3;
    recovery_try(core, &recovery, &kind);
    recovery_try(core, &recovery, &kind); /* one at a time */
    page_comes(1, true, COLUMBA_OK);
    page_comes(3, false, COLUMBA_OK);
    assert_false(recovery_is_whole(&recovery));
    room_up_to = UINT64_MAX;
    recovery_try(core, &recovery, &kind);
    page_comes(4, false, ERR_IO);
    assert_false(recovery_is_whole(&recovery));
    recovery_try(core, &recovery, &kind);
    page_comes(4, false, COLUMBA_OK);
    assert_true(recovery_is_whole(&recovery));
    assert_int_equal(taken, 5);
    assert_int_equal(core_in_flight(core), 0);
}

/* A replica that was down when they joined may have no more of them than what they have read. */
static void a_member_is_who_has_joined_and_not_left(void **state)
{
    (void)state;
    struct arena arena;
    static const uint8_t never[8], once[8] = {[7] = 1};
    struct cell cells[] = {{.column = COLUMN_MEMBER_JOINED_AT, .value = slice_of(once, 8)},
                           {.column = COLUMN_MEMBER_LEFT_AT, .value = slice_of(never, 8)}};
    arena_init(&arena, memory_system(), 64 * KIB);
    assert_true(member_is_in(row_build(&arena, cells, 1)));
    assert_true(member_is_in(row_build(&arena, cells, 2)));
    assert_false(member_is_in(row_build(&arena, cells + 1, 1)));
    cells[1].value = slice_of(once, 8);
    assert_false(member_is_in(row_build(&arena, cells, 2)));
    arena_clear(&arena);
}

/* What a device has been told it confirms, and a start may take back what is not durable. */
static void a_device_is_told_what_is_durable_here_or_on_a_quorum(void **state)
{
    (void)state;
    struct session session = {.queue = {{.batch = 1}, {.batch = 2}, {.batch = 2}},
                              .queue_count = 3};
    struct session_event *queue = session.queue;
    assert_int_equal(session_ready_events(core, &session), 0);
    core->batch.durable = 1;
    assert_int_equal(session_ready_events(core, &session), 1);
    queue[1].is_on_quorum = true;
    assert_int_equal(session_ready_events(core, &session), 1); /* all of a batch, or none */
    queue[2].is_on_quorum = true;
    assert_int_equal(session_ready_events(core, &session), 3);
    queue[2].batch = 3;
    assert_int_equal(session_ready_events(core, &session), 1);
}

static unsigned blocks_until_failure;

static void *allocate_but_one(struct memory *memory, size_t size)
{
    return --blocks_until_failure == 0 ? NULL : scarce_memory_allocate(memory, size);
}

static void a_core_that_lacks_any_one_block_is_not_made(void **state)
{
    (void)state;
    struct core_config config = *core_config_of(core);
    config.operations_max = config.sessions_max = config.conversations_cached_max = 16;
    config.versions_cached = config.recent_messages = config.outbox_entries_max = 1024;
    config.quotas.rate[QUOTA_USER][QUOTA_REQUESTS] = 1;
    struct core *made = NULL;
    for (unsigned block = 1; made == NULL; block++) {
        struct scarce_memory scarce = scarce_memory(UINT32_MAX);
        scarce.memory.allocate = allocate_but_one;
        blocks_until_failure = block;
        made = core_create(&scarce.memory, &config, topology);
        assert_int_equal(made != NULL, blocks_until_failure > 0 && blocks_until_failure < block);
        core_destroy(made);
        assert_int_equal(scarce.out, 0);
    }
}

/* ---- the clock ---- */

#define NOON_MS UINT64_C(1767268800000)

/* So much time passes, second by second, after the wall clock was set by so much. */
static void time_pass(int64_t step_ms, uint64_t ms)
{
    core_now(core, core->now_ms, core->unix_ms + (uint64_t)step_ms);
    for (uint64_t part; ms > 0; ms -= part) {
        part = ms < 1000 ? ms : 1000;
        core_now(core, core->now_ms + part, core->unix_ms + part);
    }
}

static void clock_is(bool is_trusted, bool is_disputed)
{
    clock_judged(core, &(struct event){
                           .type = EVENT_CLOCK,
                           .clock_judged = {.is_trusted = is_trusted, .is_disputed = is_disputed}});
}

static void a_clock_has_settled_a_minute_after_it_jumped_or_was_wrong(void **state)
{
    (void)state;
    time_pass((int64_t)NOON_MS, CLOCK_SETTLES_MS);
    static const int64_t steps_ms[] = {CLOCK_WRONG_MS, 1, -(int64_t)CLOCK_WRONG_MS, -1};
    for (size_t i = 0; i < COUNT_OF(steps_ms); i++) { /* small ones add up */
        time_pass(steps_ms[i], CLOCK_SETTLES_MS - 1);
        assert_int_equal(clock_has_settled(core), i % 2 == 0);
        time_pass(0, 1);
        assert_true(clock_has_settled(core));
    }
    clock_is(false, false);
    assert_false(clock_has_settled(core));
    time_pass(0, CLOCK_SETTLES_MS);
    clock_is(true, false);
    time_pass(0, CLOCK_SETTLES_MS - 1);
    assert_false(clock_has_settled(core));
}

static void a_time_is_proved_by_an_hour_without_a_doubt_and_for_good(void **state)
{
    (void)state;
    time_pass((int64_t)NOON_MS, FORGET_AFTER_MS - 1);
    assert_int_equal(core_forget_ms(core), 0);
    time_pass(0, 1);
    assert_int_equal(core_forget_ms(core), NOON_MS + 1000);
    time_pass(0, FORGET_AFTER_MS - 1);
    assert_int_equal(core_forget_ms(core), NOON_MS + 1000);
    clock_is(false, false);
    time_pass(0, FORGET_AFTER_MS);
    clock_is(true, false);
    time_pass(0, FORGET_AFTER_MS - 1);
    time_pass(-4 * (int64_t)FORGET_AFTER_MS, FORGET_AFTER_MS + 1000);
    assert_int_equal(core_forget_ms(core), NOON_MS + 1000);
}

static void the_time_is_not_known_while_it_is_disputed_or_before_one_that_was_steady(void **state)
{
    (void)state;
    time_pass((int64_t)NOON_MS, 2 * CLOCK_WRONG_MS);
    time_pass(3600000, CLOCK_WRONG_MS - 1); /* a slip, which is put right */
    time_pass(-3600000, 2 * CLOCK_WRONG_MS);
    time_pass(-(int64_t)CLOCK_WRONG_MS, 0);
    assert_int_equal(clock_known_ms(core), core->unix_ms);
    time_pass(-60000, 60000 - 1);
    assert_int_equal(clock_known_ms(core), 0);
    time_pass(0, 1);
    assert_int_equal(clock_known_ms(core), core->unix_ms);
    clock_is(true, true);
    assert_int_equal(clock_known_ms(core), 0);
}

static void a_node_is_followed_further_than_a_client_and_only_it_sets_the_pace(void **state)
{
    (void)state;
    const struct {
        struct event event;
        uint64_t most_ms;
    } cases[] = {{{EVENT_REQUEST, .request.node = NODE_NONE}, CLOCK_CLIENT_DRAG_MAX_MS},
                 {{EVENT_REQUEST, .request.node = 0}, CLOCK_NODE_DRAG_MAX_MS},
                 {{EVENT_ANSWER, .answer.node = 0}, CLOCK_NODE_DRAG_MAX_MS}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct event event = cases[i].event;
        time_pass((int64_t)NOON_MS, 0);
        for (unsigned over = 2; over-- > 0;) {
            event.clock = hlc_of_unix_ms(core->unix_ms + cases[i].most_ms + over);
            clock_follow(core, &event);
            assert_int_equal(clock_message_ms(core), core->unix_ms + (over ? 0 : cases[i].most_ms));
        }
        assert_int_equal(core->counters.clocks_refused, i + 1);
        clock_is(true, false);
        assert_true(hlc_of_frame(core_clock(core)) > event.clock);
        time_pass(0, 2000);
        assert_int_equal(hlc_unix_ms(clock_stamp_fastest(core)),
                         core->unix_ms + (i == 0 ? 0 : cases[i].most_ms));
    }
    assert_int_equal(clock_stamp_above(core, UINT64_MAX - 1), UINT64_MAX);
    assert_int_equal(clock_stamp_above(core, UINT64_MAX), UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_late_answer_finds_no_operation_that_has_its_place_now,
                                        make, destroy),
        cmocka_unit_test_setup_teardown(
            what_finds_no_room_or_cannot_be_read_is_left_for_the_next_try, make, destroy),
        cmocka_unit_test_setup_teardown(a_member_is_who_has_joined_and_not_left, make, destroy),
        cmocka_unit_test_setup_teardown(a_device_is_told_what_is_durable_here_or_on_a_quorum, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(a_core_that_lacks_any_one_block_is_not_made, make, destroy),
        cmocka_unit_test_setup_teardown(a_clock_has_settled_a_minute_after_it_jumped_or_was_wrong,
                                        make, destroy),
        cmocka_unit_test_setup_teardown(a_time_is_proved_by_an_hour_without_a_doubt_and_for_good,
                                        make, destroy),
        cmocka_unit_test_setup_teardown(
            the_time_is_not_known_while_it_is_disputed_or_before_one_that_was_steady, make,
            destroy),
        cmocka_unit_test_setup_teardown(
            a_node_is_followed_further_than_a_client_and_only_it_sets_the_pace, make, destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
