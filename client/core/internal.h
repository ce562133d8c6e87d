/*
 * What the parts of the client core share.
 *
 * A file calls those below it, never those above (tests/tidy/circles):
 *
 *   client.c      create and destroy, ids, the order in which effects leave
 *   connection.c  the life of a connection: connect, handshake, silence, backoff
 *   request.c     the life of a request: attempts, retries, its end
 *   lane.c        the order of calls to one target
 *   seen.c        ids that new messages must sort after
 *   hedge.c       when a late request is repeated on another replica, and its two attempts
 *   routing.c     which connection a request takes
 *   overflow.c    further connections to a node, for many long polls
 *   node.c        which nodes there are: contacts first, then what a WELCOME tells
 *   link.c        what anybody may want of a connection: to exist, to be marked
 *   heartbeat.c   how long a connection with a long poll may be quiet
 *   nodes_clock.c the nodes' time: a vote of each, their median, stamps
 *   latency.c     response times, and the budget of hedges
 *   answer.c      whether an answer can be one to its question
 *   chance.c      random numbers from the seed
 *
 * Effects are not queued: they are what the lists and marks here say is to be done, so making one
 * never allocates.
 */
#ifndef COLUMBA_CLIENT_CORE_INTERNAL_H
#define COLUMBA_CLIENT_CORE_INTERNAL_H

#include "base/clocks/leads.h"
#include "base/sm.h"
#include "client/core/client.h"
#include "client/core/latency.h"
#include "client/core/nodes_clock.h"
#include "client/core/text.h"
#include "proto/request.h"
#include "ring/placement.h"
#include "ring/topology.h"

/* A host that does not answer a connection attempt in this time is given up for now. */
#define CONNECT_TIMEOUT_MS 3000u
/* If the first contact hangs, the next one is asked as well. */
#define BOOTSTRAP_STEP_MS 300u
/* Between attempts to connect, doubled each time, with jitter: a crowd of clients does not come
 * back at the same moment. */
#define RECONNECT_MIN_MS 50u
#define RECONNECT_MAX_MS 2000u
/* With a single address there is no other node to hurry to, and a phone pays for every packet. */
#define SINGLE_TIMEOUT_MS 10000u
#define SINGLE_RECONNECT_MAX_MS 30000u
/* Below the minute after which proxies and NATs commonly forget a connection. */
#define IDLE_HEARTBEAT_MS 30000U
/* What cuts a node off may have cut this client's connections too. Those quiet for so long are
 * checked. */
#define PARTITION_QUIET_MS 500U
/* A user who has just written or received something probably expects a reply. */
#define ACTIVE_FOR_MS 10000U
/* Half the default of limits.connection_requests, so that polls never block other requests. */
#define POLLS_PER_CONNECTION 256U
/* A connection that has carried nothing between two such checks is closed. */
#define UNUSED_CHECK_MS 120000U
/* Each timeout doubles a connection's time limits, at most so often and for so long. */
#define SLOW_DOUBLINGS_MAX 2u
#define SLOW_FOR_MS 600000u
/* While replicas are really down, clients must not add a handshake to every failed request. */
#define REDIAL_EACH_MS 5000u
/* A connection that is being replaced is checked this often for requests in flight. */
#define RETIRE_STEP_MS 20u
/* Between attempts of a request that was refused for the moment. */
#define RETRY_MIN_MS 25u
#define RETRY_MAX_MS 1000u
/* Attempts at once, before backing off, when nodes close or drain. */
#define RETRY_AT_ONCE_MAX 3u
/* A node that is too few replicas short says so at once; one more node is asked, which may see more
 * of them. */
#define UNAVAILABLE_ATTEMPTS_MAX 2u
/* A node that finds an id too far ahead may itself be behind; so may another one, by bad luck. */
#define CLOCK_AHEAD_ATTEMPTS_MAX 3u
/* After a WELCOME without a confirmed time: enough for that node to hear its peers, or for the
 * client to reach another one. */
