/*
 * Work in the background: how long it waits, what it leaves to others, and where it goes on.
 */
#include "solo.h"

#include "node/core/state.h"
#include "tests/unit/node/core/support/given.h"
#include "node/core/task/repair/scrub_report.h"
#include "node/core/replica/compare.h"
#include "node/core/task/repair/givers.h"
#include "node/core/task/repair/mend.h"
#include "node/core/task/streaming/transfer.h"
#include "node/store/scan/summary.h"
#include "proto/happening.h"
#include "tests/unit/support/ring_cluster.h"
#include "solo_hindrance.h"
#include "tests/sim/model/found.h"

#define PIECE (UINT64_C(1) << SEGMENT_SHIFT)

static unsigned silent_type; /* of questions; 0: all are answered */

/* They sum up and send this node's own rows, and have no logs. */
static const struct message *peers_answer(const struct said *asked)
{
    struct message *answer = message_kept(MESSAGE(WRITTEN, .written = {0}));
    if (asked->message.type == MESSAGE_COMPARE) {
        const struct read_query query = compare_query(solo.core, &asked->message.compare);
        *answer = *MESSAGE(COMPARED, .compared = {0});
        assert_int_equal(arena_copy(&solo.arena, found_view(solo.engine, &query).packed,
                                    &answer->compared.summary),
                         0);
    } else if (asked->message.type == MESSAGE_LOGS_READ) {
        *answer = *MESSAGE(LOGS, .logs = {0});
    }
    return asked->message.type == silent_type ? NULL : answer;
}

/* All have all rows. */
static void ring_start(unsigned nodes, bool is_rebuilding)
{
    solo_reopen(nodes, nodes);
    silent_type = 0;
    solo.peers = peers_answer;
    solo.config.repair_bytes_per_s = MIB;
    solo.config.is_rebuilding = is_rebuilding;
    solo_start();
}

static void ring_becomes(struct ring_change change)
{
    struct topology *before = solo.topology;
    solo.topology = ring_cluster_next(before, &change, &solo.arena);
    solo_start();
    topology_destroy(before);
}

static struct task *all_order(void)
{
    solo_step(&(struct event){.type = EVENT_REPAIR});
    return task_running(core_tasks(solo.core), TASK_REPAIR);
}

static void row_put(struct row_key key, struct cell cell)
{
    const struct key_bytes bytes = row_key_encode(&key);
    batch_write(solo.core, EFFECT_MERGE, key_slice(&bytes), row_build(&solo.arena, &cell, 1));
    solo_play();
}

static void register_put(uint64_t token)
{
    row_put((struct row_key){.token = token, .table = TABLE_REGISTER},
            (struct cell){.column = COLUMN_REGISTER_STATE, .timestamp = 1, .value = TEXT("s")});
}

/* Until one more of this type is sent; how long that took. */
static uint64_t next_sent_ms(enum message_type type)
{
    const uint64_t from_ms = solo.now_ms;
    for (const struct said *last = solo_sent(type); solo_sent(type) == last;) {
        const uint64_t due_ms = core_next_deadline_ms(solo.core);
        assert_true(due_ms < from_ms + 1000 * SECOND_MS);
        solo_wait(due_ms > solo.now_ms ? due_ms - solo.now_ms : 1);
    }
    return solo.now_ms - from_ms;
}

static void no_work_in_the_background_takes_the_operations_that_are_kept_for_replicas(void **state)
{
    (void)state;
    for (unsigned is_rebuilding = 0; is_rebuilding <= 1; is_rebuilding++) {
        ring_start(3, is_rebuilding);
        struct message *write =
            message_write_of(user_of("club"), id_at(solo.unix_ms, "ann"), "hello");
        solo.core->config.trim_first_ms = SECOND_MS;
        solo_operations_fill();
        solo.reads = 0;
        core_settle(solo.core);
        all_order();
        hints_keep(solo.core, PEER, write);
        write->write.relay = (struct id[]){solo_host(2)};
        write->write.relay_count = 1;
        solo_post(PEER, write);
        solo_wait(10 * SECOND_MS);
        assert_true(solo.reads == 0 && solo.said_count == 1);
        solo_operations_free();
    }
}

