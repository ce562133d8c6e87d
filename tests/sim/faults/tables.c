#include "tests/sim/faults/tables.h"

#include <stdlib.h>

#include "base/assert.h"
#include "proto/record.h"
#include "proto/sharing.h"
#include "proto/tables/table_name.h"
#include "ring/consistency.h"
#include "tests/sim/model/table_history.h"
#include "tests/sim/workload/caller.h"

#define TABLE "t"
/* The first of them clears. */
#define PLAYERS (1U + TABLE_PARTITIONS)
#define TIMEOUT_US (4 * (uint64_t)MICROSECONDS_PER_SECOND)
#define PAUSE_MEAN_US 150000U
#define CLEAR_PAUSE_MEAN_US 2000000U
#define COPY_DELAY_MEAN_US 1000000U
#define TRIES_MAX 3U
#define AUDIT_TRIES 20U

struct player {
    struct table_players *players;
    bool is_busy;
    uint32_t call; /* its number; 0: a read */
    uint32_t failures;
    bool may_be_stored;
    struct table_read read;
    /* Of a clear. */
    struct slice position;
    uint8_t position_bytes[RECORD_SCAN_POSITION_MAX_BYTES];
};

struct table_players {
    struct world *world;
    struct caller caller;
    struct random random;
    struct player players[PLAYERS];
    struct table_history history;
    uint64_t listing_began; /* 0: no listing is in flight */
};

static void turn(void *context, uint64_t argument);
static void answered(void *context, const struct message *answer);

struct table_players *tables_create(struct world *world, uint32_t endpoint)
{
    /* What was not read while its disk was away is on fewer than a quorum. */
    if (!world_has(world, EXTRA_TABLES) || (world->plan.loses_host && !world->plan.has_rebuild)) {
        return NULL;
    }
    struct table_players *players = calloc(1, sizeof *players);
    COLUMBA_ASSERT(players != NULL);
    players->world = world;
    caller_init(&players->caller, world, endpoint, 0);
    random_stream(&players->random, world->options.seed, STREAM_TABLES);
    for (uint32_t i = 0; i < PLAYERS; i++) {
        players->players[i].players = players;
    }
    return players;
}

void tables_destroy(struct table_players *players)
{
    if (players != NULL) {
        caller_clear(&players->caller);
        free(players);
    }
}

bool tables_are_done(const struct table_players *players)
{
    for (uint32_t i = 0; players != NULL && i < PLAYERS; i++) {
        if (players->players[i].is_busy) {
            return false;
        }
    }
    return players == NULL || players->listing_began == 0;
}

/* ---- requests ---- */

static void message_send(struct table_players *players, const struct message *message,
                         caller_done done, void *context)
{
    const uint16_t host = (uint16_t)random_under(&players->random, players->world->plan.node_count);
    caller_call(&players->caller, host, message, TIMEOUT_US, done, context);
}

static struct message clear_message(const struct table_players *players, uint32_t number,
                                    struct slice position)
{
    return (struct message){.type = MESSAGE_TABLE_CLEAR,
                            .table_clear = {.table = slice_of_text(TABLE),
                                            .position = position,
                                            .stamp = players->history.calls[number].stamp,
                                            .drops = number % 2 == 0}};
}

static void ask(void *context, uint64_t argument)
{
    (void)argument;
    struct player *player = context;
    struct table_players *players = player->players;
    const struct table_call *call = &players->history.calls[player->call];
    const uint8_t partition = player->call == 0 ? player->read.partition : call->partition;
    const uint8_t name[] = {(uint8_t)TABLE[0], 0, (uint8_t)('0' + partition)};
    const struct id id = sharing_id(ID_WIDE, slice_of(name, sizeof(name)));
    uint8_t buffer[160];
    struct writer rows = writer_of(buffer, sizeof(buffer));
    struct message message;
    if (player->call == 0) {
        player->read.began = table_history_tick(&players->history);
        message = (struct message){
            .type = MESSAGE_WIDE_READ,
            .wide_read = {.partition = id,
                          .consistency = player->read.is_final ? CONSISTENCY_ALL : 0}};
    } else if (call->kind == TABLE_CLEAR) {
        message = clear_message(players, player->call, player->position);
    } else {
        table_history_batch(&players->history, player->call, &rows);
        message = (struct message){.type = MESSAGE_WIDE_WRITE,
                                   .wide_write = {.partition = id,
                                                  .stamp = call->stamp,
                                                  .name = slice_of(name, sizeof(name)),
                                                  .rows = writer_done(&rows)}};
    }
    message_send(players, &message, answered, player);
}

static void copy_answered(void *context, const struct message *answer)
{
    (void)context;
    (void)answer;
}

static void copy_send(void *context, uint64_t number)
{
    struct table_players *players = context;
    if (!players->world->is_calm && !players->world->is_over) {
        const struct message copy = clear_message(players, (uint32_t)number, slice_of(NULL, 0));
        message_send(players, &copy, copy_answered, players);
    }
}

static void listing_answered(void *context, const struct message *answer)
{
    struct table_players *players = context;
    if (answer != NULL && answer->type == MESSAGE_PARTITIONS && !answer->partitions.more) {
        const char *problem = table_history_listing(&players->history, players->listing_began,
                                                    answer->partitions.packed);
        if (problem != NULL) {
            findings_add(&players->world->findings, "%s", problem);
        }
    }
    players->listing_began = 0;
}

