/* A compaction needs the room of its tables once more. It must never take the last of the disk. */
#include <sys/statvfs.h>
#include <unistd.h>
#include <limits.h>
#include <time.h>

#include "engine_disk.h"
#include "tests/unit/support/wrap.h"
#include "node/store/rocksdb/compaction/rocksdb_compact.h"
#include "node/store/rocksdb/compaction/rocksdb_room.h"
#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"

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
    return free_mib == UINT_MAX ? -1 : 0;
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
    static uint8_t value[768 * KIB];
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint8_t i = 1; i <= count; i++) {
        is_full_with(engine, mib);
        engine->table->batch_put(batch, slice_of(&i, 1), noise_bytes(value, sizeof value, i));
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
    full_wait(engine, 9, false); /* the next compaction fits between that and the reserve */
    engine->table->close(engine);
}

static void one_that_is_asked_for_says_that_there_is_no_room(void **state)
{
    (void)state;
    struct engine *engine = opened_at(64 * MIB);
    tables_write(engine, TABLES - 1, 6);
    assert_int_equal(engine->table->compact(engine, NULL), ERR_DISK_FULL);
    assert_true(is_full_with(engine, 6));
    assert_false(is_full_with(engine, 8)); /* the tables fit between that and the reserve */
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
    assert_false(engine->table->is_full(engine, 14 * MIB - 256 * KIB)); /* its claim is gone */
    watched = (struct watched){.calls_max = UINT32_MAX};
    assert_int_equal(engine->table->compact(engine, &watch), COLUMBA_OK);
    assert_in_range(watched.bytes, 2 * MIB, 5 * MIB);
    assert_int_equal(watched.bytes, watched.all_bytes);
    watched = (struct watched){.calls_max = 1}; /* the next one begins at nothing */
    assert_int_equal(engine->table->compact(engine, &watch), ERR_CANCELLED);
    assert_true(watched.bytes == 0 && watched.all_bytes >= 2 * MIB);
    engine->table->close(engine);
}

/* ---- with RocksDB's numbers given ---- */

static const struct rocksdb_setup no_database;
static struct upkeep_use use;
static int64_t allowed;
static uint64_t unflushed, refusals, pending;
static unsigned properties_asked;

WRAP(struct upkeep_use, rocksdb_upkeep_use, (struct rocksdb_upkeep * upkeep))
{
    return upkeep == NULL ? use : __real_rocksdb_upkeep_use(upkeep);
}

WRAP(void, rocksdb_upkeep_allow, (struct rocksdb_upkeep * upkeep, int64_t bytes))
{
    allowed = bytes;
    if (upkeep != NULL) {
        __real_rocksdb_upkeep_allow(upkeep, bytes);
    }
}

static uint64_t property(void *context, const char *name)
{
    assert_ptr_equal(context, &use);
    properties_asked++;
    if (strcmp(name, "rocksdb.cur-size-all-mem-tables") == 0) {
        return unflushed;
    }
    return strcmp(name, "rocksdb.background-errors") == 0    ? refusals
           : strcmp(name, "rocksdb.compaction-pending") == 0 ? pending
                                                             : 0;
}

static uint64_t step;
static unsigned steps_asked;

static uint64_t step_bytes(void *context)
{
    (void)context;
    steps_asked++;
    return step;
}

/* 30 MiB are free. The reserve is 8; 4 are needed to open again, and 6 may be unflushed. */
static struct rocksdb_room room_of(struct upkeep_use given)
{
    struct rocksdb_room room;
    free_mib = 30;
    use = given;
    refusals = properties_asked = 0;
    rocksdb_room_init(
        &room, &no_database, directory,
        &(struct engine_rocksdb_options){.memtable_bytes = MIB, .disk_reserve_bytes = 8 * MIB});
    assert_int_equal(allowed, 20 * MIB);
    room.property = property;
    room.step_bytes = step_bytes;
    step = 0;
    room.context = &use;
    return room;
}

