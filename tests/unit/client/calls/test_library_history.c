/* Pages around a message or a time, and what cannot be asked together. */
#include "proto/change.h"
#include "tests/unit/client/support/library_canned.h"

#define COUNT 7u

static struct columba_id ids[COUNT];

static void send_some(void)
{
    for (unsigned i = 0; i < COUNT; i++) {
        ids[i] = columba_message_id_make(1700000000000 + i * 1000, i, "alice");
        const struct columba_message_send send = {
            .from = "alice", .to = "garden", .body = "x", .body_bytes = 1, .message = &ids[i]};
        assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_OK);
    }
}

/* Messages `first` to `last`, in that direction. */
static void expect_page(const struct columba_history_read *read, unsigned first, unsigned last)
{
    struct columba_future *future = columba_history(client, read, NULL);
    done(future);
    const struct columba_history_page *page = columba_future_history(future);
    size_t count = first <= last ? last - first + 1 : first - last + 1;
    assert_int_equal(page->count, count);
    for (size_t i = 0; i < count; i++) {
        size_t expected = first <= last ? first + i : first - i;
        assert_memory_equal(&page->messages[i].id, &ids[expected], sizeof(ids[0]));
    }
    columba_future_destroy(future);
}

static void a_page_lies_around_a_message_or_a_time(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    send_some();
    struct columba_history_read read = {.conversation = "garden", .around = &ids[3], .limit = 4};
    expect_page(&read, 5, 2);
    read.oldest_first = true;
    expect_page(&read, 2, 5);
    read.around = NULL;
    read.at_ms = 1700000003000; /* the fourth's own millisecond: it lies behind it */
    expect_page(&read, 1, 4);
    read.limit = 1; /* one on each side */
    expect_page(&read, 2, 3);
    read.limit = 3; /* the odd one is the message itself, or what lies before the time */
    expect_page(&read, 1, 3);
    read.limit = 0;
    read.at_ms = 1;
    expect_page(&read, 0, COUNT - 1);
    end();
}

static void from_a_page_in_the_middle_it_goes_on_in_both_directions(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    send_some();
    const struct columba_history_read read = {.conversation = "garden", .around = &ids[5]};
    for (uint32_t limit = 4; limit <= 6; limit += 2) {
        struct columba_history_read some = read;
        some.limit = limit;
        struct columba_future *future = columba_history(client, &some, NULL);
        done(future);
        const struct columba_history_page *page = columba_future_history(future);
        assert_true(page->more);       /* older ones */
        assert_false(page->more_back); /* the newest is among these */
        const struct columba_history_read older = {.conversation = "garden", .before = &page->next};
        expect_page(&older, 5 - limit / 2, 0);
        columba_future_destroy(future);
    }
    struct columba_future *future = done(columba_history(
        client,
        &(struct columba_history_read){.conversation = "garden", .around = &ids[2], .limit = 4},
        NULL));
    const struct columba_history_page *page = columba_future_history(future);
    assert_true(page->more_back);
    assert_memory_equal(&page->back, &ids[4], ID_BYTES);
    columba_future_destroy(future);
    end();
}

static enum columba_error_code asked(const struct columba_history_read *read)
{
    return finish(columba_history(client, read, NULL));
}

static void what_contradicts_itself_is_refused(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    const struct columba_id id = columba_message_id_make(1, 2, "alice");
    struct columba_history_read read = {.conversation = "garden", .around = &id, .before = &id};
    assert_int_equal(asked(&read), COLUMBA_ERROR_INVALID);
    read = (struct columba_history_read){.conversation = "garden", .around = &id, .at_ms = 1};
    assert_int_equal(asked(&read), COLUMBA_ERROR_INVALID);
    read = (struct columba_history_read){
        .conversation = "garden", .only_pinned = true, .oldest_first = true};
    assert_int_equal(asked(&read), COLUMBA_ERROR_INVALID);
    read = (struct columba_history_read){.conversation = "garden", .at_ms = UINT64_MAX};
    assert_int_equal(asked(&read), COLUMBA_ERROR_INVALID);
    read = (struct columba_history_read){.conversation = "garden", .reader = "a\nb"};
    assert_int_equal(asked(&read), COLUMBA_ERROR_INVALID);
    end();
}

