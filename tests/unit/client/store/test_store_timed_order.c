/* Part of test_store_timed: pages and events say the same things, and arrive in any order. */
#include "store_timed_world.h"

#include "base/hlc.h"
#include "client/store/race.h"
#include "proto/act.h"

enum order { PAGE_FIRST, EVENT_FIRST };

static struct group_event *act_tell(const char *name, enum happening kind, uint64_t version)
{
    const struct id conversation = conversation_named(name);
    const struct id act = act_id_of_version(version);
    return group_tell(kind, &conversation, &act, &act);
}

/* Of the garden's membership changes, which were made as the test began. 0: not known. */
static uint64_t version_of(uint64_t step)
{
    return step == 0 ? 0 : hlc_of_unix_ms(message_id_unix_ms(&node->rows[0].message)) + step;
}

static void membership_tell(enum happening kind, uint64_t step)
{
    act_tell("garden", kind, version_of(step));
    settle();
}

static void inbox_says(bool has_left, uint64_t step)
{
    node->inbox[0].has_left = has_left;
    node->inbox[0].left_version = version_of(step);
}

static void inbox_reload(void)
{
    happens(HAPPENED_CHOICE, "alice", NULL);
    settle();
}

/* The node reads a page now. With EVENT_FIRST it arrives only in `page_deliver`. */
static void page_request(void **state, enum message_type type)
{
    const enum order *order = *state;
    world.held_type = *order == EVENT_FIRST ? (int)type : 0;
    asked(type);
    if (store == NULL) {
        device_opens();
    } else {
        inbox_reload();
    }
    assert_true(asked(type) > 0);
}

static void page_deliver(void)
{
    settle();
    if (world.held_type != 0) {
        arrive();
    }
}

/* ---- membership ---- */

static void leaving_outlasts_an_older_page(void **state)
{
    inbox_says(false, 1);
    page_request(state, MESSAGE_INBOX_READ);
    membership_tell(HAPPENED_LEFT, 2);
    page_deliver();
    assert_true(garden()->has_left);

    /* An event can come from one replica before a quorum has it. */
    device_closes();
    device_opens();
    assert_true(garden()->has_left);
}

static void leaving_outlasts_a_page_without_a_version(void **state)
{
    inbox_says(false, 0);
    page_request(state, MESSAGE_INBOX_READ);
    membership_tell(HAPPENED_LEFT, 2);
    page_deliver();
    assert_true(garden()->has_left);
}

static void rejoining_outlasts_an_older_page(void **state)
{
    inbox_says(true, 2);
    page_request(state, MESSAGE_INBOX_READ);
    membership_tell(HAPPENED_JOINED, 3);
    page_deliver();
    assert_false(garden()->has_left);
}

static void a_page_outlasts_an_older_leaving(void **state)
{
    inbox_says(false, 3);
    page_request(state, MESSAGE_INBOX_READ);
    membership_tell(HAPPENED_LEFT, 2);
    page_deliver();
    assert_false(garden()->has_left);
}

static void the_newest_membership_event_wins_also_over_a_repeated_one(void **state)
{
    (void)state;
    static const struct {
        uint64_t step;
        enum happening kind;
        bool has_left;
    } steps[] = {{2, HAPPENED_LEFT, true},
                 {1, HAPPENED_JOINED, true},
                 {5, HAPPENED_JOINED, false},
                 {4, HAPPENED_LEFT, false},
                 {2, HAPPENED_LEFT, false}};
    for (size_t i = 0; i < COUNT(steps); i++) {
        device_opens(); /* a session drops the events that it has seen */
        membership_tell(steps[i].kind, steps[i].step);
        assert_int_equal(garden()->has_left, steps[i].has_left);
        device_closes();
    }
}

static void a_delayed_leaving_outlasts_an_older_page(void **state)
{
    ground.now_ms += DAY;
    inbox_says(false, 1);
    page_request(state, MESSAGE_INBOX_READ);
    membership_tell(HAPPENED_LEFT, 2);
    page_deliver();
    assert_true(garden()->has_left);
}

/* Step 0 is what a node without versions says, and step 1 what a restored cluster says. */
static void the_inbox_overrules_an_old_leaving_that_the_cluster_has_forgotten(void **state)
{
    (void)state;
    device_opens();
    for (uint64_t step = 0; step <= 1; step++) {
        membership_tell(HAPPENED_LEFT, 5 + step);
        assert_true(garden()->has_left);
        inbox_says(false, step);
        pass(11 * MINUTE);
        inbox_reload();
        assert_false(garden()->has_left);
    }
}

