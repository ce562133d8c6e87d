/* Part of test_store_timed: a store with its device's keys, where things go wrong. */

#include "tests/unit/support/trust_cast.h"

/* Behind those, whose parameters have the names of its variables. */
#include "client/mls/group/group.h" /* first: it has parameters named like the world's `node` */

#include "store_timed_keys.h"

#define group_register device_group_register
#include "client/secure/job.h"
#include "client/secure/recovery/escrow.h"
#undef group_register

static struct columba_future *archive_call(unsigned number)
{
    static const struct columba_call all = {.consistency = COLUMBA_CONSISTENCY_ALL};
    return number == 0   ? columba_archive_create(store, &all)
           : number == 1 ? columba_archive_sync(store, &all)
           : number == 2 ? columba_archive_join(store, key, &all)
                         : columba_archive_delete(store, NULL, &all);
}

static uint32_t write_level;

/* Not of snapshots, which the device writes at a level of its own. */
static bool notes_write_level(struct fake_node *whose, const struct message *request,
                              struct message *answer)
{
    (void)whose;
    (void)answer;
    if (request->type == MESSAGE_WIDE_WRITE &&
        request->wide_write.key.size != sizeof(struct snapshot_row)) {
        write_level = request->wide_write.consistency;
    }
    return false;
}

static void an_archives_call_fails_with_any_of_its_transactions_and_keeps_its_level(void **state)
{
    (void)state;
    alice_says("one");
    world.script = notes_write_level;
    for (unsigned number = 0; number < 4; number++) {
        WITH_EACH_FAILING(ground.begins_left)
        {
            world.rings = 0;
            const enum columba_error_code code = end_of(archive_call(number));
            /* A creation leaves a failure of its first snapshots to the next sync. */
            const bool is_deferred = number == 0 && code == COLUMBA_ERROR_OK;
            assert_int_equal(code, ground.begins_left > 0 || is_deferred ? COLUMBA_ERROR_OK
                                                                         : COLUMBA_ERROR_IO);
            assert_true(world.rings > 0);
            ground.is_spared = true;
            assert_int_equal(archive_now().error.code, code);
            if (number == 1 && code != COLUMBA_ERROR_OK) {
                file_do("UPDATE message SET state = state; UPDATE archive SET is_loading = 1");
            }
            ground.is_spared = false;
        }
        assert_int_equal(columba_archive_key(store, key),
                         number == 0 ? COLUMBA_ERROR_OK : COLUMBA_ERROR_NOT_FOUND);
        assert_int_equal(archive_now().has_archive, number < 3);
        assert_int_equal(write_level, COLUMBA_CONSISTENCY_ALL);
        assert_true(number < 2 ||
                    world.last[MESSAGE_WIDE_READ].wide_read.consistency == COLUMBA_CONSISTENCY_ALL);
    }
    assert_int_equal(world.last[MESSAGE_WIDE_CLEAR].wide_clear.consistency,
                     COLUMBA_CONSISTENCY_ALL);
    assert_non_null(strstr(columba_store_error(store), "create or join one"));
}

static unsigned backup_notices(void)
{
    unsigned count = 0;
    pass(2 * MINUTE);
    for (const struct columba_secure_notice *notice;
         (notice = columba_secure_next_notice(world.open.secure)) != NULL;) {
        count += notice->is_problem && strstr(notice->text, "enter the recovery key") != NULL;
    }
    return count;
}

static void store_is_lost(void)
{
    device_closes();
    files_remove("alice");
    device_opens();
}

