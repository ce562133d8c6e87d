/*
 * What a node had begun before its ranges moved comes to an end there: a change of the ring waits
 * for it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/cursor.h"
#include "base/id.h"
#include "node/core/machine/tasks.h"
#include "node/core/replica/outbox.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/act.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"
#include "ring/token.h"
#include "tests/unit/support/ring_cluster.h"

#define LEAVER 2u

static uint32_t inbox_rows; /* of the last one that was read */

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    inbox_rows = message->type == MESSAGE_INBOX ? message->inbox.row_count : 0;
}

static struct race_world *world_make(void)
{
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 1024, .answered = answered};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    return race_world_create(&options);
}

/* Two replicas of everything; the last node has only what its tokens bring. */
static struct ring_cluster *ring_of(unsigned nodes)
{
    static const uint64_t tokens[RACE_NODES + 1] = {UINT64_C(1) << 62, UINT64_C(2) << 62,
                                                    UINT64_C(3) << 62, 1};
    struct ring_cluster *cluster = ring_cluster_create(nodes);
    for (unsigned i = 0; i < nodes; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", 2);
    cluster->spec.version = 3;
    return cluster;
}

static struct topology *ring_left(void)
{
    struct ring_cluster *cluster = ring_of(RACE_NODES);
    cluster->nodes[LEAVER].since = 3;
    cluster->nodes[LEAVER].state = MEMBER_PARTING;
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

/* Its outbox knows of something of which no row is anywhere else: whoever sent it was told nothing.
 */
static void outbox_put(struct race_world *world, uint8_t kind)
{
    uint8_t value[1 + OUTBOX_ENTRY_BYTES];
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    const struct id message = message_id_make(race_unix_ms(world), 1, &alice);
    struct engine *engine = race_engine(world, LEAVER);
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct key_bytes key = local_sequence_key(LOCAL_OUTBOX, 1);
    struct writer writer = writer_of(value, sizeof value);
    writer_u8(&writer, OUTBOX_ROW_FORMAT);
    writer_u8(&writer, kind);
    writer_id(&writer, &garden);
    writer_id(&writer, &message);
    writer_id(&writer, &alice);
    assert_false(writer.failed);
    engine->table->batch_put(batch, key_slice(&key), writer_done(&writer));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void what_only_a_leaver_had_does_not_hold_it_up(void **state)
{
    (void)state;
    static const uint8_t kinds[] = {HAPPENED_MESSAGE, HAPPENED_CHANGE, HAPPENED_ACT};
    for (unsigned i = 0; i < sizeof kinds; i++) {
        struct race_world *world = world_make();
        outbox_put(world, kinds[i]);
        race_ring_set(world, ring_left());
        core_settle(race_core(world, LEAVER));
        race_settle(world);
        assert_false(core_has_settled(race_core(world, LEAVER)));
        for (unsigned passed = 0; passed < 400; passed++) {
            race_wait(world, 50);
            race_settle(world);
        }
        assert_true(core_has_settled(race_core(world, LEAVER)));
        race_world_destroy(world);
    }
}

#define MEMBERS 40u

static void club_make(struct race_world *world)
{
    struct message_member members[MEMBERS];
    char names[MEMBERS][8];
    struct message message = {.type = MESSAGE_CONVERSATION_CREATE};
    for (unsigned i = 0; i < MEMBERS; i++) {
        snprintf(names[i], sizeof names[i], "u%u", i);
        members[i] = (struct message_member){slice_of_text(names[i])};
    }
    message.conversation_create.name = slice_of_text("garden");
    message.conversation_create.members = members;
    message.conversation_create.member_count = MEMBERS;
    race_ask(world, 0, 1, &message);
    race_settle(world);
}

static void message_ask(struct race_world *world, uint16_t node)
{
    uint8_t buffer[128];
    const struct id sender = id_of_name(ID_USER, slice_of_text("u0"));
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = RACE_START_UNIX_MS,
                                    .sender = slice_of_text("u0"),
                                    .body = slice_of_text("hello")};
    content_encode(&content, buffer);
    const struct message message = {
        .type = MESSAGE_SEND,
        .send = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden")),
                 .message = message_id_make(race_unix_ms(world), 1, &sender),
                 .content = slice_of(buffer, content_size(&content))}};
    race_ask(world, node, 2, &message);
}

static void message_send(struct race_world *world, uint16_t node)
{
    message_ask(world, node);
    race_settle(world);
}

/* Users' logs are not compared: should the log move on before another one has got what it missed, a
 * device may never hear of it. */
static void who_leaves_gives_others_what_they_missed(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    struct core_counters counters;
    club_make(world);
    race_gossip(world, LEAVER, 1, false);
    message_send(world, LEAVER);
    race_counters(world, LEAVER, &counters);
    assert_true(counters.hints > 0);
    race_ring_set(world, ring_left());
    core_settle(race_core(world, LEAVER));
    for (unsigned passed = 0; passed < 1000 && !core_has_settled(race_core(world, LEAVER));
         passed++) {
        race_wait(world, 20);
        race_settle(world);
    }
    assert_true(core_has_settled(race_core(world, LEAVER)));
    race_counters(world, LEAVER, &counters);
    assert_int_equal(counters.hints, 0);
    assert_true(counters.hints_delivered > 0);
    race_world_destroy(world);
}

/* Three replicas have become two. */
static struct topology *ring_thinned(struct arena *arena)
{
    const struct topology_factor_spec two = {.datacenter = slice_of_text("dc1"), .factor = 2};
    const struct ring_change alter = {.kind = RING_ALTER, .factors = &two, .factor_count = 1};
    struct ring_cluster *cluster = ring_of(RACE_NODES);
    cluster->factors[0].factor = RACE_NODES;
    struct topology *before = ring_cluster_topology(cluster);
    struct topology *meanwhile = ring_cluster_next(before, &alter, arena);
    struct topology *after =
        ring_cluster_next(meanwhile, &(struct ring_change){.kind = RING_FINISH}, arena);
    topology_destroy(meanwhile);
    topology_destroy(before);
    ring_cluster_destroy(cluster);
    return after;
}

/* A read may have copied the new member's row to the others, and not the act's record. */
static void what_only_a_former_replica_took_is_told_before_it_goes(void **state)
{
    (void)state;
    struct arena arena;
    arena_init(&arena, memory_system(), 1u << 20);
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct message_member member = {slice_of_text("newcomer")};
    const struct message add = {
        .type = MESSAGE_MEMBERS_CHANGE,
        .members_change = {
            .conversation = garden, .kind = ACT_ADD, .members = &member, .member_count = 1}};
    const struct message inbox = {.type = MESSAGE_INBOX_READ,
                                  .inbox_read = {.user = id_of_name(ID_USER, member.name)}};
    struct race_world *world = world_make();
    struct topology *after = ring_thinned(&arena);
    const uint16_t former =
        placement_replicas(after, token_of_partition(PARTITION_CONVERSATION, &garden))->node[2];
    club_make(world);
    race_ask(world, former, 2, &add);
    while (!race_commit(world, former)) {
        race_deliver(world, 0);
    }
    race_ring_set(world, after); /* what was under way to the others is lost */
    race_settle(world);
    race_ask(world, former, 3, &inbox);
    race_settle(world);
    assert_int_equal(inbox_rows, 0);
    core_settle(race_core(world, former));
    for (unsigned passed = 0; passed < 400 && !core_has_settled(race_core(world, former));
         passed++) {
        race_wait(world, 50);
        race_settle(world);
    }
    assert_true(core_has_settled(race_core(world, former)));
    race_ask(world, former, 4, &inbox);
    race_settle(world);
    assert_int_equal(inbox_rows, 1);
    race_world_destroy(world);
    arena_clear(&arena);
}

static bool row_visit(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    ++*(uint32_t *)context;
    return true;
}

static uint32_t rows_of(struct engine *engine, enum engine_space space, struct slice begin,
                        struct slice end)
{
    uint32_t count = 0;
    const struct engine_scan scan = {.space = space,
                                     .tier = TIER_ALL,
                                     .begin = begin,
                                     .end = end,
                                     .visit = row_visit,
                                     .context = &count};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    return count;
}

static uint32_t rows_between(struct race_world *world, enum engine_space space, struct slice begin,
                             struct slice end)
{
    return rows_of(race_engine(world, LEAVER), space, begin, end);
}

static void seconds_pass(struct race_world *world, unsigned seconds)
{
    for (unsigned passed = 0; passed < 4 * seconds; passed++) {
        race_wait(world, 250);
        race_settle(world);
    }
}

/* The others cannot be reached for longer than the clearing waits for its outbox. */
static void what_is_told_after_the_clearing_brings_no_row_back(void **state)
{
    (void)state;
    struct arena arena;
    struct core_counters counters;
    arena_init(&arena, memory_system(), 1u << 20);
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const uint64_t token = token_of_partition(PARTITION_CONVERSATION, &garden);
    const struct key_bytes begin = tokens_begin_key(token), end = tokens_end_key(token);
    struct race_world *world = world_make();
    struct topology *after = ring_thinned(&arena);
    const uint16_t *nodes = placement_replicas(after, token)->node;
    const uint16_t former = nodes[2];
    club_make(world);
    message_ask(world, former);
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        while (!race_commit(world, node)) {
            race_deliver(world, 0);
        }
    }
    race_ring_set(world, after);
    race_gossip(world, former, nodes[0], false);
    core_settle(race_core(world, former));
    seconds_pass(world, 32);
    assert_true(core_has_settled(race_core(world, former)));
    race_counters(world, former, &counters);
    assert_true(counters.outbox_entries > 0);
    race_gossip(world, former, nodes[0], true);
    seconds_pass(world, 130);
    race_counters(world, former, &counters);
    assert_int_equal(counters.outbox_entries, 0);
    assert_int_equal(
        rows_of(race_engine(world, former), SPACE_ROWS, key_slice(&begin), key_slice(&end)), 0);
    race_world_destroy(world);
    arena_clear(&arena);
}