/* ---- comparisons ---- */

static void silence_or_a_failed_read_is_no_bad_answer_and_who_is_awaited_asks_again_soon(
    void **state)
{
    (void)state;
    for (unsigned is_rebuilding = 0; is_rebuilding <= 1; is_rebuilding++) {
        ring_start(2, is_rebuilding);
        solo.core->streaming.is_under_way = false;
        solo.core->config.repair_pause_ms = 60 * SECOND_MS;
        silent_type = MESSAGE_COMPARE;
        if (!is_rebuilding) {
            all_order();
        }
        next_sent_ms(MESSAGE_COMPARE);
        solo_wait(solo.config.read_timeout_ms);
        assert_in_range(next_sent_ms(MESSAGE_COMPARE), 1, SECOND_MS + 10);
        solo.reads_fail = true;
        solo_wait(30 * SECOND_MS);
        assert_true(solo_counters().comparisons > 4 && solo_counters().comparisons_refused == 0);
        silent_type = 0;
    }
}

static void an_order_that_fails_says_why_and_has_waited_from_when_it_came(void **state)
{
    (void)state;
    for (unsigned has_rate = 0; has_rate <= 1; has_rate++) {
        ring_start(2, false);
        solo_peer_is(PEER, false);
        solo_wait(30 * SECOND_MS);
        const struct task *task = all_order();
        solo_wait(9 * SECOND_MS);
        assert_int_equal(task->state, TASK_RUNNING);
        solo.core->config.repair_bytes_per_s = has_rate;
        assert_int_equal(repair_rate(solo.core), has_rate);
        solo_wait(SECOND_MS);
        assert_int_equal(task->error, has_rate ? ERR_UNAVAILABLE : ERR_CONFIGURATION);
        assert_string_equal(task->text, has_rate ? "some nodes cannot be reached"
                                                 : "repair is disabled: repair_rate is now 0");
    }
}

static void a_comparison_from_before_repair_began_anew_counts_for_nothing(void **state)
{
    (void)state;
    for (unsigned is_restarted = 0; is_restarted <= 1; is_restarted++) {
        ring_start(2, true);
        solo.core->streaming.is_under_way = false;
        solo.peers = NULL;
        next_sent_ms(MESSAGE_COMPARE);
        const struct said *asked = solo_sent(MESSAGE_COMPARE);
        if (is_restarted) {
            catch_up_restart(solo.core);
        }
        solo_step(&(struct event){.type = EVENT_ANSWER,
                                  .answer = {asked->to, asked->request_id, peers_answer(asked)}});
        const uint64_t token = token_before_key(asked->message.compare.end);
        assert_int_equal(replica_has_given(solo.core, PEER, token), !is_restarted);
        solo.peers = peers_answer;
    }
}

/* ---- streaming ---- */

static const struct message *chunks_are_refused(const struct said *asked)
{
    return asked->message.type == MESSAGE_COMPARE && asked->message.compare.wants_rows
               ? message_kept(MESSAGE(STATUS, .status.error = ERR_IO))
               : peers_answer(asked);
}

static void a_chunk_that_comes_at_the_sixteenth_try_leaves_nothing_to_comparisons(void **state)
{
    (void)state;
    for (unsigned refusals = 15; refusals <= 16; refusals++) {
        uint64_t key = 0;
        ring_start(2, true);
        solo.peers = chunks_are_refused;
        for (unsigned i = 0; i < refusals; i++) {
            next_sent_ms(MESSAGE_COMPARE);
            assert_int_not_equal(solo_sent(MESSAGE_COMPARE)->message.compare.hash_key, key);
            key = solo_sent(MESSAGE_COMPARE)->message.compare.hash_key;
        }
        assert_int_equal(streaming_has_passed(&solo.core->streaming, SEGMENTS - 1), refusals == 16);
        solo.peers = peers_answer;
        solo_wait(2 * SECOND_MS);
        assert_true(!core_is_rebuilding(solo.core) &&
                    (solo_counters().comparisons > 0) == (refusals == 16));
    }
}