static void listing_send(struct table_players *players)
{
    COLUMBA_ASSERT(players->listing_began == 0);
    const struct message listing = {.type = MESSAGE_PARTITIONS_READ,
                                    .partitions_read = {.selection = PARTITIONS_OF_TABLE,
                                                        .tables = slice_of_text("\1" TABLE),
                                                        .counts = true}};
    players->listing_began = table_history_tick(&players->history);
    message_send(players, &listing, listing_answered, players);
}

/* ---- responses: each returns whether the call goes on ---- */

static bool may_try_again(struct player *player)
{
    player->failures++;
    return player->failures < TRIES_MAX && !player->players->world->is_calm;
}

static bool read_answered(struct player *player, const struct message *answer)
{
    struct table_players *players = player->players;
    if (answer != NULL && answer->type == MESSAGE_WIDE_PAGE && !answer->wide_page.more) {
        const char *problem =
            table_history_page(&players->history, &player->read, &answer->wide_page);
        if (problem != NULL) {
            findings_add(&players->world->findings, "%s (partition %u)", problem,
                         player->read.partition);
        }
        return false;
    }
    player->failures++;
    if (player->read.is_final && player->failures == AUDIT_TRIES) {
        findings_add(&players->world->findings, "a table's partition cannot be read in the end");
    }
    return player->read.is_final && player->failures < AUDIT_TRIES;
}

static bool batch_answered(struct player *player, const struct message *answer)
{
    struct table_history *history = &player->players->history;
    struct table_call *call = &history->calls[player->call];
    if (answer != NULL && answer->status.error == COLUMBA_OK) {
        call->acknowledged = table_history_tick(history);
        return false;
    }
    player->may_be_stored |= answer == NULL || answer->status.outcome_unknown;
    call->is_rejected = !player->may_be_stored;
    return player->may_be_stored && may_try_again(player);
}

/* The partitions are too small for a step to end inside one. */
static bool clear_answered(struct player *player, const struct message *answer)
{
    struct table_players *players = player->players;
    struct table_call *call = &players->history.calls[player->call];
    const bool has_stepped = answer != NULL && answer->type == MESSAGE_PARTITIONS;
    if (has_stepped && !answer->partitions.more) {
        call->acknowledged = table_history_tick(&players->history);
        schedule_after(&players->world->schedule,
                       1 + random_exponential(&players->random, COPY_DELAY_MEAN_US), copy_send,
                       players, player->call);
        return false;
    }
    call->was_repeated = true;
    if (!has_stepped) {
        return may_try_again(player);
    }
    const struct slice position = answer->partitions.position;
    COLUMBA_ASSERT(position.size <= sizeof(player->position_bytes));
    memcpy(player->position_bytes, position.data, position.size);
    player->position = slice_of(player->position_bytes, position.size);
    return !players->world->is_calm;
}

static void answered(void *context, const struct message *answer)
{
    struct player *player = context;
    struct table_players *players = player->players;
    struct schedule *schedule = &players->world->schedule;
    const bool clears = player == players->players;
    const bool goes_on = player->call == 0 ? read_answered(player, answer)
                         : clears          ? clear_answered(player, answer)
                                           : batch_answered(player, answer);
    if (goes_on) {
        schedule_after(schedule, player->read.is_final ? MICROSECONDS_PER_SECOND : 1, ask, player,
                       0);
        return;
    }
    player->is_busy = false;
    const uint64_t mean_us = clears ? CLEAR_PAUSE_MEAN_US : PAUSE_MEAN_US;
    schedule_after(schedule, 1 + random_exponential(&players->random, mean_us), turn, player, 0);
}

static void turn(void *context, uint64_t argument)
{
    (void)argument;
    struct player *player = context;
    struct table_players *players = player->players;
    if (players->world->is_calm || players->world->is_over ||
        players->history.count == TABLE_CALLS_MAX) {
        return;
    }
    const uint64_t drawn = random_under(&players->random, 10);
    if (drawn == 9 && players->listing_began == 0) {
        listing_send(players);
    }
    struct table_call call = {.kind = drawn == 0 ? TABLE_DELETE : TABLE_PUT};
    call.partition = (uint8_t)random_under(&players->random, TABLE_PARTITIONS);
    call.pair = (uint8_t)random_under(&players->random, TABLE_PAIRS);
    call.kind = player == players->players ? TABLE_CLEAR : call.kind;
    *player =
        (struct player){.players = players, .is_busy = true, .read.partition = call.partition};
    if (drawn < 4 || call.kind == TABLE_CLEAR) {
        player->call =
            table_history_begin(&players->history, call, caller_unix_ms(&players->caller));
    }
    ask(player, 0);
}

void tables_start(struct table_players *players)
{
    for (uint32_t i = 0; players != NULL && i < PLAYERS; i++) {
        turn(&players->players[i], 0);
    }
}

void tables_audit(struct table_players *players)
{
    for (uint8_t i = 0; players != NULL && i < TABLE_PARTITIONS; i++) {
        struct player *player = &players->players[1 + i];
        if (!player->is_busy) {
            *player = (struct player){
                .players = players, .is_busy = true, .read = {.partition = i, .is_final = true}};
            ask(player, 0);
        }
    }
}
