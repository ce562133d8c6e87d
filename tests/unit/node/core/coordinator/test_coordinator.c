/*
 * What a node makes of its clients' requests, from their answers. Here: who is in a conversation,
 * and who may change that.
 */
#include "coordinator_world.h"

#include "node/core/coordinator/attempts.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/members/member_row.h"
#include "proto/happening.h"
#include "ring/token.h"

static void a_conversation_and_its_members_say_since_when_they_are(void **state)
{
    (void)state;
    world_begin();
    struct message imported = creating("old", "", "ann");
    imported.conversation_create.created_at_ms = 1234567;
    done(N1, imported);
    const uint64_t before_ms = stage_unix_ms(world.stage);
    done(N1, creating("new", "", "ann"));
    assert_in_range(conversation_get("new", false)->created_at_ms, before_ms, before_ms + 1);
    assert_int_equal(conversation_get("old", false)->created_at_ms, 1234567);
    assert_int_equal(conversation_get("old", false)->history, HISTORY_FROM_START);
    const struct message read = {.type = MESSAGE_MEMBERS_READ,
                                 .members_read.conversation = conversation("old")};
    assert_int_equal(told(N2, read)->members.rows[0].joined_at_ms, 1234567);
}

static void an_owner_can_leave_adding_to_admins(void **state)
{
    (void)state;
    const struct message_conversation_set strict = {.may_add = ADMINS_MAY};
    world_begin();
    done(N1, creating("club", "ann", "ann ben cid"));
    assert_done(N1, acting(ACT_ADD, "club", "ben", "dan"));
    assert_answered(ERR_NOT_ALLOWED, N1, setting("club", "ben", strict));
    assert_done(N1, setting("club", "ann", strict));
    assert_int_equal(conversation_get("club", false)->may_add, ADMINS_MAY);
    assert_answered(ERR_NOT_ALLOWED, N2, acting(ACT_ADD, "club", "ben", "eve"));
    done(N1, giving(MEMBER_ADMIN, "club", "ben"));
    assert_done(N2, acting(ACT_ADD, "club", "ben", "eve"));
}

static void only_owners_give_roles_and_admins_remove_only_plain_members(void **state)
{
    (void)state;
    const char *const actors[] = {
        [MEMBER_PLAIN] = "cid", [MEMBER_ADMIN] = "ben", [MEMBER_OWNER] = "ann"};
    world_begin();
    done(N1, creating("club", "ann", "ann ben cid"));
    done(N1, giving(MEMBER_ADMIN, "club", "ben"));
    for (uint32_t actor = MEMBER_PLAIN; actor <= MEMBER_OWNER; actor++) {
        for (uint32_t role = MEMBER_PLAIN; role <= MEMBER_OWNER; role++) {
            const bool is_owner = actor == MEMBER_OWNER, is_plain = role == MEMBER_PLAIN;
            const bool may_remove = is_owner || (actor == MEMBER_ADMIN && is_plain);
            struct message add = acting(ACT_ADD, "club", actors[actor], "dan");
            add.members_change.role = role;
            assert_answered(is_owner || is_plain ? COLUMBA_OK : ERR_NOT_ALLOWED, N1, add);
            add.members_change.by = slice_of_text("");
            done(N1, add);
            assert_int_equal(role_of("dan", "club"), role);
            assert_answered(may_remove ? COLUMBA_OK : ERR_NOT_ALLOWED, N1,
                            acting(ACT_REMOVE, "club", actors[actor], "dan"));
            assert_int_equal(role_of("dan", "club"), may_remove ? 0 : role);
            done(N1, acting(ACT_REMOVE, "club", "", "dan"));
        }
    }
}

static void a_pair_stays_one_and_nobody_else_learns_of_it(void **state)
{
    (void)state;
    const char *pair = "direct:ann,ben";
    struct message prying = history_of(pair);
    prying.history_read.reader = user("eve");
    world_begin();
    done(N1, creating(pair, "ann", "ann ben"));
    assert_answered(ERR_INVALID, N1, acting(ACT_ADD, pair, "ann", "cid"));
    assert_done(N1, setting(pair, "ben", (struct message_conversation_set){.title = filler(3)}));
    for (int is_cached = 0; is_cached < 2; is_cached++) {
        assert_answered(ERR_UNKNOWN_CONVERSATION, N2, prying);
    }
}

