/*
 * A request's work follows the size of its answer. Each request of proto/request.h is made in a
 * small world, and in one with ten times as much of one thing. The test counts the rows that the
 * store visits for it, including those of its fan-out and its notifications.
 *
 * The node is restarted before each request and has no history cache, so that no cache hides a
 * scan. Only the index of the inbox is built first.
 */
#include "tests/unit/node/core/solo/solo.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/store/row/activity.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/request.h"
#include "proto/wide.h"
#include "tests/sim/model/found.h"

#define SMALL 150U
#define PAGE 20U
/* What a request may read more in the large world, besides half of what it reads in the small. */
#define SLACK_ROWS 4U
#define SAMPLES_MAX 64U
#define LONG_POLL_MAX_S 120U

#define ANN user_of("ann")
#define CLUB conversation_of("club")

enum dimension {
    CHATS,
    ANSWERED,
    DEVICES,
    CONTACTS,
    MEMBERS,
    MESSAGES,
    DELETED,
    REACTIONS,
    DIMENSIONS
};
static const char *const dimension_names[] = {"chats",   "answered chats", "devices", "contacts",
                                              "members", "messages",       "deleted", "reactions"};

/* A sample that grows must be listed here, and one that is listed must grow. */
static const struct growth {
    const char *sample;
    enum dimension dimension;
} known_growth[] = {
    /* It looks for direct conversations with other names, a page at a time (named_direct.h). */
    {"contact_set, a block", CHATS},
    {"contact_set, a block", ANSWERED},
    /* A replica cannot tell that no other replica has an unread message there (activity.h). */
    {"inbox, unread", ANSWERED},
    /* Any of a user's devices may have a token. */
    {"send, with a badge", DEVICES},
    {"devices_read", DEVICES},
    /* A step passes over a bounded number of the keyspace's other partitions (key_scan.h). */
    {"partitions_read", CHATS},
    {"partitions_read", ANSWERED},
    {"partitions_read", CONTACTS},
    {"partitions_read", MEMBERS},
    {"table_clear", CHATS},
    {"table_clear", ANSWERED},
    {"table_clear", CONTACTS},
    {"table_clear", MEMBERS},
    /* These filter a bounded number of pages, and then answer with the place to go on from. */
    {"bans_read", MEMBERS},
    {"history, of a sender", MESSAGES},
    {"history, of a sender", DELETED},
    {"history, of a sender", REACTIONS},
};

static struct sample {
    const char *name;
    const struct message *request;
} samples[SAMPLES_MAX];
static unsigned sample_count;
static unsigned rows_visited;
static struct id hello;
static struct message_inbox_import_row middle_chat;

static const char *name_of(const char *prefix, unsigned number)
{
    char *name = arena_allocate(&solo.arena, NAME_MAX_BYTES);
    (void)snprintf(name, NAME_MAX_BYTES, "%s%u", prefix, number);
    return name;
}

static void chat_add(unsigned number)
{
    const struct id last = id_at(solo.unix_ms - DAY_MS + number, "guest");
    const struct message_inbox_import_row row = {ANN, conversation_of(name_of("chat", number)),
                                                 last, .marker = last};
    assert_asked(MESSAGE(INBOX_IMPORT, .inbox_import = {.rows = &row, 1}), COLUMBA_OK);
    if (number == SMALL / 10) {
        middle_chat = row;
    }
}

