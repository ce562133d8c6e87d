/* A backup's manifest: what was altered is refused, and so is what cannot be right although its
 * hash fits: whoever can write to the folder could have made it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/unit/support/directory.h"
#include "node/shell/backup/backup.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/manifest.h"

#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static char *directory;
static char text[MANIFEST_TEXT_BYTES];

static int make(void **state)
{
    (void)state;
    directory = directory_create();
    return sodium_init() < 0;
}

static int destroy(void **state)
{
    (void)state;
    directory_destroy(directory);
    return 0;
}

static json_t *manifest_made(void)
{
    return json_pack("{s:i, s:s, s:i, s:{s:s, s:s}, s:[{s:s, s:i, s:s}]}", "format",
                     (int)MANIFEST_FORMAT, "label", "monday", "taken_ms", 5, "record", "cluster",
                     "local", "node", "node1", "files", "name", "000012.sst", "bytes", 7, "hash",
                     HASH);
}

static enum columba_error written_and_read(json_t *manifest)
{
    json_t *read = NULL;
    assert_int_equal(manifest_write(NULL, directory, manifest, text), COLUMBA_OK);
    json_decref(manifest);
    enum columba_error error = manifest_read(NULL, directory, "monday.json", &read, text);
    json_decref(read);
    return error;
}

static void a_manifest_is_read_as_it_was_written(void **state)
{
    (void)state;
    assert_int_equal(written_and_read(manifest_made()), COLUMBA_OK);
    json_t *files = json_object();
    json_t *all = manifest_summaries(NULL, directory, files, NULL, NULL);
    assert_int_equal(json_integer_value(json_object_get(files, HASH)), 7);
    json_decref(files);
    json_decref(all);
}

/* As it lies on a disk, with something in the place of `taken_ms`. Its hash is BLAKE2b-256 of the
 * rest, without spaces, its keys in order. */
static enum columba_error read_with(const char *label, const char *member)
{
    static const char record[] = "\"record\":{\"cluster\":\"c\",\"node\":\"n\"}";
    char rest[256], path[PATH_MAX], hash_text[65];
    uint8_t hash[32];
    json_t *read = NULL;
    snprintf(rest, sizeof rest, "{\"files\":[],\"format\":3,\"label\":\"%s\",%s,\"taken_ms\":5}",
             label, record);
    crypto_generichash(hash, sizeof hash, (const uint8_t *)rest, strlen(rest), NULL, 0);
    snprintf(path, sizeof path, "%s/a.json", directory);
    FILE *file = fopen(path, "w");
    fprintf(file, "{%s, \"label\": \"%s\", \"hash\": \"%s\", %s, \"format\": 3, \"files\": []}",
            member, label, sodium_bin2hex(hash_text, sizeof hash_text, hash, sizeof hash), record);
    fclose(file);
    const enum columba_error error = manifest_read(NULL, directory, "a.json", &read, text);
    json_decref(read);
    return error;
}

static void whatever_is_changed_in_it_is_noticed(void **state)
{
    (void)state;
    assert_int_equal(read_with("a", "\"taken_ms\": 5"), COLUMBA_OK);
    assert_int_equal(read_with("a", "\"taken_ms\": 6"), ERR_CORRUPT);
    assert_non_null(strstr(text, "/a.json was altered after it was written"));
    assert_int_equal(read_with("a", "\"taken_ms\": 5, \"more\": 1"), ERR_CORRUPT);
    assert_int_equal(read_with("a", "\"taken_ms\": 6, \"taken_ms\": 5"), ERR_CORRUPT);
    assert_int_equal(read_with("../a", "\"taken_ms\": 5"),
                     ERR_CORRUPT); /* it names what is removed */
    json_t *cut = manifest_made(), *read = NULL;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/monday.json", directory);
    assert_int_equal(manifest_write(NULL, directory, cut, text), COLUMBA_OK);
    json_object_set_new(cut, "hash",
                        json_stringn(json_string_value(json_object_get(cut, "hash")), 63));
    assert_int_equal(json_dump_file(cut, path, 0), 0);
    assert_int_equal(manifest_read(NULL, directory, "monday.json", &read, text), ERR_CORRUPT);
    json_decref(cut);
    json_t *numbers = json_pack("{s:i}", "log_end", -1);
    assert_int_equal(manifest_number(numbers, "log_end"), 0);
    json_decref(numbers);
}

static bool part_count(void *sum, uint64_t bytes)
{
    *(uint64_t *)sum += bytes;
    return true;
}

static void a_long_file_is_hashed_and_copied_to_its_last_byte(void **state)
{
    (void)state;
    static uint8_t bytes[(1u << 20) + 1], copied[sizeof bytes + 1];
    char said[FILE_HASH_TEXT_BYTES], expected[65];
    uint8_t hash[32];
    uint64_t sum = 0;
    FILE *file = tmpfile(), *copy = tmpfile();
    bytes[1] = bytes[sizeof bytes - 1] = 7;
    assert_int_equal(pwrite(fileno(file), bytes, sizeof bytes, 0), sizeof bytes);
    assert_int_equal(file_hash(fileno(file), fileno(copy), part_count, &sum, said), COLUMBA_OK);
    crypto_generichash(hash, sizeof hash, bytes, sizeof bytes, NULL, 0);
    assert_string_equal(said, sodium_bin2hex(expected, sizeof expected, hash, sizeof hash));
    assert_int_equal(sum, sizeof bytes);
    assert_int_equal(pread(fileno(copy), copied, sizeof copied, 0), sizeof bytes);
    assert_memory_equal(copied, bytes, sizeof bytes);
    fclose(file);
    fclose(copy);
}