static void settle(struct race_world *world)
{
    core_settle(race_core(world, LEAVER));
    for (unsigned passed = 0; passed < 100; passed++) {
        race_wait(world, 50);
        race_settle(world);
    }
    assert_true(core_has_settled(race_core(world, LEAVER)));
}

/* Its tokens are (2 << 62, 3 << 62], and those of the node before it. */
static uint32_t foreign_rows(struct race_world *world)
{
    static const uint8_t begin[8] = {0}, first[8] = {0x40, 0, 0, 0, 0, 0, 0, 1};
    static const uint8_t after[8] = {0xc0, 0, 0, 0, 0, 0, 0, 1};
    uint8_t end[KEY_MAX_BYTES];
    memset(end, 0xff, sizeof end);
    return rows_between(world, SPACE_ROWS, slice_of(begin, 8), slice_of(first, 8)) +
           rows_between(world, SPACE_ROWS, slice_of(after, 8), slice_of(end, sizeof end));
}

/* What its log still held of a user who has moved would become a row of the inbox later, and stay
 * there until the range comes back to it. */
static void no_row_comes_after_the_clearing(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    struct core_counters counters;
    club_make(world);
    message_send(world, 0);
    race_counters(world, LEAVER, &counters);
    assert_true(counters.log_unfolded > 0);
    struct ring_cluster *cluster = ring_of(RACE_NODES);
    race_ring_set(world, ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    race_settle(world);
    settle(world);
    race_counters(world, LEAVER, &counters);
    assert_int_equal(counters.log_unfolded, 0);
    assert_int_equal(foreign_rows(world), 0);
    const struct key_bytes begin = tokens_begin_key(0), end = tokens_end_key(UINT64_MAX);
    assert_true(rows_between(world, SPACE_ROWS, key_slice(&begin), key_slice(&end)) > MEMBERS / 4);
    race_world_destroy(world);
}

static void hints_for_who_has_left_go(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    struct ring_cluster *cluster = ring_of(RACE_NODES + 1);
    const struct id *gone = &cluster->nodes[RACE_NODES].host_id;
    const struct key_bytes first = local_hint_key(gone, 0), last = local_hint_key(gone, UINT64_MAX);
    struct engine *engine = race_engine(world, LEAVER);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint64_t i = 1; i <= 200; i++) {
        struct key_bytes key = local_hint_key(gone, i);
        engine->table->batch_put(batch, key_slice(&key), slice_of_text("kept"));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    assert_int_equal(rows_between(world, SPACE_LOCAL, key_slice(&first), key_slice(&last)), 200);
    cluster->nodes[RACE_NODES].state = MEMBER_LEFT;
    race_ring_set(world, ring_cluster_topology(cluster));
    settle(world);
    assert_int_equal(rows_between(world, SPACE_LOCAL, key_slice(&first), key_slice(&last)), 0);
    ring_cluster_destroy(cluster);
    race_world_destroy(world);
}

/* ---- what an operator sees of it ---- */

/* The only one of its kind; NULL: there is none. */
static struct task *task_of(struct race_world *world, uint16_t node, enum task_kind kind)
{
    struct tasks *tasks = core_tasks(race_core(world, node));
    struct task *found = NULL;
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        if (tasks->tasks[i].id != 0 && tasks->tasks[i].kind == kind) {
            assert_null(found);
            found = &tasks->tasks[i];
        }
    }
    return found;
}

