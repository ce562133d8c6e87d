/*
 * What an operator relies on: a data directory belongs to one node of one cluster under one
 * ownership, to one process at a time; it never forgets how often it was started, nor which data
 * directories the other nodes had; and its store is the one it had.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/wall_clock.h"
#include "node/shell/storage/directory.h"
#include "node/shell/storage/store_mark.h"
#include "node/store/row/key.h"
#include "tests/unit/support/directory.h"

/* In front of the C library's: what is asked of the disk, in its order. */
static char disk_calls[256];

static void disk_call(const char *name)
{
    size_t used = strlen(disk_calls);
    snprintf(disk_calls + used, sizeof disk_calls - used, "%s ", name);
}

__attribute__((visibility("default"))) int fsync(int fd)
{
    disk_call("sync");
    return (int)syscall(SYS_fsync, fd);
}

__attribute__((visibility("default"))) int rename(const char *from, const char *to)
{
    disk_call("rename");
    return (int)syscall(SYS_rename, from, to);
}

/* In front of jansson's: there is no memory for this key. */
static char failing_key[ID_TEXT_BYTES];

__attribute__((visibility("default"))) int json_object_set_new(json_t *object, const char *key,
                                                               json_t *value)
{
    return json_object_set_new_nocheck(strcmp(key, failing_key) == 0 ? NULL : object, key, value);
}

static char *place;
static char text[CONFIG_PROBLEM_BYTES];

static int make_place(void **state)
{
    (void)state;
    place = directory_create();
    return 0;
}

/* Of the next openings: the store they find (NULL: none is looked at), and --accept-data-loss. */
static struct engine *store;
static bool accepts_loss;
static bool rebuilds, restores;
static struct ring_record ring;

static int remove_place(void **state)
{
    (void)state;
    if (store != NULL) {
        store->table->close(store);
    }
    store = NULL;
    accepts_loss = rebuilds = restores = false;
    ring = (struct ring_record){0};
    directory_destroy(place);
    return 0;
}

#define NODES                                                                                      \
    "nodes:\n  - {name: a, address: 127.0.0.1, rack: r1}\n"                                        \
    "  - {name: b, address: 127.0.0.2, rack: r2}\n"

/* Opens the place as this configuration says, closes it again and returns the start count; 0: it
 * was refused, `text` says why. */
static uint64_t open_as(const char *yaml, enum columba_error expected, struct directory *out_kept)
{
    static struct config_problem problem;
    char whole[4096];
    struct config config;
    struct cluster cluster;
    struct directory directory = {.lock = -1};
    snprintf(whole, sizeof whole, "data_directory: \"%s/deep/er\"\n%s", place, yaml);
    if (config_parse(&config, "c.yaml", slice_of_text(whole), &problem) != COLUMBA_OK) {
        fail_msg("%s", problem.text);
    }
    assert_int_equal(cluster_init(&cluster, &config, slice_of(NULL, 0), text), COLUMBA_OK);
    const struct directory_options options = {.config = &config,
                                              .cluster = &cluster,
                                              .accepts_loss = accepts_loss,
                                              .rebuilds = rebuilds,
                                              .restores = restores,
                                              .ring = &ring};
    enum columba_error error = directory_open(&directory, &options, text);
    if (error == COLUMBA_OK && store != NULL) {
        error = directory_store_check(&directory, store, text);
    }
    if (error != expected) {
        fail_msg("expected %s, got %s: %s", error_name(expected), error_name(error), text);
    }
    uint64_t start_count = error == COLUMBA_OK ? directory.start_count : 0;
    if (out_kept != NULL && error == COLUMBA_OK) {
        *out_kept = directory;
    } else {
        directory_close(&directory);
    }
    cluster_clear(&cluster);
    config_clear(&config);
    return start_count;
}

static const char *inside(const char *name)
{
    static char path[512];
    snprintf(path, sizeof path, "%s/deep/er/%s", place, name);
    return path;
}

