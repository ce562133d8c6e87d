/* An idle device causes no reads and few writes, and still gets every event and shows as online. */
#include "coordinator_world.h"

#include "node/core/coordinator/sync/device_row.h"
#include "node/core/coordinator/sync/disconnect.h"
#include "node/core/state.h"

#define MINUTE (60 * SECOND)

static struct device ben;

static void ben_listens_for(uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += SECOND) {
        device_listen(&ben);
        stage_wait(world.stage, SECOND);
    }
    device_listen(&ben);
}

/* Four members make a channel. */
static void ben_idles_with(const char *members)
{
    settings.fanout_members_max = 3;
    settings.sessions_max = 1024;
    world_begin();
    done(N1, creating("club", "ann", members));
    ben = (struct device){.user = "ben", .node = N2};
    ben_listens_for(5 * MINUTE);
    counts_reset();
}

static struct message_presence presence(void)
{
    return told(N1, REQUEST(PRESENCE_READ, .presence_read.user = user("ben")))->presence;
}

static unsigned row_writes(void)
{
    return world.writes_to[PARTITION_USER] / (STAGE_NODES - 1);
}

static void an_idle_device_reads_nothing_and_writes_once_an_hour(void **state)
{
    (void)state;
    ben_idles_with("ann ben cid dan");
    ben_listens_for(SESSION_REFRESH_MS);
    assert_int_equal(world.sent[MESSAGE_LOG_READ], 0);
    assert_int_equal(row_writes(), 1);
}

static void a_short_retention_makes_the_writes_more_frequent(void **state)
{
    (void)state;
    settings.log_retention_ms = 64 * MINUTE;
    ben_idles_with("ann ben");
    ben_listens_for(10 * MINUTE);
    assert_in_range(row_writes(), 4, 7);
}

static enum fault { NO_FAULT, RESPONSE_LOST, POLLS_FAIL, PEERS_RESTART, OVERFLOW, FAULTS } fault;

static bool bens_node_misses_events(uint16_t node, struct effect *effect)
{
    if (fault == POLLS_FAIL && request_in(effect, MESSAGE_ACTIVITY) != NULL) {
        return peer_says(node, effect, REQUEST(STATUS, .status.error = ERR_OVERLOADED));
    }
    if (effect->type == EFFECT_REPLY && effect->reply.message->type == MESSAGE_ACTIVITY) {
        const bool has_owners = effect->reply.message->activity.owners.size > 0;
        return !(fault == RESPONSE_LOST && has_owners);
    }
    return request_in(effect, MESSAGE_FANOUT) == NULL || effect->send.node != N2;
}

static void feed_break(uint16_t node)
{
    const struct id other = user("eve");
    if (fault == PEERS_RESTART) {
        stage_node_restarts(world.stage, node);
    }
    for (uint32_t i = 0; fault == OVERFLOW && i < ACTIVITY_FEED_MAX_BYTES / ACTIVITY_HASH_BYTES;
         i++) {
        activity_record(stage_core(world.stage, node), &other, false);
    }
}

static void an_event_that_missed_the_node_arrives_whatever_happens_to_the_feed(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4 * FAULTS; i++) {
        ben_idles_with(i % 2 == 0 ? "ann ben" : "ann ben cid dan");
        ben_listens_for(i * SECOND);
        fault = (enum fault)(i % FAULTS);
        world.meddle = bens_node_misses_events;
        const struct message send = done(N1, sending("club", "ann", "hello"));
        feed_break(N1);
        feed_break(N3);
        ben_listens_for(SESSION_WAIT_MS + 2 * ACTIVITY_POLL_MS);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
        world_renew();
    }
}

static void a_long_poll_lasts_a_minute_unless_a_peer_has_an_event(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    struct message request = asking(&ben);
    request.sync.waits_long = true;
    ben.asked = post(N2, request);
    stage_wait(world.stage, SYNC_WAIT_MAX_MS - SECOND);
    assert_null(answer_to(ben.asked));
    stage_wait(world.stage, 2 * SECOND);
    assert_non_null(answer_to(ben.asked));
    ben.asked = post(N2, request);
    fault = NO_FAULT;
    world.meddle = bens_node_misses_events;
    const struct message send = done(N1, sending("club", "ann", "hello"));
    ben_listens_for(SESSION_WAIT_MS + ACTIVITY_POLL_MS);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
}

