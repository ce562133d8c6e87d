/*
 * When a replica that lost its data counts again: when it was compared with so many others that
 * whatever a quorum had acknowledged, this one among it, is here again.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/core/replica/log/log_rows.h"
#include "node/core/replica/log/user_log.h"
#include "node/core/state.h"
#include "tests/unit/node/core/support/given.h"
#include "node/core/task/repair/givers.h"
#include "node/core/task/repair/mend.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/support/ring_cluster.h"

#define NODES 5u

static struct topology *topology;
static struct core *core;

static int core_make(bool is_unsettled)
{
    struct ring_cluster *cluster = ring_cluster_create(NODES);
    uint64_t tokens[NODES];
    for (unsigned i = 0; i < NODES; i++) {
        tokens[i] = (i + 1) * (UINT64_MAX / (NODES + 1));
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", NODES);
    topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    struct core_config config;
    core_config_defaults(&config);
    config.self = 0;
    config.log_incarnation = 1;
    config.is_rebuilding = true;
    config.is_unsettled = is_unsettled;
    core = core_create(memory_system(), &config, topology);
    assert_non_null(core);
    return 0;
}

static int make_core(void **state)
{
    (void)state;
    return core_make(false);
}

static int make_newcomer(void **state)
{
    (void)state;
    return core_make(true);
}

static int destroy_core(void **state)
{
    (void)state;
    core_destroy(core);
    topology_destroy(topology);
    return 0;
}

static bool is_rebuilt(void)
{
    core_now(core, core->now_ms + 1000, core->now_ms + 1000);
    core->logs_take.is_done = true; /* that is another question, below */
    rebuild_look(core);
    return !core_is_rebuilding(core);
}

static void three_of_the_four_others_are_enough(void **state)
{
    (void)state;
    replica_gives_all(core, 1);
    replica_gives_all(core, 2);
    assert_false(is_rebuilt());
    replica_gives_all(core, 3);
    assert_true(is_rebuilt());
}

/* What these two and the last one had acknowledged is on the last one alone. */
static void who_lost_its_data_as_well_is_none_of_them(void **state)
{
    (void)state;
    core->repair.scrub->peers[1].was_rebuilding = true;
    replica_gives_all(core, 1);
    replica_gives_all(core, 2);
    replica_gives_all(core, 3);
    assert_false(is_rebuilt());
    replica_gives_all(core, 4);
    assert_true(is_rebuilt());
}

/* As long as somebody works by an older topology, whoever had its place may still be counted. */
static void who_takes_a_place_counts_what_it_hears_when_all_know(void **state)
{
    (void)state;
    for (uint16_t node = 1; node < NODES; node++) {
        replica_gives_all(core, node);
    }
    assert_false(is_rebuilt());
    core_settle(core);
    assert_false(is_rebuilt());
    for (uint16_t node = 1; node < NODES; node++) {
        replica_gives_all(core, node);
    }
    assert_true(is_rebuilt());
}

/* The second and the third leave, and are away. */
static void two_leave(bool are_gone)
{
    struct ring_cluster *cluster = ring_cluster_create(NODES);
    struct core_config config;
    uint64_t tokens[NODES];
    for (unsigned i = 0; i < NODES; i++) {
        tokens[i] = (i + 1) * (UINT64_MAX / (NODES + 1));
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
        cluster->nodes[i].state = i == 1 || i == 2 ? MEMBER_LEAVING : MEMBER_NORMAL;
        cluster->nodes[i].since = i == 1 || i == 2 ? 2 : 0;
        cluster->nodes[i].is_gone = (i == 1 || i == 2) && are_gone;
    }
    cluster->spec.version = 2;
    ring_cluster_factor(cluster, "dc1", 3);
    topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    core_config_defaults(&config);
    config.log_incarnation = 1;
    config.self = 0;
    core = core_create(memory_system(), &config, topology);
    assert_non_null(core);
    cluster_peer_set(&core->cluster, 3, true, true);
    cluster_peer_set(&core->cluster, 4, true, true);
}

