#include "tests/sim/workload/receipts.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/core/coordinator/messages/receipt.h"
#include "proto/happening.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/workload/channels.h"
#include "tests/sim/workload/listener.h"
#include "tests/sim/workload/pushes.h"

/* A node may just have forgotten the conversation's members, or be busy with something else. */
#define TRIES_MAX 5u
#define TOLD_US (1u * (uint64_t)MICROSECONDS_PER_SECOND)
#define CALL_US (10u * (uint64_t)MICROSECONDS_PER_SECOND)

struct receipts {
    struct world *world;
    struct caller caller;
    uint32_t turn; /* of the listeners */
    uint32_t tries;
    uint16_t host;
    bool is_read; /* or delivered */
    uint32_t conversation;
    uint32_t user; /* whose receipt it is */
    struct id up_to;
    uint32_t ask;
    struct message_delivered_mark mark;
};

struct receipts *receipts_create(struct world *world, uint32_t endpoint)
{
    struct receipts *receipts = calloc(1, sizeof *receipts);
    COLUMBA_ASSERT(receipts != NULL);
    receipts->world = world;
    caller_init(&receipts->caller, world, endpoint, 0);
    return receipts;
}

void receipts_destroy(struct receipts *receipts)
{
    if (receipts != NULL) {
        caller_clear(&receipts->caller);
        free(receipts);
    }
}

bool receipts_are_done(const struct receipts *receipts)
{
    return receipts->turn >= receipts->world->plan.listeners;
}

static struct listener *listener_of(const struct receipts *receipts)
{
    return receipts->world->listeners[receipts->turn];
}

/* A clock that was ahead leaves ids that nobody may mark yet. */
static const struct model_message *newest_known(const struct world *world,
                                                const struct model_conversation *conversation)
{
    uint64_t now_ms = UNIX_EPOCH_MS + world_now_us(world) / MICROSECONDS_PER_MS;
    for (uint32_t i = conversation->message_count; i > 0; i--) {
        const struct model_message *message = conversation->messages[i - 1];
        if (message->known_at_us != NEVER && message_id_unix_ms(&message->id) <= now_ms) {
            return message;
        }
    }
    return NULL;
}

/* A small group that the listener's user shares with somebody who can mark a message. */
static bool receipt_choose(struct receipts *receipts, uint32_t index)
{
    struct world *world = receipts->world;
    const struct model_conversation *conversation = &world->model->conversations[index];
    const struct model_message *newest = newest_known(world, conversation);
    uint32_t listening = listener_of(receipts)->user;
    const struct model_member *member = model_member(world->model, index, listening);
    bool is_small = conversation->member_count <= RECEIPT_MEMBERS_MAX &&
                    channel_asked_at_us(world, conversation) == NEVER;
    if (member == NULL || member->known_at_us == NEVER || newest == NULL || !is_small) {
        return false;
    }
    for (uint32_t i = 0; i < conversation->member_count; i++) {
        const struct model_member *other = &conversation->members[i];
        if (other->user != listening && other->known_at_us != NEVER) {
            receipts->conversation = index;
            receipts->user = other->user;
            receipts->up_to = newest->id;
            return true;
        }
    }
    return false;
}

static struct model_mark *mark_of(const struct receipts *receipts)
{
    struct model_member *member =
        model_member(receipts->world->model, receipts->conversation, receipts->user);
    return receipts->is_read ? &member->marker : &member->delivered;
}

static void ask(struct receipts *receipts);

static void turn_begin(struct receipts *receipts)
{
    for (; !receipts_are_done(receipts); receipts->turn++) {
        const struct model *model = receipts->world->model;
        for (uint32_t i = 0; i < model->conversation_count; i++) {
            if (receipt_choose(receipts, i)) {
                receipts->tries = 0;
                receipts->is_read = receipts->turn % 2 == 1;
                listener_stay(listener_of(receipts), true);
                ask(receipts);
                return;
            }
        }
    }
}

static void turn_end(struct receipts *receipts)
{
    listener_stay(listener_of(receipts), false);
    receipts->turn++;
    turn_begin(receipts);
}

static void look(void *context, uint64_t argument)
{
    struct receipts *receipts = context;
    (void)argument;
    struct world *world = receipts->world;
    const struct model *model = world->model;
    const struct listener_receipt expected = {
        .kind = receipts->is_read ? HAPPENED_READ : HAPPENED_DELIVERED,
        .conversation = model->conversations[receipts->conversation].id,
        .message = receipts->up_to,
        .user = model->users[receipts->user].id};
    /* Who is still told what was, is told of no receipts: one that is complete by a quorum of the
     * logs goes on to read the others. */
    bool is_behind = !listener_of(receipts)->is_complete || listener_of(receipts)->is_filled;
    if (is_behind && world->findings.count == 0) { /* else it may be so for ever */
        receipts->tries = 0;
    }
    if (listener_heard(listener_of(receipts), &expected)) {
        turn_end(receipts);
    } else if (receipts->tries < TRIES_MAX) {
        ask(receipts);
    } else {
        findings_add(&world->findings,
                     "a device of user %u listens, and is not told that user %u %s",
                     listener_of(receipts)->user, receipts->user,
                     receipts->is_read ? "has read" : "has got a message");
        turn_end(receipts);
    }
}

static void asked(void *context, const struct message *answer)
{
    struct receipts *receipts = context;
    struct world *world = receipts->world;
    uint64_t now_us = world_now_us(world);
    if (actor_outcome(answer) == OUTCOME_DONE) {
        struct model_member *member =
            model_member(world->model, receipts->conversation, receipts->user);
        model_mark_known(mark_of(receipts), &receipts->up_to, now_us);
        if (receipts->is_read) {
            model_mark_known(&member->read_up_to, &receipts->up_to, now_us);
        }
    } else if (actor_outcome(answer) == OUTCOME_REFUSED) {
        model_mark_refused(mark_of(receipts), receipts->ask);
    }
    schedule_after(&world->schedule, TOLD_US, look, receipts, 0);
}

static void ask(struct receipts *receipts)
{
    const struct model *model = receipts->world->model;
    const struct model_user *user = &model->users[receipts->user];
    const struct id *conversation = &model->conversations[receipts->conversation].id;
    struct message request = {.type = MESSAGE_MARK_DELIVERED};
    receipts->tries++;
    receipts->ask = model_mark_asked(mark_of(receipts), &receipts->up_to);
    if (receipts->is_read) {
        pushes_read(receipts->world->pushes, receipts->user, receipts->conversation,
                    &receipts->up_to);
        request.type = MESSAGE_MARK_READ;
        request.mark_read = (struct message_mark_read){.user = user->id,
                                                       .name = slice_of_text(user->name),
                                                       .conversation = *conversation,
                                                       .up_to = receipts->up_to,
                                                       .consistency = CONSISTENCY_QUORUM};
    } else {
        receipts->mark = (struct message_delivered_mark){.conversation = *conversation,
                                                         .up_to = receipts->up_to};
        request.mark_delivered = (struct message_mark_delivered){.user = user->id,
                                                                 .name = slice_of_text(user->name),
                                                                 .marks = &receipts->mark,
                                                                 .mark_count = 1,
                                                                 .consistency = CONSISTENCY_QUORUM};
    }
    receipts->host = (uint16_t)((receipts->host + 1u) % receipts->world->plan.node_count);
    caller_call(&receipts->caller, receipts->host, &request, CALL_US, asked, receipts);
}

void receipts_start(struct receipts *receipts)
{
    receipts->turn = 0;
    turn_begin(receipts);
}
