#include "coordinator_world.h"

#include <stdlib.h>

#include "client/core/answer.h"
#include "node/core/state.h"
#include "proto/codec.h"
#include "tests/golden/mishap.h"
#include "tests/golden/stage_parts.h"

#define REQUESTS_MAX 4096u
#define PLACES_MAX 1024u
#define PATIENCE_MS (12 * SECOND)

struct world world;
struct core_config settings;
static const struct message *answers[REQUESTS_MAX];
static const struct message *questions[REQUESTS_MAX];
static uint64_t requests;
static uint64_t blocks_before; /* that a test has left which failed */

static struct {
    enum { TROUBLE_NONE, TROUBLE_MISHAP, TROUBLE_REFUSAL, TROUBLE_SILENCE } kind;
    bool is_on;
    bool has_happened;
    bool is_of_memory;
    uint64_t step; /* that is refused, or not heard of */
    uint64_t places[PLACES_MAX];
    unsigned place_count;
} trouble;

static void *room_for(size_t size)
{
    void *block = arena_allocate_zero(&world.arena, size);
    assert_non_null(block);
    return block;
}

/* ---- trouble ---- */

/* Once in a story, at a place where it has not yet. */
static bool goes_wrong(const char *what, uint64_t place)
{
    unsigned at = 0;
    while (!trouble.has_happened && at < trouble.place_count && trouble.places[at] != place) {
        at++;
    }
    if (trouble.has_happened || at < trouble.place_count) {
        return false;
    }
    assert_true(trouble.place_count < PLACES_MAX);
    trouble.places[trouble.place_count++] = place;
    trouble.has_happened = true;
    trouble.is_of_memory = strcmp(what, "no memory") == 0;
    mishaps_choose(NULL);
    return true;
}

/* All that an operation asks in one of its steps has the same id. */
static bool step_passes(const struct effect *effect)
{
    const uint64_t step = effect->send.request_id;
    if (step != 0 && goes_wrong("a step", step)) {
        trouble.step = step;
    }
    const bool is_hit = trouble.has_happened && step == trouble.step;
    stage_node_full(world.stage, effect->send.node, is_hit && trouble.kind == TROUBLE_REFUSAL);
    return !is_hit || trouble.kind == TROUBLE_REFUSAL;
}

void trouble_begin(void)
{
    trouble.is_on = trouble.kind != TROUBLE_NONE;
    mishaps_choose(trouble.kind == TROUBLE_MISHAP ? goes_wrong : NULL);
}

void trouble_end(void)
{
    trouble.is_on = false;
    mishaps_choose(NULL);
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        stage_node_full(world.stage, node, false);
    }
}

void trouble_sweep(void (*story)(void))
{
    for (unsigned kind = TROUBLE_MISHAP; kind <= TROUBLE_SILENCE; kind++) {
        trouble.place_count = 0;
        do {
            trouble.kind = kind;
            trouble.has_happened = false;
            story();
            world_renew();
        } while (trouble.has_happened);
    }
}

/* ---- life ---- */

void *__real_arena_allocate(struct arena *arena, size_t size);
void __real_arena_reset(struct arena *arena);
void __wrap_arena_reset(struct arena *arena);

/* The linker leads here: who keeps something beyond its step or operation finds it spoiled. */
void __wrap_arena_reset(struct arena *arena)
{
    const size_t used = arena->used_bytes;
    __real_arena_reset(arena);
    if (used > 0 && arena->newest != NULL) {
        const size_t size = used < ARENA_CHUNK_BYTES ? used : ARENA_CHUNK_BYTES;
        memset(__real_arena_allocate(arena, size), 0xa5, size);
        __real_arena_reset(arena);
    }
}

static const struct message *message_kept(const struct message *message)
{
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(message, &encoding), COLUMBA_OK);
    uint8_t *frame = room_for(FRAME_HEADER_BYTES + encoding.payload_bytes);
    struct message *kept = room_for(sizeof *kept);
    codec_encode(&encoding, 0, 0, frame);
    const struct slice payload = slice_of(frame + FRAME_HEADER_BYTES, encoding.payload_bytes);
    assert_int_equal(codec_decode((uint8_t)message->type, payload, &world.arena, kept), COLUMBA_OK);
    return kept;
}

