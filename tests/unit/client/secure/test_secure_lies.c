/* Of test_secure: nodes that show what cannot be, and members who sign what they should not. */
#include "secure_trio.h"

#include "base/bytes.h"
#include "client/mls/group/group.h"

static void a_row_with_a_key_of_another_length_names_no_commit(void **state)
{
    (void)state;
    const uint8_t key[ID_BYTES + CHANGE_KEY_BYTES + 1] = {0};
    for (unsigned i = 0; i < 4; i++) {
        const bool is_alert = i < 2;
        const struct columba_row row = {
            .row = key, .row_bytes = (is_alert ? 0 : ID_BYTES) + CHANGE_KEY_BYTES - 1 + i % 2 * 2};
        struct doing doing;
        for (change_begin(ann, &doing, is_alert ? alerts_write : group_look, "");
             ann->ask.type != ASK_SCAN;) {
            assert_true(world_step(ann));
        }
        world_pretend(
            ann, (struct answer){.rows = &(struct columba_row_page){.rows = &row, .row_count = 1}});
        assert_true(doing.is_done);
        assert_string_equal(doing.said, is_alert ? "" : NOT_IN_TEXT);
    }
}

/* Returns how many claims ann makes when the nodes name carl's phone 40 times for each user. */
static size_t claims_for(size_t users, enum columba_error_code code)
{
    const struct columba_row_column phone = {.name = "device", .value = "phone", .value_bytes = 5};
    const char *names[GROUP_DEVICES_MAX / ROSTER_DEVICES_MAX + 1];
    struct columba_row rows[40];
    struct doing doing = {.task = {.members = names, .member_count = users}};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        names[i] = "carl";
        rows[i % 40] = (struct columba_row){.columns = &phone, .column_count = 1};
    }
    for (doing_begin(ann, &doing, members_add); !doing.is_done && !changes(ann, "mls claims");) {
        if (ann->ask.type == ASK_SCAN) {
            world_pretend(ann, (struct answer){.rows = &(struct columba_row_page){
                                                   .rows = rows, .row_count = 40}});
        } else {
            assert_true(world_step(ann));
        }
    }
    const size_t claims = ann->series.count;
    if (!doing.is_done) {
        world_refuse(ann, ERR_TIMEOUT);
    }
    assert_int_equal(doing.code, code);
    return claims;
}

static void no_more_devices_are_claimed_than_users_and_groups_can_have(void **state)
{
    (void)state;
    say(ann, "first");
    assert_int_equal(claims_for(2, COLUMBA_ERROR_TIMEOUT), 2 * ROSTER_DEVICES_MAX);
    assert_int_equal(claims_for(128, COLUMBA_ERROR_TIMEOUT), GROUP_DEVICES_MAX);
    assert_int_equal(claims_for(129, COLUMBA_ERROR_TOO_LARGE), 0);
}

/* Her tree only says that it has so many; she gets as far as to announce her commit, or not. */
static void a_full_group_takes_a_newcomer_only_for_one_who_leaves(void **state)
{
    (void)state;
    say(ann, "first");
    struct mls_tree *tree = ann->group->mls->current->tree;
    for (unsigned i = 0; i < 4; i++) {
        struct doing doing = say_begin(ann, "second");
        tree->member_count = GROUP_DEVICES_MAX - (i == 0) + 2u * (i == 3);
        member_set("carl", i < 3);
        member_set("bob", i < 2);
        for (doing_begin(ann, &doing, message_send); !doing.is_done;) {
            changes(ann, "mls epoch") ? world_refuse(ann, ERR_TIMEOUT) : (void)world_step(ann);
        }
        assert_int_equal(doing.code, i == 1 ? ERR_TOO_LARGE : ERR_TIMEOUT);
    }
}

