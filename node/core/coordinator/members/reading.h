/*
 * What a member may read: the time it was in the conversation, as windows between membership
 * versions. A message lies in a window by the stamp of its content, which its coordinator gave it
 * when it took it: above every version that coordinator knew.
 *
 *   windows  (from u64, until u64)*    from <= stamp < until; ascending; the last until may be
 *                                      UINT64_MAX: the member is in
 *
 * A member without the cell has been in since the beginning. Somebody who comes back has one window
 * more; of more than READING_WINDOWS_MAX the oldest goes.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READING_H
#define COLUMBA_NODE_CORE_COORDINATOR_READING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "node/store/row/schema.h"

#define READING_BYTES (READING_WINDOWS_MAX * 16u)

/* The member is in from `from` on. What it might read before stays. Returns the bytes written. */
size_t reading_open(struct slice windows, uint64_t from, uint8_t out_bytes[READING_BYTES]);
/* The member leaves. */
size_t reading_close(struct slice windows, uint64_t until, uint8_t out_bytes[READING_BYTES]);
/* One empty window. */
static inline struct slice reading_nothing(void)
{
    static const uint8_t window[16];
    return slice_of(window, sizeof(window));
}
/* Of a member who is in: nothing is hidden from it. */
bool reading_is_whole(struct slice windows);
bool reading_includes(struct slice windows, uint64_t stamp);
/* From the first window's beginning to the last one's end. False: since ever, and for ever. */
bool reading_span(struct slice windows, uint64_t *out_from, uint64_t *out_until);

#endif
