/* Part of test_store_timed: a store at its limits, with a file that fails and nodes that are odd.
 */
#include "store_timed_world.h"

#include "client/store/internal.h"
#include "client/database/vault.h"

static uint64_t sent_to(const char *name, const char *text, uint32_t lifetime_s)
{
    uint64_t number;
    const struct columba_envelope envelope = {.lifetime_s = lifetime_s};
    const struct columba_message_send send = {
        .to = name, .body = text, .body_bytes = strlen(text), .envelope = &envelope};
    OK(columba_store_send(store, &send, &number));
    pass(1);
    return number;
}

static void file_gets(const char *sql)
{
    database_begin(&store->database, DATABASE_WRITE);
    database_do_once(&store->database, sql);
    OK(database_end(&store->database));
}

#define UP_TO(count) "WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT " #count ") "

/* ---- a file that fails ---- */

static void each_failure_of_the_file_has_its_error_and_advice(void **state)
{
    (void)state;
    static const struct {
        int result;
        enum columba_error_code code;
        const char *words;
        bool passes;
    } cases[] = {
        {SQLITE_FULL, COLUMBA_ERROR_DISK_FULL, "free disk space", true},
        {SQLITE_BUSY_SNAPSHOT, COLUMBA_ERROR_IN_USE, "", true},
        {SQLITE_LOCKED, COLUMBA_ERROR_IN_USE, "", true},
        {SQLITE_NOMEM, COLUMBA_ERROR_NO_MEMORY, "", true},
        {SQLITE_READONLY, COLUMBA_ERROR_IO, "", true},
        {SQLITE_CORRUPT, COLUMBA_ERROR_CORRUPT, ".recover", false},
        {SQLITE_NOTADB, COLUMBA_ERROR_WRONG_STORE, "was not changed", false},
        {SQLITE_ERROR, COLUMBA_ERROR_INTERNAL, "", false},
        {SQLITE_MISUSE, COLUMBA_ERROR_INTERNAL, "", false},
        {SQLITE_RANGE, COLUMBA_ERROR_INTERNAL, "", false},
    };
    device_opens_unseen();
    world.is_mute = true;
    for (size_t i = 0; i < COUNT(cases); i++) {
        uint64_t number = 77;
        ground.begin_error = cases[i].result;
        ground.begins_left = 1;
        assert_int_equal(queue("no", &number), cases[i].code);
        assert_int_equal(number, 77);
        assert_non_null(strstr(columba_store_error(store), cases[i].words));

        /* Where no call can tell it the status does, until the file has taken something. */
        OK(queue("yes", NULL));
        ground.begins_left = 1;
        settle();
        assert_int_equal(status_now().error.code, cases[i].code);
        assert_non_null(strstr(status_now().error.text, path));
        pass(SECOND);
        assert_int_equal(status_now().error.code,
                         cases[i].passes ? COLUMBA_ERROR_OK : cases[i].code);
    }
}

static void a_store_goes_live_whichever_transaction_fails_as_it_begins(void **state)
{
    (void)state;
    device_opens_unseen();
    WITH_EACH_FAILING(ground.begins_left)
    {
        struct columba_error_info error;
        device_closes();
        node->inbox[0].muted_until_ms = nth;
        store = columba_store_open(client, &world.open, &error);
        assert_int_equal(error.code, store != NULL ? COLUMBA_ERROR_OK : COLUMBA_ERROR_IO);
        if (store != NULL) {
            pass(SECOND);
            ground.is_spared = true;
            assert_true(status_now().state == COLUMBA_STORE_LIVE &&
                        status_now().error.code == COLUMBA_ERROR_OK);
            struct columba_list *talks = columba_store_conversations(store, 0);
            columba_list_update(talks, NULL);
            assert_int_equal(columba_list_conversation(talks, 0)->muted_until_ms, nth);
            columba_list_destroy(talks);
            ground.is_spared = false;
        }
    }
}

static void a_device_that_cannot_note_its_cluster_asks_for_no_news(void **state)
{
    (void)state;
    store = opened(client);
    ground.is_full = true;
    settle();
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_DISK_FULL);
    assert_int_equal(asked(MESSAGE_SYNC), 0);
}

static bool expects_it_made(struct fake_node *whose, const struct message *request,
                            struct message *answer)
{
    (void)whose;
    (void)answer;
    assert_true(request->type != MESSAGE_SEND || world.asked[MESSAGE_CONVERSATION_CREATE] > 0);
    return false;
}