static void announcements_that_never_end_are_given_up_on(void **state)
{
    (void)state;
    struct doing doing;
    unsigned waits = 0;
    say(ann, "first");
    for (change_begin(ann, &doing, members_remove, "bob"); !doing.is_done; world_step(ann)) {
        register_set(epoch_register(1), ANNOUNCEMENT, strlen(ANNOUNCEMENT));
        waits += ann->ask.after_ms > 0;
        assert_true(waits <= RACES_MAX + 1);
    }
    assert_true(doing.code == COLUMBA_ERROR_OVERLOADED && waits == RACES_MAX + 1);
}

static void a_commit_that_loses_the_last_race_ends_its_task(void **state)
{
    (void)state;
    struct doing doing;
    say(ann, "first");
    change_begin(ann, &doing, members_remove, "bob");
    go_to_the_register(ann);
    ann->races = RACES_MAX;
    world_pretend(ann, (struct answer){.value = &(struct columba_cas_value){0}});
    assert_true(doing.code == COLUMBA_ERROR_OVERLOADED && ann->ask.type == ASK_NOTHING);
    assert_int_equal(sents[say(ann, "alone")].reader_count, 1);
}

/* Bob came by a welcome, and cannot give the first commit back. */
static void a_lost_group_is_made_anew_by_one_who_sends_and_only_once(void **state)
{
    (void)state;
    struct doing doing = say_begin(bob, "anew");
    hear(bob, say(ann, "first"));
    epoch_register(0)->key[0] = '\0';
    struct doing nameless = {.task = {.begin = members_update, .done = doing_done}};
    device_do(bob, &nameless.task);
    doing_end(bob, &nameless);
    assert_true(nameless.code == COLUMBA_ERROR_OK && epoch_register(0)->value == NULL);
    doing_begin(bob, &doing, message_send);
    go_to_the_register(bob);
    say(ann, "given back");
    doing_end(bob, &doing);
    assert_true(doing.code == COLUMBA_ERROR_STALE_MEMBERS &&
                strstr(doing.said, "re-created") != NULL);
    assert_string_equal(hear(ann, say(bob, "again")), "again");
}

/* Every member has the keys of every leaf, but not those that sign. */
static void a_text_from_anothers_leaf_is_a_forgery(void **state)
{
    (void)state;
    member_set("carl", true);
    say(ann, "first");
    say(ann, "second");
    ann->group->mls->current->own_leaf = 2;
    assert_non_null(
        strstr(hear(bob, say(ann, "as if by carl")), mls_error_text(MLS_ERR_BAD_SIGNATURE)));
    assert_string_equal(refusals_of(bob), "00000100");
}

static void a_device_that_is_out_sees_no_split(void **state)
{
    (void)state;
    hear(bob, say(ann, "first"));
    const struct sent *altered = &sents[say(ann, "second")];
    altered->body[altered->size - 1] ^= 1;
    assert_string_equal(change(ann, members_remove, "bob"), "");
    hear(bob, say(ann, "without bob"));
    assert_non_null(strstr(hear(bob, 1), "altered"));
    assert_string_equal(refusals_of(bob), "00000000");
}

/* Ann's group info has a wrong key for those who come from outside, as bob has to. */
static void who_was_misled_by_a_group_info_is_followed_by_the_others(void **state)
{
    (void)state;
    struct mls_buffer info;
    say(ann, "first");
    newest_row("mls welcomes")->key[0] = '\0';
    ann->group->mls->current->secrets->external[0] ^= 1;
    assert_int_equal(mls_group_info(ann->group->mls, true, &info), MLS_OK);
    ann->group->mls->current->secrets->external[0] ^= 1;
    memcpy(newest_row("mls changes")->columns[1].value, info.data, info.size);
    mls_buffer_clear(&info);
    say(bob, "misled");
    assert_string_equal(hear(bob, say(ann, "behind him")), "behind him");
    assert_int_equal(mls_group_epoch(ann->group->mls), 3);
    assert_string_equal(refusals_of(ann), "00100000");
}

