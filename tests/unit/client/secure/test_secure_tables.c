/* Of test_secure: each call on the device's file goes by, and changes, what it names and no more.
 */
#include "secure_trio.h"

#include <limits.h>

static const char *const both[] = {"garden", "pond"};

/* For tasks, and for the calls that go by the task under way. */
static void turn_to(struct device *device, const char *conversation)
{
    world_conversation = conversation;
    device->conversation = id_of_name(ID_CONVERSATION, slice_of_text(conversation));
    assert_true(file_group(device));
}

static void both_are_founded(void)
{
    for (size_t i = 0; i < 2; i++) {
        turn_to(ann, both[i]);
        say(ann, both[i]);
    }
}

static int access_refuse(void *context, int action, const char *table, const char *column,
                         const char *database, const char *trigger)
{
    (void)context, (void)table, (void)column, (void)database, (void)trigger;
    return action == SQLITE_READ ? SQLITE_DENY : SQLITE_OK;
}

static void file_fails(struct device *device, bool fails)
{
    sqlite3_set_authorizer(device->database.handle, fails ? access_refuse : NULL, NULL);
}

/* ---- texts ---- */

/* A letter for each that was sent: it is kept, it has gone, or it was never here. */
static const char *texts_of(struct device *device)
{
    static char letters[16];
    memset(letters, 0, sizeof(letters));
    for (size_t i = 0; i < sent_count; i++) {
        struct task task = {.message = sents[i].id,
                            .kind = sents[i].kind,
                            .body = slice_of(sents[i].body, sents[i].size)};
        letters[i] = !file_text(device, &task) ? '-' : task.was_taken ? 'g' : 'k';
        assert_int_equal(task.was_taken, task.body.size == 0);
    }
    assert_int_equal(file_texts_again(device), COLUMBA_OK);
    return letters;
}

static void a_text_leaves_the_file_for_good_once_it_is_confirmed_or_deleted(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        const size_t message = say(ann, "message");
        amend(ann, TEXT_EDIT, message, "edit");
        amend(ann, TEXT_REACTION, message, "reaction");
    }
    hear(ann, 0);
    hear(ann, say(bob, "his"));
    assert_int_equal(file_texts_given(ann), COLUMBA_OK);
    assert_string_equal(texts_of(ann), "gkkkkkg");
    assert_int_equal(file_texts_forget(ann, &(struct task){.message = sents[3].id}), COLUMBA_OK);
    for (unsigned turn = 0; turn < 2; turn++) {
        assert_string_equal(texts_of(ann), "gkkgggg");
    }
    sents[1].body[0] ^= 1;
    sents[2].body[sents[2].size - 1] ^= 1;
    assert_string_equal(texts_of(ann), "g--gggg");
}

static void a_text_is_our_own_in_its_conversation_under_its_id_and_as_its_kind(void **state)
{
    (void)state;
    const size_t hers = say(ann, "hers"), next = say(ann, "next"), his = say(bob, "his");
    hear(ann, his);
    const struct {
        const char *conversation;
        size_t id, sealed;
        uint8_t kind;
    } cases[] = {{"garden", hers, hers, TEXT_MESSAGE},
                 {"pond", hers, hers, TEXT_MESSAGE},
                 {"garden", next, hers, TEXT_MESSAGE},
                 {"garden", hers, hers, TEXT_EDIT},
                 {"garden", his, his, TEXT_MESSAGE}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct id message = id_in(&sents[cases[i].id].id);
        const struct sent *sent = &sents[cases[i].sealed];
        turn_to(ann, cases[i].conversation);
        const struct slice text =
            file_own_text(ann, &ann->conversation, &message, cases[i].kind,
                          slice_of(sent->body, sent->size), &ann->arena, NULL);
        assert_int_equal(text.size > 0, i == 0);
    }
}

