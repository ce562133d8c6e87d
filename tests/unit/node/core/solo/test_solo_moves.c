/*
 * A node whose ranges move or that is rebuilt: what it still does for those it had, whom it asks
 * for those it lacks, and at which pace.
 */
#include "solo.h"

#include "node/core/state.h"
#include "tests/unit/node/core/support/given.h"
#include "node/core/task/repair/scrub_pace.h"
#include "solo_hindrance.h"
#include "node/core/replica/compare.h"
#include "node/core/task/repair/hint_replay.h"
#include "proto/happening.h"
#include "tests/unit/support/ring_cluster.h"
#include "tests/sim/model/found.h"
#include "node/core/task/repair/givers.h"
#include "node/core/task/repair/mend.h"
#include "node/core/machine/partition.h"
#include "node/store/scan/summary.h"
#include "tests/unit/node/core/support/congestion.h"

static unsigned chunks_from[REPLICAS_MAX];

/* They have nothing, but that they sum up and send this node's own rows. */
static const struct message *peers_answer(const struct said *asked)
{
    struct message *answer = message_kept(MESSAGE(WRITTEN, .written = {0}));
    if (asked->message.type == MESSAGE_COMPARE) {
        const struct read_query query = compare_query(solo.core, &asked->message.compare);
        *answer = (struct message){.type = MESSAGE_COMPARED};
        assert_int_equal(arena_copy(&solo.arena, found_view(solo.engine, &query).packed,
                                    &answer->compared.summary),
                         0);
        chunks_from[asked->to] += asked->message.compare.wants_rows;
    } else if (asked->message.type == MESSAGE_READ) {
        *answer = *MESSAGE(ROWS, .rows = {0});
    } else if (asked->message.type == MESSAGE_LOGS_READ) {
        *answer = *MESSAGE(LOGS, .logs = {0});
    }
    return answer;
}

static void ring_is(struct topology *topology)
{
    topology_destroy(solo.topology);
    solo.topology = topology;
}

/* It had all rows, and keeps a third. Others do not know that yet. */
static void thinned_start(void)
{
    const struct topology_factor_spec one = {.datacenter = TEXT("dc1"), .factor = 1};
    solo_reopen(3, 3);
    ring_is(ring_cluster_next(
        solo.topology,
        &(struct ring_change){.kind = RING_ALTER, .factors = &one, .factor_count = 1},
        &solo.arena));
    ring_is(
        ring_cluster_next(solo.topology, &(struct ring_change){.kind = RING_FINISH}, &solo.arena));
    solo.config.is_unsettled = true;
    solo_start();
    core_versions_set(solo.core, solo.topology->version - 1, solo.topology->version + 1);
}

/* With an entry for a message that nobody has. */
static struct message *former_write(void)
{
    struct message *write = message_write_of(id_placed(PARTITION_CONVERSATION, false, 0),
                                             id_at(solo.unix_ms, "ann"), "hello");
    write->write.has_outbox = true;
    write->write.outbox_kind = HAPPENED_MESSAGE;
    write->write.outbox_message = id_at(solo.unix_ms, "ann");
    return write;
}

static void a_former_replica_takes_what_comes_late_and_tells_no_device_or_node_of_it(void **state)
{
    (void)state;
    thinned_start();
    const struct id channel = id_placed(PARTITION_USER, false, 0);
    const struct session *session = session_create(solo.core, &channel, &channel, 1);
    struct message *fanout = fanout_of(channel, HAPPENED_MESSAGE, channel, channel);
    fanout->fanout.is_channel = true;
    solo_post(PEER, fanout);
    assert_int_equal(session->queue_count + solo_sent_count(MESSAGE_NEWS), 0);
    assert_peer_asked(fanout, COLUMBA_OK);
    fanout->fanout.topology_version = solo.topology->version + 1;
    assert_peer_asked(fanout, ERR_STALE_TOPOLOGY);

    const struct id users[] = {id_placed(PARTITION_USER, true, 0), channel};
    fanout->fanout.users = users;
    fanout->fanout.user_count = COUNT_OF(users);
    assert_peer_asked(fanout, ERR_STALE_TOPOLOGY);
    assert_int_equal(solo_counters().log_events, 2);
}