static void identity_write(const char *json)
{
    FILE *file = fopen(inside("node.json"), "w");
    assert_non_null(file);
    fputs(json, file);
    fclose(file);
}

static void every_start_is_counted(void **state)
{
    (void)state;
    assert_int_equal(open_as("node_name: a\n" NODES, COLUMBA_OK, NULL), 1);
    assert_int_equal(open_as("node_name: a\n" NODES, COLUMBA_OK, NULL), 2);
    assert_int_equal(open_as("node_name: a\n" NODES, COLUMBA_OK, NULL), 3);
}

static void two_processes_cannot_share_it(void **state)
{
    (void)state;
    struct directory first;
    open_as("node_name: a\n" NODES, COLUMBA_OK, &first);
    open_as("node_name: a\n" NODES, ERR_IN_USE, NULL);
    char holder[64];
    snprintf(holder, sizeof holder, "in use by another node (process %ld);", (long)getpid());
    assert_non_null(strstr(text, holder));
    assert_non_null(strstr(text, "data_directory of its own"));
    assert_int_equal(lseek(first.lock, 0, SEEK_END), sprintf(holder, "%ld\n", (long)getpid()));
    directory_close(&first);
    const int next = dup(STDERR_FILENO); /* has the lock's number */
    directory_close(&first);
    assert_int_equal(close(next), 0);
    assert_int_equal(open_as("node_name: a\n" NODES, COLUMBA_OK, NULL), 2);
}

static const struct change {
    const char *yaml;
    const char *text;
} changes[] = {
    {"cluster_name: other\nnode_name: a\n" NODES, "belongs to another cluster"},
    {"node_name: b\n" NODES, "belongs to another node"},
    {"node_name: a\nkeyspace: {name: mail}\n" NODES, "different keyspace"},
    {"node_name: a\nkeyspace: {replication_factor: 2}\n" NODES, "different replication"},
    {"node_name: a\nnum_tokens: 8\n" NODES, "different num_tokens"},
    {"node_name: a\n" NODES "  - {name: c, address: 127.0.0.3}\n", "different list of nodes"},
    {"node_name: a\nnodes:\n  - {name: a, address: 127.0.0.1, rack: r1}\n"
     "  - {name: b, address: 127.0.0.2, rack: r1}\n",
     "different list of nodes"},
};

static void another_ownership_is_refused_and_changes_nothing(void **state)
{
    (void)state;
    open_as("node_name: a\n" NODES, COLUMBA_OK, NULL);
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        open_as(changes[i].yaml, ERR_CONFIGURATION, NULL);
        if (strstr(text, changes[i].text) == NULL) {
            fail_msg("expected \"%s\", got \"%s\"", changes[i].text, text);
        }
        assert_true((strstr(text, "columbactl alter replication") != NULL) == (i > 2));
    }
    assert_int_equal(open_as("node_name: a\n" NODES, COLUMBA_OK, NULL), 2);
}

static void another_address_is_no_other_ownership(void **state)
{
    (void)state;
    open_as("node_name: a\n" NODES, COLUMBA_OK, NULL);
    assert_int_equal(open_as("node_name: a\nnodes:\n  - {name: b, address: 127.0.0.9, rack: r2}\n"
                             "  - {name: a, address: 127.0.0.8, rack: r1}\n",
                             COLUMBA_OK, NULL),
                     2);
}

static void a_newer_format_is_left_alone(void **state)
{
    (void)state;
    open_as("node_name: a\n" NODES, COLUMBA_OK, NULL);
    identity_write("{\"format\": 4}");
    open_as("node_name: a\n" NODES, ERR_NEWER_FORMAT, NULL);
    assert_non_null(strstr(text, "a newer version (format 4; this version reads 24)"));
}