/* All are an hour old. The pond's has the id of the garden's first. */
static void the_texts_of_a_message_go_with_its_own_time_and_no_others(void **state)
{
    (void)state;
    static const struct {
        const char *conversation;
        uint8_t number, kind;
        uint32_t lifetime_s, retention_s;
    } cases[] = {{"garden", 1, TEXT_MESSAGE, 3000, 0}, {"garden", 1, TEXT_EDIT, 0, 0},
                 {"garden", 2, TEXT_MESSAGE, 0, 3000}, {"garden", 3, TEXT_MESSAGE, 7200, 7200},
                 {"garden", 3, TEXT_EDIT, 3000, 0},    {"pond", 1, TEXT_MESSAGE, 0, 0}};
    const uint64_t sent_ms = ((uint64_t)time(NULL) - 3600) * 1000;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct content content = {.type = COLUMBA_TYPE_TEXT,
                                        .sender = slice_of_text("ann"),
                                        .lifetime_s = cases[i].lifetime_s};
        uint8_t bytes[64];
        content_encode(&content, bytes);
        world_conversation = cases[i].conversation;
        retention_s = cases[i].retention_s;
        say_doing(ann, (struct doing){.task = {.message = columba_message_id_make(
                                                   sent_ms + cases[i].number, 1, "ann"),
                                               .kind = cases[i].kind,
                                               .body = slice_of(bytes, content_size(&content))}});
    }
    restart(&ann, "ann");
    turn_to(ann, "pond");
    assert_string_equal(texts_of(ann), "-----k");
    turn_to(ann, "garden");
    assert_string_equal(texts_of(ann), "gggkk-");
}

/* ---- groups ---- */

/* Bob comes into them in the other order than Ann. */
static void a_group_takes_the_place_of_no_other_and_has_its_own_records(void **state)
{
    (void)state;
    const struct slice key = slice_of_text("z");
    uint8_t room[8];
    size_t size;
    both_are_founded();
    for (size_t i = 2; i-- > 0;) {
        turn_to(bob, both[i]);
        hear(bob, i);
        struct mls_storage *storage = &bob->group->storage;
        assert_true(storage->get(storage, key, room, sizeof(room), &size) && size == 0);
        assert_true(storage->begin(storage) && storage->put(storage, key, key) &&
                    storage->commit(storage));
    }
    for (size_t i = 0; i < 2; i++) {
        turn_to(ann, both[i]);
        assert_true(file_group_number(ann, &ann->conversation) > 0);
        assert_true(file_group_number(bob, &ann->conversation) > 0);
    }
}

static void each_group_that_is_behind_the_users_roster_comes_once_in_a_round(void **state)
{
    (void)state;
    struct known own;
    both_are_founded();
    update(ann);
    assert_true(known_read(ann, slice_of_text("ann"), &own));
    assert_int_equal(known_grow(ann, slice_of_text("ann"), &own, slice_of("", 0), true),
                     COLUMBA_OK);
    ann->updated = 0;
    for (size_t i = 0; i < 2; i++) {
        const struct id conversation = id_of_name(ID_CONVERSATION, slice_of_text(both[i]));
        assert_true(file_group_behind(ann, 1) && id_equal(&ann->conversation, &conversation));
    }
    assert_false(file_group_behind(ann, 1));
}

static void a_device_that_is_known_to_be_out_gets_no_text_in_any_group(void **state)
{
    (void)state;
    device_close(linked(bob, "laptop"));
    clock_stops(ann);
    both_are_founded();
    assert_string_equal(change(bob, people_unlink, "laptop"), "");
    assert_string_equal(change(ann, people_tell, "bob"), "");
    both_are_founded();
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(sents[i].reader_count, i < 2 ? 3 : 2);
    }
}

/* ---- users, and what is told of them ---- */

static char told[1400];

static bool told_add(void *context, struct slice user, struct slice text, bool is_problem)
{
    (void)context;
    const size_t at = strlen(told);
    snprintf(told + at, sizeof(told) - at, "%.*s%c %.*s|", (int)user.size, (const char *)user.data,
             is_problem ? '!' : ':', (int)text.size, (const char *)text.data);
    return true;
}

static const char *ann_is_shown(void)
{
    told[0] = '\0';
    assert_int_equal(known_notices(ann, told_add, NULL), COLUMBA_OK);
    return told;
}

