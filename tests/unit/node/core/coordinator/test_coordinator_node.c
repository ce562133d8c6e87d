/* The node itself: its clock, its limits, what it keeps for others, and what it tells its shell. */
#include "coordinator_world.h"

#include "base/hlc.h"
#include "node/core/coordinator/hints.h"
#include "node/core/coordinator/members/members_cache.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/tasks.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "proto/wide.h"
#include "tests/golden/mishap.h"

static struct core *n1(void)
{
    return stage_core(world.stage, N1);
}

/* ---- the clock ---- */

static void clocks_jump(int64_t ms)
{
    stage_clocks_jump(world.stage, ms);
    stage_wait(world.stage, 1);
}

static void assert_clock_settles_in_a_minute(void)
{
    stage_wait(world.stage, CLOCK_SETTLES_MS - SECOND);
    assert_false(clock_has_settled(n1()));
    stage_wait(world.stage, SECOND);
    assert_true(clock_has_settled(n1()));
}

static void a_clock_settles_anew_after_a_jump_and_after_it_was_wrong(void **state)
{
    (void)state;
    world_begin();
    assert_clock_settles_in_a_minute();
    clocks_jump(2 * CLOCK_WRONG_MS);
    assert_clock_settles_in_a_minute();
    stage_clock_judged(world.stage, N1, false);
    stage_clock_judged(world.stage, N1, true);
    assert_clock_settles_in_a_minute();
}

static void the_time_is_not_known_behind_one_that_the_clock_has_stood_by(void **state)
{
    (void)state;
    world_begin();
    stage_wait(world.stage, CALM_MS);
    clocks_jump(3600 * SECOND);
    clocks_jump(-3600 * (int64_t)SECOND);
    assert_int_equal(clock_known_ms(n1()), stage_unix_ms(world.stage));
    stage_wait(world.stage, CALM_MS);
    clocks_jump(-2 * (int64_t)CLOCK_WRONG_MS);
    assert_int_equal(clock_known_ms(n1()), 0);
}

static void the_time_is_known_once_the_others_agree_with_it(void **state)
{
    (void)state;
    struct event judged = {.type = EVENT_CLOCK, .clock_judged.is_trusted = true};
    settings.compares_clocks = true;
    world_begin();
    assert_int_equal(clock_known_ms(n1()), 0);
    stage_tell(world.stage, N1, &judged);
    assert_int_equal(clock_known_ms(n1()), stage_unix_ms(world.stage));
    judged.clock_judged.is_disputed = true;
    stage_tell(world.stage, N1, &judged);
    assert_int_equal(clock_known_ms(n1()), 0);
}

static void the_confirmed_time_runs_on_while_a_clock_that_was_set_is_not_confirmed(void **state)
{
    (void)state;
    world_begin();
    const int64_t base_ms = (int64_t)(n1()->unix_ms - n1()->now_ms);
    struct event judged = {
        .type = EVENT_CLOCK,
        .clock_judged = {.is_trusted = true, .lacks_majority = true, .confirmed_base_ms = base_ms}};
    clocks_jump(3600 * SECOND);
    stage_tell(world.stage, N1, &judged);
    assert_int_equal(n1()->unix_ms - n1()->now_ms, base_ms);
    judged.clock_judged.lacks_majority = false;
    stage_tell(world.stage, N1, &judged);
    assert_int_equal(n1()->unix_ms, stage_unix_ms(world.stage));
}

static void only_replica(struct topology_node_spec *nodes, struct topology_factor_spec *factor)
{
    (void)nodes;
    factor->factor = 1;
}