static void a_damaged_identity_is_told(void **state)
{
    (void)state;
    open_as("node_name: a\n" NODES, COLUMBA_OK, NULL);
    static const char *const damaged[] = {"{\"format\": 1, \"clus", "", "[]",
                                          "{\"a\": 1, \"a\": 2}", "{} {}"};
    for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++) {
        identity_write(damaged[i]);
        open_as("node_name: a\n" NODES, ERR_CORRUPT, NULL);
        assert_non_null(strstr(text, "node.json is corrupt"));
    }
    assert_int_equal(remove(inside("node.json")), 0);
    assert_int_equal(symlink("node.json", inside("node.json")), 0);
    open_as("node_name: a\n" NODES, ERR_IO, NULL);
    assert_non_null(strstr(text, "cannot read node.json: Too many levels"));
}

static void a_lost_identity_is_not_made_anew_over_a_store(void **state)
{
    (void)state;
    open_as("node_name: a\n" NODES, COLUMBA_OK, NULL);
    assert_int_equal(remove(inside("node.json")), 0);
    open_as("node_name: a\n" NODES, ERR_CORRUPT, NULL);
    assert_non_null(strstr(text, "node.json is missing"));
}

#define A "node_name: a\n" NODES

static json_t *record_load(void)
{
    json_t *record = json_load_file(inside("node.json"), 0, NULL);
    assert_non_null(record);
    return record;
}

static json_int_t noted(const char *key)
{
    json_t *record = record_load();
    const json_t *value = json_object_get(record, key);
    const json_int_t number = json_is_true(value) ? 1 : json_integer_value(value);
    json_decref(record);
    return number;
}

static void record_save(json_t *record)
{
    char *json = json_dumps(record, 0);
    identity_write(json);
    free(json);
    json_decref(record);
}

static void refused(const char *expected)
{
    open_as(A, ERR_CORRUPT, NULL);
    if (strstr(text, expected) == NULL) {
        fail_msg("expected \"%s\" in: %s", expected, text);
    }
}

static void an_older_format_is_left_alone(void **state)
{
    (void)state;
    open_as(A, COLUMBA_OK, NULL);
    identity_write("{\"format\": 1}");
    open_as(A, ERR_OLDER_FORMAT, NULL);
    assert_non_null(strstr(text, "an older version (format 1)"));
}

/* A counter that cannot be right would give numbers out twice. */
static void what_cannot_be_right_in_node_json_is_refused(void **state)
{
    (void)state;
    static const struct {
        const char *key;
        const char *value; /* NULL: missing */
    } wrong[] = {
        {"start_count", NULL},
        {"start_count", "0"},
        {"start_count", "4294967297"},
        {"start_count", "-1"},
        {"start_count", "\"7\""},
        {"start_count", "3.5"},
        {"start_count", "9223372036854775807"},
        {"start_count", "16777215"},
        {"start_count", "true"},
        {"store_start", NULL},
        {"store_start", "-1"},
        {"store_start", "2"},
        {"store_start", "\"1\""},
        {"directory_id", NULL},
        {"directory_id", "\"x\""},
        {"directory_id", "1"},
        {"directory_id", "\"00000000-0000-0000-0000-000000000000\""},
        {"accepts_loss", NULL},
        {"accepts_loss", "1"},
        {"is_admitted", NULL},
        {"is_admitted", "1"},
        {"known", NULL},
        {"known", "[]"},
        {"known", "{\"01000000-0000-0000-0000-000000000000\": "
                  "\"01000000-0000-0000-0000-000000000000\", \"x\": 7}"},
        {"known", "{\"x\": \"y\"}"},
        {"known", "{\"01000000-0000-0000-0000-000000000000\": 7}"},
        {"known", "{\"01000000-0000-0000-0000-000000000000\": \"y\"}"},
        {"known", "{\"01000000-0000-0000-0000-000000000000\": "
                  "\"00000000-0000-0000-0000-000000000000\"}"},
        {"known", "{\"x\": \"01000000-0000-0000-0000-000000000000\"}"},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        open_as(A, COLUMBA_OK, NULL);
        json_t *whole = record_load();
        json_t *damaged = json_deep_copy(whole);
        json_object_set_new(damaged, "start_count", json_integer(1));
        json_object_del(damaged, wrong[i].key);
        if (wrong[i].value != NULL) {
            json_object_set_new(damaged, wrong[i].key,
                                json_loads(wrong[i].value, JSON_DECODE_ANY, NULL));
        }
        record_save(damaged);
        refused(wrong[i].key);
        assert_non_null(strstr(text, "Restore a copy of node.json"));
        record_save(whole);
    }
}

