/* Part of test_store_timed: the longest names, the highest numbers, and files that are large. */
#include "store_timed_world.h"

#include <limits.h>
#include <sys/stat.h>

#include "client/store/internal.h"

static void file_gets(const char *sql)
{
    database_begin(&store->database, DATABASE_WRITE);
    database_do_once(&store->database, sql);
    OK(database_end(&store->database));
}

#define UP_TO(count)                                                                               \
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " #count ") "

/* They differ in their last letter alone. Until the next call. */
static const char *longest(char last)
{
    static char name[COLUMBA_NAME_MAX_BYTES + 1];
    memset(name, 'n', COLUMBA_NAME_MAX_BYTES);
    name[COLUMBA_NAME_MAX_BYTES - 1] = last;
    return name;
}

static void happens_in(const char *name, enum happening kind, const struct id *about)
{
    happens(kind, "alice", about);
    group_events[group_event_count - 1].conversation = conversation_named(name);
    settle();
}

/* ---- names ---- */

static void each_errand_is_for_its_conversation_by_the_longest_name(void **state)
{
    (void)state;
    const char *name = longest('a');
    const struct id id = conversation_named(name);
    device_opens();
    const struct id said = said_in(name, text_by("bob", "his")), next = call_id_beside(said, 1),
                    before = call_id_beside(said, -1);
    const size_t bytes = row_at_node(&said)->size;
    row_at_node(&said)->size = 0;
    said_in(name, text_by("alice", "hers"));
    settle();
    row_at_node(&said)->size = bytes;
    pass(SECOND);
    const struct message_history_read *read = &world.last[MESSAGE_HISTORY_READ].history_read;
    assert_true(id_equal(&read->conversation, &id) && id_equal(&read->after, &before) &&
                id_equal(&read->before, &next));
    struct columba_list *list = columba_store_messages(store, name, 0);
    assert_string_equal(shown(list), "his< hersv ");
    OK(columba_store_mark_read(store, name, NULL) | columba_store_set_draft(store, name, "dear"));
    OK(columba_store_react(store, columba_list_message(list, 1)->number, "x"));
    pass(2 * SECOND);
    columba_list_destroy(list);
    const struct id *const told[] = {&world.last[MESSAGE_INBOX_READ].inbox_read.conversation,
                                     &world.last[MESSAGE_INBOX_SET].inbox_set.conversation,
                                     &world.last[MESSAGE_MARK_READ].mark_read.conversation,
                                     &world.last[MESSAGE_CHANGE].change.conversation,
                                     &world.last[MESSAGE_MEMBERS_READ].members_read.conversation};
    for (size_t i = 0; i < COUNT(told); i++) {
        assert_memory_equal(told[i], &id, ID_BYTES);
    }
    assert_memory_equal(&world.last[MESSAGE_INBOX_READ].inbox_read.user, &store->user_id, ID_BYTES);
    assert_memory_equal(&world.last[MESSAGE_INBOX_SET].inbox_set.user, &store->user_id, ID_BYTES);
    assert_memory_equal(&world.last[MESSAGE_MARK_READ].mark_read.user, &store->user_id, ID_BYTES);
    assert_memory_equal(&world.last[MESSAGE_CONTACTS_READ].contacts_read.user, &store->user_id,
                        ID_BYTES);
    assert_int_equal(world.last[MESSAGE_CHANGE].change.actor.size, strlen("alice"));
}

static void only_the_conversation_is_read_anew_where_something_has_happened(void **state)
{
    (void)state;
    static const enum happening kinds[] = {HAPPENED_CHOICE, HAPPENED_JOINED, HAPPENED_MARKER,
                                           HAPPENED_HIDING};
    const struct message_inbox_read *read = &world.last[MESSAGE_INBOX_READ].inbox_read;
    const struct id older = message_id_make(ground.now_ms - MINUTE, 0, &world.garden);
    const struct id yard =
        listed("yard", written("yard", text_by("bob", "weeds")), 2)->conversation;
    device_opens();
    assert_true(id_is_zero(&read->conversation) && read->limit == 500);
    asked(MESSAGE_INBOX_READ);
    for (size_t i = 0; i < COUNT(kinds); i++) {
        happens(kinds[i == 1 ? 0 : i], "alice", &older); /* twice in one page */
        group_events[group_event_count - 1].conversation = yard;
        happens_in("yard", kinds[i], &older);
        assert_true(asked(MESSAGE_INBOX_READ) == 1 && id_equal(&read->conversation, &yard));
    }
    asked(MESSAGE_HISTORY_READ);
    happens_in("yard", HAPPENED_CHANNEL, NULL);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 1);
}

