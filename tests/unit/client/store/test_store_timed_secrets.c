/* Part of test_store_timed: a device's secrets, and its archive where things are odd. */
#include <sys/wait.h>

#include "client/store/archive/archive_file.h"

/* Behind it, whose parameters have the names of its variables. */
#include "store_timed_keys.h"

/* ---- secrets that were written to the stack, and are not wiped yet ---- */

#define AROUND(type, name, ...)                                                                    \
    type __real_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

static bool is_watching;
static struct secret {
    const void *at;
    size_t size;
    const char *maker;
} secrets[64];
static size_t secret_count;

static void secret_forget(const void *at, size_t size)
{
    for (size_t i = secret_count; i-- > 0;) {
        if ((uintptr_t)secrets[i].at >= (uintptr_t)at &&
            (uintptr_t)secrets[i].at + secrets[i].size <= (uintptr_t)at + size) {
            secrets[i] = secrets[--secret_count];
        }
    }
}

static void secret_note(const void *at, size_t size, const char *maker)
{
    if (is_watching && (uintptr_t)at - (uintptr_t)__builtin_frame_address(0) < 32 * KIB) {
        secret_forget(at, size);
        assert_true(secret_count < COUNT(secrets));
        secrets[secret_count++] = (struct secret){at, size, maker};
    }
}

AROUND(void, sodium_memzero, void *at, size_t size)
{
    secret_forget(at, size);
    __real_sodium_memzero(at, size);
}

AROUND(int, crypto_sign_seed_keypair, uint8_t *public, uint8_t *secret, const uint8_t *seed)
{
    secret_note(secret, crypto_sign_SECRETKEYBYTES, __func__);
    return __real_crypto_sign_seed_keypair(public, secret, seed);
}

AROUND(int, crypto_sign_ed25519_sk_to_curve25519, uint8_t *out, const uint8_t *secret)
{
    secret_note(out, crypto_box_SECRETKEYBYTES, __func__);
    return __real_crypto_sign_ed25519_sk_to_curve25519(out, secret);
}

AROUND(int, crypto_kdf_derive_from_key, uint8_t *out, size_t size, uint64_t number,
       const char *context, const uint8_t *root)
{
    secret_note(size > ID_BYTES ? out : NULL, size, __func__);
    secret_note(root, crypto_kdf_KEYBYTES, __func__);
    return __real_crypto_kdf_derive_from_key(out, size, number, context, root);
}

AROUND(bool, archive_file_keys, struct database *database, struct archive_keys *out)
{
    secret_note(out, sizeof(*out), __func__);
    return __real_archive_file_keys(database, out);
}

AROUND(void, recovery_key_to_text, const struct recovery_key *recovery, char *out)
{
    secret_note(out, COLUMBA_RECOVERY_KEY_TEXT_BYTES, __func__);
    __real_recovery_key_to_text(recovery, out);
}

AROUND(bool, file_block_open, const struct file_key *its, enum file_part part, uint64_t number,
       struct slice sealed, uint8_t *out)
{
    secret_note(out, sealed.size - FILE_SEAL_BYTES, __func__);
    return __real_file_block_open(its, part, number, sealed, out);
}

AROUND(void, file_block_seal, const struct file_key *its, enum file_part part, uint64_t number,
       struct slice plain, uint8_t *out)
{
    secret_note(part == FILE_PAGES ? plain.data : NULL, plain.size, __func__);
    __real_file_block_seal(its, part, number, plain, out);
}

static void each_key_and_page_on_the_stack_is_wiped_whole(void **state)
{
    (void)state;
    const uint64_t number = alice_says("one");
    is_watching = true;
    OK(columba_store_delete(store, number, false));
    settle();
    ENDS(columba_secure_reset(world.open.secure, NULL), OK);
    archive_begins();
    ENDS(columba_archive_share(store, "phone", NULL), OK);
    assert_int_equal(archive_now().unsaved, 0);
    ENDS(columba_archive_join(store, NULL, NULL), OK);
    device_closes();
    ground.is_spared = true;
    OK(columba_reseal(&(struct columba_file_reseal){.path = path, .new_store_key = key_one}, NULL));
    world.open.store_key = key_one;
    device_opens_unseen();
    is_watching = false;
    assert_string_equal(secret_count > 0 ? secrets[0].maker : "", "");
}

/* ---- the archive ---- */

static void file_gets(const char *sql)
{
    database_begin(&store->database, DATABASE_WRITE);
    database_do_once(&store->database, sql);
    OK(database_end(&store->database));
}

