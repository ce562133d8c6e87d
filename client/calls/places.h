/*
 * Where a device is in the logs that it follows: what its cursor, which is opaque to callers, says.
 */
#ifndef COLUMBA_CLIENT_PLACES_H
#define COLUMBA_CLIENT_PLACES_H

#include <stdbool.h>

#include "proto/message.h"

struct places {
    struct message_position positions[POSITIONS_MAX];
    uint32_t count;
};

/* Whose a cursor is. That of another device would confirm what this one was never given. */
struct id places_owner(const struct id *user, const struct id *device);

size_t places_size(const struct places *places);
/* Writes places_size bytes. */
void places_encode(const struct places *places, struct id owner, uint8_t *out_bytes);
/* False: it is no cursor, or another owner's. */
bool places_decode(struct slice cursor, struct id owner, struct places *out_places);

/* An answer says where the device is in the user's log, and in that of the channel that it is of:
 * what is known of other channels stays, the latest first, as far as there is room. The nodes keep
 * it too, but a little later. */
void places_move(struct places *places, const struct message_sync_events *answer);

#endif
