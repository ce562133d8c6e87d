/*
 * What all requests of a core go through: operations, their questions and parts, effects, answers.
 */
#include "solo.h"

#include "node/core/retune.h"
#include "node/core/state.h"
#include "solo_hindrance.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/parts.h"
#include "node/core/machine/tail.h"

/* ---- operations ---- */

static void clients_get_half_of_the_memory_and_replicas_a_quarter_more(void **state)
{
    (void)state;
    solo.config.operations_bytes_max = 8 * MIB;
    solo_start();
    struct op *large = op_begin(solo.core);
    for (unsigned eighths = 1; eighths < 8; eighths++) {
        assert_non_null(arena_allocate(&large->arena, MIB + KIB));
        struct op *const begun[] = {op_begin_coordinated(solo.core), op_begin(solo.core)};
        for (unsigned i = 0; i < COUNT_OF(begun); i++) {
            assert_int_equal(begun[i] != NULL, eighths < 4 + 2 * i);
            if (begun[i] != NULL) {
                op_end(solo.core, begun[i]);
            }
        }
        solo_play();
    }
    op_end(solo.core, large);
    solo_play();
    conversation_make("club", "ann", NULL);
}

static void a_place_that_was_used_as_often_as_can_be_counted_still_has_a_name(void **state)
{
    (void)state;
    struct op *op = op_begin(solo.core);
    op_end(solo.core, op);
    solo_play();
    op->generation = (1u << 24) - 1;
    assert_ptr_equal(op_begin(solo.core), op);
    assert_int_equal(op->generation, 1);
    assert_ptr_equal(op_find(solo.core, op_reference(op)), op);
    assert_null(op_find(solo.core, UINT64_MAX));
    op_end(solo.core, op);
}

static unsigned calls;

static void call_count(struct core *core, struct op *op)
{
    (void)core;
    assert_int_equal(op->status.error, COLUMBA_OK);
    calls++;
}

static void each_kind_of_deadline_has_its_time_from_when_it_was_set_last(void **state)
{
    (void)state;
    const uint64_t times_ms[DEADLINE_CLASSES] = {
        solo.config.write_timeout_ms, solo.config.read_timeout_ms,
        SILENCE_FACTOR * solo.config.speculative_read_ms, PAUSE_MS};
    for (enum deadline_class kind = 0; kind < DEADLINE_CLASSES; kind++) {
        struct op *const ops[] = {op_begin(solo.core), op_begin(solo.core), op_begin(solo.core)};
        calls = 0;
        op_deadline_set(solo.core, ops[0], DEADLINE_PAUSE, call_count);
        solo_wait(1);
        for (size_t i = 0; i < COUNT_OF(ops); i++) {
            op_deadline_set(solo.core, ops[i], kind, i == 1 ? call_count : op_end);
        }
        op_deadline_clear(ops[1]);
        assert_int_equal(op_table_next_due_ms(&solo.core->ops), solo.now_ms + times_ms[kind]);
        solo_wait(times_ms[kind] - 1);
        assert_int_equal(solo_counters().operations, 3);
        solo_wait(1);
        assert_true(solo_counters().operations == 1 && calls == 0);
        op_end(solo.core, ops[1]);
    }
}

static void a_reloaded_timeout_also_shortens_the_deadlines_in_flight(void **state)
{
    (void)state;
    for (enum deadline_class kind = DEADLINE_WRITE; kind <= DEADLINE_READ; kind++) {
        struct core_config config = solo.config;
        struct op *ops[] = {op_begin(solo.core), op_begin(solo.core)};
        assert_true(core_retune(solo.core, &config));
        op_deadline_set(solo.core, ops[0], kind, op_end);
        *(kind == DEADLINE_WRITE ? &config.write_timeout_ms : &config.read_timeout_ms) = 100;
        assert_true(core_retune(solo.core, &config));
        op_deadline_set(solo.core, ops[1], kind, op_end);
        solo_wait(99);
        assert_int_equal(solo_counters().operations, 2);
        solo_wait(1);
        assert_int_equal(solo_counters().operations, 0);
    }
}

