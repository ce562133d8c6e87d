/* What only the engine in memory can do: lose what was not synced, fail on demand. */
#include "node/store/engine/sorted_map.h"
#include "tests/unit/support/rows.h"

#include <stdlib.h>
#include <errno.h>
#include <pthread.h>

#include "base/memory.h"
#include "node/store/engine/engine.h"
#include "node/store/engine/id_bound.h"
#include "node/store/row/key.h"
#include "tests/unit/support/wrap.h"

/* A heap that counts what is out and fails the n-th allocation from now (0: never). */
struct failing_memory {
    struct memory memory;
    unsigned fail_in;
    unsigned blocks;
};

static void *failing_allocate(struct memory *memory, size_t size)
{
    struct failing_memory *failing = (struct failing_memory *)memory;
    if (failing->fail_in > 0 && --failing->fail_in == 0) {
        return NULL;
    }
    failing->blocks++;
    return malloc(size);
}

static void failing_release(struct memory *memory, void *block)
{
    ((struct failing_memory *)memory)->blocks--;
    free(block);
}

static struct failing_memory heap = {.memory = {failing_allocate, failing_release}};

static int open_engine(void **state)
{
    heap.fail_in = 0;
    *state = engine_memory_open(&heap.memory);
    return 0;
}

static int close_engine(void **state)
{
    struct engine *engine = *state;
    engine->table->close(engine);
    assert_int_equal(heap.blocks, 0);
    return 0;
}

static enum columba_error put(struct engine *engine, const char *key, const char *value, bool sync)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text(key), slice_of_text(value));
    enum columba_error error = engine->table->commit(engine, batch, sync);
    engine->table->batch_destroy(batch);
    return error;
}

static bool visit_text(void *context, struct slice key, struct slice value)
{
    char *text = context;
    snprintf(text + strlen(text), 100 - strlen(text), "%.*s=%.*s ", (int)key.size,
             (const char *)key.data, (int)value.size, (const char *)value.data);
    return true;
}

static void assert_holds(struct engine *engine, const char *expected)
{
    char text[100] = "";
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .begin = slice_of_text(""),
                                     .end = slice_of_text("z"),
                                     .visit = visit_text,
                                     .context = text};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    assert_string_equal(text, expected);
}

static void a_crash_loses_the_unsynced_commits_after_those_kept(void **state)
{
    struct engine *engine = *state;
    for (uint32_t kept = 0; kept <= 4; kept++) {
        put(engine, "a", "0", false);
        put(engine, "b", "0", true);
        put(engine, "a", "1", false);
        put(engine, "c", "2", false);
        put(engine, "a", "3", false);
        assert_int_equal(engine_memory_unsynced(engine), 3);
        engine_memory_crash(engine, kept);
        assert_int_equal(engine_memory_unsynced(engine), 0);
        static const char *const expected[] = {"a=0 b=0 ", "a=1 b=0 ", "a=1 b=0 c=2 ",
                                               "a=3 b=0 c=2 ", "a=3 b=0 c=2 "};
        assert_holds(engine, expected[kept]);
        struct engine_batch *batch = engine->table->batch_create(engine);
        engine->table->batch_remove(batch, slice_of_text("c"));
        assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
        engine->table->batch_destroy(batch);
    }
}

static void a_crash_brings_back_what_an_unsynced_commit_removed(void **state)
{
    struct engine *engine = *state;
    put(engine, "a", "1", true);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_remove(batch, slice_of_text("a"));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    assert_holds(engine, "");
    put(engine, "a", "2", false);
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    engine_memory_crash(engine, 1);
    assert_holds(engine, "");
    put(engine, "a", "3", false);
    engine_memory_crash(engine, 0);
    assert_holds(engine, "");
}

static void what_was_removed_is_not_counted(void **state)
{
    struct engine *engine = *state;
    struct engine_stats stats;
    assert_int_equal(put(engine, "a", "1", true), COLUMBA_OK);
    assert_int_equal(put(engine, "b", "2", true), COLUMBA_OK);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_remove(batch, slice_of_text("a"));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    engine->table->stats(engine, &stats);
    assert_int_equal(stats.keys_estimate, 1);
}

