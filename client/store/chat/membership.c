/* Membership events, from the store's session to the application. Lists hold the lasting state. */
#include <stdlib.h>

#include "base/assert.h"
#include "client/store/chat/chat.h"

struct kept_membership {
    struct columba_session_event event;
    struct columba_membership membership;
    const char *users[]; /* followed by all texts */
};

static const char *text_append(char **end, const char *text)
{
    const size_t bytes = strlen(text) + 1;
    char *copy = memcpy(*end, text, bytes);
    *end += bytes;
    return copy;
}

/* NULL: no memory. */
static struct kept_membership *event_copy(const struct columba_session_event *event)
{
    const struct columba_membership *membership = event->membership;
    size_t bytes = sizeof(struct kept_membership) + strlen(event->name) + strlen(event->by) + 2;
    for (size_t i = 0; i < membership->user_count; i++) {
        bytes += sizeof(char *) + strlen(membership->users[i]) + 1;
    }
    struct kept_membership *kept = calloc(1, bytes);
    if (kept == NULL) {
        return NULL;
    }
    char *end = (char *)&kept->users[membership->user_count];
    for (size_t i = 0; i < membership->user_count; i++) {
        kept->users[i] = text_append(&end, membership->users[i]);
    }
    kept->membership = *membership;
    kept->membership.users = kept->users;
    kept->event = (struct columba_session_event){.type = event->type,
                                                 .conversation = event->conversation,
                                                 .is_own = event->is_own,
                                                 .message = {.id = event->message.id,
                                                             .from = "",
                                                             .body = "",
                                                             .media_url = "",
                                                             .problem_text = "",
                                                             .envelope = &call_no_envelope},
                                                 .membership = &kept->membership};
    kept->event.name = text_append(&end, event->name);
    kept->event.by = text_append(&end, event->by);
    COLUMBA_ASSERT(end <= (char *)kept + bytes);
    return kept;
}

static struct kept_membership *oldest_take(struct memberships *memberships)
{
    if (memberships->count == 0) {
        return NULL;
    }
    struct kept_membership *oldest = memberships->waiting[memberships->first];
    memberships->first = (memberships->first + 1) % MEMBERSHIPS_MAX;
    memberships->count--;
    return oldest;
}

void memberships_keep(struct columba_store *store, const struct columba_session_page *page)
{
    struct memberships *memberships = &store->memberships;
    for (size_t i = 0; i < page->count; i++) {
        struct kept_membership *kept =
            page->events[i].membership != NULL ? event_copy(&page->events[i]) : NULL;
        if (kept == NULL) {
            continue;
        }
        if (memberships->count == MEMBERSHIPS_MAX) {
            free(oldest_take(memberships));
        }
        memberships->waiting[(memberships->first + memberships->count) % MEMBERSHIPS_MAX] = kept;
        memberships->count++;
    }
}

void memberships_clear(struct columba_store *store)
{
    while (columba_store_next_membership(store) != NULL) {
    }
}

const struct columba_session_event *columba_store_next_membership(struct columba_store *store)
{
    if (store == NULL) {
        return NULL;
    }
    struct memberships *memberships = &store->memberships;
    free(memberships->taken);
    memberships->taken = oldest_take(memberships);
    return memberships->taken != NULL ? &memberships->taken->event : NULL;
}