/* Dave's device has not asked to be his first yet. */
static void there_are_no_digits_before_ones_own_user_has_a_device(void **state)
{
    (void)state;
    struct device *dave = device_of("dave", "phone");
    char number[ROSTER_NUMBER_BYTES];
    struct known none, anns;
    assert_true(known_read(dave, slice_of_text("dave"), &none) &&
                known_read(ann, slice_of_text("ann"), &anns));
    roster_number(&none.roster, &anns.roster, number);
    assert_int_equal(person_do(dave, people_verify, "ann", number).code, COLUMBA_ERROR_WRONG_KEY);
    device_close(dave);
}

static void a_group_that_is_damaged_in_the_file_is_not_made_anew(void **state)
{
    (void)state;
    say(ann, "first");
    restart(&ann, "ann");
    database_begin(&ann->database, DATABASE_WRITE);
    database_do_once(&ann->database, "UPDATE records SET value = x'00'");
    assert_int_equal(database_end(&ann->database), COLUMBA_OK);
    for (unsigned turn = 0; turn < 2; turn++) {
        const struct doing doing = say_try(ann);
        assert_true(doing.code == COLUMBA_ERROR_INVALID &&
                    strstr(doing.said, "reading the group") != NULL);
        assert_non_null(strstr(doing.said, mls_error_text(MLS_ERR_STATE_MALFORMED)));
    }
}

static void group_changes(unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        assert_string_equal(change(ann, i % 2 ? members_remove : members_add, "carl"), "");
    }
}

/* The first one again, as if it was of that epoch: any member can send such. */
static size_t made_up(uint64_t epoch)
{
    const struct columba_id id = next_id("ann");
    text_store(TEXT_MESSAGE, &id, "ann", slice_of(sents[0].body, sents[0].size));
    bytes_put_u64_be(sents[sent_count - 1].body + 5 + 2 * ID_BYTES, epoch);
    return sent_count - 1;
}

/* Neither in one leap, nor step by step. */
static void a_made_up_epoch_costs_no_key_of_what_is_unread(void **state)
{
    (void)state;
    static const uint64_t epochs[][2] = {{UINT64_MAX, 1}, {10, 1}, {5, 5}, {9, 9}, {10, 9}};
    hear(bob, say(ann, "first"));
    const size_t unread = say(ann, "unread");
    group_changes(10);
    all_read(bob);
    for (size_t i = 0; i < sizeof(epochs) / sizeof(epochs[0]); i++) {
        assert_int_equal(hear(bob, made_up(epochs[i][0]))[0], '[');
        assert_int_equal(mls_group_epoch(bob->group->mls), epochs[i][1]);
    }
    assert_string_equal(refusals_of(bob), "00005000");
    assert_string_equal(person_do(bob, group_look, "", NULL).said, READ_FIRST_TEXT);
    assert_string_equal(hear(bob, unread), "unread");
    assert_string_equal(hear(bob, say(ann, "true")), "true");
    assert_string_equal(hear(ann, say(bob, "read")), "read");
}

/* Of the commits before it the first is his own, or removes him. */
static void a_message_far_ahead_is_read_whatever_lies_between(void **state)
{
    (void)state;
    struct doing doing;
    hear(bob, say(ann, "first"));
    change_begin(bob, &doing, members_add, "carl");
    go_to_the_register(bob);
    world_step_but(bob, ERR_TIMEOUT);
    group_changes(10);
    hear(bob, made_up(12));
    assert_int_equal(mls_group_epoch(bob->group->mls), 1);
    assert_string_equal(hear(bob, say(ann, "far")), "far");
    assert_string_equal(change(ann, members_remove, "bob"), "");
    group_changes(8);
    assert_string_equal(change(ann, members_add, "bob"), "");
    assert_string_equal(hear(bob, say(ann, "further")), "further");
}

static void an_empty_page_of_members_that_leads_on_ends_the_list(void **state)
{
    (void)state;
    has_more_members = true;
    world_asked[ASK_MEMBERS] = 0;
    assert_int_equal(say_try(ann).code, COLUMBA_ERROR_TOO_LARGE);
    assert_int_equal(world_asked[ASK_MEMBERS], 2);
}

