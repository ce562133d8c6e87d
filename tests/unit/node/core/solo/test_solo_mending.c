/* Chunks, disputes and comparisons with peers that have a store each, and any one of whose answers
 * is not the one that is hoped for. */
#include "solo.h"

#include "node/core/replica/compare.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/core/task/repair/givers.h"
#include "node/core/task/streaming/transfer.h"
#include "node/store/scan/summary.h"
#include "proto/happening.h"
#include "tests/sim/model/found.h"
#include "solo_hindrance.h"

#define NODES 4u
#define LAST_TOKEN (UINT64_MAX / NODES) /* of the first range, where the rows are */

enum trouble { REFUSAL, SILENCE, INCOMPLETE, BUSY, REBUILDING };

static struct {
    struct engine *stores[NODES];
    enum trouble trouble;
    unsigned troubled; /* counted down by the answers that can have it; the last one has */
    unsigned spoiled;  /* the same, by summaries */
    enum columba_error spoiled_by;
    bool is_over;
    bool has_come;
    uint64_t last; /* token of the chunk that came */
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

static void chunk_came(struct core *core, struct span *span, const struct chunk *chunk,
                       struct slice end)
{
    (void)core;
    (void)span;
    (void)chunk;
    ring.has_come = true;
    ring.last = token_before_key(end);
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
    list_init(&solo.core->streaming.transfers.vouched);
    ring.has_come = false;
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
            assert_int_equal(background_slowdown(solo.core, BACKGROUND_STREAMING),
                             is_troubled && trouble == BUSY ? 2 : 1);
            solo_wait(solo.config.read_timeout_ms - 1);
            assert_int_equal(ring.is_over, !is_troubled || trouble != SILENCE);
            solo_wait(1);
            assert_true(ring.is_over);
            assert_int_equal(ring.chunk.is_whole, !is_troubled || trouble == BUSY);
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

static void tokens_are_repaired_through_the_time_of_their_oldest_range(void **state)
{
    (void)state;
    ring_start();
    pieces_order(0, 0);
    const struct scrub_range *range = &solo.core->repair.scrub->ranges[1];
    const uint64_t second_ms = solo.unix_ms;
    pieces_order(range->first - 1, range->last);
    assert_true(core_repaired_through_ms(solo.core, range->first, range->last) >= second_ms);
    assert_in_range(core_repaired_through_ms(solo.core, 0, range->last), 1, second_ms - 1);
    assert_in_range(core_repaired_through_ms(solo.core, range->first, range->last + 1), 1,
                    second_ms - 1);
}

static void without_room_at_any_moment_a_chunk_is_here_or_not_whole(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = A_READ}; hindrance_next(&it);) {
        twins_start(it.kind == BATCH_FULL ? NODES : 2);
        solo.holds_reads = true;
        chunk_ask();
        solo.holds_reads = false;
        hindrance_lasts(&it, 2 * solo.config.read_timeout_ms);
        assert_true(ring.is_over && (!ring.chunk.is_whole || twins_are_here()));
        assert_int_equal(solo.core->repair.mending, 0);
    }
    solo_operations_fill();
    chunk_ask();
    assert_true(ring.is_over && !ring.has_come);
    solo_operations_free();
}

static const struct message *one_summary_is_none(const struct said *asked)
{
    struct message *answer = message_kept(stores_answer(asked));
    if (answer->type == MESSAGE_COMPARED && ring.spoiled > 0 && --ring.spoiled == 0) {
        answer->compared.error = ring.spoiled_by;
        answer->compared.summary.size -= ring.spoiled_by == COLUMBA_OK;
    }
    return answer;
}

static void a_summary_that_is_cut_or_comes_with_an_error_vouches_for_nothing(void **state)
{
    (void)state;
    for (unsigned at = 0; at < 2 * 9; at++) { /* the chunk, two sums, and three lists of each row */
        twins_start(2);
        solo.peers = one_summary_is_none;
        ring.spoiled = 1 + at / 2;
        ring.spoiled_by = at % 2 == 0 ? COLUMBA_OK : ERR_IO;
        chunk_ask();
        assert_true(ring.is_over && !ring.chunk.is_whole);
        assert_int_equal(ring.has_come, at / 2 > 0);
        assert_int_equal(ring.chunk.has_failed, at / 2 < 3);
    }
}

