#include "tests/golden/stage.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/list.h"
#include "node/core/core.h"
#include "node/core/machine/tasks.h"
#include "node/core/task/repair/scrub_row.h"
#include "node/store/engine/engine.h"
#include "node/store/engine/id_bound.h"
#include "ring/topology.h"
#include "tests/golden/stage_parts.h"

/* The script's doors. */

uint16_t stage_node(const char *name)
{
    bool is_one = name[0] == 'n' && name[1] >= '1' && name[1] < '1' + (int)STAGE_NODES;
    return is_one && name[2] == '\0' ? (uint16_t)(name[1] - '1') : NODE_NONE;
}

void stage_post(struct stage *stage, uint16_t node, const struct message *request)
{
    stage_print(stage, NODE_NONE, node, request);
    stage_deliver(stage, NODE_NONE, node, DELIVERY_REQUEST, ++stage->requests, 0, request);
}

void stage_ask(struct stage *stage, uint16_t node, const struct message *request)
{
    stage_post(stage, node, request);
    stage_play(stage);
}

bool stage_has_answered_all(const struct stage *stage)
{
    return stage->answers == stage->requests &&
           stage->answered_sum == stage->requests * (stage->requests + 1) / 2;
}

void stage_peer_asks(struct stage *stage, uint16_t from, uint16_t to, const struct message *request)
{
    stage_print(stage, from, to, request);
    stage_deliver(stage, from, to, DELIVERY_REQUEST, 0, 0, request);
    stage_play(stage);
}

void stage_peer_answers(struct stage *stage, uint16_t from, uint16_t to, uint64_t request_id,
                        const struct message *answer)
{
    stage_print(stage, from, to, answer);
    stage_deliver(stage, from, to, DELIVERY_ANSWER, request_id, 0, answer);
}

static void tell_peers(struct stage *stage, uint16_t about, bool is_alive)
{
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        struct player *player = &stage->players[node];
        if (node == about || player->is_dead) {
            continue;
        }
        struct event event = {.type = EVENT_PEER};
        event.peer.node = about;
        event.peer.alive = is_alive;
        event.peer.connected = is_alive;
        core_now(player->core, 1 + stage->now_ms, stage_unix_ms(stage));
        core_step(player->core, &event);
        stage_drain(stage, node);
    }
}

struct core *stage_core(const struct stage *stage, uint16_t node)
{
    return stage->players[node].core;
}

void stage_tell(struct stage *stage, uint16_t node, const struct event *event)
{
    core_now(stage_core(stage, node), 1 + stage->now_ms, stage_unix_ms(stage));
    core_step(stage_core(stage, node), event);
    stage_drain(stage, node);
    stage_play(stage);
}

void stage_clock_judged(struct stage *stage, uint16_t node, bool is_trusted)
{
    struct event event = {.type = EVENT_CLOCK};
    event.clock_judged.is_trusted = is_trusted;
    event.clock_judged.text = slice_of_text("the clock is wrong");
    stage_tell(stage, node, &event);
}

void stage_hints(struct stage *stage, uint16_t node, bool are_paused, bool gives_up)
{
    struct event event = {.type = EVENT_HINTS};
    event.hints.are_paused = are_paused;
    event.hints.gives_up = gives_up;
    stage_tell(stage, node, &event);
}

void stage_repair(struct stage *stage, uint16_t node)
{
    stage_tell(stage, node, &(struct event){.type = EVENT_REPAIR});
}

void stage_node_dies(struct stage *stage, uint16_t node)
{
    stage->players[node].is_dead = true;
    tell_peers(stage, node, false);
    stage_play(stage);
}

void stage_node_returns(struct stage *stage, uint16_t node)
{
    stage->players[node].is_dead = false;
    tell_peers(stage, node, true);
    stage_play(stage);
}

void stage_link_set(struct stage *stage, uint16_t from, uint16_t to, bool is_cut)
{
    stage->is_cut[from][to] = is_cut;
}

void stage_node_falls_silent(struct stage *stage, uint16_t node, uint32_t after)
{
    stage->players[node].is_falling_silent = true;
    stage->players[node].words_left = after;
}

void stage_node_speaks(struct stage *stage, uint16_t node)
{
    stage->players[node].is_falling_silent = false;
}

void stage_node_hold(struct stage *stage, uint16_t node)
{
    stage->players[node].is_held = true;
}

void stage_node_release(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    player->is_held = false;
    while (!list_is_empty(&player->held)) {
        struct list *first = player->held.next;
        list_remove(first);
        list_append(&player->deliveries, first);
    }
    stage_play(stage);
}

void stage_node_full(struct stage *stage, uint16_t node, bool is_full)
{
    stage->players[node].is_full = is_full;
}

void stage_disk_stalls(struct stage *stage, uint16_t node, bool is_stalled)
{
    stage->players[node].is_stalled = is_stalled;
    stage_play(stage);
}

