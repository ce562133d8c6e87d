/* What each scope of erasure does to a row of each table, and what it leaves alone. */
#include "tests/unit/support/rows.h"

#include <stdlib.h>

#include "node/core/task/cleanup/erasure.h"
#include "node/core/task/cleanup/token_ranges.h"
#include "node/core/coordinator/message_row.h"
#include "node/store/row/erased.h"
#include "node/store/row/message_end.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/file_rows.h"
#include "proto/sharing.h"

#define KEYSPACE 7u
#define STORED_STAMP 500u
#define ROW(...)                                                                                   \
    row_build(&arena, (struct cell[]){__VA_ARGS__}, COUNT_OF(((struct cell[]){__VA_ARGS__})))

/* Sets of scopes. The erased conversation is "garden", and the erased user is "mallory". */
enum {
    NEVER = 0,
    BY_CONVERSATION = 1 << ERASE_CONVERSATION,
    BY_MESSAGES = 1 << ERASE_USER_AND_MESSAGES,
    BY_USER = 1 << ERASE_USER | BY_MESSAGES,
};

struct example {
    uint8_t table;
    unsigned scopes; /* that change the row */
    struct id partition;
    struct id clustering;
    struct slice row;
    struct slice erased; /* the row afterwards */
};

static struct arena arena;
static struct id garden, lunch, mallory, ann;
static const struct id none;

static struct id id_in(uint16_t keyspace, struct id id)
{
    id_keyspace_set(&id, keyspace);
    return id;
}

static int set_up(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), (size_t)MIB);
    garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    lunch = id_of_name(ID_CONVERSATION, slice_of_text("lunch"));
    mallory = id_of_name(ID_USER, slice_of_text("mallory"));
    ann = id_of_name(ID_USER, slice_of_text("ann"));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    arena_clear(&arena);
    return 0;
}

static uint8_t *bytes_create(size_t size)
{
    uint8_t *bytes = arena_allocate_zero(&arena, size);
    assert_non_null(bytes);
    return bytes;
}

static struct cell stored(uint8_t column, struct slice value)
{
    return (struct cell){.column = column, .timestamp = STORED_STAMP, .value = value};
}

static struct cell text(uint8_t column, const char *value)
{
    return stored(column, slice_of_text(value));
}

/* For the rules that take no timestamp. */
static struct cell number(uint8_t column, uint64_t value, size_t size)
{
    uint8_t *bytes = bytes_create(size);
    bytes_put_u64_be(bytes, value);
    return (struct cell){.column = column, .value = slice_of(bytes, size)};
}

static struct cell content_by(const char *sender)
{
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .sender = slice_of_text(sender), .body = slice_of_text("soup?")};
    uint8_t *bytes = bytes_create(content_size(&content));
    content_encode(&content, bytes);
    return stored(COLUMN_MESSAGE_CONTENT, slice_of(bytes, content_size(&content)));
}

static struct cell edit_by(const char *sender)
{
    const struct edit edit = {.number = 1, .content = content_by(sender).value};
    uint8_t *bytes = bytes_create(edit_size(&edit));
    edit_encode(&edit, bytes);
    return stored(COLUMN_MESSAGE_EDITED, slice_of(bytes, edit_size(&edit)));
}

static struct cell record_by(const char *actor)
{
    const struct change_record record = {
        .kind = CHANGE_EDIT, .message = message_id_make(1, 1, &ann), .actor = slice_of_text(actor)};
    uint8_t *bytes = bytes_create(change_record_size(&record));
    change_record_encode(&record, bytes);
    return stored(COLUMN_CHANGE_RECORD, slice_of(bytes, change_record_size(&record)));
}

static struct cell reaction_by(const struct id *user, const char *value, uint64_t stamp)
{
    return (struct cell){.column = COLUMN_MESSAGE_REACTION,
                         .subkey = slice_of(user->bytes, ID_BYTES),
                         .timestamp = stamp,
                         .value = slice_of_text(value)};
}

