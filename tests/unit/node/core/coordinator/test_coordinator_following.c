/* What a device is told of the channels of its user. */
#include "coordinator_world.h"

#include "node/core/state.h"
#include "proto/happening.h"

static struct device ben;

/* In a channel, "news". He is told of a message, and does not ask again. */
static void ben_pauses(void)
{
    settings.fanout_members_max = 2;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    ben = (struct device){.user = "ben", .node = N2};
    device_listen(&ben);
    done(N1, sending("news", "ann", "hold on"));
    assert_true(device_step(&ben));
    ben.count = 0;
}

static void ben_says_goodbye(void)
{
    struct message goodbye = asking(&ben);
    goodbye.sync.is_last = true;
    done(ben.node, goodbye);
    ben.session++;
    ben.asked = 0;
}

static bool loses_fanouts_to_n2(uint16_t node, struct effect *effect)
{
    return loses_fanouts(node, effect) || effect->send.node != N2;
}

/* They cannot be read, or are too large for one answer. */
static void a_channel_that_was_left_is_not_done_with_before_its_last_messages_are_told(void **state)
{
    (void)state;
    for (unsigned are_large = 0; are_large <= 1; are_large++) {
        struct message last;
        ben_pauses();
        const struct content content = {.body = filler(are_large ? BODY_MAX_BYTES : 1)};
        world.meddle = loses_fanouts_to_n2;
        for (unsigned i = 0; i < PAGE_MAX_BYTES / BODY_MAX_BYTES; i++) {
            last = done(N1, sending_content("news", "ann", content));
        }
        world.meddle = NULL;
        done(N1, acting(ACT_REMOVE, "news", "ann", "ben"));
        if (!are_large) {
            reads_refuse(TABLE_MESSAGE);
        }
        while (device_heard(&ben, HAPPENED_MESSAGE, NULL) == NULL && device_step(&ben)) {
        }
        assert_int_equal(ben.error, are_large ? COLUMBA_OK : ERR_IO);
        assert_null(device_heard(&ben, HAPPENED_MESSAGE, &last.send.message));
        world.meddle = NULL;
        ben_says_goodbye();
        device_listen(&ben);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &last.send.message));
        world_renew();
    }
}

static void ben_moves_to(uint16_t node)
{
    ben.node = node;
    ben.asked = 0;
    ben.count = 0;
    stage_node_restarts(world.stage, node);
}

static bool ben_has(const struct message *request)
{
    device_listen(&ben);
    return (request->type == MESSAGE_SEND
                ? device_heard(&ben, HAPPENED_MESSAGE, &request->send.message)
                : device_heard(&ben, HAPPENED_CHANGE, &request->change.change)) != NULL;
}

/* By a session that knows of his leaving or not yet, and by a new one. */
static void who_has_left_a_channel_is_told_of_the_changes_of_before_and_of_none_after(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 6; round++) {
        ben_pauses();
        const struct message hello = done(N1, sending("news", "ann", "hello"));
        const struct message edit = done(N1, changing(CHANGE_EDIT, &hello, "ann"));
        world.meddle = round % 3 == 0 ? loses_fanouts : NULL;
        done(N1, acting(ACT_REMOVE, "news", "", "ben"));
        world.meddle = NULL;
        const struct message late = done(N1, changing(CHANGE_REACTION, &hello, "ann"));
        done(N1, setting("news", "ann", (struct message_conversation_set){.title = filler(1)}));
        if (round % 3 == 2) {
            ben_moves_to(N3);
        }
        world.page_rows = round / 3;
        assert_true(ben_has(&hello) && ben_has(&edit) && !ben_has(&late));
        assert_null(device_heard(&ben, HAPPENED_ACT, NULL));
        const struct message_history_row *row =
            device_heard(&ben, HAPPENED_CHANGE, &edit.change.change)->row;
        assert_true(row->edit_number == 1 && row->marks.size == 0);
        world.page_rows = 0;
        world_renew();
    }
}