static void an_entry_that_nobody_knows_of_is_given_up_only_when_nobody_can_be_late(void **state)
{
    (void)state;
    thinned_start();
    solo.peers = peers_answer;
    assert_peer_asked(former_write(), COLUMBA_OK);
    solo_wait(solo.config.takeover_delay_ms + 10);
    assert_true(solo_counters().takeovers == 1 && solo_counters().outbox_entries == 1);
    core_settle(solo.core);
    solo_wait(2 * solo.config.takeover_delay_ms + SECOND_MS);
    assert_true(solo_counters().outbox_entries == 0 && core_has_settled(solo.core));
}

static void a_clearing_waits_half_a_minute_for_a_message_to_be_told_and_not_for_a_push(void **state)
{
    (void)state;
    for (unsigned is_push = 0; is_push <= 1; is_push++) {
        thinned_start();
        const struct message *write = former_write();
        const struct id *club = &write->write.partition;
        solo_peer_is(PEER, false);
        solo_peer_is(2, false);
        assert_true(is_push ? outbox_push_add(solo.core, club, club, club)
                            : error_of(peer_asks(write)) == COLUMBA_OK);
        core_settle(solo.core);
        solo_wait(29 * SECOND_MS);
        assert_int_equal(core_has_settled(solo.core), is_push);
        solo_wait(2 * SECOND_MS);
        assert_true(core_has_settled(solo.core) && solo_counters().outbox_entries == 1);
        assert_peer_asked(write, ERR_NOT_A_REPLICA);
    }
}

static bool has_inbox(struct id user)
{
    solo_step(&(struct event){.type = EVENT_FOLD});
    solo_play();
    return stored_cell(PARTITION_USER, user, TABLE_INBOX, id_bytes(user_of("club")),
                       COLUMN_INBOX_LAST)
               .column != 0;
}

static struct id former_user_is_told(void)
{
    const struct id user = id_placed(PARTITION_USER, false, 0);
    assert_peer_asked(fanout_of(user, HAPPENED_MESSAGE, user_of("club"), id_at(1, "ann")),
                      COLUMBA_OK);
    return user;
}

static void whatever_is_in_the_way_no_inbox_is_left_of_users_who_have_moved(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = AN_ALLOCATION}; hindrance_next(&it);) {
        thinned_start();
        const struct id user = former_user_is_told();
        it.at_max = it.kind == BATCH_FULL ? 3 : 0;
        core_settle(solo.core);
        hindrance_lasts(&it, SECOND_MS);
        solo_wait(2 * SECOND_MS);
        assert_true(core_has_settled(solo.core) && !has_inbox(user));
    }
}

static void a_clearing_is_not_over_by_commits_that_fail(void **state)
{
    (void)state;
    for (unsigned is_broken_before = 0; is_broken_before <= 1; is_broken_before++) {
        thinned_start();
        former_user_is_told();
        if (is_broken_before) {
            solo_disk_breaks();
        }
        solo.commits_fail = true;
        core_settle(solo.core);
        solo_wait(3 * SECOND_MS);
        assert_false(core_has_settled(solo.core));
        assert_int_equal(core_unfolded(solo.core), is_broken_before);
    }
}

static void all_hints_go_of_each_that_has_left_and_none_of_another(void **state)
{
    (void)state;
    const struct topology_left left[] = {
        {.host_id = {{9}}}, {.host_id = {{5}}}, {.host_id = {{7}}}};
    for (size_t i = 0; i < COUNT_OF(left); i++) {
        local_put(local_hinted_key(&left[i].host_id), TEXT("count"));
        for (unsigned row = 0; row <= HINT_PAGE_ROWS; row++) {
            local_put(local_hint_key(&left[i].host_id, UINT64_MAX - 1 - row), TEXT("row"));
        }
    }
    solo.topology->left = left;
    solo.topology->left_count = 2;
    core_settle(solo.core);
    solo_wait(SECOND_MS);
    assert_true(core_has_settled(solo.core));
    solo.topology->left_count = 0;
    assert_int_equal(
        local_rows(local_sequence_key(LOCAL_RUNS, UINT64_MAX), local_sequence_key(LOCAL_TASK, 0)),
        HINT_PAGE_ROWS + 2);
}

static void a_former_replica_trims_no_log_by_what_devices_have_confirmed(void **state)
{
    (void)state;
    thinned_start();
    solo.peers = peers_answer;
    solo.core->config.trim_first_ms = SECOND_MS;
    assert_true(has_inbox(former_user_is_told()));
    solo_wait(3 * SECOND_MS);
    assert_true(solo_sent_count(MESSAGE_READ) == 1 && solo_counters().log_rows_trimmed == 0);
}

