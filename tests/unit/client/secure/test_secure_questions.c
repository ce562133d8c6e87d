/*
 * Of test_secure: what each task asks of the nodes, in which order, and nothing more. A word is a
 * table or a register (device.h), an epoch's by its number; behind it
 *
 *   ! is written    ? is lost to another    ^ is announced    * is scanned    ~ after a pause
 */
#include "secure_trio.h"

static void register_word(const char *name, char *out)
{
    const bool is_epoch = strncmp(name, "mls epoch", 9) == 0;
    sscanf(is_epoch ? strrchr(name, ' ') : name + 4, "%15s", out);
}

static void question_word(const struct ask *ask, char *out)
{
    static const char *const words[] = {
        [ASK_CONVERSATION] = "version", [ASK_MEMBERS] = "members", [ASK_ADD] = "ADD",
        [ASK_REMOVE] = "REMOVE",        [ASK_SEND] = "SEND",       [ASK_DELETE] = "DELETE",
        [ASK_INBOX] = "inbox"};
    if (ask->type == ASK_REGISTER) {
        register_word(ask->of.name, out);
    } else if (ask->type == ASK_REGISTER_CHANGE) {
        const struct columba_cas_change *cas = &ask->of.cas;
        register_word(cas->name, out);
        strcat(out, register_of(cas->name, true)->revision != cas->revision ? "?"
                    : cas->value_bytes == strlen(ANNOUNCEMENT)              ? "^"
                                                                            : "!");
    } else if (ask->type == ASK_PUT) {
        sprintf(out, "%s!", ask->of.write.table + 4);
    } else if (ask->type == ASK_GET) {
        strcpy(out, ask->of.read.table + 4);
    } else if (ask->type == ASK_SCAN) {
        sprintf(out, "%s*", ask->of.range.table + 4);
    } else {
        assert_non_null(words[ask->type]);
        strcpy(out, words[ask->type]);
    }
    strcat(out, ask->after_ms > 0 ? "~" : "");
}

/* Up to the task's end. The same word again is a "+". */
static const char *questions(struct device *device, const struct doing *doing)
{
    static char text[1000];
    char word[32], before[32] = "";
    for (strcpy(text, " "); !doing->is_done; strcpy(before, word)) {
        question_word(&device->ask, word);
        assert_true(strlen(text) + sizeof(word) < sizeof(text) && world_step(device));
        const bool is_same = strcmp(word, before) == 0;
        strcat(strcat(text, is_same ? "+" : " "), is_same ? "" : word);
    }
    return strcat(text, doing->code != COLUMBA_ERROR_OK ? " FAILS" : "") + strspn(text, " ");
}

static struct doing begun;

static void say_begins(struct device *device)
{
    begun = say_begin(device, "hello");
    all_read(device);
    doing_begin(device, &begun, message_send);
}

static const char *to_say(struct device *device)
{
    say_begins(device);
    return questions(device, &begun);
}

static const char *to(struct device *device, task_step step, const char *name)
{
    device->updated = 0;
    change_begin(device, &begun, step, name);
    return questions(device, &begun);
}

/* Of the last that was sent. */
static const char *to_do(struct device *device, task_step step)
{
    const struct sent *sent = &sents[sent_count - 1];
    begun = (struct doing){.task = {.message = sent->id,
                                    .from = sent->from,
                                    .body = slice_of(sent->body, sent->size)}};
    doing_begin(device, &begun, step);
    return questions(device, &begun);
}

#define ASKS assert_string_equal

/* No time passes, and no roster is fresh yet. */
static int begin_still(void **state)
{
    begin(state);
    clock_stops(ann);
    clock_stops(bob);
    clock_stops(carl);
    still_s += 1000;
    return 0;
}

static void two_are_at_rest(void)
{
    hear(bob, say(ann, "first"));
    say(ann, "second");
    say(bob, "third");
}

#undef TEST
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_still, end)

