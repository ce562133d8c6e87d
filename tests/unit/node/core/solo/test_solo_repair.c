/*
 * Comparing with peers, and being rebuilt from them: when a node asks what, what it makes of
 * answers that are none, and what its task shows. The peers have one store between them.
 */
#include "solo.h"

#include "node/core/machine/keyspace_tokens.h"
#include "node/core/replica/compare.h"
#include "node/core/state.h"
#include "tests/unit/node/core/support/given.h"
#include "node/core/task/repair/scrub_report.h"
#include "node/core/task/repair/givers.h"
#include "node/store/scan/summary.h"
#include "proto/happening.h"
#include "tests/unit/support/ring_cluster.h"
#include "tests/sim/model/found.h"
#include "tests/unit/node/core/support/congestion.h"

#define THIRD 2u
#define RATE (1u * MIB)
#define QUESTIONS_MAX 512u

struct question {
    uint64_t at_ms;
    uint16_t to;
    struct message_compare compare;
};

static struct {
    struct engine *engine;
    uint32_t claimed_bytes; /* as looked at; 0: the truth */
    bool is_busy;
    uint16_t rebuilding; /* who says so; SELF: nobody */
    /* In place of the answer that is given. */
    const struct message *(*twist)(const struct question *question, const struct message *answer);
    struct question questions[QUESTIONS_MAX];
    unsigned count;
} peers;

static const struct message *compared(const struct said *asked)
{
    static struct message answer;
    assert_true(peers.count < QUESTIONS_MAX);
    struct question *question = &peers.questions[peers.count++];
    *question = (struct question){solo.now_ms, asked->to, asked->message.compare};
    assert_int_equal(question->compare.topology_version, solo.topology->version);
    assert_in_range(question->compare.unix_ms, solo.unix_ms - solo.config.forget_after_ms,
                    solo.unix_ms - CLOCK_WRONG_MS);
    assert_true(question->compare.lost != 0 || !core_is_rebuilding(solo.core));
    const struct read_query query = compare_query(solo.core, &question->compare);
    const struct slice found = found_view(peers.engine, &query).packed;
    struct writer summary = writer_with(found.size + 1);
    writer_bytes(&summary, found);
    if (peers.claimed_bytes > 0) {
        bytes_put_u32_be(summary.begin, peers.claimed_bytes);
    }
    answer = *MESSAGE(COMPARED, .compared = {.summary = writer_done(&summary),
                                             .is_rebuilding = asked->to == peers.rebuilding,
                                             .is_busy = peers.is_busy});
    return peers.twist == NULL ? &answer : peers.twist(question, &answer);
}

/* Whatever they have said they have, a read finds nothing there. */
static const struct message *peers_answer(const struct said *asked)
{
    static struct message answer;
    switch (asked->message.type) {
    case MESSAGE_COMPARE:
        return compared(asked);
    case MESSAGE_READ:
        answer = (struct message){.type = MESSAGE_ROWS};
        answer.rows.digest = letters((asked->message.read.flags & READ_DIGEST) != 0 ? 16 : 0);
        return &answer;
    case MESSAGE_LOGS_READ:
        answer = (struct message){.type = MESSAGE_LOGS};
        return &answer;
    default:
        answer = (struct message){.type = MESSAGE_WRITTEN};
        return &answer;
    }
}

static const struct message *silence(const struct question *question, const struct message *answer)
{
    (void)question;
    (void)answer;
    return NULL;
}

static void peers_close(void)
{
    if (peers.engine != NULL) {
        peers.engine->table->close(peers.engine);
    }
    memset(&peers, 0, sizeof peers);
}

/* All nodes have all rows. Not started yet. */
static void ring_open(unsigned nodes)
{
    solo_reopen(nodes, nodes);
    peers_close();
    peers.engine = engine_memory_open(memory_system());
    solo.peers = peers_answer;
    solo.config.repair_bytes_per_s = RATE;
}