static void a_lost_store_reports_its_archive_until_it_has_one_again(void **state)
{
    (void)state;
    store_is_lost();
    assert_int_equal(backup_notices(), 0);
    assert_int_equal(archive_now().error.code, COLUMBA_ERROR_OK);

    ENDS(columba_archive_create(store, NULL), OK);
    assert_int_equal(columba_archive_key(store, key), COLUMBA_ERROR_OK);
    for (unsigned has_key = 2; has_key-- > 0;) {
        store_is_lost();
        assert_false(archive_now().has_archive);
        assert_int_equal(archive_now().error.code, COLUMBA_ERROR_NOT_FOUND);
        assert_non_null(strstr(archive_now().error.text, "enter the recovery key"));
        assert_int_equal(backup_notices(), 1);
        assert_int_equal(backup_notices(), 0);
        ENDS(has_key ? columba_archive_join(store, key, NULL) : columba_archive_create(store, NULL),
             OK);
        ENDS(columba_archive_sync(store, NULL), OK);
        assert_true(archive_now().is_current);
    }

    ENDS(columba_archive_delete(store, NULL, NULL), OK);
    store_is_lost();
    assert_int_equal(backup_notices(), 0);
    assert_int_equal(archive_now().error.code, COLUMBA_ERROR_OK);
}

static struct id late_id;

static bool one_id_is_too_late(struct fake_node *whose, const struct message *request,
                               struct message *answer)
{
    (void)whose;
    *answer = (struct message){
        .type = MESSAGE_STATUS,
        .status = {.error = ERR_TOO_LATE, .moved_to_ms = message_id_unix_ms(&late_id) + MINUTE}};
    return request->type == MESSAGE_SEND && request->send.move_after_ms == COLUMBA_MOVE_AFTER_MS &&
           id_equal(&request->send.message, &late_id);
}

/* The echo was recorded as a copy of late_id, and nothing is kept under that id. */
static void assert_has_moved(const struct columba_message *message)
{
    struct database *keys = &world.open.secure->device->database;
    assert_string_equal(message->body, "late");
    assert_true(message->is_encrypted);
    assert_true(message->created_at_ms >= message_id_unix_ms(&late_id) + MINUTE);
    database_begin(keys, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        keys,
        "SELECT message FROM moved WHERE origin = ?1 AND ?1 NOT IN (SELECT message FROM texts)",
        VALUES(of_id(&late_id)));
    assert_true(database_row(keys, row));
    assert_memory_equal(column_bytes(row, 0).data, &message->id, ID_BYTES);
    database_enough(row);
    OK(database_end(keys));
}

static void a_late_encrypted_message_moves_and_its_reply_follows(void **state)
{
    (void)state;
    alice_says("one");
    world.refusals[MESSAGE_SEND] =
        (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true};
    OK(columba_store_reply(store, alice_says("late"),
                           &(struct columba_message_send){.to = "garden"}, NULL));
    late_id = world.last[MESSAGE_SEND].send.message;
    pass(2 * MINUTE);
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    world.script = one_id_is_too_late;
    pass(MINUTE);
    assert_string_equal(message_at(2)->message.body, "one");
    assert_has_moved(&message_at(1)->message);
    const struct columba_id moved = message_at(1)->message.id;
    assert_memory_equal(&message_at(0)->message.envelope->reply_to, &moved, ID_BYTES);
}

static void a_late_encrypted_send_without_a_queue_takes_the_id_that_the_nodes_name(void **state)
{
    (void)state;
    alice_says("one");
    const struct columba_id first = message_at(0)->message.id;
    const struct columba_id id =
        columba_message_id_make(columba_message_id_unix_ms(&first), 7, "alice");
    const struct columba_message_send send = {.size = sizeof(send),
                                              .to = "garden",
                                              .body = "late",
                                              .body_bytes = 4,
                                              .message = &id,
                                              .move_after_ms = COLUMBA_MOVE_AFTER_MS};
    late_id = id_in(&id);
    world.script = one_id_is_too_late;
    pass(2 * MINUTE);
    struct columba_future *sent = columba_secure_send(world.open.secure, &send, NULL);
    settle();
    const struct columba_id moved = columba_future_message(sent);
    ENDS(sent, OK);
    assert_int_equal(columba_message_id_unix_ms(&moved), message_id_unix_ms(&late_id) + MINUTE);
    assert_has_moved(&message_at(0)->message);
}

static void nodes_get_few_copies_of_an_encrypted_message(void **state)
{
    (void)state;
    alice_says("one");
    world.refusals[MESSAGE_SEND].error = ERR_TOO_LATE;
    pass(SECOND);
    asked(MESSAGE_SEND);
    alice_says("two");
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_SEND), 1 + SEND_MOVES_MAX);
    assert_int_equal(world.last[MESSAGE_SEND].send.move_after_ms, SEND_FOLLOWS_MOVES);
    assert_int_equal(message_at(0)->failure, COLUMBA_ERROR_TOO_LATE);
}

