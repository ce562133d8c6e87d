/* The first and the last of several, the longest and the most, and what needs no second look. */
#include "coordinator_world.h"

#include "node/core/coordinator/read/slow_replicas.h"
#include "base/hlc.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/messages/pins.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

#define CLUB conversation("club")
#define BEN user("ben")
#define HISTORY(...)                                                                               \
    (&told(N1, REQUEST(HISTORY_READ, .history_read = {CLUB, __VA_ARGS__}))->history)

static struct message club_begin(void)
{
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    return done(N1, sending("club", "ann", "hello"));
}

/* ---- members ---- */

static void members_differ_by_any_part_of_what_acts_write_on_any_replica(void **state)
{
    (void)state;
    const struct cell role = {.column = COLUMN_MEMBER_ROLE, .timestamp = 8, .value = filler(1)};
    struct cell cells[] = {role, role, role, role};
    cells[0].column = COLUMN_MEMBER_BLOCKED;
    cells[1].timestamp++;
    cells[2].value = TEXT("y");
    cells[3].column = COLUMN_CONVERSATION_RETENTION; /* of a member, a marker has its number */
    const struct slice key = filler(ID_BYTES), usual = packed_of(TABLE_MEMBER, key, role);
    const struct slice pairs[][2] = {
        {usual, usual},
        {usual, packed_of(TABLE_MEMBER, key, cells[0])},
        {usual, packed_of(TABLE_MEMBER, key, cells[1])},
        {usual, packed_of(TABLE_MEMBER, key, cells[2])},
        {usual, packed_of(TABLE_MEMBER, TEXT("another member's"), role)},
        {filler(0), packed_of(TABLE_CONVERSATION, filler(0), cells[3])}};
    const struct replica_set replicas = {.count = 3, .settled = 2};
    struct coordinated_read *read =
        arena_allocate(&world.arena, sizeof *read + 3 * sizeof read->answers[0]);
    *read = (struct coordinated_read){
        .partition.replicas = &replicas, .state = READ_DONE, .repaired_rows = 1};
    for (size_t i = 0; i < 3 * COUNT_OF(pairs); i++) {
        for (size_t k = 0; k < 3; k++) {
            read->answers[k] =
                (struct read_answer){.present = true, .packed = pairs[i / 3][k == i % 3]};
        }
        assert_int_equal(members_differ(read), i >= 3);
    }
}

/* In a group the read of all members brings it to the others, in a channel that of his own row. */
static void an_act_that_comes_through_by_the_reads_of_its_repetition_gets_a_new_version(
    void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * 3; i++) {
        settings.fanout_members_max = i < 3 ? 3 : 1;
        world_begin();
        done(N1, creating("club", "", crowd(3)));
        done(N1, setting("club", "", (struct message_conversation_set){.title = filler(1)}));
        const uint64_t version =
            conversation_get("club", true)->membership_version + hlc_of_unix_ms(i % 2 * CALM_MS);
        cell_put(
            N1, PARTITION_CONVERSATION, CLUB, TABLE_MEMBER, user(name_of(i % 3)),
            (struct cell){.column = COLUMN_MEMBER_ROLE, .timestamp = version, .value = TEXT("\2")});
        world.page_rows = 2;
        done(N1, giving(MEMBER_ADMIN, "club", name_of(i % 3)));
        assert_true(conversation_get("club", true)->membership_version > version);
        world_renew();
    }
}

static void who_has_left_removes_nobody_among_those_who_left_before(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "", crowd(3)));
    for (unsigned i = 0; i < 3; i++) {
        done(N1, acting(ACT_REMOVE, "club", "", crowd(3)));
        done(N1, acting(ACT_ADD, "club", "", name_of(i)));
        done(N1, acting(ACT_ADD, "club", "", "ann"));
        done(N1, acting(ACT_REMOVE, "club", "ann", "ann"));
        assert_answered(ERR_NOT_A_MEMBER, N1, acting(ACT_REMOVE, "club", "ann", crowd(3)));
    }
}

static void an_act_is_noted_as_an_owners_going_only_if_one_goes(void **state)
{
    (void)state;
    club_begin();
    done(N1, acting(ACT_ADD, "club", "", "cid dan"));
    done(N1, giving(MEMBER_OWNER, "club", "ben cid"));
    counts_reset();
    done(N1, giving(MEMBER_ADMIN, "club", "cid"));
    done(N1, acting(ACT_REMOVE, "club", "", "ben"));
    done(N1, acting(ACT_REMOVE, "club", "", "ben dan"));
    assert_int_equal(world.notes[0].record.role, MEMBER_ADMIN);
    assert_int_equal(world.notes[1].record.role, MEMBER_OWNER);
    assert_int_equal(world.notes[2].record.role, MEMBER_PLAIN);
}