/* ---- being rebuilt ---- */

/* The first `near` nodes stand in its data centre, and all have all rows. */
static void rebuilding_start(unsigned nodes, unsigned near)
{
    uint64_t tokens[REPLICAS_MAX];
    solo_reopen(nodes, nodes);
    struct ring_cluster *cluster = ring_cluster_create(nodes);
    for (uint16_t node = 0; node < nodes; node++) {
        tokens[node] = UINT64_MAX / nodes * (node + 1u);
        ring_cluster_tokens(cluster, solo_position(node), &tokens[node], 1);
        ring_cluster_put(cluster, solo_position(node), node < near ? "dc2" : "dc1", "r1");
    }
    ring_cluster_factor(cluster, "dc1", nodes - near);
    ring_cluster_factor(cluster, "dc2", near);
    ring_is(ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    memset(chunks_from, 0, sizeof chunks_from);
    solo.peers = peers_answer;
    solo.config.repair_bytes_per_s = MIB;
    solo.config.is_rebuilding = true;
    solo_start();
}

static void rows_come_from_another_data_centre_only_where_nobody_here_has_them(void **state)
{
    (void)state;
    for (unsigned near = 1; near <= 2; near++) {
        rebuilding_start(4, near);
        solo_wait(solo.config.write_timeout_ms + 2 * SECOND_MS);
        assert_false(core_is_rebuilding(solo.core));
        assert_int_equal(solo_counters().comparisons, 0);
        assert_int_equal(chunks_from[2] + chunks_from[3] > 0, near == 1);
    }
}

static void a_leap_ends_with_the_ring_and_what_it_passes_is_left_to_repair(void **state)
{
    (void)state;
    const struct cell cell = {.column = COLUMN_REGISTER_STATE, .timestamp = 1, .value = TEXT("s")};
    for (unsigned rows = 1; rows <= 8; rows++) {
        rebuilding_start(3, 1);
        solo.core->config.compare_rows_max = 2; /* a row each */
        for (uint64_t piece = SEGMENTS - rows; piece < SEGMENTS; piece++) {
            const struct key_bytes key = row_key_encode(
                &(struct row_key){.token = (piece << SEGMENT_SHIFT) + 1, .table = TABLE_REGISTER});
            batch_write(solo.core, EFFECT_MERGE, key_slice(&key), row_build(&solo.arena, &cell, 1));
        }
        solo_wait(solo.config.write_timeout_ms + 2 * SECOND_MS);
        assert_false(core_is_rebuilding(solo.core));
        assert_int_equal(solo.core->streaming.left.bits[SEGMENTS / 64 - 1] != 0, rows > 1);
    }
}

static void others_fold_their_logs_anew_for_each_directory_and_each_step_of_a_change(void **state)
{
    (void)state;
    uint64_t names[4];
    rebuilding_start(3, 1);
    names[0] = repair_lost_name(solo.core);
    solo.core->config.log_incarnation += 2;
    names[1] = repair_lost_name(solo.core);
    core_settle(solo.core);
    names[2] = repair_lost_name(solo.core);
    core_streaming_hold(solo.core);
    gain_begin(solo.core);
    names[3] = repair_lost_name(solo.core);
    assert_true(names[0] != names[1] && names[1] != names[2] && names[2] != names[3] &&
                names[3] != names[1]);
    solo_wait(solo.config.write_timeout_ms + SECOND_MS);
    assert_int_equal(solo_sent_count(MESSAGE_COMPARE), 0); /* the streaming is not begun anew */
}

/* ---- who gives ---- */

/* A digit for each that was heard. */
static bool are_enough(const struct replica_set *replicas, const char *nodes)
{
    const struct givers givers = givers_of(solo.core, replicas);
    uint16_t heard = 0;
    for (; *nodes != '\0'; nodes++) {
        heard |= replicas_bit(&solo.core->cluster, replicas, (uint16_t)(*nodes - '0'));
    }
    return givers_cover(&givers, heard);
}

static void ring_start(unsigned nodes, unsigned factor, const char *leaver)
{
    solo_reopen(nodes, factor);
    if (leaver != NULL) {
        ring_is(ring_cluster_next(
            solo.topology, &(struct ring_change){RING_LEAVE, .name = TEXT(leaver)}, &solo.arena));
    }
    solo.config.repair_bytes_per_s = MIB;
    solo_start();
}

static void enough_are_heard_of_its_own_data_centre_and_of_each_where_replicas_get_fewer(
    void **state)
{
    (void)state;
    rebuilding_start(8, 3);
    struct replica_set replicas = *placement_replicas(solo.topology, 0);
    assert_true(are_enough(&replicas, "1234") && !are_enough(&replicas, "13456"));
    replicas.is_thinned = true;
    assert_true(are_enough(&replicas, "12345") && !are_enough(&replicas, "1234"));

    ring_start(2, 7, NULL); /* there never was a quorum */
    assert_true(are_enough(placement_replicas(solo.topology, 0), "1"));
    ring_start(2, 1, "n1"); /* nobody else has it */
    solo_peer_is(PEER, false);
    assert_false(are_enough(placement_replicas(solo.topology, UINT64_MAX / 2 + 1), ""));
}

/* The two are a quorum, so they may be alone with an acknowledged write. */
static void streaming_waits_for_one_of_two_leaving_replicas_that_are_down(void **state)
{
    (void)state;
    const struct slice also = TEXT("n2");
    const struct ring_change leave = {RING_LEAVE, TEXT("n1"), &also, .other_count = 1};
    solo_reopen(5, 3);
    ring_is(ring_cluster_next(solo.topology, &leave, &solo.arena));
    solo_start();
    const struct replica_set *replicas = placement_replicas(solo.topology, UINT64_MAX / 4);
    assert_true(givers_gains(&solo.core->cluster, replicas));
    solo_peer_is(1, false);
    solo_peer_is(2, false);
    assert_false(are_enough(replicas, "3"));
    solo_peer_is(2, true);
    assert_true(are_enough(replicas, "23"));
}

static void a_gain_waits_for_who_gives_the_range_up_unless_that_one_is_away(void **state)
{
    (void)state;
    ring_start(4, 3, "n3");
    solo_peer_is(3, false);
    solo_peer_is(PEER, false);
    assert_text(rebuild_measure(solo.core, true).awaited, "n1");
    replica_gives_all(solo.core, PEER);
    replica_gives_all(solo.core, 2);
    assert_int_equal(rebuild_measure(solo.core, true).compared,
                     rebuild_measure(solo.core, true).total);
    solo_peer_is(3, true);
    assert_int_equal(rebuild_measure(solo.core, true).compared, 0);
}

static void a_rebuild_names_who_is_missed_for_any_of_its_ranges(void **state)
{
    (void)state;
    ring_start(6, 3, NULL);
    for (uint16_t node = PEER; node < 6; node++) {
        solo_peer_is(node, false);
        assert_bytes_equal(rebuild_measure(solo.core, false).awaited,
                           node == 3 ? NOTHING : solo.topology->nodes[solo_position(node)].name);
        solo_peer_is(node, true);
    }
}

static void rows_count(uint64_t found, uint64_t mended, uint64_t streamed)
{
    solo.core->counters.comparison_differences += found;
    solo.core->counters.comparison_repairs += mended;
    solo.core->counters.rows_streamed += streamed;
}

static void order(uint64_t after, uint64_t up_to)
{
    solo_step(&(struct event){.type = EVENT_REPAIR, .repair = {after, up_to, 0}});
}

static void tasks_count_the_rows_since_they_began_and_a_gain_outlives_a_start(void **state)
{
    (void)state;
    ring_start(4, 3, "n3");
    rows_count(100, 200, 400);
    core_settle(solo.core);
    order(0, 0);
    rows_count(1, 2, 4);
    order(0, 0);
    solo_wait(SECOND_MS);
    const struct task *gain = task_running(core_tasks(solo.core), TASK_GAIN);
    const struct task *repair = task_running(core_tasks(solo.core), TASK_REPAIR);
    assert_true(gain->found == 5 && gain->mended == 6 && repair->found == 1 && repair->mended == 2);
    solo_start();
    solo_wait(SECOND_MS);
    assert_non_null(task_running(core_tasks(solo.core), TASK_GAIN));
}

static void who_parts_keeps_its_rows_for_what_it_has_still_to_tell(void **state)
{
    (void)state;
    ring_start(3, 2, "n0");
    struct topology *before = solo.topology;
    solo.topology =
        ring_cluster_next(before, &(struct ring_change){.kind = RING_FINISH}, &solo.arena);
    solo.config.is_unsettled = true;
    solo_start();
    topology_destroy(before);
    core_settle(solo.core);
    solo_wait(2 * SECOND_MS);
    assert_true(core_has_settled(solo.core) && !solo.core->cluster.has_let_go);
}

static unsigned refusing; /* a bit for each node */

static const struct message *some_refuse(const struct said *asked)
{
    assert_int_equal(solo.core->cluster.peers[asked->to].state, PEER_UP);
    return (refusing >> asked->to & 1u) != 0 ? message_kept(MESSAGE(STATUS, .status.error = ERR_IO))
                                             : peers_answer(asked);
}

static void logs_come_from_the_others_where_several_refuse_or_cannot_be_reached(void **state)
{
    (void)state;
    rebuilding_start(9, 1);
    core_streaming_hold(solo.core);
    solo.peers = some_refuse;
    refusing = 1u << 1 | 1u << 2;
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = 3, .alive = true}});
    solo_wait(15 * SECOND_MS);
    assert_true(logs_take_is_done(&solo.core->logs_take));
}

