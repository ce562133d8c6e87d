/* What a store makes of what comes, what it asks for because of that, and what it lets go. */
#include "store_timed_world.h"

#include "base/random.h"
#include "client/store/internal.h"

static void device_is_at_rest(void)
{
    device_opens();
    pass(SECOND);
    memset(world.asked, 0, sizeof(world.asked));
}

/* ---- the session ---- */

static void where_nothing_happens_nothing_is_done(void **state)
{
    (void)state;
    says("alice", "nobody reads this");
    device_is_at_rest();
    const unsigned rings = world.rings, commits = ground.commits;
    pass(MINUTE);
    assert_in_range(asked(MESSAGE_MEMBERS_READ), 11, 12); /* a receipt may have been lost */
    assert_int_equal(asked(MESSAGE_HISTORY_READ) + asked(MESSAGE_INBOX_READ) +
                         asked(MESSAGE_CONVERSATION_GET) + asked(MESSAGE_CONTACTS_READ),
                     0);
    assert_int_equal(world.rings, rings);
    assert_int_equal(ground.commits, commits);
    const unsigned statements = ground.statements;
    assert_int_equal(columba_list_update(world.messages.list, NULL), 0);
    assert_int_equal(ground.statements, statements);

    /* Of a title that is as it was nobody is told. */
    world.held_type = MESSAGE_CONVERSATION_GET;
    happens(HAPPENED_ACT, "bob", NULL);
    settle();
    world.rings = 0;
    arrive();
    assert_int_equal(world.rings, 0);
}

static void a_device_goes_on_where_it_was_in_the_cluster_that_it_was_in(void **state)
{
    (void)state;
    says("bob", "one");
    says("bob", "two");
    device_opens_unseen();
    device_closes();
    device_opens_unseen();
    assert_int_equal(world.begun_at, 2);
    assert_int_equal(status_now().state, COLUMBA_STORE_LIVE);
    device_closes();
    static const char *const moves[] = {"UPDATE owner SET cluster = 'tes' WHERE cluster = 'test'",
                                        "UPDATE owner SET cluster = 'tests'",
                                        "UPDATE owner SET cluster = 'tesT'",
                                        "UPDATE owner SET cluster = 'test\nkeyspace'"};
    for (size_t i = 0; i < COUNT(moves); i++) {
        file_do(moves[i]);
        device_opens_unseen();
        assert_int_equal(status_now().state, COLUMBA_STORE_STOPPED);
        assert_int_equal(status_now().error.code, COLUMBA_ERROR_WRONG_CLUSTER);
        device_closes();
    }
}

static void a_device_that_was_displaced_or_unlinked_asks_no_more(void **state)
{
    (void)state;
    static const enum columba_error reasons[] = {ERR_DISPLACED, ERR_UNLINKED};
    for (size_t i = 0; i < COUNT(reasons); i++) {
        world.refusals[MESSAGE_SYNC].error = COLUMBA_OK;
        device_opens_unseen();
        world.refusals[MESSAGE_SYNC].error = reasons[i];
        says("bob", "last");
        settle();
        assert_int_equal(status_now().state, COLUMBA_STORE_STOPPED);
        assert_int_equal(status_now().error.code, reasons[i]);
        device_closes();
    }
}

static void news_wait_for_room_and_end_at_a_damaged_file(void **state)
{
    (void)state;
    device_is_at_rest();
    ground.is_full = true;
    says("bob", "one");
    settle();
    assert_int_equal(status_now().state, COLUMBA_STORE_OFFLINE);
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_DISK_FULL);
    ground.is_full = false;
    pass(SECOND);
    SHOWS("hello< one< ");

    ground.is_damaged = true;
    assert_int_equal(status_now().state, COLUMBA_STORE_STOPPED);
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_CORRUPT);
    says("bob", "two");
    settle();
    assert_non_null(strstr(columba_store_error(store), ".recover")); /* of the lists */
    ground.is_damaged = false;
    assert_int_equal(status_now().state, COLUMBA_STORE_STOPPED);
}

