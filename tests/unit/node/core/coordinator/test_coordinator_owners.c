/* Acts that meet others, are held up or taken over; and what each of them leaves as it was. */
#include "coordinator_world.h"

#include "node/core/coordinator/members/heir.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/state.h"
#include "proto/happening.h"

#define SETTING(name, ...) setting(name, "", (struct message_conversation_set){__VA_ARGS__})

static void each_setting_leaves_the_others_as_they_are(void **state)
{
    (void)state;
    struct message untitled = SETTING("club", .history = 0);
    untitled.conversation_set.sets_title = true;
    const struct {
        struct message request;
        const char *told; /* title, history, who may send, who may add, retention */
    } cases[] = {{SETTING("club", .title = TEXT("Club")), "Club 1 1 1 0"},
                 {SETTING("club", .retention_s = CONTENT_LIFETIME_MAX_S), "Club 1 1 1 316224000"},
                 {SETTING("club", .retention_s = 70000), "Club 1 1 1 70000"},
                 {SETTING("club", .may_add = ADMINS_MAY), "Club 1 1 2 70000"},
                 {SETTING("club", .history = HISTORY_FROM_JOINING), "Club 2 1 2 70000"},
                 {SETTING("club", .may_send = ADMINS_MAY), "Club 2 2 2 70000"},
                 {creating("club", "", "ann dan"), "Club 2 2 2 70000"},
                 {untitled, " 2 2 2 70000"},
                 {SETTING("club", .may_add = ALL_MEMBERS_MAY), " 2 2 1 70000"},
                 {SETTING("club", .retention_s = RETENTION_FOREVER), " 2 2 1 0"},
                 {SETTING("club", .may_send = ALL_MEMBERS_MAY), " 2 1 1 0"},
                 {SETTING("club", .history = HISTORY_FROM_START), " 1 1 1 0"}};
    world_begin();
    done(N1, creating("club", "ann", "ben cid"));
    const struct message_conversation *before = conversation_get("club", false);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        done((uint16_t)(i % STAGE_NODES), cases[i].request);
        const struct message_conversation *is = conversation_get("club", i % 2 == 0);
        assert_text(text_kept("%.*s %u %u %u %u", (int)is->title.size,
                              is->title.size == 0 ? "" : (const char *)is->title.data, is->history,
                              is->may_send, is->may_add, is->retention_s),
                    cases[i].told);
        assert_text(is->name, "club");
        assert_int_equal(is->kind, KIND_GROUP);
        assert_int_equal(is->created_at_ms, before->created_at_ms);
        assert_true(is->membership_version > before->membership_version);
        assert_int_equal(is->membership_version % NODES_MAX, i % STAGE_NODES); /* no other node's */
        before = is;
    }
}

static void the_shorter_retention_counts_of_a_conversation_its_keyspace_and_a_message(void **state)
{
    (void)state;
    static const struct {
        uint32_t set_s, told_s, own_s, lives_s;
    } cases[] = {{RETENTION_FOREVER, 3600, 0, 3600},
                 {7200, 3600, 5000, 3600},
                 {60, 60, 90, 60},
                 {90, 90, 60, 60}};
    world_begin();
    stage_keyspace(world.stage, 1);
    done(N1, creating("club", "", "ann ben"));
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct content content = {.lifetime_s = cases[i].own_s};
        done(N1, SETTING("club", .retention_s = cases[i].set_s));
        assert_int_equal(conversation_get("club", true)->retention_s, cases[i].told_s);
        const struct message late = sending_content("club", "ann", content);
        for (unsigned turn = 0; turn < 3; turn++) { /* by members that are old, at hand, unread */
            done(turn < 2 ? N2 : N1, sending_content("club", "ann", content));
            assert_int_equal(told(N3, history_of("club"))->history.rows->lifetime_s,
                             cases[i].lives_s);
        }
        stage_clocks_jump(world.stage, (int64_t)((cases[i].lives_s - 1) * SECOND));
        assert_int_equal(told(N3, inbox_of("ben"))->inbox.rows->unread, 3);
        stage_wait(world.stage, SECOND);
        assert_int_equal(told(N3, inbox_of("ben"))->inbox.rows->unread, 0);
        assert_answered(ERR_MESSAGE_EXPIRED, N2, late);
    }
}

