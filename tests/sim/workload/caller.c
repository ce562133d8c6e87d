#include "tests/sim/workload/caller.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/limits.h"
#include "client/core/answer.h"
#include "node/core/coordinator/call_order.h"
#include "proto/codec.h"
#include "proto/request.h"
#include "tests/sim/faults/copies.h"
#include "tests/sim/host/host.h"

/* By then hosts have found each other. */
#define CALLER_STARTED_US (8u * MICROSECONDS_PER_SECOND)
/* Every hop, commit and read on the way at the longest that is drawn, and a little over. */
#define CALLER_UNHINDERED_MAX_US (1u * MICROSECONDS_PER_SECOND)
/* SESSION_WAIT_MS: a device's question is answered after this, though nothing has come. */
#define SYNC_WAIT_US (15u * (uint64_t)MICROSECONDS_PER_SECOND)

struct call {
    struct list node;
    uint64_t request_id;
    uint16_t host;
    bool is_sent;
    bool is_quorum_read;
    uint64_t paused_before_us; /* how long the host had paused when it was asked */
    bool may_have_rival;
    bool takes_turns;
    uint64_t may_wait_us; /* for something to come */
    uint64_t asked_at_us;
    caller_done done;
    void *context;
    size_t size;
    uint8_t bytes[];
};

static bool is_quorum_read(const struct message *request)
{
    return (request->type == MESSAGE_HISTORY_READ &&
            request->history_read.consistency == CONSISTENCY_QUORUM) ||
           (request->type == MESSAGE_MEMBERS_READ &&
            request->members_read.consistency == CONSISTENCY_QUORUM);
}

/* Another body under the same id, of which neither gets a quorum, hinders a send. */
static bool may_have_rival(const struct world *world, const struct message *request)
{
    return world_has(world, EXTRA_TWO_BODIES) &&
           (request->type == MESSAGE_SEND || request->type == MESSAGE_HISTORY_IMPORT);
}

/* Those who want one row on a condition hinder each other, the more through different hosts. */
static bool takes_turns(const struct message *request)
{
    return request->type == MESSAGE_WIDE_CHANGE ||
           (request->type == MESSAGE_WIDE_READ &&
            request->wide_read.consistency == CONSISTENCY_SERIAL);
}

/* A host is made to pause in fair weather, too, to see how devices get on without it. */
static bool has_paused(const struct world *world, const struct call *call)
{
    const struct host *host = world->hosts[call->host];
    return host->state == HOST_PAUSED || host->paused_us != call->paused_before_us;
}

/* Is this a call that nothing may delay, and that nothing but the request may refuse? */
static bool is_unhindered(const struct world *world, const struct call *call)
{
    if (call->asked_at_us < CALLER_STARTED_US || world->plan.climate == CLIMATE_FOUL ||
        has_paused(world, call) || call->takes_turns) {
        return false;
    }
    return world->plan.climate == CLIMATE_FAIR ||
           (call->host != world->plan.slow_host && call->is_quorum_read);
}

/* TWO is more than a single replica can give. */
static bool is_needlessly_unavailable(const struct world *world, const struct message *answer)
{
    return answer->status.error == ERR_UNAVAILABLE &&
           answer->status.needed <= world->plan.replication_factor;
}

/* A conflict is told as soon as a quorum cannot be reached any more; a replica that has not
 * answered yet may have taken the body all the same. A put that loses in part is merged. */
static bool is_needlessly_unknown(const struct call *call, const struct message *answer)
{
    return answer->status.outcome_unknown && answer->status.error != ERR_ID_CONFLICT &&
           answer->status.newer_stamp == 0 && !call->may_have_rival;
}

