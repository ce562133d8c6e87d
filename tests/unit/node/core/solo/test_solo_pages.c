/* Pages of histories, inboxes, members and contacts: what is on them, and where the next begins. */
#include "solo.h"
#include "node/core/state.h"

#include "proto/act.h"
#include "proto/change.h"
#include "proto/happening.h"
#include "proto/record.h"

#define TYPE_IMAGE 2u
#define LIST_UNREAD 1u
#define LIST_PINNED 3u

#define HISTORY(...) history_of((struct message_history_read){__VA_ARGS__})
#define INBOX(...) inbox_of((struct message_inbox_read){__VA_ARGS__})

static const struct message_history *history_of(struct message_history_read read)
{
    const struct message *answer = ask(MESSAGE(HISTORY_READ, .history_read = read));
    assert_int_equal(answer->type, MESSAGE_HISTORY);
    return &answer->history;
}

static const struct message_inbox *inbox_of(struct message_inbox_read read)
{
    const struct message *answer = ask(MESSAGE(INBOX_READ, .inbox_read = read));
    assert_int_equal(answer->type, MESSAGE_INBOX);
    return &answer->inbox;
}

#define assert_page(page, rows, has_more)                                                          \
    do {                                                                                           \
        assert_int_equal((page)->row_count, rows);                                                 \
        assert_int_equal((page)->more, has_more);                                                  \
    } while (0)

/* ---- histories ---- */

static void messages_are_found_by_sender_and_by_the_type_of_their_newest_edit(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct content image = {.type = TYPE_IMAGE, .sender = TEXT("ann")};
    const struct id first = send_content(club, image), edited = send_text(club, "ann", "soon");
    for (unsigned i = 0; i < 5; i++) {
        send_text(club, "ben", "hello");
    }
    assert_asked(change_of(club, edited, "ann", CHANGE_EDIT, content_of(image)), COLUMBA_OK);
    const struct message_history_read filters[] = {
        {.conversation = club, .limit = 1, .sender = user_of("ann")},
        {.conversation = club, .limit = 1, .type = TYPE_IMAGE},
    };
    for (size_t i = 0; i < COUNT_OF(filters); i++) {
        struct message_history_read read = filters[i];
        const uint64_t reads = solo_counters().reads;
        const struct message_history *page = history_of(read);
        assert_page(page, 1, true);
        assert_id_equal(page->rows[0].message, edited);
        assert_int_equal(solo_counters().reads, reads + 1);
        read.before = page->next;
        page = history_of(read);
        assert_page(page, 1, false);
        assert_id_equal(page->rows[0].message, first);
    }
}

/* Returns how often the store was read. */
static unsigned pair_read(struct id conversation, struct id newer, struct id older)
{
    uint8_t keys[2][1 + ID_BYTES] = {{ID_BYTES}, {ID_BYTES}};
    clustering_of_id(TABLE_MESSAGE, &newer, keys[0] + 1);
    clustering_of_id(TABLE_MESSAGE, &older, keys[1] + 1);
    const unsigned before = solo.reads;
    const struct message *answer =
        peer_asks(MESSAGE(READ, .read = {.partition_kind = PARTITION_CONVERSATION,
                                         .partition = conversation,
                                         .table = TABLE_MESSAGE,
                                         .keys = slice_of(keys, sizeof keys),
                                         .limit_rows = 2,
                                         .limit_bytes = PAGE_MAX_BYTES}));
    assert_int_equal(error_of(answer), COLUMBA_OK);
    assert_int_equal(answer->rows.row_count, 2);
    return solo.reads - before;
}

static void listed_messages_come_from_a_cached_page_but_load_none(void **state)
{
    (void)state;
    solo.config.history_cache_bytes = MIB;
    solo_start();
    const struct id club = conversation_make("club", "ann", NULL);
    struct id sent[10];
    for (unsigned i = 0; i < COUNT_OF(sent); i++) {
        sent[i] = send_text(club, "ann", "hello");
    }
    assert_int_equal(pair_read(club, sent[9], sent[8]), 1);
    assert_int_equal(pair_read(club, sent[9], sent[8]), 1);
    assert_page(HISTORY(.conversation = club, .limit = 3), 3, true);
    assert_int_equal(pair_read(club, sent[9], sent[8]), 0);
    assert_int_equal(pair_read(club, sent[9], sent[0]), 1);
}

