/* A restore reads the node's own ranges, and still finds what concerns them elsewhere. */
#include "base/cursor.h"
#include "node/core/replica/log/user_log.h"
#include "node/core/task/cleanup/erasure.h"
#include "node/shell/backup/read_ahead.h"
#include "node/store/row/erased.h"
#include "tests/unit/node/shell/backup/restore_world.h"

#define SHARE_ROWS 2000U
#define ROW_BYTES 1000U

/* "rchar" counts this process's bytes, and "syscr" its calls. */
static uint64_t reads_count(const char *counter)
{
    char all[512] = "";
    FILE *file = fopen("/proc/self/io", "re");
    if (file == NULL) {
        skip();
        return 0;
    }
    assert_true(fread(all, 1, sizeof all - 1, file) > 0);
    assert_int_equal(fclose(file), 0);
    return strtoull(strstr(all, counter) + strlen(counter) + 1, NULL, 10);
}

static bool is_own(uint64_t token)
{
    return replica_set_position(placement_replicas(data.cluster.topology, token),
                                data.cluster.self) >= 0;
}

static struct key_bytes key_at(uint64_t token)
{
    return row_key_encode(
        &(struct row_key){.token = token, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
}

/* It does not compress. */
static struct slice content_at(uint64_t token)
{
    static uint8_t content[ROW_BYTES];
    uint8_t seed[randombytes_SEEDBYTES] = {0};
    bytes_put_u64_be(seed, token);
    randombytes_buf_deterministic(content, sizeof content, seed);
    return slice_of(content, sizeof content);
}

static void share_write(unsigned rows)
{
    const struct engine_table *table = data.engine->table;
    struct engine_batch *batch = table->batch_create(data.engine);
    for (unsigned i = 0; i < rows; i++) {
        const uint64_t token = TOKEN_STRETCHES_BEGIN / rows * i;
        const struct key_bytes key = key_at(token);
        uint8_t buffer[2 * ROW_BYTES];
        struct row_writer row;
        if (is_own(token)) {
            row_writer_init(&row, buffer, sizeof buffer);
            row_writer_cell(&row, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                                 .timestamp = 1,
                                                 .value = content_at(token)});
            table->batch_merge(batch, key_slice(&key), row_writer_done(&row));
        }
    }
    assert_int_equal(table->commit(data.engine, batch, true), COLUMBA_OK);
    table->batch_destroy(batch);
}

static void assert_share(unsigned rows)
{
    for (unsigned i = 0; i < rows; i++) {
        const uint64_t token = TOKEN_STRETCHES_BEGIN / rows * i;
        const struct slice found = cell_read(key_at(token), COLUMN_MESSAGE_CONTENT);
        assert_true(is_own(token) ? slice_equal(found, content_at(token)) : found.size == 0);
    }
}

static const char *cluster_yaml(unsigned nodes, unsigned factor)
{
    static char yaml[2048];
    int size = snprintf(yaml, sizeof yaml, "keyspace: {replication_factor: %u}\nnodes:\n", factor);
    for (unsigned i = 1; i <= nodes; i++) {
        size += snprintf(yaml + size, sizeof yaml - (size_t)size,
                         "  - {name: n%u, address: 127.0.0.%u}\n", i, i);
    }
    return yaml;
}

/* The bytes that the restore of one node reads from the backups. RocksDB also reads each ingested
 * table twice, for its checksum. */
static uint64_t restore_cost(unsigned nodes, unsigned factor)
{
    const unsigned rows = SHARE_ROWS * nodes / factor;
    const char *yaml = cluster_yaml(nodes, factor);
    assert_true(tree_remove(at("root")));
    for (unsigned i = 1; i <= nodes; i++) {
        data_open("old", printed("n%u", i), yaml);
        share_write(rows);
        back_up("1");
        data_close();
        assert_true(tree_remove(at("old")));
    }
    const uint64_t before = reads_count("rchar");
    restore("n1", yaml);
    const uint64_t bytes = reads_count("rchar") - before - UINT64_C(2) * SHARE_ROWS * ROW_BYTES;
    assert_share(rows);
    restore("n2", cluster_yaml(nodes + 2, factor));
    assert_share(rows);
    print_message("%u nodes, %u replicas: %u kB\n", nodes, factor, (unsigned)(bytes / 1000));
    return bytes;
}

static void ten_times_the_nodes_cost_at_most_three_times_the_reads(void **state)
{
    (void)state;
    for (unsigned factor = 1; factor <= 3; factor += 2) {
        const uint64_t replicas_bytes = (uint64_t)factor * SHARE_ROWS * ROW_BYTES;
        const uint64_t few = restore_cost(factor, factor);
        assert_in_range(few, replicas_bytes, replicas_bytes * 3 / 2);
        assert_in_range(restore_cost(10 * factor, factor), few / 2, 3 * few);
    }
}

static void a_range_comes_from_its_replicas_on_any_of_the_rings_and_from_no_other_node(void **state)
{
    (void)state;
    data_open("a", "a", TWO ONE_COPY);
    for (unsigned i = 0; i < TOKENS; i++) {
        const uint64_t token = TOKEN_STRETCHES_BEGIN / TOKENS * i;
        if (!is_own(token)) {
            cell_write(key_at(token), &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                                     .value = slice_of_text("stale")});
        }
    }
    back_up("1");
    data_open("b", "b", "nodes:\n" NODE(b, 2) ONE_COPY);
    share_write(TOKENS);
    back_up("1");
    restore("a", ONE);
    assert_share(TOKENS);
}