#define TIME_WAIT_MS 2000u
/* Failed attempts in a row after which a node counts as not reachable. */
#define UNREACHABLE_FAILURES 3u
/* A silent connection is asked for a sign of life this often, and given up after that long. */
#define SILENT_PING_MS 500u
#define SILENT_CLOSE_MS 10000u
/* A draining node gets no new requests for this long. */
#define DRAINING_AVOID_MS 2000u
/* A partition's requests go to its first replica, which has it in its caches, unless that has this
 * many times the unanswered requests of another one, and so many more: it is busy with something,
 * and the coordinator decides the latency. */
#define NODE_BUSY_FACTOR 2u
#define NODE_BUSY_REQUESTS 8u
/* Moving a session costs two nodes a catch-up, so it returns only to a node that has been prompt
 * for this long. A client looks for sessions to move at most once a second for each node. */
#define POLLS_AVOID_MS 30000U
#define POLLS_MOVE_EACH_MS 1000U
/* With the most requests in flight, a bucket has a few dozen. */
#define LANE_BUCKETS 256U
/* Replies and gossip may show a node's clock this far ahead of the median, and ids ahead of it. */
#define LEAD_MAX_MS (CLOCK_AHEAD_MAX_MS + CLOCK_WRONG_MS)
#define NODES_ENTRIES_MAX (CLIENT_CONTACTS_MAX + NODES_MAX)
/* With no connection at all, so many nodes are tried at once. */
#define WANTED_AT_ONCE_MAX 32u

/* Request ids: the slot in the low half; attempts count up the high half. */
#define CONTROL_REQUEST_ID UINT64_MAX
#define SLOT_NONE UINT32_MAX
#define CONNECTION_NONE UINT32_MAX

enum connection_state {
    CONNECTION_IDLE,       /* nobody wants it, or it waits for its retry time */
    CONNECTION_CONNECTING, /* CONNECT left */
    CONNECTION_HANDSHAKE,  /* HELLO left */
    CONNECTION_READY,
};

/* What effects are due for a connection, besides its queued requests; they leave in this order. */
enum connection_mark {
    MARK_CLOSE = 1,
    MARK_CONNECT = 2,
    MARK_HELLO = 4,
    MARK_PING = 8,
};

struct connection {
    struct client_node *node;
    struct connection *next_overflow; /* of its node */
    struct list dirty;                /* in client->dirty if there is an effect due */
    struct list queued;               /* requests to be sent */
    struct list sent;                 /* requests that wait for their answer */
    uint64_t due_ms; /* CONNECTING, HANDSHAKE: give up; IDLE and wanted: try; silent: ping */
    uint64_t heard_ms;
    uint64_t silent_since_ms;
    uint64_t stalled_since_ms;
    uint64_t paged_ms;    /* when a long poll last brought events; 0: never */
    uint32_t page_gap_ms; /* the mean time between those; 0: not known */
    uint64_t slow_until_ms;
    uint64_t retire_by_ms; /* not 0: it takes no new requests, and is replaced by then */
    uint64_t redial_after_ms;
    uint64_t doubted_until_ms; /* not 0: a NAT may have forgotten it; closed then, unless heard */
    uint32_t doublings;        /* of its time limits, until slow_until_ms */
    uint32_t number;
    uint32_t polls;      /* queued or sent */
    uint32_t generation; /* counts its closes */
    uint32_t failures;   /* in a row */
    uint8_t state;       /* enum connection_state */
    uint8_t marks;
    bool is_overflow; /* carries only long polls, and says nothing of whether its node is up */
    bool was_used;    /* since the last check for unused connections */
    bool wanted;
    bool silent;
    bool is_stalled; /* a request is late, a PING has left, and nothing was heard since */
    bool is_probed;  /* a PING has left for a long poll, and nothing was heard since */
};

enum node_news { NODE_NEWS_NONE, NODE_NEWS_UP, NODE_NEWS_DOWN };