static bool refuses_fanouts(uint16_t node, struct effect *effect)
{
    const struct message refusal = {.type = MESSAGE_WRITTEN, .written.error = ERR_NO_MEMORY};
    return request_in(effect, MESSAGE_FANOUT) == NULL || peer_says(node, effect, refusal);
}

static void an_act_whose_telling_all_refuse_waits_for_no_time_out(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann"));
    world.meddle = refuses_fanouts;
    const uint64_t asked = post(N1, acting(ACT_ADD, "club", "ann", "ben"));
    stage_wait(world.stage, 1);
    assert_non_null(answer_to(asked));
    assert_int_equal(counted(N1).operations, 0);
}

static void of_all_rules_only_a_block_silences_the_other_one_of_a_pair(void **state)
{
    (void)state;
    const char *pair = "direct:ann,ben";
    const uint32_t rules[] = {CONTACT_ASKS, CONTACT_BLOCKED, CONTACT_ALLOWED, CONTACT_BLOCKED,
                              CONTACT_UNSET};
    struct message set = {
        .type = MESSAGE_CONTACT_SET,
        .contact_set = {.user = slice_of_text("ben"), .other = slice_of_text("ann")}};
    world_begin();
    done(N1, creating(pair, "ann", "ann ben"));
    for (size_t i = 0; i < COUNT_OF(rules); i++) {
        set.contact_set.rule = rules[i];
        done(N1, set);
        assert_answered(rules[i] == CONTACT_BLOCKED ? ERR_NOT_ALLOWED : COLUMBA_OK, N1,
                        sending(pair, "ann", "hello"));
    }
}

static void assert_noted(unsigned at, enum act_kind kind, struct id actor, struct id owner)
{
    assert_true(at < world.note_count);
    assert_int_equal(world.notes[at].record.kind, kind);
    assert_true(id_equal(&world.notes[at].actor, &actor));
    assert_true(id_equal(&world.notes[at].owner, &owner));
}

static void the_audit_log_gets_each_change_of_members_and_who_made_it(void **state)
{
    (void)state;
    const struct id nobody = {{0}};
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, setting("club", "ann", (struct message_conversation_set){.title = filler(3)}));
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N1, acting(ACT_REMOVE, "club", "ann", "ann cid"));
    assert_int_equal(world.note_count, 3);
    assert_noted(0, ACT_ADD, user("ann"), user("ann"));
    assert_noted(1, ACT_ADD, nobody, nobody);
    assert_noted(2, ACT_REMOVE, user("ann"), user("ben"));
}

/* Each of the others is the first by id in one of the rounds. */
static void the_heir_is_the_admin_of_longest_standing_or_else_such_a_member(void **state)
{
    (void)state;
    static const char *const names[] = {"ben", "cid", "dan", "eve", "ben", "cid", "dan"};
    world_begin();
    world.page_rows = 2;
    for (unsigned round = 0; round < 8; round++) {
        const char *club = (const char *)text_kept("club %u", round).data;
        const char *const *joiners = names + round / 2;
        const bool has_admins = round % 2 == 1;
        done(N1, creating(club, "ann", "ann"));
        for (unsigned i = 0; i < 4; i++) {
            done(N1, acting(ACT_ADD, club, "", joiners[i]));
        }
        for (unsigned i = 3; has_admins && i >= 2; i--) {
            done(N1, giving(MEMBER_ADMIN, club, joiners[i]));
        }
        done(N1, acting(ACT_REMOVE, club, "ann", "ann"));
        world.page_rows = 0;
        assert_int_equal(role_of(joiners[has_admins ? 2 : 0], club), MEMBER_OWNER);
        world.page_rows = 2;
    }
}

static void an_owner_can_step_down_for_any_other_member(void **state)
{
    (void)state;
    static const char *const names[] = {"u0", "u1", "u2", "u3"};
    world_begin();
    done(N1, creating("club", "", crowd(4)));
    for (unsigned i = 1; i < COUNT_OF(names); i++) {
        done(N1, giving(MEMBER_OWNER, "club", names[i]));
        assert_done(N1, giving(MEMBER_PLAIN, "club", names[i - 1]));
    }
}