static struct message_history_row stored;
static uint8_t stored_content[128];

/* The only message there is. */
static void store(struct content content)
{
    content.sender = slice_of_text("alice");
    content.type = COLUMBA_TYPE_IMAGE;
    content_encode(&content, stored_content);
    stored =
        (struct message_history_row){.message = id_from(columba_message_id_make(5000, 0, "alice")),
                                     .content = slice_of(stored_content, content_size(&content))};
}

static const struct columba_message *shown(struct columba_future **out_future)
{
    answer_with(
        MESSAGE_HISTORY_READ,
        (struct message){.type = MESSAGE_HISTORY, .history = {.rows = &stored, .row_count = 1}});
    *out_future = done(read_garden());
    return columba_future_history(*out_future)->messages;
}

/* The next call has the memory of this one, which is full of letters. */
static void memory_soil(void)
{
    const struct columba_cas_change change = {
        .name = "any", .value = letters(4000), .value_bytes = 4000};
    answer_with(MESSAGE_REGISTER_CHANGE, (struct message){.type = MESSAGE_REGISTER_STATE});
    assert_int_equal(finish(columba_cas(client, &change, NULL)), COLUMBA_ERROR_OK);
}

static void what_cannot_be_shown_of_a_message_is_said_beside_the_rest(void **state)
{
    (void)state;
    struct columba_future *future;
    begin(FAKE_WELL, key_one);
    store((struct content){
        .epoch = LARGE(3), .is_encrypted = true, .body = slice_of_text("short"), .lifetime_s = 9});
    stored.pinned_by = id_from(columba_user_id("bob"));
    const struct columba_message *message = shown(&future);
    assert_int_equal(message->problem, COLUMBA_ERROR_WRONG_KEY);
    assert_non_null(
        strstr(message->problem_text, "not encrypted in a format that this version knows"));
    assert_int_equal(message->expires_at_ms, 14000);
    assert_memory_equal(&message->pinned_by, &stored.pinned_by, ID_BYTES);
    columba_future_destroy(future);

    stored.message = id_from(columba_message_id_make(5000, 0, "eve"));
    message = shown(&future);
    assert_true(message->problem == COLUMBA_ERROR_MALFORMED && message->envelope != NULL);
    assert_true(message->type == COLUMBA_TYPE_IMAGE && message->epoch == LARGE(3) &&
                message->is_encrypted);
    columba_future_destroy(future);

    store((struct content){.body = slice_of_text("hello"), .lifetime_s = 9});
    stored.edited = slice_of_text("no content");
    message = shown(&future);
    assert_non_null(strstr(message->problem_text, "edit is not from the message's sender"));
    assert_int_equal(message->body_bytes, 0);
    columba_future_destroy(future);
    end();
}

static void an_edit_brings_its_own_epoch_seal_and_mentions(void **state)
{
    (void)state;
    const struct content edit = {.type = COLUMBA_TYPE_TEXT,
                                 .sender = slice_of_text("alice"),
                                 .epoch = LARGE(4),
                                 .is_encrypted = true,
                                 .body = slice_of_text("?"),
                                 .mentions_everybody = true};
    uint8_t bytes[128];
    struct columba_future *future;
    begin(FAKE_WELL, NULL);
    store((struct content){.epoch = LARGE(3)});
    content_encode(&edit, bytes);
    stored.edited = slice_of(bytes, content_size(&edit));
    const struct columba_message *message = shown(&future);
    assert_true(message->epoch == LARGE(4) && message->is_encrypted &&
                message->envelope->mentions_everybody);
    columba_future_destroy(future);
    end();
}

