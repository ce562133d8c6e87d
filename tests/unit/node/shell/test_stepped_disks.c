/* A disk that has rotted or is full, while another node needs what is on it. */
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "tests/unit/node/shell/stepped_cluster.h"

#define SMALL "memtable_size: 1MiB\ndisk_reserve: 1MiB\nrepair_pause: 10s"
/* Rows that differ: more than streaming settles by itself. */
#define MANY 100u

static struct key_bytes key_of(uint8_t conversation, uint8_t number)
{
    struct id message = {{0}};
    struct row_key key = {
        .partition = {{conversation, 1}}, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
    key.token = token_of_partition(PARTITION_CONVERSATION, &key.partition);
    bytes_put_u64_be(message.bytes, (UINT64_C(1700000000000) + number) << 16 | 0x7000);
    clustering_of_id(TABLE_MESSAGE, &message, key.clustering);
    return row_key_encode(&key);
}

static void message_put(unsigned index, struct key_bytes key, size_t bytes)
{
    static uint8_t text[BODY_MAX_BYTES], buffer[BODY_MAX_BYTES + 64];
    struct row_writer row;
    struct engine *engine = stepped.nodes[index].engine;
    struct engine_batch *batch = engine->table->batch_create(engine);
    memset(text, 'h', bytes);
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                         .timestamp = 5,
                                         .value = slice_of(text, bytes)});
    engine->table->batch_merge(batch, key_slice(&key), row_writer_done(&row));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static bool has(unsigned index, struct key_bytes key)
{
    struct engine *engine = stepped.nodes[index].engine;
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), MIB);
    enum columba_error error =
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row);
    arena_clear(&arena);
    return error == COLUMBA_OK;
}

static void disk_lose(unsigned index)
{
    stepped_kill(index);
    stepped_wipe(index);
    stepped.nodes[index].rebuilds = true;
    assert_int_equal(stepped_start(index), COLUMBA_OK);
}

static bool is_rebuilding(unsigned index)
{
    return core_is_rebuilding(stepped.nodes[index].node->core);
}

/* Gives the store of node0, to be filled or damaged. */
static struct engine *cluster_begin(unsigned count)
{
    struct engine *store = engine_memory_open(memory_system());
    stepped.nodes[0].engine = engine_locked_open(store);
    stepped.nodes[0].engine->table = &stepped.engines;
    stepped.has_errors = true;
    stepped.probe_ms = 1000;
    stepped_cluster(count, 3, SMALL);
    return store;
}

/* ---- rot ---- */

static void message_rot(struct engine *store, uint8_t conversation)
{
    const struct key_bytes key = key_of(conversation, 0);
    message_put(0, key, 5);
    engine_memory_damage(store, SPACE_ROWS, key_slice(&key));
}

static bool is_mended(void)
{
    return logged(0, "stopping to salvage readable rows") > 0;
}

static void a_rebuild_that_needs_the_damaged_place_is_not_waited_for(void **state)
{
    (void)state;
    message_rot(cluster_begin(3), 0);
    disk_lose(1);
    STEPPED_UNTIL(core_damage_is_in_the_way(stepped.nodes[0].node->core))
    stepped_stop(2);
    stepped_pass(3 * MENDING_TURN_MS);
    assert_false(is_mended()); /* a node that is down still is */
    assert_int_equal(stepped_start(2), COLUMBA_OK);
    STEPPED_UNTIL(is_mended())
    assert_true(is_rebuilding(1));
}

static void one_that_does_not_need_it_is(void **state)
{
    (void)state;
    cluster_begin(3);
    message_put(0, key_of(0, 0), 1000);
    stepped.nodes[1].config.repair_bytes_per_s = 1;
    disk_lose(1);
    stepped_pass(MENDING_TURN_MS);
    struct node *node = stepped.nodes[0].node;
    node->counters.damage = node->mending.found_ms = 1;
    mending_look(node);
    assert_false(is_mended());
}

static void a_damaged_node_does_not_wait_for_its_own_rebuild(void **state)
{
    (void)state;
    cluster_begin(3);
    message_put(2, key_of(0, 0), 1000);
    for (unsigned i = 0; i < 2; i++) { /* nor, then, for another's */
        stepped.nodes[i].config.repair_bytes_per_s = 1;
        disk_lose(i);
    }
    stepped_pass(MENDING_TURN_MS);
    struct node *node = stepped.nodes[0].node;
    node->counters.damage = node->mending.found_ms = 1;
    mending_look(node);
    assert_true(is_mended());
}

static void nor_for_a_node_whose_removal_needs_the_place(void **state)
{
    (void)state;
    struct engine *store = cluster_begin(4);
    stepped_kill(3);
    for (uint8_t i = 0; i < 20; i++) {
        message_rot(store, i);
    }
    stepped_pass(2 * KEEPER_GONE_MS);
    assert_false(core_damage_is_in_the_way(stepped.nodes[0].node->core)); /* of daily comparisons */
    expect(1, "removenode node3", "{'version': 2}");
    STEPPED_UNTIL(is_mended())
}