static void a_node_that_has_started_alone_reads_only_at_one(void **state)
{
    (void)state;
    world.shape = only_replica;
    world_begin();
    stage_node_dies(world.stage, N2);
    stage_node_dies(world.stage, N3);
    unsigned number = 0;
    while (error_of(ask(N1, inbox_of((const char *)text_kept("u%u", number).data))) != COLUMBA_OK) {
        assert_true(++number < 100);
    }
    const struct message own = inbox_of((const char *)text_kept("u%u", number).data);
    stage_tell(world.stage, N1,
               &(struct event){.type = EVENT_CLOCK,
                               .clock_judged = {.is_trusted = true, .lacks_majority = true}});
    assert_answered(ERR_UNAVAILABLE, N1, own);
    assert_int_equal(error_of(ask(N1, at_level(CONSISTENCY_ONE, own))), COLUMBA_OK);
}

/* Its clock may be days ahead, and it may hear no peer for hours. */
static void nothing_ages_by_a_clock_that_no_majority_has_confirmed(void **state)
{
    (void)state;
    world_begin();
    struct event judged = {.type = EVENT_CLOCK,
                           .clock_judged = {.is_trusted = true, .lacks_majority = true}};
    n1()->config.forget_after_ms = CLOCK_SETTLES_MS;
    stage_tell(world.stage, N1, &judged);
    stage_wait(world.stage, 3 * CLOCK_SETTLES_MS);
    assert_false(clock_has_settled(n1()));
    assert_int_equal(core_forget_ms(n1()), 0);
    assert_int_equal(clock_over_for_all_ms(n1()), 0);

    judged.clock_judged.lacks_majority = false;
    stage_tell(world.stage, N1, &judged);
    const uint64_t confirmed_ms = stage_unix_ms(world.stage);
    assert_false(clock_has_settled(n1()));
    stage_wait(world.stage, 3 * CLOCK_SETTLES_MS);
    assert_true(clock_has_settled(n1()));
    assert_true(core_forget_ms(n1()) >= confirmed_ms);
    assert_true(clock_over_for_all_ms(n1()) > confirmed_ms);
}

static void the_time_is_not_known_after_a_start_with_clocks_that_were_set_back(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "", "ann ben"));
    done(N1, sending("club", "ann", "hello"));
    clocks_jump(-20 * (int64_t)SECOND);
    world_restart();
    assert_int_equal(clock_known_ms(n1()), 0);
    stage_wait(world.stage, CALM_MS);
    assert_int_not_equal(clock_known_ms(n1()), 0);
}

static void stamps_come_back_with_a_clock_that_is_put_right(void **state)
{
    (void)state;
    world_begin();
    clocks_jump(3600 * SECOND);
    const uint64_t next = hlc_of_frame(core_clock(n1())) + 1;
    assert_true(clock_stamp_above(n1(), next) > next);
    clocks_jump(-3600 * (int64_t)SECOND);
    stage_clock_judged(world.stage, N1, true);
    assert_true(hlc_unix_ms(hlc_of_frame(core_clock(n1()))) <=
                stage_unix_ms(world.stage) + CLOCK_NODE_DRAG_MAX_MS);
}

static void clients_are_told_how_wrong_the_clock_is_as_far_as_there_is_room(void **state)
{
    (void)state;
    struct event judged = {.type = EVENT_CLOCK};
    world_begin();
    for (size_t size = CLOCK_TEXT_BYTES + 1; size >= CLOCK_TEXT_BYTES - 2; size--) {
        judged.clock_judged.text = filler(size);
        stage_tell(world.stage, N1, &judged);
        assert_bytes_equal(ask(N1, inbox_of("ann"))->status.text,
                           filler(size < CLOCK_TEXT_BYTES ? size : CLOCK_TEXT_BYTES - 1));
    }
}

/* ---- peers, and the shell ---- */

static void clients_are_to_wait_for_nodes_that_have_stopped_to_start_again(void **state)
{
    (void)state;
    world_begin();
    for (uint16_t node = N2; node <= N3; node++) {
        stage_tell(
            world.stage, N1,
            &(struct event){.type = EVENT_PEER, .peer = {.node = node, .has_stopped = true}});
    }
    assert_answered(ERR_STARTING, N1, inbox_of("ann"));
    assert_done(N1, at_level(CONSISTENCY_ONE, inbox_of("ann")));
    stage_wait(world.stage, 5 * SECOND);
    assert_answered(ERR_UNAVAILABLE, N1, inbox_of("ann"));
}