static void no_message_leaves_before_its_direct_conversation_is_made(void **state)
{
    (void)state;
    device_opens_unseen();
    world.script = expects_it_made;
    world.is_mute = true;
    WITH_EACH_FAILING(ground.begins_left)
    {
        const char other[] = {(char)('a' + nth), '\0'};
        memset(world.names, 0, sizeof(world.names));
        const bool is_taken =
            columba_store_send(store, &(struct columba_message_send){.to_user = other}, NULL) ==
            COLUMBA_ERROR_OK;
        pass(SECOND);
        assert_int_equal(asked(MESSAGE_CONVERSATION_CREATE) > 0, is_taken);
        assert_int_equal(asked(MESSAGE_SEND) > 0, is_taken);
    }
}

static void what_is_over_or_untold_is_seen_to_when_there_is_room_again(void **state)
{
    (void)state;
    struct content brief = text_by("bob", "brief");
    brief.lifetime_s = 20;
    node->inbox[0].has_unread = false;
    node->has_unfollowed = true;
    said_in("garden", brief);
    device_opens_unseen();
    pass(19 * SECOND);
    ground.is_full = true;
    world.rings = 0;
    pass(2 * SECOND);
    assert_int_equal(world.rings, 0);
    ground.is_full = false;
    ground.commits = 0;
    world.is_mute = true;
    pass(10 * SECOND);
    assert_true(ground.commits > 0 && world.rings == 1);
    world.is_mute = false;
    ground.begins_left = 1;
    settle();
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_IO);
}

static struct id late_id;

static bool one_id_is_too_late(struct fake_node *whose, const struct message *request,
                               struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_STATUS, .status.error = ERR_TOO_LATE};
    return request->type == MESSAGE_SEND && request->send.move_after_ms == COLUMBA_MOVE_AFTER_MS &&
           id_equal(&request->send.message, &late_id);
}

static size_t sent_body_bytes;

static bool body_is_measured(struct fake_node *whose, const struct message *request,
                             struct message *answer)
{
    (void)whose;
    (void)answer;
    struct content content;
    if (request->type == MESSAGE_SEND) {
        assert_int_equal(content_decode(request->send.content, &content), COLUMBA_OK);
        sent_body_bytes = content.body.size;
    }
    return false;
}

static void a_message_that_is_deleted_in_flight_is_repeated_without_its_text(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND] =
        (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true};
    const uint64_t number = sent_to("garden", "regretted", 0);
    const struct id id = world.last[MESSAGE_SEND].send.message;
    OK(columba_store_delete(store, number, false));
    pass(2 * MINUTE);
    assert_int_equal(columba_store_cancel(store, number), COLUMBA_ERROR_NOT_QUEUED);
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    world.script = body_is_measured;
    sent_body_bytes = SIZE_MAX;
    pass(MINUTE);
    assert_true(id_equal(&world.last[MESSAGE_SEND].send.message, &id));
    assert_int_equal(sent_body_bytes, 0);
    assert_true(id_equal(&world.last[MESSAGE_CHANGE].change.message, &id));
    assert_true(message_at(0)->message.is_deleted);
    assert_int_equal(status_now().queued + status_now().failed, 0);
}

static void a_deleted_message_that_is_too_late_gets_no_new_id(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND] =
        (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true};
    const uint64_t number = sent_to("garden", "regretted", 0);
    late_id = world.last[MESSAGE_SEND].send.message;
    OK(columba_store_delete(store, number, false));
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    world.script = one_id_is_too_late;
    pass(2 * MINUTE);
    assert_int_equal(node->row_count, 1);
    assert_int_equal(status_now().queued + status_now().failed, 0);
}

static void a_late_message_moves_to_the_end_and_a_queued_reply_follows_it(void **state)
{
    (void)state;
    columba_client_destroy(client);
    client = hasty_client(key_one);
    device_opens();
    world.refusals[MESSAGE_SEND] =
        (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true};
    sent_to("garden", "one", 0);
    late_id = world.last[MESSAGE_SEND].send.message;
    const struct columba_envelope reply = {.reply_to = id_out(&late_id)};
    OK(columba_store_send(store, &(struct columba_message_send){.to = "garden", .envelope = &reply},
                          NULL));
    pass(MINUTE);
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    world.script = one_id_is_too_late;
    pass(MINUTE);
    const struct columba_message *moved = &message_at(1)->message;
    assert_int_equal(node->row_count, 3);
    assert_string_equal(moved->body, "one");
    assert_true(columba_message_id_unix_ms(&moved->id) >= message_id_unix_ms(&late_id) + MINUTE);
    assert_memory_equal(&message_at(0)->message.envelope->reply_to, &moved->id, ID_BYTES);
}