static void a_store_that_was_emptied_is_noticed(void **state)
{
    (void)state;
    store = engine_memory_open(memory_system());
    assert_int_equal(open_as(A, COLUMBA_OK, NULL), 1);
    assert_int_equal(open_as(A, COLUMBA_OK, NULL), 2);
    store->table->close(store);
    store = engine_memory_open(memory_system());
    refused("its store has been emptied");
    assert_non_null(strstr(text, "--rebuild"));
    refused("its store has been emptied"); /* trying again does not make it its own */
}

/* Nothing was acknowledged before the store was there. */
static void a_first_start_that_ended_early_is_no_damage(void **state)
{
    (void)state;
    assert_int_equal(open_as(A, COLUMBA_OK, NULL), 1);
    store = engine_memory_open(memory_system());
    assert_int_equal(open_as(A, COLUMBA_OK, NULL), 2);
}

static void another_directorys_store_is_noticed(void **state)
{
    (void)state;
    store = engine_memory_open(memory_system());
    open_as(A, COLUMBA_OK, NULL);
    json_t *record = record_load();
    json_object_set_new(record, "directory_id",
                        json_string("01234567-89ab-7def-8123-456789abcdef"));
    record_save(record);
    refused("belongs to another data directory");
}

static void an_older_node_json_is_noticed(void **state)
{
    (void)state;
    store = engine_memory_open(memory_system());
    open_as(A, COLUMBA_OK, NULL);
    json_t *older = record_load();
    open_as(A, COLUMBA_OK, NULL);
    open_as(A, COLUMBA_OK, NULL);
    record_save(older);
    refused("node.json is older than the store");
}

static void a_node_json_that_is_one_start_behind_is_noticed(void **state)
{
    (void)state;
    store = engine_memory_open(memory_system());
    open_as(A, COLUMBA_OK, NULL);
    json_t *older = record_load();
    open_as(A, COLUMBA_OK, NULL);
    record_save(older);
    refused("node.json is older than the store (start 2 after start 2)");
}

static void a_mark_that_is_none_is_damage(void **state)
{
    (void)state;
    static const uint8_t marks[][26] = {{1, 0xaa, [16] = 0xbb, [23] = 1, 2}, {2}};
    const struct slice values[] = {slice_of(marks[0], 24), slice_of(marks[0], 26),
                                   slice_of(marks[1], 25), slice_of(marks[0], 25)};
    const struct key_bytes key = local_meta_key("directory");
    struct store_mark mark;
    store = engine_memory_open(memory_system());
    for (size_t i = 0; i < 4; i++) {
        struct engine_batch *batch = store->table->batch_create(store);
        store->table->batch_put(batch, key_slice(&key), values[i]);
        assert_int_equal(store->table->commit(store, batch, true), COLUMBA_OK);
        store->table->batch_destroy(batch);
        refused(i < 3 ? "cannot read its store" : "belongs to another data directory");
    }
    assert_int_equal(store_mark_get(store, &mark), COLUMBA_OK);
    assert_memory_equal(&mark.directory_id, marks[0] + 1, ID_BYTES);
    assert_int_equal(mark.start_count, 0x102);
}

