#include "node/core/task/repair/before_22/orders.h"

#include <string.h>

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/repair/before_22/rounds.h"

void repair_map_order(struct repair_map *map, const struct changes *pieces, uint64_t unix_ms)
{
    rounds_begin(map, pieces, unix_ms);
    for (uint16_t node = 0; node < map->peer_count; node++) {
        repair_peer_add(&map->peers[node], pieces, &map->peers[node].ordered);
    }
}

void repair_map_order_tables(struct repair_map *map, const struct changes *pieces, uint64_t tables)
{
    COLUMBA_ASSERT(tables != 0);
    map->tables |= tables;
    for (uint16_t node = 0; node < map->peer_count; node++) {
        repair_peer_add(&map->peers[node], pieces, &map->peers[node].partly);
    }
}

/* Those that would have been compared with the node only by order may end without it. */
static void rounds_spoil(struct repair_map *map, const struct repair_peer *peer)
{
    for (uint32_t piece = 0; piece < CHANGES_PIECES; piece++) {
        if (changes_has(&peer->ordered, piece) && !changes_has(&peer->changed, piece)) {
            map->rounds[piece].begun_s = 0;
        }
    }
}

void repair_map_order_drop(struct repair_map *map)
{
    map->tables = 0;
    for (uint16_t node = 0; node < map->peer_count; node++) {
        rounds_spoil(map, &map->peers[node]);
        memset(&map->peers[node].partly, 0, sizeof(map->peers[node].partly));
        memset(&map->peers[node].ordered, 0, sizeof(map->peers[node].ordered));
    }
}

uint32_t repair_map_ordered(const struct repair_map *map, uint16_t node)
{
    COLUMBA_ASSERT(node < map->peer_count);
    const struct repair_peer *peer = &map->peers[node];
    return repair_peer_count(peer, &peer->ordered);
}

/* The pieces of which some lies behind one token and up to the other one, around the ring. */
static void pieces_between(uint64_t after, uint64_t up_to, struct changes *out_pieces)
{
    uint64_t first = after + 1;
    uint32_t last_piece = piece_of(up_to) + (first > up_to ? CHANGES_PIECES : 0);
    memset(out_pieces, 0, sizeof(*out_pieces));
    for (uint32_t piece = piece_of(first); piece <= last_piece; piece++) {
        changes_set(out_pieces, piece % CHANGES_PIECES);
    }
}

void orders_add(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables)
{
    struct changes pieces;
    pieces_between(after, up_to, &pieces);
    if (tables == 0) {
        repair_map_order(&core->repair.map, &pieces, core->unix_ms);
    } else {
        repair_map_order_tables(&core->repair.map, &pieces, tables);
    }
}

/* How many pieces are to be compared because of it. */
static uint32_t order_left(const struct core *core, bool is_reachable)
{
    const struct repair_map *map = &core->repair.map;
    uint32_t left = 0;
    for (uint16_t node = 0; node < map->peer_count; node++) {
        bool is_up = core->cluster.peers[node].state == PEER_UP;
        left += is_up == is_reachable ? repair_map_ordered(map, node) : 0;
    }
    return left;
}

/* The first node that cannot be reached, and is to be compared with. */
static struct slice awaited_name(const struct core *core)
{
    const struct repair_map *map = &core->repair.map;
    for (uint16_t node = 0; node < map->peer_count; node++) {
        const struct peer *peer = &core->cluster.peers[node];
        if (peer->state != PEER_UP && peer->position != POSITION_NONE &&
            repair_map_ordered(map, node) > 0) {
            return core->cluster.topology->nodes[peer->position].name;
        }
    }
    return slice_of(NULL, 0);
}

struct scrub_backlog orders_backlog(const struct core *core)
{
    const uint32_t reachable =
        order_left(core, true) + (repair_is_comparing(&core->repair) ? 1 : 0);
    const uint32_t held_up = order_left(core, false);
    return (struct scrub_backlog){
        .left = reachable + held_up, .held_up = held_up, .awaited = awaited_name(core)};
}