static void an_archives_counts_go_on_however_high_they_are_and_half_a_key_is_none(void **state)
{
    (void)state;
    archive_begins();
    laptop_saves("yard", "one");
    file_gets("UPDATE archive SET loaded = 1 << 33, refused = 1 << 34");
    ENDS(columba_archive_join(store, key, NULL), CORRUPT);
    assert_true(archive_now().loaded == (UINT64_C(1) << 33) + 1 &&
                archive_now().refused == UINT64_C(1) << 34);
    file_gets("UPDATE archive SET key = zeroblob(31), shared = NULL");
    strcpy(key, "as it was");
    assert_int_equal(columba_archive_key(store, key), COLUMBA_ERROR_NOT_FOUND);
    file_gets("UPDATE archive SET key = zeroblob(33)");
    assert_int_equal(columba_archive_key(store, key), COLUMBA_ERROR_NOT_FOUND);
    assert_string_equal(key, "as it was");
}

static void what_is_too_short_for_an_entry_is_refused_and_stops_no_load(void **state)
{
    (void)state;
    static const uint8_t rubbish[41];
    struct recovery_key parsed;
    archive_begins();
    ENDS(columba_archive_share(store, "phone", NULL), OK);
    assert_true(recovery_key_from_text(key, &parsed));
    for (size_t size = 39; size <= sizeof(rubbish); size++) {
        row_saves(&parsed, slice_of(rubbish, size - 37), slice_of(rubbish, size));
    }
    laptop_saves("yard", "one");
    ENDS(columba_archive_join(store, NULL, NULL), CORRUPT);
    assert_true(archive_now().refused == 3 && archive_now().loaded == 1);
}

static void a_shared_key_takes_the_place_of_an_equal_one_if_its_archive_is_there(void **state)
{
    (void)state;
    char shared[sizeof(key)];
    archive_begins();
    strcpy(shared, key);
    ENDS(columba_archive_share(store, "phone", NULL), OK);
    archive_begins();
    ENDS(columba_archive_join(store, NULL, NULL), OK);
    assert_true(archive_has_key(shared));
    ENDS(columba_archive_delete(store, NULL, NULL), OK);
    ENDS(columba_archive_join(store, NULL, NULL), WRONG_KEY);
    assert_false(archive_now().has_archive);
}

static void no_archive_is_shared_that_is_gone_nor_beside_another_call(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 1] = "";
    ENDS(columba_archive_share(store, "phone", NULL), NOT_FOUND);
    archive_begins();
    struct group_value *head = archive_head();
    struct reader columns = reader_of(slice_of(head->bytes, head->size));
    struct wide_column format;
    assert_true(wide_column_next(&columns, &format) && format.expires_ms == 0);
    ENDS(columba_archive_share(store, memset(name, 'n', COLUMBA_NAME_MAX_BYTES), NULL), NOT_FOUND);
    struct columba_future *first = columba_archive_share(store, "pad", NULL);
    ENDS(columba_archive_share(store, "phone", NULL), IN_USE);
    ENDS(first, NOT_FOUND);
    assert_string_equal(archive_now().error.text, "alice has no device pad: link it first");
    ENDS(columba_secure_reset(world.open.secure, NULL), OK);
    ENDS(columba_archive_share(store, "phone", NULL), OK);
    head->size = 0;
    ENDS(columba_archive_share(store, "phone", NULL), WRONG_KEY);
}

static void an_entry_vouches_for_a_deletion_and_a_text_that_the_nodes_had_shown(void **state)
{
    (void)state;
    archive_begins();
    const struct id deleted = written("garden", text_by("bob", "gone"));
    strcpy(row_at_node(&deleted)->deleted_sender, "bob");
    entry_saves("garden", deleted);
    entry_saves("garden", node->rows[0].message);
    happens(HAPPENED_CHANNEL, "bob", NULL);
    settle();
    assert_false(message_at(0)->message.is_encrypted || message_at(1)->message.is_encrypted);
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_true(message_at(0)->message.is_encrypted && message_at(1)->message.is_encrypted);
    assert_true(talk_of("garden")->is_encrypted);
}