static void the_last_replica_does_not_wait_for_one_that_was_taken_out(void **state)
{
    (void)state;
    char text[CONFIG_PROBLEM_BYTES];
    stepped.probe_ms = 1000;
    stepped_cluster(3, 2, SMALL);
    const struct replica_set *keepers = ring_document_replicas(stepped.nodes[0].node->topology);
    unsigned gone = 0;
    while (replica_set_position(keepers, stepped.nodes[gone].node->self) >= 0) {
        gone++;
    }
    const unsigned last = (gone + 1) % 3;
    stepped_kill(gone);
    stepped_pass(2 * KEEPER_GONE_MS);
    expect(last, text_of("removenode node%u", gone), "{'version': 2}");
    await_version(last, 2);
    assert_int_equal(directory_rebuild(&stepped.nodes[last].node->directory, text), COLUMBA_OK);
    stepped_kill(last);
    assert_int_equal(stepped_start(last), COLUMBA_OK);
    STEPPED_UNTIL(stepped.nodes[last].node->topology->node_count == 2)
}

static void rebuilds_that_came_before_a_removal_was_known_have_a_way_out(void **state)
{
    (void)state;
    char text[CONFIG_PROBLEM_BYTES];
    cluster_begin(4);
    stepped_kill(3);
    stepped_pass(2 * KEEPER_GONE_MS);
    expect(1, "removenode node3", "{'version': 2}");
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(directory_rebuild(&stepped.nodes[i].node->directory, text), COLUMBA_OK);
        stepped_kill(i);
    }
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(stepped_start(i), COLUMBA_OK);
    }
    await(2, "topology show", "{'version': 1, 'waits_for': '~a rebuild waits for it'}");
    stepped_wipe(3);
    stepped.nodes[3].accepts_loss = true;
    assert_int_equal(stepped_start(3), COLUMBA_OK);
    STEPPED_UNTIL(!is_rebuilding(0) && !is_rebuilding(1))
    STEPPED_UNTIL(stepped.nodes[2].node->topology->node_count == 3)
}

static void two_mended_nodes_do_not_wait_for_a_third_that_was_taken_out(void **state)
{
    (void)state;
    char text[CONFIG_PROBLEM_BYTES];
    cluster_begin(4);
    stepped_kill(3);
    stepped_pass(2 * KEEPER_GONE_MS);
    expect(1, "removenode node3", "{'version': 2}");
    for (unsigned i = 0; i < 3; i++) {
        STEPPED_UNTIL(stepped.nodes[i].node->topology->version == 2)
    }
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(directory_rebuild(&stepped.nodes[i].node->directory, text), COLUMBA_OK);
        stepped_kill(i);
    }
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(stepped_start(i), COLUMBA_OK);
    }
    STEPPED_UNTIL(!is_rebuilding(0) && !is_rebuilding(1))
    STEPPED_UNTIL(stepped.nodes[2].node->topology->node_count == 3)
}

/* ---- no room ---- */

/* It misses writes, which node1 keeps for it. */
static void disk_fill(struct engine *store)
{
    struct shell_client client;
    engine_memory_set_full(store, true);
    stepped_pass(2 * DISK_LOOK_MS);
    shell_client_connect(&client, stepped.nodes[1].port);
    shell_rooms_create(&client, 12);
    shell_client_close(&client);
}

static uint64_t repaired_through_ms(unsigned index, struct key_bytes key)
{
    const uint64_t token = bytes_get_u64_be(key.bytes);
    return core_repaired_through_ms(stepped.nodes[index].node->core, token, token);
}

static void a_full_node_gives_to_a_rebuild_and_is_given_later(void **state)
{
    (void)state;
    struct engine *store = cluster_begin(3);
    disk_fill(store);
    message_put(0, key_of(0, 0), 5);
    for (uint8_t i = 0; i < MANY; i++) {
        message_put(1, key_of(1, i), 5);
    }
    stepped.nodes[1].config.repair_bytes_per_s = 0; /* it brings nothing unasked */
    stepped_stop(1);
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    disk_lose(2);
    STEPPED_UNTIL(!is_rebuilding(2))
    assert_true(has(2, key_of(0, 0)));
    for (uint8_t i = 0; i < MANY; i++) {
        assert_true(has(2, key_of(1, i)));
    }
    engine_memory_set_full(store, false);
    STEPPED_UNTIL(has(0, key_of(1, 0)))
}

