/* Whom a message reaches, in groups and in channels, and what their inboxes count. */
#include "coordinator_world.h"

#include "proto/happening.h"

/* With ann, ben and cid in it, a conversation is a channel. */
static void world_of_channels_begin(void)
{
    settings.fanout_members_max = 2;
    world_begin();
}

static const char *channel_name(unsigned number)
{
    return (const char *)text_kept("channel %u", number).data;
}

/* The nth has n + 1 messages. */
static void channels_fill(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        done(N1, creating(channel_name(i), "ann", "ann ben cid"));
        for (unsigned sent = 0; sent <= i; sent++) {
            done(N1, sending(channel_name(i), "ann", "hear, hear"));
        }
    }
}

/* Right behind the user's own row of a channel: the rows of the devices follow it. */
static bool checks_where_pages_begin(uint16_t node, struct effect *effect)
{
    (void)node;
    const struct message *asked = request_in(effect, MESSAGE_READ);
    if (asked != NULL && asked->read.table == TABLE_FOLLOWED && asked->read.begin.size > 0) {
        const struct id first_device = id_of_number(1);
        assert_memory_equal(asked->read.begin.data + ID_BYTES, first_device.bytes, ID_BYTES);
    }
    return true;
}

static void an_inbox_counts_as_many_channels_as_are_followed_on_whichever_page(void **state)
{
    (void)state;
    world_of_channels_begin();
    channels_fill(7);
    for (uint32_t followed = 3; followed <= 7; followed++) {
        settings.followed_max = followed;
        world_restart();
        world.page_rows = 2;
        world.meddle = checks_where_pages_begin;
        counts_reset();
        const struct message_inbox *inbox = &told(N2, inbox_of("ben"))->inbox;
        assert_int_equal(world.reads_of[TABLE_FOLLOWED], (followed + 1) / 2);
        assert_int_equal(world.reads_of[TABLE_INBOX], 1 + (followed + 1) / 2);
        uint32_t counted_rows = 0;
        for (unsigned i = 0; i < 7; i++) {
            const struct message_inbox_row *row = row_in(inbox, channel_name(i));
            assert_non_null(row);
            assert_true(!row->has_unread || row->unread == i + 1);
            counted_rows += row->has_unread;
        }
        assert_int_equal(counted_rows, followed);
    }
}

static void a_device_follows_channels_on_whichever_page(void **state)
{
    (void)state;
    struct device ben = {.user = "ben", .node = N2};
    world_of_channels_begin();
    channels_fill(5);
    world.page_rows = 2;
    device_listen(&ben);
    for (unsigned i = 0; i < 5; i++) {
        const struct message news = done(N1, sending(channel_name(i), "ann", "news"));
        device_listen(&ben);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &news.send.message));
    }
    assert_int_equal(ben.count, 5);
}

static void a_channel_is_heard_of_up_to_the_leaving(bool is_new_session)
{
    struct device ben = {.user = "ben", .node = N2};
    world_of_channels_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    device_listen(&ben);
    const struct message first = done(N1, sending("news", "ann", "first"));
    const struct message last = done(N1, sending("news", "ann", "last"));
    done(N1, acting(ACT_REMOVE, "news", "", "ben"));
    done(N1, changing(CHANGE_PIN, &first, "ann"));
    done(N1, changing(CHANGE_EDIT, &last, "ann"));
    const struct message late = done(N1, sending("news", "ann", "too late"));
    const struct message gone = done(N1, sending("news", "ann", "taken back"));
    done(N1, changing(CHANGE_DELETION, &gone, "ann"));
    if (is_new_session) {
        ben = (struct device){.user = "ben", .node = N3, .session = 1};
    }
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &last.send.message));
    assert_null(device_heard(&ben, HAPPENED_MESSAGE, &late.send.message));
    for (unsigned i = 0; i < ben.count; i++) {
        assert_int_not_equal(ben.heard[i].event.kind, HAPPENED_CHANGE);
        assert_int_not_equal(ben.heard[i].event.kind, HAPPENED_DELETION);
    }
}

static void a_device_that_comes_back_hears_of_a_channel_up_to_its_users_leaving(void **state)
{
    (void)state;
    a_channel_is_heard_of_up_to_the_leaving(true);
}