/* A page is one that the library believes; which gets ids without their keyspace. */
static void answer_keep(uint64_t request, const struct message *message)
{
    assert_in_range(request, 1, requests);
    assert_null(answers[request]);
    answers[request] = message_kept(message);
    manners_check_answer(questions[request], message);
    const bool is_page = message->type != MESSAGE_STATUS && message->type != MESSAGE_REGISTER_STATE;
    const char *problem = is_page && world.stage->keyspace == 0
                              ? answer_problem(questions[request], answers[request])
                              : NULL;
    assert_string_equal(problem == NULL ? "" : problem, "");
}

static void request_count(const struct message *message)
{
    world.sent[message->type]++;
    if (message->type == MESSAGE_READ) {
        world.reads_of[message->read.table]++;
    } else if (message->type == MESSAGE_WRITE) {
        world.writes_to[message->write.partition_kind]++;
    }
}

static bool watch(uint16_t node, struct effect *effect)
{
    if (effect->type == EFFECT_REPLY && effect->reply.connection == CLIENT_CONNECTION) {
        answer_keep(effect->reply.request_id, effect->reply.message);
        return true;
    }
    if (effect->type == EFFECT_SEND) {
        assert_false(world.stage->players[effect->send.node].is_dead);
        manners_check(node, effect);
        request_count(effect->send.message);
        if (trouble.is_on && trouble.kind != TROUBLE_MISHAP && !step_passes(effect)) {
            return false;
        }
    } else if (effect->type == EFFECT_NOTE && world.note_count < NOTES_MAX) {
        world.notes[world.note_count++] = *effect->note;
    } else if (effect->type == EFFECT_READ && effect->read.query.space == SPACE_ROWS &&
               world.page_rows != 0 && effect->read.query.limit_rows > world.page_rows) {
        effect->read.query.limit_rows = world.page_rows;
    }
    return world.meddle == NULL || world.meddle(node, effect);
}

static void configure(struct core_config *config)
{
    const struct core_config own = *config;
    *config = settings;
    config->self = own.self;
    config->start_count = own.start_count;
    config->log_incarnation = own.log_incarnation;
    config->ids_bound_ms = own.ids_bound_ms;
    config->seed = own.seed;
}

int world_prepare(void **state)
{
    (void)state;
    memset(answers, 0, (requests + 1) * sizeof answers[0]);
    requests = 0;
    blocks_before = mishap_blocks_out();
    trouble.kind = TROUBLE_NONE;
    world = (struct world){.stage = NULL};
    arena_init(&world.arena, memory_system(), 256 * MIB);
    core_config_defaults(&settings);
    stage_tables_shrink(&settings);
    settings.repair_bytes_per_s = 0;
    settings.log_kept_min_ms = 0;
    settings.notes_acts = true;
    return 0;
}

void world_begin(void)
{
    manners_begin();
    world.stage = stage_create(
        NULL, &(struct stage_limits){.configure = configure, .watch = watch, .shape = world.shape});
}

void isolate(uint16_t node, bool is_isolated)
{
    for (uint16_t other = 0; other < STAGE_NODES; other++) {
        stage_link_set(world.stage, node, other, is_isolated);
        stage_link_set(world.stage, other, node, is_isolated);
    }
}

void world_mend(void)
{
    trouble_end();
    world.meddle = NULL;
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        isolate(node, false);
        stage_reads_fail(world.stage, node, false);
        stage_disk_stalls(world.stage, node, false);
        stage_node_release(world.stage, node);
        stage_node_returns(world.stage, node);
    }
    stage_wait(world.stage, CALM_MS);
}

void world_restart(void)
{
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        stage_node_restarts(world.stage, node);
    }
}

static void assert_at_rest(const struct core *core)
{
    assert_int_equal(core_in_flight(core), 0);
    assert_int_equal(core->outbox.count, 0);
    assert_int_equal(core->takeovers.under_way, 0); /* only so many may be */
    assert_int_equal(core->ops.parting + core->ops.parting_bytes, 0);
    assert_int_equal(core->hints.messages + core->hints.bytes + core->hints.pending, 0);
    assert_true(list_is_empty(&core->admissions) && list_is_empty(&core->speculation));
}