void stage_reads_fail(struct stage *stage, uint16_t node, bool do_fail)
{
    stage->players[node].reads_fail = do_fail;
}

void stage_commits_fail(struct stage *stage, uint16_t node)
{
    stage->players[node].commits_fail = true;
}

void stage_user(struct stage *stage, const struct id *user)
{
    stage->user = *user;
}

void stage_keyspace(struct stage *stage, uint16_t keyspace)
{
    stage->keyspace = keyspace;
}

void stage_clocks_jump(struct stage *stage, int64_t ms)
{
    stage->jumped_ms += ms;
}

void stage_wait(struct stage *stage, uint64_t ms)
{
    for (uint64_t until_ms = stage->now_ms + ms; stage->now_ms < until_ms; stage_play(stage)) {
        uint64_t next_ms = until_ms;
        for (uint16_t node = 0; node < STAGE_NODES; node++) {
            const struct player *player = &stage->players[node];
            uint64_t due_ms = core_next_deadline_ms(player->core) - 1;
            next_ms = !player->is_dead && due_ms < next_ms ? due_ms : next_ms;
        }
        stage->now_ms = next_ms > stage->now_ms ? next_ms : stage->now_ms + 1;
    }
}

uint64_t stage_acknowledged(const struct stage *stage)
{
    uint64_t sum = 0;
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        struct core_counters counters;
        core_counters_get(stage->players[node].core, &counters);
        sum += counters.sends_acknowledged;
    }
    return sum;
}

struct id stage_message_id(struct stage *stage, const struct id *sender)
{
    return message_id_make(stage_unix_ms(stage), ++stage->ids, sender);
}

/* Life. */

static void make_topology(struct stage *stage)
{
    static const char *const names[STAGE_NODES] = {"n1", "n2", "n3"};
    struct topology_node_spec nodes[STAGE_NODES];
    uint64_t tokens[STAGE_NODES];
    for (uint32_t i = 0; i < STAGE_NODES; i++) {
        tokens[i] = i * (UINT64_MAX / STAGE_NODES);
        nodes[i] = (struct topology_node_spec){
            .host_id = {.bytes = {(uint8_t)(i + 1)}},
            .name = slice_of_text(names[i]),
            .address = slice_of_text("127.0.0.1"),
            .port = 7411 + i,
            .datacenter = slice_of_text("dc1"),
            .rack = slice_of_text("r1"),
            .tokens = &tokens[i],
            .token_count = 1,
        };
    }
    struct topology_factor_spec factor = {.datacenter = slice_of_text("dc1"), .factor = 3};
    const struct topology_keyspace other = {.name = slice_of_text("other"),
                                            .number = 1,
                                            .read_consistency = CONSISTENCY_ONE,
                                            .write_consistency = CONSISTENCY_QUORUM,
                                            .retention_s = 3600};
    struct topology_spec spec = {
        .cluster_name = slice_of_text("golden"),
        .version = 1,
        .nodes = nodes,
        .node_count = STAGE_NODES,
        .keyspace = {.name = slice_of_text("chat"),
                     .factors = &factor,
                     .factor_count = 1,
                     .read_consistency = CONSISTENCY_QUORUM,
                     .write_consistency = CONSISTENCY_QUORUM},
        .others = &other,
        .other_count = 1,
        .keyspace_last = 1,
    };
    if (stage->limits.shape != NULL) {
        stage->limits.shape(nodes, &factor);
    }
    enum columba_error error = topology_create(memory_system(), &spec, &stage->topology, NULL);
    COLUMBA_ASSERT(error == COLUMBA_OK);
}

void stage_tables_shrink(struct core_config *config)
{
    const uint32_t rows = 1024;
    config->operations_max = config->sessions_max = config->conversations_cached_max = rows;
    config->versions_cached = config->recent_messages = config->outbox_entries_max = rows;
    config->log_events_max = config->log_events_max < rows ? config->log_events_max : rows;
}

static void core_begin(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    struct core_config config;
    core_config_defaults(&config);
    config.self = node;
    config.start_count = ++player->start_count;
    config.log_incarnation = 1000u + node;
    enum columba_error error = id_bound_get(player->engine, memory_system(), &config.ids_bound_ms);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    config.seed = node;
    config.trim_first_ms = config.trim_round_ms; /* few scenes are about it */
    config.log_kept_min_ms = 0;
    config.fanout_members_max = stage->limits.group_max;
    config.wakes_devices = stage->limits.wakes_devices;
    if (stage->limits.followed_max != 0) {
        config.followed_max = stage->limits.followed_max;
    }
    config.takeover_lost_ms = stage->limits.hurries ? config.takeover_lost_ms : UINT32_MAX;
    config.repair_bytes_per_s = stage->limits.compares ? config.repair_bytes_per_s : 0;
    config.quotas = stage->limits.quotas;
    if (stage->limits.log_events_max != 0) {
        config.log_events_max = stage->limits.log_events_max;
    }
    config.fingerprint_after_misses = stage->limits.uses_fingerprints ? 0 : UINT32_MAX;
    config.history_cache_bytes = stage->limits.history_cache_bytes;
    if (stage->limits.hint_window_ms != 0) {
        config.hint_window_ms = stage->limits.hint_window_ms;
    }
    if (stage->limits.hint_bytes_max != 0) {
        config.hint_bytes_max = stage->limits.hint_bytes_max;
    }
    if (stage->limits.configure != NULL) {
        stage->limits.configure(&config);
    }
    player->core = core_create(&player->memory, &config, stage->topology);
    COLUMBA_ASSERT(player->core != NULL);
    error = tasks_load(core_tasks(player->core), player->engine, 0);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    if (stage->limits.compares) {
        error = scrub_load(player->core, player->engine, (struct scrub_start){0});
        COLUMBA_ASSERT(error == COLUMBA_OK);
    }
}