static void all_that_has_waited_leaves_when_a_node_is_reached(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens();
    const struct columba_id hello = id_out(&node->rows[0].message);
    OK(columba_store_mark_read(store, "garden", &hello));
    OK(columba_store_block(store, "eve", true));
    OK(columba_store_block(store, "mallory", true));
    OK(queue("hi", NULL));
    pass(MINUTE);
    ground.is_offline = false;
    until_asked(MESSAGE_SYNC);
    assert_int_equal(asked(MESSAGE_MARK_READ) + asked(MESSAGE_CONTACT_SET) + asked(MESSAGE_SEND),
                     4);
}

/* ---- what is unread ---- */

static void what_is_deleted_hidden_or_read_elsewhere_is_not_unread(void **state)
{
    (void)state;
    const struct id one = written("garden", text_by("bob", "one"));
    const struct id two = written("garden", text_by("bob", "two"));
    node->inbox[0].last = written("garden", text_by("bob", "three"));
    node->inbox[0].unread = 4;
    device_is_at_rest();
    bob_changes(&two, CHANGE_REACTION, slice_of("\0x", 2));
    settle();
    assert_int_equal(garden()->unread, 4);
    assert_int_equal(asked(MESSAGE_INBOX_READ), 0);
    bob_changes(&two, CHANGE_DELETION, slice_of(NULL, 0));
    node->inbox[0].unread--;
    settle();
    assert_int_equal(garden()->unread, 3);
    assert_int_equal(asked(MESSAGE_INBOX_READ), 1);
    happens(HAPPENED_HIDING, "alice", &one);
    settle();
    assert_int_equal(garden()->unread, 2);
    const struct id four = says("bob", "four");
    happens(HAPPENED_MARKER, "alice", &four);
    settle();
    assert_int_equal(garden()->unread, 0);
    assert_int_equal(asked(MESSAGE_INBOX_READ), 0);
}

/* Pages of one row; what was asked for last. */
static struct message_inbox_read inbox_asked;

static bool inbox_by_rows(struct fake_node *whose, const struct message *request,
                          struct message *answer)
{
    if (request->type != MESSAGE_INBOX_READ) {
        return false;
    }
    inbox_asked = request->inbox_read;
    inbox_asked.limit = 1;
    *answer = fake_inbox(whose, &inbox_asked);
    return true;
}

static void the_inbox_is_read_page_by_page_and_a_new_conversation_alone(void **state)
{
    (void)state;
    struct content old = text_by("bob", "older");
    old.created_at_ms = ground.now_ms - MINUTE;
    listed("yard", written("yard", old), 1);
    world.script = inbox_by_rows;
    device_opens();
    assert_int_equal(asked(MESSAGE_INBOX_READ), 2);
    assert_string_equal(
        columba_list_conversation(world.conversations.list, 1)->newest->message.body, "older");

    /* After a gap it begins anew, wherever it was. */
    world.held_type = MESSAGE_INBOX_READ;
    node->has_gap = true;
    settle();
    node->inbox[0].muted_until_ms = 7;
    strcpy(node->title, "Roses");
    happens(HAPPENED_DELIVERED, "bob", NULL);
    settle();
    node->has_gap = true;
    settle();
    arrive();
    assert_int_equal(garden()->muted_until_ms, 7);
    assert_string_equal(garden()->title, "Roses");

    asked(MESSAGE_INBOX_READ);
    listed("offer", said_in("offer", text_by("eve", "buy")), 1)->is_request = true;
    settle();
    assert_int_equal(asked(MESSAGE_INBOX_READ), 1);
    assert_memory_equal(&inbox_asked.conversation, &node->inbox[2].conversation, ID_BYTES);
    assert_int_equal(world.conversations.count, 2);
}

static void a_conversation_has_its_time_before_any_message_is_here(void **state)
{
    (void)state;

    device_opens_unseen();
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_UNAVAILABLE;
    device_shows();
    assert_int_equal(columba_list_conversation(world.conversations.list, 0)->active_ms,
                     ground.now_ms);
    assert_true(columba_list_has_more(world.messages.list));
}

