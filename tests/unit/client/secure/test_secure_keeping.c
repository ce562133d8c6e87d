/* Of test_secure: what a device keeps, in its file and on the nodes, and for how long. */
#include "secure_trio.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "client/files/attachment.h"
#include "proto/sharing.h"

static void file_alter(struct device *device, const char *sql)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do_once(&device->database, sql);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
}

/* ---- the file ---- */

static void open_is_refused(const char *name, enum columba_error_code code, const char *text)
{
    char path[160];
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    const int flags = fcntl(STDIN_FILENO, F_GETFD);
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    assert_null(device_open(path, "dave", "phone", NULL, &error));
    assert_int_equal(error.code, code);
    assert_non_null(strstr(error.text, text));
    assert_int_equal(fcntl(STDIN_FILENO, F_GETFD), flags);
}

static void a_file_that_cannot_be_used_says_why(void **state)
{
    (void)state;
    static const struct {
        const char *sql;
        enum columba_error_code code;
        const char *text;
    } cases[] = {
        {"PRAGMA application_id = 1", COLUMBA_ERROR_WRONG_STORE, "another program's"},
        {"PRAGMA user_version = 130", COLUMBA_ERROR_NEWER_FORMAT, "a newer version"},
        {"PRAGMA user_version = 11", COLUMBA_ERROR_OLDER_FORMAT, "an older version"},
        {"UPDATE owner SET user = 'davy'", COLUMBA_ERROR_WRONG_STORE, "another user or device"},
        {"UPDATE owner SET device = 'phones'", COLUMBA_ERROR_WRONG_STORE, "another user or device"},
        {"DELETE FROM owner", COLUMBA_ERROR_CORRUPT, "record its owner"},
        {"UPDATE owner SET seed = x'00'", COLUMBA_ERROR_CORRUPT, "key pair"},
    };
    char path[160];
    snprintf(path, sizeof(path), "%s/dave-phone", folder);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct device *dave = device_of("dave", "phone");
        open_is_refused("dave-phone", COLUMBA_ERROR_IN_USE, "another process");
        file_alter(dave, cases[i].sql);
        device_close(dave);
        open_is_refused("dave-phone", cases[i].code, cases[i].text);
        assert_int_equal(unlink(path), 0);
    }
    open_is_refused("nowhere/keys", COLUMBA_ERROR_IO, strerror(ENOENT));
    snprintf(path, sizeof(path), "%s/keys-lock", folder);
    assert_int_equal(mkdir(path, 0700), 0);
    open_is_refused("keys", COLUMBA_ERROR_IO, "cannot be locked");
}

static void a_file_is_its_owners_alone_and_not_reached_by_a_link(void **state)
{
    (void)state;
    char path[160];
    struct stat about;
    const mode_t mask = umask(0);
    device_close(device_of("dave", "phone"));
    umask(mask);
    for (unsigned is_lock = 0; is_lock < 2; is_lock++) {
        snprintf(path, sizeof(path), "%s/dave-phone%s", folder, is_lock ? "-lock" : "");
        assert_true(stat(path, &about) == 0 && (about.st_mode & 0777) == 0600);
        snprintf(path, sizeof(path), "%s/%s", folder, is_lock ? "other-lock" : "link");
        assert_int_equal(symlink("elsewhere", path), 0);
        open_is_refused(is_lock ? "other" : "link", COLUMBA_ERROR_IO, folder);
    }
    snprintf(path, sizeof(path), "%s/elsewhere", folder);
    assert_int_not_equal(access(path, F_OK), 0);
}

static void a_program_without_standard_input_opens_and_closes_its_device(void **state)
{
    (void)state;
    const int input = dup(STDIN_FILENO);
    close(STDIN_FILENO);
    device_close(device_of("dave", "phone"));
    const bool is_free = fcntl(STDIN_FILENO, F_GETFD) < 0;
    dup2(input, STDIN_FILENO);
    close(input);
    assert_true(is_free);
}

static void a_damaged_roster_in_the_file_is_not_taken_for_none(void **state)
{
    (void)state;
    say(ann, "first");
    file_alter(ann, "UPDATE users SET roster = x'01' WHERE name = CAST('bob' AS BLOB)");
    assert_int_equal(person_do(ann, people_tell, "bob", NULL).code, COLUMBA_ERROR_CORRUPT);
}

