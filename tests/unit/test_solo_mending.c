/* Chunks, disputes and comparisons with peers that have a store each, and any one of whose answers
 * is not the one that is hoped for. */
#include "solo.h"

#include "node/core/replica/compare.h"
#include "node/core/state.h"
#include "node/core/task/givers.h"
#include "node/core/task/transfer.h"
#include "node/store/summary.h"
#include "proto/happening.h"
#include "tests/sim/found.h"

#define NODES 4u
#define LAST_TOKEN (UINT64_MAX / NODES) /* of the first range, where the rows are */

enum trouble { REFUSAL, SILENCE, INCOMPLETE, BUSY, REBUILDING };

static struct {
    struct engine *stores[NODES];
    enum trouble trouble;
    unsigned troubled; /* counted down by the answers that can have it; the last one has */
    bool is_over;
    struct transferred chunk;
} ring;

static struct key_bytes key_of(enum partition_kind kind, struct id id, uint8_t table)
{
    return row_key_encode(
        &(struct row_key){.token = token_of_partition(kind, &id), .partition = id, .table = table});
}

static struct message rows_of(uint16_t node, const struct message_read *read)
{
    const struct key_bytes begin = key_of(read->partition_kind, read->partition, TABLE_REGISTER);
    const struct key_bytes end = key_of(read->partition_kind, read->partition, TABLE_REGISTER + 1);
    const struct scan_result found =
        found_view(ring.stores[node], &(struct read_query){.space = SPACE_ROWS,
                                                           .begin = key_slice(&begin),
                                                           .end = key_slice(&end),
                                                           .limit_rows = read->limit_rows,
                                                           .limit_bytes = read->limit_bytes});
    /* Part of a user's rows may still be in its log. */
    assert_int_equal((read->flags & READ_FOLD) != 0, read->partition_kind == PARTITION_USER);
    return *MESSAGE(ROWS, .rows = {.packed = found.packed, .row_count = found.row_count});
}

static const struct message *stores_answer(const struct said *asked)
{
    static struct message answer;
    const struct message_compare *compare = &asked->message.compare;
    const bool is_read = asked->message.type == MESSAGE_READ;
    const bool is_comparison = asked->message.type == MESSAGE_COMPARE;
    const bool is_list = is_comparison && !compare->wants_rows && !compare->is_bounded;
    struct writer summary = writer_with(is_comparison ? SUMMARY_MAX_BYTES : 1);
    answer = is_read ? rows_of(asked->to, &asked->message.read) : *MESSAGE(WRITTEN, .written = {0});
    if (is_comparison) {
        const struct read_query query = compare_query(solo.core, compare);
        writer_bytes(&summary, found_view(ring.stores[asked->to], &query).packed);
        answer = *MESSAGE(COMPARED, .compared.summary = writer_done(&summary));
    }
    const bool can_have_it[] = {[REFUSAL] = true,
                                [SILENCE] = true,
                                [INCOMPLETE] = is_read || (is_list && asked->to == PEER),
                                [BUSY] = is_comparison && !is_list,
                                [REBUILDING] = is_comparison && !is_list};
    if (!can_have_it[ring.trouble] || ring.troubled == 0 || --ring.troubled > 0) {
        return &answer;
    }
    if (ring.trouble == REFUSAL) {
        answer = *MESSAGE(STATUS, .status.error = ERR_OVERLOADED);
    } else if (is_read) {
        answer.rows.more = true;
    } else if (is_list && ring.trouble == INCOMPLETE) {
        *(summary.at - sizeof(struct fingerprint) - 1) = 2; /* rows under its last key */
    } else if (is_comparison) {
        answer.compared.is_busy = ring.trouble == BUSY;
        answer.compared.is_rebuilding = ring.trouble == REBUILDING;
    }
    return ring.trouble == SILENCE ? NULL : &answer;
}

static void stores_close(void)
{
    for (uint16_t node = PEER; node < NODES && ring.stores[node] != NULL; node++) {
        ring.stores[node]->table->close(ring.stores[node]);
    }
    memset(&ring, 0, sizeof ring);
}

static void ring_start(void)
{
    solo_reopen(NODES, NODES);
    stores_close();
    for (uint16_t node = PEER; node < NODES; node++) {
        ring.stores[node] = engine_memory_open(memory_system());
    }
    solo.peers = stores_answer;
    solo.config.repair_bytes_per_s = 1000 * MIB;
    solo_start();
}

