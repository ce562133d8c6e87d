/* One core that is written to by hand, for the files of test_replica_write. */
#ifndef COLUMBA_TESTS_UNIT_LONE_REPLICA_H
#define COLUMBA_TESTS_UNIT_LONE_REPLICA_H

#include "tests/unit/support/rows.h"

#include <limits.h>
#include <stdlib.h>

#include "base/hlc.h"
#include "base/limits.h"
#include "node/core/coordinator/write.h"
#include "node/core/replica/recent.h"
#include "node/core/state.h"
#include "node/store/engine/id_bound.h"
#include "node/store/row/message_end.h"
#include "proto/content.h"
#include "ring/token.h"
#include "tests/unit/support/ring_cluster.h"
#include "tests/unit/support/scarce_memory.h"
#include "tests/sim/model/found.h"

#define SELF 0u
#define PEER 1u
#define UNIX_MS UINT64_C(1767225600000)
#define MEMORY_MESSAGES 1024u /* of each of two generations */

static struct arena arena;
static struct topology *topology;
static struct core *core;
static struct scarce_memory memory;
static struct engine *engine; /* what the core has put into its batches */
static uint64_t clock_ms;
static struct core_config limits; /* of what is under way */

static inline struct topology *topology_of_three(void)
{
    static const uint64_t tokens[] = {UINT64_C(1) << 62, UINT64_C(1) << 63, UINT64_C(3) << 62};
    struct ring_cluster *cluster = ring_cluster_create(3);
    for (unsigned i = 0; i < 3; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", 1);
    struct topology *made = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return made;
}

static inline void effects_skip(void)
{
    struct effect effect;
    while (core_effect_next(core, &effect)) {
    }
}

static inline void start_core(uint64_t unix_ms)
{
    struct core_config config;
    core_config_defaults(&config);
    config.self = SELF;
    config.log_incarnation = 1;
    config.start_count = 1;
    config.recent_messages = MEMORY_MESSAGES;
    config.repair_bytes_per_s = 0; /* so that no write ring is among the rows that are put */
    config.operations_max = limits.operations_max;
    config.operations_bytes_max = limits.operations_bytes_max;
    assert_int_equal(id_bound_get(engine, memory_system(), &config.ids_bound_ms), COLUMBA_OK);
    core = core_create(&memory.memory, &config, topology);
    assert_non_null(core);
    clock_ms = 1000;
    core_now(core, clock_ms, unix_ms);
    core_step(core, &(struct event){.type = EVENT_STARTED});
    effects_skip();
}

static inline int make_core_within(const struct core_config *config)
{
    limits = *config;
    memory = scarce_memory(UINT_MAX);
    arena_init(&arena, memory_system(), 4 * MIB);
    topology = topology_of_three();
    engine = engine_memory_open(memory_system());
    assert_non_null(engine);
    start_core(UNIX_MS);
    return 0;
}

static inline int make_core(void **state)
{
    (void)state;
    struct core_config config;
    core_config_defaults(&config);
    return make_core_within(&config);
}

static inline int destroy_core(void **state)
{
    (void)state;
    core_destroy(core);
    engine->table->close(engine);
    assert_int_equal(memory.out, 0);
    topology_destroy(topology);
    arena_clear(&arena);
    return 0;
}

/* One that this node owns, or does not. */
static inline struct id id_here(enum partition_kind kind, bool is_here)
{
    for (uint64_t number = 1;; number++) {
        struct id id = id_of_number(number * UINT64_C(0x9e3779b97f4a7c15));
        const struct replica_set *replicas =
            placement_replicas(topology, token_of_partition(kind, &id));
        if ((replicas->node[0] == SELF) == is_here) {
            return id;
        }
    }
}

static inline struct id partition_here(bool is_here)
{
    return id_here(PARTITION_CONVERSATION, is_here);
}

/* Writes as another node does; what came of it at once: COLUMBA_OK if it was not refused,
 * ERR_NOT_FOUND if the store is asked first. */
static inline enum columba_error write_step(bool is_here, struct slice packed, unsigned *out_merged)
{
    const struct message message = {.type = MESSAGE_WRITE,
                                    .write = {.topology_version = topology->version,
                                              .partition_kind = PARTITION_CONVERSATION,
                                              .partition = partition_here(is_here),
                                              .packed = packed}};
    core_step(core, &(struct event){
                        .type = EVENT_REQUEST,
                        .request = {
                            .connection = 7, .request_id = 9, .node = PEER, .message = &message}});
    enum columba_error error = COLUMBA_OK;
    struct effect effect;
    *out_merged = 0;
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_REPLY) {
            assert_int_equal(effect.reply.message->type, MESSAGE_WRITTEN);
            error = effect.reply.message->written.error;
            assert_int_not_equal(error, COLUMBA_OK); /* nothing is durable yet */
        }
        *out_merged += effect.type == EFFECT_MERGE;
        error = effect.type == EFFECT_READ ? ERR_NOT_FOUND : error;
    }
    return error;
}

/* The same; what is not refused is in the batch, and only that. */
static inline enum columba_error write_as_peer(bool is_here, struct slice packed)
{
    unsigned merged;
    enum columba_error error = write_step(is_here, packed, &merged);
    assert_int_equal(merged > 0, error == COLUMBA_OK);
    return error;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_core, destroy_core)

/* The other files of the program: each runs its tests, and says how many have failed. */
int test_replica_write_ids(void);

#endif
