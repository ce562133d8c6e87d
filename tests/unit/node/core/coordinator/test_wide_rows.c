/*
 * An application's rows merge in any order of everything that is under way between three cores:
 * puts, removals and scans through all of them, repeated, lost, with nodes started anew. What the
 * answers say together is judged by tests/sim/model/wide_history.h.
 *
 *     test_wide_rows [SEED [RACES]]        one race prints what happens in it
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/random.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"
#include "tests/sim/model/wide_history.h"

#define QUESTIONS_MAX 60u
#define STEPS 600u

struct asked {
    struct wide_question question;
    uint32_t times;
};

struct race {
    struct random random;
    struct race_world *world;
    struct id partition;
    struct wide_history history;
    struct asked asked[QUESTIONS_MAX];
    uint32_t asked_count;
    uint32_t pages;
    uint32_t acknowledged;
    const char *problem;
};

static uint32_t choose(struct race *race, uint32_t bound)
{
    return (uint32_t)random_below(&race->random, bound);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct race *race = context;
    const struct asked *asked = &race->asked[call];
    if (race->problem != NULL) {
        return;
    }
    if (message->type == MESSAGE_WIDE_PAGE) {
        race->pages++;
        race->problem = wide_history_page(&race->history, &asked->question, &message->wide_page);
    } else if (asked->question.write != 0 && message->status.error == COLUMBA_OK) {
        race->acknowledged++;
        wide_history_acknowledged(&race->history, &asked->question, 0);
    } else if (asked->question.write != 0 && asked->times == 1 &&
               !message->status.outcome_unknown) {
        wide_history_refused(&race->history, &asked->question);
    }
}

static struct wide_question question_make(struct race *race)
{
    uint8_t row = (uint8_t)choose(race, 3);
    if (choose(race, 3) > 0) {
        return wide_question_write(&race->history, row, choose(race, 3) == 0,
                                   race_unix_ms(race->world) - choose(race, 30));
    }
    return (struct wide_question){.row = row,
                                  .end = (uint8_t)(row + 1 + choose(race, 3)),
                                  .backwards = choose(race, 2) == 0,
                                  .limit = choose(race, 3)};
}

/* A new question, or a write that was asked for before. */
static void somebody_asks(struct race *race)
{
    uint32_t call = choose(race, QUESTIONS_MAX);
    if (call >= race->asked_count || race->asked[call].question.write == 0) {
        if (race->asked_count == QUESTIONS_MAX) {
            return;
        }
        call = race->asked_count++;
        race->asked[call] = (struct asked){.question = question_make(race)};
    }
    struct asked *asked = &race->asked[call];
    const struct message message =
        wide_question_ask(&race->history, &asked->question, &race->partition);
    asked->times++;
    race_ask(race->world, (uint16_t)choose(race, RACE_NODES), call, &message);
}

static void step(struct race *race)
{
    uint32_t pick = choose(race, 100);
    uint16_t node = (uint16_t)choose(race, RACE_NODES);
    if (pick < 10) {
        somebody_asks(race);
    } else if (pick < 70) {
        race_deliver_any(race->world, &race->random);
    } else if (pick < 93) {
        race_commit(race->world, node);
    } else if (pick < 95) {
        race_lose_any(race->world, &race->random);
    } else if (pick < 99) {
        race_wait(race->world, 1 + choose(race, 12));
    } else {
        race_restart(race->world, node, choose(race, 2) == 0, 0);
    }
}

static const char *race_run(uint64_t seed, FILE *trace, uint64_t *told)
{
    static struct race race;
    race = (struct race){.partition = id_of_name(ID_WIDE, slice_of_text("rows"))};
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 32,
                                   .answered = answered,
                                   .context = &race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    race.world = race_world_create(&options);
    race_settle(race.world);
    for (uint32_t i = 0; i < STEPS && race.problem == NULL; i++) {
        step(&race);
    }
    race_world_destroy(race.world);
    *told += race.pages + race.acknowledged;
    return race.problem;
}

static void what_is_told_fits_together(void **state)
{
    (void)state;
    races_play(race_run, 10);
}

int main(int argc, char **argv)
{
    races_choose(argc, argv, 1000);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_told_fits_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
