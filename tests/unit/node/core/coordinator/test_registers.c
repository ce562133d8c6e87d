/*
 * Registers are linearizable, in any order of everything that is under way between three cores:
 * reads and changes through all of them, messages lost, nodes started anew, rows that one replica
 * gets from another one (as a repair gives them), clocks that differ. What the answers say together
 * is judged by tests/sim/model/register_history.h.
 *
 *     test_registers [SEED [RACES]]        one race prints what happens in it
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/arena.h"
#include "base/random.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"
#include "ring/token.h"
#include "tests/sim/model/register_history.h"

#define QUESTIONS_MAX 60u
#define STEPS 600u
#define ARENA_BYTES (256u * KIB)

struct race {
    struct random random;
    struct race_world *world;
    struct id id;
    struct register_history history;
    struct register_question questions[QUESTIONS_MAX];
    uint32_t question_count;
    /* An answer is judged by what was told before its own request, not before a later repetition.
     */
    struct register_question requests[STEPS];
    uint32_t request_count;
    uint32_t told; /* answers */
    const char *problem;
};

static uint32_t choose(struct race *race, uint32_t bound)
{
    return (uint32_t)random_below(&race->random, bound);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct race *race = context;
    if (message->type != MESSAGE_REGISTER_STATE || race->problem != NULL) {
        return;
    }
    race->told++;
    race->problem =
        register_history_answer(&race->history, &race->requests[call], &message->register_state);
}

/* A new question, or one that was asked before. */
static void somebody_asks(struct race *race)
{
    uint32_t call = choose(race, QUESTIONS_MAX);
    if (call >= race->question_count) {
        struct id operation = {{1}};
        call = race->question_count;
        operation.bytes[1] = (uint8_t)call;
        uint64_t revision = race->history.told;
        revision -= revision > 0 && choose(race, 10) == 0 ? 1 : 0;
        race->questions[call] = register_question_make(&race->history, &race->id, revision,
                                                       choose(race, 3) > 0 ? &operation : NULL);
        race->question_count += race->question_count < QUESTIONS_MAX - 1 ? 1 : 0;
    }
    const uint32_t request = race->request_count++;
    race->requests[request] = race->questions[call];
    const struct message message = register_question_ask(&race->history, &race->requests[request]);
    race_ask(race->world, (uint16_t)choose(race, RACE_NODES), request, &message);
}

/* What a repair does, without the read before it. */
static void a_row_is_copied(struct race *race)
{
    struct engine *from = race_engine(race->world, (uint16_t)choose(race, RACE_NODES));
    struct engine *to = race_engine(race->world, (uint16_t)choose(race, RACE_NODES));
    struct row_key key = {.token = token_of_partition(PARTITION_REGISTER, &race->id),
                          .partition = race->id,
                          .table = TABLE_REGISTER};
    struct key_bytes bytes = row_key_encode(&key);
    struct memory *memory = memory_system();
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory, ARENA_BYTES);
    if (from->table->get(from, SPACE_ROWS, TIER_ALL, key_slice(&bytes), &arena, &row) ==
        COLUMBA_OK) {
        struct engine_batch *batch = to->table->batch_create(to);
        to->table->batch_merge(batch, key_slice(&bytes), row);
        assert_int_equal(to->table->commit(to, batch, true), COLUMBA_OK);
        to->table->batch_destroy(batch);
        race_note(race->world, "a row is copied");
    }
    arena_clear(&arena);
}

static void step(struct race *race)
{
    uint32_t pick = choose(race, 100);
    uint16_t node = (uint16_t)choose(race, RACE_NODES);
    if (pick < 10) {
        somebody_asks(race);
    } else if (pick < 70) {
        race_deliver_any(race->world, &race->random);
    } else if (pick < 90) {
        race_commit(race->world, node);
    } else if (pick < 92) {
        race_lose_any(race->world, &race->random);
    } else if (pick < 95) {
        a_row_is_copied(race);
    } else if (pick < 99) {
        race_wait(race->world, 1 + choose(race, 12));
    } else {
        race_restart(race->world, node, choose(race, 2) == 0, 0);
    }
}

static const char *race_run(uint64_t seed, FILE *trace, uint64_t *told)
{
    static struct race race;
    race = (struct race){.id = id_of_name(ID_REGISTER, slice_of_text("leader"))};
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 32,
                                   .answered = answered,
                                   .context = &race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = (int32_t)choose(&race, 4000);
    }
    race.world = race_world_create(&options);
    race_settle(race.world);
    for (uint32_t i = 0; i < STEPS && race.problem == NULL; i++) {
        step(&race);
    }
    race_world_destroy(race.world);
    *told += race.told;
    return race.problem;
}

static void what_is_told_is_linearizable(void **state)
{
    (void)state;
    races_play(race_run, 5);
}

/* In this race, a repair brings a state between a promise's read and its write. */
static void a_read_waits_for_a_promise_that_is_being_written(void **state)
{
    (void)state;
    uint64_t told = 0;
    assert_null(race_run(13760, NULL, &told));
}

int main(int argc, char **argv)
{
    races_choose(argc, argv, 1500);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_told_is_linearizable),
        cmocka_unit_test(a_read_waits_for_a_promise_that_is_being_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
