/* What all of a core stands on: operations by reference, reading back after a start, and who is a
 * member. */
#include "rows.h"

#include "node/core/coordinator/members.h"
#include "node/core/machine/recovery.h"
#include "node/core/state.h"
#include "node/store/key.h"
#include "ring_cluster.h"
#include "scarce_memory.h"
#include "node/core/replica/session.h"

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
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