static void of_many_givers_just_the_one_that_was_away_is_still_to_be_compared_with(void **state)
{
    (void)state;
    const uint16_t away = 11;
    ring_start(13, true);
    solo_peer_is(away, false);
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_true(!core_is_rebuilding(solo.core) && solo_counters().comparisons == 0);
    assert_false(replica_has_given(solo.core, away, 0));
    assert_true(replica_has_given(solo.core, away + 1, 0));
}

static void what_is_streamed_before_the_ring_has_settled_is_compared_and_nothing_behind_it(
    void **state)
{
    (void)state;
    ring_start(2, true);
    core_settle(solo.core);
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_int_equal(solo_counters().comparisons, 1);
    assert_int_equal(token_before_key(solo_sent(MESSAGE_COMPARE)->message.compare.end), PIECE - 1);
}

static const struct message *sums_are_silent(const struct said *asked)
{
    return asked->message.type == MESSAGE_COMPARE && asked->message.compare.is_bounded
               ? NULL
               : peers_answer(asked);
}

static void while_it_leaps_one_chunk_is_under_way_also_behind_one_that_was_empty(void **state)
{
    (void)state;
    ring_start(3, true);
    for (unsigned i = 0; i < 3 * SUMMARY_PARTS_MAX; i++) {
        register_put(i);
    }
    next_sent_ms(MESSAGE_COMPARE);
    next_sent_ms(MESSAGE_COMPARE);
    solo.peers = sums_are_silent;
    solo_wait(SECOND_MS);
    assert_int_equal(solo_sent_count(MESSAGE_COMPARE), 3 * 2);
    solo.peers = peers_answer;
}

static void a_rebuild_misses_nobody_who_has_given_and_shows_what_is_compared_as_done(void **state)
{
    (void)state;
    ring_start(5, true);
    core_streaming_hold(solo.core);
    silent_type = MESSAGE_LOGS_READ;
    solo_wait(1);
    replica_gives_all(solo.core, 4);
    solo_peer_is(4, false);
    solo_peer_is(PEER, false);
    assert_text(rebuild_measure(solo.core, false).awaited, "");
    solo_peer_is(2, false);
    assert_text(rebuild_measure(solo.core, false).awaited, "n2");
    replica_gives_all(solo.core, PEER);
    replica_gives_all(solo.core, 2);
    solo_wait(SECOND_MS);
    const struct task *task = task_running(core_tasks(solo.core), TASK_REBUILD);
    assert_true(task->total > 0 && task->done == task->total);
    silent_type = 0;
}

/* ---- a ring that changes ---- */

static void nobody_who_is_gone_is_waited_for_and_a_gain_that_is_taken_back_says_so(void **state)
{
    (void)state;
    const struct slice also = TEXT("n2");
    solo_reopen(7, 5);
    ring_becomes(
        (struct ring_change){RING_LEAVE, TEXT("n1"), &also, .other_count = 1, .are_gone = true});
    solo_peer_is(1, false);
    solo_peer_is(2, false);
    assert_int_equal(givers_of(solo.core, placement_replicas(solo.topology, 0)).gone,
                     1u << 1 | 1u << 2);
    core_settle(solo.core);
    solo_wait(SECOND_MS);
    ring_becomes((struct ring_change){.kind = RING_ABORT});
    const struct task *task = task_running(core_tasks(solo.core), TASK_GAIN);
    solo_wait(SECOND_MS);
    assert_int_equal(task->error, ERR_CANCELLED);
    assert_string_equal(task->text, "the topology change was aborted");
}

