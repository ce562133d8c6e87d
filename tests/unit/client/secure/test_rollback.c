/* A device whose file was put back from a backup. Readers take each key once: that they read what
 * it sends afterwards shows that it has used none twice. */
#include "secure_world.h"

static struct device *ann, *bob;

static int begin(void **state)
{
    (void)state;
    world_begin();
    member_set("ann", true);
    member_set("bob", true);
    ann = published("ann", "phone");
    bob = published("bob", "phone");
    return 0;
}

static int end(void **state)
{
    (void)state;
    device_close(ann);
    device_close(bob);
    world_end();
    return 0;
}

static void in_folder(const char *what)
{
    char command[200];
    snprintf(command, sizeof(command), "cd %s && %s", folder, what);
    assert_int_equal(system(command), 0);
}

/* While the device runs. */
static void backup(void)
{
    in_folder("mkdir -p backup && cp ann-phone* backup");
}

static void restart(void)
{
    device_close(ann);
    ann = published("ann", "phone");
}

static void restore(void)
{
    device_close(ann);
    in_folder("cp backup/* .");
    ann = device_of("ann", "phone");
}

static void tells(struct device *from, struct device *to, const char *text)
{
    assert_string_equal(hear(to, say(from, text)), text);
}

static bool notice_count(void *count, struct slice user, struct slice text, bool is_problem)
{
    (void)user;
    (void)is_problem;
    *(unsigned *)count += memmem(text.data, text.size, "backup", 6) != NULL;
    return true;
}

static unsigned notices(void)
{
    unsigned count = 0;
    assert_int_equal(known_notices(ann, notice_count, &count), COLUMBA_OK);
    return count;
}

static void it_takes_new_keys_once_and_reads_what_it_missed(void **state)
{
    (void)state;
    tells(ann, bob, "one");
    backup();
    tells(ann, bob, "two");
    size_t missed = say(bob, "meanwhile");
    uint64_t epoch = mls_group_epoch(bob->group->mls);
    restore();
    tells(ann, bob, "three");
    assert_string_equal(hear(ann, missed), "meanwhile");
    restart();
    tells(ann, bob, "four");
    assert_int_equal(mls_group_epoch(bob->group->mls), epoch + 1);
    assert_int_equal(notices(), 1);
    backup();
    tells(ann, bob, "five");
    restore();
    tells(ann, bob, "six");
}

static void a_welcome_that_is_taken_again_gives_no_key_twice(void **state)
{
    (void)state;
    backup();
    size_t first = say(bob, "welcome");
    tells(ann, bob, "one");
    restore();
    publish(ann);
    restart();
    assert_string_equal(hear(ann, first), "welcome");
    tells(ann, bob, "two");
}

/* It meets commits of its own, of which it knows nothing. */
static void the_same_backup_serves_again_and_again(void **state)
{
    (void)state;
    tells(ann, bob, "one");
    backup();
    for (unsigned i = 0; i < 4; i++) {
        tells(ann, bob, "again");
        tells(bob, ann, "heard");
        restore();
    }
}

static void return_begin(struct device *device)
{
    assert_true(file_group(device));
    group_return(device, task_finish);
}

/* To the old copy, that is its own removal. */
static void it_comes_back_where_it_has_replaced_itself(void **state)
{
    (void)state;
    tells(ann, bob, "one");
    backup();
    assert_string_equal(person_do(ann, return_begin, "", NULL).said, "");
    tells(ann, bob, "two");
    restore();
    struct doing early = say_begin(ann, "before it has read");
    doing_begin(ann, &early, message_send);
    doing_end(ann, &early);
    assert_int_equal(early.code, COLUMBA_ERROR_STALE_MEMBERS);
    tells(ann, bob, "by sending");
    restore();
    publish(ann);
    hear(ann, say(bob, "lost"));
    tells(bob, ann, "by reading");
}