static void thing_add(enum dimension dimension, unsigned number)
{
    const char *name = name_of("other", number);
    switch (dimension) {
    case CHATS:
        chat_add(number);
        break;
    case ANSWERED:
        send_text(conversation_make(name, "ann", "ben", NULL), "ann", "bye");
        break;
    case DEVICES:
        assert_asked(MESSAGE(DEVICE_SET, .device_set = {TEXT("ann"), .device = TEXT(name)}),
                     COLUMBA_OK);
        break;
    case CONTACTS:
        assert_asked(
            MESSAGE(CONTACT_SET, .contact_set = {TEXT("ann"), TEXT(name), .rule = CONTACT_BLOCKED}),
            COLUMBA_OK);
        break;
    case MEMBERS:
        members_change(CLUB, ACT_ADD, name);
        break;
    case MESSAGES:
        send_text(CLUB, "ben", "more");
        break;
    case DELETED:
        assert_asked(
            change_of(CLUB, send_text(CLUB, "ben", "oops"), "ben", CHANGE_DELETION, NOTHING),
            COLUMBA_OK);
        break;
    case REACTIONS:
        assert_asked(change_of(CLUB, number % 2 == 0 ? send_text(CLUB, "ben", "hi") : hello, "ann",
                               CHANGE_REACTION, slice_of("\0+", 2)),
                     COLUMBA_OK);
        break;
    case DIMENSIONS:
        fail();
    }
    solo_wait(1);
}

static void world_make(enum dimension dimension, unsigned size)
{
    solo_reopen(1, 1);
    solo.config.history_cache_bytes = 0;
    solo.config.wakes_devices = true;
    solo.config.fanout_members_max = SMALL / 2; /* so that both sizes of members make a channel */
    solo_start();
    conversation_make("club", "ann", "ben", "cy", NULL);
    hello = send_text(CLUB, "ann", "hello");
    for (unsigned i = 0; i < size; i++) {
        thing_add(dimension, i);
    }
    assert_asked(
        MESSAGE(DEVICE_SET, .device_set = {TEXT("ann"), TEXT("phone"), .push_token = TEXT("t")}),
        COLUMBA_OK);
    solo_wait(300 * SECOND_MS); /* until its background work has ended */
}

static void sample_add(const char *name, const struct message *request)
{
    assert_true(sample_count < SAMPLES_MAX);
    samples[sample_count] = (struct sample){name, message_kept(request)};
    sample_count++;
}

#define VARIANT(name, KIND, member, ...) sample_add(name, MESSAGE(KIND, .member = {__VA_ARGS__}))
#define SAMPLE(KIND, member, ...) VARIANT(#member, KIND, member, __VA_ARGS__)

static void inbox_samples_add(void)
{
    static struct message_delivered_mark mark;
    mark = (struct message_delivered_mark){CLUB, hello};
    SAMPLE(INBOX_READ, inbox_read, ANN, .limit = PAGE, .with_previews = true);
    VARIANT("inbox, one", INBOX_READ, inbox_read, ANN, .conversation = CLUB);
    VARIANT("inbox, deep page", INBOX_READ, inbox_read, ANN, middle_chat.conversation,
            middle_chat.last, .limit = PAGE);
    for (uint32_t list = ACTIVITY_UNREAD; list < ACTIVITY_LISTS; list++) {
        VARIANT(list == ACTIVITY_UNREAD ? "inbox, unread" : "inbox, a folder", INBOX_READ,
                inbox_read, ANN, .limit = PAGE, .list = list);
    }
    SAMPLE(MARK_READ, mark_read, ANN, CLUB, .up_to = hello);
    SAMPLE(INBOX_SET, inbox_set, ANN, CLUB, .choices = INBOX_CHOICE_PINNED);
    SAMPLE(MARK_DELIVERED, mark_delivered, ANN, &mark, .mark_count = 1);
    SAMPLE(INBOX_IMPORT, inbox_import, .rows = &middle_chat, 1);
}