int world_end(void **state)
{
    (void)state;
    if (world.stage != NULL) {
        world_mend();
        for (uint16_t node = 0; node < STAGE_NODES; node++) {
            assert_at_rest(stage_core(world.stage, node));
        }
        stage_destroy(world.stage);
        assert_int_equal(mishap_blocks_out(), blocks_before);
    }
    arena_clear(&world.arena);
    return 0;
}

void world_renew(void)
{
    world_end(NULL);
    world_prepare(NULL);
}

const struct message *request_in(const struct effect *effect, enum message_type type)
{
    const bool is = effect->type == EFFECT_SEND && effect->send.message->type == type;
    return is ? effect->send.message : NULL;
}

bool peer_says(uint16_t node, const struct effect *effect, struct message answer)
{
    stage_peer_answers(world.stage, effect->send.node, node, effect->send.request_id, &answer);
    return false;
}

bool loses_fanouts(uint16_t node, struct effect *effect)
{
    (void)node;
    return request_in(effect, MESSAGE_FANOUT) == NULL;
}

bool refuses_writes(uint16_t node, struct effect *effect)
{
    const struct message refusal = {.type = MESSAGE_WRITTEN, .written.error = ERR_IO};
    return request_in(effect, MESSAGE_WRITE) == NULL || peer_says(node, effect, refusal);
}

static enum table refused_table;

static bool refuses_reads(uint16_t node, struct effect *effect)
{
    const struct message *read = request_in(effect, MESSAGE_READ);
    return read == NULL || read->read.table != refused_table ||
           peer_says(node, effect, REQUEST(ROWS, .rows.error = ERR_IO));
}

void reads_refuse(enum table table)
{
    refused_table = table;
    world.meddle = refuses_reads;
}

static unsigned stale_left;

static bool says_stale(uint16_t node, struct effect *effect)
{
    static const struct message stale = {.type = MESSAGE_WRITTEN,
                                         .written.error = ERR_STALE_MEMBERS};
    const struct message *write = request_in(effect, MESSAGE_WRITE);
    if (write == NULL || write->write.membership_version == 0 || stale_left == 0) {
        return true;
    }
    stale_left--;
    return peer_says(node, effect, stale);
}

void members_change_meanwhile(unsigned times)
{
    stale_left = 2 * times;
    world.meddle = says_stale;
}

void counts_reset(void)
{
    memset(world.sent, 0, sizeof world.sent);
    memset(world.reads_of, 0, sizeof world.reads_of);
    memset(world.writes_to, 0, sizeof world.writes_to);
    world.note_count = 0;
}

struct core_counters counted(uint16_t node)
{
    struct core_counters counters;
    core_counters_get(stage_core(world.stage, node), &counters);
    return counters;
}

/* ---- requests ---- */

struct slice text_kept(const char *format, ...)
{
    char *text = room_for(64);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, 64, format, arguments);
    va_end(arguments);
    return slice_of_text(text);
}

const char *name_of(unsigned number)
{
    return (const char *)text_kept("u%u", number).data;
}

const char *crowd(unsigned count)
{
    char *names = room_for(8 * (size_t)count), *end = names;
    for (unsigned i = 0; i < count; i++) {
        end += snprintf(end, 8, "u%u ", i % 10000);
    }
    return names;
}

struct slice filler(size_t size)
{
    return slice_of(memset(room_for(size + 1), 'x', size), size);
}

static const struct message_member *members_named(const char *names, uint32_t *out_count)
{
    struct message_member *members = room_for((strlen(names) / 2 + 1) * sizeof *members);
    for (*out_count = 0; *names != '\0'; names += strspn(names, " ")) {
        members[(*out_count)++].name = slice_of(names, strcspn(names, " "));
        names += strcspn(names, " ");
    }
    return members;
}

struct message creating(const char *name, const char *by, const char *members)
{
    struct message request = {.type = MESSAGE_CONVERSATION_CREATE,
                              .conversation_create = {.name = slice_of_text(name),
                                                      .by = slice_of_text(by),
                                                      .if_exists = IF_EXISTS_JOIN}};
    request.conversation_create.members =
        members_named(members, &request.conversation_create.member_count);
    return request;
}

