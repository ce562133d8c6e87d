/*
 * A node: it owns everything the daemon consists of, and starts and stops it in order.
 *
 *     node_create      topology, data directory, engine, core, sockets; nothing is answered yet
 *     node_run         until it was stopped: by a signal, node_stop, or a failed commit
 *     node_destroy
 *
 *   NORMAL    everything is answered
 *   DRAINING  it has left the cluster's view; requests taken are answered, new ones refused
 *   DRAINED   nothing is under way, all is flushed; ADMIN is still answered
 *   STOPPING  handles are being closed
 *
 * Threads: the one that calls node_run is the core thread; node_stop may be called from any.
 */
#ifndef COLUMBA_NODE_SHELL_NODE_H
#define COLUMBA_NODE_SHELL_NODE_H

#include <uv.h>

#include "base/log.h"
#include "base/random.h"
#include "base/sm.h"
#include "node/core/core.h"
#include "node/shell/storage/admission.h"
#include "node/shell/admin/erase_watch.h"
#include "node/shell/admin/reload.h"
#include "node/shell/audit/audit.h"
#include "node/shell/topology/clock_watch.h"
#include "node/shell/ring/cluster.h"
#include "node/shell/storage/committer.h"
#include "node/shell/config/config.h"
#include "node/shell/net/address_book.h"
#include "node/shell/net/budget.h"
#include "node/shell/net/carryover.h"
#include "node/shell/net/connection.h"
#include "node/shell/os/core_memory.h"
#include "node/shell/counters.h"
#include "node/shell/storage/directory.h"
#include "node/shell/storage/disk.h"
#include "node/shell/drain.h"
#include "node/shell/ring/gossip_keys.h"
#include "node/shell/net/gossiper.h"
#include "node/shell/net/greeting.h"
#include "node/shell/net/handshake.h"
#include "node/shell/net/handshake_queue.h"
#include "node/shell/hints.h"
#include "node/shell/latencies.h"
#include "node/shell/observer.h"
#include "node/shell/net/listener.h"
#include "node/shell/maintenance/kept_logs.h"
#include "node/shell/os/log_limit.h"
#include "node/shell/maintenance/bar_recorder.h"
#include "node/shell/maintenance/mending.h"
#include "node/shell/net/passport.h"
#include "node/shell/net/peer.h"
#include "node/shell/net/ready_watch.h"
#include "node/shell/storage/progress.h"
#include "node/shell/push/checker.h"
#include "node/shell/push/pusher.h"
#include "node/shell/storage/readers.h"
#include "node/shell/maintenance/repair_watch.h"
#include "node/shell/net/requests.h"
#include "node/shell/topology/ring_proposal.h"
#include "node/shell/topology/ring_watch.h"
#include "node/shell/push/runner.h"
#include "node/shell/net/stream.h"
#include "node/shell/totals.h"
#include "node/shell/turn.h"
#include "node/shell/maintenance/verify.h"

#define NODE_SOFTWARE "columba " COLUMBA_VERSION
#define NODE_KEEPALIVE_SECONDS 60u
#define NODE_SIGNALS 2u
/* Beyond twice both timeouts; then the core has forgotten the request. */
#define NODE_REQUEST_PATIENCE_MS 30000u
/* Deadlines of connections are looked at this often, or four times in the shortest. */
#define NODE_SWEEP_MAX_MS 1000u
/* Reports of a large cluster, to a few administrators. */
#define NODE_ADMINISTRATION_OUTPUT_BYTES (16u * MIB)

/* With these columbad ends. */
enum { EXIT_DONE = 0, EXIT_USAGE = 1, EXIT_FAILED = 2 };

enum node_mode { NODE_NORMAL, NODE_DRAINING, NODE_DRAINED, NODE_STOPPING };
static const uint16_t node_mode_moves[] = {
    [NODE_NORMAL] = SM_TO(NODE_DRAINING) | SM_TO(NODE_STOPPING),
    [NODE_DRAINING] = SM_TO(NODE_DRAINED) | SM_TO(NODE_STOPPING),
    [NODE_DRAINED] = SM_TO(NODE_STOPPING),
    [NODE_STOPPING] = 0,
};

struct node {
    const struct config *config;
    struct log *log;
    uint8_t mode;                      /* enum node_mode */
    void (*end)(struct node *node);    /* closes everything; for those below */
    void (*review)(struct node *node); /* closes connections that are no longer allowed; likewise */
    void (*ticked)(struct node *node); /* after each EVENT_TICK; may be NULL */
    /* Another node has greeted back: ring_watch.h; for those below. */
    bool (*welcomed)(struct node *node, const struct message_welcome *welcome);
    bool has_failed;     /* a commit failed, or it was refused as wiped: exit with an error */
    bool is_stopped;     /* somebody wants it to end, for good */
    bool is_wiped;       /* another node knows it by another data directory (admission.h) … */
    uint16_t wiped_says; /* … and this is the one */