static void a_chunk_says_what_it_was_and_fails_on_a_full_disk(void **state)
{
    (void)state;
    twins_start(NODES);
    for (unsigned round = 0; round < 3; round++) {
        solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = round == 0});
        chunk_ask();
        assert_true(ring.chunk.has_failed == (round == 0) && ring.chunk.is_whole == (round > 0));
        assert_true(ring.last == LAST_TOKEN && ring.chunk.rows == 2);
        assert_int_equal(ring.chunk.had, round == 2 ? 2 : 0);
    }
    assert_int_equal(solo_counters().replica_writes, 2);

    twins_start(2);
    chunk_ask();
    assert_int_equal(solo_counters().comparison_differences, 2);
    assert_int_equal(solo_counters().comparison_repairs, 2 * 2);
}

static void a_row_is_not_taken_for_one_of_the_partition_whose_token_it_claims(void **state)
{
    (void)state;
    for (unsigned is_chunk = 0; is_chunk <= 1; is_chunk++) {
        twins_start(NODES);
        struct key_bytes claimed = key_of(twins[1], twins_id(), TABLE_REGISTER);
        memset(claimed.bytes + 8, 0xff, 4);
        row_put(claimed, NODES);
        if (is_chunk) {
            chunk_ask();
        } else {
            assert_int_equal(pieces_order(0, 0)->state, TASK_RUNNING);
        }
        assert_true(twins_are_here() && !ring.chunk.is_whole);
    }
}

static void rows_of_a_keyspace_that_was_dropped_are_neither_streamed_nor_mended(void **state)
{
    (void)state;
    struct id id = {{0}};
    id_keyspace_set(&id, TOKEN_STRETCHES + 1); /* where another one is now */
    const uint64_t token = token_of_partition(PARTITION_REGISTER, &id);
    ring_start();
    row_put(key_of(PARTITION_REGISTER, id, TABLE_REGISTER), NODES);
    assert_int_equal(pieces_order(token - 1, token)->state, TASK_DONE);
    assert_int_equal(solo_counters().comparison_differences, 1);
    solo.config.is_rebuilding = true;
    solo_start();
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_true(solo_counters().bytes_streamed > 0 && solo_counters().comparisons == 0);
    assert_int_equal(
        stored_cell(PARTITION_REGISTER, id, TABLE_REGISTER, NOTHING, COLUMN_REGISTER_STATE).column,
        0);
}

static void without_operations_at_any_moment_all_is_mended_in_the_end(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = A_READ, .at_max = 6}; hindrance_next(&it);) {
        twins_start(NODES);
        solo.core->config.repair_pause_ms = 100;
        solo_step(&(struct event){.type = EVENT_REPAIR});
        it.at_max = it.kind == BATCH_FULL ? 1 : it.at_max;
        hindrance_lasts(&it, 50);
        solo_wait(SECOND_MS);
        assert_true(twins_are_here() && core_tasks(solo.core)->running == 0);
        assert_int_equal(solo.core->repair.mending, 0);
    }
}

static void a_node_is_not_busy_by_the_rows_that_it_is_given(void **state)
{
    (void)state;
    ring_start();
    for (uint64_t number = 0; number < 100 * NODES; number++) {
        row_put(
            key_of(PARTITION_REGISTER, id_of_name(ID_REGISTER, u64_bytes(number)), TABLE_REGISTER),
            NODES);
    }
    solo.holds_commits = true;
    chunk_ask();
    assert_true(solo_counters().rows_streamed > 70 && solo.core->background.samples == 0);
}

static void who_turns_out_to_be_rebuilt_has_no_say_in_a_dispute(void **state)
{
    (void)state;
    twins_start(3);
    ring.trouble = REBUILDING;
    ring.troubled = 2;
    chunk_ask();
    assert_true(ring.chunk.is_whole && ring.chunk.givers == (1u << PEER | 1u << 3));
    assert_int_equal(solo_sent_count(MESSAGE_COMPARE), 3 + 2 * 2);
}

