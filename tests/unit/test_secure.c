/* Encrypted conversations: whoever is in reads, whoever is not does not, and neither races, deaths
 * nor lying nodes change that. */
#include <errno.h>

#include "secure_world.h"
#include "tests/unit/trust_cast.h"

static struct device *ann, *bob, *carl;

static int begin(void **state)
{
    (void)state;
    world_begin();
    member_set("ann", true);
    member_set("bob", true);
    ann = published("ann", "phone");
    bob = published("bob", "phone");
    carl = published("carl", "phone");
    return 0;
}

static int end(void **state)
{
    (void)state;
    device_close(ann);
    device_close(bob);
    device_close(carl);
    world_end();
    return 0;
}

static void what_one_writes_the_other_reads(void **state)
{
    (void)state;
    size_t first = say(ann, "hello");
    assert_string_equal(hear(bob, first), "hello");
    size_t second = say(bob, "hello, ann");
    assert_string_equal(hear(ann, second), "hello, ann");
    assert_string_equal(hear(ann, first), "hello");
    assert_null(memmem(sents[first].body, sents[first].size, "hello", 5));
}

static void whoever_joins_reads_what_comes_later(void **state)
{
    (void)state;
    size_t before = say(ann, "without carl");
    assert_string_equal(change(ann, members_add, "carl"), "");
    size_t after = say(bob, "with carl");
    assert_string_equal(hear(carl, after), "with carl");
    assert_string_not_equal(hear(carl, before), "without carl");
    assert_string_equal(hear(ann, after), "with carl");
}

static void whoever_is_removed_reads_nothing_that_comes_later(void **state)
{
    (void)state;
    member_set("carl", true);
    size_t before = say(ann, "with carl");
    assert_string_equal(change(ann, members_remove, "carl"), "");
    size_t after = say(bob, "without carl");
    assert_string_equal(hear(carl, before), "with carl");
    assert_string_not_equal(hear(carl, after), "without carl");
    struct doing doing = say_begin(carl, "let me in");
    doing_begin(carl, &doing, message_send);
    doing_end(carl, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_NOT_ALLOWED);
    assert_string_equal(change(ann, members_add, "carl"), "");
    size_t again = say(bob, "carl is back");
    assert_string_equal(hear(carl, again), "carl is back");
    assert_string_not_equal(hear(carl, after), "without carl");
}

/* Both go on in turns, one question at a time. */
static void side_by_side(struct device *one, const struct doing *of_one, struct device *other,
                         const struct doing *of_other)
{
    while (!of_one->is_done || !of_other->is_done) {
        bool has_moved = world_step(one);
        has_moved = world_step(other) || has_moved;
        assert_true(has_moved);
    }
    assert_string_equal(of_one->said, "");
    assert_string_equal(of_other->said, "");
}

/* Or is removed by a program that knows nothing of keys. */
static void whoever_leaves_is_removed_by_the_next_who_sends(void **state)
{
    (void)state;
    member_set("carl", true);
    assert_string_equal(hear(carl, say(ann, "with carl")), "with carl");
    assert_string_equal(hear(bob, sent_count - 1), "with carl");
    member_set("carl", false);
    size_t without = say(ann, "without carl"), again = say(bob, "so say I");
    assert_int_equal(hear(carl, without)[0], '[');
    assert_int_equal(hear(carl, again)[0], '[');
    assert_string_equal(hear(bob, without), "without carl");
    assert_string_equal(hear(ann, again), "so say I");
}

static void a_member_is_let_in_when_there_is_a_device(void **state)
{
    (void)state;
    member_set("dave", true);
    member_set("erin", true);
    size_t first = say(ann, "anybody there?");
    assert_string_equal(hear(bob, first), "anybody there?");
    struct device *dave = published("dave", "phone");
    assert_int_equal(hear(dave, first)[0], '[');
    size_t second = say(bob, "dave is");
    assert_string_equal(hear(dave, second), "dave is");
    assert_string_equal(hear(ann, say(dave, "hello")), "hello");
    struct device *ghost = published("dave", "laptop");
    assert_int_equal(hear(ghost, say(ann, "not for ghosts"))[0], '[');
    device_close(ghost);
    device_close(dave);
}

static void of_two_groups_made_at_once_one_stays(void **state)
{
    (void)state;
    struct doing of_ann = say_begin(ann, "ann"), of_bob = say_begin(bob, "bob");
    doing_begin(ann, &of_ann, message_send);
    doing_begin(bob, &of_bob, message_send);
    side_by_side(ann, &of_ann, bob, &of_bob);
    for (size_t i = 0; i < sent_count; i++) {
        struct device *reader = strcmp(sents[i].from, "ann") == 0 ? bob : ann;
        assert_string_equal(hear(reader, i), sents[i].from);
    }
}

static void of_two_commits_at_once_both_come_true(void **state)
{
    (void)state;
    struct device *dave = published("dave", "phone");
    assert_string_equal(hear(bob, say(ann, "first")), "first");
    struct doing adds[2] = {{.names = {"carl"}}, {.names = {"dave"}}};
    struct device *const adders[] = {ann, bob};
    for (unsigned i = 0; i < 2; i++) {
        adds[i].task.members = adds[i].names;
        adds[i].task.member_count = 1;
        doing_begin(adders[i], &adds[i], members_add);
    }
    side_by_side(ann, &adds[0], bob, &adds[1]);
    size_t last = say(ann, "all of us");
    assert_string_equal(hear(bob, last), "all of us");
    assert_string_equal(hear(carl, last), "all of us");
    assert_string_equal(hear(dave, last), "all of us");
    device_close(dave);
}

/* Bob's commit comes when carl is no member any more, and ann has compared the group with those. */
static void who_is_added_too_late_is_put_out_again(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "first")), "first");
    struct doing add = {.names = {"carl"}};
    add.task.members = add.names;
    add.task.member_count = 1;
    doing_begin(bob, &add, members_add);
    while (member_find("carl") == member_count) {
        assert_true(world_step(bob));
    }
    member_set("carl", false);
    say(ann, "without carl");
    doing_end(bob, &add);
    assert_string_not_equal(hear(carl, say(ann, "secret")), "secret");
}

