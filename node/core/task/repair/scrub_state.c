#include "node/core/task/repair/scrub_state.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/state.h"

/* `out_ranges` NULL: only counts them. */
static uint32_t ranges_find(const struct cluster *cluster, struct scrub_range *out_ranges)
{
    uint32_t count = 0;
    uint64_t first = 0;
    do {
        const struct ring_range range = placement_range_at(cluster->topology, first);
        if (placement_is_used(cluster->topology, first) &&
            cluster_replicates(cluster, range.replicas, cluster->self)) {
            if (out_ranges != NULL) {
                out_ranges[count] = (struct scrub_range){
                    .first = first, .last = range.up_to, .replicas = range.replicas};
            }
            count++;
        }
        first = range.up_to + 1;
    } while (first != 0);
    return count;
}

struct scrub *scrub_create(struct memory *memory, const struct cluster *cluster)
{
    struct scrub *scrub = memory_allocate_zero(memory, sizeof(*scrub));
    if (scrub == NULL) {
        return NULL;
    }
    const size_t capacity = ranges_find(cluster, NULL) + 1; /* a leaving node has none */
    scrub->ranges = memory_allocate(memory, capacity * sizeof(*scrub->ranges));
    scrub->peers = memory_allocate_zero(memory, cluster->peer_count * sizeof(*scrub->peers));
    if (scrub->ranges == NULL || scrub->peers == NULL) {
        scrub_destroy(scrub, memory);
        return NULL;
    }
    scrub->range_count = ranges_find(cluster, scrub->ranges);
    for (uint16_t node = 0; node < cluster->peer_count; node++) {
        scrub->peers[node].is_confirmed = node == cluster->self;
    }
    return scrub;
}

void scrub_destroy(struct scrub *scrub, struct memory *memory)
{
    if (scrub == NULL) {
        return;
    }
    for (unsigned lane = 0; lane < SCRUB_LANES; lane++) {
        for (unsigned i = 0; i < SCRUB_WORKERS; i++) {
            memory_release(memory, scrub->lanes[lane].workers[i]);
        }
    }
    memory_release(memory, scrub->ranges);
    memory_release(memory, scrub->peers);
    memory_release(memory, scrub);
}

void scrub_epoch_renew(struct core *core)
{
    const uint64_t parts[] = {core->config.log_incarnation, core->config.start_count};
    core->repair.scrub->peers[core->cluster.self].epoch =
        XXH3_64bits_withSeed(parts, sizeof(parts), core->config.seed) | 1U;
}

struct scrub_range *scrub_range_from(const struct scrub *scrub, uint64_t token)
{
    uint32_t low = 0;
    uint32_t high = scrub->range_count;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (scrub->ranges[middle].last < token) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < scrub->range_count ? &scrub->ranges[low] : NULL;
}

static uint16_t node_at(const struct core *core, const struct scrub_range *range, unsigned position)
{
    COLUMBA_ASSERT(position < range->replicas->count);
    return core->cluster.handles[range->replicas->node[position]];
}

static struct scrub_peer *peer_at(const struct core *core, const struct scrub_range *range,
                                  unsigned position)
{
    return &core->repair.scrub->peers[node_at(core, range, position)];
}

uint16_t scrub_range_all(const struct scrub_range *range)
{
    return (uint16_t)((1U << range->replicas->count) - 1);
}

uint16_t scrub_range_up(const struct core *core, const struct scrub_range *range)
{
    unsigned up = 0;
    for (unsigned i = 0; i < range->replicas->count; i++) {
        up |= core->cluster.peers[node_at(core, range, i)].state == PEER_UP ? 1U << i : 0;
    }
    return (uint16_t)up;
}

uint16_t scrub_range_confirmed(const struct core *core, const struct scrub_range *range)
{
    unsigned confirmed = 0;
    for (unsigned i = 0; i < range->replicas->count; i++) {
        confirmed |= peer_at(core, range, i)->is_confirmed ? 1U << i : 0;
    }
    return (uint16_t)(confirmed & scrub_range_up(core, range));
}

uint16_t scrub_range_intact(const struct core *core, const struct scrub_range *range)
{
    unsigned intact = 0;
    for (unsigned i = 0; i < range->replicas->settled; i++) {
        intact |= peer_at(core, range, i)->is_rebuilding ? 0 : 1U << i;
    }
    return (uint16_t)(intact & scrub_range_up(core, range));
}

bool scrub_range_is_led(const struct core *core, const struct scrub_range *range, uint16_t among)
{
    for (unsigned i = 0; i < range->replicas->count; i++) {
        if ((among >> i & 1U) != 0 && !peer_at(core, range, i)->is_disabled) {
            return node_at(core, range, i) == core->cluster.self;
        }
    }
    return false;
}

uint64_t scrub_range_binding(const struct core *core, const struct scrub_range *range)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < range->replicas->count; i++) {
        const struct id *host = cluster_host_id(&core->cluster, node_at(core, range, i));
        sum += XXH3_64bits_withSeed(host->bytes, ID_BYTES, peer_at(core, range, i)->epoch);
    }
    return sum;
}

bool scrub_range_is_due(const struct core *core, const struct scrub_range *range)
{
    if (range->replicas->count == 1 || !scrub_range_is_led(core, range, scrub_range_all(range))) {
        return false;
    }
    return range->routine.cursor.size > 0 ||
           core->unix_ms >= range->through_ms + core->config.scrub_interval_ms;
}

void scrub_range_advance(struct scrub *scrub, struct scrub_range *range, uint64_t through_ms)
{
    if (through_ms <= range->through_ms) {
        return;
    }
    range->through_ms = through_ms;
    range->unknown_since_ms = 0;
    if (range->routine.begun_ms <= through_ms) {
        range->routine = (struct scrub_pass){0}; /* it could prove nothing more */
    }
    scrub->has_unsaved = true;
}

void scrub_range_announce(struct core *core, const struct scrub_range *range)
{
    for (unsigned i = 0; i < range->replicas->count; i++) {
        peer_at(core, range, i)->is_note_due = true;
    }
}

void scrub_range_forget(struct core *core, struct scrub_range *range)
{
    struct scrub_pass *order = &range->order;
    range->through_ms = 0;
    range->partial_ms = 0;
    range->routine = (struct scrub_pass){0};
    if (order->cursor.size > 0) {
        *order = scrub_pass_of(order->first, order->last, order->tables);
    }
    core->repair.scrub->has_unsaved = true;
    scrub_range_announce(core, range); /* a response may bring a time that is valid */
}

struct scrub_pass scrub_pass_of(uint64_t first, uint64_t last, uint64_t tables)
{
    COLUMBA_ASSERT(first <= last);
    return (struct scrub_pass){
        .first = first, .last = last, .tables = tables, .cursor = tokens_begin_key(first)};
}

uint64_t scrub_pass_token(const struct scrub_pass *pass)
{
    COLUMBA_ASSERT(pass->cursor.size >= sizeof(uint64_t));
    return bytes_get_u64_be(pass->cursor.bytes);
}