static void a_groups_records_are_kept_as_the_library_of_mls_asks(void **state)
{
    (void)state;
    const struct slice key = slice_of_text("z"), value = slice_of_text("kept");
    uint8_t room[4] = {0};
    size_t size;
    say(ann, "first");
    struct mls_storage *storage = &ann->group->storage;
    assert_true(storage->begin(storage) && storage->put(storage, key, value));
    storage->abandon(storage);
    assert_true(storage->get(storage, key, room, sizeof(room), &size));
    assert_int_equal(size, 0);
    assert_true(storage->begin(storage) && storage->put(storage, key, value) &&
                storage->commit(storage));
    assert_false(storage->get(storage, key, room, sizeof(room) - 1, &size));
    assert_int_equal(ann->database.error, ERR_CORRUPT);
    assert_true(storage->get(storage, key, room, sizeof(room), &size));
    assert_true(slice_equal(slice_of(room, size), value));
}

/* ---- texts ---- */

static void that_a_text_was_read_is_known_for_35_days(void **state)
{
    (void)state;
    for (uint64_t hours = 35 * 24 - 1; hours <= 35 * 24 + 1; hours += 2) {
        struct doing doing = say_begin(ann, "long ago");
        doing.task.message =
            columba_message_id_make(((uint64_t)time(NULL) - hours * 3600) * 1000, 1, "ann");
        assert_string_equal(hear(bob, say_doing(ann, doing)), "long ago");
        restart(&bob, "bob");
        bob->conversation = ann->conversation;
        assert_int_equal(file_has_read(bob, &doing.task), hours < 35 * 24);
    }
}

static void what_was_given_before_a_restart_is_not_confirmed_after_it(void **state)
{
    (void)state;
    const size_t message = say(ann, "hello");
    hear(bob, message);
    restart(&bob, "bob");
    assert_int_equal(file_texts_given(bob), COLUMBA_OK);
    assert_string_equal(hear(bob, message), "hello");
}

static void the_nodes_are_told_a_lifetime_and_readers_the_retention(void **state)
{
    (void)state;
    uint8_t bytes[200];
    const struct content content = {.type = COLUMBA_TYPE_TEXT,
                                    .sender = slice_of_text("ann"),
                                    .body = slice_of_text("soon gone"),
                                    .lifetime_s = 600};
    struct doing doing = say_begin(ann, "");
    content_encode(&content, bytes);
    doing.task.body = slice_of(bytes, content_size(&content));
    retention_s = 7200;
    for (doing_begin(ann, &doing, message_send); ann->ask.type != ASK_SEND;) {
        assert_true(world_step(ann));
    }
    assert_int_equal(ann->ask.of.send.envelope->lifetime_s, 600);
    doing_end(ann, &doing);
    doing = (struct doing){.task = {.message = sents[0].id,
                                    .from = "ann",
                                    .body = slice_of(sents[0].body, sents[0].size),
                                    .problem = ERR_WRONG_KEY,
                                    .is_proven = true}};
    doing_begin(bob, &doing, message_read);
    doing_end(bob, &doing);
    assert_string_equal(doing.text, "soon gone");
    assert_int_equal(doing.task.retention_s, 7200);
    assert_false(doing.task.is_proven);
}

static void what_somebody_wrote_before_being_removed_is_read_after_it(void **state)
{
    (void)state;
    member_set("carl", true);
    say(ann, "first");
    const size_t last = say(carl, "goodbye");
    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_string_equal(hear(ann, last), "goodbye");
}

static unsigned questions_for_a_text(struct device *device)
{
    unsigned count = 0;
    struct doing doing = say_begin(device, "hello");
    for (doing_begin(device, &doing, message_send); world_step(device);) {
        count++;
    }
    assert_string_equal(doing.said, "");
    return count;
}