static void row_put(struct engine *engine, uint64_t token, struct id id, size_t bytes)
{
    const struct cell cell = {
        .column = COLUMN_REGISTER_STATE, .timestamp = 1, .value = letters(bytes)};
    const struct key_bytes key =
        row_key_encode(&(struct row_key){.token = token, .partition = id, .table = TABLE_REGISTER});
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&key), row_build(&solo.arena, &cell, 1));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* Each of a partition of its own, in the ring's first range. */
static void rows_put(struct engine *engine, unsigned count, size_t bytes)
{
    for (uint64_t number = 0; count > 0; number++) {
        const struct id id = id_of_name(ID_REGISTER, u64_bytes(number));
        const uint64_t token = token_of_partition(PARTITION_REGISTER, &id);
        if (token < UINT64_MAX / solo.topology->node_count) {
            row_put(engine, token, id, bytes);
            count--;
        }
    }
}

static uint64_t piece_first(uint64_t piece)
{
    return piece << SEGMENT_SHIFT;
}

static unsigned ranges_count(void)
{
    unsigned count = 0;
    uint64_t last = UINT64_MAX;
    do {
        last = placement_range_at(solo.topology, last + 1).up_to;
        count++;
    } while (last != UINT64_MAX);
    return count;
}

static uint64_t first_of(const struct question *question)
{
    return bytes_get_u64_be(question->compare.begin.data);
}

static bool is_about(const struct question *question, uint64_t token)
{
    return first_of(question) <= token && token <= token_before_key(question->compare.end);
}

/* ---- comparisons ---- */

static void catch_up_start(void)
{
    solo.config.is_rebuilding = true;
    solo_start();
    solo.core->streaming.is_under_way = false;
}

static const struct task *all_order(void)
{
    solo_step(&(struct event){.type = EVENT_REPAIR});
    return task_running(core_tasks(solo.core), TASK_REPAIR);
}

static void each_comparison_has_a_key_of_its_own_and_says_what_is_over(void **state)
{
    (void)state;
    ring_open(2);
    solo_start();
    const struct task *task = all_order();
    solo_wait(SECOND_MS);
    assert_int_equal(task->state, TASK_DONE);
    assert_int_not_equal(peers.questions[0].compare.hash_key, peers.questions[1].compare.hash_key);
    assert_false(fold_for_is_of_lost(peers.questions[0].compare.lost));
}

/* The workers share one rate, and a catch-up's sums may take sixteen times repair_rate. */
static void a_catch_up_keeps_to_its_rate(void **state)
{
    (void)state;
    for (uint32_t is_exaggerated = 0; is_exaggerated <= 1; is_exaggerated++) {
        const uint32_t most =
            ROW_MAX_BYTES + COMPARE_BYTES_MAX; /* that one response can be about */
        ring_open(2);
        solo.config.repair_bytes_per_s = most / 16;
        solo.config.compare_rows_max = 1;
        rows_put(solo.engine, 30, 1);
        rows_put(peers.engine, 30, 1);
        peers.claimed_bytes = is_exaggerated ? UINT32_MAX : most;
        catch_up_start();
        solo_wait(solo.config.write_timeout_ms + 20 * SECOND_MS);
        assert_in_range(peers.count, 18, 20 + SCRUB_WORKERS + 1);
    }
}

static void rows_that_are_mended_count_against_the_rate_and_show_in_the_task(void **state)
{
    (void)state;
    ring_open(2);
    solo.config.repair_bytes_per_s = RATE / 64; /* an order has 64 times as much */
    rows_put(solo.engine, 1, RATE / 4);
    solo_start();
    const struct task *task = all_order();
    /* It is summed up, then listed. */
    solo_wait(SECOND_MS / 2 - 50);
    assert_int_equal(task->state, TASK_RUNNING);
    solo_wait(2 * SECOND_MS);
    assert_int_equal(task->state, TASK_DONE);
    assert_int_equal(task->found, 1);
    assert_int_equal(task->mended, 1);
    task = all_order(); /* the peer has not kept it */
    solo_wait(3 * SECOND_MS);
    assert_true(task->found == 1 && task->mended == 1);
    assert_int_equal(solo_counters().comparison_repairs, 2);
}

static const struct message *said_instead;

static const struct message *another(const struct question *question, const struct message *answer)
{
    (void)question;
    (void)answer;
    return said_instead;
}

