/*
 * A user's newest conversations: the highest places (activity.h) of the inbox's rows, each
 * conversation once, in one row beside them. It makes the first pages of a long inbox cheap: they
 * are read by their keys, and not found by going through all rows.
 *
 * A join: of each conversation the highest place that was ever seen, and of these the highest
 * NEWEST_PLACES_MAX. What did not find room has that many above it, and they only rise. So whoever
 * writes a newest message into an inbox row writes its place here in the same batch, without a look
 * at what is there, and replicas with equal inbox rows have equal ones here.
 */
#ifndef COLUMBA_NODE_STORE_NEWEST_H
#define COLUMBA_NODE_STORE_NEWEST_H

#include "node/store/row/activity.h"

struct newest {
    uint32_t count;
    struct activity_place places[NEWEST_PLACES_MAX]; /* highest first */
};

/* With room for `max` places: tests lower it. */
void newest_add_limited(struct newest *newest, const struct activity_place *place, uint32_t max);
static inline void newest_add(struct newest *newest, const struct activity_place *place)
{
    newest_add_limited(newest, place, NEWEST_PLACES_MAX);
}
/* The place of an inbox row's newest message, if it has one. */
void newest_note(struct newest *newest, const struct packed_row *row);

/* What newest_write needs for so many places. */
static inline size_t newest_row_bytes(uint32_t count)
{
    return 17u + count * (size_t)ACTIVITY_PLACE_BYTES;
}
/* As a row of TABLE_NEWEST. */
struct slice newest_write(const struct newest *newest, uint8_t *buffer);
/* The places of such a row, one after the other; empty: none. */
struct slice newest_places(struct slice row);

#endif
