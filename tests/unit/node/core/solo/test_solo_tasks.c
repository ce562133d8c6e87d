/*
 * What a node does by itself for long: it looks for garbage, clears what is not its own, gains
 * ranges, takes users' logs, and shows that as tasks. The peers have just the rows that it has.
 */
#include "solo.h"

#include "node/core/replica/compare.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_report.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/core/task/repair/givers.h"
#include "proto/happening.h"
#include "proto/wide.h"
#include "tests/unit/support/ring_cluster.h"
#include "tests/sim/model/found.h"
#include "solo_hindrance.h"
#include "proto/change.h"

#define THIRD 2u
#define ROUND_MS (40u * SECOND_MS)

/* In place of an empty page. */
static const struct message *(*logs_given)(const struct said *asked);

static const struct message *peers_answer(const struct said *asked)
{
    static struct message answer;
    answer = (struct message){.type = MESSAGE_WRITTEN};
    if (asked->message.type == MESSAGE_LOGS_READ) {
        answer.type = MESSAGE_LOGS;
        return logs_given != NULL ? logs_given(asked) : &answer;
    }
    if (asked->message.type == MESSAGE_COMPARE) {
        const struct read_query query = compare_query(solo.core, &asked->message.compare);
        const struct slice found = found_view(solo.engine, &query).packed;
        struct writer summary = writer_with(found.size + 1);
        writer_bytes(&summary, found);
        answer = *MESSAGE(COMPARED, .compared = {.summary = writer_done(&summary)});
    }
    return &answer;
}

/* Not started yet. */
static void ring_open(unsigned nodes, unsigned factor)
{
    solo_reopen(nodes, factor);
    solo.peers = peers_answer;
    solo.config.repair_bytes_per_s = MIB;
    logs_given = NULL;
}

static void ring_becomes(struct ring_change change)
{
    struct topology *before = solo.topology;
    solo.topology = ring_cluster_next(before, &change, &solo.arena);
    topology_destroy(before);
}

/* The newest of its kind, which began and ended within the last minute. */
static const struct task *task_ended(enum task_kind kind, enum task_state state)
{
    const struct task *task = core_tasks(solo.core)->tasks, *found = NULL;
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        found =
            task[i].kind == kind && (found == NULL || task[i].id > found->id) ? task + i : found;
    }
    assert_non_null(found);
    assert_int_equal(found->state, state);
    assert_in_range(found->begun_ms, solo.unix_ms - 60 * SECOND_MS, solo.unix_ms);
    assert_in_range(found->ended_ms, found->begun_ms, solo.unix_ms);
    return found;
}

static void all_order(void)
{
    solo_step(&(struct event){.type = EVENT_REPAIR});
}

static void clock_is(bool is_right)
{
    solo_step(&(struct event){.type = EVENT_CLOCK, .clock_judged.is_trusted = is_right});
}

/* ---- garbage ---- */

static struct {
    unsigned count;
    unsigned rounds; /* that began at the ring's first token … */
    uint64_t round_ms[2];
    struct garbage_times times;
} looks;

static void look_judge(const struct read_query *query)
{
    if (!query->finds_garbage) {
        return;
    }
    const uint64_t first = bytes_get_u64_be(query->begin.data);
    const struct ring_range range = placement_range_at(solo.topology, first);
    assert_int_equal(range.replicas->node[0], solo_position(SELF));
    assert_int_equal(token_before_key(query->end), range.up_to);
    /* All replicas have it, by a clock that nobody has contradicted. */
    const uint64_t all_ms =
        core_repaired_through_ms(solo.core, first, range.up_to) - solo.config.forget_after_ms;
    const uint64_t proved_ms = core_forget_ms(solo.core);
    const uint64_t known_ms = all_ms < proved_ms ? all_ms : proved_ms;
    assert_int_equal(query->garbage.over_ms, known_ms - solo.config.remains_kept_ms);
    assert_int_equal(query->garbage.recorded_ms, known_ms - solo.config.records_kept_ms);
    looks.times = query->garbage;
    looks.count++;
    if (first == 0 && query->begin.size == 8) {
        looks.round_ms[looks.rounds++ % 2] = solo.now_ms;
    }
}