static void so_does_a_session_that_has_not_heard_of_the_leaving_yet(void **state)
{
    (void)state;
    a_channel_is_heard_of_up_to_the_leaving(false);
}

static void an_inbox_with_channels_is_read(void)
{
    struct message read = inbox_of("ben");
    read.inbox_read.with_previews = true;
    world_of_channels_begin();
    done(N1, creating("club", "ann", "ann ben"));
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    done(N1, changing(CHANGE_EDIT, &hello, "ann"));
    channels_fill(2);
    const struct message_inbox *inbox = &told_despite_trouble(N2, read)->inbox;
    assert_int_equal(inbox->row_count, 3);
    assert_int_equal(row_in(inbox, "club")->unread, 1);
    for (unsigned i = 0; i < 2; i++) {
        const struct message_inbox_row *row = row_in(inbox, channel_name(i));
        assert_true(!row->has_unread || row->unread == i + 1);
    }
    for (unsigned i = 0; i < 3; i++) {
        const struct message_history_row *preview = &inbox->previews[i];
        assert_true(id_is_zero(&preview->message) || preview->content.size > 0);
    }
}

static void what_an_inbox_counts_is_right_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(an_inbox_with_channels_is_read);
}

static void somebody_leaves_a_channel(void)
{
    world_of_channels_begin();
    channels_fill(1);
    done_despite_trouble(N1, acting(ACT_REMOVE, channel_name(0), "", "ben"));
    done(N1, sending(channel_name(0), "ann", "too late"));
    assert_int_equal(unread_of("ben", channel_name(0)), 1);
}

static void who_leaves_keeps_what_was_unread_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(somebody_leaves_a_channel);
}

static void a_group_becomes_a_channel(void)
{
    world_of_channels_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done_despite_trouble(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N1, sending("club", "ann", "to all"));
    assert_int_equal(unread_of("ben", "club") + unread_of("cid", "club"), 2);
}

static void all_follow_a_new_channel_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_group_becomes_a_channel);
}

static void a_message_is_sent(void)
{
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    stage_node_restarts(world.stage, N1); /* it has nothing at hand */
    done_despite_trouble(N1, sending("club", "ann", "hello"));
    assert_int_equal(unread_of("ben", "club"), 1);
    if (trouble_is_of_memory() && counted(N1).fanouts == 1 && counted(N2).takeovers > 0) {
        assert_true(dropped_by_all() > 0); /* an operator can tell why */
    }
}

static void a_message_is_taken_over(void)
{
    settings.takeover_lost_ms = UINT32_MAX; /* else both do it at once, and one gets through */
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    world.meddle = loses_fanouts;
    done(N1, sending("club", "ann", "hello"));
    world.meddle = NULL;
    trouble_begin();
    stage_node_dies(world.stage, N1);
    stage_wait(world.stage, 2 * CALM_MS);
    trouble_end();
    assert_int_equal(unread_of("ben", "club"), 1);
}

static void a_message_arrives_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_message_is_sent);
    trouble_sweep(a_message_is_taken_over);
}

static void a_message_that_is_taken_over_is_unread_no_longer_than_it_is_retained(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, setting("club", "ann",
                     (struct message_conversation_set){.retention_s = 2 * CALM_MS / SECOND}));
    world.meddle = loses_fanouts;
    done(N1, sending("club", "ann", "hello"));
    world.meddle = NULL;
    stage_node_dies(world.stage, N1);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(unread_of("ben", "club"), 1);
    stage_wait(world.stage, CALM_MS + SECOND);
    assert_int_equal(unread_of("ben", "club"), 0);
}

static void everybody_can_be_mentioned(void **state)
{
    (void)state;
    const struct content to_all = {.body = filler(5), .mentions_everybody = true};
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, sending_content("club", "ann", to_all));
    assert_int_equal(row_in(&told(N2, inbox_of("ben"))->inbox, "club")->mentions, 1);
}

