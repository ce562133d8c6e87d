/* An edit or a reaction is encrypted only for users who could read its message. */
#include "secure_trio.h"

#define NEWCOMER_TEXT "carl joined after this message was sent"

static struct doing change_try(struct device *device, uint8_t kind, size_t number)
{
    const struct slice body =
        kind == TEXT_EDIT ? content_of(device->user, "secret") : slice_of_text("secret");
    struct doing doing = {.task = {.kind = kind,
                                   .message = sents[number].id,
                                   .change = next_id(device->user),
                                   .body = body}};
    all_read(device);
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    return doing;
}

static void assert_rejected(struct device *device, uint8_t kind, size_t number)
{
    const size_t before = sent_count;
    const struct doing doing = change_try(device, kind, number);
    assert_int_equal(doing.code, COLUMBA_ERROR_NOT_ALLOWED);
    assert_non_null(strstr(doing.said, NEWCOMER_TEXT));
    assert_int_equal(sent_count, before);
}

static void file_change(struct device *device, const char *sql)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do_once(&device->database, sql);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
}

/* As a modified client that the nodes help: it gives every ciphertext to MLS, past all of the
 * library's checks. */
static size_t decryptable_count(struct device *device)
{
    size_t count = 0;
    const struct doing look = person_do(device, group_look, "", NULL);
    assert_string_equal(look.said, "");
    for (size_t i = 0; i < sent_count; i++) {
        struct mls_event event;
        const struct slice sealed = slice_of(sents[i].body, sents[i].size);
        count += mls_group_process(device->group->mls, sealed, &event) == MLS_OK;
        mls_event_clear(&event);
    }
    return count;
}

static void a_modified_client_decrypts_no_change_of_an_earlier_message(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "the party is on Firday");
    assert_string_equal(hear(bob, earlier), "the party is on Firday");
    assert_string_equal(change(ann, members_add, "carl"), "");
    (void)change_try(ann, TEXT_EDIT, earlier);
    (void)change_try(ann, TEXT_REACTION, earlier);
    (void)change_try(bob, TEXT_REACTION, earlier);
    say(ann, "welcome");
    assert_int_equal(decryptable_count(carl), 1);
}

static void later_messages_can_be_changed_and_reactions_withdrawn(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    assert_string_equal(change(bob, members_add, "carl"), "");
    const size_t later = say(ann, "later");
    restart(&ann, "ann");
    assert_rejected(ann, TEXT_EDIT, earlier);
    assert_string_equal(hear(carl, amend(ann, TEXT_EDIT, later, "edited")), "edited");
    assert_string_equal(hear(bob, later), "later");
    assert_string_equal(hear(bob, earlier), "earlier");
    assert_rejected(bob, TEXT_REACTION, earlier);
    assert_string_equal(hear(ann, amend(bob, TEXT_REACTION, later, "yes")), "yes");
    assert_string_equal(hear(ann, amend(bob, TEXT_REACTION, earlier, "")), "");
}

static void a_user_who_joins_without_a_welcome_is_a_newcomer(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    member_set("carl", true);
    struct doing join = say_begin(carl, "here I am");
    join.task.join = JOIN_ALLOWED;
    say_doing(carl, join);
    assert_rejected(ann, TEXT_EDIT, earlier);
}

static void a_user_whom_the_change_itself_would_add_is_a_newcomer(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    member_set("carl", true);
    assert_rejected(ann, TEXT_EDIT, earlier);
}

static void only_a_present_newcomer_prevents_changes(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_string_equal(hear(bob, amend(ann, TEXT_EDIT, earlier, "edited")), "edited");
    const size_t during_absence = say(ann, "while carl is out");
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_rejected(ann, TEXT_EDIT, during_absence);
}

static void a_new_device_of_a_reader_reads_and_makes_changes(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    assert_string_equal(hear(bob, earlier), "earlier");
    struct device *laptop = linked(bob, "laptop");
    assert_string_equal(hear(laptop, amend(ann, TEXT_EDIT, earlier, "edited")), "edited");
    assert_string_equal(hear(ann, amend(laptop, TEXT_REACTION, earlier, "yes")), "yes");
    device_close(laptop);
}

static void a_reader_who_replaces_all_devices_is_no_newcomer(void **state)
{
    (void)state;
    static struct identity of_ann;
    static struct identity of_bob;
    const struct identity cluster = trust_cluster(1);
    of_ann = trust_somebody(&cluster, CERTIFICATE_USER, "ann", 0);
    of_bob = trust_somebody(&cluster, CERTIFICATE_USER, "bob", 0);
    device_speak_as(ann, &of_ann);
    device_speak_as(bob, &of_bob);
    publish(ann);
    publish(bob);
    const size_t earlier = say(ann, "earlier");
    struct device *laptop = device_of("bob", "laptop");
    device_speak_as(laptop, &of_bob);
    publish(laptop);
    const struct doing reset = person_do(laptop, people_reset, "", NULL);
    assert_string_equal(reset.said, "");
    const struct doing alert = person_do(laptop, alerts_write, "", NULL);
    assert_string_equal(alert.said, "");
    assert_string_equal(hear(laptop, amend(ann, TEXT_EDIT, earlier, "edited")), "edited");
    device_close(laptop);
}

static void a_device_that_came_after_the_newcomer_uses_the_join_times(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    assert_string_equal(change(ann, members_add, "carl"), "");
    members_joined_ms[member_find("carl")] = columba_message_id_unix_ms(&sents[earlier].id) + 1;
    const size_t later = say(ann, "later");
    struct device *laptop = linked(ann, "laptop");
    assert_rejected(laptop, TEXT_EDIT, earlier);
    assert_string_equal(hear(carl, amend(laptop, TEXT_EDIT, later, "edited")), "edited");
    device_close(laptop);
}

/* The nodes of these tests say that everybody has always been a member. */
static void a_message_in_a_key_file_of_format_15_is_protected(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    file_change(ann, "DROP TRIGGER arrivals_gone; DROP TABLE arrivals;"
                     " ALTER TABLE texts DROP COLUMN owner; ALTER TABLE texts DROP COLUMN epoch;"
                     " PRAGMA user_version = 15");
    restart(&ann, "ann");
    assert_string_equal(hear(ann, earlier), "earlier");
    assert_string_equal(hear(bob, amend(ann, TEXT_EDIT, earlier, "edited")), "edited");
    clock_stops(ann);
    still_s = columba_message_id_unix_ms(&sents[earlier].id) / 1000;
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_rejected(ann, TEXT_EDIT, earlier);
}

int test_secure_audience(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_modified_client_decrypts_no_change_of_an_earlier_message),
        TEST(later_messages_can_be_changed_and_reactions_withdrawn),
        TEST(a_user_who_joins_without_a_welcome_is_a_newcomer),
        TEST(a_user_whom_the_change_itself_would_add_is_a_newcomer),
        TEST(only_a_present_newcomer_prevents_changes),
        TEST(a_new_device_of_a_reader_reads_and_makes_changes),
        TEST(a_reader_who_replaces_all_devices_is_no_newcomer),
        TEST(a_device_that_came_after_the_newcomer_uses_the_join_times),
        TEST(a_message_in_a_key_file_of_format_15_is_protected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