static void *player_allocate(struct memory *memory, size_t size)
{
    struct player *player = container_of(memory, struct player, memory);
    bool fails = player->blocks_left == 1;
    player->blocks_left -= player->blocks_left > 0 ? 1 : 0;
    player->memory_has_failed = player->memory_has_failed || fails;
    return fails ? NULL : memory_allocate(memory_system(), size);
}

static void player_release(struct memory *memory, void *block)
{
    (void)memory;
    memory_release(memory_system(), block);
}

void stage_memory_fails(struct stage *stage, uint16_t node, uint32_t after)
{
    stage->players[node].blocks_left = after + 1;
    stage->players[node].memory_has_failed = false;
}

bool stage_memory_has_failed(struct stage *stage, uint16_t node)
{
    stage->players[node].blocks_left = 0;
    return stage->players[node].memory_has_failed;
}

static void player_init(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    player->memory = (struct memory){player_allocate, player_release};
    player->engine = engine_memory_open(memory_system());
    COLUMBA_ASSERT(player->engine != NULL);
    core_begin(stage, node);
    player->batch = player->engine->table->batch_create(player->engine);
    COLUMBA_ASSERT(player->batch != NULL);
    list_init(&player->deliveries);
    list_init(&player->held);
}

static void player_start(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    core_now(player->core, 1 + stage->now_ms, stage_unix_ms(stage));
    core_step(player->core, &(struct event){.type = EVENT_STARTED});
    stage_drain(stage, node);
    for (uint16_t peer = 0; peer < STAGE_NODES; peer++) {
        if (peer != node) {
            struct event event = {.type = EVENT_PEER};
            event.peer.node = peer;
            event.peer.alive = !stage->players[peer].is_dead;
            event.peer.connected = !stage->players[peer].is_dead;
            core_step(player->core, &event);
            stage_drain(stage, node);
        }
    }
}

static void deliveries_drop(struct list *deliveries)
{
    list_for_each_safe(link, deliveries)
    {
        list_remove(link);
        free(container_of(link, struct delivery, node));
    }
}

static struct core_counters counted;

const struct core_counters *stage_counted(void)
{
    return &counted;
}

/* What was kept for others is still there, or counted as something else. */
static void hints_check(const struct core_counters *counters)
{
    COLUMBA_ASSERT(counters->hints_kept <= counters->hints + counters->hints_delivered +
                                               counters->hints_refused + counters->hints_dropped +
                                               counters->hints_unreadable);
}

static void core_end(struct core *core)
{
    struct core_counters counters;
    core_counters_get(core, &counters);
    hints_check(&counters);
#define X(name, text) counted.name += counters.name;
    CORE_COUNTERS(X)
#undef X
    core_destroy(core);
}

void stage_node_restarts(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    core_end(player->core);
    player->engine->table->batch_clear(player->batch);
    deliveries_drop(&player->deliveries);
    deliveries_drop(&player->held);
    player->is_dead = player->is_held = player->commits_fail = player->is_stalled = false;
    core_begin(stage, node);
    player_start(stage, node);
    stage_play(stage);
}

struct stage *stage_create(FILE *out, const struct stage_limits *limits)
{
    struct stage *stage = calloc(1, sizeof *stage);
    COLUMBA_ASSERT(stage != NULL);
    stage->out = out;
    stage->limits = *limits;
    make_topology(stage);
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        player_init(stage, node);
    }
    /* Starting is the same in every scene, and shown in none. */
    stage->out = NULL;
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        player_start(stage, node);
    }
    stage_play(stage);
    stage->out = out;
    return stage;
}

void stage_destroy(struct stage *stage)
{
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        struct player *player = &stage->players[node];
        core_end(player->core);
        player->engine->table->batch_destroy(player->batch);
        player->engine->table->close(player->engine);
        deliveries_drop(&player->deliveries);
        deliveries_drop(&player->held);
    }
    topology_destroy(stage->topology);
    free(stage);
}