static enum columba_error last_refusal;

static bool notes_refusals(uint16_t node, struct effect *effect)
{
    (void)node;
    if (effect->type == EFFECT_REPLY) {
        last_refusal = error_of(effect->reply.message);
    }
    return true;
}

static void a_peer_is_told_that_it_has_asked_what_only_clients_may(void **state)
{
    (void)state;
    const struct message read = inbox_of("ann");
    world_begin();
    world.meddle = notes_refusals;
    stage_peer_asks(world.stage, N2, N1, &read);
    assert_int_equal(last_refusal, ERR_NOT_SUPPORTED);
}

static void what_nobody_has_asked_for_is_counted_as_late(void **state)
{
    (void)state;
    const struct message written = {.type = MESSAGE_WRITTEN};
    world_begin();
    stage_tell(world.stage, N1, &(struct event){.type = EVENT_READ_DONE, .read_done.read_id = 1});
    for (uint64_t place = 0; place < 16; place++) {
        stage_peer_answers(world.stage, N2, N1, place << 40 | 1, &written);
    }
    stage_wait(world.stage, 1);
    assert_int_equal(counted(N1).late_answers, 1 + 16);
}

static struct message putting(unsigned key, size_t bytes)
{
    const struct wide_column column = {
        .kind = WIDE_LAST, .name = filler(1), .value = filler(bytes)};
    struct writer columns = writer_of(arena_allocate(&world.arena, bytes + 64), bytes + 64);
    wide_column_write(&columns, &column);
    return (struct message){.type = MESSAGE_WIDE_WRITE,
                            .wide_write = {.partition = id_of_name(ID_WIDE, filler(1)),
                                           .key = text_kept("%u", key),
                                           .columns = writer_done(&columns)}};
}

static void an_operator_sees_that_comparisons_wait_for_a_node(void **state)
{
    (void)state;
    settings.repair_bytes_per_s = MIB;
    world_begin();
    stage_node_dies(world.stage, N3);
    stage_repair(world.stage, N1);
    assert_true(counted(N1).comparisons_held_up > 0);
    stage_node_restarts(world.stage, N3);
    settings.repair_bytes_per_s = 0;
    world_restart();
}

static unsigned task_rows;

static bool counts_task_rows(uint16_t node, struct effect *effect)
{
    (void)node;
    task_rows += effect->type == EFFECT_PUT && effect->write.key.data[0] == LOCAL_TASK;
    return true;
}

static void the_row_of_a_task_is_written_when_that_changes_and_not_with_others(void **state)
{
    (void)state;
    world_begin();
    world.meddle = counts_task_rows;
    for (unsigned i = 1; i <= 3; i++) {
        task_begin(core_tasks(n1()), TASK_FLUSH, 1);
        stage_wait(world.stage, 1);
        assert_int_equal(task_rows, i);
    }
}

static void events_that_a_start_has_read_back_are_folded_though_nothing_else_is_due(void **state)
{
    (void)state;
    settings.trim_first_ms = settings.trim_round_ms;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    stage_node_restarts(world.stage, N1);
    stage_wait(world.stage, SECOND);
    assert_int_equal(counted(N1).log_unfolded, 0);
}

/* ---- limits ---- */

static void requests_leave_no_memory_behind(void **state)
{
    (void)state;
    world_begin();
    for (unsigned i = 0; i < WATCH_LOAD_AFTER_MISSES; i++) { /* that load has an operation, once */
        done(N1, putting(0, 4 * KIB));
    }
    stage_wait(world.stage, SECOND);
    assert_true(n1()->row_watch.is_complete);
    const uint64_t blocks = mishap_blocks_out();
    for (unsigned i = 0; i < 100; i++) {
        done(N1, putting(0, 4 * KIB));
    }
    assert_in_range(mishap_blocks_out(), 0, blocks);
}