struct client_node {
    uint32_t index;
    struct slice host;
    uint16_t port;
    uint16_t topology_index;  /* TOPOLOGY_NODE_NONE: only a contact */
    struct id host_id;        /* zero: not known yet */
    struct id former_host_id; /* only while a WELCOME that lists it elsewhere is taken */
    bool is_alias;            /* another entry is the same node */
    bool was_up;              /* as last told by NODE_UP or NODE_DOWN */
    bool was_told;
    enum node_news news;
    struct list news_link;
    struct clock_vote vote;
    struct node_latency latency;
    uint64_t avoid_until_ms;
    uint64_t repels_until_ms;    /* likewise, but only long polls */
    uint64_t reloads_until_ms;   /* likewise, but long polls stay */
    struct connection *overflow; /* the first; NULL: none */
    uint32_t requests;           /* routed to it and not answered */
    enum columba_error last_error;
    char host_text[CLIENT_HOST_MAX_BYTES + 1];
    char text[CLIENT_HOST_MAX_BYTES + 10]; /* host:port */
    char problem[CLIENT_TEXT_BYTES];       /* of the last failure */
    char news_text[CLIENT_TEXT_BYTES];
    struct connection connections[];
};

static inline void connection_move(struct connection *connection, enum connection_state to)
{
    static const uint16_t moves[] = {
        [CONNECTION_IDLE] = SM_TO(CONNECTION_IDLE) | SM_TO(CONNECTION_CONNECTING),
        [CONNECTION_CONNECTING] = SM_TO(CONNECTION_IDLE) | SM_TO(CONNECTION_HANDSHAKE),
        [CONNECTION_HANDSHAKE] = SM_TO(CONNECTION_IDLE) | SM_TO(CONNECTION_READY),
        [CONNECTION_READY] = SM_TO(CONNECTION_IDLE)};
    sm_move(&connection->state, moves, to);
}

enum request_state {
    REQUEST_IDLE,    /* the caller's */
    REQUEST_WAITING, /* for a connection: in client->waiting */
    REQUEST_QUEUED,  /* in connection->queued */
    REQUEST_SENT,    /* in connection->sent */
    REQUEST_BACKOFF, /* until due_ms */
    REQUEST_DONE,    /* in client->completed */
};

static inline bool request_is_write(const struct client_request *request)
{
    const struct request_kind *kind = request_kind_of(request->message.type);
    /* What is no request of clients is an administrator's command, or a PING. */
    return kind != NULL ? kind->class != REQUEST_CLASS_READ
                        : request->message.type == MESSAGE_ADMIN;
}

/* Once it has been sent, it cannot be repeated without its response. */
static inline bool request_has_one_try(const struct client_request *request)
{
    return request->not_idempotent || request->message.type == MESSAGE_WIDE_CHANGE;
}

struct client_slot {
    struct client_request *request; /* NULL: free */
    uint32_t attempt;               /* counts up over all requests of the slot */
    uint32_t next_free;
};

struct client {
    struct memory *memory;
    struct client_config config;
    char cluster_name[NAME_MAX_BYTES];
    char keyspace_name[NODE_NAME_MAX_BYTES];
    uint16_t keyspace; /* its number, by which the nodes place what is in it */
    uint32_t contact_count;
    bool is_suspended;
    bool is_read_only;
    bool moves_polls; /* at the next tick, off the nodes that repel them */

    uint64_t now_ms;
    struct nodes_clock clock;
    uint64_t time_due_ms;       /* calls wait until then for a confirmed time */
    bool nodes_know_change_ids; /* CHANGE_ID_SINCE */
    struct latency latency;
    struct id last_message;
    struct leads leads; /* message ids by conversation, and the times of calls by lane */
    uint64_t random_state;

    struct topology *topology;  /* NULL before the first WELCOME */
    uint32_t *node_of_topology; /* entry of each topology node */
    uint32_t fanout_members_max;

    struct client_node **nodes;
    uint32_t node_count;
    uint32_t node_capacity;
    struct connection **connections; /* by number */
    uint32_t connection_count;
    uint32_t connection_capacity;
    uint32_t ready_count; /* connections, without the overflow */
    uint32_t next_other;  /* where the search for any node begins */
    /* The data centre of whoever was reached first: its nodes are asked as long as one of them can
     * be. A place in the topology; TOPOLOGY_DATACENTER_NONE: there is one only. */
    uint8_t home;
    struct slice home_name;
    char home_text[NODE_NAME_MAX_BYTES];
    uint32_t bootstrap_next;
    uint64_t bootstrap_at_ms;
    uint64_t connections_due_ms; /* no connection has anything due before */
    uint64_t unused_check_ms;    /* UINT64_MAX: there is none to spare */
    uint64_t active_ms;          /* when it last connected, wrote, or got an event */
    uint32_t polls;              /* on all connections */