static void an_empty_body_and_the_longest_column_are_opened(void **state)
{
    (void)state;
    const struct columba_message_send send = {.from = "alice", .to = "garden"};
    begin(FAKE_WELL, key_one);
    struct columba_future *future = done(columba_send(client, &send, NULL));
    const struct columba_message_column column = {.from = "alice",
                                                  .conversation = "garden",
                                                  .message = columba_future_message(future),
                                                  .name = letters(COLUMBA_COLUMN_NAME_MAX_BYTES),
                                                  .value = "v",
                                                  .value_bytes = 1};
    columba_future_destroy(future);
    assert_int_equal(finish(columba_set_column(client, &column, NULL)), COLUMBA_ERROR_OK);
    memory_soil();
    future = done(read_garden());
    const struct columba_message *message = columba_future_history(future)->messages;
    assert_int_equal(message->problem, COLUMBA_ERROR_OK);
    assert_string_equal(message->columns[0].value, "v");
    columba_future_destroy(future);
    end();
}

static void a_page_is_asked_for_with_its_sender_reader_and_bounds(void **state)
{
    (void)state;
    const struct columba_id after = columba_message_id_make(5000, 0, "alice"),
                            bob = columba_user_id("bob"), eve = columba_user_id("eve");
    begin(FAKE_WELL, NULL);
    struct columba_history_read read = {
        .conversation = "garden", .from = "bob", .reader = "eve", .after = &after};
    assert_int_equal(finish(columba_history(client, &read, NULL)), COLUMBA_ERROR_OK);
    struct message_history_read asked = last_asked(MESSAGE_HISTORY_READ).history_read;
    assert_memory_equal(&asked.sender, &bob, ID_BYTES);
    assert_memory_equal(&asked.reader, &eve, ID_BYTES);
    assert_memory_equal(&asked.after, &after, ID_BYTES);
    /* Before a time: the last id of the millisecond before, and none of this one. */
    read = (struct columba_history_read){.conversation = "garden", .at_ms = 0x0101};
    assert_int_equal(finish(columba_history(client, &read, NULL)), COLUMBA_ERROR_OK);
    static const uint8_t last[] = "\0\0\0\0\1\0\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff";
    pthread_mutex_lock(&node->lock);
    const bool was_asked = memmem(node->heard, node->heard_bytes, last, ID_BYTES) != NULL;
    pthread_mutex_unlock(&node->lock);
    assert_true(was_asked);
    end();
}

static void one_message_is_fetched_by_its_id(void **state)
{
    (void)state;
    const struct columba_id garden = columba_conversation_id("garden");
    const struct id conversation = id_from(garden);
    struct columba_id id = columba_message_id_make(5000, 0, "alice");
    id.bytes[14] = 1;
    id.bytes[15] = 0;
    begin(FAKE_WELL, NULL);
    ends(columba_fetch_one(client, &garden, &id, NULL), COLUMBA_ERROR_UNKNOWN_MESSAGE, "no such");
    struct id other = id_from(id);
    other.bytes[15] = 1;
    fake_tell(node, &conversation, &other, slice_of_text("the next"));
    ends(columba_fetch_one(client, &garden, &id, NULL), COLUMBA_ERROR_UNKNOWN_MESSAGE, "no such");
    other.bytes[14] = 0;
    other.bytes[15] = 0xff;
    fake_tell(node, &conversation, &other, slice_of_text("the one before"));
    other = id_from(id);
    fake_tell(node, &conversation, &other, slice_of_text("this one"));
    struct columba_future *future = done(columba_fetch_one(client, &garden, &id, NULL));
    assert_int_equal(columba_future_history(future)->count, 1);
    assert_memory_equal(&columba_future_history(future)->messages[0].id, &id, ID_BYTES);
    columba_future_destroy(future);
    end();
}

