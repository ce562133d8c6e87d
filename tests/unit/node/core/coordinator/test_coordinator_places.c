/* From where a device reads each log, and what is kept of how far it has got. */
#include "coordinator_world.h"

#include "node/core/coordinator/sync/session_logs.h"
#include "node/core/state.h"

static struct device ben;

static void ben_pauses(void)
{
    device_listen(&ben);
    done(N1, sending("club", "ann", "hold on"));
    assert_true(device_step(&ben));
    ben.count = 0;
}

/* In a group, "club", and in a channel, "news". He is told of a message, and does not ask again. */
static void ben_begins(void)
{
    settings.fanout_members_max = 2;
    world_begin();
    done(N1, creating("club", "", "ann ben"));
    done(N1, creating("news", "", "ann ben cid"));
    ben = (struct device){.user = "ben", .node = N2};
    ben_pauses();
}

static void ben_listens_for(uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += SECOND) {
        device_listen(&ben);
        stage_wait(world.stage, SECOND);
    }
}

static void ben_says_goodbye(void)
{
    struct message goodbye = asking(&ben);
    goodbye.sync.is_last = true;
    done(ben.node, goodbye);
    ben.session++;
    ben.asked = 0;
}

static struct session *bens_session(void)
{
    const struct message_sync request = asking(&ben).sync;
    return session_find(&stage_core(world.stage, ben.node)->sessions, &request.user,
                        &request.device);
}

static void backlog_make(const char *name, size_t bytes, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        done(N1, sending_content(name, "ann", (struct content){.body = filler(bytes)}));
    }
}

/* Its answers are cut by their number, or by their bytes. */
static void a_gap_begins_when_the_device_had_everything_last(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        const bool are_large = i % 2 == 1;
        settings.log_retention_ms = 10 * CALM_MS;
        ben_begins();
        ben_listens_for(SESSION_SEEN_MS);
        ben_pauses();
        backlog_make("club", are_large ? BODY_MAX_BYTES : 1, 13);
        stage_wait(world.stage, CALM_MS);
        ben.limit = are_large ? 0 : 1;
        assert_true(device_step(&ben));
        const uint64_t whole_ms = stage_unix_ms(world.stage);
        stage_clocks_jump(world.stage, (int64_t)settings.log_retention_ms);
        if (i >= 2) {
            ben_says_goodbye();
        }
        assert_true(device_step(&ben) && ben.last->has_gap);
        assert_int_equal(ben.last->gap_since_ms, whole_ms - SYNC_GAP_MARGIN_MS);
        world_renew();
    }
}

static void a_device_is_not_complete_with_a_log_whose_end_had_no_room_in_the_answer(void **state)
{
    (void)state;
    ben_begins();
    backlog_make("news", BODY_MAX_BYTES, 13);
    ben.session++;
    do {
        assert_true(device_step(&ben));
    } while (bens_session()->told == NULL);
    assert_int_equal(bens_session()->told->log.covered, 0);
}

static struct id watched;
static uint64_t since_ms[STAGE_NODES];

static bool notes_since_when(uint16_t node, struct effect *effect)
{
    const struct message *read = request_in(effect, MESSAGE_LOG_READ);
    (void)node;
    if (read != NULL && id_equal(&read->log_read.user, &watched) &&
        read->log_read.incarnation == 0) {
        since_ms[effect->send.node] = read->log_read.since_ms;
    }
    return true;
}

/* Less what two clocks may be wrong by. */
static void a_log_without_a_place_is_read_from_the_linking_or_from_a_later_joining(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * STAGE_NODES; i++) {
        const uint16_t away = (uint16_t)(i / 2), node = away == N1 ? N2 : N1;
        settings.fanout_members_max = 1;
        world_begin();
        done(N1, creating("news", "", i % 2 == 1 ? "ann cid" : "ann ben"));
        stage_node_dies(world.stage, away);
        ben = (struct device){.user = "ben", .node = node};
        assert_true(device_step(&ben));
        if (i % 2 == 1) {
            stage_wait(world.stage, SECOND);
            done(node, acting(ACT_ADD, "news", "", "ben"));
        }
        const uint64_t from_ms = stage_unix_ms(world.stage);
        watched = conversation("news");
        since_ms[away] = 0;
        world.meddle = notes_since_when;
        stage_node_returns(world.stage, away);
        ben.session++;
        device_listen(&ben);
        assert_int_equal(since_ms[away], from_ms - 2 * CLOCK_WRONG_MS);
        world_renew();
    }
}

