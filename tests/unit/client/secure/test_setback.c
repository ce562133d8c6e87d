/* Nodes that come back from a backup, or say so: a group becomes one again, and who was removed
 * stays out. */
#include "secure_world.h"

static struct device *ann, *bob, *carl, *dave;
static size_t backed_up;

static int begin(void **state)
{
    (void)state;
    world_begin();
    member_set("ann", true);
    member_set("bob", true);
    member_set("carl", true);
    ann = published("ann", "phone");
    bob = published("bob", "phone");
    carl = published("carl", "phone");
    dave = published("dave", "phone");
    return 0;
}

static int end(void **state)
{
    (void)state;
    device_close(ann);
    device_close(bob);
    device_close(carl);
    device_close(dave);
    world_end();
    return 0;
}

/* Rows and registers that were made since are gone. */
static void restore(void)
{
    for (size_t i = backed_up; i < entry_count; i++) {
        entries[i].key[0] = '\0';
    }
    ann->connections = bob->connections = carl->connections = ++dave->connections;
}

static void three_talk(bool does_dave_read)
{
    struct device *all[] = {ann, bob, carl};
    for (size_t i = 0; i < 3; i++) {
        size_t message = say(all[i], "hello");
        for (size_t j = 0; j < 3; j++) {
            assert_string_equal(hear(all[j], message), "hello");
        }
        assert_int_equal(strcmp(hear(dave, message), "hello") == 0, does_dave_read);
    }
}

/* Of which carl knows nothing. */
static void daves_removal_is_lost(void)
{
    member_set("dave", true);
    three_talk(true);
    backed_up = entry_count;
    assert_string_equal(change(ann, members_remove, "dave"), "");
    assert_string_equal(hear(bob, say(ann, "without dave")), "without dave");
    restore();
    member_set("dave", true);
}

static void lost_commits_are_given_back_and_who_was_removed_stays_out(void **state)
{
    (void)state;
    daves_removal_is_lost();
    assert_string_equal(hear(ann, say(carl, "behind")), "behind");
    three_talk(false);
    three_talk(false);
    assert_string_equal(change(ann, members_remove, "dave"), "");
    three_talk(false);
    assert_string_equal(change(ann, members_add, "dave"), "");
    three_talk(true);
}

static void is_refused(struct device *device)
{
    struct doing doing = say_begin(device, "not for dave");
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_NOT_ALLOWED);
    assert_non_null(strstr(doing.said, "a removed device of dave"));
}

static void another_commit_wins(void)
{
    daves_removal_is_lost();
    device_close(linked(carl, "laptop"));
    is_refused(ann);
    is_refused(ann);
    hear(bob, say(carl, "bob rejoins as he cannot read this"));
    assert_string_equal(hear(bob, say(carl, "but this")), "but this");
    is_refused(bob);
}

static void who_rejoins_sends_nothing_until_the_removal_is_repeated(void **state)
{
    (void)state;
    another_commit_wins();
    assert_string_equal(change(ann, members_remove, "dave"), "");
    three_talk(false);
}

static void who_rejoins_can_agree_to_who_is_back(void **state)
{
    (void)state;
    another_commit_wins();
    assert_string_equal(change(ann, members_add, "dave"), "");
    assert_string_equal(change(bob, members_add, "dave"), "");
    three_talk(true);
}

static void a_whole_group_is_given_back_also_to_who_had_not_joined(void **state)
{
    (void)state;
    backed_up = entry_count;
    three_talk(false);
    assert_string_equal(change(ann, members_add, "dave"), "");
    restore();
    hear(dave, say(ann, "dave's welcome is lost"));
    three_talk(true);
}

static void a_group_that_cannot_be_given_back_is_made_anew(void **state)
{
    (void)state;
    backed_up = entry_count;
    three_talk(false);
    restore();
    size_t first = say(bob, "bob never saw the first commit");
    hear(ann, first);
    hear(carl, first);
    three_talk(false);
}

/* No commit of the new conversation was lost, so nobody leaves a mark there. */
static void who_is_added_by_a_used_key_package_rejoins_without_sending(void **state)
{
    (void)state;
    backed_up = entry_count;
    world_conversation = "pond";
    assert_string_equal(hear(bob, say(ann, "uses bob's first package")),
                        "uses bob's first package");
    restore();
    world_conversation = "garden";
    assert_string_not_equal(hear(bob, say(ann, "uses it again")), "uses it again");
    assert_string_equal(hear(bob, say(ann, "bob is back")), "bob is back");
}

static void a_forgotten_conversation_keeps_no_new_device_out_of_the_others(void **state)
{
    (void)state;
    world_conversation = "pond";
    say(ann, "the nodes will forget this");
    world_conversation = "garden";
    three_talk(false);
    struct device *laptop = published("ann", "laptop");
    assert_string_equal(person_do(ann, people_link, "laptop", digits_of(laptop)).said, "");
    struct doing first = {.task = {.kind = TEXT_MESSAGE}};
    ann->updated = 0;
    doing_begin(ann, &first, members_update);
    world_refuse(ann, ERR_UNKNOWN_CONVERSATION);
    assert_true(first.is_done && first.code == COLUMBA_ERROR_OK && first.task.has_more);
    assert_string_equal(person_do(ann, members_update, "", NULL).said, "");
    assert_string_equal(hear(bob, say(laptop, "from the laptop")), "from the laptop");
    device_close(laptop);
}

/* The nodes did not have the group at the time, so no alert could be left there. */
static void a_device_that_was_unlinked_while_its_group_was_lost_stays_out(void **state)
{
    (void)state;
    struct device *laptop = linked(bob, "laptop");
    clock_stops(ann);
    backed_up = entry_count;
    assert_string_equal(hear(laptop, say(ann, "before")), "before");
    restore();
    assert_string_equal(person_do(bob, people_unlink, "laptop", NULL).said, "");
    assert_string_not_equal(hear(laptop, say(ann, "after")), "after");
    device_close(laptop);
}

static void a_welcome_is_taken_once(void **state)
{
    (void)state;
    hear(bob, say(ann, "hello"));
    assert_false(trail_is_new(bob, bob->group->mls));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(lost_commits_are_given_back_and_who_was_removed_stays_out),
        TEST(who_rejoins_sends_nothing_until_the_removal_is_repeated),
        TEST(who_rejoins_can_agree_to_who_is_back),
        TEST(a_whole_group_is_given_back_also_to_who_had_not_joined),
        TEST(a_group_that_cannot_be_given_back_is_made_anew),
        TEST(who_is_added_by_a_used_key_package_rejoins_without_sending),
        TEST(a_forgotten_conversation_keeps_no_new_device_out_of_the_others),
        TEST(a_device_that_was_unlinked_while_its_group_was_lost_stays_out),
        TEST(a_welcome_is_taken_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
