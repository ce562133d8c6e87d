/*
 * Every option of columbad, once: X(KIND, member, key, default, min, max, choices, text).
 *
 * From this table follow the struct, the parser, the checks, the defaults, --print-config and the
 * messages that say what is allowed. A dot in a key stands for a nested map. Defaults are written
 * as a user would write them and go through the same parser; NULL: the option must be given.
 *
 *   KIND      member's type, what min and max mean
 *   TEXT      const char *; length in bytes
 *   NUMBER    uint64_t
 *   BYTES     uint64_t, in bytes
 *   DURATION  uint64_t, in ms
 *   CHOICE    uint32_t, an index into the choices
 */
#ifndef COLUMBA_NODE_SHELL_CONFIG_TABLE_H
#define COLUMBA_NODE_SHELL_CONFIG_TABLE_H

#include "base/limits.h"

#define CONFIG_LEVELS "ONE|TWO|THREE|QUORUM|ALL|LOCAL_ONE|LOCAL_QUORUM|EACH_QUORUM"
#define CONFIG_DAY_MS (UINT64_C(24) * 60 * 60 * 1000)
#define CONFIG_GIB (UINT64_C(1) << 30)

/* clang-format off */
#define CONFIG_TABLE(X)                                                                             \
    X(TEXT, cluster_name, "cluster_name", "columba", 1, NODE_NAME_MAX_BYTES, "",                    \
      "Nodes and clients of another cluster are refused.")                                          \
    X(TEXT, node_name, "node_name", NULL, 1, NODE_NAME_MAX_BYTES, "",                               \
      "This node's name; it stays with the data directory. It must stand in `nodes`, if that is given.") \
    X(TEXT, listen, "listen", "", 0, 64, "",                                                        \
      "Address and port, TCP and UDP. Empty: this node's address in `nodes`, or 127.0.0.1:7411.")   \
    X(TEXT, identity, "identity", "", 0, 1024, "",                                                  \
      "File that `columbactl keys node` made for this node: connections are encrypted, and nobody but this cluster's nodes and operators is taken for one. Empty: the node starts only with insecure_listen.") \
    X(CHOICE, insecure_listen, "insecure_listen", "false", 0, 0, "false|true",                      \
      "In the place of an identity, for trying things: connections are plain, and whoever reaches the port can read and write everything. On loopback only.") \
    X(TEXT, revoked, "revoked", "", 0, 1024, "",                                                    \
      "File of identities that count no more (`columbactl keys revoke` writes it). Read again when it changes; their connections end.") \
    X(TEXT, audit_log, "audit_log", "", 0, 1024, "",                                                \
      "File of who gave this node which command, and who was refused: a line of JSON each. Begun anew when it was renamed. Empty: none.") \
    X(CHOICE, audit_members, "audit_members", "false", 0, 0, "false|true",                          \
      "The audit log also has who made a conversation, and whom they added, removed or gave a role. That tells who talks with whom, in a plain file.") \
    X(TEXT, user, "user", "", 0, 256, "",                                                           \
      "Started by root, the node becomes this user before it opens keys or data. Empty: it stays who started it, and warns if that is root.") \
    X(CHOICE, sandbox, "sandbox", "on", 0, 0, "on|off",                                             \
      "The node gives up what it does not need: starting programs (but push_command), and files outside of its own folders.") \
    X(TEXT, join, "join", "", 0, 1024, "",                                                          \
      "Addresses of nodes of a running cluster, with commas. At its first start, with an empty data directory, this node joins it.") \
    X(TEXT, replace, "replace", "", 0, NODE_NAME_MAX_BYTES, "",                                     \
      "With `join`: the node that is gone for good whose place, and tokens, this one takes.")       \
    X(TEXT, data_directory, "data_directory", NULL, 1, 1024, "",                                    \
      "Where the node keeps its data. Made if it does not exist; used by one node only.")           \
    X(TEXT, data_key_file, "data_key_file", "", 0, 1024, "",                                        \
      "File of keys (`columbactl keys data`), not on the disk of the data: the store, its snapshots and backups are encrypted. Read at the start. Empty: they are plain.") \
    X(TEXT, data_key_command, "data_key_command", "", 0, 4096, "",                                  \
      "The same from a command: run by /bin/sh at the start, it prints what that file would hold.")  \
    X(TEXT, backup_directory, "backup_directory", "", 0, 1024, "",                                  \
      "`columbactl backup` has this node write below this folder, and nowhere else. Empty: it makes no backups.") \
    X(DURATION, backup_journal_ms, "backup_journal", "0", 0, 30 * CONFIG_DAY_MS, "",                \
      "Commits stay on the disk so long, and each backup takes those since the one before: then any moment between two can be restored (--until). 0: only backups can.") \
    X(TEXT, datacenter, "datacenter", "", 0, NODE_NAME_MAX_BYTES, "",                               \
      "Empty: as in `nodes`, or dc1.")                                                              \
    X(TEXT, rack, "rack", "", 0, NODE_NAME_MAX_BYTES, "",                                           \
      "Replicas of one partition are spread over racks. Empty: as in `nodes`, or rack1.")           \
    X(NUMBER, num_tokens, "num_tokens", "16", 1, TOKENS_PER_NODE_MAX, "",                           \
      "Tokens on the ring. Nodes of a list have the same; one that joins with twice as many is given twice as much.")                                   \
    X(CHOICE, engine, "engine", "rocksdb", 0, 0, "rocksdb|memory",                                  \
      "Storage engine. `memory` keeps nothing on disk: for tests.")                                 \
    X(TEXT, keyspace_name, "keyspace.name", "chat", 1, NODE_NAME_MAX_BYTES, "",                     \
      "The keyspace made at the first start.")                                                      \
    X(NUMBER, replication_factor, "keyspace.replication_factor", "3", 1, REPLICAS_MAX, "",          \
      "Replicas in each data centre, where `replication` does not say otherwise. A node without a list of nodes keeps 1.") \
    X(CHOICE, read_consistency, "keyspace.read_consistency", "QUORUM", 0, 0, CONFIG_LEVELS,         \
      "Level of reads that do not name one.")                                                       \
    X(CHOICE, write_consistency, "keyspace.write_consistency", "QUORUM", 0, 0, CONFIG_LEVELS,       \
      "Level of writes that do not name one.")                                                      \
    X(CHOICE, commit_sync, "commit_sync", "batch", 0, 0, "batch|periodic",                          \
      "batch: synced before it is acknowledged. periodic: power loss may take the last interval.")  \
    X(DURATION, commit_sync_interval_ms, "commit_sync_interval", "1s", 1, 60000, "",                \
      "With commit_sync periodic: time between two syncs.")                                         \
    X(DURATION, write_timeout_ms, "write_timeout", "2s", 10, 600000, "",                            \
      "A write that has not met its level by then is answered with TIMEOUT.")                       \
    X(DURATION, read_timeout_ms, "read_timeout", "5s", 10, 600000, "",                              \
      "The same for reads.")                                                                        \
    X(DURATION, speculative_read_ms, "speculative_read", "50ms", 1, 600000, "",                     \
      "A read that lacks an answer for this long asks one more replica. Where that one is slow " \
      "too, as under overload, it waits up to five times as long.") \
    X(DURATION, takeover_delay_ms, "takeover_delay", "5s", 100, 3600000, "",                        \
      "A replica takes over an outbox entry this old, times its rank; or 200 ms after it has lost a node.") \
    X(DURATION, hint_window_ms, "hints.window", "3h", 0, 30 * CONFIG_DAY_MS, "",                     \
      "What another node misses is kept for it until it has been missing something for so long; then reads and comparisons bring it up to date. 0: nothing is kept.") \
    X(BYTES, hint_bytes_max, "hints.node_max", "1GiB", 1 * MIB, 1024 * CONFIG_GIB, "",              \
      "Of that, how much for one node; further messages are not kept.")                             \
    X(BYTES, hints_bytes_max, "hints.max", "4GiB", 1 * MIB, 1024 * CONFIG_GIB, "",                  \
      "The same for all nodes.")                                                                    \
    X(BYTES, hint_bytes_per_s, "hints.rate", "4MiB", 1 * KIB, 1 * CONFIG_GIB, "",                   \
      "Bytes of it a second that a node is sent when it is back.")                                  \
    X(DURATION, log_retention_ms, "log_retention", "720h", 1000, 315360000000, "",                  \
      "What comes for a user is kept so long for devices that are away. The same on every node.")   \
    X(DURATION, probe_interval_ms, "probe_interval", "1s", 20, 60000, "",                           \
      "Time between two probes of gossip. 200ms suits a cluster on one machine.")                   \
    X(DURATION, handshake_timeout_ms, "handshake_timeout", "5s", 10, 600000, "",                    \
      "A connection that has not said HELLO by then is closed.")                                    \
    X(DURATION, frame_timeout_ms, "frame_timeout", "30s", 10, 600000, "",                           \
      "A connection that takes longer than this for one frame is closed.")                          \
    X(DURATION, output_timeout_ms, "output_timeout", "30s", 10, 600000, "",                          \
      "A connection that has not taken by then what was written to it is closed.")                  \
    X(DURATION, drain_timeout_ms, "drain_timeout", "10s", 0, 3600000, "",                           \
      "How long a stopping node waits for the requests it has taken.")                              \
    X(BYTES, memtable_bytes, "memtable_size", "64MiB", 1 * MIB, 16 * CONFIG_GIB, "",                \
      "Writes kept in memory before they become a sorted file; nodes take from 3/4 to all of it.")  \
    X(BYTES, block_cache_bytes, "block_cache_size", "256MiB", 1 * MIB, 1024 * CONFIG_GIB, "",       \
      "Read blocks kept in memory.")                                                                \
    X(BYTES, background_bytes_per_s, "background_write_rate", "64MiB", 1 * MIB, 64 * CONFIG_GIB, "", \
      "Bytes a second that flush and compaction write at most, so that messages do not wait for them.") \
    X(BYTES, disk_reserve_bytes, "disk_reserve", "0", 0, 1024 * CONFIG_GIB, "",                     \
      "Free space below which the node takes no more writes, but reads. 0: 5 % of the disk, at most 1 GiB. Never less than four memtables: the store could not open again.") \
    X(BYTES, repair_bytes_per_s, "repair_rate", "16MiB", 0, 64 * CONFIG_GIB, "",                     \
      "Bytes a second that the node looks at to find out where replicas differ; while writes wait, a sixteenth. 0: replicas are made alike by reads only.") \
    X(DURATION, repair_pause_ms, "repair_pause", "60s", 10, 86400000, "",                           \
      "What was written is compared with the other replicas so long afterwards.")                   \
    X(NUMBER, background_threads, "background_threads", "2", 1, 64, "",                             \
      "Threads that flush and compact.")                                                            \
    X(NUMBER, reader_threads, "reader_threads", "2", 1, 64, "",                                     \
      "Threads for reads that have to wait for the disk.")                                          \
    X(NUMBER, fanout_members_max, "fanout_members_max", "1024", 1, FANOUT_GROUP_MAX, "",            \
      "A conversation with more members is a channel: no log entry for each member.")               \
    X(TEXT, push_command, "push_command", "", 0, 4096, "",                                          \
      "Wakes devices for whose user nobody listens: run by /bin/sh with a line of JSON for each on its standard input; 0 means that it has them.") \
    X(TEXT, push_url, "push_url", "", 0, 4096, "",                                                  \
      "The same by HTTP: where the lines are POSTed to; a status of 2xx means that they were taken.") \
    X(NUMBER, connections_max, "limits.connections_max", "12000", 8, 1000000, "",                   \
      "Connections of clients; further ones are refused. Nodes and administrators have places of their own.") \
    X(NUMBER, user_connections_max, "limits.user_connections", "256", 1, 1000000, "",               \
      "Of them, those with one user's identities and tokens; for a further one the oldest ends.")   \
    X(NUMBER, connection_requests_max, "limits.connection_requests", "512", 1, 65536, "",           \
      "Requests of one client under way; more wait in its socket.")                                 \
    X(NUMBER, connection_requests_per_s, "limits.connection_requests_per_s", "0", 0, 1000000000, "", \
      "Requests that one client may make in a second on average, ten seconds' worth at once; more are answered with RATE_LIMITED. All connections with one user's identities count as one. 0: no limit.") \
    X(NUMBER, user_sends_per_s, "limits.user_sends_per_s", "0", 0, 1000000000, "",                  \
      "The same for messages and changes of one user, whoever sends them; each node counts for itself.") \
    X(BYTES, user_bytes_per_s, "limits.user_bytes_per_s", "0", 0, 1024 * CONFIG_GIB, "",            \
      "The same for their bytes.")                                                                  \
    X(NUMBER, conversation_sends_per_s, "limits.conversation_sends_per_s", "0", 0, 1000000, "",     \
      "The same for messages and changes of all members of one conversation.")                      \
    X(NUMBER, member_sends_per_min, "limits.member_sends_per_min", "0", 0, 1000000, "",             \
      "Messages and changes of one user in one conversation in a minute, all of which may come at once. 0: no limit.") \
    X(NUMBER, user_conversations_per_h, "limits.user_conversations_per_h", "0", 0, 1000000, "",     \
      "Conversations that one user may make in an hour, all of which may come at once. 0: no limit.") \
    X(NUMBER, user_invitations_per_h, "limits.user_invitations_per_h", "0", 0, 1000000, "",         \
      "The same for members that one user adds to conversations, new ones too.")                    \
    X(NUMBER, user_claims_per_h, "limits.user_claims_per_h", "0", 0, 1000000, "",                   \
      "The same for attempts to claim a key package: about two for each device that is added to an encrypted conversation.") \
    X(NUMBER, peer_requests_max, "limits.peer_requests", "16384", 1, 1000000, "",                   \
      "Requests of one other node under way; more wait in its socket.")                             \
    X(NUMBER, requests_max, "limits.requests", "65536", 1, 1000000, "",                             \
      "Requests of all clients under way (and as many of all nodes); more are answered with OVERLOADED.") \
    X(BYTES, request_bytes_max, "limits.request_bytes", "128MiB", 2 * MIB, 64 * CONFIG_GIB, "",      \
      "Bytes of them; more are answered with OVERLOADED.")                                          \
    X(BYTES, connection_output_bytes, "limits.connection_output", "2MiB", 64 * KIB, 1 * CONFIG_GIB, "", \
      "Unsent answers of one client above which nothing more is read from it.")                     \
    X(BYTES, connection_output_max_bytes, "limits.connection_output_max", "32MiB", 2 * MIB, 4 * CONFIG_GIB, "", \
      "Unsent answers of one client above which it is disconnected.")                               \
    X(BYTES, peer_output_max_bytes, "limits.peer_output_max", "64MiB", 2 * MIB, 4 * CONFIG_GIB, "", \
      "Unsent messages to one node above which further ones are dropped.")                          \
    X(BYTES, output_max_bytes, "limits.output_max", "128MiB", 4 * MIB, 64 * CONFIG_GIB, "",          \
      "Memory for unsent answers of all clients; when it is short, pages are answered with OVERLOADED and clients that take nothing are cut off.") \
    X(BYTES, peers_output_max_bytes, "limits.peers_output_max", "256MiB", 4 * MIB, 64 * CONFIG_GIB, "", \
      "Memory for unsent messages to all nodes; further ones are dropped.")                         \
    X(BYTES, input_max_bytes, "limits.input_max", "256MiB", 4 * MIB, 64 * CONFIG_GIB, "",           \
      "Memory for frames that have arrived in part, over all connections.")                         \
    X(BYTES, batch_max_bytes, "limits.batch_max", "64MiB", 2 * MIB, 4 * CONFIG_GIB, "",             \
      "Writes gathered while a commit is under way; more are answered with OVERLOADED.")            \
    X(NUMBER, reads_queued_max, "limits.reads_queued", "4096", 1, 1000000, "",                      \
      "Reads that wait for the disk; more are answered with OVERLOADED.")                           \
    X(NUMBER, operations_max, "limits.operations", "16384", 1, 1000000, "",                         \
      "Requests coordinated at once; more are answered with OVERLOADED.")                           \
    X(BYTES, operations_bytes_max, "limits.operations_bytes", "192MiB", 32 * MIB, 64 * CONFIG_GIB, "", \
      "Memory of what they hold; from half of it on clients are answered with OVERLOADED.")  \
    X(NUMBER, sessions_max, "limits.sessions", "32768", 1, 10000000, "",                            \
      "Devices that listen here; further ones are refused with OVERLOADED. Below 1 KiB each.")      \
    X(NUMBER, outbox_entries_max, "limits.outbox_entries", "100000", 16, 10000000, "",              \
      "Messages acknowledged but not fanned out yet; more are answered with OVERLOADED.")           \
    X(NUMBER, conversations_cached_max, "limits.conversations_cached", "100000", 16, 10000000, "",  \
      "Conversations whose membership is kept in memory.")                                          \
    X(NUMBER, engine_open_files_max, "limits.engine_open_files", "512", 64, 1000000, "",            \
      "Files the storage engine keeps open; a table holds up to 64 MiB. Reading one that is closed costs its index first.") \
    X(CHOICE, log_level, "log_level", "info", 0, 0, "debug|info|warning|error",                     \
      "The least severe messages that are logged.")                                                 \
    X(CHOICE, log_format, "log_format", "text", 0, 0, "text|json",                                  \
      "One line a message on standard error: for people, or for machines.")
/* clang-format on */

#endif