static void what_idle_operations_have_kept_keeps_out_no_request(void **state)
{
    (void)state;
    settings.operations_bytes_max = 32 * ARENA_CHUNK_BYTES;
    world_begin();
    for (unsigned i = 0; i < 40; i++) {
        post(N1, inbox_of("ann"));
    }
    stage_wait(world.stage, CALM_MS);
    assert_true(counted(N1).overloaded > 0);
    assert_in_range(counted(N1).operation_bytes, 1, settings.operations_bytes_max);
    assert_done(N1, inbox_of("ann"));
}

static void a_node_with_few_operations_says_and_counts_that_it_is_overloaded(void **state)
{
    (void)state;
    for (uint32_t most = 1; most <= 3; most++) {
        settings.operations_max = most;
        world_begin();
        const struct message requests[] = {
            creating("club", "ann", "ann ben"),
            {.type = MESSAGE_REGISTER_READ,
             .register_read.id = id_of_name(ID_REGISTER, filler(1))}};
        for (size_t i = 0; i < COUNT_OF(requests); i++) {
            const uint64_t before = counted(N1).overloaded;
            const struct message *answer = ask(N1, requests[i]);
            assert_non_null(answer);
            assert_true(error_of(answer) == COLUMBA_OK ||
                        (error_of(answer) == ERR_OVERLOADED && counted(N1).overloaded > before));
        }
        world_renew();
    }
}

static void a_replica_counts_what_its_outbox_has_no_room_for(void **state)
{
    (void)state;
    settings.outbox_entries_max = 2;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    post(N1, sending("club", "ann", "one"));
    post(N1, sending("club", "ann", "two"));
    assert_int_not_equal(error_of(ask(N1, sending("club", "ann", "three"))), COLUMBA_OK);
    assert_int_equal(counted(N2).overloaded, 1);
}

static void the_members_that_were_used_longest_ago_make_room(void **state)
{
    (void)state;
    struct members_cache cache;
    const struct id ids[] = {id_of_number(1), id_of_number(2), id_of_number(3)};
    assert_int_equal(members_cache_init(&cache, memory_system(), 2), 0);
    for (unsigned i = 0; i < 20; i++) {
        struct members *members = members_cache_put(&cache, &ids[1 + i % 2], 1, false, ids, 3);
        assert_false(members->only_admins_send || members->has_blocked || members->is_pair);
        assert_int_equal(members->retention_s + members->channel_since, 0);
        members->only_admins_send = members->has_blocked = members->is_pair = true;
        members->channel_since = members->retention_s = 7;
    }
    assert_non_null(members_cache_get(&cache, &ids[1]));
    members_cache_put(&cache, &ids[0], 1, false, ids, 3);
    assert_null(members_cache_get(&cache, &ids[2]));
    assert_non_null(members_cache_get(&cache, &ids[1]));
    assert_int_equal(cache.members_held, 2 * 3);
    members_cache_clear(&cache);
}

/* ---- hints ---- */

static void a_replica_that_is_a_little_late_is_waited_for_each_time(void **state)
{
    (void)state;
    settings.operations_max = 16;
    settings.operations_bytes_max = MIB;
    world_begin();
    for (unsigned i = 0; i < 16; i++) {
        stage_node_hold(world.stage, N3);
        done(N1, putting(i, 32 * KIB));
        stage_node_release(world.stage, N3);
    }
    assert_int_equal(counted(N1).hints_kept, 0);
}

static uint32_t rows_on_n3(void)
{
    struct message read = {.type = MESSAGE_WIDE_READ,
                           .wide_read = {.partition = id_of_name(ID_WIDE, filler(1))}};
    return told(N3, at_level(CONSISTENCY_ONE, read))->wide_page.row_count;
}

static void hints_of_any_size_are_delivered(void **state)
{
    (void)state;
    world_begin();
    stage_node_dies(world.stage, N3);
    for (unsigned i = 0; i < 9; i++) {
        post(N1, putting(i, 256u << i));
    }
    stage_wait(world.stage, 1);
    world_mend();
    assert_int_equal(rows_on_n3(), 9);
}

