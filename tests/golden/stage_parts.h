/*
 * What the files of the stage share. The first calls the second:
 *
 *   stage.c       what a script can do, and the nodes' lives
 *   stage_play.c  the rounds in which what the cores ask for is carried out
 */
#ifndef COLUMBA_GOLDEN_STAGE_PARTS_H
#define COLUMBA_GOLDEN_STAGE_PARTS_H

#include "base/list.h"
#include "node/core/core.h"
#include "node/store/engine/engine.h"
#include "ring/topology.h"
#include "tests/golden/stage.h"

enum delivery_type {
    DELIVERY_REQUEST,
    DELIVERY_ANSWER,
    DELIVERY_COMMITTED,
    DELIVERY_READ_DONE,
    DELIVERY_PUSHED
};

/* What the next round brings to a node. */
struct delivery {
    struct list node;
    enum delivery_type type;
    uint16_t from; /* NODE_NONE: the client */
    uint64_t number;
    uint32_t row_count;
    bool more;
    enum columba_error error;
    size_t size;
    uint8_t bytes[];
};

struct player {
    struct memory memory; /* the core's */
    uint32_t blocks_left; /* until one fails, counted from 1; 0: none will */
    bool memory_has_failed;
    struct core *core;
    struct engine *engine;
    struct engine_batch *batch;
    struct list deliveries;
    uint32_t merges;
    uint32_t puts;
    uint32_t removes;
    struct list held; /* deliveries that wait, while `is_held` */
    uint64_t start_count;
    bool is_dead;
    bool is_held;
    bool is_full;
    bool commits_fail;
    bool reads_fail;
    bool is_stalled;
    bool is_falling_silent;
    uint32_t words_left; /* then: so many of its messages to its peers still arrive */
};

struct stage {
    FILE *out;
    struct topology *topology;
    struct player players[STAGE_NODES];
    bool is_cut[STAGE_NODES][STAGE_NODES];
    struct stage_limits limits;
    uint64_t now_ms;
    int64_t jumped_ms; /* the wall clocks */
    uint64_t ids;
    uint64_t requests;
    uint64_t answers, answered_sum; /* to clients: how many, and their requests' ids */
    uint16_t keyspace;
    struct id user;
};

/* Its line of the transcript. */
void stage_print(struct stage *stage, uint16_t from, uint16_t to, const struct message *message);
/* In the next round. */
void stage_deliver(struct stage *stage, uint16_t from, uint16_t to, enum delivery_type type,
                   uint64_t request_id, uint64_t clock, const struct message *message);
/* Carries out the node's effects. */
void stage_drain(struct stage *stage, uint16_t node);
/* Rounds, until no node has work. */
void stage_play(struct stage *stage);

#endif