static void beside_an_older_device_a_message_moves_only_before_it_is_encrypted(void **state)
{
    (void)state;
    bob = keys_of("bob");
    bob->device->identity->supported_count = 0;
    ENDS(columba_secure_send(bob, &(struct columba_message_send){.to = "garden"}, NULL), OK);
    alice_says("one");
    world.refusals[MESSAGE_REGISTER_READ].error = ERR_UNAVAILABLE;
    asked(MESSAGE_SEND);
    alice_says("late");
    late_id = id_in(&message_at(0)->message.id);
    pass(2 * MINUTE);
    world.refusals[MESSAGE_REGISTER_READ].error = COLUMBA_OK;
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_SEND), 1);
    assert_has_moved(&message_at(0)->message);

    world.refusals[MESSAGE_SEND].error = ERR_TOO_LATE;
    alice_says("once");
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_SEND), 1);
    assert_int_equal(world.last[MESSAGE_SEND].send.move_after_ms, SEND_FOLLOWS_MOVES);
    assert_int_equal(message_at(0)->failure, COLUMBA_ERROR_TOO_LATE);
}

/* As if the device had opened that much of it. */
static void is_opened_here(struct content content)
{
    const struct id message = written("nowhere", content), yard = conversation_named("yard");
    const struct message_history_row row = fake_history_row(row_at_node(&message));
    database_begin(&store->database, DATABASE_WRITE);
    post_put(store, &yard, &row, ROW_OPENED);
    OK(database_end(&store->database));
}

static void many_messages_are_saved_some_at_a_time_and_count_as_saved_when_all_of_those_are(
    void **state)
{
    (void)state;
    archive_begins();
    snapshots_are_written();
    for (unsigned i = 0; i < 34; i++) {
        is_opened_here(text_by("bob", "x"));
    }
    world.refusals[MESSAGE_WIDE_WRITE].error = ERR_NOT_ALLOWED;
    asked(MESSAGE_WIDE_WRITE);
    ENDS(columba_archive_sync(store, NULL), NOT_ALLOWED);
    assert_true(asked(MESSAGE_WIDE_WRITE) == 32 && archive_now().unsaved == 34);
    world.refusals[MESSAGE_WIDE_WRITE].error = COLUMBA_OK;
    world.held_type = MESSAGE_WIDE_WRITE;
    struct columba_future *saving = columba_archive_sync(store, NULL);
    settle();
    world.refusals[MESSAGE_WIDE_WRITE].error = ERR_NOT_ALLOWED;
    arrive();
    ENDS(saving, NOT_ALLOWED);
    assert_int_equal(archive_now().unsaved, 2);
    world.refusals[MESSAGE_WIDE_WRITE].error = COLUMBA_OK;
    columba_future_destroy(columba_archive_sync(store, NULL)); /* it goes on by itself */
    settle();
    assert_int_equal(archive_now().unsaved, 0);
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_int_equal(archive_now().loaded, 34);
    assert_in_range(ground.arena_bytes, 1, 4 * KIB); /* of one at a time */
}

static void what_is_over_or_has_no_text_here_is_not_saved_and_holds_up_nothing(void **state)
{
    (void)state;
    struct content noise = text_by("bob", "noise"), over = text_by("bob", "over");
    noise.type = COLUMBA_TYPE_SECURE;
    over.created_at_ms = ground.now_ms - MINUTE;
    over.lifetime_s = 1;
    archive_begins();
    snapshots_are_written();
    asked(MESSAGE_WIDE_WRITE);
    for (unsigned texts = 0; texts < 2; texts++) {
        is_opened_here(texts ? noise : over);
        is_opened_here(texts ? text_by("bob", "text") : noise);
        ENDS(columba_archive_sync(store, NULL), OK);
        assert_true(asked(MESSAGE_WIDE_WRITE) == texts && archive_now().unsaved == 0);
    }
}