static struct slice message_erased(void)
{
    return ROW({.column = COLUMN_MESSAGE_DELETED, .value = slice_of_text(ERASED_SENDER)});
}

static struct slice merged(uint8_t table, struct slice first, struct slice second)
{
    struct slice row;
    assert_int_equal(row_merge(table, (struct slice[]){first, second}, 2, &arena, &row),
                     COLUMBA_OK);
    return row;
}

struct candidates {
    const struct erasures *erasures;
    size_t count;
    bool has_erased;
};

static void candidate_note(void *context, struct id subject, enum erasure_scope scope)
{
    struct candidates *candidates = context;
    subject = id_in(KEYSPACE, subject);
    const uint8_t erased = erasure_scope_of(candidates->erasures, &subject);
    candidates->count++;
    candidates->has_erased |=
        erased == scope || (erased == ERASE_USER_AND_MESSAGES && scope == ERASE_USER);
}

static struct slice mutation_of(const struct erasures *erasures, const struct example *example,
                                struct slice row, uint64_t stamp)
{
    struct row_key key = {.partition = id_in(KEYSPACE, example->partition),
                          .table = example->table,
                          .clustering_size = (uint8_t)table_clustering_bytes(example->table)};
    memcpy(key.clustering + (key.table == TABLE_MARK ? ID_BYTES : 0),
           id_in(KEYSPACE, example->clustering).bytes, ID_BYTES);
    const struct slice mutation =
        erasure_mutation(erasures, &key, row, stamp, bytes_create(erasure_mutation_bytes(row)));
    /* An import applies only the erasures that it has looked up. */
    struct candidates candidates = {.erasures = erasures};
    erasure_candidates(&key, row, candidate_note, &candidates);
    assert_true(candidates.has_erased || mutation.size == 0);
    assert_true(candidates.count <= ERASURE_CANDIDATES_MAX(1, row.size));
    return mutation;
}

/* NULL: the scope does to the row what the example says. */
static const char *example_problem(const struct example *example, uint8_t scope, uint64_t stamp)
{
    const struct id subject = scope == ERASE_CONVERSATION ? garden : mallory;
    const struct erasures here = {&(struct erasure){id_in(KEYSPACE, subject), scope}, 1};
    const struct erasures elsewhere = {&(struct erasure){subject, scope}, 1};
    if (mutation_of(&elsewhere, example, example->row, stamp).size > 0) {
        return "another keyspace's erasure changes the row";
    }
    const struct slice mutation = mutation_of(&here, example, example->row, stamp);
    if ((example->scopes & 1u << scope) == 0) {
        return mutation.size > 0 ? "the row must stay" : NULL;
    }
    if (mutation.size == 0 || row_check(example->table, mutation) != COLUMBA_OK) {
        return "no valid mutation";
    }
    if (!slice_equal(merged(example->table, example->row, mutation), example->erased)) {
        return "the wrong cells are left";
    }
    if (!slice_equal(merged(example->table, example->erased, example->row), example->erased)) {
        return "an old copy brings the row back";
    }
    /* The task sweeps until a pass finds nothing. */
    return mutation_of(&here, example, example->erased, stamp).size > 0 ? "erased again" : NULL;
}

