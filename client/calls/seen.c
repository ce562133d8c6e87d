#include "client/calls/seen.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

/* Of one generation at first; they double as it fills. */
#define SLOTS_MIN 32u

static uint64_t hash_of(const struct seen *seen, const struct message_sync_event *event)
{
    uint8_t bytes[2 * ID_BYTES + 1];
    uint8_t hash[crypto_shorthash_BYTES];
    memcpy(bytes, event->conversation.bytes, ID_BYTES);
    memcpy(bytes + ID_BYTES, event->message.bytes, ID_BYTES);
    bytes[2 * ID_BYTES] = (uint8_t)event->kind;
    crypto_shorthash(hash, bytes, sizeof(bytes), seen->key);
    uint64_t number = bytes_get_u64_be(hash);
    return number != 0 ? number : 1;
}

static bool set_find(const struct seen_set *set, uint64_t hash, uint32_t *out_slot)
{
    uint32_t slot = (uint32_t)hash & (set->size - 1);
    while (set->slots[slot] != 0 && set->slots[slot] != hash) {
        slot = (slot + 1) & (set->size - 1);
    }
    *out_slot = slot;
    return set->slots[slot] == hash;
}

static bool set_init(struct seen_set *set, uint32_t size)
{
    *set = (struct seen_set){.slots = calloc(size, sizeof(set->slots[0])), .size = size};
    return set->slots != NULL;
}

/* False: no memory, and nothing has changed. */
static bool set_grow(struct seen_set *set)
{
    struct seen_set larger;
    if (!set_init(&larger, 2 * set->size)) {
        return false;
    }
    for (uint32_t i = 0; i < set->size; i++) {
        uint32_t slot;
        if (set->slots[i] != 0 && !set_find(&larger, set->slots[i], &slot)) {
            larger.slots[slot] = set->slots[i];
            larger.count++;
        }
    }
    free(set->slots);
    *set = larger;
    return true;
}

bool seen_init(struct seen *seen)
{
    *seen = (struct seen){.key = {0}};
    crypto_shorthash_keygen(seen->key);
    return set_init(&seen->sets[0], SLOTS_MIN) && set_init(&seen->sets[1], SLOTS_MIN);
}

void seen_clear(struct seen *seen)
{
    free(seen->sets[0].slots);
    free(seen->sets[1].slots);
}

bool seen_has(const struct seen *seen, const struct message_sync_event *event)
{
    uint32_t slot;
    uint64_t hash = hash_of(seen, event);
    return set_find(&seen->sets[0], hash, &slot) || set_find(&seen->sets[1], hash, &slot);
}

/* The older generation gives way to a new one. */
static void sets_turn(struct seen *seen)
{
    struct seen_set older = seen->sets[1];
    seen->sets[1] = seen->sets[0];
    memset(older.slots, 0, older.size * sizeof(older.slots[0]));
    older.count = 0;
    seen->sets[0] = older;
}

void seen_forget(struct seen *seen)
{
    sets_turn(seen);
    sets_turn(seen);
}

void seen_add(struct seen *seen, const struct message_sync_event *event)
{
    struct seen_set *newer = &seen->sets[0];
    uint64_t hash = hash_of(seen, event);
    uint32_t slot;
    bool is_full = 2 * newer->count == newer->size;
    if (is_full && (newer->count == SEEN_MAX || !set_grow(newer))) {
        sets_turn(seen);
    }
    if (!set_find(newer, hash, &slot)) {
        newer->slots[slot] = hash;
        newer->count++;
    }
}

void seen_rest(struct seen *seen)
{
    struct seen_set small;
    if (seen->sets[0].count < SEEN_MIN || !set_init(&small, SLOTS_MIN)) {
        return;
    }
    free(seen->sets[1].slots);
    seen->sets[1] = seen->sets[0];
    seen->sets[0] = small;
}