static void who_parts_waits_with_its_hints_for_one_that_lives_and_is_not_connected(void **state)
{
    (void)state;
    solo_reopen(3, 1);
    ring_becomes((struct ring_change){RING_LEAVE, .name = TEXT("n0")});
    ring_becomes((struct ring_change){.kind = RING_FINISH});
    hints_keep(solo.core, PEER, fanout_of(user_of("a"), HAPPENED_ACT, user_of("b"), user_of("c")));
    core_settle(solo.core);
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .alive = true}});
    solo_wait(SECOND_MS);
    assert_false(core_has_settled(solo.core));
}

static void ann_is_told(void)
{
    solo_post(PEER, fanout_of(user_of("ann"), HAPPENED_ACT, user_of("b"), user_of("c")));
}

static unsigned begun_within;

static void begin_note(const struct read_query *query)
{
    begun_within += query->finds_garbage && query->begin.size > 8;
}

static void a_clearing_neither_chases_what_comes_into_logs_nor_looks_again_where_it_has_removed(
    void **state)
{
    (void)state;
    for (uint64_t i = 0; i < 300; i++) {
        solo_post(PEER, fanout_of(id_of_name(ID_USER, u64_bytes(i)), HAPPENED_ACT, user_of("b"),
                                  user_of("c")));
    }
    register_put(UINT64_MAX);
    solo.while_committing = ann_is_told;
    solo.before_read = begin_note;
    begun_within = 0;
    core_settle(solo.core);
    solo_wait(SECOND_MS);
    assert_true(core_has_settled(solo.core) && core_unfolded(solo.core) == 1 && begun_within == 1);
}

/* ---- users' logs ---- */

/* Of the ring's first range, of up to five. */
static struct id first_user(void)
{
    struct id user = {{1}};
    while (token_of_partition(PARTITION_USER, &user) > UINT64_MAX / 5) {
        user.bytes[0]++;
    }
    return user;
}

/* To the last question, a row that is kept under a token so far from its own. */
static void log_give(uint64_t token_off, size_t event_bytes)
{
    const struct id user = first_user();
    const struct said *asked = solo_sent(MESSAGE_LOGS_READ);
    const struct key_bytes key = local_log_key(
        token_of_partition(PARTITION_USER, &user) + token_off, &user, solo.said_count);
    struct writer page = writer_with(KIB);
    writer_sized(&page, key_slice(&key));
    writer_varint(&page, 5 + event_bytes);
    writer_u8(&page, USER_LOG_ROW_FORMAT);
    writer_u32(&page, 0);
    writer_bytes(&page, letters(event_bytes));
    solo_step(&(struct event){
        .type = EVENT_ANSWER,
        .answer = {asked->to, asked->request_id,
                   MESSAGE(LOGS, .logs = {.packed = writer_done(&page), .more = true})}});
    solo_play();
}

static void no_log_is_taken_that_is_torn_or_under_another_token_or_for_a_disk_that_broke(
    void **state)
{
    (void)state;
    enum { WHOLE, TORN, ELSEWHERE, BROKEN };
    for (unsigned is = WHOLE; is <= BROKEN; is++) {
        ring_start(2, true);
        silent_type = MESSAGE_LOGS_READ;
        next_sent_ms(MESSAGE_LOGS_READ);
        if (is == BROKEN) {
            solo_disk_breaks();
        }
        log_give(is == ELSEWHERE, LOG_EVENT_BYTES + (is == TORN));
        assert_int_equal(solo.core->logs_take.events, is == WHOLE);
        silent_type = 0;
    }
}

