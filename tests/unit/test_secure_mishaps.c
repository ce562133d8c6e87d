/* A device whose memory, file or nodes fail at any point: the task says so, nobody else is blamed,
 * and when it is repeated nothing was lost. */
#include "secure_trio.h"

#include <execinfo.h>

#include "client/secure/attachment.h"
#include "client/secure/job.h"
#include "mishap.h"

/* ---- what fails ---- */

#define PLACES_MAX 8192u
#define CALLERS 7

_Thread_local enum mishap mishap_due;
static enum mishap trouble; /* is due in each step of a task */
static unsigned mishaps;
static unsigned syncs;

static bool is_first_time(const void *place, size_t size)
{
    static uint64_t seen[PLACES_MAX];
    static size_t count;
    uint64_t hash;
    crypto_shorthash((uint8_t *)&hash, place, size, (uint8_t[crypto_shorthash_KEYBYTES]){0});
    for (size_t i = 0; i < count; i++) {
        if (seen[i] == hash) {
            return false;
        }
    }
    assert_true(count < PLACES_MAX);
    seen[count++] = hash;
    mishaps++;
    return true;
}

static bool happens(enum mishap kind)
{
    void *callers[CALLERS] = {NULL};
    if (mishap_due != kind) {
        return false;
    }
    backtrace(callers, CALLERS);
    mishap_due = is_first_time(callers, sizeof(callers)) ? MISHAP_NONE : kind;
    return mishap_due == MISHAP_NONE;
}

#define WRAP(type, name, parameters)                                                               \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters

WRAP(void *, malloc, (size_t size))
{
    return happens(MISHAP_MEMORY) ? NULL : __real_malloc(size);
}

WRAP(void *, calloc, (size_t count, size_t size))
{
    return happens(MISHAP_MEMORY) || (size == sizeof(struct job) && happens(MISHAP_JOB))
               ? NULL
               : __real_calloc(count, size);
}

WRAP(void *, arena_allocate_zero, (struct arena * arena, size_t size))
{
    return happens(MISHAP_MEMORY) ? NULL : __real_arena_allocate_zero(arena, size);
}

WRAP(void *, arena_allocate_array, (struct arena * arena, size_t count, size_t size))
{
    return happens(MISHAP_MEMORY) ? NULL : __real_arena_allocate_array(arena, count, size);
}

WRAP(int, arena_copy, (struct arena * arena, struct slice bytes, struct slice *out))
{
    return happens(MISHAP_MEMORY) ? -1 : __real_arena_copy(arena, bytes, out);
}

static const char *failing_sql; /* a part of it; NULL: none */

WRAP(int, sqlite3_step, (sqlite3_stmt * statement))
{
    if (failing_sql != NULL && strstr(sqlite3_sql(statement), failing_sql) != NULL) {
        return SQLITE_IOERR;
    }
    return strcmp(sqlite3_sql(statement), "COMMIT") == 0 && happens(MISHAP_FILE)
               ? SQLITE_IOERR
               : __real_sqlite3_step(statement);
}

WRAP(void, database_begin, (struct database * database, enum database_use use))
{
    syncs += use == DATABASE_MAKE_SURE;
    __real_database_begin(database, use);
}

WRAP(enum columba_error, database_make_sure, (struct database * database))
{
    if (happens(MISHAP_SYNC)) {
        database_fail(database, ERR_IO, "no sync");
        return ERR_IO;
    }
    return __real_database_make_sure(database);
}

static _Thread_local const struct arena *task_memory;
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

/* ---- a life full of it ---- */

static enum mishap story; /* NONE: the nodes fail */

static void step(struct device *device)
{
    const void *place[] = {(void *)device->heard, (void *)device->series.heard,
                           (void *)device_task(device)->begin};
    if (story == MISHAP_NONE && is_first_time(place, sizeof(place))) {
        world_refuse(device, ERR_UNAVAILABLE);
    } else {
        assert_true(world_step(device));
    }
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
        for (doing_begin(device, &doing, what); !doing.is_done;) {
            step(device);
        }
        trouble = MISHAP_NONE;
        assert_int_equal(device->ask.type, ASK_NOTHING);
        assert_int_equal(task_clearings, 2); /* before and after: it has not begun anew */
        assert_null(device->draft);
        if (doing.code == COLUMBA_ERROR_OK) {
            return doing;
        }
        assert_true(mishaps > before && doing.said[0] != '\0');
        if (story != MISHAP_MEMORY) {
            assert_int_equal(doing.code, story == MISHAP_FILE ? ERR_IO : ERR_UNAVAILABLE);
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
        assert_int_equal(error.code, story == MISHAP_FILE ? ERR_IO : ERR_NO_MEMORY);
    }
}

static void parts_told(struct device *device, struct slice whole)
{
    (void)whole;
    task_finish(device);
}

static void parts_look(struct device *device)
{
    static const uint8_t reference[38] = {0xff, 1, 0, 1};
    parts_read(device, PARTS_INFO, 0, slice_of(reference, sizeof(reference)), parts_told);
}

static void assert_packages_are_whole(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    assert_int_equal(
        database_do(&device->database, "DELETE FROM packages WHERE package = x''", NO_VALUES), 0);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(wherever_memory_runs_out_nothing_is_lost),
        TEST(wherever_the_file_fails_nothing_is_lost),
        TEST(whichever_question_fails_nothing_is_lost),
        TEST(an_update_of_a_group_that_cannot_be_noted_fails_and_stays_due),
        TEST(the_disk_is_waited_for_once_for_each_text_that_leaves_and_each_commit),
        TEST(the_disk_is_waited_for_where_a_known_roster_changes_and_before_keys_leave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_secure_mishaps_calls();
}
