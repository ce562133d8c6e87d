/*
 * The core of a node: a pure state machine. Events go in, effects come out; it does no I/O, reads
 * no clock, draws no random number and allocates only from the memory it was given. The daemon
 * (node/shell) and the simulator are its two shells.
 *
 * The life of a shell's turn:
 *
 *     core_now(core, monotonic_ms, unix_ms)
 *     for each event:
 *         core_step(core, &event)
 *         while (core_effect_next(core, &effect))  carry it out, or copy it
 *     core_turn_end(core), and drain effects again     (what was gathered for peers leaves)
 *     if no commit is under way and core_has_writes(core):
 *         batch = core_batch_close(core), drain effects again   (the batch's outbox and log rows)
 *         hand the gathered batch to the commit thread; later: EVENT_COMMITTED(batch)
 *
 * What must precede what:
 *   - Effects are drained after every call that may make some; every slice and pointer in them is
 *     valid until the next call into the core, and those that point into the event's own bytes
 *     as long as the event is.
 *   - All EFFECT_MERGE, _PUT and _REMOVE since the last core_batch_close form one
 * atomic batch, in their order. It is committed with sync (or as the configuration says) before
 * EVENT_COMMITTED. Batches are committed in the order of their numbers.
 *   - An answer that promises durability is only ever made in reaction to EVENT_COMMITTED.
 *   - After EVENT_COMMITTED with an error the core takes no more writes; the shell stops the node.
 *
 * Not thread-safe: one core, one thread.
 */
#ifndef COLUMBA_NODE_CORE_CORE_H
#define COLUMBA_NODE_CORE_CORE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/memory.h"
#include "node/core/effect.h"
#include "node/core/event.h"
#include "node/store/engine/change_log.h"
#include "node/core/machine/quota.h"
#include "node/store/engine/engine.h"
#include "proto/message.h"
#include "ring/topology.h"

struct core;
struct tasks;

/* Three members as a coordinator, and the versions of three conversations as a replica. */
#define CACHED_CONVERSATION_BYTES UINT64_C(272)

