/* Only users who could read a message can decrypt its edits and reactions. */
#include "secure_trio.h"

static struct doing reading(struct device *device, size_t number)
{
    struct doing doing = {.task = {.kind = sents[number].kind,
                                   .message = sents[number].id,
                                   .from = "ann",
                                   .body = slice_of(sents[number].body, sents[number].size)}};
    doing_begin(device, &doing, message_read);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    return doing;
}

/* Of a change by ann. Carl is in the group, so MLS decrypts it for him. */
static void assert_hidden_from_carl(size_t number)
{
    const struct doing doing = reading(carl, number);
    assert_int_equal(doing.task.problem, ERR_WRONG_KEY);
    assert_non_null(strstr(doing.task.problem_text, "lacks the key"));
    assert_string_equal(refusals_of(carl), "00000000");
}

/* The device knows that carl is new, but lacks the message's secret. Nothing leaves it. */
static void assert_edit_rejected(struct device *device, size_t number)
{
    struct doing doing = {.task = {.kind = TEXT_EDIT,
                                   .message = sents[number].id,
                                   .change = next_id(device->user),
                                   .body = content_of(device->user, "corrected")}};
    const size_t count = sent_count;
    all_read(device);
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    assert_int_equal(sent_count, count);
    assert_non_null(strstr(doing.said, "lacks the message's key"));
}

static void file_change(struct device *device, const char *sql)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do_once(&device->database, sql);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
}

/* As a modified client that the nodes help: it gives every ciphertext to MLS, past all of the
 * library's checks. */
static size_t decryptable_count(struct device *device, const char *text)
{
    size_t count = 0;
    const struct doing look = person_do(device, group_look, "", NULL);
    assert_string_equal(look.said, "");
    for (size_t i = 0; i < sent_count; i++) {
        struct mls_event event;
        const struct slice sealed = slice_of(sents[i].body, sents[i].size);
        if (mls_group_process(device->group->mls, sealed, &event) == MLS_OK) {
            count += memmem(event.data.data, event.data.size, text, strlen(text)) != NULL;
        }
        mls_event_clear(&event);
    }
    return count;
}

static void a_modified_client_decrypts_no_change_of_an_earlier_message(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "the party is on Firday");
    assert_string_equal(change(ann, members_add, "carl"), "");
    amend(ann, TEXT_EDIT, earlier, "the party is on Friday");
    amend(ann, TEXT_REACTION, earlier, "party!");
    say(ann, "welcome to the party");
    assert_int_equal(decryptable_count(carl, "party"), 1);
}

static void readers_open_changes_after_they_have_confirmed_the_message(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    assert_string_equal(hear(bob, earlier), "earlier");
    assert_int_equal(file_texts_given(bob), COLUMBA_OK);
    assert_string_equal(change(bob, members_add, "carl"), "");
    const size_t later = say(ann, "later");
    restart(&ann, "ann");
    restart(&bob, "bob");
    const size_t edit = amend(ann, TEXT_EDIT, earlier, "secret");
    assert_string_equal(hear(bob, edit), "secret");
    assert_string_equal(hear(ann, edit), "secret");
    assert_hidden_from_carl(edit);
    char longest[COLUMBA_REACTION_MAX_BYTES + 1] = {0};
    memset(longest, 'x', COLUMBA_REACTION_MAX_BYTES);
    const size_t reaction = amend(ann, TEXT_REACTION, earlier, longest);
    assert_true(sents[reaction].size < REACTION_MARK_MAX_BYTES);
    assert_string_equal(hear(bob, reaction), longest);
    assert_hidden_from_carl(reaction);
    assert_string_equal(hear(ann, amend(bob, TEXT_REACTION, earlier, "ok")), "ok");
    assert_string_equal(hear(carl, amend(ann, TEXT_EDIT, later, "edited")), "edited");
    assert_string_equal(hear(ann, amend(carl, TEXT_REACTION, earlier, "yes")), "yes");
}

static void a_deleted_message_leaves_no_secret(void **state)
{
    (void)state;
    const char *count = "SELECT count(*) FROM texts WHERE length(secret) > 0";
    const struct task task = {.message = sents[say(ann, "earlier")].id};
    assert_int_equal(file_number(ann, count), 1);
    assert_int_equal(file_texts_forget(ann, &task), COLUMBA_OK);
    assert_int_equal(file_number(ann, count), 0);
}

static void a_user_who_joins_without_a_welcome_is_a_newcomer(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    member_set("carl", true);
    struct doing join = say_begin(carl, "here I am");
    join.task.join = JOIN_ALLOWED;
    say_doing(carl, join);
    assert_hidden_from_carl(amend(ann, TEXT_EDIT, earlier, "secret"));
}

static void a_user_whom_the_change_itself_would_add_is_a_newcomer(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    member_set("carl", true);
    assert_hidden_from_carl(amend(ann, TEXT_EDIT, earlier, "secret"));
}

static void only_a_present_newcomer_causes_a_wrap(void **state)
{
    (void)state;
    const size_t earlier = say(ann, "earlier");
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_string_equal(hear(bob, amend(ann, TEXT_EDIT, earlier, "edited")), "edited");
    const size_t during_absence = say(ann, "while carl is out");
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_hidden_from_carl(amend(ann, TEXT_EDIT, during_absence, "secret"));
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
    assert_edit_rejected(laptop, earlier);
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
                     " ALTER TABLE unvouched DROP COLUMN has_returned;"
                     " DROP TABLE titles; DROP TABLE title_keys;"
                     " DROP TABLE readers; DROP TABLE former_keys; ALTER TABLE texts DROP number;"
                     " ALTER TABLE texts DROP COLUMN secret; PRAGMA user_version = 15");
    restart(&ann, "ann");
    assert_string_equal(hear(ann, earlier), "earlier");
    assert_string_equal(hear(bob, amend(ann, TEXT_EDIT, earlier, "edited")), "edited");
    clock_stops(ann);
    still_s = columba_message_id_unix_ms(&sents[earlier].id) / 1000;
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_edit_rejected(ann, earlier);
}

int test_secure_audience(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_modified_client_decrypts_no_change_of_an_earlier_message),
        TEST(readers_open_changes_after_they_have_confirmed_the_message),
        TEST(a_deleted_message_leaves_no_secret),
        TEST(a_user_who_joins_without_a_welcome_is_a_newcomer),
        TEST(a_user_whom_the_change_itself_would_add_is_a_newcomer),
        TEST(only_a_present_newcomer_causes_a_wrap),
        TEST(a_new_device_of_a_reader_reads_and_makes_changes),
        TEST(a_reader_who_replaces_all_devices_is_no_newcomer),
        TEST(a_device_that_came_after_the_newcomer_uses_the_join_times),
        TEST(a_message_in_a_key_file_of_format_15_is_protected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
