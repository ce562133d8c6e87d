/* Acts: what is refused and in which words, what they make of a conversation, who may then do what.
 */
#include "coordinator_world.h"

#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/members_cache.h"
#include "node/core/coordinator/messages/receipt.h"
#include "proto/happening.h"
#include "ring/token.h"

#define PAIR "direct:ann,ben"

static const struct message_history *history_for(const char *reader, const char *name)
{
    struct message read = history_of(name);
    read.history_read.reader = user(reader);
    return &told_despite_trouble(N2, read)->history;
}

static void an_act_that_is_refused_says_why_and_writes_nothing(void **state)
{
    (void)state;
    static const char outside[] = "the acting user is not in the conversation";
    static const struct {
        const char *name, *by;
        enum act_kind kind;
        const char *members;
        enum columba_error error;
        const char *text;
    } cases[] = {
        {"none", "ann", ACT_ADD, "eve", ERR_UNKNOWN_CONVERSATION, ""},
        {"club", "eve", ACT_ADD, "eve", ERR_NOT_A_MEMBER, outside},
        {"club", "eve", ACT_REMOVE, "eve", ERR_NOT_A_MEMBER, outside},
        {"club", "dan", ACT_ADD, "dan", ERR_NOT_A_MEMBER, outside},
        {"club", "gus", ACT_SET, "", ERR_NOT_A_MEMBER, outside},
        {"club", "dan", ACT_REMOVE, "gus", ERR_NOT_A_MEMBER, outside},
        {"club", "gus", ACT_REMOVE, "cid gus", ERR_NOT_A_MEMBER, outside},
        {"club", "gus", ACT_REMOVE, "ann dan", ERR_NOT_A_MEMBER, outside},
        {"club", "gus", ACT_REMOVE, "eve", ERR_NOT_A_MEMBER, outside},
        {"club", "ann", ACT_REMOVE, "cid eve", ERR_NOT_A_MEMBER, "eve is not in the conversation"},
        {"club", "ann", ACT_ROLE, "dan", ERR_NOT_A_MEMBER, "dan is not in the conversation"},
        {"club", "ben", ACT_ROLE, "cid", ERR_NOT_ALLOWED, "only an owner may change roles"},
        {"club", "ben", ACT_REMOVE, "ann cid", ERR_NOT_ALLOWED,
         "ann can be removed only by an owner; admins may remove ordinary members only"},
        {"club", "cid", ACT_ADD, "eve", ERR_NOT_ALLOWED,
         "only admins and owners may add members to this conversation"},
        {"club", "cid", ACT_SET, "", ERR_NOT_ALLOWED,
         "only admins and owners may change the conversation's settings"},
        {"club", "ann", ACT_ROLE, "ann", ERR_NOT_ALLOWED,
         "the last owner cannot step down: make another member an owner first"},
        {"club", "ann", ACT_ADD, "eve hal", ERR_NOT_ALLOWED,
         "hal does not accept conversations from this user"},
        {PAIR, "eve", ACT_ADD, "eve", ERR_UNKNOWN_CONVERSATION, ""},
        {PAIR, "", ACT_REMOVE, "ben", ERR_INVALID,
         "the members of a direct conversation cannot be changed"},
        {PAIR, "ann", ACT_SET, "", ERR_NOT_ALLOWED,
         "the other user does not accept messages from this user"},
    };
    const struct message_conversation_set strict = {.may_add = ADMINS_MAY};
    world_begin();
    done(N1, creating(PAIR, "ann", "ann ben"));
    done(N1, creating("club", "ann", "ann ben cid dan gus"));
    done(N1, ruling(CONTACT_BLOCKED, "ben", "ann"));
    done(N1, ruling(CONTACT_BLOCKED, "hal", "ann"));
    done(N1, giving(MEMBER_ADMIN, "club", "ben gus"));
    done(N1, setting("club", "ben", strict));
    done(N1, acting(ACT_REMOVE, "club", "dan", "dan"));
    done(N1, acting(ACT_REMOVE, "club", "gus", "gus"));
    counts_reset();
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct message act = acting(cases[i].kind, cases[i].name, cases[i].by, cases[i].members);
        act.members_change.role = cases[i].kind == ACT_ROLE ? MEMBER_ADMIN : 0;
        const struct message *answer =
            ask(N2, cases[i].kind == ACT_SET ? setting(cases[i].name, cases[i].by, strict) : act);
        assert_int_equal(error_of(answer), cases[i].error);
        assert_text(answer->status.text, cases[i].text);
    }
    assert_int_equal(world.sent[MESSAGE_WRITE], 0);
    /* Asked for once more; and who has left stands in nobody's way. */
    assert_done(N2, acting(ACT_REMOVE, "club", "gus", "dan gus"));
    assert_done(N2, acting(ACT_REMOVE, "club", "ben", "cid gus"));
    done(N1, giving(MEMBER_OWNER, "club", "ben"));
    assert_done(N2, giving(MEMBER_PLAIN, "club", "ann"));
    assert_int_equal(role_of("ann", "club"), MEMBER_PLAIN);
}

