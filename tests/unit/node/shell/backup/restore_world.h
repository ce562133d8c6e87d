/* The data of nodes that do not run, their backups, and a directory that is restored from these. */
#ifndef COLUMBA_TESTS_UNIT_RESTORE_WORLD_H
#define COLUMBA_TESTS_UNIT_RESTORE_WORLD_H

#include <fcntl.h>

#include "node/core/coordinator/register_state.h"
#include "node/core/machine/recovery.h"
#include "node/shell/backup/backup.h"
#include "node/shell/storage/directory.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/restore/restore.h"
#include "node/shell/storage/storage.h"
#include "node/shell/os/tree.h"
#include "node/store/files/file_cipher.h"
#include "node/store/engine/id_bound.h"
#include "node/store/row/row.h"
#include "ring/document.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "tests/unit/node/shell/backup/backup_stores.h"
#include "tests/unit/node/shell/support/shell_place.h"

#define NODE(name, host) "  - {name: " #name ", address: 127.0.0." #host "}\n"
#define ONE "nodes:\n" NODE(a, 1) ONE_COPY
#define TWO "nodes:\n" NODE(a, 1) NODE(b, 2)
#define THREE TWO NODE(c, 3)
#define ONE_COPY "keyspace: {replication_factor: 1}\n"
#define TOKENS 32u
#define OF_THIN TOKENS    /* a further one, in the keyspace of that name */
#define LAST (TOKENS + 1) /* of all there are */

/* ---- a node's data, without the node ---- */

static struct data {
    struct config config;
    struct cluster cluster;
    struct directory directory;
    struct engine *engine;
} data;
static struct data_keys *keys;
static struct arena arena;
static struct restore_options asked;

static inline void config_make(struct config *config, const char *folder, const char *name,
                               const char *yaml)
{
    static struct config_problem problem;
    const char *whole = printed("data_directory: %s\nnode_name: %s\nmemtable_size: 8MiB\n"
                                "disk_reserve: 1MiB\nbackup_journal: 1h\n%s",
                                at(folder), name, yaml);
    if (config_parse(config, "test", slice_of_text(whole), &problem) != COLUMBA_OK) {
        fail_msg("%s", problem.text);
    }
    config->data_keys = keys;
}

static inline void data_close(void)
{
    if (data.engine != NULL) {
        data.engine->table->close(data.engine);
        directory_close(&data.directory);
        cluster_clear(&data.cluster);
        config_clear(&data.config);
    }
    data.engine = NULL;
}

/* As a start does. */
static inline void data_open(const char *folder, const char *name, const char *yaml)
{
    struct ring_record ring;
    const struct directory_options options = {
        .config = &data.config, .cluster = &data.cluster, .ring = &ring};
    data_close();
    config_make(&data.config, folder, name, yaml);
    if (ring_record_read(at(folder), &ring, text) != COLUMBA_OK ||
        cluster_init(&data.cluster, &data.config, ring.document, text) != COLUMBA_OK ||
        directory_open(&data.directory, &options, text) != COLUMBA_OK ||
        storage_open(&data.config, data.directory.store_path, &data.engine, text) != COLUMBA_OK ||
        directory_store_check(&data.directory, data.engine, text) != COLUMBA_OK) {
        fail_msg("%s", text);
    }
    ring_record_clear(&ring);
}

static inline int begin(void **state)
{
    keys = NULL;
    asked = (struct restore_options){0};
    arena_init(&arena, memory_system(), 64 * MIB);
    return place_make(state);
}

static inline int end(void **state)
{
    data_close();
    arena_clear(&arena);
    return place_remove(state);
}

static inline void write_one(enum engine_space space, struct key_bytes key, struct slice value)
{
    const struct engine_table *table = data.engine->table;
    struct engine_batch *batch = table->batch_create(data.engine);
    (space == SPACE_ROWS ? table->batch_merge : table->batch_put)(batch, key_slice(&key), value);
    assert_int_equal(table->commit(data.engine, batch, true), COLUMBA_OK);
    table->batch_destroy(batch);
}

static inline void cell_write(struct key_bytes key, const struct cell *cell)
{
    struct row_writer row;
    const size_t size = 1 + cell_size(cell);
    row_writer_init(&row, arena_allocate(&arena, size), size);
    row_writer_cell(&row, cell);
    write_one(SPACE_ROWS, key, row_writer_done(&row));
}

static inline uint64_t token_at(unsigned number)
{
    return number == OF_THIN ? token_stretch_first(token_stretch(2)) + 1
           : number == LAST  ? UINT64_MAX
                             : UINT64_MAX / TOKENS * number;
}