/* An erasure at `stamp` must write timestamps of `written`. */
static void examples_check(uint64_t stamp, uint64_t written)
{
    const struct slice gone = row_erased();
    const struct slice deleted = message_erased();
    const struct slice named = ROW(text(COLUMN_CONVERSATION_NAME, "garden"),
                                   number(COLUMN_CONVERSATION_MEMBERSHIP_VERSION, STORED_STAMP, 8),
                                   text(COLUMN_CONVERSATION_TITLE, "Roses"));
    const struct slice retitled =
        ROW({.column = COLUMN_CONVERSATION_NAME},
            number(COLUMN_CONVERSATION_MEMBERSHIP_VERSION, STORED_STAMP, 8),
            text(COLUMN_CONVERSATION_TITLE, "Roses"));
    const struct slice nameless = ROW({.column = COLUMN_CONVERSATION_NAME},
                                      number(COLUMN_CONVERSATION_MEMBERSHIP_VERSION, written, 8),
                                      {.column = COLUMN_CONVERSATION_TITLE, .timestamp = written});
    const struct slice liked = ROW(content_by("ann"), reaction_by(&ann, "+1", STORED_STAMP));
    const struct slice disliked =
        merged(TABLE_MESSAGE, liked, ROW(reaction_by(&mallory, "-1", STORED_STAMP)));
    const struct slice withdrawn =
        merged(TABLE_MESSAGE, liked, ROW(reaction_by(&mallory, "", written)));
    const struct slice member = ROW(text(COLUMN_MEMBER_NAME, "name"));
    const struct slice pin = ROW(text(COLUMN_PIN_PINNED, ""));
    const struct slice device = ROW(text(COLUMN_DEVICE_PUSH, "token"));
    const struct slice inbox = ROW(number(COLUMN_INBOX_LAST, 1, ID_BYTES));
    const struct slice position = ROW(text(COLUMN_POSITION_NAME, "phone"));
    const struct slice followed = ROW(text(COLUMN_FOLLOWED_MEMBERSHIP, "\2"));
    const struct slice contact = ROW(text(COLUMN_CONTACT_NAME, "name"));
    const struct example examples[] = {
        {TABLE_CONVERSATION, BY_CONVERSATION, garden, none, named, nameless},
        {TABLE_CONVERSATION, BY_CONVERSATION, garden, none, retitled, nameless},
        {TABLE_CONVERSATION, NEVER, lunch, none, named, {0}},
        {TABLE_MEMBER, BY_CONVERSATION, garden, ann, member, gone},
        {TABLE_MEMBER, BY_USER, lunch, mallory, member, gone},
        {TABLE_MEMBER, NEVER, garden, mallory, ROW(text(COLUMN_MEMBER_BLOCKED, "\1")), {0}},
        {TABLE_MESSAGE, BY_CONVERSATION, garden, none, liked, deleted},
        {TABLE_MESSAGE, BY_MESSAGES, lunch, none, ROW(content_by("mallory")), deleted},
        {TABLE_MESSAGE, BY_MESSAGES, lunch, none, ROW(edit_by("mallory")), deleted},
        {TABLE_MESSAGE, BY_MESSAGES, lunch, none, ROW(text(COLUMN_MESSAGE_DELETED, "mallory")),
         deleted},
        {TABLE_MESSAGE, BY_USER, lunch, none, disliked, withdrawn},
        {TABLE_MESSAGE, NEVER, lunch, none, ROW(edit_by("ann")), {0}},
        {TABLE_MESSAGE, NEVER, lunch, none, ROW(text(COLUMN_MESSAGE_DELETED, "ann")), {0}},
        {TABLE_MESSAGE, NEVER, lunch, none, ROW(text(COLUMN_MESSAGE_CONTENT, "malformed")), {0}},
        {TABLE_CHANGE, BY_CONVERSATION, garden, none, ROW(record_by("ann")), gone},
        {TABLE_CHANGE, BY_CONVERSATION, garden, none, ROW(text(COLUMN_CHANGE_ACT, "act")), gone},
        {TABLE_CHANGE, BY_USER, lunch, none, ROW(record_by("mallory")), gone},
        {TABLE_PIN, BY_CONVERSATION, garden, none, pin, gone},
        {TABLE_PIN, NEVER, lunch, none, pin, {0}},
        {TABLE_MARK, BY_CONVERSATION, garden, ann, ROW(text(COLUMN_MARK_REACTION, "+1")), gone},
        {TABLE_MARK, BY_USER, lunch, mallory, ROW(text(COLUMN_MARK_REACTION, "-1")), gone},
        {TABLE_TALLY, BY_CONVERSATION, garden, none, ROW(number(COLUMN_TALLY_TOTALS, 1, 16)), gone},
        {TABLE_RECENT, BY_CONVERSATION, garden, none, inbox, gone},
        {TABLE_RECENT, NEVER, lunch, none, inbox, {0}},
        {TABLE_DEVICE, BY_USER, mallory, none, device, gone},
        {TABLE_DEVICE, NEVER, ann, none, device, {0}},
        {TABLE_POSITION, BY_USER, mallory, none, position, gone},
        {TABLE_POSITION, NEVER, ann, none, position, {0}},
        {TABLE_INBOX, BY_USER, mallory, lunch, inbox, gone},
        {TABLE_INBOX, BY_CONVERSATION, ann, garden, inbox, gone},
        {TABLE_FOLLOWED, BY_USER, mallory, lunch, followed, gone},
        {TABLE_FOLLOWED, BY_CONVERSATION, ann, garden, followed, gone},
        {TABLE_CONTACT, BY_USER, mallory, ann, contact, gone},
        /* These remain, as docs/how-to/erase.md says. */
        {TABLE_CONTACT, NEVER, ann, mallory, contact, {0}},
        {TABLE_HANDSHAKE, NEVER, garden, none, ROW(text(COLUMN_HANDSHAKE_COMMIT, "commit")), {0}},
        {TABLE_KEY_PACKAGE, NEVER, mallory, none, ROW(text(COLUMN_KEY_PACKAGE_PACKAGE, "k")), {0}},
        {TABLE_NEWEST, NEVER, mallory, none, ROW(number(COLUMN_NEWEST_PLACES, 1, 32)), {0}},
        {TABLE_REGISTER, NEVER, garden, none, ROW(text(COLUMN_REGISTER_STATE, "value")), {0}},
        {TABLE_WIDE, NEVER, mallory, none, ROW(text(COLUMN_WIDE_DELETED, "")), {0}},
        {TABLE_PARTITION, NEVER, mallory, none, ROW(text(COLUMN_PARTITION_NAME, "name")), {0}},
        {TABLE_COVER,
         NEVER,
         mallory,
         none,
         ROW(((struct cell){
             .column = COLUMN_COVER_ALL, .subkey = slice_of("\1ab", 3), .timestamp = 1})),
         {0}},
        {TABLE_USER, BY_USER, mallory, none, ROW(text(COLUMN_USER_NAME, "name")), gone},
        {TABLE_USER, NEVER, ann, none, ROW(text(COLUMN_USER_NAME, "name")), {0}},
        {TABLE_POSITION, NEVER, mallory, none, ROW(text(COLUMN_POSITION_SUSPENDED, "\1")), {0}},
        {TABLE_THREAD, BY_CONVERSATION, garden, none, ROW(number(COLUMN_THREAD_EXPIRES, 1, 8)),
         gone},
        {TABLE_THREAD, NEVER, lunch, none, ROW(number(COLUMN_THREAD_EXPIRES, 1, 8)), {0}},
    };
    uint64_t tables = 0;
    for (size_t i = 0; i < COUNT_OF(examples); i++) {
        tables |= table_bit(examples[i].table);
        for (unsigned scope = ERASE_CONVERSATION; scope <= ERASE_USER_AND_MESSAGES; scope++) {
            const char *problem = example_problem(&examples[i], (uint8_t)scope, stamp);
            if (problem != NULL) {
                fail_msg("example %zu, table %u, scope %u: %s", i, examples[i].table, scope,
                         problem);
            }
        }
    }
    /* A new table needs a decision. */
    for (uint8_t table = 0; table < UINT8_MAX; table++) {
        assert_int_equal((tables & table_bit(table)) != 0, schema_table_is_known(table));
    }
}

