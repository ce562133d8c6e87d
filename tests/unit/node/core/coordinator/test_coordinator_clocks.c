/* Clocks that differ, replicas that are slow, and how long each thing is waited for. */
#include "coordinator_world.h"

#include "base/hlc.h"
#include "node/core/coordinator/messages/pins.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "proto/wide.h"
#include "ring/topology.h"

#define CLUB conversation("club")
#define BEN user("ben")
#define HOUR (3600 * SECOND)

static struct message club_begin(void)
{
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    return done(N1, sending("club", "ann", "hello"));
}

static void n1_hears_a_clock(uint64_t ahead_ms)
{
    const struct message written = {.type = MESSAGE_WRITTEN};
    stage_tell(world.stage, N1,
               &(struct event){.type = EVENT_ANSWER,
                               .clock = hlc_of_unix_ms(stage_unix_ms(world.stage) + ahead_ms),
                               .answer = {N3, 1, &written}});
}

static void two_choices_at_once_over_one_from_the_future_are_told_apart(void **state)
{
    (void)state;
    struct device ben = {.user = "ben", .node = N2};
    club_begin();
    const struct message choice =
        REQUEST(INBOX_SET, .inbox_set = {BEN, CLUB, .choices = INBOX_CHOICE_PINNED});
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        cell_put(node, PARTITION_USER, BEN, TABLE_INBOX, CLUB,
                 (struct cell){.column = COLUMN_INBOX_PINNED,
                               .timestamp = hlc_of_unix_ms(stage_unix_ms(world.stage) + HOUR),
                               .value = slice_of("", 1)});
    }
    device_listen(&ben);
    post(N1, choice);
    done(N1, choice);
    device_listen(&ben);
    assert_int_equal(ben.count, 2);
    assert_false(id_equal(&ben.heard[0].event.message, &ben.heard[1].event.message));
}

