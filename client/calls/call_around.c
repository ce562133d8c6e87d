/* columba_history around a message or a time: what is older and what is newer, asked side by side
 * and put together. */
#include "client/core/answer.h"
#include "client/runtime/library.h"

enum side { SIDE_OLDER, SIDE_NEWER, SIDE_COUNT };

struct around {
    struct message_history_read sides[SIDE_COUNT];
    struct columba_history_page pages[SIDE_COUNT];
    uint32_t asked;
    uint32_t left;
    bool oldest_first;
};

/* The first page's end leads on in the order that was asked for. */
static void around_finish(struct columba_future *future)
{
    const struct around *around = future->state;
    enum side first = around->oldest_first ? SIDE_OLDER : SIDE_NEWER;
    const struct columba_history_page *before = &around->pages[first];
    const struct columba_history_page *behind = &around->pages[SIDE_COUNT - 1 - first];
    struct columba_message *messages =
        call_allocate(future, before->count + behind->count + 1, sizeof(messages[0]));
    if (messages == NULL) {
        return;
    }
    size_t count = 0;
    for (size_t i = before->count; i > 0; i--) {
        messages[count++] = before->messages[i - 1];
    }
    for (size_t i = 0; i < behind->count; i++) {
        messages[count++] = behind->messages[i];
    }
    future->result_kind = RESULT_HISTORY;
    future->result.history = (struct columba_history_page){.messages = messages,
                                                           .count = count,
                                                           .more = behind->more,
                                                           .next = behind->next,
                                                           .more_back = before->more,
                                                           .back = before->next};
    future_done(future);
}

static void side_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct around *around = future->state;
    if (call_part_ok(part) &&
        call_history_fill(future, &part->request.message.history_read, &answer->history,
                          &around->pages[part->index]) &&
        --around->left == 0) {
        around_finish(future);
    }
}

static void side_ask(struct columba_future *future, struct part *part)
{
    struct around *around = future->state;
    part->index = around->asked++;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_HISTORY_READ, .history_read = around->sides[part->index]};
    call_route(part, PARTITION_CONVERSATION, &around->sides[part->index].conversation);
    call_submit(future, part);
}

void call_around_submit(struct columba_future *future, const struct message_history_read *read,
                        const struct id *middle)
{
    struct around *around = call_allocate(future, 1, sizeof(*around));
    if (around == NULL) {
        return;
    }
    uint32_t limit = read->limit == 0 ? ANSWER_HISTORY_ROWS_DEFAULT : read->limit;
    limit = limit < SIDE_COUNT ? SIDE_COUNT : limit;
    *around = (struct around){
        .sides = {*read, *read}, .left = SIDE_COUNT, .oldest_first = read->oldest_first};
    /* Bounds are exclusive: the message itself is the newest of the older ones. */
    around->sides[SIDE_OLDER].before = call_id_beside(*middle, 1);
    around->sides[SIDE_OLDER].oldest_first = false;
    around->sides[SIDE_OLDER].limit = limit - limit / 2;
    around->sides[SIDE_NEWER].after = *middle;
    around->sides[SIDE_NEWER].oldest_first = true;
    around->sides[SIDE_NEWER].limit = limit / 2;
    future->state = around;
    call_parts_begin(future, SIDE_COUNT, side_done, side_ask);
}