struct core_config {
    uint16_t self; /* this node's handle */
    /* By position in the topology, until core_create returns; NULL: the positions are the handles.
     */
    const uint16_t *handles;
    /* How often this data directory was started, counted durably by the shell before the core is
     * made: the high bits of every replica-local sequence, so none is used twice. */
    uint64_t start_count;
    /* No message in the store has an id whose time lies after it (id_bound_get), and no stamp has
     * that a node made while it was alone; 0: it has none. */
    uint64_t ids_bound_ms;
    /* Names this directory's users' logs: of another directory it is another number. Not 0. */
    uint64_t log_incarnation;
    uint64_t change_retention_ms; /* 0: no change log is written */
    struct change_log_start change_log;
    uint32_t write_timeout_ms;
    uint32_t read_timeout_ms;
    /* A read that lacks an answer for this long asks one more replica. */
    uint32_t speculative_read_ms;
    uint32_t fanout_members_max;
    uint32_t operations_max; /* coordinated requests under way; more: OVERLOADED */
    /* Memory of what they hold. From three quarters of it on: OVERLOADED; beyond it they fail. */
    uint64_t operations_bytes_max;
    uint32_t outbox_entries_max; /* acknowledged messages not yet fanned out; more: OVERLOADED */
    uint32_t log_events_max; /* of users' logs, not yet folded: in memory; the oldest are folded */
    uint32_t log_events_grown_max; /* with many users, that limit doubles up to this */
    uint64_t history_cache_bytes;  /* 0: disabled */
    uint32_t conversations_cached_max;
    uint32_t conversations_borrowed_max; /* the last so many take the history cache's memory */
    uint32_t versions_cached;            /* of conversations that a replica stores */
    uint64_t fingerprint_bytes_per_s;    /* of scans; 0: fingerprints are not used */
    uint64_t stream_bytes_per_s;         /* at most; 0: derived from repair_bytes_per_s */
    uint64_t ingest_table_bytes;         /* of a rebuild's rows; 0: it ingests none */
    uint64_t fingerprint_secret;         /* random; unlike `seed`, no client sees a trace of it */
    uint32_t fingerprint_after_misses;   /* of the history cache */
    uint32_t sessions_max;               /* devices that listen on this node; more: OVERLOADED */
    uint32_t
        followed_max; /* channels that a session tells of, and an inbox: FOLLOWED_MAX or less */
    /* Users' logs keep what a device has not confirmed for so long. */
    uint64_t log_retention_ms;
    /* They keep every row for so long, for devices that have not synced yet. */
    uint32_t log_kept_min_ms;
    uint32_t trim_round_ms; /* between two rounds through them */
    /* From a start to the first round, at most. A node that is never up for long would else keep
     * all it has, give it to whoever is rebuilt, and that one to every device. */
    uint32_t trim_first_ms;
    uint32_t takeover_delay_ms; /* a replica takes over an outbox entry this old (times its rank) */
    uint32_t takeover_lost_ms;  /* … or so long after a node was lost, which may have had it */
    /* Remembered, so that another body under an id is seen: 2^n. A fragment that holds more than
     * are not under way is OVERLOADED. */
    uint32_t recent_messages;
    /* So many messages in a row that are deleted or over are worth remembering (dead_runs.h). */
    uint32_t dead_run_min;
    /* Messages that were over so long ago may be forgotten by the store. */
    uint32_t forget_after_ms;
    /* What other nodes miss is kept for them (coordinator/hints.h): so long after the first that
     * one has not got (0: not at all), so much for one node and for all, and given back at this
     * pace. */
    uint64_t hint_window_ms;
    uint64_t hint_bytes_max;
    uint64_t hints_bytes_max;
    uint64_t hint_bytes_per_s;
    uint64_t hint_life_ms; /* an older one is not sent: half of records_kept_ms at most */
    /* What is looked at in a second to find out where replicas differ; 0: they are not compared. */
    uint64_t repair_bytes_per_s;
    uint64_t garbage_round_ms; /* rows are looked through for what can go; 0: never */
    uint64_t records_kept_ms;  /* of changes: longer than anybody may not have heard of them */
    uint64_t remains_kept_ms;  /* of messages that are over: as long as a hint or backup may come */
    uint64_t scrub_interval_ms;
    uint32_t repair_pause_ms;  /* from a start or a doubt to its comparison */
    uint32_t compare_rows_max; /* looked at for one answer */
    struct quota_limits quotas;
    uint32_t quotas_sparing_backends; /* bits of enum quota_of: only users' own requests count */
    /* Whom users have blocked is not looked up: for simulated worlds in which nobody has. */
    bool ignores_contacts;
    /* EVENT_CLOCK comes when this node's clock was first found to be right or wrong, and until then
     * the node does not know the time. False: nobody is there to compare it with. */
    bool compares_clocks;
    /* The data are lost, or old, and are made anew from the other replicas (task/rebuild.h). */
    bool is_rebuilding;
    bool is_unsettled;  /* core_settle is to come: others may work by an older topology yet */
    bool wakes_devices; /* there is a push service: EFFECT_PUSH is carried out */
    bool notes_acts;    /* EFFECT_NOTE is */
    uint8_t checks;     /* EFFECT_CHECK is, for each enum check_kind whose bit is set */
    uint64_t seed;      /* for jitter */
    /* Where the first round of trimming begins. It takes days on a large store, so with a fixed
     * place, restarts would keep it from ever reaching the end of the ring. */
    uint64_t rounds_first_token;
    /* A confirmation spares only that device its push, not the user's other devices. */
    bool pushes_each_device;
};

/* The documented defaults (design: section "Defaults"). */
void core_config_defaults(struct core_config *out_config);