static void a_second_device_comes_in_by_the_first(void **state)
{
    (void)state;
    size_t before = say(ann, "on the phone");
    struct device *laptop = published("ann", "laptop");
    struct doing doing = say_begin(laptop, "may I?");
    doing_begin(laptop, &doing, message_send);
    doing_end(laptop, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_NOT_ALLOWED);
    assert_string_equal(change(ann, members_add, "ann"), "");
    assert_int_equal(hear(laptop, say(ann, "not linked"))[0], '[');
    assert_string_equal(person_do(ann, people_link, "laptop", digits_of(laptop)).said, "");
    update(ann);
    size_t later = say(laptop, "on the laptop");
    assert_string_equal(hear(ann, later), "on the laptop");
    assert_string_equal(hear(bob, before), "on the phone");
    assert_string_equal(hear(bob, later), "on the laptop");
    assert_string_equal(hear(laptop, say(bob, "both of you")), "both of you");
    device_close(laptop);
}

/* Twenty changes of the group, with a message in each epoch: more than keys are kept for. */
static void a_device_that_was_away_reads_all(void **state)
{
    (void)state;
    size_t first = say(ann, "0");
    for (unsigned i = 1; i < 20; i++) {
        char text[8];
        snprintf(text, sizeof(text), "%u", i);
        assert_string_equal(change(ann, i % 2 ? members_add : members_remove, "carl"), "");
        assert_int_equal(say(ann, text), first + i);
    }
    for (unsigned i = 0; i < 20; i++) {
        char text[8];
        snprintf(text, sizeof(text), "%u", i);
        assert_string_equal(hear(bob, first + i), text);
    }
}

static void whoever_sends_before_reading_loses_nothing(void **state)
{
    (void)state;
    size_t first = say(ann, "0");
    assert_string_equal(hear(bob, first), "0");
    unsigned refused = 0;
    for (unsigned i = 1; i < 20; i++) {
        char text[8];
        snprintf(text, sizeof(text), "%u", i);
        assert_string_equal(change(ann, i % 2 ? members_add : members_remove, "carl"), "");
        say(ann, text);
        struct doing doing = say_begin(bob, "too early");
        doing_begin(bob, &doing, message_send);
        doing_end(bob, &doing);
        refused += doing.code == COLUMBA_ERROR_STALE_MEMBERS;
    }
    assert_in_range(refused, 5, 15);
    for (size_t i = first; i < sent_count; i++) {
        assert_int_not_equal(hear(bob, i)[0], '[');
    }
    assert_string_equal(hear(ann, say(bob, "now")), "now");
}

/* The program ends instead of getting an answer, at each question in turn, before or after the
 * nodes have done it. */
static struct device *reopened(struct device *device)
{
    char user[32], name[32];
    snprintf(user, sizeof(user), "%s", device->user);
    snprintf(name, sizeof(name), "%s", device->name);
    device_close(device);
    return device_of(user, name);
}

static void die_in(struct doing *doing, task_step step, unsigned questions, bool is_answered)
{
    doing_begin(ann, doing, step);
    for (unsigned i = 0; i < questions && !doing->is_done; i++) {
        world_step(ann);
    }
    if (is_answered && !doing->is_done) {
        world_do(ann);
    }
    ann = reopened(ann);
}

static void whenever_a_program_ends_nothing_is_lost(void **state)
{
    (void)state;
    size_t read = 0;
    for (unsigned i = 0; i < 80; i++) {
        struct doing message = say_begin(ann, "dies");
        die_in(&message, message_send, i / 2, i % 2 != 0);
        struct doing add = {.names = {i % 4 < 2 ? "carl" : "dave"}};
        add.task.members = add.names;
        add.task.member_count = 1;
        die_in(&add, i % 8 < 4 ? members_add : members_remove, i / 2, i % 2 != 0);
        assert_string_equal(hear(bob, say(ann, "lives")), "lives");
        assert_string_equal(hear(ann, say(bob, "answers")), "answers");
        for (; read < sent_count; read++) {
            struct device *reader = strcmp(sents[read].from, "ann") == 0 ? bob : ann;
            assert_int_not_equal(hear(reader, read)[0], '[');
        }
    }
}

/* Of a device's transactions so many are still kept. */
static int commits_left;

static int commit_refuse(void *context)
{
    (void)context;
    return commits_left-- <= 0;
}

static void a_device_that_ends_while_it_joins_joins_again(void **state)
{
    (void)state;
    bool has_ended = true;
    for (int commits = 0; has_ended; commits++) {
        assert_true(commits < 100);
        assert_string_equal(change(ann, members_add, "carl"), "");
        size_t message = say(ann, "hello carl");
        const struct sent *sent = &sents[message];
        struct doing doing = {.task = {.message = sent->id,
                                       .from = sent->from,
                                       .body = slice_of(sent->body, sent->size)}};
        commits_left = commits;
        sqlite3_commit_hook(carl->database.handle, commit_refuse, NULL);
        doing_begin(carl, &doing, message_read);
        while (!doing.is_done && world_step(carl)) {
        }
        has_ended = commits_left < 0;
        carl = reopened(carl);
        assert_string_equal(hear(carl, message), "hello carl");
        all_read(carl);
        assert_string_equal(change(ann, members_remove, "carl"), "");
    }
}

static int sync_refuse(sqlite3_file *file, int flags)
{
    (void)file;
    (void)flags;
    errno = ENOSPC;
    return SQLITE_IOERR_FSYNC;
}

static void what_was_read_is_not_sure_before_the_disk_says_so(void **state)
{
    (void)state;
    sqlite3_file *log;
    assert_string_equal(hear(bob, say(ann, "hello")), "hello");
    sqlite3_file_control(bob->database.handle, "main", SQLITE_FCNTL_JOURNAL_POINTER, &log);
    const sqlite3_io_methods *own = log->pMethods;
    sqlite3_io_methods failing = *own;
    failing.xSync = sync_refuse;
    log->pMethods = &failing;
    assert_int_equal(file_make_sure(bob), ERR_DISK_FULL);
    log->pMethods = own;
    assert_int_equal(file_make_sure(bob), COLUMBA_OK);
}

static void a_text_comes_again_until_it_was_taken(void **state)
{
    (void)state;
    size_t message = say(ann, "once");
    assert_string_equal(hear(bob, message), "once");
    bob = reopened(bob);
    assert_string_equal(hear(bob, message), "once");
    assert_int_equal(file_texts_given(bob), COLUMBA_OK);
    assert_string_equal(hear(bob, message), "[the application has had it before]");
}

