/*
 * A running node checks its own store (node/store/scan/check.h): on a snapshot of it, so that the
 * files cannot go while they are read, and read from the disk. At most as fast as flush and
 * compaction may write, so that users do not wait for it.
 *
 * Every damaged place goes to the log; the first ones are kept for whoever asks.
 */
#ifndef COLUMBA_NODE_SHELL_VERIFY_H
#define COLUMBA_NODE_SHELL_VERIFY_H

#include <jansson.h>
#include <stdint.h>

#include "node/store/scan/check.h"

#define VERIFY_PLACES_MAX 100u

struct node;
struct task;

/* How a check ended. */
struct verified {
    uint64_t unix_ms;
    struct check_result result;
    unsigned place_count;
    char places[VERIFY_PLACES_MAX][DAMAGE_TEXT_MAX_BYTES];
};

/* The task that does it, which may be under way already; NULL: no memory, or too many tasks. */
const struct task *verify_start(struct node *node);
/* Goes on with the rows that an earlier start has not read (resuming.h). */
bool verify_resume(struct node *node, json_t *state);
/* The newest check that came to its end; NULL: there was none since the start. */
json_t *verify_report(const struct node *node);

#endif
