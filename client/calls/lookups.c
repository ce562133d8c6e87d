#include "client/calls/lookups.h"

/* That one page has under way at once. */
#define LOOKUPS_MAX 64u

enum lookup_kind { LOOKUP_NAME, LOOKUP_MESSAGE, LOOKUP_PRESENCE };

struct lookup {
    enum lookup_kind kind;
    struct session_item *item; /* of a name or a message */
    struct watched_user *user; /* of a presence */
};

static uint32_t lookups_count(const struct lookups *lookups)
{
    return 2 * lookups->item_count + lookups->watched->count;
}

static struct lookup lookup_at(const struct lookups *lookups, uint32_t number)
{
    uint32_t count = lookups->item_count;
    if (number >= 2 * count) {
        return (struct lookup){.kind = LOOKUP_PRESENCE,
                               .user = &lookups->watched->users[number - 2 * count]};
    }
    return (struct lookup){.kind = number < count ? LOOKUP_NAME : LOOKUP_MESSAGE,
                           .item = &lookups->items[number % count]};
}

static bool is_needed(struct columba_client *client, const struct lookup *lookup)
{
    switch (lookup->kind) {
    case LOOKUP_NAME:
        return name_cache_find(client, &lookup->item->event.conversation) == NULL;
    case LOOKUP_MESSAGE:
        return lookup->item->row == NULL && !id_is_zero(&lookup->item->subject);
    case LOOKUP_PRESENCE:
        break;
    }
    return watched_user_is_due(lookup->user, library_now(client));
}

static void question_make(struct columba_future *future, const struct lookup *lookup,
                          struct part *part)
{
    const struct lookups *lookups = future->state;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    if (lookup->kind == LOOKUP_PRESENCE) {
        watched_user_ask(lookup->user, library_now(future->client), part);
        return;
    }
    const struct session_item *item = lookup->item;
    const struct id *conversation = &item->event.conversation;
    if (lookup->kind == LOOKUP_NAME) {
        part->request.message =
            (struct message){.type = MESSAGE_CONVERSATION_GET,
                             .conversation_get = {.conversation = *conversation, .only_row = true}};
    } else {
        part->request.message =
            (struct message){.type = MESSAGE_HISTORY_READ,
                             .history_read = {.conversation = *conversation,
                                              .after = call_id_beside(item->subject, -1),
                                              .before = call_id_beside(item->subject, 1),
                                              .limit = 1,
                                              .reader = lookups->reader,
                                              .consistency = COLUMBA_CONSISTENCY_QUORUM}};
    }
    call_route(part, PARTITION_CONVERSATION, conversation);
}

static void lookup_next(struct columba_future *future, struct part *part)
{
    struct lookups *lookups = future->state;
    while (lookups->next < lookups_count(lookups) && !future->is_done) {
        part->index = lookups->next++;
        const struct lookup lookup = lookup_at(lookups, part->index);
        if (is_needed(future->client, &lookup)) {
            lookups->under_way++;
            question_make(future, &lookup, part);
            call_submit(future, part);
            return;
        }
    }
}

/* `answer`: NULL if there is none. */
static void answer_take(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct lookups *lookups = future->state;
    const struct lookup lookup = lookup_at(lookups, part->index);
    switch (lookup.kind) {
    case LOOKUP_NAME:
        if (answer != NULL) {
            name_cache_put(future->client, &answer->conversation.conversation,
                           answer->conversation.name);
        }
        break;
    case LOOKUP_MESSAGE:
        if (!call_part_ok(part)) {
            break;
        }
        lookup.item->is_gone = answer->history.row_count == 0;
        if (!lookup.item->is_gone) {
            (void)session_item_row_set(future, lookup.item, &answer->history.rows[0]);
        }
        break;
    case LOOKUP_PRESENCE:
        if (answer != NULL) {
            watched_user_hear(lookup.user, &answer->presence);
        }
        break;
    }
}

static void end_if_all_came(struct columba_future *future)
{
    const struct lookups *lookups = future->state;
    if (!future->is_done && lookups->under_way == 0) {
        lookups->done(future);
    }
}

static void lookup_answered(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct lookups *lookups = future->state;
    lookups->under_way--;
    answer_take(part, answer);
    lookup_next(future, part);
    end_if_all_came(future);
}

void lookups_begin(struct columba_future *future)
{
    uint32_t count = lookups_count(future->state);
    call_parts_begin(future, count < LOOKUPS_MAX ? count : LOOKUPS_MAX, lookup_answered,
                     lookup_next);
    end_if_all_came(future);
}