static inline struct key_bytes message_key(unsigned number)
{
    return row_key_encode(&(struct row_key){
        .token = token_at(number), .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
}

static inline void message_write(unsigned number, uint64_t stamp, const char *content)
{
    cell_write(message_key(number), &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                                   .timestamp = stamp,
                                                   .value = slice_of_text(content)});
}

/* Empty: there is no such row. */
static inline struct slice cell_read(struct key_bytes key, uint8_t column)
{
    struct slice row;
    struct cell cell = {.value = slice_of_text("")};
    if (data.engine->table->get(data.engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row) ==
        COLUMBA_OK) {
        assert_true(row_find(row, column, &cell));
    }
    return cell.value;
}

static inline const char *message_read(unsigned number)
{
    const struct slice content = cell_read(message_key(number), COLUMN_MESSAGE_CONTENT);
    return printed("%.*s", (int)content.size, (const char *)content.data);
}

static inline void ids_bound_write(uint64_t unix_ms)
{
    uint8_t row[ID_BOUND_BYTES];
    id_bound_encode(unix_ms, row);
    write_one(SPACE_LOCAL, id_bound_key(), slice_of(row, sizeof row));
}

static inline bool go_on(void *context, uint64_t done, uint64_t total, uint64_t bytes)
{
    (void)context;
    (void)done;
    (void)total;
    (void)bytes;
    return true;
}

static inline bool part_pass(void *context, uint64_t bytes)
{
    return go_on(context, 0, 0, bytes);
}

static inline void draft_drop(void *context, json_t *draft)
{
    (void)context;
    (void)draft;
}

static inline void back_up(const char *label)
{
    struct backup_result result;
    const struct backup_watch watch = {.progress = go_on, .drafted = draft_drop};
    const struct backup_order order = {.engine = data.engine,
                                       .keys = keys,
                                       .directory = data.directory.path,
                                       .store = data.directory.store_path,
                                       .node = data.config.node_name,
                                       .root = at("root"),
                                       .label = label,
                                       .has_journal = true};
    /* A peer in common makes the nodes one cluster. */
    enum identity_verdict verdict;
    const struct data_identity peer = {.id.bytes[ID_BYTES - 1] = 1};
    assert_int_equal(
        directory_meet(&data.directory, &peer.id, &peer, &(struct identity_witness){0}, &verdict),
        COLUMBA_OK);
    assert_int_equal(backup_make(&order, &watch, &result, text), COLUMBA_OK);
    /* Tests rewrite manifests within one tick of the file system's clock. */
    assert_int_equal(unlink(at(printed("root/%s/.summaries", data.config.node_name))), 0);
    moment_pass();
}

static inline enum columba_error restored(const char *name, const char *yaml)
{
    struct config config;
    char root[PATH_MAX];
    config_make(&config, "new", name, yaml);
    asked.config = &config;
    asked.backup = strcpy(root, at("root"));
    asked.log = heard_log();
    text[0] = '\0';
    log_forget();
    const enum columba_error error = restore_run(&asked, text);
    config_clear(&config);
    return error;
}

/* … into an empty directory, which is opened. */
static inline void restore(const char *name, const char *yaml)
{
    data_close();
    assert_true(tree_remove(at("new")));
    if (restored(name, yaml) != COLUMBA_OK) {
        fail_msg("%s", text);
    }
    assert_string_equal(names_in("new"), "lock node.json store ");
    json_t *record = json_load_file(at("new/node.json"), 0, NULL);
    assert_int_equal(number_at(record, "store_start"), number_at(record, "start_count"));
    json_decref(record);
    data_open("new", name, yaml);
}

static inline void assert_refused(const char *yaml, enum columba_error error, const char *pattern)
{
    assert_int_equal(restored("a", yaml), error);
    assert_like(text, pattern);
    assert_true(!is_there("new") || strcmp(names_in("new"), "lock ") == 0);
    assert_int_equal(logged("restored: *"), 0);
}

static inline void manifest_change(const char *node, const char *label, const char *key,
                                   uint64_t number)
{
    json_t *manifest = NULL;
    const char *folder = at(printed("root/%s", node));
    assert_int_equal(manifest_read(NULL, folder, printed("%s.json", label), &manifest, text),
                     COLUMBA_OK);
    json_integer_set(member_at(manifest, key), (json_int_t)number);
    assert_int_equal(manifest_write(NULL, folder, manifest, text), COLUMBA_OK);
    json_decref(manifest);
}

#endif