    struct client_slot *slots;
    uint32_t slot_count;
    uint32_t free_slot;
    uint32_t in_flight;
    struct heap due; /* requests, by when something is due */

    struct list waiting;
    struct list completed;
    struct list dirty;
    struct list news;
    struct list lanes[LANE_BUCKETS]; /* requests, in the order of their calls */

    struct message control; /* HELLO or PING on its way out */
};

static inline bool node_repels_polls(const struct client *client, const struct client_node *node)
{
    return client->now_ms < node->repels_until_ms;
}

/* chance.c */
uint64_t client_random(struct client *client);
/* Between half of `delay_ms` and all of it. */
uint64_t client_jitter(struct client *client, uint64_t delay_ms);

/* node.c */
struct client_node *node_add(struct client *client, struct slice host, uint16_t port);
void nodes_destroy(struct client *client);
enum columba_error node_welcomed(struct client *client, struct client_node *node,
                                 const struct message_welcome *welcome, struct text *problem);
/* A WELCOME on an open connection: the ring has changed, or some node has a new address. */
void nodes_moved(struct client *client, const struct message_welcome *welcome);
/* For a node known only by a contact address: makes its listed address an alias to fall back on. */
void node_add_listed(struct client *client, const struct client_node *node);
/* If the entry in use for this node is not connected and an alias is, they change roles. */
void node_choose_entry(struct client *client, const struct client_node *node);
void node_tell(struct client *client, struct client_node *node, bool is_up);
bool node_is_ready(const struct client *client, const struct client_node *node);
/* The cluster does not list this address, so the next connection may reach another node. */
bool node_may_be_balancer(const struct client *client, const struct client_node *node);
/* Every node, or this one, has failed often enough to say so. */
bool nodes_are_unreachable(const struct client *client, uint32_t index);
/* Why: a code and a sentence that names each node. */
enum columba_error nodes_problem(const struct client *client, uint32_t index, struct text *text);

/* link.c */
/* Makes room for so many more. False: no memory. */
bool connections_reserve(struct client *client, uint32_t count);
/* Gives it the next number, for which there must be room. */
void connection_add(struct client *client, struct connection *connection, struct client_node *node);
struct connection *connection_of(const struct client *client, uint32_t number);
void link_due(struct client *client, struct connection *connection, uint64_t due_ms);
void connection_start(struct client *client, struct connection *connection);
void connection_want(struct client *client, struct connection *connection);
void connection_mark(struct client *client, struct connection *connection, uint8_t mark);
void connection_mark_silent(struct client *client, struct connection *connection);
void connection_mark_stalled(struct client *client, struct connection *connection);
bool requests_are_polls(const struct connection *connection);
/* If it has been quiet for longer than this, it gets a PING, and little time to answer it. */
void connection_doubt(struct client *client, struct connection *connection, uint32_t quiet_ms);
/* The node is stuck: long polls leave it, and stay away for POLLS_AVOID_MS. */
void node_repel_polls(struct client *client, struct client_node *node);
/* It is looked at when it has been quiet for heartbeat_quiet_ms, or its stall counts as stuck. */
void connection_watch(struct client *client, struct connection *connection);
/* The client is in use, so its long polls are watched closely again. */
void connections_note_activity(struct client *client);
/* The time limit for a handshake. With a single address, also for connecting and for silence. */
uint32_t connection_patience_ms(const struct client *client, const struct connection *connection);
void connection_note_slow(const struct client *client, struct connection *connection);
void connection_retire(struct client *client, struct connection *connection);
/* Connections that are backing off try again by then. */
void connections_hasten(struct client *client, uint64_t due_ms);
void connections_bootstrap(struct client *client);