/* ---- names ---- */

static void a_title_that_changes_while_it_is_asked_for_is_asked_for_again(void **state)
{
    (void)state;
    device_is_at_rest();
    for (unsigned by_gap = 0; by_gap < 2; by_gap++) {
        world.held_type = MESSAGE_CONVERSATION_GET;
        happens(HAPPENED_ACT, "bob", NULL);
        settle();
        strcpy(node->title, by_gap ? "Tulips" : "Roses");
        node->has_gap = by_gap;
        happens(by_gap ? HAPPENED_DELIVERED : HAPPENED_ACT, "bob", NULL);
        settle();
        assert_int_equal(asked(MESSAGE_CONVERSATION_GET), 1);
        arrive();
        assert_int_equal(asked(MESSAGE_CONVERSATION_GET), 1);
        assert_string_equal(garden()->title, node->title);
    }
    /* News do not cut a pause short. */
    world.refusals[MESSAGE_CONVERSATION_GET].error = ERR_UNAVAILABLE;
    for (unsigned i = 0; i < 2; i++) {
        happens(HAPPENED_ACT, "bob", NULL);
        pass(20);
    }
    assert_int_equal(asked(MESSAGE_CONVERSATION_GET), 1);
}

static void a_direct_conversation_is_called_by_the_other_user_however_long_that_name_is(
    void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 1] = "", direct[sizeof(name)];
    memset(name, 'b', COLUMBA_NAME_MAX_BYTES);
    assert_true(columba_direct_name("alice", name, direct));
    device_opens();
    said_in(direct, text_by("alice", "from her laptop"));
    said_in(direct, text_by(name, "from him"));
    said_in(direct, text_by("eve", "does not make it hers"));
    says("bob", "in a group");
    settle();
    assert_string_equal(columba_list_conversation(world.conversations.list, 0)->title, "garden");
    assert_string_equal(columba_list_conversation(world.conversations.list, 1)->title, name);
    assert_true(columba_direct_name("alice", "dan", direct));
    said_in(direct, text_by("dan", "a short name stands in that of the conversation"));
    settle();
    assert_string_equal(columba_list_conversation(world.conversations.list, 0)->title, "dan");
    pass(10);
    const struct columba_message_send send = {.to_user = "carol", .body = "hi", .body_bytes = 2};
    OK(columba_store_send(store, &send, NULL));
    settle();
    assert_string_equal(columba_list_conversation(world.conversations.list, 0)->title, "carol");
    assert_int_equal(asked(MESSAGE_CONVERSATION_CREATE), 1);
}

/* ---- signals ---- */

static void writes(const char *name, uint64_t for_ms)
{
    happens(HAPPENED_TYPING, name, NULL);
    pass(for_ms);
}

static void each_who_writes_is_shown_for_ten_seconds_or_until_their_message(void **state)
{
    (void)state;
    device_is_at_rest();
    writes("bob", 2 * SECOND);
    writes("carol", 2 * SECOND);
    writes("dan", 2 * SECOND);
    assert_string_equal(garden()->typing, "bob, carol, dan");
    writes("carol", 4 * SECOND - 1);
    assert_string_equal(garden()->typing, "bob, carol, dan");
    pass(1);
    assert_string_equal(garden()->typing, "carol, dan");
    pass(4 * SECOND);
    assert_string_equal(garden()->typing, "carol");
    says("carol", "here");
    writes("carol", 2 * SECOND); /* it was overtaken */
    assert_string_equal(garden()->typing, "");
    writes("carol", 0);
    assert_string_equal(garden()->typing, "carol");
    writes("car", 0);
    writes("carola", 0);
    assert_int_equal(strlen(garden()->typing), strlen("carol, car, carola"));
}

static struct message_member_row members[3];
static uint32_t member_count;

static bool has_members(struct fake_node *whose, const struct message *request,
                        struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_MEMBERS,
                               .members = {.rows = members, .row_count = member_count}};
    return request->type == MESSAGE_MEMBERS_READ;
}