static void refusals_are_counted_once_and_kept_also_in_a_file_from_before(void **state)
{
    (void)state;
    struct refusals refusals;
    size_t message = say(ann, "before");
    database_begin(&bob->database, DATABASE_WRITE);
    database_do_once(&bob->database, "DROP TABLE refusals; PRAGMA user_version = 5");
    assert_int_equal(database_end(&bob->database), COLUMBA_OK);
    bob = reopened(bob);
    assert_string_equal(hear(bob, message), "before");
    for (unsigned i = 0; i < 600; i++) {
        const unsigned lie = i / 2;
        refusal_count(bob, REFUSED_COMMIT, slice_of_text("garden"), slice_of(&lie, sizeof(lie)));
    }
    bob = reopened(bob);
    assert_int_equal(refusals_read(bob, &refusals), COLUMBA_OK);
    assert_int_equal(refusals.counts[REFUSED_COMMIT], 300);
    assert_true(refusals.last_s > 0);
}

static void a_file_of_an_older_version_says_so(void **state)
{
    (void)state;
    struct columba_error_info error;
    char path[160];
    database_begin(&bob->database, DATABASE_WRITE);
    database_do_once(&bob->database, "PRAGMA user_version = 2");
    assert_int_equal(database_end(&bob->database), COLUMBA_OK);
    snprintf(path, sizeof(path), "%s", bob->path);
    device_close(bob);
    bob = NULL;
    assert_null(device_open(path, "bob", "phone", NULL, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_OLDER_FORMAT);
    assert_non_null(strstr(error.text, "give the device another file"));
}

static void who_may_claim_no_more_adds_by_the_last_resort(void **state)
{
    (void)state;
    struct doing doing = say_begin(ann, "hello");
    doing_begin(ann, &doing, message_send);
    while (!doing.is_done) {
        bool is_claim = ann->ask.type == ASK_REGISTER_CHANGE &&
                        strstr(ann->ask.of.cas.name, "mls claims") != NULL;
        world_step_but(ann, is_claim ? ERR_RATE_LIMITED : COLUMBA_OK);
    }
    assert_string_equal(doing.said, "");
    assert_string_equal(hear(bob, sent_count - 1), "hello");
}

/* ---- changes of messages ---- */

static void edits_and_reactions_are_read_by_all(void **state)
{
    (void)state;
    size_t message = say(ann, "helo");
    assert_string_equal(hear(bob, message), "helo");
    size_t first = amend(ann, TEXT_EDIT, message, "hello");
    size_t second = amend(ann, TEXT_EDIT, message, "hello!");
    size_t reaction = amend(bob, TEXT_REACTION, message, "+1");
    size_t none = amend(bob, TEXT_REACTION, message, "");
    assert_string_equal(hear(bob, second), "hello!");
    assert_string_equal(hear(bob, first), "hello");
    struct device *const both[] = {ann, bob};
    for (size_t i = 0; i < 2; i++) {
        assert_string_equal(hear(both[i], reaction), "+1");
        assert_string_equal(hear(both[i], none), "");
    }
}

/* Ann has sent it: carl, who reads along, edits it, and the nodes say what he wants. */
static void nobody_edits_what_another_one_sent(void **state)
{
    (void)state;
    assert_string_equal(change(ann, members_add, "carl"), "");
    size_t message = say(ann, "let us meet at noon");
    assert_string_equal(hear(bob, message), "let us meet at noon");
    assert_int_equal(hear_as(bob, amend(carl, TEXT_EDIT, message, "at midnight"), "ann")[0], '[');
    assert_int_equal(hear_as(bob, amend(carl, TEXT_EDIT, message, "at midnight"), "carl")[0], '[');
    assert_string_equal(hear(bob, amend(ann, TEXT_EDIT, message, "at one")), "at one");
}

static void nodes_pass_nothing_off_as_an_edit(void **state)
{
    (void)state;
    size_t message = say(ann, "yes"), other = say(ann, "no");
    size_t reaction = amend(ann, TEXT_REACTION, message, "no");
    sents[reaction].kind = TEXT_EDIT;
    assert_int_equal(hear(bob, reaction)[0], '[');
    sents[other].kind = TEXT_EDIT;
    sents[other].id = sents[message].id;
    assert_int_equal(hear(bob, other)[0], '[');
    size_t edit = amend(ann, TEXT_EDIT, message, "perhaps");
    sents[edit].body[sents[edit].size - 1] ^= 1;
    assert_int_equal(hear(bob, edit)[0], '[');
    size_t of_ann = amend(ann, TEXT_REACTION, message, "+1");
    assert_int_equal(hear_as(bob, of_ann, "bob")[0], '[');
    assert_string_equal(hear(bob, message), "yes");
}

/* What the device makes of the nodes' word that a message's sender has deleted it. */
static const struct task *forget(struct device *device, size_t number, const char *from)
{
    static struct doing doing;
    doing = (struct doing){.task = {.message = sents[number].id, .from = from}};
    doing_begin(device, &doing, deletion_read);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    return &doing.task;
}

static void delete (struct device *device, size_t number)
{
    struct doing doing = {.task = {.message = sents[number].id, .change = next_id(device->user)}};
    doing_begin(device, &doing, message_delete);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
}

static void a_device_forgets_what_its_sender_has_deleted_and_nothing_else(void **state)
{
    (void)state;
    size_t message = say(ann, "forget this"), unread = say(ann, "and this");
    assert_string_equal(hear(bob, message), "forget this");
    assert_int_equal(forget(bob, message, "ann")->problem, ERR_WRONG_KEY);
    delete (bob, message);
    assert_int_equal(forget(bob, message, "ann")->problem, ERR_WRONG_KEY);
    assert_int_equal(forget(bob, message, "bob")->problem, ERR_WRONG_KEY);
    delete (ann, message);
    assert_true(forget(bob, message, "ann")->is_proven);
    const struct task *never_read = forget(bob, unread, "ann");
    assert_int_equal(never_read->problem, COLUMBA_OK);
    assert_false(never_read->is_proven);
}

/* ---- nodes that lie, about groups and devices ---- */

static struct entry *row_of(const char *table, const char *user, const char *name)
{
    uint8_t credential[CREDENTIAL_MAX_BYTES];
    size_t size = credential_make(slice_of_text(user), slice_of_text(name), credential);
    char *key = row_key(table, credential, size, "", 0);
    for (size_t i = 0; i < entry_count; i++) {
        if (strncmp(entries[i].key, key, strlen(key)) == 0) {
            free(key);
            return &entries[i];
        }
    }
    free(key);
    return NULL;
}

static void a_broken_package_keeps_nobody_out(void **state)
{
    (void)state;
    struct entry *of_bob = row_of("mls packages", "bob", "phone");
    struct entry *of_carl = row_of("mls packages", "carl", "phone");
    of_bob->columns[0].value[40] ^= 1;
    free(of_carl->columns[0].value);
    of_carl->columns[0].value = copy_of(of_bob->columns[1].value, of_bob->columns[1].size);
    of_carl->columns[0].size = of_bob->columns[1].size;
    member_set("carl", true);
    size_t message = say(ann, "for both");
    assert_string_equal(hear(bob, message), "for both");
    assert_string_equal(hear(carl, message), "for both");
    assert_string_equal(refusals_of(ann), "020000");
}

static void a_device_without_any_good_package_keeps_no_other_out(void **state)
{
    (void)state;
    struct id phone = id_of_name(ID_DEVICE, slice_of_text("phone"));
    char *key = row_key("mls devices", "carl", 4, phone.bytes, ID_BYTES);
    struct entry *device = entry_find(key, false);
    free(key);
    struct entry *packages = row_of("mls packages", "carl", "phone");
    for (size_t i = 0; i < packages->column_count; i++) {
        packages->columns[i].value[40] ^= 1;
    }
    device->columns[1].value[40] ^= 1;
    member_set("carl", true);
    size_t message = say(ann, "for bob");
    assert_string_equal(hear(bob, message), "for bob");
    assert_int_equal(hear(carl, message)[0], '[');
}

static void a_message_is_taken_once_and_as_it_was_sent(void **state)
{
    (void)state;
    size_t first = say(ann, "first"), second = say(ann, "second"), third = say(ann, "third");
    assert_string_equal(hear(bob, third), "third");
    assert_string_equal(hear(bob, first), "first");
    assert_int_equal(hear_as(bob, second, "carl")[0], '[');
    struct columba_id kept = sents[first].id;
    sents[first].id = next_id("ann");
    assert_int_equal(hear(bob, first)[0], '[');
    sents[first].id = kept;
    assert_string_equal(hear(bob, first), "first");
    size_t fourth = say(ann, "fourth");
    sents[fourth].body[sents[fourth].size - 1] ^= 1;
    assert_int_equal(hear(bob, fourth)[0], '[');
    assert_string_equal(hear(bob, say(ann, "fifth")), "fifth");
    assert_string_equal(refusals_of(bob), "000111");
}

static struct entry *epoch_of(uint64_t epoch, bool is_made)
{
    struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    char id[ID_TEXT_BYTES], name[80];
    id_to_text(&garden, id);
    snprintf(name, sizeof(name), "mls epoch %s %llu", id, (unsigned long long)epoch);
    return register_of(name, is_made);
}

static void rubbish_in_place_of_a_commit_stops_nobody(void **state)
{
    (void)state;
    for (uint64_t epoch = 0; epoch < 4; epoch++) {
        struct entry *entry = epoch_of(epoch, true);
        entry->value = copy_of("rubbish", 7);
        entry->size = 7;
        entry->revision = 1;
        if (epoch > 0) {
            assert_string_equal(
                change(epoch % 2 ? ann : bob, epoch % 2 ? members_add : members_remove, "carl"),
                "");
        }
        assert_string_equal(hear(bob, say(ann, "goes on")), "goes on");
        assert_string_equal(hear(ann, say(bob, "and on")), "and on");
    }
    assert_string_equal(refusals_of(ann), "002000"); /* where she changed the group */
}

static bool digits_are_alike(struct device *one, struct device *other)
{
    struct device *const devices[] = {one, other};
    char digits[2][ROSTER_DIGITS_BYTES];
    for (unsigned i = 0; i < 2; i++) {
        assert_string_equal(person_do(devices[i], group_look, "", NULL).said, "");
        group_digits(devices[i], digits[i]);
    }
    return strcmp(digits[0], digits[1]) == 0;
}

/* The nodes let two commits win one epoch, and show each device its own. */
static void a_group_that_is_split_is_told_on_both_sides(void **state)
{
    (void)state;
    member_set("carl", true);
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    assert_true(digits_are_alike(ann, bob));
    assert_string_equal(change(ann, members_remove, "carl"), "");
    size_t of_ann = say(ann, "in one half");
    struct entry *entry = epoch_of(1, false), anns = *entry;
    entry->value = NULL;
    entry->revision = 0;
    size_t of_bob = say(bob, "in the other");
    assert_false(digits_are_alike(ann, bob)); /* before anything has passed between them */
    assert_non_null(strstr(hear(bob, of_ann), "another change of the group"));
    free(entry->value);
    *entry = anns;
    assert_non_null(strstr(hear(ann, of_bob), "another change of the group"));
    assert_string_equal(refusals_of(ann), "000010");
}

static void a_withheld_commit_is_told_and_taken_later(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    assert_string_equal(change(ann, members_add, "carl"), "");
    size_t behind = say(ann, "behind it");
    struct entry *entry = epoch_of(1, false), kept = *entry;
    entry->value = NULL;
    entry->revision = 0;
    assert_non_null(strstr(hear(bob, behind), "that they keep from this device"));
    assert_false(digits_are_alike(ann, bob));
    *entry = kept;
    assert_true(digits_are_alike(ann, bob));
    assert_string_equal(hear(bob, behind), "behind it");
    assert_string_equal(refusals_of(bob), "000010");
}

/* ---- whose device is whose ---- */

static struct entry *roster_of(const char *user)
{
    char name[80] = "mls roster ";
    struct id id = id_of_name(ID_USER, slice_of_text(user));
    id_to_text(&id, name + strlen(name));
    return register_of(name, true);
}

static void register_set(struct entry *entry, const void *value, size_t size)
{
    uint8_t *copy = copy_of(value, size);
    free(entry->value);
    entry->value = copy;
    entry->size = size;
    entry->revision++;
}

/* The newest thing that the device's application would be told about users' devices. */
static char told[400];
static unsigned told_count;

static bool told_note(void *context, struct slice user, struct slice text, bool is_problem)
{
    (void)context;
    snprintf(told, sizeof(told), "%s%.*s: %.*s", is_problem ? "! " : "", (int)user.size,
             (const char *)user.data, (int)text.size, (const char *)text.data);
    told_count++;
    return true;
}

static const char *notices(struct device *device)
{
    told[0] = '\0';
    told_count = 0;
    assert_int_equal(known_notices(device, told_note, NULL), COLUMBA_OK);
    known_notices_taken(device);
    return told;
}

static void minutes_pass(struct device *device)
{
    for (unsigned i = 0; i < 2 * KNOWN_FRESH_S; i++) {
        (void)device->environment.now_s(NULL);
    }
}

static void a_linked_device_is_in_all_groups_and_an_unlinked_one_in_none(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "one device")), "one device");
    struct device *laptop = linked(ann, "laptop");
    assert_string_equal(hear(laptop, say(bob, "two")), "two");
    assert_string_equal(hear(ann, sent_count - 1), "two");
    assert_string_equal(person_do(laptop, people_unlink, "phone", NULL).said, "");
    update(laptop);
    size_t without = say(bob, "the phone was stolen");
    assert_string_equal(hear(laptop, without), "the phone was stolen");
    assert_int_equal(hear(ann, without)[0], '[');
    all_read(ann);
    struct doing doing = say_begin(ann, "let me in");
    doing_begin(ann, &doing, message_send);
    doing_end(ann, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(person_do(ann, people_link, "phone", digits_of(ann)).code,
                     COLUMBA_ERROR_NOT_ALLOWED);
    device_close(laptop);
}

