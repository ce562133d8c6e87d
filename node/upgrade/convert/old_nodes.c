/*
 * The data directories of format 1, which are only ever opened for reading.
 *
 *   lock, node.json, store/FORMAT, and in store/ a RocksDB with two column families:
 *   default  [token 8][partition 16][table 1][clustering] -> row
 *   local    [2][sequence] -> outbox:   [1] ([conversation][message][sender])*
 *            [4][sequence] -> arrivals: [1] ([conversation][message][count u16] ([flags][user])*)*
 *            [1]…, [3]…    -> the node's own notes, and users' logs that the inbox rows cover
 */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/upgrade/convert/convert.h"
#include "node/store/rocksdb/hooks/rocksdb_merge.h"
#include "node/store/row/row.h"

#define OLD_FORMAT 1
#define OLD_FORMAT_TEXT "columba data directory\nformat 1\n"
#define OLD_TOKEN_BYTES 8u
#define OLD_ARRIVAL_IS_OWN 1u
#define OPEN_FILES_MAX 64

enum { OLD_LOCAL_META = 1, OLD_LOCAL_OUTBOX = 2, OLD_LOCAL_LOG = 3, OLD_LOCAL_ARRIVAL = 4 };

/* False: the row is not one of format 1. */
typedef bool row_reader_function(sqlite3 *scratch, struct slice key, struct slice value);

static struct slice id_bytes(const struct id *id)
{
    return slice_of(id->bytes, ID_BYTES);
}

static struct slice cell_value(struct slice row, uint8_t column)
{
    struct cell cell;
    return row_find(row, column, &cell) ? cell.value : slice_of(NULL, 0);
}

static void inbox_put(sqlite3 *scratch, const struct id *conversation, const struct id *user,
                      struct slice last, struct slice marker)
{
    scratch_next(scratch_query(scratch,
                               "INSERT INTO inbox VALUES(?, ?, ?, ?) ON CONFLICT DO UPDATE SET"
                               " last = max(last, excluded.last),"
                               " marker = max(marker, excluded.marker)",
                               "ddbb", conversation, user, last, marker));
}

static void unread_put(sqlite3 *scratch, const struct id *conversation, const struct id *user,
                       struct slice ids)
{
    for (size_t at = 0; at < ids.size; at += ID_BYTES) {
        scratch_next(scratch_query(scratch, "INSERT OR IGNORE INTO unread VALUES(?, ?, ?)", "ddb",
                                   conversation, user, slice_of(ids.data + at, ID_BYTES)));
    }
}

static bool replicated_row_read(sqlite3 *scratch, struct slice key, struct slice row)
{
    struct reader reader = reader_of(key);
    reader_take(&reader, OLD_TOKEN_BYTES);
    struct id partition = reader_id(&reader);
    uint8_t table = reader_u8(&reader);
    struct id id = table == TABLE_CONVERSATION ? partition : reader_id(&reader);
    bool is_known = table == TABLE_CONVERSATION || table == TABLE_MEMBER ||
                    table == TABLE_MESSAGE || table == TABLE_INBOX;
    if (!is_known || !reader_is_done(&reader) || row_check(table, row) != COLUMBA_OK) {
        return false;
    }
    if (table == TABLE_INBOX) {
        inbox_put(scratch, &id, &partition, cell_value(row, COLUMN_INBOX_LAST),
                  cell_value(row, COLUMN_INBOX_MARKER));
        unread_put(scratch, &id, &partition, cell_value(row, COLUMN_INBOX_UNREAD));
        /* The floor is the newest unread message that did not fit: one more makes it so again. */
        unread_put(scratch, &id, &partition, cell_value(row, COLUMN_INBOX_FLOOR));
        return true;
    }
    for (size_t i = 0; table == TABLE_MESSAGE && i < ID_BYTES; i++) {
        id.bytes[i] = (uint8_t)~id.bytes[i]; /* stored inverted, so that the newest came first */
    }
    scratch_next(scratch_query(scratch,
                               "INSERT INTO stored VALUES(?, ?, ?, ?) ON CONFLICT DO UPDATE SET"
                               " row = merge(kind, row, excluded.row) WHERE row <> excluded.row",
                               "iddb", (int)table, &partition, &id, row));
    return true;
}

