/* A device whose memory, file or nodes fail at any point: the task says so, nobody else is blamed,
 * and when it is repeated nothing was lost. */
#include "secure_trio.h"

#include "client/mls/group/group.h"
#include "client/files/attachment.h"
#include "client/secure/job.h"
#include "mishap.h"

/* ---- what fails ---- */

static enum mishap trouble; /* is due in each step of a task */
static unsigned syncs;

static _Thread_local const struct arena *task_memory;

/* They are counted, and not waited for. Nothing goes on for a task that is over. */
WRAP(void, database_begin, (struct database * database, enum database_use use))
{
    const struct device *device = container_of(database, struct device, database);
    assert_false(trouble != MISHAP_NONE && &device->arena == task_memory && device->is_over);
    syncs += use == DATABASE_MAKE_SURE;
    __real_database_begin(database, use == DATABASE_MAKE_SURE ? DATABASE_WRITE : use);
}

static int begin_counting(void **state)
{
    mishaps_begin();
    return begin(state);
}

static int end_counting(void **state)
{
    trouble = MISHAP_NONE;
    end(state);
    mishaps_end();
    return 0;
}

#undef TEST
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_counting, end_counting)

static _Thread_local unsigned task_clearings;

WRAP(void, arena_clear, (struct arena * arena))
{
    task_clearings += arena == task_memory;
    __real_arena_clear(arena);
}

WRAP(void, device_do, (struct device * device, struct task *task))
{
    mishap_due = trouble != MISHAP_NONE ? trouble : mishap_due;
    __real_device_do(device, task);
    mishap_due = trouble != MISHAP_NONE ? MISHAP_NONE : mishap_due;
}

WRAP(void, device_answer, (struct device * device, const struct answer *answer))
{
    mishap_due = trouble != MISHAP_NONE ? trouble : mishap_due;
    __real_device_answer(device, answer);
    mishap_due = trouble != MISHAP_NONE ? MISHAP_NONE : mishap_due;
}

/* Where these two fail the roster is asked for, and a new package is made. */
WRAP(bool, known_is_fresh, (struct device * device, struct slice user))
{
    const enum mishap due = mishap_due;
    mishap_due = MISHAP_NONE;
    const bool is_fresh = __real_known_is_fresh(device, user);
    mishap_due = due;
    return is_fresh;
}

WRAP(struct mls_key_package *, file_last_resort, (struct device * device))
{
    const enum mishap due = mishap_due;
    mishap_due = MISHAP_NONE;
    struct mls_key_package *package = __real_file_last_resort(device);
    mishap_due = due;
    return package;
}

/* A commit from outside throws away what this has written. */
WRAP(void, mls_outgoing_init,
     (struct mls_outgoing * out, struct mls_group *group, struct mls_epoch *epoch,
      enum mls_content_type type, enum mls_coat coat, struct slice aad))
{
    const enum mishap due = mishap_due;
    mishap_due = MISHAP_NONE;
    __real_mls_outgoing_init(out, group, epoch, type, coat, aad);
    mishap_due = due;
}

/* ---- a life full of it ---- */

static enum mishap story; /* NONE: the nodes fail */

/* Does something, once, just before a commit is offered. */
static void (*rival)(void);

/* What a task can do without: it is asked again, or only counted, or tidies up. */
static bool is_needless(const char *sql)
{
    static const char *const parts[] = {
        "refusals",       "last_sent",     "SELECT members_version", "SELECT batches",
        "roster_bytes <", "SET state = 2", "REPLACE INTO awaited"};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        if (strstr(sql, parts[i]) != NULL) {
            return true;
        }
    }
    return false;
}

/* Nothing that has failed since `before` was passed over. */
static void assert_is_told(const struct doing *doing, unsigned before)
{
    if (mishaps > before && doing->code == COLUMBA_ERROR_OK &&
        (story != MISHAP_FILE || !is_needless(mishap_sql))) {
        fail_msg("the task goes on: %s", story == MISHAP_FILE ? mishap_sql : "without memory");
    }
}