static void garbage_open(unsigned nodes, unsigned factor)
{
    ring_open(nodes, factor);
    memset(&looks, 0, sizeof looks);
    solo.config.garbage_round_ms = ROUND_MS;
    solo.config.repair_pause_ms = SECOND_MS;
    solo.config.forget_after_ms = 5 * SECOND_MS;
    solo.before_read = look_judge;
}

static void the_first_replica_looks_for_garbage_once_a_round_by_what_all_have(void **state)
{
    (void)state;
    for (unsigned factor = 1; factor <= 2; factor++) {
        garbage_open(2, factor);
        solo_start();
        for (unsigned i = 0; i < 200 && looks.rounds < 2; i++) {
            solo_wait(SECOND_MS);
        }
        assert_in_range(looks.round_ms[1] - looks.round_ms[0], ROUND_MS, ROUND_MS * 5 / 4);
        assert_int_equal(garbage_recorded_ms(solo.core),
                         core_forget_ms(solo.core) - solo.config.records_kept_ms);
    }
}

static void nobody_looks_for_garbage_who_cannot_know_what_is(void **state)
{
    (void)state;
    enum { NO_ROUNDS, NO_COMPARISONS, WRONG_CLOCK, REBUILDING, PEER_UNHEARD, HINDRANCES };
    for (unsigned hindrance = 0; hindrance < HINDRANCES; hindrance++) {
        garbage_open(2, hindrance == PEER_UNHEARD ? 2 : 1);
        solo.config.garbage_round_ms *= hindrance != NO_ROUNDS;
        solo.config.repair_bytes_per_s *= hindrance != NO_COMPARISONS;
        solo.config.is_rebuilding = solo.config.is_unsettled = hindrance == REBUILDING;
        solo_start();
        solo_peer_is(PEER, hindrance != PEER_UNHEARD);
        solo_wait(10 * SECOND_MS);
        clock_is(hindrance != WRONG_CLOCK);
        looks.count *= hindrance != WRONG_CLOCK;
        solo_wait(ROUND_MS + 10 * SECOND_MS);
        assert_int_equal(looks.count, 0);
    }
}

/* Of one partition, of which this node is the first replica; long ago, and all know of it. */
static struct id rows_are_removed(unsigned count, size_t key_bytes)
{
    struct id partition = {{0}};
    while (placement_replicas(solo.topology, token_of_partition(PARTITION_WIDE, &partition))
               ->node[0] != solo_position(SELF)) {
        partition.bytes[0]++;
    }
    for (unsigned i = 0; i < count; i++) {
        struct writer key = writer_with(key_bytes);
        writer_u16(&key, (uint16_t)i);
        writer_bytes(&key, letters(key_bytes - 2));
        assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {.partition = partition,
                                                        .key = writer_done(&key),
                                                        .removal = WIDE_REMOVES_ROW}),
                     COLUMBA_OK);
    }
    solo.now_ms += solo.config.records_kept_ms + DAY_MS;
    solo.unix_ms += solo.config.records_kept_ms + DAY_MS;
    for (unsigned i = 0; i < 2; i++) { /* the first round has begun before they were written */
        all_order();
        solo_wait(2 * SECOND_MS);
    }
    return partition;
}