static void a_whole_goes_on_after_its_last_part_unless_it_has_moved_on_or_ended(void **state)
{
    (void)state;
    enum { WAITS, MOVES_ON, ENDS };
    for (unsigned how = WAITS; how <= ENDS; how++) {
        struct parts parts;
        struct op *whole = op_begin(solo.core);
        calls = 0;
        whole->status.error = ERR_TIMEOUT; /* of the stage before */
        parts_begin(&parts, call_count);
        solo.failing_allocation = 1;
        assert_null(part_begin(solo.core, whole, &parts, 0, sizeof(struct part)));
        solo_operations_fill();
        assert_null(part_begin(solo.core, whole, &parts, 0, sizeof(struct part)));
        solo_operations_free();
        struct op *part = part_begin(solo.core, whole, &parts, 0, sizeof(struct part));
        parts_wait(solo.core, whole, &parts);
        if (how != WAITS) {
            how == ENDS ? op_end(solo.core, whole) : op_phase_next(whole);
        }
        part_end(solo.core, part);
        assert_int_equal(calls, how == WAITS);
        if (how != ENDS) {
            op_end(solo.core, whole);
        }
        solo_play();
    }
}

/* ---- questions ---- */

static const struct message question = {.type = MESSAGE_LISTENING};

static void answer_count(struct core *core, struct op *op, uint16_t node,
                         const struct message *message)
{
    (void)node;
    (void)message;
    call_count(core, op);
}

static void peer_answers(uint16_t node, op_ref asker)
{
    solo_step(&(struct event){.type = EVENT_ANSWER, .answer = {node, asker, &question}});
}

static void a_question_that_cannot_be_noted_or_sent_is_counted_and_each_other_heard_once(
    void **state)
{
    (void)state;
    enum { NODES = 2 * OP_QUESTIONS_FEW };
    for (unsigned at = 1; at <= NODES; at++) {
        solo_reopen(NODES, 1);
        solo_start();
        struct op *op = op_begin(solo.core);
        op->answered = answer_count;
        calls = 0;
        solo.failing_allocation = at;
        for (uint16_t node = NODES - 1; node >= PEER; node--) {
            mail_ask(solo.core, node, op_reference(op), &question);
        }
        solo_play();
        assert_int_equal(solo_counters().effects_dropped, 1);
        assert_int_equal(solo.said_count, NODES - 2);
        for (unsigned i = 0; i < 2 * solo.said_count; i++) {
            peer_answers(solo.said[i / 2]->to, op_reference(op));
            assert_int_equal(calls, i / 2 + 1);
        }
        op_end(solo.core, op);
    }
}

static void tail_heard(struct core *core, struct tail *tail, uint16_t node,
                       const struct message *message)
{
    (void)core;
    (void)node;
    (void)message;
    tail->awaited--;
}

static void tail_over(struct core *core, struct op *op, struct tail *tail)
{
    (void)tail;
    call_count(core, op);
}

/* A stage that has ended without the peer's answer. */
static op_ref stage_leave(struct op *op)
{
    const op_ref asker = op_reference(op);
    struct tail *tail = op_allocate(op, sizeof *tail);
    *tail = (struct tail){.awaited = 1, .heard = tail_heard, .over = tail_over};
    mail_ask(solo.core, PEER, asker, &question);
    tail_add(op, tail);
    op_phase_next(op);
    return asker;
}

static void an_operation_stays_for_each_of_its_tails_and_piles_up_no_other_questions(void **state)
{
    (void)state;
    for (unsigned first = 0; first <= 1; first++) {
        struct op *op = op_begin(solo.core);
        const op_ref stages[] = {stage_leave(op), stage_leave(op)};
        const size_t used_bytes = op->arena.used_bytes;
        for (unsigned i = 0; i < 100; i++) {
            mail_ask(solo.core, PEER, op_reference(op), &question);
            op_phase_next(op);
        }
        assert_int_equal(op->arena.used_bytes, used_bytes);
        calls = 0;
        op_end(solo.core, op);
        peer_answers(PEER, stages[first]);
        assert_int_equal(calls, 0);
        peer_answers(PEER, stages[1 - first]);
        assert_true(calls == 2 && core_in_flight(solo.core) == 0);
        peer_answers(PEER, stages[first]);
        assert_int_equal(solo_counters().late_answers, first + 1);
    }
}

