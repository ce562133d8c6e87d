/*
 * Of users who make a conversation of one name, one does: in any order of everything that is under
 * way between three cores, with messages lost and nodes started anew, no other is told that it is
 * made, or is found in it. The same holds for services that name no user. And a block that races
 * with the creation of a named direct conversation holds there. An addition that loses a race
 * with a later removal stays lost, though one replica has taken it.
 *
 *     test_makers [SEED [RACES]]        one race prints what happens in it
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/hlc.h"
#include "base/id.h"
#include "base/random.h"
#include "proto/act.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"
#include "ring/consistency.h"

#define USERS 3u
#define STEPS 150u
/* Longer than anything that is under way takes to fail. */
#define CALM_MS 10000u
/* For a ballot that was too low at first. */
#define PAUSES_MS 100u
#define MOMENTS 20u

static const char *const names[USERS] = {"ann", "ben", "cid"};

/* A call's number is its user's, and how many came before. */
struct race {
    struct random random;
    struct race_world *world;
    uint64_t calls;
    unsigned makers; /* a bit for each user who was told OK */
    uint32_t member_count;
    bool are_services;
    enum columba_error errors[3]; /* of the race with a block */
};

static uint32_t choose(struct race *race, uint32_t bound)
{
    return (uint32_t)random_below(&race->random, bound);
}

static void answered(void *context, uint64_t number, const struct message *message)
{
    struct race *race = context;
    if (message->type == MESSAGE_MEMBERS) {
        race->member_count = message->members.row_count;
    } else if (message->status.error == COLUMBA_OK) {
        race->makers |= 1u << number % USERS;
    }
}

static void user_makes(struct race *race, uint32_t who)
{
    const struct slice by = slice_of_text(names[who]);
    const struct id user = id_of_name(ID_USER, by);
    const struct message create = {
        .type = MESSAGE_CONVERSATION_CREATE,
        .conversation_create = {.name = slice_of_text("club"), .by = by}};
    const struct message_member member = {by};
    const struct message create_for = {.type = MESSAGE_CONVERSATION_CREATE,
                                       .conversation_create = {.name = slice_of_text("club"),
                                                               .members = &member,
                                                               .member_count = 1,
                                                               .called = 1 + who,
                                                               .if_exists = IF_EXISTS_FAIL}};
    const uint16_t node = (uint16_t)choose(race, RACE_NODES);
    const uint64_t number = race->calls++ * USERS + who;
    if (race->are_services) {
        race_ask(race->world, node, number, &create_for);
    } else {
        race_ask_as(race->world, node, number, &create, &user);
    }
}

static void step(struct race *race)
{
    uint32_t pick = choose(race, 100);
    uint16_t node = (uint16_t)choose(race, RACE_NODES);
    if (pick < 6) {
        user_makes(race, choose(race, USERS));
    } else if (pick < 72) {
        race_deliver_any(race->world, &race->random);
    } else if (pick < 92) {
        race_commit(race->world, node);
    } else if (pick < 95) {
        race_lose_any(race->world, &race->random);
    } else if (pick < 99) {
        race_wait(race->world, 1 + choose(race, 12));
    } else {
        race_restart(race->world, node, choose(race, 2) == 0, 0);
    }
}

static void time_pass(struct race *race, uint32_t ms)
{
    for (unsigned i = 0; i < MOMENTS; i++) {
        race_settle(race->world);
        race_wait(race->world, ms / MOMENTS);
    }
    race_settle(race->world);
}

/* Whoever has got the name can finish what was begun. */
static void all_try_again(struct race *race)
{
    const struct message read = {
        .type = MESSAGE_MEMBERS_READ,
        .members_read = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("club")),
                         .consistency = CONSISTENCY_ALL}};
    time_pass(race, CALM_MS);
    for (uint32_t who = 0; who < USERS; who++) {
        user_makes(race, who);
        time_pass(race, PAUSES_MS);
    }
    race_ask(race->world, 0, race->calls * USERS, &read);
    race_settle(race->world);
}

static const char *race_run(uint64_t seed, FILE *trace, uint64_t *tried)
{
    struct race race = {.are_services = seed % 2 == 1};
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 1024,
                                   .compares_nothing = true,
                                   .answered = answered,
                                   .context = &race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = (int32_t)choose(&race, 4000);
    }
    race.world = race_world_create(&options);
    for (uint32_t i = 0; i < STEPS; i++) {
        step(&race);
    }
    *tried += race.calls;
    all_try_again(&race);
    race_world_destroy(race.world);
    if (race.makers == 0) {
        return "nobody could make it";
    }
    return __builtin_popcount(race.makers) > 1 || race.member_count != 1 ? "two have made it"
                                                                         : NULL;
}

static void one_makes_it(void **state)
{
    (void)state;
    races_play(race_run, 2);
}

enum block_call { CALL_CREATE, CALL_BLOCK, CALL_SEND };

static void block_answered(void *context, uint64_t number, const struct message *message)
{
    struct race *race = context;
    race->errors[number] = message->status.error;
}

static void progress(struct race *race, uint32_t steps)
{
    for (uint32_t i = 0; i < steps; i++) {
        if (choose(race, 4) == 0) {
            race_commit(race->world, (uint16_t)choose(race, RACE_NODES));
        } else {
            race_deliver_any(race->world, &race->random);
        }
    }
}

