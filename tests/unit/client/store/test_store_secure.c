/*
 * The device's store in encrypted conversations: it shows, searches and sends as in plain ones,
 * believes no node that says something of its own, and loses no text wherever the program ends.
 *
 * For the last of these the device is a process of its own: this program, started again with
 * arguments. A run takes one write in STEP; `test_store_secure all` takes every one.
 */
#include "tests/unit/client/support/store_secure_world.h"

#include <columba_profile.h>
#include <sqlite3.h>
#include <sys/wait.h>

static void a_new_conversation_is_encrypted_and_stays_so(void **state)
{
    (void)state;
    assert_true(alice_encrypts("first"));
    bob_says_plainly("plain");
    alice_sees("first|plain|");
    assert_true(alice_encrypts("second"));
}

static void a_plain_conversation_is_left_so_until_somebody_encrypts(void **state)
{
    (void)state;
    bob_says_plainly("plain");
    alice_sees("plain|");
    assert_false(alice_encrypts("too"));
    assert_string_equal(bob_hears(), "message plain");
    assert_string_equal(bob_hears(), "message too");
    bob_says("secret");
    alice_sees("plain|too|secret|");
    assert_true(alice_encrypts("now"));
}

static void a_bot_gets_only_what_was_decrypted_unless_it_asks_for_all(void **state)
{
    (void)state;
    bob_says_plainly("forged");
    alice_sees("forged|");
    bob_says("secret");
    alice_sees("forged|secret|");
    struct columba_list *all = columba_store_incoming_all(alice.store, 0);
    struct columba_list *incoming = columba_store_incoming(alice.store, 0);
    columba_list_update(all, NULL);
    assert_int_equal(columba_list_count(all), 2);
    columba_list_update(incoming, NULL);
    assert_int_equal(columba_list_count(incoming), 1);
    assert_string_equal(columba_list_message(incoming, 0)->message.body, "secret");
    columba_list_destroy(all);
    columba_list_destroy(incoming);
}

static void a_store_shows_and_sends_what_is_encrypted(void **state)
{
    (void)state;
    uint64_t number = alice_says("helo bob");
    alice_has_sent();
    assert_string_equal(bob_hears(), "message helo bob");
    assert_int_equal(columba_store_edit(alice.store, number, "hello bob", 9), COLUMBA_ERROR_OK);
    alice_has_sent();
    assert_string_equal(bob_hears(), "edited hello bob");
    struct columba_id answer = bob_says("hello alice");
    alice_sees("hello bob#1|hello alice|");
    const struct columba_message *shown_answer = &columba_list_message(alice.garden, 0)->message;
    assert_true(shown_answer->is_encrypted);
    assert_int_equal(
        columba_store_react(alice.store, columba_list_message(alice.garden, 0)->number, "adorable"),
        COLUMBA_ERROR_OK);
    alice_has_sent();
    assert_string_equal(bob_hears(), "message hello alice");
    assert_string_equal(bob_hears(), "reaction adorable");
    alice_sees("hello bob#1|hello alice+adorable|");
    const struct columba_message_edit edit = {
        .conversation = "garden", .message = answer, .body = "good morning", .body_bytes = 12};
    assert_int_equal(finish(columba_secure_edit(bob.secure, &edit, NULL)), COLUMBA_ERROR_OK);
    alice_sees("hello bob#1|good morning#1+adorable|");
    struct columba_list *found = columba_store_search(alice.store, "morn", NULL, 0);
    columba_list_update(found, NULL);
    assert_int_equal(columba_list_count(found), 1);
    columba_list_destroy(found);
    assert_int_equal(columba_store_delete(alice.store, number, false), COLUMBA_ERROR_OK);
    alice_has_sent();
    assert_string_equal(bob_hears(), "edited good morning");
    assert_string_equal(bob_hears(), "deleted ");
    alice_sees("(gone)|good morning#1+adorable|");
    assert_false(was_heard("hello"));
    assert_false(was_heard("morning"));
    assert_false(was_heard("adorable"));
    char command[160];
    snprintf(command, sizeof(command), "grep -rlaE 'hello|morning|adorable|garden|alice' %s",
             folder);
    assert_int_equal(WEXITSTATUS(system(command)), 1);
}

static int begin_with_key(void **state)
{
    application_key = key_one;
    return begin_both(state);
}