/* The epoch's register and the members' version; then the text and the count. */
static void where_nothing_has_changed_a_text_takes_four_questions(void **state)
{
    (void)state;
    clock_stops(ann);
    ann->connections = 5;
    say(ann, "first");
    say(ann, "second");
    assert_int_equal(questions_for_a_text(ann), 4);
    member_set("carl", true);
    say(ann, "news");
    say(ann, "after the news");
    assert_string_equal(change(ann, people_tell, "bob"), "");
    device_close(published("dave", "phone"));
    assert_string_equal(change(ann, people_tell, "dave"), "");
    assert_int_equal(questions_for_a_text(ann), 4);
}

/* ---- users ---- */

static void a_roster_is_fresh_for_a_minute(void **state)
{
    (void)state;
    const struct slice user = slice_of_text("bob");
    clock_stops(ann);
    say(ann, "first");
    assert_true(known_is_fresh(ann, user));
    still_s += KNOWN_FRESH_S - 1;
    assert_true(known_is_fresh(ann, user));
    still_s++;
    assert_false(known_is_fresh(ann, user));
    still_s -= KNOWN_FRESH_S + 1; /* the clock was set back */
    assert_false(known_is_fresh(ann, user));
}

static void who_asks_about_a_user_is_told_when_the_nodes_do_not_answer(void **state)
{
    (void)state;
    struct doing doing;
    say(ann, "first");
    clock_looks += KNOWN_FRESH_S;
    say(ann, "rosters are refreshed");
    change_begin(ann, &doing, people_tell, "bob");
    world_refuse(ann, ERR_TIMEOUT);
    assert_int_equal(doing.code, COLUMBA_ERROR_TIMEOUT);
}

/* Dave has a roster, and no package yet. */
static void a_member_without_a_device_is_looked_for_once_a_second(void **state)
{
    (void)state;
    struct device *dave = device_of("dave", "phone");
    assert_string_equal(change(dave, people_reset, ""), "");
    member_set("dave", true);
    clock_stops(ann);
    say(ann, "first");
    publish(dave);
    world_asked[ASK_MEMBERS] = 0;
    say(ann, "in the same second");
    assert_int_equal(world_asked[ASK_MEMBERS], 0);
    still_s++;
    assert_string_equal(hear(dave, say(ann, "with dave")), "with dave");
    device_close(dave);
}

static void a_users_first_device_may_begin_by_sending(void **state)
{
    (void)state;
    struct device *dave = device_of("dave", "phone");
    member_set("dave", true);
    assert_string_equal(hear(ann, say(dave, "hello")), "hello");
    device_close(dave);
}

/* Dave's first device has the first identity, and Ann's the second. */
static void only_devices_that_speak_as_an_operator_or_a_service_take_its_word(void **state)
{
    (void)state;
    static const enum certificate_kind kinds[][2] = {{CERTIFICATE_OPERATOR, CERTIFICATE_OPERATOR},
                                                     {CERTIFICATE_SERVICE, CERTIFICATE_SERVICE},
                                                     {CERTIFICATE_SERVICE, CERTIFICATE_OPERATOR},
                                                     {CERTIFICATE_NODE, CERTIFICATE_NODE},
                                                     {CERTIFICATE_USER, CERTIFICATE_USER}};
    const struct identity cluster = trust_cluster(1);
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        const struct identity his = trust_somebody(&cluster, kinds[i][0], "ops", 0);
        const struct identity hers = trust_somebody(&cluster, kinds[i][1], "ops", 0);
        const char user[] = {'d', (char)('0' + i), '\0'};
        struct device *dave = device_of(user, "phone");
        device_speak_as(dave, &his);
        dave->judge.cluster = NULL; /* he does not ask himself who will believe it */
        device_speak_as(ann, &hers);
        assert_string_equal(change(dave, people_reset, ""), "");
        assert_string_equal(change(ann, people_tell, user), "");
        assert_int_equal(
            known_had(ann, slice_of_text(user), mls_identity_signature_key(dave->identity)), i < 2);
        device_close(dave);
    }
}

/* ---- notices ---- */

static char told[600];

static bool told_note(void *has_room, struct slice user, struct slice text, bool is_problem)
{
    (void)user;
    (void)is_problem;
    snprintf(told, sizeof(told), "%.*s", (int)text.size, (const char *)text.data);
    return has_room != NULL;
}

static const char *last_notice(struct device *device)
{
    told[0] = '\0';
    assert_int_equal(known_notices(device, told_note, told), COLUMBA_OK);
    known_notices_taken(device);
    return told;
}

