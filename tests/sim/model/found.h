/*
 * What a read of the store finds, for a core that is tried out: in memory of its own that is
 * exactly as long, so that the address sanitizer sees who looks behind it, or after the turn it was
 * for. The room that a read may need is larger than any row; to make it anew for each one takes
 * most of a test's time.
 */
#ifndef COLUMBA_TESTS_SIM_FOUND_H
#define COLUMBA_TESTS_SIM_FOUND_H

#include "node/store/scan/scan.h"

struct scan_result found_create(struct engine *engine, const struct read_query *query);
void found_destroy(const struct scan_result *found);
/* For who copies it anyway: valid until the next scan. */
struct scan_result found_view(struct engine *engine, const struct read_query *query);

#endif