static void members_count_on_whichever_page_they_are(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "u0", crowd(7)));
    world.page_rows = 2;
    done(N2, sending("club", "u0", "to all"));
    done(N2, acting(ACT_REMOVE, "club", "u0", "u1 u2 u3 u4 u5"));
    done(N3, sending("club", "u0", "to one"));
    world.page_rows = 0;
    for (unsigned i = 1; i < 7; i++) {
        const char *name = (const char *)text_kept("u%u", i).data;
        assert_int_equal(unread_of(name, "club"), i < 6 ? 1 : 2);
    }
}

static void who_is_always_overtaken_by_other_acts_gives_up(void **state)
{
    (void)state;
    const struct message_conversation_set titled = {.title = slice_of_text("Club")};
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    members_change_meanwhile(5);
    assert_done(N1, setting("club", "ann", titled));
    members_change_meanwhile(6);
    assert_answered(ERR_STALE_MEMBERS, N1, setting("club", "ann", titled));
    world_mend();
    members_change_meanwhile(ATTEMPTS_AGAIN_MAX);
    assert_done(N1, sending("club", "ann", "at last"));
    members_change_meanwhile(ATTEMPTS_AGAIN_MAX + 1);
    assert_answered(ERR_STALE_MEMBERS, N1, sending("club", "ann", "never"));
}

static void many_acts_at_once_are_all_carried_out(void **state)
{
    (void)state;
    uint64_t asked[20];
    world_begin();
    done(N1, creating("club", "ann", "ann"));
    for (unsigned i = 0; i < COUNT_OF(asked); i++) {
        asked[i] = post(N1, acting(ACT_ADD, "club", "", (const char *)text_kept("u%u", i).data));
    }
    for (unsigned i = 0; i < COUNT_OF(asked); i++) {
        assert_int_equal(error_of(await(asked[i])), COLUMBA_OK);
    }
}

static void an_act_that_takes_long_to_be_told_holds_up_no_other(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann"));
    world.meddle = loses_fanouts;
    const uint64_t asked[] = {post(N1, acting(ACT_ADD, "club", "", "ben")),
                              post(N1, acting(ACT_ADD, "club", "", "cid")),
                              post(N1, acting(ACT_ADD, "club", "", "dan"))};
    stage_wait(world.stage, 1);
    for (unsigned i = 0; i < COUNT_OF(asked); i++) {
        assert_int_equal(error_of(answer_to(asked[i])), COLUMBA_OK);
    }
}

static void who_is_invited_is_paid_for_once_however_often_the_act_is_judged(void **state)
{
    (void)state;
    settings.quotas.rate[QUOTA_INVITED][QUOTA_REQUESTS] = 2;
    world_begin();
    done(N1, creating("club", "", "ann"));
    const uint64_t rival = post(N1, acting(ACT_ADD, "club", "", "dan"));
    assert_done(N1, acting(ACT_ADD, "club", "ann", "ben cid"));
    assert_int_equal(error_of(answer_to(rival)), COLUMBA_OK);
    assert_answered(ERR_RATE_LIMITED, N1, acting(ACT_ADD, "club", "ann", "eve"));
}

static void more_can_be_invited_than_a_node_has_operations(void **state)
{
    (void)state;
    settings.operations_max = 16;
    world_begin();
    assert_done(N1, creating("club", "u0", crowd(40)));
    assert_int_equal(counted(N1).overloaded, 0);
}

/* Neither was judged by members that made it too large. */
static void two_additions_that_did_not_know_of_each_other_make_a_channel(void **state)
{
    (void)state;
    struct device ben = {.user = "ben", .node = N3};
    settings.fanout_members_max = 3;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    isolate(N1, true);
    done(N2, acting(ACT_ADD, "club", "", "cid"));
    isolate(N1, false);
    device_listen(&ben);
    assert_false(conversation_get("club", true)->is_channel);
    stage_node_hold(world.stage, N2);
    stage_node_hold(world.stage, N3);
    done(N1, at_level(CONSISTENCY_ONE, acting(ACT_ADD, "club", "", "dan")));
    world_mend();
    assert_true(conversation_get("club", true)->is_channel);
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_CHANNEL, NULL));
    done(N2, sending("club", "ann", "to all"));
    assert_int_equal(unread_of("ben", "club") + unread_of("cid", "club") + unread_of("dan", "club"),
                     3);
}

