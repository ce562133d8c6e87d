#include <stdarg.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/limits.h"
#include "proto/codec.h"
#include "proto/keyspace.h"
#include "tests/golden/stage_parts.h"
#include "tests/sim/model/found.h"
#include "tests/sim/model/transcript.h"

#define START_UNIX_MS 1767225600000u
#define ROUNDS_MAX 10000u

static const char *player_name(const struct stage *stage, uint16_t node)
{
    return node == NODE_NONE ? "client" : (const char *)stage->topology->nodes[node].name.data;
}

uint64_t stage_unix_ms(const struct stage *stage)
{
    return START_UNIX_MS + stage->now_ms + (uint64_t)stage->jumped_ms;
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

void stage_deliver(struct stage *stage, uint16_t from, uint16_t to, enum delivery_type type,
                   uint64_t request_id, uint64_t clock, const struct message *message)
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

void stage_print(struct stage *stage, uint16_t from, uint16_t to, const struct message *message)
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
    stage_print(stage, node, asker, &status);
    stage_deliver(stage, node, asker, DELIVERY_ANSWER, request_id,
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
    stage_print(stage, node, to, effect->reply.message);
    answer_check(stage, effect->reply.message);
    if (to == NODE_NONE) {
        stage->answers++;
        stage->answered_sum += effect->reply.request_id;
    }
    if (to != NODE_NONE && passes(stage, node, to)) {
        stage_deliver(stage, node, to, DELIVERY_ANSWER, effect->reply.request_id,
                      core_clock(player->core), effect->reply.message);
    }
}

static void carry_send(struct stage *stage, uint16_t node, const struct effect *effect)
{
    stage_print(stage, node, effect->send.node, effect->send.message);
    uint16_t to = effect->send.node;
    if (!passes(stage, node, to)) {
        return;
    }
    if (stage->players[to].is_full) {
        refuse(stage, node, to, effect->send.request_id);
        return;
    }
    stage_deliver(stage, node, to, DELIVERY_REQUEST, effect->send.request_id,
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
    case EFFECT_INGEST:
    case EFFECT_INGEST_END:
        COLUMBA_ASSERT(false); /* ingest_table_bytes is 0 */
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
    case EFFECT_CHECK:
    case EFFECT_NOTE:
        break; /* there is no audit log */
    case EFFECT_PUSH:
        carry_push(stage, node, &effect->push);
        break;
    case EFFECT_READ:
        carry_read(stage, node, effect);
        break;
    }
}

void stage_drain(struct stage *stage, uint16_t node)
{
    struct effect effect;
    while (core_effect_next(stage->players[node].core, &effect)) {
        if (stage->limits.watch == NULL || stage->limits.watch(node, &effect)) {
            carry_out(stage, node, &effect);
        }
    }
}

static void commit(struct stage *stage, uint16_t node)
{
    struct player *player = &stage->players[node];
    uint64_t number = core_batch_close(player->core);
    stage_drain(stage, node);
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
    stage_drain(stage, node);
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
    stage_drain(stage, node);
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
        if (stage->out != NULL || stage->limits.watch != NULL) { /* else instructions are counted */
            explicit_bzero(delivery->bytes, delivery->size);     /* they go with their step */
        }
        free(delivery);
    }
    if (is_due) {
        core_step(player->core, &(struct event){.type = EVENT_TICK});
        stage_drain(stage, node);
    }
    core_turn_end(player->core);
    stage_drain(stage, node);
    if (core_has_writes(player->core) && !player->is_stalled) {
        commit(stage, node);
        has_work = true;
    }
    return has_work;
}

void stage_play(struct stage *stage)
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