/* They alone may have what they acknowledged, and nobody has given that up. */
static void two_that_are_decommissioned_are_waited_for(void **state)
{
    (void)state;
    two_leave(false);
    const struct replica_set *replicas = placement_replicas(topology, topology->nodes[1].tokens[0]);
    const struct givers givers = givers_of(core, replicas);
    const uint16_t stays = (uint16_t)(1u << replica_set_position(replicas, 3));
    assert_true(givers_gains(&core->cluster, replicas));
    assert_false(givers_cover(&givers, stays));
}

static void where_none_is_whole_all_are_heard_but_those_that_were_taken_out(void **state)
{
    (void)state;
    two_leave(true);
    const struct replica_set *replicas = placement_replicas(topology, topology->nodes[1].tokens[0]);
    core->repair.scrub->peers[3].was_rebuilding = true;
    const struct givers givers = givers_of(core, replicas);
    assert_int_equal(givers.whole, 0);
    assert_false(givers_cover(&givers, 0));
    assert_true(givers_cover(&givers, (uint16_t)(1u << replica_set_position(replicas, 3))));
}

/* Two are gone for good and are taken out: whoever gains what they held waits for the rest alone.
 */
static void who_is_gone_has_nothing_to_give(void **state)
{
    (void)state;
    unsigned gained = 0;
    two_leave(true);
    for (uint32_t i = 0; i < placement_range_count(topology); i++) {
        const struct replica_set *replicas = placement_range(topology, i).replicas;
        const struct givers givers = givers_of(core, replicas);
        if (givers_gains(&core->cluster, replicas)) {
            gained++;
            assert_true(givers.gone != 0 && givers.whole != 0);
            assert_true(givers_cover(&givers, givers.whole));
            assert_false(givers_cover(&givers, givers.gone));
        }
    }
    assert_true(gained > 0);
}

/* Of three, one has everything still: they do not wait for each other. */
static void two_at_the_same_time_are_rebuilt_from_the_third(void **state)
{
    (void)state;
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 32, .are_rebuilding = {true, true, false}};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    struct race_world *world = race_world_create(&options);
    for (unsigned i = 0; i < 1000 && (core_is_rebuilding(race_core(world, 0)) ||
                                      core_is_rebuilding(race_core(world, 1)));
         i++) {
        race_wait(world, 10);
        race_settle(world);
    }
    assert_false(core_is_rebuilding(race_core(world, 0)));
    assert_false(core_is_rebuilding(race_core(world, 1)));
    assert_true(race_core(world, 0)->repair.scrub->peers[1].was_rebuilding);
    assert_false(race_core(world, 0)->repair.scrub->peers[2].was_rebuilding);
    race_world_destroy(world);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    enum columba_error *errors = context;
    errors[call] = message->status.error;
}

/* It cannot judge whether another body came first, or who the members are. */
static void it_acknowledges_nothing(void **state)
{
    (void)state;
    enum columba_error errors[] = {ERR_INTERNAL, ERR_INTERNAL};
    const uint32_t levels[] = {CONSISTENCY_QUORUM, CONSISTENCY_ALL};
    const struct message_member members[] = {{slice_of_text("alice")}};
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 32,
                                   .are_rebuilding = {false, false, true},
                                   .answered = answered,
                                   .context = errors};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    struct race_world *world = race_world_create(&options);
    for (uint64_t call = 0; call < 2; call++) {
        struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
        create.conversation_create.name = slice_of_text(call == 0 ? "garden" : "house");
        create.conversation_create.members = members;
        create.conversation_create.member_count = 1;
        create.conversation_create.consistency = levels[call];
        race_ask(world, 0, call, &create);
        race_settle(world);
    }
    assert_true(core_is_rebuilding(race_core(world, 2)));
    assert_int_equal(errors[0], COLUMBA_OK);
    assert_int_not_equal(errors[1], COLUMBA_OK);
    race_world_destroy(world);
}

