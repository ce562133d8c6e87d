/*
 * A row that is changed on conditions is linearizable, in any order of everything that is under way
 * between three cores: through all of them, with messages lost, nodes started anew, and clocks that
 * differ by more than they follow each other.
 *
 *     test_row_changes [SEED [RACES]]        one race prints what happens in it
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/random.h"
#include "proto/wide.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"
#include "tests/sim/model/row_history.h"

#define QUESTIONS_MAX 40u
#define STEPS 2500u

struct race {
    struct random random;
    struct race_world *world;
    struct row_history history;
    struct row_question questions[QUESTIONS_MAX];
    bool is_answered[QUESTIONS_MAX];
    uint32_t question_count;
    uint64_t now; /* counts what is asked and answered */
    const char *problem;
};

static uint32_t choose(struct race *race, uint32_t bound)
{
    return (uint32_t)random_below(&race->random, bound);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct race *race = context;
    assert_false(race->is_answered[call]);
    race->is_answered[call] = true;
    const char *problem =
        row_history_answer(&race->history, &race->questions[call], message, ++race->now);
    race->problem = race->problem != NULL ? race->problem : problem;
}

static void somebody_asks(struct race *race)
{
    if (race->question_count == QUESTIONS_MAX) {
        return;
    }
    const uint32_t call = race->question_count++;
    race->questions[call] = row_question_make(&race->history, choose(race, 1u << 30), ++race->now);
    const struct message message = row_question_ask(&race->questions[call]);
    race_ask(race->world, (uint16_t)choose(race, RACE_NODES), call, &message);
}

static void step(struct race *race)
{
    uint32_t pick = choose(race, 1000);
    uint16_t node = (uint16_t)choose(race, RACE_NODES);
    if (pick < 12) {
        somebody_asks(race);
    } else if (pick < 750) {
        race_deliver_any(race->world, &race->random);
    } else if (pick < 950) {
        race_commit(race->world, node);
    } else if (pick < 965) {
        race_lose_any(race->world, &race->random);
    } else if (pick < 997) {
        race_wait(race->world, 1 + choose(race, 60));
    } else {
        race_restart(race->world, node, choose(race, 2) == 0, (int32_t)choose(race, 9000));
    }
}

static const char *race_judge(struct race *race)
{
    for (uint32_t i = 0; i < race->question_count; i++) {
        if (!race->is_answered[i]) {
            answered(race, i, NULL);
        }
    }
    return race->problem == NULL && row_history_find_break(&race->history) != NULL
               ? "what was told of the row has no order"
               : race->problem;
}

static const char *race_run(uint64_t seed, FILE *trace, uint64_t *changes)
{
    static struct race race;
    race = (struct race){.problem = NULL};
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 32,
                                   .answered = answered,
                                   .context = &race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = (int32_t)choose(&race, 9000);
    }
    race.world = race_world_create(&options);
    race_settle(race.world);
    for (uint32_t i = 0; i < STEPS && race.problem == NULL; i++) {
        step(&race);
    }
    race_world_destroy(race.world);
    const char *problem = race_judge(&race);
    *changes += race.history.changes;
    row_history_clear(&race.history);
    return problem;
}

static void what_is_told_is_linearizable(void **state)
{
    (void)state;
    races_play(race_run, 3);
}

/* ---- one after the other ---- */

static struct {
    enum columba_error error;
    bool was_changed;
    uint32_t rows;
} told;

static void told_note(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    const bool is_page = message->type == MESSAGE_WIDE_PAGE;
    told.error = is_page ? COLUMBA_OK : message->status.error;
    told.was_changed = is_page && message->wide_page.was_changed;
    told.rows = is_page ? message->wide_page.row_count : 0;
}

static struct race_world *calm_world(void)
{
    struct race_world *world = race_world_create(&(struct race_options){.fanout_members_max = 100,
                                                                        .recent_messages = 32,
                                                                        .handles = {0, 1, 2},
                                                                        .answered = told_note});
    race_settle(world);
    return world;
}

/* So many columns like this one, named "a", "b", … */
static void change_ask(struct race_world *world, struct wide_column column, unsigned count,
                       enum wide_presence presence)
{
    static uint8_t bytes[8 * WIDE_VALUE_MAX_BYTES];
    struct writer columns = writer_of(bytes, sizeof bytes);
    for (unsigned i = 0; i < count; i++) {
        column.name = slice_of(&"abcdefg"[i], 1);
        wide_column_write(&columns, &column);
    }
    const struct message message = {
        .type = MESSAGE_WIDE_CHANGE,
        .wide_change = {.partition = id_of_name(ID_WIDE, slice_of_text("locks")),
                        .key = slice_of_text("night"),
                        .columns = writer_done(&columns),
                        .presence = presence}};
    race_ask(world, 0, 0, &message);
}

static void who_is_refused_is_shown_the_lease_that_was_in_the_way(void **state)
{
    (void)state;
    const struct wide_column lease = {.kind = WIDE_LAST, .expires_ms = 1000};
    for (uint32_t wait_ms = 980; wait_ms < 1000; wait_ms++) {
        struct race_world *world = calm_world();
        change_ask(world, lease, 1, WIDE_IS_ABSENT);
        race_settle(world);
        assert_true(told.was_changed);
        race_wait(world, wait_ms);
        race_settle(world);
        change_ask(world, lease, 1, WIDE_IS_ABSENT);
        for (unsigned i = 0; i < 30 && race_parcels(world) > 0; i++) {
            race_deliver(world, 0);
            race_wait(world, 1);
        }
        race_settle(world);
        assert_int_equal(told.error, COLUMBA_OK);
        assert_int_equal(told.rows, 1);
        race_world_destroy(world);
    }
}

/* The row would stay small, but its register could not be read any more. */
static void columns_that_would_lose_count_as_well(void **state)
{
    (void)state;
    static const uint8_t large[WIDE_VALUE_MAX_BYTES];
    struct race_world *world = calm_world();
    change_ask(world, (struct wide_column){.kind = WIDE_FIRST}, 6, WIDE_IS_EITHER);
    race_settle(world);
    assert_true(told.was_changed);
    change_ask(world,
               (struct wide_column){.kind = WIDE_FIRST, .value = slice_of(large, sizeof large)}, 6,
               WIDE_IS_EITHER);
    race_settle(world);
    assert_int_equal(told.error, ERR_TOO_LARGE);
    race_world_destroy(world);
}

int main(int argc, char **argv)
{
    races_choose(argc, argv, 400);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_told_is_linearizable),
        cmocka_unit_test(who_is_refused_is_shown_the_lease_that_was_in_the_way),
        cmocka_unit_test(columns_that_would_lose_count_as_well),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
