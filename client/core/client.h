/*
 * The core of a client: a pure state machine, like a node's. It decides which node a request goes
 * to, when to try again and where, when to connect, and what a caller is told; sockets, time,
 * randomness and memory are its shell's. The shells are libcolumba (client/) and the simulator.
 *
 * The life of a shell's turn:
 *
 *     client_now(client, monotonic_ms, unix_ms)
 *     for each event: client_submit, client_connected, client_received, client_closed, client_tick
 *     while (client_effect_next(client, &effect))  carry it out
 *
 *   - Effects are drained after every event or at the end of the turn, as the shell likes; but the
 *     message client_received was given has to live until then.
 *   - The message of an EFFECT_CLIENT_SEND belongs to the client and is valid until the next call;
 *     what it points to belongs to whoever submitted the request.
 *   - client_tick is due at client_next_deadline_ms; early or late ticks do no harm.
 *
 * Routing is token-aware: a request for a partition goes to a connected replica of it, in the
 * order of the ring, else to any connected node. Connections are made when somebody wants them,
 * the first one at client_create's contacts, and closed when unused. A node that leaves requests
 * unanswered for attempt_timeout_ms is passed over while others answer.
 *
 * A request is tried again, elsewhere if possible, when its connection closes, the node stays
 * silent, or the error passes (SHUTTING_DOWN, STARTING, CLOCK_WRONG, DISCONNECTED, STALE_TOPOLOGY
 * at once; OVERLOADED, TIMEOUT, OUTCOME_UNKNOWN after a backoff; UNAVAILABLE once, CLOCK_AHEAD
 * twice), until its deadline. With none of the nodes reachable it ends early (NO_NODE and the
 * like). A request that is not idempotent is tried again only while nothing was sent.
 *
 * Calls that overwrite one target are made one at a time, and so are one sender's messages to a
 * conversation once they are late (lane.c).
 *
 * The time is the nodes': the median of what the connected ones say, carried on the monotonic clock
 * (nodes_clock.h), so that neither a device with a wrong clock nor one node with a wrong clock
 * makes ids that lie in the past or future. Before a node was heard there are no ids.
 *
 * Not thread-safe.
 */
#ifndef COLUMBA_CLIENT_CORE_CLIENT_H
#define COLUMBA_CLIENT_CORE_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/heap.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/slice.h"
#include "proto/message.h"
#include "ring/token.h"

#define CLIENT_PORT_DEFAULT 7411u
/* Contacts are for the first step only; the rest is learned. */
#define CLIENT_CONTACTS_MAX 64u
/* A host name as in DNS. */
#define CLIENT_HOST_MAX_BYTES 255u
#define CLIENT_CONNECTIONS_PER_NODE_MAX 8u
/* Sentences for people; what does not fit is cut. */
#define CLIENT_TEXT_BYTES 512u

struct client;
struct topology_keyspace;

struct client_contact {
    struct slice host;
    uint16_t port;
};

struct client_config {
    const struct client_contact *contacts; /* copied; at least one */
    uint32_t contact_count;
    struct slice cluster_name; /* empty: any */
    struct slice keyspace;     /* empty: the default one */
    uint32_t timeout_ms;       /* of a request that names none */
    uint32_t attempt_timeout_ms;
    uint32_t heartbeat_ms; /* of a connection with a long poll; 0: see heartbeat.c */
    uint32_t connections_per_node;
    uint32_t requests_max;
    bool is_administrator; /* has a place where clients have none; asks ADMIN only */
    uint64_t seed;         /* for jitter and message ids: has to differ between clients */
    /* The contacts are load balancers or gateways, perhaps over a slow link. */
    bool is_single_address;
    bool hedges; /* avoids slow nodes, and repeats a late request on another replica */
};

/* Timeout 10 s, attempt 2.5 s, 1 connection, 16,384 requests, hedging. */
void client_config_defaults(struct client_config *out_config);

/* What the caller is told when a request ends. */
struct client_error {
    enum columba_error code;
    uint32_t needed;
    uint32_t received;
    bool outcome_unknown; /* it failed, but may have been applied */
    uint32_t retry_after_ms;
    uint64_t moved_to_ms; /* only with TOO_LATE */
    uint64_t newer_stamp; /* likewise, as in STATUS */
    char text[CLIENT_TEXT_BYTES];
};

#define CLIENT_NO_TIME_TEXT                                                                        \
    "no reachable node has a confirmed clock: start more nodes, or correct their clocks"

#define CLIENT_NODE_ANY UINT32_MAX