/* All peers have it but `lacking`. */
static void row_put(struct key_bytes key, uint16_t lacking)
{
    const struct cell cell = {.column = COLUMN_REGISTER_STATE, .timestamp = 1, .value = letters(1)};
    for (uint16_t node = PEER; node < NODES; node++) {
        struct engine *store = ring.stores[node];
        struct engine_batch *batch = store->table->batch_create(store);
        if (node != lacking) {
            store->table->batch_merge(batch, key_slice(&key), row_build(&solo.arena, &cell, 1));
        }
        assert_int_equal(store->table->commit(store, batch, true), COLUMBA_OK);
        store->table->batch_destroy(batch);
    }
}

/* Two partitions of one id, as a channel has. */
static const enum partition_kind twins[] = {PARTITION_USER, PARTITION_REGISTER};

static struct id twins_id(void)
{
    for (uint64_t number = 0;; number++) {
        const struct id id = id_of_name(ID_USER, u64_bytes(number));
        if (token_of_partition(twins[0], &id) < token_of_partition(twins[1], &id) &&
            token_of_partition(twins[1], &id) <= LAST_TOKEN) {
            return id;
        }
    }
}

static void twins_start(uint16_t lacking)
{
    ring_start();
    row_put(key_of(twins[0], twins_id(), TABLE_REGISTER), lacking);
    row_put(key_of(twins[1], twins_id(), TABLE_REGISTER), lacking);
}

static bool twins_are_here(void)
{
    const struct id id = twins_id();
    return stored_cell(twins[0], id, TABLE_REGISTER, NOTHING, COLUMN_REGISTER_STATE).column != 0 &&
           stored_cell(twins[1], id, TABLE_REGISTER, NOTHING, COLUMN_REGISTER_STATE).column != 0;
}

/* ---- a chunk ---- */

static void chunk_came(struct core *core, const struct chunk *chunk)
{
    (void)core;
    (void)chunk;
}

static void chunk_over(struct core *core, const struct transferred *transferred)
{
    (void)core;
    ring.is_over = true;
    ring.chunk = *transferred;
}

/* The first range, whose replicas stand in the order of the nodes. */
static void chunk_ask(void)
{
    const struct key_bytes begin = tokens_begin_key(0), end = tokens_end_key(LAST_TOKEN);
    const struct transfer_order order = {.begin = key_slice(&begin),
                                         .end = key_slice(&end),
                                         .replicas = placement_replicas(solo.topology, 0),
                                         .givers = (1u << NODES) - 1 - (1u << SELF),
                                         .source = PEER,
                                         .hash_key = 1,
                                         .came = chunk_came,
                                         .over = chunk_over};
    ring.is_over = !transfer_begin(solo.core, &order);
    solo_play();
}

static void a_chunk_is_whole_only_if_each_answer_about_it_was(void **state)
{
    (void)state;
    for (enum trouble trouble = REFUSAL; trouble <= BUSY; trouble++) {
        for (unsigned at = 1; at == 1 || ring.troubled == 0; at++) {
            twins_start(2);
            ring.trouble = trouble;
            ring.troubled = at;
            chunk_ask();
            const bool is_troubled = ring.troubled == 0;
            solo_wait(solo.config.read_timeout_ms - 1);
            assert_int_equal(ring.is_over, !is_troubled || trouble != SILENCE);
            solo_wait(1);
            assert_true(ring.is_over);
            assert_int_equal(ring.chunk.is_whole, !is_troubled || trouble == BUSY);
            assert_int_equal(ring.chunk.is_busy, is_troubled && trouble == BUSY);
        }
    }
}

static void a_chunk_that_is_whole_is_here_whatever_allocation_fails(void **state)
{
    (void)state;
    for (uint16_t lacking = 2; lacking <= NODES; lacking++) { /* either, or nobody */
        unsigned at = 1;
        do {
            twins_start(lacking);
            solo.failing_allocation = at++;
            chunk_ask();
            solo_wait(ring.is_over ? 0 : solo.config.read_timeout_ms);
            assert_true(ring.is_over && (!ring.chunk.is_whole || twins_are_here()));
        } while (solo.failing_allocation == 0);
        assert_true(ring.chunk.is_whole);
        assert_int_equal(solo_counters().rows_streamed, lacking == NODES ? 2 : 0); /* or read */
    }
}

static void a_dispute_about_a_key_that_is_none_stays_open(void **state)
{
    (void)state;
    ring_start();
    row_put(row_key_encode(&(struct row_key){.token = 5, .table = TABLE_REGISTER}), 2);
    chunk_ask();
    assert_true(ring.is_over && !ring.chunk.is_whole);
}

