#include "node/core/task/repair/before_22/rounds.h"

#include <string.h>

#include "base/assert.h"
#include "node/core/state.h"

void rounds_begin(struct repair_map *map, const struct changes *pieces, uint64_t unix_ms)
{
    for (uint32_t piece = 0; piece < CHANGES_PIECES; piece++) {
        if (pieces == NULL || changes_has(pieces, piece)) {
            map->rounds[piece].begun_s = (uint32_t)(unix_ms / 1000);
        }
    }
}

/* Was it compared with all, since the round began? */
static bool round_is_over(const struct repair_map *map, uint32_t piece)
{
    for (uint16_t node = 0; node < map->peer_count; node++) {
        const struct repair_peer *peer = &map->peers[node];
        if (repair_peer_is_due(peer, piece) || changes_has(&peer->broken, piece)) {
            return false;
        }
    }
    return true;
}

static void round_end(struct repair_round *round, bool is_quiet, uint64_t unix_ms)
{
    uint32_t through_s = is_quiet                                                  ? round->begun_s
                         : round->had_s != 0 && round->begun_s > round->had_from_s ? round->had_s
                                                                                   : 0;
    round->through_s = through_s > round->through_s ? through_s : round->through_s;
    round->had_s = round->begun_s;
    round->had_from_s = (uint32_t)(unix_ms / 1000);
}

void round_advance(struct repair_map *map, uint32_t piece, const struct repair_news *news)
{
    COLUMBA_ASSERT(piece < CHANGES_PIECES);
    if (round_is_over(map, piece)) {
        round_end(&map->rounds[piece], !changes_has(news->written, piece), news->unix_ms);
    }
}

void repair_map_doubt(struct repair_map *map)
{
    memset(map->rounds, 0, CHANGES_PIECES * sizeof(*map->rounds));
}

uint64_t repair_map_through_ms(const struct repair_map *map, uint32_t piece, uint64_t unix_ms)
{
    for (uint16_t node = 0; node < map->peer_count; node++) {
        if (changes_has(&map->peers[node].shared, piece)) {
            return map->rounds[piece].through_s * UINT64_C(1000);
        }
    }
    return unix_ms;
}

uint64_t rounds_through_ms(const struct core *core, uint64_t first, uint64_t last)
{
    uint64_t through_ms = UINT64_MAX;
    for (uint32_t piece = piece_of(first); piece <= piece_of(last); piece++) {
        uint64_t its_ms = repair_map_through_ms(&core->repair.map, piece, core->unix_ms);
        through_ms = its_ms < through_ms ? its_ms : through_ms;
    }
    return through_ms;
}

bool round_is_older(const struct core *core, uint64_t age_s)
{
    const struct repair *repair = &core->repair;
    const uint64_t begun_s = repair->map.rounds[piece_of(repair->stretch.first)].begun_s;
    return repair->stretch.tables == 0 && begun_s != 0 && core->unix_ms / 1000 > begun_s + age_s;
}
