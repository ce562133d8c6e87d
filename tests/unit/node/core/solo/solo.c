#include "solo.h"

#include <limits.h>
#include <stdlib.h>

#include "node/core/coordinator/levels.h"
#include "node/core/machine/tasks.h"
#include "node/core/state.h"
#include "node/store/engine/id_bound.h"
#include "proto/codec.h"
#include "proto/keyspace.h"
#include "proto/wide.h"
#include "ring/placement.h"
#include "tests/unit/support/ring_cluster.h"
#include "tests/unit/support/scarce_memory.h"
#include "tests/sim/model/found.h"

#define START_UNIX_MS UINT64_C(1767225600000)
#define CLIENT_CONNECTION 1000u
#define TABLE_ROWS 2048u
#define SAID_MAX (1u << 16)
#define CALM_MS (20u * SECOND_MS)

struct solo solo;

struct read {
    struct read *next;
    uint64_t id;
    struct read_query query;
};

static struct {
    struct scarce_memory scarce;
    struct memory memory;
    struct engine_batch *batch;
    struct read *reads;
    struct op *ops[TABLE_ROWS];
    unsigned op_count;
    uint16_t handles[REPLICAS_MAX];
    uint64_t requests, ids;
    unsigned served;         /* of what was said: peers have had it */
    unsigned arenas_entered; /* an arena's own chunk is no second allocation */
    bool is_closing_batch;   /* which counts on the chunk that the arena of effects keeps */
} own;

/* ---- memory ---- */

static bool counts_down(unsigned *left)
{
    return *left > 0 && --*left == 0;
}

static bool allocation_fails(void)
{
    return own.arenas_entered == 0 && !own.is_closing_batch &&
           counts_down(&solo.failing_allocation);
}

static void *block_allocate(struct memory *memory, size_t size)
{
    (void)memory;
    return allocation_fails() ? NULL : memory_allocate(&own.scarce.memory, size);
}

static void block_release(struct memory *memory, void *block)
{
    (void)memory;
    memory_release(&own.scarce.memory, block);
}

/* The linker leads here: any block of an arena may be the one for which a chunk is lacking. */
#define ARENA_CALL(type, name, failure, parameters, arguments)                                     \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters                                                                  \
    {                                                                                              \
        if (arena->memory != memory_system() && allocation_fails()) {                              \
            return failure;                                                                        \
        }                                                                                          \
        own.arenas_entered++;                                                                      \
        type result = __real_##name arguments;                                                     \
        own.arenas_entered--;                                                                      \
        return result;                                                                             \
    }

ARENA_CALL(void *, arena_allocate, NULL, (struct arena * arena, size_t size), (arena, size))
ARENA_CALL(void *, arena_allocate_zero, NULL, (struct arena * arena, size_t size), (arena, size))
ARENA_CALL(void *, arena_allocate_array, NULL, (struct arena * arena, size_t count, size_t size),
           (arena, count, size))
ARENA_CALL(int, arena_copy, -1, (struct arena * arena, struct slice bytes, struct slice *out_copy),
           (arena, bytes, out_copy))

static void *room_for(size_t size)
{
    void *room = arena_allocate_zero(&solo.arena, size);
    assert_non_null(room);
    return room;
}

static struct slice kept(struct slice bytes)
{
    assert_int_equal(arena_copy(&solo.arena, bytes, &bytes), 0);
    return bytes;
}

/* ---- its shell ---- */

static struct slice through_codec(const struct message *message, struct message *out_message)
{
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(message, &encoding), COLUMBA_OK);
    uint8_t *frame = room_for(FRAME_HEADER_BYTES + encoding.payload_bytes);
    codec_encode(&encoding, 0, 0, frame);
    const struct slice payload = slice_of(frame + FRAME_HEADER_BYTES, encoding.payload_bytes);
    assert_int_equal(codec_decode((uint8_t)message->type, payload, &solo.arena, out_message),
                     COLUMBA_OK);
    return payload;
}

static void hear(uint16_t to, bool is_answer, uint64_t request_id, const struct message *message)
{
    struct said *said = room_for(sizeof *said);
    *said = (struct said){.to = to, .is_answer = is_answer, .request_id = request_id};
    said->bytes = through_codec(message, &said->message);
    assert_true(solo.said_count < SAID_MAX);
    solo.said[solo.said_count++] = said;
}

