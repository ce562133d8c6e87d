/* Carrying effects out: answers and requests, writes and their commits, reads. */
#include "tests/sim/host/host.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/assert.h"
#include "ring/token.h"
#include "tests/sim/faults/stutter.h"
#include "tests/sim/model/found.h"
#include "tests/sim/faults/lies.h"
#include "tests/sim/workload/told.h"
#include "tests/sim/workload/pests.h"
#include "tests/sim/workload/plaintext.h"
#include "tests/sim/workload/pushes.h"

#define READ_DELAY_MEAN_US 800u
#define SLOW_RELOAD_MEAN_US 2000000u
#define PUSH_DELAY_MEAN_US 50000u
/* Often longer than the device takes to register again. */
#define REJECTION_DELAY_MEAN_US 200000u
#define SLOW_DISK_FACTOR 40u
#define READ_FAILS_PERMILLE 200u
/* Times the seed's permille of the other points. */
#define BARE_QUORUM_FACTOR 30u

/* Chance comes only while faults are on. */
static bool buggify(struct host *host)
{
    const struct world *world = host->world;
    return !world->is_calm && random_chance(&host->random, world->plan.buggify);
}

static bool is_of_healing(const struct message *message)
{
    switch (message->type) {
    case MESSAGE_WRITE: /* hints, and what reads and comparisons mend */
        return message->write.is_repair;
    case MESSAGE_COMPARE:
    case MESSAGE_COMPARED:
    case MESSAGE_REPAIR_NOTE:
    case MESSAGE_LOGS_READ:
    case MESSAGE_LOGS:
    case MESSAGE_COLLECT:
        return true;
    default:
        return false;
    }
}

/* A frame has left for a peer: it may come twice, or be the last thing that this process does. */
static void peer_frame_sent(struct host *host, uint64_t connection, uint64_t request_id,
                            const struct message *message)
{
    struct world *world = host->world;
    if (message->type == MESSAGE_COLLECT) {
        world->collected_us = world_now_us(world);
    }
    if (world->is_calm || !world_has(world, EXTRA_HEALING)) {
        return;
    }
    /* A connection repeats nothing, which a coordinator relies on where it tells its client that a
     * write was refused: a second copy might be taken. */
    bool may_repeat = message->type != MESSAGE_WRITE || message->write.is_repair;
    if (random_chance(&host->random, world->plan.doubles) && may_repeat) {
        trace_note(&world->trace, "host %u: a %s goes twice", host->index,
                   message_type_name(message->type));
        host_frame_send(host, connection, request_id, message);
    }
    if (is_of_healing(message) && buggify(host)) {
        trace_note(&world->trace, "host %u: struck while healing, after a %s", host->index,
                   message_type_name(message->type));
        host->is_dying = true;
    }
}

/* NULL: the request was no send, or is too long ago. */
static const struct host_send *send_of(const struct host *host, const struct effect *reply)
{
    for (uint32_t i = 0; i < HOST_SENDS_REMEMBERED; i++) {
        const struct host_send *send = &host->sends[i];
        if (send->connection == reply->reply.connection &&
            send->request_id == reply->reply.request_id) {
            return send;
        }
    }
    return NULL;
}

/* A lie in place of the answer, or before it. True: in its place. */
static bool lie(struct host *host, const struct effect *effect)
{
    const struct world *world = host->world;
    if (world->is_calm || !random_chance(&host->random, world->plan.lies) ||
        !host_link_is_of_peer(host, effect->reply.connection)) {
        return false;
    }
    struct message answer = *effect->reply.message;
    arena_reset(&host->lying);
    bool is_lie = answer.type == MESSAGE_COMPARED && world_has(world, EXTRA_HEALING)
                      ? lies_alter_summary(&host->random, &answer)
                      : lies_alter(&host->random, &answer, &host->lying);
    if (is_lie) {
        trace_note(&host->world->trace, "host %u lies: a %s", host->index,
                   message_type_name(answer.type));
        host_frame_send(host, effect->reply.connection, effect->reply.request_id, &answer);
    }
    return is_lie && random_chance(&host->random, 700);
}