static void step(struct device *device, const struct doing *doing)
{
    const unsigned before = mishaps;
    const void *place[] = {(void *)device->heard, (void *)device->series.heard,
                           (void *)device->series.done, (void *)device_task(device)->begin,
                           (void *)(uintptr_t)device->ask.type};
    if (story == MISHAP_NONE && mishap_is_first(place, sizeof(place))) {
        const struct ask *ask = &device->ask;
        const bool is_spared =
            (ask->type == ASK_PUT && device->series.count == 2 &&
             strcmp(ask->of.write.table, "mls counts") == 0) ||
            ask->type == ASK_CLEAR ||
            (ask->type == ASK_REGISTER && strstr(ask->of.name, "roster") != NULL &&
             doing->task.begin == message_send);
        world_refuse(device, ERR_UNAVAILABLE);
        assert_true(is_spared || doing->code == COLUMBA_ERROR_UNAVAILABLE);
        return;
    }
    if (rival != NULL && changes(device, "mls epoch")) {
        trouble = MISHAP_NONE;
        rival();
        rival = NULL;
        trouble = story;
    }
    assert_true(world_step(device));
    assert_is_told(doing, before);
}

/* Until it succeeds. */
static struct doing insist(struct device *device, task_step what, struct task task)
{
    for (;;) {
        const unsigned before = mishaps;
        struct doing doing = {.task = task};
        trouble = story;
        task_memory = &device->arena;
        task_clearings = 0;
        doing_begin(device, &doing, what);
        assert_is_told(&doing, before);
        while (!doing.is_done) {
            step(device, &doing);
        }
        trouble = MISHAP_NONE;
        assert_int_equal(device->ask.type, ASK_NOTHING);
        assert_int_equal(task_clearings, 2); /* before and after: it has not begun anew */
        assert_null(device->draft);
        if (doing.code == COLUMBA_ERROR_OK) {
            return doing;
        }
        assert_string_not_equal(doing.said, mishaps > before ? "" : doing.said);
        if (story != MISHAP_MEMORY) {
            assert_int_equal(doing.code, story == MISHAP_FILE ? ERR_IO : ERR_UNAVAILABLE);
            assert_true(story != MISHAP_FILE || strstr(doing.said, device->path) == doing.said);
            assert_true(story != MISHAP_FILE || doing.said[strlen(device->path)] == ':');
        } else if (doing.code != COLUMBA_ERROR_TOO_LARGE) { /* as a full arena is taken */
            assert_int_equal(doing.code, COLUMBA_ERROR_NO_MEMORY);
        }
        device->updated = 0;
    }
}

static void insist_on(struct device *device, task_step what, const char *name, const char *digits)
{
    all_read(device);
    insist(device, what, (struct task){.members = &name, .member_count = 1, .digits = digits});
}

static void tells(struct device *from, struct device *to)
{
    all_read(from);
    insist(from, message_send, say_begin(from, "hello").task);
    const struct sent *sent = &sents[sent_count - 1];
    const struct task read = {
        .message = sent->id, .from = sent->from, .body = slice_of(sent->body, sent->size)};
    assert_string_equal(insist(to, message_read, read).text, "hello");
}

static struct device *opened(const char *user, const char *name)
{
    char path[160];
    snprintf(path, sizeof(path), "%s/%s-%s", folder, user, name);
    for (;;) {
        struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
        mishap_due = story;
        struct device *device = device_open(path, user, name, NULL, &error);
        mishap_due = MISHAP_NONE;
        if (device != NULL) {
            return device;
        }
        const bool is_of_file =
            story == MISHAP_FILE || strstr(error.text, strerror(ENOMEM)) != NULL;
        assert_int_equal(error.code, is_of_file ? ERR_IO : ERR_NO_MEMORY);
    }
}

static const uint8_t long_info[70000] = {1, 2, 3};

