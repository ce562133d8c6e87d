/* Pages of a long inbox: what its index chooses equals what a scan finds, and costs no scan. */
#include "tests/unit/node/core/solo/solo.h"

#include "node/core/replica/page/inbox_index.h"
#include "node/core/state.h"

#define CHATS 1200U /* more than one scan reads */
#define PAGE 50U
#define ANN user_of("ann")

static struct chat {
    struct id id;
    struct id last;
    bool is_unread;
    bool is_archived;
    bool is_pinned;
} chats[CHATS];

static uint32_t below(uint32_t bound)
{
    static struct random random = {1};
    return random_below(&random, bound);
}

static struct message *import_of(const struct chat *chat)
{
    struct message_inbox_import_row *row = arena_allocate(&solo.arena, sizeof(*row));
    *row = (struct message_inbox_import_row){ANN, chat->id, .last = chat->last};
    if (!chat->is_unread) {
        row->marker = chat->last;
    }
    return message_kept(MESSAGE(INBOX_IMPORT, .inbox_import = {.rows = row, 1}));
}

static struct message *news_of(struct chat *chat, bool is_unread)
{
    solo.unix_ms++;
    chat->last = id_at(solo.unix_ms, "guest");
    chat->is_unread = is_unread;
    return import_of(chat);
}

static void chats_make(void)
{
    for (unsigned i = 0; i < CHATS; i++) {
        chats[i] = (struct chat){.id = id_of_name(ID_CONVERSATION, u64_bytes(i))};
        assert_asked(news_of(&chats[i], false), COLUMBA_OK);
    }
}

static void chat_change(struct chat *chat)
{
    if (below(2) == 0) {
        assert_asked(news_of(chat, below(2) == 0), COLUMBA_OK);
        return;
    }
    chat->is_archived = below(3) == 0;
    chat->is_pinned = below(3) == 0;
    solo.unix_ms++;
    const struct cell cells[] = {
        {.column = COLUMN_INBOX_ARCHIVED, .value = slice_of(&chat->is_archived, 1)},
        {.column = COLUMN_INBOX_PINNED, .value = slice_of(&chat->is_pinned, 1)}};
    for (size_t i = 0; i < COUNT_OF(cells); i++) {
        struct cell cell = cells[i];
        cell.timestamp = hlc_of_unix_ms(solo.unix_ms);
        assert_peer_asked(
            write_of(PARTITION_USER, ANN, packed_of(TABLE_INBOX, id_bytes(chat->id), cell)),
            COLUMBA_OK);
    }
}

static bool list_has(enum activity_list list, const struct chat *chat)
{
    const bool has[ACTIVITY_LISTS] = {[ACTIVITY_ALL] = true,
                                      [ACTIVITY_UNREAD] = chat->is_unread,
                                      [ACTIVITY_MAIN] = !chat->is_pinned && !chat->is_archived,
                                      [ACTIVITY_PINNED] = chat->is_pinned && !chat->is_archived,
                                      [ACTIVITY_ARCHIVED] = chat->is_archived};
    return has[list];
}

/* NULL: none is behind `after`. */
static const struct chat *chat_next(enum activity_list list, const struct chat *after)
{
    const struct chat *next = NULL;
    for (const struct chat *chat = chats; chat < chats + CHATS; chat++) {
        const bool is_behind = after == NULL || id_compare(&chat->last, &after->last) < 0;
        const bool is_nearer = next == NULL || id_compare(&chat->last, &next->last) > 0;
        if (is_behind && is_nearer && list_has(list, chat)) {
            next = chat;
        }
    }
    return next;
}

/* As a coordinator asks for it. */
static struct message *page_of(enum activity_list list, const struct chat *after)
{
    struct message *read = message_kept(MESSAGE(READ, .read = {.partition_kind = PARTITION_USER,
                                                               .partition = ANN,
                                                               .table = TABLE_INBOX,
                                                               .limit_rows = PAGE,
                                                               .limit_bytes = INBOX_PAGE_MAX_BYTES,
                                                               .flags = READ_BY_ACTIVITY,
                                                               .list = list}));
    if (after != NULL) {
        struct activity_place *place = arena_allocate(&solo.arena, sizeof(*place));
        *place = activity_place_of(&after->last, &after->id);
        read->read.begin = slice_of(place->bytes, sizeof(place->bytes));
    }
    return read;
}

