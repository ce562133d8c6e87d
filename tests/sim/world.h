/*
 * One run: a cluster of hosts, the people who use it, the network between them and what goes wrong,
 * all from one seed.
 *
 * A run has three parts, and in some seeds a host loses its disk after the second, and then there
 * is bad weather again. While the weather is bad, actors send and read and every answer is checked
 * against the model as it comes; then all faults stop and everything under way must finish within
 * SETTLE_MAX_US and the time that the bad weather took to pile it up; then the auditor reads
 * everything back and compares it with the model.
 */
#ifndef COLUMBA_SIM_WORLD_H
#define COLUMBA_SIM_WORLD_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "base/limits.h"
#include "client/core/seal.h"
#include "node/core/core.h"
#include "node/core/machine/intake.h"
#include "ring/topology.h"
#include "tests/sim/faults/fault_list.h"
#include "tests/sim/host_set.h"
#include "tests/sim/model/findings.h"
#include "tests/sim/network.h"
#include "tests/sim/random.h"
#include "tests/sim/schedule.h"
#include "tests/sim/trace.h"

#define ACTORS_MAX 40u
#define WORLD_KEYSPACES 2u
#define LISTENERS 3u
#define GUEST_LISTENERS 2u
/* Where the virtual clocks start: 2026-01-01. */
#define UNIX_EPOCH_MS 1767225600000u
/* Begins every body that is sealed: never to be seen in a frame. */
#define WORLD_CANARY "canary-in-plaintext "
/* After the faults, beside as long as they lasted: two of the longest waits of a take-over. */
#define SETTLE_MAX_US (120u * (uint64_t)MICROSECONDS_PER_SECOND)
/* The audit reads all there is in this time, and as long as the faults lasted. */
#define AUDIT_MAX_US (120u * (uint64_t)MICROSECONDS_PER_SECOND)

struct host;
struct actor;
struct listener;
struct model;
struct nemesis;
struct importer;
struct club;
struct receipts;
struct audit;
struct rings;