static void each_who_is_invited_counts_once(void **state)
{
    (void)state;
    settings.quotas.rate[QUOTA_INVITED][QUOTA_REQUESTS] = 4;
    club_begin();
    assert_done(N1, acting(ACT_ADD, "club", "ann", crowd(3)));
    assert_answered(ERR_RATE_LIMITED, N1, acting(ACT_ADD, "club", "ann", "cid"));
}

static uint64_t most_operations;

static bool counts_operations(uint16_t node, struct effect *effect)
{
    const uint64_t running = stage_core(world.stage, node)->ops.running;
    most_operations =
        effect->type == EFFECT_SEND && running > most_operations ? running : most_operations;
    return true;
}

/* Each takes an operation, and another one on the node's own replica. */
static void many_who_come_into_a_channel_or_leave_it_are_all_seen_to_and_a_few_at_a_time(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    club_begin();
    world.meddle = counts_operations;
    most_operations = 0;
    done(N1, acting(ACT_ADD, "club", "ann", crowd(60)));
    assert_in_range(most_operations, 32, 2 * 32 + 2);
    done(N1, sending("club", "ann", "welcome"));
    most_operations = 0;
    done(N1, acting(ACT_REMOVE, "club", "ann", crowd(60)));
    assert_in_range(most_operations, 8, 3 * 8 + 2);
    for (unsigned i = 0; i < 60; i++) {
        assert_int_equal(unread_of(name_of(i), "club"), 1);
    }
}

static void all_of_a_group_follow_the_channel_on_whichever_page_they_are(void **state)
{
    (void)state;
    settings.fanout_members_max = 5;
    world_begin();
    done(N1, creating("club", "", crowd(5)));
    world.page_rows = 2;
    done(N1, acting(ACT_ADD, "club", "", "ann"));
    done(N1, sending("club", "ann", "hello"));
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(unread_of(name_of(i), "club"), 1);
    }
}

static void nobody_is_looked_up_of_whom_the_members_at_hand_or_one_replica_say_enough(void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    club_begin();
    done(N1, setting("club", "", (struct message_conversation_set){.may_send = ADMINS_MAY}));
    counts_reset();
    done(N1, creating("news", "", crowd(5)));
    assert_int_equal(world.sent[MESSAGE_READ], 1 + 5); /* is it there, and was a user erased? */
    counts_reset();
    stage_clocks_jump(world.stage, CALM_MS);
    done(N1, REQUEST(TYPING, .typing = {.conversation = CLUB, .from = TEXT("ben")}));
    for (unsigned i = 0; i < 5; i++) {
        stage_node_restarts(world.stage, N2);
        done(N2, at_level(CONSISTENCY_ONE, sending("news", name_of(i), "hello")));
    }
    assert_int_equal(world.reads_of[TABLE_CONTACT], 1); /* whom has the typist blocked? */
    assert_int_equal(world.sent[MESSAGE_READ], 2);      /* with the typist's check of the version */
}

static void sixteen_conversations_at_once_are_each_read_once_and_the_latest_stay_at_hand(
    void **state)
{
    (void)state;
    settings.conversations_cached_max = 16;
    world_begin();
    for (unsigned i = 0; i < 18; i++) {
        done(N1, creating(name_of(i), "", "ann"));
    }
    for (unsigned i = 0; i < 2 * 16; i++) {
        post(N2, sending(name_of(i % 16), "ann", "hello"));
    }
    stage_wait(world.stage, 1);
    assert_int_equal(counted(N2).reads, 16);
    for (unsigned i = 16; i < 18; i++) {
        done(N2,
             REQUEST(CONVERSATION_GET, .conversation_get.conversation = conversation(name_of(i))));
    }
    done(N2, sending("u16", "ann", "hello"));
    assert_int_equal(counted(N2).reads, 18);
    assert_int_equal(stage_core(world.stage, N2)->members.count, 16);
}

static unsigned replicas_that_serve_eight_reads(void)
{
    const uint64_t before[] = {counted(N2).replica_reads, counted(N3).replica_reads};
    for (unsigned i = 0; i < 8; i++) {
        post(N1, REQUEST(CONVERSATION_GET, .conversation_get.conversation = conversation("u0")));
    }
    stage_wait(world.stage, 1);
    return 1u + (counted(N2).replica_reads > before[0]) + (counted(N3).replica_reads > before[1]);
}