static void a_lie_is_told_once_and_no_notice_is_taken_unseen(void **state)
{
    (void)state;
    const struct id garden = {{1}}, first = {{2}}, second = {{3}};
    const struct slice user = slice_of_text("bob");
    refusal_tell(ann, REFUSED_FORGERY, &garden, &first, user, "one");
    assert_string_equal(last_notice(ann), "one");
    refusal_tell(ann, REFUSED_FORGERY, &garden, &first, user, "one");
    assert_string_equal(last_notice(ann), "");
    refusal_tell(ann, REFUSED_FORGERY, &garden, &second, user, "two");
    known_notices_taken(ann);
    assert_int_equal(known_notices(ann, told_note, NULL), ERR_NO_MEMORY);
    assert_string_equal(last_notice(ann), "two");
    refusal_tell(ann, REFUSED_FORGERY, &first, &second, user, "in another conversation");
    assert_string_equal(last_notice(ann), "in another conversation");
    refusal_count(ann, REFUSED_ROSTER, user, slice_of_text("roster 1"));
    refusal_count(ann, REFUSED_ROSTER, user, slice_of_text("roster 2"));
    refusal_count(ann, REFUSED_ROSTER, slice_of_text("bod"), slice_of_text("roster 2"));
    refusal_count(ann, REFUSED_PACKAGE, user, slice_of_text("roster 2"));
    assert_string_equal(refusals_of(ann), "31000300");
}

/* Ann's second text has reached the nodes, but she learns that only from its echo. */
static void a_missing_message_is_told_with_its_conversations_name(void **state)
{
    (void)state;
    struct doing doing;
    hear(bob, say(ann, "one"));
    doing = say_begin(ann, "two");
    for (doing_begin(ann, &doing, message_send); !doing.is_done;) {
        world_step_but(ann, ann->ask.type == ASK_SEND ? ERR_TIMEOUT : COLUMBA_OK);
    }
    assert_string_equal(hear(ann, 1), "two");
    const struct sent *third = &sents[say(ann, "three")];
    doing = (struct doing){.task = {.message = third->id,
                                    .from = "ann",
                                    .told_name = "garden",
                                    .body = slice_of(third->body, third->size)}};
    doing_begin(bob, &doing, message_read);
    doing_end(bob, &doing);
    clock_looks += WITHHELD_AFTER_S;
    withheld_judge(bob);
    assert_non_null(strstr(last_notice(bob), "a message in garden that"));
}

/* ---- key packages ---- */

static unsigned batches_published(uint64_t claimed)
{
    unsigned count = 0;
    struct doing doing;
    claims_of(bob)->revision = claimed;
    for (change_begin(bob, &doing, packages_publish, ""); !doing.is_done; world_step(bob)) {
        count += bob->ask.type == ASK_PUT && strcmp(bob->ask.of.write.table, "mls packages") == 0;
    }
    return count;
}

static void a_device_keeps_sixteen_packages_in_stock(void **state)
{
    (void)state;
    assert_int_equal(batches_published(16), 0);
    assert_int_equal(batches_published(17), 1);
    assert_int_equal(batches_published(48), 0);
    say(ann, "first");
    assert_int_equal(claims_of(bob)->revision, 49);
}

static void who_may_claim_no_more_asks_no_more(void **state)
{
    (void)state;
    unsigned claims = 0;
    struct doing doing = say_begin(ann, "hello");
    member_set("carl", true);
    for (doing_begin(ann, &doing, message_send); !doing.is_done;) {
        claims += changes(ann, "mls claims");
        world_step_but(ann, changes(ann, "mls claims") ? ERR_RATE_LIMITED : COLUMBA_OK);
    }
    assert_int_equal(claims, 1);
}

static void the_limit_for_one_device_stops_no_claim_on_another(void **state)
{
    (void)state;
    struct columba_error_info error;
    struct doing doing = say_begin(ann, "hello");
    member_set("carl", true);
    for (doing_begin(ann, &doing, message_send); !changes(ann, "mls claims");) {
        assert_true(world_step(ann));
    }
    error_fill(&error, ERR_RATE_LIMITED, "too many (%s)", SHARING_PAIR_LIMIT);
    world_answer(ann, &(struct answer){.error = &error});
    doing_end(ann, &doing);
    assert_int_equal(claims_of(bob)->revision + claims_of(carl)->revision, 1);
    assert_string_equal(hear(bob, sent_count - 1), "hello");
    assert_string_equal(hear(carl, sent_count - 1), "hello");
}