static void ben_hears_what_was_changed_after_he_left(void)
{
    ben_pauses();
    const struct message hello = done(N1, sending("news", "ann", "hello"));
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    done(N1, changing(CHANGE_REACTION, &hello, "ann"));
    const struct message_sync_events *news = &told_despite_trouble(N2, asking(&ben))->sync_events;
    ben.last = news;
    const struct message_history_row *row =
        news->row_count > 0 ? news->rows
        : ben_has(&hello)   ? device_heard(&ben, HAPPENED_MESSAGE, &hello.send.message)->row
                            : NULL;
    assert_true(row != NULL && row->marks.size == 0);
    assert_bytes_equal(row->content, hello.send.content);
}

static void who_has_left_gets_a_message_as_it_was_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(ben_hears_what_was_changed_after_he_left);
}

/* He was seen among the members by then, so nobody looks for him again. */
static void who_came_later_is_told_of_changes_to_older_messages_only_if_he_may_read_these(
    void **state)
{
    (void)state;
    for (uint32_t history = HISTORY_FROM_START; history <= HISTORY_FROM_JOINING; history++) {
        ben_pauses();
        done(N1, creating("more", "ann", "cid dan"));
        done(N1, setting("more", "", (struct message_conversation_set){.history = history}));
        const struct message old = done(N1, sending("more", "ann", "old"));
        const struct message early = done(N1, changing(CHANGE_REACTION, &old, "ann"));
        done(N1, acting(ACT_ADD, "more", "", "ben"));
        const struct message welcome = done(N1, sending("more", "ann", "welcome"));
        assert_true(ben_has(&welcome) && !ben_has(&old) && !ben_has(&early));
        const struct message edit = done(N1, changing(CHANGE_EDIT, &old, "ann"));
        assert_int_equal(ben_has(&edit), history == HISTORY_FROM_START);
        world_renew();
    }
}

static void a_channel_that_was_done_with_is_followed_again_by_who_is_back(void **state)
{
    (void)state;
    for (unsigned is_away = 0; is_away <= 1; is_away++) {
        ben_pauses();
        done(N1, acting(ACT_REMOVE, "news", "", "ben"));
        device_listen(&ben);
        if (is_away) {
            ben_says_goodbye();
        }
        const struct message between = done(N1, sending("news", "ann", "between"));
        done(N1, acting(ACT_ADD, "news", "", "ben"));
        const struct message back = done(N1, sending("news", "ann", "back"));
        assert_true(ben_has(&back) && !ben_has(&between));
        world_renew();
    }
}

static void a_channel_that_is_done_with_is_not_read_again_after_an_answer_was_lost(void **state)
{
    (void)state;
    ben_pauses();
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    device_listen(&ben);
    done(N1, creating("club", "ann", "ben"));
    ben.asked = 0;
    counts_reset();
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_JOINED, NULL));
    assert_int_equal(world.sent[MESSAGE_LOG_READ], 2); /* of his own log */
}

static void channels_that_were_left_leave_their_room_to_others_on_whichever_page(void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    settings.followed_max = 4;
    world_begin();
    for (unsigned i = 0; i < 12; i++) {
        done(N1, creating(name_of(i), "", "ann ben"));
        if (i >= 3) {
            done(N1, acting(ACT_REMOVE, name_of(i), "", "ben"));
        }
    }
    for (uint32_t rows = 0; rows <= 1; rows++) {
        world.page_rows = rows;
        ben = (struct device){.user = "ben", .node = N2, .session = rows};
        assert_true(device_step(&ben));
        assert_false(ben.last->has_unfollowed);
        world.page_rows = 0;
        const struct message hello = done(N1, sending("u0", "ann", "hello"));
        assert_true(ben_has(&hello));
    }
    counts_reset();
    assert_int_equal(unread_of("ben", "u0"), 2);
    assert_int_equal(world.reads_of[TABLE_RECENT], 3);
}

