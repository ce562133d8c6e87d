#include "tools/import/name_index.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define NAMES_FIRST 512u

void name_index_init(struct name_index *index, struct arena *arena)
{
    *index = (struct name_index){.arena = arena};
}

void name_index_clear(struct name_index *index)
{
    free((void *)index->names);
    free(index->slots.all);
    *index = (struct name_index){0};
}

static bool is_name(const void *entry, const void *name)
{
    return strcmp(*(const char *const *)entry, name) == 0;
}

static uint32_t *slot_of(const struct name_index *index, const char *name)
{
    return slots_find(&index->slots, (const void *)index->names, sizeof(*index->names), is_name,
                      name, (uint32_t)XXH3_64bits(name, strlen(name)));
}

static bool grow(struct name_index *index)
{
    uint32_t capacity = index->capacity ? index->capacity * 2 : NAMES_FIRST;
    if (capacity > SLOTS_ENTRIES_MAX) {
        return false;
    }
    struct slots slots = {.count = slots_needed(capacity)};
    slots.all = calloc(slots.count, sizeof(*slots.all));
    const char **names = realloc((void *)index->names, capacity * sizeof(*names));
    if (names) {
        index->names = names;
    }
    if (!slots.all || !names) {
        free(slots.all);
        return false;
    }
    free(index->slots.all);
    index->slots = slots;
    index->capacity = capacity;
    for (uint32_t i = 0; i < index->count; i++) {
        *slot_of(index, index->names[i]) = i + 1;
    }
    return true;
}

bool name_index_add(struct name_index *index, const char *name, uint32_t *out_number)
{
    if (index->count == index->capacity && !grow(index)) {
        return false;
    }
    uint32_t *slot = slot_of(index, name);
    if (*slot == 0) {
        struct slice copy;
        if (arena_copy(index->arena, slice_of(name, strlen(name) + 1), &copy) != 0) {
            return false;
        }
        index->names[index->count] = (const char *)copy.data;
        *slot = ++index->count;
    }
    *out_number = *slot - 1;
    return true;
}
