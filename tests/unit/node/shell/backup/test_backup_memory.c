/* The memory of a backup and of a verification does not grow with the number of kept backups. */
#include <malloc.h>

#include "tests/unit/node/shell/backup/backup_world.h"

static struct {
    int64_t bytes;
    int64_t peak;
} held;

/* Only the values count. A dumped text is larger, and Jansson does not see it freed. */
static int64_t weight_of(void *block)
{
    const size_t size = malloc_usable_size(block);
    return size <= 256 ? (int64_t)size : 0;
}

static void *counted_allocate(size_t size)
{
    void *block = malloc(size);
    held.bytes += weight_of(block);
    held.peak = held.bytes > held.peak ? held.bytes : held.peak;
    return block;
}

static void counted_release(void *block)
{
    held.bytes -= weight_of(block);
    free(block);
}

/* Jansson's peak during a backup and a verification. */
static int64_t peak_of(const char *label)
{
    json_malloc_t allocate;
    json_free_t release;
    json_t *backups = NULL;
    json_get_alloc_funcs(&allocate, &release);
    memset(&held, 0, sizeof held);
    json_set_alloc_funcs(counted_allocate, counted_release);
    order.keep = 48;
    const enum columba_error made_error = made(label);
    const enum columba_error check_error =
        backup_check(&(struct check_order){.root = at("root")}, &watch, &result, &backups, text);
    json_set_alloc_funcs(allocate, release);
    json_decref(backups);
    assert_int_equal(made_error, COLUMBA_OK);
    assert_int_equal(check_error, COLUMBA_OK);
    assert_string_equal(seen.wrong, "");
    return held.peak;
}

/* A real manifest, in which the first entry of a list is repeated. */
static json_t *manifest_lengthened(const char *list)
{
    make("real");
    json_t *manifest = json_load_file(at("root/n1/real.json"), 0, NULL);
    json_t *entries = member_at(manifest, list);
    for (unsigned i = 0; i < 1000; i++) {
        json_array_append(entries, json_array_get(entries, 0));
    }
    return manifest;
}

static void manifest_put(json_t *manifest, unsigned node, unsigned number)
{
    file_put(printed("root/n%u/lock", node), "");
    json_string_set(member_at(manifest, "label"), printed("older%u", number));
    assert_int_equal(manifest_write(NULL, at(printed("root/n%u", node)), manifest, text),
                     COLUMBA_OK);
}

static void one_list_of_tables_is_held_at_a_time(void **state)
{
    (void)state;
    json_t *manifest = manifest_lengthened("files");
    manifest_put(manifest, 1, 0);
    const int64_t with_one = peak_of("a");
    for (unsigned number = 1; number < 10; number++) {
        manifest_put(manifest, 1, number);
    }
    json_decref(manifest);
    assert_in_range(peak_of("b"), with_one / 2, 2 * with_one);
}

static void the_parts_share_their_list_of_nodes(void **state)
{
    (void)state;
    json_t *manifest = manifest_lengthened("record/nodes");
    json_array_clear(member_at(manifest, "files"));
    manifest_put(manifest, 1, 0);
    manifest_put(manifest, 2, 0);
    const int64_t with_two = peak_of("a");
    for (unsigned node = 3; node <= 20; node++) {
        manifest_put(manifest, node, 0);
    }
    json_decref(manifest);
    assert_in_range(peak_of("b"), with_two / 2, 2 * with_two);
}

int test_backup_memory(void);
int test_backup_memory(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_list_of_tables_is_held_at_a_time),
        TEST(the_parts_share_their_list_of_nodes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