static void damage_among_local_rows_is_not_passed_over(void **state)
{
    (void)state;
    data_open("a", "a", ONE);
    for (unsigned i = 0; i < 100; i++) {
        write_one(SPACE_LOCAL, local_sequence_key(LOCAL_OUTBOX, i), content_at(i));
    }
    back_up("1");
    json_t *manifest = json_load_file(at("root/a/1.json"), 0, NULL);
    size_t table = 0;
    while (number_at(manifest, printed("files/%zu/bytes", table)) < 100000) {
        table++;
    }
    const char *hash = shown_at(manifest, printed("files/%zu/hash", table));
    const int file = open(at(printed("root/a/files/%s", hash)), O_WRONLY | O_CLOEXEC);
    assert_int_equal(pwrite(file, "rotten", 6, 50000), 6);
    close(file);
    json_decref(manifest);
    assert_refused(ONE, ERR_CORRUPT, "*/root/a/files/* was altered after it was written");
}

static bool inbox_is_erased(const struct id *user, const struct id *conversation)
{
    struct row_key row = {.token = token_of_partition(PARTITION_USER, user),
                          .partition = *user,
                          .table = TABLE_INBOX,
                          .clustering_size = ID_BYTES};
    memcpy(row.clustering, conversation->bytes, ID_BYTES);
    return cell_read(row_key_encode(&row), COLUMN_ERASED).size > 0;
}

static void erasure_put(const struct id *subject, unsigned scope)
{
    char name[ID_TEXT_BYTES];
    id_to_text(subject, name);
    file_put(printed("root/.erasures/%s-%u-9999999999999", name, scope), "");
}

static struct key_bytes profile_key(const struct id *user)
{
    return row_key_encode(&(struct row_key){.token = token_of_partition(PARTITION_USER, user),
                                            .partition = *user,
                                            .table = TABLE_USER});
}

static void ledger_unname(const char *label)
{
    json_t *manifest = NULL;
    assert_int_equal(manifest_read(NULL, at("root/a"), printed("%s.json", label), &manifest, text),
                     COLUMBA_OK);
    assert_int_equal(json_object_del(manifest, "ledger"), 0);
    assert_int_equal(manifest_write(NULL, at("root/a"), manifest, text), COLUMBA_OK);
    json_decref(manifest);
}

static void a_copy_without_the_hidden_ledger_has_its_erasures_or_is_refused(void **state)
{
    (void)state;
    const struct id user = id_of_name(ID_USER, slice_of_text("erased"));
    data_open("a", "a", ONE);
    cell_write(profile_key(&user),
               &(struct cell){COLUMN_USER_NAME, .timestamp = 1, .value = slice_of_text("erased")});
    back_up("old");
    ledger_unname("old");
    erasure_put(&user, ERASE_USER);
    back_up("new");
    assert_true(tree_remove(at("root/.erasures")));
    asked.label = "old";
    restore("a", ONE);
    assert_true(cell_read(profile_key(&user), COLUMN_ERASED).size > 0);

    data_close();
    assert_true(tree_remove(at("new")) && tree_remove(at("root/ledger")));
    file_put("root/ledger/ids/00000000000000000000000000000000", ""); /* a later ledger */
    assert_refused(ONE, ERR_NOT_FOUND, "the backup's ledger is missing*--without-ledger");
    asked.label = "new";
    assert_refused(ONE, ERR_NOT_FOUND, "the backup's ledger is missing*");
    asked.lacks_ledger = true;
    restore("a", ONE);
    asked = (struct restore_options){0};
    assert_int_equal(unlink(at("root/a/new.json")), 0);
    restore("a", ONE); /* as 0.6.0 leaves a destination without erasures */
}