static void pinned_messages_come_page_by_page(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    struct id messages[4];
    for (unsigned i = 0; i < COUNT_OF(messages); i++) {
        messages[i] = send_text(club, "ann", "hello");
        assert_asked(change_of(club, messages[i], "ann", CHANGE_PIN, NOTHING), COLUMBA_OK);
    }
    assert_asked(change_of(club, messages[2], "ann", CHANGE_UNPIN, NOTHING), COLUMBA_OK);
    struct message_history_read read = {.conversation = club, .limit = 1, .only_pinned = true};
    static const unsigned pinned[] = {3, 1, 0};
    for (unsigned i = 0; i < COUNT_OF(pinned); i++) {
        const struct message_history *page = history_of(read);
        assert_page(page, 1, pinned[i] > 0);
        assert_id_equal(page->rows[0].message, messages[pinned[i]]);
        read.before = page->next;
    }
}

static void messages_that_are_over_cost_no_second_read_where_the_living_are_asked_for(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    send_text(club, "ann", "stays");
    for (unsigned i = 0; i < 5; i++) {
        send_content(club, (struct content){.sender = TEXT("ann"), .lifetime_s = 1});
    }
    solo_wait(60 * SECOND_MS);
    const uint64_t reads = solo_counters().reads;
    assert_int_equal(HISTORY(.conversation = club, .limit = 1, .without_deleted = true)->row_count,
                     1);
    assert_int_equal(solo_counters().reads, reads + 1);
}

static void a_readers_history_ends_where_its_time_does(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    assert_asked(MESSAGE(CONVERSATION_SET, .conversation_set = {.conversation = club,
                                                                .history = HISTORY_FROM_JOINING}),
                 COLUMBA_OK);
    struct id sent[3][4];
    for (unsigned time = 0; time < 3; time++) {
        solo.unix_ms += 40 * DAY_MS;
        for (unsigned i = 0; i < (time == 1 ? 1 : 4); i++) {
            sent[time][i] = send_text(club, "ann", "hello");
        }
        solo.unix_ms += 40 * DAY_MS;
        if (time < 2) {
            members_change(club, time == 0 ? ACT_ADD : ACT_REMOVE, "ben");
        }
    }
    solo.user = user_of("ben");
    for (unsigned oldest_first = 0; oldest_first <= 1; oldest_first++) {
        const struct message_history *page =
            HISTORY(.conversation = club, .limit = 2, .oldest_first = oldest_first);
        assert_page(page, 1, false);
        assert_id_equal(page->rows[0].message, sent[1][0]);
    }
    /* Where nothing can lie, no message is read. */
    const uint64_t reads = solo_counters().reads;
    assert_page(HISTORY(.conversation = club, .after = sent[2][0]), 0, false);
    const uint64_t without = solo_counters().reads - reads;
    assert_int_equal(
        HISTORY(.conversation = club, .after = sent[1][0], .before = sent[1][0])->row_count, 0);
    assert_int_equal(solo_counters().reads - reads, without + without / 2);
}

static void a_title_is_shown_to_who_was_there_when_it_was_set(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct message *get =
        MESSAGE(CONVERSATION_GET, .conversation_get = {.conversation = club});
    struct message *set = MESSAGE(
        CONVERSATION_SET,
        .conversation_set = {.conversation = club, .title = TEXT("old"), .sets_title = true});
    /* Nothing is kept from a member, so nothing more is read. */
    uint64_t reads[2];
    for (unsigned has_title = 0; has_title <= 1; has_title++) {
        solo.user = user_of("ben");
        ask(get);
        const uint64_t before = solo_counters().reads;
        assert_text(ask(get)->conversation.title, has_title ? "old" : "");
        reads[has_title] = solo_counters().reads - before;
        solo.user = (struct id){{0}};
        assert_asked(set, COLUMBA_OK);
    }
    assert_int_equal(reads[0], reads[1]);
    members_change(club, ACT_REMOVE, "ben");
    set->conversation_set.title = TEXT("new");
    assert_asked(set, COLUMBA_OK);
    assert_text(ask(get)->conversation.title, "new");
    solo.user = user_of("ben");
    assert_text(ask(get)->conversation.title, "");
}

/* ---- members and contacts ---- */