static void a_file_of_format_12_keeps_its_state_until_the_inbox_corrects_it(void **state)
{
    (void)state;
    device_opens();
    membership_tell(HAPPENED_LEFT, 2);
    device_closes();
    file_do("DROP TRIGGER wanted_gone; DROP TABLE wanted; DROP TABLE approval;"
            "DROP TABLE bundle; DROP TABLE choice; ALTER TABLE conversation DROP COLUMN allowing;"
            "DROP TABLE snapshot; ALTER TABLE archive DROP COLUMN needs_hidings;"
            "CREATE VIRTUAL TABLE word USING fts5 (text, prefix = '2 3', columnsize = 0,"
            " tokenize = 'ascii'); INSERT INTO word (rowid, text) SELECT * FROM search_text;"
            "DROP TRIGGER search_message_left; DROP TABLE search_text; DROP TABLE search_part;"
            "DROP TABLE search_term; ALTER TABLE owner ADD old_words INTEGER NOT NULL DEFAULT 0;"
            "DROP INDEX conversation_stale; ALTER TABLE conversation DROP COLUMN staleness;"
            "ALTER TABLE owner DROP COLUMN listed_ms;"
            "ALTER TABLE message DROP COLUMN is_owed;"
            "ALTER TABLE conversation DROP COLUMN recreation;"
            "ALTER TABLE conversation DROP COLUMN awaits_title;"
            "ALTER TABLE conversation DROP COLUMN history;"
            "ALTER TABLE conversation DROP COLUMN may_send;"
            "ALTER TABLE conversation DROP COLUMN may_add;"
            "ALTER TABLE conversation DROP COLUMN retention_s;"
            "DROP INDEX conversation_unchecked; ALTER TABLE conversation DROP COLUMN unchecked;"
            "ALTER TABLE conversation DROP COLUMN left_version; DROP TABLE checkpoint;"
            "DROP TABLE wrapped; DROP INDEX message_unopened;"
            "ALTER TABLE archive DROP COLUMN has_news; ALTER TABLE archive DROP COLUMN revision;"
            "ALTER TABLE owner DROP COLUMN unrecovered;"
            "ALTER TABLE owner DROP COLUMN has_unfilled_gap;"
            "ALTER TABLE owner DROP COLUMN predecessor; PRAGMA user_version = 12");
    inbox_says(false, 3);
    world.held_type = MESSAGE_INBOX_READ;
    device_opens();
    SHOWS("hello< ");
    assert_int_equal(found("hello"), 1);
    file_do("CREATE TABLE word (x); CREATE TABLE word_data (x)"); /* the old index is gone */
    assert_true(garden()->has_left);
    arrive();
    assert_false(garden()->has_left);
}

/* ---- erasure ---- */

static void erasure_tell(const char *conversation, const char *user)
{
    name_keep(slice_of_text(conversation));
    act_tell(conversation, HAPPENED_ACT, hlc_of_unix_ms(ground.now_ms))->erased =
        id_of_name(ID_USER, slice_of_text(user));
    settle();
}

static void an_erasure_reaches_a_group_whose_leaving_is_reported_later(void **state)
{
    (void)state;
    device_opens();
    assert_int_equal(found("hello"), 1);
    erasure_tell("yard", "bob");
    membership_tell(HAPPENED_LEFT, 2);
    assert_int_equal(found("hello"), 0);
}

/* ---- history ---- */

static void an_erasure_outlasts_an_older_page(void **state)
{
    page_request(state, MESSAGE_HISTORY_READ);
    strcpy(node->rows[0].deleted_sender, ERASED_SENDER);
    erasure_tell("yard", "bob");
    page_deliver();
    assert_true(message_at(0)->message.is_deleted);
    assert_int_equal(found("hello"), 0);
}

static void a_reaction_outlasts_an_older_page(void **state)
{
    written("garden", text_by("bob", "other"));
    page_request(state, MESSAGE_HISTORY_READ);
    bob_changes(&node->rows[0].message, CHANGE_REACTION, slice_of("\0y", 2));
    page_deliver();
    SHOWS("hello< other< ");
    assert_int_equal(message_at(1)->message.reaction_count, 1);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0); /* or a busy chat would never load */
}

static void a_pin_outlasts_an_older_page(void **state)
{
    page_request(state, MESSAGE_HISTORY_READ);
    node->rows[0].pinned_by = id_of_name(ID_USER, slice_of_text("bob"));
    bob_changes(&node->rows[0].message, CHANGE_PIN, slice_of(NULL, 0));
    page_deliver();
    assert_false(columba_id_is_zero(&message_at(0)->message.pinned_by));
}

static void more_reactions_than_are_tracked_outlast_an_older_page(void **state)
{
    for (unsigned i = 0; i < RACE_CHANGES_MAX; i++) {
        written("garden", text_by("bob", "x"));
    }
    page_request(state, MESSAGE_HISTORY_READ);
    const uint64_t now_ms = ground.now_ms;
    for (size_t i = 0; i < node->row_count; i++) {
        bob_changes(&node->rows[i].message, CHANGE_REACTION, slice_of("\0y", 2));
    }
    ground.now_ms = now_ms; /* or the request would time out */
    page_deliver();
    assert_int_equal(message_at(0)->message.reaction_count, 1);
}