/* The club's newest act is of clocks that were ahead. */
static void version_lead(uint64_t ahead_ms)
{
    stage_clocks_jump(world.stage, (int64_t)ahead_ms);
    done(N1,
         setting("club", "", (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
    stage_clocks_jump(world.stage, -(int64_t)ahead_ms);
    world_restart();
}

static void an_act_lies_above_what_the_fastest_clock_says_by_now_and_below_what_follows(
    void **state)
{
    (void)state;
    club_begin();
    n1_hears_a_clock(4 * SECOND);
    stage_wait(world.stage, 2 * SECOND);
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    const uint64_t version = world.notes[1].version;
    assert_int_equal(hlc_unix_ms(version), stage_unix_ms(world.stage) + 4 * SECOND);
    assert_true(hlc_of_frame(core_clock(stage_core(world.stage, N1))) > version);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(hlc_unix_ms(hlc_of_frame(core_clock(stage_core(world.stage, N1)))),
                     stage_unix_ms(world.stage));
}

/* Else new clients, who are told the time of day, would be behind all that nodes stamp. */
static void a_fast_clock_is_forgotten_when_its_node_answers_by_a_right_one(void **state)
{
    (void)state;
    club_begin();
    n1_hears_a_clock(SECOND);
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    stage_wait(world.stage, 2 * SECOND);
    done(N1, acting(ACT_ADD, "club", "", "dan"));
    assert_int_equal(hlc_unix_ms(world.notes[2].version), stage_unix_ms(world.stage));
}

static void who_left_by_a_clock_that_was_ahead_sees_no_later_change(void **state)
{
    (void)state;
    const struct message hello = club_begin();
    version_lead(HOUR);
    done(N1, acting(ACT_REMOVE, "club", "", "ben"));
    done(N2, changing(CHANGE_EDIT, &hello, "ann"));
    assert_int_equal(told(N1, REQUEST(HISTORY_READ, .history_read = {CLUB, .reader = BEN}))
                         ->history.rows->edit_number,
                     0);
}

static void members_of_a_clock_that_was_wrong_are_read_anew_for_each_message_and_for_nothing_else(
    void **state)
{
    (void)state;
    club_begin();
    for (unsigned is_wrong = 0; is_wrong <= 1; is_wrong++) {
        version_lead(is_wrong ? 2 * CLOCK_ESTIMATE_MS : CLOCK_ESTIMATE_MS / 2);
        done(N1, sending("club", "ann", "hello"));
        counts_reset();
        done(N1, sending("club", "ann", "hello"));
        done(N1, REQUEST(TYPING, .typing = {.conversation = CLUB, .from = TEXT("ben")}));
        assert_int_equal(world.reads_of[TABLE_CONTACT], 1);       /* whom has the typist blocked? */
        assert_int_equal(world.sent[MESSAGE_READ], is_wrong + 2); /* and the typist's version */
    }
}

static void a_version_that_the_fastest_clock_has_reached_is_taken_from_the_cache(void **state)
{
    (void)state;
    club_begin();
    n1_hears_a_clock(2 * SECOND);
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N1, sending("club", "ann", "hello"));
    n1_hears_a_clock(2 * SECOND);
    counts_reset();
    done(N1, sending("club", "ann", "hello"));
    assert_int_equal(world.sent[MESSAGE_READ], 0);
}

/* N2 has missed the addition, as a coordinator and as a replica, and the clock that made the
 * version before it is gone. */
static void a_new_member_reads_what_follows_while_versions_lead_by_seconds(void **state)
{
    (void)state;
    club_begin();
    version_lead(2 * SECOND);
    done(N2, sending("club", "ann", "before"));
    stage_hints(world.stage, N1, true, false);
    isolate(N2, true);
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    isolate(N2, false);
    done(N2, sending("club", "ann", "after"));
    stage_hints(world.stage, N1, false, false);
    const struct message *read =
        told(N1, REQUEST(HISTORY_READ, .history_read = {CLUB, .reader = user("cid")}));
    assert_int_equal(read->history.row_count, 1);
}

static void the_heir_is_who_came_first_whatever_the_clocks_said(void **state)
{
    (void)state;
    club_begin();
    stage_clocks_jump(world.stage, -(int64_t)HOUR);
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N1, acting(ACT_REMOVE, "club", "ann", "ann"));
    assert_int_equal(role_of("ben", "club"), MEMBER_OWNER);
}

/* It is written, and one of the replicas is waited for. Reads and writes have levels that differ.
 */
static void act_hold(struct message act)
{
    struct topology_keyspace *keyspace =
        (void *)(uintptr_t)stage_core(world.stage, N1)->cluster.topology->keyspaces;
    keyspace->write_consistency = CONSISTENCY_TWO;
    stage_disk_stalls(world.stage, N3, true);
    post(N1, at_level(CONSISTENCY_ALL, act));
    stage_wait(world.stage, 1);
    counts_reset();
}

static void member_put(const char *name, uint8_t column, struct slice value)
{
    const struct id id = user(name);
    const struct cell cell = {.column = column,
                              .timestamp = conversation_get("club", true)->membership_version - 1,
                              .value = value};
    rows_put(PARTITION_CONVERSATION, CLUB, packed_of(TABLE_MEMBER, slice_of(&id, ID_BYTES), cell));
}

static void an_heir_who_is_found_afterwards_is_made_one_above_versions_that_lie_ahead(void **state)
{
    (void)state;
    club_begin();
    done(N1, giving(MEMBER_OWNER, "club", "ben"));
    version_lead(HOUR);
    act_hold(acting(ACT_REMOVE, "club", "ann", "ann"));
    member_put("ben", COLUMN_MEMBER_ROLE, TEXT("\1"));
    stage_disk_stalls(world.stage, N3, false);
    assert_int_equal(role_of("ben", "club"), MEMBER_OWNER);
    assert_int_equal(world.write_level, CONSISTENCY_TWO);
}

static void a_group_that_is_found_too_large_afterwards_is_made_a_channel_once_and_gets_nobody_anew(
    void **state)
{
    (void)state;
    for (unsigned is_one = 0; is_one <= 1; is_one++) {
        settings.fanout_members_max = 6;
        club_begin();
        version_lead(HOUR);
        act_hold(acting(ACT_ADD, "club", "ann", crowd(4)));
        if (is_one) {
            done(N2, acting(ACT_ADD, "club", "", "cid"));
        } else {
            member_put("cid", COLUMN_MEMBER_JOINED_AT, filler(8));
        }
        counts_reset();
        stage_disk_stalls(world.stage, N3, false);
        assert_true(conversation_get("club", true)->is_channel);
        assert_int_equal(world.sent[MESSAGE_WRITE], is_one ? 0 : 2);
        assert_int_equal(world.write_level, CONSISTENCY_TWO);
        assert_int_equal(world.note_count, 0);
        world_renew();
    }
}

static void what_is_over_by_a_clock_that_was_heard_is_not_shown_counted_or_taken(void **state)
{
    (void)state;
    struct device ben = {.user = "ben", .node = N1};
    const struct message hello = club_begin();
    done(N1, setting("club", "", (struct message_conversation_set){.retention_s = 2}));
    assert_true(device_step(&ben));
    for (unsigned i = 0; i < PINS_MAX; i++) {
        const struct message send = done(N1, sending("club", "ann", "soon over"));
        done(N1, changing(CHANGE_PIN, &send, "ann"));
    }
    n1_hears_a_clock(4 * SECOND);
    const struct core *core = stage_core(world.stage, N1);
    assert_int_equal(clock_known_ms(core), stage_unix_ms(world.stage) + 4 * SECOND);
    assert_int_equal(clock_over_for_all_ms(core),
                     clock_known_ms(core) - settings.forget_after_ms / 2);
    assert_true(device_step(&ben) && ben.count > 0 && ben.last->row_count == 0);
    assert_int_equal(told(N1, REQUEST(INBOX_READ, .inbox_read = {BEN, .with_previews = true}))
                         ->inbox.previews->content.size,
                     0);
    counts_reset();
    assert_int_equal(
        told(N1, REQUEST(HISTORY_READ, .history_read = {CLUB, .limit = 1, .without_deleted = true}))
            ->history.row_count,
        1);
    assert_answered(ERR_MESSAGE_EXPIRED, N1, sending("club", "ann", "late"));
    assert_answered(ERR_MESSAGE_EXPIRED, N1,
                    sending_content("unread", "ann", (struct content){.lifetime_s = 2}));
    assert_int_equal(world.sent[MESSAGE_READ], 1);
    assert_done(N1, changing(CHANGE_PIN, &hello, "ann"));
}

static void the_time_is_known_by_a_clock_that_was_heard_but_not_to_a_node_whose_own_is_wrong(
    void **state)
{
    (void)state;
    world_begin();
    stage_wait(world.stage, CALM_MS);
    stage_clocks_jump(world.stage, -8 * (int64_t)SECOND);
    n1_hears_a_clock(8 * SECOND);
    assert_int_equal(clock_known_ms(stage_core(world.stage, N1)),
                     stage_unix_ms(world.stage) + 8 * SECOND);
    stage_clock_judged(world.stage, N1, false);
    assert_int_equal(clock_known_ms(stage_core(world.stage, N1)), 0);
}

static void hosts_differ_throughout(struct topology_node_spec *nodes,
                                    struct topology_factor_spec *factor)
{
    (void)factor;
    for (int node = N1; node <= N3; node++) {
        memset(&nodes[node].host_id, 1 + node, ID_BYTES);
    }
}

static void two_choices_with_one_stamp_are_told_apart(void **state)
{
    (void)state;
    struct device ben = {.user = "ben", .node = N3};
    world.shape = hosts_differ_throughout;
    club_begin();
    done(N2, sending("club", "ann", "both have the members at hand"));
    const struct id club = CLUB;
    const struct cell ahead = {.column = COLUMN_INBOX_DRAFT,
                               .timestamp = hlc_of_unix_ms(stage_unix_ms(world.stage) + HOUR)};
    rows_put(PARTITION_USER, BEN, packed_of(TABLE_INBOX, slice_of(&club, ID_BYTES), ahead));
    device_listen(&ben);
    for (uint16_t node = N1; node <= N2; node++) {
        post(node, at_level(CONSISTENCY_ONE,
                            REQUEST(INBOX_SET, .inbox_set = {BEN, club, INBOX_CHOICE_DRAFT,
                                                             .draft = filler(2u + node)})));
    }
    stage_wait(world.stage, 1);
    device_listen(&ben);
    assert_true(ben.count == 2 &&
                !id_equal(&ben.heard[0].event.message, &ben.heard[1].event.message));
}

static void a_message_whose_id_is_seconds_older_than_the_joining_before_it_is_unread(void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    club_begin();
    const struct message slow = sending("club", "ann", "slow");
    stage_wait(world.stage, 2 * CLOCK_WRONG_MS - 1);
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N1, slow);
    done(N1, sending("club", "ann", "quick"));
    assert_int_equal(unread_of("cid", "club"), 2);
}

