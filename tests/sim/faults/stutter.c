#include "tests/sim/faults/stutter.h"

#include <stdlib.h>

#include "base/assert.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"

#define PERIOD_US 400000U
#define PAUSE_US 300000U
#define PERIODS_PER_HOST 8U
#define BACKEND_MEAN_US 5000U
#define REJECTED_PERMILLE 100U

struct backend_call {
    struct host *host;
    uint64_t check_id;
    enum columba_error verdict;
};

static void pause_ends(void *context, uint64_t life)
{
    struct host *host = context;
    if (host->life == life) {
        host_resume(host);
    }
}

static void period_begins(void *context, uint64_t period)
{
    struct world *world = context;
    if (world->is_calm) {
        return;
    }
    const struct world_plan *plan = &world->plan;
    const uint64_t moves = plan->climate == CLIMATE_FOUL ? period / PERIODS_PER_HOST : 0;
    struct host *host = world->hosts[(plan->slow_host + moves) % plan->node_count];
    if (host->state == HOST_UP) {
        host_pause(host);
        schedule_after(&world->schedule, PAUSE_US, pause_ends, host, host->life);
    }
    schedule_after(&world->schedule, PERIOD_US, period_begins, world, period + 1);
}

void stutter_start(struct world *world)
{
    if (world->plan.has_stutter) {
        schedule_after(&world->schedule, PERIOD_US, period_begins, world, 0);
    }
}

struct id stutter_identity(const struct world *world, uint32_t endpoint,
                           const struct message *request)
{
    if (world->plan.has_stutter && request->type == MESSAGE_SEND) {
        for (uint32_t i = 0; i < world->plan.actor_count; i++) {
            if (world->actors[i]->agent.endpoint == endpoint) {
                return world_id(world, &world->model->users[world->actors[i]->user].id);
            }
        }
    }
    return (struct id){{0}};
}

/* NULL: no actor has sent it. */
static struct model_message *message_find(const struct world *world, const struct id *id)
{
    struct model_message *message = NULL;
    for (uint32_t i = 0; message == NULL && i < world->model->conversation_count; i++) {
        message = model_message(&world->model->conversations[i], id);
    }
    return message;
}

static void backend_responds(void *context, uint64_t life)
{
    struct backend_call *call = context;
    if (call->host->life == life) {
        struct input *input = host_input(call->host, INPUT_CHECKED, slice_of(NULL, 0));
        input->number = call->check_id;
        input->error = call->verdict;
    }
    free(call);
}

void stutter_backend_call(struct host *host, const struct check_subject *subject)
{
    struct model_message *message = message_find(host->world, &subject->message);
    if (message != NULL && !message->was_checked) {
        message->was_checked = true;
        message->is_rejected = random_chance(&host->random, REJECTED_PERMILLE);
    }
    struct backend_call *call = malloc(sizeof *call);
    COLUMBA_ASSERT(call != NULL);
    *call = (struct backend_call){.host = host, .check_id = subject->check_id};
    if (message != NULL && message->is_rejected) {
        call->verdict = ERR_REJECTED;
    }
    schedule_after(&host->world->schedule, random_exponential(&host->random, BACKEND_MEAN_US),
                   backend_responds, call, host->life);
}

static void finding_add(struct world *world, const struct model_message *message, const char *what)
{
    char id[ID_TEXT_BYTES];
    id_to_text(&message->id, id);
    findings_add(&world->findings, "message %s %s", id, what);
}

void stutter_send_ended(struct world *world, const struct message_send *send, bool was_hedged,
                        enum columba_error error)
{
    world->hedges.sends += was_hedged;
    world->hedges.acknowledged += was_hedged && error == COLUMBA_OK;
    world->hedges.rejected += was_hedged && error == ERR_REJECTED;
    if (!world->plan.has_stutter || error != COLUMBA_OK) {
        return;
    }
    const struct model_message *message = message_find(world, &send->message);
    if (message != NULL && (!message->was_checked || message->is_rejected)) {
        finding_add(world, message, "was acknowledged without the backend's consent");
    }
}

void stutter_check(struct world *world)
{
    for (uint32_t i = 0; i < world->model->conversation_count; i++) {
        const struct model_conversation *conversation = &world->model->conversations[i];
        for (uint32_t k = 0; k < conversation->message_count; k++) {
            const struct model_message *message = conversation->messages[k];
            if (message->is_rejected && message->known_at_us != NEVER) {
                finding_add(world, message, "is stored, although the backend rejected it");
            }
        }
    }
}
