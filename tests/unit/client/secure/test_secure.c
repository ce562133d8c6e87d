/* Encrypted conversations: whoever is in reads, whoever is not does not, and neither races, deaths
 * nor lying nodes change that. */
#include "secure_trio.h"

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
    assert_string_equal(refusals_of(carl), "00000000");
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

static void in_a_silent_group_each_reading_brings_a_sender_eight_changes_further(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "0")), "0");
    for (unsigned i = 1; i < 20; i++) {
        assert_string_equal(change(ann, i % 2 ? members_add : members_remove, "carl"), "");
    }
    for (unsigned round = 0; round < 2; round++) {
        struct doing doing = say_begin(bob, "too early");
        doing_begin(bob, &doing, message_send);
        doing_end(bob, &doing);
        assert_int_equal(doing.code, COLUMBA_ERROR_STALE_MEMBERS);
        assert_int_equal(file_all_read(bob), COLUMBA_OK);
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
    assert_string_equal(hear(bob, message), "[it was already delivered to the application]");
}

static void refusals_are_counted_once_and_kept(void **state)
{
    (void)state;
    struct refusals refusals;
    refusal_count(bob, REFUSED_ROSTER, slice_of_text("ann"), slice_of_text("before"));
    for (unsigned i = 0; i < 600; i++) {
        const unsigned lie = i / 2;
        refusal_count(bob, REFUSED_COMMIT, slice_of_text("garden"), slice_of(&lie, sizeof(lie)));
    }
    bob = reopened(bob);
    assert_int_equal(refusals_read(bob, &refusals), COLUMBA_OK);
    assert_int_equal(refusals.counts[REFUSED_COMMIT], 300);
    assert_true(refusals.last_s > 0);
    refusal_count(bob, REFUSED_ROSTER, slice_of_text("ann"), slice_of_text("after"));
    for (unsigned lie = 300 - 256; lie >= 300 - 257; lie--) { /* the last 256 are known again */
        refusal_count(bob, REFUSED_COMMIT, slice_of_text("garden"), slice_of(&lie, sizeof(lie)));
    }
    assert_int_equal(refusals_read(bob, &refusals), COLUMBA_OK);
    assert_true(refusals.counts[REFUSED_COMMIT] == 301 && refusals.counts[REFUSED_ROSTER] == 2);
}