static void a_look_that_fails_is_followed_by_another_and_leaves_a_call_alone(void **state)
{
    (void)state;
    archive_begins();
    alice_says("one");
    world.is_mute = true;
    pass(SECOND - 1);
    ground.is_damaged = true;
    pass(1);
    ground.is_damaged = false;
    assert_int_equal(archive_now().unsaved, 1);
    pass(10 * SECOND);
    assert_int_equal(archive_now().unsaved, 0);

    alice_says("two");
    pass(10 * SECOND - 1);
    world.held_type = MESSAGE_WIDE_WRITE;
    asked(MESSAGE_WIDE_READ);
    struct columba_future *saving = columba_archive_sync(store, NULL);
    pass(2);
    arrive();
    ENDS(saving, OK);
    assert_int_equal(asked(MESSAGE_WIDE_READ), 3); /* one run's: successor, head and revision */
}

/* ---- what is sealed ---- */

static void the_longest_name_is_sealed_for_saved_and_loaded(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 1] = "";
    uint64_t number;
    name_keep(slice_of_text(memset(name, 'n', COLUMBA_NAME_MAX_BYTES)));
    const struct id id = conversation_named(name);
    OK(columba_store_send(store, &(struct columba_message_send){.to = name}, &number));
    settle();
    assert_int_equal(asked(MESSAGE_SEND), 0); /* it waits until somebody can read it */
    bob = keys_of("bob");
    pass(60 * SECOND);
    OK(columba_store_edit(store, number, "new", 3));
    settle();
    assert_memory_equal(&world.last[MESSAGE_SEND].send.conversation, &id, ID_BYTES);
    assert_memory_equal(&world.last[MESSAGE_CHANGE].change.conversation, &id, ID_BYTES);
    archive_begins();
    ENDS(columba_archive_sync(store, NULL), OK);
    device_closes();
    files_remove("alice");
    world.is_mute = true;
    device_opens();
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_string_equal(columba_list_conversation(world.conversations.list, 0)->name, name);
}

static void a_sealed_message_leaves_whichever_transaction_fails(void **state)
{
    (void)state;
    alice_says("first");
    world.is_mute = true;
    WITH_EACH_FAILING(ground.begins_left)
    {
        const size_t before = node->row_count;
        const bool is_taken = queue("x", NULL) == COLUMBA_ERROR_OK;
        pass(SECOND);
        ground.is_spared = true;
        if (message_at(0)->failure == COLUMBA_ERROR_IO) { /* the keys' file: its user is told */
            OK(columba_store_retry(store, message_at(0)->number));
            settle();
        }
        assert_int_equal(status_now().queued + status_now().failed, 0);
        ground.is_spared = false;
        assert_int_equal(node->row_count, before + is_taken);
    }
}

static void an_undecided_message_may_turn_out_deleted(void **state)
{
    (void)state;
    const struct id id = says("bob", "text");
    row_at_node(&id)->size = 0;
    settle();
    strcpy(row_at_node(&id)->deleted_sender, "bob");
    pass(SECOND);
    assert_true(message_at(0)->message.is_deleted && !message_at(0)->message.is_encrypted);
}

static void key_packages_are_looked_after_each_quarter_of_an_hour_and_soon_after_a_failure(
    void **state)
{
    (void)state;
    device_closes();
    asked(MESSAGE_WIDE_READ);
    world.refusals[MESSAGE_WIDE_READ].error = ERR_FORBIDDEN;
    for (unsigned turn = 0; turn < 2; turn++) {
        pass((turn == 0 ? 15 * MINUTE : 2 * SECOND) - 1);
        assert_int_equal(asked(MESSAGE_WIDE_READ), 0);
        pass(1);
        assert_int_equal(asked(MESSAGE_WIDE_READ), 1);
    }
}

static void the_child_of_a_fork_touches_neither_keys_nor_store(void **state)
{
    (void)state;
    int status;
    OK(columba_store_set_draft(store, "garden", "news for the lists"));
    const pid_t child = fork();
    if (child == 0) {
        ground.statements = 0;
        columba_archive_status_get(store, &(struct columba_archive_status){0});
        columba_store_status_get(store, &(struct columba_store_status){0});
        columba_list_update(world.messages.list, NULL);
        _exit(columba_archive_key(store, key) != COLUMBA_ERROR_INVALID ||
              columba_store_conversations(store, 0) != NULL ||
              columba_secure_next_notice(world.open.secure) != NULL ||
              columba_secure_refused(world.open.secure, &(struct columba_secure_refusals){0}) !=
                  COLUMBA_ERROR_INVALID ||
              queue("x", NULL) != COLUMBA_ERROR_INVALID ||
              strcmp(columba_store_error(store), FORKED_TEXT) != 0 || ground.statements > 0);
    }
    assert_true(waitpid(child, &status, 0) == child && status == 0);
}