static void an_inbox_has_drafts_and_previews(void **state)
{
    (void)state;
    const struct columba_inbox_read read = {
        .user = "alice", .conversation = "garden", .with_previews = true};
    const struct id garden = id_from(columba_conversation_id("garden"));
    const struct columba_inbox_choice choice = {
        .user = "alice", .conversation = "garden", .set = COLUMBA_INBOX_SET_DRAFT, .draft = "dear"};
    begin(FAKE_WELL, key_one);
    assert_int_equal(finish(columba_inbox_set(client, &choice, NULL)), COLUMBA_ERROR_OK);
    const struct slice sealed = last_asked(MESSAGE_INBOX_SET).inbox_set.draft;
    const struct {
        struct slice draft;
        const char *shown; /* NULL: it cannot be read */
    } cases[] = {{sealed, "dear"},
                 {{0}, ""},
                 {slice_of("\0x", 2), "x"},
                 {slice_of(sealed.data, 5), NULL},
                 {slice_of(sealed.data, sealed.size - 1), NULL},
                 {sealed, NULL}};
    store((struct content){.body = slice_of_text("hello")});
    for (size_t i = 0; i < 6; i++) {
        const struct message_inbox_row row = {
            .conversation = garden, .last = stored.message, .draft = cases[i].draft};
        if (i == 5) {
            columba_client_destroy(client);
            client = client_to(node->port, NULL);
        }
        memory_soil();
        answer_with(
            MESSAGE_INBOX_READ,
            (struct message){
                .type = MESSAGE_INBOX,
                .inbox = {.rows = &row, .row_count = 1, .previews = &stored, .preview_count = 1}});
        answer_with(MESSAGE_CONVERSATION_GET,
                    (struct message){.type = MESSAGE_CONVERSATION,
                                     .conversation = {.conversation = garden}});
        struct columba_future *future = done(columba_inbox(client, &read, NULL));
        const struct columba_inbox_entry *entry = columba_future_inbox(future)->entries;
        assert_string_equal(entry->draft, cases[i].shown != NULL ? cases[i].shown : "");
        assert_int_equal(entry->draft_bytes, strlen(entry->draft));
        assert_int_equal(entry->draft_problem,
                         cases[i].shown != NULL ? COLUMBA_ERROR_OK : COLUMBA_ERROR_WRONG_KEY);
        assert_string_equal(entry->preview->body, "hello");
        columba_future_destroy(future);
    }
    const struct message asked = last_asked(MESSAGE_INBOX_READ);
    assert_true(id_equal(&asked.inbox_read.conversation, &garden));
    end();
}

static void every_reaction_has_its_place(void **state)
{
    (void)state;
    uint8_t marks[256];
    struct writer writer = writer_of(marks, sizeof(marks));
    struct columba_future *future;
    begin(FAKE_WELL, NULL);
    store((struct content){0});
    for (uint8_t i = 0; i < 6; i++) {
        const struct id user = {{i}};
        mark_write(&(struct mark){MARK_REACTION, false, slice_of(user.bytes, ID_BYTES),
                                  slice_of_text(letters(i))},
                   &writer);
    }
    stored.marks = writer_done(&writer);
    const struct columba_message *message = shown(&future);
    assert_int_equal(message->reaction_count, 5); /* the first was taken back */
    for (uint8_t i = 0; i < 5; i++) {
        assert_memory_equal(&message->reactions[i].user, &(struct id){{(uint8_t)(i + 1)}},
                            ID_BYTES);
        assert_string_equal(message->reactions[i].text, letters(i + 1u));
    }
    columba_future_destroy(future);
    end();
}

static void a_message_is_over_at_the_earlier_of_its_own_time_and_the_nodes(void **state)
{
    (void)state;
    static const struct {
        uint32_t own_s, nodes_s;
        uint64_t over_ms;
    } cases[] = {{0, 0, 0},
                 {0, 4, 9000},
                 {9, 4, 9000},
                 {4, 9, 9000},
                 {9, 0, 14000},
                 {300000000, 0, 300000005000},
                 {0, 300000000, 300000005000}};
    struct columba_future *future;
    begin(FAKE_WELL, NULL);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        store((struct content){.lifetime_s = cases[i].own_s});
        stored.lifetime_s = cases[i].nodes_s;
        assert_int_equal(shown(&future)->expires_at_ms, cases[i].over_ms);
        columba_future_destroy(future);
    }
    end();
}