static void what_is_so_already_gets_a_new_version_only_while_others_may_have_missed_it(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N1, acting(ACT_ADD, "club", "", "dan"));
    const struct {
        const char *members;
        int64_t later_ms;
        bool is_confirmed;
    } cases[] = {{"ann ben cid dan", 0, false}, {"cid", 599000, true}, {"cid", 1000, false}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const uint64_t version = conversation_get("club", true)->membership_version;
        stage_clocks_jump(world.stage, cases[i].later_ms);
        counts_reset();
        done(N1, acting(ACT_ADD, "club", "", cases[i].members));
        assert_int_equal(conversation_get("club", true)->membership_version > version,
                         cases[i].is_confirmed);
        assert_int_equal(world.sent[MESSAGE_FANOUT] + world.note_count, 0);
    }
}

static void a_conversations_kind_follows_from_its_members_unless_it_is_said(void **state)
{
    (void)state;
    static const struct {
        uint32_t said, first, then, kind;
        bool is_channel;
    } cases[] = {
        {0, 2, 2, KIND_DIRECT, false},         {0, 2, 3, KIND_GROUP, false},
        {0, 3, 4, KIND_GROUP, false},          {0, 4, 4, KIND_GROUP, false},
        {0, 4, 5, KIND_GROUP, true},           {0, 5, 5, KIND_BROADCAST, true},
        {KIND_GROUP, 2, 2, KIND_GROUP, false}, {KIND_BROADCAST, 1, 2, KIND_BROADCAST, true},
        {KIND_DIRECT, 3, 3, KIND_GROUP, false}};
    settings.fanout_members_max = 4;
    world_begin();
    for (unsigned i = 0; i < COUNT_OF(cases); i++) {
        struct message create = creating(name_of(i), "", crowd(cases[i].first));
        create.conversation_create.kind = cases[i].said;
        done(N1, create);
        done(N2, acting(ACT_ADD, name_of(i), "", crowd(cases[i].then)));
        assert_int_equal(conversation_get(name_of(i), true)->kind, cases[i].kind);
        assert_int_equal(conversation_get(name_of(i), true)->is_channel, cases[i].is_channel);
        done(N1, sending(name_of(i), "u1", "hello"));
        assert_int_equal(unread_of("u0", name_of(i)), 1);
    }
    done(N1, creating("twice", "", "u0 u1 u0 u1 u0"));
    assert_int_equal(conversation_get("twice", true)->kind, KIND_DIRECT);
}

