/*
 * The topology: which nodes there are, where they stand, which tokens they own, and how many
 * replicas each data centre keeps. One versioned value, checked as a whole when it is made and
 * never changed afterwards; a newer version is another topology.
 *
 * Happy path: fill a struct topology_spec (from the configuration, or on a client from the node's
 * WELCOME), topology_create, ask (here, placement.h, consistency.h), topology_destroy. Creation
 * copies everything it keeps. What is wrong with a spec is told in a sentence that names the node.
 *
 * A factor above the number of nodes of its data centre is allowed, as in Cassandra: every node
 * there is a replica, but quorums are still counted from the factor, so that adding the missing
 * nodes later breaks no promise. topology_datacenter shows both numbers to whoever wants to warn.
 *
 * Threads: immutable, so any number may read it at once.
 */
#ifndef COLUMBA_RING_TOPOLOGY_H
#define COLUMBA_RING_TOPOLOGY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/slice.h"
#include "ring/consistency.h"
#include "ring/token.h"

#define TOPOLOGY_NODE_NONE UINT16_MAX
#define TOPOLOGY_DATACENTER_NONE UINT8_MAX
#define TOPOLOGY_PROBLEM_BYTES 256u
/* Different sets of replication factors, the cluster's among them: each has the replicas of every
 * range worked out. */
#define TOPOLOGY_VARIANTS_MAX 8u

/* What a node is to a ring that changes (ring_change.h). In a static list all are normal. The
 * numbers are on disks and on the wire. */
enum member_state {
    MEMBER_NORMAL = 0,
    MEMBER_JOINING = 1, /* what will be its is being brought to it */
    MEMBER_LEAVING = 2, /* what was its is being brought to others */
    MEMBER_PARTING = 3, /* holds nothing any more, and ends what it had begun */
    MEMBER_LEFT = 4,    /* remembered, so that nobody comes under its host id again */
};

/* Nobody waits for one that is not there any more. */
static inline bool member_is_going(enum member_state state)
{
    return state == MEMBER_LEAVING || state == MEMBER_PARTING;
}

/* Plain data with views into the caller's memory. Names are 1 to NODE_NAME_MAX_BYTES bytes without
 * control characters. Of a node that has left only host id and name are looked at. */
struct topology_node_spec {
    struct id host_id;
    struct slice name;
    struct slice address; /* IP address or host name */
    uint32_t port;        /* 1 to 65,535 */
    struct slice datacenter;
    struct slice rack;
    const uint64_t *tokens; /* in any order */
    uint32_t token_count;   /* 1 to TOKENS_PER_NODE_MAX */
    /* While it moves, the tokens that it has afterwards; in the next version: that it had until
     * then, or was to have. None: it has not moved. */
    const uint64_t *others;
    uint32_t other_count;
    bool is_moving; /* NORMAL: it gets other tokens */
    bool is_gone;   /* it leaves, and is gone for good: what only it had is given up */
    /* Another one's part in the change was taken back, and not its own: in the next version it
     * joins again (PARTING), moves to `others`, or leaves (NORMAL). */
    bool goes_on;
    enum member_state state;
    uint64_t since; /* the version that put it into this state; 0: it was always so */
};

struct topology_factor_spec {
    struct slice datacenter;
    uint32_t factor; /* 0: no replicas there, as if it were not listed */
    uint32_t other;  /* while the factors change: afterwards; in the next version: until then */
};

/*
 * A keyspace: users, conversations and rows of its own, whatever names they share with others'
 * (base/id.h), and what is so there where nobody says otherwise.
 */
struct topology_keyspace {
    struct slice name;
    uint16_t number; /* 0: the default one, which there always is; others' are used once */
    enum consistency read_consistency;
    enum consistency write_consistency;
    uint32_t retention_s;                       /* of what is sent there; 0: for ever */
    const struct topology_factor_spec *factors; /* its own; in a topology, for each data centre */
    uint32_t factor_count;                      /* 0: it has the cluster's */
    uint64_t created_ms; /* Unix time; 0: no keyspace was dropped before, or it is not known */
    /* Of one that was restored after its name had gone to another: from when, and until when.
     * Certificates of that time are the other's. The end is 0 until the restored cluster runs. */
    uint64_t reused_ms;
    uint64_t reclaimed_ms;
};

/* The default one, whose factors are the cluster's. `since` and `is_changing` are of anybody's. */
struct topology_keyspace_spec {
    struct slice name;
    const struct topology_factor_spec *factors;
    uint32_t factor_count;
    uint64_t since; /* the version in which they began to change, or were changed; 0: never */
    bool is_changing;
    enum consistency read_consistency;
    enum consistency write_consistency;
    uint32_t retention_s;
};

