#include "tests/golden/stage.h"

#include <stdarg.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/list.h"
#include "node/core/core.h"
#include "node/core/machine/tasks.h"
#include "node/store/engine.h"
#include "node/store/id_bound.h"
#include "proto/codec.h"
#include "proto/keyspace.h"
#include "ring/topology.h"
#include "tests/sim/found.h"
#include "tests/sim/transcript.h"

#define START_UNIX_MS 1767225600000u
/* Connections: a peer's is its index plus one. */
#define CLIENT_CONNECTION 1000u
#define ROUNDS_MAX 10000u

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

static const char *player_name(const struct stage *stage, uint16_t node)
{
    return node == NODE_NONE ? "client" : (const char *)stage->topology->nodes[node].name.data;
}

uint64_t stage_unix_ms(const struct stage *stage)
{
    return START_UNIX_MS + stage->now_ms + (uint64_t)stage->jumped_ms;
}

void stage_clocks_jump(struct stage *stage, int64_t ms)
{
    stage->jumped_ms += ms;
}

static void note(const struct stage *stage, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void note(const struct stage *stage, const char *format, ...)
{
    if (stage->out == NULL) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    vfprintf(stage->out, format, arguments);
    va_end(arguments);
}

static struct delivery *deliver(struct player *player, enum delivery_type type, struct slice bytes)
{
    struct delivery *delivery = malloc(sizeof *delivery + bytes.size);
    COLUMBA_ASSERT(delivery != NULL);
    *delivery = (struct delivery){.type = type, .size = bytes.size};
    if (bytes.size > 0) {
        memcpy(delivery->bytes, bytes.data, bytes.size);
    }
    bool waits = player->is_held && (type == DELIVERY_REQUEST || type == DELIVERY_ANSWER);
    list_append(waits ? &player->held : &player->deliveries, &delivery->node);
    return delivery;
}

static void deliver_message(struct stage *stage, uint16_t from, uint16_t to,
                            enum delivery_type type, uint64_t request_id, uint64_t clock,
                            const struct message *message)
{
    struct codec_encoding encoding;
    enum columba_error error = codec_prepare(message, &encoding);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    size_t size = FRAME_HEADER_BYTES + encoding.payload_bytes;
    uint8_t *bytes = malloc(size);
    COLUMBA_ASSERT(bytes != NULL);
    codec_encode(&encoding, request_id, clock, bytes);
    struct delivery *delivery = deliver(&stage->players[to], type, slice_of(bytes, size));
    delivery->from = from;
    free(bytes);
}

/* Effects. */

static void print_exchange(struct stage *stage, uint16_t from, uint16_t to,
                           const struct message *message)
{
    if (stage->out != NULL) {
        fprintf(stage->out, "  %s -> %s:", player_name(stage, from), player_name(stage, to));
        transcript_message(stage->out, message);
        fprintf(stage->out, "\n");
    }
}

static bool passes(struct stage *stage, uint16_t from, uint16_t to)
{
    struct player *player = &stage->players[from];
    if (stage->players[to].is_dead || stage->is_cut[from][to]) {
        return false;
    }
    if (player->is_falling_silent && player->words_left-- == 0) {
        player->words_left = 0;
        return false;
    }
    return true;
}

static void refuse(struct stage *stage, uint16_t asker, uint16_t node, uint64_t request_id)
{
    struct message status = {.type = MESSAGE_STATUS};
    status.status.error = ERR_OVERLOADED;
    print_exchange(stage, node, asker, &status);
    deliver_message(stage, node, asker, DELIVERY_ANSWER, request_id,
                    core_clock(stage->players[node].core), &status);
}

/* What goes to a client is not delivered, and has to fit a frame all the same. Without a transcript
 * somebody counts the instructions of the cores and the codec (tests/cost): not this one's. */
static void answer_check(const struct stage *stage, const struct message *message)
{
    struct codec_encoding encoding;
    enum columba_error error = stage->out == NULL ? COLUMBA_OK : codec_prepare(message, &encoding);
    COLUMBA_ASSERT(error == COLUMBA_OK);
}

static void carry_reply(struct stage *stage, uint16_t node, const struct effect *effect)
{
    struct player *player = &stage->players[node];
    uint64_t connection = effect->reply.connection;
    uint16_t to = connection == CLIENT_CONNECTION ? NODE_NONE : (uint16_t)(connection - 1);
    print_exchange(stage, node, to, effect->reply.message);
    answer_check(stage, effect->reply.message);
    if (to == NODE_NONE) {
        stage->answers++;
        stage->answered_sum += effect->reply.request_id;
    }
    if (to != NODE_NONE && passes(stage, node, to)) {
        deliver_message(stage, node, to, DELIVERY_ANSWER, effect->reply.request_id,
                        core_clock(player->core), effect->reply.message);
    }
}

static void carry_send(struct stage *stage, uint16_t node, const struct effect *effect)
{
    print_exchange(stage, node, effect->send.node, effect->send.message);
    uint16_t to = effect->send.node;
    if (!passes(stage, node, to)) {
        return;
    }
    if (stage->players[to].is_full) {
        refuse(stage, node, to, effect->send.request_id);
        return;
    }
    deliver_message(stage, node, to, DELIVERY_REQUEST, effect->send.request_id,
                    core_clock(stage->players[node].core), effect->send.message);
}

static void carry_read(struct stage *stage, uint16_t node, const struct effect *effect)
{
    struct player *player = &stage->players[node];
    struct scan_result found = found_create(player->engine, &effect->read.query);
    struct delivery *delivery = deliver(player, DELIVERY_READ_DONE, found.packed);
    delivery->number = effect->read.read_id;
    delivery->row_count = found.row_count;
    delivery->more = found.more;
    delivery->error = player->reads_fail ? ERR_IO : found.error;
    note(stage, "  %s reads %s: %u rows%s\n", player_name(stage, node),
         effect->read.query.space == SPACE_ROWS ? "rows" : "its own", found.row_count,
         player->reads_fail ? ", failed"
         : found.more       ? ", more"
                            : "");
    found_destroy(&found);
}

/* The push service takes everything at once. */
static void carry_push(struct stage *stage, uint16_t node, const struct push_target *push)
{
    if (push->token.size > 0) {
        note(stage, "  %s wakes the %.*s of %.*s\n", player_name(stage, node),
             (int)push->device.size, (const char *)push->device.data, (int)push->user.size,
             (const char *)push->user.data);
        return;
    }
    struct id ids[2] = {push->conversation, push->message};
    deliver(&stage->players[node], DELIVERY_PUSHED, slice_of((const uint8_t *)ids, sizeof ids));
}

static void carry_out(struct stage *stage, uint16_t node, const struct effect *effect)
{
    struct player *player = &stage->players[node];
    const struct engine_table *table = player->engine->table;
    switch (effect->type) {
    case EFFECT_REPLY:
        carry_reply(stage, node, effect);
        break;
    case EFFECT_SEND:
        carry_send(stage, node, effect);
        break;
    case EFFECT_MERGE:
        player->merges++;
        table->batch_merge(player->batch, effect->write.key, effect->write.value);
        break;
    case EFFECT_PUT:
        player->puts++;
        table->batch_put(player->batch, effect->write.key, effect->write.value);
        break;
    case EFFECT_REMOVE:
        player->removes++;
        table->batch_remove(player->batch, effect->write.key);
        break;
    case EFFECT_DROP:
        player->removes++;
        table->batch_drop(player->batch, effect->write.key);
        break;
    case EFFECT_PUSH:
        carry_push(stage, node, &effect->push);
        break;
    case EFFECT_READ:
        carry_read(stage, node, effect);
        break;
    }
}

static void drain(struct stage *stage, uint16_t node)
{
    struct effect effect;
    while (core_effect_next(stage->players[node].core, &effect)) {
        carry_out(stage, node, &effect);
    }
}

static void commit(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    uint64_t number = core_batch_close(player->core);
    drain(stage, node);
    const struct engine_table *table = player->engine->table;
    enum columba_error error =
        player->commits_fail ? ERR_IO : table->commit(player->engine, player->batch, true);
    COLUMBA_ASSERT(error == COLUMBA_OK || player->commits_fail);
    table->batch_clear(player->batch);
    note(stage, "  %s commits batch %llu: %u merged, %u put, %u removed%s\n",
         player_name(stage, node), (unsigned long long)number, player->merges, player->puts,
         player->removes, error == COLUMBA_OK ? "" : ", which fails");
    player->merges = player->puts = player->removes = 0;
    struct delivery *delivery = deliver(player, DELIVERY_COMMITTED, slice_of(NULL, 0));
    delivery->number = number;
    delivery->error = error;
}

/* Rounds. */

static void step_message(struct stage *stage, uint16_t node, const struct delivery *delivery)
{
    struct frame frame;
    struct message message;
    struct arena arena;
    arena_init(&arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    struct slice payload =
        slice_of(delivery->bytes + FRAME_HEADER_BYTES, delivery->size - FRAME_HEADER_BYTES);
    enum columba_error error = frame_header_decode(delivery->bytes, &frame);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    error = codec_decode(frame.type, payload, &arena, &message);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    struct event event = {.clock = frame.clock};
    if (delivery->from == NODE_NONE) {
        keyspace_enter(&message, stage->keyspace);
        event.request.keyspace = stage->keyspace;
        event.request.user = stage->user;
    }
    if (delivery->type == DELIVERY_REQUEST) {
        event.type = EVENT_REQUEST;
        event.request.connection =
            delivery->from == NODE_NONE ? CLIENT_CONNECTION : delivery->from + 1u;
        event.request.node = delivery->from;
        event.request.request_id = frame.request_id;
        event.request.message = &message;
    } else {
        event.type = EVENT_ANSWER;
        event.answer.node = delivery->from;
        event.answer.request_id = frame.request_id;
        event.answer.message = &message;
    }
    core_step(stage->players[node].core, &event);
    drain(stage, node);
    arena_clear(&arena);
}

static void step_delivery(struct stage *stage, uint16_t node, const struct delivery *delivery)
{
    struct event event = {0};
    switch (delivery->type) {
    case DELIVERY_COMMITTED:
        event.type = EVENT_COMMITTED;
        event.committed.batch = delivery->number;
        event.committed.error = delivery->error;
        break;
    case DELIVERY_READ_DONE:
        event.type = EVENT_READ_DONE;
        event.read_done.read_id = delivery->number;
        event.read_done.error = delivery->error;
        event.read_done.packed = slice_of(delivery->bytes, delivery->size);
        event.read_done.row_count = delivery->row_count;
        event.read_done.more = delivery->more;
        break;
    case DELIVERY_PUSHED:
        event.type = EVENT_PUSHED;
        memcpy(&event.pushed.conversation, delivery->bytes, ID_BYTES);
        memcpy(&event.pushed.message, delivery->bytes + ID_BYTES, ID_BYTES);
        event.pushed.is_done = true;
        break;
    default:
        step_message(stage, node, delivery);
        return;
    }
    core_step(stage->players[node].core, &event);
    drain(stage, node);
}

/* False: the node had nothing to do. */
static bool turn(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    struct list taken;
    list_init(&taken);
    while (!list_is_empty(&player->deliveries)) {
        struct list *first = player->deliveries.next;
        list_remove(first);
        list_append(&taken, first);
    }
    core_now(player->core, 1 + stage->now_ms, stage_unix_ms(stage));
    bool is_due = core_next_deadline_ms(player->core) <= 1 + stage->now_ms;
    bool has_work = is_due || !list_is_empty(&taken);
    list_for_each_safe(node_link, &taken)
    {
        struct delivery *delivery = container_of(node_link, struct delivery, node);
        step_delivery(stage, node, delivery);
        free(delivery);
    }
    if (is_due) {
        core_step(player->core, &(struct event){.type = EVENT_TICK});
        drain(stage, node);
    }
    core_turn_end(player->core);
    drain(stage, node);
    if (core_has_writes(player->core) && !player->is_stalled) {
        commit(stage, node);
        has_work = true;
    }
    return has_work;
}

static void play(struct stage *stage)
{
    bool has_work = true;
    for (unsigned round = 0; has_work; round++) {
        COLUMBA_ASSERT(round < ROUNDS_MAX);
        has_work = false;
        for (uint16_t node = 0; node < STAGE_NODES; node++) {
            if (!stage->players[node].is_dead) {
                has_work = turn(stage, node) || has_work;
            }
        }
    }
}

/* The script's doors. */

uint16_t stage_node(const char *name)
{
    bool is_one = name[0] == 'n' && name[1] >= '1' && name[1] < '1' + (int)STAGE_NODES;
    return is_one && name[2] == '\0' ? (uint16_t)(name[1] - '1') : NODE_NONE;
}

void stage_post(struct stage *stage, uint16_t node, const struct message *request)
{
    print_exchange(stage, NODE_NONE, node, request);
    deliver_message(stage, NODE_NONE, node, DELIVERY_REQUEST, ++stage->requests, 0, request);
}

void stage_ask(struct stage *stage, uint16_t node, const struct message *request)
{
    stage_post(stage, node, request);
    play(stage);
}

bool stage_has_answered_all(const struct stage *stage)
{
    return stage->answers == stage->requests &&
           stage->answered_sum == stage->requests * (stage->requests + 1) / 2;
}

void stage_peer_asks(struct stage *stage, uint16_t from, uint16_t to, const struct message *request)
{
    print_exchange(stage, from, to, request);
    deliver_message(stage, from, to, DELIVERY_REQUEST, 0, 0, request);
    play(stage);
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
        drain(stage, node);
    }
}

void stage_clock_judged(struct stage *stage, uint16_t node, bool is_trusted)
{
    struct player *player = &stage->players[node];
    struct event event = {.type = EVENT_CLOCK};
    event.clock_judged.is_trusted = is_trusted;
    event.clock_judged.text = slice_of_text("the clock is wrong");
    core_now(player->core, 1 + stage->now_ms, stage_unix_ms(stage));
    core_step(player->core, &event);
    drain(stage, node);
    play(stage);
}

void stage_hints(struct stage *stage, uint16_t node, bool are_paused, bool gives_up)
{
    struct player *player = &stage->players[node];
    struct event event = {.type = EVENT_HINTS};
    event.hints.are_paused = are_paused;
    event.hints.gives_up = gives_up;
    core_now(player->core, 1 + stage->now_ms, stage_unix_ms(stage));
    core_step(player->core, &event);
    drain(stage, node);
    play(stage);
}

void stage_repair(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    core_now(player->core, 1 + stage->now_ms, stage_unix_ms(stage));
    core_step(player->core, &(struct event){.type = EVENT_REPAIR});
    drain(stage, node);
    play(stage);
}

void stage_node_dies(struct stage *stage, uint16_t node)
{
    stage->players[node].is_dead = true;
    tell_peers(stage, node, false);
    play(stage);
}

void stage_node_returns(struct stage *stage, uint16_t node)
{
    stage->players[node].is_dead = false;
    tell_peers(stage, node, true);
    play(stage);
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
    play(stage);
}

void stage_node_full(struct stage *stage, uint16_t node, bool is_full)
{
    stage->players[node].is_full = is_full;
}

void stage_disk_stalls(struct stage *stage, uint16_t node, bool is_stalled)
{
    stage->players[node].is_stalled = is_stalled;
    play(stage);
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

void stage_wait(struct stage *stage, uint64_t ms)
{
    for (uint64_t until_ms = stage->now_ms + ms; stage->now_ms < until_ms; play(stage)) {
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
    enum columba_error error = topology_create(memory_system(), &spec, &stage->topology, NULL);
    COLUMBA_ASSERT(error == COLUMBA_OK);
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
    if (stage->limits.hint_window_ms != 0) {
        config.hint_window_ms = stage->limits.hint_window_ms;
    }
    if (stage->limits.hint_bytes_max != 0) {
        config.hint_bytes_max = stage->limits.hint_bytes_max;
    }
    player->core = core_create(&player->memory, &config, stage->topology);
    COLUMBA_ASSERT(player->core != NULL);
    error = tasks_load(core_tasks(player->core), player->engine, 0);
    COLUMBA_ASSERT(error == COLUMBA_OK);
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
    drain(stage, node);
    for (uint16_t peer = 0; peer < STAGE_NODES; peer++) {
        if (peer != node) {
            struct event event = {.type = EVENT_PEER};
            event.peer.node = peer;
            event.peer.alive = !stage->players[peer].is_dead;
            event.peer.connected = !stage->players[peer].is_dead;
            core_step(player->core, &event);
            drain(stage, node);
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
    play(stage);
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
    play(stage);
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
