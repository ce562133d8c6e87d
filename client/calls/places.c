#include "client/calls/places.h"

#include <string.h>

#include "base/cursor.h"

#define FORMAT 3u
#define POSITION_BYTES (ID_BYTES + 8u + 8u + 4u + ID_BYTES)

struct id places_owner(const struct id *user, const struct id *device)
{
    struct id owner;
    for (size_t i = 0; i < ID_BYTES; i++) {
        owner.bytes[i] = user->bytes[i] ^ device->bytes[i];
    }
    return owner;
}

size_t places_size(const struct places *places)
{
    return 1 + ID_BYTES + places->count * POSITION_BYTES;
}

void places_encode(const struct places *places, struct id owner, uint8_t *out_bytes)
{
    struct writer writer = writer_of(out_bytes, places_size(places));
    writer_u8(&writer, FORMAT);
    writer_id(&writer, &owner);
    for (uint32_t i = 0; i < places->count; i++) {
        writer_id(&writer, &places->positions[i].host);
        writer_u64(&writer, places->positions[i].incarnation);
        writer_u64(&writer, places->positions[i].sequence);
        writer_u32(&writer, places->positions[i].skip);
        writer_id(&writer, &places->positions[i].channel);
    }
}

bool places_decode(struct slice cursor, struct id owner, struct places *out_places)
{
    struct reader reader = reader_of(cursor);
    struct places places = {.count = 0};
    uint8_t format = reader_u8(&reader);
    const struct id named = reader_id(&reader);
    if (format != FORMAT || !id_equal(&named, &owner)) {
        return false;
    }
    while (reader_left(&reader) > 0 && places.count < POSITIONS_MAX) {
        struct message_position *position = &places.positions[places.count++];
        position->host = reader_id(&reader);
        position->incarnation = reader_u64(&reader);
        position->sequence = reader_u64(&reader);
        position->skip = reader_u32(&reader);
        position->channel = reader_id(&reader);
    }
    if (reader.failed || reader_left(&reader) > 0) {
        return false;
    }
    *out_places = places;
    return true;
}

static bool is_told(const struct message_sync_events *answer, const struct id *channel)
{
    for (uint32_t i = 0; i < answer->position_count; i++) {
        if (id_equal(&answer->positions[i].channel, channel)) {
            return true;
        }
    }
    return false;
}

void places_move(struct places *places, const struct message_sync_events *answer)
{
    const struct places known = *places;
    memcpy(places->positions, answer->positions,
           answer->position_count * sizeof(places->positions[0]));
    places->count = answer->position_count;
    for (uint32_t i = 0; i < known.count && places->count < POSITIONS_MAX; i++) {
        const struct message_position *position = &known.positions[i];
        if (!id_is_zero(&position->channel) && !is_told(answer, &position->channel)) {
            places->positions[places->count++] = *position;
        }
    }
}