static void members_come_page_by_page_to_one_of_them(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", "cy", NULL);
    struct message *read =
        MESSAGE(MEMBERS_READ, .members_read = {.conversation = club, .limit = 2});
    solo.user = user_of("dan");
    assert_asked(read, ERR_NOT_A_MEMBER);
    solo.user = user_of("ann");
    const struct message_members *page = &ask(read)->members;
    assert_page(page, 2, true);
    read->members_read.after = page->rows[1].user;
    page = &ask(read)->members;
    assert_page(page, 1, false);
}

static void contacts_come_page_by_page(void **state)
{
    (void)state;
    static const char *const others[] = {"ben", "cy", "dan"};
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        assert_asked(MESSAGE(CONTACT_SET, .contact_set = {.user = TEXT("ann"),
                                                          .other = TEXT(others[i]),
                                                          .rule = CONTACT_ALLOWED}),
                     COLUMBA_OK);
    }
    struct message *read =
        MESSAGE(CONTACTS_READ, .contacts_read = {.user = user_of("ann"), .limit = 2});
    const struct message_contacts *page = &ask(read)->contacts;
    assert_page(page, 2, true);
    read->contacts_read.after = page->next;
    page = &ask(read)->contacts;
    assert_page(page, 1, false);
}

/* ---- inboxes ---- */

/* Ann is told of a message in each of so many new conversations; the last of them. */
static struct id conversations_arrive(unsigned count, uint32_t lifetime_s)
{
    struct id conversation = {{0}};
    for (unsigned i = 0; i < count; i++) {
        conversation = id_of_name(ID_CONVERSATION, u64_bytes(++solo.unix_ms));
        struct message *fanout =
            fanout_of(user_of("ann"), HAPPENED_MESSAGE, conversation, id_at(solo.unix_ms, "ben"));
        fanout->fanout.lifetime_s = lifetime_s;
        assert_peer_asked(fanout, COLUMBA_OK);
    }
    return conversation;
}

static void what_is_unread_is_found_behind_much_that_is_over(void **state)
{
    (void)state;
    const struct id ann = user_of("ann");
    solo.config.fanout_members_max = 1;
    solo_start();
    const struct id older = conversations_arrive(1, 0), newer = conversations_arrive(1, 0);
    conversations_arrive(600, 1);
    solo_wait(60 * SECOND_MS);
    for (unsigned follows = 0; follows <= 1; follows++) {
        const struct message_inbox *page = INBOX(.user = ann, .list = LIST_UNREAD, .limit = 1);
        assert_page(page, 1, true);
        assert_id_equal(page->rows[0].conversation, newer);
        page = INBOX(.user = ann, .list = LIST_UNREAD, .after = newer,
                     .after_last = page->rows[0].last);
        assert_page(page, 1, false);
        assert_id_equal(page->rows[0].conversation, older);
        conversation_make("channel", "ann", "ben", NULL);
    }
}

static void an_inbox_is_in_order_whatever_its_size(void **state)
{
    (void)state;
    const struct id ann = user_of("ann"), oldest = conversations_arrive(1, 0);
    const struct cell pinned = {.column = COLUMN_INBOX_PINNED, .timestamp = 1, .value = TEXT("\1")};
    assert_peer_asked(
        write_of(PARTITION_USER, ann, packed_of(TABLE_INBOX, id_bytes(oldest), pinned)),
        COLUMBA_OK);
    const struct id newest = conversations_arrive(PAGE_MAX_ROWS + 99, 0);
    const struct message_inbox *page = INBOX(.user = ann, .limit = PAGE_MAX_ROWS);
    assert_page(page, PAGE_MAX_ROWS, true);
    assert_id_equal(page->rows[0].conversation, newest);
    const struct message_inbox_row *last = &page->rows[PAGE_MAX_ROWS - 1];
    page = INBOX(.user = ann, .limit = PAGE_MAX_ROWS, .after = last->conversation,
                 .after_last = last->last);
    assert_page(page, 100, false);
    page = INBOX(.user = ann, .list = LIST_PINNED, .limit = 1);
    assert_page(page, 1, false);
    assert_id_equal(page->rows[0].conversation, oldest);
}

static void a_first_page_whose_rows_cannot_be_read_is_refused(void **state)
{
    (void)state;
    conversations_arrive(3, 0);
    solo.failing_read = 2; /* behind that of the newest places */
    assert_int_not_equal(
        error_of(ask(MESSAGE(INBOX_READ, .inbox_read = {.user = user_of("ann"), .limit = 1}))),
        COLUMBA_OK);
}