/* heartbeat.c */
/* How long the connection may be quiet before a PING, and how long the PING may take. */
uint32_t heartbeat_quiet_ms(const struct client *client, const struct connection *connection);
uint32_t heartbeat_timeout_ms(const struct client *client);
/* A long poll has brought events. */
void heartbeat_note_page(const struct client *client, struct connection *connection);
/* When its silence counts as a stall; UINT64_MAX: its pages are too rare to tell. */
uint64_t heartbeat_overdue_ms(const struct client *client, const struct connection *connection);

/* overflow.c */
/* For a long poll: `routed`, or another connection to its node, which may not be open yet. */
struct connection *overflow_pick(struct client *client, struct connection *routed);
struct client_contact overflow_address(const struct client *client, const struct client_node *node);

/* connection.c */
void connections_tick(struct client *client);

/* request.c */
/* Finds a connection, or waits for one. */
void request_route(struct client *client, struct client_request *request);
void requests_reroute_waiting(struct client *client);
void requests_fail_unreachable(struct client *client);
/* When what this answers was sent; 0 if nobody waits for it. */
uint64_t request_asked_ms(const struct client *client, const struct connection *connection,
                          uint64_t request_id);
/* False: what it says cannot be an answer; the connection is not worth keeping. */
bool request_answered(struct client *client, struct connection *connection, uint64_t request_id,
                      const struct message *message, struct text *out_problem);
/* Its connection has closed. */
void request_disconnected(struct client *client, struct client_request *request,
                          const char *reason);
/* The long polls of a silent or stuck connection go to a better one, if there is one. */
void requests_move_polls(struct client *client, struct connection *connection);
void requests_tick(struct client *client);

/* lane.c */
void lane_enter(struct client *client, struct client_request *request);
/* True: an earlier request must end before this one is sent. */
bool lane_hold(const struct client *client, struct client_request *request);
/* Gives an ORDERED request the time of its call, unless it has one. */
void lane_stamp(struct client *client, struct client_request *request);
/* After TOO_LATE. True: the call has a later time now, and is to be made again. */
bool lane_restamp(struct client *client, struct client_request *request);
void lane_succeed(struct client *client, struct client_request *request);
/* The next request of the lane becomes due, if it is held. */
void lane_leave(struct client *client, struct client_request *request);

/* seen.c */
/* The request has succeeded with this answer. */
void seen_note(struct client *client, const struct message *request, const struct message *answer);
/* `fresh`, or an id just above what a new message must follow. */
struct id seen_pass(struct client *client, const struct id *conversation, const struct id *reply_to,
                    const struct id *fresh, const struct id *sender);

/* hedge.c */
/* When to call hedge_begin for the attempt in flight; UINT64_MAX: never. */
uint64_t hedge_due_ms(const struct client *client, const struct client_request *request);
/* The request is late. Returns where to repeat it, and its attempt is then the rival; or NULL. */
struct connection *hedge_begin(struct client *client, struct client_request *request);
/* The newer attempt has failed. Returns the rival's connection, and the rival is then the request's
 * attempt again; or NULL. */
struct connection *hedge_fall_back(const struct client *client, struct client_request *request);
/* The request whose rival has this id; NULL: none. */
struct client_request *hedge_find(const struct client *client, uint64_t request_id,
                                  const struct connection *connection);
/* The rival has ended with this response. True: the request has succeeded. */
bool hedge_answered(struct client *client, const struct connection *connection,
                    struct client_request *request, const struct message *message);
/* The node has served an attempt that began then. */
void hedge_record(struct client *client, const struct client_request *request,
                  struct client_node *node, uint64_t asked_ms);

/* routing.c: NULL if none is ready; says which ones are wanted. */
struct connection *routing_pick(struct client *client, const struct client_request *request);
/* Another replica in the client's data centre that is not slow. NULL: none is connected yet. */
struct connection *routing_pick_other(struct client *client, const struct client_request *request,
                                      const struct client_node *slow);
/* Some other node in the client's data centre is connected and responds. */
bool routing_has_other(const struct client *client, const struct client_node *node);
/* A node has no quorum for this request. If it is a long poll, all its replicas are connected or
 * checked. True: one of them may be connected soon. */
bool routing_awaits_replica(struct client *client, const struct client_request *request);
/* Connects to some nodes more. False: there is none that has not failed. */
bool routing_want_more(struct client *client);

#endif