static void check_call(struct world *world, const struct call *call, const struct message *answer)
{
    if (!is_unhindered(world, call)) {
        return;
    }
    uint64_t took_us = world_now_us(world) - call->asked_at_us;
    if (answer == NULL || took_us > CALLER_UNHINDERED_MAX_US + call->may_wait_us) {
        findings_add(&world->findings, "host %u: a call took %.3f s although nothing hindered it",
                     call->host, (double)took_us / MICROSECONDS_PER_SECOND);
    }
    if (answer != NULL && answer->type == MESSAGE_STATUS &&
        (answer->status.error == ERR_TIMEOUT || is_needlessly_unavailable(world, answer) ||
         answer->status.error == ERR_OVERLOADED || is_needlessly_unknown(call, answer))) {
        findings_add(&world->findings, "host %u: %s although nothing hindered it", call->host,
                     error_name(answer->status.error));
    }
}

static void call_end(struct caller *caller, struct call *call, const struct message *answer)
{
    const struct ended_call ended = {caller->endpoint, caller->keyspace,
                                     slice_of(call->bytes, call->size), answer};
    check_call(caller->world, call, answer);
    if (call->is_sent) {
        copies_offer(caller->world->copies, &ended, COPIES_PERMILLE);
    }
    list_remove(&call->node);
    call->done(call->context, answer);
    free(call);
}

uint64_t caller_unix_ms(struct caller *caller)
{
    uint64_t true_ms = UNIX_EPOCH_MS + world_now_us(caller->world) / MICROSECONDS_PER_MS;
    return hlc_unix_ms(hlc_next(&caller->clock, (uint64_t)((int64_t)true_ms + caller->skew_ms)));
}

static uint64_t clock_tick(struct caller *caller)
{
    caller_unix_ms(caller);
    return caller->clock.last;
}

static struct call *encode(struct caller *caller, const struct message *request, uint64_t clock)
{
    struct codec_encoding encoding;
    enum columba_error error = codec_prepare(request, &encoding);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    size_t size = FRAME_HEADER_BYTES + encoding.payload_bytes;
    struct call *call = malloc(sizeof *call + size);
    COLUMBA_ASSERT(call != NULL);
    *call = (struct call){.request_id = ++caller->next_request_id, .size = size};
    codec_encode(&encoding, call->request_id, clock, call->bytes);
    return call;
}

static void hello_send(struct caller *caller, uint64_t connection)
{
    struct message hello = {.type = MESSAGE_HELLO};
    hello.hello.protocol_min = PROTOCOL_VERSION_MIN;
    hello.hello.protocol_max = PROTOCOL_VERSION_MAX;
    hello.hello.role = ROLE_CLIENT;
    hello.hello.software = slice_of_text("caller");
    hello.hello.keyspace = caller->world->topology->keyspaces[caller->keyspace].name;
    struct call *call = encode(caller, &hello, clock_tick(caller));
    network_send(caller->world->network, connection, caller->endpoint,
                 slice_of(call->bytes, call->size));
    free(call);
}

static void send_waiting(struct caller *caller, uint16_t host)
{
    list_for_each(node, &caller->calls)
    {
        struct call *call = container_of(node, struct call, node);
        if (call->host == host && !call->is_sent) {
            call->is_sent = true;
            network_send(caller->world->network, caller->lines[host].connection, caller->endpoint,
                         slice_of(call->bytes, call->size));
        }
    }
}

static uint16_t host_of(const struct caller *caller, uint64_t connection)
{
    for (uint16_t host = 0; host < caller->world->plan.node_count; host++) {
        if (caller->lines[host].connection == connection) {
            return host;
        }
    }
    return NODE_NONE;
}

static void lose_calls(struct caller *caller, uint16_t host)
{
    bool again = true;
    while (again) {
        again = false;
        list_for_each(node, &caller->calls)
        {
            struct call *call = container_of(node, struct call, node);
            if (call->host == host) {
                call_end(caller, call, NULL);
                again = true;
                break;
            }
        }
    }
}

static void on_closed(void *context, uint64_t connection)
{
    struct caller *caller = context;
    uint16_t host = host_of(caller, connection);
    if (host != NODE_NONE) {
        caller->lines[host] = (struct caller_line){0};
        lose_calls(caller, host);
    }
}

