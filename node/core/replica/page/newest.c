#include "node/core/replica/page/newest.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

bool newest_gather(struct core *core, const struct newest *newest, const struct row_key *key)
{
    if (newest->count == 0) {
        return true;
    }
    COLUMBA_ASSERT(newest->count <= NEWEST_PLACES_MAX);
    uint8_t *buffer = effects_allocate(&core->effects, newest_row_bytes(newest->count));
    if (buffer == NULL) {
        return false;
    }
    struct key_bytes bytes = row_key_encode(
        &(struct row_key){.token = key->token, .partition = key->partition, .table = TABLE_NEWEST});
    return batch_write(core, EFFECT_MERGE, key_slice(&bytes), newest_write(newest, buffer));
}