static void a_message_is_renewed_with_its_text_or_stays_as_it_was(void **state)
{
    (void)state;
    columba_client_destroy(client);
    client = hasty_client(key_one);
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_MESSAGE_EXPIRED;
    const uint64_t one = sent_to("garden", "one", 0), two = sent_to("garden", "two", 0);
    goes_offline();
    for (unsigned nth = 1; status_now().failed == 2; nth++) {
        ground.allocations_left = nth;
        const enum columba_error_code code = columba_store_retry(store, one);
        ground.allocations_left = 0;
        settle();
        assert_true(code == COLUMBA_ERROR_OK || code == COLUMBA_ERROR_NO_MEMORY);
        SHOWS(code == COLUMBA_ERROR_OK ? "hello< two! oneq " : "hello< one! two! ");
    }
    device_closes();
    columba_client_destroy(client);
    client = hasty_client(key_two);
    device_opens();
    assert_int_equal(columba_store_retry(store, two), COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(status_now().failed, 1);
}

static void a_list_with_all_that_a_row_can_have_is_whole_or_as_it_was(void **state)
{
    (void)state;
    device_opens();
    const uint64_t number = sent_to("garden", "old", 100);
    world.refusals[MESSAGE_CHANGE] =
        (struct message_status){.error = ERR_UNAVAILABLE, .text = slice_of_text("later")};
    OK(columba_store_edit(store, number, "new", 3));
    OK(columba_store_react(store, number, "x"));
    OK(columba_store_set_draft(store, "garden", "dear"));
    happens(HAPPENED_TYPING, "bob", NULL);
    pass(20);
    for (unsigned is_search = 0; is_search < 2; is_search++) {
        struct columba_list *list = is_search ? columba_store_search(store, "new", NULL, 0)
                                              : columba_store_conversations(store, 0);
        WITH_EACH_FAILING(ground.allocations_left)
        {
            const struct columba_list_change *changes = &(struct columba_list_change){.to = 1};
            const size_t count = columba_list_update(list, &changes);
            assert_int_equal(count, ground.allocations_left > 0);
            assert_int_equal(changes != NULL, count);
        }
        const struct columba_stored_conversation *talk = columba_list_conversation(list, 0);
        assert_string_equal(talk->typing, "bob");
        assert_string_equal(talk->newest->failure_text, "later");
        assert_int_equal(talk->newest->failure, COLUMBA_ERROR_UNAVAILABLE);
        assert_memory_equal(&talk->newest->message.reactions->user, &store->user_id, ID_BYTES);
        assert_true(columba_list_conversation(list, 1) == NULL &&
                    columba_list_message(list, 1) == NULL);
        columba_list_destroy(list);
    }
}

static void sealing_a_file_leaves_nothing_behind_whichever_allocation_fails(void **state)
{
    (void)state;
    struct columba_file_reseal reseal = {
        .path = path, .store_key = key_one, .new_store_key = key_two};
    world.open.store_key = key_one;
    device_opens_unseen();
    device_closes();
    WITH_EACH_FAILING(ground.allocations_left)
    {
        const enum columba_error_code code = columba_reseal(&reseal, NULL);
        assert_int_equal(code,
                         ground.allocations_left > 0 ? COLUMBA_ERROR_OK : COLUMBA_ERROR_NO_MEMORY);
    }
    OK(columba_reseal(&reseal, NULL));
    reseal.new_store_key = key_one;
    assert_int_equal(columba_reseal(&reseal, NULL), COLUMBA_ERROR_WRONG_KEY);
}

static void a_sealed_file_takes_whole_pages_only_and_has_no_plain_file_beside_it(void **state)
{
    (void)state;
    static const uint8_t page[FILE_PAGE_BYTES];
    sqlite3_file *file;
    int is_reserved = -1;
    world.open.store_key = key_one;
    device_opens_unseen();
    sqlite3_file_control(store->database.handle, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    const sqlite3_io_methods *its = file->pMethods;
    assert_int_equal(its->xWrite(file, page, sizeof(page), 1), SQLITE_IOERR_WRITE);
    assert_int_equal(its->xWrite(file, page, sizeof(page) - 1, 0), SQLITE_IOERR_WRITE);
    assert_true(its->xSectorSize(file) >= 512);
    for (int is = 1; is >= 0; is--) {
        OK(is ? its->xLock(file, SQLITE_LOCK_RESERVED) : its->xUnlock(file, SQLITE_LOCK_SHARED));
        OK(its->xCheckReservedLock(file, &is_reserved));
        assert_int_equal(is_reserved, is);
    }
    const struct vault vault = *store->database.vault;
    file = malloc((size_t)vault.vfs.szOsFile);
    const int flags = SQLITE_OPEN_TEMP_JOURNAL | SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE |
                      SQLITE_OPEN_DELETEONCLOSE;
    assert_int_equal(vault.vfs.xOpen(sqlite3_vfs_find(vault.name), NULL, file, flags, NULL),
                     SQLITE_CANTOPEN);
    assert_null(file->pMethods);
    free(file);
    assert_string_equal(sqlite3_vfs_find(NULL)->zName,
                        "unix"); /* for the application's own databases */
    store->database.vault->is_damaged = true;
    assert_int_equal(database_make_sure(&store->database), ERR_CORRUPT);
    assert_int_equal(queue("no", NULL), COLUMBA_ERROR_CORRUPT);
    assert_non_null(strstr(columba_store_error(store), "Restore a copy"));
    device_closes();
    assert_null(sqlite3_vfs_find(vault.name));
}

/* ---- limits ---- */

static size_t rows_of_more(struct columba_list *list)
{
    const size_t count = columba_list_update(list, NULL);
    assert_true(columba_list_has_more(list));
    columba_list_destroy(list);
    return count;
}

static void a_list_has_so_many_rows_unless_it_is_told_and_fewer_of_long_ones(void **state)
{
    (void)state;
    static char text[60000];
    memset(text, ' ', sizeof(text) - 1);
    ground.is_offline = true;
    device_opens_unseen();
    sent_to("garden", text, 0);
    file_gets(
        UP_TO(100) "INSERT INTO conversation (id, draft) SELECT randomblob(16), 'd' FROM n;" UP_TO(
            95) "INSERT INTO message (conversation, id, state, countable, row) SELECT "
                "conversation, CAST(substr(id, 1, 8) || (10000000 + i) AS BLOB), 6, 0, row FROM n, "
                "message");
    assert_int_equal(rows_of_more(columba_store_conversations(store, 0)), 100);
    assert_int_equal(rows_of_more(columba_store_messages(store, "garden", 0)), 50);
    assert_in_range(rows_of_more(columba_store_messages(store, "garden", UINT32_MAX)), 80,
                    5 * MIB / sizeof(text) + 1);
    text[999] = 'x'; /* of a search, so much counts */
    struct columba_list *list = columba_store_search(store, text, NULL, 0);
    assert_non_null(list);
    columba_list_destroy(list);
    memcpy(text + 999, " x", 2);
    assert_null(columba_store_search(store, text, NULL, 0));
}

static void changes_count_towards_what_may_wait(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens_unseen();
    const uint64_t number = sent_to("garden", "one", 0);
    file_gets(UP_TO(9998) "INSERT INTO change (post, conversation, behind, kind, value, at_ms, "
                          "state) SELECT 0, x'', 0, 0, x'', 0, 1 + i % 2 FROM n");
    OK(columba_store_react(store, number, "x"));
    assert_int_equal(columba_store_react(store, number, "y"), COLUMBA_ERROR_OVERLOADED);
    assert_int_equal(queue("two", NULL), COLUMBA_ERROR_OVERLOADED);
    OK(columba_store_delete(store, number, false));
}

static void as_many_conversations_as_there_are_senders_leave_side_by_side(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens_unseen();
    for (unsigned i = 0; i <= SENDERS_MAX; i++) {
        sent_to((const char[]){(char)('a' + i), '\0'}, "x", 0);
    }
    device_closes();
    ground.is_offline = false;
    pass(3 * SECOND);
    world.is_mute = true;
    world.held_type = MESSAGE_SEND;
    device_opens_unseen();
    assert_int_equal(asked(MESSAGE_SEND), SENDERS_MAX);
    device_closes();
    arrive();
    device_opens_unseen();
    assert_int_equal(asked(MESSAGE_SEND), SENDERS_MAX + 1);
}

static void only_a_list_of_its_messages_keeps_a_conversation_from_being_trimmed(void **state)
{
    (void)state;
    static const char *const names[] = {"yard", "shed", "pond", "barn"};
    world.open.keep_messages = 1;
    device_opens_unseen();
    struct columba_list *lists[] = {columba_store_search(store, "x", "yard", 0),
                                    columba_store_messages(store, "shed", 0),
                                    columba_store_messages(store, "pond", 0)};
    for (size_t i = 0; i < 2 * COUNT(names); i++) {
        said_in(names[i / 2], text_by("alice", names[i / 2]));
    }
    pass(11 * SECOND);
    assert_true(found("yard") == 1 && found("shed") == 2 && found("pond") == 2 &&
                found("barn") == 1);
    for (size_t i = 0; i < COUNT(lists); i++) {
        columba_list_destroy(lists[i]);
    }
}

static void all_that_is_over_on_its_way_leaves_the_lists_at_once(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    sent_to("garden", "brief", 100);
    sent_to("yard", "brief", 100);
    goes_offline();
    pass(SECOND);
    ground.now_ms += 100 * SECOND;
    settle();
    assert_null(columba_list_conversation(world.conversations.list, 0)->newest);
    SHOWS("hello< ");
}

static void a_message_that_the_nodes_have_counted_is_not_unread_when_its_time_is_over(void **state)
{
    (void)state;
    struct content brief = text_by("bob", "brief");
    brief.lifetime_s = 5;
    node->inbox[0].last = written("garden", brief);
    node->inbox[0].unread = 2;
    device_opens();
    pass(5 * SECOND);
    assert_int_equal(garden()->unread, 1);
}

/* ---- what nodes say ---- */

static struct message_contact_row contacts[4];
static uint32_t contact_count;

static bool has_contacts(struct fake_node *whose, const struct message *request,
                         struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_CONTACTS,
                               .contacts = {.rows = contacts, .row_count = contact_count}};
    return request->type == MESSAGE_CONTACTS_READ;
}

static void of_all_contacts_the_blocked_are_hidden_for_as_long_as_the_nodes_list_them(void **state)
{
    (void)state;
    static const char *const names[] = {"", "dan", "bob", "carol"};
    for (contact_count = 0; contact_count < COUNT(names); contact_count++) {
        contacts[contact_count] =
            (struct message_contact_row){slice_of_text(names[contact_count]),
                                         contact_count == 1 ? CONTACT_ASKS : CONTACT_BLOCKED};
    }
    says("carol", "hers");
    says("dan", "his");
    const struct id unknown = says("eve", "of nobody yet");
    row_at_node(&unknown)->size = 0;
    world.script = has_contacts;
    device_opens();
    SHOWS("his< < ");
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_UNAVAILABLE;
    world.rings = 0;
    pass(5 * MINUTE);
    assert_int_equal(world.rings, 0); /* the same list is no news */
    world.refusals[MESSAGE_CONTACT_SET].error = ERR_NOT_ALLOWED;
    OK(columba_store_block(store, "bob", false));
    settle();
    SHOWS("his< < ");
    contact_count = 0;
    OK(columba_store_block(store, "dan", true));
    settle();
    SHOWS("hello< hers< his< < ");
}

static void no_node_hides_or_rewrites_a_message_that_waits(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    sent_to("garden", "one", 0);
    const struct id waiting = post_waiting_id(sent_to("garden", "two", 0));
    written("garden", text_by("alice", "forged"));
    node->rows[1].message = waiting;
    group_tell(HAPPENED_MESSAGE, &world.garden, &waiting, &waiting);
    happens(HAPPENED_HIDING, "alice", &waiting);
    settle();
    SHOWS("hello< one? twoq ");
}

static void what_has_failed_or_waits_again_is_stored_when_it_comes_back(void **state)
{
    (void)state;
    device_opens();
    for (unsigned waits = 0; waits < 2; waits++) {
        world.refusals[MESSAGE_SEND].error = ERR_NOT_ALLOWED;
        const uint64_t number = sent_to("garden", "x", 0);
        const struct id id = world.last[MESSAGE_SEND].send.message;
        written("garden", text_by("alice", "x"));
        node->rows[node->row_count - 1].message = id;
        if (waits) {
            world.held_type = MESSAGE_SEND;
            sent_to("garden", "y", 0);
            OK(columba_store_retry(store, number));
        }
        group_tell(HAPPENED_MESSAGE, &world.garden, &id, &id);
        settle();
        SHOWS(waits ? "hello< xv xv y? " : "hello< xv ");
    }
}

static void after_what_only_newer_nodes_know_a_conversation_is_read_anew(void **state)
{
    (void)state;
    device_opens();
    written("garden", text_by("bob", "untold"));
    happens((enum happening)31, "bob", NULL);
    settle();
    SHOWS("hello< untold< ");
}

static void a_request_that_was_accepted_here_is_none_whatever_the_nodes_still_say(void **state)
{
    (void)state;
    node->inbox[0].is_request = true;
    device_opens();
    assert_true(garden()->is_request);
    world.refusals[MESSAGE_INBOX_SET].error = ERR_UNAVAILABLE;
    OK(columba_store_choose(store,
                            &(struct columba_inbox_choice){.conversation = "garden",
                                                           .set = COLUMBA_INBOX_SET_ACCEPTED}));
    happens(HAPPENED_CHOICE, "alice", NULL);
    settle();
    assert_false(garden()->is_request);
}

static void writing_ends_with_an_edit_and_for_each_at_their_own_time(void **state)
{
    (void)state;
    static const char *const names[] = {"ann", "carol", "dan", "bob"};
    device_opens();
    for (size_t i = 0; i < COUNT(names); i++) {
        happens(HAPPENED_TYPING, names[i], NULL);
        pass(SECOND);
    }
    const struct fake_row *hello = node->rows;
    bob_changes(&hello->message, CHANGE_REACTION, slice_of("\0x", 2));
    settle();
    assert_string_equal(garden()->typing, "ann, carol, dan, bob");
    bob_changes(&hello->message, CHANGE_EDIT, slice_of(hello->content, hello->size));
    pass(7 * SECOND);
    assert_string_equal(garden()->typing, "dan");
}

static void what_comes_while_a_device_catches_up_waits_for_one_reading_of_the_inbox(void **state)
{
    (void)state;
    device_opens_unseen();
    device_closes();
    struct content late = text_by("bob", "late");
    late.created_at_ms = ground.now_ms - MINUTE;
    said_in("garden", late);
    happens(HAPPENED_JOINED, "alice", NULL);
    node->has_gap = world.is_behind = true;
    asked(MESSAGE_INBOX_READ);
    device_opens_unseen();
    assert_int_equal(asked(MESSAGE_INBOX_READ), 0);
    world.is_behind = false;
    world.held_type = MESSAGE_INBOX_READ;
    world.rings = 0;
    pass(SYNC_WAIT_MS);
    assert_true(asked(MESSAGE_INBOX_READ) == 1 && world.rings > 0);
}

static void the_status_tells_why_a_device_is_offline_until_it_is_back(void **state)
{
    (void)state;
    device_opens_unseen();
    world.refusals[MESSAGE_SYNC].error = ERR_NOT_ALLOWED;
    says("bob", "one");
    settle();
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_NOT_ALLOWED);
    world.refusals[MESSAGE_SYNC].error = COLUMBA_OK;
    goes_offline();
    pass(SECOND);
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_NO_NODE);
    ground.is_offline = false;
    world.is_mute = true;
    until_asked(MESSAGE_SYNC);
    assert_true(status_now().state == COLUMBA_STORE_CATCHING_UP &&
                status_now().error.code == COLUMBA_ERROR_OK);
}