static void who_gains_a_range_too_is_not_asked_for_its_logs(void **state)
{
    (void)state;
    const struct topology_factor_spec all = {.datacenter = TEXT("dc1"), .factor = 3};
    solo_reopen(3, 1);
    ring_is(ring_cluster_next(solo.topology,
                              &(struct ring_change){RING_ALTER, .factors = &all, .factor_count = 1},
                              &solo.arena));
    solo_start();
    solo_peer_is(PEER, false); /* who has the first of them */
    core_settle(solo.core);
    solo_wait(SECOND_MS);
    assert_int_equal(solo_sent_count(MESSAGE_LOGS_READ), 0);
}

static void after_a_source_that_refuses_another_is_asked_and_who_is_not_heard_of_is_waited_for(
    void **state)
{
    (void)state;
    rebuilding_start(3, 1);
    for (uint16_t node = PEER; node < 3; node++) {
        solo_peer_is(node, false);
        solo.core->cluster.peers[node].is_heard = false;
    }
    solo_wait(solo.config.write_timeout_ms + 300);
    solo.peers = some_refuse;
    refusing = 1u << PEER;
    solo_peer_is(PEER, true);
    solo_peer_is(2, true);
    solo_wait(SECOND_MS);
    assert_true(chunks_from[2] > 0);
}

