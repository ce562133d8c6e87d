#include "tests/sim/faults/outcast.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "proto/act.h"
#include "proto/content.h"
#include "proto/pair.h"
#include "ring/consistency.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"

constexpr uint32_t PAUSE_MEAN_US = 60000;

/* A round's steps. The requests before the loss fill the hosts' caches. */
constexpr uint32_t STEP_CREATE = 0;
constexpr uint32_t STEP_LOSS = 6;
constexpr uint32_t STEPS = 16;

enum loss : uint8_t { LOSS_REMOVED, LOSS_BANNED, LOSS_BLOCKED, LOSS_SUSPENDED, LOSSES };
static const char *const loss_names[LOSSES] = {"removed", "banned", "blocked", "suspended"};

struct outcast {
    struct world *world;
    struct caller backend;
    struct caller user;
    struct random random;
    uint32_t rounds;
    uint32_t step;
    uint16_t requests;
    enum loss loss;
    char owner[24];
    char name[24];
    char conversation[NAME_MAX_BYTES + 1];
    struct message_member members[2]; /* the owner and the user */
    /* Of the user's request in flight. */
    enum message_type type;
    uint32_t level;
    uint64_t down_life[HOSTS_MAX]; /* 1 more than the life of a host that was down; else 0 */
    uint8_t content[ACTOR_CONTENT_MAX_BYTES];
};

#define REQUEST(type, member, ...) ((struct message){MESSAGE_##type, .member = {__VA_ARGS__}})

static struct id user_id(const struct outcast *outcast)
{
    return id_of_name(ID_USER, slice_of_text(outcast->name));
}

static struct id conversation_id(const struct outcast *outcast)
{
    return id_of_name(ID_CONVERSATION, slice_of_text(outcast->conversation));
}

/* ---- requests ---- */

static struct message creation_of(const struct outcast *outcast)
{
    return REQUEST(CONVERSATION_CREATE, conversation_create, slice_of_text(outcast->conversation),
                   .kind = outcast->loss == LOSS_BLOCKED ? 1 : 2, .members = outcast->members,
                   .member_count = 2);
}

static struct message loss_of(const struct outcast *outcast)
{
    const struct slice name = slice_of_text(outcast->name);
    switch (outcast->loss) {
    case LOSS_BLOCKED:
        return REQUEST(CONTACT_SET, contact_set, slice_of_text(outcast->owner), name,
                       .rule = CONTACT_BLOCKED);
    case LOSS_SUSPENDED:
        return REQUEST(USER_SUSPEND, user_suspend, name, .is_suspended = true);
    default:
        return REQUEST(MEMBERS_CHANGE, members_change, conversation_id(outcast),
                       .kind = outcast->loss == LOSS_BANNED ? (uint32_t)BAN_SET : ACT_REMOVE,
                       .members = &outcast->members[1], .member_count = 1);
    }
}

static struct message send_of(struct outcast *outcast)
{
    const struct id user = user_id(outcast);
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .sender = slice_of_text(outcast->name)};
    content_encode(&content, outcast->content);
    return REQUEST(SEND, send, .conversation = conversation_id(outcast),
                   message_id_make(caller_unix_ms(&outcast->user), outcast->requests, &user),
                   slice_of(outcast->content, content_size(&content)), outcast->level);
}

/* A session, or the check that a node's shell makes before a user's other requests. */
static struct message entry_of(struct outcast *outcast)
{
    const struct id device = id_of_name(ID_DEVICE, slice_of_text(outcast->name));
    if (random_chance(&outcast->random, 500)) {
        return REQUEST(DEVICES_READ, devices_read, .user = user_id(outcast), .caller = device);
    }
    return REQUEST(SYNC, sync, user_id(outcast), device, outcast->step, .has_waited = true);
}

static struct message attempt_of(struct outcast *outcast)
{
    static const uint32_t levels[] = {0,
                                      CONSISTENCY_ONE,
                                      CONSISTENCY_ONE,
                                      CONSISTENCY_LOCAL_ONE,
                                      CONSISTENCY_TWO,
                                      CONSISTENCY_LOCAL_QUORUM,
                                      CONSISTENCY_QUORUM,
                                      CONSISTENCY_ALL};
    outcast->level = levels[random_under(&outcast->random, sizeof levels / sizeof *levels)];
    outcast->requests++;
    if (outcast->loss == LOSS_SUSPENDED) {
        return entry_of(outcast);
    }
    const uint64_t drawn = random_under(&outcast->random, 6);
    if (drawn == 0) {
        return REQUEST(TYPING, typing, .conversation = conversation_id(outcast),
                       .from = slice_of_text(outcast->name));
    }
    if (drawn == 1 && outcast->loss != LOSS_BLOCKED) {
        return REQUEST(MEMBERS_READ, members_read, conversation_id(outcast),
                       .consistency = outcast->level);
    }
    return send_of(outcast);
}

/* ---- checks ---- */

/* Too few replicas were running at any time during the request. While the ring changes, each host
 * has its own idea of who they are. */
