/* Of test_secure: a signed act is judged by its signer's rights at that time. */
#include "secure_trio.h"

static struct doing act(struct device *device, task_step step, size_t number)
{
    struct doing doing = {.task = {.message = sents[number].id,
                                   .change = next_id(device->user),
                                   .from = sents[number].from,
                                   .told_name = "garden"}};
    doing_begin(device, &doing, step);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    return doing;
}

static bool forgets(struct device *device, size_t number)
{
    return act(device, deletion_read, number).task.is_proven;
}

static void unlink_by(struct device *device, const char *name)
{
    assert_string_equal(person_do(device, people_unlink, name, NULL).said, "");
}

static size_t say_at(struct device *device, const char *text, uint64_t unix_ms)
{
    struct doing doing = say_begin(device, text);
    doing.task.message = columba_message_id_make(unix_ms, ids, device->user);
    doing.task.join = JOIN_ALLOWED;
    all_read(device);
    return say_doing(device, doing);
}

static uint64_t in_an_hour_ms(void)
{
    return world_unix_ms() + 3600 * 1000;
}

/* ---- removed devices ---- */

static void a_deletion_and_a_hiding_hold_after_the_phone_is_replaced(void **state)
{
    (void)state;
    const size_t deleted = say(ann, "deleted");
    const size_t hidden = say(ann, "hidden");
    hear(bob, deleted);
    act(ann, message_delete, deleted);
    act(ann, message_hide, hidden);
    struct device *successor = linked(ann, "new");
    unlink_by(successor, "phone");
    assert_true(forgets(bob, deleted));
    assert_true(act(successor, hiding_read, hidden).task.is_proven);
    assert_string_equal(refusals_of(bob), "00000000");
    device_close(successor);
}

/* The nodes help the thief, and date the signature back. */
static void a_removed_device_never_deletes_a_later_message(void **state)
{
    (void)state;
    struct device *laptop = linked(ann, "laptop");
    publish(laptop); /* it learns that it is linked */
    unlink_by(ann, "laptop");
    const size_t later = say_at(ann, "later", in_an_hour_ms());
    assert_string_equal(hear(bob, later), "later");
    act(laptop, message_delete, later);
    assert_false(forgets(bob, later));
    device_close(laptop);
}

static void a_device_does_not_outlast_its_removal_by_dating_it_ahead(void **state)
{
    (void)state;
    struct device *laptop = linked(ann, "laptop");
    const size_t message = say(ann, "kept");
    hear(bob, message);
    act(laptop, message_delete, message);
    clock_stops(laptop);
    still_s += 365 * 86400;
    unlink_by(laptop, "laptop");
    assert_false(forgets(bob, message));
    device_close(laptop);
}

static void a_slow_clock_does_not_date_a_removal_back(void **state)
{
    (void)state;
    struct device *laptop = linked(ann, "laptop");
    const size_t message = say(ann, "deleted");
    hear(bob, message);
    act(laptop, message_delete, message);
    clock_stops(ann);
    still_s -= 3600;
    ann->unix_ms = world_unix_ms();
    unlink_by(ann, "laptop");
    assert_true(forgets(bob, message));
    device_close(laptop);
}

/* ---- admins ---- */

static void an_admins_deletion_holds_after_the_admin_has_left(void **state)
{
    (void)state;
    member_set("carl", true);
    const size_t insult = say(ann, "insult");
    hear(bob, insult);
    hear(carl, insult);
    act(carl, message_delete, insult);
    member_set("carl", false);
    hear(bob, say(ann, "without carl"));
    assert_true(forgets(bob, insult));
}

static void so_does_that_of_a_member_who_could_not_read_the_message(void **state)
{
    (void)state;
    const size_t insult = say(ann, "insult");
    hear(bob, insult);
    member_set("carl", true);
    hear(bob, say(ann, "with carl"));
    act(carl, message_delete, insult);
    member_set("carl", false);
    assert_true(forgets(bob, insult));
}

static void a_former_admin_deletes_nothing_from_after_leaving(void **state)
{
    (void)state;
    member_set("carl", true);
    hear(carl, say(ann, "with carl"));
    member_set("carl", false);
    const size_t later = say(ann, "without carl");
    assert_string_equal(hear(bob, later), "without carl");
    act(carl, message_delete, later);
    assert_false(forgets(bob, later));
}

static void a_deletion_that_the_nodes_rejected_counts_for_nothing(void **state)
{
    (void)state;
    const size_t message = say(ann, "kept");
    hear(bob, message);
    struct doing doing = {.task = {.message = sents[message].id, .change = next_id("bob")}};
    doing_begin(bob, &doing, message_delete);
    while (!doing.is_done) {
        world_step_but(bob, bob->ask.type == ASK_DELETE ? ERR_NOT_THE_SENDER : COLUMBA_OK);
    }
    assert_false(forgets(ann, message));
}

/* ---- joiners ---- */

static struct device *phone_replaced(struct device *phone)
{
    struct device *successor = published(phone->user, "new");
    assert_string_equal(person_do(phone, people_link, "new", digits_of(successor)).said, "");
    unlink_by(successor, "phone");
    return successor;
}