/* In one letter, of bob's; a capital was opened here. T a text, U another, N noise (with a
 * reaction), D a deletion; and of eve, whom the id fits too, F a text, G a deletion, E an edit, R
 * noise. */
static void version_comes(const struct id *id, char letter)
{
    const char kind = letter | ' ';
    uint8_t bytes[2][100];
    struct content content =
        text_by(strchr("fger", kind) ? "eve" : "bob", (const char[]){kind, '\0'});
    struct message_history_row row = {
        .message = *id, .is_deleted = kind == 'd' || kind == 'g', .edit_number = kind == 'e'};
    content.type = COLUMBA_TYPE_TEXT;
    content_encode(&content, bytes[1]);
    row.edited = slice_of(bytes[1], kind == 'e' ? content_size(&content) : 0);
    content.type = strchr("ner", kind) ? COLUMBA_TYPE_SECURE : COLUMBA_TYPE_TEXT;
    content_encode(&content, bytes[0]);
    *(row.is_deleted ? &row.deleted_sender : &row.content) =
        row.is_deleted ? content.sender : slice_of(bytes[0], content_size(&content));
    database_begin(&store->database, DATABASE_WRITE);
    post_put(store, &world.garden, &row, kind == letter ? ROW_OF_NODES : ROW_OPENED);
    OK(database_end(&store->database));
}

/* Two versions; what is shown then; and who is accused. */
static void of_two_versions_the_one_that_was_opened_first_stays_unless_its_sender_deletes_it(
    void **state)
{
    (void)state;
    static const char *const cases[] = {"tU:U", "tT:T", "Tu:T",     "TT:T",     "TU:T bob", "Td:T",
                                        "TD:D", "td:d", "dt:d",     "dT:T",     "dN:d",     "dD:D",
                                        "Dd:D", "DT:D", "Dt:D",     "tN:N",     "Nt:N",     "NT:T",
                                        "TN:T", "nT:T", "TF:T eve", "TG:T eve", "TE:T eve", "TR:T",
                                        "Tf:T", "fT:T", "RT:T",     "DG:D eve"};
    const struct id by = id_of_name(ID_USER, slice_of_text("bob"));
    for (size_t i = 0; i < COUNT(cases); i++) {
        char is[20];
        const struct id id = message_id_make(++ground.now_ms, 0, &by);
        version_comes(&id, cases[i][0]);
        version_comes(&id, cases[i][1]);
        const struct columba_message *it = &columba_list_message(filed("garden"), 0)->message;
        const struct columba_secure_notice *notice = columba_secure_next_notice(world.open.secure);
        const int letter = it->is_deleted                    ? 'd'
                           : it->problem != COLUMBA_ERROR_OK ? 'n'
                                                             : *(const char *)it->body;
        snprintf(is, sizeof(is), "%.3s%c%s%.3s", cases[i], letter - ' ' * it->is_encrypted,
                 notice ? " " : "", notice ? notice->user : "");
        assert_string_equal(is, cases[i]);
    }
}

static void what_says_nothing_of_a_plain_message_leaves_plain_and_all_else_sealed_or_not(
    void **state)
{
    (void)state;
    const uint64_t plain = message_at(0)->number;
    alice_says("first");
    asked(MESSAGE_WIDE_WRITE);
    OK(columba_store_react(store, plain, ""));
    settle();
    OK(columba_store_delete(store, plain, true));
    settle();
    assert_true(asked(MESSAGE_CHANGE) == 2 && asked(MESSAGE_WIDE_WRITE) == 0);
    says("alice", "from a program without keys");
    settle();
    assert_int_equal(columba_store_edit(store, message_at(0)->number, "", 0),
                     COLUMBA_ERROR_NOT_ALLOWED);
    OK(columba_store_choose(store, &(struct columba_inbox_choice){.conversation = "new",
                                                                  .set = COLUMBA_INBOX_SET_PINNED,
                                                                  .draft = "not set"}));
    OK(columba_store_set_draft(store, "new", NULL));
    assert_false(talk_of("new")->is_encrypted);
}