static void each_scope_erases_its_rows_and_no_others(void **state)
{
    (void)state;
    examples_check(STORED_STAMP + 100, STORED_STAMP + 100);
}

static void an_erasure_wins_over_cells_from_a_faster_clock(void **state)
{
    (void)state;
    examples_check(STORED_STAMP - 100, STORED_STAMP + 1);
    examples_check(STORED_STAMP, STORED_STAMP + 1);
}

/* A restore applies all recorded erasures at once. */
static void of_many_erasures_each_applies_in_its_widest_scope(void **state)
{
    (void)state;
    struct erasure all[] = {
        {id_in(KEYSPACE, mallory), ERASE_USER_AND_MESSAGES}, {id_in(KEYSPACE, mallory), ERASE_USER},
        {id_in(KEYSPACE, garden), ERASE_CONVERSATION},       {id_in(KEYSPACE, ann), ERASE_USER},
        {id_in(KEYSPACE + 1, ann), ERASE_USER_AND_MESSAGES},
    };
    qsort(all, COUNT_OF(all), sizeof all[0], erasure_compare);
    const struct erasures erasures = {all, COUNT_OF(all)};
    const struct example in_lunch = {.table = TABLE_MESSAGE, .partition = lunch};
    const struct example in_garden = {.table = TABLE_MESSAGE, .partition = garden};
    const struct slice by_ann = ROW(content_by("ann"));
    const struct slice by_mallory = ROW(content_by("mallory"));
    assert_bytes_equal(mutation_of(&erasures, &in_lunch, by_mallory, 1), message_erased());
    assert_bytes_equal(mutation_of(&erasures, &in_garden, by_ann, 1), message_erased());
    assert_int_equal(mutation_of(&erasures, &in_lunch, by_ann, 1).size, 0);
    assert_int_equal(mutation_of(&(struct erasures){0}, &in_garden, by_mallory, 1).size, 0);
}

