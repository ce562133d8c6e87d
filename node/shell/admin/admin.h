/*
 * Administration: commands that arrive as ADMIN messages from administrators and clients and are
 * answered with one JSON object in an ADMIN_REPLY, or with a STATUS that says what is wrong
 * (ERR_INVALID for an unknown command or wrong arguments, with the right usage in its text).
 * `columbactl` renders the objects; their shapes are a contract. Members may be added, never
 * renamed. Times are in ms, sizes in bytes, counts since the node's start, unless a name says
 * otherwise. 64-bit tokens are decimal strings, because JSON readers lose digits above 2^53.
 *
 * A `node` object is the same everywhere it appears:
 *
 *   {"name": "node1", "address": "127.0.0.1:7411", "host_id": "8-4-4-4-12 hex",
 *    "datacenter": "dc1", "rack": "rack1",
 *    "state": "up" | "suspect" | "down" | "left" | "unknown",   as the answering node sees it;
 *                                 left: it was stopped in order
 *    "is_self": bool,             the node that answers
 *    "connected": bool,           the answering node can send it requests now
 *    "tokens": 16,                how many
 *    "load_bytes": n | null,      on its disk; null: not heard yet
 *    "owns": 0.667,               share of all data it is a replica of, 0 … 1
 *    "version": "0.1.0" | null,   its software; null: not heard yet
 *    "clock_offset_ms": n | null, its clock less the other nodes', as it says; 0: near
 *    "clock_wrong": bool,         it takes no requests from clients, because of its clock
 *    "disk_full": bool,           it takes no writes, because of its disk
 *    "rebuilding": bool,          it counts for nothing until it has everything again
 *    "joining": bool, "leaving": bool,   as the ring says: what it holds is on its way
 *    "hints": n}                  messages that it has missed and the answering node keeps for it
 *
 * status
 *   {"cluster": text, "keyspace": text, "node": name of the answering node,
 *    "topology_version": n, "nodes": [node, …]}               sorted by data centre, then name
 *
 * ring
 *   {"cluster": text, "keyspace": text, "nodes": [node, …],
 *    "ranges": [{"token": "18446744073709551615",             ascending; the end of the range
 *                "node": name of its owner, "replicas": [name, …]}, …]}
 *
 * info
 *   {"node": node, "nodes": {"live": n, "down": n},   as it sees them, itself included
 *    "cluster": text, "keyspace": text, "version": text,
 *    "uptime_ms": n, "rss_bytes": n,
 *    "cpu_us": n,                 user + system time of the process since its start
 *    "cpu_user_us": n, "cpu_system_us": n, "threads_cpu_us": {"core": n, "commit": n},
 *    "start_count": n,            starts of this data directory
 *    "mode": "normal" | "draining" | "drained",
 *    "connections": {"clients": n, "nodes": n, "administrators": n, "handshakes": n},  now
 *    "counters":   {name: n, …},  the core's (node/core/core.h: CORE_COUNTERS)
 *    "shell":      {name: n, …},  the shell's (counters.h: SHELL_COUNTERS)
 *    "texts":      {name: text, …},  what each counter of both means
 *    "latencies":  {"send": latency, "read": latency, "write": latency, "commit": latency},
 *    "engine":     {"name": "rocksdb" | "memory", "bytes_on_disk": n, "bytes_in_memory": n,
 *                   "keys_estimate": n, "commits": n, "rows_written": n,
 *                   "seeks": n, "blocks_read": n,
 *                   "compaction_pending_bytes": n, "block_cache_bytes": n,
 *                   "disk_free_bytes": n},   0: not known
 *    "open_files_max": n, "connections_max": n,
 *    "clock": {"offset_ms": n,    this node's less the median of the others'
 *              "compared": n,     so many of them
 *              "wrong": bool, "confirmed": bool}}
 *   latency: {"count": n, "sum_us": n,
 *             "up_to_us": {"1000": n, …},   so many took no longer
 *             "p50_us": n, "p99_us": n, "p999_us": n, "max_us": n, "mean_us": n}
 *     send: SEND; read: HISTORY_READ, INBOX_READ, …; write: the other client writes;
 *     commit: from handing a batch to the commit thread to its completion
 *
 * netstats                        what goes from and to the node
 *   {"node": text, "tasks": [task, …],    those under way that move data, or compare them
 *    "peers": [{"name": text, "address": text, "connected": bool,
 *               "unsent_bytes": n,          wait for its connection
 *               "hints": n, "hint_bytes": n}, …],               it has missed them, and gets them
 *    "comparisons_left": n, "repairs": n, as in `repair`
 *    "received_bytes": n, "sent_bytes": n}                    over all connections
 *
 * activity   this node's part of /api/cluster (docs/reference/http.md); only nodes get names
 * top        the "top" of /api/cluster, with "missing": [name, …] for nodes that sent no report
 * console    {"url": text, "address": text, "token": text}
 *   `top` and `console` reveal names, so they are audited and closed to monitor identities.
 *
 * describecluster
 *   {"cluster": text, "topology_version": n,
 *    "keyspace": keyspace,                                     the default one …
 *    "keyspaces": [keyspace, …],                               … and all, as of `keyspace list`
 *    "datacenters": [{"name": text, "factor": n, "nodes": n, "racks": [name, …]}, …],
 *    "live": n, "down": n,                                     nodes, as the answering node sees it
 *    "versions": {"0.1.0": [name, …], …}}                      of those heard of
 *
 * getendpoints partition|partition-hex TABLE KEY [KEYSPACE]   as the next one, and "table": text
 * getendpoints KIND NAME [KEYSPACE]   KIND: conversation | user; NAME: its name, or its id as text
 *   {"kind": text, "name": text, "id": "8-4-4-4-12 hex", "token": "n", "replicas": [node, …]}
 *
 * gossipinfo
 *   {"nodes": [{"name": text, "address": text, "state": as above, "incarnation": n,
 *               "values": {"load_bytes": text, "release_version": text, …}}, …],
 *    "health": n,                 0 is well; above, this node itself is slow (Lifeguard)
 *    "counters": {name: n, …}}
 *
 * directories
 *   {"directories": [{"name": text, "host_id": text,
 *                     "directory_id": text,                   the data directory that the node had
 *                     "made_ms": n}, …]}                      Unix time, by the clock it was made
 * by What the answering node remembers of the others, so that one that lost its data is not counted
 * as a replica. forgetdirectory NODE            {"done": true} The next data directory that NODE
 * comes with is taken, whatever is missing in it.
 *
 * hints list|pause|resume|truncate
 *   {"paused": bool,            nothing is sent to those who are back
 *    "nodes": [{"name": text, "messages": n, "bytes": n,      kept for a node that has missed them
 *               "since_ms": n}, …]}                           Unix time of the oldest
 *   truncate: all of it is dropped.
 *
 * repair [AFTER:UP_TO | keyspace NAME] [--table NAME[,...]], repair progress
 *   {"left": n,                  pieces of the ring that are still to be compared with other nodes
 *    "held_up": n,               of them, with nodes that cannot be reached now
 *    "differences": n, "repairs": n,    rows, since the node's start
 *    "task": "12.1" | null}             what is ordered and not done yet
 *   All rows of the node are compared with the other replicas' now, or those behind one token of
 *   the ring and up to another one; of all tables (node/store/row/schema.h), or of those that are
 *   named. `progress` only tells.
 * repair status
 *   {"ranges": [{"keyspace": text, "token": text, "replicas": [name, …],
 *                "through_ms": n | null}, …]}
 *   Those of the node, by the last of their tokens, ascending: each keyspace has tokens of its own
 *   (ring/token.h). Unix time: all replicas have what any of them had by then; null: not known yet.
 *
 * tasks list                   {"tasks": [task, …]}, the newest first
 * tasks show|abort ID          task
 *   {"id": "12.1",               of this node: start of its data directory, number
 *    "kind": "repair" | "flush" | "compact" | "verify" | "snapshot" | "backup" | "backup-verify",
 *    "state": "running" | "aborting" | "done" | "failed" | "aborted",
 *    "done": n, "total": n | null, "unit": "pieces",          null: not known
 *    "per_s": x, "left_s": n | null,    its pace, and how long it takes at that
 *    "waits_for": name | null,          a repair: a node that is away, so it is not known how long
 *    "begun_ms": n, "ended_ms": n | null,                     Unix time
 *    "found": n, "mended": n,           what was not as it should be, and was put right
 *    "error": "CANCELLED" | null, "text": text | null}        what went wrong, or what came of it
 *
 * verify                       {"task": "12.1"}
 *   Everything in the node's store is read, and its checksums are compared.
 * verify result
 *   {"ended_ms": n, "rows": n, "bytes": n, "damaged": n,
 *    "places": [text, …]}               file and range of the first damaged ones
 *
 * datakeys                     what is under which data key, by their ids; "plain": under none
 *   {"keys": {key: {"given": bool,      the node has it
 *                   "writes": bool,     new files are under it
 *                   "store_bytes": n, "snapshots": [name, …],
 *                   "backups": [label, …]}, …},      of any node, below backup_directory
 *    "unread": text}                    only if something there cannot be read: what, and why
 *
 * snapshot create|delete NAME  {"task": "12.1"}
 * snapshot list                {"snapshots": [{"name": text, "made_ms": n, "bytes": n}, …]}
 *   Of the node's store, on its own disk (snapshots.h).
 *
 * backup make DIR LABEL KEEP   {"task": "12.1"}
 *   The node's data go to a folder of its own in DIR, which is backup_directory or below it; KEEP
 *   backups stay there, 0: all (backup.h). A further argument also keeps those of so many days.
 * backup take-over DIR LABEL KEEP
 *   The same, also in a destination that a restored cluster has only inherited (lineage.h).
 * backup snapshot DIR NAME     {"task": "12.1"}
 *   The same of the node's snapshot NAME, with that label.
 * backup verify DIR            {"task": "12.1"}
 *   All files of all nodes' backups in DIR are read, and their hashes compared.
 * backup share DIR RUN         {"task": "12.1"}
 *   Verifies only this node's share, and leaves its findings in DIR under the name RUN (backup.h).
 * backup collect DIR RUN       {"task": "12.1"}
 *   Like verify, but reads only the folders for which no share of RUN has left findings.
 * backup result                of the newest such check
 *   {"directory": text, "files": n, "bytes": n, "problems": [text, …],      the first ones
 *    "backups": [{"label": text, "taken_ms": n, "cluster": text, "nodes": [name, …],
 *                 "lacks": [name, …],     nodes of the ring without this backup
 *                 "restorable": true,     only if it lacks nodes, and the rest is a sound quorum
 *                 "departed": [name, …],  only if some of its nodes are no longer in the ring
 *                 "damaged": n}, …]}      files
 * backup list DIR              from the manifests alone, oldest first
 *   {"directory": text, "problem": text | null, "departed": {name: {"needed": bool}, …},
 *    "backups": [{"label", "taken_ms", "nodes", "lacks", "departed": as above,
 *                 "bytes": n, "restorable": bool,
 *                 "state": "complete" | "restorable" | "incomplete" | "leftover"}, …]}
 *
 * topology [show]             who is in the ring, and how far a change of it is (ring_watch.h)
 *   {"cluster": text, "version": n, "changing": bool,
 *    "newest": n,                               that this node has heard of
 *    "confirmed": bool,                         by a quorum: only in the answer to `agreed`
 *    "nodes": [{"name": text, "address": text,
 *               "state": "normal" | "joining" | "leaving" | "moving",
 *               "since": n,                     version; 0: always
 *               "there": bool, "rebuilding": bool, "version": n, "refuses": n, "settled": n}, …],
 *    "left": [name, …],                         names that are not used again
 *    "replication": {data centre: n, …},
 *    "becomes": {data centre: n, …} | null,     while it changes: afterwards
 *    "waits_for": text | null}                  null: the ring can be changed
 * topology agreed             likewise, after reading what the nodes have agreed on by now
 * topology history            {"history": [{"version": n, "unix_ms": n, "text": text}, …]}
 *   What became of the ring, the oldest first, since this node has been part of it.
 * topology abort VERSION [NAME…]
 *                             {"version": n, "document": hex}   what is under way in that version
 *                             is taken back, or only what these nodes do
 * topology join NAME ADDRESS PORT DATACENTER RACK TOKENS [GONE [--accept-data-loss]]
 *                             as above; of a node that joins, in
 *                             the place of one that is gone for good, or in its own without its
 *                             data
 * decommission [NAME…]        as above: these leave, or the answering node. Joins, decommissions
 *                             and moves that one node is asked for within a second begin together
 * removenode NAME… [--accept-data-loss]       as above: those that are gone for good
 * move NAME TOKENS            as above: a share of all data that goes by its number of tokens
 * alter replication DC=N,…    as above: so many replicas in these data centres
 * alter consistency read=LEVEL,write=LEVEL    as above: of who names none
 * keyspace create NAME SETTING…   {"version": n, "document": hex}
 *   It is there when all nodes work by that version. SETTING, two words each:
 *   consistency read=LEVEL,write=LEVEL | retention TIME (30d; 0: for ever) | replication DC=N,…
 * keyspace alter NAME SETTING…    as above
 * keyspace drop NAME          as above: nobody is asked whether that is meant
 * keyspace list               {"keyspaces": [keyspace, …]}, the default one first
 * keyspace describe NAME      keyspace
 *   {"name": text, "number": n, "default": bool, "replication": {data centre: n, …},
 *    "read_consistency": "QUORUM", "write_consistency": "QUORUM", "retention_s": n}    0: for ever
 * … --dry-run                 (of decommission, removenode, alter) nothing is changed
 *   {"moves": [{"node": text, "share": 0.25,                  of all data, is given to it
 *               "bytes": n}, …], "bytes": n, "seconds": n}    about
 *   Of `keyspace alter`: shares of that keyspace, and bytes as if it held all data.
 *
 * reload    {"applied": [{"key": text, "from": text, "to": text}, …], "needs_restart": [key, …]}
 * flush     {"done": true, "elapsed_ms": n}       what is in memory is written to sorted files
 * compact   {"task": "12.1"}                      all of them are merged; it may be under way
 * drain     {"done": true, "elapsed_ms": n, "requests_left": n}
 *           The node leaves the cluster's view, answers what it has taken, refuses new requests
 *           with ERR_SHUTTING_DOWN, flushes, and goes on answering ADMIN until it is stopped.
 * upgrade status, upgrade finalize
 *   {"state": "mixed" | "ready" | "finalizing" | "done", "active_format": n, "target_format": n,
 *    "next": what the operator does now,
 *    "nodes": [{"name": text, "up": bool, "release": text, "supported_format": n,
 *               "stored_format": n, "active_format": n}, …]}      null where not heard yet
 * version   {"version": "0.1.0", "protocol_min": 1, "protocol_max": 1, "frame_format": 1,
 *            "engine": text}
 */