/* ---- comparisons ---- */

static const struct message *no_chunks_and_no_sums_from_some(const struct said *asked)
{
    const bool is_refused = asked->message.type == MESSAGE_COMPARE &&
                            (asked->message.compare.wants_rows || (refusing >> asked->to & 1U));
    return is_refused ? message_kept(MESSAGE(STATUS, .status.error = ERR_IO)) : peers_answer(asked);
}

static void a_node_with_which_nothing_can_be_compared_keeps_no_other_from_its_turn(void **state)
{
    (void)state;
    for (uint16_t node = PEER; node < 5; node++) {
        rebuilding_start(5, 1);
        solo.peers = no_chunks_and_no_sums_from_some;
        refusing = 1u << node;
        solo_wait(60 * SECOND_MS);
        assert_false(core_is_rebuilding(solo.core));
        assert_false(replica_has_given(solo.core, node, 0));
    }
}

static void an_order_waits_only_for_who_has_some_of_it(void **state)
{
    (void)state;
    ring_start(3, 2, NULL);
    solo_peer_is(PEER, false);
    solo_peer_is(2, false);
    order(UINT64_MAX / 4 * 3, UINT64_MAX / 4 * 3 + 1);
    solo_wait(1);
    assert_text(task_running(core_tasks(solo.core), TASK_REPAIR)->awaited, "n2");
}

static void nobody_can_guess_a_hash_key(void **state)
{
    (void)state;
    ring_start(2, 2, NULL);
    const uint64_t key = repair_hash_key(solo.core);
    solo.core->repair.keys--;
    solo.core->config.seed++;
    assert_int_not_equal(repair_hash_key(solo.core), key);
}

static bool is_peer_busy;
static uint64_t answered_ms;

static const struct message *a_mebibyte_was_looked_at(const struct said *asked)
{
    struct message *answer = message_kept(peers_answer(asked));
    if (answer->type == MESSAGE_COMPARED) {
        answer->compared.is_busy = is_peer_busy;
        answered_ms = solo.now_ms;
        if (!asked->message.compare.wants_rows) {
            bytes_put_u32_be((uint8_t *)(uintptr_t)answer->compared.summary.data, MIB);
        }
    }
    return answer;
}

