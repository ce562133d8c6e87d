/* Where a device is, beside other devices and in a backlog, and what one answer has room for. */
#include "coordinator_world.h"

#include "node/core/coordinator/position.h"
#include "node/core/coordinator/session_logs.h"
#include "node/core/state.h"
#include "ring/token.h"

static struct device ben;

/* He is told of a message, and does not ask again. */
static void ben_pauses_in(const char *name, const char *members)
{
    settings.fanout_members_max = 3;
    world_begin();
    done(N1, creating(name, "ann", members));
    ben = (struct device){.user = "ben", .node = N2};
    device_listen(&ben);
    done(N1, sending(name, "ann", "hold on"));
    assert_true(device_step(&ben));
    ben.count = 0;
}

static void ben_listens_for(uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += SECOND) {
        device_listen(&ben);
        stage_wait(world.stage, SECOND);
    }
}

static void a_device_has_been_elsewhere_if_it_is_further_in_any_log(void **state)
{
    (void)state;
    static const struct {
        int incarnation, sequence, skip; /* more than it was told */
        bool is_further;
    } cases[] = {{0, 0, 0, false},  {0, 0, 1, true}, {0, 1, 0, true},
                 {0, -1, 1, false}, {1, 0, 0, true}, {1, -1, 0, true}};
    ben_pauses_in("club", "ann ben");
    const struct core *core = stage_core(world.stage, N2);
    struct message_sync request = asking(&ben).sync;
    const struct session *session = session_find(&core->sessions, &request.user, &request.device);
    for (size_t i = 0; i < STAGE_NODES * COUNT_OF(cases); i++) {
        const size_t log = i % STAGE_NODES, at = i / STAGE_NODES;
        struct message_position position = ben.last->positions[log];
        position.incarnation += (uint64_t)cases[at].incarnation;
        position.sequence += (uint64_t)cases[at].sequence;
        position.skip += (uint32_t)cases[at].skip;
        request.positions = &position;
        request.position_count = 1;
        assert_int_equal(session_logs_are_passed(core, session, &request), cases[at].is_further);
        const struct session_position said =
            position_told(&request, &position.channel, &position.host);
        assert_int_equal(position_is(&said, &session->positions[log]), at == 0);
    }
}

static void where_another_device_is_in_a_channel_is_not_where_this_one_is(void **state)
{
    (void)state;
    ben_pauses_in("news", "ann ben cid dan");
    const struct message send = done(N1, sending("news", "ann", "hello"));
    for (size_t size = NAME_MAX_BYTES - 4; size <= NAME_MAX_BYTES; size++) {
        struct message other = asking(&(struct device){.user = "ben"});
        other.sync.name = filler(size);
        other.sync.device = id_of_name(ID_DEVICE, other.sync.name);
        assert_int_equal(told(N3, other)->sync_events.event_count, 0);
    }
    ben = (struct device){.user = "ben", .node = N1, .session = 1};
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
}

static void an_answer_of_a_channel_that_is_lost_comes_again_on_any_node(void **state)
{
    (void)state;
    ben_pauses_in("news", "ann ben cid dan");
    for (uint16_t node = N1; node <= N3; node++) {
        ben = (struct device){.user = "ben", .node = node, .session = 1u + node};
        device_listen(&ben);
        done(N1, sending("news", "ann", "first"));
        assert_true(device_step(&ben));
        const struct device before = ben;
        const struct message lost = done(N1, sending("news", "ann", "second"));
        assert_true(device_step(&ben));
        ben = before;
        device_listen(&ben);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &lost.send.message));
    }
}

static void the_way_through_a_channels_backlog_is_written_down_every_second(void **state)
{
    (void)state;
    ben_pauses_in("news", "ann ben cid dan");
    for (unsigned i = 0; i < 2 * SESSION_QUEUE_MAX; i++) {
        done(N1, sending("news", "ann", "hello"));
    }
    ben.limit = 1;
    assert_true(device_step(&ben));
    for (unsigned i = 0; i < 4; i++) {
        stage_wait(world.stage, i % 2 == 0 ? SESSION_BACKLOG_STORE_MS : 1);
        counts_reset();
        assert_true(device_step(&ben));
        assert_int_equal(world.writes_to[PARTITION_USER] > 0, i % 2 == 0);
    }
}

static void a_channel_is_followed_though_the_joining_is_read_in_a_backlog(void **state)
{
    (void)state;
    ben_pauses_in("club", "ann ben");
    done(N1, creating("news", "", "ann cid dan eve"));
    for (unsigned i = 0; i <= SESSION_QUEUE_MAX; i++) {
        done(N1, sending("club", "ann", "hello"));
    }
    done(N1, acting(ACT_ADD, "news", "", "ben"));
    device_listen(&ben);
    const struct message send = done(N1, sending("news", "ann", "welcome"));
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
}

static void signals_take_the_room_that_events_leave_in_an_answer(void **state)
{
    (void)state;
    struct message typing = {.type = MESSAGE_TYPING, .typing.conversation = conversation("club")};
    ben_pauses_in("club", "ann ben cid");
    stage_wait(world.stage, SECOND);
    const struct message send = done(N1, sending("club", "ann", "hello"));
    done(N1, changing(CHANGE_PIN, &send, "ann"));
    for (unsigned i = 0; i < 2; i++) {
        typing.typing.from = slice_of_text(i == 0 ? "ann" : "cid");
        done(N1, typing);
    }
    ben.limit = 3;
    assert_true(device_step(&ben));
    assert_int_equal(ben.count, 3);
    assert_int_equal(ben.heard[1].event.kind, HAPPENED_CHANGE);
    assert_int_equal(ben.heard[2].event.kind, HAPPENED_TYPING);
    assert_true(id_equal(&ben.heard[2].event.conversation, &send.send.conversation));
}

