/* Only live columns fill a row. test_row_purges.c has the races. */
#include "coordinator_world.h"

#include "base/bytes.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"
#include "proto/sharing.h"
#include "proto/wide.h"

/* 205 bytes each, so that a row holds a little over six such groups. */
#define GROUP_ELEMENTS 100U
#define GROUPS_PER_ROW 6U

enum verb { ADD, ADD_FOR_A_SECOND, REMOVE };

static struct id partition_id(void)
{
    return id_of_name(ID_WIDE, TEXT("rooms"));
}

static struct slice group_columns(enum verb verb, uint32_t group)
{
    const size_t room = (size_t)GROUP_ELEMENTS * 256;
    struct writer writer = writer_of(arena_allocate(&world.arena, room), room);
    for (uint32_t i = 0; i < GROUP_ELEMENTS; i++) {
        uint8_t value[WIDE_ELEMENT_MAX_BYTES] = {0};
        bytes_put_u32_be(value, (group * GROUP_ELEMENTS) + i);
        wide_column_write(&writer,
                          &(struct wide_column){.kind = WIDE_ELEMENT,
                                                .is_removed = verb == REMOVE,
                                                .expires_ms = verb == ADD_FOR_A_SECOND ? SECOND : 0,
                                                .name = text_kept("%060u", 0U),
                                                .value = slice_of(value, sizeof value)});
    }
    return writer_done(&writer);
}

static struct message writing(enum verb verb, uint32_t group)
{
    stage_wait(world.stage, 1);
    return REQUEST(WIDE_WRITE, .wide_write = {.partition = partition_id(),
                                              .key = TEXT("lobby"),
                                              .columns = group_columns(verb, group),
                                              .stamp = hlc_of_unix_ms(stage_unix_ms(world.stage))});
}

static void churn(uint32_t first, uint32_t count)
{
    for (uint32_t group = first; group < first + count; group++) {
        assert_done(N1, writing(ADD, group));
        assert_done(N2, writing(REMOVE, group));
    }
}

/* The row has these groups, from the first on, and nothing else. */
static void assert_groups(uint16_t node, enum consistency level, uint32_t first, uint32_t count)
{
    const struct message read =
        REQUEST(WIDE_READ, .wide_read = {.partition = partition_id(), .consistency = level});
    const struct message_wide_page *page = &told(node, read)->wide_page;
    assert_int_equal(page->row_count, 1);
    struct reader reader = reader_of(page->rows[0].columns);
    struct wide_column column;
    uint32_t next = first * GROUP_ELEMENTS;
    for (; wide_column_next(&reader, &column); next++) {
        assert_int_equal(bytes_get_u32_be(column.value.data), next);
    }
    assert_int_equal(next, (first + count) * GROUP_ELEMENTS);
}

static void a_set_outlives_ten_rows_of_removed_elements(void **state)
{
    (void)state;
    world_begin();
    assert_done(N1, writing(ADD, 0));
    churn(1, 10 * GROUPS_PER_ROW);
    assert_groups(N3, CONSISTENCY_ONE, 0, 1);
    assert_in_range(counted(N1).row_purges, 10, 20);
}

static void expired_elements_make_room_and_live_ones_do_not(void **state)
{
    (void)state;
    world_begin();
    for (uint32_t group = 0; group < GROUPS_PER_ROW; group++) {
        assert_done(N1, writing(ADD_FOR_A_SECOND, group));
    }
    assert_answered(ERR_TOO_LARGE, N1, writing(ADD, GROUPS_PER_ROW));
    assert_int_equal(counted(N1).row_purges, 0);
    stage_wait(world.stage, 2 * SECOND);
    for (uint32_t group = GROUPS_PER_ROW; group < 2 * GROUPS_PER_ROW; group++) {
        assert_done(N1, writing(ADD, group));
    }
    assert_answered(ERR_TOO_LARGE, N1, writing(ADD, 2 * GROUPS_PER_ROW));
    assert_groups(N2, CONSISTENCY_QUORUM, GROUPS_PER_ROW, GROUPS_PER_ROW);
}

static void a_late_copy_is_rejected_unless_its_elements_are_still_there(void **state)
{
    (void)state;
    world_begin();
    const struct message stays = done(N1, writing(ADD, 0));
    const struct message goes = done(N1, writing(ADD, 1));
    assert_done(N1, writing(REMOVE, 1));
    churn(2, 2 * GROUPS_PER_ROW);
    assert_done(N3, stays);
    const struct message *answer = ask(N3, goes);
    assert_int_equal(error_of(answer), ERR_TOO_LATE);
    assert_true(answer->status.moved_to_ms > stage_unix_ms(world.stage));
    assert_false(answer->status.outcome_unknown);
    assert_groups(N2, CONSISTENCY_ALL, 0, 1);
}

static struct message changing_row(uint32_t group)
{
    const struct message write = writing(ADD, group);
    return REQUEST(WIDE_CHANGE, .wide_change = {.partition = partition_id(),
                                                .key = write.wide_write.key,
                                                .columns = write.wide_write.columns,
                                                .called = write.wide_write.stamp});
}

