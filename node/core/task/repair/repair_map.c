#include "node/core/task/repair/repair_map.h"

#include <string.h>

#include "base/assert.h"
#include "node/core/task/repair/before_22/rounds.h"

static const uint64_t piece_mask = (UINT64_C(1) << CHANGES_SHIFT) - 1;

static uint64_t piece_last(uint64_t token)
{
    return token | piece_mask;
}

static bool piece_begins(uint64_t token)
{
    return (token & piece_mask) == 0;
}

uint32_t repair_peer_count(const struct repair_peer *peer, const struct changes *others)
{
    uint32_t count = 0;
    for (unsigned i = 0; i < CHANGES_PIECES / 64; i++) {
        uint64_t bits = peer->ordered.bits[i] | peer->partly.bits[i] | others->bits[i];
        count += bits == 0 ? 0 : (uint32_t)__builtin_popcountll(bits);
    }
    return count;
}

void repair_peer_add(const struct repair_peer *peer, const struct changes *pieces,
                     struct changes *added)
{
    for (unsigned i = 0; i < CHANGES_PIECES / 64; i++) {
        added->bits[i] |= peer->shared.bits[i] & (pieces == NULL ? UINT64_MAX : pieces->bits[i]);
    }
}

/* ---- who shares what ---- */

/* Tokens first to last, without wrapping. */
static void share(struct repair_map *map, const struct cluster *cluster,
                  const struct replica_set *replicas, uint64_t first, uint64_t last)
{
    COLUMBA_ASSERT(first <= last);
    for (unsigned i = 0; i < replicas->count; i++) {
        uint16_t node = cluster->handles[replicas->node[i]];
        for (uint32_t piece = piece_of(first); node != cluster->self && piece <= piece_of(last);
             piece++) {
            changes_set(&map->peers[node].shared, piece);
        }
    }
}

static void shared_find(struct repair_map *map, const struct cluster *cluster)
{
    uint64_t last = UINT64_MAX;
    do {
        const struct ring_range range = placement_range_at(cluster->topology, last + 1);
        if (cluster_replicates(cluster, range.replicas, cluster->self)) {
            share(map, cluster, range.replicas, last + 1, range.up_to);
        }
        last = range.up_to;
    } while (last != UINT64_MAX);
}

int repair_map_init(struct repair_map *map, struct memory *memory, const struct cluster *cluster)
{
    map->peer_count = cluster->peer_count;
    map->peers = memory_allocate_zero(memory, map->peer_count * sizeof(*map->peers));
    map->rounds = memory_allocate_zero(memory, CHANGES_PIECES * sizeof(*map->rounds));
    if (map->peers == NULL || map->rounds == NULL) {
        return -1;
    }
    shared_find(map, cluster);
    return 0;
}

void repair_map_clear(struct repair_map *map, struct memory *memory)
{
    memory_release(memory, map->peers);
    memory_release(memory, map->rounds);
    map->peers = NULL;
    map->rounds = NULL;
}

/* ---- what is to be compared ---- */

void repair_map_change(struct repair_map *map, const struct changes *pieces, uint64_t unix_ms)
{
    rounds_begin(map, pieces, unix_ms);
    for (uint16_t node = 0; node < map->peer_count; node++) {
        repair_peer_add(&map->peers[node], pieces, &map->peers[node].changed);
    }
}

void repair_map_restart(struct repair_map *map, uint64_t unix_ms)
{
    repair_map_change(map, NULL, unix_ms);
    for (uint16_t node = 0; node < map->peer_count; node++) {
        struct repair_peer *peer = &map->peers[node];
        peer->broken = peer->shared; /* until it is taken from its begin again */
        memset(&peer->compared, 0, sizeof(peer->compared));
    }
}

void repair_map_given(struct repair_map *map, uint16_t node, const struct changes *pieces,
                      struct changes *later)
{
    COLUMBA_ASSERT(node < map->peer_count);
    struct repair_peer *peer = &map->peers[node];
    for (unsigned i = 0; i < CHANGES_PIECES / 64; i++) {
        uint64_t given = pieces->bits[i] & peer->shared.bits[i];
        peer->compared.bits[i] |= given;
        peer->changed.bits[i] &= ~given;
        peer->broken.bits[i] |= given; /* no round ends by it */
        later->bits[i] |= given;
    }
}

void repair_map_under_way(const struct repair_map *map, const struct cluster *cluster,
                          struct changes *out_pieces)
{
    memset(out_pieces, 0, sizeof(*out_pieces));
    for (uint16_t node = 0; node < map->peer_count; node++) {
        const struct repair_peer *peer = &map->peers[node];
        for (unsigned i = 0; cluster->peers[node].state == PEER_UP && i < CHANGES_PIECES / 64;
             i++) {
            out_pieces->bits[i] |= peer->changed.bits[i] | peer->ordered.bits[i];
        }
    }
}