static void an_edit_is_its_senders_and_leaves_what_the_message_replies_to(void **state)
{
    (void)state;
    const struct id replied = id_from(columba_message_id_make(1, 0, "bob"));
    const uint64_t numbers[][2] = {{0, 1}, {7, 7}, {UINT64_C(1) << 32, UINT32_MAX}};
    struct content edit = {.type = COLUMBA_TYPE_FILE, .sender = slice_of_text("alice")};
    uint8_t bytes[128];
    struct columba_future *future;
    begin(FAKE_WELL, NULL);
    for (size_t i = 0; i < 4; i++) {
        store((struct content){
            .reply_to = replied, .media_url = slice_of_text("old"), .media_bytes = 5});
        edit.sender = slice_of_text(i < 3 ? "alice" : "eve");
        edit.media_url = slice_of_text("new");
        edit.media_bytes = i;
        edit.media_hash = slice_of(key_two, i == 2 ? COLUMBA_MEDIA_HASH_BYTES : 0);
        content_encode(&edit, bytes);
        stored.edited = slice_of(bytes, content_size(&edit));
        stored.edit_number = numbers[i % 3][0];
        const struct columba_message *message = shown(&future);
        const struct columba_envelope *envelope = message->envelope;
        assert_int_equal(message->problem, i < 3 ? COLUMBA_ERROR_OK : COLUMBA_ERROR_MALFORMED);
        assert_int_equal(message->edit_number, numbers[i % 3][1]);
        assert_int_equal(message->type, i < 3 ? COLUMBA_TYPE_FILE : COLUMBA_TYPE_IMAGE);
        assert_string_equal(message->media_url, i < 3 ? "new" : "old");
        assert_memory_equal(&envelope->reply_to, &replied, ID_BYTES);
        assert_int_equal(envelope->media_bytes, i < 3 ? i : 5);
        assert_true(i == 2 ? memcmp(envelope->media_hash, key_two, 32) == 0
                           : !envelope->media_hash);
        columba_future_destroy(future);
    }
    /* What it replies to is not believed for the edit's sake. */
    store((struct content){.reply_to = replied, .is_encrypted = true});
    stored.edited = slice_of(bytes, content_size(&edit));
    assert_int_equal(shown(&future)->problem, COLUMBA_ERROR_WRONG_KEY);
    columba_future_destroy(future);
    end();
}

static void an_entry_of_an_inbox_says_each_thing_by_itself(void **state)
{
    (void)state;
    const struct columba_message_send send = {
        .from = "alice", .to = "garden", .body = "sealed", .body_bytes = 6};
    const struct columba_inbox_read read = {.user = "bob", .with_previews = true};
    const struct columba_call all = {.consistency = COLUMBA_CONSISTENCY_ALL};
    begin(FAKE_WELL, key_one);
    assert_int_equal(finish(columba_send(client, &send, NULL)), COLUMBA_ERROR_OK);
    const struct message_send sent = last_asked(MESSAGE_SEND).send;
    answer_with(MESSAGE_CONVERSATION_GET,
                (struct message){.type = MESSAGE_STATUS, .status.error = ERR_FORBIDDEN});
    for (unsigned i = 0; i < 7; i++) {
        const struct message_inbox_row row =
            OF(message_inbox_row, sent.conversation, sent.message, {{3}},
               .unread_is_at_least = i == 0, .has_unread = i == 1, .has_left = i == 2,
               .is_archived = i == 3, .is_pinned = i == 4, .is_marked_unread = i == 5,
               .is_request = i == 6, .unread = 400, .mentions = 500, .muted_until_ms = LARGE(6));
        const struct message_history_row preview = {i > 0 ? sent.message : (struct id){{0}},
                                                    .content = sent.content};
        answer_with(MESSAGE_INBOX_READ, (struct message){.type = MESSAGE_INBOX,
                                                         .inbox = {&row, 1, false, &preview, 1}});
        struct columba_future *future = done(columba_inbox(client, &read, &all));
        const struct columba_inbox_entry *it = columba_future_inbox(future)->entries;
        assert_int_equal(it->unread_is_at_least | it->has_unread << 1 | it->has_left << 2 |
                             it->is_archived << 3 | it->is_pinned << 4 | it->is_marked_unread << 5 |
                             it->is_request << 6,
                         1 << i);
        assert_true(it->marker.bytes[0] == 3 && it->unread == 400 && it->mentions == 500 &&
                    it->muted_until_ms == LARGE(6) && it->name[0] == '\0' && it->title[0] == '\0');
        assert_true(i == 0 ? it->preview == NULL
                           : it->preview->body_bytes == 6 && !strcmp(it->preview->body, "sealed"));
        columba_future_destroy(future);
    }
    const struct message_conversation_get name =
        last_asked(MESSAGE_CONVERSATION_GET).conversation_get;
    assert_true(name.only_row && name.consistency == COLUMBA_CONSISTENCY_ALL);
    end();
}

