/* Changes of one conversation's members that come to a coordinator at once, or late. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/core/state.h"
#include "proto/act.h"
#include "tests/unit/node/core/support/race_world.h"

/* Far more than an act is tried. */
#define CROWD 30u

static struct race_world *world;
static unsigned done, stale, answers;

static void answered(void *context, uint64_t number, const struct message *message)
{
    (void)context;
    (void)number;
    answers++;
    done += message->status.error == COLUMBA_OK;
    stale += message->status.error == ERR_STALE_MEMBERS;
}

static void club_make(void)
{
    const struct message_member owner = {slice_of_text("owner")};
    const struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                                   .conversation_create = {.name = slice_of_text("club"),
                                                           .members = &owner,
                                                           .member_count = 1}};
    world = race_world_create(&(struct race_options){.fanout_members_max = 100,
                                                     .recent_messages = 1024,
                                                     .handles = {0, 1, 2},
                                                     .answered = answered});
    race_ask(world, 0, 0, &create);
    race_settle(world);
    done = stale = answers = 0;
}

static void crowd_adds(void)
{
    club_make();
    for (unsigned i = 1; i <= CROWD; i++) {
        char name[16];
        snprintf(name, sizeof name, "guest%u", i);
        const struct message_member guest = {slice_of_text(name)};
        const struct message add = {
            .type = MESSAGE_MEMBERS_CHANGE,
            .members_change = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("club")),
                               .kind = ACT_ADD,
                               .members = &guest,
                               .member_count = 1}};
        race_ask(world, 0, i, &add);
    }
}

/* Each write is stored before the next one arrives, which therefore meets a newer version. */
static void run_until_answered(unsigned count)
{
    for (unsigned i = 0; answers < count; i++) {
        assert_true(i < 100000);
        if (race_parcels(world) > 0) {
            race_deliver(world, 0);
        }
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            race_commit(world, node);
        }
    }
}

static void all_come_true_at_their_first_asking(void **state)
{
    (void)state;
    crowd_adds();
    run_until_answered(CROWD);
    assert_int_equal(done, CROWD);
    race_world_destroy(world);
}

/* Halfway nothing arrives any more, and who has the turn runs out of time. */
static void nobody_waits_long_behind_one_that_is_stuck(void **state)
{
    (void)state;
    crowd_adds();
    run_until_answered(CROWD / 2);
    const struct core_config *config = &race_core(world, 0)->config;
    for (uint32_t ms = 0; ms < 2 * (config->write_timeout_ms + config->read_timeout_ms); ms += 10) {
        race_wait(world, 10);
    }
    assert_int_equal(answers, CROWD);
    assert_true(stale > 0);
    race_world_destroy(world);
}

static bool guest_is_changed(enum act_kind kind, uint64_t asked_ms)
{
    const struct message_member guest = {slice_of_text("guest")};
    const struct message change = {
        .type = MESSAGE_MEMBERS_CHANGE,
        .members_change = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("club")),
                           .kind = kind,
                           .members = &guest,
                           .member_count = 1,
                           .called = hlc_of_unix_ms(asked_ms)}};
    done = 0;
    race_ask_by(world, 0, 1, &change, asked_ms);
    race_settle(world);
    return done == 1;
}

static void a_request_that_was_held_up_undoes_nothing(void **state)
{
    (void)state;
    club_make();
    race_wait(world, 100);
    const uint64_t first_ms = race_unix_ms(world);
    race_wait(world, 2500);
    assert_true(guest_is_changed(ACT_ADD, first_ms)); /* late, but nothing has happened since */
    race_wait(world, 100);
    assert_true(guest_is_changed(ACT_REMOVE, race_unix_ms(world)));
    assert_false(guest_is_changed(ACT_ADD, first_ms));
    race_wait(world, 100);
    assert_true(guest_is_changed(ACT_ADD, race_unix_ms(world)));
    race_world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_come_true_at_their_first_asking),
        cmocka_unit_test(nobody_waits_long_behind_one_that_is_stuck),
        cmocka_unit_test(a_request_that_was_held_up_undoes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
