/*
 * What is said on every connection, whoever is at its other end: who is there, how the cluster
 * is made, how a request went.
 * message.h says how to read the table, fields.h how to read the fields.
 */
#ifndef COLUMBA_PROTO_MESSAGE_SESSION_H
#define COLUMBA_PROTO_MESSAGE_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/slice.h"

#define SESSION_MESSAGES(X)                                                                        \
    X(HELLO, 1, hello, Hello)                                                                      \
    X(WELCOME, 2, welcome, Welcome)                                                                \
    X(STATUS, 3, status, Status)                                                                   \
    X(PING, 4, ping, Ping)                                                                         \
    X(TRACE, 127, trace, Trace)

/* An administrator has a place where clients have none left; it may ask ADMIN and PING only. A
 * newcomer is a node that is not part of the cluster yet, and asks to be. */
enum peer_role { ROLE_CLIENT = 1, ROLE_NODE = 2, ROLE_ADMINISTRATOR = 3, ROLE_NEWCOMER = 4 };

/* A bit of HELLO's `features`: the node has a ring document that is newer than its version. */
#define HELLO_HAS_NEXT_RING 1U

/* The first frame on a connection, both ways a version is agreed before anything else. */
struct message_hello {
    uint32_t protocol_min;
    uint32_t protocol_max;
    uint32_t role;             /* enum peer_role */
    struct slice cluster_name; /* empty from a client that takes any */
    struct id host_id;         /* nodes only */
    struct slice software;     /* "columba 0.1.0" */
    uint64_t features;         /* bits: HELLO_HAS_NEXT_RING */
    struct id directory_id; /* nodes only: whose data it has (node/store/files/data_identity.h) */
    bool accepts_loss;      /* nodes only: that directory was put in another's place on purpose */
    uint64_t topology_version; /* nodes only: that they work by */
    struct slice keyspace;     /* clients only: its name; empty: the default one */
    uint64_t
        progress; /* nodes only: how far that directory has come (node/shell/storage/progress.h) */
};
#define HELLO_FIELDS(F)                                                                            \
    F(U32, protocol_min)                                                                           \
    F(U32, protocol_max)                                                                           \
    F(U32, role)                                                                                   \
    F(BYTES, cluster_name)                                                                         \
    F(ID, host_id)                                                                                 \
    F(BYTES, software)                                                                             \
    F(U64, features)                                                                               \
    F(ID, directory_id)                                                                            \
    F(BOOL, accepts_loss)                                                                          \
    F(U64, topology_version)                                                                       \
    F(BYTES, keyspace)                                                                             \
    F(U64, progress)

struct message_node {
    struct id host_id;
    struct slice name;
    struct slice address; /* a literal or a host name */
    uint32_t port;
    struct slice datacenter;
    struct slice rack;
    const uint64_t *tokens;
    uint32_t token_count;
    uint32_t state; /* enum member_state (ring/topology.h); of one that has left host id and name */
    uint64_t since; /* the version that put it into that state */
};
#define NODE_FIELDS(F)                                                                             \
    F(ID, host_id)                                                                                 \
    F(BYTES, name)                                                                                 \
    F(BYTES, address)                                                                              \
    F(U32, port)                                                                                   \
    F(BYTES, datacenter)                                                                           \
    F(BYTES, rack)                                                                                 \
    F(FIXED64S, tokens, token_count, TOKENS_PER_NODE_MAX)                                          \
    F(U32, state)                                                                                  \
    F(U64, since)

struct message_factor {
    struct slice datacenter;
    uint32_t factor;
};
#define FACTOR_FIELDS(F) F(BYTES, datacenter) F(U32, factor)

/* A bit of WELCOME's `features`: no majority has confirmed `unix_ms`, so nothing may be stamped
 * with it. The node sends another WELCOME when that changes. */
#define WELCOME_LACKS_TIME 1U

