/* A member's device joins a group by itself, and who else tries gains nothing. Part of test_secure.
 */
#include "secure_trio.h"

#include "client/mls/group/group.h"

#define NOT_LISTED "[it was written by a device that is not in its sender's device list]"

/* As the second attempt of a send. */
static struct doing join_try(struct device *device, const char *text)
{
    struct doing doing = say_begin(device, text);
    doing.task.join = JOIN_ALLOWED;
    all_read(device);
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    return doing;
}

static size_t join_and_say(struct device *device, const char *text)
{
    assert_string_equal(join_try(device, text).said, "");
    return sent_count - 1;
}

static void commit_publish(uint64_t epoch, struct mls_buffer *commit)
{
    register_set(epoch_register(epoch), commit->data, commit->size);
    mls_buffer_clear(commit);
}

/* Without the checks that a device makes of itself, and with the help of the nodes. */
static struct mls_group *intrude(struct device *intruder, struct device *member)
{
    struct mls_buffer info;
    struct mls_buffer commit;
    struct mls_group *group = NULL;
    assert_int_equal(mls_group_info(member->group->mls, true, &info), MLS_OK);
    assert_int_equal(
        mls_group_join_external(intruder->identity, mls_buffer_done(&info), NULL, &group, &commit),
        MLS_OK);
    commit_publish(mls_group_epoch(member->group->mls), &commit);
    mls_buffer_clear(&info);
    return group;
}

static void intruder_adds(struct mls_group *group, struct device *added)
{
    struct mls_key_package *package = NULL;
    struct mls_commit_bundle bundle;
    assert_int_equal(mls_key_package_create(added->identity, NULL, &package), MLS_OK);
    const struct slice add = mls_key_package_message(package);
    assert_int_equal(
        mls_group_commit(group, &(struct mls_commit_options){.add = &add, .add_count = 1}, &bundle),
        MLS_OK);
    commit_publish(mls_group_epoch(group), &bundle.commit);
    mls_commit_bundle_clear(&bundle);
    mls_key_package_destroy(package);
}

static size_t intruder_says(struct mls_group *group, const char *user)
{
    uint8_t text[512] = {TEXT_FORM, TEXT_MESSAGE};
    const struct slice content = content_of(user, "forged");
    struct sent *sent = &sents[sent_count];
    struct mls_buffer sealed;
    *sent = (struct sent){.id = next_id(user), .kind = TEXT_MESSAGE};
    snprintf(sent->from, sizeof(sent->from), "%s", user);
    memcpy(text + TEXT_HEAD_BYTES, content.data, content.size);
    assert_int_equal(mls_group_encrypt(group, slice_of(text, TEXT_HEAD_BYTES + content.size),
                                       slice_of(sent->id.bytes, ID_BYTES), &sealed),
                     MLS_OK);
    sent->body = copy_of(sealed.data, sealed.size);
    sent->size = sealed.size;
    mls_buffer_clear(&sealed);
    return sent_count++;
}

static void an_added_member_writes_while_all_others_are_away(void **state)
{
    (void)state;
    const size_t before = say(ann, "before");
    member_set("carl", true);
    const size_t hello = join_and_say(carl, "hello");
    assert_int_equal(hear(carl, before)[0], '[');
    assert_string_equal(hear(bob, before), "before");
    assert_string_equal(hear(bob, hello), "hello");
    assert_string_equal(hear(ann, hello), "hello");
    assert_string_equal(hear(carl, say(bob, "welcome")), "welcome");
    assert_string_equal(refusals_of(ann), "00000000");

    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_int_equal(hear(carl, say(ann, "without"))[0], '[');
    member_set("carl", true);
    assert_string_equal(hear(ann, join_and_say(carl, "again")), "again");
}

static void a_member_who_was_removed_meanwhile_is_left_out_by_the_joiner(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    member_set("bob", false);
    member_set("carl", true);
    const size_t hello = join_and_say(carl, "hello");
    assert_int_equal(hear(bob, hello)[0], '[');
    assert_string_equal(hear(ann, hello), "hello");
}

static void nobody_joins_past_an_older_device_until_it_upgrades(void **state)
{
    (void)state;
    struct device *dan = device_of("dan", "phone");
    dan->identity->supported_count = 1;
    publish(dan);
    member_set("dan", true);
    assert_string_equal(hear(dan, say(ann, "before")), "before");
    member_set("carl", true);
    assert_int_equal(join_try(carl, "early").code, COLUMBA_ERROR_NOT_ALLOWED);
    member_set("carl", false);
    mls_group_destroy(intrude(carl, ann));
    assert_string_equal(hear(dan, say(ann, "as dan judges")), "as dan judges");
    assert_string_equal(refusals_of(ann), "00100000");

    restart(&dan, "dan");
    say(dan, "upgraded");
    member_set("carl", true);
    assert_string_equal(hear(dan, join_and_say(carl, "hello")), "hello");
    device_close(dan);
}

static void nothing_is_encrypted_for_a_joiner_who_is_no_member(void **state)
{
    (void)state;
    say(ann, "before");
    mls_group_destroy(intrude(carl, ann));
    const size_t secret = say(ann, "secret");
    assert_int_equal(sents[secret].reader_count, 2);
    assert_string_equal(hear(bob, secret), "secret");
}

#define JOINED "SELECT count(*) FROM notices WHERE text LIKE 'has joined%' AND CAST(user AS TEXT) "