static void parts_swept(struct device *device, const struct answer *answer)
{
    (void)answer;
    task_finish(device);
}

static void parts_told(struct device *device, struct slice whole)
{
    assert_true(slice_equal(whole, slice_of(long_info, sizeof(long_info))));
    parts_sweep(device, 1, parts_swept);
}

static void parts_told_once(struct device *device, struct slice whole)
{
    (void)whole;
    parts_read(device, PARTS_INFO, 0, device->parts.reference, parts_told);
}

static void parts_written(struct device *device, struct slice reference)
{
    parts_read(device, PARTS_INFO, 0, reference, parts_told_once);
}

static void parts_look(struct device *device)
{
    parts_write(device, PARTS_INFO, 0, slice_of(long_info, sizeof(long_info)), parts_written);
}

static void assert_packages_are_whole(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    assert_int_equal(
        database_do(&device->database, "DELETE FROM packages WHERE package = x''", NO_VALUES), 0);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
}

/* ---- rarer days: each in a new conversation of ann and bob ---- */

static void bob_speaks(void)
{
    say(bob, "quicker");
}

static void another_founds_the_group(void)
{
    rival = bob_speaks;
    tells(ann, bob);
}

static void bob_adds_carl(void)
{
    assert_string_equal(change(bob, members_add, "carl"), "");
}

static void a_removal_loses_its_race(void)
{
    say(ann, "first");
    rival = bob_adds_carl;
    insist_on(ann, members_remove, "bob", NULL);
    assert_int_equal(mls_group_member_count(ann->group->mls), 2);
}

static struct entry *register_here(uint64_t epoch)
{
    return register_of(group_register(ann, epoch), true);
}

static void an_announcement_is_waited_for(void)
{
    say(ann, "first");
    register_set(register_here(1), ANNOUNCEMENT, strlen(ANNOUNCEMENT));
    insist_on(ann, members_add, "carl", NULL);
    assert_int_equal(mls_group_member_count(ann->group->mls), 3);
}

static void a_removal_is_lost_and_given_back(void)
{
    member_set("carl", true);
    say(ann, "first");
    assert_string_equal(change(ann, members_remove, "bob"), "");
    register_here(1)->key[0] = '\0';
    member_set("bob", true);
    tells(ann, ann);
    assert_int_equal(sents[sent_count - 1].reader_count, 2);
    assert_true(file_group(ann));
    assert_int_equal(mls_group_epoch(ann->group->mls), 2);
}

static void a_commit_has_won_unheard(void)
{
    struct doing doing;
    say(ann, "first");
    change_begin(ann, &doing, members_remove, "bob");
    go_to_the_register(ann);
    world_step_but(ann, ERR_TIMEOUT);
    insist_on(ann, group_look, "", NULL);
    assert_int_equal(mls_group_epoch(ann->group->mls), 2);
}

static void a_commit_was_never_offered(void)
{
    struct doing doing;
    say(ann, "first");
    change_begin(ann, &doing, members_remove, "bob");
    go_to_the_register(ann);
    world_refuse(ann, ERR_TIMEOUT);
    insist_on(ann, group_look, "", NULL);
    assert_false(mls_group_has_staged(ann->group->mls, MLS_STAGED_OWN));
}

/* With one package, which the group takes once. */
static void carl_is_named_twice(void)
{
    say(ann, "first");
    claims_of(carl)->revision = 1000;
    insist(ann, members_add,
           (struct task){.members = (const char *[]){"carl", "carl"}, .member_count = 2});
    assert_int_equal(mls_group_member_count(ann->group->mls), 3);
}

static void the_file_is_an_old_copy(void)
{
    say(ann, "first");
    database_begin(&ann->database, DATABASE_WRITE);
    database_do_once(&ann->database, "UPDATE owner SET uses = 0");
    assert_int_equal(database_end(&ann->database), COLUMBA_OK);
    ann->rollback.is_checked = false;
    const uint64_t before = mls_group_epoch(ann->group->mls);
    tells(ann, bob);
    assert_true(mls_group_epoch(ann->group->mls) > before);
}