static void a_conversations_first_owner_is_who_makes_it_or_is_named_first(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("made", "cid", "ann ben"));
    done(N1, creating("named", "", "ben ann cid"));
    done(N1, creating("empty", "", ""));
    assert_int_equal(world.note_count, 3);
    assert_true(world.notes[2].is_new && id_is_zero(&world.notes[2].owner));
    done(N1, creating("named", "", "dan"));
    done(N1, creating("made", "ann", "dan"));
    assert_int_equal(role_of("cid", "made"), MEMBER_OWNER);
    assert_int_equal(role_of("ben", "named"), MEMBER_OWNER);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(role_of(i < 2 ? "ann" : "dan", i % 2 == 0 ? "made" : "named"),
                         MEMBER_PLAIN);
    }
    assert_int_equal(told(N2, history_of("empty"))->history.row_count, 0);
    assert_answered(ERR_UNKNOWN_CONVERSATION, N2, history_of("none"));
}

static void who_comes_back_is_new_and_who_is_named_beside_him_stays_as_he_was(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", "ben cid"));
    const uint64_t made_ms = stage_unix_ms(world.stage);
    done(N1, giving(MEMBER_ADMIN, "club", "ben cid"));
    done(N1, acting(ACT_REMOVE, "club", "", "ben"));
    done(N1, acting(ACT_ADD, "club", "", "ann ben cid"));
    const uint64_t back_ms = stage_unix_ms(world.stage);
    const struct message_members *page =
        &told(N2, REQUEST(MEMBERS_READ, .members_read.conversation = conversation("club")))
             ->members;
    assert_int_equal(page->row_count, 3);
    for (const struct message_member_row *row = page->rows; row < page->rows + 3; row++) {
        const uint8_t who = row->name.data[0];
        assert_int_equal(row->joined_at_ms, who == 'b' ? back_ms : made_ms);
        assert_int_equal(row->role, who == 'a'   ? MEMBER_OWNER
                                    : who == 'b' ? MEMBER_PLAIN
                                                 : MEMBER_ADMIN);
    }
}

/* What the device has heard since: a letter for its kind, a capital if its user did it. */
static char news_of(struct device *device)
{
    static const char *const letters[] = {[HAPPENED_ACT] = "aA",
                                          [HAPPENED_JOINED] = "jJ",
                                          [HAPPENED_LEFT] = "lL",
                                          [HAPPENED_CHANNEL] = "cC"};
    device->count = 0;
    device_listen(device);
    assert_in_range(device->count, 0, 1);
    const struct message_sync_event *event = &device->heard[0].event;
    return device->count == 0 ? '-' : letters[event->kind][event->is_own];
}

