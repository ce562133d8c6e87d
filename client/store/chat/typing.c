#include <stdio.h>

#include "client/store/internal.h"

/* Who is writing now: signals, good for ten seconds, and never in the file. */

#define TYPING_MS 10000u
/* What is told of their writing so soon after a message is about that one: it was overtaken. */
#define OVERTAKEN_MS 1500u

static void typing_ring(struct alarm *alarm)
{
    struct typing *typing = container_of(alarm, struct typing, alarm);
    struct columba_store *store = container_of(typing, struct columba_store, typing);
    uint64_t now_ms = library_now(store->client), due_ms = UINT64_MAX;
    for (unsigned i = 0; i < TYPING_MAX; i++) {
        struct typist *typist = &typing->typists[i];
        if (typist->until_ms <= now_ms) {
            typist->until_ms = 0;
        } else if (typist->until_ms < due_ms) {
            due_ms = typist->until_ms;
        }
    }
    if (due_ms != UINT64_MAX) {
        alarm_set(store->client, alarm, due_ms - now_ms);
    }
    store_changed(store);
}

void typing_begin(struct columba_store *store)
{
    alarm_init(&store->typing.alarm, typing_ring);
}

/* Theirs, or the one that ends first. */
static struct typist *place_of(struct typing *typing, const struct id *conversation,
                               const char *name)
{
    struct typist *place = &typing->typists[0];
    for (unsigned i = 0; i < TYPING_MAX; i++) {
        struct typist *typist = &typing->typists[i];
        if (id_equal(&typist->conversation, conversation) && strcmp(typist->name, name) == 0) {
            return typist;
        }
        place = typist->until_ms < place->until_ms ? typist : place;
    }
    return place;
}

void typing_heard(struct columba_store *store, const struct id *conversation, const char *name,
                  bool is_writing)
{
    uint64_t now_ms = library_now(store->client);
    struct typist *typist = place_of(&store->typing, conversation, name);
    bool is_known =
        id_equal(&typist->conversation, conversation) && strcmp(typist->name, name) == 0;
    if (!is_known && !is_writing && typist->until_ms > 0) {
        return; /* all places are taken by others, who do write */
    }
    if (!is_known) {
        *typist = (struct typist){.conversation = *conversation};
        snprintf(typist->name, sizeof(typist->name), "%s", name);
    }
    if (!is_writing) {
        typist->until_ms = 0;
        typist->spoke_ms = now_ms;
        return;
    }
    if (typist->spoke_ms > 0 && now_ms < typist->spoke_ms + OVERTAKEN_MS) {
        return;
    }
    bool was_writing = typist->until_ms > 0;
    typist->until_ms = now_ms + TYPING_MS;
    if (list_is_empty(&store->typing.alarm.link)) {
        alarm_set(store->client, &store->typing.alarm, TYPING_MS);
    }
    if (!was_writing) {
        store_changed(store);
    }
}

const char *typing_names(struct columba_store *store, struct columba_future *page,
                         const struct id *conversation)
{
    char names[TYPING_MAX * sizeof(store->typing.typists[0].name)];
    size_t size = 0;
    names[0] = '\0';
    for (unsigned i = 0; i < TYPING_MAX; i++) {
        const struct typist *typist = &store->typing.typists[i];
        if (typist->until_ms > 0 && id_equal(&typist->conversation, conversation)) {
            size += (size_t)snprintf(names + size, sizeof(names) - size, "%s%s",
                                     size > 0 ? ", " : "", typist->name);
        }
    }
    return size == 0 ? "" : call_copy(page, slice_of(names, size));
}