static void the_nodes_lie_about_a_message(void)
{
    const struct sent *sent = &sents[say(ann, "first")];
    struct task told = {
        .message = sent->id, .from = "carl", .body = slice_of(sent->body, sent->size)};
    assert_int_equal(insist(bob, message_read, told).task.problem, ERR_WRONG_KEY);
    assert_int_equal(insist(ann, message_read, told).task.problem, ERR_WRONG_KEY);
    told.from = "ann";
    assert_int_equal(insist(carl, message_read, told).task.problem, ERR_WRONG_KEY);
    assert_int_equal(insist(ann, deletion_read, told).task.problem, ERR_WRONG_KEY);
    assert_int_equal(insist(ann, hiding_read, told).task.problem, ERR_WRONG_KEY);
}

/* It is altered the first time. */
static void a_message_comes_far_ahead(void)
{
    hear(bob, say(ann, "first"));
    database_begin(&bob->database, DATABASE_WRITE);
    file_epoch_left(bob->group, (uint64_t)-MLS_PAST_EPOCHS_MAX); /* saves as many commits */
    assert_int_equal(database_end(&bob->database), COLUMBA_OK);
    member_set("carl", true);
    const struct sent *sent = &sents[say(ann, "far")];
    const struct task told = {
        .message = sent->id, .from = "ann", .body = slice_of(sent->body, sent->size)};
    sent->body[sent->size - 1] ^= 1;
    assert_int_equal(insist(bob, message_read, told).task.problem, ERR_WRONG_KEY);
    sent->body[sent->size - 1] ^= 1;
    assert_string_equal(insist(bob, message_read, told).text, "far");
}

/* A task that is repeated takes another way. So the whole day is, until nothing fails any more. */
static void rare_days_go_by(void)
{
    static void (*const days[])(void) = {
        another_founds_the_group,      a_removal_loses_its_race,
        an_announcement_is_waited_for, a_removal_is_lost_and_given_back,
        a_commit_has_won_unheard,      a_commit_was_never_offered,
        carl_is_named_twice,           the_nodes_lie_about_a_message,
        a_message_comes_far_ahead,     the_file_is_an_old_copy};
    static char name[32];
    world_conversation = name;
    for (unsigned day = 0, round = 0; day < sizeof(days) / sizeof(days[0]); round++) {
        const unsigned before = mishaps;
        snprintf(name, sizeof(name), "garden %u", round);
        member_set("bob", true);
        member_set("carl", false);
        days[day]();
        day += mishaps == before;
    }
    insist_on(carl, people_reset, "", NULL);
    assert_int_equal(register_of(roster_name("carl"), false)->revision > 1, true);
}

static void life_goes_on(enum mishap kind)
{
    char number[ROSTER_NUMBER_BYTES];
    struct known anns, bobs;
    story = kind;
    tells(ann, bob);
    tells(bob, ann);
    tells(bob, ann);
    insist_on(bob, members_add, "carl", NULL);
    tells(ann, carl);
    device_close(carl);
    carl = device_of("carl", "phone");
    database_begin(&carl->database, DATABASE_WRITE);
    database_do_once(&carl->database, "DELETE FROM groups");
    assert_int_equal(database_end(&carl->database), COLUMBA_OK);
    tells(carl, ann); /* from outside, into its own place */
    device_close(bob);
    bob = NULL;
    bob = opened("bob", "phone");
    tells(ann, bob);
    struct device *laptop = opened("ann", "laptop");
    insist_on(laptop, packages_publish, "", NULL);
    assert_packages_are_whole(laptop);
    insist_on(ann, parts_look, "", NULL);
    insist_on(ann, people_link, "laptop", digits_of(laptop));
    insist_on(ann, members_update, "", NULL);
    tells(bob, laptop);
    const struct task deletion = {
        .message = sents[sent_count - 1].id, .change = next_id("bob"), .from = "bob"};
    insist(bob, message_delete, deletion);
    assert_true(insist(laptop, deletion_read, deletion).task.is_proven);
    insist_on(ann, people_unlink, "laptop", NULL);
    insist_on(ann, alerts_write, "", NULL);
    member_set("carl", false);
    tells(bob, ann);
    assert_true(known_read(ann, slice_of_text("ann"), &anns));
    assert_true(known_read(ann, slice_of_text("bob"), &bobs));
    roster_number(&anns.roster, &bobs.roster, number);
    insist_on(ann, people_verify, "bob", number);
    assert_int_equal(mls_group_member_count(bob->group->mls), 2);
    struct device *const all[] = {ann, bob, carl, laptop};
    for (size_t i = 0; i < 4; i++) {
        assert_string_equal(refusals_of(all[i]), "00000000");
    }
    device_close(laptop);
    rare_days_go_by();
}