static void an_older_store_is_noticed(void **state)
{
    (void)state;
    store = engine_memory_open(memory_system());
    open_as(A, COLUMBA_OK, NULL);
    open_as(A, COLUMBA_OK, NULL);
    const struct store_mark older = {.start_count = 1};
    struct store_mark mark;
    assert_int_equal(store_mark_get(store, &mark), COLUMBA_OK);
    assert_int_equal(mark.start_count, 2);
    mark.start_count = older.start_count;
    assert_int_equal(store_mark_set(store, &mark), COLUMBA_OK);
    refused("its store is older than node.json (from start 1, but last opened in start 2)");
}

/* The directory that is remembered is there. */
static bool is_connected;

static enum identity_verdict meet(struct directory *directory, const struct id *host,
                                  uint64_t made_ms, bool accepts)
{
    enum identity_verdict verdict;
    const struct data_identity told = {.id = message_id_make(made_ms, 7, host),
                                       .accepts_loss = accepts};
    const struct identity_witness witness = {.unix_ms = 5000, .is_connected = is_connected};
    assert_int_equal(directory_meet(directory, host, &told, &witness, &verdict), COLUMBA_OK);
    return verdict;
}

static void the_other_nodes_directories_are_remembered(void **state)
{
    (void)state;
    const struct id host = id_of_name(ID_HOST, slice_of_text("b"));
    const struct id other = id_of_name(ID_HOST, slice_of_text("c"));
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_FIRST);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_KNOWN);
    directory_close(&directory);
    open_as(A, COLUMBA_OK, &directory);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_KNOWN);
    assert_int_equal(meet(&directory, &host, 2000, false), IDENTITY_WIPED);
    assert_int_equal(meet(&directory, &other, 2000, false), IDENTITY_FIRST);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_KNOWN);
    directory_close(&directory);
}

static const char *known_of(const struct directory *directory, const struct id *host)
{
    char name[ID_TEXT_BYTES];
    id_to_text(host, name);
    return json_string_value(json_object_get(json_object_get(directory->record, "known"), name));
}

static void what_cannot_be_written_down_is_not_remembered_nor_forgotten(void **state)
{
    (void)state;
    const struct id host = id_of_name(ID_HOST, slice_of_text("b"));
    const struct id other = id_of_name(ID_HOST, slice_of_text("c"));
    const struct data_identity told = {.id = message_id_make(1000, 7, &other)};
    struct directory directory;
    enum identity_verdict verdict;
    char beside[DIRECTORY_PATH_BYTES + 16];
    open_as(A, COLUMBA_OK, &directory);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_FIRST);
    id_to_text(&other, failing_key);
    assert_int_equal(directory_meet(&directory, &other, &told,
                                    &(struct identity_witness){.unix_ms = 5000}, &verdict),
                     ERR_NO_MEMORY);
    failing_key[0] = '\0';
    snprintf(beside, sizeof beside, "%s/node.json.new", directory.path);
    assert_int_equal(mkdir(beside, 0700), 0);
    assert_int_equal(directory_forget(&directory, &host), ERR_IO);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_KNOWN);
    assert_int_equal(directory_meet(&directory, &other, &told,
                                    &(struct identity_witness){.unix_ms = 5000}, &verdict),
                     ERR_IO);
    assert_null(known_of(&directory, &other));
    directory_close(&directory);
}

static void with_an_agreed_ring_it_is_kept_and_only_its_nodes_are_remembered(void **state)
{
    (void)state;
    const struct id host = id_of_name(ID_HOST, slice_of_text("b"));
    const struct id own = id_of_name(ID_HOST, slice_of_text("a"));
    const struct id gone = id_of_name(ID_HOST, slice_of_text("c"));
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    meet(&directory, &host, 1000, false);
    meet(&directory, &gone, 1000, false);
    meet(&directory, &own, 1000, false);
    directory_close(&directory);
    open_as(A, COLUMBA_OK, &directory);
    assert_non_null(known_of(&directory, &gone));
    directory_close(&directory);
    ring = (struct ring_record){.document = slice_of_text("ring"), .settled = 4};
    id_to_text(&host, failing_key);
    open_as(A, ERR_NO_MEMORY, NULL);
    failing_key[0] = '\0';
    open_as(A, COLUMBA_OK, &directory);
    assert_true(known_of(&directory, &host) != NULL && known_of(&directory, &own) != NULL);
    assert_null(known_of(&directory, &gone));
    assert_int_equal(ring_record_read(directory.path, &ring, text), COLUMBA_OK);
    assert_int_equal(ring.settled, 4);
    assert_int_equal(noted("format"), CLUSTER_FORMAT_MIN);
    directory_close(&directory);
    open_as(A, COLUMBA_OK, NULL);
    ring_record_clear(&ring);
}