static void who_gives_logs_is_heard_until_it_is_silent_and_the_next_from_the_begin(void **state)
{
    (void)state;
    ring_start(3, true);
    silent_type = MESSAGE_LOGS_READ;
    solo_peer_is(PEER, false);
    next_sent_ms(MESSAGE_LOGS_READ);
    solo_peer_is(PEER, true);
    log_give(0, LOG_EVENT_BYTES);
    const struct said *asked = solo_sent(MESSAGE_LOGS_READ);
    assert_true(asked->to == 2 && asked->message.logs_read.after.size > 0);
    assert_int_equal(next_sent_ms(MESSAGE_LOGS_READ), solo.config.read_timeout_ms + 250);
    asked = solo_sent(MESSAGE_LOGS_READ);
    assert_true(asked->to == PEER && asked->message.logs_read.after.size == 0);
    silent_type = 0;
}

static void who_gave_no_logs_of_one_range_is_asked_for_those_of_the_next(void **state)
{
    (void)state;
    ring_start(5, true);
    silent_type = MESSAGE_LOGS_READ;
    next_sent_ms(MESSAGE_LOGS_READ);
    silent_type = 0;
    solo_wait(solo.config.read_timeout_ms + SECOND_MS);
    unsigned asked = 0; /* for the second range, whose first replica it is */
    for (unsigned i = 0; i < solo.said_count; i++) {
        const struct message *said = &solo.said[i]->message;
        asked |= said->type == MESSAGE_LOGS_READ && said->logs_read.first == UINT64_MAX / 5 + 1
                     ? 1u << solo.said[i]->to
                     : 0;
    }
    assert_int_equal(asked, 1u << 1 | 1u << 2 | 1u << 3);
}

/* ---- garbage ---- */

/* Three partitions have a row that went long ago, the first one behind so many that stay. */
static void garbage_start(unsigned staying)
{
    ring_start(3, false);
    solo.core->config.forget_after_ms = SECOND_MS;
    solo.core->config.repair_pause_ms = SECOND_MS;
    struct row_key key = {.table = TABLE_WIDE, .clustering_size = 2};
    for (unsigned found = 0; found < 3; key.partition.bytes[0]++) {
        key.token = token_of_partition(PARTITION_WIDE, &key.partition);
        for (unsigned i = found == 0 ? 0 : staying; key.token < UINT64_MAX / 3 && i <= staying;
             i++) {
            bytes_put_u16_be(key.clustering, (uint16_t)i);
            row_put(key, (struct cell){.column = COLUMN_WIDE_DELETED,
                                       .timestamp =
                                           hlc_of_unix_ms(i < staying ? solo.unix_ms : DAY_MS)});
        }
        found += key.token < UINT64_MAX / 3;
    }
    solo_wait(10 * SECOND_MS);
    solo.core->config.garbage_round_ms = SECOND_MS;
}

static void garbage_is_found_behind_more_rows_of_its_partition_than_one_look_takes(void **state)
{
    (void)state;
    garbage_start(2100);
    for (unsigned i = 0; i < 30 && solo_counters().garbage < 3; i++) {
        solo_wait(SECOND_MS);
    }
    assert_int_equal(solo_counters().garbage, 3);
}

static void pages_of_garbage_follow_each_other_after_a_pause_on_an_idle_node(void **state)
{
    (void)state;
    garbage_start(3 * 2048);
    for (unsigned i = 0; i < 30 * SECOND_MS && solo.core->garbage.from.size <= 8; i++) {
        solo_wait(1);
    }
    solo_wait(solo.core->garbage.due_ms - solo.now_ms);
    assert_int_equal(core_next_deadline_ms(solo.core) - solo.now_ms, 20);
}

static void a_replica_that_is_silent_about_garbage_is_waited_for_as_for_a_write(void **state)
{
    (void)state;
    garbage_start(0);
    solo_operations_fill();
    solo.reads = 0;
    solo_wait(30 * SECOND_MS);
    assert_int_equal(solo.reads, 0);
    solo_operations_free();
    silent_type = MESSAGE_COLLECT;
    next_sent_ms(MESSAGE_COLLECT);
    assert_int_equal(next_sent_ms(MESSAGE_COLLECT), solo.config.write_timeout_ms);
    assert_int_equal(solo_sent_count(MESSAGE_COLLECT), 2 * 2);
    silent_type = 0;
}

