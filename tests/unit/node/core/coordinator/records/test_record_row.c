/* What an export carries: every column of the schema, unless a reason is listed here. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/coordinator/records/record_row.h"
#include "node/core/machine/record_type.h"
#include "node/core/coordinator/records/user_bars.h"
#include "proto/device_keys.h"

constexpr uint64_t NOW_MS = 1'800'000'000'000;
constexpr uint8_t WHOLE_TABLE = 0;

static const struct omission {
    uint8_t table;
    uint8_t column;
    const char *reason;
} omissions[] = {
    {TABLE_CHANGE, WHOLE_TABLE, "a log for devices; what it changed is in the other records"},
    {TABLE_THREAD, WHOLE_TABLE, "an index, which replicas make from the imported messages"},
    {TABLE_NEWEST, WHOLE_TABLE, "an index, which replicas make from the imported inboxes"},
    {TABLE_PARTITION, WHOLE_TABLE, "the name travels with each row's record"},
    {TABLE_COVER, WHOLE_TABLE, "each covered row's record has the deletion"},
    {TABLE_HANDSHAKE, WHOLE_TABLE, "end-to-end encryption state, which belongs to devices"},
    {TABLE_KEY_PACKAGE, WHOLE_TABLE, "end-to-end encryption state, which belongs to devices"},
    {TABLE_REGISTER, WHOLE_TABLE, "ballots hold only among the replicas that promised them"},
    {TABLE_DEVICE, WHOLE_TABLE, "a copy must not notify devices; an unlink removes the token"},
    {TABLE_CONVERSATION, COLUMN_CONVERSATION_CREATION,
     "only for retries of a call to this cluster"},
    {TABLE_POSITION, COLUMN_POSITION_CONFIRMED, "a position in this cluster's logs"},
    {TABLE_POSITION, COLUMN_POSITION_CAUGHT_UP, "a position in this cluster's logs"},
    {TABLE_POSITION, COLUMN_POSITION_SEEN, "a session in this cluster"},
    {TABLE_POSITION, COLUMN_POSITION_NAME, "a device's first session writes it"},
    {TABLE_FOLLOWED, COLUMN_FOLLOWED_CONFIRMED, "a position in this cluster's logs"},
};

static const struct schema_entry {
    uint8_t table;
    uint8_t column;
    const char *name;
} schema[] = {
#define X(table, name, number, rule, least, most, subkey) {TABLE_##table, number, #table "." #name},
    SCHEMA_COLUMNS(X)
#undef X
};

static struct arena arena;

static struct slice row_of(const struct cell *cells, size_t count)
{
    struct row_writer row;
    row_writer_init(&row, arena_allocate(&arena, KIB), KIB);
    for (size_t i = 0; i < count; i++) {
        row_writer_cell(&row, &cells[i]);
    }
    assert_false(row.writer.failed);
    return row_writer_done(&row);
}

static struct key_bytes key_of(uint8_t table, uint8_t filling)
{
    struct row_key key = {.table = table,
                          .clustering_size = (uint8_t)table_clustering_bytes(table)};
    memset(key.clustering, filling, key.clustering_size);
    return row_key_encode(&key);
}

/* As a scan would make it. Without fields: there is none. */
static struct record record_of(struct key_bytes key, struct slice row)
{
    struct record record = {.fields = slice_of_text("")};
    if (record_key_is_wanted(key_slice(&key), 0, record_types_all())) {
        assert_true(record_from_row(key_slice(&key), row, NOW_MS, &arena, &record));
    }
    return record;
}

static bool is_omitted(const struct schema_entry *entry)
{
    for (size_t i = 0; i < sizeof omissions / sizeof *omissions; i++) {
        if (omissions[i].table == entry->table &&
            (omissions[i].column == WHOLE_TABLE || omissions[i].column == entry->column)) {
            return true;
        }
    }
    return false;
}