/* What it had acknowledged may still be counted by others, who then have its copy for one more. */
static void it_compares_nothing_while_its_old_word_may_count(void **state)
{
    (void)state;
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 32, .are_rebuilding = {true, false, false}};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    struct race_world *world = race_world_create(&options);
    struct core_counters counters;
    repair_order(race_core(world, 0), 0, 0, 0);
    uint32_t timeout_ms = race_core(world, 0)->config.write_timeout_ms;
    for (uint32_t ms = 0; ms + 100 < timeout_ms; ms += 100) {
        race_wait(world, 100);
        race_settle(world);
    }
    race_counters(world, 0, &counters);
    assert_int_equal(counters.comparisons, 0);
    assert_false(streaming_has_passed(&race_core(world, 0)->streaming, 0));
    for (uint32_t ms = 0; ms < 200; ms++) {
        race_wait(world, 1);
        race_settle(world);
    }
    race_counters(world, 0, &counters);
    assert_true(counters.comparisons > 0);
    race_world_destroy(world);
}

static const struct id user = {{1}};
static const struct log_event event = {
    .kind = HAPPENED_MESSAGE, .conversation = {{2}}, .message = {{3}}};

/* The first is rebuilt; `second`: the second as well. */
static struct race_world *lost_world(bool second)
{
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 32, .are_rebuilding = {true, second, false}};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    return race_world_create(&options);
}

static void rebuild_wait(struct race_world *world)
{
    const struct core *rebuilt = race_core(world, 0);
    for (unsigned i = 0; i < 1000 && core_is_rebuilding(rebuilt); i++) {
        race_wait(world, 10);
        race_settle(world);
    }
    assert_false(core_is_rebuilding(rebuilt));
}

/* Both others have it in the user's log, which nobody compares. */
static void what_users_logs_held_comes_back_once(void **state)
{
    (void)state;
    struct race_world *world = lost_world(false);
    for (uint16_t i = 1; i < RACE_NODES; i++) {
        assert_non_null(user_log_append(race_core(world, i), &user, &event, false));
    }
    rebuild_wait(world);
    assert_int_equal(race_core(world, 0)->logs_take.events, 1);
    race_world_destroy(world);
}

/* It came by an older version of the ring, when the others had folded what they had for this one.
 */
static void what_came_before_all_refused_older_versions_comes_as_well(void **state)
{
    (void)state;
    struct race_world *world = lost_world(false);
    struct core *rebuilt = race_core(world, 0);
    rebuilt->config.is_unsettled = true;
    for (unsigned i = 0; i < 1000 && !logs_take_is_done(&rebuilt->logs_take); i++) {
        race_wait(world, 10);
        race_settle(world);
    }
    assert_true(core_is_rebuilding(rebuilt));
    assert_non_null(user_log_append(race_core(world, 1), &user, &event, false));
    core_settle(rebuilt);
    rebuild_wait(world);
    assert_int_equal(rebuilt->logs_take.events, 1);
    race_world_destroy(world);
}

static void logs_wait(struct race_world *world)
{
    const struct logs_take *take = &race_core(world, 0)->logs_take;
    for (unsigned i = 0; i < 1000 && !logs_take_is_done(take); i++) {
        race_wait(world, 10);
        race_settle(world);
    }
    assert_true(logs_take_is_done(take));
}

/* Nothing was compared with it yet. */
static void whose_logs_are_lost_as_well_says_so(void **state)
{
    (void)state;
    struct race_world *world = lost_world(true);
    race_core(world, 0)->config.repair_bytes_per_s = 0;
    race_core(world, 1)->config.repair_bytes_per_s = 0;
    logs_wait(world);
    assert_true(race_core(world, 0)->repair.scrub->peers[1].was_rebuilding);
    assert_false(race_core(world, 0)->repair.scrub->peers[2].was_rebuilding);
    race_world_destroy(world);
}

#define MANY_USERS 1200u
#define USER_EVENTS 200u

