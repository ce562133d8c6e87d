/* What the shell counts since the node's start: X(name, text). Shown by `columbactl info`. */
#ifndef COLUMBA_NODE_SHELL_COUNTERS_H
#define COLUMBA_NODE_SHELL_COUNTERS_H

#include <stdint.h>

#define SHELL_COUNTERS(X)                                                                          \
    X(connections_accepted, "connections accepted")                                                \
    X(connections_refused,                                                                         \
      "connections rejected: connections_max or user_connections was reached")                     \
    X(channels_refused,                                                                            \
      "connections closed: the encrypted handshake or frame authentication failed")                \
    X(channels_by_known_keys, "connections opened with already known keys (Noise IK, KK)")         \
    X(welcomes_early, "client handshakes that saved a round trip by using known keys")             \
    X(channels_fallen_back, "handshakes restarted: a key had changed or was unknown")              \
    X(certificate_expiry, "Unix time at which the node's certificate expires; 0: never (now)")     \
    X(connections_carried, "client connections kept open across a new ring version")               \
    X(handshakes_delayed, "times a handshake waited, because many clients connected at once")      \
    X(handshakes_timed_out, "connections closed: handshake timeout")                               \
    X(frames_timed_out, "connections closed: frame timeout")                                       \
    X(frames_received, "frames received")                                                          \
    X(frames_sent, "frames sent")                                                                  \
    X(frames_malformed, "frames rejected: malformed, or with a wrong checksum")                    \
    X(frames_too_large, "frames rejected: too long, or with too many elements")                    \
    X(frames_wrong_version, "frames or handshakes rejected: unsupported protocol version")         \
    X(frames_wrong_cluster, "handshakes rejected: another cluster or an unknown node")             \
    X(peers_wiped, "handshakes from nodes whose data directory was replaced")                      \
    X(frames_unexpected, "requests rejected: unknown, or not allowed on the connection")           \
    X(input_refused, "connections closed: limits.input_max was reached")                           \
    X(output_overruns, "connections closed: limits.connection_output_max was reached")             \
    X(outputs_timed_out, "connections closed: output was not read in time")                        \
    X(outputs_cut_off, "connections closed to free memory: close to limits.output_max")            \
    X(answers_refused, "responses replaced by OVERLOADED: limits.output_max was reached")          \
    X(bytes_received, "bytes received over TCP")                                                   \
    X(bytes_sent, "bytes sent over TCP")                                                           \
    X(bytes_queued, "bytes waiting to be sent (now)")                                              \
    X(output_bytes, "memory for unsent responses to clients (now)")                                \
    X(peers_output_bytes, "memory for unsent messages to other nodes (now)")                       \
    X(input_bytes, "bytes of partly received frames (now)")                                        \
    X(reads_paused, "times reading from a connection was paused for backpressure")                 \
    X(requests_forbidden, "requests rejected with FORBIDDEN: permission denied")                   \
    X(requests_refused, "requests rejected with OVERLOADED: a limit was reached")                  \
    X(requests_delayed, "requests that waited because their client was over its fair share")       \
    X(batch_overflows, "requests rejected with OVERLOADED: limits.batch_max was reached")          \
    X(requests_over_budget, "writes rejected: a user was over a limits.identity_* limit")          \
    X(batch_bytes, "bytes queued behind the current commit (now)")                                 \
    X(pushes_rejected, "notifications dropped because the push service rejected them")             \
    X(pushes_obsolete, "waiting notifications dropped because they were no longer due")            \
    X(pushes_collapsed, "waiting notifications replaced by a newer one of their conversation")     \
    X(push_tokens_unregistered, "notifications whose token the push service reported as dead")     \
    X(pushes_failed, "failed calls to the push service")                                           \
    X(send_checks, "writes of users that needed the backend's check")                              \
    X(send_checks_rejected, "writes of users that the backend rejected")                           \
    X(send_checks_failed, "checks without a verdict, which send_check_outage decided")             \
    X(requests_draining, "requests rejected with SHUTTING_DOWN")                                   \
    X(requests_abandoned, "requests abandoned without a response")                                 \
    X(requests, "requests in flight (now)")                                                        \
    X(replies_dropped, "responses dropped: the connection had closed")                             \
    X(peer_connects, "connections made to other nodes")                                            \
    X(peer_resumes, "times that a connection to another node stayed open across a reload")         \
    X(peer_disconnects, "connections to other nodes lost")                                         \
    X(peer_dropped, "messages to other nodes dropped: not connected, or peer_output_max reached")  \
    X(reads_memory, "reads served from memory")                                                    \
    X(reads_disk, "reads that went to the reader pool")                                            \
    X(reads_refused, "reads rejected: limits.reads_queued was reached")                            \
    X(reads_queued, "reads in the reader pool (now)")                                              \
    X(disk_full, "1 while the disk is full and writes are rejected (now)")                         \
    X(corruption_time, "Unix time at which the node last had corrupt data; 0: never (now)")        \
    X(damage, "reads and checks that found corrupt data")                                          \
    X(commits, "batches committed")                                                                \
    X(commit_rows, "rows in committed batches")                                                    \
    X(load_permille, "thousandths of one CPU that the core and commit threads use (now)")          \
    X(turns, "event-loop iterations that did work")                                                \
    X(writes_to_sockets, "system calls that wrote to a connection")                                \
    X(writes_by_io_threads, "system calls of I/O threads that wrote to a connection")              \
    X(gossip_received, "gossip packets received")                                                  \
    X(gossip_refused, "gossip packets rejected: under an unknown key, or replayed")                \
    X(gossip_sent, "gossip packets sent")                                                          \
    X(gossip_unsent, "gossip packets that could not be sent")                                      \
    X(accept_errors, "connections that could not be accepted")

struct shell_counters {
#define X(name, text) uint64_t name;
    SHELL_COUNTERS(X)
#undef X
};

#endif