/* What a run can do beside the ordinary. X(NAME, name on the command line, by default, help). */
#define WORLD_EXTRAS(X)                                                                            \
    X(LIES, "lies", true, "nodes corrupt their responses to nodes")                                \
    X(CLIENT_CLOCKS, "client-clocks", true, "clients' wall clocks jump and drift")                 \
    X(CROSSING, "crossing", true, "conversations that grow into channels")                         \
    X(LOSS, "loss", true, "a host loses its disk for good, and is replaced")                       \
    X(HASTE, "haste", false,                                                                       \
      "a lost disk is replaced without reading the data first; must find missing messages")        \
    X(TWO_BODIES, "two-bodies", true, "two bodies under one id")                                   \
    X(CHANGES, "changes", true, "messages are edited and deleted")                                 \
    X(LISTENERS, "listeners", true, "devices subscribe to their users' events")                    \
    X(CLUB, "club", true, "members come and go")                                                   \
    X(MENTIONS, "mentions", true, "messages mention users by name")                                \
    X(ABSENCE, "absence", true, "a host is down, and there is no other fault")                     \
    X(REPAIR, "repair", true, "replicas are compared in the background")                           \
    X(REBUILD, "rebuild", true, "a host that lost its disk is rebuilt")                            \
    X(REGISTERS, "registers", true, "values change by compare-and-set")                            \
    X(WIDE, "wide", true, "an application's rows")                                                 \
    X(HEALING, "healing", false,                                                                   \
      "crashes in hint replay, repair and rebuilds; corruption and restored nodes")                \
    X(RING, "ring", false, "nodes join and leave, and factors change")                             \
    X(OWN_REPLICAS, "own-replicas", false, "the keyspace has its own replication factors")         \
    X(PESTS, "pests", false, "message requests, blocking and floods")                              \
    X(SECURE, "secure", false,                                                                     \
      "end-to-end encrypted devices, with racing commits and lying nodes")                         \
    X(TOGETHER, "together", false, "changes, listeners and the club in each seed")                 \
    X(UNLINKING, "unlinking", false, "devices are unlinked, and take other names")                 \
    X(IDLE, "idle", false, "devices idle, and their host misses events")                           \
    X(SHORT_LOGS, "short-logs", false, "devices stay offline beyond the log retention")            \
    X(IMPOSTORS, "impostors", false, "duplicated responses, and responses from the wrong node")    \
    X(CENTRES, "centres", false, "two data centres, far from each other")                          \
    X(STREAM, "stream", false, "a consumer follows the change stream")                             \
    X(ERASE, "erase", false, "a user or a conversation is erased")                                 \
    X(LATE, "late", false, "attempts at a late send race")                                         \
    X(REACTIONS, "reactions", false, "reactions outgrow their message's row")                      \
    X(COMMUNITY, "community", false, "profiles, threads, bans and suspension")                     \
    X(OUTCAST, "outcast", true, "a user chooses levels, and goes on after a ban or the like")      \
    X(FOUNDERS, "founders", true, "services race for names, and take additions back")              \
    X(FILES, "files", false, "files are sent, forwarded and swept")                                \
    X(SCRUB, "scrub", false, "repair runs in every seed")                                          \
    X(STUTTER, "stutter", false, "a host runs for 100 ms of every 400, and clients hedge")         \
    X(BOOTSTRAP, "bootstrap", false, "empty hosts decide alone; with ring, a name is reused")      \
    X(SEVERAL, "several", false, "with ring: several at once in each seed")                        \
    X(SLOW_RELOAD, "slow-reload", false, "pending events take seconds to reload")                  \
    X(SETS, "sets", false, "a set fills its row with removed elements, which are purged")          \
    X(TABLES, "tables", false, "batches of rows race with truncations and drops")                  \
    X(INGEST, "ingest", false, "rebuilds ingest tables; most seeds from 100,000,000 do anyway")    \
    X(OUTAGES, "outages", false, "with ring: a join and erasures while some host is always down")  \
    X(COPIES, "copies", true,                                                                      \
      "clients' requests arrive again, through any node and up to a minute later")                 \
    X(TURNCOAT, "turncoat", true, "a user makes opposite calls, and an answer follows its question")

enum world_extra {
#define X(name, text, is_default, help) EXTRA_##name,
    WORLD_EXTRAS(X)
#undef X
        EXTRA_COUNT
};
_Static_assert(EXTRA_COUNT <= 64, "each extra has a bit");

/* With fewer hosts, every change of the ring needs the one that is down (faults/outages.h). */
#define OUTAGES_MORE_HOSTS 12u

struct world_options {
    uint64_t seed;
    uint32_t nodes;            /* 0: the seed decides */
    uint64_t extras;           /* bitmap over enum world_extra */
    double minutes;            /* of faults and load; 0: the default */
    FILE *lines;               /* readable trace; NULL: none */
    struct fault_list *faults; /* NULL: all strike, and none is written down */
};

/* Most seeds are foul. In fair ones nothing goes wrong, so nobody is refused and nobody waits; in
 * some one host is slow, which the clients of the others must not feel in their reads. */
enum world_climate { CLIMATE_FOUL, CLIMATE_FAIR, CLIMATE_ONE_SLOW };

/* With what a host begins that is rebuilt. */
enum rebuild_kind { REBUILD_WIPED, REBUILD_RESTORED, REBUILD_ROTTED, REBUILD_TORN, REBUILD_KINDS };

