#include "tests/sim/workload/pushes.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/core/state.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/workload/channels.h"
#include "tests/sim/model/model.h"

#define DEVICE "phone"
#define TIMEOUT_US (5u * MICROSECONDS_PER_SECOND)
#define PAUSE_MEAN_US 100000u

struct woken {
    struct id message;
    uint32_t user;
};

struct pushes {
    struct world *world;
    struct caller caller;
    struct random random;
    uint32_t next; /* the user whose device is being made known */
    bool has_rejected;
    uint64_t *known_at_us; /* by user; NEVER: its device is not known */
    struct woken *woken;
    uint32_t woken_count;
    uint32_t woken_capacity;
};

struct pushes *pushes_create(struct world *world, uint32_t endpoint)
{
    if (!world->plan.core.wakes_devices) {
        return NULL;
    }
    struct pushes *pushes = calloc(1, sizeof *pushes);
    COLUMBA_ASSERT(pushes != NULL);
    pushes->world = world;
    caller_init(&pushes->caller, world, endpoint, 0);
    random_stream(&pushes->random, world->options.seed, STREAM_PUSHES);
    pushes->known_at_us = malloc(world->model->user_count * sizeof(uint64_t));
    COLUMBA_ASSERT(pushes->known_at_us != NULL);
    for (uint32_t i = 0; i < world->model->user_count; i++) {
        pushes->known_at_us[i] = NEVER;
    }
    return pushes;
}

void pushes_destroy(struct pushes *pushes)
{
    if (pushes != NULL) {
        caller_clear(&pushes->caller);
        free(pushes->known_at_us);
        free(pushes->woken);
        free(pushes);
    }
}

bool pushes_is_done(const struct pushes *pushes)
{
    return pushes == NULL || pushes->next == pushes->world->plan.user_count;
}

static void device_make(void *context, uint64_t argument);

static void device_made(void *context, const struct message *answer)
{
    struct pushes *pushes = context;
    struct world *world = pushes->world;
    if (actor_outcome(answer) == OUTCOME_DONE) {
        pushes->known_at_us[pushes->next++] = world_now_us(world);
    }
    if (!pushes_is_done(pushes)) {
        schedule_after(&world->schedule, 1 + random_exponential(&pushes->random, PAUSE_MEAN_US),
                       device_make, pushes, 0);
    }
}

static void device_make(void *context, uint64_t argument)
{
    struct pushes *pushes = context;
    struct world *world = pushes->world;
    (void)argument;
    if (world->is_over) {
        return;
    }
    const struct message request = {
        .type = MESSAGE_DEVICE_SET,
        .device_set = {.user = slice_of_text(world->model->users[pushes->next].name),
                       .device = slice_of_text(DEVICE),
                       .push_token = slice_of_text(world->model->users[pushes->next].name),
                       .consistency = CONSISTENCY_QUORUM}};
    uint16_t host = (uint16_t)random_under(&pushes->random, world->plan.node_count);
    caller_call(&pushes->caller, host, &request, TIMEOUT_US, device_made, pushes);
}

void pushes_start(struct pushes *pushes)
{
    if (pushes != NULL) {
        device_make(pushes, 0);
    }
}

static void notice_add(struct pushes *pushes, uint32_t user, const struct id *message)
{
    if (pushes->woken_count == pushes->woken_capacity) {
        pushes->woken_capacity = 1024 + 2 * pushes->woken_capacity;
        pushes->woken = realloc(pushes->woken, pushes->woken_capacity * sizeof *pushes->woken);
        COLUMBA_ASSERT(pushes->woken != NULL);
    }
    pushes->woken[pushes->woken_count++] = (struct woken){*message, user};
}

bool pushes_take(struct pushes *pushes, const struct push_target *target)
{
    struct id id = id_of_name(ID_USER, target->user);
    uint32_t user = model_user_by_id(pushes->world->model, &id);
    if (user == UINT32_MAX || !slice_equal(target->device, slice_of_text(DEVICE))) {
        findings_add(&pushes->world->findings, "a device is woken that nobody has");
        return true;
    }
    notice_add(pushes, user, &target->message);
    if (pushes->has_rejected || user + 1 != pushes->next || !pushes_is_done(pushes)) {
        return true;
    }
    pushes->has_rejected = true;
    pushes->known_at_us[user] = NEVER;
    pushes->next = user;
    schedule_after(&pushes->world->schedule, 1 + random_exponential(&pushes->random, PAUSE_MEAN_US),
                   device_make, pushes, 0);
    return false;
}