/* ---- what is shown ---- */

static void history_is_fetched_once_news_can_follow_and_a_pause_holds_up_no_other_hole(void **state)
{
    (void)state;
    world.is_mute = true;
    device_opens();
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
    world.is_mute = false;
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_NOT_ALLOWED;
    settle();
    world.refusals[MESSAGE_HISTORY_READ].error = COLUMBA_OK;
    written("yard", text_by("bob", "old"));
    listed("yard", said_in("yard", text_by("bob", "new")), 2);
    settle();
    assert_string_equal(shown(filed("yard")), "old< new< ");
    asked(MESSAGE_HISTORY_READ);
    pass(SECOND);
    assert_in_range(asked(MESSAGE_HISTORY_READ), 0, 1);
}

static void a_reply_can_be_edited_and_of_what_is_being_deleted_nothing_is_shown(void **state)
{
    (void)state;
    struct content reply = text_by("alice", "reply");
    reply.reply_to = node->rows[0].message;
    const struct id id = said_in("garden", reply);
    device_opens();
    const uint64_t number = message_at(0)->number;
    OK(columba_store_edit(store, number, "other", 5));
    settle();
    SHOWS("hello< otherv ");
    bob_changes(&id, CHANGE_REACTION, slice_of("\0x", 2));
    fake_mark(row_at_node(&id), &(struct message_change){.kind = CHANGE_COLUMN,
                                                         .key = slice_of_text("c"),
                                                         .content = slice_of("\0v", 2)});
    settle();
    assert_int_equal(message_at(0)->message.reaction_count + message_at(0)->message.column_count,
                     2);
    goes_offline();
    OK(columba_store_delete(store, number, false));
    settle();
    const struct columba_message *gone = &message_at(0)->message;
    assert_int_equal(
        gone->reaction_count + gone->column_count + gone->body_bytes + strlen(gone->body), 0);
}