static void an_erased_message_expires_when_it_would_have(void **state)
{
    (void)state;
    const uint64_t sent_ms = 1700000000000;
    const struct erasures erasures = {
        &(struct erasure){id_in(KEYSPACE, mallory), ERASE_USER_AND_MESSAGES}, 1};
    const struct example in_lunch = {.table = TABLE_MESSAGE, .partition = lunch};
    const struct id id = message_id_make(sent_ms, 0, &mallory);
    const struct cell content = content_by("mallory");
    struct kept kept;
    const struct slice row = ROW(content, kept_cell(content.value, 60, &kept));
    uint8_t key[ID_BYTES];
    clustering_of_id(TABLE_MESSAGE, &id, key);
    const struct packed_row erased = {
        TABLE_MESSAGE, slice_of(key, ID_BYTES),
        merged(TABLE_MESSAGE, row, mutation_of(&erasures, &in_lunch, row, 1))};
    struct message_history_row shown;
    assert_true(
        message_row_show(&erased, &(struct message_view){.now_ms = sent_ms + 59999}, &shown));
    assert_true(shown.is_deleted && shown.content.size == 0);
    assert_false(
        message_row_show(&erased, &(struct message_view){.now_ms = sent_ms + 60000}, &shown));
    /* The task sweeps until a pass finds nothing, also when the conversation is erased later. */
    const struct erasures all = {&(struct erasure){id_in(KEYSPACE, lunch), ERASE_CONVERSATION}, 1};
    assert_int_equal(mutation_of(&all, &in_lunch, erased.row, 1).size, 0);
}

static void an_inbox_stops_counting_only_the_erased_senders_messages(void **state)
{
    (void)state;
    const struct id unread[] = {message_id_make(1, 0, &mallory), message_id_make(2, 0, &ann),
                                message_id_make(3, 0, &mallory)};
    const struct slice row =
        ROW({.column = COLUMN_INBOX_UNREAD, .value = slice_of(unread, sizeof unread)},
            {.column = COLUMN_INBOX_DELETED, .value = slice_of(&unread[0], ID_BYTES)});
    const struct slice expected =
        ROW({.column = COLUMN_INBOX_DELETED, .value = slice_of(&unread[2], ID_BYTES)});
    const struct slice after = merged(TABLE_INBOX, row, expected);
    uint8_t *buffer = bytes_create(erasure_mutation_bytes(after));
    assert_bytes_equal(erasure_unread_mutation(&mallory, row, buffer), expected);
    assert_int_equal(erasure_unread_mutation(&mallory, after, buffer).size, 0);
}