static void tails_are_waited_for_with_a_part_of_the_places_and_of_the_memory_and_not_for_long(
    void **state)
{
    (void)state;
    solo.config.operations_max = 5 * TAILS_PART;
    solo.config.operations_bytes_max = 2 * MIB * TAILS_PART;
    solo_start();
    for (unsigned round = 0; round < 4; round++) {
        const bool is_large = round % 2 == 1;
        calls = 0;
        for (unsigned i = 0; i < 6; i++) {
            struct op *op = op_begin(solo.core);
            assert_non_null(arena_allocate(&op->arena, is_large ? MIB : 1));
            stage_leave(op);
            op_end(solo.core, op);
            solo_play();
        }
        solo_wait(solo.config.write_timeout_ms - 1);
        assert_int_equal(6 - calls, is_large ? 2 : 5);
        solo_wait(1);
        assert_int_equal(calls, 6);
    }
}

/* ---- effects ---- */

static void an_effect_has_bytes_of_its_own_or_is_none(void **state)
{
    (void)state;
    struct effects *effects = &solo.core->effects;
    for (unsigned at = 1; solo.failing_allocation == 0; at++) {
        char text[] = "abc";
        const struct slice a = slice_of(text, 1), b = slice_of(text + 1, 1),
                           c = slice_of(text + 2, 1);
        solo.failing_allocation = at;
        const bool are_made[] = {
            effects_push(effects, &(struct push_target){.user = a, .device = b, .token = c}),
            effects_read(effects, 1,
                         &(struct read_query){
                             .begin = a, .end = b, .keys = c, .limit_rows = 1, .limit_bytes = 1}),
        };
        assert_int_equal(are_made[0] && are_made[1], solo.failing_allocation > 0);
        memset(text, 0, sizeof text);
        struct effect effect;
        for (size_t i = 0; i < COUNT_OF(are_made); i++) {
            if (are_made[i]) {
                assert_true(effects_next(effects, &effect));
                assert_text(i == 0 ? effect.push.user : effect.read.query.begin, "a");
                assert_text(i == 0 ? effect.push.device : effect.read.query.end, "b");
                assert_text(i == 0 ? effect.push.token : effect.read.query.keys, "c");
            }
        }
        assert_false(effects_next(effects, &effect));
    }
}

static uint64_t committing;

static void assert_not_durable(void)
{
    assert_false(core_is_durable(solo.core, committing));
    assert_false(core_is_durable(solo.core, committing + 1));
}

static void a_batch_is_durable_after_its_commit_and_an_empty_one_with_those_before(void **state)
{
    (void)state;
    const struct key_bytes key = local_meta_key("test");
    committing = core_versions_set(solo.core, solo.topology->version, solo.topology->version);
    solo.failing_allocation = 1;
    assert_false(batch_write(solo.core, EFFECT_PUT, key_slice(&key), TEXT("value")));
    assert_true(core_is_durable(solo.core, committing));
    assert_true(batch_write(solo.core, EFFECT_PUT, key_slice(&key), TEXT("value")));
    solo.failing_allocation = 1;
    assert_false(batch_write(solo.core, EFFECT_PUT, key_slice(&key), TEXT("value")));
    assert_not_durable();
    solo.while_committing = assert_not_durable;
    solo_play();
    assert_true(core_is_durable(solo.core, committing) &&
                core_is_durable(solo.core, committing + 1));
    assert_false(core_is_durable(solo.core, committing + 2));
}