static void a_hint_is_kept_if_it_just_fits(void **state)
{
    (void)state;
    world_begin();
    stage_node_dies(world.stage, N3);
    done(N1, putting(0, 100));
    const uint64_t bytes = counted(N1).hint_bytes;
    for (uint64_t lacking = 0; lacking < 2; lacking++) {
        world_mend();
        settings.hint_bytes_max = bytes - lacking;
        world_restart();
        stage_node_dies(world.stage, N3);
        done(N1, putting(0, 100));
        assert_int_equal(counted(N1).hints_dropped, lacking);
    }
}

static void hints_count_as_much_after_a_restart(void **state)
{
    (void)state;
    world_begin();
    stage_node_dies(world.stage, N3);
    done(N1, putting(0, 100));
    done(N1, putting(1, 100));
    const uint64_t bytes = counted(N1).hint_bytes;
    stage_node_restarts(world.stage, N1);
    stage_wait(world.stage, 1);
    assert_int_equal(counted(N1).hints, 2);
    assert_int_equal(counted(N1).hint_bytes, bytes);
}

static void one_batch_takes_so_many_hints_and_the_next_as_many(void **state)
{
    (void)state;
    const unsigned count = HINTS_BATCH_MAX_BYTES / WIDE_VALUE_MAX_BYTES;
    struct message put = putting(0, WIDE_VALUE_MAX_BYTES);
    world_begin();
    for (uint16_t node = N1; node <= N3; node++) {
        stage_core(world.stage, node)->row_watch.is_complete = true; /* so one round takes all */
    }
    stage_node_dies(world.stage, N3);
    for (unsigned i = 0; i < count; i++) {
        put.wide_write.partition = id_of_name(ID_WIDE, text_kept("%u", i));
        post(N1, put);
    }
    stage_wait(world.stage, 1);
    assert_int_equal(counted(N1).hints_dropped, 1);
    done(N1, put);
    assert_int_equal(counted(N1).hints_dropped, 1);
    stage_hints(world.stage, N1, false, true);
}

static void a_hint_that_is_not_durable_yet_when_the_node_is_back_follows_later(void **state)
{
    (void)state;
    for (size_t bytes = 1; bytes <= HINT_ROW_BYTES; bytes *= HINT_ROW_BYTES) {
        world_begin();
        stage_node_dies(world.stage, N3);
        stage_disk_stalls(world.stage, N1, true);
        done(N1, at_level(CONSISTENCY_ONE, putting(0, bytes)));
        stage_wait(world.stage, 5 * SECOND);
        stage_node_returns(world.stage, N3);
        stage_wait(world.stage, 5 * SECOND);
        world_mend();
        assert_int_equal(rows_on_n3(), 1);
        world_renew();
    }
}

static void a_hint_that_is_kept_while_others_are_delivered_follows_them(void **state)
{
    (void)state;
    world_begin();
    stage_node_dies(world.stage, N3);
    done(N1, putting(0, 1));
    stage_node_hold(world.stage, N3);
    stage_node_returns(world.stage, N3);
    stage_wait(world.stage, SECOND);
    stage_node_full(world.stage, N3, true);
    done(N1, putting(1, 1));
    world_mend();
    assert_int_equal(rows_on_n3(), 2);
}

static bool loses_the_count_of_hints(uint16_t node, struct effect *effect)
{
    (void)node;
    return effect->type != EFFECT_PUT || effect->write.key.data[0] != LOCAL_HINTED;
}

static void hints_that_were_not_counted_are_not_taken_from_the_count(void **state)
{
    (void)state;
    world_begin();
    stage_node_dies(world.stage, N3);
    world.meddle = loses_the_count_of_hints;
    done(N1, putting(0, 1));
    stage_node_restarts(world.stage, N1);
    assert_int_equal(counted(N1).hints, 0);
    stage_node_returns(world.stage, N3);
    stage_wait(world.stage, SECOND);
    assert_int_equal(rows_on_n3(), 1);
    assert_int_equal(counted(N1).hints, 0);
    assert_int_equal(counted(N1).hint_bytes, 0);
}