static void each_channel_that_is_followed_has_its_news(void **state)
{
    (void)state;
    solo.config.fanout_members_max = 1;
    solo_start();
    send_text(conversation_make("one", "ann", "ben", NULL), "ben", "hello");
    send_text(conversation_make("two", "ann", "ben", NULL), "ben", "hello");
    const struct message_inbox *page = INBOX(.user = user_of("ann"));
    assert_page(page, 2, false);
    assert_int_equal(page->rows[0].unread, 1);
    assert_int_equal(page->rows[1].unread, 1);
}

static void a_count_that_was_cut_short_says_so(void **state)
{
    (void)state;
    const struct id ann = user_of("ann"), before = id_at(solo.unix_ms, "ben");
    const struct id club = conversations_arrive(1, 0);
    assert_false(INBOX(.user = ann)->rows[0].unread_is_at_least);
    const struct cell floor = {.column = COLUMN_INBOX_FLOOR, .value = id_bytes(before)};
    assert_peer_asked(write_of(PARTITION_USER, ann, packed_of(TABLE_INBOX, id_bytes(club), floor)),
                      COLUMBA_OK);
    assert_true(INBOX(.user = ann)->rows[0].unread_is_at_least);
}

static void a_page_with_previews_has_so_many_rows(void **state)
{
    (void)state;
    conversations_arrive(PREVIEWS_MAX + 1, 0);
    const struct message_inbox *page =
        INBOX(.user = user_of("ann"), .limit = PAGE_MAX_ROWS, .with_previews = true);
    assert_page(page, PREVIEWS_MAX, true);
    assert_int_equal(page->preview_count, PREVIEWS_MAX);
}

static void a_page_with_previews_ends_before_a_frame_does(void **state)
{
    (void)state;
    const unsigned count = FRAME_PAYLOAD_MAX_BYTES / BODY_MAX_BYTES;
    for (unsigned i = 1; i <= count; i++) {
        send_content(conversation_make((const char *)letters(i).data, "ann", NULL),
                     (struct content){.sender = TEXT("ann"), .body = letters(BODY_MAX_BYTES)});
    }
    const struct message_inbox *page = INBOX(.user = user_of("ann"), .with_previews = true);
    assert_page(page, count - 1, true);
    assert_int_equal(page->preview_count, count - 1);
}

static void a_mention_in_a_channel_counts_behind_any_number_of_messages(void **state)
{
    (void)state;
    solo.config.fanout_members_max = 1;
    solo_start();
    const struct id channel = conversation_make("channel", "ann", "ben", NULL);
    solo_wait(60 * SECOND_MS);
    send_content(channel,
                 (struct content){.sender = TEXT("ben"), .mentions = id_bytes(user_of("ann"))});
    for (unsigned i = 0; i <= RECENT_IDS_MAX; i++) {
        send_text(channel, "ben", "hello");
    }
    assert_int_equal(INBOX(.user = user_of("ann"))->rows[0].mentions, 1);
}

static const struct message_records *changes_since(struct slice position)
{
    const struct message *response =
        ask(MESSAGE(RECORDS_READ, .records_read = {.position = position, .is_stream = true}));
    assert_int_equal(response->type, MESSAGE_RECORDS);
    return &response->records;
}

/* The edits fill one read of the log, but are only one record, so they do not fill the page. */
static void the_change_stream_continues_in_a_log_that_was_read_in_part(void **state)
{
    (void)state;
    solo_reopen(1, 1);
    solo.config.change_retention_ms = DAY_MS;
    solo_start();
    const struct id lunch = conversation_make("lunch", "ann", NULL);
    const struct id edited = send_text(lunch, "ann", "soup");
    const struct slice start = changes_since(NOTHING)->position;
    for (unsigned i = 0; i < PAGE_MAX_ROWS; i++) {
        assert_asked(change_of(lunch, edited, "ann", CHANGE_EDIT, text_of("ann", "rice")),
                     COLUMBA_OK);
    }
    send_text(lunch, "ann", "dessert");
    const struct message_records *page = changes_since(start);
    assert_true(page->more);
    page = changes_since(page->position);
    assert_false(page->more);
    assert_non_null(memmem(page->packed.data, page->packed.size, "dessert", strlen("dessert")));
}

