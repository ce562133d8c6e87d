#include "tests/sim/faults/upgrades.h"

#include <stdlib.h>

#include "base/assert.h"
#include "tests/sim/faults/nemesis.h"
#include "tests/sim/host/host.h"

#define LOOK_US 200000u
#define OPERATOR_MAX_US 4000000u
#define BACK_PERMILLE 300u

struct upgrades {
    struct random random;
    uint16_t installed[HOSTS_MAX]; /* the format that each host's release supports */
    uint16_t from;                 /* the format of the release that is replaced */
    bool is_new_cluster;
    bool is_finalized;
    bool is_active; /* on some host */
};

static const struct topology *ring_of(const struct host *host)
{
    return rings_of(host) == NULL ? host->world->topology : rings_of(host);
}

static struct host *member_of(const struct host *host, uint16_t position)
{
    const struct id *id = &ring_of(host)->nodes[position].host_id;
    return host->world->hosts[topology_node_by_host(host->world->topology, id)];
}

static bool runs_old_release(const struct host *host)
{
    return host->disk->formats.supported == CLUSTER_FORMAT_MIN;
}

/* ---- the checks ---- */

static void activation_check(const struct host *host, uint16_t format)
{
    for (uint16_t i = 0; i < ring_of(host)->node_count; i++) {
        const struct host *member = member_of(host, i);
        if (member->disk->formats.stored < format) {
            findings_add(&host->world->findings,
                         "host %u activates format %u, which host %u has not stored", host->index,
                         format, member->index);
        }
    }
}

static void change_check(const struct host *host)
{
    struct upgrades *upgrades = host->world->upgrades;
    const struct formats *formats = &host->disk->formats;
    if (formats->stored > upgrades->from && !upgrades->is_finalized && !upgrades->is_new_cluster) {
        findings_add(&host->world->findings, "host %u cannot go back, and nobody has finalized",
                     host->index);
    }
    if (formats->active > upgrades->from && !upgrades->is_active) {
        upgrades->is_active = true;
        activation_check(host, formats->active);
    }
}

static void links_check(const struct host *host)
{
    for (uint32_t i = 0; i < host->link_count; i++) {
        const struct host_link *link = &host->links[i];
        if (link->is_ready && link->node != NODE_NONE &&
            link->protocol_max < PROTOCOL_OF_FORMAT(host->disk->formats.active)) {
            findings_add(&host->world->findings,
                         "host %u writes format %u to host %u, which does not know it", host->index,
                         host->disk->formats.active, link->node);
        }
    }
}

/* ---- a host ---- */

static void formats_gossip(struct host *host)
{
    uint8_t bytes[FORMATS_BYTES];
    formats_encode(&host->disk->formats, bytes);
    (void)gossip_state_set(host->gossip, GOSSIP_RELEASE_VERSION, slice_of_text("sim"));
    if (!runs_old_release(host)) {
        (void)gossip_state_set(host->gossip, GOSSIP_FORMATS, slice_of(bytes, sizeof bytes));
    }
}

static void formats_set(struct host *host, struct formats formats)
{
    if (formats_equal(&formats, &host->disk->formats)) {
        return;
    }
    host->disk->formats = formats;
    trace_note(&host->world->trace, "host %u: format %u is stored, %u active", host->index,
               formats.stored, formats.active);
    change_check(host);
    formats_gossip(host);
    host_links_review(host);
}

static uint32_t views_make(struct host *host, struct upgrade_view *out_views)
{
    uint32_t count = 0;
    for (uint16_t i = 0; i < ring_of(host)->node_count; i++) {
        const struct host *other = member_of(host, i);
        const struct host_link *link = host_link_to_peer(host, other->index);
        struct gossip_member member;
        if (other == host) {
            continue;
        }
        out_views[count] = (struct upgrade_view){.is_heard = false};
        if (gossip_member_find(host->gossip, &ring_of(host)->nodes[i].host_id, &member) &&
            member.state[GOSSIP_RELEASE_VERSION].size > 0) {
            out_views[count] = upgrade_view_of(formats_decode(member.state[GOSSIP_FORMATS]),
                                               host->is_peer_alive[other->index],
                                               link == NULL ? 0 : link->protocol_max);
        }
        count++;
    }
    return count;
}

static void look_due(void *context, uint64_t life)
{
    struct host *host = context;
    struct upgrade_view views[HOSTS_MAX];
    if (host->life != life || host->world->is_over) {
        return;
    }
    schedule_after(&host->world->schedule, LOOK_US, look_due, host, life);
    if (host->state == HOST_UP) {
        const uint32_t count = views_make(host, views);
        formats_set(host, upgrade_next(host->disk->formats, views, count));
        links_check(host);
    }
}

