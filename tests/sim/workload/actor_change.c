/* Editing and deleting: one's own messages, with retries; others' messages, which only the owner
 * may delete. */
#include "tests/sim/workload/actor.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/limits.h"
#include "proto/change.h"
#include "tests/sim/workload/pushes.h"

#define ATTEMPTS_MAX 4u
#define TRIES_MAX 8u /* to find a message of one's own */
#define NEIGHBOURS_MAX 60u
#define BACKOFF_MIN_US 10000u
#define BACKOFF_MAX_US 1500000u
#define DELETIONS_PERMILLE 300u
#define WRONG_PERMILLE 100u

struct changing {
    struct actor *actor;
    uint32_t conversation;
    struct model_message *message;
    struct model_edit *edit;     /* NULL: a deletion, or what must be refused */
    struct model_change *change; /* the edit's or the message's deletion; NULL: must be refused */
    struct id id;
    uint32_t level;
    uint32_t attempts_left;
    bool was_deleted; /* known when the attempt began */
};

static void attempt(struct changing *changing);

static void attempt_again(void *context, uint64_t argument)
{
    (void)argument;
    attempt(context);
}

static enum columba_error error_of(const struct message *answer)
{
    return answer == NULL || answer->type != MESSAGE_STATUS ? COLUMBA_OK : answer->status.error;
}

/* The library had its time from a node that was further behind than records are kept, weeks outside
 * of this world. Once it has the right one, its edit looks like an old retry. */
static bool looks_outlived(const struct changing *changing)
{
    const struct world *world = changing->actor->world;
    return changing->edit != NULL && changing->actor->uses_library &&
           message_id_unix_ms(&changing->id) + world->plan.core.records_kept_ms / 2 <
               UNIX_EPOCH_MS + changing->change->asked_at_us / MICROSECONDS_PER_MS;
}

static void check_refusal(const struct changing *changing, const struct message *answer)
{
    struct actor *actor = changing->actor;
    enum columba_error error = error_of(answer);
    bool is_done = actor_outcome(answer) == OUTCOME_DONE;
    bool may_be_over =
        model_may_be_over(actor->world->model, changing->message, world_now_us(actor->world));
    if (changing->change == NULL) {
        if (is_done) {
            findings_add(&actor->world->findings, "a change of somebody else's message was done");
        }
        if (error == ERR_NOT_THE_SENDER) {
            return;
        }
    }
    if (is_done && changing->edit != NULL && changing->was_deleted) {
        findings_add(&actor->world->findings, "an edit of a deleted message was done");
    }
    bool may_be_deleted = changing->edit != NULL && changing->message->deletion.is_asked;
    /* Later it is gone for good. */
    bool is_over = (error == ERR_MESSAGE_EXPIRED || error == ERR_UNKNOWN_MESSAGE) && may_be_over;
    bool is_outlived = error == ERR_INVALID && looks_outlived(changing);
    if (!(error == ERR_MESSAGE_DELETED && may_be_deleted) && !is_over && !is_outlived) {
        actor_check_refusal(actor, "a change", answer);
    }
}

static void attempt_done(void *context, const struct message *answer)
{
    struct changing *changing = context;
    struct actor *actor = changing->actor;
    enum model_outcome outcome = actor_outcome(answer);
    check_refusal(changing, answer);
    if (changing->change != NULL) {
        bool holds = model_level_is_quorum(actor->world->model, changing->level);
        model_change_end(changing->change, outcome, holds, world_now_us(actor->world));
    }
    bool wants_again = random_chance(&actor->changes, outcome == OUTCOME_DONE ? 100 : 800);
    if (changing->change == NULL || changing->attempts_left == 0 || !wants_again) {
        free(changing);
        actor_is_done(actor);
        return;
    }
    schedule_after(&actor->world->schedule,
                   random_between(&actor->changes, BACKOFF_MIN_US, BACKOFF_MAX_US), attempt_again,
                   changing, 0);
}