static void an_edit_and_a_deletion_outlast_an_older_page(void **state)
{
    uint8_t bytes[256];
    const struct id other = written("garden", text_by("bob", "other"));
    struct content edit = text_by("bob", "edited");
    edit.type = CONTENT_TYPE_TEXT;
    edit.created_at_ms = ground.now_ms + 1;
    content_encode(&edit, bytes);
    page_request(state, MESSAGE_HISTORY_READ);
    bob_changes(&node->rows[0].message, CHANGE_EDIT, slice_of(bytes, content_size(&edit)));
    bob_changes(&other, CHANGE_DELETION, slice_of(NULL, 0));
    page_deliver();
    assert_true(message_at(0)->message.is_deleted);
    assert_string_equal(message_at(1)->message.body, "edited");
}

/* The node shows it to nobody from now on. */
static void message_withhold(const struct id *message)
{
    row_at_node(message)->conversation = conversation_named("nowhere");
}

static void hiding_outlasts_an_older_page(void **state)
{
    const struct id other = written("garden", text_by("bob", "other"));
    page_request(state, MESSAGE_HISTORY_READ);
    message_withhold(&other);
    happens(HAPPENED_HIDING, "alice", &other);
    page_deliver();
    SHOWS("hello< ");
}

static void hiding_on_this_device_outlasts_an_older_page(void **state)
{
    const struct id other = says("bob", "other");
    page_request(state, MESSAGE_HISTORY_READ);
    world.is_mute = true;
    OK(columba_store_delete(store, message_at(0)->number, true));
    message_withhold(&other);
    page_deliver();
    SHOWS("hello< ");
}

static void hiding_outlasts_an_older_read_of_an_undecided_message(void **state)
{
    const enum order *order = *state;
    device_opens();
    const struct id late = says("bob", "late");
    const size_t size = row_at_node(&late)->size;
    row_at_node(&late)->size = 0;
    settle();
    row_at_node(&late)->size = size;
    world.held_type = *order == EVENT_FIRST ? MESSAGE_HISTORY_READ : 0;
    until_asked(MESSAGE_HISTORY_READ);
    message_withhold(&late);
    happens(HAPPENED_HIDING, "alice", &late);
    page_deliver();
    SHOWS("hello< ");
}

static void a_page_from_before_a_gap_does_not_close_it(void **state)
{
    page_request(state, MESSAGE_HISTORY_READ);
    written("garden", text_by("bob", "missed"));
    node->has_gap = true;
    page_deliver();
    SHOWS("hello< missed< ");
}

static void a_page_from_before_joining_is_not_all_of_the_history(void **state)
{
    page_request(state, MESSAGE_HISTORY_READ);
    written("garden", text_by("bob", "missed"));
    membership_tell(HAPPENED_JOINED, 3);
    page_deliver();
    SHOWS("hello< missed< ");
}

/* ---- the inbox ---- */

static void a_deletion_outlasts_an_older_count(void **state)
{
    page_request(state, MESSAGE_INBOX_READ);
    node->inbox[0].unread = 0;
    bob_changes(&node->rows[0].message, CHANGE_DELETION, slice_of(NULL, 0));
    page_deliver();
    assert_int_equal(garden()->unread, 0);
}

static void hiding_outlasts_an_older_count(void **state)
{
    page_request(state, MESSAGE_INBOX_READ);
    node->inbox[0].unread = 0;
    happens(HAPPENED_HIDING, "alice", &node->rows[0].message);
    page_deliver();
    assert_int_equal(garden()->unread, 0);
}

/* The file has too few of the messages to count them itself. */
static void a_read_position_outlasts_an_older_count(void **state)
{
    const struct id read = node->rows[0].message;
    node->inbox[0].last = message_id_make(++ground.now_ms, 0, &world.garden);
    node->inbox[0].unread = 30;
    page_request(state, MESSAGE_INBOX_READ);
    node->inbox[0].marker = read;
    node->inbox[0].unread = 29;
    happens(HAPPENED_MARKER, "alice", &read);
    page_deliver();
    assert_memory_equal(&garden()->marker, &read, ID_BYTES);
    assert_int_equal(garden()->unread, 29);
}

static void a_late_message_outlasts_an_older_count(void **state)
{
    struct content late = text_by("bob", "late");
    late.created_at_ms = ++ground.now_ms;
    device_opens();
    node->inbox[0].last = says("bob", "early");
    node->inbox[0].unread = 2;
    page_request(state, MESSAGE_INBOX_READ);
    node->inbox[0].unread = 3;
    said_in("garden", late);
    page_deliver();
    assert_int_equal(garden()->unread, 3);
}