static void an_act_is_told_to_the_same_users_by_its_coordinator_and_by_who_takes_it_over(
    void **state)
{
    (void)state;
    static struct device devices[5];
    for (unsigned is_taken_over = 0; is_taken_over <= 1; is_taken_over++) {
        const struct message_conversation_set titled = {.title = filler(1)};
        const struct {
            struct message request;
            const char *heard;
        } cases[] = {{creating("silent", "", "u0 u1"), "-----"},
                     {creating("club", "u0", "u1"), "Jj---"},
                     {acting(ACT_ADD, "club", "u1", "u0 u2"), "aAj--"},
                     {giving(MEMBER_ADMIN, "club", "u1"), "aaa--"},
                     {giving(MEMBER_ADMIN, "club", "u1"), "-----"},
                     {acting(ACT_REMOVE, "club", "u1", "u2"), "aAl--"},
                     {setting("club", "u1", titled), "aA---"},
                     {acting(ACT_ADD, "club", "u1", "u2 u3"), "cCjj-"},
                     {acting(ACT_ADD, "club", "u1", "u3 u4"), "----j"},
                     {giving(MEMBER_ADMIN, "club", "u1 u3"), "---a-"},
                     {acting(ACT_REMOVE, "club", "u3", "u2 u3"), "--lL-"},
                     {setting("club", "", titled), "aa--a"},
                     {creating("news", "u4", "u1 u2 u3"), "-jjjJ"}};
        settings.fanout_members_max = 3;
        world_begin();
        for (unsigned k = 0; k < COUNT_OF(devices); k++) {
            devices[k] = (struct device){.user = name_of(k), .node = N2};
            device_listen(&devices[k]);
        }
        for (size_t i = 0; i < COUNT_OF(cases); i++) {
            char heard[COUNT_OF(devices) + 1] = "";
            world.meddle = is_taken_over ? loses_fanouts : NULL;
            done(N1, cases[i].request);
            assert_true(is_taken_over || counted(N2).outbox_entries == 0);
            world_mend();
            for (unsigned k = 0; k < COUNT_OF(devices); k++) {
                heard[k] = news_of(&devices[k]);
                /* Who has joined is told by whom. */
                assert_true(heard[k] != 'j' || devices[k].heard[0].event.record.size > 0);
            }
            assert_string_equal(heard, cases[i].heard);
        }
        world_renew();
    }
}

/* On all replicas, as by an act that nobody has told. */
static void role_put(const char *name, uint8_t role, uint64_t version)
{
    const struct id id = user(name);
    const struct cell cell = {
        .column = COLUMN_MEMBER_ROLE, .timestamp = version, .value = slice_of(&role, 1)};
    for (uint16_t node = N1; node <= N3; node++) {
        cell_put(node, PARTITION_CONVERSATION, conversation("club"), TABLE_MEMBER, id, cell);
    }
}

static void an_act_lies_above_what_any_of_its_members_has(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", crowd(3)));
    for (unsigned i = 0; i < 3; i++) {
        role_put(name_of(i), MEMBER_ADMIN,
                 hlc_of_unix_ms(stage_unix_ms(world.stage) + (i + 1) * CALM_MS));
        done(N1, giving(MEMBER_PLAIN, "club", crowd(3)));
        assert_int_equal(role_of(name_of(i), "club"), MEMBER_PLAIN);
    }
}

/* Ann has counted on ben, who steps down while her act waits for the disks. */
static void both_owners_go(struct message act)
{
    world_begin();
    done(N1, creating("club", "ann", "ben cid"));
    done(N1, giving(MEMBER_ADMIN, "club", "cid"));
    done(N1, giving(MEMBER_OWNER, "club", "ben"));
    stage_disk_stalls(world.stage, N3, true);
    post(N1, at_level(CONSISTENCY_ALL, act));
    stage_wait(world.stage, 1);
    role_put("ben", MEMBER_PLAIN, hlc_of_unix_ms(stage_unix_ms(world.stage)));
    counts_reset();
}

static unsigned objections;

static bool objects_to_heirs(uint16_t node, struct effect *effect)
{
    if (request_in(effect, MESSAGE_WRITE) != NULL && world.sent[MESSAGE_WRITE] <= 2 * objections) {
        return peer_says(node, effect, REQUEST(WRITTEN, .written.error = ERR_STALE_MEMBERS));
    }
    return true;
}

static void an_heir_whose_act_is_overtaken_is_sought_anew_some_times_and_then_by_others(
    void **state)
{
    (void)state;
    for (objections = 5; objections <= 6; objections++) {
        both_owners_go(acting(ACT_REMOVE, "club", "ann", "ann"));
        stage_tell(world.stage, N1, &(struct event){.type = EVENT_DISK, .disk.is_full = true});
        world.meddle = objects_to_heirs;
        stage_disk_stalls(world.stage, N3, false);
        stage_tell(world.stage, N1, &(struct event){.type = EVENT_DISK});
        assert_int_equal(role_of("cid", "club"), objections == 5 ? MEMBER_OWNER : MEMBER_ADMIN);
        world_mend();
        assert_int_equal(role_of("cid", "club"), MEMBER_OWNER);
        assert_int_equal(role_of("ben", "club"), MEMBER_PLAIN);
        world_renew();
    }
}