static void who_has_once_said_that_it_is_being_rebuilt_stays_no_giver(void **state)
{
    (void)state;
    twins_start(NODES);
    ring.trouble = REBUILDING;
    ring.troubled = 1;
    chunk_ask();
    chunk_ask();
    solo_step(&(struct event){.type = EVENT_REPAIR});
    solo_wait(100);
    assert_int_equal(givers_of(solo.core, placement_replicas(solo.topology, 0)).whole, 0xc);
}

static void none_of_those_who_are_away_counts_as_having_given(void **state)
{
    (void)state;
    twins_start(NODES);
    solo.config.is_rebuilding = true;
    solo_start();
    const uint64_t first_name = repair_lost_name(solo.core);
    solo_start(); /* the others have to fold their logs for it anew */
    assert_true(repair_lost_name(solo.core) != first_name);
    solo_peer_is(2, false);
    solo_peer_is(3, false);
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_true(twins_are_here());
    assert_int_equal(rebuild_measure(solo.core, false).compared, 0);
}

/* ---- comparisons ---- */

static const struct task *pieces_order(uint64_t after, uint64_t up_to)
{
    solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {after, up_to, 0}});
    const struct task *task = task_running(core_tasks(solo.core), TASK_REPAIR);
    solo_wait(SECOND_MS);
    return task;
}

static void a_row_that_was_not_mended_is_not_made_up_for_by_later_ones(void **state)
{
    (void)state;
    ring_start();
    for (uint64_t number = 0; number < NODES * 2 * SUMMARY_PARTS_MAX; number++) {
        const struct id id = id_of_name(ID_REGISTER, u64_bytes(number));
        if (token_of_partition(PARTITION_REGISTER, &id) <= LAST_TOKEN) {
            row_put(key_of(PARTITION_REGISTER, id, TABLE_REGISTER), NODES);
        }
    }
    ring.troubled = 8; /* among the first reads */
    assert_int_equal(pieces_order(0, 0)->state, TASK_RUNNING);
    assert_true(solo_counters().comparison_repairs > SUMMARY_PARTS_MAX);
}

static void rows_of_two_partitions_with_one_id_are_each_mended(void **state)
{
    (void)state;
    twins_start(NODES);
    assert_int_equal(pieces_order(0, 0)->state, TASK_DONE);
    assert_true(twins_are_here() && solo_counters().comparison_differences == 2);
}

static void tokens_are_repaired_through_the_time_of_their_oldest_piece(void **state)
{
    (void)state;
    const uint64_t piece = UINT64_C(1) << CHANGES_SHIFT;
    ring_start();
    const uint64_t first_ms = solo.unix_ms;
    pieces_order(0, 0);
    pieces_order(piece - 1, piece);
    assert_int_equal(core_repaired_through_ms(solo.core, piece, piece), first_ms + SECOND_MS);
    assert_int_equal(core_repaired_through_ms(solo.core, 0, piece), first_ms);
    assert_int_equal(core_repaired_through_ms(solo.core, piece, 2 * piece), first_ms);
}

static void comparisons_wait_for_a_connection_and_not_for_paused_hints(void **state)
{
    (void)state;
    ring_start();
    solo.config.repair_pause_ms = 600 * SECOND_MS;
    solo_start();
    solo_step(&(struct event){.type = EVENT_HINTS, .hints.are_paused = true});
    hints_keep(solo.core, PEER, fanout_of(user_of("a"), HAPPENED_ACT, user_of("b"), user_of("c")));
    assert_int_equal(pieces_order(0, 0)->state, TASK_DONE);
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .alive = true}});
    solo_wait(solo.config.repair_pause_ms);
    assert_int_equal(solo_counters().comparisons_held_up, 4); /* due by their age meanwhile */
}

int test_solo_mending(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_chunk_is_whole_only_if_each_answer_about_it_was),
        TEST(a_chunk_that_is_whole_is_here_whatever_allocation_fails),
        TEST(a_dispute_about_a_key_that_is_none_stays_open),
        TEST(who_has_once_said_that_it_is_being_rebuilt_stays_no_giver),
        TEST(none_of_those_who_are_away_counts_as_having_given),
        TEST(a_row_that_was_not_mended_is_not_made_up_for_by_later_ones),
        TEST(rows_of_two_partitions_with_one_id_are_each_mended),
        TEST(tokens_are_repaired_through_the_time_of_their_oldest_piece),
        TEST(comparisons_wait_for_a_connection_and_not_for_paused_hints),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    stores_close();
    return failed;
}