/* The ring has changed since. */
static void a_replica_that_a_devices_row_does_not_name_is_read_from_its_start(void **state)
{
    (void)state;
    ben_begins();
    const struct message_sync request = asking(&ben).sync;
    const struct cell none = {.column = COLUMN_POSITION_CONFIRMED, .value = filler(8)};
    rows_put(PARTITION_USER, request.user,
             packed_of(TABLE_POSITION, slice_of(&request.device, ID_BYTES), none));
    ben = (struct device){.user = "ben", .node = N3, .session = 1};
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, NULL));
}

static void who_asks_without_a_cursor_within_his_session_goes_on_where_his_rows_say(void **state)
{
    (void)state;
    ben_begins();
    backlog_make("news", 1, 1);
    assert_true(device_step(&ben));
    ben = (struct device){.user = "ben", .node = N2};
    device_listen(&ben);
    assert_int_equal(ben.count, 2);
}

static void a_place_within_a_row_passes_nothing_of_the_next_rows(void **state)
{
    (void)state;
    ben_begins();
    ben_listens_for(2 * SESSION_WAIT_MS);
    for (unsigned row = 0; row < 2; row++) {
        backlog_make("club", 1, 2);
        done(N2, inbox_of("ben"));
    }
    ben = (struct device){.user = "ben", .node = N2, .limit = 1, .session = 1, .last = ben.last};
    assert_true(device_step(&ben));
    ben.limit = 0;
    assert_true(device_step(&ben));
    assert_int_equal(ben.last->row_count, 3);
}

static void a_place_far_into_a_log_that_was_lost_gives_way_to_one_in_the_new_log(void **state)
{
    (void)state;
    struct message_position positions[STAGE_NODES];
    ben_begins();
    ben.session++;
    struct message request = asking(&ben);
    request.sync.positions = memcpy(positions, request.sync.positions, sizeof positions);
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        positions[i].incarnation += 100;
        positions[i].sequence = UINT64_MAX / 2;
    }
    const struct message_sync_events *news = &told(N2, request)->sync_events;
    for (unsigned i = 0; i < STAGE_NODES; i++) {
        assert_int_equal(news->positions[i].incarnation == ben.last->positions[i].incarnation,
                         positions[i].host.bytes[0] == 1 + N2);
    }
}

static void to_read_a_log_takes_its_events_from_the_queue_and_no_others(void **state)
{
    (void)state;
    ben_begins();
    for (unsigned i = 0; i < 3; i++) {
        backlog_make(i == 1 ? "club" : "news", 1, 1);
    }
    struct session *session = bens_session();
    session_queue_forget(session, &session->log);
    assert_int_equal(session->queue_count, 2);
    assert_true(session->queue[0].is_of_channel && session->queue[1].is_of_channel);
}

static void one_id_in_two_conversations_is_two_messages_and_two_changes(void **state)
{
    (void)state;
    ben_begins();
    done(N1, creating("other", "", "ann ben"));
    struct message sends[] = {sending("club", "ann", "here"), sending("other", "ann", "there")};
    sends[1].send.message = sends[0].send.message;
    struct message changes[] = {changing(CHANGE_EDIT, &sends[0], "ann"),
                                changing(CHANGE_REACTION, &sends[1], "ann")};
    changes[1].change.change = changes[0].change.change;
    for (unsigned i = 0; i < 2; i++) {
        done(N1, sends[i]);
        done(N1, changes[i]);
    }
    assert_true(device_step(&ben) && ben.count == 4);
    for (unsigned i = 0; i < 4; i++) {
        struct change_record record;
        assert_bytes_equal(ben.heard[i].row->content, sends[i / 2].send.content);
        assert_true(i % 2 == 0 ||
                    (change_record_decode(ben.heard[i].event.record, &record) == COLUMBA_OK &&
                     record.kind == changes[i / 2].change.kind));
    }
}

static void a_channels_changes_come_with_their_records_on_whichever_page_these_are(void **state)
{
    (void)state;
    ben_begins();
    const struct message hello = done(N1, sending("news", "ann", "hello"));
    assert_true(device_step(&ben));
    for (unsigned i = 0; i < 3; i++) {
        done(N1, changing(CHANGE_EDIT, &hello, "ann"));
    }
    world.page_rows = 1;
    assert_true(device_step(&ben) && ben.count == 1 + 3);
    for (unsigned i = 1; i < ben.count; i++) {
        assert_true(ben.heard[i].event.record.size > 0 && ben.heard[i].row != NULL);
    }
}