static void a_message_is_as_far_as_the_last_of_the_others_is(void **state)
{
    (void)state;
    const char *names[] = {"bob", "carol", "alice"};
    qsort(names, COUNT(names), sizeof(names[0]), by_user_id);
    for (size_t i = 0; i < COUNT(names); i++) {
        const struct slice name = slice_of_text(names[i]);
        members[i] = (struct message_member_row){.user = id_of_name(ID_USER, name), .name = name};
    }
    member_count = 0;
    world.script = has_members;
    const struct id own = says("alice", "hi");
    device_is_at_rest();
    SHOWS("hello< hiv "); /* nobody else is there */
    member_count = 3;
    struct message_member_row *one = &members[strcmp(names[0], "alice") == 0];
    struct message_member_row *other = &members[2 - (strcmp(names[2], "alice") == 0)];
    one->read_up_to = other->delivered_up_to = own;
    world.held_type = MESSAGE_MEMBERS_READ;
    happens(HAPPENED_READ, "bob", &own);
    pass(100);
    other->read_up_to = own;
    happens(HAPPENED_READ, "carol", &own);
    settle();
    arrive();
    SHOWS("hello< hid ");
    pass(100);
    SHOWS("hello< hir ");
    says("alice", "more");
    pass(SECOND);
    asked(MESSAGE_MEMBERS_READ);
    pass(SECOND); /* nobody has said anything since */
    assert_int_equal(asked(MESSAGE_MEMBERS_READ), 0);
}

/* ---- whom the user has blocked ---- */

static const char *blocked_there[2];

static bool blocked_by_rows(struct fake_node *whose, const struct message *request,
                            struct message *answer)
{
    static struct message_contact_row row;
    (void)whose;
    if (request->type != MESSAGE_CONTACTS_READ) {
        return false;
    }
    const bool is_first = id_is_zero(&request->contacts_read.after);
    row = (struct message_contact_row){slice_of_text(blocked_there[!is_first]), CONTACT_BLOCKED};
    *answer = (struct message){
        .type = MESSAGE_CONTACTS,
        .contacts = {
            .rows = &row, .row_count = row.name.size > 0, .more = is_first, .next = {{1}}}};
    return true;
}

static void who_is_blocked_elsewhere_is_found_out_every_five_minutes(void **state)
{
    (void)state;
    blocked_there[0] = "carol";
    blocked_there[1] = "bob";
    world.script = blocked_by_rows;
    says("carol", "hers");
    device_opens();
    SHOWS("");
    assert_int_equal(asked(MESSAGE_CONTACTS_READ), 2);
    writes("bob", 0);
    assert_string_equal(garden()->typing, "");
    blocked_there[0] = ""; /* an empty page */
    pass(5 * MINUTE - 1);
    SHOWS("");
    world.held_type = MESSAGE_CONTACTS_READ;
    pass(1);
    arrive();
    SHOWS("hers< ");

    /* What is chosen while the list is read does not wait for the next time. */
    world.script = NULL;
    world.held_type = MESSAGE_CONTACTS_READ;
    OK(columba_store_block(store, "dan", true));
    settle();
    OK(columba_store_block(store, "eve", true));
    arrive();
    assert_string_equal(node->contact_name, "eve");
}

static void half_a_list_of_the_blocked_unblocks_nobody(void **state)
{
    (void)state;
    blocked_there[0] = "carol";
    blocked_there[1] = "bob";
    world.script = blocked_by_rows;
    device_opens();
    world.held_type = MESSAGE_CONTACTS_READ;
    pass(5 * MINUTE);
    world.refusals[MESSAGE_CONTACTS_READ].error = ERR_UNAVAILABLE;
    arrive();
    SHOWS("");
}

/* ---- what the file lacks ---- */