/* Else one member could write what makes the import of everybody's export fail. */
static void no_time_is_stored_that_has_no_date(void **state)
{
    (void)state;
    world_begin();
    for (uint64_t at_ms = TIME_MAX_MS; at_ms <= TIME_MAX_MS + 1; at_ms++) {
        const enum columba_error expected = at_ms == TIME_MAX_MS ? COLUMBA_OK : ERR_MALFORMED;
        struct message create = creating("club", "", "ann ben");
        create.conversation_create.created_at_ms = at_ms;
        assert_answered(expected == COLUMBA_OK ? COLUMBA_OK : ERR_INVALID, N1, create);
        const struct message late =
            sending_content("club", "ann", (struct content){.created_at_ms = at_ms});
        assert_answered(expected, N1, late);
        const struct message_history_row row = {.message = late.send.message,
                                                .content = late.send.content};
        const struct message import = {
            .type = MESSAGE_HISTORY_IMPORT,
            .history_import = {.conversation = conversation("club"), .rows = &row, .row_count = 1}};
        assert_answered(expected, N1, import);
        const struct message sent = done(N1, sending("club", "ann", "hello"));
        struct message edit = changing(CHANGE_EDIT, &sent, "ann");
        edit.change.content = late.send.content;
        assert_answered(expected, N1, edit);
    }
}

static void an_import_adds_newcomers_and_puts_nobody_back(void **state)
{
    (void)state;
    struct message import = creating("club", "", crowd(3));
    import.conversation_create.created_at_ms = 1;
    world_begin();
    done(N1, creating("club", "", crowd(2)));
    done(N1, acting(ACT_REMOVE, "club", "", "u1"));
    done(N2, import);
    done(N1, sending("club", "u2", "hello"));
    assert_int_equal(error_of(ask(N1, sending("club", "u1", "hello"))), ERR_NOT_A_MEMBER);
    import.conversation_create.by = slice_of_text("u0"); /* in person it is no import */
    done(N2, import);
    done(N1, sending("club", "u1", "hello"));
}

static void where_only_admins_send_the_others_still_read_and_react(void **state)
{
    (void)state;
    settings.fanout_members_max = 3;
    world_begin();
    for (unsigned count = 3; count <= 4; count++) { /* a group, and a channel */
        const char *club = name_of(count);
        done(N1, creating(club, "u0", crowd(count)));
        done(N1, giving(MEMBER_ADMIN, club, "u1"));
        done(N1, setting(club, "u0", (struct message_conversation_set){.may_add = ADMINS_MAY}));
        done(N3, sending(club, "u2", "hello"));
        const struct message hello = done(N1, sending(club, "u2", "hello"));
        done(N2, setting(club, "u0", (struct message_conversation_set){.may_send = ADMINS_MAY}));
        for (unsigned turn = 0; turn < 4; turn++) { /* by members that are old, unread, at hand */
            const uint16_t node = turn % 2 == 0 ? N1 : N3;
            assert_answered(ERR_NOT_ALLOWED, node, sending(club, "u2", "no"));
            assert_answered(ERR_NOT_A_MEMBER, node, sending(club, "eve", "no"));
            assert_done(node, sending(club, name_of(turn / 2), "yes"));
            assert_done(node, changing(CHANGE_REACTION, &hello, "u2"));
            assert_done(node, marking("u2", &hello));
        }
    }
}

static void who_is_blocked_still_reads_and_the_other_one_still_sends(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating(PAIR, "ann", "ann ben"));
    for (unsigned i = 0; i < 2; i++) {
        const char *blocked = i == 0 ? "ann" : "ben", *other = i == 0 ? "ben" : "ann";
        struct message rule = done(N1, ruling(CONTACT_BLOCKED, other, blocked));
        const struct message word = done(N2, sending(PAIR, other, "the last word"));
        assert_text(ask(N2, sending(PAIR, blocked, "but"))->status.text,
                    "the other user does not accept messages from this user");
        assert_answered(ERR_NOT_ALLOWED, N3, changing(CHANGE_REACTION, &word, blocked));
        assert_done(N2, marking(blocked, &word));
        assert_done(N2, changing(CHANGE_HIDING, &word, blocked));
        done(N2, changing(CHANGE_HIDING, &word, other));
        assert_int_equal(
            history_for(blocked, PAIR)->row_count + history_for(other, PAIR)->row_count, 0);
        rule.contact_set.rule = CONTACT_UNSET;
        done(N1, rule);
    }
}