struct message acting(enum act_kind kind, const char *name, const char *by, const char *members)
{
    struct message request = {.type = MESSAGE_MEMBERS_CHANGE,
                              .members_change = {.conversation = conversation(name),
                                                 .by = slice_of_text(by),
                                                 .kind = kind}};
    request.members_change.members = members_named(members, &request.members_change.member_count);
    return request;
}

struct message giving(enum member_role role, const char *name, const char *members)
{
    struct message request = acting(ACT_ROLE, name, "", members);
    request.members_change.role = role;
    return request;
}

struct message setting(const char *name, const char *by, struct message_conversation_set set)
{
    set.conversation = conversation(name);
    set.by = slice_of_text(by);
    set.sets_title = set.title.size > 0;
    return (struct message){.type = MESSAGE_CONVERSATION_SET, .conversation_set = set};
}

static struct slice content_of(const char *sender, struct content content)
{
    content.type = CONTENT_TYPE_TEXT;
    if (content.created_at_ms == 0) {
        content.created_at_ms = stage_unix_ms(world.stage);
    }
    content.sender = slice_of_text(sender);
    uint8_t *bytes = room_for(content_size(&content));
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

struct message sending_content(const char *name, const char *sender, struct content content)
{
    const struct id id = user(sender);
    return (struct message){.type = MESSAGE_SEND,
                            .send = {.conversation = conversation(name),
                                     .message = stage_message_id(world.stage, &id),
                                     .content = content_of(sender, content)}};
}

struct message sending(const char *name, const char *sender, const char *text)
{
    return sending_content(name, sender, (struct content){.body = slice_of_text(text)});
}

struct message changing(enum change_kind kind, const struct message *send, const char *actor)
{
    const struct id id = user(actor);
    struct message request = {.type = MESSAGE_CHANGE,
                              .change = {.conversation = send->send.conversation,
                                         .message = send->send.message,
                                         .change = stage_message_id(world.stage, &id),
                                         .kind = kind,
                                         .actor = slice_of_text(actor)}};
    if (kind == CHANGE_EDIT) {
        request.change.content = content_of(actor, (struct content){.body = filler(6)});
    } else if (kind == CHANGE_REACTION) {
        request.change.content = slice_of("\0+1", 3);
    }
    return request;
}

struct message mentioning(const char *name, const char *sender, const char *mentioned)
{
    const struct id id = user(mentioned);
    return sending_content(name, sender,
                           (struct content){.mentions = slice_of(id.bytes, ID_BYTES)});
}

struct message marking(const char *name, const struct message *send)
{
    return (struct message){.type = MESSAGE_MARK_READ,
                            .mark_read = {.user = user(name),
                                          .conversation = send->send.conversation,
                                          .up_to = send->send.message,
                                          .name = slice_of_text(name)}};
}

struct message ruling(enum contact_rule rule, const char *name, const char *other)
{
    return REQUEST(CONTACT_SET, .contact_set = {TEXT(name), TEXT(other), .rule = rule});
}

struct message history_of(const char *name)
{
    return (struct message){.type = MESSAGE_HISTORY_READ,
                            .history_read.conversation = conversation(name)};
}

struct message inbox_of(const char *name)
{
    return (struct message){.type = MESSAGE_INBOX_READ, .inbox_read.user = user(name)};
}

struct message at_level(enum consistency level, struct message request)
{
    switch (request.type) {
#define LEVEL(TYPE, member)                                                                        \
    case MESSAGE_##TYPE:                                                                           \
        request.member.consistency = level;                                                        \
        break
        LEVEL(SEND, send);
        LEVEL(CHANGE, change);
        LEVEL(MEMBERS_CHANGE, members_change);
        LEVEL(HISTORY_READ, history_read);
        LEVEL(HISTORY_IMPORT, history_import);
        LEVEL(INBOX_READ, inbox_read);
        LEVEL(INBOX_IMPORT, inbox_import);
        LEVEL(MARK_READ, mark_read);
        LEVEL(WIDE_WRITE, wide_write);
        LEVEL(WIDE_READ, wide_read);
        LEVEL(WIDE_CLEAR, wide_clear);
        LEVEL(CONVERSATION_CREATE, conversation_create);
        LEVEL(CONVERSATION_SET, conversation_set);
        LEVEL(CONVERSATION_GET, conversation_get);
        LEVEL(MEMBERS_READ, members_read);
        LEVEL(INBOX_SET, inbox_set);
        LEVEL(MARK_DELIVERED, mark_delivered);
        LEVEL(DEVICE_SET, device_set);
        LEVEL(CONTACT_SET, contact_set);
        LEVEL(CONTACTS_READ, contacts_read);
#undef LEVEL
    default:
        break; /* it has none */
    }
    return request;
}

uint64_t post(uint16_t node, struct message request)
{
    assert_true(++requests < REQUESTS_MAX);
    questions[requests] = message_kept(&request);
    stage_deliver(world.stage, NODE_NONE, node, DELIVERY_REQUEST, requests, world.clock, &request);
    return requests;
}

const struct message *answer_to(uint64_t request)
{
    return answers[request];
}

const struct message *await(uint64_t request)
{
    stage_wait(world.stage, 1);
    for (uint64_t ms = 0; answers[request] == NULL && ms < PATIENCE_MS; ms += SECOND / 4) {
        stage_wait(world.stage, SECOND / 4);
    }
    return answers[request];
}

const struct message *ask(uint16_t node, struct message request)
{
    return await(post(node, request));
}

enum columba_error error_of(const struct message *answer)
{
    return answer == NULL                   ? ERR_TIMEOUT
           : answer->type == MESSAGE_STATUS ? answer->status.error
                                            : COLUMBA_OK;
}

const struct message *told(uint16_t node, struct message request)
{
    const struct message *answer = ask(node, request);
    assert_string_equal(error_name(error_of(answer)), error_name(COLUMBA_OK));
    return answer;
}

struct message done(uint16_t node, struct message request)
{
    told(node, request);
    return request;
}

static bool loses_writes(uint16_t node, struct effect *effect)
{
    return loses_fanouts(node, effect) && request_in(effect, MESSAGE_WRITE) == NULL;
}

struct message done_alone(uint16_t node, struct message request)
{
    assert_int_equal(settings.hint_window_ms, 0);
    world.meddle = loses_writes;
    told(node, at_level(CONSISTENCY_ONE, request));
    world.meddle = NULL;
    return request;
}

struct slice packed_of(enum table table, struct slice clustering, struct cell cell)
{
    struct writer packed = writer_of(room_for(KIB + cell.value.size), KIB + cell.value.size);
    packed_row_write(&packed, &(struct packed_row){.table = (uint8_t)table,
                                                   .clustering = clustering,
                                                   .row = row_build(&world.arena, &cell, 1)});
    return writer_done(&packed);
}

void cell_put(uint16_t node, enum partition_kind kind, struct id partition, enum table table,
              struct id key, struct cell cell)
{
    uint8_t clustering[ID_BYTES];
    clustering_of_id(table, &key, clustering);
    const struct slice packed = packed_of(table, slice_of(clustering, ID_BYTES), cell);
    stage_peer_asks(world.stage, node == N1 ? N2 : N1, node,
                    &REQUEST(WRITE, .write = {1, kind, partition, packed, .is_repair = true}));
}

void rows_put(enum partition_kind kind, struct id partition, struct slice packed)
{
    for (uint16_t node = N1; node <= N3; node++) {
        stage_peer_asks(world.stage, node == N1 ? N2 : N1, node,
                        &REQUEST(WRITE, .write = {1, kind, partition, packed, .is_repair = true}));
    }
}

bool trouble_is_of_memory(void)
{
    return trouble.kind != TROUBLE_NONE && trouble.has_happened && trouble.is_of_memory;
}

uint64_t dropped_by_all(void)
{
    return counted(N1).effects_dropped + counted(N2).effects_dropped + counted(N3).effects_dropped;
}

/* A failure is told as trouble, not as a verdict; and nobody waits for what there was no memory
 * for, unless that is counted. */
static bool has_failed(const struct message *answer)
{
    switch (error_of(answer)) {
    case COLUMBA_OK:
        return false;
    case ERR_TIMEOUT:
        assert_true((answer != NULL && !trouble_is_of_memory()) || dropped_by_all() > 0);
        return true;
    case ERR_NO_MEMORY:
    case ERR_OVERLOADED:
    case ERR_IO:
    case ERR_UNAVAILABLE:
    case ERR_OUTCOME_UNKNOWN:
        return true;
    default:
        fail_msg("%s", error_name(error_of(answer)));
        return true;
    }
}

void done_despite_trouble(uint16_t node, struct message request)
{
    trouble_begin();
    const struct message *answer = ask(node, request);
    stage_wait(world.stage, CALM_MS);
    trouble_end();
    if (has_failed(answer)) {
        done(node, request);
    }
    stage_wait(world.stage, CALM_MS);
}

const struct message *told_despite_trouble(uint16_t node, struct message request)
{
    trouble_begin();
    const struct message *answer = ask(node, request);
    trouble_end();
    return has_failed(answer) ? told(node, request) : answer;
}

const struct message_inbox_row *row_in(const struct message_inbox *inbox, const char *name)
{
    const struct id id = conversation(name);
    for (uint32_t i = 0; i < inbox->row_count; i++) {
        if (id_equal(&inbox->rows[i].conversation, &id)) {
            return &inbox->rows[i];
        }
    }
    return NULL;
}

const struct message_conversation *conversation_get(const char *name, bool only_row)
{
    const struct message get = {
        .type = MESSAGE_CONVERSATION_GET,
        .conversation_get = {.conversation = conversation(name), .only_row = only_row}};
    return &told(N3, get)->conversation;
}

uint32_t unread_of(const char *user_name, const char *name)
{
    const struct message_inbox_row *row = row_in(&told(N2, inbox_of(user_name))->inbox, name);
    assert_true(row == NULL || row->has_unread);
    return row == NULL ? 0 : row->unread;
}

uint32_t role_of(const char *user_name, const char *name)
{
    struct message read = {.type = MESSAGE_MEMBERS_READ,
                           .members_read.conversation = conversation(name)};
    for (;;) {
        const struct message_members *page = &told(N2, read)->members;
        for (uint32_t i = 0; i < page->row_count; i++) {
            if (slice_equal(page->rows[i].name, slice_of_text(user_name))) {
                return page->rows[i].role;
            }
            read.members_read.after = page->rows[i].user;
        }
        if (!page->more) {
            return 0;
        }
    }
}

/* ---- a device ---- */

struct message asking(const struct device *device)
{
    const struct slice name = slice_of_text("phone");
    struct message request = {.type = MESSAGE_SYNC,
                              .sync = {.user = user(device->user),
                                       .device = id_of_name(ID_DEVICE, name),
                                       .name = name,
                                       .session = 1 + device->session,
                                       .limit = device->limit,
                                       .was_placed = true}};
    if (device->last != NULL) {
        request.sync.has_cursor = true;
        request.sync.positions = device->last->positions;
        request.sync.position_count = device->last->position_count;
    }
    return request;
}

bool device_step(struct device *device)
{
    if (device->asked == 0) {
        device->asked = post(device->node, asking(device));
        stage_wait(world.stage, 1);
    }
    const struct message *answer = answers[device->asked];
    if (answer == NULL) {
        return false;
    }
    device->asked = 0;
    device->error = error_of(answer);
    if (device->error != COLUMBA_OK) {
        return false;
    }
    device->last = &answer->sync_events;
    assert_true(device->limit == 0 || device->last->event_count <= device->limit);
    for (uint32_t i = 0; i < device->last->event_count; i++) {
        const struct message_sync_event *event = &device->last->events[i];
        assert_true(device->count < HEARD_MAX && event->row <= device->last->row_count);
        device->heard[device->count++] =
            (struct heard){*event, event->row == 0 ? NULL : &device->last->rows[event->row - 1]};
    }
    return true;
}

void device_listen(struct device *device)
{
    while (device_step(device)) {
    }
}

const struct heard *device_heard(const struct device *device, uint32_t kind,
                                 const struct id *message)
{
    for (unsigned i = 0; i < device->count; i++) {
        const struct message_sync_event *event = &device->heard[i].event;
        if (event->kind == kind && (message == NULL || id_equal(&event->message, message))) {
            return &device->heard[i];
        }
    }
    return NULL;
}