static void conversation_samples_add(void)
{
    static struct message_member dee;
    static struct message_history_row old;
    const struct slice ann = TEXT("ann");
    dee.name = TEXT("dee");
    old = (struct message_history_row){.message = id_at(1, "ann"), .content = text_of("ann", "")};
    VARIANT("send, with a badge", SEND, send, CLUB, id_at(solo.unix_ms, "ben"),
            .content = text_of("ben", "hi"));
    SAMPLE(CHANGE, change, CLUB, hello, .change = id_at(solo.unix_ms, "ann"), .kind = CHANGE_PIN,
           .actor = ann);
    SAMPLE(CONVERSATION_CREATE, conversation_create, TEXT("new"), .by = ann);
    SAMPLE(MEMBERS_CHANGE, members_change, CLUB, .kind = ACT_ADD, .members = &dee,
           .member_count = 1);
    SAMPLE(CONVERSATION_SET, conversation_set, CLUB, .title = ann, .sets_title = true);
    SAMPLE(CONVERSATION_GET, conversation_get, .conversation = CLUB);
    SAMPLE(MEMBERS_READ, members_read, CLUB, .limit = PAGE, .reader = ANN);
    SAMPLE(HISTORY_READ, history_read, CLUB, .limit = PAGE, .reader = ANN);
    VARIANT("history, pinned", HISTORY_READ, history_read, CLUB, .only_pinned = true);
    VARIANT("history, without deleted", HISTORY_READ, history_read, CLUB, .limit = PAGE,
            .without_deleted = true);
    VARIANT("history, of a sender", HISTORY_READ, history_read, CLUB, .limit = PAGE, .sender = ANN);
    VARIANT("history, replies", HISTORY_READ, history_read, CLUB, .replies_to = hello);
    VARIANT("history, reply counts", HISTORY_READ, history_read, CLUB, .limit = PAGE,
            .with_reply_counts = true);
    SAMPLE(HISTORY_IMPORT, history_import, CLUB, &old, .row_count = 1);
    SAMPLE(TYPING, typing, CLUB, .from = ann);
    SAMPLE(BANS_READ, bans_read, CLUB, .limit = PAGE);
    SAMPLE(REPORT, report, CLUB, TEXT("club"), ann, .user = TEXT("cy"));
    SAMPLE(CONVERSATION_CLEAR, conversation_clear, ANN, CLUB, .up_to = hello);
}

static void user_samples_add(void)
{
    const struct slice ann = TEXT("ann");
    const struct id tablet = id_of_name(ID_DEVICE, TEXT("tablet"));
    SAMPLE(SYNC, sync, ANN, tablet, .session = 1, .limit = PAGE);
    SAMPLE(PRESENCE_READ, presence_read, .user = ANN);
    SAMPLE(DEVICES_READ, devices_read, .user = ANN);
    SAMPLE(DEVICE_UNLINK, device_unlink, ANN, .device = tablet);
    SAMPLE(DEVICE_SET, device_set, ann, TEXT("watch"), .push_token = TEXT("w"));
    SAMPLE(CONTACT_SET, contact_set, ann, TEXT("ben"), .rule = CONTACT_ASKS);
    VARIANT("contact_set, a block", CONTACT_SET, contact_set, ann, TEXT("cy"),
            .rule = CONTACT_BLOCKED);
    SAMPLE(CONTACTS_READ, contacts_read, ANN, .limit = PAGE);
    SAMPLE(PROFILE_SET, profile_set, ann, ann, .sets_display_name = true);
    SAMPLE(PROFILE_READ, profile_read, .user = ANN);
    SAMPLE(USER_SUSPEND, user_suspend, ann, .is_suspended = true);
}

static void row_samples_add(void)
{
    /* An inbox record of no particular user, with is_archived set. */
    static const uint8_t archived[49] = {19, [18] = 16, [35] = 13, 9, [47] = 1, 1};
    const struct id rows = id_of_name(ID_WIDE, TEXT("rows"));
    const struct slice city = column_of("city", TEXT("Lima"), 0);
    SAMPLE(RECORDS_READ, records_read, .limit = PAGE);
    SAMPLE(RECORDS_MERGE, records_merge, .packed = slice_of(archived, sizeof(archived)));
    SAMPLE(REGISTER_READ, register_read, .id = rows);
    SAMPLE(REGISTER_CHANGE, register_change, rows, hello, .value = TEXT("ann"));
    SAMPLE(WIDE_WRITE, wide_write, rows, TEXT("ann"), .columns = city);
    SAMPLE(WIDE_READ, wide_read, .partition = rows);
    SAMPLE(WIDE_CHANGE, wide_change, rows, TEXT("ben"), .columns = city);
    SAMPLE(PARTITIONS_READ, partitions_read, .selection = PARTITIONS_OF_TABLE,
           .tables = TEXT("\1t"));
    SAMPLE(TABLE_CLEAR, table_clear, TEXT("t"), .stamp = hlc_of_unix_ms(solo.unix_ms));
    SAMPLE(WIDE_CLEAR, wide_clear, rows, .stamp = hlc_of_unix_ms(solo.unix_ms));
}