static void presence_is_accurate_while_a_device_idles_and_after_it_vanishes(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    const uint64_t left_ms = stage_unix_ms(world.stage);
    for (uint64_t ms = 0; ms < 5 * MINUTE; ms += 20 * SECOND) {
        const struct message_presence now = presence();
        assert_in_range(now.seen_ms, left_ms - MINUTE / 2, left_ms);
        assert_int_equal(now.is_online, stage_unix_ms(world.stage) < now.seen_ms + DEVICE_AWAY_MS);
        stage_wait(world.stage, 20 * SECOND);
    }
    stage_node_restarts(world.stage, N2);
    assert_false(presence().is_online);
}

static void a_device_whose_node_fails_stays_online_long_enough_to_reconnect(void **state)
{
    (void)state;
    void (*const failures[])(struct stage *, uint16_t) = {stage_node_dies, stage_node_restarts};
    for (size_t i = 0; i < COUNT_OF(failures); i++) {
        ben_idles_with("ann ben");
        stage_wait(world.stage, SESSION_WAIT_MS);
        isolate(N2, true);
        assert_true(presence().is_online);
        isolate(N2, false);
        failures[i](world.stage, N2);
        assert_true(presence().is_online);
        stage_wait(world.stage, DEVICE_AWAY_MS + SECOND);
        assert_false(presence().is_online);
        world_renew();
    }
}

static void a_late_goodbye_of_an_earlier_session_is_overwritten(void **state)
{
    (void)state;
    uint8_t bytes[DEVICE_SEEN_BYTES] = {[DEVICE_SEEN_BYTES - 1] = DEVICE_HAS_GONE};
    ben_idles_with("ann ben");
    const struct id device = asking(&ben).sync.device;
    bytes_put_u64_be(bytes, stage_unix_ms(world.stage));
    const struct cell seen = {.column = COLUMN_POSITION_SEEN,
                              .value = slice_of(bytes, sizeof(bytes))};
    rows_put(PARTITION_USER, user("ben"),
             packed_of(TABLE_POSITION, slice_of(device.bytes, ID_BYTES), seen));
    assert_false(presence().is_online);
    ben_listens_for(MINUTE);
    assert_true(presence().is_online);
}

static void a_session_whose_device_has_moved_writes_nothing_and_gives_way(void **state)
{
    (void)state;
    static struct device ann = {.user = "ann", .node = N1};
    settings.sessions_max = 1;
    world_begin();
    ben = (struct device){.user = "ben", .node = N1};
    assert_true(device_step(&ben));
    stage_wait(world.stage, SECOND);
    assert_answered(ERR_OVERLOADED, N1, asking(&ann));
    ben.node = N2;
    device_listen(&ben);
    counts_reset();
    ben_listens_for(SESSION_LAPSE_MS + SECOND);
    assert_int_equal(row_writes(), 0);
    assert_done(N1, asking(&ann));
}

static void ben_moves_to(uint16_t node)
{
    ben.node = node;
    ben.asked = 0;
    device_listen(&ben);
}

/* Gossip says nothing here. The device may have just come, and the cut may be at any phase. */
static void a_node_that_is_cut_off_sends_its_devices_away_within_three_seconds(void **state)
{
    (void)state;
    for (uint64_t waited_ms = 100; waited_ms < 5 * SECOND; waited_ms += 650) {
        world_begin();
        done(N1, creating("club", "ann", "ann ben"));
        ben = (struct device){.user = "ben", .node = N2};
        device_listen(&ben);
        stage_wait(world.stage, waited_ms);
        isolate(N2, true);
        stage_wait(world.stage, ACTIVITY_SILENCE_MS - 1);
        assert_null(answer_to(ben.asked));
        stage_wait(world.stage, 3 * SECOND - (ACTIVITY_SILENCE_MS - 1));
        const struct message *rejection = answer_to(ben.asked);
        assert_int_equal(error_of(rejection), ERR_UNAVAILABLE);
        assert_int_equal(rejection->status.needed, 2);
        assert_int_equal(rejection->status.received, 1);
        const struct message send = done(N1, sending("club", "ann", "hello"));
        ben_moves_to(N3);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
        world_renew();
    }
}