/* Events that had reached the node but not yet its inbox rows; a clean stop leaves them too. */
static void arrival_read(sqlite3 *scratch, struct reader *reader)
{
    struct id conversation = reader_id(reader);
    struct id message = reader_id(reader);
    for (unsigned left = reader_u16(reader); left > 0 && !reader->failed; left--) {
        bool is_own = (reader_u8(reader) & OLD_ARRIVAL_IS_OWN) != 0;
        struct id user = reader_id(reader);
        inbox_put(scratch, &conversation, &user, id_bytes(&message), slice_of(NULL, 0));
        if (!is_own) {
            unread_put(scratch, &conversation, &user, id_bytes(&message));
        }
    }
}

static void outbox_entry_read(sqlite3 *scratch, struct reader *reader)
{
    struct id conversation = reader_id(reader);
    struct id message = reader_id(reader);
    struct id sender = reader_id(reader);
    scratch_next(scratch_query(scratch, "INSERT OR IGNORE INTO outbox VALUES(?, ?, ?)", "ddd",
                               &conversation, &message, &sender));
}

static bool local_row_read(sqlite3 *scratch, struct slice key, struct slice value)
{
    uint8_t table = key.size > 0 ? key.data[0] : 0;
    if (table != OLD_LOCAL_OUTBOX && table != OLD_LOCAL_ARRIVAL) {
        return table == OLD_LOCAL_META || table == OLD_LOCAL_LOG;
    }
    struct reader reader = reader_of(value);
    if (reader_u8(&reader) != OLD_FORMAT) {
        return false;
    }
    while (!reader.failed && reader_left(&reader) > 0) {
        (table == OLD_LOCAL_OUTBOX ? outbox_entry_read : arrival_read)(scratch, &reader);
    }
    return !reader.failed;
}

static _Noreturn void store_fail(const char *path, const char *problem)
{
    convert_fail("cannot read %s: %s. If the other nodes have replicas of its data, leave this "
                 "directory out and add --accept-data-loss",
                 path, problem);
}

static void family_read(sqlite3 *scratch, const char *path, rocksdb_t *store,
                        rocksdb_column_family_handle_t *family, row_reader_function *read)
{
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_fill_cache(options, 0);
    rocksdb_readoptions_set_total_order_seek(options, 1);
    rocksdb_iterator_t *rows = rocksdb_create_iterator_cf(store, options, family);
    for (rocksdb_iter_seek_to_first(rows); rocksdb_iter_valid(rows); rocksdb_iter_next(rows)) {
        size_t key_size;
        size_t value_size;
        const char *key = rocksdb_iter_key(rows, &key_size);
        const char *value = rocksdb_iter_value(rows, &value_size);
        if (!read(scratch, slice_of(key, key_size), slice_of(value, value_size))) {
            store_fail(path, "it holds a row that is not of data format 1");
        }
    }
    char *problem = NULL;
    rocksdb_iter_get_error(rows, &problem);
    if (problem != NULL) {
        store_fail(path, problem);
    }
    rocksdb_iter_destroy(rows);
    rocksdb_readoptions_destroy(options);
    rocksdb_column_family_handle_destroy(family);
}

static void path_join(const char *directory, const char *name, char out_path[PATH_MAX])
{
    if (snprintf(out_path, PATH_MAX, "%s/%s", directory, name) >= PATH_MAX) {
        convert_fail("the path %s is too long", directory);
    }
}