static void problem_add(const char *user, const char *text)
{
    database_begin(&ann->database, DATABASE_WRITE);
    known_notice_add(ann, slice_of_text(user), text, true);
    assert_int_equal(database_end(&ann->database), COLUMBA_OK);
}

static void a_problem_is_left_out_only_while_the_very_same_waits_to_be_shown(void **state)
{
    (void)state;
    for (unsigned turn = 0; turn < 2; turn++) {
        problem_add("bob", "a");
        problem_add("carl", "a");
        problem_add("bob", "b");
    }
    assert_string_equal(ann_is_shown(), "bob! a|carl! a|bob! b|");
    problem_add("bob", "b");
    for (unsigned is_well = 0; is_well < 2; is_well++) {
        file_fails(ann, !is_well);
        known_notices_taken(ann);
    }
    assert_string_equal(ann_is_shown(), "bob! b|");
}

static bool is_verified(const char *user)
{
    struct known known;
    assert_true(known_read(ann, slice_of_text(user), &known));
    return known.is_verified;
}

static void doubts_and_compared_digits_are_of_one_user_and_last_as_long_as_their_cause(void **state)
{
    (void)state;
    const struct slice bobs = slice_of_text("bob"), carls = slice_of_text("carl");
    member_set("carl", true);
    clock_stops(ann);
    say(ann, "first");
    assert_true(!known_verify(ann, bobs, true) && !known_verify(ann, carls, true) &&
                !known_verify(ann, carls, false));
    for (unsigned turn = 0; turn < 2; turn++) {
        still_s += 86400;
        assert_string_equal(change(ann, people_tell, "bob"), "");
        assert_true(is_verified("bob") && !is_verified("carl"));
        assert_int_equal(known_doubt(ann, bobs, "a lie"), COLUMBA_OK);
        assert_false(known_is_fresh(ann, carls));
        assert_non_null(strstr(ann_is_shown(), "a lie"));
        known_notices_taken(ann);
    }
}

static void the_same_lie_counts_in_each_conversation_and_of_each_user(void **state)
{
    (void)state;
    const struct id id = {{1}};
    both_are_founded();
    sents[0].size = 1;
    for (size_t i = 0; i < 4; i++) {
        turn_to(ann, both[i % 2]);
        hear(ann, 0);
        refusal_count_welcome(ann, slice_of_text("rubbish"));
        refusal_tell(ann, REFUSED_WITHHELD, &id, &id, slice_of_text(i % 2 ? "bob" : "carl"), "");
    }
    assert_string_equal(refusals_of(ann), "00000222");
}

/* ---- the trail ---- */

static bool has_commit(uint64_t epoch)
{
    struct mls_buffer commit;
    const bool has = trail_commit(ann, epoch, &commit);
    mls_buffer_clear(&commit);
    return has;
}

static void each_group_keeps_its_last_32_commits_and_knows_whether_they_are_missed(void **state)
{
    (void)state;
    both_are_founded();
    database_begin(&ann->database, DATABASE_WRITE);
    for (uint64_t epoch = 1; epoch <= 40; epoch++) {
        ann->step.commit = slice_of_text("commit");
        change_key(epoch, ann->step.commit, ann->step.key);
        trail_keep(ann->group);
    }
    assert_int_equal(database_end(&ann->database), COLUMBA_OK);
    assert_true(has_commit(9) && !has_commit(7) && trail_missed_set(ann, true));
    assert_true(trail_is_missed(ann));
    turn_to(ann, "garden");
    assert_true(has_commit(0) && !has_commit(9) && !trail_is_missed(ann));
}

/* Whom Ann bars in the conversation once she has seen this mark, by their initials. */
static const char *barred_after(const char *conversation, const char *mark, struct device *dave)
{
    static char initials[4];
    const struct device *const others[] = {bob, carl, dave};
    memset(initials, 0, sizeof(initials));
    turn_to(ann, conversation);
    assert_true(trail_bar(ann, slice_of_text(mark)));
    for (size_t i = 0; i < 3; i++) {
        if (trail_is_barred(ann, mls_identity_signature_key(others[i]->identity))) {
            initials[strlen(initials)] = others[i]->user[0];
        }
    }
    return initials;
}