struct message_welcome {
    uint32_t protocol;
    struct id host_id;
    struct slice cluster_name;
    struct slice software;
    uint64_t features; /* bits: WELCOME_LACKS_TIME */
    uint64_t unix_ms;
    uint64_t topology_version;
    const struct message_node *nodes;
    uint32_t node_count;
    struct slice keyspace; /* the connection's */
    const struct message_factor *factors;
    uint32_t factor_count;
    uint32_t read_consistency;
    uint32_t write_consistency;
    uint32_t fanout_members_max;
    struct id directory_id; /* as in HELLO */
    bool accepts_loss;
    struct slice document;    /* to nodes: who is in the ring (ring/document.h); empty: version 1 */
    uint32_t keyspace_number; /* by which its partitions are placed (keyspace.h) */
    uint64_t progress;        /* to nodes: as in HELLO */
    uint32_t protocol_max;    /* the newest that it knows; 0: `protocol` */
    struct slice revoked_nodes; /* to clients: trust/revoked.h */
    struct slice gossip_keys;   /* to members of the ring: node/shell/ring/gossip_keys.h */
};
#define WELCOME_FIELDS(F)                                                                          \
    F(U32, protocol)                                                                               \
    F(ID, host_id)                                                                                 \
    F(BYTES, cluster_name)                                                                         \
    F(BYTES, software)                                                                             \
    F(U64, features)                                                                               \
    F(U64, unix_ms)                                                                                \
    F(U64, topology_version)                                                                       \
    F(ROWS, nodes, node_count, NODES_MAX, node, Node)                                              \
    F(BYTES, keyspace)                                                                             \
    F(ROWS, factors, factor_count, DATACENTERS_MAX, factor, Factor)                                \
    F(U32, read_consistency)                                                                       \
    F(U32, write_consistency)                                                                      \
    F(U32, fanout_members_max)                                                                     \
    F(ID, directory_id)                                                                            \
    F(BOOL, accepts_loss)                                                                          \
    F(BYTES, document)                                                                             \
    F(U32, keyspace_number)                                                                        \
    F(U64, progress)                                                                               \
    F(U32, protocol_max)                                                                           \
    F(BYTES, revoked_nodes)                                                                        \
    F(BYTES, gossip_keys)

struct message_status {
    enum columba_error error;
    uint32_t retry_after_ms; /* with RATE_LIMITED: not before */
    struct slice text;       /* what happened, to which thing, what to do now; may be empty */
    uint32_t needed;         /* replicas the level needs; 0: does not apply */
    uint32_t received;       /* replicas that answered, or are alive for ERR_UNAVAILABLE */
    uint32_t differing; /* of an import: messages that differ from what is stored, and were kept */
    bool outcome_unknown; /* with TIMEOUT and the like: some replicas may have applied it */
    uint64_t moved_to_ms; /* with TOO_LATE: the time of the id to use instead */
    /* With TOO_LATE for `reports_loss`: the write was merged, and lost to timestamps up to this. */
    uint64_t newer_stamp;
};
#define STATUS_FIELDS(F)                                                                           \
    F(ERROR, error)                                                                                \
    F(BYTES, text)                                                                                 \
    F(U32, needed)                                                                                 \
    F(U32, received)                                                                               \
    F(BOOL, outcome_unknown)                                                                       \
    F(U32, differing) F(U32, retry_after_ms) F(U64, moved_to_ms) F(U64, newer_stamp)

struct message_ping {
    uint64_t token; /* comes back in the answer, which is a PING too */
    bool answer;
    struct id directory_id; /* from node to node, as an answer to nothing: both as in HELLO */
    uint64_t progress;
    struct slice gossip_keys; /* the same, as in WELCOME */
};
#define PING_FIELDS(F)                                                                             \
    F(U64, token) F(BOOL, answer) F(ID, directory_id) F(U64, progress) F(BYTES, gossip_keys)

/* Of one attempt: enough for a few dozen reads, and about 30 KiB of frames. */
#define TRACE_STEPS_MAX 512U

/* The numbers are on the wire, and are those of enum columba_trace_event. */
enum trace_event {
    TRACE_READ = 1, /* these three have a level, and a TRACE_REPLICA follows for each replica */
    TRACE_WRITE = 2,
    TRACE_CONSENSUS = 3,
    TRACE_REPLICA = 4, /* with UNAVAILABLE if it is down */
    TRACE_REQUEST = 5,
    TRACE_DIGEST = 6,
    TRACE_REPAIR = 7,
    TRACE_RESPONSE = 8,
    TRACE_SPECULATION = 9,
    TRACE_SHARED = 10,
    TRACE_DONE = 11,
};

/* A node sends one for each step of a traced request (frame.h) as it happens, under the request's
 * id, and TRACE_DONE just before the response. The replicas know of no trace. */
struct message_trace {
    uint32_t event;      /* enum trace_event */
    uint64_t elapsed_us; /* since the node began the request */
    struct slice node;   /* its name */
    uint32_t type;       /* of the message to or from that node */
    enum columba_error error;
    uint32_t consistency;
    uint32_t needed;
    bool is_cut;        /* with TRACE_DONE: steps were left out */
    bool is_restricted; /* with TRACE_DONE: this identity may see no other step */
};
#define TRACE_FIELDS(F)                                                                            \
    F(U32, event)                                                                                  \
    F(U64, elapsed_us)                                                                             \
    F(BYTES, node)                                                                                 \
    F(U32, type)                                                                                   \
    F(ERROR, error)                                                                                \
    F(U32, consistency) F(U32, needed) F(BOOL, is_cut) F(BOOL, is_restricted)

/* What stands inside messages. */
#define SESSION_ROWS(X)                                                                            \
    X(Node, NODE, node)                                                                            \
    X(Factor, FACTOR, factor)

#endif
