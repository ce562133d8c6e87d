#include "tests/sim/faults/copies.h"

#include <stdlib.h>

#include "base/assert.h"
#include "proto/codec.h"
#include "proto/request.h"
#include "tests/sim/faults/community.h"
#include "tests/sim/faults/stutter.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/workload/club.h"

#define DELAY_MAX_US (60U * (uint64_t)MICROSECONDS_PER_SECOND)
/* Each halving of the longest delay is as likely as any other, down to a millisecond. */
#define DELAY_HALVINGS 16U

struct copy {
    struct list link;
    struct copies *copies;
    uint16_t keyspace;
    bool needs_clocks; /* only its time tells that it is a copy */
    size_t size;
    uint8_t frame[];
};

struct copies {
    struct world *world;
    struct random random;
    struct caller callers[WORLD_KEYSPACES];
    struct list waiting;
    struct arena arena;
};

static void copy_answered(void *context, const struct message *answer)
{
    (void)context;
    (void)answer;
}

static void act_answered(void *context, const struct message *answer)
{
    struct world *world = context;
    COLUMBA_ASSERT(world->copied_acts_in_flight > 0);
    world->copied_acts_in_flight--;
    world->copied_acts_in_doubt += answer == NULL || answer->status.outcome_unknown ? 1 : 0;
}

static void copy_send(void *context, uint64_t argument)
{
    (void)argument;
    struct copy *copy = context;
    struct copies *copies = copy->copies;
    struct world *world = copies->world;
    if (!world->is_calm && !world->is_over && !(copy->needs_clocks && world->has_wild_clocks)) {
        const uint16_t host = (uint16_t)random_under(&copies->random, world->plan.node_count);
        trace_note(&world->trace, "a late copy goes to host %u", host);
        struct frame header;
        const bool is_act =
            frame_header_decode(copy->frame, &header) == COLUMBA_OK &&
            (header.type == MESSAGE_MEMBERS_CHANGE || header.type == MESSAGE_CONVERSATION_SET);
        world->copied_acts += is_act ? 1 : 0;
        world->copied_acts_in_flight += is_act ? 1 : 0;
        caller_replay(&copies->callers[copy->keyspace], host, slice_of(copy->frame, copy->size),
                      CALL_TIMEOUT_US, is_act ? act_answered : copy_answered, world);
    }
    list_remove(&copy->link);
    free(copy);
}

static bool has_definitely_failed(const struct message *answer)
{
    return answer != NULL && answer->type == MESSAGE_STATUS && answer->status.error != COLUMBA_OK &&
           !answer->status.outcome_unknown;
}

static bool is_ordered(const struct message *request)
{
    const struct request_kind *kind = request_kind_of(request->type);
    return kind != NULL && kind->repeat == REQUEST_REPEAT_ORDERED;
}

/* Hosts know a user's identity by the endpoint, so the copy would have a service's rights. The
 * club changes its retention, which a repeated send adopts (docs/reference/guarantees.md). */
static bool is_exempt(const struct copies *copies, uint32_t endpoint, const struct message *request)
{
    const struct id guest = community_identity(copies->world->community, endpoint);
    const struct id sender = stutter_identity(copies->world, endpoint, request);
    return !id_is_zero(&guest) || !id_is_zero(&sender) ||
           (request->type == MESSAGE_SEND && club_owns(&request->send.conversation));
}

void copies_offer(struct copies *copies, const struct ended_call *call, uint32_t permille)
{
    if (copies == NULL || copies->world->is_calm || has_definitely_failed(call->answer)) {
        return;
    }
    COLUMBA_ASSERT(call->keyspace < WORLD_KEYSPACES);
    if (call->endpoint == copies->callers[call->keyspace].endpoint ||
        !random_chance(&copies->random, permille)) {
        return;
    }
    struct message request;
    arena_reset(&copies->arena);
    caller_frame_decode(call->frame, &copies->arena, &request);
    if (is_exempt(copies, call->endpoint, &request)) {
        return;
    }
    struct copy *copy = malloc(sizeof(*copy) + call->frame.size);
    COLUMBA_ASSERT(copy != NULL);
    *copy = (struct copy){.copies = copies,
                          .keyspace = call->keyspace,
                          .needs_clocks = is_ordered(&request),
                          .size = call->frame.size};
    memcpy(copy->frame, call->frame.data, call->frame.size);
    list_append(&copies->waiting, &copy->link);
    const uint64_t most_us = DELAY_MAX_US >> random_under(&copies->random, DELAY_HALVINGS);
    const uint64_t delay_us = random_between(&copies->random, most_us / 2, most_us);
    schedule_after(&copies->world->schedule, delay_us, copy_send, copy, 0);
}

struct copies *copies_create(struct world *world, uint32_t first_endpoint)
{
    if (!world_has(world, EXTRA_COPIES) || world->plan.climate != CLIMATE_FOUL) {
        return NULL;
    }
    struct copies *copies = calloc(1, sizeof(*copies));
    COLUMBA_ASSERT(copies != NULL);
    copies->world = world;
    random_stream(&copies->random, world->options.seed, STREAM_COPIES);
    list_init(&copies->waiting);
    arena_init(&copies->arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        caller_init(&copies->callers[i], world, first_endpoint + i, 0);
        copies->callers[i].keyspace = i;
    }
    return copies;
}

void copies_destroy(struct copies *copies)
{
    if (copies == NULL) {
        return;
    }
    list_for_each_safe(link, &copies->waiting)
    {
        free(container_of(link, struct copy, link));
    }
    for (uint16_t i = 0; i < WORLD_KEYSPACES; i++) {
        caller_clear(&copies->callers[i]);
    }
    arena_clear(&copies->arena);
    free(copies);
}
