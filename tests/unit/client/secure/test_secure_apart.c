/* Of test_secure: what is of one conversation, one device or one claim is of no other. */
#include "client/secure/groups/trail.h"
#include "secure_trio.h"

/* ---- conversations ---- */

static const char *const both[] = {"garden", "pond"};

static void both_are_founded(void)
{
    member_set("carl", true);
    for (size_t i = 0; i < 2; i++) {
        world_conversation = both[i];
        assert_string_equal(hear(bob, say(ann, both[i])), both[i]);
    }
}

static void each_conversation_has_a_group_and_texts_of_its_own(void **state)
{
    (void)state;
    uint8_t group_ids[2][2 * ID_BYTES];
    both_are_founded();
    assert_int_equal(hear(ann, 0)[0], '['); /* the nodes show it in the pond */
    assert_int_equal(hear(bob, 0)[0], '[');
    assert_false(file_has_read(bob, &(struct task){.message = sents[0].id}));
    assert_int_equal(file_texts_forget(bob, &(struct task){.message = sents[0].id}), COLUMBA_OK);
    member_set("carl", false);
    for (size_t i = 0; i < 2; i++) {
        world_conversation = both[i];
        device_close(ann);
        ann = device_of("ann", "phone");
        assert_string_equal(hear(bob, i), both[i]);
        assert_string_equal(hear(bob, say(ann, "without carl")), "without carl");
        assert_int_equal(sents[sent_count - 1].reader_count, 2);
        assert_int_equal(mls_group_id(ann->group->mls).size, sizeof(group_ids[i]));
        memcpy(group_ids[i], mls_group_id(ann->group->mls).data, sizeof(group_ids[i]));
    }
    assert_differ_throughout(group_ids[0] + ID_BYTES, group_ids[1] + ID_BYTES, ID_BYTES);
    clock_looks += WITHHELD_AFTER_S;
    withheld_judge(bob);
    assert_int_equal(refusals_of(bob)[REFUSED_WITHHELD], '0');
}

static void what_is_unread_in_one_conversation_holds_no_other_up(void **state)
{
    (void)state;
    both_are_founded();
    for (unsigned i = 0; i < MLS_PAST_EPOCHS_MAX; i++) {
        assert_string_equal(change(ann, i % 2 ? members_add : members_remove, "carl"), "");
    }
    assert_string_equal(person_do(bob, group_look, "", NULL).said, READ_FIRST_TEXT);
    const uint64_t ahead = mls_group_epoch(bob->group->mls);
    world_conversation = "garden";
    for (unsigned i = 0; i < 2; i++) {
        assert_string_equal(change(ann, i % 2 ? members_add : members_remove, "carl"), "");
    }
    hear(bob, say(ann, "read"));
    uint64_t read;
    assert_true(file_read_epoch(bob, &read) && read == 3);
    world_conversation = "pond";
    assert_string_equal(person_do(bob, members_remove, "carl", NULL).said, READ_FIRST_TEXT);
    assert_int_equal(mls_group_epoch(bob->group->mls), ahead);
}

/* Rubbish in place of the count may hide any. */
static void an_old_copy_takes_new_keys_in_each_conversation(void **state)
{
    (void)state;
    both_are_founded();
    for (size_t i = 0; i < entry_count; i++) {
        entries[i].columns[0].size -= strncmp(entries[i].key, "mls counts", 10) == 0;
    }
    device_close(ann);
    ann = device_of("ann", "phone");
    for (size_t i = 0; i < 4; i++) {
        world_conversation = both[i % 2];
        assert_string_equal(hear(bob, say(ann, "anew")), "anew");
        assert_int_equal(mls_group_epoch(ann->group->mls), 2);
    }
}

static void who_is_barred_in_one_conversation_is_let_into_another(void **state)
{
    (void)state;
    both_are_founded();
    for (size_t i = 0; i < 2; i++) {
        world_conversation = both[i];
        assert_string_equal(change(ann, members_remove, "carl"), "");
    }
    world_conversation = "garden";
    epoch_register(1)->key[0] = '\0';
    member_set("carl", true);
    ann->connections++;
    assert_int_equal(sents[say(ann, "not for carl")].reader_count, 2);
    world_conversation = "pond";
    assert_int_equal(sents[say(ann, "for carl")].reader_count, 3);
    assert_string_equal(change(ann, members_add, "carl"), "");
    world_conversation = "garden";
    assert_string_equal(change(ann, members_add, "bob"), "");
    for (unsigned turn = 0; turn < 2; turn++) {
        clock_looks += KNOWN_FRESH_S;
        assert_int_equal(sents[say(ann, "still not for carl")].reader_count, 2);
    }
}