static void each_new_mark_bars_those_who_were_removed_there_and_have_not_come_back(void **state)
{
    (void)state;
    struct device *dave = published("dave", "phone");
    member_set("carl", true);
    member_set("dave", true);
    clock_stops(ann);
    both_are_founded();
    for (size_t i = 0; i < 4; i++) {
        world_conversation = both[i / 2];
        assert_string_equal(change(ann, members_remove, i % 2 ? "carl" : "dave"), "");
    }
    world_conversation = "garden";
    assert_string_equal(change(bob, members_add, "carl"), "");
    say(ann, "carl is back");
    problem_add("bob", "another thing");
    assert_string_equal(barred_after("garden", "1", dave), "d");
    assert_false(known_is_fresh(ann, slice_of_text("dave")));
    assert_false(known_is_fresh(ann, slice_of_text("bob")));
    for (const char *const *mark = (const char *const[]){"1", "0", "2", NULL}; *mark; mark++) {
        assert_string_equal(barred_after("pond", *mark, dave), "cd");
        assert_true(trail_unbar(ann));
        assert_string_equal(barred_after("pond", *mark, dave), "");
    }
    const char *news = strstr(ann_is_shown(), "ann: is in a conversation of which the nodes have");
    assert_true(news != NULL && strchr(news, '|')[1] == '\0');
    barred_after("pond", "3", dave);
    assert_string_equal(change(bob, members_add, "dave"), "");
    assert_string_equal(change(ann, members_remove, "dave"), "");
    assert_string_equal(barred_after("pond", "3", dave), "cd");
    device_close(dave);
}

/* ---- the count ---- */

/* Its place is the same for every version, and follows from her secret. */
static uint8_t *anns_count(void)
{
    uint8_t partition[4 + ID_BYTES] = "ann";
    crypto_generichash(partition + 4, ID_BYTES, (const uint8_t *)"mls counts", 10,
                       mls_identity_seed(ann->identity).data, crypto_sign_SEEDBYTES);
    char *key = row_key("mls counts", partition, sizeof(partition), "count", 5);
    const struct entry *row = entry_find(key, false);
    free(key);
    assert_non_null(row);
    return row->columns[0].value;
}

static void an_old_copy_says_so_and_counts_on_from_the_nodes_count(void **state)
{
    (void)state;
    static const uint64_t counts[][2] = {{1000, 1001}, {UINT64_MAX, (UINT64_C(1) << 62) + 1}};
    for (size_t i = 0; i < 2; i++) {
        bytes_put_u64_be(anns_count(), counts[i][0]);
        restart(&ann, "ann");
        publish(ann);
        assert_int_equal(bytes_get_u64_be(anns_count()), counts[i][1]);
        assert_non_null(strstr(ann_is_shown(), "ann: has an old copy of this device's keys"));
        known_notices_taken(ann);
    }
}

static void no_text_leaves_before_the_nodes_have_the_count_of_the_one_before(void **state)
{
    (void)state;
    struct doing doing;
    say(ann, "first");
    for (uint64_t counted = 2; counted < 6; counted++) {
        doing = say_begin(ann, "lost on its way, with its count");
        for (doing_begin(ann, &doing, message_send); ann->ask.type != ASK_SEND;) {
            assert_true(world_step(ann));
        }
        assert_true(bytes_get_u64_be(anns_count()) >= counted);
        world_refuse(ann, ERR_TIMEOUT);
    }
}

/* ---- what is awaited ---- */

static void assert_next_names(size_t number)
{
    struct label label = {.retention_s = 0};
    withheld_name_previous(ann, &label);
    assert_memory_equal(&label.previous, &sents[number].id, ID_BYTES);
}

