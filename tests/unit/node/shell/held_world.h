/* Held nodes (held_nodes.h) in a test's place, with their log, and whoever talks to the first. */
#ifndef COLUMBA_TESTS_UNIT_HELD_WORLD_H
#define COLUMBA_TESTS_UNIT_HELD_WORLD_H

#include <glob.h>

#include "ring/document.h"
#include "tests/unit/node/shell/held_nodes.h"
#include "tests/unit/node/shell/support/shell_place.h"

static struct shell_cluster cluster;
static struct shell_client client; /* connected once it was used */
static json_t *report;             /* the last one */

static inline struct config *config_of(unsigned index)
{
    return &cluster.nodes[index].config;
}

/* Their data will be in "node0", … of the place. */
static inline void configure(unsigned count, uint32_t engine, const char *options)
{
    static char directories[HELD_NODES_MAX][PATH_MAX];
    shell_cluster_start_first(&cluster, count, 0, printed("memtable_size: 4MiB\n%s", options));
    for (unsigned i = 0; i < count; i++) {
        config_of(i)->data_directory = strcpy(directories[i], at(printed("node%u", i)));
        config_of(i)->engine = engine;
    }
}

static inline enum columba_error created(unsigned index, struct node_options options)
{
    options.config = config_of(index);
    options.log = heard_log();
    return node_create(&options, &held.nodes[index], text);
}

static inline struct node *start_with(unsigned index, struct node_options options)
{
    if (created(index, options) != COLUMBA_OK) {
        fail_msg("%s", text);
    }
    uv_stop(&held.nodes[index]->loop); /* it comes back at once, and the turns are the test's */
    assert_int_equal(node_run(held.nodes[index]), COLUMBA_OK);
    held_turn();
    return held.nodes[index];
}

static inline struct node *start(unsigned index)
{
    return start_with(index, (struct node_options){0});
}

static inline void client_leave(void)
{
    if (client.bytes != NULL) {
        shell_client_close(&client);
    }
    client.bytes = NULL;
}

static inline bool has_ended(unsigned index)
{
    return !uv_loop_alive(&held.nodes[index]->loop);
}

static inline void assert_connections_hold_nothing(const struct node *node)
{
    assert_int_equal(node->counters.input_bytes + node->counters.bytes_queued, 0);
    assert_int_equal(node->intake.greetings, 0);
    for (unsigned side = 0; side < INTAKE_SIDES; side++) {
        assert_int_equal(node->intake.sides[side].connections, 0);
        assert_int_equal(node->intake.sides[side].unsent_bytes, 0);
    }
    assert_true(list_is_empty(&node->connections.nodes) &&
                list_is_empty(&node->connections.resumable));
    for (unsigned i = 0; i < node->topology->node_count; i++) {
        assert_int_equal(node->peers[i].state, PEER_STOPPED);
    }
}

static inline void stop(unsigned index)
{
    if (held.nodes[index] == NULL) {
        return;
    }
    client_leave();
    if (held.nodes[index]->mode == NODE_NORMAL) {
        node_stop(held.nodes[index]);
    }
    UNTIL(held.nodes[index]->mode == NODE_STOPPING);
    held.stops_jobs = false;
    UNTIL(has_ended(index));
    assert_connections_hold_nothing(held.nodes[index]);
    node_destroy(held.nodes[index]);
    held.nodes[index] = NULL;
}

/* No other thread is at work for the first node: a fault that is set now meets what comes next. */
static inline void threads_wait(void)
{
    UNTIL(!held.nodes[0]->committer.is_busy && held.nodes[0]->intake.reads == 0);
}

static inline bool is_seen(unsigned by, unsigned index)
{
    return gossiper_view_of(held.nodes[by], held.nodes[index]->self) == VIEW_UP &&
           held.nodes[by]->peers[held.nodes[index]->self].state == PEER_READY;
}

static inline void meet(void)
{
    for (unsigned ms = 0; !is_seen(0, 1) || !is_seen(1, 0); ms += 10) {
        assert_true(ms < 20000);
        held_leap(10);
        usleep(200);
    }
}

/* A first start waits for the other node, which does not run meanwhile: that is done alone. */
static inline void start_both(void)
{
    start(1);
    stop(1);
    start(0);
    start(1);
    meet();
}

/* The first node starts anew, by a ring that has the keyspace "other" too. */
static inline struct node *keyspace_add(void)
{
    const enum consistency level = CONSISTENCY_QUORUM;
    const struct topology_keyspace other = {
        slice_of_text("other"), 1, level, level, 0, NULL, 0, 0, 0, 0};
    uint8_t bytes[4096];
    struct writer writer = writer_of(bytes, sizeof bytes);
    struct topology_spec spec;
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    assert_int_equal(document_of(held.nodes[0]->topology, &arena, &spec), COLUMBA_OK);
    spec.version++;
    spec.others = &other;
    spec.other_count = spec.keyspace_last = 1;
    assert_true(document_encode(&spec, &writer));
    const struct ring_record ring = {.document = writer_done(&writer), .settled = spec.version};
    assert_int_equal(directory_ring_set(&held.nodes[0]->directory, &ring, text), COLUMBA_OK);
    arena_clear(&arena);
    stop(0);
    return start(0);
}

static inline struct shell_client *connected(void)
{
    if (client.bytes == NULL) {
        shell_client_connect(&client, cluster.nodes[0].port);
    }
    return &client;
}

static inline json_t *command(const char *words)
{
    json_decref(report);
    report = NULL;
    return report = shell_client_admin(connected(), words);
}

static inline enum columba_error message_send(const char *body)
{
    static uint8_t content[BODY_MAX_BYTES + KIB];
    const struct message send = shell_send_make("chat", "alice", body, content);
    return shell_client_ask(connected(), &send).status.error;
}

static inline void chat_begin(void)
{
    shell_conversation_create(connected(), "chat", "alice", "bob");
    assert_int_equal(message_send("hello"), COLUMBA_OK);
}

/* Flips a bit in each file of that pattern; an offset below 0 counts from the end. */
static inline void rot(const char *pattern, long offset)
{
    glob_t found;
    assert_int_equal(glob(at(pattern), 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        FILE *file = fopen(found.gl_pathv[i], "r+");
        assert_int_equal(fseek(file, offset, offset < 0 ? SEEK_END : SEEK_SET), 0);
        const int was = fgetc(file);
        assert_int_equal(fseek(file, -1, SEEK_CUR), 0);
        fputc(was ^ 1, file);
        assert_int_equal(fclose(file), 0);
    }
    globfree(&found);
}

static inline int world_begin(void **state)
{
    cluster.count = 0;
    held_begin();
    return place_make(state);
}

static inline int world_end(void **state)
{
    fault_set(NULL, 0, 0);
    held.stops_commits = false;
    held.write_pressure = 0;
    held.is_still = false;
    held.stepped = NULL;
    for (unsigned i = 0; i < HELD_NODES_MAX; i++) {
        stop(i);
    }
    client_leave();
    held_end();
    if (cluster.count > 0) {
        shell_cluster_stop(&cluster);
    }
    json_decref(report);
    report = NULL;
    assert_int_equal(held.threads, 0);
    return place_remove(state);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_begin, world_end)

#endif
