/*
 * A node of whose ranges some have just moved away, and one that is rebuilt among two data centres.
 */
#include "solo.h"

#include "node/core/state.h"
#include "solo_hindrance.h"
#include "node/core/replica/compare.h"
#include "node/core/task/hint_replay.h"
#include "proto/happening.h"
#include "ring_cluster.h"
#include "tests/sim/found.h"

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
            local_put(local_hint_key(&left[i].host_id, 1 + row), TEXT("row"));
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

static void a_leap_ends_with_the_ring_and_what_it_passes_is_compared(void **state)
{
    (void)state;
    const struct cell cell = {.column = COLUMN_REGISTER_STATE, .timestamp = 1, .value = TEXT("s")};
    for (unsigned rows = 1; rows <= 8; rows++) {
        rebuilding_start(3, 1);
        solo.core->config.compare_rows_max = 2; /* a row each */
        for (uint64_t piece = CHANGES_PIECES - rows; piece < CHANGES_PIECES; piece++) {
            const struct key_bytes key = row_key_encode(
                &(struct row_key){.token = (piece << CHANGES_SHIFT) + 1, .table = TABLE_REGISTER});
            batch_write(solo.core, EFFECT_MERGE, key_slice(&key), row_build(&solo.arena, &cell, 1));
        }
        solo_wait(solo.config.write_timeout_ms + 2 * SECOND_MS);
        assert_false(core_is_rebuilding(solo.core));
        assert_int_equal(solo_counters().comparisons > 0, rows > 1);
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
        TEST(a_leap_ends_with_the_ring_and_what_it_passes_is_compared),
        TEST(others_fold_their_logs_anew_for_each_directory_and_each_step_of_a_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