/* Whoever else sends does it, where none of the user's own devices has come to it. */
static void a_linked_device_needs_no_other_ones_help(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "one device")), "one device");
    struct device *laptop = published("ann", "laptop");
    assert_string_equal(person_do(ann, people_link, "laptop", digits_of(laptop)).said, "");
    minutes_pass(bob);
    assert_string_equal(hear(laptop, say(bob, "two")), "two");
    assert_string_equal(notices(bob), "ann: has a new device: laptop");
    assert_string_equal(notices(ann), "");
    device_close(laptop);
}

static void a_device_is_linked_by_its_own_digits_only(void **state)
{
    (void)state;
    struct device *laptop = published("ann", "laptop");
    char wrong[ROSTER_DIGITS_BYTES];
    snprintf(wrong, sizeof(wrong), "%s", digits_of(laptop));
    wrong[3] = wrong[3] == '1' ? '2' : '1';
    assert_int_equal(person_do(ann, people_link, "laptop", wrong).code, COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(person_do(ann, people_link, "laptop", "").code, COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(person_do(ann, people_link, "tablet", wrong).code, COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(person_do(laptop, people_link, "laptop", digits_of(laptop)).code,
                     COLUMBA_ERROR_NOT_ALLOWED);
    device_close(laptop);
}

/* All that nodes have to let a device in but the user's word: a row, key packages, and an act in
 * the roster that the device itself has signed. */
static struct device *invented(const char *user, const char *name)
{
    struct device *ghost = published(user, name);
    struct entry *roster = roster_of(user);
    struct slice now = slice_of(roster->value, roster->size), key;
    const struct roster_judge all = {.known_bytes = SIZE_MAX};
    static uint8_t made[ROSTER_MAX_BYTES];
    struct roster read;
    assert_null(roster_read(slice_of_text(user), now, &all, &read));
    key = mls_identity_signature_key(ghost->identity);
    const struct roster_step step = {.kind = ROSTER_ADD,
                                     .key = key,
                                     .name = slice_of_text(name),
                                     .seed = mls_identity_seed(ghost->identity)};
    register_set(roster, made, roster_grow(&read, &step, made));
    return ghost;
}

static void a_device_that_the_nodes_invent_is_refused_and_told(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    struct device *ghost = invented("bob", "ghost");
    minutes_pass(ann);
    size_t message = say(ann, "not for ghosts");
    assert_int_equal(hear(ghost, message)[0], '[');
    assert_string_equal(hear(bob, message), "not for ghosts");
    assert_non_null(strstr(notices(ann), "! bob: what the nodes show as this user's devices is "
                                         "refused: a device that is not the user's"));
    minutes_pass(ann);
    say(ann, "still not");
    assert_string_equal(refusals_of(ann), "100000");
    assert_string_equal(notices(ann), "");
    publish(bob); /* gives the nodes the true one again */
    minutes_pass(ann);
    assert_string_equal(hear(bob, say(ann, "all is well")), "all is well");
    assert_string_equal(person_do(ann, people_tell, "bob", NULL).said, "");
    device_close(ghost);
}

static void an_older_roster_is_refused_and_told(void **state)
{
    (void)state;
    struct device *laptop = linked(bob, "laptop");
    struct entry *roster = roster_of("bob");
    size_t size = roster->size;
    uint8_t *older = copy_of(roster->value, size);
    assert_string_equal(hear(laptop, say(ann, "both")), "both");
    assert_string_equal(person_do(bob, people_unlink, "laptop", NULL).said, "");
    update(bob);
    minutes_pass(ann);
    assert_int_equal(hear(laptop, say(ann, "without the laptop"))[0], '[');
    assert_string_equal(notices(ann), "bob: has removed a device: laptop");
    register_set(roster, older, size);
    minutes_pass(ann);
    assert_string_equal(change(ann, members_add, "bob"), "");
    assert_int_equal(hear(laptop, say(ann, "still without"))[0], '[');
    assert_non_null(strstr(notices(ann), "older than one that was shown before"));
    free(older);
    device_close(laptop);
}

static void packages_of_another_device_are_refused(void **state)
{
    (void)state;
    char path[160], kept[160];
    device_close(bob);
    snprintf(path, sizeof(path), "%s/bob-phone", folder);
    snprintf(kept, sizeof(kept), "%s/kept", folder);
    assert_int_equal(rename(path, kept), 0);
    struct device *impostor = published("bob", "phone"); /* its rows take the place of bob's */
    size_t message = say(ann, "for bob");
    assert_int_equal(hear(impostor, message)[0], '[');
    device_close(impostor);
    assert_int_equal(rename(kept, path), 0);
    bob = published("bob", "phone");
    minutes_pass(ann);
    assert_string_equal(hear(bob, say(ann, "for bob")), "for bob");
}

/* Carl is a member, and lies: he lets a device in that he calls ann's. */
static void nobody_writes_as_another_users_device(void **state)
{
    (void)state;
    member_set("carl", true);
    assert_string_equal(hear(carl, say(ann, "all of us")), "all of us");
    struct entry *roster = roster_of("ann");
    size_t size = roster->size;
    uint8_t *kept = copy_of(roster->value, size);
    roster->size = 0;
    struct device *ghost = published("ann", "ghost");
    database_begin(&carl->database, DATABASE_WRITE);
    database_do(&carl->database, "DELETE FROM users", NO_VALUES);
    database_end(&carl->database);
    assert_string_equal(change(carl, members_add, "ann"), "");
    size_t lie = say(ghost, "I am ann");
    register_set(roster, kept, size);
    assert_non_null(strstr(hear(bob, lie), "none of its sender's"));
    assert_string_equal(refusals_of(bob), "000001");
    minutes_pass(bob);
    assert_int_equal(hear(ghost, say(bob, "who was that?"))[0], '[');
    free(kept);
    device_close(ghost);
}

/* The nodes that have them may be away while those of the conversation are there. */
static void rosters_that_cannot_be_read_now_stop_no_message(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    minutes_pass(ann);
    struct doing doing = say_begin(ann, "all the same");
    unsigned failures = 0;
    doing_begin(ann, &doing, message_send);
    while (!doing.is_done) {
        bool is_roster = ann->ask.type == ASK_REGISTER &&
                         strncmp(ann->ask.of.name, "mls roster", strlen("mls roster")) == 0;
        failures += is_roster;
        assert_true(world_step_but(ann, is_roster ? ERR_UNAVAILABLE : COLUMBA_OK));
    }
    assert_string_equal(doing.said, "");
    assert_int_equal(failures, 2);
    assert_string_equal(hear(bob, sent_count - 1), "all the same");
}

/* An operator calls a device dave's, who has none yet; his first one is not published either. */
static struct device *dave_invented(struct device **out_dave)
{
    static struct identity of_ann, of_dave, of_operator;
    const struct identity cluster = trust_cluster(1);
    of_ann = trust_somebody(&cluster, CERTIFICATE_USER, "ann", 0);
    of_dave = trust_somebody(&cluster, CERTIFICATE_USER, "dave", 0);
    of_operator = trust_somebody(&cluster, CERTIFICATE_OPERATOR, "ops", 0);
    struct device *ghost = device_of("dave", "ghost");
    *out_dave = device_of("dave", "phone");
    device_speak_as(ghost, &of_operator);
    device_speak_as(*out_dave, &of_dave);
    device_speak_as(ann, &of_ann);
    publish(ann);
    publish(ghost);
    member_set("dave", true);
    return ghost;
}

/* An operator's identity speaks for every user, but not to those who speak as users. */
static void whoever_runs_the_nodes_is_nobodys_first_device(void **state)
{
    (void)state;
    struct device *dave, *ghost = dave_invented(&dave);
    assert_int_equal(hear(ghost, say(ann, "for dave alone"))[0], '[');
    assert_non_null(strstr(notices(ann), "does not speak for the user"));
    publish(dave);
    minutes_pass(ann);
    size_t message = say(ann, "for dave alone");
    assert_string_equal(hear(dave, message), "for dave alone");
    assert_int_equal(hear(ghost, message)[0], '[');
    device_close(ghost);
    device_close(dave);
}

/* Dave's true device begins behind what it is shown. */
static void whoever_runs_the_nodes_writes_as_nobody(void **state)
{
    (void)state;
    struct device *dave, *ghost = dave_invented(&dave);
    size_t lie = say(ghost, "I am dave");
    publish(dave);
    assert_non_null(strstr(hear(ann, lie), "none of its sender's"));
    device_close(ghost);
    device_close(dave);
}

/* ---- a stolen device ---- */

/* Ann and bob have certificates, and ann's stolen laptop is still in. */
static struct device *laptop_stolen(void)
{
    static struct identity of_ann, of_bob;
    const struct identity cluster = trust_cluster(1);
    of_ann = trust_somebody(&cluster, CERTIFICATE_USER, "ann", 0);
    of_bob = trust_somebody(&cluster, CERTIFICATE_USER, "bob", 0);
    device_speak_as(ann, &of_ann);
    device_speak_as(bob, &of_bob);
    publish(ann);
    publish(bob);
    struct device *laptop = linked(ann, "laptop");
    device_speak_as(laptop, &of_ann);
    assert_string_equal(hear(laptop, say(bob, "both of you")), "both of you");
    return laptop;
}

/* It lets another one in, behind this roster. */
static void thief_writes(struct device *thief, struct slice behind, const char *name)
{
    const struct roster_judge all = {.known_bytes = SIZE_MAX};
    static uint8_t made[ROSTER_MAX_BYTES + ROSTER_ACT_MAX_BYTES];
    const uint8_t key[ROSTER_KEY_BYTES] = {7};
    struct roster read;
    assert_null(roster_read(slice_of_text("ann"), behind, &all, &read));
    const struct roster_step step = {.kind = ROSTER_ADD,
                                     .key = slice_of(key, sizeof(key)),
                                     .name = slice_of_text(name),
                                     .seed = mls_identity_seed(thief->identity)};
    register_set(roster_of("ann"), made, roster_grow(&read, &step, made));
}

/* Who sees what it has written before its removal does not believe that any more. */
static void a_stolen_device_does_not_outlive_a_new_beginning(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    struct entry *roster = roster_of("ann");
    size_t size = roster->size;
    uint8_t *before = copy_of(roster->value, size);
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    update(ann);
    thief_writes(laptop, slice_of(before, size), "ghost");
    minutes_pass(bob);
    assert_string_equal(hear(laptop, say(bob, "who is there?")), "who is there?");
    publish(ann);
    minutes_pass(bob);
    assert_string_equal(hear(laptop, say(bob, "still you?")), "still you?");
    notices(bob);
    assert_string_equal(person_do(ann, people_reset, "", NULL).said, "");
    update(ann);
    minutes_pass(bob);
    size_t message = say(bob, "ann alone");
    assert_int_equal(hear(laptop, message)[0], '[');
    assert_string_equal(hear(ann, message), "ann alone");
    assert_string_equal(notices(bob), "ann: has begun anew with one device, phone: all others are "
                                      "out");
    register_set(roster, before, size);
    minutes_pass(bob);
    assert_int_equal(hear(laptop, say(bob, "no way back"))[0], '[');
    free(before);
    device_close(laptop);
}

static void an_unlinked_device_is_told_why_it_cannot_send(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    assert_string_equal(hear(ann, say(laptop, "here")), "here");
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    update(ann);
    assert_int_equal(hear(laptop, say(ann, "it is gone"))[0], '[');
    struct doing doing = say_begin(laptop, "still here?");
    all_read(laptop);
    doing_begin(laptop, &doing, message_send);
    doing_end(laptop, &doing);
    assert_string_equal(doing.said, NOT_LISTED_TEXT);
    device_close(laptop);
}

static uint64_t standing_s;

static uint64_t standing_now_s(void *context)
{
    (void)context;
    return standing_s;
}

static struct device *begun_anew(const struct device *lost)
{
    struct device *device = device_of(lost->user, "new");
    device_speak_as(device, lost->speaks_as);
    publish(device);
    assert_string_equal(person_do(device, people_reset, "", NULL).said, "");
    assert_string_equal(person_do(device, alerts_write, "", NULL).said, "");
    return device;
}

/* For carl no time passes: all that he knows is fresh. The second alert keeps the first. */
static void lost_devices_read_nothing_after_a_new_beginning(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    const struct identity cluster = trust_cluster(1);
    const struct identity of_carl = trust_somebody(&cluster, CERTIFICATE_USER, "carl", 0);
    device_speak_as(carl, &of_carl);
    publish(carl);
    assert_string_equal(change(bob, members_add, "carl"), "");
    standing_s = world_now_s(NULL) + 3600;
    carl->environment.now_s = standing_now_s;
    assert_string_equal(hear(laptop, say(carl, "to the old ones")), "to the old ones");
    struct device *anns = begun_anew(ann), *bobs = begun_anew(bob);
    size_t message = say(carl, "to the new ones");
    assert_int_equal(hear(laptop, message)[0], '[');
    assert_int_equal(hear(ann, message)[0], '[');
    assert_int_equal(hear(bob, message)[0], '[');
    assert_string_equal(hear(anns, message), "to the new ones");
    assert_string_equal(hear(bobs, message), "to the new ones");
    device_close(anns);
    device_close(bobs);
    device_close(laptop);
}

/* Else each message of that epoch would take the long way. */
static void an_alert_for_nothing_is_ended_by_one_commit(void **state)
{
    (void)state;
    say(bob, "first");
    uint64_t epoch = mls_group_epoch(bob->group->mls);
    assert_string_equal(person_do(ann, alerts_write, "", NULL).said, "");
    say(bob, "second");
    assert_string_equal(hear(ann, say(bob, "third")), "third");
    assert_int_equal(mls_group_epoch(bob->group->mls), epoch + 1);
}

static void a_roster_that_a_stolen_device_has_filled_is_begun_anew(void **state)
{
    (void)state;
    char name[NAME_MAX_BYTES + 1];
    struct device *laptop = laptop_stolen();
    struct entry *roster = roster_of("ann");
    memset(name, 'n', sizeof(name));
    name[sizeof(name) - 1] = '\0';
    for (size_t left; (left = ROSTER_MAX_BYTES - roster->size) >= 140;) {
        thief_writes(laptop, slice_of(roster->value, roster->size),
                     left > NAME_MAX_BYTES + 140 ? name : "n");
    }
    minutes_pass(bob);
    say(bob, "all of you");
    assert_int_equal(person_do(ann, people_unlink, "laptop", NULL).code, COLUMBA_ERROR_TOO_LARGE);
    assert_string_equal(person_do(ann, people_reset, "", NULL).said, "");
    update(ann);
    size_t message = say(ann, "bob alone");
    assert_string_equal(hear(bob, message), "bob alone");
    assert_int_equal(hear(laptop, message)[0], '[');
    minutes_pass(bob);
    message = say(bob, "ann alone");
    assert_string_equal(hear(ann, message), "ann alone");
    assert_int_equal(hear(laptop, message)[0], '[');
    device_close(laptop);
}

/* A newer version's is left as it is. */
static void a_roster_that_cannot_be_read_is_not_written_over(void **state)
{
    (void)state;
    struct entry *roster = roster_of("dave");
    register_set(roster, "\4 of the year 2031", 18);
    struct device *dave = published("dave", "phone");
    assert_memory_equal(roster->value, "\4 of", 4);
    assert_string_equal(person_do(dave, people_reset, "phone", NULL).said, "");
    member_set("dave", true);
    assert_string_equal(hear(ann, say(dave, "all anew")), "all anew");
    device_close(dave);
}

/* Whoever is in a group can put anything into it. */
static void let_in(struct device *by, struct slice credential)
{
    struct member_group *group = container_of(by->groups.next, struct member_group, link);
    struct mls_identity *identity;
    struct mls_key_package *package;
    struct mls_commit_bundle bundle;
    const char *name = group_register(by, mls_group_epoch(group->mls));
    assert_int_equal(mls_identity_create(&by->environment,
                                         MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519,
                                         credential, &identity),
                     MLS_OK);
    assert_int_equal(mls_key_package_create(identity, NULL, &package), MLS_OK);
    const struct slice add = mls_key_package_message(package);
    const struct mls_commit_options options = {.add = &add, .add_count = 1};
    assert_int_equal(mls_group_commit(group->mls, &options, &bundle), MLS_OK);
    struct slice commit = mls_buffer_done(&bundle.commit);
    register_set(register_of(name, true), commit.data, commit.size);
    assert_int_equal(mls_group_merge(group->mls, MLS_STAGED_OWN), MLS_OK);
    mls_commit_bundle_clear(&bundle);
    mls_key_package_destroy(package);
    mls_identity_destroy(identity);
    arena_clear(&by->arena);
}

/* A roster of one device, that nobody but its key stands behind. */
static void roster_forge(const char *user)
{
    const struct roster_judge all = {.known_bytes = SIZE_MAX};
    static uint8_t made[ROSTER_ACT_MAX_BYTES];
    uint8_t seed[32] = {9}, public[32], secret[64];
    struct roster none;
    crypto_sign_seed_keypair(public, secret, seed);
    assert_null(roster_read(slice_of_text(user), slice_of(NULL, 0), &all, &none));
    const struct roster_step step = {.kind = ROSTER_BEGIN,
                                     .key = slice_of(public, sizeof(public)),
                                     .name = slice_of_text("ghost"),
                                     .seed = slice_of(seed, sizeof(seed))};
    register_set(roster_of(user), made, roster_grow(&none, &step, made));
}

static void a_device_that_names_nobody_is_put_out(void **state)
{
    (void)state;
    static char name[3000];
    memset(name, 'n', sizeof(name));
    name[sizeof(name) - 3] = '\0';
    member_set("carl", true);
    assert_string_equal(hear(carl, say(ann, "all of us")), "all of us");
    let_in(carl, slice_of_text("nobody"));
    assert_string_equal(hear(bob, say(ann, "not for nobody")), "not for nobody");
    assert_int_equal(sents[sent_count - 1].reader_count, 3);
    assert_string_equal(hear(carl, sent_count - 1), "not for nobody");
    roster_forge(name);
    let_in(carl, slice_of(name, sizeof(name)));
    assert_string_equal(hear(bob, say(ann, "nor for that one")), "nor for that one");
    assert_int_equal(sents[sent_count - 1].reader_count, 3);
}

static void nodes_that_name_members_without_end_keep_no_device_in(void **state)
{
    (void)state;
    struct device *laptop = linked(bob, "laptop");
    assert_string_equal(hear(laptop, say(ann, "both")), "both");
    assert_string_equal(person_do(bob, people_unlink, "laptop", NULL).said, "");
    has_more_members = true;
    members_version++;
    minutes_pass(ann);
    assert_int_equal(hear(laptop, say(ann, "without the laptop"))[0], '[');
    device_close(laptop);
}

/* A device's own digits are known to whoever runs the nodes, and say nothing of a roster. */
static void ones_own_digits_make_no_roster_true(void **state)
{
    (void)state;
    struct known known;
    roster_forge("ann");
    assert_int_equal(person_do(ann, people_verify, "ann", digits_of(ann)).code,
                     COLUMBA_ERROR_WRONG_KEY);
    assert_true(known_read(ann, slice_of_text("ann"), &known));
    assert_true(people_include_us(ann, &known.roster));
    arena_clear(&ann->arena);
}

static void numbers_are_compared_and_hold_until_a_device_changes(void **state)
{
    (void)state;
    char number[ROSTER_NUMBER_BYTES];
    struct known known, own;
    assert_string_equal(hear(bob, say(ann, "hello")), "hello");
    assert_string_equal(person_do(bob, people_tell, "ann", NULL).said, "");
    assert_true(known_read(bob, slice_of_text("ann"), &known));
    assert_true(known_read(bob, slice_of_text("bob"), &own));
    roster_number(&known.roster, &own.roster, number);
    arena_clear(&bob->arena);
    assert_int_equal(person_do(ann, people_verify, "bob", "12345").code, COLUMBA_ERROR_WRONG_KEY);
    assert_string_equal(person_do(ann, people_verify, "bob", number).said, "");
    assert_true(known_read(ann, slice_of_text("bob"), &known) && known.is_verified);
    arena_clear(&ann->arena);
    struct device *laptop = linked(bob, "laptop");
    person_do(ann, people_tell, "bob", NULL);
    assert_true(known_read(ann, slice_of_text("bob"), &known) && !known.is_verified);
    arena_clear(&ann->arena);
    assert_string_equal(notices(ann), "bob: has a new device: laptop; the digits that were "
                                      "compared hold no more");
    device_close(laptop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(what_one_writes_the_other_reads),
        TEST(whoever_joins_reads_what_comes_later),
        TEST(whoever_is_removed_reads_nothing_that_comes_later),
        TEST(whoever_leaves_is_removed_by_the_next_who_sends),
        TEST(a_member_is_let_in_when_there_is_a_device),
        TEST(of_two_groups_made_at_once_one_stays),
        TEST(of_two_commits_at_once_both_come_true),
        TEST(who_is_added_too_late_is_put_out_again),
        TEST(a_second_device_comes_in_by_the_first),
        TEST(a_device_that_was_away_reads_all),
        TEST(whoever_sends_before_reading_loses_nothing),
        TEST(whenever_a_program_ends_nothing_is_lost),
        TEST(a_device_that_ends_while_it_joins_joins_again),
        TEST(what_was_read_is_not_sure_before_the_disk_says_so),
        TEST(a_text_comes_again_until_it_was_taken),
        TEST(refusals_are_counted_once_and_kept_also_in_a_file_from_before),
        TEST(a_file_of_an_older_version_says_so),
        TEST(edits_and_reactions_are_read_by_all),
        TEST(nobody_edits_what_another_one_sent),
        TEST(nodes_pass_nothing_off_as_an_edit),
        TEST(a_device_forgets_what_its_sender_has_deleted_and_nothing_else),
        TEST(who_may_claim_no_more_adds_by_the_last_resort),
        TEST(a_broken_package_keeps_nobody_out),
        TEST(a_device_without_any_good_package_keeps_no_other_out),
        TEST(a_message_is_taken_once_and_as_it_was_sent),
        TEST(rubbish_in_place_of_a_commit_stops_nobody),
        TEST(a_group_that_is_split_is_told_on_both_sides),
        TEST(a_withheld_commit_is_told_and_taken_later),
        TEST(a_linked_device_is_in_all_groups_and_an_unlinked_one_in_none),
        TEST(a_linked_device_needs_no_other_ones_help),
        TEST(a_device_is_linked_by_its_own_digits_only),
        TEST(a_device_that_the_nodes_invent_is_refused_and_told),
        TEST(an_older_roster_is_refused_and_told),
        TEST(packages_of_another_device_are_refused),
        TEST(nobody_writes_as_another_users_device),
        TEST(rosters_that_cannot_be_read_now_stop_no_message),
        TEST(whoever_runs_the_nodes_is_nobodys_first_device),
        TEST(whoever_runs_the_nodes_writes_as_nobody),
        TEST(a_stolen_device_does_not_outlive_a_new_beginning),
        TEST(an_unlinked_device_is_told_why_it_cannot_send),
        TEST(lost_devices_read_nothing_after_a_new_beginning),
        TEST(an_alert_for_nothing_is_ended_by_one_commit),
        TEST(a_roster_that_a_stolen_device_has_filled_is_begun_anew),
        TEST(a_roster_that_cannot_be_read_is_not_written_over),
        TEST(a_device_that_names_nobody_is_put_out),
        TEST(nodes_that_name_members_without_end_keep_no_device_in),
        TEST(ones_own_digits_make_no_roster_true),
        TEST(numbers_are_compared_and_hold_until_a_device_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
