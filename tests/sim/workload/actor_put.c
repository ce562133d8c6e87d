/* Reacting to messages, pinning them, and deleting them for oneself: one attempt each, of messages
 * that anybody sent. */
#include "tests/sim/workload/actor.h"

#include <stdlib.h>

#include "base/assert.h"
#include "proto/change.h"
#include "tests/sim/workload/pushes.h"

struct putting {
    struct actor *actor;
    struct model_message *message;
    struct model_put *put;
    bool is_quorum;
};

static enum columba_error error_of(const struct message *answer)
{
    return answer == NULL || answer->type != MESSAGE_STATUS ? COLUMBA_OK : answer->status.error;
}

static void put_done(void *context, const struct message *answer)
{
    struct putting *putting = context;
    struct actor *actor = putting->actor;
    const struct model *model = actor->world->model;
    uint64_t now_us = world_now_us(actor->world);
    enum columba_error error = error_of(answer);
    model_change_end(&putting->put->change, actor_outcome(answer), putting->is_quorum, now_us);
    bool is_excused = (error == ERR_MESSAGE_DELETED && putting->message->deletion.is_asked) ||
                      ((error == ERR_MESSAGE_EXPIRED || error == ERR_UNKNOWN_MESSAGE) &&
                       model_may_be_over(model, putting->message, now_us)) ||
                      (error == ERR_CLOCK_AHEAD && actor->uses_library) ||
                      error == ERR_TOO_MANY_PINS;
    if (!is_excused) {
        actor_check_refusal(actor, "a reaction, a pin or a hiding", answer);
    }
    free(putting);
    actor_is_done(actor);
}

static uint32_t kind_draw(struct actor *actor)
{
    static const uint32_t kinds[] = {CHANGE_REACTION, CHANGE_REACTION, CHANGE_PIN, CHANGE_HIDING};
    return kinds[random_under(&actor->changes, sizeof kinds / sizeof kinds[0])];
}

void actor_put(struct actor *actor, uint32_t conversation)
{
    struct model_message *message = actor_recent_message(actor, &actor->changes, conversation);
    if (message == NULL || message->is_imported || message->has_rival || message->other != NULL) {
        actor_is_done(actor);
        return;
    }
    const struct model *model = actor->world->model;
    uint32_t kind = kind_draw(actor);
    bool takes_back = random_chance(&actor->changes, 300);
    /* Of a reaction its mark: flags, then a text nobody else writes. */
    uint8_t mark[9] = {0};
    uint64_t number = actor->bodies++;
    memcpy(mark + 1, &number, sizeof number);
    struct slice value = slice_of(mark + 1, kind == CHANGE_REACTION && !takes_back ? 8 : 0);
    if (kind == CHANGE_PIN && !takes_back) {
        value = slice_of("\1", 1);
    }
    struct putting *putting = malloc(sizeof *putting);
    COLUMBA_ASSERT(putting != NULL);
    uint32_t level = actor_level(actor);
    *putting = (struct putting){
        .actor = actor,
        .message = message,
        .put = model_put_add(message, kind, actor->user, value, world_now_us(actor->world)),
        .is_quorum = model_level_is_quorum(actor->world->model, level),
    };
    struct message request = {.type = MESSAGE_CHANGE};
    request.change = (struct message_change){
        .conversation = model->conversations[conversation].id,
        .message = message->id,
        .change = actor_message_id(actor),
        .kind = kind == CHANGE_PIN && takes_back ? CHANGE_UNPIN : kind,
        .actor = slice_of_text(model->users[actor->user].name),
        .content = slice_of(mark, kind == CHANGE_REACTION && !takes_back ? sizeof mark : 0),
        .consistency = level,
    };
    model_change_begin(&putting->put->change, world_now_us(actor->world));
    if (kind == CHANGE_HIDING) {
        pushes_delete(actor->world->pushes, actor->user, conversation, &message->id);
    }
    actor_ask_host(actor, &request, put_done, putting);
}