/* On purpose is for once: the directory before, and the one between, stay refused. */
static void a_lost_directory_is_replaced_on_purpose_only(void **state)
{
    (void)state;
    const struct id host = id_of_name(ID_HOST, slice_of_text("b"));
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_FIRST);
    assert_int_equal(meet(&directory, &host, 2000, true), IDENTITY_REPLACED);
    assert_int_equal(meet(&directory, &host, 2000, true), IDENTITY_KNOWN);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_WIPED);
    assert_int_equal(meet(&directory, &host, 3000, true), IDENTITY_REPLACED);
    assert_int_equal(meet(&directory, &host, 2000, true), IDENTITY_WIPED);
    directory_close(&directory);
}

static void a_directory_in_use_or_of_the_future_changes_nothing(void **state)
{
    (void)state;
    const struct id host = id_of_name(ID_HOST, slice_of_text("b"));
    const uint64_t future_ms = 5000 + CLOCK_AHEAD_MAX_MS + 1;
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    assert_int_equal(meet(&directory, &host, future_ms, true), IDENTITY_AHEAD);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_FIRST);
    assert_int_equal(meet(&directory, &host, future_ms, true), IDENTITY_AHEAD);
    is_connected = true;
    assert_int_equal(meet(&directory, &host, 2000, true), IDENTITY_TAKEN);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_KNOWN);
    is_connected = false;
    assert_int_equal(meet(&directory, &host, 2000, true), IDENTITY_REPLACED);
    assert_int_equal(directory_forget(&directory, &host), COLUMBA_OK);
    assert_int_equal(directory_forget(&directory, &host), ERR_NOT_FOUND);
    assert_int_equal(meet(&directory, &host, 1000, false), IDENTITY_FIRST);
    directory_close(&directory);
}

static void no_directory_at_all_is_refused(void **state)
{
    (void)state;
    const struct id host = id_of_name(ID_HOST, slice_of_text("b"));
    const struct data_identity none = {.accepts_loss = true};
    enum identity_verdict verdict;
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    const struct identity_witness witness = {.unix_ms = 5000};
    assert_int_equal(directory_meet(&directory, &host, &none, &witness, &verdict), COLUMBA_OK);
    assert_int_equal(verdict, IDENTITY_WIPED);
    directory_close(&directory);
}

static void loss_is_accepted_by_a_directory_nobody_has_met(void **state)
{
    (void)state;
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    assert_false(directory.identity.accepts_loss);
    directory_close(&directory);
    accepts_loss = true; /* the first try was refused by the others */
    open_as(A, COLUMBA_OK, &directory);
    assert_true(directory.identity.accepts_loss);
    assert_int_equal(directory_admit(&directory, text), COLUMBA_OK);
    directory_close(&directory);
    accepts_loss = false;
    open_as(A, COLUMBA_OK, &directory);
    assert_true(directory.is_admitted && noted("is_admitted"));
    assert_true(directory.identity.accepts_loss); /* for nodes that were down meanwhile */
    directory_close(&directory);
}

static void a_directory_in_use_accepts_no_loss(void **state)
{
    (void)state;
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    assert_int_equal(directory_admit(&directory, text), COLUMBA_OK);
    assert_true(directory.is_admitted);
    directory_close(&directory);
    accepts_loss = true;
    open_as(A, COLUMBA_OK, &directory);
    assert_false(directory.identity.accepts_loss);
    directory_close(&directory);
}