static void a_message_does_not_end_with_another_whose_id_begins_alike(void **state)
{
    (void)state;
    const struct id ben = user("ben"), cid = user("cid");
    const struct content mention = {.body = filler(5), .mentions = slice_of(ben.bytes, ID_BYTES)};
    world_of_channels_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    struct message lasting = sending_content("news", "ann", mention);
    struct message copy = sending_content(
        "news", "cid", (struct content){.mentions = mention.mentions, .lifetime_s = 1});
    const struct id ann = user("ann");
    const uint64_t sent_ms = message_id_unix_ms(&copy.send.message);
    lasting.send.message = message_id_make(sent_ms, 7777, &ann);
    copy.send.message = message_id_make(sent_ms, 7777, &cid);
    done(N1, lasting);
    done(N1, copy);
    done(N1, changing(CHANGE_DELETION, &copy, "cid"));
    stage_wait(world.stage, CALM_MS);
    const struct message_inbox_row *row = row_in(&told(N2, inbox_of("ben"))->inbox, "news");
    assert_int_equal(row->unread, 1);
    assert_int_equal(row->mentions, 1);
    for (unsigned i = 0; i <= RECENT_IDS_MAX; i++) {
        post(N1, sending("news", "ann", "more"));
        stage_wait(world.stage, i % 100 == 0);
    }
    assert_int_equal(row_in(&told(N2, inbox_of("ben"))->inbox, "news")->mentions, 1);
}

static void an_old_mention_in_a_channel_counts_until_it_is_deleted_or_over(void **state)
{
    (void)state;
    const struct id ben = user("ben");
    struct content mention = {.body = filler(5), .mentions = slice_of(ben.bytes, ID_BYTES)};
    world_of_channels_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    const struct message first = done(N1, sending_content("news", "ann", mention));
    mention.lifetime_s = 60;
    done(N1, sending_content("news", "ann", mention));
    stage_wait(world.stage, CALM_MS);
    for (unsigned i = 0; i <= RECENT_IDS_MAX; i++) {
        post(N1, sending("news", "ann", "more"));
        stage_wait(world.stage, i % 100 == 0);
    }
    assert_int_equal(row_in(&told(N2, inbox_of("ben"))->inbox, "news")->mentions, 2);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(row_in(&told(N2, inbox_of("ben"))->inbox, "news")->mentions, 1);
    done(N1, changing(CHANGE_DELETION, &first, "ann"));
    assert_int_equal(row_in(&told(N2, inbox_of("ben"))->inbox, "news")->mentions, 0);
    /* One among the newest counts once; and who comes now has missed nothing. */
    done(N1, sending_content("news", "ann", mention));
    const struct message_inbox_row *row = row_in(&told(N2, inbox_of("ben"))->inbox, "news");
    assert_true(row->mentions == 1 && row->unread_is_at_least);
    stage_wait(world.stage, CALM_MS);
    done(N1, acting(ACT_ADD, "news", "", "dan"));
    row = row_in(&told(N2, inbox_of("dan"))->inbox, "news");
    assert_true(row->unread == 0 && !row->unread_is_at_least);
}

static unsigned fanouts_to_ben;

static bool counts_deletions_for_ben(uint16_t node, struct effect *effect)
{
    const struct id ben = user("ben");
    if (!loses_fanouts(node, effect) && effect->send.message->fanout.kind == HAPPENED_DELETION) {
        const struct message_fanout *fanout = &effect->send.message->fanout;
        for (uint32_t i = 0; i < fanout->user_count; i++) {
            fanouts_to_ben += id_equal(&fanout->users[i], &ben);
        }
    }
    return true;
}

static void a_deletion_that_is_taken_over_reaches_those_who_were_a_group_then(void **state)
{
    (void)state;
    world_of_channels_begin();
    done(N1, creating("club", "ann", "ann ben"));
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    world.meddle = loses_fanouts;
    done(N1, changing(CHANGE_DELETION, &hello, "ann"));
    world.meddle = counts_deletions_for_ben;
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    stage_wait(world.stage, CALM_MS);
    assert_true(fanouts_to_ben > 0);
    assert_int_equal(unread_of("ben", "club"), 0);
}

static void a_group_that_a_lower_limit_makes_a_channel_gets_what_was_under_way(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann ben cid"));
    world.meddle = loses_fanouts;
    done(N1, sending("club", "ann", "hello"));
    settings.fanout_members_max = 2;
    world_restart();
    world_mend();
    assert_int_equal(unread_of("ben", "club") + unread_of("cid", "club"), 2);
}