/* Once the nodes do not name him any more, it is the members' affair again who adds him. */
static void a_bar_ends_when_the_nodes_have_the_removal_again(void **state)
{
    (void)state;
    member_set("carl", true);
    say(ann, "first");
    assert_string_equal(change(ann, members_remove, "carl"), "");
    epoch_register(1)->key[0] = '\0';
    ann->connections++;
    say(ann, "without carl");
    member_set("carl", true);
    ann->connections++;
    assert_int_equal(sents[say(ann, "with carl")].reader_count, 3);
}

/* ---- key packages ---- */

/* Which of Bob's last 32 the newest welcome is for; -1: none of them. */
static int package_welcomed(void)
{
    const struct entry *change_row = newest_row("mls changes"), *batch = newest_row("mls packages");
    struct mls_key_package *package =
        file_package(bob, slice_of(change_row->columns[2].value, change_row->columns[2].size));
    int found = -1;
    for (size_t i = 0; i < batch->column_count; i++) {
        if (slice_equal(mls_key_package_message(package),
                        slice_of(batch->columns[i].value, batch->columns[i].size))) {
            found = atoi(batch->columns[i].name);
        }
    }
    mls_key_package_destroy(package);
    return found;
}

/* More were claimed than he had: the next batch begins where the claims are. */
static void whoever_moves_the_claims_on_from_n_has_package_n_and_nobody_else(void **state)
{
    (void)state;
    struct doing doing;
    claims_of(bob)->revision = 3 * 32 + 30;
    publish(bob);
    for (int number = 30; number <= 32; number++) {
        assert_string_equal(change(ann, members_add, "bob"), "");
        assert_int_equal(package_welcomed(), number < 32 ? number : -1);
        assert_string_equal(change(ann, members_add, "bob"), ""); /* who is in uses none up */
        assert_int_equal(claims_of(bob)->revision, 3 * 32 + number + 1);
        assert_string_equal(change(ann, members_remove, "bob"), "");
    }
    claims_of(bob)->revision = 3 * 32 + 5;
    for (change_begin(ann, &doing, members_add, "bob"); !doing.is_done;) {
        if (changes(ann, "mls claims") && ann->ask.of.cas.revision > 0) {
            world_refuse(ann, ERR_RATE_LIMITED);
        } else {
            assert_true(world_step(ann));
        }
    }
    assert_int_equal(package_welcomed(), -1);
}

static void the_last_resort_is_renewed_at_half_its_time_and_the_old_one_still_opens(void **state)
{
    (void)state;
    struct mls_key_package_details details;
    const struct entry *row = newest_row("mls devices");
    const size_t size = row->columns[1].size;
    uint8_t *first = copy_of(row->columns[1].value, size);
    assert_int_equal(mls_peek_key_package(slice_of(first, size), &details), MLS_OK);
    claims_of(carl)->revision = 1000;
    member_set("carl", true);
    const size_t message = say(ann, "by the old one");
    clock_stops(carl);
    for (unsigned i = 0; i < 3; i++) {
        still_s = details.not_after_s - 42 * 24 * 3600 - (i != 1);
        publish(carl);
        assert_int_equal(memcmp(row->columns[1].value, first, size) != 0, i == 1);
        memcpy(first, row->columns[1].value, size);
    }
    assert_string_equal(hear(carl, message), "by the old one");
    free(first);
}

/* Each try uses a package up. New members are not kept waiting by that. */
static void a_device_without_a_good_package_is_tried_once_a_minute(void **state)
{
    (void)state;
    static const unsigned waits_s[] = {0, 59, 1}, claims[] = {1001, 1001, 1002};
    say(ann, "first");
    newest_row("mls devices")->columns[1].size = 0;
    claims_of(carl)->revision = 1000;
    member_set("carl", true);
    clock_stops(ann);
    for (size_t i = 0; i < 3; i++) {
        still_s += waits_s[i];
        say(ann, "without carl");
        assert_int_equal(claims_of(carl)->revision, claims[i]);
    }
    member_set("bob", false);
    assert_non_null(strstr(say_try(ann).said, "nobody could read"));
    assert_int_equal(mls_group_member_count(ann->group->mls), 1);
}

/* ---- a user's devices ---- */