static void no_act_follows_one_from_the_end_of_time(void **state)
{
    (void)state;
    const struct id ben = user("ben");
    const uint8_t role = MEMBER_PLAIN;
    const struct cell last = {
        .column = COLUMN_MEMBER_ROLE, .timestamp = UINT64_MAX - 1, .value = slice_of(&role, 1)};
    uint8_t bytes[128];
    struct writer packed = writer_of(bytes, sizeof bytes);
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    packed_row_write(&packed, &(struct packed_row){.table = TABLE_MEMBER,
                                                   .clustering = slice_of(ben.bytes, ID_BYTES),
                                                   .row = row_build(&world.arena, &last, 1)});
    const struct message write = {.type = MESSAGE_WRITE,
                                  .write = {.topology_version = 1,
                                            .partition_kind = PARTITION_CONVERSATION,
                                            .partition = conversation("club"),
                                            .packed = writer_done(&packed),
                                            .is_repair = true}};
    stage_peer_asks(world.stage, N2, N1, &write);
    assert_answered(ERR_CORRUPT, N1, acting(ACT_REMOVE, "club", "ann", "ben"));
}

static void senders_who_come_at_once_share_one_look_at_the_members(void **state)
{
    (void)state;
    uint64_t asked[5];
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, creating("other", "ann", "ann ben"));
    for (int do_fail = 1; do_fail >= 0; do_fail--) {
        stage_reads_fail(world.stage, N1, do_fail);
        stage_reads_fail(world.stage, N3, do_fail);
        const uint64_t reads = counted(N2).reads;
        for (unsigned i = 0; i < COUNT_OF(asked); i++) {
            asked[i] = post(N2, sending(i == 1 ? "other" : "club", "ann", "hello"));
        }
        for (unsigned i = 0; i < COUNT_OF(asked); i++) {
            assert_int_equal(error_of(await(asked[i])), do_fail ? ERR_IO : COLUMBA_OK);
        }
        assert_int_equal(counted(N2).reads - reads, 2);
    }
}

static void a_replica_that_is_behind_refuses_nobody_on_its_own_word(void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    const struct message unsent = sending("news", "ann", "never");
    assert_answered(ERR_UNKNOWN_MESSAGE, N1, marking("ben", &unsent));
    isolate(N3, true);
    done(N1, acting(ACT_ADD, "news", "ann", "dan"));
    const struct message hello = done(N1, sending("news", "ann", "hello"));
    isolate(N3, false);
    assert_done(N3, at_level(CONSISTENCY_ONE, marking("ben", &hello)));
    assert_done(N3, at_level(CONSISTENCY_ONE, sending("news", "dan", "hello")));
    for (unsigned i = 0; i < 2; i++) { /* it knows nothing of a group, then of a member */
        isolate(N3, true);
        done(N1, creating("club", "", crowd(i + 1)));
        isolate(N3, false);
        assert_done(N3, at_level(CONSISTENCY_ONE, sending("club", i == 0 ? "u0" : "u1", "hello")));
    }
}

static uint64_t reads_for_a_message(uint16_t node)
{
    const uint64_t before = counted(node).reads;
    done(node, sending("club", "ann", "hello"));
    return counted(node).reads - before;
}

/* Members mark what they have read all the time. */
static void members_are_remembered_unless_replicas_differ_in_their_acts(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    done_alone(N2, marking("ben", &hello));
    stage_node_restarts(world.stage, N2);
    assert_int_equal(reads_for_a_message(N2), 1);
    assert_int_equal(reads_for_a_message(N2), 0);

    isolate(N2, true);
    done(N1, acting(ACT_ADD, "club", "ann", "cid"));
    isolate(N2, false);
    const struct message get = {.type = MESSAGE_CONVERSATION_GET,
                                .conversation_get.conversation = conversation("club")};
    done(N2, get);
    counts_reset();
    assert_int_equal(reads_for_a_message(N2), 1);
    assert_int_equal(world.writes_to[PARTITION_CONVERSATION], 2); /* none by the old members */
    isolate(N2, true); /* they differ on the first of several pages */
    done(N1, setting("club", "", (struct message_conversation_set){.may_add = ADMINS_MAY}));
    isolate(N2, false);
    world.page_rows = 2;
    done(N2, get);
    assert_true(reads_for_a_message(N2) > 0);
}