/* Of the first she learns by its echo alone; the last has an older id than the one before it. */
static void the_next_message_names_the_last_that_was_acknowledged_and_no_late_echo(void **state)
{
    (void)state;
    struct doing doing = say_begin(ann, "first");
    for (doing_begin(ann, &doing, message_send); !doing.is_done;) {
        world_step_but(ann, ann->ask.type == ASK_SEND ? ERR_TIMEOUT : COLUMBA_OK);
    }
    hear(ann, 0);
    turn_to(ann, "garden");
    assert_next_names(0);
    doing = say_begin(ann, "at last");
    const size_t second = say(ann, "second"), third = say(ann, "third");
    hear(ann, second);
    turn_to(ann, "garden");
    assert_next_names(third);
    assert_next_names(say_doing(ann, doing));
}

static struct id of_age(uint64_t age_s)
{
    const struct columba_id id = columba_message_id_make((still_s - age_s) * 1000, 1, "bob");
    return id_in(&id);
}

/* A text of that device, so old, which names one that is so old (0: none) and kept for a year. */
static void ann_opens(const char *device, uint8_t kind, uint64_t age_s, uint64_t named_age_s)
{
    const struct label label = {.message = of_age(age_s),
                                .previous =
                                    named_age_s > 0 ? of_age(named_age_s) : (struct id){{0}},
                                .previous_retention_s = 365 * 86400};
    database_begin(&ann->database, DATABASE_WRITE);
    withheld_note_read(ann->group, &(struct task){.kind = kind, .from = "bob"},
                       slice_of_text(device), &label);
    assert_int_equal(database_end(&ann->database), COLUMBA_OK);
}

static int missed_after(uint64_t wait_s)
{
    still_s += wait_s;
    withheld_judge(ann);
    return refusals_of(ann)[REFUSED_WITHHELD] - '0';
}

static void a_message_is_awaited_behind_one_of_its_device_there_and_for_35_days(void **state)
{
    (void)state;
    both_are_founded();
    clock_stops(ann);
    still_s -= 36 * 86400;
    ann_opens("old", TEXT_MESSAGE, 100, 0);
    ann_opens("old", TEXT_MESSAGE, 50, 60);
    restart(&ann, "ann");
    turn_to(ann, "pond");
    clock_stops(ann);
    ann_opens("old", TEXT_MESSAGE, 50, 35 * 86400);
    ann_opens("phone", TEXT_MESSAGE, 100, 200);
    ann_opens("phone", TEXT_MESSAGE, 50, 150);
    ann_opens("laptop", TEXT_MESSAGE, 50, 61);
    ann_opens("tablet", TEXT_EDIT, 100, 0);
    ann_opens("tablet", TEXT_REACTION, 100, 0);
    ann_opens("tablet", TEXT_MESSAGE, 50, 62);
    turn_to(ann, "garden");
    ann_opens("phone", TEXT_MESSAGE, 50, 63);
    assert_int_equal(missed_after(WITHHELD_AFTER_S), 0);
}

/* The one that is named later is the older one. */
static void each_is_missed_five_minutes_after_it_was_named_though_a_look_has_failed(void **state)
{
    (void)state;
    say(ann, "first");
    clock_stops(ann);
    ann_opens("phone", TEXT_MESSAGE, 100, 0);
    ann_opens("phone", TEXT_MESSAGE, 10, 20);
    still_s += 10;
    ann_opens("phone", TEXT_MESSAGE, 70, 80);
    file_fails(ann, true);
    withheld_judge(ann);
    file_fails(ann, false);
    assert_int_equal(missed_after(289), 0);
    assert_int_equal(missed_after(1), 1);
    assert_int_equal(missed_after(10), 2);
}

/* ---- sentences ---- */

static void each_refusal_about_people_names_them(void **state)
{
    (void)state;
    static const struct {
        task_step step;
        const char *name, *begins;
    } cases[] = {{people_link, "pad", "ann has no device pad waiting to be linked: "},
                 {people_link, "laptop", "device laptop has different digits on the nodes: "},
                 {people_verify, "bob", "the digits do not match those of ann and bob here: "}};
    device_close(published("ann", "laptop"));
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct doing doing = person_do(ann, cases[i].step, cases[i].name, "1");
        assert_memory_equal(doing.said, cases[i].begins, strlen(cases[i].begins));
    }
    assert_int_equal(person_do(ann, people_verify, "ann", NULL).code, COLUMBA_ERROR_WRONG_KEY);
    assert_string_equal(hear(carl, say(ann, "first")), "[" NOT_THEN_TEXT "]");
}

