#include "tests/sim/faults/founders.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "proto/act.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"

constexpr uint32_t ROUNDS_MAX = 60;
constexpr uint32_t SERVICES = 2;
constexpr uint32_t FOUNDING_MEMBERS = 2;
constexpr uint64_t PAUSE_MEAN_US = 20000;
/* About as long as an addition takes, so that the removal overlaps each of its stages. */
constexpr uint64_t PATIENCE_MEAN_US = 5000;
constexpr uint32_t ADDS_FIRST_PERMILLE = 600;
constexpr size_t NAME_BYTES = 24;

static const char *const members_of[SERVICES][FOUNDING_MEMBERS] = {{"founder0", "partner0"},
                                                                   {"founder1", "partner1"}};

enum step : uint8_t {
    STEP_RACE,
    STEP_RETRY,
    STEP_CREATE_AGAIN,
    STEP_ADD,
    STEP_REMOVE,
    STEP_ADD_LATE,
    STEP_READ,
    STEP_READ_EARLIER,
    STEPS
};

struct service {
    struct founders *founders;
    uint64_t called; /* of this round's creation */
};

struct founders {
    struct world *world;
    struct caller caller;
    struct random random;
    struct service services[SERVICES];
    uint32_t round;
    enum step step;
    uint32_t racing;
    uint32_t successes;
    uint32_t winners[ROUNDS_MAX];
    uint32_t round_read;
    uint64_t called; /* of the newest call */
    uint64_t added;  /* the addition's `called` */
};

static void step_run(void *context, uint64_t argument);

static void later(struct founders *founders, void (*run)(void *, uint64_t), void *context)
{
    if (!founders->world->is_calm && !founders->world->is_over) {
        schedule_after(&founders->world->schedule,
                       1 + random_exponential(&founders->random, PAUSE_MEAN_US), run, context, 0);
    }
}

static uint64_t call_time_next(struct founders *founders)
{
    const uint64_t now = hlc_of_unix_ms(caller_unix_ms(&founders->caller));
    founders->called = now > founders->called ? now : founders->called + 1;
    return founders->called;
}

static void step_next(struct founders *founders)
{
    founders->step = (founders->step + 1) % STEPS;
    founders->round += founders->step == STEP_RACE ? 1 : 0;
    /* A node whose clock is badly wrong cannot recognise a late call, and without faults a caller
     * gives none up. */
    const struct world *world = founders->world;
    if (founders->step == STEP_ADD &&
        (world->has_wild_clocks || world->plan.climate == CLIMATE_FAIR)) {
        founders->step = STEP_READ;
    }
    (void)call_time_next(founders);
    if (founders->round < ROUNDS_MAX) {
        later(founders, step_run, founders);
    }
}

static void demand(struct founders *founders, bool holds, const char *otherwise)
{
    if (!holds) {
        findings_add(&founders->world->findings, "founders, round %u: %s", founders->round,
                     otherwise);
    }
}

static enum columba_error error_of(const struct message *answer)
{
    if (answer == nullptr) {
        return ERR_TIMEOUT;
    }
    return answer->type == MESSAGE_STATUS ? answer->status.error : COLUMBA_OK;
}

static struct slice name_of(uint32_t round, char out_name[NAME_BYTES])
{
    (void)snprintf(out_name, NAME_BYTES, "founded%u", round);
    return slice_of_text(out_name);
}

static void ask(struct founders *founders, const struct message *request, uint64_t timeout_us,
                caller_done done, void *context)
{
    const uint16_t host =
        (uint16_t)random_under(&founders->random, founders->world->plan.node_count);
    caller_call(&founders->caller, host, request, timeout_us, done, context);
}

/* ---- the name ---- */

static void creation_ask(struct founders *founders, size_t service, uint64_t called,
                         caller_done done, void *context)
{
    char name[NAME_BYTES];
    const struct message_member members[FOUNDING_MEMBERS] = {
        {slice_of_text(members_of[service][0])}, {slice_of_text(members_of[service][1])}};
    const struct message request = {.type = MESSAGE_CONVERSATION_CREATE,
                                    .conversation_create = {.name = name_of(founders->round, name),
                                                            .members = members,
                                                            .member_count = FOUNDING_MEMBERS,
                                                            .consistency = CONSISTENCY_QUORUM,
                                                            .called = called,
                                                            .if_exists = IF_EXISTS_FAIL}};
    ask(founders, &request, CALL_TIMEOUT_US, done, context);
}

static void race_ask(void *context, uint64_t argument);

static void race_answered(void *context, const struct message *answer)
{
    struct service *service = context;
    struct founders *founders = service->founders;
    const enum columba_error error = error_of(answer);
    if (error != COLUMBA_OK && error != ERR_ALREADY_EXISTS) {
        later(founders, race_ask, service);
        return;
    }
    if (error == COLUMBA_OK) {
        founders->winners[founders->round] = (uint32_t)(service - founders->services);
        founders->successes++;
    }
    founders->racing--;
    if (founders->racing == 0) {
        demand(founders, founders->successes == 1, "not exactly one of two creations succeeds");
        step_next(founders);
    }
}

static void race_ask(void *context, uint64_t argument)
{
    (void)argument;
    struct service *service = context;
    struct founders *founders = service->founders;
    creation_ask(founders, (size_t)(service - founders->services), service->called, race_answered,
                 service);
}

