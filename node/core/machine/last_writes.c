#include "node/core/machine/last_writes.h"

#include <sys/param.h>

/* Two for each possible table. */
#define STRIPES_MIN 512U
/* About ten times the rows that a busy node writes during a commit and a read. */
#define STRIPES_MAX 65536U

int last_writes_init(struct last_writes *writes, struct memory *memory, uint32_t conversations)
{
    uint32_t stripes = STRIPES_MIN;
    while (stripes < MIN(conversations, STRIPES_MAX)) {
        stripes *= 2;
    }
    *writes = (struct last_writes){.mask = stripes - 1};
    writes->batches = memory_allocate_zero(memory, stripes * sizeof *writes->batches);
    return writes->batches == NULL ? -1 : 0;
}

void last_writes_clear(struct last_writes *writes, struct memory *memory)
{
    memory_release(memory, writes->batches);
    writes->batches = NULL;
}

uint64_t last_writes_get(const struct last_writes *writes, const struct id *partition,
                         uint8_t first, uint8_t last)
{
    COLUMBA_ASSERT(first <= last);
    uint64_t batch = writes->floor;
    for (unsigned table = first; table <= last; table++) {
        const uint32_t stripe = last_writes_stripe(writes, partition->bytes, (uint8_t)table);
        batch = MAX(batch, writes->batches[stripe]);
    }
    return batch;
}