/* All but the first three messages are over, and a page gives up after one of those. */
static bool newest_are_over(struct fake_node *its, const struct message *request,
                            struct message *answer)
{
    if (request->type == MESSAGE_CONVERSATION_GET) {
        *answer =
            (struct message){.type = MESSAGE_CONVERSATION,
                             .conversation.conversation = request->conversation_get.conversation};
    } else if (request->type == MESSAGE_HISTORY_READ) {
        *answer = fake_history(its, &request->history_read);
        answer->history.row_count = id_compare(&answer->history.next, &its->rows[2].message) <= 0;
    }
    return request->type == MESSAGE_CONVERSATION_GET || request->type == MESSAGE_HISTORY_READ;
}

static void the_newest_message_is_found_behind_pages_without_any(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    send_some();
    node->script = newest_are_over;
    ends(columba_mark_read(client, "bob", "garden", NULL, NULL), COLUMBA_ERROR_OK, "");
    const struct id up_to = last_asked(MESSAGE_MARK_READ).mark_read.up_to;
    assert_memory_equal(&up_to, &ids[2], ID_BYTES);
    struct columba_future *future = done(columba_receipts(client, "garden", NULL, NULL));
    assert_memory_equal(&columba_future_receipts(future)->message, &ids[2], ID_BYTES);
    columba_future_destroy(future);
    node->reads = 0;
    ends(columba_receipts(client, "garden", &ids[5], NULL), COLUMBA_ERROR_UNKNOWN_MESSAGE, "");
    assert_int_equal(node->reads, 1);
    end();
}

static bool one_replica_lacks_it(struct fake_node *its, const struct message *request,
                                 struct message *answer)
{
    static struct message_inbox_row row;
    row.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    if (request->type == MESSAGE_INBOX_READ) {
        *answer = (struct message){.type = MESSAGE_INBOX, .inbox = {.rows = &row, .row_count = 1}};
    } else if (request->type != MESSAGE_CONVERSATION_GET) {
        return false;
    } else if (request->conversation_get.consistency == COLUMBA_CONSISTENCY_ONE) {
        its->reads++;
        *answer =
            (struct message){.type = MESSAGE_STATUS, .status.error = ERR_UNKNOWN_CONVERSATION};
    } else {
        *answer = (struct message){
            .type = MESSAGE_CONVERSATION,
            .conversation = {.conversation = row.conversation, .name = slice_of_text("garden")}};
    }
    return true;
}

static void a_name_that_one_replica_lacks_comes_from_a_quorum(void **state)
{
    (void)state;
    const struct columba_inbox_read read = {.user = "bob"};
    begin(FAKE_WELL, NULL);
    node->script = one_replica_lacks_it;
    struct columba_future *future = done(columba_inbox(client, &read, NULL));
    assert_string_equal(columba_future_inbox(future)->entries->name, "garden");
    assert_int_equal(node->reads, 1);
    columba_future_destroy(future);
    end();
}