static void a_commit_is_known_by_all_of_its_hash_and_none_by_no_value(void **state)
{
    (void)state;
    uint8_t key[CHANGE_KEY_BYTES], due[CHANGE_KEY_BYTES] = {1, 2, 3, 4, 5, 6, 7, 8};
    const struct columba_cas_value value = {.value = ANNOUNCEMENT "!", .value_bytes = 11};
    crypto_generichash(due + 8, 32, value.value, 11, NULL, 0);
    change_key(0x0102030405060708, slice_of(value.value, 11), key);
    assert_memory_equal(key, due, sizeof(due));
    assert_true(change_is(slice_of(key, sizeof(key)), &value) && !change_is_vacant(&value));
    key[sizeof(key) - 1] ^= 1;
    assert_false(change_is(slice_of(key, sizeof(key)), &value));
    change_key(1, slice_of("", 0), key);
    assert_false(change_is(slice_of(key, sizeof(key)), &(struct columba_cas_value){0}));
}

static void a_column_is_found_by_its_whole_name(void **state)
{
    (void)state;
    const struct columba_row_column columns[] = {{.name = "1", .value = "abc", .value_bytes = 1},
                                                 {.name = "100", .value = "abc", .value_bytes = 3},
                                                 {.name = "10", .value = "abc", .value_bytes = 2}};
    assert_int_equal(
        column_of(&(struct columba_row){.columns = columns, .column_count = 3}, "10").size, 2);
}

static void each_rubbish_in_an_epochs_register_counts_in_each_conversation(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        world_conversation = i < 2 ? "garden" : "pond";
        say(ann, "first");
        register_set(register_of(group_register(ann, 1), true), i % 2 ? "?" : "!", 1);
        assert_string_equal(change(ann, group_look, ""), "");
        assert_int_equal(refusals_of(ann)[REFUSED_COMMIT], '1' + i);
    }
}

static void each_false_roster_and_package_counts_for_each_user(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        register_set(register_of(roster_name(i < 2 ? "dave" : "erin"), true), i % 2 ? "?" : "!", 1);
        change(ann, people_tell, i < 2 ? "dave" : "erin");
    }
    for (size_t i = 0; i < entry_count; i++) {
        if (strncmp(entries[i].key, "mls packages", 12) == 0) {
            entries[i].columns[0].size = 1;
        }
    }
    member_set("carl", true);
    say(ann, "first");
    assert_string_equal(refusals_of(ann), "42000000");
}

static void a_count_that_is_too_long_is_rubbish_and_an_equal_one_no_reason_for_new_keys(
    void **state)
{
    (void)state;
    for (unsigned is_longer = 0; is_longer < 2; is_longer++) {
        newest_row("mls counts")->columns[0].size += is_longer;
        publish(carl);
        assert_int_equal(rollback_is_stale(carl), is_longer);
    }
}

static bool is_told_of_a_flaw;

static void flaw_note(struct task *task, const struct columba_error_info *error)
{
    is_told_of_a_flaw = task->person->problem != NULL;
    doing_done(task, error);
}

/* Her first device has no certificate, and her second keeps her from beginning anew unasked. */
static void a_user_is_told_that_others_refuse_her_own_roster_and_keeps_her_devices(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    const struct identity hers = trust_somebody(&cluster, CERTIFICATE_USER, "ann", 0);
    struct doing doing;
    device_close(linked(ann, "laptop"));
    change(ann, people_tell, "bob");
    device_speak_as(ann, &hers);
    publish(ann);
    assert_int_equal(register_of(roster_name("ann"), false)->revision, 2);
    for (unsigned i = 0; i < 3; i++) {
        change_begin(ann, &doing, people_tell, (const char *[]){"ann", "bob", "anna"}[i]);
        doing.task.done = flaw_note;
        doing_end(ann, &doing);
        assert_int_equal(is_told_of_a_flaw, i == 0);
    }
    register_set(register_of(roster_name("bob"), false), "?", 1);
    change_begin(bob, &doing, people_tell, "bob");
    doing.task.done = flaw_note;
    doing_end(bob, &doing);
    assert_true(is_told_of_a_flaw);
}

