#include "tests/sim/workload/registers.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/model/linearity.h"
#include "tests/sim/model/register_history.h"
#include "tests/sim/model/row_history.h"

#define PLAYERS 5u
#define REGISTERS 2u
#define TIMEOUT_US (4u * (uint64_t)MICROSECONDS_PER_SECOND)
#define PAUSE_MEAN_US 60000u
#define TRIES_MAX 3u
#define AUDIT_TRIES 20u
/* A node finishes no old change of a row before its clock has settled. */
#define ROW_AUDIT_TRIES 90u

struct player {
    struct register_players *players;
    struct register_history *history;
    struct register_question question;
    struct row_question row_question; /* in its place, if there is no `history` */
    uint64_t began_us;                /* when it was asked first */
    uint32_t tries;
    uint16_t host;
    bool is_busy;
};

struct register_players {
    struct world *world;
    struct caller caller;
    struct random random;
    struct player players[PLAYERS];
    struct id ids[REGISTERS];
    struct register_history histories[REGISTERS];
    struct linearity steps[REGISTERS];
    struct row_history row;
    uint32_t audits; /* under way */
};

struct register_players *registers_create(struct world *world, uint32_t endpoint, uint16_t keyspace)
{
    if (!world->plan.has_registers) {
        return NULL;
    }
    struct register_players *players = calloc(1, sizeof *players);
    COLUMBA_ASSERT(players != NULL);
    players->world = world;
    caller_init(&players->caller, world, endpoint, 0);
    players->caller.keyspace = keyspace;
    random_stream(&players->random, world->options.seed + keyspace, STREAM_REGISTERS);
    for (uint32_t i = 0; i < REGISTERS; i++) {
        players->ids[i] = id_of_name(ID_REGISTER, slice_of(&"01"[i], 1));
    }
    for (uint32_t i = 0; i < PLAYERS; i++) {
        players->players[i].players = players;
    }
    return players;
}

void registers_destroy(struct register_players *players)
{
    if (players != NULL) {
        caller_clear(&players->caller);
        for (uint32_t i = 0; i < REGISTERS; i++) {
            linearity_clear(&players->steps[i]);
        }
        row_history_clear(&players->row);
        free(players);
    }
}

bool registers_are_done(const struct register_players *players)
{
    bool is_busy = players != NULL && players->audits > 0;
    for (uint32_t i = 0; players != NULL && i < PLAYERS; i++) {
        is_busy = is_busy || players->players[i].is_busy;
    }
    return !is_busy;
}

/* The last word on a question; NULL: there is none. */
static void steps_add(const struct player *player, const struct message_register_state *state)
{
    struct register_players *players = player->players;
    struct linearity *steps = &players->steps[player->history - players->histories];
    const struct register_question *question = &player->question;
    const uint64_t now_us = world_now_us(players->world);
    if (state != NULL) {
        linearity_add_seen(steps, player->began_us, now_us, state->revision,
                           state->value.size == 4 ? bytes_get_u32_be(state->value.data) : 0);
    }
    const bool is_done = state != NULL && state->was_changed;
    if (question->change != 0 && (is_done || state == NULL || state->is_unsure)) {
        linearity_add_change(steps, player->began_us, is_done ? now_us : LINEARITY_NEVER,
                             question->revision, question->change);
    }
}

/* True: the answer tells what the register is. */
static bool answer_check(struct player *player, const struct message *answer)
{
    if (answer == NULL || answer->type != MESSAGE_REGISTER_STATE) {
        return false;
    }
    const char *problem =
        register_history_answer(player->history, &player->question, &answer->register_state);
    if (problem != NULL) {
        findings_add(&player->players->world->findings, "%s: revision %llu", problem,
                     (unsigned long long)answer->register_state.revision);
    }
    return true;
}

/* True: the answer tells what the row is. */
static bool row_answer_check(struct player *player, const struct message *answer)
{
    struct world *world = player->players->world;
    const char *problem = row_history_answer(&player->players->row, &player->row_question, answer,
                                             world_now_us(world));
    if (problem != NULL) {
        findings_add(&world->findings, "%s", problem);
    }
    return answer != NULL && answer->type == MESSAGE_WIDE_PAGE;
}

/* ---- play ---- */

static void turn(void *context, uint64_t argument);
static void ask(struct player *player);

static void turn_end(struct player *player)
{
    struct register_players *players = player->players;
    player->is_busy = false;
    schedule_after(&players->world->schedule,
                   1 + random_exponential(&players->random, PAUSE_MEAN_US), turn, player, 0);
}

static void answered(void *context, const struct message *answer)
{
    struct player *player = context;
    struct register_players *players = player->players;
    bool is_told = answer_check(player, answer);
    if (!is_told && player->question.change != 0 && player->tries < TRIES_MAX &&
        !players->world->is_calm) {
        ask(player); /* what became of it? */
        return;
    }
    steps_add(player, is_told ? &answer->register_state : NULL);
    turn_end(player);
}