static void it_saves_after_a_look_that_failed_and_not_when_it_is_unlinked(void **state)
{
    (void)state;
    archive_begins();
    is_opened_here(text_by("bob", "one"));
    pass(SECOND - 1);
    ground.begins_left = 1;
    pass(11 * SECOND);
    assert_int_equal(archive_now().unsaved, 0);
    world.refusals[MESSAGE_SYNC].error = ERR_UNLINKED;
    says("bob", "last");
    is_opened_here(text_by("bob", "two"));
    pass(11 * SECOND);
    assert_int_equal(archive_now().unsaved, 1);
}

static void an_entry_under_the_id_of_a_message_that_waits_is_left_out(void **state)
{
    (void)state;
    archive_begins();
    written("nowhere", text_by("alice", "forged"));
    entry_saves("yard", node->rows[1].message = post_waiting_id(1));
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_int_equal(world.conversations.count, 1);
}

static void an_undecided_message_may_turn_out_plain_or_unreadable_whichever_allocation_fails(
    void **state)
{
    (void)state;
    struct content content = text_by("bob", "text");
    for (unsigned is_sealed = 0; is_sealed < 2; is_sealed++) {
        content.type = is_sealed ? COLUMBA_TYPE_SECURE : COLUMBA_TYPE_TEXT;
        for (unsigned nth = is_sealed ? 1 : 1000; ground.allocations_left == 0; nth++) {
            const struct id id = said_in("garden", content);
            const size_t bytes = row_at_node(&id)->size;
            row_at_node(&id)->size = 0;
            settle();
            row_at_node(&id)->size = bytes;
            ground.allocations_left = nth;
            pass(2 * SECOND);
            assert_int_equal(message_at(0)->message.problem,
                             is_sealed ? COLUMBA_ERROR_WRONG_KEY : COLUMBA_ERROR_OK);
            assert_int_equal(message_at(0)->message.is_encrypted, is_sealed);
        }
        ground.allocations_left = 0;
    }
}

static void a_conversation_that_is_not_here_yet_is_shown_as_encrypted(void **state)
{
    (void)state;
    const struct id id = conversation_named("new");
    struct columba_list *list = columba_store_messages(store, "new", 0);
    columba_list_update(list, NULL);
    assert_true(columba_list_conversation(list, 0)->is_encrypted);
    assert_memory_equal(&columba_list_conversation(list, 0)->id, &id, ID_BYTES);
    columba_list_destroy(list);
    struct columba_store_new along = world.open;
    along.is_read_only = true;
    struct columba_store *reader = columba_store_open(client, &along, NULL);
    assert_non_null(reader);
    ENDS(columba_archive_sync(reader, NULL), INVALID); /* who reads along has no keys */
    columba_store_close(reader);
    assert_ptr_equal(world.open.secure->device->policy, &store->text_policy);
}

static void an_encrypted_message_leaves_whichever_transaction_fails_once(void **state)
{
    (void)state;
    alice_says("first");
    for (unsigned is_busy = 0; is_busy <= 1; is_busy++) {
        ground.begin_error = is_busy ? SQLITE_BUSY : 0;
        WITH_EACH_FAILING(ground.begins_left)
        {
            if (queue("next", NULL) == COLUMBA_ERROR_OK) {
                pass(SECOND);
                assert_int_equal(message_at(0)->state, COLUMBA_MESSAGE_STORED);
                assert_true(message_at(0)->message.is_encrypted);
            }
        }
    }
}

static void a_plain_message_does_not_get_the_retention_of_an_encrypted_one(void **state)
{
    (void)state;
    device_closes();
    world.open.leaves_plain = true;
    device_opens();
    bob = keys_of("bob");
    name_keep(slice_of_text("yard"));
    world.is_mute = true;
    struct columba_future *sent[3]; /* the next calls get these */
    for (size_t i = 0; i < COUNT(sent); i++) {
        sent[i] = columba_secure_send(world.open.secure,
                                      &(struct columba_message_send){.to = "yard"}, NULL);
    }
    settle();
    for (size_t i = 0; i < COUNT(sent); i++) {
        OK(columba_future_code(sent[i]));
        columba_future_destroy(sent[i]);
    }
    alice_says("plain");
    assert_true(message_at(0)->state == COLUMBA_MESSAGE_STORED &&
                !message_at(0)->message.is_encrypted);
    assert_int_equal(message_at(0)->message.expires_at_ms, 0);
}

