/*
 * A purge loses no element of a set and brings none back, in any order of everything that is under
 * way between three cores. tests/sim/model/set_history.h judges the answers.
 *
 *     test_row_purges [SEED [RACES]]        one race prints what happens in it
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/hlc.h"
#include "base/random.h"
#include "proto/wide.h"
#include "ring/consistency.h"
#include "tests/sim/model/set_history.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"

#define QUESTIONS_MAX 160U
#define STEPS 8000U

struct race {
    struct random random;
    struct race_world *world;
    struct set_history history;
    struct set_question questions[QUESTIONS_MAX + 1];
    uint32_t question_count;
    uint64_t purges; /* by nodes that have restarted since */
    const char *problem;
};

static uint32_t choose(struct race *race, uint32_t bound)
{
    return (uint32_t)random_below(&race->random, bound);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct race *race = context;
    const char *problem = set_history_answer(&race->history, &race->questions[call], message);
    race->problem = race->problem != NULL ? race->problem : problem;
}

static void ask(struct race *race, struct set_question question)
{
    const uint32_t call = race->question_count++;
    race->questions[call] = question;
    const struct message message = set_question_ask(&race->history, &question);
    race_ask(race->world, (uint16_t)choose(race, RACE_NODES), call, &message);
}

static uint64_t purges_of(const struct race *race, uint16_t node)
{
    struct core_counters counters;
    race_counters(race->world, node, &counters);
    return counters.row_purges;
}

static struct race the_race;

/* While a replica's read of its row is on its way, everything else finishes. */
static void others_overtake(void)
{
    race_settle(the_race.world);
}

static void step(struct race *race)
{
    const uint32_t pick = choose(race, 2000);
    const uint16_t node = (uint16_t)choose(race, RACE_NODES);
    if (pick < 40 && race->question_count < QUESTIONS_MAX) {
        const uint64_t unix_ms = race_unix_ms(race->world) - choose(race, 20U << choose(race, 7));
        ask(race, set_question_make(&race->history, &race->random, unix_ms));
    } else if (pick < 80 && race_parcels(race->world) > 0) {
        race_deliver_late(race->world, choose(race, race_parcels(race->world)), others_overtake);
    } else if (pick < 1550) {
        race_deliver_any(race->world, &race->random);
    } else if (pick < 1950) {
        race_commit(race->world, node);
    } else if (pick < 1956) {
        race_lose_any(race->world, &race->random);
    } else if (pick < 1999) {
        race_wait(race->world, 1 + choose(race, 20));
    } else {
        race->purges += purges_of(race, node);
        race_restart(race->world, node, choose(race, 2) == 0, 0);
    }
}

static const char *race_run(uint64_t seed, FILE *trace, uint64_t *purges)
{
    struct race *race = &the_race;
    *race = (struct race){.history.writes_at_one = true};
    random_init(&race->random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 32,
                                   .answered = answered,
                                   .context = race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    race->world = race_world_create(&options);
    race_settle(race->world);
    for (uint32_t i = 0; i < STEPS && race->problem == NULL; i++) {
        step(race);
    }
    race_settle(race->world);
    ask(race, set_question_audit(&race->history));
    race_settle(race->world);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        race->purges += purges_of(race, i);
    }
    race_world_destroy(race->world);
    *purges += race->purges;
    return race->problem;
}

static void a_set_keeps_exactly_its_live_elements(void **state)
{
    (void)state;
    races_play(race_run, 1);
}

/* ---- a write that a replica has judged, but not stored, when the fence comes ---- */

enum { CALL_OTHER, CALL_EARLY, CALL_READ };

static struct {
    enum consistency level;
    bool is_acknowledged;
    bool is_shown;
} early;

static void early_answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    if (call == CALL_EARLY) {
        early.is_acknowledged = message->status.error == COLUMBA_OK;
        assert_true(early.level == CONSISTENCY_ONE || !message->status.outcome_unknown);
    } else if (call == CALL_READ) {
        assert_int_equal(message->type, MESSAGE_WIDE_PAGE);
        early.is_shown = message->wide_page.row_count == 1;
    }
}