static void carry_reply(struct host *host, const struct effect *effect)
{
    if (effect->reply.connection == CONNECTION_OWN) {
        rings_answered(host, effect->reply.message);
        return;
    }
    host_intake_answered(host, effect->reply.connection, effect->reply.request_id,
                         effect->reply.message);
    host_request_answered(host, effect->reply.connection, effect->reply.request_id);
    if (lie(host, effect) || impostor_reply(host, effect)) {
        return;
    }
    host_frame_send(host, effect->reply.connection, effect->reply.request_id,
                    effect->reply.message);
    const struct message *message = effect->reply.message;
    if (host_link_is_of_peer(host, effect->reply.connection)) {
        peer_frame_sent(host, effect->reply.connection, effect->reply.request_id, message);
    }
    if (message->type == MESSAGE_SYNC_EVENTS) {
        told_check(host, &message->sync_events);
    }
    bool is_done = message->type == MESSAGE_STATUS && message->status.error == COLUMBA_OK;
    const struct host_send *send = is_done ? send_of(host, effect) : NULL;
    if (send != NULL) {
        told_check_acknowledged(host, send);
    }
    if (send != NULL && buggify(host)) {
        trace_note(&host->world->trace, "host %u: struck after an acknowledgement", host->index);
        host->orphaned++;
        host->is_dying = true;
    }
}

/* The core is told in this turn, in the place of the node that never heard it. */
static void send_failed(struct host *host, const struct effect *effect)
{
    if (effect->send.request_id != 0) {
        struct input *input = host_input(host, INPUT_UNSENT, slice_of(NULL, 0));
        input->number = effect->send.request_id;
        input->from = effect->send.node;
        input->error = ERR_UNAVAILABLE;
    }
}

/* Some writes are sent to exactly a quorum: the others hear nothing, and their coordinator is not
 * told so. By a hash of the operation, for all of its frames have to agree. */
static bool is_beyond_quorum(const struct host *host, const struct effect *effect)
{
    const struct world *world = host->world;
    const struct message *message = effect->send.message;
    if (world->is_calm || !world_has(world, EXTRA_HEALING) || message->type != MESSAGE_WRITE ||
        message->write.is_repair) {
        return false;
    }
    const uint64_t parts[] = {host->index, host->life, effect->send.request_id};
    const uint64_t drawn = XXH3_64bits_withSeed(parts, sizeof parts, world->options.seed);
    if (drawn % 1000 >= world->plan.buggify * BARE_QUORUM_FACTOR) {
        return false;
    }
    const struct replica_set replicas = rings_replicas(
        world, token_of_partition(message->write.partition_kind, &message->write.partition));
    unsigned spared = (replicas.count - 1u) / 2;
    for (unsigned i = 0; i < replicas.count && spared > 0; i++) {
        uint16_t node = replicas.node[(drawn / 1000 + i) % replicas.count];
        if (node == effect->send.node) {
            return true;
        }
        spared -= node != host->index ? 1 : 0; /* its own replica gets it without a frame */
    }
    return false;
}

static void carry_send(struct host *host, const struct effect *effect)
{
    const struct host_link *link = host_link_to_peer(host, effect->send.node);
    impostor_overhear(host, effect);
    const bool is_missed = effect->send.message->type == MESSAGE_FANOUT &&
                           host->world->hosts[effect->send.node]->misses_fanouts;
    if (link == NULL || is_missed) {
        send_failed(host, effect);
        return;
    }
    if (is_beyond_quorum(host, effect)) {
        trace_note(&host->world->trace, "host %u: a write goes to a bare quorum, not to %u",
                   host->index, effect->send.node);
        return;
    }
    host_frame_send(host, link->connection, effect->send.request_id, effect->send.message);
    peer_frame_sent(host, link->connection, effect->send.request_id, effect->send.message);
    if (effect->send.message->type == MESSAGE_FANOUT && buggify(host)) {
        trace_note(&host->world->trace, "host %u: struck in the middle of a fan-out", host->index);
        host->is_dying = true;
    }
}

/* Reads. */

struct late_read {
    struct host *host;
    uint64_t life;
    uint64_t read_id;
    struct read_query query;
    uint8_t keys[];
};

static uint32_t read_fails_permille(const struct host *host)
{
    if (world_now_us(host->world) < host->reads_fail_until_us) {
        return READ_FAILS_PERMILLE;
    }
    return host->world->is_calm ? 0 : host->world->plan.reads_fail;
}

static void run_read(struct host *host, uint64_t read_id, const struct read_query *query)
{
    struct scan_result told = found_view(host->engine, query);
    if (random_chance(&host->random, read_fails_permille(host))) {
        told = (struct scan_result){.error = ERR_CORRUPT};
    }
    struct input *input = host_input(host, INPUT_READ_DONE, told.packed);
    input->number = read_id;
    input->error = told.error;
    input->row_count = told.row_count;
    input->more = told.more;
}

