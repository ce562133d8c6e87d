#include "tests/sim/faults/sets.h"

#include <stdlib.h>

#include "base/assert.h"
#include "ring/consistency.h"
#include "tests/sim/host/host.h"
#include "tests/sim/model/set_history.h"
#include "tests/sim/workload/caller.h"

#define PLAYERS 4U
#define TIMEOUT_US (4U * (uint64_t)MICROSECONDS_PER_SECOND)
#define PAUSE_MEAN_US 150000U
#define AUDIT_TRIES 20U
/* Writers' clocks are so far apart. */
#define EARLY_MAX_MS 300U

struct player {
    struct sets *sets;
    struct set_question question;
    const struct host *coordinator;
    bool is_busy;
};

struct sets {
    struct world *world;
    struct caller caller;
    struct random random;
    struct player players[PLAYERS];
    struct player auditor;
    uint32_t audit_tries;
    struct set_history history;
};

struct sets *sets_create(struct world *world, uint32_t endpoint)
{
    if (!world_has(world, EXTRA_SETS) || world->plan.has_circle ||
        (world->plan.loses_host && !world->plan.has_rebuild)) {
        return NULL;
    }
    struct sets *sets = calloc(1, sizeof *sets);
    COLUMBA_ASSERT(sets != NULL);
    sets->world = world;
    /* A write at ONE goes with its replica's disk. */
    sets->history.writes_at_one = !world->plan.loses_host && !world_has(world, EXTRA_HEALING) &&
                                  !world_has(world, EXTRA_RING);
    caller_init(&sets->caller, world, endpoint, 0);
    random_stream(&sets->random, world->options.seed, STREAM_SETS);
    for (uint32_t i = 0; i < PLAYERS; i++) {
        sets->players[i].sets = sets;
    }
    sets->auditor.sets = sets;
    return sets;
}

void sets_destroy(struct sets *sets)
{
    if (sets != NULL) {
        caller_clear(&sets->caller);
        free(sets);
    }
}

bool sets_are_done(const struct sets *sets)
{
    for (uint32_t i = 0; sets != NULL && i < PLAYERS; i++) {
        if (sets->players[i].is_busy) {
            return false;
        }
    }
    return sets == NULL || !sets->auditor.is_busy;
}

static void ask(struct player *player, caller_done done)
{
    struct sets *sets = player->sets;
    const struct message message = set_question_ask(&sets->history, &player->question);
    const uint16_t host = (uint16_t)random_under(&sets->random, sets->world->plan.node_count);
    player->is_busy = true;
    player->coordinator = sets->world->hosts[host];
    caller_call(&sets->caller, host, &message, TIMEOUT_US, done, player);
}

static void answer_judge(struct player *player, const struct message *answer)
{
    /* A node that starts without its disk serves its own clients until a peer objects. What it
     * stores is discarded. */
    if (player->question.consistency == CONSISTENCY_ONE && player->coordinator->lost_disk != NULL) {
        answer = NULL;
    }
    const char *problem = set_history_answer(&player->sets->history, &player->question, answer);
    if (problem != NULL) {
        findings_add(&player->sets->world->findings, "%s", problem);
    }
    player->is_busy = false;
}

static void turn(void *context, uint64_t argument);

static void answered(void *context, const struct message *answer)
{
    struct player *player = context;
    struct sets *sets = player->sets;
    answer_judge(player, answer);
    schedule_after(&sets->world->schedule, 1 + random_exponential(&sets->random, PAUSE_MEAN_US),
                   turn, player, 0);
}

static void turn(void *context, uint64_t argument)
{
    struct player *player = context;
    struct sets *sets = player->sets;
    (void)argument;
    if (sets->world->is_calm || sets->world->is_over) {
        return;
    }
    const uint64_t unix_ms =
        caller_unix_ms(&sets->caller) - random_under(&sets->random, EARLY_MAX_MS);
    player->question = set_question_make(&sets->history, &sets->random, unix_ms);
    ask(player, answered);
}

void sets_start(struct sets *sets)
{
    for (uint32_t i = 0; sets != NULL && i < PLAYERS; i++) {
        turn(&sets->players[i], 0);
    }
}

static void audit_ask(void *context, uint64_t argument);

static void audit_answered(void *context, const struct message *answer)
{
    struct player *auditor = context;
    struct sets *sets = auditor->sets;
    const bool is_page = answer != NULL && answer->type == MESSAGE_WIDE_PAGE;
    if (!is_page && sets->audit_tries < AUDIT_TRIES) {
        schedule_after(&sets->world->schedule, MICROSECONDS_PER_SECOND, audit_ask, sets, 0);
        return;
    }
    if (!is_page) {
        findings_add(&sets->world->findings, "the set cannot be read");
    }
    answer_judge(auditor, answer);
    trace_note(&sets->world->trace, "the set had %u elements, with %u removals",
               sets->history.count, sets->history.removals);
}

static void audit_ask(void *context, uint64_t argument)
{
    struct sets *sets = context;
    (void)argument;
    sets->audit_tries++;
    sets->auditor.question = set_question_audit(&sets->history);
    ask(&sets->auditor, audit_answered);
}

void sets_audit(struct sets *sets)
{
    if (sets != NULL) {
        audit_ask(sets, 0);
    }
}