static void without_keys_a_message_that_turns_out_encrypted_is_shown_as_that(void **state)
{
    (void)state;
    struct content sealed = text_by("bob", "noise");
    sealed.type = COLUMBA_TYPE_SECURE;
    device_is_at_rest();
    const struct id id = said_in("garden", sealed);
    const size_t bytes = row_at_node(&id)->size;
    row_at_node(&id)->size = 0;
    settle();
    row_at_node(&id)->size = bytes;
    pass(SECOND);
    assert_int_equal(message_at(0)->message.problem, COLUMBA_ERROR_WRONG_KEY);
}

static void messages_without_a_body_are_asked_for_in_turn_once_all_has_come(void **state)
{
    (void)state;
    const struct id ids[] = {says("bob", "stuck"), says("bob", "gone"), says("bob", "later")};
    const size_t bytes = row_at_node(&ids[2])->size;
    for (size_t i = 0; i < COUNT(ids); i++) {
        row_at_node(&ids[i])->size = 0;
    }
    world.is_behind = true;
    device_opens();
    assert_int_equal(status_now().state, COLUMBA_STORE_CATCHING_UP);
    assert_int_equal(asked(MESSAGE_INBOX_READ), 0);
    row_at_node(&ids[1])->conversation = conversation_named("nowhere");
    row_at_node(&ids[2])->size = bytes;
    asked(MESSAGE_HISTORY_READ);
    pass(SECOND);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
    world.is_behind = false;
    happens(HAPPENED_DELIVERED, "bob", NULL);
    pass(250);
    assert_string_equal(message_at(0)->message.body, "later");
    row_at_node(&ids[0])->size = bytes;
    pass(SECOND);
    assert_string_equal(message_at(2)->message.body, "stuck");
    const struct message_history_read *read = &world.last[MESSAGE_HISTORY_READ].history_read;
    assert_true(read->limit == 1 && read->consistency == COLUMBA_CONSISTENCY_QUORUM);
    assert_memory_equal(&read->reader, &store->user_id, ID_BYTES);
    asked(MESSAGE_HISTORY_READ);
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
}

static void a_list_that_lacks_many_asks_for_them_at_once(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 99; i++) {
        written("yard", text_by("bob", "x"));
    }
    device_is_at_rest();
    struct columba_list *yard = columba_store_messages(store, "yard", 90);
    columba_list_update(yard, NULL);
    assert_string_equal(columba_list_conversation(yard, 0)->title, "yard");
    settle();
    columba_list_update(yard, NULL);
    assert_int_equal(columba_list_count(yard), 90);
    columba_list_set_limit(yard, 0); /* is none */
    assert_int_equal(columba_list_update(yard, NULL), 0);
    columba_list_set_limit(yard, 80);
    assert_int_equal(columba_list_update(yard, NULL), 10);
    columba_list_destroy(yard);
}

#define POINTS 12u

static struct id point(unsigned number)
{
    return (struct id){{[ID_BYTES - 1] = (uint8_t)number}};
}

static void stretches_without_holes_grow_together_and_are_cut(void **state)
{
    (void)state;
    struct database *file;
    bool follows[2][POINTS] = {{false}}; /* the point before it without a hole */
    uint64_t seed = 1;
    device_opens_unseen();
    database_begin(file = &store->database, DATABASE_WRITE);
    for (unsigned turn = 0; turn < 300; turn++) {
        const uint64_t dice = random_split(&seed);
        const unsigned which = dice & 1, from = (dice >> 8 & 0xff) % POINTS;
        const unsigned to = from + (dice >> 16 & 3), how = dice >> 24 & 15;
        const struct id talk = point(100 + which), low = point(from), high = point(to);
        if (how > 3) {
            span_add(file, &talk, &low, &high);
        } else if (how > 0) {
            span_cut(file, &talk, &low);
        } else {
            spans_forget(file, &talk);
        }
        for (unsigned i = 0; i < POINTS; i++) {
            bool *is = &follows[which][i];
            *is = how > 3 ? *is || (i > from && i <= to) : *is && how > 0 && i > from + 1;
        }
        for (unsigned i = 0, begin = 0; i < 2 * POINTS; i++) {
            const struct id whose = point(100 + i / POINTS), at = point(i % POINTS);
            begin = follows[i / POINTS][i % POINTS] ? begin : i % POINTS;
            assert_int_equal(span_begin(file, &whose, &at).bytes[ID_BYTES - 1], begin);
        }
    }
    OK(database_end(file));
}

