#include "node/shell/monitor/hot_keys.h"

#include <stdlib.h>

/* A slot with less weight is freed. */
#define WEIGHT_MIN 0.05

static double weight_of(const struct hot_key *key)
{
    return key->count + key->inherited;
}

void hot_keys_add(struct hot_keys *keys, const struct id *id, double count, double bytes)
{
    struct hot_key *lightest = keys->slots;
    for (struct hot_key *key = keys->slots; key < keys->slots + HOT_KEYS_SLOTS; key++) {
        if (id_equal(&key->id, id)) {
            key->count += count;
            key->bytes += bytes;
            return;
        }
        if (weight_of(key) < weight_of(lightest)) {
            lightest = key;
        }
    }
    *lightest = (struct hot_key){*id, count, bytes, weight_of(lightest)};
}

void hot_keys_decay(struct hot_keys *keys, double factor)
{
    for (struct hot_key *key = keys->slots; key < keys->slots + HOT_KEYS_SLOTS; key++) {
        key->count *= factor;
        key->bytes *= factor;
        key->inherited *= factor;
        if (weight_of(key) < WEIGHT_MIN) {
            *key = (struct hot_key){0};
        }
    }
}

static int highest_first(const void *a, const void *b)
{
    const struct hot_key *left = a;
    const struct hot_key *right = b;
    return (left->count < right->count) - (left->count > right->count);
}

void hot_keys_sort(struct hot_keys *keys)
{
    qsort(keys->slots, HOT_KEYS_SLOTS, sizeof *keys->slots, highest_first);
}
