/*
 * Three cores in a world where everything that is under way waits until it is chosen: a message, a
 * read of the store, a commit, an answer to a commit. Who chooses decides the order, what is lost,
 * and who starts anew; so every interleaving is a list of numbers that can be played again.
 * Answers to clients come at once.
 */
#ifndef COLUMBA_TESTS_UNIT_RACE_WORLD_H
#define COLUMBA_TESTS_UNIT_RACE_WORLD_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "node/core/core.h"
#include "proto/message.h"
#include "ring/topology.h"

#define RACE_NODES 3u
#define RACE_START_UNIX_MS 1767225600000u

struct core;
struct engine;
struct race_world;

struct race_options {
    uint32_t fanout_members_max;
    uint32_t recent_messages;
    uint64_t log_retention_ms;    /* 0: the default */
    uint32_t dead_run_min;        /* 0: the default */
    uint32_t history_cache_bytes; /* 0: disabled */
    uint32_t outbox_entries_max;  /* 0: 1024 */
    uint64_t garbage_round_ms;    /* 0: the default */
    uint64_t ingest_table_bytes;  /* 0: a rebuild ingests nothing */
    uint16_t handles[RACE_NODES]; /* the world's nodes, by position in the topology */
    /* By how much each node's wall clock is ahead. */
    int32_t ahead_ms[RACE_NODES];
    /* A node that starts again finds the bound of its store's ids so far ahead of now: other
     * conversations have raised it. */
    uint32_t ids_bound_ahead_ms;
    bool are_rebuilding[RACE_NODES];
    bool compares_nothing;
    /* The answer to a client's call; `message` is valid until this returns. */
    void (*answered)(void *context, uint64_t call, const struct message *message);
    /* Sees each request between nodes as it arrives. True: it does not. NULL: all do. */
    bool (*intercepts)(struct race_world *world, uint16_t to, const struct event *request);
    void *context;
    FILE *trace; /* NULL: none */
};

struct race_world *race_world_create(const struct race_options *options);
void race_world_destroy(struct race_world *world);

/* What is under way, from the oldest on. */
uint32_t race_parcels(const struct race_world *world);
/* The order of the others stays. */
void race_deliver(struct race_world *world, uint32_t parcel);
/* A read sees the store as it is now, and is told to its node after `meanwhile`. */
void race_deliver_late(struct race_world *world, uint32_t parcel, void (*meanwhile)(void));
/* A message is lost; false: this is not one that can be. */
bool race_lose(struct race_world *world, uint32_t parcel);
/* The node's open batch becomes durable, and will be told so. False: it has none, or its commit
 * before is not told yet. */
bool race_commit(struct race_world *world, uint16_t node);
/* The process dies and starts: what was not durable is gone, with all that was under way to it.
 * `tells`: those whose requests are gone hear of it. Its clock is set. */
void race_restart(struct race_world *world, uint16_t node, bool tells, int32_t ahead_ms);
/* The same, but the new core gets the warm state of the old one. */
void race_reload(struct race_world *world, uint16_t node);
/* All of them start again and work by this ring from now on; it is the world's then. */
void race_ring_set(struct race_world *world, struct topology *topology);
/* `node` hears of `peer`. */
void race_gossip(struct race_world *world, uint16_t node, uint16_t peer, bool is_alive);
/* Something happens to the node that no other one's core has done. */
void race_step(struct race_world *world, uint16_t node, const struct event *event);
void race_wait(struct race_world *world, uint32_t ms);
/* Everything in the order of its coming, until nothing is under way. */
void race_settle(struct race_world *world);
/* The same, counting its deliveries in `steps`: the one with the number `lost` is, if it can be. */
void race_settle_losing(struct race_world *world, uint32_t *steps, uint32_t lost);
/* Settles all but the messages that were sent less than `latency_ms` ago. */
void race_settle_distant(struct race_world *world, uint32_t latency_ms);

/* A client asks. `call` names the answer. */
void race_ask(struct race_world *world, uint16_t node, uint64_t call,
              const struct message *message);
/* … whose own clock says this. */
void race_ask_by(struct race_world *world, uint16_t node, uint64_t call,
                 const struct message *message, uint64_t unix_ms);
/* … who has this user's identity. */
void race_ask_as(struct race_world *world, uint16_t node, uint64_t call,
                 const struct message *message, const struct id *user);
/* The node itself asks for a register's change that ends that of the ring (registers.h). */
void race_take_back(struct race_world *world, uint16_t node, uint64_t call,
                    const struct message *message);
void race_counters(const struct race_world *world, uint16_t node,
                   struct core_counters *out_counters);
/* What a node has stored, to put something there without asking. */
struct engine *race_engine(const struct race_world *world, uint16_t node);
struct core *race_core(const struct race_world *world, uint16_t node);
/* Rows that all reads so far have visited, on all nodes. */
uint64_t race_looked(const struct race_world *world);
uint64_t race_unix_ms(const struct race_world *world);
void race_note(struct race_world *world, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