static void all_replicas_are_told_what_goes_when_all_can_be_reached(void **state)
{
    (void)state;
    static const struct {
        unsigned rows;
        size_t key_bytes;
    } cases[] = {{2 * COLLECT_MAX + 1, 2}, {COLLECT_MAX, WIDE_KEY_MAX_BYTES}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        garbage_open(2, 2);
        solo_start();
        const struct id partition = rows_are_removed(cases[i].rows, cases[i].key_bytes);
        solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .alive = i == 1}});
        looks.rounds = 0;
        for (unsigned k = 0; k < 100 && looks.rounds == 0; k++) {
            solo_wait(SECOND_MS);
        }
        solo_wait(ROUND_MS / 2); /* it has passed them */
        assert_int_equal(solo_counters().garbage + solo_sent_count(MESSAGE_COLLECT), 0);
        solo.peers = NULL;
        solo_peer_is(PEER, true);
        solo.core->repair.scrub->peers[PEER].is_confirmed = true; /* as by its note */
        for (unsigned k = 0; k < 1000 && solo_sent(MESSAGE_COLLECT) == NULL; k++) {
            solo_wait(100);
        }
        solo_wait(solo.config.write_timeout_ms - 200);
        assert_int_equal(solo_sent_count(MESSAGE_COLLECT), 1); /* the next waits for the answer */
        const struct message_collect *collect = &solo_sent(MESSAGE_COLLECT)->message.collect;
        assert_id_equal(collect->conversation, partition);
        assert_int_equal(collect->table, TABLE_WIDE);
        assert_int_equal(collect->unix_ms, looks.times.recorded_ms);
        solo.peers = peers_answer;
        solo_wait(ROUND_MS / 2);
        assert_int_equal(solo_counters().garbage, cases[i].rows);
    }
}

/* ---- what is not its own ---- */

static void rows_put(uint64_t token, unsigned count)
{
    const struct cell cell = {
        .column = COLUMN_MESSAGE_DELETED, .timestamp = 1, .value = TEXT("ann")};
    struct row_key key = {token, user_of("any"), TABLE_MESSAGE, ID_BYTES, {0}};
    struct engine_batch *batch = solo.engine->table->batch_create(solo.engine);
    for (unsigned i = 0; i < count; i++) {
        bytes_put_u16_be(key.clustering, (uint16_t)i);
        const struct key_bytes bytes = row_key_encode(&key);
        solo.engine->table->batch_merge(batch, key_slice(&bytes), row_build(&solo.arena, &cell, 1));
    }
    assert_int_equal(solo.engine->table->commit(solo.engine, batch, true), COLUMBA_OK);
    solo.engine->table->batch_destroy(batch);
}

static uint32_t rows_between(uint64_t first, uint64_t last)
{
    const struct key_bytes begin = tokens_begin_key(first), end = tokens_end_key(last);
    return found_view(solo.engine, &(struct read_query){.space = SPACE_ROWS,
                                                        .begin = key_slice(&begin),
                                                        .end = key_slice(&end),
                                                        .limit_rows = PAGE_MAX_ROWS,
                                                        .limit_bytes = PAGE_MAX_BYTES})
        .row_count;
}

static void whatever_fails_all_goes_that_is_not_its_own_and_nothing_else(void **state)
{
    (void)state;
    const uint64_t last_own = UINT64_MAX / 2;
    unsigned *const failing[] = {&solo.failing_allocation, &solo.failing_read};
    for (size_t i = 0; i < COUNT_OF(failing); i++) {
        for (unsigned at = 1; *failing[i] == 0; at++) {
            const unsigned many = at == 1 ? CLEAN_PAGE_ROWS + 1 : 1;
            ring_open(2, 1);
            rows_put(last_own, 2);
            rows_put(token_stretch_first(1), 3);
            rows_put(last_own + 1, many);
            rows_put(token_stretch_first(2), 1); /* no keyspace's */
            rows_put(UINT64_MAX, 1);
            solo_start();
            core_settle(solo.core);
            assert_false(core_has_settled(solo.core));
            *failing[i] = at;
            solo_wait(3 * SECOND_MS);
            assert_true(core_has_settled(solo.core));
            assert_int_equal(rows_between(0, last_own), 2);
            assert_int_equal(rows_between(last_own + 1, UINT64_MAX), 3);
            assert_int_equal(task_ended(TASK_CLEAN, TASK_DONE)->done, many + 2);
        }
    }
}

static void many_users_are_told(void)
{
    for (uint64_t i = 0; i < 300; i++) {
        solo_post(PEER, fanout_of(id_of_name(ID_USER, u64_bytes(i)), HAPPENED_MESSAGE,
                                  conversation_of("club"), id_at(solo.unix_ms, "ann")));
    }
    solo_play();
}