#ifndef COLUMBA_NODE_SHELL_ADMIN_H
#define COLUMBA_NODE_SHELL_ADMIN_H

#include <stdint.h>

#include "proto/message.h"

struct node;
struct request;

/* X(name, usage, asks): every command. `asks`: by which first words it changes nothing ("-":
 * without any, "*": by all). */
#define ADMIN_COMMANDS(X)                                                                          \
    X(status, "status", "*")                                                                       \
    X(ring, "ring [KEYSPACE]", "*")                                                                \
    X(info, "info", "*")                                                                           \
    X(netstats, "netstats", "*")                                                                   \
    X(activity, "activity", "*")                                                                   \
    X(top, "top", "")                                                                              \
    X(console, "console", "")                                                                      \
    X(describecluster, "describecluster", "*")                                                     \
    X(getendpoints,                                                                                \
      "getendpoints conversation|user NAME [KEYSPACE], or partition|partition-hex TABLE KEY "      \
      "[KEYSPACE]",                                                                                \
      "*")                                                                                         \
    X(gossipinfo, "gossipinfo", "*")                                                               \
    X(directories, "directories", "*")                                                             \
    X(forgetdirectory, "forgetdirectory NODE", "")                                                 \
    X(hints, "hints list|pause|resume|truncate", "list")                                           \
    X(repair,                                                                                      \
      "repair [AFTER:UP_TO | keyspace NAME] [--table NAME[,...]] | repair progress|status",        \
      "progress status")                                                                           \
    X(tasks, "tasks list | tasks show|abort ID", "list show")                                      \
    X(verify, "verify [result]", "result")                                                         \
    X(datakeys, "datakeys", "*")                                                                   \
    X(snapshot, "snapshot list | snapshot create|delete NAME", "list")                             \
    X(backup,                                                                                      \
      "backup make|take-over DIR LABEL KEEP | snapshot DIR NAME | verify DIR | "                   \
      "share|collect DIR RUN | result | list DIR",                                                 \
      "result list")                                                                               \
    X(topology,                                                                                    \
      "topology show | topology agreed | topology history | topology abort VERSION "               \
      "[NAME...] [--dry-run]",                                                                     \
      "- show agreed history")                                                                     \
    X(decommission, "decommission [NAME...] [--dry-run]", "--dry-run")                             \
    X(removenode, "removenode NAME... [--accept-data-loss] [--dry-run]", "")                       \
    X(move, "move NAME TOKENS [--dry-run]", "")                                                    \
    X(alter,                                                                                       \
      "alter replication DC=N[,...] | alter consistency read|write=LEVEL[,...] [--dry-run]", "")   \
    X(keyspace,                                                                                    \
      "keyspace list | keyspace describe|create|alter|drop NAME [SETTING VALUE]... [--dry-run]",   \
      "list describe")                                                                             \
    X(upgrade, "upgrade status|finalize", "status")                                                \
    X(reload, "reload", "")                                                                        \
    X(flush, "flush", "")                                                                          \
    X(erase,                                                                                       \
      "erase [submit|status] conversation|user|user-and-messages ID [KEYSPACE] | erase result | "  \
      "erase progress | erase sweep BATCHES",                                                      \
      "result status progress")                                                                    \
    X(compact, "compact", "")                                                                      \
    X(drain, "drain", "")                                                                          \
    X(version, "version", "*")

/* Carries the command out and answers the request: at once, or (flush, drain) when the
 * work on another thread has ended. */
void admin_handle(struct node *node, struct request *request, const struct message_admin *admin);
/* The answer of `drain`, once it is over. */
void admin_answer_drained(struct node *node, struct request *request);

#endif