/* ---- how long it is waited ---- */

static void a_fan_out_is_given_up_after_the_time_of_a_write(void **state)
{
    (void)state;
    club_begin();
    world.meddle = loses_fanouts;
    done(N1, sending("club", "ann", "hello"));
    stage_wait(world.stage, settings.write_timeout_ms - 1);
    assert_int_equal(counted(N1).fanouts_failed, 0);
    stage_wait(world.stage, 1);
    assert_int_equal(counted(N1).fanouts_failed, 1);
}

static unsigned objections;

/* When so many writes were called stale, N1 hears nothing after its next read of rows. */
static bool holds_a_read(uint16_t node, struct effect *effect)
{
    if (request_in(effect, MESSAGE_WRITE) != NULL && objections > 0) {
        objections--;
        return peer_says(node, effect, REQUEST(WRITTEN, .written.error = ERR_STALE_MEMBERS));
    }
    if (request_in(effect, MESSAGE_READ) != NULL && objections == 0) {
        stage_node_hold(world.stage, N1);
    }
    return true;
}

static void who_has_waited_for_his_turn_for_longer_than_a_write_may_take_is_refused(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        const bool is_act = round < 2, is_late = round % 2 == 1;
        const struct message request =
            is_act ? setting("club", "", (struct message_conversation_set){.retention_s = 60})
                   : REQUEST(WIDE_CHANGE,
                             .wide_change = {CLUB, TEXT("a"), .removal = WIDE_REMOVES_ROW});
        club_begin();
        objections = is_act ? 2 * 2 : 0;
        world.meddle = holds_a_read;
        const uint64_t asked[] = {post(N1, request), post(N1, request)};
        stage_wait(world.stage, 1);
        stage_wait(world.stage,
                   is_late ? settings.write_timeout_ms + 1 : settings.write_timeout_ms - 1);
        world_mend();
        const enum columba_error first = error_of(answer_to(asked[0])),
                                 second = error_of(answer_to(asked[1]));
        assert_true(first == COLUMBA_OK || second == COLUMBA_OK);
        assert_int_equal(first == COLUMBA_OK ? second : first, !is_late ? COLUMBA_OK
                                                               : is_act ? ERR_STALE_MEMBERS
                                                                        : ERR_TIMEOUT);
        world_renew();
    }
}