/* Of his last resort. */
static struct mls_key_package_details carls_packages(void)
{
    struct mls_key_package_details details;
    struct mls_key_package *package = file_last_resort(carl);
    assert_int_equal(mls_peek_key_package(mls_key_package_message(package), &details), MLS_OK);
    mls_key_package_destroy(package);
    return details;
}

static void a_package_serves_from_its_first_second_to_its_last(void **state)
{
    (void)state;
    const struct mls_key_package_details times = carls_packages();
    const uint64_t moments[] = {times.not_before_s - 1, times.not_before_s, times.not_after_s,
                                times.not_after_s + 1};
    say(ann, "first");
    claims_of(carl)->revision = 1000; /* only the last resort is left */
    clock_stops(ann);
    for (size_t i = 0; i < 4; i++) {
        still_s = moments[i];
        assert_string_equal(change(ann, members_add, "carl"), "");
        assert_int_equal(mls_group_member_count(ann->group->mls), i == 1 || i == 2 ? 3 : 2);
        assert_string_equal(change(ann, members_remove, "carl"), "");
    }
    assert_string_equal(refusals_of(ann), "00000000");
}

/* ---- old copies ---- */

/* The nodes have counted more than its file. */
static void is_old_copy(struct device **device, const char *user)
{
    for (size_t i = 0; i < entry_count; i++) {
        if (strncmp(entries[i].key, "mls counts", 10) == 0) {
            entries[i].columns[0].value[5]++;
        }
    }
    restart(device, user);
}

static void a_copy_of_a_file_that_was_restored_before_takes_new_keys_again(void **state)
{
    (void)state;
    say(ann, "first");
    for (uint64_t epoch = 2; epoch <= 3; epoch++) {
        is_old_copy(&ann, "ann");
        say(ann, "again");
        assert_int_equal(mls_group_epoch(ann->group->mls), epoch);
    }
    struct doing doing = say_begin(carl, "never in");
    is_old_copy(&carl, "carl");
    doing_begin(carl, &doing, message_send);
    doing_end(carl, &doing);
    assert_string_equal(doing.said, NOT_IN_TEXT);
}

static void ann_restarts_after(const char *copying)
{
    char command[160];
    device_close(ann);
    snprintf(command, sizeof(command), "cd %s && %s", folder, copying);
    assert_int_equal(system(command), 0);
    ann = device_of("ann", "phone");
}

static void an_old_copy_blames_nobody_for_a_commit_that_it_has_made_since(void **state)
{
    (void)state;
    hear(bob, say(ann, "first"));
    ann_restarts_after("cp -p ann-phone copy");
    assert_string_equal(change(ann, members_add, "carl"), "");
    ann_restarts_after("mv copy ann-phone");
    assert_string_equal(hear(bob, say(ann, "back")), "back");
    assert_int_equal(refusals_of(ann)[REFUSED_COMMIT], '0');
}

/* ---- forms ---- */

static void a_label_is_as_short_as_what_it_says(void **state)
{
    (void)state;
    uint8_t bytes[LABEL_MAX_BYTES];
    assert_int_equal(label_write(&(struct label){.message = {{1}}}, bytes), 16);
    assert_int_equal(label_write(&(struct label){.retention_s = 1}, bytes), 20);
    assert_int_equal(label_write(&(struct label){.previous = {{1}}}, bytes), 40);
    const struct label whole = {.message = {{1, [15] = 2}},
                                .retention_s = 0x03040506,
                                .previous = {{7, [15] = 8}},
                                .previous_retention_s = 0x090a0b0c};
    struct label read;
    assert_memory_equal(bytes, ((uint8_t[40]){1, [15] = 2, 3, 4, 5, 6, 7, [35] = 8, 9, 10, 11, 12}),
                        label_write(&whole, bytes));
    assert_true(label_read(slice_of(bytes, 40), &read));
    assert_memory_equal(&read, &whole, sizeof(whole));
}