static void a_joiners_texts_are_read_after_the_phone_is_replaced(void **state)
{
    (void)state;
    hear(bob, say(ann, "before"));
    member_set("carl", true);
    const size_t hello = say_at(carl, "hello", world_unix_ms());
    const size_t edit = amend(carl, TEXT_EDIT, hello, "hello all");
    const size_t too_late = say_at(carl, "too late", in_an_hour_ms());
    device_close(phone_replaced(carl));
    assert_string_equal(hear(bob, hello), "hello");
    assert_string_equal(hear(bob, edit), "hello all");
    assert_int_equal(hear(bob, too_late)[0], '[');
}

/* The nodes show the thief the device list from before the removal. */
static void a_later_message_of_an_earlier_epoch_exposes_a_backdated_join(void **state)
{
    (void)state;
    struct entry *list = register_of(roster_name("carl"), false);
    const uint64_t before_ms = world_unix_ms();
    device_close(phone_replaced(carl));
    const size_t size = list->size;
    uint8_t *whole = copy_of(list->value, size);
    hear(bob, say_at(ann, "after the removal", in_an_hour_ms()));
    register_set(list, "", 0);
    member_set("carl", true);
    const size_t forged = say_at(carl, "forged", before_ms);
    register_set(list, whole, size);
    assert_int_equal(hear(bob, forged)[0], '[');
    free(whole);
}

/* ---- rotations of the cluster key ---- */

static struct identity cluster;

static void identity_issue(struct device *device, struct identity *out_identity)
{
    *out_identity = trust_somebody(&cluster, CERTIFICATE_USER, device->user, 0);
    device_speak_as(device, out_identity);
}

static struct device *certified(const char *user, const char *name, struct identity *out_identity)
{
    struct device *device = device_of(user, name);
    identity_issue(device, out_identity);
    publish(device);
    return device;
}

static void link_by(struct device *by, const struct device *device)
{
    assert_string_equal(person_do(by, people_link, device->name, digits_of(device)).said, "");
}

static void two_rotations_need_no_reset_and_alarm_nobody(void **state)
{
    (void)state;
    struct identity identities[5];
    struct known known;
    cluster = trust_cluster(1);
    struct device *phone = certified("dora", "phone", &identities[0]);
    struct device *laptop = certified("dora", "laptop", &identities[1]);
    struct device *sold = certified("dora", "sold", &identities[2]);
    struct device *friend = certified("fred", "phone", &identities[3]);
    link_by(phone, laptop);
    link_by(phone, sold);
    unlink_by(phone, "sold");
    person_do(friend, people_tell, "dora", NULL);
    assert_int_equal(known_verify(friend, slice_of_text("dora"), true), COLUMBA_OK);
    const struct entry *list = register_of(roster_name("dora"), false);
    for (unsigned rotation = 0; rotation < 2; rotation++) {
        cluster = trust_next(&cluster, UINT64_MAX);
        const uint64_t revision = list->revision;
        identity_issue(phone, &identities[0]);
        identity_issue(friend, &identities[3]);
        publish(phone);
        publish(laptop); /* with its earlier identity */
        identity_issue(laptop, &identities[1]);
        publish(laptop);
        assert_int_equal(list->revision, revision + 1);
    }
    struct device *stranger = certified("sam", "phone", &identities[4]);
    person_do(stranger, people_tell, "dora", NULL);
    assert_true(known_read(stranger, slice_of_text("dora"), &known));
    assert_int_equal(known.roster.device_count, 2);
    assert_int_equal(known.roster.devices[0].kind, ROSTER_BEGIN);
    assert_true(known_had(stranger, slice_of_text("dora"),
                          mls_identity_signature_key(sold->identity))); /* as reports need */
    person_do(friend, people_tell, "dora", NULL);
    assert_int_equal(file_number(friend, "SELECT count(*) FROM notices"), 0);
    assert_int_equal(file_number(friend, "SELECT sum(is_verified) FROM users"), 1);
    struct device *const all[] = {phone, laptop, sold, friend, stranger};
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        device_close(all[i]);
    }
}

int test_secure_acts(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_deletion_and_a_hiding_hold_after_the_phone_is_replaced),
        TEST(a_removed_device_never_deletes_a_later_message),
        TEST(a_device_does_not_outlast_its_removal_by_dating_it_ahead),
        TEST(a_slow_clock_does_not_date_a_removal_back),
        TEST(an_admins_deletion_holds_after_the_admin_has_left),
        TEST(so_does_that_of_a_member_who_could_not_read_the_message),
        TEST(a_former_admin_deletes_nothing_from_after_leaving),
        TEST(a_deletion_that_the_nodes_rejected_counts_for_nothing),
        TEST(a_joiners_texts_are_read_after_the_phone_is_replaced),
        TEST(a_later_message_of_an_earlier_epoch_exposes_a_backdated_join),
        TEST(two_rotations_need_no_reset_and_alarm_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