static void logs_fill(struct engine *engine)
{
    uint8_t row[5 + USER_EVENTS * LOG_EVENT_BYTES];
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = 0; i < MANY_USERS; i++) {
        const struct id one = {{(uint8_t)(i >> 8), (uint8_t)i, 1}};
        struct writer writer = writer_of(row, sizeof row);
        writer_u8(&writer, USER_LOG_ROW_FORMAT);
        writer_u32(&writer, 1);
        for (uint32_t at = 0; at < USER_EVENTS; at++) {
            const struct id message = {{(uint8_t)at}};
            writer_u8(&writer, HAPPENED_MESSAGE);
            writer_u8(&writer, 0);
            writer_id(&writer, &event.conversation);
            writer_id(&writer, &message);
        }
        struct key_bytes key = local_log_key(token_of_partition(PARTITION_USER, &one), &one, 1);
        engine->table->batch_put(batch, key_slice(&key), writer_done(&writer));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* They are more than it can remember at once. */
static void many_events_come_once_as_well(void **state)
{
    (void)state;
    assert_true(MANY_USERS * USER_EVENTS > RACE_NODES * LOGS_SEEN_MAX); /* in one of the ranges */
    struct race_world *world = lost_world(false);
    for (uint16_t i = 1; i < RACE_NODES; i++) {
        logs_fill(race_engine(world, i));
    }
    logs_wait(world);
    assert_int_equal(race_core(world, 0)->logs_take.events, MANY_USERS * USER_EVENTS);
    race_world_destroy(world);
}

/* ---- who can give ---- */

static uint16_t bit_of(const struct replica_set *replicas, uint16_t node)
{
    return (uint16_t)(1u << replica_set_position(replicas, node));
}

static void one_leaver_that_is_away_is_not_waited_for_and_one_that_is_there_loses_the_range(
    void **state)
{
    two_leave(false);
    cluster_peer_set(&core->cluster, 2, true, true);
    const struct replica_set *replicas = placement_replicas(topology, topology->nodes[1].tokens[0]);
    assert_int_equal(givers_of(core, replicas).gone, bit_of(replicas, 1));
    assert_int_equal(givers_of(core, replicas).losing, bit_of(replicas, 2));
    core->is_rebuilding = true;
    assert_int_equal(givers_of(core, replicas).losing, 0);
    destroy_core(state);
}

/* The first node has lost its data. Three nodes stand in its data centre, and three in another. */
static struct givers givers_with(unsigned here, unsigned there, uint16_t *out_here)
{
    struct ring_cluster *cluster = ring_cluster_create(6);
    static const uint64_t tokens[] = {1, 2, 3, 4, 5, 6};
    struct core_config config;
    for (unsigned i = 0; i < 6; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
        ring_cluster_put(cluster, i, i < 3 ? "dc1" : "dc2", "r1");
    }
    ring_cluster_factor(cluster, "dc1", here);
    ring_cluster_factor(cluster, "dc2", there);
    topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    core_config_defaults(&config);
    config.self = 0;
    config.log_incarnation = 1;
    config.is_rebuilding = true;
    core = core_create(memory_system(), &config, topology);
    const struct replica_set *replicas = placement_replicas(topology, 1);
    const struct givers givers = givers_of(core, replicas);
    *out_here = here == 3 ? bit_of(replicas, 1) | bit_of(replicas, 2) : 0;
    destroy_core(NULL);
    return givers;
}

static void what_a_quorum_here_had_is_needed_and_what_one_of_everywhere_had(void **state)
{
    (void)state;
    uint16_t here;
    struct givers givers = givers_with(3, 3, &here);
    assert_false(givers_cover(&givers, here));
    assert_false(givers_cover(&givers, givers.whole & (uint16_t)~here));
    assert_true(givers_cover(&givers, givers.whole));
    givers = givers_with(1, 0, &here);
    assert_true(givers_cover(&givers, 0)); /* nobody else had it */
}

/* ---- the events that are taken ---- */

static struct id user_of(uint32_t number)
{
    return id_of_name(ID_USER, slice_of(&number, sizeof number));
}

/* A row of the user's log, filed under this token, with events of so many messages from `first` on.
 */
static void log_put(struct engine *engine, const struct id *whose, uint64_t token, uint32_t first,
                    uint32_t count)
{
    uint8_t row[5 + USER_EVENTS * LOG_EVENT_BYTES];
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct writer writer = writer_of(row, sizeof row);
    writer_u8(&writer, USER_LOG_ROW_FORMAT);
    writer_u32(&writer, 1);
    for (uint32_t at = first; at < first + count; at++) {
        writer_u8(&writer, HAPPENED_MESSAGE);
        writer_u8(&writer, 0);
        writer_id(&writer, &event.conversation);
        writer_bytes(&writer, slice_of_text("the message "));
        writer_u32(&writer, at);
    }
    const struct key_bytes key = local_log_key(token, whose, 1 + first);
    engine->table->batch_put(batch, key_slice(&key), writer_done(&writer));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static bool messages_sum(void *context, struct slice key, struct slice row)
{
    struct slice events;
    (void)key;
    assert_true(log_row_events(row, &events));
    for (size_t end = LOG_EVENT_BYTES; end <= events.size; end += LOG_EVENT_BYTES) {
        *(uint64_t *)context += bytes_get_u32_be(events.data + end - 4);
    }
    return true;
}

/* The sum of the numbers of all messages in the logs of the node that is rebuilt. */
static uint64_t logs_sum(struct race_world *world)
{
    static const uint8_t bounds[] = {LOCAL_LOG, LOCAL_LOG + 1};
    struct engine *engine = race_engine(world, 0);
    uint64_t sum = 0;
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .begin = slice_of(bounds, 1),
                                     .end = slice_of(bounds + 1, 1),
                                     .visit = messages_sum,
                                     .context = &sum};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    return sum;
}

/* Node i has the messages 1 + i and 2 + i of each user. Two users stand at the ends of a range. */
static struct race_world *overlapping_logs(uint32_t users)
{
    struct race_world *world = lost_world(false);
    struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
    uint64_t tokens[RACE_NODES];
    for (uint32_t i = 0; i < users; i++) {
        const struct id one = user_of(i);
        const uint64_t token = token_of_partition(PARTITION_USER, &one);
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            log_put(race_engine(world, node), &one, token, 1u + node, 2);
        }
        if (i < RACE_NODES) {
            tokens[i] = token - i;
            ring_cluster_tokens(cluster, i, &tokens[i], 1);
        }
    }
    ring_cluster_factor(cluster, "dc1", RACE_NODES);
    race_ring_set(world, ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    return world;
}

static void every_event_that_it_lacks_comes_once_whichever_message_is_lost(void **state)
{
    (void)state;
    enum { USERS = 12 };
    for (uint32_t lost = 0; lost < 60; lost += 3) {
        struct race_world *world = overlapping_logs(USERS);
        const struct logs_take *take = &race_core(world, 0)->logs_take;
        for (uint32_t steps = 0, ms = 0; !logs_take_is_done(take); ms += 100) {
            assert_true(ms < 20000);
            race_wait(world, 100);
            race_settle_losing(world, &steps, lost);
        }
        assert_int_equal(logs_sum(world), USERS * (1 + 2 + 3 + 4));
        race_world_destroy(world);
    }
}

static void a_log_that_is_filed_under_another_users_token_is_not_taken(void **state)
{
    (void)state;
    struct race_world *world = lost_world(false);
    const uint64_t token = token_of_partition(PARTITION_USER, &user);
    log_put(race_engine(world, 1), &user, token + (UINT64_C(1) << 63), 1, 1);
    for (unsigned i = 0; i < 100; i++) {
        race_wait(world, 100);
        race_settle(world);
    }
    assert_int_equal(logs_sum(world), 0);
    assert_true(core_is_rebuilding(race_core(world, 0)));
    race_world_destroy(world);
}

static void a_user_with_more_events_than_it_can_remember_gets_them_all(void **state)
{
    (void)state;
    enum { EVENTS = (LOGS_SEEN_MAX / USER_EVENTS + 1) * USER_EVENTS };
    struct race_world *world = lost_world(false);
    for (uint32_t first = 0; first < EVENTS; first += USER_EVENTS) {
        log_put(race_engine(world, 1), &user, token_of_partition(PARTITION_USER, &user), first,
                USER_EVENTS);
    }
    logs_wait(world);
    assert_true(logs_sum(world) >= (uint64_t)EVENTS * (EVENTS - 1) / 2);
    race_world_destroy(world);
}

static void logs_come_page_after_page_without_a_pause_and_may_be_taken_anew(void **state)
{
    (void)state;
    enum { USERS = 40 };
    struct race_world *world = overlapping_logs(USERS);
    struct core *rebuilt = race_core(world, 0);
    rebuilt->config.is_unsettled = true;
    for (unsigned round = 0; round < 2; round++) {
        while (!rebuilt->logs_take.is_running) {
            race_settle(world);
            race_wait(world, 100);
        }
        race_settle(world);
        assert_true(logs_take_is_done(&rebuilt->logs_take));
        assert_int_equal(logs_sum(world), USERS * (1 + 2 + 3 + 4));
        core_settle(rebuilt);
    }
    race_world_destroy(world);
}

static struct mended mended;

static void mended_keep(struct core *of, const struct mended *told)
{
    (void)of;
    mended = *told;
}

static void of_rows_that_are_to_be_mended_keys_that_are_none_are_counted_apart(void **state)
{
    (void)state;
    struct race_world *world = lost_world(false);
    const struct key_bytes keys[] = {{.size = 1}, {.size = KEY_PREFIX_BYTES}};
    assert_true(mend_begin(race_core(world, 1), keys, 2, 0, mended_keep));
    race_wait(world, 1);
    race_settle(world);
    assert_true(mended.refused == 2 && mended.failed == 0);
    race_world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(three_of_the_four_others_are_enough, make_core,
                                        destroy_core),
        cmocka_unit_test_setup_teardown(who_lost_its_data_as_well_is_none_of_them, make_core,
                                        destroy_core),
        cmocka_unit_test_setup_teardown(who_takes_a_place_counts_what_it_hears_when_all_know,
                                        make_newcomer, destroy_core),
        cmocka_unit_test_teardown(who_is_gone_has_nothing_to_give, destroy_core),
        cmocka_unit_test_teardown(where_none_is_whole_all_are_heard_but_those_that_were_taken_out,
                                  destroy_core),
        cmocka_unit_test_teardown(two_that_are_decommissioned_are_waited_for, destroy_core),
        cmocka_unit_test(two_at_the_same_time_are_rebuilt_from_the_third),
        cmocka_unit_test(what_users_logs_held_comes_back_once),
        cmocka_unit_test(what_came_before_all_refused_older_versions_comes_as_well),
        cmocka_unit_test(whose_logs_are_lost_as_well_says_so),
        cmocka_unit_test(many_events_come_once_as_well),
        cmocka_unit_test(it_acknowledges_nothing),
        cmocka_unit_test(it_compares_nothing_while_its_old_word_may_count),
        cmocka_unit_test(
            one_leaver_that_is_away_is_not_waited_for_and_one_that_is_there_loses_the_range),
        cmocka_unit_test(what_a_quorum_here_had_is_needed_and_what_one_of_everywhere_had),
        cmocka_unit_test(every_event_that_it_lacks_comes_once_whichever_message_is_lost),
        cmocka_unit_test(a_log_that_is_filed_under_another_users_token_is_not_taken),
        cmocka_unit_test(a_user_with_more_events_than_it_can_remember_gets_them_all),
        cmocka_unit_test(logs_come_page_after_page_without_a_pause_and_may_be_taken_anew),
        cmocka_unit_test(of_rows_that_are_to_be_mended_keys_that_are_none_are_counted_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
