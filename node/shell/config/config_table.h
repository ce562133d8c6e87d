/*
 * Every option of columbad, once: X(KIND, member, key, default, min, max, choices, text).
 *
 * From this table follow the struct, the parser, the checks, the defaults, --print-config and the
 * messages that say what is allowed. A dot in a key stands for a nested map. Defaults are written
 * as a user would write them and go through the same parser; NULL: the option must be given.
 *
 *   KIND      member's type, what min and max mean
 *   TEXT      const char *; length in bytes
 *   NUMBER    uint64_t; "auto" as for BYTES
 *   BYTES     uint64_t, in bytes; "auto" is allowed where it is the default (memory_plan.h)
 *   DURATION  uint64_t, in ms
 *   CHOICE    uint32_t, an index into the choices
 */
#ifndef COLUMBA_NODE_SHELL_CONFIG_TABLE_H
#define COLUMBA_NODE_SHELL_CONFIG_TABLE_H

#include "base/limits.h"

#define CONFIG_LEVELS "ONE|TWO|THREE|QUORUM|ALL|LOCAL_ONE|LOCAL_QUORUM|EACH_QUORUM"
/* As the choices of a NUMBER or BYTES: it also accepts this word, which its member holds as 0. */
#define CONFIG_UNLIMITED "unlimited"
#define CONFIG_DAY_MS (UINT64_C(24) * 60 * 60 * 1000)
#define CONFIG_GIB (UINT64_C(1) << 30)