static void a_clearing_that_finds_something_is_a_task_that_counts_it_and_cannot_be_stopped(
    void **state)
{
    (void)state;
    enum { ROWS = 200 };
    struct race_world *world = world_make();
    struct ring_cluster *cluster = ring_of(RACE_NODES + 1);
    const struct id *gone = &cluster->nodes[RACE_NODES].host_id;
    const struct key_bytes counted = local_hinted_key(gone);
    struct engine *engine = race_engine(world, LEAVER);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint64_t i = 0; i <= ROWS; i++) {
        const struct key_bytes key = i == 0 ? counted : local_hint_key(gone, i);
        engine->table->batch_put(batch, key_slice(&key), slice_of_text("kept"));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    cluster->nodes[RACE_NODES].state = MEMBER_LEFT;
    race_ring_set(world, ring_cluster_topology(cluster));
    race_settle(world);

    core_settle(race_core(world, 0));
    core_settle(race_core(world, LEAVER));
    race_wait(world, 100);
    while (task_of(world, LEAVER, TASK_CLEAN) == NULL) {
        if (!race_commit(world, LEAVER)) {
            race_deliver(world, 0);
        }
    }
    struct task *task = task_of(world, LEAVER, TASK_CLEAN);
    task->is_aborted = true;
    seconds_pass(world, 1);
    assert_ptr_equal(task_of(world, LEAVER, TASK_CLEAN), task);
    assert_true(task->state == TASK_DONE && !task->is_aborted);
    assert_int_equal(task->done, ROWS);
    assert_int_equal(rows_between(world, SPACE_LOCAL, key_slice(&counted),
                                  slice_of(&(uint8_t){LOCAL_HINTED + 1}, 1)),
                     0);
    assert_true(core_has_settled(race_core(world, 0)));
    assert_null(task_of(world, 0, TASK_CLEAN));
    ring_cluster_destroy(cluster);
    race_world_destroy(world);
}