static void with_many_conversations_each_is_read_from_the_same_replicas(void **state)
{
    (void)state;
    settings.conversations_cached_max = 16;
    world_begin();
    for (unsigned i = 0; i < 16; i++) {
        done(N1, creating(name_of(i), "", "ann"));
        done(N1, sending(name_of(i), "ann", "hello"));
        if (i == 0) {
            assert_int_equal(replicas_that_serve_eight_reads(), 3);
        }
    }
    assert_int_equal(replicas_that_serve_eight_reads(), 2);
}

static uint64_t reads_served_by_n2(void)
{
    const uint64_t before = counted(N2).replica_reads;
    for (unsigned i = 0; i < 32; i++) {
        done(N1,
             REQUEST(CONVERSATION_GET, .conversation_get.conversation = conversation(name_of(i))));
    }
    return counted(N2).replica_reads - before;
}

static void a_replica_that_missed_writes_gets_its_reads_back_gradually(void **state)
{
    (void)state;
    settings.conversations_cached_max = 16;
    world_begin();
    for (unsigned i = 0; i < 32; i++) {
        done(N1, creating(name_of(i), "", "ann"));
        done(N1, sending(name_of(i), "ann", "hello"));
    }
    const uint64_t usual = reads_served_by_n2();
    stage_node_dies(world.stage, N2);
    done(N1, sending("u0", "ann", "missed"));
    stage_wait(world.stage, 1000);
    stage_node_returns(world.stage, N2);
    assert_int_equal(reads_served_by_n2(), 0);
    stage_wait(world.stage, SLOW_START_MS / 2);
    assert_in_range(reads_served_by_n2(), 1, usual - 1);
    stage_wait(world.stage, SLOW_START_MS);
    assert_int_equal(reads_served_by_n2(), usual);
}

static uint64_t own_reads_of_n2(void)
{
    const uint64_t before = counted(N2).replica_reads;
    for (unsigned i = 0; i < 32; i++) {
        done(N2,
             REQUEST(CONVERSATION_GET, .conversation_get.conversation = conversation(name_of(i))));
    }
    return counted(N2).replica_reads - before;
}

static void a_node_that_is_catching_up_reads_from_the_other_replicas(void **state)
{
    (void)state;
    const unsigned missed[] = {1, CATCH_UP_WRITES};
    for (size_t m = 0; m < 2; m++) {
        settings.conversations_cached_max = 16;
        world_begin();
        for (unsigned i = 0; i < 32; i++) {
            done(N1, creating(name_of(i), "", "ann"));
            done(N2, sending(name_of(i), "ann", "hello"));
        }
        const uint64_t usual = own_reads_of_n2();
        assert_true(usual > 0);
        isolate(N2, true);
        for (unsigned i = 0; i < missed[m]; i++) {
            done(N1, sending("u0", "ann", "missed"));
        }
        stage_wait(world.stage, 3 * SECOND);
        isolate(N2, false);
        while (counted(N1).hints > 0) {
            stage_wait(world.stage, 10);
        }
        if (missed[m] == 1) {
            assert_int_equal(own_reads_of_n2(), usual);
        } else {
            assert_in_range(own_reads_of_n2(), 0, usual / 4);
        }
        stage_wait(world.stage, 2 * SLOW_START_MS);
        assert_int_equal(own_reads_of_n2(), usual);
        world_renew();
    }
}

static void speculative_retries_stop_when_their_budget_is_spent(void **state)
{
    (void)state;
    club_begin();
    struct read_pace *pace = &stage_core(world.stage, N1)->read_pace;
    unsigned burst = 0;
    while (retry_budget_take(pace)) {
        burst++;
    }
    assert_int_equal(burst, RETRY_BURST);
    isolate(N1, true);
    for (unsigned i = 0; i < 3 * READS_PER_RETRY; i++) {
        post(N1, REQUEST(PROFILE_READ, .profile_read.user = user(name_of(i))));
    }
    stage_wait(world.stage, 10 * SECOND);
    const struct core_counters counters = counted(N1);
    assert_int_equal(counters.timeouts, 3 * READS_PER_RETRY);
    assert_int_equal(counters.speculative_reads, 3);
}

static void a_sender_takes_one_place_among_those_of_a_channel_however_much_he_sends_at_once(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    club_begin();
    for (unsigned i = 0; i < SENDERS_SEEN_MAX; i++) {
        post(N1, sending("club", "ben", "hello"));
    }
    stage_wait(world.stage, 1);
    const struct id club = CLUB;
    assert_int_equal(members_cache_get(&stage_core(world.stage, N1)->members, &club)->senders_seen,
                     2);
}