    struct reload reload;
    struct passport passport;
    struct audit audit;
    struct cluster cluster;
    struct topology *topology; /* the cluster's */
    uint64_t ids_bound_ms;     /* of the store, at the start */
    uint16_t self;
    struct directory directory;
    struct progress progress;
    struct engine *engine;
    struct core_memory core_memory;
    struct core *core;

    uv_loop_t loop;
    bool has_handles;
    struct turn turn;
    struct committer committer;
    struct readers readers;
    struct readers background_readers;
    struct intake intake;
    struct stream_shared streams;
    struct arena decode_arena;
    struct requests requests;
    struct budget budget;

    struct listener listener;
    struct handshake_queue handshakes;
    struct carryover carryover;
    struct connections connections;
    uint64_t connections_max; /* of clients: what the limit of open files allows */
    uint64_t open_files_max;
    struct peer *peers; /* by the topology's index */
    struct address_book addresses;
    struct dns *dns; /* NULL until a host name is looked up */
    struct gossiper gossiper;
    struct gossip_keys gossip_keys;
    struct clock_watch clock_watch;
    struct drain drain;
    struct disk disk;
    struct mending mending;
    struct repair_watch repair_watch;
    struct ring_watch ring;
    struct ring_proposal proposal;
    struct hints_told hints_told;
    bool are_hints_paused; /* by an operator; a drain pauses the core's hints too */
    struct pusher pusher;
    struct erase_watch erase;
    struct bar_recorder bars;
    struct checker checker;
    struct runner *runner;     /* of push_command; NULL: there is none */
    struct list jobs;          /* under way (job.h) */
    struct verified *verified; /* the newest check of the store; NULL: none */
    json_t *backups_checked;   /* … and of backups */

    uv_timer_t sweep;
    uv_timer_t jobs_end; /* from node_close until the last job is over: then it has data */
    uv_async_t stop;
    uv_signal_t signals[NODE_SIGNALS];
    bool has_signals;

    struct log_limit strangers[STRANGER_KINDS];
    struct log_limit wiped_told;
    struct kept_logs kept_logs;
    struct log_limit upgrade_failures;
    struct ready_watch ready;

    struct greeting greeting;

    struct shell_counters counters;
    struct totals earlier;
    struct latencies latencies;
    struct observer *observer;    /* NULL: there is none */
    uint64_t request_patience_ms; /* a request older than this was forgotten by the core */
    uint64_t started_ns;
    struct random random; /* for jitter */
};

struct node_options {
    const struct config *config; /* must outlive the node */
    struct log *log;
    bool handles_signals;   /* SIGTERM and SIGINT stop it */
    struct reload reload;   /* without `apply` */
    bool accepts_data_loss; /* an empty data directory takes the place of one that is lost … */
    bool rebuilds;          /* … or is rebuilt from the other nodes before the node counts */
    bool mends;             /* its store is damaged: written anew, and what is lost is rebuilt */
    struct engine *engine;  /* NULL: as the configuration says; else the node's from now on */
    struct runner *runner;  /* must be there if the configuration has a push_command */
    /* As the node before it in this process knew them; NULL: there was none. */
    const struct keeper_absences *absences;
    int *readiness;                  /* the socket of os/readiness.h; NULL: there is none */
    const struct handover *handover; /* from that node, with `engine`; NULL: count from zero */
    struct warm_state *warm;         /* likewise; the caller destroys it */
    struct list *detached;           /* the connections of net/carryover.h; may be NULL */
    /* 0: NODE_REQUEST_PATIENCE_MS. */
    uint32_t request_patience_ms;
};

/* ERR_CONFIGURATION, ERR_IN_USE, ERR_WIPED, ERR_IO, …: out_text (CONFIG_PROBLEM_BYTES) says what
 * and what to do. */
enum columba_error node_create(const struct node_options *options, struct node **out_node,
                               char *out_text);
/* ERR_IO: a commit failed, or another node refused this one (admission.h). */
enum columba_error node_run(struct node *node);
/* After node_run: it ended to be mended, and is to be created again with options.mends; … or to
 * work by a newer version of the ring, and is to be created again. */
bool node_needs_mending(const struct node *node);
bool node_goes_on(const struct node *node);
/* After node_run: its store, still open, for the options of the node that goes on in its place;
 * NULL: none does, or that one is to open it anew. */
struct engine *node_engine_leave(struct node *node);
/* Drains, then ends node_run. */
void node_stop(struct node *node);
void node_destroy(struct node *node);

static inline uint64_t node_now_ms(const struct node *node)
{
    return node->turn.now_ns / 1000000u;
}

static inline uint64_t node_clock(struct node *node)
{
    return core_clock(node->core);
}

static inline const struct address *node_address(const struct node *node, uint16_t index)
{
    return &node->cluster.addresses[index];
}

#endif