static void an_heir_whom_one_replica_took_is_not_made_twice(void **state)
{
    (void)state;
    both_owners_go(acting(ACT_REMOVE, "club", "ann", "ann"));
    members_change_meanwhile(1);
    stage_disk_stalls(world.stage, N3, false);
    assert_int_equal(world.sent[MESSAGE_FANOUT], 0); /* both acts are in outboxes */
    world_mend();
    assert_int_equal(role_of("cid", "club"), MEMBER_OWNER);
    assert_int_equal(role_of("ben", "club"), MEMBER_PLAIN);
}

static void owners_who_step_down_together_have_an_heir_whatever_their_coordinator_cannot_read(
    void **state)
{
    (void)state;
    static const enum table tables[] = {TABLE_WIDE, TABLE_CONVERSATION, TABLE_MEMBER};
    for (size_t i = 0; i < COUNT_OF(tables); i++) {
        struct device ben = {.user = "ben", .node = N2};
        both_owners_go(giving(MEMBER_PLAIN, "club", "ann"));
        device_listen(&ben);
        reads_refuse(tables[i]);
        stage_disk_stalls(world.stage, N3, false);
        world_mend();
        assert_int_equal(role_of("cid", "club"), MEMBER_OWNER);
        device_listen(&ben);
        assert_int_equal(ben.count, 2); /* her act, and that of the heir */
        world_renew();
    }
}

static void only_an_act_that_may_take_an_owner_away_has_an_heir_sought(void **state)
{
    (void)state;
    for (uint8_t kind = ACT_ADD; kind <= ACT_SET; kind++) {
        for (uint8_t role = MEMBER_PLAIN; role <= MEMBER_OWNER; role++) {
            assert_int_equal(heir_may_be_needed(&(struct act_record){.kind = kind, .role = role}),
                             kind == (role == MEMBER_OWNER ? ACT_REMOVE : ACT_ROLE));
        }
    }
}

static void nobody_inherits_who_has_left_or_leaves_too_nor_while_an_owner_stays(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", crowd(4)));
    done(N1, acting(ACT_ADD, "club", "", "ben"));
    done(N1, giving(MEMBER_OWNER, "club", "u0 u1"));
    done(N1, giving(MEMBER_ADMIN, "club", "u2 u3"));
    world.page_rows = 2;
    counts_reset();
    done(N1, acting(ACT_REMOVE, "club", "", "u0 u2"));
    assert_true(id_is_zero(&world.notes[0].owner));
    assert_int_equal(role_of("u3", "club"), MEMBER_ADMIN);
    done(N1, acting(ACT_REMOVE, "club", "", "ann u1 u3"));
    assert_int_equal(role_of("ben", "club"), MEMBER_OWNER);
    done(N1, acting(ACT_REMOVE, "club", "ben", "ben"));
    assert_int_equal(world.note_count, 3);
    assert_int_equal(counted(N1).outbox_entries, 0);
}

static void a_message_whose_members_have_all_left_is_done_with(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "", "ann"));
    world.meddle = loses_fanouts;
    done(N1, sending("club", "ann", "hello"));
    world.meddle = NULL;
    done(N1, acting(ACT_REMOVE, "club", "", "ann"));
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(counted(N2).outbox_entries, 0);
}

static void a_stranger_is_removed(void)
{
    world_begin();
    done(N1, creating("club", "", "ann"));
    trouble_begin();
    const struct message *answer = ask(N1, acting(ACT_REMOVE, "club", "ann", "eve"));
    trouble_end();
    assert_int_not_equal(error_of(answer), COLUMBA_OK);
    assert_true(error_of(answer) != ERR_NOT_A_MEMBER || answer->status.text.size > 0);
}

static void what_is_refused_stays_so_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_stranger_is_removed);
}