static void each_device_waits_for_its_own_time(void **state)
{
    (void)state;
    struct device ann = {.user = "ann", .node = N2};
    ben_pauses_in("club", "ann ben");
    device_listen(&ben);
    stage_wait(world.stage, SECOND);
    device_listen(&ann);
    stage_wait(world.stage, SESSION_WAIT_MS - SECOND / 2);
    assert_non_null(answer_to(ben.asked));
    assert_null(answer_to(ann.asked));
}

static void a_channel_that_was_left_and_told_is_done_with_on_every_node(void **state)
{
    (void)state;
    ben_pauses_in("news", "ann ben cid dan");
    const struct message send = done(N1, sending("news", "ann", "farewell"));
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    ben_listens_for(2 * SESSION_SEEN_MS);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
    for (world.page_rows = 0; world.page_rows < 2; world.page_rows++) {
        ben = (struct device){.user = "ben", .node = N3, .session = ben.session + 1};
        counts_reset();
        device_listen(&ben);
        assert_null(device_heard(&ben, HAPPENED_MESSAGE, NULL));
        assert_int_equal(world.sent[MESSAGE_LOG_READ], 2); /* of his own log */
    }
}

/* How many events his next session is told of. */
static unsigned ben_comes_back(uint16_t node, bool has_cursor)
{
    ben = (struct device){.user = "ben",
                          .node = node,
                          .session = ben.session + 1,
                          .last = has_cursor ? ben.last : NULL};
    device_listen(&ben);
    assert_int_equal(ben.error, COLUMBA_OK);
    return ben.count;
}

/* In a group and in a channel, on each node, with a cursor and without, and wherever in the minute
 * the device is written down. */
static void what_was_told_as_it_came_is_not_told_to_a_later_session(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * SESSION_SEEN_MS / (5 * SECOND); i++) {
        ben_pauses_in("club", i % 2 == 0 ? "ann ben" : "ann ben cid dan");
        ben_listens_for((i / 2 * 5 + 4) * SECOND);
        done(N1, sending("club", "ann", "hello"));
        ben_listens_for(2 * SESSION_SEEN_MS);
        assert_int_equal(ben.count, 1);
        assert_int_equal(ben_comes_back((uint16_t)(i % STAGE_NODES), i % 4 >= 2), 0);
        world_renew();
    }
}

/* The answer is of the channel, and says where he is in his own log as well. Only from this node's
 * log does a message come with its body. */
static void what_waits_in_the_queue_is_not_passed_with_what_was_told(void **state)
{
    (void)state;
    ben_pauses_in("club", "ann ben");
    done(N1, creating("news", "ann", "ann ben cid dan"));
    device_listen(&ben);
    done(N1, sending("club", "ann", "hold on"));
    assert_true(device_step(&ben));
    done(N1, sending("news", "ann", "first"));
    const struct message send = done(N1, sending("club", "ann", "second"));
    stage_wait(world.stage, SESSION_WAIT_MS);
    assert_true(device_step(&ben));
    assert_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
    ben_comes_back(N2, true);
    const struct heard *heard = device_heard(&ben, HAPPENED_MESSAGE, &send.send.message);
    assert_true(heard != NULL && heard->row != NULL);
}

static void what_has_just_come_is_told_in_answers_of_the_size_that_is_asked_for(void **state)
{
    (void)state;
    for (uint32_t round = 0; round < 4; round++) {
        struct message sends[SESSION_QUEUE_MAX - 1];
        ben_pauses_in("club", round % 2 == 0 ? "ann ben" : "ann ben cid dan");
        for (size_t i = 0; i < COUNT_OF(sends); i++) {
            sends[i] = done(N1, sending("club", "ann", "hello"));
        }
        ben.limit = 1 + round / 2;
        device_listen(&ben);
        assert_int_equal(ben.count, COUNT_OF(sends));
        for (size_t i = 0; i < COUNT_OF(sends); i++) {
            assert_true(id_equal(&ben.heard[i].row->message, &sends[i].send.message));
        }
        world_renew();
    }
}

int test_coordinator_sessions(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_device_has_been_elsewhere_if_it_is_further_in_any_log),
        WORLD_TEST(where_another_device_is_in_a_channel_is_not_where_this_one_is),
        WORLD_TEST(an_answer_of_a_channel_that_is_lost_comes_again_on_any_node),
        WORLD_TEST(the_way_through_a_channels_backlog_is_written_down_every_second),
        WORLD_TEST(a_channel_is_followed_though_the_joining_is_read_in_a_backlog),
        WORLD_TEST(signals_take_the_room_that_events_leave_in_an_answer),
        WORLD_TEST(each_device_waits_for_its_own_time),
        WORLD_TEST(a_channel_that_was_left_and_told_is_done_with_on_every_node),
        WORLD_TEST(what_was_told_as_it_came_is_not_told_to_a_later_session),
        WORLD_TEST(what_waits_in_the_queue_is_not_passed_with_what_was_told),
        WORLD_TEST(what_has_just_come_is_told_in_answers_of_the_size_that_is_asked_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