static void all_logs_are_read_back_and_folded_before_a_clearing_is_over(void **state)
{
    (void)state;
    many_users_are_told();
    core_settle(solo.core);
    solo_wait(SECOND_MS);
    assert_true(core_has_settled(solo.core) && core_unfolded(solo.core) == 0);
    many_users_are_told();
    solo.holds_reads = true;
    solo_start();
    core_settle(solo.core);
    solo_wait(40 * SECOND_MS);
    assert_false(core_has_settled(solo.core));
    solo.holds_reads = false;
    solo_wait(SECOND_MS);
    assert_true(core_has_settled(solo.core));
    assert_int_equal(core_unfolded(solo.core), 0);
}

/* ---- a ring that changes ---- */

static void who_is_missed_by_one_that_stays_has_not_settled(void **state)
{
    (void)state;
    static const struct {
        const char *leaver;
        bool is_parting, is_up, is_later; /* the peer; its hint, than the version */
        bool has_settled;
    } cases[] = {
        /* The peer, n1, gains the ranges of n0, and none of n2. */
        {"n0", false, false, false, false}, {"n2", false, false, false, true},
        {"n2", false, true, false, false},  {"n2", false, true, true, true},
        {"n1", false, true, false, true},   {"n0", true, true, false, false},
        {"n0", true, false, false, true},   {"n0", true, true, true, true},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        ring_open(3, 1);
        ring_becomes((struct ring_change){.kind = RING_LEAVE, .name = TEXT(cases[i].leaver)});
        if (cases[i].is_parting) {
            ring_becomes((struct ring_change){.kind = RING_FINISH});
        }
        solo_start();
        solo_step(&(struct event){.type = EVENT_HINTS, .hints.are_paused = true});
        core_settle(solo.core);
        solo_wait(cases[i].is_later);
        hints_keep(solo.core, PEER,
                   fanout_of(user_of("a"), HAPPENED_ACT, user_of("b"), user_of("c")));
        solo_wait(3 * SECOND_MS);
        solo_peer_is(PEER, cases[i].is_up);
        assert_int_equal(core_has_settled(solo.core), cases[i].has_settled);
    }
}

static void who_leaves_has_not_settled_before_it_knows_its_outbox_and_its_hints(void **state)
{
    (void)state;
    for (unsigned at = 1; at <= 3; at += 2) { /* users' logs are read in between */
        ring_open(3, 1);
        ring_becomes((struct ring_change){.kind = RING_LEAVE, .name = TEXT("n0")});
        ring_becomes((struct ring_change){.kind = RING_FINISH});
        solo.failing_read = at;
        solo_start();
        core_settle(solo.core);
        assert_false(core_has_settled(solo.core));
        solo_wait(2 * SECOND_MS);
        assert_true(core_has_settled(solo.core));
    }
}

static void who_stays_where_replicas_get_fewer_gains_what_the_others_had(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        const bool is_thinned = i >= 2, stays = i % 2 == 1;
        const struct replica_set both = {.node = {solo_position(PEER), solo_position(SELF)},
                                         .count = 2,
                                         .settled = 2,
                                         .after = stays ? 2 : 1,
                                         .is_thinned = is_thinned};
        assert_int_equal(givers_gains(&solo.core->cluster, &both), is_thinned && stays);
        assert_int_equal(givers_of(solo.core, &both).losing, stays ? 1 : 0);
        assert_false(givers_lacks(solo.core, &both)); /* before the gain has begun */
    }
}

static const struct message *logs_said;

static const struct message *as_said(const struct said *asked)
{
    (void)asked;
    return logs_said;
}

static void a_gain_is_over_when_the_logs_have_come_too_and_is_quick_whatever_the_rate(void **state)
{
    (void)state;
    ring_open(3, 1);
    ring_becomes((struct ring_change){.kind = RING_LEAVE, .name = TEXT("n2")});
    solo.config.repair_bytes_per_s = 0;
    solo_start();
    logs_given = as_said;
    logs_said = NULL;
    core_settle(solo.core);
    solo_wait(3 * SECOND_MS);
    const struct task *task = task_running(core_tasks(solo.core), TASK_GAIN);
    assert_true(task != NULL && task->done == task->total);
    assert_false(core_has_settled(solo.core));
    assert_int_equal(repair_rate(solo.core), 4 * 16 * MIB);
    logs_given = NULL;
    solo_wait(solo.config.read_timeout_ms);
    task_ended(TASK_GAIN, TASK_DONE);
    assert_true(core_has_settled(solo.core));
    assert_int_equal(repair_rate(solo.core), 0);
}

