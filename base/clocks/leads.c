#include "base/clocks/leads.h"

#include "base/assert.h"

struct id leads_find(const struct leads *leads, uint64_t key)
{
    const struct lead *set = leads->sets[key % LEADS_SETS];
    for (unsigned i = 0; i < LEADS_WAYS; i++) {
        if (set[i].key == key) {
            return set[i].value;
        }
    }
    return (struct id){{0}};
}

static struct lead *entry_choose(struct lead *set, uint64_t key)
{
    struct lead *lowest = &set[0];
    for (unsigned i = 0; i < LEADS_WAYS; i++) {
        if (set[i].key == key) {
            return &set[i];
        }
        if (id_compare(&set[i].value, &lowest->value) < 0) {
            lowest = &set[i];
        }
    }
    return lowest;
}

void leads_note(struct leads *leads, uint64_t key, const struct id *value, uint64_t from_ms,
                uint64_t until_ms)
{
    COLUMBA_ASSERT(from_ms <= until_ms);
    const uint64_t value_ms = message_id_unix_ms(value);
    if (value_ms < from_ms || value_ms > until_ms) {
        return;
    }
    struct lead *set = leads->sets[key % LEADS_SETS];
    for (unsigned i = 0; i < LEADS_WAYS; i++) {
        if (message_id_unix_ms(&set[i].value) > until_ms) {
            set[i].value = (struct id){{0}};
        }
    }
    struct lead *entry = entry_choose(set, key);
    if (id_compare(value, &entry->value) > 0) {
        *entry = (struct lead){.key = key, .value = *value};
    }
}
