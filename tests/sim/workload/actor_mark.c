/* What moves without a message: delivered marks, and what users choose for a conversation. */
#include "tests/sim/workload/actor.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"

struct marking {
    struct actor *actor;
    uint32_t conversation;
    struct message_delivered_mark mark;
    uint32_t ask;
    bool is_quorum;
};

static struct marking *marking_create(struct actor *actor, uint32_t conversation, uint32_t level)
{
    struct marking *marking = calloc(1, sizeof *marking);
    COLUMBA_ASSERT(marking != NULL);
    marking->actor = actor;
    marking->conversation = conversation;
    marking->is_quorum = model_level_is_quorum(actor->world->model, level);
    return marking;
}

static void marking_end(struct marking *marking, const char *what, const struct message *answer)
{
    struct actor *actor = marking->actor;
    actor_check_refusal(actor, what, answer);
    free(marking);
    actor_is_done(actor);
}

static struct model_member *member_of(const struct marking *marking)
{
    return model_member(marking->actor->world->model, marking->conversation, marking->actor->user);
}

static void delivered(void *context, const struct message *answer)
{
    struct marking *marking = context;
    struct model_mark *mark = &member_of(marking)->delivered;
    enum model_outcome outcome = actor_outcome(answer);
    if (outcome == OUTCOME_REFUSED) {
        model_mark_refused(mark, marking->ask);
    } else if (outcome == OUTCOME_DONE && marking->is_quorum) {
        model_mark_known(mark, &marking->mark.up_to, world_now_us(marking->actor->world));
    }
    marking_end(marking, "a delivery", answer);
}

void actor_mark_delivered(struct actor *actor, uint32_t conversation)
{
    const struct model_message *message = actor_known_message(actor, conversation);
    if (message == NULL) {
        actor_is_done(actor);
        return;
    }
    struct model *model = actor->world->model;
    uint32_t level = actor_level(actor);
    struct marking *marking = marking_create(actor, conversation, level);
    marking->mark = (struct message_delivered_mark){
        .conversation = model->conversations[conversation].id, .up_to = message->id};
    marking->ask = model_mark_asked(&member_of(marking)->delivered, &message->id);
    struct message request = {.type = MESSAGE_MARK_DELIVERED};
    request.mark_delivered =
        (struct message_mark_delivered){.user = model->users[actor->user].id,
                                        .name = slice_of_text(model->users[actor->user].name),
                                        .marks = &marking->mark,
                                        .mark_count = 1,
                                        .consistency = level};
    actor_ask_host(actor, &request, delivered, marking);
}

static void muted(void *context, const struct message *answer)
{
    struct marking *marking = context;
    model_choice_end(member_of(marking), marking->ask, actor_outcome(answer),
                     world_now_us(marking->actor->world));
    marking_end(marking, "a choice", answer);
}

/* Each time until another moment and with another draft, so that it is known whose choice is read;
 * archived and pinned by the bits of its number (model_reads.c). */
void actor_mute(struct actor *actor, uint32_t conversation)
{
    struct model *model = actor->world->model;
    struct marking *marking = marking_create(actor, conversation, CONSISTENCY_QUORUM);
    struct model_member *member = member_of(marking);
    uint64_t until_ms = member->choice_count + 1u;
    marking->ask = model_choice_asked(member, until_ms, world_now_us(actor->world));
    uint8_t draft[1 + sizeof until_ms] = {0}; /* not sealed */
    bytes_put_u64_be(draft + 1, until_ms);
    struct message request = {.type = MESSAGE_INBOX_SET};
    request.inbox_set =
        (struct message_inbox_set){.user = model->users[actor->user].id,
                                   .conversation = model->conversations[conversation].id,
                                   .choices = INBOX_CHOICE_MUTED | INBOX_CHOICE_ARCHIVED |
                                              INBOX_CHOICE_PINNED | INBOX_CHOICE_DRAFT,
                                   .muted_until_ms = until_ms,
                                   .is_archived = (until_ms & 1) != 0,
                                   .is_pinned = (until_ms & 2) != 0,
                                   .draft = slice_of(draft, sizeof draft),
                                   .consistency = CONSISTENCY_QUORUM};
    actor_ask_host(actor, &request, muted, marking);
}