static void what_is_asked_as_members_talk_come_and_go(void **state)
{
    (void)state;
    ASKS(to_say(ann), "welcomes* 0 members roster+ devices*+ claims! packages changes! welcomes! "
                      "0! version members counts! SEND");
    ASKS(to_say(ann), "1 0 setbacks version SEND counts!");
    ASKS(to_do(bob, message_read), "welcomes* 0 changes roster");
    ASKS(to_do(ann, message_read), "");
    ASKS(to_say(bob), "1 0 setbacks version roster members counts! SEND");
    ASKS(to_do(ann, message_read), "");
    ASKS(to_do(carl, message_read), "welcomes* setbacks");
    ASKS(to_say(carl), "welcomes* 0 changes changes* 0 1 changes setbacks roster FAILS");
    ASKS(to(ann, members_add, "carl"),
         "ADD 1 roster devices* claims! packages changes! welcomes! 1!");
    ASKS(to(ann, members_add, "carl"), "ADD 2 1 setbacks roster devices*");
    ASKS(to_say(ann), "2 version 2 version members SEND counts!");
    ASKS(to_do(bob, message_read), "1");
    ASKS(to_say(bob), "2 1 setbacks version roster members SEND counts!");
    ASKS(to_do(bob, message_delete), "deletions! DELETE");
    ASKS(to_do(ann, deletion_read), "deletions roster");
    member_set("bob", false);
    ASKS(to_say(ann), "2 version 2 version members changes! 2! SEND counts!");
    ASKS(to_do(bob, message_read), "2 welcomes* 2 setbacks");
    ASKS(to_say(bob), "welcomes* 2 setbacks roster FAILS");
    ASKS(to(ann, members_remove, "bob"), "REMOVE 3 2 setbacks");
    ASKS(to_say(ann), "3 version 3 version members SEND counts!");
    still_s += KNOWN_FRESH_S - 1;
    ASKS(to_say(ann), "3 version SEND counts!");
    still_s++;
    ASKS(to_say(ann), "3 version 3 version roster+ SEND counts!");
    restart(&ann, "ann");
    ann->environment.now_s = still_now_s;
    ASKS(to_say(ann), "counts counts! 3 2 setbacks version counts! SEND");
}

static void what_is_asked_as_devices_come_and_go(void **state)
{
    (void)state;
    struct device *laptop = device_of("ann", "laptop");
    two_are_at_rest();
    ASKS(to(laptop, packages_publish, ""), "counts counts! roster devices! claims packages!");
    ASKS(to(laptop, packages_publish, ""), "counts counts! roster devices! claims");
    ASKS(to(laptop, members_add, "carl"), "roster FAILS");
    ASKS(to(laptop, members_remove, "bob"), "roster FAILS");
    ASKS(to_do(laptop, message_delete), "roster FAILS");
    ASKS(to_do(laptop, message_hide), "roster FAILS");
    ASKS(to(ann, members_update, ""), "1");
    person_do(ann, people_link, "laptop", digits_of(laptop));
    ASKS(to(ann, members_update, ""), "1 roster devices* claims! packages changes! welcomes! 1!");
    ASKS(to_say(bob), "1 version 1 2 1 setbacks version members roster SEND counts!");
    ASKS(to(ann, people_unlink, "laptop"), "roster roster!");
    ASKS(to(ann, members_update, ""), "2 1 setbacks roster changes! 2!");
    ASKS(to_say(bob), "2 version 2 3 2 setbacks version members roster devices* SEND counts!");
    ASKS(to(ann, alerts_write, ""), "inbox changes* 2? 3!");
    ASKS(to(bob, alerts_write, ""), "inbox changes* 2? 3? 3!");
    ASKS(to_say(bob), "3 version 3 roster+ version members changes! 3! SEND counts!");
    ASKS(to_say(ann), "3 4 3 setbacks version SEND counts!");
    device_close(laptop);
}