uint32_t repair_map_due(const struct repair_map *map, uint16_t node)
{
    COLUMBA_ASSERT(node < map->peer_count);
    const struct repair_peer *peer = &map->peers[node];
    return repair_peer_count(peer, &peer->changed);
}

/* ---- one stretch after the other ---- */

static bool is_due_partly(const struct repair_peer *peer, uint32_t piece)
{
    return !repair_peer_is_due(peer, piece) && changes_has(&peer->partly, piece);
}

static void due_clear(struct repair_peer *peer, uint32_t piece)
{
    peer->was_ordered |= changes_has(&peer->ordered, piece) || changes_has(&peer->partly, piece);
    changes_clear(&peer->partly, piece);
    if (peer->tables != 0) {
        return;
    }
    changes_clear(&peer->changed, piece);
    changes_clear(&peer->ordered, piece);
    changes_clear(&peer->broken, piece);
}

/* From the token on, up to where the ring's range or what has changed ends. In a piece whose first
 * part was taken before, what was written since then counts anew. */
static uint64_t stretch_take(const struct repair_map *map, struct repair_peer *peer, uint64_t token,
                             uint64_t range_last)
{
    uint64_t last = piece_last(token);
    if (piece_begins(token)) {
        peer->tables = repair_peer_is_due(peer, piece_of(token)) ? 0 : map->tables;
        peer->was_ordered = false;
        due_clear(peer, piece_of(token));
    }
    while (last < range_last && (peer->tables == 0 ? repair_peer_is_due(peer, piece_of(last + 1))
                                                   : is_due_partly(peer, piece_of(last + 1)))) {
        due_clear(peer, piece_of(last + 1));
        last = piece_last(last + 1);
    }
    return last < range_last ? last : range_last;
}

bool repair_map_take(struct repair_map *map, const struct cluster *cluster, uint16_t node,
                     uint64_t token, struct repair_stretch *out_stretch)
{
    COLUMBA_ASSERT(node < map->peer_count && node != cluster->self);
    struct repair_peer *peer = &map->peers[node];
    const struct topology *topology = cluster->topology;
    for (uint64_t last;; token = last + 1) {
        const struct ring_range range = placement_range_at(topology, token);
        /* One that was begun in its middle was due when it was. */
        bool is_taken = !piece_begins(token) || repair_peer_is_due(peer, piece_of(token)) ||
                        is_due_partly(peer, piece_of(token));
        last = is_taken ? stretch_take(map, peer, token, range.up_to) : piece_last(token);
        if (is_taken && cluster_replicates(cluster, range.replicas, node) &&
            cluster_replicates(cluster, range.replicas, cluster->self)) {
            *out_stretch = (struct repair_stretch){.first = token,
                                                   .last = last,
                                                   .tables = peer->tables,
                                                   .is_ordered = peer->was_ordered};
            return true;
        }
        if (last == UINT64_MAX) {
            return false;
        }
    }
}

/* Is there more of its piece, behind the token, that both hold? */
static bool piece_goes_on(const struct cluster *cluster, uint16_t node, uint64_t token)
{
    const struct topology *topology = cluster->topology;
    while (token != piece_last(token)) {
        const struct ring_range range = placement_range_at(topology, ++token);
        const uint64_t last = range.up_to;
        if (cluster_replicates(cluster, range.replicas, node) &&
            cluster_replicates(cluster, range.replicas, cluster->self)) {
            return true;
        }
        token = last < piece_last(token) ? last : piece_last(token);
    }
    return false;
}

void repair_map_alike(struct repair_map *map, const struct cluster *cluster, uint16_t node,
                      const struct repair_stretch *stretch, const struct repair_news *news)
{
    COLUMBA_ASSERT(node < map->peer_count && stretch->first <= stretch->last);
    struct repair_peer *peer = &map->peers[node];
    uint32_t last = piece_of(stretch->last);
    if (stretch->tables != 0) {
        return; /* the others may differ */
    }
    for (uint32_t piece = piece_of(stretch->first); piece <= last; piece++) {
        if (!changes_has(&peer->broken, piece) &&
            (piece < last || !piece_goes_on(cluster, node, stretch->last))) {
            changes_set(&peer->compared, piece);
            round_advance(map, piece, news);
        }
    }
}

void repair_map_again(struct repair_map *map, uint16_t node, const struct repair_stretch *stretch)
{
    COLUMBA_ASSERT(node < map->peer_count && stretch->first <= stretch->last);
    struct repair_peer *peer = &map->peers[node];
    for (uint32_t piece = piece_of(stretch->first); piece <= piece_of(stretch->last); piece++) {
        changes_set(&peer->changed, piece);
        if (stretch->is_ordered) {
            changes_set(&peer->ordered, piece);
        }
    }
}

void repair_map_return(struct repair_map *map, uint16_t node, const struct repair_stretch *stretch)
{
    repair_map_again(map, node, stretch);
    for (uint32_t piece = piece_of(stretch->first); piece <= piece_of(stretch->last); piece++) {
        changes_set(&map->peers[node].broken, piece);
    }
}