static bool refuses_ballots(uint16_t node, struct effect *effect)
{
    return request_in(effect, MESSAGE_BALLOT) == NULL ||
           peer_says(node, effect, REQUEST(VOTE, .vote.error = ERR_IO));
}

static void a_name_that_cannot_be_claimed_is_not_said_to_be_anothers(void **state)
{
    (void)state;
    const struct id ann = user("ann");
    world_begin();
    stage_user(world.stage, &ann);
    world.meddle = refuses_ballots;
    assert_answered(ERR_IO, N1, creating("club", "ann", ""));
    world.meddle = NULL;
    done(N1, creating("club", "ann", ""));
    assert_done(N1, creating("club", "ann", "ben"));
}

/* ---- fan-outs ---- */

static uint64_t version_told;

static bool notes_versions(uint16_t node, struct effect *effect)
{
    version_told =
        loses_fanouts(node, effect) ? version_told : effect->send.message->fanout.members_version;
    return true;
}

static void a_channels_log_is_told_the_newest_act_with_each_event_also_by_who_takes_it_over(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    const struct message hello = club_begin();
    for (unsigned i = 0; i < 2 * 3; i++) {
        const struct message requests[] = {
            sending("club", "ann", "hi"), changing(CHANGE_EDIT, &hello, "ann"),
            setting("club", "ann", (struct message_conversation_set){.title = filler(1)})};
        if (i >= 3) {
            world.meddle = loses_fanouts;
            done(N1, requests[i % 3]);
        }
        world.meddle = notes_versions;
        done(N1, acting(ACT_ADD, "club", "", name_of(i)));
        if (i < 3) {
            done(N1, requests[i]);
        }
        stage_wait(world.stage, CALM_MS);
        assert_int_equal(version_told, conversation_get("club", true)->membership_version);
    }
}

static bool loses_stamp;

static void a_groups_messages_are_taken_over_in_its_channel(void)
{
    settings.takeover_lost_ms = UINT32_MAX; /* else both do it at once, and one gets through */
    settings.fanout_members_max = 2;
    club_begin();
    world.meddle = loses_fanouts;
    const struct message_send send = done(N1, sending("club", "ann", "hello")).send;
    for (uint16_t node = N1; loses_stamp && node <= N3; node++) {
        cell_put(node, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE, send.message,
                 (struct cell){.column = COLUMN_MESSAGE_CONTENT,
                               .timestamp = CONTENT_SETTLED,
                               .value = send.content});
    }
    world.meddle = NULL;
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    const uint64_t before = counted(N2).log_events;
    trouble_begin();
    stage_node_dies(world.stage, N1);
    stage_wait(world.stage, CALM_MS);
    trouble_end();
    assert_true(counted(N2).log_events - before >=
                2u + loses_stamp); /* theirs, and the channel's */
    assert_int_equal(unread_of("ben", "club"), 2);
}

static void who_were_in_a_group_get_its_last_message_whatever_goes_wrong(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= 1; i++) {
        loses_stamp = i == 1;
        trouble_sweep(a_groups_messages_are_taken_over_in_its_channel);
    }
}

static void a_leaving_whose_take_over_fails_is_taken_over_again(void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    club_begin();
    reads_refuse(TABLE_RECENT);
    done(N1, acting(ACT_REMOVE, "club", "", "ben"));
    stage_wait(world.stage, CALM_MS);
    assert_true(counted(N2).fanouts_failed > 0);
    world_mend();
    stage_wait(world.stage, CALM_MS);
    assert_true(told(N1, inbox_of("ben"))->inbox.rows->has_left);
    const uint64_t version = conversation_get("club", true)->membership_version;
    assert_int_equal(told(N1, inbox_of("ben"))->inbox.rows->left_version, version);
}

static bool refuses_rows_of_members(uint16_t node, struct effect *effect)
{
    const struct message *write = request_in(effect, MESSAGE_WRITE);
    return write == NULL || write->write.partition_kind != PARTITION_CONVERSATION ||
           peer_says(node, effect, REQUEST(WRITTEN, .written.error = ERR_IO));
}

static void nobody_hears_of_a_mark_that_only_the_inbox_has(void **state)
{
    (void)state;
    const struct message hello = club_begin();
    world.meddle = refuses_rows_of_members;
    assert_answered(ERR_OUTCOME_UNKNOWN, N1, marking("ben", &hello));
    assert_int_equal(world.sent[MESSAGE_TELL], 0);
}