static void connection_breaks(uint16_t node)
{
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = node, .alive = true}});
}

static void no_garbage_goes_while_the_last_replica_is_away_or_there_is_no_room_for_it(void **state)
{
    (void)state;
    garbage_start(0);
    connection_breaks(2);
    solo_wait(30 * SECOND_MS);
    assert_int_equal(solo_sent_count(MESSAGE_COLLECT), 0);
    solo_peer_is(2, true);
    silent_type = MESSAGE_COLLECT;
    next_sent_ms(MESSAGE_COLLECT);
    solo_operations_fill();
    struct op *one_more = op_begin(solo.core);
    solo_wait(2 * solo.config.write_timeout_ms);
    assert_int_equal(solo_sent_count(MESSAGE_COLLECT), 2);
    op_end(solo.core, one_more);
    solo_operations_free();
}

/* ---- any node, any piece ---- */

static void the_peer_with_the_first_handle_gives_and_is_waited_for_like_any_other(void **state)
{
    (void)state;
    ring_start(2, false);
    solo.config.self = 1;
    solo.config.is_rebuilding = true;
    solo_start();
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_true(!core_is_rebuilding(solo.core) && solo_counters().comparisons == 0);
    solo_peer_is(0, false);
    const struct task *task = all_order();
    solo_wait(SECOND_MS);
    assert_true(task->total == segments_held(solo.core) &&
                solo_counters().comparisons_held_up == segments_held(solo.core));
    assert_text(task->awaited, "n0");
}

static void the_peer_with_the_first_handle_is_told_of_channels_and_missed_by_who_parts(void **state)
{
    (void)state;
    solo_reopen(2, 1);
    solo.config.self = 1;
    solo_start();
    const struct id channel = id_placed(PARTITION_USER, false, 0);
    struct message *fanout = fanout_of(channel, HAPPENED_MESSAGE, channel, channel);
    fanout->fanout.is_channel = true;
    solo_post(0, fanout);
    assert_int_equal(solo_sent_count(MESSAGE_NEWS), 1);
    ring_becomes((struct ring_change){RING_LEAVE, .name = TEXT("n1")});
    ring_becomes((struct ring_change){.kind = RING_FINISH});
    core_settle(solo.core);
    assert_true(core_has_settled(solo.core));
    hints_keep(solo.core, 0, fanout);
    solo_play();
    assert_false(core_has_settled(solo.core));
}

static void a_giver_that_lives_is_not_missed_and_streams_when_it_is_connected(void **state)
{
    (void)state;
    ring_start(2, true);
    connection_breaks(PEER);
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_text(rebuild_measure(solo.core, false).awaited, "");
    solo_peer_is(PEER, true);
    solo_wait(2 * SECOND_MS);
    assert_true(!core_is_rebuilding(solo.core) && solo_counters().comparisons == 0);
}

static void a_rebuild_that_was_over_before_a_start_ends_with_it(void **state)
{
    (void)state;
    ring_start(2, true);
    const ptrdiff_t place =
        task_running(core_tasks(solo.core), TASK_REBUILD) - core_tasks(solo.core)->tasks;
    solo_wait(10);
    solo.config.is_rebuilding = false;
    solo_start();
    const struct task *task = &core_tasks(solo.core)->tasks[place];
    assert_true(task->state == TASK_DONE && task->ended_ms == solo.unix_ms);
}

static void a_rebuilt_node_may_have_promised_whatever_clock_it_has_heard(void **state)
{
    (void)state;
    ring_start(2, true);
    const uint64_t heard = solo.core->hlc.last =
        hlc_of_unix_ms(solo.unix_ms + CLOCK_NODE_DRAG_MAX_MS);
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_true(peer_asks(MESSAGE(BALLOT, .ballot = {0, PARTITION_REGISTER, .step = BALLOT_READ}))
                    ->vote.promised > heard);
}

