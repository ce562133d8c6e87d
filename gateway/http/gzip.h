/* Compressed request bodies. */
#ifndef COLUMBA_GATEWAY_GZIP_H
#define COLUMBA_GATEWAY_GZIP_H

#include "base/arena.h"
#include "gateway/codec/status.h"

/* The body lives in the arena. An empty input is an empty body, as Connect requires. False: see
 * `status`. */
bool gzip_inflate(struct slice compressed, unsigned max_bytes, struct arena *arena,
                  struct slice *out_body, struct status *status);

#endif
