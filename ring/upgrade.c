#include "ring/upgrade.h"

#include "base/assert.h"
#include "base/cursor.h"

static uint16_t lower(uint16_t a, uint16_t b)
{
    return a < b ? a : b;
}

static uint16_t higher(uint16_t a, uint16_t b)
{
    return a > b ? a : b;
}

bool formats_equal(const struct formats *a, const struct formats *b)
{
    return a->supported == b->supported && a->origin == b->origin && a->stored == b->stored &&
           a->active == b->active;
}

void formats_encode(const struct formats *formats, uint8_t out_bytes[FORMATS_BYTES])
{
    struct writer writer = writer_of(out_bytes, FORMATS_BYTES);
    writer_u16(&writer, formats->supported);
    writer_u16(&writer, formats->origin);
    writer_u16(&writer, formats->stored);
    writer_u16(&writer, formats->active);
}

struct formats formats_decode(struct slice bytes)
{
    struct reader reader = reader_of(bytes);
    struct formats formats = {.supported = reader_u16(&reader)};
    formats.origin = reader_u16(&reader);
    formats.stored = reader_u16(&reader);
    formats.active = reader_u16(&reader);
    const bool is_possible = !reader.failed && formats.origin >= STORED_FORMAT_MIN &&
                             formats.active >= STORED_FORMAT_MIN &&
                             formats.active <= formats.stored &&
                             formats.stored <= formats.supported;
    const uint16_t oldest = STORED_FORMAT_MIN;
    return is_possible ? formats : (struct formats){oldest, oldest, oldest, oldest};
}

struct upgrade_view upgrade_view_of(struct formats gossiped, bool is_alive,
                                    uint32_t peer_protocol_max)
{
    struct upgrade_view view = {
        .is_heard = true, .is_up = is_alive && peer_protocol_max != 0, .formats = gossiped};
    if (peer_protocol_max != 0 && peer_protocol_max < PROTOCOL_OF_FORMAT(gossiped.supported)) {
        view.formats.supported = (uint16_t)FORMAT_OF_PROTOCOL(peer_protocol_max);
    }
    return view;
}

uint32_t upgrade_blocker(uint16_t format, const struct upgrade_view *others, uint32_t count)
{
    uint32_t i = 0;
    while (i < count && others[i].is_up && others[i].formats.supported >= format) {
        i++;
    }
    return i;
}

/* A format that this release does not know is left to the next one. */
static uint16_t raised(uint16_t own, uint16_t heard, uint16_t supported)
{
    return heard <= supported ? higher(own, heard) : own;
}

struct formats upgrade_next(struct formats own, const struct upgrade_view *others, uint32_t count)
{
    uint16_t stored_by_all = own.supported;
    for (uint32_t i = 0; i < count; i++) {
        const struct formats *heard = &others[i].formats;
        if (others[i].is_heard) {
            own.origin = lower(own.origin, heard->origin);
            own.stored = raised(own.stored, heard->stored, own.supported);
            own.active = raised(own.active, heard->active, own.supported);
            stored_by_all = lower(stored_by_all, heard->stored);
        }
    }
    if (upgrade_blocker(own.origin, others, count) == count) {
        own.stored = raised(own.stored, own.origin, own.supported);
    }
    stored_by_all = lower(stored_by_all, own.stored);
    if (upgrade_blocker(stored_by_all, others, count) == count) {
        own.active = higher(own.active, stored_by_all);
    }
    own.stored = higher(own.stored, own.active);
    COLUMBA_ASSERT(own.stored <= own.supported);
    return own;
}

struct protocol_range upgrade_node_protocols(const struct formats *own)
{
    return (struct protocol_range){PROTOCOL_OF_FORMAT(own->active),
                                   PROTOCOL_OF_FORMAT(own->supported)};
}

struct protocol_range upgrade_client_protocols(const struct formats *own)
{
    return (struct protocol_range){PROTOCOL_OF_FORMAT(CLUSTER_FORMAT_MIN),
                                   PROTOCOL_OF_FORMAT(own->active)};
}

uint32_t upgrade_protocol_choose(const struct formats *own, struct protocol_range spoken,
                                 struct protocol_range offered)
{
    const uint32_t min = spoken.min > offered.min ? spoken.min : offered.min;
    const uint32_t max = spoken.max < offered.max ? spoken.max : offered.max;
    const uint32_t active = PROTOCOL_OF_FORMAT(own->active);
    if (min > max) {
        return 0;
    }
    if (active < min) {
        return min;
    }
    return active < max ? active : max;
}

bool upgrade_admits(const struct formats *own, uint32_t peer_protocol_max)
{
    return peer_protocol_max >= upgrade_node_protocols(own).min;
}

struct formats upgrade_connected(struct formats own, uint32_t protocol)
{
    COLUMBA_ASSERT(protocol <= PROTOCOL_OF_FORMAT(own.supported));
    own.active = higher(own.active, (uint16_t)FORMAT_OF_PROTOCOL(protocol));
    own.stored = higher(own.stored, own.active);
    return own;
}