/* ---- users' logs ---- */

/* Of the ring's first range. */
static struct id user_nth(unsigned nth)
{
    for (uint64_t number = 0;; number++) {
        const struct id user = id_of_name(ID_USER, u64_bytes(number));
        if (token_of_partition(PARTITION_USER, &user) < UINT64_MAX / 6 && nth-- == 0) {
            return user;
        }
    }
}

/* One row, of one event. */
static struct slice log_page(struct id user, uint64_t sequence, uint64_t event)
{
    struct writer row = writer_with(KIB), page = writer_with(KIB);
    const struct id club = conversation_of("club"), message = message_id_make(event, 0, &user);
    writer_u8(&row, USER_LOG_ROW_FORMAT);
    writer_u32(&row, 1);
    writer_u8(&row, HAPPENED_MESSAGE);
    writer_u8(&row, 0);
    writer_id(&row, &club);
    writer_id(&row, &message);
    const struct key_bytes key =
        local_log_key(token_of_partition(PARTITION_USER, &user), &user, sequence);
    writer_sized(&page, key_slice(&key));
    writer_sized(&page, writer_done(&row));
    return writer_done(&page);
}

/* Two pages each: an event that both have, and one of its own. */
static const struct message *two_pages(const struct said *asked)
{
    static struct message answer;
    const struct message_logs_read *read = &asked->message.logs_read;
    const bool is_first = read->after.size == 0;
    assert_int_not_equal(read->lost, 0);
    answer = (struct message){.type = MESSAGE_LOGS};
    if (read->first == 0) {
        answer.logs.packed = log_page(user_nth(0), is_first ? 1 : 2, is_first ? 9 : asked->to);
        answer.logs.more = is_first;
    }
    return &answer;
}

static unsigned events_here(void)
{
    const struct message *logs =
        peer_asks(MESSAGE(LOGS_READ, .logs_read = {.last = UINT64_MAX / 3, .lost = 1}));
    unsigned count = 0;
    for (struct reader page = reader_of(logs->logs.packed); reader_left(&page) > 0;) {
        reader_sized(&page);
        count += (unsigned)(reader_sized(&page).size / LOG_EVENT_BYTES);
    }
    return count;
}

static void rebuilding_start(const struct message *(*logs)(const struct said *asked))
{
    ring_open(3, 3);
    solo.config.is_rebuilding = true;
    solo.config.write_timeout_ms = 10;
    logs_given = logs;
}

static void whatever_allocation_fails_each_event_of_the_others_logs_comes_once(void **state)
{
    (void)state;
    for (unsigned at = 1; solo.failing_allocation == 0 && at < 60; at++) {
        rebuilding_start(two_pages);
        solo.holds_reads = true;
        solo_start();
        solo.holds_reads = false;
        solo.failing_allocation = at;
        solo_wait(8 * SECOND_MS);
        assert_false(core_is_rebuilding(solo.core));
        assert_int_equal(events_here(), 3);
    }
}

static const struct message *third_as_said(const struct said *asked)
{
    return asked->to == THIRD ? logs_said : two_pages(asked);
}

