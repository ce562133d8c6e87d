#include "tests/unit/support/rows.h"

#include "node/store/row/key.h"

static struct id id_counting_from(uint8_t first)
{
    struct id id;
    for (unsigned i = 0; i < ID_BYTES; i++) {
        id.bytes[i] = (uint8_t)(first + i);
    }
    return id;
}

static struct row_key message_key(void)
{
    struct row_key key = {.token = 0x0102030405060708u,
                          .partition = id_counting_from(0x10),
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    struct id message = id_counting_from(0x20);
    clustering_of_id(TABLE_MESSAGE, &message, key.clustering);
    return key;
}

static void row_keys_have_these_bytes(void **state)
{
    (void)state;
    static const uint8_t golden[] = {
        0x01, 0x02, 0x03, 0x04, 0x05, 0x06, 0x07, 0x08,                         /* token */
        0x10, 0x11, 0x12, 0x13, 0x14, 0x15, 0x16, 0x17,                         /* partition */
        0x18, 0x19, 0x1a, 0x1b, 0x1c, 0x1d, 0x1e, 0x1f, 0x03,                   /* table */
        0xdf, 0xde, 0xdd, 0xdc, 0xdb, 0xda, 0xd9, 0xd8, 0xd7, 0xd6, 0xd5, 0xd4, /* inverted id */
        0xd3, 0xd2, 0xd1, 0xd0};
    struct row_key key = message_key();
    struct key_bytes encoded = row_key_encode(&key);
    assert_bytes_equal(key_slice(&encoded), slice_of(golden, sizeof(golden)));
    assert_int_equal(row_key_table(key_slice(&encoded)), TABLE_MESSAGE);
}

static void row_keys_come_back(void **state)
{
    (void)state;
    struct row_key key = message_key();
    struct key_bytes encoded = row_key_encode(&key);
    struct row_key decoded;
    assert_true(row_key_decode(key_slice(&encoded), &decoded));
    assert_int_equal(decoded.token, key.token);
    assert_true(id_equal(&decoded.partition, &key.partition));
    struct id message = clustering_to_id(TABLE_MESSAGE, decoded.clustering);
    struct id expected = id_counting_from(0x20);
    assert_true(id_equal(&message, &expected));
}

static void what_is_no_row_key_is_refused(void **state)
{
    (void)state;
    struct row_key key = message_key();
    struct key_bytes encoded = row_key_encode(&key);
    struct row_key decoded = {.token = 7};
    for (uint8_t size = 0; size < encoded.size; size++) {
        assert_false(row_key_decode(slice_of(encoded.bytes, size), &decoded));
    }
    uint8_t longer[KEY_MAX_BYTES + 1] = {0};
    memcpy(longer, encoded.bytes, encoded.size);
    assert_false(row_key_decode(slice_of(longer, encoded.size + 1u), &decoded));
    longer[KEY_PREFIX_BYTES - 1] = 99;
    assert_false(row_key_decode(slice_of(longer, encoded.size), &decoded));
    assert_int_equal(decoded.token, 7);
}

static void newer_messages_sort_first_and_tokens_before_all(void **state)
{
    (void)state;
    struct row_key newer = message_key();
    struct row_key older = message_key();
    struct id id_new = id_counting_from(0x21);
    clustering_of_id(TABLE_MESSAGE, &id_new, newer.clustering);
    struct row_key higher_token = message_key();
    higher_token.token++;
    higher_token.partition = id_counting_from(0);
    struct key_bytes a = row_key_encode(&newer);
    struct key_bytes b = row_key_encode(&older);
    struct key_bytes c = row_key_encode(&higher_token);
    assert_true(slice_compare(key_slice(&a), key_slice(&b)) < 0);
    assert_true(slice_compare(key_slice(&b), key_slice(&c)) < 0);
}

static void local_keys_have_these_bytes(void **state)
{
    (void)state;
    static const uint8_t outbox[] = {0x02, 0, 0, 0, 0, 0, 0, 0x01, 0x02};
    static const uint8_t log[] = {0x03, 0,    0,    0,    0,    0,    0,    0,    9,    0x10, 0x11,
                                  0x12, 0x13, 0x14, 0x15, 0x16, 0x17, 0x18, 0x19, 0x1a, 0x1b, 0x1c,
                                  0x1d, 0x1e, 0x1f, 0,    0,    0,    0,    0,    0,    0,    5};
    static const uint8_t meta[] = {0x01, 's', 't', 'a', 'r', 't', 's'};
    struct id user = id_counting_from(0x10);
    struct key_bytes key = local_sequence_key(LOCAL_OUTBOX, 0x102);
    assert_bytes_equal(key_slice(&key), slice_of(outbox, sizeof(outbox)));
    key = local_log_key(9, &user, 5);
    assert_bytes_equal(key_slice(&key), slice_of(log, sizeof(log)));
    static const uint8_t arrival[] = {0x04, 0, 0, 0, 0, 0, 0, 0x01, 0x02};
    key = local_sequence_key(LOCAL_ARRIVAL, 0x102);
    assert_bytes_equal(key_slice(&key), slice_of(arrival, sizeof(arrival)));
    key = local_meta_key("starts");
    assert_bytes_equal(key_slice(&key), slice_of(meta, sizeof(meta)));
    static const uint8_t hint[] = {0x06, 0x10, 0x11, 0x12, 0x13, 0x14, 0x15, 0x16, 0x17,
                                   0x18, 0x19, 0x1a, 0x1b, 0x1c, 0x1d, 0x1e, 0x1f, 0,
                                   0,    0,    0,    0,    0,    0x01, 0x02};
    key = local_hint_key(&user, 0x102);
    assert_bytes_equal(key_slice(&key), slice_of(hint, sizeof(hint)));
    key = local_hinted_key(&user);
    assert_int_equal(key.size, 1 + ID_BYTES);
    assert_int_equal(key.bytes[0], 0x07);
}

static void local_keys_come_back_and_are_not_mistaken(void **state)
{
    (void)state;
    struct id user = id_counting_from(0x10);
    struct key_bytes outbox = local_sequence_key(LOCAL_OUTBOX, 77);
    struct key_bytes log = local_log_key(9, &user, 5);
    uint64_t sequence = 0;
    struct id decoded;
    assert_true(local_sequence_key_decode(LOCAL_OUTBOX, key_slice(&outbox), &sequence));
    assert_int_equal(sequence, 77);
    assert_true(local_log_key_decode(key_slice(&log), &decoded, &sequence));
    assert_int_equal(sequence, 5);
    assert_true(id_equal(&decoded, &user));
    struct key_bytes arrival = local_sequence_key(LOCAL_ARRIVAL, 78);
    assert_true(local_sequence_key_decode(LOCAL_ARRIVAL, key_slice(&arrival), &sequence));
    assert_int_equal(sequence, 78);
    assert_false(local_sequence_key_decode(LOCAL_ARRIVAL, key_slice(&outbox), &sequence));
    assert_false(local_sequence_key_decode(LOCAL_OUTBOX, key_slice(&arrival), &sequence));
    assert_false(local_sequence_key_decode(LOCAL_OUTBOX, key_slice(&log), &sequence));
    assert_false(local_log_key_decode(key_slice(&outbox), &decoded, &sequence));
    assert_false(local_sequence_key_decode(LOCAL_OUTBOX, slice_of(outbox.bytes, outbox.size - 1u),
                                           &sequence));
    struct key_bytes hint = local_hint_key(&user, 79);
    struct key_bytes hinted = local_hinted_key(&user);
    assert_true(local_hint_key_decode(key_slice(&hint), &sequence));
    assert_int_equal(sequence, 79);
    assert_true(local_hinted_key_decode(key_slice(&hinted), &decoded));
    assert_true(id_equal(&decoded, &user));
    assert_false(local_hint_key_decode(key_slice(&hinted), &sequence));
    assert_false(local_hint_key_decode(key_slice(&log), &sequence));
    assert_false(local_hinted_key_decode(key_slice(&hint), &decoded));
}

static void a_local_key_is_none_of_another_table_and_none_with_a_byte_more(void **state)
{
    (void)state;
    struct id id = id_counting_from(1);
    uint64_t sequence;
    for (unsigned flaw = 0; flaw < 4; flaw++) {
        struct key_bytes keys[] = {local_log_key(1, &id, 2), local_hint_key(&id, 2),
                                   local_hinted_key(&id)};
        for (size_t i = 0; i < COUNT_OF(keys); i++) {
            keys[i].bytes[0] = flaw == 1 ? LOCAL_META : flaw == 3 ? UINT8_MAX : keys[i].bytes[0];
            keys[i].size = (uint8_t)(keys[i].size + (flaw == 2));
        }
        assert_int_equal(local_log_key_decode(key_slice(&keys[0]), &id, &sequence), flaw == 0);
        assert_int_equal(local_hint_key_decode(key_slice(&keys[1]), &sequence), flaw == 0);
        assert_int_equal(local_hinted_key_decode(key_slice(&keys[2]), &id), flaw == 0);
    }
}

static void a_key_that_ends_before_its_table_has_none(void **state)
{
    (void)state;
    const struct row_key key = message_key();
    const struct key_bytes bytes = row_key_encode(&key);
    assert_int_equal(row_key_table(slice_of(bytes.bytes, KEY_PREFIX_BYTES)), TABLE_MESSAGE);
    assert_int_equal(row_key_table(slice_of(bytes.bytes, KEY_PREFIX_BYTES - 1)), 0);
}

static void rows_of_a_token_lie_in_front_of_its_longer_keys_only(void **state)
{
    (void)state;
    static const uint8_t zero[8], five[9] = {[7] = 5};
    assert_int_equal(token_before_key(slice_of(five, 9)), 5);
    assert_int_equal(token_before_key(slice_of(five, 8)), 4);
    assert_int_equal(token_before_key(slice_of(zero, 8)), 0);
}

static void a_table_is_found_by_its_whole_name_in_small_letters_or_capitals(void **state)
{
    (void)state;
    assert_int_equal(table_named(slice_of_text("contact")), TABLE_CONTACT);
    assert_int_equal(table_named(slice_of_text("KEY_package")), TABLE_KEY_PACKAGE);
    assert_int_equal(table_named(slice_of("pins", 3)), TABLE_PIN);
    assert_int_equal(table_named(slice_of("pins", 2)), 0);
    assert_int_equal(table_named(slice_of("pins", 4)), 0);
    assert_int_equal(table_named(slice_of("pin", 4)), 0);
}

static void a_wide_key_of_any_length_comes_back_and_lies_within_its_tokens(void **state)
{
    (void)state;
    struct row_key decoded, key = {.table = TABLE_WIDE};
    memset(&key.partition, 0xff, ID_BYTES);
    for (uint8_t size = 1; size <= WIDE_KEY_MAX_BYTES; size++) {
        key.token = UINT64_MAX - size % 3;
        key.clustering_size = size;
        key.clustering[size - 1] = size;
        const struct key_bytes bytes = row_key_encode(&key), begin = tokens_begin_key(key.token),
                               end = tokens_end_key(key.token);
        assert_true(row_key_decode(key_slice(&bytes), memset(&decoded, 1, sizeof decoded)));
        assert_true(decoded.table == TABLE_WIDE && decoded.clustering_size == size);
        assert_memory_equal(decoded.clustering, key.clustering, sizeof key.clustering);
        assert_bytes_equal(key_slice(&begin), slice_of(bytes.bytes, 8));
        assert_true(slice_compare(key_slice(&bytes), key_slice(&end)) < 0);
        assert_int_equal(token_before_key(key_slice(&end)), key.token);
    }
    assert_int_equal(token_before_key(slice_of((uint8_t[8]){[7] = 1}, 8)), 0);
}

static void each_table_has_its_name_its_bit_and_its_order(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        uint8_t number;
    } tables[] = {
#define X(name, number, clustering_bytes) {#name, number},
        SCHEMA_TABLES(X)
#undef X
    };
    const struct id id = id_counting_from(1);
    for (size_t i = 0; i < COUNT_OF(tables); i++) {
        const uint8_t table = tables[i].number;
        uint8_t clustering[ID_BYTES];
        assert_int_equal(table_named(slice_of_text(tables[i].name)), table);
        clustering_of_id(table, &id, clustering);
        assert_int_equal(clustering[15],
                         table == TABLE_MESSAGE || table == TABLE_PIN ? 0xef : 0x10);
        assert_memory_equal(clustering_to_id(table, clustering).bytes, id.bytes, ID_BYTES);
        assert_int_equal(table_clustering_fits(table, 7), table == TABLE_WIDE);
        assert_false(table_clustering_fits(table, 256 + (size_t)table_clustering_bytes(table)));
    }
    assert_true(table_bit(63) == UINT64_C(1) << 63 && table_bit(64) == 0);
}