static void channels_are_found_behind_the_row_of_a_device_with_the_last_id(void **state)
{
    (void)state;
    ben_pauses();
    done(N1, creating("more", "", "ann ben cid"));
    struct message other = REQUEST(SYNC, .sync = {user("ben"), .session = 1});
    memset(&other.sync.device, 0xff, ID_BYTES);
    done(N3, other);
    done(N1, sending("more", "ann", "hello"));
    world.page_rows = 1;
    assert_int_equal(unread_of("ben", "more") + unread_of("ben", "news"), 2);
}

static bool ends_pages_of_logs_early(uint16_t node, struct effect *effect)
{
    (void)node;
    if (effect->type == EFFECT_READ && effect->read.query.space == SPACE_LOCAL) {
        effect->read.query.limit_rows = 1;
    }
    return true;
}

static void a_device_is_not_complete_before_the_last_page_of_a_log(void **state)
{
    (void)state;
    struct message sends[4];
    ben_pauses();
    done(N1, creating("club", "", "ann ben"));
    for (size_t i = 0; i < COUNT_OF(sends); i++) {
        sends[i] = done(N1, sending("club", "ann", "hello"));
        done(N1, at_level(CONSISTENCY_ALL, inbox_of("ben"))); /* each has a row of its own */
    }
    ben_moves_to(N3);
    world.meddle = ends_pages_of_logs_early;
    do {
        assert_true(device_step(&ben));
        assert_in_range(ben.last->event_count, 0, 1);
    } while (!ben.last->is_complete);
    for (size_t i = 0; i < COUNT_OF(sends); i++) {
        assert_true(id_equal(&ben.heard[i].event.message, &sends[i].send.message));
    }
    assert_int_equal(counted(N3).events_handed_out, ben.count);
}

static unsigned nodes_held; /* 1: N1, 2: N3 */

static bool holds_at_logs(uint16_t node, struct effect *effect)
{
    (void)node;
    if (request_in(effect, MESSAGE_LOG_READ) != NULL &&
        (nodes_held & (effect->send.node == N1 ? 1u : 2u)) != 0) {
        stage_node_hold(world.stage, effect->send.node);
    }
    return true;
}

static void a_silent_replica_is_passed_over_and_waited_for_only_where_no_quorum_is_without_it(
    void **state)
{
    (void)state;
    for (uint16_t held = 1; held <= 3; held++) {
        ben_pauses();
        device_listen(&ben);
        ben_moves_to(N2);
        world.meddle = holds_at_logs;
        nodes_held = held;
        device_listen(&ben);
        for (unsigned i = 0; i < 8; i++) {
            stage_wait(world.stage, settings.read_timeout_ms / 16);
            device_listen(&ben);
        }
        const struct message_sync request = asking(&ben).sync;
        const struct session *session =
            session_find(&stage_core(world.stage, N2)->sessions, &request.user, &request.device);
        assert_int_equal(session->is_complete, held < 3);
        world.meddle = NULL;
        stage_node_release(world.stage, N1);
        stage_node_release(world.stage, N3);
        device_listen(&ben);
        assert_true(session->is_complete && ben.error == COLUMBA_OK);
        counts_reset();
        stage_wait(world.stage, SESSION_WAIT_MS);
        assert_int_equal(world.sent[MESSAGE_LOG_READ], 2 * 2); /* each is asked again */
        world_renew();
    }
}

static void a_gap_that_a_device_may_not_have_heard_of_keeps_its_beginning(void **state)
{
    (void)state;
    settings.log_retention_ms = 20 * CALM_MS;
    ben_pauses();
    const uint64_t left_ms = stage_unix_ms(world.stage);
    for (unsigned i = 0; i < 3; i++) {
        done(N1, sending("news", "ann", "hello"));
    }
    ben_moves_to(N3);
    ben.limit = 1;
    for (unsigned i = 0; i < 2; i++) {
        stage_clocks_jump(world.stage, (int64_t)(settings.log_retention_ms + SECOND));
        assert_true(device_step(&ben) && ben.last->has_gap && !ben.last->is_complete);
        assert_in_range(ben.last->gap_since_ms + SYNC_GAP_MARGIN_MS, left_ms - SECOND, left_ms);
    }
}