static void who_gives_no_logs_is_asked_again_unless_it_has_none_to_give(void **state)
{
    (void)state;
    enum { CASES = 7, UNABLE = CASES - 1 };
    for (unsigned i = 0; i < CASES; i++) {
        rebuilding_start(third_as_said);
        const struct message *const answers[CASES] = {
            MESSAGE(STATUS, .status = {.error = ERR_OVERLOADED}),
            MESSAGE(LOGS, .logs = {.error = ERR_NOT_SUPPORTED}),
            MESSAGE(WRITTEN, .written = {.error = COLUMBA_OK}),
            MESSAGE(LOGS, .logs = {.packed = TEXT("?")}),
            MESSAGE(LOGS, .logs = {.more = true}),
            MESSAGE(LOGS, .logs = {.packed = log_page(user_nth(0), 1, 9), .more = true}), /* ever */
            MESSAGE(STATUS, .status = {.error = ERR_NOT_SUPPORTED})};
        logs_said = answers[i];
        solo_start();
        solo_wait(3 * SECOND_MS);
        assert_int_equal(core_is_rebuilding(solo.core), i != UNABLE);
        assert_int_equal(repair_rate(solo.core), i == UNABLE ? MIB : 4 * MIB);
        assert_in_range(solo_sent_count(MESSAGE_LOGS_READ), 5, 20); /* with pauses */
        logs_given = two_pages;
        solo_wait(2 * SECOND_MS);
        task_ended(TASK_REBUILD, TASK_DONE);
        assert_int_equal(events_here(), i == UNABLE ? 2 : 3);
    }
}

/* … and another says with its first page that it has lost its data, too. */
static const struct message *one_fails_half_way(const struct said *asked)
{
    struct message *answer = message_kept(two_pages(asked));
    const bool is_first = answer->logs.more;
    answer->logs.is_rebuilding = asked->to == 4 && is_first;
    answer->logs.error =
        asked->to == PEER && asked->message.logs_read.after.size > 0 ? ERR_IO : COLUMBA_OK;
    return answer;
}

static void who_fails_half_way_or_is_rebuilt_itself_leaves_the_logs_to_the_others(void **state)
{
    (void)state;
    ring_open(6, 6);
    logs_given = one_fails_half_way;
    solo.config.is_rebuilding = true;
    solo_start();
    solo_wait(5 * SECOND_MS);
    assert_true(logs_take_is_done(&solo.core->logs_take));
    assert_int_equal(givers_of(solo.core, placement_replicas(solo.topology, 0)).whole, 0x2e);
}

static void a_rebuild_is_not_over_while_others_may_work_by_an_older_ring(void **state)
{
    (void)state;
    rebuilding_start(two_pages);
    solo.config.is_unsettled = true;
    solo_start();
    solo_wait(5 * SECOND_MS);
    assert_true(core_is_rebuilding(solo.core));
    logs_given = as_said;
    logs_said = NULL;
    core_settle(solo.core);
    solo_wait(3 * SECOND_MS);
    assert_false(core_has_settled(solo.core));
    logs_given = two_pages;
    solo_wait(2 * solo.config.read_timeout_ms);
    assert_true(core_has_settled(solo.core));
    assert_int_equal(events_here(), 3);
}

/* ---- orders ---- */

static void orders_add_up_and_can_be_stopped_also_while_nothing_is_compared(void **state)
{
    (void)state;
    for (unsigned is_right = 0; is_right <= 1; is_right++) {
        ring_open(3, 3);
        solo_start();
        solo_peer_is(PEER, false);
        solo_peer_is(THIRD, false);
        for (uint64_t piece = 1; piece <= 2; piece++) {
            const uint64_t first = piece << SEGMENT_SHIFT;
            solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {first - 1, first, 0}});
        }
        solo_wait(SECOND_MS);
        assert_int_equal(core_tasks(solo.core)->running, 1);
        assert_int_equal(scrub_order_backlog(solo.core).held_up, 2 * 2);
        clock_is(is_right);
        task_running(core_tasks(solo.core), TASK_REPAIR)->is_aborted = true;
        solo_wait(2 * SECOND_MS);
        const struct task *task = task_ended(TASK_REPAIR, TASK_ABORTED);
        assert_int_equal(task->error, ERR_CANCELLED);
        assert_int_equal(task->total, 2 * 2);
    }
}

/* ---- with something in the way ---- */

static void whatever_is_in_the_way_garbage_goes_with_the_next_round(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = AN_ALLOCATION}; hindrance_next(&it);) {
        garbage_open(0, 1);
        solo_start();
        rows_are_removed(2, 2);
        assert_int_equal(solo_counters().garbage, 0);
        it.at_max = it.kind == BATCH_FULL ? 1 : 0;
        hindrance_lasts(&it, ROUND_MS * 5 / 4);
        solo_wait(solo_counters().garbage < 2 ? ROUND_MS * 3 / 2 : 0);
        assert_int_equal(solo_counters().garbage, 2);
    }
    solo_disk_breaks();
    looks.count = 0;
    solo_wait(2 * ROUND_MS);
    assert_int_equal(looks.count, 0);
    assert_false(repair_is_allowed(solo.core));
}