static void the_latest_senders_of_a_channel_are_not_looked_up_again(void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    world_begin();
    done(N1, creating("news", "", crowd(SENDERS_SEEN_MAX + 2)));
    for (unsigned i = 0; i < SENDERS_SEEN_MAX + 2; i++) {
        done(N1, sending("news", name_of(i), "hello"));
    }
    for (unsigned i = SENDERS_SEEN_MAX + 1; i > 0; i--) {
        const uint64_t before = counted(N1).reads;
        done(N1, sending("news", name_of(i), "again"));
        assert_int_equal(counted(N1).reads - before, i == 1 ? 2 : 1); /* one is of its stamp */
    }
    assert_answered(ERR_NOT_A_MEMBER, N1, sending("news", "eve", "me too"));
}

static void a_keyspace_that_is_read_at_one_needs_no_other_replica_to_judge(void **state)
{
    (void)state;
    settings.fanout_members_max = 3;
    world_begin();
    stage_keyspace(world.stage, 1);
    done(N1, creating("club", "ann", "ann ben"));
    for (unsigned i = 0; i < 2; i++) { /* a group, and a channel */
        done(N1, acting(ACT_ADD, "club", "ann", i == 0 ? "cid" : "dan eve"));
        const struct message hello =
            done(N2, at_level(CONSISTENCY_ONE, sending("club", "ann", "hi")));
        const struct message unsent = sending("club", "ann", "never");
        done(N3, marking("ben", &hello));
        assert_text(ask(N3, marking("ben", &unsent))->status.text,
                    "the position is ahead of the newest message");
        assert_answered(ERR_NOT_A_MEMBER, N3, sending("club", "gus", "no"));
        assert_int_equal(history_for("ben", "club")->row_count, i + 1);
    }
    done(N1, acting(ACT_REMOVE, "club", "ann", "ann"));
    assert_int_equal(world.sent[MESSAGE_READ], 0);
}

static bool loses_the_act(uint16_t node, struct effect *effect)
{
    const bool is_act = request_in(effect, MESSAGE_WRITE) != NULL;
    return !is_act &&
           (node != N1 || world.sent[MESSAGE_WRITE] == 0 || effect->type == EFFECT_REPLY);
}

static void a_name_stays_with_the_user_who_has_begun_to_make_its_conversation(void **state)
{
    (void)state;
    const struct id ann = user("ann"), ben = user("ben");
    world_begin();
    world.meddle = loses_the_act;
    stage_user(world.stage, &ann);
    assert_answered(ERR_TIMEOUT, N1, creating("club", "ann", "ann"));
    world.meddle = NULL;
    stage_node_restarts(world.stage, N1);
    stage_user(world.stage, &ben);
    const struct message_status *refusal = &ask(N2, creating("club", "ben", "ben"))->status;
    assert_int_equal(refusal->error, ERR_STALE_MEMBERS);
    assert_text(refusal->text, "another call has begun to create a conversation with this name: "
                               "repeat that call, or choose another name");
    assert_false(refusal->outcome_unknown);
    assert_done(N2, creating("another", "ben", "ben"));
    stage_user(world.stage, &ann);
    assert_done(N3, creating("club", "ann", "ann"));
}

static void the_audit_log_says_which_act_it_was_and_that_it_has_failed(void **state)
{
    (void)state;
    const struct id club = conversation("club");
    world_begin();
    const uint64_t asked = post(N1, creating("club", "ann", "ann ben cid"));
    await(asked);
    const uint64_t version = conversation_get("club", true)->membership_version;
    stage_node_full(world.stage, N2, true);
    stage_node_full(world.stage, N3, true);
    const struct message removal = at_level(CONSISTENCY_ONE, acting(ACT_REMOVE, "club", "", "ben"));
    done(N1, removal);
    world_mend();
    stage_disk_stalls(world.stage, N2, true);
    assert_answered(ERR_TIMEOUT, N1,
                    at_level(CONSISTENCY_ALL, acting(ACT_REMOVE, "club", "", "ann")));
    const struct act_note *notes = world.notes;
    assert_int_equal(world.note_count, 4);
    assert_int_equal(notes[0].request_id, asked);
    assert_int_equal(notes[0].version, version);
    assert_int_equal(notes[3].version, notes[2].version);
    assert_true(notes[3].status.outcome_unknown);
    for (unsigned i = 0; i < 4; i++) {
        assert_true(id_equal(&notes[i].conversation, &club));
        assert_int_equal(notes[i].is_new, i == 0);
        assert_int_equal(notes[i].record.user_count, i == 0 ? 3 : 1);
        assert_int_equal(notes[i].record.role == MEMBER_OWNER, i >= 2);
        assert_int_equal(notes[i].status.error, i == 3 ? ERR_TIMEOUT : COLUMBA_OK);
    }
}