static void a_load_that_was_broken_off_goes_on_by_itself_and_vouches_for_no_edit_of_the_nodes(
    void **state)
{
    (void)state;
    const struct id other = written("nowhere", text_by("bob", "forged")),
                    hello = node->rows[0].message;
    archive_begins();
    entry_saves("garden", hello);
    bob_changes(&hello, CHANGE_EDIT,
                slice_of(row_at_node(&other)->content, row_at_node(&other)->size));
    settle();
    SHOWS("forged< ");
    pass(SECOND);
    SHOWS("hello< ");

    /* A signed deletion takes the place of an entry that the nodes have kept. */
    version_comes(&hello, 'D');
    file_gets("DELETE FROM unsaved");
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_true(message_at(0)->message.is_deleted && archive_now().unsaved == 1);
}

/* Of hers a reaction is opened, of his the text once more. */
static void only_ones_own_text_coming_back_shortens_its_life_and_shows_that_it_has_arrived(
    void **state)
{
    (void)state;
    struct content noise = text_by("alice", "");
    noise.type = COLUMBA_TYPE_SECURE;
    const struct id ids[] = {written("nowhere", noise), node->rows[0].message};
    world.refusals[MESSAGE_SEND].error = ERR_NOT_ALLOWED;
    alice_says("hers");
    for (size_t i = 0; i < COUNT(ids); i++) {
        struct message_history_row row = fake_history_row(row_at_node(&ids[i]));
        row.message = id_in(&message_at(i)->message.id);
        database_begin(&store->database, DATABASE_WRITE);
        for (row.lifetime_s = 0; row.lifetime_s <= 60; row.lifetime_s += 60) {
            post_put(store, &world.garden, &row, ROW_OPENED);
        }
        OK(database_end(&store->database));
        assert_int_equal(columba_list_message(filed("garden"), i)->message.expires_at_ms, 0);
    }
    const struct id hers = id_in(&message_at(0)->message.id);
    version_comes(&hers, 't'); /* nor does a text of the nodes */
    assert_string_equal(shown(filed("garden")), "hello< hers! ");
}

static void a_change_of_a_plain_message_is_repeated_and_not_that_message(void **state)
{
    (void)state;
    says("alice", "plain");
    settle();
    const uint64_t number = message_at(0)->number;
    world.refusals[MESSAGE_CHANGE].error = ERR_NOT_ALLOWED;
    OK(columba_store_delete(store, number, false));
    settle();
    OK(columba_store_retry(store, number));
    settle();
    assert_true(asked(MESSAGE_CHANGE) == 2 && !columba_id_is_zero(&message_at(0)->message.id));
}

static void a_change_that_was_accepted_as_encrypted_makes_its_conversation_so(void **state)
{
    (void)state;
    const struct id id = says("bob", "undecided");
    row_at_node(&id)->size = 0;
    settle();
    goes_offline();
    assert_false(talk_of("garden")->is_encrypted);
    OK(columba_store_react(store, message_at(0)->number, "x"));
    assert_true(talk_of("garden")->is_encrypted);
}

/* The first is noise, and cannot be judged or written down at once; the second is plain. */
static void an_undecided_message_is_asked_for_until_it_is_judged_and_only_if_sealed(void **state)
{
    (void)state;
    struct content content = text_by("bob", "text");
    for (unsigned is_plain = 0; is_plain < 2; is_plain++) {
        content.type = is_plain ? COLUMBA_TYPE_TEXT : COLUMBA_TYPE_SECURE;
        const struct id id = said_in("garden", content);
        const size_t bytes = row_at_node(&id)->size;
        row_at_node(&id)->size = 0;
        settle();
        row_at_node(&id)->size = bytes;
        asked(MESSAGE_WIDE_READ);
        for (unsigned turn = 0; !is_plain && turn < 2; turn++) {
            world.refusals[MESSAGE_WIDE_READ].error = turn == 0 ? ERR_FORBIDDEN : COLUMBA_OK;
            ground.is_full = turn == 1;
            until_asked(MESSAGE_HISTORY_READ);
        }
        ground.is_full = false;
        until_asked(MESSAGE_HISTORY_READ);
        assert_int_equal(asked(MESSAGE_WIDE_READ) == 0, is_plain);
    }
    SHOWS("hello< < text< ");
}