/* A library tries the user's first replica for each page. */
static void a_node_rejects_polls_at_once_for_as_long_as_it_is_cut_off(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    isolate(N2, true);
    stage_wait(world.stage, 3 * SECOND);
    for (uint64_t ms = 0; ms < 2 * MINUTE; ms += 700) {
        ben.error = COLUMBA_OK;
        ben_moves_to(N2);
        assert_int_equal(ben.error, ERR_UNAVAILABLE);
        stage_wait(world.stage, 700);
    }
    isolate(N2, false);
    const struct message send = done(N1, sending("club", "ann", "hello"));
    ben_moves_to(N2);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
}

static void a_session_that_moves_does_not_wait_for_a_replica_that_reads_avoid(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    stage_node_hold(world.stage, N2);
    stage_core(world.stage, N3)->cluster.peers[N2].slow_until_ms = UINT32_MAX;
    stage_core(world.stage, N1)->cluster.peers[N2].slow_until_ms = UINT32_MAX;
    const struct message missed = done(N1, sending("club", "ann", "while it moves"));
    ben_moves_to(N3);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &missed.send.message));
    const struct message live = done(N1, sending("club", "ann", "afterwards"));
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &live.send.message));
    stage_node_release(world.stage, N2);
}

static void a_poll_waits_on_while_one_peer_is_lost_and_ends_with_the_second(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    isolate(N3, true);
    for (unsigned i = 0; i < 60; i++) {
        ben_listens_for(SECOND);
        assert_int_equal(ben.error, COLUMBA_OK);
    }
    stage_node_dies(world.stage, N1);
    stage_wait(world.stage, 1);
    assert_int_equal(error_of(answer_to(ben.asked)), ERR_UNAVAILABLE);
}

static void a_node_does_not_take_its_own_pause_for_the_silence_of_its_peers(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    ben_moves_to(N2);
    struct core *core = stage_core(world.stage, N2);
    isolate(N2, true);
    while (world.sent[MESSAGE_ACTIVITY] == 0) {
        stage_wait(world.stage, 1);
    }
    stage_wait(world.stage, SECOND / 2);
    core->activity.due_ms -= SECOND; /* as if the node had slept through its tick */
    stage_wait(world.stage, 1);
    assert_null(answer_to(ben.asked));
}

static void watching_the_peers_costs_one_poll_each_in_two_seconds(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    ben_listens_for(MINUTE);
    assert_in_range(world.sent[MESSAGE_ACTIVITY], 60, 62);
}

static uint64_t bens_connection(uint16_t node)
{
    const struct id id = user("ben");
    return session_of_user(&stage_core(world.stage, node)->sessions, &id, NULL)->asked_on;
}

static void connection_close(uint16_t node, uint64_t connection)
{
    stage_tell(world.stage, node,
               &(struct event){.type = EVENT_DISCONNECTED,
                               .disconnected = {.connection = connection, .user = user("ben")}});
}

static void a_device_whose_connection_closes_is_offline_until_it_returns(void **state)
{
    (void)state;
    enum { WAITING, BETWEEN_POLLS, READING, MOMENTS };
    for (int moment = WAITING; moment < MOMENTS; moment++) {
        ben_idles_with("ann ben");
        if (moment == READING) {
            stage_node_hold(world.stage, N1);
            stage_node_hold(world.stage, N3);
            ben.last = NULL; /* without a cursor, the node reads the device's row */
            ben_moves_to(N2);
        }
        const uint64_t connection = bens_connection(N2);
        if (moment == BETWEEN_POLLS) {
            done(N1, sending("club", "ann", "first"));
            assert_true(device_step(&ben));
        }
        connection_close(N2, connection);
        stage_node_release(world.stage, N1);
        stage_node_release(world.stage, N3);
        counts_reset();
        stage_wait(world.stage, DISCONNECT_GRACE_MS + 10);
        assert_false(presence().is_online);
        stage_wait(world.stage, 5 * MINUTE);
        assert_int_equal(row_writes(), 1);
        const struct message send = done(N1, sending("club", "ann", "hello"));
        ben_moves_to(N2);
        assert_true(presence().is_online);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
        world_renew();
    }
}

