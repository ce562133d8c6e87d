/* Membership events, from the store's session to the application. Lists hold the lasting state. */
#include <stdlib.h>

#include "base/assert.h"
#include "client/store/chat/chat.h"

/* An application that never takes them must not grow. */
#define MEMBERSHIPS_MAX 64U

struct kept_membership {
    struct list link;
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
                                                 .message = {.from = "",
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
    struct list *oldest = memberships->waiting.next;
    list_remove(oldest);
    memberships->count--;
    return container_of(oldest, struct kept_membership, link);
}

void memberships_keep(struct columba_store *store, const struct columba_session_page *page)
{
    struct memberships *memberships = &store->memberships;
    for (size_t i = 0; i < page->count; i++) {
        struct kept_membership *kept =
            page->events[i].membership != NULL ? event_copy(&page->events[i]) : NULL;
        if (kept != NULL) {
            list_append(&memberships->waiting, &kept->link);
            memberships->count++;
        }
        if (memberships->count > MEMBERSHIPS_MAX) {
            free(oldest_take(memberships));
        }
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