static void sealed_keys_want_a_sealed_store_by_either_kind_of_secret(void **state)
{
    (void)state;
    char name[128];
    struct columba_error_info error;
    snprintf(name, sizeof(name), "%s/bob.keys", folder);
    bob =
        columba_secure_open(client,
                            &(struct columba_secure_new){
                                .path = name, .user = "bob", .device = "pc", .store_key = key_one},
                            NULL);
    struct columba_store_new open = {.path = folder, .user = "bob", .device = "pc", .secure = bob};
    assert_null(columba_store_open(client, &open, &error));
    assert_true(error.code == COLUMBA_ERROR_INVALID &&
                strstr(error.text, "key file is encrypted") != NULL);
    open.passphrase = "gets as far as the path";
    assert_null(columba_store_open(client, &open, &error));
    assert_non_null(strstr(error.text, strerror(EISDIR)));
}

static void what_the_archive_has_is_not_saved_again_and_each_hiding_is(void **state)
{
    (void)state;
    const struct id hello = node->rows[0].message, yard = conversation_named("yard");
    struct unsaved next;
    archive_begins();
    entry_saves("garden", hello);
    ENDS(columba_archive_join(store, key, NULL), OK);
    file_gets("UPDATE message SET state = state");
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_int_equal(archive_now().unsaved, 0);
    database_begin(&store->database, DATABASE_WRITE);
    post_unsave(&store->database, &world.garden, &hello, true);
    post_unsave(&store->database, &yard, &hello, true);
    assert_false(archive_file_unsaved(store, 0, 1, &next)); /* they came after the key was judged */
    OK(database_end(&store->database));
    assert_int_equal(archive_now().unsaved, 2);
}

static void each_conversation_is_left_plain_or_encrypted_by_what_was_said_in_it(void **state)
{
    (void)state;
    device_closes();
    world.open.leaves_plain = true;
    device_opens();
    goes_offline();
    OK(columba_store_send(store, &(struct columba_message_send){.to = "new"}, NULL) ||
       queue("plain", NULL));
    settle();
    assert_true(talk_of("new")->is_encrypted &&
                columba_list_message(filed("new"), 0)->message.is_encrypted);
    assert_false(garden()->is_encrypted || message_at(0)->message.is_encrypted);
}

int test_store_timed_secrets(void)
{
    const struct CMUnitTest tests[] = {
        ARCHIVE_TEST(each_key_and_page_on_the_stack_is_wiped_whole),
        ARCHIVE_TEST(an_archives_counts_go_on_however_high_they_are_and_half_a_key_is_none),
        ARCHIVE_TEST(what_is_too_short_for_an_entry_is_refused_and_stops_no_load),
        ARCHIVE_TEST(a_shared_key_takes_the_place_of_an_equal_one_if_its_archive_is_there),
        ARCHIVE_TEST(no_archive_is_shared_that_is_gone_nor_beside_another_call),
        ARCHIVE_TEST(an_entry_vouches_for_a_deletion_and_a_text_that_the_nodes_had_shown),
        ARCHIVE_TEST(a_look_that_fails_is_followed_by_another_and_leaves_a_call_alone),
        ARCHIVE_TEST(the_longest_name_is_sealed_for_saved_and_loaded),
        ARCHIVE_TEST(a_sealed_message_leaves_whichever_transaction_fails),
        ARCHIVE_TEST(an_undecided_message_may_turn_out_deleted),
        ARCHIVE_TEST(
            key_packages_are_looked_after_each_quarter_of_an_hour_and_soon_after_a_failure),
        ARCHIVE_TEST(the_child_of_a_fork_touches_neither_keys_nor_store),
        ARCHIVE_TEST(
            of_two_versions_the_one_that_was_opened_first_stays_unless_its_sender_deletes_it),
        ARCHIVE_TEST(what_says_nothing_of_a_plain_message_leaves_plain_and_all_else_sealed_or_not),
        ARCHIVE_TEST(
            a_load_that_was_broken_off_goes_on_by_itself_and_vouches_for_no_edit_of_the_nodes),
        ARCHIVE_TEST(
            only_ones_own_text_coming_back_shortens_its_life_and_shows_that_it_has_arrived),
        ARCHIVE_TEST(a_change_of_a_plain_message_is_repeated_and_not_that_message),
        ARCHIVE_TEST(a_change_that_was_accepted_as_encrypted_makes_its_conversation_so),
        ARCHIVE_TEST(an_undecided_message_is_asked_for_until_it_is_judged_and_only_if_sealed),
        ARCHIVE_TEST(sealed_keys_want_a_sealed_store_by_either_kind_of_secret),
        ARCHIVE_TEST(what_the_archive_has_is_not_saved_again_and_each_hiding_is),
        ARCHIVE_TEST(each_conversation_is_left_plain_or_encrypted_by_what_was_said_in_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