static void a_large_hint_is_kept(void)
{
    world_begin();
    stage_node_dies(world.stage, N3);
    done(N1, putting(0, 1));
    trouble_begin();
    const bool is_done = error_of(ask(N1, putting(1, HINT_ROW_BYTES))) == COLUMBA_OK;
    trouble_end();
    const struct core_counters counters = counted(N1);
    assert_true(!is_done || counters.hints + counters.hints_dropped == 2);
    world_mend();
    assert_true(!is_done || counted(N1).hints_delivered == counters.hints);
}

static void a_hint_is_counted_as_kept_or_as_dropped_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_large_hint_is_kept);
}

static void no_hint_is_kept_beyond_the_limit_for_all_nor_on_a_full_disk(void **state)
{
    (void)state;
    const struct message put = at_level(CONSISTENCY_ONE, putting(0, 1000));
    struct hinted hinted;
    settings.hints_bytes_max = 3800; /* for three */
    world_begin();
    stage_node_dies(world.stage, N3);
    stage_tell(world.stage, N1, &(struct event){.type = EVENT_DISK, .disk.is_full = true});
    done(N1, put);
    assert_int_equal(counted(N1).hints_dropped, 2); /* its own replica has missed it, too */
    stage_tell(world.stage, N1, &(struct event){.type = EVENT_DISK});
    stage_node_dies(world.stage, N2);
    const uint64_t since_ms = stage_unix_ms(world.stage);
    done(N1, put);
    done(N1, put);
    assert_int_equal(counted(N1).hints, 3);
    assert_int_equal(counted(N1).hints_dropped, 2 + 1);
    stage_node_restarts(world.stage, N1);
    core_hinted_get(n1(), N3, &hinted);
    assert_in_range(hinted.since_ms, since_ms, since_ms + 1);
    stage_hints(world.stage, N1, false, true);
    assert_int_equal(counted(N1).hints_dropped, 3);
    assert_int_equal(counted(N1).hints + counted(N1).hint_bytes, 0);
}

static unsigned blocks_left; /* the one at which it gets to 0 is refused, and no other */

static void *one_block_lacks(struct memory *memory, size_t size)
{
    (void)memory;
    return --blocks_left == 0 ? NULL : memory_allocate(memory_system(), size);
}

static void block_release(struct memory *memory, void *block)
{
    (void)memory;
    memory_release(memory_system(), block);
}

__typeof__(core_create) __real_core_create;

static void no_core_is_made_that_lacks_any_one_of_its_parts(void **state)
{
    (void)state;
    struct memory memory = {one_block_lacks, block_release};
    settings.quotas.rate[QUOTA_USER][QUOTA_BYTES] = 1;
    world_begin();
    struct core *made = NULL;
    for (unsigned lacking = 1; made == NULL; lacking++) {
        blocks_left = lacking;
        made = __real_core_create(&memory, core_config_of(n1()), n1()->cluster.topology);
    }
    assert_int_equal(blocks_left, 1);
    core_destroy(made);
}

static void a_node_is_not_drained_while_anything_waits_for_its_disk_but_with_hints_on_their_way(
    void **state)
{
    (void)state;
    world_begin();
    done(N2, creating("club", "ann", "ben"));
    assert_int_equal(counted(N1).log_unfolded, 2);
    stage_disk_stalls(world.stage, N1, true);
    done(N2, ruling(CONTACT_ASKS, "ben", ""));
    assert_int_equal(core_in_flight(n1()), 2); /* the batch, and who waits for it */
    stage_disk_stalls(world.stage, N1, false);
    stage_node_dies(world.stage, N3);
    done(N1, putting(0, 1));
    stage_node_hold(world.stage, N3);
    stage_node_returns(world.stage, N3);
    stage_wait(world.stage, SECOND);
    assert_true(counted(N1).operations > 0);
    assert_int_equal(core_in_flight(n1()), 0);
}

