/*
 * Idle devices. When all is calm, the listeners wait in long polls until their sessions stop
 * reading logs. Each actor then sends a message, whose fan-out misses one listener's host. In every
 * other round the remaining hosts crash, and lose their activity feeds.
 *
 * Rules: each listener gets every message within about one SESSION_WAIT_MS, and its user is online
 * however old the device's row is.
 */
#ifndef COLUMBA_SIM_IDLE_H
#define COLUMBA_SIM_IDLE_H

#include <stdint.h>

struct world;

/* Once every listener is complete. */
void idle_run(struct world *world, void (*run)(struct world *, uint64_t until_us));

#endif