static void the_row_of_a_task_that_finds_no_memory_goes_into_a_later_batch(void **state)
{
    (void)state;
    struct tasks *tasks = core_tasks(solo.core);
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        task_end(tasks, task_begin(tasks, TASK_FLUSH, 1), 2, COLUMBA_OK, NULL);
    }
    for (unsigned at = 1; at <= 10; at++) {
        solo_play();
        const uint64_t first = task_begin(tasks, TASK_FLUSH, 1)->id;
        task_begin(tasks, TASK_FLUSH, 1);
        solo.failing_allocation = at;
        tasks_batch_close(solo.core);
        assert_int_equal(solo.failing_allocation, 0);
        solo_play();
        const struct key_bytes end = local_sequence_key(LOCAL_TASK, UINT64_MAX);
        assert_int_equal(local_rows(local_sequence_key(LOCAL_TASK, first), end), 2);
        assert_int_equal(local_rows(local_sequence_key(LOCAL_TASK, 0), end), TASKS_MAX);
    }
}

/* ---- answers ---- */

static enum columba_error told_of(enum columba_error error, uint64_t connection)
{
    core_refuse(solo.core, connection, 1, error, NULL);
    solo_play();
    return error_of(solo_answer(1));
}

static void peer_stops(void)
{
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .has_stopped = true}});
}

static void clients_are_to_wait_for_a_moment_for_who_is_not_heard_of_yet_or_starts_again(
    void **state)
{
    (void)state;
    assert_int_equal(told_of(ERR_UNAVAILABLE, 1), ERR_UNAVAILABLE);
    solo.core->cluster.peers[PEER].is_heard = false;
    solo_wait(2 * SECOND_MS - 1);
    assert_int_equal(told_of(ERR_UNAVAILABLE, CONNECTION_OWN), ERR_STARTING);
    assert_int_equal(told_of(ERR_TIMEOUT, 1), ERR_TIMEOUT);
    solo_wait(1);
    solo_peer_is(PEER, false);
    assert_int_equal(told_of(ERR_UNAVAILABLE, 1), ERR_UNAVAILABLE);

    solo_peer_is(PEER, true);
    peer_stops();
    solo_wait(5 * SECOND_MS - 1);
    peer_stops(); /* no news */
    assert_int_equal(told_of(ERR_UNAVAILABLE, 1), ERR_STARTING);
    assert_int_equal(told_of(ERR_UNAVAILABLE, CONNECTION_OWN), ERR_UNAVAILABLE);
    assert_int_equal(told_of(ERR_TIMEOUT, 1), ERR_TIMEOUT);
    solo_wait(1);
    assert_int_equal(told_of(ERR_UNAVAILABLE, 1), ERR_UNAVAILABLE);
}

static void clients_are_told_how_wrong_the_clock_is_now_and_the_node_itself_is_served(void **state)
{
    (void)state;
    const size_t sizes[] = {CLOCK_TEXT_BYTES, 5, 0, CLOCK_TEXT_BYTES - 1};
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        solo_step(&(struct event){.type = EVENT_CLOCK, .clock_judged.text = letters(sizes[i])});
        const struct message *answer = ask(MESSAGE(INBOX_READ, .inbox_read.user = user_of("ann")));
        assert_int_equal(error_of(answer), ERR_CLOCK_WRONG);
        assert_bytes_equal(answer->status.text, letters(sizes[i] - (i == 0)));
        assert_false(clock_refuses(
            solo.core,
            &(struct event){EVENT_REQUEST, .request = {CONNECTION_OWN, .node = NODE_NONE}}));
        assert_int_equal(solo_counters().clock_wrong, i + 1);
    }
}

static void devices_are_served_by_a_quorum_of_where_their_keyspace_is_read(void **state)
{
    (void)state;
    const enum consistency reads[] = {CONSISTENCY_LOCAL_ONE, CONSISTENCY_LOCAL_QUORUM,
                                      CONSISTENCY_ONE, CONSISTENCY_ALL};
    struct id user = user_of("ann");
    for (size_t i = 0; i < COUNT_OF(reads); i++) {
        levels_set(1, reads[i], reads[COUNT_OF(reads) - 1 - i]);
        for (uint16_t keyspace = 0; keyspace <= 2; keyspace++) { /* the last one is not there */
            id_keyspace_set(&user, keyspace);
            assert_int_equal(cluster_device_level(&solo.core->cluster, &user),
                             keyspace == 1 && i < 2 ? CONSISTENCY_LOCAL_QUORUM
                                                    : CONSISTENCY_QUORUM);
        }
    }
}