static void whichever_node_is_away_gets_a_message_and_its_event_later(void **state)
{
    (void)state;
    club_begin();
    for (uint16_t away = N1; away <= N3; away++) {
        const uint16_t node = away == N1 ? N2 : N1;
        stage_node_dies(world.stage, away);
        done(node, sending("club", "ann", "hello"));
        stage_node_restarts(world.stage, node);
        assert_int_equal(counted(node).hints, 2);
        world_mend();
        assert_int_equal(told(away, at_level(CONSISTENCY_ONE, inbox_of("ben")))->inbox.rows->unread,
                         2u + away);
    }
}

static void each_node_has_room_for_hints_of_its_own(void **state)
{
    (void)state;
    const struct message rule = at_level(CONSISTENCY_ONE, ruling(CONTACT_ASKS, "ben", ""));
    settings.hint_bytes_max = 200; /* for one */
    world_begin();
    stage_node_dies(world.stage, N2);
    stage_node_dies(world.stage, N3);
    done(N1, rule);
    done(N1, rule);
    assert_true(counted(N1).hints == 2 && counted(N1).hints_dropped == 2);
}

/* ---- pages ---- */

static void log_row_put(const char *name, uint8_t column, const struct id *ids, size_t count)
{
    const struct cell cell = {.column = column, .value = slice_of(ids, count * ID_BYTES)};
    rows_put(PARTITION_USER, conversation(name), packed_of(TABLE_RECENT, filler(0), cell));
}

static void mentions_up_to_where_each_channel_counts_no_more_are_its_own(void **state)
{
    (void)state;
    const struct id ben = BEN;
    const struct content mention = {.mentions = slice_of(&ben, ID_BYTES), .lifetime_s = 1};
    settings.fanout_members_max = 1;
    world_begin();
    for (unsigned i = 0; i < 3; i++) {
        done(N1, creating(name_of(i), "", "ann ben"));
        for (unsigned k = 0; k <= i; k++) {
            const struct id id = done(N1, i == 0 ? sending("u0", "ann", "")
                                                 : sending_content(name_of(i), "ann", mention))
                                     .send.message;
            log_row_put(name_of(i), COLUMN_INBOX_FLOOR, &id, 1);
        }
    }
    for (unsigned is_over = 0; is_over <= 1; is_over++) {
        world.clock = hlc_of_unix_ms(stage_unix_ms(world.stage) + is_over * SECOND);
        const struct message_inbox *inbox = &told(N1, inbox_of("ben"))->inbox;
        for (unsigned i = 0; i < 3; i++) {
            assert_int_equal(row_in(inbox, name_of(i))->mentions, is_over || i == 0 ? 0 : i + 1);
        }
    }
}

static void twenty_busy_channels_fit_one_page(void **state)
{
    (void)state;
    static struct id ids[RECENT_IDS_MAX];
    const struct id ann = user("ann");
    settings.fanout_members_max = 1;
    world_begin();
    for (unsigned i = 0; i < COUNT_OF(ids); i++) {
        ids[i] = message_id_make(stage_unix_ms(world.stage) + CALM_MS + i, 0, &ann);
    }
    for (unsigned i = 0; i < 20; i++) {
        done(N1, creating(name_of(i), "", "ann ben"));
        log_row_put(name_of(i), COLUMN_INBOX_UNREAD, ids, COUNT_OF(ids));
    }
    const struct message_inbox *inbox = &told(N1, inbox_of("ben"))->inbox;
    assert_true(inbox->row_count == 20 && inbox->rows[19].unread == RECENT_IDS_MAX);
}

/* A repair has brought that he follows it, and not yet its row of his inbox. */
static void a_channel_without_a_row_in_the_inbox_is_shown_if_it_can_be_read(void **state)
{
    (void)state;
    static const uint8_t is_in = INBOX_IS_IN;
    const struct id key[2] = {conversation("news")};
    settings.fanout_members_max = 1;
    club_begin();
    done(N1, REQUEST(INBOX_SET, .inbox_set = {BEN, CLUB, INBOX_CHOICE_PINNED, .is_pinned = true}));
    world.meddle = loses_fanouts;
    done(N3, creating("news", "", "ann ben"));
    stage_tell(world.stage, N1,
               &(struct event){.type = EVENT_PEER, .peer = {.node = N3, .alive = true}});
    rows_put(PARTITION_USER, BEN,
             packed_of(TABLE_FOLLOWED, slice_of(key, sizeof key),
                       (struct cell){.column = COLUMN_FOLLOWED_MEMBERSHIP,
                                     .timestamp = 2,
                                     .value = slice_of(&is_in, 1)}));
    const struct message_inbox_row *row = row_in(&told(N1, inbox_of("ben"))->inbox, "news");
    assert_true(row != NULL && row->has_unread && !row->is_pinned);
    reads_refuse(TABLE_RECENT);
    assert_int_equal(told(N1, inbox_of("ben"))->inbox.row_count, 1);
}

