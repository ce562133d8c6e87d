/*
 * The most frequent ids of a stream, in fixed memory: the Space-Saving algorithm (Metwally, Agrawal
 * and El Abbadi, 2005). An id with more than 1/HOT_KEYS_SLOTS of all weight is always in the table.
 * Counts are lower bounds, so an even load never shows a hot id.
 */
#ifndef COLUMBA_NODE_SHELL_HOT_KEYS_H
#define COLUMBA_NODE_SHELL_HOT_KEYS_H

#include "base/id.h"

/* Small enough to search linearly. */
#define HOT_KEYS_SLOTS 128U

struct hot_key {
    struct id id;
    double count; /* since the id took its slot */
    double bytes;
    double inherited; /* the weight of the ids that it displaced */
};

struct hot_keys {
    struct hot_key slots[HOT_KEYS_SLOTS];
};

void hot_keys_add(struct hot_keys *keys, const struct id *id, double count, double bytes);
/* Multiplies all weights by the factor, so that old traffic fades. */
void hot_keys_decay(struct hot_keys *keys, double factor);
/* Orders the slots by count, the highest first. */
void hot_keys_sort(struct hot_keys *keys);

#endif