static int end_with_key(void **state)
{
    application_key = NULL;
    return end_both(state);
}

static void an_application_with_a_key_of_its_own_sees_the_same(void **state)
{
    a_store_shows_and_sends_what_is_encrypted(state);
}

/* Whoever runs the nodes, or has another program that speaks as bob. */
static struct columba_client *stranger;

static void stranger_edits(const struct columba_id *message, const char *text)
{
    const struct columba_message_edit edit = {
        .from = "bob",
        .conversation = "garden",
        .message = *message,
        .media_url = "", /* so the library does not look first */
        .envelope = &(struct columba_envelope){.mention_count = 0},
        .body = text,
        .body_bytes = strlen(text)};
    assert_int_equal(finish(columba_edit(stranger, &edit, NULL)), COLUMBA_ERROR_OK);
}

static void what_no_device_has_signed_changes_nothing(void **state)
{
    (void)state;
    stranger = patient_client(NULL);
    struct columba_id message = bob_says("let us meet at noon");
    alice_sees("let us meet at noon|");
    stranger_edits(&message, "at midnight");
    const struct columba_message_react react = {
        .from = "bob", .conversation = "garden", .message = message, .reaction = "no"};
    assert_int_equal(finish(columba_react(stranger, &react, NULL)), COLUMBA_ERROR_OK);
    const struct columba_message_delete deletion = {
        .from = "bob", .conversation = "garden", .message = message};
    alice_still_sees("let us meet at noon|");
    assert_string_equal(bob_hears(), "message let us meet at noon");
    assert_string_equal(bob_hears(), "edited [refused]");
    assert_string_equal(bob_hears(), "reaction [refused]");
    assert_int_equal(finish(columba_delete(stranger, &deletion, NULL)), COLUMBA_ERROR_OK);
    alice_still_sees("let us meet at noon|");
    assert_string_equal(bob_hears(), "deleted [refused]");
    columba_client_destroy(stranger);
}