/* A read-only RocksDB replays its write-ahead log into memory and touches no file. */
static void store_read(sqlite3 *scratch, const char *directory)
{
    static const char *const names[] = {"default", "local"};
    char path[PATH_MAX];
    path_join(directory, "store", path);
    rocksdb_forget_ms forget_nothing = 0;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_merge_operator(options, rocksdb_merge_create(&forget_nothing));
    rocksdb_options_set_max_open_files(options, OPEN_FILES_MAX);
    /* As the old node: a torn end of the log was never acknowledged, other damage is an error. */
    rocksdb_options_set_wal_recovery_mode(options,
                                          rocksdb_tolerate_corrupted_tail_records_recovery);
    const rocksdb_options_t *family_options[] = {options, options};
    rocksdb_column_family_handle_t *families[2];
    char *problem = NULL;
    rocksdb_t *store = rocksdb_open_for_read_only_column_families(
        options, path, 2, names, family_options, families, 0, &problem);
    if (problem != NULL) {
        store_fail(path, problem);
    }
    family_read(scratch, path, store, families[0], replicated_row_read);
    family_read(scratch, path, store, families[1], local_row_read);
    rocksdb_close(store);
    rocksdb_options_destroy(options);
}

/* Keeps the node from starting while the descriptor is open. A copy may lack the file: -1. */
static int lock_take(const char *directory)
{
    char path[PATH_MAX];
    path_join(directory, "lock", path);
    int lock = open(path, O_RDONLY | O_CLOEXEC);
    if (lock < 0 && errno != ENOENT) {
        convert_fail("cannot open %s: %s", path, strerror(errno));
    }
    if (lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0) {
        convert_fail("%s is in use by a running node; stop the old cluster first", directory);
    }
    return lock;
}

static bool store_has_old_format(const char *directory)
{
    char path[PATH_MAX];
    char text[sizeof(OLD_FORMAT_TEXT)] = "";
    path_join(directory, "store/FORMAT", path);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        convert_fail("cannot open %s: %s", path, strerror(errno));
    }
    size_t size = fread(text, 1, sizeof(text) - 1, file);
    fclose(file);
    return slice_equal(slice_of(text, size), slice_of_text(OLD_FORMAT_TEXT));
}

static json_t *description_read(const char *directory)
{
    char path[PATH_MAX];
    path_join(directory, "node.json", path);
    json_error_t error;
    json_t *node = json_load_file(path, 0, &error);
    if (node == NULL) {
        convert_fail("%s is not a node's data_directory: node.json: %s", directory, error.text);
    }
    if (json_integer_value(json_object_get(node, "format")) != OLD_FORMAT ||
        !store_has_old_format(directory)) {
        convert_fail("%s is not of data format 1, the only one that needs converting", directory);
    }
    return node;
}

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* The directories must be those of one cluster, and of all its nodes. */
static void directories_check(const struct convert *convert, const char *const *directories,
                              size_t count)
{
    json_t *first = description_read(directories[0]);
    json_t *given = json_object();
    const json_t *nodes = json_object_get(first, "nodes");
    for (size_t i = 0; i < count; i++) {
        json_t *node = description_read(directories[i]);
        if (strcmp(text_of(node, "cluster"), text_of(first, "cluster")) != 0 ||
            json_array_size(json_object_get(node, "nodes")) != json_array_size(nodes)) {
            convert_fail("%s and %s belong to different clusters; convert one at a time",
                         directories[0], directories[i]);
        }
        json_object_set_new(given, text_of(node, "node"), json_true());
        json_decref(node);
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const char *name = text_of(json_array_get(nodes, i), "name");
        if (json_object_get(given, name) == NULL) {
            convert_loss(convert,
                         "the data directory of %s is missing from the arguments; writes that "
                         "reached only that node would be lost",
                         name);
        }
    }
    json_decref(given);
    json_decref(first);
}

void old_nodes_read(struct convert *convert, const char *const *directories, size_t count)
{
    directories_check(convert, directories, count);
    for (size_t i = 0; i < count; i++) {
        int lock = lock_take(directories[i]);
        convert_say("reading %s", directories[i]);
        store_read(convert->scratch, directories[i]);
        if (lock >= 0) {
            close(lock);
        }
    }
}