static void a_file_of_an_older_version_says_so(void **state)
{
    (void)state;
    struct columba_error_info error;
    char path[160];
    database_begin(&bob->database, DATABASE_WRITE);
    database_do_once(&bob->database, "PRAGMA user_version = 7");
    assert_int_equal(database_end(&bob->database), COLUMBA_OK);
    snprintf(path, sizeof(path), "%s", bob->path);
    device_close(bob);
    bob = NULL;
    assert_null(device_open(path, "bob", "phone", NULL, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_OLDER_FORMAT);
    assert_non_null(strstr(error.text, "give the device a new file"));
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

/* Such a text is taken from the file, and not opened again. */
static void a_text_that_is_kept_passes_for_nothing_else(void **state)
{
    (void)state;
    size_t message = say(ann, "who pays?");
    size_t reaction = amend(ann, TEXT_REACTION, message, "me");
    assert_int_equal(hear_as(ann, reaction, "bob")[0], '[');
    assert_string_equal(hear(ann, reaction), "me");
    assert_string_equal(hear(bob, message), "who pays?");
    sents[message].kind = TEXT_EDIT;
    assert_int_equal(hear(ann, message)[0], '[');
    assert_int_equal(hear(bob, message)[0], '[');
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

static void a_device_that_was_put_out_deletes_nothing(void **state)
{
    (void)state;
    struct device *laptop = linked(ann, "laptop");
    size_t one = say(ann, "one"), two = say(ann, "two");
    assert_string_equal(hear(bob, one), "one");
    assert_string_equal(hear(bob, two), "two");
    delete (laptop, one);
    assert_true(forget(bob, one, "ann")->is_proven);
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    clock_looks += 60;
    delete (laptop, two);
    assert_int_equal(forget(bob, two, "ann")->problem, ERR_WRONG_KEY);
    device_close(laptop);
}

static void hide(struct device *device, size_t number)
{
    struct doing doing = {.task = {.message = sents[number].id, .change = next_id(device->user)}};
    doing_begin(device, &doing, message_hide);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
}

static bool takes_as_hidden(struct device *device, size_t number)
{
    struct doing doing = {.task = {.message = sents[number].id}};
    doing_begin(device, &doing, hiding_read);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    return doing.task.is_proven;
}

static void a_message_is_hidden_only_by_a_linked_device(void **state)
{
    (void)state;
    struct device *laptop = linked(ann, "laptop");
    size_t one = say(ann, "one"), two = say(ann, "two");
    hide(bob, one);
    delete (ann, one);
    for (size_t i = 0; i < entry_count; i++) { /* the nodes show it in the other table */
        if (strncmp(entries[i].key, "mls deletions", 13) == 0) {
            memcpy(entries[i].key, "mls hidings", 11);
            memmove(entries[i].key + 11, entries[i].key + 13, strlen(entries[i].key + 13) + 1);
        }
    }
    assert_false(takes_as_hidden(ann, one));
    hide(laptop, one);
    assert_true(takes_as_hidden(ann, one));
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    clock_looks += 60;
    hide(laptop, two);
    assert_false(takes_as_hidden(ann, two));
    device_close(laptop);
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
    assert_string_equal(refusals_of(ann), "02000000");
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
    assert_string_equal(refusals_of(bob), "00011100");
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
    assert_string_equal(refusals_of(ann), "00200000"); /* where she changed the group */
}

/* A bit of the first or the last byte, in the row of the garden's only commit. */
static void column_flip(const char *column, bool is_last)
{
    for (size_t i = 0; i < entry_count; i++) {
        for (size_t at = 0; at < entries[i].column_count; at++) {
            if (strcmp(entries[i].columns[at].name, column) == 0) {
                entries[i].columns[at].value[is_last ? entries[i].columns[at].size - 1 : 0] ^= 1;
            }
        }
    }
}

static void bad_welcomes_and_group_infos_are_counted(void **state)
{
    (void)state;
    size_t message = say(ann, "come in");
    struct doing doing = say_begin(carl, "me too"); /* whose key is not in the group: no lie */
    doing_begin(carl, &doing, message_send);
    doing_end(carl, &doing);
    assert_string_equal(refusals_of(carl), "00000000");
    column_flip("welcome", true);
    assert_int_equal(hear(bob, message)[0], '[');
    assert_int_equal(hear(bob, message)[0], '[');
    assert_string_equal(refusals_of(bob), "00000010");
    column_flip("info", true);
    doing = say_begin(bob, "let me in");
    doing_begin(bob, &doing, message_send);
    doing_end(bob, &doing);
    assert_string_equal(refusals_of(bob), "00000020");
    column_flip("welcome", true);
    column_flip("welcome", false); /* it does not even say whom it is for */
    assert_int_equal(hear(bob, message)[0], '[');
    assert_string_equal(refusals_of(bob), "00000030");
    column_flip("welcome", false);
    assert_string_equal(hear(bob, message), "come in");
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
    assert_non_null(strstr(hear(bob, of_ann), "a different group change"));
    free(entry->value);
    *entry = anns;
    assert_non_null(strstr(hear(ann, of_bob), "a different group change"));
    assert_string_equal(refusals_of(ann), "00001000");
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
    assert_non_null(strstr(hear(bob, behind), "are withholding a group change"));
    assert_false(digits_are_alike(ann, bob));
    *entry = kept;
    assert_true(digits_are_alike(ann, bob));
    assert_string_equal(hear(bob, behind), "behind it");
    assert_string_equal(refusals_of(bob), "00001000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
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
        TEST(in_a_silent_group_each_reading_brings_a_sender_eight_changes_further),
        TEST(whenever_a_program_ends_nothing_is_lost),
        TEST(a_device_that_ends_while_it_joins_joins_again),
        TEST(what_was_read_is_not_sure_before_the_disk_says_so),
        TEST(a_text_comes_again_until_it_was_taken),
        TEST(refusals_are_counted_once_and_kept),
        TEST(a_file_of_an_older_version_says_so),
        TEST(edits_and_reactions_are_read_by_all),
        TEST(nobody_edits_what_another_one_sent),
        TEST(nodes_pass_nothing_off_as_an_edit),
        TEST(a_text_that_is_kept_passes_for_nothing_else),
        TEST(a_device_forgets_what_its_sender_has_deleted_and_nothing_else),
        TEST(a_device_that_was_put_out_deletes_nothing),
        TEST(a_message_is_hidden_only_by_a_linked_device),
        TEST(who_may_claim_no_more_adds_by_the_last_resort),
        TEST(a_broken_package_keeps_nobody_out),
        TEST(a_device_without_any_good_package_keeps_no_other_out),
        TEST(a_message_is_taken_once_and_as_it_was_sent),
        TEST(rubbish_in_place_of_a_commit_stops_nobody),
        TEST(bad_welcomes_and_group_infos_are_counted),
        TEST(a_group_that_is_split_is_told_on_both_sides),
        TEST(a_withheld_commit_is_told_and_taken_later),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_secure_acts() + test_secure_apart() + test_secure_commits() +
           test_secure_keeping() + test_secure_lies() + test_secure_questions() +
           test_secure_rosters() + test_secure_tables() + test_secure_turns() +
           test_secure_withheld() + test_secure_moves() + test_secure_joins() +
           test_secure_audience();
}