static void a_device_that_was_unlinked_is_listed_no_more_and_keeps_no_session(void **state)
{
    (void)state;
    ben_pauses();
    const struct message_sync request = asking(&ben).sync;
    const struct message list = REQUEST(DEVICES_READ, .devices_read.user = request.user);
    done(N1, REQUEST(SYNC, .sync = {request.user, id_of_number(1), .session = 1}));
    world.page_rows = 1;
    assert_false(told(N1, list)->devices.more);
    world.page_rows = 0;
    done(N1, REQUEST(DEVICE_UNLINK, .device_unlink = {request.user, request.device}));
    assert_answered(ERR_UNLINKED, N3, asking(&ben));
    assert_int_equal(counted(N2).sessions + counted(N3).sessions, 0);
    /* Nor is one of which a replica has nothing but the name. */
    cell_put(N1, PARTITION_USER, request.user, TABLE_POSITION, id_of_number(2),
             (struct cell){.column = COLUMN_POSITION_NAME, .value = TEXT("pad")});
    assert_int_equal(told(N1, list)->devices.row_count, 1);
}

static void a_session_whose_question_was_refused_ends_in_its_time(void **state)
{
    (void)state;
    ben_pauses();
    reads_refuse(TABLE_POSITION);
    assert_answered(ERR_IO, N3, asking(&ben));
    stage_wait(world.stage, SESSION_IDLE_MS);
    stage_tell(world.stage, N3, &(struct event){.type = EVENT_TICK});
    assert_int_equal(counted(N3).sessions, 0);
}

static void a_message_that_several_events_are_about_comes_once_in_an_answer(void **state)
{
    (void)state;
    ben_pauses();
    const struct content longest = {.body = filler(BODY_MAX_BYTES)};
    const struct message sends[] = {done(N1, sending_content("news", "ann", longest)),
                                    done(N1, sending("news", "ann", "hello"))};
    for (unsigned i = 0; i < 30; i++) {
        done(N1, changing(CHANGE_REACTION, &sends[i % 2], "cid"));
    }
    counts_reset();
    assert_true(device_step(&ben));
    assert_true(ben.last->event_count == 32 && ben.last->row_count == 2);
    assert_int_equal(world.reads_of[TABLE_CHANGE] + world.reads_of[TABLE_MESSAGE], 2);
    for (unsigned i = 0; i < ben.count; i++) {
        assert_true(id_equal(&ben.heard[i].row->message, &sends[i % 2].send.message));
    }
}

static void the_followers_of_a_channel_share_the_reads_of_its_message(void **state)
{
    (void)state;
    static struct device devices[4];
    settings.fanout_members_max = 2;
    world_begin();
    done(N1, creating("news", "", crowd(COUNT_OF(devices))));
    stage_wait(world.stage, CALM_MS);
    for (unsigned round = 0; round < 3; round++) {
        const uint64_t reads = counted(N2).reads;
        done(N1, sending("news", "u0", "hello"));
        assert_true(round < 2 || counted(N2).reads - reads == 2); /* it, and the members' version */
        for (unsigned i = 0; i < COUNT_OF(devices); i++) {
            devices[i] = round == 0 ? (struct device){.user = name_of(i), .node = N2} : devices[i];
            devices[i].count = 0;
            device_listen(&devices[i]);
            assert_true(round == 0 || (devices[i].count == 1 && devices[i].heard[0].row != NULL));
        }
    }
}

static void who_is_mentioned_in_a_channel_is_told_of_it_and_of_its_deletion_if_he_is_a_member(
    void **state)
{
    (void)state;
    ben_pauses();
    done(N1, acting(ACT_REMOVE, "news", "", "cid"));
    static const char *const names[] = {"ben", "cid", "eve"};
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const uint64_t before = counted(N3).log_events;
        const struct message send = done(N1, mentioning("news", "ann", names[i]));
        done(N1, changing(CHANGE_REACTION, &send, "ann"));
        done(N1, changing(CHANGE_DELETION, &send, "ann"));
        assert_int_equal(counted(N3).log_events - before, i == 0 ? 3 + 2 : 3);
    }
}