static void each_commit_fails_in_turn_and_the_next_are_refused(void **state)
{
    struct engine *engine = *state;
    for (uint32_t k = 1; k <= 3; k++) {
        engine_memory_fail_commit(engine, k);
        for (uint32_t i = 1; i <= 3; i++) {
            char value[] = {(char)('0' + i), 0};
            assert_int_equal(put(engine, "a", value, true), i < k ? COLUMBA_OK : ERR_IO);
        }
        assert_int_equal(engine->table->sync(engine), ERR_IO);
        char failure[ENGINE_TEXT_MAX_BYTES] = "";
        engine->table->failure(engine, failure);
        assert_string_equal(failure, "a commit failed");
        char expected[] = {'a', '=', (char)('0' + k - 1), ' ', 0};
        engine_memory_crash(engine, 0);
        if (k > 1) {
            assert_holds(engine, expected);
        }
    }
    assert_int_equal(put(engine, "a", "9", true), COLUMBA_OK);
}

static void a_corrupt_row_fails_its_batch_whole(void **state)
{
    struct engine *engine = *state;
    struct row_key row_key = {.table = TABLE_CONVERSATION};
    struct key_bytes key = row_key_encode(&row_key);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text("a"), slice_of_text("1"));
    engine->table->batch_merge(batch, key_slice(&key), slice_of_text("no row"));
    assert_int_equal(engine->table->commit(engine, batch, true), ERR_CORRUPT);
    engine->table->batch_destroy(batch);
    assert_holds(engine, "");
}

static enum columba_error batch_of_everything(struct engine *engine, struct slice row)
{
    struct row_key row_key = {.table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
    struct key_bytes key = row_key_encode(&row_key);
    struct engine_batch *batch = engine->table->batch_create(engine);
    if (batch == NULL) {
        return ERR_NO_MEMORY;
    }
    engine->table->batch_put(batch, slice_of_text("a"), slice_of_text("new"));
    engine->table->batch_put(batch, slice_of_text("b"), slice_of_text("new"));
    engine->table->batch_remove(batch, slice_of_text("a"));
    engine->table->batch_merge(batch, key_slice(&key), row);
    enum columba_error error = engine->table->commit(engine, batch, true);
    engine->table->batch_destroy(batch);
    return error;
}

static void each_allocation_fails_in_turn_and_nothing_is_half_done(void **state)
{
    struct engine *engine = *state;
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    put(engine, "a", "old", true);
    struct slice first = message_row(&arena, 1, slice_of_text("first"));
    struct slice second = message_row(&arena, 2, slice_of_text("second"));
    assert_int_equal(batch_of_everything(engine, first), COLUMBA_OK);
    put(engine, "a", "old", true);
    put(engine, "b", "old", true);
    unsigned failures = 0;
    for (unsigned n = 1;; n++) {
        heap.fail_in = n;
        enum columba_error error = batch_of_everything(engine, second);
        bool is_through = heap.fail_in > 0;
        heap.fail_in = 0;
        if (is_through) {
            assert_int_equal(error, COLUMBA_OK);
            break;
        }
        failures++;
        assert_int_equal(error, ERR_NO_MEMORY);
        assert_holds(engine, "a=old b=old ");
        engine_memory_crash(engine, 0);
        assert_holds(engine, "a=old b=old ");
    }
    assert_true(failures > 4);
    assert_holds(engine, "b=new ");
    arena_clear(&arena);
}

static void opening_without_memory_is_refused(void **state)
{
    (void)state;
    heap.fail_in = 1;
    assert_null(engine_memory_open(&heap.memory));
}

static void a_damaged_local_row_is_passed_over_until_it_is_written_again(void **state)
{
    struct engine *engine = *state;
    struct engine_damage damage;
    struct arena arena;
    struct slice value;
    arena_init(&arena, memory_system(), MIB);
    for (const char *key = "abc"; *key != '\0'; key++) {
        const char text[] = {*key, '\0'};
        assert_int_equal(put(engine, text, "1", true), COLUMBA_OK);
    }
    engine->table->damage(engine, &damage);
    assert_int_equal(damage.count, 0);
    engine_memory_damage(engine, SPACE_LOCAL, slice_of_text("b"));
    assert_holds(engine, "a=1 c=1 ");
    assert_int_equal(
        engine->table->get(engine, SPACE_LOCAL, TIER_ALL, slice_of_text("b"), &arena, &value),
        ERR_CORRUPT);
    engine->table->damage(engine, &damage);
    assert_int_equal(damage.count, 2);
    assert_string_not_equal(damage.text, "");
    assert_int_equal(put(engine, "b", "2", true), COLUMBA_OK);
    assert_holds(engine, "a=1 b=2 c=1 ");
    arena_clear(&arena);
}

static void a_damaged_row_that_others_have_is_an_error(void **state)
{
    struct engine *engine = *state;
    struct arena arena;
    char text[100] = "";
    arena_init(&arena, memory_system(), MIB);
    const struct row_key row_key = {.token = 1, .table = TABLE_CONVERSATION};
    struct key_bytes key = row_key_encode(&row_key);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&key), row_build(&arena, NULL, 0));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    engine_memory_damage(engine, SPACE_ROWS, key_slice(&key));
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .begin = slice_of_text(""),
                                     .end = slice_of_text("\xff"),
                                     .visit = visit_text,
                                     .context = text};
    assert_int_equal(engine->table->scan(engine, &scan), ERR_CORRUPT);
    assert_string_equal(text, "");
    arena_clear(&arena);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_engine, close_engine)