static void whatever_is_in_the_way_the_others_logs_come_though_one_has_none_to_give(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = A_READ, .at_max = 5}; hindrance_next(&it);) {
        rebuilding_start(third_as_said);
        logs_said = MESSAGE(STATUS, .status.error = ERR_NOT_SUPPORTED);
        solo_start();
        hindrance_lasts(&it, 100);
        solo_wait(8 * SECOND_MS);
        assert_false(core_is_rebuilding(solo.core));
        assert_int_equal(events_here(), 2);
        assert_null(solo.core->logs_take.seen);
    }
}

static const struct message *it_is_begun_anew_meanwhile(const struct said *asked)
{
    (void)asked;
    logs_take_begin(solo.core);
    logs_given = two_pages;
    return message_kept(MESSAGE(LOGS, .logs.packed = log_page(user_nth(0), 1, 77)));
}

static void logs_that_were_asked_for_before_it_began_anew_are_asked_for_again(void **state)
{
    (void)state;
    rebuilding_start(it_is_begun_anew_meanwhile);
    solo_start();
    solo_wait(2 * SECOND_MS);
    assert_false(core_is_rebuilding(solo.core));
    assert_int_equal(events_here(), 3);
}

static void where_no_more_tasks_can_be_shown_the_work_is_done_all_the_same(void **state)
{
    (void)state;
    rebuilding_start(two_pages);
    solo.config.is_rebuilding = false;
    solo_start();
    while (task_begin(core_tasks(solo.core), TASK_COMPACT, solo.unix_ms) != NULL) {
    }
    all_order();
    solo_wait(solo.config.repair_pause_ms + 2 * SECOND_MS);
    assert_true(solo_counters().comparisons > 0 && solo_counters().comparisons_left == 0);
    rows_put(UINT64_MAX, 1);
    solo.config.is_rebuilding = true;
    solo_start();
    core_settle(solo.core);
    solo_wait(3 * SECOND_MS);
    assert_true(core_has_settled(solo.core));
    assert_int_equal(rows_between(0, UINT64_MAX), 0);
}

static void an_order_may_go_around_the_ring_and_waits_for_who_is_slow(void **state)
{
    (void)state;
    const uint64_t piece = UINT64_C(1) << SEGMENT_SHIFT;
    ring_open(2, 2);
    solo.peers = NULL;
    solo_start();
    solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {UINT64_MAX - piece, 2 * piece, 0}});
    assert_int_equal(scrub_order_backlog(solo.core).left, 3); /* the last segment is unused */
    solo_wait(20 * SECOND_MS);
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .alive = true}});
    solo_wait(9 * SECOND_MS);
    const struct task *task = task_running(core_tasks(solo.core), TASK_REPAIR);
    assert_non_null(task);
    assert_text(task->awaited, "n1");
    solo_wait(2 * SECOND_MS + solo.config.read_timeout_ms); /* a question was under way */
    task_ended(TASK_REPAIR, TASK_FAILED);
}

static struct id stray;

/* One of the default keyspace where it was not asked for, another where it was. */
static const struct message *a_stray_log(const struct said *asked)
{
    const struct message_logs_read *read = &asked->message.logs_read;
    const uint64_t token = token_of_partition(PARTITION_USER, &stray);
    const bool is_given =
        (read->first <= token && token <= read->last) == (id_keyspace(&stray) != 0);
    return message_kept(MESSAGE(LOGS, .logs.packed = is_given ? log_page(stray, 1, 9) : NOTHING));
}