static void a_stretch_of_old_messages_does_not_pass_for_the_newest(void **state)
{
    (void)state;
    const struct id low = point(1), high = point(2);
    device_opens_unseen();
    database_begin(&store->database, DATABASE_WRITE);
    span_add(&store->database, &world.garden, &low, &high);
    OK(database_end(&store->database));
    struct columba_list *talks = columba_store_conversations(store, 0);
    columba_list_update(talks, NULL);
    settle();
    columba_list_destroy(talks);
    assert_int_equal(found("hello"), 1);
}

static void channels_that_are_too_many_are_read_anew_each_half_minute_while_they_are(void **state)
{
    (void)state;
    node->inbox[0].has_unread = false;
    listed("yard", written("yard", text_by("bob", "no channel")), 1);
    device_is_at_rest();
    says("bob", "told");
    settle();
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
    written("garden", text_by("bob", "untold"));
    node->has_unfollowed = true;
    happens(HAPPENED_DELIVERED, "bob", NULL);
    settle();
    SHOWS("hello< told< untold< ");
    pass(SECOND);
    asked(MESSAGE_HISTORY_READ);
    pass(MINUTE + 5 * SECOND);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 4); /* twice, by each of the two lists */
    said_in("yard", text_by("bob", "no mention"));
    settle();
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
    static const enum happening others[] = {HAPPENED_JOINED, HAPPENED_CHANNEL};
    for (size_t i = 0; i < COUNT(others); i++) { /* may be too many now */
        world.sessions = 0;
        happens(others[i], "alice", NULL);
        pass(SECOND);
        assert_int_equal(world.sessions, 1);
    }

    node->has_unfollowed = false;
    world.sessions = 0;
    happens(HAPPENED_LEFT, "alice", NULL);
    pass(SECOND);
    assert_int_equal(world.sessions, 1);
    asked(MESSAGE_HISTORY_READ);
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
}

/* ---- what leaves the file ---- */

static void a_message_whose_time_is_over_is_found_and_counted_no_more(void **state)
{
    (void)state;
    struct content brief = text_by("bob", "brief");
    struct content lasting = text_by("bob", "lasting");
    brief.lifetime_s = 5;
    lasting.lifetime_s = 50;
    device_opens();
    said_in("yard", lasting);
    pass(11 * SECOND);
    said_in("garden", brief);
    pass(5 * SECOND - 1);
    assert_int_equal(garden()->unread, 2);
    assert_int_equal(found("brief"), 1);
    ground.now_ms++;
    library_now(client);
    assert_int_equal(found("brief"), 0); /* before the store has had its turn */
    settle();
    assert_int_equal(garden()->unread, 1);
    SHOWS("hello< ");
}

static void what_is_over_leaves_as_the_store_opens_a_hundred_at_a_time(void **state)
{
    (void)state;
    struct content brief = text_by("bob", "brief");
    brief.lifetime_s = 5;
    for (unsigned i = 0; i < 101; i++) {
        said_in("garden", brief);
    }
    device_opens_unseen();
    device_closes();
    ground.now_ms += MINUTE;
    store = opened(client);
    OK(columba_store_set_draft(store, "garden", "this does not put it off"));
    for (uint64_t left = 2; left-- > 0; ground.now_ms += 10) {
        settle();
        database_begin(&store->database, DATABASE_READ);
        sqlite3_stmt *count =
            database_ask(&store->database, "SELECT count(*) FROM message", NO_VALUES);
        assert_true(database_row(&store->database, count));
        assert_int_equal(column_number(count, 0), left);
        database_enough(count);
        OK(database_end(&store->database));
    }
}