static void the_longest_reaction_and_edit_leave_whole_and_the_application_may_stop_listening(
    void **state)
{
    (void)state;
    static char text[COLUMBA_BODY_MAX_BYTES + 1];
    memset(text, 'x', COLUMBA_REACTION_MAX_BYTES);
    device_opens_unseen();
    const uint64_t number = sent_to("garden", "one", 0);
    OK(columba_store_react(store, number, text));
    columba_store_set_callback(store, NULL, NULL);
    world.rings = 0;
    settle();
    assert_int_equal(world.last[MESSAGE_CHANGE].change.content.size,
                     1 + COLUMBA_REACTION_MAX_BYTES);
    assert_int_equal(world.rings, 0);
    assert_int_equal(columba_store_edit(store, number, text, sizeof(text)),
                     COLUMBA_ERROR_TOO_LARGE);
    OK(columba_store_edit(store, number, text, sizeof(text) - 1));
    settle();
    assert_true(node->rows[1].edited_size > COLUMBA_BODY_MAX_BYTES);
}

static void a_draft_that_is_too_long_for_the_nodes_stays_here_and_costs_no_other_choice(
    void **state)
{
    (void)state;
    static char draft[COLUMBA_DRAFT_MAX_BYTES + 2];
    device_opens();
    for (size_t over = 0; over < 2; over++) {
        OK(columba_store_set_draft(store, "garden",
                                   memset(draft, 'd', COLUMBA_DRAFT_MAX_BYTES + over)));
        OK(columba_store_choose(store,
                                &(struct columba_inbox_choice){.conversation = "garden",
                                                               .set = COLUMBA_INBOX_SET_PINNED,
                                                               .is_pinned = over}));
        settle();
        assert_int_equal(node->last_choice.is_pinned, over);
        assert_int_equal(world.last[MESSAGE_INBOX_SET].inbox_set.draft.size > 0, !over);
        happens(HAPPENED_CHOICE, "alice", NULL); /* the nodes have none */
        settle();
        assert_string_equal(garden()->draft, over ? draft : "");
    }
}

