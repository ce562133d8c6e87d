/*
 * Whoever is told that a member is removed can rely on it: in any order of everything that is under
 * way between three cores, with messages lost, nodes started anew and other changes of the members
 * at the same time, nothing that the member sends after that is taken.
 *
 *     test_removed_member [SEED [RACES]]        one race prints what happens in it
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/id.h"
#include "base/random.h"
#include "proto/act.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"

#define CALLS_MAX 200u
#define STEPS 500u
#define REFUSED_ENOUGH 4u

enum call_kind { CALL_OTHER, CALL_REMOVE, CALL_SEND };

struct call {
    enum call_kind kind;
    bool is_late; /* asked when the member was known to be removed */
};

struct race {
    struct random random;
    struct race_world *world;
    struct id conversation;
    struct call calls[CALLS_MAX];
    uint32_t call_count;
    bool is_removed; /* somebody was told so */
    uint32_t refused;
    const char *problem;
};

static uint32_t choose(struct race *race, uint32_t bound)
{
    return (uint32_t)random_below(&race->random, bound);
}

static void answered(void *context, uint64_t number, const struct message *message)
{
    struct race *race = context;
    const struct call *call = &race->calls[number];
    assert_int_equal(message->type, MESSAGE_STATUS);
    bool is_taken = message->status.error == COLUMBA_OK;
    race_note(race->world, "  question %u was answered", (unsigned)number);
    race->is_removed = race->is_removed || (call->kind == CALL_REMOVE && is_taken);
    if (call->kind == CALL_SEND && call->is_late) {
        race->refused += is_taken ? 0 : 1;
        race->problem = is_taken ? "who had been removed sent a message" : race->problem;
    }
}

static void ask(struct race *race, enum call_kind kind, const struct message *message)
{
    if (race->call_count < CALLS_MAX) {
        race_note(race->world, "  question %u", race->call_count);
        race->calls[race->call_count] = (struct call){.kind = kind, .is_late = race->is_removed};
        race_ask(race->world, (uint16_t)choose(race, RACE_NODES), race->call_count++, message);
    }
}

static void somebody_changes(struct race *race, enum call_kind kind, enum act_kind act,
                             const char *name)
{
    const struct message_member member = {slice_of_text(name)};
    const struct message message = {.type = MESSAGE_MEMBERS_CHANGE,
                                    .members_change = {.conversation = race->conversation,
                                                       .kind = act,
                                                       .members = &member,
                                                       .member_count = 1}};
    ask(race, kind, &message);
}

static void guest_sends(struct race *race)
{
    const struct id guest = id_of_name(ID_USER, slice_of_text("guest"));
    uint8_t buffer[64];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = RACE_START_UNIX_MS,
                                    .sender = slice_of_text("guest"),
                                    .body = slice_of_text("hello")};
    content_encode(&content, buffer);
    const struct message message = {
        .type = MESSAGE_SEND,
        .send = {.conversation = race->conversation,
                 .message = message_id_make(race_unix_ms(race->world), race->call_count, &guest),
                 .content = slice_of(buffer, content_size(&content))}};
    ask(race, CALL_SEND, &message);
}

static void step(struct race *race)
{
    static const char *const others[] = {"ann", "ben", "cid"};
    uint32_t pick = choose(race, 100);
    uint16_t node = (uint16_t)choose(race, RACE_NODES);
    if (pick < 2) {
        if (!race->is_removed) {
            somebody_changes(race, CALL_REMOVE, ACT_REMOVE, "guest");
        }
    } else if (pick < 4) {
        somebody_changes(race, CALL_OTHER, choose(race, 2) == 0 ? ACT_ADD : ACT_REMOVE,
                         others[choose(race, 3)]);
    } else if (pick < 7) {
        guest_sends(race);
    } else if (pick < 74) {
        race_deliver_any(race->world, &race->random);
    } else if (pick < 94) {
        race_commit(race->world, node);
    } else if (pick < 96) {
        race_lose_any(race->world, &race->random);
    } else if (pick < 99) {
        race_wait(race->world, 1 + choose(race, 12));
    } else {
        race_restart(race->world, node, choose(race, 2) == 0, 0);
    }
}

static void conversation_create(struct race *race)
{
    const struct message_member members[] = {{slice_of_text("owner")}, {slice_of_text("guest")}};
    const struct message message = {.type = MESSAGE_CONVERSATION_CREATE,
                                    .conversation_create = {.name = slice_of_text("club"),
                                                            .members = members,
                                                            .member_count = 2}};
    ask(race, CALL_OTHER, &message);
    race_settle(race->world);
}

static const char *race_run(uint64_t seed, FILE *trace, uint64_t *refused)
{
    static struct race race;
    race = (struct race){.conversation = id_of_name(ID_CONVERSATION, slice_of_text("club"))};
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 1024,
                                   .answered = answered,
                                   .context = &race,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = (int32_t)choose(&race, 4000);
    }
    race.world = race_world_create(&options);
    conversation_create(&race);
    for (uint32_t i = 0; i < STEPS && race.problem == NULL && race.refused < REFUSED_ENOUGH; i++) {
        step(&race);
    }
    race_world_destroy(race.world);
    *refused += race.refused;
    return race.problem;
}

static void who_is_removed_sends_no_more(void **state)
{
    (void)state;
    races_play(race_run, 1);
}

int main(int argc, char **argv)
{
    races_choose(argc, argv, 1500);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_removed_sends_no_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
