/*
 * Three cores and nothing else: no network, no chance, no waiting. What one core sends, the next
 * round hands to the other; a batch is committed as soon as it is closed; everything that goes in
 * or comes out is a line of the transcript. Frames pass through the codec.
 */
#ifndef COLUMBA_GOLDEN_STAGE_H
#define COLUMBA_GOLDEN_STAGE_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "node/core/core.h"
#include "proto/message.h"

#define STAGE_NODES 3u
/* Connections: a peer's is its index plus one. */
#define CLIENT_CONNECTION 1000u

struct stage;
struct topology_factor_spec;
struct topology_node_spec;

struct stage_limits {
    uint32_t group_max;    /* more members make a channel */
    uint32_t followed_max; /* channels that a user is told of; 0: the core's own */
    struct quota_limits quotas;
    uint32_t log_events_max; /* core_config; 0: the core's own */
    bool wakes_devices;
    uint64_t history_cache_bytes;
    bool uses_fingerprints;
    uint64_t hint_window_ms; /* core_config; 0: the core's own, as the next one */
    uint64_t hint_bytes_max;
    bool compares; /* replicas are compared in the background */
    bool hurries;  /* the loss of a node brings take-overs forward; else a scene has time before */
    void (*configure)(struct core_config *config); /* has the last word; may be NULL, as the next */
    /* Sees each effect before it is carried out, and may change it. False: it is lost. */
    bool (*watch)(uint16_t node, struct effect *effect);
    /* May change the ring before it is made; NULL: all three nodes have everything. */
    void (*shape)(struct topology_node_spec *nodes, struct topology_factor_spec *factor);
};

/* As `configure`: to make and clear the tables of a real node takes longer than a scene. */
void stage_tables_shrink(struct core_config *config);

/* `out`: NULL: no transcript. */
struct stage *stage_create(FILE *out, const struct stage_limits *limits);
void stage_destroy(struct stage *stage);
/* The nodes' indices by name: n1, n2, n3. NODE_NONE: there is none of this name. */
uint16_t stage_node(const char *name);
/* A client asks a node; then rounds follow until nothing is left to do. */
void stage_ask(struct stage *stage, uint16_t node, const struct message *request);
/* The client is in this keyspace from now on: 0, or 1, which is read at ONE and keeps what is sent
 * for an hour. */
void stage_keyspace(struct stage *stage, uint16_t keyspace);
/* … and has this user's identity. */
void stage_user(struct stage *stage, const struct id *user);
/* One of several that come in the same turn: it waits for the next round. */
void stage_post(struct stage *stage, uint16_t node, const struct message *request);
/* Each request of a client has had one answer, and no more. */
bool stage_has_answered_all(const struct stage *stage);
/* A node may say anything to its peers. Nobody waits for the answer. */
void stage_peer_asks(struct stage *stage, uint16_t from, uint16_t to,
                     const struct message *request);
/* … and answer anything: it arrives in the next round. */
void stage_peer_answers(struct stage *stage, uint16_t from, uint16_t to, uint64_t request_id,
                        const struct message *answer);
/* The others are told by gossip; what is sent to the node from now on is lost. */
void stage_node_dies(struct stage *stage, uint16_t node);
void stage_node_returns(struct stage *stage, uint16_t node);
/* Silently: nobody is told. What travels this way is lost, or goes through again. */
void stage_link_set(struct stage *stage, uint16_t from, uint16_t to, bool is_cut);
/* Nobody is told either: so many more of its messages reach its peers, then none. */
void stage_node_falls_silent(struct stage *stage, uint16_t node, uint32_t after);
void stage_node_speaks(struct stage *stage, uint16_t node);
/* What comes to the node waits, and is delivered when it is no longer held. */
void stage_node_hold(struct stage *stage, uint16_t node);
void stage_node_release(struct stage *stage, uint16_t node);
/* A node whose shell is full: it answers its peers' requests with OVERLOADED. */
void stage_node_full(struct stage *stage, uint16_t node, bool is_full);
/* Nothing is committed meanwhile. */
void stage_disk_stalls(struct stage *stage, uint16_t node, bool is_stalled);
/* The process ends at once and starts again; what was committed is there. */
void stage_node_restarts(struct stage *stage, uint16_t node);
/* The node is given so many more blocks of memory; the next one it asks for it does not get. */
void stage_memory_fails(struct stage *stage, uint16_t node, uint32_t after);
/* Ends it. Has one been asked for? */
bool stage_memory_has_failed(struct stage *stage, uint16_t node);
/* The node is told that its clock is wrong, or that it is right again. */
void stage_clock_judged(struct stage *stage, uint16_t node, bool is_trusted);
/* An administrator's order about what the node keeps for others. */
void stage_hints(struct stage *stage, uint16_t node, bool are_paused, bool gives_up);
/* An administrator has the node compare all its rows with the others'. */
void stage_repair(struct stage *stage, uint16_t node);
/* What the node reads from its disk meanwhile ends in an error. */
void stage_reads_fail(struct stage *stage, uint16_t node, bool do_fail);
/* The next commits of the node fail, and its shell stops it. */
void stage_commits_fail(struct stage *stage, uint16_t node);
/* Lets so much time pass, with the ticks the cores want. */
void stage_wait(struct stage *stage, uint64_t ms);
/* Whatever else a shell tells its core; then rounds follow. */
void stage_tell(struct stage *stage, uint16_t node, const struct event *event);
struct core *stage_core(const struct stage *stage, uint16_t node);
/* Messages acknowledged since the nodes' starts. */
uint64_t stage_acknowledged(const struct stage *stage);
/* What all cores have counted whose lives have ended. */
const struct core_counters *stage_counted(void);
/* A message id that the stage's clock and a counter make. */
struct id stage_message_id(struct stage *stage, const struct id *sender);
uint64_t stage_unix_ms(const struct stage *stage);
/* All wall clocks: forward, or back. */
void stage_clocks_jump(struct stage *stage, int64_t ms);

#endif
