/*
 * What became of the ring, as this node took it up: one line of JSON for each version, in a file of
 * its own in the data directory. For people; nothing depends on it.
 *
 *   {"version": n, "unix_ms": n, "text": "\"node4\" joins"}
 */
#ifndef COLUMBA_NODE_SHELL_RING_HISTORY_H
#define COLUMBA_NODE_SHELL_RING_HISTORY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define RING_HISTORY_FILE "ring.history"
/* The newest ones that are told. */
#define RING_HISTORY_MAX 100u

/* False: it could not be written. */
bool ring_history_add(const char *directory, uint64_t version, uint64_t unix_ms, const char *text);
/* {"history": […]}, the oldest first; NULL: no memory. */
json_t *ring_history_tell(const char *directory);

#endif