static void a_catch_up_is_quick_and_yields_little_to_clients(void **state)
{
    (void)state;
    rebuilding_start(3, 1);
    assert_int_equal(scrub_rate(solo.core, LANE_CATCH_UP), 4 * MIB);
    congestion_set(solo.core, BACKGROUND_HALVINGS_MAX);
    assert_int_equal(scrub_rate(solo.core, LANE_CATCH_UP), MIB);
}

static void chunks_are_slow_just_while_somebody_is_busy(void **state)
{
    (void)state;
    rebuilding_start(3, 1);
    const struct cell cell = {
        .column = COLUMN_REGISTER_STATE, .timestamp = 1, .value = letters(64 * KIB)};
    solo.core->config.compare_rows_max = 2; /* a row each */
    solo.peers = a_mebibyte_was_looked_at;
    for (uint64_t i = 0; i < 40; i++) {
        const struct key_bytes key =
            row_key_encode(&(struct row_key){.token = (i << 58) + 1, .table = TABLE_REGISTER});
        batch_write(solo.core, EFFECT_MERGE, key_slice(&key), row_build(&solo.arena, &cell, 1));
    }
    const uint32_t delayed_windows[] = {2, 2, 3, 4, 6, 6, 3, 2};
    const uint64_t pauses_ms[] = {15, 15, 31, 62, 62, 62, 31, 15};
    for (size_t i = 0; i < COUNT_OF(pauses_ms); i++) {
        for (answered_ms = 0; answered_ms == 0; solo_wait(10)) {
            congestion_set(solo.core, delayed_windows[i]);
        }
        const uint64_t late_ms = i == 0 ? 4 : 0; /* which it may make up after a rest */
        assert_in_range(streaming_next_due_ms(solo.core) - answered_ms + late_ms, pauses_ms[i] - 1,
                        pauses_ms[i] + 2);
    }
}

static struct key_bytes keys[2 + 2 * SUMMARY_PARTS_MAX + 1];
static uint32_t key_count;
static struct mended outcome;

static void mended_note(struct core *core, const struct mended *mended)
{
    (void)core;
    outcome = *mended;
}

static void mending_begins(struct core *core, struct op *op)
{
    op_end(core, op);
    assert_true(mend_begin(core, keys, key_count, 0, mended_note));
}

/* Within a step, for it asks this node too. */
static void keys_mend(uint32_t count)
{
    key_count = count;
    op_deadline_set(solo.core, op_begin(solo.core), DEADLINE_PAUSE, mending_begins);
    solo_wait(PAUSE_MS);
}

static void rows_are_mended_by_a_read_for_each_partition_and_table_of_as_many_as_it_can_name(
    void **state)
{
    (void)state;
    struct row_key key = {.partition = user_of("rows"), .table = TABLE_REGISTER};
    key.token = token_of_partition(PARTITION_WIDE, &key.partition);
    keys[1] = keys[0] = row_key_encode(&key);
    keys[1].bytes[8]++; /* of a partition whose token it is not */
    key.table = TABLE_WIDE;
    for (unsigned i = 2; i < COUNT_OF(keys); i++) {
        key.clustering_size = i <= 2 + SUMMARY_PARTS_MAX ? 2 : WIDE_KEY_MAX_BYTES;
        bytes_put_u16_be(key.clustering, (uint16_t)i);
        keys[i] = row_key_encode(&key);
    }
    ring_start(2, 2, NULL);
    solo.peers = peers_alike;
    keys_mend(2);
    assert_true(outcome.refused == 1 && outcome.in_vain == 1);

    keys[1] = keys[0];
    keys_mend(COUNT_OF(keys));
    uint32_t named = 0;
    for (unsigned i = 0; i < solo.said_count; i++) {
        const struct message *said = &solo.said[i]->message;
        named += said->type == MESSAGE_READ && said->read.table == TABLE_WIDE
                     ? clusterings_count(TABLE_WIDE, said->read.keys)
                     : 0;
    }
    assert_true(named == COUNT_OF(keys) - 2 && outcome.failed + outcome.refused == 0);
}