static void a_clearing_folds_the_logs_at_once_and_waits_for_no_outbox_that_is_empty(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    struct core_counters counters;
    struct ring_cluster *cluster = ring_of(RACE_NODES);
    race_ring_set(world, ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    seconds_pass(world, 20);
    club_make(world);
    message_send(world, 0);
    race_counters(world, LEAVER, &counters);
    assert_true(counters.log_unfolded > 0);
    core_settle(race_core(world, LEAVER));
    race_wait(world, 1);
    race_settle(world);
    assert_true(core_has_settled(race_core(world, LEAVER)));
    race_counters(world, LEAVER, &counters);
    assert_int_equal(counters.log_unfolded, 0);
    race_world_destroy(world);
}

#define JOINER 2u

static void users_put(struct engine *engine)
{
    static const uint8_t row[] = {ROW_FORMAT, COLUMN_USER_NAME, [11] = 0};
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint8_t i = 1; i <= MEMBERS; i++) {
        const struct id user = id_of_name(ID_USER, slice_of(&i, 1));
        const struct key_bytes key = row_key_encode(&(struct row_key){
            token_of_partition(PARTITION_USER, &user), user, .table = TABLE_USER});
        engine->table->batch_merge(batch, key_slice(&key), slice_of(row, sizeof row));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* The last node is to join, and lacks rows that the others have. */
static struct race_world *world_to_join(void)
{
    struct race_world *world = world_make();
    struct ring_cluster *cluster = ring_of(RACE_NODES);
    cluster->nodes[JOINER].since = 3;
    cluster->nodes[JOINER].state = MEMBER_JOINING;
    race_ring_set(world, ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    seconds_pass(world, 10);
    users_put(race_engine(world, 0));
    users_put(race_engine(world, 1));
    return world;
}

static void what_is_gained_is_streamed(void **state)
{
    (void)state;
    struct race_world *world = world_to_join();
    struct core_counters counters;
    core_settle(race_core(world, JOINER));
    seconds_pass(world, 10);
    race_counters(world, JOINER, &counters);
    assert_true(counters.rows_streamed > 0);
    race_world_destroy(world);
}

/* It waits for the others, which it cannot reach. */
static struct race_world *world_joined(void)
{
    struct race_world *world = world_to_join();
    race_gossip(world, JOINER, 0, false);
    race_gossip(world, JOINER, 1, false);
    core_settle(race_core(world, 0));
    core_settle(race_core(world, JOINER));
    seconds_pass(world, 2);
    assert_int_equal(task_of(world, JOINER, TASK_GAIN)->state, TASK_RUNNING);
    return world;
}

static void a_gain_is_a_task_that_cannot_be_stopped_and_ends_when_the_givers_were_heard(
    void **state)
{
    (void)state;
    struct race_world *world = world_joined();
    struct task *task = task_of(world, JOINER, TASK_GAIN);
    assert_true(task->done < task->total);
    task->is_aborted = true;
    race_gossip(world, JOINER, 0, true);
    race_gossip(world, JOINER, 1, true);
    seconds_pass(world, 10);
    assert_true(task->state == TASK_DONE && !task->is_aborted);
    assert_int_equal(task->done, task->total);
    assert_null(task_of(world, 0, TASK_GAIN));
    race_world_destroy(world);
}

static void a_gain_that_is_taken_back_says_so(void **state)
{
    (void)state;
    struct race_world *world = world_joined();
    race_ring_set(world, ring_left());
    seconds_pass(world, 1);
    assert_string_equal(task_of(world, JOINER, TASK_GAIN)->text, "the topology change was aborted");
    race_world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_only_a_leaver_had_does_not_hold_it_up),
        cmocka_unit_test(who_leaves_gives_others_what_they_missed),
        cmocka_unit_test(what_only_a_former_replica_took_is_told_before_it_goes),
        cmocka_unit_test(what_is_told_after_the_clearing_brings_no_row_back),
        cmocka_unit_test(no_row_comes_after_the_clearing),
        cmocka_unit_test(hints_for_who_has_left_go),
        cmocka_unit_test(
            a_clearing_that_finds_something_is_a_task_that_counts_it_and_cannot_be_stopped),
        cmocka_unit_test(
            a_gain_is_a_task_that_cannot_be_stopped_and_ends_when_the_givers_were_heard),
        cmocka_unit_test(a_gain_that_is_taken_back_says_so),
        cmocka_unit_test(a_clearing_folds_the_logs_at_once_and_waits_for_no_outbox_that_is_empty),
        cmocka_unit_test(what_is_gained_is_streamed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