static void a_new_file_under_a_linked_name_is_not_linked(void **state)
{
    (void)state;
    assert_int_equal(unlink(carl->path), 0);
    restart(&carl, "carl");
    assert_string_equal(say_try(carl).said, NOT_LISTED_TEXT);
    assert_string_equal(say_try(carl).said, NOT_LISTED_TEXT);
}

static void the_digits_of_a_group_are_those_of_its_epochs_authenticator(void **state)
{
    (void)state;
    char digits[2][ROSTER_DIGITS_BYTES];
    say(ann, "first");
    group_digits(ann, digits[0]);
    roster_digits_make(mls_group_authenticator(ann->group->mls).data, digits[1]);
    assert_string_equal(digits[0], digits[1]);
}

/* By commits of her own, after which all else is at rest. */
static void who_has_changed_a_group_eight_times_reads_before_sending(void **state)
{
    (void)state;
    struct doing doing = say_begin(ann, "too early");
    say(ann, "first");
    for (unsigned i = 0; i < MLS_PAST_EPOCHS_MAX; i++) {
        assert_string_equal(person_do(ann, i % 2 ? members_remove : members_add, "carl", NULL).said,
                            "");
    }
    doing_begin(ann, &doing, message_send);
    doing_end(ann, &doing);
    assert_string_equal(doing.said, READ_FIRST_TEXT);
}

static void several_are_removed_and_forgiven_at_once(void **state)
{
    (void)state;
    member_set("carl", true);
    say(ann, "first");
    for (unsigned is_add = 0; is_add < 2; is_add++) {
        struct doing doing = {.names = {"carl", "bob"}, .task.member_count = 2};
        doing.task.members = doing.names;
        doing_begin(ann, &doing, is_add ? members_add : members_remove);
        doing_end(ann, &doing);
        assert_int_equal(mls_group_member_count(ann->group->mls), is_add ? 3 : 1);
        assert_true(trail_bar(ann, slice_of_text("a setback")));
    }
}

/* Ann has seen two removed, and finds one of them in again behind a setback. */
static void whichever_barred_device_is_back_nothing_is_sent(void **state)
{
    (void)state;
    struct device *dave = published("dave", "phone");
    for (unsigned i = 0; i < 2; i++) {
        world_conversation = i ? "carl" : "dave";
        member_set("carl", true);
        member_set("dave", true);
        say(ann, "first");
        member_set("carl", false);
        member_set("dave", false);
        say(ann, "second");
        assert_true(trail_bar(ann, slice_of_text("a setback")));
        assert_string_equal(change(bob, members_add, world_conversation), "");
        for (unsigned turn = 0; turn < 2; turn++) {
            const struct doing doing = say_try(ann);
            assert_int_equal(doing.code, COLUMBA_ERROR_NOT_ALLOWED);
            assert_non_null(
                strstr(doing.said, i ? "device of carl could" : "device of dave could"));
        }
    }
    device_close(dave);
}

static void who_takes_its_own_place_anew_or_sees_itself_removed_is_never_barred(void **state)
{
    (void)state;
    say(ann, "first");
    newest_row("mls welcomes")->key[0] = '\0';
    hear(ann, say(bob, "from outside"));
    change(bob, members_remove, "ann");
    hear(ann, say(bob, "alone"));
    assert_int_equal(file_number(ann, "SELECT count(*) FROM removed"), 0);
}

static void a_commit_that_was_never_offered_is_given_up_though_all_else_is_at_rest(void **state)
{
    (void)state;
    struct doing doing;
    clock_stops(ann);
    say(ann, "first");
    change_begin(ann, &doing, members_remove, "bob");
    world_pretend(ann, (struct answer){0});
    go_to_the_register(ann);
    world_refuse(ann, ERR_TIMEOUT);
    say(ann, "second");
    assert_false(mls_group_has_staged(ann->group->mls, MLS_STAGED_OWN));
}