static bool had_no_quorum(const struct outcast *outcast)
{
    const struct world *world = outcast->world;
    if (world->rings != nullptr) {
        return false;
    }
    const bool is_of_user = outcast->loss == LOSS_SUSPENDED;
    const struct id plain = is_of_user ? user_id(outcast) : conversation_id(outcast);
    const struct id id = world_id(world, &plain);
    const uint64_t token =
        token_of_partition(is_of_user ? PARTITION_USER : PARTITION_CONVERSATION, &id);
    const struct replica_set *replicas = placement_replicas(world->topology, token);
    unsigned running = 0;
    for (unsigned i = 0; i < replicas->count; i++) {
        const uint16_t host = replicas->node[i];
        running += outcast->down_life[host] != world->hosts[host]->life + 1;
    }
    return running < consistency_quorum(world->topology, replicas);
}

/* A badly wrong clock may let a late copy undo the loss. A disk that is replaced without a rebuild
 * keeps only what the model reads back. */
static bool loss_holds(const struct outcast *outcast)
{
    const struct world *world = outcast->world;
    return outcast->step > STEP_LOSS && !world->has_wild_clocks &&
           (!world->plan.loses_host || world->plan.has_rebuild);
}

static void service_check(struct outcast *outcast)
{
    const char *type = message_type_name(outcast->type);
    const char *level =
        outcast->level == 0 ? "no level" : consistency_name((enum consistency)outcast->level);
    if (loss_holds(outcast)) {
        findings_add(&outcast->world->findings, "%s is %s, but served: %s, %s", outcast->name,
                     loss_names[outcast->loss], type, level);
    } else if (had_no_quorum(outcast)) {
        findings_add(&outcast->world->findings, "%s is served without a quorum: %s, %s",
                     outcast->name, type, level);
    }
}

/* ---- rounds ---- */

static void round_begin(struct outcast *outcast)
{
    outcast->rounds++;
    outcast->step = STEP_CREATE;
    outcast->loss = (enum loss)random_under(&outcast->random, LOSSES);
    (void)snprintf(outcast->owner, sizeof outcast->owner, "warden%u", outcast->rounds);
    (void)snprintf(outcast->name, sizeof outcast->name, "outcast%u", outcast->rounds);
    outcast->members[0].name = slice_of_text(outcast->owner);
    outcast->members[1].name = slice_of_text(outcast->name);
    if (outcast->loss == LOSS_BLOCKED) {
        const size_t size = pair_name(outcast->members[0].name, outcast->members[1].name,
                                      (uint8_t *)outcast->conversation);
        outcast->conversation[size] = '\0';
    } else {
        (void)snprintf(outcast->conversation, sizeof outcast->conversation, "ward%u",
                       outcast->rounds);
    }
}

static void step_run(void *context, uint64_t argument);

static void step_schedule(struct outcast *outcast)
{
    schedule_after(&outcast->world->schedule,
                   1 + random_exponential(&outcast->random, PAUSE_MEAN_US), step_run, outcast, 0);
}

static bool is_backends_step(const struct outcast *outcast)
{
    return outcast->step == STEP_CREATE || outcast->step == STEP_LOSS;
}

/* A backend's call that fails ends the round, so that no outcome is in doubt. */
static void step_answered(void *context, const struct message *answer)
{
    struct outcast *outcast = context;
    const bool is_served =
        answer != nullptr && (answer->type != MESSAGE_STATUS || answer->status.error == COLUMBA_OK);
    const bool is_backends = is_backends_step(outcast);
    if (is_served && !is_backends) {
        service_check(outcast);
    }
    outcast->step++;
    if (outcast->step == STEPS || (is_backends && !is_served)) {
        round_begin(outcast);
    }
    step_schedule(outcast);
}

static void step_run(void *context, uint64_t argument)
{
    (void)argument;
    struct outcast *outcast = context;
    const struct world *world = outcast->world;
    if (world->is_calm || world->is_over) {
        return;
    }
    const struct message request = outcast->step == STEP_CREATE ? creation_of(outcast)
                                   : outcast->step == STEP_LOSS ? loss_of(outcast)
                                                                : attempt_of(outcast);
    outcast->type = request.type;
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        outcast->down_life[i] = world->hosts[i]->state == HOST_DOWN ? world->hosts[i]->life + 1 : 0;
    }
    caller_call(is_backends_step(outcast) ? &outcast->backend : &outcast->user,
                (uint16_t)random_under(&outcast->random, world->plan.node_count), &request,
                CALL_TIMEOUT_US, step_answered, outcast);
}

struct id outcast_identity(const struct outcast *outcast, uint32_t endpoint)
{
    if (outcast == nullptr || endpoint != outcast->user.endpoint) {
        return (struct id){{0}};
    }
    const struct id user = user_id(outcast);
    return world_id(outcast->world, &user);
}

struct outcast *outcast_create(struct world *world, uint32_t first_endpoint)
{
    if (!world_has(world, EXTRA_OUTCAST) || world->plan.climate != CLIMATE_FOUL) {
        return nullptr;
    }
    struct outcast *outcast = calloc(1, sizeof *outcast);
    COLUMBA_ASSERT(outcast != nullptr);
    outcast->world = world;
    random_stream(&outcast->random, world->options.seed, STREAM_OUTCAST);
    caller_init(&outcast->backend, world, first_endpoint, 0);
    caller_init(&outcast->user, world, first_endpoint + 1, 0);
    round_begin(outcast);
    step_schedule(outcast);
    return outcast;
}

void outcast_destroy(struct outcast *outcast)
{
    if (outcast != nullptr) {
        caller_clear(&outcast->backend);
        caller_clear(&outcast->user);
        free(outcast);
    }
}