void upgrades_started(struct host *host)
{
    const struct upgrades *upgrades = host->world->upgrades;
    struct formats *formats = &host->disk->formats;
    if (upgrades == NULL) {
        *formats = upgrade_connected(formats_new(CLUSTER_FORMAT_MAX), PROTOCOL_VERSION_MAX);
        return;
    }
    const uint16_t supported = upgrades->installed[host->index];
    COLUMBA_ASSERT(formats->stored <= supported); /* the operator tries nothing that is refused */
    /* The old release writes node.json without the formats. */
    if (formats->stored == 0 || supported == CLUSTER_FORMAT_MIN) {
        *formats = formats_new(supported);
    }
    formats->supported = supported;
    formats_gossip(host);
    if (!runs_old_release(host)) {
        schedule_after(&host->world->schedule, LOOK_US, look_due, host, host->life);
    }
}

bool upgrades_connected(struct host *host, uint32_t protocol, uint32_t peer_protocol_max)
{
    if (protocol == 0 || !upgrade_admits(&host->disk->formats, peer_protocol_max)) {
        return false;
    }
    formats_set(host, upgrade_connected(host->disk->formats, protocol));
    return true;
}

/* ---- the operator ---- */

static void install(struct host *host, uint16_t supported)
{
    trace_note(&host->world->trace, "host %u gets the release of format %u", host->index,
               supported);
    host->world->upgrades->installed[host->index] = supported;
    if (host->state != HOST_DOWN) {
        host_crash(host, false);
        nemesis_host_fell(host->world->nemesis, host->index);
    }
}

static void finalize(struct host *host)
{
    struct upgrade_view views[HOSTS_MAX];
    struct formats formats = host->disk->formats;
    const uint32_t count = views_make(host, views);
    if (upgrade_blocker(formats.supported, views, count) == count) {
        host->world->upgrades->is_finalized = true;
        formats.stored = formats.supported;
        formats_set(host, formats);
    }
}

static void operator_acts(void *context, uint64_t argument)
{
    struct world *world = context;
    struct upgrades *upgrades = world->upgrades;
    (void)argument;
    if (world->is_over || upgrades_are_done(world)) {
        return;
    }
    struct host *host = world->hosts[random_under(&upgrades->random, world->plan.node_count)];
    const bool may_go_back = !world->is_calm && host->disk->formats.stored <= upgrades->from;
    if (upgrades->installed[host->index] == upgrades->from) {
        install(host, CLUSTER_FORMAT_MAX);
    } else if (may_go_back && random_chance(&upgrades->random, BACK_PERMILLE)) {
        install(host, upgrades->from);
    } else if (host->state == HOST_UP) {
        finalize(host);
    }
    const uint64_t pause_us = world->is_calm ? LOOK_US : OPERATOR_MAX_US;
    schedule_after(&world->schedule, random_under(&upgrades->random, pause_us), operator_acts,
                   world, 0);
}

struct upgrades *upgrades_create(struct world *world)
{
    if (!world_has(world, EXTRA_UPGRADE) || world->plan.climate != CLIMATE_FOUL) {
        return NULL;
    }
    struct upgrades *upgrades = calloc(1, sizeof *upgrades);
    COLUMBA_ASSERT(upgrades != NULL);
    random_stream(&upgrades->random, world->options.seed, STREAM_UPGRADES);
    upgrades->is_new_cluster = random_chance(&upgrades->random, 250);
    upgrades->from = CLUSTER_FORMAT_MIN;
    if (!upgrades->is_new_cluster) {
        upgrades->from +=
            (uint16_t)(world->options.seed % (CLUSTER_FORMAT_MAX - CLUSTER_FORMAT_MIN));
    }
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        upgrades->installed[i] = upgrades->is_new_cluster ? CLUSTER_FORMAT_MAX : upgrades->from;
    }
    if (!upgrades->is_new_cluster) {
        schedule_after(&world->schedule, OPERATOR_MAX_US, operator_acts, world, 0);
    }
    return upgrades;
}

void upgrades_destroy(struct upgrades *upgrades)
{
    free(upgrades);
}

bool upgrades_are_done(const struct world *world)
{
    bool are_done = true;
    for (uint32_t i = 0; world->upgrades != NULL && i < world->plan.node_count; i++) {
        const bool is_active = world->hosts[i]->disk->formats.active == CLUSTER_FORMAT_MAX;
        are_done = are_done && world->upgrades->installed[i] == CLUSTER_FORMAT_MAX &&
                   (is_active || world_is_lost(world, (uint16_t)i));
    }
    return are_done;
}