static void an_invitation_goes_by_the_rule_for_who_invites_or_else_by_that_for_strangers(
    void **state)
{
    (void)state;
    world_begin();
    for (unsigned i = 0; i < 16; i++) {
        const enum contact_rule own = i % 4, of_strangers = i / 4,
                                rule = own == CONTACT_UNSET ? of_strangers : own;
        const char *name = name_of(i);
        done(N1, ruling(CONTACT_BLOCKED, name, "eve"));
        done(N1, ruling(own, name, "ann"));
        done(N1, ruling(of_strangers, name, ""));
        assert_answered(rule == CONTACT_BLOCKED ? ERR_NOT_ALLOWED : COLUMBA_OK, N2,
                        creating(name, "ann", name));
        done(N2, creating("of the service", "", name));
        done(N2, creating((const char *)text_kept("own %u", i).data, name, ""));
        const struct message_inbox *inbox = &told(N3, inbox_of(name))->inbox;
        assert_int_equal(row_in(inbox, name) == NULL, rule == CONTACT_BLOCKED);
        for (uint32_t k = 0; k < inbox->row_count; k++) {
            assert_int_equal(inbox->rows[k].is_request,
                             rule == CONTACT_ASKS && &inbox->rows[k] == row_in(inbox, name));
        }
        assert_int_equal(
            told(N3, REQUEST(CONTACTS_READ, .contacts_read.user = user(name)))->contacts.row_count,
            1 + (own != CONTACT_UNSET) + (of_strangers != CONTACT_UNSET));
    }
}

static bool bens_is_a_request(void)
{
    return row_in(&told(N2, inbox_of("ben"))->inbox, "club")->is_request;
}

static void only_the_invitation_by_which_somebody_came_decides_whether_it_is_a_request(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "", "ann cid"));
    done(N1, ruling(CONTACT_ASKS, "ben", ""));
    done(N1, ruling(CONTACT_ALLOWED, "ben", "cid"));
    done(N1, ruling(CONTACT_BLOCKED, "eve", "ann"));
    assert_answered(ERR_NOT_ALLOWED, N1, acting(ACT_ADD, "club", "ann", "ben eve"));
    done(N1, acting(ACT_ADD, "club", "cid", "ben eve"));
    done(N1, acting(ACT_ADD, "club", "ann", "ben eve dan"));
    assert_false(bens_is_a_request());
    for (unsigned i = 0; i < 2; i++) {
        done(N1, acting(ACT_REMOVE, "club", "ann", "ben eve"));
        done(N1, acting(ACT_ADD, "club", "ann", "ben"));
        assert_true(bens_is_a_request());
        done(N1, REQUEST(INBOX_SET, .inbox_set = {user("ben"), conversation("club"),
                                                  .choices = INBOX_CHOICE_ACCEPTED}));
        assert_false(bens_is_a_request());
    }
}

static void each_of_many_who_are_invited_is_asked(void **state)
{
    (void)state;
    settings.operations_max = 32;
    world_begin();
    for (unsigned i = 0; i < 10; i++) {
        done(N1, ruling(CONTACT_ASKS, name_of(i), ""));
    }
    done(N1, creating("club", "u0", crowd(10)));
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(told(N2, inbox_of(name_of(i)))->inbox.rows->is_request, i > 0);
    }
}

static void to_block_somebody_makes_no_conversation_but_holds_for_one_that_is_made(void **state)
{
    (void)state;
    world_begin();
    done(N1, ruling(CONTACT_BLOCKED, "ben", "ann"));
    assert_answered(ERR_UNKNOWN_CONVERSATION, N1, history_of("direct:ann,ben"));
    done(N1, creating("direct:ann,ben", "ben", "ann"));
    assert_answered(ERR_NOT_ALLOWED, N1, sending("direct:ann,ben", "ann", "hello"));
    assert_done(N1, sending("direct:ann,ben", "ben", "hello"));
}