static void a_file_ends_with_the_chunk_that_was_sealed_as_its_last(void **state)
{
    (void)state;
    const struct attachment attachment = {.key = {1}};
    uint8_t sealed[1 + CHUNK_SEALED_BYTES - CHUNK_BYTES], opened[1];
    struct chunks chunks;
    for (unsigned both = 0; both < 4; both++) {
        const bool was_last = both & 1, is_last = both & 2;
        chunks_begin(&chunks, &attachment);
        chunk_seal(&chunks, slice_of_text("x"), was_last, sealed);
        chunks_begin(&chunks, &attachment);
        assert_int_equal(chunk_open(&chunks, slice_of(sealed, sizeof(sealed)), is_last, opened),
                         was_last == is_last);
    }
}

static void a_credential_names_a_user_and_a_device_or_nobody(void **state)
{
    (void)state;
    assert_int_equal(credential_user(slice_of("ann\0phone", 9)).size, 3);
    assert_int_equal(credential_user(slice_of("ann\0", 4)).size, 0);
    assert_int_equal(credential_name(slice_of("\0phone", 6)).size, 0);
    assert_int_equal(credential_user(slice_of("ann\0pho\0e", 9)).size, 0);
    assert_int_equal(credential_user(slice_of(NULL, 0)).size, 0);
}

static void a_group_is_of_the_conversation_that_its_id_goes_on_from(void **state)
{
    (void)state;
    const struct id garden = {{1}}, other = {{1, [15] = 2}};
    for (size_t size = ID_BYTES; size <= 65; size++) {
        struct mls_group *group;
        const struct mls_group_options options = {.group_id = slice_of((uint8_t[65]){1}, size)};
        assert_int_equal(mls_group_create(ann->identity, &options, &group), MLS_OK);
        assert_int_equal(group_is_of(group, &garden), size > ID_BYTES && size < 65);
        assert_false(group_is_of(group, &other));
        mls_group_destroy(group);
    }
}

/* ---- what passes for whose ---- */

static void a_text_that_names_another_sender_is_refused(void **state)
{
    (void)state;
    struct doing doing = say_begin(ann, "");
    doing.task.body = content_of("carl", "as if by carl");
    const struct sent *sent = &sents[say_doing(ann, doing)];
    doing = (struct doing){.task = {.message = sent->id,
                                    .from = "ann",
                                    .body = slice_of(sent->body, sent->size),
                                    .was_taken = true}};
    doing_begin(bob, &doing, message_read);
    doing_end(bob, &doing);
    assert_true(doing.task.problem == ERR_WRONG_KEY && !doing.task.was_taken);
}

static void a_text_is_refused_under_its_senders_very_next_id(void **state)
{
    (void)state;
    const struct id sender = id_of_name(ID_USER, slice_of_text("ann"));
    const size_t number = say(ann, "moved");
    const struct id own = id_in(&sents[number].id), next = message_id_next(&own, &sender);
    memcpy(sents[number].id.bytes, next.bytes, ID_BYTES);
    assert_int_equal(hear(bob, number)[0], '[');
}

static void wrong_digits_confirm_no_new_beginning(void **state)
{
    (void)state;
    say(ann, "first");
    struct device *laptop = published("bob", "laptop");
    assert_string_equal(change(laptop, people_reset, ""), "");
    assert_int_equal(person_do(ann, people_verify, "bob", "12345").code, COLUMBA_ERROR_WRONG_KEY);
    assert_false(
        known_had(ann, slice_of_text("bob"), mls_identity_signature_key(laptop->identity)));
    device_close(laptop);
}

static void a_message_is_not_awaited_if_its_time_is_over_when_it_would_be_missed(void **state)
{
    (void)state;
    struct refusals refusals;
    clock_stops(bob);
    for (unsigned more = 0; more <= 1; more++) {
        struct doing doing = say_begin(ann, "withheld");
        hear(bob, say(ann, "before"));
        retention_s = WITHHELD_AFTER_S + more;
        still_s += 1000;
        doing.task.message = columba_message_id_make(still_s * 1000, 1, "ann");
        say_doing(ann, doing);
        hear(bob, say(ann, "after"));
        still_s += WITHHELD_AFTER_S;
        withheld_judge(bob);
        assert_int_equal(refusals_read(bob, &refusals), COLUMBA_OK);
        assert_int_equal(refusals.counts[REFUSED_WITHHELD], more);
    }
}