/* Counters, all since start: X(name, text). Shown by `columbactl info`. */
#define CORE_COUNTERS(X)                                                                           \
    X(sends, "messages accepted from clients")                                                     \
    X(changes, "CHANGE requests accepted")                                                         \
    X(sends_acknowledged, "messages acknowledged at their consistency level")                      \
    X(reads, "coordinated reads")                                                                  \
    X(reads_shared, "requests served by sharing another request's coordinated read")               \
    X(history_cache_hits, "newest history pages that this replica served from the history cache")  \
    X(history_cache_misses, "newest history pages that this replica read from the store")          \
    X(writes, "coordinated writes, sends included")                                                \
    X(unavailable, "requests rejected: not enough replicas alive")                                 \
    X(timeouts, "requests that timed out")                                                         \
    X(overloaded, "requests rejected: a queue was full")                                           \
    X(refused, "requests rejected as invalid")                                                     \
    X(rate_limited, "requests rejected: rate limit exceeded")                                      \
    X(calls_overtaken, "requests rejected: their target was changed after the call was made")      \
    X(digest_mismatches, "reads whose replicas differed")                                          \
    X(fingerprint_hits, "reads that this replica answered with a fingerprint alone")               \
    X(fingerprint_retries, "coordinated reads repeated because a fingerprint confirmed nothing")   \
    X(fingerprint_scans, "conversations that this replica scanned for their fingerprints")         \
    X(read_repairs, "rows written by read repair")                                                 \
    X(comparisons, "key ranges compared with another replica by anti-entropy repair")              \
    X(comparison_differences, "rows found to differ by anti-entropy repair")                       \
    X(comparison_repairs, "rows written by anti-entropy repair")                                   \
    X(comparisons_refused,                                                                         \
      "repair exchanges rejected: invalid, or for a range not owned by both nodes")                \
    X(comparisons_left, "repair segments (4096 per peer) waiting for repair (now)")                \
    X(comparisons_held_up, "repair segments waiting for unreachable nodes (now)")                  \
    X(scrub_ranges, "token ranges that this node has scrubbed")                                    \
    X(scrub_bytes, "bytes of rows that all replicas read for this node's scrub")                   \
    X(scrub_ranges_left, "token ranges that are due for this node's scrub (now)")                  \
    X(rows_streamed, "rows received by streaming")                                                 \
    X(bytes_streamed, "bytes received by streaming")                                               \
    X(garbage, "obsolete rows permanently removed")                                                \
    X(row_writes_read, "rows that this replica read before it wrote them")                         \
    X(row_writes_blind, "rows that this replica wrote without a read")                             \
    X(row_purges, "full rows from which deleted columns were purged")                              \
    X(speculative_reads, "reads retried speculatively on one more replica")                        \
    X(fanouts, "messages fanned out to their members")                                             \
    X(signals, "ephemeral events (typing, receipts) sent to online members")                       \
    X(fanouts_failed, "fan-outs that missed a quorum for some member and were left for failover")  \
    X(takeovers, "outbox entries taken over by fan-out failover")                                  \
    X(reserve_writes, "replica writes that a full disk accepted from its reserve")                 \
    X(rows_cleaned, "rows removed because the node no longer owns them")                           \
    X(outbox_entries, "outbox entries not yet done (now)")                                         \
    X(operations, "coordinated requests in flight (now)")                                          \
    X(operation_bytes, "memory held by coordinated requests (now)")                                \
    X(replica_writes, "mutations applied as a replica")                                            \
    X(replica_reads, "reads served as a replica")                                                  \
    X(hints, "hints stored for other nodes (now)")                                                 \
    X(hint_bytes, "disk space used by hints (now)")                                                \
    X(hints_kept, "hints created for writes that a node missed")                                   \
    X(hints_delivered, "hints delivered")                                                          \
    X(hints_refused, "hints permanently rejected: conflicting message, or row full")               \
    X(hints_dropped, "hints dropped: hint window or size limit exceeded")                          \
    X(hints_unreadable, "hints that were unreadable")                                              \
    X(log_events, "events appended to users' logs")                                                \
    X(log_unfolded, "events not yet applied to inboxes (now)")                                     \
    X(folds, "times a user's new events were applied to the inbox")                                \
    X(log_rows_trimmed, "user log rows removed because no device needs them")                      \
    X(sessions, "devices subscribed to events on this node (now)")                                 \
    X(pushes, "push notifications requested for devices")                                          \
    X(pushes_dropped, "messages without push notifications: the push service is too slow")         \
    X(events_handed_out, "events delivered to subscribed devices")                                 \
    X(background_yield_percent, "share of its rate that repair gives up for clients (now)")        \
    X(late_answers, "responses that arrived after their request had finished")                     \
    X(effects_dropped, "responses or requests abandoned: out of memory")                           \
    X(id_conflicts, "messages rejected: a different body is stored under the id")                  \
    X(looks, "messages whose id was looked up before they were accepted")                          \
    X(settled, "message id conflicts resolved by a read")                                          \
    X(clocks_refused, "timestamps ignored for being too far ahead of the clock")                   \
    X(clock_wrong, "requests rejected: this node's clock is wrong")