static void what_idle_operations_have_kept_makes_room_for_the_next(void **state)
{
    (void)state;
    struct op *ops[64];
    size_t count = 0;
    solo.config.operations_bytes_max = 64 * KIB;
    solo_start();
    struct op *without_memory = op_begin(solo.core);
    arena_clear(&without_memory->arena);
    while (count < COUNT_OF(ops) && (ops[count] = op_begin(solo.core)) != NULL) {
        assert_non_null(op_allocate(ops[count++], KIB));
    }
    assert_in_range(count, 2, COUNT_OF(ops) - 1);
    op_end(solo.core, without_memory); /* as the longest idle, it must not hide the others */
    while (count > 0) {
        op_end(solo.core, ops[--count]);
    }
    solo_play();
    assert_non_null(ops[0] = op_begin_coordinated(solo.core));
    op_end(solo.core, ops[0]);
}

static void a_peer_that_has_nothing_to_write_waits_for_nobody_elses_commit(void **state)
{
    (void)state;
    const struct id club = conversation_of("club");
    struct message *fanout = fanout_of(user_of("ann"), HAPPENED_ACT, club, club);
    fanout->fanout.user_count = 0;
    assert_peer_asked(write_of(PARTITION_CONVERSATION, club, NOTHING), COLUMBA_OK);
    assert_peer_asked(fanout, COLUMBA_OK);
}

static void a_task_that_failed_says_why_after_a_start(void **state)
{
    (void)state;
    struct task *task = task_begin(core_tasks(solo.core), TASK_FLUSH, 1);
    const uint64_t id = task->id;
    task_end(core_tasks(solo.core), task, 2, ERR_DISK_FULL, NULL);
    solo_play();
    solo_start();
    assert_int_equal(task_find(core_tasks(solo.core), id)->error, ERR_DISK_FULL);
}

static void a_node_is_alive_to_itself_and_does_not_part_if_it_is_to_join_again(void **state)
{
    (void)state;
    solo_peer_is(SELF, false);
    assert_true(cluster_is_alive(&solo.core->cluster, SELF));
    struct topology_node *self = (void *)(uintptr_t)&solo.topology->nodes[solo_position(SELF)];
    self->state = MEMBER_PARTING;
    assert_true(cluster_is_parting(&solo.core->cluster));
    self->goes_on = true;
    assert_false(cluster_is_parting(&solo.core->cluster));
}

int test_solo_machine(void)
{
    const struct CMUnitTest tests[] = {
        TEST(clients_get_half_of_the_memory_and_replicas_a_quarter_more),
        TEST(a_place_that_was_used_as_often_as_can_be_counted_still_has_a_name),
        TEST(each_kind_of_deadline_has_its_time_from_when_it_was_set_last),
        TEST(a_reloaded_timeout_also_shortens_the_deadlines_in_flight),
        TEST(a_whole_goes_on_after_its_last_part_unless_it_has_moved_on_or_ended),
        TEST(a_question_that_cannot_be_noted_or_sent_is_counted_and_each_other_heard_once),
        TEST(an_operation_stays_for_each_of_its_tails_and_piles_up_no_other_questions),
        TEST(tails_are_waited_for_with_a_part_of_the_places_and_of_the_memory_and_not_for_long),
        TEST(an_effect_has_bytes_of_its_own_or_is_none),
        TEST(a_batch_is_durable_after_its_commit_and_an_empty_one_with_those_before),
        TEST(the_row_of_a_task_that_finds_no_memory_goes_into_a_later_batch),
        TEST(clients_are_to_wait_for_a_moment_for_who_is_not_heard_of_yet_or_starts_again),
        TEST(clients_are_told_how_wrong_the_clock_is_now_and_the_node_itself_is_served),
        TEST(devices_are_served_by_a_quorum_of_where_their_keyspace_is_read),
        TEST(what_idle_operations_have_kept_makes_room_for_the_next),
        TEST(a_peer_that_has_nothing_to_write_waits_for_nobody_elses_commit),
        TEST(a_task_that_failed_says_why_after_a_start),
        TEST(a_node_is_alive_to_itself_and_does_not_part_if_it_is_to_join_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
