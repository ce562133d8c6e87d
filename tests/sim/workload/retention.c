#include "tests/sim/workload/retention.h"

#include <stdlib.h>

#include "base/assert.h"

struct retention_span {
    struct retention_span *before;
    uint64_t from_us;
    uint64_t until_us;
    uint32_t seconds;
};

static void span_begin(struct retention *retention, uint32_t seconds, uint64_t now_us)
{
    struct retention_span *span = malloc(sizeof *span);
    COLUMBA_ASSERT(span != NULL);
    *span = (struct retention_span){
        .before = retention->span, .from_us = now_us, .until_us = UINT64_MAX, .seconds = seconds};
    retention->span = span;
}

void retention_init(struct retention *retention)
{
    *retention = (struct retention){.span = NULL};
    span_begin(retention, 0, 0);
}

void retention_clear(struct retention *retention)
{
    while (retention->span != NULL) {
        struct retention_span *before = retention->span->before;
        free(retention->span);
        retention->span = before;
    }
}

void retention_asked(struct retention *retention, uint64_t now_us)
{
    COLUMBA_ASSERT(!retention->is_changing);
    retention->is_changing = true;
    retention->span->until_us = now_us;
}

void retention_known(struct retention *retention, uint32_t seconds, uint64_t now_us)
{
    COLUMBA_ASSERT(retention->is_changing);
    retention->is_changing = false;
    span_begin(retention, seconds, now_us);
}

bool retention_of(const struct retention *retention, uint64_t from_us, uint64_t until_us,
                  uint32_t *out_seconds)
{
    for (const struct retention_span *span = retention->span; span != NULL; span = span->before) {
        if (span->from_us <= from_us && until_us <= span->until_us) {
            *out_seconds = span->seconds;
            return true;
        }
    }
    return false;
}