static void each_record_is_in_one_part_of_the_change_stream(void **state)
{
    (void)state;
    solo_reopen(1, 1);
    solo.config.change_retention_ms = DAY_MS;
    solo_start();
    const struct id lunch = conversation_make("lunch", "ann", NULL);
    struct message_records_read read = {
        .position = changes_since(NOTHING)->position, .is_stream = true, .parts = 3};
    send_text(lunch, "ann", "soup");
    for (; read.part < read.parts; read.part++) {
        const struct message_records *page =
            &ask(MESSAGE(RECORDS_READ, .records_read = read))->records;
        const bool has_soup = page->packed.size > 0 && memmem(page->packed.data, page->packed.size,
                                                              "soup", strlen("soup")) != NULL;
        assert_int_equal(has_soup, read.part == record_part_of(&lunch, read.parts));
    }
    assert_asked(MESSAGE(RECORDS_READ, .records_read = read), ERR_INVALID);
}

static size_t listed_bytes;

static const struct message *peers_count_keys(const struct said *asked)
{
    const struct message *response = peers_alike(asked);
    if (response != NULL && response->type == MESSAGE_KEYS) {
        listed_bytes += response->keys.packed.size;
    }
    return response;
}

static void a_replica_lists_only_the_keys_of_the_wanted_part(void **state)
{
    (void)state;
    solo_reopen(2, 2);
    solo.config.change_retention_ms = DAY_MS;
    solo_start();
    solo.peers = peers_count_keys;
    const struct id lunch = conversation_make("lunch", "ann", NULL);
    struct message_records_read read = {.position = changes_since(NOTHING)->position,
                                        .is_stream = true};
    for (unsigned i = 0; i < 40; i++) {
        send_text(lunch, "ann", "soup");
    }
    listed_bytes = 0;
    const struct slice end = changes_since(read.position)->position;
    const size_t whole_bytes = listed_bytes;
    listed_bytes = 0;
    for (read.parts = 8; read.part < read.parts; read.part++) {
        assert_bytes_equal(ask(MESSAGE(RECORDS_READ, .records_read = read))->records.position, end);
    }
    assert_in_range(listed_bytes, whole_bytes, whole_bytes * 5 / 4);

    /* Parts of one or two ids each. */
    for (read.parts = RECORD_PARTS_MAX; read.parts > RECORD_PARTS_MAX / 2;
         read.parts -= 300000007) {
        read.part = record_part_of(&lunch, read.parts);
        listed_bytes = 0;
        assert_asked(MESSAGE(RECORDS_READ, .records_read = read), COLUMBA_OK);
        assert_in_range(listed_bytes, whole_bytes / 2, whole_bytes);
    }
}

/* `before` points into the ids in the order of sending. Returns the rows read from the store. */
static unsigned page_rows_read(struct id conversation, const struct id *before)
{
    const unsigned rows = solo.rows_read;
    const struct message_history *page = HISTORY(.conversation = conversation, .before = *before);
    assert_page(page, 50, true);
    for (int i = 0; i < 50; i++) {
        assert_id_equal(page->rows[i].message, before[-1 - i]);
    }
    return solo.rows_read - rows;
}

