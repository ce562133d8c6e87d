#include "tests/sim/workload/pests.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "node/store/row/activity.h"
#include "proto/content.h"
#include "proto/pair.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/host/host.h"

#define TIMEOUT_US (4u * (uint64_t)MICROSECONDS_PER_SECOND)
#define PAUSE_MEAN_US 50000u
#define MINUTE_US (60u * (uint64_t)MICROSECONDS_PER_SECOND)
#define DEVICE "pager"
#define NAME_BYTES 24u

enum step {
    STEP_DEVICE,
    STEP_ASK,
    STEP_CREATE,
    STEP_GREET,
    STEP_APART,
    STEP_NOT_IN_MAIN,
    STEP_ACCEPT,
    STEP_ACCEPTED,
    STEP_BLOCK,
    STEP_PESTER,
    STEP_TRAP,
    STEP_REOPEN, /* the user creates a named direct conversation */
    STEP_PESTER_THERE,
    STEP_ALLOW,
    STEP_FLOOD,
    STEPS
};

struct round {
    char user[NAME_BYTES];
    char pest[NAME_BYTES];
    char direct[NAME_MAX_BYTES + 1];
    enum step step;
    bool may_block_late; /* an attempt to block may still come through */
    uint32_t flooded;    /* messages that the host has taken … */
    uint64_t flood_us;   /* … since then, */
    uint64_t crashes;    /* … in this life of its */
};

struct pests {
    struct world *world;
    struct caller caller;
    struct random random;
    struct round round;
    uint32_t rounds;
    uint16_t host;
    bool is_busy;
};

static void round_begin(struct pests *pests)
{
    struct round *round = &pests->round;
    *round = (struct round){.step = STEP_DEVICE};
    pests->rounds++;
    snprintf(round->user, NAME_BYTES, "pestered%u", pests->rounds);
    snprintf(round->pest, NAME_BYTES, "pest%u", pests->rounds);
    pair_name(slice_of_text(round->user), slice_of_text(round->pest), (uint8_t *)round->direct);
}

struct pests *pests_create(struct world *world, uint32_t endpoint)
{
    if (!world->plan.has_pests) {
        return NULL;
    }
    struct pests *pests = calloc(1, sizeof *pests);
    COLUMBA_ASSERT(pests != NULL);
    pests->world = world;
    caller_init(&pests->caller, world, endpoint, 0);
    random_stream(&pests->random, world->options.seed, STREAM_PESTS);
    round_begin(pests);
    return pests;
}

void pests_destroy(struct pests *pests)
{
    if (pests != NULL) {
        caller_clear(&pests->caller);
        free(pests);
    }
}

bool pests_are_done(const struct pests *pests)
{
    return pests == NULL || !pests->is_busy;
}

/* ---- what has to hold ---- */

static void demand(struct pests *pests, bool holds, const char *otherwise)
{
    if (!holds) {
        findings_add(&pests->world->findings, "%s, step %u: %s", pests->round.user,
                     (unsigned)pests->round.step, otherwise);
    }
}

bool pests_take_push(struct pests *pests, const struct push_target *target)
{
    if (pests == NULL || !slice_equal(target->device, slice_of_text(DEVICE))) {
        return false;
    }
    bool is_now = slice_equal(target->user, slice_of_text(pests->round.user));
    demand(pests, !is_now || pests->round.step >= STEP_ACCEPT, "a message request wakes a device");
    return true;
}

/* True, of these three: the step is over. */
static bool inbox_check(struct pests *pests, const struct message_inbox *page)
{
    enum step step = pests->round.step;
    if (step == STEP_APART && page->row_count == 0) {
        return false; /* it is on its way */
    }
    demand(pests, page->row_count == (step == STEP_NOT_IN_MAIN ? 0 : 1),
           "the conversation is on the wrong list");
    demand(pests, page->row_count == 0 || page->rows[0].is_request == (step != STEP_ACCEPTED),
           "it is not a message request just until it is accepted");
    return true;
}

static bool flood_check(struct pests *pests, const struct message_status *status)
{
    struct round *round = &pests->round;
    if (status->error != COLUMBA_OK ||
        round->crashes != pests->world->hosts[pests->host]->crashes) {
        demand(pests, status->error != ERR_NOT_ALLOWED || round->may_block_late,
               "who was let in again is refused");
        demand(pests, status->error != ERR_RATE_LIMITED || status->retry_after_ms > 0,
               "it is not said how long to wait");
        return true;
    }
    uint64_t earned_us = MINUTE_US + world_now_us(pests->world) - round->flood_us;
    bool is_within = round->flooded++ <= PESTS_SENDS_PER_MIN * earned_us / MINUTE_US;
    demand(pests, is_within, "a flood is not stopped");
    return !is_within;
}

static bool status_check(struct pests *pests, const struct message_status *status)
{
    struct round *round = &pests->round;
    bool is_done = status->error == COLUMBA_OK, is_refused = status->error == ERR_NOT_ALLOWED;
    if (round->step == STEP_FLOOD) {
        return flood_check(pests, status);
    }
    if (round->step == STEP_PESTER || round->step == STEP_TRAP ||
        round->step == STEP_PESTER_THERE) {
        demand(pests, !is_done, "who is blocked gets through");
    } else {
        demand(pests, !is_refused, "who is not blocked is refused");
    }
    round->may_block_late |= round->step == STEP_BLOCK && status->outcome_unknown;
    return is_done || is_refused;
}

/* ---- the story ---- */

static void turn(void *context, uint64_t argument);