static void who_leave_a_channel_keep_what_was_unread_though_their_coordinator_had_no_room(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    world_begin();
    done(N2, creating("news", "ann", crowd(12)));
    done(N2, sending("news", "ann", "hello"));
    settings.operations_max = 8;
    stage_node_restarts(world.stage, N1);
    done(N1, acting(ACT_REMOVE, "news", "", crowd(12)));
    assert_int_equal(counted(N1).fanouts_failed, 1);
    stage_wait(world.stage, CALM_MS);
    for (unsigned i = 0; i < 12; i++) {
        assert_int_equal(unread_of(name_of(i), "news"), 1);
    }
}

static void of_a_channel_that_was_left_long_ago_nothing_later_is_unread_or_the_newest(void **state)
{
    (void)state;
    ben_pauses();
    stage_clocks_jump(world.stage, CALM_MS);
    const struct message own = done(N1, sending("news", "ben", "mine"));
    stage_clocks_jump(world.stage, CALM_MS);
    reads_refuse(TABLE_FOLLOWED);
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    stage_clocks_jump(world.stage, CALM_MS);
    done(N1, sending_content("news", "ann", (struct content){.mentions_everybody = true}));
    world.meddle = NULL;
    assert_false(told(N2, inbox_of("ben"))->inbox.rows->has_unread); /* nobody has told him yet */
    world_mend();
    const struct message_inbox_row *row = told(N2, inbox_of("ben"))->inbox.rows;
    assert_true(row->has_left && row->unread == 1 && row->mentions == 0);
    assert_true(id_equal(&row->last, &own.send.message));
}

static void a_channels_messages_are_looked_up_for_an_inbox_only_around_the_time_of_joining(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    world_begin();
    done(N1, creating("news", "ann", "ben cid"));
    done(N1, setting("news", "", (struct message_conversation_set){.title = filler(1)}));
    assert_int_equal(unread_of("ben", "news"), 0);
    stage_clocks_jump(world.stage, CALM_MS);
    const struct content to_all = {.mentions_everybody = true};
    done(N1, sending_content("news", "ann", to_all));
    done(N1, sending_content("news", "ben", to_all));
    const struct message gone = done(N1, sending_content("news", "ann", to_all));
    done(N1, changing(CHANGE_DELETION, &gone, "ann"));
    done(N1, sending_content("news", "ann", (struct content){.lifetime_s = 1}));
    stage_clocks_jump(world.stage, CALM_MS);
    done(N1, acting(ACT_ADD, "news", "", "dan"));
    for (uint32_t is_new = 0; is_new <= 1; is_new++) {
        counts_reset();
        const struct message_inbox_row *row =
            told(N2, inbox_of(is_new ? "dan" : "ben"))->inbox.rows;
        assert_true(row->unread == !is_new && row->mentions == !is_new);
        assert_int_equal(id_is_zero(&row->last), is_new);
        assert_int_equal(world.reads_of[TABLE_MESSAGE], is_new); /* whether his act was ahead */
    }
}

/* The newest ones have lost the stamps that would tell. */
static void who_came_by_a_clock_that_was_ahead_has_what_lies_before_some_deleted_messages(
    void **state)
{
    (void)state;
    ben_pauses();
    stage_clocks_jump(world.stage, 10 * CALM_MS);
    done(N1, acting(ACT_ADD, "news", "", "dan"));
    stage_clocks_jump(world.stage, -10 * (int64_t)CALM_MS);
    for (unsigned i = 0; i < 20 + 15; i++) {
        const struct message send = done(N1, sending("news", "ann", "hello"));
        if (i >= 20) {
            done(N1, changing(CHANGE_DELETION, &send, "ann"));
        }
    }
    for (uint32_t rows = 0; rows <= 4; rows += 4) {
        world.page_rows = rows;
        assert_int_equal(unread_of("dan", "news"), 20);
    }
}