static void what_is_no_answer_is_counted_and_after_any_failure_there_is_a_pause(void **state)
{
    (void)state;
    const struct {
        const struct message *answer;
        unsigned counted;
    } cases[] = {
        {MESSAGE(STATUS, .status = {.error = ERR_OVERLOADED}), 0},
        {MESSAGE(COMPARED, .compared = {.error = ERR_OVERLOADED}), 0},
        {MESSAGE(STATUS, .status = {.error = COLUMBA_OK}), 1},
        {MESSAGE(WRITTEN, .written = {.error = ERR_OVERLOADED}), 1},
        {MESSAGE(COMPARED, .compared = {.summary = TEXT("?")}), 1},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        ring_open(2);
        solo_start();
        peers.twist = another;
        said_instead = cases[i].answer;
        all_order();
        solo_wait(SECOND_MS - 1);
        assert_int_equal(peers.count, SCRUB_WORKERS);
        assert_int_equal(solo_counters().comparisons_refused, SCRUB_WORKERS * cases[i].counted);
    }
}

static void a_key_that_is_none_is_counted(void **state)
{
    (void)state;
    ring_open(2);
    row_put(peers.engine, 5, user_of("not of this token"), 1);
    solo_start();
    const struct task *task = all_order();
    solo_wait(SECOND_MS);
    assert_int_equal(task->state, TASK_RUNNING);
    assert_int_equal(solo_counters().comparisons_refused, 1);
}

static void whatever_allocation_fails_all_is_compared_in_the_end(void **state)
{
    (void)state;
    for (unsigned at = 1; solo.failing_allocation == 0; at++) {
        ring_open(2);
        solo.config.repair_pause_ms = 100;
        rows_put(solo.engine, 1, 1);
        solo_start();
        const struct task *task = all_order();
        solo.failing_allocation = at;
        for (unsigned i = 0; i < 20 && task->state == TASK_RUNNING; i++) {
            solo_wait(SECOND_MS);
        }
        assert_int_equal(task->state, TASK_DONE);
    }
}

static unsigned questions_about(uint64_t token)
{
    unsigned count = 0;
    for (unsigned i = 0; i < peers.count; i++) {
        count += is_about(&peers.questions[i], token) ? 1 : 0;
    }
    return count;
}

static void a_catch_up_goes_on_without_a_replica_and_then_asks_only_that_one_at_once(void **state)
{
    (void)state;
    ring_open(3);
    catch_up_start();
    solo_peer_is(THIRD, false);
    solo_wait(solo.config.write_timeout_ms + 1500);
    assert_true(replica_has_given(solo.core, PEER, UINT64_MAX / 2) &&
                core_is_rebuilding(solo.core));
    peers.count = 0;
    solo_peer_is(THIRD, true);
    solo_wait(50);
    assert_true(replica_has_given(solo.core, THIRD, UINT64_MAX / 2));
    for (unsigned i = 0; i < peers.count; i++) {
        assert_int_equal(peers.questions[i].to, THIRD);
    }
}

static void who_says_that_it_is_being_rebuilt_is_no_giver(void **state)
{
    (void)state;
    ring_open(2);
    catch_up_start();
    const struct replica_set *replicas = placement_replicas(solo.topology, 0);
    assert_int_not_equal(givers_of(solo.core, replicas).whole, 0);
    peers.rebuilding = PEER;
    solo.core->logs_take.is_done = true;
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_int_equal(givers_of(solo.core, replicas).whole, 0);
}

static void clock_is(bool is_right)
{
    solo_step(&(struct event){.type = EVENT_CLOCK, .clock_judged.is_trusted = is_right});
    solo_wait(2 * SECOND_MS);
}

static void nothing_is_repaired_through_a_time_by_a_wrong_clock(void **state)
{
    (void)state;
    ring_open(2);
    solo_start();
    all_order();
    solo_wait(SECOND_MS);
    assert_int_not_equal(core_repaired_through_ms(solo.core, 0, 1), 0);
    solo.unix_ms += DAY_MS;
    clock_is(false);
    assert_int_equal(core_repaired_through_ms(solo.core, 0, 1), 0);
    const struct task *task = all_order();
    solo_wait(2 * SECOND_MS);
    solo.unix_ms -= DAY_MS;
    clock_is(true);
    assert_int_equal(task->state, TASK_DONE);
    assert_in_range(core_repaired_through_ms(solo.core, 0, 1), 1, solo.unix_ms);
}