static bool holds_n1_after_each_question(uint16_t node, struct effect *effect)
{
    if (node == N1 && effect->type == EFFECT_SEND) {
        stage_node_hold(world.stage, N1);
    }
    return true;
}

static void round_take(uint64_t ms)
{
    stage_wait(world.stage, ms);
    stage_node_release(world.stage, N1);
}

static void a_replica_has_its_time_anew_for_each_round_of_a_read(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    club_begin();
    done_alone(N1, sending("club", "ann", "alone"));
    world.meddle = holds_n1_after_each_question;
    const uint64_t asked = post(N1, history_of("club"));
    stage_wait(world.stage, 1);
    for (unsigned i = 0; i < 3; i++) { /* its digest, its rows, its repair */
        round_take(settings.speculative_read_ms - 1);
    }
    assert_int_equal(error_of(answer_to(asked)), COLUMBA_OK);
    assert_int_equal(counted(N1).speculative_reads, 0);
    const struct peer *peers = stage_core(world.stage, N1)->cluster.peers;
    assert_int_equal(peers[N2].read_ms + peers[N3].read_ms, (settings.speculative_read_ms - 1) / 8);
}

/* Of two bodies N3 would decide. In some round it falls silent, or dies. */
static const struct message_history_row *decided_slowly(unsigned last_round, uint64_t round_ms,
                                                        bool dies)
{
    settings.hint_window_ms = 0;
    club_begin();
    stage_tell(world.stage, N1,
               &(struct event){.type = EVENT_PEER, .peer = {.node = N3, .alive = true}});
    struct message send = done_alone(N1, sending("club", "ann", "one"));
    send.send.content = sending("club", "ann", "another").send.content;
    done_alone(N2, send);
    world.meddle = holds_n1_after_each_question;
    const uint64_t asked = post(N1, history_of("club"));
    stage_wait(world.stage, 1);
    for (unsigned round = 0; answer_to(asked) == NULL; round++) {
        if (round == last_round && dies) {
            stage_node_dies(world.stage, N3);
        }
        isolate(N3, round >= last_round);
        round_take(round_ms);
    }
    assert_int_equal(error_of(answer_to(asked)), COLUMBA_OK);
    return answer_to(asked)->history.rows;
}