static void a_store_of_encrypted_texts_sends_nothing_in_the_clear(void **state)
{
    char path[96];
    struct columba_error_info error;
    (void)state;
    snprintf(path, sizeof(path), "%s/phone", folder);
    struct columba_store_new open = {
        .path = path, .user = "alice", .device = "phone", .store_key = key_one};
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    alice.garden = NULL;
    alice.store = columba_store_open(alice.client, &open, &error);
    assert_null(alice.store);
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    open.secure = alice.secure;
    open.store_key = NULL;
    assert_null(columba_store_open(alice.client, &open, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    open.store_key = key_one;
    open.secure = bob.secure;
    assert_null(columba_store_open(alice.client, &open, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    store_open(&alice);
}

/* ---- history for alice's laptop ---- */

static char recovery_key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];

static void archive_begin(void)
{
    laptop = device_of("alice", "laptop");
    store_open(&laptop);
    ENDS(columba_archive_create(alice.store, NULL), OK);
    assert_int_equal(columba_archive_key(alice.store, recovery_key), COLUMBA_ERROR_OK);
}

static struct columba_archive_status archive_of(const struct person *person)
{
    struct columba_archive_status status;
    columba_archive_status_get(person->store, &status);
    return status;
}

static size_t laptop_finds(const char *word)
{
    struct columba_list *found = columba_store_search(laptop.store, word, "garden", 1000);
    size_t count = columba_list_update(found, NULL);
    columba_list_destroy(found);
    return count;
}

static void a_recovery_key_brings_the_history_as_it_is_now(void **state)
{
    (void)state;
    uint64_t edited = alice_says("helo"), deleted = alice_says("regretted");
    alice_has_sent();
    archive_begin();
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    columba_store_edit(alice.store, edited, "hello", 5);
    columba_store_react(alice.store, edited, "adorable");
    columba_store_delete(alice.store, deleted, false);
    alice_has_sent();
    bob_says("good morning");
    alice_sees("hello#1+adorable|(gone)|good morning|");
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    ENDS(columba_archive_join(laptop.store, "1234", NULL), INVALID);
    ENDS(columba_archive_join(laptop.store, recovery_key, NULL), OK);
    assert_string_equal(shown(laptop.garden), "hello#1+adorable|(gone)|good morning|");
    assert_int_equal(laptop_finds("morning"), 1);
    assert_false(was_heard("morning"));
    recovery_key[0] = recovery_key[0] == '0' ? '1' : '0';
    ENDS(columba_archive_join(laptop.store, recovery_key, NULL), WRONG_KEY);
}

/* Of the row that was made last. */
static void node_flips_a_bit(void)
{
    pthread_mutex_lock(&node->lock);
    struct group_value *value = &group_values[group_value_count - 1];
    value->bytes[value->size - 20] ^= 1;
    pthread_mutex_unlock(&node->lock);
}

static void a_linked_device_is_given_the_key_which_outlasts_its_removal(void **state)
{
    (void)state;
    alice_says("before");
    alice_has_sent();
    archive_begin();
    ENDS(columba_archive_share(alice.store, "laptop", NULL), NOT_FOUND);
    struct columba_future *own = columba_secure_person(laptop.secure, NULL, NULL);
    columba_future_wait(own);
    ENDS(columba_secure_link_without_archive(alice.secure, "laptop",
                                             columba_future_secure_person(own)->digits, NULL),
         OK);
    columba_future_destroy(own);
    ENDS(columba_archive_join(laptop.store, NULL, NULL), NOT_FOUND);
    ENDS(columba_archive_share(alice.store, "laptop", NULL), OK);
    node_flips_a_bit();
    ENDS(columba_archive_join(laptop.store, NULL, NULL), WRONG_KEY);
    ENDS(columba_archive_share(alice.store, "laptop", NULL), OK);
    ENDS(columba_archive_join(laptop.store, NULL, NULL), OK);
    assert_int_equal(laptop_finds("before"), 1);
    assert_false(was_heard(recovery_key));
    ENDS(columba_secure_unlink(alice.secure, "laptop", NULL), OK);
    alice_says("afterwards");
    alice_has_sent();
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    ENDS(columba_archive_join(laptop.store, recovery_key, NULL), OK);
    assert_int_equal(laptop_finds("afterwards"), 1);
}

static void store_again(struct person *person, struct columba_future *under_way)
{
    columba_list_destroy(person->garden);
    columba_store_close(person->store);
    ENDS(under_way, CANCELLED);
    store_open(person);
}

/* More than a page. */
#define MANY 210u

static void saving_and_loading_go_on_where_they_were(void **state)
{
    (void)state;
    for (unsigned i = 0; i < MANY; i++) {
        alice_says("many");
    }
    alice_has_sent();
    archive_begin();
    struct columba_future *call = columba_archive_sync(alice.store, NULL);
    ENDS(columba_archive_sync(alice.store, NULL), IN_USE);
    while (archive_of(&alice).unsaved == MANY) {
        columba_dispatch(alice.client, 100);
    }
    store_again(&alice, call);
    assert_in_range(archive_of(&alice).unsaved, 1, MANY - 1);
    for (time_t begun = time(NULL); archive_of(&alice).unsaved > 0;) { /* by itself */
        assert_true(time(NULL) < begun + 120);
        columba_dispatch(alice.client, 100);
    }
    call = columba_archive_join(laptop.store, recovery_key, NULL);
    while (archive_of(&laptop).loaded == 0 && !columba_future_is_done(call)) {
        columba_dispatch(laptop.client, 100);
    }
    store_again(&laptop, call);
    assert_in_range(laptop_finds("many"), 1, MANY - 1);
    assert_int_equal(archive_of(&laptop).unsaved, 0);
    ENDS(columba_archive_sync(laptop.store, NULL), OK);
    assert_int_equal(archive_of(&laptop).loaded, MANY);
    assert_int_equal(laptop_finds("many"), MANY);
}

static void an_archive_that_is_deleted_is_gone_for_every_device(void **state)
{
    (void)state;
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    ENDS(columba_archive_delete(alice.store, NULL, NULL), NOT_FOUND);
    alice_says("kept");
    alice_has_sent();
    archive_begin();
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    ENDS(columba_archive_delete(alice.store, NULL, NULL), OK);
    assert_int_equal(columba_archive_key(alice.store, key), COLUMBA_ERROR_NOT_FOUND);
    ENDS(columba_archive_join(laptop.store, recovery_key, NULL), WRONG_KEY);
    ENDS(columba_archive_delete(laptop.store, recovery_key, NULL), WRONG_KEY); /* no row is left */
    assert_string_equal(shown(alice.garden), "kept|");
    /* An earlier one is deleted by its key, and the store keeps the one that it has. */
    ENDS(columba_archive_create(alice.store, NULL), OK);
    assert_int_equal(columba_archive_key(alice.store, key), COLUMBA_ERROR_OK);
    ENDS(columba_archive_create(alice.store, NULL), OK);
    ENDS(columba_archive_delete(alice.store, key, NULL), OK);
    ENDS(columba_archive_join(laptop.store, key, NULL), WRONG_KEY);
    ENDS(columba_archive_sync(alice.store, NULL), OK);
}

static void what_the_nodes_alter_in_an_archive_is_left_out(void **state)
{
    (void)state;
    alice_says("text one");
    alice_says("text two");
    alice_has_sent();
    archive_begin();
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    node_flips_a_bit();
    ENDS(columba_archive_join(laptop.store, recovery_key, NULL), CORRUPT);
    assert_int_equal(archive_of(&laptop).refused, 1);
    assert_int_equal(laptop_finds("text"), 1);
}

static void an_old_entry_takes_nothing_back(void **state)
{
    (void)state;
    uint64_t liked = alice_says("one"), deleted = alice_says("two"), hidden = alice_says("three");
    columba_store_react(alice.store, liked, "old");
    alice_has_sent();
    alice_still_sees("one+old|two|three|");
    archive_begin();
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    columba_store_react(alice.store, liked, "new");
    columba_store_delete(alice.store, deleted, false);
    columba_store_delete(alice.store, hidden, true);
    alice_has_sent();
    ENDS(columba_archive_join(alice.store, recovery_key, NULL), OK);
    alice_sees("one+new|(gone)|");
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    ENDS(columba_archive_join(laptop.store, recovery_key, NULL), OK);
    assert_int_equal(archive_of(&laptop).loaded, 2);
}

/* ---- whose device is whose ---- */

struct known {
    char digits[100];
    size_t devices;
    bool is_verified, is_linked;
};

static struct known known_to(const struct person *person, const char *user)
{
    struct columba_future *future = columba_secure_person(person->secure, user, NULL);
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_OK);
    const struct columba_secure_user *told = columba_future_secure_person(future);
    struct known known = {"", told->device_count, told->is_verified, told->is_linked};
    snprintf(known.digits, sizeof known.digits, "%s", told->digits);
    columba_future_destroy(future);
    return known;
}

static void digits_that_were_compared_hold_until_a_device_comes(void **state)
{
    (void)state;
    struct known told = known_to(&bob, "alice"), other = told;
    other.digits[0] ^= 1;
    ENDS(columba_secure_verify(alice.secure, "bob", other.digits, NULL), WRONG_KEY);
    assert_false(known_to(&alice, "bob").is_verified);
    ENDS(columba_secure_verify(alice.secure, "bob", told.digits, NULL), OK);
    assert_true(known_to(&alice, "bob").is_verified);
    ENDS(columba_secure_verify(alice.secure, "bob", NULL, NULL), OK);
    assert_false(known_to(&alice, "bob").is_verified);
    ENDS(columba_secure_verify(alice.secure, "bob", told.digits, NULL), OK);
    assert_null(columba_secure_next_notice(alice.secure));
    laptop = device_of("bob", "laptop");
    ENDS(columba_secure_link(bob.secure, "laptop", known_to(&laptop, NULL).digits, NULL), OK);
    assert_false(known_to(&alice, "bob").is_verified);
    const struct columba_secure_notice *notice = columba_secure_next_notice(alice.secure);
    assert_non_null(notice);
    assert_string_equal(notice->user, "bob");
    assert_non_null(strstr(notice->text, "laptop"));
    assert_false(notice->is_problem);
    assert_null(columba_secure_next_notice(alice.secure));
}

/* The nodes could have done so themselves. */
static void a_new_beginning_is_believed_after_digits_were_compared(void **state)
{
    (void)state;
    const struct known before = known_to(&alice, "bob");
    laptop = device_of("bob", "laptop");
    assert_false(known_to(&laptop, NULL).is_linked);
    ENDS(columba_secure_reset(laptop.secure, NULL), OK);
    assert_true(known_to(&laptop, NULL).is_linked);
    assert_int_equal(known_to(&laptop, NULL).devices, 1);
    assert_false(known_to(&alice, "bob").is_verified);
    const struct columba_secure_notice *notice = columba_secure_next_notice(alice.secure);
    assert_non_null(notice);
    assert_true(notice->is_problem);
    ENDS(columba_secure_verify(alice.secure, "bob", known_to(&laptop, "alice").digits, NULL), OK);
    assert_true(known_to(&alice, "bob").is_verified);
    assert_string_not_equal(known_to(&alice, "bob").digits, before.digits);
}

static void a_device_without_a_store_hears_of_others_in_its_session(void **state)
{
    (void)state;
    (void)known_to(&bob, "alice");
    laptop = device_of("alice", "laptop");
    ENDS(columba_secure_link(alice.secure, "laptop", known_to(&laptop, NULL).digits, NULL), OK);
    assert_int_equal(known_to(&bob, "alice").devices, 2);
    assert_null(columba_secure_next_notice(bob.secure));
    page = columba_session_next(bob.session, NULL);
    assert_int_equal(columba_future_wait(page), COLUMBA_ERROR_OK);
    assert_int_equal(columba_future_session(page)->count, 1);
    const struct columba_session_event *event = columba_future_session(page)->events;
    assert_int_equal(event->type, COLUMBA_SESSION_DEVICES);
    assert_string_equal(event->by, "alice");
    assert_false(event->is_own);
    assert_int_equal(event->message.problem, COLUMBA_ERROR_OK);
    assert_int_equal(event->message.body_bytes, strlen(event->message.body));
    assert_non_null(strstr(event->message.body, "laptop"));
}

static void calls_under_way_end_when_their_device_is_closed(void **state)
{
    (void)state;
    const struct columba_message_send send = {.to = "garden", .body = "late", .body_bytes = 4};
    columba_future_destroy(columba_secure_person(bob.secure, "alice", NULL));
    struct columba_future *sent = columba_secure_send(bob.secure, &send, NULL);
    columba_secure_close(bob.secure);
    bob.secure = NULL;
    ENDS(sent, CANCELLED);
}

/* ---- a device that ends ---- */

#define TOLD 5u
#define SENT 3u
#define ENDED 9
#define STEP 97u
#define PATIENCE_S 120

static unsigned writes_left;
static unsigned step = STEP;

static ssize_t pwrite_counted(int file, const void *bytes, size_t size, off_t at)
{
    if (writes_left > 0 && --writes_left == 0) {
        _exit(ENDED);
    }
    return pwrite(file, bytes, size, at);
}

/* "device" FOLDER PORT WRITES: ends at a write, or when all has come and gone. */
static int device_run(char **arguments)
{
    sqlite3_vfs *files = sqlite3_vfs_find(NULL);
    files->xSetSystemCall(files, "pwrite", (sqlite3_syscall_ptr)pwrite_counted);
    files->xSetSystemCall(files, "pwrite64", (sqlite3_syscall_ptr)pwrite_counted);
    snprintf(folder, sizeof(folder), "%s", arguments[0]);
    node = &(struct fake_node){.port = (uint16_t)atoi(arguments[1])};
    writes_left = (unsigned)atoi(arguments[2]);
    alice = person_of("alice");
    store_open(&alice);
    columba_list_update(alice.garden, NULL);
    for (unsigned i = 0; writes_left > 0 && i < SENT; i++) {
        alice_says("from alice");
    }
    const time_t begun = time(NULL);
    struct columba_store_status status = {.queued = 1};
    unsigned told = 0;
    while (status.queued > 0 || told < TOLD) {
        if (time(NULL) > begun + PATIENCE_S) {
            fprintf(stderr, "%u queued, %u told: %s\n", status.queued, told, status.error.text);
            return 4;
        }
        columba_dispatch(alice.client, 100);
        columba_store_status_get(alice.store, &status);
        columba_list_update(alice.garden, NULL);
        told = 0;
        for (size_t row = 0; row < columba_list_count(alice.garden); row++) {
            const struct columba_message *message =
                &columba_list_message(alice.garden, row)->message;
            told += strcmp(message->from, "bob") == 0 && message->problem == COLUMBA_ERROR_OK;
        }
    }
    person_close(&alice);
    return 0;
}

static int device_start(unsigned writes)
{
    char port[8], count[12];
    int status;
    snprintf(port, sizeof(port), "%u", node->port);
    snprintf(count, sizeof(count), "%u", writes);
    pid_t child = fork();
    if (child == 0) {
        execl("/proc/self/exe", "device", folder, port, count, (char *)NULL);
        _exit(1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* All that bob has said, once and readable; of alice's what she had accepted. */
static void expect_whole(void)
{
    unsigned told = 0, sent = 0;
    alice = person_of("alice");
    store_open(&alice);
    columba_list_update(alice.garden, NULL);
    for (size_t row = 0; row < columba_list_count(alice.garden); row++) {
        const struct columba_message *message = &columba_list_message(alice.garden, row)->message;
        assert_int_equal(message->problem, COLUMBA_ERROR_OK);
        bool is_bobs = strcmp(message->from, "bob") == 0;
        told += is_bobs;
        sent += !is_bobs;
    }
    assert_int_equal(told, TOLD);
    assert_int_equal(fake_row_count(node), TOLD + sent);
    for (unsigned i = 0, heard = 0; heard < sent; i++) {
        assert_true(i < TOLD + sent);
        heard += strcmp(bob_hears(), "message from alice") == 0;
    }
}

static void a_device_that_ends_at_any_write_loses_no_text(void **state)
{
    int how = ENDED;
    for (unsigned writes = step; how == ENDED; writes += step) {
        begin_both(state);
        person_close(&alice);
        for (unsigned i = 0; i < TOLD; i++) {
            bob_says("from bob");
        }
        how = device_start(writes);
        assert_true(how == ENDED || how == 0);
        if (device_start(0) != 0) {
            fail_msg("a device that had ended at write %u does not come back", writes);
        }
        expect_whole();
        end_both(state);
    }
}

static int begin_without_devices(void **state)
{
    (void)state;
    snprintf(folder, sizeof(folder), "%s/columba-store-secure-XXXXXX", directory_temporary_short());
    assert_non_null(mkdtemp(folder));
    group_node_begin();
    return 0;
}

/* Bob has no device yet, so nobody could read it. */
static uint64_t alice_waits_with(const char *text)
{
    const time_t begun = time(NULL);
    alice = person_of("alice");
    store_open(&alice);
    const uint64_t number = alice_says(text);
    const struct columba_stored_message *own = NULL;
    while (own == NULL || own->number != number || own->failure == COLUMBA_ERROR_OK) {
        assert_true(time(NULL) < begun + 120);
        columba_dispatch(alice.client, 20);
        columba_list_update(alice.garden, NULL);
        own = columba_list_message(alice.garden, 0);
    }
    assert_int_equal(own->failure, COLUMBA_ERROR_STALE_MEMBERS);
    assert_int_equal(own->state, COLUMBA_MESSAGE_SENDING);
    return number;
}

static void bob_comes_online(void)
{
    struct columba_store_status status = {.queued = 1};
    const time_t begun = time(NULL);
    bob = person_of("bob");
    bob.session = columba_secure_session(bob.secure);
    while (status.queued > 0) {
        assert_true(time(NULL) < begun + 120);
        columba_dispatch(bob.client, 5);
        columba_dispatch(alice.client, 5);
        columba_store_status_get(alice.store, &status);
    }
    assert_int_equal(status.failed, 0);
}

static void a_newcomers_message_leaves_while_no_member_is_online(void **state)
{
    (void)state;
    bob = person_of("bob");
    bob.session = columba_secure_session(bob.secure);
    struct columba_future *unread =
        columba_secure_send(bob.secure, &(struct columba_message_send){.to = "garden"}, NULL);
    assert_int_equal(columba_future_wait(unread),
                     COLUMBA_ERROR_STALE_MEMBERS); /* but founds the group */
    columba_future_destroy(unread);
    alice = person_of("alice");
    store_open(&alice);
    alice_says("answer");
    alice_has_sent();
    assert_string_equal(bob_hears(), "message answer");
}

static void a_waiting_message_that_is_deleted_never_leaves(void **state)
{
    (void)state;
    const uint64_t number = alice_waits_with("regretted");
    assert_int_equal(columba_store_delete(alice.store, number, false), COLUMBA_ERROR_OK);
    alice_says("sorry");
    bob_comes_online();
    assert_string_equal(bob_hears(), "message sorry");
    alice_sees("sorry|");
}

static void a_waiting_message_that_is_edited_leaves_with_the_new_text(void **state)
{
    (void)state;
    const uint64_t number = alice_waits_with("regretted");
    assert_int_equal(columba_store_edit(alice.store, number, "better", 6), COLUMBA_ERROR_OK);
    bob_comes_online();
    assert_string_equal(bob_hears(), "message better");
    alice_sees("better|");
}

static void an_unsigned_clearing_of_encrypted_messages_is_rejected(void **state)
{
    (void)state;
    const struct columba_id secret = bob_says("secret");
    ENDS(columba_conversation_clear(alice.client, "bob", "garden", NULL, NULL), NOT_ALLOWED);
    ENDS(columba_conversation_clear(alice.client, "bob", "garden", &secret, NULL), NOT_ALLOWED);
}

/* ---- files in the queue ---- */

#define FILE_BYTES 150000
/* A file's id and a number: no other rows have such keys. */
#define CHUNK_KEY_BYTES (ID_BYTES + 4u)

static char file_url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];

static enum columba_error_code alice_attaches(char first, off_t bytes)
{
    char path[96];
    snprintf(path, sizeof(path), "%s/photo", folder);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputc(first, file);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(truncate(path, bytes), 0);
    const struct columba_secure_upload upload = {
        .size = sizeof(upload), .path = path, .conversation = "garden"};
    struct columba_future *future = columba_secure_attach(alice.secure, &upload, NULL);
    if (columba_future_wait(future) == COLUMBA_ERROR_OK) {
        snprintf(file_url, sizeof(file_url), "%s", columba_future_secure_file(future)->url);
    }
    return finish(future);
}

/* Returns how many of her messages have failed. */
static uint32_t alice_sends_the_file(void)
{
    uint64_t number = 0;
    struct columba_store_status status = {.queued = 1};
    const struct columba_message_send send = {
        .to = "garden", .body = "photo", .body_bytes = 5, .media_url = file_url};
    assert_int_equal(columba_store_send(alice.store, &send, &number), COLUMBA_ERROR_OK);
    for (unsigned turn = 0; status.queued > 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        columba_store_status_get(alice.store, &status);
    }
    return status.failed;
}

static void bob_saves_the_file(void)
{
    char path[96];
    snprintf(path, sizeof(path), "%s/saved", folder);
    const struct columba_secure_download download = {.url = file_url, .path = path};
    ENDS(columba_secure_save(bob.secure, &download, NULL), OK);
}

static void chunks_sweep(void)
{
    pthread_mutex_lock(&node->lock);
    for (size_t i = 0; i < group_value_count; i++) {
        if (group_values[i].key_bytes == CHUNK_KEY_BYTES) {
            group_set(&group_values[i], slice_of(NULL, 0));
        }
    }
    pthread_mutex_unlock(&node->lock);
}

static void a_swept_file_is_uploaded_again_unless_it_was_sent_before(void **state)
{
    (void)state;
    assert_int_equal(alice_attaches('a', FILE_BYTES), COLUMBA_ERROR_OK);
    chunks_sweep();
    assert_int_equal(alice_sends_the_file(), 0);
    bob_saves_the_file();
    chunks_sweep();
    assert_int_equal(alice_sends_the_file(), 1);
}

static void a_file_that_waits_for_its_message_is_not_evicted(void **state)
{
    (void)state;
    fake_refuse(node, (struct message_status){.error = ERR_UNTRUSTED});
    for (char name = 'a'; name < 'i'; name++) {
        assert_int_equal(alice_attaches(name, COLUMBA_ATTACHMENT_MAX_BYTES), COLUMBA_ERROR_OK);
    }
    assert_int_equal(alice_attaches('i', FILE_BYTES), COLUMBA_ERROR_UNTRUSTED);
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    store_open(&alice); /* those that were never sent count as abandoned now */
    assert_int_equal(alice_attaches('i', FILE_BYTES), COLUMBA_ERROR_OK);
    node->fault = FAKE_WELL;
}

static void a_file_waits_in_the_store_while_the_login_is_refused(void **state)
{
    (void)state;
    fake_refuse(node, (struct message_status){.error = ERR_UNTRUSTED});
    assert_int_equal(alice_attaches('a', FILE_BYTES), COLUMBA_ERROR_OK);
    node->fault = FAKE_WELL;
    assert_int_equal(alice_sends_the_file(), 0);
    bob_saves_the_file();
}

static void alice_attaches_offline(char first)
{
    fake_refuse(node, (struct message_status){.error = ERR_UNTRUSTED});
    assert_int_equal(alice_attaches(first, FILE_BYTES), COLUMBA_ERROR_OK);
}

static void a_waiting_file_is_uploaded_before_a_text_with_its_url(void **state)
{
    (void)state;
    struct columba_store_status status = {.queued = 1};
    alice_attaches_offline('a');
    alice_says(file_url);
    node->fault = FAKE_WELL;
    for (unsigned turn = 0; status.queued > 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        columba_store_status_get(alice.store, &status);
    }
    bob_saves_the_file();
}

static enum columba_error_code bob_saves(const char *url, const char *name)
{
    char path[96];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    const struct columba_secure_download download = {.url = url, .path = path};
    return finish(columba_secure_save(bob.secure, &download, NULL));
}

static void a_waiting_file_needs_no_message_but_stays_back_with_a_cancelled_one(void **state)
{
    (void)state;
    char cancelled[sizeof(file_url)];
    alice_attaches_offline('a');
    memcpy(cancelled, file_url, sizeof(cancelled));
    assert_int_equal(columba_store_cancel(alice.store, alice_says(cancelled)), COLUMBA_ERROR_OK);
    alice_attaches_offline('b');
    node->fault = FAKE_WELL;
    for (const time_t begun = time(NULL); bob_saves(file_url, "kept") != COLUMBA_ERROR_OK;) {
        assert_true(time(NULL) < begun + 60);
        columba_dispatch(alice.client, 100);
    }
    assert_int_equal(bob_saves(cancelled, "cancelled"), COLUMBA_ERROR_NOT_FOUND);
}

int main(int argc, char **argv)
{
    if (argc == 4) {
        return device_run(argv + 1);
    }
    if (argc == 2) {
        step = 1;
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_newcomers_message_leaves_while_no_member_is_online,
                                        begin_without_devices, end_both),
        cmocka_unit_test_setup_teardown(a_waiting_message_that_is_deleted_never_leaves,
                                        begin_without_devices, end_both),
        cmocka_unit_test_setup_teardown(a_waiting_message_that_is_edited_leaves_with_the_new_text,
                                        begin_without_devices, end_both),
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_both, end_both)
        TEST(a_store_shows_and_sends_what_is_encrypted),
        cmocka_unit_test_setup_teardown(an_application_with_a_key_of_its_own_sees_the_same,
                                        begin_with_key, end_with_key),
        cmocka_unit_test_setup_teardown(a_new_conversation_is_encrypted_and_stays_so,
                                        begin_leaving_plain, end_both),
        cmocka_unit_test_setup_teardown(a_plain_conversation_is_left_so_until_somebody_encrypts,
                                        begin_leaving_plain, end_both),
        TEST(a_bot_gets_only_what_was_decrypted_unless_it_asks_for_all),
        TEST(an_unsigned_clearing_of_encrypted_messages_is_rejected),
        TEST(a_swept_file_is_uploaded_again_unless_it_was_sent_before),
        TEST(a_file_that_waits_for_its_message_is_not_evicted),
        TEST(a_file_waits_in_the_store_while_the_login_is_refused),
        TEST(a_waiting_file_is_uploaded_before_a_text_with_its_url),
        TEST(a_waiting_file_needs_no_message_but_stays_back_with_a_cancelled_one),
        TEST(what_no_device_has_signed_changes_nothing),
        TEST(a_store_of_encrypted_texts_sends_nothing_in_the_clear),
        TEST(a_recovery_key_brings_the_history_as_it_is_now),
        TEST(a_linked_device_is_given_the_key_which_outlasts_its_removal),
        TEST(saving_and_loading_go_on_where_they_were),
        TEST(what_the_nodes_alter_in_an_archive_is_left_out),
        TEST(an_old_entry_takes_nothing_back),
        TEST(an_archive_that_is_deleted_is_gone_for_every_device),
        TEST(digits_that_were_compared_hold_until_a_device_comes),
        TEST(a_new_beginning_is_believed_after_digits_were_compared),
        TEST(a_device_without_a_store_hears_of_others_in_its_session),
        TEST(calls_under_way_end_when_their_device_is_closed),
        cmocka_unit_test(a_device_that_ends_at_any_write_loses_no_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
