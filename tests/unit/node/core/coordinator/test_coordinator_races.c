/* Requests that are overtaken at any of their steps, and what nodes remember of the members. */
#include "coordinator_world.h"

#include "node/core/coordinator/members/members.h"
#include "node/core/state.h"
#include "proto/happening.h"

#define CLUB conversation("club")
#define BEN user("ben")

static unsigned requests_left;

static bool holds_n1_later(uint16_t node, struct effect *effect)
{
    if (node == N1 && effect->type == EFFECT_SEND && requests_left > 0 && --requests_left == 0) {
        stage_node_hold(world.stage, N1);
    }
    return true;
}

/* N1 stores nothing, and hears nothing after its nth request to a peer. False: there is none. */
static bool held_at(unsigned step, struct message request, uint64_t *out_asked)
{
    stage_tell(world.stage, N1, &(struct event){.type = EVENT_DISK, .disk.is_full = true});
    requests_left = step;
    world.meddle = holds_n1_later;
    *out_asked = post(N1, request);
    stage_wait(world.stage, 1);
    world.meddle = NULL;
    return requests_left == 0;
}

static const struct message *released(uint64_t asked)
{
    stage_node_release(world.stage, N1);
    const struct message *answer = await(asked);
    stage_tell(world.stage, N1, &(struct event){.type = EVENT_DISK});
    return answer;
}

static void who_is_no_owner_any_more_when_he_leaves_has_no_heir(void **state)
{
    (void)state;
    uint64_t asked;
    for (unsigned step = 1; step <= 3; step++) { /* its reads */
        world_begin();
        done(N2, creating("club", "ann", "ben cid"));
        done(N2, giving(MEMBER_ADMIN, "club", "ben"));
        assert_true(held_at(step, acting(ACT_REMOVE, "club", "ann", "ann"), &asked));
        done(N2, giving(MEMBER_OWNER, "club", "cid"));
        done(N2, giving(MEMBER_PLAIN, "club", "ann"));
        assert_int_equal(error_of(released(asked)), COLUMBA_OK);
        assert_int_equal(role_of("ann", "club"), 0);
        assert_int_equal(role_of("ben", "club"), MEMBER_ADMIN);
        world_renew();
    }
}

static void a_right_that_is_taken_away_before_the_write_is_not_used(void **state)
{
    (void)state;
    uint64_t asked;
    for (unsigned round = 0; round < 2 * 4; round++) {
        world_begin();
        done(N2, creating("club", "ann", "ben cid"));
        done(N2, giving(MEMBER_ADMIN, "club", "ben"));
        const struct message_conversation_set strict = {.may_send = ADMINS_MAY};
        done(N2, setting("club", "ben", strict));
        const struct message own = done(N2, sending("club", "ben", "hello"));
        const struct message requests[] = {
            sending("club", "ben", "more"), changing(CHANGE_EDIT, &own, "ben"),
            acting(ACT_REMOVE, "club", "ben", "cid"), setting("club", "ben", strict)};
        assert_true(held_at(1 + round % 2, requests[round / 2], &asked));
        done(N2, giving(MEMBER_PLAIN, "club", "ben"));
        const struct message_status *refusal = &released(asked)->status;
        assert_true(refusal->error == ERR_NOT_ALLOWED && !refusal->outcome_unknown);
        world_renew();
    }
}

static void who_is_removed_from_a_channel_while_he_is_admitted_is_not_remembered(void **state)
{
    (void)state;
    const struct id club = CLUB;
    uint64_t asked;
    settings.fanout_members_max = 2;
    world_begin();
    done(N2, creating("club", "ann", "ben cid dan"));
    done(N1, sending("club", "ann", "hello"));
    assert_true(held_at(1, sending("club", "ben", "just in time"), &asked));
    done(N2, acting(ACT_REMOVE, "club", "ann", "ben"));
    done(N2, sending("club", "ann", "without ben"));
    /* As if another request had read the members meanwhile. */
    members_cache_get(&stage_core(world.stage, N1)->members, &club)->version =
        members_cache_get(&stage_core(world.stage, N2)->members, &club)->version;
    const uint64_t late = post(N1, sending("club", "ben", "too late"));
    assert_int_equal(error_of(released(late)), ERR_NOT_A_MEMBER);
    assert_non_null(await(asked));
}