/* What the seed decided once for the whole run. */
struct world_plan {
    enum world_climate climate;
    uint16_t slow_host; /* in CLIMATE_ONE_SLOW */
    bool has_absence;
    bool has_outages;
    bool loses_host; /* the others have a quorum without it */
    uint16_t lost_host;
    uint32_t node_count;
    uint32_t replication_factor;
    uint32_t rack_count;
    uint32_t user_count;  /* who act; some with two devices */
    uint32_t actor_count; /* devices */
    uint32_t conversation_count;
    uint32_t crowd_count; /* members of the one large conversation */
    uint64_t faults_us;   /* how long the faults go on */
    uint64_t think_mean_us;
    uint64_t commit_mean_us;
    uint32_t inline_reads; /* permille of reads answered within the turn */
    uint64_t skew_max_ms;
    uint32_t buggify;         /* permille at each point */
    uint32_t reads_fail;      /* permille, beside when reads fail often */
    uint32_t weak_calls;      /* permille of actors' calls at another level than QUORUM */
    uint32_t changes;         /* permille of what actors do: edits and deletions */
    uint32_t listeners;       /* 0 or LISTENERS */
    uint32_t guest_listeners; /* behind those: 0 or GUEST_LISTENERS, of the club */
    bool has_lone_logs;       /* one replica, and slow commits */
    uint32_t lies;            /* permille of the answers between nodes that are altered */
    bool has_club;            /* tests/sim/workload/club.h */
    bool has_mentions;
    bool has_repair;  /* replicas become alike without a reader */
    bool has_rebuild; /* the host that loses its disk is rebuilt, whatever the weather */
    enum rebuild_kind rebuild_kind;
    uint32_t doubles;   /* permille of the frames between nodes that come twice */
    bool has_registers; /* tests/sim/workload/registers.h */
    bool has_wide;      /* tests/sim/workload/wide.h */
    bool has_pests;     /* tests/sim/workload/pests.h */
    bool has_circle;    /* tests/sim/workload/circle.h */
    bool has_stutter;   /* tests/sim/faults/stutter.h */
    bool has_ring;      /* tests/sim/faults/rings.h */
    bool has_successor; /* … in which a host takes the place of one that is gone for good */
    bool has_several;   /* … or several join, leave and move at once */
    /* Endpoints with an odd number, hosts among them, are in another data centre. */
    bool has_centres;
    uint16_t keyspace; /* of the people and their devices, by number: 0 or 1 */
    struct core_config core;
    struct intake_limits intake;
};

/* Events that a device was told of, and that were on a quorum (told.h): each is told several times.
 */
#define WORLD_TOLD 1024u

/* What became of a ring. */
struct ring_counts {
    uint64_t together;   /* changes in which several joined, left or moved */
    uint64_t taken_back; /* changes that were … */
    uint64_t gone_on;    /* … and of them, those that began again for the others */
};

/* Sends that the actors' libraries have hedged. */
struct hedge_counts {
    uint64_t sends;
    uint64_t acknowledged;
    uint64_t rejected; /* by the backend */
};

