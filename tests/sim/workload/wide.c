#include "tests/sim/workload/wide.h"

#include <stdlib.h>

#include "base/assert.h"
#include "ring/consistency.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/model/wide_history.h"

#define PLAYERS 5u
#define TIMEOUT_US (4u * (uint64_t)MICROSECONDS_PER_SECOND)
#define PAUSE_MEAN_US 60000u
#define TRIES_MAX 3u
#define AUDIT_TRIES 20u
/* Writers' clocks are so far apart. */
#define EARLY_MAX_MS 300u
/* After so many writes, a removal of the last row is permanent. */
#define PERMANENT_AFTER_WRITES 150u

struct player {
    struct wide_players *players;
    struct wide_question question;
    uint32_t tries;
    uint16_t host;
    bool is_busy;
    bool may_be_stored;
};

struct wide_players {
    struct world *world;
    struct caller caller;
    struct random random;
    struct player players[PLAYERS];
    struct id partition;
    struct wide_history history;
    uint32_t audits; /* under way */
};

struct wide_players *wide_create(struct world *world, uint32_t endpoint, uint16_t keyspace)
{
    if (!world->plan.has_wide) {
        return NULL;
    }
    struct wide_players *players = calloc(1, sizeof *players);
    COLUMBA_ASSERT(players != NULL);
    players->world = world;
    caller_init(&players->caller, world, endpoint, 0);
    players->caller.keyspace = keyspace;
    random_stream(&players->random, world->options.seed + keyspace, STREAM_WIDE);
    players->partition = id_of_name(ID_WIDE, slice_of("rows", 4));
    for (uint32_t i = 0; i < PLAYERS; i++) {
        players->players[i].players = players;
    }
    return players;
}

void wide_destroy(struct wide_players *players)
{
    if (players != NULL) {
        caller_clear(&players->caller);
        free(players);
    }
}

bool wide_is_done(const struct wide_players *players)
{
    bool is_busy = players != NULL && players->audits > 0;
    for (uint32_t i = 0; players != NULL && i < PLAYERS; i++) {
        is_busy = is_busy || players->players[i].is_busy;
    }
    return !is_busy;
}

static void page_check(struct player *player, const struct message_wide_page *page)
{
    struct wide_players *players = player->players;
    const char *problem = wide_history_page(&players->history, &player->question, page);
    if (problem != NULL) {
        findings_add(&players->world->findings, "%s (of %u to %u, %u shown)", problem,
                     player->question.row, player->question.end, page->row_count);
    }
}

/* ---- play ---- */

static void turn(void *context, uint64_t argument);
static void ask(struct player *player);

/* False: what became of it is not known. */
static bool write_take(struct player *player, const struct message *answer)
{
    struct wide_history *history = &player->players->history;
    bool is_told = answer != NULL && answer->type == MESSAGE_STATUS;
    if (is_told && (answer->status.error == COLUMBA_OK || answer->status.newer_stamp != 0)) {
        const char *problem =
            wide_history_loss(history, &player->question, answer->status.newer_stamp);
        if (problem != NULL) {
            findings_add(&player->players->world->findings, "%s (row %u)", problem,
                         player->question.row);
        }
        wide_history_acknowledged(history, &player->question, answer->status.newer_stamp);
        return true;
    }
    if (is_told && answer->status.error == ERR_NOT_FOUND &&
        !wide_history_may_be_gone(history, player->question.row)) {
        findings_add(&player->players->world->findings,
                     "a put finds row %u permanently removed, which nobody asked for",
                     player->question.row);
    }
    player->may_be_stored = player->may_be_stored || !is_told || answer->status.outcome_unknown;
    if (!player->may_be_stored) {
        wide_history_refused(history, &player->question);
    }
    return !player->may_be_stored;
}

/* Unlike the removal of one row, one of a range that reports a loss has written nothing. */
static bool range_take(struct player *player, const struct message *answer)
{
    struct wide_history *history = &player->players->history;
    struct findings *findings = &player->players->world->findings;
    const struct wide_question *range = &player->question;
    const bool is_done =
        answer != NULL && answer->type == MESSAGE_WIDE_PAGE && !answer->wide_page.more;
    const bool has_failed = answer != NULL && answer->type == MESSAGE_STATUS;
    if (has_failed && answer->status.newer_stamp != 0 &&
        !wide_history_has_stamp(history, range, answer->status.newer_stamp)) {
        findings_add(findings, "a range deletion is said to lose to a timestamp that none has");
    }
    player->may_be_stored = player->may_be_stored || !has_failed || answer->status.outcome_unknown;
    for (uint8_t row = range->row; row < range->end; row++) {
        const struct wide_question part = wide_question_part(range, row);
        const char *problem = is_done ? wide_history_loss(history, &part, 0) : NULL;
        if (problem != NULL) {
            findings_add(findings, "%s (row %u of a range)", problem, row);
        }
        if (is_done) {
            /* Without the report, it may have spared the greatest values of later puts. */
            wide_history_acknowledged(history, &part, range->reports_loss ? 0 : UINT64_MAX);
        } else if (!player->may_be_stored) {
            wide_history_refused(history, &part);
        }
    }
    return is_done || !player->may_be_stored;
}