static void read_note(const struct effect *effect)
{
    struct read **end = &own.reads;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    struct read *read = *end = room_for(sizeof *read);
    *read = (struct read){.id = effect->read.read_id, .query = effect->read.query};
    read->query.begin = kept(read->query.begin);
    read->query.end = kept(read->query.end);
    read->query.keys = kept(read->query.keys);
}

static void carry_out(const struct effect *effect)
{
    const struct engine_table *table = solo.engine->table;
    switch (effect->type) {
    case EFFECT_REPLY:
        hear(effect->reply.connection == CLIENT_CONNECTION
                 ? NODE_NONE
                 : (uint16_t)(effect->reply.connection - 1),
             true, effect->reply.request_id, effect->reply.message);
        break;
    case EFFECT_SEND:
        hear(effect->send.node, false, effect->send.request_id, effect->send.message);
        break;
    case EFFECT_INGEST:
    case EFFECT_INGEST_END:
        COLUMBA_ASSERT(false); /* ingest_table_bytes is 0 */
        break;
    case EFFECT_MERGE:
        table->batch_merge(own.batch, effect->write.key, effect->write.value);
        break;
    case EFFECT_PUT:
        solo.puts++;
        table->batch_put(own.batch, effect->write.key, effect->write.value);
        break;
    case EFFECT_REMOVE:
        table->batch_remove(own.batch, effect->write.key);
        break;
    case EFFECT_DROP:
        table->batch_drop(own.batch, effect->write.key);
        break;
    case EFFECT_READ:
        read_note(effect);
        break;
    case EFFECT_PUSH:
        solo.woken += effect->push.token.size > 0 ? 1 : 0;
        if (solo.on_push != NULL) {
            solo.on_push(&effect->push);
        }
        break;
    case EFFECT_CHECK:
    case EFFECT_NOTE:
        break;
    }
}

static void drain(void)
{
    struct effect effect;
    while (core_effect_next(solo.core, &effect)) {
        carry_out(&effect);
    }
}

void solo_step(const struct event *event)
{
    core_now(solo.core, solo.now_ms, solo.unix_ms);
    core_step(solo.core, event);
    drain();
}

static void time_pass(uint64_t ms)
{
    solo.now_ms += ms;
    solo.unix_ms += ms;
}

static void read_next(void)
{
    const struct read *read = own.reads;
    own.reads = read->next;
    solo.reads++;
    if (solo.before_read != NULL) {
        solo.before_read(&read->query);
    }
    time_pass(solo.read_takes_ms);
    const struct scan_result found = found_create(solo.engine, &read->query);
    struct event done = {
        .type = EVENT_READ_DONE,
        .read_done = {read->id, found.error, found.packed, found.row_count, found.more}};
    if (counts_down(&solo.failing_read) || solo.reads_fail) {
        done = (struct event){.type = EVENT_READ_DONE,
                              .read_done = {.read_id = read->id, .error = solo.read_error}};
    }
    solo.rows_read += found.row_count;
    solo.rows_looked += found.looked;
    solo_step(&done);
    found_destroy(&found);
}

static void commit(void)
{
    const struct engine_table *table = solo.engine->table;
    own.is_closing_batch = true;
    struct event done = {.type = EVENT_COMMITTED, .committed.batch = core_batch_close(solo.core)};
    own.is_closing_batch = false;
    drain();
    done.committed.error = solo.commits_fail ? ERR_IO : table->commit(solo.engine, own.batch, true);
    table->batch_clear(own.batch);
    solo.commits++;
    void (*meanwhile)(void) = solo.while_committing;
    solo.while_committing = NULL;
    if (meanwhile != NULL) {
        meanwhile();
    }
    solo_step(&done);
}

static void peers_serve(const struct said *said)
{
    static const struct message note = {.type = MESSAGE_REPAIR_NOTE, .repair_note.epoch = 1};
    if (said->is_answer || solo.peers == NULL) {
        return;
    }
    const struct message *answer = said->message.type == note.type ? &note : solo.peers(said);
    if (answer != NULL) {
        solo_step(
            &(struct event){.type = EVENT_ANSWER, .answer = {said->to, said->request_id, answer}});
    }
}

void solo_play(void)
{
    for (;;) {
        core_turn_end(solo.core);
        drain();
        if (own.reads != NULL && !solo.holds_reads) {
            read_next();
        } else if (core_has_writes(solo.core) && !solo.holds_commits) {
            commit();
        } else if (own.served < solo.said_count) {
            peers_serve(solo.said[own.served++]);
        } else {
            return;
        }
    }
}

