#include "gateway/http/gzip.h"

#define ZLIB_CONST
#include <zlib.h>

#include "base/assert.h"

/* Added to the window size, it selects the gzip wrapper and its checksum. */
#define GZIP_WRAPPER 16

/* A gzip file is a series of members (RFC 1952, section 2.2). Each pass consumes one. */
static int members_inflate(z_stream *stream)
{
    int result = Z_STREAM_END;
    while (result == Z_STREAM_END && stream->avail_in > 0) {
        inflateReset(stream);
        result = inflate(stream, Z_FINISH);
    }
    return result;
}

bool gzip_inflate(struct slice compressed, unsigned max_bytes, struct arena *arena,
                  struct slice *out_body, struct status *status)
{
    COLUMBA_ASSERT(compressed.size <= UINT_MAX && max_bytes < UINT_MAX);
    uint8_t *body = arena_allocate(arena, max_bytes + 1);
    z_stream stream = {.next_in = compressed.data,
                       .avail_in = (unsigned)compressed.size,
                       .next_out = body,
                       .avail_out = max_bytes + 1};
    if (body == NULL || inflateInit2(&stream, MAX_WBITS + GZIP_WRAPPER) != Z_OK) {
        return status_no_memory(status);
    }
    const int result = members_inflate(&stream);
    const size_t size = (size_t)(stream.next_out - body);
    inflateEnd(&stream);
    if (size > max_bytes) {
        return status_fail(status, STATUS_RESOURCE_EXHAUSTED,
                           "the decompressed request body is larger than %u bytes", max_bytes);
    }
    if (result == Z_MEM_ERROR) {
        return status_no_memory(status);
    }
    if (result != Z_STREAM_END) {
        return status_fail(status, STATUS_INVALID_ARGUMENT,
                           "Content-Encoding is gzip, but the body is not gzip or is damaged");
    }
    *out_body = slice_of(body, size);
    return true;
}