static void the_longest_name_is_blocked_told_and_let_go(void **state)
{
    (void)state;
    says(longest('a'), "a");
    says(longest('b'), "b");
    device_opens();
    world.refusals[MESSAGE_CONTACT_SET].error = ERR_UNAVAILABLE;
    OK(columba_store_block(store, longest('a'), true));
    settle();
    SHOWS("hello< b< ");
    assert_int_equal(world.last[MESSAGE_CONTACT_SET].contact_set.other.size,
                     COLUMBA_NAME_MAX_BYTES);
    world.refusals[MESSAGE_CONTACT_SET].error = ERR_NOT_ALLOWED;
    pass(SECOND);
    SHOWS("hello< a< b< ");
}

/* Each stays a millisecond longer than the one before. */
static void sixteen_with_the_longest_names_write_and_stop_each_at_their_time(void **state)
{
    (void)state;
    device_opens();
    for (unsigned i = 0; i < TYPING_MAX; i++) {
        typing_heard(store, &world.garden, longest((char)('a' + i)), true);
        pass(1);
    }
    world.rings = 0;
    typing_heard(store, &world.garden, longest('p'), true);
    settle();
    assert_int_equal(world.rings, 0); /* that is no news */
    pass(10 * SECOND - TYPING_MAX - 1);
    for (unsigned left = TYPING_MAX; left > 0; left--) {
        assert_int_equal(strlen(garden()->typing), left * (COLUMBA_NAME_MAX_BYTES + 2) - 2);
        pass(1);
    }
    assert_string_equal(garden()->typing, longest('p'));
    pass(1);
    assert_string_equal(garden()->typing, "");
}

static void writing_counts_again_a_second_and_a_half_after_ones_own_message(void **state)
{
    (void)state;
    device_opens();
    says("bob", "here");
    pass(1499);
    for (unsigned is_late = 0; is_late < 2; is_late++) {
        happens(HAPPENED_TYPING, "bob", NULL);
        pass(1);
        assert_string_equal(garden()->typing, is_late ? "bob" : "");
    }
    says("bob", "again");
    happens(HAPPENED_TYPING, "obb", NULL); /* in his place, and with his letters */
    settle();
    assert_string_equal(garden()->typing, "obb");
}

static void a_direct_conversation_shows_neither_a_title_nor_a_third_users_name(void **state)
{
    (void)state;
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    assert_true(columba_direct_name("alice", "dan", direct));
    device_opens();
    said_in(direct, text_by("eve", "x"));
    settle();
    assert_string_equal(talk_of(direct)->title, "dan");
    for (unsigned has_title = 2; has_title-- > 0;) {
        strcpy(node->title, has_title ? "D" : "");
        happens_in(direct, HAPPENED_ACT, NULL);
        assert_string_equal(talk_of(direct)->title, "dan");
    }
    OK(columba_store_send(store, &(struct columba_message_send){.to_user = "dan"}, NULL));
    settle();
    assert_int_equal(asked(MESSAGE_CONVERSATION_CREATE), 0);
}

static void open_says(enum columba_error_code code, const char *words)
{
    struct columba_error_info error;
    assert_null(columba_store_open(client, &world.open, &error));
    assert_int_equal(error.code, code);
    assert_non_null(strstr(error.text, words));
    assert_true(code == COLUMBA_ERROR_INVALID || strstr(error.text, world.open.path) == error.text);
}