static void its_size_is_that_of_what_it_holds_now(void **state)
{
    struct engine *engine = *state;
    struct engine_stats stats;
    assert_int_equal(put(engine, "a", "longer", true), COLUMBA_OK);
    assert_int_equal(put(engine, "a", "1", true), COLUMBA_OK);
    engine->table->stats(engine, &stats);
    assert_int_equal(stats.bytes_on_disk, 2);
}

static void a_restart_forgets_a_failure_that_was_to_come(void **state)
{
    struct engine *engine = *state;
    engine_memory_fail_commit(engine, 1);
    engine_memory_crash(engine, 0);
    assert_int_equal(put(engine, "a", "1", true), COLUMBA_OK);
}

static void a_batch_that_ran_out_of_memory_serves_again_once_it_is_cleared(void **state)
{
    struct engine *engine = *state;
    struct engine_batch *batch = engine->table->batch_create(engine);
    heap.fail_in = 1;
    engine->table->batch_put(batch, slice_of_text("a"), slice_of_text("1"));
    engine->table->batch_clear(batch);
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static bool is_full_beyond_9(struct engine *engine, uint64_t coming_bytes)
{
    (void)engine;
    return coming_bytes > 9;
}

static void behind_a_lock_it_tells_of_its_state_as_it_does_by_itself(void **state)
{
    struct engine *inner = *state;
    struct engine *locked = *state = engine_locked_open(inner);
    struct engine_damage damage;
    char text[ENGINE_TEXT_MAX_BYTES] = "older";
    locked->table->failure(locked, text);
    assert_string_equal(text, "");
    locked->table->damage(locked, &damage);
    assert_string_equal(damage.text, "");
    assert_int_equal(locked->table->snapshot(locked, "copy", text), ERR_NOT_SUPPORTED);

    assert_int_equal(put(locked, "a", "1", false), COLUMBA_OK);
    assert_int_equal(locked->table->sync(locked), COLUMBA_OK);
    assert_int_equal(engine_memory_unsynced(inner), 0);
    for (unsigned unsynced = 0; unsynced <= 1; unsynced++) {
        assert_int_equal(put(locked, "a", "1", unsynced == 0), COLUMBA_OK);
        assert_int_equal(engine_memory_unsynced(inner), unsynced);
    }
    for (int is_full = 0; is_full <= 1; is_full++) {
        engine_memory_set_full(inner, is_full);
        assert_int_equal(locked->table->is_full(locked, 0), is_full);
    }
    engine_memory_damage(inner, SPACE_LOCAL, slice_of_text("a"));
    assert_holds(locked, "");
    locked->table->damage(locked, &damage);
    assert_int_equal(damage.count, 1);
    engine_memory_fail_commit(inner, 1);
    assert_int_equal(put(locked, "a", "2", true), ERR_IO);
    locked->table->failure(locked, text);
    assert_string_equal(text, "a commit failed");
    static struct engine_table small;
    small = *inner->table;
    small.is_full = is_full_beyond_9;
    inner->table = &small;
    assert_true(!locked->table->is_full(locked, 9) && locked->table->is_full(locked, 10));
}

/* Taken for none, it would let a node whose clock was set back give ids anew. */
static void a_bound_of_ids_that_is_not_as_it_was_written_is_damage(void **state)
{
    struct engine *engine = *state;
    const struct key_bytes key = id_bound_key();
    uint8_t row[ID_BOUND_BYTES + 1] = {0};
    uint64_t unix_ms = 1;
    assert_int_equal(id_bound_get(engine, &heap.memory, &unix_ms), COLUMBA_OK);
    assert_int_equal(unix_ms, 0);
    id_bound_encode(UINT64_C(0x0102030405060708), row);
    assert_memory_equal(row, "\1\1\2\3\4\5\6\7\10", ID_BOUND_BYTES);
    for (; row[0] <= 2; row[0]++) {
        for (size_t size = 1; size <= sizeof row; size++) {
            const bool is_whole = row[0] == 1 && size == ID_BOUND_BYTES;
            struct engine_batch *batch = engine->table->batch_create(engine);
            engine->table->batch_put(batch, key_slice(&key), slice_of(row, size));
            assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
            engine->table->batch_destroy(batch);
            unix_ms = 0;
            assert_int_equal(id_bound_get(engine, &heap.memory, &unix_ms),
                             is_whole ? COLUMBA_OK : ERR_CORRUPT);
            assert_int_equal(unix_ms, is_whole ? UINT64_C(0x0102030405060708) : 0);
        }
    }
}

/* Without them every search would walk all entries. */
static void a_quarter_of_a_maps_entries_are_short_cuts_and_it_serves_again_when_cleared(
    void **state)
{
    (void)state;
    struct sorted_map map;
    sorted_map_init(&map, memory_system());
    for (unsigned round = 0; round < 2; round++) {
        unsigned high = 0;
        for (uint32_t i = 0; i < 1000; i++) {
            high += sorted_map_insert(&map, slice_of(&i, sizeof i))->height > 1;
        }
        assert_in_range(high, 200, 300);
        sorted_map_clear(&map);
        assert_int_equal(map.count, 0);
    }
}

static void what_is_removed_is_gone_before_a_sync_and_damage_ends_a_scan_backwards(void **state)
{
    struct engine *engine = *state;
    struct engine_batch *batch = engine->table->batch_create(engine);
    char text[100] = "";
    for (const char *key = "abcd"; *key != '\0'; key++) {
        engine->table->batch_put(batch, slice_of(key, 1), slice_of_text("1"));
    }
    engine->table->batch_remove(batch, slice_of_text("d"));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    engine->table->batch_destroy(NULL);
    assert_int_equal(
        engine->table->get(engine, SPACE_LOCAL, TIER_ALL, slice_of_text("d"), NULL, NULL),
        ERR_NOT_FOUND);
    engine_memory_damage(engine, SPACE_LOCAL, slice_of_text("b"));
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .backwards = true,
                                     .begin = slice_of_text("a"),
                                     .end = slice_of_text("z"),
                                     .visit = visit_text,
                                     .context = text};
    assert_int_equal(engine->table->scan(engine, &scan), ERR_CORRUPT);
    assert_string_equal(text, "c=1 ");
}