static void a_newcomer_looks_up_few_of_a_channels_older_messages_and_none_once_there_is_a_newer_one(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    club_begin();
    for (unsigned i = 0; i < 40; i++) {
        const struct message send = done(N1, sending("club", "ann", "hello"));
        done(N1, changing(CHANGE_DELETION, &send, "ann"));
    }
    stage_clocks_jump(world.stage, CALM_MS);
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    stage_clocks_jump(world.stage, CALM_MS);
    world.page_rows = 16;
    for (uint32_t newer = 0; newer <= 1; newer++) {
        counts_reset();
        assert_int_equal(unread_of("cid", "club"), newer);
        assert_int_equal(world.reads_of[TABLE_MESSAGE], newer ? 0 : 2);
        done(N1, sending("club", "ann", "newer"));
    }
}

static void a_groups_preview_costs_no_look_at_its_members_beside_a_channel(void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    club_begin();
    done(N1, creating("news", "", "ann ben cid"));
    counts_reset();
    done(N1, REQUEST(INBOX_READ, .inbox_read = {BEN, .with_previews = true}));
    assert_int_equal(world.reads_of[TABLE_MEMBER], 1); /* the channel's */
}

static void a_page_of_members_that_has_the_last_one_says_so(void **state)
{
    (void)state;
    club_begin();
    assert_false(told(N1, REQUEST(MEMBERS_READ, .members_read = {CLUB, .limit = 2}))->members.more);
}

static void a_history_is_not_read_where_nothing_can_be_nor_again_where_it_is_full(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    const struct id hello = club_begin().send.message;
    counts_reset();
    assert_int_equal(
        HISTORY(hello, hello, .reader = BEN)->row_count + world.reads_of[TABLE_MESSAGE], 0);
    done_alone(N1, sending("club", "ann", "alone"));
    const uint64_t before = counted(N1).reads;
    assert_true(HISTORY(.limit = 1)->more);
    assert_int_equal(counted(N1).reads - before, 1);
}

static bool cuts_pages_of_named_rows(uint16_t node, struct effect *effect)
{
    (void)node;
    if (effect->type == EFFECT_READ && effect->read.query.keys.size > 0) {
        effect->read.query.limit_rows = 1;
    }
    return true;
}

static void pins_count_whose_messages_one_page_has_no_room_for(void **state)
{
    (void)state;
    struct message send = club_begin();
    world.meddle = cuts_pages_of_named_rows;
    for (unsigned i = 0; i <= PINS_MAX; i++) {
        assert_answered(i < PINS_MAX ? COLUMBA_OK : ERR_TOO_MANY_PINS, N1,
                        changing(CHANGE_PIN, &send, "ann"));
        send = done(N1, sending("club", "ann", "hello"));
    }
}

static void living_messages_that_differ_are_all_found_though_their_merge_is_cut(void **state)
{
    (void)state;
    struct id before = {{0}};
    unsigned seen = 0;
    settings.hint_window_ms = 0;
    club_begin();
    for (unsigned i = 0; i < 6; i++) {
        done_alone(N1, sending("club", "ann", "alone"));
    }
    world.meddle = cuts_pages_of_named_rows;
    for (bool more = true; more;) {
        const struct message_history *page = HISTORY(before, .limit = 3, .without_deleted = true);
        seen += page->row_count;
        before = page->next;
        more = page->more;
    }
    assert_int_equal(seen, 1 + 6);
}

static void bodies_that_were_settled_reach_any_replica_while_another_one_is_away(void **state)
{
    (void)state;
    for (uint16_t away = N1; away <= N3; away++) {
        const uint16_t one = (uint16_t)((away + 1u) % STAGE_NODES),
                       other = (uint16_t)((away + 2u) % STAGE_NODES);
        settings.hint_window_ms = 0;
        const struct cell settled = {.column = COLUMN_MESSAGE_CONTENT,
                                     .timestamp = CONTENT_SETTLED,
                                     .value = club_begin().send.content};
        for (unsigned i = 0; i < 2; i++) {
            cell_put(other, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE,
                     done_alone(one, sending("club", "ann", "another")).send.message, settled);
        }
        stage_node_dies(world.stage, away);
        assert_bytes_equal(told(one, history_of("club"))->history.rows->content, settled.value);
        assert_int_equal(counted(one).settled, 2);
        world_renew();
    }
}