static void a_file_says_whose_it_is_and_of_which_format(void **state)
{
    (void)state;
    char words[200], below[200];
    device_opens_unseen();
    open_says(COLUMBA_ERROR_IN_USE, ": another process");
    device_closes();
    world.open.is_read_only = true;
    world.open.device = "";
    open_says(COLUMBA_ERROR_INVALID, "the name of the device ");
    world.open = alices();
    world.open.user = "";
    open_says(COLUMBA_ERROR_INVALID, "the name of the user ");
    world.open.user = "alice2";
    open_says(COLUMBA_ERROR_WRONG_STORE, "device \"phone\" of \"alice\": give");
    file_do("UPDATE owner SET user = printf('%.512c', 'n')");
    snprintf(words, sizeof(words), "\"phone\" of \"%.80s\"", longest('n'));
    open_says(COLUMBA_ERROR_WRONG_STORE, words);
    file_do("UPDATE owner SET device = user, user = 'alice2'");
    snprintf(words, sizeof(words), "\"%.80s\" of \"alice2\"", longest('n'));
    open_says(COLUMBA_ERROR_WRONG_STORE, words);
    file_do("PRAGMA application_id = 0x436f6c75; PRAGMA user_version = 80");
    open_says(COLUMBA_ERROR_NEWER_FORMAT, "in format 80; ");
    file_do("PRAGMA user_version = 263");
    open_says(COLUMBA_ERROR_NEWER_FORMAT, "reads formats 7 to ");
    file_do("PRAGMA user_version = 6");
    open_says(COLUMBA_ERROR_OLDER_FORMAT, "an older version");
    file_do("PRAGMA application_id = 0x436f6c76");
    open_says(COLUMBA_ERROR_WRONG_STORE, "another program's");
    snprintf(below, sizeof(below), "%s/below", path);
    world.open.path = below;
    open_says(COLUMBA_ERROR_IO, strerror(ENOTDIR));
}

static void a_file_far_down_is_locked_sealed_and_sealed_anew(void **state)
{
    (void)state;
    char down[400], far[PATH_MAX];
    snprintf(down, sizeof(down), "%s/%0250d", folder, 0);
    snprintf(far, sizeof(far), "%s/%0100d", down, 0);
    const struct columba_file_reseal reseal = {
        .path = far, .store_key = key_one, .new_store_key = key_two};
    OK(mkdir(down, 0700));
    world.open.path = far;
    world.open.store_key = key_one;
    device_opens_unseen();
    assert_int_equal(columba_reseal(&reseal, NULL), COLUMBA_ERROR_IN_USE);
    device_closes();
    ground.is_spared = true;
    OK(columba_reseal(&reseal, NULL));
    world.open.store_key = key_two;
    device_opens_unseen();
    device_closes();
    OK(unlink(far) || unlink(strcat(far, "-lock")) || rmdir(down));
}

/* ---- numbers ---- */

static void counts_and_times_are_kept_however_high_they_are(void **state)
{
    (void)state;
    node->inbox[0].unread = 100000;
    node->inbox[0].muted_until_ms = UINT64_MAX;
    world.open.keep_messages = 65537;
    said_in("yard", text_by("alice", "weeds"));
    said_in("yard", text_by("alice", "weeds"));
    device_opens();
    assert_true(garden()->unread == 100000 && garden()->muted_until_ms == UINT64_MAX);
    file_gets("UPDATE conversation SET choice = 1 << 40");
    OK(columba_store_set_draft(store, "garden", "dear"));
    pass(11 * SECOND);
    assert_true(asked(MESSAGE_INBOX_SET) == 1 && found("weeds") == 2);
    goes_offline();
    OK(queue("1", NULL));
    file_gets("UPDATE sqlite_sequence SET seq = (8 << 40) - 2");
    OK(queue("2", NULL) || queue("3", NULL));
    settle();
    SHOWS("hello< 1q 2q 3q ");
}

static void no_list_has_more_than_ten_thousand_rows(void **state)
{
    (void)state;
    const struct columba_list_change *changes;
    ground.is_offline = true;
    device_opens_unseen();
    struct columba_list *requests = columba_store_requests(store, 300);
    file_gets(UP_TO(10001) "INSERT INTO conversation (id, draft, is_request) SELECT "
                           "CAST(printf('%016d', i) AS BLOB), 'd', 1 FROM n");
    assert_int_equal(columba_list_update(requests, &changes), 300);
    columba_list_set_limit(requests, 65536);
    assert_int_equal(columba_list_update(requests, &changes), 9700);
    assert_true(changes[9699].to == 9999 && columba_list_has_more(requests));
    assert_null(columba_list_message(requests, 0));
    columba_list_set_limit(requests, 1);
    assert_int_equal(columba_list_update(requests, &changes), 9999);
    assert_int_equal(changes[0].from, 9999);
    columba_list_destroy(requests);
}