/* Else a deletion could be forgotten that it has never heard of. */
static void what_a_full_node_lacks_is_not_repaired(void **state)
{
    (void)state;
    struct engine *store = cluster_begin(3);
    const struct key_bytes key = key_of(0, 0);
    engine_memory_set_full(store, true);
    message_put(1, key, 5);
    message_put(2, key, 5);
    stepped_pass(40000);
    assert_int_equal(repaired_through_ms(1, key), 0);
    assert_in_range(number_in(1, "info", "counters.comparison_differences"), 1, 8);
    engine_memory_set_full(store, false);
    STEPPED_UNTIL(repaired_through_ms(1, key) > 0)
}

static void rows_that_fill_more_than_a_page_are_mended_at_one_go(void **state)
{
    (void)state;
    enum { LARGE = PAGE_MAX_BYTES / BODY_MAX_BYTES + 1 };
    cluster_begin(3);
    for (uint8_t i = 0; i < LARGE; i++) {
        message_put(1, key_of(0, i), BODY_MAX_BYTES);
    }
    expect(0, "repair", "{}");
    stepped_pass(2000);
    for (uint8_t i = 0; i < LARGE; i++) {
        assert_true(has(0, key_of(0, i)));
    }
    assert_int_equal(number_in(0, "info", "counters.comparison_differences"), LARGE);
}

/* A later read, by another quorum, could go behind it. */
static void no_client_is_shown_what_a_quorum_cannot_be_given(void **state)
{
    (void)state;
    struct shell_client client;
    char name[SHELL_ROOM_BYTES];
    uint8_t content[256];
    struct engine *store = cluster_begin(3);
    engine_memory_set_reserve(store, RESERVE_FOR_REMOVAL);
    disk_fill(store);
    const struct message send = shell_send_make(shell_room(0, name), "alice", "hello", content);
    const struct message read = {
        .type = MESSAGE_HISTORY_READ,
        .history_read = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text(name))}};
    shell_client_connect(&client, stepped.nodes[1].port);
    (void)shell_client_ask(&client, &send);
    stepped_stop(2);
    stepped_pass(1000);
    assert_int_equal(shell_client_ask(&client, &read).status.error, ERR_DISK_FULL);
    engine_memory_set_reserve(store, RESERVE_FOR_READS);
    stepped_pass(2 * DISK_LOOK_MS);
    assert_int_equal(shell_client_ask(&client, &read).type, MESSAGE_HISTORY);
    assert_true(number_in(0, "info", "counters.reserve_writes") > 0);
    shell_client_close(&client);
}

static void a_full_node_can_leave(void **state)
{
    (void)state;
    disk_fill(cluster_begin(4));
    for (uint8_t conversation = 0; conversation < 12; conversation++) {
        for (uint8_t i = 0; i < MANY; i++) {
            message_put(2, key_of(conversation, i), 5);
        }
    }
    expect(1, "decommission node0", "{'version': 2}");
    await_rest(1, 4);
}

static void a_node_can_join_a_full_one(void **state)
{
    (void)state;
    struct engine *store = cluster_begin(3);
    engine_memory_set_reserve(store, RESERVE_FOR_REMOVAL);
    disk_fill(store);
    stepped_configure_joining(3, 1, SMALL);
    assert_int_equal(stepped_start(3), COLUMBA_OK);
    await_rest(1, 3);
}

static void a_change_that_gives_to_a_full_node_waits_and_says_why(void **state)
{
    (void)state;
    struct engine *store = cluster_begin(4);
    disk_fill(store);
    expect(1, "decommission node3", "{'version': 2}");
    stepped_pass(30000);
    expect(1, "topology", "{'version': 2, 'waits_for': '~node0 has a full disk'}");
    engine_memory_set_full(store, false);
    await_rest(1, 4);
}

int test_stepped_disks(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(a_rebuild_that_needs_the_damaged_place_is_not_waited_for),
        STEPPED_TEST(one_that_does_not_need_it_is),
        STEPPED_TEST(a_damaged_node_does_not_wait_for_its_own_rebuild),
        STEPPED_TEST(nor_for_a_node_whose_removal_needs_the_place),
        STEPPED_TEST(the_last_replica_does_not_wait_for_one_that_was_taken_out),
        STEPPED_TEST(rebuilds_that_came_before_a_removal_was_known_have_a_way_out),
        STEPPED_TEST(two_mended_nodes_do_not_wait_for_a_third_that_was_taken_out),
        STEPPED_TEST(a_full_node_gives_to_a_rebuild_and_is_given_later),
        STEPPED_TEST(what_a_full_node_lacks_is_not_repaired),
        STEPPED_TEST(rows_that_fill_more_than_a_page_are_mended_at_one_go),
        STEPPED_TEST(no_client_is_shown_what_a_quorum_cannot_be_given),
        STEPPED_TEST(a_full_node_can_leave),
        STEPPED_TEST(a_node_can_join_a_full_one),
        STEPPED_TEST(a_change_that_gives_to_a_full_node_waits_and_says_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