static void rows_are_mended_among_those_who_are_there_and_behind_one_of_a_dropped_keyspace(
    void **state)
{
    (void)state;
    ring_start(5, 5, NULL);
    const struct cell cell = {
        .column = COLUMN_REGISTER_STATE, .timestamp = 1, .value = letters(KIB)};
    solo.peers = peers_alike;
    for (uint16_t i = 0; i < 3; i++) {
        struct row_key key = {.partition = id_of_number(1 + i), .table = TABLE_REGISTER};
        id_keyspace_set(&key.partition, i == 0 ? TOKEN_STRETCHES + 1 : 0);
        key.token = token_of_partition(PARTITION_REGISTER, &key.partition);
        keys[i] = row_key_encode(&key);
        peer_asks(
            write_of(PARTITION_REGISTER, key.partition, packed_of(TABLE_REGISTER, NOTHING, cell)));
        solo_peer_is((uint16_t)(2 + i), false);
    }
    keys_mend(3);
    assert_true(outcome.in_vain == 2 && outcome.failed + outcome.refused == 0);
    assert_int_equal(outcome.bytes, 2 * 5 * packed_of(TABLE_REGISTER, NOTHING, cell).size);
}

static void an_inbox_that_only_needed_folding_is_no_false_difference(void **state)
{
    (void)state;
    ring_start(2, 2, NULL);
    solo.peers = peers_alike;
    const struct id users[] = {user_of("ann"), user_of("nobody")};
    const struct log_event event = {.conversation = conversation_of("club"),
                                    .message = id_at(solo.unix_ms, "ben"),
                                    .kind = HAPPENED_MESSAGE};
    assert_non_null(user_log_append(solo.core, &users[0], &event, false));
    for (unsigned i = 0; i < COUNT_OF(users); i++) {
        struct row_key key = {.token = token_of_partition(PARTITION_USER, &users[i]),
                              .partition = users[i],
                              .table = TABLE_INBOX,
                              .clustering_size = ID_BYTES};
        memcpy(key.clustering, event.conversation.bytes, ID_BYTES);
        keys[0] = row_key_encode(&key);
        keys_mend(1);
        assert_int_equal(outcome.repaired + outcome.failed + outcome.refused, 0);
        assert_int_equal(outcome.in_vain, i);
    }
}

static void a_former_replica_keeps_an_entry_whose_record_it_has_though_that_says_nothing(
    void **state)
{
    (void)state;
    const struct cell cell = {.column = COLUMN_CHANGE_RECORD, .timestamp = 1, .value = TEXT("?")};
    thinned_start();
    solo.peers = peers_answer;
    struct message *write = former_write();
    write->write.outbox_kind = HAPPENED_CHANGE;
    write->write.packed = packed_of(TABLE_CHANGE, id_bytes(write->write.outbox_message), cell);
    assert_peer_asked(write, COLUMBA_OK);
    core_settle(solo.core);
    solo_wait(solo.config.takeover_delay_ms + 10);
    assert_true(solo_counters().takeovers == 1 && solo_counters().outbox_entries == 1);
}

static void a_clearing_goes_on_as_soon_as_the_last_message_is_told(void **state)
{
    (void)state;
    thinned_start();
    const struct message *write = former_write();
    assert_peer_asked(write, COLUMBA_OK);
    core_settle(solo.core);
    solo_wait(1);
    outbox_done(solo.core, &write->write.partition, &write->write.outbox_message);
    solo_wait(100);
    assert_true(core_has_settled(solo.core));
}