static void attempt(struct changing *changing)
{
    struct actor *actor = changing->actor;
    const struct model *model = actor->world->model;
    const struct model_edit *edit = changing->edit;
    uint64_t now_us = world_now_us(actor->world);
    struct message request = {.type = MESSAGE_CHANGE};
    request.change = (struct message_change){
        .conversation = model->conversations[changing->conversation].id,
        .message = changing->message->id,
        .change = changing->id,
        .kind = edit != NULL ? CHANGE_EDIT : CHANGE_DELETION,
        .actor = slice_of_text(model->users[actor->user].name),
        .content = edit != NULL ? slice_of(edit->content, edit->content_size) : slice_of(NULL, 0),
        .consistency = changing->level,
    };
    changing->attempts_left--;
    changing->was_deleted =
        changing->message->deletion.is_asked && changing->message->deletion.known_at_us < now_us;
    if (changing->change != NULL) {
        model_change_begin(changing->change, now_us);
    }
    if (changing->change != NULL && edit == NULL) {
        pushes_delete(actor->world->pushes, UINT32_MAX, changing->conversation,
                      &changing->message->id);
    }
    actor_ask(actor, &request, attempt_done, changing);
}

/* It is known, of one body alone, and was not imported. */
static bool may_change(const struct model_message *message)
{
    return message->known_at_us != NEVER && !message->is_imported && !message->has_rival &&
           message->other == NULL;
}

/* NULL: none was found. */
static struct model_message *message_choose(struct actor *actor, uint32_t conversation, bool is_own)
{
    for (unsigned i = 0; i < TRIES_MAX; i++) {
        struct model_message *message = actor_recent_message(actor, &actor->changes, conversation);
        if (message != NULL && (message->sender == actor->user) == is_own && may_change(message)) {
            return message;
        }
    }
    return NULL;
}

/* Its newest own message next to a deleted one, so that there are runs of them; NULL: none is. */
static struct model_message *neighbour_choose(const struct actor *actor, uint32_t index)
{
    const struct model_conversation *conversation = &actor->world->model->conversations[index];
    struct model_message *const *messages = conversation->messages;
    for (uint32_t i = conversation->message_count, left = NEIGHBOURS_MAX; i > 2 && left > 0;
         i--, left--) {
        struct model_message *message = messages[i - 2];
        if (message->sender == actor->user && may_change(message) && !message->deletion.is_asked &&
            (messages[i - 1]->deletion.is_asked || messages[i - 3]->deletion.is_asked)) {
            return message;
        }
    }
    return NULL;
}

static void edit_begin(struct changing *changing)
{
    struct actor *actor = changing->actor;
    uint8_t buffer[ACTOR_CONTENT_MAX_BYTES];
    const struct id *place = &actor->world->model->conversations[changing->conversation].id;
    struct slice content = actor_edit_write(actor, place, &changing->message->id, buffer);
    changing->edit =
        model_edit_add(changing->message, &changing->id, content, world_now_us(actor->world));
    changing->change = &changing->edit->change;
}

void actor_change(struct actor *actor, uint32_t conversation)
{
    bool is_wrong = random_chance(&actor->changes, WRONG_PERMILLE);
    bool is_deletion = random_chance(&actor->changes, DELETIONS_PERMILLE);
    struct model_message *message =
        is_deletion && !is_wrong ? neighbour_choose(actor, conversation) : NULL;
    if (message == NULL) {
        message = message_choose(actor, conversation, !is_wrong);
    }
    if (message == NULL) {
        actor_is_done(actor);
        return;
    }
    struct changing *changing = malloc(sizeof *changing);
    COLUMBA_ASSERT(changing != NULL);
    *changing = (struct changing){
        .actor = actor,
        .conversation = conversation,
        .message = message,
        .id = actor_message_id(actor),
        .level = actor_level(actor),
        .attempts_left = 1 + (uint32_t)random_under(&actor->changes, ATTEMPTS_MAX),
    };
    /* The first member owns the conversation, and may delete what others sent. */
    bool is_owner = actor->world->model->conversations[conversation].members[0].user == actor->user;
    if (is_wrong ? is_owner : is_deletion) {
        changing->change = &message->deletion;
    } else if (!is_wrong) {
        edit_begin(changing);
    }
    attempt(changing);
}