static void a_conditional_write_purges_and_its_late_copy_is_rejected(void **state)
{
    (void)state;
    world_begin();
    assert_done(N1, writing(ADD, 0));
    const struct message first = done(N1, changing_row(1));
    assert_done(N1, writing(REMOVE, 1));
    for (uint32_t group = 2; group < 2 * GROUPS_PER_ROW; group++) {
        assert_true(told(N1, changing_row(group))->wide_page.was_changed);
        assert_done(N1, writing(REMOVE, group));
    }
    assert_answered(ERR_TOO_LATE, N2, first);
    assert_groups(N2, CONSISTENCY_ALL, 0, 1);
}

static bool outbids_n3(uint16_t node, struct effect *effect)
{
    const struct message *request = request_in(effect, MESSAGE_BALLOT);
    if (node != N3 || request == NULL || request->ballot.step != BALLOT_PREPARE) {
        return true;
    }
    return peer_says(node, effect, REQUEST(VOTE, .vote.promised = request->ballot.number + 1));
}

static void a_conditional_write_that_a_purge_overtakes_is_not_acknowledged(void **state)
{
    (void)state;
    world_begin();
    assert_done(N1, writing(ADD, 0));
    world.meddle = outbids_n3;
    const uint64_t request = post(N3, changing_row(1));
    churn(2, 2 * GROUPS_PER_ROW);
    world.meddle = NULL;
    /* Behind the horizon it cannot be told from a late copy. */
    assert_int_equal(error_of(await(request)), ERR_TOO_LATE);
    assert_groups(N2, CONSISTENCY_ALL, 0, 1);
}

static void a_conditional_write_that_is_decided_survives_a_purge(void **state)
{
    (void)state;
    world_begin();
    assert_done(N1, writing(ADD, 0));
    const struct message_wide_write write = writing(ADD, 1).wide_write;
    const struct message_register_change decision = {
        .id = sharing_row_id(&write.partition, write.key),
        .operation = partition_id(),
        .value = wide_row_make(&write, write.stamp, CLUSTER_FORMAT_MAX, &world.arena)};
    assert_done(N3, REQUEST(REGISTER_CHANGE, .register_change = decision));
    churn(2, 2 * GROUPS_PER_ROW);
    assert_groups(N2, CONSISTENCY_ALL, 0, 2);
}

static void a_purge_waits_for_a_replica_that_is_down(void **state)
{
    (void)state;
    world_begin();
    assert_done(N1, writing(ADD, 0));
    churn(2, GROUPS_PER_ROW - 1);
    stage_node_dies(world.stage, N3);
    const struct message write = writing(ADD, 1);
    const struct message *answer = ask(N1, write);
    assert_int_equal(error_of(answer), ERR_UNAVAILABLE);
    assert_false(answer->status.outcome_unknown);
    world_mend();
    assert_done(N1, write);
    assert_groups(N3, CONSISTENCY_ONE, 0, 2);
}

static struct cell element_of(const char *subkey, uint64_t stamp)
{
    return (struct cell){COLUMN_WIDE_ELEMENT, TEXT(subkey), stamp, .value = slice_of("", 1)};
}

static void an_imported_horizon_removes_only_elements_of_its_own_sets(void **state)
{
    (void)state;
    world_begin();
    const struct cell mine = {COLUMN_WIDE_LAST, TEXT("mine"), 5, .value = slice_of("\0v", 2)};
    const struct cell horizon = {.column = COLUMN_WIDE_HORIZON, .timestamp = 9};
    const struct cell stored[] = {mine, element_of("\1r1", 5), element_of("\1s1", 5),
                                  element_of("\1s2", 5), element_of("\1t1", 5)};
    const struct cell imported[] = {element_of("\1s3", 7), horizon};
    const struct cell expected[] = {mine, stored[1], imported[0], stored[4], horizon};
    struct slice versions[] = {row_build(&world.arena, stored, COUNT_OF(stored)),
                               row_build(&world.arena, imported, COUNT_OF(imported))};
    struct slice merged;
    assert_int_equal(purge_import(versions[0], &versions[1], &world.arena), COLUMBA_OK);
    assert_int_equal(row_merge(TABLE_WIDE, versions, 2, &world.arena, &merged), COLUMBA_OK);
    assert_bytes_equal(merged, row_build(&world.arena, expected, COUNT_OF(expected)));
}

int test_coordinator_purges(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_set_outlives_ten_rows_of_removed_elements),
        WORLD_TEST(expired_elements_make_room_and_live_ones_do_not),
        WORLD_TEST(a_late_copy_is_rejected_unless_its_elements_are_still_there),
        WORLD_TEST(a_conditional_write_purges_and_its_late_copy_is_rejected),
        WORLD_TEST(a_conditional_write_that_a_purge_overtakes_is_not_acknowledged),
        WORLD_TEST(a_conditional_write_that_is_decided_survives_a_purge),
        WORLD_TEST(an_imported_horizon_removes_only_elements_of_its_own_sets),
        WORLD_TEST(a_purge_waits_for_a_replica_that_is_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