void solo_wait(uint64_t ms)
{
    solo_play();
    for (const uint64_t until_ms = solo.now_ms + ms; solo.now_ms < until_ms; solo_play()) {
        uint64_t due_ms = core_next_deadline_ms(solo.core);
        due_ms = due_ms < until_ms ? due_ms : until_ms;
        time_pass(due_ms > solo.now_ms ? due_ms - solo.now_ms : 1);
        solo_step(&(struct event){.type = EVENT_TICK});
    }
}

static void version_give(struct message *request)
{
    uint64_t *const versions[] = {
        [MESSAGE_WRITE] = &request->write.topology_version,
        [MESSAGE_READ] = &request->read.topology_version,
        [MESSAGE_FANOUT] = &request->fanout.topology_version,
        [MESSAGE_COMPARE] = &request->compare.topology_version,
        [MESSAGE_BALLOT] = &request->ballot.topology_version,
        [MESSAGE_COLLECT] = &request->collect.topology_version,
        [MESSAGE_LOGS_READ] = &request->logs_read.topology_version,
        [MESSAGE_LOG_READ] = &request->log_read.topology_version,
        [MESSAGE_TELL] = &request->tell.topology_version,
        [MESSAGE_NEWS] = &request->news.topology_version,
    };
    uint64_t *version = request->type < COUNT_OF(versions) ? versions[request->type] : NULL;
    if (version != NULL && *version == 0) {
        *version = solo.topology->version;
    }
}

uint64_t solo_post(uint16_t from, const struct message *request)
{
    struct message message;
    const struct slice payload = through_codec(request, &message);
    struct event event = {.type = EVENT_REQUEST,
                          .request = {.connection = from + 1u,
                                      .request_id = ++own.requests,
                                      .node = from,
                                      .message = &message}};
    if (from == NODE_NONE) {
        keyspace_enter(&message, solo.keyspace);
        event.clock = solo.clock;
        event.request.connection = CLIENT_CONNECTION;
        event.request.user = solo.user;
        event.request.keyspace = solo.keyspace;
    }
    version_give(&message);
    solo_step(&event);
    memset((void *)(uintptr_t)payload.data, 0xdd, payload.size); /* a frame goes with its step */
    return event.request.request_id;
}

const struct message *solo_answer(uint64_t request_id)
{
    for (unsigned i = solo.said_count; i-- > 0;) {
        if (solo.said[i]->is_answer && solo.said[i]->request_id == request_id) {
            return &solo.said[i]->message;
        }
    }
    return NULL;
}

const struct message *peers_alike(const struct said *asked)
{
    const uint64_t request_id = solo_post(asked->to, &asked->message);
    solo_play();
    return solo_answer(request_id);
}

void solo_peer_is(uint16_t node, bool is_up)
{
    solo_step(&(struct event){.type = EVENT_PEER,
                              .peer = {.node = node, .alive = is_up, .connected = is_up}});
}

static bool is_sent(const struct said *said, enum message_type type)
{
    return !said->is_answer && said->message.type == type;
}

const struct said *solo_sent(enum message_type type)
{
    for (unsigned i = solo.said_count; i-- > 0;) {
        if (is_sent(solo.said[i], type)) {
            return solo.said[i];
        }
    }
    return NULL;
}

unsigned solo_sent_count(enum message_type type)
{
    unsigned count = 0;
    for (unsigned i = 0; i < solo.said_count; i++) {
        count += is_sent(solo.said[i], type) ? 1 : 0;
    }
    return count;
}

void levels_set(uint16_t keyspace, enum consistency reads, enum consistency writes)
{
    struct topology_keyspace *all = (void *)(uintptr_t)solo.topology->keyspaces;
    all[keyspace].read_consistency = reads;
    all[keyspace].write_consistency = writes;
}

struct core_counters solo_counters(void)
{
    struct core_counters counters;
    core_counters_get(solo.core, &counters);
    return counters;
}

void solo_batch_fill(void)
{
    solo.holds_commits = solo.core->batch.has_writes = true;
    while (batch_has_room(&solo.core->batch)) {
        batch_wait(&solo.core->batch, &(struct waiter){.kind = WAITER_OP, .to.op = UINT32_MAX});
    }
}

void solo_operations_fill(void)
{
    for (struct op *op; (op = op_begin_coordinated(solo.core)) != NULL;) {
        own.ops[own.op_count++] = op;
    }
}

void solo_operations_free(void)
{
    while (own.op_count > 0) {
        op_end(solo.core, own.ops[--own.op_count]);
    }
}