static void a_message_is_too_old_from_its_millisecond_on(void **state)
{
    (void)state;
    world.open.keep_days = 60;
    for (unsigned i = 0; i < 3; i++) {
        said_in("yard", text_by("alice", "weeds"));
    }
    device_opens_unseen();
    device_closes();
    ground.now_ms += UINT64_C(60) * DAY - 1;
    device_opens_unseen();
    assert_int_equal(found("weeds"), 2);
}

static void each_bound_holds_beside_the_others_in_every_conversation(void **state)
{
    (void)state;
    world.open.keep_messages = 2;
    world.open.keep_days = 1;
    world.open.keep_bytes = 100 * MIB;
    struct content old = text_by("alice", "old");
    for (unsigned i = 0; i < 6; i++) {
        said_in(i % 2 ? "yard" : "shed", text_by("alice", "weeds"));
    }
    device_opens_unseen();
    pass(11 * SECOND);
    assert_int_equal(found("weeds"), 4);
    for (unsigned i = 0; i < 4; i++) {
        old.created_at_ms = ground.now_ms - 2 * DAY + i;
        said_in(i % 2 ? "pond" : "barn", old);
    }
    pass(10 * SECOND);
    assert_true(found("weeds") == 4 && found("old") == 2);
}

static void a_search_takes_any_signs(void **state)
{
    (void)state;
    char text[1001] = "";
    device_opens();
    for (size_t i = 0; i < 1000; i++) {
        text[i] = i % 2 ? ' ' : '"';
    }
    const char *const texts[] = {text, "\b", "\x0e", "hello\"x", "-hello* (x"};
    for (size_t i = 0; i < COUNT(texts); i++) {
        assert_int_equal(found(texts[i]), 0);
        assert_string_equal(columba_store_error(store), "");
    }
    says("bob", "Việt");
    settle();
    assert_int_equal(found("viet"), 1);
}

/* ---- large files ---- */

static void no_errand_goes_through_all_messages_or_all_changes(void **state)
{
    (void)state;
    node->inbox[0].marker = node->bob_read = message_id_make(ground.now_ms - 1, 0, &world.garden);
    device_opens_unseen();
    file_gets("UPDATE conversation SET seen = marker;" UP_TO(
        1000) "INSERT INTO message (conversation, id, state, countable, row) SELECT id, CAST(x'00' "
              "|| printf('%015d', i) AS BLOB), 0, 0, x'' FROM n, conversation;"
              "INSERT INTO change (post, conversation, behind, kind, value, at_ms, state) SELECT "
              "-number, conversation, 0, 0, x'', 0, 3 FROM message");
    device_shows();
    says("bob", "his");
    OK(queue("hers", NULL));
    settle();
    world.is_mute = true;
    OK(columba_store_react(store, message_at(0)->number, "x"));
    OK(columba_store_mark_read(store, "garden", NULL));
    pass(SECOND);
    file_gets("DELETE FROM change");
    assert_int_equal(status_now().queued, 0);
    for (unsigned i = 0; i < store->database.statement_count; i++) {
        sqlite3_stmt *statement = store->database.statements[i].prepared;
        if (sqlite3_stmt_status(statement, SQLITE_STMTSTATUS_VM_STEP, 0) >
            1000 * sqlite3_stmt_status(statement, SQLITE_STMTSTATUS_RUN, 0)) {
            fail_msg("%s", sqlite3_sql(statement));
        }
    }
}

/* ---- the end, and what has gone meanwhile ---- */