/* Returns the page's last chat, or NULL after the last page. */
static const struct chat *page_check(enum activity_list list, const struct chat *after)
{
    const struct message *answer = peer_asks(page_of(list, after));
    struct packed_reader reader;
    struct packed_row row;
    assert_int_equal(answer->rows.error, COLUMBA_OK);
    packed_reader_init(&reader, answer->rows.packed);
    while (packed_reader_next(&reader, &row)) {
        after = chat_next(list, after);
        assert_non_null(after);
        assert_memory_equal(row.clustering.data, after->id.bytes, ID_BYTES);
    }
    assert_int_equal(answer->rows.more, chat_next(list, after) != NULL);
    assert_true(!answer->rows.more || answer->rows.row_count == PAGE);
    return answer->rows.more ? after : NULL;
}

static void lists_check(void)
{
    for (enum activity_list list = 0; list < ACTIVITY_LISTS; list++) {
        for (const struct chat *after = NULL; (after = page_check(list, after)) != NULL;) {
        }
    }
}

static unsigned unread_page_cost(void)
{
    const unsigned before = solo.rows_read;
    page_check(ACTIVITY_UNREAD, NULL);
    return solo.rows_read - before;
}

static void every_page_of_every_list_follows_the_writes(void **state)
{
    (void)state;
    chats_make();
    for (unsigned round = 0; round < 8; round++) {
        lists_check();
        for (unsigned i = 0; i < 1U << round; i++) {
            chat_change(&chats[below(CHATS)]);
        }
    }
    const unsigned before = solo.rows_read;
    lists_check();
    assert_in_range(solo.rows_read - before, 2 * CHATS, 3 * CHATS);
}

static void a_burst_of_pages_waits_for_one_scan(void **state)
{
    (void)state;
    uint64_t asked[10];
    chats_make();
    const unsigned before = solo.rows_read;
    solo.holds_reads = true;
    for (size_t i = 0; i < COUNT_OF(asked); i++) {
        asked[i] = solo_post(PEER, page_of(ACTIVITY_UNREAD, NULL));
    }
    solo.holds_reads = false;
    solo_play();
    for (size_t i = 0; i < COUNT_OF(asked); i++) {
        assert_int_equal(solo_answer(asked[i])->rows.error, COLUMBA_OK);
    }
    /* Each has looked at the first rows and the newest ones. */
    assert_in_range(solo.rows_read - before, CHATS, CHATS + COUNT_OF(asked) * 2 * 130);
    assert_in_range(unread_page_cost(), 0, 2);
}

static void a_write_that_was_uncommitted_during_a_read_is_seen_after_it(void **state)
{
    (void)state;
    chats_make();
    /* The first write precedes the index, and the second one finds it. */
    for (unsigned i = 0; i < 2; i++) {
        solo.holds_commits = true;
        solo_post(NODE_NONE, news_of(&chats[i], true));
        solo_play();
        assert_int_equal(peer_asks(page_of(ACTIVITY_UNREAD, NULL))->rows.row_count, i);
        solo.holds_commits = false;
        solo_play();
        page_check(ACTIVITY_UNREAD, NULL);
    }
    assert_in_range(unread_page_cost(), 2, 4);
}

static void an_inbox_that_exceeds_the_budget_is_scanned(void **state)
{
    (void)state;
    chats_make();
    assert_asked(news_of(&chats[0], true), COLUMBA_OK);
    solo.core->inbox_indexes->max_bytes = UINT64_C(64) * KIB;
    page_check(ACTIVITY_UNREAD, NULL);
    assert_true(unread_page_cost() >= CHATS);
    assert_int_equal(solo.core->inbox_indexes->bytes, 0);
}

static void a_failed_read_or_allocation_leaves_no_wrong_index(void **state)
{
    (void)state;
    chats_make();
    for (unsigned at = 1; at <= 60; at++) {
        solo_start();
        solo_wait(100);
        for (unsigned pass = 0; pass < 2; pass++) {
            assert_asked(news_of(&chats[below(CHATS)], true), COLUMBA_OK);
            solo.failing_read = at <= 10 ? at : 0;
            solo.failing_allocation = at <= 10 ? 0 : at - 10;
            solo_post(PEER, page_of(ACTIVITY_UNREAD, NULL));
            solo_play();
            solo.failing_read = 0;
            solo.failing_allocation = 0;
            page_check(ACTIVITY_UNREAD, NULL);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_page_of_every_list_follows_the_writes),
        TEST(a_burst_of_pages_waits_for_one_scan),
        TEST(a_write_that_was_uncommitted_during_a_read_is_seen_after_it),
        TEST(an_inbox_that_exceeds_the_budget_is_scanned),
        TEST(a_failed_read_or_allocation_leaves_no_wrong_index)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
