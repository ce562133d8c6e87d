/*
 * The cluster as this core sees it: the topology in force, and the nodes by handle. A handle is a
 * small number that a node keeps for life in this process, whatever the topology does; positions in
 * a topology's list change with it. Effects, events and the core name nodes by handle.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_CLUSTER_H
#define COLUMBA_NODE_CORE_MACHINE_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/machine/background.h"
#include "ring/placement.h"

struct message_outbox_entry;

/* What gossip and the connections say of a node. */
enum peer_state {
    PEER_DOWN,        /* gossip says so */
    PEER_UNREACHABLE, /* alive, but requests cannot reach it now */
    PEER_UP,
};

#define POSITION_NONE UINT16_MAX

struct peer {
    uint8_t state;       /* enum peer_state */
    bool is_heard;       /* of, dead or alive, since this node started */
    uint16_t position;   /* in the topology in force; POSITION_NONE: it is not part of it */
    uint64_t read_ms;    /* how long it takes to answer a read: a moving average, of about eight */
    uint32_t late_reads; /* since its last response of any kind */
    uint64_t slow_since_ms; /* coordinator/read/slow_replicas.h */
    uint64_t slow_until_ms;
    uint64_t warm_ms; /* when a replica that has returned gets all of its reads again */
    struct base_delay read_base;
    struct base_delay write_base;
    /* Per mille of its pages that lacked a fingerprint which another replica had: a moving average.
     */
    uint32_t fingerprints_lacking;
    /* Fan-outs that are done, to be told to this peer at the end of the turn. */
    struct message_outbox_entry *done;
    uint32_t done_count;
    /* It has lost its data, and names its start so (0: none); where the tail of users' logs ended
     * when that was heard of, and whether all before is in rows (replica/fold_for.h). */
    uint64_t lost;
    uint32_t lost_log_end;
    bool is_lost_folded;
    uint64_t down_ms; /* when gossip last declared it down */
};

struct cluster {
    struct memory *memory;
    const struct topology *topology; /* in force */
    uint64_t oldest;                 /* requests under versions of it from this one … */
    uint64_t newest;                 /* … to this one are taken */
    uint16_t *handles;               /* by position in the topology */
    struct peer *peers;              /* by handle */
    uint16_t peer_count;             /* greater than every handle */
    uint16_t self;                   /* handle */
    uint32_t peers_with_done;
    /* What it held until this version is being removed, or is gone (task/clean.h): it has nothing
     * to do with those ranges any more, or a read's repair would bring rows back. */
    bool has_let_go;
};

/* The topology must outlive it. `handles`: by position in the topology, each once and below
 * NODES_MAX; NULL: the positions are the handles. */
int cluster_view_init(struct cluster *cluster, struct memory *memory,
                      const struct topology *topology, const uint16_t *handles, uint16_t self);
void cluster_view_clear(struct cluster *cluster);

/* Whoever asks may know an older topology or a newer one, as far as those have replicas in common.
 */
static inline bool cluster_takes(const struct cluster *cluster, uint64_t version)
{
    return version - cluster->oldest <= cluster->newest - cluster->oldest;
}

/* What whoever asks for what this node does not hold is told. Who knows another topology may try
 * again soon. */
static inline enum columba_error cluster_disowns(const struct cluster *cluster, uint64_t version)
{
    return version == cluster->topology->version ? ERR_NOT_A_REPLICA : ERR_STALE_TOPOLOGY;
}

void cluster_peer_set(struct cluster *cluster, uint16_t node, bool alive, bool connected);
static inline bool cluster_is_alive(const struct cluster *cluster, uint16_t node)
{
    COLUMBA_ASSERT(node < cluster->peer_count);
    return cluster->peers[node].state != PEER_DOWN;
}
/* Is every other node known to be dead or alive? Whoever has just started knows of none. */
bool cluster_is_heard(const struct cluster *cluster);
/* Of a node that is part of the topology. */
static inline const struct id *cluster_host_id(const struct cluster *cluster, uint16_t node)
{
    COLUMBA_ASSERT(node < cluster->peer_count && cluster->peers[node].position != POSITION_NONE);
    return &cluster->topology->nodes[cluster->peers[node].position].host_id;
}
/* This node has given all its ranges away, and is about to leave. */
bool cluster_is_parting(const struct cluster *cluster);
/* Is the node one of these replicas? */
bool cluster_replicates(const struct cluster *cluster, const struct replica_set *replicas,
                        uint16_t node);
/* The data centre of a node that is part of the topology … */
static inline uint8_t cluster_datacenter_of(const struct cluster *cluster, uint16_t node)
{
    COLUMBA_ASSERT(node < cluster->peer_count && cluster->peers[node].position != POSITION_NONE);
    return cluster->topology->nodes[cluster->peers[node].position].datacenter;
}
/* … and of this one. */
uint8_t cluster_datacenter(const struct cluster *cluster);
/* What is so in the keyspace of an id where nobody says otherwise. Of one that was dropped
 * meanwhile (what was under way there goes on to its end) it is what the default one says. */
static inline const struct topology_keyspace *cluster_keyspace(const struct cluster *cluster,
                                                               const struct id *id)
{
    uint16_t number = id_keyspace(id);
    const struct topology_keyspace *keyspace =
        number == 0 ? NULL : topology_keyspace_by_number(cluster->topology, number);
    return keyspace == NULL ? cluster->topology->keyspaces : keyspace;
}
/* It may have been dropped: what is left of it is nobody's. */
static inline bool cluster_has_keyspace(const struct cluster *cluster, const struct id *id)
{
    return topology_keyspace_by_number(cluster->topology, id_keyspace(id)) != NULL;
}
/* At which users' devices are served, and told of what came: a quorum; where the keyspace of the id
 * is read within one data centre by default, one of this data centre, so that devices go on when no
 * other can be reached; but not where this one has no replicas, or will have none. */
enum consistency cluster_device_level(const struct cluster *cluster, const struct id *id);

#endif
