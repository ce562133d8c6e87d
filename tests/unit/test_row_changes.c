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
#include "race_world.h"
#include "races.h"
#include "tests/sim/row_history.h"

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

int main(int argc, char **argv)
{
    races_choose(argc, argv, 400);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_told_is_linearizable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