static void an_order_from_a_token_around_to_the_one_before_is_of_all_pieces(void **state)
{
    (void)state;
    ring_start(2, false);
    solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {.after = 9, .up_to = 8}});
    assert_int_equal(scrub_order_backlog(solo.core).left, segments_held(solo.core));
}

static void a_range_takes_its_share_of_a_long_round_of_looking_for_garbage(void **state)
{
    (void)state;
    garbage_start(0);
    next_sent_ms(MESSAGE_COLLECT);
    solo.core->config.garbage_round_ms = 6 * DAY_MS;
    solo_wait(2 * SECOND_MS);
    assert_in_range(solo.core->garbage.due_ms - solo.now_ms, 2 * DAY_MS - 2 * SECOND_MS,
                    2 * DAY_MS);
}

/* ---- more events than can be remembered ---- */

#define BUSY_EVENTS 15000u

/* Of the first range, in its order. */
static struct id busy_users[4];

static uint64_t busy_token(size_t nth)
{
    return token_of_partition(PARTITION_USER, &busy_users[nth]);
}

/* A user a page. Events may differ in any one byte. */
static const struct message *logs_are_long(const struct said *asked)
{
    const struct message_logs_read *read = &asked->message.logs_read;
    for (size_t i = 0; asked->message.type == MESSAGE_LOGS_READ && i < COUNT_OF(busy_users); i++) {
        const struct key_bytes key = local_log_key(busy_token(i), &busy_users[i], 1);
        if (busy_token(i) < read->first || busy_token(i) > read->last ||
            slice_compare(key_slice(&key), read->after) <= 0) {
            continue;
        }
        struct writer page = writer_with(KIB + BUSY_EVENTS * LOG_EVENT_BYTES);
        writer_sized(&page, key_slice(&key));
        writer_varint(&page, 5 + BUSY_EVENTS * LOG_EVENT_BYTES);
        writer_u8(&page, USER_LOG_ROW_FORMAT);
        writer_u32(&page, 0);
        for (unsigned event = 0; event < BUSY_EVENTS; event++, page.at += LOG_EVENT_BYTES) {
            bytes_put_u16_be(page.at + event % (LOG_EVENT_BYTES / 2) * 2,
                             (uint16_t)(1 + event / (LOG_EVENT_BYTES / 2)));
        }
        return message_kept(MESSAGE(LOGS, .logs = {.packed = writer_done(&page), .more = true}));
    }
    return peers_answer(asked);
}

static void long_logs_are_taken_in_parts_and_each_event_once(void **state)
{
    (void)state;
    for (size_t i = 0, number = 0; i < COUNT_OF(busy_users); number++) {
        busy_users[i] = id_of_number(number);
        i += busy_token(i) >> 60 == i;
    }
    ring_start(3, true);
    solo.peers = logs_are_long;
    solo_wait(SECOND_MS);
    assert_true(logs_take_is_done(&solo.core->logs_take));
    assert_int_equal(solo.core->logs_take.events, COUNT_OF(busy_users) * BUSY_EVENTS);
    /* The third user is one too many for the first giver. */
    assert_true(solo.said[3]->to == 2 && solo.said[3]->message.logs_read.last == busy_token(2) - 1);
}

/* Between the peers 0 and 2. */
static void middle_start(bool is_rebuilding)
{
    ring_start(3, false);
    solo.config.self = 1;
    solo.config.is_rebuilding = is_rebuilding;
    solo_start();
}

static void a_giver_at_any_position_that_misses_one_range_has_not_given(void **state)
{
    (void)state;
    for (uint16_t away = 0; away <= 2; away += 2) {
        middle_start(true);
        register_put(5); /* so that the first chunk is alone */
        solo_peer_is(away, false);
        next_sent_ms(MESSAGE_COMPARE);
        solo_peer_is(away, true);
        while (solo.core->streaming.is_under_way) {
            solo_wait(1);
        }
        assert_false(replica_has_given(solo.core, away, UINT64_MAX / 4 * 3));
        assert_true(replica_has_given(solo.core, 2 - away, UINT64_MAX / 4 * 3));
    }
}