static void a_program_may_end_while_its_store_seeks_a_node_or_makes_a_conversation(void **state)
{
    (void)state;
    world.held_type = MESSAGE_CONVERSATION_CREATE;
    for (unsigned is_connected = 0; is_connected < 2; is_connected++) {
        store = opened(client);
        OK(columba_store_send(store, &(struct columba_message_send){.to_user = "dan"}, NULL));
        if (is_connected) {
            settle();
        }
        struct columba_client *next = hasty_client(NULL);
        ground.statements = 0;
        columba_client_destroy(client);
        assert_int_equal(ground.statements + store->follower.retry.failures +
                             store->senders[0].retry.failures,
                         0);
        client = next; /* the old one is freed with its store */
        device_closes();
    }
}

static void the_answer_to_a_deletion_finds_its_message_gone_and_takes_no_other(void **state)
{
    (void)state;
    device_opens();
    for (unsigned only_for_me = 0; only_for_me < 2; only_for_me++) {
        const struct id own = says("alice", "own");
        settle();
        world.held_type = MESSAGE_CHANGE;
        OK(columba_store_delete(store, message_at(0)->number, only_for_me));
        settle();
        happens_in("garden", HAPPENED_HIDING, &own);
        arrive();
        SHOWS("hello< ");
        assert_true(status_now().queued == 0 && status_now().error.code == COLUMBA_ERROR_OK);
    }
}

static void a_list_fetches_what_it_lacks_whichever_allocation_fails(void **state)
{
    (void)state;
    device_opens_unseen();
    for (unsigned nth = 1, left = 0; left == 0; nth++) {
        struct columba_list *list = columba_store_messages(store, "yard", 0);
        ground.allocations_left = nth;
        columba_list_update(list, NULL);
        left = ground.allocations_left;
        ground.allocations_left = 0;
        columba_list_update(list, NULL);
        pass(SECOND);
        assert_int_equal(asked(MESSAGE_HISTORY_READ), 1);
        columba_list_destroy(list);
        file_gets("DELETE FROM span");
    }
}

static void a_damaged_change_or_conversation_holds_up_no_other(void **state)
{
    (void)state;
    device_opens_unseen();
    file_gets(
        "INSERT INTO change (post, conversation, behind, kind, value, at_ms, state) VALUES (0, "
        "x'ffffffffffffffffffffffffffffffff', 0, 0, x'', 0, 1), (0, x'01', 0, 0, x'', 0, 1)");
    OK(queue("hi", NULL));
    pass(SECOND);
    assert_true(asked(MESSAGE_SEND) == 1 && asked(MESSAGE_CHANGE) == 0);
}

static void a_failed_message_keeps_all_but_its_text_when_that_is_changed(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {
        .media_bytes = 7, .lifetime_s = 70000, .reply_to = id_out(&node->rows[0].message)};
    const struct columba_message_send send = {
        .to = "garden", .type = COLUMBA_TYPE_IMAGE, .media_url = "heron:1", .envelope = &envelope};
    uint64_t number;
    columba_client_destroy(client);
    client = hasty_client(key_one);
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    OK(columba_store_send(store, &send, &number));
    pass(SECOND);
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    OK(columba_store_edit(store, number, "new", 3));
    settle();
    const struct columba_message *it = &message_at(0)->message;
    SHOWS("hello< newv ");
    assert_string_equal(it->media_url, "heron:1");
    assert_true(it->type == COLUMBA_TYPE_IMAGE && it->envelope->media_bytes == 7 &&
                it->is_encrypted);
    assert_memory_equal(&it->envelope->reply_to, &envelope.reply_to, ID_BYTES);
    assert_true(it->created_at_ms == ground.now_ms &&
                it->expires_at_ms == ground.now_ms + 70000 * SECOND);
}

static void a_message_without_a_body_is_the_users_own_by_its_id(void **state)
{
    (void)state;
    device_opens();
    for (unsigned is_own = 0; is_own < 2; is_own++) {
        const struct id id = says(is_own ? "alice" : "bob", "x");
        row_at_node(&id)->size = 0;
        settle();
        assert_int_equal(message_at(0)->state,
                         is_own ? COLUMBA_MESSAGE_STORED : COLUMBA_MESSAGE_RECEIVED);
        assert_int_equal(garden()->unread, 2);
    }
}

