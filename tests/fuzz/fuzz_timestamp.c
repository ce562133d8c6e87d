/*
 * Times in any spelling: the first byte says whether a pattern is given. Whatever parses has a
 * valid time of day, in every order of day, month and year.
 */
#include "base/assert.h"
#include "tools/dates/date_order.h"
#include "tools/dates/timestamp.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct timestamp time;
    if (size == 0 || !timestamp_parse(slice_of(data + 1, size - 1),
                                      data[0] == 1 ? "%Y%m%d %T.%f%z" : NULL, &time)) {
        return 0;
    }
    COLUMBA_ASSERT(time.date.second >= 0 && time.date.second <= 86401); /* with leap seconds */
    for (enum date_order order = 0; time.has_date && order < DATE_ORDER_COUNT; order++) {
        int64_t local_s;
        COLUMBA_ASSERT(!date_resolve(&time.date, order, 1800000000, &local_s) ||
                       (local_s - time.date.second) % 86400 == 0);
    }
    return 0;
}