struct topology_spec {
    struct slice cluster_name;
    uint64_t version;
    const struct topology_node_spec *nodes; /* in any order */
    uint32_t node_count;
    struct topology_keyspace_spec keyspace;
    const struct topology_keyspace *others; /* keyspaces, by number, ascending */
    uint32_t other_count;
    uint16_t keyspace_last; /* the greatest number that one ever had */
};

/* Why a spec was refused: one sentence, always terminated. */
struct topology_problem {
    char text[TOPOLOGY_PROBLEM_BYTES];
};

/* Slices of a topology are followed by a NUL that is not counted. */
struct topology_node {
    struct id host_id;
    struct slice name;
    struct slice address;
    const uint64_t *tokens; /* ascending */
    const uint64_t *others; /* as in the spec, ascending */
    uint64_t since;         /* as in the spec */
    uint32_t token_count;
    uint32_t other_count;
    uint16_t port;
    uint16_t rack; /* index into racks */
    uint8_t datacenter;
    uint8_t state; /* enum member_state; never MEMBER_LEFT */
    bool is_moving;
    bool is_gone;
    bool goes_on;
};

/* It does, or will again in the next version. */
static inline bool topology_node_joins(const struct topology_node *node)
{
    return node->state == MEMBER_JOINING || (node->state == MEMBER_PARTING && node->goes_on);
}

/* A node that was part of it once. */
struct topology_left {
    struct id host_id;
    struct slice name;
    uint64_t since;
};

struct topology_rack {
    struct slice name;
    uint16_t node_count;
    uint8_t datacenter;
};

struct topology_datacenter {
    struct slice name;
    uint16_t node_count;
    uint16_t rack_count;
    uint8_t factor;       /* as configured; may be above node_count */
    uint8_t other_factor; /* as in the spec; where the factors have not just changed the same */
};

/* What placement.h reads: one entry for each token of the cluster, ascending. */
struct topology_ring;

/* A keyspace with factors of its own has a topology of its own: a variant of the cluster's that
 * differs in those, and in the ring's replicas. Whoever goes by tokens need not know: a token says
 * whose it is, and a set of replicas, too. */
struct topology_variants {
    const struct topology *of[TOPOLOGY_VARIANTS_MAX]; /* the cluster's first */
    uint8_t count;
    uint8_t by_stretch[TOKEN_STRETCHES + 1]; /* token_stretch_of */
};

struct topology {
    struct slice cluster_name;
    uint64_t version;
    const struct topology_keyspace *keyspaces; /* by number: the default one first */
    uint16_t keyspace_count;
    uint16_t keyspace_last;            /* as in the spec */
    const struct topology_node *nodes; /* by host id: a node's index is its place here */
    const struct topology_rack *racks; /* by data centre, then name */
    const struct topology_datacenter *datacenters; /* by name */
    const struct topology_ring *ring;
    uint16_t node_count;
    uint16_t rack_count;
    uint8_t datacenter_count;
    uint8_t factor_total; /* over all data centres, at most REPLICAS_MAX */
    uint8_t other_factor_total;
    uint64_t factors_since; /* keyspace.since in the spec */
    bool are_factors_changing;
    bool is_changing;                 /* a node joins, leaves or moves, or factors change */
    bool is_moving;                   /* … or have just done so */
    bool is_parting;                  /* in the next version a node goes, or a change goes on */
    const struct topology_left *left; /* by host id */
    uint16_t left_count;
    const struct topology_variants *variants;
    uint8_t variant; /* which of them this is */
};

/* ERR_INVALID: out_problem (may be NULL) says why. ERR_NO_MEMORY. `memory` must outlive it. */
enum columba_error topology_create(struct memory *memory, const struct topology_spec *spec,
                                   struct topology **out_topology,
                                   struct topology_problem *out_problem);
void topology_destroy(struct topology *topology);

/* TOPOLOGY_NODE_NONE where there is none. */
uint16_t topology_node_by_host(const struct topology *topology, const struct id *host_id);
uint16_t topology_node_by_name(const struct topology *topology, struct slice name);
bool topology_has_left(const struct topology *topology, const struct id *host_id);
/* NULL where there is none. */
const struct topology_keyspace *topology_keyspace_by_number(const struct topology *topology,
                                                            uint16_t number);
const struct topology_keyspace *topology_keyspace_by_name(const struct topology *topology,
                                                          struct slice name);
/* The variant by which the replicas of this number's tokens go. */
const struct topology *topology_of_keyspace(const struct topology *topology, uint16_t number);
/* One for each data centre, in their order. */
void topology_factors(const struct topology *topology, struct topology_factor_spec *out_factors);
/* TOPOLOGY_DATACENTER_NONE where there is none. */
uint8_t topology_datacenter_by_name(const struct topology *topology, struct slice name);

#endif