static void scrolling_back_extends_the_cached_page_once(void **state)
{
    (void)state;
    solo.config.history_cache_bytes = MIB;
    solo_start();
    const struct id club = conversation_make("club", "ann", NULL);
    struct id sent[301] = {0};
    for (unsigned i = 0; i < 300; i++) {
        sent[i] = send_text(club, "ann", "hello");
    }
    assert_page(HISTORY(.conversation = club, .limit = 1), 1, true);
    assert_int_equal(page_rows_read(club, sent + 100), 50); /* a preview is not extended */
    assert_int_equal(page_rows_read(club, sent + 300), 51);
    assert_int_equal(page_rows_read(club, sent + 250), 192);
    assert_int_equal(page_rows_read(club, sent + 200), 0);
    assert_int_equal(page_rows_read(club, sent + 150), 50);
    assert_asked(change_of(club, sent[199], "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    assert_int_equal(page_rows_read(club, sent + 200), 0);
    assert_true(HISTORY(.conversation = club, .before = sent[200])->rows[0].is_deleted);
}

static void a_short_inbox_comes_from_the_cache_and_a_long_one_by_its_newest(void **state)
{
    (void)state;
    solo.config.history_cache_bytes = MIB;
    solo_start();
    const struct id ann = user_of("ann");
    for (uint32_t count = 1; count <= 140; count++) {
        solo_wait(1);
        const struct id message = id_at(solo.unix_ms, "ben");
        assert_peer_asked(fanout_of(ann, HAPPENED_MESSAGE,
                                    id_placed(PARTITION_CONVERSATION, true, count), message),
                          COLUMBA_OK);
        const unsigned rows = solo.rows_read;
        const struct message_inbox *page = INBOX(.user = ann, .limit = 5);
        assert_page(page, count < 5 ? count : 5, count > 5);
        assert_id_equal(page->rows[0].last, message);
        const unsigned loaded = count == 1 || count == 128; /* the inbox; the row of its newest */
        assert_int_equal(solo.rows_read - rows, loaded + (count < 128 ? 0 : 6));
    }
}

static void sends_and_absent_contact_rules_take_no_room_from_pages(void **state)
{
    (void)state;
    solo.config.history_cache_bytes = MIB;
    solo_start();
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct history_cache *cache = &solo.core->history_cache;
    send_text(club, "ann", "hello");
    assert_peer_asked(MESSAGE(READ, .read = {.partition_kind = PARTITION_USER,
                                             .partition = user_of("ann"),
                                             .table = TABLE_CONTACT,
                                             .limit_rows = 1,
                                             .limit_bytes = PAGE_MAX_BYTES}),
                      COLUMBA_OK);
    assert_true(list_is_empty(&cache->by_use));
    assert_int_equal(cache->bucket_count, 1);
    assert_page(HISTORY(.conversation = club), 1, false);
    assert_int_equal(cache->bucket_count, 2);
}

static void members_borrow_the_memory_of_pages_only_when_they_need_it(void **state)
{
    (void)state;
    solo.config.history_cache_bytes = MIB;
    solo.config.conversations_cached_max = 3;
    solo.config.conversations_borrowed_max = 2;
    solo_start();
    struct history_cache *cache = &solo.core->history_cache;
    const struct id club = conversation_make("club", "ann", NULL);
    assert_page(HISTORY(.conversation = club, .reader = user_of("ann")), 0, false);
    assert_int_equal(cache->bucket_count, 3); /* a reader's members are a page too */
    assert_int_equal(cache->lent_bytes, 0);
    cache->max_bytes = cache->bytes;
    send_text(conversation_make("choir", "ann", NULL), "ann", "hello");
    assert_int_equal(cache->lent_bytes, CACHED_CONVERSATION_BYTES);
    assert_true(cache->bytes + cache->lent_bytes <= cache->max_bytes);
}

int test_solo_pages(void)
{
    const struct CMUnitTest tests[] = {
        TEST(members_borrow_the_memory_of_pages_only_when_they_need_it),
        TEST(sends_and_absent_contact_rules_take_no_room_from_pages),
        TEST(a_short_inbox_comes_from_the_cache_and_a_long_one_by_its_newest),
        TEST(scrolling_back_extends_the_cached_page_once),
        TEST(the_change_stream_continues_in_a_log_that_was_read_in_part),
        TEST(each_record_is_in_one_part_of_the_change_stream),
        TEST(a_replica_lists_only_the_keys_of_the_wanted_part),
        TEST(messages_are_found_by_sender_and_by_the_type_of_their_newest_edit),
        TEST(listed_messages_come_from_a_cached_page_but_load_none),
        TEST(pinned_messages_come_page_by_page),
        TEST(messages_that_are_over_cost_no_second_read_where_the_living_are_asked_for),
        TEST(a_readers_history_ends_where_its_time_does),
        TEST(a_title_is_shown_to_who_was_there_when_it_was_set),
        TEST(members_come_page_by_page_to_one_of_them),
        TEST(contacts_come_page_by_page),
        TEST(what_is_unread_is_found_behind_much_that_is_over),
        TEST(an_inbox_is_in_order_whatever_its_size),
        TEST(a_first_page_whose_rows_cannot_be_read_is_refused),
        TEST(each_channel_that_is_followed_has_its_news),
        TEST(a_count_that_was_cut_short_says_so),
        TEST(a_page_with_previews_has_so_many_rows),
        TEST(a_page_with_previews_ends_before_a_frame_does),
        TEST(a_mention_in_a_channel_counts_behind_any_number_of_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