static void a_connection_that_is_replaced_or_is_not_the_sessions_costs_no_write(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    connection_close(N2, bens_connection(N2) + 1);
    stage_wait(world.stage, 2 * DISCONNECT_GRACE_MS);
    ben_moves_to(N2);
    connection_close(N2, bens_connection(N2));
    stage_wait(world.stage, DISCONNECT_GRACE_MS - 100);
    ben_moves_to(N2);
    ben_listens_for(MINUTE);
    assert_int_equal(row_writes(), 0);
    assert_true(presence().is_online);
}

static void a_device_that_has_moved_stays_online_when_its_old_connection_closes(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    for (uint16_t from = N2, to = N3, i = 0; i < 4; i++, to = from, from = ben.node) {
        const uint64_t connection = bens_connection(from);
        ben_moves_to(to);
        connection_close(from, connection);
        for (unsigned step = 0; step < 16; step++) {
            stage_wait(world.stage, SECOND / 2); /* the device does nothing to correct it */
            assert_true(presence().is_online);
        }
    }
}

/* A node that thaws finds an old poll in a socket, and then the socket's end. */
static void a_node_that_wrongly_writes_a_device_off_is_corrected_at_once(void **state)
{
    (void)state;
    ben_idles_with("ann ben");
    const struct message old_poll = asking(&ben);
    ben_moves_to(N3);
    stage_wait(world.stage, 8 * SECOND);
    post(N2, old_poll);
    stage_wait(world.stage, 1);
    connection_close(N2, bens_connection(N2));
    ben_listens_for(DISCONNECT_GRACE_MS + SECOND);
    assert_true(presence().is_online);
}

int test_coordinator_idle(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(an_idle_device_reads_nothing_and_writes_once_an_hour),
        WORLD_TEST(a_short_retention_makes_the_writes_more_frequent),
        WORLD_TEST(an_event_that_missed_the_node_arrives_whatever_happens_to_the_feed),
        WORLD_TEST(a_long_poll_lasts_a_minute_unless_a_peer_has_an_event),
        WORLD_TEST(presence_is_accurate_while_a_device_idles_and_after_it_vanishes),
        WORLD_TEST(a_device_whose_node_fails_stays_online_long_enough_to_reconnect),
        WORLD_TEST(a_late_goodbye_of_an_earlier_session_is_overwritten),
        WORLD_TEST(a_session_whose_device_has_moved_writes_nothing_and_gives_way),
        WORLD_TEST(a_node_that_is_cut_off_sends_its_devices_away_within_three_seconds),
        WORLD_TEST(a_node_rejects_polls_at_once_for_as_long_as_it_is_cut_off),
        WORLD_TEST(a_session_that_moves_does_not_wait_for_a_replica_that_reads_avoid),
        WORLD_TEST(a_poll_waits_on_while_one_peer_is_lost_and_ends_with_the_second),
        WORLD_TEST(a_node_does_not_take_its_own_pause_for_the_silence_of_its_peers),
        WORLD_TEST(watching_the_peers_costs_one_poll_each_in_two_seconds),
        WORLD_TEST(a_device_whose_connection_closes_is_offline_until_it_returns),
        WORLD_TEST(a_connection_that_is_replaced_or_is_not_the_sessions_costs_no_write),
        WORLD_TEST(a_device_that_has_moved_stays_online_when_its_old_connection_closes),
        WORLD_TEST(a_node_that_wrongly_writes_a_device_off_is_corrected_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