static void blocked_user_sends(struct race *race)
{
    uint8_t bytes[128];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = race_unix_ms(race->world),
                                    .sender = slice_of_text("ben"),
                                    .body = slice_of_text("hello")};
    const struct id sender = id_of_name(ID_USER, content.sender);
    content_encode(&content, bytes);
    const struct message send = {
        .type = MESSAGE_SEND,
        .send = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("club")),
                 .message = message_id_make(content.created_at_ms, 1, &sender),
                 .content = slice_of(bytes, content_size(&content))}};
    race_ask(race->world, (uint16_t)choose(race, RACE_NODES), CALL_SEND, &send);
    time_pass(race, PAUSES_MS);
}

static const char *block_race_run(uint64_t seed, FILE *trace, uint64_t *tried)
{
    struct race race = {.errors = {ERR_TIMEOUT, ERR_TIMEOUT, ERR_TIMEOUT}};
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 1024,
                                   .compares_nothing = true,
                                   .answered = block_answered,
                                   .context = &race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    race.world = race_world_create(&options);
    const struct message_member members[] = {{slice_of_text("ann")}, {slice_of_text("ben")}};
    const struct message create = {
        .type = MESSAGE_CONVERSATION_CREATE,
        .conversation_create = {.name = slice_of_text("club"),
                                .members = members,
                                .member_count = 2,
                                .by = slice_of_text(seed % 2 == 0 ? "" : "ann")}};
    const struct message block = {
        .type = MESSAGE_CONTACT_SET,
        .contact_set = {members[0].name, members[1].name, .rule = CONTACT_BLOCKED}};
    race_ask(race.world, 0, CALL_CREATE, &create);
    progress(&race, choose(&race, STEPS));
    race_ask(race.world, 1, CALL_BLOCK, &block);
    progress(&race, 2 * STEPS);
    time_pass(&race, PAUSES_MS);
    blocked_user_sends(&race);
    *tried += 1;
    time_pass(&race, CALM_MS);
    race_world_destroy(race.world);
    if (race.errors[CALL_CREATE] != COLUMBA_OK || race.errors[CALL_BLOCK] != COLUMBA_OK) {
        return "a call fails without a fault";
    }
    return race.errors[CALL_SEND] == ERR_NOT_ALLOWED ? NULL : "the blocked user is not refused";
}

static void a_block_holds_in_a_conversation_that_is_being_created(void **state)
{
    (void)state;
    races_play(block_race_run, 0);
}

enum removal_call { CALL_OTHER, CALL_REMOVE };

static void removal_answered(void *context, uint64_t number, const struct message *message)
{
    struct race *race = context;
    if (message->type == MESSAGE_MEMBERS) {
        race->member_count = message->members.row_count;
    } else {
        race->errors[number] = message->status.error;
    }
}

static const char *removal_race_run(uint64_t seed, FILE *trace, uint64_t *tried)
{
    struct race race = {0};
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 1024,
                                   .compares_nothing = true,
                                   .answered = removal_answered,
                                   .context = &race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = (int32_t)choose(&race, 100);
    }
    race.world = race_world_create(&options);
    const struct id club = id_of_name(ID_CONVERSATION, slice_of_text("club"));
    const struct message_member members[] = {
        {slice_of_text("ann")}, {slice_of_text("ben")}, {slice_of_text("eve")}};
    race_ask(race.world, 0, CALL_OTHER,
             &(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                               .conversation_create = {.name = slice_of_text("club"),
                                                       .members = members,
                                                       .member_count = 3}});
    time_pass(&race, CALM_MS);
    struct message change = {
        .type = MESSAGE_MEMBERS_CHANGE,
        .members_change = {.conversation = club,
                           .kind = ACT_ADD,
                           .members = &members[2],
                           .member_count = 1,
                           .called = hlc_of_unix_ms(race_unix_ms(race.world))}};
    race_ask(race.world, 0, CALL_OTHER, &change);
    change.members_change.kind = ACT_REMOVE;
    change.members_change.called++;
    race_ask(race.world, 1, CALL_REMOVE, &change);
    progress(&race, 2 * STEPS);
    time_pass(&race, CALM_MS);
    race_ask(
        race.world, 2, CALL_OTHER,
        &(struct message){.type = MESSAGE_MEMBERS_READ,
                          .members_read = {.conversation = club, .consistency = CONSISTENCY_ALL}});
    race_settle(race.world);
    race_world_destroy(race.world);
    const bool is_removed = race.errors[CALL_REMOVE] == COLUMBA_OK;
    *tried += is_removed ? 1 : 0;
    return is_removed && race.member_count != 2 ? "the earlier addition has won" : NULL;
}

static void an_addition_that_lost_a_race_undoes_no_removal(void **state)
{
    (void)state;
    races_play(removal_race_run, 0);
}

int main(int argc, char **argv)
{
    races_choose(argc, argv, 500);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_makes_it),
        cmocka_unit_test(an_addition_that_lost_a_race_undoes_no_removal),
        cmocka_unit_test(a_block_holds_in_a_conversation_that_is_being_created)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