static bool files_have(const char *text)
{
    static char bytes[4 * MIB];
    char name[128];
    size_t size = 0;
    for (unsigned i = 0; i < 2; i++) {
        snprintf(name, sizeof(name), "%s%s", path, i == 0 ? "" : "-wal");
        FILE *file = fopen(name, "r");
        size += fread(bytes + size, 1, sizeof(bytes) - size, file);
        fclose(file);
    }
    return memmem(bytes, size, text, strlen(text)) != NULL;
}

static void words_that_are_gone_are_overwritten_once_a_minute(void **state)
{
    (void)state;
    const struct id first = says("bob", "xylophone"), second = says("bob", "quagmire");
    device_is_at_rest();
    bob_changes(&first, CHANGE_DELETION, slice_of(NULL, 0));
    for (unsigned i = 0; i < 10; i++) {
        says("bob", "talk does not put it off");
        pass(SECOND / 10);
    }
    assert_false(files_have("xylophone"));
    bob_changes(&second, CHANGE_DELETION, slice_of(NULL, 0));
    pass(SECOND);
    assert_true(files_have("quagmire"));
    pass(MINUTE);
    assert_false(files_have("quagmire"));
    const struct id hidden = says("bob", "jukebox");
    happens(HAPPENED_HIDING, "alice", &hidden);
    pass(MINUTE + SECOND);
    assert_false(files_have("jukebox"));
    says("alice", "ZEPPELIN");
    settle();
    assert_true(files_have("zeppelin"));
    OK(columba_store_edit(store, message_at(0)->number, "plane", 5));
    pass(MINUTE + SECOND);
    assert_false(files_have("zeppelin"));

    static char pages[50000];
    uint64_t number;
    memset(pages, '~', sizeof(pages) - 1);
    goes_offline();
    OK(queue(pages, &number));
    OK(columba_store_cancel(store, number));
    pass(MINUTE + SECOND);
    assert_false(files_have("~~~~~~~~"));
}

static void an_edited_message_keeps_its_first_text_and_its_newest_until_it_is_deleted(void **state)
{
    (void)state;
    says("alice", "xylophone");
    device_is_at_rest();
    const uint64_t number = message_at(0)->number;
    OK(columba_store_edit(store, number, "quagmire", 8));
    settle();
    OK(columba_store_edit(store, number, "jukebox", 7));
    pass(MINUTE + SECOND);
    assert_int_equal(found("xylophone"), 0);
    assert_true(files_have("xylophone") && files_have("jukebox"));
    assert_false(files_have("quagmire"));
    OK(columba_store_delete(store, number, false));
    pass(MINUTE + SECOND);
    assert_false(files_have("xylophone") || files_have("jukebox"));
}

/* With a day between each two, and the last one today. */
static void bob_has_written(const char *conversation, unsigned count, const char *text)
{
    struct content content = text_by("bob", text);
    for (uint64_t days = count; days-- > 0;) {
        content.created_at_ms = ground.now_ms - days * DAY - 10 - group_event_count;
        said_in(conversation, content);
    }
}

static void the_oldest_go_where_there_are_too_many_and_stay_unread(void **state)
{
    (void)state;
    struct content first = text_by("bob", "first");
    first.created_at_ms = ground.now_ms - UINT64_C(300) * DAY;
    world.open.keep_messages = 2;
    listed("yard", written("yard", first), 0);
    device_opens();
    bob_has_written("yard", 210, "weeds");
    bob_has_written("garden", 4, "roses");
    pass(9 * SECOND);
    assert_int_equal(found("weeds"), 50); /* it is not looked after at each change */
    pass(SECOND);
    for (unsigned i = 0; i < 3; i++) { /* nor put off by more of them */
        happens(HAPPENED_DELIVERED, "bob", NULL);
        pass(100);
    }
    assert_int_equal(found("weeds"), 2);
    assert_int_equal(found("roses"), 4); /* they are shown */
    struct columba_list *yard = columba_store_messages(store, "yard", 0);
    columba_list_update(yard, NULL);
    assert_int_equal(columba_list_conversation(yard, 0)->unread, 210);
    assert_true(columba_list_message(yard, 1)->is_hole_before);
    columba_list_destroy(yard);
}