/* ---- what stays on the stack ---- */

static struct {
    struct columba_options *options;
    struct columba_future *future;
    char issuer[IDENTITY_FILE_MAX_BYTES], text[IDENTITY_FILE_MAX_BYTES], path[32];
    char secret[COLUMBA_IDENTITY_SECRET_BYTES], public[COLUMBA_IDENTITY_PUBLIC_BYTES];
} kept;

enum secret_use { KEY_FILE, DEVICE_KEY, CERTIFY, SET_IDENTITY, NEW_CLIENT, TOKEN, ARCHIVE_KEY };

static void *secret_use(void *which)
{
    switch (*(enum secret_use *)which) {
    case KEY_FILE:
        columba_options_set_key_file(kept.options, kept.path);
        break;
    case DEVICE_KEY:
        columba_identity_key(kept.secret, kept.public);
        break;
    case CERTIFY:
        columba_identity_certify(
            &(struct columba_identity_wish){0, kept.issuer, "ada", kept.public, 0}, kept.text);
        break;
    case SET_IDENTITY:
        columba_options_set_identity(kept.options, kept.text);
        break;
    case NEW_CLIENT:
        columba_client_destroy(columba_client_create(kept.options, NULL));
        break;
    case TOKEN:
        columba_future_destroy(kept.future);
        kept.future = columba_token(
            client, &(struct columba_token_wish){.issuer = kept.issuer, .user = "ada"}, NULL);
        break;
    case ARCHIVE_KEY:
        columba_archive_key(store, key);
        break;
    }
    return NULL;
}

static _Alignas(4096) uint8_t stack[2 * MIB];

/* Twice: a function's first call may save all registers there. */
static void runs_on_the_stack(enum secret_use which)
{
    pthread_attr_t how;
    pthread_t thread;
    OK(pthread_attr_init(&how) || pthread_attr_setstack(&how, stack, sizeof(stack)));
    for (unsigned i = 0; i < 2; i++) {
        memset(stack, 0, sizeof(stack));
        OK(pthread_create(&thread, &how, secret_use, &which) || pthread_join(thread, NULL));
    }
    pthread_attr_destroy(&how);
}

/* Of texts and whole structs: what libsodium leaves of a bare key differs between machines. */
#define IS_WIPED(bytes, size) assert_null(memmem(stack, sizeof(stack), bytes, size))

static void no_call_leaves_its_secrets_on_the_stack(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    struct identity parsed;
    struct recovery_key recovery;
    char problem[IDENTITY_PROBLEM_BYTES], laid[IDENTITY_FILE_MAX_BYTES] = "";
    const char *digits = kept.secret + strlen("key ");
    identity_format(&cluster, "", kept.issuer);
    kept.options = columba_options_create();

    runs_on_the_stack(DEVICE_KEY);
    IS_WIPED(digits, 64);
    uint8_t secret[32];
    sodium_hex2bin(secret, sizeof(secret), digits, 64, NULL, NULL, NULL);
    noise_pair_init(&parsed.pair, secret);
    IS_WIPED(&parsed.pair, sizeof(parsed.pair));

    FILE *file = tmpfile();
    dprintf(fileno(file), "%s?", digits); /* refused: nothing else runs where it lay */
    snprintf(kept.path, sizeof(kept.path), "/proc/self/fd/%d", fileno(file));
    runs_on_the_stack(KEY_FILE);
    fclose(file);
    IS_WIPED(digits, 64);

    runs_on_the_stack(CERTIFY);
    IS_WIPED(cluster.signing, sizeof(cluster.signing));
    strcat(kept.text, kept.secret);
    runs_on_the_stack(SET_IDENTITY);
    IS_WIPED(&kept.options->identity->pair, sizeof(parsed.pair));
    runs_on_the_stack(NEW_CLIENT);
    IS_WIPED(&kept.options->identity->pair, sizeof(parsed.pair));

    runs_on_the_stack(TOKEN);
    IS_WIPED(cluster.signing, sizeof(cluster.signing));
    IS_WIPED(kept.future->secret, strlen(kept.future->secret));
    OK(enrolment_parse(slice_of_text(kept.future->secret), &parsed, problem));
    IS_WIPED(&parsed.pair, sizeof(parsed.pair));
    assert_true(enrolment_open(&parsed, kept.future->first.request.message.register_change.value,
                               (uint8_t *)laid));
    IS_WIPED(laid, strlen(laid));
    OK(identity_parse(slice_of_text(laid), &parsed, problem));
    IS_WIPED(&parsed.pair, sizeof(parsed.pair));
    columba_future_destroy(kept.future);
    columba_options_destroy(kept.options);

    ENDS(columba_archive_create(store, NULL), OK);
    runs_on_the_stack(ARCHIVE_KEY);
    assert_true(recovery_key_from_text(key, &recovery));
    IS_WIPED(&recovery, sizeof(recovery));
}