static enum columba_error get_from_disk(struct engine *engine, enum engine_space space,
                                        enum engine_tier tier, struct slice key,
                                        struct arena *arena, struct slice *out_value)
{
    (void)engine, (void)space, (void)key, (void)arena, (void)out_value;
    return tier == TIER_MEMORY ? ERR_OVERLOADED : ERR_IO;
}

static enum columba_error compact_if_watched(struct engine *engine,
                                             const struct engine_compact_watch *watch)
{
    (void)engine;
    return watch != NULL ? ERR_CANCELLED : COLUMBA_OK;
}

static void a_lock_hands_on_what_is_asked_and_what_goes_wrong(void **state)
{
    static struct engine_table slow;
    struct engine *inner = *state;
    struct engine *locked = *state = engine_locked_open(inner);
    slow = *inner->table;
    slow.get = get_from_disk;
    slow.compact = compact_if_watched;
    inner->table = &slow;
    assert_int_equal(
        locked->table->get(locked, SPACE_LOCAL, TIER_MEMORY, slice_of_text("a"), NULL, NULL),
        ERR_OVERLOADED);
    assert_int_equal(id_bound_get(locked, &heap.memory, NULL), ERR_IO);
    assert_int_equal(locked->table->compact(locked, &(struct engine_compact_watch){0}),
                     ERR_CANCELLED);
    put(locked, "a", "1", false);
    assert_true(locked->table->flush(locked) == COLUMBA_OK && engine_memory_unsynced(inner) == 0);
    engine_memory_fail_commit(inner, 1);
    put(locked, "a", "1", false);
    assert_true(locked->table->flush(locked) == ERR_IO && locked->table->sync(locked) == ERR_IO);
}