/* The first attempt of a hedged request, whose response still counts. */
struct client_rival {
    bool is_open;
    uint32_t connection;
    uint32_t generation; /* of that connection */
    uint32_t attempt;
    uint64_t asked_ms;
};

/*
 * A request, embedded in whatever the shell keeps for it. Set the first group to zero or what the
 * comment says and submit; from then until its completion it belongs to the client, and what
 * `message` points to has to stay as it is.
 */
struct client_request {
    struct message message;
    bool has_partition; /* route by this partition */
    enum partition_kind partition_kind;
    struct id partition;
    bool not_idempotent;
    bool no_attempt_timeout;  /* a command that may take its time: only the deadline counts */
    bool wait_for_connection; /* nothing is sent: completes when any node has been reached, and
                                 client_time_is_known unless this is an administrator */
    /* Answered when there is something to tell, by a node that remembers who waits: it goes to the
     * first replica however many do so there, and says nothing of how busy that is. */
    bool waits;
    uint32_t node;               /* client_node_find's, or CLIENT_NODE_ANY */
    uint32_t timeout_ms;         /* 0: the client's */
    uint32_t attempt_timeout_ms; /* 0: the client's */
    /* Of an ORDERED request (proto/request.h) that the caller repeats by itself: the Unix time of
     * its call. If that is too early, the request fails with TOO_LATE. 0: the client sees to it. */
    uint64_t made_at_ms;
    bool was_moved; /* a send under its new id, which keeps its turn */
    /* A WIDE_WRITE or WIDE_CLEAR with client_write_stamp's timestamp: after TOO_LATE the client
     * gives `message` a higher one (lane.c). */
    bool may_restamp;

    /* The client's own. */
    struct list link;
    struct list lane_link;
    uint64_t lane; /* 0: it has none */
    uint64_t submitted_ms;
    struct slice first_row; /* the keys between which it writes, if it may_restamp; */
    struct slice last_row;  /* empty: no bound */
    uint32_t held_place;    /* among those that wait in its lane, from 1; 0: it does not wait */
    uint64_t asked_ms;      /* when the attempt began */
    uint64_t deadline_ms;
    struct heap_node due;
    uint32_t slot;
    uint32_t attempt; /* its number in the slot */
    struct client_rival rival;
    uint32_t connection;
    uint32_t last_node;
    uint32_t counted_at; /* the node among whose requests this one is; CLIENT_NODE_ANY: none */
    uint32_t polls_on;   /* the connection among whose long polls it counts */
    uint16_t attempts;
    uint16_t unavailable_attempts;
    uint16_t clock_ahead_attempts;
    uint8_t state;
    bool may_be_applied;
    bool was_hedged;
    const struct message *answer;
    struct client_error error; /* of the last attempt; final when it completes */
};

enum client_effect_type {
    CLIENT_EFFECT_CONNECT = 1, /* then client_connected, or client_closed with the reason */
    CLIENT_EFFECT_SEND,        /* put the message on the connection, with client_clock's stamp */
    CLIENT_EFFECT_CLOSE,       /* close the connection; no event is expected */
    CLIENT_EFFECT_COMPLETE,    /* the request is the caller's again */
    CLIENT_EFFECT_NODE_UP,
    CLIENT_EFFECT_NODE_DOWN, /* it was up, or a first attempt failed */
};

struct client_effect {
    enum client_effect_type type;
    uint32_t connection; /* CONNECT, SEND, CLOSE: numbers small and used again after CLOSE */
    union {
        struct {
            struct slice host; /* literal or name */
            uint16_t port;
        } connect;
        struct {
            uint64_t request_id;
            const struct message *message;
            /* NULL: the client's own message. The shell may cancel it instead of sending. */
            struct client_request *request;
        } send;
        struct {
            struct client_request *request;
            /* The node's answer; NULL where request->error.code is not COLUMBA_OK, and for
             * wait_for_connection. Lives as long as what client_received was given. */
            const struct message *answer;
        } complete;
        struct {
            const char *text; /* "127.0.0.1:7411" or "127.0.0.1:7411: connection refused" */
        } node;
    };
};

/* NULL: the memory source gave none. */
struct client *client_create(struct memory *memory, const struct client_config *config);
/* Completes nothing: requests under way are simply the caller's again. Takes NULL. */
void client_destroy(struct client *client);

/* Time, before the events that happen at it. Monotonic time never falls; it should go on while the
 * device sleeps. The wall clock is believed only until a node is heard. */
void client_now(struct client *client, uint64_t monotonic_ms, uint64_t unix_ms);

