/*
 * What a node has acknowledged and not seen to when it ends, it sees to after its next start,
 * however much that is.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/cursor.h"
#include "node/core/replica/outbox.h"
#include "node/core/state.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "proto/happening.h"
#include "tests/unit/node/core/support/race_world.h"

#define ROWS (PAGE_MAX_ROWS + 100u) /* more than one read brings */
#define ROUNDS_MAX 1000u
/* What a replica has room for at once, and what comes to it. */
#define NARROW 8u
#define CROWD 400u

static const struct id *garden(void)
{
    static struct id id;
    id = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    return &id;
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    assert_int_equal(message->status.error, COLUMBA_OK);
}

static void garden_make(struct race_world *world)
{
    const struct message_member members[] = {{slice_of_text("alice")}, {slice_of_text("bob")}};
    struct message message = {.type = MESSAGE_CONVERSATION_CREATE};
    message.conversation_create.name = slice_of_text("garden");
    message.conversation_create.members = members;
    message.conversation_create.member_count = 2;
    race_ask(world, 0, 1, &message);
    race_settle(world);
}

static uint32_t entries_of(const struct race_world *world)
{
    struct core_counters counters;
    race_counters(world, 0, &counters);
    return (uint32_t)counters.outbox_entries;
}

/* Of messages that no replica has any more, each in a row of its own. */
static void entries_leave(struct race_world *world, uint32_t count)
{
    struct engine *engine = race_engine(world, 0);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = 0; i < count; i++) {
        uint8_t bytes[1 + OUTBOX_ENTRY_BYTES];
        struct writer row = writer_of(bytes, sizeof bytes);
        struct key_bytes key = local_sequence_key(LOCAL_OUTBOX, 1 + i);
        struct id message = {{0}};
        bytes_put_u64_be(message.bytes + 8, i);
        writer_u8(&row, OUTBOX_ROW_FORMAT);
        writer_u8(&row, HAPPENED_MESSAGE);
        writer_id(&row, garden());
        writer_id(&row, &message);
        writer_id(&row, garden());
        engine->table->batch_put(batch, key_slice(&key), writer_done(&row));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static bool count_row(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    ++*(uint32_t *)context;
    return true;
}

static uint32_t rows_left(const struct race_world *world)
{
    uint32_t count = 0;
    struct engine *engine = race_engine(world, 0);
    struct key_bytes begin = local_sequence_key(LOCAL_OUTBOX, 0);
    struct key_bytes end = local_sequence_key(LOCAL_OUTBOX, UINT64_MAX);
    struct engine_scan scan = {.space = SPACE_LOCAL,
                               .tier = TIER_ALL,
                               .begin = key_slice(&begin),
                               .end = key_slice(&end),
                               .visit = count_row,
                               .context = &count};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    return count;
}

/* A node starts, and finds so many entries of before. */
static struct race_world *begin(uint32_t entries, uint32_t entries_max)
{
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 32,
                                   .outbox_entries_max = entries_max,
                                   .answered = answered};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    struct race_world *world = race_world_create(&options);
    garden_make(world);
    entries_leave(world, entries);
    race_restart(world, 0, true, 0);
    race_core(world, 0)->clock_watch.proved_ms = race_unix_ms(world); /* they were over by then */
    race_settle(world);
    return world;
}

static void assert_is_seen_to(uint32_t entries_max)
{
    struct race_world *world = begin(ROWS, entries_max);
    assert_true(entries_of(world) > 0);
    for (uint32_t i = 0; i < ROUNDS_MAX && rows_left(world) > 0; i++) {
        race_wait(world, 1000);
        race_settle(world);
    }
    assert_int_equal(rows_left(world), 0);
    assert_int_equal(entries_of(world), 0);
    race_world_destroy(world);
}

static void what_was_left_is_seen_to_however_much_it_is(void **state)
{
    (void)state;
    assert_is_seen_to(ROWS / 2);
    assert_is_seen_to(4 * ROWS); /* all of it is held at once */
}

/* All come due at once, and the replicas have no room for them. */
static void who_is_refused_comes_with_fewer(void **state)
{
    (void)state;
    struct race_world *world = begin(CROWD, 4 * ROWS);
    struct core_counters counters;
    race_core(world, 1)->ops.capacity = race_core(world, 2)->ops.capacity = NARROW;
    for (uint32_t i = 0; i < ROUNDS_MAX && entries_of(world) > 0; i++) {
        race_wait(world, 100);
        race_settle(world);
    }
    race_counters(world, 0, &counters);
    assert_int_equal(counters.outbox_entries, 0);
    assert_in_range(counters.takeovers, CROWD + 1, CROWD + CROWD / 8); /* a few in vain */
    race_world_destroy(world);
}

/* A coordinator may die between the acknowledgement and the fan-out, and its replicas after it. */
static void an_entry_is_the_same_after_a_start(void **state)
{
    (void)state;
    struct race_world *world = begin(0, 0);
    struct core *core = race_core(world, 0);
    const struct id sender = id_of_name(ID_USER, slice_of_text("alice"));
    assert_true(outbox_has_room(&core->outbox, core->memory));
    for (uint64_t i = 1; i <= 2; i++) {
        const struct id message = message_id_make(race_unix_ms(world), i, &sender);
        outbox_add(core, garden(), &message, &sender, HAPPENED_MESSAGE);
    }
    core->batch.has_writes = true;
    race_settle(world);
    race_restart(world, 0, true, 0);
    for (unsigned i = 0; i < 20 && entries_of(world) == 0; i++) {
        race_deliver(world, 0);
    }
    assert_int_equal(entries_of(world), 2);
    race_world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_left_is_seen_to_however_much_it_is),
        cmocka_unit_test(who_is_refused_comes_with_fewer),
        cmocka_unit_test(an_entry_is_the_same_after_a_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