static void commits_have_what_is_above_the_reserve_and_compactions_what_an_opening_leaves(
    void **state)
{
    (void)state;
    static const struct {
        uint64_t coming;
        bool was_short, is_short;
        unsigned asked, allowed_mib;
    } cases[] = {{13 * MIB, false, false, 0, 20},        {13 * MIB + 1, false, false, 1, 25},
                 {18 * MIB, false, false, 1, 25},        {18 * MIB + 1, false, true, 1, 25},
                 {16 * MIB, true, false, 1, 25},         {16 * MIB + 1, true, true, 1, 25},
                 {UINT64_C(1) << 32, false, true, 1, 25}};
    struct rocksdb_room room;
    unflushed = MIB;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        room = room_of((struct upkeep_use){16 * MIB, 2 * MIB, 50 * MIB, 0, 0});
        assert_int_equal(rocksdb_room_is_short(&room, cases[i].coming, cases[i].was_short),
                         cases[i].is_short);
        assert_int_equal(properties_asked, cases[i].asked);
        assert_int_equal(allowed, cases[i].allowed_mib * MIB);
    }
    free_mib = UINT_MAX; /* it is not told */
    assert_true(!rocksdb_room_is_short(&room, 0, true) && allowed == INT64_MAX);
}

/* The margin is 4 MiB. */
static void writes_stop_before_the_reserve_shrinks_level_by_level(void **state)
{
    (void)state;
    static const struct {
        unsigned free_mib, written_mib;
        bool is_short;
        enum disk_reserve reserve;
    } cases[] = {{22, 0, false, RESERVE_FOR_READS},  {21, 0, true, RESERVE_FOR_READS},
                 {17, 5, false, RESERVE_FOR_READS},  {17, 0, true, RESERVE_FOR_READS},
                 {16, 0, true, RESERVE_FOR_REMOVAL}, {14, 0, true, RESERVE_FOR_RING},
                 {4, 0, true, RESERVE_NONE}};
    unflushed = 0;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct rocksdb_room room = room_of((struct upkeep_use){
            .table_bytes = 100 * MIB, .written_bytes = cases[i].written_mib * MIB});
        step = 10 * MIB;
        free_mib = cases[i].free_mib;
        assert_int_equal(rocksdb_room_is_short(&room, 0, false), cases[i].is_short);
        assert_int_equal(room.reserve, cases[i].reserve);
    }
}

static void a_store_far_larger_than_the_free_space_is_compacted_in_steps(void **state)
{
    (void)state;
    struct engine_stats stats;
    struct engine *engine = opened_at(1024 * MIB);
    tables_write(engine, 40, 1000);
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint8_t i = 1; i <= 40; i += 2) {
        engine->table->batch_remove(batch, slice_of(&i, 1));
    }
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    assert_true(is_full_with(engine, 16));
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    engine->table->stats(engine, &stats);
    assert_in_range(stats.bytes_on_disk, 15 * MIB, 16 * MIB);
    engine->table->close(engine);
}

static uint64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static void a_new_refusal_of_a_pending_compaction_counts_until_rocksdb_has_tried_again(void **state)
{
    (void)state;
    static const struct {
        uint64_t refusals, pending;
        bool is_short;
    } looks[] = {{0, 1, false}, {3, 0, false}, {3, 1, false},
                 {4, 1, true},  {4, 2, false}, {6, 2, true}};
    struct rocksdb_room room = room_of((struct upkeep_use){.table_bytes = 20 * MIB + 1});
    for (size_t i = 0; i < sizeof looks / sizeof *looks; i++) {
        const uint64_t before_ms = room.refused_ms = now_ms();
        room.looked_ms = before_ms - 100;
        refusals = looks[i].refusals;
        pending = looks[i].pending;
        assert_int_equal(rocksdb_room_is_short(&room, 0, false), looks[i].is_short);
        assert_in_range(room.looked_ms, before_ms, now_ms());
    }
    assert_in_range(room.refused_ms - room.looked_ms, 1100, 2000);
    /* RocksDB is asked ten times a second at most, and nothing new ends no wait. */
    const uint64_t looked_ms = room.looked_ms -= 50;
    room.refused_ms = UINT64_MAX;
    properties_asked = 0;
    assert_true(rocksdb_room_is_short(&room, 0, false));
    assert_true((properties_asked == 0 && room.looked_ms == looked_ms) ||
                now_ms() >= looked_ms + 100);
    room.looked_ms = 0;
    assert_true(rocksdb_room_is_short(&room, 0, false));
    use.table_bytes--;
    assert_false(rocksdb_room_is_short(&room, 0, false));
}