static void who_parts_is_missed_by_the_last_peer_too_and_who_stays_gains_at_the_first_position(
    void **state)
{
    (void)state;
    solo_reopen(3, 1);
    ring_becomes((struct ring_change){RING_LEAVE, .name = TEXT("n0")});
    ring_becomes((struct ring_change){.kind = RING_FINISH});
    core_settle(solo.core);
    hints_keep(solo.core, 2, fanout_of(user_of("a"), HAPPENED_ACT, user_of("b"), user_of("c")));
    solo_play();
    assert_false(core_has_settled(solo.core));
    const struct replica_set both = {.node = {solo_position(SELF), solo_position(PEER)},
                                     .count = 2,
                                     .settled = 2,
                                     .after = 1,
                                     .is_thinned = true};
    assert_true(givers_gains(&solo.core->cluster, &both));
}

int test_solo_pace(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_work_in_the_background_takes_the_operations_that_are_kept_for_replicas),
        TEST(silence_or_a_failed_read_is_no_bad_answer_and_who_is_awaited_asks_again_soon),
        TEST(an_order_that_fails_says_why_and_has_waited_from_when_it_came),
        TEST(a_comparison_from_before_repair_began_anew_counts_for_nothing),
        TEST(a_chunk_that_comes_at_the_sixteenth_try_leaves_nothing_to_comparisons),
        TEST(of_many_givers_just_the_one_that_was_away_is_still_to_be_compared_with),
        TEST(what_is_streamed_before_the_ring_has_settled_is_compared_and_nothing_behind_it),
        TEST(while_it_leaps_one_chunk_is_under_way_also_behind_one_that_was_empty),
        TEST(a_rebuild_misses_nobody_who_has_given_and_shows_what_is_compared_as_done),
        TEST(nobody_who_is_gone_is_waited_for_and_a_gain_that_is_taken_back_says_so),
        TEST(who_parts_waits_with_its_hints_for_one_that_lives_and_is_not_connected),
        TEST(a_clearing_neither_chases_what_comes_into_logs_nor_looks_again_where_it_has_removed),
        TEST(no_log_is_taken_that_is_torn_or_under_another_token_or_for_a_disk_that_broke),
        TEST(who_gives_logs_is_heard_until_it_is_silent_and_the_next_from_the_begin),
        TEST(who_gave_no_logs_of_one_range_is_asked_for_those_of_the_next),
        TEST(garbage_is_found_behind_more_rows_of_its_partition_than_one_look_takes),
        TEST(pages_of_garbage_follow_each_other_after_a_pause_on_an_idle_node),
        TEST(a_replica_that_is_silent_about_garbage_is_waited_for_as_for_a_write),
        TEST(no_garbage_goes_while_the_last_replica_is_away_or_there_is_no_room_for_it),
        TEST(the_peer_with_the_first_handle_gives_and_is_waited_for_like_any_other),
        TEST(the_peer_with_the_first_handle_is_told_of_channels_and_missed_by_who_parts),
        TEST(a_giver_that_lives_is_not_missed_and_streams_when_it_is_connected),
        TEST(a_rebuild_that_was_over_before_a_start_ends_with_it),
        TEST(a_rebuilt_node_may_have_promised_whatever_clock_it_has_heard),
        TEST(an_order_from_a_token_around_to_the_one_before_is_of_all_pieces),
        TEST(a_range_takes_its_share_of_a_long_round_of_looking_for_garbage),
        TEST(long_logs_are_taken_in_parts_and_each_event_once),
        TEST(a_giver_at_any_position_that_misses_one_range_has_not_given),
        TEST(who_parts_is_missed_by_the_last_peer_too_and_who_stays_gains_at_the_first_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