static void no_log_is_taken_from_outside_the_range_or_of_a_keyspace_that_was_dropped(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        ring_open(3, 1);
        stray = id_placed(PARTITION_USER, i == 0, 0);
        id_keyspace_set(&stray, i == 2 ? TOKEN_STRETCHES + 1 : 0);
        rebuilding_start(a_stray_log);
        solo_start();
        solo_wait(2 * SECOND_MS);
        assert_true(solo.core->logs_take.events == 0 && core_is_rebuilding(solo.core) == (i < 2));
    }
}

static const struct message *the_disk_stalls(const struct said *asked)
{
    solo.holds_commits = true;
    return two_pages(asked);
}

static void a_page_of_logs_is_durable_before_the_next_is_asked_for(void **state)
{
    (void)state;
    rebuilding_start(the_disk_stalls);
    solo_start();
    solo_wait(2 * SECOND_MS);
    assert_int_equal(solo_sent_count(MESSAGE_LOGS_READ), 1);
    logs_given = two_pages;
}

static void remains_and_records_of_one_conversation_go_each_at_their_own_time(void **state)
{
    (void)state;
    uint64_t begun_at[2];
    for (unsigned is_late = 0; is_late <= 1; is_late++) {
        garbage_open(0, 1);
        solo.config.seed = is_late;
        solo_start();
        const struct id club = conversation_make("club", "ann", NULL);
        send_content(club, (struct content){.sender = TEXT("ann"), .lifetime_s = 1});
        assert_asked(change_of(club, send_text(club, "ann", "hello"), "ann", CHANGE_EDIT,
                               text_of("ann", "hi")),
                     COLUMBA_OK);
        const uint64_t ms =
            DAY_MS + (is_late ? solo.config.records_kept_ms : solo.config.remains_kept_ms);
        solo.now_ms += ms;
        solo.unix_ms += ms;
        solo_wait(2 * solo.config.repair_pause_ms);
        assert_int_equal(looks.count, 0); /* nothing can be known yet */
        begun_at[is_late] = bytes_get_u64_be(solo.core->garbage.from.bytes);
        for (unsigned i = 0; i < 100 && solo_counters().garbage == 0; i++) {
            solo_wait(SECOND_MS);
        }
        assert_int_equal(solo_counters().garbage, 1 + is_late);
    }
    assert_int_not_equal(begun_at[0], begun_at[1]);
}

int test_solo_tasks(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_first_replica_looks_for_garbage_once_a_round_by_what_all_have),
        TEST(nobody_looks_for_garbage_who_cannot_know_what_is),
        TEST(all_replicas_are_told_what_goes_when_all_can_be_reached),
        TEST(whatever_fails_all_goes_that_is_not_its_own_and_nothing_else),
        TEST(all_logs_are_read_back_and_folded_before_a_clearing_is_over),
        TEST(who_stays_where_replicas_get_fewer_gains_what_the_others_had),
        TEST(who_is_missed_by_one_that_stays_has_not_settled),
        TEST(who_leaves_has_not_settled_before_it_knows_its_outbox_and_its_hints),
        TEST(a_gain_is_over_when_the_logs_have_come_too_and_is_quick_whatever_the_rate),
        TEST(whatever_allocation_fails_each_event_of_the_others_logs_comes_once),
        TEST(who_gives_no_logs_is_asked_again_unless_it_has_none_to_give),
        TEST(who_fails_half_way_or_is_rebuilt_itself_leaves_the_logs_to_the_others),
        TEST(a_rebuild_is_not_over_while_others_may_work_by_an_older_ring),
        TEST(orders_add_up_and_can_be_stopped_also_while_nothing_is_compared),
        TEST(whatever_is_in_the_way_garbage_goes_with_the_next_round),
        TEST(whatever_is_in_the_way_the_others_logs_come_though_one_has_none_to_give),
        TEST(logs_that_were_asked_for_before_it_began_anew_are_asked_for_again),
        TEST(where_no_more_tasks_can_be_shown_the_work_is_done_all_the_same),
        TEST(an_order_may_go_around_the_ring_and_waits_for_who_is_slow),
        TEST(no_log_is_taken_from_outside_the_range_or_of_a_keyspace_that_was_dropped),
        TEST(a_page_of_logs_is_durable_before_the_next_is_asked_for),
        TEST(remains_and_records_of_one_conversation_go_each_at_their_own_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