static void the_own_disk_has_as_long_for_a_chunk_as_a_giver(void **state)
{
    (void)state;
    twins_start(NODES);
    solo.holds_commits = true;
    chunk_ask();
    solo_wait(solo.config.read_timeout_ms - 1);
    assert_false(ring.is_over);
    solo_wait(1);
    assert_true(ring.is_over && ring.chunk.has_failed && !ring.chunk.is_whole);
}

static const struct message *lists_are_empty(const struct said *asked)
{
    struct said narrowed = *asked;
    if (!asked->message.compare.wants_rows && !asked->message.compare.is_bounded) {
        narrowed.message.compare.tables = UINT64_C(1) << TABLE_WIDE;
    }
    return stores_answer(&narrowed);
}

static void a_dispute_about_rows_that_have_gone_meanwhile_is_settled(void **state)
{
    (void)state;
    twins_start(2);
    solo.peers = lists_are_empty;
    chunk_ask();
    assert_true(ring.chunk.is_whole && solo_counters().comparison_differences == 0);
}

static void a_node_is_not_busy_by_the_rows_that_it_mends(void **state)
{
    (void)state;
    ring_start();
    for (uint64_t number = 0; number < 100 * NODES; number++) {
        row_put(
            key_of(PARTITION_REGISTER, id_of_name(ID_REGISTER, u64_bytes(number)), TABLE_REGISTER),
            NODES);
    }
    solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {0, LAST_TOKEN, 0}});
    for (unsigned ms = 0; solo_counters().comparisons == 0; ms++) { /* its fold takes a commit */
        assert_true(ms < SECOND_MS);
        solo_wait(1);
    }
    solo.holds_commits = true;
    solo_wait(SECOND_MS);
    assert_true(solo_counters().replica_writes > 70 && solo.core->background.samples == 0);
}

static void rows_of_several_tables_of_a_partition_come_each_into_its_own(void **state)
{
    (void)state;
    twins_start(NODES);
    row_put(key_of(twins[0], twins_id(), TABLE_USER), NODES); /* whose profile has that column */
    chunk_ask();
    assert_true(ring.chunk.is_whole && twins_are_here());
    assert_text(stored_cell(twins[0], twins_id(), TABLE_USER, NOTHING, COLUMN_USER_PROFILE).value,
                "x");
    assert_true(solo_counters().rows_streamed == 3 && solo_counters().replica_writes == 2);
}

static void each_key_that_is_none_is_counted(void **state)
{
    (void)state;
    ring_start();
    for (uint64_t token = 1; token <= 3; token++) {
        row_put(row_key_encode(&(struct row_key){.token = token, .table = TABLE_REGISTER}), NODES);
    }
    pieces_order(0, 5);
    assert_int_equal(solo_counters().comparisons_refused, 3);
}

static unsigned reads_answered;

/* Nine of ten rows that they have listed are not there when they are read. */
static const struct message *most_have_gone(const struct said *asked)
{
    const bool has_gone =
        asked->message.type == MESSAGE_READ && reads_answered++ / (NODES - 1) % 10 > 0;
    return has_gone ? message_kept(MESSAGE(ROWS, .rows = {0})) : stores_answer(asked);
}

static void differences_that_are_none_end_no_comparison_while_others_are_mended(void **state)
{
    (void)state;
    ring_start();
    for (uint64_t number = 0; number < 100 * NODES; number++) {
        row_put(
            key_of(PARTITION_REGISTER, id_of_name(ID_REGISTER, u64_bytes(number)), TABLE_REGISTER),
            NODES);
    }
    solo.peers = most_have_gone;
    const struct task *task = pieces_order(0, LAST_TOKEN);
    assert_true(task->state == TASK_DONE && task->found > 70);
}