/* ---- files ---- */

static void a_url_is_written_up_to_its_length(void **state)
{
    (void)state;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    struct attachment file = {.owner = ""};
    memset(file.owner, '/', 255);
    memset(file.about.name, '/', sizeof(file.about.name) - 1);
    assert_true(attachment_write(&file, url));
    const size_t left = COLUMBA_MEDIA_URL_MAX_BYTES - strlen(url);
    memset(file.about.type, 'a', left / 3 + left % 3);
    memset(file.about.type, '/', left / 3);
    assert_true(attachment_write(&file, url));
    assert_int_equal(strlen(url), COLUMBA_MEDIA_URL_MAX_BYTES);
    strcat(file.about.type, "a");
    assert_false(attachment_write(&file, url));
}

static void the_part_of_a_file_is_named_by_its_url_and_its_name(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"a?b=1", "n1"}, {"a?b=1", "n1"}, {"c?b=1", "n1"},
                                           {"a?b=2", "n1"}, {"a?b=1", "n2"}, {"a?b=1n", "1"}};
    char names[6][PART_NAME_BYTES];
    for (unsigned i = 0; i < 6; i++) {
        attachment_part_name(cases[i][0], cases[i][1], names[i]);
        assert_int_equal(strcmp(names[i], names[0]) == 0, i < 2);
    }
}

static void refusals_of_a_later_version_are_not_counted(void **state)
{
    (void)state;
    struct refusals refusals;
    char sql[80];
    snprintf(sql, sizeof(sql), "INSERT INTO refusals VALUES (%d, 1, x'00', 5)", REFUSAL_KINDS);
    file_alter(ann, sql);
    assert_int_equal(refusals_read(ann, &refusals), COLUMBA_OK);
    assert_int_equal(refusals.last_s, 0);
}

static void one_look_tells_of_so_many_missing_messages_and_the_next_of_the_rest(void **state)
{
    (void)state;
    struct refusals refusals;
    hear(bob, say(ann, "first"));
    for (unsigned i = 0; i < 65; i++) {
        say(ann, "withheld");
        hear(bob, say(ann, "after"));
    }
    clock_looks += WITHHELD_AFTER_S;
    for (unsigned look = 0; look < 2; look++) {
        withheld_judge(bob);
        assert_int_equal(refusals_read(bob, &refusals), COLUMBA_OK);
        assert_int_equal(refusals.counts[REFUSED_WITHHELD], 64 + look);
    }
}

static void groups_that_have_the_users_devices_are_not_gone_through_again(void **state)
{
    (void)state;
    say(ann, "first");
    update(ann);
    publish(ann);
    update(ann);
    assert_int_equal(ann->updated, 0);
}

/* Bob came by a welcome, and has not seen the first commit. */
static void commits_of_up_to_512_kib_are_kept_to_be_given_back(void **state)
{
    (void)state;
    static const uint8_t large[512 * KIB + 1];
    struct mls_buffer kept;
    hear(bob, say(ann, "first"));
    assert_false(trail_commit(bob, 0, &kept));
    for (unsigned more = 0; more <= 1; more++) {
        bob->step.commit = slice_of(large, 512 * KIB + more);
        change_key(5 + more, bob->step.commit, bob->step.key);
        database_begin(&bob->database, DATABASE_WRITE);
        trail_keep(bob->group);
        assert_int_equal(database_end(&bob->database), COLUMBA_OK);
        assert_int_equal(trail_commit(bob, 5 + more, &kept), !more);
        mls_buffer_clear(&kept);
    }
}

/* ---- certified users ---- */

static struct identity daves(const struct identity *cluster, uint64_t issued_ms)
{
    const uint8_t seed[CERTIFY_SEED_BYTES] = {(uint8_t)issued_ms};
    const struct certify_wish wish = {
        .kind = CERTIFICATE_USER, .name = slice_of_text("dave"), .issued_ms = issued_ms};
    struct identity made;
    assert_true(certify(cluster, &wish, seed, &made));
    return made;
}