static const struct message *answer_of(uint16_t from, const struct message *request)
{
    const uint64_t request_id = solo_post(from, request);
    solo_play();
    const struct message *answer = solo_answer(request_id);
    assert_non_null(answer);
    return answer;
}

const struct message *ask(const struct message *request)
{
    return answer_of(NODE_NONE, request);
}

const struct message *peer_asks(const struct message *request)
{
    return answer_of(PEER, request);
}

enum columba_error error_of(const struct message *answer)
{
    assert_non_null(answer);
    const enum columba_error *const errors[] = {
        [MESSAGE_STATUS] = &answer->status.error,     [MESSAGE_WRITTEN] = &answer->written.error,
        [MESSAGE_ROWS] = &answer->rows.error,         [MESSAGE_LOG] = &answer->log.error,
        [MESSAGE_LOGS] = &answer->logs.error,         [MESSAGE_VOTE] = &answer->vote.error,
        [MESSAGE_COMPARED] = &answer->compared.error,
    };
    const bool has_one = answer->type < COUNT_OF(errors) && errors[answer->type] != NULL;
    return has_one ? *errors[answer->type] : COLUMBA_OK;
}

/* ---- its life ---- */

/* No node's handle is its position in the ring: who takes one for the other is found out. */
static uint16_t position_of(unsigned node, unsigned count)
{
    return (uint16_t)((node + 1) % count);
}

uint16_t solo_position(uint16_t node)
{
    return position_of(node, solo.topology->node_count);
}

struct id solo_host(uint16_t node)
{
    return solo.topology->nodes[solo_position(node)].host_id;
}

