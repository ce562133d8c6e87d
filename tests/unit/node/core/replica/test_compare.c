/*
 * What a replica answers to another one that compares its rows: what it has in a range that is both
 * nodes', and nothing about any other one.
 */
#include "tests/unit/support/rows.h"

#include "base/bytes.h"
#include "node/core/state.h"
#include "node/store/scan/summary.h"
#include "tests/unit/support/ring_cluster.h"

#define SELF 0u
#define PEER 1u
#define ROWS 200u
/* Of the range that ends with this node's token, the first of three, and wraps. */
#define OWN_TOKEN (UINT64_C(1) << 62)

static struct topology *topology;
static struct core *core;
static struct engine *engine;
static uint8_t answer[SUMMARY_MAX_BYTES]; /* lives longer than the event that brings it */

static void rows_put(void)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    uint8_t row[64];
    struct row_writer writer;
    row_writer_init(&writer, row, sizeof row);
    row_writer_cell(&writer,
                    &(struct cell){.column = COLUMN_USER_NAME, .value = slice_of_text("x")});
    for (uint32_t i = 0; i < ROWS; i++) {
        struct row_key key = {.token = i, .partition = id_of_number(i), .table = TABLE_USER};
        struct key_bytes bytes = row_key_encode(&key);
        engine->table->batch_merge(batch, key_slice(&bytes), row_writer_done(&writer));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static int make_core(void **state)
{
    (void)state;
    const uint64_t tokens[] = {OWN_TOKEN, OWN_TOKEN * 2, OWN_TOKEN * 3};
    struct ring_cluster *cluster = ring_cluster_create(3);
    for (unsigned i = 0; i < 3; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", 1);
    topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    engine = engine_memory_open(memory_system());
    rows_put();
    struct core_config config;
    core_config_defaults(&config);
    config.self = SELF;
    config.log_incarnation = 1;
    core = core_create(memory_system(), &config, topology);
    assert_non_null(core);
    core_now(core, 1000, 1000);
    return 0;
}

static int destroy_core(void **state)
{
    (void)state;
    core_destroy(core);
    engine->table->close(engine);
    topology_destroy(topology);
    return 0;
}

static void read_run(const struct effect *effect)
{
    assert_int_equal(scan_buffer_bytes(&effect->read.query), sizeof answer);
    struct scan_result result = scan_run(engine, &effect->read.query, TIER_ALL, answer);
    core_step(core, &(struct event){.type = EVENT_READ_DONE,
                                    .read_done = {.read_id = effect->read.read_id,
                                                  .error = result.error,
                                                  .packed = result.packed,
                                                  .row_count = result.row_count,
                                                  .more = result.more}});
}

static enum columba_error ask(const struct message_compare *compare, struct slice *out_summary)
{
    struct message message = {.type = MESSAGE_COMPARE, .compare = *compare};
    struct effect effect;
    enum columba_error error = ERR_TIMEOUT;
    core_step(core, &(struct event){
                        .type = EVENT_REQUEST,
                        .request = {
                            .connection = 1, .request_id = 1, .node = PEER, .message = &message}});
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_READ) {
            read_run(&effect);
        } else if (effect.type == EFFECT_REPLY) {
            const struct message_compared *compared = &effect.reply.message->compared;
            assert_int_equal(effect.reply.message->type, MESSAGE_COMPARED);
            error = compared->error;
            *out_summary = compared->summary;
        }
    }
    return error;
}

static uint64_t refusals(void)
{
    struct core_counters counters;
    core_counters_get(core, &counters);
    return counters.comparisons_refused;
}

static struct message_compare comparison_of(uint64_t first, uint64_t behind, uint8_t keys[16])
{
    bytes_put_u64_be(keys, first);
    bytes_put_u64_be(keys + 8, behind);
    return (struct message_compare){.topology_version = topology->version,
                                    .begin = slice_of(keys, 8),
                                    .end = slice_of(keys + 8, 8),
                                    .hash_key = 7};
}

static void a_range_is_summed_up_by_equal_parts(void **state)
{
    (void)state;
    uint8_t keys[16];
    struct slice bytes;
    struct summary summary;
    struct message_compare compare = comparison_of(0, OWN_TOKEN + 1, keys);
    assert_int_equal(ask(&compare, &bytes), COLUMBA_OK);
    const struct summary_question question = {.begin = compare.begin, .end = compare.end};
    assert_true(summary_read(bytes, &question, &summary));
    assert_int_equal(summary.count, ROWS / 4);
    for (uint32_t i = 0; i < summary.count; i++) {
        assert_int_equal(summary.parts[i].rows, 4);
    }
    assert_int_equal(refusals(), 0);
}

static void few_rows_are_listed(void **state)
{
    (void)state;
    uint8_t keys[16];
    struct slice bytes;
    struct summary summary;
    struct message_compare compare = comparison_of(10, 20, keys);
    assert_int_equal(ask(&compare, &bytes), COLUMBA_OK);
    const struct summary_question question = {.begin = compare.begin, .end = compare.end};
    assert_true(summary_read(bytes, &question, &summary));
    assert_int_equal(summary.count, 10);
    assert_int_equal(bytes_get_u64_be(summary.parts[0].first.bytes), 10);
}

static void a_range_that_is_not_both_nodes_is_refused(void **state)
{
    (void)state;
    uint8_t keys[16];
    struct slice bytes;
    struct message_compare compare = comparison_of(0, OWN_TOKEN + 2, keys);
    assert_int_equal(ask(&compare, &bytes), ERR_NOT_A_REPLICA);
    compare = comparison_of(OWN_TOKEN + 1, OWN_TOKEN + 5, keys);
    assert_int_equal(ask(&compare, &bytes), ERR_NOT_A_REPLICA);
    /* Both ends are this node's, and what lies between them is not. */
    compare = comparison_of(5, UINT64_MAX, keys);
    assert_int_equal(ask(&compare, &bytes), ERR_NOT_A_REPLICA);
    assert_int_equal(refusals(), 3);
}

static void what_is_no_range_is_refused(void **state)
{
    (void)state;
    uint8_t keys[16];
    struct slice bytes;
    struct message_compare compare = comparison_of(9, 9, keys);
    assert_int_equal(ask(&compare, &bytes), ERR_INVALID);
    compare = comparison_of(1, 9, keys);
    compare.end.size = 3;
    assert_int_equal(ask(&compare, &bytes), ERR_INVALID);
    compare = comparison_of(1, 9, keys);
    compare.is_bounded = true;
    compare.bounds = slice_of("\x08\0\0\0\0\0\0\0\x0a", 9); /* behind the end */
    assert_int_equal(ask(&compare, &bytes), ERR_INVALID);
    assert_int_equal(refusals(), 3);
    compare = comparison_of(1, 9, keys);
    compare.topology_version++;
    assert_int_equal(ask(&compare, &bytes), ERR_STALE_TOPOLOGY);
    assert_int_equal(refusals(), 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_range_is_summed_up_by_equal_parts, make_core,
                                        destroy_core),
        cmocka_unit_test_setup_teardown(few_rows_are_listed, make_core, destroy_core),
        cmocka_unit_test_setup_teardown(a_range_that_is_not_both_nodes_is_refused, make_core,
                                        destroy_core),
        cmocka_unit_test_setup_teardown(what_is_no_range_is_refused, make_core, destroy_core),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