/* In a group that becomes a channel by that, and in a channel. */
static void a_mention_is_for_who_comes_meanwhile_just_if_he_may_read_its_message(void **state)
{
    (void)state;
    uint64_t asked;
    for (unsigned kind = 0; kind < 4; kind++) {
        bool is_held = true;
        for (unsigned step = 1; is_held; step++) {
            settings.fanout_members_max = 1 + kind % 2;
            world_begin();
            done(N2, creating("club", "ann", "ben"));
            done(N2, setting("club", "",
                             (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
            stage_clocks_jump(world.stage, CALM_MS);
            is_held = held_at(step,
                              at_level(kind < 2 ? CONSISTENCY_ONE : CONSISTENCY_QUORUM,
                                       mentioning("club", "ann", "cid")),
                              &asked);
            done(N2, acting(ACT_ADD, "club", "", "cid"));
            assert_int_equal(error_of(released(asked)), COLUMBA_OK);
            assert_int_equal(unread_of("ben", "club"), 1);
            const struct message read =
                REQUEST(HISTORY_READ, .history_read = {CLUB, .reader = user("cid")});
            assert_int_equal(told(N2, inbox_of("cid"))->inbox.rows->mentions,
                             told(N2, read)->history.row_count);
            done(N2, acting(ACT_REMOVE, "club", "", "ben"));
            assert_int_equal(unread_of("ben", "club"), 1);
            world_renew();
        }
    }
}

static void a_group_becomes_a_channel_once_however_two_additions_meet(void **state)
{
    (void)state;
    uint64_t asked;
    bool is_held = true;
    for (unsigned step = 1; is_held; step++) {
        struct device ben = {.user = "ben", .node = N2};
        unsigned turns = 0;
        settings.fanout_members_max = 3;
        world_begin();
        done(N2, creating("club", "ann", "ben"));
        device_listen(&ben);
        is_held = held_at(step, acting(ACT_ADD, "club", "", "cid"), &asked);
        done(N2, acting(ACT_ADD, "club", "", "dan"));
        assert_int_equal(error_of(released(asked)), COLUMBA_OK);
        done(N3, sending("club", "ann", "hello"));
        assert_int_equal(unread_of("cid", "club") + unread_of("dan", "club"), 2);
        device_listen(&ben);
        for (unsigned i = 0; i < ben.count; i++) {
            turns += ben.heard[i].event.kind == HAPPENED_CHANNEL;
        }
        assert_int_equal(turns, 1);
        world_renew();
    }
}

static void a_message_that_is_unpinned_while_the_pins_are_read_is_not_among_them(void **state)
{
    (void)state;
    uint64_t asked;
    world_begin();
    done(N2, creating("club", "ann", "ben"));
    const struct message hello = done(N2, sending("club", "ann", "hello"));
    done(N2, changing(CHANGE_PIN, &hello, "ann"));
    held_at(1, REQUEST(HISTORY_READ, .history_read = {CLUB, .only_pinned = true}), &asked);
    done(N2, changing(CHANGE_UNPIN, &hello, "ann"));
    assert_int_equal(released(asked)->history.row_count, 0);
}

static void what_is_so_already_gets_a_new_version_for_the_latest_of_those_whom_it_names(
    void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", crowd(2)));
    for (unsigned i = 0; i < 2; i++) {
        stage_clocks_jump(world.stage, 3600 * SECOND);
        done(N1, giving(MEMBER_ADMIN, "club", name_of(i)));
        done(N1, acting(ACT_ADD, "club", "", name_of(2 + i)));
        counts_reset();
        done(N1, acting(ACT_ADD, "club", "", crowd(2)));
        assert_int_equal(world.sent[MESSAGE_WRITE], 2);
    }
}

static struct slice attempted;

static bool objects_once(uint16_t node, struct effect *effect)
{
    const struct message *write = request_in(effect, MESSAGE_WRITE);
    if (write == NULL || write->write.is_repair) {
        return true;
    }
    if (world.sent[MESSAGE_WRITE] > 2) {
        assert_bytes_equal(write->write.packed, attempted);
        return true;
    }
    assert_int_equal(arena_copy(&world.arena, write->write.packed, &attempted), 0);
    return peer_says(node, effect, REQUEST(WRITTEN, .written.error = ERR_STALE_MEMBERS));
}

static void what_one_replica_has_taken_is_written_just_so_when_it_is_judged_anew(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    const struct message hello = sending("club", "ann", "hello"),
                         old = sending("club", "ann", "old");
    const struct message_history_row row = {.message = old.send.message,
                                            .content = old.send.content};
    const struct message requests[] = {
        hello, changing(CHANGE_EDIT, &hello, "ann"),
        REQUEST(HISTORY_IMPORT, .history_import = {CLUB, &row, .row_count = 1})};
    world.meddle = objects_once;
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        counts_reset();
        done(N1, requests[i]);
    }
}

/* By the retention that its coordinator knew, if a replica has taken it so. */
static void a_message_that_meets_a_longer_retention_is_unread_as_long_as_it_is_there(void **state)
{
    (void)state;
    for (uint32_t is_taken = 0; is_taken <= 1; is_taken++) {
        settings.hint_window_ms = 0;
        world_begin();
        done(N1, creating("club", "ann", "ben"));
        done(N1, setting("club", "", (struct message_conversation_set){.retention_s = 60}));
        isolate(N1, is_taken);
        done(N2, setting("club", "", (struct message_conversation_set){.retention_s = 600}));
        isolate(N1, false);
        done(N1, sending("club", "ann", "hello"));
        stage_clocks_jump(world.stage, 100 * SECOND);
        assert_int_equal(told(N1, history_of("club"))->history.row_count, !is_taken);
        assert_int_equal(unread_of("ben", "club"), !is_taken);
        world_renew();
    }
}

static void a_write_that_times_out_has_an_unknown_outcome_also_as_one_part_of_several(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    const struct message_delivered_mark mark = {CLUB, hello.send.message};
    const struct message_inbox_import_row row = {BEN, CLUB, .last = mark.up_to};
    const struct message requests[] = {
        REQUEST(MARK_DELIVERED, .mark_delivered = {BEN, &mark, .mark_count = 1}),
        REQUEST(INBOX_IMPORT, .inbox_import = {&row, .row_count = 1}), marking("ben", &hello),
        ruling(CONTACT_ASKS, "cid", ""), acting(ACT_ADD, "club", "ann", "dan")};
    done(N1, ruling(CONTACT_ASKS, "dan", ""));
    stage_disk_stalls(world.stage, N2, true);
    stage_disk_stalls(world.stage, N3, true);
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        const struct message_status *status = &ask(N1, requests[i])->status;
        assert_int_equal(status->error, ERR_TIMEOUT);
        assert_int_equal(status->outcome_unknown, i < 4); /* an invitation is no act yet */
    }
}

/* ---- what is remembered ---- */

static void a_message_that_one_replica_has_acknowledged_reaches_members_whom_that_one_does_not_know(
    void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    isolate(N1, true);
    done(N2, acting(ACT_ADD, "club", "", "cid"));
    isolate(N1, false);
    done(N1, at_level(CONSISTENCY_ONE, sending("club", "ann", "hello")));
    assert_int_equal(unread_of("cid", "club"), 1);
}

static void who_has_sent_to_a_channel_reads_no_more_of_it_for_that(void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    world_begin();
    done(N1, creating("club", "ann", "cid"));
    done(N1,
         setting("club", "", (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
    done(N1, sending("club", "ann", "before"));
    done(N1, acting(ACT_ADD, "club", "", "ben"));
    counts_reset();
    done(N1, sending("club", "ben", "hello"));
    assert_int_equal(world.sent[MESSAGE_WRITE], 2); /* none by the members of before its own act */
    assert_int_equal(
        told(N1, REQUEST(HISTORY_READ, .history_read = {CLUB, .reader = BEN}))->history.row_count,
        1);
    done(N2, acting(ACT_REMOVE, "club", "", "ben"));
    assert_answered(ERR_NOT_A_MEMBER, N1,
                    REQUEST(MEMBERS_READ, .members_read = {CLUB, .reader = BEN}));
    assert_answered(ERR_NOT_A_MEMBER, N1, sending("club", "ben", "still"));
}

static void no_more_members_are_read_than_it_takes_to_know_a_channel_or_an_owner(void **state)
{
    (void)state;
    struct message broadcast = creating("news", "", crowd(9));
    broadcast.conversation_create.kind = KIND_BROADCAST;
    world_begin();
    done(N1, broadcast);
    done(N1, creating("club", "", crowd(9)));
    done(N1, giving(MEMBER_OWNER, "news", crowd(9)));
    world.page_rows = 2;
    counts_reset();
    done(N1, giving(MEMBER_PLAIN, "news", "u0"));
    assert_int_equal(world.reads_of[TABLE_MEMBER], 3); /* his row, and a page before and after */
    settings.fanout_members_max = 2;
    world_restart();
    counts_reset();
    assert_true(conversation_get("club", false)->is_channel);
    assert_int_equal(world.reads_of[TABLE_MEMBER], 1);
}

static void members_stay_at_hand_whatever_was_delivered_and_whoever_is_mentioned(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    settings.fanout_members_max = 1;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    const struct message_delivered_mark mark = {
        CLUB, done(N1, sending("club", "ann", "hello")).send.message};
    done_alone(N2, REQUEST(MARK_DELIVERED, .mark_delivered = {BEN, &mark, .mark_count = 1}));
    stage_node_restarts(world.stage, N2);
    stage_clocks_jump(world.stage, CALM_MS);
    done(N2, mentioning("club", "ann", "ben"));
    done(N2, REQUEST(CONVERSATION_GET, .conversation_get = {CLUB, .only_row = true}));
    counts_reset();
    done(N2, sending("club", "ann", "hello"));
    assert_int_equal(world.sent[MESSAGE_READ], 0);
}

static void a_change_that_one_replica_has_acknowledged_reaches_all_members(void **state)
{
    (void)state;
    struct device cid = {.user = "cid", .node = N2};
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    isolate(N1, true);
    done(N2, acting(ACT_ADD, "club", "", "cid"));
    isolate(N1, false);
    device_listen(&cid);
    done(N1, at_level(CONSISTENCY_ONE, changing(CHANGE_EDIT, &hello, "ann")));
    device_listen(&cid);
    assert_non_null(device_heard(&cid, HAPPENED_CHANGE, NULL));
}

static void a_message_that_is_sent_again_goes_to_those_whom_it_was_for(void **state)
{
    (void)state;
    for (uint32_t most = 1; most <= 2; most++) { /* in a channel, and in what becomes one */
        struct device ben = {.user = "ben", .node = N2};
        settings.fanout_members_max = most;
        world_begin();
        done(N1, creating("club", "ann", "ben"));
        stage_wait(world.stage, CALM_MS);
        device_listen(&ben);
        world.meddle = loses_fanouts;
        const struct message send = done(N1, mentioning("club", "ann", "cid"));
        world.meddle = NULL;
        done(N3, acting(ACT_ADD, "club", "", "cid"));
        const uint64_t before = counted(N3).log_events;
        done(N3, send);
        assert_int_equal(counted(N3).log_events - before, most); /* the channel's log, or theirs */
        device_listen(&ben);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
        assert_int_equal(unread_of("cid", "club"), 0);
        world_renew();
    }
}

static void a_channels_message_that_is_taken_over_goes_to_its_log_alone_whatever_acts_came_since(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    world_begin();
    done(N1, creating("club", "ann", "ben cid"));
    world.meddle = loses_fanouts;
    done(N1, sending("club", "ann", "hello"));
    world.meddle = NULL;
    done(N1, giving(MEMBER_ADMIN, "club", "ben"));
    const uint64_t before = counted(N3).log_events;
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(counted(N3).log_events - before, 1);
    assert_int_equal(unread_of("ben", "club"), 1);
}

/* Its coordinator has found a channel when it read the members. */
static void a_groups_message_that_came_into_the_channels_log_counts_for_who_was_in_the_group(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    const struct message_send send = sending("club", "ann", "hello").send;
    const struct message_history_row row = {.message = send.message, .content = send.content};
    done(N1, REQUEST(HISTORY_IMPORT, .history_import = {CLUB, &row, .row_count = 1}));
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    const struct message fanout =
        REQUEST(FANOUT, .fanout = {1, CLUB, send.message, user("ann"), HAPPENED_MESSAGE,
                                   &send.conversation, 1, .is_channel = true});
    stage_peer_asks(world.stage, N1, N2, &fanout);
    stage_peer_asks(world.stage, N1, N3, &fanout);
    for (unsigned has_left = 0; has_left <= 1; has_left++) {
        assert_int_equal(unread_of("ben", "club"), 1);
        assert_int_equal(unread_of("cid", "club"), 0);
        done(N1, acting(ACT_REMOVE, "club", "", "ben cid"));
    }
}

static void
a_message_without_a_stamp_that_is_taken_over_reaches_the_channel_and_its_former_group_once(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    stage_wait(world.stage, SECOND);
    world.meddle = loses_fanouts;
    const struct message_send send = done(N1, mentioning("club", "ann", "ben")).send;
    for (uint16_t node = N1; node <= N3; node++) {
        cell_put(node, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE, send.message,
                 (struct cell){.column = COLUMN_MESSAGE_CONTENT,
                               .timestamp = CONTENT_SETTLED,
                               .value = send.content});
    }
    world_mend();
    assert_int_equal(unread_of("ben", "club"), 1);
    assert_int_equal(unread_of("cid", "club"), 1);
}

static void all_of_a_former_group_hear_of_its_change_on_whichever_page_they_are(void **state)
{
    (void)state;
    settings.fanout_members_max = 5;
    world_begin();
    done(N1, creating("club", "ann", crowd(4)));
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    world.meddle = loses_fanouts;
    done(N1, changing(CHANGE_EDIT, &hello, "ann"));
    world.meddle = NULL;
    done(N1, acting(ACT_ADD, "club", "", "ben"));
    world.page_rows = 2;
    const uint64_t before = counted(N3).log_events;
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(counted(N3).log_events - before, 5);
}

/* Of a channel from before his time, and of a group that he never was in. */
static void a_preview_of_a_channels_message_or_of_an_edited_one_is_for_who_may_read_it(void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    world_begin();
    done(N1, creating("news", "ann", "cid"));
    done(N1,
         setting("news", "", (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
    done(N1, creating("club", "ann", ""));
    const struct message sends[] = {done(N1, sending("news", "ann", "hello")),
                                    done(N1, sending("club", "ann", "hello"))};
    done(N1, changing(CHANGE_EDIT, &sends[1], "ann"));
    done(N1, acting(ACT_ADD, "news", "", "ben"));
    for (size_t i = 0; i < COUNT_OF(sends); i++) {
        const struct message_inbox_import_row row = {BEN, sends[i].send.conversation,
                                                     .last = sends[i].send.message};
        done(N1, REQUEST(INBOX_IMPORT, .inbox_import = {&row, .row_count = 1}));
        const struct message_inbox *page =
            &told(N2, REQUEST(INBOX_READ, .inbox_read = {BEN, .with_previews = true}))->inbox;
        assert_true(id_equal(&page->rows->last, &row.last) && page->previews->content.size == 0);
    }
}

static void a_rule_is_stamped_above_an_attempt_of_a_faster_node_that_it_has_not_read(void **state)
{
    (void)state;
    static const uint8_t allowed = CONTACT_ALLOWED;
    const struct message written = {.type = MESSAGE_WRITTEN};
    world_begin();
    const uint64_t now_ms = stage_unix_ms(world.stage);
    stage_tell(world.stage, N1,
               &(struct event){.type = EVENT_ANSWER,
                               .clock = hlc_of_unix_ms(now_ms + 4 * SECOND),
                               .answer = {N3, 1, &written}});
    stage_wait(world.stage, 2 * SECOND);
    done(N1, ruling(CONTACT_BLOCKED, "ben", "ann"));
    cell_put(N3, PARTITION_USER, BEN, TABLE_CONTACT, user("ann"),
             (struct cell){.column = COLUMN_CONTACT_RULE,
                           .timestamp = hlc_of_unix_ms(now_ms + 5 * SECOND),
                           .value = slice_of(&allowed, 1)});
    assert_answered(ERR_NOT_ALLOWED, N3, creating("club", "ann", "ben"));
}

static void an_inbox_that_is_imported_again_is_written_just_as_before(void **state)
{
    (void)state;
    world_begin();
    const struct message_inbox_import_row row = {BEN, CLUB, sending("club", "ann", "").send.message,
                                                 .is_channel = true};
    const struct message import = REQUEST(INBOX_IMPORT, .inbox_import = {&row, .row_count = 1});
    world.meddle = objects_once;
    ask(N1, import);
    assert_done(N1, import);
}

int test_coordinator_races(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(who_is_no_owner_any_more_when_he_leaves_has_no_heir),
        WORLD_TEST(a_right_that_is_taken_away_before_the_write_is_not_used),
        WORLD_TEST(who_is_removed_from_a_channel_while_he_is_admitted_is_not_remembered),
        WORLD_TEST(a_mention_is_for_who_comes_meanwhile_just_if_he_may_read_its_message),
        WORLD_TEST(a_group_becomes_a_channel_once_however_two_additions_meet),
        WORLD_TEST(a_message_that_is_unpinned_while_the_pins_are_read_is_not_among_them),
        WORLD_TEST(what_is_so_already_gets_a_new_version_for_the_latest_of_those_whom_it_names),
        WORLD_TEST(what_one_replica_has_taken_is_written_just_so_when_it_is_judged_anew),
        WORLD_TEST(a_message_that_meets_a_longer_retention_is_unread_as_long_as_it_is_there),
        WORLD_TEST(a_write_that_times_out_has_an_unknown_outcome_also_as_one_part_of_several),
        WORLD_TEST(
            a_message_that_one_replica_has_acknowledged_reaches_members_whom_that_one_does_not_know),
        WORLD_TEST(who_has_sent_to_a_channel_reads_no_more_of_it_for_that),
        WORLD_TEST(no_more_members_are_read_than_it_takes_to_know_a_channel_or_an_owner),
        WORLD_TEST(members_stay_at_hand_whatever_was_delivered_and_whoever_is_mentioned),
        WORLD_TEST(a_change_that_one_replica_has_acknowledged_reaches_all_members),
        WORLD_TEST(a_message_that_is_sent_again_goes_to_those_whom_it_was_for),
        WORLD_TEST(
            a_channels_message_that_is_taken_over_goes_to_its_log_alone_whatever_acts_came_since),
        WORLD_TEST(
            a_groups_message_that_came_into_the_channels_log_counts_for_who_was_in_the_group),
        WORLD_TEST(
            a_message_without_a_stamp_that_is_taken_over_reaches_the_channel_and_its_former_group_once),
        WORLD_TEST(all_of_a_former_group_hear_of_its_change_on_whichever_page_they_are),
        WORLD_TEST(a_preview_of_a_channels_message_or_of_an_edited_one_is_for_who_may_read_it),
        WORLD_TEST(a_rule_is_stamped_above_an_attempt_of_a_faster_node_that_it_has_not_read),
        WORLD_TEST(an_inbox_that_is_imported_again_is_written_just_as_before),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