/* A replica that missed the act has no more. */
static void a_marker_makes_no_member(void **state)
{
    (void)state;
    const struct cell marker = {.column = COLUMN_MEMBER_READ_UP_TO, .value = filler(ID_BYTES)};
    assert_false(member_row_read(row_build(&world.arena, &marker, 1)).is_in);
}

static void a_stranger_invites(void)
{
    world_begin();
    done(N1, creating("club", "ann", "ann"));
    done(N1, (struct message){.type = MESSAGE_CONTACT_SET,
                              .contact_set = {.user = slice_of_text("ben"), .rule = CONTACT_ASKS}});
    done_despite_trouble(N1, acting(ACT_ADD, "club", "ann", "ben"));
    const struct message_inbox_row *row = row_in(&told(N2, inbox_of("ben"))->inbox, "club");
    assert_true(row != NULL && row->is_request);
}

static void a_strangers_invitation_is_a_request_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_stranger_invites);
}

/* Its coordinator is gone before it has told anybody. */
static void the_owners_leaving_is_taken_over(void)
{
    settings.takeover_lost_ms = UINT32_MAX; /* else both do it at once, and one gets through */
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, sending("club", "ben", "hello"));
    world.meddle = loses_fanouts;
    done(N1, acting(ACT_REMOVE, "club", "ann", "ann"));
    world.meddle = NULL;
    trouble_begin();
    stage_node_dies(world.stage, N1);
    stage_wait(world.stage, 2 * CALM_MS);
    trouble_end();
    assert_true(row_in(&told(N2, inbox_of("ann"))->inbox, "club")->has_left);
    assert_int_equal(counted(N2).outbox_entries + counted(N3).outbox_entries, 0);
}

static void an_act_that_is_taken_over_is_told_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(the_owners_leaving_is_taken_over);
}

static void a_rule_that_cannot_be_read_is_none(void **state)
{
    (void)state;
    static const uint8_t blocked[2] = {CONTACT_BLOCKED};
    for (size_t size = 1; size <= 2; size++) {
        const struct cell rule = {.column = COLUMN_CONTACT_RULE, .value = slice_of(blocked, size)};
        assert_int_equal(contact_of_row(row_build(&world.arena, &rule, 1)).rule,
                         size == 1 ? CONTACT_BLOCKED : CONTACT_UNSET);
    }
}

static void only_who_adds_beyond_half_the_limit_looks_at_the_members_again(void **state)
{
    (void)state;
    uint64_t reads[3];
    settings.fanout_members_max = 8;
    world_begin();
    done(N1, creating("club", "", "ann ben"));
    for (unsigned i = 0; i < COUNT_OF(reads); i++) {
        const uint64_t before = counted(N1).reads;
        done(N1, acting(ACT_ADD, "club", "", (const char *)text_kept("u%u", i).data));
        reads[i] = counted(N1).reads - before;
    }
    assert_int_equal(reads[1], reads[0]);
    assert_int_equal(reads[2], reads[0] + 1);
}

static bool loses_reads_after_a_write(uint16_t node, struct effect *effect)
{
    (void)node;
    return request_in(effect, MESSAGE_READ) == NULL || world.sent[MESSAGE_WRITE] == 0;
}

static void an_act_that_could_not_be_told_is_counted(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann cid"));
    counts_reset();
    world.meddle = loses_reads_after_a_write;
    done(N1, acting(ACT_ADD, "club", "", "ben"));
    stage_wait(world.stage, settings.read_timeout_ms);
    assert_int_equal(counted(N1).fanouts_failed, 1);
}

static void an_heir_who_is_found_afterwards_is_made_one_by_nobody(void **state)
{
    (void)state;
    const struct id nobody = {{0}};
    world_begin();
    done(N1, creating("club", "ann", "ann ben cid"));
    done(N1, giving(MEMBER_OWNER, "club", "ben"));
    counts_reset();
    stage_disk_stalls(world.stage, N1, true);
    stage_disk_stalls(world.stage, N2, true);
    stage_link_set(world.stage, N1, N3, true);
    post(N1, acting(ACT_REMOVE, "club", "ann", "ann"));
    stage_wait(world.stage, 1);
    stage_link_set(world.stage, N1, N3, false);
    post(N3, acting(ACT_REMOVE, "club", "ben", "ben"));
    stage_wait(world.stage, 1);
    stage_disk_stalls(world.stage, N1, false);
    stage_disk_stalls(world.stage, N2, false);
    assert_int_equal(role_of("cid", "club"), MEMBER_OWNER);
    assert_noted(world.note_count - 1, ACT_ROLE, nobody, nobody);
}