static void rows_of_a_whole_page_are_mended_by_one_read(void **state)
{
    (void)state;
    ring_start(2, 2, NULL);
    solo.peers = peers_alike;
    struct row_key key = {
        .partition = user_of("club"), .table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
    key.token = token_of_partition(PARTITION_CONVERSATION, &key.partition);
    for (unsigned i = 0; i < 12; i++) {
        const struct id id = id_at(solo.unix_ms - i, "ann");
        clustering_of_id(TABLE_MESSAGE, &id, key.clustering);
        keys[i] = row_key_encode(&key);
        peer_asks(message_write_of(key.partition, id,
                                   (const char *)letters(PAGE_MAX_BYTES / 12 - 100).data));
    }
    keys_mend(12);
    assert_true(outcome.in_vain == 1 && outcome.failed == 0);
    solo_operations_fill();
    assert_false(mend_begin(solo.core, keys, 1, 0, mended_note));
    solo_operations_free();
}

static void while_replicas_are_added_each_takes_the_share_of_a_row_and_a_channel_is_read_on_all(
    void **state)
{
    (void)state;
    const struct topology_factor_spec all = {.datacenter = TEXT("dc1"), .factor = REPLICAS_MAX};
    const struct id ann = user_of("ann");
    solo_reopen(REPLICAS_MAX, 1);
    ring_is(ring_cluster_next(solo.topology,
                              &(struct ring_change){RING_ALTER, .factors = &all, .factor_count = 1},
                              &solo.arena));
    solo_start();
    const struct cell city = {.column = COLUMN_WIDE_GREATEST,
                              .subkey = TEXT("city"),
                              .value = letters(WIDE_VALUE_MAX_BYTES)};
    assert_peer_asked(write_of(PARTITION_WIDE, ann, packed_of(TABLE_WIDE, TEXT("a"), city)),
                      ERR_TOO_LARGE);
    struct session *session = session_create(solo.core, &ann, &ann, 1);
    assert_true(session_follow(solo.core, session, &ann, 1, 1, true));
    assert_int_equal(follow_find(&session->follows, &ann)->log.position_count, REPLICAS_MAX);
}

static void a_record_has_not_gone_for_its_age_by_a_clock_that_is_not_proved(void **state)
{
    (void)state;
    ring_start(0, 1, NULL);
    struct message *write =
        message_write_of(conversation_make("club", "ann", NULL), id_at(DAY_MS, "ann"), "hello");
    write->write.has_outbox = true;
    write->write.outbox_kind = HAPPENED_CHANGE;
    write->write.outbox_message = id_at(DAY_MS, "ann");
    assert_peer_asked(write, COLUMBA_OK);
    solo_wait(solo.config.takeover_delay_ms + 10);
    assert_true(solo_counters().takeovers == 1 && solo_counters().outbox_entries == 1);
}

int test_solo_moves(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_former_replica_takes_what_comes_late_and_tells_no_device_or_node_of_it),
        TEST(an_entry_that_nobody_knows_of_is_given_up_only_when_nobody_can_be_late),
        TEST(a_clearing_waits_half_a_minute_for_a_message_to_be_told_and_not_for_a_push),
        TEST(whatever_is_in_the_way_no_inbox_is_left_of_users_who_have_moved),
        TEST(a_clearing_is_not_over_by_commits_that_fail),
        TEST(all_hints_go_of_each_that_has_left_and_none_of_another),
        TEST(a_former_replica_trims_no_log_by_what_devices_have_confirmed),
        TEST(rows_come_from_another_data_centre_only_where_nobody_here_has_them),
        TEST(a_leap_ends_with_the_ring_and_what_it_passes_is_left_to_repair),
        TEST(others_fold_their_logs_anew_for_each_directory_and_each_step_of_a_change),
        TEST(enough_are_heard_of_its_own_data_centre_and_of_each_where_replicas_get_fewer),
        TEST(streaming_waits_for_one_of_two_leaving_replicas_that_are_down),
        TEST(a_gain_waits_for_who_gives_the_range_up_unless_that_one_is_away),
        TEST(a_rebuild_names_who_is_missed_for_any_of_its_ranges),
        TEST(tasks_count_the_rows_since_they_began_and_a_gain_outlives_a_start),
        TEST(who_parts_keeps_its_rows_for_what_it_has_still_to_tell),
        TEST(logs_come_from_the_others_where_several_refuse_or_cannot_be_reached),
        TEST(who_gains_a_range_too_is_not_asked_for_its_logs),
        TEST(after_a_source_that_refuses_another_is_asked_and_who_is_not_heard_of_is_waited_for),
        TEST(a_node_with_which_nothing_can_be_compared_keeps_no_other_from_its_turn),
        TEST(an_order_waits_only_for_who_has_some_of_it),
        TEST(nobody_can_guess_a_hash_key),
        TEST(a_catch_up_is_quick_and_yields_little_to_clients),
        TEST(chunks_are_slow_just_while_somebody_is_busy),
        TEST(rows_are_mended_by_a_read_for_each_partition_and_table_of_as_many_as_it_can_name),
        TEST(rows_are_mended_among_those_who_are_there_and_behind_one_of_a_dropped_keyspace),
        TEST(a_former_replica_keeps_an_entry_whose_record_it_has_though_that_says_nothing),
        TEST(a_clearing_goes_on_as_soon_as_the_last_message_is_told),
        TEST(an_inbox_that_only_needed_folding_is_no_false_difference),
        TEST(rows_of_a_whole_page_are_mended_by_one_read),
        TEST(while_replicas_are_added_each_takes_the_share_of_a_row_and_a_channel_is_read_on_all),
        TEST(a_record_has_not_gone_for_its_age_by_a_clock_that_is_not_proved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