static void a_long_run_of_what_is_not_to_be_shown_ends_a_request_with_where_to_go_on(void **state)
{
    (void)state;
    static struct message_history_row rows[PAGE_MAX_ROWS];
    const struct id ben = BEN;
    club_begin();
    const struct slice content = sending("club", "ben", "").send.content;
    const uint64_t newest_ms = stage_unix_ms(world.stage) + CLOCK_AHEAD_MAX_MS;
    for (unsigned look = 0; look < 8; look++) {
        for (unsigned i = 0; i < PAGE_MAX_ROWS; i++) {
            rows[i] = (struct message_history_row){
                message_id_make(newest_ms - look * PAGE_MAX_ROWS - i, 0, &ben), .content = content};
        }
        done(N1,
             REQUEST(HISTORY_IMPORT, .history_import = {CLUB, rows, .row_count = PAGE_MAX_ROWS}));
    }
    const struct message_history *page = HISTORY(.sender = user("ann"));
    assert_true(page->row_count == 0 && page->more &&
                id_equal(&page->next, &rows[PAGE_MAX_ROWS - 1].message));
    assert_int_equal(HISTORY(page->next, .sender = user("ann"))->row_count, 1);
}

static void members_are_found_on_pages_of_a_single_row(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", crowd(3)));
    world.meddle = cuts_pages_of_named_rows;
    done(N1, giving(MEMBER_ADMIN, "club", crowd(3)));
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(role_of(name_of(i), "club"), MEMBER_ADMIN);
    }
}

static void a_replica_that_has_members_and_no_conversation_is_given_it(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, ruling(CONTACT_BLOCKED, "ben", "ann"));
    done_alone(N1, creating("direct:ann,ben", "", "ann ben"));
    assert_answered(ERR_NOT_ALLOWED, N1, sending("direct:ann,ben", "ann", "hello"));
    assert_int_equal(counted(N1).read_repairs, 3);
}

static void a_mention_is_deleted(void)
{
    settings.fanout_members_max = 1;
    club_begin();
    const struct message send = done(N1, mentioning("club", "ann", "ben"));
    const uint64_t before = counted(N2).log_events;
    done_despite_trouble(N1, changing(CHANGE_DELETION, &send, "ann"));
    assert_int_equal(told(N1, inbox_of("ben"))->inbox.rows->mentions, 0);
    const uint64_t takeovers =
        counted(N1).takeovers + counted(N2).takeovers + counted(N3).takeovers;
    assert_true(takeovers > 0 || counted(N2).log_events - before >= 2); /* his, and the channel's */
}

static void a_mention_in_a_channel_goes_with_its_message_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_mention_is_deleted);
}

static bool writes_counts_of_a_later_release(uint16_t node, struct effect *effect)
{
    (void)node;
    if (effect->type == EFFECT_PUT && effect->write.key.data[0] == LOCAL_HINTED) {
        effect->write.value = filler(effect->write.value.size);
    }
    return true;
}

static void a_count_of_hints_in_another_format_is_none(void **state)
{
    (void)state;
    club_begin();
    stage_node_dies(world.stage, N3);
    world.meddle = writes_counts_of_a_later_release;
    done(N1, sending("club", "ann", "hello"));
    stage_node_restarts(world.stage, N1);
    assert_int_equal(counted(N1).hints, 0);
}

/* Its disk had failed it at first. */
static void a_start_reads_back_what_was_before_it_and_nothing_of_since(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "", "ann ben"));
    done(N1, sending("club", "ann", "before"));
    stage_reads_fail(world.stage, N3, true);
    stage_node_restarts(world.stage, N3);
    stage_reads_fail(world.stage, N3, false);
    done(N1, sending("club", "ann", "since"));
    stage_wait(world.stage, 2 * SECOND);
    assert_int_equal(counted(N3).log_unfolded, 0);
    stage_node_restarts(world.stage, N3);
    assert_int_equal(told(N3, at_level(CONSISTENCY_ONE, inbox_of("ben")))->inbox.rows->unread, 2);
}

static unsigned reads_left;

static bool keeps_a_hint_during_a_read(uint16_t node, struct effect *effect)
{
    if (node == N1 && effect->type == EFFECT_READ && effect->read.query.space == SPACE_LOCAL &&
        effect->read.query.begin.data[0] == LOCAL_HINT && --reads_left == 0) {
        const struct cell name = {.column = COLUMN_CONTACT_NAME, .timestamp = 2};
        hints_keep(stage_core(world.stage, N1), N3,
                   &REQUEST(WRITE, .write = {1, PARTITION_USER, BEN,
                                             packed_of(TABLE_CONTACT, filler(ID_BYTES), name),
                                             .is_repair = true}));
        world.meddle = NULL;
    }
    return true;
}