static void a_message_is_not_said_to_have_left_because_the_file_is_busy(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens_unseen();
    const uint64_t number = sent_to("garden", "regret", 0);
    ground.is_busy = true;
    assert_int_equal(columba_store_cancel(store, number), COLUMBA_ERROR_IN_USE);
    assert_int_equal(columba_store_retry(store, number), COLUMBA_ERROR_IN_USE);
    assert_non_null(strstr(columba_store_error(store), path));
    ground.is_busy = false;
    OK(columba_store_cancel(store, number));
}

static void receipts_are_not_asked_for_because_of_another_conversation(void **state)
{
    (void)state;
    const struct id own = says("alice", "hi");
    device_opens();
    asked(MESSAGE_MEMBERS_READ);
    happens(HAPPENED_READ, "bob", &own);
    group_events[group_event_count - 1].conversation = conversation_named("yard");
    pass(SECOND);
    assert_int_equal(asked(MESSAGE_MEMBERS_READ), 0);
    assert_int_equal(world.conversations.count, 1); /* nor does a signal make one */
}

static void of_two_retentions_the_shorter_holds_and_none_outlasts_a_deletion(void **state)
{
    (void)state;
    static const uint32_t retentions_s[][2] = {{50, 50}, {70, 50}, {0, 50}, {30, 30}};
    device_opens();
    const uint64_t number = sent_to("garden", "one", 0);
    for (size_t i = 0; i < COUNT(retentions_s); i++) {
        database_begin(&store->database, DATABASE_WRITE);
        post_retain(store, number, retentions_s[i][0]);
        OK(database_end(&store->database));
        const struct columba_message *it = &columba_list_message(filed("garden"), 0)->message;
        assert_int_equal(it->expires_at_ms - it->created_at_ms, retentions_s[i][1] * SECOND);
    }
    OK(columba_store_delete(store, number, false));
    pass(MINUTE);
    SHOWS("hello< v ");
}

