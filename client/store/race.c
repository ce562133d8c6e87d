#include "client/store/race.h"

#include "base/assert.h"

void race_begin(struct race *race, struct list *races, const struct id *conversation)
{
    COLUMBA_ASSERT(conversation == NULL || !id_is_zero(conversation));
    race_end(race);
    race->conversation = conversation != NULL ? *conversation : (struct id){{0}};
    race->is_lost = false;
    race->count = 0;
    list_append(races, &race->link);
}

void race_end(struct race *race)
{
    if (race->link.next != NULL) {
        list_remove(&race->link);
    }
}

bool race_has(const struct race *race, const struct race_change *first, const struct id *last)
{
    COLUMBA_ASSERT(race->count <= RACE_CHANGES_MAX);
    for (uint32_t i = 0; i < race->count; i++) {
        const struct race_change *change = &race->changes[i];
        if (change->kind == first->kind && id_equal(&change->conversation, &first->conversation) &&
            id_compare(&change->message, &first->message) >= 0 &&
            id_compare(&change->message, last) <= 0) {
            return true;
        }
    }
    return false;
}

static bool reads_history(const struct race *race, const struct id *conversation)
{
    return !id_is_zero(&race->conversation) &&
           (conversation == NULL || id_equal(&race->conversation, conversation));
}

static void race_report(struct race *race, const struct race_change *change)
{
    const bool is_affected = change->kind == RACE_HISTORY
                                 ? reads_history(race, &change->conversation)
                                 : !reads_history(race, NULL);
    if (!is_affected || race->is_lost || race_has(race, change, &change->message)) {
        return;
    }
    if (race->count == RACE_CHANGES_MAX) {
        race->is_lost = true;
        return;
    }
    race->changes[race->count] = *change;
    race->count++;
}

void races_report(struct list *races, const struct race_change *change)
{
    COLUMBA_ASSERT(change->kind != RACE_SETTINGS || id_is_zero(&change->message));
    list_for_each(link, races)
    {
        race_report(container_of(link, struct race, link), change);
    }
}

void races_lose_history(struct list *races, const struct id *conversation)
{
    list_for_each(link, races)
    {
        struct race *race = container_of(link, struct race, link);
        if (reads_history(race, conversation)) {
            race->is_lost = true;
        }
    }
}
