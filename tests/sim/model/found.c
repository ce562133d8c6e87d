#include "tests/sim/model/found.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

struct scan_result found_view(struct engine *engine, const struct read_query *query)
{
    static uint8_t *room;
    static size_t room_bytes;
    size_t needed = scan_buffer_bytes(query);
    if (needed > room_bytes) {
        free(room);
        room = malloc(needed);
        room_bytes = needed;
    }
    COLUMBA_ASSERT(room != NULL);
    return scan_run(engine, query, TIER_ALL, room);
}

struct scan_result found_create(struct engine *engine, const struct read_query *query)
{
    struct scan_result found = found_view(engine, query);
    if (found.packed.size > 0) {
        uint8_t *bytes = malloc(found.packed.size);
        COLUMBA_ASSERT(bytes != NULL);
        memcpy(bytes, found.packed.data, found.packed.size);
        found.packed.data = bytes;
    }
    return found;
}

void found_destroy(const struct scan_result *found)
{
    if (found->packed.size > 0) {
        free((void *)(uintptr_t)found->packed.data);
    }
}