static void who_was_removed_is_not_taken_for_a_member_where_the_channels_version_cannot_be_read(
    void **state)
{
    (void)state;
    ben_begins();
    world.meddle = loses_fanouts;
    done(N3, acting(ACT_REMOVE, "news", "", "ben"));
    world.meddle = NULL;
    backlog_make("news", 1, 1);
    reads_refuse(TABLE_CONVERSATION);
    device_listen(&ben);
    assert_true(ben.count == 0 && ben.error == COLUMBA_OK);
}

static void a_channel_that_was_left_without_a_word_is_done_with_by_a_quorum_and_for_good(
    void **state)
{
    (void)state;
    ben_begins();
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    ben_says_goodbye();
    for (unsigned is_done = 0; is_done <= 1; is_done++) {
        counts_reset();
        device_listen(&ben);
        assert_int_equal(world.sent[MESSAGE_LOG_READ],
                         is_done ? 2 : 2 + 1); /* two of his own log */
        ben_says_goodbye();
    }
}

static void a_device_that_nobody_knows_begins_each_channel_at_its_end_for_good(void **state)
{
    (void)state;
    ben_begins();
    backlog_make("news", 1, 1);
    struct message_sync_events nowhere = {.position_count = 0};
    for (uint16_t node = N1; node <= N2; node++) {
        struct device cid = {.user = "cid", .node = node, .session = node, .last = &nowhere};
        device_listen(&cid);
        assert_null(device_heard(&cid, HAPPENED_MESSAGE, NULL));
    }
}

static void a_device_is_not_written_down_while_nothing_comes_nor_for_its_own_backlog(void **state)
{
    (void)state;
    ben_begins();
    ben_listens_for(SESSION_SEEN_MS);
    counts_reset();
    ben_listens_for(3 * SESSION_SEEN_MS);
    assert_int_equal(world.writes_to[PARTITION_USER], 0);
    ben_says_goodbye();
    backlog_make("club", 1, 4);
    ben.limit = 1;
    counts_reset();
    for (unsigned i = 0; i < 3; i++) {
        assert_true(device_step(&ben));
        stage_wait(world.stage, SESSION_BACKLOG_STORE_MS);
    }
    assert_int_equal(world.writes_to[PARTITION_USER], 0);
}

/* In a group, and in a channel. */
static void devices_that_began_together_are_not_written_down_or_compared_together(void **state)
{
    (void)state;
    static struct device devices[8];
    for (unsigned is_channel = 0; is_channel <= 1; is_channel++) {
        settings.fanout_members_max = is_channel ? 1 : COUNT_OF(devices);
        world_begin();
        done(N1, creating("club", "", crowd(COUNT_OF(devices))));
        for (unsigned second = 0; second < (is_channel ? 62u : 22u); second++) {
            counts_reset();
            for (unsigned i = 0; i < COUNT_OF(devices); i++) {
                if (second == 0) {
                    devices[i] = (struct device){.user = name_of(i), .node = N2};
                }
                device_listen(&devices[i]);
            }
            assert_true(second == 0 || world.writes_to[PARTITION_USER] <= COUNT_OF(devices));
            assert_true(second == 0 || is_channel ||
                        world.sent[MESSAGE_LOG_READ] <= COUNT_OF(devices));
            done(N1, sending("club", "u0", "hello"));
            stage_wait(world.stage, SECOND);
        }
        world_renew();
    }
}

static bool loses_log_reads(uint16_t node, struct effect *effect)
{
    (void)node;
    return request_in(effect, MESSAGE_LOG_READ) == NULL;
}

static void a_log_that_is_needed_is_waited_for_as_long_as_any_read(void **state)
{
    (void)state;
    world_begin();
    stage_node_dies(world.stage, N3);
    world.meddle = loses_log_reads;
    const uint64_t asked = post(N2, asking(&(struct device){.user = "ben"}));
    stage_wait(world.stage, 1);
    stage_wait(world.stage,
               SILENCE_FACTOR * settings.speculative_read_ms + settings.read_timeout_ms - 1);
    assert_null(answer_to(asked));
    stage_wait(world.stage, 1);
    assert_int_equal(error_of(answer_to(asked)), ERR_UNAVAILABLE);
}

static void the_rest_of_a_backlog_is_not_passed_after_a_long_pause(void **state)
{
    (void)state;
    ben_begins();
    backlog_make("club", 1, SESSION_QUEUE_MAX + 1);
    ben.limit = 1;
    assert_true(device_step(&ben));
    stage_wait(world.stage, SESSION_WAIT_MS);
    ben.limit = 0;
    assert_true(device_step(&ben));
    assert_int_equal(ben.last->row_count, SESSION_QUEUE_MAX);
}