static void rows_with_the_longest_keys_are_streamed_each_once_though_a_chunk_ends_among_them(
    void **state)
{
    (void)state;
    const struct cell cell = {.column = COLUMN_WIDE_DELETED, .timestamp = 1};
    struct row_key key = {
        .partition = user_of("rows"), .table = TABLE_WIDE, .clustering_size = WIDE_KEY_MAX_BYTES};
    key.token = token_of_partition(PARTITION_WIDE, &key.partition);
    ring_start();
    for (uint8_t i = 0; i < 5 * (NODES - 1); i++) {
        struct engine *store = ring.stores[PEER + i / 5];
        struct engine_batch *batch = store->table->batch_create(store);
        key.clustering[WIDE_KEY_MAX_BYTES - 1] = i % 5;
        const struct key_bytes bytes = row_key_encode(&key);
        store->table->batch_merge(batch, key_slice(&bytes), row_build(&solo.arena, &cell, 1));
        assert_int_equal(store->table->commit(store, batch, true), COLUMBA_OK);
        store->table->batch_destroy(batch);
    }
    solo.config.compare_rows_max = 4; /* two rows each */
    solo.config.is_rebuilding = true;
    solo_start();
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_true(solo_counters().rows_streamed == 5 && solo_counters().comparisons == 0);
    assert_int_equal(stored_cell(PARTITION_WIDE, key.partition, TABLE_WIDE,
                                 slice_of(key.clustering, WIDE_KEY_MAX_BYTES), cell.column)
                         .timestamp,
                     1);
}

static void a_dispute_is_about_so_many_keys(void **state)
{
    (void)state;
    for (unsigned count = 32; count <= 33; count++) {
        ring_start();
        for (uint64_t number = 0, rows = 0; rows < count; number++) {
            const struct id id = id_of_name(ID_REGISTER, u64_bytes(number));
            rows += token_of_partition(PARTITION_REGISTER, &id) <= LAST_TOKEN;
            row_put(key_of(PARTITION_REGISTER, id, TABLE_REGISTER), PEER);
        }
        chunk_ask();
        assert_int_equal(ring.chunk.is_whole, count == 32);
        assert_int_equal(solo_counters().comparison_differences, count == 32 ? 32 : 0);
    }
}

static const struct message *all_have_gone(const struct said *asked)
{
    return asked->message.type == MESSAGE_READ ? message_kept(MESSAGE(ROWS, .rows = {0}))
                                               : stores_answer(asked);
}

static void differences_that_are_none_add_up_over_the_answers(void **state)
{
    (void)state;
    ring_start();
    row_put(key_of(PARTITION_REGISTER, twins_id(), TABLE_REGISTER), NODES);
    solo.peers = all_have_gone;
    solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {0, LAST_TOKEN, 0}});
    struct scrub_worker **workers = solo.core->repair.scrub->lanes[LANE_ORDER].workers;
    for (unsigned ms = 0; workers[0] == NULL; ms++) {
        assert_true(ms < SECOND_MS);
        solo_wait(1);
    }
    workers[0]->in_vain = 2 * COMPARE_ROWS_MAX; /* as many as it puts up with */
    solo_wait(SECOND_MS / 2);
    assert_true(workers[0] != NULL && workers[0]->failures == 1);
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
        TEST(tokens_are_repaired_through_the_time_of_their_oldest_range),
        TEST(without_room_at_any_moment_a_chunk_is_here_or_not_whole),
        TEST(a_summary_that_is_cut_or_comes_with_an_error_vouches_for_nothing),
        TEST(a_chunk_says_what_it_was_and_fails_on_a_full_disk),
        TEST(a_row_is_not_taken_for_one_of_the_partition_whose_token_it_claims),
        TEST(rows_of_a_keyspace_that_was_dropped_are_neither_streamed_nor_mended),
        TEST(without_operations_at_any_moment_all_is_mended_in_the_end),
        TEST(a_node_is_not_busy_by_the_rows_that_it_is_given),
        TEST(who_turns_out_to_be_rebuilt_has_no_say_in_a_dispute),
        TEST(the_own_disk_has_as_long_for_a_chunk_as_a_giver),
        TEST(a_dispute_about_rows_that_have_gone_meanwhile_is_settled),
        TEST(a_node_is_not_busy_by_the_rows_that_it_mends),
        TEST(rows_of_several_tables_of_a_partition_come_each_into_its_own),
        TEST(each_key_that_is_none_is_counted),
        TEST(differences_that_are_none_end_no_comparison_while_others_are_mended),
        TEST(rows_with_the_longest_keys_are_streamed_each_once_though_a_chunk_ends_among_them),
        TEST(a_dispute_is_about_so_many_keys),
        TEST(differences_that_are_none_add_up_over_the_answers),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    stores_close();
    return failed;
}