static void column_write(uint64_t call, const struct wide_column *column, uint64_t age_ms)
{
    static uint8_t buffer[WIDE_VALUE_MAX_BYTES + KIB];
    struct writer columns = writer_of(buffer, sizeof buffer);
    wide_column_write(&columns, column);
    const struct message write = {
        .type = MESSAGE_WIDE_WRITE,
        .wide_write = {.partition = id_of_name(ID_WIDE, slice_of_text("rows")),
                       .key = slice_of_text("row"),
                       .columns = writer_done(&columns),
                       .stamp = hlc_of_unix_ms(race_unix_ms(the_race.world) - age_ms),
                       .consistency = call == CALL_EARLY ? early.level : CONSISTENCY_ALL}};
    race_ask(the_race.world, call == CALL_EARLY ? 1 : 0, call, &write);
}

/* The early write's parcels begin at `first`. */
static void one_replica_gets_it_late(uint32_t first)
{
    struct race_world *world = the_race.world;
    while (race_parcels(world) > first + 1) {
        if (!race_lose(world, first)) {
            assert_true(race_lose(world, first + 1));
        }
    }
    race_deliver_late(world, first, others_overtake);
}

static void it_overtakes_the_purge(uint32_t first)
{
    while (race_parcels(the_race.world) > first) {
        race_deliver(the_race.world, first);
    }
}

/* The early write comes so many steps into a purge. False: the purge was over by then. */
static bool early_write_races(uint32_t steps)
{
    static const uint8_t value[WIDE_VALUE_MAX_BYTES];
    const struct race_options options = {.fanout_members_max = 100,
                                         .recent_messages = 32,
                                         .handles = {0, 1, 2},
                                         .answered = early_answered};
    struct race_world *world = the_race.world = race_world_create(&options);
    race_settle(world);
    struct wide_column large = {.kind = WIDE_LAST,
                                .expires_ms = 1,
                                .name = slice_of_text("expired"),
                                .value = slice_of(value, sizeof value)};
    column_write(CALL_OTHER, &large, 100);
    race_settle(world);
    large.name = slice_of_text("too much");
    column_write(CALL_OTHER, &large, 0);
    for (uint32_t i = 0; i < steps; i++) {
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            race_commit(world, node);
        }
        if (race_parcels(world) > 0) {
            race_deliver(world, 0);
        }
    }
    const bool is_purging = purges_of(&the_race, 0) == 0;
    const uint32_t before = race_parcels(world);
    const struct slice name = slice_of_text("w");
    column_write(CALL_EARLY, &(struct wide_column){.kind = WIDE_LAST, .name = name}, 200);
    (early.level == CONSISTENCY_ONE ? one_replica_gets_it_late : it_overtakes_the_purge)(before);
    race_settle(world);
    const struct message read = {
        .type = MESSAGE_WIDE_READ,
        .wide_read = {.partition = id_of_name(ID_WIDE, slice_of_text("rows")),
                      .names = slice_of_text("\001w"),
                      .consistency = CONSISTENCY_ALL}};
    race_ask(world, 2, CALL_READ, &read);
    race_settle(world);
    assert_int_equal(purges_of(&the_race, 0), 1);
    race_world_destroy(world);
    return is_purging;
}

static void each_step_race(enum consistency level)
{
    early.level = level;
    uint32_t kept = 0;
    uint32_t steps = 0;
    for (bool is_purging = true; is_purging; steps++) {
        early.is_acknowledged = false;
        is_purging = early_write_races(steps);
        assert_int_equal(early.is_shown, early.is_acknowledged);
        kept += early.is_shown;
    }
    assert_in_range(kept, 1, steps - 1);
}

static void a_write_at_one_is_kept_or_rejected_at_each_step_of_a_purge(void **state)
{
    (void)state;
    each_step_race(CONSISTENCY_ONE);
}

static void a_write_that_only_one_replica_takes_before_its_fence_is_acknowledged(void **state)
{
    (void)state;
    each_step_race(CONSISTENCY_QUORUM);
}

int main(int argc, char **argv)
{
    races_choose(argc, argv, 100);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_set_keeps_exactly_its_live_elements),
        cmocka_unit_test(a_write_at_one_is_kept_or_rejected_at_each_step_of_a_purge),
        cmocka_unit_test(a_write_that_only_one_replica_takes_before_its_fence_is_acknowledged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
