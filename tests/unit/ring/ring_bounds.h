/* A small ring that is changed step by step, for the files of test_ring_bounds. */
#ifndef COLUMBA_TESTS_UNIT_RING_BOUNDS_H
#define COLUMBA_TESTS_UNIT_RING_BOUNDS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "ring/absence.h"
#include "ring/document.h"
#include "ring/problem.h"
#include "ring/ring_difference.h"
#include "tests/unit/support/ring_cluster.h"

static struct arena arena;
static struct ring_cluster *cluster;
static struct topology *now;
static uint64_t tokens[8 * TOKENS_PER_NODE_MAX];

/* n0 to n2 in dc1, which keeps two replicas, and n3 in dc2, which keeps none. */
static inline int make(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 64u << 20);
    for (size_t i = 0; i < sizeof tokens / sizeof tokens[0]; i++) {
        tokens[i] = (i + 1) * UINT64_C(0x9e3779b97f4a7c15);
    }
    cluster = ring_cluster_create(4);
    for (unsigned i = 0; i < 4; i++) {
        ring_cluster_tokens(cluster, i, tokens + 2 * i, 2);
    }
    ring_cluster_put(cluster, 3, "dc2", "r1");
    ring_cluster_factor(cluster, "dc1", 2);
    now = ring_cluster_topology(cluster);
    return 0;
}

static inline int destroy(void **state)
{
    (void)state;
    topology_destroy(now);
    ring_cluster_destroy(cluster);
    arena_clear(&arena);
    return 0;
}

static inline void spec_take(void)
{
    topology_destroy(now);
    now = ring_cluster_topology(cluster);
}

/* Returns what the version changed, in words. */
static inline const char *step(struct ring_change change)
{
    static struct topology_problem told;
    struct topology *next = ring_cluster_next(now, &change, &arena);
    ring_difference(now, next, &told);
    topology_destroy(now);
    now = next;
    return told.text;
}

static inline struct ring_change change_of(enum ring_change_kind kind, const char *name)
{
    static struct topology_node_spec coming;
    coming = cluster->nodes[0];
    coming.host_id.bytes[0] = 0xee;
    coming.name = slice_of_text("new");
    coming.port = 9043;
    return (struct ring_change){.kind = kind, .name = slice_of_text(name), .node = &coming};
}

static inline struct ring_change keyspace_with(enum ring_change_kind kind, const char *name,
                                               unsigned factor)
{
    static struct topology_factor_spec own;
    own = (struct topology_factor_spec){.datacenter = slice_of_text("dc1"), .factor = factor};
    return (struct ring_change){
        .kind = kind, .name = slice_of_text(name), .factors = &own, .factor_count = 1};
}

static inline const struct topology_node *node_named(const char *name)
{
    return &now->nodes[topology_node_by_name(now, slice_of_text(name))];
}

/* `part` of the sentence that refuses the cluster; NULL: it is taken. */
static inline void spec_judged(const char *part)
{
    struct topology *made = NULL;
    struct topology_problem problem = {""};
    assert_int_equal(topology_create(memory_system(), &cluster->spec, &made, &problem),
                     part == NULL ? COLUMBA_OK : ERR_INVALID);
    assert_true(part == NULL || strstr(problem.text, part) != NULL);
    topology_destroy(made);
}

/* So many members, and behind them so many that have left: the second of them longest ago. */
static inline void crowd_take(unsigned members, unsigned left)
{
    ring_cluster_destroy(cluster);
    cluster = ring_cluster_create(members + left);
    cluster->spec.version = NODES_MAX;
    for (unsigned i = 0; i < members + left; i++) {
        ring_cluster_tokens(cluster, i, tokens + i, 1);
        cluster->nodes[i].state = i < members ? MEMBER_NORMAL : MEMBER_LEFT;
        cluster->nodes[i].since = i < members ? 0 : i == members + 1 ? 1 : NODES_MAX - i + 1;
    }
    ring_cluster_factor(cluster, "dc1", 3);
    spec_take();
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make, destroy)

/* Runs its tests, and says how many have failed. */
int test_ring_bounds_changes(void);

#endif