/* ---- orders ---- */

static void an_order_says_whom_it_waits_for_and_gives_up_on_it(void **state)
{
    (void)state;
    ring_open(3);
    solo_start();
    solo_peer_is(THIRD, false);
    const struct task *task = all_order();
    solo_wait(1);
    assert_text(task->awaited, "n2");
    solo_wait(2 * SECOND_MS);
    assert_int_equal(task->state, TASK_RUNNING);
    assert_int_equal(task->total, 2 * segments_held(solo.core));
    assert_int_equal(task->done, segments_held(solo.core));
    solo_wait(10 * SECOND_MS);
    assert_int_equal(task->state, TASK_FAILED);
    assert_int_equal(task->error, ERR_UNAVAILABLE);
    assert_int_equal(scrub_order_backlog(solo.core).left, 0);
}

static void an_order_of_one_token_is_of_one_piece_and_after_a_start_of_all(void **state)
{
    (void)state;
    ring_open(2);
    peers.twist = silence;
    solo_start();
    solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {.after = 41, .up_to = 42}});
    assert_int_equal(scrub_order_backlog(solo.core).left, 1);
    solo_wait(10);
    solo_start();
    const struct task *task = task_running(core_tasks(solo.core), TASK_REPAIR);
    solo_wait(2 * SECOND_MS);
    assert_int_equal(task->state, TASK_RUNNING);
    assert_int_equal(task->total, segments_held(solo.core));
}

/* ---- being rebuilt ---- */

static struct task *rebuilding_start(void)
{
    solo.config.is_rebuilding = true;
    solo_start();
    return task_running(core_tasks(solo.core), TASK_REBUILD);
}

static unsigned chunks_asked(void)
{
    unsigned count = 0;
    for (unsigned i = 0; i < peers.count; i++) {
        count += peers.questions[i].compare.wants_rows ? 1 : 0;
    }
    return count;
}

static const struct question *chunk_question(unsigned nth)
{
    assert_true(nth < chunks_asked());
    const struct question *question = peers.questions;
    while (!question->compare.wants_rows || nth-- > 0) {
        question++;
    }
    return question;
}

static void a_rebuild_waits_for_who_is_needed_and_says_what_it_has_brought(void **state)
{
    (void)state;
    ring_open(3);
    rows_put(peers.engine, 5, 1);
    struct task *task = rebuilding_start();
    solo_peer_is(THIRD, false);
    task->is_aborted = true;
    solo_wait(5 * SECOND_MS);
    assert_true(core_is_rebuilding(solo.core));
    assert_false(task->is_aborted);
    assert_text(task->awaited, "n2");
    assert_int_equal(task->total, segments_held(solo.core));
    assert_int_equal(task->found, 5);
    assert_int_equal(task->mended, 5);
    solo_peer_is(THIRD, true);
    solo_wait(5 * SECOND_MS);
    assert_int_equal(task->state, TASK_DONE);
    /* What it had promised before is not known: anything up to now. */
    struct message *ballot =
        MESSAGE(BALLOT, .ballot = {.partition_kind = PARTITION_REGISTER, .step = BALLOT_PREPARE});
    ballot->ballot.number = hlc_of_unix_ms(solo.unix_ms - 10 * SECOND_MS);
    assert_false(peer_asks(ballot)->vote.is_granted);
    ballot->ballot.number = hlc_of_unix_ms(solo.unix_ms + 1);
    assert_true(peer_asks(ballot)->vote.is_granted);
}

static void a_rebuild_does_not_wait_for_who_is_not_needed(void **state)
{
    (void)state;
    ring_open(5);
    peers.twist = silence;
    const struct task *task = rebuilding_start();
    solo_peer_is(THIRD, false);
    solo_wait(2 * SECOND_MS);
    assert_int_equal(task->state, TASK_RUNNING);
    assert_int_equal(task->awaited.size, 0);
}