static void a_damaged_bar_fails_the_restore(void **state)
{
    (void)state;
    static const char *const files[] = {"{", "{\"format\": 2, \"rows\": []}",
                                        "{\"format\": 1, \"rows\": [[\"00\", \"01\"]]}"};
    data_open("a", "a", ONE);
    back_up("1");
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        file_put("root/ledger/day-999999/bars-9999999999999-0", files[i]);
        assert_refused(ONE, ERR_IO, "cannot read the ledger in *");
    }
}

/* There are no member rows, as on a node that does not restore the conversations' ranges. */
static void pending_events_bring_no_erased_inbox_row_back(void **state)
{
    (void)state;
    const struct id users[] = {id_of_name(ID_USER, slice_of_text("erased")),
                               id_of_name(ID_USER, slice_of_text("kept"))};
    const struct id chats[] = {id_of_name(ID_CONVERSATION, slice_of_text("erased")),
                               id_of_name(ID_CONVERSATION, slice_of_text("kept"))};
    uint8_t buffer[256];
    struct writer row = writer_of(buffer, sizeof buffer);
    writer_u8(&row, USER_LOG_FORMAT);
    for (unsigned chat = 0; chat < 2; chat++) {
        writer_u8(&row, chat == 0 ? ARRIVAL_HAS_LIFETIME : 0);
        writer_id(&row, &chats[chat]);
        writer_id(&row, &(struct id){0});
        if (chat == 0) {
            writer_u32(&row, 60);
        }
        writer_u16(&row, 2);
        for (unsigned user = 0; user < 2; user++) {
            writer_u8(&row, 0);
            writer_id(&row, &users[user]);
        }
    }
    data_open("a", "a", ONE);
    write_one(SPACE_LOCAL, local_sequence_key(LOCAL_ARRIVAL, 1), writer_done(&row));
    back_up("1");
    erasure_put(&users[0], ERASE_USER);
    erasure_put(&chats[0], ERASE_CONVERSATION);
    restore("a", ONE);
    assert_true(inbox_is_erased(&users[0], &chats[1]));
    assert_true(inbox_is_erased(&users[1], &chats[0]));
    assert_false(inbox_is_erased(&users[1], &chats[1]));
}

static void interleaved_scans_take_few_requests_and_bounded_memory(void **state)
{
    (void)state;
    enum { TABLES = 12, BLOCK_BYTES = 16000, BLOCKS = 2000 };
    static struct read_ahead reader;
    static uint8_t block[BLOCK_BYTES];
    file_put("table", "");
    struct read_file file = {.path = at("table"), .bytes = (uint64_t)BLOCK_BYTES * BLOCKS};
    assert_int_equal(truncate(file.path, (off_t)file.bytes), 0);
    read_ahead_init(&reader, NULL);
    const uint64_t before = reads_count("syscr");
    for (uint64_t offset = 0; offset < file.bytes; offset += BLOCK_BYTES) {
        for (file.id = 1; file.id <= TABLES; file.id++) {
            assert_true(read_ahead_get(&reader, &file, offset, BLOCK_BYTES, block));
            assert_in_range(reader.held_bytes, 1, (size_t)64 * MIB);
        }
    }
    assert_in_range(reads_count("syscr") - before, TABLES, TABLES * 50);
    file.bytes++;
    assert_false(read_ahead_get(&reader, &file, file.bytes - 2, 2, block));
    assert_int_equal(errno, EIO);
    read_ahead_clear(&reader);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int test_restore_reads(void);
int test_restore_reads(void)
{
    const struct CMUnitTest tests[] = {
        TEST(ten_times_the_nodes_cost_at_most_three_times_the_reads),
        TEST(a_range_comes_from_its_replicas_on_any_of_the_rings_and_from_no_other_node),
        TEST(damage_among_local_rows_is_not_passed_over),
        TEST(pending_events_bring_no_erased_inbox_row_back),
        TEST(a_copy_without_the_hidden_ledger_has_its_erasures_or_is_refused),
        TEST(a_damaged_bar_fails_the_restore),
        TEST(interleaved_scans_take_few_requests_and_bounded_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
