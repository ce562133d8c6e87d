/*
 * A message that the nodes keep from a device is noticed, and what is missing for a good reason is
 * not. Part of test_secure.
 */
#include "secure_trio.h"

static uint64_t missed_now(struct device *device)
{
    struct refusals refusals;
    withheld_judge(device);
    assert_int_equal(refusals_read(device, &refusals), COLUMBA_OK);
    return refusals.counts[REFUSED_WITHHELD];
}

static uint64_t missed_later(struct device *device)
{
    clock_looks += WITHHELD_AFTER_S;
    return missed_now(device);
}

static void bob_reads(const char *text)
{
    assert_string_equal(hear(bob, say(ann, text)), text);
}

static void deed(struct device *device, task_step step, size_t number)
{
    struct doing doing = {
        .task = {.message = sents[number].id, .change = next_id(device->user), .from = "ann"}};
    doing_begin(device, &doing, step);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
}

static bool notice_count(void *context, struct slice user, struct slice text, bool is_problem)
{
    (void)text;
    *(unsigned *)context += is_problem && slice_equal(user, slice_of_text("ann"));
    return true;
}

static void what_does_not_come_is_counted_and_told_once(void **state)
{
    (void)state;
    unsigned told = 0;
    bob_reads("one");
    say(ann, "two");
    bob_reads("three");
    say(ann, "four");
    device_close(ann);
    ann = device_of("ann", "phone");
    bob_reads("five");
    assert_int_equal(missed_now(bob), 0);
    device_close(bob);
    bob = device_of("bob", "phone");
    assert_int_equal(missed_later(bob), 2);
    bob_reads("six");
    assert_int_equal(missed_later(bob), 2);
    assert_int_equal(known_notices(bob, notice_count, &told), COLUMBA_OK);
    assert_int_equal(told, 1);
}

static void what_comes_late_is_not_missed(void **state)
{
    (void)state;
    bob_reads("one");
    const size_t late = say(ann, "two");
    bob_reads("three");
    assert_int_equal(missed_now(bob), 0);
    hear(bob, late);
    assert_int_equal(missed_later(bob), 0);
}

static void attempts_edits_and_reactions_are_not_missed(void **state)
{
    (void)state;
    bob_reads("one");
    const size_t first = sent_count - 1;
    struct doing failed = say_begin(ann, "never");
    doing_begin(ann, &failed, message_send);
    while (!failed.is_done) {
        world_step_but(ann, ann->ask.type == ASK_SEND ? ERR_TIMEOUT : COLUMBA_OK);
    }
    assert_int_equal(failed.code, COLUMBA_ERROR_TIMEOUT);
    amend(ann, TEXT_EDIT, first, "uno");
    amend(ann, TEXT_REACTION, first, "+1");
    bob_reads("two");
    assert_int_equal(missed_later(bob), 0);
}

static void a_deletion_excuses_if_it_is_signed(void **state)
{
    (void)state;
    bob_reads("one");
    const size_t deleted = say(ann, "deleted");
    deed(ann, message_delete, deleted);
    deed(bob, deletion_read, deleted);
    bob_reads("two");
    const size_t hidden = say(ann, "hidden");
    bob_reads("three");
    deed(bob, message_hide, hidden);
    deed(bob, hiding_read, hidden);
    assert_int_equal(missed_later(bob), 0);
    const size_t withheld = say(ann, "withheld");
    deed(bob, deletion_read, withheld);
    deed(bob, hiding_read, withheld);
    bob_reads("four");
    assert_int_equal(missed_later(bob), 1);
}

static void what_a_device_deleted_before_it_was_put_out_is_not_missed(void **state)
{
    (void)state;
    struct device *laptop = linked(ann, "laptop");
    bob_reads("one");
    const size_t deleted = say(ann, "deleted");
    deed(laptop, message_delete, deleted);
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    deed(bob, deletion_read, deleted);
    bob_reads("two");
    assert_int_equal(missed_later(bob), 0);
    device_close(laptop);
}

static void what_was_sent_while_a_device_was_out_is_not_missed(void **state)
{
    (void)state;
    bob_reads("one");
    assert_string_equal(change(ann, members_remove, "bob"), "");
    say(ann, "without bob and carl");
    assert_string_equal(change(ann, members_add, "bob"), "");
    assert_string_equal(change(ann, members_add, "carl"), "");
    bob_reads("two");
    assert_string_equal(hear(carl, sent_count - 1), "two");
    assert_int_equal(missed_later(bob), 0);
    assert_int_equal(missed_later(carl), 0);
}