static const char *compaction_ends; /* what RocksDB says of the first space */

/* Of 12 bytes it writes 10. */
WRAP(void, rocksdb_upkeep_compact,
     (rocksdb_t * database, rocksdb_column_family_handle_t *family, enum upkeep_rewrite rewrite,
      const struct upkeep_range *range, bool (*goes_on)(void *), void *context, char **errptr))
{
    if (database != NULL) {
        __real_rocksdb_upkeep_compact(database, family, rewrite, range, goes_on, context, errptr);
        return;
    }
    for (use.claimed_bytes = 12; use.claimed_bytes > 2;
         use.claimed_bytes -= 5, use.asked_bytes += 5) {
        strcat(text, goes_on(context) ? " " : "! ");
    }
    *errptr = compaction_ends == NULL ? NULL : strdup(compaction_ends);
}

/* It says no once, at so many bytes. */
static bool written_note(void *context, uint64_t bytes, uint64_t all_bytes)
{
    sprintf(text + strlen(text), "%u/%u", (unsigned)bytes, (unsigned)all_bytes);
    return bytes != *(uint64_t *)context;
}

static void one_that_is_asked_for_grows_with_its_work_and_is_cancelled_only_if_it_was(void **state)
{
    (void)state;
    struct {
        uint64_t stop_at;
        const char *ends, *told;
        enum columba_error error;
    } cases[] = {{20, NULL, "0/15 5/15 10/22 15/22 20/20", COLUMBA_OK},
                 {0, "Result incomplete", "0/15! 5/15! ", ERR_CANCELLED},
                 {9, "Result incomplete", "0/15 5/15 ", ERR_OVERLOADED},
                 {5, "IO error", "0/15 5/15! ", ERR_IO}};
    rocksdb_column_family_handle_t *const families[2] = {NULL};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        use = (struct upkeep_use){15, 1, 100, 0, 0};
        text[0] = '\0';
        compaction_ends = cases[i].ends;
        assert_int_equal(
            rocksdb_compact(NULL, &no_database, families, 2, NULL,
                            &(struct engine_compact_watch){&cases[i].stop_at, written_note}),
            cases[i].error);
        assert_string_equal(text, cases[i].told);
    }
}

static void tables_are_added_up_again_when_they_change_or_space_is_short(void **state)
{
    (void)state;
    struct rocksdb_room room = room_of((struct upkeep_use){.table_bytes = MIB});
    free_mib = 100000;
    steps_asked = 0;
    for (unsigned i = 0; i < 1000; i++) {
        assert_false(rocksdb_room_is_short(&room, 0, false));
    }
    assert_in_range(steps_asked, 1, 100);
    use.table_bytes++;
    step = (uint64_t)free_mib * MIB;
    assert_true(rocksdb_room_is_short(&room, 0, false));
    step = 0;
    assert_false(rocksdb_room_is_short(&room, 0, true));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_compaction_without_room_waits_and_so_do_writes),
        TEST(writes_leave_a_compaction_the_room_that_it_began_with),
        TEST(one_that_is_asked_for_says_that_there_is_no_room),
        TEST(one_that_is_asked_for_says_how_far_it_is_and_can_be_stopped),
        TEST(commits_have_what_is_above_the_reserve_and_compactions_what_an_opening_leaves),
        TEST(writes_stop_before_the_reserve_shrinks_level_by_level),
        TEST(a_store_far_larger_than_the_free_space_is_compacted_in_steps),
        TEST(a_new_refusal_of_a_pending_compaction_counts_until_rocksdb_has_tried_again),
        TEST(one_that_is_asked_for_grows_with_its_work_and_is_cancelled_only_if_it_was),
        TEST(tables_are_added_up_again_when_they_change_or_space_is_short),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
