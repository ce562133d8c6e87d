/*
 * A rolling upgrade in bad weather (ring/upgrade.h). Hosts begin with an earlier release, chosen by
 * the seed; the oldest one gossips no formats. An operator restarts them with the new one,
 * takes some back, and tries to finalize on any of them, all while they crash and the network
 * splits. In a quarter of the seeds the cluster is new, and must reach the newest format by itself.
 *
 * Checked: no directory leaves the earlier format before the operator has finalized; no format is
 * active before all members have stored it; no host with an active format stays connected to one
 * that lacks it; the upgrade ends.
 *
 * Without the extra, `world->upgrades` is NULL and every host has the newest format from the start.
 */
#ifndef COLUMBA_SIM_UPGRADES_H
#define COLUMBA_SIM_UPGRADES_H

#include "ring/upgrade.h"
#include "tests/sim/world.h"

struct upgrades;

struct upgrades *upgrades_create(struct world *world);
void upgrades_destroy(struct upgrades *upgrades);
bool upgrades_are_done(const struct world *world);

/* The host's process has started, with its gossip and before its connections. */
void upgrades_started(struct host *host);
/* A handshake with a host has ended. False: the connection must not be used. Other connections
 * may be closed, which moves the host's links. */
bool upgrades_connected(struct host *host, uint32_t protocol, uint32_t peer_protocol_max);

#endif