static void late_read_due(void *context, uint64_t argument)
{
    (void)argument;
    struct late_read *late = context;
    if (late->life == late->host->life) {
        intake_read_give_back(&late->host->intake);
        run_read(late->host, late->read_id, &late->query);
    }
    free(late);
}

static void read_refuse(struct host *host, uint64_t read_id)
{
    struct input *input = host_input(host, INPUT_READ_DONE, slice_of(NULL, 0));
    input->number = read_id;
    input->error = ERR_OVERLOADED;
}

static bool is_slow_reload(const struct world *world, const struct read_query *query)
{
    if (world->is_calm || !world_has(world, EXTRA_SLOW_RELOAD)) {
        return false;
    }
    return query->space == SPACE_LOCAL && query->begin.size > 0 &&
           query->begin.data[0] == LOCAL_ARRIVAL;
}

static void carry_read(struct host *host, const struct effect *effect)
{
    const struct read_query *query = &effect->read.query;
    const bool is_slow = is_slow_reload(host->world, query);
    if (!is_slow && random_chance(&host->random, host->world->plan.inline_reads)) {
        run_read(host, effect->read.read_id, query);
        return;
    }
    if (!intake_read_take(&host->intake)) {
        read_refuse(host, effect->read.read_id);
        return;
    }
    struct late_read *late = malloc(sizeof *late + read_query_bytes(query));
    COLUMBA_ASSERT(late != NULL);
    *late = (struct late_read){
        .host = host, .life = host->life, .read_id = effect->read.read_id, .query = *query};
    read_query_move(&late->query, late->keys);
    schedule_after(
        &host->world->schedule,
        random_exponential(&host->random, is_slow ? SLOW_RELOAD_MEAN_US : READ_DELAY_MEAN_US),
        late_read_due, late, 0);
}

/* The push service. */

struct push_call {
    struct host *host;
    uint64_t life;
    uint8_t ids[2 * ID_BYTES];
};

static void push_called(void *context, uint64_t argument)
{
    struct push_call *call = context;
    (void)argument;
    if (call->life == call->host->life) {
        struct input *input =
            host_input(call->host, INPUT_PUSHED, slice_of(call->ids, sizeof call->ids));
        bool is_taken = call->host->world->is_calm || !random_chance(&call->host->random, 50);
        input->error = is_taken ? COLUMBA_OK : ERR_OVERLOADED;
    }
    free(call);
}

struct rejection {
    struct host *host;
    uint64_t life;
    struct event event;
};

static void rejection_arrive(void *context, uint64_t argument)
{
    struct rejection *rejection = context;
    (void)argument;
    if (rejection->life == rejection->host->life) {
        host_input(rejection->host, INPUT_UNREGISTERED,
                   slice_of(&rejection->event, sizeof rejection->event));
    }
    free(rejection);
}

static void token_reject(struct host *host, const struct push_target *target)
{
    struct rejection *rejection = malloc(sizeof *rejection);
    COLUMBA_ASSERT(rejection != NULL);
    *rejection = (struct rejection){
        .host = host,
        .life = host->life,
        .event = {.type = EVENT_UNREGISTERED,
                  .unregistered = {
                      .user = id_of_name_beside(&target->conversation, ID_USER, target->user),
                      .device = id_of_name(ID_DEVICE, target->device),
                      .registered = target->registered}}};
    schedule_after(&host->world->schedule,
                   random_exponential(&host->random, REJECTION_DELAY_MEAN_US), rejection_arrive,
                   rejection, 0);
}

static void carry_push(struct host *host, const struct push_target *target)
{
    if (target->token.size > 0) {
        if (!pests_take_push(host->world->pests, target) &&
            !pushes_take(host->world->pushes, target)) {
            token_reject(host, target);
        }
        return;
    }
    struct push_call *call = malloc(sizeof *call);
    COLUMBA_ASSERT(call != NULL);
    *call = (struct push_call){.host = host, .life = host->life};
    memcpy(call->ids, target->conversation.bytes, ID_BYTES);
    memcpy(call->ids + ID_BYTES, target->message.bytes, ID_BYTES);
    schedule_after(&host->world->schedule, random_exponential(&host->random, PUSH_DELAY_MEAN_US),
                   push_called, call, 0);
}