static void samples_make(void)
{
    sample_count = 0;
    inbox_samples_add();
    conversation_samples_add();
    row_samples_add();
    user_samples_add();
}

static void read_count(const struct read_query *query)
{
    const struct scan_result found = found_create(solo.engine, query);
    if (query->space == SPACE_ROWS) {
        rows_visited += found.looked > found.row_count ? found.looked : found.row_count;
    }
    found_destroy(&found);
}

static unsigned sample_cost(const struct sample *sample)
{
    solo_start();
    assert_asked(MESSAGE(INBOX_READ, .inbox_read = {ANN, .list = ACTIVITY_ARCHIVED}), COLUMBA_OK);
    solo_wait(100);
    rows_visited = 0;
    solo.before_read = read_count;
    const uint64_t asked = solo_post(NODE_NONE, sample->request);
    solo_play();
    solo_wait(100);
    for (unsigned waited_s = 0; solo_answer(asked) == NULL; waited_s++) {
        assert_in_range(waited_s, 0, LONG_POLL_MAX_S);
        solo_wait(SECOND_MS);
    }
    solo.before_read = NULL;
    if (error_of(solo_answer(asked)) != COLUMBA_OK) {
        fail_msg("%s: %s", sample->name, error_name(error_of(solo_answer(asked))));
    }
    return rows_visited;
}

static void costs_measure(enum dimension dimension, unsigned size, unsigned *out_costs)
{
    world_make(dimension, size);
    if (dimension != CHATS) {
        chat_add(SMALL / 10);
    }
    samples_make();
    for (unsigned i = 0; i < sample_count; i++) {
        out_costs[i] = sample_cost(&samples[i]);
    }
    /* A badge was counted, except in a channel, which wakes nobody. */
    assert_true(solo.woken > 0 || dimension == MEMBERS);
}

static bool is_known_to_grow(const char *sample, enum dimension dimension)
{
    for (size_t i = 0; i < COUNT_OF(known_growth); i++) {
        if (known_growth[i].dimension == dimension && strcmp(known_growth[i].sample, sample) == 0) {
            return true;
        }
    }
    return false;
}

static void every_request_has_a_sample(void **state)
{
    (void)state;
    bool has_sample[UINT8_MAX + 1] = {false};
    samples_make();
    for (unsigned i = 0; i < sample_count; i++) {
        has_sample[samples[i].request->type] = true;
    }
#define SAMPLE_CHECK(NAME, ...) assert_true(has_sample[MESSAGE_##NAME]);
    CLIENT_REQUESTS(SAMPLE_CHECK)
}

static void ten_times_the_data_cost_a_request_no_more_rows(void **state)
{
    (void)state;
    unsigned surprises = 0;
    for (enum dimension dimension = 0; dimension < DIMENSIONS; dimension++) {
        unsigned small[SAMPLES_MAX] = {0};
        unsigned large[SAMPLES_MAX] = {0};
        costs_measure(dimension, SMALL, small);
        costs_measure(dimension, 10 * SMALL, large);
        for (unsigned i = 0; i < sample_count; i++) {
            const bool grows = large[i] > small[i] + small[i] / 2 + SLACK_ROWS;
            const bool is_known = is_known_to_grow(samples[i].name, dimension);
            if (grows || is_known || getenv("COLUMBA_PRINT_COSTS") != NULL) {
                print_message("%s: %u rows, and %u with ten times the %s%s\n", samples[i].name,
                              small[i], large[i], dimension_names[dimension],
                              grows == is_known ? "" : ": UNEXPECTED");
            }
            surprises += grows != is_known;
        }
    }
    assert_int_equal(surprises, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(every_request_has_a_sample),
                                       TEST(ten_times_the_data_cost_a_request_no_more_rows)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