static struct device *device_by_any_name(const char *user, const char *name)
{
    char path[100];
    struct columba_error_info error;
    snprintf(path, sizeof(path), "%s/%.3s-%.3s", folder, user, name);
    struct device *device = device_open(path, user, name, NULL, &error);
    publish(device);
    return device;
}

static const char *longest_name(void)
{
    static char name[COLUMBA_NAME_MAX_BYTES + 1];
    return memset(name, 'n', COLUMBA_NAME_MAX_BYTES);
}

static void each_act_is_told_with_its_whole_name_and_the_last_with_what_it_means(void **state)
{
    (void)state;
    char due[sizeof(told)];
    const char *name = longest_name();
    struct device *other = device_by_any_name("bob", name);
    say(ann, "first");
    assert_int_equal(known_verify(ann, slice_of_text("bob"), true), COLUMBA_OK);
    assert_string_equal(person_do(bob, people_link, name, digits_of(other)).said, "");
    assert_string_equal(change(bob, people_unlink, name), "");
    assert_string_equal(change(ann, people_tell, "bob"), "");
    snprintf(due, sizeof(due),
             "bob: has a new device: %s|bob: has removed a device: %s; the earlier verification by "
             "digits is no longer valid|",
             name, name);
    assert_string_equal(ann_is_shown(), due);
    device_close(other);
}

static void a_device_with_the_longest_names_is_let_in_reads_and_hides(void **state)
{
    (void)state;
    struct device *other = device_by_any_name(longest_name(), longest_name());
    struct doing doing;
    say(ann, "first");
    change_begin(ann, &doing, members_add, longest_name());
    world_pretend(ann, (struct answer){0});
    doing_end(ann, &doing);
    assert_string_equal(hear(other, say(ann, "second")), "second");
    assert_string_equal(change(other, message_hide, ""), "");
    assert_true(person_do(other, hiding_read, "", NULL).task.is_proven);
    device_close(other);
}

static void what_is_missed_is_told_with_whole_names_or_as_of_a_conversation(void **state)
{
    (void)state;
    char due[sizeof(told)];
    say(ann, "first");
    clock_stops(ann);
    ann_opens("phone", TEXT_MESSAGE, 100, 0);
    for (unsigned i = 0; i < 2; i++) {
        const struct task task = {.from = longest_name(), .told_name = i ? longest_name() : NULL};
        database_begin(&ann->database, DATABASE_WRITE);
        withheld_note_read(ann->group, &task, slice_of_text("phone"),
                           &(struct label){.previous = of_age(10), .previous_retention_s = 65537});
        assert_int_equal(database_end(&ann->database), COLUMBA_OK);
        assert_int_equal(missed_after(WITHHELD_AFTER_S), i + 1);
        snprintf(due, sizeof(due),
                 "%s! sent a message in %s that has not reached this device, although later ones "
                 "have: the nodes lost or withheld it. Ask for it again|",
                 task.from, i ? task.told_name : "a conversation");
        assert_string_equal(ann_is_shown(), due);
        known_notices_taken(ann);
    }
    assert_true(ann->awaits_nothing);
}

static void a_lie_about_a_stranger_is_told_whole_and_not_asked_for_again_at_once(void **state)
{
    (void)state;
    static const char *const lies[] = {
        "its first device has a certificate that is not valid for the user", "it was altered"};
    char due[sizeof(told)];
    for (size_t i = 0; i < 4; i++) {
        const char *user = i % 2 ? "dave" : "erin";
        assert_int_equal(known_doubt(ann, slice_of_text(user), lies[i / 2]), COLUMBA_OK);
        assert_true(known_is_fresh(ann, slice_of_text(user)) && !is_verified(user));
        snprintf(due, sizeof(due),
                 "%s! this user's device list from the nodes was rejected: %s. The previous list "
                 "stays in use|",
                 user, lies[i / 2]);
        assert_string_equal(ann_is_shown(), due);
        known_notices_taken(ann);
    }
}

