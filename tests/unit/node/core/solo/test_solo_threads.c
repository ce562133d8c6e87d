/* Threads: their pages, the counts on their parents, and what both cost. */
#include "solo.h"

#include "node/core/task/thread_backfill.h"
#include "node/store/row/erased.h"
#include "node/store/row/garbage_row.h"
#include "proto/change.h"
#include "proto/request.h"

#define CLUB conversation_of("club")
#define PAGE(...) page_of((struct message_history_read){CLUB, __VA_ARGS__})

static const struct message_history *page_of(struct message_history_read read)
{
    const struct message *answer = ask(MESSAGE(HISTORY_READ, .history_read = read));
    assert_int_equal(error_of(answer), COLUMBA_OK);
    return &answer->history;
}

static struct id parent_send(void)
{
    solo.unix_ms++;
    return send_text(conversation_make("club", "ann", "ben", NULL), "ann", "question");
}

static struct content reply_of(struct id parent)
{
    solo.unix_ms++;
    return (struct content){.type = CONTENT_TYPE_TEXT, .sender = TEXT("ben"), .reply_to = parent};
}

static void replies_import(struct id parent, uint32_t count)
{
    static struct message_history_row rows[WRITE_MAX_ROWS];
    const struct slice content = content_of(reply_of(parent));
    for (uint32_t i = 0; i < count; i++) {
        rows[i] = (struct message_history_row){id_at(solo.unix_ms, "ben"), .content = content};
    }
    assert_asked(MESSAGE(HISTORY_IMPORT, .history_import = {CLUB, rows, .row_count = count}),
                 COLUMBA_OK);
    solo_wait(SECOND_MS);
}

static uint32_t thread_walk(struct message_history_read read)
{
    uint32_t count = 0;
    struct id previous = {{0}};
    for (bool more = true; more;) {
        const struct message_history *page = page_of(read);
        for (uint32_t i = 0; i < page->row_count; i++) {
            const int order = id_compare(&previous, &page->rows[i].message);
            assert_true(count == 0 || (read.oldest_first ? order < 0 : order > 0));
            previous = page->rows[i].message;
            count++;
        }
        *(read.oldest_first ? &read.after : &read.before) = page->next;
        more = page->more;
    }
    return count;
}

/* Of the oldest message. */
static void assert_replies(uint32_t count)
{
    const struct message_history_row *parent =
        PAGE(.oldest_first = true, .limit = 1, .with_reply_counts = true)->rows;
    struct message_history_read read = {CLUB, .replies_to = parent->message, .limit = 20};
    assert_int_equal(parent->reply_count, count);
    assert_false(parent->reply_count_is_at_least);
    assert_int_equal(thread_walk(read), count);
    read.oldest_first = true;
    assert_int_equal(thread_walk(read), count);
}