struct core_counters {
#define X(name, text) uint64_t name;
    CORE_COUNTERS(X)
#undef X
};

/* What is kept for a node that has missed it (coordinator/hints.h). */
struct hinted {
    uint64_t since_ms; /* Unix time of the oldest that it has not got; 0: there is none */
    uint64_t messages;
    uint64_t bytes;
};

/* The topology must outlive the core. NULL: the memory source gave none. */
struct core *core_create(struct memory *memory, const struct core_config *config,
                         const struct topology *topology);
void core_destroy(struct core *core);

/* The active cluster format. A core that is never told has the newest. */
void core_format_set(struct core *core, uint16_t format);

/* Time, before the events that happen at it. Monotonic time never falls. */
void core_now(struct core *core, uint64_t monotonic_ms, uint64_t unix_ms);
void core_step(struct core *core, const struct event *event);
void core_turn_end(struct core *core);
bool core_effect_next(struct core *core, struct effect *out_effect);

bool core_has_writes(const struct core *core);
/* Whether a request or task waits for a commit. Otherwise the writes are only bookkeeping. */
bool core_awaits_commit(const struct core *core);
/* Closes the open batch and returns its number (1, 2, …). */
uint64_t core_batch_close(struct core *core);

/* When EVENT_TICK is due, by the monotonic clock. */
uint64_t core_next_deadline_ms(const struct core *core);
/* The stamp to put on the next frame that leaves, with HLC_IS_LED where it is. 0 while the clock is
 * wrong or not confirmed. */
uint64_t core_clock(struct core *core);
/* How many clocks, this node's among them, must agree to confirm it (gossip/clocks.h). */
uint32_t core_clock_quorum(const struct core *core);
/* By when messages were over beyond doubt: the store may forget them (engine_table.forget). 0: not
 * known yet. */
uint64_t core_forget_ms(const struct core *core);
/* Requests accepted but not answered, writes not yet durable: 0 is drained. */
uint64_t core_in_flight(const struct core *core);
/* No more chunks of rows are asked for (task/streaming.h): they would never let it come to rest. */
void core_streaming_hold(struct core *core);
/* Events of users that a start would read back from their arrival rows. */
uint32_t core_unfolded(const struct core *core);
/* What it goes by. */
const struct core_config *core_config_of(const struct core *core);
void core_counters_get(const struct core *core, struct core_counters *out_counters);
void core_hinted_get(const struct core *core, uint16_t node, struct hinted *out_hinted);
/* Reads have had to avoid this replica for several seconds. */
bool core_peer_is_slow(const struct core *core, uint16_t node);
bool core_hints_are_paused(const struct core *core);
/* All replicas have what any of them had by then, of tokens `first` to `last`. Unix time; 0: not
 * known. */
uint64_t core_repaired_through_ms(const struct core *core, uint64_t first, uint64_t last);
/* False from when this replica counts again. */
bool core_is_rebuilding(const struct core *core);
/* A node that is rebuilt, or gains a range, has asked for rows that cannot be read here. */
bool core_damage_is_in_the_way(const struct core *core);
/* Requests of nodes are taken that know the topology from version `oldest` to `newest`; before it
 * is said: the core's own. Whatever came from others lies in the batch that is returned, or in one
 * before. */
uint64_t core_versions_set(struct core *core, uint64_t oldest, uint64_t newest);
/* The batch, as far as there was something in it, and all before it. */
bool core_is_durable(const struct core *core, uint64_t batch);
/* Everybody works by this topology, and refuses older ones: where it changes this node fetches what
 * it gains (task/gain.h) and gives others what they have missed; else what is not its own goes
 * (task/clean.h), and whoever lacks its data has them made anew (task/rebuild.h). Who parts has
 * every message told that its outbox still holds. Once. */
void core_settle(struct core *core);
bool core_has_settled(const struct core *core);
/* What takes long (machine/tasks.h), the shell's own among them; between two steps. */
struct tasks *core_tasks(struct core *core);

#endif