/* A node that is down, or still reads its outbox back, may have an entry too. */
static bool is_pending(const struct world *world, const struct id *conversation,
                       const struct id *message)
{
    const struct id place = world_id(world, conversation);
    for (uint32_t i = 0; i < world->plan.node_count; i++) {
        const struct host *host = world->hosts[i];
        if (host->core == NULL || outbox_may_have(&host->core->outbox, &place, message) ||
            outbox_has_push(&host->core->outbox, &place, message)) {
            return true;
        }
    }
    return false;
}

/* Every device catches up in the end. That excuses no push which the nodes had given up before. */
void pushes_confirm(struct pushes *pushes, uint32_t user, const struct id *conversation,
                    const struct id *message)
{
    if (pushes != NULL && is_pending(pushes->world, conversation, message)) {
        notice_add(pushes, user, message);
    }
}

void pushes_read(struct pushes *pushes, uint32_t user, uint32_t conversation,
                 const struct id *up_to)
{
    if (pushes == NULL) {
        return;
    }
    const struct model_conversation *in = &pushes->world->model->conversations[conversation];
    for (uint32_t i = 0; i < in->message_count && id_compare(&in->messages[i]->id, up_to) <= 0;
         i++) {
        pushes_confirm(pushes, user, &in->id, &in->messages[i]->id);
    }
}

void pushes_delete(struct pushes *pushes, uint32_t user, uint32_t conversation,
                   const struct id *message)
{
    if (pushes == NULL) {
        return;
    }
    const struct model_conversation *in = &pushes->world->model->conversations[conversation];
    for (uint32_t i = 0; i < in->member_count; i++) {
        if (user == UINT32_MAX || user == in->members[i].user) {
            pushes_confirm(pushes, in->members[i].user, &in->id, message);
        }
    }
}

static int woken_compare(const void *a, const void *b)
{
    const struct woken *first = a;
    const struct woken *second = b;
    int order = id_compare(&first->message, &second->message);
    return order != 0 ? order : (first->user > second->user) - (first->user < second->user);
}

static bool is_woken(const struct pushes *pushes, const struct id *message, uint32_t user)
{
    const struct woken wanted = {*message, user};
    return pushes->woken_count > 0 && bsearch(&wanted, pushes->woken, pushes->woken_count,
                                              sizeof wanted, woken_compare) != NULL;
}

/* In a channel whoever is mentioned by name, as long as something is left of the message. */
static bool wakes(const struct world *world, const struct model_conversation *in,
                  const struct model_message *message, uint32_t user)
{
    return channel_asked_at_us(world, in) == NEVER ||
           (message->lifetime_s == 0 && model_mentions(world->model, message, user));
}

static void message_check(const struct pushes *pushes, const struct model_conversation *in,
                          const struct model_message *message, uint64_t *dropped)
{
    if (message->known_at_us == NEVER || message->is_imported || message->has_rival ||
        message->other != NULL) {
        return;
    }
    for (uint32_t i = 0; i < in->member_count; i++) {
        const struct model_member *member = &in->members[i];
        if (member->user != message->sender && wakes(pushes->world, in, message, member->user) &&
            member->known_at_us < message->asked_at_us &&
            pushes->known_at_us[member->user] < message->asked_at_us &&
            !is_woken(pushes, &message->id, member->user)) {
            if (*dropped > 0) {
                --*dropped;
                return;
            }
            char text[ID_TEXT_BYTES];
            id_to_text(&message->id, text);
            findings_add(&pushes->world->findings,
                         "%s has neither confirmed nor was woken for %s in %s",
                         pushes->world->model->users[member->user].name, text, in->name);
            return;
        }
    }
}

void pushes_check(const struct pushes *pushes, uint64_t dropped)
{
    if (pushes == NULL) {
        return;
    }
    const struct world *world = pushes->world;
    if (pushes->woken_count > 0) {
        qsort(pushes->woken, pushes->woken_count, sizeof *pushes->woken, woken_compare);
    }
    for (uint32_t i = 0; i < world->model->conversation_count; i++) {
        const struct model_conversation *conversation = &world->model->conversations[i];
        for (uint32_t k = 0; k < conversation->message_count; k++) {
            message_check(pushes, conversation, conversation->messages[k], &dropped);
        }
    }
}