static void what_all_have_vouched_for_is_not_compared_before_a_pause(void **state)
{
    (void)state;
    ring_open(3);
    rebuilding_start();
    assert_false(streaming_has_passed(&solo.core->streaming, 0));
    solo_wait(solo.config.repair_pause_ms - 10);
    assert_false(core_is_rebuilding(solo.core));
    assert_int_equal(solo_counters().comparisons, 0);
    assert_true(streaming_has_passed(&(struct streaming){.is_under_way = false}, 0));
}

static const struct message *in_the_end_one_is_rebuilt_too(const struct question *question,
                                                           const struct message *answer)
{
    if (!question->compare.wants_rows && is_about(question, UINT64_MAX) &&
        peers.rebuilding == SELF) {
        peers.rebuilding = question->to;
        static struct message twisted;
        twisted = *answer;
        twisted.compared.is_rebuilding = true;
        return &twisted;
    }
    return answer;
}

static void who_has_not_vouched_for_a_chunk_is_compared_with(void **state)
{
    (void)state;
    ring_open(3);
    peers.twist = in_the_end_one_is_rebuilt_too;
    rebuilding_start();
    solo_wait(5 * SECOND_MS);
    assert_true(solo_counters().comparisons > 0);
    assert_int_equal(peers.questions[peers.count - 1].to, peers.rebuilding);
}

/* Who is not the source has nothing; and comparisons are not answered. */
static const struct message *only_the_source_has_rows(const struct question *question,
                                                      const struct message *answer)
{
    static struct message empty;
    const struct read_query query = compare_query(solo.core, &question->compare);
    struct writer summary = writer_with(SUMMARY_MAX_BYTES);
    writer_bytes(&summary, found_view(solo.engine, &query).packed);
    empty = *MESSAGE(COMPARED, .compared = {.summary = writer_done(&summary)});
    return question->compare.wants_rows ? answer : solo_counters().comparisons == 0 ? &empty : NULL;
}

static void a_chunk_of_too_many_disputes_is_left_to_comparisons(void **state)
{
    (void)state;
    for (unsigned disputed = 64; disputed <= 65; disputed++) {
        ring_open(3);
        rows_put(peers.engine, disputed, 1);
        peers.twist = only_the_source_has_rows;
        rebuilding_start();
        solo_wait(solo.config.write_timeout_ms + 100);
        bool is_listed = false;
        for (unsigned i = 0; i < peers.count; i++) {
            const struct message_compare *compare = &peers.questions[i].compare;
            is_listed = is_listed || (!compare->wants_rows && !compare->is_bounded);
        }
        assert_int_equal(is_listed, disputed == 64);
    }
}

static void rows_that_the_disk_took_too_long_for_are_no_excuse_afterwards(void **state)
{
    (void)state;
    ring_open(3);
    rows_put(peers.engine, 5, 1);
    rebuilding_start();
    solo.holds_commits = true;
    solo_wait(solo.config.write_timeout_ms + solo.config.read_timeout_ms + SECOND_MS);
    solo.holds_commits = false;
    solo_wait(10 * SECOND_MS);
    assert_false(core_is_rebuilding(solo.core));
    assert_int_equal(solo.core->repair.mending, 0);
}

static void a_chunk_with_a_row_that_is_none_is_left_to_comparisons_and_no_other(void **state)
{
    (void)state;
    const uint64_t last = UINT64_MAX / 3 * 2;
    ring_open(3);
    row_put(peers.engine, last, user_of("not of this token"), 1);
    rebuilding_start();
    solo_wait(solo.config.write_timeout_ms + 100);
    const unsigned streaming = 2 * chunks_asked(); /* the source, and the other one */
    assert_true(peers.count > streaming);
    assert_true(first_of(&peers.questions[streaming]) >= piece_first(segment_of(UINT64_MAX / 3)));
    assert_true(questions_about(last) > 2);
}

static const struct message *most_are_refused(const struct question *question,
                                              const struct message *answer)
{
    static const struct message refusal = {.type = MESSAGE_COMPARED,
                                           .compared.error = ERR_OVERLOADED};
    return question->compare.wants_rows && chunks_asked() % 10 != 0 ? &refusal : answer;
}