static void a_slow_page_comes_in_whichever_round_the_replica_goes_that_would_decide(void **state)
{
    (void)state;
    const uint64_t race_ms = settings.speculative_read_ms;
    for (unsigned round = 0; round < 6; round++) {
        assert_int_equal(decided_slowly(round, race_ms - 1, false)->is_undecided, round < 4);
        world_renew();
        decided_slowly(round, 3 * race_ms, false);
        world_renew();
    }
    assert_true(decided_slowly(3, 1, true)->is_undecided); /* it has just been given a body */
}

int test_coordinator_clocks(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(an_act_lies_above_what_the_fastest_clock_says_by_now_and_below_what_follows),
        WORLD_TEST(a_fast_clock_is_forgotten_when_its_node_answers_by_a_right_one),
        WORLD_TEST(who_left_by_a_clock_that_was_ahead_sees_no_later_change),
        WORLD_TEST(
            members_of_a_clock_that_was_wrong_are_read_anew_for_each_message_and_for_nothing_else),
        WORLD_TEST(a_version_that_the_fastest_clock_has_reached_is_taken_from_the_cache),
        WORLD_TEST(a_new_member_reads_what_follows_while_versions_lead_by_seconds),
        WORLD_TEST(the_heir_is_who_came_first_whatever_the_clocks_said),
        WORLD_TEST(an_heir_who_is_found_afterwards_is_made_one_above_versions_that_lie_ahead),
        WORLD_TEST(
            a_group_that_is_found_too_large_afterwards_is_made_a_channel_once_and_gets_nobody_anew),
        WORLD_TEST(what_is_over_by_a_clock_that_was_heard_is_not_shown_counted_or_taken),
        WORLD_TEST(
            the_time_is_known_by_a_clock_that_was_heard_but_not_to_a_node_whose_own_is_wrong),
        WORLD_TEST(two_choices_with_one_stamp_are_told_apart),
        WORLD_TEST(a_message_whose_id_is_seconds_older_than_the_joining_before_it_is_unread),
        WORLD_TEST(two_choices_at_once_over_one_from_the_future_are_told_apart),
        WORLD_TEST(a_fan_out_is_given_up_after_the_time_of_a_write),
        WORLD_TEST(who_has_waited_for_his_turn_for_longer_than_a_write_may_take_is_refused),
        WORLD_TEST(a_replica_has_its_time_anew_for_each_round_of_a_read),
        WORLD_TEST(a_slow_page_comes_in_whichever_round_the_replica_goes_that_would_decide),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