static void what_is_over_takes_no_row_and_hides_none_behind_it(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.lifetime_s = 1};
    says("bob", "x one");
    says("bob", "x two");
    device_opens();
    pass(1);
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    OK(columba_store_send(store,
                          &(struct columba_message_send){
                              .to = "garden", .body = "x", .body_bytes = 1, .envelope = &envelope},
                          NULL));
    pass(2 * SECOND);
    struct columba_list *const lists[] = {columba_store_messages(store, "garden", 1),
                                          columba_store_search(store, "x", NULL, 1)};
    for (size_t i = 0; i < COUNT(lists); i++) {
        assert_string_equal(shown(lists[i]), "x two< ");
        assert_true(columba_list_has_more(lists[i]));
        columba_list_destroy(lists[i]);
    }
}

static int rows_in(const char *sql)
{
    int count = 0;
    database_begin(&store->database, DATABASE_READ);
    for (sqlite3_stmt *row = database_ask(&store->database, sql, NO_VALUES);
         database_row(&store->database, row);) {
        count++;
    }
    OK(database_end(&store->database));
    return count;
}

/* How often the inbox, the title, history and the members are asked for then. */
static void each_kind_of_news_has_that_read_anew_which_it_may_have_changed(void **state)
{
    (void)state;
    static const struct {
        enum happening kind;
        const char *asked;
    } cases[] = {{HAPPENED_TYPING, "0000"}, {HAPPENED_READ, "0001"}, {HAPPENED_MARKER, "0000"},
                 {HAPPENED_CHOICE, "1000"}, {HAPPENED_ACT, "0100"},  {HAPPENED_CHANNEL, "0020"},
                 {HAPPENED_HIDING, "0000"}, {HAPPENED_LEFT, "0120"}, {HAPPENED_JOINED, "1120"}};
    const struct id own = says("alice", "hi"), his = says("bob", "his");
    device_opens();
    for (size_t i = 0; i < COUNT(cases); i++) {
        char counts[50];
        memset(world.asked, 0, sizeof(world.asked));
        happens(cases[i].kind, i < 2 ? "bob" : "alice",
                cases[i].kind == HAPPENED_HIDING ? &his : &own);
        pass(100);
        snprintf(counts, sizeof(counts), "%u%u%u%u", asked(MESSAGE_INBOX_READ),
                 asked(MESSAGE_CONVERSATION_GET), asked(MESSAGE_HISTORY_READ),
                 asked(MESSAGE_MEMBERS_READ));
        assert_string_equal(counts, cases[i].asked);
        assert_int_equal(found("hi "), 1);
    }
    name_keep(slice_of_text("yard"));
    happens(HAPPENED_READ, "bob", &own);
    group_events[group_event_count - 1].conversation = conversation_named("yard");
    node->inbox[0].has_unread = false;
    node->has_gap = true;
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 3); /* one compares the stored messages */
    assert_int_equal(rows_in("SELECT 1 FROM conversation"), 1);
}

static void what_is_to_be_read_anew_stays_so_whatever_else_changes_meanwhile(void **state)
{
    (void)state;
    listed("yard", written("yard", text_by("bob", "weeds")), 1);
    device_opens();
    world.held_type = MESSAGE_CONVERSATION_GET;
    happens_in("garden", HAPPENED_ACT, NULL);
    strcpy(node->title, "Roses");
    happens_in("garden", HAPPENED_ACT, NULL);
    happens_in("yard", HAPPENED_ACT, NULL);
    arrive();
    assert_string_equal(garden()->title, "Roses");

    world.held_type = MESSAGE_INBOX_READ;
    happens_in("yard", HAPPENED_CHOICE, NULL);
    node->inbox[0].is_pinned = node->has_gap = true;
    settle();
    happens_in("yard", HAPPENED_CHOICE, NULL);
    arrive();
    assert_true(garden()->is_pinned);

    /* And that a title is as it was has to be written down, with pauses. */
    world.held_type = MESSAGE_CONVERSATION_GET;
    happens_in("garden", HAPPENED_ACT, NULL);
    ground.is_full = true;
    asked(MESSAGE_CONVERSATION_GET);
    arrive();
    assert_int_equal(asked(MESSAGE_CONVERSATION_GET), 0);
}