static void after_a_failure_comes_a_pause_and_only_those_in_a_row_end_the_streaming(void **state)
{
    (void)state;
    ring_open(3);
    peers.twist = most_are_refused;
    rebuilding_start();
    solo_wait(30 * SECOND_MS);
    assert_int_equal(chunks_asked(), ranges_count() * 10);
    assert_in_range(chunk_question(1)->at_ms - chunk_question(0)->at_ms, 200, 300);
    assert_int_equal(solo_counters().comparisons_refused, 0);
}

static void a_source_that_is_silent_or_sends_no_chunk_is_not_waited_for(void **state)
{
    (void)state;
    ring_open(3);
    peers.twist = silence;
    rebuilding_start();
    solo_wait(solo.config.write_timeout_ms + 100);
    peers.twist = another;
    said_instead = MESSAGE(COMPARED, .compared = {.summary = TEXT("?")});
    solo_wait(solo.config.read_timeout_ms + 250);
    assert_int_equal(chunks_asked(), 2);
    assert_int_equal(solo_counters().comparisons_refused, 1);
}

static const struct message *only_the_first_is_vouched_for(const struct question *question,
                                                           const struct message *answer)
{
    return question->compare.wants_rows || chunks_asked() == 1 ? answer : NULL;
}

static void several_chunks_are_under_way_even_while_somebody_is_busy(void **state)
{
    (void)state;
    for (unsigned is_busy = 0; is_busy <= 1; is_busy++) {
        ring_open(3);
        solo.config.compare_rows_max = 2; /* a row each */
        rows_put(peers.engine, 10, 1);
        peers.is_busy = is_busy;
        peers.twist = only_the_first_is_vouched_for;
        rebuilding_start();
        solo_wait(solo.config.write_timeout_ms + SECOND_MS);
        assert_int_equal(chunks_asked() - 1, 6);
    }
}

static void where_most_rows_are_here_it_leaps_ever_further_up_to_a_point(void **state)
{
    (void)state;
    ring_open(3);
    solo.config.compare_rows_max = 4; /* two rows each */
    for (uint64_t piece = 0; piece < 220; piece++) {
        row_put(peers.engine, piece_first(piece) + 1, user_of("ann"), 1);
        if (piece != 4) {
            row_put(solo.engine, piece_first(piece) + 1, user_of("ann"), 1);
        }
    }
    rebuilding_start();
    solo_wait(solo.config.write_timeout_ms + 20);
    static const unsigned leaps[] = {1, 0, 1, 2, 4, 8, 16, 32, 64, 64};
    uint64_t piece = 0;
    for (unsigned i = 0; i < COUNT_OF(leaps); i++) {
        piece += 2 + leaps[i];
        assert_int_equal(first_of(chunk_question(i + 1)),
                         piece_first(piece) + (leaps[i] == 0 ? 1 : 0));
    }
}

/* ---- a ring that changes ---- */

static void requests_are_taken_by_the_versions_that_were_set(void **state)
{
    (void)state;
    const uint64_t version = solo.topology->version;
    core_versions_set(solo.core, version, version + 1);
    for (unsigned ahead = 1; ahead <= 2; ahead++) {
        struct message *write =
            message_write_of(conversation_of("club"), id_at(solo.unix_ms, "ann"), "hello");
        write->write.topology_version = version + ahead;
        assert_peer_asked(write, ahead == 1 ? COLUMBA_OK : ERR_STALE_TOPOLOGY);
    }
}

static void who_gains_ranges_has_settled_when_it_has_them(void **state)
{
    (void)state;
    ring_open(2);
    solo_reopen(2, 1);
    const struct topology_factor_spec both = {.datacenter = TEXT("dc1"), .factor = 2};
    const struct ring_change change = {.kind = RING_ALTER, .factors = &both, .factor_count = 1};
    struct topology *before = solo.topology;
    solo.topology = ring_cluster_next(before, &change, &solo.arena);
    topology_destroy(before);
    solo.config.is_unsettled = true;
    solo_start();
    core_settle(solo.core);
    solo_wait(SECOND_MS);
    assert_false(core_has_settled(solo.core));
    solo.peers = peers_answer;
    solo_wait(20 * SECOND_MS);
    assert_true(core_has_settled(solo.core));
}