struct world {
    struct world_options options;
    struct world_plan plan;
    struct schedule schedule;
    struct trace trace;
    struct findings findings;
    struct random random;
    struct random orders;     /* orders.h */
    struct seal_key seal_key; /* of the application that all library users belong to */
    struct network *network;
    struct topology *topology;
    struct host *hosts[HOSTS_MAX];
    struct actor *actors[ACTORS_MAX];
    struct listener *listeners[LISTENERS + GUEST_LISTENERS];
    struct importer *importer;
    struct follower *follower; /* NULL: the change stream is off */
    struct reactions *reactions;
    struct community *community; /* NULL: none */
    struct outcast *outcast;     /* the same */
    struct scrubs *scrubs;       /* NULL: repair is disabled */
    struct founders *founders;
    struct late_sender *late;    /* NULL: no send is moved */
    struct eraser *eraser;       /* NULL: nothing is erased */
    struct uploaders *uploaders; /* NULL: there are no files */
    struct pushes *pushes;       /* NULL: no device is woken */
    struct club *club;           /* NULL: not in this seed */
    struct pests *pests;         /* the same */
    struct copies *copies;       /* the same */
    struct turncoat *turncoat;   /* the same */
    struct circle *circle;       /* the same */
    struct receipts *receipts;
    /* In either keyspace some players, who use the same names. NULL: not in this seed. */
    struct register_players *registers[WORLD_KEYSPACES];
    struct wide_players *wide[WORLD_KEYSPACES];
    struct sets *sets;
    struct table_players *tables; /* NULL: not in this seed */
    struct model *model;
    struct nemesis *nemesis;
    struct rings *rings;       /* NULL: the ring stays as it is */
    struct audit *sweep;       /* what is read before a lost host is replaced; NULL: none was */
    uint64_t log_lost_us;      /* a host lost commits in bad weather; 0: none did */
    uint16_t lost_host;        /* away for now; NODE_NONE: none */
    uint16_t dead_host;        /* … for good */
    struct host_set out_hosts; /* not in the ring yet, or not any more */
    bool has_stray_node;       /* one may have served below a quorum what its empty disk took */
    bool has_full_disks;       /* a disk was full */
    bool has_wild_clocks;      /* a majority may have confirmed a clock that is far off */
    uint64_t collected_us;     /* when a host last told another to remove garbage */
    bool is_calm;              /* no faults any more */
    bool is_over;              /* nothing starts again */
    uint64_t ended_us;
    uint64_t timeouts_excused; /* while the judge itself kept a host away: repairs ask all */
    struct hedge_counts hedges;
    /* Late copies of changes of members: those in flight, and those whose outcome is unknown. */
    uint32_t copied_acts;
    uint32_t copied_acts_in_flight;
    uint32_t copied_acts_in_doubt;
    uint64_t request_types; /* bitmap over those that clients have made */
    struct id told[WORLD_TOLD];
};

struct world_result {
    uint64_t trace_hash;
    uint64_t trace_events;
    uint64_t virtual_us;
    uint64_t sends_acknowledged;
    uint64_t reads;
    uint64_t crashes;
    uint64_t orphaned; /* coordinators that died between acknowledgement and fan-out */
    uint64_t takeovers;
    uint64_t request_types;
    struct ring_counts ring;
    struct hedge_counts hedges;
    struct findings findings;
};

/* One whole run. */
void world_run(const struct world_options *options, struct world_result *out_result);

/* For the parts of the world. */

/* plan.c */
void world_plan_draw(struct world *world);

static inline bool world_has(const struct world *world, enum world_extra extra)
{
    return (world->options.extras & UINT64_C(1) << extra) != 0;
}

/* May two bodies be stored under one id, by different replicas? Once a replica is gone for good,
 * nobody can tell which of the two had been acknowledged. */
static inline bool world_may_differ(const struct world *world)
{
    return !world->plan.loses_host && !world->plan.has_ring;
}

/* Two bodies under one id make a read wait for every replica, a slow one too. */
static inline bool world_has_rivals(const struct world *world)
{
    return world_has(world, EXTRA_TWO_BODIES) && world_may_differ(world) &&
           world->plan.climate != CLIMATE_ONE_SLOW;
}

/* What nodes know the model's users and conversations by. */
static inline struct id world_id(const struct world *world, const struct id *id)
{
    struct id named = *id;
    id_keyspace_set(&named, world->plan.keyspace);
    return named;
}

/* Nobody may hold it to be alive. */
static inline bool world_is_lost(const struct world *world, uint16_t host)
{
    return host == world->lost_host || host == world->dead_host ||
           host_set_has(&world->out_hosts, host);
}

static inline uint64_t world_now_us(const struct world *world)
{
    return world->schedule.now_us;
}

/* Endpoints: the hosts, a caller of each actor, an agent of each, the importer, both audits, who
 * else the seed has. */
static inline uint32_t world_actor_endpoint(const struct world *world, uint32_t actor)
{
    return world->plan.node_count + actor;
}

#endif