static void more_changes_than_are_tracked_outlast_an_older_count(void **state)
{
    page_request(state, MESSAGE_INBOX_READ);
    for (unsigned i = 0; i < RACE_CHANGES_MAX; i++) {
        const struct id later = message_id_make(ground.now_ms + 1 + i, 0, &world.garden);
        happens(HAPPENED_HIDING, "alice", &later);
    }
    node->inbox[0].unread = 0;
    happens(HAPPENED_HIDING, "alice", &node->rows[0].message);
    page_deliver();
    pass(SECOND);
    assert_int_equal(garden()->unread, 0);
}

static void new_messages_do_not_make_the_inbox_be_read_again(void **state)
{
    (void)state;
    device_opens();
    node->inbox[0].last = written("garden", text_by("bob", "new"));
    node->inbox[0].unread = 2;
    world.held_type = MESSAGE_INBOX_READ;
    inbox_reload();
    asked(MESSAGE_INBOX_READ);
    happens(HAPPENED_MESSAGE, "bob", &node->inbox[0].last);
    group_events[group_event_count - 1].subject = node->inbox[0].last;
    page_deliver();
    assert_int_equal(garden()->unread, 2);
    assert_int_equal(asked(MESSAGE_INBOX_READ), 0);
}

static void a_draft_outlasts_an_older_page(void **state)
{
    page_request(state, MESSAGE_INBOX_READ);
    OK(columba_store_choose(store, &(struct columba_inbox_choice){.conversation = "garden",
                                                                  .set = COLUMBA_INBOX_SET_DRAFT |
                                                                         COLUMBA_INBOX_SET_PINNED,
                                                                  .is_pinned = true,
                                                                  .draft = "dear bob"}));
    settle();
    assert_int_equal(asked(MESSAGE_INBOX_SET), 1);
    world.refusals[MESSAGE_INBOX_READ].error = ERR_UNAVAILABLE; /* nothing corrects the page */
    page_deliver();
    assert_true(garden()->is_pinned);
    assert_string_equal(garden()->draft, "dear bob");
}

#define IN_BOTH_ORDERS(test)                                                                       \
    {#test ", page first", test, world_begin, world_end, &orders[0]},                              \
    {                                                                                              \
#test ", event first", test, world_begin, world_end, &orders[1]                            \
    }

int test_store_timed_order(void)
{
    static enum order orders[] = {PAGE_FIRST, EVENT_FIRST};
    const struct CMUnitTest tests[] = {
        IN_BOTH_ORDERS(leaving_outlasts_an_older_page),
        IN_BOTH_ORDERS(leaving_outlasts_a_page_without_a_version),
        IN_BOTH_ORDERS(rejoining_outlasts_an_older_page),
        IN_BOTH_ORDERS(a_page_outlasts_an_older_leaving),
        TIMED_TEST(the_newest_membership_event_wins_also_over_a_repeated_one),
        IN_BOTH_ORDERS(a_delayed_leaving_outlasts_an_older_page),
        TIMED_TEST(the_inbox_overrules_an_old_leaving_that_the_cluster_has_forgotten),
        TIMED_TEST(a_file_of_format_12_keeps_its_state_until_the_inbox_corrects_it),
        TIMED_TEST(an_erasure_reaches_a_group_whose_leaving_is_reported_later),
        IN_BOTH_ORDERS(an_erasure_outlasts_an_older_page),
        IN_BOTH_ORDERS(a_reaction_outlasts_an_older_page),
        IN_BOTH_ORDERS(a_pin_outlasts_an_older_page),
        IN_BOTH_ORDERS(more_reactions_than_are_tracked_outlast_an_older_page),
        IN_BOTH_ORDERS(an_edit_and_a_deletion_outlast_an_older_page),
        IN_BOTH_ORDERS(hiding_outlasts_an_older_page),
        IN_BOTH_ORDERS(hiding_on_this_device_outlasts_an_older_page),
        IN_BOTH_ORDERS(hiding_outlasts_an_older_read_of_an_undecided_message),
        IN_BOTH_ORDERS(a_page_from_before_a_gap_does_not_close_it),
        IN_BOTH_ORDERS(a_page_from_before_joining_is_not_all_of_the_history),
        IN_BOTH_ORDERS(a_deletion_outlasts_an_older_count),
        IN_BOTH_ORDERS(hiding_outlasts_an_older_count),
        IN_BOTH_ORDERS(a_read_position_outlasts_an_older_count),
        IN_BOTH_ORDERS(a_late_message_outlasts_an_older_count),
        IN_BOTH_ORDERS(more_changes_than_are_tracked_outlast_an_older_count),
        TIMED_TEST(new_messages_do_not_make_the_inbox_be_read_again),
        IN_BOTH_ORDERS(a_draft_outlasts_an_older_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