static void who_may_claim_no_more_does_not_repeat_a_claim_that_was_lost(void **state)
{
    (void)state;
    struct doing doing = say_begin(ann, "first");
    member_set("carl", true);
    claims_of(bob)->revision = 5;
    for (doing_begin(ann, &doing, message_send); !changes(ann, "mls claims");) {
        assert_true(world_step(ann));
    }
    world_step(ann);
    world_refuse(ann, ERR_RATE_LIMITED);
    doing_end(ann, &doing);
    assert_true(claims_of(bob)->revision == 5 && sents[0].reader_count == 3);
}

static bool notice_count(void *count, struct slice user, struct slice text, bool is_problem)
{
    (void)user, (void)text;
    *(unsigned *)count += !is_problem;
    return true;
}

/* The nodes lose his roster, and he begins twice; then they add a byte, and take it away. */
static void a_later_beginning_counts_if_all_behind_it_is_whole_and_is_told_alone(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    const struct identity his = trust_somebody(&cluster, CERTIFICATE_USER, "bob", 0);
    struct entry *roster = register_of(roster_name("bob"), false);
    struct device *laptop = device_of("bob", "laptop");
    change(ann, people_tell, "bob");
    device_speak_as(ann, &his);
    device_speak_as(laptop, &his);
    register_set(roster, "", 0);
    change(laptop, people_reset, "");
    change(laptop, people_reset, "");
    roster->size++;
    for (unsigned is_whole = 0; is_whole < 2; is_whole++, roster->size--) {
        unsigned told = 0;
        assert_string_equal(change(ann, people_tell, "bob"), "");
        assert_true(known_notices(ann, notice_count, &told) == COLUMBA_OK && told == is_whole);
    }
    device_close(laptop);
}

int test_secure_lies(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_row_with_a_key_of_another_length_names_no_commit),
        TEST(no_more_devices_are_claimed_than_users_and_groups_can_have),
        TEST(a_full_group_takes_a_newcomer_only_for_one_who_leaves),
        TEST(announcements_that_never_end_are_given_up_on),
        TEST(a_commit_that_loses_the_last_race_ends_its_task),
        TEST(a_lost_group_is_made_anew_by_one_who_sends_and_only_once),
        TEST(a_text_from_anothers_leaf_is_a_forgery),
        TEST(a_device_that_is_out_sees_no_split),
        TEST(who_was_misled_by_a_group_info_is_followed_by_the_others),
        TEST(there_are_no_digits_before_ones_own_user_has_a_device),
        TEST(a_group_that_is_damaged_in_the_file_is_not_made_anew),
        TEST(a_made_up_epoch_costs_no_key_of_what_is_unread),
        TEST(a_message_far_ahead_is_read_whatever_lies_between),
        TEST(an_empty_page_of_members_that_leads_on_ends_the_list),
        TEST(a_commit_is_known_by_all_of_its_hash_and_none_by_no_value),
        TEST(a_column_is_found_by_its_whole_name),
        TEST(each_rubbish_in_an_epochs_register_counts_in_each_conversation),
        TEST(each_false_roster_and_package_counts_for_each_user),
        TEST(a_count_that_is_too_long_is_rubbish_and_an_equal_one_no_reason_for_new_keys),
        TEST(a_user_is_told_that_others_refuse_her_own_roster_and_keeps_her_devices),
        TEST(a_new_file_under_a_linked_name_is_not_linked),
        TEST(the_digits_of_a_group_are_those_of_its_epochs_authenticator),
        TEST(who_has_changed_a_group_eight_times_reads_before_sending),
        TEST(several_are_removed_and_forgiven_at_once),
        TEST(whichever_barred_device_is_back_nothing_is_sent),
        TEST(who_takes_its_own_place_anew_or_sees_itself_removed_is_never_barred),
        TEST(a_commit_that_was_never_offered_is_given_up_though_all_else_is_at_rest),
        TEST(who_may_claim_no_more_does_not_repeat_a_claim_that_was_lost),
        TEST(a_later_beginning_counts_if_all_behind_it_is_whole_and_is_told_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