static void members_are_remembered_up_to_a_million(void **state)
{
    (void)state;
    enum { EACH = 1 << 18 };
    struct members_cache cache;
    struct id *users = arena_allocate_zero(&world.arena, EACH * sizeof *users);
    users[EACH - 1] = id_of_number(1);
    assert_int_equal(members_cache_init(&cache, memory_system(), 8), 0);
    for (unsigned i = 1; i <= 5; i++) {
        const struct id id = id_of_number(i);
        assert_non_null(members_cache_put(&cache, &id, 1, false, users, i < 5 ? EACH : 1));
        assert_int_equal(cache.count, i < 5 ? i : 4);
    }
    members_cache_clear(&cache);
}

static void a_full_group_stays_one_whatever_else_is_done_to_its_members(void **state)
{
    (void)state;
    settings.fanout_members_max = 3;
    world_begin();
    done(N1, creating("club", "", crowd(3)));
    done(N1, giving(MEMBER_ADMIN, "club", "u1"));
    done(N1, acting(ACT_REMOVE, "club", "", "u2"));
    assert_false(conversation_get("club", false)->is_channel);
}

static void who_is_brought_back_by_a_member_reads_what_he_could_before(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("club", "ann", crowd(20)));
    done(N1, SETTING("club", .history = HISTORY_FROM_JOINING));
    for (unsigned i = 0; i < READING_WINDOWS_MAX; i++) {
        done(N1, acting(ACT_ADD, "club", "ann", crowd(20)));
        done(N1, sending("club", "ann", "to all"));
        done(N1, acting(ACT_REMOVE, "club", "ann", crowd(20)));
        done(N1, sending("club", "ann", "to nobody"));
    }
    const struct message read =
        REQUEST(HISTORY_READ, .history_read = {conversation("club"), .reader = user("u7")});
    assert_int_equal(told(N2, read)->history.row_count, READING_WINDOWS_MAX);
}

static void either_of_two_makes_their_direct_conversation_without_a_claim_to_its_name(void **state)
{
    (void)state;
    const struct id ben = user("ben");
    world_begin();
    stage_user(world.stage, &ben);
    done(N1, creating("direct:ann,ben", "ben", "ann"));
    assert_int_equal(world.sent[MESSAGE_BALLOT], 0);
}

int test_coordinator_owners(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(each_setting_leaves_the_others_as_they_are),
        WORLD_TEST(the_shorter_retention_counts_of_a_conversation_its_keyspace_and_a_message),
        WORLD_TEST(a_conversations_first_owner_is_who_makes_it_or_is_named_first),
        WORLD_TEST(who_comes_back_is_new_and_who_is_named_beside_him_stays_as_he_was),
        WORLD_TEST(an_act_is_told_to_the_same_users_by_its_coordinator_and_by_who_takes_it_over),
        WORLD_TEST(an_act_lies_above_what_any_of_its_members_has),
        WORLD_TEST(an_heir_whose_act_is_overtaken_is_sought_anew_some_times_and_then_by_others),
        WORLD_TEST(an_heir_whom_one_replica_took_is_not_made_twice),
        WORLD_TEST(
            owners_who_step_down_together_have_an_heir_whatever_their_coordinator_cannot_read),
        WORLD_TEST(only_an_act_that_may_take_an_owner_away_has_an_heir_sought),
        WORLD_TEST(nobody_inherits_who_has_left_or_leaves_too_nor_while_an_owner_stays),
        WORLD_TEST(a_message_whose_members_have_all_left_is_done_with),
        WORLD_TEST(what_is_refused_stays_so_whatever_goes_wrong),
        WORLD_TEST(an_invitation_goes_by_the_rule_for_who_invites_or_else_by_that_for_strangers),
        WORLD_TEST(only_the_invitation_by_which_somebody_came_decides_whether_it_is_a_request),
        WORLD_TEST(each_of_many_who_are_invited_is_asked),
        WORLD_TEST(to_block_somebody_makes_no_conversation_but_holds_for_one_that_is_made),
        WORLD_TEST(members_are_remembered_up_to_a_million),
        WORLD_TEST(a_full_group_stays_one_whatever_else_is_done_to_its_members),
        WORLD_TEST(who_is_brought_back_by_a_member_reads_what_he_could_before),
        WORLD_TEST(either_of_two_makes_their_direct_conversation_without_a_claim_to_its_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