static void outboxes_are_emptied_at_once_however_much_is_told_in_one_turn(void **state)
{
    (void)state;
    settings.operations_max = settings.outbox_entries_max = 4096;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    for (unsigned i = 0; i < 600; i++) {
        post(N1, sending("club", "ann", "hello"));
    }
    stage_wait(world.stage, 1);
    assert_int_equal(counted(N1).fanouts, 1 + 600);
    assert_int_equal(counted(N1).outbox_entries + counted(N3).outbox_entries, 0);
}

static bool loses_pushes(uint16_t node, struct effect *effect)
{
    (void)node;
    return effect->type != EFFECT_PUSH;
}

static void a_message_arrives_though_there_is_no_room_to_wake_anybody(void **state)
{
    (void)state;
    settings.wakes_devices = true;
    settings.outbox_entries_max = 4;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, (struct message){.type = MESSAGE_DEVICE_SET,
                              .device_set = {.user = slice_of_text("ben"),
                                             .device = slice_of_text("phone"),
                                             .push_token = filler(8)}});
    world.meddle = loses_pushes;
    for (unsigned i = 0; i < 4; i++) {
        done(N1, sending("club", "ann", "hello"));
    }
    assert_true(counted(N1).pushes_dropped > 0);
    assert_int_equal(unread_of("ben", "club"), 4);
    world.meddle = NULL;
    world_restart();
}

/* Its stamp, by which it is told who was a member then, is gone. */
static void a_message_whose_bodies_were_settled_is_taken_over(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    world_of_channels_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    struct message send = done_alone(N1, sending("news", "ann", "one"));
    send.send.content = sending("news", "ann", "another").send.content;
    done_alone(N2, send);
    done(N3, at_level(CONSISTENCY_ALL, history_of("news")));
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(unread_of("ben", "news"), 1);
}

static bool loses_reads_of_who_follows(uint16_t node, struct effect *effect)
{
    (void)node;
    const struct message *asked = request_in(effect, MESSAGE_READ);
    return asked == NULL || asked->read.table != TABLE_FOLLOWED;
}

static void what_was_sent_moments_before_coming_or_after_leaving_is_not_unread(void **state)
{
    (void)state;
    world_of_channels_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    world.page_rows = 2;
    for (unsigned i = 0; i < 5 + 3 + 4; i++) {
        if (i == 5) {
            done(N1, acting(ACT_ADD, "news", "", crowd(10)));
            assert_int_equal(unread_of("u0", "news"), 0);
        } else if (i == 5 + 3) {
            assert_int_equal(unread_of("u0", "news"), 3);
            world.meddle = loses_reads_of_who_follows; /* so a take-over sees to them */
            done(N1, acting(ACT_REMOVE, "news", "", crowd(10)));
        }
        done(N1, sending("news", "ann", "hello"));
    }
    world_mend();
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(unread_of((const char *)text_kept("u%u", i).data, "news"), 3);
    }
}

/* When it becomes a channel, and when it is one. */
static void a_take_over_tells_who_has_joined_a_channel_and_the_others_only_that_it_is_one(
    void **state)
{
    (void)state;
    static struct device devices[4];
    world_of_channels_begin();
    done(N1, creating("club", "", crowd(2)));
    for (unsigned i = 0; i < COUNT_OF(devices); i++) {
        devices[i] = (struct device){.user = (const char *)text_kept("u%u", i).data, .node = N2};
        device_listen(&devices[i]);
    }
    for (unsigned comes = 2; comes < 4; comes++) {
        world.meddle = loses_fanouts;
        done(N1, acting(ACT_ADD, "club", "", devices[comes].user));
        world.page_rows = 2;
        world_mend();
        for (unsigned i = 0; i < COUNT_OF(devices); i++) {
            const bool is_turned = comes == 2 && i < 2;
            devices[i].count = 0;
            device_listen(&devices[i]);
            assert_int_equal(devices[i].count, i == comes || is_turned);
            assert_int_equal(device_heard(&devices[i], HAPPENED_JOINED, NULL) != NULL, i == comes);
            assert_int_equal(device_heard(&devices[i], HAPPENED_CHANNEL, NULL) != NULL, is_turned);
        }
    }
}