static void every_member_hears_of_a_joiner_whom_the_nodes_do_not_list(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    struct mls_group *group = intrude(carl, ann);
    hear(bob, intruder_says(group, "carl"));
    assert_int_equal(file_number(bob, JOINED "= 'carl'"), 1);
    say(ann, "secret");
    assert_int_equal(file_number(ann, JOINED "= 'carl'"), 1);
    assert_int_equal(file_number(ann, JOINED "!= 'carl'"), 0);
    mls_group_destroy(group);
}

/* Ann still has Bob's earlier device list, which she read less than a minute ago. */
static struct device *laptop_stolen(void)
{
    struct device *laptop = linked(bob, "laptop");
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    assert_int_equal(sents[sent_count - 1].reader_count, 3);
    assert_string_equal(person_do(bob, people_unlink, "laptop", NULL).said, "");
    say(bob, "without the laptop");
    return laptop;
}

static void an_unlinked_device_that_joins_again_neither_writes_nor_reads(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    struct mls_group *group = intrude(laptop, bob);
    const size_t forged = intruder_says(group, "bob");
    const size_t later = intruder_says(group, "bob");
    assert_string_equal(hear(ann, forged), NOT_LISTED);
    assert_int_equal(sents[say(ann, "secret")].reader_count, 2);
    assert_string_equal(hear(ann, later), NOT_LISTED);
    assert_int_equal(join_try(laptop, "politely").code, COLUMBA_ERROR_NOT_ALLOWED);
    mls_group_destroy(group);
    device_close(laptop);
}

static void an_intruder_under_a_members_name_cannot_add_a_user_unseen(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    struct mls_group *group = intrude(laptop, bob);
    intruder_adds(group, carl);
    say(ann, "secret");
    assert_int_equal(file_number(ann, JOINED "= 'carl'"), 1);
    assert_int_equal(file_number(ann, JOINED "!= 'carl'"), 0);
    mls_group_destroy(group);
    device_close(laptop);
}

static void an_intruder_cannot_vouch_for_an_unlinked_device(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    struct mls_group *group = intrude(carl, bob);
    intruder_adds(group, laptop);
    assert_int_equal(sents[say(ann, "secret")].reader_count, 2);
    mls_group_destroy(group);
    device_close(laptop);
}

/* The joiner's phone sleeps as soon as its commit is stored. `is_crowded`: the next epoch has
 * another user's alert already. */
static void join_over_an_alert(bool is_crowded)
{
    struct device *laptop = linked(bob, "laptop");
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    assert_int_equal(sents[sent_count - 1].reader_count, 3);
    const uint64_t epoch = mls_group_epoch(ann->group->mls);
    assert_string_equal(person_do(bob, people_unlink, "laptop", NULL).said, "");
    assert_string_equal(change(bob, alerts_write, ""), "");
    uint8_t alert[ALERT_MAX_BYTES];
    const struct id other = id_of_name(ID_USER, slice_of_text("ann"));
    if (is_crowded) {
        const size_t size = alert_make(&(struct columba_cas_value){.revision = 0}, &other, alert);
        register_set(epoch_register(epoch + 1), alert, size);
    }

    member_set("carl", true);
    struct doing doing = say_begin(carl, "hello");
    doing.task.join = JOIN_ALLOWED;
    doing_begin(carl, &doing, message_send);
    while (memcmp(epoch_register(epoch)->value, ALERT, strlen(ALERT)) == 0) {
        assert_true(world_step(carl));
    }
    const struct entry *next = epoch_register(epoch + 1);
    assert_true(!is_crowded || memmem(next->value, next->size, other.bytes, ID_BYTES) != NULL);
    const size_t secret = say(ann, "secret");
    assert_int_equal(sents[secret].reader_count, 3); /* Carl in place of the laptop */
    doing_end(carl, &doing);
    assert_string_equal(doing.said, "");
    assert_string_equal(hear(carl, secret), "secret");
    device_close(laptop);
}

static void an_alert_outlasts_a_join(void **state)
{
    (void)state;
    join_over_an_alert(false);
}

static void an_alert_that_is_carried_over_keeps_the_next_ones_users(void **state)
{
    (void)state;
    join_over_an_alert(true);
}

static void the_sender_hears_once_of_a_member_who_cannot_read(void **state)
{
    (void)state;
    member_set("dan", true);
    say(ann, "one");
    ann->group->compare_again_s = 0;
    say(ann, "two");
    assert_int_equal(file_number(ann, "SELECT count(*) FROM notices WHERE user = CAST('dan' AS "
                                      "BLOB) AND text LIKE 'has no encrypting device%garden%'"),
                     1);
}

int test_secure_joins(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_added_member_writes_while_all_others_are_away),
        TEST(a_member_who_was_removed_meanwhile_is_left_out_by_the_joiner),
        TEST(nobody_joins_past_an_older_device_until_it_upgrades),
        TEST(nothing_is_encrypted_for_a_joiner_who_is_no_member),
        TEST(an_unlinked_device_that_joins_again_neither_writes_nor_reads),
        TEST(an_intruder_cannot_vouch_for_an_unlinked_device),
        TEST(every_member_hears_of_a_joiner_whom_the_nodes_do_not_list),
        TEST(an_intruder_under_a_members_name_cannot_add_a_user_unseen),
        TEST(an_alert_outlasts_a_join),
        TEST(an_alert_that_is_carried_over_keeps_the_next_ones_users),
        TEST(the_sender_hears_once_of_a_member_who_cannot_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