/* clang-format off */
#define CONFIG_TABLE(X)                                                                             \
    X(TEXT, cluster_name, "cluster_name", "columba", 1, NODE_NAME_MAX_BYTES, "",                    \
      "Name of the cluster. Nodes and clients that name another cluster are rejected.")             \
    X(TEXT, node_name, "node_name", NULL, 1, NODE_NAME_MAX_BYTES, "",                               \
      "Name of this node, recorded in its data directory. It must appear in `nodes` if that list is given, unless `bootstrap` is `auto` or `join`.") \
    X(TEXT, listen, "listen", "", 0, 259, "",                                                       \
      "Address and port to listen on, TCP and UDP. If it is empty, the node uses `advertise`, or else its address in `nodes`, or else 127.0.0.1:7411. If that address is a host name, the node listens on its port on all IPv4 interfaces.") \
    X(TEXT, advertise, "advertise", "", 0, 259, "",                                                 \
      "Host name or IP address, and port, at which nodes and clients reach this node. It may differ from one start to the next. Empty: this node's address in `nodes`, or `listen`.") \
    X(TEXT, identity, "identity", "", 0, 1024, "",                                                  \
      "This node's identity file, from `columbactl keys node`. Connections are then encrypted and authenticated. Empty: the node starts only with insecure_listen.") \
    X(CHOICE, insecure_listen, "insecure_listen", "false", 0, 0, "false|true",                      \
      "Run without an identity, for experiments. Connections are unencrypted, and anyone who reaches the port can read and write everything. Loopback only.") \
    X(TEXT, revoked, "revoked", "", 0, 1024, "",                                                    \
      "File of revoked identities, written by `columbactl keys revoke`. The node reloads it when it changes and closes their connections. Empty: `cluster.revoked` beside `identity`, as soon as it exists.") \
    X(TEXT, audit_log, "audit_log", "", 0, 1024, "",                                                \
      "File that records admin commands and rejected access, one JSON line each. The node creates a new file when the old one is renamed. Empty: no audit log.") \
    X(CHOICE, audit_members, "audit_members", "false", 0, 0, "false|true",                          \
      "Also audit who created a conversation and who added, removed or changed the role of a member. This reveals who talks to whom in an unencrypted file.") \
    X(TEXT, user, "user", "", 0, 256, "",                                                           \
      "System user to switch to, when started as root, before opening keys or data. Empty: do not switch, and warn if running as root.") \
    X(CHOICE, sandbox, "sandbox", "on", 0, 0, "on|off",                                             \
      "Prevent the node from starting programs (except push_command) and from opening files outside its own directories.") \
    X(TEXT, join, "join", "", 0, 1024, "",                                                          \
      "Comma-separated addresses of nodes of a running cluster. The node joins that cluster at its first start, with an empty data directory.") \
    X(CHOICE, bootstrap, "bootstrap", "manual", 0, 0, "manual|auto|join",                           \
      "What a node with an empty data directory does. With `auto`, it asks the nodes in `nodes` and `join`, and then founds the cluster, joins it or rebuilds its data, whichever is safe. The value `join` does the same, but never founds. With `manual`, the node joins if the key `join` is set, and rebuilds only with --rebuild.") \
    X(TEXT, replace, "replace", "", 0, NODE_NAME_MAX_BYTES, "",                                     \
      "With `join`: the name of a permanently lost node whose tokens this node takes over.")        \
    X(TEXT, data_directory, "data_directory", NULL, 1, 1024, "",                                    \
      "Directory for this node's data. It is created if missing and must not be shared with another node.") \
    X(TEXT, data_key_file, "data_key_file", "", 0, 1024, "",                                        \
      "Key file from `columbactl keys data`, read at startup, that encrypts the store, snapshots and backups. Keep it off the data disk. Empty: no encryption at rest.") \
    X(TEXT, data_key_command, "data_key_command", "", 0, 4096, "",                                  \
      "Alternative to data_key_file: a command, run by /bin/sh at startup, that prints the contents of the key file.") \
    X(TEXT, backup_directory, "backup_directory", "", 0, 1024, "",                                  \
      "The only directory, or `s3://BUCKET/PREFIX`, under which `columbactl backup` may write on this node. Empty: backups are disabled.") \
    X(TEXT, backup_s3_endpoint, "backup_s3_endpoint", "", 0, 300, "",                               \
      "URL of the S3 store, without the bucket.")                                                   \
    X(TEXT, backup_s3_region, "backup_s3_region", "us-east-1", 1, 64, "",                           \
      "The bucket's region.")                                                                       \
    X(TEXT, backup_s3_credentials, "backup_s3_credentials", "", 0, 1024, "",                        \
      "AWS credentials file with one profile, read before each request. Empty: the node uses the role of its pod or container.") \
    X(DURATION, backup_journal_ms, "backup_journal", "auto", 0, 30 * CONFIG_DAY_MS, "",             \
      "How long commit logs are kept for point-in-time restore (--until). Each backup includes the commits since the previous one. auto: 4h, from this node's first backup on. 0: only whole backups can be restored.") \
    X(TEXT, datacenter, "datacenter", "", 0, NODE_NAME_MAX_BYTES, "",                               \
      "This node's data centre. Empty: as in `nodes`, or dc1.")                                     \
    X(TEXT, rack, "rack", "", 0, NODE_NAME_MAX_BYTES, "",                                           \
      "This node's rack. Replicas of a partition are spread over racks. Empty: as in `nodes`, or rack1.") \
    X(NUMBER, num_tokens, "num_tokens", "16", 1, TOKENS_PER_NODE_MAX, "",                           \
      "Tokens this node owns on the ring. All nodes in `nodes` use the same number. A node that joins with twice as many gets twice as much data.") \
    X(CHOICE, engine, "engine", "rocksdb", 0, 0, "rocksdb|memory",                                  \
      "Storage engine. `memory` keeps nothing on disk and is meant for tests.")                     \
    X(TEXT, keyspace_name, "keyspace.name", "chat", 1, NODE_NAME_MAX_BYTES, "",                     \
      "Name of the default keyspace, created at the first start.")                                  \
    X(NUMBER, replication_factor, "keyspace.replication_factor", "3", 1, REPLICAS_MAX, "",          \
      "Replicas per data centre, unless `replication` is given. A node without a list of nodes keeps 1.") \
    X(CHOICE, read_consistency, "keyspace.read_consistency", "QUORUM", 0, 0, CONFIG_LEVELS,         \
      "Default consistency level of reads.")                                                        \
    X(CHOICE, write_consistency, "keyspace.write_consistency", "QUORUM", 0, 0, CONFIG_LEVELS,       \
      "Default consistency level of writes.")                                                       \
    X(CHOICE, commit_sync, "commit_sync", "batch", 0, 0, "batch|periodic",                          \
      "batch: sync writes to disk before acknowledging them. periodic: sync at intervals; a power failure may lose the last interval.") \
    X(DURATION, commit_sync_interval_ms, "commit_sync_interval", "1s", 1, 60000, "",                \
      "Time between syncs when commit_sync is periodic.")                                           \
    X(DURATION, write_timeout_ms, "write_timeout", "2s", 10, 600000, "",                            \
      "A write that has not met its consistency level in this time fails with TIMEOUT.")            \
    X(DURATION, read_timeout_ms, "read_timeout", "5s", 10, 600000, "",                              \
      "A read that has not met its consistency level in this time fails with TIMEOUT.")             \
    X(DURATION, speculative_read_ms, "speculative_read", "50ms", 1, 600000, "",                     \
      "Delay before a slow read is retried speculatively on one more replica. If the other replica is slow too, as under overload, the delay grows to at most five times this value.") \
    X(DURATION, takeover_delay_ms, "takeover_delay", "5s", 100, 3600000, "",                        \
      "If a message's coordinator fails before it has delivered the message, a replica finishes the delivery. The first replica waits this long before it does so, the second twice as long, and so on. After the connection to a node is lost, the delay is 200 ms instead.") \
    X(DURATION, hint_window_ms, "hints.window", "3h", 0, 30 * CONFIG_DAY_MS, "",                     \
      "How long hints are stored for a node that misses writes. After that, read repair and anti-entropy repair bring it up to date. 0: hinted handoff is disabled.") \
    X(BYTES, hint_bytes_max, "hints.node_max", "1GiB", 1 * MIB, 1024 * CONFIG_GIB, "",              \
      "Maximum size of the hints for one node. Further hints are dropped.")                         \
    X(BYTES, hints_bytes_max, "hints.max", "4GiB", 1 * MIB, 1024 * CONFIG_GIB, "",                  \
      "Maximum size of the hints for all nodes together.")                                          \
    X(BYTES, hint_bytes_per_s, "hints.rate", "4MiB", 1 * KIB, 1 * CONFIG_GIB, "",                   \
      "Bytes of hints per second replayed to a node that is up again. While clients are delayed, the node slows to an eighth of this rate.") \
    X(DURATION, log_retention_ms, "log_retention", "720h", 1000, 315360000000, "",                  \
      "How long a user's events are kept for offline devices. Use the same value on every node.")   \
    X(DURATION, change_retention_ms, "change_retention", "0s", 0, 30 * CONFIG_DAY_MS, "",            \
      "How long a change stream position stays valid; 0s turns the stream off. Set on every node.") \
    X(DURATION, probe_interval_ms, "probe_interval", "1s", 20, 60000, "",                           \
      "Time between gossip probes. 200ms suits a cluster on one machine.")                          \
    X(DURATION, handshake_timeout_ms, "handshake_timeout", "5s", 10, 600000, "",                    \
      "A connection that has not completed its handshake in this time is closed.")                  \
    X(DURATION, frame_timeout_ms, "frame_timeout", "30s", 10, 600000, "",                           \
      "A connection that takes longer than this to send one frame is closed.")                      \
    X(DURATION, output_timeout_ms, "output_timeout", "30s", 10, 600000, "",                          \
      "A connection that has not read its pending output in this time is closed.")                  \
    X(DURATION, drain_timeout_ms, "drain_timeout", "10s", 0, 3600000, "",                           \
      "How long a stopping node waits for requests in flight.")                                     \
    X(BYTES, memory_limit_bytes, "memory_limit", "auto", 256 * MIB, 4096 * CONFIG_GIB, "",          \
      "Resident memory that the node stays below. Every size that is `auto` follows from it. auto: 3/4 of the cgroup's limit, or else half of the machine's memory.") \
    X(BYTES, memtable_bytes, "memtable_size", "auto", 1 * MIB, 16 * CONFIG_GIB, "",                 \
      "Size of the memtable, the writes held in memory before a flush. A larger one needs less compaction, but lengthens the start after a crash. auto follows memory_limit, and is smaller if the disk has little free space.") \
    X(BYTES, block_cache_bytes, "block_cache_size", "auto", 1 * MIB, 1024 * CONFIG_GIB, "",         \
      "Size of the cache of data, index and filter blocks.")                                        \
    X(BYTES, history_cache_bytes, "history_cache_size", "auto", 0, 1024 * CONFIG_GIB, "",                 \
      "Size of the cache of recently read members, inboxes and newest messages. 0: disabled.")     \
    X(BYTES, background_bytes_per_s, "background_write_rate", "64MiB", 1 * MIB, 64 * CONFIG_GIB, "", \
      "Bytes per second written by flushes and compactions, so that they do not delay commits. The node uses less while clients keep it busy, and up to eight times as much when compaction falls behind. Raise it if the node reports a compaction backlog and the disk has capacity left.") \
    X(BYTES, disk_reserve_bytes, "disk_reserve", "0", 0, 1024 * CONFIG_GIB, "",                     \
      "Free space below which the node rejects writes but still serves reads. 0: 5% of the disk, at most 1 GiB. It is never less than four memtables, which the store needs to reopen.") \
    X(BYTES, stream_bytes_per_s, "stream_rate", "0", 0, 64 * CONFIG_GIB, "",                        \
      "Most bytes per second that a node receives when it joins, gains ranges or rebuilds. While clients are delayed, it slows to a sixteenth of this, unless the transfer would then take more than about a day. 0: 16 times `repair_rate`, or 256 MiB if repair is disabled.") \
    X(BYTES, fingerprint_bytes_per_s, "fingerprint_rate", "32MiB", 0, 64 * CONFIG_GIB, "",          \
      "Bytes per second that a node reads to compute fingerprints of conversations. With them, a quorum read needs the disk of only one replica. The node scans up to 16 GiB after each start, once reads begin to miss the history cache. Without that cache, fingerprints are not used. 0: disabled.") \
    X(BYTES, repair_bytes_per_s, "repair_rate", "16MiB", 0, 64 * CONFIG_GIB, "",                     \
      "Bytes per second that anti-entropy repair reads. Background repair runs much more slowly while clients are delayed. Raise it if repair is overdue, or to speed up joins and rebuilds. 0: disabled, leaving only read repair.") \
    X(DURATION, repair_pause_ms, "repair_pause", "60s", 10, 86400000, "",                           \
      "Delay before anti-entropy repair begins, after a start or after a replica may have missed a write.") \
    X(DURATION, scrub_interval_ms, "scrub_interval", "7d", 1000, UINT64_C(14) * 86400000, "",       \
      "How often the replicas of each range are compared in full. The scrub exceeds `repair_rate` if it would otherwise take more than half this time. Use the same value on all nodes.") \
    X(NUMBER, background_threads, "background_threads", "2", 1, 64, "",                             \
      "Compactions that run at once when there is a backlog. Otherwise one runs. Flushes have threads of their own.") \
    X(NUMBER, reader_threads, "reader_threads", "8", 1, 64, "",                                     \
      "Threads for reads that have to wait for the disk. Repair, streaming and cleanup have up to " \
      "four more, at a lower priority.")                                                            \
    X(NUMBER, io_threads, "io_threads", "auto", 0, 8, "",                                           \
      "Threads that read, write and encrypt the connections. With them, a node can use about four cores instead of two. While it is busy, `reader_threads` then also do the reads that memory can serve. auto: 0 on up to two cores, 1 on three, and 2 on more. The cores are those that the process and its cgroup may use, or the number in the environment variable COLUMBA_CPU_CORES.") \
    X(DURATION, erasure_delay_ms, "erasure_delay", "1h", 0, 30 * CONFIG_DAY_MS, "",                 \
      "How long the oldest background erasure waits for others, before one sweep serves them all. Each sweep reads all data of their keyspaces, so raise it on large nodes. The shortest delay of any node applies.") \
    X(DURATION, file_sweep_interval_ms, "file_sweep_interval", "10m", 0, CONFIG_DAY_MS, "",         \
      "Time between this node's sweeps, which remove the files that no message or avatar refers to. 0: leave them to the gateways, or to `columba files sweep`.") \
    X(NUMBER, fanout_members_max, "fanout_members_max", "1024", 1, FANOUT_GROUP_MAX, "",            \
      "A conversation with more members than this is a large conversation (channel): its messages are not copied to each member's event log.") \
    X(TEXT, push_command, "push_command", "", 0, 4096, "",                                          \
      "Command that sends push notifications. It is run by /bin/sh with one JSON line per device on standard input; exit code 0 means accepted.") \
    X(TEXT, push_url, "push_url", "", 0, 4096, "",                                                  \
      "Alternative to push_command: a URL to which the JSON lines are POSTed. A 2xx status means accepted.") \
    X(TEXT, push_secret, "push_secret", "", 0, 128, "",                                             \
      "Signs requests to push_url, following Standard Webhooks: `whsec_` and 24 to 64 random bytes in base64. During a rotation, give two secrets of 32 bytes, separated by a space.") \
    X(TEXT, push_recheck_url, "push_recheck_url", "", 0, 4096, "",                                  \
      "The relay's `/recheck` URL. The node polls it and rechecks the notifications that have waited there, so that none announces a message that was read or deleted meanwhile. Needs push_secret.") \
    X(CHOICE, push_format, "push_format", "lines", 0, 0, "lines|json",                              \
      "Body of a request to push_url: JSON lines, or one JSON object with the array `notifications`. The Standard Webhooks libraries expect `json`.") \
    X(CHOICE, push_silences, "push_silences", "device", 0, 0, "user|device",                        \
      "Who gets no notification once a device has confirmed a message. With `device`, an open desktop does not silence the phone.") \
    X(TEXT, send_check_url, "send_check_url", "", 0, 4096, "",                                      \
      "URL at which the backend allows or rejects each text of a user: messages, edits, reactions, columns, titles and profiles. Set it on every node. Empty: no check.") \
    X(TEXT, send_check_secret, "send_check_secret", "", 0, 128, "",                                 \
      "Signs requests to send_check_url, which requires it: `whsec_` and 24 to 64 random bytes in base64. During a rotation, give two secrets of 32 bytes, separated by a space.") \
    X(DURATION, send_check_timeout_ms, "send_check_timeout", "1s", 1, 2000, "",                     \
      "Time for send_check_url to respond. Clients try another node after 2.5 s.")                  \
    X(CHOICE, send_check_allows_outage, "send_check_outage", "reject", 0, 0, "reject|allow",        \
      "What happens to a message if send_check_url fails or times out. With `reject`, the send fails with UNAVAILABLE and can be retried.") \
    X(NUMBER, send_check_calls_max, "send_check_calls", "128", 1, 4096, "",                         \
      "Maximum calls in flight, and connections, from this node to send_check_url. Further sends fail with OVERLOADED.") \
    X(NUMBER, connections_max, "limits.connections_max", "12000", 8, 1000000, "",                   \
      "Maximum client connections; more are rejected. Nodes and operators have separate slots.")    \
    X(NUMBER, user_connections_max, "limits.user_connections", "256", 1, 1000000, "",               \
      "Maximum connections using one user's identities and tokens. A further connection closes the oldest.") \
    X(NUMBER, connection_requests_max, "limits.connection_requests", "512", 1, 65536, "",           \
      "Maximum requests in flight per client connection; more wait in its socket.")                 \
    X(NUMBER, connection_requests_per_s, "limits.connection_requests_per_s", "unlimited", 1, 1000000000, CONFIG_UNLIMITED, \
      "Average requests per second per client, with bursts of ten seconds' worth; more fail with RATE_LIMITED. All connections of one user count as one client.") \
    X(NUMBER, user_sends_per_s, "limits.user_sends_per_s", "unlimited", 1, 1000000000, CONFIG_UNLIMITED, \
      "Average messages and changes per second per user, over all connections to this node; more fail with RATE_LIMITED. It also counts what a backend sends in that user's name.") \
    X(BYTES, user_bytes_per_s, "limits.user_bytes_per_s", "unlimited", 1, 1024 * CONFIG_GIB, CONFIG_UNLIMITED, \
      "Average bytes of messages and changes per second per user on this node.")                    \
    X(NUMBER, conversation_sends_per_s, "limits.conversation_sends_per_s", "unlimited", 1, 1000000, CONFIG_UNLIMITED, \
      "Average messages and changes per second per conversation on this node.")                     \
    X(NUMBER, member_sends_per_min, "limits.member_sends_per_min", "unlimited", 1, 1000000, CONFIG_UNLIMITED, \
      "Messages and changes per minute by one user in one conversation; all may come in one burst.") \
    X(NUMBER, user_conversations_per_h, "limits.user_conversations_per_h", "auto", 1, 1000000, CONFIG_UNLIMITED, \
      "Conversations that one user may create per hour; all may come in one burst. auto: 1000, counting only the user's own requests. A number also counts what a backend creates in that user's name.") \
    X(NUMBER, user_invitations_per_h, "limits.user_invitations_per_h", "auto", 1, 1000000, CONFIG_UNLIMITED, \
      "Members that one user may add per hour, including those of new conversations. auto: 20000, counting only the user's own requests. A number also counts those whom a backend adds in that user's name.") \
    X(NUMBER, user_reports_per_h, "limits.user_reports_per_h", "30", 1, 1000000, CONFIG_UNLIMITED,  \
      "Reports per user per hour on this node.")                                                    \
    X(NUMBER, user_claims_per_h, "limits.user_claims_per_h", "20000", 1, 1000000, CONFIG_UNLIMITED, \
      "Key package claims per user per hour. Adding a device to an encrypted conversation takes about two. Beyond the limit, devices are added with their last-resort packages.") \
    X(NUMBER, device_claims_per_day, "limits.device_claims_per_day", "8", 1, 1000000, CONFIG_UNLIMITED, \
      "Key packages that one user may claim from one device per day on this node. Beyond the limit, that user adds the device with its last-resort package, and the rest stay for others.") \
    X(NUMBER, identity_writes_per_s, "limits.identity_writes_per_s", "200", 1, 1000000, CONFIG_UNLIMITED, \
      "Average writes of any kind per second in one user's own requests to this node, with bursts of ten seconds' worth. A user's own requests are those with the user's identity, or with `as_user`.") \
    X(BYTES, identity_bytes_per_h, "limits.identity_bytes_per_h", "2GiB", 1, 64 * CONFIG_GIB, CONFIG_UNLIMITED, \
      "Bytes that one user's own requests may write per hour on this node, attachments included; all may come in one burst.") \
    X(BYTES, identity_bytes_per_month, "limits.identity_bytes_per_month", "20GiB", 1, 65536 * CONFIG_GIB, CONFIG_UNLIMITED, \
      "Bytes that one user's own requests may write in 30 days on this node.")                      \
    X(NUMBER, peer_requests_max, "limits.peer_requests", "16384", 1, 1000000, "",                   \
      "Maximum requests in flight from one other node; more wait in its socket.")                   \
    X(NUMBER, requests_max, "limits.requests", "98304", 1, 1000000, "",                             \
      "Maximum requests in flight from all clients, and as many from all nodes; more fail with OVERLOADED.") \
    X(BYTES, request_bytes_max, "limits.request_bytes", "auto", 2 * MIB, 64 * CONFIG_GIB, "",        \
      "Maximum total size of the requests in flight; more fail with OVERLOADED.")                   \
    X(BYTES, connection_output_bytes, "limits.connection_output", "2MiB", 64 * KIB, 1 * CONFIG_GIB, "", \
      "Unsent responses to one client above which the node stops reading from it.")                 \
    X(BYTES, connection_output_max_bytes, "limits.connection_output_max", "32MiB", 2 * MIB, 4 * CONFIG_GIB, "", \
      "Unsent responses to one client above which the node disconnects it.")                        \
    X(BYTES, peer_output_max_bytes, "limits.peer_output_max", "auto", 2 * MIB, 4 * CONFIG_GIB, "",  \
      "Unsent messages to one node above which further ones are dropped.")                          \
    X(BYTES, output_max_bytes, "limits.output_max", "auto", 4 * MIB, 64 * CONFIG_GIB, "",            \
      "Memory for unsent responses to all clients. When it runs short, page reads fail with OVERLOADED and clients that do not read are disconnected.") \
    X(BYTES, peers_output_max_bytes, "limits.peers_output_max", "auto", 4 * MIB, 64 * CONFIG_GIB, "",   \
      "Memory for unsent messages to all nodes; further messages are dropped.")                     \
    X(BYTES, input_max_bytes, "limits.input_max", "auto", 4 * MIB, 64 * CONFIG_GIB, "",             \
      "Memory for partly received frames, over all connections.")                                   \
    X(BYTES, batch_max_bytes, "limits.batch_max", "auto", 2 * MIB, 4 * CONFIG_GIB, "",              \
      "Maximum size of the writes queued behind the current commit; more fail with OVERLOADED. A compaction backlog lowers this limit.") \
    X(NUMBER, reads_queued_max, "limits.reads_queued", "4096", 1, 1000000, "",                      \
      "Maximum reads waiting for the disk; more fail with OVERLOADED.")                             \
    X(NUMBER, operations_max, "limits.operations", "16384", 1, 1000000, "",                         \
      "Maximum requests coordinated at once; more fail with OVERLOADED.")                           \
    X(BYTES, operations_bytes_max, "limits.operations_bytes", "auto", 32 * MIB, 64 * CONFIG_GIB, "",   \
      "Memory for coordinated requests. Client requests fail with OVERLOADED once half of it is in use.") \
    X(NUMBER, sessions_max, "limits.sessions", "65536", 1, 10000000, "",                            \
      "Maximum devices subscribed to events on this node; more fail with OVERLOADED. Each uses a few KiB.") \
    X(NUMBER, outbox_entries_max, "limits.outbox_entries", "100000", 16, 10000000, "",              \
      "Maximum messages acknowledged but not yet fanned out; more fail with OVERLOADED.")           \
    X(NUMBER, conversations_cached_max, "limits.conversations_cached", "auto", 16, 10000000, "",    \
      "Conversations whose members are cached in memory, at about 270 bytes each. A send to any other conversation first reads its members. The cache of fingerprints grows with this number too. auto: at least 100000, and more with a larger memory_limit.")                              \
    X(NUMBER, engine_open_files_max, "limits.engine_open_files", "auto", 64, 1000000, "",           \
      "Maximum files the storage engine keeps open; an SSTable holds up to 64 MiB. Reads of the other files are slower, so raise it for a large store. auto: at least 512, and more if memory_limit exceeds 2 GiB and the process may open enough files.") \
    X(TEXT, http_listen, "http_listen", "", 0, 260, "",                                             \
      "Address and port for metrics, health probes and the web console over plain HTTP, or `off`. Empty: port 7410 on loopback, or a free port if that is taken.") \
    X(DURATION, slow_request_ms, "slow_request", "500ms", 0, 600000, "",                            \
      "Client requests that take this long are logged with the time of each stage. 0: none are.")   \
    X(CHOICE, log_level, "log_level", "info", 0, 0, "debug|info|warning|error",                     \
      "Lowest severity that is logged.")                                                            \
    X(CHOICE, log_format, "log_format", "text", 0, 0, "text|json",                                  \
      "Format of the log, which goes to standard error with one line per event.")
/* clang-format on */

#endif