static void what_has_had_its_time_is_not_missed(void **state)
{
    (void)state;
    const struct content content = {
        .type = COLUMBA_TYPE_TEXT, .sender = slice_of_text("ann"), .lifetime_s = 1};
    uint8_t bytes[64];
    content_encode(&content, bytes);
    bob_reads("one");
    struct doing brief = say_begin(ann, "");
    brief.task.body = slice_of(bytes, content_size(&content));
    doing_begin(ann, &brief, message_send);
    doing_end(ann, &brief);
    bob_reads("two");
    assert_int_equal(missed_later(bob), 0);

    retention_s = 3000;
    const size_t old = say(ann, "an hour old");
    retention_s = 0;
    clock_looks = columba_message_id_unix_ms(&sents[old].id) / 1000 + 3600 - (uint64_t)time(NULL);
    bob_reads("three");
    assert_int_equal(missed_later(bob), 0);
    say(ann, "withheld");
    retention_s = 1;
    bob_reads("four");
    assert_int_equal(missed_later(bob), 1);
}

/* Sent again under the id that it had, it names a later one. */
static void a_newcomer_does_not_miss_what_an_old_id_names(void **state)
{
    (void)state;
    struct doing again = say_begin(ann, "at last");
    say(ann, "before carl");
    assert_string_equal(change(ann, members_add, "carl"), "");
    doing_begin(ann, &again, message_send);
    doing_end(ann, &again);
    assert_string_equal(hear(carl, sent_count - 1), "at last");
    assert_int_equal(missed_later(carl), 0);
}

static bool has_own_text(struct device *device, size_t number)
{
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct id id = id_in(&sents[number].id);
    return file_own_text(device, &garden, &id, sents[number].kind,
                         slice_of(sents[number].body, sents[number].size), &device->arena, NULL)
               .size > 0;
}

static void what_is_deleted_or_over_leaves_the_senders_file(void **state)
{
    (void)state;
    const size_t kept = say(ann, "kept"), deleted = say(ann, "deleted");
    deed(ann, message_delete, deleted);
    assert_false(has_own_text(ann, deleted));
    struct doing brief = say_begin(ann, "brief");
    brief.task.message = columba_message_id_make((uint64_t)time(NULL) * 1000 - 5000, 1, "ann");
    retention_s = 1;
    doing_begin(ann, &brief, message_send);
    doing_end(ann, &brief);
    const size_t edit = amend(ann, TEXT_EDIT, sent_count - 1, "briefer");
    device_close(ann);
    ann = device_of("ann", "phone");
    assert_false(has_own_text(ann, edit - 1));
    assert_false(has_own_text(ann, edit));
    assert_true(has_own_text(ann, kept));
}

/* The nodes make a device up, that signs in Ann's name. */
static void a_strangers_signature_excuses_nothing(void **state)
{
    (void)state;
    struct entry *roster = register_of(roster_name("ann"), false);
    const size_t size = roster->size;
    uint8_t *hers = copy_of(roster->value, size);
    bob_reads("one");
    const size_t two = say(ann, "two");
    bob_reads("three");
    register_set(roster, "", 0);
    struct device *ghost = published("ann", "ghost");
    deed(ghost, message_delete, two);
    register_set(roster, hers, size);
    deed(bob, deletion_read, two);
    assert_int_equal(missed_later(bob), 1);
    device_close(ghost);
    free(hers);
}

int test_secure_withheld(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_does_not_come_is_counted_and_told_once),
        TEST(what_comes_late_is_not_missed),
        TEST(attempts_edits_and_reactions_are_not_missed),
        TEST(a_deletion_excuses_if_it_is_signed),
        TEST(what_a_device_deleted_before_it_was_put_out_is_not_missed),
        TEST(what_was_sent_while_a_device_was_out_is_not_missed),
        TEST(what_has_had_its_time_is_not_missed),
        TEST(a_newcomer_does_not_miss_what_an_old_id_names),
        TEST(what_is_deleted_or_over_leaves_the_senders_file),
        TEST(a_strangers_signature_excuses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