/* ---- runs ---- */

static bool holds_the_second_page(struct fake_node *whose, const struct message *request,
                                  struct message *answer)
{
    (void)whose;
    if (request->type != MESSAGE_WIDE_READ || scans_keys_or_snapshots(&request->wide_read)) {
        return false;
    }
    struct message_wide_read read = request->wide_read;
    read.limit = read.limit > 1 ? 2 : 1;
    world.held_type =
        read.from.size > 1 ? /* not the scan of the revisions */ MESSAGE_WIDE_READ : 0;
    *answer = group_rows(&read);
    return true;
}

static void what_is_loaded_is_shown_page_by_page_and_a_call_takes_over_from_a_run_of_nobodys(
    void **state)
{
    (void)state;
    archive_begins();
    laptop_saves("garden", "x");
    laptop_saves("garden", "x");
    world.script = holds_the_second_page;
    columba_future_destroy(columba_archive_join(store, key, NULL));
    settle();
    assert_int_equal(world.messages.count, 2);
    world.script = NULL;
    world.held_type = 0;
    ENDS(columba_archive_sync(store, NULL), OK);
    arrive();
    assert_true(world.messages.count == 3 && archive_now().loaded == 2);
}

int test_store_timed_keys(void)
{
    const struct CMUnitTest tests[] = {
        ARCHIVE_TEST(an_archives_call_fails_with_any_of_its_transactions_and_keeps_its_level),
        ARCHIVE_TEST(a_lost_store_reports_its_archive_until_it_has_one_again),
        ARCHIVE_TEST(a_late_encrypted_message_moves_and_its_reply_follows),
        ARCHIVE_TEST(a_late_encrypted_send_without_a_queue_takes_the_id_that_the_nodes_name),
        ARCHIVE_TEST(nodes_get_few_copies_of_an_encrypted_message),
        ARCHIVE_TEST(beside_an_older_device_a_message_moves_only_before_it_is_encrypted),
        ARCHIVE_TEST(
            many_messages_are_saved_some_at_a_time_and_count_as_saved_when_all_of_those_are),
        ARCHIVE_TEST(what_is_over_or_has_no_text_here_is_not_saved_and_holds_up_nothing),
        ARCHIVE_TEST(it_saves_after_a_look_that_failed_and_not_when_it_is_unlinked),
        ARCHIVE_TEST(an_entry_under_the_id_of_a_message_that_waits_is_left_out),
        ARCHIVE_TEST(
            an_undecided_message_may_turn_out_plain_or_unreadable_whichever_allocation_fails),
        ARCHIVE_TEST(a_conversation_that_is_not_here_yet_is_shown_as_encrypted),
        ARCHIVE_TEST(an_encrypted_message_leaves_whichever_transaction_fails_once),
        ARCHIVE_TEST(a_plain_message_does_not_get_the_retention_of_an_encrypted_one),
        ARCHIVE_TEST(no_call_leaves_its_secrets_on_the_stack),
        ARCHIVE_TEST(
            what_is_loaded_is_shown_page_by_page_and_a_call_takes_over_from_a_run_of_nobodys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