static void wherever_memory_runs_out_nothing_is_lost(void **state)
{
    (void)state;
    life_goes_on(MISHAP_MEMORY);
}

static void wherever_the_file_fails_nothing_is_lost(void **state)
{
    (void)state;
    life_goes_on(MISHAP_FILE);
}

static void whichever_question_fails_nothing_is_lost(void **state)
{
    (void)state;
    life_goes_on(MISHAP_NONE);
}

static void an_update_of_a_group_that_cannot_be_noted_fails_and_stays_due(void **state)
{
    (void)state;
    say(ann, "first");
    failing_sql = "SET roster_bytes";
    const struct doing doing = person_do(ann, members_update, "", NULL);
    failing_sql = NULL;
    assert_int_equal(doing.code, COLUMBA_ERROR_IO);
    ann->updated = 0;
    assert_true(person_do(ann, members_update, "", NULL).task.has_more);
}

/* ---- the disk ---- */

static unsigned syncs_to_say(struct device *device)
{
    all_read(device);
    syncs = 0;
    say(device, "hello");
    return syncs;
}

static unsigned syncs_to_hear(struct device *device)
{
    syncs = 0;
    assert_string_equal(hear(device, sent_count - 1), "hello");
    return syncs;
}

/* Else a power failure would have a key used twice. What is read waits for its page. */
static void the_disk_is_waited_for_once_for_each_text_that_leaves_and_each_commit(void **state)
{
    (void)state;
    hear(bob, say(ann, "first"));
    assert_int_equal(syncs_to_say(bob), 1);
    assert_int_equal(syncs_to_hear(ann), 0);
    assert_int_equal(syncs_to_say(ann), 1);
    assert_string_equal(change(ann, members_add, "carl"), "");
    say(ann, "hello");
    assert_int_equal(syncs_to_hear(bob), 1);
}

static unsigned syncs_to(struct device *device, task_step what, const char *name,
                         const char *digits)
{
    syncs = 0;
    assert_string_equal(person_do(device, what, name, digits).said, "");
    return syncs;
}

/* Else the nodes could show a device that was put out once more, and nobody would know. */
static void the_disk_is_waited_for_where_a_known_roster_changes_and_before_keys_leave(void **state)
{
    (void)state;
    struct device *laptop = published("bob", "laptop");
    syncs = 0;
    struct device *dave = device_of("dave", "phone");
    assert_int_equal(syncs, 1);
    /* The count, the roster, the last resort, a batch, and that this is published. */
    assert_int_equal(syncs_to(dave, packages_publish, "", NULL), 5);
    assert_int_equal(syncs_to(ann, people_tell, "bob", NULL), 0);
    assert_int_equal(syncs_to(ann, people_tell, "bob", NULL), 0);
    assert_int_equal(syncs_to(bob, people_link, "laptop", digits_of(laptop)), 1);
    assert_int_equal(syncs_to(ann, people_tell, "bob", NULL), 1);
    assert_int_equal(syncs_to(ann, people_verify, "bob", NULL), 1);
    syncs = 0;
    all_read(ann);
    all_read(ann);
    assert_int_equal(syncs, 1);
    bool is_new;
    assert_int_equal(file_upload(ann, &(struct attachment){.owner = ""}, NULL, &is_new),
                     COLUMBA_OK);
    assert_int_equal(syncs, 2);
    device_close(dave);
    device_close(laptop);
}