static void ask(struct player *player)
{
    struct register_players *players = player->players;
    const struct message message = register_question_ask(player->history, &player->question);
    player->tries++;
    player->host = (uint16_t)random_under(&players->random, players->world->plan.node_count);
    caller_call(&players->caller, player->host, &message, TIMEOUT_US, answered, player);
}

static void row_answered(void *context, const struct message *answer)
{
    row_answer_check(context, answer);
    turn_end(context);
}

static void row_ask(struct player *player)
{
    struct register_players *players = player->players;
    player->row_question = row_question_make(
        &players->row, random_under(&players->random, UINT32_MAX), world_now_us(players->world));
    const struct message message = row_question_ask(&player->row_question);
    player->is_busy = true;
    player->host = (uint16_t)random_under(&players->random, players->world->plan.node_count);
    caller_call(&players->caller, player->host, &message, TIMEOUT_US, row_answered, player);
}

static void turn(void *context, uint64_t argument)
{
    struct player *player = context;
    struct register_players *players = player->players;
    struct random *random = &players->random;
    uint32_t place = (uint32_t)random_under(random, REGISTERS);
    struct register_history *history = &players->histories[place];
    (void)argument;
    if (players->world->is_calm || players->world->is_over ||
        history->change_count == REGISTER_CHANGES_MAX) {
        return;
    }
    if (random_chance(random, 333)) {
        row_ask(player);
        return;
    }
    /* Mostly the newest revision that is known; sometimes one that has gone. */
    uint64_t revision = history->told;
    revision -= revision > 0 && random_chance(random, 100) ? 1 : 0;
    struct id operation;
    random_bytes(random, operation.bytes, ID_BYTES);
    player->question = register_question_make(history, &players->ids[place], revision,
                                              random_chance(random, 600) ? &operation : NULL);
    player->history = history;
    player->began_us = world_now_us(players->world);
    player->tries = 0;
    player->is_busy = true;
    ask(player);
}

void registers_start(struct register_players *players)
{
    for (uint32_t i = 0; players != NULL && i < PLAYERS; i++) {
        turn(&players->players[i], 0);
    }
}

/* ---- the end ---- */

static void audit_ask(void *context, uint64_t argument);

static void audit_answered(void *context, const struct message *answer)
{
    struct player *player = context;
    struct world *world = player->players->world;
    const bool is_row = player->history == NULL;
    const bool is_told = is_row ? row_answer_check(player, answer) : answer_check(player, answer);
    if (is_told && !is_row) {
        steps_add(player, &answer->register_state);
    } else if (is_told && !player->row_question.asks_all) {
        /* SERIAL reads a quorum, which may be the same one on every coordinator. Only a read at
         * ALL repairs a replica whose hint was lost with its coordinator. */
        player->row_question =
            (struct row_question){.began = world_now_us(world), .asks_all = true};
        player->tries = 0;
        audit_ask(player, 0);
        return;
    } else if (!is_told) {
        if (++player->tries < (is_row ? ROW_AUDIT_TRIES : AUDIT_TRIES)) {
            schedule_after(&world->schedule, MICROSECONDS_PER_SECOND, audit_ask, player, 0);
            return;
        }
        findings_add(&world->findings, "a %s cannot be read through host %u: %s",
                     is_row ? "row" : "register", player->host,
                     answer == NULL ? "no answer" : error_name(answer->status.error));
    }
    player->players->audits--;
    free(player);
}

static void audit_ask(void *context, uint64_t argument)
{
    struct player *player = context;
    const struct message message = player->history == NULL
                                       ? row_question_ask(&player->row_question)
                                       : register_question_ask(player->history, &player->question);
    (void)argument;
    caller_call(&player->players->caller, player->host, &message, TIMEOUT_US, audit_answered,
                player);
}

void registers_audit(struct register_players *players)
{
    const uint32_t kinds = REGISTERS + 1; /* the last one is the row */
    uint32_t count = players == NULL ? 0 : kinds * players->world->plan.node_count;
    for (uint32_t i = 0; i < count; i++) {
        struct player *player = calloc(1, sizeof *player);
        COLUMBA_ASSERT(player != NULL);
        player->players = players;
        player->began_us = player->row_question.began = world_now_us(players->world);
        if (i % kinds < REGISTERS) {
            player->history = &players->histories[i % kinds];
            player->question =
                register_question_make(player->history, &players->ids[i % kinds], 0, NULL);
        }
        player->host = (uint16_t)(i / kinds);
        players->audits++;
        audit_ask(player, 0);
    }
}

static void order_check(struct world *world, const char *whose, const struct linearity_step *step)
{
    if (step != NULL) {
        findings_add(&world->findings, "a %s's history is not linearizable: the answer at %llu us",
                     whose, (unsigned long long)step->end);
    }
}

void registers_check(struct register_players *players)
{
    if (players == NULL) {
        return;
    }
    for (uint32_t i = 0; i < REGISTERS; i++) {
        order_check(players->world, "register", linearity_find_break(&players->steps[i]));
    }
    order_check(players->world, "row", row_history_find_break(&players->row));
}