static void each_side_of_a_page_in_the_middle_says_where_it_ended(void **state)
{
    (void)state;
    const struct columba_history_read read = {
        .conversation = "garden", .around = &ids[1], .limit = 6, .oldest_first = true};
    begin(FAKE_WELL, NULL);
    send_some();
    struct columba_future *future = done(columba_history(client, &read, NULL));
    const struct columba_history_page *page = columba_future_history(future);
    assert_true(page->count == 5 && page->more && !page->more_back);
    assert_memory_equal(&page->next, &ids[4], ID_BYTES);
    columba_future_destroy(future);
    future = done(read_garden()); /* in the memory of that one */
    assert_true(columba_id_is_zero(&columba_future_history(future)->back));
    columba_future_destroy(future);
    end();
}

/* Bytes as they are, or empty where they are sealed with another key than the reader's. */
static void is_read_as(const void *bytes, size_t size, enum columba_error_code problem,
                       bool is_open)
{
    assert_int_equal(problem, is_open ? COLUMBA_ERROR_OK : COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(size, is_open ? 3 : 0);
    assert_memory_equal(bytes, is_open ? "a\0b" : "", size + 1);
}

static void marks_and_edits_are_opened_by_their_key_alone_and_say_whether_they_were_sealed(
    void **state)
{
    (void)state;
    const uint8_t *const keys[] = {NULL, key_one, key_two};
    for (size_t i = 0; i < 6; i++) {
        const bool is_sealed = i >= 3, is_open = !is_sealed || i % 3 == 1;
        struct columba_id id = columba_message_id_make(5000, 0, "alice");
        begin(FAKE_WELL, keys[is_sealed]);
#define DOES(name, type, ...)                                                                      \
    ends(columba_##name(client, &OF(columba_message_##type, .from = "alice", __VA_ARGS__), NULL),  \
         COLUMBA_ERROR_OK, "")
#define THERE .conversation = "garden", .message = id
        DOES(send, send, .to = "garden", .message = &id, .body = "first", .body_bytes = 5,
             .created_at_ms = LARGE(1));
        DOES(edit, edit, THERE, .body = "a\0bc", .body_bytes = 3, .edited_at_ms = LARGE(2));
        DOES(set_column, column, THERE, .name = "gone");
        DOES(set_column, column, THERE, .name = "n", .value = "a\0bc", .value_bytes = 3);
        DOES(react, react, THERE, .reaction = letters(COLUMBA_REACTION_MAX_BYTES));
        columba_client_destroy(client);
        client = client_to(node->port, keys[i % 3]);
        memory_soil();
        struct columba_future *future = done(read_garden());
        const struct columba_message *it = columba_future_history(future)->messages;
        assert_true(it->created_at_ms == LARGE(1) && it->edited_at_ms == LARGE(2) &&
                    it->edit_number == 1 && it->column_count == 1 && it->reaction_count == 1);
        assert_true(it->is_encrypted == is_sealed && it->columns->is_encrypted == is_sealed &&
                    it->reactions->is_encrypted == is_sealed);
        is_read_as(it->body, it->body_bytes, it->problem, is_open);
        is_read_as(it->columns->value, it->columns->value_bytes, it->columns->problem, is_open);
        assert_true(strcmp(it->columns->name, "n") == 0 && it->reactions->problem == it->problem &&
                    (it->problem_text[0] == '\0') == is_open);
        assert_string_equal(it->reactions->text, letters(is_open ? COLUMBA_REACTION_MAX_BYTES : 0));
        columba_future_destroy(future);
        end();
    }
}

static void what_is_no_message_any_more_has_empty_texts_and_says_why(void **state)
{
    (void)state;
    const char *const problems[] = {"", "the message id was not generated for its sender",
                                    error_text(ERR_UNDECIDED), "the stored message is malformed"};
    const char *const senders[] = {"alice", "eve", "", ""};
    struct columba_future *future;
    begin(FAKE_WELL, NULL);
    for (size_t i = 0; i < 4; i++) {
        store((struct content){.body = slice_of_text("left over")});
        stored.is_deleted = i < 2;
        stored.deleted_sender = slice_of_text(senders[i]);
        stored.is_undecided = i == 2;
        stored.content.size -= i == 3 ? 5 : 0;
        const struct columba_message *it = shown(&future);
        assert_string_equal(it->problem_text, problems[i]);
        assert_string_equal(it->from, senders[i]);
        assert_string_equal(it->body, "");
        assert_true(it->is_deleted == (i < 2) && it->media_url[0] == '\0' &&
                    it->envelope->mention_count == 0);
        assert_memory_equal(&it->id, &stored.message, ID_BYTES);
        columba_future_destroy(future);
    }
    end();
}

static void an_inbox_names_the_other_of_two_whether_or_not_that_was_looked_up_before(void **state)
{
    (void)state;
    static const char *const names[][2] = {
        {"direct:alice,bob", "alice"}, {"yard", "yard"}, {"direct:bob,cid", "cid"}};
    begin(FAKE_WELL, NULL);
    for (uint8_t count = 0; count <= 3; count++) {
        char user[] = "bob";
        struct columba_future *future =
            columba_inbox(client, &OF(columba_inbox_read, .user = user), NULL);
        user[0] = '#';
        const struct columba_inbox_page *page = columba_future_inbox(done(future));
        assert_true(page->count == count && !page->more &&
                    node->asked[MESSAGE_CONVERSATION_GET] == count);
        for (size_t i = 0; i < count; i++) {
            assert_string_equal(page->entries[i].name, names[i][0]);
            assert_string_equal(page->entries[i].title, names[i][1]);
        }
        columba_future_destroy(future);
        pthread_mutex_lock(&node->lock);
        strcpy(node->inbox_names[count], names[count % 3][0]);
        node->inbox[node->inbox_count++] =
            OF(message_inbox_row, id_from(columba_conversation_id(names[count % 3][0])),
               .last = {{(uint8_t)(9 - count)}});
        pthread_mutex_unlock(&node->lock);
    }
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_lies_around_a_message_or_a_time),
        cmocka_unit_test(from_a_page_in_the_middle_it_goes_on_in_both_directions),
        cmocka_unit_test(what_contradicts_itself_is_refused),
        cmocka_unit_test(what_cannot_be_shown_of_a_message_is_said_beside_the_rest),
        cmocka_unit_test(an_edit_brings_its_own_epoch_seal_and_mentions),
        cmocka_unit_test(an_empty_body_and_the_longest_column_are_opened),
        cmocka_unit_test(a_page_is_asked_for_with_its_sender_reader_and_bounds),
        cmocka_unit_test(one_message_is_fetched_by_its_id),
        cmocka_unit_test(an_inbox_has_drafts_and_previews),
        cmocka_unit_test(every_reaction_has_its_place),
        cmocka_unit_test(a_message_is_over_at_the_earlier_of_its_own_time_and_the_nodes),
        cmocka_unit_test(an_edit_is_its_senders_and_leaves_what_the_message_replies_to),
        cmocka_unit_test(an_entry_of_an_inbox_says_each_thing_by_itself),
        cmocka_unit_test(the_newest_message_is_found_behind_pages_without_any),
        cmocka_unit_test(a_name_that_one_replica_lacks_comes_from_a_quorum),
        cmocka_unit_test(each_side_of_a_page_in_the_middle_says_where_it_ended),
        cmocka_unit_test(
            marks_and_edits_are_opened_by_their_key_alone_and_say_whether_they_were_sealed),
        cmocka_unit_test(what_is_no_message_any_more_has_empty_texts_and_says_why),
        cmocka_unit_test(an_inbox_names_the_other_of_two_whether_or_not_that_was_looked_up_before),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