static void no_text_stays_in_memory_that_is_freed(void **state)
{
    (void)state;
    mishap_secret = "the heron nests by the mill";
    assert_string_equal(hear(bob, say(ann, mishap_secret)), mishap_secret);
    char text[2000] = "";
    uint8_t bytes[2100];
    const struct content content = {.type = COLUMBA_TYPE_TEXT,
                                    .sender = slice_of_text("ann"),
                                    .body = slice_of(strcpy(text, mishap_secret), sizeof(text))};
    struct doing long_one = say_begin(ann, "");
    content_encode(&content, bytes);
    long_one.task.body = slice_of(bytes, content_size(&content));
    assert_string_equal(hear(bob, say_doing(ann, long_one)), mishap_secret);
}

static void a_commit_that_the_file_did_not_take_is_taken_the_next_time(void **state)
{
    (void)state;
    static const char *const steps[] = {"INTO removed", "INTO records", "INTO commits",
                                        "SET read_epoch"};
    member_set("carl", true);
    hear(bob, say(ann, "first"));
    assert_string_equal(change(ann, members_remove, "carl"), "");
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        failing_sql = steps[i];
        const struct doing doing = person_do(bob, group_look, "", NULL);
        failing_sql = NULL;
        assert_int_equal(doing.code, COLUMBA_ERROR_IO);
    }
    assert_string_equal(hear(ann, say(bob, "second")), "second");
    assert_string_equal(refusals_of(bob), "00000000");
}

static void a_group_that_has_won_and_is_not_in_the_file_is_entered_from_outside(void **state)
{
    (void)state;
    failing_sql = "INTO groups";
    const struct doing doing = say_try(ann);
    failing_sql = NULL;
    assert_true(doing.code == COLUMBA_ERROR_IO && sent_count == 0);
    assert_string_equal(hear(bob, say(ann, "first")), "first");
}

static void what_is_unread_stays_noted_until_the_file_has_taken_that_it_is_read(void **state)
{
    (void)state;
    uint64_t read;
    hear(bob, say(ann, "first"));
    member_set("carl", true);
    const struct sent *sent = &sents[say(ann, "altered")];
    struct doing doing = {
        .task = {.message = sent->id, .from = "ann", .body = slice_of(sent->body, sent->size)}};
    sent->body[sent->size - 1] ^= 1;
    failing_sql = "SET read_epoch";
    const enum columba_error error = file_all_read(ann);
    doing_begin(bob, &doing, message_read);
    doing_end(bob, &doing);
    failing_sql = NULL;
    assert_true(error == ERR_IO && doing.code == COLUMBA_ERROR_IO);
    all_read(ann);
    assert_true(file_read_epoch(ann, &read) && read == 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(wherever_memory_runs_out_nothing_is_lost),
        TEST(wherever_the_file_fails_nothing_is_lost),
        TEST(whichever_question_fails_nothing_is_lost),
        TEST(an_update_of_a_group_that_cannot_be_noted_fails_and_stays_due),
        TEST(the_disk_is_waited_for_once_for_each_text_that_leaves_and_each_commit),
        TEST(the_disk_is_waited_for_where_a_known_roster_changes_and_before_keys_leave),
        TEST(no_text_stays_in_memory_that_is_freed),
        TEST(a_commit_that_the_file_did_not_take_is_taken_the_next_time),
        TEST(a_group_that_has_won_and_is_not_in_the_file_is_entered_from_outside),
        TEST(what_is_unread_stays_noted_until_the_file_has_taken_that_it_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_secure_mishaps_calls();
}