static void the_store_has_its_mark_for_good_before_node_json_says_so(void **state)
{
    (void)state;
    store = engine_memory_open(memory_system());
    engine_memory_fail_commit(store, 1);
    open_as(A, ERR_IO, NULL);
    assert_non_null(strstr(text, "/deep/er: cannot write to the store: "));
    assert_int_equal(noted("store_start"), 0);
    engine_memory_crash(store, 0);
    open_as(A, COLUMBA_OK, NULL);
    assert_int_equal(noted("store_start"), 2);
    assert_int_equal(engine_memory_unsynced(store), 0);
    open_as(A "engine: memory\n", ERR_CONFIGURATION, NULL);
    assert_non_null(strstr(text, "holds an on-disk store"));

    json_t *record = record_load();
    json_object_set_new(record, "start_count", json_integer(16777214));
    record_save(record);
    assert_int_equal(open_as(A, COLUMBA_OK, NULL), 16777215);
    assert_true(noted("start_count") == 16777215 &&
                noted("store_start") == 16777215); /* the last one */
}

static void one_that_keeps_nothing_is_another_one_at_each_start_and_says_so(void **state)
{
    (void)state;
    struct id before = {{0}};
    struct store_mark mark;
    struct directory directory;
    store = engine_memory_open(memory_system());
    for (uint64_t start = 1; start <= 2; start++) {
        const uint64_t before_ms = wall_clock_ms();
        assert_int_equal(open_as(A "engine: memory\n", COLUMBA_OK, &directory), start);
        assert_true(directory.identity.accepts_loss);
        assert_false(id_equal(&directory.identity.id, &before));
        before = directory.identity.id;
        assert_in_range(message_id_unix_ms(&before), before_ms, wall_clock_ms());
        directory_close(&directory);
    }
    assert_int_equal(store_mark_get(store, &mark), ERR_NOT_FOUND);
}

static void a_rebuild_accepts_the_loss_and_lasts_until_it_is_done(void **state)
{
    (void)state;
    struct directory directory;
    for (unsigned start = 1; start <= 3; start++) {
        rebuilds = start == 1;
        open_as(A, COLUMBA_OK, &directory);
        assert_true(directory.identity.accepts_loss);
        assert_int_equal(directory.is_rebuilding, start <= 2);
        assert_int_equal(noted("is_rebuilding"), start <= 2);
        if (start > 1) {
            assert_int_equal((start == 2 ? directory_rebuilt : directory_rebuild)(&directory, text),
                             COLUMBA_OK);
            assert_int_equal(directory.is_rebuilding, start == 3);
            assert_int_equal(noted("is_rebuilding"), start == 3);
        }
        directory_close(&directory);
    }
}

static void a_restore_takes_no_directory_that_has_a_store_or_a_node_json(void **state)
{
    (void)state;
    restores = true;
    open_as(A, COLUMBA_OK, NULL);
    assert_int_equal(mkdir(inside("restoring/0"), 0700), 0);
    assert_int_equal(open_as(A, COLUMBA_OK, NULL), 1); /* but for what another one has left */
    assert_int_equal(rmdir(inside("restoring")), 0);
    assert_int_equal(rmdir(inside("store")), 0);
    open_as(A, ERR_INVALID, NULL);
    assert_int_equal(remove(inside("node.json")), 0);
    assert_int_equal(mkdir(inside("store"), 0700), 0);
    open_as(A, ERR_INVALID, NULL);
}

static void what_it_makes_is_closed_to_others_and_to_programs_that_are_started(void **state)
{
    (void)state;
    static const char *const names[] = {"lock", "node.json", "..", ".", "store", "restoring"};
    struct directory directory;
    struct stat found;
    const mode_t mask = umask(0);
    restores = true;
    open_as(A, COLUMBA_OK, &directory);
    umask(mask);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        assert_int_equal(stat(inside(names[i]), &found), 0);
        assert_int_equal(found.st_mode & 0777, i < 2 ? 0640 : 0750);
    }
    assert_int_equal(fcntl(directory.lock, F_GETFD), FD_CLOEXEC);
    assert_int_equal(ftruncate(directory.lock, 0), 0);
    open_as(A, ERR_IN_USE, NULL);
    assert_non_null(strstr(text, "(process unknown)"));
    directory_close(&directory);
}