static void somebody_is_mentioned_in_a_channel(void)
{
    const struct id ben = user("ben"), cid = user("cid");
    const bool is_first = id_compare(&ben, &cid) < 0;
    const struct id both[] = {is_first ? ben : cid, is_first ? cid : ben};
    const struct content mention = {.body = filler(5), .mentions = slice_of(both, sizeof both)};
    settings.wakes_devices = true;
    world_of_channels_begin();
    stage_keyspace(world.stage, 1);
    done(N1, creating("news", "ann", "ann ben cid"));
    const uint64_t before = counted(N2).log_events;
    done_despite_trouble(N1, sending_content("news", "ann", mention));
    assert_true(counted(N2).log_events - before >= 3); /* the channel's log, and theirs */
    const struct message read = at_level(CONSISTENCY_QUORUM, inbox_of("ben"));
    assert_int_equal(told(N2, read)->inbox.rows[0].mentions, 1);
}

static void a_mention_in_a_channel_arrives_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(somebody_is_mentioned_in_a_channel);
}

static void previews_show_nothing_that_is_over_or_of_after_the_users_leaving(void **state)
{
    (void)state;
    struct message read = inbox_of("ben");
    read.inbox_read.with_previews = true;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    const struct message hello =
        done(N1, sending_content("club", "ann", (struct content){.lifetime_s = 60}));
    done(N1, acting(ACT_REMOVE, "club", "ben", "ben"));
    done(N1, changing(CHANGE_EDIT, &hello, "ann"));
    const struct message_history_row *preview = told(N2, read)->inbox.previews;
    assert_bytes_equal(preview->content, hello.send.content);
    assert_int_equal(preview->edited.size, 0);
    stage_wait(world.stage, 60 * SECOND);
    assert_int_equal(told(N2, read)->inbox.previews->content.size, 0);
}

/* Whoever takes a message over reads only some of the members. */
static void who_came_after_a_message_that_was_taken_over_gets_the_next_ones(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1,
         setting("club", "", (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
    world.meddle = loses_fanouts;
    done(N1, sending("club", "ann", "before"));
    world.meddle = NULL;
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    stage_wait(world.stage, CALM_MS);
    for (uint16_t node = N1; node <= N3; node++) {
        done(node, sending("club", "ann", "after"));
    }
    assert_int_equal(unread_of("ben", "club"), 1 + STAGE_NODES);
    assert_int_equal(unread_of("cid", "club"), STAGE_NODES);
}

int test_coordinator_channels(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(an_inbox_counts_as_many_channels_as_are_followed_on_whichever_page),
        WORLD_TEST(a_device_follows_channels_on_whichever_page),
        WORLD_TEST(a_device_that_comes_back_hears_of_a_channel_up_to_its_users_leaving),
        WORLD_TEST(so_does_a_session_that_has_not_heard_of_the_leaving_yet),
        WORLD_TEST(what_an_inbox_counts_is_right_whatever_goes_wrong),
        WORLD_TEST(who_leaves_keeps_what_was_unread_whatever_goes_wrong),
        WORLD_TEST(all_follow_a_new_channel_whatever_goes_wrong),
        WORLD_TEST(a_message_arrives_whatever_goes_wrong),
        WORLD_TEST(a_message_that_is_taken_over_is_unread_no_longer_than_it_is_retained),
        WORLD_TEST(everybody_can_be_mentioned),
        WORLD_TEST(a_message_does_not_end_with_another_whose_id_begins_alike),
        WORLD_TEST(an_old_mention_in_a_channel_counts_until_it_is_deleted_or_over),
        WORLD_TEST(a_deletion_that_is_taken_over_reaches_those_who_were_a_group_then),
        WORLD_TEST(a_group_that_a_lower_limit_makes_a_channel_gets_what_was_under_way),
        WORLD_TEST(outboxes_are_emptied_at_once_however_much_is_told_in_one_turn),
        WORLD_TEST(a_message_arrives_though_there_is_no_room_to_wake_anybody),
        WORLD_TEST(a_message_whose_bodies_were_settled_is_taken_over),
        WORLD_TEST(what_was_sent_moments_before_coming_or_after_leaving_is_not_unread),
        WORLD_TEST(a_take_over_tells_who_has_joined_a_channel_and_the_others_only_that_it_is_one),
        WORLD_TEST(a_mention_in_a_channel_arrives_whatever_goes_wrong),
        WORLD_TEST(previews_show_nothing_that_is_over_or_of_after_the_users_leaving),
        WORLD_TEST(who_came_after_a_message_that_was_taken_over_gets_the_next_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