static struct topology *topology_of(unsigned nodes, unsigned factor)
{
    uint64_t tokens[REPLICAS_MAX];
    const unsigned count = nodes == 0 ? 2 : nodes;
    const struct topology_keyspace other = {.name = TEXT("other"),
                                            .number = 1,
                                            .read_consistency = CONSISTENCY_QUORUM,
                                            .write_consistency = CONSISTENCY_QUORUM};
    struct ring_cluster *cluster = ring_cluster_create(count);
    for (unsigned i = 0; i < count; i++) {
        tokens[i] = nodes == 0 ? (UINT64_C(1) << 63) + i : UINT64_MAX / count * (i + 1);
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
        bytes_put_u16_be(cluster->nodes[i].host_id.bytes, (uint16_t)(1 + position_of(i, count)));
    }
    ring_cluster_factor(cluster, "dc1", factor);
    cluster->spec.version = 2;
    cluster->spec.others = &other;
    cluster->spec.other_count = cluster->spec.keyspace_last = 1;
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

void solo_open(unsigned nodes, unsigned factor)
{
    static struct said *said[SAID_MAX];
    solo = (struct solo){.topology = topology_of(nodes, factor),
                         .engine = engine_memory_open(memory_system()),
                         .now_ms = SECOND_MS,
                         .unix_ms = START_UNIX_MS,
                         .read_error = ERR_IO,
                         .said = said};
    memset(&own, 0, sizeof own);
    own.scarce = scarce_memory(UINT_MAX);
    own.memory = (struct memory){block_allocate, block_release};
    own.batch = solo.engine->table->batch_create(solo.engine);
    arena_init(&solo.arena, memory_system(), 256u * MIB);
    struct core_config *config = &solo.config;
    core_config_defaults(config);
    for (uint16_t node = 0; node < solo.topology->node_count; node++) {
        own.handles[solo_position(node)] = node;
    }
    config->handles = own.handles;
    config->self = SELF;
    config->log_incarnation = 1;
    config->operations_max = config->sessions_max = config->conversations_cached_max = TABLE_ROWS;
    config->versions_cached = config->recent_messages = config->outbox_entries_max = TABLE_ROWS;
    config->log_events_max = TABLE_ROWS;
    /* Nothing is done in the background that a test has not asked for. */
    config->repair_bytes_per_s = config->garbage_round_ms = 0;
    config->trim_first_ms = config->trim_round_ms = UINT32_MAX;
    config->log_kept_min_ms = 0;
}

void solo_start(void)
{
    if (solo.core != NULL) {
        core_destroy(solo.core);
    }
    solo.engine->table->batch_clear(own.batch);
    own.reads = NULL;
    solo.config.start_count++;
    assert_int_equal(id_bound_get(solo.engine, memory_system(), &solo.config.ids_bound_ms),
                     COLUMBA_OK);
    solo.core = core_create(&own.memory, &solo.config, solo.topology);
    assert_non_null(solo.core);
    assert_int_equal(tasks_load(core_tasks(solo.core), solo.engine, 0), COLUMBA_OK);
    solo_step(&(struct event){.type = EVENT_STARTED});
    for (uint16_t node = 0; node < solo.topology->node_count; node++) {
        if (node != solo.config.self) {
            solo_peer_is(node, true);
        }
    }
    solo_play();
}

void solo_close(void)
{
    if (solo.core != NULL) {
        solo.holds_commits = solo.holds_reads = solo.reads_fail = false;
        solo.failing_allocation = solo.failing_read = 0;
        solo.before_read = NULL;
        solo.read_takes_ms = 0;
        solo_play();
        if (core_in_flight(solo.core) > 0) {
            solo_wait(CALM_MS);
        }
        assert_int_equal(core_in_flight(solo.core), 0);
        core_destroy(solo.core);
    }
    assert_int_equal(own.scarce.out, 0);
    solo.engine->table->batch_destroy(own.batch);
    solo.engine->table->close(solo.engine);
    topology_destroy(solo.topology);
    arena_clear(&solo.arena);
}

void solo_reopen(unsigned nodes, unsigned factor)
{
    solo_close();
    solo_open(nodes, factor);
}

int solo_set_up(void **state)
{
    (void)state;
    solo_open(0, 1);
    solo_start();
    return 0;
}

int solo_tear_down(void **state)
{
    (void)state;
    solo_close();
    return 0;
}

/* ---- what clients say ---- */

struct id user_of(const char *name)
{
    return id_of_name(ID_USER, TEXT(name));
}

struct id conversation_of(const char *name)
{
    return id_of_name(ID_CONVERSATION, TEXT(name));
}

struct slice letters(size_t count)
{
    return slice_of(memset(room_for(count + 1), 'x', count), count);
}

struct id id_at(uint64_t unix_ms, const char *sender)
{
    const struct id user = user_of(sender);
    return message_id_make(unix_ms, ++own.ids, &user);
}

struct slice content_of(struct content content)
{
    content.type = content.type == 0 ? CONTENT_TYPE_TEXT : content.type;
    uint8_t *bytes = room_for(content_size(&content));
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

struct slice text_of(const char *sender, const char *text)
{
    return content_of((struct content){.sender = TEXT(sender), .body = TEXT(text)});
}

struct id conversation_make(const char *name, ...)
{
    struct message_member members[8];
    /* Below QUORUM it does not claim the name, for which peers would have to vote. */
    const bool is_weak = level_is_weak(solo.topology->keyspaces[solo.keyspace].write_consistency);
    struct message *create =
        MESSAGE(CONVERSATION_CREATE,
                .conversation_create = {.name = TEXT(name),
                                        .members = members,
                                        .consistency = is_weak ? 0 : CONSISTENCY_LOCAL_QUORUM});
    va_list names;
    va_start(names, name);
    for (const char *member; (member = va_arg(names, const char *)) != NULL;) {
        members[create->conversation_create.member_count++].name = TEXT(member);
    }
    va_end(names);
    assert_asked(create, COLUMBA_OK);
    return conversation_of(name);
}

void members_change(struct id conversation, uint32_t kind, const char *member)
{
    const struct message_member members[] = {{TEXT(member)}};
    assert_asked(MESSAGE(MEMBERS_CHANGE, .members_change = {.conversation = conversation,
                                                            .kind = kind,
                                                            .members = members,
                                                            .member_count = 1}),
                 COLUMBA_OK);
}

/* A millisecond after whatever was before. */
struct id send_content(struct id conversation, struct content content)
{
    time_pass(1);
    const struct id message = id_at(solo.unix_ms, (const char *)content.sender.data);
    assert_asked(MESSAGE(SEND, .send = {.conversation = conversation,
                                        .message = message,
                                        .content = content_of(content)}),
                 COLUMBA_OK);
    return message;
}

struct id send_text(struct id conversation, const char *sender, const char *text)
{
    return send_content(conversation, (struct content){.sender = TEXT(sender), .body = TEXT(text)});
}

struct message *message_kept(const struct message *message)
{
    return memcpy(room_for(sizeof *message), message, sizeof *message);
}

struct message *change_of(struct id conversation, struct id message, const char *actor,
                          uint32_t kind, struct slice content)
{
    return message_kept(MESSAGE(CHANGE, .change = {.conversation = conversation,
                                                   .message = message,
                                                   .change = id_at(solo.unix_ms, actor),
                                                   .kind = kind,
                                                   .actor = TEXT(actor),
                                                   .content = content}));
}

struct slice column_of(const char *name, struct slice value, uint64_t lives_ms)
{
    const struct wide_column column = {
        .kind = WIDE_LAST, .expires_ms = lives_ms, .name = TEXT(name), .value = value};
    const size_t size = wide_column_size(&column);
    struct writer writer = writer_of(room_for(size), size);
    wide_column_write(&writer, &column);
    return writer_done(&writer);
}

/* ---- what peers say, and what is stored ---- */

struct slice packed_of(enum table table, struct slice clustering, struct cell cell)
{
    const struct packed_row row = {
        .table = (uint8_t)table, .clustering = clustering, .row = row_build(&solo.arena, &cell, 1)};
    const size_t size = row.row.size + clustering.size + 16;
    struct writer writer = writer_of(room_for(size), size);
    packed_row_write(&writer, &row);
    return writer_done(&writer);
}

struct writer writer_with(size_t bytes)
{
    return writer_of(room_for(bytes), bytes);
}

struct slice id_bytes(struct id id)
{
    return kept(slice_of(id.bytes, ID_BYTES));
}

struct slice u64_bytes(uint64_t number)
{
    uint8_t *bytes = room_for(8);
    bytes_put_u64_be(bytes, number);
    return slice_of(bytes, 8);
}

struct message *write_of(enum partition_kind kind, struct id partition, struct slice packed)
{
    return message_kept(MESSAGE(
        WRITE, .write = {.partition_kind = kind, .partition = partition, .packed = packed}));
}

struct message *fanout_of(struct id user, uint32_t kind, struct id conversation, struct id message)
{
    return message_kept(
        MESSAGE(FANOUT, .fanout = {.conversation = conversation,
                                   .message = message,
                                   .kind = kind,
                                   .users = memcpy(room_for(sizeof user), &user, sizeof user),
                                   .user_count = 1}));
}

struct slice message_key(struct id message)
{
    struct id key;
    clustering_of_id(TABLE_MESSAGE, &message, key.bytes);
    return id_bytes(key);
}

struct message *message_write_of(struct id conversation, struct id message, const char *text)
{
    const struct cell cell = {.column = COLUMN_MESSAGE_CONTENT,
                              .timestamp = hlc_of_unix_ms(message_id_unix_ms(&message)),
                              .value = text_of("ann", text)};
    return write_of(PARTITION_CONVERSATION, conversation,
                    packed_of(TABLE_MESSAGE, message_key(message), cell));
}

void local_put(struct key_bytes key, struct slice value)
{
    const struct engine_table *table = solo.engine->table;
    struct engine_batch *batch = table->batch_create(solo.engine);
    table->batch_put(batch, key_slice(&key), value);
    assert_int_equal(table->commit(solo.engine, batch, true), COLUMBA_OK);
    table->batch_destroy(batch);
}

struct cell stored_cell(enum partition_kind kind, struct id partition, enum table table,
                        struct slice clustering, uint8_t column)
{
    struct row_key key = {.token = token_of_partition(kind, &partition),
                          .partition = partition,
                          .table = (uint8_t)table,
                          .clustering_size = (uint8_t)clustering.size};
    if (clustering.size > 0) {
        memcpy(key.clustering, clustering.data, clustering.size);
    }
    const struct key_bytes begin = row_key_encode(&key);
    struct key_bytes end = begin;
    end.bytes[end.size++] = 0;
    const struct scan_result found =
        found_view(solo.engine, &(struct read_query){.space = SPACE_ROWS,
                                                     .begin = key_slice(&begin),
                                                     .end = key_slice(&end),
                                                     .limit_rows = 1,
                                                     .limit_bytes = PAGE_MAX_BYTES});
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    packed_reader_init(&reader, kept(found.packed));
    const bool is_there = packed_reader_next(&reader, &row) && row_find(row.row, column, &cell);
    return is_there ? cell : (struct cell){.column = 0};
}

struct id id_placed(enum partition_kind kind, bool is_here, unsigned nth)
{
    for (uint64_t number = 1;; number++) {
        const struct id id = id_of_name(ID_USER, u64_bytes(number));
        const struct replica_set *set =
            placement_replicas(solo.topology, token_of_partition(kind, &id));
        bool has_self = false;
        for (unsigned i = 0; i < set->count; i++) {
            has_self = has_self || set->node[i] == solo_position(SELF);
        }
        if (has_self == is_here && nth-- == 0) {
            return id;
        }
    }
}
