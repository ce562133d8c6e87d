/*
 * The bridge: an end-to-end encrypted device behind a few functions and JSON, for language
 * bindings. docs/internals/bridge.md lists the methods and events.
 *
 *     struct columba_bridge *bridge = columba_bridge_open("{\"folder\": …}", key, 32);
 *     columba_bridge_call(bridge, 1, "send", "{\"to\": \"garden\", \"text\": \"hi\"}", NULL, 0);
 *     for (;;) {
 *         for (const char *json; (json = columba_bridge_next(bridge)) != NULL;) { … }
 *         columba_bridge_dispatch(bridge, -1);
 *     }
 *
 * A bridge belongs to one thread at a time. It starts no thread and never calls the binding. Calls
 * may wait for the disk, but only columba_bridge_dispatch waits for the network. Text is UTF-8, and
 * arguments are copied.
 *
 * Each binding ships with its own build of the bridge, so this interface may change in any release.
 */
#ifndef COLUMBA_CLIENT_BRIDGE_BRIDGE_H
#define COLUMBA_CLIENT_BRIDGE_BRIDGE_H

#include "client/include/columba.h"

struct columba_bridge;

/* Needs no network. `key` encrypts the files, and has COLUMBA_KEY_BYTES or none. The first output
 * is the response, with id 0; after an error, close the bridge. NULL: no memory. */
COLUMBA_API struct columba_bridge *columba_bridge_open(const char *json, const uint8_t *key,
                                                       uint32_t key_bytes);
/* Calls in flight get no response. Queued messages are sent after the next open. Accepts NULL. */
COLUMBA_API void columba_bridge_close(struct columba_bridge *bridge);

/* Returns 0, and exactly one response with `id` follows; or COLUMBA_ERROR_OVERLOADED or
 * COLUMBA_ERROR_NO_MEMORY, and none does. */
COLUMBA_API int columba_bridge_call(struct columba_bridge *bridge, uint32_t id, const char *method,
                                    const char *json, const uint8_t *bytes, uint32_t byte_count);

/* As columba_dispatch. Take all output first, and again afterwards. */
COLUMBA_API void columba_bridge_dispatch(struct columba_bridge *bridge, int timeout_ms);
/* As columba_wake: the only function that another thread may call. */
COLUMBA_API void columba_bridge_wake(struct columba_bridge *bridge);

/* The next response or event, or NULL. It is valid until this function is called again. */
COLUMBA_API const char *columba_bridge_next(struct columba_bridge *bridge);
/* The file that goes with that response, which gives its length in "bytes". Valid for as long. */
COLUMBA_API const uint8_t *columba_bridge_bytes(const struct columba_bridge *bridge);

#endif
