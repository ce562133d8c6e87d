/* When a batch of erasures begins. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/state.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/core/task/cleanup/erase_request.h"
#include "tests/unit/node/core/support/race_world.h"

constexpr uint32_t DELAY_MS = 10 * 60 * 1000;
constexpr uint32_t TURN_MS = 500;
/* Each node looks at the queue at least once in this time. */
constexpr uint32_t LOOK_MS = 90 * 1000;

static struct race_world *world;

/* No node compacts, so a batch that has begun does not end. */
static void run(uint32_t ms)
{
    for (uint32_t passed_ms = 0; passed_ms < ms; passed_ms += TURN_MS) {
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            erase_batch_configure(race_core(world, node), DELAY_MS, MIB);
        }
        race_wait(world, TURN_MS);
        race_settle(world);
    }
}

static void erasure_submit(void)
{
    const struct erasure order = {id_of_name(ID_USER, slice_of_text("mallory")),
                                  ERASE_USER_AND_MESSAGES};
    struct erase_request *request = erase_request_start(race_core(world, 0), ERASE_SUBMIT, &order);
    for (uint32_t passed_ms = 0; request->step != ERASE_ANSWERED; passed_ms += TURN_MS) {
        assert_true(passed_ms < LOOK_MS);
        run(TURN_MS);
    }
    assert_int_equal(request->error, COLUMBA_OK);
    erase_request_release(request);
}

static void clocks_set(int32_t ahead_ms)
{
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race_restart(world, node, true, ahead_ms);
    }
}

static bool has_begun(void)
{
    return race_core(world, 0)->erase.batch->head.stage.phase != PHASE_IDLE;
}

static void an_erasure_waits_for_the_delay(void **)
{
    erasure_submit();
    run(DELAY_MS - LOOK_MS);
    assert_false(has_begun());
    run(2 * LOOK_MS);
    assert_true(has_begun());
}

static void an_erasure_does_not_wait_for_the_fast_clock_that_accepted_it(void **)
{
    clocks_set(3 * DELAY_MS);
    erasure_submit();
    clocks_set(0);
    run(LOOK_MS);
    assert_true(has_begun());
}

static int world_begin(void **)
{
    world = race_world_create(&(struct race_options){.fanout_members_max = 100,
                                                     .recent_messages = 32,
                                                     .handles = {0, 1, 2},
                                                     .compares_nothing = true});
    return 0;
}

static int world_end(void **)
{
    race_world_destroy(world);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_begin, world_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_erasure_waits_for_the_delay),
        TEST(an_erasure_does_not_wait_for_the_fast_clock_that_accepted_it),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