static void nothing_more_is_read_for_an_answer_that_is_full(void **state)
{
    (void)state;
    ben_begins();
    done(N1, creating("other", "", "ann ben"));
    backlog_make("other", BODY_MAX_BYTES, 6);
    backlog_make("club", BODY_MAX_BYTES, 6);
    done(N1, creating("third", "", "ann ben"));
    backlog_make("third", 1, 1);
    counts_reset();
    assert_true(device_step(&ben) && ben.count == 11);
    assert_int_equal(world.reads_of[TABLE_MESSAGE], 2);
}

static unsigned overloads;

static void ben_asks_for_a_changed_message(void)
{
    ben_begins();
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    done(N1, changing(CHANGE_EDIT, &hello, "ann"));
    trouble_begin();
    overloads += error_of(ask(N2, asking(&ben))) == ERR_OVERLOADED && trouble_is_of_memory();
}

static void a_device_is_told_of_a_want_of_memory_as_that_once_its_question_is_taken(void **state)
{
    (void)state;
    overloads = 0;
    trouble_sweep(ben_asks_for_a_changed_message);
    assert_in_range(overloads, 0, 1);
}

/* His session has heard of the leaving, and not yet that he is back and may read all. */
static void what_happened_in_a_channel_between_leaving_and_return_is_no_news(void **state)
{
    (void)state;
    ben_begins();
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    const struct message between = done(N1, sending("news", "ann", "between"));
    done(N1, changing(CHANGE_EDIT, &between, "ann"));
    world.meddle = loses_fanouts;
    done(N3, acting(ACT_ADD, "news", "", "ben"));
    assert_true(device_step(&ben) && ben.count == 1);
    assert_true(device_step(&ben) && ben.count == 1);
}

static void a_new_device_that_was_placed_by_another_node_is_not_placed_anew_by_the_first(
    void **state)
{
    (void)state;
    struct device cid = {.user = "cid", .node = N2};
    ben_begins();
    stage_tell(world.stage, N2, &(struct event){.type = EVENT_DISK, .disk.is_full = true});
    world.meddle = refuses_writes;
    assert_false(device_step(&cid));
    world.meddle = NULL;
    stage_tell(world.stage, N2, &(struct event){.type = EVENT_DISK});
    backlog_make("news", 1, 1);
    cid.node = N3;
    assert_true(device_step(&cid));
    const struct message after = done(N1, sending("news", "ann", "after"));
    cid.node = N2;
    device_listen(&cid);
    assert_true(cid.count == 1 && id_equal(&cid.heard[0].event.message, &after.send.message));
}

int test_coordinator_places(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_gap_begins_when_the_device_had_everything_last),
        WORLD_TEST(a_device_is_not_complete_with_a_log_whose_end_had_no_room_in_the_answer),
        WORLD_TEST(a_log_without_a_place_is_read_from_the_linking_or_from_a_later_joining),
        WORLD_TEST(a_replica_that_a_devices_row_does_not_name_is_read_from_its_start),
        WORLD_TEST(who_asks_without_a_cursor_within_his_session_goes_on_where_his_rows_say),
        WORLD_TEST(a_place_within_a_row_passes_nothing_of_the_next_rows),
        WORLD_TEST(a_place_far_into_a_log_that_was_lost_gives_way_to_one_in_the_new_log),
        WORLD_TEST(to_read_a_log_takes_its_events_from_the_queue_and_no_others),
        WORLD_TEST(one_id_in_two_conversations_is_two_messages_and_two_changes),
        WORLD_TEST(a_channels_changes_come_with_their_records_on_whichever_page_these_are),
        WORLD_TEST(
            who_was_removed_is_not_taken_for_a_member_where_the_channels_version_cannot_be_read),
        WORLD_TEST(a_channel_that_was_left_without_a_word_is_done_with_by_a_quorum_and_for_good),
        WORLD_TEST(a_device_that_nobody_knows_begins_each_channel_at_its_end_for_good),
        WORLD_TEST(a_device_is_not_written_down_while_nothing_comes_nor_for_its_own_backlog),
        WORLD_TEST(devices_that_began_together_are_not_written_down_or_compared_together),
        WORLD_TEST(a_log_that_is_needed_is_waited_for_as_long_as_any_read),
        WORLD_TEST(the_rest_of_a_backlog_is_not_passed_after_a_long_pause),
        WORLD_TEST(nothing_more_is_read_for_an_answer_that_is_full),
        WORLD_TEST(a_device_is_told_of_a_want_of_memory_as_that_once_its_question_is_taken),
        WORLD_TEST(what_happened_in_a_channel_between_leaving_and_return_is_no_news),
        WORLD_TEST(a_new_device_that_was_placed_by_another_node_is_not_placed_anew_by_the_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