/* A client goes on behind the last member that it was shown. */
static void members_are_found_behind_pages_of_such_as_have_left(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "", crowd(24)));
    done(N1, acting(ACT_REMOVE, "club", "", crowd(19)));
    for (uint32_t round = 0; round < 6; round++) {
        struct message read = {.type = MESSAGE_MEMBERS_READ,
                               .members_read = {conversation("club"), .limit = 1 + round / 2}};
        uint32_t seen = 0;
        world.page_rows = round % 2 * 2;
        for (bool more = true; more;) {
            counts_reset();
            const struct message_members *page = &told(N2, read)->members;
            assert_in_range(page->row_count, page->more, read.members_read.limit);
            assert_true(world.page_rows > 0 || world.reads_of[TABLE_MEMBER] <= 2);
            for (uint32_t i = 0; i < page->row_count; i++, seen++) {
                assert_true(id_compare(&read.members_read.after, &page->rows[i].user) < 0);
                read.members_read.after = page->rows[i].user;
            }
            more = page->more;
        }
        assert_int_equal(seen, 5);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_conversation_and_its_members_say_since_when_they_are),
        WORLD_TEST(an_owner_can_leave_adding_to_admins),
        WORLD_TEST(only_owners_give_roles_and_admins_remove_only_plain_members),
        WORLD_TEST(a_pair_stays_one_and_nobody_else_learns_of_it),
        WORLD_TEST(an_act_whose_telling_all_refuse_waits_for_no_time_out),
        WORLD_TEST(of_all_rules_only_a_block_silences_the_other_one_of_a_pair),
        WORLD_TEST(the_audit_log_gets_each_change_of_members_and_who_made_it),
        WORLD_TEST(the_heir_is_the_admin_of_longest_standing_or_else_such_a_member),
        WORLD_TEST(an_owner_can_step_down_for_any_other_member),
        WORLD_TEST(members_count_on_whichever_page_they_are),
        WORLD_TEST(who_is_always_overtaken_by_other_acts_gives_up),
        WORLD_TEST(many_acts_at_once_are_all_carried_out),
        WORLD_TEST(an_act_that_takes_long_to_be_told_holds_up_no_other),
        WORLD_TEST(who_is_invited_is_paid_for_once_however_often_the_act_is_judged),
        WORLD_TEST(more_can_be_invited_than_a_node_has_operations),
        WORLD_TEST(two_additions_that_did_not_know_of_each_other_make_a_channel),
        WORLD_TEST(no_act_follows_one_from_the_end_of_time),
        WORLD_TEST(senders_who_come_at_once_share_one_look_at_the_members),
        WORLD_TEST(a_replica_that_is_behind_refuses_nobody_on_its_own_word),
        WORLD_TEST(members_are_remembered_unless_replicas_differ_in_their_acts),
        WORLD_TEST(a_marker_makes_no_member),
        WORLD_TEST(a_strangers_invitation_is_a_request_whatever_goes_wrong),
        WORLD_TEST(an_act_that_is_taken_over_is_told_whatever_goes_wrong),
        WORLD_TEST(a_rule_that_cannot_be_read_is_none),
        WORLD_TEST(only_who_adds_beyond_half_the_limit_looks_at_the_members_again),
        WORLD_TEST(an_act_that_could_not_be_told_is_counted),
        WORLD_TEST(an_heir_who_is_found_afterwards_is_made_one_by_nobody),
        WORLD_TEST(members_are_found_behind_pages_of_such_as_have_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_coordinator_acts() +
           test_coordinator_channels() + test_coordinator_devices() + test_coordinator_node() +
           test_coordinator_reads() + test_coordinator_rows() + test_coordinator_purges() +
           test_coordinator_sessions() + test_coordinator_following() + test_coordinator_steps() +
           test_coordinator_owners() + test_coordinator_messages() + test_coordinator_replicas() +
           test_coordinator_races() + test_coordinator_refusals() + test_coordinator_places() +
           test_coordinator_edges() + test_coordinator_clocks() + test_coordinator_rings() +
           test_coordinator_excess() + test_coordinator_inbox() + test_coordinator_idle() +
           test_coordinator_rights() + test_coordinator_absences();
}