static void answered(void *context, const struct message *answer)
{
    static const struct message_status silence = {.error = ERR_TIMEOUT, .outcome_unknown = true};
    struct pests *pests = context;
    struct round *round = &pests->round;
    bool is_over = answer != NULL && answer->type == MESSAGE_INBOX
                       ? inbox_check(pests, &answer->inbox)
                       : status_check(pests, answer == NULL ? &silence : &answer->status);
    if (is_over && ++round->step == STEPS) {
        round_begin(pests);
    }
    pests->is_busy = false;
    uint64_t pause_us = round->flooded > 0 ? 0 : random_exponential(&pests->random, PAUSE_MEAN_US);
    schedule_after(&pests->world->schedule, 1 + pause_us, turn, pests, 0);
}

static void ask(struct pests *pests, const struct message *request)
{
    caller_call(&pests->caller, pests->host, request, TIMEOUT_US, answered, pests);
}

static void device_ask(struct pests *pests)
{
    ask(pests, &(struct message){.type = MESSAGE_DEVICE_SET,
                                 .device_set = {.user = slice_of_text(pests->round.user),
                                                .device = slice_of_text(DEVICE),
                                                .push_token = slice_of_text(pests->round.user)}});
}

static void rule_ask(struct pests *pests)
{
    const struct round *round = &pests->round;
    static const uint32_t rules[STEPS] = {
        [STEP_ASK] = CONTACT_ASKS, [STEP_BLOCK] = CONTACT_BLOCKED, [STEP_ALLOW] = CONTACT_ALLOWED};
    const char *other = round->step == STEP_ASK ? "" : round->pest;
    ask(pests, &(struct message){.type = MESSAGE_CONTACT_SET,
                                 .contact_set = {.user = slice_of_text(round->user),
                                                 .other = slice_of_text(other),
                                                 .rule = rules[round->step]}});
}

static void create_ask(struct pests *pests)
{
    const struct round *round = &pests->round;
    const struct message_member member = {slice_of_text(round->user)};
    const char *name = round->step == STEP_TRAP ? round->pest : round->direct;
    ask(pests, &(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                                 .conversation_create = {.name = slice_of_text(name),
                                                         .members = &member,
                                                         .member_count = 1,
                                                         .by = slice_of_text(round->pest)}});
}

static void reopen_ask(struct pests *pests)
{
    const struct slice user = slice_of_text(pests->round.user);
    const struct message_member member = {slice_of_text(pests->round.pest)};
    ask(pests,
        &(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                          .conversation_create = {
                              .name = user, .members = &member, .member_count = 1, .by = user}});
}

static void send_ask(struct pests *pests)
{
    uint8_t bytes[128];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = caller_unix_ms(&pests->caller),
                                    .sender = slice_of_text(pests->round.pest),
                                    .body = slice_of_text("buy")};
    const struct id sender = id_of_name(ID_USER, content.sender);
    content_encode(&content, bytes);
    struct message request = {.type = MESSAGE_SEND};
    const char *name =
        pests->round.step == STEP_PESTER_THERE ? pests->round.user : pests->round.direct;
    request.send.conversation = id_of_name(ID_CONVERSATION, slice_of_text(name));
    request.send.message =
        message_id_make(content.created_at_ms, random_under(&pests->random, UINT32_MAX), &sender);
    request.send.content = slice_of(bytes, content_size(&content));
    ask(pests, &request);
}

/* What has to be there is looked for among all: other lists may pass it over while replicas differ
 * (node/store/row/activity.h). */
static void inbox_ask(struct pests *pests)
{
    struct message request = {.type = MESSAGE_INBOX_READ};
    request.inbox_read.user = id_of_name(ID_USER, slice_of_text(pests->round.user));
    request.inbox_read.list = pests->round.step == STEP_NOT_IN_MAIN ? ACTIVITY_MAIN : ACTIVITY_ALL;
    ask(pests, &request);
}

static void accept_ask(struct pests *pests)
{
    struct message request = {.type = MESSAGE_INBOX_SET};
    request.inbox_set.user = id_of_name(ID_USER, slice_of_text(pests->round.user));
    request.inbox_set.conversation =
        id_of_name(ID_CONVERSATION, slice_of_text(pests->round.direct));
    request.inbox_set.choices = INBOX_CHOICE_ACCEPTED;
    ask(pests, &request);
}

static void (*const story[STEPS])(struct pests *pests) = {
    [STEP_DEVICE] = device_ask, [STEP_ASK] = rule_ask,       [STEP_CREATE] = create_ask,
    [STEP_GREET] = send_ask,    [STEP_APART] = inbox_ask,    [STEP_NOT_IN_MAIN] = inbox_ask,
    [STEP_ACCEPT] = accept_ask, [STEP_ACCEPTED] = inbox_ask, [STEP_BLOCK] = rule_ask,
    [STEP_PESTER] = send_ask,   [STEP_TRAP] = create_ask,    [STEP_ALLOW] = rule_ask,
    [STEP_FLOOD] = send_ask,    [STEP_REOPEN] = reopen_ask,  [STEP_PESTER_THERE] = send_ask,
};

static void turn(void *context, uint64_t argument)
{
    struct pests *pests = context;
    struct round *round = &pests->round;
    struct world *world = pests->world;
    (void)argument;
    if (world->is_calm || world->is_over) {
        return;
    }
    if (round->flooded == 0) {
        pests->host = (uint16_t)random_under(&pests->random, world->plan.node_count);
        round->flood_us = world_now_us(world);
        round->crashes = world->hosts[pests->host]->crashes;
    }
    pests->is_busy = true;
    story[round->step](pests);
}

void pests_start(struct pests *pests)
{
    if (pests != NULL) {
        turn(pests, 0);
    }
}
