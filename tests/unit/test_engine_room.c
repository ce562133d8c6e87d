/* A compaction needs the room of its tables once more. It must never take the last of the disk. */
#include <sys/statvfs.h>
#include <unistd.h>

#include "engine_disk.h"

#define DISK_MIB 20u /* its reserve is four memtables of 1 MiB */
#define TABLES 4u    /* that begin a compaction */
#define TRIES_MAX 2000u

static _Atomic unsigned free_mib;

/* In front of the C library's. */
__attribute__((visibility("default"))) int statvfs(const char *path, struct statvfs *out_space)
{
    (void)path;
    *out_space = (struct statvfs){
        .f_frsize = MIB, .f_bsize = MIB, .f_blocks = DISK_MIB, .f_bavail = free_mib};
    return 0;
}

static bool is_full_with(struct engine *engine, unsigned mib)
{
    free_mib = mib;
    return engine->table->is_full(engine, 0);
}

static void full_wait(struct engine *engine, unsigned mib, bool is_full)
{
    for (unsigned i = 0; is_full_with(engine, mib) != is_full; i++) {
        assert_in_range(i, 0, TRIES_MAX);
        usleep(5000);
    }
}

/* They overlap, and have 3 MiB together. */
static void tables_write(struct engine *engine, unsigned count, unsigned mib)
{
    static const uint8_t value[768 * KIB];
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint8_t i = 1; i <= count; i++) {
        is_full_with(engine, mib);
        engine->table->batch_put(batch, slice_of(&i, 1), slice_of(value, sizeof value));
        engine->table->batch_put(batch, slice_of_text("z"), slice_of(value, 1));
        assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
        assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
        engine->table->batch_clear(batch);
    }
    engine->table->batch_destroy(batch);
}

static struct engine *opened_at(uint64_t bytes_per_s)
{
    free_mib = DISK_MIB;
    engine_bytes_per_s = bytes_per_s;
    return opened();
}

/* Else tables would pile up until commits stand still, without a word. */
static void a_compaction_without_room_waits_and_so_do_writes(void **state)
{
    (void)state;
    char first[4096];
    struct engine *engine = opened_at(64 * MIB);
    tables_write(engine, TABLES, 6);
    snprintf(first, sizeof first, "%s", path_at("*.sst", 0));
    full_wait(engine, 6, true);
    engine->table->close(engine);
    engine = opened();
    full_wait(engine, 6, true);
    assert_int_equal(access(first, F_OK), 0);
    full_wait(engine, 9, false);
    for (unsigned i = 0; access(first, F_OK) == 0; i++) {
        assert_in_range(i, 0, TRIES_MAX);
        usleep(5000);
    }
    engine->table->close(engine);
}

static void writes_leave_a_compaction_the_room_that_it_began_with(void **state)
{
    (void)state;
    struct engine *engine = opened_at(4 * MIB);
    tables_write(engine, TABLES, DISK_MIB);
    for (unsigned i = 0; !engine->table->is_full(engine, 14 * MIB); i++) {
        assert_in_range(i, 0, TRIES_MAX);
        usleep(5000);
    }
    full_wait(engine, 6, false);
    engine->table->close(engine);
}

static void one_that_is_asked_for_says_that_there_is_no_room(void **state)
{
    (void)state;
    struct engine *engine = opened_at(64 * MIB);
    tables_write(engine, TABLES - 1, 6);
    assert_int_equal(engine->table->compact(engine, NULL), ERR_DISK_FULL);
    assert_false(is_full_with(engine, 6));
    assert_false(is_full_with(engine, 7)); /* the tables fit between that and the reserve */
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    engine->table->close(engine);
}

struct watched {
    unsigned calls;
    unsigned calls_max; /* then it is to stop */
    uint64_t bytes;
    uint64_t all_bytes;
};

static bool written(void *context, uint64_t bytes, uint64_t all_bytes)
{
    struct watched *watched = context;
    assert_in_range(bytes, watched->bytes, all_bytes);
    watched->bytes = bytes;
    watched->all_bytes = all_bytes;
    return ++watched->calls < watched->calls_max;
}

static void one_that_is_asked_for_says_how_far_it_is_and_can_be_stopped(void **state)
{
    (void)state;
    char first[4096];
    struct watched watched = {.calls_max = 3}; /* once for each space, and while it writes */
    const struct engine_compact_watch watch = {.context = &watched, .written = written};
    struct engine *engine = opened_at(64 * MIB);
    tables_write(engine, TABLES - 1, DISK_MIB);
    snprintf(first, sizeof first, "%s", path_at("*.sst", 0));
    engine->table->close(engine);
    engine = opened_at(2 * MIB);
    assert_int_equal(engine->table->compact(engine, &watch), ERR_CANCELLED);
    assert_in_range(watched.all_bytes, 2 * MIB, 3 * MIB);
    assert_int_equal(access(first, F_OK), 0);
    assert_false(engine->table->is_full(engine, 14 * MIB)); /* it claims nothing any more */
    watched = (struct watched){.calls_max = UINT32_MAX};
    assert_int_equal(engine->table->compact(engine, &watch), COLUMBA_OK);
    assert_in_range(watched.bytes, 2 * MIB, 5 * MIB);
    assert_int_equal(watched.bytes, watched.all_bytes);
    watched = (struct watched){.calls_max = 1}; /* the next one begins at nothing */
    assert_int_equal(engine->table->compact(engine, &watch), ERR_CANCELLED);
    assert_true(watched.bytes == 0 && watched.all_bytes >= 2 * MIB);
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_compaction_without_room_waits_and_so_do_writes),
        TEST(writes_leave_a_compaction_the_room_that_it_began_with),
        TEST(one_that_is_asked_for_says_that_there_is_no_room),
        TEST(one_that_is_asked_for_says_how_far_it_is_and_can_be_stopped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