static struct slice upload_row(uint32_t unsent_s, uint64_t stamp)
{
    uint8_t value[1 + FILE_UPLOAD_OWNER_AT + 1] = {WIDE_IS_SET};
    bytes_put_u32_be(value + 1 + FILE_UPLOAD_UNSENT_AT, unsent_s);
    return ROW({.column = COLUMN_WIDE_LAST,
                .subkey = slice_of_text(FILE_UPLOAD_COLUMN),
                .timestamp = stamp,
                .value = slice_of(value, sizeof(value))});
}

static struct id ledger_of(struct id owner)
{
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    const struct file_row entry = file_ledger_row(&(struct file_id){.owner = owner}, true);
    return sharing_id(ID_WIDE, file_partition_name(&entry, name));
}

static void only_an_erased_users_uploads_lose_their_time(void **state)
{
    (void)state;
    const struct slice kept = upload_row(UINT32_MAX, STORED_STAMP);
    const struct example examples[] = {
        {TABLE_WIDE, BY_USER, ledger_of(mallory), mallory, kept, upload_row(0, STORED_STAMP + 1)},
        {TABLE_WIDE, NEVER, ledger_of(ann), ann, kept, kept},
        {TABLE_WIDE, NEVER, lunch, mallory, kept, kept},
    };
    for (size_t i = 0; i < COUNT_OF(examples); i++) {
        for (int scope = ERASE_CONVERSATION; scope <= ERASE_USER_AND_MESSAGES; scope++) {
            assert_null(example_problem(&examples[i], (uint8_t)scope, STORED_STAMP + 100));
        }
    }
}

static void a_full_set_of_ranges_keeps_every_token_and_its_wide_gaps(void **state)
{
    (void)state;
    struct token_ranges ranges = {0};
    const uint64_t count = 3 * (uint64_t)TOKEN_RANGES_MAX;
    for (uint64_t i = 0; i < 2 * count; i++) {
        const uint64_t shuffled = i * 101 % count;
        token_ranges_add(&ranges, shuffled / 3 * 1000 + shuffled % 3 * 10);
    }
    assert_int_equal(ranges.count, TOKEN_RANGES_MAX);
    for (uint64_t i = 0; i < TOKEN_RANGES_MAX; i++) {
        assert_int_equal(ranges.all[i].first, i * 1000);
        assert_int_equal(ranges.all[i].last, i * 1000 + 20);
    }
}

static void an_erased_message_is_a_trace_of_its_sender_alone(void **state)
{
    (void)state;
    const struct id message = message_id_make(STORED_STAMP, 1, &mallory);
    const struct slice row =
        ROW({.column = COLUMN_MESSAGE_DELETED, .value = slice_of_text(ERASED_SENDER)});
    struct row_key key = {.partition = lunch, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &message, key.clustering);
    struct erasure erasure = {mallory, ERASE_USER_AND_MESSAGES};
    assert_true(erasure_has_trace(&(struct erasures){&erasure, 1}, &key, row));
    erasure.subject = ann;
    assert_false(erasure_has_trace(&(struct erasures){&erasure, 1}, &key, row));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_scope_erases_its_rows_and_no_others),
        cmocka_unit_test(an_erasure_wins_over_cells_from_a_faster_clock),
        cmocka_unit_test(of_many_erasures_each_applies_in_its_widest_scope),
        cmocka_unit_test(only_an_erased_users_uploads_lose_their_time),
        cmocka_unit_test(an_erased_message_expires_when_it_would_have),
        cmocka_unit_test(an_inbox_stops_counting_only_the_erased_senders_messages),
        cmocka_unit_test(a_full_set_of_ranges_keeps_every_token_and_its_wide_gaps),
        cmocka_unit_test(an_erased_message_is_a_trace_of_its_sender_alone),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