static void carry_out(struct host *host, const struct effect *effect)
{
    const struct engine_table *table = host->engine->table;
    if (effect->type == EFFECT_MERGE || effect->type == EFFECT_PUT ||
        effect->type == EFFECT_REMOVE || effect->type == EFFECT_DROP ||
        effect->type == EFFECT_INGEST) {
        intake_write(&host->intake, effect->write.key.size + effect->write.value.size);
        plaintext_look(host->world, effect->write.key, "a key that a host writes");
        plaintext_look(host->world, effect->write.value, "a value that a host writes");
    }
    switch (effect->type) {
    case EFFECT_REPLY:
        carry_reply(host, effect);
        break;
    case EFFECT_SEND:
        carry_send(host, effect);
        break;
    case EFFECT_MERGE:
        table->batch_merge(host->gathering, effect->write.key, effect->write.value);
        break;
    case EFFECT_INGEST:
        table->batch_ingest(host->gathering, effect->write.key, effect->write.value);
        break;
    case EFFECT_INGEST_END:
        table->batch_ingest_end(host->gathering);
        break;
    case EFFECT_PUT:
        table->batch_put(host->gathering, effect->write.key, effect->write.value);
        break;
    case EFFECT_REMOVE:
        table->batch_remove(host->gathering, effect->write.key);
        break;
    case EFFECT_DROP:
        table->batch_drop(host->gathering, effect->write.key);
        break;
    case EFFECT_READ:
        carry_read(host, effect);
        break;
    case EFFECT_CHECK:
        stutter_backend_call(host, effect->check);
        break;
    case EFFECT_NOTE:
        break; /* there is no audit log */
    case EFFECT_PUSH:
        carry_push(host, &effect->push);
        break;
    }
}

void host_effects_drain(struct host *host)
{
    struct effect effect;
    while (core_effect_next(host->core, &effect)) {
        if (!host->is_dying) {
            carry_out(host, &effect);
        }
    }
}

/* Commits: one at a time, in order. */

/* A failed sync: what was written may be on the disk all the same. */
static enum columba_error commit_run(struct host *host)
{
    const struct engine_table *table = host->engine->table;
    bool has_room = world_now_us(host->world) >= host->no_room_until_us;
    if (has_room && (host->fail_commit_in == 0 || --host->fail_commit_in > 0)) {
        return host_log_commit(host);
    }
    if (has_room && host->is_failure_durable) {
        table->commit(host->engine, host->committing, true);
    }
    engine_memory_fail_commit(host->engine, 1);
    return ERR_IO;
}

static void commit_done(void *context, uint64_t life)
{
    struct host *host = context;
    if (life != host->life || host_log_is_struck(host)) {
        return;
    }
    enum columba_error error = commit_run(host);
    host->engine->table->batch_clear(host->committing);
    struct input *input = host_input(host, INPUT_COMMITTED, slice_of(NULL, 0));
    input->number = host->committing_batch;
    input->error = error;
    host->committing_batch = 0;
    trace_note(&host->world->trace, "host %u commits batch %llu: %s", host->index,
               (unsigned long long)input->number, error_name(error));
}

void host_commit_start(struct host *host)
{
    if (host->is_dying || host->is_stopping || host->is_refused || host->committing_batch != 0 ||
        !core_has_writes(host->core)) {
        return;
    }
    host->committing_batch = core_batch_close(host->core);
    host_effects_drain(host);
    intake_batch_handed(&host->intake);
    struct engine_batch *gathered = host->gathering;
    host->gathering = host->committing;
    host->committing = gathered;
    uint64_t delay_us = 1 + random_exponential(&host->random, host->world->plan.commit_mean_us);
    if (world_now_us(host->world) < host->slow_disk_until_us) {
        delay_us *= SLOW_DISK_FACTOR;
    }
    schedule_after(&host->world->schedule, delay_us, commit_done, host, host->life);
}

/* What was gathered is lost; of a commit under way the seed decides whether it had reached the
 * disk. */
void host_commit_interrupt(struct host *host, bool is_power_lost)
{
    const struct engine_table *table = host->engine->table;
    const uint32_t logged = engine_memory_unsynced(host->engine); /* host_log.c */
    uint32_t kept = 0;
    if (host->committing_batch != 0) {
        table->commit(host->engine, host->committing, false);
        kept = (uint32_t)random_under(&host->random, 2);
    }
    engine_memory_crash(host->engine, logged + kept);
    if (host->committing_batch != 0 && kept == 0 && is_power_lost &&
        world_has(host->world, EXTRA_HEALING)) {
        host_log_tear(host);
    }
    engine_memory_fail_commit(host->engine, 0);
    table->batch_clear(host->gathering);
    table->batch_clear(host->committing);
    host->committing_batch = 0;
}