/* ---- numbers that have grown ---- */

static void a_long_retention_is_sealed_named_and_kept_whole_and_a_change_has_none(void **state)
{
    (void)state;
    struct label label = {.retention_s = 0};
    uint32_t kept_s = 0;
    say(ann, "first");
    say(ann, "second");
    retention_s = 0x1020304;
    const struct sent *sent = &sents[say(ann, "third")];
    const struct id id = id_in(&sent->id);
    withheld_name_previous(ann, &label);
    file_own_text(ann, &ann->conversation, &id, TEXT_MESSAGE, slice_of(sent->body, sent->size),
                  &ann->arena, &kept_s);
    assert_true(label.previous_retention_s == retention_s && kept_s == retention_s);
    amend(ann, TEXT_EDIT, 2, "edit");
    amend(ann, TEXT_REACTION, 2, "+1");
    for (size_t i = 2; i < sent_count; i++) {
        struct task task = {.message = sent->id,
                            .kind = sents[i].kind,
                            .body = slice_of(sents[i].body, sents[i].size)};
        hear(bob, i);
        assert_true(file_text(bob, &task));
        assert_int_equal(task.retention_s, i == 2 ? retention_s : 0);
    }
}

static void epochs_and_counts_go_on_beyond_32_bits(void **state)
{
    (void)state;
    const uint64_t far = UINT64_C(5000000000);
    uint8_t key[CHANGE_KEY_BYTES];
    uint64_t read;
    say(ann, "first");
    assert_string_equal(strrchr(group_register(ann, UINT64_MAX), ' '), " 18446744073709551615");
    ann->step.commit = slice_of_text("commit");
    change_key(far, ann->step.commit, ann->step.key);
    database_begin(&ann->database, DATABASE_WRITE);
    trail_keep(ann->group);
    file_epoch_left(ann->group, far);
    assert_int_equal(database_end(&ann->database), COLUMBA_OK);
    assert_true(has_commit(far) && trail_key(ann, far, key) &&
                change_epoch(slice_of(key, sizeof(key))) == far);
    assert_true(!trail_key(ann, far - 1, key) && file_read_epoch(ann, &read) && read == far);

    claims_of(carl)->revision = 32 * far;
    publish(carl);
    assert_true(bytes_get_u64_be(newest_row("mls packages")->row) == far &&
                file_batches(carl) == far + 1);
    member_set("carl", true);
    world_conversation = "pond";
    hear(carl, say(bob, "by one of these"));
    assert_int_equal(file_number(carl, "SELECT count(*) FROM packages"), 2 * 32);
}

/* ---- the file as a whole ---- */

static void a_devices_file_is_known_by_its_mark_and_lies_at_any_path(void **state)
{
    (void)state;
    char before[PATH_MAX];
    struct columba_error_info error;
    uint8_t keys[2][ROSTER_KEY_BYTES];
    assert_int_equal(file_number(ann, "PRAGMA application_id"), 0x636d6c73);
    for (unsigned turn = 0; turn < 2; turn++) {
        assert_true(getcwd(before, sizeof(before)) != NULL && chdir(folder) == 0);
        struct device *dave = device_open(":memory:", "dave", "phone", NULL, &error);
        assert_true(chdir(before) == 0 && dave != NULL);
        memcpy(keys[turn], mls_identity_signature_key(dave->identity).data, ROSTER_KEY_BYTES);
        device_close(dave);
    }
    assert_memory_equal(keys[0], keys[1], ROSTER_KEY_BYTES);
}