static void answered(void *context, const struct message *answer)
{
    struct player *player = context;
    struct wide_players *players = player->players;
    if (player->question.write != 0) {
        const bool is_known = (player->question.is_range ? range_take : write_take)(player, answer);
        if (!is_known && player->tries < TRIES_MAX && !players->world->is_calm) {
            ask(player); /* with the same stamp */
            return;
        }
    } else if (answer != NULL && answer->type == MESSAGE_WIDE_PAGE) {
        page_check(player, &answer->wide_page);
    }
    player->is_busy = false;
    schedule_after(&players->world->schedule,
                   1 + random_exponential(&players->random, PAUSE_MEAN_US), turn, player, 0);
}

static void ask(struct player *player)
{
    struct wide_players *players = player->players;
    const struct message message =
        wide_question_ask(&players->history, &player->question, &players->partition);
    player->tries++;
    player->host = (uint16_t)random_under(&players->random, players->world->plan.node_count);
    caller_call(&players->caller, player->host, &message, TIMEOUT_US, answered, player);
}

static struct wide_question question_make(struct wide_players *players)
{
    struct random *random = &players->random;
    uint8_t row = (uint8_t)random_under(random, WIDE_ROWS);
    uint64_t drawn = random_under(random, 10);
    if (drawn < 6) {
        uint64_t unix_ms = caller_unix_ms(&players->caller) - random_under(random, EARLY_MAX_MS);
        const bool is_range = drawn == 0 && random_chance(random, 500);
        const uint8_t end = (uint8_t)random_between(random, row + 1u, WIDE_ROWS);
        struct wide_question write =
            is_range ? wide_question_range(&players->history, row, end, unix_ms)
                     : wide_question_write(&players->history, row, drawn < 2, unix_ms);
        write.reports_loss = write.write % 4 != 0;
        if (drawn < 2 && !is_range && row == WIDE_ROWS - 1 &&
            write.write > PERMANENT_AFTER_WRITES) {
            wide_question_make_permanent(&players->history, &write);
        }
        return write;
    }
    return (struct wide_question){
        .row = row,
        .end = (uint8_t)random_between(random, row + 1u, WIDE_ROWS),
        .backwards = random_chance(random, 500),
        .limit = random_chance(random, 500) ? (uint32_t)random_between(random, 1, 4) : 0};
}

static void turn(void *context, uint64_t argument)
{
    struct player *player = context;
    struct wide_players *players = player->players;
    (void)argument;
    if (players->world->is_calm || players->world->is_over ||
        players->history.write_count + WIDE_ROWS > WIDE_WRITES_MAX) {
        return;
    }
    player->question = question_make(players);
    player->tries = 0;
    player->may_be_stored = false;
    player->is_busy = true;
    ask(player);
}

void wide_start(struct wide_players *players)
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
    if (answer == NULL || answer->type != MESSAGE_WIDE_PAGE) {
        if (++player->tries < AUDIT_TRIES) {
            schedule_after(&world->schedule, MICROSECONDS_PER_SECOND, audit_ask, player, 0);
            return;
        }
        findings_add(&world->findings, "rows cannot be read through host %u: %s", player->host,
                     answer == NULL ? "no answer" : error_name(answer->status.error));
    } else {
        page_check(player, &answer->wide_page);
    }
    player->players->audits--;
    free(player);
}

static void audit_ask(void *context, uint64_t argument)
{
    struct player *player = context;
    const struct message message = wide_question_ask(&player->players->history, &player->question,
                                                     &player->players->partition);
    (void)argument;
    caller_call(&player->players->caller, player->host, &message, TIMEOUT_US, audit_answered,
                player);
}

void wide_audit(struct wide_players *players)
{
    uint32_t count = players == NULL ? 0 : players->world->plan.node_count;
    for (uint32_t i = 0; i < count; i++) {
        struct player *player = calloc(1, sizeof *player);
        COLUMBA_ASSERT(player != NULL);
        player->players = players;
        player->question = (struct wide_question){.end = WIDE_ROWS, .consistency = CONSISTENCY_ALL};
        player->host = (uint16_t)i;
        players->audits++;
        audit_ask(player, 0);
    }
}