static char locks[64]; /* r and w: it is taken; a full stop: it is given back */
static int lock_refusal;

static void lock_note(const char *what)
{
    strncat(locks, what, sizeof locks - 1 - strlen(locks));
}

WRAP(int, pthread_rwlock_init, (pthread_rwlock_t * lock, const pthread_rwlockattr_t *kind))
{
    return lock_refusal != 0 ? lock_refusal : __real_pthread_rwlock_init(lock, kind);
}

WRAP(int, pthread_rwlock_rdlock, (pthread_rwlock_t * lock))
{
    lock_note("r");
    return __real_pthread_rwlock_rdlock(lock);
}

WRAP(int, pthread_rwlock_wrlock, (pthread_rwlock_t * lock))
{
    lock_note("w");
    return __real_pthread_rwlock_wrlock(lock);
}

WRAP(int, pthread_rwlock_unlock, (pthread_rwlock_t * lock))
{
    lock_note(".");
    return __real_pthread_rwlock_unlock(lock);
}

static enum columba_error snapshot_note(struct engine *engine, const char *directory,
                                        char *out_text)
{
    lock_note(directory);
    strcpy(out_text, engine->table->snapshot == snapshot_note ? "inner" : "");
    return ERR_IO;
}

static void behind_a_lock_what_changes_it_is_alone_and_what_reads_it_is_not(void **state)
{
    static struct engine_table noting;
    struct engine *inner = *state;
    char text[ENGINE_TEXT_MAX_BYTES] = "what was said before, which is longer than any of its own";
    inner->table->snapshot(inner, "", text);
    assert_string_equal(text, "the memory engine has nothing on disk");
    noting = *inner->table;
    noting.snapshot = snapshot_note;
    noting.log = &(struct engine_log_table){0};
    inner->table = &noting;
    struct engine *locked = *state = engine_locked_open(inner);
    const struct engine_table *table = locked->table;
    assert_null(table->log); /* its calls would go past the lock */
    locks[0] = '\0';
    engine_memory_fail_commit(inner, 1);
    put(locked, "a", "1", false);
    table->sync(locked);
    table->flush(locked);
    assert_int_equal(table->compact(locked, NULL), ERR_IO);
    table->forget(locked, 0);
    assert_string_equal(locks, "w.w.w.w.w.w.");
    locks[0] = '\0';
    table->get(locked, SPACE_LOCAL, TIER_ALL, slice_of_text("a"), NULL, NULL);
    assert_holds(locked, "");
    table->stats(locked, &(struct engine_stats){0});
    table->is_full(locked, 0);
    table->failure(locked, text);
    assert_string_equal(text, "a commit failed");
    table->damage(locked, &(struct engine_damage){0});
    assert_int_equal(table->snapshot(locked, "/copy", text), ERR_IO);
    assert_string_equal(text, "inner");
    assert_string_equal(locks, "r.r.r.r.r.r.r/copy.");
    lock_refusal = ENOMEM;
    assert_null(engine_locked_open(engine_memory_open(&heap.memory))); /* which is closed */
    lock_refusal = 0;
}