static void a_newer_format_says_so(void **state)
{
    (void)state;
    json_t *manifest = manifest_made();
    json_object_set_new(manifest, "format", json_integer(MANIFEST_FORMAT + 1));
    assert_int_equal(written_and_read(manifest), ERR_NEWER_FORMAT);
    assert_non_null(strstr(text, "newer version"));
}

static void what_cannot_be_right_is_refused_whatever_its_hash(void **state)
{
    (void)state;
    static const struct {
        const char *key;
        const char *value;
    } wrong[] = {
        {"name", "\"../../node.json\""},
        {"name", "\"/etc/passwd\""},
        {"name", "\"a/../../node.json\""},
        {"name", "\"..\""},
        {"name", "\"\""},
        {"name", "7"},
        {"bytes", "-1"},
        {"bytes", "\"7\""},
        {"hash", "\"../lock\""},
        {"hash", "null"},
        {"hash", "[]"},
        {"hash", "\"" HASH "/../../lock\""},
        {"hash", "\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789/../..\""},
        {"hash", "\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdeF\""},
    };
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        json_t *manifest = manifest_made();
        json_t *file = json_array_get(json_object_get(manifest, "files"), 0);
        json_object_set_new(file, wrong[i].key, json_loads(wrong[i].value, JSON_DECODE_ANY, NULL));
        assert_int_equal(written_and_read(manifest), ERR_CORRUPT);
    }
    static const char *const parts[] = {"record", "files", "taken_ms", "cluster", "node"};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        json_t *manifest = manifest_made();
        json_object_del(manifest, parts[i]);
        json_object_del(json_object_get(manifest, "record"), parts[i]);
        assert_int_equal(written_and_read(manifest), ERR_CORRUPT);
    }
}

/* ---- any manifest with a right hash ---- */

#define MANIFESTS_TRIED 300u

static uint64_t random_state = 1;

static uint32_t random_below(uint32_t limit)
{
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(random_state >> 33) % limit;
}

static json_t *anything(void)
{
    static const char *const values[] = {"null", "true", "-1",    "0",       "9223372036854775807",
                                         "1.5",  "\"\"", "\".\"", "\"x/y\"", "\"monday\"",
                                         "[]",   "[7]",  "{}",    "[[{}]]",  "{\"name\": {}}"};
    return json_loads(values[random_below(sizeof values / sizeof *values)], JSON_DECODE_ANY, NULL);
}

/* One member, at any depth, becomes anything. */
static void member_replace(json_t *whole)
{
    for (;;) {
        size_t size = json_is_array(whole) ? json_array_size(whole) : json_object_size(whole);
        assert_true(size > 0);
        size_t place = random_below((uint32_t)size);
        void *at = json_object_iter(whole);
        for (size_t i = 0; at != NULL && i < place; i++) {
            at = json_object_iter_next(whole, at);
        }
        json_t *member = at != NULL ? json_object_iter_value(at) : json_array_get(whole, place);
        bool is_deep = json_object_size(member) + json_array_size(member) > 0;
        if (is_deep && random_below(4) > 0) {
            whole = member;
        } else if (at != NULL) {
            json_object_iter_set_new(whole, at, anything());
            return;
        } else {
            json_array_set_new(whole, place, anything());
            return;
        }
    }
}

static bool go_on(void *context, uint64_t done, uint64_t total, uint64_t bytes)
{
    (void)context;
    (void)done;
    (void)total;
    (void)bytes;
    return true;
}

static void wrong_ignore(void *context, const char *said)
{
    (void)context;
    assert_true(*said != '\0');
}

static void backups_look(void)
{
    const struct backup_watch watch = {.progress = go_on, .wrong = wrong_ignore};
    const char *const labels[] = {NULL, "monday"};
    struct backup_result result;
    json_t *backups = NULL;
    char said[ENGINE_TEXT_MAX_BYTES];
    for (size_t i = 0; i < 2; i++) {
        struct backup_set set;
        if (backup_set_find(NULL, directory, labels[i], &set, text) == COLUMBA_OK) {
            assert_true(json_array_size(set.members) > 0);
            backup_set_clear(&set);
        }
    }
    assert_int_equal(
        backup_check(&(struct check_order){.root = directory}, &watch, &result, &backups, said),
        COLUMBA_OK);
    json_decref(backups);
}

static void whatever_a_manifest_says_harms_nobody(void **state)
{
    (void)state;
    char folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%s/node1", directory);
    assert_int_equal(mkdir(folder, 0700), 0);
    for (uint32_t i = 0; i < MANIFESTS_TRIED; i++) {
        json_t *manifest = manifest_made();
        json_t *record = json_object_get(manifest, "record");
        json_object_set_new(record, "nodes",
                            json_pack("[{s:s}, {s:s}]", "name", "node1", "name", "b"));
        json_object_set_new(record, "replication", json_pack("{s:i}", "dc1", 3));
        member_replace(manifest);
        if (!json_is_string(json_object_get(manifest, "label"))) {
            json_object_set_new(manifest, "label", json_string("monday"));
        }
        (void)manifest_write(NULL, folder, manifest, text); /* a label may be no file's name */
        json_decref(manifest);
        backups_look();
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make, destroy)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_manifest_is_read_as_it_was_written),
        TEST(whatever_is_changed_in_it_is_noticed),
        TEST(a_long_file_is_hashed_and_copied_to_its_last_byte),
        TEST(a_newer_format_says_so),
        TEST(what_cannot_be_right_is_refused_whatever_its_hash),
        TEST(whatever_a_manifest_says_harms_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