static void race_begin(struct founders *founders)
{
    founders->racing = SERVICES;
    founders->successes = 0;
    for (uint32_t i = 0; i < SERVICES; i++) {
        founders->services[i] = (struct service){founders, call_time_next(founders)};
        race_ask(&founders->services[i], 0);
    }
}

static void repetition_answered(void *context, const struct message *answer)
{
    struct founders *founders = context;
    const enum columba_error error = error_of(answer);
    if (founders->step == STEP_RETRY) {
        demand(founders, error != ERR_ALREADY_EXISTS, "a creation's retry is refused");
    } else {
        demand(founders, error != COLUMBA_OK, "a name that exists is created again");
    }
    step_next(founders);
}

/* ---- the visitor ---- */

static void change_answered(void *context, const struct message *answer)
{
    struct founders *founders = context;
    const enum columba_error error = error_of(answer);
    if (founders->step != STEP_REMOVE || error == COLUMBA_OK || error == ERR_NOT_A_MEMBER) {
        step_next(founders);
        return;
    }
    later(founders, step_run, founders);
}

static void change_ask(struct founders *founders, enum act_kind kind, uint64_t called,
                       uint64_t timeout_us)
{
    char name[NAME_BYTES];
    const struct message_member visitor = {slice_of_text("visitor")};
    const struct message request = {
        .type = MESSAGE_MEMBERS_CHANGE,
        .members_change = {.conversation =
                               id_of_name(ID_CONVERSATION, name_of(founders->round, name)),
                           .kind = kind,
                           .members = &visitor,
                           .member_count = 1,
                           .consistency = CONSISTENCY_QUORUM,
                           .called = called}};
    ask(founders, &request, timeout_us, change_answered, founders);
}

/* The addition is given up at any moment, or is held back altogether. */
static void addition_begin(struct founders *founders)
{
    founders->added = founders->called;
    if (random_chance(&founders->random, ADDS_FIRST_PERMILLE)) {
        change_ask(founders, ACT_ADD, founders->added,
                   1 + random_exponential(&founders->random, PATIENCE_MEAN_US));
    } else {
        step_next(founders);
    }
}

/* ---- the members ---- */

static void members_check(struct founders *founders, const struct message_members *page)
{
    const char *const *expected = members_of[founders->winners[founders->round_read]];
    uint32_t found = 0;
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_member_row *row = &page->rows[i];
        const bool is_owner = slice_equal(row->name, slice_of_text(expected[0]));
        if (slice_equal(row->name, slice_of_text("visitor"))) {
            demand(founders, founders->world->has_wild_clocks,
                   "an addition takes effect after a later removal was answered");
            continue;
        }
        demand(founders, is_owner || slice_equal(row->name, slice_of_text(expected[1])),
               "a creation that was refused has added a member");
        demand(founders, is_owner == (row->role == MEMBER_OWNER), "the owner is another one");
        found++;
    }
    demand(founders, found >= FOUNDING_MEMBERS, "a creation's member is missing");
}

static void members_answered(void *context, const struct message *answer)
{
    if (answer != nullptr && answer->type == MESSAGE_MEMBERS) {
        members_check(context, &answer->members);
    }
    step_next(context);
}

static void members_ask(struct founders *founders, uint32_t round)
{
    char name[NAME_BYTES];
    founders->round_read = round;
    const struct message request = {
        .type = MESSAGE_MEMBERS_READ,
        .members_read = {.conversation = id_of_name(ID_CONVERSATION, name_of(round, name)),
                         .consistency = CONSISTENCY_QUORUM}};
    ask(founders, &request, CALL_TIMEOUT_US, members_answered, founders);
}

static void step_run(void *context, uint64_t argument)
{
    (void)argument;
    struct founders *founders = context;
    COLUMBA_ASSERT(founders->round < ROUNDS_MAX);
    const uint32_t winner = founders->winners[founders->round];
    switch (founders->step) {
    case STEP_RACE:
        race_begin(founders);
        break;
    case STEP_RETRY:
        creation_ask(founders, winner, founders->services[winner].called, repetition_answered,
                     founders);
        break;
    case STEP_CREATE_AGAIN:
        creation_ask(founders, random_under(&founders->random, SERVICES), founders->called,
                     repetition_answered, founders);
        break;
    case STEP_ADD:
        addition_begin(founders);
        break;
    case STEP_REMOVE:
        change_ask(founders, ACT_REMOVE, call_time_next(founders), CALL_TIMEOUT_US);
        break;
    case STEP_ADD_LATE:
        change_ask(founders, ACT_ADD, founders->added, CALL_TIMEOUT_US);
        break;
    case STEP_READ:
        members_ask(founders, founders->round);
        break;
    case STEP_READ_EARLIER:
    case STEPS:
        members_ask(founders, (uint32_t)random_under(&founders->random, founders->round + 1));
        break;
    }
}

struct founders *founders_create(struct world *world, uint32_t endpoint)
{
    if (!world_has(world, EXTRA_FOUNDERS)) {
        return nullptr;
    }
    struct founders *founders = malloc(sizeof(*founders));
    COLUMBA_ASSERT(founders != nullptr);
    *founders = (struct founders){.world = world};
    random_stream(&founders->random, world->options.seed, STREAM_FOUNDERS);
    caller_init(&founders->caller, world, endpoint, 0);
    later(founders, step_run, founders);
    return founders;
}

void founders_destroy(struct founders *founders)
{
    if (founders != nullptr) {
        caller_clear(&founders->caller);
        free(founders);
    }
}