static void the_answer_to_a_deletion_takes_the_text_out_of_the_file(void **state)
{
    (void)state;
    device_opens();
    world.is_mute = true;
    for (unsigned only_for_me = 0; only_for_me < 2; only_for_me++) {
        uint64_t number;
        OK(queue("regret", &number));
        settle();
        world.refusals[MESSAGE_CHANGE].error = ERR_NOT_ALLOWED;
        OK(columba_store_delete(store, number, only_for_me));
        settle();
        world.refusals[MESSAGE_CHANGE].error = COLUMBA_OK;
        goes_offline();
        OK(columba_store_retry(store, number));
        settle();
        SHOWS("hello< v ");
        ground.is_offline = false;
        until_asked(MESSAGE_CHANGE);
        assert_int_equal(rows_in("SELECT 1 FROM message WHERE instr(row, CAST('regret' AS BLOB)) "
                                 "UNION SELECT 1 FROM change"),
                         0);
        assert_string_equal(message_at(0)->message.from, "alice");
    }
}

static void a_message_that_comes_deleted_was_never_unread(void **state)
{
    (void)state;
    const struct id gone = written("garden", text_by("bob", "gone"));
    strcpy(row_at_node(&gone)->deleted_sender, "bob");
    device_opens();
    assert_true(message_at(0)->message.is_deleted && garden()->unread == 1);
}

static void what_waits_has_no_holes_between_and_one_page_is_fetched_at_a_time(void **state)
{
    (void)state;
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    world.held_type = MESSAGE_HISTORY_READ;
    device_opens();
    asked(MESSAGE_HISTORY_READ);
    OK(queue("1", NULL) || queue("2", NULL) || queue("3", NULL));
    settle();
    assert_true(!message_at(0)->is_hole_before && message_at(2)->is_hole_before);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
}

static void a_damaged_cursor_is_given_up_and_histories_are_read_anew(void **state)
{
    (void)state;
    static const char *const damages[] = {"UPDATE owner SET cursor = cursor",
                                          "UPDATE owner SET cursor = 'no cursor'",
                                          "UPDATE owner SET cursor = zeroblob(4097)"};
    device_opens();
    for (size_t i = 0; i < COUNT(damages); i++) {
        file_gets(damages[i]);
        device_closes();
        asked(MESSAGE_HISTORY_READ);
        device_opens();
        assert_int_equal(status_now().state, COLUMBA_STORE_LIVE);
        assert_int_equal(asked(MESSAGE_HISTORY_READ) > 0, i > 0);
    }
}

static void nothing_leaves_unsealed_whichever_allocation_fails(void **state)
{
    (void)state;
    columba_client_destroy(client);
    client = hasty_client(key_one);
    device_opens_unseen();
    world.is_mute = true;
    for (unsigned nth = 1, left = 0; left == 0; nth++) {
        ground.allocations_left = nth;
        queue("canary", NULL);
        left = ground.allocations_left;
        ground.allocations_left = 0;
        pass(SECOND);
        assert_int_equal(status_now().queued + status_now().failed, 0);
    }
    for (size_t i = 0; i < node->row_count; i++) {
        assert_null(memmem(node->rows[i].content, node->rows[i].size, "canary", 6));
    }
}

static void what_comes_sealed_by_the_applications_key_is_found(void **state)
{
    (void)state;
    columba_client_destroy(client);
    client = hasty_client(key_one);
    device_opens();
    struct columba_future *sent =
        columba_send(client,
                     &(struct columba_message_send){
                         .from = "bob", .to = "garden", .body = "word", .body_bytes = 4},
                     NULL);
    settle();
    OK(finish(sent));
    assert_true(message_at(0)->message.is_encrypted && found("word") == 1);
}

static void a_count_falls_no_lower_than_none_and_puts_no_other_conversations_in_doubt(void **state)
{
    (void)state;
    node->inbox[0].unread = 0;
    listed("yard", message_id_make(ground.now_ms + MINUTE, 0, &world.garden), 1);
    device_opens();
    asked(MESSAGE_INBOX_READ);
    bob_changes(&node->rows[0].message, CHANGE_DELETION, slice_of(NULL, 0));
    says("bob", "later");
    settle();
    assert_true(asked(MESSAGE_INBOX_READ) == 0 && garden()->unread == 1);
    assert_int_equal(rows_in("SELECT 1 FROM conversation WHERE unread < 0"), 0);
}