static struct device *dave_on(const char *name, const struct identity *identity)
{
    struct device *device = device_of("dave", name);
    device_speak_as(device, identity);
    publish(device);
    return device;
}

static bool first_note(void *context, struct slice user, struct slice text, bool is_problem)
{
    return told[0] != '\0' || told_note(context, user, text, is_problem);
}

/* The nodes have lost the roster of his phone. */
static void a_newer_identity_begins_anew_and_an_older_one_is_told_that_it_cannot(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    const struct identity older = daves(&cluster, 2001), newer = daves(&cluster, 2002);
    struct device *phone = dave_on("phone", &older);
    device_speak_as(ann, &older);
    assert_string_equal(change(ann, people_tell, "dave"), "");
    register_of(roster_name("dave"), false)->key[0] = '\0';
    struct device *laptop = dave_on("laptop", &newer);
    device_close(linked(laptop, "tablet"));
    assert_string_equal(change(ann, people_tell, "dave"), "");
    told[0] = '\0';
    assert_int_equal(known_notices(ann, first_note, told), COLUMBA_OK);
    assert_non_null(strstr(told, "has reset their devices to one, laptop"));
    assert_int_equal(person_do(phone, people_reset, "", NULL).code, COLUMBA_ERROR_NOT_ALLOWED);
    device_close(phone);
    device_close(laptop);
}

int test_secure_keeping(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_file_that_cannot_be_used_says_why),
        TEST(a_file_is_its_owners_alone_and_not_reached_by_a_link),
        TEST(a_program_without_standard_input_opens_and_closes_its_device),
        TEST(a_damaged_roster_in_the_file_is_not_taken_for_none),
        TEST(a_groups_records_are_kept_as_the_library_of_mls_asks),
        TEST(that_a_text_was_read_is_known_for_35_days),
        TEST(what_was_given_before_a_restart_is_not_confirmed_after_it),
        TEST(the_nodes_are_told_a_lifetime_and_readers_the_retention),
        TEST(what_somebody_wrote_before_being_removed_is_read_after_it),
        TEST(where_nothing_has_changed_a_text_takes_four_questions),
        TEST(a_roster_is_fresh_for_a_minute),
        TEST(who_asks_about_a_user_is_told_when_the_nodes_do_not_answer),
        TEST(a_member_without_a_device_is_looked_for_once_a_second),
        TEST(a_users_first_device_may_begin_by_sending),
        TEST(only_devices_that_speak_as_an_operator_or_a_service_take_its_word),
        TEST(a_lie_is_told_once_and_no_notice_is_taken_unseen),
        TEST(a_missing_message_is_told_with_its_conversations_name),
        TEST(a_device_keeps_sixteen_packages_in_stock),
        TEST(who_may_claim_no_more_asks_no_more),
        TEST(the_limit_for_one_device_stops_no_claim_on_another),
        TEST(a_package_serves_from_its_first_second_to_its_last),
        TEST(a_copy_of_a_file_that_was_restored_before_takes_new_keys_again),
        TEST(an_old_copy_blames_nobody_for_a_commit_that_it_has_made_since),
        TEST(a_label_is_as_short_as_what_it_says),
        TEST(a_file_ends_with_the_chunk_that_was_sealed_as_its_last),
        TEST(a_credential_names_a_user_and_a_device_or_nobody),
        TEST(a_group_is_of_the_conversation_that_its_id_goes_on_from),
        TEST(a_text_that_names_another_sender_is_refused),
        TEST(a_text_is_refused_under_its_senders_very_next_id),
        TEST(wrong_digits_confirm_no_new_beginning),
        TEST(a_message_is_not_awaited_if_its_time_is_over_when_it_would_be_missed),
        TEST(a_url_is_written_up_to_its_length),
        TEST(the_part_of_a_file_is_named_by_its_url_and_its_name),
        TEST(refusals_of_a_later_version_are_not_counted),
        TEST(one_look_tells_of_so_many_missing_messages_and_the_next_of_the_rest),
        TEST(groups_that_have_the_users_devices_are_not_gone_through_again),
        TEST(commits_of_up_to_512_kib_are_kept_to_be_given_back),
        TEST(a_newer_identity_begins_anew_and_an_older_one_is_told_that_it_cannot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