static void a_batch_grows_seldom_and_every_figure_counts_its_own(void **state)
{
    struct engine *engine = *state;
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct engine_stats stats = {.rows_flattened = 9};
    heap.fail_in = 6;
    for (unsigned round = 0; round < 2; round++) {
        engine->table->batch_clear(batch);
        assert_int_equal(engine->table->batch_bytes(batch), 0);
        for (uint16_t i = 0; i < 3000; i++) {
            engine->table->batch_put(batch, slice_of(&(uint16_t){i % 300}, 2),
                                     slice_of_text("abc"));
        }
    }
    heap.fail_in = 0;
    engine_memory_fail_commit(engine, 1);
    engine_memory_fail_commit(engine, 3);
    for (unsigned k = 1; k <= 3; k++) {
        assert_int_equal(engine->table->commit(engine, batch, false), k < 3 ? COLUMBA_OK : ERR_IO);
    }
    engine->table->batch_destroy(batch);
    assert_true(engine->table->sync(engine) == ERR_IO && engine_memory_unsynced(engine) == 2);
    engine->table->stats(engine, &stats);
    const struct engine_stats expected = {.bytes_on_disk = 1500,
                                          .bytes_in_memory = 1500,
                                          .keys_estimate = 300,
                                          .commits = 2,
                                          .rows_written = 6000};
    assert_memory_equal(&stats, &expected, sizeof stats);
    engine_memory_crash(engine, 0);
    engine->table->stats(engine, &stats);
    assert_true(stats.keys_estimate == 0 && stats.bytes_in_memory == 0 && heap.blocks == 1);
    put(engine, "a", "1", false);
    assert_true(engine->table->compact(engine, NULL) == COLUMBA_OK &&
                engine_memory_unsynced(engine) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_crash_loses_the_unsynced_commits_after_those_kept),
        TEST(a_crash_brings_back_what_an_unsynced_commit_removed),
        TEST(what_was_removed_is_not_counted),
        TEST(each_commit_fails_in_turn_and_the_next_are_refused),
        TEST(a_corrupt_row_fails_its_batch_whole),
        TEST(a_damaged_local_row_is_passed_over_until_it_is_written_again),
        TEST(a_damaged_row_that_others_have_is_an_error),
        TEST(each_allocation_fails_in_turn_and_nothing_is_half_done),
        cmocka_unit_test(opening_without_memory_is_refused),
        TEST(its_size_is_that_of_what_it_holds_now),
        TEST(a_restart_forgets_a_failure_that_was_to_come),
        TEST(a_batch_that_ran_out_of_memory_serves_again_once_it_is_cleared),
        TEST(behind_a_lock_it_tells_of_its_state_as_it_does_by_itself),
        TEST(a_bound_of_ids_that_is_not_as_it_was_written_is_damage),
        cmocka_unit_test(
            a_quarter_of_a_maps_entries_are_short_cuts_and_it_serves_again_when_cleared),
        TEST(what_is_removed_is_gone_before_a_sync_and_damage_ends_a_scan_backwards),
        TEST(a_lock_hands_on_what_is_asked_and_what_goes_wrong),
        TEST(behind_a_lock_what_changes_it_is_alone_and_what_reads_it_is_not),
        TEST(a_batch_grows_seldom_and_every_figure_counts_its_own),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