static uint64_t last_asked;

static bool notes_who_asks(uint16_t node, struct effect *effect)
{
    (void)node;
    last_asked = effect->type == EFFECT_SEND ? effect->send.request_id : last_asked;
    return effect->type != EFFECT_SEND;
}

static void a_read_of_the_disk_that_a_running_operation_has_not_asked_for_is_late_too(void **state)
{
    (void)state;
    world_begin();
    world.meddle = notes_who_asks;
    post(N1, putting(0, 1));
    stage_wait(world.stage, 1);
    stage_tell(world.stage, N1,
               &(struct event){.type = EVENT_READ_DONE, .read_done.read_id = last_asked});
    assert_int_equal(counted(N1).late_answers, 1);
}

int test_coordinator_node(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_clock_settles_anew_after_a_jump_and_after_it_was_wrong),
        WORLD_TEST(the_time_is_not_known_behind_one_that_the_clock_has_stood_by),
        WORLD_TEST(the_time_is_known_once_the_others_agree_with_it),
        WORLD_TEST(the_confirmed_time_runs_on_while_a_clock_that_was_set_is_not_confirmed),
        WORLD_TEST(a_node_that_has_started_alone_reads_only_at_one),
        WORLD_TEST(nothing_ages_by_a_clock_that_no_majority_has_confirmed),
        WORLD_TEST(the_time_is_not_known_after_a_start_with_clocks_that_were_set_back),
        WORLD_TEST(stamps_come_back_with_a_clock_that_is_put_right),
        WORLD_TEST(clients_are_told_how_wrong_the_clock_is_as_far_as_there_is_room),
        WORLD_TEST(clients_are_to_wait_for_nodes_that_have_stopped_to_start_again),
        WORLD_TEST(a_peer_is_told_that_it_has_asked_what_only_clients_may),
        WORLD_TEST(what_nobody_has_asked_for_is_counted_as_late),
        WORLD_TEST(an_operator_sees_that_comparisons_wait_for_a_node),
        WORLD_TEST(the_row_of_a_task_is_written_when_that_changes_and_not_with_others),
        WORLD_TEST(events_that_a_start_has_read_back_are_folded_though_nothing_else_is_due),
        WORLD_TEST(requests_leave_no_memory_behind),
        WORLD_TEST(what_idle_operations_have_kept_keeps_out_no_request),
        WORLD_TEST(a_node_with_few_operations_says_and_counts_that_it_is_overloaded),
        WORLD_TEST(a_replica_counts_what_its_outbox_has_no_room_for),
        WORLD_TEST(the_members_that_were_used_longest_ago_make_room),
        WORLD_TEST(a_replica_that_is_a_little_late_is_waited_for_each_time),
        WORLD_TEST(hints_of_any_size_are_delivered),
        WORLD_TEST(a_hint_is_kept_if_it_just_fits),
        WORLD_TEST(hints_count_as_much_after_a_restart),
        WORLD_TEST(one_batch_takes_so_many_hints_and_the_next_as_many),
        WORLD_TEST(a_hint_that_is_not_durable_yet_when_the_node_is_back_follows_later),
        WORLD_TEST(a_hint_that_is_kept_while_others_are_delivered_follows_them),
        WORLD_TEST(hints_that_were_not_counted_are_not_taken_from_the_count),
        WORLD_TEST(a_hint_is_counted_as_kept_or_as_dropped_whatever_goes_wrong),
        WORLD_TEST(no_hint_is_kept_beyond_the_limit_for_all_nor_on_a_full_disk),
        WORLD_TEST(no_core_is_made_that_lacks_any_one_of_its_parts),
        WORLD_TEST(
            a_node_is_not_drained_while_anything_waits_for_its_disk_but_with_hints_on_their_way),
        WORLD_TEST(a_read_of_the_disk_that_a_running_operation_has_not_asked_for_is_late_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
