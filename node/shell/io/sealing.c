#include "node/shell/io/sealing.h"

#include <string.h>

#include "base/assert.h"

bool buffer_seal(struct buffer *buffer, struct buffer_pool *pool, struct channel *channel)
{
    COLUMBA_ASSERT(buffer->size > 0);
    struct buffer sealed = {0};
    const size_t size = channel_sealed_bytes(buffer->size);
    uint8_t *bytes = buffer_reserve(&sealed, pool, size);
    if (bytes == NULL) {
        buffer_release(&sealed, pool);
        return false;
    }
    channel_seal(channel, slice_of(buffer->bytes, buffer->size), bytes);
    sealed.size = size;
    buffer_release(buffer, pool);
    *buffer = sealed;
    return true;
}

struct unsealed records_unseal(struct channel *channel, uint8_t *bytes, size_t size)
{
    COLUMBA_ASSERT(channel->is_open);
    uint8_t *plain = NULL;
    size_t plain_size = 0;
    size_t record = channel_record_bytes(slice_of(bytes, size));
    while (record != 0 && record <= size && record <= CHANNEL_RECORD_MAX_BYTES) {
        uint8_t *body = bytes + CHANNEL_HEADER_BYTES;
        size_t opened = 0;
        const enum channel_result result =
            channel_unseal(channel, slice_of(bytes, record), body, &opened);
        if (result != CHANNEL_FINE) {
            return (struct unsealed){.result = result};
        }
        if (plain == NULL) {
            plain = body;
        } else {
            memmove(plain + plain_size, body, opened);
        }
        plain_size += opened;
        bytes += record;
        size -= record;
        record = channel_record_bytes(slice_of(bytes, size));
    }
    return (struct unsealed){.plain = slice_of(plain, plain_size),
                             .rest = slice_of(bytes, size),
                             .result = record > CHANNEL_RECORD_MAX_BYTES ? CHANNEL_UNKNOWN
                                                                         : CHANNEL_FINE};
}