static void the_oldest_go_also_when_nothing_follows_a_burst(void **state)
{
    (void)state;
    world.open.keep_messages = 2;
    listed("yard", written("yard", text_by("bob", "first")), 0);
    device_opens();
    for (unsigned i = 0; i < 5; i++) {
        said_in("yard", text_by("bob", "weeds"));
    }
    pass(SECOND);
    assert_int_equal(found("weeds"), 5);
    pass(20 * SECOND);
    assert_int_equal(found("weeds"), 2);
}

static void the_oldest_go_where_they_are_too_old_or_the_file_too_large(void **state)
{
    (void)state;
    static const struct {
        uint32_t days;
        uint64_t bytes;
        size_t kept;
    } bounds[] = {{0, 100 * MIB, 6},  {0, UINT64_C(1) << 32 | 1, 6},
                  {UINT32_MAX, 0, 6}, {50, 0, 6},
                  {3, 0, 3},          {0, 1, 1}};
    listed("yard", (struct id){{0}}, 0);
    bob_has_written("yard", 6, "weeds");
    for (size_t i = 0; i < COUNT(bounds); i++) {
        world.open.keep_days = bounds[i].days;
        world.open.keep_bytes = bounds[i].bytes;
        device_opens_unseen();
        assert_int_equal(found("weeds"), bounds[i].kept);
        pass(20 * SECOND);
        says("bob", "more");
        pass(SECOND);
        assert_int_equal(found("weeds"), bounds[i].kept);
        device_closes();
    }
}

int test_store_timed_news(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(where_nothing_happens_nothing_is_done),
        TIMED_TEST(a_device_goes_on_where_it_was_in_the_cluster_that_it_was_in),
        TIMED_TEST(a_device_that_was_displaced_or_unlinked_asks_no_more),
        TIMED_TEST(news_wait_for_room_and_end_at_a_damaged_file),
        TIMED_TEST(all_that_has_waited_leaves_when_a_node_is_reached),
        TIMED_TEST(what_is_deleted_hidden_or_read_elsewhere_is_not_unread),
        TIMED_TEST(the_inbox_is_read_page_by_page_and_a_new_conversation_alone),
        TIMED_TEST(a_conversation_has_its_time_before_any_message_is_here),
        TIMED_TEST(a_title_that_changes_while_it_is_asked_for_is_asked_for_again),
        TIMED_TEST(a_direct_conversation_is_called_by_the_other_user_however_long_that_name_is),
        TIMED_TEST(each_who_writes_is_shown_for_ten_seconds_or_until_their_message),
        TIMED_TEST(a_message_is_as_far_as_the_last_of_the_others_is),
        TIMED_TEST(who_is_blocked_elsewhere_is_found_out_every_five_minutes),
        TIMED_TEST(half_a_list_of_the_blocked_unblocks_nobody),
        TIMED_TEST(without_keys_a_message_that_turns_out_encrypted_is_shown_as_that),
        TIMED_TEST(messages_without_a_body_are_asked_for_in_turn_once_all_has_come),
        TIMED_TEST(a_list_that_lacks_many_asks_for_them_at_once),
        TIMED_TEST(stretches_without_holes_grow_together_and_are_cut),
        TIMED_TEST(a_stretch_of_old_messages_does_not_pass_for_the_newest),
        TIMED_TEST(channels_that_are_too_many_are_read_anew_each_half_minute_while_they_are),
        TIMED_TEST(a_message_whose_time_is_over_is_found_and_counted_no_more),
        TIMED_TEST(what_is_over_leaves_as_the_store_opens_a_hundred_at_a_time),
        TIMED_TEST(words_that_are_gone_are_overwritten_once_a_minute),
        TIMED_TEST(an_edited_message_keeps_its_first_text_and_its_newest_until_it_is_deleted),
        TIMED_TEST(the_oldest_go_where_there_are_too_many_and_stay_unread),
        TIMED_TEST(the_oldest_go_also_when_nothing_follows_a_burst),
        TIMED_TEST(the_oldest_go_where_they_are_too_old_or_the_file_too_large),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