static void linking_and_unlinking_may_be_repeated(void **state)
{
    (void)state;
    const struct entry *roster = register_of(roster_name("ann"), false);
    struct device *laptop = linked(ann, "laptop");
    uint64_t revision = roster->revision;
    assert_string_equal(person_do(ann, people_link, "laptop", digits_of(laptop)).said, "");
    assert_int_equal(roster->revision, revision);
    assert_int_equal(unlink(laptop->path), 0);
    device_close(laptop);
    laptop = linked(ann, "laptop"); /* with other keys */
    assert_string_equal(hear(laptop, say(bob, "the new one")), "the new one");
    for (unsigned turn = 0; turn < 2; turn++) {
        assert_string_equal(change(ann, people_unlink, "laptop"), "");
        assert_int_equal(roster->revision, revision + 2);
    }
    const struct doing never = person_do(ann, people_unlink, "lapto", NULL);
    assert_int_equal(never.code, COLUMBA_ERROR_NOT_FOUND);
    assert_string_equal(never.said, "ann has no device lapto");
    assert_string_equal(change(laptop, people_unlink, "phone"), NOT_LISTED_TEXT);
    assert_false(person_do(laptop, members_update, "", NULL).task.has_more);
    assert_int_equal(roster->revision, revision + 2);
    device_close(laptop);
}

/* The nodes did not show the laptop when the tablet was let in. */
static void whichever_device_of_a_user_is_missing_is_let_in(void **state)
{
    (void)state;
    struct device *laptop = linked(bob, "laptop");
    newest_row("mls devices")->key[0] = '\0';
    device_close(linked(bob, "tablet"));
    say(ann, "first");
    assert_int_equal(sents[say(ann, "second")].reader_count, 3);
    publish(laptop);
    clock_looks += KNOWN_FRESH_S;
    assert_string_equal(hear(laptop, say(ann, "third")), "third");
    device_close(laptop);
}

static void no_digits_confirm_a_user_without_devices(void **state)
{
    (void)state;
    assert_int_equal(person_do(ann, people_verify, "dave", "").code, COLUMBA_ERROR_WRONG_KEY);
    say(ann, "first");
    register_set(register_of(roster_name("bob"), false), "", 0);
    assert_int_equal(person_do(ann, people_verify, "bob", "").code, COLUMBA_ERROR_WRONG_KEY);
    assert_true(known_had(ann, slice_of_text("bob"), mls_identity_signature_key(bob->identity)));
}

/* ---- what is sent twice ---- */

static void a_message_that_is_there_already_is_sent_and_a_change_is_not(void **state)
{
    (void)state;
    say(ann, "first");
    for (unsigned is_edit = 0; is_edit < 2; is_edit++) {
        struct doing doing = say_begin(ann, "again");
        doing.task.kind = is_edit ? TEXT_EDIT : TEXT_MESSAGE;
        for (doing_begin(ann, &doing, message_send); !doing.is_done;) {
            const bool is_text = ann->ask.type == ASK_SEND || ann->ask.type == ASK_EDIT;
            world_step_but(ann, is_text ? ERR_ID_CONFLICT : COLUMBA_OK);
        }
        assert_int_equal(doing.code, is_edit ? ERR_ID_CONFLICT : COLUMBA_OK);
    }
}

static void each_start_and_each_text_is_counted(void **state)
{
    (void)state;
    const struct entry *row = newest_row("mls counts");
    member_set("carl", true);
    assert_int_equal(row->columns[0].value[7], 1);
    say(carl, "first");
    say(carl, "second");
    assert_int_equal(row->columns[0].value[7], 3);
    device_close(carl);
    carl = published("carl", "phone");
    assert_int_equal(row->columns[0].value[7], 4);
}

/* The digits are those of what stands before the rubbish. */
static void true_digits_confirm_no_rubbish_behind_a_roster(void **state)
{
    (void)state;
    char number[ROSTER_NUMBER_BYTES];
    struct known anns, bobs;
    struct entry *roster = register_of(roster_name("bob"), false);
    say(ann, "first");
    assert_true(known_read(ann, slice_of_text("ann"), &anns) &&
                known_read(ann, slice_of_text("bob"), &bobs));
    roster_number(&anns.roster, &bobs.roster, number);
    register_set(roster, roster->value, roster->size + 1);
    assert_string_equal(person_do(ann, people_verify, "bob", number).said, "");
    assert_string_equal(change(ann, people_tell, "bob"), "");
}