/* A key of zeros is a user's own row, and any other a device's. */
static bool is_exported(const struct schema_entry *entry)
{
    static const uint8_t zeros[64];
    const struct column_spec *spec = schema_column(entry->table, entry->column);
    const struct cell cell = {.column = entry->column,
                              .subkey = slice_of(zeros, spec->subkey == SUBKEY_NONE ? 0 : ID_BYTES),
                              .value = slice_of(zeros, spec->value_min_bytes)};
    bool is_found = false;
    for (uint8_t filling = 0; filling < 2; filling++) {
        const struct key_bytes key = key_of(entry->table, filling);
        const struct slice row = row_of(&cell, 1);
        const struct record record = record_of(key, row);
        if (record.fields.size > 0) {
            is_found = true;
            assert_int_equal(record_type_of_row(key_slice(&key), row), record.type); /* streamed */
            const uint64_t marks = record.type == RECORD_UNLINK ? table_bit(TABLE_DEVICE) : 0;
            assert_true(record_tables_of(table_bit(record.type)) ==
                        (table_bit(entry->table) | marks));
        }
    }
    return is_found;
}

static void every_column_is_exported_or_has_a_reason(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof schema / sizeof *schema; i++) {
        if (is_exported(&schema[i]) == is_omitted(&schema[i])) {
            fail_msg("%s must be either in RECORD_COLUMNS or among the omissions", schema[i].name);
        }
    }
}

static void no_expired_value_is_exported(void **state)
{
    (void)state;
    const struct slice name = slice_of_text("name");
    const struct cell cells[] = {
        {COLUMN_WIDE_LAST, name, 7, .value = slice_of("\0secret", 7)},
        {COLUMN_WIDE_FIRST, name, 7, .value = slice_of_text("secret")},
        {COLUMN_WIDE_ELEMENT, slice_of_text("\4namesecret"), 7, .value = slice_of("", 1)},
    };
    for (size_t i = 0; i < sizeof cells / sizeof *cells; i++) {
        for (uint64_t left_ms = 0; left_ms < 2; left_ms++) {
            struct cell cell = cells[i];
            cell.expires_at_ms = NOW_MS + left_ms;
            const struct slice fields = record_of(key_of(TABLE_WIDE, 1), row_of(&cell, 1)).fields;
            assert_int_equal(memmem(fields.data, fields.size, "secret", 6) != nullptr, left_ms);
            /* Its removal still overrides an older value in a copy. */
            assert_int_equal(fields.size > 0, left_ms > 0 || cell.column == COLUMN_WIDE_LAST);
        }
    }
}

static void a_barred_key_moves_to_its_users_partition_and_no_other_row_does(void **state)
{
    (void)state;
    struct id user = id_of_name(ID_USER, slice_of_text("uli"));
    uint8_t value[1 + ID_BYTES] = {WIDE_IS_SET};
    memcpy(value + 1, user.bytes, ID_BYTES);
    const struct slice id = slice_of(value, sizeof value);
    const struct cell cells[] = {
        {COLUMN_WIDE_LAST, slice_of_text(DEVICE_KEYS_COLUMN), 7, .value = id},
        {COLUMN_WIDE_LAST, slice_of_text(DEVICE_KEYS_USER_COLUMN), 7, .value = id}};
    struct row_key key = {
        .partition = device_keys_partition(&user), .table = TABLE_WIDE, .clustering_size = 32};
    struct small_row moved = {};
    for (uint16_t keyspace = 1; keyspace <= 2; keyspace++) {
        id_keyspace_set(&key.partition, keyspace);
        id_keyspace_set(&user, keyspace);
        const struct key_bytes imported = row_key_encode(&key);
        const struct small_row source = moved;
        assert_true(key_row_move(key_slice(&imported),
                                 keyspace == 1 ? row_of(cells, 2) : small_row_slice(&source),
                                 &moved));
        const struct id expected = device_keys_partition(&user);
        key.partition = row_key_partition(key_slice(&moved.key));
        assert_true(id_equal(&key.partition, &expected));
    }
    key.partition = sharing_id(ID_WIDE, slice_of("logins\0uli", 10));
    const struct key_bytes other = row_key_encode(&key);
    assert_false(key_row_move(key_slice(&other), row_of(cells, 2), &moved));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_column_is_exported_or_has_a_reason),
        cmocka_unit_test(no_expired_value_is_exported),
        cmocka_unit_test(a_barred_key_moves_to_its_users_partition_and_no_other_row_does),
    };
    arena_init(&arena, memory_system(), MIB);
    const int failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    arena_clear(&arena);
    return failed;
}