static void a_hint_that_is_stored_while_the_others_are_read_is_delivered_too(void **state)
{
    (void)state;
    for (unsigned nth = 1; nth <= 2; nth++) {
        world_begin();
        stage_node_dies(world.stage, N3);
        done(N1, ruling(CONTACT_ASKS, "ben", ""));
        reads_left = nth;
        world.meddle = keeps_a_hint_during_a_read;
        stage_node_returns(world.stage, N3);
        stage_wait(world.stage, CALM_MS);
        assert_int_equal(counted(N1).hints_delivered, 2);
        world_renew();
    }
}

int test_coordinator_edges(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(members_differ_by_any_part_of_what_acts_write_on_any_replica),
        WORLD_TEST(an_act_that_comes_through_by_the_reads_of_its_repetition_gets_a_new_version),
        WORLD_TEST(who_has_left_removes_nobody_among_those_who_left_before),
        WORLD_TEST(an_act_is_noted_as_an_owners_going_only_if_one_goes),
        WORLD_TEST(each_who_is_invited_counts_once),
        WORLD_TEST(many_who_come_into_a_channel_or_leave_it_are_all_seen_to_and_a_few_at_a_time),
        WORLD_TEST(all_of_a_group_follow_the_channel_on_whichever_page_they_are),
        WORLD_TEST(nobody_is_looked_up_of_whom_the_members_at_hand_or_one_replica_say_enough),
        WORLD_TEST(sixteen_conversations_at_once_are_each_read_once_and_the_latest_stay_at_hand),
        WORLD_TEST(with_many_conversations_each_is_read_from_the_same_replicas),
        WORLD_TEST(a_sender_takes_one_place_among_those_of_a_channel_however_much_he_sends_at_once),
        WORLD_TEST(a_name_that_cannot_be_claimed_is_not_said_to_be_anothers),
        WORLD_TEST(a_channels_log_is_told_the_newest_act_with_each_event_also_by_who_takes_it_over),
        WORLD_TEST(who_were_in_a_group_get_its_last_message_whatever_goes_wrong),
        WORLD_TEST(a_leaving_whose_take_over_fails_is_taken_over_again),
        WORLD_TEST(nobody_hears_of_a_mark_that_only_the_inbox_has),
        WORLD_TEST(whichever_node_is_away_gets_a_message_and_its_event_later),
        WORLD_TEST(each_node_has_room_for_hints_of_its_own),
        WORLD_TEST(mentions_up_to_where_each_channel_counts_no_more_are_its_own),
        WORLD_TEST(a_replica_that_missed_writes_gets_its_reads_back_gradually),
        WORLD_TEST(a_node_that_is_catching_up_reads_from_the_other_replicas),
        WORLD_TEST(speculative_retries_stop_when_their_budget_is_spent),
        WORLD_TEST(twenty_busy_channels_fit_one_page),
        WORLD_TEST(a_channel_without_a_row_in_the_inbox_is_shown_if_it_can_be_read),
        WORLD_TEST(
            a_newcomer_looks_up_few_of_a_channels_older_messages_and_none_once_there_is_a_newer_one),
        WORLD_TEST(a_groups_preview_costs_no_look_at_its_members_beside_a_channel),
        WORLD_TEST(a_page_of_members_that_has_the_last_one_says_so),
        WORLD_TEST(a_history_is_not_read_where_nothing_can_be_nor_again_where_it_is_full),
        WORLD_TEST(pins_count_whose_messages_one_page_has_no_room_for),
        WORLD_TEST(living_messages_that_differ_are_all_found_though_their_merge_is_cut),
        WORLD_TEST(bodies_that_were_settled_reach_any_replica_while_another_one_is_away),
        WORLD_TEST(a_long_run_of_what_is_not_to_be_shown_ends_a_request_with_where_to_go_on),
        WORLD_TEST(members_are_found_on_pages_of_a_single_row),
        WORLD_TEST(a_replica_that_has_members_and_no_conversation_is_given_it),
        WORLD_TEST(a_mention_in_a_channel_goes_with_its_message_whatever_goes_wrong),
        WORLD_TEST(a_count_of_hints_in_another_format_is_none),
        WORLD_TEST(a_start_reads_back_what_was_before_it_and_nothing_of_since),
        WORLD_TEST(a_hint_that_is_stored_while_the_others_are_read_is_delivered_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