static void two_directories_have_two_ids(void **state)
{
    (void)state;
    struct directory directory;
    open_as(A, COLUMBA_OK, &directory);
    struct id first = directory.identity.id;
    directory_close(&directory);
    open_as(A, COLUMBA_OK, &directory);
    assert_true(id_equal(&first, &directory.identity.id));
    directory_close(&directory);
    remove_place(state);
    make_place(state);
    open_as(A, COLUMBA_OK, &directory);
    assert_false(id_equal(&first, &directory.identity.id));
    directory_close(&directory);
}

/* A name that points to what is not on the disk yet is a file of zeros after a power loss. */
static void node_json_is_synced_before_and_after_it_gets_its_name(void **state)
{
    (void)state;
    open_as(A, COLUMBA_OK, NULL);
    disk_calls[0] = '\0';
    open_as(A, COLUMBA_OK, NULL);
    assert_string_equal(disk_calls, "sync rename sync ");
}

static void a_directory_that_cannot_be_made_is_told(void **state)
{
    (void)state;
    char path[512];
    snprintf(path, sizeof path, "%s/deep", place);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fclose(file);
    const size_t open_before = files_open();
    open_as("node_name: a\n" NODES, ERR_IO, NULL);
    assert_int_equal(files_open(), open_before);
    assert_non_null(strstr(text, "/deep/er: cannot create "));
    assert_non_null(strstr(text, "/deep/er: Not a directory"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make_place, remove_place)
    const struct CMUnitTest tests[] = {
        TEST(every_start_is_counted),
        TEST(two_processes_cannot_share_it),
        TEST(another_ownership_is_refused_and_changes_nothing),
        TEST(another_address_is_no_other_ownership),
        TEST(a_newer_format_is_left_alone),
        TEST(a_damaged_identity_is_told),
        TEST(a_lost_identity_is_not_made_anew_over_a_store),
        TEST(an_older_format_is_left_alone),
        TEST(what_cannot_be_right_in_node_json_is_refused),
        TEST(a_store_that_was_emptied_is_noticed),
        TEST(a_first_start_that_ended_early_is_no_damage),
        TEST(another_directorys_store_is_noticed),
        TEST(an_older_node_json_is_noticed),
        TEST(a_node_json_that_is_one_start_behind_is_noticed),
        TEST(a_mark_that_is_none_is_damage),
        TEST(an_older_store_is_noticed),
        TEST(what_cannot_be_written_down_is_not_remembered_nor_forgotten),
        TEST(with_an_agreed_ring_it_is_kept_and_only_its_nodes_are_remembered),
        TEST(the_other_nodes_directories_are_remembered),
        TEST(a_lost_directory_is_replaced_on_purpose_only),
        TEST(a_directory_in_use_or_of_the_future_changes_nothing),
        TEST(no_directory_at_all_is_refused),
        TEST(loss_is_accepted_by_a_directory_nobody_has_met),
        TEST(a_directory_in_use_accepts_no_loss),
        TEST(the_store_has_its_mark_for_good_before_node_json_says_so),
        TEST(one_that_keeps_nothing_is_another_one_at_each_start_and_says_so),
        TEST(a_rebuild_accepts_the_loss_and_lasts_until_it_is_done),
        TEST(a_restore_takes_no_directory_that_has_a_store_or_a_node_json),
        TEST(what_it_makes_is_closed_to_others_and_to_programs_that_are_started),
        TEST(two_directories_have_two_ids),
        TEST(node_json_is_synced_before_and_after_it_gets_its_name),
        TEST(a_directory_that_cannot_be_made_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