static void a_group_erases_the_records_that_it_names_and_no_other_groups(void **state)
{
    (void)state;
    static const char count[] = "SELECT count(*) FROM records WHERE key >= CAST('y' AS BLOB)";
    const struct slice one = slice_of_text("y"), other = slice_of_text("z");
    struct mls_storage *storage = NULL;
    uint8_t byte = 0;
    size_t size;
    both_are_founded();
    for (size_t i = 0; i < 2; i++) {
        turn_to(ann, both[i]);
        storage = &ann->group->storage;
        assert_true(storage->begin(storage) && storage->put(storage, one, one) &&
                    storage->put(storage, other, other) && storage->commit(storage));
    }
    assert_true(storage->begin(storage) && storage->erase(storage, one) &&
                storage->commit(storage));
    assert_true(storage->get(storage, other, &byte, 1, &size) && byte == 'z');
    assert_int_equal(file_number(ann, count), 3);
    assert_true(storage->begin(storage) && storage->erase_all(storage) && storage->commit(storage));
    assert_int_equal(file_number(ann, count), 2);
    assert_int_equal(file_group_number(ann, &ann->conversation), 0);
    restart(&ann, "ann");
}

static void what_one_group_has_to_compare_anew_no_other_has(void **state)
{
    (void)state;
    member_set("carl", true);
    clock_stops(ann);
    both_are_founded();
    change(ann, members_remove, "carl");
    say(ann, "without carl");
    turn_to(ann, "garden");
    assert_true(trail_outdate(ann) && file_members_version(ann) == 0);
    assert_true(known_is_fresh(ann, slice_of_text("carl")));
    const uint64_t version = members_version;
    device_close(linked(bob, "laptop"));
    hear(ann, say(bob, "with his laptop"));
    turn_to(ann, "pond");
    assert_int_equal(file_members_version(ann), version);
    assert_true(trail_forgive(ann, "carl"));
    assert_int_equal(file_number(ann, "SELECT count(*) FROM removed"), 1);

    /* Nor does another user's new beginning put our own devices in doubt. */
    struct known his;
    update(ann);
    assert_true(known_read(ann, slice_of_text("bob"), &his));
    assert_int_equal(known_grow(ann, slice_of_text("bob"), &his, slice_of("", 0), true),
                     COLUMBA_OK);
    ann->updated = 0;
    assert_false(file_group_behind(ann, 1));
}

int test_secure_tables(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_text_leaves_the_file_for_good_once_it_is_confirmed_or_deleted),
        TEST(a_text_is_our_own_in_its_conversation_under_its_id_and_as_its_kind),
        TEST(the_texts_of_a_message_go_with_its_own_time_and_no_others),
        TEST(a_group_takes_the_place_of_no_other_and_has_its_own_records),
        TEST(each_group_that_is_behind_the_users_roster_comes_once_in_a_round),
        TEST(a_device_that_is_known_to_be_out_gets_no_text_in_any_group),
        TEST(a_problem_is_left_out_only_while_the_very_same_waits_to_be_shown),
        TEST(doubts_and_compared_digits_are_of_one_user_and_last_as_long_as_their_cause),
        TEST(the_same_lie_counts_in_each_conversation_and_of_each_user),
        TEST(each_group_keeps_its_last_32_commits_and_knows_whether_they_are_missed),
        TEST(each_new_mark_bars_those_who_were_removed_there_and_have_not_come_back),
        TEST(an_old_copy_says_so_and_counts_on_from_the_nodes_count),
        TEST(no_text_leaves_before_the_nodes_have_the_count_of_the_one_before),
        TEST(the_next_message_names_the_last_that_was_acknowledged_and_no_late_echo),
        TEST(a_message_is_awaited_behind_one_of_its_device_there_and_for_35_days),
        TEST(each_is_missed_five_minutes_after_it_was_named_though_a_look_has_failed),
        TEST(each_refusal_about_people_names_them),
        TEST(each_act_is_told_with_its_whole_name_and_the_last_with_what_it_means),
        TEST(a_device_with_the_longest_names_is_let_in_reads_and_hides),
        TEST(what_is_missed_is_told_with_whole_names_or_as_of_a_conversation),
        TEST(a_lie_about_a_stranger_is_told_whole_and_not_asked_for_again_at_once),
        TEST(a_long_retention_is_sealed_named_and_kept_whole_and_a_change_has_none),
        TEST(epochs_and_counts_go_on_beyond_32_bits),
        TEST(a_devices_file_is_known_by_its_mark_and_lies_at_any_path),
        TEST(a_group_erases_the_records_that_it_names_and_no_other_groups),
        TEST(what_one_group_has_to_compare_anew_no_other_has),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