static void a_message_whose_body_was_settled_counts_as_sent_at_the_time_in_its_id(void **state)
{
    (void)state;
    ben_pauses();
    done(N1,
         setting("news", "", (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
    done(N1, acting(ACT_ADD, "news", "", "dan"));
    ben = (struct device){.user = "dan", .node = N2};
    assert_true(device_step(&ben));
    stage_wait(world.stage, SECOND);
    struct message send = done_alone(N1, sending("news", "ann", "one"));
    send.send.content = sending("news", "ann", "another").send.content;
    done_alone(N2, send);
    stage_wait(world.stage, CALM_MS);
    assert_true(ben_has(&send));
    const struct message read =
        REQUEST(HISTORY_READ, .history_read = {conversation("news"), .reader = user("dan")});
    assert_int_equal(told(N1, read)->history.row_count, 1);
}

static void a_message_that_is_undecided_holds_up_no_count_of_a_channel(void **state)
{
    (void)state;
    ben_pauses();
    stage_node_dies(world.stage, N2);
    struct message send = done(N1, sending("news", "ann", "one"));
    stage_node_returns(world.stage, N2);
    stage_node_dies(world.stage, N3);
    send.send.content = sending("news", "ann", "another").send.content;
    done_alone(N2, send);
    assert_int_equal(unread_of("ben", "news"), 2);
}

static void a_message_of_a_clock_that_is_ahead_stays_unread_for_who_leaves_right_after_it(
    void **state)
{
    (void)state;
    ben_pauses();
    stage_clocks_jump(world.stage, CALM_MS);
    const struct message send = sending("news", "ann", "hello");
    stage_clocks_jump(world.stage, -9 * (int64_t)SECOND);
    done(N1, send);
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    assert_int_equal(unread_of("ben", "news"), 2);
}

static void the_end_of_a_channel_that_was_left_is_told_on_whichever_page_the_devices_row_is(
    void **state)
{
    (void)state;
    ben_pauses();
    const struct message last = done(N1, sending("news", "ann", "farewell"));
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    ben.session++;
    world.page_rows = 1;
    assert_true(ben_has(&last));
}

static bool refuses_the_channels_log(uint16_t node, struct effect *effect)
{
    const struct id news = conversation("news");
    const struct message *read = request_in(effect, MESSAGE_LOG_READ);
    return read == NULL || !id_equal(&read->log_read.user, &news) ||
           peer_says(node, effect, REQUEST(LOG, .log.error = ERR_IO));
}

static void a_channel_that_was_left_keeps_no_device_from_being_complete_and_is_told_when_it_can_be(
    void **state)
{
    (void)state;
    ben_pauses();
    world.meddle = loses_fanouts_to_n2;
    const struct message last = done(N1, sending("news", "ann", "farewell"));
    world.meddle = refuses_the_channels_log;
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    ben_moves_to(N2);
    assert_true(!ben_has(&last) && ben.last->is_complete);
    world_mend();
    assert_true(ben_has(&last));
}

static unsigned places_written;

static bool counts_places(uint16_t node, struct effect *effect)
{
    places_written += node == N3 && effect->type == EFFECT_MERGE &&
                      row_key_table(effect->write.key) == TABLE_FOLLOWED;
    return true;
}

static void a_place_in_a_channel_is_written_down_once_a_minute_and_only_if_it_has_moved(
    void **state)
{
    (void)state;
    ben_pauses();
    world.meddle = counts_places;
    for (unsigned second = 0; second < 240; second++) {
        if (second < 40) {
            done(N1, sending("news", "ann", "hello"));
        }
        assert_true(second != 40 || places_written == 0);
        places_written = second == 0 || second == 150 ? 0 : places_written;
        device_listen(&ben);
        stage_wait(world.stage, SECOND);
    }
    assert_int_equal(places_written, 0);
}

static void a_place_in_a_channels_log_that_was_lost_gives_way_to_the_one_that_is_kept(void **state)
{
    (void)state;
    struct message_position positions[2 * STAGE_NODES];
    ben_pauses();
    struct message_sync_events cursor = *ben.last;
    assert_int_equal(cursor.position_count, COUNT_OF(positions));
    cursor.positions = memcpy(positions, cursor.positions, sizeof positions);
    for (unsigned i = 0; i < 3; i++) {
        device_listen(&ben);
        stage_wait(world.stage, SESSION_WAIT_MS);
    }
    device_listen(&ben);
    ben_says_goodbye();
    for (unsigned i = STAGE_NODES; i < COUNT_OF(positions); i++) {
        positions[i].incarnation += 100;
        positions[i].sequence += 100;
    }
    ben.last = &cursor;
    device_listen(&ben);
    assert_int_equal(ben.count, 0);
}

int test_coordinator_following(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_channel_that_was_left_is_not_done_with_before_its_last_messages_are_told),
        WORLD_TEST(who_has_left_a_channel_is_told_of_the_changes_of_before_and_of_none_after),
        WORLD_TEST(who_has_left_gets_a_message_as_it_was_whatever_goes_wrong),
        WORLD_TEST(who_came_later_is_told_of_changes_to_older_messages_only_if_he_may_read_these),
        WORLD_TEST(a_channel_that_was_done_with_is_followed_again_by_who_is_back),
        WORLD_TEST(a_channel_that_is_done_with_is_not_read_again_after_an_answer_was_lost),
        WORLD_TEST(channels_that_were_left_leave_their_room_to_others_on_whichever_page),
        WORLD_TEST(channels_are_found_behind_the_row_of_a_device_with_the_last_id),
        WORLD_TEST(a_device_is_not_complete_before_the_last_page_of_a_log),
        WORLD_TEST(
            a_silent_replica_is_passed_over_and_waited_for_only_where_no_quorum_is_without_it),
        WORLD_TEST(a_gap_that_a_device_may_not_have_heard_of_keeps_its_beginning),
        WORLD_TEST(a_device_that_was_unlinked_is_listed_no_more_and_keeps_no_session),
        WORLD_TEST(a_session_whose_question_was_refused_ends_in_its_time),
        WORLD_TEST(a_message_that_several_events_are_about_comes_once_in_an_answer),
        WORLD_TEST(the_followers_of_a_channel_share_the_reads_of_its_message),
        WORLD_TEST(
            who_is_mentioned_in_a_channel_is_told_of_it_and_of_its_deletion_if_he_is_a_member),
        WORLD_TEST(who_leave_a_channel_keep_what_was_unread_though_their_coordinator_had_no_room),
        WORLD_TEST(of_a_channel_that_was_left_long_ago_nothing_later_is_unread_or_the_newest),
        WORLD_TEST(a_channels_messages_are_looked_up_for_an_inbox_only_around_the_time_of_joining),
        WORLD_TEST(who_came_by_a_clock_that_was_ahead_has_what_lies_before_some_deleted_messages),
        WORLD_TEST(a_message_whose_body_was_settled_counts_as_sent_at_the_time_in_its_id),
        WORLD_TEST(a_message_that_is_undecided_holds_up_no_count_of_a_channel),
        WORLD_TEST(a_message_of_a_clock_that_is_ahead_stays_unread_for_who_leaves_right_after_it),
        WORLD_TEST(the_end_of_a_channel_that_was_left_is_told_on_whichever_page_the_devices_row_is),
        WORLD_TEST(
            a_channel_that_was_left_keeps_no_device_from_being_complete_and_is_told_when_it_can_be),
        WORLD_TEST(a_place_in_a_channel_is_written_down_once_a_minute_and_only_if_it_has_moved),
        WORLD_TEST(a_place_in_a_channels_log_that_was_lost_gives_way_to_the_one_that_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
