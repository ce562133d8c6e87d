/* Cleanup lets the store delete whole tables, and leaves nothing of them in the caches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/core/warm_state.h"
#include "node/store/row/row.h"
#include "node/store/scan/fingerprint_scan.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/support/ring_cluster.h"

#define CONVERSATIONS 9000U
/* One row in so many lies in a table that cannot be deleted. */
#define STAYS_ONE_IN 100U

static struct race_world *world;
static struct core *core;
static struct engine *engine;
static const struct engine_table *memory_table;
static struct engine_table table;
static enum columba_error drop_error;
static unsigned drops, tombstones, unowned;

static struct partition conversation_of(uint32_t number)
{
    const struct id id = id_of_name(ID_CONVERSATION, slice_of(&number, sizeof number));
    return partition_conversation(&core->cluster, &id);
}

static struct key_bytes key_of(const struct partition *partition)
{
    return row_key_encode(&(struct row_key){
        .token = partition->token, .partition = partition->id, .table = TABLE_CONVERSATION});
}

static void batch_commit(struct engine_batch *batch)
{
    assert_int_equal(table.commit(engine, batch, true), COLUMBA_OK);
    table.batch_destroy(batch);
}

static enum columba_error tables_drop(struct engine *store, struct slice begin, struct slice end,
                                      uint64_t *out_rows)
{
    drops++;
    if (drop_error != COLUMBA_OK) {
        return drop_error;
    }
    struct engine_batch *batch = table.batch_create(store);
    for (uint32_t i = 0; i < CONVERSATIONS; i++) {
        const struct partition partition = conversation_of(i);
        const struct key_bytes key = key_of(&partition);
        const bool is_within =
            slice_compare(begin, key_slice(&key)) <= 0 && slice_compare(key_slice(&key), end) <= 0;
        if (is_within && i % STAYS_ONE_IN != 0) {
            memory_table->batch_drop(batch, key_slice(&key));
        }
    }
    *out_rows = table.batch_count(batch);
    batch_commit(batch);
    return COLUMBA_OK;
}

static void tombstone_count(struct engine_batch *batch, struct slice key)
{
    tombstones++;
    memory_table->batch_drop(batch, key);
}

static void conversations_store(void)
{
    static const uint8_t row[] = {ROW_FORMAT};
    struct engine_batch *batch = table.batch_create(engine);
    for (uint32_t i = 0; i < CONVERSATIONS; i++) {
        const struct partition partition = conversation_of(i);
        const struct key_bytes key = key_of(&partition);
        table.batch_merge(batch, key_slice(&key), slice_of(row, sizeof row));
        history_cache_load(&core->history_cache, key.bytes,
                           (struct newest_rows){.packed = slice_of(row, 0), .is_complete = true}, 1,
                           0);
        version_cache_put(&core->versions, &core->last_writes, &partition.id, 1, 0);
        version_cache_find(&core->versions, &partition.id)->fingerprint = UINT64_MAX;
        unowned += !partition_is_here(&core->cluster, &partition);
    }
    batch_commit(batch);
}

/* The node has all rows, and owns both ends of the ring but not the two ranges between them. */
static int world_begin(void **state)
{
    (void)state;
    static const uint64_t tokens[] = {UINT64_C(1) << 62, UINT64_C(2) << 62, UINT64_C(3) << 62};
    world = race_world_create(&(struct race_options){.fanout_members_max = 100,
                                                     .recent_messages = 1024,
                                                     .history_cache_bytes = 16 * MIB,
                                                     .handles = {0, 1, 2}});
    struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
    for (unsigned i = 0; i < RACE_NODES; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", 1);
    race_ring_set(world, ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    core = race_core(world, 0);
    engine = race_engine(world, 0);
    memory_table = engine->table;
    table = *memory_table;
    table.tables_drop = tables_drop;
    table.batch_drop = tombstone_count;
    engine->table = &table;
    drop_error = COLUMBA_OK;
    drops = 0;
    tombstones = 0;
    unowned = 0;
    conversations_store();
    core_settle(core);
    return 0;
}

static int world_end(void **state)
{
    (void)state;
    race_world_destroy(world);
    return 0;
}

static void second_pass(void)
{
    for (unsigned i = 0; i < 100; i++) {
        race_wait(world, 10);
        race_settle(world);
    }
}

static void only_its_own_remains(void)
{
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    assert_true(core_has_settled(core));
    assert_int_equal(core->counters.rows_cleaned, unowned);
    for (uint32_t i = 0; i < CONVERSATIONS; i++) {
        const struct partition partition = conversation_of(i);
        const struct key_bytes key = key_of(&partition);
        const bool is_own = partition_is_here(&core->cluster, &partition);
        struct slice row;
        assert_int_equal(table.get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row),
                         is_own ? COLUMBA_OK : ERR_NOT_FOUND);
        assert_int_equal(history_cache_get(&core->history_cache, key.bytes, UINT32_MAX) != NULL,
                         is_own);
        const struct version_slot *slot = version_cache_find(&core->versions, &partition.id);
        assert_true(slot == NULL || fingerprint_is_sum(slot->fingerprint) == is_own);
    }
    arena_clear(&arena);
}

static void only_rows_outside_whole_tables_get_tombstones(void **state)
{
    (void)state;
    second_pass();
    only_its_own_remains();
    assert_int_equal(drops, 1);
    assert_in_range(tombstones, 1, CONVERSATIONS / STAYS_ONE_IN);
}

static void rows_go_even_if_tables_cannot_be_deleted(void **state)
{
    (void)state;
    drop_error = ERR_IO;
    second_pass();
    only_its_own_remains();
    assert_int_equal(tombstones, unowned);
}

static void a_full_disk_loses_tables_and_the_next_core_gets_no_stale_cache(void **state)
{
    (void)state;
    race_step(world, 0, &(struct event){.type = EVENT_DISK, .disk.is_full = true});
    second_pass();
    assert_int_equal(drops, 1);
    assert_int_equal(tombstones, 0);
    assert_false(core_has_settled(core));
    assert_null(warm_state_take(core));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_begin, world_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_rows_outside_whole_tables_get_tombstones),
        TEST(rows_go_even_if_tables_cannot_be_deleted),
        TEST(a_full_disk_loses_tables_and_the_next_core_gets_no_stale_cache),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