/* Always ends in a CLIENT_EFFECT_COMPLETE. */
void client_submit(struct client *client, struct client_request *request);
/* The caller loses interest: no completion follows, and the request is the caller's again. */
void client_cancel(struct client *client, struct client_request *request);
/* From now on, a request that could change anything on the nodes fails with FORBIDDEN unsent. */
void client_forbid_writes(struct client *client);

/* Events of connections. A connection that was closed by either side is not named again until a
 * CLIENT_EFFECT_CONNECT brings its number back. */
void client_connected(struct client *client, uint32_t connection);
void client_received(struct client *client, uint32_t connection, uint64_t request_id,
                     uint64_t clock, const struct message *message);
/* `error`: DISCONNECTED, or why the bytes were refused (MALFORMED, PROTOCOL_VERSION …). */
void client_closed(struct client *client, uint32_t connection, enum columba_error error,
                   const char *reason);
/* Closes every connection, forgets why earlier ones failed, and connects again at the next tick. */
void client_reconnect(struct client *client, const char *reason);
/* Like client_closed, when a gateway has rejected the login. With `wait_ms` 0, requests fail now;
 * otherwise they wait for another attempt after that time. */
void client_rejected(struct client *client, uint32_t connection, enum columba_error error,
                     const char *reason, uint32_t wait_ms);
/* Part of a frame has arrived: the link is slow, not dead. */
void client_heard(struct client *client, uint32_t connection);
/* Replaces each open connection as soon as only long polls are in flight on it. */
void client_renew(struct client *client);
/* Connections that are backing off try again at the next tick. */
void client_hasten(struct client *client);
/* Closes every connection. Until client_resume, none opens and requests fail with NO_NODE. */
void client_suspend(struct client *client);
void client_resume(struct client *client);
void client_tick(struct client *client);

bool client_effect_next(struct client *client, struct client_effect *out_effect);
/* By the monotonic clock; UINT64_MAX: none. */
uint64_t client_next_deadline_ms(const struct client *client);
/* The stamp for the next frame that leaves. */
uint64_t client_clock(struct client *client);
/* The write timestamp of a row: above those of this client's earlier writes. */
uint64_t client_write_stamp(struct client *client);
/* Whether no later one was made. */
bool client_write_stamp_is_last(const struct client *client, uint64_t stamp);
/* The nodes' time; before a node was heard the device's, which may be wrong by years. */
uint64_t client_unix_ms(const struct client *client);

/* A node has told its time. Ids are made from then on: whoever wants one before submits a request
 * with wait_for_connection first. */
bool client_time_is_known(const struct client *client);
/* A fresh id: above every one that this function made before. */
struct id client_message_id(struct client *client, const struct id *sender);
/* For a new message. It is also above the one that it replies to (zero: none), and above those of
 * its conversation that this client has seen or sent. */
struct id client_message_id_in(struct client *client, const struct id *sender,
                               const struct id *conversation, const struct id *reply_to);

/* A node by "HOST[:PORT]" or name. False: none of this address or name (names are known only once
 * a node has been reached: client_is_ready). */
bool client_node_find(const struct client *client, struct slice name, uint32_t *out_node);
bool client_node_is_connected(const struct client *client, uint32_t node);
/* "HOST:PORT" of a connection that a CLIENT_EFFECT_CONNECT has named. */
const char *client_address(const struct client *client, uint32_t connection);
/* For a request with a partition that has just succeeded: "HOST:PORT" of the node that served it,
 * or, if that is no replica, of a replica that has not failed. */
const char *client_replica_address(const struct client *client,
                                   const struct client_request *request);
/* A node has been reached at some time, so the cluster is known. */
bool client_is_ready(const struct client *client);
/* Some node can be asked now. */
bool client_is_connected(const struct client *client);
/* Empty before client_is_ready. Lives until the next step. */
struct slice client_cluster_name(const struct client *client);
/* Of another keyspace than the default one; empty: it is in that, or client_is_ready is to come. */
struct slice client_keyspace_name(const struct client *client);
/* Before client_is_ready: the keyspace to use if the configuration names none. */
void client_default_keyspace(struct client *client, struct slice name);
/* After client_is_ready: its name and levels, until the next step; and its number. */
const struct topology_keyspace *client_keyspace(const struct client *client);
uint16_t client_keyspace_number(const struct client *client);
/* Of the keyspace; 0 before client_is_ready. */
uint32_t client_fanout_members_max(const struct client *client);
/* Requests submitted and not completed. */
uint32_t client_in_flight(const struct client *client);

/* As configured, also for an administrator, whose WELCOME names none. Empty: the default one. */
struct slice client_keyspace_asked(const struct client *client);

#endif