static void a_node_without_audit_log_and_contacts_looks_after_neither(void **state)
{
    (void)state;
    settings.notes_acts = false;
    settings.ignores_contacts = true;
    world_begin();
    done(N1, ruling(CONTACT_BLOCKED, "ben", "ann"));
    assert_done(N1, creating("club", "ann", "ann ben"));
    assert_int_equal(world.note_count, 0);
}

static void the_owner_leaves(void)
{
    const struct id ben = user("ben"), cid = user("cid");
    const bool is_ben = id_compare(&ben, &cid) < 0;
    world_begin();
    done(N1, creating("club", "ann", "ann ben cid"));
    done_despite_trouble(N1, acting(ACT_REMOVE, "club", "ann", "ann"));
    assert_true(world.note_count > 1);
    assert_int_equal(role_of("ann", "club"), 0);
    assert_int_equal(role_of("ben", "club"), is_ben ? MEMBER_OWNER : MEMBER_PLAIN);
    assert_int_equal(role_of("cid", "club"), is_ben ? MEMBER_PLAIN : MEMBER_OWNER);
}

static void of_equals_the_first_by_id_inherits_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(the_owner_leaves);
}

static void the_longest_names_fit_an_act_of_who_has_often_come_and_gone(void **state)
{
    (void)state;
    const struct message_conversation_set set = {.title = filler(NAME_MAX_BYTES),
                                                 .history = HISTORY_FROM_JOINING};
    const char *longest = (const char *)set.title.data;
    static char members[4 * (NAME_MAX_BYTES + 1) + 1];
    for (unsigned i = 0; i < 4; i++) {
        snprintf(members + i * (NAME_MAX_BYTES + 1), NAME_MAX_BYTES + 2, "%u%.*s ", i,
                 (int)NAME_MAX_BYTES - 1, longest);
    }
    world_begin();
    done(N1, creating(longest, longest, longest));
    done(N1, setting(longest, longest, set));
    for (unsigned i = 0; i <= READING_WINDOWS_MAX; i++) {
        done(N1, acting(ACT_ADD, longest, longest, members));
        done(N1, sending(longest, longest, "to all"));
        done(N1, acting(ACT_REMOVE, longest, longest, members));
        done(N1, sending(longest, longest, "to nobody"));
    }
    members[NAME_MAX_BYTES] = '\0';
    assert_int_equal(history_for(members, longest)->row_count, READING_WINDOWS_MAX);
    assert_bytes_equal(conversation_get(longest, true)->title, set.title);
}

static void who_has_left_reads(void)
{
    struct message sends[4];
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    for (unsigned i = 0; i < COUNT_OF(sends); i++) {
        sends[i] = done(N1, sending("club", "ann", "hello"));
    }
    done(N1, changing(CHANGE_EDIT, &sends[0], "ann"));
    done(N1, acting(ACT_REMOVE, "club", "ben", "ben"));
    stage_wait(world.stage, SECOND);
    struct message column = changing(CHANGE_COLUMN, &sends[2], "ann");
    column.change.key = filler(1);
    column.change.content = slice_of("\0v", 2);
    done(N1, column);
    const struct message late = done(N1, sending("club", "ann", "too late"));
    done(N1, changing(CHANGE_EDIT, &sends[0], "ann"));
    done(N1, changing(CHANGE_EDIT, &sends[1], "ann"));
    done(N1, changing(CHANGE_DELETION, &sends[3], "ann"));
    done(N1, changing(CHANGE_DELETION, &late, "ann"));
    const struct message_history *page = history_for("ben", "club");
    assert_int_equal(page->row_count, 4);
    assert_int_equal(page->rows[3].edit_number, 1);
    for (unsigned i = 0; i < 3; i++) {
        assert_true(id_equal(&page->rows[i].message, &sends[3 - i].send.message));
        assert_int_equal(page->rows[i].is_deleted, i == 0);
        assert_int_equal(page->rows[i].edited.size + page->rows[i].marks.size, 0);
    }
    assert_true(told(N2, history_of("club"))->history.rows[2].marks.size > 0);
}