static void what_is_asked_where_others_are_in_the_way(void **state)
{
    (void)state;
    say_begins(ann);
    go_to_the_register(ann);
    say(bob, "quicker");
    ASKS(questions(ann, &begun), "0? welcomes* 0 changes 1 version members counts! SEND");
    member_set("carl", true);
    register_set(epoch_register(1), ANNOUNCEMENT, strlen(ANNOUNCEMENT));
    ASKS(to_say(ann), "1 0 setbacks version members roster devices* claims! packages "
                      "1~+++++++++++++++++++++++ 1 changes! welcomes! 1! SEND counts!");
    change_begin(ann, &begun, members_remove, "carl");
    go_to_the_register(ann);
    change(bob, members_remove, "carl");
    ASKS(questions(ann, &begun), "2? 2 3");
    change_begin(ann, &begun, members_add, "carl");
    go_to_the_register(ann);
    register_set(epoch_register(3), "?", 1);
    member_set("bob", false);
    ASKS(questions(ann, &begun), "3? 3 3^ version version~ members roster devices* claims? claims! "
                                 "packages changes! welcomes! 3!");
    assert_int_equal(mls_group_member_count(ann->group->mls), 2);
    register_set(epoch_register(4), ANNOUNCEMENT, strlen(ANNOUNCEMENT));
    ASKS(to(ann, members_remove, "carl"),
         "REMOVE 4 3 setbacks 4~+++++++++++++++++++++++ 4 changes! 4!");
    assert_string_equal(refusals_of(ann), "00100000"); /* the rubbish, and no announcement */
}

static void what_is_asked_where_the_nodes_have_lost_something(void **state)
{
    (void)state;
    say(ann, "first");
    newest_row("mls welcomes")->key[0] = '\0';
    register_set(epoch_register(1), "?", 1);
    ASKS(to_say(bob), "welcomes* 0 changes changes* 0 1 changes* 0 1 changes welcomes* changes* 0 "
                      "1 changes changes! 1! 2 1 setbacks version roster+ members counts! SEND");
    say(ann, "second");
    epoch_register(0)->key[0] = epoch_register(1)->key[0] = '\0';
    register_set(epoch_register(0), ANNOUNCEMENT, strlen(ANNOUNCEMENT));
    bob->connections = ann->connections = UINT64_C(1) << 32;
    ASKS(to_say(ann),
         "2 1 setbacks! 1 0 changes! 0! changes! 1! setbacks 2 version roster+ members SEND "
         "counts!");
    ASKS(to_say(ann), "2 version SEND counts!");
    ASKS(to_say(bob), "2 1 setbacks version roster+ members SEND counts!");
    change(bob, members_add, "carl");
    epoch_register(2)->key[0] = '\0';
    say(ann, "in another group");
    ASKS(to_do(bob, message_read), "2 setbacks! 2 changes* 2 3 changes changes! 3!");
    newest_row("mls welcomes")->key[0] = '\0';
    ASKS(to_do(carl, message_read),
         "welcomes* 2 setbacks changes* 3 4 changes welcomes* 2 changes* 3 4 changes changes! 4!");
}

static void what_is_asked_by_an_old_copy_and_for_a_member_without_a_device(void **state)
{
    (void)state;
    member_set("carl", true);
    two_are_at_rest();
    newest_row("mls counts")->columns[0].value[3]++;
    carl->rollback.is_checked = false;
    ASKS(to_say(carl), "counts counts! welcomes* 0 changes 1 0 setbacks 1 roster+ changes! 1! 2 1 "
                       "setbacks version roster members counts! SEND");
    ASKS(to_say(carl), "2 version SEND counts!");
    member_set("dave", true);
    ASKS(to_say(carl), "2 version 2 version members roster devices* SEND counts!");
    ASKS(to_say(carl), "2 version SEND counts!");
    still_s++;
    ASKS(to_say(carl), "2 version 2 version members roster devices* SEND counts!");
}

int test_secure_questions(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_is_asked_as_members_talk_come_and_go),
        TEST(what_is_asked_as_devices_come_and_go),
        TEST(what_is_asked_where_others_are_in_the_way),
        TEST(what_is_asked_where_the_nodes_have_lost_something),
        TEST(what_is_asked_by_an_old_copy_and_for_a_member_without_a_device),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