static void on_opened(void *context, uint64_t connection)
{
    struct caller *caller = context;
    if (host_of(caller, connection) != NODE_NONE) {
        hello_send(caller, connection);
    }
}

/* What the library would not believe is no answer for an application, however true it is. */
static void check_answer(struct caller *caller, const struct call *call,
                         const struct message *answer)
{
    const struct slice payload =
        slice_of(call->bytes + FRAME_HEADER_BYTES, call->size - FRAME_HEADER_BYTES);
    struct frame frame;
    struct message question;
    if (answer->type == MESSAGE_STATUS || frame_header_decode(call->bytes, &frame) != COLUMBA_OK ||
        codec_decode(frame.type, payload, &caller->arena, &question) != COLUMBA_OK) {
        return;
    }
    const char *problem = answer_problem(&question, answer);
    if (problem != NULL) {
        findings_add(&caller->world->findings, "host %u answered with %s", call->host, problem);
    }
}

static void time_is_up(void *context, uint64_t request_id)
{
    struct caller *caller = context;
    list_for_each(node, &caller->calls)
    {
        struct call *call = container_of(node, struct call, node);
        if (call->request_id == request_id) {
            call_end(caller, call, NULL);
            return;
        }
    }
}

static bool is_overtaken(const struct message *answer)
{
    return answer->type == MESSAGE_STATUS && answer->status.error == ERR_TOO_LATE &&
           slice_equal(answer->status.text, slice_of_text(CALL_OVERTAKEN_TEXT));
}

/* The library repeats the call with the time that the response names, until its time is up. Where
 * there are faults, a caller's time is up at once, so that the workloads meet both outcomes. */
static void overtaken_handle(struct caller *caller, struct call *call, const struct message *answer)
{
    if (!is_unhindered(caller->world, call)) {
        struct message timeout = *answer;
        timeout.status.error = ERR_TIMEOUT;
        call_end(caller, call, &timeout);
        return;
    }
    struct message request;
    (void)caller_frame_decode(slice_of(call->bytes, call->size), &caller->arena, &request);
    const uint64_t clock = clock_tick(caller);
    const uint64_t least = hlc_of_unix_ms(answer->status.moved_to_ms);
    request_called_set(&request, clock > least ? clock : least);
    struct call *again = encode(caller, &request, clock);
    COLUMBA_ASSERT(again->size == call->size);
    memcpy(call->bytes, again->bytes, call->size);
    call->request_id = again->request_id;
    call->is_sent = false;
    free(again);
    schedule_after(&caller->world->schedule, CALLER_UNHINDERED_MAX_US, time_is_up, caller,
                   call->request_id);
    send_waiting(caller, call->host);
}

static void take_answer(struct caller *caller, const struct frame *frame,
                        const struct message *answer)
{
    list_for_each(node, &caller->calls)
    {
        struct call *call = container_of(node, struct call, node);
        if (call->request_id == frame->request_id) {
            check_answer(caller, call, answer);
            if (is_overtaken(answer)) {
                overtaken_handle(caller, call, answer);
            } else {
                call_end(caller, call, answer);
            }
            return;
        }
    }
}

static void refuse(struct caller *caller, uint64_t connection)
{
    network_close(caller->world->network, connection, caller->endpoint);
    on_closed(caller, connection);
}

static void on_frame(void *context, uint64_t connection, struct slice bytes)
{
    struct caller *caller = context;
    struct frame frame;
    struct message message;
    struct slice payload =
        slice_of(bytes.data + FRAME_HEADER_BYTES, bytes.size - FRAME_HEADER_BYTES);
    uint16_t host = host_of(caller, connection);
    if (host == NODE_NONE) {
        return;
    }
    arena_reset(&caller->arena);
    if (frame_header_decode(bytes.data, &frame) != COLUMBA_OK ||
        !frame_is_intact(bytes.data, payload) ||
        codec_decode(frame.type, payload, &caller->arena, &message) != COLUMBA_OK) {
        refuse(caller, connection);
        return;
    }
    caller_unix_ms(caller);
    hlc_follow(&caller->clock, hlc_of_frame(frame.clock), hlc_unix_ms(caller->clock.last),
               CLOCK_AHEAD_MAX_MS);
    if (message.type == MESSAGE_WELCOME) {
        caller->lines[host].is_ready = true;
        send_waiting(caller, host);
        return;
    }
    take_answer(caller, &frame, &message);
}