static void clusterings_are_counted_if_all_are_whole_and_of_the_table(void **state)
{
    (void)state;
    static const uint32_t counts[] = {0, 0, 1, 0, 0, 2, 0};
    static const uint8_t empty[300];
    for (size_t size = 0; size < COUNT_OF(counts); size++) {
        assert_int_equal(clusterings_count(TABLE_WIDE, slice_of("\1a\2bc", size)), counts[size]);
    }
    assert_int_equal(clusterings_count(TABLE_USER, slice_of(empty, sizeof empty)), 300);
    assert_int_equal(clusterings_count(TABLE_USER, slice_of("\0\1", 2)), 0);
}

static void a_local_key_keeps_all_of_its_number_and_a_refused_one_tells_none(void **state)
{
    (void)state;
    const uint64_t number = 0x8102030405060708u;
    const struct id id = id_counting_from(1);
    const struct key_bytes task = local_sequence_key(LOCAL_TASK, number),
                           log = local_log_key(~number, &id, number),
                           hint = local_hint_key(&id, number), hinted = local_hinted_key(&id);
    for (unsigned more = 0; more <= 1; more++) {
        uint64_t got[3] = {0};
        struct id ids[2] = {{{0}}};
        local_sequence_key_decode(LOCAL_TASK, slice_of(task.bytes, task.size + more), &got[0]);
        local_log_key_decode(slice_of(log.bytes, log.size + more), &ids[0], &got[1]);
        local_hint_key_decode(slice_of(hint.bytes, hint.size + more), &got[2]);
        local_hinted_key_decode(slice_of(hinted.bytes, hinted.size + more), &ids[1]);
        for (size_t i = 0; i < 3; i++) {
            assert_int_equal(got[i], more ? 0 : number);
            assert_int_equal(id_equal(&ids[i % 2], &id), !more);
        }
    }
    assert_int_equal(log.bytes[1], 0x7e);
    assert_int_equal(local_meta_key("the longest name that there is..").size, 33);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(row_keys_have_these_bytes),
        cmocka_unit_test(row_keys_come_back),
        cmocka_unit_test(what_is_no_row_key_is_refused),
        cmocka_unit_test(newer_messages_sort_first_and_tokens_before_all),
        cmocka_unit_test(local_keys_have_these_bytes),
        cmocka_unit_test(local_keys_come_back_and_are_not_mistaken),
        cmocka_unit_test(a_local_key_is_none_of_another_table_and_none_with_a_byte_more),
        cmocka_unit_test(a_key_that_ends_before_its_table_has_none),
        cmocka_unit_test(rows_of_a_token_lie_in_front_of_its_longer_keys_only),
        cmocka_unit_test(a_table_is_found_by_its_whole_name_in_small_letters_or_capitals),
        cmocka_unit_test(a_wide_key_of_any_length_comes_back_and_lies_within_its_tokens),
        cmocka_unit_test(each_table_has_its_name_its_bit_and_its_order),
        cmocka_unit_test(clusterings_are_counted_if_all_are_whole_and_of_the_table),
        cmocka_unit_test(a_local_key_keeps_all_of_its_number_and_a_refused_one_tells_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