static void it_comes_back_where_it_was_added_by_a_package_that_it_lacks(void **state)
{
    (void)state;
    device_close(ann);
    member_set("carl", true);
    ann = device_of("carl", "phone");
    in_folder("mkdir backup && cp carl-phone* backup");
    publish(ann);
    size_t lost = say(bob, "lost");
    device_close(ann);
    in_folder("cp backup/* .");
    ann = published("carl", "phone");
    hear(ann, lost);
    tells(bob, ann, "back");
}

static void it_does_not_come_back_where_it_was_removed(void **state)
{
    (void)state;
    tells(ann, bob, "one");
    backup();
    tells(ann, bob, "two");
    assert_string_equal(change(bob, members_remove, "ann"), "");
    restore();
    publish(ann);
    assert_string_not_equal(hear(ann, say(bob, "secret")), "secret");
    assert_string_not_equal(hear(ann, say(bob, "secret")), "secret");
}

static void a_crash_is_no_restore(void **state)
{
    (void)state;
    tells(ann, bob, "one");
    for (unsigned steps = 0; steps < 10; steps++) {
        struct doing doing = say_begin(ann, "cut off");
        doing_begin(ann, &doing, message_send);
        for (unsigned i = 0; i < steps; i++) {
            world_step(ann);
        }
        world_do(ann);
        restart();
    }
    assert_int_equal(notices(), 0);
}

static void text_stop_behind(struct device *device, const char *text)
{
    static struct doing doing;
    size_t before = sent_count;
    doing = say_begin(device, text);
    doing_begin(device, &doing, message_send);
    while (sent_count == before) {
        assert_true(world_step(device));
    }
}

/* The program ends with the text at the nodes, and with its count there only if it went before. */
static void a_text_that_was_never_counted_gives_no_key_twice(void **state)
{
    (void)state;
    for (unsigned texts_before = 0; texts_before < 3; texts_before++) {
        tells(ann, bob, "long ago");
        restart();
        for (unsigned i = 0; i < texts_before; i++) {
            tells(ann, bob, "counted");
        }
        backup();
        text_stop_behind(ann, "cut off");
        assert_string_equal(hear(bob, sent_count - 1), "cut off");
        restore();
        tells(ann, bob, "afterwards");
    }
}

static void no_second_text_leaves_before_a_count_is_there(void **state)
{
    (void)state;
    tells(ann, bob, "one");
    backup();
    text_stop_behind(ann, "its count is lost");
    const struct columba_error_info lost = {.code = COLUMBA_ERROR_UNAVAILABLE};
    device_answer(ann, &(struct answer){.error = &lost});
    assert_true(list_is_empty(&ann->tasks));
    text_stop_behind(ann, "the next");
    assert_string_equal(hear(bob, sent_count - 1), "the next");
    restore();
    tells(ann, bob, "afterwards");
    assert_int_equal(notices(), 1);
}

/* One round of questions before a text, and one with it. */
static void a_text_waits_for_no_count(void **state)
{
    (void)state;
    tells(ann, bob, "one");
    tells(ann, bob, "two");
    struct doing doing = say_begin(ann, "three");
    doing_begin(ann, &doing, message_send);
    assert_int_equal(ann->series.count, 2);
    world_step(ann);
    world_step(ann);
    assert_int_equal(ann->ask.type, ASK_SEND);
    assert_int_equal(ann->series.count, 2);
    doing_end(ann, &doing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(it_takes_new_keys_once_and_reads_what_it_missed),
        TEST(a_welcome_that_is_taken_again_gives_no_key_twice),
        TEST(the_same_backup_serves_again_and_again),
        TEST(it_comes_back_where_it_has_replaced_itself),
        TEST(it_comes_back_where_it_was_added_by_a_package_that_it_lacks),
        TEST(it_does_not_come_back_where_it_was_removed),
        TEST(a_crash_is_no_restore),
        TEST(a_text_that_was_never_counted_gives_no_key_twice),
        TEST(no_second_text_leaves_before_a_count_is_there),
        TEST(a_text_waits_for_no_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