static void whatever_allocation_fails_rows_have_come_or_are_left_to_comparisons(void **state)
{
    (void)state;
    for (unsigned at = 1; at <= 40; at++) {
        ring_open(3);
        rows_put(peers.engine, 2, 1);
        rebuilding_start();
        solo_wait(solo.config.write_timeout_ms - 1);
        solo.failing_allocation = at;
        solo_wait(2 * solo.config.read_timeout_ms);
        assert_false(core_is_rebuilding(solo.core));
        const struct key_bytes begin = tokens_begin_key(0), end = tokens_end_key(UINT64_MAX);
        const struct read_query all = {.begin = key_slice(&begin),
                                       .end = key_slice(&end),
                                       .limit_rows = 9,
                                       .limit_bytes = MIB};
        assert_true(found_view(solo.engine, &all).row_count == 2 ||
                    solo_counters().comparisons > 0);
    }
}

static void rounds_begin_within_a_named_keyspace_as_often_as_within_the_default(void **state)
{
    (void)state;
    const struct topology_keyspace keyspaces[] = {{.number = 0}, {.number = 5}};
    const struct topology topology = {.keyspaces = keyspaces, .keyspace_count = 2};
    const uint64_t middle = token_keyspace_first(5) / 2 + token_keyspace_last(5) / 2;
    unsigned in_second_half = 0;
    for (unsigned i = 0; i < 1000; i++) {
        const uint64_t token = token_draw(&topology, i * UINT64_C(0x9e3779b97f4a7c15));
        in_second_half += token > middle && token <= token_keyspace_last(5);
    }
    assert_in_range(in_second_half, 200, 300);
}

int test_solo_repair(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rounds_begin_within_a_named_keyspace_as_often_as_within_the_default),
        TEST(each_comparison_has_a_key_of_its_own_and_says_what_is_over),
        TEST(a_catch_up_keeps_to_its_rate),
        TEST(rows_that_are_mended_count_against_the_rate_and_show_in_the_task),
        TEST(what_is_no_answer_is_counted_and_after_any_failure_there_is_a_pause),
        TEST(a_key_that_is_none_is_counted),
        TEST(whatever_allocation_fails_all_is_compared_in_the_end),
        TEST(a_catch_up_goes_on_without_a_replica_and_then_asks_only_that_one_at_once),
        TEST(who_says_that_it_is_being_rebuilt_is_no_giver),
        TEST(nothing_is_repaired_through_a_time_by_a_wrong_clock),
        TEST(an_order_says_whom_it_waits_for_and_gives_up_on_it),
        TEST(an_order_of_one_token_is_of_one_piece_and_after_a_start_of_all),
        TEST(a_rebuild_waits_for_who_is_needed_and_says_what_it_has_brought),
        TEST(a_rebuild_does_not_wait_for_who_is_not_needed),
        TEST(what_all_have_vouched_for_is_not_compared_before_a_pause),
        TEST(who_has_not_vouched_for_a_chunk_is_compared_with),
        TEST(a_chunk_of_too_many_disputes_is_left_to_comparisons),
        TEST(rows_that_the_disk_took_too_long_for_are_no_excuse_afterwards),
        TEST(a_chunk_with_a_row_that_is_none_is_left_to_comparisons_and_no_other),
        TEST(after_a_failure_comes_a_pause_and_only_those_in_a_row_end_the_streaming),
        TEST(a_source_that_is_silent_or_sends_no_chunk_is_not_waited_for),
        TEST(several_chunks_are_under_way_even_while_somebody_is_busy),
        TEST(where_most_rows_are_here_it_leaps_ever_further_up_to_a_point),
        TEST(requests_are_taken_by_the_versions_that_were_set),
        TEST(who_gains_ranges_has_settled_when_it_has_them),
        TEST(whatever_allocation_fails_rows_have_come_or_are_left_to_comparisons),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    peers_close();
    return failed;
}