static void the_count_follows_retries_deletion_and_expiry(void **state)
{
    (void)state;
    const struct id parent = parent_send();
    struct content content = reply_of(parent);
    const struct message *send =
        MESSAGE(SEND, .send = {CLUB, id_at(solo.unix_ms, "ben"), .content = content_of(content)});
    assert_replies(0);
    assert_asked(send, COLUMBA_OK);
    assert_asked(send, COLUMBA_OK);
    send_content(CLUB, reply_of(send->send.message));
    assert_replies(1);
    content.lifetime_s = 2;
    send_content(CLUB, content);
    assert_asked(MESSAGE(CONVERSATION_SET, .conversation_set = {CLUB, .retention_s = 5}),
                 COLUMBA_OK);
    send_content(CLUB, reply_of(parent));
    assert_asked(change_of(CLUB, parent, "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    assert_replies(3);
    assert_asked(change_of(CLUB, send->send.message, "ben", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    ask(send);
    assert_replies(2);
    solo_wait(3 * SECOND_MS);
    assert_replies(1);
    solo_wait(3 * SECOND_MS);
    assert_replies(0);
}

static void a_reader_gets_only_replies_that_the_history_shows(void **state)
{
    (void)state;
    const struct id parent = parent_send();
    const struct id hidden = send_content(CLUB, reply_of(parent));
    send_content(CLUB, reply_of(parent));
    assert_asked(change_of(CLUB, hidden, "ann", CHANGE_HIDING, NOTHING), COLUMBA_OK);
    assert_asked(
        MESSAGE(CONVERSATION_SET, .conversation_set = {CLUB, .history = HISTORY_FROM_JOINING}),
        COLUMBA_OK);
    members_change(CLUB, ACT_REMOVE, "ann");
    members_change(CLUB, ACT_ADD, "cy");
    send_content(CLUB, reply_of(parent));
    assert_replies(3);
    assert_int_equal(PAGE(.replies_to = parent, .reader = user_of("cy"))->row_count, 1);
    solo.user = user_of("ann");
    assert_replies(1);
}

static void large_replies_come_in_short_pages(void **state)
{
    (void)state;
    struct content content = reply_of(parent_send());
    content.body = letters(60000);
    for (unsigned i = 0; i < 30; i++) {
        send_content(CLUB, content);
    }
    assert_replies(30);
}

static unsigned rows_read_by(struct message_history_read read)
{
    const unsigned before = solo.rows_read;
    page_of(read);
    return solo.rows_read - before;
}

static void a_page_reads_the_same_rows_however_long_the_conversation(void **state)
{
    (void)state;
    const struct id parent = parent_send();
    const struct id other = parent_send();
    const struct message_history_read thread = {CLUB, .replies_to = parent, .limit = 10};
    replies_import(parent, 10);
    assert_int_equal(rows_read_by(thread), 2 * 10);
    for (unsigned i = 0; i < 6; i++) {
        replies_import(i % 2 == 0 ? other : (struct id){{0}}, 900);
        replies_import(parent, 2);
    }
    assert_int_equal(rows_read_by(thread), 2 * 10);
    struct message_history_read page = {CLUB, .oldest_first = true, .limit = 1};
    assert_int_equal(rows_read_by(page), 1);
    page.with_reply_counts = true;
    assert_int_equal(rows_read_by(page), 1 + 2 * 22);
}

static void counting_stops_at_the_limit_and_ends_a_costly_page(void **state)
{
    (void)state;
    enum { PARENTS = 10 };
    struct id parents[PARENTS + 1];
    for (unsigned i = 0; i <= PARENTS; i++) {
        parents[i] = parent_send();
    }
    for (unsigned i = 0; i < PARENTS; i++) {
        replies_import(parents[i], 900 + i);
    }
    replies_import(parents[3], 200);
    for (int oldest_first = 0; oldest_first < 2; oldest_first++) {
        struct message_history_read read = {CLUB, parents[PARENTS], .oldest_first = oldest_first,
                                            .with_reply_counts = true};
        for (unsigned seen = 0; seen < PARENTS;) {
            const struct message_history *page = page_of(read);
            assert_in_range(page->row_count, 1, PARENTS - 1);
            for (uint32_t i = 0; i < page->row_count; i++, seen++) {
                const unsigned at = oldest_first ? seen : PARENTS - 1 - seen;
                assert_int_equal(page->rows[i].reply_count, at == 3 ? REPLY_COUNT_MAX : 900 + at);
                assert_int_equal(page->rows[i].reply_count_is_at_least, at == 3);
            }
            assert_int_equal(page->more, seen < PARENTS);
            *(oldest_first ? &read.after : &read.before) = page->next;
        }
    }
}

static unsigned chunks;

static void chunk_count(const struct read_query *query)
{
    chunks += query->is_chunk;
}

static bool entry_drop(void *batch, struct slice key, struct slice row)
{
    (void)row;
    if (row_key_table(key) == TABLE_THREAD) {
        solo.engine->table->batch_drop(batch, key);
    }
    return true;
}

static void index_drop(void)
{
    const struct engine_table *table = solo.engine->table;
    struct engine_batch *batch = table->batch_create(solo.engine);
    const struct key_bytes begin = tokens_begin_key(0), end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = entry_drop,
                                     .context = batch};
    assert_int_equal(table->scan(solo.engine, &scan), COLUMBA_OK);
    assert_int_equal(table->commit(solo.engine, batch, true), COLUMBA_OK);
    table->batch_destroy(batch);
    solo_start();
}

static void replies_of_an_older_format_are_indexed_once(void **state)
{
    (void)state;
    replies_import(parent_send(), 700);
    index_drop();
    assert_replies(0);
    solo.before_read = chunk_count;
    for (unsigned start = 0; start < 2; start++) {
        chunks = 0;
        thread_backfill_start(solo.core);
        solo_wait(10 * SECOND_MS);
        assert_int_equal(chunks > 0, start == 0);
        assert_replies(700);
        solo_start();
    }
}

static void only_the_entry_of_an_expired_reply_is_garbage(void **state)
{
    (void)state;
    const struct id parent = parent_send();
    for (uint32_t ttl_s = 0; ttl_s < 2; ttl_s++) {
        struct content content = reply_of(parent);
        content.lifetime_s = ttl_s;
        const struct id reply = send_content(CLUB, content);
        struct row_key key = {.table = TABLE_THREAD, .clustering_size = 2 * ID_BYTES};
        clustering_of_id(TABLE_MESSAGE, &parent, key.clustering);
        clustering_of_id(TABLE_MESSAGE, &reply, key.clustering + ID_BYTES);
        const struct key_bytes bytes = row_key_encode(&key);
        const struct cell cell =
            stored_cell(PARTITION_CONVERSATION, CLUB, TABLE_THREAD,
                        slice_of(key.clustering, key.clustering_size), COLUMN_THREAD_EXPIRES);
        uint8_t buffer[64];
        struct row_writer row;
        row_writer_init(&row, buffer, sizeof(buffer));
        row_writer_cell(&row, &cell);
        struct garbage_times times = {.recorded_ms = solo.unix_ms};
        assert_false(row_is_garbage(key_slice(&bytes), row_writer_done(&row), &times));
        times.recorded_ms += DAY_MS;
        assert_int_equal(row_is_garbage(key_slice(&bytes), row_writer_done(&row), &times), ttl_s);
    }
}

static void entries_leave_the_store_after_an_erasure_and_under_a_retention(void **state)
{
    (void)state;
    enum { LASTING, ERASED, EXPIRING, REPLIES };
    solo.config.garbage_round_ms = SECOND_MS;
    solo.config.records_kept_ms = SECOND_MS;
    solo.config.forget_after_ms = SECOND_MS;
    solo.config.repair_pause_ms = SECOND_MS;
    solo.config.repair_bytes_per_s = MIB;
    solo_start();
    const struct id parent = parent_send();
    uint8_t keys[REPLIES][2 * ID_BYTES];
    for (unsigned i = 0; i < REPLIES; i++) {
        if (i == EXPIRING) {
            assert_asked(MESSAGE(CONVERSATION_SET, .conversation_set = {CLUB, .retention_s = 3}),
                         COLUMBA_OK);
        }
        const struct id reply = send_content(CLUB, reply_of(parent));
        clustering_of_id(TABLE_MESSAGE, &parent, keys[i]);
        clustering_of_id(TABLE_MESSAGE, &reply, keys[i] + ID_BYTES);
    }
    const struct slice tombstone = packed_of(TABLE_THREAD, slice_of(keys[ERASED], sizeof(*keys)),
                                             (struct cell){COLUMN_ERASED, .value = TEXT("\1")});
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, tombstone), COLUMBA_OK);
    assert_replies(2);
    solo_wait(60 * SECOND_MS);
    for (unsigned i = 0; i < REPLIES; i++) {
        const struct cell cell = stored_cell(PARTITION_CONVERSATION, CLUB, TABLE_THREAD,
                                             slice_of(keys[i], sizeof(*keys)),
                                             i == ERASED ? COLUMN_ERASED : COLUMN_THREAD_EXPIRES);
        assert_int_equal(cell.column != 0, i == LASTING);
    }
}

int test_solo_threads(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_count_follows_retries_deletion_and_expiry),
        TEST(a_reader_gets_only_replies_that_the_history_shows),
        TEST(large_replies_come_in_short_pages),
        TEST(a_page_reads_the_same_rows_however_long_the_conversation),
        TEST(counting_stops_at_the_limit_and_ends_a_costly_page),
        TEST(replies_of_an_older_format_are_indexed_once),
        TEST(only_the_entry_of_an_expired_reply_is_garbage),
        TEST(entries_leave_the_store_after_an_erasure_and_under_a_retention),
    };
    return cmocka_run_group_tests_name("threads", tests, NULL, NULL);
}