static void older_messages_that_are_shown_elsewhere_keep_none_from_going(void **state)
{
    (void)state;
    world.open.keep_messages = 1;
    device_opens();
    for (unsigned i = 0; i < 102; i++) {
        said_in(i < 100 ? "garden" : "yard", text_by("bob", i < 100 ? "x" : "weeds"));
    }
    pass(11 * SECOND);
    assert_int_equal(found("weeds"), 1);
}

static void a_change_is_shown_on_its_way_as_it_leaves(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SYNC].error = ERR_UNLINKED; /* nothing else rings */
    says("bob", "last");
    settle();
    goes_offline();
    OK(columba_store_react(store, message_at(0)->number, "x"));
    settle();
    ground.is_offline = false;
    world.held_type = MESSAGE_CHANGE;
    until_asked(MESSAGE_CHANGE);
    assert_int_equal(message_at(0)->change, COLUMBA_MESSAGE_SENDING);
}

int test_store_timed_limits(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(each_errand_is_for_its_conversation_by_the_longest_name),
        TIMED_TEST(only_the_conversation_is_read_anew_where_something_has_happened),
        TIMED_TEST(the_longest_name_is_blocked_told_and_let_go),
        TIMED_TEST(sixteen_with_the_longest_names_write_and_stop_each_at_their_time),
        TIMED_TEST(writing_counts_again_a_second_and_a_half_after_ones_own_message),
        TIMED_TEST(a_direct_conversation_shows_neither_a_title_nor_a_third_users_name),
        TIMED_TEST(a_file_says_whose_it_is_and_of_which_format),
        TIMED_TEST(a_file_far_down_is_locked_sealed_and_sealed_anew),
        TIMED_TEST(counts_and_times_are_kept_however_high_they_are),
        TIMED_TEST(no_list_has_more_than_ten_thousand_rows),
        TIMED_TEST(a_message_is_too_old_from_its_millisecond_on),
        TIMED_TEST(each_bound_holds_beside_the_others_in_every_conversation),
        TIMED_TEST(a_search_takes_any_signs),
        TIMED_TEST(no_errand_goes_through_all_messages_or_all_changes),
        TIMED_TEST(a_program_may_end_while_its_store_seeks_a_node_or_makes_a_conversation),
        TIMED_TEST(the_answer_to_a_deletion_finds_its_message_gone_and_takes_no_other),
        TIMED_TEST(a_list_fetches_what_it_lacks_whichever_allocation_fails),
        TIMED_TEST(a_damaged_change_or_conversation_holds_up_no_other),
        TIMED_TEST(a_failed_message_keeps_all_but_its_text_when_that_is_changed),
        TIMED_TEST(a_message_without_a_body_is_the_users_own_by_its_id),
        TIMED_TEST(what_is_over_takes_no_row_and_hides_none_behind_it),
        TIMED_TEST(each_kind_of_news_has_that_read_anew_which_it_may_have_changed),
        TIMED_TEST(what_is_to_be_read_anew_stays_so_whatever_else_changes_meanwhile),
        TIMED_TEST(the_answer_to_a_deletion_takes_the_text_out_of_the_file),
        TIMED_TEST(a_message_that_comes_deleted_was_never_unread),
        TIMED_TEST(what_waits_has_no_holes_between_and_one_page_is_fetched_at_a_time),
        TIMED_TEST(a_damaged_cursor_is_given_up_and_histories_are_read_anew),
        TIMED_TEST(nothing_leaves_unsealed_whichever_allocation_fails),
        TIMED_TEST(what_comes_sealed_by_the_applications_key_is_found),
        TIMED_TEST(a_count_falls_no_lower_than_none_and_puts_no_other_conversations_in_doubt),
        TIMED_TEST(older_messages_that_are_shown_elsewhere_keep_none_from_going),
        TIMED_TEST(a_change_is_shown_on_its_way_as_it_leaves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