/* Else the devices of a few users make the group's keys more than can be stored. */
static void a_package_takes_no_more_than_its_share_of_a_full_group(void **state)
{
    (void)state;
    static const uint8_t filling[2 * KIB];
    struct entry *row = newest_row("mls devices");
    struct mls_key_package_options options = {.application_id = slice_of(filling, sizeof(filling))};
    claims_of(carl)->revision = 1000;
    for (unsigned turn = 0; turn < 3; turn++) {
        struct mls_key_package *package;
        assert_int_equal(mls_key_package_create(carl->identity, &options, &package), MLS_OK);
        const struct slice bytes = mls_key_package_message(package);
        free(row->columns[1].value);
        row->columns[1].value = copy_of(bytes.data, bytes.size);
        row->columns[1].size = bytes.size;
        options.application_id.size -= bytes.size - 2 * KIB - (turn == 0);
        mls_key_package_destroy(package);
        assert_string_equal(change(ann, members_add, "carl"), "");
        assert_int_equal(mls_group_member_count(ann->group->mls), turn < 2 ? 2 : 3);
    }
    assert_string_equal(refusals_of(ann), "02000000");
}

static void the_last_resort_lets_a_device_into_one_conversation_after_the_other(void **state)
{
    (void)state;
    uint64_t read;
    claims_of(bob)->revision = 1000;
    both_are_founded();
    struct mls_key_package *package = file_last_resort(bob);
    assert_true(mls_key_package_is_last_resort(package));
    mls_key_package_destroy(package);

    /* Each is read as far as it is. */
    change(bob, members_remove, "carl");
    change(bob, members_add, "carl");
    world_conversation = "garden";
    person_do(bob, group_look, "", NULL);
    assert_true(file_read_epoch(bob, &read) && read == 1);
}

/* In the same commit bob puts out who has left. */
static void who_is_added_too_late_beside_a_removal_is_put_out_again(void **state)
{
    (void)state;
    struct device *laptop = linked(bob, "laptop");
    say(ann, "first");
    change(bob, people_unlink, "laptop");
    const uint64_t version = members_version;
    change(bob, members_add, "carl");
    member_set("carl", false);
    members_version = version;
    assert_int_equal(sents[say(ann, "we two")].reader_count, 2);
    device_close(laptop);
}

/* Between two looks at the members she looks at the rosters alone. */
static void who_is_left_out_stays_due_and_barred_while_the_members_are_not_looked_at(void **state)
{
    (void)state;
    member_set("carl", true);
    clock_stops(ann);
    say(ann, "first");
    change(ann, members_remove, "carl");
    member_set("carl", true);
    epoch_register(1)->key[0] = '\0';
    say(ann, "not for carl");
    ann->group->looked_s = 0;
    say(ann, "nor this");
    assert_true(file_members_version(ann) == 0 &&
                trail_is_barred(ann, mls_identity_signature_key(carl->identity)));
}

static void a_device_that_waits_to_be_linked_does_not_begin_anew_for_a_missing_certificate(
    void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    const struct identity hers = trust_somebody(&cluster, CERTIFICATE_USER, "ann", 0);
    struct device *laptop = published("ann", "laptop");
    device_speak_as(laptop, &hers);
    publish(laptop);
    assert_int_equal(register_of(roster_name("ann"), false)->revision, 1);
    device_close(laptop);
}

int test_secure_apart(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_conversation_has_a_group_and_texts_of_its_own),
        TEST(what_is_unread_in_one_conversation_holds_no_other_up),
        TEST(an_old_copy_takes_new_keys_in_each_conversation),
        TEST(who_is_barred_in_one_conversation_is_let_into_another),
        TEST(a_bar_ends_when_the_nodes_have_the_removal_again),
        TEST(whoever_moves_the_claims_on_from_n_has_package_n_and_nobody_else),
        TEST(the_last_resort_is_renewed_at_half_its_time_and_the_old_one_still_opens),
        TEST(a_device_without_a_good_package_is_tried_once_a_minute),
        TEST(linking_and_unlinking_may_be_repeated),
        TEST(whichever_device_of_a_user_is_missing_is_let_in),
        TEST(no_digits_confirm_a_user_without_devices),
        TEST(a_message_that_is_there_already_is_sent_and_a_change_is_not),
        TEST(each_start_and_each_text_is_counted),
        TEST(true_digits_confirm_no_rubbish_behind_a_roster),
        TEST(a_package_takes_no_more_than_its_share_of_a_full_group),
        TEST(the_last_resort_lets_a_device_into_one_conversation_after_the_other),
        TEST(who_is_added_too_late_beside_a_removal_is_put_out_again),
        TEST(who_is_left_out_stays_due_and_barred_while_the_members_are_not_looked_at),
        TEST(a_device_that_waits_to_be_linked_does_not_begin_anew_for_a_missing_certificate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