static void who_has_left_is_shown_nothing_of_later_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(who_has_left_reads);
}

static void all_of_a_group_get_a_message_though_the_first_page_of_members_is_full(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "", crowd(130)));
    counts_reset();
    const uint64_t before = counted(N3).log_events;
    done(N2, sending("club", "u0", "hello"));
    assert_int_equal(counted(N3).log_events - before, 130);
    assert_int_equal(world.reads_of[TABLE_CONVERSATION] + world.reads_of[TABLE_MEMBER], 2);
}

static void the_others_of_a_small_group_are_told_who_has_read_how_far(void **state)
{
    (void)state;
    world_begin();
    for (unsigned count = RECEIPT_MEMBERS_MAX; count <= RECEIPT_MEMBERS_MAX + 1; count++) {
        struct device devices[] = {{.user = "u0", .node = N2, .session = count},
                                   {.user = "u1", .node = N3, .session = count}};
        done(N1, creating(name_of(count), "", crowd(count)));
        const struct message hello = done(N1, sending(name_of(count), "u0", "hello"));
        device_listen(&devices[0]);
        device_listen(&devices[1]);
        stage_wait(world.stage, SECOND);
        done(N1, marking("u1", &hello));
        device_listen(&devices[0]);
        device_listen(&devices[1]);
        assert_null(device_heard(&devices[1], HAPPENED_READ, NULL));
        const struct heard *heard = device_heard(&devices[0], HAPPENED_READ, &hello.send.message);
        assert_int_equal(heard != NULL, count == RECEIPT_MEMBERS_MAX);
        if (heard != NULL) {
            assert_true(id_equal(&heard->event.conversation, &hello.send.conversation));
            assert_text(heard->event.record, "u1");
        }
    }
}

int test_coordinator_acts(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(an_act_that_is_refused_says_why_and_writes_nothing),
        WORLD_TEST(what_is_so_already_gets_a_new_version_only_while_others_may_have_missed_it),
        WORLD_TEST(a_conversations_kind_follows_from_its_members_unless_it_is_said),
        WORLD_TEST(no_time_is_stored_that_has_no_date),
        WORLD_TEST(an_import_adds_newcomers_and_puts_nobody_back),
        WORLD_TEST(where_only_admins_send_the_others_still_read_and_react),
        WORLD_TEST(who_is_blocked_still_reads_and_the_other_one_still_sends),
        WORLD_TEST(the_latest_senders_of_a_channel_are_not_looked_up_again),
        WORLD_TEST(a_keyspace_that_is_read_at_one_needs_no_other_replica_to_judge),
        WORLD_TEST(a_name_stays_with_the_user_who_has_begun_to_make_its_conversation),
        WORLD_TEST(the_audit_log_says_which_act_it_was_and_that_it_has_failed),
        WORLD_TEST(a_node_without_audit_log_and_contacts_looks_after_neither),
        WORLD_TEST(of_equals_the_first_by_id_inherits_whatever_goes_wrong),
        WORLD_TEST(the_longest_names_fit_an_act_of_who_has_often_come_and_gone),
        WORLD_TEST(who_has_left_is_shown_nothing_of_later_whatever_goes_wrong),
        WORLD_TEST(all_of_a_group_get_a_message_though_the_first_page_of_members_is_full),
        WORLD_TEST(the_others_of_a_small_group_are_told_who_has_read_how_far),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