static void a_disk_that_is_full_at_a_sync_is_told_as_full(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens_unseen();
    ground.sync_error = EDQUOT;
    assert_int_equal(database_make_sure(&store->database), ERR_DISK_FULL);
    ground.sync_error = EIO;
    assert_int_equal(database_make_sure(&store->database), ERR_IO);
    ground.sync_error = 0;
    OK(database_make_sure(&store->database));
}

static void a_conversation_is_told_to_the_nodes_only_once_its_name_is_known(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_CONVERSATION_GET].error = ERR_NOT_ALLOWED;
    said_in("yard", text_by("bob", "weeds"));
    settle();
    OK(columba_store_react(store, columba_list_message(filed("yard"), 0)->number, "x"));
    pass(SECOND);
    assert_true(asked(MESSAGE_CHANGE) == 0 && status_now().queued == 1);
    OK(columba_store_mark_read(store, "yard", NULL));
    pass(5 * SECOND);
    assert_true(asked(MESSAGE_CHANGE) == 1 && status_now().queued + status_now().failed == 0);
}

int test_store_timed_trouble(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(each_failure_of_the_file_has_its_error_and_advice),
        TIMED_TEST(a_store_goes_live_whichever_transaction_fails_as_it_begins),
        TIMED_TEST(a_device_that_cannot_note_its_cluster_asks_for_no_news),
        TIMED_TEST(no_message_leaves_before_its_direct_conversation_is_made),
        TIMED_TEST(what_is_over_or_untold_is_seen_to_when_there_is_room_again),
        TIMED_TEST(a_message_that_is_deleted_in_flight_is_repeated_without_its_text),
        TIMED_TEST(a_deleted_message_that_is_too_late_gets_no_new_id),
        TIMED_TEST(a_late_message_moves_to_the_end_and_a_queued_reply_follows_it),
        TIMED_TEST(a_message_is_renewed_with_its_text_or_stays_as_it_was),
        TIMED_TEST(a_list_with_all_that_a_row_can_have_is_whole_or_as_it_was),
        TIMED_TEST(sealing_a_file_leaves_nothing_behind_whichever_allocation_fails),
        TIMED_TEST(a_sealed_file_takes_whole_pages_only_and_has_no_plain_file_beside_it),
        TIMED_TEST(a_list_has_so_many_rows_unless_it_is_told_and_fewer_of_long_ones),
        TIMED_TEST(changes_count_towards_what_may_wait),
        TIMED_TEST(as_many_conversations_as_there_are_senders_leave_side_by_side),
        TIMED_TEST(only_a_list_of_its_messages_keeps_a_conversation_from_being_trimmed),
        TIMED_TEST(all_that_is_over_on_its_way_leaves_the_lists_at_once),
        TIMED_TEST(a_message_that_the_nodes_have_counted_is_not_unread_when_its_time_is_over),
        TIMED_TEST(of_all_contacts_the_blocked_are_hidden_for_as_long_as_the_nodes_list_them),
        TIMED_TEST(no_node_hides_or_rewrites_a_message_that_waits),
        TIMED_TEST(what_has_failed_or_waits_again_is_stored_when_it_comes_back),
        TIMED_TEST(after_what_only_newer_nodes_know_a_conversation_is_read_anew),
        TIMED_TEST(a_request_that_was_accepted_here_is_none_whatever_the_nodes_still_say),
        TIMED_TEST(writing_ends_with_an_edit_and_for_each_at_their_own_time),
        TIMED_TEST(what_comes_while_a_device_catches_up_waits_for_one_reading_of_the_inbox),
        TIMED_TEST(the_status_tells_why_a_device_is_offline_until_it_is_back),
        TIMED_TEST(history_is_fetched_once_news_can_follow_and_a_pause_holds_up_no_other_hole),
        TIMED_TEST(a_reply_can_be_edited_and_of_what_is_being_deleted_nothing_is_shown),
        TIMED_TEST(
            the_longest_reaction_and_edit_leave_whole_and_the_application_may_stop_listening),
        TIMED_TEST(a_draft_that_is_too_long_for_the_nodes_stays_here_and_costs_no_other_choice),
        TIMED_TEST(a_message_is_not_said_to_have_left_because_the_file_is_busy),
        TIMED_TEST(receipts_are_not_asked_for_because_of_another_conversation),
        TIMED_TEST(of_two_retentions_the_shorter_holds_and_none_outlasts_a_deletion),
        TIMED_TEST(a_disk_that_is_full_at_a_sync_is_told_as_full),
        TIMED_TEST(a_conversation_is_told_to_the_nodes_only_once_its_name_is_known),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