static void on_accepted(void *context, uint64_t connection, uint32_t from)
{
    (void)context;
    (void)from;
    COLUMBA_ASSERT(connection == 0); /* nobody connects to a client */
}

static void on_datagram(void *context, uint32_t from, struct slice bytes)
{
    (void)context;
    (void)from;
    (void)bytes;
}

void caller_init(struct caller *caller, struct world *world, uint32_t endpoint, int64_t skew_ms)
{
    *caller = (struct caller){
        .world = world, .endpoint = endpoint, .skew_ms = skew_ms, .keyspace = world->plan.keyspace};
    list_init(&caller->calls);
    arena_init(&caller->arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    network_attach(world->network, endpoint,
                   (struct network_handler){
                       .context = caller,
                       .accepted = on_accepted,
                       .opened = on_opened,
                       .frame = on_frame,
                       .closed = on_closed,
                       .datagram = on_datagram,
                   });
}

void caller_clear(struct caller *caller)
{
    list_for_each_safe(node, &caller->calls)
    {
        free(container_of(node, struct call, node));
    }
    list_init(&caller->calls);
    arena_clear(&caller->arena);
}

static void call_begin(struct caller *caller, uint16_t host, const struct message *request,
                       uint64_t clock, uint64_t timeout_us, caller_done done, void *context)
{
    while (caller->world->rings != NULL && world_is_lost(caller->world, host)) {
        host = (uint16_t)((host + 1u) % caller->world->plan.node_count);
    }
    struct call *call = encode(caller, request, clock);
    call->host = host;
    call->is_quorum_read = is_quorum_read(request);
    call->may_have_rival = may_have_rival(caller->world, request);
    call->takes_turns = takes_turns(request);
    call->may_wait_us = request->type == MESSAGE_SYNC ? SYNC_WAIT_US : 0;
    call->asked_at_us = world_now_us(caller->world);
    call->paused_before_us = caller->world->hosts[host]->paused_us;
    call->done = done;
    call->context = context;
    list_append(&caller->calls, &call->node);
    schedule_after(&caller->world->schedule, timeout_us, time_is_up, caller, call->request_id);
    struct caller_line *line = &caller->lines[host];
    if (line->connection == 0) {
        line->connection = network_connect(caller->world->network, caller->endpoint, host);
    } else if (line->is_ready) {
        send_waiting(caller, host);
    }
}

void caller_call(struct caller *caller, uint16_t host, const struct message *request,
                 uint64_t timeout_us, caller_done done, void *context)
{
    const uint64_t clock = clock_tick(caller);
    const struct request_kind *kind = request_kind_of(request->type);
    struct message timed = *request;
    if (kind != NULL && kind->repeat == REQUEST_REPEAT_ORDERED && request_called(request) == 0) {
        request_called_set(&timed, clock);
    }
    call_begin(caller, host, &timed, clock, timeout_us, done, context);
}

uint64_t caller_frame_decode(struct slice frame, struct arena *arena, struct message *out_request)
{
    struct frame header;
    enum columba_error error = frame_header_decode(frame.data, &header);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    error =
        codec_decode(header.type, slice_of(frame.data + FRAME_HEADER_BYTES, header.payload_bytes),
                     arena, out_request);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    return header.clock;
}

void caller_replay(struct caller *caller, uint16_t host, struct slice frame, uint64_t timeout_us,
                   caller_done done, void *context)
{
    struct message request;
    arena_reset(&caller->arena);
    const uint64_t clock = caller_frame_decode(frame, &caller->arena, &request);
    call_begin(caller, host, &request, clock, timeout_us, done, context);
}
